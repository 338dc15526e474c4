//! Compatibility of the keywords of JSON Schema that contain no other schema: values, limits and required names.
//!
//! The writer is a list of schemas that all apply, so one of them is enough to guarantee what the reader demands.

use serde_json::Value;

use super::members::{Member, Side};
use super::writer::Writer;
use crate::compatibility::Incompatibility;
use crate::decimal;
use crate::error::shortened;
use crate::json::subschema::{Subschema, Types, is_listed};

/// Limits: the type that they apply to, the keyword, its exclusive form, and 1 for an upper or -1 for a lower limit.
/// Each upper limit is followed by its lower one.
const LIMITS: [(&str, &str, Option<&str>, f64); 8] = [
    ("number", "maximum", Some("exclusiveMaximum"), 1.0),
    ("number", "minimum", Some("exclusiveMinimum"), -1.0),
    ("string", "maxLength", None, 1.0),
    ("string", "minLength", None, -1.0),
    ("array", "maxItems", None, 1.0),
    ("array", "minItems", None, -1.0),
    ("object", "maxProperties", None, 1.0),
    ("object", "minProperties", None, -1.0),
];

/// Limit as a number that is smaller if the limit is tighter, the part of a large integer that this number lacks, and true
/// if the limit is inclusive.
type Limit = (f64, i128, bool);

/// Returns the demands of `reader` that the writer does not guarantee. With `is_exact`, defaults do not count.
pub(super) fn compare(reader: &Subschema<'_>, writer: &Writer<'_>, is_exact: bool) -> Vec<Incompatibility> {
    let mut found = Vec::new();
    let mut report =
        |path: &str, reason: String| found.push(Incompatibility { path: path.to_owned(), reason });

    for reason in looser_limits(reader, writer) {
        report("", reason);
    }
    for reason in missing_constraints(reader, writer) {
        report("", reason);
    }
    if let Some(reason) = unknown_value(reader, writer) {
        report("", reason);
    }
    if writer.types.overlaps("object") {
        required_names(reader, &writer.parts, is_exact, &mut report);
    }
    found
}

/// Describes the [`LIMITS`] of the reader that the writer's values may exceed.
fn looser_limits(reader: &Subschema<'_>, writer: &Writer<'_>) -> Vec<String> {
    let mut reasons = Vec::new();
    for (_, keyword, exclusive, sign) in LIMITS.into_iter().filter(|(kind, ..)| writer.types.overlaps(kind)) {
        // A tighter limit compares as smaller, also if it is a lower limit: `sign` negates those.
        let limit_of = |schema: &Subschema<'_>| limit(schema, keyword, exclusive, sign);
        let demanded = limit_of(reader);
        let (signed_bound, _, is_inclusive) = demanded;

        // Lengths and counts are never below 0, so only a minimum above 0 demands anything.
        let is_minimum_count = exclusive.is_none() && sign < 0.0;
        if is_minimum_count && signed_bound >= 0.0 {
            continue;
        }
        let stated = if is_inclusive { keyword } else { exclusive.unwrap_or(keyword) };
        reasons.extend(unmet(reader, writer, stated, |part, _| limit_of(part) <= demanded));
    }
    reasons
}

/// Describes the reader's constraints on steps of numbers, the content of strings and unique items that the writer lacks.
fn missing_constraints(reader: &Subschema<'_>, writer: &Writer<'_>) -> Vec<String> {
    let unless_equal =
        |keyword: &str| unmet(reader, writer, keyword, |part, wanted| part.get(keyword) == Some(wanted));

    let mut reasons = Vec::new();
    if writer.types.overlaps("number") {
        reasons.extend(unmet(reader, writer, "multipleOf", |part, wanted| {
            let step = part.get("multipleOf");
            step.is_some_and(|step| decimal::is_multiple(&step.to_string(), &wanted.to_string()))
        }));
    }
    if writer.types.overlaps("string") {
        for keyword in ["pattern", "contentEncoding", "contentMediaType"] {
            reasons.extend(unless_equal(keyword));
        }
    }
    if writer.types.overlaps("array") && reader.get("uniqueItems") == Some(&Value::Bool(true)) {
        reasons.extend(unless_equal("uniqueItems"));
    }
    reasons
}

