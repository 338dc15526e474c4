//! BrokerRegistration (62) requests. A registered broker stays fenced until it has caught up with the metadata.
//!
//! Also UnregisterBroker (64), ControllerRegistration (70) and UnregisterController (94).

use std::collections::BTreeSet;

use kr_kafka::features::{self, METADATA_VERSION, gate};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{BrokerEpoch, DirectoryId, NodeId};
use kr_wire::messages::{
    BrokerRegistrationRequest, BrokerRegistrationResponse, ControllerRegistrationRequest,
    ControllerRegistrationResponse, UnregisterBrokerRequest, UnregisterBrokerResponse,
    UnregisterControllerRequest, UnregisterControllerResponse,
};
use kr_wire::metadata_records::{
    Endpoint, FeatureRange, MetadataRecord, RegisterBrokerRecord, RegisterControllerRecord,
    UnregisterBrokerRecord, UnregisterControllerRecord,
};
use kr_wire::time::Mono;

use super::leadership::BrokerEvent;
use super::{Call, Controller, Outcome};
use crate::image::Broker;
use crate::refusal::Refusal;

impl Controller {
    /// Registers a broker and returns its broker epoch.
    ///
    /// Errors: INCONSISTENT_CLUSTER_ID, DUPLICATE_BROKER_REGISTRATION while another process with this id is alive,
    /// INVALID_REGISTRATION for invalid directories or features, UNSUPPORTED_VERSION if it does not support a finalized
    /// feature.
    pub fn register_broker(
        &mut self,
        request: &BrokerRegistrationRequest,
        call: Call,
    ) -> Outcome<BrokerRegistrationResponse> {
        match self.registration(request, call) {
            Ok((epoch, records)) => {
                let response = BrokerRegistrationResponse::default().with_broker_epoch(epoch.0);
                Outcome::atomic(records, response)
            }
            Err(refusal) => Outcome::unchanged(
                BrokerRegistrationResponse::default().with_error_code(refusal.code.0).with_broker_epoch(-1),
            ),
        }
    }

    /// Validates the registration of a broker, and returns its epoch and the records. A process that registers again keeps
    /// its epoch and state. A new process starts fenced, and ends the session and the ISR memberships of the previous one.
    fn registration(
        &mut self,
        request: &BrokerRegistrationRequest,
        call: Call,
    ) -> Result<(BrokerEpoch, Vec<MetadataRecord>), Refusal> {
        let id = NodeId(request.broker_id.0);
        if *request.cluster_id != *self.config.cluster_id {
            return Err(ErrorCode::INCONSISTENT_CLUSTER_ID.into());
        }

        let existing = self.image.broker(id);
        let same_process = existing.filter(|broker| broker.incarnation == request.incarnation_id);
        let previous_process = if same_process.is_none() { existing } else { None };
        if previous_process.is_some_and(|previous| self.is_still_running(previous, call.now.mono)) {
            return Err(ErrorCode::DUPLICATE_BROKER_REGISTRATION.into());
        }
        if request.is_migrating_zk_broker {
            return Err(ErrorCode::BROKER_ID_NOT_REGISTERED.into());
        }
        self.check_directories(id, request)?;
        self.check_features(request)?;

        let mut records = Vec::new();
        let epoch = same_process.map_or(BrokerEpoch(call.next_offset.0), |broker| broker.epoch);
        if let Some(previous) = previous_process {
            // A broker knows its previous epoch only after a clean shutdown (KIP-966).
            let was_clean_shutdown = request.previous_broker_epoch == previous.epoch.0;
            records = self.broker_restarted(id, was_clean_shutdown);
        }

        let record = RegisterBrokerRecord {
            broker_id: id,
            is_migrating_zk_broker: false,
            incarnation_id: request.incarnation_id,
            broker_epoch: epoch,
            end_points: request.listeners.iter().map(broker_endpoint).collect(),
            features: request.features.iter().map(broker_feature).collect(),
            rack: request.rack.as_ref().map(ToString::to_string),
            fenced: same_process.is_none_or(|broker| broker.fenced),
            in_controlled_shutdown: same_process.is_some_and(|broker| broker.in_controlled_shutdown),
            log_dirs: self.recorded_log_dirs(request),
            cordoned_log_dirs: same_process.and_then(|broker| broker.cordoned.clone()),
        };

        if same_process.is_none() {
            self.liveness.remove(id);
        }
        records.push(record.into());
        Ok((epoch, records))
    }

