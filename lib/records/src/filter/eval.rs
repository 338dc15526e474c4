//! Evaluates an expression for records. Cheap conditions are tested first, and JSON is searched only if necessary.
//!
//! A condition on a key or value that cannot be decoded is neither true nor false. If the result depends on it, the record is
//! selected, so that the user sees it. Commands that act on the result stop instead, see [`Filter::decide`].

use std::borrow::Cow;
use std::cmp::Ordering;

use jiff::Timestamp;
use kr_client::RecordRef;
use kr_schema::{Format, stored_time};

use super::lex::SyntaxError;
use super::matches::{self, FilterMatch};
use super::missing_paths::MissingPaths;
use super::number;
use super::parse::{Comparison, Constant, Expr, Operand, parse};
use super::text::TextTest;
use super::typed_json::TypedJson;
use crate::binary::is_binary;
use crate::schemas::{DecodedRecord, Fields, Outcome, RecordField, has_undecoded_key};

/// Condition for records.
#[derive(Clone, Debug)]
pub struct Filter {
    expr: Expr,
    /// The condition without the shortcuts of [`prepare`], which assume that data is text.
    as_written: Expr,
    fields: Fields<bool>,
    /// Fields of which a part is tested.
    path_fields: Fields<bool>,
}

/// Record for which a condition depends on data that was not decoded.
#[derive(Debug, thiserror::Error)]
#[error("cannot tell if record {partition}:{offset} of \"{topic}\" matches: {reason}")]
pub struct Undecided {
    topic: String,
    partition: i32,
    offset: i64,
    /// Reason why the data was not decoded.
    pub reason: String,
}

impl Undecided {
    /// Creates the error for a record that has failed to decode, or else has this binary field.
    pub(crate) fn new(record: &RecordRef<'_>, decoded: &DecodedRecord, field: RecordField) -> Self {
        let failure = RecordField::BOTH.into_iter().find_map(|field| decoded[field].failure());
        Self {
            topic: record.topic.to_string(),
            partition: record.partition.0,
            offset: record.offset.0,
            reason: failure
                .map_or_else(|| format!("its {field} is binary, and no schema decodes it"), str::to_owned),
        }
    }

    /// Returns advice for the user.
    pub fn hint(&self) -> String {
        let Self { partition, offset, .. } = self;
        format!(
            "provide its schema, or leave it out with --where '!(partition == {partition} && offset == {offset}) && ...'"
        )
    }
}

impl Filter {
    /// Parses an expression. Relative times such as `-1h` refer to `now`.
    pub fn parse(text: &str, now: Timestamp) -> Result<Self, SyntaxError> {
        let as_written = parse(text, now)?;
        let mut expr = as_written.clone();
        prepare(&mut expr);
        order(&mut expr);

        let path_fields =
            Fields { key: has_operand(&expr, is_key_path), value: has_operand(&expr, is_value_path) };
        Ok(Self { fields: fields(&expr), path_fields, expr, as_written })
    }

    /// Returns the fields that must be decoded for the test.
    pub fn fields(&self) -> Fields<bool> {
        self.fields
    }

    /// Returns the paths in the condition, all of them still missing.
    pub fn missing_paths(&self) -> MissingPaths {
        MissingPaths::of_condition(&self.expr)
    }

    /// Returns true if a record meets the condition, or might if it could be decoded.
    pub fn holds(&self, record: &RecordRef<'_>, decoded: &DecodedRecord) -> bool {
        Subject { record, decoded }.holds(&self.expr).unwrap_or(true)
    }

    /// Like [`Filter::holds`], for a command that writes or skips records by the result.
    ///
    /// # Errors
    /// Fails if the result depends on data that cannot be decoded, or on a part of binary data without a schema.
    pub fn decide(&self, record: &RecordRef<'_>, decoded: &DecodedRecord) -> Result<bool, Undecided> {
        let is_opaque = |field: RecordField| {
            self.path_fields[field]
                && decoded[field].outcome == Outcome::Stored
                && field.of(record).is_some_and(is_binary)
        };
        let has_opaque_value = is_opaque(RecordField::Value);
        let has_opaque_key =
            is_opaque(RecordField::Key) || self.fields.key && has_undecoded_key(record, decoded);

        let subject = Subject { record, decoded };
        let result = if has_opaque_key || has_opaque_value {
            let is_unknown = |test: &Expr| {
                has_opaque_key && fields(test).key || has_opaque_value && has_operand(test, is_value_path)
            };
            subject.holds_without(&self.as_written, &is_unknown)
        } else {
            subject.holds(&self.expr)
        };

        let field = if has_opaque_value { RecordField::Value } else { RecordField::Key };
        result.ok_or_else(|| Undecided::new(record, decoded, field))
    }

