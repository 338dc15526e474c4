//! Metadata of a copy, without anything that leads to the original nodes.
//!
//! The changes are appended to the copy's log, and a snapshot follows them. Nodes start from this snapshot, so they
//! never see the old addresses, while the earlier records stay readable. All nodes of a copy get the same files.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use kr_log::layout::{self, FileKind};
use kr_metadata::{Call, Controller, ControllerConfig, Image, ResourceType, snapshot};
use kr_wire::batch::BatchBuilder;
use kr_wire::ids::{NodeId, Offset};
use kr_wire::messages::BrokerHeartbeatRequest;
use kr_wire::metadata_records::{
    ConfigRecord, MetadataRecord, RegisterBrokerRecord, RegisterControllerRecord,
};

use crate::copy::{create_dir, create_file, write_file};
use crate::error::InterchangeError;
use crate::metadata_log::MetadataLog;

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
    controller: Controller,
    appended: Vec<MetadataRecord>,
}

impl<'a> DetachedLog<'a> {
    /// Removes all addresses and the configs of [`machine_configs`], and fences the brokers that are not `present`.
    pub(crate) fn new(log: &'a MetadataLog, present: &BTreeSet<NodeId>) -> Self {
        let mut controller = Controller::new(ControllerConfig::default(), 0);
        controller.install(log.image.clone());
        let mut detached = Self { log, controller, appended: Vec::new() };
        // Aborts an open metadata transaction.
        let activated = detached.controller.activate(&[], detached.call());
        detached.append(activated.records);
        let image = detached.controller.image().clone();
        // Otherwise the present brokers would leave each ISR when they register, and only absent ones would remain.
        for broker in image.brokers().filter(|broker| !present.contains(&broker.id)) {
            let request = BrokerHeartbeatRequest::default()
                .with_broker_id(broker.id.0.into())
                .with_broker_epoch(broker.epoch.0)
                .with_want_fence(true);
            let fenced = detached.controller.heartbeat(&request, detached.call());
            detached.append(fenced.records);
        }
        let image = detached.controller.image().clone();
        detached.append(
            image
                .brokers()
                .map(|broker| RegisterBrokerRecord { end_points: Vec::new(), ..broker.to_record() }.into()),
        );
        detached.append(
            image
                .controllers()
                .map(|node| RegisterControllerRecord { end_points: Vec::new(), ..node.to_record() }.into()),
        );
        detached.append(machine_configs(&image).map(|(broker, key, _)| {
            let resource_type = ResourceType::Broker.to_wire();
            ConfigRecord { resource_type, resource_name: broker.to_owned(), name: key.clone(), value: None }
                .into()
        }));
        detached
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

    /// Writes the metadata log into a log directory.
    pub(crate) fn write(&self, log_dir: &Path) -> Result<(), InterchangeError> {
        let MetadataLog { end, epoch, appended_ms, .. } = *self.log;
        let dir = log_dir.join(layout::METADATA_DIR);
        create_dir(&dir)?;
        let image = self.controller.image();
        write_file(
            &dir.join(layout::snapshot_file(self.end(), epoch)),
            snapshot::of_image(image, epoch, appended_ms),
        )?;
        // The log of a dynamic quorum contains the addresses of the voters, and a new node would connect to them.
        if self.log.has_dynamic_quorum || self.log.segments.is_empty() {
            return Ok(());
        }
        for (path, size) in &self.log.segments {
            let mut target = create_file(&dir.join(path.file_name().unwrap_or_default()))?;
            let copied = File::open(path).and_then(|source| io::copy(&mut source.take(*size), &mut target));
            copied.map_err(InterchangeError::at("copy", path))?;
        }
        let version = image.metadata_version().unwrap_or_default();
        let (mut segment, mut next) = (Vec::new(), end);
        for records in self.appended.chunks(BATCH_RECORDS) {
            let mut batch = BatchBuilder::new(next).leader_epoch(epoch);
            for record in records {
                batch.push(appended_ms, None, Some(&record.encode(record.version_for(version))), &[]);
            }
            next = batch.next_offset();
            segment.extend_from_slice(&batch.build());
        }
        write_file(&dir.join(layout::offset_file(end, FileKind::Log)), segment)
    }
}
