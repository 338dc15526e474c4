//! Table notation for messages, and the code that encodes and decodes all of them.
//!
//! A struct is a table with one row per field: name, name of its builder method, type, default value, and [the versions
//! that have it](FieldSpec). [`read_fields`] and [`write_fields`] process the fields of every struct with its rows, so that
//! the five hundred structs need little code of their own.
//!
//! Decoding never allocates memory for data that has not arrived, and counts the memory of all arrays against the
//! budget of the message. The nesting depth is limited because no struct contains itself.

use std::mem::size_of;

use bytes::Bytes;
use uuid::Uuid;

use super::{BrokerId, GroupId, ProducerId, TopicName, TransactionalId};
use crate::display_value::DisplayValue;
use crate::error_code::ErrorCode;
use crate::ids::uuid_text;
use crate::primitives::{DecodeError, Decoded, Reader, Writer};
use crate::text::{StrBytes, shared_text};

/// Versions, tag and default of a field.
#[derive(Clone, Copy, Debug)]
pub struct FieldSpec {
    name: &'static str,
    /// Default value as returned by [`Field::number`]. A tagged field with this value is left out.
    initial: Option<i64>,
    since: i16,
    until: i16,
    null_since: i16,
    ignorable: bool,
    tag: Option<u32>,
}

impl FieldSpec {
    pub const fn new(name: &'static str, initial: Option<i64>) -> Self {
        Self { name, initial, since: 0, until: i16::MAX, null_since: 0, ignorable: false, tag: None }
    }

    /// Sets the first version that has the field.
    pub const fn since(self, since: i16) -> Self {
        Self { since, ..self }
    }

    /// Sets the last version that has the field.
    pub const fn until(self, until: i16) -> Self {
        Self { until, ..self }
    }

    /// Sets the first version in which the field may be null.
    pub const fn null_since(self, null_since: i16) -> Self {
        Self { null_since, ..self }
    }

    /// Marks a field that may be null only in versions that Kafka no longer supports.
    pub const fn never_null(self) -> Self {
        self.null_since(i16::MAX)
    }

    /// Marks a field whose value may be dropped in versions without it. Otherwise, encoding fails if it is set.
    pub const fn ignorable(self) -> Self {
        Self { ignorable: true, ..self }
    }

    /// Makes the field a tagged field (KIP-482).
    pub const fn tag(self, tag: u32) -> Self {
        Self { tag: Some(tag), ..self }
    }

    fn is_in(&self, version: i16) -> bool {
        self.since <= version && version <= self.until
    }
}

/// Source of an encoded message.
pub struct Input<'r, 'a> {
    reader: &'r mut Reader<'a>,
    /// Frame that the reader borrows from. Decoded text and bytes share its memory.
    frame: &'a Bytes,
    version: i16,
}

/// Destination of an encoded message.
pub struct Output {
    writer: Writer,
    version: i16,
    /// Reason why the version cannot represent the message.
    fault: Option<String>,
}

impl Output {
    fn fail(&mut self, what: String) {
        self.fault.get_or_insert(what);
    }
}

/// A field of any type.
pub trait Field {
    fn read(&mut self, input: &mut Input<'_, '_>) -> Decoded<()>;
    fn write(&self, output: &mut Output);

    /// Returns a number that identifies the default value: the value of a number, `None` for null, 0 for other empty
    /// values, and another number for everything else.
    fn number(&self) -> Option<i64>;

    /// Returns the value as a tree, with the fields that the version has.
    fn tree(&self, version: i16) -> DisplayValue;

    /// Passes the error codes in nested structs to `found`.
    fn errors(&self, _version: i16, _found: &mut dyn FnMut(ErrorCode)) {}
}

/// Types that can be null: text, bytes, arrays and structs.
pub trait Value: Default {
    fn read_nullable(input: &mut Input<'_, '_>) -> Decoded<Option<Self>>;
    fn write_nullable(value: Option<&Self>, output: &mut Output);
    fn is_blank(&self) -> bool;
}

impl<T: Value + Field> Field for Option<T> {
    fn read(&mut self, input: &mut Input<'_, '_>) -> Decoded<()> {
        *self = T::read_nullable(input)?;
        Ok(())
    }

