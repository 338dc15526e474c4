//! Topology of a streams group: its record, and the topics that it uses.

use std::collections::BTreeSet;

use kr_wire::group_records::{
    CopartitionGroup, StreamsGroupTopologyValue, Subtopology, TopicConfig, TopicInfo,
};
use kr_wire::messages::streams_group_heartbeat_request as request;

/// Returns the record of the topology in a heartbeat.
pub(super) fn record(topology: &request::Topology) -> StreamsGroupTopologyValue {
    StreamsGroupTopologyValue {
        epoch: topology.epoch,
        subtopologies: topology.subtopologies.iter().map(subtopology).collect(),
    }
}

fn subtopology(subtopology: &request::Subtopology) -> Subtopology {
    let group = |group: &request::CopartitionGroup| CopartitionGroup {
        source_topics: group.source_topics.clone(),
        source_topic_regex: group.source_topic_regex.clone(),
        repartition_source_topics: group.repartition_source_topics.clone(),
    };
    Subtopology {
        subtopology_id: subtopology.subtopology_id.to_string(),
        source_topics: subtopology.source_topics.iter().map(|name| name.as_str().to_owned()).collect(),
        source_topic_regex: subtopology.source_topic_regex.iter().map(ToString::to_string).collect(),
        state_changelog_topics: subtopology.state_changelog_topics.iter().map(topic_info).collect(),
        repartition_sink_topics: subtopology
            .repartition_sink_topics
            .iter()
            .map(|name| name.as_str().to_owned())
            .collect(),
        repartition_source_topics: subtopology.repartition_source_topics.iter().map(topic_info).collect(),
        copartition_groups: subtopology.copartition_groups.iter().map(group).collect(),
    }
}

fn topic_info(topic: &request::TopicInfo) -> TopicInfo {
    let config = |config: &request::KeyValue| TopicConfig {
        key: config.key.to_string(),
        value: config.value.to_string(),
    };
    TopicInfo {
        name: topic.name.as_str().to_owned(),
        partitions: topic.partitions,
        replication_factor: topic.replication_factor,
        topic_configs: topic.topic_configs.iter().map(config).collect(),
    }
}

/// Topics that a subtopology reads, including repartition topics.
pub(super) fn inputs(subtopology: &Subtopology) -> impl Iterator<Item = &str> {
    let repartition = subtopology.repartition_source_topics.iter().map(|topic| topic.name.as_str());
    subtopology.source_topics.iter().map(String::as_str).chain(repartition)
}

/// Repartition and changelog topics that a subtopology needs.
pub(super) fn internal_topics(subtopology: &Subtopology) -> impl Iterator<Item = &TopicInfo> {
    subtopology.repartition_source_topics.iter().chain(&subtopology.state_changelog_topics)
}

/// Returns all topics that must exist before tasks can be assigned.
pub(super) fn required_topics(topology: &StreamsGroupTopologyValue) -> BTreeSet<&str> {
    let topics = topology.subtopologies.iter().flat_map(|subtopology| {
        let changelogs = subtopology.state_changelog_topics.iter().map(|topic| topic.name.as_str());
        inputs(subtopology).chain(changelogs)
    });
    topics.collect()
}

/// The subtopology that reads a topic.
pub(super) fn reader_of<'a>(topology: &'a StreamsGroupTopologyValue, topic: &str) -> Option<&'a Subtopology> {
    topology.subtopologies.iter().find(|subtopology| inputs(subtopology).any(|name| name == topic))
}

/// Returns whether two topologies are equal. The order of the subtopologies has no meaning.
pub(super) fn is_same(one: &StreamsGroupTopologyValue, other: &StreamsGroupTopologyValue) -> bool {
    one.epoch == other.epoch && sorted_by_id(one) == sorted_by_id(other)
}

fn sorted_by_id(topology: &StreamsGroupTopologyValue) -> Vec<&Subtopology> {
    let mut sorted = Vec::from_iter(&topology.subtopologies);
    sorted.sort_by(|one, other| one.subtopology_id.cmp(&other.subtopology_id));
    sorted
}
