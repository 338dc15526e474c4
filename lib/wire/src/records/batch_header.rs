//! Header of a record batch (magic 2), and the errors of reading a batch.
//!
//! ```text
//!  0 base offset          8     23 last offset delta  4     51 producer epoch  2
//!  8 length after this    4     27 base timestamp     8     53 base sequence   4
//! 12 partition leader     4     35 max timestamp      8     57 record count    4
//! 16 magic (2)            1     43 producer id        8     61 records, maybe compressed
//! 17 CRC-32C of 21..      4
//! 21 attributes           2
//! ```

use crate::ids::{LeaderEpoch, Offset, ProducerId};
use crate::primitives::{DecodeError, Decoded, Reader};

use super::compression::{Codec, CompressionError};

/// Size of the batch header.
pub const HEADER_BYTES: usize = 61;
/// Position after the length field. The length counts the bytes from here on.
pub const LENGTH_END: usize = 12;
/// Version of the batch format. No other version is written.
pub const MAGIC: i8 = 2;

pub(super) const LEADER_EPOCH_AT: usize = 12;
pub(super) const MAGIC_AT: usize = 16;
pub(super) const CRC_AT: usize = 17;
pub(super) const ATTRIBUTES_AT: usize = 21;
pub(super) const MAX_TIMESTAMP_AT: usize = 35;
pub(super) const PRODUCER_AT: usize = 43;

/// Error in a record batch.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BatchError {
    /// The data ends inside the batch.
    #[error("record batch of {needed} bytes ends after {available}")]
    Truncated {
        /// Size of the batch, or of its header if the size is unknown.
        needed: usize,
        /// Number of available bytes.
        available: usize,
    },
    /// The format is unknown, or is an old one where only format 2 is valid.
    #[error("record batch has the unsupported magic {0}")]
    Magic(i8),
    /// A field of the header has an impossible value.
    #[error("record batch has {what} {value}")]
    Header {
        /// Description of the field.
        what: &'static str,
        /// Value of the field.
        value: i64,
    },
    /// The checksum does not match.
    #[error("record batch at offset {base_offset} has crc {computed:08x}, its header says {stored:08x}")]
    Crc {
        /// Base offset of the batch.
        base_offset: Offset,
        /// Checksum in the header.
        stored: u32,
        /// Checksum of the data.
        computed: u32,
    },
    /// The records cannot be decompressed, or exceed the size limit.
    #[error("records of the batch cannot be decompressed")]
    Compression(#[from] CompressionError),
    /// A record is malformed.
    #[error("record {index} of the batch is malformed")]
    Record {
        /// Index of the record in the batch, from 0.
        index: i32,
        /// Error in the record.
        source: DecodeError,
    },
    /// There are bytes after the last record.
    #[error("{0} bytes are left after the last record of the batch")]
    Trailing(usize),
}

/// Meaning of the timestamps in a batch (Kafka: `message.timestamp.type`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TimestampType {
    /// Time at which the producer created the record.
    #[default]
    CreateTime,
    /// Time at which the leader appended the batch. The max timestamp applies to all records of the batch.
    LogAppendTime,
}

/// Flags of a batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Attributes(pub i16);

impl Attributes {
    const LOG_APPEND_TIME: i16 = 1 << 3;
    const TRANSACTIONAL: i16 = 1 << 4;
    const CONTROL: i16 = 1 << 5;
    const DELETE_HORIZON: i16 = 1 << 6;

    /// Returns the compression codec of the records.
    ///
    /// # Errors
    /// Fails with [`CompressionError::Unknown`] for the numbers 5 to 7.
    pub fn codec(self) -> Result<Codec, CompressionError> {
        Codec::from_number((self.0 & 7) as u8)
    }

    /// Returns the meaning of the timestamps.
    pub fn timestamp_type(self) -> TimestampType {
        if self.0 & Self::LOG_APPEND_TIME == 0 {
            TimestampType::CreateTime
        } else {
            TimestampType::LogAppendTime
        }
    }

    /// Returns true if the batch is part of a transaction.
    pub fn is_transactional(self) -> bool {
        self.0 & Self::TRANSACTIONAL != 0
    }

    /// Returns true if the batch contains control records.
    pub fn is_control(self) -> bool {
        self.0 & Self::CONTROL != 0
    }

    /// Returns true if the base timestamp is the time from which tombstones may be removed (KIP-534).
    pub fn has_delete_horizon(self) -> bool {
        self.0 & Self::DELETE_HORIZON != 0
    }

    pub(super) fn with_codec(self, codec: Codec) -> Self {
        Self(self.0 & !7 | i16::from(codec.number()))
    }

    pub(super) fn with_timestamp_type(self, timestamp_type: TimestampType) -> Self {
        match timestamp_type {
            TimestampType::CreateTime => Self(self.0 & !Self::LOG_APPEND_TIME),
            TimestampType::LogAppendTime => Self(self.0 | Self::LOG_APPEND_TIME),
        }
    }

    pub(super) fn with_delete_horizon(self) -> Self {
        Self(self.0 | Self::DELETE_HORIZON)
    }

