//! Objects that checks report. Their text is part of the JSON output and of saved plans.

use std::fmt;
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_text::list::comma_separated;
use kr_wire::ids::NodeId;

/// Object of a finding.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Target {
    /// The whole cluster.
    Cluster,
    /// The metadata quorum.
    Quorum,
    /// Broker.
    Broker(NodeId),
    /// Brokers that share a setting.
    Brokers(Vec<NodeId>),
    /// Log directory of a broker, by its path.
    LogDir(NodeId, String),
    /// Voter of the quorum.
    Voter(NodeId),
    /// Observer of the quorum.
    Observer(NodeId),
    /// Topic.
    Topic(String),
    /// Partition.
    Partition(TopicPartition),
    /// Group.
    Group(Arc<str>),
    /// Feature, such as `metadata.version`.
    Feature(String),
    /// Config of brokers.
    Config(&'static str),
    /// Connector of Kafka Connect.
    Connector(String),
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Cluster => f.write_str("cluster"),
            Self::Quorum => f.write_str("quorum"),
            Self::Broker(id) => write!(f, "broker {id}"),
            Self::Brokers(ids) => write!(f, "brokers {}", comma_separated(ids)),
            Self::LogDir(id, path) => write!(f, "broker {id}:{path}"),
            Self::Voter(id) => write!(f, "voter {id}"),
            Self::Observer(id) => write!(f, "observer {id}"),
            Self::Topic(name) => write!(f, "topic {name}"),
            Self::Partition(partition) => write!(f, "{partition}"),
            Self::Group(id) => write!(f, "group {id}"),
            Self::Feature(name) => write!(f, "feature {name}"),
            Self::Config(key) => f.write_str(key),
            Self::Connector(name) => write!(f, "connector {name}"),
        }
    }
}
