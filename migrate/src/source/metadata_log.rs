//! Metadata log on disk: the segments in a `__cluster_metadata-0` directory, or a single checkpoint.
//!
//! Each file is read as a whole, one at a time, and the checksum of every batch is verified. If the log starts with a
//! snapshot, the result is the newest snapshot and the batches after it.

use std::fs;
use std::path::{Path, PathBuf};

use kr_client::admin::MetadataCopy;
use kr_metadata::image::{Image, ReplayError};
use kr_metadata::snapshot::{Snapshot, SnapshotError};
use kr_text::file::ReadError;
use kr_wire::batch::{BatchError, Batches};
use kr_wire::compression::Limit;
use kr_wire::ids::{LeaderEpoch, Offset};
use kr_wire::metadata_records::MetadataRecord;
use kr_wire::primitives::DecodeError;

/// File name suffix of segments.
const SEGMENT: &str = ".log";
/// File name suffix of checkpoints.
const CHECKPOINT: &str = ".checkpoint";
/// Number of digits of an offset in a file name.
const OFFSET_DIGITS: usize = 20;

/// Reason why a metadata log cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum MetadataLogError {
    /// A file or the directory cannot be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The directory contains neither a segment nor a checkpoint.
    #[error("{} contains neither a metadata log nor a snapshot", path.display())]
    Nothing {
        /// Path of the directory.
        path: PathBuf,
    },
    /// A checkpoint is damaged.
    #[error("cannot read snapshot {}", path.display())]
    Checkpoint {
        /// Path of the file.
        path: PathBuf,
        /// Cause of the error.
        source: SnapshotError,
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
    /// A record is malformed.
    #[error("cannot read the record at offset {offset} of {}", path.display())]
    Record {
        /// Path of the file.
        path: PathBuf,
        /// Offset of the record.
        offset: Offset,
        /// Cause of the error.
        source: DecodeError,
    },
    /// Records between two files are missing.
    #[error("the records from offset {end} to {start} are missing before {}", path.display())]
    Gap {
        /// End offset of the previous file.
        end: Offset,
        /// Start offset of this file.
        start: Offset,
        /// Path of the file after the gap.
        path: PathBuf,
    },
}

/// Batch of metadata records.
#[derive(Clone, Debug, PartialEq)]
pub struct LogBatch {
    /// Offset of the first record.
    pub base_offset: Offset,
    /// Epoch of the leader that appended the batch.
    pub epoch: Option<LeaderEpoch>,
    /// Time at which the batch was appended, in milliseconds since 1970.
    pub appended_ms: i64,
    /// Records of the batch.
    pub records: Vec<MetadataRecord>,
}

/// Content of a metadata log, without control records.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct MetadataLog {
    /// Snapshot with its end offset (exclusive).
    pub snapshot: Option<(Offset, Vec<MetadataRecord>)>,
    /// Batches after the snapshot, in order.
    pub batches: Vec<LogBatch>,
    /// End offset of the log: the last offset plus one.
    pub end: Offset,
}

impl MetadataLog {
    /// Reads a directory with segments and checkpoints, or a single checkpoint file.
    ///
    /// # Errors
    /// Returns an error if a file cannot be read or is damaged, or if records are missing between two files. An
    /// incomplete last batch is not an error.
    pub fn open(path: &Path) -> Result<Self, MetadataLogError> {
        Self::open_back_to(path, None)
    }

    /// Like [`MetadataLog::open`], but uses the newest snapshot up to `offset`, if there is one, so that the state at
    /// this offset can be restored.
    ///
    /// # Errors
    /// Returns the same errors as [`MetadataLog::open`].
    pub fn open_back_to(path: &Path, offset: Option<Offset>) -> Result<Self, MetadataLogError> {
        if !path.is_dir() {
            let end = offset_of(path).unwrap_or_default();
            let snapshot = Some((end, checkpoint(path)?));
            return Ok(Self { snapshot, batches: Vec::new(), end });
        }
        let (segments, checkpoints) = files(path)?;
        let mut log = Self::default();
        if segments.is_empty() && checkpoints.is_empty() {
            return Err(MetadataLogError::Nothing { path: path.to_owned() });
        }
        let is_early = |end: Offset| offset.is_none_or(|offset| end <= offset);
        let newest = checkpoints.iter().rposition(|(end, _)| is_early(*end));
        let begins_at_zero = segments.first().is_some_and(|(start, _)| *start == Offset::ZERO);
        let chosen = newest.or(if begins_at_zero { None } else { Some(0) });
        if let Some((end, file)) = chosen.and_then(|index| checkpoints.get(index)) {
            log.snapshot = Some((*end, checkpoint(file)?));
            log.end = *end;
        }
        for (_, file) in &segments {
            log.take(&read(file)?, file)?;
        }
        Ok(log)
    }

