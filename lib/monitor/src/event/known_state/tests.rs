//! Applies events to a state. The tests of other modules compare the result with the observed topics, to check that the
//! events explain all of their changes.

use std::sync::Arc;

use kr_wire::ids::{LeaderEpoch, NodeId, PartitionId};

use super::KnownState;
use crate::event::{Change, IsrChange};
use crate::snapshot::{Partition, TopicColumns};

impl KnownState {
    /// Applies an event about a topic. Events about new topics contain few details, so the new partitions have no
    /// leaders and replicas until the next response.
    pub fn apply(&mut self, change: &Change) {
        match change {
            Change::Leader { topic_partition, to, to_epoch, .. } => {
                self.change_partition(&topic_partition.topic, topic_partition.partition, |row| {
                    row.leader = *to;
                    row.epoch = *to_epoch;
                });
            }
            Change::IsrShrink(IsrChange { topic_partition, to, epoch, .. })
            | Change::IsrExpand(IsrChange { topic_partition, to, epoch, .. }) => {
                self.change_partition(&topic_partition.topic, topic_partition.partition, |row| {
                    row.isr.clone_from(to);
                    row.epoch = *epoch;
                });
            }
            Change::Replicas { topic_partition, to, .. } => {
                self.change_partition(&topic_partition.topic, topic_partition.partition, |row| {
                    row.replicas.clone_from(to)
                });
            }
            Change::TopicCreated { topic, partitions } => self.grow(topic, *partitions, true),
            Change::PartitionsAdded { topic, to, .. } => self.grow(topic, *to, false),
            Change::TopicDeleted { topic } => {
                self.topics.remove(topic);
            }
            _ => {}
        }
    }

    fn change_partition(
        &mut self,
        topic: &Arc<str>,
        partition: PartitionId,
        change: impl FnOnce(&mut OwnedPartition),
    ) {
        let Some(known) = self.topics.get(topic) else { return };
        let mut change = Some(change);
        let mut fresh = TopicColumns::new(Arc::clone(topic), known.id, known.is_internal);
        for (id, row) in known.partitions() {
            let mut row = OwnedPartition::of(row);
            if id == partition
                && let Some(change) = change.take()
            {
                change(&mut row);
            }
            fresh.push(row.borrow());
        }
        self.topics.insert(Arc::new(fresh));
    }

    fn grow(&mut self, topic: &Arc<str>, partitions: u32, is_new: bool) {
        let known = if is_new { None } else { self.topics.get(topic) };
        let mut fresh = TopicColumns::new(
            Arc::clone(topic),
            known.and_then(|known| known.id),
            known.map_or_else(|| topic.starts_with("__"), |known| known.is_internal),
        );
        for (_, row) in known.iter().flat_map(|known| known.partitions()) {
            fresh.push(row);
        }
        while u32::try_from(fresh.len()).is_ok_and(|len| len < partitions) {
            fresh.push(OwnedPartition::default().borrow());
        }
        self.topics.insert(Arc::new(fresh));
    }
}

/// Partition with its own lists.
#[derive(Clone, Debug, Default)]
struct OwnedPartition {
    leader: Option<NodeId>,
    epoch: Option<LeaderEpoch>,
    replicas: Vec<NodeId>,
    isr: Vec<NodeId>,
    offline: Vec<NodeId>,
}

impl OwnedPartition {
    fn of(row: Partition<'_>) -> Self {
        let (replicas, isr, offline) = (row.replicas.to_vec(), row.isr.to_vec(), row.offline.to_vec());
        Self { leader: row.leader, epoch: row.epoch, replicas, isr, offline }
    }

    fn borrow(&self) -> Partition<'_> {
        let Self { leader, epoch, replicas, isr, offline } = self;
        Partition { leader: *leader, epoch: *epoch, replicas, isr, offline }
    }
}
