//! Task that owns the nodes of a running cluster. It processes all commands and all ends of nodes in one order.
//!
//! It never blocks on a node: a command is answered immediately, or when the node has ended.

mod faults;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use kr_maps::CollectMap;
use kr_node::Level;
use kr_server::{Exit, LogSink};
use tokio::sync::{broadcast, mpsc, oneshot, watch};

pub(crate) use self::faults::FaultCommand;
use self::faults::Faults;
use crate::error::UpError;
use crate::faults::ledger::Effect;
use crate::logs;
use crate::names::SUPERVISOR;
use crate::nodes::host::{Handle, Host, HostState, Site};
use crate::os::open_files::Shares;
use crate::secure::NodeSettings;
use crate::state_file::{NodeState, State};
use crate::status::{Action, NodeReport};

/// Maximum number of queued commands. Much more than a user and some tests send at the same time.
pub(crate) const COMMANDS: usize = 64;

/// Request to the dispatcher.
pub(crate) enum Command {
    /// Return the state of every node.
    Snapshots(oneshot::Sender<Vec<NodeSnapshot>>),
    /// Apply a fault to these existing nodes, or end one. The reply comes when this is complete. The fault ends
    /// after `duration`.
    Act {
        action: Action,
        nodes: BTreeSet<i32>,
        duration: Option<Duration>,
        reply: oneshot::Sender<Vec<NodeReport>>,
    },
    /// Change or return the other faults.
    Fault(FaultCommand),
    /// Take the state after a change of the nodes. A node that is no longer in it must be down.
    Reshape(Box<NewShape>, oneshot::Sender<()>),
    /// Give a node that is down empty directories, and end the faults of its disks.
    ReplaceDisk(i32, oneshot::Sender<Result<(), UpError>>),
    /// Kill the remaining nodes, release the ports and end the dispatcher.
    End(oneshot::Sender<()>),
    /// The thread of a node has ended.
    Ended { node: i32, run: u64, exit: Exit },
}

/// Settings of a cluster after a change of its nodes.
pub(crate) struct NewShape {
    pub(crate) state: State,
    pub(crate) settings: NodeSettings,
    pub(crate) shares: Shares,
    pub(crate) replication: BTreeMap<String, String>,
    /// Nodes that were added. They are not started yet.
    pub(crate) added: Vec<Host>,
}

/// State of a node at one moment.
#[derive(Clone, Debug)]
pub(crate) struct NodeSnapshot {
    pub(crate) node: NodeState,
    pub(crate) state: &'static str,
    pub(crate) reason: Option<String>,
    pub(crate) handle: Option<Handle>,
    /// Ids of the nodes that it cannot reach because their links are cut.
    pub(crate) cut_off: Vec<i32>,
    /// True if its disk has an injected defect, which explains a failure.
    pub(crate) has_disk_fault: bool,
}

impl NodeSnapshot {
    /// Returns true if the node has failed, and no injected fault explains that.
    pub(crate) fn has_failed_by_itself(&self) -> bool {
        self.state == "failed" && !self.has_disk_fault
    }
}

/// Notice that a node ended unexpectedly.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// `node.id`
    pub node: i32,
    /// Reason why the node ended.
    pub text: String,
}

/// Reply that waits until these nodes have ended.
struct Waiting {
    nodes: BTreeSet<i32>,
    reports: Vec<NodeReport>,
    reply: oneshot::Sender<Vec<NodeReport>>,
}

pub(crate) struct Dispatcher {
    site: Site,
    hosts: BTreeMap<i32, Host>,
    faults: Faults,
    /// Weak reference, so that the dispatcher ends when no other sender is left.
    commands: mpsc::WeakSender<Command>,
    waiting: Vec<Waiting>,
    notices: broadcast::Sender<Notice>,
    /// Set when a broker starts again after all were down, and cleared by the next fault.
    unbalanced_restart: watch::Sender<Option<Instant>>,
    log: LogSink,
}

impl Dispatcher {
    pub(crate) fn new(
        site: Site,
        hosts: Vec<Host>,
        commands: mpsc::WeakSender<Command>,
        notices: broadcast::Sender<Notice>,
        unbalanced_restart: watch::Sender<Option<Instant>>,
    ) -> Self {
        let hosts = hosts.into_iter().map(|host| (host.node.id, host)).collect_map();
        let log = logs::sink(&site.cluster_dir, SUPERVISOR);
        Self {
            site,
            hosts,
            faults: Faults::default(),
            commands,
            waiting: Vec::new(),
            notices,
            unbalanced_restart,
            log,
        }
    }

    /// Starts every node.
    pub(crate) fn start_all(&mut self) {
        self.announce_working_nodes();
        let nodes: Vec<_> = self.hosts.keys().copied().collect();
        for node in nodes {
            self.start(node);
        }
    }