    pub(super) fn without_delete_horizon(self) -> Self {
        Self(self.0 & !Self::DELETE_HORIZON)
    }

    pub(super) fn transactional(self) -> Self {
        Self(self.0 | Self::TRANSACTIONAL)
    }

    pub(super) fn without_transaction(self) -> Self {
        Self(self.0 & !Self::TRANSACTIONAL)
    }

    pub(super) fn control(self) -> Self {
        Self(self.0 | Self::CONTROL)
    }
}

/// Parsed header of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchHeader {
    /// Offset of the first record. Compaction may have removed that record.
    pub base_offset: Offset,
    /// Size of the whole batch in bytes, including the header.
    pub size: usize,
    /// Epoch of the leader that appended the batch. Absent in batches from producers.
    pub partition_leader_epoch: Option<LeaderEpoch>,
    /// CRC-32C in the header.
    pub crc: u32,
    /// Flags.
    pub attributes: Attributes,
    /// Offset of the last record minus the base offset.
    pub last_offset_delta: i32,
    /// Milliseconds since 1970 that the timestamp deltas of the records are relative to.
    pub base_timestamp: i64,
    /// Largest timestamp of the records, milliseconds since 1970.
    pub max_timestamp: i64,
    /// Id of the idempotent or transactional producer.
    pub producer_id: Option<ProducerId>,
    /// Epoch of the producer; -1 if there is none.
    pub producer_epoch: i16,
    /// Sequence number of the first record. Absent in control batches and in offset commits of coordinators.
    pub base_sequence: Option<i32>,
    /// Number of records. Can be 0 after compaction.
    pub count: i32,
}

impl BatchHeader {
    /// Parses the header at the start of `bytes`. The records themselves may be missing.
    ///
    /// # Errors
    /// Fails if there are fewer than 61 bytes, the magic is not 2, or the length, an offset, a delta or the count is
    /// impossible.
    pub fn parse(bytes: &[u8]) -> Result<Self, BatchError> {
        Self::parse_unchecked(bytes)?.check()
    }

    /// Like [`Self::parse`], but accepts impossible values. Kafka looks at the producer of a batch before it rejects them.
    ///
    /// # Errors
    /// Fails if there are fewer than 61 bytes, or the magic is not 2.
    pub fn parse_unchecked(bytes: &[u8]) -> Result<Self, BatchError> {
        let Some(header) = bytes.first_chunk::<HEADER_BYTES>() else {
            return Err(BatchError::Truncated { needed: HEADER_BYTES, available: bytes.len() });
        };
        let magic = header[MAGIC_AT].cast_signed();
        if magic != MAGIC {
            return Err(BatchError::Magic(magic));
        }
        Ok(Self::read(header).expect("the fields take 61 bytes"))
    }

    fn read(header: &[u8; HEADER_BYTES]) -> Decoded<Self> {
        let mut reader = Reader::new(header, false);
        let base_offset = Offset(reader.i64()?);
        let length = reader.i32()?;
        let partition_leader_epoch = LeaderEpoch::from_wire(reader.i32()?);
        reader.i8()?;
        Ok(Self {
            base_offset,
            // A negative length becomes 0, which `check` rejects.
            size: usize::try_from(length).map_or(0, |length| length.saturating_add(LENGTH_END)),
            partition_leader_epoch,
            crc: reader.u32()?,
            attributes: Attributes(reader.i16()?),
            last_offset_delta: reader.i32()?,
            base_timestamp: reader.i64()?,
            max_timestamp: reader.i64()?,
            producer_id: ProducerId::from_wire(reader.i64()?),
            producer_epoch: reader.i16()?,
            base_sequence: Some(reader.i32()?).filter(|sequence| *sequence >= 0),
            count: reader.i32()?,
        })
    }

    fn check(self) -> Result<Self, BatchError> {
        let wrong = |what, value| Err(BatchError::Header { what, value });
        if self.size < HEADER_BYTES {
            return wrong("size", self.size as i64);
        }
        if self.last_offset_delta < 0 {
            return wrong("last offset delta", self.last_offset_delta.into());
        }
        let last_possible = i64::MAX - 1 - i64::from(self.last_offset_delta);
        if !(0..=last_possible).contains(&self.base_offset.0) {
            return wrong("base offset", self.base_offset.0);
        }
        if self.count < 0 {
            return wrong("record count", self.count.into());
        }
        Ok(self)
    }

    /// Returns the offset of the last record.
    pub fn last_offset(&self) -> Offset {
        self.base_offset + i64::from(self.last_offset_delta)
    }

    /// Returns the offset after the last record.
    pub fn next_offset(&self) -> Offset {
        self.last_offset() + 1
    }

    /// Returns the time from which compaction may remove the tombstones and transaction markers of the batch (KIP-534).
    pub fn delete_horizon_ms(&self) -> Option<i64> {
        self.attributes.has_delete_horizon().then_some(self.base_timestamp)
    }

    /// Returns the sequence number of the last record. Sequence numbers continue with 0 after 2147483647.
    pub fn last_sequence(&self) -> Option<i32> {
        self.base_sequence.map(|first| first.wrapping_add(self.last_offset_delta) & i32::MAX)
    }
}
