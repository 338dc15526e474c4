//! Metadata of a copy, without anything that leads to the original nodes.
//!
//! The changes are appended to the copy's log, and a snapshot follows them. Nodes start from this snapshot, so they
//! never see the old addresses, while the earlier records stay readable. All nodes of a copy get the same files.

use std::fs;
use std::path::{Path, PathBuf};

use kr_devcluster::{NodeState, State};
use kr_log::RealDisk;
use kr_log::layout::{self, FileKind};
use kr_log::meta_properties::MetaProperties;
use kr_metadata::{Call, Controller, ControllerConfig, Image, ResourceType, snapshot};
use kr_wire::batch::BatchBuilder;
use kr_wire::control::{ControlRecord, control_batch};
use kr_wire::ids::{DirectoryId, NodeId, Offset};
use kr_wire::messages::BrokerHeartbeatRequest;
use kr_wire::metadata_records::{
    ConfigRecord, MetadataRecord, RegisterBrokerRecord, RegisterControllerRecord,
};

use crate::copy::{create_dir, random_directory_id, write_file};
use crate::error::InterchangeError;
use crate::metadata_log::MetadataLog;
use crate::voters::CopiedVoters;

/// Maximum number of records in an appended batch.
const BATCH_RECORDS: usize = 1000;

/// Returns true if a broker config names addresses, files or logins of the machine that the broker ran on.
fn is_bound_to_machine(key: &str) -> bool {
    ["advertised.listeners", "cordoned.log.dirs", "listener", "sasl.", "ssl."]
        .iter()
        .any(|start| key.starts_with(start))
}

/// Returns the dynamic broker configs that a copy does not get, as broker id, key and value. The id is empty for the
/// default of all brokers.
pub(crate) fn machine_configs(image: &Image) -> impl Iterator<Item = (&str, &String, &String)> {
    let configs = image.configs();
    let all = configs.names(ResourceType::Broker).flat_map(move |broker| {
        let values = configs.resource(ResourceType::Broker, broker).into_iter().flatten();
        values.map(move |(key, value)| (broker, key, value))
    });
    all.filter(|(_, key, _)| is_bound_to_machine(key))
}

/// Metadata log with the changes for a copy.
pub(crate) struct DetachedLog<'a> {
    log: &'a MetadataLog,
    /// State of the copy.
    state: &'a State,
    controller: Controller,
    appended: Vec<MetadataRecord>,
}

impl<'a> DetachedLog<'a> {
    /// Removes all addresses and the configs of [`machine_configs`], and fences the brokers that the copy lacks.
    pub(crate) fn new(log: &'a MetadataLog, state: &'a State) -> Self {
        let mut controller = Controller::new(ControllerConfig::default(), 0);
        controller.install(log.image.clone());
        let mut detached = Self { log, state, controller, appended: Vec::new() };

        // Aborts an open metadata transaction.
        let activated = detached.controller.activate(&[], detached.call());
        detached.append(activated.records);

        detached.fence_absent_brokers();
        detached.remove_addresses_and_configs();
        detached
    }

    /// Fences the brokers that the copy lacks. Otherwise the present brokers would leave each ISR when they register,
    /// and only absent ones would remain.
    fn fence_absent_brokers(&mut self) {
        let image = self.controller.image().clone();
        let state = self.state;
        let is_absent = |id: NodeId| state.brokers().all(|present| present.id != id.0);
        for broker in image.brokers().filter(|broker| is_absent(broker.id)) {
            let request = BrokerHeartbeatRequest::default()
                .with_broker_id(broker.id.0.into())
                .with_broker_epoch(broker.epoch.0)
                .with_want_fence(true);
            let fenced = self.controller.heartbeat(&request, self.call());
            self.append(fenced.records);
        }
    }

    /// Registers all nodes again without endpoints, and deletes the configs of [`machine_configs`].
    fn remove_addresses_and_configs(&mut self) {
        let image = self.controller.image().clone();
        let brokers = image
            .brokers()
            .map(|broker| RegisterBrokerRecord { end_points: Vec::new(), ..broker.to_record() }.into());
        self.append(brokers);
        let controllers = image
            .controllers()
            .map(|node| RegisterControllerRecord { end_points: Vec::new(), ..node.to_record() }.into());
        self.append(controllers);

        let config_deletions = machine_configs(&image).map(|(broker, key, _)| {
            let resource_type = ResourceType::Broker.to_wire();
            ConfigRecord { resource_type, resource_name: broker.to_owned(), name: key.clone(), value: None }
                .into()
        });
        self.append(config_deletions);
    }

