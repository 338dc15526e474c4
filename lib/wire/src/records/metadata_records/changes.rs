//! Fields of metadata records whose numbers represent states or changes.

use crate::ids::NodeId;
use crate::primitives::{Decoded, Reader, Writer};
use crate::records::display_value::{DisplayValue, ToDisplayValue};
use crate::records::schema::{Field, Nullable};

use super::value_error;

/// State of a leader after an unclean election (KIP-704).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum LeaderRecoveryState {
    /// The leader came from the ISR or has recovered, so it has all committed records.
    #[default]
    Recovered,
    /// The leader came from an unclean election and has not recovered yet.
    Recovering,
}

impl ToDisplayValue for LeaderRecoveryState {
    fn show(&self) -> DisplayValue {
        DisplayValue::Text(
            match self {
                Self::Recovered => "recovered",
                Self::Recovering => "recovering",
            }
            .to_owned(),
        )
    }
}

impl Field for LeaderRecoveryState {
    fn read(reader: &mut Reader<'_>, version: i16) -> Decoded<Self> {
        Self::read_nullable(reader, version)?.ok_or_else(|| value_error(reader, "leader recovery state", -1))
    }

    fn write(&self, writer: &mut Writer, version: i16) {
        Self::write_nullable(Some(self), writer, version);
    }
}

impl Nullable for LeaderRecoveryState {
    fn read_nullable(reader: &mut Reader<'_>, _: i16) -> Decoded<Option<Self>> {
        match reader.i8()? {
            -1 => Ok(None),
            0 => Ok(Some(Self::Recovered)),
            1 => Ok(Some(Self::Recovering)),
            other => Err(value_error(reader, "leader recovery state", other)),
        }
    }

    fn write_nullable(value: Option<&Self>, writer: &mut Writer, _: i16) {
        writer.i8(match value {
            None => -1,
            Some(Self::Recovered) => 0,
            Some(Self::Recovering) => 1,
        });
    }
}

/// Change of the leader in a [`PartitionChangeRecord`](super::PartitionChangeRecord).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LeaderChange {
    /// Leader and leader epoch stay unchanged (-2 in the record).
    #[default]
    Keep,
    /// The partition no longer has a leader (-1 in the record).
    Clear,
    /// New leader. It can be the same broker as before.
    Set(NodeId),
}

impl ToDisplayValue for LeaderChange {
    fn show(&self) -> DisplayValue {
        match self {
            Self::Keep => DisplayValue::Null,
            Self::Clear => DisplayValue::Text("none".to_owned()),
            Self::Set(leader) => leader.show(),
        }
    }
}

impl Field for LeaderChange {
    fn read(reader: &mut Reader<'_>, _: i16) -> Decoded<Self> {
        match reader.i32()? {
            -2 => Ok(Self::Keep),
            -1 => Ok(Self::Clear),
            id if id >= 0 => Ok(Self::Set(NodeId(id))),
            other => Err(value_error(reader, "leader of a partition change", other)),
        }
    }

    fn write(&self, writer: &mut Writer, _: i16) {
        writer.i32(match self {
            Self::Keep => -2,
            Self::Clear => -1,
            Self::Set(leader) => leader.0,
        });
    }
}

/// Change of the fencing state in a [`BrokerRegistrationChangeRecord`](super::BrokerRegistrationChangeRecord).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FencedChange {
    /// No change (0 in the record).
    #[default]
    Keep,
    /// The broker is fenced (1).
    Fence,
    /// The broker is unfenced (-1).
    Unfence,
}

impl ToDisplayValue for FencedChange {
    fn show(&self) -> DisplayValue {
        match self {
            Self::Keep => DisplayValue::Null,
            Self::Fence => DisplayValue::Bool(true),
            Self::Unfence => DisplayValue::Bool(false),
        }
    }
}

impl Field for FencedChange {
    fn read(reader: &mut Reader<'_>, _: i16) -> Decoded<Self> {
        match reader.i8()? {
            0 => Ok(Self::Keep),
            1 => Ok(Self::Fence),
            -1 => Ok(Self::Unfence),
            other => Err(value_error(reader, "fencing change", other)),
        }
    }

    fn write(&self, writer: &mut Writer, _: i16) {
        writer.i8(match self {
            Self::Keep => 0,
            Self::Fence => 1,
            Self::Unfence => -1,
        });
    }
}