    /// Returns true if a record fails because of its key, position or time, whatever its value and headers are.
    pub fn excludes_any_content(&self, record: &RecordRef<'_>, decoded: &DecodedRecord) -> bool {
        Subject { record, decoded }.holds_without(&self.expr, &|test| has_operand(test, is_content))
            == Some(false)
    }

    /// Returns true if the condition tests offsets or timestamps.
    pub fn tests_position(&self) -> bool {
        has_operand(&self.expr, |operand| matches!(operand, Operand::Offset | Operand::Timestamp))
    }

    /// Returns the parts of a record because of which it meets the condition.
    pub fn matches(&self, record: &RecordRef<'_>, decoded: &DecodedRecord) -> Vec<FilterMatch<'_>> {
        let mut found = Vec::new();
        matches::collect(&Subject { record, decoded }, &self.expr, &mut found);
        found
    }
}

/// Returns the fields whose content a condition examines. A test for a tombstone does not.
fn fields(expr: &Expr) -> Fields<bool> {
    let of = |operand: &Operand| Fields {
        key: matches!(operand, Operand::Key | Operand::KeyPath(_)),
        value: matches!(operand, Operand::Value | Operand::ValuePath(_)),
    };
    match expr {
        Expr::All(parts) | Expr::Any(parts) => parts.iter().map(fields).fold(Fields::default(), Fields::or),
        Expr::Not(inner) => fields(inner),
        Expr::Compare(Operand::Key | Operand::Value, _, Operand::Constant(Constant::Null))
        | Expr::Holds(Operand::Key | Operand::Value) => Fields::default(),
        Expr::Compare(left, _, right) => of(left).or(of(right)),
        Expr::Matches(operand, _) | Expr::Holds(operand) => of(operand),
    }
}

fn has_operand(expr: &Expr, test: fn(&Operand) -> bool) -> bool {
    match expr {
        Expr::All(parts) | Expr::Any(parts) => parts.iter().any(|part| has_operand(part, test)),
        Expr::Not(inner) => has_operand(inner, test),
        Expr::Compare(left, _, right) => test(left) || test(right),
        Expr::Matches(operand, _) | Expr::Holds(operand) => test(operand),
    }
}

fn is_key_path(operand: &Operand) -> bool {
    matches!(operand, Operand::KeyPath(_))
}

fn is_value_path(operand: &Operand) -> bool {
    matches!(operand, Operand::ValuePath(_))
}

fn is_content(operand: &Operand) -> bool {
    matches!(
        operand,
        Operand::Value | Operand::ValuePath(_) | Operand::Size | Operand::Header(_) | Operand::Headers
    )
}

/// Returns the decisive result if a part has it, and the opposite if all parts have that.
pub(super) fn first_with(results: impl Iterator<Item = Option<bool>>, decisive: bool) -> Option<bool> {
    let mut combined = Some(!decisive);
    for result in results {
        match result {
            Some(found) if found == decisive => return Some(decisive),
            Some(_) => {}
            None => combined = None,
        }
    }
    combined
}

/// Replaces comparisons with constants by prepared tests.
fn prepare(expr: &mut Expr) {
    let (left, comparison, text) = match expr {
        Expr::All(parts) | Expr::Any(parts) => return parts.iter_mut().for_each(prepare),
        Expr::Not(inner) => return prepare(inner),
        Expr::Compare(left, comparison, Operand::Constant(Constant::Text(text))) => {
            (left.clone(), *comparison, text.as_str())
        }
        Expr::Compare(left, comparison, Operand::Constant(Constant::Number(digits))) => {
            (left.clone(), *comparison, number::shortest(digits))
        }
        _ => return,
    };
    *expr = match comparison {
        Comparison::Contains => Expr::Matches(left, TextTest::part(text)),
        Comparison::StartsWith => Expr::Matches(left, TextTest::start(text)),
        Comparison::EndsWith => Expr::Matches(left, TextTest::end(text)),
        // Only a value that contains the text needs to be parsed.
        Comparison::Equal if matches!(left, Operand::ValuePath(_)) && equals_only_strings(text) => {
            Expr::All(vec![Expr::Matches(Operand::Value, TextTest::part(text)), expr.clone()])
        }
        _ => return,
    };
}

/// Returns false if a text can be equal to a value with another spelling: a number, a time, an object or an array.
fn equals_only_strings(text: &str) -> bool {
    text.trim().parse::<f64>().is_err()
        && stored_time(text).is_none()
        && instant(text.as_bytes()).is_none()
        && !text.starts_with(['{', '['])
}

/// Sorts conditions by cost. The order of operands does not affect the result of `&&` and `||`.
fn order(expr: &mut Expr) {
    match expr {
        Expr::All(parts) | Expr::Any(parts) => {
            parts.iter_mut().for_each(order);
            parts.sort_by_key(cost);
        }
        Expr::Not(inner) => order(inner),
        _ => {}
    }
}

/// Returns the cost of a condition: 0 numeric fields, 1 key, 2 headers, 3 bytes of the value, 4 JSON of the key, 5 JSON
/// of the value.
fn cost(expr: &Expr) -> u8 {
    let of = |operand: &Operand| match operand {
        Operand::Key => 1,
        Operand::Header(_) | Operand::Headers => 2,
        Operand::Value => 3,
        Operand::KeyPath(_) => 4,
        Operand::ValuePath(_) => 5,
        _ => 0,
    };
    match expr {
        Expr::All(parts) | Expr::Any(parts) => parts.iter().map(cost).max().unwrap_or(0),
        Expr::Not(inner) => cost(inner),
        Expr::Compare(left, _, right) => of(left).max(of(right)),
        Expr::Matches(operand, _) | Expr::Holds(operand) => of(operand),
    }
}

/// Record to test.
pub(super) struct Subject<'a> {
    pub record: &'a RecordRef<'a>,
    pub decoded: &'a DecodedRecord,
}

