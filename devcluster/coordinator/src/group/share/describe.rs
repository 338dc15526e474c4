//! Share groups in the responses to ShareGroupDescribe and DescribeShareGroupOffsets.

use std::sync::Arc;

use kr_wire::message::StrBytes;
use kr_wire::messages::share_group_describe_response::{Assignment, DescribedGroup, Member, TopicPartitions};
use kr_wire::messages::{GroupId, TopicName};

use super::assignor::SIMPLE;
use super::{Share, ShareGroup, ShareMember};
use crate::group::cluster_metadata::ClusterMetadata;
use crate::group::modern::ModernProtocol;
use crate::group::request::SharePartitionsOfTopic;

impl ShareGroup {
    /// Describes the group with its members and their assignments.
    pub(crate) fn describe(&self, id: &GroupId, cluster: &ClusterMetadata) -> DescribedGroup {
        DescribedGroup::default()
            .with_group_id(id.clone())
            .with_group_state(Share::state(self).into())
            .with_group_epoch(self.epoch)
            .with_assignment_epoch(self.assignment_epoch)
            .with_assignor_name(SIMPLE.into())
            .with_members(self.members().map(|member| describe_member(member, cluster)).collect())
    }

    /// Returns the partitions with state, without deleted topics.
    pub(crate) fn initialized_partitions(&self, cluster: &ClusterMetadata) -> Vec<SharePartitionsOfTopic> {
        let topics = self.protocol_state.state.initialized.iter().filter_map(|(id, known)| {
            let name = cluster.topic_by_id(*id)?.name.to_string();
            Some(SharePartitionsOfTopic { id: *id, name, partitions: known.partitions.clone() })
        });
        topics.collect()
    }
}

fn describe_member(member: &Arc<ShareMember>, cluster: &ClusterMetadata) -> Member {
    let metadata = &member.metadata;
    let names = metadata.subscribed_topic_names.iter().map(|name| TopicName(text(name)));
    // Deleted topics are omitted because their names are unknown.
    let topics = member.assigned.iter().filter_map(|(id, partitions)| {
        let name = &cluster.topic_by_id(*id)?.name;
        let topic = TopicPartitions::default()
            .with_topic_id(id.0)
            .with_topic_name(TopicName(text(name)))
            .with_partitions(partitions.iter().map(|partition| partition.0).collect());
        Some(topic)
    });
    Member::default()
        .with_member_id(text(&member.id))
        .with_rack_id(metadata.rack_id.as_deref().map(text))
        .with_member_epoch(member.epoch)
        .with_client_id(text(&metadata.client_id))
        .with_client_host(text(&metadata.client_host))
        .with_subscribed_topic_names(names.collect())
        .with_assignment(Assignment::default().with_topic_partitions(topics.collect()))
}

fn text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}
