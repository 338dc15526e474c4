//! Events of the feed: changes of the cluster with their time and source.
//!
//! Without access to the metadata log, an event is the difference between two polls. It has an interval instead of an
//! exact time, and several steps may be hidden in the interval. An event from the metadata log has the exact time, the
//! offset and the batch of its record. The views choose the wording and combine similar events.

pub mod detector;
pub mod known_state;
pub mod migration;
pub mod scope;

use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_wire::ids::{BrokerEpoch, LeaderEpoch, NodeId, Offset};
use serde::{Deserialize, Serialize};
use serde_with::As;

use crate::snapshot::unrecorded::EpochStart;
use crate::snapshot::{Source, Time};
use crate::stored_as::Micros;

/// Change of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// Time of the change.
    pub when: EventTime,
    /// Source of the event: [`Source::MetadataLog`] is exact, others compare two polls.
    pub source: Source,
    /// Offset of the record in the metadata log; absent if the event was found by polling.
    pub offset: Option<Offset>,
    /// Number shared by related events: first offset of the batch in the log, or the number of the poll.
    pub batch: u64,
    /// Change in the cluster that the event reports.
    pub change: Change,
}

impl Event {
    /// Returns the epoch that begins here, if this is an election in the metadata log.
    pub fn epoch_start(&self) -> Option<EpochStart> {
        let Change::Controller { from_epoch, to_epoch, .. } = self.change else { return None };
        Some(EpochStart { offset: self.offset?, epoch: to_epoch?, previous: from_epoch })
    }

    /// Returns true if a lost quorum has answered again without an election.
    pub fn is_resumed_term(&self) -> bool {
        self.source == Source::Quorum
            && matches!(self.change, Change::Controller { from: None, from_epoch: None, .. })
    }
}

/// Time of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EventTime {
    /// Exact time by the controller's clock.
    At(Time),
    /// After the first and not after the second time, by the clock of this machine.
    Between(Time, Time),
}

impl EventTime {
    /// Returns the latest possible time. Events are sorted by it.
    pub fn latest(self) -> Time {
        match self {
            Self::At(time) | Self::Between(_, time) => time,
        }
    }
}

/// Kind of change with its details.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// A partition has a new leader, no leader, or the same leader in a new epoch.
    Leader {
        /// Partition.
        topic_partition: TopicPartition,
        /// Previous leader.
        from: Option<NodeId>,
        /// New leader.
        to: Option<NodeId>,
        /// Previous epoch.
        from_epoch: Option<LeaderEpoch>,
        /// New epoch. If it is more than one above the previous epoch, steps in between were not observed.
        to_epoch: Option<LeaderEpoch>,
        /// True if the new leader was outside the ISR; absent if unknown.
        is_unclean: Option<bool>,
    },
    /// Replicas left the ISR.
    IsrShrink(IsrChange),
    /// Replicas joined the ISR. If some left and others joined, there are two events: a shrink and an expansion.
    IsrExpand(IsrChange),
    /// A partition has a new replica assignment.
    Replicas {
        /// Partition.
        topic_partition: TopicPartition,
        /// Previous replicas.
        from: Vec<NodeId>,
        /// New replicas.
        to: Vec<NodeId>,
    },
    /// A broker was fenced, or disappeared from the list of live brokers.
    Fence(BrokerChange),
    /// A broker was unfenced, or returned to the list of live brokers.
    Unfence(BrokerChange),
    /// A broker started its controlled shutdown.
    Shutdown(BrokerChange),
    /// A broker registered, because it is new or was restarted.
    Registered(BrokerChange),
    /// A broker's registration was removed.
    Unregistered(BrokerChange),
    /// There is a new active controller, none, or the same one in a new epoch.
    Controller {
        /// Previous controller.
        from: Option<NodeId>,
        /// New controller.
        to: Option<NodeId>,
        /// Previous epoch.
        from_epoch: Option<LeaderEpoch>,
        /// New epoch.
        to_epoch: Option<LeaderEpoch>,
        /// Time without an active controller, as far as observed.
        #[serde(with = "As::<Option<Micros>>")]
        without: Option<Duration>,
    },
    /// The voters of the quorum changed.
    Voters {
        /// Previous voters.
        from: Vec<NodeId>,
        /// New voters.
        to: Vec<NodeId>,
    },
    /// A topic was created.
    TopicCreated {
        /// Name of the topic.
        topic: Arc<str>,
        /// Number of partitions.
        partitions: u32,
    },
    /// A topic was deleted.
    TopicDeleted {
        /// Name of the topic.
        topic: Arc<str>,
    },
    /// Partitions were added to a topic.
    PartitionsAdded {
        /// Name of the topic.
        topic: Arc<str>,
        /// Previous number of partitions.
        from: u32,
        /// New number of partitions.
        to: u32,
    },
    /// A config was set or removed. The source omits values that may be secret.
    Config {
        /// Resource, such as `topic orders`, `broker 3` or `brokers`.
        resource: Arc<str>,
        /// Name of the config.
        key: Arc<str>,
        /// New value; absent if the default applies again.
        value: Option<Arc<str>>,
    },
    /// A feature level changed.
    Feature {
        /// Name of the feature.
        name: Arc<str>,
        /// Previous level.
        from: Option<i16>,
        /// New level.
        to: Option<i16>,
    },
    /// The state of a group changed.
    Group {
        /// Id of the group.
        id: Arc<str>,
        /// Previous state; absent if the group is new.
        from: Option<Arc<str>>,
        /// New state; absent if the group was deleted.
        to: Option<Arc<str>>,
    },
    /// The cluster could not be observed for a while. Changes in that time are unknown.
    Blind {
        /// Reason.
        reason: Arc<str>,
    },
    /// The user injected or undid a fault in the development cluster.
    Fault {
        /// Verb of the `kr dev` command.
        verb: Arc<str>,
        /// Affected node; `None` stands for all.
        node: Option<NodeId>,
    },
    /// A migration from ZooKeeper advanced or was rolled back.
    Migration(migration::MigrationChange),
}

