//! Topics of a topology: missing ones, and their number of partitions.

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::streams_group_heartbeat_request::CopartitionGroup;

use super::{Heartbeat, TOPICS, immediately, internal, name, word_count};
use crate::group::tests::Rig;

#[test]
fn members_wait_for_source_topics_and_internal_topics() {
    let mut rig = Rig::for_streams(&[], immediately());
    let (missing_source, missing_internal) = (1, 3);
    let outcome = rig.streams_heartbeat_ok(Heartbeat::join("a"));
    assert_eq!((outcome.tasks, outcome.statuses), (Some(Default::default()), vec![missing_source]));
    assert_eq!(&*rig.describe_streams().group_state, "NotReady");

    rig.set_streams_topics(2, &[("lines", 3)], immediately());
    let (response, topics) =
        rig.call_streams_heartbeat(Heartbeat::quiet("a", outcome.epoch).owning(&[], &[]));
    assert_eq!(response.status.unwrap()[0].status_code, missing_internal);
    let created: Vec<_> = topics.iter().map(|topic| (topic.name.as_str(), topic.num_partitions)).collect();
    assert_eq!(created, [("wc-words-repartition", 3), ("wc-counts-changelog", 3)]);

    rig.set_streams_topics(3, &TOPICS.map(|topic| (topic, 3)), immediately());
    let outcome = rig.streams_heartbeat_ok(Heartbeat::quiet("a", response.member_epoch).owning(&[], &[]));
    assert_eq!((outcome.tasks.unwrap().0.len(), outcome.statuses), (6, vec![]));
}

#[test]
fn internal_topic_with_wrong_partitions_is_reported() {
    let mut rig = Rig::for_streams(&[("lines", 3), ("wc-counts-changelog", 2)], immediately());
    assert_eq!(rig.streams_heartbeat_ok(Heartbeat::join("a")).statuses, [2]);
}

#[test]
fn more_partitions_of_the_source_topic_need_matching_internal_topics() {
    let mut rig = Rig::with_word_count();
    let epoch = rig.streams_heartbeat_ok(Heartbeat::join("a")).epoch;
    rig.set_streams_topics(2, &[("lines", 5), (TOPICS[1], 4), (TOPICS[2], 4)], immediately());
    // The repartition topic exists, so it keeps its partitions, which Kafka reports as an error.
    assert_eq!(rig.streams_heartbeat_ok(Heartbeat::quiet("a", epoch)).statuses, [2]);
}

#[test]
fn repartition_topics_in_a_cycle_make_the_topology_invalid() {
    let mut rig = Rig::with_word_count();
    let mut topology = word_count();
    topology.subtopologies[0].source_topics.clear();
    topology.subtopologies[0].repartition_source_topics = vec![internal("loop")];
    topology.subtopologies[1].repartition_sink_topics = vec![name("loop")];
    assert_eq!(
        rig.streams_heartbeat_error(Heartbeat::join("a").topology(topology)),
        ErrorCode::STREAMS_INVALID_TOPOLOGY
    );
}

#[test]
fn repartition_topic_has_the_partitions_of_the_topic_that_it_is_joined_with() {
    let mut rig = Rig::for_streams(&[("lines", 2), ("users", 6)], immediately());
    let mut topology = word_count();
    let join = &mut topology.subtopologies[1];
    join.source_topics = vec![name("users")];
    let group = CopartitionGroup::default().with_source_topics(vec![0]);
    join.copartition_groups = vec![group.with_repartition_source_topics(vec![0])];
    let (_, topics) = rig.call_streams_heartbeat(Heartbeat::join("a").topology(topology.clone()));
    assert!(topics.iter().all(|topic| topic.num_partitions == 6), "{topics:?}");

    topology.subtopologies[1].repartition_source_topics[0].partitions = 3;
    let mut rig = Rig::for_streams(&[("lines", 2), ("users", 6)], immediately());
    assert_eq!(rig.streams_heartbeat_ok(Heartbeat::join("a").topology(topology)).statuses, [2]);
}
