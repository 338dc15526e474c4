//! Encodes and decodes the structs of all messages with their tables.
//!
//! Decoding never allocates memory for data that has not arrived, and counts the memory of all arrays against the
//! budget of the message. The nesting depth is limited because no struct contains itself.

use bytes::Bytes;

use super::fields::{Field, Nullable, Slot, Struct, View};
use super::schema::FieldSpec;
use crate::primitives::{DecodeError, Decoded, Reader, Writer};
use crate::text::{StrBytes, shared_text};

/// Maximum length of a text in bytes.
const LONGEST_TEXT: usize = i16::MAX as usize;

/// Decodes a message at the start of `body`. Returns its size in bytes.
pub(crate) fn read_message(
    message: &mut dyn Struct,
    version: i16,
    flexible: bool,
    body: &Bytes,
) -> Decoded<usize> {
    let mut reader = Reader::new(body, flexible);
    Input { reader: &mut reader, frame: body, version }.read_struct(message)?;
    Ok(reader.position())
}

/// Appends a message to `writer`. Fails with the reason if the version cannot represent it.
pub(crate) fn write_message(message: &dyn Struct, version: i16, writer: Writer) -> Result<Writer, String> {
    let mut output = Output { writer, version, fault: None };
    output.write(View::Struct(message));
    match output.fault {
        None => Ok(output.writer),
        Some(fault) => Err(fault),
    }
}

/// Source of an encoded message.
struct Input<'r, 'a> {
    reader: &'r mut Reader<'a>,
    /// Frame that the reader borrows from. Decoded text and bytes share its memory.
    frame: &'a Bytes,
    version: i16,
}

impl Input<'_, '_> {
    /// Reads a value. Only a [`Slot::Nullable`] accepts null.
    #[inline]
    fn read(&mut self, slot: Slot<'_>) -> Decoded<()> {
        // Most fields of large messages have this type, and the general function costs more than reading them.
        if let Slot::I32(value) = slot {
            *value = self.reader.i32()?;
            return Ok(());
        }
        if self.read_unless_null(slot)? { Ok(()) } else { Err(self.null()) }
    }

    /// Reads a value. Returns false if it is null and the slot cannot hold that.
    fn read_unless_null(&mut self, slot: Slot<'_>) -> Decoded<bool> {
        match slot {
            Slot::Bool(value) => *value = self.reader.bool()?,
            Slot::I8(value) => *value = self.reader.i8()?,
            Slot::I16(value) => *value = self.reader.i16()?,
            Slot::U16(value) => *value = self.reader.u16()?,
            Slot::I32(value) => *value = self.reader.i32()?,
            Slot::I64(value) => *value = self.reader.i64()?,
            Slot::F64(value) => *value = self.reader.f64()?,
            Slot::Uuid(value) => *value = self.reader.uuid()?,
            Slot::Text(value) => {
                let Some(text) = self.reader.nullable_string()? else { return Ok(false) };
                *value = shared_text(self.frame, text);
            }
            Slot::Bytes(value) => {
                let Some(bytes) = self.reader.nullable_bytes()? else { return Ok(false) };
                *value = self.frame.slice_ref(bytes);
            }
            Slot::List(list) => {
                let Some(count) = self.reader.long_len()? else { return Ok(false) };
                self.reader.spend(count, list.element_bytes())?;
                // A tagged field can occur twice. The second one replaces the first.
                list.set_count(0);
                list.set_count(count);
                for index in 0..count {
                    self.read(list.element_mut(index))?;
                }
            }
            Slot::Struct(value) => self.read_struct(value)?,
            Slot::Nullable(field) => self.read_nullable(field)?,
        }
        Ok(true)
    }

    fn read_nullable(&mut self, field: &mut dyn Nullable) -> Decoded<()> {
        let slot = field.reset();
        let is_marked_null = matches!(slot, Slot::Struct(_)) && self.reader.i8()? < 0;
        if is_marked_null || !self.read_unless_null(slot)? {
            field.set_null();
        }
        Ok(())
    }

    fn read_struct(&mut self, value: &mut dyn Struct) -> Decoded<()> {
        let mut result = Ok(());
        value.edit(&mut |rows, fields| result = self.read_fields(rows, fields));
        result
    }