/// Value of an operand for a record.
#[derive(Clone, Debug)]
pub(super) enum Found<'a> {
    Null,
    Bool(bool),
    Integer(i64),
    /// Number in decimal notation.
    Number(&'a str),
    Bytes(Cow<'a, [u8]>),
}

impl Subject<'_> {
    /// Returns the result of a condition, or `None` if it depends on data that cannot be decoded.
    pub fn holds(&self, expr: &Expr) -> Option<bool> {
        let is_unknown = |field| self.decoded[field].failure().is_some() && fields(expr)[field];
        Some(match expr {
            Expr::All(parts) => first_with(parts.iter().map(|part| self.holds(part)), false)?,
            Expr::Any(parts) => first_with(parts.iter().map(|part| self.holds(part)), true)?,
            Expr::Not(inner) => !self.holds(inner)?,
            _ if RecordField::BOTH.into_iter().any(is_unknown) => return None,
            Expr::Matches(operand, test) => self.any_of(operand, |found| found.passes(test)),
            Expr::Holds(Operand::Key) => self.record.key.is_some_and(|key| !key.is_empty()),
            Expr::Holds(Operand::Value) => self.record.value.is_some_and(|value| !value.is_empty()),
            Expr::Holds(operand) => self.any_of(operand, |found| found.is_true()),
            // `!=` is the negation of `==`, even if a header occurs several times.
            Expr::Compare(left, Comparison::Unequal, right) => !self.compare(left, Comparison::Equal, right),
            Expr::Compare(left, comparison, right) => self.compare(left, *comparison, right),
        })
    }

    /// Returns true if a single test holds for one of the values at its path.
    pub fn holds_for(&self, test: &Expr, json: &str) -> bool {
        let found = Found::of_json(json).unwrap_or(Found::Null);
        let compares = |left: &Operand, comparison, right: &Operand| {
            self.any_of(right, |other| {
                compare(&found, comparison, other, self.is_avro(left) || self.is_avro(right))
            })
        };
        match test {
            Expr::Matches(_, test) => found.passes(test),
            Expr::Compare(left, Comparison::Unequal, right) => !compares(left, Comparison::Equal, right),
            Expr::Compare(left, comparison, right) => compares(left, *comparison, right),
            _ => found.is_true(),
        }
    }

    /// Like [`Subject::holds`], but the results of some single tests are unknown.
    fn holds_without(&self, expr: &Expr, is_unknown: &dyn Fn(&Expr) -> bool) -> Option<bool> {
        let of_part = |part| self.holds_without(part, is_unknown);
        match expr {
            Expr::All(parts) => first_with(parts.iter().map(of_part), false),
            Expr::Any(parts) => first_with(parts.iter().map(of_part), true),
            Expr::Not(inner) => of_part(inner).map(|holds| !holds),
            _ if is_unknown(expr) => None,
            _ => self.holds(expr),
        }
    }

    fn compare(&self, left: &Operand, comparison: Comparison, right: &Operand) -> bool {
        let has_times = self.is_avro(left) || self.is_avro(right);
        self.any_of(left, |left| self.any_of(right, |right| compare(left, comparison, right, has_times)))
    }

    /// Returns true if an operand was decoded from Avro, which stores dates and times as numbers.
    fn is_avro(&self, operand: &Operand) -> bool {
        let decoded = match operand {
            Operand::Key | Operand::KeyPath(_) => &self.decoded.key,
            Operand::Value | Operand::ValuePath(_) => &self.decoded.value,
            _ => return false,
        };
        matches!(decoded.outcome, Outcome::Json { format: Format::Avro, .. })
    }

    /// Returns true if a test holds for an operand, for any header with its name, or for any element of `[*]`.
    fn any_of(&self, operand: &Operand, mut test: impl FnMut(&Found<'_>) -> bool) -> bool {
        let mut is_present = false;
        let mut test_present = |found: Found<'_>| {
            is_present = true;
            test(&found)
        };
        let mut at_path = |field, steps| {
            let Some(json) = TypedJson::new(field, self.record, self.decoded) else { return false };
            json.any(steps, &mut |value| test_present(Found::of_json(value.tested()).unwrap_or(Found::Null)))
        };
        let headers = || self.record.headers.clone();
        let holds = match operand {
            Operand::KeyPath(steps) => at_path(RecordField::Key, steps),
            Operand::ValuePath(steps) => at_path(RecordField::Value, steps),
            Operand::Header(wanted) => headers().any(|(name, value)| {
                name == wanted.as_bytes() && test_present(Found::of_header(name, value))
            }),
            Operand::Headers => headers().any(|(name, value)| {
                test_present(Found::of(Some(name))) || test_present(Found::of_header(name, value))
            }),
            single => test_present(self.find(single)),
        };
        if is_present { holds } else { test(&Found::Null) }
    }

    fn find<'b>(&'b self, operand: &'b Operand) -> Found<'b> {
        let record = self.record;
        match operand {
            Operand::Constant(constant) => Found::of_constant(constant),
            Operand::Topic => Found::Bytes(Cow::Borrowed(record.topic.as_bytes())),
            Operand::Partition => Found::Integer(record.partition.0.into()),
            Operand::Offset => Found::Integer(record.offset.0),
            Operand::Timestamp => record.timestamp_ms.map_or(Found::Null, Found::Integer),
            Operand::Size => {
                let bytes = record.key.map_or(0, <[u8]>::len) + record.value.map_or(0, <[u8]>::len);
                Found::Integer(i64::try_from(bytes).unwrap_or(i64::MAX))
            }
            Operand::Key => self.whole(RecordField::Key),
            Operand::Value => self.whole(RecordField::Value),
            // These can have several values, which `any_of` tests.
            Operand::Header(_) | Operand::Headers | Operand::KeyPath(_) | Operand::ValuePath(_) => {
                Found::Null
            }
        }
    }

    /// Returns a whole key or value. A decoded string is its text without quotes.
    fn whole(&self, field: RecordField) -> Found<'_> {
        // A test for a tombstone decodes nothing, so the JSON may be that of an earlier record.
        if field.of(self.record).and(self.decoded[field].json()).is_none() {
            return Found::of(field.of(self.record));
        }
        match TypedJson::new(field, self.record, self.decoded).map(TypedJson::tested) {
            Some(json) if json.starts_with(['{', '[']) || json == "null" => Found::of(Some(json.as_bytes())),
            json => json.and_then(Found::of_json).unwrap_or(Found::Null),
        }
    }
}