    /// Processes commands until all senders are dropped. The nodes are then killed.
    pub(crate) async fn run(mut self, mut inbox: mpsc::Receiver<Command>) {
        while let Some(command) = inbox.recv().await {
            match command {
                Command::Snapshots(reply) => {
                    let _ = reply.send(self.snapshots());
                    continue;
                }
                Command::Act { action, nodes, duration, reply } => self.act(action, nodes, duration, reply),
                Command::Ended { node, run, exit } => self.ended(node, run, exit),
                Command::Fault(command) => self.handle_fault(command),
                Command::Reshape(shape, reply) => {
                    self.reshape(*shape);
                    let _ = reply.send(());
                }
                Command::ReplaceDisk(node, reply) => drop(reply.send(self.replace_disk(node))),
                Command::End(reply) => {
                    let syncs = self.site.syncs.clone();
                    drop(self);
                    let _ = tokio::task::spawn_blocking(move || syncs.finish()).await;
                    let _ = reply.send(());
                    return;
                }
            }
            self.announce_working_nodes();
        }
    }

    fn reshape(&mut self, NewShape { state, settings, shares, replication, added }: NewShape) {
        self.hosts.keys().filter(|id| state.node(**id).is_none()).for_each(|id| self.faults.forget(*id));
        self.hosts.retain(|id, _| state.node(*id).is_some());
        self.hosts.extend(added.into_iter().map(|host| (host.node.id, host)));
        // An empty directory now gets its metadata from the quorum.
        self.site.seed = None;
        self.site.replication = replication;
        (self.site.state, self.site.settings, self.site.shares) = (state, settings, shares);
    }

    fn replace_disk(&mut self, id: i32) -> Result<(), UpError> {
        self.hosts.get_mut(&id).map_or(Ok(()), |host| host.replace_disk(&self.site))?;
        self.faults.ledger.remove(|effect| matches!(effect, Effect::Disk { node, .. } if *node == id));
        (self.log)(Level::Info, &format!("replaced the disk of node {id}"));
        Ok(())
    }

    fn snapshots(&self) -> Vec<NodeSnapshot> {
        let snapshot = |host: &Host| NodeSnapshot {
            node: host.node.clone(),
            state: host.state.as_str(),
            reason: host.state.reason(),
            handle: host.state.handle().cloned(),
            cut_off: self.faults.ledger.cut_off(host.node.id).into_iter().collect(),
            has_disk_fault: self.faults.ledger.disk_faults(host.node.id).next().is_some(),
        };
        self.hosts.values().map(snapshot).collect()
    }

    /// Applies an action to nodes, and records it in the fault ledger, with its end after `duration`.
    ///
    /// Replies with one report per node: at once, or when all nodes that it stops or kills have ended.
    fn act(
        &mut self,
        action: Action,
        nodes: BTreeSet<i32>,
        duration: Option<Duration>,
        reply: oneshot::Sender<Vec<NodeReport>>,
    ) {
        if !matches!(action, Action::Start | Action::Resume) {
            self.unbalanced_restart.send_replace(None);
        }

        let until = self.schedule_end(duration);
        let mut reports = Vec::new();
        let mut ending = BTreeSet::new();
        for node in nodes {
            let outcome = self.act_on(action, node);
            if matches!(outcome, Ok(Outcome::Ending)) {
                ending.insert(node);
            }
            match &outcome {
                Ok(Outcome::Unchanged) => {}
                Ok(Outcome::Changed | Outcome::Ending) => {
                    (self.log)(Level::Info, &format!("{} node {node}", action.as_str()))
                }
                Err(error) => (self.log)(Level::Info, &format!("{} node {node}: {error}", action.as_str())),
            }
            if outcome.is_ok() {
                self.faults.ledger.record(action, node, until);
                if action == Action::PowerOff {
                    self.faults.losing_power.insert(node);
                }
            }
            reports.push(self.finish_action(node, outcome));
        }

        // A node that was resumed may have to restart.
        self.restart_nodes();
        if ending.is_empty() {
            // Sending fails if the caller has stopped waiting.
            let _ = reply.send(reports);
        } else {
            self.waiting.push(Waiting { nodes: ending, reports, reply });
        }
    }

    /// Returns the report about an action. A node that has lost power and is already down loses its unflushed data here.
    fn finish_action(&mut self, node: i32, outcome: Result<Outcome, String>) -> NodeReport {
        let changed = matches!(outcome, Ok(Outcome::Changed | Outcome::Ending));
        let report =
            NodeReport { error: outcome.err(), ..NodeReport::new(node, self.state_of(node), changed) };
        let mut report = report.ending_at(self.faults.ledger.held_until(node));
        report.add_power_loss(self.finish_power_loss(node));
        report
    }

