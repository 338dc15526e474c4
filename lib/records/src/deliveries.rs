//! Results of the records that `kr produce` has sent: partitions, offsets and failures.
//!
//! Results are collected in the order of the input. Records of a transaction count as not written until it is committed.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use kr_client::produce::{Ack, Receipt, RecordResult, Reservation};
use kr_client::{BoxFuture, Error};
use kr_wire::ids::{Offset, PartitionId};

use crate::input::{FailedFile, Input, Origin, Origins};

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

/// State of consecutive records that were taken from the input.
enum Progress {
    /// They were passed to the producer.
    Sent(SentRecords),
    /// One has failed before that. Without a cause, it is invalid, and its error ends the command.
    Unsent(Option<RecordFailure>),
}

/// Records of one topic whose results were not collected yet.
struct SentRecords {
    topic: Arc<str>,
    receipt: Receipt,
    positions: Range<usize>,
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
    /// Size of the record, if it was sent.
    bytes: usize,
}

/// Results of all records.
#[derive(Default)]
pub struct Deliveries {
    pending: VecDeque<PendingRecord>,
    /// State of all pending records, in the same order.
    progress: VecDeque<Progress>,
    pending_bytes: usize,
    is_transactional: bool,
    has_failures: bool,
    has_rejections: bool,
    /// Acknowledged records by topic, and by the index of their partition.
    written: BTreeMap<Arc<str>, Vec<Acknowledged>>,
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

    /// Passes valid records to the producer.
    pub(crate) fn send(&mut self, inputs: impl ExactSizeIterator<Item = Input>, room: Reservation) {
        let mut records = Vec::with_capacity(inputs.len());
        for Input { origin, record, raw, .. } in inputs {
            let record = record.expect("the feed sends only valid records");
            self.add(PendingRecord { origin, raw, bytes: record.size() });
            records.push(record);
        }

        let by_topic = records.chunk_by(|first, next| next.has_topic(&first.topic));
        let topics = Vec::from_iter(by_topic.map(|run| (Arc::clone(&run[0].topic), run.len())));
        let receipt = room.send(records);
        let mut start = 0;
        for (topic, count) in topics {
            let positions = start..start + count;
            self.progress.push_back(Progress::Sent(SentRecords {
                topic,
                receipt: receipt.clone(),
                positions,
            }));
            start += count;
        }
    }

    /// Adds a record that is not sent. Without a cause, it is invalid, and its error ends the command.
    pub(crate) fn add_unsent(&mut self, origin: Origin, raw: Bytes, cause: Option<RecordFailure>) {
        self.has_failures = true;
        self.add(PendingRecord { origin, raw, bytes: 0 });
        self.progress.push_back(Progress::Unsent(cause));
    }

    fn add(&mut self, record: PendingRecord) {
        self.pending_bytes += record.raw.len();
        self.pending.push_back(record);
    }

    fn take_oldest(&mut self) -> PendingRecord {
        let record = self.pending.pop_front().expect("each state belongs to a pending record");
        self.pending_bytes -= record.raw.len();
        record
    }

    /// Returns the number of records that may be added before the oldest one must have its result.
    pub(crate) fn room(&self) -> usize {
        if self.pending_bytes > MAX_PENDING_BYTES {
            0
        } else {
            MAX_PENDING.saturating_sub(self.pending.len())
        }
    }

    /// Waits for the result of the oldest pending record, and collects what is there. Returns false if none is pending.
    async fn wait_for_next(&mut self) -> bool {
        // The record stays in the queue while waiting, so that it is not lost if this future is dropped.
        match self.progress.front() {
            None => return false,
            Some(Progress::Sent(sent)) => drop(sent.receipt.delivery(sent.positions.start).await),
            Some(Progress::Unsent(_)) => {}
        }
        self.collect_finished();
        true
    }

    /// Waits until a record is acknowledged, or none is pending.
    pub(crate) async fn wait_for_first_success(&mut self) {
        while self.written.is_empty() && self.wait_for_next().await {}
    }

    /// Waits until another record may be added.
    pub(crate) async fn wait_for_room(&mut self) {
        while self.room() == 0 && self.wait_for_next().await {}
    }