impl<'a> Found<'a> {
    fn of(bytes: Option<&'a [u8]>) -> Self {
        bytes.map_or(Self::Null, |bytes| Self::Bytes(Cow::Borrowed(bytes)))
    }

    pub(super) fn of_constant(constant: &'a Constant) -> Self {
        match constant {
            Constant::Null => Self::Null,
            Constant::Bool(value) => Self::Bool(*value),
            Constant::Number(value) => Self::Number(value),
            Constant::Text(text) | Constant::Quantity(text) => Self::Bytes(Cow::Borrowed(text.as_bytes())),
        }
    }

    fn of_header(name: &[u8], value: Option<&'a [u8]>) -> Self {
        value.map_or(Self::Null, |value| Self::Bytes(crate::headers::decoded(name, value)))
    }

    /// Converts a JSON value. Objects and arrays become their text without blanks.
    pub(super) fn of_json(json: &'a str) -> Option<Self> {
        let owned = |text: String| Self::Bytes(Cow::Owned(text.into_bytes()));
        Some(match json.as_bytes() {
            b"null" => Self::Null,
            b"true" => Self::Bool(true),
            b"false" => Self::Bool(false),
            [b'"', text @ .., b'"'] if !text.contains(&b'\\') => Self::Bytes(Cow::Borrowed(text)),
            [b'"', ..] => owned(serde_json::from_str(json).ok()?),
            [b'{' | b'[', ..] => owned(serde_json::from_str::<serde_json::Value>(json).ok()?.to_string()),
            _ => Self::Number(json),
        })
    }

