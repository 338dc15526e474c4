//! Server-side assignors. They compute the target assignment of a group from the subscriptions and the previous target
//! assignment.

mod range;
mod uniform;
mod uniform_mixed;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_maps::CollectMap;
use kr_wire::ids::TopicId;

use super::member::Partitions;
use crate::group::cluster_metadata::ClusterMetadata;
use crate::group::config::Assignor;

/// Member of a group, as input for an assignor.
#[derive(Clone, Debug)]
pub(super) struct Subscriber {
    pub(super) id: Arc<str>,
    pub(super) instance_id: Option<String>,
    /// Existing topics that the member subscribes to.
    pub(super) topics: BTreeSet<TopicId>,
    /// Names in the subscription that are no topic. In Kafka, they also make subscriptions different.
    pub(super) missing_topics: BTreeSet<String>,
    /// Previous target assignment.
    pub(super) previous: Partitions,
}

/// Partitions of each member, by member id. Members without partitions may be missing.
pub(super) type Targets = BTreeMap<Arc<str>, Partitions>;

/// Computes the target assignment.
pub(super) fn assign(assignor: Assignor, members: &[Subscriber], cluster: &ClusterMetadata) -> Targets {
    let topics: BTreeMap<TopicId, i32> = members
        .iter()
        .flat_map(|member| &member.topics)
        .filter_map(|id| Some((*id, cluster.topic_by_id(*id)?.partition_count())))
        .collect_map();
    let same_topics = members
        .windows(2)
        .all(|pair| pair[0].topics == pair[1].topics && pair[0].missing_topics == pair[1].missing_topics);
    match assignor {
        Assignor::Range => range::assign(members, &topics),
        Assignor::Uniform if same_topics => uniform::assign(members, &topics),
        Assignor::Uniform => uniform_mixed::assign(&uniform::in_kafkas_order(members), &topics),
    }
}

#[cfg(test)]
mod tests;
