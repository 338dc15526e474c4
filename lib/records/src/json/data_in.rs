//! Reads a key, a value or a part of a header in a line of `kr produce -J`.
//!
//! | JSON | bytes |
//! |---|---|
//! | a string | its text |
//! | a wrapper: `json` or `base64`, and at most one of `schema` and `error` | its content |
//! | any other object with `json` or `base64`, or a small one with a misspelling of them | none; it is refused |
//! | other JSON | as it is written |

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kr_text::spelling::distance;
use serde::{Deserialize, Deserializer, de};
use serde_json::value::RawValue;

use super::SchemaNote;
use crate::filter::path::members;
use crate::schemas::FieldMark;

const JSON: &str = "json";
const BASE64: &str = "base64";

/// Number of fields of the largest wrapper: its content and one note.
const WRAPPER_FIELDS_MAX: usize = 2;

/// Advice for an object that is neither a wrapper nor clearly plain JSON.
const WRAP_IT: &str = r#"to write the whole object, wrap it as {"json": OBJECT}"#;

/// Deserialized bytes, and the note on their schema.
#[derive(Debug)]
pub(super) struct DataIn(pub Vec<u8>, pub Option<Box<FieldMark>>);

impl<'de> Deserialize<'de> for DataIn {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::parse(<&RawValue>::deserialize(deserializer)?.get()).map_err(de::Error::custom)
    }
}

impl DataIn {
    /// Converts valid JSON.
    fn parse(json: &str) -> Result<Self, String> {
        match json.as_bytes() {
            [b'"', text @ .., b'"'] if !text.contains(&b'\\') => Ok(Self(text.to_vec(), None)),
            [b'"', ..] => Ok(Self(parse_as::<String>(json)?.into_bytes(), None)),
            [b'{', ..] => Self::from_object(json),
            // A key or value that is null never gets here.
            b"null" => Err("a header has no name".to_owned()),
            plain => Ok(Self(plain.to_vec(), None)),
        }
    }

    fn from_object(json: &str) -> Result<Self, String> {
        let mut fields = members(json).ok_or("the name of a field is not valid Unicode")?;
        let Some(index) = fields.iter().position(|(name, _)| name == JSON || name == BASE64) else {
            refuse_misspelled_wrapper(&fields)?;
            return Ok(Self(json.as_bytes().to_vec(), None));
        };
        let (wrapper, content) = fields.remove(index);

        let mut mark = None;
        for (name, note) in fields {
            mark = Some(match name.as_str() {
                "schema" if mark.is_none() => parse_as::<SchemaNote<'_>>(note)?.into_mark()?,
                "error" if mark.is_none() && note.starts_with('"') => FieldMark::Undecoded,
                _ => return Err(format!("unexpected field `{name}` beside `{wrapper}` ({WRAP_IT})")),
            });
        }

        let bytes = if wrapper == BASE64 {
            let text: String = parse_as(content)?;
            STANDARD.decode(text).map_err(|error| format!("`base64` is invalid: {error}"))?
        } else {
            content.as_bytes().to_vec()
        };
        Ok(Self(bytes, mark.map(Box::new)))
    }
}

/// Parses a part of a line. The error leaves out its position in that part, so that it gets the one in the line.
fn parse_as<'a, T: Deserialize<'a>>(json: &'a str) -> Result<T, String> {
    serde_json::from_str(json).map_err(|error| {
        let position = format!(" at line {} column {}", error.line(), error.column());
        error.to_string().replace(&position, "")
    })
}

fn refuse_misspelled_wrapper(fields: &[(String, &str)]) -> Result<(), String> {
    if fields.len() > WRAPPER_FIELDS_MAX {
        return Ok(());
    }

    for (name, _) in fields {
        let typed = name.to_lowercase();
        let is_meant =
            |wrapper: &&str| distance(&typed, wrapper) <= 1 || (typed == "b64" && *wrapper == BASE64);
        if let Some(wrapper) = [JSON, BASE64].into_iter().find(is_meant) {
            return Err(format!("the field `{name}` looks like a misspelled `{wrapper}` ({WRAP_IT})"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use crate::json::read;

    fn value_of(json: &str) -> Result<String, String> {
        let (record, _) = read(format!(r#"{{"topic":"t","value": {json} }}"#).as_bytes(), None)?;
        Ok(String::from_utf8(record.value.unwrap().to_vec()).unwrap())
    }

    #[test]
    fn plain_json_is_kept_as_it_is_written() {
        let objects =
            ["{}", r#"{"z": 1.50, "a": {"json": 1}}"#, r#"{"error":"x"}"#, r#"{"schema":{},"payload":1}"#];
        let others =
            [r#"{"jason":1,"a":2,"b":3}"#, "[1, null]", "123456789012345678901234567890", "-1.0e3", "false"];
        for json in objects.into_iter().chain(others) {
            assert_eq!(value_of(json).as_deref(), Ok(json));
        }
    }

    #[test]
    fn keys_and_headers_take_plain_json_too() {
        let line = br#"{"topic":"t","key":7,"value":null,"headers":[{"key":"try","value":2}]}"#;
        let (record, _) = read(line, None).unwrap();
        assert_eq!((record.key.as_deref(), record.value), (Some(&b"7"[..]), None));
        assert_eq!(record.headers[0].value.as_deref(), Some(&b"2"[..]));
    }

    #[test]
    fn wrapper_is_removed_once() {
        for (json, bytes) in [
            (r#"{"json":{"json":1}}"#, r#"{"json":1}"#),
            (r#"{"schema":{"id":3},"json":null}"#, "null"),
            (r#"{"base64":"YQ==","error":"x"}"#, "a"),
        ] {
            assert_eq!(value_of(json).as_deref(), Ok(bytes));
        }
    }

    #[test]
    fn object_that_resembles_a_wrapper_is_refused() {
        for json in [
            r#"{"jsno":{"id":1}}"#,
            r#"{"JSON":1,"schema":{"id":3}}"#,
            r#"{"base46":"YQ=="}"#,
            r#"{"b64":"YQ=="}"#,
            r#"{"json":1,"shema":{"id":3}}"#,
            r#"{"name":"logo","base64":"YQ=="}"#,
            r#"{"json":1,"base64":"YQ=="}"#,
        ] {
            assert!(value_of(json).unwrap_err().contains(super::WRAP_IT), "{json}");
            assert_eq!(value_of(&format!(r#"{{"json":{json}}}"#)).as_deref(), Ok(json));
        }
    }
}
