//! Tests of members that move towards their target assignment step by step.

use kr_wire::error_code::ErrorCode;

use super::{Heartbeat, owned};
use crate::GroupAction;
use crate::group::tests::Rig;

/// Creates a group with two members. The first one owns all partitions and must revoke half of them.
fn second_member_joined() -> Rig {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    rig.advance(1000);
    assert_eq!(rig.heartbeat_ok(Heartbeat::join("b")), (3, Some(owned(&[]))), "nothing is free yet");
    rig
}

#[test]
fn partitions_move_after_their_owner_has_revoked_them() {
    let mut rig = second_member_joined();
    assert_eq!(rig.consumer_state(), ("Reconciling".to_owned(), 3, 3));
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)), (2, Some(owned(&["t-0", "t-1"]))));
    let described = rig.describe_consumers().members[0].assignment.topic_partitions[0].partitions.clone();
    assert_eq!(described, [0, 1, 2, 3], "the member has them until it confirms the revocation");
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("b", 3)), (3, None), "the other member still has them");
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)), (2, None), "it did not report what it has");
    let still_has_one = Heartbeat::quiet("a", 2).owning(&["t-0", "t-1", "t-3"]);
    assert_eq!(rig.heartbeat_ok(still_has_one), (2, None));
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2).owning(&["t-0", "t-1"])), (3, None));
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("b", 3)), (3, Some(owned(&["t-2", "t-3"]))));
    assert_eq!(rig.consumer_state(), ("Stable".to_owned(), 3, 3));
}

#[test]
fn member_that_does_not_revoke_partitions_is_removed() {
    let mut rig = second_member_joined();
    rig.call_heartbeat(Heartbeat::quiet("a", 2));
    for _ in 0..59 {
        rig.advance(1000);
        assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)).0, 2);
        rig.heartbeat_ok(Heartbeat::quiet("b", 3));
    }
    rig.advance(1000);
    rig.replicate();
    assert_eq!(rig.heartbeat_error(Heartbeat::quiet("a", 2)), ErrorCode::UNKNOWN_MEMBER_ID);
    let (epoch, assignment) = rig.heartbeat_ok(Heartbeat::quiet("b", 3));
    assert_eq!((epoch, assignment), (4, Some(owned(&["t-0", "t-1", "t-2", "t-3"]))));
}

#[test]
fn member_with_another_epoch_is_fenced_and_rejoins() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    for epoch in [1, 3] {
        assert_eq!(rig.heartbeat_error(Heartbeat::quiet("a", epoch)), ErrorCode::FENCED_MEMBER_EPOCH);
    }
    let (epoch, assignment) = rig.heartbeat_ok(Heartbeat::join("a"));
    assert_eq!((epoch, assignment), (2, Some(owned(&["t-0", "t-1", "t-2", "t-3"]))));
}

#[test]
fn member_that_missed_a_response_may_send_its_previous_epoch() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    rig.set_topics(2, &[("t", 5)]);
    rig.advance(1000);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)).0, 3);
    let subset = Heartbeat::quiet("a", 2).owning(&["t-0", "t-1"]);
    assert_eq!(rig.heartbeat_ok(subset).0, 3);
    let more = Heartbeat::quiet("a", 2).owning(&["t-0", "u-1"]);
    assert_eq!(rig.heartbeat_error(more), ErrorCode::FENCED_MEMBER_EPOCH);
    assert_eq!(rig.heartbeat_error(Heartbeat::quiet("a", 2)), ErrorCode::FENCED_MEMBER_EPOCH);
}

#[test]
fn new_coordinator_resumes_the_reconciliation() {
    let mut rig = second_member_joined();
    rig.call_heartbeat(Heartbeat::quiet("a", 2));
    let described = rig.describe_consumers();
    let mut rig = rig.reloaded();
    rig.set_topics(1, &[("t", 4), ("u", 2)]);
    assert_eq!(rig.describe_consumers(), described);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2).owning(&["t-0", "t-1"])), (3, None));
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("b", 3)), (3, Some(owned(&["t-2", "t-3"]))));
    rig.advance(45_000);
    rig.replicate();
    assert_eq!(rig.consumer_state().0, "Empty", "sessions run");
}

