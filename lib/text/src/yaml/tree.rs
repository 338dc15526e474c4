//! Reads YAML as a tree in which each node knows its place in the text, so that a caller can edit a user's file.
//!
//! The dialect is that of Compose: it has the tags `!reset` and `!override`, and the numbers of Go's parser.

use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

use serde_json::{Map, Number, Value};

use super::events::{Event, EventKind, Parser};
use super::hints::syntax_hint;
pub use crate::document::MERGE_KEY;
use crate::document::{NOT_MERGEABLE, check_yaml};

/// Tag that removes an inherited value.
pub const RESET: &str = "!reset";
/// Tag that replaces an inherited value instead of extending it.
pub const OVERRIDE: &str = "!override";

/// Value in a YAML text.
#[derive(Debug)]
pub struct Node {
    /// Bytes from its anchor or tag to its last visible character.
    pub range: Range<usize>,
    /// Name under which aliases refer to it.
    pub anchor: Option<String>,
    /// Tag, such as [`RESET`].
    pub tag: Option<String>,
    /// Content.
    pub content: NodeContent,
}

/// Content of a node.
#[derive(Debug)]
pub enum NodeContent {
    /// Text. Only a plain one, which has no quotes, can stand for another type.
    Scalar { text: String, is_plain: bool },
    /// List or mapping. In flow style, it has brackets.
    Collection { entries: Vec<NodeEntry>, is_mapping: bool, is_flow: bool },
    /// Reference to an earlier node.
    Alias(Rc<Node>),
}

/// Item of a list, or key and value of a mapping.
#[derive(Debug)]
pub struct NodeEntry {
    /// Key, in a mapping.
    pub key: Option<Rc<Node>>,
    /// Value.
    pub value: Rc<Node>,
}

impl NodeEntry {
    /// Returns the text of the key, or that of an item.
    pub fn name(&self) -> Option<&str> {
        match &self.key.as_ref().unwrap_or(&self.value).target().content {
            NodeContent::Scalar { text, .. } => Some(text),
            _ => None,
        }
    }

    /// Returns the bytes of key and value, without the dash of an item.
    pub fn range(&self) -> Range<usize> {
        self.key.as_ref().unwrap_or(&self.value).range.start..self.value.range.end
    }
}

/// Parses all documents of a text that are not empty.
///
/// # Errors
/// The text is malformed, or exceeds the limits of [`crate::document`].
pub fn parse(text: &str) -> Result<Vec<Rc<Node>>, String> {
    check_yaml(text, &[RESET, OVERRIDE]).map_err(|error| match syntax_hint(text, &error) {
        Some(hint) => format!("{error}; {hint}"),
        None => error.to_string(),
    })?;
    TreeBuilder { text, parser: Parser::new(text), anchors: BTreeMap::new() }.documents()
}

struct TreeBuilder<'a> {
    text: &'a str,
    parser: Parser<'a>,
    anchors: BTreeMap<String, Rc<Node>>,
}

