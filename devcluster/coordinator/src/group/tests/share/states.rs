//! Tests that subscribed partitions get state despite failures of the share coordinators.

use kr_wire::error_code::ErrorCode;

use super::{Heartbeat, all_but_first_fail, every_partition};
use crate::group::tests::Rig;
use crate::group::tests::consumer::owned;

#[test]
fn failed_initialization_is_repeated_with_the_next_heartbeat() {
    let mut rig = Rig::with_topics();
    let (epoch, _) = rig.share_heartbeat_ok(Heartbeat::join("a"));
    let (id, request) = rig.share_calls.pop_front().expect("a request");
    rig.shard.share_state_answered(id, all_but_first_fail(&request, ErrorCode::NOT_COORDINATOR), rig.now);
    rig.drain();
    assert!(rig.share_partitions().is_empty(), "no partition of a topic is read before all have state");
    assert!(rig.share_calls.is_empty(), "the request is not repeated before a heartbeat");
    rig.share_heartbeat_ok(Heartbeat::quiet("a", epoch));
    let (_, again) = rig.share_calls.front().expect("the same request");
    assert_eq!(*again, request);
    assert!(every_partition(again).into_values().all(|start| start.is_none()), "the reset policy decides");
    rig.share_coordinators_answer(ErrorCode::NONE);
    assert_eq!(rig.share_partitions(), owned(&["t-0", "t-1", "t-2", "t-3"]));
}

#[test]
fn unanswered_initialization_is_repeated_after_the_retry_interval() {
    let mut rig = Rig::with_topics();
    let (epoch, _) = rig.share_heartbeat_ok(Heartbeat::join("a"));
    rig.advance(29_999);
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::quiet("a", epoch)).0, epoch);
    assert_eq!(rig.share_calls.len(), 1);
    rig.advance(1);
    rig.share_heartbeat_ok(Heartbeat::quiet("a", epoch));
    assert_eq!(rig.share_calls.len(), 2);
}

#[test]
fn new_partitions_are_read_from_their_start() {
    let mut rig = Rig::with_topics();
    let epoch = rig.share_member("a");
    rig.set_topics(2, &[("t", 6)]);
    let (epoch, _) = rig.share_heartbeat_ok(Heartbeat::quiet("a", epoch));
    let (_, request) = rig.share_calls.front().expect("a request");
    let starts: Vec<(i32, Option<i64>)> =
        every_partition(request).into_iter().map(|((_, at), start)| (at.0, start)).collect();
    assert_eq!(starts, [(4, Some(0)), (5, Some(0))]);
    rig.share_coordinators_answer(ErrorCode::NONE);
    rig.advance(1000);
    let all = owned(&["t-0", "t-1", "t-2", "t-3", "t-4", "t-5"]);
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::quiet("a", epoch)).1, Some(all));
}

#[test]
fn new_coordinator_repeats_unconfirmed_initializations() {
    let mut rig = Rig::with_topics();
    let (epoch, _) = rig.share_heartbeat_ok(Heartbeat::join("a"));
    let mut rig = rig.reloaded();
    rig.set_topics(1, &[("t", 4)]);
    rig.share_heartbeat_ok(Heartbeat::quiet("a", epoch));
    assert_eq!(rig.share_coordinators_answer(ErrorCode::NONE), 1);
    assert_eq!(rig.share_partitions().len(), 1);
}

#[test]
fn share_coordinator_response_waits_for_a_pending_change() {
    let mut rig = Rig::with_topics();
    rig.share_heartbeat_ok(Heartbeat::join("a"));
    let (id, request) = rig.share_calls.pop_front().expect("a request");
    let token = rig.send_share_heartbeat(Heartbeat::join("b"));
    let results = every_partition(&request).into_keys().map(|at| (at, ErrorCode::NONE)).collect();
    rig.shard.share_state_answered(id, results, rig.now);
    rig.drain();
    assert_eq!(rig.appends.len(), 1);
    rig.replicate();
    assert_eq!(rig.share_heartbeat_response(token).error_code, 0);
    assert_eq!(rig.share_partitions().len(), 1);
}

#[test]
fn deleted_topic_is_forgotten() {
    let mut rig = Rig::with_topics();
    let epoch = rig.share_member("a");
    rig.share_heartbeat_ok(Heartbeat::quiet("a", -1));
    let deleted = [("t".to_owned(), vec![0.into()])].into();
    rig.shard.partitions_deleted(&deleted, rig.now);
    rig.drain();
    rig.replicate();
    assert!(rig.share_partitions().is_empty());
    // A recreated topic gets new state, and members lose the partitions of the old one.
    let mut rig = Rig::with_topics();
    assert_eq!(rig.share_member("a"), epoch);
    rig.set_topics(2, &[("u", 2)]);
    rig.advance(1000);
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::quiet("a", epoch)), (epoch + 1, Some(owned(&[]))));
}

#[test]
fn state_is_used_only_after_the_latest_request_to_create_it() {
    let mut rig = Rig::with_topics();
    let (epoch, _) = rig.share_heartbeat_ok(Heartbeat::join("a"));
    rig.advance(31_000);
    rig.share_heartbeat_ok(Heartbeat::quiet("a", epoch));
    let (first, requests) = rig.share_calls.pop_front().expect("a request");
    let results = every_partition(&requests).into_keys().map(|at| (at, ErrorCode::NONE)).collect();
    rig.shard.share_state_answered(first, results, rig.now);
    rig.drain();
    rig.replicate();
    assert!(rig.share_partitions().is_empty(), "the second request would reset the state");
    assert_eq!(rig.share_coordinators_answer(ErrorCode::NONE), 1);
    assert!(!rig.share_partitions().is_empty());
}
