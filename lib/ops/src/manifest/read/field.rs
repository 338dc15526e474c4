//! A value of a parsed file with its position, and its conversions. Every error names the position.
//!
//! All scalars are text as written, so a topic named `1.10` keeps its name. In keys, `-` and `_` are the same.

use std::fmt::Display;
use std::ops::RangeInclusive;
use std::str::FromStr;

use kr_text::whole::Whole;
use serde::Deserialize;
use serde_json::Value;

use crate::manifest::origin::{FileError, Origin, Step};

/// Result of reading a value.
pub(super) type Parsed<T> = Result<T, FileError>;

/// Value with its position.
#[derive(Clone)]
pub(super) struct Field<'a> {
    pub(super) value: &'a Value,
    pub(super) origin: Origin,
}

/// Message for a key without a value.
pub(super) const VALUE_IS_MISSING: &str = "the value is missing";

/// Returns true for the key of an extension field, which holds anchors or notes, as in Compose files.
pub(super) fn is_extension(key: &str) -> bool {
    key.starts_with("x-")
}

fn is_same_key(written: &str, key: &str) -> bool {
    written == key || written.len() == key.len() && written.replace('-', "_") == key
}

impl<'a> Field<'a> {
    pub(super) fn error(&self, message: impl Into<String>) -> FileError {
        self.origin.error(message)
    }

    fn expected(&self, wanted: &str) -> FileError {
        let found = match self.value {
            Value::Null => "nothing",
            Value::Array(_) => "a list",
            Value::Object(_) => "a mapping",
            _ => "a single value",
        };
        self.error(format!("expected {wanted}, but found {found}"))
    }

    /// Returns the keys and values of a mapping.
    pub(super) fn entries(&self) -> Parsed<Vec<(&'a str, Self)>> {
        let mapping = self.value.as_object().ok_or_else(|| self.expected("a mapping of keys to values"))?;
        let entry = |(key, value): (&'a String, &'a Value)| {
            (key.as_str(), Self { value, origin: self.origin.key(key) })
        };
        Ok(mapping.iter().map(entry).collect())
    }

    /// Like [`Self::entries`], without extension fields.
    pub(super) fn settings(&self) -> Parsed<Vec<(&'a str, Self)>> {
        Ok(self.entries()?.into_iter().filter(|(key, _)| !is_extension(key)).collect())
    }

    /// Checks that the value is a mapping with only these keys and extension fields.
    pub(super) fn allow(&self, known: &[&str]) -> Parsed<()> {
        self.allow_also(known, |_| false)
    }

    /// Checks that the value is a mapping whose keys are known or accepted by `is_allowed`.
    pub(super) fn allow_also(&self, known: &[&str], is_allowed: fn(&str) -> bool) -> Parsed<()> {
        let mapping = self.value.as_object().ok_or_else(|| self.expected("a mapping of keys to values"))?;
        for key in mapping.keys().filter(|key| !is_extension(key)) {
            if known.contains(&key.as_str()) && !key.contains('-') {
                continue;
            }
            let plain = key.replace('-', "_");
            if plain != *key && mapping.contains_key(&plain) {
                return Err(self.origin.key(key).error(format!("{plain} is given twice")));
            }
            if known.contains(&plain.as_str()) || is_allowed(key) {
                continue;
            }
            let hint = match kr_text::spelling::nearest(&plain, known.iter().copied()) {
                _ if key.contains('\u{a0}') => kr_text::yaml::NO_BREAK_HINT.to_owned(),
                Some(name) => format!("did you mean {name}?"),
                None => format!("the fields here are {}", known.join(", ")),
            };
            return Err(self.origin.key(key).error("unknown field").hint(hint));
        }
        Ok(())
    }

    /// Checks that every key has a value. An unset variable of a template leaves none, and must not select a default.
    pub(super) fn refuse_empty_values(&self) -> Parsed<()> {
        self.refuse_empty_values_except(&[])
    }

