//! Reassignments: [`plan`] computes moves, [`execution`] runs them, and [`throttle`] limits their rate.

pub mod broker_totals;
pub mod cancellation;
pub mod cost;
pub mod directory_plan;
pub mod disk_demand;
pub mod earlier_runs;
pub mod execution;
pub mod order;
pub mod plan;
pub mod plan_cluster;
pub mod planned_leaders;
pub mod progress;
pub mod requested;
pub mod throttle;
pub mod throttle_alarm;

use kr_client::admin::TopicPartition;
use kr_client::undo::ReplicasBefore;
use kr_wire::ids::{NodeId, PartitionId};

/// Returns ids as numbers.
pub fn ids(nodes: &[NodeId]) -> Vec<i32> {
    nodes.iter().map(|node| node.0).collect()
}

/// Returns numbers as ids.
pub(crate) fn nodes(ids: &[i32]) -> Vec<NodeId> {
    ids.iter().copied().map(NodeId).collect()
}

/// Returns the partition of recorded replicas.
pub(crate) fn partition_of(replicas: &ReplicasBefore) -> TopicPartition {
    TopicPartition::new(replicas.topic.as_str(), PartitionId(replicas.partition))
}
