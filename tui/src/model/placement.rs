//! Roles of replicas, and the leaders and ISRs of a topic as a whole.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use kr_monitor::snapshot::{OngoingReassignment, Partition};
use kr_monitor::state::ClusterState;
use kr_monitor::state::health::Health;
use kr_monitor::state::topic_summary::TopicSummary;
use kr_wire::ids::NodeId;

/// Role of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplicaRole {
    /// Leader.
    Leader,
    /// Follower in the ISR.
    InSync,
    /// Replica that is missing from the ISR.
    OutOfSync,
    /// Replica whose reported role cannot be trusted.
    Unknown,
    /// Replica that a reassignment adds.
    Adding,
    /// Replica that a reassignment removes.
    Removing,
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

/// Leaders and ISRs of a topic.
#[derive(Clone, Debug)]
pub struct Placement {
    source: TopicSummary,
    /// State of the worst partition.
    pub worst: Health,
    /// Number of leaders on each broker that has a replica.
    pub leaders: BTreeMap<NodeId, usize>,
    /// Replicas of the partition that lacks the most.
    pub weakest: IsrSize,
}

/// Numbers of a partition's replicas, without those that a reassignment still copies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct IsrSize {
    /// Replicas that are not in the ISR.
    pub missing: usize,
    /// All replicas.
    pub replicas: usize,
}

impl Placement {
    /// Counts the replicas of a topic.
    pub fn new(summary: &TopicSummary) -> Self {
        let mut leaders = BTreeMap::new();
        let mut sizes = Vec::new();
        for (number, partition) in summary.topic().partitions() {
            let reassignment = summary.criteria.of(number).reassignment;
            let mut size = IsrSize::default();
            for id in partition.replicas {
                let role = ReplicaRole::reported(&partition, reassignment, *id).next();
                *leaders.entry(*id).or_default() += usize::from(role == Some(ReplicaRole::Leader));
                size.replicas += usize::from(role != Some(ReplicaRole::Adding));
                size.missing +=
                    usize::from(matches!(role, Some(ReplicaRole::OutOfSync | ReplicaRole::Unknown)));
            }
            sizes.push(size);
        }

        let weakest = sizes.into_iter().max_by_key(|size| (size.missing, Reverse(size.replicas)));
        Self {
            source: summary.clone(),
            worst: summary.worst(),
            leaders,
            weakest: weakest.unwrap_or_default(),
        }
    }

    /// Returns true if the topic has not changed since it was counted.
    pub fn is_current(&self, summary: &TopicSummary) -> bool {
        self.source.is_of(summary.topic()) && self.source.criteria == summary.criteria
    }
}
