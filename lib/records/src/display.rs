//! Converts the bytes of a record to the text that `kr tui` shows and copies.
//!
//! [`FoundRecord::content`] is the only place that decides what the bytes of a key or value mean. The text
//! is not escaped for a terminal.

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kr_client::ConsumedRecord;
use serde_json::Value;

use crate::schemas::{DecodedRecord, RecordField};
use crate::{decode, json_text};

/// Maximum number of bytes in a preview.
const PREVIEW_BYTES: usize = 400;

/// Content of a key, a value or a header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content<'a> {
    /// No bytes, which is not the same as empty text.
    Null,
    /// Text, which may be JSON.
    Text(Cow<'a, str>),
    /// Bytes that are not text.
    Binary(&'a [u8]),
}

/// Record that a search has found, with its decoded key and value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundRecord {
    /// Record as it is stored.
    pub stored: ConsumedRecord,
    /// Results of its schemas.
    pub decoded: DecodedRecord,
}

impl From<ConsumedRecord> for FoundRecord {
    fn from(stored: ConsumedRecord) -> Self {
        Self { stored, decoded: DecodedRecord::default() }
    }
}

impl std::ops::Deref for FoundRecord {
    type Target = ConsumedRecord;

    fn deref(&self) -> &ConsumedRecord {
        &self.stored
    }
}

impl FoundRecord {
    /// Returns the key or the value. Those with a schema, and those of Kafka's internal topics, are JSON.
    pub fn content(&self, field: RecordField) -> Content<'_> {
        let record = self.stored.borrow();
        match decode::fields(&record).map(|(key, value)| if field == RecordField::Key { key } else { value })
        {
            Some(Value::Null) => Content::Null,
            Some(json) => Content::Text(json.to_string().into()),
            None => Content::of(self.decoded[field].json().or(field.of(&record))),
        }
    }

    /// Returns the [content](FoundRecord::content) of key and value.
    pub fn contents(&self) -> (Content<'_>, Content<'_>) {
        (self.content(RecordField::Key), self.content(RecordField::Value))
    }
}

impl<'a> Content<'a> {
    /// Interprets bytes without a schema. A zero byte makes them binary, because numbers and Avro are often valid UTF-8.
    pub fn of(bytes: Option<&'a [u8]>) -> Self {
        let Some(bytes) = bytes else { return Self::Null };
        match std::str::from_utf8(bytes) {
            Ok(text) if memchr::memchr(0, bytes).is_none() => Self::Text(text.into()),
            _ => Self::Binary(bytes),
        }
    }

    /// Returns the start of the content as one line, or `None` for null.
    pub fn preview(&self) -> Option<String> {
        match self {
            Self::Null => None,
            Self::Text(text) => {
                let line = start_of(text, PREVIEW_BYTES).lines().map(str::trim).collect::<Vec<_>>().join(" ");
                Some(if line.contains('\\') && is_json(text) { readable(&line) } else { line })
            }
            Self::Binary(bytes) => Some(bytes[..bytes.len().min(PREVIEW_BYTES)].escape_ascii().to_string()),
        }
    }

    /// Returns the whole content for the clipboard: text unchanged, and other bytes in base64. `None` for null.
    pub fn to_text(&self) -> Option<String> {
        match self {
            Self::Null => None,
            Self::Text(text) => Some(text.to_string()),
            Self::Binary(bytes) => Some(STANDARD.encode(bytes)),
        }
    }
}

/// Returns the characters within the first bytes.
pub(crate) fn start_of(text: &str, bytes: usize) -> &str {
    let end = (0..=bytes.min(text.len())).rev().find(|end| text.is_char_boundary(*end));
    &text[..end.unwrap_or(0)]
}

/// Returns true for a valid object or array.
pub(crate) fn is_json(text: &str) -> bool {
    text.trim_start().starts_with(['{', '[']) && json_text::is_json(text.as_bytes())
}

fn readable(json: &str) -> String {
    String::from_utf8_lossy(&json_text::readable(json.as_bytes())).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn preview_is_one_short_line() {
        let preview = |bytes: &[u8]| Content::of(Some(bytes)).preview().unwrap();
        assert_eq!(preview(b"{\n  \"a\": 1\n}"), "{ \"a\": 1 }");
        assert_eq!(preview(&[0, 255, b'a']), "\\x00\\xffa");
        assert_eq!(preview(format!("a{}", "ß".repeat(PREVIEW_BYTES)).as_bytes()).len(), PREVIEW_BYTES - 1);
        assert_eq!(Content::Null.preview(), None);
    }
}
