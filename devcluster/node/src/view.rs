//! Read-only state of a node that most handlers need: the metadata, the configuration and the time.

use std::collections::BTreeMap;

use kr_kafka::topic_name::CONSUMER_OFFSETS;
use kr_metadata::configs::Scope;
use kr_metadata::image::Image;
use kr_wire::ids::{NodeId, PartitionId};
use kr_wire::time::Now;

use crate::access::tokens::TokenIndex;
use crate::access::{Access, Authorizer};
use crate::config::{NodeConfig, Settings};
use crate::quota::Quotas;
use crate::request::Context;

/// The cluster as one node sees it during one event.
pub(crate) struct ClusterView<'a> {
    /// Committed metadata that the node has applied.
    pub(crate) image: &'a Image,
    /// Active controller, if known.
    pub(crate) controller: Option<NodeId>,
    /// State of the quorum, with its voters.
    pub(crate) raft: &'a kr_raft::Raft,
    pub(crate) config: &'a NodeConfig,
    pub(crate) settings: &'a Settings,
    /// Effective Kafka properties from the profile and the user.
    pub(crate) properties: &'a BTreeMap<String, String>,
    pub(crate) authorizer: &'a Authorizer,
    pub(crate) tokens: &'a TokenIndex,
    pub(crate) quotas: &'a Quotas,
    pub(crate) now: Now,
}

impl<'a> ClusterView<'a> {
    /// Returns the dynamic and static configs of this node.
    pub(crate) fn configs(&self) -> Scope<'a> {
        Scope { configs: self.image.configs(), node: self.config.node_id, static_config: self.properties }
    }

    /// Returns the rights of the sender of a request.
    pub(crate) fn access(&self, ctx: &'a Context) -> Access<'a> {
        self.authorizer.access(&ctx.principal, ctx.client)
    }

    /// Returns the partition of `__consumer_offsets` that stores a group. The topic does not have to exist yet.
    pub(crate) fn offsets_partition(&self, group: &str) -> PartitionId {
        let topic = self.image.topic_by_name(CONSUMER_OFFSETS);
        let count = topic.and_then(|topic| i32::try_from(topic.partitions.len()).ok());
        kr_coordinator::partition_for(group, count.unwrap_or(self.settings.offsets_topic_partitions))
    }
}
