//! Record batches (magic 2): parsing the header, iterating over the batches of a log, validation, and changes in place.
//!
//! ```text
//!  0 base offset          8     23 last offset delta  4     51 producer epoch  2
//!  8 length after this    4     27 base timestamp     8     53 base sequence   4
//! 12 partition leader     4     35 max timestamp      8     57 record count    4
//! 16 magic (2)            1     43 producer id        8     61 records, maybe compressed
//! 17 CRC-32C of 21..      4
//! 21 attributes           2
//! ```
//!
//! Clients can also read the formats 0 and 1 ([`Batches::of_any_format`]). The log decides if a batch may be appended.

use std::ops::Range;

use crate::ids::{LeaderEpoch, Offset, ProducerId};
use crate::primitives::{DecodeError, Decoded, Reader};

use super::compression::{Codec, CompressionError};
use super::legacy;

pub use super::batch_builder::{BatchBuilder, Header};
pub use super::record::{Headers, Limit, Payload, Record, Records};
pub use super::retained::{emptied, retain};

/// Size of the batch header.
pub const HEADER_BYTES: usize = 61;
/// Position after the length field. The length counts the bytes from here on.
pub const LENGTH_END: usize = 12;
/// Version of the batch format. No other version is written.
pub const MAGIC: i8 = 2;

const LEADER_EPOCH_AT: usize = 12;
pub(super) const MAGIC_AT: usize = 16;
const CRC_AT: usize = 17;
const ATTRIBUTES_AT: usize = 21;
const MAX_TIMESTAMP_AT: usize = 35;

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
        let Some(header) = bytes.first_chunk::<HEADER_BYTES>() else {
            return Err(BatchError::Truncated { needed: HEADER_BYTES, available: bytes.len() });
        };
        let magic = header[MAGIC_AT].cast_signed();
        if magic != MAGIC {
            return Err(BatchError::Magic(magic));
        }
        Self::read(header).expect("the fields take 61 bytes").check()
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

/// Complete batch, borrowed from the data that contains it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Batch<'a> {
    /// Parsed header.
    pub header: BatchHeader,
    bytes: &'a [u8],
    at: usize,
}

impl<'a> Batch<'a> {
    /// Parses the batch at the start of `bytes`. Other data may follow. The CRC is not checked.
    ///
    /// # Errors
    /// Fails like [`BatchHeader::parse`], or with [`BatchError::Truncated`] if the batch is not complete.
    pub fn parse(bytes: &'a [u8]) -> Result<Self, BatchError> {
        let header = BatchHeader::parse(bytes)?;
        match bytes.get(..header.size) {
            Some(bytes) => Ok(Self { header, bytes, at: 0 }),
            None => Err(BatchError::Truncated { needed: header.size, available: bytes.len() }),
        }
    }

    /// Like [`Batch::parse`], but also accepts a message in format 0 or 1. If such a message is compressed, its header
    /// describes only the last record, and [`Batch::payload`] returns all of them.
    pub fn parse_any_format(bytes: &'a [u8]) -> Result<Self, BatchError> {
        if !legacy::is_message(bytes) {
            return Self::parse(bytes);
        }
        let header = legacy::header(bytes)?;
        Ok(Self { header, bytes: &bytes[..header.size], at: 0 })
    }

    /// Returns the bytes of the batch, including the header.
    pub fn bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// Returns the position of the batch in the data that it was found in: `shared.slice(batch.range())` is the batch.
    pub fn range(&self) -> Range<usize> {
        self.at..self.at + self.bytes.len()
    }

    /// Checks the CRC of the batch.
    ///
    /// # Errors
    /// Fails with [`BatchError::Crc`].
    pub fn verify_crc(&self) -> Result<(), BatchError> {
        let computed =
            if legacy::is_message(self.bytes) { legacy::crc_of(self.bytes) } else { crc_of(self.bytes) };
        if computed == self.header.crc {
            return Ok(());
        }
        Err(BatchError::Crc { base_offset: self.header.base_offset, stored: self.header.crc, computed })
    }

    /// Returns the decompressed records. Uncompressed records are not copied.
    ///
    /// # Errors
    /// Fails with [`BatchError::Compression`] if the codec is unknown, the data is malformed, or it exceeds `limit`.
    pub fn payload(&self, limit: Limit) -> Result<Payload<'a>, BatchError> {
        if legacy::is_message(self.bytes) {
            return Payload::of_legacy(&self.header, self.bytes, limit);
        }
        Payload::of(&self.header, &self.bytes[HEADER_BYTES..], limit)
    }
}

/// Iterator over the batches in a part of a log.
///
/// Stops at the first incomplete batch; [`position`](Self::position) returns its start. An invalid header is returned
/// as an error, after which the iteration ends. CRCs are not checked.
#[derive(Clone, Debug)]
pub struct Batches<'a> {
    bytes: &'a [u8],
    at: usize,
    failed: bool,
    reads_old_formats: bool,
}

impl<'a> Batches<'a> {
    /// Creates an iterator at the start of `bytes`.
    pub fn new(bytes: &'a [u8]) -> Self {
        Self { bytes, at: 0, failed: false, reads_old_formats: false }
    }

