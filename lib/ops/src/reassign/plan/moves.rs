//! Planned moves, and the data that they copy.

use std::collections::BTreeMap;

use kr_client::admin::TopicPartition;
use kr_wire::ids::NodeId;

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
    cost_of_copies(moves, |change, _| (change.from.first().copied(), change.bytes))
}

/// Like [`cost`]. `copy` returns the source and the size of the copy to a broker.
pub(crate) fn cost_of_copies(
    moves: &[Move],
    copy: impl Fn(&Move, NodeId) -> (Option<NodeId>, Option<u64>),
) -> Cost {
    let mut cost = Cost { bytes: Some(0), ..Cost::default() };
    for change in moves {
        for node in change.adding() {
            let (source, bytes) = copy(change, node);
            cost.replicas += 1;
            cost.bytes = cost.bytes.zip(bytes).map(|(sum, bytes)| sum.saturating_add(bytes));
            *cost.incoming.entry(node).or_default() += bytes.unwrap_or(0);
            if let Some(source) = source {
                *cost.outgoing.entry(source).or_default() += bytes.unwrap_or(0);
            }
        }
    }
    cost
}
