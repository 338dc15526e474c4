//! Delivery state of one partition for a share group, kept by the partition leader (KIP-932, Kafka: `SharePartition`).
//!
//! Tracks the records in flight, their locks and their delivery counts. It performs no I/O: the broker passes in the
//! batches that it has read, and sends each [`StateWrite`] to the share coordinator. An acknowledgement takes effect
//! after it has been written there.
//!
//! ```text
//!        acquire              acknowledge                    written
//! available ──> acquired ─────────────────────> settling ──────────────> acknowledged, archived or available
//!      ^            │ lock expired, session ended    │ not written
//!      └────────────┘                                └──> acquired
//! ```
//!
//! If the group has a dead-letter topic, a record is copied there before it is archived (`dead_letters.rs`).

mod acknowledge;
mod acquire;
mod config;
mod dead_letters;
mod records;
mod state;

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use kr_wire::ids::Offset;
use kr_wire::share_records::StateBatch;
use kr_wire::time::Mono;

use records::{RecordRange, RecordState};
use state::{Change, Update};

pub use acknowledge::{AcknowledgeError, AcknowledgeType, Acknowledgement, check_acknowledgements};
pub use acquire::{AcquireMode, AcquireRequest, AcquiredRecords, FetchedBatch};
pub use config::ShareConfig;
pub use dead_letters::{DeadLetterCause, DeadLetters};
pub use state::{StateWrite, UpdateId};

/// The records of one partition that a share group has not finished.
///
/// Every offset in `start..end` belongs to exactly one range of `records`.
#[derive(Debug)]
pub struct SharePartition {
    /// Offset below which all records are finished.
    start: Offset,
    /// First offset that was never delivered.
    end: Offset,
    /// Ranges in flight by their first offset.
    records: BTreeMap<Offset, RecordRange>,
    /// No lock ends before this time.
    next_expiry: Option<Mono>,
    /// Changes that are not part of a write yet.
    unwritten: VecDeque<Update>,
    /// Changes and start offset of the pending write.
    writing: Option<(Vec<Update>, Offset)>,
    /// Start offset that the share coordinator has saved. A new leader continues there.
    saved_start: Offset,
    next_update: u64,
    /// Records whose copy to the dead-letter topic can begin.
    dead_letters: Vec<DeadLetters>,
    /// False until the start offset of a new group is saved, because a new leader could choose a different offset.
    is_ready: bool,
}

impl SharePartition {
    /// Restores the state that the share coordinator has saved.
    ///
    /// `saved_start` is `None` for a new group, which begins at `initial`. `log` is the range of offsets in the log.
    pub fn load(
        saved_start: Option<Offset>,
        batches: &[StateBatch],
        log: Range<Offset>,
        initial: Offset,
        config: &ShareConfig,
    ) -> Self {
        let start = saved_start.unwrap_or(initial).clamp(log.start, log.end);
        let mut partition = Self {
            start,
            end: start,
            records: BTreeMap::new(),
            next_expiry: None,
            unwritten: VecDeque::new(),
            writing: None,
            saved_start: saved_start.unwrap_or(initial),
            next_update: 0,
            dead_letters: Vec::new(),
            is_ready: saved_start.is_some(),
        };
        if !partition.is_ready {
            partition.unwritten.push_back(Update { id: None, changes: Vec::new() });
        }
        for batch in batches {
            partition.restore(batch, log.end, config);
        }
        partition.advance_start();
        partition
    }

    /// Returns true if records can be acquired: the start offset of the group is saved.
    pub fn is_ready(&self) -> bool {
        self.is_ready
    }

    /// Offset below which all records are finished.
    pub fn start(&self) -> Offset {
        self.start
    }

    /// Offset of the next record to deliver: a released one, or the first that was never delivered.
    pub fn next_fetch_offset(&self) -> Offset {
        let is_available = |range: &RecordRange| matches!(range.state, RecordState::Available);
        let available = self.records.iter().find(|(_, range)| is_available(range));
        available.map_or(self.end, |(first, _)| *first)
    }

    /// Returns true if more records can be acquired within the limit of records in flight.
    pub fn can_acquire(&self, config: &ShareConfig) -> bool {
        self.is_ready
            && (self.next_fetch_offset() < self.end || self.end.0 - self.start.0 < config.max_record_locks)
    }

    /// Drops the records below the start of the log, which retention or DeleteRecords has moved.
    pub fn log_starts_at(&mut self, offset: Offset) {
        if offset <= self.start {
            return;
        }
        self.split_at(offset);
        self.records = self.records.split_off(&offset);
        self.start = offset;
        self.end = self.end.max(offset);
        self.advance_start();
    }

    /// Time at which [`tick`](Self::tick) is due.
    pub fn next_deadline(&self) -> Option<Mono> {
        self.next_expiry
    }

    /// Releases the records whose locks have expired; returns true if there were any.
    pub fn tick(&mut self, config: &ShareConfig, now: Mono) -> bool {
        if self.next_expiry.is_none_or(|at| at > now) {
            return false;
        }
        let released = self.free(config, |lock| lock.until <= now);
        let locks = self.records.values().filter_map(|range| match &range.state {
            RecordState::Acquired(lock) => Some(lock.until),
            _ => None,
        });
        self.next_expiry = locks.min();
        released
    }

    /// Releases all records of a member whose session has ended; returns true if there were any.
    pub fn release_member(&mut self, member: &str, config: &ShareConfig) -> bool {
        self.free(config, |lock| &*lock.member == member)
    }

    /// Makes acquired records available again, or archives those that were delivered too often.
    fn free(&mut self, config: &ShareConfig, is_over: impl Fn(&records::Lock) -> bool) -> bool {
        let mut changes = Vec::new();
        for (first, range) in &mut self.records {
            if !matches!(&range.state, RecordState::Acquired(lock) if is_over(lock)) {
                continue;
            }
            let state = config.released(range.deliveries);
            range.state = state.into();
            changes.push(Change { first: *first, end: range.end, state, deliveries: range.deliveries });
        }
        let released = !changes.is_empty();
        if released {
            self.unwritten.push_back(Update { id: None, changes });
            self.advance_start();
        }
        released
    }
}
