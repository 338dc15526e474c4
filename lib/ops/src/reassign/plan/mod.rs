//! Plans which replicas to move to which brokers. [`plan`] has no side effects, and the same state gives the same plan.
//!
//! All strategies have the same goals, and differ only in the moves that they allow. The goals, in order:
//!
//! 1. Separate racks, live brokers, and disks with room.
//! 2. Even replicas in each topic, and then in total.
//! 3. The fewest copies. Among equal choices, even disks and few bytes.
//! 4. Even preferred leaders in each topic, and then in total, with the fewest changes.
//! 5. Leaderships that spread over the other brokers when one fails.
//!
//! `replicas` pursues the first three and `leaders` the last two. Both describe a layout, which `kr_placement` optimises.

mod caveats;
mod file;
mod leaders;
mod limit;
mod replicas;
mod scope;

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{Reassignments, TopicPartition};
use kr_placement::layout::Layout;
use kr_wire::ids::NodeId;

use self::scope::Scope;

pub use caveats::{Caveat, Obstacle};
pub use file::{FileError, RequestedReplicas, read_file, write_file};

/// Moves that a plan may make.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Strategy {
    /// All replicas of the brokers `from` move to the brokers `to`, or to any others if that is empty.
    Drain { from: BTreeSet<NodeId>, to: BTreeSet<NodeId> },
    /// These brokers get their share. Others end with more replicas than they have only to separate racks.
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
    fn drains(&self, id: NodeId) -> bool {
        matches!(self, Self::Drain { from, .. } if from.contains(&id))
    }

    fn named_brokers(&self) -> Vec<NodeId> {
        match self {
            Self::Drain { from, to } => from.iter().chain(to).copied().collect(),
            Self::Add(new) => new.iter().copied().collect(),
            Self::Rebalance | Self::SetReplicationFactor(_) | Self::Racks | Self::Leaders => Vec::new(),
        }
    }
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

/// Result of the planner.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// Partitions that change, sorted by name.
    pub moves: Vec<Move>,
    /// Goals that the plan misses.
    pub caveats: Vec<Caveat>,
}

/// Returns the plan that comes closest to the goals with the moves that the request allows.
pub fn plan(cluster: &PlanCluster, request: &PlanRequest) -> Result<Plan, PlanError> {
    if let Some(unknown) =
        request.strategy.named_brokers().into_iter().find(|id| !cluster.brokers.contains_key(id))
    {
        return Err(PlanError::UnknownBroker(unknown));
    }
    let scope = Scope::new(cluster, request);

    let Layout { brokers, placements, .. } = replicas::place(&scope)?;
    let mut lists = Vec::with_capacity(placements.len());
    for (partition, placement) in scope.partitions.iter().zip(placements) {
        lists.push(replicas::replica_list(&scope, &partition.state.replicas, &placement));
    }
    let shortened = request.max_bytes.and_then(|max_bytes| {
        let moves = limit::shorten(&scope, &mut lists, max_bytes);
        (moves > 0).then_some(Caveat::Shortened { moves, max_bytes })
    });
    leaders::order(&scope, &mut lists);
    let shortfall = shortened.or_else(|| caveats::obstacle(&scope, &brokers, &lists).map(Caveat::Uneven));

    let mut moves = Vec::new();
    for (partition, to) in scope.partitions.iter().zip(lists) {
        let PlanPartition { replicas: from, bytes, .. } = partition.state;
        if to != *from {
            moves.push(Move { partition: partition.name.clone(), from: from.clone(), to, bytes: *bytes });
        }
    }
    let mut caveats = caveats::warnings(&scope, &moves);
    caveats.extend(shortfall);
    Ok(Plan { moves, caveats })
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
    pub(super) fn is_cordoned(&self, node: NodeId) -> bool {
        self.brokers.get(&node).is_some_and(|broker| broker.is_cordoned)
    }

    fn rack(&self, node: NodeId) -> Option<&str> {
        self.brokers.get(&node)?.rack.as_deref()
    }

    /// Returns the number of replicas whose rack has an earlier replica of the list.
    fn shared_racks(&self, replicas: &[NodeId]) -> usize {
        let racks: Vec<&str> = replicas.iter().filter_map(|id| self.rack(*id)).collect();
        (0..racks.len()).filter(|position| racks[..*position].contains(&racks[*position])).count()
    }
}

#[cfg(test)]
mod tests;
