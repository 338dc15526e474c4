//! Converts the bytes of a record to the text that `kr tui` shows and copies.
//!
//! [`FoundRecord::contents`] is the only place that decides what the bytes of a key or value mean. The other functions format its
//! result. The text is not escaped for a terminal.

use std::borrow::Cow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kr_client::ConsumedRecord;
use serde_json::Value;

use crate::schemas::{DecodedRecord, RecordField};
use crate::{decode, json_text};

/// Maximum number of bytes in a preview.
const PREVIEW_BYTES: usize = 400;

/// Maximum number of bytes of a key or value that are formatted.
pub const FORMATTED_BYTES: usize = 250_000;

/// Maximum depth that is indented.
const INDENT_MAX: usize = 24;

/// Number of bytes in a line of a hex dump.
const DUMP_WIDTH: usize = 16;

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

/// Role of a piece of formatted text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TokenKind {
    /// Text that is not JSON.
    Plain,
    /// Name of a JSON field.
    Name,
    /// JSON string.
    Text,
    /// JSON number, boolean or null.
    Literal,
    /// Brackets, separators, indentation, and the offsets of a hex dump.
    Punctuation,
    /// Reason why the content is not decoded.
    Problem,
}

/// Line of formatted text.
pub type TokenLine = Vec<(TokenKind, String)>;

