//! Connects the parts of a broker: runs their timers, and passes them new metadata, the results of their appends and the
//! responses to their requests.

use kr_kafka::{features, topic_name};
use kr_metadata::Delta;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};

use super::Broker;
use super::coordinators::CoordinatorDriver;
use super::group::GroupDriver;
use super::lifecycle::{Consequence, Identity};
use super::replica::ReplicaDriver;
use super::replica::joining::Joining;
use super::replica::produce::produce_decided;
use super::replica::waits::{CoordinatorKind, Owner};
use super::share::ShareDriver;
use super::txn::TxnDriver;
use crate::env::Env;
use crate::network::conns::ClosedConn;
use crate::network::links::{CallFailure, CallReply, CallTag};
use crate::output::Level;
use crate::peers::calls::response_of;
use crate::quorum::Quorum;

/// Broker with the parts of the node that it uses.
pub(crate) struct BrokerDriver<'a> {
    pub(crate) broker: &'a mut Broker,
    pub(crate) quorum: &'a Quorum,
    pub(crate) env: &'a mut Env,
}

/// Next step of the node after a response to its broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Next {
    Continue,
    /// The controller has completed the controlled shutdown.
    Stop,
}

impl BrokerDriver<'_> {
    pub(crate) fn replica_driver(&mut self) -> ReplicaDriver<'_> {
        ReplicaDriver { replicas: &mut self.broker.replicas, quorum: self.quorum, env: self.env }
    }

    pub(crate) fn share_driver(&mut self) -> ShareDriver<'_> {
        let Broker { shares, replicas, auto_create, .. } = self.broker;
        ShareDriver { shares, replicas, auto_create, quorum: self.quorum, env: self.env }
    }

    pub(crate) fn group_driver(&mut self) -> GroupDriver<'_> {
        let Broker { groups, shares, replicas, auto_create, .. } = self.broker;
        GroupDriver { groups, shares, replicas, auto_create, quorum: self.quorum, env: self.env }
    }

    pub(crate) fn txn_driver(&mut self) -> TxnDriver<'_> {
        let Broker { transactions, groups, shares, replicas, auto_create, .. } = self.broker;
        TxnDriver { transactions, groups, shares, replicas, auto_create, quorum: self.quorum, env: self.env }
    }

    /// Runs all tasks that are due.
    pub(crate) fn tick(&mut self) {
        self.heartbeat();
        // An earlier checkpoint would lack the logs that are not open yet.
        if self.broker.is_serving {
            for owner in self.broker.replicas.appends.expired(self.env.now.mono) {
                self.append_decided(owner, ErrorCode::REQUEST_TIMED_OUT);
            }
            self.replica_driver().tick_replicas();
        }
        self.group_driver().tick_coordinators();
        self.txn_driver().tick_coordinators();
        self.txn_driver().tick_txn_writes();
        self.share_driver().tick_coordinators();
        self.share_driver().tick_share_partitions();
        self.share_driver().tick_share_requests();
        self.replica_driver().tick_delete_records();
        let epoch = self.broker.lifecycle.epoch();
        self.txn_driver().tick_producer_ids(epoch);
        self.broker.auto_create.tick(self.env, self.quorum);
    }

    /// Writes the checkpoints, unless logs are still being opened.
    pub(crate) fn checkpoint(&mut self) {
        if self.broker.is_serving {
            self.replica_driver().checkpoint_all();
        }
    }

    /// Completes work that the changes of this turn made possible. Returns `true` if there was any.
    pub(crate) fn run(&mut self) -> bool {
        let mut moved = self.start_serving();
        if self.broker.is_serving && !self.broker.answers_clients {
            let own = self.quorum.image().broker(self.env.config.node_id);
            self.broker.answers_clients = own.is_some_and(|own| !own.fenced);
        }
        moved |= self.run_replicas();
        moved |= self.group_driver().load_coordinators();
        moved |= self.txn_driver().load_coordinators();
        moved |= self.share_driver().load_coordinators();
        moved |= self.share_driver().run_share_partitions();
        moved |= self.share_driver().run_dead_letters();
        moved |= self.share_driver().run_share_state_calls();
        moved |= self.group_driver().receive_share_states();
        if self.broker.replicas.take_directory_failure() {
            self.broker.lifecycle.send_soon(self.env.now);
        }
        moved
    }

    /// Informs everything that waits for a partition that has changed, then sends the requests of the replicas.
    fn run_replicas(&mut self) -> bool {
        let touched = self.broker.replicas.take_touched();
        let mut moved = !touched.is_empty();
        for &key in &touched {
            for (owner, code) in self.broker.replicas.examine(key) {
                self.append_decided(owner, code);
            }
            self.replica_driver().wake_fetches(key);
            self.share_driver().partition_moved_for_shares(key);
        }
        self.replica_driver().answer_woken_fetches();
        self.share_driver().answer_woken_share_fetches();
        self.replica_driver().wake_delete_records(touched.iter().copied());

        // A follower could truncate its log and write checkpoints, which would lack the logs that are not open yet.
        if !self.broker.is_serving {
            return moved;
        }

        self.replica_driver().release_names();
        moved |= self.replica_driver().save_log_starts();
        let epoch = self.broker.lifecycle.epoch();
        self.replica_driver().send_requests(epoch) || moved
    }

    /// Passes the result of replicating an append to the request or coordinator that waits for it.
    fn append_decided(&mut self, owner: Owner, code: ErrorCode) {
        match owner {
            Owner::Produce { token, topic, partition } => {
                let replicas = &mut self.broker.replicas;
                let answer = produce_decided(self.quorum.image(), replicas, token, (topic, partition), code);
                self.env.answer(token, answer);
            }
            Owner::Marker { token, position, marker } => {
                self.txn_driver().marker_decided(token, position, marker, code)
            }
            Owner::Coordinator(append) => match append.kind {
                CoordinatorKind::Groups => self.group_driver().shard_append_decided(append, code),
                CoordinatorKind::Transactions => self.txn_driver().shard_append_decided(append, code),
                CoordinatorKind::ShareStates => self.share_driver().shard_append_decided(append, code),
            },
        }
    }

    /// Sends the registration or the next heartbeat to the controller, if one is due.
    fn heartbeat(&mut self) {
        let Broker { lifecycle, is_serving, .. } = self.broker;
        let now = self.env.now;
        if !lifecycle.is_due(now) {
            return;
        }

        let applied = self.quorum.applied();
        let committed = self.quorum.committed();
        let is_registration_applied = lifecycle.epoch().is_some_and(|epoch| {
            self.quorum.image().broker(self.env.config.node_id).is_some_and(|b| b.epoch == epoch)
        });
        let is_ready = is_registration_applied && applied >= committed && *is_serving;

        let features = features::of_broker();
        let online_dirs = self.env.log_dirs.ids(true);
        let identity = Identity {
            config: &self.env.config,
            listeners: &self.env.settings.listeners,
            log_dirs: &online_dirs,
            features: &features,
        };
        let Some(mut request) = lifecycle.request(&identity, applied, is_ready, now) else { return };

        let tag = match &mut request {
            RequestKind::BrokerHeartbeat(beat) => {
                beat.offline_log_dirs = self.env.log_dirs.ids(false).into_iter().map(|id| id.0).collect();
                CallTag::Heartbeat
            }
            _ => CallTag::RegisterBroker,
        };
        if !self.env.call_controller(self.quorum, tag, request) {
            lifecycle.failed(now);
        }
    }

    /// Repeats pending requests, because another controller is active.
    pub(crate) fn controller_moved(&mut self) {
        self.broker.lifecycle.send_soon(self.env.now);
        self.broker.replicas.controller_moved();
    }

    /// Drops the requests and sessions of a closed connection.
    pub(crate) fn connection_closed(&mut self, closed: &ClosedConn) {
        for token in &closed.unanswered {
            self.broker.replicas.fetches.remove(*token);
            self.broker.shares.requests.remove(*token);
        }
        self.broker.replicas.fetch_sessions.connection_closed(closed.conn);
        self.broker.early.retain(|(conn, _)| *conn != closed.conn);
        for member in self.broker.shares.sessions.of_connection(closed.conn) {
            self.share_driver().end_share_session(&member);
        }
    }

    /// Updates the broker for committed metadata.
    pub(crate) fn publish(&mut self, delta: &Delta) {
        if delta.brokers.contains(&self.env.config.node_id) || self.broker.lifecycle.is_shutting_down() {
            self.broker.lifecycle.send_soon(self.env.now);
        }
        if !delta.configs.is_empty() {
            self.broker.replicas.last_settings.clear();
        }
        if self.broker.is_serving {
            self.replica_driver().publish_to_replicas(delta);
            self.publish_to_others(delta);
        } else {
            #[cfg(feature = "mutants")]
            if self.env.config.mutants.opens_logs_during_replay {
                self.replica_driver().remove_logs_during_replay();
            }
            self.start_serving();
        }
    }

    fn publish_to_others(&mut self, delta: &Delta) {
        self.group_driver().publish_to_groups(delta);
        self.txn_driver().publish_to_transactions(delta);
        self.share_driver().publish_to_share_states(delta);
        self.broker.auto_create.publish(self.quorum.image(), delta);
    }

    /// Opens the next logs and assigns the next replicas before the broker takes part.
    pub(crate) fn continue_start(&mut self) {
        let Broker { joining: Some(joining), replicas, .. } = self.broker else { return };
        joining.assign_next(&mut ReplicaDriver { replicas, quorum: self.quorum, env: self.env });
    }

    /// Starts to lead and follow partitions after the metadata contains this run's registration, which ended all
    /// leaderships of earlier runs. Returns `true` if the broker starts now. (Kafka installs its publishers after the
    /// initial catch-up.)
    fn start_serving(&mut self) -> bool {
        if self.broker.is_serving {
            return false;
        }
        let image = self.quorum.image();
        let registered = image.broker(self.env.config.node_id).map(|b| b.epoch);
        if registered.is_none() || self.broker.lifecycle.epoch() != registered {
            return false;
        }

        if self.broker.joining.is_none() {
            // Every log is older than the registration, so this is the first metadata that knows all their topics.
            self.replica_driver().remove_leftovers();
            self.broker.joining = Some(Joining::new(image.clone()));
            self.continue_start();
        }
        let Some(joining) = self.broker.joining.take_if(|joining| !joining.has_more()) else { return false };
        self.broker.is_serving = true;
        // The controller could not unfence the broker before.
        self.broker.lifecycle.send_soon(self.env.now);
        self.broker.replicas.await_followers(self.env.now);
        // The coordinators need only the partitions of their own topics.
        let all = Delta::initial(image, topic_name::is_internal);
        let since = Delta::between(joining.image(), image);
        self.replica_driver().publish_to_replicas(&Delta { brokers: all.brokers.clone(), ..since });
        self.publish_to_others(&all);
        true
    }

    /// Passes the result of a request from this broker to the part that sent it.
    pub(crate) fn call_ended(&mut self, tag: CallTag, result: Result<CallReply, CallFailure>) -> Next {
        match tag {
            CallTag::RegisterBroker | CallTag::Heartbeat => {
                return self.lifecycle_answered(response_of(result));
            }
            CallTag::ReplicaFetch { leader, generation } => {
                self.replica_driver().replica_fetched(leader, generation, result);
            }
            CallTag::InterruptFetch => {}
            CallTag::AlterPartition => self.replica_driver().isr_answered(response_of(result)),
            CallTag::Placements => self.replica_driver().placements_answered(response_of(result).as_ref()),
            CallTag::AutoCreate => self.broker.auto_create.answered(self.env, response_of(result)),
            CallTag::ProducerIds => self.txn_driver().producer_ids_answered(response_of(result)),
            CallTag::TxnPartitions { producer, call } => {
                self.txn_driver().txn_partitions_answered(producer, call, response_of(result));
            }
            CallTag::TxnMarkers { call } => self.txn_driver().markers_answered(call, response_of(result)),
            CallTag::ShareState { call } => {
                self.share_driver().share_state_call_ended(call, response_of(result))
            }
            CallTag::DeadLetters { copy } => {
                self.share_driver().dead_letters_answered(copy, response_of(result))
            }
            CallTag::ShareEndOffsets { request } => {
                self.share_driver().share_end_offsets_read(request, response_of(result));
            }
            // The broker does not send these.
            CallTag::Raft { .. }
            | CallTag::Forward { .. }
            | CallTag::RegisterController
            | CallTag::LogEnds { .. } => {}
        }
        Next::Continue
    }

    /// Handles the response to a registration or a heartbeat, or `None` if there is none.
    fn lifecycle_answered(&mut self, response: Option<ResponseKind>) -> Next {
        let lifecycle = &mut self.broker.lifecycle;
        let now = self.env.now;
        let consequence = match response {
            Some(ResponseKind::BrokerRegistration(response)) => lifecycle.registered(&response, now),
            Some(ResponseKind::BrokerHeartbeat(response)) => {
                lifecycle.heartbeat(&response, &self.env.settings, now)
            }
            _ => {
                lifecycle.failed(now);
                Consequence::None
            }
        };

        match consequence {
            Consequence::None => {}
            Consequence::Registered(epoch) => {
                self.env.log(Level::Info, format!("registered with broker epoch {epoch}"));
            }
            Consequence::FencedChanged(fenced) => {
                let what = if fenced { "fenced" } else { "unfenced" };
                self.env.log(Level::Info, format!("this broker is {what}"));
            }
            Consequence::MayStop => return Next::Stop,
            Consequence::Refused(reason) => self.env.fatal(reason),
        }
        Next::Continue
    }
}
