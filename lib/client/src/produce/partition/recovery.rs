//! Rules for a head that has failed. They apply only while no batch is in flight.
//!
//! A batch keeps its sequence for all attempts, so that the broker recognises duplicates. The broker recognises them by
//! these numbers alone, so a batch that fails but may have been written must not pass its sequence number on: the
//! partition continues with the next producer epoch (KIP-360). The same happens if the broker has lost the sequence.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use tokio::time::Instant;

use super::{BatchState, PartitionQueue, QueuedBatch};
use crate::error::Error;

/// Number of times that a batch is sent again unchanged after a sequence error, if a new epoch could duplicate its
/// records or is not possible.
pub(super) const SEQUENCE_RETRIES: u32 = 3;

impl QueuedBatch {
    /// Returns true if the broker has the batch or may have it, so that it must keep its sequence.
    fn is_bound(&self) -> bool {
        self.may_be_written || matches!(self.state, BatchState::Acknowledged(_))
    }
}

impl PartitionQueue {
    /// Keeps the head for another attempt at time `at`.
    pub fn repeat(&mut self, at: Instant) {
        self.retry_at = Some(at);
    }

    /// Splits the batch at an index before one of its records. Returns false if that is not possible.
    pub(super) fn split_at(&mut self, index: usize, record: usize) -> bool {
        let first = &mut self.batches[index];
        let Some(batch) = first.batch.split_off(record) else { return false };
        let may_be_written = first.may_be_written;
        let second = QueuedBatch::new(batch, first.since);
        self.batches
            .insert(index + 1, QueuedBatch { may_be_written, shares_doubt: may_be_written, ..second });
        true
    }

    /// Halves a head that is too large, and limits later batches. Returns false if it has only one record, or if its
    /// records could be written twice.
    pub fn split(&mut self) -> bool {
        let Some(head) = self.head().filter(|head| self.sequence.is_some() || !head.may_be_written) else {
            return false;
        };
        let size = head.batch.bytes.len();
        let is_split = self.split_at(0, head.batch.count() / 2);
        if is_split {
            // The halves are not equal, and each has a header.
            (self.max_bytes, self.retry_at) = (Some(size * 3 / 4), None);
        }
        is_split
    }

    /// Prepares another attempt after OUT_OF_ORDER_SEQUENCE_NUMBER or UNKNOWN_PRODUCER_ID. Returns false if the head
    /// must fail.
    ///
    /// As in Java's producer, the batch starts a new epoch, except in a transaction. Unlike there, a batch that may have
    /// been written does so only if the broker knows the producer and keeps rejecting the batch. That proves its absence
    /// only if no later batch may have been written: after a restart, a broker may remember just the last one.
    pub fn recover_sequence(&mut self, code: ErrorCode) -> bool {
        let has_bound_successor = self.batches.iter().skip(1).any(QueuedBatch::is_bound);
        let Some((head, sequence)) = self.batches.front_mut().zip(self.sequence) else { return false };
        head.sequence_errors += 1;
        let keeps_epoch = self.is_encoded || head.batch.is_transactional() || has_bound_successor;
        if (head.may_be_written || keeps_epoch) && head.sequence_errors <= SEQUENCE_RETRIES {
            return true;
        }
        let is_absent = !head.may_be_written || code == ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER;
        if !is_absent || keeps_epoch || sequence.epoch == i16::MAX {
            return false;
        }
        (head.sequence_errors, head.may_be_written) = (0, false);
        self.start_epoch();
        true
    }

    fn start_epoch(&mut self) {
        if let Some(sequence) = &mut self.sequence {
            (sequence.epoch, sequence.number) = (sequence.epoch.saturating_add(1), 0);
        }
    }

    /// Fails the invalid records of the head, given by their position, and sends the others again without them
    /// (KIP-467). A batch of the caller is written up to the first invalid record. Returns false if the head contains
    /// none of these positions, or a batch may have been written.
    pub fn fail_invalid_records(&mut self, blamed: &BTreeMap<usize, Arc<Error>>) -> bool {
        let count = self.head().map_or(0, |head| head.batch.count());
        let Some((&first, error)) = blamed.range(..count).next() else { return false };
        if self.batches.iter().any(QueuedBatch::is_bound) {
            return false;
        }
        self.retry_at = None;
        if self.is_encoded {
            if !self.split_at(0, first) {
                self.fail(error);
            }
        } else if let Some(head) = self.batches.pop_front()
            && let Some(others) = head.batch.without(&|at| blamed.get(&at).cloned())
        {
            self.batches.push_front(QueuedBatch::new(others, head.since));
        }
        true
    }

    /// Fails the head, and the later batches that cannot get another sequence. If a broker may have written one, its
    /// records fail with [`Error::Unconfirmed`].
    pub fn fail(&mut self, error: &Arc<Error>) {
        (self.retry_at, self.acknowledged_at) = (None, None);
        let Some(is_transactional) = self.head().map(|head| head.batch.is_transactional()) else { return };
        let last_bound = self.batches.iter().rposition(QueuedBatch::is_bound);
        let count = if self.is_encoded || is_transactional {
            self.batches.len()
        } else {
            last_bound.unwrap_or(0) + 1
        };
        for queued in self.batches.drain(..count) {
            // A transaction ends with its first failure, and the abort hides the batch.
            let is_unconfirmed = queued.is_bound() && !is_transactional;
            let error = Arc::clone(error);
            queued.batch.finish(Err(if is_unconfirmed {
                Arc::new(Error::Unconfirmed(error))
            } else {
                error
            }));
        }
        if let Some(head) = self.batches.front_mut() {
            head.since = self.progress_at.map_or(head.since, |progress| progress.max(head.since));
        }
        if self.is_encoded {
            self.closed = Some(Arc::clone(error));
        } else if last_bound.is_some() && !is_transactional {
            self.start_epoch();
        }
    }

    /// Fails all batches and waiting records.
    pub fn fail_all(&mut self, error: &Arc<Error>) {
        while !self.batches.is_empty() {
            self.fail(error);
        }
        self.fail_waiting(error);
    }

    /// Returns true if the head is the first part of a batch that may have been written.
    pub fn is_part_of_unconfirmed(&self) -> bool {
        self.batches.get(1).is_some_and(|queued| queued.shares_doubt)
    }

    /// Returns true if a broker may have written the head although no attempt was acknowledged.
    pub fn may_be_written(&self) -> bool {
        self.head().is_some_and(|head| head.may_be_written)
    }
}
