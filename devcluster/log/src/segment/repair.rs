//! Checks of a closed segment's offset index and time index against its batches, and their repair.
//!
//! A check reads both files, but only the headers of a few batches. It never changes the batches.

use kr_wire::batch::BatchHeader;

use super::{Index, Placed, Segment};
use crate::dir::Dir;
use crate::error::LogError;
use crate::index::{Building, OFFSET_ENTRY, TIME_ENTRY};
use crate::layout::FileKind;

impl Segment {
    /// Rebuilds the index files if they contradict the batches. Returns the files that changed, and the header of the
    /// last batch. The files stay as they are if the batches themselves are damaged.
    pub(crate) fn repair_indexes(
        mut self,
        dir: &Dir,
        interval_bytes: u32,
    ) -> Result<(Vec<FileKind>, Option<BatchHeader>), LogError> {
        let offsets = dir.read(self.base, FileKind::OffsetIndex)?.unwrap_or_default();
        let times = dir.read(self.base, FileKind::TimeIndex)?.unwrap_or_default();
        let index = Building::parse(&offsets, &times);
        let is_whole = offsets.len().is_multiple_of(OFFSET_ENTRY) && times.len().is_multiple_of(TIME_ENTRY);
        if is_whole && index.is_ordered() {
            self.index = Index::Building(index);
            if let Checked::Matches(last) = self.check_index(dir)? {
                return Ok((Vec::new(), last));
            }
        }
        let (mut rebuilt, mut last) = (Self::new(self.base, self.created_ms), None);
        let end = self.for_each_header(dir, 0, |_, header| {
            rebuilt.note(Placed::of(header), interval_bytes);
            last = Some(*header);
        })?;
        let mut changed = Vec::new();
        if let (Index::Building(index), true) = (&mut rebuilt.index, end == self.size) {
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

    /// Compares the last entries of both indexes with the batches that they point to, and with all later ones.
    fn check_index(&self, dir: &Dir) -> Result<Checked, LogError> {
        let Index::Building(index) = &self.index else { return Ok(Checked::Differs) };
        let entry = index.last_offset_entry();
        let (mut first, mut last, mut latest) = (None, None, NO_TIMESTAMP);
        let end =
            self.for_each_header(dir, entry.map_or(0, |entry| entry.position.into()), |_, header| {
                first.get_or_insert(header.last_offset());
                latest = latest.max(header.max_timestamp);
                last = Some(*header);
            })?;
        // Kafka may index several batches at once, with the position of the first and the offset of the last.
        let points_to_its_batch = entry.is_none_or(|entry| {
            let offset = self.base + i64::from(entry.relative);
            first.zip(last).is_some_and(|(first, last)| (first..=last.last_offset()).contains(&offset))
        });
        if end != self.size || !points_to_its_batch {
            return Ok(Checked::Differs);
        }
        let has_largest = match index.largest() {
            None => latest == NO_TIMESTAMP,
            Some(largest) => match self.find(dir, self.base + i64::from(largest.relative)) {
                Ok(found) => {
                    latest <= largest.timestamp
                        && found.is_some_and(|(_, header)| header.max_timestamp == largest.timestamp)
                }
                Err(LogError::Corrupt { .. }) => false,
                Err(error) => return Err(error),
            },
        };
        Ok(if has_largest { Checked::Matches(last) } else { Checked::Differs })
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
