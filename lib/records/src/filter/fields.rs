//! `--where` for the items of a list: a condition on the fields of a JSON object, such as `replication_factor < 3`.
//!
//! A field that is null is unknown, so only a comparison with `null` decides anything about it. A list matches if one of its
//! elements does. A constant may have the unit of its field, as in `retention.ms > 7d`.

use jiff::Timestamp;
use kr_text::duration::parse_duration;
use kr_text::size::parse_bytes;
use kr_text::{time, zone};
use serde_json::Value;

use super::eval::{Found, compare, first_with};
use super::parse::{Comparison, Constant, Expr, Operand, Step, Vocabulary, parse_with};

/// Unit of the numbers in a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// Duration in milliseconds.
    Milliseconds,
    /// Size.
    Bytes,
    /// Time in milliseconds since 1970.
    Time,
}

/// Field that a name in a condition stands for.
#[derive(Clone, Debug)]
pub struct Field {
    /// Place in an item.
    pub path: Vec<Step>,
    /// Unit, if constants may have one.
    pub unit: Option<Unit>,
    /// True if -1 means unlimited, and so is more than any amount.
    pub can_be_unlimited: bool,
    /// True if the value is text that may stand for a number or a truth value, as that of a config does.
    pub is_untyped: bool,
    /// Place of a lower bound, which is known more often than the value.
    pub lower_bound: Option<Vec<Step>>,
}

/// Finds the field with a path, or describes why there is none.
type Lookup<'a> = &'a mut dyn FnMut(&[Step]) -> Result<Field, String>;

/// Condition for the items of a list.
#[derive(Clone, Debug)]
pub struct FieldFilter {
    expr: Expr,
}

impl FieldFilter {
    /// Parses an expression. Relative times such as `-1h` refer to `now`.
    pub fn parse(text: &str, now: Timestamp, find_field: Lookup<'_>) -> Result<Self, String> {
        let expr = parse_with(Vocabulary::Fields, text, now).map_err(|error| error.to_string())?;
        Ok(Self { expr: resolve(expr, now, find_field)? })
    }

    /// Returns true if an item meets the condition, or `None` if that depends on an unknown value.
    pub fn holds(&self, item: &Value) -> Option<bool> {
        holds(&self.expr, item)
    }
}

/// Replaces names by the paths of their fields, and constants by numbers in the unit of their field.
fn resolve(expr: Expr, now: Timestamp, find_field: Lookup<'_>) -> Result<Expr, String> {
    let mut resolve_all = |parts: Vec<Expr>| -> Result<Vec<Expr>, String> {
        parts.into_iter().map(|part| resolve(part, now, find_field)).collect()
    };
    Ok(match expr {
        Expr::All(parts) => Expr::All(resolve_all(parts)?),
        Expr::Any(parts) => Expr::Any(resolve_all(parts)?),
        Expr::Not(inner) => Expr::Not(Box::new(resolve(*inner, now, find_field)?)),
        Expr::Compare(Operand::ValuePath(path), comparison, Operand::Constant(constant)) => {
            let field = find_field(&path)?;
            let constant = in_unit(constant, field.unit, now)?;
            comparison_of(field, comparison, constant)
        }
        Expr::Compare(constant @ Operand::Constant(_), comparison, field @ Operand::ValuePath(_))
            if let Some(mirrored) = mirrored(comparison) =>
        {
            resolve(Expr::Compare(field, mirrored, constant), now, find_field)?
        }
        Expr::Compare(Operand::Constant(_), _, Operand::Constant(_)) | Expr::Holds(Operand::Constant(_)) => {
            return Err("a condition needs a field; write its name without quotes".to_owned());
        }
        // Their texts would be compared, and not their amounts.
        Expr::Compare(Operand::ValuePath(left), _, Operand::ValuePath(right))
            if find_field(&left)?.is_untyped && find_field(&right)?.is_untyped =>
        {
            return Err("two configs cannot be compared; compare each with a value".to_owned());
        }
        Expr::Compare(left, comparison, right) => {
            Expr::Compare(resolve_operand(left, find_field)?, comparison, resolve_operand(right, find_field)?)
        }
        Expr::Matches(operand, test) => Expr::Matches(resolve_operand(operand, find_field)?, test),
        Expr::Holds(Operand::ValuePath(path)) => is_set_test(find_field(&path)?),
        holds @ Expr::Holds(_) => holds,
    })
}

/// Returns the test for the name of a field alone.
fn is_set_test(field: Field) -> Expr {
    let value = || Operand::ValuePath(field.path.clone());
    let differs = |constant| Expr::Compare(value(), Comparison::Unequal, Operand::Constant(constant));
    let unset = [Constant::Text("false".to_owned()), Constant::Number("0".to_owned())];
    Expr::All(
        unset.into_iter().filter(|_| field.is_untyped).map(differs).chain([Expr::Holds(value())]).collect(),
    )
}

