//! A node with its parts, and the loop that handles an event completely.
//!
//! This file only connects the parts. Work that one part makes possible is completed by the others in the same turn
//! ([`Node::settle`]). Each part has a state, such as [`Broker`], and a driver, such as [`BrokerDriver`], which borrows
//! the state together with what the part uses. Drivers never call the node.

use std::collections::BTreeSet;
use std::time::Duration;

use kr_coordinator::{ForcedRebalance, GroupAction};
use kr_log::LogError;
use kr_maps::CollectMap;
use kr_metadata::image::ResourceType;
use kr_wire::ids::NodeId;
use kr_wire::time::{Mono, Now};

use crate::api::gate::Gate;
use crate::api::refused_clients::RefusedClients;
use crate::api::table;
use crate::broker::Broker;
use crate::broker::driver::{BrokerDriver, Next};
use crate::config::listeners::SocketRules;
use crate::controller::registration::ControllerRegistration;
use crate::controller::{ControllerDriver, ControllerState};
use crate::env::{Env, FlushPurpose, LocalEvent};
use crate::event::{ConnId, Event, FlushToken, LinkDownReason, LinkId};
use crate::network::conns::ClosedConn;
use crate::network::links::{CallFailure, CallTag, Ended};
use crate::observation::{Observation, ObservedDetail, RequestOutcome};
use crate::output::{Level, Output};
use crate::peers::calls::response_of;
use crate::peers::forward::{ForwardDriver, Forwards};
use crate::quorum::driver::QuorumDriver;
use crate::quorum::{Quorum, QuorumChange};
use crate::request::endpoint::LocalEndpoint;
use crate::status::{BrokerStatus, ControllerStatus, Deadlines, NodeStatus, QuorumStatus};

/// Kafka node. See the crate documentation for its usage.
pub struct Node {
    pub(crate) env: Env,
    pub(crate) quorum: Quorum,
    pub(crate) controller: Option<ControllerState>,
    pub(crate) broker: Option<Broker>,
    forwards: Forwards,
    registration: ControllerRegistration,
    pub(crate) refused_clients: RefusedClients,
    run_state: RunState,
}

/// Progress of a node towards its shutdown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RunState {
    Running,
    /// The broker moves its leaderships to other brokers. The node stops at the deadline, even if this is not complete.
    /// `no_controller_since` is the time since which there has been no active controller.
    ControlledShutdown {
        deadline: Mono,
        no_controller_since: Option<Mono>,
    },
    /// The node resigns as leader of the quorum.
    Resigning,
}

/// Maximum duration of a controlled shutdown.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(30);

impl Node {
    /// Creates a node from the parts that [`crate::start`] has loaded, and the errors of the checkpoints that it ignored.
    pub(crate) fn new(
        mut env: Env,
        quorum: Quorum,
        controller: Option<ControllerState>,
        broker: Option<Broker>,
        unreadable: Vec<LogError>,
    ) -> Self {
        for dir in env.log_dirs.offline() {
            let message = format!(
                "cannot read meta.properties or the logs; log directory {} is offline",
                dir.display()
            );
            env.log(Level::Error, message);
        }
        for error in unreadable {
            env.log(Level::Warn, format!("a checkpoint is ignored: {error}"));
        }
        env.reconfigure_listeners(quorum.image());
        let mut node = Self {
            registration: ControllerRegistration::new(env.random_uuid()),
            env,
            quorum,
            controller,
            broker,
            forwards: Forwards::default(),
            refused_clients: RefusedClients::default(),
            run_state: RunState::Running,
        };
        node.with_quorum(|quorum| quorum.drain_raft());
        node.settle();
        node
    }

