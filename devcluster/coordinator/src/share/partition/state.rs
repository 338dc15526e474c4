//! State that the share coordinator stores, so that a new leader can restore it.
//!
//! A partition has at most one pending write, because reordered writes could undo each other.

use kr_wire::ids::Offset;
use kr_wire::share_records::StateBatch;
use kr_wire::time::Mono;

use super::dead_letters::DeadLetterCause;
use super::records::RecordState;
use super::{ShareConfig, SharePartition};

/// Maximum number of state batches in a write, unless one acknowledgement has more.
const MAX_BATCHES: usize = 1000;

/// State of a record as it is saved. Records that are acquired are not saved (Kafka: `RecordState`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DeliveryState {
    /// Will be delivered again.
    Available,
    /// A member has processed it.
    Acknowledged,
    /// It will be archived after a copy to the dead-letter topic.
    Archiving(DeadLetterCause),
    /// It was rejected, reached the delivery limit, or is not an application record.
    Archived,
}

impl DeliveryState {
    /// Converts the number in the protocol. Returns `None` if it is unknown.
    ///
    /// The cause of a dead letter is not saved, so it follows from the number of deliveries (as in Kafka).
    pub(super) fn from_wire(value: i8, deliveries: i16, config: &ShareConfig) -> Option<Self> {
        match value {
            // A leader may have saved 1 (acquired) in an earlier version of Kafka.
            0 | 1 => Some(Self::Available),
            2 => Some(Self::Acknowledged),
            3 if deliveries >= config.delivery_limit => Some(Self::Archiving(DeadLetterCause::DeliveryLimit)),
            3 => Some(Self::Archiving(DeadLetterCause::Rejected)),
            4 => Some(Self::Archived),
            _ => None,
        }
    }

    /// The value in the protocol.
    pub(super) fn to_wire(self) -> i8 {
        match self {
            Self::Available => 0,
            Self::Acknowledged => 2,
            Self::Archiving(_) => 3,
            Self::Archived => 4,
        }
    }
}

/// New state of consecutive records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Change {
    pub(super) first: Offset,
    /// Offset after the last one.
    pub(super) end: Offset,
    pub(super) state: DeliveryState,
    pub(super) deliveries: i16,
}

impl From<Change> for StateBatch {
    fn from(change: Change) -> Self {
        Self {
            first_offset: change.first,
            last_offset: Offset(change.end.0 - 1),
            delivery_state: change.state.to_wire(),
            delivery_count: change.deliveries,
        }
    }
}

/// Changes to be saved.
#[derive(Clone, Debug, PartialEq)]
pub struct StateWrite {
    /// Offset below which all records are finished.
    pub start: Offset,
    /// Number of finished records at or after the start offset.
    pub delivery_complete_count: i32,
    /// Changed records, ascending.
    pub batches: Vec<StateBatch>,
}

/// Id of acknowledgements that wait until they are saved.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct UpdateId(u64);

/// Changes that are saved together.
#[derive(Clone, Debug)]
pub(super) struct Update {
    /// `None` if no request waits for these changes.
    pub(super) id: Option<UpdateId>,
    pub(super) changes: Vec<Change>,
}

impl SharePartition {
    /// Returns a new id for changes that a request waits for.
    pub(super) fn new_update(&mut self) -> UpdateId {
        let id = UpdateId(self.next_update);
        self.next_update += 1;
        id
    }

    /// Returns the next write if there are unsaved changes and no write is pending.
    pub fn next_write(&mut self) -> Option<StateWrite> {
        if self.writing.is_some() || self.unwritten.is_empty() {
            return None;
        }
        let mut changes: Vec<Change> = Vec::new();
        let mut updates = Vec::new();
        while let Some(update) = self.unwritten.pop_front() {
            let is_full = !updates.is_empty() && changes.len() + update.changes.len() > MAX_BATCHES;
            if is_full || overlap(&changes, &update.changes) {
                self.unwritten.push_front(update);
                break;
            }
            changes.extend(&update.changes);
            updates.push(update);
        }
        self.writing = Some((updates, self.start));
        let delivery_complete_count = self.finished_count();
        Some(StateWrite { start: self.start, delivery_complete_count, batches: merged(changes) })
    }

    /// Returns true if a write is pending or due.
    pub fn has_unsaved_changes(&self) -> bool {
        self.writing.is_some() || !self.unwritten.is_empty()
    }

    /// Handles the result of the pending write. Returns the acknowledgements that waited for it.
    pub fn written(&mut self, is_saved: bool, config: &ShareConfig, now: Mono) -> Vec<UpdateId> {
        let Some((updates, start)) = self.writing.take() else { return Vec::new() };
        if is_saved {
            self.is_ready = true;
            self.saved_start = self.saved_start.max(start);
        }
        for (id, change) in updates.iter().flat_map(|u| u.changes.iter().map(|change| (u.id, change))) {
            for (_, range) in self.between(change.first, change.end) {
                // The records of an expired lock may have been delivered and acknowledged again since.
                if let RecordState::Settling { lock, to, update } = &range.state
                    && id == Some(*update)
                {
                    range.state = if is_saved { (*to).into() } else { RecordState::Acquired(lock.clone()) };
                }
            }
            self.add_dead_letters(change);
        }
        if !is_saved {
            // Some locks may have expired during the write.
            self.next_expiry = Some(now);
            self.tick(config, now);
        }
        self.advance_start();
        updates.into_iter().filter_map(|update| update.id).collect()
    }
}

fn overlap(changes: &[Change], others: &[Change]) -> bool {
    others
        .iter()
        .any(|other| changes.iter().any(|change| change.first < other.end && other.first < change.end))
}

/// Sorts changes, and merges adjacent ones with the same state.
fn merged(mut changes: Vec<Change>) -> Vec<StateBatch> {
    changes.sort_by_key(|change| change.first);
    let mut merged: Vec<Change> = Vec::with_capacity(changes.len());
    for change in changes {
        match merged.last_mut() {
            Some(last)
                if last.end == change.first
                    && (last.state, last.deliveries) == (change.state, change.deliveries) =>
            {
                last.end = change.end;
            }
            _ => merged.push(change),
        }
    }
    merged.into_iter().map(StateBatch::from).collect()
}
