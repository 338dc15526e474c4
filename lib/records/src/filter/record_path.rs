//! Paths such as `value.items[*].id` and `header("trace")`, which `--where` and `-f` share, and the search for those that no
//! record has.

use std::borrow::Cow;
use std::fmt;

use jiff::Timestamp;
use kr_client::RecordRef;
use serde_json::Value;

use super::parse::{Expr, Operand, Step, parse};
use super::path;
use crate::schemas::{DecodedRecord, Fields, RecordField};
use crate::{headers, json_text};

/// Number of records in which an array is looked for that explains a missing path.
const EXPLAINED_RECORDS: u64 = 100;

/// Part of a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecordPath {
    /// Values in the JSON of the key or the value.
    Json(RecordField, Vec<Step>),
    /// Headers with this name.
    Header(String),
}

/// Returns the JSON of a field: its decoded form, or else its stored text.
pub(super) fn json_of<'a>(
    field: RecordField,
    record: &RecordRef<'a>,
    decoded: &'a DecodedRecord,
) -> Option<&'a str> {
    str::from_utf8(decoded[field].json().or(field.of(record))?).ok()
}

impl RecordPath {
    /// Returns the path, or `None` if the text is something else.
    pub fn parse(text: &str) -> Option<Self> {
        match parse(text, Timestamp::UNIX_EPOCH) {
            Ok(Expr::Holds(operand)) => Self::of(&operand),
            _ => None,
        }
    }

    pub(super) fn of(operand: &Operand) -> Option<Self> {
        match operand {
            Operand::KeyPath(steps) => Some(Self::Json(RecordField::Key, steps.clone())),
            Operand::ValuePath(steps) => Some(Self::Json(RecordField::Value, steps.clone())),
            Operand::Header(name) => Some(Self::Header(name.clone())),
            _ => None,
        }
    }

    /// Returns the fields that must be decoded first.
    pub fn fields(&self) -> Fields<bool> {
        let mut fields = Fields::default();
        if let Self::Json(field, _) = self {
            fields[*field] = true;
        }
        fields
    }

    /// Returns the values without quotes and with commas between them, or `None` if there are only nulls or none.
    pub fn text(&self, record: &RecordRef<'_>, decoded: &DecodedRecord) -> Option<Vec<u8>> {
        let text = |json: &str| match serde_json::from_str::<Option<String>>(json) {
            Ok(text) => text.map(String::into_bytes),
            Err(_) => Some(one_line(json)),
        };
        let texts: Vec<_> = self.values(record, decoded).iter().filter_map(|json| text(json)).collect();
        (!texts.is_empty()).then(|| texts.join(&b','))
    }

    /// Returns the value as JSON: an array for a path with `[*]`, and the last one of a repeated header.
    pub fn json(&self, record: &RecordRef<'_>, decoded: &DecodedRecord) -> Vec<u8> {
        let values = self.values(record, decoded);
        match self {
            Self::Json(_, steps) if steps.contains(&Step::Each) => {
                one_line(&format!("[{}]", values.join(",")))
            }
            _ => one_line(values.last().map_or("null", |json| json)),
        }
    }

    /// Returns the JSON of each value.
    fn values<'a>(&self, record: &RecordRef<'a>, decoded: &'a DecodedRecord) -> Vec<Cow<'a, str>> {
        let mut values = Vec::new();
        match self {
            Self::Json(field, steps) => {
                path::any(json_of(*field, record, decoded).unwrap_or_default(), steps, &mut |json| {
                    values.push(json.into());
                    false
                });
            }
            Self::Header(wanted) => {
                for (name, value) in record.headers.clone().filter(|(name, _)| *name == wanted.as_bytes()) {
                    let text = value
                        .map(|value| String::from_utf8_lossy(&headers::decoded(name, value)).into_owned());
                    values.push(Value::from(text).to_string().into());
                }
            }
        }
        values
    }

    /// Returns this path with a further `[*]`, if the record has that one.
    fn through_array(&self, record: &RecordRef<'_>, decoded: &DecodedRecord) -> Option<Self> {
        let Self::Json(field, steps) = self else { return None };
        (0..steps.len())
            .map(|at| Self::Json(*field, [&steps[..at], &[Step::Each], &steps[at..]].concat()))
            .find(|path| !path.values(record, decoded).is_empty())
    }
}

fn one_line(json: &str) -> Vec<u8> {
    json_text::readable(&json_text::compact(json.as_bytes()))
}

impl fmt::Display for RecordPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (field, steps) = match self {
            Self::Json(field, steps) => (field, steps),
            Self::Header(name) => return write!(f, "header({name:?})"),
        };
        let is_word = |name: &str| {
            name.starts_with(char::is_alphabetic)
                && name.chars().all(|c| c.is_alphanumeric() || matches!(c, '_' | '-'))
        };
        write!(f, "{field}")?;
        steps.iter().try_for_each(|step| match step {
            Step::Field(name) if is_word(name) => write!(f, ".{name}"),
            Step::Field(name) => write!(f, "[{name:?}]"),
            Step::Element(index) => write!(f, "[{index}]"),
            Step::Each => f.write_str("[*]"),
        })
    }
}

/// Paths that no record has had so far. Such a path is often misspelled.
#[derive(Debug, Default)]
pub struct MissingPaths {
    /// Each path, with a similar one that a record had.
    paths: Vec<(RecordPath, Option<RecordPath>)>,
    records: u64,
}

impl MissingPaths {
    /// Starts with all paths missing.
    pub fn new(all: impl IntoIterator<Item = RecordPath>) -> Self {
        let mut paths = Vec::new();
        for entry in all.into_iter().map(|path| (path, None)) {
            if !paths.contains(&entry) {
                paths.push(entry);
            }
        }
        Self { paths, records: 0 }
    }

    /// Removes the paths that a record has, or may have although it cannot be decoded.
    #[inline]
    pub fn observe(&mut self, record: &RecordRef<'_>, decoded: &DecodedRecord) {
        if self.paths.is_empty() {
            return;
        }
        self.records += 1;
        self.paths.retain_mut(|(path, similar)| {
            if similar.is_none() && self.records <= EXPLAINED_RECORDS {
                *similar = path.through_array(record, decoded);
            }
            let is_unknown =
                matches!(path, RecordPath::Json(field, _) if decoded[*field].failure().is_some());
            !is_unknown && path.values(record, decoded).is_empty()
        });
    }

    /// Returns a sentence for each missing path, unless there was no record.
    pub fn notes(&self) -> impl Iterator<Item = String> {
        self.paths.iter().filter(|_| self.records > 0).map(|(path, similar)| match similar {
            Some(similar) => format!("no record had {path}; to look into the array, use {similar}"),
            None => format!("no record had {path}"),
        })
    }
}
