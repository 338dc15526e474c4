//! Tests of locked groups: requests wait for pending changes, and failed appends change nothing.

use kr_wire::error_code::ErrorCode;

use super::{Heartbeat, owned};
use crate::group::tests::Rig;

#[test]
fn heartbeat_is_answered_when_its_records_are_replicated() {
    let mut rig = Rig::with_topics();
    let first = rig.send_heartbeat(Heartbeat::join("a"));
    let second = rig.send_heartbeat(Heartbeat::join("b"));
    assert!(rig.is_parked(first) && rig.is_parked(second));
    assert_eq!(rig.appends.len(), 1, "the second join sees the result of the first");
    rig.replicate();
    assert_eq!(rig.heartbeat_response(first).member_epoch, 2);
    assert_eq!(rig.heartbeat_response(second).member_epoch, 2, "the next assignment is not due");
    assert_eq!(rig.consumer_state(), ("Assigning".to_owned(), 3, 2));
}

#[test]
fn failed_write_is_answered_with_its_error_and_changes_nothing() {
    let mut rig = Rig::with_topics();
    let token = rig.send_heartbeat(Heartbeat::join("a"));
    let waiting = rig.send_heartbeat(Heartbeat::quiet("a", 2));
    rig.fail(ErrorCode::NOT_ENOUGH_REPLICAS);
    assert_eq!(ErrorCode(rig.heartbeat_response(token).error_code), ErrorCode::COORDINATOR_NOT_AVAILABLE);
    assert_eq!(ErrorCode(rig.heartbeat_response(waiting).error_code), ErrorCode::GROUP_ID_NOT_FOUND);
    assert_eq!(rig.heartbeat_ok(Heartbeat::join("a")).1, Some(owned(&["t-0", "t-1", "t-2", "t-3"])));
}

#[test]
fn requests_do_not_wait_longer_than_the_commit_timeout() {
    let mut rig = Rig::with_topics();
    let first = rig.send_heartbeat(Heartbeat::join("a"));
    rig.advance(1000);
    let second = rig.send_heartbeat(Heartbeat::join("b"));
    rig.advance(4000);
    assert_eq!(ErrorCode(rig.heartbeat_response(first).error_code), ErrorCode::COORDINATOR_NOT_AVAILABLE);
    assert!(rig.is_parked(second));
    rig.advance(1000);
    assert_eq!(ErrorCode(rig.heartbeat_response(second).error_code), ErrorCode::COORDINATOR_NOT_AVAILABLE);
    // The records are replicated after the timeout.
    rig.replicate();
    assert_eq!(rig.heartbeat_ok(Heartbeat::join("a")).0, 2);
}

#[test]
fn unload_rejects_pending_requests() {
    let mut rig = Rig::with_topics();
    let tokens = [rig.send_heartbeat(Heartbeat::join("a")), rig.send_heartbeat(Heartbeat::join("b"))];
    rig.shard.unload();
    rig.drain();
    for token in tokens {
        assert_eq!(ErrorCode(rig.heartbeat_response(token).error_code), ErrorCode::NOT_COORDINATOR);
    }
}

#[test]
fn heartbeat_deferred_by_a_slow_write_keeps_the_session_alive() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    rig.advance(44_000);
    rig.send_heartbeat(Heartbeat::join("b"));
    let heartbeat = rig.send_heartbeat(Heartbeat::quiet("a", 2));
    rig.advance(2_000);
    assert!(rig.is_parked(heartbeat), "the session ends before the heartbeat is handled");
    rig.replicate();
    assert_eq!(rig.heartbeat_response(heartbeat).member_epoch, 2);
    assert_eq!(rig.describe_consumers().members.len(), 2);
    rig.advance(45_000);
    rig.replicate();
    assert_eq!(rig.consumer_state().0, "Empty", "sessions still expire");
}

#[test]
fn request_that_waits_for_several_writes_has_one_timeout() {
    let mut rig = Rig::with_topics();
    rig.send_heartbeat(Heartbeat::join("a"));
    rig.send_heartbeat(Heartbeat::join("b"));
    let last = rig.send_heartbeat(Heartbeat::join("c"));
    rig.advance(3000);
    let (first_write, _) = rig.appends.pop_front().expect("the first member is being written");
    rig.shard.appended(first_write, Ok(()), rig.now);
    rig.drain();
    assert!(rig.is_parked(last), "the second member is being written");
    rig.advance(2000);
    assert_eq!(ErrorCode(rig.heartbeat_response(last).error_code), ErrorCode::COORDINATOR_NOT_AVAILABLE);
}

#[test]
fn write_below_the_high_watermark_takes_effect_although_the_isr_shrank() {
    let mut rig = Rig::with_topics();
    let token = rig.send_heartbeat(Heartbeat::join("a"));
    rig.fail(ErrorCode::NOT_ENOUGH_REPLICAS_AFTER_APPEND);
    assert_eq!(rig.heartbeat_response(token).member_epoch, 2);
    assert_eq!(rig.consumer_state().0, "Stable");
}
