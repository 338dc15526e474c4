//! Handles the result of a fetch: stores its records, retries its partitions, or gives them up.

use std::time::Duration;

use bytes::Bytes;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchPartitionResponse, IsolationLevel};
use kr_wire::ids::{NodeId, Offset};
use tokio::time::Instant;

use super::decode::TransactionRule;
use super::delay::RetryDelay;
use super::{Chunk, Consumer, LogMarks, ReadEvent, ReadNotice, decode};
use crate::admin::TopicPartition;
use crate::error::Error;
use crate::fetch::FetchResult;
use crate::retry::{self, RetryDecision};

/// Time for which a replica preferred by the leader is used before the leader is asked again, `metadata.max.age.ms`.
const PREFERRED_FOR: Duration = Duration::from_secs(300);

/// Time for which a reader without an end waits at an open transaction before it reports it. Most transactions are
/// much shorter.
const OPEN_TRANSACTION_AFTER: Duration = Duration::from_secs(5);

/// Reason for a series of throttled fetches without records. A broker withholds a response that exceeds the quota.
const ONLY_THROTTLED: &str = "the broker throttles every fetch and sends no records; \
    consumer_byte_rate is too low for the next batch, or other clients use it up";

impl Consumer {
    /// Processes the response to a fetch. Fails if the error concerns the whole client, such as its credentials.
    pub(super) fn fetched(
        &mut self,
        leader: NodeId,
        partitions: &[TopicPartition],
        outcome: Result<FetchResult, Error>,
    ) -> Result<(), Error> {
        self.busy.remove(&leader);
        for partition in partitions {
            if let Some(reading) = self.readings.get_mut(partition) {
                reading.is_fetching = false;
            }
        }

        let fetched = match outcome {
            Ok(fetched) => fetched,
            Err(error) if retry::after(&error, 0) == RetryDecision::GiveUp => return Err(error),
            Err(error) => {
                let code = error.code().unwrap_or(ErrorCode::NETWORK_EXCEPTION);
                let reason = error.to_string();
                for partition in partitions {
                    self.postpone(
                        partition,
                        Error::from_response(ApiKey::Fetch, format!("read {partition}"), code, Some(&reason)),
                    );
                }
                return Ok(());
            }
        };

        for broker in fetched.endpoints {
            self.client.view().learn_broker(broker);
        }
        if fetched.is_throttled && fetched.partitions.is_empty() {
            partitions.iter().for_each(|partition| self.withheld(partition));
        }
        for (partition, answer) in fetched.partitions {
            if answer.error.is_ok() {
                self.accept(&partition, &answer, fetched.isolation);
            } else {
                self.refused(&partition, &answer);
            }
        }
        Ok(())
    }

    /// Handles a fetch that a quota has left without records. This is a failure only if it lasts.
    fn withheld(&mut self, partition: &TopicPartition) {
        let Some(reading) = self.readings.get_mut(partition) else { return };
        if reading.delay.stalled(Instant::now()) >= self.client.options().timeout {
            let code = ErrorCode::THROTTLING_QUOTA_EXCEEDED;
            self.postpone(partition, Error::broker(format!("read {partition}"), code, Some(ONLY_THROTTLED)));
        }
    }

    /// Handles a response without an error, to a request with this isolation level.
    fn accept(&mut self, partition: &TopicPartition, answer: &FetchPartitionResponse, sent: IsolationLevel) {
        let Some(reading) = self.readings.get_mut(partition) else { return };
        reading.delay = RetryDelay::default();
        // Another replica can have an earlier last stable offset.
        reading.lists_aborted_until = reading.lists_aborted_until.min(answer.last_stable_offset);
        if let Some(replica) = answer.preferred_read_replica {
            reading.preferred = Some((replica, Instant::now() + PREFERRED_FOR));
        }
        if let Some(diverging) = answer.diverging_epoch {
            reading.last_epoch = None;
            let lost = diverging.end_offset..reading.next;
            if lost.start >= Offset::ZERO && !lost.is_empty() {
                reading.next = lost.start;
                reading.until = reading.until.map(|until| until.min(answer.high_watermark.unwrap_or(until)));
                self.notify(partition, ReadNotice::Truncated(lost));
            }
            return;
        }
        match answer.records.as_ref().filter(|bytes| !bytes.is_empty()) {
            Some(bytes) => self.store_records(partition, answer, bytes, sent),
            None => self.check_for_open_transaction(partition, answer),
        }
    }

