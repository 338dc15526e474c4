//! Everything that is known about a cluster. Commands read it once, and the screen derives it from its polls.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::{
    ClusterNode, QuorumStatus, Reassignment, Reassignments, ReplicationFactor, TopicPartition,
};
use kr_client::cluster_view::{Partition, Topic};
use kr_client::versions::Feature;
use kr_kafka::configs::MIN_ISR;
use kr_kafka::profile::ClusterProfile;
use kr_kafka::throttle_keys::{RATES, REPLICAS};
use kr_maps::CollectMap;
use kr_wire::ids::{NodeId, PartitionId};
use serde::{Deserialize, Serialize};

use crate::broker::{BrokerEvidence, is_leader_lost};
use crate::data::Data;
use crate::fact::{Fact, Missing};
use crate::group::GroupSummary;
use crate::history::History;
use crate::nodes::{NodeFacts, Process, Settings};
use crate::partition::{self, BrokerState, MinIsr, PartitionFinding, ReplicaFacts, Replication};
use crate::quorum::FaultTolerance;
use crate::throttle_needs::StandingThrottles;
use crate::transaction::BlockingTransaction;

/// Topic configs that the rules look at.
pub const TOPIC_KEYS: [&str; 5] =
    [MIN_ISR, REPLICAS[0], REPLICAS[1], "cleanup.policy", "unclean.leader.election.enable"];

/// Configs of a broker with the rates of its replication throttles.
const LEADER_RATE: &str = RATES[0];
const FOLLOWER_RATE: &str = RATES[1];

/// Facts about Kafka Connect. Empty without workers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectFacts {
    /// Connectors by name.
    pub connectors: Vec<kr_connect::Summary>,
    /// Id of the workers' Kafka cluster, if it is not the one of these facts.
    pub other_cluster: Option<String>,
}

impl ConnectFacts {
    /// Returns a sentence if the workers belong to another cluster.
    pub fn describe_other_cluster(&self) -> Option<String> {
        Some(format!("the Connect workers belong to another Kafka cluster, {}", self.other_cluster.as_ref()?))
    }
}

/// Facts about a cluster. Collectors leave out what is too old to rely on.
///
/// There is no default, because an empty value looks healthy. Collectors start from [`Facts::unread`].
#[derive(Clone, Debug)]
pub struct Facts {
    /// Reason why no broker answers. All other facts are then old.
    pub no_answer: Option<String>,
    /// True if that reason is a failed login.
    pub is_login_failed: bool,
    /// Brokers, including fenced ones if the cluster reports them.
    pub brokers: Fact<Vec<ClusterNode>>,
    /// Brokers in service that do not answer, with the reason.
    pub unreachable: Fact<BTreeMap<NodeId, String>>,
    /// Features that each broker supports.
    pub features: Fact<BTreeMap<NodeId, Vec<Feature>>>,
    /// Answers of single nodes.
    pub nodes: Fact<NodeFacts>,
    /// Topics with their partitions.
    pub topics: Fact<Vec<Topic>>,
    /// Configs of topics. The rules look only at [`TOPIC_KEYS`].
    pub topic_configs: Fact<BTreeMap<String, Settings>>,
    /// Kind and release of the cluster.
    pub profile: ClusterProfile,
    /// Last known state of the quorum; with [`Missing::NoAnswer`], it is old, as are the leaders and the ISRs.
    pub quorum: Fact<Option<QuorumStatus>>,
    /// Reassignments in progress.
    pub under_way: Fact<BTreeMap<TopicPartition, Reassignment>>,
    /// Eligible leader replicas of partitions without a leader.
    pub eligible: Fact<BTreeMap<TopicPartition, Vec<NodeId>>>,
    /// Groups that were measured.
    pub groups: Fact<Vec<Arc<GroupSummary>>>,
    /// Groups that could not be measured.
    pub unread_groups: Vec<Arc<str>>,
    /// Groups that the context declares by name, and that are known not to exist.
    pub missing_groups: Vec<Arc<str>>,
    /// Throttles that this machine has saved as standing, or has set for a plan that is still running.
    pub standing_throttles: StandingThrottles,
    /// Transactions that hang or may hang.
    pub transactions: Fact<Vec<BlockingTransaction>>,
    /// Connectors of the workers that the context names.
    pub connect: Fact<Arc<ConnectFacts>>,
    /// Recent events, from the metadata log or from polls.
    pub history: Fact<History>,
    /// Local time of the quorum's response, in milliseconds since 1970.
    pub now_ms: i64,
}

