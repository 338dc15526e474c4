//! Timestamps of the records at given offsets. One fetch with a size limit covers all partitions of a leader. A
//! partition whose batch exceeds its share of the limit is fetched separately.
//!
//! Offsets can have gaps because of compaction and transactions, so the first readable record at or after the offset is
//! used. Nothing here waits for new records.

use std::collections::BTreeMap;
use std::time::Duration;

use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::batch::{BatchError, Batches};
use kr_wire::compression::Limit;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchPartitionResponse, IsolationLevel};
use kr_wire::ids::{NodeId, Offset};

use super::all_results;
use crate::Client;
use crate::aborted::AbortedProducers;
use crate::error::Error;
use crate::fetch::{self, ConsumerOptions, FetchRange, FetchResult};
use crate::topic_partition::TopicPartition;

/// Maximum number of bytes per partition in a fetch of several partitions. A few records are sufficient.
const BYTES_EACH: i32 = 16 * 1024;

/// Maximum number of partitions per fetch, which limits a response to 8 MiB.
const PARTITIONS_PER_FETCH: usize = 512;

/// Maximum number of fetches for one partition, to skip gaps and aborted transactions.
const ROUNDS: usize = 12;

/// Offset and timestamp of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct RecordTime {
    /// Requested offset, or the next one with a readable record.
    pub offset: Offset,
    /// Timestamp in milliseconds since 1970; `None` if the producer did not set one.
    pub timestamp_ms: Option<i64>,
    /// Size of the batches that the fetch returned with the record.
    pub fetched_bytes: usize,
    /// Size of its batch, divided by the number of offsets that this covers.
    pub bytes_per_offset: usize,
}

/// Result of each partition: `None` if there is no record at or after its offset.
pub type RecordTimes = BTreeMap<TopicPartition, Result<Option<RecordTime>, Error>>;

/// Result of one fetch for a partition.
enum Step {
    Done(Result<Option<RecordTime>, Error>),
    /// No readable record up to this offset. Continue there.
    ContinueAt(Offset),
    /// The first batch exceeded the limit. Fetch this partition separately.
    Alone,
}

impl Client {
    /// Returns the timestamps of the first readable records at or after these offsets. The result contains every
    /// partition.
    pub async fn record_times(
        &self,
        partitions: &BTreeMap<TopicPartition, Offset>,
        isolation: IsolationLevel,
    ) -> RecordTimes {
        let times = self.find_record_times(partitions, isolation).await;
        self.note_failures("timestamps of records", times.values());
        times
    }

    /// Like [`Self::record_times`], for callers whose result is complete without the timestamps. A partition fails if
    /// `ROUNDS` fetches find no readable record.
    pub async fn find_record_times(
        &self,
        partitions: &BTreeMap<TopicPartition, Offset>,
        isolation: IsolationLevel,
    ) -> RecordTimes {
        let mut left = partitions.clone();
        let mut times = RecordTimes::new();
        let mut fetched_alone: Vec<TopicPartition> = Vec::new();
        self.learn_topics(left.keys()).await;

        for _ in 0..ROUNDS {
            if left.is_empty() {
                break;
            }
            for (topic_partition, step) in self.fetch_round(&left, &fetched_alone, isolation).await {
                match step {
                    Step::Done(outcome) => {
                        times.insert(topic_partition, outcome);
                    }
                    Step::ContinueAt(offset) => {
                        left.insert(topic_partition, offset);
                    }
                    Step::Alone => fetched_alone.push(topic_partition),
                }
            }
            left.retain(|topic_partition, _| !times.contains_key(topic_partition));
        }

        for topic_partition in left.into_keys() {
            let what = format!("read {topic_partition}");
            let reason = format!("no record within {ROUNDS} fetches");
            times.insert(topic_partition, Err(Error::Records { what, reason }));
        }
        times
    }

