//! Records of `__consumer_offsets`: committed offsets, and classic, consumer, share and streams groups.
//!
//! A record without a value is a tombstone. The group coordinator interprets the records. Structs of share and streams
//! groups are in separate modules.

use bytes::Bytes;

use crate::ids::{LeaderEpoch, Offset, PartitionId, TopicId};
use crate::primitives::{Decoded, Reader};

use super::coordinator::{self, ValueVersions, coordinator_records};
use super::display_value::{DisplayValue, ToDisplayValue};
use super::schema::structs;

pub use super::coordinator::KeyValue;
pub use super::share_group_records::{
    ShareGroupCurrentMemberAssignmentValue, ShareGroupMemberMetadataValue, ShareGroupMetadataValue,
    ShareGroupStatePartitionMetadataValue, SharePartitions, ShareTopic,
};
pub use super::streams_group_records::{
    AssignedTaskIds, ClientTag, CopartitionGroup, StreamsEndpoint, StreamsGroupCurrentMemberAssignmentValue,
    StreamsGroupMemberMetadataValue, StreamsGroupMetadataValue, StreamsGroupTargetAssignmentMemberValue,
    StreamsGroupTopologyValue, Subtopology, TaskIds, TopicConfig, TopicInfo,
};

coordinator_records! {
    /// Record of a group coordinator.
    enum GroupRecord {
        /// Offset committed before Kafka 0.9. Only read, never written.
        0 LegacyOffsetCommit(OffsetCommitKey, LegacyOffsetCommitValue) 0..=0, flexible 1;
        /// Committed offset.
        1 OffsetCommit(OffsetCommitKey, OffsetCommitValue) 0..=4, flexible 4;
        /// Complete state of a classic group.
        2 GroupMetadata(GroupKey, GroupMetadataValue) 0..=4, flexible 4;
        /// Group epoch of a consumer group (KIP-848).
        3 ConsumerGroupMetadata(GroupKey, ConsumerGroupMetadataValue) 0..=0, flexible 0;
        /// Topics that a consumer group subscribes to. Written up to Kafka 4.0.
        4 ConsumerGroupPartitionMetadata(GroupKey, ConsumerGroupPartitionMetadataValue) 0..=0, flexible 0;
        /// Member of a consumer group.
        5 ConsumerGroupMemberMetadata(MemberKey, ConsumerGroupMemberMetadataValue) 0..=0, flexible 0;
        /// Epoch of a consumer group's target assignment. Written after the assignments of its members.
        6 ConsumerGroupTargetAssignmentMetadata(GroupKey, TargetAssignmentMetadataValue) 0..=0, flexible 0;
        /// Target assignment of a member of a consumer group.
        7 ConsumerGroupTargetAssignmentMember(MemberKey, TargetAssignmentMemberValue) 0..=0, flexible 0;
        /// Current assignment of a member of a consumer group.
        8 ConsumerGroupCurrentMemberAssignment(MemberKey, ConsumerGroupCurrentMemberAssignmentValue) 0..=0, flexible 0;
        /// Member of a share group (KIP-932).
        10 ShareGroupMemberMetadata(MemberKey, ShareGroupMemberMetadataValue) 0..=0, flexible 0;
        /// Group epoch of a share group.
        11 ShareGroupMetadata(GroupKey, ShareGroupMetadataValue) 0..=0, flexible 0;
        /// Epoch of a share group's target assignment.
        12 ShareGroupTargetAssignmentMetadata(GroupKey, TargetAssignmentMetadataValue) 0..=0, flexible 0;
        /// Target assignment of a member of a share group.
        13 ShareGroupTargetAssignmentMember(MemberKey, TargetAssignmentMemberValue) 0..=0, flexible 0;
        /// Current assignment of a member of a share group.
        14 ShareGroupCurrentMemberAssignment(MemberKey, ShareGroupCurrentMemberAssignmentValue) 0..=0, flexible 0;
        /// Partitions for which a share group has state.
        15 ShareGroupStatePartitionMetadata(GroupKey, ShareGroupStatePartitionMetadataValue) 0..=0, flexible 0;
        /// Topics that match a regular expression of a consumer group.
        16 ConsumerGroupRegularExpression(RegularExpressionKey, ConsumerGroupRegularExpressionValue) 0..=0, flexible 0;
        /// Group epoch of a streams group (KIP-1071).
        17 StreamsGroupMetadata(GroupKey, StreamsGroupMetadataValue) 0..=0, flexible 0;
        /// Member of a streams group.
        19 StreamsGroupMemberMetadata(MemberKey, StreamsGroupMemberMetadataValue) 0..=0, flexible 0;
        /// Epoch of a streams group's target assignment.
        20 StreamsGroupTargetAssignmentMetadata(GroupKey, TargetAssignmentMetadataValue) 0..=0, flexible 0;
        /// Target assignment of a member of a streams group.
        21 StreamsGroupTargetAssignmentMember(MemberKey, StreamsGroupTargetAssignmentMemberValue) 0..=0, flexible 0;
        /// Current assignment of a member of a streams group.
        22 StreamsGroupCurrentMemberAssignment(MemberKey, StreamsGroupCurrentMemberAssignmentValue) 0..=0, flexible 0;
        /// Topology of a streams group.
        23 StreamsGroupTopology(GroupKey, StreamsGroupTopologyValue) 0..=0, flexible 0;
    }
}

