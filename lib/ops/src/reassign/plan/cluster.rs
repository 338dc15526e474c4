//! Brokers and partitions as the planner sees them.

use std::collections::BTreeMap;

use kr_client::admin::{Reassignments, TopicPartition};
use kr_wire::ids::NodeId;

/// Properties of a broker that matter for plans.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PlanBroker {
    /// Rack of the broker, if configured.
    pub rack: Option<String>,
    /// True if the broker may receive replicas: it is alive and will not be removed.
    pub is_usable: bool,
    /// True if none of its log directories takes new replicas (KIP-1066).
    pub is_cordoned: bool,
    /// Bytes that a plan may copy to it. `None` if its free space is unknown.
    pub room_bytes: Option<u64>,
}

/// Properties of a partition that matter for plans.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlanPartition {
    /// Brokers of the replicas, after a reassignment in progress. The first one is the preferred leader.
    pub replicas: Vec<NodeId>,
    /// In-sync replicas, including those that a reassignment is about to remove.
    pub isr: Vec<NodeId>,
    /// Size of one replica in bytes. `None` if it is unknown.
    pub bytes: Option<u64>,
}

/// State of the cluster: all brokers and all partitions, including those that must not be moved.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PlanCluster {
    /// Brokers by id, including dead ones that still have replicas.
    pub brokers: BTreeMap<NodeId, PlanBroker>,
    /// Partitions by name.
    pub partitions: BTreeMap<TopicPartition, PlanPartition>,
    /// Reassignments in progress.
    pub reassignments: Reassignments,
}

impl PlanCluster {
    pub(crate) fn is_cordoned(&self, node: NodeId) -> bool {
        self.brokers.get(&node).is_some_and(|broker| broker.is_cordoned)
    }

    pub(super) fn rack(&self, node: NodeId) -> Option<&str> {
        self.brokers.get(&node)?.rack.as_deref()
    }

    /// Returns the number of replicas whose rack has an earlier replica of the list.
    pub(super) fn shared_racks(&self, replicas: &[NodeId]) -> usize {
        let racks: Vec<&str> = replicas.iter().filter_map(|id| self.rack(*id)).collect();
        (0..racks.len()).filter(|position| racks[..*position].contains(&racks[*position])).count()
    }
}
