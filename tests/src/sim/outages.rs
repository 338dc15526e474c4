//! Outages that a developer causes on purpose, as with `kr dev down` or `kill -9`.
//!
//! If all nodes end together, replication cannot repair a mistake that each of them makes at its start.

use kr_node::Event;

use super::agenda::{Item, MS, Outage};
use super::processes::Death;
use super::simulation::{Phase, Simulation};

impl Simulation {
    /// Ends nodes, unless that exceeds the guarantees of the cluster.
    pub(super) fn begin_outage(&mut self, outage: Outage) {
        let running = self.machines.iter().filter(|(_, machine)| machine.node.is_some());
        let running: Vec<i32> = running.map(|(id, _)| *id).collect();
        if self.phase != Phase::Chaos || self.is_restarting_all {
            return;
        }
        let Some(&any) = self.chance.pick(&running) else { return };
        self.trace.line(self.agenda.now(), || format!("outage {outage:?}"));

        match outage {
            Outage::StopOne if self.may_stop(any) => self.stop(any),
            Outage::StopAll => {
                self.is_restarting_all = true;
                running.iter().for_each(|id| self.stop(*id));
                // After a second request, a node stops without waiting for the controller.
                if self.chance.percent(70) {
                    running.into_iter().for_each(|id| self.feed(id, Event::Shutdown));
                }
            }
            Outage::KillAll if running.iter().all(|id| self.may_end_uncleanly(*id)) => {
                self.is_restarting_all = true;
                running.into_iter().for_each(|id| self.die(id, Death::Kill));
            }
            Outage::StopOne | Outage::KillAll => {}
        }
    }

    /// Stops the nodes that still wait for a controller, although the others are down. They would extend the outage by
    /// their timeout of 30 s.
    pub(super) fn finish_stopping_all(&mut self) {
        if self.is_restarting_all {
            let ids: Vec<i32> = self.machines.keys().copied().collect();
            ids.into_iter().for_each(|id| self.feed(id, Event::Shutdown));
        }
    }

    /// Schedules the start of all nodes once the last one has ended.
    pub(super) fn end_outage_if_all_are_down(&mut self) {
        if !self.is_restarting_all || self.machines.values().any(|machine| machine.node.is_some()) {
            return;
        }

        self.is_restarting_all = false;
        self.full_restarts += 1;
        for id in self.machines.keys() {
            self.agenda.after(self.chance.between(10, 100) * MS, Item::Start(*id));
        }
    }
}
