//! Edits of a YAML text that leave all other bytes as they are.
//!
//! Each function returns the new text, or `None` for a layout that it cannot edit. The caller parses the result again.

use std::ops::Range;

use kr_text::yaml::tree::{Node, NodeContent, NodeEntry};
use kr_text::yaml::{self, Layout};
use serde_json::{Value, json};

/// Adds an entry at the end of a mapping, or an item at the end of a list, in the style of the other entries.
pub(super) fn append(text: &str, collection: &Node, key: Option<&str>, value: &Value) -> Option<String> {
    let NodeContent::Collection { entries, is_mapping, is_flow } = &collection.content else { return None };
    if *is_mapping != key.is_some() {
        return None;
    }

    if *is_flow {
        let entry = key.map_or_else(|| value.to_string(), |key| format!("{}: {value}", json!(key)));
        return Some(match entries.last() {
            Some(last) => insert(text, last.range().end, &format!(", {entry}")),
            None => insert(text, collection.range.end - 1, &entry),
        });
    }

    let entry = match key {
        Some(key) => yaml::to_string(&json!({key: value}), Layout::Editable),
        None if value.is_object() => yaml::to_string(&json!([value]), Layout::Editable),
        None => format!("- {}", yaml::to_string(value, Layout::Output)),
    };
    let indentation = &text[indentation_of(text, entries.first()?)?];
    let lines: String = entry.lines().flat_map(|line| ["\n", indentation, line]).collect();
    Some(insert(text, line_end(text, collection.range.end), &lines))
}

/// Removes an entry of a collection. In block style, it removes whole lines.
pub(super) fn remove(text: &str, collection: &Node, entry: &NodeEntry) -> Option<String> {
    let NodeContent::Collection { entries, is_mapping, is_flow } = &collection.content else { return None };
    let index = entries.iter().position(|other| std::ptr::eq(other, entry))?;
    let own = entry.range();

    if entries.len() == 1 {
        let anchor = collection.anchor.as_ref().map(|name| format!("&{name} ")).unwrap_or_default();
        let tag = collection.tag.as_ref().map(|tag| format!("{tag} ")).unwrap_or_default();
        // A list can have the indentation of its key, but brackets cannot.
        let padding = if *is_flow { "" } else { " " };
        let brackets = if *is_mapping { "{}" } else { "[]" };
        return Some(replace(text, collection.range.clone(), &format!("{padding}{anchor}{tag}{brackets}")));
    }

    let range = if !is_flow {
        lines_of(text, collection, entry)?
    } else if let Some(next) = entries.get(index + 1) {
        own.start..next.range().start
    } else {
        entries[index - 1].range().end..own.end
    };
    Some(replace(text, range, ""))
}

/// Returns the whole lines of an entry in block style, unless it shares them with another.
pub(super) fn lines_of(text: &str, collection: &Node, entry: &NodeEntry) -> Option<Range<usize>> {
    let NodeContent::Collection { is_flow: false, .. } = collection.content else { return None };
    let next_line = text.len().min(line_end(text, entry.range().end) + 1);
    Some(indentation_of(text, entry)?.start..next_line)
}

/// Replaces a node by a text on one line.
pub(super) fn set(text: &str, node: &Node, written: &str) -> String {
    // An empty value starts right behind its colon.
    let blank = if node.range.is_empty() { " " } else { "" };
    replace(text, node.range.clone(), &format!("{blank}{written}"))
}

/// Replaces the first alias that refers into a range from outside by its value, which takes over the anchor. Returns
/// `None` if there is no such alias.
pub(super) fn move_anchor_out(text: &str, node: &Node, range: &Range<usize>) -> Option<String> {
    match &node.content {
        NodeContent::Alias(target)
            if range.contains(&target.range.start) && !range.contains(&node.range.start) =>
        {
            Some(set(text, node, &format!("&{} {}", target.anchor.as_ref()?, target.to_value())))
        }
        _ => node.entries().iter().find_map(|entry| move_anchor_out(text, &entry.value, range)),
    }
}

/// Returns the blanks before the key or the dash of an entry in block style, unless other text precedes it on its line.
fn indentation_of(text: &str, entry: &NodeEntry) -> Option<Range<usize>> {
    let mut before = &text[..entry.range().start];
    if entry.key.is_none() {
        before = before.trim_end().strip_suffix('-')?;
    }
    let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
    before[line_start..].trim().is_empty().then_some(line_start..before.len())
}

fn line_end(text: &str, position: usize) -> usize {
    text[position..].find('\n').map_or(text.len(), |length| position + length)
}

fn insert(text: &str, position: usize, new: &str) -> String {
    replace(text, position..position, new)
}

fn replace(text: &str, range: Range<usize>, new: &str) -> String {
    [&text[..range.start], new, &text[range.end..]].concat()
}
