//! Collects one page of matching records from all partitions, in bounded memory. Does no I/O.
//!
//! A page has the newest matches before given offsets, or the oldest ones after them. It covers one range of offsets in
//! each partition and contains all matches in it. The next page starts at the ends of these ranges, so paging skips no
//! record, even if timestamps are out of order.
//!
//! Kafka reads only forwards. To find the newest matches, a partition is read in windows that move backwards and grow.

use std::collections::{BTreeMap, BinaryHeap};
use std::ops::Range;
use std::sync::Arc;

use kr_wire::ids::{Offset, PartitionId};

use crate::display::FoundRecord;

/// Maximum number of records on a page.
pub const PAGE_RECORDS: usize = 500;

/// Maximum size of the records on a page in bytes, unless it has only one.
const PAGE_BYTES: usize = 16 * 1024 * 1024;

/// Minimum number of offsets in the first window.
const FIRST_WINDOW: usize = 16;

/// Growth factor of the windows.
const GROWTH: i64 = 8;

/// Number of records in a window from which the next one is not larger.
const WINDOW_RECORDS: u64 = 50_000;

/// Direction in which a page extends from its origin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Direction {
    Backward,
    Forward,
}

/// Offsets that are being read.
#[derive(Debug)]
struct Window {
    offsets: Range<Offset>,
    next: Offset,
    records: u64,
}

/// State of the search in one partition.
#[derive(Debug)]
struct PartitionScan {
    /// Offsets of the log.
    log: Range<Offset>,
    /// Offsets that may still contribute to the page.
    wanted: Range<Offset>,
    /// Offsets that have been read, from the origin on.
    read: Range<Offset>,
    window: Option<Window>,
    width: i64,
    matches: BTreeMap<Offset, Arc<FoundRecord>>,
}

impl PartitionScan {
    fn covered(&self) -> Range<Offset> {
        self.read.start.max(self.wanted.start).min(self.read.end)..self.read.end.min(self.wanted.end)
    }

    /// Returns the number of offsets that remain to be read.
    fn remaining(&self) -> i64 {
        let before = (self.read.start.0 - self.wanted.start.0).max(0);
        let after = (self.wanted.end.0 - self.read.end.0).max(0);
        let in_window = self.window.as_ref().filter(|window| window.offsets.end <= self.read.start);
        let in_window =
            in_window.map_or(0, |window| window.next.0 - window.offsets.start.max(self.wanted.start).0);
        before + after - in_window.max(0)
    }
}

/// Matches of all partitions, and the offsets that remain to be read.
#[derive(Debug)]
pub(super) struct Page {
    direction: Direction,
    first_width: i64,
    partitions: BTreeMap<PartitionId, PartitionScan>,
    count: usize,
    bytes: usize,
    /// Number of offsets that have been read.
    offsets_read: i64,
}

impl Page {
    /// Creates an empty page for a number of partitions.
    pub fn new(direction: Direction, partitions: usize) -> Self {
        let first_width = (PAGE_RECORDS / partitions.max(1) + FIRST_WINDOW) as i64;
        Self { direction, first_width, partitions: BTreeMap::new(), count: 0, bytes: 0, offsets_read: 0 }
    }

    /// Adds a partition with the offsets of its log, and the offset at which the search starts.
    pub fn add_partition(&mut self, id: PartitionId, log: Range<Offset>, origin: Offset) {
        let origin = origin.min(log.end).max(log.start);
        let wanted = match self.direction {
            Direction::Backward => log.start..origin,
            Direction::Forward => origin..log.end,
        };
        let scan = PartitionScan {
            log,
            wanted,
            read: origin..origin,
            window: None,
            width: self.first_width,
            matches: BTreeMap::new(),
        };
        self.partitions.insert(id, scan);
    }

    /// Returns the offset after the newest record that has been read, if the partition was added.
    pub fn end_of(&self, id: PartitionId) -> Option<Offset> {
        self.partitions.get(&id).map(|scan| scan.read.end)
    }

    /// Returns the next offsets to read, unless the partition is complete or is still being read.
    pub fn next_window(&mut self, id: PartitionId) -> Option<Range<Offset>> {
        let scan = self.partitions.get_mut(&id).filter(|scan| scan.window.is_none())?;
        let offsets = match self.direction {
            Direction::Backward => {
                Offset(scan.read.start.0.saturating_sub(scan.width)).max(scan.wanted.start)..scan.read.start
            }
            Direction::Forward => scan.read.end..scan.wanted.end,
        };
        if offsets.is_empty() {
            return None;
        }

        scan.window = Some(Window { offsets: offsets.clone(), next: offsets.start, records: 0 });
        Some(offsets)
    }

    /// Returns the partitions that are being read.
    pub fn reading(&self) -> impl Iterator<Item = PartitionId> {
        self.partitions.iter().filter(|(_, scan)| scan.window.is_some()).map(|(id, _)| *id)
    }

