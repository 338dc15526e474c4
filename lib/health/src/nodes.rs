//! Facts that nodes report about themselves, or that a connection attempt shows.
//!
//! Recordings of the screen store these types, so new fields need [`json_only`], and new variants belong at the end.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::ids::NodeId;
use serde::{Deserialize, Serialize};

use crate::data::Data;
use crate::json_only;
use crate::response_times::ResponseTimes;
use crate::throttle_shortfall::ThrottleShortfall;
use crate::topic_writes::WritesBeforeChange;

/// State of a node's process, as seen from this machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Process {
    /// It answers.
    Running,
    /// Its host refuses the connection.
    Down,
    /// It accepts the connection, but does not answer.
    Frozen,
    /// Its host does not answer.
    NoRoute,
    /// The connection fails for another reason, such as DNS or TLS.
    Unreachable(String),
}

impl Process {
    /// Describes the result of the connection attempt, after the name or address of the node.
    pub fn observation(&self) -> String {
        match self {
            Self::Running => "answers".to_owned(),
            Self::Down => "refuses connections".to_owned(),
            Self::Frozen => "accepts connections, but does not answer".to_owned(),
            Self::NoRoute => "does not answer".to_owned(),
            Self::Unreachable(why) => format!("cannot be reached: {why}"),
        }
    }

    /// Returns the conclusion for a node that is out of service.
    pub fn conclusion(&self) -> &'static str {
        match self {
            Self::Running => {
                "its process answers here: it cannot reach the controller, or has just restarted"
            }
            Self::Down => "its process is down",
            Self::Frozen => {
                "its process is frozen or slow: paused, overloaded, in a long garbage collection, or waiting for a disk"
            }
            Self::NoRoute => "its host does not answer: it is down, or the network is",
            Self::Unreachable(_) => "cannot be reached from this machine",
        }
    }

    /// Returns the next step for a node that is out of service, such as `broker 3`, if its state is known.
    pub fn next(&self, node: &str) -> Option<String> {
        match self {
            Self::Running => Some(format!("check the link from {node} to the controller")),
            Self::Down => Some(format!("start {node}")),
            Self::Frozen => Some(format!("check the process and the disks of {node}")),
            Self::NoRoute | Self::Unreachable(_) => None,
        }
    }
}

/// Result of a connection attempt to a controller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VoterProbe {
    /// Node id; absent if only the address is known.
    pub id: Option<NodeId>,
    /// Address of its listener.
    pub address: String,
    /// State of its process.
    pub process: Process,
}

impl VoterProbe {
    /// Describes the result in a sentence.
    pub fn describe(&self) -> String {
        let name = self.id.map_or("the controller".to_owned(), |id| format!("controller {id}"));
        format!("{name} at {} {}", self.address, self.process.observation())
    }
}

/// Quorum according to one bootstrap server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuorumView {
    /// Address of the server.
    pub address: String,
    /// Cluster id; absent for a controller.
    pub cluster_id: Option<String>,
    /// Leader.
    pub leader: NodeId,
    /// Voters, with the ids of their directories if the quorum is dynamic.
    pub voters: Vec<(NodeId, Option<String>)>,
}

/// Log directory of a broker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disk {
    /// Path on the broker.
    pub path: String,
    /// Error that the broker reports.
    pub failure: Option<String>,
    /// Size of the volume in bytes.
    pub total_bytes: Option<i64>,
    /// Free space of the volume in bytes.
    pub usable_bytes: Option<i64>,
}

/// Certificate that a broker presents.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Certificate {
    /// Subject.
    pub subject: String,
    /// Start of its validity in milliseconds since 1970.
    pub from_ms: i64,
    /// End of its validity.
    pub until_ms: i64,
}

/// Value of a config and its origin.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Setting {
    /// Value.
    pub value: String,
    /// True if it is set on the topic or broker itself.
    pub is_own: bool,
}

/// Configs by name.
pub type Settings = BTreeMap<String, Setting>;

/// Answers of single nodes. A node that was not asked, or did not answer, is absent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeFacts {
    /// Processes of the brokers that are fenced or do not answer.
    pub processes: BTreeMap<NodeId, Process>,
    /// Voters that do not follow the leader, or all of them if there is no leader.
    pub voters: Vec<VoterProbe>,
    /// Quorum according to each bootstrap server, if there are several.
    pub quorums: Vec<QuorumView>,
    /// Log directories.
    pub log_dirs: BTreeMap<NodeId, Vec<Disk>>,
    /// Configs of brokers.
    pub configs: BTreeMap<NodeId, Settings>,
    /// Throttled followers of some topics that lack replicas, if a broker has a throttle.
    pub throttled: BTreeMap<String, String>,
    /// Throttled leaders of the same topics.
    #[serde(default, with = "json_only")]
    pub throttled_leaders: BTreeMap<String, String>,
    /// Throttle that keeps a reassignment from finishing.
    #[serde(default, with = "json_only")]
    pub throttle_shortfall: Option<ThrottleShortfall>,
    /// Brokers whose log directories are all cordoned.
    #[serde(default, with = "json_only")]
    pub cordoned: BTreeSet<NodeId>,
    /// Brokers at whose address another one answers, with the error.
    #[serde(default, with = "json_only")]
    pub misrouted: BTreeMap<NodeId, String>,
    /// Certificate in the chain of each broker that expires first.
    #[serde(default, with = "json_only")]
    pub certificates: BTreeMap<NodeId, Certificate>,
    /// A broker that answers other requests, but not those that need ZooKeeper.
    #[serde(default, with = "json_only")]
    pub waits_for_zookeeper: Option<NodeId>,
    /// Data that the cluster does not offer.
    #[serde(default, with = "json_only")]
    pub not_offered: BTreeSet<Data>,
    /// Times in which the brokers answer.
    #[serde(default, with = "json_only")]
    pub response_times: ResponseTimes,
    /// Last writes of the topics that have had none since a change of their configs.
    #[serde(default, with = "json_only")]
    pub writes_before_changes: Vec<WritesBeforeChange>,
}
