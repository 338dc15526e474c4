//! Opens and assigns the replicas of a starting broker in small groups, once its metadata is current.
//!
//! Opening thousands of logs at once would take longer than the timeouts of the quorum.

use std::collections::VecDeque;

use kr_metadata::{Delta, Image, PartitionDelta};

use super::ReplicaDriver;

/// Maximum number of replicas assigned per turn. They take some milliseconds.
const ASSIGNED_PER_TURN: usize = 500;
/// Maximum number of those that have files.
const OPENED_PER_TURN: usize = 64;

/// Replicas of a broker that is about to take part.
pub(crate) struct Joining {
    /// Metadata that contains the replicas. Later changes follow when all are assigned.
    image: Image,
    left: VecDeque<PartitionDelta>,
}

impl Joining {
    pub(crate) fn new(image: Image) -> Self {
        let left = Delta::between(&Image::default(), &image).partitions.into();
        Self { image, left }
    }

    pub(crate) fn image(&self) -> &Image {
        &self.image
    }

    /// Returns true if more replicas are assigned in the next turns.
    pub(crate) fn has_more(&self) -> bool {
        !self.left.is_empty()
    }

    /// Assigns the replicas of this turn.
    pub(crate) fn assign_next(&mut self, driver: &mut ReplicaDriver<'_>) {
        let unopened_before = driver.replicas.found.logs.len();
        for _ in 0..ASSIGNED_PER_TURN {
            let Some(change) = self.left.pop_front() else { break };
            driver.assign_if_hosted(&change);
            let opened = unopened_before - driver.replicas.found.logs.len();
            if opened == OPENED_PER_TURN {
                break;
            }
        }

        // The records that are appended next must not count as flushed, committed, cleaned or deleted. A missing
        // log start offset must be saved before a follower replaces its empty segment.
        if !self.has_more() && std::mem::take(&mut driver.replicas.found.has_outdated_checkpoint) {
            driver.checkpoint_all();
            driver.await_checkpoints();
        }
    }
}
