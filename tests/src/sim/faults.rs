//! Injects faults and ends them. Selects only faults that the cluster guarantees to survive.
//!
//! The guarantee (KIP-966): with min.insync.replicas 2, one broker at a time may lose data in an unclean shutdown. The
//! controller cannot know which unclean shutdowns lost data, so no other broker may have one until the broker that lost
//! data is in every ISR again. A machine loses power only while all others are in every ISR. A failing disk counts as a
//! loss of power, because unflushed data may be gone. A full disk loses no data. In both cases the process ends and is
//! restarted.
//!
//! All other faults may happen at any time. A majority of controllers stays up most of the time, because a cluster that
//! does nothing cannot violate an invariant.
//!
//! In [`Mode::Beyond`], none of these restrictions apply.

use std::io;

use super::agenda::{Item, MS};
use super::machine::DiskFault;
use super::net::CLIENTS;
use super::plan::Mode;
use super::processes::Death;
use super::shape::has_replicas;
use super::simulation::{Phase, Simulation};

/// Kinds of faults, in the order of [`super::plan::FaultPlan::weights`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    Kill,
    Power,
    DieInWrite,
    Stop,
    Pause,
    CutOneWay,
    CutBothWays,
    Isolate,
    Reset,
    SlowDisk,
    DiskError,
    DiskFull,
    Blackout,
}

const FAULTS: [Fault; 13] = [
    Fault::Kill,
    Fault::Power,
    Fault::DieInWrite,
    Fault::Stop,
    Fault::Pause,
    Fault::CutOneWay,
    Fault::CutBothWays,
    Fault::Isolate,
    Fault::Reset,
    Fault::SlowDisk,
    Fault::DiskError,
    Fault::DiskFull,
    Fault::Blackout,
];

impl Simulation {
    /// Injects a fault and schedules the next one.
    pub(super) fn fault(&mut self) {
        let interval = self.plan.fault_interval;
        let next = interval / 2 + self.chance.below(interval);
        self.agenda.after(next, Item::Fault);
        let mut draw = self.chance.below(self.plan.faults.sum());
        for (fault, weight) in FAULTS.into_iter().zip(self.plan.faults.weights()) {
            if draw < weight {
                return self.inject(fault);
            }
            draw -= weight;
        }
    }

    fn inject(&mut self, fault: Fault) {
        let nodes = self.machines.len() as i32;
        let node = self.chance.between(1, nodes as u64) as i32;
        let at = self.agenda.now();
        self.trace.line(at, || format!("fault {fault:?} at node {node}"));
        match fault {
            Fault::Kill if self.may_stop(node) && self.may_end_uncleanly(node) => self.die(node, Death::Kill),
            Fault::Power if self.may_stop(node) && self.may_lose(node) => {
                self.has_lost = Some(node);
                self.die(node, Death::Power);
            }
            Fault::DieInWrite if self.may_stop(node) && self.may_end_uncleanly(node) => {
                self.plan_death_in_write(node);
            }
            // If the disk reports an error, unflushed data may be lost.
            Fault::DiskError if self.may_stop(node) && self.may_lose(node) => {
                self.has_lost = Some(node);
                let after = self.chance.below(60);
                self.break_disk(node, DiskFault::Failing);
                self.machines[&node].disk.fail_after(after, io::ErrorKind::Other);
            }
            Fault::DiskFull if self.may_stop(node) && self.may_end_uncleanly(node) => {
                let (room, span) = (self.chance.below(2000), self.chance.between(100, 3000));
                self.break_disk(node, DiskFault::Full);
                let disk = &self.machines[&node].disk;
                disk.set_capacity(disk.used() + room);
                self.agenda.after(span * MS, Item::Freed(node));
            }
            Fault::Stop if self.may_stop(node) => self.stop(node),
            Fault::Pause if self.may_stop(node) => {
                let span = self.chance.between(20, if self.plan.uses_timeouts_only { 6000 } else { 3000 });
                self.pause(node, span * MS);
            }
            Fault::CutOneWay | Fault::CutBothWays => {
                let other = self.chance.below(nodes as u64 + 1) as i32;
                if other != node {
                    let there = (node, other);
                    let back = (other, node);
                    self.cut(if fault == Fault::CutOneWay { vec![there] } else { vec![there, back] });
                }
            }
            Fault::Isolate => {
                let (inward, outward) = *self
                    .chance
                    .pick(&[(true, true), (true, true), (true, false), (false, true)])
                    .expect("there are four");
                let with_clients = self.chance.percent(30);
                let others = (CLIENTS..=nodes).filter(|o| *o != node && (*o != CLIENTS || with_clients));
                let mut directions = Vec::new();
                for other in others {
                    directions.extend(inward.then_some((other, node)));
                    directions.extend(outward.then_some((node, other)));
                }
                self.cut(directions);
            }
            Fault::Blackout => {
                let running = self.machines.iter().filter(|(_, machine)| machine.node.is_some());
                for id in running.map(|(id, _)| *id).collect::<Vec<_>>() {
                    self.die(id, Death::Power);
                }
            }
            Fault::Reset => self.reset_connections(),
            Fault::SlowDisk => {
                for machine in self.machines.values_mut() {
                    let slower = if self.chance.percent(50) { 10 } else { 1 };
                    machine.flush_max = self.plan.flush_max * slower;
                }
            }
            _ => {}
        }
    }

