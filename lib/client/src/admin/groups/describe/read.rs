//! Converts descriptions of consumer, classic and share groups.

use std::sync::Arc;

use kr_wire::api::ApiKey;
use kr_wire::ids::PartitionId;
use kr_wire::message::StrBytes;
use kr_wire::messages::{
    TopicName, consumer_group_describe_response as of_consumer, describe_groups_response as of_classic,
    share_group_describe_response as of_share,
};

use super::super::super::check_code;
use super::super::missing;
use super::{GroupDescription, GroupMember, GroupType, error_subject};
use crate::consumer_protocol;
use crate::error::Error;
use crate::topic_partition::TopicPartition;

/// Id of a group with its description or an error.
pub(super) type DescribedGroup = (String, Result<GroupDescription, Error>);

/// Converts a consumer group (KIP-848) from this version of the API.
pub(super) fn consumer(group: of_consumer::DescribedGroup, version: i16) -> DescribedGroup {
    let id = group.group_id.as_str().to_owned();
    let outcome = check_code(
        ApiKey::ConsumerGroupDescribe,
        error_subject(&id),
        group.error_code,
        group.error_message.as_ref(),
    );
    let members = group.members.iter().map(|member| consumer_member(member, version >= 1));
    let description = GroupDescription {
        id: id.clone(),
        group_type: GroupType::Consumer,
        state: group.group_state.as_str().to_owned(),
        assignor: non_empty(&group.assignor_name),
        epoch: Some(group.group_epoch),
        assignment_epoch: Some(group.assignment_epoch),
        members: by_id(members),
        ..GroupDescription::default()
    };
    (id, outcome.map(|()| description))
}

/// Converts a classic group. Before version 6, a group that does not exist has the state Dead.
pub(super) fn classic(group: of_classic::DescribedGroup) -> DescribedGroup {
    let id = group.group_id.as_str().to_owned();
    let outcome = check_code(
        ApiKey::DescribeGroups,
        error_subject(&id),
        group.error_code,
        group.error_message.as_ref(),
    );
    let state = group.group_state.as_str().to_owned();
    let outcome = if state == "Dead" { outcome.and(Err(missing(error_subject(&id)))) } else { outcome };
    let protocol_type = group.protocol_type.as_str();
    let members = group.members.iter().map(|member| classic_member(member, protocol_type));
    let description = GroupDescription {
        id: id.clone(),
        group_type: GroupType::Classic,
        protocol_type: Some(protocol_type.to_owned()),
        state,
        assignor: non_empty(&group.protocol_data),
        members: by_id(members),
        ..GroupDescription::default()
    };
    (id, outcome.map(|()| description))
}

/// Converts a share group (KIP-932).
pub(super) fn share(group: of_share::DescribedGroup) -> DescribedGroup {
    let id = group.group_id.as_str().to_owned();
    let outcome = check_code(
        ApiKey::ShareGroupDescribe,
        error_subject(&id),
        group.error_code,
        group.error_message.as_ref(),
    );
    let description = GroupDescription {
        id: id.clone(),
        group_type: GroupType::Share,
        state: group.group_state.as_str().to_owned(),
        assignor: non_empty(&group.assignor_name),
        epoch: Some(group.group_epoch),
        assignment_epoch: Some(group.assignment_epoch),
        members: by_id(group.members.iter().map(share_member)),
        ..GroupDescription::default()
    };
    (id, outcome.map(|()| description))
}

/// Sorts members by id.
pub(super) fn by_id(members: impl Iterator<Item = GroupMember>) -> Vec<GroupMember> {
    let mut members: Vec<GroupMember> = members.collect();
    members.sort_by(|a, b| a.id.cmp(&b.id));
    members
}

fn non_empty(text: &StrBytes) -> Option<String> {
    Some(text.as_str().to_owned()).filter(|text| !text.is_empty())
}

fn optional_text(text: Option<&StrBytes>) -> Option<String> {
    text.and_then(non_empty)
}

fn topic_names(topics: &[TopicName]) -> Vec<String> {
    let mut names: Vec<String> = topics.iter().map(|topic| topic.as_str().to_owned()).collect();
    names.sort();
    names
}

/// Returns the partitions of one topic in an assignment.
fn partitions_of<'a>(
    topic: &TopicName,
    partitions: &'a [i32],
) -> impl Iterator<Item = TopicPartition> + use<'a> {
    let name: Arc<str> = topic.as_str().into();
    partitions.iter().map(move |index| TopicPartition::new(Arc::clone(&name), PartitionId(*index)))
}

fn consumer_partitions(assignment: &of_consumer::Assignment) -> Vec<TopicPartition> {
    let topics = assignment.topic_partitions.iter();
    let mut all: Vec<TopicPartition> =
        topics.flat_map(|topic| partitions_of(&topic.topic_name, &topic.partitions)).collect();
    all.sort();
    all
}

fn consumer_member(member: &of_consumer::Member, tells_type: bool) -> GroupMember {
    let topic_pattern = optional_text(member.subscribed_topic_regex.as_ref());
    GroupMember {
        id: member.member_id.as_str().to_owned(),
        instance_id: optional_text(member.instance_id.as_ref()),
        client_id: member.client_id.as_str().to_owned(),
        host: member.client_host.as_str().to_owned(),
        rack: optional_text(member.rack_id.as_ref()),
        epoch: Some(member.member_epoch),
        topics: Some(topic_names(&member.subscribed_topic_names)),
        topic_pattern,
        is_classic: tells_type.then_some(member.member_type == 0),
        assignment: Some(consumer_partitions(&member.assignment)),
        target: Some(consumer_partitions(&member.target_assignment)),
        tasks: None,
    }
}

fn classic_member(member: &of_classic::DescribedGroupMember, protocol_type: &str) -> GroupMember {
    let is_consumer = protocol_type == "consumer";
    let assignment =
        if is_consumer { consumer_protocol::decode_assignment(&member.member_assignment).ok() } else { None };
    let topics =
        if is_consumer { consumer_protocol::decode_subscription(&member.member_metadata).ok() } else { None };

    GroupMember {
        id: member.member_id.as_str().to_owned(),
        instance_id: optional_text(member.group_instance_id.as_ref()),
        client_id: member.client_id.as_str().to_owned(),
        host: member.client_host.as_str().to_owned(),
        topics: topics.map(|topics| topics.iter().map(ToString::to_string).collect()),
        is_classic: Some(true),
        assignment,
        ..GroupMember::default()
    }
}

fn share_member(member: &of_share::Member) -> GroupMember {
    let topics = member.assignment.topic_partitions.iter();
    let mut assignment: Vec<TopicPartition> =
        topics.flat_map(|topic| partitions_of(&topic.topic_name, &topic.partitions)).collect();
    assignment.sort();
    GroupMember {
        id: member.member_id.as_str().to_owned(),
        client_id: member.client_id.as_str().to_owned(),
        host: member.client_host.as_str().to_owned(),
        rack: optional_text(member.rack_id.as_ref()),
        epoch: Some(member.member_epoch),
        topics: Some(topic_names(&member.subscribed_topic_names)),
        assignment: Some(assignment),
        ..GroupMember::default()
    }
}
