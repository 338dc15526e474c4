//! Serde adapter for a field that was added after recordings began to store its type.
//!
//! Older recordings have binary entries, which identify fields by position. There, such a field takes no bytes and has its
//! default value. Newer recordings store the type as JSON, which includes the field. Use it as
//! `#[serde(default, with = "json_only")]`.

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Writes the value, unless the format is binary.
pub fn serialize<T: Serialize, S: Serializer>(value: &T, serializer: S) -> Result<S::Ok, S::Error> {
    if serializer.is_human_readable() { value.serialize(serializer) } else { serializer.serialize_unit() }
}

/// Reads the value, or returns its default if the format is binary.
pub fn deserialize<'de, T, D>(deserializer: D) -> Result<T, D::Error>
where
    T: Default + Deserialize<'de>,
    D: Deserializer<'de>,
{
    if deserializer.is_human_readable() { T::deserialize(deserializer) } else { Ok(T::default()) }
}
