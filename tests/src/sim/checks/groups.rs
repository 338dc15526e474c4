//! Checks of group coordinators: an active coordinator knows all commits, and its generations are not older than the
//! committed ones (I14, I15).

use kr_node::Inspection;
use kr_wire::ids::PartitionId;

use super::Checks;
use crate::sim::groups::PartitionKey;
use crate::sim::plan::SCRATCH;
use crate::sim::transactions::LEDGER;

/// Topic in which group coordinators store their state.
pub(super) const OFFSETS_TOPIC: &str = "__consumer_offsets";

impl Checks {
    pub(super) fn check_groups(&mut self, id: i32, node: Inspection<'_>) -> Result<(), String> {
        let memo = self.nodes.entry(id).or_default();
        memo.coordinators.clear();
        for coordinator in node.coordinators() {
            memo.coordinators.insert(coordinator.partition, coordinator.epoch);
        }
        for coordinator in node.coordinators() {
            if !self.is_active_coordinator(id, coordinator.partition) {
                continue;
            }
            let shard = coordinator.shard;
            if self.partition_of(SCRATCH) == Some(coordinator.partition) {
                let has = shard.committed(SCRATCH, SCRATCH, PartitionId(0)).map(|commit| commit.offset);
                let expected = self.groups.scratch_commit.as_ref().map(|commit| commit.offset);
                if has != expected {
                    return Err(format!("I14: group {SCRATCH} has {has:?}, {expected:?} is committed"));
                }
            }
            for (group, offset) in self.transactions.offsets() {
                if self.partition_of(group) != Some(coordinator.partition) {
                    continue;
                }
                let has = shard.committed(group, LEDGER, PartitionId(0)).map(|has| has.offset.0);
                if has != Some(offset) {
                    return Err(format!(
                        "I12: group {group} has offset {has:?}, a transaction committed {offset}"
                    ));
                }
            }
            for group in self.groups.names() {
                if self.partition_of(group) != Some(coordinator.partition) {
                    continue;
                }
                let (has, newest) = (shard.generation(group), self.groups.generation(group));
                if has.is_none_or(|has| has < newest) {
                    return Err(format!("I15: group {group} has generation {has:?}, {newest} is committed"));
                }
                for ((topic, index), tag) in self.groups.newest(group) {
                    let has = shard.committed(group, topic, PartitionId(*index));
                    if has.is_none_or(|has| has.offset.0 != tag.offset) {
                        let has = has.map(|has| &has.metadata);
                        return Err(format!(
                            "I14: group {group} has {has:?} for {topic}-{index}, {tag} is committed"
                        ));
                    }
                }
            }
        }
        Ok(())
    }

    /// Returns true if the node coordinates the group according to the latest metadata, and has taken over this role.
    pub fn coordinates(&self, id: i32, group: &str) -> bool {
        self.partition_of(group).is_some_and(|partition| self.is_active_coordinator(id, partition))
    }

    /// Returns the number of commits that a node must know: all of them if it is the current coordinator, otherwise
    /// none.
    pub fn commits_known_to(&self, id: i32, group: &str, partition: &PartitionKey) -> usize {
        if self.coordinates(id, group) { self.groups.commits(group, partition) } else { 0 }
    }

    fn partition_of(&self, group: &str) -> Option<PartitionId> {
        let topic = self.image.1.topic_by_name(OFFSETS_TOPIC)?;
        Some(kr_coordinator::partition_for(group, topic.partitions.len() as i32))
    }

    fn is_active_coordinator(&self, id: i32, partition: PartitionId) -> bool {
        let Some(memo) = self.nodes.get(&id).filter(|memo| memo.is_running) else { return false };
        let topic = self.image.1.topic_by_name(OFFSETS_TOPIC);
        let Some(found) = topic.and_then(|topic| topic.partitions.get(&partition)) else { return false };
        found.leader == Some(id.into()) && memo.coordinators.get(&partition) == Some(&found.leader_epoch)
    }
}
