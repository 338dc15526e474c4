//! Members that leave or stop sending heartbeats, and groups that are deleted.

use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::GroupRecord;

use super::{Heartbeat, group_id};
use crate::group::tests::Rig;
use crate::{GroupRequest, GroupResponse};

#[test]
fn static_member_that_returns_keeps_its_tasks() {
    let mut rig = Rig::with_word_count();
    let joined = rig.streams_heartbeat_ok(Heartbeat::join("a").instance("i"));
    let epoch = rig.describe_streams().group_epoch;
    let other = Heartbeat::join("b").process("a").instance("i");
    assert_eq!(rig.streams_heartbeat_error(other.clone()), ErrorCode::UNRELEASED_INSTANCE_ID);
    assert_eq!(rig.streams_heartbeat_ok(Heartbeat::quiet("a", -2).instance("i")).epoch, -2);
    let returned = rig.streams_heartbeat_ok(other);
    assert_eq!((returned.epoch, returned.tasks), (joined.epoch, joined.tasks));
    assert_eq!(rig.describe_streams().group_epoch, epoch, "the group is not rebalanced");
    assert_eq!(
        rig.streams_heartbeat_error(Heartbeat::quiet("a", 2).instance("i")),
        ErrorCode::FENCED_INSTANCE_ID
    );
}

#[test]
fn member_without_heartbeats_is_removed_after_its_session_timeout() {
    let mut rig = Rig::with_word_count();
    rig.streams_heartbeat_ok(Heartbeat::join("a"));
    rig.advance(45_000);
    rig.replicate();
    let group = rig.describe_streams();
    assert_eq!((&*group.group_state, group.members.len()), ("Empty", 0));
}

#[test]
fn member_that_does_not_revoke_its_tasks_is_removed() {
    let mut rig = Rig::with_word_count();
    let (all, _) = rig.streams_heartbeat_ok(Heartbeat::join("a")).tasks.unwrap();
    rig.streams_heartbeat_ok(Heartbeat::join("b"));
    for _ in 0..2 {
        rig.streams_heartbeat_ok(Heartbeat::quiet("a", 2).owning(&all, &[]));
        rig.streams_heartbeat_ok(Heartbeat::quiet("b", 3));
        rig.advance(30_000);
        rig.replicate();
    }
    assert_eq!(
        rig.streams_heartbeat_error(Heartbeat::quiet("a", 2).owning(&all, &[])),
        ErrorCode::UNKNOWN_MEMBER_ID
    );
    assert_eq!(rig.streams_heartbeat_ok(Heartbeat::quiet("b", 3).owning(&[], &[])).tasks.unwrap().0.len(), 8);
}

#[test]
fn shutdown_that_a_member_requests_reaches_the_others() {
    let mut rig = Rig::with_word_count();
    rig.streams_heartbeat_ok(Heartbeat::join("a"));
    rig.streams_heartbeat_ok(Heartbeat::join("b"));
    let mut leaving = Heartbeat::quiet("a", -1);
    leaving.0.shutdown_application = true;
    rig.streams_heartbeat_ok(leaving);
    assert_eq!(rig.streams_heartbeat_ok(Heartbeat::quiet("b", 3)).statuses, [4]);
    rig.streams_heartbeat_ok(Heartbeat::quiet("b", -1));
    assert!(
        rig.streams_heartbeat_ok(Heartbeat::join("c")).statuses.is_empty(),
        "the application starts again"
    );
}

#[test]
fn new_coordinator_knows_the_group_and_deletion_leaves_nothing() {
    let mut rig = Rig::with_word_count();
    rig.streams_heartbeat_ok(Heartbeat::join("a").endpoint("one.example"));
    rig.streams_heartbeat_ok(Heartbeat::join("b"));
    let mut again = rig.reloaded();
    // Only the partition counts of the internal topics are recomputed with the next heartbeat.
    let without_topology = |rig: &mut Rig| rig.describe_streams().with_topology(None);
    assert_eq!(without_topology(&mut again), without_topology(&mut rig));

    let delete = |rig: &mut Rig| {
        let token = rig.send_as(GroupRequest::Delete(group_id("wc")), 2);
        rig.replicate();
        match rig.answers.remove(&token) {
            Some(GroupResponse::Delete(result)) => ErrorCode(result.error_code),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(delete(&mut rig), ErrorCode::NON_EMPTY_GROUP);
    rig.streams_heartbeat_ok(Heartbeat::quiet("a", -1));
    rig.streams_heartbeat_ok(Heartbeat::quiet("b", -1));
    assert_eq!(delete(&mut rig), ErrorCode::NONE);
    let mut left = std::collections::BTreeMap::new();
    for (key, value) in &rig.log {
        left.insert(key, value.is_some());
    }
    let left: Vec<_> = left.into_iter().filter(|(_, exists)| *exists).collect();
    assert!(
        left.is_empty(),
        "{:?}",
        left.iter().map(|(key, _)| GroupRecord::decode(key, None)).collect::<Vec<_>>()
    );
}

#[test]
fn forced_rebalance_revokes_all_tasks_and_assigns_them_again() {
    let mut rig = Rig::with_word_count();
    let (all, _) = rig.streams_heartbeat_ok(Heartbeat::join("a")).tasks.unwrap();
    assert_eq!(rig.force_rebalance("wc"), Some(("streams".to_owned(), 1)));
    let revoking = rig.streams_heartbeat_ok(Heartbeat::quiet("a", 2).owning(&all, &[]));
    assert_eq!((revoking.epoch, revoking.tasks), (2, Some((vec![], vec![]))));
    let assigned = rig.streams_heartbeat_ok(Heartbeat::quiet("a", 2).owning(&[], &[]));
    assert_eq!((assigned.epoch, assigned.tasks), (3, Some((all, vec![]))));
}
