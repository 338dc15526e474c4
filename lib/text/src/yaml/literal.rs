//! Reads YAML in one pass if each of its values is written in its place, as in exported and generated files.

use serde_json::{Map, Value};

use super::events::{Event, EventKind, Parser};
use crate::document::{COLLECTION_VALUES, MERGE_KEY};

/// Maximum nesting, which bounds the recursion.
const DEPTH_MAX: usize = 32;

/// Returns the documents that are not empty, with scalars as strings. Returns `None` for a text with an anchor, a tag,
/// a merge key or a mistake, and for one with more than `max_values` keys and values.
pub(crate) fn documents(text: &str, max_values: usize) -> Option<Vec<Value>> {
    let mut reader = Reader { parser: Parser::new(text), remaining_values: max_values };
    let mut documents = Vec::new();
    loop {
        match reader.next()? {
            EventKind::EndOfText => return Some(documents),
            EventKind::Boundary => {}
            start => documents.extend(Some(reader.value(start, 0)?).filter(|root| !root.is_null())),
        }
    }
}

struct Reader<'a> {
    parser: Parser<'a>,
    remaining_values: usize,
}

impl Reader<'_> {
    fn next(&mut self) -> Option<EventKind> {
        let Event { anchor: None, tag: None, kind, .. } = self.parser.next_event()? else { return None };
        let values = match kind {
            EventKind::Scalar { .. } => 1,
            EventKind::CollectionStart { .. } => COLLECTION_VALUES,
            _ => 0,
        };
        self.remaining_values = self.remaining_values.checked_sub(values)?;
        Some(kind)
    }

    fn value(&mut self, start: EventKind, depth: usize) -> Option<Value> {
        match start {
            _ if depth > DEPTH_MAX => None,
            EventKind::Scalar { text, is_plain } => {
                let is_null = is_plain && matches!(text.as_str(), "" | "~" | "null" | "Null" | "NULL");
                Some(if is_null { Value::Null } else { Value::String(text) })
            }
            EventKind::CollectionStart { is_mapping: true, .. } => self.mapping(depth + 1),
            EventKind::CollectionStart { .. } => self.list(depth + 1),
            _ => None,
        }
    }

    fn list(&mut self, depth: usize) -> Option<Value> {
        let mut list = Vec::new();
        loop {
            match self.next()? {
                EventKind::CollectionEnd => return Some(Value::Array(list)),
                start => list.push(self.value(start, depth)?),
            }
        }
    }

    fn mapping(&mut self, depth: usize) -> Option<Value> {
        let mut mapping = Map::new();
        loop {
            let key = match self.next()? {
                EventKind::CollectionEnd => return Some(Value::Object(mapping)),
                EventKind::Scalar { text, .. } if text != MERGE_KEY => text,
                _ => return None,
            };
            let start = self.next()?;
            if mapping.insert(key, self.value(start, depth)?).is_some() {
                return None;
            }
        }
    }
}