    /// May cut the quorum's leader off from the other nodes before it has sent the change of the voters that it has just
    /// appended. If they elect another leader in the meantime, it has to truncate the change.
    pub(super) fn interrupt_voter_change(&mut self, leader: i32) {
        if self.phase != Phase::Chaos || !self.plan.interrupts_voter_changes || !self.chance.percent(30) {
            return;
        }
        let at = self.agenda.now();
        self.trace.line(at, || format!("node {leader} is cut off after it changed the voters"));
        let others = self.machines.keys().filter(|other| **other != leader);
        let directions = others.flat_map(|other| [(leader, *other), (*other, leader)]).collect();
        self.cut(directions);
    }

    /// Returns true if one more process may stop. Keeps a majority of controllers running most of the time.
    pub(super) fn may_stop(&mut self, node: i32) -> bool {
        if !self.machines[&node].runs_undisturbed() {
            return false;
        }
        if self.plan.mode == Mode::Beyond {
            return true;
        }
        let controllers = self.plan.controllers;
        let gone = (1..=controllers).filter(|id| !self.machines[id].runs_undisturbed()).count() as i32;
        let would_be = gone + i32::from(node <= controllers);
        would_be <= controllers / 2 || self.chance.percent(10)
    }

    /// Returns true if the process may end without closing its files.
    pub(super) fn may_end_uncleanly(&mut self, node: i32) -> bool {
        if self.plan.mode == Mode::Beyond {
            return true;
        }
        match self.has_lost {
            Some(lost) if lost != node && !self.has_recovered(lost) => false,
            Some(lost) if lost != node => {
                self.has_lost = None;
                true
            }
            _ => true,
        }
    }

    /// Returns true if the machine may lose its unflushed data.
    pub(super) fn may_lose(&self, node: i32) -> bool {
        self.plan.mode == Mode::Beyond
            || self.machines.keys().all(|id| *id == node || self.has_recovered(*id))
    }

    /// Returns true if a broker is in every ISR again, with its current registration.
    fn has_recovered(&self, id: i32) -> bool {
        let machine = &self.machines[&id];
        if !machine.config.roles.is_broker() {
            return true;
        }
        let (_, image) = self.checks.image();
        let Some(node) = &machine.node else { return machine.is_absent && !has_replicas(image, id) };
        let epoch = node.inspect().broker_epoch();
        if image.broker(id.into()).is_none_or(|broker| broker.fenced || Some(broker.epoch) != epoch) {
            return false;
        }
        image
            .topics()
            .flat_map(|topic| topic.partitions.values())
            .all(|partition| !partition.replicas.contains(&id.into()) || partition.isr.contains(&id.into()))
    }

    fn plan_death_in_write(&mut self, node: i32) {
        let after = self.chance.below(60);
        let machine = self.machines.get_mut(&node).expect("the node was selected from the existing ones");
        machine.dies_at = Some(machine.disk.operations() + after);
        machine.disk.die_after(after);
        let life = machine.life;
        self.agenda.after(2000 * MS, Item::Crash { node, life });
    }

    fn break_disk(&mut self, node: i32, how: DiskFault) {
        let machine = self.machines.get_mut(&node).expect("the node was selected from the existing ones");
        machine.disk_fault = Some(how);
    }

    /// Frees space on a full disk. The process may have ended in the meantime.
    pub(super) fn free_disk(&mut self, node: i32) {
        let Some(machine) = self.machines.get_mut(&node) else { return };
        machine.disk.set_capacity(u64::MAX);
        machine.disk_fault.take_if(|fault| *fault == DiskFault::Full);
    }

    fn cut(&mut self, directions: Vec<(i32, i32)>) {
        let at = self.agenda.now();
        self.trace.line(at, || format!("cut {directions:?}"));
        let cut = self.net.cut(directions);
        let span = self.chance.between(20, if self.plan.uses_timeouts_only { 8000 } else { 3000 });
        self.agenda.after(span * MS, Item::Heal(cut));
    }

    fn reset_connections(&mut self) {
        let share = self.chance.between(5, 60);
        let ids: Vec<_> = self.net.iter().map(|(id, _)| id).collect();
        for id in ids {
            if self.chance.percent(share) {
                self.reset(id);
            }
        }
    }

    /// Ends all faults: restores the network and starts the processes that are down.
    pub(super) fn heal_everything(&mut self) {
        let at = self.agenda.now();
        self.trace.line(at, || "all faults end".to_owned());
        self.net.heal_all(&mut self.chance, &mut self.agenda);
        self.net.calm();
        let ids: Vec<i32> = self.machines.keys().copied().collect();
        for id in ids {
            let machine = self.machines.get_mut(&id).expect("its key was just read");
            machine.flush_max = self.plan.flush_max;
            machine.disk.set_capacity(u64::MAX);
            machine.disk.clear_failures();
            machine.disk_fault = None;
            if machine.dies_at.is_some() {
                self.die(id, Death::Kill);
            }
            self.resume(id);
        }
        self.finish_stopping_all();
    }
}
