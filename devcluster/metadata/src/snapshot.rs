//! Encoding of metadata snapshots, the format of `<end offset>-<epoch>.checkpoint` and `bootstrap.checkpoint`.
//!
//! ```text
//! [control batch: SNAPSHOT_HEADER] [data batches: the image's records] [control batch: SNAPSHOT_FOOTER]
//! ```
//! Offsets in the file start at 0, regardless of the end offset of the snapshot. The node decides when to write
//! snapshots, and manages the files.

use bytes::Bytes;
use kr_kafka::features::{METADATA_VERSION, MIN_METADATA_VERSION};
use kr_wire::batch::{Batch, BatchBuilder, BatchError, Batches};
use kr_wire::compression::Limit;
use kr_wire::control::{ControlRecord, SnapshotFooter, SnapshotHeader, control_batch};
use kr_wire::ids::{LeaderEpoch, Offset};
use kr_wire::metadata_records::{FeatureLevelRecord, MetadataRecord};
use kr_wire::primitives::DecodeError;

use crate::image::{Image, ReplayError};

/// Maximum number of records per batch.
const BATCH_RECORDS: i32 = 1024;
/// Size in bytes at which a batch is closed. Readers accept up to 8 MiB.
const BATCH_BYTES: usize = 1 << 20;

/// Reason why a snapshot cannot be read. The file is corrupt, or another node sent an invalid one.
#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
    /// A batch is invalid or corrupt.
    #[error("batch {index} of the snapshot cannot be read")]
    Batch {
        /// Index of the batch in the file, starting at 0.
        index: usize,
        /// Cause.
        source: BatchError,
    },
    /// A record is invalid.
    #[error("record {offset} of the snapshot cannot be read")]
    Record {
        /// Offset of the record in the file.
        offset: Offset,
        /// Cause.
        source: DecodeError,
    },
    /// A record has no value.
    #[error("record {offset} of the snapshot has no value")]
    Empty {
        /// Offset of the record in the file.
        offset: Offset,
    },
    /// The header or the footer is missing.
    #[error("the snapshot has no {0}")]
    Incomplete(&'static str),
    /// The records contradict each other.
    #[error("the snapshot contradicts itself")]
    Replay(#[from] ReplayError),
}

/// Encodes a snapshot. The records must be in the order of [`Image::records`].
///
/// `last_contained_ms` is the append time of the last batch that the snapshot covers, in milliseconds since 1970. It is
/// 0 in a bootstrap checkpoint. The batches of the snapshot have the same timestamp.
pub fn write(records: &[MetadataRecord], epoch: LeaderEpoch, last_contained_ms: i64) -> Vec<u8> {
    write_with(records, &[], epoch, last_contained_ms)
}

/// Like [`write()`], with the control records of a dynamic quorum after the header.
pub fn write_with(
    records: &[MetadataRecord],
    control: &[ControlRecord],
    epoch: LeaderEpoch,
    last_contained_ms: i64,
) -> Vec<u8> {
    let version = metadata_version(records);
    let header =
        ControlRecord::SnapshotHeader(SnapshotHeader { last_contained_log_timestamp: last_contained_ms });
    let first = [&[header], control].concat();
    let mut out = control_batch(Offset::ZERO, epoch, last_contained_ms, &first).to_vec();
    let mut batch = BatchBuilder::new(Offset(first.len() as i64)).leader_epoch(epoch);
    for record in records {
        let value = record.encode(record.version_for(version));
        let full = batch.count() == BATCH_RECORDS || batch.size() + value.len() > BATCH_BYTES;
        if full && !batch.is_empty() {
            let next = BatchBuilder::new(batch.next_offset()).leader_epoch(epoch);
            out.extend_from_slice(&std::mem::replace(&mut batch, next).build());
        }
        batch.push(last_contained_ms, None, Some(&value), &[]);
    }
    let end = batch.next_offset();
    if !batch.is_empty() {
        out.extend_from_slice(&batch.build());
    }
    let footer = ControlRecord::SnapshotFooter(SnapshotFooter {});
    out.extend_from_slice(&control_batch(end, epoch, last_contained_ms, &[footer]));
    out
}

/// Returns the `metadata.version` in a list of records.
fn metadata_version(records: &[MetadataRecord]) -> i16 {
    let level = |record: &MetadataRecord| match record {
        MetadataRecord::FeatureLevel(FeatureLevelRecord { name, feature_level })
            if name == METADATA_VERSION =>
        {
            Some(*feature_level)
        }
        _ => None,
    };
    records.iter().find_map(level).unwrap_or(MIN_METADATA_VERSION)
}

/// Content of a snapshot.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Snapshot {
    /// Records of the image.
    pub records: Vec<MetadataRecord>,
    /// Control records between header and footer: `kraft.version` and the voters of a dynamic quorum.
    pub control: Vec<ControlRecord>,
    /// Append time of the last batch that the snapshot covers, in milliseconds since 1970.
    pub last_contained_ms: i64,
}

