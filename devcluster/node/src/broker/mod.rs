//! Broker part of a node: its components, its requests to the controller, and the reaction to new metadata.
//!
//! This file only connects the components. The rules are in the components.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use kr_coordinator::{GroupShard, ShareStateShard, TxnShard};
use kr_metadata::{Delta, features, topic_name};
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::time::{Mono, Now};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::Rng;

use self::auto_create::AutoCreate;
use self::coordinators::Coordinators;
use self::group::cluster_metadata::GroupSetup;
use self::group::responses::GroupWaits;
use self::lifecycle::{self, Consequence, Identity, Lifecycle};
use self::replica::preload::Joining;
use self::replica::sessions::FetchSessions;
use self::replica::{Found, Replicas};
use self::share::Shares;
use self::share::offsets::ShareOffsetsWaits;
use self::share::state_calls::ShareStateCalls;
use self::share::state_parts::ShareStateWaits;
use self::share::state_queries::ShareStateQueries;
use self::txn::marker_calls::MarkerCalls;
use self::txn::producer_ids::ProducerIds;
use self::txn::responses::TxnWaits;
use self::txn::writes::TxnWrites;
use crate::config::Settings;
use crate::event::{ConnId, Listener};
use crate::network::conns::{Origin, Pending};
use crate::network::links::{Call, CallBody, CallFailure, CallReply, CallTag, Purpose};
use crate::network::request::Context;
use crate::node::Node;
use crate::output::Level;

pub(crate) mod auto_create;
pub(crate) mod coordinators;
pub(crate) mod group;
pub(crate) mod lifecycle;
pub(crate) mod replica;
pub(crate) mod share;
pub(crate) mod txn;

/// Components of a broker.
pub(crate) struct Broker {
    pub(crate) lifecycle: Lifecycle,
    pub(crate) replicas: Replicas,
    pub(crate) groups: Coordinators<GroupShard>,
    pub(crate) group_waits: GroupWaits,
    pub(crate) share_state_queries: ShareStateQueries,
    pub(crate) share_offsets_waits: ShareOffsetsWaits,
    pub(crate) transactions: Coordinators<TxnShard>,
    pub(crate) txn_waits: TxnWaits,
    pub(crate) txn_writes: TxnWrites,
    pub(crate) marker_calls: MarkerCalls,
    pub(crate) share_states: Coordinators<ShareStateShard>,
    pub(crate) share_state_waits: ShareStateWaits,
    pub(crate) share_state_calls: ShareStateCalls,
    pub(crate) fetch_sessions: FetchSessions,
    pub(crate) shares: Shares,
    pub(crate) producer_ids: ProducerIds,
    pub(crate) auto_create: AutoCreate,
    /// True if the applied metadata contains this run's registration. Before that, the metadata may still name this
    /// broker as leader because of its previous run. Records may have been lost in a crash since then, so the broker
    /// neither leads nor follows any partition.
    pub(crate) is_serving: bool,
    /// Replicas that are being assigned, just before `is_serving` becomes true.
    pub(crate) joining: Option<Joining>,
    /// Client requests received before `is_serving` is true, in order. An earlier response would reflect the previous
    /// run. The driver limits the number of unanswered requests per connection. (Kafka processes requests after the
    /// initial metadata catch-up.)
    early: VecDeque<(ConnId, Bytes)>,
}

/// Timeout of the broker's own requests to the controller.
const CONTROLLER_TIMEOUT: Duration = Duration::from_secs(10);

impl Broker {
    pub(crate) fn new(found: Found, settings: &Settings, rng: &mut ChaCha8Rng, now: Now) -> Self {
        let mut incarnation = [0; 16];
        rng.fill_bytes(&mut incarnation);
        let incarnation = uuid::Builder::from_random_bytes(incarnation).into_uuid();
        let previous_epoch = found.clean.as_ref().and_then(|clean| clean.broker_epoch);
        Self {
            lifecycle: Lifecycle::new(incarnation, previous_epoch, now),
            replicas: Replicas::new(found, settings, now),
            groups: Coordinators::new(GroupSetup::new(settings.groups.clone(), rng.next_u64())),
            group_waits: GroupWaits::new(),
            share_state_queries: ShareStateQueries::default(),
            share_offsets_waits: ShareOffsetsWaits::new(),
            transactions: Coordinators::new(settings.transactions.clone()),
            txn_waits: TxnWaits::new(),
            txn_writes: TxnWrites::default(),
            marker_calls: MarkerCalls::default(),
            share_states: Coordinators::new(settings.share_states.clone()),
            share_state_waits: ShareStateWaits::new(),
            share_state_calls: ShareStateCalls::default(),
            fetch_sessions: FetchSessions::new(settings.fetch_sessions, rng.next_u64()),
            shares: Shares::default(),
            producer_ids: ProducerIds::default(),
            auto_create: AutoCreate::default(),
            is_serving: false,
            joining: None,
            early: VecDeque::new(),
        }
    }

