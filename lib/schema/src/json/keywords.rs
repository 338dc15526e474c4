//! Compatibility of the keywords of JSON Schema that contain no other schema: values, limits and required names.
//!
//! The writer is a list of schemas that all apply, so one of them is enough to guarantee what the reader demands.

use serde_json::Value;

use super::subschema::{Subschema, Types};
use crate::compatibility::Incompatibility;
use crate::error::shortened;

/// Limits: the type that they apply to, the keyword, its exclusive form, and 1 for an upper or -1 for a lower limit.
const LIMITS: [(&str, &str, Option<&str>, f64); 10] = [
    ("number", "maximum", Some("exclusiveMaximum"), 1.0),
    ("number", "minimum", Some("exclusiveMinimum"), -1.0),
    ("string", "maxLength", None, 1.0),
    ("string", "minLength", None, -1.0),
    ("array", "maxItems", None, 1.0),
    ("array", "minItems", None, -1.0),
    ("array", "maxContains", None, 1.0),
    ("array", "minContains", None, -1.0),
    ("object", "maxProperties", None, 1.0),
    ("object", "minProperties", None, -1.0),
];

/// Returns the demands of `reader` that `writer`, whose values have these `types`, does not guarantee.
pub(super) fn compare(
    reader: &Subschema<'_>,
    writer: &[Subschema<'_>],
    types: Types,
) -> Vec<Incompatibility> {
    let mut found = Vec::new();
    let mut report =
        |path: &str, reason: String| found.push(Incompatibility { path: path.to_owned(), reason });
    let mut demand = |keyword: &str, is_guaranteed: &dyn Fn(&Subschema<'_>, &Value) -> bool| {
        if let Some(wanted) =
            reader.get(keyword).filter(|wanted| !writer.iter().any(|part| is_guaranteed(part, wanted)))
        {
            let theirs = writer.iter().find_map(|part| part.get(keyword));
            let theirs = theirs.map_or_else(|| "none".to_owned(), |value| shortened(&value.to_string()));
            report(
                "",
                format!(
                    "the reader has {keyword} {}, but the writer has {theirs}",
                    shortened(&wanted.to_string())
                ),
            );
        }
    };
    for (_, keyword, exclusive, sign) in LIMITS.into_iter().filter(|(kind, ..)| types.overlaps(kind)) {
        let limit = |schema: &Subschema<'_>| limit(schema, keyword, exclusive, sign);
        // Lengths and counts are never below 0.
        if exclusive.is_some() || sign > 0.0 || limit(reader).0 < 0.0 {
            let stated = exclusive.filter(|_| !limit(reader).1).unwrap_or(keyword);
            demand(stated, &|part, _| limit(part) <= limit(reader));
        }
    }
    if types.overlaps("number") {
        demand("multipleOf", &|part, wanted| {
            let ratio = part
                .get("multipleOf")
                .and_then(Value::as_f64)
                .zip(wanted.as_f64())
                .map(|(step, unit)| step / unit);
            ratio.is_some_and(|ratio| ratio >= 0.5 && (ratio - ratio.round()).abs() < 1e-9)
        });
    }
    if types.overlaps("string") {
        demand("pattern", &|part, wanted| part.get("pattern") == Some(wanted));
    }
    if types.overlaps("array") && reader.get("uniqueItems") == Some(&Value::Bool(true)) {
        demand("uniqueItems", &|part, wanted| part.get("uniqueItems") == Some(wanted));
    }
    if let Some(reason) = unknown_value(reader, writer, types) {
        report("", reason);
    }
    if types.overlaps("object") {
        required_names(reader, writer, &mut report);
    }
    found
}

/// Returns a limit as a pair that is smaller if the limit is tighter. The second part is true if it is inclusive.
fn limit(schema: &Subschema<'_>, keyword: &str, exclusive: Option<&str>, sign: f64) -> (f64, bool) {
    let bound =
        |value: Option<&Value>| value.and_then(Value::as_f64).map_or(f64::INFINITY, |number| number * sign);
    let exclusive = exclusive.and_then(|keyword| schema.get(keyword));
    // In draft 4, the exclusive keyword is a flag of the other one.
    let plain = (bound(schema.get(keyword)), exclusive != Some(&Value::Bool(true)));
    if bound(exclusive).is_finite() && bound(exclusive) <= plain.0 {
        (bound(exclusive), false)
    } else {
        plain
    }
}

fn unknown_value(reader: &Subschema<'_>, writer: &[Subschema<'_>], types: Types) -> Option<String> {
    let accepted = reader.values()?;
    let lists: Vec<_> = writer.iter().filter_map(Subschema::values).collect();
    let Some((first, others)) = lists.split_first() else {
        let is_null = types.split().all(|one| one.overlaps("null"));
        return (!is_null)
            .then(|| "the reader accepts only listed values, but the writer has no such list".to_owned());
    };
    let is_possible = |value: &&Value| types.holds(value) && others.iter().all(|list| list.contains(value));
    let value = first.iter().filter(is_possible).find(|value| !accepted.contains(value))?;
    Some(format!("the writer allows {}, which the reader does not list", shortened(&value.to_string())))
}

fn required_names(reader: &Subschema<'_>, writer: &[Subschema<'_>], report: &mut impl FnMut(&str, String)) {
    let lists = |list: Option<&Value>, name: &str| names(list).any(|listed| listed == name);
    let is_required = |name: &str| writer.iter().any(|part| lists(part.get("required"), name));
    for name in names(reader.get("required")).filter(|name| !is_required(name)) {
        let mut property = reader.property(name);
        property.extend(Subschema::parts(property.clone()));
        if !property.iter().any(|part| part.get("default").is_some()) {
            report(
                name,
                "the reader requires this property and has no default, but the writer may omit it".to_owned(),
            );
        }
    }
    let keywords = ["dependencies", "dependentRequired"];
    for (trigger, list) in keywords.iter().flat_map(|keyword| reader.entries(keyword)) {
        let is_implied = |name: &str| {
            writer.iter().any(|part| {
                keywords.iter().any(|keyword| lists(part.get(keyword).and_then(|all| all.get(trigger)), name))
            })
        };
        for name in names(Some(list)).filter(|name| !is_required(name) && !is_implied(name)) {
            report(
                name,
                format!(
                    "the reader requires this property together with {trigger}, but the writer may omit it"
                ),
            );
        }
    }
}

fn names(list: Option<&Value>) -> impl Iterator<Item = &str> {
    list.and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str)
}
