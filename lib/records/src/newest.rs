//! `--tail N`: takes the last N records of each partition, and keeps the N newest of them by timestamp.
//!
//! Offsets have gaps because of compaction and transaction markers, so the last N offsets contain fewer than N records.
//! Each partition is therefore read backwards in growing windows, until it has returned N records or its start is
//! reached.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, VecDeque};

use kr_client::admin::TopicPartition;
use kr_client::consume::ReadNotice;
use kr_client::{
    Chunk, Client, Consumer, ConsumerOptions, Error, OffsetRange, ReadEvent, ReadPlan, RecordRef, StartAt,
};
use kr_wire::ids::Offset;

/// Number of additional offsets in the first window, for a few transaction markers.
const SLACK: i64 = 8;

/// Growth factor of the search window.
const GROWTH: i64 = 4;

/// Position of a record in the global order: timestamp, then partition and offset.
type Rank = (i64, TopicPartition, Offset);

/// State of the search in a partition.
struct Search<T> {
    begin: Offset,
    /// Start of the last window.
    from: Offset,
    /// First offset after the last window.
    until: Offset,
    width: i64,
    /// Number of records that the partition may still contribute.
    missing: usize,
    /// Records of the window that are among the last ones, unless enough others follow.
    candidates: VecDeque<Ranked<T>>,
}

/// Newest records of all partitions.
pub struct Newest<T> {
    /// The newest records, oldest first.
    pub records: Vec<T>,
    /// Offsets at which the search of each partition began: the stop position, or else the log end.
    pub ends: BTreeMap<TopicPartition, Offset>,
    /// Partitions that could not be read.
    pub lost: Vec<(TopicPartition, Error)>,
    /// Reasons why newer records may exist.
    pub notices: Vec<(TopicPartition, ReadNotice)>,
}

