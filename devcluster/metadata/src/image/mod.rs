//! Metadata image: the result of all records up to an offset.
//!
//! Images are cheap to clone, because they share all parts. A change copies only a few entries of the topics, partitions,
//! configs and security metadata. An image does not know its offset. Records are applied without further validation.

mod brokers;
mod configs;
mod error;
mod records;
mod security;
mod topics;

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_kafka::features;
use kr_maps::SharedMap;
use kr_wire::ids::{NodeId, PartitionId, ProducerId, TopicId, Uuid};
use kr_wire::metadata_records::{
    AccessControlEntryRecord, DelegationTokenRecord, FeatureLevelRecord, MetadataRecord,
    UserScramCredentialRecord,
};

pub use brokers::{Broker, ControllerNode};
pub use configs::{Configs, ResourceType};
pub use error::ReplayError;
pub use security::QuotaKey;
pub(crate) use security::{AclTexts, quota_key};
pub(crate) use topics::merge;
pub use topics::{Partition, Topic};

/// Complete metadata of the cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Image {
    features: Arc<BTreeMap<String, i16>>,
    registrations: brokers::Registrations,
    topics: topics::Topics,
    configs: Configs,
    security: security::Security,
    next_producer_id: Option<ProducerId>,
    /// Image before the open metadata transaction.
    before: Option<Arc<Image>>,
}

impl Image {
    /// Creates the image of an empty log.
    pub fn new() -> Self {
        Self::default()
    }

    /// Applies a record.
    ///
    /// # Errors
    /// The record contradicts the image. The image is then unchanged.
    pub fn apply(&mut self, record: &MetadataRecord) -> Result<(), ReplayError> {
        use MetadataRecord as R;
        match record {
            R::RegisterBroker(r) => self.registrations.register_broker(r),
            R::UnregisterBroker(r) => self.registrations.unregister_broker(r.broker_id, r.broker_epoch)?,
            R::FenceBroker(r) => self.registrations.set_fenced(r.id, r.epoch, true)?,
            R::UnfenceBroker(r) => self.registrations.set_fenced(r.id, r.epoch, false)?,
            R::BrokerRegistrationChange(r) => self.registrations.change_broker(r)?,
            R::RegisterController(r) => self.registrations.register_controller(r),
            R::UnregisterController(r) => self.registrations.unregister_controller(r.controller_id)?,
            R::Topic(r) => self.topics.create(&r.name, r.topic_id)?,
            R::RemoveTopic(r) => {
                let topic = self.topics.remove(r.topic_id)?;
                self.configs.remove_topic(&topic.name);
            }
            R::Partition(r) => self.topics.put(r)?,
            R::PartitionChange(r) => self.topics.change(r)?,
            R::ClearElr(r) => self.topics.clear_elr(&r.topic_name)?,
            R::Config(r) => self.configs.replay(r),
            R::FeatureLevel(r) => self.set_feature(r),
            R::ProducerIds(r) => self.next_producer_id = Some(r.next_producer_id),
            R::AccessControlEntry(r) => self.security.add_acl(r),
            R::RemoveAccessControlEntry(r) => self.security.remove_acl(r.id)?,
            R::UserScramCredential(r) => self.security.set_scram(r),
            R::RemoveUserScramCredential(r) => self.security.remove_scram(r)?,
            R::DelegationToken(r) => self.security.set_token(r),
            R::RemoveDelegationToken(r) => self.security.remove_token(&r.token_id)?,
            R::ClientQuota(r) => self.security.set_quota(r),
            R::NoOp(_) | R::ZkMigrationState(_) => {}
            R::BeginTransaction(_) | R::EndTransaction(_) | R::AbortTransaction(_) => {
                self.transaction(record)?;
            }
        }
        Ok(())
    }

    fn set_feature(&mut self, record: &FeatureLevelRecord) {
        let features = Arc::make_mut(&mut self.features);
        if record.feature_level == 0 {
            features.remove(&record.name);
        } else {
            features.insert(record.name.clone(), record.feature_level);
        }
    }

    fn transaction(&mut self, record: &MetadataRecord) -> Result<(), ReplayError> {
        let out_of_place = |open| ReplayError::Transaction { record: record.name(), open };
        match (record, self.before.take()) {
            (MetadataRecord::BeginTransaction(_), None) => self.before = Some(Arc::new(self.clone())),
            (MetadataRecord::BeginTransaction(_), open) => {
                self.before = open;
                return Err(out_of_place(true));
            }
            (_, None) => return Err(out_of_place(false)),
            (MetadataRecord::AbortTransaction(_), Some(before)) => *self = Arc::unwrap_or_clone(before),
            (_, Some(_)) => {}
        }
        Ok(())
    }

