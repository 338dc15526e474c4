//! Reads a `__cluster_metadata-0` directory on the real disk without changing it, even while its node runs.
//!
//! A segment may end with zeros or with an incomplete batch, as after a crash. Any other invalid batch is damage, and
//! ends the log. The caller decides whether the part before it is of use, and decodes the snapshot.

use std::io;
use std::path::{Path, PathBuf};

use kr_wire::batch::{Batch, BatchError, BatchHeader};
use kr_wire::compression::Limit;
use kr_wire::control::ControlRecord;
use kr_wire::ids::{LeaderEpoch, Offset};
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::primitives::DecodeError;

use crate::layout::{self, FileKind, SnapshotFile, SnapshotFileState};
use crate::{Disk, RealDisk};

/// Reason why a metadata log cannot be read, or ends early.
#[derive(Debug, thiserror::Error)]
pub enum MetadataDirError {
    /// A file or the directory cannot be read.
    #[error("cannot read {}", path.display())]
    Read {
        /// Path of the file or directory.
        path: PathBuf,
        /// Cause of the error.
        source: io::Error,
    },
    /// A batch is damaged.
    #[error("cannot read the batch at byte {at} of {}", path.display())]
    Batch {
        /// Path of the file.
        path: PathBuf,
        /// Position of the batch in bytes.
        at: usize,
        /// Cause of the error.
        source: BatchError,
    },
    /// A record is malformed, or from a newer release.
    #[error("cannot read the record at offset {offset} of {}", path.display())]
    Record {
        /// Path of the file.
        path: PathBuf,
        /// Offset of the record.
        offset: Offset,
        /// Cause of the error.
        source: DecodeError,
    },
    /// Records between two batches are missing.
    #[error("the records from offset {end} to {start} are missing before {}", path.display())]
    Gap {
        /// End offset of the previous batch.
        end: Offset,
        /// Start offset of the next one.
        start: Offset,
        /// Path of the file after the gap.
        path: PathBuf,
    },
}

/// Complete snapshots and segments of a metadata log.
#[derive(Debug)]
pub struct MetadataDir {
    /// Base offset, path and size of each segment, in order.
    segments: Vec<(Offset, PathBuf, u64)>,
    snapshots: Vec<(SnapshotFile, PathBuf)>,
}

impl MetadataDir {
    /// Lists the files of a log.
    ///
    /// # Errors
    /// Fails if the directory cannot be read.
    pub fn list(dir: &Path) -> Result<Self, MetadataDirError> {
        let entries = RealDisk::default().list(dir);
        let entries = entries.map_err(|source| MetadataDirError::Read { path: dir.to_owned(), source })?;

        // The names start with offsets of a fixed width, so they are in order.
        let mut files = Self { segments: Vec::new(), snapshots: Vec::new() };
        for entry in entries {
            let path = dir.join(&entry.name);
            let segment = layout::parse_offset_file(&entry.name)
                .filter(|file| file.kind == FileKind::Log && file.leftover.is_none());
            let snapshot = layout::parse_snapshot_file(&entry.name)
                .filter(|file| file.state == SnapshotFileState::Complete);
            if let Some(segment) = segment {
                // The size in the listing is that of a symbolic link itself.
                let size = path.metadata().map_or(entry.len, |file| file.len());
                files.segments.push((segment.offset, path, size));
            } else if let Some(snapshot) = snapshot {
                files.snapshots.push((snapshot, path));
            }
        }
        Ok(files)
    }

    /// Returns true if the directory has neither a segment nor a snapshot.
    pub fn is_empty(&self) -> bool {
        self.segments.is_empty() && self.snapshots.is_empty()
    }

    /// Returns the newest snapshot, or the newest that ends at or before an offset. If there is none, and the segments do
    /// not begin at offset 0, it returns the oldest.
    pub fn snapshot_up_to(&self, offset: Option<Offset>) -> Option<&(SnapshotFile, PathBuf)> {
        let newest =
            self.snapshots.iter().rfind(|(file, _)| offset.is_none_or(|offset| file.end_offset <= offset));
        let begins_at_zero = self.segments.first().is_some_and(|(base, ..)| *base == Offset::ZERO);
        newest.or(if begins_at_zero { None } else { self.snapshots.first() })
    }

    /// Reads the batches from an offset on, such as the end of a snapshot.
    ///
    /// # Errors
    /// Fails if a segment cannot be read, or an intact batch cannot be decoded. Damage is part of the result.
    pub fn read_from(&self, start: Offset) -> Result<MetadataBatches, MetadataDirError> {
        let first = self.segments.iter().rposition(|(base, ..)| *base <= start);
        self.read(start, first.unwrap_or(0))
    }

    /// Reads the batches after one that ended at this offset in this epoch. Returns `None` if the log has no such batch.
    ///
    /// # Errors
    /// Fails like [`MetadataDir::read_from`].
    pub fn read_after(
        &self,
        end: Offset,
        epoch: LeaderEpoch,
    ) -> Result<Option<MetadataBatches>, MetadataDirError> {
        let Some(first) = self.segments.iter().rposition(|(base, ..)| *base < end) else { return Ok(None) };
        Ok(Some(self.read(end, first)?).filter(|log| log.epoch_before_start == Some(epoch)))
    }

    /// Reads the segments from the index `first` on. Earlier ones are only listed.
    fn read(&self, start: Offset, first: usize) -> Result<MetadataBatches, MetadataDirError> {
        let (earlier, later) = self.segments.split_at(first);
        let mut log = MetadataBatches::starting_at(start);
        log.segments = earlier.iter().map(|(_, path, size)| (path.clone(), *size)).collect();
        if first > 0 {
            log.segments_end = later[0].0;
        }

        for (_, path, _) in later {
            let bytes =
                read_segment(path).map_err(|source| MetadataDirError::Read { path: path.clone(), source })?;
            let valid_bytes = log.append(&bytes, path)?;
            if valid_bytes > 0 {
                log.segments.push((path.clone(), valid_bytes as u64));
            }
            if log.damage.is_some() {
                break;
            }
        }

        // Segments that end before the snapshot would leave a gap in a copy.
        if log.segments_end != log.end {
            log.segments.clear();
        }
        Ok(log)
    }
}

