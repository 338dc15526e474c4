//! Nodes that belong to the cluster at present. `reshaping` changes them.

use std::collections::BTreeMap;

use kr_metadata::Image;
use kr_raft::ReplicaKey;
use kr_wire::ids::NodeId;

use super::machine::Machine;

/// Stage of the broker that joins the cluster and leaves it again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SpareBroker {
    /// It has not started yet.
    Unused,
    /// It runs and gets replicas.
    Serving,
    /// Its replicas are moved to other brokers.
    Draining,
    /// It has stopped, and must be unregistered.
    Stopped,
}

/// Nodes that belong to the cluster, as its operator knows them.
#[derive(Debug)]
pub struct Shape {
    /// Controllers with their current directories, by id.
    pub controllers: BTreeMap<i32, ReplicaKey>,
    /// Stage of the spare broker.
    pub spare_broker: SpareBroker,
    /// Number of disks replaced so far.
    pub replaced_disks: usize,
    /// Number of times that the spare broker has joined again after its removal.
    pub reused_broker_ids: usize,
}

impl Shape {
    /// Creates the shape at the start of a run.
    pub fn new(machines: &BTreeMap<i32, Machine>) -> Self {
        let mut shape = Self {
            controllers: BTreeMap::new(),
            spare_broker: SpareBroker::Unused,
            replaced_disks: 0,
            reused_broker_ids: 0,
        };
        machines.values().for_each(|machine| shape.note_directory(machine));
        shape
    }

    /// Returns true if the voter has lost its disk.
    pub fn is_lost(&self, voter: ReplicaKey) -> bool {
        self.controllers.get(&voter.id.0) != Some(&voter)
    }

    /// Returns true if the spare broker has joined and left.
    pub fn has_removed_broker(&self) -> bool {
        self.spare_broker == SpareBroker::Stopped
    }

    pub(super) fn note_directory(&mut self, machine: &Machine) {
        if machine.config.roles.is_controller() && !machine.is_absent {
            let id = machine.config.node_id;
            self.controllers.insert(id.0, ReplicaKey { id, directory: Some(machine.directory) });
        }
    }
}

/// Returns true if any partition has a replica on the broker.
pub fn has_replicas(image: &Image, broker: i32) -> bool {
    image.topics().flat_map(|topic| topic.partitions.values()).any(|p| p.is_replica(NodeId(broker)))
}