    fn write(&self, output: &mut Output) {
        T::write_nullable(self.as_ref(), output);
    }

    fn number(&self) -> Option<i64> {
        self.as_ref().map(|value| i64::from(!value.is_blank()))
    }

    fn tree(&self, version: i16) -> DisplayValue {
        self.as_ref().map_or(DisplayValue::Null, |value| value.tree(version))
    }

    fn errors(&self, version: i16, found: &mut dyn FnMut(ErrorCode)) {
        self.iter().for_each(|value| value.errors(version, found));
    }
}

/// Implements [`Field`] for numbers with the methods of the reader and writer.
macro_rules! numbers {
    ($($type:ty => $method:ident, $value:ident: $number:expr, $first:ident: $from:expr, $tree:expr;)*) => {$(
        impl Field for $type {
            fn read(&mut self, input: &mut Input<'_, '_>) -> Decoded<()> {
                *self = input.reader.$method()?.into();
                Ok(())
            }

            fn write(&self, output: &mut Output) {
                output.writer.$method((*self).into());
            }

            fn number(&self) -> Option<i64> {
                let $value = *self;
                Some($number)
            }

            fn tree(&self, _: i16) -> DisplayValue {
                let $value = *self;
                $tree
            }
        }

        impl DefaultValue for $type {
            #[inline]
            fn first($first: i64) -> Self {
                $from
            }
        }
    )*};
}

numbers! {
    bool => bool, value: i64::from(value), first: first != 0, DisplayValue::Bool(value);
    i8 => i8, value: i64::from(value), first: first as Self, DisplayValue::Integer(value.into());
    i16 => i16, value: i64::from(value), first: first as Self, DisplayValue::Integer(value.into());
    u16 => u16, value: i64::from(value), first: first as Self, DisplayValue::Integer(value.into());
    i32 => i32, value: i64::from(value), first: first as Self, DisplayValue::Integer(value.into());
    i64 => i64, value: value, first: first, DisplayValue::Integer(value);
    f64 => f64, value: value.to_bits().cast_signed(), first: first as Self, DisplayValue::Float(value);
    Uuid => uuid, value: i64::from(!value.is_nil()), _first: Self::nil(), DisplayValue::Text(uuid_text(value));
    BrokerId => i32, value: i64::from(value.0), first: Self(first as i32), DisplayValue::Integer(value.0.into());
    ProducerId => i64, value: value.0, first: Self(first), DisplayValue::Integer(value.0);
}

/// Implements [`Field`] for nullable types in fields that may not be null.
macro_rules! required {
    ($([$($generics:tt)*] $type:ty { $($method:item)* })*) => {$(
        impl<$($generics)*> Field for $type {
            fn read(&mut self, input: &mut Input<'_, '_>) -> Decoded<()> {
                *self = Value::read_nullable(input)?.ok_or(DecodeError::Null { at: input.reader.position() })?;
                Ok(())
            }

            fn write(&self, output: &mut Output) {
                Value::write_nullable(Some(self), output);
            }

            fn number(&self) -> Option<i64> {
                Some(i64::from(!self.is_blank()))
            }

            $($method)*
        }
    )*};
}

required! {
    [] StrBytes { fn tree(&self, _: i16) -> DisplayValue { DisplayValue::Text(self.as_str().to_owned()) } }
    [] GroupId { fn tree(&self, version: i16) -> DisplayValue { self.0.tree(version) } }
    [] TopicName { fn tree(&self, version: i16) -> DisplayValue { self.0.tree(version) } }
    [] TransactionalId { fn tree(&self, version: i16) -> DisplayValue { self.0.tree(version) } }
    [] Bytes { fn tree(&self, _: i16) -> DisplayValue { DisplayValue::Bytes(self.clone()) } }
    [T: Field + Default] Vec<T> {
        fn tree(&self, version: i16) -> DisplayValue {
            DisplayValue::List(self.iter().map(|element| element.tree(version)).collect())
        }

        fn errors(&self, version: i16, found: &mut dyn FnMut(ErrorCode)) {
            self.iter().for_each(|element| element.errors(version, found));
        }
    }
}

