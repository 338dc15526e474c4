//! Tests of members that leave, fail, or return with their instance id.

use kr_wire::error_code::ErrorCode;

use super::{Heartbeat, owned};
use crate::group::tests::{Commit, Rig, group_id};
use crate::{GroupRequest, GroupResponse};

#[test]
fn partitions_of_a_member_that_leaves_go_to_the_others() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    rig.advance(1000);
    rig.call_heartbeat(Heartbeat::join("b"));
    let response = rig.call_heartbeat(Heartbeat::quiet("a", -1));
    assert_eq!((response.error_code, response.member_epoch), (0, -1));
    rig.advance(1000);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("b", 3)), (4, Some(owned(&["t-0", "t-1", "t-2", "t-3"]))));
    assert_eq!(rig.heartbeat_error(Heartbeat::quiet("a", 2)), ErrorCode::UNKNOWN_MEMBER_ID);
}

#[test]
fn member_without_heartbeats_is_removed_after_its_session_timeout() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    rig.advance(44_999);
    assert_eq!(rig.consumer_state().0, "Stable");
    rig.advance(1);
    rig.replicate();
    assert_eq!(rig.consumer_state(), ("Empty".to_owned(), 3, 3));
}

#[test]
fn member_removal_is_retried_after_a_failed_append() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    rig.advance(45_000);
    rig.fail(ErrorCode::NOT_ENOUGH_REPLICAS);
    assert_eq!(rig.consumer_state().0, "Stable");
    rig.advance(500);
    rig.replicate();
    assert_eq!(rig.consumer_state().0, "Empty");
}

#[test]
fn rejoining_static_member_keeps_its_partitions() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a").instance("i"));
    rig.advance(1000);
    rig.call_heartbeat(Heartbeat::join("b"));
    assert_eq!(rig.heartbeat_error(Heartbeat::join("c").instance("i")), ErrorCode::UNRELEASED_INSTANCE_ID);
    rig.call_heartbeat(Heartbeat::quiet("a", 2));
    rig.heartbeat_ok(Heartbeat::quiet("a", 2).owning(&["t-0", "t-1"]));
    let response = rig.call_heartbeat(Heartbeat::quiet("a", -2).instance("i"));
    assert_eq!((response.error_code, response.member_epoch), (0, -2));
    let (epoch, assignment) = rig.heartbeat_ok(Heartbeat::join("c").instance("i"));
    assert_eq!((epoch, assignment), (3, Some(owned(&["t-0", "t-1"]))), "no rebalance");
    assert_eq!(rig.heartbeat_error(Heartbeat::quiet("a", 3).instance("i")), ErrorCode::FENCED_INSTANCE_ID);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("c", 3).instance("i")), (3, None));
}

#[test]
fn static_member_that_does_not_rejoin_is_removed() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a").instance("i"));
    rig.call_heartbeat(Heartbeat::quiet("a", -2).instance("i"));
    rig.advance(45_000);
    rig.replicate();
    assert_eq!(rig.consumer_state().0, "Empty");
}

#[test]
fn group_without_members_can_be_deleted_and_joined_again() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    let delete = || GroupRequest::Delete(group_id("g"));
    let GroupResponse::Delete(refused) = rig.ask(delete(), 2) else { panic!("another answer") };
    assert_eq!(ErrorCode(refused.error_code), ErrorCode::NON_EMPTY_GROUP);
    rig.call_heartbeat(Heartbeat::quiet("a", -1));
    rig.commit(Commit::at(5));
    rig.replicate();
    let token = rig.send_as(delete(), 2);
    rig.replicate();
    assert!(!rig.is_parked(token));
    assert_eq!(ErrorCode(rig.describe_consumers().error_code), ErrorCode::GROUP_ID_NOT_FOUND);
    assert_eq!(rig.fetch("g", "t"), -1);
    assert_eq!(rig.reloaded().shard.groups.len(), 0);
    assert_eq!(rig.heartbeat_ok(Heartbeat::join("a")).0, 2);
}

#[test]
fn static_member_that_rejoins_with_the_same_id_has_a_session_timeout() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a").instance("i"));
    rig.call_heartbeat(Heartbeat::quiet("a", -2).instance("i"));
    let (epoch, assignment) = rig.heartbeat_ok(Heartbeat::join("a").instance("i"));
    assert_eq!((epoch, assignment), (2, Some(owned(&["t-0", "t-1", "t-2", "t-3"]))));
    rig.advance(45_000);
    rig.replicate();
    assert_eq!(rig.consumer_state().0, "Empty");
}

#[test]
fn static_member_that_left_has_a_full_session_timeout_to_rejoin() {
    let mut rig = Rig::with_topics();
    let mut join = Heartbeat::join("a").instance("i");
    join.request.rebalance_timeout_ms = 10_000;
    rig.call_heartbeat(join);
    rig.advance(1000);
    rig.call_heartbeat(Heartbeat::join("b"));
    rig.call_heartbeat(Heartbeat::quiet("a", 2).instance("i"));
    rig.call_heartbeat(Heartbeat::quiet("a", -2).instance("i"));
    rig.advance(10_000);
    rig.replicate();
    assert_eq!(rig.describe_consumers().members.len(), 2, "it has no partitions to give up any more");
}
