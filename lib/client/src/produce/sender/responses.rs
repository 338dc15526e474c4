//! Handles the result of a Produce request: acknowledges its batches, retries them, or gives them up.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, Offset};
use kr_wire::produce::{ProducePartitionResponse, RecordError};
use tokio::time::Instant;

use super::super::Acks;
use super::super::partition::PartitionQueue;
use super::super::request::{FailedAttempt, ProduceResults};
use super::Sender;
use crate::admin::TopicPartition;
use crate::error::Error;
use crate::retry::{self, RetryDecision, StaleCache};

impl Sender {
    /// Handles the response to a request.
    pub(super) fn finish(
        &mut self,
        request: u64,
        keys: &[TopicPartition],
        mut outcome: Result<ProduceResults, FailedAttempt>,
    ) {
        for broker in outcome.iter_mut().flat_map(|produced| produced.endpoints.drain(..)) {
            self.client.view().learn_broker(broker);
        }
        for key in keys {
            let result = match &mut outcome {
                Ok(produced) => self.result_of(key, produced.partitions.remove(key)),
                Err(failed) => Err(failed.clone()),
            };
            let Some(queue) = self.partitions.get_mut(key) else { continue };
            queue.land(request, result);
            if let Some(failed) = queue.settle(key.partition, Instant::now())
                && !failed.response.as_ref().is_some_and(|answer| self.fail_invalid_records(key, answer))
            {
                self.refused(key, &failed);
            }
        }
        if let Some(error) = self.fatal_error.clone() {
            self.fail_all(&error, None);
        }
    }

    /// Returns the base offset in the response for a partition, or its error.
    fn result_of(
        &self,
        key: &TopicPartition,
        answer: Option<ProducePartitionResponse>,
    ) -> Result<Option<Offset>, FailedAttempt> {
        let what = || format!("write to {key}");
        let answer = match answer {
            Some(answer) => answer,
            None if self.options.acks == Acks::None => return Ok(None),
            None => {
                let reason = "the response does not contain the partition".to_owned();
                return Err(FailedAttempt::of_request(Error::Records { what: what(), reason }));
            }
        };
        match answer.error {
            ErrorCode::NONE => Ok(answer.base_offset),
            // A broker knows the offsets of only the last five batches. An older duplicate is reported without its
            // offset.
            ErrorCode::DUPLICATE_SEQUENCE_NUMBER
                if !self.partitions.get(key).is_some_and(PartitionQueue::is_part_of_unconfirmed) =>
            {
                Ok(answer.base_offset)
            }
            code => {
                let error =
                    Error::from_response(ApiKey::Produce, what(), code, answer.error_message.as_deref());
                Err(FailedAttempt { response: Some(Box::new(answer)), ..FailedAttempt::of_request(error) })
            }
        }
    }

    /// Fails the invalid records that the broker names in its response. Returns false if it names none.
    fn fail_invalid_records(&mut self, key: &TopicPartition, answer: &ProducePartitionResponse) -> bool {
        if self.fatal_error.is_some() {
            return false;
        }
        let what = format!("write to {key}");
        let error = |record: &RecordError| {
            let words = record.message.as_deref().or(answer.error_message.as_deref());
            let at = usize::try_from(record.batch_index).ok()?;
            Some((at, Arc::new(Error::from_response(ApiKey::Produce, what.clone(), answer.error, words))))
        };
        let blamed: BTreeMap<usize, Arc<Error>> = answer.record_errors.iter().filter_map(error).collect_map();
        let queue = self.partitions.get_mut(key);
        let is_done = queue.is_some_and(|queue| queue.fail_invalid_records(&blamed));
        if is_done && self.transaction.is_some() {
            // In a transaction, the other records must not be written without them.
            self.fail_permanently(&Arc::new(Error::Closed("the producer")));
        }
        is_done
    }

    /// Retries the first batch of a partition, splits it or gives it up.
    fn refused(&mut self, key: &TopicPartition, failed: &FailedAttempt) {
        let Some(queue) = self.partitions.get_mut(key) else { return };
        let error = &failed.error;
        let attempt = queue.head().map_or(0, |head| head.attempt - 1);
        if self.fatal_error.is_some() {
            return queue.fail(error);
        }

        let decision = match error.code() {
            Some(ErrorCode::MESSAGE_TOO_LARGE | ErrorCode::RECORD_LIST_TOO_LARGE) => {
                let was_split = queue.split();
                if was_split {
                    return;
                }
                retry::after(error, attempt)
            }
            Some(code @ (ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER | ErrorCode::UNKNOWN_PRODUCER_ID)) => {
                let has_recovered = queue.recover_sequence(code);
                if has_recovered {
                    RetryDecision::Again(StaleCache::Nothing)
                } else {
                    retry::after(error, attempt)
                }
            }
            // Deleted topics are detected through the metadata, so these error codes do not count as failed attempts.
            Some(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION | ErrorCode::UNKNOWN_TOPIC_ID) => {
                RetryDecision::Again(StaleCache::Metadata)
            }
            _ => retry::after(error, attempt),
        };

        match decision {
            RetryDecision::Again(stale) => self.retry_batch(key, failed, attempt, stale),
            RetryDecision::GiveUp => self.give_up_batch(key, error),
        }
    }

    /// Schedules the next attempt for the first batch of a partition, and updates its leader if that may have changed.
    fn retry_batch(&mut self, key: &TopicPartition, failed: &FailedAttempt, attempt: u32, stale: StaleCache) {
        // If the response names the current leader, the retry need not wait for a metadata update.
        let leader = failed.response.as_ref().map(|answer| answer.current_leader);
        let mut pause = retry::pause(self.client.options(), attempt, rand::random());
        match leader.and_then(|named| Some((named.leader?, named.epoch?))) {
            Some((leader, epoch)) => {
                self.client.view().learn_leader(&key.topic, key.partition, leader, epoch);
                pause = pause.min(self.client.options().retry_backoff);
            }
            None if stale == StaleCache::Metadata => self.want_metadata(Arc::clone(&key.topic), pause / 2),
            None => {}
        }
        if let Some(queue) = self.partitions.get_mut(key) {
            queue.repeat(Instant::now() + pause);
        }
    }

    /// Fails the first batch of a partition. This fails a transaction; outside of one, a lost sequence makes the producer
    /// request a new id.
    fn give_up_batch(&mut self, key: &TopicPartition, error: &Arc<Error>) {
        if let Some(queue) = self.partitions.get_mut(key) {
            queue.fail(error);
        }

        let is_sequence_lost = matches!(
            error.code(),
            Some(
                ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER
                    | ErrorCode::UNKNOWN_PRODUCER_ID
                    | ErrorCode::INVALID_PRODUCER_EPOCH
                    | ErrorCode::PRODUCER_FENCED
                    | ErrorCode::INVALID_PRODUCER_ID_MAPPING
            )
        );
        if self.transaction.is_some() {
            // Lost records cannot be replaced, so the transaction can only be aborted.
            self.fail_permanently(error);
        } else if is_sequence_lost {
            self.identity = None;
        }
    }

    /// Sends nothing to a leader for its throttle time, on any connection. The records for it do not expire meanwhile.
    pub(super) fn throttle(&mut self, leader: NodeId, time: Duration) {
        let now = Instant::now();
        let until = self.throttled.entry(leader).or_insert(now);
        *until = (*until).max(now + time);
        let view = self.client.view();
        for (key, queue) in &mut self.partitions {
            if view.leader(&key.topic, key.partition).is_some_and(|(id, _)| id == leader) {
                queue.await_throttle(now, *until);
            }
        }
    }
}
