//! Records of one partition: a queue of waiting records, and a queue of batches. Does no I/O.
//!
//! ```text
//! push -> waiting ... -> prepare -> batches ... -> take -> land -> acknowledged | recovery
//! ```
//! Several batches are in flight only after the broker has acknowledged one, because it checks the order only for a
//! producer that it knows. A failure is handled when all of them have landed, and only for the first batch, the head
//! ([`recovery`]). The others are sent again after it.

mod recovery;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kr_wire::batch::BatchBuilder;
use kr_wire::compression::Codec;
use kr_wire::ids::{Offset, PartitionId, ProducerId};
use tokio::time::Instant;

use super::batch::{Batch, Receivers, Sequence, builder};
use super::pending::PendingRecords;
use super::request::FailedAttempt;
use crate::error::Error;
use crate::records::NewRecord;

/// Maximum number of batches in flight. A broker recognises duplicates among this many.
const IN_FLIGHT_MAX: usize = 5;

/// Time after an acknowledgement for which the broker is expected to know the producer.
const KNOWN_FOR: Duration = Duration::from_secs(5);

/// Identity of an idempotent producer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Identity {
    pub id: ProducerId,
    pub epoch: i16,
}

#[derive(Debug)]
enum BatchState {
    Ready,
    /// The batch is in the request with this number. `is_head` is false if earlier ones were in flight.
    InFlight {
        request: u64,
        is_head: bool,
    },
    /// The broker has the batch, but the result of an earlier one is open.
    Acknowledged(Option<Offset>),
    /// The head has failed, and waits for the others to land.
    Failed(FailedAttempt),
}

/// Batch with the results of its attempts.
#[derive(Debug)]
pub(super) struct QueuedBatch {
    batch: Batch,
    state: BatchState,
    /// Start of its delivery timeout.
    pub since: Instant,
    /// Number of failed attempts.
    pub attempt: u32,
    /// Error of the last attempt.
    pub failure: Option<Arc<Error>>,
    /// True if a broker may have written the batch although no attempt was acknowledged.
    may_be_written: bool,
    /// True if the batch was split off the one before it, after an attempt that may have been written. A broker
    /// accepts the sequence number of the first part only if it does not have the whole.
    shares_doubt: bool,
    /// Number of sequence errors since the batch got its sequence number.
    sequence_errors: u32,
}

impl QueuedBatch {
    fn new(batch: Batch, since: Instant) -> Self {
        let state = BatchState::Ready;
        Self {
            batch,
            state,
            since,
            attempt: 0,
            failure: None,
            may_be_written: false,
            shares_doubt: false,
            sequence_errors: 0,
        }
    }
}

/// Queue of one partition.
#[derive(Debug, Default)]
pub(super) struct PartitionQueue {
    waiting: VecDeque<PendingRecords>,
    waiting_bytes: usize,
    oldest: Option<Instant>,
    batches: VecDeque<QueuedBatch>,
    retry_at: Option<Instant>,
    identity: Option<Identity>,
    /// Sequence of the head, or else of the next batch. Brokers keep the epoch for each partition.
    sequence: Option<Sequence>,
    /// True if the caller encodes the batches and owns the sequence. The first failure then ends the partition.
    is_encoded: bool,
    /// Error that has ended the partition.
    closed: Option<Arc<Error>>,
    /// Maximum batch size in bytes, set after a batch was rejected for its size.
    max_bytes: Option<usize>,
    /// Time of the last acknowledgement, unless an attempt has failed since.
    acknowledged_at: Option<Instant>,
    /// Last time at which a batch was acknowledged, or the partition was ready but its leader was busy with others or
    /// throttled. May be in the future.
    progress_at: Option<Instant>,
}

/// Rules for building batches.
#[derive(Clone, Copy, Debug)]
pub(super) struct BatchRules {
    pub codec: Codec,
    /// Size before compression at which a new batch is full.
    pub max_bytes: usize,
    /// Size above which a batch does not fit into a request.
    pub fitting_bytes: usize,
    pub identity: Option<Identity>,
    pub wall_ms: i64,
    pub is_transactional: bool,
}

impl PartitionQueue {
    /// Adds records.
    pub fn push(&mut self, pending: PendingRecords, now: Instant) {
        self.waiting_bytes += pending.bytes();
        self.oldest.get_or_insert(now);
        self.waiting.push_back(pending);
    }

    /// Adds a batch that the caller has encoded. The first one has the sequence `start`.
    pub fn push_batch(&mut self, mut batch: Batch, start: Sequence, now: Instant) {
        if let Some(error) = &self.closed {
            return batch.finish(Err(Arc::clone(error)));
        }
        self.is_encoded = true;
        self.sequence.get_or_insert(start);
        batch.set_sequence(self.sequence_at(self.batches.len()).unwrap_or(start));
        self.batches.push_back(QueuedBatch::new(batch, now));
    }

