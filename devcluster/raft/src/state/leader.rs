//! Leader: appends records, tracks the progress of the replicas, and answers fetches.
//!
//! This file contains only the data. `request::fetch` builds the responses.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use kr_wire::time::Mono;

use crate::event::RequestId;
use crate::progress::Progress;
use crate::rpc::{ReplicaKey, SeenHighWatermark};
use crate::voters::Voter;

/// Maximum number of waiting fetches. Further ones get an empty response immediately.
pub(crate) const MAX_PARKED: usize = 1024;

/// Fetch that waits for new records or a new high watermark.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Parked {
    pub(crate) offset: Offset,
    pub(crate) max_bytes: i32,
    pub(crate) seen: SeenHighWatermark,
    pub(crate) deadline: Mono,
}

/// AddRaftVoter or RemoveRaftVoter request without a response.
#[derive(Clone, Debug)]
pub(crate) struct PendingChange {
    pub(crate) request: RequestId,
    pub(crate) kind: ChangeKind,
    /// Time at which the current stage fails.
    pub(crate) deadline: Mono,
    /// Observer that has to catch up first; `None` once the change is appended.
    pub(crate) joining: Option<Joining>,
}

/// API of a [`PendingChange`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ChangeKind {
    Add,
    Remove,
}

/// Observer that becomes a voter with its next fetch at or after `goal`.
#[derive(Clone, Debug)]
pub(crate) struct Joining {
    pub(crate) replica: ReplicaKey,
    pub(crate) voter: Voter,
    /// Log end offset of the leader at the time of the request.
    pub(crate) goal: Offset,
    /// Time until which the response waits for the commit; `None` if it does not wait.
    pub(crate) commit_deadline: Option<Mono>,
}

/// State of a leader. Nothing of it survives the loss of leadership.
#[derive(Clone, Debug)]
pub(crate) struct Leader {
    pub(crate) epoch: LeaderEpoch,
    /// Offset of the LEADER_CHANGE record.
    pub(crate) epoch_start: Offset,
    /// High watermark; unknown until a majority has the LEADER_CHANGE record of this epoch.
    pub(crate) high_watermark: Option<Offset>,
    pub(crate) progress: Progress,
    /// Time of the next BeginQuorumEpoch to all voters.
    pub(crate) begin_deadline: Mono,
    /// Voters that have not acknowledged the current BeginQuorumEpoch.
    pub(crate) unacknowledged: BTreeSet<NodeId>,
    pub(crate) check_quorum: CheckQuorum,
    pub(crate) parked: BTreeMap<RequestId, Parked>,
    pub(crate) change: Option<PendingChange>,
}

/// Voters that have sent a fetch since the last time that a majority was complete (Kafka:
/// `LeaderState.checkQuorumTimer`).
#[derive(Clone, Debug)]
pub(crate) struct CheckQuorum {
    /// Time at which the leader resigns; `None` if it is the only voter.
    pub(crate) deadline: Option<Mono>,
    /// Other voters that have sent a fetch.
    pub(crate) heard: BTreeSet<NodeId>,
}

impl CheckQuorum {
    /// Records a fetch of another voter. Returns true if this completes a majority, and then starts again.
    ///
    /// `others_needed` is the size of a majority without the leader itself.
    pub(crate) fn hears(&mut self, voter: NodeId, others_needed: usize) -> bool {
        self.heard.insert(voter);
        let complete = self.heard.len() >= others_needed;
        if complete {
            self.heard.clear();
        }
        complete
    }
}

impl Leader {
    /// Removes and returns the waiting fetches for which `done` returns true.
    pub(crate) fn unpark(&mut self, done: impl Fn(&Parked) -> bool) -> Vec<(RequestId, Parked)> {
        let ids: Vec<RequestId> =
            self.parked.iter().filter(|(_, parked)| done(parked)).map(|(id, _)| *id).collect();
        ids.into_iter().filter_map(|id| self.parked.remove_entry(&id)).collect()
    }
}
