//! Data of the cluster that the checks use. It is read only once.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;
use kr_client::admin::{
    ClusterNode, ConfigDetail, ConfigSource, ConfigTarget, GroupListing, LogDir, QuorumStatus, Reassignment,
    TopicPartition,
};
use kr_client::cluster_view::{Partition, Topic};
use kr_client::health::{self, BrokerState, Finding, MinIsr, ReplicaFacts, Replication};
use kr_client::versions::Feature;
use kr_client::{Client, Error, ErrorClass, Route};
use kr_wire::ids::NodeId;
use tokio::time::timeout;

use crate::commands::unconfirmed::{self, no_answer_within};
use crate::error::{CliError, Kind};
use crate::output::Failure;

/// Maximum time to wait for nodes that may be down.
const NODE_TIMEOUT: Duration = Duration::from_secs(3);

/// Value of a config and its origin.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// Value.
    pub value: String,
    /// True if it is set on the topic or broker itself.
    pub is_own: bool,
}

/// Configs by name.
pub type Settings = BTreeMap<String, Setting>;

/// Data of the cluster for the checks.
#[derive(Debug, Default)]
pub struct Evidence {
    /// Brokers, including fenced ones if the cluster reports them.
    pub brokers: Vec<ClusterNode>,
    /// Topics with their partitions.
    pub topics: Vec<Topic>,
    /// Configs of topics.
    pub topic_configs: BTreeMap<String, Settings>,
    /// Configs of the brokers that responded.
    pub broker_configs: BTreeMap<NodeId, Settings>,
    /// Log directories of the brokers that responded.
    pub log_dirs: BTreeMap<NodeId, Vec<LogDir>>,
    /// Brokers that did not respond, with the reason.
    pub unreachable: BTreeMap<NodeId, String>,
    /// Features each broker supports.
    pub features: BTreeMap<NodeId, Vec<Feature>>,
    /// True if the minimum ISR is limited to the number of replicas.
    pub caps_min_isr: bool,
    /// State of the quorum; absent in ZooKeeper mode or if unknown.
    pub quorum: Option<QuorumStatus>,
    /// Reason why no controller responded for the quorum.
    pub silent_quorum: Option<String>,
    /// True in ZooKeeper mode.
    pub is_zookeeper: bool,
    /// Reassignments in progress; absent if unknown.
    pub under_way: Option<BTreeMap<TopicPartition, Reassignment>>,
    /// Eligible leader replicas of partitions without a leader.
    pub eligible: BTreeMap<TopicPartition, Vec<NodeId>>,
    /// Consumer groups.
    pub groups: Vec<GroupListing>,
    /// Local time of the quorum's response, in milliseconds since 1970.
    pub now_ms: i64,
    /// Data that could not be read.
    pub unseen: Vec<Failure>,
}

impl Evidence {
    /// Reads the data. It fails only if the list of brokers or topics is unavailable.
    pub async fn gather(client: &Client) -> Result<Self, CliError> {
        let mut evidence = Self { brokers: client.describe_cluster().await?.brokers, ..Self::default() };
        evidence.topics = client.list_topics().await?;
        evidence.caps_min_isr = client.node_versions(Route::Any).await?.caps_min_isr();
        // Send all requests at once, so that unavailable nodes cause only one delay.
        let wait = client.patience(NODE_TIMEOUT);
        let in_service: Vec<NodeId> = evidence.in_service().map(|broker| broker.id).collect();
        let (quorum, versions, groups) = tokio::join!(
            timeout(wait, client.describe_quorum()),
            unconfirmed::versions(client, in_service, wait),
            timeout(wait, client.list_groups()),
        );
        match quorum {
            Ok(Ok(quorum)) => evidence.quorum = Some(quorum),
            Ok(Err(Error::Unsupported { .. })) => evidence.is_zookeeper = true,
            Ok(Err(error)) if error.class() == ErrorClass::Denied => {
                evidence.unseen.push(Failure::of("quorum", &error));
            }
            Ok(Err(error)) => evidence.silent_quorum = Some(crate::error::with_causes(&error)),
            Err(_) => evidence.silent_quorum = Some(no_answer_within(wait)),
        }
        evidence.now_ms = Timestamp::now().as_millisecond();
        for (broker, answer) in versions {
            match answer {
                Ok(versions) => drop(evidence.features.insert(broker, versions.features)),
                Err(why) => drop(evidence.unreachable.insert(broker, why)),
            }
        }
        match groups {
            Ok(Ok((groups, _))) => evidence.groups = groups,
            Ok(Err(error)) => evidence.unseen.push(Failure::of("groups", &error)),
            Err(_) => {
                let message = format!("cannot list all groups: {}", no_answer_within(wait));
                let failure = Failure::new("TIMED_OUT", "groups", message);
                evidence.unseen.push(Failure { kind: Kind::Unreachable, ..failure });
            }
        }
        evidence.read_log_dirs(client).await;
        evidence.read_eligible_replicas(client).await;
        evidence.read_configs(client).await?;
        // Only the controller knows the reassignments.
        if evidence.silent_quorum.is_none() {
            match client.list_reassignments(None).await {
                Ok(under_way) => evidence.under_way = Some(under_way),
                Err(Error::Unsupported { .. }) => {}
                Err(error) => evidence.unseen.push(Failure::of("reassignments", &error)),
            }
        }
        Ok(evidence)
    }

