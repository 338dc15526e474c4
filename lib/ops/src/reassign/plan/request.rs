//! Request for a plan, and the reasons why it can be impossible.

use std::collections::BTreeSet;

use kr_client::admin::TopicPartition;
use kr_wire::ids::NodeId;

use super::cluster::PlanCluster;
use super::exclusions::Exclusions;

/// Moves that a plan may make.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Strategy {
    /// All replicas of these brokers move to others.
    Drain { from: BTreeSet<NodeId> },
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
        matches!(self, Self::Drain { from } if from.contains(&id))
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
    /// Brokers that may receive replicas. Empty means all.
    pub targets: BTreeSet<NodeId>,
    /// Brokers and topics to leave out.
    pub exclusions: Exclusions,
    /// Measure that should become even.
    pub measure: BalanceMeasure,
    /// Limit of the bytes to copy.
    pub max_bytes: Option<u64>,
}

impl PlanRequest {
    /// Returns true if the topic may change.
    pub fn selects(&self, topic: &str) -> bool {
        self.topics.as_ref().is_none_or(|topics| topics.contains(topic)) && !self.exclusions.has_topic(topic)
    }

    pub(super) fn selects_all_topics(&self) -> bool {
        self.topics.is_none() && self.exclusions.topics.is_empty()
    }

    /// Returns the brokers that the user has named to receive replicas.
    pub(super) fn named_receivers(&self) -> &BTreeSet<NodeId> {
        if let Strategy::Add(new) = &self.strategy { new } else { &self.targets }
    }

    /// Fails if the request names something that does not exist, or contradicts itself.
    pub(super) fn check(&self, cluster: &PlanCluster) -> Result<(), PlanError> {
        let is_broker = |id| cluster.brokers.contains_key(&id);
        let drained = if let Strategy::Drain { from } = &self.strategy { Some(from) } else { None };
        let mut named = drained.into_iter().flatten().chain(self.named_receivers());
        if let Some(unknown) = named.find(|id| !is_broker(**id)) {
            return Err(PlanError::UnknownBroker(*unknown));
        }
        let mut topics = cluster.partitions.keys().map(|name| &*name.topic);
        self.exclusions.check(is_broker, &topics)?;

        let excluded = &self.exclusions.brokers;
        if let Some(id) = self.named_receivers().intersection(excluded).next() {
            return Err(PlanError::ExcludedTarget(*id));
        }
        if !excluded.is_empty() && excluded.len() == cluster.brokers.len() {
            return Err(PlanError::NoBrokerLeft);
        }
        if !self.exclusions.topics.is_empty() && !topics.any(|topic| self.selects(topic)) {
            return Err(PlanError::NoTopicLeft);
        }
        Ok(())
    }
}

impl From<Strategy> for PlanRequest {
    /// Requests a plan for all topics, by count, and without a limit.
    fn from(strategy: Strategy) -> Self {
        Self {
            strategy,
            topics: None,
            targets: BTreeSet::new(),
            exclusions: Exclusions::default(),
            measure: BalanceMeasure::Count,
            max_bytes: None,
        }
    }
}

/// Reason why no plan is possible.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlanError {
    /// A broker does not exist.
    #[error("there is no broker {0}")]
    UnknownBroker(NodeId),
    /// An excluded name or pattern matches no topic.
    #[error("no topic matches the exclusion \"{0}\"")]
    UnmatchedExclusion(String),
    /// A broker is both named to receive replicas and excluded.
    #[error("broker {0} should receive replicas, but is also excluded")]
    ExcludedTarget(NodeId),
    /// The exclusions cover every broker.
    #[error("all brokers are excluded")]
    NoBrokerLeft,
    /// The exclusions cover every selected topic.
    #[error("all selected topics are excluded")]
    NoTopicLeft,
    /// A partition needs more replicas than there are usable brokers.
    #[error("{partition} needs {wanted} brokers, but only {usable} are available")]
    TooFew {
        /// Partition that needs the replicas.
        partition: TopicPartition,
        /// Requested number of replicas.
        wanted: usize,
        /// Number of usable brokers.
        usable: usize,
        /// Topics whose exclusion makes the plan possible. Empty if nothing else would move.
        blocking_topics: BTreeSet<String>,
    },
}

impl PlanError {
    /// Returns true if the request contradicts itself.
    pub fn is_contradiction(&self) -> bool {
        matches!(self, Self::ExcludedTarget(_) | Self::NoBrokerLeft | Self::NoTopicLeft)
    }

    /// Returns the advice that holds for any request.
    pub fn hint(&self) -> &'static str {
        match self {
            Self::UnknownBroker(_) => "list the brokers with `kr broker list`",
            Self::UnmatchedExclusion(_) => "only * is a wildcard; list the topics with `kr topic list`",
            Self::ExcludedTarget(_) | Self::NoBrokerLeft => "name fewer brokers with --exclude-broker",
            Self::NoTopicLeft => "name fewer topics with --exclude-topic",
            Self::TooFew { .. } => {
                "start or add a broker, or use a lower replication factor; see `kr broker list`"
            }
        }
    }
}