    /// Collects the results that are there, up to the first record that has none.
    pub(crate) fn collect_finished(&mut self) {
        self.collect(false);
    }

    /// Collects all results that are there. The outcome of the other records is unknown.
    pub fn give_up(&mut self) {
        self.collect(true);
    }

    fn collect(&mut self, is_final: bool) {
        while let Some(progress) = self.progress.pop_front() {
            let mut sent = match progress {
                Progress::Sent(sent) => sent,
                Progress::Unsent(cause) => {
                    self.finish_unsent(cause);
                    continue;
                }
            };
            sent.positions.start += sent.receipt.read(|results| {
                let results = &results[sent.positions.clone()];
                let count = results.iter().take_while(|result| is_final || result.is_some()).count();
                self.finish_sent(&sent.topic, &results[..count]);
                count
            });
            if !sent.positions.is_empty() {
                self.progress.push_front(Progress::Sent(sent));
                break;
            }
        }
        if let Some(file) = &mut self.failed_file {
            file.flush();
        }
    }

    /// Accounts for the oldest pending record, which was not sent.
    fn finish_unsent(&mut self, cause: Option<RecordFailure>) {
        let PendingRecord { origin, raw, .. } = self.take_oldest();
        // The error of an invalid record ends the command, so it is not listed among the failures.
        if cause.is_some() {
            self.add_failure(&origin, cause, Outcome::Unwritten);
        }
        self.add_unconfirmed(origin, &raw, Outcome::Unwritten);
    }

    /// Accounts for the oldest pending records, with the results of the producer as far as there are any.
    fn finish_sent(&mut self, topic: &Arc<str>, results: &[Option<RecordResult>]) {
        self.add_acknowledged(topic, results.iter().flatten().flatten());
        for result in results {
            let PendingRecord { origin, raw, bytes } = self.take_oldest();
            let (cause, outcome) = match result {
                Some(Ok(_)) => {
                    // The record counts as not written until its transaction is committed.
                    if self.is_transactional {
                        self.add_unconfirmed(origin, &raw, Outcome::Unwritten);
                    }
                    continue;
                }
                // A record without a result is a failure, so its transaction can only be aborted.
                None if self.is_transactional => (None, Outcome::Unwritten),
                None => (None, Outcome::Unknown),
                Some(Err(error)) if matches!(**error, Error::Closed(_)) => (None, Outcome::Unwritten),
                Some(Err(error)) => {
                    self.has_rejections = true;
                    let is_unconfirmed = matches!(**error, Error::Unconfirmed(_));
                    let outcome = if is_unconfirmed { Outcome::Unknown } else { Outcome::Unwritten };
                    let size = RecordSize { topic: Arc::clone(topic), bytes };
                    (Some(RecordFailure::Rejected(size, Arc::clone(error))), outcome)
                }
            };
            self.add_failure(&origin, cause, outcome);
            self.add_unconfirmed(origin, &raw, outcome);
        }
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

    fn add_acknowledged<'a>(&mut self, topic: &Arc<str>, acks: impl Iterator<Item = &'a Ack>) {
        let mut acks = acks.peekable();
        if acks.peek().is_none() {
            return;
        }
        let partitions = self.written.entry(Arc::clone(topic)).or_default();
        for ack in acks {
            let index = ack.partition.0 as usize;
            if partitions.len() <= index {
                partitions.resize(index + 1, Acknowledged::default());
            }
            let written = &mut partitions[index];
            written.records += 1;
            written.first_offset = written.first_offset.or(ack.offset);
            written.last_offset = ack.offset.or(written.last_offset);
        }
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

    /// Returns the partitions that have acknowledged records.
    pub fn written(&self) -> impl Iterator<Item = (&str, PartitionId, &Acknowledged)> {
        self.written.iter().flat_map(|(topic, partitions)| {
            let used = (0..).zip(partitions).filter(|(_, written)| written.records > 0);
            used.map(|(index, written)| (&**topic, PartitionId(index), written))
        })
    }

    /// Returns the number of acknowledged records.
    pub fn acknowledged(&self) -> u64 {
        self.written().map(|(_, _, written)| written.records).sum()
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
