//! A node with its components, and the loop that handles an event completely.
//!
//! This file only connects the components. Work that one component makes possible is completed by the others in the
//! same turn ([`Node::settle`]).

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::Display;
use std::sync::Arc;

use kr_log::{Disk, DiskFile, FlushMark, LogError};
use kr_raft::FlushId;
use kr_wire::ids::{NodeId, Uuid};
use kr_wire::message::ResponseKind;
use kr_wire::time::{Mono, Now};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::Rng;

use crate::api::refused_clients::RefusedClients;
use crate::broker::Broker;
use crate::broker::replica::partition::PartitionKey;
use crate::broker::replica::preload::Joining;
use crate::config::{NodeConfig, Settings};
use crate::controller::ControllerDrive;
use crate::event::{ConnId, Event, FlushToken, LinkDownReason, LinkId};
use crate::log_dirs::LogDirs;
use crate::log_limit::LogLimit;
use crate::network::conns::Conns;
use crate::network::forward::Forwards;
use crate::network::links::{CallReply, CallTag, Ended, Links};
use crate::output::{Level, Output};
use crate::quorum::Quorum;
use crate::status::{BrokerStatus, ControllerStatus, NodeStatus, QuorumStatus};
use crate::view::ClusterView;

/// Purpose of a flush.
#[derive(Debug)]
pub(crate) enum FlushPurpose {
    /// Flush of the metadata log, requested by the raft state machine.
    Metadata { id: FlushId, mark: FlushMark },
    /// Flush of a partition's log, which shortens the recovery at the next start.
    Partition { key: PartitionKey, mark: FlushMark },
}

/// Kafka node. See the crate documentation for its usage.
pub struct Node {
    pub(crate) config: NodeConfig,
    pub(crate) settings: Settings,
    /// Effective Kafka properties from the profile and the user.
    pub(crate) properties: BTreeMap<String, String>,
    pub(crate) disk: Arc<dyn Disk>,
    pub(crate) log_dirs: LogDirs,
    pub(crate) now: Now,
    pub(crate) rng: ChaCha8Rng,
    pub(crate) out: VecDeque<Output>,
    pub(crate) conns: Conns,
    pub(crate) links: Links,
    pub(crate) quorum: Quorum,
    pub(crate) controller: Option<ControllerDrive>,
    pub(crate) broker: Option<Broker>,
    pub(crate) forwards: Forwards,
    /// Incarnation id of this run for the controller registration.
    pub(crate) incarnation: Uuid,
    /// Nodes whose connections were closed and that have not sent a heartbeat since then (profile `fast`).
    pub(crate) lost: BTreeSet<NodeId>,
    /// True if this controller is registered with the current leader of the quorum.
    pub(crate) registered_controller: bool,
    log_limit: LogLimit,
    pub(crate) refused_clients: RefusedClients,
    flushes: BTreeMap<FlushToken, FlushPurpose>,
    next_flush: u64,
    /// Responses of this node to its own requests.
    local_replies: VecDeque<(CallTag, ResponseKind)>,
    life: Life,
}

/// Life cycle of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Life {
    Running,
    /// The broker moves its leaderships to other brokers. The node stops at the deadline, even if this is not complete.
    /// `no_controller_since` is the time since which there has been no active controller.
    Leaving {
        deadline: Mono,
        no_controller_since: Option<Mono>,
    },
    /// The node resigns as leader of the quorum.
    Resigning,
    /// The node has stopped or failed. Further events are ignored.
    Over,
}

/// Maximum duration of a controlled shutdown.
const SHUTDOWN_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(30);

/// Components of a node, loaded by [`crate::start`].
pub(crate) struct Parts {
    pub(crate) config: NodeConfig,
    pub(crate) settings: Settings,
    pub(crate) disk: Arc<dyn Disk>,
    pub(crate) log_dirs: LogDirs,
    pub(crate) quorum: Quorum,
    pub(crate) controller: Option<ControllerDrive>,
    pub(crate) broker: Option<Broker>,
    pub(crate) rng: ChaCha8Rng,
    pub(crate) now: Now,
    /// Errors of the checkpoints that were ignored.
    pub(crate) unreadable: Vec<LogError>,
}

