//! Conversion of a time to the offset of a record, for reading, copying, trims and resets.
//!
//! The broker's search by time also finds aborted records and transaction markers. A marker has the time of its commit,
//! which can be much later than the timestamps of the records after it. The broker cannot continue its search from
//! there, so the log is read.
//!
//! Apache Kafka searches only the first segment with a matching timestamp. If a trim has deleted those records and the
//! segment still exists, it reports that no record is that recent. The log is then read as well.

use std::collections::BTreeMap;
use std::ops::Range;

use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::Offset;

use super::{Chunk, Consumer, ConsumerOptions, OffsetRange, ReadEvent};
use crate::Client;
use crate::admin::{FoundOffset, OffsetSpec, TopicPartition};
use crate::error::Error;

/// Search for the first record of a partition with at least a timestamp.
pub(super) struct TimeSearch {
    pub time_ms: i64,
    /// Offsets from the result of the broker's search to the end of the log.
    pub offsets: Range<Offset>,
}

/// Result of each search: `None` if no record is that recent.
type RecordOffsets = BTreeMap<TopicPartition, Result<Option<Offset>, Error>>;

/// Result of a lookup for each partition.
pub(super) type FoundOffsets = BTreeMap<TopicPartition, Result<FoundOffset, Error>>;

impl Client {
    /// Like [`Client::offsets_now`], but also finds the records that a search by time misses after a trim.
    pub async fn offsets_by_time(&self, partitions: &[(TopicPartition, OffsetSpec)]) -> FoundOffsets {
        let isolation = IsolationLevel::ReadUncommitted;
        let mut found = self.offsets_now(partitions, isolation).await;

        let missed = Box::pin(self.missed_searches(partitions, &found, isolation)).await;
        for (partition, record) in Box::pin(self.first_records_since(missed, isolation)).await {
            let result = record.map(|offset| FoundOffset { offset, timestamp_ms: None, leader_epoch: None });
            found.insert(partition, result);
        }
        found
    }

    /// Like [`Client::offsets_by_time`], but continues the search after a transaction marker. A user who may not read the
    /// topic gets the broker's result, which is never too late.
    pub async fn records_by_time(&self, partitions: &[(TopicPartition, OffsetSpec)]) -> FoundOffsets {
        let isolation = IsolationLevel::ReadUncommitted;
        let mut found = self.offsets_by_time(partitions).await;

        let mut times = BTreeMap::new();
        for (partition, spec) in partitions {
            if let OffsetSpec::Timestamp(time_ms) = spec
                && found_offset(&found, partition).is_some()
            {
                times.insert(partition.clone(), *time_ms);
            }
        }

        let ends = self.look_up_each(&times, |_| OffsetSpec::Latest, isolation).await;
        let searches = times.into_iter().filter_map(|(partition, time_ms)| {
            let offsets = found_offset(&found, &partition)?..found_offset(&ends, &partition)?;
            Some((partition, TimeSearch { time_ms, offsets }))
        });
        let records = Box::pin(self.first_records_since(searches.collect_map(), isolation)).await;

        for (partition, record) in records {
            if record.as_ref().is_err_and(|error| error.code() == Some(ErrorCode::TOPIC_AUTHORIZATION_FAILED))
            {
                continue;
            }
            // Records after the end of the search may match.
            let offset = record.map(|offset| offset.or(found_offset(&ends, &partition)));
            found.insert(
                partition,
                offset.map(|offset| FoundOffset { offset, timestamp_ms: None, leader_epoch: None }),
            );
        }
        found.extend(ends.into_iter().filter(|(_, end)| end.is_err()));
        found
    }

    /// Returns the searches that found nothing, although the highest timestamp of the partition matches. Brokers report
    /// that since Kafka 3.0.
    pub(super) async fn missed_searches(
        &self,
        partitions: &[(TopicPartition, OffsetSpec)],
        found: &FoundOffsets,
        isolation: IsolationLevel,
    ) -> BTreeMap<TopicPartition, TimeSearch> {
        let mut times = BTreeMap::new();
        for (partition, spec) in partitions {
            if let OffsetSpec::Timestamp(time_ms) = spec
                && has_no_match(found, partition)
            {
                times.insert(partition.clone(), *time_ms);
            }
        }

        let uncommitted = IsolationLevel::ReadUncommitted;
        let newest = self.look_up_each(&times, |_| OffsetSpec::MaxTimestamp, uncommitted).await;
        times.retain(|partition, time_ms| {
            matches!(newest.get(partition), Some(Ok(newest)) if newest.timestamp_ms >= Some(*time_ms))
        });

        // The record may be newer than the first search, or belong to an open transaction.
        let repeated = self.look_up_each(&times, OffsetSpec::Timestamp, uncommitted).await;
        times.retain(|partition, _| has_no_match(&repeated, partition));

        let starts = self.look_up_each(&times, |_| OffsetSpec::Earliest, isolation).await;
        let ends = self.look_up_each(&times, |_| OffsetSpec::Latest, isolation).await;
        let searches = times.into_iter().filter_map(|(partition, time_ms)| {
            let offsets = found_offset(&starts, &partition)?..found_offset(&ends, &partition)?;
            let is_trimmed = offsets.start > Offset::ZERO;
            (is_trimmed && !offsets.is_empty()).then_some((partition, TimeSearch { time_ms, offsets }))
        });
        searches.collect_map()
    }

