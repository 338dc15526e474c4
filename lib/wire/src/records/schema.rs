//! Table notation for the schemas of Kafka's internal records, and the code that it expands to.
//!
//! Each row is a field: name, type, default, the versions that have it, and its tag. The type defines the encoding
//! ([`Field`]), and the row defines when and where the field is written.
//!
//! Unknown tagged fields are skipped. Fields that the version does not have, and tagged fields with their default
//! value, are left out, as in Kafka's generated classes.

use bytes::Bytes;

use crate::ids::{
    BrokerEpoch, DirectoryId, LeaderEpoch, NodeId, Offset, PartitionId, ProducerId, TopicId, Uuid,
};
use crate::primitives::{Decoded, Reader, Tags, Writer};

/// Type of a field in a record table. The reader or writer selects the encoding (plain or compact).
pub(crate) trait Field: Sized {
    fn read(reader: &mut Reader<'_>, version: i16) -> Decoded<Self>;
    fn write(&self, writer: &mut Writer, version: i16);

    /// Writes the content of a tagged field. Only null structs are encoded differently from untagged fields.
    fn write_tagged(&self, writer: &mut Writer, version: i16) {
        self.write(writer, version);
    }
}

/// Type whose absence is encoded as null or as a negative number.
pub(crate) trait Nullable: Sized {
    fn read_nullable(reader: &mut Reader<'_>, version: i16) -> Decoded<Option<Self>>;
    fn write_nullable(value: Option<&Self>, writer: &mut Writer, version: i16);

    fn write_nullable_tagged(value: Option<&Self>, writer: &mut Writer, version: i16) {
        Self::write_nullable(value, writer, version);
    }
}

impl<T: Nullable> Field for Option<T> {
    fn read(reader: &mut Reader<'_>, version: i16) -> Decoded<Self> {
        T::read_nullable(reader, version)
    }

    fn write(&self, writer: &mut Writer, version: i16) {
        T::write_nullable(self.as_ref(), writer, version);
    }

    fn write_tagged(&self, writer: &mut Writer, version: i16) {
        T::write_nullable_tagged(self.as_ref(), writer, version);
    }
}

/// Versions and tag of a field.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FieldSpec {
    since: i16,
    until: i16,
    tag: Option<u32>,
    always: bool,
}

impl FieldSpec {
    pub(crate) const fn new() -> Self {
        Self { since: 0, until: i16::MAX, tag: None, always: false }
    }

    pub(crate) const fn since(self, version: i16) -> Self {
        Self { since: version, ..self }
    }

    /// Sets the last version that has the field.
    pub(crate) const fn until(self, version: i16) -> Self {
        Self { until: version, ..self }
    }

    pub(crate) const fn tag(self, tag: u32) -> Self {
        Self { tag: Some(tag), ..self }
    }

    /// Writes the tagged field even if it has its default value.
    pub(crate) const fn always(self) -> Self {
        Self { always: true, ..self }
    }

    pub(crate) const fn is_always(self) -> bool {
        self.always
    }

    /// Returns true if the field is an untagged field of a version.
    pub(crate) const fn is_regular_in(self, version: i16) -> bool {
        self.tag.is_none() && self.since <= version && version <= self.until
    }

