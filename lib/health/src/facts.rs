//! Everything that is known about a cluster. Commands read it once, and the screen derives it from its polls.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::admin::{ClusterNode, QuorumStatus, Reassignment, Reassignments, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_client::versions::Feature;
use kr_kafka::profile::{ClusterProfile, MetadataStore};
use kr_kafka::throttle_keys::RATES;
use kr_maps::CollectMap;
use kr_wire::ids::{NodeId, PartitionId};

use crate::data::Data;
use crate::group::GroupSummary;
use crate::history::History;
use crate::nodes::{NodeFacts, Settings};
use crate::partition::{self, BrokerState, MinIsr, PartitionFinding, ReplicaFacts, Replication};
use crate::quorum::FaultTolerance;
use crate::transaction::BlockingTransaction;

/// Configs of a broker with the rates of its replication throttles.
const LEADER_RATE: &str = RATES[0];
const FOLLOWER_RATE: &str = RATES[1];

/// Facts about Kafka Connect. Empty without workers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConnectFacts {
    /// Connectors by name.
    pub connectors: Vec<kr_connect::Summary>,
    /// Id of the workers' Kafka cluster, if it is not the one of these facts.
    pub other_cluster: Option<String>,
}

/// Facts about a cluster. Collectors leave out what is too old to rely on.
#[derive(Clone, Debug, Default)]
pub struct Facts {
    /// Data that is incomplete, so that the absence of an object means nothing.
    pub unknown: BTreeSet<Data>,
    /// Reason why no broker answers. All other facts are then old.
    pub no_answer: Option<String>,
    /// True if that reason is a failed login.
    pub is_login_failed: bool,
    /// Brokers, including fenced ones if the cluster reports them; empty if unknown.
    pub brokers: Vec<ClusterNode>,
    /// Brokers in service that do not answer, with the reason.
    pub unreachable: BTreeMap<NodeId, String>,
    /// Features that each broker supports.
    pub features: BTreeMap<NodeId, Vec<Feature>>,
    /// Answers of single nodes.
    pub nodes: NodeFacts,
    /// Topics with their partitions.
    pub topics: Vec<Topic>,
    /// Configs of topics.
    pub topic_configs: BTreeMap<String, Settings>,
    /// Kind and release of the cluster.
    pub profile: ClusterProfile,
    /// Last known state of the quorum; absent without KRaft.
    pub quorum: Option<QuorumStatus>,
    /// Reason why no controller answers. The quorum, the leaders and the ISRs are then old.
    pub silent_quorum: Option<String>,
    /// Reassignments in progress; absent if unknown.
    pub under_way: Option<BTreeMap<TopicPartition, Reassignment>>,
    /// Eligible leader replicas of partitions without a leader.
    pub eligible: BTreeMap<TopicPartition, Vec<NodeId>>,
    /// Groups that were measured.
    pub groups: Vec<Arc<GroupSummary>>,
    /// Groups that could not be measured.
    pub unread_groups: Vec<Arc<str>>,
    /// Transactions that hang or may hang.
    pub transactions: Vec<BlockingTransaction>,
    /// Connectors of the workers that the context names.
    pub connect: Arc<ConnectFacts>,
    /// Recent events, from the metadata log or from polls.
    pub history: History,
    /// Local time of the quorum's response, in milliseconds since 1970.
    pub now_ms: i64,
}

impl Facts {
    /// Returns the fault tolerance of a quorum that has a leader and knows its voters.
    pub fn margin(&self) -> Option<FaultTolerance> {
        let quorum = self.quorum.as_ref()?;
        if self.is_quorum_lost() || self.history.is_controller_new {
            return None;
        }
        Some(FaultTolerance::of(quorum, None))
    }

    /// Returns true if the quorum has no leader, or does not answer.
    pub fn is_quorum_lost(&self) -> bool {
        self.silent_quorum.is_some() || self.quorum.as_ref().is_some_and(|quorum| quorum.leader.is_none())
    }

    /// Returns the throttle of a follower in bytes per second, if it is known to have one.
    pub fn follower_throttle(&self, topic: &str, partition: PartitionId, broker: NodeId) -> Option<u64> {
        self.throttle(self.nodes.throttled.get(topic)?, FOLLOWER_RATE, partition, broker)
    }

    /// Returns the rate at which a leader sends a partition to followers that are out of sync, if it is known to be limited.
    pub fn leader_throttle(&self, topic: &str, partition: PartitionId, broker: NodeId) -> Option<u64> {
        self.throttle(self.nodes.throttled_leaders.get(topic)?, LEADER_RATE, partition, broker)
    }

    /// Returns the throttle on either side that holds a follower back.
    pub fn replica_throttle(
        &self,
        partition: &TopicPartition,
        follower: NodeId,
        leader: Option<NodeId>,
    ) -> Option<u64> {
        let of_leader = || self.leader_throttle(&partition.topic, partition.partition, leader?);
        self.follower_throttle(&partition.topic, partition.partition, follower).or_else(of_leader)
    }

    fn throttle(
        &self,
        replicas: &str,
        rate_key: &str,
        partition: PartitionId,
        broker: NodeId,
    ) -> Option<u64> {
        let own = format!("{partition}:{broker}");
        if !replicas.split(',').map(str::trim).any(|entry| entry == "*" || entry == own) {
            return None;
        }

        let rate = self.nodes.configs.get(&broker)?.get(rate_key)?.value.parse().ok()?;
        // Without a throttle, Kafka returns the maximum value.
        (rate < i64::MAX.unsigned_abs()).then_some(rate)
    }

