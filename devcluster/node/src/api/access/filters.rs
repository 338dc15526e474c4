//! Filters that remove what the sender may not see from responses.

use kr_kafka::acl::AclOperation::{Describe, DescribeConfigs};
use kr_kafka::acl::ResourceType::{Group, Topic, TransactionalId};
use kr_wire::error_code::ErrorCode;
use kr_wire::message::ResponseKind;
use kr_wire::messages::{
    TopicName, consumer_group_describe_response as consumer, share_group_describe_response as share,
    streams_group_describe_response as streams,
};

use crate::access::Access;

/// Removes the groups or transactional ids that are not listed for the sender.
pub(in crate::api) fn listing(access: &Access<'_>, response: &mut ResponseKind) {
    match response {
        ResponseKind::ListGroups(r) if !access.has_wider_right(Describe) => {
            r.groups.retain(|group| access.lists(Group, &group.group_id));
        }
        ResponseKind::ListTransactions(r) => {
            r.transaction_states.retain(|state| access.lists(TransactionalId, &state.transactional_id));
        }
        _ => {}
    }
}

/// Removes the topics of offsets or transactions that the sender may not describe.
pub(in crate::api) fn topics(access: &Access<'_>, response: &mut ResponseKind) {
    let is_visible = |name: &TopicName| access.allows(Describe, Topic, name);
    match response {
        ResponseKind::OffsetFetch(r) => {
            r.topics.retain(|topic| is_visible(&topic.name));
            r.groups.iter_mut().for_each(|group| group.topics.retain(|topic| is_visible(&topic.name)));
        }
        ResponseKind::DescribeShareGroupOffsets(r) => {
            r.groups.iter_mut().for_each(|group| group.topics.retain(|topic| is_visible(&topic.topic_name)));
        }
        ResponseKind::DescribeTransactions(r) => {
            r.transaction_states
                .iter_mut()
                .for_each(|state| state.topics.retain(|topic| is_visible(&topic.topic)));
        }
        _ => {}
    }
}

/// Replaces the description of a group with an error if the group uses a topic that the sender may not describe.
pub(in crate::api) fn group_topics(access: &Access<'_>, response: &mut ResponseKind) {
    macro_rules! hide {
        ($response:ident, $module:ident, $topics:ident) => {
            for group in &mut $response.groups {
                if $topics(group).filter(|name| !access.allows(Describe, Topic, name)).count() > 0 {
                    *group = $module::DescribedGroup::default()
                        .with_group_id(group.group_id.clone())
                        .with_error_code(ErrorCode::TOPIC_AUTHORIZATION_FAILED.0)
                        .with_error_message(Some(
                            "the group uses topics that this user may not describe".into(),
                        ));
                }
            }
        };
    }
    match response {
        ResponseKind::ConsumerGroupDescribe(r) => hide!(r, consumer, consumer_topics),
        ResponseKind::ShareGroupDescribe(r) => hide!(r, share, share_topics),
        ResponseKind::StreamsGroupDescribe(r) => hide!(r, streams, streams_topics),
        _ => {}
    }
}

fn consumer_topics(group: &consumer::DescribedGroup) -> impl Iterator<Item = &TopicName> {
    let assignments = group.members.iter().flat_map(|member| [&member.assignment, &member.target_assignment]);
    assignments.flat_map(|assignment| &assignment.topic_partitions).map(|topic| &topic.topic_name)
}

fn share_topics(group: &share::DescribedGroup) -> impl Iterator<Item = &TopicName> {
    group.members.iter().flat_map(|member| &member.assignment.topic_partitions).map(|topic| &topic.topic_name)
}

fn streams_topics(group: &streams::DescribedGroup) -> impl Iterator<Item = &TopicName> {
    let subtopologies = group.topology.iter().flat_map(|topology| topology.subtopologies.iter().flatten());
    subtopologies.flat_map(|part| {
        let internal = part.repartition_source_topics.iter().chain(&part.state_changelog_topics);
        part.source_topics
            .iter()
            .chain(&part.repartition_sink_topics)
            .chain(internal.map(|topic| &topic.name))
    })
}

/// Adds the allowed operations to the descriptions of groups.
pub(super) fn add_group_operations(access: &Access<'_>, response: &mut ResponseKind) {
    macro_rules! add {
        ($($api:ident)*) => {
            match response {
                $(ResponseKind::$api(r) => {
                    for group in r.groups.iter_mut().filter(|group| group.error_code == 0) {
                        group.authorized_operations = access.operations(Group, &group.group_id);
                    }
                })*
                _ => {}
            }
        };
    }
    add!(DescribeGroups ConsumerGroupDescribe ShareGroupDescribe StreamsGroupDescribe);
}

/// Removes the settings of new topics for a sender without DescribeConfigs.
pub(in crate::api) fn topic_configs(access: &Access<'_>, response: &mut ResponseKind) {
    let ResponseKind::CreateTopics(response) = response else { return };
    for topic in response.topics.iter_mut().filter(|topic| topic.error_code == 0) {
        if !access.allows_optional(DescribeConfigs, Topic, &topic.name) {
            topic.topic_config_error_code = ErrorCode::TOPIC_AUTHORIZATION_FAILED.0;
            (topic.num_partitions, topic.replication_factor, topic.configs) = (-1, -1, Some(Vec::new()));
        }
    }
}