    /// Removes the early requests of a closed connection.
    pub(crate) fn forget_early(&mut self, gone: ConnId) {
        self.early.retain(|(conn, _)| *conn != gone);
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        let replicas = if self.is_serving {
            self.replicas.next_deadline()
        } else {
            self.replicas.preload.next_deadline()
        };
        [
            self.lifecycle.next_deadline(),
            replicas,
            self.groups.next_deadline(),
            self.transactions.next_deadline(),
            self.txn_writes.next_deadline(),
            self.share_states.next_deadline(),
            self.share_state_calls.next_deadline(),
            self.shares.next_deadline(),
            self.producer_ids.next_deadline(),
            self.auto_create.next_deadline(),
        ]
        .into_iter()
        .flatten()
        .min()
    }
}

impl Node {
    /// Keeps a client's request until the broker is serving. Returns the request if it already is.
    pub(crate) fn keep_early(&mut self, conn: ConnId, frame: Bytes) -> Option<Bytes> {
        match &mut self.broker {
            Some(broker) if !broker.is_serving => {
                broker.early.push_back((conn, frame));
                None
            }
            _ => Some(frame),
        }
    }

    /// Sends a request of this node to the active controller. Returns `false` if the controller is unknown.
    ///
    /// The response is passed to [`Node::call_ended`] with the same tag.
    pub(crate) fn call_controller(&mut self, tag: CallTag, request: RequestKind) -> bool {
        let Some(leader) = self.quorum.leader() else { return false };
        if leader == self.config.node_id {
            self.call_own_controller(tag, request);
            return true;
        }
        let Some((host, port)) = self.quorum.address(leader) else { return false };
        let call = Call { tag, body: CallBody::message(request), timeout: CONTROLLER_TIMEOUT };
        let purpose = Purpose::Controller(leader);
        if let Some(ended) = self.links.call(purpose, (&host, port), call, self.now, &mut self.out) {
            self.call_ended(ended.tag, ended.result);
        }
        true
    }

    fn call_own_controller(&mut self, tag: CallTag, request: RequestKind) {
        let api_key = kr_wire::message::request_key(&request);
        let api_version = kr_wire::api::row(api_key).map_or(0, |row| row.max);
        let origin = Origin::Local { call: tag };
        let token = self.conns.name(Pending { origin, api_key, api_version, correlation_id: 0 });
        let here = std::net::SocketAddr::from(([127, 0, 0, 1], self.config.controller_port));
        let ctx = Context {
            token,
            api_key,
            version: api_version,
            correlation_id: 0,
            listener: Listener::Controller,
            client_id: self.config.node_id.to_string(),
            client: here.ip(),
            local: here,
        };
        let answer = self.controller_request(&ctx, request);
        self.answer(token, answer);
    }

    /// Handles a change of the active controller: sends all pending requests to the new one.
    pub(crate) fn controller_moved(&mut self) {
        let now = self.now;
        if let Some(active) = self.quorum.leader() {
            let ended = self.links.leave_controllers(active, &mut self.out);
            self.calls_ended(ended);
        }
        if let Some(broker) = &mut self.broker {
            broker.lifecycle.send_soon(now);
            broker.replicas.controller_moved();
        }
        self.registered_controller = false;
        self.forwards_retry();
    }

    /// Runs all tasks that are due.
    pub(crate) fn tick_broker(&mut self) {
        self.register_controller();
        self.tick_forwards();
        if self.broker.is_none() {
            return;
        }
        let is_serving = self.broker.as_ref().is_some_and(|broker| broker.is_serving);
        self.heartbeat();
        // An earlier checkpoint would lack the logs that are not open yet.
        if is_serving {
            self.tick_replicas();
        }
        self.tick_coordinators::<GroupShard>();
        self.tick_coordinators::<TxnShard>();
        self.tick_txn_writes();
        self.tick_coordinators::<ShareStateShard>();
        self.tick_share_partitions();
        self.tick_share_requests();
        self.tick_delete_records();
        self.tick_producer_ids();
        self.tick_auto_create();
    }

