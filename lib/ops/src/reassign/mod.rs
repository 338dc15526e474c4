//! Reassignments: [`plan`] computes moves, [`execution`] runs them, and [`throttle`] limits their rate.

pub mod active_throttles;
pub mod broker_totals;
pub mod cancellation;
pub mod cost;
pub mod directory_plan;
pub mod disk_demand;
pub mod execution;
pub mod order;
pub mod plan;
pub mod plan_cluster;
pub mod planned_leaders;
pub mod progress;
pub mod requested;
pub mod throttle;
pub mod throttle_alarm;

use kr_wire::ids::NodeId;

/// Returns ids as numbers.
pub fn ids(nodes: &[NodeId]) -> Vec<i32> {
    nodes.iter().map(|node| node.0).collect()
}
