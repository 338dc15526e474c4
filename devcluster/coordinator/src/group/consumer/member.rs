//! Subscription and partitions of a member of a consumer group. Kafka: `ConsumerGroupMember`.

use std::collections::{BTreeMap, BTreeSet};

use kr_maps::CollectMap;
use kr_wire::group_records::{
    AssignedPartitions, ClassicProtocol, ConsumerGroupCurrentMemberAssignmentValue,
    TargetAssignmentMemberValue, TopicPartitions,
};
use kr_wire::ids::{PartitionId, TopicId};

use super::ConsumerMember;
use crate::group::modern::MemberState;

/// Number of the state of a stable member in its record.
const STABLE: i8 = 0;

/// Partitions by topic.
pub(crate) type Partitions = BTreeMap<TopicId, BTreeSet<PartitionId>>;

/// Partitions by topic, each with the member epoch in which it was assigned.
pub(crate) type Assignment = BTreeMap<TopicId, BTreeMap<PartitionId, i32>>;

impl ConsumerMember {
    /// Returns the regular expression that the member subscribes to.
    pub(crate) fn regex(&self) -> Option<&str> {
        self.metadata.subscribed_topic_regex.as_deref().filter(|regex| !regex.is_empty())
    }

    /// Returns the protocols that a classic member supports, in its order of preference.
    pub(crate) fn classic_protocols(&self) -> &[ClassicProtocol] {
        self.metadata.classic_member_metadata.as_ref().map_or(&[], |classic| &classic.supported_protocols)
    }

    /// Returns the member epoch in which a partition was assigned, or `None` if the member does not have it.
    pub(crate) fn assignment_epoch(&self, topic: TopicId, partition: PartitionId) -> Option<i32> {
        let find = |assignment: &Assignment| assignment.get(&topic)?.get(&partition).copied();
        find(&self.assigned).or_else(|| find(&self.pending_revocation))
    }
}

/// Restores the current assignment of a member from its record.
pub(super) fn restored_member(id: &str, value: &ConsumerGroupCurrentMemberAssignmentValue) -> ConsumerMember {
    ConsumerMember {
        epoch: value.member_epoch,
        previous_epoch: value.previous_member_epoch,
        state: MemberState::from_record(value.state, STABLE),
        assigned: restored(&value.assigned_partitions, value.member_epoch),
        pending_revocation: restored(&value.partitions_pending_revocation, value.member_epoch),
        ..ConsumerMember::new(id.into())
    }
}

/// Builds the record of a member's current assignment.
pub(super) fn assignment_record(member: &ConsumerMember) -> ConsumerGroupCurrentMemberAssignmentValue {
    ConsumerGroupCurrentMemberAssignmentValue {
        member_epoch: member.epoch,
        previous_member_epoch: member.previous_epoch,
        state: member.state.to_record(STABLE),
        assigned_partitions: recorded(&member.assigned),
        partitions_pending_revocation: recorded(&member.pending_revocation),
    }
}

/// Records written before Kafka 4.3 have no assignment epochs. In this case, the member epoch is used.
fn restored(topics: &[AssignedPartitions], member_epoch: i32) -> Assignment {
    let topic = |topic: &AssignedPartitions| {
        let epochs = topic.assignment_epochs.as_deref().unwrap_or_default();
        let epoch = |at: usize| epochs.get(at).copied().unwrap_or(member_epoch);
        let partitions = topic.partitions.iter().enumerate().map(|(at, partition)| (*partition, epoch(at)));
        (topic.topic_id, partitions.collect_map())
    };
    topics.iter().map(topic).collect_map()
}

fn recorded(assignment: &Assignment) -> Vec<AssignedPartitions> {
    let topic = |(topic, partitions): (&TopicId, &BTreeMap<PartitionId, i32>)| AssignedPartitions {
        topic_id: *topic,
        partitions: partitions.keys().copied().collect(),
        assignment_epochs: Some(partitions.values().copied().collect()),
    };
    assignment.iter().map(topic).collect()
}

/// Removes the epochs from an assignment.
pub(crate) fn without_epochs(assignment: &Assignment) -> Partitions {
    assignment.iter().map(|(topic, partitions)| (*topic, partitions.keys().copied().collect())).collect_map()
}

/// Converts partitions to an assignment with the same epoch for all of them.
pub(crate) fn with_epoch(partitions: &Partitions, epoch: i32) -> Assignment {
    let topic = |(topic, partitions): (&TopicId, &BTreeSet<PartitionId>)| {
        (*topic, partitions.iter().map(|partition| (*partition, epoch)).collect_map())
    };
    partitions.iter().map(topic).collect_map()
}

/// Builds the record of a target assignment.
pub(crate) fn target_record(target: &Partitions) -> TargetAssignmentMemberValue {
    let topic = |(topic, partitions): (&TopicId, &BTreeSet<PartitionId>)| TopicPartitions {
        topic_id: *topic,
        partitions: partitions.iter().copied().collect(),
    };
    TargetAssignmentMemberValue { topic_partitions: target.iter().map(topic).collect() }
}

/// Restores a target assignment from its record.
pub(crate) fn restored_target(value: &TargetAssignmentMemberValue) -> Partitions {
    let topics = value.topic_partitions.iter();
    topics.map(|topic| (topic.topic_id, topic.partitions.iter().copied().collect())).collect_map()
}