    /// Creates an iterator over fetched data, which may contain messages in the formats 0 and 1.
    pub fn of_any_format(bytes: &'a [u8]) -> Self {
        Self { reads_old_formats: true, ..Self::new(bytes) }
    }

    /// Returns the end of the last complete batch as a position in the data.
    pub fn position(&self) -> usize {
        self.at
    }
}

impl<'a> Iterator for Batches<'a> {
    type Item = Result<Batch<'a>, BatchError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.failed {
            return None;
        }
        let rest = &self.bytes[self.at..];
        let parsed = if self.reads_old_formats { Batch::parse_any_format(rest) } else { Batch::parse(rest) };
        match parsed {
            Ok(batch) => {
                let batch = Batch { at: self.at, ..batch };
                self.at += batch.bytes.len();
                Some(Ok(batch))
            }
            Err(BatchError::Truncated { .. }) => None,
            Err(error) => {
                self.failed = true;
                Some(Err(error))
            }
        }
    }
}

/// Returns the CRC-32C of a batch. It covers all bytes from the attributes on.
fn crc_of(batch: &[u8]) -> u32 {
    crc32c::crc32c(&batch[ATTRIBUTES_AT..])
}

/// Sets the base offset of a batch. The CRC does not cover it.
///
/// # Errors
/// Fails with [`BatchError::Truncated`] if `batch` is shorter than a header. The same applies to the other setters.
pub fn set_base_offset(batch: &mut [u8], base_offset: Offset) -> Result<(), BatchError> {
    header_of(batch)?[..8].copy_from_slice(&base_offset.0.to_be_bytes());
    Ok(())
}

/// Sets the leader epoch of a batch. The CRC does not cover it.
pub fn set_leader_epoch(batch: &mut [u8], epoch: LeaderEpoch) -> Result<(), BatchError> {
    header_of(batch)?[LEADER_EPOCH_AT..][..4].copy_from_slice(&epoch.0.to_be_bytes());
    Ok(())
}

/// Sets timestamp type and max timestamp, then updates the CRC. The timestamp deltas of the records stay unchanged.
pub fn set_max_timestamp(
    batch: &mut [u8],
    timestamp_type: TimestampType,
    max_timestamp: i64,
) -> Result<(), BatchError> {
    let header = header_of(batch)?;
    let attributes = Attributes(i16::from_be_bytes([header[ATTRIBUTES_AT], header[ATTRIBUTES_AT + 1]]))
        .with_timestamp_type(timestamp_type);
    header[ATTRIBUTES_AT..][..2].copy_from_slice(&attributes.0.to_be_bytes());
    header[MAX_TIMESTAMP_AT..][..8].copy_from_slice(&max_timestamp.to_be_bytes());
    let crc = crc_of(batch);
    batch[CRC_AT..][..4].copy_from_slice(&crc.to_be_bytes());
    Ok(())
}

fn header_of(batch: &mut [u8]) -> Result<&mut [u8; HEADER_BYTES], BatchError> {
    let available = batch.len();
    batch.first_chunk_mut().ok_or(BatchError::Truncated { needed: HEADER_BYTES, available })
}