    /// Reports once that a partition has been waiting for the same transaction for a while.
    fn check_for_open_transaction(&mut self, partition: &TopicPartition, answer: &FetchPartitionResponse) {
        let Some(reading) = self.readings.get_mut(partition) else { return };
        let (Some(stable), Some(end)) = (answer.last_stable_offset, answer.high_watermark) else { return };
        if self.options.isolation != IsolationLevel::ReadCommitted || !(stable..end).contains(&reading.next) {
            return;
        }

        let (since, is_reported) = reading.blocked.get_or_insert((Instant::now(), false));
        if since.elapsed() >= OPEN_TRANSACTION_AFTER && !std::mem::replace(is_reported, true) {
            self.notify(partition, ReadNotice::BehindTransaction(stable..end));
        }
    }

    /// Queues the valid batches of a response for the caller, and advances the position of the partition. Gives up the
    /// partition after them if a batch is damaged, or if none reaches the position.
    fn store_records(
        &mut self,
        topic_partition: &TopicPartition,
        answer: &FetchPartitionResponse,
        bytes: &Bytes,
        sent: IsolationLevel,
    ) {
        let Some(reading) = self.readings.get_mut(topic_partition) else { return };
        if let (Some(listed), Some(until)) = (self.listed_ends.get(topic_partition), reading.until) {
            match listed.check(topic_partition, until, bytes) {
                Ok(until) => reading.until = Some(until),
                Err(error) => return self.lose(topic_partition, error),
            }
        }

        let from = reading.next;
        let part = decode::FetchedPart {
            topic_partition,
            from,
            until: reading.until,
            aborted: answer.aborted_transactions.as_deref().unwrap_or_default(),
            rule: TransactionRule::new(&self.options, sent, answer.last_stable_offset),
            batch_max_bytes: self.options.batch_max_bytes,
        };
        let decode::DecodedPart { batches, next, last_epoch, needs_aborted_list, mut damage } =
            decode::decode(&part, bytes);
        if needs_aborted_list {
            reading.lists_aborted_until = answer.last_stable_offset;
        }

        if next > from {
            self.chunk_count += 1;
            reading.next = next;
            reading.last_epoch = last_epoch;
            reading.last_chunk_number = self.chunk_count;
            reading.blocked = None;

            let marks = LogMarks {
                start: answer.log_start_offset,
                last_stable: answer.last_stable_offset,
                high_watermark: answer.high_watermark,
            };
            let chunk = Chunk { topic_partition: topic_partition.clone(), batches, from, next, marks };
            self.ready_bytes += chunk.size();
            self.events.push_back(ReadEvent::Records(chunk));
        } else if !needs_aborted_list {
            let reason = format!("the batches for offset {from} end before it");
            damage.get_or_insert(Error::Records { what: format!("read {topic_partition}"), reason });
        }

        if let Some(error) = damage {
            self.lose(topic_partition, error);
        }
    }

    /// Handles the error of a partition: continues on another replica, retries later, or gives up.
    fn refused(&mut self, topic_partition: &TopicPartition, answer: &FetchPartitionResponse) {
        let Some(reading) = self.readings.get_mut(topic_partition) else { return };
        if reading.preferred.take().is_some() {
            // A follower may lag behind or be unavailable, so the leader is asked next.
            reading.delay.retry_at = None;
            return;
        }

        let code = match answer.error {
            // A leader also returns this if it does not know the epoch of the last batch.
            ErrorCode::OFFSET_OUT_OF_RANGE if reading.last_epoch.take().is_some() => return,
            ErrorCode::OFFSET_OUT_OF_RANGE => return self.locate_again(topic_partition),
            // The broker does not know the latest leader epoch yet. This is a temporary error.
            ErrorCode::UNKNOWN_LEADER_EPOCH => ErrorCode::NOT_LEADER_OR_FOLLOWER,
            code => code,
        };
        let error =
            Error::from_response(ApiKey::Fetch, format!("read {topic_partition}"), answer.error, None);
        if retry::after_code(code, reading.delay.attempt) == RetryDecision::GiveUp {
            return self.lose(topic_partition, error);
        }

        let named = answer.current_leader;
        if let (Some(leader), Some(epoch)) = (named.leader, named.epoch) {
            self.client.view().learn_leader(&topic_partition.topic, topic_partition.partition, leader, epoch);
        }
        self.postpone(topic_partition, error);
    }
}
