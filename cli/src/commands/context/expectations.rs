//! Options of `kr context add` and `kr context edit` that say what to expect of groups, topics and rights.

use std::time::Duration;

use clap::Args;
use kr_health::Data;
use kr_text::duration::{duration_value, parse_with_unit};
use toml_edit::{Array, InlineTable, Item, TableLike, value};

use crate::declaration::Names;

/// Expectations of a context. They add to those that it has.
#[derive(Debug, Default, PartialEq, Eq, Args)]
pub struct ExpectationArgs {
    /// Report no problems of these groups; * stands for any text
    #[arg(long, value_name = "PATTERN", add = Names::GROUPS)]
    ignore_group: Vec<String>,
    /// Report no problems of these topics; * stands for any text
    #[arg(long, value_name = "PATTERN", add = Names::TOPICS)]
    ignore_topic: Vec<String>,
    /// Age that the unread records of these groups may have, such as billing=5m or '*=1h'; billing=none removes it
    #[arg(long, value_name = "PATTERN=DURATION", value_parser = parse_limit)]
    #[arg(add = Names::Pairs(&Names::GROUPS))]
    max_lag: Vec<(String, Option<Duration>)>,
    /// Do not fail the diagnosis if the cluster denies this data
    #[arg(long, value_name = "DATA", value_delimiter = ',', value_parser = Data::DENIABLE.map(Data::name))]
    expect_denied: Vec<String>,
}

fn parse_limit(text: &str) -> Result<(String, Option<Duration>), String> {
    let (pattern, allowed) =
        text.rsplit_once('=').ok_or("expected a group and a duration, such as billing=5m")?;
    let allowed = if allowed == "none" { None } else { Some(parse_with_unit(allowed)?) };
    Ok((pattern.to_owned(), allowed))
}

impl ExpectationArgs {
    /// Returns true if none of the options is given.
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Adds the expectations to the table of a context.
    pub(super) fn enter(&self, table: &mut dyn TableLike) {
        add_patterns(table, "ignore_groups", &self.ignore_group);
        add_patterns(table, "ignore_topics", &self.ignore_topic);
        add_patterns(table, "expect_denied", &self.expect_denied);

        for (pattern, allowed) in &self.max_lag {
            let limits = table.entry("max_lag").or_insert_with(|| Item::Value(InlineTable::new().into()));
            let Some(limits) = limits.as_table_like_mut() else { continue };
            match allowed {
                Some(allowed) => limits.insert(pattern, value(duration_value(*allowed))),
                None => limits.remove(pattern),
            };
        }
    }
}

/// Adds to a list in the table of a context those patterns that it does not have yet.
pub(super) fn add_patterns(table: &mut dyn TableLike, key: &str, patterns: &[String]) {
    for pattern in patterns {
        let list = table.entry(key).or_insert_with(|| value(Array::new()));
        if let Some(list) = list.as_array_mut()
            && list.iter().all(|known| known.as_str() != Some(pattern))
        {
            list.push(pattern);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn none_removes_one_limit_and_keeps_the_others() {
        let mut table = toml_edit::Table::new();
        let max_lag =
            ["billing=5m", "search=1h", "billing=none"].map(|text| parse_limit(text).unwrap()).into();

        ExpectationArgs { max_lag, ..ExpectationArgs::default() }.enter(&mut table);

        let patterns: Vec<&str> =
            table["max_lag"].as_table_like().unwrap().iter().map(|(pattern, _)| pattern).collect();
        assert_eq!(patterns, ["search"]);
    }
}