impl Value for StrBytes {
    fn read_nullable(input: &mut Input<'_, '_>) -> Decoded<Option<Self>> {
        let text = input.reader.nullable_string()?;
        Ok(text.map(|text| shared_text(input.frame, text)))
    }

    fn write_nullable(value: Option<&Self>, output: &mut Output) {
        const LONGEST: usize = i16::MAX as usize;
        match value {
            Some(text) if text.len() > LONGEST => {
                output.fail(format!("a text of {} bytes is longer than {LONGEST}", text.len()));
            }
            _ => output.writer.nullable_string(value.map(Self::as_str)),
        }
    }

    fn is_blank(&self) -> bool {
        self.is_empty()
    }
}

/// Implements [`Value`] for names, which are encoded as text.
macro_rules! names {
    ($($name:ident)*) => {$(
        impl Value for $name {
            fn read_nullable(input: &mut Input<'_, '_>) -> Decoded<Option<Self>> {
                Ok(StrBytes::read_nullable(input)?.map(Self))
            }

            fn write_nullable(value: Option<&Self>, output: &mut Output) {
                StrBytes::write_nullable(value.map(|name| &name.0), output);
            }

            fn is_blank(&self) -> bool {
                self.0.is_empty()
            }
        }
    )*};
}

names!(GroupId TopicName TransactionalId);

impl Value for Bytes {
    fn read_nullable(input: &mut Input<'_, '_>) -> Decoded<Option<Self>> {
        let bytes = input.reader.nullable_bytes()?;
        Ok(bytes.map(|bytes| input.frame.slice_ref(bytes)))
    }

    fn write_nullable(value: Option<&Self>, output: &mut Output) {
        output.writer.nullable_bytes(value.map(|bytes| &bytes[..]));
    }

    fn is_blank(&self) -> bool {
        self.is_empty()
    }
}

impl<T: Field + Default> Value for Vec<T> {
    fn read_nullable(input: &mut Input<'_, '_>) -> Decoded<Option<Self>> {
        let Some(count) = input.reader.long_len()? else { return Ok(None) };
        input.reader.spend(count, size_of::<T>())?;
        let mut elements = Self::with_capacity(count);
        for _ in 0..count {
            let mut element = T::default();
            element.read(input)?;
            elements.push(element);
        }
        Ok(Some(elements))
    }

    fn write_nullable(value: Option<&Self>, output: &mut Output) {
        output.writer.long_len(value.map(Self::len));
        for element in value.into_iter().flatten() {
            element.write(output);
        }
    }

    fn is_blank(&self) -> bool {
        self.is_empty()
    }
}

/// Fields of a struct, in the order of its rows.
pub type Fields<'a> = [&'a dyn Field];

/// Struct declared by [`message`].
pub trait Struct {
    /// Decodes the fields in the order of the rows.
    fn read(&mut self, input: &mut Input<'_, '_>) -> Decoded<()>;

    /// Passes the rows and the fields to `to`.
    fn show(&self, to: &mut dyn FnMut(&'static [FieldSpec], &Fields<'_>));
}

impl<T: Struct> Field for T {
    fn read(&mut self, input: &mut Input<'_, '_>) -> Decoded<()> {
        Struct::read(self, input)
    }

    fn write(&self, output: &mut Output) {
        write_struct(self, output);
    }

    fn number(&self) -> Option<i64> {
        Some(i64::from(!is_initial(self)))
    }

    fn tree(&self, version: i16) -> DisplayValue {
        struct_tree(self, version)
    }

    fn errors(&self, version: i16, found: &mut dyn FnMut(ErrorCode)) {
        struct_errors(self, version, found);
    }
}

impl<T: Struct + Default> Value for T {
    fn read_nullable(input: &mut Input<'_, '_>) -> Decoded<Option<Self>> {
        if input.reader.i8()? < 0 {
            return Ok(None);
        }
        let mut value = Self::default();
        Struct::read(&mut value, input)?;
        Ok(Some(value))
    }

    fn write_nullable(value: Option<&Self>, output: &mut Output) {
        output.writer.i8(if value.is_some() { 1 } else { -1 });
        if let Some(value) = value {
            write_struct(value, output);
        }
    }