    /// Handles an event. The resulting effects are returned by [`Node::poll_output`].
    pub fn handle(&mut self, event: Event, now: Now) {
        self.env.now = now;
        self.env.conns.observer.now = now.mono;
        if self.env.has_stopped {
            return;
        }

        match event {
            Event::Accepted { conn, listener, local, remote } => {
                let local = LocalEndpoint::new(&self.env.settings.listeners, listener, local);
                self.env.conns.accepted(conn, listener, local, remote);
            }
            Event::TlsEstablished { conn, subject } => self.gate(conn).tls_established(subject),
            Event::LoginFailed { conn, cause } => self.gate(conn).report(&cause),
            Event::Frame { conn, frame } => self.frame(conn, frame),
            Event::Closed { conn } => {
                // A producer with acks=0 may close its connection while its last requests wait.
                for frame in self.env.mutes.remove(conn) {
                    self.frame_without_delay(conn, frame);
                }
                self.env.conns.observe_close(conn, RequestOutcome::ClosedByClient);
                let closed = self.env.conns.closed(conn);
                self.connection_closed(closed);
            }
            Event::LinkUp { link } => self.env.links.up(link, now, &mut self.env.out),
            Event::LinkFrame { link, frame } => {
                let ended = self.env.links.frame(link, frame, &mut self.env.out);
                self.calls_ended(ended);
            }
            Event::LinkDown { link, reason } => self.link_down(link, reason),
            Event::Flushed { token, result } => self.flushed(token, result),
            Event::Cleaned { token, result } => {
                self.with_broker(|broker| broker.replica_driver().cleaned(token, result));
            }
            Event::FaultRulesRemoved => self.env.held.release(&self.env.config.fault_rules, now.mono),
            Event::WorkingNodes(nodes) => self.set_working_nodes(nodes),
            Event::Checkpoint => {
                self.with_broker(|broker| broker.checkpoint());
            }
            Event::Tick => self.continue_long_tasks(),
            Event::Shutdown => self.shut_down(),
        }

        self.settle();
        self.env.report_access();
    }

    /// Starts a rebalance of one group, or of all groups that this node coordinates. Returns the groups that exist, or
    /// `None` if this node is not the coordinator. The effects are returned by [`Node::poll_output`].
    pub fn force_rebalance(
        &mut self,
        only: Option<&str>,
        action: GroupAction,
        now: Now,
    ) -> Option<Vec<ForcedRebalance>> {
        self.env.now = now;
        if self.env.has_stopped {
            return None;
        }
        let forced = self.with_broker(|broker| broker.group_driver().force_rebalance(only, action))?;
        self.settle();
        forced
    }

