//! Observations of a cluster as plain data, with one type per kind of request.
//!
//! Every observation is an [`ObservedValue`]: the value, the time of the response, and its source. If a value is
//! unknown, there is an [`UnknownReason`] instead, never a sentinel. These types contain no logic: the poller creates
//! them, [`crate::state`] applies them, and recordings store them.
//!
//! The partitions of a topic are stored together in a [`TopicColumns`]. A newer response replaces only the topics that
//! changed, so that snapshots can be compared quickly by pointer.

mod columns;
mod configs;
mod diagnosis;
pub mod external;
mod groups;
pub mod migration;
pub mod move_sizes;
pub mod scan_counter;
pub mod shared;
pub mod throughput;
pub mod unrecorded;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::{LogRange, TopicPartition};
use kr_health::nodes::{NodeFacts, Process};
use kr_health::{BlockingTransaction, GroupSummary, StuckRebalance};
use kr_kafka::profile::{ClusterProfile, MetadataStore};
use kr_wire::ids::{BrokerEpoch, LeaderEpoch, NodeId, Offset};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_with::de::DeserializeAsWrap;
use serde_with::ser::SerializeAsWrap;
use serde_with::{As, DeserializeAs, Same, SerializeAs};

use crate::stored_as::{ErrFirst, ListOf, Micros};

pub use columns::{Partition, TopicChange, TopicColumns, TopicList};
pub use configs::min_isr;
pub use diagnosis::{HiddenLists, Search};
pub use groups::{GroupReport, PartitionReport, ReportedFinding, ReportedOwner};

/// Time of the system clock in milliseconds since 1970-01-01 UTC.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Time(pub i64);

impl Time {
    /// Time since `earlier`; zero if the clock was set back.
    pub fn since(self, earlier: Self) -> Duration {
        Duration::from_millis(u64::try_from(self.0.saturating_sub(earlier.0)).unwrap_or(0))
    }
}

kr_text::named_enum! {
    /// Source of a value: a request, the metadata log, or this program.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    pub enum Source {
        /// `DescribeQuorum`, forwarded to the active controller by any broker.
        Quorum = "DescribeQuorum",
        /// `DescribeCluster`.
        Cluster = "DescribeCluster",
        /// `Metadata`.
        Metadata = "Metadata",
        /// `DescribeTopicPartitions` (KIP-966).
        TopicPartitions = "DescribeTopicPartitions",
        /// `ApiVersions` of one broker.
        ApiVersions = "ApiVersions",
        /// `ListOffsets` at the leader, or with replica -2 at a follower.
        ListOffsets = "ListOffsets",
        /// `OffsetForLeaderEpoch` at the leader, and the batch header at each start.
        EpochProbe = "epoch probe",
        /// `DescribeConfigs`.
        Configs = "DescribeConfigs",
        /// `DescribeLogDirs`.
        LogDirs = "DescribeLogDirs",
        /// `ListPartitionReassignments`.
        Reassignments = "ListPartitionReassignments",
        /// `ListGroups`, `DescribeGroups`, `ConsumerGroupDescribe`, `OffsetFetch`.
        Groups = "group APIs",
        /// A connection attempt from here.
        Probe = "connect probe",
        /// Records of `__cluster_metadata`: exact and in order.
        MetadataLog = "metadata log",
        /// Caused by a command of the user.
        Here = "this screen",
        /// ZooKeeper and the controllers of a migration.
        Migration = "migration status",
    }

    /// Returns the name on the screen.
    pub fn name;
}

/// Value with its time and source.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObservedValue<T> {
    /// Time at which the response was received.
    pub as_of: Time,
    /// Source of the value.
    pub source: Source,
    /// Value.
    pub value: T,
}

/// Applies an adapter of [`crate::stored_as`] to the value.
impl<T, A: SerializeAs<T>> SerializeAs<ObservedValue<T>> for ObservedValue<A> {
    fn serialize_as<S: Serializer>(seen: &ObservedValue<T>, serializer: S) -> Result<S::Ok, S::Error> {
        ObservedValue::new(SerializeAsWrap::<T, A>::new(&seen.value), seen.as_of, seen.source)
            .serialize(serializer)
    }
}

impl<'de, T, A: DeserializeAs<'de, T>> DeserializeAs<'de, ObservedValue<T>> for ObservedValue<A> {
    fn deserialize_as<D: Deserializer<'de>>(deserializer: D) -> Result<ObservedValue<T>, D::Error> {
        let seen = ObservedValue::<DeserializeAsWrap<T, A>>::deserialize(deserializer)?;
        Ok(ObservedValue::new(seen.value.into_inner(), seen.as_of, seen.source))
    }
}

impl<T> ObservedValue<T> {
    /// Combines a value with its time and source.
    pub fn new(value: T, as_of: Time, source: Source) -> Self {
        Self { value, as_of, source }
    }
}

