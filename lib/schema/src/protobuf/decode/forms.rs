//! Writes the messages that have a form of their own in JSON: Google's well-known types, and decimals.
//!
//! A value that this form cannot express, such as a time after the year 9999, is written as its fields instead.

use std::io::Write as _;

use super::{Decoder, Span};
use crate::decimal;
use crate::error::DataError;
use crate::json_output::{write_chars, write_integer};
use crate::limits::MAX_DEPTH;
use crate::protobuf::layout::{
    DURATION_SECONDS, FieldLayout, Form, JSON_TYPES, MessageLayout, PRECISION, Shape, TIMESTAMP_SECONDS,
    TYPE, ValueType,
};
use crate::protobuf::wire::WireValue;
use crate::time::{self, Temporal};

const NANOS_PER_SECOND: i64 = 1_000_000_000;

/// Returns nanoseconds as a fraction with 0, 3, 6 or 9 digits, and that number.
fn fraction(nanos: i64) -> (i64, u32) {
    let digits = [0, 3, 6].into_iter().find(|digits| nanos % 10_i64.pow(9 - digits) == 0).unwrap_or(9);
    (nanos / 10_i64.pow(9 - digits), digits)
}

/// Returns the path of a `FieldMask` in camel case, if the path can be restored from that.
fn camel_case(path: &[u8]) -> Option<String> {
    let mut result = String::new();
    let mut rest = path.iter();
    while let Some(byte) = rest.next() {
        result.push(char::from(match byte {
            b'_' => rest.next().filter(|letter| letter.is_ascii_lowercase())?.to_ascii_uppercase(),
            b'a'..=b'z' | b'0'..=b'9' | b'.' => *byte,
            _ => return None,
        }));
    }
    Some(result).filter(|result| !result.is_empty())
}

