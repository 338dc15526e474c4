//! Compares an edit with the newest record of its key, and applies it to that record.
//!
//! The merge applies a change only where it can identify the edited part. Otherwise it reports a conflict.

use std::collections::BTreeMap;

use serde_json::value::RawValue;

use super::paths::member_step;
use super::{ChangedLine, Draft, DraftPart, changed_lines};
use crate::json_text::compact;
use crate::outline::indented;

/// Depth up to which JSON is merged. Below it, changes on both sides conflict.
const DEPTH_MAX: usize = 64;

/// Differences between an edited record and the newest record of its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Comparison {
    /// Differences that the user has made.
    pub changes: Vec<ChangedLine>,
    /// Differences that undo what has happened since the record with which the edit started.
    pub reverted: Vec<ChangedLine>,
    /// Texts of the newest record with only the user's changes, in the order of [`DraftPart::ALL`].
    pub rebased: Result<[String; 3], MergeConflict>,
}

/// Edit that cannot be applied to the newest record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MergeConflict {
    /// Path of the edited part that has changed, such as `value.items[0]`.
    pub path: String,
}

impl Draft {
    /// Compares the edited texts with the `newest` record of their key.
    pub fn compare(&self, texts: [&str; 3], newest: &Draft) -> Comparison {
        let key = DraftPart::Key;
        let is_version_of_key =
            self.start.key.is_some() && texts[key as usize] == self.text(key) && newest.start.value.is_some();

        let [_, headers, value] = texts;
        let rebased = if is_version_of_key {
            let headers =
                merge_lines(&self.text(DraftPart::Headers), headers, &newest.text(DraftPart::Headers));
            let value = merge_value(&self.text(DraftPart::Value), value, &newest.text(DraftPart::Value));
            value.map(|value| [newest.text(key), headers, value])
        } else {
            Ok([newest.text(key), headers.to_owned(), value.to_owned()])
        };

        let mut changes = Vec::new();
        let mut reverted = Vec::new();
        for part in [DraftPart::Headers, DraftPart::Value] {
            let edited = texts[part as usize];
            if let Ok(rebased) = &rebased {
                changes.extend(changed_lines(part, &newest.text(part), &rebased[part as usize]));
                reverted.extend(changed_lines(part, &rebased[part as usize], edited));
            } else {
                changes.extend(changed_lines(part, &self.text(part), edited));
                reverted.extend(changed_lines(part, &newest.text(part), &self.text(part)));
            }
        }
        Comparison { changes, reverted, rebased }
    }
}

/// Returns the newest headers without those that the user has removed or set, and with the new ones.
fn merge_lines(start: &str, edited: &str, newest: &str) -> String {
    if start == newest {
        return edited.to_owned();
    }

    let name = |line: &'_ str| line.split('=').next().unwrap_or_default().to_owned();
    let lacks = |text: &str, line: &str| !text.lines().any(|other| other == line);
    let added: Vec<&str> = edited.lines().filter(|line| lacks(start, line)).collect();
    let removed = start.lines().filter(|line| lacks(edited, line));
    let touched: Vec<String> = removed.chain(added.iter().copied()).map(name).collect();

    let kept = newest.lines().filter(|line| !touched.contains(&name(line)));
    kept.chain(added).collect::<Vec<_>>().join("\n")
}

fn merge_value(start: &str, edited: &str, newest: &str) -> Result<String, MergeConflict> {
    if start == edited {
        return Ok(newest.to_owned());
    }
    match [start, edited, newest].map(serde_json::from_str::<&RawValue>) {
        [Ok(start), Ok(edited), Ok(newest)] if start.get() != newest.get() => {
            Ok(indented(&merge_json([start.get(), edited.get(), newest.get()], DraftPart::Value.name(), 0)?))
        }
        [Ok(_), Ok(_), Ok(_)] => Ok(edited.to_owned()),
        // An empty text is a tombstone.
        _ if start == newest || edited == newest || edited.is_empty() => Ok(edited.to_owned()),
        // Other text has no fields, so the edit would bring back all that has changed since.
        _ => Err(MergeConflict { path: DraftPart::Value.name().to_owned() }),
    }
}

