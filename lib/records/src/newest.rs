//! `--tail N`: finds the last N records of all partitions by timestamp.
//!
//! Offsets have gaps because of compaction and transaction markers, so the last N offsets contain fewer than N records.
//! Each partition is therefore read backwards in growing windows, until it has returned N records or its start is
//! reached.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};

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
struct Search {
    begin: Offset,
    /// Start of the last window.
    from: Offset,
    width: i64,
    found: usize,
}

/// Newest records of all partitions.
pub struct Newest<T> {
    /// The newest records, oldest first.
    pub records: Vec<T>,
    /// Log end offsets of the partitions.
    pub ends: BTreeMap<TopicPartition, Offset>,
    /// Partitions that could not be read.
    pub lost: Vec<(TopicPartition, Error)>,
    /// Reasons why newer records may exist.
    pub notices: Vec<(TopicPartition, ReadNotice)>,
}

/// Returns the newest records of partitions, ignoring the start and end positions of the plans.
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
    let mut searches: BTreeMap<TopicPartition, Search> =
        ranges.iter().map(|range| (range.topic_partition.clone(), Search::new(range, first_width))).collect();
    // Even without records, the result has the end offsets from the lookup.
    if count == 0 {
        return Ok(found);
    }

    // The top of the heap is the oldest record, which a newer one replaces.
    let mut newest: BinaryHeap<Reverse<Ranked<T>>> = BinaryHeap::new();
    loop {
        let windows: Vec<OffsetRange> = searches
            .iter_mut()
            .filter_map(|(topic_partition, search)| search.next_window(topic_partition, count))
            .collect();
        if windows.is_empty() {
            break;
        }

        let mut consumer = Consumer::new(client, options.clone());
        consumer.assign(windows);
        while let Some(event) = consumer.next_event().await? {
            let (topic_partition, selected_count) = match event {
                ReadEvent::Records(chunk) => (
                    chunk.topic_partition.clone(),
                    add_records(&mut newest, &chunk, count, &mut select).await,
                ),
                ReadEvent::Lost { topic_partition, error } => (topic_partition, Err(error)),
                ReadEvent::Notice { topic_partition, notice } => {
                    found.notices.push((topic_partition, notice));
                    continue;
                }
                ReadEvent::Delayed { .. } | ReadEvent::Grown { .. } => continue,
            };

            match selected_count {
                Ok(selected) => {
                    if let Some(search) = searches.get_mut(&topic_partition) {
                        search.found += selected;
                    }
                }
                Err(error) => {
                    searches.remove(&topic_partition);
                    consumer.finish(&topic_partition);
                    found.lost.push((topic_partition, error));
                }
            }
        }
    }

    let newest_first = newest.into_sorted_vec();
    found.records = newest_first.into_iter().rev().map(|Reverse(ranked)| ranked.record).collect();
    Ok(found)
}

/// Returns the full offset range of each partition, and adds the ends, notices and errors to `found`.
async fn look_up_ranges<T>(
    client: &Client,
    plans: &[ReadPlan],
    options: &ConsumerOptions,
    found: &mut Newest<T>,
) -> Vec<OffsetRange> {
    let whole =
        |plan: &ReadPlan| ReadPlan { start: StartAt::Earliest, to_the_end: true, stop: None, ..plan.clone() };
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

/// Adds the selected records of a chunk that are among the newest `count`. Returns the number of selected records.
async fn add_records<T>(
    newest: &mut BinaryHeap<Reverse<Ranked<T>>>,
    chunk: &Chunk,
    count: usize,
    select: &mut impl AsyncFnMut(&RecordRef<'_>) -> Option<T>,
) -> Result<usize, Error> {
    let mut matching = 0;
    for batch in &chunk.batches {
        for record in batch.open()?.records() {
            let record = record?;
            let Some(kept) = select(&record).await else { continue };
            matching += 1;
            let rank = (record.timestamp_ms.unwrap_or(-1), chunk.topic_partition.clone(), record.offset);
            let is_old = newest.len() >= count && newest.peek().is_some_and(|Reverse(old)| rank < old.rank);
            if !is_old {
                keep(newest, Ranked { rank, record: kept }, count);
            }
        }
    }
    Ok(matching)
}

/// Adds a record, and drops the oldest one if there are more than `count`.
fn keep<T>(newest: &mut BinaryHeap<Reverse<Ranked<T>>>, record: Ranked<T>, count: usize) {
    newest.push(Reverse(record));
    if newest.len() > count {
        newest.pop();
    }
}

impl Search {
    /// Starts a search at the end of a range.
    fn new(range: &OffsetRange, width: i64) -> Self {
        Self { begin: range.from, from: range.until.unwrap_or(range.from), width, found: 0 }
    }

    /// Returns the window before the last one, if more records are needed and available.
    fn next_window(&mut self, partition: &TopicPartition, count: usize) -> Option<OffsetRange> {
        if self.found >= count || self.from <= self.begin {
            return None;
        }
        let until = self.from;
        self.from = Offset(until.0.saturating_sub(self.width)).max(self.begin);
        self.width = self.width.saturating_mul(GROWTH);
        Some(OffsetRange { topic_partition: partition.clone(), from: self.from, until: Some(until) })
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
