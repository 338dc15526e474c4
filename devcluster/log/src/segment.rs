//! Segment of a log: a file with batches, its indexes, and its aborted transactions.
//!
//! Leader epochs and producer state are handled by the log.

mod rebuild;
mod repair;
mod search;

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use kr_wire::batch::BatchHeader;
use kr_wire::ids::Offset;

use crate::config::LogConfig;
use crate::dir::Dir;
use crate::disk::DiskFile;
use crate::error::{IoContext, LogError};
use crate::index::{AbortedTransaction, Building, IndexedBatch, Sealed, transaction};
use crate::layout::FileKind;
use crate::lazy::Lazy;

/// Consecutive batches that start at a base offset.
#[derive(Debug)]
pub(crate) struct Segment {
    pub base: Offset,
    /// Offset after the last batch. For a closed segment, the base offset of the next one.
    pub next: Offset,
    /// Total size of the complete batches in the file.
    size: u64,
    /// File, opened when needed. The first append creates it.
    file: OnceLock<Arc<dyn DiskFile>>,
    /// True if the file may contain invalid data after `size`, because a write failed.
    torn: bool,
    index: Index,
    /// Aborted transactions, loaded when needed.
    aborted: OnceLock<Vec<AbortedTransaction>>,
    /// Largest timestamp of the first batch, from which the age of the segment is calculated.
    first_timestamp: Option<i64>,
    created_ms: i64,
}

#[derive(Debug)]
enum Index {
    Building(Lazy<Building>),
    /// Index files, opened when needed.
    Sealed(Box<OnceLock<Sealed>>),
}

/// Position and size of a batch.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Placed {
    pub last_offset: Offset,
    pub bytes: u64,
    pub max_timestamp: i64,
}

impl Placed {
    pub(crate) fn of(header: &BatchHeader) -> Self {
        Self {
            last_offset: header.last_offset(),
            bytes: header.size as u64,
            max_timestamp: header.max_timestamp,
        }
    }
}

/// Result of checking a file: the size of its valid part and its total size.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Extent {
    pub valid: u64,
    pub file: u64,
}

impl Segment {
    /// Creates an empty segment without files.
    pub(crate) fn new(base: Offset, created_ms: i64) -> Self {
        Self {
            base,
            next: base,
            size: 0,
            file: OnceLock::new(),
            torn: false,
            index: Index::Building(Lazy::default()),
            aborted: OnceLock::from(Vec::new()),
            first_timestamp: None,
            created_ms,
        }
    }

    /// Creates a closed segment with complete files.
    pub(crate) fn sealed(base: Offset, next: Offset, size: u64, created_ms: i64) -> Self {
        Self {
            next,
            size,
            index: Index::Sealed(Box::default()),
            aborted: OnceLock::new(),
            ..Self::new(base, created_ms)
        }
    }

    /// Returns the total size of the batches in bytes.
    pub(crate) fn size(&self) -> u64 {
        self.size
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.size == 0
    }

    pub(crate) fn is_sealed(&self) -> bool {
        matches!(self.index, Index::Sealed(_))
    }

    /// Returns the file with the batches, which must exist.
    pub(crate) fn file(&self, dir: &Dir) -> Result<&Arc<dyn DiskFile>, LogError> {
        if let Some(file) = self.file.get() {
            return Ok(file);
        }
        let file = dir.open(self.base, FileKind::Log, false)?;
        Ok(self.file.get_or_init(|| file))
    }

    /// Creates the file if it does not exist.
    pub(crate) fn create(&mut self, dir: &Dir) -> Result<(), LogError> {
        if self.file.get().is_none() {
            let file = dir.open(self.base, FileKind::Log, true)?;
            self.file.get_or_init(|| file);
        }
        Ok(())
    }

    /// Allocates disk space for this number of bytes, if the file system supports it. The size of the file does not
    /// change.
    pub(crate) fn reserve(&mut self, dir: &Dir, bytes: u64) -> Result<(), LogError> {
        self.create(dir)?;
        self.file(dir)?.reserve(bytes).at("reserve space for", &dir.file(self.base, FileKind::Log))
    }

    /// Releases allocated disk space that is not needed.
    pub(crate) fn release(&mut self, dir: &Dir, bytes: u64) -> Result<(), LogError> {
        self.create(dir)?;
        self.file(dir)?.release(self.size, bytes).at("release space of", &dir.file(self.base, FileKind::Log))
    }

    /// Returns true if a batch must be appended to a new segment.
    pub(crate) fn is_full_for(
        &self,
        batch: Placed,
        config: &LogConfig,
        max_age: Duration,
        now_ms: i64,
    ) -> bool {
        if self.is_empty() {
            // A new segment would not help, unless the offset is too high for this one.
            return !self.reaches(batch.last_offset);
        }
        let age_ms = match self.first_timestamp {
            Some(first) if first >= 0 => batch.max_timestamp.saturating_sub(first),
            _ => now_ms.saturating_sub(self.created_ms),
        };
        let max_age_ms = i64::try_from(max_age.as_millis()).unwrap_or(i64::MAX);
        let index_is_full = match &self.index {
            Index::Building(building) => building.is_full(config.index_max_bytes),
            Index::Sealed(_) => true,
        };
        self.size + batch.bytes > u64::from(config.segment_bytes)
            || age_ms > max_age_ms
            || index_is_full
            || !self.reaches(batch.last_offset)
    }

