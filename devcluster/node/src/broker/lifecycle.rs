//! Life cycle of a broker: registration, heartbeats, unfencing and controlled shutdown. Also the registration of a
//! controller.
//!
//! Decides only which requests are sent to the controller, and when.

use std::time::Duration;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{BrokerEpoch, DirectoryId, NodeId, Offset, Uuid};
use kr_wire::message::RequestKind;
use kr_wire::messages::broker_registration_request::{Feature, Listener as BrokerListener};
use kr_wire::messages::{
    BrokerHeartbeatRequest, BrokerHeartbeatResponse, BrokerRegistrationRequest, BrokerRegistrationResponse,
};
use kr_wire::time::{Mono, Now};

use crate::config::listeners::Listeners;
use crate::config::{NodeConfig, Settings};
use crate::network::advertised::own_endpoints;

/// First delay before a failed registration or heartbeat is sent again. A new controller is active a moment after its
/// election. The delay doubles up to [`RETRY`].
const FIRST_RETRY: Duration = Duration::from_micros(500);
/// Longest such delay.
const RETRY: Duration = Duration::from_millis(10);

/// Stage in the life cycle of a broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// The broker is not registered in this run.
    Unregistered,
    /// The broker is registered and sends heartbeats.
    Registered { epoch: BrokerEpoch, fenced: bool },
    /// The broker has asked the controller to move its leaderships to other brokers.
    ShuttingDown { epoch: BrokerEpoch },
    /// The broker may stop: the controller has agreed, or the broker was not registered.
    Released,
}

/// Life cycle of a broker.
#[derive(Debug)]
pub(crate) struct Lifecycle {
    incarnation: Uuid,
    /// Broker epoch before the last clean stop, from `.kafka_cleanshutdown`.
    previous_epoch: Option<BrokerEpoch>,
    /// Epoch of the latest registration in this run.
    registered: Option<BrokerEpoch>,
    stage: Stage,
    /// Time of the next request. `None` while a request is pending.
    next_at: Option<Mono>,
    /// True if something changed while a request was pending. The next request is then sent immediately after the
    /// response.
    hurry: bool,
    /// Delay after the next failure.
    backoff: Duration,
}

/// Action that a response from the controller requires.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Consequence {
    /// No action.
    None,
    /// The broker was registered with this epoch.
    Registered(BrokerEpoch),
    /// The broker was fenced (`true`) or unfenced.
    FencedChanged(bool),
    /// The controller has agreed to the shutdown.
    MayStop,
    /// The controller permanently rejects this broker.
    Refused(String),
}

impl Lifecycle {
    pub(crate) fn new(incarnation: Uuid, previous_epoch: Option<BrokerEpoch>, now: Now) -> Self {
        Self {
            incarnation,
            previous_epoch,
            registered: None,
            stage: Stage::Unregistered,
            next_at: Some(now.mono),
            hurry: false,
            backoff: FIRST_RETRY,
        }
    }

    /// Returns the broker epoch, if the broker is registered.
    pub(crate) fn epoch(&self) -> Option<BrokerEpoch> {
        match self.stage {
            Stage::Registered { epoch, .. } | Stage::ShuttingDown { epoch } => Some(epoch),
            Stage::Unregistered | Stage::Released => None,
        }
    }

    /// Returns the epoch to store at a clean stop: that of this run, or if it never registered, that of the previous
    /// run, because its files are unchanged. The epoch of a run that crashed is never stored, because records may have
    /// been lost.
    pub(crate) fn clean_epoch(&self) -> Option<BrokerEpoch> {
        self.registered.or(self.previous_epoch)
    }

    pub(crate) fn is_fenced(&self) -> bool {
        !matches!(self.stage, Stage::Registered { fenced: false, .. } | Stage::ShuttingDown { .. })
    }

    pub(crate) fn is_shutting_down(&self) -> bool {
        matches!(self.stage, Stage::ShuttingDown { .. } | Stage::Released)
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        if self.stage == Stage::Released { None } else { self.next_at }
    }

    /// Returns true if the next request must be sent.
    pub(crate) fn is_due(&self, now: Now) -> bool {
        self.next_at.is_some_and(|at| at <= now.mono)
    }

    /// Sends the next request as soon as possible, because metadata or the active controller has changed.
    pub(crate) fn send_soon(&mut self, now: Now) {
        self.backoff = FIRST_RETRY;
        match self.next_at {
            Some(at) => self.next_at = Some(at.min(now.mono)),
            None => self.hurry = true,
        }
    }

    /// Starts the controlled shutdown. Returns `true` if the broker is not registered and can stop immediately.
    pub(crate) fn shut_down(&mut self, now: Now) -> bool {
        match self.stage {
            Stage::Registered { epoch, .. } => {
                self.stage = Stage::ShuttingDown { epoch };
                self.send_soon(now);
                false
            }
            Stage::ShuttingDown { .. } => false,
            Stage::Unregistered | Stage::Released => {
                self.stage = Stage::Released;
                true
            }
        }
    }