/// Returns the newest records before the stop position of each plan. The start positions are ignored.
///
/// Each partition is read backwards in growing windows, until `count` of its records are selected or none is left.
/// `select` returns what to keep of a record, or `None` if the record does not count.
pub async fn find<T>(
    client: &Client,
    plans: &[ReadPlan],
    count: usize,
    options: &ConsumerOptions,
    mut select: impl AsyncFnMut(&RecordRef<'_>) -> Option<T>,
) -> Result<Newest<T>, Error> {
    let mut found =
        Newest { records: Vec::new(), ends: BTreeMap::new(), lost: Vec::new(), notices: Vec::new() };
    let ranges = look_up_ranges(client, plans, options, &mut found).await;

    let first_width = i64::try_from(count).unwrap_or(i64::MAX / 2).saturating_add(SLACK);
    let mut searches: BTreeMap<TopicPartition, Search<T>> = ranges
        .iter()
        .map(|range| (range.topic_partition.clone(), Search::new(range, first_width, count)))
        .collect();
    // Even without records, the result has the end offsets from the lookup.
    if count == 0 {
        return Ok(found);
    }

    // The top of the heap is the oldest record, which a newer one replaces.
    let mut newest: BinaryHeap<Reverse<Ranked<T>>> = BinaryHeap::new();
    loop {
        let windows: Vec<OffsetRange> = searches
            .iter_mut()
            .filter_map(|(topic_partition, search)| search.next_window(topic_partition))
            .collect();
        if windows.is_empty() {
            break;
        }

        let mut consumer = Consumer::new(client, options.clone());
        consumer.assign(windows);
        while let Some(event) = consumer.next_event().await? {
            let (topic_partition, outcome) = match event {
                ReadEvent::Records(chunk) => {
                    let Some(search) = searches.get_mut(&chunk.topic_partition) else { continue };
                    let added = add_records(&mut newest, search, &chunk, count, &mut select).await;
                    (chunk.topic_partition, added)
                }
                ReadEvent::Lost { topic_partition, error } => (topic_partition, Err(error)),
                ReadEvent::Notice { topic_partition, notice } => {
                    found.notices.push((topic_partition, notice));
                    continue;
                }
                ReadEvent::Delayed { .. } | ReadEvent::Grown { .. } => continue,
            };

            if let Err(error) = outcome {
                if let Some(search) = searches.get_mut(&topic_partition) {
                    // No further window is read.
                    search.begin = search.from;
                }
                consumer.finish(&topic_partition);
                found.lost.push((topic_partition, error));
            }
        }

        for search in searches.values_mut() {
            search.end_window().for_each(|record| keep(&mut newest, record, count));
        }
    }

    let newest_first = newest.into_sorted_vec();
    found.records = newest_first.into_iter().rev().map(|Reverse(ranked)| ranked.record).collect();
    Ok(found)
}

/// Returns the offset range of each partition up to its stop position, and adds the ends, notices and errors to `found`.
async fn look_up_ranges<T>(
    client: &Client,
    plans: &[ReadPlan],
    options: &ConsumerOptions,
    found: &mut Newest<T>,
) -> Vec<OffsetRange> {
    let whole = |plan: &ReadPlan| ReadPlan { start: StartAt::Earliest, to_the_end: true, ..plan.clone() };
    let whole: Vec<ReadPlan> = plans.iter().map(whole).collect();

    let mut ranges = Vec::new();
    for (topic_partition, span) in client.spans_now(&whole, options.isolation).await {
        match span {
            Ok(span) => {
                found.notices.extend(span.open_transaction().map(|notice| (topic_partition, notice)));
                ranges.push(span.range);
            }
            Err(error) => found.lost.push((topic_partition, error)),
        }
    }

    found.ends = ranges
        .iter()
        .map(|range| (range.topic_partition.clone(), range.until.unwrap_or(range.from)))
        .collect();
    ranges
}

/// Adds the selected records of a chunk that are among the newest `count`.
async fn add_records<T>(
    newest: &mut BinaryHeap<Reverse<Ranked<T>>>,
    search: &mut Search<T>,
    chunk: &Chunk,
    count: usize,
    select: &mut impl AsyncFnMut(&RecordRef<'_>) -> Option<T>,
) -> Result<(), Error> {
    for batch in &chunk.batches {
        for record in batch.open()?.records() {
            let record = record?;
            let Some(kept) = select(&record).await else { continue };
            let rank = (record.timestamp_ms.unwrap_or(-1), chunk.topic_partition.clone(), record.offset);
            if let Some(last) = search.add(record.offset, Ranked { rank, record: kept }) {
                keep(newest, last, count);
            }
        }
    }
    Ok(())
}

/// Adds a record, and drops the oldest one if there are more than `count`.
fn keep<T>(newest: &mut BinaryHeap<Reverse<Ranked<T>>>, record: Ranked<T>, count: usize) {
    newest.push(Reverse(record));
    if newest.len() > count {
        newest.pop();
    }
}

impl<T> Search<T> {
    /// Starts a search for `count` records at the end of a range.
    fn new(range: &OffsetRange, width: i64, count: usize) -> Self {
        let end = range.until.unwrap_or(range.from);
        Self { begin: range.from, from: end, until: end, width, missing: count, candidates: VecDeque::new() }
    }

    /// Returns the window before the last one, if more records are needed and available.
    fn next_window(&mut self, partition: &TopicPartition) -> Option<OffsetRange> {
        if self.missing == 0 || self.from <= self.begin {
            return None;
        }
        self.until = self.from;
        self.from = Offset(self.until.0.saturating_sub(self.width)).max(self.begin);
        self.width = self.width.saturating_mul(GROWTH);
        Some(OffsetRange { topic_partition: partition.clone(), from: self.from, until: Some(self.until) })
    }

    /// Adds the next record of the window. Returns it at once if too few offsets follow to displace it, which saves
    /// storing the last records of all partitions.
    fn add(&mut self, offset: Offset, record: Ranked<T>) -> Option<Ranked<T>> {
        if self.candidates.len() >= self.missing {
            self.candidates.pop_front()?;
        }

        let later_offsets = usize::try_from(self.until - offset - 1).unwrap_or(usize::MAX);
        if later_offsets < self.missing {
            self.missing -= 1;
            return Some(record);
        }
        self.candidates.push_back(record);
        None
    }

    /// Returns the candidates that no later record of the window has displaced.
    fn end_window(&mut self) -> impl Iterator<Item = Ranked<T>> {
        self.missing -= self.candidates.len();
        std::mem::take(&mut self.candidates).into_iter()
    }
}

/// Record that is ordered by its rank.
struct Ranked<T> {
    rank: Rank,
    record: T,
}

impl<T> PartialEq for Ranked<T> {
    fn eq(&self, other: &Self) -> bool {
        self.rank == other.rank
    }
}

impl<T> Eq for Ranked<T> {}

impl<T> PartialOrd for Ranked<T> {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl<T> Ord for Ranked<T> {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.rank.cmp(&other.rank)
    }
}
