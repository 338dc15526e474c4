//! Read-only access to the state of a node, for the checks of the simulator.

use kr_log::Log;
use kr_metadata::Image;
use kr_wire::ids::{BrokerEpoch, LeaderEpoch, NodeId, Offset, PartitionId, TopicId};

use crate::broker::replica::partition::Partition;
use crate::node::Node;

/// View of a node between two events.
#[derive(Clone, Copy)]
pub struct Inspection<'a> {
    node: &'a Node,
}

/// View of a replica.
#[derive(Clone, Copy)]
pub struct ReplicaView<'a> {
    partition: &'a Partition,
}

impl Node {
    /// Returns a view of the node.
    pub fn inspect(&self) -> Inspection<'_> {
        Inspection { node: self }
    }
}

impl<'a> Inspection<'a> {
    /// Returns the state of the raft state machine.
    pub fn quorum(&self) -> kr_raft::Status {
        self.node.quorum.raft.status()
    }

    /// Returns epoch, leader and vote. They must be equal to those on disk.
    pub fn election(&self) -> kr_raft::Election {
        self.node.quorum.raft.election()
    }

    /// Returns the node id and the id of the metadata directory.
    pub fn replica_key(&self) -> kr_raft::ReplicaKey {
        kr_raft::ReplicaKey {
            id: self.node.env.config.node_id,
            directory: Some(self.node.quorum.raft.directory()),
        }
    }

    /// Returns the voters that the raft state machine uses.
    pub fn voters(&self) -> &'a kr_raft::VoterSet {
        self.node.quorum.raft.voters()
    }

    /// Returns the log of `__cluster_metadata`.
    pub fn metadata_log(&self) -> &'a Log {
        &self.node.quorum.log
    }

    /// Returns the high watermark of `__cluster_metadata` that this node knows.
    pub fn committed(&self) -> Offset {
        self.node.quorum.committed()
    }

    /// Returns the end offset of the records applied to [`Inspection::image`].
    pub fn applied(&self) -> Offset {
        self.node.quorum.applied()
    }

    /// Returns the published metadata.
    pub fn image(&self) -> &'a Image {
        self.node.quorum.image()
    }

    /// Returns the broker epoch of this run.
    pub fn broker_epoch(&self) -> Option<BrokerEpoch> {
        self.node.broker.as_ref().and_then(|broker| broker.lifecycle.epoch())
    }

    /// Returns the replicas on this broker, ordered by topic id and partition.
    pub fn replicas(&self) -> impl Iterator<Item = ReplicaView<'a>> + use<'a> {
        let broker = self.node.broker.as_ref();
        broker
            .into_iter()
            .flat_map(|broker| broker.replicas.iter())
            .map(|partition| ReplicaView { partition })
    }

    /// Returns the group coordinators that are loaded.
    pub fn coordinators(&self) -> impl Iterator<Item = CoordinatorView<'a>> + use<'a> {
        let loaded =
            self.node.broker.as_ref().into_iter().flat_map(|broker| broker.groups.coordinators.loaded());
        loaded.map(|(led, shard)| CoordinatorView { partition: led.key.partition, epoch: led.epoch, shard })
    }
}

/// View of a loaded group coordinator.
#[derive(Clone, Copy)]
pub struct CoordinatorView<'a> {
    /// Partition of `__consumer_offsets`.
    pub partition: PartitionId,
    /// Leader epoch of the partition.
    pub epoch: LeaderEpoch,
    /// Groups and offsets.
    pub shard: &'a kr_coordinator::GroupShard,
}

impl<'a> ReplicaView<'a> {
    /// Returns the topic name.
    pub fn topic(&self) -> &'a str {
        &self.partition.topic
    }

    /// Returns the topic id and the partition index.
    pub fn key(&self) -> (TopicId, PartitionId) {
        (self.partition.key.topic, self.partition.key.partition)
    }

    /// Returns the log.
    pub fn log(&self) -> &'a Log {
        &self.partition.log
    }

    /// Returns the high watermark.
    pub fn high_watermark(&self) -> Offset {
        self.partition.high_watermark()
    }

    /// Returns true if this replica is the leader.
    pub fn leads(&self) -> bool {
        self.partition.is_leader()
    }

    /// Returns the leader epoch that this replica knows.
    pub fn leader_epoch(&self) -> LeaderEpoch {
        self.partition.assignment.leader_epoch
    }

    /// Returns the partition epoch that this replica knows.
    pub fn partition_epoch(&self) -> i32 {
        self.partition.assignment.partition_epoch
    }

    /// Returns true if the leader waits for a replica before it advances the high watermark: the replica is in the ISR,
    /// or the leader has requested to add it.
    pub fn counts(&self, id: NodeId) -> bool {
        self.partition.maximal_isr_contains(id)
    }
}