    /// Returns the next request if it is due. `applied` is the end offset of the applied metadata.
    pub(crate) fn request(
        &mut self,
        identity: &Identity<'_>,
        applied: Offset,
        ready: bool,
        now: Now,
    ) -> Option<RequestKind> {
        if !self.is_due(now) {
            return None;
        }
        let request = match self.stage {
            Stage::Unregistered => RequestKind::BrokerRegistration(self.registration(identity)),
            // Only a fenced broker has to catch up with the metadata first. Records are committed before they are
            // applied, so an active broker may always be slightly behind.
            Stage::Registered { epoch, fenced } => RequestKind::BrokerHeartbeat(heartbeat(
                identity.config.node_id,
                epoch,
                applied,
                fenced && !ready,
                false,
            )),
            Stage::ShuttingDown { epoch } => {
                RequestKind::BrokerHeartbeat(heartbeat(identity.config.node_id, epoch, applied, false, true))
            }
            Stage::Released => return None,
        };
        self.next_at = None;
        self.hurry = false;
        Some(request)
    }

    /// Schedules a retry after a request that could not be sent or was not answered.
    pub(crate) fn failed(&mut self, now: Now) {
        self.next_at = Some(now.mono + self.backoff);
        self.backoff = (2 * self.backoff).min(RETRY);
    }

    /// Handles the response to the registration.
    pub(crate) fn registered(&mut self, response: &BrokerRegistrationResponse, now: Now) -> Consequence {
        match ErrorCode(response.error_code) {
            ErrorCode::NONE => {
                let epoch = BrokerEpoch(response.broker_epoch);
                self.stage = Stage::Registered { epoch, fenced: true };
                self.registered = Some(epoch);
                self.next_at = Some(now.mono);
                Consequence::Registered(epoch)
            }
            code @ (ErrorCode::INCONSISTENT_CLUSTER_ID
            | ErrorCode::INVALID_REGISTRATION
            | ErrorCode::UNSUPPORTED_VERSION) => {
                self.next_at = None;
                Consequence::Refused(format!(
                    "the controller refused to register this broker: {}",
                    code.name()
                ))
            }
            // DUPLICATE_BROKER_REGISTRATION ends when the session of the previous incarnation expires.
            _ => {
                self.failed(now);
                Consequence::None
            }
        }
    }

    /// Handles the response to a heartbeat, and schedules the next request. Returns the change that the broker must act on.
    pub(crate) fn heartbeat(
        &mut self,
        response: &BrokerHeartbeatResponse,
        settings: &Settings,
        now: Now,
    ) -> Consequence {
        let code = ErrorCode(response.error_code);
        if code == ErrorCode::STALE_BROKER_EPOCH
            && let Stage::Registered { fenced, .. } = self.stage
        {
            // A delayed registration of an earlier run has replaced the current one, so the broker registers again.
            self.stage = Stage::Unregistered;
            self.next_at = Some(now.mono);
            return if fenced { Consequence::None } else { Consequence::FencedChanged(true) };
        }
        if code != ErrorCode::NONE {
            self.failed(now);
            return Consequence::None;
        }

        self.backoff = FIRST_RETRY;
        let pause = if self.hurry {
            Duration::ZERO
        } else if matches!(self.stage, Stage::ShuttingDown { .. }) {
            RETRY.min(settings.heartbeat_interval)
        } else {
            settings.heartbeat_interval
        };
        self.next_at = Some(now.mono + pause);
        self.hurry = false;

        match &mut self.stage {
            Stage::Registered { fenced, .. } if *fenced != response.is_fenced => {
                *fenced = response.is_fenced;
                Consequence::FencedChanged(response.is_fenced)
            }
            Stage::ShuttingDown { .. } if response.should_shut_down => {
                self.stage = Stage::Released;
                Consequence::MayStop
            }
            _ => Consequence::None,
        }
    }

    fn registration(&self, identity: &Identity<'_>) -> BrokerRegistrationRequest {
        let config = identity.config;
        let listeners = own_endpoints(config, identity.listeners).into_iter().map(|endpoint| {
            BrokerListener::default()
                .with_name(endpoint.name.into())
                .with_host(endpoint.host.into())
                .with_port(endpoint.port)
                .with_security_protocol(endpoint.security_protocol)
        });
        let mut request = BrokerRegistrationRequest::default();
        request.broker_id = config.node_id.0.into();
        request.cluster_id = config.cluster_id.clone().into();
        request.incarnation_id = self.incarnation;
        request.listeners = listeners.collect();
        request.features = identity
            .features
            .iter()
            .map(|(name, min, max)| {
                let mut feature = Feature::default();
                feature.name = (*name).into();
                feature.min_supported_version = *min;
                feature.max_supported_version = *max;
                feature
            })
            .collect();
        request.rack = config.rack.clone().map(Into::into);
        request.log_dirs = identity.log_dirs.iter().map(|id| id.0).collect();
        request.previous_broker_epoch = BrokerEpoch::to_wire(self.previous_epoch);
        request
    }
}

