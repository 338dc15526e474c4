//! Decides which measurements belong to the running reassignment.

use kr_client::admin::TopicPartition;
use kr_health::CauseKind;
use kr_wire::ids::NodeId;

use super::ClusterState;
use super::age::DETAILS_CURRENT;
use crate::snapshot::move_sizes::ReassignmentProgress;
use crate::snapshot::shared::Shared;
use crate::snapshot::{Known, UnknownReason};

impl ClusterState {
    /// Returns the progress of the running reassignment. An outdated measurement counts as not requested.
    pub fn reassignment_progress(&self) -> Known<&ReassignmentProgress> {
        match &self.unrecorded.move_sizes.latest {
            Some((as_of, latest)) if self.now.since(*as_of) < DETAILS_CURRENT => {
                latest.as_ref().map_err(Clone::clone)
            }
            _ => Err(UnknownReason::NotAsked),
        }
    }

    /// Returns true if the new replicas fall behind, so that any remaining time would be wrong.
    pub fn is_throttle_too_low(&self) -> bool {
        self.causes().iter().any(|cause| cause.kind == CauseKind::ThrottledMove)
    }

    /// Drops the measurements if all moves have ended, or if one was cancelled and would count as copied.
    pub(super) fn forget_ended_moves(&mut self) {
        let sizes = &self.unrecorded.move_sizes;
        if sizes.latest.is_none() {
            return;
        }

        let is_cancelled = sizes.added.iter().any(|(name, added)| !self.has_replicas(name, added));
        if is_cancelled || self.reassignments().is_empty() {
            self.unrecorded.move_sizes = Shared::default();
        }
    }

    fn has_replicas(&self, name: &TopicPartition, ids: &[i32]) -> bool {
        self.partition(name)
            .is_some_and(|partition| ids.iter().all(|id| partition.replicas.contains(&NodeId(*id))))
    }
}
