//! Encodes a batch with only some of its records, for log compaction.
//!
//! Base offset, last offset, producer, sequence numbers and leader epoch stay unchanged, so that the log keeps its
//! offsets and its producer state. The log decides which records are kept.

use std::borrow::Cow;

use crate::primitives::{Decoded, Reader, Writer};

use super::batch::{Attributes, Batch, BatchError, HEADER_BYTES, LENGTH_END, TimestampType};
use super::compression::{self, Codec};
use super::record::Payload;

const LENGTH_AT: usize = 8;
const CRC_AT: usize = 17;
const ATTRIBUTES_AT: usize = 21;
const BASE_TIMESTAMP_AT: usize = 27;
const MAX_TIMESTAMP_AT: usize = 35;
const COUNT_AT: usize = 57;

/// Timestamp of a batch without records.
const NONE: i64 = -1;

/// Encodes a batch with the records for whose index `keep` returns true.
///
/// The delete horizon is written to the header (KIP-534). If `delete_horizon_ms` is absent, the batch keeps its current
/// one. The records keep their timestamps and their compression.
///
/// # Errors
/// Fails if a record cannot be read.
pub fn retain(
    batch: &Batch<'_>,
    payload: &Payload<'_>,
    delete_horizon_ms: Option<i64>,
    keep: impl Fn(usize) -> bool,
) -> Result<Vec<u8>, BatchError> {
    let header = &batch.header;
    // The delete horizon takes the place of the base timestamp, so the deltas of the records change with it.
    let base_timestamp = delete_horizon_ms.unwrap_or(header.base_timestamp);

    let mut kept = Writer::with_capacity(payload.bytes().len(), false);
    let mut at = 0;
    let mut count = 0;
    let mut max_timestamp = NONE;
    for (index, record) in payload.records().enumerate() {
        let record = record?;
        let bytes = &payload.bytes()[at..at + record.size];
        at += record.size;
        if !keep(index) {
            continue;
        }

        count += 1;
        max_timestamp = max_timestamp.max(record.timestamp_ms);
        if base_timestamp == header.base_timestamp {
            kept.raw(bytes);
        } else {
            let timestamp = header.base_timestamp.wrapping_add(record.timestamp_delta);
            write_with_delta(&mut kept, bytes, timestamp.wrapping_sub(base_timestamp))
                .expect("the record was just read");
        }
    }
    if header.attributes.timestamp_type() == TimestampType::LogAppendTime {
        max_timestamp = header.max_timestamp;
    }

    let codec = header.attributes.codec()?;
    let (codec, records) = match compression::compress(codec, kept.as_slice()) {
        Ok(compressed) => (codec, compressed),
        Err(_) => (Codec::None, Cow::Borrowed(kept.as_slice())),
    };

    let mut attributes = header.attributes.with_codec(codec);
    if delete_horizon_ms.is_some() {
        attributes = attributes.with_delete_horizon();
    }
    let changed = RecomputedFields { attributes, base_timestamp, max_timestamp, count };
    Ok(lay_out(batch, changed, &records))
}

/// Encodes a batch without records, which preserves the offsets and sequence numbers in its header.
pub fn emptied(batch: &Batch<'_>) -> Vec<u8> {
    let changed = RecomputedFields {
        attributes: batch.header.attributes.with_codec(Codec::None).without_delete_horizon(),
        base_timestamp: NONE,
        max_timestamp: batch.header.max_timestamp,
        count: 0,
    };
    lay_out(batch, changed, &[])
}

/// Header fields that depend on the records.
struct RecomputedFields {
    attributes: Attributes,
    base_timestamp: i64,
    max_timestamp: i64,
    count: i32,
}

fn lay_out(batch: &Batch<'_>, changed: RecomputedFields, records: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(HEADER_BYTES + records.len());
    bytes.extend_from_slice(&batch.bytes()[..HEADER_BYTES]);
    bytes.extend_from_slice(records);
    let length = i32::try_from(bytes.len() - LENGTH_END).expect("a batch in a segment is smaller than 2 GiB");
    let mut put = |at: usize, field: &[u8]| bytes[at..at + field.len()].copy_from_slice(field);
    put(LENGTH_AT, &length.to_be_bytes());
    put(ATTRIBUTES_AT, &changed.attributes.0.to_be_bytes());
    put(BASE_TIMESTAMP_AT, &changed.base_timestamp.to_be_bytes());
    put(MAX_TIMESTAMP_AT, &changed.max_timestamp.to_be_bytes());
    put(COUNT_AT, &changed.count.to_be_bytes());
    let crc = crc_fast::crc32_iscsi(&bytes[ATTRIBUTES_AT..]);
    bytes[CRC_AT..][..4].copy_from_slice(&crc.to_be_bytes());
    bytes
}

