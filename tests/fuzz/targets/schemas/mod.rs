//! Checks for all formats of schemas. The parts of an input are a schema, its data or JSON, and another schema.

use kr_schema::{Format, Frame, Import, JsonStyle, Message, Schema};
use serde_json::value::RawValue;

pub fn fuzz(format: Format, input: &[u8]) {
    kr_fuzz::check_within(128 << 20, input, |input| check(format, input));
}

fn check(format: Format, input: &[u8]) {
    let [text, value, other] = kr_fuzz::first_parts(input);
    let (Ok(text), Ok(other)) = (str::from_utf8(text), str::from_utf8(other)) else { return };
    let import = Import { name: "other".to_owned(), text: other.to_owned() };
    let imports = Vec::from_iter(text.contains("other").then_some(import));
    let Ok(schema) = Schema::parse(format, text, &imports) else { return };

    // A registry stores these texts, and parses them at its next start.
    if schema.verify().is_ok() {
        for stored in [schema.text(), schema.normalized_text()].into_iter().chain(schema.serialized()) {
            Schema::parse(format, &stored, &imports).unwrap_or_else(|error| panic!("{error} in {stored}"));
        }
    }
    if let Ok(other) = Schema::parse(format, other, &[]) {
        schema.incompatibilities_with_writer(&other);
        other.incompatibilities_with_writer(&schema);
    }

    let message = Message::default();
    _ = (schema.direct_imports(), schema.record_name(&message), schema.has_only_strings());
    _ = Frame::read(value, None).map(|frame| schema.open_frame(&frame, &message));
    let sample = schema.sample(&message);
    _ = schema.encode_edited(value, sample.as_bytes(), &message);
    for style in [JsonStyle::Readable, JsonStyle::Standard] {
        check_json(&schema, value, style);
        check_json(&schema, sample.as_bytes(), style);
        check_data(&schema, value, style);
    }
}

/// Accepted JSON gives data that can be read.
fn check_json(schema: &Schema, json: &[u8], style: JsonStyle) {
    let mut data = Vec::new();
    if schema.encode(json, &Message::default(), style, &mut data).is_ok() {
        schema.decode(&data, &Message::default(), style, &mut Vec::new()).expect("our own data is valid");
        check_data(schema, &data, style);
    }
}

/// Data gives one line of JSON. If that is accepted again, it keeps its meaning.
fn check_data(schema: &Schema, data: &[u8], style: JsonStyle) {
    let Some(json) = decoded(schema, data, style) else { return };
    assert!(!json.contains('\n') && serde_json::from_str::<&RawValue>(&json).is_ok(), "{json}");

    let mut again = Vec::new();
    if schema.encode_again(json.as_bytes(), &Message::default(), style, &mut again).is_ok() {
        assert_eq!(decoded(schema, &again, style), Some(json), "{style:?}");
    }
}

fn decoded(schema: &Schema, data: &[u8], style: JsonStyle) -> Option<String> {
    let mut json = Vec::new();
    schema.decode(data, &Message::default(), style, &mut json).ok()?;
    Some(String::from_utf8(json).expect("JSON is UTF-8"))
}
