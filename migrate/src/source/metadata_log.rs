//! Content of a metadata log, from a `__cluster_metadata-0` directory, a single checkpoint, or the controllers.
//!
//! [`kr_log::metadata_dir`] reads the batches. If the log starts with a snapshot, the result is the newest snapshot and
//! the batches after it. A damaged log is an error, because its state could be that of an earlier phase.

use std::fs;
use std::path::{Path, PathBuf};

use kr_client::admin::MetadataCopy;
pub use kr_log::metadata_dir::MetadataBatch as LogBatch;
use kr_log::metadata_dir::{MetadataBatches, MetadataDir, MetadataDirError};
use kr_metadata::image::{Image, ReplayError};
use kr_metadata::snapshot::{Snapshot, SnapshotError};
use kr_text::file::ReadError;
use kr_wire::batch::Batches;
use kr_wire::ids::{LeaderEpoch, Offset};
use kr_wire::metadata_records::MetadataRecord;

/// Number of digits of an offset in a file name.
const OFFSET_DIGITS: usize = 20;

/// Reason why a metadata log cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum MetadataLogError {
    /// A checkpoint cannot be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The directory or a segment cannot be read, or is damaged.
    #[error(transparent)]
    Segments(#[from] MetadataDirError),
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
    /// Returns an error if a file cannot be read or is damaged, or if records are missing between two files. Zeros or
    /// an incomplete batch at the end are not an error.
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

        let dir = MetadataDir::list(path)?;
        if dir.is_empty() {
            return Err(MetadataLogError::Nothing { path: path.to_owned() });
        }
        let snapshot = match dir.snapshot_up_to(offset) {
            Some((file, path)) => Some((file.end_offset, checkpoint(path)?)),
            None => None,
        };
        let start = snapshot.as_ref().map_or(Offset::ZERO, |(end, _)| *end);
        Self::undamaged(snapshot, dir.read_from(start)?)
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
        let batches = MetadataDir::list(path)?.read_after(end, epoch)?;
        batches.map(|batches| Self::undamaged(None, batches)).transpose()
    }

    /// Reads a copy of the log that was fetched from the controllers.
    ///
    /// # Errors
    /// Returns an error if the snapshot or a batch is damaged.
    pub fn of_copy(copy: &MetadataCopy) -> Result<Self, MetadataLogError> {
        let name = Path::new("the controllers' copy");
        let mut snapshot = None;
        let mut start = Offset::ZERO;
        if let Some((id, bytes)) = &copy.snapshot {
            let failed = |source| MetadataLogError::Checkpoint { path: name.to_owned(), source };
            snapshot = Some((id.end_offset, Snapshot::read(bytes).map_err(failed)?.records));
            start = id.end_offset;
        } else if let Some(first) = copy.batches.first().and_then(|batch| Batches::new(&batch.bytes).next()) {
            start = first.map(|first| first.header.base_offset).unwrap_or_default();
        }

        let mut batches = MetadataBatches::starting_at(start);
        for batch in &copy.batches {
            batches.append(&batch.bytes, name)?;
        }
        Self::undamaged(snapshot, batches)
    }

    fn undamaged(
        snapshot: Option<(Offset, Vec<MetadataRecord>)>,
        read: MetadataBatches,
    ) -> Result<Self, MetadataLogError> {
        match read.damage {
            Some((_, damage)) => Err(damage.into()),
            None => Ok(Self { snapshot, batches: read.batches, end: read.end }),
        }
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
}

/// Maximum number of bytes that are read beyond the size that a file had at the start.
const GROWTH_MAX_BYTES: u64 = 64 << 20;

fn read(path: &Path) -> Result<Vec<u8>, ReadError> {
    // A pipe has no size, and a device never ends.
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

#[cfg(test)]
mod tests {
    use kr_log::layout::{self, FileKind};
    use kr_wire::batch::BatchBuilder;
    use kr_wire::metadata_records::BeginTransactionRecord;

    use super::*;

    /// Position of the second byte of a batch's length.
    const IN_LENGTH: usize = 9;

    fn batch(offset: i64) -> Vec<u8> {
        let record = MetadataRecord::from(BeginTransactionRecord { name: None });
        let mut batch = BatchBuilder::new(Offset(offset)).leader_epoch(LeaderEpoch(1));
        batch.push(0, None, Some(&record.encode(0)), &[]);
        batch.build().to_vec()
    }

    fn directory(segments: &[(i64, Vec<u8>)]) -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        for (base, bytes) in segments {
            fs::write(dir.path().join(layout::offset_file(Offset(*base), FileKind::Log)), bytes).unwrap();
        }
        dir
    }

    fn end_with(tail: &[u8]) -> Result<Offset, MetadataLogError> {
        Ok(MetadataLog::open(directory(&[(0, [&batch(0), tail].concat())]).path())?.end)
    }

    #[test]
    fn log_ends_before_zeros_or_an_incomplete_batch() {
        let next = batch(1);
        for tail in [&[0; 4096], &[0; 5][..], &next[..20], &next[..next.len() - 3]] {
            assert_eq!(end_with(tail).unwrap(), Offset(1));
        }
    }

    #[test]
    fn damage_is_an_error() {
        let flipped = |position: usize| {
            let mut bytes = batch(1);
            bytes[position] ^= 1;
            bytes
        };
        for tail in [
            flipped(batch(1).len() - 2),
            [flipped(IN_LENGTH), batch(2)].concat(),
            [vec![0; 100], batch(1)].concat(),
            batch(2),
        ] {
            assert!(matches!(end_with(&tail), Err(MetadataLogError::Segments(_))), "{tail:?}");
        }
    }

    #[test]
    fn log_continues_only_after_a_batch_of_the_same_epoch() {
        let dir = directory(&[(0, [batch(0), vec![0; 100]].concat()), (1, batch(1))]);
        let end_after = |epoch| {
            MetadataLog::open_after(dir.path(), Offset(1), LeaderEpoch(epoch)).unwrap().map(|log| log.end)
        };
        assert_eq!([1, 2].map(end_after), [Some(Offset(2)), None]);
    }
}