    async fn read_log_dirs(&mut self, client: &Client) {
        let answering: Vec<NodeId> = self.features.keys().copied().collect();
        for (broker, dirs) in client.describe_log_dirs(&answering, None).await {
            match dirs {
                Ok(dirs) => {
                    self.log_dirs.insert(broker, dirs);
                }
                Err(error) => {
                    self.unseen.push(Failure::of(format!("directories of broker {broker}"), &error))
                }
            }
        }
    }

    /// Requests the eligible leader replicas of offline partitions. They do not exist before Kafka 4.0.
    async fn read_eligible_replicas(&mut self, client: &Client) {
        let lacks_leader = |topic: &&Topic| topic.partitions.iter().any(|p| p.leader.is_none());
        let names: Vec<&str> = self.topics.iter().filter(lacks_leader).map(|t| t.name.as_str()).collect();
        if names.is_empty() {
            return;
        }
        let eligible = client.eligible_replicas(&names).await.ok().flatten().unwrap_or_default();
        self.eligible = eligible.into_iter().filter_map(|(place, e)| Some((place, e.eligible?))).collect();
    }

    async fn read_configs(&mut self, client: &Client) -> Result<(), CliError> {
        let brokers = self.features.keys().copied().map(ConfigTarget::Broker);
        let topics = self.topics.iter().map(|topic| ConfigTarget::Topic(topic.name.clone()));
        let targets: Vec<ConfigTarget> = brokers.chain(topics).collect();
        for (target, described) in client.describe_all_configs(&targets, ConfigDetail::default()).await? {
            let entries = match described {
                Ok(entries) => entries,
                Err(error) => {
                    self.unseen.push(Failure::of(format!("configs of {target}"), &error));
                    continue;
                }
            };
            let settings = entries.into_iter().filter_map(|entry| {
                let is_own = !matches!(entry.source, ConfigSource::Default | ConfigSource::Static)
                    && (entry.source == ConfigSource::Topic || matches!(target, ConfigTarget::Broker(_)));
                Some((entry.name, Setting { value: entry.value?, is_own }))
            });
            let settings = settings.collect();
            match target {
                ConfigTarget::Broker(id) => drop(self.broker_configs.insert(id, settings)),
                ConfigTarget::Topic(name) => drop(self.topic_configs.insert(name, settings)),
                _ => {}
            }
        }
        Ok(())
    }

    /// Returns a topic config as a number.
    pub fn topic_number(&self, topic: &str, key: &str) -> Option<i64> {
        self.topic_configs.get(topic)?.get(key)?.value.parse().ok()
    }

    /// Returns `min.insync.replicas` of a topic.
    pub fn min_isr(&self, topic: &Topic) -> Option<MinIsr> {
        let configured = i32::try_from(self.topic_number(&topic.name, "min.insync.replicas")?).ok()?;
        Some(MinIsr { configured, is_capped: self.caps_min_isr })
    }

    /// Returns the leader and the replicas of a partition, including those that a reassignment adds.
    pub fn replication<'a>(&'a self, topic: &Topic, partition: &'a Partition) -> Replication<'a> {
        let place = TopicPartition::new(topic.name.as_str(), partition.id);
        let moving = self.under_way.as_ref().and_then(|under_way| under_way.get(&place));
        Replication::of(partition, moving.map_or(&[], |moving| &moving.adding))
    }

    /// Returns why a partition has no leader, and why replicas are not in sync.
    pub fn findings(&self, topic: &Topic, partition: &Partition) -> Vec<Finding> {
        let place = TopicPartition::new(topic.name.as_str(), partition.id);
        let eligible = self.eligible.get(&place).map_or(&[][..], Vec::as_slice);
        health::diagnose(self.replication(topic, partition), eligible, |id| ReplicaFacts {
            broker: self.broker_state(id),
            ..ReplicaFacts::default()
        })
    }

    fn broker_state(&self, id: NodeId) -> BrokerState {
        match self.brokers.iter().find(|broker| broker.id == id) {
            None => BrokerState::Missing,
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