impl Facts {
    /// Returns the facts about a cluster of which nothing has been read.
    pub fn unread() -> Self {
        Self {
            no_answer: None,
            is_login_failed: false,
            brokers: Fact::unread(),
            unreachable: Fact::unread(),
            features: Fact::unread(),
            nodes: Fact::unread(),
            topics: Fact::unread(),
            topic_configs: Fact::unread(),
            quorum: Fact::unread(),
            under_way: Fact::unread(),
            eligible: Fact::unread(),
            groups: Fact::unread(),
            transactions: Fact::unread(),
            connect: Fact::unread(),
            history: Fact::unread(),
            unread_groups: Vec::new(),
            missing_groups: Vec::new(),
            standing_throttles: StandingThrottles::default(),
            profile: ClusterProfile::default(),
            now_ms: 0,
        }
    }

    /// Records why a kind of data is incomplete, in the fact that holds it.
    pub fn mark_missing(&mut self, data: Data, reason: Missing) {
        match data {
            Data::Topics | Data::Replicas => self.topics.mark_missing(reason),
            Data::TopicConfigs => self.topic_configs.mark_missing(reason),
            Data::BrokerConfigs | Data::LogDirs | Data::DiskSpace | Data::Certificates => {
                self.nodes.mark_missing(reason)
            }
            Data::Versions => self.features.mark_missing(reason),
            Data::Quorum => self.quorum.mark_missing(reason),
            Data::Reassignments => self.under_way.mark_missing(reason),
            Data::Groups | Data::GroupProgress => self.groups.mark_missing(reason),
            Data::Transactions => self.transactions.mark_missing(reason),
            Data::Connectors => self.connect.mark_missing(reason),
        }
    }

    /// Returns the reason why no controller answers.
    pub fn silent_quorum(&self) -> Option<&str> {
        match self.quorum.why_missing()? {
            Missing::NoAnswer(why) => Some(why),
            Missing::NotRead | Missing::NotOffered | Missing::Unavailable(_) => None,
        }
    }

    /// Returns the reason why the recent events could not be read from the metadata log.
    pub fn unread_history(&self) -> Option<String> {
        match self.history.why_missing()? {
            Missing::Unavailable(why) | Missing::NoAnswer(why) => Some(why.clone()),
            Missing::NotRead | Missing::NotOffered => None,
        }
    }

    /// Returns the fault tolerance of a quorum that has a leader and knows its voters.
    pub fn margin(&self) -> Option<FaultTolerance> {
        let quorum = self.quorum.as_ref()?;
        if self.is_quorum_lost() || self.history.is_controller_new {
            return None;
        }
        Some(FaultTolerance::of(quorum, None))
    }

    /// Returns true if the quorum has no active controller, or does not answer.
    pub fn is_quorum_lost(&self) -> bool {
        self.silent_quorum().is_some() || self.quorum.as_ref().is_some_and(|quorum| quorum.leader.is_none())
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
        under_way.retain(|name, _| is_selected(name));
        let mut transactions = self.transactions.clone();
        transactions.retain(|found| is_selected(&found.topic_partition));
        let topic_configs = topics.iter().filter_map(configs).collect_map();

        Self {
            no_answer: self.no_answer.clone(),
            is_login_failed: self.is_login_failed,
            brokers: self.brokers.clone(),
            unreachable: self.unreachable.clone(),
            nodes: self.nodes.clone(),
            topics: Fact::selection(topics),
            topic_configs: Fact::new(topic_configs, self.topic_configs.why_missing().cloned()),
            profile: self.profile,
            quorum: self.quorum.clone(),
            under_way,
            eligible: self.eligible.clone(),
            standing_throttles: self.standing_throttles.clone(),
            transactions,
            history,
            now_ms: self.now_ms,
            ..Self::unread()
        }
    }

