//! Request for a plan, and the reasons why it can be impossible.

use std::collections::BTreeSet;

use kr_client::admin::TopicPartition;
use kr_wire::ids::NodeId;

/// Moves that a plan may make.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Strategy {
    /// All replicas of the brokers `from` move to the brokers `to`, or to any others if that is empty.
    Drain { from: BTreeSet<NodeId>, to: BTreeSet<NodeId> },
    /// These brokers get their share. By count, others end with more replicas than they have only to separate racks.
    Add(BTreeSet<NodeId>),
    /// Replicas may move between all live brokers.
    Rebalance,
    /// Replicas are added or removed until each partition has so many, and at least one.
    SetReplicationFactor(usize),
    /// Replicas move only as far as that separates racks.
    Racks,
    /// Only the order of the replicas changes.
    Leaders,
}

impl Strategy {
    pub(super) fn drains(&self, id: NodeId) -> bool {
        matches!(self, Self::Drain { from, .. } if from.contains(&id))
    }

    pub(super) fn named_brokers(&self) -> Vec<NodeId> {
        match self {
            Self::Drain { from, to } => from.iter().chain(to).copied().collect(),
            Self::Add(new) => new.iter().copied().collect(),
            Self::Rebalance | Self::SetReplicationFactor(_) | Self::Racks | Self::Leaders => Vec::new(),
        }
    }
}

/// Measure to balance: the number of replicas per broker, or their bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BalanceMeasure {
    /// Number of replicas.
    #[default]
    Count,
    /// Bytes on disk.
    Bytes,
}

/// Description of the plan to make.
#[derive(Clone, Debug)]
pub struct PlanRequest {
    /// Moves that are allowed.
    pub strategy: Strategy,
    /// Topics that may change. `None` means all.
    pub topics: Option<BTreeSet<String>>,
    /// Measure that should become even.
    pub measure: BalanceMeasure,
    /// Limit of the bytes to copy.
    pub max_bytes: Option<u64>,
}

impl From<Strategy> for PlanRequest {
    /// Requests a plan for all topics, by count, and without a limit.
    fn from(strategy: Strategy) -> Self {
        Self { strategy, topics: None, measure: BalanceMeasure::Count, max_bytes: None }
    }
}

/// Reason why no plan is possible.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlanError {
    /// A broker does not exist.
    #[error("there is no broker {0}")]
    UnknownBroker(NodeId),
    /// A partition needs more replicas than there are usable brokers.
    #[error("{partition} needs {wanted} brokers, but only {usable} are available")]
    TooFew {
        /// Partition that needs the replicas.
        partition: TopicPartition,
        /// Requested number of replicas.
        wanted: usize,
        /// Number of usable brokers.
        usable: usize,
    },
}
