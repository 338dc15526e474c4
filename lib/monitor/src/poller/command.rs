//! Requests to the poller.
//!
//! The sender never waits: results arrive later as updates. Equal [`DataRequest`]s are sent only once while a request
//! is running.

use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_wire::ids::NodeId;

use crate::poller::displayed::DisplayedContent;

/// Request to the poller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PollerCommand {
    /// Sets the displayed content. It replaces the previous one.
    Focus(DisplayedContent),
    /// Sends a single request soon.
    Ask(DataRequest),
}

/// Single request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DataRequest {
    /// All data, because the user asked for a refresh.
    Everything,
    /// Leader epochs of a partition.
    Epochs(TopicPartition),
    /// Connection attempt to a broker.
    Reach(NodeId),
    /// Configs of a topic.
    Config(Arc<str>),
    /// `min.insync.replicas` of topics.
    Minimums(Vec<Arc<str>>),
}
