//! Common format of the records of all coordinators, and the macro that declares them.
//!
//! A key is an int16 type id and a plain struct. A value is an int16 version and a struct in the encoding of that
//! version. A null value is a tombstone. The modules for the three internal topics contain the tables.

use crate::primitives::{DecodeError, Decoded, Reader, Writer};

use super::schema::Field;

/// Encoded key and value of a record. A missing value is a tombstone.
pub type KeyValue = (Vec<u8>, Option<Vec<u8>>);

/// Versions of a value: the highest one, and the first flexible one (higher than `last` if there is none).
#[derive(Clone, Copy, Debug)]
pub(crate) struct ValueVersions {
    pub last: i16,
    pub flexible: i16,
}

pub(crate) fn encode_key(type_id: i16, key: &impl Field) -> Vec<u8> {
    let mut writer = Writer::with_capacity(64, false);
    writer.i16(type_id);
    key.write(&mut writer, 0);
    writer.into_vec()
}

pub(crate) fn encode_value(value: &impl Field, version: i16, versions: ValueVersions) -> Vec<u8> {
    let mut writer = Writer::with_capacity(64, false);
    writer.i16(version);
    writer.set_flexible(version >= versions.flexible);
    value.write(&mut writer, version);
    writer.into_vec()
}

pub(crate) fn decode_key<T: Field>(mut reader: Reader<'_>) -> Decoded<T> {
    let key = T::read(&mut reader, 0)?;
    reader.finish()?;
    Ok(key)
}

pub(crate) fn decode_value<T: Field>(value: &[u8], versions: ValueVersions) -> Decoded<T> {
    let mut reader = Reader::new(value, false);
    let version = reader.i16()?;
    if !(0..=versions.last).contains(&version) {
        return Err(DecodeError::Value {
            at: reader.position(),
            what: "version of a coordinator record",
            value: version.into(),
        });
    }
    reader.set_flexible(version >= versions.flexible);
    let record = T::read(&mut reader, version)?;
    reader.finish()?;
    Ok(record)
}

/// Declares the enum of a topic's records from a table of type id, variant, key, value and value versions.
macro_rules! coordinator_records {
    (
        $(#[$enum_meta:meta])*
        enum $name:ident {
            $(
                $(#[$meta:meta])*
                $id:literal $variant:ident($key:ident, $value:ident) 0..=$last:literal, flexible $flexible:literal;
            )*
        }
    ) => {
        $(#[$enum_meta])*
        #[derive(Clone, Debug, PartialEq)]
        pub enum $name {
            $( $(#[$meta])* $variant($key, Option<$value>), )*
        }

        impl $name {
            /// Returns the type id in the record's key.
            pub fn type_id(&self) -> i16 {
                match self { $( Self::$variant(..) => $id, )* }
            }

            /// Returns the name of the record type.
            pub fn name(&self) -> &'static str {
                match self { $( Self::$variant(..) => stringify!($variant), )* }
            }

            /// Returns key and value as trees for display. A missing value is a tombstone.
            pub fn show(&self) -> (DisplayValue, DisplayValue) {
                match self { $( Self::$variant(key, value) => (key.show(), value.show()), )* }
            }

            /// Returns true if the record deletes its key.
            pub fn is_tombstone(&self) -> bool {
                match self { $( Self::$variant(_, value) => value.is_none(), )* }
            }

            /// Encodes key and value, the value in the given version.
            ///
            /// Fields that the version does not have are left out.
            pub fn encode_at(&self, version: i16) -> KeyValue {
                match self {
                    $( Self::$variant(key, value) => (
                        coordinator::encode_key($id, key),
                        value.as_ref().map(|value| coordinator::encode_value(
                            value,
                            version,
                            ValueVersions { last: $last, flexible: $flexible },
                        )),
                    ), )*
                }
            }

            /// Decodes a record. Returns `None` for an unknown type, which readers should skip.
            ///
            /// # Errors
            /// Fails if key or value is malformed or followed by other bytes, or if the version of the value is
            /// unknown.
            pub fn decode(key: &[u8], value: Option<&[u8]>) -> Decoded<Option<Self>> {
                let mut reader = Reader::new(key, false);
                match reader.i16()? {
                    $( $id => {
                        let key = coordinator::decode_key(reader)?;
                        let versions = ValueVersions { last: $last, flexible: $flexible };
                        let value = value.map(|value| coordinator::decode_value(value, versions)).transpose()?;
                        Ok(Some(Self::$variant(key, value)))
                    } )*
                    _ => Ok(None),
                }
            }

            /// Returns one record of every type with default key and value, ordered by type id.
            pub fn one_of_each() -> Vec<Self> {
                vec![ $( Self::$variant($key::default(), Some($value::default())), )* ]
            }
        }
    };
}

pub(crate) use coordinator_records;
