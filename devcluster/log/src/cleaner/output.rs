//! Output of a cleaning: a new segment in files with the suffix `.cleaned`.
//!
//! The segment is durable after it is finished. If a crash occurs before the log has installed it, its files are
//! deleted at the next start.

use std::sync::Arc;

use kr_wire::batch::BatchHeader;
use kr_wire::ids::Offset;

use crate::dir::Dir;
use crate::disk::DiskFile;
use crate::error::{IoContext, LogError};
use crate::index::{AbortedTransaction, Building, IndexedBatch, transaction};
use crate::layout::{FileKind, Leftover};
use crate::mutants::{self, Mutant};

/// Number of bytes after which the file is synced. Many small syncs delay other writes less than a large one.
const SYNC_BYTES: u64 = 8 << 20;

/// Files of a new segment.
#[derive(Debug)]
pub(crate) struct Output {
    dir: Dir,
    base: Offset,
    file: Arc<dyn DiskFile>,
    written: u64,
    synced: u64,
    /// Batches that are not written to the file yet.
    buffer: Vec<u8>,
    index: Building,
    index_interval: u32,
    aborted: Vec<AbortedTransaction>,
}

impl Output {
    /// Starts a new segment. Deletes files of an earlier attempt.
    pub(crate) fn create(dir: &Dir, base: Offset, index_interval: u32) -> Result<Self, LogError> {
        discard(dir, base)?;
        let path = dir.leftover(base, FileKind::Log, Leftover::Cleaned);
        let file = dir.disk.open(&path, true).at("create", &path)?;
        Ok(Self {
            dir: dir.clone(),
            base,
            file,
            written: 0,
            synced: 0,
            buffer: Vec::new(),
            index: Building::default(),
            index_interval,
            aborted: Vec::new(),
        })
    }

    /// Adds a batch.
    pub(crate) fn push(&mut self, header: &BatchHeader, bytes: &[u8]) {
        let relative = u32::try_from(header.last_offset() - self.base).unwrap_or(u32::MAX);
        let noted = IndexedBatch {
            position: self.size(),
            bytes: bytes.len() as u64,
            relative,
            max_timestamp: header.max_timestamp,
        };
        self.index.note(noted, self.index_interval);
        self.buffer.extend_from_slice(bytes);
    }

    /// Adds an aborted transaction that still has batches.
    pub(crate) fn push_aborted(&mut self, aborted: AbortedTransaction) {
        self.aborted.push(aborted);
    }

    /// Returns the total size of the batches in bytes.
    pub(crate) fn size(&self) -> u64 {
        self.written + self.buffer.len() as u64
    }

    /// Writes the buffered batches to the file. Returns the number of bytes.
    pub(crate) fn write(&mut self) -> Result<u64, LogError> {
        let path = self.dir.leftover(self.base, FileKind::Log, Leftover::Cleaned);
        let bytes = self.buffer.len() as u64;
        if bytes > 0 {
            self.file.write_at(&self.buffer, self.written).at("write", &path)?;
            self.written += bytes;
            self.buffer.clear();
        }
        if self.written - self.synced >= SYNC_BYTES {
            self.file.sync().at("sync", &path)?;
            self.synced = self.written;
        }
        Ok(bytes)
    }

    /// Completes all files and syncs them. Returns the total size of the batches.
    pub(crate) fn finish(mut self) -> Result<u64, LogError> {
        self.write()?;
        if !mutants::planted(Mutant::CleanedSegmentNotSynced) {
            self.file.sync().at("sync", &self.dir.path)?;
        }
        let (offset_entries, time_entries) = self.index.finish();
        self.put(FileKind::OffsetIndex, &offset_entries)?;
        self.put(FileKind::TimeIndex, &time_entries)?;
        if !self.aborted.is_empty() {
            self.aborted.sort_by_key(|aborted| aborted.last_offset);
            let content: Vec<u8> = self.aborted.iter().flat_map(transaction::encode).collect();
            self.put(FileKind::TransactionIndex, &content)?;
        }
        Ok(self.written)
    }

    fn put(&self, kind: FileKind, content: &[u8]) -> Result<(), LogError> {
        let path = self.dir.leftover(self.base, kind, Leftover::Cleaned);
        self.dir.disk.put(&path, content, true).at("write", &path)
    }
}

/// Deletes the files of a segment that is not needed.
pub(crate) fn discard(dir: &Dir, base: Offset) -> Result<(), LogError> {
    FileKind::OF_SEGMENT
        .into_iter()
        .try_for_each(|kind| dir.remove(&dir.leftover(base, kind, Leftover::Cleaned)))
}