impl Node {
    /// Creates a node from its loaded components.
    pub(crate) fn new(parts: Parts) -> Self {
        let properties = parts.config.effective_properties();
        let mut node = Self {
            links: Links::new(parts.config.node_id),
            config: parts.config,
            settings: parts.settings,
            properties,
            disk: parts.disk,
            log_dirs: parts.log_dirs,
            now: parts.now,
            rng: parts.rng,
            out: VecDeque::new(),
            conns: Conns::default(),
            quorum: parts.quorum,
            controller: parts.controller,
            broker: parts.broker,
            forwards: Forwards::default(),
            incarnation: Uuid::nil(),
            lost: BTreeSet::new(),
            registered_controller: false,
            log_limit: LogLimit::default(),
            refused_clients: RefusedClients::default(),
            flushes: BTreeMap::new(),
            next_flush: 0,
            local_replies: VecDeque::new(),
            life: Life::Running,
        };
        node.incarnation = node.random_uuid();
        for dir in node.log_dirs.offline() {
            let message = format!("cannot read meta.properties; log directory {} is offline", dir.display());
            node.log(Level::Error, message);
        }
        for error in parts.unreadable {
            node.log(Level::Warn, format!("a checkpoint is ignored: {error}"));
        }
        node.drain_raft();
        node.settle();
        node
    }

    /// Handles an event. The resulting effects are returned by [`Node::poll_output`].
    pub fn handle(&mut self, event: Event, now: Now) {
        self.now = now;
        if self.life == Life::Over {
            return;
        }
        match event {
            Event::Accepted { conn, listener, local, remote } => {
                self.conns.accepted(conn, listener, local, remote);
            }
            Event::Frame { conn, frame } => self.frame(conn, frame),
            Event::Closed { conn } => self.connection_gone(conn),
            Event::LinkUp { link } => self.links.up(link, now, &mut self.out),
            Event::LinkFrame { link, frame } => {
                let ended = self.links.frame(link, frame, &mut self.out);
                self.calls_ended(ended);
            }
            Event::LinkDown { link, reason } => self.link_down(link, reason),
            Event::Flushed { token, result } => self.flushed(token, result),
            Event::Cleaned { token, result } => self.cleaned(token, result),
            Event::Tick => self.continue_long_tasks(),
            Event::Shutdown => self.shut_down(),
        }
        self.settle();
    }

    /// Continues tasks that would take longer than the timeouts of the quorum. There is one tick per turn, after all
    /// events that have arrived, so other nodes get their answers in between.
    fn continue_long_tasks(&mut self) {
        self.quorum.allow_apply();
        self.append_rest();
        self.open_logs_ahead();
        self.assign_next_replicas();
    }

    /// Returns true if a task continues in the next turn.
    fn has_long_task(&self) -> bool {
        let joining = self.broker.as_ref().and_then(|broker| broker.joining.as_ref());
        self.quorum.is_behind()
            || self.controller.as_ref().is_some_and(ControllerDrive::has_rest)
            || joining.is_some_and(Joining::has_more)
    }