    pub(super) fn passes(&self, test: &TextTest) -> bool {
        !matches!(self, Self::Null) && test.matches(&self.text())
    }

    pub(super) fn is_true(&self) -> bool {
        match self {
            Self::Null | Self::Bool(false) => false,
            Self::Bytes(bytes) => !bytes.is_empty(),
            _ => true,
        }
    }

    fn text(&self) -> Cow<'_, [u8]> {
        match self {
            Self::Null => Cow::Borrowed(b"null"),
            Self::Bool(value) => Cow::Owned(value.to_string().into_bytes()),
            Self::Integer(number) => Cow::Owned(number.to_string().into_bytes()),
            Self::Number(number) => Cow::Borrowed(number::shortest(number).as_bytes()),
            Self::Bytes(bytes) => Cow::Borrowed(bytes),
        }
    }

    /// Returns the text to compare with a number.
    fn number<'b>(&'b self, digits: &'b mut itoa::Buffer) -> Option<&'b str> {
        match self {
            Self::Integer(number) => Some(digits.format(*number)),
            Self::Number(number) => Some(number),
            Self::Bytes(bytes) => std::str::from_utf8(bytes).ok().map(str::trim),
            Self::Null | Self::Bool(_) => None,
        }
    }
}

pub(super) fn compare(left: &Found<'_>, comparison: Comparison, right: &Found<'_>, has_times: bool) -> bool {
    match comparison {
        Comparison::Contains => {
            holds_in(left, right, |text, part| memchr::memmem::find(text, part).is_some())
        }
        Comparison::StartsWith => holds_in(left, right, |text, part| text.starts_with(part)),
        Comparison::EndsWith => holds_in(left, right, |text, part| text.ends_with(part)),
        _ => {
            let as_times = || has_times.then(|| time_ordering(left, right)).flatten();
            let as_epoch = if comparison == Comparison::Equal { None } else { epoch_ordering(left, right) };
            let Some(ordering) = as_epoch.or_else(|| ordering(left, right)).or_else(as_times) else {
                return false;
            };
            match comparison {
                Comparison::Less => ordering == Ordering::Less,
                Comparison::AtMost => ordering != Ordering::Greater,
                Comparison::More => ordering == Ordering::Greater,
                Comparison::AtLeast => ordering != Ordering::Less,
                _ => ordering == Ordering::Equal,
            }
        }
    }
}

fn holds_in(left: &Found<'_>, right: &Found<'_>, test: impl Fn(&[u8], &[u8]) -> bool) -> bool {
    match (left, right) {
        (Found::Null, _) | (_, Found::Null) => false,
        (left, right) => test(&left.text(), &right.text()),
    }
}

/// Compares two values; `None` if they are not comparable.
fn ordering(left: &Found<'_>, right: &Found<'_>) -> Option<Ordering> {
    match (left, right) {
        (Found::Null, Found::Null) => Some(Ordering::Equal),
        (Found::Null, _) | (_, Found::Null) => None,
        (Found::Bool(left), Found::Bool(right)) => Some(left.cmp(right)),
        (Found::Bytes(left), Found::Bytes(right)) => {
            let as_times = instant(right).and_then(|right| Some(instant(left)?.cmp(&right)));
            Some(as_times.unwrap_or_else(|| left.cmp(right)))
        }
        (Found::Bool(value), Found::Bytes(bytes)) | (Found::Bytes(bytes), Found::Bool(value)) => {
            (bytes.as_ref() == value.to_string().as_bytes()).then_some(Ordering::Equal)
        }
        (left, right) => {
            let mut left_digits = itoa::Buffer::new();
            let mut right_digits = itoa::Buffer::new();
            number::compare(left.number(&mut left_digits)?, right.number(&mut right_digits)?)
        }
    }
}

