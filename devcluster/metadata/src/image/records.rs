//! Conversion of an image to the records of a snapshot.
//!
//! Fields that the `metadata.version` of the image does not support are omitted, as in Kafka's `ImageWriter`.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_kafka::features::{self, gate};
use kr_maps::SharedMap;
use kr_wire::ids::{BrokerEpoch, NodeId, TopicId};
use kr_wire::metadata_records::{
    FeatureLevelRecord, LeaderRecoveryState, MetadataRecord, PartitionRecord, ProducerIdsRecord, TopicRecord,
};

use super::{Broker, ControllerNode, Image, Partition, Topic};

/// Returns the value of a nullable field, which is null if the list is empty.
fn nullable(nodes: &[NodeId]) -> Option<Vec<NodeId>> {
    (!nodes.is_empty()).then(|| nodes.to_vec())
}

impl Partition {
    /// Returns the record that restores this partition, for this `metadata.version`.
    pub fn to_record(&self, topic: &Topic, index: i32, metadata_version: i16) -> PartitionRecord {
        let has_elr = metadata_version >= gate::ELR;
        let recovering = self.recovering && metadata_version >= gate::LEADER_RECOVERY;
        PartitionRecord {
            partition_id: index.into(),
            topic_id: topic.id,
            replicas: self.replicas.to_vec(),
            isr: self.isr.to_vec(),
            removing_replicas: self.removing.to_vec(),
            adding_replicas: self.adding.to_vec(),
            leader: self.leader,
            leader_recovery_state: if recovering {
                LeaderRecoveryState::Recovering
            } else {
                LeaderRecoveryState::Recovered
            },
            leader_epoch: self.leader_epoch,
            partition_epoch: self.partition_epoch,
            directories: if metadata_version >= gate::DIRECTORIES {
                self.directories.to_vec()
            } else {
                Vec::new()
            },
            eligible_leader_replicas: if has_elr { nullable(&self.elr) } else { None },
            last_known_elr: if has_elr { nullable(&self.last_known_elr) } else { None },
        }
    }
}

impl Image {
    /// Returns the records of a snapshot, in this order: features, brokers, controllers, topics with their partitions,
    /// configs, quotas, producer ids, ACLs, SCRAM credentials, delegation tokens.
    ///
    /// Changes of an open metadata transaction are not included.
    pub fn records(&self) -> Vec<MetadataRecord> {
        if let Some(before_transaction) = &self.before {
            return before_transaction.records();
        }

        let version = self.metadata_version().unwrap_or(features::MIN_METADATA_VERSION);
        let topics_and_partitions: usize = self.topics().map(|topic| topic.partitions.len() + 1).sum();
        let mut out = Vec::with_capacity(topics_and_partitions + 64);
        self.feature_records(&mut out);

        for broker in self.brokers() {
            let mut record = broker.to_record();
            if version < gate::DIRECTORIES {
                record.log_dirs.clear();
            }
            record.in_controlled_shutdown &= version >= gate::CONTROLLED_SHUTDOWN;
            out.push(record.into());
        }
        if version >= gate::CONTROLLER_REGISTRATION {
            out.extend(self.controllers().map(|c| c.to_record().into()));
        }

        for topic in self.topics() {
            out.push(TopicRecord { name: topic.name.to_string(), topic_id: topic.id }.into());
            out.extend(topic.partitions.iter().map(|(i, p)| p.to_record(topic, i.0, version).into()));
        }

        out.extend(self.configs.records().map(MetadataRecord::from));
        out.extend(self.security.quota_records().map(MetadataRecord::from));
        if let Some(next_producer_id) = self.next_producer_id {
            let record =
                ProducerIdsRecord { broker_id: NodeId(-1), broker_epoch: BrokerEpoch(-1), next_producer_id };
            out.push(record.into());
        }
        out.extend(self.acls().values().cloned().map(MetadataRecord::from));
        if version >= gate::SCRAM {
            out.extend(self.scram().values().cloned().map(MetadataRecord::from));
        }
        if version >= gate::DELEGATION_TOKENS {
            out.extend(self.tokens().values().cloned().map(MetadataRecord::from));
        }
        out
    }

    fn feature_records(&self, out: &mut Vec<MetadataRecord>) {
        let level = |(name, level): (&String, &i16)| {
            FeatureLevelRecord { name: name.clone(), feature_level: *level }.into()
        };
        let is_version = |pair: &(&String, &i16)| pair.0 == features::METADATA_VERSION;
        out.extend(self.features.iter().filter(is_version).map(level));
        out.extend(self.features.iter().filter(|pair| !is_version(pair)).map(level));
    }

    pub(crate) fn topic_map(&self) -> &SharedMap<TopicId, Arc<Topic>> {
        self.topics.by_id()
    }

    pub(crate) fn broker_map(&self) -> &BTreeMap<NodeId, Arc<Broker>> {
        &self.registrations.brokers
    }

    pub(crate) fn controller_map(&self) -> &BTreeMap<NodeId, Arc<ControllerNode>> {
        &self.registrations.controllers
    }
}
