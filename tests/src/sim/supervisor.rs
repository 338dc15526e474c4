//! Runs in which all nodes share one process, as in `kr dev`: a supervisor tells them which nodes have no fault, and the
//! process can stall.
//!
//! A stall is no fault. It stops some nodes or all, and unlike in `kr dev`, their clocks go on. Such a run begins with a
//! phase that has only stalls and slow disks, and in which nothing may fail over (I26).

use std::collections::BTreeSet;

use kr_node::Event;
use kr_wire::ids::NodeId;

use super::agenda::{Item, MS};
use super::simulation::{Phase, Simulation};

/// Longest stall, and longest flush of the first phase.
const LONGEST_STALL: u64 = 3000 * MS;

impl Simulation {
    /// Stalls the whole process or one of its threads, and schedules the next stall.
    pub(super) fn stall(&mut self) {
        if !matches!(self.phase, Phase::Calm | Phase::Chaos) {
            return;
        }
        let span = self.chance.between(100 * MS, LONGEST_STALL);
        let only = self.chance.percent(40).then(|| self.chance.between(1, self.plan.nodes as u64) as i32);
        let at = self.agenda.now();
        self.trace.line(at, || format!("stall of {only:?} for {} ms", span / MS));
        for (id, machine) in &mut self.machines {
            if self.phase == Phase::Calm {
                machine.flush_max = if self.chance.percent(15) { LONGEST_STALL } else { self.plan.flush_max };
            }
            if only.is_none_or(|only| only == *id) && machine.runs_undisturbed() {
                (machine.paused, machine.is_stalled) = (Some(Default::default()), true);
                // The threads wake up one after the other.
                self.agenda.after(span + self.chance.below(200 * MS), Item::Resume(*id));
            }
        }
        let pause = if self.phase == Phase::Calm { 600 * MS } else { 2 * LONGEST_STALL };
        self.agenda.after(span + self.chance.between(pause / 2, pause), Item::Stall);
    }

    /// Tells each node which nodes work, if that has changed.
    pub(super) fn announce_working_nodes(&mut self) {
        for id in 1..=self.machines.len() as i32 {
            let working = || {
                let peers = self.machines.iter().filter(|(peer, machine)| {
                    machine.has_no_fault() && !self.net.is_cut(id, **peer) && !self.net.is_cut(**peer, id)
                });
                peers.map(|(peer, _)| NodeId(*peer))
            };
            if !working().eq(self.machines[&id].config.working_nodes.iter().copied()) {
                let nodes: BTreeSet<NodeId> = working().collect();
                self.machines.entry(id).and_modify(|machine| machine.config.working_nodes.clone_from(&nodes));
                self.feed(id, Event::WorkingNodes(nodes));
            }
        }
    }

    /// Describes a failover since the last call, or returns `None`.
    pub(super) fn failover(&mut self) -> Option<String> {
        let mut epochs = self.machines.values().filter_map(|machine| machine.node.as_ref());
        if epochs.any(|node| node.status().quorum.epoch.0 > 1) {
            return Some("the quorum has left its first epoch".to_owned());
        }
        self.calm.failover(self.checks.image().1)
    }
}
