//! Writes a JSON document as YAML.
//!
//! In every [`Layout`], parsers of YAML 1.1 and 1.2 read each text back as the same text, and characters that could
//! manipulate a terminal are escaped. [`crate::document`] reads YAML, and [`tree`] reads it with positions.

mod events;
mod hints;
pub(crate) mod literal;
mod scalar;
pub mod tree;

pub use hints::{NO_BREAK_HINT, syntax_hint};

use serde_json::{Map, Value};

/// Maximum length in bytes of a key that shares a line with its value. Parsers limit the length of such keys.
const SIMPLE_KEY_MAX: usize = 1000;

/// Arrangement of lists and choice of quotes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Layout {
    /// For the output of commands: one line for each element of a list, and as few quotes as possible.
    Output,
    /// Like [`Self::Output`], but a text of several lines keeps its lines. For documents that embed files.
    EmbeddedFiles,
    /// For files that people edit: lists are indented, lists of scalars take one line, and only words lack quotes.
    Editable,
    /// Like [`Self::Editable`], but amounts with a unit, such as `7d`, lack quotes too.
    EditableWithUnits,
}

impl Layout {
    fn is_editable(self) -> bool {
        matches!(self, Self::Editable | Self::EditableWithUnits)
    }
}

/// Writes a document.
pub fn to_string(document: &Value, layout: Layout) -> String {
    let mut writer = Writer { text: String::new(), layout };
    writer.value(document, 0);
    writer.text
}

struct Writer {
    text: String,
    layout: Layout,
}

impl Writer {
    /// Writes a value that starts at the current position. Further lines are indented.
    fn value(&mut self, value: &Value, indent: usize) {
        if let Some(inline) = self.inline(value, indent.max(2)) {
            self.text.extend([inline.as_str(), "\n"]);
        } else if let Value::Object(mapping) = value {
            self.mapping(mapping, indent);
        } else {
            for (index, element) in value.as_array().into_iter().flatten().enumerate() {
                self.indent(if index == 0 { 0 } else { indent });
                self.text.push_str("- ");
                self.value(element, indent + 2);
            }
        }
    }

    fn mapping(&mut self, mapping: &Map<String, Value>, indent: usize) {
        for (index, (key, value)) in mapping.iter().enumerate() {
            self.indent(if index == 0 { 0 } else { indent });
            let key = self.scalar(key);
            if key.len() > SIMPLE_KEY_MAX {
                self.text.extend(["? ", key.as_str(), "\n"]);
                self.indent(indent);
            } else {
                self.text.push_str(&key);
            }
            if let Some(inline) = self.inline(value, indent + 2) {
                self.text.extend([": ", inline.as_str(), "\n"]);
            } else {
                let inner = if value.is_array() && !self.layout.is_editable() { indent } else { indent + 2 };
                self.text.push_str(":\n");
                self.indent(inner);
                self.value(value, inner);
            }
        }
    }

    /// Returns a value that can follow its key on the same line. `indent` applies to the lines of a literal block.
    fn inline(&self, value: &Value, indent: usize) -> Option<String> {
        match value {
            Value::String(text) if self.layout == Layout::EmbeddedFiles => {
                scalar::literal_block(text, indent).or_else(|| Some(self.scalar(text)))
            }
            Value::String(text) => Some(self.scalar(text)),
            Value::Object(mapping) => mapping.is_empty().then(|| "{}".to_owned()),
            Value::Array(list) if list.is_empty() || self.layout.is_editable() => in_brackets(list),
            Value::Array(_) => None,
            other => Some(other.to_string()),
        }
    }

    fn scalar(&self, text: &str) -> String {
        match self.layout {
            Layout::Output | Layout::EmbeddedFiles => scalar::quoted_if_needed(text),
            Layout::EditableWithUnits if scalar::is_amount_with_unit(text) => text.to_owned(),
            Layout::Editable | Layout::EditableWithUnits => scalar::quoted_unless_word(text, false),
        }
    }

    fn indent(&mut self, width: usize) {
        self.text.extend(std::iter::repeat_n(' ', width));
    }
}

/// Returns a list as one line, if it has only scalars.
fn in_brackets(list: &[Value]) -> Option<String> {
    let element = |element: &Value| match element {
        Value::String(text) => Some(scalar::quoted_unless_word(text, true)),
        Value::Object(_) | Value::Array(_) => None,
        other => Some(other.to_string()),
    };
    Some(format!("[{}]", list.iter().map(element).collect::<Option<Vec<_>>>()?.join(", ")))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;
    use crate::escape::is_unsafe;

    const LAYOUTS: [Layout; 3] = [Layout::Output, Layout::EmbeddedFiles, Layout::Editable];

    fn assert_is_read_back(text: &str) {
        let value =
            json!({"a": text, "b": [text, 1], "c": [{"d": [[text]], format!("k{text}"): {}}], text: [null]});
        for layout in LAYOUTS.into_iter().chain([Layout::EditableWithUnits]) {
            let written = to_string(&value, layout);
            assert!(!written.contains(|c| c != '\n' && is_unsafe(c)), "{written:?}");
            assert_eq!(serde_norway::from_str::<Value>(&written).unwrap(), value, "{written}");
        }
    }

    proptest! {
        #[test]
        fn any_text_is_read_back(
            text in prop_oneof![any::<String>(), "[aenx01:,*#@=.'\"?_+ \n-]{0,5}", "[a# \n]{0,8}", "no|null|1e3|1\\.10"],
        ) {
            assert_is_read_back(&text);
        }
    }

    #[test]
    fn long_key_is_read_back() {
        assert_is_read_back(&"k".repeat(2000));
    }

    #[test]
    fn text_with_another_type_in_yaml_1_1_is_quoted() {
        let texts = "no On Y ~ = << 1_000 1,000 012 0x1F 0b1_0 12:30 -1.5e+3 .5 -.inf .NaN 2026-01-31 2026-1-3T10:00:00Z";
        for text in texts.split(' ') {
            for layout in LAYOUTS {
                let quote = if layout == Layout::Editable { '"' } else { '\'' };
                let quoted = format!("{quote}{text}{quote}");
                assert_eq!(to_string(&json!({ text: text }), layout), format!("{quoted}: {quoted}\n"));
            }
        }
    }

    #[test]
    fn output_has_no_needless_quotes() {
        for text in
            ["orders", "3.9.2", "4.1-IV1", "127.0.0.1:9092", "7d", "-c", "no leader", "2026-01-31-orders"]
        {
            assert_eq!(to_string(&json!(text), Layout::Output), format!("{text}\n"));
        }
    }

    #[test]
    fn layouts_differ_in_lists_and_texts_of_several_lines() {
        let value = json!({"items": [{"ids": [1, 2], "none": [], "file": "a=1\n\nb=2\n"}]});
        let expected = [
            "items:\n- ids:\n  - 1\n  - 2\n  none: []\n  file: \"a=1\\n\\nb=2\\n\"\n",
            "items:\n- ids:\n  - 1\n  - 2\n  none: []\n  file: |\n    a=1\n\n    b=2\n",
            "items:\n  - ids: [1, 2]\n    none: []\n    file: \"a=1\\n\\nb=2\\n\"\n",
        ];
        assert_eq!(LAYOUTS.map(|layout| to_string(&value, layout)), expected);
    }
}
