//! Records of a consumer group.

use std::time::Duration;

use kr_wire::group_records::{
    ConsumerGroupMemberMetadataValue, GroupKey, GroupRecord, MemberKey, RegularExpressionKey,
    TargetAssignmentMetadataValue,
};

use super::member::{Assignment, assignment_record, restored_member, restored_target, target_record};
use super::{Consumer, ConsumerGroup, ConsumerMember, Partitions};
use crate::group::modern::{ModernProtocol, ModernRecord, group_key};

impl ModernProtocol for Consumer {
    const NAME: &'static str = "consumer";
    const ASSIGNED: &'static str = "partitions";
    const REPLACES_CLASSIC: bool = true;

    type Metadata = ConsumerGroupMemberMetadataValue;
    type Target = Partitions;
    type Assigned = Assignment;

    const METADATA_RECORD: fn(MemberKey, Option<Self::Metadata>) -> GroupRecord =
        GroupRecord::ConsumerGroupMemberMetadata;

    const TARGET_EPOCH_RECORD: fn(GroupKey, Option<TargetAssignmentMetadataValue>) -> GroupRecord =
        GroupRecord::ConsumerGroupTargetAssignmentMetadata;

    fn target_record(key: MemberKey, target: Option<&Partitions>) -> GroupRecord {
        GroupRecord::ConsumerGroupTargetAssignmentMember(key, target.map(target_record))
    }

    fn assignment_record(key: MemberKey, member: Option<&ConsumerMember>) -> GroupRecord {
        GroupRecord::ConsumerGroupCurrentMemberAssignment(key, member.map(assignment_record))
    }

    fn read(record: &GroupRecord) -> Option<ModernRecord<'_, Self>> {
        use GroupRecord as R;
        Some(match record {
            R::ConsumerGroupMemberMetadata(key, value) => ModernRecord::Metadata(key, value.as_ref()),
            R::ConsumerGroupTargetAssignmentMember(key, value) => {
                ModernRecord::Target(key, value.as_ref().map(restored_target))
            }
            R::ConsumerGroupCurrentMemberAssignment(key, value) => {
                let member = value.as_ref().map(|value| restored_member(&key.member_id, value));
                ModernRecord::Assignment(key, member)
            }
            R::ConsumerGroupTargetAssignmentMetadata(key, value) => {
                ModernRecord::TargetEpoch(key, value.as_ref())
            }
            R::ConsumerGroupMetadata(key, None) => ModernRecord::Deletion(key),
            R::ConsumerGroupMetadata(key, _) | R::ConsumerGroupPartitionMetadata(key, _) => {
                ModernRecord::Own(&key.group_id, record)
            }
            R::ConsumerGroupRegularExpression(key, _) => ModernRecord::Own(&key.group_id, record),
            _ => return None,
        })
    }

    fn replay(group: &mut ConsumerGroup, record: &GroupRecord) {
        match record {
            GroupRecord::ConsumerGroupMetadata(_, Some(value)) => {
                group.epoch = value.epoch;
                group.protocol_state.metadata_hash = value.metadata_hash;
            }
            GroupRecord::ConsumerGroupPartitionMetadata(_, value) => {
                group.protocol_state.has_partition_metadata = value.is_some();
            }
            GroupRecord::ConsumerGroupRegularExpression(key, Some(value)) => {
                group.protocol_state.regexes.insert(key.regular_expression.clone(), value.clone());
            }
            GroupRecord::ConsumerGroupRegularExpression(key, None) => {
                group.protocol_state.regexes.remove(&key.regular_expression);
                group.protocol_state.matching_topics.remove(&key.regular_expression);
            }
            _ => {}
        }
    }

    fn member_changed(&mut self, before: Option<&ConsumerMember>, after: Option<&ConsumerMember>) {
        self.index.update(before, after);
    }

    fn tombstones(group: &ConsumerGroup, id: &str) -> Vec<GroupRecord> {
        let regexes = group.protocol_state.regexes.keys().map(|regex| regex_key(id, regex));
        let mut records: Vec<GroupRecord> =
            regexes.map(|key| GroupRecord::ConsumerGroupRegularExpression(key, None)).collect();
        records.push(GroupRecord::ConsumerGroupPartitionMetadata(group_key(id), None));
        records.push(GroupRecord::ConsumerGroupMetadata(group_key(id), None));
        records
    }

    fn instance_id(metadata: &Self::Metadata) -> Option<&str> {
        metadata.instance_id.as_deref()
    }

    fn rebalance_timeout_ms(metadata: &Self::Metadata) -> i32 {
        metadata.rebalance_timeout_ms
    }

    fn classic_session_timeout(metadata: &Self::Metadata) -> Option<Duration> {
        let classic = metadata.classic_member_metadata.as_ref()?;
        Some(Duration::from_millis(u64::try_from(classic.session_timeout_ms).unwrap_or(0)))
    }
}

/// Builds the key of a record for a regular expression.
pub(super) fn regex_key(group: &str, regex: &str) -> RegularExpressionKey {
    RegularExpressionKey { group_id: group.to_owned(), regular_expression: regex.to_owned() }
}