fn resolve_operand(operand: Operand, find_field: Lookup<'_>) -> Result<Operand, String> {
    match operand {
        Operand::ValuePath(path) => Ok(Operand::ValuePath(find_field(&path)?.path)),
        constant => Ok(constant),
    }
}

/// Returns the comparison for swapped operands.
fn mirrored(comparison: Comparison) -> Option<Comparison> {
    match comparison {
        Comparison::Equal | Comparison::Unequal => Some(comparison),
        Comparison::Less => Some(Comparison::More),
        Comparison::AtMost => Some(Comparison::AtLeast),
        Comparison::More => Some(Comparison::Less),
        Comparison::AtLeast => Some(Comparison::AtMost),
        Comparison::Contains | Comparison::StartsWith | Comparison::EndsWith => None,
    }
}

/// Converts `7d`, `1GiB` or `"-1h"` to the number that a field with this unit has.
fn in_unit(constant: Constant, unit: Option<Unit>, now: Timestamp) -> Result<Constant, String> {
    let (text, unit) = match (constant, unit) {
        (Constant::Quantity(text), None) => {
            return Err(format!("`{text}` is not a number; put text in quotes"));
        }
        (Constant::Text(text), Some(_)) if text.parse::<f64>().is_ok() => return Ok(Constant::Number(text)),
        (Constant::Text(text) | Constant::Quantity(text), Some(unit)) => (text, unit),
        (constant, _) => return Ok(constant),
    };
    Ok(Constant::Number(match unit {
        Unit::Milliseconds => parse_duration(&text)?.as_millis().to_string(),
        Unit::Bytes => parse_bytes(&text)?.to_string(),
        Unit::Time => {
            time::parse_time(&text, now, &zone::current()).map_err(|error| error.to_string())?.to_string()
        }
    }))
}

/// Returns the comparison of a field with a constant, by the meaning of its values.
fn comparison_of(field: Field, comparison: Comparison, constant: Constant) -> Expr {
    let is_amount =
        matches!(&constant, Constant::Number(number) if number.parse().is_ok_and(|n: f64| n >= 0.0));
    let test = |path: &[Step], comparison, constant| {
        Expr::Compare(Operand::ValuePath(path.to_vec()), comparison, Operand::Constant(constant))
    };
    let plain = test(&field.path, comparison, constant.clone());

    let (asks_for_more, opposite) = match comparison {
        Comparison::More | Comparison::AtLeast => (true, comparison),
        Comparison::Less => (false, Comparison::AtLeast),
        Comparison::AtMost => (false, Comparison::More),
        _ => return plain,
    };
    let is_more = match &field.lower_bound {
        Some(bound) => test(bound, opposite, constant),
        None if field.can_be_unlimited && is_amount => {
            test(&field.path, Comparison::Equal, Constant::Number("-1".to_owned()))
        }
        None => return plain,
    };
    if asks_for_more {
        Expr::Any(vec![is_more, plain])
    } else {
        Expr::All(vec![Expr::Not(Box::new(is_more)), plain])
    }
}

fn holds(expr: &Expr, item: &Value) -> Option<bool> {
    match expr {
        Expr::All(parts) => first_with(parts.iter().map(|part| holds(part, item)), false),
        Expr::Any(parts) => first_with(parts.iter().map(|part| holds(part, item)), true),
        Expr::Not(inner) => holds(inner, item).map(|holds| !holds),
        // `!=` is the negation of `==`, also for a list.
        Expr::Compare(left, Comparison::Unequal, right) => {
            compare_operands(left, Comparison::Equal, right, item).map(|is_equal| !is_equal)
        }
        Expr::Compare(left, comparison, right) => compare_operands(left, *comparison, right, item),
        Expr::Matches(operand, test) => any_element(operand, item, &mut |found, _| Some(found.passes(test))),
        Expr::Holds(operand) => {
            any_element(operand, item, &mut |found, is_element| Some(is_element || is_set(found)))
        }
    }
}

/// Returns false for what a reader takes for none: 0, false, and empty text.
fn is_set(found: &Found<'_>) -> bool {
    found.is_true() && !matches!(found, Found::Number("0"))
}

fn compare_operands(left: &Operand, comparison: Comparison, right: &Operand, item: &Value) -> Option<bool> {
    if let (Operand::ValuePath(path), Operand::Constant(Constant::Null)) = (left, right) {
        let values = values_at(path, item);
        return Some(
            comparison == Comparison::Equal && (values.is_empty() || values.contains(&&Value::Null)),
        );
    }

    any_element(left, item, &mut |left, is_element| {
        // A list contains its elements, not parts of their text.
        let comparison =
            if is_element && comparison == Comparison::Contains { Comparison::Equal } else { comparison };
        let has_times = false;
        any_element(right, item, &mut |right, _| Some(compare(left, comparison, right, has_times)))
    })
}

