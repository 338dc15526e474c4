//! Roles of replicas on the map, and their numbers for each topic and broker.

use std::collections::BTreeMap;

use kr_monitor::snapshot::{OngoingReassignment, Partition};
use kr_monitor::state::ClusterState;
use kr_monitor::state::health::Health;
use kr_monitor::state::topic_summary::TopicSummary;
use kr_wire::ids::NodeId;

kr_text::named_enum! {
    /// Role of a replica, in the order of the legend.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum ReplicaRole {
        /// Leader.
        Leader = "leader",
        /// Follower in the ISR.
        InSync = "in sync",
        /// Replica that is missing from the ISR.
        OutOfSync = "out of sync",
        /// Replica whose reported role cannot be trusted.
        Unknown = "unknown",
        /// Replica that a reassignment adds.
        Adding = "adding",
        /// Replica that a reassignment removes.
        Removing = "removing",
    }

    /// Returns the text for the legend.
    pub fn label;
}

impl ReplicaRole {
    /// Returns the reported roles of a replica: the one in the ISR, and the one in a reassignment.
    pub fn reported(
        partition: &Partition<'_>,
        reassignment: Option<&OngoingReassignment>,
        id: NodeId,
    ) -> impl Iterator<Item = Self> + use<> {
        let change = match reassignment {
            Some(moving) if moving.adding.contains(&id) => Some(Self::Adding),
            Some(moving) if moving.removing.contains(&id) => Some(Self::Removing),
            _ => None,
        };
        let state = match (partition.leader, partition.isr.contains(&id)) {
            (Some(leader), _) if leader == id => Some(Self::Leader),
            (Some(_), true) => Some(Self::InSync),
            // Kafka may keep the last member in the ISR of an offline partition.
            (None, true) => Some(Self::Unknown),
            (_, false) if change == Some(Self::Adding) => None,
            (_, false) => Some(Self::OutOfSync),
        };
        state.into_iter().chain(change)
    }

    /// Returns this reported role, or [`Self::Unknown`] if it cannot be trusted for the broker.
    pub fn verified(self, cluster: &ClusterState, id: NodeId) -> Self {
        match self {
            Self::Leader | Self::InSync if !cluster.are_roles_known(id) => Self::Unknown,
            role => role,
        }
    }
}

/// Numbers of a topic's replicas by broker and reported role.
#[derive(Clone, Debug)]
pub struct Placement {
    source: TopicSummary,
    /// State of the worst partition.
    pub worst: Health,
    /// Numbers that are not zero.
    pub counts: BTreeMap<(NodeId, ReplicaRole), usize>,
}

impl Placement {
    /// Counts the replicas of a topic.
    pub fn new(summary: &TopicSummary) -> Self {
        let mut counts = BTreeMap::new();
        for (number, partition) in summary.topic().partitions() {
            let reassignment = summary.criteria.of(number).reassignment;
            for id in partition.replicas {
                for role in ReplicaRole::reported(&partition, reassignment, *id) {
                    *counts.entry((*id, role)).or_default() += 1;
                }
            }
        }
        Self { source: summary.clone(), worst: summary.worst(), counts }
    }

    /// Returns true if the topic has not changed since it was counted.
    pub fn is_current(&self, summary: &TopicSummary) -> bool {
        self.source.is_of(summary.topic()) && self.source.criteria == summary.criteria
    }
}