    fn is_blank(&self) -> bool {
        is_initial(self)
    }
}

impl dyn Struct + '_ {
    /// Returns the position of a numeric field in the table and its value, if the version has a field with this name.
    pub(crate) fn find_number(&self, name: &str, version: i16) -> Option<(usize, i64)> {
        let mut found = None;
        self.show(&mut |rows, fields| {
            let position = rows.iter().position(|row| row.name == name && row.is_in(version));
            found = position.and_then(|position| Some((position, fields[position].number()?)));
        });
        found
    }
}

pub fn read_fields(
    rows: &[FieldSpec],
    fields: &mut [&mut dyn Field],
    input: &mut Input<'_, '_>,
) -> Decoded<()> {
    let version = input.version;
    for (row, field) in rows.iter().zip(&mut *fields) {
        if row.tag.is_none() && row.is_in(version) {
            field.read(input)?;
            if version < row.null_since && field.number().is_none() {
                return Err(DecodeError::Null { at: input.reader.position() });
            }
        }
    }
    let frame = input.frame;
    input.reader.tags(|tag, reader| {
        let index = rows.iter().position(|row| row.tag == Some(tag) && row.is_in(version));
        match index {
            Some(index) => fields[index].read(&mut Input { reader, frame, version }).map(|()| true),
            None => Ok(false),
        }
    })
}

pub fn write_struct(value: &dyn Struct, output: &mut Output) {
    value.show(&mut |rows, fields| write_fields(rows, fields, output));
}

fn write_fields(rows: &[FieldSpec], fields: &Fields<'_>, output: &mut Output) {
    let version = output.version;
    let mut tagged = 0;
    for (row, field) in rows.iter().zip(fields) {
        if !row.is_in(version) {
            if !row.ignorable && field.number() != row.initial {
                output.fail(format!("it has no {}", row.name));
            }
        } else if row.tag.is_some() {
            tagged += u32::from(field.number() != row.initial);
        } else if version < row.null_since && field.number().is_none() {
            output.fail(format!("its {} cannot be null", row.name));
        } else {
            field.write(output);
        }
    }
    if !output.writer.is_flexible() {
        return;
    }
    output.writer.uvarint(tagged);
    if tagged == 0 {
        return;
    }
    // The rows are ordered by tag.
    for (row, field) in rows.iter().zip(fields) {
        if let Some(tag) = row.tag
            && row.is_in(version)
            && field.number() != row.initial
        {
            let mut body = Output { writer: Writer::new(true), version, fault: output.fault.take() };
            field.write(&mut body);
            output.fault = body.fault;
            output.writer.uvarint(tag);
            output
                .writer
                .uvarint(u32::try_from(body.writer.len()).expect("a tagged field is smaller than 4 GiB"));
            output.writer.raw(body.writer.as_slice());
        }
    }
}

/// Returns the fields that a version has. Tagged fields with their default are left out, as in the encoding.
pub(crate) fn struct_tree(value: &dyn Struct, version: i16) -> DisplayValue {
    let mut shown = Vec::new();
    value.show(&mut |rows, fields| {
        for (row, field) in rows.iter().zip(fields) {
            if row.is_in(version) && (row.tag.is_none() || field.number() != row.initial) {
                shown.push((row.name, field.tree(version)));
            }
        }
    });
    DisplayValue::Struct(shown)
}

/// Passes the error codes of a struct and of all structs in it to `found`, except those for success.
pub(crate) fn struct_errors(value: &dyn Struct, version: i16, found: &mut dyn FnMut(ErrorCode)) {
    value.show(&mut |rows, fields| {
        for (row, field) in rows.iter().zip(fields).filter(|(row, _)| row.is_in(version)) {
            if !row.name.ends_with("error_code") {
                field.errors(version, found);
            } else if let Some(code) = field.number().filter(|code| *code != 0) {
                found(ErrorCode(code as i16));
            }
        }
    });
}

fn is_initial(value: &dyn Struct) -> bool {
    let mut is_initial = true;
    value.show(&mut |rows, fields| {
        is_initial = rows.iter().zip(fields).all(|(row, field)| field.number() == row.initial);
    });
    is_initial
}