impl TreeBuilder<'_> {
    fn next(&mut self) -> Result<Event, String> {
        self.parser.next_event().ok_or_else(|| "it is not valid YAML".to_owned())
    }

    fn documents(&mut self) -> Result<Vec<Rc<Node>>, String> {
        let mut documents = Vec::new();
        loop {
            let event = self.next()?;
            match event.kind {
                EventKind::EndOfText => return Ok(documents),
                EventKind::Boundary => {}
                _ => documents.extend(Some(self.node(event)?).filter(|root| !root.range.is_empty())),
            }
        }
    }

    /// Reads the node that starts with an event.
    fn node(&mut self, event: Event) -> Result<Rc<Node>, String> {
        let Event { range: Range { start, mut end }, mut anchor, tag, kind } = event;
        let content = match kind {
            EventKind::Alias => {
                let name = anchor.take().unwrap_or_default();
                NodeContent::Alias(Rc::clone(
                    self.anchors.get(&name).ok_or_else(|| format!("unknown anchor {name}"))?,
                ))
            }
            EventKind::Scalar { text, is_plain } => NodeContent::Scalar { text, is_plain },
            EventKind::CollectionStart { is_mapping, is_flow } => {
                self.collection(is_mapping, is_flow, &mut end)?
            }
            _ => return Err("a value is missing".to_owned()),
        };

        let written = self.text.get(start..end).unwrap_or_default();
        let node = Rc::new(Node { range: start..start + written.trim_end().len(), anchor, tag, content });
        self.anchors.extend(node.anchor.clone().map(|name| (name, Rc::clone(&node))));
        Ok(node)
    }

    /// Reads the entries of a collection, and moves `end` behind it.
    fn collection(
        &mut self,
        is_mapping: bool,
        is_flow: bool,
        end: &mut usize,
    ) -> Result<NodeContent, String> {
        let mut entries = Vec::new();
        loop {
            let mut event = self.next()?;
            if matches!(event.kind, EventKind::CollectionEnd) {
                // In block style, this event comes only after the comments that follow.
                if is_flow {
                    *end = event.range.end;
                }
                return Ok(NodeContent::Collection { entries, is_mapping, is_flow });
            }

            let mut key = None;
            if is_mapping {
                key = Some(self.node(event)?);
                event = self.next()?;
            }
            let value = self.node(event)?;
            *end = value.range.end;
            let entry = NodeEntry { key, value };
            if is_mapping && entry.name() == Some(MERGE_KEY) && !entry.value.can_be_merged() {
                let line = self.text[..entry.range().start].matches('\n').count() + 1;
                return Err(format!("{NOT_MERGEABLE} at line {line}"));
            }
            entries.push(entry);
        }
    }
}

impl Node {
    /// Returns the node for which an alias stands, or else this one.
    pub fn target(&self) -> &Self {
        match &self.content {
            NodeContent::Alias(target) => target,
            _ => self,
        }
    }

    /// Returns true for a mapping, or an alias of one.
    pub fn is_mapping(&self) -> bool {
        matches!(self.target().content, NodeContent::Collection { is_mapping: true, .. })
    }

    fn can_be_merged(&self) -> bool {
        let NodeContent::Collection { entries, is_mapping, .. } = &self.target().content else {
            return false;
        };
        *is_mapping || entries.iter().all(|entry| entry.value.is_mapping())
    }

    /// Returns the entries that are written in this node. An alias has none.
    pub fn entries(&self) -> &[NodeEntry] {
        match &self.content {
            NodeContent::Collection { entries, .. } => entries,
            _ => &[],
        }
    }

    /// Returns all entries in the order of their precedence, with those of aliases and merge keys. Each comes with the
    /// collection in which it is written.
    pub fn merged_entries(&self) -> Vec<(&Self, &NodeEntry)> {
        let collection = self.target();
        let mut own = Vec::new();
        let mut merged = Vec::new();
        for entry in collection.entries() {
            if entry.key.is_none() || entry.name() != Some(MERGE_KEY) {
                own.push((collection, entry));
            } else if entry.value.is_mapping() {
                merged.extend(entry.value.merged_entries());
            } else {
                merged.extend(
                    entry.value.target().entries().iter().flat_map(|base| base.value.merged_entries()),
                );
            }
        }
        [own, merged].concat()
    }

    /// Returns the value of a key in a mapping.
    pub fn get(&self, key: &str) -> Option<&Self> {
        let mut entries = self.merged_entries().into_iter().map(|(_, entry)| entry);
        entries.find(|entry| entry.key.is_some() && entry.name() == Some(key)).map(|entry| &*entry.value)
    }

    /// Returns true if the node has the tag [`RESET`] or [`OVERRIDE`].
    pub fn replaces_inherited(&self) -> bool {
        matches!(self.target().tag.as_deref(), Some(RESET | OVERRIDE))
    }