/// Applies the difference between `start` and `edited` to `newest`. Numbers keep their digits.
fn merge_json(versions: [&str; 3], path: &str, depth: usize) -> Result<String, MergeConflict> {
    let [start, edited, newest] = versions;
    if is_same(start, edited) || is_same(edited, newest) {
        return Ok(newest.to_owned());
    }
    if is_same(start, newest) || !is_edited_inside(start, edited) {
        return Ok(edited.to_owned());
    }

    if depth < DEPTH_MAX {
        if let [Some(start), Some(edited), Some(newest)] = versions.map(members) {
            return merge_objects([&start, &edited, &newest], path, depth);
        }
        if let [Some(start), Some(edited), Some(newest)] = versions.map(items)
            && start.len() == edited.len()
        {
            return merge_arrays([&start, &edited, &newest], path);
        }
    }
    Err(MergeConflict { path: path.to_owned() })
}

/// Returns true if both are objects or both are arrays. The edited one then still has old parts that the user has not chosen.
fn is_edited_inside(start: &str, edited: &str) -> bool {
    ['{', '['].into_iter().any(|bracket| start.starts_with(bracket) && edited.starts_with(bracket))
}

fn items(json: &str) -> Option<Vec<&str>> {
    let items: Vec<&RawValue> = serde_json::from_str(json).ok()?;
    Some(items.into_iter().map(RawValue::get).collect())
}

/// Replaces the edited items, each of which must be unchanged in the newest array.
fn merge_arrays([start, edited, newest]: [&[&str]; 3], path: &str) -> Result<String, MergeConflict> {
    let in_start = unique_positions(start);
    let in_newest = unique_positions(newest);

    let has_only_grown =
        start.len() <= newest.len() && start.iter().zip(newest).all(|(old, new)| is_same(old, new));
    let edited_items = start.iter().zip(edited).filter(|(before, after)| !is_same(before, after)).count();

    let mut merged = newest.to_vec();
    for (index, (before, after)) in start.iter().zip(edited).enumerate() {
        if is_same(before, after) {
            continue;
        }

        // An object identifies itself by its content. Other items have only their index, which a removal shifts.
        let new_item = compact(after.as_bytes());
        let is_known = in_start.contains_key(&new_item) || in_newest.contains_key(&new_item);
        let position = if is_known && (edited_items > 1 || before.starts_with('{')) {
            // The user may have moved items instead of editing one.
            None
        } else if before.starts_with('{') {
            let item = compact(before.as_bytes());
            in_start[&item].and(in_newest.get(&item).copied().flatten())
        } else {
            has_only_grown.then_some(index)
        };
        let position = position.ok_or_else(|| MergeConflict { path: format!("{path}[{index}]") })?;
        merged[position] = after;
    }
    Ok(format!("[{}]", merged.join(",")))
}

/// Returns the index of each item, or `None` for one that occurs several times.
fn unique_positions(items: &[&str]) -> BTreeMap<Vec<u8>, Option<usize>> {
    let mut positions = BTreeMap::new();
    for (index, item) in items.iter().enumerate() {
        positions.entry(compact(item.as_bytes())).and_modify(|known| *known = None).or_insert(Some(index));
    }
    positions
}

type Members<'a> = BTreeMap<String, &'a RawValue>;

fn members(json: &str) -> Option<Members<'_>> {
    serde_json::from_str(json).ok()
}

/// Returns the members in the order of their text.
fn in_order<'a>(members: &'a Members<'a>) -> Vec<(&'a String, &'a str)> {
    let mut ordered: Vec<_> = members.iter().map(|(name, value)| (name, value.get())).collect();
    ordered.sort_by_key(|(_, value)| value.as_ptr());
    ordered
}

fn quoted(name: &str) -> String {
    serde_json::Value::from(name).to_string()
}

