//! Rules for one share partition. Each request produces a response, and a record if it changes the state.

use std::cmp::Ordering;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, Offset};
use kr_wire::share_records::{SharePartitionKey, ShareRecord, ShareSnapshotValue, ShareUpdateValue};

use super::batches;
use super::partition_state::PartitionState;
use super::request::{
    ShareState, ShareStateAction, ShareStateRequest, ShareStateResponse, ShareStateSummary,
};

/// Response to a request, and the record that must be replicated before it is sent.
pub(super) type Decision = (ShareStateResponse, Option<ShareRecord>);

/// Facts that a decision depends on besides the state.
#[derive(Clone, Copy, Debug)]
pub(super) struct Facts {
    /// Number of partitions of the topic; 0 if the topic does not exist.
    pub(super) partitions: i32,
    /// Wall clock in milliseconds since 1970.
    pub(super) wall_ms: i64,
    /// Updates before the next snapshot.
    pub(super) updates_per_snapshot: i32,
}

/// Computes the response and the record for a request.
pub(super) fn decide(
    state: Option<&PartitionState>,
    request: &ShareStateRequest,
    facts: Facts,
) -> Result<Decision, ErrorCode> {
    let key = &request.key;
    check_numbers(request)?;
    let state = check_epochs(state, &request.action)?;
    if key.partition.0 >= facts.partitions {
        return Err(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    }

    Ok(match (&request.action, state) {
        (ShareStateAction::Initialize { state_epoch, start_offset }, state) => {
            (ShareStateResponse::Done, initialize(key, state, *state_epoch, *start_offset, facts))
        }
        (ShareStateAction::ReadSummary, state) => (ShareStateResponse::Summary(summary(state)), None),
        (ShareStateAction::Delete, state) => {
            (ShareStateResponse::Done, state.map(|_| ShareRecord::Snapshot(key.clone(), None)))
        }
        (ShareStateAction::Read { leader_epoch }, Some(state)) => read(request, state, *leader_epoch, facts),
        (ShareStateAction::Write { start_offset, delivery_complete_count, batches, .. }, Some(state)) => {
            let update = ShareUpdateValue {
                state_batches: batches.clone(),
                ..start_offset_update(&state.current, *start_offset, *delivery_complete_count)
            };
            (ShareStateResponse::Done, Some(record(request, state, update, facts)))
        }
        (ShareStateAction::Read { .. } | ShareStateAction::Write { .. }, None) => {
            return Err(ErrorCode::INVALID_REQUEST);
        }
    })
}

/// Returns the state to a leader. A new leader epoch is recorded, which fences the previous leader.
fn read(request: &ShareStateRequest, state: &PartitionState, leader_epoch: i32, facts: Facts) -> Decision {
    let response = ShareStateResponse::State(ShareState {
        state_epoch: state.current.state_epoch,
        start_offset: state.current.start_offset,
        batches: state.current.state_batches.clone(),
    });
    if leader_epoch == state.leader_epoch {
        return (response, None);
    }

    let update = ShareUpdateValue { leader_epoch: LeaderEpoch(leader_epoch), ..empty_update(&state.current) };
    (response, Some(record(request, state, update, facts)))
}

/// Returns an update with the later one of the current and the written start offset. A count of completed deliveries
/// belongs to its start offset, so the update takes both from the same side.
fn start_offset_update(
    current: &ShareSnapshotValue,
    start_offset: Option<Offset>,
    delivery_complete_count: i32,
) -> ShareUpdateValue {
    let delivery_complete_count = match start_offset.cmp(&current.start_offset) {
        Ordering::Less => current.delivery_complete_count,
        Ordering::Equal => current.delivery_complete_count.max(delivery_complete_count),
        Ordering::Greater => delivery_complete_count,
    };
    ShareUpdateValue {
        start_offset: current.start_offset.max(start_offset),
        delivery_complete_count,
        ..empty_update(current)
    }
}

/// Builds the record that initializes a share partition. Returns `None` for a late retry if the state is in use.
fn initialize(
    key: &SharePartitionKey,
    state: Option<&PartitionState>,
    state_epoch: i32,
    start_offset: Option<Offset>,
    facts: Facts,
) -> Option<ShareRecord> {
    // A late retry by a former group coordinator. Apache Kafka would forget which records are finished.
    let is_late = |state: &PartitionState| {
        start_offset.is_none() && state_epoch == state.state_epoch && state.current.start_offset.is_some()
    };
    if state.is_some_and(is_late) {
        return None;
    }
    let snapshot = ShareSnapshotValue {
        snapshot_epoch: state.map_or(0, |state| state.current.snapshot_epoch + 1),
        state_epoch,
        leader_epoch: LeaderEpoch(0),
        start_offset,
        delivery_complete_count: if start_offset.is_some() { 0 } else { -1 },
        create_timestamp: facts.wall_ms,
        write_timestamp: facts.wall_ms,
        state_batches: Vec::new(),
    };
    Some(ShareRecord::Snapshot(key.clone(), Some(snapshot)))
}

fn check_numbers(request: &ShareStateRequest) -> Result<(), ErrorCode> {
    let lowest = match request.action {
        ShareStateAction::Initialize { state_epoch, .. } => state_epoch,
        ShareStateAction::Read { leader_epoch } => leader_epoch,
        ShareStateAction::Write { state_epoch, leader_epoch, .. } => state_epoch.min(leader_epoch),
        ShareStateAction::Delete | ShareStateAction::ReadSummary => 0,
    };
    match lowest.min(request.key.partition.0) {
        0.. => Ok(()),
        _ => Err(ErrorCode::INVALID_REQUEST),
    }
}

/// Rejects stale leader and state epochs, and access to a state that is not initialized.
fn check_epochs<'a>(
    state: Option<&'a PartitionState>,
    action: &ShareStateAction,
) -> Result<Option<&'a PartitionState>, ErrorCode> {
    let (leader_epoch, state_epoch) = match action {
        ShareStateAction::Initialize { state_epoch, .. } => (None, Some(*state_epoch)),
        ShareStateAction::Read { leader_epoch } => (Some(*leader_epoch), None),
        ShareStateAction::Write { state_epoch, leader_epoch, .. } => {
            (Some(*leader_epoch), Some(*state_epoch))
        }
        ShareStateAction::Delete | ShareStateAction::ReadSummary => (None, None),
    };
    let Some(known) = state else {
        return if leader_epoch.is_some() { Err(ErrorCode::INVALID_REQUEST) } else { Ok(None) };
    };
    if leader_epoch.is_some_and(|epoch| epoch < known.leader_epoch) {
        return Err(ErrorCode::FENCED_LEADER_EPOCH);
    }
    if state_epoch.is_some_and(|epoch| epoch < known.state_epoch) {
        return Err(ErrorCode::FENCED_STATE_EPOCH);
    }
    Ok(state)
}