    fn end(&self) -> Offset {
        self.log.end + self.appended.len() as i64
    }

    fn call(&self) -> Call {
        Call { next_offset: self.end(), ..Call::default() }
    }

    /// Appends records, which must not contradict the metadata.
    pub(crate) fn append(&mut self, records: impl IntoIterator<Item = MetadataRecord>) {
        for record in records {
            self.controller.replay(&record, self.end()).expect("the record was derived from this image");
            self.appended.push(record);
        }
    }

    /// Writes the metadata log into the first log directory of every node, and gives these directories their identity.
    pub(crate) fn write(&self, first_dir: impl Fn(&NodeState) -> PathBuf) -> Result<(), InterchangeError> {
        let identify_first_dir = |node: &NodeState| identify(self.state, node, &first_dir(node));
        // The voters of a dynamic quorum are in the log, so the copy needs its own.
        let voters = self
            .log
            .has_dynamic_quorum
            .then(|| CopiedVoters::new(self.state, &self.log.voters, identify_first_dir));
        let voters = voters.transpose()?;

        let mut dirs = Vec::new();
        for node in &self.state.nodes {
            identify_first_dir(node)?;
            dirs.push(first_dir(node).join(layout::METADATA_DIR));
        }
        dirs.iter().try_for_each(|dir| create_dir(dir))?;
        let write_to_all_nodes = |name: &Path, content: &[u8]| {
            dirs.iter().try_for_each(|dir| write_file(&dir.join(name), content))
        };

        // The snapshot follows the appended records and those of the voters.
        let MetadataLog { end, epoch, appended_ms, .. } = *self.log;
        let image = self.controller.image();
        let voter_records = voters.as_ref().map(CopiedVoters::records).unwrap_or_default();
        let name = layout::snapshot_file(self.end() + voter_records.len() as i64, epoch);
        write_to_all_nodes(
            name.as_ref(),
            &snapshot::write_with(&image.records(), &voter_records, epoch, appended_ms),
        )?;
        // Without segments of the original, the snapshot is the whole log.
        if self.log.segments.is_empty() {
            return Ok(());
        }

        for (path, valid_size) in &self.log.segments {
            let mut segment = fs::read(path).map_err(InterchangeError::at("read", path))?;
            segment.truncate(*valid_size as usize);
            let segment = voters.as_ref().map(|voters| voters.readdress(&segment)).unwrap_or(segment);
            write_to_all_nodes(path.file_name().unwrap_or_default().as_ref(), &segment)?;
        }
        write_to_all_nodes(
            layout::offset_file(end, FileKind::Log).as_ref(),
            &self.appended_segment(&voter_records),
        )
    }

    /// Encodes the segment that follows those of the original: the appended records, and then the `control` records.
    fn appended_segment(&self, control: &[ControlRecord]) -> Vec<u8> {
        let MetadataLog { end, epoch, appended_ms, .. } = *self.log;
        let version = self.controller.image().metadata_version().unwrap_or_default();

        let mut segment = Vec::new();
        let mut next = end;
        for records in self.appended.chunks(BATCH_RECORDS) {
            let mut batch = BatchBuilder::new(next).leader_epoch(epoch);
            for record in records {
                batch.push(appended_ms, None, Some(&record.encode(record.version_for(version))), &[]);
            }
            next = batch.next_offset();
            segment.extend_from_slice(&batch.build());
        }
        if !control.is_empty() {
            segment.extend_from_slice(&control_batch(next, epoch, appended_ms, control));
        }
        segment
    }
}

/// Makes a log directory that of a node in this cluster, and returns its id. It is created if it does not exist.
pub(crate) fn identify(state: &State, node: &NodeState, dir: &Path) -> Result<DirectoryId, InterchangeError> {
    let disk = RealDisk::default();
    create_dir(dir)?;
    let found = MetaProperties::read(&disk, dir)?;
    let id = found.as_ref().and_then(|meta| meta.directory_id).unwrap_or_else(random_directory_id);
    let meta = MetaProperties {
        version: found.as_ref().map_or(1, |meta| meta.version),
        cluster_id: Some(state.cluster_id.clone()),
        node_id: Some(NodeId(node.id)),
        directory_id: Some(id),
    };
    if found.as_ref() != Some(&meta) {
        meta.write(&disk, dir)?;
    }
    Ok(id)
}