/// Copies a record with another timestamp delta.
fn write_with_delta(to: &mut Writer, record: &[u8], delta: i64) -> Decoded<()> {
    let mut reader = Reader::new(record, false);
    reader.varint()?;
    let attributes = reader.i8()?;
    reader.varlong()?;
    let rest = reader.rest();
    let mut front = Writer::with_capacity(11, false);
    front.i8(attributes);
    front.varlong(delta);
    let length = front.len() + rest.len();
    to.varint(i32::try_from(length).expect("a record in a segment is smaller than 2 GiB"));
    to.raw(front.as_slice());
    to.raw(rest);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::{LeaderEpoch, Offset, ProducerId};
    use crate::records::batch::BatchBuilder;
    use crate::records::compression::Limit;

    /// Returns a batch with records at the offsets 10 to 14 and the timestamps 100 to 104.
    fn five(codec: Codec) -> Vec<u8> {
        let mut builder = BatchBuilder::new(Offset(10))
            .leader_epoch(LeaderEpoch(3))
            .codec(codec)
            .producer(ProducerId(7), 2, Some(40))
            .transactional();
        for n in 0..5_u8 {
            builder.push(100 + i64::from(n), Some(&[n]), Some(&[n; 30]), &[("h", Some(&[n]))]);
        }
        builder.build().to_vec()
    }

    /// Returns offset, timestamp and key of each record.
    fn records(batch: &[u8]) -> Vec<(i64, i64, u8)> {
        let batch = Batch::parse(batch).unwrap();
        batch.verify_crc().unwrap();
        let payload = batch.payload(Limit::default()).unwrap();
        let records = payload.records().map(Result::unwrap);
        records.map(|r| (r.offset.0, r.timestamp_ms, r.key.unwrap()[0])).collect()
    }

    fn rewrite(bytes: &[u8], horizon: Option<i64>, keep: impl Fn(usize) -> bool) -> Vec<u8> {
        let batch = Batch::parse(bytes).unwrap();
        retain(&batch, &batch.payload(Limit::default()).unwrap(), horizon, keep).unwrap()
    }

    #[test]
    fn retained_records_keep_offsets_timestamps_and_producer() {
        for codec in Codec::ALL {
            let before = five(codec);
            let after = rewrite(&before, None, |index| index % 2 == 1);
            assert_eq!(records(&after), [(11, 101, 1), (13, 103, 3)], "{codec}");
            let (old, new) = (Batch::parse(&before).unwrap().header, Batch::parse(&after).unwrap().header);
            assert_eq!((new.base_offset, new.last_offset()), (old.base_offset, old.last_offset()));
            assert_eq!((new.base_sequence, new.last_sequence()), (old.base_sequence, old.last_sequence()));
            assert_eq!((new.producer_id, new.producer_epoch), (old.producer_id, old.producer_epoch));
            assert_eq!(
                (new.partition_leader_epoch, new.attributes),
                (old.partition_leader_epoch, old.attributes)
            );
            assert_eq!((new.max_timestamp, new.count), (103, 2));
        }
    }

    #[test]
    fn delete_horizon_replaces_the_base_timestamp_but_not_record_timestamps() {
        let after = rewrite(&five(Codec::Zstd), Some(1_000_000), |index| index < 2);
        let header = Batch::parse(&after).unwrap().header;
        assert!(header.attributes.has_delete_horizon());
        assert_eq!(header.delete_horizon_ms(), Some(1_000_000));
        assert_eq!(records(&after), [(10, 100, 0), (11, 101, 1)]);
        let again = rewrite(&after, None, |index| index == 1);
        assert_eq!(Batch::parse(&again).unwrap().header.delete_horizon_ms(), Some(1_000_000));
        assert_eq!(records(&again), [(11, 101, 1)]);
    }

    #[test]
    fn emptied_batch_keeps_its_offsets_and_sequences() {
        let before = five(Codec::Gzip);
        let after = emptied(&Batch::parse(&before).unwrap());
        assert_eq!(after.len(), HEADER_BYTES);
        assert_eq!(records(&after), []);
        let (old, new) = (Batch::parse(&before).unwrap().header, Batch::parse(&after).unwrap().header);
        assert_eq!((new.base_offset, new.next_offset()), (old.base_offset, old.next_offset()));
        assert_eq!((new.last_sequence(), new.max_timestamp), (old.last_sequence(), old.max_timestamp));
        assert!(new.attributes.is_transactional());
    }
}
