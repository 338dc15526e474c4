//! Read-only access to the state of a shard, for the checks of the simulator.

use kr_wire::group_records::OffsetCommitValue;
use kr_wire::ids::PartitionId;

use crate::group::any_group::Group;
use crate::group::shard::GroupShard;

impl GroupShard {
    /// Returns the generation of a classic group or the epoch of a group of another protocol. `None` if there is no
    /// such group.
    pub fn generation(&self, group: &str) -> Option<i32> {
        match self.groups.get(group)? {
            Group::Classic(group) => Some(group.generation()),
            Group::Consumer(group) => Some(group.epoch),
            Group::Share(group) => Some(group.epoch),
            Group::Streams(group) => Some(group.epoch),
        }
    }

    /// Returns the committed offset of a partition, as OffsetFetch would.
    pub fn committed(&self, group: &str, topic: &str, at: PartitionId) -> Option<&OffsetCommitValue> {
        self.offsets.committed(group, topic, at)
    }
}