    /// Completes work that the changes of this turn made possible.
    pub(crate) fn run_broker(&mut self) -> bool {
        if self.broker.is_none() {
            return false;
        }
        let began = self.start_serving();
        let replicas = self.run_replicas();
        let groups = self.load_coordinators::<GroupShard>();
        let transactions = self.load_coordinators::<TxnShard>();
        let share_states = self.load_coordinators::<ShareStateShard>();
        let shares = self.run_share_partitions();
        let dead_letters = self.run_dead_letters();
        self.run_share_state_calls()
            || dead_letters
            || shares
            || share_states
            || transactions
            || groups
            || replicas
            || began
    }

    fn heartbeat(&mut self) {
        let (applied, committed) = (self.quorum.applied(), self.quorum.committed());
        let Some(broker) = self.broker.as_mut().filter(|broker| broker.lifecycle.is_due(self.now)) else {
            return;
        };
        let registered = broker.lifecycle.epoch().is_some_and(|epoch| {
            self.quorum.image().broker(self.config.node_id).is_some_and(|b| b.epoch == epoch)
        });
        let ready = registered && applied >= committed && broker.is_serving;
        let features = features::supported();
        let log_dirs = self.log_dirs.ids(true);
        let identity = Identity { config: &self.config, log_dirs: &log_dirs, features: &features };
        let Some(mut request) = broker.lifecycle.request(&identity, applied, ready, self.now) else { return };
        let tag = match &mut request {
            RequestKind::BrokerHeartbeat(beat) => {
                beat.offline_log_dirs = self.log_dirs.ids(false).into_iter().map(|id| id.0).collect();
                CallTag::Heartbeat
            }
            _ => CallTag::RegisterBroker,
        };
        if !self.call_controller(tag, request)
            && let Some(broker) = &mut self.broker
        {
            broker.lifecycle.failed(self.now);
        }
    }

    /// Registers this node as a controller. Repeated after each change of the quorum leader (KIP-919).
    fn register_controller(&mut self) {
        if self.registered_controller || !self.config.roles.is_controller() {
            return;
        }
        let level = self.quorum.image().metadata_version().unwrap_or(0);
        if level < CONTROLLER_REGISTRATION_LEVEL {
            return;
        }
        let known = self
            .quorum
            .image()
            .controllers()
            .any(|c| c.id == self.config.node_id && c.incarnation == self.incarnation);
        if known {
            self.registered_controller = true;
            return;
        }
        let features = features::supported();
        let identity = Identity { config: &self.config, log_dirs: &[], features: &features };
        let request = lifecycle::controller_registration(&identity, self.incarnation);
        self.registered_controller = self.call_controller(CallTag::RegisterController, request);
    }

    /// Updates the broker for committed metadata.
    pub(crate) fn publish_to_broker(&mut self, delta: &Delta) {
        let Some(broker) = &mut self.broker else { return };
        if delta.brokers.contains(&self.config.node_id) || broker.lifecycle.is_shutting_down() {
            broker.lifecycle.send_soon(self.now);
        }
        if !delta.configs.is_empty() {
            broker.replicas.last_settings.clear();
        }
        if broker.is_serving {
            self.publish_to_parts(delta);
        } else {
            self.expect_logs(delta);
            self.start_serving();
        }
    }

    /// Starts to lead and follow partitions after the metadata contains this run's registration, which ended all
    /// leaderships of earlier runs. Returns `true` if the broker starts now. (Kafka installs its publishers after the
    /// initial catch-up.)
    fn start_serving(&mut self) -> bool {
        let Some(broker) = self.broker.as_mut().filter(|broker| !broker.is_serving) else { return false };
        let registered = self.quorum.image().broker(self.config.node_id).map(|b| b.epoch);
        if registered.is_none() || broker.lifecycle.epoch() != registered {
            return false;
        }
        if broker.replicas.preload.is_pending() {
            return false;
        }
        if broker.joining.is_none() {
            broker.joining = Some(Joining::new(self.quorum.image().clone()));
            self.assign_next_replicas();
        }
        let Some(broker) = &mut self.broker else { return false };
        let Some(joining) = broker.joining.take_if(|joining| !joining.has_more()) else { return false };
        broker.is_serving = true;
        // The controller could not unfence the broker before.
        broker.lifecycle.send_soon(self.now);
        broker.replicas.await_followers(self.now);
        let early = std::mem::take(&mut broker.early);
        // The coordinators need only the partitions of their own topics.
        let all = Delta::initial(self.quorum.image(), topic_name::is_internal);
        let since = Delta::between(joining.image(), self.quorum.image());
        self.publish_to_replicas(&Delta { brokers: all.brokers.clone(), ..since });
        self.publish_to_others(&all);
        if let Some(broker) = &mut self.broker {
            broker.replicas.preload.clear();
        }
        for (conn, frame) in early {
            self.frame(conn, frame);
        }
        true
    }