/// Reason why a value is unknown.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UnknownReason {
    /// It has not been requested yet.
    NotAsked,
    /// The cluster does not support the API or field. The text contains its name and the first release that has it.
    Unsupported(Arc<str>),
    /// Access was denied. The text contains the missing operation and its resource.
    Denied(Arc<str>),
    /// The responsible node could not be reached.
    Unreachable(Arc<str>),
    /// The request failed. The text contains the reason.
    Failed(Arc<str>),
}

impl fmt::Display for UnknownReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotAsked => f.write_str("not requested yet"),
            Self::Unsupported(reason)
            | Self::Denied(reason)
            | Self::Unreachable(reason)
            | Self::Failed(reason) => f.write_str(reason),
        }
    }
}

/// Value, or the reason why it is unknown.
pub type Known<T> = Result<T, UnknownReason>;

/// Storage of the cluster metadata: KRaft or ZooKeeper.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Mode {
    /// Quorum of KRaft controllers.
    KRaft,
    /// ZooKeeper; there is no quorum and no controller epoch.
    ZooKeeper,
    /// ZooKeeper, on a broker that is ready for a KRaft controller or already has one.
    Migration,
}

/// Members of the cluster. Brokers are ordered by id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cluster {
    /// Cluster id.
    pub id: Option<Arc<str>>,
    /// Storage of the metadata, if known.
    pub mode: Option<Mode>,
    /// Kafka release derived from the supported APIs, such as `4.1`.
    pub release: Option<Arc<str>>,
    /// Finalized level of `metadata.version`.
    pub metadata_version: Option<i16>,
    /// Controller in ZooKeeper mode. In other modes it is absent, because brokers return a random broker.
    pub zookeeper_controller: Option<NodeId>,
    /// Brokers, including fenced ones if the cluster reports them.
    pub brokers: Vec<Broker>,
}

impl Cluster {
    /// Returns the kind and the release, from the fields that recordings store.
    pub fn profile(&self) -> ClusterProfile {
        let store = match self.mode {
            Some(Mode::KRaft) => MetadataStore::KRaft,
            Some(Mode::ZooKeeper | Mode::Migration) => MetadataStore::ZooKeeper,
            None => MetadataStore::Undisclosed,
        };
        ClusterProfile::new(store, self.release.as_deref().unwrap_or_default())
    }
}

/// Registration of a broker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Broker {
    /// Broker id.
    pub id: NodeId,
    /// Host and port of the listener that was reported.
    pub address: Arc<str>,
    /// Rack.
    pub rack: Option<Arc<str>>,
    /// True if the broker is fenced. Before Kafka 4.0, a broker that is no longer reported counts as fenced.
    pub is_fenced: bool,
    /// Broker epoch; known only from the metadata log.
    pub epoch: Option<BrokerEpoch>,
}

/// Response of a broker about itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrokerPulse {
    /// Broker id.
    pub id: NodeId,
    /// Last applied metadata offset (`FinalizedFeaturesEpoch`); KRaft only.
    #[serde(with = "As::<ErrFirst>")]
    pub applied: Known<Offset>,
    /// Round trip of the request.
    #[serde(with = "As::<ErrFirst<Micros>>")]
    pub round_trip: Known<Duration>,
}

/// Result of a connection attempt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reachability {
    /// The broker responded after this time.
    #[serde(with = "As::<Micros>")]
    Answers(Duration),
    /// The connection was refused: the host is up, but no process listens on the port.
    Refused,
    /// There was no response from the host or network within this time.
    #[serde(with = "As::<Micros>")]
    Silent(Duration),
    /// The connection was accepted, but there was no response within this time. The process is frozen.
    #[serde(with = "As::<Micros>")]
    Stuck(Duration),
    /// Another error, such as DNS, TLS or authentication.
    Failed(Arc<str>),
}

impl Reachability {
    /// Returns the state of the process.
    pub fn process(&self) -> Process {
        match self {
            Self::Answers(_) => Process::Running,
            Self::Refused => Process::Down,
            Self::Silent(_) => Process::NoRoute,
            Self::Stuck(_) => Process::Frozen,
            Self::Failed(why) => Process::Unreachable(why.to_string()),
        }
    }
}

/// State of the metadata quorum.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quorum {
    /// Leader, which is the active controller.
    pub leader: Option<NodeId>,
    /// Leader epoch.
    pub epoch: Option<LeaderEpoch>,
    /// High watermark: the offset after the last committed record.
    pub high_watermark: Option<Offset>,
    /// Voters in the order of their ids.
    pub voters: Vec<QuorumReplica>,
    /// Observers in the order of their ids.
    pub observers: Vec<QuorumReplica>,
}