/// Compares seconds, milliseconds or finer units since 1970 with a text that starts with a date.
fn epoch_ordering(number: &Found<'_>, date: &Found<'_>) -> Option<Ordering> {
    let Found::Bytes(date) = date else { return None };
    if !matches!(**date, [_, _, _, _, b'-', _, _, b'-', ..]) {
        return None;
    }
    let digits = number.text();
    if digits.len() < "1700000000".len() || !digits.iter().all(u8::is_ascii_digit) {
        return None;
    }
    let zone = kr_text::zone::current();
    let ms = |text: &str| kr_text::time::parse_time(text, Timestamp::UNIX_EPOCH, &zone).ok();
    Some(ms(&format!("@{}", str::from_utf8(&digits).ok()?))?.cmp(&ms(str::from_utf8(date).ok()?)?))
}

/// Parses a date and time with its offset from UTC. One instant has many such spellings.
fn instant(text: &[u8]) -> Option<Timestamp> {
    if text.get("2026-01-31".len()) != Some(&b'T') {
        return None;
    }
    str::from_utf8(text).ok()?.parse().ok()
}

/// Compares a decoded date or time with a number, by the number that is stored for it.
fn time_ordering(left: &Found<'_>, right: &Found<'_>) -> Option<Ordering> {
    let stored = |text: &[u8]| stored_time(std::str::from_utf8(text).ok()?).map(Found::Integer);
    match (left, right) {
        (Found::Bytes(time), number) => ordering(&stored(time)?, number),
        (number, Found::Bytes(time)) => ordering(number, &stored(time)?),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use kr_client::{BatchFacts, ConsumedRecord, Header};
    use kr_wire::ids::{Offset, PartitionId};
    use proptest::prelude::*;

    use super::*;

    fn record(key: &'static str, value: &'static str) -> ConsumedRecord {
        let header = |key: &'static str, value: Option<&'static str>| Header {
            key: Bytes::from_static(key.as_bytes()),
            value: value.map(|value| Bytes::from_static(value.as_bytes())),
        };
        ConsumedRecord {
            topic: "orders".into(),
            partition: PartitionId(2),
            offset: Offset(17),
            timestamp_ms: Some(1_700_000_000_000),
            batch: BatchFacts::default(),
            key: Some(Bytes::from_static(key.as_bytes())),
            value: Some(Bytes::from_static(value.as_bytes())),
            headers: vec![header("x", Some("red")), header("x", Some("green")), header("n", None)],
        }
    }

    fn holds(expr: &str) -> bool {
        let value = r#"{"amount": 12.5, "user": {"name": "ada", "tags": ["a", "b c"]}, "paid": true, "b c": 1,
            "ms": 1700000000000, "s": "1700000000", "@at": "2023-11-15T00:13:20.000+02:00", "id": 9007199254740993, "price": 12345678901234567.10, "text": "\u00e4"}"#;
        let record = record("a17", value);
        let now = Timestamp::from_second(1_700_000_060).unwrap();
        Filter::parse(expr, now).unwrap().holds(&record.borrow(), &DecodedRecord::default())
    }

    #[test]
    fn part_of_binary_data_decides_nothing() {
        let decide = |expr: &str, key: &'static str, value: &'static str| {
            let filter = Filter::parse(expr, Timestamp::UNIX_EPOCH).unwrap();
            filter.decide(&record(key, value).borrow(), &DecodedRecord::default()).ok()
        };
        let avro = "\0\0\0\0\x01\x02";

        assert_eq!(decide("value.region == 'eu'", "a", avro), None);
        assert_eq!(decide("value.region != 'us'", "a", avro), None);
        assert_eq!(decide("key == 'a'", avro, "text"), None);

        assert_eq!(decide("key == 'b' && value.region == 'eu'", "a", avro), Some(false));
        assert_eq!(decide("value contains 'eu'", "a", avro), Some(false));
        assert_eq!(decide("value.region != 'us'", "a", "{}"), Some(true));
        assert_eq!(decide("value.region == 'eu'", "a", "plain text"), Some(false));
    }

    #[test]
    fn where_can_test_every_field_of_a_record() {
        for expr in [
            r#"key == "a17" && value.amount > 10 && header("x") =~ "^re""#,
            "partition == 2 and offset >= 17 and topic = 'orders'",
            "timestamp > '-2m' && timestamp < '2023-11-14T22:13:21Z'",
            "value.user.tags[1] == 'b c' && value[\"b c\"] == 1 && value.paid",
            "value.user.name starts_with 'a' && value.user.name ends_with 'da'",
            "value contains '\"paid\"' && size > 20",
            "header('x') == 'green' && header('x') == 'red'",
            "header('n') == null && header('no') == null && !header('no')",
            "value.nothing == null && value.user.tags == '[\"a\",\"b c\"]'",
            "(key == 'b' || key =~ '^a[0-9]+$') && not value.amount < 12",
            "value.amount == '12.5'",
            "value.id == 9007199254740993 && value.id > 9007199254740992 && value.id ends_with 93",
            "value.price == 12345678901234567.1 && value.price < 12345678901234567.11 && value.text == 'ä'",
            "headers == 'green' && headers == 'n' && headers != 'blue' && headers.x == 'red'",
            "value.user.tags[*] == 'b c' && value.user.tags[*] != 'c' && value.user.name[*] == null",
            "value.@at == '2023-11-14T22:13:20Z' && value.@at > '-2m' && value.@at < '-30s'",
            "value.ms > '2023-11-01' && value.ms < '-30s' && value.s > '-2m' && value.s < '2023-12-01'",
            "value.paid == true && value.paid != false",
        ] {
            assert!(holds(expr), "{expr}");
        }
        for expr in [
            "key == 'b'",
            "header('x') != 'red'",
            "value.amount > 'much'",
            "value.user > 3",
            "value.user.tags[*] != 'a'",
            "value.text == 'ada'",
            "value.nothing < 3",
            "key.a == 1",
            "timestamp > '-30s'",
            "key !~ '^a'",
        ] {
            assert!(!holds(expr), "{expr}");
        }
    }

    #[test]
    fn plain_json_with_one_member_is_no_union() {
        let record = record("k", r#"{"tenant":{"string":"acme"}}"#);
        for (expr, expected) in [
            ("value.tenant == 'acme'", false),
            ("value.tenant != 'acme'", true),
            ("value.tenant contains 'string'", true),
            ("value.tenant.string == 'acme'", true),
        ] {
            let filter = Filter::parse(expr, Timestamp::UNIX_EPOCH).unwrap();
            assert_eq!(filter.holds(&record.borrow(), &DecodedRecord::default()), expected, "{expr}");
        }
    }

    /// Conditions are tested in order of their cost, regardless of their order in the expression.
    #[test]
    fn where_tests_key_and_headers_before_the_value() {
        let text = "value.a == 1 && value =~ 'x' && header('h') == 'y' && key == 'k' && partition == 3";
        let Expr::All(parts) = Filter::parse(text, Timestamp::UNIX_EPOCH).unwrap().expr else {
            panic!("expected a conjunction");
        };
        assert_eq!(parts.iter().map(cost).collect::<Vec<_>>(), [0, 1, 2, 3, 5]);
    }

    proptest! {
        #[test]
        fn negation_inverts_the_result(number in -20i32..40, text in "[a-z0-9]{0,3}") {
            for expr in [
                format!("value.amount < {number}"),
                format!("key == '{text}'"),
                format!("header('x') =~ '{text}' || offset > {number}"),
            ] {
                prop_assert_eq!(holds(&expr), !holds(&format!("!({expr})")), "{}", expr);
            }
        }

        #[test]
        fn numbers_compare_as_numbers(left in any::<i32>(), right in any::<i32>()) {
            let value: &'static str = Box::leak(format!("{{\"n\":{left}}}").into_boxed_str());
            let record = record("k", value);
            let filter = |expr: String| {
                Filter::parse(&expr, Timestamp::UNIX_EPOCH).unwrap().holds(&record.borrow(), &DecodedRecord::default())
            };
            let found = filter(format!("value.n < {right}"));
            prop_assert_eq!(found, left < right);
            let found = filter(format!("value.n == {right}"));
            prop_assert_eq!(found, left == right);
        }
    }
}