    /// Checks that every key has a value, except these, whose entries may all be commented out.
    pub(super) fn refuse_empty_values_except(&self, optional: &[&str]) -> Parsed<()> {
        let mut entries = self.value.as_object().into_iter().flatten().filter(|(key, _)| !is_extension(key));
        let empty = entries.find(|(key, value)| value.is_null() && !optional.contains(&key.as_str()));
        empty.map_or(Ok(()), |(key, _)| Err(self.origin.key(key).error(VALUE_IS_MISSING)))
    }

    /// Returns the value of a key. A key without a value counts as absent.
    pub(super) fn get(&self, key: &str) -> Option<Self> {
        let (written, value) =
            self.value.as_object()?.iter().find(|(written, _)| is_same_key(written, key))?;
        (!value.is_null()).then(|| Self { value, origin: self.origin.key(written) })
    }

    pub(super) fn require(&self, key: &str) -> Parsed<Self> {
        self.get(key).ok_or_else(|| self.error(format!("{key} is missing")))
    }

    /// Converts the value of a key, if there is one.
    pub(super) fn optional<T>(&self, key: &str, convert: impl Fn(&Self) -> Parsed<T>) -> Parsed<Option<T>> {
        self.get(key).as_ref().map(convert).transpose()
    }

    /// Returns the text at a path of keys, if there is one.
    pub(super) fn text_at(&self, path: &[&str]) -> Option<&'a str> {
        path.iter().try_fold(self.value, |value, key| value.get(key))?.as_str()
    }

    /// Returns true if a key has this text as its value.
    pub(super) fn is(&self, key: &str, text: &str) -> bool {
        self.get(key).is_some_and(|field| field.value == text)
    }

    /// Returns the elements of a list.
    pub(super) fn list(&self) -> Parsed<impl Iterator<Item = Self>> {
        let list = self.value.as_array().ok_or_else(|| self.expected("a list"))?;
        let element = |(index, value)| Self { value, origin: self.origin.step(Step::Index(index)) };
        Ok(list.iter().enumerate().map(element))
    }

    /// Converts a single value, or each element of a list that is not empty.
    pub(super) fn one_or_more<T>(&self, convert: impl Fn(&Self) -> Parsed<T>) -> Parsed<Vec<T>> {
        match self.value {
            Value::Array(list) if list.is_empty() => Err(self.error("the list is empty")),
            Value::Array(_) => self.list()?.map(|element| convert(&element)).collect(),
            _ => Ok(vec![convert(self)?]),
        }
    }

    pub(super) fn text(&self) -> Parsed<&'a str> {
        self.value.as_str().ok_or_else(|| self.expected("a single value"))
    }

    /// Returns a text that is not empty.
    pub(super) fn name(&self) -> Parsed<String> {
        let text = self.text()?;
        if text.is_empty() { Err(self.error("the value is empty")) } else { Ok(text.to_owned()) }
    }

    /// Parses a text with the parser of its type.
    pub(super) fn parse<T: FromStr<Err = String>>(&self) -> Parsed<T> {
        self.text()?.trim().parse().map_err(|why: String| self.error(why))
    }

    pub(super) fn whole<T: TryFrom<i64> + PartialOrd + Display>(
        &self,
        range: RangeInclusive<T>,
    ) -> Parsed<T> {
        let text = self.text()?;
        let number = Whole::<T>::deserialize(self.value).ok().map(|whole| whole.0);
        number.filter(|number| range.contains(number)).ok_or_else(|| {
            self.error(format!("`{text}` is not a whole number from {} to {}", range.start(), range.end()))
        })
    }

    pub(super) fn flag(&self) -> Parsed<bool> {
        match self.text()?.to_ascii_lowercase().as_str() {
            "true" | "yes" => Ok(true),
            "false" | "no" => Ok(false),
            text => Err(self.error(format!("`{text}` is neither true nor false"))),
        }
    }
}