/// Checks the CRC-32C of a complete batch.
///
/// # Errors
/// Fails like [`Batch::parse`] and [`Batch::verify_crc`].
pub fn verify_crc(batch: &[u8]) -> Result<(), BatchError> {
    Batch::parse(batch)?.verify_crc()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch(base_offset: i64, values: &[&[u8]]) -> Vec<u8> {
        let mut builder = BatchBuilder::new(Offset(base_offset)).leader_epoch(LeaderEpoch(3));
        for (index, value) in values.iter().enumerate() {
            builder.push(1_000 + index as i64, Some(b"k"), Some(value), &[("h", None)]);
        }
        builder.build().to_vec()
    }

    #[test]
    fn header_contains_the_values_of_the_builder() {
        let mut builder = BatchBuilder::new(Offset(10))
            .leader_epoch(LeaderEpoch(4))
            .codec(Codec::Zstd)
            .producer(ProducerId(77), 5, Some(i32::MAX))
            .transactional();
        builder.push(50, None, Some(b"a"), &[]);
        builder.push(40, None, None, &[]);
        let bytes = builder.build();
        let header = BatchHeader::parse(&bytes).unwrap();
        assert_eq!(
            (header.base_offset, header.last_offset(), header.next_offset()),
            (Offset(10), Offset(11), Offset(12))
        );
        assert_eq!((header.base_timestamp, header.max_timestamp, header.count), (50, 50, 2));
        assert_eq!((header.producer_id, header.producer_epoch), (Some(ProducerId(77)), 5));
        assert_eq!((header.base_sequence, header.last_sequence()), (Some(i32::MAX), Some(0)));
        assert_eq!(header.attributes.codec(), Ok(Codec::Zstd));
        assert!(header.attributes.is_transactional() && !header.attributes.is_control());
        assert_eq!(header.size, bytes.len());
        verify_crc(&bytes).unwrap();
    }

    #[test]
    fn written_records_are_read_with_offsets_timestamps_and_headers() {
        let bytes = batch(7, &[b"one", b"two"]);
        let batch = Batch::parse(&bytes).unwrap();
        let payload = batch.payload(Limit::default()).unwrap();
        let records: Vec<_> = payload.records().map(Result::unwrap).collect();
        assert_eq!(records.len(), 2);
        assert_eq!((records[1].offset, records[1].timestamp_ms), (Offset(8), 1_001));
        assert_eq!((records[1].key, records[1].value), (Some(&b"k"[..]), Some(&b"two"[..])));
        assert_eq!(records[1].headers.clone().collect::<Vec<_>>(), [(&b"h"[..], None)]);
        assert_eq!(records.iter().map(|record| record.size).sum::<usize>(), bytes.len() - HEADER_BYTES);
    }

    #[test]
    fn iteration_stops_at_an_incomplete_batch_and_returns_its_position() {
        let whole = [batch(0, &[b"a"]), batch(1, &[b"b", b"c"])].concat();
        for cut in 0..whole.len() {
            let torn = &[&whole, &batch(3, &[b"d"])[..]].concat()[..whole.len() + cut.min(60)];
            let mut walk = Batches::new(torn);
            let found: Vec<_> = walk.by_ref().map(Result::unwrap).collect();
            assert_eq!((found.len(), walk.position()), (2, whole.len()));
            assert_eq!(&torn[found[1].range()], found[1].bytes());
        }
    }

    #[test]
    fn invalid_header_is_an_error_and_ends_the_iteration() {
        let mut bytes = [batch(0, &[b"a"]), batch(1, &[b"b"])].concat();
        bytes[MAGIC_AT] = 1;
        let mut walk = Batches::new(&bytes);
        assert_eq!(walk.next(), Some(Err(BatchError::Magic(1))));
        assert_eq!(walk.next(), None);
    }

    #[test]
    fn impossible_header_fields_are_rejected() {
        let good = batch(0, &[b"a"]);
        for (at, bytes, what) in [
            (8, (-1i32).to_be_bytes().to_vec(), "size"),
            (8, 48i32.to_be_bytes().to_vec(), "size"),
            (0, (-1i64).to_be_bytes().to_vec(), "base offset"),
            (0, i64::MAX.to_be_bytes().to_vec(), "base offset"),
            (23, (-1i32).to_be_bytes().to_vec(), "last offset delta"),
            (57, (-1i32).to_be_bytes().to_vec(), "record count"),
        ] {
            let mut bad = good.clone();
            bad[at..at + bytes.len()].copy_from_slice(&bytes);
            let error = BatchHeader::parse(&bad).unwrap_err();
            assert!(matches!(error, BatchError::Header { what: w, .. } if w == what), "{what}: {error}");
        }
    }

    #[test]
    fn crc_covers_timestamps_but_not_the_position_in_the_log() {
        let mut bytes = batch(0, &[b"a", b"b"]);
        set_base_offset(&mut bytes, Offset(500)).unwrap();
        set_leader_epoch(&mut bytes, LeaderEpoch(9)).unwrap();
        verify_crc(&bytes).unwrap();
        set_max_timestamp(&mut bytes, TimestampType::LogAppendTime, 2_000).unwrap();
        verify_crc(&bytes).unwrap();
        let batch = Batch::parse(&bytes).unwrap();
        assert_eq!(batch.header.partition_leader_epoch, Some(LeaderEpoch(9)));
        let payload = batch.payload(Limit::default()).unwrap();
        let last = payload.records().last().unwrap().unwrap();
        assert_eq!((last.offset, last.timestamp_ms), (Offset(501), 2_000));
    }

    #[test]
    fn crc_detects_every_changed_bit_after_itself() {
        let good = batch(0, &[b"value"]);
        for at in ATTRIBUTES_AT..good.len() {
            let mut bad = good.clone();
            bad[at] ^= 0x40;
            assert!(verify_crc(&bad).is_err(), "byte {at}");
        }
    }

    #[test]
    fn wrong_record_count_ends_the_iteration_with_an_error() {
        for (count, error) in
            [(1i32, "left after the last record"), (3, "record 2 of the batch is malformed")]
        {
            let mut bytes = batch(0, &[b"a", b"b"]);
            bytes[57..61].copy_from_slice(&count.to_be_bytes());
            bytes[23..27].copy_from_slice(&5i32.to_be_bytes());
            let payload = Batch::parse(&bytes).unwrap().payload(Limit::default()).unwrap();
            let last = payload.records().last().unwrap().unwrap_err();
            assert!(last.to_string().contains(error), "{last}");
        }
    }

    #[test]
    fn unknown_codec_is_rejected() {
        let mut bytes = batch(0, &[b"a"]);
        bytes[ATTRIBUTES_AT + 1] = 5;
        let error = Batch::parse(&bytes).unwrap().payload(Limit::default()).unwrap_err();
        assert_eq!(error, BatchError::Compression(CompressionError::Unknown(5)));
    }
}