    /// Notes that a window has been read up to an offset, with this number of records.
    pub fn advance(&mut self, id: PartitionId, next: Offset, records: u64) {
        let Some(scan) = self.partitions.get_mut(&id) else { return };
        let Some(window) = &mut scan.window else { return };
        let next = next.min(window.offsets.end).max(window.next);
        self.offsets_read += next.0 - window.next.0;
        (window.next, window.records) = (next, window.records + records);
        scan.read.end = scan.read.end.max(next);
        if next == window.offsets.end {
            scan.read.start = scan.read.start.min(window.offsets.start);
            if window.records < WINDOW_RECORDS {
                scan.width = scan.width.saturating_mul(GROWTH);
            }
            scan.window = None;
        }
    }

    /// Notes that new records have been read up to an offset. After a truncation, it is lower than before.
    pub fn extend_to(&mut self, id: PartitionId, end: Offset) {
        let Some(scan) = self.partitions.get_mut(&id) else { return };
        (scan.log.end, scan.wanted.end, scan.read.end) = (end, end, end);
        for record in scan.matches.split_off(&end).values() {
            self.count -= 1;
            self.bytes -= size(record);
        }
    }

    /// Stops reading a partition, and keeps its matches.
    pub fn give_up(&mut self, id: PartitionId) {
        if let Some(scan) = self.partitions.get_mut(&id) {
            (scan.wanted, scan.log) = (scan.covered(), scan.covered());
            scan.window = None;
        }
    }

    /// Adds a match. The page may be too large until [`Page::trim`] is called.
    pub fn insert(&mut self, record: FoundRecord) {
        let Some(scan) = self.partitions.get_mut(&record.partition) else { return };
        let is_wanted = match self.direction {
            Direction::Backward => record.offset >= scan.wanted.start,
            Direction::Forward => record.offset < scan.wanted.end,
        };
        if !is_wanted || scan.matches.contains_key(&record.offset) {
            return;
        }
        self.count += 1;
        self.bytes += size(&record);
        scan.matches.insert(record.offset, Arc::new(record));
        if self.count > 4 * PAGE_RECORDS || self.bytes > 2 * PAGE_BYTES {
            self.drop_farthest();
        }
    }

    /// Limits the page to its size. Returns the partitions whose windows are no longer needed.
    pub fn trim(&mut self) -> Vec<PartitionId> {
        self.drop_farthest();
        let mut unneeded = Vec::new();
        for (id, scan) in &mut self.partitions {
            let is_unneeded = |window: &mut Window| {
                window.offsets.end <= scan.wanted.start || window.next >= scan.wanted.end
            };
            unneeded.extend(scan.window.take_if(is_unneeded).map(|_| *id));
        }
        unneeded
    }

    /// Drops the matches that are farthest from the origin in time. Each partition loses them in the order of offsets.
    fn drop_farthest(&mut self) {
        let is_too_large = |count, bytes| count > PAGE_RECORDS || (count > 1 && bytes > PAGE_BYTES);
        if !is_too_large(self.count, self.bytes) {
            return;
        }
        let direction = self.direction;
        let farthest = |id: PartitionId, scan: &PartitionScan| {
            let mut matches = scan.matches.values();
            let (record, sign) = match direction {
                Direction::Backward => (matches.next()?, -1),
                Direction::Forward => (matches.next_back()?, 1),
            };
            Some((sign * record.timestamp_ms.unwrap_or(0), sign * i64::from(id.0), id, record.offset))
        };
        let mut heap: BinaryHeap<_> =
            self.partitions.iter().filter_map(|(id, scan)| farthest(*id, scan)).collect();
        while is_too_large(self.count, self.bytes)
            && let Some((_, _, id, offset)) = heap.pop()
            && let Some(scan) = self.partitions.get_mut(&id)
            && let Some(record) = scan.matches.remove(&offset)
        {
            self.count -= 1;
            self.bytes -= size(&record);
            match direction {
                Direction::Backward => scan.wanted.start = scan.wanted.start.max(Offset(offset.0 + 1)),
                Direction::Forward => scan.wanted.end = scan.wanted.end.min(offset),
            }
            heap.extend(farthest(id, scan));
        }
    }

    /// Returns the matches, oldest first: by offset in a single partition, otherwise by timestamp.
    pub fn records(&self) -> Vec<Arc<FoundRecord>> {
        let mut records: Vec<_> =
            self.partitions.values().flat_map(|scan| scan.matches.values()).cloned().collect();
        if self.partitions.len() > 1 {
            records.sort_by_key(|record| record.timestamp_ms);
        }
        records
    }

    /// Returns the offsets of each partition whose matches are all on the page.
    pub fn covered(&self) -> BTreeMap<PartitionId, Range<Offset>> {
        self.partitions.iter().map(|(id, scan)| (*id, scan.covered())).collect()
    }

    /// Returns true if the logs have offsets before the page.
    pub fn has_older(&self) -> bool {
        self.partitions.values().any(|scan| scan.log.start < scan.covered().start)
    }

    /// Returns true if the logs had offsets after the page when they were looked up.
    pub fn has_newer(&self) -> bool {
        self.partitions.values().any(|scan| scan.covered().end < scan.log.end)
    }

