//! Record batches (magic 2): iterating over the batches of a log, validation, and changes in place.
//!
//! Clients can also read the formats 0 and 1 ([`Batches::of_any_format`]). The log decides if a batch may be appended.

use std::ops::Range;

use crate::ids::{LeaderEpoch, Offset, ProducerId};

use super::batch_header::{ATTRIBUTES_AT, CRC_AT, LEADER_EPOCH_AT, MAX_TIMESTAMP_AT, PRODUCER_AT};
use super::legacy;

pub use super::batch_builder::{BatchBuilder, Header};
pub use super::batch_header::{
    Attributes, BatchError, BatchHeader, HEADER_BYTES, LENGTH_END, MAGIC, TimestampType,
};
pub use super::record::{Headers, Limit, Payload, Record, Records};
pub use super::retained::{emptied, retain};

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
    crc_fast::crc32_iscsi(&batch[ATTRIBUTES_AT..])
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

/// Turns a batch from a log into one of an idempotent producer: without offset, leader epoch and transaction. Its records
/// stay unchanged.
pub fn set_producer(
    batch: &mut [u8],
    id: ProducerId,
    epoch: i16,
    base_sequence: i32,
) -> Result<(), BatchError> {
    set_base_offset(batch, Offset::ZERO)?;
    let header = header_of(batch)?;
    header[LEADER_EPOCH_AT..][..4].copy_from_slice(&LeaderEpoch::to_wire(None).to_be_bytes());
    let attributes = Attributes(i16::from_be_bytes([header[ATTRIBUTES_AT], header[ATTRIBUTES_AT + 1]]));
    header[ATTRIBUTES_AT..][..2].copy_from_slice(&attributes.without_transaction().0.to_be_bytes());
    header[PRODUCER_AT..][..8].copy_from_slice(&id.0.to_be_bytes());
    header[PRODUCER_AT + 8..][..2].copy_from_slice(&epoch.to_be_bytes());
    header[PRODUCER_AT + 10..][..4].copy_from_slice(&base_sequence.to_be_bytes());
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
    use super::super::batch_header::MAGIC_AT;
    use super::super::compression::{Codec, CompressionError};
    use super::*;
    use crate::ids::ProducerId;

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
