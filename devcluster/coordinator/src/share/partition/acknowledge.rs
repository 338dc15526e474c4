//! Acknowledgements of members: accept, release, reject, renew, and offsets without a record.
//!
//! All acknowledgements of a request for one partition take effect, or none.

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Offset;
use kr_wire::time::Mono;

use super::dead_letters::DeadLetterCause;
use super::records::{Lock, RecordState};
use super::state::{Change, DeliveryState, Update, UpdateId};
use super::{ShareConfig, SharePartition};
use crate::mutants::mutant;

/// Type of an acknowledgement (Kafka: `AcknowledgeType`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AcknowledgeType {
    /// There is no record with this offset.
    Gap,
    /// The record was processed.
    Accept,
    /// The record is to be delivered again.
    Release,
    /// The record cannot be processed.
    Reject,
    /// The member needs more time (KIP-1222).
    Renew,
}

impl AcknowledgeType {
    /// Converts the number in a request.
    pub fn from_wire(value: i8) -> Option<Self> {
        Some(match value {
            0 => Self::Gap,
            1 => Self::Accept,
            2 => Self::Release,
            3 => Self::Reject,
            4 => Self::Renew,
            _ => return None,
        })
    }
}

/// Acknowledgement of consecutive offsets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Acknowledgement {
    /// First offset.
    pub first: Offset,
    /// Last offset.
    pub last: Offset,
    /// One type for all offsets, or one for each.
    pub types: Vec<AcknowledgeType>,
}

/// Consecutive offsets with the same type of acknowledgement.
struct Run {
    first: Offset,
    /// Offset after the last one.
    end: Offset,
    kind: AcknowledgeType,
}

impl Acknowledgement {
    /// Offset ranges with the same type, cut at the start offset.
    fn runs(&self, start: Offset) -> Vec<Run> {
        let end = Offset(self.last.0 + 1);
        if let [only] = self.types[..] {
            return vec![Run { first: self.first.max(start), end, kind: only }];
        }
        let mut runs: Vec<Run> = Vec::new();
        for (offset, kind) in (self.first.0..end.0).zip(&self.types).filter(|(offset, _)| *offset >= start.0)
        {
            match runs.last_mut() {
                Some(last) if last.kind == *kind => last.end = Offset(offset + 1),
                _ => runs.push(Run { first: Offset(offset), end: Offset(offset + 1), kind: *kind }),
            }
        }
        runs
    }
}

/// Reason why the acknowledgements of a request were rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AcknowledgeError {
    /// The member never acquired some of the offsets.
    #[error("some offsets are past the acquired records")]
    PastAcquired,
    /// Some of the records are not currently acquired by the member.
    #[error("some records are not acquired by the member")]
    NotAcquired,
    /// The group does not allow lock renewal.
    #[error("the group does not allow members to renew record locks")]
    NoRenewal,
}

impl AcknowledgeError {
    /// Error code in responses.
    pub fn code(self) -> ErrorCode {
        match self {
            Self::PastAcquired => ErrorCode::INVALID_REQUEST,
            Self::NotAcquired | Self::NoRenewal => ErrorCode::INVALID_RECORD_STATE,
        }
    }
}

/// Checks the acknowledgements of a request for one partition: ascending, without overlap, and with the right number of
/// types. Only requests that renew locks may contain [`AcknowledgeType::Renew`].
pub fn check_acknowledgements(acknowledgements: &[Acknowledgement], renews: bool) -> bool {
    let mut next = Offset(0);
    acknowledgements.iter().all(|batch| {
        let count = batch.last.0.checked_sub(batch.first.0).and_then(|count| count.checked_add(1));
        let is_ascending = batch.first >= next && batch.last >= batch.first && batch.last.0 < i64::MAX;
        let is_typed = batch.types.len() == 1
            || !batch.types.is_empty() && i64::try_from(batch.types.len()).ok() == count;
        next = Offset(batch.last.0.saturating_add(1));
        is_ascending && is_typed && (renews || !batch.types.contains(&AcknowledgeType::Renew))
    })
}

impl SharePartition {
    /// Applies the acknowledgements of a member, which [`check_acknowledgements`] has accepted.
    ///
    /// They are final when [`written`](Self::written) returns the id. `None` means that there is nothing to wait for.
    ///
    /// # Errors
    /// Fails if the member has not acquired all of the records. The state is then unchanged.
    pub fn acknowledge(
        &mut self,
        member: &str,
        acknowledgements: &[Acknowledgement],
        config: &ShareConfig,
        now: Mono,
    ) -> Result<Option<UpdateId>, AcknowledgeError> {
        self.tick(config, now);

        // Records below the start offset are finished already.
        let start = self.start;
        let unfinished = acknowledgements.iter().filter(|batch| batch.last >= start);
        let runs: Vec<Run> = unfinished.flat_map(|batch| batch.runs(start)).collect();
        for Run { first, end, kind } in &runs {
            self.check_acquired(member, *first, *end)?;
            if *kind == AcknowledgeType::Renew && !config.allows_renewal {
                return Err(AcknowledgeError::NoRenewal);
            }
        }

        let update = self.new_update();
        let changes = self.apply_runs(runs, update, config, now);

        // A new leader delivers finished records again unless the start offset after them is saved. An acknowledgement of
        // such records therefore waits for an update, even if it changes nothing.
        let is_finished_but_unsaved =
            |batch: &Acknowledgement| batch.first < start && batch.last >= self.saved_start;
        if changes.is_empty() && !acknowledgements.iter().any(is_finished_but_unsaved) {
            return Ok(None);
        }
        self.unwritten.push_back(Update { id: Some(update), changes });
        if mutant!(config, share_acknowledged_early) {
            return Ok(None);
        }
        Ok(Some(update))
    }

    /// Applies checked acknowledgements to their records, and returns the changes to save. The records stay in `Settling`
    /// until `update` is written. A renewal only extends the lock.
    fn apply_runs(
        &mut self,
        runs: Vec<Run>,
        update: UpdateId,
        config: &ShareConfig,
        now: Mono,
    ) -> Vec<Change> {
        let mut changes = Vec::new();
        for run in runs {
            for (first, range) in self.between(run.first, run.end) {
                let RecordState::Acquired(lock) = &range.state else { continue };
                let mut lock = lock.clone();
                let to = match run.kind {
                    AcknowledgeType::Accept => DeliveryState::Acknowledged,
                    AcknowledgeType::Release => config.released(range.deliveries),
                    AcknowledgeType::Reject => config.discarded(DeadLetterCause::Rejected),
                    AcknowledgeType::Gap => DeliveryState::Archived,
                    AcknowledgeType::Renew => {
                        lock.until = now + config.lock_duration;
                        range.state = RecordState::Acquired(lock);
                        continue;
                    }
                };
                range.state = RecordState::Settling { lock, to, update };
                changes.push(Change { first, end: range.end, state: to, deliveries: range.deliveries });
            }
        }
        changes
    }

    /// Checks that a member has locked all records between two offsets.
    fn check_acquired(&self, member: &str, first: Offset, end: Offset) -> Result<(), AcknowledgeError> {
        if end > self.end {
            return Err(AcknowledgeError::PastAcquired);
        }
        let begins = self.records.range(..=first).next_back().map_or(first, |(begins, _)| *begins);
        let has_locked = |state: &RecordState| matches!(state, RecordState::Acquired(Lock { member: owner, .. }) if **owner == *member);
        match self.records.range(begins..end).all(|(_, range)| has_locked(&range.state)) {
            true => Ok(()),
            false => Err(AcknowledgeError::NotAcquired),
        }
    }
}