    /// Returns the tag of the field in a version, if it has one.
    pub(crate) const fn tag_in(self, version: i16) -> Option<u32> {
        if self.since <= version && version <= self.until { self.tag } else { None }
    }
}

/// Declares structs with their encoding, from tables of fields.
///
/// A row is `name: Type = default, since N, until N, tag N always;`. Everything after the type is optional.
macro_rules! structs {
    ($(
        $(#[$meta:meta])*
        struct $name:ident {
            $(
                $(#[$field_meta:meta])*
                $field:ident : $type:ty $(= $default:expr)?
                $(, since $since:literal)? $(, until $until:literal)? $(, tag $tag:literal $($always:ident)?)? ;
            )*
        }
    )*) => {$(
        $(#[$meta])*
        #[derive(Clone, Debug, PartialEq)]
        pub struct $name {
            $( $(#[$field_meta])* pub $field: $type, )*
        }

        impl Default for $name {
            fn default() -> Self {
                Self { $( $field: $crate::records::schema::or_default!($($default)?), )* }
            }
        }

        impl $crate::records::display_value::ToDisplayValue for $name {
            fn show(&self) -> $crate::records::display_value::DisplayValue {
                $crate::records::display_value::DisplayValue::Struct(vec![
                    $( (stringify!($field), $crate::records::display_value::ToDisplayValue::show(&self.$field)), )*
                ])
            }
        }

        impl $crate::records::schema::Field for $name {
            fn read(
                reader: &mut $crate::primitives::Reader<'_>,
                version: i16,
            ) -> $crate::primitives::Decoded<Self> {
                let mut read = Self::default();
                let value = &mut read;
                $({
                    let row = const {
                        $crate::records::schema::row!($(since $since)? $(until $until)? $(tag $tag $($always)?)?)
                    };
                    if row.is_regular_in(version) {
                        value.$field = $crate::records::schema::Field::read(reader, version)?;
                    }
                })*
                reader.tags(|tag, field| {
                    $({
                        let row = const {
                            $crate::records::schema::row!($(since $since)? $(until $until)? $(tag $tag $($always)?)?)
                        };
                        if row.tag_in(version) == Some(tag) {
                            value.$field = $crate::records::schema::Field::read(field, version)?;
                            return Ok(true);
                        }
                    })*
                    // Prevents warnings for structs without fields.
                    let _ = (tag, field, version, &value);
                    Ok(false)
                })?;
                Ok(read)
            }

            fn write(&self, writer: &mut $crate::primitives::Writer, version: i16) {
                let mut tagged: Vec<(u32, Vec<u8>)> = Vec::new();
                $({
                    let row = const {
                        $crate::records::schema::row!($(since $since)? $(until $until)? $(tag $tag $($always)?)?)
                    };
                    if row.is_regular_in(version) {
                        $crate::records::schema::Field::write(&self.$field, writer, version);
                    } else if let Some(tag) = row.tag_in(version) {
                        let default: $type = $crate::records::schema::or_default!($($default)?);
                        if row.is_always() || self.$field != default {
                            let mut field = $crate::primitives::Writer::new(true);
                            $crate::records::schema::Field::write_tagged(&self.$field, &mut field, version);
                            tagged.push((tag, field.into_vec()));
                        }
                    }
                })*
                let _ = version;
                $crate::records::schema::write_tags(writer, &mut tagged);
            }
        }

        impl $crate::records::schema::Nullable for $name {
            fn read_nullable(
                reader: &mut $crate::primitives::Reader<'_>,
                version: i16,
            ) -> $crate::primitives::Decoded<Option<Self>> {
                // Null is -1, but 0 in a tagged field.
                match reader.i8()? {
                    ..=0 => Ok(None),
                    _ => $crate::records::schema::Field::read(reader, version).map(Some),
                }
            }

            fn write_nullable(
                value: Option<&Self>,
                writer: &mut $crate::primitives::Writer,
                version: i16,
            ) {
                writer.nullable_struct(value, |writer, value| {
                    $crate::records::schema::Field::write(value, writer, version);
                });
            }

            fn write_nullable_tagged(
                value: Option<&Self>,
                writer: &mut $crate::primitives::Writer,
                version: i16,
            ) {
                match value {
                    None => writer.i8(0),
                    value => Self::write_nullable(value, writer, version),
                }
            }
        }
    )*};
}

/// Returns the default in the table, or the default of the type if there is none.
macro_rules! or_default {
    () => {
        Default::default()
    };
    ($default:expr) => {
        $default
    };
}

/// Returns versions and tag of a row as a constant.
macro_rules! row {
    ($(since $since:literal)? $(until $until:literal)? $(tag $tag:literal $($always:ident)?)?) => {
        $crate::records::schema::FieldSpec::new() $(.since($since))? $(.until($until))? $(.tag($tag) $(.$always())?)?
    };
}

pub(crate) use {or_default, row, structs};

/// Writes the tagged fields at the end of a struct, ordered by tag, whatever their order in the table.
pub(crate) fn write_tags(writer: &mut Writer, fields: &mut [(u32, Vec<u8>)]) {
    fields.sort_by_key(|(tag, _)| *tag);
    let mut tags = Tags::default();
    for (tag, bytes) in fields {
        tags.add(*tag, |field| field.raw(bytes));
    }
    writer.tags(tags);
}

/// Implements [`Field`] for numbers with the methods of the reader and writer.
macro_rules! number_fields {
    ($($type:ty => $method:ident;)*) => {$(
        impl Field for $type {
            fn read(reader: &mut Reader<'_>, _: i16) -> Decoded<Self> {
                reader.$method()
            }

            fn write(&self, writer: &mut Writer, _: i16) {
                writer.$method(*self);
            }
        }
    )*};
}

number_fields! {
    bool => bool;
    i8 => i8;
    i16 => i16;
    u16 => u16;
    i32 => i32;
    i64 => i64;
    f64 => f64;
    Uuid => uuid;
}

/// Implements [`Field`] for newtypes, which are encoded like the type that they contain.
macro_rules! wrapper_fields {
    ($($type:ident)*) => {$(
        impl Field for $type {
            fn read(reader: &mut Reader<'_>, version: i16) -> Decoded<Self> {
                Field::read(reader, version).map($type)
            }

            fn write(&self, writer: &mut Writer, version: i16) {
                self.0.write(writer, version);
            }
        }
    )*};
}

/// Implements [`Nullable`] for numbers whose absence is encoded as -1.
macro_rules! sentinel_fields {
    ($($type:ident)*) => {$(
        impl Nullable for $type {
            fn read_nullable(reader: &mut Reader<'_>, version: i16) -> Decoded<Option<Self>> {
                Field::read(reader, version).map($type::from_wire)
            }

            fn write_nullable(value: Option<&Self>, writer: &mut Writer, version: i16) {
                $type::to_wire(value.copied()).write(writer, version);
            }
        }
    )*};
}

wrapper_fields!(NodeId PartitionId LeaderEpoch Offset ProducerId BrokerEpoch TopicId DirectoryId);
sentinel_fields!(NodeId LeaderEpoch Offset ProducerId BrokerEpoch);

/// Timestamps, whose absence is encoded as -1.
impl Nullable for i64 {
    fn read_nullable(reader: &mut Reader<'_>, _: i16) -> Decoded<Option<Self>> {
        Ok(Some(reader.i64()?).filter(|value| *value >= 0))
    }

    fn write_nullable(value: Option<&Self>, writer: &mut Writer, _: i16) {
        writer.i64(value.copied().unwrap_or(-1));
    }
}

/// Topic ids, whose absence is encoded as zero.
impl Nullable for TopicId {
    fn read_nullable(reader: &mut Reader<'_>, version: i16) -> Decoded<Option<Self>> {
        Ok(Some(Self::read(reader, version)?).filter(|id| !id.is_zero()))
    }

    fn write_nullable(value: Option<&Self>, writer: &mut Writer, version: i16) {
        value.copied().unwrap_or(Self::ZERO).write(writer, version);
    }
}

impl Field for String {
    fn read(reader: &mut Reader<'_>, _: i16) -> Decoded<Self> {
        reader.string().map(str::to_owned)
    }

    fn write(&self, writer: &mut Writer, _: i16) {
        writer.string(self);
    }
}

impl Nullable for String {
    fn read_nullable(reader: &mut Reader<'_>, _: i16) -> Decoded<Option<Self>> {
        Ok(reader.nullable_string()?.map(str::to_owned))
    }

    fn write_nullable(value: Option<&Self>, writer: &mut Writer, _: i16) {
        writer.nullable_string(value.map(String::as_str));
    }
}

impl Field for Bytes {
    fn read(reader: &mut Reader<'_>, _: i16) -> Decoded<Self> {
        reader.bytes().map(Self::copy_from_slice)
    }

    fn write(&self, writer: &mut Writer, _: i16) {
        writer.bytes(self);
    }
}

impl<T: Field> Field for Vec<T> {
    fn read(reader: &mut Reader<'_>, version: i16) -> Decoded<Self> {
        reader.array(|reader| T::read(reader, version))
    }

    fn write(&self, writer: &mut Writer, version: i16) {
        writer.array(self, |writer, element| element.write(writer, version));
    }
}

impl<T: Field> Nullable for Vec<T> {
    fn read_nullable(reader: &mut Reader<'_>, version: i16) -> Decoded<Option<Self>> {
        reader.nullable_array(|reader| T::read(reader, version))
    }

    fn write_nullable(value: Option<&Self>, writer: &mut Writer, version: i16) {
        writer.nullable_array(value.map(Vec::as_slice), |writer, element| element.write(writer, version));
    }
}