    /// Returns true if the registered process of a broker counts as running, so that no other may take its id.
    fn is_still_running(&self, broker: &Broker, now: Mono) -> bool {
        if broker.fenced || !self.liveness.is_alive(broker.id, broker.epoch, now) {
            return false;
        }

        // With hints enabled, a new process means that an old one without heartbeats has ended. After a restart of the
        // whole cluster, brokers therefore do not have to wait until the old sessions expire.
        let has_hints = self.config.lost_grace.is_some();
        let is_presumed_gone = has_hints && self.liveness.awaits_first_heartbeat(broker.id, broker.epoch);
        !is_presumed_gone
    }

    /// Returns the sorted log directories of a registration, or none if the metadata version cannot store them.
    fn recorded_log_dirs(&self, request: &BrokerRegistrationRequest) -> Vec<DirectoryId> {
        if self.metadata_version() < gate::DIRECTORIES {
            return Vec::new();
        }
        let mut log_dirs: Vec<DirectoryId> = request.log_dirs.iter().copied().map(DirectoryId).collect();
        log_dirs.sort_unstable();
        log_dirs
    }

    /// Checks the log directories, which registrations contain since 3.7-IV2: at least one, no duplicates, no reserved
    /// ids, and none of another broker.
    fn check_directories(&self, id: NodeId, request: &BrokerRegistrationRequest) -> Result<(), Refusal> {
        if self.metadata_version() < gate::DIRECTORIES {
            return Ok(());
        }
        let invalid = |message: String| Err(Refusal::new(ErrorCode::INVALID_REGISTRATION, message));
        if request.log_dirs.is_empty() {
            return invalid(format!("broker {id} registers no log directory"));
        }
        let mut seen = BTreeSet::new();
        for directory in request.log_dirs.iter().copied().map(DirectoryId) {
            if directory.is_reserved() {
                return invalid(format!("broker {id} registers the reserved directory id {directory}"));
            }
            if !seen.insert(directory) {
                return invalid(format!("broker {id} registers directory {directory} twice"));
            }
            let owner = self.image.brokers().find(|b| b.id != id && b.directories.contains(&directory));
            if let Some(owner) = owner {
                return invalid(format!("directory {directory} belongs to broker {}", owner.id));
            }
        }
        Ok(())
    }

    /// Checks that a broker supports the finalized levels of all features. Missing features count as unsupported.
    /// Features that this program does not support are ignored, because they were finalized by an earlier release.
    fn check_features(&self, request: &BrokerRegistrationRequest) -> Result<(), Refusal> {
        let range = |name: &str| {
            let feature = request.features.iter().find(|f| *f.name == *name);
            feature.map_or((0, 0), |f| (f.min_supported_version, f.max_supported_version))
        };
        if range(METADATA_VERSION) == (0, 0) {
            let message = "a broker must support metadata.version to register";
            return Err(Refusal::new(ErrorCode::INVALID_REGISTRATION, message));
        }
        for (name, level) in self.image.features().iter().filter(|(name, _)| features::is_served(name)) {
            let (min, max) = range(name);
            if !(min..=max).contains(level) {
                return Err(Refusal::new(
                    ErrorCode::UNSUPPORTED_VERSION,
                    format!("{name} is finalized at {level}, the broker supports {min} to {max}"),
                ));
            }
        }
        Ok(())
    }

    /// Removes the registration of a broker. Its replicas stay assigned. Error: BROKER_ID_NOT_REGISTERED.
    pub fn unregister_broker(
        &mut self,
        request: &UnregisterBrokerRequest,
        _call: Call,
    ) -> Outcome<UnregisterBrokerResponse> {
        let id = NodeId(request.broker_id.0);
        let Some(broker) = self.image.broker(id) else {
            let refusal =
                Refusal::new(ErrorCode::BROKER_ID_NOT_REGISTERED, format!("broker {id} is not registered"));
            return Outcome::unchanged(
                UnregisterBrokerResponse::default()
                    .with_error_code(refusal.code.0)
                    .with_error_message(refusal.text()),
            );
        };
        let event = BrokerEvent { unclean: Some(id), ..BrokerEvent::default() };
        let mut records = self.partitions_after(event, |p| p.isr.contains(&id) || p.elr.contains(&id));
        records.push(UnregisterBrokerRecord { broker_id: id, broker_epoch: broker.epoch }.into());
        Outcome::atomic(records, UnregisterBrokerResponse::default())
    }

