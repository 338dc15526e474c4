//! Reads a number of records before and after committed offsets.
//!
//! Compaction and transaction markers leave offsets without records, so the search widens until it has enough.

use std::collections::BTreeMap;
use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_client::{Client, ConsumedRecord, Consumer, ConsumerOptions, Error, OffsetRange, ReadEvent};
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::Offset;

use crate::report::Failure;

/// Maximum number of further offsets that are searched for earlier records. A log can only be read forwards.
const LOOK_BACK_MAX: i64 = 100_000;
/// Factor by which each step of that search grows.
const LOOK_BACK_GROWTH: i64 = 16;

/// Numbers of records to read in each partition.
#[derive(Clone, Copy, Debug)]
pub struct ExcerptSize {
    /// Records before the committed offset.
    pub before: u32,
    /// Records from the committed offset on.
    pub after: u32,
}

/// Records around the committed offset of one partition.
pub struct Excerpt {
    /// Records in the order of their offsets.
    pub records: Vec<ConsumedRecord>,
    committed: i64,
    size: ExcerptSize,
    /// Offsets that may be read.
    bounds: Range<i64>,
    /// Offsets that were requested so far.
    searched: Option<Range<i64>>,
    has_failed: bool,
}

impl Excerpt {
    /// Creates an empty excerpt of a log with these offsets.
    pub fn new(committed: i64, log: Range<i64>, size: ExcerptSize) -> Self {
        // After a truncation, the last records need not be those that the group has read.
        let look_back = if committed > log.end { 0 } else { LOOK_BACK_MAX };
        let earliest = committed.saturating_sub(i64::from(size.before) + look_back);
        let bounds = earliest.max(log.start)..log.end;
        Self { records: Vec::new(), committed, size, bounds, searched: None, has_failed: false }
    }

    /// Returns true if the log continues after the records.
    pub fn has_more(&self) -> bool {
        let following = self.records.last().map_or(self.bounds.start, |last| last.offset.0.saturating_add(1));
        self.has_enough_after() && following.max(self.committed) < self.bounds.end
    }

    /// Returns true if the group is known to have no record left to read. Transaction markers do not count.
    pub fn is_caught_up(&self) -> bool {
        let is_known = !self.has_failed && self.committed <= self.bounds.end;
        is_known && self.next_record().is_none() && !self.has_more()
    }

    /// Returns the record that the group reads next, if it was read.
    pub fn next_record(&self) -> Option<&ConsumedRecord> {
        self.records.get(self.count_before())
    }

    fn count_before(&self) -> usize {
        self.records.partition_point(|record| record.offset.0 < self.committed)
    }

    fn has_enough_after(&self) -> bool {
        self.records.len() - self.count_before() >= self.size.after as usize
    }

    /// Returns the offsets to read next. The first range is enough for a log without gaps.
    fn widen(&mut self) -> Option<Range<i64>> {
        let Range { start, end } = self.bounds;
        let Some(searched) = self.searched.clone() else {
            let from = self.committed.saturating_sub(self.size.before.into()).max(start);
            let until = self.committed.max(start).saturating_add(self.size.after.into()).min(end);
            self.searched = Some(from..until);
            return (from < until).then_some(from..until);
        };

        if !self.has_enough_after() && searched.end < end {
            self.searched = Some(searched.start..end);
            return Some(searched.end..end);
        }
        if self.count_before() < self.size.before as usize && start < searched.start {
            let distance = (self.committed - searched.start) * LOOK_BACK_GROWTH;
            let from = self.committed.saturating_sub(distance).max(start);
            self.searched = Some(from..searched.end);
            return Some(from..searched.start);
        }
        None
    }

    /// Keeps the records nearest to the committed offset. Returns true if the rest of their range is not needed.
    fn add(&mut self, records: Vec<ConsumedRecord>) -> bool {
        let is_past_commit = records.last().is_some_and(|last| last.offset.0 >= self.committed);
        self.records.extend(records);
        self.records.sort_by_key(|record| record.offset);

        let before = self.count_before();
        self.records.truncate(before + self.size.after as usize);
        self.records.drain(..before.saturating_sub(self.size.before as usize));
        is_past_commit && self.has_enough_after()
    }
}

/// Fills the excerpts, also with records of open and aborted transactions. Returns the failures of single partitions.
pub async fn read_excerpts(
    client: &Client,
    excerpts: &mut BTreeMap<TopicPartition, Excerpt>,
) -> Result<Vec<Failure>, Error> {
    let options =
        ConsumerOptions { isolation: IsolationLevel::ReadUncommitted, ..ConsumerOptions::default() };
    let mut consumer = Consumer::new(client, options);
    let mut failures = Vec::new();
    loop {
        let ranges = next_ranges(excerpts);
        if ranges.is_empty() {
            return Ok(failures);
        }

        consumer.assign(ranges);
        while let Some(event) = consumer.next_event().await? {
            let (partition, records) = match event {
                ReadEvent::Records(chunk) => (chunk.topic_partition.clone(), chunk.to_records()),
                ReadEvent::Lost { topic_partition, error } => (topic_partition, Err(error)),
                _ => continue,
            };
            let Some(excerpt) = excerpts.get_mut(&partition) else { continue };
            let is_finished = match records {
                Ok(records) => excerpt.add(records),
                Err(error) => {
                    failures.push(Failure::of(partition.to_string(), &error));
                    excerpt.has_failed = true;
                    true
                }
            };
            if is_finished {
                consumer.finish(&partition);
            }
        }
    }
}

fn next_ranges(excerpts: &mut BTreeMap<TopicPartition, Excerpt>) -> Vec<OffsetRange> {
    let readable = excerpts.iter_mut().filter(|(_, excerpt)| !excerpt.has_failed);
    let ranges = readable.filter_map(|(partition, excerpt)| {
        let Range { start, end } = excerpt.widen()?;
        Some(OffsetRange {
            topic_partition: partition.clone(),
            from: Offset(start),
            until: Some(Offset(end)),
        })
    });
    ranges.collect()
}