/// Describes a keyword of the reader, unless `guarantees` holds for a part of the writer and the reader's value.
fn unmet(
    reader: &Subschema<'_>,
    writer: &Writer<'_>,
    keyword: &str,
    guarantees: impl Fn(&Subschema<'_>, &Value) -> bool,
) -> Option<String> {
    let wanted = reader.get(keyword)?;
    if writer.parts.iter().any(|part| guarantees(part, wanted)) {
        return None;
    }
    let theirs = writer.parts.iter().find_map(|part| part.get(keyword));
    let theirs = theirs.map_or_else(|| "none".to_owned(), quoted);
    Some(format!("the reader has {keyword} {}, but the writer has {theirs}", quoted(wanted)))
}

fn limit(schema: &Subschema<'_>, keyword: &str, exclusive: Option<&str>, sign: f64) -> Limit {
    let bound = |value: Option<&Value>, is_inclusive| {
        let number = value.and_then(Value::as_number);
        let rounded = number.and_then(|number| number.as_f64()).map_or(f64::INFINITY, |number| number * sign);
        let rest = number
            .and_then(|number| number.as_i128())
            .map_or(0, |exact| exact * sign as i128 - rounded as i128);
        (rounded, rest, is_inclusive || rounded.is_infinite())
    };

    let exclusive = exclusive.and_then(|keyword| schema.get(keyword));
    // In draft 4, the exclusive keyword is a flag of the other one.
    let plain_bound = bound(schema.get(keyword), exclusive != Some(&Value::Bool(true)));
    let exclusive_bound = bound(exclusive, false);
    if exclusive_bound < plain_bound { exclusive_bound } else { plain_bound }
}

/// Returns true if the limits of these schemas leave no value of one type.
pub(super) fn have_contrary_limits(schemas: &[Subschema<'_>], types: Types) -> bool {
    LIMITS.chunks(2).filter(|pair| types.overlaps(pair[0].0)).any(|pair| {
        let limits = |(_, keyword, exclusive, sign): (_, &'static str, Option<&'static str>, f64)| {
            schemas.iter().map(move |schema| limit(schema, keyword, exclusive, sign))
        };
        limits(pair[0]).any(|upper| {
            limits(pair[1]).any(|lower| (upper.0, upper.1, upper.2 && lower.2) < (-lower.0, -lower.1, true))
        })
    })
}

/// Returns a value for a message.
pub(super) fn quoted(value: &Value) -> String {
    shortened(&value.to_string())
}

fn unknown_value(reader: &Subschema<'_>, writer: &Writer<'_>) -> Option<String> {
    reader.value_lists().next()?;
    let is_unknown = |value: &Value| !reader.value_lists().all(|list| is_listed(list, value));
    let Some(values) = writer.values() else {
        let is_null = writer.types.split().all(|one| one.overlaps("null"));
        return (!is_null)
            .then(|| "the reader accepts only listed values, but the writer has no such list".to_owned());
    };
    let value = values.into_iter().find(|value| is_unknown(value))?;
    Some(format!("the writer allows {}, which the reader does not list", quoted(value)))
}

/// Reports the properties that the reader requires, always or together with another one, and that the writer may omit.
/// Unless `is_exact` is set, an always required property may be missing if it has a default.
fn required_names(
    reader: &Subschema<'_>,
    writer: &[Subschema<'_>],
    is_exact: bool,
    report: &mut impl FnMut(&str, String),
) {
    let lists = |list: Option<&Value>, name: &str| names(list).any(|listed| listed == name);
    let is_required = |name: &str| writer.iter().any(|part| lists(part.get("required"), name));

    for name in names(reader.get("required")).filter(|name| !is_required(name)) {
        let mut property = reader.member(Member::Name(name), Side::Reader);
        property.extend(Subschema::parts(property.clone()));
        if is_exact || !property.iter().any(|part| part.get("default").is_some()) {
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

/// Returns the names in a list such as `required`.
pub(super) fn names(list: Option<&Value>) -> impl Iterator<Item = &str> {
    list.and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str)
}
