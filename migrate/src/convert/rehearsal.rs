//! Metadata for a rehearsal: the result of the migration, adapted to a cluster without data.

use kr_kafka::java;
use kr_wire::ids::NodeId;
use kr_wire::metadata_records::{LeaderRecoveryState, MetadataRecord, PartitionRecord, RegisterBrokerRecord};

use super::{Conversion, Settings, write_checkpoint};
use crate::model::Model;
use crate::password::is_password;

/// A snapshot with the records of a conversion and the brokers, their racks included.
///
/// All replicas are in sync, because all are empty. Passwords in configurations are left out: a rehearsal must not spread
/// them.
pub fn snapshot(conversion: &Conversion, model: &Model, settings: &Settings) -> Vec<u8> {
    let brokers = model.brokers.iter().filter_map(|(name, node)| {
        let broker_id = NodeId(java::parse_int(name)?);
        let rack = node.as_ref().ok().and_then(|node| node.rack.clone());
        Some(RegisterBrokerRecord { broker_id, rack, ..RegisterBrokerRecord::default() }.into())
    });
    let copied = conversion.batches.iter().flatten().filter_map(|record| match record {
        MetadataRecord::Partition(partition) => Some(empty(partition).into()),
        MetadataRecord::Config(config) if is_password(&config.name) => None,
        other => Some(other.clone()),
    });
    write_checkpoint(settings, brokers.chain(copied))
}

/// The partition with all its replicas in sync, and no reassignment under way.
fn empty(partition: &PartitionRecord) -> PartitionRecord {
    let replicas = partition.replicas.clone();
    PartitionRecord {
        leader: partition.leader.filter(|leader| replicas.contains(leader)).or(replicas.first().copied()),
        isr: replicas,
        adding_replicas: Vec::new(),
        removing_replicas: Vec::new(),
        leader_recovery_state: LeaderRecoveryState::Recovered,
        ..partition.clone()
    }
}
