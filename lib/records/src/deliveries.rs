//! Results of the records that `kr produce` has sent: partitions, offsets and failures.
//!
//! Results are collected in the order of the input. Records of a transaction count as not written until it is committed.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use kr_client::admin::TopicPartition;
use kr_client::produce::{Ack, Delivery};
use kr_client::{BoxFuture, Error};
use kr_wire::ids::Offset;

use crate::input::{FailedFile, Origin, Origins};

/// Maximum number of failures that are kept with their cause. Of the others, only the position is kept.
const KEPT_FAILURES: usize = 10;

/// Maximum number of pending records.
pub const MAX_PENDING: usize = 20_000;

/// Maximum size of the input that pending records keep for the [`FailedFile`].
const MAX_PENDING_BYTES: usize = 128 << 20;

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

/// State of a record that was taken from the input.
pub(crate) enum Progress {
    /// It was passed to the producer.
    Sent(RecordSize, Delivery),
    /// It failed before that.
    Failed(RecordFailure),
    /// It is invalid, and its error ends the command.
    Invalid,
}

/// Outcome of a record that is not known to be in its topic.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Unwritten,
    /// It may have been written.
    Unknown,
}

struct PendingRecord {
    origin: Origin,
    raw: Bytes,
    progress: Progress,
}

/// Results of all records.
#[derive(Default)]
pub struct Deliveries {
    pending: VecDeque<PendingRecord>,
    pending_bytes: usize,
    is_transactional: bool,
    has_failures: bool,
    has_rejections: bool,
    /// Topic of the last acknowledged record, as the keys of `written` have it.
    last_topic: Option<Arc<str>>,
    /// Acknowledged records by partition.
    pub written: BTreeMap<TopicPartition, Acknowledged>,
    /// All records that are not in their topics.
    pub unwritten: Origins,
    /// All records whose outcome is unknown.
    pub unknown: Origins,
    /// The first failures.
    pub failures: Vec<FailedRecord>,
    /// Further records that were not written, apart from an invalid one and those that fail only with their transaction.
    pub more_unwritten: Origins,
    /// Further records whose outcome is unknown.
    pub more_unconfirmed: Origins,
    /// File for the input of the records that are not acknowledged.
    pub failed_file: Option<FailedFile>,
}

impl Deliveries {
    /// Starts without records.
    pub fn new(failed_file: Option<FailedFile>, is_transactional: bool) -> Self {
        Self { failed_file, is_transactional, ..Self::default() }
    }

    /// Adds a record with its input.
    pub(crate) fn add(&mut self, origin: Origin, raw: Bytes, progress: Progress) {
        self.has_failures |= !matches!(progress, Progress::Sent(..));
        self.pending_bytes += raw.len();
        self.pending.push_back(PendingRecord { origin, raw, progress });
    }

    /// Returns true if the oldest record must have its result before another one is added.
    pub(crate) fn is_full(&self) -> bool {
        self.pending.len() >= MAX_PENDING || self.pending_bytes > MAX_PENDING_BYTES
    }

    /// Waits for the result of the oldest pending record. Returns false if there is none.
    pub(crate) async fn wait_for_next(&mut self) -> bool {
        // The record stays in the queue while waiting, so that it is not lost if this future is dropped.
        let result = match self.pending.front_mut().map(|next| &mut next.progress) {
            None => return false,
            Some(Progress::Sent(_, delivery)) => Some(delivery.await),
            Some(_) => None,
        };
        self.finish_next(result);
        true
    }

    /// Waits until a record is acknowledged, or none is pending.
    pub(crate) async fn wait_for_first_success(&mut self) {
        while self.written.is_empty() && self.wait_for_next().await {}
    }

    /// Waits until another record may be added.
    pub(crate) async fn wait_for_room(&mut self) {
        while self.is_full() {
            self.wait_for_next().await;
            self.collect_finished();
        }
    }

    /// Collects the results that are there, up to the first record that has none.
    pub(crate) fn collect_finished(&mut self) {
        while let Some(next) = self.pending.front_mut() {
            let result = match &mut next.progress {
                Progress::Sent(_, delivery) => match delivery.try_result() {
                    None => break,
                    result => result,
                },
                _ => None,
            };
            self.finish_next(result);
        }
        if let Some(file) = &mut self.failed_file {
            file.flush();
        }
    }

    /// Collects all results that are there. The outcome of the other records is unknown.
    pub fn give_up(&mut self) {
        self.collect_finished();
        while !self.pending.is_empty() {
            self.finish_next(None);
            self.collect_finished();
        }
    }

