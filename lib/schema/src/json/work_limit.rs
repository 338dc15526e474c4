//! A limit on the work of validation. References multiply it, and the library has no limit of its own.
//!
//! The validator gets a copy of the schema in which a keyword of ours precedes each reference and counts it.

use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe};

use jsonschema::{Keyword, ValidationError};
use referencing::Draft;
use serde_json::{Value, json};

/// Name of the keyword that counts.
pub(super) const KEYWORD: &str = "x-kr-count-reference";

const REFERENCES: [&str; 3] = ["$ref", "$dynamicRef", "$recursiveRef"];

/// Keywords whose keys are names, not keywords.
const MAPS: [&str; 6] =
    ["$defs", "definitions", "dependencies", "dependentSchemas", "patternProperties", "properties"];

/// Keywords that contain data.
const DATA: [&str; 4] = ["const", "default", "enum", "examples"];

thread_local! {
    static REFERENCES_LEFT: Cell<usize> = const { Cell::new(0) };
}

/// Signal that leaves the validator. An error would not, because `anyOf` and `not` continue after one.
struct LimitReached;

/// Implementation of [`KEYWORD`].
pub(super) struct ReferenceCounter;

impl<'i> Keyword<'i> for ReferenceCounter {
    fn validate(&self, instance: &'i Value) -> Result<(), ValidationError<'i>> {
        self.is_valid(instance);
        Ok(())
    }

    fn is_valid(&self, _: &'i Value) -> bool {
        match REFERENCES_LEFT.get().checked_sub(1) {
            Some(left) => REFERENCES_LEFT.set(left),
            // Unlike a panic, this prints nothing.
            None => panic::resume_unwind(Box::new(LimitReached)),
        }
        true
    }
}

/// Runs a validation. Returns `None` if it would follow more than this number of references.
pub(super) fn run<T>(references: usize, validate: impl FnOnce() -> T) -> Option<T> {
    REFERENCES_LEFT.set(references);
    match panic::catch_unwind(AssertUnwindSafe(validate)) {
        Ok(result) => Some(result),
        Err(cause) if cause.is::<LimitReached>() => None,
        Err(cause) => panic::resume_unwind(cause),
    }
}

/// Puts [`KEYWORD`] before each reference of a schema. Its subschemas stay where references expect them.
pub(super) fn add_counters(schema: &mut Value, draft: Draft) {
    let draft = draft.detect(schema);
    let keywords = match schema {
        Value::Array(items) => return items.iter_mut().for_each(|item| add_counters(item, draft)),
        Value::Object(keywords) => keywords,
        _ => return,
    };
    for (keyword, value) in keywords.iter_mut().filter(|(keyword, _)| !DATA.contains(&keyword.as_str())) {
        match value {
            Value::Object(map) if MAPS.contains(&keyword.as_str()) => {
                map.values_mut().for_each(|inner| add_counters(inner, draft))
            }
            _ => add_counters(value, draft),
        }
    }
    for keyword in REFERENCES.into_iter().filter(|keyword| draft.is_known_keyword(keyword)) {
        let Some(Value::String(target)) = keywords.get(keyword).cloned() else { continue };
        keywords.shift_remove(keyword);
        // Old drafts ignore the keywords beside a `$ref`.
        if draft <= Draft::Draft7 {
            keywords.retain(|other, _| {
                matches!(other.as_str(), "$schema" | "$defs" | "definitions")
                    || !draft.is_known_keyword(other)
            });
        }
        if let Value::Array(all) = keywords.entry("allOf").or_insert(json!([])) {
            all.extend([json!({ KEYWORD: true }), json!({ keyword: target })]);
        }
    }
}
