//! Tests of committed offsets for topics that are identified by id (KIP-848).

use std::time::Duration;

use kr_node::Listener;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Uuid;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kr_wire::messages::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
use kr_wire::messages::{
    DeleteTopicsRequest, FindCoordinatorRequest, GroupId, OffsetCommitRequest, OffsetFetchRequest, TopicName,
};

use crate::answers::queries::{created, metadata};
use crate::answers::solo::Solo;

/// First version that identifies topics by id.
const BY_ID: i16 = 10;

const UNKNOWN: Uuid = Uuid::from_u128(99_999);

fn group() -> GroupId {
    GroupId(StrBytes::from_static_str("billing"))
}

/// Returns the topic ids in a response, with error and offset of their only partition.
fn fetched(solo: &mut Solo, topics: Option<&[Uuid]>) -> Vec<(Uuid, ErrorCode, i64)> {
    let topic =
        |id: &Uuid| OffsetFetchRequestTopics::default().with_topic_id(*id).with_partition_indexes(vec![0]);
    let topics = topics.map(|ids| ids.iter().map(topic).collect());
    let asked = OffsetFetchRequestGroup::default().with_group_id(group()).with_topics(topics);
    let request = OffsetFetchRequest::default().with_groups(vec![asked]);
    let answer = solo.call(Listener::Broker, BY_ID, &RequestKind::OffsetFetch(request));
    let ResponseKind::OffsetFetch(answer) = answer else { panic!("unexpected answer") };
    assert_eq!(answer.groups[0].error_code, 0);
    let topics = answer.groups[0].topics.iter();
    topics
        .map(|topic| {
            assert!(topic.name.is_empty(), "the version has no names");
            let partition = &topic.partitions[0];
            (topic.topic_id, ErrorCode(partition.error_code), partition.committed_offset)
        })
        .collect()
}

/// Commits an offset for the only partition of each topic. Returns the errors.
fn committed(solo: &mut Solo, ids: &[Uuid], offset: i64) -> Vec<(Uuid, ErrorCode)> {
    let partition = OffsetCommitRequestPartition::default().with_committed_offset(offset);
    let topic = |id: &Uuid| {
        OffsetCommitRequestTopic::default().with_topic_id(*id).with_partitions(vec![partition.clone()])
    };
    let topics = ids.iter().map(topic).collect();
    let request = OffsetCommitRequest::default().with_group_id(group()).with_topics(topics);
    let answer = solo.call(Listener::Broker, BY_ID, &RequestKind::OffsetCommit(request));
    let ResponseKind::OffsetCommit(answer) = answer else { panic!("unexpected answer") };
    let topics = answer.topics.iter();
    topics.map(|topic| (topic.topic_id, ErrorCode(topic.partitions[0].error_code))).collect()
}

/// Finds the coordinator, which creates its topic if necessary, and commits an offset.
fn commit_at_coordinator(solo: &mut Solo, topic: Uuid, offset: i64) {
    solo.run_until("the coordinator is available", |solo| {
        let request = FindCoordinatorRequest::default().with_coordinator_keys(vec![group().0]);
        let answer = solo.call(Listener::Broker, 6, &RequestKind::FindCoordinator(request));
        let ResponseKind::FindCoordinator(answer) = answer else { panic!("unexpected answer") };
        answer.coordinators[0].error_code == 0
            && committed(solo, &[topic], offset) == [(topic, ErrorCode::NONE)]
    });
}

#[test]
fn deleted_offsets_topic_stays_deleted_until_a_group_needs_a_coordinator() {
    let mut solo = Solo::start(&[("offsets.topic.replication.factor", "1")]);
    created(&mut solo, "orders");
    let orders = metadata(&mut solo, "orders", false).topics[0].topic_id;
    commit_at_coordinator(&mut solo, orders, 3);
    let request =
        DeleteTopicsRequest::default().with_topic_names(vec![TopicName("__consumer_offsets".into())]);
    solo.call(Listener::Broker, 5, &RequestKind::DeleteTopics(request));
    solo.run_for(Duration::from_secs(5));
    let code = metadata(&mut solo, "__consumer_offsets", false).topics[0].error_code;
    assert_eq!(ErrorCode(code), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
    assert_eq!(committed(&mut solo, &[orders], 4), [(orders, ErrorCode::NOT_COORDINATOR)]);
    commit_at_coordinator(&mut solo, orders, 5);
    assert_eq!(fetched(&mut solo, None), [(orders, ErrorCode::NONE, 5)]);
}

#[test]
fn offsets_are_committed_and_fetched_by_topic_id() {
    let mut solo = Solo::start(&[("offsets.topic.replication.factor", "1")]);
    created(&mut solo, "orders");
    let orders = metadata(&mut solo, "orders", false).topics[0].topic_id;
    commit_at_coordinator(&mut solo, orders, 3);
    let other = Uuid::from_u128(99_998);
    assert_eq!(
        committed(&mut solo, &[UNKNOWN, orders, other], 7),
        [
            (orders, ErrorCode::NONE),
            (UNKNOWN, ErrorCode::UNKNOWN_TOPIC_ID),
            (other, ErrorCode::UNKNOWN_TOPIC_ID)
        ]
    );
    assert_eq!(
        fetched(&mut solo, Some(&[UNKNOWN, orders])),
        [(orders, ErrorCode::NONE, 7), (UNKNOWN, ErrorCode::UNKNOWN_TOPIC_ID, -1)]
    );
    assert_eq!(fetched(&mut solo, None), [(orders, ErrorCode::NONE, 7)], "all that the group committed");
}