/// Formatted content.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Formatted {
    /// Name of the format: `JSON`, `text`, `binary` or `null`.
    pub format: &'static str,
    /// Lines of the first [`FORMATTED_BYTES`].
    pub lines: Vec<TokenLine>,
    /// True if the content is longer.
    pub is_cut: bool,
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
    /// Returns key and value. Those with a schema, and those of Kafka's internal topics, are JSON.
    pub fn contents(&self) -> (Content<'_>, Content<'_>) {
        let record = self.stored.borrow();
        let internal = |value: Value| match value {
            Value::Null => Content::Null,
            value => Content::Text(value.to_string().into()),
        };
        let content = |field: RecordField| Content::of(self.decoded[field].json().or(field.of(&record)));
        match decode::fields(&record) {
            Some((key, value)) => (internal(key), internal(value)),
            None => (content(RecordField::Key), content(RecordField::Value)),
        }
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
        self.line_of(PREVIEW_BYTES)
    }

    /// Returns the first [`FORMATTED_BYTES`] as one line, or `None` for null.
    pub fn line(&self) -> Option<String> {
        self.line_of(FORMATTED_BYTES)
    }

    fn line_of(&self, most: usize) -> Option<String> {
        match self {
            Self::Null => None,
            Self::Text(text) => {
                let line = start_of(text, most).lines().map(str::trim).collect::<Vec<_>>().join(" ");
                Some(if line.contains('\\') && is_json(text) { readable(&line) } else { line })
            }
            Self::Binary(bytes) => Some(bytes[..bytes.len().min(most)].escape_ascii().to_string()),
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

    /// Formats JSON with indentation, other text in its lines, and bytes as a hex dump.
    pub fn formatted(&self) -> Formatted {
        let (format, lines, length) = match self {
            Self::Null => ("null", Vec::new(), 0),
            Self::Text(text) if is_json(text) => {
                ("JSON", indent(&readable(start_of(text, FORMATTED_BYTES))), text.len())
            }
            Self::Text(text) => {
                let line = |line: &str| vec![(TokenKind::Plain, line.replace('\t', "    "))];
                ("text", start_of(text, FORMATTED_BYTES).lines().map(line).collect(), text.len())
            }
            Self::Binary(bytes) => ("binary", dump(&bytes[..bytes.len().min(FORMATTED_BYTES)]), bytes.len()),
        };
        Formatted { format, lines, is_cut: length > FORMATTED_BYTES }
    }
}

/// Returns the characters within the first bytes.
fn start_of(text: &str, bytes: usize) -> &str {
    let end = (0..=bytes.min(text.len())).rev().find(|end| text.is_char_boundary(*end));
    &text[..end.unwrap_or(0)]
}

fn is_json(text: &str) -> bool {
    text.trim_start().starts_with(['{', '[']) && json_text::is_json(text.as_bytes())
}

fn readable(json: &str) -> String {
    String::from_utf8_lossy(&json_text::readable(json.as_bytes())).into_owned()
}

/// Indents JSON, or the start of it. The tokens are kept as written: a parser would round long numbers and drop
/// repeated names.
fn indent(json: &str) -> Vec<TokenLine> {
    let mut lines = Vec::new();
    let mut next_line = |line: &mut TokenLine, depth: usize| {
        let margin = (TokenKind::Punctuation, "  ".repeat(depth.min(INDENT_MAX)));
        lines.push(std::mem::replace(line, vec![margin]));
    };

    let mut line = TokenLine::new();
    let mut depth = 0_usize;
    let mut rest = json.trim_start();
    let mut previous = "";
    while !rest.is_empty() {
        let (token, after) = rest.split_at(token_length(rest));
        rest = after.trim_start();

        let is_after_opening = matches!(previous, "{" | "[");
        let is_closing = matches!(token, "}" | "]");
        if is_after_opening {
            depth += 1;
        }
        if is_closing {
            depth = depth.saturating_sub(1);
        }
        // An empty `{}` or `[]` stays on one line.
        let is_empty_pair = is_after_opening && is_closing;
        if (is_after_opening || is_closing || previous == ",") && !is_empty_pair {
            next_line(&mut line, depth);
        }

        line.push(match token {
            ":" => (TokenKind::Punctuation, ": ".to_owned()),
            "{" | "[" | "}" | "]" | "," => (TokenKind::Punctuation, token.to_owned()),
            _ if rest.starts_with(':') => (TokenKind::Name, token.to_owned()),
            _ if token.starts_with('"') => (TokenKind::Text, token.to_owned()),
            _ => (TokenKind::Literal, token.to_owned()),
        });
        previous = token;
    }

    lines.push(line);
    lines
}

/// Returns the length in bytes of the JSON token at the start of a text that is not empty.
fn token_length(json: &str) -> usize {
    let Some(quoted) = json.strip_prefix('"') else {
        let is_end = |c: char| c.is_ascii_whitespace() || "{}[],:".contains(c);
        return json.find(is_end).unwrap_or(json.len()).max(1);
    };
    let mut is_escaped = false;
    let end = quoted.bytes().position(|byte| {
        let is_end = byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
        is_end
    });
    end.map_or(json.len(), |end| end + 2)
}

fn dump(bytes: &[u8]) -> Vec<TokenLine> {
    let line = |(index, bytes): (usize, &[u8])| {
        let hex: Vec<String> = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
        let letter = |byte: &u8| if matches!(byte, b' '..=b'~') { char::from(*byte) } else { '.' };
        vec![
            (TokenKind::Punctuation, format!("{:05x}  ", index * DUMP_WIDTH)),
            (TokenKind::Plain, format!("{:<width$} ", hex.join(" "), width = 3 * DUMP_WIDTH)),
            (TokenKind::Text, bytes.iter().map(letter).collect()),
        ]
    };
    bytes.chunks(DUMP_WIDTH).enumerate().map(line).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn formatted(bytes: &[u8]) -> (&'static str, String) {
        let Formatted { format, lines, .. } = Content::of(Some(bytes)).formatted();
        let line = |line: TokenLine| line.into_iter().map(|(_, text)| text).collect::<String>();
        (format, lines.into_iter().map(line).collect::<Vec<_>>().join("\n"))
    }

    #[test]
    fn json_is_indented_without_changing_its_numbers_or_names() {
        let json = br#" {"a":123456789012345678901.10,"a":[ ],"b":[{"c\\":"x\",:{"},null]}"#;
        let expected = r#"{
  "a": 123456789012345678901.10,
  "a": [],
  "b": [
    {
      "c\\": "x\",:{"
    },
    null
  ]
}"#;
        assert_eq!(formatted(json), ("JSON", expected.to_owned()));
    }

    #[test]
    fn other_text_keeps_its_lines_and_bytes_are_dumped() {
        assert_eq!(formatted(b"{broken\r\nline"), ("text", "{broken\nline".to_owned()));
        let dump = format!("00000  00 00 00 07 61{}....a", " ".repeat(35));
        assert_eq!(formatted(b"\0\0\0\x07a"), ("binary", dump));
    }

    #[test]
    fn preview_is_one_short_line() {
        let preview = |bytes: &[u8]| Content::of(Some(bytes)).preview().unwrap();
        assert_eq!(preview(b"{\n  \"a\": 1\n}"), "{ \"a\": 1 }");
        assert_eq!(preview(&[0, 255, b'a']), "\\x00\\xffa");
        assert_eq!(preview(format!("a{}", "ß".repeat(PREVIEW_BYTES)).as_bytes()).len(), PREVIEW_BYTES - 1);
        assert_eq!(Content::Null.preview(), None);
    }

    #[test]
    fn long_content_is_cut_for_display_but_not_for_the_clipboard() {
        let json = format!("[\"{}\"]", "ß".repeat(FORMATTED_BYTES));
        let content = Content::of(Some(json.as_bytes()));
        assert!(content.formatted().is_cut);
        assert_eq!(content.to_text(), Some(json.clone()));
    }

    proptest! {
        #[test]
        fn indented_json_equals_that_of_serde(names in prop::collection::vec(any::<String>(), 0..4)) {
            let value = serde_json::json!({ "names": names, "inner": [{}, names, [[1]]] });
            let (_, text) = formatted(value.to_string().as_bytes());
            prop_assert_eq!(text, serde_json::to_string_pretty(&value).unwrap());
        }
    }
}