    /// Returns the sequence that follows the batches before an index.
    fn sequence_at(&self, index: usize) -> Option<Sequence> {
        let Some(before) = index.checked_sub(1) else { return self.sequence };
        let batch = &self.batches[before].batch;
        Some(batch.sequence()?.after(batch.count()))
    }

    /// Returns true if there are no waiting records and no batch.
    pub fn is_idle(&self) -> bool {
        self.waiting.is_empty() && self.batches.is_empty()
    }

    /// Returns true if there are records that are not part of a batch yet.
    pub fn has_waiting_records(&self) -> bool {
        !self.waiting.is_empty()
    }

    /// Returns true if a request has a batch of the partition.
    pub fn is_in_flight(&self) -> bool {
        self.batches
            .iter()
            .take(IN_FLIGHT_MAX)
            .any(|queued| matches!(queued.state, BatchState::InFlight { .. }))
    }

    /// Returns the index of the batch to send next, which may not exist yet.
    fn next_index(&self) -> usize {
        self.batches.iter().take_while(|queued| !matches!(queued.state, BatchState::Ready)).count()
    }

    /// Returns the time from which something can be sent, or `None` if there are no records or a response must come first.
    pub fn ready_at(&self, linger: Duration, full_at: usize, now: Instant) -> Option<Instant> {
        let index = self.next_index();
        let is_full = self.waiting_bytes >= full_at;
        if self.is_in_flight() {
            let is_known =
                self.sequence.is_some() && self.acknowledged_at.is_some_and(|at| now < at + KNOWN_FOR);
            let is_last = self
                .batches
                .iter()
                .take(IN_FLIGHT_MAX)
                .skip(index)
                .all(|queued| matches!(queued.state, BatchState::Ready));
            let has_batch = is_full || index < self.batches.len();
            return (is_known && is_last && has_batch && index < IN_FLIGHT_MAX).then_some(now);
        }

        if !self.batches.is_empty() {
            return self.retry_at.or(Some(now));
        }
        self.oldest.map(|oldest| if is_full { oldest } else { oldest + linger })
    }

    /// Builds the next batch unless it exists, and returns its size. Only a single record can exceed the rules.
    pub fn prepare(&mut self, rules: &BatchRules) -> Option<usize> {
        let index = self.next_index();
        if index == self.batches.len() {
            self.open_batch(rules)?;
        }
        let sequence = self.sequence_at(index);
        let batch = &mut self.batches[index].batch;
        if let Some(sequence) = sequence.filter(|sequence| batch.sequence() != Some(*sequence)) {
            batch.set_sequence(sequence);
        }
        let most = self.max_bytes.unwrap_or(usize::MAX).min(rules.fitting_bytes);
        while let QueuedBatch { batch, may_be_written: false, .. } = &self.batches[index]
            && batch.bytes.len() > most
            && self.split_at(index, batch.count() / 2)
        {}
        Some(self.batches[index].batch.bytes.len())
    }

    /// Returns the prepared batch for the request with this number.
    pub fn take(&mut self, request: u64) -> Bytes {
        let index = self.next_index();
        self.batches[index].state = BatchState::InFlight { request, is_head: index == 0 };
        self.batches[index].batch.bytes.clone()
    }

    fn open_batch(&mut self, rules: &BatchRules) -> Option<()> {
        let since = self.clock_start(self.waiting.front()?.since);
        if self.identity != rules.identity {
            // The broker does not order the batches of two producer ids.
            self.batches.is_empty().then_some(())?;
            self.sequence =
                rules.identity.map(|Identity { id, epoch }| Sequence { producer: id, epoch, number: 0 });
            (self.identity, self.acknowledged_at) = (rules.identity, None);
        }

        let max_bytes = self.max_bytes.unwrap_or(usize::MAX).min(rules.max_bytes).min(rules.fitting_bytes);
        let mut builder = builder(rules.codec, self.sequence_at(self.batches.len()), rules.is_transactional);
        builder.reserve(self.waiting_bytes.min(max_bytes));

        let mut tickets = Vec::new();
        while let Some(pending) = self.waiting.front_mut() {
            let mut count = 0;
            for record in pending.records() {
                let size = record.size();
                if !builder.is_empty() && builder.size() + size > max_bytes {
                    break;
                }
                self.waiting_bytes -= size;
                append(&mut builder, record, rules.wall_ms);
                count += 1;
            }
            if count < pending.tickets.count() {
                tickets.push(pending.tickets.take_front(count));
                break;
            }
            tickets.extend(self.waiting.pop_front().map(|pending| pending.tickets));
        }

        self.oldest = (!self.waiting.is_empty()).then(Instant::now);
        let batch = Batch { bytes: builder.build(), receivers: Receivers::Records(tickets) };
        self.batches.push_back(QueuedBatch::new(batch, since));
        Some(())
    }