impl GroupRecord {
    /// Returns the version in which the value is written.
    pub fn version(&self) -> i16 {
        match self {
            // Only version 1 has the expiry time, which OffsetCommit requests up to version 4 can set.
            Self::OffsetCommit(_, Some(value)) if value.expire_timestamp.is_some() => 1,
            Self::OffsetCommit(..) => 4,
            Self::GroupMetadata(..) => 3,
            _ => 0,
        }
    }

    /// Encodes the key, and the value in the version that [`Self::version`] returns.
    pub fn encode(&self) -> KeyValue {
        self.encode_at(self.version())
    }
}

structs! {
    /// Key of a group.
    struct GroupKey {
        /// Id of the group.
        group_id: String;
    }

    /// Key of a group member.
    struct MemberKey {
        /// Id of the group.
        group_id: String;
        /// Id of the member.
        member_id: String;
    }

    /// Key of a committed offset.
    struct OffsetCommitKey {
        /// Id of the group.
        group: String;
        /// Name of the topic.
        topic: String;
        /// Index of the partition.
        partition: PartitionId;
    }

    /// Key of a regular expression in a group.
    struct RegularExpressionKey {
        /// Id of the group.
        group_id: String;
        /// Regular expression in RE2 syntax.
        regular_expression: String;
    }

    /// Offset committed before Kafka 0.9.
    struct LegacyOffsetCommitValue {
        /// Offset of the next record to read.
        offset: Offset;
        /// Text that the client stored with the offset.
        metadata: String;
        /// Time of the commit in milliseconds since 1970.
        commit_timestamp: i64;
    }

    /// Committed offset.
    struct OffsetCommitValue {
        /// Offset of the next record to read.
        offset: Offset;
        /// Leader epoch of the last record read.
        leader_epoch: Option<LeaderEpoch>, since 3;
        /// Text that the client stored with the offset.
        metadata: String;
        /// Time of the commit in milliseconds since 1970.
        commit_timestamp: i64;
        /// Fixed expiry time in milliseconds since 1970, independent of the state of the group.
        expire_timestamp: Option<i64>, since 1, until 1;
        /// Id of the topic, if known.
        topic_id: Option<TopicId>, since 4, tag 0;
    }

    /// Complete state of a classic group. A group without members is empty.
    struct GroupMetadataValue {
        /// Type of the protocol, such as "consumer".
        protocol_type: String;
        /// Generation of the group.
        generation: i32;
        /// Selected protocol.
        protocol: Option<String>;
        /// Member id of the leader.
        leader: Option<String>;
        /// Time of the last state change in milliseconds since 1970.
        current_state_timestamp: Option<i64>, since 2;
        /// Members of the group.
        members: Vec<ClassicMember>;
    }

    /// Member of a classic group.
    struct ClassicMember {
        /// Id of the member.
        member_id: String;
        /// `group.instance.id`.
        group_instance_id: Option<String>, since 3;
        /// `client.id`.
        client_id: String;
        /// Address of the client.
        client_host: String;
        /// Rebalance timeout in milliseconds; -1 means the session timeout.
        rebalance_timeout: i32 = -1, since 1;
        /// Session timeout in milliseconds.
        session_timeout: i32;
        /// Metadata of the member for the selected protocol.
        subscription: Bytes;
        /// Assignment computed by the leader.
        assignment: Bytes;
    }

    /// Group epoch of a consumer group.
    struct ConsumerGroupMetadataValue {
        /// Group epoch.
        epoch: i32;
        /// Hash of the subscribed topics (KIP-1101); 0 before Kafka 4.1.
        metadata_hash: i64, tag 0;
    }

    /// Topics that a consumer group subscribes to.
    struct ConsumerGroupPartitionMetadataValue {
        /// Subscribed topics.
        topics: Vec<SubscribedTopic>;
    }

    /// State of a subscribed topic when the group last saw it.
    struct SubscribedTopic {
        /// Id of the topic.
        topic_id: TopicId;
        /// Name of the topic.
        topic_name: String;
        /// Number of partitions.
        num_partitions: i32;
        /// Racks of the replicas of each partition.
        partition_metadata: Vec<PartitionRacks>;
    }

    /// Racks of the replicas of a partition.
    struct PartitionRacks {
        /// Index of the partition.
        partition: PartitionId;
        /// Racks of the replicas.
        racks: Vec<String>;
    }

    /// Member of a consumer group.
    struct ConsumerGroupMemberMetadataValue {
        /// `group.instance.id`.
        instance_id: Option<String>;
        /// `client.rack`.
        rack_id: Option<String>;
        /// `client.id`.
        client_id: String;
        /// Address of the client.
        client_host: String;
        /// Topics that the member subscribes to by name.
        subscribed_topic_names: Vec<String>;
        /// Regular expression for the topics that the member subscribes to.
        subscribed_topic_regex: Option<String>;
        /// Rebalance timeout in milliseconds.
        rebalance_timeout_ms: i32 = -1;
        /// Assignor that the member requests.
        server_assignor: Option<String>;
        /// Additional state of a member that uses the classic protocol. Kafka reads a missing tag as an empty struct,
        /// so the absence is always written explicitly.
        classic_member_metadata: Option<ClassicMemberMetadata>, tag 0 always;
    }

    /// Additional state of a consumer group member that uses the classic protocol.
    struct ClassicMemberMetadata {
        /// Session timeout in milliseconds.
        session_timeout_ms: i32;
        /// Supported protocols in order of preference.
        supported_protocols: Vec<ClassicProtocol>;
    }

    /// Protocol of a classic member.
    struct ClassicProtocol {
        /// Name of the assignor.
        name: String;
        /// Subscription of the member.
        metadata: Bytes;
    }

    /// Epoch of a group's target assignment.
    struct TargetAssignmentMetadataValue {
        /// Epoch of the target assignment.
        assignment_epoch: i32;
        /// Time at which the assignment was computed, in milliseconds since 1970 (KIP-1263); 0 before Kafka 4.3.
        assignment_timestamp: i64, tag 0;
    }

    /// Target assignment of a member.
    struct TargetAssignmentMemberValue {
        /// Partitions of the target assignment.
        topic_partitions: Vec<TopicPartitions>;
    }

    /// Partitions of a topic.
    struct TopicPartitions {
        /// Id of the topic.
        topic_id: TopicId;
        /// Indexes of the partitions.
        partitions: Vec<PartitionId>;
    }

    /// Partitions of a topic that are assigned to a member of a consumer group.
    struct AssignedPartitions {
        /// Id of the topic.
        topic_id: TopicId;
        /// Indexes of the partitions.
        partitions: Vec<PartitionId>;
        /// Member epoch at which each partition was assigned, in the order of `partitions`. Absent before Kafka 4.3.
        assignment_epochs: Option<Vec<i32>>, tag 0;
    }

    /// Current assignment of a member of a consumer group.
    struct ConsumerGroupCurrentMemberAssignmentValue {
        /// Current member epoch.
        member_epoch: i32;
        /// Previous member epoch.
        previous_member_epoch: i32;
        /// 0: stable. 1: must revoke partitions. 2: waits for partitions that other members have not released.
        state: i8;
        /// Assigned partitions.
        assigned_partitions: Vec<AssignedPartitions>;
        /// Partitions that the member must still revoke.
        partitions_pending_revocation: Vec<AssignedPartitions>;
    }

    /// Topics that match a regular expression.
    struct ConsumerGroupRegularExpressionValue {
        /// Names of the topics.
        topics: Vec<String>;
        /// Version of the metadata image that was used.
        version: i64;
        /// Time of the evaluation in milliseconds since 1970.
        timestamp: i64;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::Uuid;

    #[test]
    fn every_record_and_its_tombstone_can_be_decoded_again() {
        for record in GroupRecord::one_of_each() {
            let (key, value) = record.encode();
            let value = value.unwrap();
            assert_eq!(key[..2], record.type_id().to_be_bytes());
            assert_eq!(GroupRecord::decode(&key, Some(&value)), Ok(Some(record)));
            assert!(GroupRecord::decode(&key, None).unwrap().unwrap().is_tombstone());
            for end in 0..value.len() {
                assert!(GroupRecord::decode(&key, Some(&value[..end])).is_err());
            }
            let mut later = value.clone();
            later[1] = 9;
            assert!(GroupRecord::decode(&key, Some(&later)).is_err(), "version 9");
        }
    }

    #[test]
    fn unknown_record_types_return_none() {
        for type_id in [9i16, 18, 24, -1] {
            assert_eq!(GroupRecord::decode(&type_id.to_be_bytes(), Some(b"anything")), Ok(None));
        }
    }

    #[test]
    fn offset_commits_with_an_expiry_time_use_version_1() {
        let key = OffsetCommitKey { group: "g".into(), topic: "t".into(), partition: PartitionId(1) };
        let with_id = OffsetCommitValue { topic_id: Some(TopicId(Uuid::from_u128(5))), ..Default::default() };
        let with_expiry = OffsetCommitValue { expire_timestamp: Some(9), ..Default::default() };
        for (value, version) in [(with_id, 4), (with_expiry, 1)] {
            let record = GroupRecord::OffsetCommit(key.clone(), Some(value));
            assert_eq!(record.version(), version);
            let (key, value) = record.encode();
            assert_eq!(GroupRecord::decode(&key, value.as_deref()), Ok(Some(record)));
        }
    }

    #[test]
    fn classic_groups_are_decoded_in_every_version() {
        let member = ClassicMember { member_id: "m".into(), session_timeout: 7, ..Default::default() };
        let group = GroupMetadataValue { generation: 3, members: vec![member], ..Default::default() };
        let record = GroupRecord::GroupMetadata(GroupKey { group_id: "g".into() }, Some(group));
        for version in 0..=4 {
            let (key, value) = record.encode_at(version);
            assert_eq!(GroupRecord::decode(&key, value.as_deref()), Ok(Some(record.clone())), "{version}");
        }
    }

    #[test]
    fn absence_of_classic_member_metadata_is_written_explicitly() {
        let key = MemberKey { group_id: "g".into(), member_id: "m".into() };
        let absent = ConsumerGroupMemberMetadataValue::default();
        let present = ConsumerGroupMemberMetadataValue {
            classic_member_metadata: Some(ClassicMemberMetadata::default()),
            ..absent.clone()
        };
        for (member, tag) in [(absent, &[1, 0, 1, 0][..]), (present, &[1, 0, 7, 1, 0, 0, 0, 0, 1, 0])] {
            let record = GroupRecord::ConsumerGroupMemberMetadata(key.clone(), Some(member));
            let (key, value) = record.encode();
            assert!(value.as_deref().unwrap().ends_with(tag), "{value:?}");
            assert_eq!(GroupRecord::decode(&key, value.as_deref()), Ok(Some(record)));
        }
    }
}
