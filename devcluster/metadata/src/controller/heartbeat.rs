//! BrokerHeartbeat (63) requests, with which a broker reports its progress and requests state changes.
//!
//! | State | Next state | Condition |
//! |---|---|---|
//! | Fenced | Unfenced | The broker has applied its own registration. |
//! | Unfenced | Fenced | The broker requests it, and has not reported a higher metadata offset before. |
//! | Unfenced | ControlledShutdown | The broker requests a shutdown, and is the leader of partitions. |
//! | ControlledShutdown | ShutdownNow | All partitions have other leaders, and all active brokers know them. |
//! | Fenced, Unfenced | ShutdownNow | The broker requests a shutdown, and is not the leader of any partition. |

use kr_kafka::features::gate;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{BrokerEpoch, DirectoryId, NodeId, Offset};
use kr_wire::messages::{BrokerHeartbeatRequest, BrokerHeartbeatResponse};
use kr_wire::metadata_records::{BrokerRegistrationChangeRecord, MetadataRecord};

use super::{Call, Controller, Outcome};
use crate::image::Broker;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Fenced,
    Unfenced,
    ControlledShutdown,
    ShutdownNow,
}

impl Controller {
    /// Handles a heartbeat: renews the session, records failed and cordoned log directories, and moves the broker to its next
    /// state. Error: STALE_BROKER_EPOCH if the broker is not registered with this epoch.
    pub fn heartbeat(
        &mut self,
        request: &BrokerHeartbeatRequest,
        call: Call,
    ) -> Outcome<BrokerHeartbeatResponse> {
        let id = NodeId(request.broker_id.0);
        let epoch = BrokerEpoch(request.broker_epoch);
        let Some(broker) = self.image.broker(id).filter(|b| b.epoch == epoch) else {
            let code = ErrorCode::STALE_BROKER_EPOCH.0;
            return Outcome::unchanged(BrokerHeartbeatResponse::default().with_error_code(code));
        };
        let broker = broker.clone();
        let session_end = call.now.mono + self.config.session_of(&broker);
        self.liveness.renew(id, epoch, session_end, request.current_metadata_offset);

        let mut records = self.offline_directory_records(&broker, request);

        // A broker has caught up when it has applied its own registration.
        let caught_up = request.current_metadata_offset >= self.liveness.registered_at(&broker).0;
        let current = state(&broker);
        // A state change could affect the same partitions as a failed directory, so it then waits for the next heartbeat.
        let has_directory_failure = !records.is_empty();
        let next = if has_directory_failure {
            current
        } else {
            self.next_state(current, &broker, request, caught_up)
        };
        if next != current {
            records.extend(self.state_change_records(&broker, next));
        }

        records.extend(self.cordon(&broker, request));
        if next == State::ControlledShutdown {
            // The broker may stop only after all active brokers have applied these records.
            let last_record = Offset(call.next_offset.0 + records.len() as i64 - 1);
            self.liveness.set_shutdown_offset(id, last_record);
        }

        let response = BrokerHeartbeatResponse::default()
            .with_is_caught_up(caught_up)
            .with_is_fenced(matches!(next, State::Fenced | State::ShutdownNow))
            .with_should_shut_down(next == State::ShutdownNow);
        Outcome::split(records, response)
    }

    /// Returns the records for the log directories that a heartbeat reports as failed.
    fn offline_directory_records(
        &self,
        broker: &Broker,
        request: &BrokerHeartbeatRequest,
    ) -> Vec<MetadataRecord> {
        if self.metadata_version() < gate::DIRECTORIES || request.offline_log_dirs.is_empty() {
            return Vec::new();
        }
        let offline: Vec<DirectoryId> = request.offline_log_dirs.iter().copied().map(DirectoryId).collect();
        self.directories_offline(broker, &offline)
    }

    /// Returns the records that move a broker to another state.
    fn state_change_records(&self, broker: &Broker, next: State) -> Vec<MetadataRecord> {
        match next {
            State::Unfenced => self.unfence(broker.id, broker.epoch),
            State::ControlledShutdown => self.start_controlled_shutdown(broker.id, broker.epoch),
            State::Fenced | State::ShutdownNow if broker.fenced => Vec::new(),
            State::Fenced | State::ShutdownNow => self.fence(broker.id, broker.epoch),
        }
    }

    /// Returns the record that stores the cordoned log directories of a heartbeat, if they have changed (KIP-1066).
    fn cordon(&self, broker: &Broker, request: &BrokerHeartbeatRequest) -> Option<MetadataRecord> {
        let reported = request.cordoned_log_dirs.as_ref()?;
        let mut cordoned: Vec<DirectoryId> = reported.iter().copied().map(DirectoryId).collect();
        cordoned.sort_unstable();
        if self.metadata_version() < gate::CORDONED_DIRECTORIES || broker.cordoned.as_ref() == Some(&cordoned)
        {
            return None;
        }
        let change = BrokerRegistrationChangeRecord {
            broker_id: broker.id,
            broker_epoch: broker.epoch,
            cordoned_log_dirs: Some(cordoned),
            ..BrokerRegistrationChangeRecord::default()
        };
        Some(change.into())
    }

    fn next_state(
        &self,
        current: State,
        broker: &Broker,
        request: &BrokerHeartbeatRequest,
        caught_up: bool,
    ) -> State {
        let is_late = self.liveness.has_passed(broker.id, request.current_metadata_offset);
        match current {
            State::Fenced if request.want_shut_down => State::ShutdownNow,
            // A broker that has completed a controlled shutdown must register again before it can be unfenced.
            State::Fenced if broker.in_controlled_shutdown => State::Fenced,
            State::Fenced if !request.want_fence && caught_up => State::Unfenced,
            State::Fenced => State::Fenced,
            State::Unfenced if request.want_fence && request.want_shut_down => State::ShutdownNow,
            // A starting broker asks to stay fenced. Unlike Apache Kafka, kr ignores this request if it arrives late.
            State::Unfenced if request.want_fence && !is_late => State::Fenced,
            State::Unfenced if request.want_shut_down && self.leads_any(broker.id) => {
                State::ControlledShutdown
            }
            State::Unfenced if request.want_shut_down => State::ShutdownNow,
            State::Unfenced => State::Unfenced,
            State::ControlledShutdown
                if !self.leads_any(broker.id) && self.liveness.can_shut_down(broker.id, &self.image) =>
            {
                State::ShutdownNow
            }
            State::ControlledShutdown | State::ShutdownNow => current,
        }
    }

    fn leads_any(&self, id: NodeId) -> bool {
        self.image.topics().any(|t| t.partitions.values().any(|p| p.leader == Some(id)))
    }
}

fn state(broker: &Broker) -> State {
    match (broker.fenced, broker.in_controlled_shutdown) {
        (true, _) => State::Fenced,
        (false, true) => State::ControlledShutdown,
        (false, false) => State::Unfenced,
    }
}
