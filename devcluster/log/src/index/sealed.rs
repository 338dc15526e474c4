//! Index files of a closed segment, which are searched on disk.

use std::io;
use std::sync::Arc;

use super::{OFFSET_ENTRY, OffsetEntry, TIME_ENTRY, TimeEntry};
use crate::disk::DiskFile;

/// Offset index and time index in files.
#[derive(Clone, Debug)]
pub(crate) struct Sealed {
    offset_entries: Entries<OFFSET_ENTRY>,
    time_entries: Entries<TIME_ENTRY>,
}

impl Sealed {
    /// Uses two complete index files.
    pub(crate) fn new(
        offset_entries: Arc<dyn DiskFile>,
        time_entries: Arc<dyn DiskFile>,
    ) -> io::Result<Self> {
        Ok(Self { offset_entries: Entries::new(offset_entries)?, time_entries: Entries::new(time_entries)? })
    }

    /// Returns the position at which to start the search for the batch with a relative offset.
    pub(crate) fn position_of(&self, relative: u32) -> io::Result<u32> {
        self.last_position(|entry| entry.relative <= relative)
    }

    /// Returns the position of the last entry at or below a position, or 0 if there is none.
    pub(crate) fn position_up_to(&self, position: u32) -> io::Result<u32> {
        self.last_position(|entry| entry.position <= position)
    }

    fn last_position(&self, is_before: impl Fn(OffsetEntry) -> bool) -> io::Result<u32> {
        let after = self.offset_entries.partition_point(|entry| is_before(OffsetEntry::parse(entry)))?;
        match after.checked_sub(1) {
            Some(at) => Ok(OffsetEntry::parse(&self.offset_entries.entry(at)?).position),
            None => Ok(0),
        }
    }

    /// Returns the relative offset at which to start the search for a timestamp. All earlier records have lower
    /// timestamps.
    pub(crate) fn before(&self, timestamp: i64) -> io::Result<u32> {
        let after =
            self.time_entries.partition_point(|entry| TimeEntry::parse(entry).timestamp < timestamp)?;
        match after.checked_sub(1) {
            Some(at) => Ok(TimeEntry::parse(&self.time_entries.entry(at)?).relative),
            None => Ok(0),
        }
    }

    /// Returns the largest timestamp of the segment, or `None` if the time index is empty.
    pub(crate) fn largest(&self) -> io::Result<Option<TimeEntry>> {
        match self.time_entries.count.checked_sub(1) {
            Some(last) => Ok(Some(TimeEntry::parse(&self.time_entries.entry(last)?))),
            None => Ok(None),
        }
    }
}

/// File with sorted entries of `N` bytes.
#[derive(Clone, Debug)]
struct Entries<const N: usize> {
    file: Arc<dyn DiskFile>,
    count: u64,
}

impl<const N: usize> Entries<N> {
    fn new(file: Arc<dyn DiskFile>) -> io::Result<Self> {
        let count = file.len()? / N as u64;
        Ok(Self { file, count })
    }

    fn entry(&self, at: u64) -> io::Result<[u8; N]> {
        let mut entry = [0; N];
        if self.file.read_at(&mut entry, at * N as u64)? < N {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(entry)
    }

    fn partition_point(&self, is_before: impl Fn(&[u8; N]) -> bool) -> io::Result<u64> {
        let mut low = 0;
        let mut high = self.count;
        while low < high {
            let middle = low + (high - low) / 2;
            if is_before(&self.entry(middle)?) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        Ok(low)
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::super::building::{Building, IndexedBatch};
    use super::*;
    use crate::disk::Disk;
    use crate::testing::MemDisk;

    #[test]
    fn index_files_give_the_same_results_as_the_index_in_memory() {
        let mut building = Building::default();
        for number in 0..200u64 {
            let max_timestamp = (number as i64 * 7) % 150 + number as i64;
            building.note(
                IndexedBatch { position: number * 50, bytes: 50, relative: number as u32 * 3, max_timestamp },
                120,
            );
        }
        let disk = MemDisk::new(0);
        let (offset_entries, time_entries) = building.finish();
        disk.put(Path::new("/i"), &offset_entries, false).unwrap();
        disk.put(Path::new("/t"), &time_entries, false).unwrap();
        let open = |name| disk.open(Path::new(name), false).unwrap();
        let sealed = Sealed::new(open("/i"), open("/t")).unwrap();
        for relative in 0..620 {
            assert_eq!(sealed.position_of(relative).unwrap(), building.position_of(relative), "{relative}");
        }
        for position in 0..10_100 {
            let found = sealed.position_up_to(position).unwrap();
            assert_eq!(found, building.position_up_to(position), "{position}");
            assert!(found <= position && position - found < 200, "{position}: {found}");
        }
        for timestamp in -1..400 {
            assert_eq!(sealed.before(timestamp).unwrap(), building.before(timestamp), "{timestamp}");
        }
        assert_eq!(sealed.largest().unwrap(), building.largest());
    }
}