    /// Returns the next effect to perform.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.env.out.pop_front()
    }

    /// Selects the requests to report from now on. The driver must then take the reports after each event.
    pub fn observe(&mut self, detail: ObservedDetail) {
        self.env.conns.observer.detail = detail;
    }

    /// Returns the next report about a request or a connection.
    pub fn poll_observation(&mut self) -> Option<Observation> {
        let observer = &mut self.env.conns.observer;
        let mut report = observer.reports.pop_front()?;
        if let Observation::Refused(refused) = &mut report
            && table::may_omit_topic_names(refused.header.api_key)
        {
            refused.topic_names = observer.topic_names(self.quorum.image(), self.quorum.applied());
        }
        Some(report)
    }

    /// Reports the open requests and connections as ended. The driver calls this before it drops the node.
    pub fn end_observation(&mut self) {
        self.env.conns.observe_end();
    }

    /// Returns the rules that the driver must enforce on the sockets of each listener.
    pub fn socket_rules(&self) -> Vec<SocketRules> {
        self.env.socket_rules()
    }

    /// Returns the time at which [`Event::Tick`] must be sent, unless another event occurs before.
    pub fn next_deadline(&self) -> Option<Mono> {
        if self.env.has_stopped {
            return None;
        }
        let shutdown = match self.run_state {
            RunState::ControlledShutdown { deadline, no_controller_since } => {
                let alone = no_controller_since.map(|since| since + self.env.settings.quorum_fetch_timeout);
                Some(alone.map_or(deadline, |at| at.min(deadline)))
            }
            RunState::Running | RunState::Resigning => None,
        };
        [
            self.quorum.raft.next_deadline(),
            Some(self.quorum.snapshots.next_deadline()),
            self.env.links.next_deadline(),
            self.controller.as_ref().and_then(ControllerState::next_deadline),
            self.broker.as_ref().and_then(Broker::next_deadline),
            self.forwards.next_deadline(),
            self.env.log_limit.next_deadline(),
            self.env.login_failures.next_deadline(),
            self.env.mutes.next_deadline(),
            self.env.held.next_deadline(),
            self.env.conns.observer.counts_due,
            self.has_long_task().then_some(self.env.now.mono),
            shutdown,
        ]
        .into_iter()
        .flatten()
        .min()
    }

    /// Returns the status of the node.
    pub fn status(&self) -> NodeStatus {
        let raft = self.quorum.raft.status();
        let committed = self.quorum.committed();
        NodeStatus {
            node_id: self.env.config.node_id,
            roles: self.env.config.roles,
            deadlines: Deadlines {
                quorum: self.quorum.raft.state_deadline(),
                sessions: self.controller.as_ref().map(ControllerState::session_ends).unwrap_or_default(),
            },
            quorum: QuorumStatus {
                state: match raft.role {
                    kr_raft::Role::Unattached => "unattached",
                    kr_raft::Role::Prospective => "prospective",
                    kr_raft::Role::Candidate => "candidate",
                    kr_raft::Role::Leader => "leader",
                    kr_raft::Role::Follower if raft.is_voter => "follower",
                    kr_raft::Role::Follower => "observer",
                    kr_raft::Role::Resigned => "resigned",
                },
                leader: raft.leader,
                epoch: raft.epoch,
                high_watermark: (committed.0 > 0).then_some(committed),
                log_end: self.quorum.log.end_offset(),
                applied: self.quorum.applied(),
                directory: self.quorum.raft.directory(),
                kraft_version: self.quorum.raft.kraft_version(),
                voters: self.quorum.raft.voters().keys().map(|key| (key.id, key.directory)).collect_map(),
            },
            active_controller: self.is_active_controller(),
            controller: self.controller_status(),
            broker: self.broker.as_ref().map(|broker| BrokerStatus {
                epoch: broker.lifecycle.epoch(),
                fenced: broker.lifecycle.is_fenced(),
                partitions: broker.replicas.len(),
                leading: broker.replicas.leading(),
                under_replicated: broker.replicas.under_replicated(),
            }),
        }
    }

    fn controller_status(&self) -> Option<ControllerStatus> {
        let is_starting = self.broker.as_ref().is_some_and(|broker| broker.lifecycle.is_fenced());
        (self.is_active_controller() && !is_starting)
            .then(|| ControllerStatus::of(self.quorum.image(), self.env.config.compares_logs))
    }

    pub(crate) fn is_active_controller(&self) -> bool {
        self.controller.as_ref().is_some_and(ControllerState::is_active)
    }

    /// Runs the driver of the quorum, then informs the other parts of what has changed.
    pub(crate) fn with_quorum<T>(&mut self, run: impl FnOnce(&mut QuorumDriver<'_>) -> T) -> T {
        let result = run(&mut QuorumDriver { quorum: &mut self.quorum, env: &mut self.env });
        self.handle_quorum_changes();
        result
    }

    /// Runs the driver of the controller. Returns `None` if this node is not a controller.
    pub(crate) fn with_controller<T>(
        &mut self,
        run: impl FnOnce(&mut ControllerDriver<'_>) -> T,
    ) -> Option<T> {
        let controller = self.controller.as_mut()?;
        let result = run(&mut ControllerDriver { controller, quorum: &mut self.quorum, env: &mut self.env });
        self.handle_quorum_changes();
        Some(result)
    }

    /// Runs the driver of the broker. Returns `None` if this node is not a broker.
    pub(crate) fn with_broker<T>(&mut self, run: impl FnOnce(&mut BrokerDriver<'_>) -> T) -> Option<T> {
        let broker = self.broker.as_mut()?;
        Some(run(&mut BrokerDriver { broker, quorum: &self.quorum, env: &mut self.env }))
    }

    pub(crate) fn gate(&mut self, conn: ConnId) -> Gate<'_> {
        Gate::new(&mut self.env, self.quorum.image(), conn)
    }

    pub(crate) fn forward_driver(&mut self) -> ForwardDriver<'_> {
        ForwardDriver {
            is_active_controller: self.is_active_controller(),
            forwards: &mut self.forwards,
            quorum: &self.quorum,
            env: &mut self.env,
        }
    }

    /// Continues tasks that would take longer than the timeouts of the quorum. There is one tick per turn, after all
    /// events that have arrived, so other nodes get their answers in between.
    fn continue_long_tasks(&mut self) {
        self.quorum.allow_apply();
        self.with_controller(|controller| controller.append_rest());
        self.with_broker(|broker| broker.continue_start());
    }

    /// Returns true if a task continues in the next turn.
    fn has_long_task(&self) -> bool {
        self.quorum.is_behind()
            || self.controller.as_ref().is_some_and(ControllerState::has_rest)
            || self.broker.as_ref().is_some_and(Broker::has_replicas_to_assign)
    }

    /// Runs all parts until none of them has work left.
    fn settle(&mut self) {
        self.handle_failed_chores();
        self.tick();
        loop {
            let mut moved = self.apply_committed();
            moved |= self.with_controller(|controller| controller.run()).unwrap_or(false);
            moved |= self.with_broker(|broker| broker.run()).unwrap_or(false);
            while let Some((conn, frame)) = self.broker.as_mut().and_then(Broker::next_early) {
                self.frame(conn, frame);
                moved = true;
            }
            while let Some((conn, frame)) = self.env.mutes.next_unmuted(self.env.now.mono, &mut self.env.out)
            {
                self.unmuted_frame(conn, frame);
                moved = true;
            }
            moved |= self.handle_local_events();
            self.with_quorum(|quorum| quorum.drain_raft());
            if self.env.has_stopped || !moved && self.env.local_events.is_empty() {
                break;
            }
        }
        self.force_late_shutdown();
        self.env.continue_housekeeping();
    }

    /// Returns the chores of the node, which a driver finishes before it lets others use the files.
    pub fn housekeeping(&self) -> &kr_log::Housekeeping {
        &self.env.housekeeping
    }

    /// Handles the errors of chores like those of other disk operations.
    fn handle_failed_chores(&mut self) {
        for error in self.env.housekeeping.take_failures() {
            let handled =
                self.with_broker(|broker| broker.replica_driver().storage_failed(&error, "keep its files"));
            if handled.is_none() {
                self.env.fatal(error.to_string());
            }
        }
    }

    /// Runs the tasks of all parts that are due.
    fn tick(&mut self) {
        if self.quorum.raft.next_deadline().is_some_and(|at| at <= self.env.now.mono) {
            self.raft_event(kr_raft::Event::Tick);
        }
        let late = self.env.links.expire(self.env.now, &mut self.env.out);
        self.calls_ended(late);
        self.env.tick_log();
        self.env.close_failed_logins();
        self.env.release_held();
        self.env.conns.report_due_counts();
        self.with_quorum(|quorum| quorum.clean_snapshots());
        self.with_controller(|controller| controller.tick());
        self.registration.tick(&mut self.env, &self.quorum);
        self.forward_driver().tick();
        self.with_broker(|broker| broker.tick());
    }

    /// Applies committed metadata and passes the changes to the broker. Returns `true` if there were any.
    fn apply_committed(&mut self) -> bool {
        let Some(mut moved) = self.with_quorum(|quorum| quorum.apply_committed()) else { return false };
        if let Some(delta) = self.quorum.publish() {
            let image = self.quorum.image();
            self.env.quotas.changed(&delta.quotas, image);
            self.env.tokens.changed(&delta.tokens, image);
            if !delta.acls.is_empty() {
                self.env.authorizer.acls_changed(&delta.acls, image);
            }

            let is_own = |name: &str| name.parse() == Ok(self.env.config.node_id.0);
            if delta.configs.iter().any(|(kind, name)| *kind == ResourceType::Broker && is_own(name)) {
                self.env.reconfigure_listeners(self.quorum.image());
            }
            self.env.disconnect_moved_brokers(&self.quorum, &delta.brokers);
            self.with_broker(|broker| broker.publish(&delta));
            moved = true;
        }
        if moved {
            self.with_quorum(|quorum| quorum.maybe_snapshot());
        }
        moved
    }

    /// Handles the events that the node has caused itself. Returns `true` if there were any.
    fn handle_local_events(&mut self) -> bool {
        let has_events = !self.env.local_events.is_empty();
        while !self.env.has_stopped
            && let Some(event) = self.env.local_events.pop_front()
        {
            match event {
                LocalEvent::Request(request) => {
                    let (ctx, request) = *request;
                    self.serve(&ctx, request.into(), None);
                }
                LocalEvent::CallEnded(ended) => self.call_ended(ended),
                LocalEvent::Closed(closed) => self.connection_closed(closed),
            }
        }
        has_events
    }

    pub(crate) fn raft_event(&mut self, event: kr_raft::Event) {
        self.with_quorum(|quorum| quorum.raft_event(event));
    }

    fn handle_quorum_changes(&mut self) {
        while let Some(change) = self.quorum.next_change() {
            match change {
                QuorumChange::Leader => self.controller_moved(),
                QuorumChange::LostLeadership => {
                    self.with_controller(|controller| controller.resign());
                }
                QuorumChange::Stopped => self.raft_stopped(),
            }
        }
    }

    /// Handles a change of the active controller: sends all pending requests to the new one.
    fn controller_moved(&mut self) {
        if let Some(active) = self.quorum.leader() {
            let ended = self.env.links.leave_controllers(active, &mut self.env.out);
            self.calls_ended(ended);
        }
        self.with_broker(|broker| broker.controller_moved());
        self.registration.controller_moved();
        self.forward_driver().send_idle();
    }

    fn set_working_nodes(&mut self, nodes: BTreeSet<NodeId>) {
        self.env.config.working_nodes = nodes;
        self.env.links.patience = self.env.config.link_patience();
        self.with_controller(|controller| controller.update_patience());
        self.raft_event(kr_raft::Event::Patience(self.env.config.quorum_patience()));
    }

    fn link_down(&mut self, link: LinkId, reason: LinkDownReason) {
        let Some((purpose, ended)) = self.env.links.down(link, reason) else { return };
        self.calls_ended(ended);
        if self.env.settings.hints && purpose.is_always_used() {
            self.with_controller(|controller| controller.link_lost(purpose.peer()));
            self.raft_event(kr_raft::Event::PeerLost { node: purpose.peer() });
        }
    }

    fn calls_ended(&mut self, ended: Vec<Ended>) {
        ended.into_iter().for_each(|ended| self.call_ended(ended));
    }

    /// Passes the result of a request from this node to the part that sent it.
    fn call_ended(&mut self, Ended { tag, result }: Ended) {
        if let Err(failure @ (CallFailure::Unsupported | CallFailure::Garbled)) = &result {
            self.env.log(Level::Warn, format!("a call to a peer failed: {failure:?} {tag:?}"));
        }
        match tag {
            CallTag::Raft { call } => self.with_quorum(|quorum| quorum.raft_answered(call, result)),
            CallTag::Forward { token } => self.forward_driver().forward_ended(token, result),
            CallTag::LogEnds { broker } => {
                self.with_controller(|controller| {
                    controller.log_ends_received(broker, response_of(result).as_ref())
                });
            }
            CallTag::RegisterController => self.registration.answered(response_of(result)),
            _ => {
                if self.with_broker(|broker| broker.call_ended(tag, result)) == Some(Next::Stop) {
                    self.broker_released();
                }
            }
        }
    }

    fn flushed(&mut self, token: FlushToken, result: Result<(), String>) {
        let Some(purpose) = self.env.flush_ended(token) else { return };
        match (result, purpose) {
            (Ok(()), FlushPurpose::Metadata { id, mark }) => {
                self.with_quorum(|quorum| quorum.metadata_flushed(id, mark));
            }
            (Ok(()), FlushPurpose::Partition { key, mark }) => {
                self.with_broker(|broker| broker.replica_driver().partition_flushed(key, mark));
            }
            // `settle` handles the errors of chores, because any thread may have met them.
            (_, FlushPurpose::Housekeeping) => {}
            // After a failed fsync, the operating system may have discarded the unwritten data. The log can then no
            // longer be trusted.
            (Err(error), FlushPurpose::Metadata { .. }) => {
                self.env.fatal(format!("cannot flush the metadata log: {error}"));
            }
            (Err(error), FlushPurpose::Partition { key, .. }) => {
                self.with_broker(|broker| broker.replica_driver().partition_not_flushed(key, error));
            }
        }
    }

    /// Handles a closed connection. Requests that only this client waited for are dropped.
    fn connection_closed(&mut self, closed: ClosedConn) {
        self.env.mutes.remove(closed.conn);
        self.env.held.closed(closed.conn);
        for token in &closed.unanswered {
            self.raft_event(kr_raft::Event::RequestGone { id: kr_raft::RequestId(token.0) });
        }
        self.with_broker(|broker| broker.connection_closed(&closed));
        if self.env.settings.hints
            && let Some(broker) = closed.peer
        {
            self.with_controller(|controller| controller.broker_lost(broker));
        }
    }

    /// Starts a controlled shutdown. If called again, closes the files and stops immediately.
    fn shut_down(&mut self) {
        if self.run_state != RunState::Running {
            self.run_state = RunState::Resigning;
            return self.raft_stopped();
        }
        let now = self.env.now;
        let deadline = now.mono + SHUTDOWN_TIMEOUT;
        self.run_state = RunState::ControlledShutdown { deadline, no_controller_since: None };
        let may_stop_now = match &mut self.broker {
            Some(broker) if self.env.settings.controlled_shutdown => broker.lifecycle.shut_down(now),
            _ => true,
        };
        if may_stop_now {
            self.broker_released();
        }
    }

    /// Stops without the controller's agreement if the shutdown takes too long or there is no active controller.
    fn force_late_shutdown(&mut self) {
        let RunState::ControlledShutdown { deadline, no_controller_since } = &mut self.run_state else {
            return;
        };
        let now = self.env.now.mono;
        match (self.quorum.leader(), *no_controller_since) {
            (Some(_), _) => *no_controller_since = None,
            (None, None) => *no_controller_since = Some(now),
            (None, Some(_)) => {}
        }
        let patience = self.env.settings.quorum_fetch_timeout;
        let is_late = *deadline <= now || no_controller_since.is_some_and(|since| since + patience <= now);
        if is_late && !self.env.has_stopped {
            self.env.log(Level::Warn, "stopping without the controller's consent".to_owned());
            self.broker_released();
        }
    }

    /// Continues the shutdown after the broker may stop: resigns as leader of the quorum.
    fn broker_released(&mut self) {
        if matches!(self.run_state, RunState::ControlledShutdown { .. }) && !self.env.has_stopped {
            self.run_state = RunState::Resigning;
            self.raft_event(kr_raft::Event::Shutdown);
        }
    }

    /// Completes the shutdown after the raft state machine has stopped: closes the files.
    fn raft_stopped(&mut self) {
        if self.run_state != RunState::Resigning || self.env.has_stopped {
            return;
        }
        self.with_quorum(|quorum| quorum.snapshot_for_restart());
        if self.env.has_stopped {
            return;
        }
        if let Some(Err(error)) = self.broker.take().map(|broker| broker.close(&self.env)) {
            return self.env.fatal(format!("cannot close the logs: {error}"));
        }

        self.env.housekeeping.finish();
        if let Some(error) = self.env.housekeeping.take_failures().pop() {
            return self.env.fatal(format!("cannot close the logs: {error}"));
        }
        self.env.has_stopped = true;
        self.env.out.push_back(Output::Stopped);
    }
}