    /// Returns the next effect to perform.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.out.pop_front()
    }

    /// Returns the time at which [`Event::Tick`] must be sent, unless another event occurs before.
    pub fn next_deadline(&self) -> Option<Mono> {
        let leaving = match self.life {
            Life::Leaving { deadline, no_controller_since } => {
                let alone = no_controller_since.map(|since| since + self.settings.quorum_fetch_timeout);
                Some(alone.map_or(deadline, |at| at.min(deadline)))
            }
            Life::Running | Life::Resigning => None,
            Life::Over => return None,
        };
        [
            self.quorum.raft.next_deadline(),
            Some(self.quorum.snapshots.next_deadline()),
            self.links.next_deadline(),
            self.controller.as_ref().and_then(ControllerDrive::next_deadline),
            self.broker.as_ref().and_then(Broker::next_deadline),
            self.forwards.next_deadline(),
            self.log_limit.next_deadline(),
            self.has_long_task().then_some(self.now.mono),
            leaving,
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
            node_id: self.config.node_id,
            roles: self.config.roles,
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
        (self.is_active_controller() && !is_starting).then(|| ControllerStatus::of(self.quorum.image()))
    }

    /// Runs all components until none of them has work left.
    fn settle(&mut self) {
        if self.quorum.raft.next_deadline().is_some_and(|at| at <= self.now.mono) {
            self.raft_event(kr_raft::Event::Tick);
        }
        let late = self.links.expire(self.now, &mut self.out);
        self.calls_ended(late);
        self.tick_log();
        self.clean_snapshots();
        self.tick_controller();
        self.tick_broker();
        loop {
            let mut moved = self.apply_committed();
            moved |= self.run_controller();
            moved |= self.run_broker();
            while let Some((tag, response)) = self.local_replies.pop_front() {
                let reply = CallReply::Message { response: Box::new(response) };
                self.call_ended(tag, Ok(reply));
                moved = true;
            }
            self.drain_raft();
            if !moved || self.life == Life::Over {
                break;
            }
        }
        self.force_late_shutdown();
    }

    /// Stops without the controller's agreement if the shutdown takes too long or there is no active controller.
    fn force_late_shutdown(&mut self) {
        let Life::Leaving { deadline, no_controller_since } = &mut self.life else { return };
        match (self.quorum.leader(), *no_controller_since) {
            (Some(_), _) => *no_controller_since = None,
            (None, None) => *no_controller_since = Some(self.now.mono),
            (None, Some(_)) => {}
        }
        let patience = self.settings.quorum_fetch_timeout;
        let late = *deadline <= self.now.mono;
        if late || no_controller_since.is_some_and(|since| since + patience <= self.now.mono) {
            self.log(Level::Warn, "stopping without the controller's consent".to_owned());
            self.broker_released();
        }
    }

    fn link_down(&mut self, link: LinkId, reason: LinkDownReason) {
        let Some((purpose, ended)) = self.links.down(link, reason) else { return };
        self.calls_ended(ended);
        if self.settings.hints && purpose.is_always_used() {
            self.lost.insert(purpose.peer());
            self.raft_event(kr_raft::Event::PeerLost { node: purpose.peer() });
        }
    }

    /// Passes the results of requests to their senders.
    pub(crate) fn calls_ended(&mut self, ended: Vec<Ended>) {
        for Ended { tag, result, .. } in ended {
            self.call_ended(tag, result);
        }
    }

    /// Stores a response of this node to its own request.
    pub(crate) fn local_reply(&mut self, tag: CallTag, response: ResponseKind) {
        self.local_replies.push_back((tag, response));
    }

    /// Requests a flush from the driver.
    pub(crate) fn flush(&mut self, files: Vec<Arc<dyn DiskFile>>, purpose: FlushPurpose) {
        let token = FlushToken(self.next_flush);
        self.next_flush += 1;
        let urgent = matches!(purpose, FlushPurpose::Metadata { .. });
        self.flushes.insert(token, purpose);
        self.out.push_back(Output::Flush { token, files, urgent });
    }

    fn flushed(&mut self, token: FlushToken, result: Result<(), String>) {
        let Some(purpose) = self.flushes.remove(&token) else { return };
        match (result, purpose) {
            (Ok(()), FlushPurpose::Metadata { id, mark }) => self.metadata_flushed(id, mark),
            (Ok(()), FlushPurpose::Partition { key, mark }) => self.partition_flushed(key, mark),
            // After a failed fsync, the operating system may have discarded the unwritten data. The log can then no
            // longer be trusted.
            (Err(error), FlushPurpose::Metadata { .. }) => {
                self.fatal(format!("cannot flush the metadata log: {error}"));
            }
            (Err(error), FlushPurpose::Partition { key, .. }) => self.partition_not_flushed(key, error),
        }
    }

    /// Starts a controlled shutdown. If called again, closes the files and stops immediately.
    fn shut_down(&mut self) {
        if matches!(self.life, Life::Leaving { .. } | Life::Resigning) {
            self.life = Life::Resigning;
            return self.raft_stopped();
        }
        if self.life != Life::Running {
            return;
        }
        self.life = Life::Leaving { deadline: self.now.mono + SHUTDOWN_TIMEOUT, no_controller_since: None };
        let now = self.now;
        let may_stop_now = match &mut self.broker {
            Some(broker) if self.settings.controlled_shutdown => broker.lifecycle.shut_down(now),
            _ => true,
        };
        if may_stop_now {
            self.broker_released();
        }
    }

    /// Continues the shutdown after the broker may stop: resigns as leader of the quorum.
    pub(crate) fn broker_released(&mut self) {
        if matches!(self.life, Life::Leaving { .. }) {
            self.life = Life::Resigning;
            self.raft_event(kr_raft::Event::Shutdown);
        }
    }

    /// Completes the shutdown after the raft state machine has stopped: closes the files.
    pub(crate) fn raft_stopped(&mut self) {
        if self.life != Life::Resigning {
            return;
        }
        self.snapshot_for_restart();
        if self.life == Life::Over {
            return;
        }
        if let Err(error) = self.close_files() {
            return self.fatal(format!("cannot close the logs: {error}"));
        }
        self.life = Life::Over;
        self.out.push_back(Output::Stopped);
    }

    /// Stops the node after an unrecoverable error.
    #[track_caller]
    pub(crate) fn fatal(&mut self, reason: String) {
        if self.life == Life::Over {
            return;
        }
        self.life = Life::Over;
        self.log(Level::Error, reason.clone());
        self.out.push_back(Output::Fatal { reason });
    }

    /// Returns the value of a result. An error stops the node.
    pub(crate) fn must<T, E: Display>(&mut self, result: Result<T, E>, what: &str) -> Option<T> {
        match result {
            Ok(value) => Some(value),
            Err(error) => {
                self.fatal(format!("cannot write {what}: {error}"));
                None
            }
        }
    }

    /// Writes a line to the node's log, unless the caller has exceeded its rate limit.
    #[track_caller]
    pub(crate) fn log(&mut self, level: Level, message: String) {
        let from = std::panic::Location::caller();
        if let Some(message) = self.log_limit.admit(from, level, message, self.now.mono) {
            self.out.push_back(Output::Log { level, message });
        }
    }

    fn tick_log(&mut self) {
        for (level, message) in self.log_limit.tick(self.now.mono) {
            self.out.push_back(Output::Log { level, message });
        }
    }

    /// Handles a closed connection. Requests that only this client waited for are dropped.
    pub(crate) fn connection_gone(&mut self, conn: ConnId) {
        let (peer, orphans) = self.conns.closed(conn);
        for token in orphans {
            self.raft_event(kr_raft::Event::RequestGone { id: kr_raft::RequestId(token.0) });
            if let Some(broker) = &mut self.broker {
                broker.replicas.fetches.remove(token);
                broker.shares.requests.remove(token);
            }
        }
        if let Some(broker) = &mut self.broker {
            broker.forget_early(conn);
            for member in broker.shares.sessions.of_connection(conn) {
                self.end_share_session(&member);
            }
        }
        if let Some(broker) = peer.filter(|_| self.settings.hints) {
            self.lost.insert(broker);
            self.broker_lost(broker);
        }
    }

    /// Handles a heartbeat of a broker. If its connection closes, the broker is assumed to have failed.
    pub(crate) fn heartbeat_received(&mut self, ctx: &crate::network::request::Context, broker: NodeId) {
        self.lost.remove(&broker);
        self.conns.heartbeat_received(ctx.token, broker);
    }

    /// Returns the cluster as this node sees it.
    pub(crate) fn view(&self) -> ClusterView<'_> {
        let Self { quorum, config, settings, properties, now, .. } = self;
        ClusterView {
            image: quorum.image(),
            controller: quorum.leader(),
            config,
            settings,
            properties,
            now: *now,
        }
    }

    /// Returns the view of the cluster together with the parts that handlers may change. Returns `None` if this node is
    /// not a broker.
    pub(crate) fn broker_parts(&mut self) -> Option<(ClusterView<'_>, &mut Broker)> {
        let Self { quorum, config, settings, properties, now, broker, .. } = self;
        let (image, controller) = (quorum.image(), quorum.leader());
        Some((ClusterView { image, controller, config, settings, properties, now: *now }, broker.as_mut()?))
    }

    pub(crate) fn random_uuid(&mut self) -> Uuid {
        let mut bytes = [0; 16];
        self.rng.fill_bytes(&mut bytes);
        uuid::Builder::from_random_bytes(bytes).into_uuid()
    }
}
