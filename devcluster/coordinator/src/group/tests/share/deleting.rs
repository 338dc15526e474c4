//! Tests of DeleteGroups, which deletes the state before the group.

use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::GroupRecord;

use super::Heartbeat;
use crate::group::tests::{Rig, group_id};
use crate::{GroupRequest, GroupResponse, Token};

impl Rig {
    fn delete_share_group(&mut self) -> Token {
        let token = self.send_as(GroupRequest::Delete(group_id("g")), 2);
        self.replicate();
        token
    }

    fn share_group_deleted(&mut self, token: Token) -> ErrorCode {
        match self.answers.remove(&token) {
            Some(GroupResponse::Delete(result)) => ErrorCode(result.error_code),
            other => panic!("expected DeleteGroups response, got {other:?}"),
        }
    }
}

#[test]
fn group_is_deleted_after_its_state() {
    let mut rig = Rig::with_topics();
    rig.share_member("a");
    let token = rig.delete_share_group();
    assert_eq!(rig.share_group_deleted(token), ErrorCode::NON_EMPTY_GROUP);
    rig.share_heartbeat_ok(Heartbeat::quiet("a", -1));
    let token = rig.delete_share_group();
    assert!(rig.is_parked(token));
    let before = rig.log.len();
    assert_eq!(rig.share_coordinators_answer(ErrorCode::NONE), 1);
    assert_eq!(rig.share_group_deleted(token), ErrorCode::NONE);
    let keys: Vec<u8> = rig.log[before..].iter().map(|(key, _)| key[1]).collect();
    assert_eq!(keys, [12, 15, 11], "Kafka's order");
    assert_eq!(ErrorCode(rig.describe_share().error_code), ErrorCode::GROUP_ID_NOT_FOUND);
    let mut rig = rig.reloaded();
    assert_eq!(ErrorCode(rig.describe_share().error_code), ErrorCode::GROUP_ID_NOT_FOUND);
}

#[test]
fn group_is_found_by_its_topics_until_it_is_deleted() {
    let groups_of = |rig: &Rig, topic| rig.shard.share_topics.groups_of_topic(topic).count();
    let mut rig = Rig::with_topics();
    rig.share_member("a");
    assert_eq!([groups_of(&rig, "t"), groups_of(&rig.reloaded(), "t")], [1, 1]);
    assert_eq!([groups_of(&rig, "s"), groups_of(&rig, "u")], [0, 0]);

    rig.share_heartbeat_ok(Heartbeat::quiet("a", -1));
    rig.delete_share_group();
    rig.share_coordinators_answer(ErrorCode::NONE);

    assert_eq!([groups_of(&rig, "t"), groups_of(&rig.reloaded(), "t")], [0, 0]);
}

#[test]
fn group_stays_if_its_state_cannot_be_deleted() {
    let mut rig = Rig::with_topics();
    rig.share_member("a");
    rig.share_heartbeat_ok(Heartbeat::quiet("a", -1));
    for code in [ErrorCode::COORDINATOR_NOT_AVAILABLE, ErrorCode::NONE] {
        let token = rig.delete_share_group();
        assert_eq!(rig.share_coordinators_answer(code), 1);
        assert_eq!(rig.share_group_deleted(token), code);
    }
}

#[test]
fn deletion_fails_if_a_member_joins_in_the_meantime() {
    let mut rig = Rig::with_topics();
    rig.share_member("a");
    rig.share_heartbeat_ok(Heartbeat::quiet("a", -1));
    let token = rig.delete_share_group();
    rig.share_heartbeat_ok(Heartbeat::join("b"));
    assert_eq!(rig.share_coordinators_answer(ErrorCode::NONE), 1);
    assert_eq!(rig.share_group_deleted(token), ErrorCode::NON_EMPTY_GROUP);
    // Its partitions get new state.
    rig.share_heartbeat_ok(Heartbeat::join("b"));
    assert_eq!(rig.share_coordinators_answer(ErrorCode::NONE), 1);
    assert_eq!(rig.share_partitions().len(), 1);
}

#[test]
fn unload_rejects_pending_requests() {
    let mut rig = Rig::with_topics();
    rig.share_member("a");
    rig.share_heartbeat_ok(Heartbeat::quiet("a", -1));
    let token = rig.delete_share_group();
    rig.shard.unload();
    rig.drain();
    assert_eq!(rig.share_group_deleted(token), ErrorCode::NOT_COORDINATOR);
}

#[test]
fn records_can_be_read_again() {
    let mut rig = Rig::with_topics();
    rig.share_member("a");
    for (key, value) in &rig.log {
        let record = GroupRecord::decode(key, value.as_deref()).expect("well formed").expect("a known type");
        assert_eq!(record.encode(), (key.clone(), value.clone()));
    }
}