#[test]
fn member_that_must_revoke_more_partitions_stays_in_its_epoch() {
    let mut rig = second_member_joined();
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)), (2, Some(owned(&["t-0", "t-1"]))));
    for id in ["c", "d"] {
        rig.advance(1000);
        rig.call_heartbeat(Heartbeat::join(id));
    }
    assert_eq!(rig.consumer_state(), ("Reconciling".to_owned(), 5, 5));
    let gave_up_two = Heartbeat::quiet("a", 2).owning(&["t-0", "t-1"]);
    assert_eq!(rig.heartbeat_ok(gave_up_two), (2, Some(owned(&["t-0"]))));
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2).owning(&["t-0"])), (5, None));
}

#[test]
fn member_that_missed_two_responses_may_send_its_previous_epoch() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a").topics(&["t", "u"]));
    rig.set_topics(2, &[("t", 5), ("u", 2)]);
    rig.advance(1000);
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)).0, 3);
    let changed = Heartbeat::quiet("a", 2).topics(&["u"]).owning(&["u-0"]);
    assert_eq!(rig.heartbeat_ok(changed.clone()).0, 3);
    assert_eq!(rig.heartbeat_ok(changed).0, 3);
}

#[test]
fn forced_rebalance_revokes_all_partitions_and_assigns_them_again() {
    let mut rig = Rig::with_topics();
    let all = ["t-0", "t-1", "t-2", "t-3"];
    assert_eq!(rig.heartbeat_ok(Heartbeat::join("a")), (2, Some(owned(&all))));
    rig.advance(1000);
    assert_eq!(rig.force_rebalance("g"), Some(("consumer".to_owned(), 1)));
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2).owning(&all)), (2, Some(owned(&[]))));
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)), (2, None), "it has not confirmed the revocation");
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2).owning(&[])), (3, Some(owned(&all))));
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 3).owning(&all)), (3, None));
    assert_eq!(rig.consumer_state(), ("Stable".to_owned(), 3, 3));
}

#[test]
fn eviction_moves_the_partitions_after_their_owner_has_noticed_the_loss() {
    let mut rig = Rig::with_topics();
    let all = ["t-0", "t-1", "t-2", "t-3"];
    rig.call_heartbeat(Heartbeat::join("a"));
    rig.advance(1000);
    assert_eq!(rig.heartbeat_ok(Heartbeat::join("b")).0, 3);
    rig.heartbeat_ok(Heartbeat::quiet("a", 2));
    rig.heartbeat_ok(Heartbeat::quiet("a", 2).owning(&all[..2]));
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("b", 3)).1, Some(owned(&all[2..])));

    assert!(rig.force(GroupAction::Evict));
    rig.advance(1100);
    let (fenced, other) = match ["a", "b"].map(|member| rig.heartbeat_error(Heartbeat::quiet(member, 3))) {
        [ErrorCode::FENCED_MEMBER_EPOCH, ErrorCode::NONE] => ("a", "b"),
        [ErrorCode::NONE, ErrorCode::FENCED_MEMBER_EPOCH] => ("b", "a"),
        other => panic!("not exactly one member is fenced: {other:?}"),
    };
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet(other, 3)), (3, None));
    let returns = rig.send_heartbeat(Heartbeat::join(fenced));
    rig.replicate();
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet(other, 3)), (4, Some(owned(&all))));
    assert!(rig.is_parked(returns));
    rig.advance(1100);
    assert_eq!(ErrorCode(rig.heartbeat_response(returns).error_code), ErrorCode::NOT_COORDINATOR);
    assert_eq!(rig.heartbeat_ok(Heartbeat::join(fenced)).0, 5);
}

#[test]
fn expired_sessions_empty_the_group() {
    let mut rig = second_member_joined();
    rig.force(GroupAction::ExpireSessions);
    rig.advance(0);
    rig.replicate();
    assert_eq!(rig.consumer_state().0, "Empty");
}

#[test]
fn forced_rebalance_waits_for_a_pending_change() {
    let mut rig = Rig::with_topics();
    rig.call_heartbeat(Heartbeat::join("a"));
    rig.advance(1000);
    rig.send_heartbeat(Heartbeat::join("b"));
    rig.force_rebalance("g");
    assert_eq!(rig.consumer_state().1, 4, "one epoch for the new member, and one that was forced");
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 2)), (2, Some(owned(&[]))));
}

#[test]
fn forced_rebalance_takes_nothing_from_a_member_that_rejoins() {
    let mut rig = Rig::with_topics();
    let (_, all) = rig.heartbeat_ok(Heartbeat::join("a"));
    rig.advance(1000);
    rig.force_rebalance("g");
    assert_eq!(rig.heartbeat_ok(Heartbeat::join("a")), (3, all));
    assert_eq!(rig.heartbeat_ok(Heartbeat::quiet("a", 3)), (3, None));
}
