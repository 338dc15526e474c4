//! Partitions of a share group by the progress of their state. Kafka: `ShareGroupStatePartitionMetadataInfo`.

use std::collections::{BTreeMap, BTreeSet};

use kr_maps::CollectMap;
use kr_metadata::image::Topic;
use kr_wire::group_records::{ShareGroupStatePartitionMetadataValue, SharePartitions, ShareTopic};
use kr_wire::ids::{PartitionId, TopicId};

use crate::group::cluster_metadata::{ClusterMetadata, partition_count};

/// Partitions and name of a topic.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct NamedPartitions {
    pub(crate) name: String,
    pub(crate) partitions: BTreeSet<PartitionId>,
}

/// Partitions by topic id.
pub(super) type Topics = BTreeMap<TopicId, NamedPartitions>;

/// Partitions with state at the share coordinators, or whose state is being created or deleted.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct StatePartitions {
    pub(crate) initializing: Topics,
    pub(crate) initialized: Topics,
    /// Names of the topics whose state is being deleted.
    pub(crate) deleting: BTreeMap<TopicId, String>,
}

impl StatePartitions {
    /// Returns the names of all topics. They may repeat.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        let with_state = self.initializing.values().chain(self.initialized.values()).map(|topic| &topic.name);
        with_state.chain(self.deleting.values()).map(String::as_str)
    }

    /// Returns the partitions of a topic that have no state and for which none is being created.
    pub(super) fn missing(&self, topic: &Topic) -> BTreeSet<PartitionId> {
        let knows = |topics: &Topics, at: &PartitionId| {
            topics.get(&topic.id).is_some_and(|known| known.partitions.contains(at))
        };
        let all = (0..partition_count(topic)).map(PartitionId);
        all.filter(|at| !knows(&self.initializing, at) && !knows(&self.initialized, at)).collect()
    }

    /// Adds partitions whose state is being created.
    pub(crate) fn initialize(&mut self, topic: TopicId, name: &str, partitions: BTreeSet<PartitionId>) {
        if !partitions.is_empty() {
            self.deleting.remove(&topic);
            add(&mut self.initializing, topic, name, partitions);
        }
    }

    /// Marks partitions as initialized.
    pub(crate) fn initialized(&mut self, topic: TopicId, partitions: &BTreeSet<PartitionId>) {
        if let Some(name) = self.no_longer_initializing(topic, partitions) {
            add(&mut self.initialized, topic, &name, partitions.clone());
        }
    }

    /// Removes partitions whose state is no longer being created. Returns the name of the topic.
    pub(crate) fn no_longer_initializing(
        &mut self,
        topic: TopicId,
        partitions: &BTreeSet<PartitionId>,
    ) -> Option<String> {
        let known = self.initializing.get_mut(&topic)?;
        known.partitions.retain(|at| !partitions.contains(at));
        let name = known.name.clone();
        if known.partitions.is_empty() {
            self.initializing.remove(&topic);
        }
        Some(name)
    }

    /// Marks a topic whose state is being deleted.
    pub(crate) fn delete(&mut self, topic: TopicId) {
        let initializing = self.initializing.remove(&topic);
        if let Some(known) = self.initialized.remove(&topic).or(initializing) {
            self.deleting.insert(topic, known.name);
        }
    }

    /// Removes deleted topics. The share coordinators delete their state on their own.
    pub(super) fn forget_deleted_topics(&mut self, cluster: &ClusterMetadata) {
        let exists = |topic: &TopicId| cluster.topic_by_id(*topic).is_some();
        self.initializing.retain(|topic, _| exists(topic));
        self.initialized.retain(|topic, _| exists(topic));
        self.deleting.retain(|topic, _| exists(topic));
    }

    /// Creates the value from a record.
    pub(super) fn restore(value: &ShareGroupStatePartitionMetadataValue) -> Self {
        let topic = |topic: &SharePartitions| {
            let partitions = topic.partitions.iter().copied().collect();
            (topic.topic_id, NamedPartitions { name: topic.topic_name.clone(), partitions })
        };
        let deleting = value.deleting_topics.iter();
        Self {
            initializing: value.initializing_topics.iter().map(topic).collect_map(),
            initialized: value.initialized_topics.iter().map(topic).collect_map(),
            deleting: deleting.map(|topic| (topic.topic_id, topic.topic_name.clone())).collect_map(),
        }
    }

    /// Creates the record.
    pub(super) fn record(&self) -> ShareGroupStatePartitionMetadataValue {
        let topic = |(id, topic): (&TopicId, &NamedPartitions)| SharePartitions {
            topic_id: *id,
            topic_name: topic.name.clone(),
            partitions: topic.partitions.iter().copied().collect(),
        };
        let deleting =
            |(id, name): (&TopicId, &String)| ShareTopic { topic_id: *id, topic_name: name.clone() };
        ShareGroupStatePartitionMetadataValue {
            initializing_topics: self.initializing.iter().map(topic).collect(),
            initialized_topics: self.initialized.iter().map(topic).collect(),
            deleting_topics: self.deleting.iter().map(deleting).collect(),
        }
    }
}

fn add(topics: &mut Topics, topic: TopicId, name: &str, partitions: BTreeSet<PartitionId>) {
    let known = topics.entry(topic).or_default();
    name.clone_into(&mut known.name);
    known.partitions.extend(partitions);
}
