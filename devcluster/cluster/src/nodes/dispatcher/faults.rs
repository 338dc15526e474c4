//! Part of the dispatcher that makes links, disks and nodes match the ledger of faults.
//!
//! A node that has met a disk error is restarted when the fault ends, because Kafka keeps a log directory offline until
//! the next start.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use kr_maps::CollectMap;
use kr_node::{Level, Source};
use kr_server::{Clock, DiskDefect};
use kr_wire::ids::NodeId;
use tokio::sync::oneshot;

use super::{Command, Dispatcher, Waiting};
use crate::faults::fault::DiskFault;
use crate::faults::ledger::{Effect, Ledger};
use crate::nodes::host::HostState;
use crate::status::{Action, ActiveFault, NodeReport};

/// Request that concerns the faults of links and disks, or all faults.
pub(crate) enum FaultCommand {
    /// Add these effects. The reply has a report for each node that they are aimed at.
    Add { effects: Vec<Effect>, duration: Option<Duration>, reply: oneshot::Sender<Vec<NodeReport>> },
    /// End the faults whose time is up.
    Expire,
    /// End the faults since a time, and start the nodes that no other one holds. The reply comes when they are started.
    Heal { since_ms: i64, reply: oneshot::Sender<Vec<NodeReport>> },
    /// End all faults but leave the nodes that are down, because the cluster shuts down.
    Clear(oneshot::Sender<()>),
    /// A fault rule was added or removed.
    RulesChanged(oneshot::Sender<()>),
    /// Return the active faults.
    List(oneshot::Sender<Vec<ActiveFault>>),
}

/// Faults of a cluster.
#[derive(Default)]
pub(super) struct Faults {
    pub(super) ledger: Ledger,
    /// Nodes that must start, or start again, as soon as no fault holds them.
    pub(super) restarts: BTreeSet<i32>,
    /// Nodes that lose their unflushed data when their thread has ended.
    pub(super) losing_power: BTreeSet<i32>,
    /// True if a fault rule applies to the requests of nodes. It can keep a connection silent until it is removed.
    has_rules_for_nodes: bool,
}

impl Faults {
    /// Forgets a node that has left the cluster.
    pub(super) fn forget(&mut self, node: i32) {
        self.ledger.forget(node);
        self.restarts.remove(&node);
        self.losing_power.remove(&node);
    }
}

impl Dispatcher {
    /// Handles a command. Sending its reply fails if the caller has stopped waiting.
    pub(super) fn handle_fault(&mut self, command: FaultCommand) {
        match command {
            FaultCommand::Add { effects, duration, reply } => {
                drop(reply.send(self.add_faults(effects, duration)))
            }
            FaultCommand::Expire => {
                let ended = self.faults.ledger.expire(Instant::now());
                self.end_faults(&ended);
                self.restart_nodes();
            }
            FaultCommand::Heal { since_ms, reply } => self.heal(since_ms, reply),
            FaultCommand::Clear(reply) => {
                let ended = self.faults.ledger.remove(|_| true);
                self.end_faults(&ended);
                self.faults.restarts.clear();
                let _ = reply.send(());
            }
            FaultCommand::RulesChanged(reply) => {
                let rules = self.site.fault_rules.list(Clock::now().mono);
                self.faults.has_rules_for_nodes =
                    rules.iter().any(|status| status.rule.selector.from.contains(&Source::Node));
                let _ = reply.send(());
            }
            FaultCommand::List(reply) => drop(reply.send(self.faults.ledger.describe(Instant::now()))),
        }
    }

    /// Returns the time at which a fault of this duration ends, and arranges for a check at that time.
    pub(super) fn schedule_end(&self, duration: Option<Duration>) -> Option<Instant> {
        let until = Instant::now().checked_add(duration?)?;
        let commands = self.commands.clone();
        tokio::spawn(async move {
            tokio::time::sleep_until(until.into()).await;
            // If there is no sender left, the dispatcher has ended.
            if let Some(commands) = commands.upgrade() {
                let _ = commands.send(Command::Fault(FaultCommand::Expire)).await;
            }
        });
        Some(until)
    }

    fn add_faults(&mut self, effects: Vec<Effect>, duration: Option<Duration>) -> Vec<NodeReport> {
        self.unbalanced_restart.send_replace(None);

        let until = self.schedule_end(duration);
        let mut reports = Vec::new();
        for effect in effects {
            let changed = self.faults.ledger.add(effect.clone(), until);
            (self.log)(Level::Info, &format!("fault begins: {}", effect.describe(duration)));
            let end = self.faults.ledger.last_end(|other| *other == effect);
            let report = |node| NodeReport::new(node, self.state_of(node), changed).ending_at(end);
            reports.extend(effect.nodes().into_iter().map(report));
        }
        self.apply_to_all();
        reports
    }

