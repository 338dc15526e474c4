//! Response of ConsumerGroupDescribe for a consumer group.

use kr_wire::ids::{PartitionId, TopicId};
use kr_wire::message::StrBytes;
use kr_wire::messages::consumer_group_describe_response::{
    Assignment, DescribedGroup, Member, TopicPartitions,
};
use kr_wire::messages::{GroupId, TopicName};

use super::member::{Partitions, without_epochs};
use super::{ConsumerGroup, ConsumerMember};
use crate::group::cluster_metadata::ClusterMetadata;
use crate::group::config::Assignor;

impl ConsumerGroup {
    /// Describes the group with its members and their assignments.
    pub(crate) fn describe(
        &self,
        id: &GroupId,
        default_assignor: Assignor,
        cluster: &ClusterMetadata,
    ) -> DescribedGroup {
        let assignor = self.preferred_assignor().unwrap_or(default_assignor.name());
        let members =
            self.members().map(|member| describe_member(member, &self.target_of(&member.id), cluster));
        DescribedGroup::default()
            .with_group_id(id.clone())
            .with_group_state(self.assignment_state().into())
            .with_group_epoch(self.epoch)
            .with_assignment_epoch(self.assignment_epoch)
            .with_assignor_name(text(assignor))
            .with_members(members.collect())
    }
}

fn describe_member(member: &ConsumerMember, target: &Partitions, cluster: &ClusterMetadata) -> Member {
    let metadata = &member.metadata;
    let names = metadata.subscribed_topic_names.iter().map(|name| TopicName(text(name)));
    let mut owned = without_epochs(&member.assigned);
    for (topic, partitions) in without_epochs(&member.pending_revocation) {
        owned.entry(topic).or_default().extend(partitions);
    }
    Member::default()
        .with_member_id(text(&member.id))
        .with_instance_id(metadata.instance_id.as_deref().map(text))
        .with_rack_id(metadata.rack_id.as_deref().map(text))
        .with_member_epoch(member.epoch)
        .with_client_id(text(&metadata.client_id))
        .with_client_host(text(&metadata.client_host))
        .with_subscribed_topic_names(names.collect())
        .with_subscribed_topic_regex(Some(text(member.regex().unwrap_or_default())))
        .with_assignment(describe_partitions(&owned, cluster))
        .with_target_assignment(describe_partitions(target, cluster))
        .with_member_type(i8::from(!member.is_classic()))
}

/// Omits deleted topics, because their names are unknown.
fn describe_partitions(partitions: &Partitions, cluster: &ClusterMetadata) -> Assignment {
    let topic = |(id, partitions): (&TopicId, &std::collections::BTreeSet<PartitionId>)| {
        let name = &cluster.topic_by_id(*id)?.name;
        let topic = TopicPartitions::default()
            .with_topic_id(id.0)
            .with_topic_name(TopicName(text(name)))
            .with_partitions(partitions.iter().map(|partition| partition.0).collect());
        Some(topic)
    };
    Assignment::default().with_topic_partitions(partitions.iter().filter_map(topic).collect())
}

fn text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}
