//! Options that stay text. Registries store options that no import declares, or in a syntax that `protoc` does not know.
//!
//! The compiler sees a numbered placeholder instead of such an option. Its text then becomes an unknown field of the
//! element's options, where the printer finds it.

use prost_reflect::{DynamicMessage, Value};

use super::tokens::{self, Token};
use super::wire;

/// Number of the unknown field with the text of an option. It is the highest one that Protobuf allows.
const TEXT_FIELD: u32 = (1 << 29) - 1;

/// Name of the placeholders. The value of each is the position of its text in a list.
pub(super) const PLACEHOLDER: &str = "_";

/// Options that affect data.
const DATA_OPTIONS: [&str; 6] =
    ["allow_alias", "default", "json_name", "map_entry", "message_set_wire_format", "packed"];

/// Features of editions that affect data.
const DATA_FEATURES: [&str; 3] = ["field_presence", "message_encoding", "repeated_field_encoding"];

/// Options of a file that stay text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TextOptions {
    None,
    /// Those whose name has parentheses.
    Custom,
    /// All that do not affect data.
    All,
}

impl TextOptions {
    /// Returns true if the option with these tokens stays text.
    pub(super) fn includes(self, option: &[Token<'_>]) -> bool {
        let name: Vec<_> = option.iter().map(|token| token.text).take_while(|text| *text != "=").collect();
        match (self, &name[..]) {
            (Self::None, _) | (_, ["features"]) => false,
            (Self::Custom, _) => name.contains(&"("),
            (Self::All, ["features", ".", feature]) => !DATA_FEATURES.contains(feature),
            (Self::All, [name]) => !DATA_OPTIONS.contains(name),
            (Self::All, _) => true,
        }
    }
}

/// Returns the number of tokens of the `NAME = VALUE` at the start, or `None` if there is none.
pub(super) fn length(tokens: &[Token<'_>]) -> Option<usize> {
    let name =
        tokens.iter().take_while(|token| token.is_word() || matches!(token.text, "." | "(" | ")")).count();
    let value =
        tokens.get(name).filter(|token| name > 0 && token.text == "=").map(|_| &tokens[name + 1..])?;
    let length = match value.first()? {
        first if matches!(first.text, "{" | "[") => {
            let mut depth = 0_usize;
            1 + value.iter().position(|token| {
                depth += usize::from(matches!(token.text, "{" | "["));
                depth -= usize::from(matches!(token.text, "}" | "]"));
                depth == 0
            })?
        }
        first if first.is_string() => value.iter().take_while(|token| token.is_string()).count(),
        // A number or a name has no blanks between two words.
        _ => {
            let is_part = |token: &Token<'_>| token.is_word() || matches!(token.text, "." | "-" | "+");
            let continues =
                |pair: &&[Token<'_>]| is_part(&pair[1]) && !(pair[0].is_word() && pair[1].is_word());
            value
                .first()
                .filter(|first| is_part(first))
                .map(|_| 1 + value.windows(2).take_while(continues).count())?
        }
    };
    Some(name + 1 + length)
}

/// Returns an option in one line, with blanks that do not depend on its layout.
pub(super) fn spell(option: &[Token<'_>]) -> String {
    let mut text = String::new();
    for (index, token) in option.iter().enumerate() {
        let is_value = |token: &Token<'_>| token.is_word() || token.is_string();
        let has_blank = option[..index].last().is_some_and(|before| match (before.text, token.text) {
            ("[" | "(", _) | ("{", "}") => false,
            ("=" | ":" | "," | ";" | "{", _) | (_, "=" | "{" | "}") | ("/", "/" | "*") => true,
            _ => is_value(token) && (is_value(before) || matches!(before.text, "}" | "]" | ">")),
        });
        text.extend([if has_blank { " " } else { "" }, token.text]);
    }
    text
}

/// Replaces the placeholders anywhere in a descriptor by their `texts`.
pub(super) fn restore(descriptor: &mut DynamicMessage, texts: &[String]) {
    let mut restored = Vec::new();
    for (field, value) in descriptor.fields_mut() {
        match value {
            Value::List(options) if field.name() == "uninterpreted_option" => options.retain(|option| {
                let text = option.as_message().and_then(placeholder).and_then(|position| texts.get(position));
                text.inspect(|text| wire::write_sized(TEXT_FIELD, text.as_bytes(), &mut restored)).is_none()
            }),
            Value::List(_) if field.name() == "location" => {}
            Value::List(items) => {
                items.iter_mut().filter_map(Value::as_message_mut).for_each(|item| restore(item, texts))
            }
            Value::Message(inner) => restore(inner, texts),
            _ => {}
        }
    }
    prost::Message::merge(descriptor, &restored[..]).expect("an unknown field is valid in any message");
}

fn placeholder(option: &DynamicMessage) -> Option<usize> {
    let option: prost_reflect::prost_types::UninterpretedOption = option.transcode_to().ok()?;
    let is_placeholder =
        matches!(&option.name[..], [part] if part.name_part == PLACEHOLDER && !part.is_extension);
    if !is_placeholder {
        return None;
    }
    option.positive_int_value?.try_into().ok()
}

/// Returns the texts in the unknown fields with this number.
pub(super) fn unknown_texts(options: &DynamicMessage, number: u32) -> impl Iterator<Item = String> {
    options.unknown_fields().filter(move |field| field.number() == number).filter_map(|field| {
        let mut bytes = Vec::new();
        field.encode(&mut bytes);
        let mut rest = &bytes[..];
        let (number, wire_type) = wire::read_tag(&mut rest).ok()?;
        String::from_utf8(wire::read_value(&mut rest, number, wire_type).ok()?.bytes.to_vec()).ok()
    })
}

/// Returns the options of an element that are text.
pub(super) fn of(options: &DynamicMessage) -> impl Iterator<Item = String> {
    // A descriptor from elsewhere can have any text in this field, which must not become a part of the schema.
    unknown_texts(options, TEXT_FIELD).filter(|text| {
        let tokens = tokens::split(&[text, ";"].concat()).len();
        let option = tokens::split(text);
        tokens == option.len() + 1
            && length(&option) == Some(option.len())
            && TextOptions::All.includes(&option)
    })
}
