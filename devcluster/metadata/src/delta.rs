//! Difference between two published images, to which a broker reacts.
//!
//! It is calculated by comparing the images. Shared parts are skipped by comparing pointers, so the cost depends only
//! on the number of changes. Aborted transactions and loaded snapshots need no special treatment.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_wire::ids::{NodeId, PartitionId, TopicId};

use crate::image::{Image, Partition, ResourceType, Topic};

/// New or changed partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionDelta {
    /// Topic id.
    pub topic_id: TopicId,
    /// Topic name.
    pub topic: Arc<str>,
    /// Partition index.
    pub partition: PartitionId,
    /// Previous state. `None` for a new partition.
    pub before: Option<Arc<Partition>>,
    /// New state.
    pub after: Arc<Partition>,
}

/// Difference between two images.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Delta {
    /// Ids of new topics.
    pub created: Vec<TopicId>,
    /// Deleted topics with their last state. If a topic was deleted and created again, it is in both lists.
    pub deleted: Vec<Arc<Topic>>,
    /// New and changed partitions, ordered by topic id and index.
    pub partitions: Vec<PartitionDelta>,
    /// Brokers with new, changed or removed registrations.
    pub brokers: Vec<NodeId>,
    /// Controllers with changed registrations.
    pub controllers: Vec<NodeId>,
    /// Resources with changed dynamic configs, including those of deleted topics.
    pub configs: Vec<(ResourceType, String)>,
    /// True if a feature level changed.
    pub features: bool,
    /// True if client quotas changed.
    pub quotas: bool,
    /// True if ACLs changed.
    pub acls: bool,
    /// True if SCRAM credentials changed.
    pub scram: bool,
    /// True if delegation tokens changed.
    pub tokens: bool,
    /// True if producer ids were allocated.
    pub producer_ids: bool,
}

impl Delta {
    /// Compares two images.
    pub fn between(old: &Image, new: &Image) -> Self {
        let mut delta = Self::without_topics(old, new);
        if !old.shares_topics(new) {
            delta.compare_topics(old, new);
        }
        delta
    }

    /// Compares an image with an empty one. Lists only the partitions of topics whose names are selected, which takes
    /// much less time in a large cluster.
    pub fn initial(image: &Image, is_selected: impl Fn(&str) -> bool) -> Self {
        let mut delta = Self::without_topics(&Image::default(), image);
        for topic in image.topics() {
            delta.created.push(topic.id);
            if is_selected(&topic.name) {
                delta.compare_partitions(None, topic);
            }
        }
        delta
    }

    fn without_topics(old: &Image, new: &Image) -> Self {
        Self {
            brokers: changed_keys(old.broker_map(), new.broker_map()),
            controllers: changed_keys(old.controller_map(), new.controller_map()),
            configs: old.configs().difference(new.configs()),
            features: old.features() != new.features(),
            quotas: !same(old.quotas(), new.quotas()),
            acls: !same(old.acls(), new.acls()),
            scram: !same(old.scram(), new.scram()),
            tokens: !same(old.tokens(), new.tokens()),
            producer_ids: old.next_producer_id() != new.next_producer_id(),
            ..Self::default()
        }
    }

    /// Returns true if there is no difference.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    fn compare_topics(&mut self, old: &Image, new: &Image) {
        let old = old.topic_map();
        let new = new.topic_map();
        self.deleted.extend(old.iter().filter(|(id, _)| !new.contains_key(id)).map(|(_, t)| Arc::clone(t)));
        for (id, topic) in new {
            match old.get(id) {
                Some(before) if Arc::ptr_eq(before, topic) => {}
                Some(before) => self.compare_partitions(Some(before), topic),
                None => {
                    self.created.push(*id);
                    self.compare_partitions(None, topic);
                }
            }
        }
    }

    fn compare_partitions(&mut self, before: Option<&Topic>, topic: &Topic) {
        for (index, after) in &topic.partitions {
            let before = before.and_then(|t| t.partitions.get(index));
            if before.is_some_and(|b| Arc::ptr_eq(b, after) || b == after) {
                continue;
            }
            self.partitions.push(PartitionDelta {
                topic_id: topic.id,
                topic: Arc::clone(&topic.name),
                partition: *index,
                before: before.cloned(),
                after: Arc::clone(after),
            });
        }
    }
}

fn same<K: PartialEq, V: PartialEq>(old: &BTreeMap<K, V>, new: &BTreeMap<K, V>) -> bool {
    std::ptr::eq(old, new) || old == new
}

fn changed_keys<V: PartialEq>(old: &BTreeMap<NodeId, Arc<V>>, new: &BTreeMap<NodeId, Arc<V>>) -> Vec<NodeId> {
    if std::ptr::eq(old, new) {
        return Vec::new();
    }
    let gone = old.keys().filter(|id| !new.contains_key(id));
    let set = new
        .iter()
        .filter(|(id, value)| !old.get(id).is_some_and(|v| Arc::ptr_eq(v, value) || v == *value))
        .map(|(id, _)| id);
    gone.chain(set).copied().collect()
}
