//! Tests of offsets that are committed in transactions.

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::ProducerId;
use kr_wire::messages::TopicName;
use kr_wire::messages::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};

use super::{Commit, Rig, group_id};
use crate::{GroupRequest, GroupResponse, Producer, Token};

/// Creates a commit of partition 0 of `t` by producer 5.
fn commit(offset: i64, member: &str, generation: i32) -> GroupRequest {
    let producer = Producer { id: ProducerId(5), epoch: 1 };
    GroupRequest::TxnOffsetCommit(producer, Commit::at(offset).by(member, generation).request)
}

fn committed(rig: &mut Rig, token: Token) -> ErrorCode {
    match rig.answers.remove(&token).expect("an answer") {
        GroupResponse::OffsetCommit(response) => ErrorCode(response.topics[0].partitions[0].error_code),
        other => panic!("another answer: {other:?}"),
    }
}

/// Returns the offset and error of an OffsetFetch request that requires stable offsets.
fn fetch_stable(rig: &mut Rig) -> (i64, ErrorCode) {
    let topic =
        OffsetFetchRequestTopics::default().with_name(TopicName("t".into())).with_partition_indexes(vec![0]);
    let group =
        OffsetFetchRequestGroup::default().with_group_id(group_id("g")).with_topics(Some(vec![topic]));
    match rig.ask(GroupRequest::OffsetFetch { group, require_stable: true }, 9) {
        GroupResponse::OffsetFetch(group) => {
            let partition = &group.topics[0].partitions[0];
            (partition.committed_offset, ErrorCode(partition.error_code))
        }
        other => panic!("another answer: {other:?}"),
    }
}

#[test]
fn offset_takes_effect_when_its_transaction_commits() {
    let mut rig = Rig::new();
    let (member, _) = rig.stable_pair();
    let token = rig.send_as(commit(42, &member, 1), 5);
    assert_eq!(fetch_stable(&mut rig), (-1, ErrorCode::UNSTABLE_OFFSET_COMMIT), "before it is replicated");
    rig.replicate();
    assert_eq!(committed(&mut rig, token), ErrorCode::NONE);
    assert_eq!(fetch_stable(&mut rig), (-1, ErrorCode::UNSTABLE_OFFSET_COMMIT));
    assert_eq!(rig.fetch("g", "t"), -1);
    rig.shard.replay_end_transaction(ProducerId(5), true);
    assert_eq!(fetch_stable(&mut rig), (42, ErrorCode::NONE));
}

#[test]
fn members_of_other_generations_are_fenced() {
    let mut rig = Rig::new();
    let (member, _) = rig.stable_pair();
    for (member, generation, error) in [
        (member.as_str(), 0, ErrorCode::ILLEGAL_GENERATION),
        ("stranger", 1, ErrorCode::UNKNOWN_MEMBER_ID),
        ("", -1, ErrorCode::NONE),
    ] {
        let token = rig.send_as(commit(1, member, generation), 5);
        rig.replicate();
        assert_eq!(committed(&mut rig, token), error, "{member:?} in generation {generation}");
    }
}

#[test]
fn unknown_group_is_created_only_by_a_commit_without_a_generation() {
    let mut rig = Rig::new();
    for (version, generation, error) in [
        (5, 3, ErrorCode::ILLEGAL_GENERATION),
        (6, 3, ErrorCode::GROUP_ID_NOT_FOUND),
        (5, -1, ErrorCode::NONE),
    ] {
        let token = rig.send_as(commit(1, "", generation), version);
        rig.replicate();
        assert_eq!(committed(&mut rig, token), error, "version {version}");
    }
}

#[test]
fn open_transaction_does_not_restore_a_deleted_group() {
    let mut rig = Rig::new();
    rig.send_as(commit(42, "", -1), 5);
    rig.replicate();
    rig.send_as(GroupRequest::Delete(group_id("g")), 2);
    rig.replicate();
    assert_eq!(fetch_stable(&mut rig), (-1, ErrorCode::NONE));
    rig.shard.replay_end_transaction(ProducerId(5), true);
    assert_eq!(fetch_stable(&mut rig), (-1, ErrorCode::NONE));
    assert_eq!(rig.shard.offsets.groups().len(), 0);
}
