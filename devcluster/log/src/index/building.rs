//! Indexes of the active segment, in memory.

use super::{OFFSET_ENTRY, OffsetEntry, TIME_ENTRY, TimeEntry, parse_all};
use crate::lazy::Empty;

/// Offset index and time index of the active segment. Empty ones allocate no memory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Building {
    offset_entries: Vec<OffsetEntry>,
    time_entries: Vec<TimeEntry>,
    /// Number of bytes of batches since the last entry.
    since_entry: u64,
    /// Largest timestamp of the segment, with the last offset of its batch.
    largest: Option<TimeEntry>,
}

impl Empty for Building {
    const EMPTY: &'static Self =
        &Self { offset_entries: Vec::new(), time_entries: Vec::new(), since_entry: 0, largest: None };
}

/// Properties of a batch that the indexes need.
#[derive(Clone, Copy, Debug)]
pub(crate) struct IndexedBatch {
    pub position: u64,
    pub bytes: u64,
    /// Last offset, relative to the base offset.
    pub relative: u32,
    pub max_timestamp: i64,
}

impl Building {
    /// Reads index files that were written by a clean close. The number of bytes since the last entry is unknown then.
    pub(crate) fn parse(offset_entries: &[u8], time_entries: &[u8]) -> Self {
        let time_entries: Vec<TimeEntry> = parse_all(time_entries, TimeEntry::parse);
        Self {
            offset_entries: parse_all(offset_entries, OffsetEntry::parse),
            largest: time_entries.last().copied(),
            time_entries,
            since_entry: 0,
        }
    }

    /// Returns true if the entries of both indexes ascend.
    pub(crate) fn is_ordered(&self) -> bool {
        self.offset_entries.is_sorted_by(|a, b| a.relative < b.relative && a.position < b.position)
            && self.time_entries.is_sorted_by(|a, b| a.timestamp < b.timestamp && a.relative <= b.relative)
    }

    /// Adds a batch after it was appended.
    pub(crate) fn note(&mut self, batch: IndexedBatch, interval_bytes: u32) {
        if self.largest.is_none_or(|largest| batch.max_timestamp > largest.timestamp) {
            self.largest = Some(TimeEntry { timestamp: batch.max_timestamp, relative: batch.relative });
        }
        if self.since_entry > u64::from(interval_bytes) {
            // Positions always fit, because the segment size is limited to an int32.
            if let Ok(position) = u32::try_from(batch.position) {
                self.offset_entries.push(OffsetEntry { relative: batch.relative, position });
            }
            self.add_time_entry();
            self.since_entry = 0;
        }
        self.since_entry += batch.bytes;
    }

    /// Adds the largest timestamp to the time index, if it is larger than that of the last entry.
    fn add_time_entry(&mut self) {
        if let Some(largest) = self.largest
            && self.time_entries.last().is_none_or(|last| largest.timestamp > last.timestamp)
        {
            self.time_entries.push(largest);
        }
    }

    /// Returns the largest timestamp of the segment.
    pub(crate) fn largest(&self) -> Option<TimeEntry> {
        self.largest
    }

    /// Returns the position at which to start the search for the batch with a relative offset.
    pub(crate) fn position_of(&self, relative: u32) -> u32 {
        let after = self.offset_entries.partition_point(|entry| entry.relative <= relative);
        after.checked_sub(1).map_or(0, |at| self.offset_entries[at].position)
    }

    /// Returns the position of the last entry at or below a position, or 0 if there is none.
    pub(crate) fn position_up_to(&self, position: u32) -> u32 {
        let after = self.offset_entries.partition_point(|entry| entry.position <= position);
        after.checked_sub(1).map_or(0, |at| self.offset_entries[at].position)
    }

    /// Returns the last entry of the offset index.
    pub(crate) fn last_offset_entry(&self) -> Option<OffsetEntry> {
        self.offset_entries.last().copied()
    }

    /// Returns the relative offset at which to start the search for a timestamp. All earlier records have lower
    /// timestamps.
    pub(crate) fn before(&self, timestamp: i64) -> u32 {
        let after = self.time_entries.partition_point(|entry| entry.timestamp < timestamp);
        after.checked_sub(1).map_or(0, |at| self.time_entries[at].relative)
    }

    /// Returns true if an index file of `max_bytes` has no room for another entry in addition to the final one.
    pub(crate) fn is_full(&self, max_bytes: u32) -> bool {
        let max_bytes = max_bytes as usize;
        self.offset_entries.len() >= max_bytes / OFFSET_ENTRY
            || self.time_entries.len() + 1 >= max_bytes / TIME_ENTRY
    }

