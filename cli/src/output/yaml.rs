//! Writes the JSON document as YAML.
//!
//! YAML allows direction marks and other characters that could manipulate a terminal. A text with such characters is
//! first replaced by a placeholder, and then written as a double-quoted scalar with escapes.

use std::collections::BTreeMap;

use kr_text::yaml::quoted;
use serde_json::{Map, Value};

use super::escape::is_unsafe;
use crate::error::CliError;

/// Writes a document as YAML.
pub(super) fn document(document: &Value) -> Result<Vec<u8>, CliError> {
    let failed = |error| CliError::internal("cannot write YAML").caused_by(error);
    if !holds_unsafe(document) {
        return serde_norway::to_string(document).map(String::into_bytes).map_err(failed);
    }
    let plain = document.to_string();
    let mut word = "kr-escaped-".to_owned();
    while plain.contains(&word) {
        word.push('x');
    }
    let mut stand_ins = Placeholders { word, quoted: BTreeMap::new() };
    let mut text = serde_norway::to_string(&stand_ins.replace(document)).map_err(failed)?;
    for (stand_in, quoted) in &stand_ins.quoted {
        text = text.replace(stand_in, quoted);
    }
    Ok(text.into_bytes())
}

fn holds_unsafe(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains(is_unsafe),
        Value::Array(values) => values.iter().any(holds_unsafe),
        Value::Object(map) => map.iter().any(|(key, value)| key.contains(is_unsafe) || holds_unsafe(value)),
        _ => false,
    }
}

/// Placeholders for texts with characters that YAML does not escape.
struct Placeholders {
    word: String,
    quoted: BTreeMap<String, String>,
}

impl Placeholders {
    fn replace(&mut self, value: &Value) -> Value {
        match value {
            Value::String(text) => Value::String(self.text(text)),
            Value::Array(values) => values.iter().map(|value| self.replace(value)).collect(),
            Value::Object(map) => {
                let entries = map.iter().map(|(key, value)| (self.text(key), self.replace(value)));
                Value::Object(entries.collect::<Map<_, _>>())
            }
            other => other.clone(),
        }
    }

    fn text(&mut self, text: &str) -> String {
        if !text.contains(is_unsafe) {
            return text.to_owned();
        }
        // The number is followed by a letter, so that no placeholder is a prefix of another one.
        let stand_in = format!("{}{}z", self.word, self.quoted.len());
        self.quoted.insert(stand_in.clone(), quoted(text));
        stand_in
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn written(value: &Value) -> String {
        String::from_utf8(document(value).unwrap()).unwrap()
    }

    proptest! {
        #[test]
        fn yaml_can_be_parsed_and_contains_no_unsafe_character(texts in prop::collection::vec(any::<String>(), 0..12)) {
            let value = Value::from(texts);
            let text = written(&value);
            let is_bad = |c: char| c != '\n' && is_unsafe(c);
            prop_assert!(!text.contains(is_bad), "{text:?}");
            prop_assert_eq!(serde_norway::from_str::<Value>(&text).unwrap(), value);
        }
    }

    #[test]
    fn texts_that_look_like_other_types_stay_texts() {
        let value = serde_json::json!({ "a\u{1b}": ["true", "1", "kr-escaped-0z", "\u{202e}x", null, 1] });
        assert_eq!(serde_norway::from_str::<Value>(&written(&value)).unwrap(), value);
    }
}
