//! Restoring of a segment's indexes from its batches: at startup, after a truncation, and during recovery.

use std::path::Path;
use std::sync::Arc;

use kr_wire::batch::Batch;
use kr_wire::ids::Offset;

use super::{Extent, Index, Placed, Segment, relative};
use crate::dir::Dir;
use crate::disk::DiskFile;
use crate::error::{IoContext, LogError};
use crate::index::Building;
use crate::layout::FileKind;
use crate::scan::{self, Scan};

impl Segment {
    /// Opens a segment for appends. Uses its existing index files. Returns the size of the valid part of the file.
    pub(crate) fn load(
        dir: &Dir,
        base: Offset,
        file_size: u64,
        interval_bytes: u32,
        now_ms: i64,
    ) -> Result<(Self, Extent), LogError> {
        let mut segment = Self::sealed(base, base, file_size, now_ms);
        segment.unseal(dir, interval_bytes)?;
        let extent = Extent { valid: segment.size, file: file_size };
        Ok((segment, extent))
    }

    /// Reopens a closed segment for appends by loading its index files.
    pub(crate) fn unseal(&mut self, dir: &Dir, interval_bytes: u32) -> Result<(), LogError> {
        if !self.is_sealed() {
            return Ok(());
        }
        let offset_entries = dir.read(self.base, FileKind::OffsetIndex)?.unwrap_or_default();
        let time_entries = dir.read(self.base, FileKind::TimeIndex)?.unwrap_or_default();
        let mut building = Building::parse(&offset_entries, &time_entries);
        let leads_out =
            building.last_offset_entry().is_some_and(|entry| u64::from(entry.position) >= self.size);
        if leads_out {
            building = Building::default();
        }
        self.index = Index::Building(building.into());
        self.index_again(dir, interval_bytes)
    }

    /// Adds all batches after the last index entry again. Sets the size and the next offset accordingly.
    fn index_again(&mut self, dir: &Dir, interval_bytes: u32) -> Result<(), LogError> {
        let Index::Building(building) = &self.index else { return Ok(()) };
        let from = building.last_offset_entry().map_or(0, |entry| u64::from(entry.position));
        let mut headers = Vec::new();
        self.for_each_header(dir, from, |_, header| headers.push(Placed::of(header)))?;
        self.first_timestamp = None;
        if from > 0 {
            self.first_timestamp = self.find(dir, self.base)?.map(|(_, header)| header.max_timestamp);
        }
        self.next = self.base;
        self.size = from;
        for placed in headers {
            self.note(placed, interval_bytes);
        }
        Ok(())
    }

    /// Removes all batches, starting with the one that contains `offset`.
    pub(crate) fn truncate(
        &mut self,
        dir: &Dir,
        offset: Offset,
        interval_bytes: u32,
    ) -> Result<(), LogError> {
        self.unseal(dir, interval_bytes)?;
        if let Some((position, header)) = self.find(dir, offset)? {
            self.aborted(dir)?;
            if let Some(aborted) = self.aborted.get_mut() {
                aborted.retain(|entry| entry.last_offset < header.base_offset);
            }
            self.cut(dir, position)?;
            if let Index::Building(building) = &mut self.index {
                building.truncate(relative(self.base, header.base_offset), position);
            }
            self.index_again(dir, interval_bytes)?;
        }
        Ok(())
    }

    /// Truncates the file.
    pub(crate) fn cut(&mut self, dir: &Dir, size: u64) -> Result<(), LogError> {
        self.file(dir)?.set_len(size).at("cut", &dir.file(self.base, FileKind::Log))?;
        self.size = size;
        self.torn = false;
        Ok(())
    }

    /// Checks all batches of a file and rebuilds the indexes. Deletes the transaction index, which `visit` restores.
    /// Stops at the first batch that is invalid or for which `visit` returns false. Does not truncate the file.
    pub(crate) fn recover(
        dir: &Dir,
        base: Offset,
        file_size: u64,
        interval_bytes: u32,
        now_ms: i64,
        mut visit: impl FnMut(&mut Self, &Batch<'_>) -> Result<bool, LogError>,
    ) -> Result<(Self, Extent), LogError> {
        let mut segment = Self::new(base, now_ms);
        dir.remove(&dir.file(base, FileKind::TransactionIndex))?;
        let path = dir.file(base, FileKind::Log);
        let file = Arc::clone(segment.file(dir)?);
        let mut scan = Scan::new(file.as_ref(), &path, 0, file_size, scan::ALL);
        while let Some(Ok(batch)) = scan.batch()? {
            let header = batch.header;
            let in_order = header.base_offset >= segment.next && segment.reaches(header.last_offset());
            if !in_order || batch.verify_crc().is_err() || !visit(&mut segment, &batch)? {
                break;
            }
            segment.note(Placed::of(&header), interval_bytes);
            scan.pass(&header);
        }
        let extent = Extent { valid: scan.position(), file: file_size };
        Ok((segment, extent))
    }

    /// Returns the offset after the last batch in a segment file.
    pub(crate) fn end_of(
        file: &dyn DiskFile,
        path: &Path,
        base: Offset,
        size: u64,
    ) -> Result<Offset, LogError> {
        let mut scan = Scan::new(file, path, 0, size, scan::HEADERS);
        let mut end = base;
        while let Some(Ok(header)) = scan.header()? {
            end = header.next_offset();
            scan.pass(&header);
        }
        Ok(end)
    }
}