    /// Returns the number of offsets that have been read, and their number at the end of the search.
    pub fn progress(&self) -> (i64, i64) {
        let remaining: i64 = self.partitions.values().map(PartitionScan::remaining).sum();
        (self.offsets_read, self.offsets_read + remaining)
    }
}

/// Returns the approximate memory of a record in bytes.
fn size(record: &FoundRecord) -> usize {
    let length = |bytes: &Option<bytes::Bytes>| bytes.as_ref().map_or(0, bytes::Bytes::len);
    let header = |header: &kr_client::Header| size_of_val(header) + header.key.len() + length(&header.value);
    let decoded =
        [&record.decoded.key, &record.decoded.value].map(|field| field.text().map_or(0, <[u8]>::len));
    length(&record.key)
        + length(&record.value)
        + decoded[0]
        + decoded[1]
        + record.headers.iter().map(header).sum::<usize>()
}

#[cfg(test)]
mod tests {
    use kr_client::{BatchFacts, ConsumedRecord};
    use proptest::prelude::*;

    use super::*;

    /// Timestamps of each partition by offset; `None` for a record that does not match.
    type Logs = Vec<Vec<Option<i64>>>;

    fn record(partition: PartitionId, offset: i64, timestamp: i64) -> ConsumedRecord {
        ConsumedRecord {
            topic: "t".into(),
            partition,
            offset: Offset(offset),
            timestamp_ms: Some(timestamp),
            batch: BatchFacts::default(),
            key: None,
            value: None,
            headers: Vec::new(),
        }
    }

    /// Fills a page, with fetches of 100 records from the partitions in turn.
    fn fill(logs: &Logs, direction: Direction, origins: &[Offset]) -> Page {
        let mut page = Page::new(direction, logs.len());
        let ids = || (0..logs.len() as i32).map(PartitionId);
        for (id, origin) in ids().zip(origins) {
            page.add_partition(id, Offset(0)..Offset(logs[id.0 as usize].len() as i64), *origin);
            page.next_window(id);
        }
        while page.reading().next().is_some() {
            for id in ids() {
                let Some(window) = &page.partitions[&id].window else { continue };
                let offsets = window.next.0..window.offsets.end.0.min(window.next.0 + 100);
                for offset in offsets.clone() {
                    if let Some(timestamp) = logs[id.0 as usize][offset as usize] {
                        page.insert(record(id, offset, timestamp).into());
                    }
                }
                page.advance(id, Offset(offsets.end), 100);
                page.trim();
                page.next_window(id);
            }
        }
        page
    }

    #[test]
    fn page_has_the_newest_matches_of_all_partitions_and_reads_little() {
        let busy = (0..100_000).map(Some).collect();
        let idle = (0..100_000).map(|offset| Some(offset / 10)).collect();
        let page = fill(&vec![busy, idle], Direction::Backward, &[Offset(i64::MAX); 2]);
        let found: Vec<_> =
            page.records().iter().map(|record| (record.partition.0, record.offset.0)).collect();
        assert_eq!(found, (99_500..100_000).map(|offset| (0, offset)).collect::<Vec<_>>());
        let (read, total) = page.progress();
        assert!(read == total && read < 5_000, "{read} of {total}");
        assert!(page.has_older() && !page.has_newer());
    }

    #[test]
    fn large_records_make_a_shorter_page() {
        let mut page = Page::new(Direction::Backward, 1);
        page.add_partition(PartitionId(0), Offset(0)..Offset(0), Offset(0));
        let value = Some(bytes::Bytes::from(vec![0; PAGE_BYTES / 4]));
        for offset in 0..20 {
            page.insert(ConsumedRecord { value: value.clone(), ..record(PartitionId(0), offset, 0) }.into());
            assert!(page.bytes <= 2 * PAGE_BYTES);
        }
        page.trim();
        assert_eq!(page.records().iter().map(|record| record.offset.0).collect::<Vec<_>>(), [16, 17, 18, 19]);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(16))]

        #[test]
        fn paging_finds_every_match_once_with_timestamps_in_any_order(
            logs in prop::collection::vec(prop::collection::vec(prop::option::of(0..50_i64), 0..1_500), 1..4),
            is_forward in any::<bool>(),
        ) {
            let (direction, origin) =
                if is_forward { (Direction::Forward, 0) } else { (Direction::Backward, i64::MAX) };
            let (mut origins, mut found) = (vec![Offset(origin); logs.len()], Vec::new());
            loop {
                let page = fill(&logs, direction, &origins);
                prop_assert!(page.records().len() <= PAGE_RECORDS);
                found.extend(page.records().iter().map(|record| (record.partition, record.offset)));
                if !(if is_forward { page.has_newer() } else { page.has_older() }) {
                    break;
                }
                origins = page.covered().into_values().map(|at| if is_forward { at.end } else { at.start }).collect();
            }
            let count = found.len();
            found.sort();
            found.dedup();
            let matches = logs.iter().flatten().flatten().count();
            prop_assert_eq!((count, found.len()), (matches, matches));
        }
    }
}
