//! Results of the records that `kr produce` has sent: partitions, offsets and failures.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use kr_client::Error;
use kr_client::admin::TopicPartition;
use kr_client::produce::{Ack, Delivery};
use kr_wire::ids::Offset;

use crate::input::{Origin, Origins};

/// Maximum number of failures that are kept with their cause. Of the others, only the position is kept.
const KEPT_FAILURES: usize = 10;

/// Acknowledged records of a partition.
#[derive(Clone, Copy, Debug, Default)]
pub struct Acknowledged {
    /// Number of records.
    pub records: u64,
    /// Offset of the first record, if the broker reported it.
    pub first_offset: Option<Offset>,
    /// Offset of the last record, if the broker reported it.
    pub last_offset: Option<Offset>,
}

/// Record that was not acknowledged.
#[derive(Debug)]
pub struct FailedRecord {
    /// Position in the input.
    pub origin: Origin,
    /// Reason for the failure.
    pub cause: RecordFailure,
}

/// Reason why a record was not acknowledged.
#[derive(Debug)]
pub enum RecordFailure {
    /// Its input was skipped, because it is longer than this number of bytes.
    InputTooLong(usize),
    /// The record was not sent, because it is larger than this value of `max.message.bytes`.
    AboveLimit(RecordSize, usize),
    /// The cluster rejected the record or did not respond.
    Rejected(RecordSize, Arc<Error>),
}

/// Size of a record, with the topic whose limit applies to it.
#[derive(Debug)]
pub struct RecordSize {
    /// Topic of the record.
    pub topic: Arc<str>,
    /// Size in bytes.
    pub bytes: usize,
}

struct PendingRecord {
    origin: Origin,
    size: RecordSize,
    delivery: Delivery,
}

/// Results of all records.
#[derive(Default)]
pub struct Deliveries {
    pending: VecDeque<PendingRecord>,
    /// Acknowledged records by partition.
    pub written: BTreeMap<TopicPartition, Acknowledged>,
    /// The first failures.
    pub failures: Vec<FailedRecord>,
    /// Further records that were not written.
    pub more_unwritten: Origins,
    /// Further records whose outcome is unknown.
    pub more_unconfirmed: Origins,
    /// Number of all failures.
    pub failed: u64,
    has_rejections: bool,
    /// Number of records that may have been written, but were not acknowledged.
    pub unconfirmed: u64,
    /// Number of records that the producer never sent.
    pub abandoned: u64,
}

impl Deliveries {
    /// Adds a record that was passed to the producer.
    pub(crate) fn add_pending(&mut self, origin: Origin, size: RecordSize, delivery: Delivery) {
        self.pending.push_back(PendingRecord { origin, size, delivery });
    }

    /// Waits until at most this number of records is pending.
    pub(crate) async fn wait_until_at_most(&mut self, pending: usize) {
        while self.pending.len() > pending {
            // The record stays in the queue while waiting, so that it is not lost if this future is dropped.
            let Some(next) = self.pending.front_mut() else { return };
            let outcome = (&mut next.delivery).await;
            let Some(PendingRecord { origin, size, .. }) = self.pending.pop_front() else { return };
            match outcome {
                Ok(ack) => self.add_acknowledged(size.topic, ack),
                Err(error) if matches!(*error, Error::Closed(_)) => self.abandoned += 1,
                Err(error) => {
                    self.has_rejections = true;
                    self.unconfirmed += u64::from(matches!(*error, Error::Unconfirmed(_)));
                    self.add_failure(FailedRecord { origin, cause: RecordFailure::Rejected(size, error) });
                }
            }
        }
    }

    /// Adds a record that was not acknowledged.
    pub(crate) fn add_failure(&mut self, failure: FailedRecord) {
        self.failed += 1;
        if self.failures.len() < KEPT_FAILURES {
            self.failures.push(failure);
        } else if matches!(&failure.cause, RecordFailure::Rejected(_, error) if matches!(**error, Error::Unconfirmed(_)))
        {
            self.more_unconfirmed.push(failure.origin);
        } else {
            self.more_unwritten.push(failure.origin);
        }
    }

    fn add_acknowledged(&mut self, topic: Arc<str>, ack: Ack) {
        let written = self.written.entry(TopicPartition::new(topic, ack.partition)).or_default();
        written.records += 1;
        written.first_offset = written.first_offset.or(ack.offset);
        written.last_offset = ack.offset.or(written.last_offset);
    }

    /// Counts the pending records as unconfirmed.
    pub fn give_up(&mut self) {
        self.unconfirmed += u64::try_from(self.pending.len()).unwrap_or(u64::MAX);
        self.pending.clear();
    }

    /// Returns the number of acknowledged records.
    pub fn acknowledged(&self) -> u64 {
        self.written.values().map(|written| written.records).sum()
    }

    /// Returns true if the cluster has rejected records and accepted none, so that continuing is useless.
    pub(crate) fn has_only_rejections(&self) -> bool {
        self.has_rejections && self.written.is_empty()
    }

    /// Discards the written records after an aborted transaction.
    pub fn forget_written(&mut self) {
        self.written.clear();
        self.unconfirmed = 0;
    }

    /// Counts the written records as unconfirmed, because the outcome of their transaction is unknown.
    pub fn doubt_written(&mut self) {
        self.unconfirmed += self.acknowledged();
        self.written.clear();
    }
}
