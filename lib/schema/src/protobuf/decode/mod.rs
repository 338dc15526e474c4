//! Writes Protobuf data as JSON, without building a tree of values.
//!
//! The fields of a message may come in any order and several times. So they are first listed on a stack, and then written
//! in the order of their numbers. All that the schema does not describe is kept, so that encoding gives the same values.

mod forms;

use std::ops::Range;

use super::editions::Presence;
use super::layout::{
    BASE64, FieldLayout, Form, Integer, Layouts, MessageLayout, Shape, Sign, UNKNOWN, ValueType,
};
use super::wire::{self, WireType, WireValue};
use crate::error::DataError;
use crate::format::JsonStyle;
use crate::json_output::{write_base64, write_chars, write_float, write_integer, write_string};
use crate::limits::{MAX_DEPTH, MAX_JSON_BYTES};
use crate::varint;

/// Position of a field that the message does not have. It sorts last.
const UNKNOWN_FIELD: usize = usize::MAX;

/// Occurrences for which the stack has room from the start.
const USUAL_OCCURRENCES: usize = 24;

/// Appends the JSON of a message.
pub(super) fn decode(
    layouts: &Layouts,
    message: &MessageLayout,
    data: &[u8],
    style: JsonStyle,
    out: &mut Vec<u8>,
) -> Result<(), DataError> {
    let is_readable = style == JsonStyle::Readable;
    let out_limit = out.len() + MAX_JSON_BYTES;
    let stack = Vec::with_capacity(USUAL_OCCURRENCES);
    let mut decoder = Decoder { layouts, stack, out, is_readable, out_limit, depth: 0 };
    let whole = decoder.push(data);
    decoder.message(message, whole)
}

/// One appearance of a field in the data.
#[derive(Clone, Copy)]
struct Occurrence<'d> {
    /// Position of the field in its message.
    position: usize,
    wire_type: WireType,
    /// The bytes of an unknown field include its tag.
    value: WireValue<'d>,
}

/// Part of the stack.
type Span = Range<usize>;

/// Entry of a map.
struct MapEntry<'d> {
    /// The key is a number or a text.
    key: (i128, &'d str),
    /// Place of the entry on the stack.
    index: usize,
}

struct Decoder<'a, 'd> {
    layouts: &'a Layouts,
    stack: Vec<Occurrence<'d>>,
    out: &'a mut Vec<u8>,
    is_readable: bool,
    /// Length of `out` at which the value is too large.
    out_limit: usize,
    /// Number of open objects and arrays.
    depth: usize,
}

fn integer(integer: Integer, bits: u64) -> i128 {
    let bits = if integer.is_wide { bits } else { u64::from(bits as u32) };
    match integer.sign {
        Sign::Unsigned => bits.into(),
        Sign::Zigzag => varint::unzigzag(bits).into(),
        Sign::TwosComplement if integer.is_wide => (bits as i64).into(),
        Sign::TwosComplement => (bits as i32).into(),
    }
}

