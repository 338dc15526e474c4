//! Records of a share group.

use kr_maps::CollectMap;
use kr_wire::group_records::{
    GroupKey, GroupRecord, MemberKey, ShareGroupCurrentMemberAssignmentValue, ShareGroupMemberMetadataValue,
    TargetAssignmentMetadataValue, TopicPartitions,
};

use super::state_partitions::StatePartitions;
use super::{Share, ShareGroup, ShareMember};
use crate::group::consumer::{Partitions, restored_target, target_record};
use crate::group::modern::{ModernProtocol, ModernRecord, group_key};

impl ModernProtocol for Share {
    const NAME: &'static str = "share";
    const ASSIGNED: &'static str = "partitions";
    const REPLACES_CLASSIC: bool = false;
    const AWAITS_REVOCATION: bool = false;

    type Metadata = ShareGroupMemberMetadataValue;
    type Target = Partitions;
    type Assigned = Partitions;

    const METADATA_RECORD: fn(MemberKey, Option<Self::Metadata>) -> GroupRecord =
        GroupRecord::ShareGroupMemberMetadata;

    const TARGET_EPOCH_RECORD: fn(GroupKey, Option<TargetAssignmentMetadataValue>) -> GroupRecord =
        GroupRecord::ShareGroupTargetAssignmentMetadata;

    fn target_record(key: MemberKey, target: Option<&Partitions>) -> GroupRecord {
        GroupRecord::ShareGroupTargetAssignmentMember(key, target.map(target_record))
    }

    fn assignment_record(key: MemberKey, member: Option<&ShareMember>) -> GroupRecord {
        GroupRecord::ShareGroupCurrentMemberAssignment(key, member.map(assignment_record))
    }

    fn read(record: &GroupRecord) -> Option<ModernRecord<'_, Self>> {
        use GroupRecord as R;
        Some(match record {
            R::ShareGroupMemberMetadata(key, value) => ModernRecord::Metadata(key, value.as_ref()),
            R::ShareGroupTargetAssignmentMember(key, value) => {
                ModernRecord::Target(key, value.as_ref().map(restored_target))
            }
            R::ShareGroupCurrentMemberAssignment(key, value) => {
                let member = value.as_ref().map(|value| restored_member(&key.member_id, value));
                ModernRecord::Assignment(key, member)
            }
            R::ShareGroupTargetAssignmentMetadata(key, value) => {
                ModernRecord::TargetEpoch(key, value.as_ref())
            }
            R::ShareGroupMetadata(key, None) => ModernRecord::Deletion(key),
            R::ShareGroupMetadata(key, _) | R::ShareGroupStatePartitionMetadata(key, _) => {
                ModernRecord::Own(&key.group_id, record)
            }
            _ => return None,
        })
    }

    fn replay(group: &mut ShareGroup, record: &GroupRecord) {
        match record {
            GroupRecord::ShareGroupMetadata(_, Some(value)) => {
                group.epoch = value.epoch;
                group.protocol_state.metadata_hash = value.metadata_hash;
            }
            GroupRecord::ShareGroupStatePartitionMetadata(_, value) => {
                group.protocol_state.state = value.as_ref().map(StatePartitions::restore).unwrap_or_default();
            }
            _ => {}
        }
    }

    fn tombstones(_: &ShareGroup, id: &str) -> Vec<GroupRecord> {
        vec![
            GroupRecord::ShareGroupStatePartitionMetadata(group_key(id), None),
            GroupRecord::ShareGroupMetadata(group_key(id), None),
        ]
    }

    /// Members of a share group never wait for each other.
    fn state(group: &ShareGroup) -> &'static str {
        match group.is_empty() {
            true => "Empty",
            false => "Stable",
        }
    }
}

fn restored_member(id: &str, value: &ShareGroupCurrentMemberAssignmentValue) -> ShareMember {
    let topic = |topic: &TopicPartitions| (topic.topic_id, topic.partitions.iter().copied().collect());
    ShareMember {
        epoch: value.member_epoch,
        previous_epoch: value.previous_member_epoch,
        assigned: value.assigned_partitions.iter().map(topic).collect_map(),
        ..ShareMember::new(id.into())
    }
}

fn assignment_record(member: &ShareMember) -> ShareGroupCurrentMemberAssignmentValue {
    ShareGroupCurrentMemberAssignmentValue {
        member_epoch: member.epoch,
        previous_member_epoch: member.previous_epoch,
        state: 0,
        assigned_partitions: target_record(&member.assigned).topic_partitions,
    }
}
