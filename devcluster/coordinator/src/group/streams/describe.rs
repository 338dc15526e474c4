//! Streams groups in the response to StreamsGroupDescribe.

use std::collections::BTreeMap;

use kr_wire::group_records::{
    StreamsGroupTopologyValue, Subtopology as RecordedSubtopology, TopicInfo as RecordedTopic,
};
use kr_wire::message::StrBytes;
use kr_wire::messages::streams_group_describe_response::{
    Assignment, DescribedGroup, Endpoint, KeyValue, Member, Subtopology, TaskIds, TaskOffset, TopicInfo,
    Topology,
};
use kr_wire::messages::{GroupId, TopicName};

use super::tasks::{TaskId, TaskSet, Tasks, by_subtopology};
use super::{Streams, StreamsGroup, StreamsMember};
use crate::group::modern::ModernProtocol;

/// The only task assignor of Kafka 4.4.
const ASSIGNOR: &str = "sticky";

impl StreamsGroup {
    /// Describes the group with its topology, its members and their tasks.
    pub(crate) fn describe(&self, id: &GroupId) -> DescribedGroup {
        DescribedGroup::default()
            .with_group_id(id.clone())
            .with_group_state(Streams::state(self).into())
            .with_group_epoch(self.epoch)
            .with_assignment_epoch(self.assignment_epoch)
            .with_assignor_name(Some(ASSIGNOR.into()))
            .with_topology(
                self.protocol_state.topology.as_deref().map(|topology| self.describe_topology(topology)),
            )
            .with_members(self.members().map(|member| self.describe_member(member)).collect())
    }

    /// Describes the topology. Internal topics have their real number of partitions once all of them exist.
    fn describe_topology(&self, topology: &StreamsGroupTopologyValue) -> Topology {
        let ready = self.configured().filter(|configured| configured.is_ready());
        let topic = |topic: &RecordedTopic| {
            let decided = ready.and_then(|configured| configured.internal_topics.get(&topic.name));
            let configs = topic.topic_configs.iter();
            let configs = configs.map(|config| key_value(&config.key, &config.value)).collect();
            TopicInfo::default()
                .with_name(TopicName(text(&topic.name)))
                .with_partitions(decided.copied().unwrap_or(topic.partitions))
                .with_replication_factor(topic.replication_factor)
                .with_topic_configs(configs)
        };
        let topics = |topics: &[RecordedTopic]| {
            let mut topics: Vec<TopicInfo> = topics.iter().map(topic).collect();
            topics.sort_by(|a, b| a.name.cmp(&b.name));
            topics
        };
        let subtopology = |subtopology: &RecordedSubtopology| {
            Subtopology::default()
                .with_subtopology_id(text(&subtopology.subtopology_id))
                .with_source_topics(names(&subtopology.source_topics))
                .with_repartition_sink_topics(names(&subtopology.repartition_sink_topics))
                .with_repartition_source_topics(topics(&subtopology.repartition_source_topics))
                .with_state_changelog_topics(topics(&subtopology.state_changelog_topics))
        };
        let mut subtopologies: Vec<Subtopology> = topology.subtopologies.iter().map(subtopology).collect();
        subtopologies.sort_by(|a, b| a.subtopology_id.cmp(&b.subtopology_id));
        Topology::default().with_epoch(topology.epoch).with_subtopologies(Some(subtopologies))
    }

    fn describe_member(&self, member: &StreamsMember) -> Member {
        let metadata = &member.metadata;
        let endpoint = metadata
            .user_endpoint
            .as_ref()
            .map(|endpoint| Endpoint::default().with_host(text(&endpoint.host)).with_port(endpoint.port));
        let offsets =
            self.protocol_state.unrecorded.task_offsets.get(&member.id).cloned().unwrap_or_default();
        let tags = metadata.client_tags.iter().map(|tag| key_value(&tag.key, &tag.value)).collect();
        Member::default()
            .with_member_id(text(&member.id))
            .with_member_epoch(member.epoch)
            .with_instance_id(metadata.instance_id.as_deref().map(text))
            .with_rack_id(metadata.rack_id.as_deref().map(text))
            .with_client_id(text(&metadata.client_id))
            .with_client_host(text(&metadata.client_host))
            .with_topology_epoch(metadata.topology_epoch)
            .with_process_id(text(&metadata.process_id))
            .with_user_endpoint(endpoint)
            .with_client_tags(tags)
            .with_task_offsets(describe_offsets(&offsets.restored))
            .with_task_end_offsets(describe_offsets(&offsets.end))
            .with_assignment(describe_tasks(&member.assigned.without_epochs()))
            .with_target_assignment(describe_tasks(&self.target_of(&member.id)))
    }
}

fn describe_tasks(tasks: &Tasks) -> Assignment {
    let listed = |tasks: &TaskSet| {
        let ids = by_subtopology(tasks).into_iter().map(|(id, partitions)| {
            TaskIds::default()
                .with_subtopology_id(text(id))
                .with_partitions(partitions.iter().map(|partition| partition.0).collect())
        });
        ids.collect()
    };
    Assignment::default()
        .with_active_tasks(listed(&tasks.active))
        .with_standby_tasks(listed(&tasks.standby))
        .with_warmup_tasks(listed(&tasks.warmup))
}

fn describe_offsets(offsets: &BTreeMap<TaskId, i64>) -> Vec<TaskOffset> {
    let offset = |(task, offset): (&TaskId, &i64)| {
        TaskOffset::default()
            .with_subtopology_id(text(&task.subtopology))
            .with_partition(task.partition.0)
            .with_offset(*offset)
    };
    offsets.iter().map(offset).collect()
}

fn names(topics: &[String]) -> Vec<TopicName> {
    let mut names: Vec<TopicName> = topics.iter().map(|name| TopicName(text(name))).collect();
    names.sort();
    names
}

fn key_value(key: &str, value: &str) -> KeyValue {
    KeyValue::default().with_key(text(key)).with_value(text(value))
}

fn text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}
