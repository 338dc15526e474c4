//! Registrations of brokers and controllers.
//!
//! Broker sessions are not part of the metadata. An image only contains whether a broker is fenced.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_kafka::features::KRAFT_VERSION;
use kr_maps::CollectMap;
use kr_wire::ids::{BrokerEpoch, DirectoryId, NodeId, Uuid};
use kr_wire::metadata_records::{
    BrokerRegistrationChangeRecord, Endpoint, FeatureRange, FencedChange, RegisterBrokerRecord,
    RegisterControllerRecord,
};

use super::ReplayError;

/// Registration of a broker (Kafka: `BrokerRegistration`).
#[derive(Clone, Debug, PartialEq)]
pub struct Broker {
    /// `node.id`.
    pub id: NodeId,
    /// Broker epoch, which is the offset of the registration. Requests of the broker contain it.
    pub epoch: BrokerEpoch,
    /// Incarnation id of the broker process.
    pub incarnation: Uuid,
    /// Advertised listeners.
    pub endpoints: Vec<Endpoint>,
    /// Supported features, with their lowest and highest levels.
    pub features: BTreeMap<String, (i16, i16)>,
    /// `broker.rack`.
    pub rack: Option<String>,
    /// True if the broker is fenced. It can then neither lead partitions nor be in an ISR.
    pub fenced: bool,
    /// True during a controlled shutdown.
    pub in_controlled_shutdown: bool,
    /// Ids of the online log directories, in ascending order. Empty before metadata.version 3.7-IV2.
    pub directories: Vec<DirectoryId>,
    /// Log directories that get no new replicas (KIP-1066). `None` until the broker has reported them.
    pub cordoned: Option<Vec<DirectoryId>>,
    /// True if a ZooKeeper broker registered during a migration. Always false since Kafka 4.0.
    pub is_migrating_zk_broker: bool,
}

impl Broker {
    /// Returns true if the broker can lead partitions and be in an ISR: it is neither fenced nor shutting down.
    pub fn is_active(&self) -> bool {
        !self.fenced && !self.in_controlled_shutdown
    }

    /// Returns true if all log directories are cordoned, so that the broker gets no new replicas.
    pub fn is_cordoned(&self) -> bool {
        let cordoned = self.cordoned.as_deref().unwrap_or_default();
        !self.directories.is_empty() && self.directories.iter().all(|directory| cordoned.contains(directory))
    }

    /// Returns true if the broker runs Apache Kafka 3.9 or newer, which registers with `kraft.version`, unlike
    /// this program ([`kr_kafka::features::of_broker`]).
    pub fn is_apache_kafka(&self) -> bool {
        self.features.contains_key(KRAFT_VERSION)
    }

    /// Returns the listener with this name.
    pub fn endpoint(&self, listener: &str) -> Option<&Endpoint> {
        self.endpoints.iter().find(|e| e.name == listener)
    }

    /// Returns true if the log directory of a replica is online (KIP-858).
    ///
    /// Unassigned directories count as online, and lost ones as offline. If the broker registered no directories, all
    /// count as online.
    pub fn has_online_directory(&self, directory: DirectoryId) -> bool {
        match directory {
            DirectoryId::UNASSIGNED | DirectoryId::MIGRATING => true,
            DirectoryId::LOST => false,
            other => self.directories.is_empty() || self.directories.contains(&other),
        }
    }

    /// Returns the directory of a new replica until the broker reports the actual one.
    pub fn default_directory(&self) -> DirectoryId {
        match self.directories.as_slice() {
            [] => DirectoryId::MIGRATING,
            [only] => *only,
            _ => DirectoryId::UNASSIGNED,
        }
    }
}

/// Registration of a controller (KIP-919).
#[derive(Clone, Debug, PartialEq)]
pub struct ControllerNode {
    /// `node.id`.
    pub id: NodeId,
    /// Incarnation id of the controller process.
    pub incarnation: Uuid,
    /// Listeners.
    pub endpoints: Vec<Endpoint>,
    /// Supported features, with their lowest and highest levels.
    pub features: BTreeMap<String, (i16, i16)>,
    /// Always false since Kafka 4.0.
    pub zk_migration_ready: bool,
}

/// Registrations of all brokers and controllers.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Registrations {
    pub(super) brokers: Arc<BTreeMap<NodeId, Arc<Broker>>>,
    pub(super) controllers: Arc<BTreeMap<NodeId, Arc<ControllerNode>>>,
}

fn ranges(features: &[FeatureRange]) -> BTreeMap<String, (i16, i16)> {
    let range = |f: &FeatureRange| (f.name.clone(), (f.min_supported_version, f.max_supported_version));
    features.iter().map(range).collect_map()
}