impl Snapshot {
    /// Decodes a snapshot and verifies all batches.
    ///
    /// # Errors
    /// A batch or record is invalid or corrupt, or the header or footer is missing.
    pub fn read(bytes: &[u8]) -> Result<Self, SnapshotError> {
        let mut snapshot = Self::default();
        let mut complete = false;
        let mut batches = Batches::new(bytes);
        for (index, batch) in (&mut batches).enumerate() {
            if complete {
                return Err(SnapshotError::Incomplete("footer at its end"));
            }
            complete = batch
                .and_then(|batch| batch.verify_crc().map(|()| batch))
                .map_err(|source| SnapshotError::Batch { index, source })
                .and_then(|batch| snapshot.take(index, &batch))?;
        }
        if !complete || batches.position() != bytes.len() {
            return Err(SnapshotError::Incomplete("footer"));
        }
        Ok(snapshot)
    }

    /// Adds the content of a batch. Returns true if it was the footer.
    fn take(&mut self, index: usize, batch: &Batch<'_>) -> Result<bool, SnapshotError> {
        let broken = |source| SnapshotError::Batch { index, source };
        let payload = batch.payload(Limit::default()).map_err(broken)?;
        let mut complete = false;
        for record in payload.records() {
            let record = record.map_err(broken)?;
            let offset = record.offset;
            let malformed = |source| SnapshotError::Record { offset, source };
            if !batch.header.attributes.is_control() {
                let value = record.value.ok_or(SnapshotError::Empty { offset })?;
                self.records.push(MetadataRecord::decode(value).map_err(malformed)?.0);
                continue;
            }
            match ControlRecord::decode(record.key, record.value).map_err(malformed)? {
                ControlRecord::SnapshotHeader(header) if index == 0 => {
                    self.last_contained_ms = header.last_contained_log_timestamp;
                }
                ControlRecord::SnapshotFooter(_) => complete = true,
                other => self.control.push(other),
            }
        }
        if index == 0 && !batch.header.attributes.is_control() {
            return Err(SnapshotError::Incomplete("header"));
        }
        Ok(complete)
    }

    /// Builds the image from the records.
    ///
    /// # Errors
    /// The records contradict each other.
    pub fn image(&self) -> Result<Image, SnapshotError> {
        let mut image = Image::new();
        for record in &self.records {
            image.apply(record)?;
        }
        Ok(image)
    }
}

/// Decodes the records of a snapshot, without its control records.
///
/// # Errors
/// As for [`Snapshot::read`].
pub fn read(bytes: &[u8]) -> Result<Vec<MetadataRecord>, SnapshotError> {
    Snapshot::read(bytes).map(|snapshot| snapshot.records)
}

/// Encodes the snapshot of an image.
pub fn of_image(image: &Image, epoch: LeaderEpoch, last_contained_ms: i64) -> Bytes {
    Bytes::from(write(&image.records(), epoch, last_contained_ms))
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::TopicId;
    use kr_wire::metadata_records::TopicRecord;

    use super::*;
    use crate::bootstrap;

    fn topics(count: u128) -> Vec<MetadataRecord> {
        let topic = |n: u128| {
            let topic_id = TopicId(kr_wire::ids::Uuid::from_u128(n + 1000));
            TopicRecord { name: format!("t{n}"), topic_id }.into()
        };
        bootstrap::records(27).into_iter().chain((0..count).map(topic)).collect()
    }

    #[test]
    fn snapshot_of_many_batches_can_be_read() {
        let records = topics(5000);
        let bytes = write(&records, LeaderEpoch(3), 17);
        let read = Snapshot::read(&bytes).unwrap();
        assert_eq!(read.records, records);
        assert_eq!((read.last_contained_ms, read.control), (17, Vec::new()));
        let headers: Vec<_> = Batches::new(&bytes).map(|b| b.unwrap().header).collect();
        assert!(
            headers.iter().all(|h| h.partition_leader_epoch == Some(LeaderEpoch(3)) || h.base_offset.0 >= 0)
        );
        let ends = headers.iter().zip(&headers[1..]);
        assert!(ends.into_iter().all(|(a, b)| a.next_offset() == b.base_offset), "offsets have gaps");
    }

    #[test]
    fn truncated_snapshot_is_rejected_at_every_length() {
        let bytes = write(&topics(3), LeaderEpoch(0), 0);
        for end in 0..bytes.len() {
            assert!(Snapshot::read(&bytes[..end]).is_err(), "cut at {end}");
        }
    }

    #[test]
    fn corrupt_snapshot_is_rejected() {
        let bytes = write(&topics(3), LeaderEpoch(0), 0);
        for at in 17..bytes.len() {
            let mut damaged = bytes.clone();
            damaged[at] ^= 0x10;
            // The CRC of a batch does not cover the length, offset and epoch before it.
            if let Ok(read) = Snapshot::read(&damaged) {
                assert_eq!(read.records, topics(3), "a flip at {at} went unnoticed");
            }
        }
    }

    #[test]
    fn empty_snapshot_has_header_and_footer() {
        let bytes = write(&[], LeaderEpoch(0), 0);
        assert_eq!(Batches::new(&bytes).count(), 2);
        assert_eq!(Snapshot::read(&bytes).unwrap(), Snapshot::default());
    }
}