/// Change of an ISR.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IsrChange {
    /// Partition.
    pub topic_partition: TopicPartition,
    /// Previous ISR.
    pub from: Vec<NodeId>,
    /// New ISR.
    pub to: Vec<NodeId>,
    /// Current leader epoch.
    pub epoch: Option<LeaderEpoch>,
}

/// Change of a broker's registration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrokerChange {
    /// Id of the broker.
    pub broker: NodeId,
    /// Broker epoch; known only from the metadata log.
    pub epoch: Option<BrokerEpoch>,
}

kr_text::named_enum! {
    /// Kind of change, for filters, the timeline and the first column of the event list.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum EventKind {
        /// Leader of a partition.
        Leader = "LEADER",
        /// Shrink of an ISR.
        IsrShrink = "ISR-",
        /// Expansion of an ISR.
        IsrExpand = "ISR+",
        /// Replica assignment of a partition.
        Replicas = "REPLICAS",
        /// Fencing of a broker.
        Fence = "FENCE",
        /// Unfencing of a broker.
        Unfence = "UNFENCE",
        /// Other changes of a broker's registration.
        Broker = "BROKER",
        /// Active controller.
        Controller = "CTRL",
        /// Voters of the controller quorum.
        Voters = "VOTERS",
        /// Creation, deletion or growth of a topic.
        Topic = "TOPIC",
        /// Config or feature level.
        Config = "CONFIG",
        /// State of a group.
        Group = "GROUP",
        /// Time without observations.
        Blind = "BLIND",
        /// Fault of the Lab, injected or undone.
        Lab = "LAB",
    }

    /// Returns the name in output for programs.
    pub fn word;
}

impl EventKind {
    /// Returns the name for people, at most eight columns wide.
    pub fn label(self) -> &'static str {
        if self == Self::Controller { "ACTIVE" } else { self.word() }
    }
}

impl Change {
    /// Returns the kind of the change.
    pub fn kind(&self) -> EventKind {
        match self {
            Self::Leader { .. } => EventKind::Leader,
            Self::IsrShrink(_) => EventKind::IsrShrink,
            Self::IsrExpand(_) => EventKind::IsrExpand,
            Self::Replicas { .. } => EventKind::Replicas,
            Self::Fence(_) => EventKind::Fence,
            Self::Unfence(_) => EventKind::Unfence,
            Self::Shutdown(_) | Self::Registered(_) | Self::Unregistered(_) => EventKind::Broker,
            Self::Controller { .. } | Self::Migration(_) => EventKind::Controller,
            Self::Voters { .. } => EventKind::Voters,
            Self::TopicCreated { .. } | Self::TopicDeleted { .. } | Self::PartitionsAdded { .. } => {
                EventKind::Topic
            }
            Self::Config { .. } | Self::Feature { .. } => EventKind::Config,
            Self::Group { .. } => EventKind::Group,
            Self::Blind { .. } => EventKind::Blind,
            Self::Fault { .. } => EventKind::Lab,
        }
    }

    /// Returns the broker that registered, left or was fenced, if the change is about one.
    pub fn broker(&self) -> Option<NodeId> {
        match self {
            Self::Fence(change)
            | Self::Unfence(change)
            | Self::Shutdown(change)
            | Self::Registered(change)
            | Self::Unregistered(change) => Some(change.broker),
            _ => None,
        }
    }

    /// Returns the brokers involved in the change, each once.
    pub fn brokers(&self) -> Vec<NodeId> {
        match self {
            Self::Fault { node, .. } => node.iter().copied().collect(),
            Self::Leader { from, to, .. } | Self::Controller { from, to, .. } => {
                let new_leader = if from == to { None } else { *to };
                from.iter().copied().chain(new_leader).collect()
            }
            Self::IsrShrink(isr) | Self::IsrExpand(isr) => {
                let gone = isr.from.iter().filter(|id| !isr.to.contains(id));
                let new = isr.to.iter().filter(|id| !isr.from.contains(id));
                gone.chain(new).copied().collect()
            }
            change => change.broker().into_iter().collect(),
        }
    }

    /// Returns the topic of the change, or that of its partition.
    pub fn topic(&self) -> Option<&str> {
        match self {
            Self::TopicCreated { topic, .. }
            | Self::TopicDeleted { topic }
            | Self::PartitionsAdded { topic, .. } => Some(topic),
            Self::Config { resource, .. } => resource.strip_prefix("topic "),
            change => change.topic_partition().map(|partition| &*partition.topic),
        }
    }

    /// Returns the partition, if the change is about one.
    pub fn topic_partition(&self) -> Option<&TopicPartition> {
        match self {
            Self::Leader { topic_partition, .. } | Self::Replicas { topic_partition, .. } => {
                Some(topic_partition)
            }
            Self::IsrShrink(change) | Self::IsrExpand(change) => Some(&change.topic_partition),
            _ => None,
        }
    }
}
