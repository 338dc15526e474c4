//! Difference between two published images, to which a broker reacts.
//!
//! The records between them name the entries that may have changed, and only those are compared.
//! An aborted transaction therefore needs no special treatment. After a snapshot, the whole images are compared.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_maps::SharedMap;
use kr_wire::ids::{NodeId, PartitionId, TopicId, Uuid};
use kr_wire::metadata_records::MetadataRecord;

use crate::image::{Image, Partition, QuotaKey, ResourceType, Topic, quota_key};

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
    /// Entities with new, changed or removed client quotas.
    pub quotas: BTreeSet<QuotaKey>,
    /// Ids of new and removed ACLs.
    pub acls: BTreeSet<Uuid>,
    /// Mechanisms and users of new, changed or removed SCRAM credentials.
    pub scram: BTreeSet<(i8, String)>,
    /// Ids of new, changed or removed delegation tokens.
    pub tokens: BTreeSet<String>,
    /// True if producer ids were allocated.
    pub producer_ids: bool,
}

/// Parts of an image that records have named. The small parts are always compared, and not listed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Touched {
    /// True if any part may have changed.
    is_everything: bool,
    /// Topics that were created, removed, or changed as a whole.
    topics: BTreeSet<TopicId>,
    /// Partitions in the order of their records, possibly repeated.
    partitions: Vec<(TopicId, PartitionId)>,
    configs: BTreeSet<(ResourceType, String)>,
    quotas: Vec<QuotaKey>,
    acls: Vec<Uuid>,
    scram: Vec<(i8, String)>,
    tokens: Vec<String>,
}

impl Touched {
    /// Returns the parts that a snapshot replaces.
    pub(crate) fn everything() -> Self {
        Self { is_everything: true, ..Self::default() }
    }

    /// Adds the parts that a record changes when it is applied to this image.
    pub(crate) fn add(&mut self, record: &MetadataRecord, image: &Image) {
        use MetadataRecord as R;
        match record {
            R::Topic(r) => self.topics.extend([r.topic_id]),
            R::RemoveTopic(r) => {
                self.topics.insert(r.topic_id);
                let name = image.topic(r.topic_id).map(|topic| topic.name.to_string());
                self.configs.extend(name.map(|name| (ResourceType::Topic, name)));
            }
            R::Partition(r) => self.partitions.push((r.topic_id, r.partition_id)),
            R::PartitionChange(r) => self.partitions.push((r.topic_id, r.partition_id)),
            R::ClearElr(r) if r.topic_name.is_empty() => self.is_everything = true,
            R::ClearElr(r) => self.topics.extend(image.topic_by_name(&r.topic_name).map(|topic| topic.id)),
            R::Config(r) => {
                let kind = ResourceType::from_wire(r.resource_type);
                self.configs.extend(kind.map(|kind| (kind, r.resource_name.clone())));
            }
            R::ClientQuota(r) => self.quotas.push(quota_key(r)),
            R::AccessControlEntry(r) => self.acls.push(r.id),
            R::RemoveAccessControlEntry(r) => self.acls.push(r.id),
            R::UserScramCredential(r) => self.scram.push((r.mechanism, r.name.clone())),
            R::RemoveUserScramCredential(r) => self.scram.push((r.mechanism, r.name.clone())),
            R::DelegationToken(r) => self.tokens.push(r.token_id.clone()),
            R::RemoveDelegationToken(r) => self.tokens.push(r.token_id.clone()),
            _ => {}
        }
    }
}

impl Delta {
    /// Compares two whole images.
    pub fn between(old: &Image, new: &Image) -> Self {
        let mut delta = Self::of_small_parts(old, new);
        delta.compare_all_configs(old, new);
        delta.compare_all_security(old, new);
        let ids: BTreeSet<TopicId> = old.topic_map().keys().chain(new.topic_map().keys()).copied().collect();
        ids.into_iter().for_each(|id| delta.compare_topic(old, new, id));
        delta
    }