    /// Returns `min.insync.replicas` of a topic.
    pub fn min_isr(&self, topic: &Topic) -> Option<MinIsr> {
        let configured = self.topic_configs.get(&topic.name)?.get(MIN_ISR)?.value.parse().ok()?;
        Some(MinIsr::new(configured, self.profile))
    }

    /// Returns the replicas that a partition has after a reassignment in progress.
    pub fn target_replicas(&self, topic: &Topic, partition: &Partition) -> Vec<NodeId> {
        self.reassignment(topic, partition).map_or_else(|| partition.replicas.clone(), Reassignment::target)
    }

    /// Returns the replication factor that a topic has after its reassignments.
    pub fn replication_factor(&self, topic: &Topic) -> ReplicationFactor {
        let counts = topic.partitions.iter().map(|partition| self.target_replicas(topic, partition).len());
        ReplicationFactor::from_counts(counts)
    }

    /// Returns all reassignments in progress.
    pub fn reassignments(&self) -> Reassignments {
        Reassignments { under_way: (*self.under_way).clone(), is_unknown: !self.under_way.is_complete() }
    }

    /// Returns the reassignment of a partition.
    pub fn reassignment(&self, topic: &Topic, partition: &Partition) -> Option<&Reassignment> {
        if self.under_way.is_empty() {
            return None;
        }
        self.under_way.get(&TopicPartition::new(topic.name.as_str(), partition.id))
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
        let listed = self.brokers.iter().find(|broker| broker.id == id);
        BrokerState::from_evidence(BrokerEvidence {
            is_list_known: !self.brokers.is_empty(),
            is_fenced: listed.map(|broker| !broker.is_in_service()),
            is_shut_down: self.history.is_shut_down(id),
            silence: self.unreachable.get(&id).cloned(),
            store: self.profile.store,
        })
    }

    /// Returns true if a partition with this reported leader is offline.
    pub fn is_offline(&self, leader: Option<NodeId>) -> bool {
        leader.is_none_or(|id| is_leader_lost(self.is_quorum_lost(), || self.broker_state(id)))
    }

    /// Returns true if a node is stopped, and the cluster does not need it: it has no vote, and all replicas are on other
    /// brokers. A broker that leads nothing skips the controlled shutdown, so the metadata log cannot show why it has stopped.
    pub(crate) fn is_retired(&self, id: NodeId) -> bool {
        let has_process = matches!(self.nodes.processes.get(&id), Some(Process::Running | Process::Frozen));
        let is_stopped = !has_process && self.in_service().all(|broker| broker.id != id);
        let is_voter = self.quorum.iter().flat_map(|quorum| &quorum.voters).any(|voter| voter.id == id);
        let is_drained = self.topics.if_complete().is_some_and(|topics| !topics.is_empty())
            && self.partitions().all(|(_, partition)| !partition.replicas.contains(&id));
        is_stopped && is_drained && !is_voter
    }

    /// Returns the brokers that are not fenced.
    pub fn in_service(&self) -> impl Iterator<Item = &ClusterNode> {
        self.brokers.iter().filter(|broker| broker.is_in_service())
    }

    /// Returns all partitions with their topics.
    pub fn partitions(&self) -> impl Iterator<Item = (&Topic, &Partition)> {
        self.topics.iter().flat_map(|topic| topic.partitions.iter().map(move |partition| (topic, partition)))
    }
}
