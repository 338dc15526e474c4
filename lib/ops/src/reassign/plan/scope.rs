//! A request together with its cluster, whose brokers, topics and partitions get the positions that layouts use.

use kr_client::admin::TopicPartition;
use kr_placement::layout::BrokerIndex;
use kr_wire::ids::NodeId;

use super::cluster::{PlanCluster, PlanPartition};
use super::request::{PlanRequest, Strategy};

/// Input of every step of the planner.
pub struct Scope<'a> {
    pub cluster: &'a PlanCluster,
    pub request: &'a PlanRequest,
    /// Ids of all brokers, sorted.
    pub broker_ids: Vec<NodeId>,
    /// All partitions, sorted by name. Those that are not selected still count for the load of their brokers.
    pub partitions: Vec<ScopedPartition<'a>>,
    /// Brokers that are down. Usually there are none, so this is quicker than looking each one up.
    dead: Vec<NodeId>,
    cordoned: Vec<NodeId>,
}

/// Partition before the plan.
pub struct ScopedPartition<'a> {
    pub name: &'a TopicPartition,
    pub state: &'a PlanPartition,
    /// Position of its topic among all topics.
    pub topic: usize,
    /// True if the request includes its topic.
    pub is_selected: bool,
    /// True if a live replica is in sync.
    pub is_online: bool,
}

impl<'a> Scope<'a> {
    pub fn new(cluster: &'a PlanCluster, request: &'a PlanRequest) -> Self {
        let broker_ids: Vec<NodeId> = cluster.brokers.keys().copied().collect();
        let dead: Vec<NodeId> =
            broker_ids.iter().copied().filter(|id| !cluster.brokers[id].is_usable).collect();
        let cordoned = broker_ids.iter().copied().filter(|id| cluster.is_cordoned(*id)).collect();

        let mut partitions: Vec<ScopedPartition<'_>> = Vec::with_capacity(cluster.partitions.len());
        let mut topic = 0;
        for (name, state) in &cluster.partitions {
            if partitions.last().is_some_and(|previous| previous.name.topic != name.topic) {
                topic += 1;
            }
            let is_selected = request.selects(&name.topic);
            let is_online = state.isr.iter().any(|id| !dead.contains(id));
            partitions.push(ScopedPartition { name, state, topic, is_selected, is_online });
        }
        Self { cluster, request, broker_ids, partitions, dead, cordoned }
    }

    pub fn index_of(&self, id: NodeId) -> BrokerIndex {
        self.broker_ids.binary_search(&id).expect("a cluster lists every broker that has a replica")
    }

    pub fn is_usable(&self, id: NodeId) -> bool {
        !self.dead.contains(&id)
    }

    pub fn is_cordoned(&self, id: NodeId) -> bool {
        self.cordoned.contains(&id)
    }

    pub fn is_excluded(&self, id: NodeId) -> bool {
        self.request.exclusions.brokers.contains(&id)
    }

    /// Returns true if the broker may be the preferred leader of a partition that had these replicas.
    pub fn may_lead(&self, before: &[NodeId], id: NodeId) -> bool {
        !self.is_excluded(id) || before.first() == Some(&id)
    }

    /// Returns the number of replicas that a partition has after the plan.
    pub fn wanted_replicas(&self, partition: &ScopedPartition<'_>) -> usize {
        match self.request.strategy {
            Strategy::SetReplicationFactor(factor) if partition.is_selected => factor.max(1),
            _ => partition.state.replicas.len(),
        }
    }
}