    fn publish_to_parts(&mut self, delta: &Delta) {
        self.publish_to_replicas(delta);
        self.publish_to_others(delta);
    }

    fn publish_to_others(&mut self, delta: &Delta) {
        self.publish_to_groups(delta);
        self.publish_to_transactions(delta);
        self.publish_to_share_states(delta);
        self.publish_to_auto_create(delta);
    }

    /// Passes the result of a request from this node to the component that sent it.
    pub(crate) fn call_ended(&mut self, tag: CallTag, result: Result<CallReply, CallFailure>) {
        if let Err(failure @ (CallFailure::Unsupported | CallFailure::Garbled)) = &result {
            self.log(Level::Warn, format!("a call to a peer failed: {failure:?} {tag:?}"));
        }
        match tag {
            CallTag::Raft { call } => self.raft_answered(call, result),
            CallTag::Forward { token } => self.forward_ended(token, result),
            CallTag::ReplicaFetch { leader, generation } => self.replica_fetched(leader, generation, result),
            CallTag::RegisterController => {
                let accepted = matches!(message(result), Some(ResponseKind::ControllerRegistration(r)) if r.error_code == 0);
                self.registered_controller = accepted;
            }
            CallTag::RegisterBroker => match message(result) {
                Some(ResponseKind::BrokerRegistration(response)) => {
                    let now = self.now;
                    let consequence = self.broker.as_mut().map(|b| b.lifecycle.registered(&response, now));
                    self.apply_consequence(consequence);
                }
                _ => self.lifecycle_failed(),
            },
            CallTag::Heartbeat => match message(result) {
                Some(ResponseKind::BrokerHeartbeat(response)) => {
                    let (now, settings) = (self.now, &self.settings);
                    let consequence =
                        self.broker.as_mut().map(|b| b.lifecycle.heartbeat(&response, settings, now));
                    self.apply_consequence(consequence);
                }
                _ => self.lifecycle_failed(),
            },
            CallTag::AlterPartition => self.isr_answered(message(result)),
            CallTag::Placements => self.placements_answered(message(result).as_ref()),
            CallTag::ProducerIds => self.producer_ids_answered(message(result)),
            CallTag::AutoCreate => self.auto_create_answered(message(result)),
            CallTag::TxnPartitions { producer, call } => {
                self.txn_partitions_answered(producer, call, message(result));
            }
            CallTag::TxnMarkers { call } => self.markers_answered(call, message(result)),
            CallTag::ShareState { call } => self.share_state_call_ended(call, message(result)),
            CallTag::DeadLetters { copy } => self.dead_letters_answered(copy, message(result)),
            CallTag::LogEnds { broker } => self.log_ends_received(broker, message(result).as_ref()),
            CallTag::ShareEndOffsets { request } => self.share_end_offsets_read(request, message(result)),
        }
    }

    fn lifecycle_failed(&mut self) {
        if let Some(broker) = &mut self.broker {
            broker.lifecycle.failed(self.now);
        }
    }

    fn apply_consequence(&mut self, consequence: Option<Consequence>) {
        match consequence {
            None | Some(Consequence::None) => {}
            Some(Consequence::Registered(epoch)) => {
                self.log(Level::Info, format!("registered with broker epoch {epoch}"));
            }
            Some(Consequence::FencedChanged(fenced)) => {
                let what = if fenced { "fenced" } else { "unfenced" };
                self.log(Level::Info, format!("this broker is {what}"));
            }
            Some(Consequence::MayStop) => self.broker_released(),
            Some(Consequence::Refused(reason)) => self.fatal(reason),
        }
    }

    /// Closes all logs and writes the files for a clean start.
    pub(crate) fn close_files(&mut self) -> Result<(), kr_log::LogError> {
        let Some(broker) = self.broker.take() else { return Ok(()) };
        let epoch = broker.lifecycle.clean_epoch();
        // A run that never served partitions leaves the files as it found them, clean or not.
        let is_clean = broker.is_serving || broker.joining.is_none() && broker.replicas.were_clean();
        if broker.is_serving {
            broker.replicas.close(&*self.disk, &self.log_dirs.online())?;
        }
        if is_clean {
            for dir in self.log_dirs.online() {
                kr_log::clean_shutdown::write(&*self.disk, &dir, epoch)?;
            }
        }
        Ok(())
    }
}

/// `metadata.version` from which controllers register themselves (3.7-IV0).
const CONTROLLER_REGISTRATION_LEVEL: i16 = 15;

fn message(result: Result<CallReply, CallFailure>) -> Option<ResponseKind> {
    match result {
        Ok(CallReply::Message { response }) => Some(*response),
        Ok(CallReply::Fetch(_)) | Err(_) => None,
    }
}
