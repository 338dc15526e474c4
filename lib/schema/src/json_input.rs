//! JSON values as text, one level at a time. Numbers keep all their digits, and objects their order.
//!
//! `serde_json` checks the syntax once. After that, finding the parts of a value needs no allocation.

use std::borrow::Cow;
use std::fmt;

use serde_json::value::RawValue;

use crate::error::{DataError, shortened};

/// Kind of a JSON value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum JsonKind {
    Null,
    Boolean,
    Number,
    String,
    Array,
    Object,
}

impl JsonKind {
    pub(crate) const COUNT: usize = 6;
}

/// Text of a valid JSON value, without blanks around it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Json<'a>(pub &'a str);

fn not_json(error: serde_json::Error) -> DataError {
    DataError::new(format!("invalid JSON: {error}"))
}

impl<'a> Json<'a> {
    pub(crate) fn parse(bytes: &'a [u8]) -> Result<Self, DataError> {
        serde_json::from_slice::<&RawValue>(bytes).map(|value| Self(value.get())).map_err(not_json)
    }

    pub(crate) fn kind(self) -> JsonKind {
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
    #[cold]
    pub(crate) fn mismatch(self, wanted: &str) -> DataError {
        DataError::new(format!("expected {wanted}, found {self}"))
    }

    /// Returns the text if the value is of this kind.
    pub(crate) fn expect(self, kind: JsonKind, wanted: &str) -> Result<&'a str, DataError> {
        if self.kind() == kind { Ok(self.0) } else { Err(self.mismatch(wanted)) }
    }

    /// Returns the text without the quotes of a string. Escapes remain.
    pub(crate) fn unquoted(self) -> &'a str {
        if self.kind() == JsonKind::String { &self.0[1..self.0.len() - 1] } else { self.0 }
    }

    /// Returns a string, which is copied only if it contains escapes.
    #[inline]
    pub(crate) fn string(self, wanted: &str) -> Result<Cow<'a, str>, DataError> {
        // Without an early exit, the compiler checks many bytes at once.
        if self.expect(JsonKind::String, wanted)?.bytes().fold(false, |any, byte| any | (byte == b'\\')) {
            serde_json::from_str(self.0).map(Cow::Owned).map_err(not_json)
        } else {
            Ok(Cow::Borrowed(self.unquoted()))
        }
    }

    pub(crate) fn items(self) -> Result<Items<'a>, DataError> {
        self.expect(JsonKind::Array, "an array").map(|text| Items { text, position: 1 })
    }

    pub(crate) fn members(self) -> Result<Members<'a>, DataError> {
        self.expect(JsonKind::Object, "an object").map(|text| Members(Items { text, position: 1 }))
    }

    /// Returns the value of the first member with this key, if this is an object.
    pub(crate) fn member(self, key: &str) -> Option<Json<'a>> {
        let mut members = (self.kind() == JsonKind::Object).then(|| self.members().ok())??.flatten();
        members.find(|(found, _)| found == key).map(|(_, value)| value)
    }

    /// Returns an error if this object has a key twice, because a reader would keep only one of the values.
    pub(crate) fn check_keys(self) -> Result<(), DataError> {
        let mut keys: Vec<_> = self.members()?.map(|member| Ok(member?.0)).collect::<Result<_, _>>()?;
        keys.sort_unstable();
        let twice = keys.windows(2).find(|pair| pair[0] == pair[1]);
        twice.map_or(Ok(()), |pair| Err(DataError::set_twice(&pair[0])))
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

/// Items of an array.
pub(crate) struct Items<'a> {
    text: &'a str,
    position: usize,
}

impl<'a> Iterator for Items<'a> {
    type Item = Json<'a>;

    #[inline]
    fn next(&mut self) -> Option<Json<'a>> {
        let bytes = self.text.as_bytes();
        let mut start = self.position;
        while matches!(bytes[start], b',' | b':' | ..=b' ') {
            start += 1;
        }

        self.position = match bytes[start] {
            b']' | b'}' => return None,
            b'"' => end_of_string(bytes, start),
            b'[' | b'{' => end_of_container(bytes, start),
            _ => {
                start + bytes[start..].iter().position(|byte| matches!(byte, b',' | b']' | b'}' | ..=b' '))?
            }
        };
        Some(Json(&self.text[start..self.position]))
    }
}

/// Members of an object in their order. A key with half of a surrogate pair is an error.
pub(crate) struct Members<'a>(Items<'a>);

impl<'a> Members<'a> {
    /// Returns the next value if its key is written exactly like this, with its quotes and its colon.
    #[inline]
    pub(crate) fn next_if(&mut self, key: &[u8]) -> Option<Json<'a>> {
        let rest = &self.0.text.as_bytes()[self.0.position..];
        let rest = rest.strip_prefix(b",").unwrap_or(rest).trim_ascii_start().strip_prefix(key)?;
        self.0.position = self.0.text.len() - rest.len();
        self.0.next()
    }
}

impl<'a> Iterator for Members<'a> {
    type Item = Result<(Cow<'a, str>, Json<'a>), DataError>;

    #[inline]
    fn next(&mut self) -> Option<Self::Item> {
        let key = self.0.next()?;
        let value = self.0.next()?;
        Some(key.string("a key").map(|key| (key, value)))
    }
}

#[inline]
fn end_of_string(bytes: &[u8], start: usize) -> usize {
    let mut position = start + 1;
    loop {
        while let Some(word) = bytes[position..].first_chunk() {
            let plain = plain_bytes(u64::from_le_bytes(*word));
            position += plain;
            if plain < word.len() {
                break;
            }
        }
        match bytes[position] {
            b'"' => return position + 1,
            b'\\' => position += 2,
            _ => position += 1,
        }
    }
}

/// Returns the number of the eight bytes that come before the first quote or backslash.
#[inline]
fn plain_bytes(word: u64) -> usize {
    const ONES: u64 = u64::MAX / 0xff;
    // An equal byte becomes zero, and gets its highest bit from the subtraction.
    let marks = |byte: u8| {
        let differences = word ^ (ONES * u64::from(byte));
        differences.wrapping_sub(ONES) & !differences & (ONES << 7)
    };
    (marks(b'"') | marks(b'\\')).trailing_zeros() as usize / 8
}

fn end_of_container(bytes: &[u8], start: usize) -> usize {
    let mut position = start + 1;
    let mut depth = 1_usize;
    while depth > 0 {
        match bytes[position] {
            b'"' => position = end_of_string(bytes, position) - 1,
            b'[' | b'{' => depth += 1,
            b']' | b'}' => depth -= 1,
            _ => {}
        }
        position += 1;
    }
    position
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_are_found_among_blanks_escapes_and_brackets_in_strings() {
        let json = Json::parse(b" {\r\n\"a\\u0062\" : [ 1.10 ,\"]\\\\\", {\"}\\\"\":[]},null],\"\":true } ")
            .unwrap();
        let items: Vec<&str> = json.member("ab").unwrap().items().unwrap().map(|item| item.0).collect();
        assert_eq!(items, ["1.10", r#""]\\""#, r#"{"}\"":[]}"#, "null"]);
        assert_eq!((json.member("").unwrap().0, json.members().unwrap().count()), ("true", 2));
        assert_eq!(Json(r#"{"a":1,"b":2,"\u0061":3}"#).check_keys(), Err(DataError::set_twice("a")));
    }
}