    /// Undoes faults that have left the ledger. The nodes that must start for it are added to the restarts.
    fn end_faults(&mut self, ended: &[Effect]) {
        if ended.is_empty() {
            return;
        }
        self.apply_to_all();
        for effect in ended {
            (self.log)(Level::Info, &format!("fault ends: {}", effect.describe(None)));
            match effect {
                Effect::Down(node, _) => self.faults.restarts.extend([*node]),
                // This fails only if the node has ended by itself.
                Effect::Paused(node) => drop(self.act_on(Action::Resume, *node)),
                Effect::Disk { node, .. } => {
                    let has_failed = self.hosts.get(node).is_some_and(|host| host.take_disk_failure());
                    self.faults.restarts.extend(has_failed.then_some(*node));
                }
                Effect::Cut(_) | Effect::Slow { .. } => {}
            }
        }
    }

    fn heal(&mut self, since_ms: i64, reply: oneshot::Sender<Vec<NodeReport>>) {
        let ended = self.faults.ledger.remove_since(since_ms);
        self.end_faults(&ended);

        let down = self.hosts.values().filter(|host| !matches!(host.state, HostState::Running(_)));
        self.faults
            .restarts
            .extend(down.map(|host| host.node.id).filter(|node| !self.faults.ledger.holds(*node)));
        let mut changed: BTreeSet<i32> = ended.iter().flat_map(Effect::nodes).collect();
        changed.extend(&self.faults.restarts);
        self.restart_nodes();

        let reports = self.hosts.iter().map(|(node, host)| NodeReport {
            error: host.state.reason(),
            ..NodeReport::new(*node, self.state_of(*node), changed.contains(node))
        });
        let reports = reports.collect();
        let mut nodes = self.faults.restarts.clone();
        nodes.retain(|node| !self.faults.ledger.holds(*node));
        if nodes.is_empty() {
            let _ = reply.send(reports);
        } else {
            self.waiting.push(Waiting { nodes, reports, reply });
        }
    }

    /// Starts the nodes that must start and that no fault holds. One that still runs is shut down first.
    pub(super) fn restart_nodes(&mut self) {
        for node in self.faults.restarts.clone() {
            let Some(host) = self.hosts.get(&node) else { continue };
            if self.faults.ledger.holds(node) {
                continue;
            }

            let action = if host.state.handle().is_some() { Action::Stop } else { Action::Start };
            if !matches!(host.state, HostState::Stopping(_)) {
                let failed =
                    self.act_on(action, node).err().map(|error| format!(": {error}")).unwrap_or_default();
                (self.log)(Level::Info, &format!("{} node {node}{failed}", action.as_str()));
            }
        }
    }

    /// Drops the unflushed data of a node that has lost power, unless its thread still runs. Returns its size in
    /// bytes.
    pub(super) fn finish_power_loss(&mut self, node: i32) -> Option<Result<u64, String>> {
        let host = self.hosts.get(&node).filter(|host| host.state.handle().is_none())?;
        self.faults.losing_power.take(&node)?;
        let lost = host.lose_power().map_err(|error| format!("cannot drop its unflushed data: {error}"));
        match &lost {
            Ok(bytes) => (self.log)(Level::Info, &format!("node {node} lost {bytes} unflushed bytes")),
            Err(error) => (self.log)(Level::Error, &format!("node {node}: {error}")),
        }
        Some(lost)
    }

    /// Tells each node which nodes it can expect to answer. Only the silence of the others is a failure.
    pub(super) fn announce_working_nodes(&mut self) {
        let Faults { ledger, has_rules_for_nodes, .. } = &self.faults;
        let candidates =
            self.hosts.values().filter(|host| host.state.reason().is_none() && !has_rules_for_nodes);
        let candidates: Vec<i32> = candidates.map(|host| host.node.id).collect();
        for (node, host) in &mut self.hosts {
            let working = candidates.iter().filter(|peer| !ledger.disturbs(*node, **peer));
            host.set_working_nodes(working.map(|peer| NodeId(*peer)).collect());
        }
    }

    fn apply_to_all(&self) {
        for node in self.hosts.keys() {
            self.apply_to_disk(*node);
            self.apply_to_links(*node);
        }
    }

    /// Gives the disk of a node the defects of the ledger.
    fn apply_to_disk(&self, node: i32) {
        let Some(host) = self.hosts.get(&node) else { return };
        let names = host.node.log_dir_names(self.site.state.log_dirs);
        let mut defects = Vec::new();
        for (fault, log_dir) in self.faults.ledger.disk_faults(node) {
            let defect = if fault == DiskFault::Full { DiskDefect::Full } else { DiskDefect::Failed };
            let selected = (1..).zip(&names).filter(|(number, _)| log_dir.is_none_or(|only| only == *number));
            defects.extend(selected.map(|(_, name)| (self.site.cluster_dir.dir().join(name), defect)));
        }
        host.set_disk_defects(defects);
    }

    /// Cuts and delays the outbound links of a node as the ledger says.
    pub(super) fn apply_to_links(&self, node: i32) {
        let Some(handle) = self.hosts.get(&node).and_then(|host| host.state.handle()) else { return };
        let ports = |peer: i32| self.hosts.get(&peer).into_iter().flat_map(|host| host.node.ports());
        let ledger = &self.faults.ledger;
        handle.cut_off(ledger.cut_off(node).into_iter().flat_map(ports).collect());
        let delays = ledger.delays(node).into_iter();
        handle.slow_down(
            delays.flat_map(|(peer, delay)| ports(peer).map(move |port| (port, delay))).collect_map(),
        );
    }
}
