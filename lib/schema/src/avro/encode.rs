//! JSON to Avro's binary encoding. Both spellings of unions and times are accepted. Only floats are rounded: a number or
//! time that does not fit its type is an error, and so is a field that the record does not have.

use base64::Engine;
use base64::alphabet;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use uuid::Uuid;

use super::input::{Json, JsonKind};
use super::time::{self, TimeError};
use super::types::{Binary, Branch, DURATION_PARTS, Fixed, Record, Temporal, Type, TypeId, Types, Wrapping};
use super::union::rank;
use crate::decimal;
use crate::error::{DataError, shortened};
use crate::format::JsonStyle;
use crate::limits::{MAX_DEPTH, MAX_JSON_BYTES};

/// Base64 with or without padding.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &alphabet::STANDARD,
    GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

/// Work for each value in addition to its length, see [`Encoder::work_left`].
const WORK_PER_VALUE: usize = 64;

/// Work for each attempt that fails.
const WORK_PER_ERROR: usize = 1024;

/// Appends the data of one JSON value.
pub(super) fn encode(
    types: &Types,
    json: &[u8],
    style: JsonStyle,
    out: &mut Vec<u8>,
) -> Result<(), DataError> {
    let json = Json::parse(json)?;
    let spelling = if style == JsonStyle::Readable { Spelling::Readable } else { Spelling::Standard };
    let work_left = json.0.len().saturating_mul(4 * MAX_DEPTH).saturating_add(MAX_JSON_BYTES);
    let mut encoder = Encoder { types, out, spelling, work_left };
    if types.is_raw_bytes() {
        let bytes = encoder.binary(json, Binary::Plain)?;
        encoder.out.extend(bytes);
        return Ok(());
    }
    encoder.value(types.root, json, 0)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Spelling {
    Readable,
    Standard,
    /// Default of a field: as `Standard`, but unions are never wrapped.
    Default,
}

fn write_long(number: i64, out: &mut Vec<u8>) {
    let mut zigzag = ((number << 1) ^ (number >> 63)) as u64;
    while zigzag >= 0x80 {
        out.push(zigzag as u8 | 0x80);
        zigzag >>= 7;
    }
    out.push(zigzag as u8);
}

fn write_count(count: usize, out: &mut Vec<u8>) {
    write_long(count as i64, out);
}

fn write_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    write_count(bytes.len(), out);
    out.extend_from_slice(bytes);
}

/// Returns an integer, which may be written as `1.0` or `1e3`, or as a date or time.
fn integer<N: TryFrom<i128>>(
    json: Json<'_>,
    temporal: Option<Temporal>,
    wanted: &str,
) -> Result<N, DataError> {
    let number = match temporal {
        Some(temporal) if json.kind() != JsonKind::Number => {
            time::parse(temporal, &json.string(time::wanted(temporal))?).map_err(|error| match error {
                TimeError::Syntax => json.mismatch(time::wanted(temporal)),
                TimeError::TooPrecise(digits) => {
                    json.mismatch(format!("seconds with at most {digits} digits after the point"))
                }
            })?
        }
        _ => {
            let text = json.expect(JsonKind::Number, wanted)?;
            let exact = || decimal::parse_as(text, usize::MAX, 0).ok()?.try_into().ok();
            text.parse().ok().or_else(exact).ok_or_else(|| json.mismatch(wanted))?
        }
    };
    N::try_from(number).map_err(|_| DataError::new(format!("{json} is out of range for {wanted}")))
}

fn float<F: Copy + Into<f64> + std::str::FromStr>(json: Json<'_>, wanted: &str) -> Result<F, DataError> {
    let special = ["\"NaN\"", "\"Infinity\"", "\"-Infinity\""].contains(&json.0);
    let text = if special { json.0.trim_matches('"') } else { json.expect(JsonKind::Number, wanted)? };
    let number = text.parse().ok().filter(|number: &F| special || f64::is_finite((*number).into()));
    number.ok_or_else(|| DataError::new(format!("{json} is out of range for {wanted}")))
}