    async fn look_up_each(
        &self,
        times: &BTreeMap<TopicPartition, i64>,
        spec: fn(i64) -> OffsetSpec,
        isolation: IsolationLevel,
    ) -> FoundOffsets {
        let partitions: Vec<_> =
            times.iter().map(|(partition, time_ms)| (partition.clone(), spec(*time_ms))).collect();
        self.offsets_now(&partitions, isolation).await
    }

    /// Returns the offsets of the first matching records that a reader with this isolation level receives.
    pub(super) async fn first_records_since(
        &self,
        mut searches: BTreeMap<TopicPartition, TimeSearch>,
        isolation: IsolationLevel,
    ) -> RecordOffsets {
        let mut found = RecordOffsets::new();
        if searches.is_empty() {
            return found;
        }

        // Usually the first record matches, which one small fetch shows for all partitions of a leader.
        let starts = searches
            .iter()
            .map(|(partition, search)| (partition.clone(), search.offsets.start))
            .collect_map();
        for (partition, first) in self.find_record_times(&starts, isolation).await {
            if let Ok(Some(record)) = first
                && record.timestamp_ms >= Some(searches[&partition].time_ms)
            {
                searches.remove(&partition);
                found.insert(partition, Ok(Some(record.offset)));
            }
        }

        let mut consumer = Consumer::new(self, ConsumerOptions { isolation, ..ConsumerOptions::default() });
        let scanned = scan(&mut consumer, &searches, &mut found).await;
        for partition in searches.into_keys() {
            let without_record = match &scanned {
                Ok(()) => Ok(None),
                Err(error) => {
                    let code = error.code().unwrap_or(ErrorCode::NETWORK_EXCEPTION);
                    Err(Error::from_response(
                        ApiKey::Fetch,
                        format!("read {partition}"),
                        code,
                        Some(&error.to_string()),
                    ))
                }
            };
            found.entry(partition).or_insert(without_record);
        }
        found
    }
}

fn found_offset(found: &FoundOffsets, partition: &TopicPartition) -> Option<Offset> {
    found.get(partition)?.as_ref().ok()?.offset
}

fn has_no_match(found: &FoundOffsets, partition: &TopicPartition) -> bool {
    matches!(found.get(partition), Some(Ok(FoundOffset { offset: None, .. })))
}

/// Reads each partition up to its first matching record, and adds its offset or the error of the partition to `found`.
async fn scan(
    consumer: &mut Consumer,
    searches: &BTreeMap<TopicPartition, TimeSearch>,
    found: &mut RecordOffsets,
) -> Result<(), Error> {
    let ranges = searches.iter().map(|(partition, search)| OffsetRange {
        topic_partition: partition.clone(),
        from: search.offsets.start,
        until: Some(search.offsets.end),
    });
    consumer.assign(ranges.collect());

    while let Some(event) = consumer.next_event().await? {
        let (partition, result) = match event {
            ReadEvent::Records(chunk) => {
                let first = first_since(&chunk, searches[&chunk.topic_partition].time_ms);
                (chunk.topic_partition, first)
            }
            ReadEvent::Lost { topic_partition, error } => (topic_partition, Err(error)),
            ReadEvent::Delayed { .. } | ReadEvent::Notice { .. } | ReadEvent::Grown { .. } => continue,
        };
        if !matches!(result, Ok(None)) {
            consumer.finish(&partition);
            found.insert(partition, result);
        }
    }
    Ok(())
}

/// Returns the offset of the first record with at least this timestamp. Older batches are not decompressed.
fn first_since(chunk: &Chunk, time_ms: i64) -> Result<Option<Offset>, Error> {
    for batch in &chunk.batches {
        if batch.header().is_some_and(|header| header.max_timestamp < time_ms) {
            continue;
        }
        for record in batch.open()?.records() {
            let record = record?;
            if record.timestamp_ms >= Some(time_ms) {
                return Ok(Some(record.offset));
            }
        }
    }
    Ok(None)
}