/// Replica of `__cluster_metadata`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuorumReplica {
    /// Node id.
    pub id: NodeId,
    /// Directory id (KIP-853) in Kafka's text format.
    pub directory: Option<Arc<str>>,
    /// Log end offset as known by the leader.
    pub end: Option<Offset>,
    /// Time of the last fetch by the leader's clock.
    pub last_fetch: Option<Time>,
    /// Time at which the replica last had all records, by the leader's clock.
    pub last_caught_up: Option<Time>,
    /// Controller listener (DescribeQuorum v2).
    pub address: Option<Arc<str>>,
}

/// List of topics.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Topics {
    /// True if the list contains all topics, so that missing ones were deleted. Otherwise it only updates some.
    pub is_complete: bool,
    /// Topics in the order of their names.
    pub topics: Vec<Arc<TopicColumns>>,
    /// Topics that were requested by name and do not exist.
    pub gone: Vec<Arc<str>>,
}

/// Log end offsets of a partition's replicas.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionEnds {
    /// Partition.
    pub topic_partition: TopicPartition,
    /// High watermark of the leader.
    #[serde(with = "As::<ErrFirst>")]
    pub high_watermark: Known<Offset>,
    /// Log start offset of the leader.
    #[serde(with = "As::<ErrFirst>")]
    pub start: Known<Offset>,
    /// Log end offset of each requested replica, including the leader.
    #[serde(with = "As::<ListOf<(Same, ErrFirst)>>")]
    pub ends: Vec<(NodeId, Known<Offset>)>,
}

impl PartitionEnds {
    /// Number of records that a replica is behind the leader's log end.
    pub fn behind(&self, leader: NodeId, replica: NodeId) -> Option<i64> {
        let end = |node| self.ends.iter().find(|(id, _)| *id == node)?.1.as_ref().ok().copied();
        Some((end(leader)? - end(replica)?).max(0))
    }
}

/// ELR and last-known ELR of a partition (KIP-966).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionElr {
    /// Partition.
    pub topic_partition: TopicPartition,
    /// Eligible leader replicas.
    #[serde(with = "As::<ErrFirst>")]
    pub eligible: Known<Vec<NodeId>>,
    /// Last-known eligible leader replicas.
    #[serde(with = "As::<ErrFirst>")]
    pub last_known: Known<Vec<NodeId>>,
}

/// Topic configs that the screen shows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicConfig {
    /// Topic name.
    pub topic: Arc<str>,
    /// `min.insync.replicas` in effect.
    #[serde(with = "As::<ErrFirst>")]
    pub min_isr: Known<i32>,
    /// Configs with values other than the defaults, by name. Secret values are omitted.
    pub overrides: Vec<(Arc<str>, Option<Arc<str>>)>,
}

/// Leader epoch of a partition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EpochStart {
    /// Leader epoch.
    pub epoch: LeaderEpoch,
    /// Offset of the first record.
    #[serde(with = "As::<ErrFirst>")]
    pub start: Known<Offset>,
    /// Leader, from the metadata log or from observation.
    pub leader: Option<NodeId>,
    /// Time of the first batch; absent if there is none or it may not be read.
    pub at: Option<Time>,
    /// Source of this information.
    pub known_from: Source,
}

/// Leader epochs of a partition, newest first. Epochs without records may be missing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EpochHistory {
    /// Partition.
    pub topic_partition: TopicPartition,
    /// Known epochs.
    #[serde(with = "As::<ErrFirst>")]
    pub epochs: Known<Vec<EpochStart>>,
}

/// Partition that is being reassigned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OngoingReassignment {
    /// Partition.
    pub topic_partition: TopicPartition,
    /// Replicas that are being added.
    pub adding: Vec<NodeId>,
    /// Replicas that are being removed.
    pub removing: Vec<NodeId>,
}

/// Log directories of a broker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrokerDisks {
    /// Broker id.
    pub broker: NodeId,
    /// Log directories, or the reason why they are unknown.
    #[serde(with = "As::<ErrFirst>")]
    pub directories: Known<Vec<Directory>>,
}

/// Log directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Directory {
    /// Path on the broker.
    pub path: Arc<str>,
    /// Error reported by the broker.
    pub error: Option<Arc<str>>,
    /// Size of the volume in bytes (DescribeLogDirs v4).
    pub total_bytes: Option<u64>,
    /// Free space of the volume in bytes (DescribeLogDirs v4).
    pub usable_bytes: Option<u64>,
    /// Size of each replica in bytes, in the order of partitions.
    pub replicas: Vec<(TopicPartition, u64)>,
}

/// Group in the list of groups.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Group {
    /// Group id, not escaped.
    pub id: Arc<str>,
    /// Type as reported: `classic`, `consumer`, `share` or `streams`.
    pub group_type: Option<Arc<str>>,
    /// State as reported.
    pub state: Option<Arc<str>>,
    /// Coordinator.
    pub coordinator: NodeId,
}