impl<'d> Decoder<'_, 'd> {
    fn push(&mut self, bytes: &'d [u8]) -> Span {
        self.stack.push(Occurrence {
            position: 0,
            wire_type: WireType::Sized,
            value: WireValue { bits: 0, bytes },
        });
        self.stack.len() - 1..self.stack.len()
    }

    /// Lists the fields of a message in their order. Several parts of one message are merged.
    fn scan(&mut self, message: &MessageLayout, parts: Span) -> Result<Span, DataError> {
        let start = self.stack.len();
        let mut oneof_members = 0;
        for part in parts {
            let mut rest = self.stack[part].value.bytes;
            while !rest.is_empty() {
                let before = rest;
                let (number, wire_type) = wire::read_tag(&mut rest)?;
                let mut value = wire::read_value(&mut rest, number, wire_type)?;
                let position = message.position(number, wire_type)?;
                match position {
                    Some(position) => oneof_members += usize::from(message.fields[position].oneof.is_some()),
                    None => value.bytes = &before[..before.len() - rest.len()],
                }
                self.stack.push(Occurrence { position: position.unwrap_or(UNKNOWN_FIELD), wire_type, value });
            }
        }

        if oneof_members > 1 {
            self.drop_replaced_members(message, start);
        }
        if !self.stack[start..].is_sorted_by_key(|found| found.position) {
            self.stack[start..].sort_by_key(|found| found.position);
        }
        Ok(start..self.stack.len())
    }

    /// Applies the rule that a member of a `oneof` replaces the other members before it.
    fn drop_replaced_members(&mut self, message: &MessageLayout, start: usize) {
        let mut last_members = vec![None; message.oneofs.len()];
        let mut kept = self.stack.len();
        for index in (start..self.stack.len()).rev() {
            let found = self.stack[index];
            if let Some(oneof) = message.fields.get(found.position).and_then(|field| field.oneof)
                && *last_members[oneof].get_or_insert(found.position) != found.position
            {
                last_members[oneof] = Some(UNKNOWN_FIELD);
                continue;
            }
            kept -= 1;
            self.stack[kept] = found;
        }
        self.stack.drain(start..kept);
    }

    /// Removes the occurrences of the field at a position from the start of `span`, and returns them.
    fn take(&self, span: &mut Span, position: usize) -> Span {
        let start = span.start;
        span.start += self.stack[span.clone()].iter().take_while(|found| found.position == position).count();
        start..span.start
    }

    /// Returns the value that counts for a field with one value: the last, or else zero.
    fn last(&self, span: Span) -> WireValue<'d> {
        self.stack[span].last().map(|found| found.value).unwrap_or_default()
    }

    fn open(&mut self, bracket: u8) -> Result<(), DataError> {
        self.depth += 1;
        self.out.push(bracket);
        if self.depth > MAX_DEPTH { Err(DataError::too_deep()) } else { self.check_size() }
    }

    fn check_size(&self) -> Result<(), DataError> {
        if self.out.len() > self.out_limit { Err(DataError::too_large()) } else { Ok(()) }
    }

    fn close(&mut self, bracket: u8) {
        self.depth -= 1;
        self.out.push(bracket);
    }

    fn separate(&mut self) {
        if !matches!(self.out.last(), Some(b'{' | b'[')) {
            self.out.push(b',');
        }
    }

    fn key(&mut self, name: &str) {
        self.separate();
        write_chars(name.chars(), self.out);
        self.out.push(b':');
    }

    fn message(&mut self, message: &MessageLayout, parts: Span) -> Result<(), DataError> {
        let span = self.scan(message, parts)?;
        if message.form == Form::Fields || !self.own_form(message, span.clone())? {
            self.open(b'{')?;
            self.name_json_type(message);
            self.fields(message, span.clone())?;
            self.close(b'}');
        }
        self.stack.truncate(span.start);
        Ok(())
    }

    /// Writes the members of the object of a message. `span` is the range of the stack that lists its fields, in their order.
    fn fields(&mut self, message: &MessageLayout, mut span: Span) -> Result<(), DataError> {
        // Index into `names` and `keys`: the readable spelling comes first, then the standard one.
        let style = usize::from(!self.is_readable);
        let mut unknown = Vec::new();
        for (position, field) in message.fields.iter().enumerate() {
            let found = self.take(&mut span, position);
            // An absent field is left out if it tracks its presence, or if it is an extension, whose name is in brackets.
            if found.is_empty()
                && (field.shape == Shape::Single(Presence::Explicit) || field.names[0].starts_with('['))
            {
                continue;
            }

            self.separate();
            self.out.extend_from_slice(field.keys[style].as_bytes());
            match field.shape {
                Shape::Single(Presence::Required) if found.is_empty() => {
                    self.out.extend_from_slice(b"null");
                    Ok(())
                }
                Shape::Single(_)
                    if self.is_readable && self.layouts.form_of(field) == Some(Form::Decimal) =>
                {
                    self.decimal_field(field, found)
                }
                Shape::Single(_) => self.value(field.value_type, found),
                Shape::List { .. } => self.list(field, found),
                Shape::Map(entry) => {
                    let entry = &self.layouts.messages[entry];
                    let number = field.number;
                    self.map_entries(entry, found, &mut |odd| wire::write_sized(number, odd, &mut unknown))
                        .and_then(|entries| self.map(entry, &entries))
                }
            }
            .map_err(|error| error.in_field(&field.names[style]))?;
        }

        // The rest of the span has the fields that the schema does not describe.
        self.stack[span].iter().for_each(|found| unknown.extend_from_slice(found.value.bytes));
        self.unknown(&unknown);
        Ok(())
    }

    fn unknown(&mut self, bytes: &[u8]) {
        if !bytes.is_empty() {
            self.key(UNKNOWN);
            write_base64(bytes, self.out);
        }
    }

    fn list(&mut self, field: &FieldLayout, span: Span) -> Result<(), DataError> {
        self.open(b'[')?;
        let item_type = field.value_type.wire_type();
        for (count, index) in span.enumerate() {
            let Occurrence { wire_type, value: WireValue { mut bytes, .. }, .. } = self.stack[index];
            if wire_type == item_type {
                self.separate();
                self.value(field.value_type, index..index + 1).map_err(|error| error.in_item(count))?;
                self.check_size()?;
                continue;
            }
            while !bytes.is_empty() {
                self.separate();
                self.scalar(field.value_type, wire::read_value(&mut bytes, field.number, item_type)?);
                self.check_size()?;
            }
        }
        self.close(b']');
        Ok(())
    }

    /// Returns the entries of a map in the order of their keys, with the last one for each key. `on_odd` gets the entries
    /// that JSON cannot express: those with other fields, or with a key that is not UTF-8.
    fn map_entries(
        &mut self,
        entry: &MessageLayout,
        span: Span,
        on_odd: &mut dyn FnMut(&[u8]),
    ) -> Result<Vec<MapEntry<'d>>, DataError> {
        let mut entries = Vec::with_capacity(span.len());
        for index in span {
            let parts = self.scan(entry, index..index + 1)?;
            let key = self.last(self.take(&mut parts.clone(), 0));
            let number = match entry.fields[0].value_type {
                ValueType::Integer(kind) => integer(kind, key.bits),
                _ => (key.bits != 0).into(),
            };
            match str::from_utf8(key.bytes) {
                Ok(text) if !self.has_unknown(&parts) => {
                    entries.push(MapEntry { key: (number, text), index })
                }
                _ => on_odd(self.stack[index].value.bytes),
            }
            self.stack.truncate(parts.start);
        }
        entries.sort_unstable_by_key(|entry| (entry.key, std::cmp::Reverse(entry.index)));
        entries.dedup_by_key(|entry| entry.key);
        Ok(entries)
    }

    fn has_unknown(&self, span: &Span) -> bool {
        self.stack[span.clone()].last().is_some_and(|found| found.position == UNKNOWN_FIELD)
    }

    fn map(&mut self, entry: &MessageLayout, entries: &[MapEntry<'d>]) -> Result<(), DataError> {
        self.open(b'{')?;
        for &MapEntry { key: (number, text), index } in entries {
            let mut digits = itoa::Buffer::new();
            let key = match entry.fields[0].value_type {
                ValueType::String => text,
                ValueType::Bool => ["false", "true"][usize::from(number != 0)],
                _ => digits.format(number),
            };
            self.key(key);
            let mut parts = self.scan(entry, index..index + 1)?;
            let start = self.take(&mut parts, 0).start;
            self.value(entry.fields[1].value_type, parts).map_err(|error| error.in_field(key))?;
            self.stack.truncate(start);
            self.check_size()?;
        }
        self.close(b'}');
        Ok(())
    }

    /// Writes the one value that all these occurrences make.
    fn value(&mut self, value_type: ValueType, span: Span) -> Result<(), DataError> {
        if let ValueType::Message(position) | ValueType::Group(position) = value_type {
            return self.message(&self.layouts.messages[position], span);
        }
        self.scalar(value_type, self.last(span));
        Ok(())
    }

    /// Writes a single value as JSON. Numbers come from `bits`, all other types from `bytes`.
    fn scalar(&mut self, value_type: ValueType, WireValue { bits, bytes }: WireValue<'_>) {
        match value_type {
            ValueType::Integer(kind) => {
                // Protobuf's standard JSON has 64-bit integers in quotes.
                let quote: &[u8] = if kind.is_wide && !self.is_readable { b"\"" } else { b"" };
                self.out.extend_from_slice(quote);
                match i64::try_from(integer(kind, bits)) {
                    Ok(number) => write_integer(number, self.out),
                    Err(_) => write_integer(bits, self.out),
                }
                self.out.extend_from_slice(quote);
            }
            ValueType::Float => write_float(f32::from_bits(bits as u32), self.out),
            ValueType::Double => write_float(f64::from_bits(bits), self.out),
            ValueType::Bool => self.out.extend_from_slice(if bits == 0 { b"false" } else { b"true" }),
            ValueType::Enum(position) => {
                let enumeration = &self.layouts.enums[position];
                match enumeration.names.get(&(bits as i32)) {
                    Some(_) if enumeration.is_null => self.out.extend_from_slice(b"null"),
                    Some(name) => _ = write_string(name.as_bytes(), self.out),
                    None => write_integer(bits as i32, self.out),
                }
            }
            ValueType::String => {
                // Text that is not UTF-8 is kept as an object with its Base64.
                if write_string(bytes, self.out).is_err() {
                    self.out.push(b'{');
                    self.key(BASE64);
                    write_base64(bytes, self.out);
                    self.out.push(b'}');
                }
            }
            ValueType::Bytes | ValueType::Message(_) | ValueType::Group(_) => write_base64(bytes, self.out),
        }
    }
}