    /// Returns true if several batches with this total size can be appended with one write. The first one is known to
    /// fit.
    pub(crate) fn takes_run(&self, run: Placed, config: &LogConfig) -> bool {
        self.size + run.bytes <= u64::from(config.segment_bytes) && self.reaches(run.last_offset)
    }

    fn reaches(&self, offset: Offset) -> bool {
        (0..=i64::from(i32::MAX)).contains(&(offset - self.base))
    }

    /// Appends whole batches with one write, then updates the indexes.
    ///
    /// After an error, the segment is unchanged. The next append removes incomplete data from the file.
    pub(crate) fn append(
        &mut self,
        dir: &Dir,
        bytes: &[u8],
        batches: impl Iterator<Item = Placed>,
        interval_bytes: u32,
    ) -> Result<(), LogError> {
        self.create(dir)?;
        self.remove_torn_write(dir)?;
        let written = self.file(dir)?.write_at(bytes, self.size);
        if let Err(error) = written {
            self.torn = true;
            return Err(error).at("append to", &dir.file(self.base, FileKind::Log));
        }
        for batch in batches {
            self.note(batch, interval_bytes);
        }
        Ok(())
    }

    /// Removes incomplete data of a failed write.
    pub(crate) fn remove_torn_write(&mut self, dir: &Dir) -> Result<(), LogError> {
        if self.torn {
            self.file(dir)?.set_len(self.size).at("cut", &dir.file(self.base, FileKind::Log))?;
            self.torn = false;
        }
        Ok(())
    }

    fn note(&mut self, batch: Placed, interval_bytes: u32) {
        let relative = relative(self.base, batch.last_offset);
        if let Index::Building(building) = &mut self.index {
            let noted = IndexedBatch {
                position: self.size,
                bytes: batch.bytes,
                relative,
                max_timestamp: batch.max_timestamp,
            };
            building.note(noted, interval_bytes);
        }
        if self.is_empty() {
            self.first_timestamp = Some(batch.max_timestamp);
        }
        self.size += batch.bytes;
        self.next = batch.last_offset + 1;
    }
    /// Returns the aborted transactions whose markers are in this segment, ordered by marker.
    pub(crate) fn aborted(&self, dir: &Dir) -> Result<&[AbortedTransaction], LogError> {
        if let Some(aborted) = self.aborted.get() {
            return Ok(aborted);
        }
        let aborted = match dir.read(self.base, FileKind::TransactionIndex)? {
            None => Vec::new(),
            Some(bytes) => transaction::decode(&bytes).ok_or_else(|| {
                LogError::corrupt(
                    &dir.file(self.base, FileKind::TransactionIndex),
                    "it has an unknown layout",
                )
            })?,
        };
        Ok(self.aborted.get_or_init(|| aborted))
    }

    /// Adds an aborted transaction. It is written to its file together with the other indexes.
    pub(crate) fn push_aborted(&mut self, dir: &Dir, entry: AbortedTransaction) -> Result<(), LogError> {
        self.aborted(dir)?;
        if let Some(aborted) = self.aborted.get_mut() {
            aborted.push(entry);
        }
        Ok(())
    }

    /// Writes the index files and closes the segment for appends.
    pub(crate) fn seal(&mut self, dir: &Dir) -> Result<(), LogError> {
        self.remove_torn_write(dir)?;
        self.write_indexes(dir)?;
        self.index = Index::Sealed(Box::default());
        Ok(())
    }

    /// Writes the index files as for a closed segment.
    pub(crate) fn write_indexes(&mut self, dir: &Dir) -> Result<(), LogError> {
        if let Index::Building(building) = &mut self.index {
            let (offset_entries, time_entries) = building.finish();
            dir.put(self.base, FileKind::OffsetIndex, &offset_entries)?;
            dir.put(self.base, FileKind::TimeIndex, &time_entries)?;
        }
        // Aborted transactions that were not loaded have not changed.
        match self.aborted.get().map(Vec::as_slice) {
            None => Ok(()),
            Some([]) => dir.remove_later(&dir.file(self.base, FileKind::TransactionIndex)),
            Some(aborted) => {
                let content: Vec<u8> = aborted.iter().flat_map(transaction::encode).collect();
                dir.put(self.base, FileKind::TransactionIndex, &content)
            }
        }
    }
}

/// Converts an offset to a relative one for an index entry. Offsets outside the valid range are limited to it.
fn relative(base: Offset, offset: Offset) -> u32 {
    u32::try_from((offset - base).max(0)).unwrap_or(u32::MAX)
}