/// Details of a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupDetail {
    /// Group id.
    pub id: Arc<str>,
    /// State.
    pub state: Arc<str>,
    /// Assignor or protocol.
    pub assignor: Option<Arc<str>>,
    /// Group epoch (KIP-848) or generation.
    pub epoch: Option<i32>,
    /// Epoch of the target assignment (KIP-848).
    pub assignment_epoch: Option<i32>,
    /// Members.
    pub members: Vec<GroupMember>,
    /// Committed offsets and end offsets, in the order of partitions.
    #[serde(with = "As::<ErrFirst>")]
    pub offsets: Known<Vec<GroupOffset>>,
}

/// Member of a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupMember {
    /// Member id.
    pub id: Arc<str>,
    /// `group.instance.id` of a static member.
    pub instance: Option<Arc<str>>,
    /// Client id.
    pub client: Arc<str>,
    /// Client host.
    pub host: Arc<str>,
    /// Member epoch (KIP-848).
    pub epoch: Option<i32>,
    /// Assigned partitions.
    pub assigned: Vec<TopicPartition>,
    /// Target assignment (KIP-848); `None` if it is not reported.
    pub target: Option<Vec<TopicPartition>>,
}

/// Position of a group in a partition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupOffset {
    /// Partition.
    pub topic_partition: TopicPartition,
    /// Committed offset, or the log start offset if that is higher; absent if nothing is committed.
    pub committed: Option<Offset>,
    /// High watermark of the partition.
    #[serde(with = "As::<ErrFirst>")]
    pub end: Known<Offset>,
}

impl GroupOffset {
    /// Returns the number of records that the group has not read, or `None` if unknown.
    pub fn unread(&self) -> Option<i64> {
        let end = self.end.as_ref().ok().copied();
        LogRange { end, ..LogRange::default() }.unread(self.committed)
    }
}

/// Observation that updates the model.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Observation {
    /// Brokers and properties of the cluster.
    Cluster(ObservedValue<Cluster>),
    /// State of the quorum, or the reason why it is unknown, such as ZooKeeper mode or missing permission.
    #[serde(with = "As::<ObservedValue<ErrFirst>>")]
    Quorum(ObservedValue<Known<Quorum>>),
    /// Responses of brokers about themselves; other brokers keep their previous one.
    Pulses(ObservedValue<Vec<BrokerPulse>>),
    /// Result of a connection attempt to a broker.
    Reach(ObservedValue<(NodeId, Reachability)>),
    /// Topics with their partitions.
    Topics(ObservedValue<Topics>),
    /// Log end offsets of the displayed partitions.
    Ends(ObservedValue<Vec<PartitionEnds>>),
    /// ELR of the displayed partitions.
    Elr(ObservedValue<Vec<PartitionElr>>),
    /// Configs of topics.
    Configs(ObservedValue<Vec<TopicConfig>>),
    /// Leader epochs of a partition.
    Epochs(ObservedValue<EpochHistory>),
    /// All partitions that are being reassigned.
    #[serde(with = "As::<ObservedValue<ErrFirst>>")]
    OngoingReassignment(ObservedValue<Known<Vec<OngoingReassignment>>>),
    /// Log directories of some brokers; others keep their previous ones.
    Disks(ObservedValue<Vec<BrokerDisks>>),
    /// All groups, and the reasons why some may be missing.
    Groups(ObservedValue<(Vec<Group>, Vec<UnknownReason>)>),
    /// Details of some groups without reports, in recordings of earlier releases.
    GroupDetails(ObservedValue<Vec<GroupDetail>>),
    /// Leader of the quorum in an epoch, since the time of this observation.
    LeaderTerm(ObservedValue<(NodeId, LeaderEpoch)>),
    /// All known transactions that hang or may hang.
    Transactions(ObservedValue<Search<BlockingTransaction>>),
    /// All rebalances that make no progress, in recordings of earlier releases.
    Rebalances(ObservedValue<Search<StuckRebalance>>),
    /// Lists that may be incomplete for this user.
    Hidden(ObservedValue<HiddenLists>),
    /// Groups that could not be described, with the reasons.
    UndescribedGroups(ObservedValue<Vec<(Arc<str>, UnknownReason)>>),
    /// Details of some groups, with a report if their offsets are known; others keep their previous ones.
    GroupReports(ObservedValue<Vec<(GroupDetail, Option<GroupReport>)>>),
    /// Summaries of some groups; others keep their previous ones.
    GroupSummaries(ObservedValue<Vec<Arc<GroupSummary>>>),
    /// Answers of single nodes, and the reason why failed disks may be missing.
    Nodes(Box<ObservedValue<(NodeFacts, Option<UnknownReason>)>>),
    /// Part of the state of a migration.
    Migration(ObservedValue<migration::MigrationObservation>),
}
