//! Dead letters: rejected or undeliverable records, which are copied to the group's dead-letter topic (KIP-1191).
//!
//! The share coordinator saves the state of a record before and after the copy. A new leader therefore repeats an
//! interrupted copy, and never delivers the record again.
//!
//! ```text
//!            rejected, or                         copied,
//!            delivered too often                  or the copy failed
//! acquired ──────────────────────> archiving ───────────────────────> archived
//! ```

use kr_wire::ids::Offset;

use super::SharePartition;
use super::records::RecordState;
use super::state::{Change, DeliveryState, Update};

/// Reason why a record became a dead letter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeadLetterCause {
    /// A member has rejected it.
    Rejected,
    /// It has reached the delivery limit.
    DeliveryLimit,
}

/// Consecutive records to copy to the dead-letter topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeadLetters {
    /// First offset.
    pub first: Offset,
    /// Offset after the last one.
    pub end: Offset,
    /// Number of deliveries.
    pub deliveries: i16,
    /// Reason.
    pub cause: DeadLetterCause,
}

impl SharePartition {
    /// Records whose copy can begin. Each is returned once, and must be passed to
    /// [`archive_dead_letters`](Self::archive_dead_letters) afterwards.
    pub fn take_dead_letters(&mut self) -> Vec<DeadLetters> {
        std::mem::take(&mut self.dead_letters)
    }

    /// Returns true if some records are not copied to the dead-letter topic yet.
    pub fn has_dead_letters(&self) -> bool {
        self.records.values().any(|range| range.state == RecordState::Archiving)
    }

    /// Archives records whose copy has ended, successfully or not.
    pub fn archive_dead_letters(&mut self, letters: &DeadLetters) {
        let mut changes = Vec::new();
        for (first, range) in self.between(letters.first, letters.end) {
            if range.state == RecordState::Archiving {
                range.state = RecordState::Archived;
                changes.push(Change {
                    first,
                    end: range.end,
                    state: DeliveryState::Archived,
                    deliveries: range.deliveries,
                });
            }
        }
        if !changes.is_empty() {
            self.unwritten.push_back(Update { id: None, changes });
            self.advance_start();
        }
    }

    /// Begins to copy the records of a change that the share coordinator was asked to save.
    pub(super) fn add_dead_letters(&mut self, change: &Change) {
        let DeliveryState::Archiving(cause) = change.state else { return };
        let mut letters = std::mem::take(&mut self.dead_letters);
        // If an acknowledgement was not saved, its records are locked again.
        for (first, range) in self.between(change.first, change.end) {
            if range.state != RecordState::Archiving {
                continue;
            }
            let end = range.end;
            let deliveries = range.deliveries;
            match letters.last_mut() {
                Some(last) if (last.end, last.deliveries, last.cause) == (first, deliveries, cause) => {
                    last.end = end;
                }
                _ => letters.push(DeadLetters { first, end, deliveries, cause }),
            }
        }
        self.dead_letters = letters;
    }
}
