//! `--key-field`: takes the key of a record from a field of its JSON value.
//!
//! The path has the syntax of `--where`, but starts inside the value: `customer.id`, `items[0]["sku code"]`.

use std::fmt;
use std::str::FromStr;

use bytes::Bytes;
use serde::de::IgnoredAny;

use crate::filter::{RecordPath, Step, path};
use crate::json_text;

/// Path of the field that becomes the key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyField {
    typed: String,
    steps: Vec<Step>,
}

impl FromStr for KeyField {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let dot = if text.starts_with(['.', '[']) { "" } else { "." };
        let Some(RecordPath::Json(_, steps)) = RecordPath::parse(&format!("value{dot}{text}")) else {
            return Err(
                r#"expected the path of a field, such as customer.id or items[0]["sku code"]"#.to_owned()
            );
        };
        if steps.contains(&Step::Each) {
            return Err("a record has only one key; replace [*] with an index, such as [0]".to_owned());
        }
        Ok(Self { typed: text.to_owned(), steps })
    }
}

impl fmt::Display for KeyField {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.typed)
    }
}

impl KeyField {
    /// Returns the key for a value: a string without its quotes, or other JSON without blanks.
    ///
    /// # Errors
    /// Fails if the value is not JSON, or if the field is missing or null.
    pub fn key_of(&self, value: Option<&[u8]>) -> Result<Bytes, String> {
        let value =
            value.ok_or_else(|| format!("it is a tombstone, so it has no field {self} for the key"))?;
        // Bytes that are not UTF-8 are reported like other text that is not JSON.
        let json = str::from_utf8(value).unwrap_or_default();

        match find(json, &self.steps) {
            None => Err(self.why_missing(json)),
            Some("null") => Err(format!("its field {self} is null, so it has no key")),
            Some(text) if text.starts_with('"') => Ok(json_text::unquoted(text).into_owned().into()),
            Some(other) => Ok(json_text::compact(other.as_bytes()).into()),
        }
    }

    fn why_missing(&self, json: &str) -> String {
        if serde_json::from_str::<IgnoredAny>(json).is_err() {
            return format!("its value is not JSON, so it has no field {self} for the key");
        }

        let missing = format!("its value has no field {self} for the key");
        match self.typed.strip_prefix("value.") {
            Some(inner) if find(json, &self.steps[1..]).is_some() => {
                format!("{missing}: the path starts inside the value, so write {inner}")
            }
            _ => missing,
        }
    }
}

fn find<'a>(json: &'a str, steps: &[Step]) -> Option<&'a str> {
    let mut found = None;
    path::any(json, steps, &mut |text| {
        found = Some(text);
        true
    });
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    const ORDER: &str = r#"{"customer": {"id": "c\"1", "tier": null}, "items": [{"sku code": 1.50}]}"#;

    fn key(path: &str, value: &str) -> Result<Bytes, String> {
        path.parse::<KeyField>()?.key_of(Some(value.as_bytes()))
    }

    #[test]
    fn key_is_the_text_of_a_string_or_other_json_as_written() {
        for (path, wanted) in [
            ("customer.id", "c\"1"),
            (".customer.id", "c\"1"),
            (r#"items[0]["sku code"]"#, "1.50"),
            (r#"["items"][0]"#, r#"{"sku code":1.50}"#),
        ] {
            assert_eq!(key(path, ORDER), Ok(Bytes::from(wanted)), "{path}");
        }
        assert_eq!(key("value.id", r#"{"id":1,"value":{"id":2}}"#), Ok(Bytes::from("2")));
    }

    #[test]
    fn record_without_the_field_is_an_error() {
        for (path, value, reason) in [
            ("customer.name", ORDER, "has no field customer.name"),
            ("customer.tier", ORDER, "is null"),
            ("value.customer.id", ORDER, "write customer.id"),
            ("id", r#"{"id":1"#, "is not JSON"),
            ("items[*].id", ORDER, "only one key"),
            ("id == 1", ORDER, "expected the path"),
            ("", ORDER, "expected the path"),
        ] {
            assert!(key(path, value).unwrap_err().contains(reason), "{path}");
        }
    }
}