fn read_segment(path: &Path) -> io::Result<Vec<u8>> {
    // A device never ends.
    if !path.metadata()?.is_file() {
        return Err(io::Error::other("it is not a regular file"));
    }
    RealDisk::default().read(path)
}

/// Batch of metadata records.
#[derive(Clone, Debug, PartialEq)]
pub struct MetadataBatch {
    /// Offset of the first record.
    pub base_offset: Offset,
    /// Epoch of the leader that appended the batch.
    pub epoch: Option<LeaderEpoch>,
    /// Time at which the batch was appended, in milliseconds since 1970.
    pub appended_ms: i64,
    /// Records of the batch.
    pub records: Vec<MetadataRecord>,
}

/// Content of a metadata log from an offset on.
#[derive(Debug, Default)]
pub struct MetadataBatches {
    /// Batches with metadata, in order.
    pub batches: Vec<MetadataBatch>,
    /// Known control records, in order.
    pub control: Vec<ControlRecord>,
    /// Header of the last batch of either kind.
    pub last: Option<BatchHeader>,
    /// End offset of the log: the last offset plus one.
    pub end: Offset,
    /// Segments up to the end offset, with their valid sizes in bytes. Empty if all of them end before the start.
    pub segments: Vec<(PathBuf, u64)>,
    /// File in which the log ends early, with the reason.
    pub damage: Option<(PathBuf, MetadataDirError)>,
    /// End offset of the last valid batch, which may be before the start.
    segments_end: Offset,
    epoch_before_start: Option<LeaderEpoch>,
}

impl MetadataBatches {
    /// Creates an empty log that continues at an offset.
    pub fn starting_at(start: Offset) -> Self {
        Self { end: start, ..Self::default() }
    }

    /// Adds the batches of a segment that are not known yet, unless the log is damaged. Returns the size of its valid
    /// batches in bytes.
    ///
    /// # Errors
    /// Fails if an intact batch cannot be decoded.
    pub fn append(&mut self, bytes: &[u8], path: &Path) -> Result<usize, MetadataDirError> {
        let mut position = 0;
        while self.damage.is_none() {
            match self.next_batch(&bytes[position..], path, position) {
                Ok(None) => break,
                Ok(Some(batch)) => {
                    self.add(&batch, path, position)?;
                    position += batch.bytes().len();
                }
                Err(damage) => self.damage = Some((path.to_owned(), damage)),
            }
        }
        Ok(position)
    }

    /// Returns the batch at the start of `rest`, or `None` at the end of the segment. The error describes damage.
    fn next_batch<'a>(
        &self,
        rest: &'a [u8],
        path: &Path,
        at: usize,
    ) -> Result<Option<Batch<'a>>, MetadataDirError> {
        let batch = match parse_intact(rest) {
            Ok(batch) => batch,
            Err(_) if rest.iter().all(|byte| *byte == 0) => return Ok(None),
            Err(BatchError::Truncated { .. }) if !has_successor(rest) => return Ok(None),
            Err(source) => return Err(MetadataDirError::Batch { path: path.to_owned(), at, source }),
        };
        let start = batch.header.base_offset;
        if start > self.end {
            return Err(MetadataDirError::Gap { end: self.end, start, path: path.to_owned() });
        }
        Ok(Some(batch))
    }

    fn add(&mut self, batch: &Batch<'_>, path: &Path, at: usize) -> Result<(), MetadataDirError> {
        let header = batch.header;
        self.segments_end = header.next_offset();
        if header.next_offset() == self.end && self.last.is_none() {
            self.epoch_before_start = header.partition_leader_epoch;
        }
        if header.next_offset() <= self.end {
            return Ok(());
        }

        let broken = |source| MetadataDirError::Batch { path: path.to_owned(), at, source };
        let payload = batch.payload(Limit::default()).map_err(broken)?;
        let mut records = Vec::new();
        for record in payload.records() {
            let record = record.map_err(broken)?;
            if header.attributes.is_control() {
                // Unknown control records do not change the metadata.
                self.control.extend(ControlRecord::decode(record.key, record.value).ok());
                continue;
            }
            let malformed =
                |source| MetadataDirError::Record { path: path.to_owned(), offset: record.offset, source };
            records.push(MetadataRecord::decode(record.value.unwrap_or_default()).map_err(malformed)?.0);
        }

        if !header.attributes.is_control() {
            self.batches.push(MetadataBatch {
                base_offset: header.base_offset,
                epoch: header.partition_leader_epoch,
                appended_ms: header.max_timestamp,
                records,
            });
        }
        self.end = header.next_offset();
        self.last = Some(header);
        Ok(())
    }
}

fn parse_intact(bytes: &[u8]) -> Result<Batch<'_>, BatchError> {
    let batch = Batch::parse(bytes)?;
    batch.verify_crc()?;
    Ok(batch)
}

/// Returns true if the next batch follows one that seems incomplete. Then the length of the first is damaged, which its
/// checksum does not cover.
fn has_successor(bytes: &[u8]) -> bool {
    let Ok(header) = BatchHeader::parse(bytes) else { return false };
    let next_offset = header.next_offset().0.to_be_bytes();
    (1..bytes.len()).any(|at| bytes[at..].starts_with(&next_offset) && parse_intact(&bytes[at..]).is_ok())
}