    /// Accounts for the oldest pending record. `result` is that of the producer, if there is one.
    fn finish_next(&mut self, result: Option<Result<Ack, Arc<Error>>>) {
        let Some(PendingRecord { origin, raw, progress }) = self.pending.pop_front() else { return };
        self.pending_bytes -= raw.len();

        let (cause, outcome) = match (progress, result) {
            (Progress::Sent(size, _), Some(Ok(ack))) => {
                self.add_acknowledged(size.topic, ack);
                // The record counts as not written until its transaction is committed.
                if self.is_transactional {
                    self.add_unconfirmed(origin, &raw, Outcome::Unwritten);
                }
                return;
            }
            // The error of an invalid record ends the command, so it is not listed among the failures.
            (Progress::Invalid, _) => return self.add_unconfirmed(origin, &raw, Outcome::Unwritten),
            (Progress::Failed(cause), _) => (Some(cause), Outcome::Unwritten),
            // A record without a result is a failure, so its transaction can only be aborted.
            (Progress::Sent(..), None) if self.is_transactional => (None, Outcome::Unwritten),
            (Progress::Sent(..), None) => (None, Outcome::Unknown),
            (Progress::Sent(..), Some(Err(error))) if matches!(*error, Error::Closed(_)) => {
                (None, Outcome::Unwritten)
            }
            (Progress::Sent(size, _), Some(Err(error))) => {
                self.has_rejections = true;
                let is_unconfirmed = matches!(*error, Error::Unconfirmed(_));
                let outcome = if is_unconfirmed { Outcome::Unknown } else { Outcome::Unwritten };
                (Some(RecordFailure::Rejected(size, error)), outcome)
            }
        };

        self.add_failure(&origin, cause, outcome);
        self.add_unconfirmed(origin, &raw, outcome);
    }

    /// Lists a failed record. Only the first failures keep their cause, and the others only their position in the input.
    fn add_failure(&mut self, origin: &Origin, cause: Option<RecordFailure>, outcome: Outcome) {
        self.has_failures = true;
        let fails_only_with_transaction = cause.is_none() && self.is_transactional;
        if fails_only_with_transaction {
            return;
        }

        match (cause, outcome) {
            (Some(cause), _) if self.failures.len() < KEPT_FAILURES => {
                self.failures.push(FailedRecord { origin: origin.clone(), cause });
            }
            (_, Outcome::Unknown) => self.more_unconfirmed.push(origin.clone()),
            (_, Outcome::Unwritten) => self.more_unwritten.push(origin.clone()),
        }
    }

    fn add_acknowledged(&mut self, topic: Arc<str>, ack: Ack) {
        // Keys that share their name are compared faster.
        let topic = self.last_topic.take().filter(|last| *last == topic).unwrap_or(topic);
        let topic = Arc::clone(self.last_topic.insert(topic));
        let written = self.written.entry(TopicPartition::new(topic, ack.partition)).or_default();
        written.records += 1;
        written.first_offset = written.first_offset.or(ack.offset);
        written.last_offset = ack.offset.or(written.last_offset);
    }

    fn add_unconfirmed(&mut self, origin: Origin, raw: &[u8], outcome: Outcome) {
        let is_unknown = outcome == Outcome::Unknown;
        match &mut self.failed_file {
            Some(file) if is_unknown => file.add_unknown(&origin, raw),
            Some(file) => file.add(&origin, raw),
            None => {}
        }
        if is_unknown { self.unknown.push(origin) } else { self.unwritten.push(origin) }
    }

    /// Returns the number of acknowledged records.
    pub fn acknowledged(&self) -> u64 {
        self.written.values().map(|written| written.records).sum()
    }

    /// Returns true if a record of the transaction has failed, so that it can only be aborted.
    pub fn must_abort(&self) -> bool {
        self.is_transactional && self.has_failures
    }

    /// Returns true if the cluster has rejected records and accepted none.
    pub(crate) fn has_only_rejections(&self) -> bool {
        self.has_rejections && self.written.is_empty()
    }

    /// Counts all records as written, because their transaction was committed.
    pub fn confirm_written(&mut self) {
        self.unwritten = Origins::default();
        if let Some(file) = &mut self.failed_file {
            file.clear();
        }
    }

    /// Discards the written records after an aborted transaction.
    pub fn forget_written(&mut self) {
        self.written.clear();
    }

    /// Counts all records as unknown, because the outcome of their transaction is.
    pub fn doubt_written(&mut self) {
        self.written.clear();
        self.unknown = std::mem::take(&mut self.unwritten);
        if let Some(file) = &mut self.failed_file {
            file.doubt();
        }
    }

    /// Waits for the results of all pending records.
    pub fn wait_for_all(&mut self) -> BoxFuture<'_, ()> {
        Box::pin(async move { while self.wait_for_next().await {} })
    }
}
