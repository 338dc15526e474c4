//! Scope of a list: one object.

use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_wire::ids::NodeId;

use crate::event::Change;

/// Limits a list to one object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Scope {
    /// Rows about one topic.
    Topic(Arc<str>),
    /// Rows about one broker.
    Broker(NodeId),
    /// Rows about one partition.
    Partition(TopicPartition),
}

impl Scope {
    /// Returns true if a change belongs to the scope.
    pub fn contains(&self, change: &Change) -> bool {
        match self {
            Self::Partition(partition) => change.topic_partition() == Some(partition),
            Self::Topic(topic) => change.topic() == Some(topic),
            Self::Broker(id) => change.brokers().contains(id),
        }
    }
}
