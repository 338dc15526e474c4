//! Load of each broker, updated with every planned move.

use std::collections::BTreeMap;

use kr_wire::ids::NodeId;

use super::{BalanceMeasure, PlanCluster, PlanPartition};

/// Sum of the weights of all replicas on each broker.
#[derive(Clone, Debug)]
pub struct Load {
    weigh: BalanceMeasure,
    carried: BTreeMap<NodeId, u64>,
}

impl Load {
    /// Calculates the load of all brokers.
    pub fn of_cluster(plan_cluster: &PlanCluster, weigh: BalanceMeasure) -> Self {
        let mut load = Self { weigh, carried: plan_cluster.brokers.keys().map(|id| (*id, 0)).collect() };
        for partition in plan_cluster.partitions.values() {
            for node in &partition.replicas {
                load.add(*node, partition);
            }
        }
        load
    }

    /// Returns the weight of one replica of a partition. It is never zero, so that empty replicas are distributed too.
    pub fn weight(&self, partition: &PlanPartition) -> u64 {
        match self.weigh {
            BalanceMeasure::Count => 1,
            BalanceMeasure::Bytes => partition.bytes.unwrap_or(0).max(1),
        }
    }

    /// Returns the load of a broker.
    pub fn of(&self, node: NodeId) -> u64 {
        self.carried.get(&node).copied().unwrap_or(0)
    }

    /// Adds the weight of a new replica.
    pub fn add(&mut self, node: NodeId, partition: &PlanPartition) {
        let weight = self.weight(partition);
        *self.carried.entry(node).or_default() += weight;
    }

    /// Subtracts the weight of a removed replica.
    pub fn take(&mut self, node: NodeId, partition: &PlanPartition) {
        let weight = self.weight(partition);
        let carried = self.carried.entry(node).or_default();
        *carried = carried.saturating_sub(weight);
    }
}