    /// Fetches once from each partition in `left`, and returns its next step. Those in `alone` get a request of their own.
    async fn fetch_round(
        &self,
        left: &BTreeMap<TopicPartition, Offset>,
        alone: &[TopicPartition],
        isolation: IsolationLevel,
    ) -> Vec<(TopicPartition, Step)> {
        let mut steps = Vec::new();
        let mut by_leader: BTreeMap<NodeId, Vec<FetchRange>> = BTreeMap::new();
        let mut separate_requests = Vec::new();
        for (topic_partition, from) in left {
            let Some((leader, epoch)) = self.view().leader(&topic_partition.topic, topic_partition.partition)
            else {
                let what = format!("read {topic_partition}");
                let refusal = Error::broker(what, ErrorCode::LEADER_NOT_AVAILABLE, None);
                steps.push((topic_partition.clone(), Step::Done(Err(refusal))));
                continue;
            };
            let wanted =
                FetchRange { topic_partition: topic_partition.clone(), from: *from, epoch, last_epoch: None };
            if alone.contains(topic_partition) {
                separate_requests.push((leader, vec![wanted]));
            } else {
                by_leader.entry(leader).or_default().push(wanted);
            }
        }

        let mut requests = Vec::new();
        for (leader, wanted) in by_leader {
            requests.extend(wanted.chunks(PARTITIONS_PER_FETCH).map(|part| (leader, part.to_vec())));
        }
        requests.append(&mut separate_requests);

        let fetches = requests.into_iter().map(|(leader, wanted)| {
            let client = self.clone();
            let options = ConsumerOptions {
                isolation,
                // With a rack, the leader may name a follower instead of returning records.
                rack: Some(String::new()),
                max_wait: Duration::ZERO,
                min_bytes: 0,
                partition_max_bytes: BYTES_EACH,
                ..ConsumerOptions::default()
            };
            async move {
                let fetched = fetch::fetch(&client, leader, &wanted, &options).await;
                next_steps(wanted, fetched)
            }
        });
        let fetched = all_results(fetches.collect()).await;
        steps.extend(fetched.into_iter().flatten());
        steps
    }
}

fn next_steps(wanted: Vec<FetchRange>, fetched: Result<FetchResult, Error>) -> Vec<(TopicPartition, Step)> {
    let fetched = match fetched {
        Ok(fetched) => fetched,
        Err(error) => {
            let text = error.to_string();
            let code = error.code().unwrap_or(ErrorCode::NETWORK_EXCEPTION);
            let failed = |wanted: FetchRange| {
                let error = Error::from_response(
                    ApiKey::Fetch,
                    format!("read {}", wanted.topic_partition),
                    code,
                    Some(&text),
                );
                (wanted.topic_partition, Step::Done(Err(error)))
            };
            return wanted.into_iter().map(failed).collect();
        }
    };
    let is_alone = wanted.len() == 1;
    let from: BTreeMap<&TopicPartition, Offset> =
        wanted.iter().map(|wanted| (&wanted.topic_partition, wanted.from)).collect_map();
    let step = |(topic_partition, answer): &(TopicPartition, FetchPartitionResponse)| {
        let from = *from.get(topic_partition)?;
        Some((topic_partition.clone(), next_step(topic_partition, from, answer, is_alone)))
    };
    fetched.partitions.iter().filter_map(step).collect()
}

/// Decides how the search for the first readable record at or after `from` continues. `is_alone` is true if the fetch
/// contained only this partition.
fn next_step(
    topic_partition: &TopicPartition,
    from: Offset,
    answer: &FetchPartitionResponse,
    is_alone: bool,
) -> Step {
    let what = || format!("read {topic_partition} at offset {from}");
    let failed = |reason: String| Step::Done(Err(Error::Records { what: what(), reason }));
    if let Err(code) = answer.error.ok() {
        return Step::Done(Err(Error::from_response(ApiKey::Fetch, what(), code, None)));
    }

    let Some(bytes) = answer.records.as_ref().filter(|bytes| !bytes.is_empty()) else {
        let end = answer.last_stable_offset.or(answer.high_watermark);
        let log_has_more = end.is_some_and(|end| from < end);
        // Other partitions may have filled the response, which leaves this one empty.
        return if log_has_more && !is_alone { Step::Alone } else { Step::Done(Ok(None)) };
    };

    let aborted = AbortedProducers::new(answer.aborted_transactions.as_deref().unwrap_or_default());
    match first_record(bytes, from, aborted) {
        Err(error) => failed(error.to_string()),
        Ok((Some(time), _)) => Step::Done(Ok(Some(time))),
        Ok((None, end_of_batches)) if end_of_batches > from => Step::ContinueAt(end_of_batches),
        // The size limit of a shared fetch may have cut the first batch.
        Ok((None, _)) if !is_alone => Step::Alone,
        Ok((None, _)) => failed("the batches sent do not reach the offset".to_owned()),
    }
}

