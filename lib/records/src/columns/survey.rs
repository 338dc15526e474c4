//! Lists the fields in a sample of records, those first that tell people the most.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{cell_text, json_of, visit_leaves};
use crate::display::{Content, FoundRecord};
use crate::filter::{RecordPath, Step};
use crate::headers;
use crate::schemas::RecordField;

/// Number of records that are enough to choose columns.
pub const SAMPLE_RECORDS: usize = 40;

/// Size at which a sample ends, once it has three records.
const SAMPLE_BYTES: usize = 1 << 20;

/// Maximum number of fields. The keys of a map look like fields.
const FIELDS_MAX: usize = 1_000;

/// Average length of values that are read at a glance.
const SHORT_BYTES: usize = 24;

/// Field that some records have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldSummary {
    /// Path.
    pub path: RecordPath,
    /// One of its values.
    pub example: String,
    /// True if it is worth a column that nobody has asked for.
    pub is_default: bool,
}

/// Values of a field in the sample.
struct FieldValues {
    /// Number of fields that were found before it.
    position: usize,
    /// Its first value in each record, except nulls, by the index of the record.
    values: BTreeMap<usize, String>,
}

/// Returns the fields of keys and values, and the headers.
pub fn survey(records: &[Arc<FoundRecord>]) -> Vec<FieldSummary> {
    let mut fields = BTreeMap::<RecordPath, FieldValues>::new();
    let mut keys = Vec::new();
    let mut bytes = 0;
    for record in records.iter().filter(|record| record.value.is_some()) {
        if bytes > SAMPLE_BYTES && keys.len() >= 3 {
            break;
        }
        for (path, value) in leaves(record) {
            let position = fields.len();
            if position < FIELDS_MAX || fields.contains_key(&path) {
                let field = fields.entry(path).or_insert(FieldValues { position, values: BTreeMap::new() });
                if let Some(value) = value {
                    field.values.entry(keys.len()).or_insert(value);
                }
            }
        }
        keys.push(cell_text(json_of(record, RecordField::Key)));
        bytes += record.value.as_ref().map_or(0, |value| value.len());
    }

    let mut ranked: Vec<_> =
        fields.into_iter().map(|(path, field)| (rank(&path, &field, &keys), path, field)).collect();
    ranked.sort_by_key(|(rank, _, field)| (rank.is_none(), *rank, field.position));
    let summary = |(rank, path, mut field): (Option<_>, _, FieldValues)| FieldSummary {
        path,
        example: field.values.pop_first().map_or("null".to_owned(), |(_, value)| value),
        is_default: rank.is_some(),
    };
    ranked.into_iter().map(summary).collect()
}

fn leaves(record: &FoundRecord) -> Vec<(RecordPath, Option<String>)> {
    let mut leaves = Vec::new();
    for field in [RecordField::Value, RecordField::Key] {
        visit_leaves(json_of(record, field), &mut Vec::new(), &mut |steps, json| {
            if leaves.len() < FIELDS_MAX {
                leaves.push((
                    RecordPath::Json(field, steps.to_vec()),
                    (json != "null").then(|| cell_text(json)),
                ));
            }
        });
    }
    for (name, value) in record.borrow().headers.take(FIELDS_MAX) {
        let value = value.map(|value| headers::decoded(name, value));
        leaves.push((
            RecordPath::Header(String::from_utf8_lossy(name).into()),
            Content::of(value.as_deref()).preview(),
        ));
    }
    leaves
}

/// Returns the place of a field among the default columns: its drawbacks, the worst first, and its depth. Rare fields and
/// copies of the key have no place.
fn rank(
    path: &RecordPath,
    FieldValues { values, .. }: &FieldValues,
    keys: &[String],
) -> Option<([bool; 5], usize)> {
    let RecordPath::Json(RecordField::Value, steps) = path else { return None };
    let first = values.values().next()?;
    let is_rare = values.len() * 3 < keys.len();
    if is_rare || values.iter().all(|(record, value)| *value == keys[*record]) {
        return None;
    }

    let is_constant = values.values().all(|value| value == first);
    let is_list = steps.contains(&Step::Each) || first.starts_with(['[', '{']);
    let is_long = values.values().map(String::len).sum::<usize>() > SHORT_BYTES * values.len();
    let is_sparse = values.len() * 4 < keys.len() * 3;
    Some(([is_constant, is_id_or_time(first), is_list, is_sparse, is_long], steps.len()))
}

/// Returns true for a UUID, a hash or a timestamp. They differ in each record, but tell people little.
fn is_id_or_time(value: &str) -> bool {
    /// Digits of the milliseconds since 1970.
    const LENGTH_MIN: usize = 13;
    value.len() >= LENGTH_MIN
        && value.chars().all(|sign| sign.is_ascii_hexdigit() || "-:.+TZ ".contains(sign))
}