    /// Returns true if a metadata transaction is open. Its changes must not be published (KIP-868).
    pub fn in_transaction(&self) -> bool {
        self.before.is_some()
    }

    pub(crate) fn before_transaction(&self) -> Option<&Self> {
        self.before.as_deref()
    }

    /// Returns the level of `metadata.version`, or `None` if the log is empty.
    pub fn metadata_version(&self) -> Option<i16> {
        self.features.get(features::METADATA_VERSION).copied()
    }

    /// Returns the finalized level of a feature. 0 means disabled.
    pub fn feature_level(&self, name: &str) -> i16 {
        self.features.get(name).copied().unwrap_or(0)
    }

    /// Returns all finalized features, including `metadata.version`.
    pub fn features(&self) -> &BTreeMap<String, i16> {
        &self.features
    }

    /// Returns true if eligible leader replicas are enabled (KIP-966).
    pub fn elr_enabled(&self) -> bool {
        self.feature_level(features::ELR_VERSION) > 0
    }

    /// Returns the registration of a broker.
    pub fn broker(&self, id: NodeId) -> Option<&Broker> {
        self.registrations.brokers.get(&id).map(Arc::as_ref)
    }

    /// Returns all registered brokers, ordered by id.
    pub fn brokers(&self) -> impl Iterator<Item = &Broker> {
        self.registrations.brokers.values().map(Arc::as_ref)
    }

    /// Returns the registration of a controller.
    pub fn controller(&self, id: NodeId) -> Option<&ControllerNode> {
        self.registrations.controllers.get(&id).map(Arc::as_ref)
    }

    /// Returns all registered controllers, ordered by id.
    pub fn controllers(&self) -> impl Iterator<Item = &ControllerNode> {
        self.registrations.controllers.values().map(Arc::as_ref)
    }

    /// Returns a topic by id.
    pub fn topic(&self, id: TopicId) -> Option<&Topic> {
        self.topics.get(id).map(Arc::as_ref)
    }

    /// Returns a topic by name.
    pub fn topic_by_name(&self, name: &str) -> Option<&Topic> {
        self.topic(self.topics.id(name)?)
    }

    /// Returns all topics, ordered by id.
    pub fn topics(&self) -> impl Iterator<Item = &Topic> {
        self.topics.by_id().values().map(Arc::as_ref)
    }

    /// Returns all topics, ordered by name.
    pub fn topics_by_name(&self) -> impl Iterator<Item = &Topic> {
        self.topics_from_name("")
    }

    /// Returns the topics whose names are equal to or greater than `name`, ordered by name.
    pub fn topics_from_name<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Topic> {
        self.topics.by_name().iter_from(name).filter_map(|(_, id)| self.topic(*id))
    }

    /// Returns the name of a topic that has the same `topic_name::collision_key` as this name.
    pub(crate) fn colliding_topic(&self, name: &str, ignore_case: bool) -> Option<Arc<str>> {
        self.topics.colliding(name, ignore_case)
    }

    /// Returns the number of topics.
    pub fn topic_count(&self) -> usize {
        self.topics.by_id().len()
    }

    /// Returns a partition by topic id.
    pub fn partition(&self, topic: TopicId, partition: PartitionId) -> Option<&Partition> {
        self.topic(topic)?.partitions.get(&partition).map(Arc::as_ref)
    }

    /// Returns a partition by topic name.
    pub fn partition_by_name(&self, topic: &str, partition: PartitionId) -> Option<&Partition> {
        self.topic_by_name(topic)?.partitions.get(&partition).map(Arc::as_ref)
    }

    /// Returns the dynamic configs.
    pub fn configs(&self) -> &Configs {
        &self.configs
    }

    /// Returns the first producer id that is not allocated yet.
    pub fn next_producer_id(&self) -> ProducerId {
        self.next_producer_id.unwrap_or(ProducerId(0))
    }

    /// Returns the ACLs, ordered by id.
    pub fn acls(&self) -> &SharedMap<Uuid, AccessControlEntryRecord> {
        &self.security.acls
    }

    /// Returns a list, ordered by id, that contains all ACLs with these texts, and usually few others.
    pub(crate) fn acl_candidates(&self, texts: AclTexts<'_>) -> Vec<&AccessControlEntryRecord> {
        self.security.acl_candidates(texts)
    }

    /// Returns the SCRAM credentials by mechanism and user.
    pub fn scram(&self) -> &SharedMap<(i8, String), UserScramCredentialRecord> {
        &self.security.scram
    }

    /// Returns the delegation tokens, ordered by id.
    pub fn tokens(&self) -> &SharedMap<String, DelegationTokenRecord> {
        &self.security.tokens
    }

    /// Returns the client quotas by entity and key.
    pub fn quotas(&self) -> &SharedMap<QuotaKey, BTreeMap<String, f64>> {
        &self.security.quotas
    }
}
