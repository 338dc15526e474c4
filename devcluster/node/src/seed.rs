//! Initial metadata of a new cluster: topics, configurations, users, ACLs and quotas, without data.
//!
//! It is read from a metadata snapshot. The broker registrations in the snapshot only provide the ids and racks.
//!
//! Each node starts with a snapshot of this metadata, as after a restart. Writing 100,000 partitions through the quorum
//! would take several times as long.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use kr_metadata::snapshot::{self, SnapshotError};
use kr_raft::SnapshotId;
use kr_wire::ids::{LeaderEpoch, Offset};
use kr_wire::metadata_records::MetadataRecord;

/// Initial metadata of a cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Seed {
    /// Ids of the brokers with their racks.
    pub brokers: BTreeMap<i32, Option<String>>,
    /// Records of the first metadata snapshot.
    pub records: Vec<MetadataRecord>,
}

/// Epoch of the first metadata snapshot, as if the first leader of the quorum had written the records.
const FIRST_EPOCH: LeaderEpoch = LeaderEpoch(1);

impl Seed {
    /// Reads a snapshot, for example one written by `kr migrate dry-run --out`.
    ///
    /// # Errors
    /// The bytes are not a valid snapshot.
    pub fn read(bytes: &[u8]) -> Result<Self, SnapshotError> {
        let mut seed = Self::default();
        let mut mentioned = BTreeSet::new();
        for record in snapshot::read(bytes)? {
            match &record {
                MetadataRecord::RegisterBroker(broker) => {
                    seed.brokers.insert(broker.broker_id.0, broker.rack.clone());
                    continue;
                }
                MetadataRecord::RegisterController(_) | MetadataRecord::ZkMigrationState(_) => continue,
                MetadataRecord::Partition(partition) => {
                    mentioned.extend(partition.replicas.iter().map(|id| id.0));
                }
                _ => {}
            }
            seed.records.push(record);
        }
        // Add brokers that have replicas but no registration.
        for id in mentioned {
            seed.brokers.entry(id).or_default();
        }
        Ok(seed)
    }

    /// Returns the records with feature levels, which are also the bootstrap records.
    pub(crate) fn features(&self) -> Vec<MetadataRecord> {
        let is_feature = |record: &&MetadataRecord| matches!(record, MetadataRecord::FeatureLevel(_));
        self.records.iter().filter(is_feature).cloned().collect()
    }

    /// Returns the id and the records of the first metadata snapshot, with `more` records at its end. Its end offset is
    /// the number of records.
    pub(crate) fn first_snapshot(&self, more: &[MetadataRecord]) -> (SnapshotId, Cow<'_, [MetadataRecord]>) {
        let records = if more.is_empty() {
            Cow::from(&self.records)
        } else {
            [&self.records[..], more].concat().into()
        };
        (SnapshotId { end: Offset(records.len() as i64), epoch: FIRST_EPOCH }, records)
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{LeaderEpoch, NodeId};
    use kr_wire::metadata_records::{FeatureLevelRecord, PartitionRecord, RegisterBrokerRecord};

    use super::*;

    #[test]
    fn brokers_are_those_that_are_registered_or_have_replicas() {
        let rack = Some("a".to_owned());
        let records = [
            FeatureLevelRecord { name: "metadata.version".to_owned(), feature_level: 21 }.into(),
            RegisterBrokerRecord { broker_id: NodeId(7), rack, ..RegisterBrokerRecord::default() }.into(),
            PartitionRecord { replicas: vec![NodeId(7), NodeId(9)], ..PartitionRecord::default() }.into(),
        ];
        let seed = Seed::read(&snapshot::write(&records, LeaderEpoch(0), 0)).expect("a snapshot");
        assert_eq!(seed.brokers, [(7, Some("a".to_owned())), (9, None)].into());
        assert_eq!(seed.records.len(), 2);
        assert!(Seed::read(b"nothing of the kind").is_err());
    }
}
