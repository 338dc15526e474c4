//! Tests of committing and fetching offsets in consumer groups.

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::offset_fetch_request::OffsetFetchRequestGroup;

use super::{Heartbeat, topic_id};
use crate::group::tests::{Commit, Rig, group_id};
use crate::{GroupRequest, GroupResponse};

fn commit(offset: i64, member: &str, epoch: i32) -> Commit {
    let mut commit = Commit::at(offset).by(member, epoch);
    commit.request.topics[0].topic_id = topic_id("t");
    commit
}

fn refused(rig: &mut Rig, commit: Commit) -> ErrorCode {
    let token = rig.commit(commit);
    rig.committed(token)
}

#[test]
fn member_commits_in_its_epoch() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    let token = rig.commit(commit(7, "a", 2));
    rig.replicate();
    assert_eq!(rig.committed(token), ErrorCode::NONE);
    assert_eq!(rig.fetch("g", "t"), 7);
    assert_eq!(refused(&mut rig, commit(8, "a", 3)), ErrorCode::STALE_MEMBER_EPOCH);
    assert_eq!(refused(&mut rig, commit(8, "b", 2)), ErrorCode::UNKNOWN_MEMBER_ID);
    assert_eq!(refused(&mut rig, Commit::at(8)), ErrorCode::UNKNOWN_MEMBER_ID, "from outside the group");
    assert_eq!(refused(&mut rig, commit(8, "a", 2).version(8)), ErrorCode::UNSUPPORTED_VERSION);
}

#[test]
fn commit_with_an_old_epoch_is_accepted_only_for_partitions_owned_since_then() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    rig.advance(1000);
    rig.call_heartbeat(Heartbeat::join("b"));
    rig.call_heartbeat(Heartbeat::quiet("a", 2));
    rig.heartbeat_ok(Heartbeat::quiet("a", 2).owning(&["t-0", "t-1"]));
    rig.heartbeat_ok(Heartbeat::quiet("b", 3));
    // Member "a" has owned partition 0 since epoch 2. Partition 2 moved to member "b" in epoch 3.
    let token = rig.commit(commit(7, "a", 2));
    rig.replicate();
    assert_eq!(rig.committed(token), ErrorCode::NONE);
    let mut lost = commit(8, "a", 2);
    lost.request.topics[0].partitions[0].partition_index = 2;
    assert_eq!(refused(&mut rig, lost), ErrorCode::STALE_MEMBER_EPOCH);
    let mut early = commit(8, "b", 2);
    early.request.topics[0].partitions[0].partition_index = 2;
    assert_eq!(refused(&mut rig, early), ErrorCode::STALE_MEMBER_EPOCH);
}

#[test]
fn commit_of_a_member_that_is_being_removed_is_refused() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    let left = rig.send_heartbeat(Heartbeat::quiet("a", -1));
    let late = rig.commit(commit(9, "a", 2));
    assert!(rig.is_parked(late), "the group is being changed");
    rig.replicate();
    assert_eq!(rig.heartbeat_response(left).error_code, 0);
    assert_eq!(rig.committed(late), ErrorCode::UNKNOWN_MEMBER_ID);
    assert_eq!(rig.fetch("g", "t"), -1);
}

#[test]
fn offset_fetch_checks_the_epoch_only_for_members() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    let mut fetch = |member: Option<&str>, epoch| {
        let group = OffsetFetchRequestGroup::default()
            .with_group_id(group_id("g"))
            .with_member_id(member.map(|member| member.to_owned().into()))
            .with_member_epoch(epoch);
        match rig.ask(GroupRequest::OffsetFetch { group, require_stable: true }, 9) {
            GroupResponse::OffsetFetch(group) => ErrorCode(group.error_code),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(fetch(Some("a"), 2), ErrorCode::NONE);
    assert_eq!(fetch(None, -1), ErrorCode::NONE);
    assert_eq!(fetch(Some("a"), 1), ErrorCode::STALE_MEMBER_EPOCH);
    assert_eq!(fetch(Some("b"), 2), ErrorCode::UNKNOWN_MEMBER_ID);
}

#[test]
fn offsets_expire_unless_a_member_subscribes_to_the_topic() {
    const DAY: u64 = 24 * 3600 * 1000;
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a").topics(&["u"]));
    for topic in ["t", "u"] {
        let token = rig.commit(commit(7, "a", 2).topic(topic));
        rig.replicate();
        assert_eq!(rig.committed(token), ErrorCode::NONE);
    }
    for _ in 0..8 * 24 * 90 {
        rig.advance(DAY / 24 / 90);
        rig.replicate();
        assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)).0, 2);
    }
    assert_eq!((rig.fetch("g", "t"), rig.fetch("g", "u")), (-1, 7));
    rig.call_heartbeat(Heartbeat::quiet("a", -1));
    rig.advance(DAY);
    rig.replicate();
    assert_eq!(rig.shard.groups.len(), 0, "nothing is left of the group");
    assert_eq!(rig.reloaded().shard.groups.len(), 0);
}
