//! Packs the batches that are ready into Produce requests, within `max.request.size`.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use kr_wire::error_code::ErrorCode;
use tokio::time::Instant;

use super::super::partition::BatchRules;
use super::super::request::{LeaderConnection, ProduceAttempt, produce};
use super::{RequestResult, Sender};
use crate::admin::TopicPartition;
use crate::error::Error;

/// Minimum time for a request, even if its records expire earlier.
const FLIGHT_MIN: Duration = Duration::from_millis(500);

/// Size at which a request is full if `max.request.size` is not set. A larger batch is then sent alone.
const REQUEST_BYTES: usize = 4 * 1024 * 1024;

/// Upper bound for the fields of a request, and for those of each batch in it, without names.
const FIELD_BYTES: usize = 40;

impl Sender {
    /// Sends requests to a leader, up to the maximum number of pending ones. A request has one batch per partition.
    pub(super) fn send_requests(
        &mut self,
        connection: LeaderConnection,
        keys: Vec<TopicPartition>,
        now: Instant,
    ) {
        let mut ready = VecDeque::from(keys);
        while self.pending_requests(connection) < self.options.in_flight_max {
            self.requests += 1;
            let batches = self.fill_request(&mut ready);
            if batches.is_empty() {
                return;
            }

            // A partition with more records also takes part in the next request.
            for (key, _) in &batches {
                if self.partitions[key].ready_at(Duration::ZERO, self.options.batch_max_bytes, now).is_some()
                {
                    ready.push_back(key.clone());
                }
            }
            self.spawn_request(connection, batches, now);
        }

        // The remaining partitions are ready, but the connection has no room for another request.
        for key in ready {
            if let Some(queue) = self.partitions.get_mut(&key).filter(|queue| !queue.is_in_flight()) {
                queue.await_turn(now);
            }
        }
    }

    /// Returns the number of requests on a connection that wait for their response.
    fn pending_requests(&self, connection: LeaderConnection) -> usize {
        self.in_flight.get(&connection).copied().unwrap_or(0)
    }

    /// Returns the time until which the next request on a connection may last.
    fn request_deadline(
        &self,
        connection: LeaderConnection,
        batches: &[(TopicPartition, Bytes)],
        now: Instant,
    ) -> Instant {
        // The request may last until the delivery timeout has passed for the first batch of each partition.
        let mut deadline = now + FLIGHT_MIN;
        for (key, _) in batches {
            if let Some(head) = self.partitions[key].head() {
                deadline = deadline.max(head.since + self.options.delivery_timeout);
            }
        }
        // The broker answers the earlier requests first, and a slow connection is no reason to give up.
        deadline + self.options.delivery_timeout * self.pending_requests(connection) as u32
    }

    /// Sends the latest request in the background, and counts it as pending.
    fn spawn_request(
        &mut self,
        connection: LeaderConnection,
        batches: Vec<(TopicPartition, Bytes)>,
        now: Instant,
    ) {
        let until = self.request_deadline(connection, &batches, now);
        *self.in_flight.entry(connection).or_default() += 1;

        let client = self.client.clone();
        let acks = self.options.acks;
        let transaction = self.transaction.clone();
        let request = self.requests;
        self.flights.spawn(async move {
            let keys = batches.iter().map(|(key, _)| key.clone()).collect();
            let transactional_id = transaction.as_ref().map(|transaction| &*transaction.id);
            let attempt = ProduceAttempt { batches: &batches, acks, transactional_id, until };
            let outcome = produce(&client, connection, &attempt).await;
            RequestResult::Produced { connection, request, keys, outcome }
        });
    }

    /// Takes the batches for one request from the first partitions. Fails records that fit into no request.
    fn fill_request(&mut self, ready: &mut VecDeque<TopicPartition>) -> Vec<(TopicPartition, Bytes)> {
        let wall_ms = SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_millis());
        let limit = self.client.options().request_max_bytes;
        let id_bytes = self.client.options().client_id.len()
            + self.transaction.as_ref().map_or(0, |transaction| transaction.id.len());
        let header_bytes = FIELD_BYTES + id_bytes;

        let mut batches = Vec::new();
        let mut request_bytes = header_bytes;
        while let Some(key) = ready.pop_front() {
            let partition_overhead = FIELD_BYTES + key.topic.len();
            let rules = BatchRules {
                codec: self.options.codec,
                max_bytes: self.options.batch_max_bytes,
                fitting_bytes: limit.unwrap_or(usize::MAX).saturating_sub(header_bytes + partition_overhead),
                identity: self.identity,
                wall_ms: i64::try_from(wall_ms).unwrap_or(i64::MAX),
                is_transactional: self.transaction.is_some(),
            };
            let lacks_producer_id = self.lacks_producer_id();
            let Some(queue) = self.partitions.get_mut(&key) else { continue };
            // Only a new batch needs the producer id.
            if lacks_producer_id && queue.head().is_none() {
                continue;
            }
            let Some(size) = queue.prepare(&rules) else { continue };

            if size > rules.fitting_bytes {
                // The oversized batch fails only after the earlier ones of its partition have their results.
                if !queue.is_in_flight() {
                    self.fail_oversized(&key, size);
                    // The next records of the partition may fit.
                    ready.push_front(key);
                }
                continue;
            }

            request_bytes += partition_overhead + size;
            let is_full = request_bytes > limit.unwrap_or(REQUEST_BYTES);
            // The first batch is sent even if it fills the request on its own.
            if is_full && !batches.is_empty() {
                ready.push_front(key);
                break;
            }
            batches.push((key, queue.take(self.requests)));
        }
        batches
    }

    /// Fails the first batch of a partition, whose only record does not fit into any request.
    fn fail_oversized(&mut self, key: &TopicPartition, size: usize) {
        let limit = self.client.options().request_max_bytes.unwrap_or(0);
        let reason = format!("a record of {size} bytes does not fit into max.request.size={limit}");
        let error =
            Arc::new(Error::broker(format!("write to {key}"), ErrorCode::MESSAGE_TOO_LARGE, Some(&reason)));
        if let Some(queue) = self.partitions.get_mut(key) {
            queue.fail(&error);
        }
        if self.transaction.is_some() {
            self.fail_permanently(&error);
        }
    }
}