    /// Like [`Delta::between`], for images that differ only in the parts that records have touched.
    pub(crate) fn from_touched(old: &Image, new: &Image, mut touched: Touched) -> Self {
        if touched.is_everything {
            return Self::between(old, new);
        }
        let mut delta = Self::of_small_parts(old, new);
        delta.quotas = changed_among(&touched.quotas, old.quotas(), new.quotas());
        delta.acls = changed_among(&touched.acls, old.acls(), new.acls());
        delta.scram = changed_among(&touched.scram, old.scram(), new.scram());
        delta.tokens = changed_among(&touched.tokens, old.tokens(), new.tokens());

        touched.configs.retain(|(kind, name)| old.configs().differs(new.configs(), *kind, name));
        delta.configs.extend(touched.configs);
        touched.topics.iter().for_each(|id| delta.compare_topic(old, new, *id));

        touched.partitions.retain(|(id, _)| !touched.topics.contains(id));
        touched.partitions.sort_unstable();
        touched.partitions.dedup();
        for (id, index) in touched.partitions {
            if let Some(topic) = new.topic(id)
                && let Some(after) = topic.partitions.get(&index)
            {
                delta.compare_partition(old.topic(id), topic, index, after);
            }
        }
        delta.partitions.sort_by_key(|change| (change.topic_id, change.partition));
        delta
    }

    /// Compares an image with an empty one. Lists only the partitions of topics whose names are selected, which takes
    /// much less time in a large cluster.
    pub fn initial(image: &Image, is_selected: impl Fn(&str) -> bool) -> Self {
        let mut delta = Self::of_small_parts(&Image::default(), image);
        delta.compare_all_configs(&Image::default(), image);
        delta.compare_all_security(&Image::default(), image);
        for topic in image.topics() {
            delta.created.push(topic.id);
            if is_selected(&topic.name) {
                delta.compare_partitions(None, topic);
            }
        }
        delta
    }

    /// Compares everything except topics, configs and security metadata.
    fn of_small_parts(old: &Image, new: &Image) -> Self {
        Self {
            brokers: changed_keys(old.broker_map(), new.broker_map()),
            controllers: changed_keys(old.controller_map(), new.controller_map()),
            features: old.features() != new.features(),
            producer_ids: old.next_producer_id() != new.next_producer_id(),
            ..Self::default()
        }
    }

    /// Returns true if there is no difference.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    fn compare_all_configs(&mut self, old: &Image, new: &Image) {
        let (old, new) = (old.configs(), new.configs());
        let resources: BTreeSet<_> = old.resources().chain(new.resources()).collect();
        let changed = resources.into_iter().filter(|(kind, name)| old.differs(new, *kind, name));
        self.configs.extend(changed.map(|(kind, name)| (kind, name.to_owned())));
    }

    fn compare_all_security(&mut self, old: &Image, new: &Image) {
        self.quotas = all_changed(old.quotas(), new.quotas());
        self.acls = all_changed(old.acls(), new.acls());
        self.scram = all_changed(old.scram(), new.scram());
        self.tokens = all_changed(old.tokens(), new.tokens());
    }

    fn compare_topic(&mut self, old: &Image, new: &Image, id: TopicId) {
        match (old.topic_map().get(&id), new.topic_map().get(&id)) {
            (Some(before), Some(after)) if Arc::ptr_eq(before, after) => {}
            (Some(before), Some(after)) => self.compare_partitions(Some(before), after),
            (Some(before), None) => self.deleted.push(Arc::clone(before)),
            (None, Some(after)) => {
                self.created.push(id);
                self.compare_partitions(None, after);
            }
            (None, None) => {}
        }
    }

    fn compare_partitions(&mut self, before: Option<&Topic>, topic: &Topic) {
        for (index, after) in &topic.partitions {
            self.compare_partition(before, topic, *index, after);
        }
    }

    fn compare_partition(
        &mut self,
        before: Option<&Topic>,
        topic: &Topic,
        index: PartitionId,
        after: &Arc<Partition>,
    ) {
        let before = before.and_then(|topic| topic.partitions.get(&index));
        if before.is_some_and(|before| Arc::ptr_eq(before, after) || before == after) {
            return;
        }
        self.partitions.push(PartitionDelta {
            topic_id: topic.id,
            topic: Arc::clone(&topic.name),
            partition: index,
            before: before.cloned(),
            after: Arc::clone(after),
        });
    }
}

/// Returns those of the keys whose values differ.
fn changed_among<'a, K: Ord + Clone + 'a, V: Clone + PartialEq>(
    keys: impl IntoIterator<Item = &'a K>,
    old: &SharedMap<K, V>,
    new: &SharedMap<K, V>,
) -> BTreeSet<K> {
    let mut changed = BTreeSet::new();
    changed.extend(keys.into_iter().filter(|key| old.get(*key) != new.get(*key)).cloned());
    changed
}

fn all_changed<K: Ord + Clone, V: Clone + PartialEq>(
    old: &SharedMap<K, V>,
    new: &SharedMap<K, V>,
) -> BTreeSet<K> {
    changed_among(old.keys().chain(new.keys()), old, new)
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
