//! Writes a document as YAML for people: indented lists, and short lists of scalars on one line.

use std::fmt::Write as _;

use crate::escape::is_unsafe;
use serde_json::{Map, Value};

/// Words that YAML 1.1 or 1.2 does not read as text.
const KEYWORDS: [&str; 11] = ["true", "false", "null", "yes", "no", "on", "off", "y", "n", "inf", "nan"];

/// Writes a document. Texts are quoted unless every parser reads them as the same text and a terminal shows them as they
/// are.
pub fn yaml(document: &Value) -> String {
    let mut text = String::new();
    write_block(&mut text, document, 0);
    text
}

/// Writes a value that starts at the current position. Further lines are indented.
fn write_block(text: &mut String, value: &Value, indent: usize) {
    if let Some(line) = inline(value) {
        text.extend([line.as_str(), "\n"]);
    } else if let Value::Object(mapping) = value {
        write_mapping(text, mapping, indent);
    } else {
        for (index, element) in value.as_array().into_iter().flatten().enumerate() {
            text.extend([" ".repeat(if index == 0 { 0 } else { indent }).as_str(), "- "]);
            write_block(text, element, indent + 2);
        }
    }
}

fn write_mapping(text: &mut String, mapping: &Map<String, Value>, indent: usize) {
    for (index, (key, value)) in mapping.iter().enumerate() {
        text.extend([" ".repeat(if index == 0 { 0 } else { indent }), scalar(key, false)]);
        match inline(value) {
            Some(line) => text.extend([": ", line.as_str(), "\n"]),
            None => {
                text.extend([":\n", " ".repeat(indent + 2).as_str()]);
                write_block(text, value, indent + 2);
            }
        }
    }
}

/// Returns a value as one line, unless it needs a block.
fn inline(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(scalar(text, false)),
        Value::Object(mapping) => mapping.is_empty().then(|| "{}".to_owned()),
        Value::Array(list) => {
            let element = |element: &Value| match element {
                Value::String(text) => Some(scalar(text, true)),
                Value::Object(_) | Value::Array(_) => None,
                other => Some(other.to_string()),
            };
            Some(format!("[{}]", list.iter().map(element).collect::<Option<Vec<_>>>()?.join(", ")))
        }
        other => Some(other.to_string()),
    }
}

fn scalar(text: &str, is_in_brackets: bool) -> String {
    let signs = if is_in_brackets { "._-/*" } else { "._-/*:,=@" };
    let is_plain = text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || signs.contains(c))
        && !text.ends_with(':')
        && !KEYWORDS.iter().any(|word| text.eq_ignore_ascii_case(word));
    if is_plain { text.to_owned() } else { quoted(text) }
}

/// Returns the text as a double-quoted scalar, with escapes for the characters that could manipulate a terminal.
pub fn quoted(text: &str) -> String {
    let mut quoted = String::from("\"");
    for c in text.chars() {
        // Writing to a string cannot fail.
        let _ = match c {
            '"' | '\\' => write!(quoted, "\\{c}"),
            '\n' => write!(quoted, "\\n"),
            c if is_unsafe(c) || matches!(c, '\u{fffe}' | '\u{ffff}') => match u32::from(c) {
                code @ 0..=0xff => write!(quoted, "\\x{code:02x}"),
                code @ 0..=0xffff => write!(quoted, "\\u{code:04x}"),
                code => write!(quoted, "\\U{code:08x}"),
            },
            c => write!(quoted, "{c}"),
        };
    }
    quoted.push('"');
    quoted
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    proptest! {
        #[test]
        fn any_text_is_read_back(text in prop_oneof![any::<String>(), "[a-z01:,*#@=. \n-]{0,4}", "no|null|1e3|1\\.10"]) {
            let value = json!({"a": text, "b": [text, 1], "c": [{"d": [[text]], format!("k{text}"): {}}]});
            let written = yaml(&value);
            prop_assert!(!written.contains(|c| c != '\n' && is_unsafe(c)), "{written:?}");
            prop_assert_eq!(serde_norway::from_str::<Value>(&written).unwrap(), value);
        }
    }
}
