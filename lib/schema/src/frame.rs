//! The id of a schema in a record, in Confluent's formats: before the data, or in a header.
//!
//! Frames of Apicurio and AWS Glue are recognized only to explain why their schemas cannot be loaded.

use std::fmt;

use uuid::Uuid;

/// Header with the schema id of the key.
pub const KEY_HEADER: &str = "__key_schema_id";

/// Header with the schema id of the value.
pub const VALUE_HEADER: &str = "__value_schema_id";

const MAGIC_ID: u8 = 0;
const MAGIC_GUID: u8 = 1;

/// Identifier of a schema in a registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SchemaId {
    /// Number that the registry has assigned.
    Number(i32),
    /// Sum of the content, see [`guid`](crate::guid).
    Guid(Uuid),
}

impl SchemaId {
    /// Appends the magic byte and the id.
    pub(crate) fn write(self, out: &mut Vec<u8>) {
        match self {
            SchemaId::Number(id) => {
                out.push(MAGIC_ID);
                out.extend_from_slice(&id.to_be_bytes());
            }
            SchemaId::Guid(guid) => {
                out.push(MAGIC_GUID);
                out.extend_from_slice(guid.as_bytes());
            }
        }
    }

    /// Returns a key, value or header with this id instead of the one that it starts with.
    pub fn replace_in(self, bytes: &[u8]) -> Vec<u8> {
        let mut replaced = Vec::with_capacity(bytes.len());
        self.write(&mut replaced);
        replaced.extend_from_slice(Self::read(bytes).map_or(bytes, |(_, rest)| rest));
        replaced
    }

    fn read(bytes: &[u8]) -> Result<(SchemaId, &[u8]), FrameError> {
        let id = match bytes {
            [MAGIC_ID, rest @ ..] => {
                rest.split_first_chunk().map(|(id, rest)| (SchemaId::Number(i32::from_be_bytes(*id)), rest))
            }
            [MAGIC_GUID, rest @ ..] => {
                rest.split_first_chunk().map(|(id, rest)| (SchemaId::Guid(Uuid::from_bytes(*id)), rest))
            }
            [3, 0 | 5, rest @ ..] => {
                return Err(rest
                    .first_chunk()
                    .map_or(FrameError::Absent, |id| FrameError::Glue(Uuid::from_bytes(*id))));
            }
            _ => None,
        };
        match id {
            Some((SchemaId::Number(0), _)) => Err(FrameError::IdZero),
            Some((SchemaId::Number(..0), _)) | None => Err(FrameError::Absent),
            Some(found) => Ok(found),
        }
    }
}

impl fmt::Display for SchemaId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SchemaId::Number(id) => id.fmt(f),
            SchemaId::Guid(guid) => guid.fmt(f),
        }
    }
}

/// Reason why a key or value has no usable schema id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    /// The data does not start like a frame.
    #[error("the data does not start with a schema id")]
    Absent,
    /// The data starts with five zero bytes, and no registry assigns the id 0.
    #[error(
        "the data starts with schema id 0, so it is probably a plain number or has an 8-byte id of Apicurio 2"
    )]
    IdZero,
    /// The data starts like a frame of AWS Glue.
    #[error("the data has schema version {0} of AWS Glue, whose registry is not supported")]
    Glue(Uuid),
    /// The header exists, but holds no id.
    #[error("the header with the schema id is invalid")]
    InvalidHeader,
}

/// Key or value with the id of its schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Frame<'a> {
    /// Id of the schema that the data was written with.
    pub id: SchemaId,
    /// Bytes after the id in the header, which are Protobuf's message indexes. `None` if the id precedes the data.
    pub(crate) header_rest: Option<&'a [u8]>,
    /// Data without the id.
    pub(crate) data: &'a [u8],
}

impl<'a> Frame<'a> {
    /// Returns true if the id is in a header, and not before the data.
    pub fn is_in_header(&self) -> bool {
        self.header_rest.is_some()
    }

    /// Reads the id from `header`, the value of the last [`KEY_HEADER`] or [`VALUE_HEADER`], or else from the data.
    pub fn read(data: &'a [u8], header: Option<&'a [u8]>) -> Result<Frame<'a>, FrameError> {
        match header {
            Some(header) => {
                let (id, rest) = SchemaId::read(header).map_err(|_| FrameError::InvalidHeader)?;
                Ok(Frame { id, header_rest: Some(rest), data })
            }
            None => SchemaId::read(data).map(|(id, data)| Frame { id, header_rest: None, data }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn header_wins_over_the_prefix() {
        let data = [0, 0, 0, 0, 7, 42];
        let frame = Frame::read(&data, None).unwrap();
        assert_eq!((frame.id, frame.data), (SchemaId::Number(7), &[42][..]));

        let guid = SchemaId::Guid(Uuid::from_u128(9));
        let mut header = Vec::new();
        guid.write(&mut header);
        let frame = Frame::read(&data, Some(&header)).unwrap();
        assert_eq!((frame.id, frame.data), (guid, &data[..]));
        assert_eq!(Frame::read(&data, Some(b"7")), Err(FrameError::InvalidHeader));
    }

    #[test]
    fn other_data_is_not_taken_for_a_frame() {
        let error = |data: &[u8]| Frame::read(data, None).unwrap_err();
        for data in [&b""[..], b"text", &[0, 0, 0, 1], &[1; 16], &[0, 255, 0, 0, 1]] {
            assert_eq!(error(data), FrameError::Absent, "{data:?}");
        }
        assert_eq!(error(&5_i64.to_be_bytes()), FrameError::IdZero);
        assert_eq!(error(&[&[3, 5][..], &[0xff; 16]].concat()), FrameError::Glue(Uuid::max()));
    }
}