fn summary(state: Option<&PartitionState>) -> ShareStateSummary {
    let Some(PartitionState { current, .. }) = state else {
        return ShareStateSummary {
            state_epoch: 0,
            leader_epoch: 0,
            start_offset: None,
            delivery_complete_count: -1,
        };
    };
    ShareStateSummary {
        state_epoch: current.state_epoch,
        leader_epoch: current.leader_epoch.0,
        start_offset: current.start_offset,
        delivery_complete_count: current.delivery_complete_count,
    }
}

/// Returns an update that changes nothing.
fn empty_update(current: &ShareSnapshotValue) -> ShareUpdateValue {
    ShareUpdateValue {
        snapshot_epoch: current.snapshot_epoch,
        leader_epoch: current.leader_epoch,
        start_offset: current.start_offset,
        delivery_complete_count: current.delivery_complete_count,
        state_batches: Vec::new(),
    }
}

/// The record of a change: an update, or a snapshot if there were many updates since the last one.
fn record(
    request: &ShareStateRequest,
    state: &PartitionState,
    next: ShareUpdateValue,
    facts: Facts,
) -> ShareRecord {
    let key = request.key.clone();
    if state.updates < facts.updates_per_snapshot {
        let state_batches = batches::merge(&[], &next.state_batches, next.start_offset);
        return ShareRecord::Update(key, Some(ShareUpdateValue { state_batches, ..next }));
    }
    let snapshot = ShareSnapshotValue {
        snapshot_epoch: next.snapshot_epoch + 1,
        state_epoch: state.current.state_epoch,
        leader_epoch: next.leader_epoch,
        start_offset: next.start_offset,
        delivery_complete_count: next.delivery_complete_count,
        create_timestamp: facts.wall_ms,
        write_timestamp: facts.wall_ms,
        state_batches: batches::merge(&state.current.state_batches, &next.state_batches, next.start_offset),
    };
    ShareRecord::Snapshot(key, Some(snapshot))
}
