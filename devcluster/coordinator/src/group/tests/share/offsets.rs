//! AlterShareGroupOffsets and DeleteShareGroupOffsets.

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::alter_share_group_offsets_request::{
    AlterShareGroupOffsetsRequestPartition, AlterShareGroupOffsetsRequestTopic,
};
use kr_wire::messages::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequestTopic;
use kr_wire::messages::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse, DeleteShareGroupOffsetsRequest,
    DeleteShareGroupOffsetsResponse, TopicName,
};

use super::{Heartbeat, all_but_first_fail, every_partition};
use crate::group::tests::consumer::owned;
use crate::group::tests::offsets::offset_delete;
use crate::group::tests::{Rig, group_id};
use crate::{GroupRequest, GroupResponse, Token};

/// Builds a request that sets the start offsets of a topic, one per partition.
fn alter(topic: &str, offsets: &[i64]) -> GroupRequest {
    let partitions = (0..).zip(offsets).map(|(index, offset)| {
        AlterShareGroupOffsetsRequestPartition::default()
            .with_partition_index(index)
            .with_start_offset(*offset)
    });
    let topic = AlterShareGroupOffsetsRequestTopic::default()
        .with_topic_name(TopicName(topic.to_owned().into()))
        .with_partitions(partitions.collect());
    GroupRequest::AlterShareOffsets(
        AlterShareGroupOffsetsRequest::default().with_group_id(group_id("g")).with_topics(vec![topic]),
    )
}

fn delete(topics: &[&str]) -> GroupRequest {
    let topic = |name: &&str| {
        DeleteShareGroupOffsetsRequestTopic::default().with_topic_name(TopicName((*name).to_owned().into()))
    };
    let request = DeleteShareGroupOffsetsRequest::default().with_group_id(group_id("g"));
    GroupRequest::DeleteShareOffsets(request.with_topics(topics.iter().map(topic).collect()))
}

impl Rig {
    fn altered(&mut self, token: Token) -> AlterShareGroupOffsetsResponse {
        match self.answers.remove(&token) {
            Some(GroupResponse::AlterShareOffsets(response)) => response,
            other => panic!("expected AlterShareGroupOffsets response, got {other:?}"),
        }
    }

    fn share_offsets_deleted(&mut self, token: Token) -> DeleteShareGroupOffsetsResponse {
        match self.answers.remove(&token) {
            Some(GroupResponse::DeleteShareOffsets(response)) => response,
            other => panic!("expected DeleteShareGroupOffsets response, got {other:?}"),
        }
    }
}

fn codes(response: &AlterShareGroupOffsetsResponse) -> Vec<ErrorCode> {
    let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
    partitions.map(|partition| ErrorCode(partition.error_code)).collect()
}

#[test]
fn offsets_of_a_new_group_are_set_for_existing_partitions() {
    let mut rig = Rig::with_topics();
    let token = rig.send_as(alter("u", &[7, 8, 9]), 0);
    rig.replicate();
    assert!(rig.is_parked(token), "it waits for the share coordinators");
    let (_, request) = rig.share_calls.front().expect("a request");
    assert_eq!(every_partition(request).into_values().collect::<Vec<_>>(), [Some(7), Some(8)]);
    rig.share_coordinators_answer(ErrorCode::NONE);
    let expected = [ErrorCode::NONE, ErrorCode::NONE, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION];
    assert_eq!(codes(&rig.altered(token)), expected);
    assert_eq!(rig.share_partitions(), owned(&["u-0", "u-1"]));
    // The group exists, and its first member gets the partitions immediately.
    let group = rig.describe_share();
    assert_eq!((group.group_state.as_str(), group.group_epoch, group.assignment_epoch), ("Empty", 1, 1));
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::join("a").topics(&["u"])).1, Some(owned(&["u-0", "u-1"])));
}

#[test]
fn share_coordinator_error_is_returned_per_partition() {
    let mut rig = Rig::with_topics();
    let token = rig.send_as(alter("u", &[7, 8]), 0);
    rig.replicate();
    let (id, request) = rig.share_calls.pop_front().expect("a request");
    let results = all_but_first_fail(&request, ErrorCode::COORDINATOR_NOT_AVAILABLE);
    rig.shard.share_state_answered(id, results, rig.now);
    rig.drain();
    rig.replicate();
    assert_eq!(codes(&rig.altered(token)), [ErrorCode::NONE, ErrorCode::COORDINATOR_NOT_AVAILABLE]);
    assert_eq!(rig.share_partitions(), owned(&["u-0"]));
}

#[test]
fn offsets_of_a_group_with_members_cannot_be_changed() {
    let mut rig = Rig::with_topics();
    rig.share_member("a");
    let token = rig.send_as(alter("t", &[0]), 0);
    assert_eq!(ErrorCode(rig.altered(token).error_code), ErrorCode::NON_EMPTY_GROUP);
    let token = rig.send_as(delete(&["t"]), 0);
    assert_eq!(ErrorCode(rig.share_offsets_deleted(token).error_code), ErrorCode::NON_EMPTY_GROUP);
    assert_eq!(rig.share_calls.len(), 0);
}

#[test]
fn delete_removes_offsets_and_reports_topics_without_any() {
    let mut rig = Rig::with_topics();
    let token = rig.send_as(delete(&["t"]), 0);
    assert_eq!(ErrorCode(rig.share_offsets_deleted(token).error_code), ErrorCode::GROUP_ID_NOT_FOUND);
    rig.share_member("a");
    rig.share_heartbeat_ok(Heartbeat::quiet("a", -1));
    let token = rig.send_as(delete(&["t", "u", "missing"]), 0);
    rig.replicate();
    assert!(rig.share_partitions().is_empty(), "their state is being deleted");
    assert_eq!(rig.share_coordinators_answer(ErrorCode::NONE), 1);
    let response = rig.share_offsets_deleted(token);
    let codes: Vec<ErrorCode> = response.responses.iter().map(|topic| ErrorCode(topic.error_code)).collect();
    let unknown = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    assert_eq!(codes, [ErrorCode::NONE, unknown, unknown]);
}

#[test]
fn deletion_that_failed_can_be_repeated() {
    let mut rig = Rig::with_topics();
    rig.share_member("a");
    rig.share_heartbeat_ok(Heartbeat::quiet("a", -1));
    for code in [ErrorCode::NOT_COORDINATOR, ErrorCode::NONE] {
        let token = rig.send_as(delete(&["t"]), 0);
        rig.replicate();
        assert_eq!(rig.share_coordinators_answer(code), 1);
        assert_eq!(ErrorCode(rig.share_offsets_deleted(token).responses[0].error_code), code);
    }
}

#[test]
fn share_group_has_no_offsets_of_a_consumer_group() {
    let mut rig = Rig::with_topics();
    rig.share_member("a");
    assert_eq!(offset_delete(&mut rig, "g", "t"), (ErrorCode::GROUP_ID_NOT_FOUND, None));
}
