//! Tests of evictions and expired sessions that a test forces on a classic group.

use kr_wire::error_code::ErrorCode;

use super::{Commit, Join, Rig};
use crate::GroupAction;

/// Creates a group of two members and fences one. Returns the fenced member, which has noticed it, and the other one.
fn one_fenced(rig: &mut Rig) -> (String, String) {
    let (first, second) = rig.stable_pair();
    assert!(rig.force(GroupAction::Evict));
    rig.advance(1100);
    match [rig.heartbeat(&first, 1), rig.heartbeat(&second, 1)] {
        [ErrorCode::ILLEGAL_GENERATION, ErrorCode::REBALANCE_IN_PROGRESS] => (first, second),
        [ErrorCode::REBALANCE_IN_PROGRESS, ErrorCode::ILLEGAL_GENERATION] => (second, first),
        other => panic!("not exactly one member is fenced: {other:?}"),
    }
}

#[test]
fn evicted_member_stays_out_until_the_other_has_owned_its_partitions() {
    let mut rig = Rig::new();
    let (fenced, other) = one_fenced(&mut rig);
    let commit = rig.commit(Commit::at(5).by(&fenced, 1));
    assert_eq!(rig.committed(commit), ErrorCode::ILLEGAL_GENERATION);

    let stays = rig.join(Join::new().member(&other));
    assert!(rig.is_parked(stays), "the fenced member may still use its partitions");
    let returns = rig.join(Join::new().member(&fenced));
    assert_eq!(rig.joined(stays).members.len(), 1);
    rig.advance(2000);
    rig.sync(&other, 2, &[(&other, "all")]);
    rig.replicate();
    rig.advance(1000);
    assert!(rig.is_parked(returns));
    rig.advance(100);
    assert_eq!(ErrorCode(rig.joined(returns).error_code), ErrorCode::UNKNOWN_MEMBER_ID);
    rig.join_with_new_id(Join::new());
    assert_eq!(rig.heartbeat(&other, 2), ErrorCode::REBALANCE_IN_PROGRESS);
}

#[test]
fn eviction_during_another_one_follows_it_and_hits_the_member_that_returned() {
    let mut rig = Rig::new();
    let (fenced, other) = one_fenced(&mut rig);
    assert_eq!([(); 2].map(|()| rig.force(GroupAction::Evict)), [true, false]);
    rig.join(Join::new().member(&other));
    rig.join(Join::new().member(&fenced));
    rig.sync(&other, 2, &[(&other, "all")]);
    rig.replicate();
    rig.advance(1100);
    let (returned, _) = rig.join_with_new_id(Join::new());
    rig.advance(2000);
    assert_eq!(rig.heartbeat(&other, 2), ErrorCode::REBALANCE_IN_PROGRESS);
    rig.join(Join::new().member(&other));
    rig.sync(&other, 3, &[(&other, "one"), (&returned, "two")]);
    rig.replicate();
    rig.advance(1100);
    assert_eq!(rig.heartbeat(&returned, 3), ErrorCode::ILLEGAL_GENERATION);
}

#[test]
fn fenced_member_that_does_not_join_again_is_removed() {
    let mut rig = Rig::new();
    let (_, other) = one_fenced(&mut rig);
    let stays = rig.join(Join::new().member(&other));
    rig.advance(8000);
    assert_eq!(rig.joined(stays).members.len(), 1);
}

#[test]
fn only_member_is_not_evicted() {
    let mut rig = Rig::new();
    let member = rig.stable_static();
    assert!(!rig.force(GroupAction::Evict));
    rig.advance(1000);
    assert_eq!(rig.heartbeat(&member, 1), ErrorCode::NONE);
}

#[test]
fn waiting_join_is_answered_when_the_eviction_is_ended_or_the_coordinator_moves() {
    for is_unloaded in [false, true] {
        let mut rig = Rig::new();
        one_fenced(&mut rig);
        let returns = rig.join(Join::new());
        assert!(rig.is_parked(returns));
        if is_unloaded {
            rig.shard.unload();
            rig.drain();
        } else {
            rig.force(GroupAction::EndEviction);
        }
        assert_eq!(ErrorCode(rig.joined(returns).error_code), ErrorCode::NOT_COORDINATOR);
    }
}

#[test]
fn expired_sessions_include_members_that_wait_and_ids_that_have_not_joined() {
    let mut rig = Rig::new();
    let (leader, _) = rig.stable_pair();
    rig.join(Join::new().member(&leader));
    rig.join(Join::new());
    rig.force(GroupAction::ExpireSessions);
    assert_eq!(rig.state(), "Empty");
}

#[test]
fn stall_ends_only_the_sessions_that_it_has_outlasted() {
    for (stall_ms, state) in [(super::SESSION_MS / 2, "Stable"), (super::SESSION_MS, "Empty")] {
        let mut rig = Rig::new();
        rig.stable_pair();
        rig.force(GroupAction::ShortenSessions(std::time::Duration::from_millis(stall_ms as u64)));
        rig.advance(0);
        assert_eq!(rig.state(), state);
    }
}