    /// Removes the entries of batches that end at or after a relative offset or start at or after a position. The
    /// largest timestamp is then only known up to the last remaining entry, so the caller must add the batches after it
    /// again.
    pub(crate) fn truncate(&mut self, relative: u32, position: u64) {
        let offset_entries = self
            .offset_entries
            .partition_point(|entry| entry.relative < relative && u64::from(entry.position) < position);
        self.offset_entries.truncate(offset_entries);
        // Later entries of the time index are either the final one from a clean close, or will be added again.
        let known = self.last_offset_entry().map_or(0, |entry| entry.relative);
        let time_entries =
            self.time_entries.partition_point(|entry| entry.relative < relative && entry.relative <= known);
        self.time_entries.truncate(if self.offset_entries.is_empty() { 0 } else { time_entries });
        self.largest = self.time_entries.last().copied();
        self.since_entry = 0;
    }

    /// Returns the content of both index files, including the final entry of the time index.
    pub(crate) fn finish(&mut self) -> (Vec<u8>, Vec<u8>) {
        self.add_time_entry();
        let mut offset_entries = Vec::with_capacity(self.offset_entries.len() * OFFSET_ENTRY);
        self.offset_entries.iter().for_each(|entry| entry.write(&mut offset_entries));
        let mut time_entries = Vec::with_capacity(self.time_entries.len() * TIME_ENTRY);
        self.time_entries.iter().for_each(|entry| entry.write(&mut time_entries));
        (offset_entries, time_entries)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn noted(number: u64, bytes: u64, max_timestamp: i64) -> IndexedBatch {
        IndexedBatch { position: number * bytes, bytes, relative: number as u32, max_timestamp }
    }

    #[test]
    fn entry_is_added_when_the_interval_is_exceeded() {
        let mut index = Building::default();
        for number in 0..10 {
            index.note(noted(number, 40, number as i64), 100);
        }
        // The sizes since the last entry are 40, 80 and 120. Only 120 exceeds the interval of 100, so the fourth batch
        // gets an entry, then every third one.
        let offset_entries: Vec<u32> = index.offset_entries.iter().map(|entry| entry.relative).collect();
        assert_eq!(offset_entries, [3, 6, 9]);
        assert_eq!(index.position_of(2), 0);
        assert_eq!(index.position_of(3), 120);
        assert_eq!(index.position_of(8), 240);
    }

    #[test]
    fn time_index_holds_ascending_maxima() {
        let mut index = Building::default();
        for (number, timestamp) in [5, 3, 9, 9, 1, 12].into_iter().enumerate() {
            index.note(noted(number as u64, 40, timestamp), 10);
        }
        let time_entries: Vec<(i64, u32)> =
            index.time_entries.iter().map(|m| (m.timestamp, m.relative)).collect();
        assert_eq!(time_entries, [(5, 0), (9, 2), (12, 5)]);
        assert_eq!(index.before(5), 0);
        assert_eq!(index.before(6), 0);
        assert_eq!(index.before(10), 2);
        assert_eq!(index.largest(), Some(TimeEntry { timestamp: 12, relative: 5 }));
    }

    #[test]
    fn finished_files_end_with_the_largest_timestamp() {
        let mut index = Building::default();
        index.note(noted(0, 40, 7), 4096);
        let (offset_entries, time_entries) = index.finish();
        assert_eq!(offset_entries, b"");
        assert_eq!(time_entries, [0, 0, 0, 0, 0, 0, 0, 7, 0, 0, 0, 0]);
        assert_eq!(index.finish().1, time_entries, "finishing again adds nothing");
        assert_eq!(Building::parse(&offset_entries, &time_entries).largest(), index.largest());
    }

    #[test]
    fn truncated_index_has_only_entries_before() {
        let mut index = Building::default();
        for number in 0..10 {
            index.note(noted(number, 40, number as i64), 100);
        }
        index.truncate(6, 240);
        assert_eq!(index.last_offset_entry(), Some(OffsetEntry { relative: 3, position: 120 }));
        assert_eq!(index.largest(), Some(TimeEntry { timestamp: 3, relative: 3 }));
        index.truncate(0, 0);
        assert_eq!(index, Building::default());
    }

    #[test]
    fn full_index_keeps_room_for_the_final_entry() {
        let mut index = Building::default();
        assert!(!index.is_full(24));
        index.note(noted(0, 40, 0), 10);
        index.note(noted(1, 40, 1), 10);
        assert!(index.is_full(24), "one of two slots of the time index is left");
    }
}