    /// Removes the registration of a controller. The quorum does not change. Errors: INVALID_REQUEST for this
    /// controller, UNSUPPORTED_VERSION before 4.4-IV2, CONTROLLER_ID_NOT_REGISTERED.
    pub fn unregister_controller(
        &mut self,
        request: &UnregisterControllerRequest,
        _call: Call,
    ) -> Outcome<UnregisterControllerResponse> {
        let id = NodeId(request.controller_id);
        let refused = if id == self.config.node_id {
            let reason = "Controller cannot unregister itself while it is active.";
            Some(Refusal::new(ErrorCode::INVALID_REQUEST, reason))
        } else if self.metadata_version() < gate::CONTROLLER_UNREGISTRATION {
            let reason = "The current MetadataVersion is too old to support controller unregistration.";
            Some(Refusal::new(ErrorCode::UNSUPPORTED_VERSION, reason))
        } else if self.image.controller(id).is_none() {
            let reason = format!("Controller ID {id} is not currently registered.");
            Some(Refusal::new(ErrorCode::CONTROLLER_ID_NOT_REGISTERED, reason))
        } else {
            None
        };
        let response = UnregisterControllerResponse::default();
        match refused {
            Some(refusal) => Outcome::unchanged(
                response.with_error_code(refusal.code.0).with_error_message(refusal.text()),
            ),
            None => {
                let record = UnregisterControllerRecord { controller_id: id };
                Outcome::atomic(vec![record.into()], response.with_error_message(None))
            }
        }
    }

    /// Registers a controller. Replaces an earlier registration. Error: UNSUPPORTED_VERSION before 3.7-IV0.
    pub fn register_controller(
        &mut self,
        request: &ControllerRegistrationRequest,
        _call: Call,
    ) -> Outcome<ControllerRegistrationResponse> {
        if self.metadata_version() < gate::CONTROLLER_REGISTRATION {
            let refusal = Refusal::new(
                ErrorCode::UNSUPPORTED_VERSION,
                "controllers register from metadata.version 3.7-IV0 on",
            );
            return Outcome::unchanged(
                ControllerRegistrationResponse::default()
                    .with_error_code(refusal.code.0)
                    .with_error_message(refusal.text()),
            );
        }

        let endpoint = |l: &kr_wire::messages::controller_registration_request::Listener| Endpoint {
            name: l.name.to_string(),
            host: l.host.to_string(),
            port: l.port,
            security_protocol: l.security_protocol,
        };
        let feature = |f: &kr_wire::messages::controller_registration_request::Feature| FeatureRange {
            name: f.name.to_string(),
            min_supported_version: f.min_supported_version,
            max_supported_version: f.max_supported_version,
        };

        let record = RegisterControllerRecord {
            controller_id: NodeId(request.controller_id),
            incarnation_id: request.incarnation_id,
            zk_migration_ready: request.zk_migration_ready,
            end_points: request.listeners.iter().map(endpoint).collect(),
            features: request.features.iter().map(feature).collect(),
        };
        Outcome::atomic(vec![record.into()], ControllerRegistrationResponse::default())
    }
}

fn broker_endpoint(listener: &kr_wire::messages::broker_registration_request::Listener) -> Endpoint {
    Endpoint {
        name: listener.name.to_string(),
        host: listener.host.to_string(),
        port: listener.port,
        security_protocol: listener.security_protocol,
    }
}

fn broker_feature(feature: &kr_wire::messages::broker_registration_request::Feature) -> FeatureRange {
    FeatureRange {
        name: feature.name.to_string(),
        min_supported_version: feature.min_supported_version,
        max_supported_version: feature.max_supported_version,
    }
}