/// Test of a value, which is told if that is an element of a list.
type ValueTest<'a> = &'a mut dyn FnMut(&Found<'_>, bool) -> Option<bool>;

/// Returns true if a test holds for an operand or for one of its elements. Null is unknown, and an absent field fails.
fn any_element(operand: &Operand, item: &Value, test: ValueTest<'_>) -> Option<bool> {
    let path = match operand {
        Operand::ValuePath(path) => path,
        Operand::Constant(constant) => return test(&Found::of_constant(constant), false),
        _ => return None,
    };

    let mut results = Vec::new();
    for value in values_at(path, item) {
        let elements = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        for element in elements {
            let json = element.to_string();
            results.push(match element {
                Value::Null => None,
                Value::Object(fields) if fields.is_empty() => Some(false),
                _ => test(&Found::of_json(&json)?, value.is_array()),
            });
        }
    }
    first_with(results.into_iter(), true)
}

/// Returns the values at a path. All below an unknown value is unknown, and a list passes a field on to its elements.
fn values_at<'a>(path: &[Step], value: &'a Value) -> Vec<&'a Value> {
    let Some((step, rest)) = path.split_first() else { return vec![value] };
    match (step, value) {
        (_, Value::Null) => vec![value],
        (Step::Each, Value::Array(all)) => all.iter().flat_map(|element| values_at(rest, element)).collect(),
        (Step::Field(_), Value::Array(all)) => {
            all.iter().flat_map(|element| values_at(path, element)).collect()
        }
        (Step::Field(name), _) => value.get(name).map_or_else(Vec::new, |inner| values_at(rest, inner)),
        (Step::Element(index), _) => value.get(index).map_or_else(Vec::new, |inner| values_at(rest, inner)),
        (Step::Each, _) => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn find_field(path: &[Step]) -> Result<Field, String> {
        let is = |name: &str| path == [Step::Field(name.to_owned())];
        let unit = [("keep", Unit::Milliseconds), ("size", Unit::Bytes), ("written", Unit::Time)]
            .into_iter()
            .find_map(|(name, unit)| is(name).then_some(unit));
        let lower_bound = is("lag").then(|| vec![Step::Field("least".to_owned())]);
        Ok(Field { path: path.to_vec(), unit, can_be_unlimited: is("keep"), lower_bound, is_untyped: false })
    }

    fn parse(text: &str) -> Result<FieldFilter, String> {
        FieldFilter::parse(text, Timestamp::from_second(1_800_000_000).unwrap(), &mut find_field)
    }

    fn check(item: &Value, cases: &[(&str, Option<bool>)]) {
        for (text, expected) in cases {
            assert_eq!(parse(text).unwrap().holds(item), *expected, "{text}");
        }
    }

    #[test]
    fn unknown_value_decides_nothing() {
        let cases = [
            ("size < 1", None),
            ("!(size > 0)", None),
            ("size != 0", None),
            ("!groups", None),
            ("size == null", Some(true)),
            ("size < 1 || n == 2", Some(true)),
            ("size < 1 && n == 3", Some(false)),
            ("lag > 10", Some(true)),
            ("lag < 10", Some(false)),
            ("lag > 100", None),
            ("absent == 1", Some(false)),
        ];
        check(&json!({"size": null, "groups": null, "n": 2, "lag": null, "least": 50}), &cases);
    }

    #[test]
    fn constants_take_the_unit_of_their_field() {
        let item = json!({"keep": "604800000", "size": 2048, "written": 1_799_990_000_000_i64, "n": 7});
        let texts =
            ["keep == 7d", "keep > '1h'", "1d < keep", "size == 2KiB", "written < -1h", "written > '-1d'"];
        check(&item, &texts.map(|text| (text, Some(true))));

        for text in ["n > 7d", "keep > 1GiB", "size > 'big'", "'n' == 7"] {
            assert!(parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn unlimited_is_more_than_any_amount() {
        let cases = [
            ("keep < 7d", Some(false)),
            ("keep >= 7d", Some(true)),
            ("keep == -1", Some(true)),
            ("keep > 0", Some(true)),
        ];
        check(&json!({"keep": "-1"}), &cases);
    }

    #[test]
    fn list_matches_by_its_elements() {
        let item =
            json!({"replicas": [0, 11], "none": [], "map": {}, "zero": 0, "parts": [{"lag": 0}, {"lag": 9}]});
        let cases = [
            ("replicas contains 11", Some(true)),
            ("replicas contains 1", Some(false)),
            ("replicas != 11", Some(false)),
            ("replicas[0] == 0", Some(true)),
            ("none || map || zero", Some(false)),
            ("parts.lag > 5 && parts[*].lag == 0", Some(true)),
        ];
        check(&item, &cases);
    }
}