fn range_records(features: &BTreeMap<String, (i16, i16)>) -> Vec<FeatureRange> {
    features
        .iter()
        .map(|(name, (min, max))| FeatureRange {
            name: name.clone(),
            min_supported_version: *min,
            max_supported_version: *max,
        })
        .collect()
}

impl Registrations {
    pub(super) fn register_broker(&mut self, record: &RegisterBrokerRecord) {
        let broker = Broker {
            id: record.broker_id,
            epoch: record.broker_epoch,
            incarnation: record.incarnation_id,
            endpoints: record.end_points.clone(),
            features: ranges(&record.features),
            rack: record.rack.clone(),
            fenced: record.fenced,
            in_controlled_shutdown: record.in_controlled_shutdown,
            directories: record.log_dirs.clone(),
            cordoned: record.cordoned_log_dirs.clone(),
            is_migrating_zk_broker: record.is_migrating_zk_broker,
        };
        Arc::make_mut(&mut self.brokers).insert(broker.id, Arc::new(broker));
    }

    pub(super) fn unregister_broker(&mut self, id: NodeId, epoch: BrokerEpoch) -> Result<(), ReplayError> {
        self.broker_mut(id, epoch)?;
        Arc::make_mut(&mut self.brokers).remove(&id);
        Ok(())
    }

    pub(super) fn set_fenced(
        &mut self,
        id: NodeId,
        epoch: BrokerEpoch,
        fenced: bool,
    ) -> Result<(), ReplayError> {
        self.broker_mut(id, epoch)?.fenced = fenced;
        Ok(())
    }

    pub(super) fn change_broker(
        &mut self,
        record: &BrokerRegistrationChangeRecord,
    ) -> Result<(), ReplayError> {
        let broker = self.broker_mut(record.broker_id, record.broker_epoch)?;
        match record.fenced {
            FencedChange::Keep => {}
            FencedChange::Fence => broker.fenced = true,
            FencedChange::Unfence => broker.fenced = false,
        }
        broker.in_controlled_shutdown |= record.in_controlled_shutdown;
        if !record.log_dirs.is_empty() {
            broker.directories.clone_from(&record.log_dirs);
        }
        if record.cordoned_log_dirs.is_some() {
            broker.cordoned.clone_from(&record.cordoned_log_dirs);
        }
        Ok(())
    }

    pub(super) fn register_controller(&mut self, record: &RegisterControllerRecord) {
        let controller = ControllerNode {
            id: record.controller_id,
            incarnation: record.incarnation_id,
            endpoints: record.end_points.clone(),
            features: ranges(&record.features),
            zk_migration_ready: record.zk_migration_ready,
        };
        Arc::make_mut(&mut self.controllers).insert(controller.id, Arc::new(controller));
    }

    pub(super) fn unregister_controller(&mut self, id: NodeId) -> Result<(), ReplayError> {
        match Arc::make_mut(&mut self.controllers).remove(&id) {
            Some(_) => Ok(()),
            None => Err(ReplayError::UnknownController { id }),
        }
    }

    fn broker_mut(&mut self, id: NodeId, epoch: BrokerEpoch) -> Result<&mut Broker, ReplayError> {
        let known = self.brokers.get(&id).map(|b| b.epoch);
        match Arc::make_mut(&mut self.brokers).get_mut(&id) {
            Some(broker) if known == Some(epoch) => Ok(Arc::make_mut(broker)),
            _ => Err(ReplayError::BrokerEpoch { id, epoch, registered: known }),
        }
    }
}

impl Broker {
    /// Returns the record that restores this registration.
    pub fn to_record(&self) -> RegisterBrokerRecord {
        RegisterBrokerRecord {
            broker_id: self.id,
            is_migrating_zk_broker: self.is_migrating_zk_broker,
            incarnation_id: self.incarnation,
            broker_epoch: self.epoch,
            end_points: self.endpoints.clone(),
            features: range_records(&self.features),
            rack: self.rack.clone(),
            fenced: self.fenced,
            in_controlled_shutdown: self.in_controlled_shutdown,
            log_dirs: self.directories.clone(),
            cordoned_log_dirs: self.cordoned.clone(),
        }
    }
}

impl ControllerNode {
    /// Returns the record that restores this registration.
    pub fn to_record(&self) -> RegisterControllerRecord {
        RegisterControllerRecord {
            controller_id: self.id,
            incarnation_id: self.incarnation,
            zk_migration_ready: self.zk_migration_ready,
            end_points: self.endpoints.clone(),
            features: range_records(&self.features),
        }
    }
}
