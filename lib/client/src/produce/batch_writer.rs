//! Writes batches that the caller has encoded, each unchanged until it is acknowledged or has failed.
//!
//! Unlike a [`super::Producer`], it leaves batching, producer ids and sequence numbers to the caller, who can therefore
//! store them and repeat a batch in another process. A partition has at most one batch at a time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Offset, ProducerId};
use tokio::time::Instant;

use super::Acks;
use super::request::{FailedAttempt, ProduceAttempt, ProduceResults, identify, produce};
use crate::Client;
use crate::admin::TopicPartition;
use crate::error::Error;
use crate::metadata_request::Topics;
use crate::pool::ConnectionUse;
use crate::retry::{self, RetryDecision};
use crate::task_set::TaskSet;

/// Size of the batches in a request above which no more are added.
const REQUEST_BYTES: usize = 2 * 1024 * 1024;

/// Maximum number of pending requests per leader.
const IN_FLIGHT_MAX: usize = 2;

/// Number of rejections that a batch survives if it may have been written. Only a broker that accepts it removes the doubt.
const REJECTIONS_MAX: u32 = 3;

/// Base offset of a written batch if the broker still knows it, or the reason why it has failed. A failed batch was not
/// written by this writer, unless the error is [`Error::Unconfirmed`].
pub type WriteResult = Result<Option<Offset>, Arc<Error>>;

#[derive(Debug)]
struct PendingBatch {
    bytes: Bytes,
    is_repeated: bool,
    may_be_written: bool,
    attempts: u32,
    rejections: u32,
    /// Time of the next attempt; `None` while a request is pending.
    send_at: Option<Instant>,
    /// Time of the first failure.
    failing_since: Option<Instant>,
}

enum RequestResult {
    Produced(NodeId, Vec<TopicPartition>, Result<ProduceResults, FailedAttempt>),
    Refreshed,
}

/// Writer of complete batches, with acks=all.
pub struct BatchWriter {
    client: Client,
    delivery_timeout: Duration,
    pending: BTreeMap<TopicPartition, PendingBatch>,
    finished: Vec<(TopicPartition, WriteResult)>,
    flights: TaskSet<RequestResult>,
    in_flight: BTreeMap<NodeId, usize>,
    /// End of the last throttle time of each leader.
    throttled: BTreeMap<NodeId, Instant>,
    /// Topics whose leaders must be looked up again.
    stale: BTreeSet<Arc<str>>,
    is_refreshing: bool,
}

impl Client {
    /// Requests a new producer id with its epoch.
    pub async fn new_producer_id(&self) -> Result<(ProducerId, i16), Error> {
        identify(self, "get a producer id", None).await.map(|identity| (identity.id, identity.epoch))
    }
}

impl BatchWriter {
    /// Creates a writer that retries a batch for `delivery_timeout`.
    pub fn new(client: &Client, delivery_timeout: Duration) -> Self {
        Self {
            client: client.clone(),
            delivery_timeout,
            pending: BTreeMap::new(),
            finished: Vec::new(),
            flights: TaskSet::new(),
            in_flight: BTreeMap::new(),
            throttled: BTreeMap::new(),
            stale: BTreeSet::new(),
            is_refreshing: false,
        }
    }

    /// Adds the batch of a partition that has none. `is_repeated` is true if another writer has sent it before.
    pub fn write(&mut self, partition: TopicPartition, bytes: Bytes, is_repeated: bool) {
        let batch = PendingBatch {
            bytes,
            is_repeated,
            may_be_written: false,
            attempts: 0,
            rejections: 0,
            send_at: Some(Instant::now()),
            failing_since: None,
        };
        let replaced = self.pending.insert(partition, batch);
        assert!(replaced.is_none(), "a partition has at most one batch");
    }

    /// Returns true if all results have been returned.
    pub fn is_idle(&self) -> bool {
        self.pending.is_empty() && self.finished.is_empty()
    }

    /// Sends the batches, and returns the next results. Returns none if the writer is idle. Cancel safe.
    pub async fn next_results(&mut self) -> Vec<(TopicPartition, WriteResult)> {
        while self.finished.is_empty() && !self.pending.is_empty() {
            let wake_at = self.send_ready();
            if !self.finished.is_empty() {
                break;
            }
            tokio::select! {
                Some(result) = self.flights.join_next() => match result {
                    Ok(RequestResult::Produced(leader, partitions, outcome)) => {
                        self.finish_request(leader, partitions, outcome);
                    }
                    Ok(RequestResult::Refreshed) => self.is_refreshing = false,
                    // Tasks are not cancelled while the writer exists.
                    Err(error) => std::panic::resume_unwind(error.into_panic()),
                },
                () = tokio::time::sleep_until(wake_at) => {}
            }
        }
        std::mem::take(&mut self.finished)
    }

