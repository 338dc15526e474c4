//! View of the metadata image for the group coordinator: topics with their partitions and racks, and dynamic configs.
//!
//! The view shares the image with the broker. It adds only the names of the latest created and deleted topics, so that
//! a regular expression need not be matched against all topics again.

use std::sync::Arc;

use kr_maps::SharedMap;
use kr_metadata::image::{Image, Partition, ResourceType, Topic};
use kr_metadata::{Delta, PartitionDelta};
use kr_wire::ids::{NodeId, TopicId};

/// Maximum number of names of created and deleted topics that are kept.
pub(crate) const MAX_CHANGED_NAMES: usize = 2_000;

/// Metadata image at one version, as the group coordinators of one broker read it.
#[derive(Clone, Debug, Default)]
pub struct ClusterMetadata {
    version: i64,
    image: Image,
    /// Id of the broker, as the name of its config resource.
    broker: String,
    /// Names of created and deleted topics, each after the version of its change.
    changed_names: SharedMap<(i64, Arc<str>), ()>,
    /// `changed_names` has all changes after this version.
    complete_after: i64,
}

impl ClusterMetadata {
    /// Creates the view of an empty image for a broker.
    pub fn new(broker: NodeId) -> Self {
        Self { broker: broker.to_string(), ..Self::default() }
    }

    /// Returns true if a change concerns groups. They do not depend on leaders and ISRs.
    pub fn is_affected_by(delta: &Delta) -> bool {
        let has_new_replicas = |change: &PartitionDelta| {
            change.before.as_ref().is_none_or(|before| before.replicas != change.after.replicas)
        };
        !delta.created.is_empty()
            || !delta.deleted.is_empty()
            || !delta.acls.is_empty()
            || !delta.brokers.is_empty()
            || delta
                .configs
                .iter()
                .any(|(kind, _)| matches!(kind, ResourceType::Group | ResourceType::Broker))
            || delta.partitions.iter().any(has_new_replicas)
    }

    /// Returns the view of a later image. `version` must increase, and `delta` must have all topics that were created
    /// or deleted since this view, unless it is the first one.
    #[must_use]
    pub fn updated(&self, version: i64, image: &Image, delta: &Delta) -> Self {
        let mut next = Self { version, image: image.clone(), ..self.clone() };
        let is_first = self.version == 0;
        if is_first || delta.created.len() + delta.deleted.len() > MAX_CHANGED_NAMES {
            return Self { changed_names: SharedMap::default(), complete_after: version, ..next };
        }

        let created = delta.created.iter().filter_map(|id| image.topic(*id));
        for topic in created.chain(delta.deleted.iter().map(Arc::as_ref)) {
            next.changed_names.insert((version, Arc::clone(&topic.name)), ());
        }
        while next.changed_names.len() > MAX_CHANGED_NAMES {
            let Some(oldest) = next.changed_names.keys().next().cloned() else { break };
            next.changed_names.remove(&oldest);
            next.complete_after = oldest.0;
        }
        next
    }

    /// Returns the version of the latest change that concerns groups.
    pub fn version(&self) -> i64 {
        self.version
    }

    /// Returns a topic by name.
    pub(crate) fn topic(&self, name: &str) -> Option<&Topic> {
        self.image.topic_by_name(name)
    }

    /// Returns a topic by id.
    pub(crate) fn topic_by_id(&self, id: TopicId) -> Option<&Topic> {
        self.image.topic(id)
    }

    /// Returns the names of all topics.
    pub(crate) fn topic_names(&self) -> impl Iterator<Item = &Arc<str>> {
        self.image.topics().map(|topic| &topic.name)
    }

    /// Returns the names of the topics that were created or deleted after a version, or `None` if that is too long ago.
    pub(crate) fn names_changed_after(&self, version: i64) -> Option<Vec<Arc<str>>> {
        if version < self.complete_after {
            return None;
        }
        let first = (version + 1, Arc::from(""));
        Some(self.changed_names.iter_from(&first).map(|((_, name), ())| Arc::clone(name)).collect())
    }

    /// Returns the racks of the replicas of a partition. Brokers without a rack are omitted.
    pub(crate) fn racks<'a>(&'a self, partition: &'a Partition) -> impl Iterator<Item = &'a str> {
        partition.replicas.iter().filter_map(|id| self.image.broker(*id)?.rack.as_deref())
    }

    /// Returns a config that a group sets for itself.
    pub(crate) fn group_config(&self, group: &str, key: &str) -> Option<&str> {
        self.image.configs().get(ResourceType::Group, group, key)
    }

    /// Returns a dynamic config of this broker, or else the default for all brokers.
    pub(crate) fn broker_config(&self, key: &str) -> Option<&str> {
        let config = |broker: &str| self.image.configs().get(ResourceType::Broker, broker, key);
        config(&self.broker).or_else(|| config(""))
    }
}

/// Returns the number of partitions of a topic.
pub(crate) fn partition_count(topic: &Topic) -> i32 {
    i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX)
}

#[cfg(test)]
mod builder {
    use kr_wire::ids::PartitionId;
    use kr_wire::metadata_records::{ConfigRecord, MetadataRecord, PartitionRecord, TopicRecord};

    use super::*;

    impl ClusterMetadata {
        /// Returns the next version, after these records.
        pub(crate) fn with_records(&self, records: impl IntoIterator<Item = MetadataRecord>) -> Self {
            let mut image = self.image.clone();
            for record in records {
                image.apply(&record).expect("the record fits the image");
            }
            self.updated(self.version + 1, &image, &Delta::between(&self.image, &image))
        }

        /// Returns a version with only these topics, each with its id and number of partitions.
        pub(crate) fn with_topics<N: Into<String>>(
            &self,
            version: i64,
            topics: impl IntoIterator<Item = (N, TopicId, usize)>,
        ) -> Self {
            let mut records = Vec::new();
            for (name, topic_id, partitions) in topics {
                records.push(MetadataRecord::Topic(TopicRecord { name: name.into(), topic_id }));
                for partition_id in (0..).take(partitions).map(PartitionId) {
                    let partition = PartitionRecord { topic_id, partition_id, ..PartitionRecord::default() };
                    records.push(MetadataRecord::Partition(partition));
                }
            }
            let image = Self::default().with_records(records).image;
            self.updated(version, &image, &Delta::between(&self.image, &image))
        }

        /// Returns the same version with further configs of a resource.
        pub(crate) fn with_configs(&self, kind: ResourceType, name: &str, configs: &[(&str, &str)]) -> Self {
            let records = configs.iter().map(|(key, value)| {
                MetadataRecord::Config(ConfigRecord {
                    resource_type: kind.to_wire(),
                    resource_name: name.to_owned(),
                    name: (*key).to_owned(),
                    value: Some((*value).to_owned()),
                })
            });
            Self { version: self.version, ..self.with_records(records) }
        }
    }
}