    /// Returns the value with its aliases expanded, and without the entries that have the tag [`RESET`].
    pub fn to_value(&self) -> Value {
        let node = self.target();
        if let NodeContent::Scalar { text, is_plain } = &node.content {
            let is_text = !is_plain || node.tag.as_ref().is_some_and(|tag| tag.ends_with(":str"));
            return if is_text { text.as_str().into() } else { plain_value(text) };
        }

        let entries = node.merged_entries().into_iter().map(|(_, entry)| entry);
        let entries = entries.filter(|entry| entry.value.target().tag.as_deref() != Some(RESET));
        if !node.is_mapping() {
            return entries.map(|entry| entry.value.to_value()).collect();
        }
        let mut map = Map::new();
        for entry in entries {
            map.entry(entry.name().unwrap_or_default()).or_insert_with(|| entry.value.to_value());
        }
        map.into()
    }
}

/// Returns the value of a scalar without quotes.
fn plain_value(text: &str) -> Value {
    match text {
        "" | "~" | "null" | "Null" | "NULL" => Value::Null,
        "true" | "True" | "TRUE" => true.into(),
        "false" | "False" | "FALSE" => false.into(),
        _ => number(text).map_or_else(|| text.into(), Value::Number),
    }
}

/// Parses a number as Go does: underscores are ignored, and a leading zero means octal.
fn number(text: &str) -> Option<Number> {
    if !text.starts_with(|c: char| c.is_ascii_digit() || "+-.".contains(c)) {
        return None;
    }
    let text = text.replace('_', "").to_ascii_lowercase();
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(&text);
    let (radix, digits) = match unsigned.split_at_checked(2) {
        Some(("0x", digits)) => (16, digits),
        Some(("0o", digits)) => (8, digits),
        Some(("0b", digits)) => (2, digits),
        _ if unsigned.starts_with('0') => (8, unsigned),
        _ => (10, unsigned),
    };

    match u64::from_str_radix(digits, radix) {
        Ok(_) if digits.starts_with('+') => None,
        Ok(size) if text.starts_with('-') => Number::from_i128(-i128::from(size)),
        Ok(size) => Some(size.into()),
        Err(_) => Number::from_f64(text.parse().ok()?),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn ranges_are_bytes_and_end_before_comments() {
        let text =
            "# \u{e9}\u{1f600}\r\na: &x\r\n  - \u{e9} # one\r\n\r\n# two\r\nb: [*x, 'c']\r\nd: |\r\n  e";
        let root = &parse(text).unwrap()[0];

        let written = ["a", "b", "d"].map(|key| &text[root.get(key).unwrap().range.clone()]);

        assert_eq!(written, ["&x\r\n  - \u{e9}", "[*x, 'c']", "|\r\n  e"]);
    }

    #[test]
    fn plain_scalars_have_the_types_of_compose() {
        let text = "[True, yes, 10_000, 010, 09, 0x10, -1, 1.10, '1.10', !!str 010, 1.2.3, 1g, -inf, ~]";
        let expected =
            json!([true, "yes", 10000, 8, 9.0, 16, -1, 1.1, "1.10", "010", "1.2.3", "1g", "-inf", null]);
        assert_eq!(parse(text).unwrap()[0].to_value(), expected);
    }

    #[test]
    fn own_keys_precede_merged_ones_and_reset_removes_a_key() {
        let text = "a: &a {x: 1, y: 1}\nb: {<<: [*a, {x: 3, z: 3}], y: !override 2, w: !reset null}";
        assert_eq!(parse(text).unwrap()[0].to_value()["b"], json!({"x": 1, "y": 2, "z": 3}));
    }

    #[test]
    fn only_the_tags_of_compose_are_known_and_only_mappings_are_merged() {
        assert_eq!(
            parse("[!!str, a, !reset, !override [b]]").unwrap()[0].to_value(),
            json!(["", "a", ["b"]])
        );
        for text in ["a: 1\nb: !vault c", "a: 1\n<<: [2]", "a: !override\n  {b: 1, b: 2}"] {
            assert!(parse(text).unwrap_err().contains("at line 2"), "{text}");
        }
    }

    proptest::proptest! {
        #[test]
        fn any_text_can_be_parsed(text in "([a\u{e9}:#&*|>'\"\\[\\]{},? \n-]|: |- |!reset ){0,20}") {
            parse(&text).into_iter().flatten().for_each(|root| drop(root.to_value()));
        }
    }
}