    /// Sends the batches that are due. Returns the time at which the next one is.
    fn send_ready(&mut self) -> Instant {
        let now = Instant::now();
        let mut by_leader: BTreeMap<Option<NodeId>, Vec<TopicPartition>> = BTreeMap::new();
        for (partition, _) in
            self.pending.iter().filter(|(_, batch)| batch.send_at.is_some_and(|at| at <= now))
        {
            let leader = self.client.view().leader(&partition.topic, partition.partition);
            by_leader.entry(leader.map(|(leader, _)| leader)).or_default().push(partition.clone());
        }
        for (leader, partitions) in by_leader {
            let Some(leader) = leader else {
                for partition in partitions {
                    let error =
                        Error::broker(format!("write to {partition}"), ErrorCode::LEADER_NOT_AVAILABLE, None);
                    self.retry_or_fail(partition, &FailedAttempt::before_sending(error));
                }
                continue;
            };
            if self.throttled.get(&leader).is_none_or(|until| *until <= now) {
                self.send_to(leader, partitions, now);
            }
        }
        self.refresh_stale();
        let times =
            self.pending.values().filter_map(|batch| batch.send_at).chain(self.throttled.values().copied());
        times.filter(|at| *at > now).min().unwrap_or(now + self.client.options().request_timeout)
    }

    /// Sends requests to a leader, with the batches first that have waited longest.
    fn send_to(&mut self, leader: NodeId, mut partitions: Vec<TopicPartition>, now: Instant) {
        partitions.sort_unstable_by_key(|partition| self.pending[partition].send_at);
        let mut partitions = partitions.into_iter().peekable();
        let in_flight = self.in_flight.entry(leader).or_default();
        while *in_flight < IN_FLIGHT_MAX && partitions.peek().is_some() {
            let (mut batches, mut size) = (Vec::new(), 0);
            while size < REQUEST_BYTES
                && let Some(partition) = partitions.next()
                && let Some(batch) = self.pending.get_mut(&partition)
            {
                batch.send_at = None;
                size += batch.bytes.len();
                batches.push((partition, batch.bytes.clone()));
            }
            *in_flight += 1;
            let (client, until) = (self.client.clone(), now + self.delivery_timeout);
            self.flights.spawn(async move {
                let attempt =
                    ProduceAttempt { batches: &batches, acks: Acks::All, transactional_id: None, until };
                let outcome = produce(&client, (leader, ConnectionUse::Produce), &attempt).await;
                RequestResult::Produced(leader, batches.into_iter().map(|(key, _)| key).collect(), outcome)
            });
        }
    }

    fn refresh_stale(&mut self) {
        if self.stale.is_empty() || std::mem::replace(&mut self.is_refreshing, true) {
            return;
        }
        let (client, topics) = (self.client.clone(), std::mem::take(&mut self.stale));
        self.flights.spawn(async move {
            let names: Vec<&str> = topics.iter().map(|topic| &**topic).collect();
            let wait = client.options().request_timeout;
            if let Err(error) = client.refresh_elsewhere(Topics::Named(&names), wait).await {
                tracing::debug!(%error, "the metadata did not change");
            }
            RequestResult::Refreshed
        });
    }

    fn finish_request(
        &mut self,
        leader: NodeId,
        partitions: Vec<TopicPartition>,
        outcome: Result<ProduceResults, FailedAttempt>,
    ) {
        self.in_flight.entry(leader).and_modify(|count| *count -= 1);
        let mut results = match outcome {
            Ok(results) => results,
            Err(failed) => return partitions.into_iter().for_each(|key| self.retry_or_fail(key, &failed)),
        };
        results.endpoints.into_iter().for_each(|broker| self.client.view().learn_broker(broker));
        self.throttled.extend(results.throttle.map(|time| (leader, Instant::now() + time)));
        for partition in partitions {
            let answer = results.partitions.remove(&partition);
            let code = answer.as_ref().map_or(ErrorCode::UNKNOWN_SERVER_ERROR, |answer| answer.error);
            if matches!(code, ErrorCode::NONE | ErrorCode::DUPLICATE_SEQUENCE_NUMBER) {
                self.pending.remove(&partition);
                self.finished.push((partition, Ok(answer.and_then(|answer| answer.base_offset))));
                continue;
            }
            let named = answer
                .as_ref()
                .and_then(|answer| answer.current_leader.leader.zip(answer.current_leader.epoch));
            if let Some((leader, epoch)) = named {
                self.client.view().learn_leader(&partition.topic, partition.partition, leader, epoch);
            }
            let message = answer.as_ref().and_then(|answer| {
                let of_record = answer.record_errors.first().and_then(|error| error.message.as_deref());
                of_record.or(answer.error_message.as_deref())
            });
            let error = Error::broker(format!("write to {partition}"), code, message);
            self.retry_or_fail(partition, &FailedAttempt::of_request(error));
        }
    }

    fn retry_or_fail(&mut self, partition: TopicPartition, failed: &FailedAttempt) {
        let Some(batch) = self.pending.get_mut(&partition) else { return };
        let now = Instant::now();
        batch.may_be_written |= failed.may_be_written;
        // The leader of a new topic may learn about it late, so "unknown topic" is never final.
        let is_rejected = retry::after(&failed.error, 0) == RetryDecision::GiveUp;
        batch.rejections += u32::from(is_rejected);
        let is_doubtful = batch.may_be_written || batch.is_repeated;
        let is_over = now - *batch.failing_since.get_or_insert(now) >= self.delivery_timeout;
        if is_over || is_rejected && (!is_doubtful || batch.rejections > REJECTIONS_MAX) {
            let error = Arc::clone(&failed.error);
            let error = if batch.may_be_written { Arc::new(Error::Unconfirmed(error)) } else { error };
            self.pending.remove(&partition);
            return self.finished.push((partition, Err(error)));
        }
        batch.send_at = Some(now + retry::pause(self.client.options(), batch.attempts, rand::random()));
        batch.attempts += 1;
        self.stale.insert(partition.topic);
    }
}