fn uuid(json: Json<'_>) -> Result<Uuid, DataError> {
    Uuid::try_parse(&json.string("a UUID")?).map_err(|_| json.mismatch("a UUID"))
}

fn duration(json: Json<'_>) -> Result<Vec<u8>, DataError> {
    let mut numbers = [0_u32; 3];
    json.expect(JsonKind::Object, "an object with months, days and milliseconds")?;
    for (key, value) in json.members()? {
        let Some(index) = DURATION_PARTS.iter().position(|part| *part == key) else {
            return Err(DataError::new("a duration has only months, days and milliseconds").in_field(&key));
        };
        numbers[index] =
            integer(value, None, "a part of a duration").map_err(|error| error.in_field(&key))?;
    }
    Ok(numbers.into_iter().flat_map(u32::to_le_bytes).collect())
}

struct Encoder<'a> {
    types: &'a Types,
    out: &'a mut Vec<u8>,
    spelling: Spelling,
    /// Bytes that may still be examined. Trying the branches of nested unions takes exponential time, and defaults can
    /// contain each other.
    work_left: usize,
}

impl Encoder<'_> {
    fn spend(&mut self, work: usize) -> Result<(), DataError> {
        self.work_left = self.work_left.saturating_sub(work.saturating_add(WORK_PER_VALUE));
        match self.work_left {
            0 => Err(DataError::new(
                "the value is too complex: name the branches of its unions, and set all fields",
            )),
            _ => Ok(()),
        }
    }

    fn value(&mut self, id: TypeId, json: Json<'_>, depth: usize) -> Result<(), DataError> {
        self.spend(json.0.len())?;
        match &self.types[id] {
            Type::Array(_) | Type::Map(_) | Type::Record(_) if depth >= MAX_DEPTH => {
                Err(DataError::too_deep())
            }
            Type::Array(items) => self.array(*items, json, depth + 1),
            Type::Map(values) => self.map(*values, json, depth + 1),
            Type::Record(record) => self.record(record, json, depth + 1),
            Type::Union(branches) => self.union(branches, json, depth),
            scalar => self.scalar(scalar, json),
        }
    }

    fn scalar(&mut self, scalar: &Type, json: Json<'_>) -> Result<(), DataError> {
        match scalar {
            Type::Boolean => {
                self.out.push(u8::from(json.expect(JsonKind::Boolean, "true or false")? == "true"))
            }
            Type::Int(temporal) => write_long(integer::<i32>(json, *temporal, "an int")?.into(), self.out),
            Type::Long(temporal) => write_long(integer(json, *temporal, "a long")?, self.out),
            Type::Float => self.out.extend(float::<f32>(json, "a float")?.to_le_bytes()),
            Type::Double => self.out.extend(float::<f64>(json, "a double")?.to_le_bytes()),
            Type::Bytes(logical) => write_bytes(&self.binary(json, *logical)?, self.out),
            Type::Fixed(fixed) => self.fixed(fixed, json)?,
            Type::String { is_uuid } => {
                if *is_uuid && self.spelling == Spelling::Readable {
                    uuid(json)?;
                }
                write_bytes(json.string("a string")?.as_bytes(), self.out);
            }
            Type::Enum(named) => {
                let position = json.string("").ok().and_then(|symbol| named.positions.get(&*symbol));
                write_count(
                    *position.ok_or_else(|| DataError::expected_one_of(&named.symbols, json.0))?,
                    self.out,
                );
            }
            _ => _ = json.expect(JsonKind::Null, "null")?,
        }
        Ok(())
    }

    /// Returns true if the value spells the bytes themselves, with one character for each.
    fn is_literal(&self, json: Json<'_>) -> bool {
        self.spelling != Spelling::Readable && json.kind() == JsonKind::String
    }

    fn binary(&self, json: Json<'_>, logical: Binary) -> Result<Vec<u8>, DataError> {
        // A decimal may be in quotes, for the sake of programs that round JSON numbers.
        let number = json.0.trim_matches('"');
        match logical {
            _ if self.is_literal(json) => {
                let bytes: Result<_, _> = json.string("")?.chars().map(u8::try_from).collect();
                bytes.map_err(|_| json.mismatch("bytes as characters up to \\u00ff"))
            }
            Binary::Plain => {
                let text = json.string("bytes in a string")?;
                BASE64.decode(&*text).map_err(|_| json.mismatch("bytes in base64"))
            }
            Binary::Decimal { precision, scale } => {
                Ok(decimal::parse_as(number, precision, scale)?.to_signed_bytes_be())
            }
            Binary::BigDecimal => {
                let ((unscaled, scale), mut bytes) = (decimal::parse(number)?, Vec::new());
                write_bytes(&unscaled.to_signed_bytes_be(), &mut bytes);
                write_long(scale.into(), &mut bytes);
                Ok(bytes)
            }
            Binary::Uuid => Ok(uuid(json)?.as_bytes().to_vec()),
            Binary::Duration => duration(json),
        }
    }

    fn fixed(&mut self, fixed: &Fixed, json: Json<'_>) -> Result<(), DataError> {
        let bytes = self.binary(json, fixed.logical)?;
        let is_number = matches!(fixed.logical, Binary::Decimal { .. }) && !self.is_literal(json);
        if bytes.len() > fixed.size || bytes.len() < fixed.size && !is_number {
            return Err(DataError::new(format!(
                "expected {} bytes, but {json} has {}",
                fixed.size,
                bytes.len()
            )));
        }
        self.spend(fixed.size)?;
        let sign = if bytes.first().is_some_and(|byte| *byte >= 0x80) { 0xff } else { 0 };
        self.out.extend(std::iter::repeat_n(sign, fixed.size - bytes.len()).chain(bytes));
        Ok(())
    }

    fn array(&mut self, items: TypeId, json: Json<'_>, depth: usize) -> Result<(), DataError> {
        let values = json.items()?;
        if !values.is_empty() {
            write_count(values.len(), self.out);
        }
        for (index, value) in values.into_iter().enumerate() {
            self.value(items, value, depth).map_err(|error| error.in_item(index))?;
        }
        self.out.push(0);
        Ok(())
    }

    fn map(&mut self, values: TypeId, json: Json<'_>, depth: usize) -> Result<(), DataError> {
        let members = json.members()?;
        if !members.is_empty() {
            write_count(members.len(), self.out);
        }
        for (key, value) in members {
            write_bytes(key.as_bytes(), self.out);
            self.value(values, value, depth).map_err(|error| error.in_field(&key))?;
        }
        self.out.push(0);
        Ok(())
    }

    fn record(&mut self, record: &Record, json: Json<'_>, depth: usize) -> Result<(), DataError> {
        let mut values = vec![None; record.fields.len()];
        for (key, value) in json.members()? {
            let error = match record.positions.get(&*key) {
                Some(position) if values[*position].replace(value).is_none() => continue,
                None if self.spelling == Spelling::Default => continue,
                Some(_) => DataError::new("it is set twice"),
                None => {
                    let names: Vec<String> = record.fields.iter().map(|field| field.name.clone()).collect();
                    DataError::unknown_field(&record.name.full, &key, &names)
                }
            };
            return Err(error.in_field(&key));
        }
        for (field, value) in record.fields.iter().zip(values) {
            match (value, &field.default) {
                (Some(value), _) => self.value(field.type_id, value, depth),
                (None, Some(default)) => self.default(field.type_id, Json(default), depth),
                (None, None) => Err(DataError::new("it is missing and has no default")),
            }
            .map_err(|error| error.in_field(&field.name))?;
        }
        Ok(())
    }

    fn default(&mut self, id: TypeId, default: Json<'_>, depth: usize) -> Result<(), DataError> {
        let spelling = std::mem::replace(&mut self.spelling, Spelling::Default);
        let outcome = self.value(id, default, depth);
        self.spelling = spelling;
        outcome.map_err(|error| match spelling {
            Spelling::Default => error,
            _ => DataError::new(format!("it is missing, and its default in the schema is invalid: {error}")),
        })
    }

    /// Returns the position of the branch that an object with a single key names, and the value inside.
    fn unwrapped<'j>(&self, branches: &[Branch], json: Json<'j>) -> Option<(usize, Json<'j>)> {
        if json.kind() != JsonKind::Object || self.spelling == Spelling::Default {
            return None;
        }
        let [(label, inner)]: [_; 1] = json.members().ok()?.try_into().ok()?;
        let members = || branches.iter().map(|branch| &self.types[branch.type_id]).enumerate();
        let mut by_short_name =
            members().filter(|(_, member)| member.name().is_some_and(|name| name.short() == label));
        let only = by_short_name.next().filter(|_| by_short_name.next().is_none());
        members().find(|(_, member)| member.label() == label).or(only).map(|(position, _)| (position, inner))
    }

    /// Returns the branches that may take a value, each with its part of the value, in the order in which to try them.
    fn candidates<'j>(&self, branches: &[Branch], json: Json<'j>) -> Vec<(usize, Json<'j>)> {
        let rank_of = |position: &usize| rank(&self.types[branches[*position].type_id], json.kind());
        let mut plain: Vec<usize> =
            (0..branches.len()).filter(|position| rank_of(position).is_some()).collect();
        if self.spelling != Spelling::Default {
            plain.sort_by_key(rank_of);
        }
        let is_printed_plain = |position: &usize| branches[*position].wrapping == Wrapping::Never;
        let wrapped_at =
            usize::from(self.spelling == Spelling::Readable && plain.first().is_some_and(is_printed_plain));
        let mut candidates: Vec<_> = plain.into_iter().map(|position| (position, json)).collect();
        candidates.splice(wrapped_at..wrapped_at, self.unwrapped(branches, json));
        candidates
    }

    /// Writes a value as one branch. After an error, nothing is written.
    fn branch(
        &mut self,
        branches: &[Branch],
        (position, json): (usize, Json<'_>),
        depth: usize,
    ) -> Result<(), DataError> {
        let start = self.out.len();
        write_count(position, self.out);
        self.value(branches[position].type_id, json, depth).inspect_err(|_| self.out.truncate(start))
    }

    fn union(&mut self, branches: &[Branch], json: Json<'_>, depth: usize) -> Result<(), DataError> {
        self.spend(branches.len())?;
        let types = self.types;
        let member = |position: usize| &types[branches[position].type_id];
        let is_plain = |part: Json<'_>| part.0.len() == json.0.len();
        let is_plain_record = |(position, part): (usize, Json<'_>)| {
            is_plain(part) && matches!(member(position), Type::Record(_))
        };
        let (mut candidates, mut errors) = (self.candidates(branches, json).into_iter(), Vec::new());
        while let Some(candidate) = candidates.next() {
            if let Err(error) = self.branch(branches, candidate, depth) {
                self.spend(WORK_PER_ERROR)?;
                errors.push((candidate, error));
                continue;
            }
            // Two kinds of events may have the same fields, and the wrong kind would be another message.
            if is_plain_record(candidate) && self.spelling != Spelling::Default {
                let mut others = candidates.filter(|other| is_plain_record(*other));
                if let Some((other, _)) = others.find(|other| self.branch(branches, *other, depth).is_ok()) {
                    let (one, other) = (member(candidate.0).label(), member(other).label());
                    return Err(DataError::new(format!(
                        "the value fits {one} and {other}: write it as {{\"{one}\": ...}}"
                    )));
                }
            }
            return Ok(());
        }
        let wrapped = errors.iter().position(|((_, part), _)| !is_plain(*part));
        let labels = shortened(
            &Vec::from_iter((0..branches.len()).map(|position| member(position).label())).join(", "),
        );
        Err(match (wrapped, errors.len()) {
            (_, 0) => json.mismatch(format!("one of the types {labels}")),
            (Some(index), _) => errors.swap_remove(index).1,
            (None, 1) => errors.swap_remove(0).1,
            (None, _) => {
                let ((first, _), error) = errors.swap_remove(0);
                let tried = member(first).label();
                DataError::new(format!("the value fits none of the types {labels}; as {tried}: {error}"))
            }
        })
    }
}