    /// Returns the facts about the nodes and these topics, without groups.
    pub fn with_topics(&self, topics: Vec<Topic>) -> Self {
        let is_selected = |name: &TopicPartition| {
            topics.iter().any(|topic| *topic.name == *name.topic && topic.partition(name.partition).is_some())
        };
        let configs =
            |topic: &Topic| Some((topic.name.clone(), self.topic_configs.get(&topic.name)?.clone()));
        let mut history = self.history.clone();
        history.unclean_elections.retain(is_selected);
        let mut under_way = self.under_way.clone();
        if let Some(moving) = &mut under_way {
            moving.retain(|name, _| is_selected(name));
        }

        Self {
            // A topic that is missing in this selection may exist.
            unknown: self.unknown.iter().copied().chain([Data::Topics]).collect(),
            no_answer: self.no_answer.clone(),
            brokers: self.brokers.clone(),
            unreachable: self.unreachable.clone(),
            features: BTreeMap::new(),
            nodes: self.nodes.clone(),
            topic_configs: topics.iter().filter_map(configs).collect_map(),
            quorum: self.quorum.clone(),
            silent_quorum: self.silent_quorum.clone(),
            under_way,
            eligible: self.eligible.clone(),
            groups: Vec::new(),
            unread_groups: Vec::new(),
            transactions: self
                .transactions
                .iter()
                .filter(|found| is_selected(&found.topic_partition))
                .cloned()
                .collect(),
            connect: Arc::default(),
            history,
            topics,
            ..*self
        }
    }

    /// Returns a topic config as a number.
    pub fn topic_number(&self, topic: &str, key: &str) -> Option<i64> {
        self.topic_configs.get(topic)?.get(key)?.value.parse().ok()
    }

    /// Returns `min.insync.replicas` of a topic.
    pub fn min_isr(&self, topic: &Topic) -> Option<MinIsr> {
        let configured = i32::try_from(self.topic_number(&topic.name, "min.insync.replicas")?).ok()?;
        Some(MinIsr::new(configured, self.profile))
    }

    /// Returns the replicas that a partition has after a reassignment in progress.
    pub fn target_replicas(&self, topic: &Topic, partition: &Partition) -> Vec<NodeId> {
        self.reassignment(topic, partition).map_or_else(|| partition.replicas.clone(), Reassignment::target)
    }

    /// Returns all reassignments in progress.
    pub fn reassignments(&self) -> Reassignments {
        Reassignments {
            under_way: self.under_way.clone().unwrap_or_default(),
            is_unknown: self.under_way.is_none(),
        }
    }

    /// Returns the reassignment of a partition.
    pub fn reassignment(&self, topic: &Topic, partition: &Partition) -> Option<&Reassignment> {
        self.under_way
            .as_ref()
            .filter(|all| !all.is_empty())?
            .get(&TopicPartition::new(topic.name.as_str(), partition.id))
    }

    /// Returns the leader and the replicas of a partition, including those that a reassignment adds.
    pub fn replication<'a>(&'a self, topic: &Topic, partition: &'a Partition) -> Replication<'a> {
        Replication::of(partition, self.reassignment(topic, partition).map_or(&[], |moving| &moving.adding))
    }

    /// Returns why a partition has no leader, and why replicas are not in sync.
    pub fn findings(&self, topic: &Topic, partition: &Partition) -> Vec<PartitionFinding> {
        let topic_partition = TopicPartition::new(topic.name.as_str(), partition.id);
        let eligible = self.eligible.get(&topic_partition).map(Vec::as_slice);
        partition::findings(self.replication(topic, partition), eligible, |id| ReplicaFacts {
            broker: self.broker_state(id),
            is_offline: partition.offline.contains(&id),
            ..ReplicaFacts::default()
        })
    }

    /// Returns the state of a broker.
    pub fn broker_state(&self, id: NodeId) -> BrokerState {
        match self.brokers.iter().find(|broker| broker.id == id) {
            broker
                if broker.is_none_or(|broker| broker.is_fenced == Some(true))
                    && self.history.is_shut_down(id) =>
            {
                BrokerState::ShutDown
            }
            None if self.brokers.is_empty() => BrokerState::Unknown,
            None => BrokerState::Missing,
            // The screen keeps a broker that has left ZooKeeper in its list.
            Some(broker)
                if broker.is_fenced == Some(true) && self.profile.store == MetadataStore::ZooKeeper =>
            {
                BrokerState::Missing
            }
            Some(broker) if broker.is_fenced == Some(true) => BrokerState::Fenced,
            Some(_) => self.unreachable.get(&id).cloned().map_or(BrokerState::Up, BrokerState::Silent),
        }
    }

    /// Returns the brokers that are not fenced.
    pub fn in_service(&self) -> impl Iterator<Item = &ClusterNode> {
        self.brokers.iter().filter(|broker| broker.is_fenced != Some(true))
    }

    /// Returns all partitions with their topics.
    pub fn partitions(&self) -> impl Iterator<Item = (&Topic, &Partition)> {
        self.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |partition| (topic, partition)))
    }
}
