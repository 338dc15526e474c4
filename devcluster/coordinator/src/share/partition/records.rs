//! Ranges of records in flight, and how they are split and finished.

use std::sync::Arc;

use kr_wire::ids::Offset;
use kr_wire::share_records::StateBatch;
use kr_wire::time::Mono;

use super::state::{Change, DeliveryState, UpdateId};
use super::{ShareConfig, SharePartition};

/// Consecutive records in the same state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct RecordRange {
    /// Offset after the last record.
    pub(super) end: Offset,
    pub(super) deliveries: i16,
    /// Number of records that were first delivered together.
    pub(super) batch_len: i64,
    /// Offset after the last of those records.
    pub(super) batch_end: Offset,
    pub(super) state: RecordState,
}

/// State of a record in flight.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum RecordState {
    Available,
    Acquired(Lock),
    /// Acknowledged by the member, but not saved by the share coordinator yet.
    Settling {
        lock: Lock,
        to: DeliveryState,
        update: UpdateId,
    },
    Acknowledged,
    /// Being copied to the dead-letter topic.
    Archiving,
    Archived,
}

/// Acquisition lock of a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Lock {
    pub(super) member: Arc<str>,
    pub(super) until: Mono,
}

impl From<DeliveryState> for RecordState {
    fn from(state: DeliveryState) -> Self {
        match state {
            DeliveryState::Available => Self::Available,
            DeliveryState::Acknowledged => Self::Acknowledged,
            DeliveryState::Archiving(_) => Self::Archiving,
            DeliveryState::Archived => Self::Archived,
        }
    }
}

impl RecordRange {
    /// Returns true if the records will not be delivered again.
    pub(super) fn is_finished(&self) -> bool {
        matches!(self.state, RecordState::Acknowledged | RecordState::Archived)
    }

    /// Returns true if the records are finished or about to be finished.
    fn is_finishing(&self) -> bool {
        match &self.state {
            RecordState::Settling { to, .. } => {
                matches!(to, DeliveryState::Acknowledged | DeliveryState::Archived)
            }
            _ => self.is_finished(),
        }
    }
}

impl SharePartition {
    /// Splits the range that contains this offset, so that a range starts there.
    pub(super) fn split_at(&mut self, offset: Offset) {
        let Some((first, range)) = self.records.range_mut(..=offset).next_back() else { return };
        if *first == offset || range.end <= offset {
            return;
        }
        let rest = range.clone();
        range.end = offset;
        self.records.insert(offset, rest);
    }

    /// Returns the ranges between two offsets, after splitting those that cross either offset.
    pub(super) fn between(
        &mut self,
        first: Offset,
        end: Offset,
    ) -> impl Iterator<Item = (Offset, &mut RecordRange)> {
        self.split_at(first);
        self.split_at(end);
        self.records.range_mut(first..end.max(first)).map(|(first, range)| (*first, range))
    }

    /// Adds a range after all others.
    pub(super) fn append(&mut self, end: Offset, deliveries: i16, state: RecordState) {
        let batch_len = end.0 - self.end.0;
        if batch_len > 0 {
            self.records.insert(self.end, RecordRange { end, deliveries, batch_len, batch_end: end, state });
            self.end = end;
        }
    }

    /// Advances the start offset to the first unfinished record.
    pub(super) fn advance_start(&mut self) {
        while let Some(first) = self.records.first_entry() {
            if !first.get().is_finished() {
                break;
            }
            self.start = first.remove().end;
        }
    }

    /// Number of finished records at or after the start offset, from which the lag of the group is computed.
    pub(super) fn finished_count(&self) -> i32 {
        let finished = self.records.iter().filter(|(_, range)| range.is_finishing());
        let count: i64 = finished.map(|(first, range)| range.end.0 - first.0).sum();
        i32::try_from(count).unwrap_or(i32::MAX)
    }

    /// Restores a batch of the saved state. Records between the batches were in flight and are delivered again.
    pub(super) fn restore(&mut self, batch: &StateBatch, log_end: Offset, config: &ShareConfig) {
        let first = batch.first_offset.max(self.end).min(log_end);
        let end = Offset(batch.last_offset.0.saturating_add(1)).min(log_end);
        if first >= end {
            return;
        }

        let deliveries = batch.delivery_count;
        let Some(state) = DeliveryState::from_wire(batch.delivery_state, deliveries, config) else { return };
        self.append(first, 0, RecordState::Available);
        self.append(end, deliveries, state.into());
        self.add_dead_letters(&Change { first, end, state, deliveries });
    }
}