/// Returns the first record at or after an offset that is not a control record, and the end of the complete batches.
/// With `read_committed`, the broker names the aborted transactions, whose records are skipped as well.
fn first_record(
    bytes: &[u8],
    from: Offset,
    mut aborted: AbortedProducers,
) -> Result<(Option<RecordTime>, Offset), BatchError> {
    let mut reached = from;
    for batch in Batches::of_any_format(bytes) {
        let batch = batch?;
        let next = batch.header.next_offset();
        if next <= from {
            continue;
        }
        batch.verify_crc()?;
        reached = next;
        if aborted.leaves_out(&batch) || batch.header.attributes.is_control() {
            continue;
        }
        let payload = batch.payload(Limit::default())?;
        for record in payload.records() {
            let record = record?;
            if record.offset >= from {
                let timestamp_ms = (record.timestamp_ms >= 0).then_some(record.timestamp_ms);
                let offsets = usize::try_from(next - batch.header.base_offset).unwrap_or(1).max(1);
                let bytes_per_offset = batch.bytes().len() / offsets;
                let time = RecordTime {
                    offset: record.offset,
                    timestamp_ms,
                    fetched_bytes: bytes.len(),
                    bytes_per_offset,
                };
                return Ok((Some(time), reached));
            }
        }
    }
    Ok((None, reached))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use kr_wire::batch::BatchBuilder;
    use kr_wire::ids::PartitionId;

    use super::*;

    fn answer(records: Option<Vec<u8>>, end: i64) -> FetchPartitionResponse {
        FetchPartitionResponse {
            index: PartitionId(0),
            error: ErrorCode::NONE,
            high_watermark: Some(Offset(end)),
            last_stable_offset: Some(Offset(end)),
            log_start_offset: Some(Offset(0)),
            diverging_epoch: None,
            current_leader: Default::default(),
            snapshot_id: None,
            aborted_transactions: None,
            preferred_read_replica: None,
            records: records.map(Into::into),
        }
    }

    fn topic_partition() -> TopicPartition {
        TopicPartition { topic: Arc::from("t"), partition: PartitionId(0) }
    }

    fn batch() -> Vec<u8> {
        let mut builder = BatchBuilder::new(Offset(5));
        builder.push(700, None, Some(b"a"), &[]);
        builder.push(900, None, Some(b"b"), &[]);
        builder.build().to_vec()
    }

    #[test]
    fn timestamp_is_that_of_the_record_not_of_its_batch() {
        let Step::Done(Ok(Some(time))) =
            next_step(&topic_partition(), Offset(6), &answer(Some(batch()), 7), false)
        else {
            panic!("no time");
        };
        assert_eq!(
            (time.offset, time.timestamp_ms, time.fetched_bytes),
            (Offset(6), Some(900), batch().len())
        );
    }

    #[test]
    fn gaps_are_skipped_and_incomplete_batches_are_fetched_separately() {
        assert!(matches!(
            next_step(&topic_partition(), Offset(9), &answer(None, 9), false),
            Step::Done(Ok(None))
        ));
        assert!(matches!(next_step(&topic_partition(), Offset(5), &answer(None, 7), false), Step::Alone));
        let mut torn = batch();
        torn.truncate(torn.len() - 3);
        assert!(matches!(
            next_step(&topic_partition(), Offset(5), &answer(Some(torn.clone()), 7), false),
            Step::Alone
        ));
        assert!(matches!(
            next_step(&topic_partition(), Offset(5), &answer(Some(torn), 7), true),
            Step::Done(Err(_))
        ));
    }
}
