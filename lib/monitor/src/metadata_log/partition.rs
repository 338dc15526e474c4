//! State of a partition according to the metadata log, and the effects of its change records.

use std::collections::BTreeSet;

use kr_wire::ids::{LeaderEpoch, NodeId, PartitionId, TopicId};
use kr_wire::metadata_records::{LeaderChange, LeaderRecoveryState, PartitionChangeRecord};

/// List of nodes that rarely changes.
pub(super) type Nodes = Box<[NodeId]>;

/// Partition according to the log.
#[derive(Clone, Debug, Default)]
pub(super) struct PartitionState {
    pub(super) leader: Option<NodeId>,
    pub(super) epoch: LeaderEpoch,
    pub(super) replicas: Nodes,
    pub(super) isr: Nodes,
    pub(super) eligible: Nodes,
    pub(super) last_known: Nodes,
    pub(super) adding: Nodes,
    pub(super) removing: Nodes,
}

impl PartitionState {
    /// Applies a change record like Kafka's `PartitionRegistration#merge`. A record with a leader increases the epoch,
    /// even if the leader stays the same.
    pub(super) fn change(&mut self, record: PartitionChangeRecord) {
        let set = |list: &mut Nodes, new: Option<Vec<NodeId>>| {
            if let Some(new) = new {
                *list = new.into();
            }
        };
        set(&mut self.isr, record.isr);
        set(&mut self.replicas, record.replicas);
        set(&mut self.removing, record.removing_replicas);
        set(&mut self.adding, record.adding_replicas);
        set(&mut self.eligible, record.eligible_leader_replicas);
        set(&mut self.last_known, record.last_known_elr);
        match record.leader {
            LeaderChange::Keep => return,
            LeaderChange::Clear => self.leader = None,
            LeaderChange::Set(leader) => self.leader = Some(leader),
        }
        self.epoch = LeaderEpoch(self.epoch.0.saturating_add(1));
    }

    /// Returns true if the partition is being reassigned.
    pub(super) fn is_reassigned(&self) -> bool {
        !self.adding.is_empty() || !self.removing.is_empty()
    }

    /// Returns true if the leader elected by a record may lack committed records.
    ///
    /// Kafka's controller then puts the partition into recovery. If it already was in recovery, or the controller is
    /// older than Kafka 3.2, the record does not contain this. In that case, an election is unclean if the new leader
    /// was not in sync. The exception is a record that ends a reassignment: it elects one of the new replicas, the last
    /// of which joins the ISR in the same record.
    pub(super) fn is_unclean_election(&self, record: &PartitionChangeRecord, leader: NodeId) -> bool {
        let ends_reassignment =
            self.is_reassigned() && (record.adding_replicas.is_some() || record.removing_replicas.is_some());
        let held_all = self.isr.contains(&leader) || self.eligible.contains(&leader);
        record.leader_recovery_state == Some(LeaderRecoveryState::Recovering)
            || !held_all && !ends_reassignment
    }
}

/// Partitions that are being reassigned; few compared to all.
#[derive(Clone, Debug, Default)]
pub(super) struct Reassignments {
    partitions: BTreeSet<(TopicId, PartitionId)>,
    has_changed: bool,
}

impl Reassignments {
    /// Returns the partitions, ordered by topic id and number.
    pub(super) fn partitions(&self) -> impl Iterator<Item = &(TopicId, PartitionId)> {
        self.partitions.iter()
    }

    /// Records whether a changed partition is being reassigned.
    pub(super) fn note(&mut self, topic: TopicId, partition: PartitionId, is_reassigned: bool) {
        if is_reassigned {
            self.partitions.insert((topic, partition));
            // It may be a different reassignment.
            self.has_changed = true;
        } else {
            self.has_changed |= self.partitions.remove(&(topic, partition));
        }
    }

    /// Removes the partitions of a deleted topic.
    pub(super) fn forget(&mut self, topic: TopicId) {
        let before = self.partitions.len();
        self.partitions.retain(|(id, _)| *id != topic);
        self.has_changed |= self.partitions.len() != before;
    }

    /// Returns true if a reassignment changed since the last call.
    pub(super) fn take_changed(&mut self) -> bool {
        std::mem::take(&mut self.has_changed)
    }
}
