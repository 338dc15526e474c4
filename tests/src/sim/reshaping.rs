//! Changes of the machines: nodes join the cluster, leave it, or get an empty disk.
//!
//! The client `Operator` sends the requests that these changes need. An empty disk counts as a loss of power for the
//! guarantees in `faults`, and at most one voter at a time lacks its disk.

use kr_metadata::Partition;
use kr_raft::Role;
use kr_wire::ids::NodeId;

use super::agenda::{Item, MS};
use super::machine::Machine;
use super::plan::ShapePlan;
use super::processes::Death;
use super::shape::{SpareBroker, has_replicas};
use super::simulation::{Phase, Simulation};

impl Simulation {
    /// Makes a random change, and schedules the next one. After the faults, only the removal of a broker goes on.
    pub(super) fn reshape(&mut self) {
        let next = self.chance.between(50, 400) * MS;
        self.agenda.after(next, Item::Reshape);
        let Some((controller, broker)) = self.plan.spare_nodes() else { return };
        self.stop_drained_broker(broker);
        self.recall_stopped_broker(broker);
        if self.phase != Phase::Chaos {
            return;
        }
        match (self.chance.below(6), self.shape.spare_broker) {
            (0, _) if self.machines[&controller].is_absent => self.join(controller),
            (1 | 2, SpareBroker::Unused) => {
                self.shape.spare_broker = SpareBroker::Serving;
                self.join(broker);
            }
            (1, SpareBroker::Serving) => self.shape.spare_broker = SpareBroker::Draining,
            (_, SpareBroker::Stopped) if self.may_reuse_broker_id(broker) => self.reuse_broker_id(broker),
            (2.., _) if self.plan.shape == ShapePlan::ReplaceDisks => self.replace_disk(),
            _ => {}
        }
    }

    fn join(&mut self, id: i32) {
        let machine = self.machines.get_mut(&id).expect("spare nodes have machines");
        machine.is_absent = false;
        self.shape.note_directory(machine);
        self.start(id);
    }

    fn may_reuse_broker_id(&self, id: i32) -> bool {
        let (_, image) = self.checks.image();
        self.plan.has_developer && image.broker(NodeId(id)).is_none() && !has_replicas(image, id)
    }

    /// Adds a broker with the id of the removed one, on the old disk or on an empty one.
    fn reuse_broker_id(&mut self, id: i32) {
        if self.chance.percent(50) {
            self.checks.disk_replaced(id);
            self.machines.get_mut(&id).expect("spare nodes have machines").replace_disk(self.chance.any());
        }

        self.shape.spare_broker = SpareBroker::Serving;
        self.shape.reused_broker_ids += 1;
        self.join(id);
    }

    fn stop_drained_broker(&mut self, id: i32) {
        if self.shape.spare_broker != SpareBroker::Draining {
            return;
        }
        let is_drained = !has_replicas(self.checks.image().1, id);
        let machine = self.machines.get_mut(&id).expect("spare nodes have machines");
        if machine.is_absent && machine.node.is_none() {
            self.shape.spare_broker = SpareBroker::Stopped;
        } else if is_drained && machine.runs_undisturbed() {
            machine.is_absent = true;
            self.stop(id);
        }
    }

    /// Restarts the removed broker if a partition without a leader has a replica on it. This happens if an assignment
    /// is committed after the broker has stopped. A partition waits for its last known leader.
    fn recall_stopped_broker(&mut self, id: i32) {
        let partitions = || self.checks.image().1.topics().flat_map(|topic| topic.partitions.values());
        let is_awaited =
            |partition: &Partition| partition.leader.is_none() && partition.is_replica(NodeId(id));
        if self.shape.has_removed_broker() && partitions().any(|partition| is_awaited(partition)) {
            self.shape.spare_broker = SpareBroker::Draining;
            self.join(id);
        }
    }

    fn replace_disk(&mut self) {
        let any = self.chance.between(1, self.machines.len() as u64) as i32;
        let leads = |machine: &Machine| {
            machine.node.as_ref().is_some_and(|node| node.inspect().quorum().role == Role::Leader)
        };
        let leader = self.machines.iter().find(|(_, machine)| leads(machine)).map(|(id, _)| *id);
        let id = leader.filter(|_| self.chance.percent(40)).unwrap_or(any);
        let voters = self.checks.voters.latest();
        let is_quorum_intact = voters.is_some_and(|voters| {
            voters.len() >= 3 && !voters.iter().any(|voter| self.shape.is_lost(*voter))
        });
        // An observer may be in a change that is not committed yet, so a controller keeps its disk until it is a voter.
        let is_joining =
            self.shape.controllers.get(&id).is_some_and(|key| voters.is_none_or(|set| !set.contains(key)));
        if !is_quorum_intact || is_joining || !self.may_stop(id) || !self.may_lose(id) {
            return;
        }
        let at = self.agenda.now();
        self.trace.line(at, || format!("node {id} gets an empty disk"));
        self.has_lost = Some(id);
        self.die(id, Death::Power);
        self.checks.disk_replaced(id);
        let machine = self.machines.get_mut(&id).expect("the node was selected from the existing ones");
        machine.replace_disk(self.chance.any());
        self.shape.note_directory(machine);
        self.shape.replaced_disks += 1;
        // The node is then back in time for the election of the next leader.
        if self.chance.percent(70) {
            self.start(id);
        }
    }
}
