//! Newtypes for the numbers and ids of Kafka's protocol, so that they cannot be mixed up.
//!
//! Special values of the protocol, such as -1 for "none", are represented by `Option`.

use std::cmp::Ordering;
use std::fmt;
use std::ops::{Add, AddAssign, Sub};

use serde::{Deserialize, Serialize};
pub use uuid::Uuid;

macro_rules! number {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(transparent)]
        pub struct $name(pub $inner);

        impl $name {
            /// Converts a number of the protocol, where a negative value means "none".
            pub fn from_wire(value: $inner) -> Option<Self> {
                (value >= 0).then_some(Self(value))
            }

            /// Converts an optional value to a number of the protocol, with -1 for "none".
            pub fn to_wire(value: Option<Self>) -> $inner {
                value.map_or(-1, |v| v.0)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(&self.0, f)
            }
        }

        impl From<$inner> for $name {
            fn from(value: $inner) -> Self {
                Self(value)
            }
        }
    };
}

number! {
    /// Id of a broker or controller (`node.id`).
    NodeId(i32)
}
number! {
    /// Index of a partition in its topic, starting at 0.
    PartitionId(i32)
}
number! {
    /// Epoch of the leader of a partition, or of the metadata quorum.
    LeaderEpoch(i32)
}
number! {
    /// Position of a record in a log. An end offset is exclusive unless the name contains "last".
    Offset(i64)
}
number! {
    /// Id of an idempotent or transactional producer (KIP-98).
    ProducerId(i64)
}
number! {
    /// Epoch of a broker registration: the metadata offset at which the broker was registered.
    BrokerEpoch(i64)
}

impl Offset {
    /// Start of a new log.
    pub const ZERO: Self = Self(0);
}

impl Add<i64> for Offset {
    type Output = Self;
    fn add(self, records: i64) -> Self {
        Self(self.0 + records)
    }
}

impl AddAssign<i64> for Offset {
    fn add_assign(&mut self, records: i64) {
        self.0 += records;
    }
}

impl Sub for Offset {
    type Output = i64;
    fn sub(self, earlier: Self) -> i64 {
        self.0 - earlier.0
    }
}

impl Sub<i64> for Offset {
    type Output = Self;
    fn sub(self, records: i64) -> Self {
        Self(self.0 - records)
    }
}

impl LeaderEpoch {
    /// Returns the next epoch.
    pub fn next(self) -> Self {
        Self(self.0 + 1)
    }
}

/// Id of a topic. A new topic with the same name gets another id (KIP-516).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct TopicId(pub Uuid);

impl Ord for TopicId {
    /// Gives the order of the bytes. Brokers search by id all the time, and numbers are compared much faster.
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        u128::from_be_bytes(*self.0.as_bytes()).cmp(&u128::from_be_bytes(*other.0.as_bytes()))
    }
}

impl PartialOrd for TopicId {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl TopicId {
    /// Special value for "no id", used where a topic is identified by its name.
    pub const ZERO: Self = Self(Uuid::nil());
    /// Id of `__cluster_metadata` (Kafka: `Uuid.METADATA_TOPIC_ID`).
    pub const METADATA: Self = Self(Uuid::from_u128(1));

    /// Returns true if this is the special value for "no id".
    pub fn is_zero(self) -> bool {
        self.0.is_nil()
    }
}

impl fmt::Display for TopicId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&uuid_text(self.0))
    }
}

/// Id of a log directory (KIP-858).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DirectoryId(pub Uuid);

impl DirectoryId {
    /// Special value from the time before directories had ids.
    pub const MIGRATING: Self = Self(Uuid::from_u128(0));
    /// Special value if the controller does not know the directory yet.
    pub const UNASSIGNED: Self = Self(Uuid::from_u128(1));
    /// Special value if the directory of the replica no longer exists.
    pub const LOST: Self = Self(Uuid::from_u128(2));

    /// Returns true for the first hundred ids, which are reserved and never generated.
    pub fn is_reserved(self) -> bool {
        self.0.as_u128() < 100
    }
}

impl fmt::Display for DirectoryId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&uuid_text(self.0))
    }
}

const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

/// Formats a uuid like Kafka: URL-safe base64 of its 16 bytes without padding, 22 characters.
pub fn uuid_text(id: Uuid) -> String {
    let value = id.as_u128();
    // 22 digits of 6 bits are 132 bits, so the last digit contains two bits of the uuid and four zero bits.
    (0..22)
        .map(|digit| {
            let bits = if digit < 21 { value >> (122 - 6 * digit) } else { value << 4 };
            char::from(ALPHABET[(bits & 63) as usize])
        })
        .collect()
}

/// Parses the format of [`uuid_text`]. Returns `None` for invalid text.
pub fn parse_uuid_text(text: &str) -> Option<Uuid> {
    if text.len() != 22 {
        return None;
    }
    let mut value = 0u128;
    for (digit, byte) in text.bytes().enumerate() {
        let bits = ALPHABET.iter().position(|a| *a == byte)? as u128;
        if digit < 21 {
            value = value << 6 | bits;
        } else {
            if bits & 15 != 0 {
                return None;
            }
            value = value << 2 | bits >> 4;
        }
    }
    Some(Uuid::from_u128(value))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uuid_text_matches_kafkas_reserved_ids() {
        assert_eq!(uuid_text(DirectoryId::MIGRATING.0), "AAAAAAAAAAAAAAAAAAAAAA");
        assert_eq!(uuid_text(DirectoryId::UNASSIGNED.0), "AAAAAAAAAAAAAAAAAAAAAQ");
        assert_eq!(uuid_text(DirectoryId::LOST.0), "AAAAAAAAAAAAAAAAAAAAAg");
    }

    #[test]
    fn uuid_text_can_be_parsed_again() {
        for seed in 0..200u128 {
            let id = Uuid::from_u128(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835));
            assert_eq!(parse_uuid_text(&uuid_text(id)), Some(id));
        }
    }

    #[test]
    fn malformed_uuid_text_is_rejected() {
        for text in
            ["", "short", "AAAAAAAAAAAAAAAAAAAAA!", "AAAAAAAAAAAAAAAAAAAAAB", "AAAAAAAAAAAAAAAAAAAAAAA"]
        {
            assert_eq!(parse_uuid_text(text), None, "{text}");
        }
    }
}