    /// Reads the batches that were appended after the offset `end` (exclusive), without a snapshot. `epoch` is the
    /// leader epoch of the last known batch. Returns `None` if the log does not continue from there. Then the whole log
    /// must be read again.
    ///
    /// # Errors
    /// Returns an error if a file cannot be read or is damaged.
    pub fn open_after(
        path: &Path,
        end: Offset,
        epoch: LeaderEpoch,
    ) -> Result<Option<Self>, MetadataLogError> {
        let (mut segments, _) = files(path)?;
        let first = segments.iter().rposition(|(start, _)| *start < end);
        let Some(first) = first else { return Ok(None) };
        let mut log = Self { end, ..Self::default() };
        for (index, (_, file)) in segments.drain(first..).enumerate() {
            let bytes = read(&file)?;
            if index == 0 && !ends_at(&bytes, end, epoch) {
                return Ok(None);
            }
            log.take(&bytes, &file)?;
        }
        Ok(Some(log))
    }

    /// Reads a copy of the log that was fetched from the controllers.
    ///
    /// # Errors
    /// Returns an error if the snapshot or a batch is damaged.
    pub fn of_copy(copy: &MetadataCopy) -> Result<Self, MetadataLogError> {
        let name = Path::new("the controllers' copy");
        let mut log = Self::default();
        if let Some((id, bytes)) = &copy.snapshot {
            let snapshot = Snapshot::read(bytes);
            let failed = |source| MetadataLogError::Checkpoint { path: name.to_owned(), source };
            log.snapshot = Some((id.end_offset, snapshot.map_err(failed)?.records));
            log.end = id.end_offset;
        } else if let Some(first) = copy.batches.first().and_then(|batch| Batches::new(&batch.bytes).next()) {
            log.end = first.map(|first| first.header.base_offset).unwrap_or_default();
        }
        for batch in &copy.batches {
            log.take(&batch.bytes, name)?;
        }
        Ok(log)
    }

    /// Returns the first offset whose state can be restored.
    pub fn start(&self) -> Offset {
        self.snapshot.as_ref().map_or(Offset::ZERO, |(end, _)| *end)
    }

    /// Returns true if the log may have contained this offset in this leader epoch. All records of a batch have the
    /// same epoch, and epochs never decrease.
    pub fn has(&self, offset: Offset, epoch: LeaderEpoch) -> bool {
        let after = self.batches.partition_point(|batch| batch.base_offset <= offset);
        let next = self.batches.get(after).and_then(|batch| batch.epoch);
        let Some(batch) = after.checked_sub(1).map(|index| &self.batches[index]) else {
            return next.is_none_or(|next| epoch <= next);
        };
        let count = i64::try_from(batch.records.len()).expect("the number of records fits into an i64");
        if offset < batch.base_offset + count {
            return batch.epoch.is_none_or(|found| found == epoch);
        }
        batch.epoch.is_none_or(|before| before <= epoch) && next.is_none_or(|next| epoch <= next)
    }

    /// Builds the metadata image up to an offset (exclusive).
    ///
    /// # Errors
    /// Returns an error if a record contradicts earlier ones.
    pub fn image_at(&self, end: Offset) -> Result<Image, ReplayError> {
        let mut image = Image::new();
        self.records_until(end).try_for_each(|record| image.apply(record))?;
        Ok(image)
    }