fn merge_objects(
    [start, edited, newest]: [&Members<'_>; 3],
    path: &str,
    depth: usize,
) -> Result<String, MergeConflict> {
    let path_of = |name: &str| path.to_owned() + &member_step(path, &quoted(name));
    let mut merged: Vec<(&String, String)> = Vec::new();
    for (name, newest) in in_order(newest) {
        match (start.get(name), edited.get(name)) {
            (Some(start), Some(edited)) => merged
                .push((name, merge_json([start.get(), edited.get(), newest], &path_of(name), depth + 1)?)),
            (None, Some(added)) => merged.push((name, added.get().to_owned())),
            (None, None) => merged.push((name, newest.to_owned())),
            (Some(_), None) => {}
        }
    }
    for (name, value) in in_order(edited) {
        let is_changed = start.get(name).is_none_or(|start| !is_same(start.get(), value));
        if !is_changed || newest.contains_key(name) {
            continue;
        }
        if start.get(name).is_some_and(|start| is_edited_inside(start.get(), value)) {
            return Err(MergeConflict { path: path_of(name) });
        }
        merged.push((name, value.to_owned()));
    }

    let members = merged.iter().map(|(name, value)| format!("{}:{value}", quoted(name)));
    Ok(format!("{{{}}}", members.collect::<Vec<_>>().join(",")))
}

fn is_same(one: &str, other: &str) -> bool {
    compact(one.as_bytes()) == compact(other.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_edited_fields_of_the_newest_value_change() {
        for (start, edited, newest, wanted) in [
            (r#"{"b":1,"a":"old"}"#, r#"{"b":2,"a":"old"}"#, r#"{"b":1,"a":"new"}"#, r#"{"b":2,"a":"new"}"#),
            (
                r#"{"a":1}"#,
                r#"{"a":2}"#,
                r#"{"a":3,"id":12345678901234567890.10}"#,
                r#"{"a":2,"id":12345678901234567890.10}"#,
            ),
            (r#"{"a":1,"b":1}"#, r#"{"b":1,"c":1}"#, r#"{"a":2,"b":2}"#, r#"{"b":2,"c":1}"#),
            (r#"{"a":1,"b":1}"#, r#"{"a":2,"b":1}"#, r#"{"a":1}"#, r#"{"a":2}"#),
            (r#"[{"x":1},{"y":1}]"#, r#"[{"x":2},{"y":1}]"#, r#"[{"y":1},{"x":1}]"#, r#"[{"y":1},{"x":2}]"#),
            (r#"[{"x":1},{"y":1}]"#, r#"[{"x":1},{"y":2}]"#, r#"[{"y":1}]"#, r#"[{"y":2}]"#),
            (r#"{"a":[1]}"#, r#"{"a":[2]}"#, r#"{"a":[1,3]}"#, r#"{"a":[2,3]}"#),
            ("[1,0]", "[1,1]", "[1,0,5]", "[1,1,5]"),
            (r#"{"a":[1],"b":1}"#, r#"{"a":[1,2],"b":1}"#, r#"{"a":[1],"b":2}"#, r#"{"a":[1,2],"b":2}"#),
            (r#"{"a":1}"#, "", r#"{"a":2}"#, ""),
            ("old", "old", "new", "new"),
            ("old", "edited", "old", "edited"),
            ("old", "new", "new", "new"),
        ] {
            let merged = merge_value(start, edited, newest).unwrap();
            assert_eq!(compact(merged.as_bytes()), wanted.as_bytes(), "{merged}");
        }
    }

    #[test]
    fn edit_conflicts_if_its_item_cannot_be_identified() {
        for (start, edited, newest, path) in [
            (r#"[{"x":1,"y":1}]"#, r#"[{"x":2,"y":1}]"#, r#"[{"x":1,"y":2}]"#, "value[0]"),
            (r#"[{"x":1}]"#, r#"[{"x":2}]"#, r#"[{"x":1},{"x":1}]"#, "value[0]"),
            (r#"[{"x":1},{"x":1}]"#, r#"[{"x":1},{"x":2}]"#, r#"[{"x":1}]"#, "value[1]"),
            (r#"{"a":[1,2]}"#, r#"{"a":[5,2]}"#, r#"{"a":[2,1]}"#, "value.a[0]"),
            ("[1,1]", "[7,1]", "[1]", "value[0]"),
            ("Al;old street;gold", "Al;old street;silver", "Al;new street;gold", "value"),
            ("[1,1]", "[1,9]", "[5,1,1]", "value[1]"),
            ("[1,2,3]", "[2,3,4]", "[1,2,3,4]", "value[0]"),
            (r#"[{"x":1},{"y":1}]"#, r#"[{"y":1},{"x":1}]"#, r#"[{"x":1},{"y":1},{}]"#, "value[0]"),
            (r#"[{"x":1}]"#, r#"[{"y":1}]"#, r#"[{"x":1},{"y":1}]"#, "value[0]"),
            (r#"{"a":[1]}"#, r#"{"a":[1,2]}"#, r#"{"a":[1,3]}"#, "value.a"),
            (r#"{"a":[1,2]}"#, r#"{"a":[5,2]}"#, r#"{"a":null}"#, "value.a"),
            (r#"{"a":[1,2]}"#, r#"{"a":[5,2]}"#, "{}", "value.a"),
        ] {
            assert_eq!(
                merge_value(start, edited, newest),
                Err(MergeConflict { path: path.into() }),
                "{newest}"
            );
        }
    }

    #[test]
    fn edited_header_replaces_the_newest_one_of_its_name() {
        assert_eq!(merge_lines("a=1\nb=1\nc=1", "a=2\nb=1", "a=3\nb=3\nc=3\nd=3"), "b=3\nd=3\na=2");
    }
}
