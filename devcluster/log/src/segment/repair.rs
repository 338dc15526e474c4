//! Checks of a closed segment's offset index and time index against its batches, and their repair.
//!
//! A check reads both files, and usually only the headers of the last few batches. It never changes the batches.

use kr_wire::batch::BatchHeader;
use kr_wire::ids::Offset;

use super::{Index, Placed, Segment};
use crate::dir::Dir;
use crate::error::LogError;
use crate::index::{Building, OFFSET_ENTRY, TIME_ENTRY};
use crate::layout::FileKind;

impl Segment {
    /// Rebuilds the index files if they contradict the batches. Returns the files that changed, and the header of the
    /// last batch. The files stay as they are if the batches themselves are damaged.
    pub(crate) fn repair_indexes(
        &self,
        dir: &Dir,
        interval_bytes: u32,
    ) -> Result<(Vec<FileKind>, Option<BatchHeader>), LogError> {
        let offsets = dir.read(self.base, FileKind::OffsetIndex)?.unwrap_or_default();
        let times = dir.read(self.base, FileKind::TimeIndex)?.unwrap_or_default();
        let index = Building::parse(&offsets, &times);
        let is_whole = offsets.len().is_multiple_of(OFFSET_ENTRY) && times.len().is_multiple_of(TIME_ENTRY);
        if is_whole
            && index.is_ordered()
            && let Checked::Matches(last) = self.check_index(dir, &index)?
        {
            return Ok((Vec::new(), last));
        }

        let mut rebuilt = Self::new(self.base, self.created_ms);
        let mut last = None;
        let end = self.for_each_header(dir, 0, |_, header| {
            rebuilt.note(Placed::of(header), interval_bytes);
            last = Some(*header);
        })?;

        let mut changed = Vec::new();
        let are_batches_intact = end == self.size;
        if are_batches_intact && let Index::Building(index) = &mut rebuilt.index {
            let (new_offsets, new_times) = index.finish();
            for (kind, old, new) in
                [(FileKind::OffsetIndex, offsets, new_offsets), (FileKind::TimeIndex, times, new_times)]
            {
                if old != new {
                    dir.put(self.base, kind, &new)?;
                    changed.push(kind);
                }
            }
        }
        Ok((changed, last))
    }

    /// Compares the last entries of both indexes with the batches, from the one with the largest timestamp on.
    fn check_index(&self, dir: &Dir, index: &Building) -> Result<Checked, LogError> {
        let last_entry = index.last_offset_entry();
        let largest = index.largest();
        let from = largest.map_or(0, |largest| index.position_of(largest.relative));

        // Last offset of the batch that the last entry of the offset index points to.
        let mut offset_at_entry: Option<Offset> = None;
        let mut last_header: Option<BatchHeader> = None;
        let mut max_timestamp = NO_TIMESTAMP;
        let end = self.for_each_header(dir, u64::from(from), |position, header| {
            if last_entry.is_some_and(|entry| u64::from(entry.position) == position) {
                offset_at_entry = Some(header.last_offset());
            }
            max_timestamp = max_timestamp.max(header.max_timestamp);
            last_header = Some(*header);
        })?;

        let absolute = |relative: u32| self.base + i64::from(relative);
        let exists = |relative: u32| last_header.is_some_and(|last| absolute(relative) <= last.last_offset());
        // Kafka may index several batches at once, with the position of the first and the offset of the last.
        let offset_index_matches = last_entry.is_none_or(|entry| {
            exists(entry.relative) && offset_at_entry.is_some_and(|offset| offset <= absolute(entry.relative))
        });
        let time_index_matches = match largest {
            Some(largest) => exists(largest.relative) && largest.timestamp == max_timestamp,
            None => max_timestamp == NO_TIMESTAMP,
        };
        Ok(if end == self.size && offset_index_matches && time_index_matches {
            Checked::Matches(last_header)
        } else {
            Checked::Differs
        })
    }
}

/// Timestamp of records that have none.
const NO_TIMESTAMP: i64 = -1;

/// Result of comparing the indexes with the batches.
enum Checked {
    /// The indexes match. Contains the header of the last batch.
    Matches(Option<BatchHeader>),
    Differs,
}