    /// Applies an action to one node without waiting for it to end. The error explains why the node cannot take the action.
    fn act_on(&mut self, action: Action, node: i32) -> Result<Outcome, String> {
        let host = self.hosts.get_mut(&node).ok_or_else(|| format!("there is no node {node}"))?;
        match (action, &host.state) {
            (
                Action::Kill | Action::PowerOff,
                HostState::Running(handle) | HostState::Paused(handle) | HostState::Stopping(handle),
            ) => {
                let handle = handle.clone();
                host.refuse();
                handle.kill();
                Ok(Outcome::Ending)
            }
            (Action::Stop, HostState::Running(handle)) => {
                let handle = handle.clone();
                handle.shutdown();
                host.state = HostState::Stopping(handle);
                Ok(Outcome::Ending)
            }
            (Action::Stop, HostState::Stopping(_)) => Ok(Outcome::Ending),
            (Action::Pause, HostState::Running(handle)) => {
                let handle = handle.clone();
                handle.pause();
                host.state = HostState::Paused(handle);
                Ok(Outcome::Changed)
            }
            (Action::Resume, HostState::Paused(handle)) => {
                let handle = handle.clone();
                handle.resume();
                host.state = HostState::Running(handle);
                Ok(Outcome::Changed)
            }
            (Action::Start, HostState::Stopped | HostState::Killed | HostState::Failed(_)) => {
                self.start(node);
                match &self.hosts[&node].state {
                    HostState::Failed(reason) => Err(reason.clone()),
                    _ => Ok(Outcome::Changed),
                }
            }
            (
                Action::Kill | Action::PowerOff | Action::Stop,
                HostState::Stopped | HostState::Killed | HostState::Failed(_),
            )
            | (Action::Pause, HostState::Paused(_))
            | (Action::Start | Action::Resume, HostState::Running(_)) => Ok(Outcome::Unchanged),
            (Action::Stop | Action::Start, HostState::Paused(_)) => {
                Err(format!("node {node} is paused; resume it first"))
            }
            (Action::Start | Action::Pause | Action::Resume, state) => {
                Err(format!("cannot {} node {node}, which is {}", action.as_str(), state.as_str()))
            }
        }
    }

    fn start(&mut self, node: i32) {
        self.faults.restarts.remove(&node);
        let is_any_broker_up =
            self.hosts.values().any(|host| host.node.roles.is_broker() && host.state.handle().is_some());
        let Some(host) = self.hosts.get_mut(&node) else { return };
        if host.run > 0 && !is_any_broker_up {
            self.unbalanced_restart.send_replace(Some(Instant::now()));
        }

        match host.start(&self.site) {
            Ok(handle) => {
                let mut exit = handle.watch_exit();
                let commands = self.commands.clone();
                let run = host.run;
                // Applied before the node's first event, because a restart must not restore links.
                self.apply_to_links(node);
                tokio::spawn(async move {
                    let exit = exit.wait_for(Option::is_some).await;
                    let exit = exit.ok().and_then(|exit| exit.clone()).unwrap_or(Exit::Killed);
                    // If there is no sender left, the dispatcher has ended.
                    if let Some(commands) = commands.upgrade() {
                        let _ = commands.send(Command::Ended { node, run, exit }).await;
                    }
                });
            }
            Err(error) => {
                host.refuse();
                host.state = HostState::Failed(format!("could not start: {error}"));
            }
        }
    }

    fn ended(&mut self, node: i32, run: u64, exit: Exit) {
        let Some(host) = self.hosts.get_mut(&node).filter(|host| host.run == run) else { return };
        let was_asked = matches!(exit, Exit::Stopped | Exit::Killed);
        (self.log)(if was_asked { Level::Info } else { Level::Error }, &format!("node {node} {exit}"));
        if !was_asked {
            // Sending fails if there is no receiver.
            let _ = self.notices.send(Notice { node, text: exit.to_string() });
        }
        host.ended(exit);
        let lost = self.finish_power_loss(node);
        self.restart_nodes();
        self.force_stop_without_quorum();
        let state = self.state_of(node);
        for mut waiting in std::mem::take(&mut self.waiting) {
            if waiting.nodes.remove(&node) {
                for report in waiting.reports.iter_mut().filter(|report| report.node == node) {
                    report.state.clone_from(&state);
                    report.add_power_loss(lost.clone());
                }
            }
            if waiting.nodes.is_empty() {
                let _ = waiting.reply.send(waiting.reports);
            } else {
                self.waiting.push(waiting);
            }
        }
    }

    /// Repeats the shutdown request to all nodes that are still shutting down if the controllers have lost their
    /// majority. The nodes then stop immediately, because no controller could approve their shutdown.
    fn force_stop_without_quorum(&self) {
        let controllers = self.hosts.values().filter(|host| host.node.roles.is_controller());
        let (all, alive) = controllers
            .fold((0, 0), |(all, alive), host| (all + 1, alive + usize::from(host.state.handle().is_some())));
        if alive * 2 > all {
            return;
        }
        for host in self.hosts.values() {
            if let HostState::Stopping(handle) = &host.state {
                handle.shutdown();
            }
        }
    }

    fn state_of(&self, node: i32) -> String {
        self.hosts.get(&node).map_or("unknown", |host| host.state.as_str()).to_owned()
    }
}

impl Drop for Dispatcher {
    fn drop(&mut self) {
        for host in self.hosts.values() {
            if let Some(handle) = host.state.handle() {
                // Other clones of the handle may exist for a moment longer.
                Arc::clone(handle).kill();
            }
        }
    }
}

enum Outcome {
    Changed,
    Unchanged,
    /// Complete when the node has ended.
    Ending,
}
