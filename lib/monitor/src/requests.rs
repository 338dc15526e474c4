//! Requests to the cluster as the screen shows them: failures, traffic, and the log of requests.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use kr_wire::ids::NodeId;
use serde::{Deserialize, Serialize};
use serde_with::As;

use crate::snapshot::{Observation, Source, Time, UnknownReason};
use crate::stored_as::Micros;

/// Failed request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    /// Time.
    pub at: Time,
    /// Purpose of the request. A later success with the same purpose clears the failure.
    pub purpose: Purpose,
    /// Node that received the request, if known.
    pub node: Option<NodeId>,
    /// Error with its causes, not escaped.
    pub error: Arc<str>,
    /// True if no broker can be reached.
    pub is_total: bool,
}

/// Purpose of a request. Recordings store its text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum Purpose {
    /// First connection to the cluster.
    Connect,
    /// DescribeQuorum.
    Quorum,
    /// Records of the metadata log.
    MetadataLog,
    /// DescribeCluster.
    Brokers,
    /// Check that a broker responds.
    Broker(NodeId),
    /// DescribeLogDirs of a broker.
    LogDirs(NodeId),
    /// Metadata of all topics.
    AllTopics,
    /// Metadata of the displayed topics.
    ShownTopics,
    /// ListOffsets.
    EndOffsets,
    /// Eligible leader replicas.
    Elr,
    /// ListPartitionReassignments.
    Reassignments,
    /// DescribeConfigs.
    Configs,
    /// ListGroups.
    AllGroups,
    /// Details of the displayed groups.
    ShownGroups,
    /// Request that is not repeated.
    Other,
}

impl Purpose {
    /// Returns true if an observation shows that a request with this purpose has succeeded.
    pub fn is_fulfilled_by(self, seen: &Observation) -> bool {
        match seen {
            // `Failed` stands for a quorum that works, but is slow.
            Observation::Quorum(seen) => {
                self == Self::Quorum && matches!(seen.value, Ok(_) | Err(UnknownReason::Failed(_)))
            }
            Observation::Cluster(_) => self == Self::Brokers,
            Observation::Topics(seen) if seen.source == Source::MetadataLog => self == Self::MetadataLog,
            Observation::Topics(_) => matches!(self, Self::AllTopics | Self::ShownTopics),
            Observation::Ends(_) => self == Self::EndOffsets,
            Observation::Elr(_) => self == Self::Elr,
            Observation::OngoingReassignment(_) => self == Self::Reassignments,
            Observation::Configs(_) => self == Self::Configs,
            Observation::Groups(_) => self == Self::AllGroups,
            Observation::GroupDetails(_) | Observation::GroupReports(_) | Observation::GroupSummaries(_) => {
                self == Self::ShownGroups
            }
            Observation::Pulses(seen) => {
                seen.value.iter().any(|pulse| self == Self::Broker(pulse.id) && pulse.round_trip.is_ok())
            }
            Observation::Disks(seen) => seen
                .value
                .iter()
                .any(|disks| self == Self::LogDirs(disks.broker) && disks.directories.is_ok()),
            Observation::Reach(_)
            | Observation::Epochs(_)
            | Observation::LeaderTerm(_)
            | Observation::Transactions(_)
            | Observation::Rebalances(_)
            | Observation::Hidden(_)
            | Observation::Nodes(_)
            | Observation::Migration(_)
            | Observation::UndescribedGroups(_) => false,
        }
    }
}

/// Texts of the purposes without a broker. They are part of the format of recordings.
const TEXTS: [(Purpose, &str); 13] = [
    (Purpose::Connect, "the cluster"),
    (Purpose::Quorum, "the quorum"),
    (Purpose::MetadataLog, "the metadata log"),
    (Purpose::Brokers, "the brokers"),
    (Purpose::AllTopics, "all topics"),
    (Purpose::ShownTopics, "topics on the screen"),
    (Purpose::EndOffsets, "end offsets"),
    (Purpose::Elr, "eligible replicas"),
    (Purpose::Reassignments, "reassignments"),
    (Purpose::Configs, "configs"),
    (Purpose::AllGroups, "the groups"),
    (Purpose::ShownGroups, "groups on the screen"),
    (Purpose::Other, "an answer"),
];

impl fmt::Display for Purpose {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Broker(id) => write!(f, "broker {id}"),
            Self::LogDirs(id) => write!(f, "log directories of broker {id}"),
            _ => f.write_str(TEXTS.iter().find(|(purpose, _)| purpose == self).map_or("", |(_, text)| text)),
        }
    }
}

impl From<Purpose> for String {
    fn from(purpose: Purpose) -> Self {
        purpose.to_string()
    }
}

impl From<String> for Purpose {
    fn from(stored: String) -> Self {
        let id = stored.rsplit(' ').next().and_then(|id| id.parse().ok()).map(NodeId);
        let with_broker = id.into_iter().flat_map(|id| [Self::Broker(id), Self::LogDirs(id)]);
        let mut candidates = with_broker.chain(TEXTS.map(|(purpose, _)| purpose));
        candidates.find(|purpose| purpose.to_string() == stored).unwrap_or(Self::Other)
    }
}

/// Requests of the last second and their cost.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrafficSummary {
    /// Number of requests in the last second.
    pub requests: u32,
    /// Bytes sent and received in the last second.
    pub bytes: u64,
    /// Budget in bytes per second.
    pub budget: u64,
    /// True if polls are less frequent because of the budget.
    pub is_stretched: bool,
    /// Longest throttle time that a broker requested (quotas).
    #[serde(with = "As::<Micros>")]
    pub throttled: Duration,
    /// True if the metadata log is followed, so that events are exact.
    pub is_exact: bool,
    /// Size of the recording in bytes; absent if nothing is recorded.
    pub recorded: Option<u64>,
    /// Requests that ended since the last message, oldest first.
    #[serde(skip)]
    pub calls: Vec<CallLine>,
}

/// Request in the log of requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CallLine {
    /// Time at which it ended.
    pub at: Time,
    /// API and object: `Metadata all`, `ListOffsets 12 partitions`.
    pub what: Arc<str>,
    /// Node that received the request.
    pub node: Option<NodeId>,
    /// Size of the response in bytes.
    pub bytes: u64,
    /// Duration of the request.
    pub took: Duration,
    /// Error, if the request failed.
    pub error: Option<Arc<str>>,
}