    fn read_fields(&mut self, rows: &[FieldSpec], fields: &mut [&mut dyn Field]) -> Decoded<()> {
        let frame = self.frame;
        let version = self.version;
        for (row, field) in rows.iter().zip(&mut *fields) {
            if row.tag.is_none() && row.is_in(version) {
                self.read(field.slot())?;
                if version < row.null_since && field.view().number().is_none() {
                    return Err(self.null());
                }
            }
        }

        self.reader.tags(|tag, reader| {
            match rows.iter().position(|row| row.tag == Some(tag) && row.is_in(version)) {
                Some(index) => Input { reader, frame, version }.read(fields[index].slot()).map(|()| true),
                None => Ok(false),
            }
        })
    }

    fn null(&self) -> DecodeError {
        DecodeError::Null { at: self.reader.position() }
    }
}

/// Destination of an encoded message.
struct Output {
    writer: Writer,
    version: i16,
    /// Reason why the version cannot represent the message.
    fault: Option<String>,
}

impl Output {
    fn write(&mut self, value: View<'_>) {
        match value {
            View::Bool(value) => self.writer.bool(value),
            View::I8(value) => self.writer.i8(value),
            View::I16(value) => self.writer.i16(value),
            View::U16(value) => self.writer.u16(value),
            View::I32(value) => self.writer.i32(value),
            View::I64(value) => self.writer.i64(value),
            View::F64(value) => self.writer.f64(value),
            View::Uuid(value) => self.writer.uuid(*value),
            View::Text(Some(text)) if text.len() > LONGEST_TEXT => {
                self.fail(format!("a text of {} bytes is longer than {LONGEST_TEXT}", text.len()));
            }
            View::Text(text) => self.writer.nullable_string(text.map(StrBytes::as_str)),
            View::Bytes(bytes) => self.writer.nullable_bytes(bytes.map(|bytes| &bytes[..])),
            View::List(None) => self.writer.long_len(None),
            View::List(Some(list)) => {
                self.writer.long_len(Some(list.count()));
                (0..list.count()).for_each(|index| self.write(list.element(index)));
            }
            View::Struct(value) => value.show(&mut |rows, fields| self.write_fields(rows, fields)),
            View::NullableStruct(None) => self.writer.i8(-1),
            View::NullableStruct(Some(value)) => {
                self.writer.i8(1);
                self.write(View::Struct(value));
            }
        }
    }

    /// Writes the regular fields of a struct, and then the tagged fields that differ from their default. Fails if the version
    /// cannot express a value.
    fn write_fields(&mut self, specs: &[FieldSpec], fields: &[&dyn Field]) {
        let version = self.version;
        let mut tagged_count = 0;
        for (spec, field) in specs.iter().zip(fields) {
            let value = field.view();
            if !spec.is_in(version) {
                if !spec.ignorable && !is_default(spec, value) {
                    self.fail(format!("it has no {}", spec.name));
                }
            } else if spec.tag.is_some() {
                tagged_count += u32::from(!is_default(spec, value));
            } else if version < spec.null_since && is_null(value) {
                self.fail(format!("its {} cannot be null", spec.name));
            } else {
                self.write(value);
            }
        }

        if !self.writer.is_flexible() {
            return;
        }
        self.writer.uvarint(tagged_count);
        if tagged_count == 0 {
            return;
        }

        // The fields are ordered by tag.
        for (spec, field) in specs.iter().zip(fields) {
            if let Some(tag) = spec.tag
                && spec.is_in(version)
                && !is_default(spec, field.view())
            {
                self.write_tagged(tag, field.view());
            }
        }
    }

    fn write_tagged(&mut self, tag: u32, value: View<'_>) {
        let mut body = Self { writer: Writer::new(true), version: self.version, fault: self.fault.take() };
        body.write(value);
        self.fault = body.fault;
        self.writer.uvarint(tag);
        self.writer.uvarint(u32::try_from(body.writer.len()).expect("a tagged field is smaller than 4 GiB"));
        self.writer.raw(body.writer.as_slice());
    }

    fn fail(&mut self, what: String) {
        self.fault.get_or_insert(what);
    }
}

fn is_default(spec: &FieldSpec, value: View<'_>) -> bool {
    value.number() == spec.initial
}

fn is_null(value: View<'_>) -> bool {
    value.number().is_none()
}
