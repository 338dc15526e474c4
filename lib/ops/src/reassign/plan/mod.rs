//! Plans which replicas to move to which brokers. The functions have no side effects: they take the state of the
//! cluster and return moves.
//!
//! Every plan moves as little as possible. A replica that can stay keeps its position in the list, so that the
//! preferred leader changes only if necessary. New replicas are placed on a rack that the partition does not use yet,
//! if there is one, and then on the broker with the lowest load. The same state always results in the same plan.
//!
//! - [`drain`]: removes all replicas from some brokers
//! - [`add`]: moves a fair share of replicas to new brokers
//! - [`rebalance`]: balances the load of all brokers
//! - [`replication`]: changes the replication factor
//! - [`racks`]: distributes replicas over racks
//! - [`leaders`]: balances preferred leaders without moving data

mod brokers;
mod file;
mod leaders;
mod load;
mod rack;
mod replication;

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{Reassignments, TopicPartition};
use kr_wire::ids::NodeId;

use self::load::Load;

pub use brokers::{add, drain, rebalance};
pub use file::{FileError, RequestedReplicas, read_file, write_file};
pub use leaders::leaders;
pub use rack::racks;
pub use replication::replication;

/// Measure to balance: the number of replicas per broker, or their bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BalanceMeasure {
    /// Number of replicas.
    #[default]
    Count,
    /// Bytes on disk.
    Bytes,
}

/// Properties of a broker that matter for plans.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PlanBroker {
    /// Rack of the broker, if configured.
    pub rack: Option<String>,
    /// True if the broker may receive replicas: it is alive and will not be removed.
    pub is_usable: bool,
    /// True if none of its log directories takes new replicas (KIP-1066).
    pub is_cordoned: bool,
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

/// Planned change of the replicas of one partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Move {
    /// Partition whose replicas change.
    pub partition: TopicPartition,
    /// Current replicas, or the target of a reassignment that this move replaces.
    pub from: Vec<NodeId>,
    /// Replicas after the change.
    pub to: Vec<NodeId>,
    /// Bytes that are copied for each new replica. `None` if the size is unknown.
    pub bytes: Option<u64>,
}

/// Advice for a move that a cordoned broker prevents.
pub const CORDON_HINT: &str =
    "drain that broker with `kr reassign plan drain`, or unset its cordoned.log.dirs during this change";

impl Move {
    /// Returns the reason why a cordoned broker prevents the move. Kafka rejects it even if that replica exists already.
    pub fn cordon(&self, is_cordoned: impl Fn(NodeId) -> bool) -> Option<String> {
        let id = self.to.iter().find(|id| is_cordoned(**id))?;
        Some(format!(
            "Kafka rejects the new replica list of {}, because broker {id} is cordoned",
            self.partition
        ))
    }

    /// Returns the brokers that receive a replica.
    pub fn adding(&self) -> impl Iterator<Item = NodeId> {
        self.to.iter().copied().filter(|node| !self.from.contains(node))
    }

    /// Returns the brokers that lose their replica.
    pub fn removing(&self) -> impl Iterator<Item = NodeId> {
        self.from.iter().copied().filter(|node| !self.to.contains(node))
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

/// Amount of data that a plan copies.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cost {
    /// Number of replicas that are copied.
    pub replicas: usize,
    /// Bytes that are copied. `None` if some sizes are unknown.
    pub bytes: Option<u64>,
    /// Bytes copied to each broker, without partitions of unknown size.
    pub incoming: BTreeMap<NodeId, u64>,
    /// Bytes read from each broker, without partitions of unknown size. The preferred leader is assumed to be the
    /// source.
    pub outgoing: BTreeMap<NodeId, u64>,
}

/// Returns the amount of data that these moves copy.
pub fn cost(moves: &[Move]) -> Cost {
    let mut cost = Cost { bytes: Some(0), ..Cost::default() };
    for change in moves {
        for node in change.adding() {
            cost.replicas += 1;
            cost.bytes = cost.bytes.zip(change.bytes).map(|(sum, bytes)| sum.saturating_add(bytes));
            let bytes = change.bytes.unwrap_or(0);
            *cost.incoming.entry(node).or_default() += bytes;
            if let Some(source) = change.from.first() {
                *cost.outgoing.entry(*source).or_default() += bytes;
            }
        }
    }
    cost
}

impl PlanCluster {
    /// Returns the brokers that may receive replicas.
    fn usable(&self) -> BTreeSet<NodeId> {
        self.brokers.iter().filter(|(_, broker)| broker.is_usable).map(|(id, _)| *id).collect()
    }

    /// Returns the brokers that take new replicas.
    fn receivers(&self) -> BTreeSet<NodeId> {
        self.usable().into_iter().filter(|id| !self.is_cordoned(*id)).collect()
    }

    pub(super) fn is_cordoned(&self, node: NodeId) -> bool {
        self.brokers.get(&node).is_some_and(|broker| broker.is_cordoned)
    }

    fn rack(&self, node: NodeId) -> Option<&str> {
        self.brokers.get(&node)?.rack.as_deref()
    }

    /// Returns an error if one of the brokers does not exist.
    fn check(&self, brokers: &BTreeSet<NodeId>) -> Result<(), PlanError> {
        match brokers.iter().find(|id| !self.brokers.contains_key(id)) {
            Some(unknown) => Err(PlanError::UnknownBroker(*unknown)),
            None => Ok(()),
        }
    }

    /// Returns the best broker for one more replica: one on an unused rack if possible, then the one with the lowest
    /// load, then the one with the lowest id.
    fn best(&self, taken: &[NodeId], among: &BTreeSet<NodeId>, load: &Load) -> Option<NodeId> {
        let racks: BTreeSet<&str> = taken.iter().filter_map(|node| self.rack(*node)).collect();
        let shares = |node: NodeId| self.rack(node).is_some_and(|rack| racks.contains(rack));
        let free = among.iter().copied().filter(|node| !taken.contains(node));
        free.min_by_key(|node| (shares(*node), load.of(*node), *node))
    }
}

/// Returns the moves that lead from the current state to the requested replicas. Unchanged partitions are omitted.
fn moves(plan_cluster: &PlanCluster, wanted: BTreeMap<TopicPartition, Vec<NodeId>>) -> Vec<Move> {
    let changed = wanted.into_iter().filter_map(|(partition, to)| {
        let now = plan_cluster.partitions.get(&partition)?;
        let from = now.replicas.clone();
        (from != to).then_some(Move { partition, from, to, bytes: now.bytes })
    });
    changed.collect()
}

#[cfg(test)]
mod tests;
