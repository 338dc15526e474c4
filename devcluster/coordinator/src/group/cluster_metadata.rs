//! Cluster metadata that the group coordinator needs: topics with their partitions and racks, and configs of groups.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_maps::CollectMap;
use kr_wire::ids::TopicId;

use crate::group::config::GroupSettings;

/// Topic that groups can subscribe to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicMetadata {
    /// Topic name.
    pub name: Arc<str>,
    /// Topic id.
    pub id: TopicId,
    /// Racks of the replicas of each partition, by partition index. Brokers without a rack are omitted.
    pub racks: Vec<Vec<String>>,
}

impl TopicMetadata {
    /// Returns the number of partitions.
    pub fn partition_count(&self) -> i32 {
        i32::try_from(self.racks.len()).unwrap_or(i32::MAX)
    }
}

/// Topics and group configs at one version of the cluster metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterMetadata {
    version: i64,
    by_name: BTreeMap<Arc<str>, TopicMetadata>,
    names: BTreeMap<TopicId, Arc<str>>,
    settings: GroupSettings,
}

impl ClusterMetadata {
    /// Creates the metadata. Different contents must have different versions.
    pub fn new(
        version: i64,
        topics: impl IntoIterator<Item = TopicMetadata>,
        settings: GroupSettings,
    ) -> Self {
        let by_name = topics.into_iter().map(|topic| (Arc::clone(&topic.name), topic)).collect_map();
        let names = by_name.values().map(|topic| (topic.id, Arc::clone(&topic.name))).collect_map();
        Self { version, by_name, names, settings }
    }

    /// Returns the version passed to [`new`](Self::new).
    pub fn version(&self) -> i64 {
        self.version
    }

    /// Returns a topic by name.
    pub(crate) fn topic(&self, name: &str) -> Option<&TopicMetadata> {
        self.by_name.get(name)
    }

    /// Returns a topic by id.
    pub(crate) fn topic_by_id(&self, id: TopicId) -> Option<&TopicMetadata> {
        self.topic(self.names.get(&id)?)
    }

    /// Returns the names of all topics in ascending order.
    pub(crate) fn topic_names(&self) -> impl Iterator<Item = &str> {
        self.by_name.keys().map(|name| &**name)
    }

    /// Returns the dynamic configs, which take precedence over the broker's static configs.
    pub(crate) fn settings(&self) -> &GroupSettings {
        &self.settings
    }
}