/// Identity of this node, for registrations.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Identity<'a> {
    pub(crate) config: &'a NodeConfig,
    pub(crate) listeners: &'a Listeners,
    /// Online log directories.
    pub(crate) log_dirs: &'a [DirectoryId],
    /// Supported features, with their minimum and maximum level.
    pub(crate) features: &'a [(&'static str, i16, i16)],
}

fn heartbeat(
    id: NodeId,
    epoch: BrokerEpoch,
    applied: Offset,
    fence: bool,
    shut_down: bool,
) -> BrokerHeartbeatRequest {
    let mut request = BrokerHeartbeatRequest::default();
    request.broker_id = id.0.into();
    request.broker_epoch = epoch.0;
    // The field contains the last applied offset, or -1 if there is none.
    request.current_metadata_offset = applied.0 - 1;
    request.want_fence = fence;
    request.want_shut_down = shut_down;
    request
}

#[cfg(test)]
mod tests {
    use kr_wire::time::Now;

    use super::*;
    use crate::config::{Profile, Roles};

    fn now(ms: u64) -> Now {
        Now { mono: Mono(ms * 1000), wall_ms: 0 }
    }

    fn registered(previous: Option<i64>, epoch: i64) -> Lifecycle {
        let mut life = Lifecycle::new(Uuid::from_u128(1), previous.map(BrokerEpoch), now(0));
        let mut response = BrokerRegistrationResponse::default();
        response.broker_epoch = epoch;
        assert_eq!(life.registered(&response, now(1)), Consequence::Registered(BrokerEpoch(epoch)));
        life
    }

    #[test]
    fn broker_registers_again_after_a_stale_broker_epoch() {
        let mut config = NodeConfig::new(NodeId(1), "cluster".to_owned(), Roles::Combined, "/data".into());
        config.profile = Profile::Fast;
        let settings = Settings::read(&config).unwrap();
        let mut life = registered(None, 7);
        let mut stale = BrokerHeartbeatResponse::default();
        stale.error_code = ErrorCode::STALE_BROKER_EPOCH.0;
        assert_eq!(life.heartbeat(&stale, &settings, now(2)), Consequence::None);
        assert_eq!((life.epoch(), life.next_deadline()), (None, Some(now(2).mono)));
        let identity =
            Identity { config: &config, listeners: &settings.listeners, log_dirs: &[], features: &[] };
        let request = life.request(&identity, Offset(9), true, now(2));
        assert!(matches!(request, Some(RequestKind::BrokerRegistration(_))));
    }

    #[test]
    fn serving_broker_stays_unfenced_while_it_applies_what_was_committed() {
        let config = NodeConfig::new(NodeId(1), "cluster".to_owned(), Roles::Combined, "/data".into());
        let settings = Settings::read(&config).unwrap();
        let identity =
            Identity { config: &config, listeners: &settings.listeners, log_dirs: &[], features: &[] };
        let wants_fence = |life: &mut Lifecycle, ready| {
            let at = life.next_deadline().expect("a heartbeat is due");
            match life.request(&identity, Offset(9), ready, Now { mono: at, wall_ms: 0 }) {
                Some(RequestKind::BrokerHeartbeat(beat)) => beat.want_fence,
                other => panic!("not a heartbeat: {other:?}"),
            }
        };
        let answer = |fenced| BrokerHeartbeatResponse::default().with_is_fenced(fenced);
        let mut life = registered(None, 7);
        assert!(wants_fence(&mut life, false), "it has not caught up");
        life.heartbeat(&answer(true), &settings, now(2));
        assert!(!wants_fence(&mut life, true));
        life.heartbeat(&answer(false), &settings, now(3));
        assert!(!wants_fence(&mut life, false), "it serves");
        life.heartbeat(&answer(true), &settings, now(4));
        assert!(wants_fence(&mut life, false), "it was fenced and is behind");
    }

    /// Otherwise a crash could remain undetected, because the files belong to a later run than the stored epoch.
    #[test]
    fn clean_stop_leaves_the_epoch_of_its_own_run() {
        assert_eq!(registered(Some(3), 7).clean_epoch(), Some(BrokerEpoch(7)));
        let unregistered = |previous| Lifecycle::new(Uuid::from_u128(1), previous, now(0));
        assert_eq!(unregistered(Some(BrokerEpoch(3))).clean_epoch(), Some(BrokerEpoch(3)));
        assert_eq!(unregistered(None).clean_epoch(), None);
    }
}
