//! Records of a streams group.

use std::sync::Arc;

use kr_wire::group_records::{
    GroupKey, GroupRecord, MemberKey, StreamsGroupMemberMetadataValue, TargetAssignmentMetadataValue,
};

use super::member::{assignment_record, restored_member};
use super::tasks::{AssignedTasks, Tasks};
use super::{Streams, StreamsGroup, StreamsMember};
use crate::group::modern::{ModernProtocol, ModernRecord, group_key};

impl ModernProtocol for Streams {
    const NAME: &'static str = "streams";
    const ASSIGNED: &'static str = "tasks";
    const REPLACES_CLASSIC: bool = true;

    type Metadata = StreamsGroupMemberMetadataValue;
    type Target = Tasks;
    type Assigned = AssignedTasks;

    const METADATA_RECORD: fn(MemberKey, Option<Self::Metadata>) -> GroupRecord =
        GroupRecord::StreamsGroupMemberMetadata;

    const TARGET_EPOCH_RECORD: fn(GroupKey, Option<TargetAssignmentMetadataValue>) -> GroupRecord =
        GroupRecord::StreamsGroupTargetAssignmentMetadata;

    fn target_record(key: MemberKey, target: Option<&Tasks>) -> GroupRecord {
        GroupRecord::StreamsGroupTargetAssignmentMember(key, target.map(Tasks::record))
    }

    fn assignment_record(key: MemberKey, member: Option<&StreamsMember>) -> GroupRecord {
        GroupRecord::StreamsGroupCurrentMemberAssignment(key, member.map(assignment_record))
    }

    fn read(record: &GroupRecord) -> Option<ModernRecord<'_, Self>> {
        use GroupRecord as R;
        Some(match record {
            R::StreamsGroupMemberMetadata(key, value) => ModernRecord::Metadata(key, value.as_ref()),
            R::StreamsGroupTargetAssignmentMember(key, value) => {
                ModernRecord::Target(key, value.as_ref().map(Tasks::from_record))
            }
            R::StreamsGroupCurrentMemberAssignment(key, value) => {
                let member = value.as_ref().map(|value| restored_member(&key.member_id, value));
                ModernRecord::Assignment(key, member)
            }
            R::StreamsGroupTargetAssignmentMetadata(key, value) => {
                ModernRecord::TargetEpoch(key, value.as_ref())
            }
            R::StreamsGroupMetadata(key, None) => ModernRecord::Deletion(key),
            R::StreamsGroupMetadata(key, _) | R::StreamsGroupTopology(key, _) => {
                ModernRecord::Own(&key.group_id, record)
            }
            _ => return None,
        })
    }

    fn replay(group: &mut StreamsGroup, record: &GroupRecord) {
        match record {
            GroupRecord::StreamsGroupMetadata(_, Some(value)) => {
                group.epoch = value.epoch;
                group.protocol_state.metadata = value.clone();
            }
            GroupRecord::StreamsGroupTopology(_, value) => {
                group.protocol_state.topology = value.clone().map(Arc::new);
                group.protocol_state.unrecorded.configured = None;
            }
            _ => {}
        }
    }

    fn tombstones(_: &StreamsGroup, id: &str) -> Vec<GroupRecord> {
        vec![
            GroupRecord::StreamsGroupMetadata(group_key(id), None),
            GroupRecord::StreamsGroupTopology(group_key(id), None),
        ]
    }

    fn member_deleted(group: &mut StreamsGroup, member_id: &str) {
        let unrecorded = &mut group.protocol_state.unrecorded;
        unrecorded.task_offsets.remove(member_id);
        if group.members.is_empty() {
            unrecorded.shutdown_requested_by = None;
        }
    }

    fn state(group: &StreamsGroup) -> &'static str {
        let topology_epoch = group.protocol_state.topology.as_ref().map(|topology| topology.epoch);
        match group.is_empty()
            || topology_epoch == Some(group.protocol_state.metadata.validated_topology_epoch)
        {
            true => group.assignment_state(),
            false => "NotReady",
        }
    }

    fn instance_id(metadata: &Self::Metadata) -> Option<&str> {
        metadata.instance_id.as_deref()
    }

    fn rebalance_timeout_ms(metadata: &Self::Metadata) -> i32 {
        metadata.rebalance_timeout_ms
    }
}