    /// Notes the result of the batch in a request. [`PartitionQueue::settle`] must follow.
    pub fn land(&mut self, request: u64, result: Result<Option<Offset>, FailedAttempt>) {
        let is_its = |queued: &&mut QueuedBatch| matches!(queued.state, BatchState::InFlight { request: own, .. } if own == request);
        let Some(queued) = self.batches.iter_mut().find(is_its) else { return };
        queued.state = match result {
            Ok(offset) => BatchState::Acknowledged(offset),
            Err(failed) => {
                queued.may_be_written |= failed.may_be_written;
                self.acknowledged_at = None;
                match queued.state {
                    BatchState::InFlight { is_head: true, .. } => BatchState::Failed(failed),
                    // An earlier batch may be the cause.
                    _ => BatchState::Ready,
                }
            }
        };
    }

    /// Reports the acknowledged batches in their order. Returns the failure of the head once no batch is in flight.
    pub fn settle(&mut self, partition: PartitionId, now: Instant) -> Option<FailedAttempt> {
        while let BatchState::Acknowledged(offset) = self.batches.front()?.state {
            self.sequence = self.sequence_at(1);
            self.batches.pop_front()?.batch.finish(Ok((partition, offset)));
            for part in self.batches.iter_mut().take_while(|queued| queued.shares_doubt) {
                part.may_be_written = false;
                part.shares_doubt = false;
            }
            self.retry_at = None;
            self.acknowledged_at = Some(now);
            self.await_turn(now);
        }

        if self.is_in_flight() {
            return None;
        }
        let head = self.batches.front_mut()?;
        let BatchState::Failed(failed) = std::mem::replace(&mut head.state, BatchState::Ready) else {
            return None;
        };
        head.attempt += 1;
        head.failure = Some(Arc::clone(&failed.error));
        Some(failed)
    }

    /// Returns the first batch.
    pub fn head(&self) -> Option<&QueuedBatch> {
        self.batches.front()
    }

    /// Returns the start of the delivery timeout of a record.
    fn clock_start(&self, since: Instant) -> Instant {
        self.progress_at.map_or(since, |progress| progress.max(since))
    }

    /// Records that the partition is ready but must wait for others.
    pub fn await_turn(&mut self, now: Instant) {
        self.progress_at = self.progress_at.max(Some(now));
        if let Some(head) = self.batches.front_mut().filter(|head| head.attempt == 0) {
            head.since = self.progress_at.unwrap_or(now).max(head.since);
        }
    }

    /// Stops the delivery timeouts while the leader throttles the producer. The head keeps the time that it has left.
    pub fn await_throttle(&mut self, now: Instant, until: Instant) {
        let added = until.saturating_duration_since(self.clock_start(now));
        if let Some(head) = self.batches.front_mut() {
            head.since += added;
        }
        self.await_turn(until);
    }

    /// Returns true if the partition has no epoch left for this producer id.
    pub fn has_exhausted(&self, identity: Option<Identity>) -> bool {
        self.sequence.is_some_and(|sequence| sequence.epoch == i16::MAX) && self.identity == identity
    }

    /// Returns the time at which the next record fails without an acknowledgement, or `None` while a batch is in flight.
    pub fn expires_at(&self, delivery_timeout: Duration) -> Option<Instant> {
        if self.is_in_flight() {
            return None;
        }
        let of_waiting = || Some(self.clock_start(self.waiting.front()?.since));
        Some(self.head().map(|head| head.since).or_else(of_waiting)? + delivery_timeout)
    }

    /// Fails the waiting records whose delivery timeout has passed.
    pub fn fail_expired(&mut self, delivery_timeout: Duration, now: Instant, error: &Arc<Error>) {
        while let Some(next) = self.waiting.front()
            && self.clock_start(next.since) + delivery_timeout <= now
        {
            self.waiting_bytes -= next.bytes();
            if let Some(pending) = self.waiting.pop_front() {
                pending.tickets.fail(error);
            }
        }
        if self.waiting.is_empty() {
            self.oldest = None;
        }
    }

    /// Fails all waiting records.
    pub fn fail_waiting(&mut self, error: &Arc<Error>) {
        self.waiting_bytes = 0;
        self.oldest = None;
        for pending in self.waiting.drain(..) {
            pending.tickets.fail(error);
        }
    }
}

/// Adds a record to a batch. `wall_ms` is the timestamp of a record that has none.
fn append(builder: &mut BatchBuilder, record: &NewRecord, wall_ms: i64) {
    let timestamp_ms = record.timestamp_ms.unwrap_or(wall_ms);
    let (key, value) = (record.key.as_deref(), record.value.as_deref());
    if record.headers.is_empty() {
        return builder.push(timestamp_ms, key, value, &[]);
    }

    // Brokers reject a header whose name is not UTF-8, so its invalid bytes are replaced, as Java does.
    let names = Vec::from_iter(record.headers.iter().map(|header| String::from_utf8_lossy(&header.key)));
    let values = record.headers.iter().map(|header| header.value.as_deref());
    let headers: Vec<(&str, Option<&[u8]>)> = names.iter().map(AsRef::as_ref).zip(values).collect();
    builder.push(timestamp_ms, key, value, &headers);
}

#[cfg(test)]
mod tests;
