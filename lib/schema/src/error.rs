//! Errors in schemas and in data.
//!
//! Their texts quote schemas and records, so whoever prints them to a terminal escapes them.

use std::fmt;

use crate::limits::{MAX_DEPTH, MAX_JSON_BYTES};

/// Number of characters that an error quotes of a value or a list of names.
const QUOTED_CHARS: usize = 200;

/// Reason why a schema cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SchemaError {
    /// The schema names a type, file or `$ref` that neither it nor its imports define.
    #[error("the schema refers to {0:?}, which is not defined")]
    MissingImport(String),
    /// The schema breaks a rule of its format, or one of the [`limits`](crate::limits).
    #[error("{0}")]
    Invalid(String),
}

/// Reason why a value cannot be decoded or encoded, with the path of its field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DataError {
    /// Path such as `items[2].price`; empty for the whole value.
    pub path: String,
    /// Description of the fault.
    pub reason: String,
}

impl DataError {
    /// Creates an error of the current value. Callers add the path on their way out.
    pub fn new(reason: impl fmt::Display) -> DataError {
        DataError { path: String::new(), reason: reason.to_string() }
    }

    /// Creates the error for a JSON value of the wrong kind. `wanted` is a phrase such as "a string".
    pub(crate) fn expected(wanted: &str, json: &str) -> DataError {
        DataError::new(format!("expected {wanted}, found {}", shortened(json)))
    }

    /// Creates the error for a JSON value that is none of the symbols of an enum.
    pub(crate) fn expected_one_of(symbols: &[String], json: &str) -> DataError {
        DataError::expected(&format!("one of {}", shortened(&symbols.join(", "))), json)
    }

    /// Creates the error for the key `name` in an object of the type `owner`, which has only the `known` fields.
    pub(crate) fn unknown_field(owner: &str, name: &str, known: &[String]) -> DataError {
        DataError::new(match kr_text::spelling::nearest(name, known.iter().map(String::as_str)) {
            Some(near) => format!("{owner} has no such field; did you mean {near}?"),
            None if known.is_empty() => format!("{owner} has no fields"),
            None => format!("{owner} has no such field, only {}", shortened(&known.join(", "))),
        })
    }

    /// Creates the error for a key that an object has twice.
    pub(crate) fn set_twice(name: &str) -> DataError {
        DataError::new("it is set twice").in_field(name)
    }

    pub(crate) fn too_deep() -> DataError {
        DataError::new(format!("the value is nested more than {MAX_DEPTH} levels deep"))
    }

    pub(crate) fn too_large() -> DataError {
        DataError::new(format!("the value is larger than {} MiB as JSON", MAX_JSON_BYTES >> 20))
    }

    /// Puts the name of a field, or the key of a map, before the path.
    pub fn in_field(self, name: &str) -> DataError {
        self.prefixed(name)
    }

    /// Puts the index of an array before the path.
    pub fn in_item(self, index: usize) -> DataError {
        self.prefixed(&format!("[{index}]"))
    }

    fn prefixed(mut self, step: &str) -> DataError {
        if !self.path.is_empty() && !self.path.starts_with('[') {
            self.path.insert(0, '.');
        }
        self.path.insert_str(0, step);
        self
    }
}

/// Returns the start of a long text.
pub(crate) fn shortened(text: &str) -> String {
    kr_text::shorten::shorten(text, QUOTED_CHARS)
}

impl fmt::Display for DataError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.path.as_str() {
            "" => f.write_str(&self.reason),
            path => write!(f, "field {}: {}", shortened(path), self.reason),
        }
    }
}

impl std::error::Error for DataError {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_joins_fields_and_indexes() {
        let error = DataError::new("expected a number").in_field("price").in_item(2).in_field("items");
        assert_eq!(error.in_field("order").to_string(), "field order.items[2].price: expected a number");
    }
}