/// Decodes a message at the start of `body`. Returns its size in bytes.
pub(crate) fn read_message(
    message: &mut dyn Struct,
    version: i16,
    flexible: bool,
    body: &Bytes,
) -> Decoded<usize> {
    let mut reader = Reader::new(body, flexible);
    message.read(&mut Input { reader: &mut reader, frame: body, version })?;
    Ok(reader.position())
}

/// Appends a message to `writer`. Fails with the reason if the version cannot represent it.
pub(crate) fn write_message(message: &dyn Struct, version: i16, writer: Writer) -> Result<Writer, String> {
    let mut output = Output { writer, version, fault: None };
    write_struct(message, &mut output);
    match output.fault {
        None => Ok(output.writer),
        Some(fault) => Err(fault),
    }
}

/// Default value in a table, if it is not zero, empty or null: a number, `true`, or `"empty"` for an empty value
/// instead of null.
pub struct Literal<T>(pub T);

impl Literal<i64> {
    pub const fn number(self) -> i64 {
        self.0
    }
}

impl Literal<bool> {
    pub const fn number(self) -> i64 {
        self.0 as i64
    }
}

impl Literal<&'static str> {
    pub const fn number(self) -> i64 {
        0
    }
}

/// Default value of a type.
pub trait DefaultValue: Sized {
    /// Result of [`Field::number`] for the default.
    const NUMBER: Option<i64> = Some(0);

    /// Returns the value of a [`Literal`].
    fn first(_: i64) -> Self {
        unreachable!("only numbers and nullable fields have literals")
    }
}

impl<T: Value> DefaultValue for T {}

impl<T: Value> DefaultValue for Option<T> {
    const NUMBER: Option<i64> = None;

    fn first(_: i64) -> Self {
        Some(T::default())
    }
}

macro_rules! first_number {
    ($type:ty) => {
        <$type as $crate::messages::schema::DefaultValue>::NUMBER
    };
    ($type:ty, $initial:literal) => {
        Some($crate::messages::schema::Literal($initial).number())
    };
}

macro_rules! first_value {
    () => {
        Default::default()
    };
    ($initial:literal) => {
        $crate::messages::schema::DefaultValue::first($crate::messages::schema::Literal($initial).number())
    };
}

/// Declares the structs of a message in a separate module. The first one is the message itself.
macro_rules! message {
    (
        $module:ident $message:ident
        $(
            $name:ident {
                $(
                    $field:ident $with:ident : $type:ty $(= $initial:literal)?
                    $(, $how:ident $($argument:literal)?)* ;
                )*
            }
        )*
    ) => {
        pub use $module::$message;

        pub mod $module {
            use $crate::messages::schema::types::*;

            $(
                #[derive(Clone, Debug, PartialEq)]
                pub struct $name {
                    $(pub $field: $type,)*
                }

                impl $name {
                    const ROWS: &'static [FieldSpec] = &[$(
                        FieldSpec::new(stringify!($field), $crate::messages::schema::first_number!($type $(, $initial)?))
                            $(.$how($($argument)?))*,
                    )*];

                    $(
                        #[inline]
                        pub fn $with(mut self, value: $type) -> Self {
                            self.$field = value;
                            self
                        }
                    )*
                }

                impl Default for $name {
                    fn default() -> Self {
                        Self { $($field: $crate::messages::schema::first_value!($($initial)?),)* }
                    }
                }

                impl Struct for $name {
                    fn read(&mut self, input: &mut Input<'_, '_>) -> Decoded<()> {
                        read_fields(Self::ROWS, &mut [$(&mut self.$field),*], input)
                    }

                    fn show(&self, to: &mut dyn FnMut(&'static [FieldSpec], &Fields<'_>)) {
                        to(Self::ROWS, &[$(&self.$field),*]);
                    }
                }
            )*
        }
    };
}

/// Types used in the tables.
pub mod types {
    pub use bytes::Bytes;
    pub use uuid::Uuid;

    pub use super::{FieldSpec, Fields, Input, Struct, read_fields};
    pub use crate::messages::*;
    pub use crate::primitives::Decoded;
    pub use crate::text::StrBytes;
}

pub(crate) use {first_number, first_value, message};
