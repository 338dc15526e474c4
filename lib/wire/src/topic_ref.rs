//! Topic in a Produce or Fetch message: identified by name, or since KIP-516 by id.
//!
//! The version of the message determines which of the two is used.

use std::fmt;

use bytes::Bytes;

use crate::ids::TopicId;
use crate::message::{EncodeError, StrBytes};
use crate::primitives::{Decoded, Reader, Writer};
use crate::text::shared_text;

/// Reference to a topic.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TopicRef {
    /// By name.
    Name(StrBytes),
    /// By id.
    Id(TopicId),
}

impl TopicRef {
    pub(crate) fn decode(by_id: bool, frame: &Bytes, reader: &mut Reader<'_>) -> Decoded<Self> {
        if by_id {
            Ok(Self::Id(TopicId(reader.uuid()?)))
        } else {
            Ok(Self::Name(shared_text(frame, reader.string()?)))
        }
    }

    pub(crate) fn encode(
        &self,
        by_id: bool,
        version: (i16, i16),
        writer: &mut Writer,
    ) -> Result<(), EncodeError> {
        match self {
            Self::Id(id) if by_id => writer.uuid(id.0),
            Self::Name(name) if !by_id => writer.string(name),
            _ => {
                let (key, version) = version;
                let reason = format!("this version cannot identify a topic as {self}");
                return Err(EncodeError { key, version, reason });
            }
        }
        Ok(())
    }
}

impl fmt::Display for TopicRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Name(name) => write!(f, "topic \"{name}\""),
            Self::Id(id) => write!(f, "topic id {id}"),
        }
    }
}
