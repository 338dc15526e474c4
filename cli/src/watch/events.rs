//! Events for `-w -o jsonl`: items that were added, changed or removed since the previous run.

use std::collections::{BTreeMap, BTreeSet};

use kr_maps::CollectMap;
use serde_json::{Value, json};

use crate::error::CliError;
use crate::output::json;

/// Items of the previous run.
#[derive(Debug, Default)]
pub(super) struct PreviousItems {
    /// Items by name. Items with the same name are numbered in their order.
    known: BTreeMap<(String, usize), Value>,
}

impl PreviousItems {
    /// Returns the events since the previous run, one per line, removals first. In the first run, all items are added.
    pub(super) fn of(&mut self, items: Vec<(String, Value)>, at: &str) -> Result<Vec<u8>, CliError> {
        let mut indexes: BTreeMap<String, usize> = BTreeMap::new();
        let mut found = Vec::new();
        for (name, item) in items {
            let index = indexes.entry(name.clone()).or_default();
            found.push(((name, *index), item));
            *index += 1;
        }
        let mut lines = Vec::new();
        let mut line = |event: &str, item: &Value| -> Result<(), CliError> {
            let event = json::line(&json!({ "event": event, "at": at, "item": item }));
            lines.extend(event.map_err(CliError::json)?);
            Ok(())
        };
        let left: BTreeSet<&(String, usize)> = found.iter().map(|(key, _)| key).collect();
        for item in self.known.iter().filter(|(key, _)| !left.contains(key)).map(|(_, item)| item) {
            line("removed", item)?;
        }
        for (key, item) in &found {
            match self.known.get(key) {
                None => line("added", item)?,
                Some(known) if known != item => line("changed", item)?,
                Some(_) => {}
            }
        }
        self.known = found.into_iter().collect_map();
        Ok(lines)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn events(of: &mut PreviousItems, items: &[(&str, i32)]) -> Vec<String> {
        let items = items.iter().map(|(name, lag)| ((*name).to_owned(), json!({ "name": name, "lag": lag })));
        let lines = String::from_utf8(of.of(items.collect(), "now").unwrap()).unwrap();
        let event = |line: &str| {
            let event: Value = serde_json::from_str(line).unwrap();
            assert_eq!(event["at"], "now");
            format!("{} {} {}", event["event"].as_str().unwrap(), event["item"]["name"], event["item"]["lag"])
        };
        lines.lines().map(event).collect()
    }

    #[test]
    fn only_changes_are_reported() {
        let mut of = PreviousItems::default();
        assert_eq!(events(&mut of, &[("a", 1), ("b", 2)]), ["added \"a\" 1", "added \"b\" 2"]);
        assert_eq!(events(&mut of, &[("a", 1), ("b", 2)]), Vec::<String>::new());
        let changes = ["removed \"a\" 1", "changed \"b\" 3", "added \"c\" 0"];
        assert_eq!(events(&mut of, &[("b", 3), ("c", 0)]), changes);
    }

    #[test]
    fn items_with_the_same_name_are_distinguished_by_their_order() {
        let mut of = PreviousItems::default();
        events(&mut of, &[("a", 1), ("a", 2)]);
        assert_eq!(events(&mut of, &[("a", 1), ("a", 5)]), ["changed \"a\" 5"]);
    }
}
