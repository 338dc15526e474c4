//! Server-side assignors. They compute the target assignment of a group from the subscriptions and the previous target
//! assignment.

mod range;
mod uniform;
mod uniform_mixed;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_maps::CollectMap;
use kr_wire::ids::TopicId;

use super::ConsumerGroup;
use super::member::Partitions;
use crate::group::cluster_metadata::{ClusterMetadata, partition_count};
use crate::group::config::Assignor;

/// Member of a group, as input for an assignor. Members with the same subscription share its sets.
#[derive(Clone, Debug)]
pub(super) struct Subscriber {
    pub(super) id: Arc<str>,
    pub(super) instance_id: Option<String>,
    /// Existing topics that the member subscribes to.
    pub(super) topics: Arc<BTreeSet<TopicId>>,
    /// Names in the subscription that are no topic. In Kafka, they also make subscriptions different.
    pub(super) missing_topics: Arc<BTreeSet<String>>,
    /// Previous target assignment.
    pub(super) previous: Arc<Partitions>,
}

/// Partitions of each member, by member id. Members without partitions may be missing.
pub(super) type Targets = BTreeMap<Arc<str>, Partitions>;

impl ConsumerGroup {
    /// Returns the members as input for an assignor, ordered by id.
    pub(super) fn subscribers(&self, cluster: &ClusterMetadata) -> Vec<Subscriber> {
        let mut subscribers = Vec::with_capacity(self.members.len());
        for (subscription, ids) in self.protocol_state.index.subscriptions() {
            let topics =
                Arc::new(self.topic_ids(&subscription.names, subscription.regex.as_deref(), cluster));
            let missing = subscription.names.iter().filter(|name| cluster.topic(name).is_none());
            let missing_topics: Arc<BTreeSet<String>> = Arc::new(missing.cloned().collect());

            subscribers.extend(ids.keys().filter_map(|id| self.members.get(id)).map(|member| Subscriber {
                id: Arc::clone(&member.id),
                instance_id: member.metadata.instance_id.clone(),
                topics: Arc::clone(&topics),
                missing_topics: Arc::clone(&missing_topics),
                previous: self.target.get(&member.id).cloned().unwrap_or_default(),
            }));
        }
        subscribers.sort_by(|one, other| one.id.cmp(&other.id));
        subscribers
    }
}

/// Computes the target assignment.
pub(super) fn assign(assignor: Assignor, members: &[Subscriber], cluster: &ClusterMetadata) -> Targets {
    // Two `Arc`s of one set are equal without a look at its elements.
    let mut subscriptions: Vec<_> =
        members.iter().map(|member| (&member.topics, &member.missing_topics)).collect();
    subscriptions.dedup();
    let same_topics = subscriptions.len() <= 1;

    let topics: BTreeMap<TopicId, i32> = subscriptions
        .iter()
        .flat_map(|(topics, _)| topics.iter())
        .filter_map(|id| Some((*id, partition_count(cluster.topic_by_id(*id)?))))
        .collect_map();
    match assignor {
        Assignor::Range => range::assign(members, &topics),
        Assignor::Uniform if same_topics => uniform::assign(members, &topics),
        Assignor::Uniform => uniform_mixed::assign(&uniform::in_kafkas_order(members), &topics),
    }
}

#[cfg(test)]
mod tests;
