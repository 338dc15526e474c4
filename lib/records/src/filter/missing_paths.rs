//! Finds the paths that no record has, and what the user may have meant. Such a path selects nothing, like a correct one.

use kr_client::RecordRef;
use serde_json::Value;

use super::parse::{Constant, Expr, Operand, Step};
use super::record_path::{RecordPath, json_of};
use crate::schemas::DecodedRecord;

/// Number of records in which a similar path is looked for.
const EXPLAINED_RECORDS: u64 = 100;

/// Paths that no record has had so far.
#[derive(Debug, Default)]
pub struct MissingPaths {
    paths: Vec<MissingPath>,
    records: u64,
}

#[derive(Debug, PartialEq, Eq)]
struct MissingPath {
    path: RecordPath,
    /// True if it is compared with a value to which an array is never equal.
    needs_single: bool,
    /// True if a record had such an array.
    is_array: bool,
    /// Similar path that a record had.
    similar: Option<RecordPath>,
}

impl MissingPaths {
    /// Starts with all paths missing.
    pub fn new(paths: Vec<RecordPath>) -> Self {
        let mut missing = Self::default();
        paths.into_iter().for_each(|path| missing.add(Some(path), false));
        missing
    }

    pub(super) fn of_condition(expr: &Expr) -> Self {
        let mut missing = Self::default();
        missing.add_condition(expr);
        missing
    }

    fn add_condition(&mut self, expr: &Expr) {
        match expr {
            Expr::All(parts) | Expr::Any(parts) => parts.iter().for_each(|part| self.add_condition(part)),
            Expr::Not(inner) => self.add_condition(inner),
            Expr::Matches(operand, _) | Expr::Holds(operand) => self.add(RecordPath::of(operand), false),
            Expr::Compare(left, _, right) => {
                let needs_single = match right {
                    Operand::Constant(Constant::Text(text)) => !text.starts_with('['),
                    Operand::Constant(constant) => *constant != Constant::Null,
                    _ => false,
                };
                self.add(RecordPath::of(left), needs_single);
                self.add(RecordPath::of(right), false);
            }
        }
    }

    fn add(&mut self, path: Option<RecordPath>, needs_single: bool) {
        let missing = path.map(|path| MissingPath { path, needs_single, is_array: false, similar: None });
        self.paths.extend(missing.filter(|missing| !self.paths.contains(missing)));
    }

    /// Returns the paths.
    pub fn paths(&self) -> impl Iterator<Item = &RecordPath> {
        self.paths.iter().map(|missing| &missing.path)
    }

    /// Removes the paths that a record has, or may have although it cannot be decoded.
    #[inline]
    pub fn observe(&mut self, record: &RecordRef<'_>, decoded: &DecodedRecord) {
        if self.paths.is_empty() {
            return;
        }
        self.records += 1;
        self.paths.retain_mut(|missing| {
            let values = missing.path.values(record, decoded);
            let RecordPath::Json(field, steps) = &missing.path else { return values.is_empty() };
            if !values.is_empty() {
                missing.is_array = missing.needs_single && values.iter().all(|json| json.starts_with('['));
                return missing.is_array;
            }
            if missing.similar.is_none() && self.records <= EXPLAINED_RECORDS {
                let document =
                    json_of(*field, record, decoded).and_then(|json| serde_json::from_str(json).ok());
                let steps = document.and_then(|document| similar_steps(&document, &letters(steps)));
                missing.similar = steps.map(|steps| RecordPath::Json(*field, steps));
            }
            decoded[*field].failure().is_none()
        });
    }

    /// Returns a sentence for each missing path, unless there was no record.
    pub fn notes(&self) -> impl Iterator<Item = String> {
        self.paths.iter().filter(|_| self.records > 0).map(
            |MissingPath { path, is_array, similar, .. }| match similar {
                _ if *is_array => format!("{path} is an array; to compare its elements, use {path}[*]"),
                Some(similar) => format!("no record had {path}; did you mean {similar}?"),
                None => format!("no record had {path}"),
            },
        )
    }
}

/// Returns the letters and digits of the names in a path, in lower case.
fn letters(steps: &[Step]) -> String {
    let names = steps.iter().filter_map(|step| if let Step::Field(name) = step { Some(name) } else { None });
    names.flat_map(|name| name.chars()).filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Finds a path with these [`letters`]. It differs in case, in separators or in arrays.
fn similar_steps(json: &Value, wanted: &str) -> Option<Vec<Step>> {
    let through = |step: Step, child| {
        let first = vec![step];
        let rest = wanted.strip_prefix(&letters(&first))?;
        Some(if rest.is_empty() { first } else { [first, similar_steps(child, rest)?].concat() })
    };
    match json {
        Value::Object(fields) => {
            fields.iter().find_map(|(name, child)| through(Step::Field(name.clone()), child))
        }
        Value::Array(elements) => elements.iter().find_map(|child| through(Step::Each, child)),
        _ => None,
    }
}