    /// Returns the records of the snapshot and of the batches up to an offset (exclusive), in order.
    pub fn records_until(&self, end: Offset) -> impl Iterator<Item = &MetadataRecord> {
        let snapshot = self.snapshot.iter().flat_map(|(_, records)| records);
        let batches = self.batches.iter().flat_map(move |batch| {
            let offsets = (batch.base_offset.0..).take_while(move |offset| *offset < end.0);
            batch.records.iter().zip(offsets).map(|(record, _)| record)
        });
        snapshot.chain(batches)
    }

    /// Adds the batches of a segment. Batches that are already known are skipped.
    fn take(&mut self, bytes: &[u8], path: &Path) -> Result<(), MetadataLogError> {
        let mut batches = Batches::new(bytes);
        loop {
            let at = batches.position();
            let Some(batch) = batches.next() else { return Ok(()) };
            let broken = |source| MetadataLogError::Batch { path: path.to_owned(), at, source };
            let batch = batch.map_err(broken)?;

            let header = &batch.header;
            if header.next_offset() <= self.end {
                continue;
            }
            if header.base_offset > self.end {
                let start = header.base_offset;
                return Err(MetadataLogError::Gap { end: self.end, start, path: path.to_owned() });
            }

            batch.verify_crc().map_err(broken)?;
            self.end = header.next_offset();
            if header.attributes.is_control() {
                continue;
            }

            let payload = batch.payload(Limit::default()).map_err(broken)?;
            let mut records = Vec::new();
            for record in payload.records() {
                let record = record.map_err(broken)?;
                let offset = record.offset;
                let malformed = |source| MetadataLogError::Record { path: path.to_owned(), offset, source };
                let value = record.value.unwrap_or_default();
                records.push(MetadataRecord::decode(value).map_err(malformed)?.0);
            }

            self.batches.push(LogBatch {
                base_offset: header.base_offset,
                epoch: header.partition_leader_epoch,
                appended_ms: header.max_timestamp,
                records,
            });
        }
    }
}

/// Files with the offsets in their names, in ascending order.
type Files = Vec<(Offset, PathBuf)>;

/// Returns the segments and the checkpoints in a directory.
fn files(path: &Path) -> Result<(Files, Files), MetadataLogError> {
    let failed = ReadError::at(path);
    let mut segments = Vec::new();
    let mut checkpoints = Vec::new();
    for entry in fs::read_dir(path).map_err(&failed)? {
        let file = entry.map_err(&failed)?.path();
        let name = file.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        match offset_of(&file) {
            Some(offset) if name.ends_with(SEGMENT) => segments.push((offset, file)),
            Some(offset) if name.ends_with(CHECKPOINT) => checkpoints.push((offset, file)),
            _ => {}
        }
    }

    segments.sort();
    checkpoints.sort();
    Ok((segments, checkpoints))
}

/// Returns true if a batch with this leader epoch ends at this offset.
fn ends_at(bytes: &[u8], end: Offset, epoch: LeaderEpoch) -> bool {
    let batches = Batches::new(bytes).map_while(Result::ok);
    let mut ends = batches.map(|batch| (batch.header.next_offset(), batch.header.partition_leader_epoch));
    ends.find(|(next, _)| *next >= end).is_some_and(|(next, found)| next == end && found == Some(epoch))
}

/// Maximum number of bytes that are read beyond the size that a file had at the start.
const GROWTH_MAX_BYTES: u64 = 64 << 20;

fn read(path: &Path) -> Result<Vec<u8>, ReadError> {
    // A segment may grow while it is read, but a device never ends.
    let bytes =
        fs::metadata(path).and_then(|file| kr_text::file::read_at_most(path, file.len() + GROWTH_MAX_BYTES));
    bytes.map_err(ReadError::at(path))
}

fn checkpoint(path: &Path) -> Result<Vec<MetadataRecord>, MetadataLogError> {
    let snapshot = Snapshot::read(&read(path)?);
    Ok(snapshot.map_err(|source| MetadataLogError::Checkpoint { path: path.to_owned(), source })?.records)
}

/// Returns the offset at the beginning of a file name.
fn offset_of(path: &Path) -> Option<Offset> {
    let digits = path.file_name()?.to_str()?.get(..OFFSET_DIGITS)?;
    digits.parse().ok().map(Offset)
}
