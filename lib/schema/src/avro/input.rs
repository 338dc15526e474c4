//! JSON values as text, one level at a time. Numbers keep all their digits, and objects their order.

use std::borrow::Cow;
use std::fmt;

use serde::Deserialize;
use serde::de::{Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

use crate::error::{DataError, shortened};

/// Kind of a JSON value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum JsonKind {
    Null,
    Boolean,
    Number,
    String,
    Array,
    Object,
}

impl JsonKind {
    pub(super) const COUNT: usize = 6;
}

/// Text of a valid JSON value, without blanks around it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Json<'a>(pub &'a str);

/// Members of an object in their order.
pub(super) type Members<'a> = Vec<(Cow<'a, str>, Json<'a>)>;

/// String that is copied only if it contains escapes.
#[derive(Deserialize)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

struct MembersVisitor;

impl<'a> Visitor<'a> for MembersVisitor {
    type Value = Members<'a>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut object: A) -> Result<Members<'a>, A::Error> {
        let mut members = Vec::new();
        while let Some((Text(key), value)) = object.next_entry::<Text<'a>, &RawValue>()? {
            members.push((key, Json(value.get())));
        }
        Ok(members)
    }
}

fn not_json(error: serde_json::Error) -> DataError {
    DataError::new(format!("invalid JSON: {error}"))
}

impl<'a> Json<'a> {
    pub(super) fn parse(bytes: &'a [u8]) -> Result<Self, DataError> {
        serde_json::from_slice::<&RawValue>(bytes).map(|value| Self(value.get())).map_err(not_json)
    }

    pub(super) fn kind(self) -> JsonKind {
        match self.0.as_bytes().first() {
            Some(b'n') | None => JsonKind::Null,
            Some(b't' | b'f') => JsonKind::Boolean,
            Some(b'"') => JsonKind::String,
            Some(b'[') => JsonKind::Array,
            Some(b'{') => JsonKind::Object,
            Some(_) => JsonKind::Number,
        }
    }

    /// Returns the error for a value that is not the wanted one.
    pub(super) fn mismatch(self, wanted: impl fmt::Display) -> DataError {
        DataError::new(format!("expected {wanted}, found {self}"))
    }

    /// Returns the text if the value is of this kind.
    pub(super) fn expect(self, kind: JsonKind, wanted: impl fmt::Display) -> Result<&'a str, DataError> {
        if self.kind() == kind { Ok(self.0) } else { Err(self.mismatch(wanted)) }
    }

    pub(super) fn string(self, wanted: impl fmt::Display) -> Result<Cow<'a, str>, DataError> {
        serde_json::from_str(self.expect(JsonKind::String, wanted)?).map(|Text(text)| text).map_err(not_json)
    }

    pub(super) fn items(self) -> Result<Vec<Json<'a>>, DataError> {
        let items: Vec<&RawValue> =
            serde_json::from_str(self.expect(JsonKind::Array, "an array")?).map_err(not_json)?;
        Ok(items.into_iter().map(|item| Self(item.get())).collect())
    }

    pub(super) fn members(self) -> Result<Members<'a>, DataError> {
        let text = self.expect(JsonKind::Object, "an object")?;
        serde_json::Deserializer::from_str(text).deserialize_map(MembersVisitor).map_err(not_json)
    }
}

impl fmt::Display for Json<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind() {
            JsonKind::Array => f.write_str("an array"),
            JsonKind::Object => f.write_str("an object"),
            _ => f.write_str(&shortened(self.0)),
        }
    }
}