impl<'d> Decoder<'_, 'd> {
    /// Writes the listed fields of a message in its own form. Returns false and writes nothing if it has none.
    pub(super) fn own_form(&mut self, message: &MessageLayout, span: Span) -> Result<bool, DataError> {
        if self.has_unknown(&span) {
            return Ok(false);
        }
        match message.form {
            Form::Fields => Ok(false),
            Form::Any => self.any(span),
            Form::Timestamp => Ok(self.timestamp(span)),
            Form::Duration => Ok(self.duration(span)),
            Form::FieldMask => Ok(self.field_mask(span)),
            Form::Decimal => Ok(self.is_readable && self.decimal_item(span)),
            Form::VariableDecimal => {
                let [scale, unscaled] = self.values(span);
                Ok(self.is_readable && decimal::write(unscaled.bytes, scale.bits as i32, self.out).is_ok())
            }
            Form::Struct => self.structure(&message.fields[0], span),
            Form::ListValue => self.list(&message.fields[0], span).map(|()| true),
            Form::Wrapper if !self.is_text_or_other(&message.fields[0], span.clone()) => Ok(false),
            Form::Wrapper => self.value(message.fields[0].value_type, span).map(|()| true),
            Form::Value => self.json_value(message, span),
        }
    }

    /// Names the type of a message that is written as its fields, if these could be taken for its own form.
    pub(super) fn name_json_type(&mut self, message: &MessageLayout) {
        if matches!(message.form, Form::Value | Form::Struct | Form::ListValue) {
            self.key(TYPE);
            write_chars(message.name.chars(), self.out);
        }
    }

    /// Returns the values of the first fields of a message.
    fn values<const N: usize>(&self, mut span: Span) -> [WireValue<'d>; N] {
        std::array::from_fn(|position| self.last(self.take(&mut span, position)))
    }

    /// Returns false for a string that is not UTF-8.
    fn is_text_or_other(&self, field: &FieldLayout, span: Span) -> bool {
        field.value_type != ValueType::String || str::from_utf8(self.last(span).bytes).is_ok()
    }

    fn seconds_and_nanos(&self, span: Span) -> (i64, i64) {
        let [seconds, nanos] = self.values(span);
        (seconds.bits as i64, (nanos.bits as i32).into())
    }

    fn timestamp(&mut self, span: Span) -> bool {
        let (seconds, nanos) = self.seconds_and_nanos(span);
        let (fraction, digits) = fraction(nanos);
        TIMESTAMP_SECONDS.contains(&seconds)
            && (0..NANOS_PER_SECOND).contains(&nanos)
            && time::write_seconds(Temporal::Timestamp(digits), seconds, fraction, self.out)
    }

    fn duration(&mut self, span: Span) -> bool {
        let (seconds, nanos) = self.seconds_and_nanos(span);
        if !DURATION_SECONDS.contains(&seconds)
            || nanos.abs() >= NANOS_PER_SECOND
            || seconds.signum() * nanos < 0
        {
            return false;
        }
        self.out.extend_from_slice(if seconds < 0 || nanos < 0 { b"\"-" } else { b"\"" });
        write_integer(seconds.abs(), self.out);
        if let (fraction, digits @ 1..) = fraction(nanos.abs()) {
            // Writing to a vector cannot fail.
            _ = write!(self.out, ".{fraction:0width$}", width = digits as usize);
        }
        self.out.extend_from_slice(b"s\"");
        true
    }

    fn field_mask(&mut self, span: Span) -> bool {
        let paths: Option<Vec<_>> =
            self.stack[span].iter().map(|path| camel_case(path.value.bytes)).collect();
        paths.map(|paths| write_chars(paths.join(",").chars(), self.out)).is_some()
    }

    /// Writes a decimal as a number. Returns its precision if that is not the number of its digits.
    fn decimal(&mut self, span: Span) -> Result<Option<u32>, DataError> {
        let [unscaled, precision, scale] = self.values(span);
        let start = self.out.len();
        decimal::write(unscaled.bytes, scale.bits as i32, self.out)?;
        Ok(Some(precision.bits as u32)
            .filter(|stated| *stated as usize != decimal::precision(&self.out[start..])))
    }

    /// Writes a decimal that is the value of a field. It stays a number, and its precision gets a key beside it.
    pub(super) fn decimal_field(&mut self, field: &FieldLayout, parts: Span) -> Result<(), DataError> {
        let ValueType::Message(position) = field.value_type else {
            return self.value(field.value_type, parts);
        };
        let span = self.scan(&self.layouts.messages[position], parts.clone())?;
        let written = if self.has_unknown(&span) { None } else { self.decimal(span.clone()).ok() };
        self.stack.truncate(span.start);
        match written {
            None => return self.value(field.value_type, parts),
            Some(None) => {}
            Some(Some(precision)) => {
                self.key(&[&field.names[0], PRECISION].concat());
                write_integer(precision, self.out);
            }
        }
        Ok(())
    }

    /// Writes a decimal that has no key of its own. With a precision, it becomes an object.
    fn decimal_item(&mut self, span: Span) -> bool {
        let start = self.out.len();
        let Ok(precision) = self.decimal(span) else { return false };
        if let Some(precision) = precision {
            self.out.splice(start..start, *b"{\"value\":");
            _ = write!(self.out, ",\"precision\":{precision}}}");
        }
        true
    }

    fn structure(&mut self, field: &FieldLayout, span: Span) -> Result<bool, DataError> {
        let Shape::Map(entry) = field.shape else { return Ok(false) };
        let entry = &self.layouts.messages[entry];
        let mut is_odd = false;
        let entries = self.map_entries(entry, span, &mut |_| is_odd = true)?;

        let names_a_json_type = |bytes: &[u8]| {
            JSON_TYPES.iter().any(|name| bytes.windows(name.len()).any(|part| part == name.as_bytes()))
        };
        let type_entry = entries.iter().find(|entry| entry.key.1 == TYPE);
        if is_odd || type_entry.is_some_and(|entry| names_a_json_type(self.stack[entry.index].value.bytes)) {
            return Ok(false);
        }
        self.map(entry, &entries).map(|()| true)
    }

    fn json_value(&mut self, message: &MessageLayout, span: Span) -> Result<bool, DataError> {
        let Some(found) = self.stack[span.clone()].last().copied() else { return Ok(false) };
        let field = &message.fields[found.position];
        let has_json = match field.value_type {
            ValueType::Double => f64::from_bits(found.value.bits).is_finite(),
            ValueType::Enum(_) => found.value.bits == 0,
            _ => self.is_text_or_other(field, span.clone()),
        };
        if has_json { self.value(field.value_type, span).map(|()| true) } else { Ok(false) }
    }

    fn any(&mut self, span: Span) -> Result<bool, DataError> {
        let [url, data] = self.values(span);
        let Ok(url) = str::from_utf8(url.bytes) else { return Ok(false) };
        self.open(b'{')?;
        if !url.is_empty() || !data.bytes.is_empty() {
            self.key(TYPE);
            write_chars(url.chars(), self.out);
        }
        let before = (self.out.len(), self.stack.len(), self.depth);
        match self.layouts.of_url(url).map(|inner| self.content_of_any(inner, data.bytes)) {
            Some(Ok(())) => {}
            Some(Err(error)) if self.depth > MAX_DEPTH || self.check_size().is_err() => return Err(error),
            // The message around it is valid, whatever these bytes are.
            Some(Err(_)) | None => {
                self.out.truncate(before.0);
                self.depth = before.2;
                self.unknown(data.bytes);
            }
        }
        self.stack.truncate(before.1);
        self.close(b'}');
        Ok(true)
    }

    fn content_of_any(&mut self, inner: &MessageLayout, data: &'d [u8]) -> Result<(), DataError> {
        let whole = self.push(data);
        if inner.form.is_inlined_in_any() {
            return self.scan(inner, whole).and_then(|span| self.fields(inner, span));
        }
        self.key("value");
        self.message(inner, whole)
    }
}
