//! Members join, share partitions, are fenced and leave.

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::ListGroupsRequest;

use super::Heartbeat;
use crate::group::tests::consumer::{Owned, owned};
use crate::group::tests::{Commit, Join, Rig, group_id};
use crate::{GroupConfig, GroupRequest, GroupResponse, ShareGroupConfig};

#[test]
fn member_gets_partitions_once_they_have_state() {
    let mut rig = Rig::with_topics();
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::join("a")), (2, Some(Owned::new())));
    assert_eq!(
        rig.share_heartbeat_ok(Heartbeat::quiet("a", 2)),
        (2, None),
        "the share coordinators have not answered"
    );
    assert_eq!(rig.share_coordinators_answer(ErrorCode::NONE), 1);
    rig.advance(1000);
    let all = owned(&["t-0", "t-1", "t-2", "t-3"]);
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::quiet("a", 2)), (3, Some(all)));
    let written = rig.log.len();
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::quiet("a", 3)), (3, None));
    assert_eq!(rig.log.len(), written, "a quiet heartbeat writes nothing");
    let group = rig.describe_share();
    assert_eq!((group.group_state.as_str(), group.group_epoch, group.assignment_epoch), ("Stable", 3, 3));
    assert_eq!((group.assignor_name.as_str(), group.members[0].member_epoch), ("simple", 3));
    assert_eq!(group.members[0].assignment.topic_partitions[0].partitions, [0, 1, 2, 3]);
}

#[test]
fn members_share_the_partitions_and_take_them_over_at_once() {
    let mut rig = Rig::with_topics();
    let epoch = rig.share_member("a");
    rig.advance(1000);
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::join("b")), (4, Some(owned(&["t-2", "t-3"]))));
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::quiet("a", epoch)), (4, Some(owned(&["t-0", "t-1"]))));
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::quiet("a", -1)), (-1, None));
    rig.advance(1000);
    assert_eq!(
        rig.share_heartbeat_ok(Heartbeat::quiet("b", 4)).1,
        Some(owned(&["t-0", "t-1", "t-2", "t-3"]))
    );
}

#[test]
fn previous_member_epoch_is_accepted_and_older_ones_are_fenced() {
    let mut rig = Rig::with_topics();
    let epoch = rig.share_member("a");
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::quiet("a", epoch - 1)).0, epoch);
    assert_eq!(rig.share_heartbeat_error(Heartbeat::quiet("a", epoch + 1)), ErrorCode::FENCED_MEMBER_EPOCH);
    assert_eq!(rig.share_heartbeat_error(Heartbeat::quiet("a", epoch - 2)), ErrorCode::FENCED_MEMBER_EPOCH);
    assert_eq!(rig.share_heartbeat_error(Heartbeat::quiet("b", epoch)), ErrorCode::UNKNOWN_MEMBER_ID);
    let all = owned(&["t-0", "t-1", "t-2", "t-3"]);
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::join("a")), (epoch, Some(all)), "it may join again");
}

#[test]
fn invalid_heartbeats_are_rejected() {
    let mut rig = Rig::with_topics();
    for heartbeat in [
        Heartbeat::join(" "),
        Heartbeat::quiet("a", 0),
        Heartbeat::join("a").topics(&[]),
        Heartbeat::quiet("a", -2),
    ] {
        let request = heartbeat.0.clone();
        assert_eq!(rig.share_heartbeat_error(heartbeat), ErrorCode::INVALID_REQUEST, "{request:?}");
    }
    for epoch in [-1, 1] {
        assert_eq!(rig.share_heartbeat_error(Heartbeat::quiet("a", epoch)), ErrorCode::GROUP_ID_NOT_FOUND);
    }
}

#[test]
fn member_without_heartbeats_is_removed_and_the_group_stays() {
    let mut rig = Rig::with_topics();
    let epoch = rig.share_member("a");
    rig.advance(44_000);
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::quiet("a", epoch)).0, epoch);
    rig.advance(44_999);
    assert_eq!(rig.describe_share().group_state.as_str(), "Stable");
    rig.advance(1);
    rig.replicate();
    let group = rig.describe_share();
    assert_eq!((group.group_state.as_str(), group.group_epoch), ("Empty", epoch + 1));
    assert_eq!(rig.share_heartbeat_error(Heartbeat::quiet("a", epoch)), ErrorCode::UNKNOWN_MEMBER_ID);
    // Share groups do not expire with the offsets of other groups.
    rig.advance(8 * 24 * 3600 * 1000);
    rig.replicate();
    assert_eq!(rig.describe_share().group_state.as_str(), "Empty");
}

#[test]
fn full_group_rejects_new_members() {
    let share = ShareGroupConfig { max_size: 1, ..ShareGroupConfig::default() };
    let mut rig = Rig::with(GroupConfig { share, ..GroupConfig::default() });
    rig.set_topics(1, &[("t", 1)]);
    rig.share_heartbeat_ok(Heartbeat::join("a"));
    assert_eq!(rig.share_heartbeat_error(Heartbeat::join("b")), ErrorCode::GROUP_MAX_SIZE_REACHED);
    rig.share_heartbeat_ok(Heartbeat::join("a"));
}

#[test]
fn group_keeps_its_type() {
    let mut rig = Rig::with_topics();
    rig.share_heartbeat_ok(Heartbeat::join("a"));
    rig.share_heartbeat_ok(Heartbeat::quiet("a", -1));
    assert_eq!(rig.join_refused(Join::new()), ErrorCode::INCONSISTENT_GROUP_PROTOCOL);
    let token = rig.commit(Commit::at(1));
    assert_eq!(rig.committed(token), ErrorCode::GROUP_ID_NOT_FOUND);
    let request = ListGroupsRequest::default().with_types_filter(vec!["Share".into()]);
    let GroupResponse::List(Ok(groups)) = rig.ask(GroupRequest::List(request), 5) else {
        panic!("unexpected response")
    };
    let listed = &groups[0];
    assert_eq!((listed.group_type.as_str(), listed.group_state.as_str()), ("share", "Empty"));

    let mut rig = Rig::with_topics();
    rig.call_heartbeat(super::super::consumer::Heartbeat::join("a"));
    assert_eq!(rig.share_heartbeat_error(Heartbeat::join("b")), ErrorCode::GROUP_ID_NOT_FOUND);
    assert_eq!(ErrorCode(rig.describe_share().error_code), ErrorCode::GROUP_ID_NOT_FOUND);
    let describe = GroupRequest::ShareDescribe(group_id(""));
    let GroupResponse::ShareDescribe(group) = rig.ask(describe, 1) else { panic!("unexpected response") };
    assert_eq!(ErrorCode(group.error_code), ErrorCode::INVALID_GROUP_ID);
}

#[test]
fn members_survive_a_coordinator_failover() {
    let mut rig = Rig::with_topics();
    let epoch = rig.share_member("a");
    let before = rig.describe_share();
    let mut rig = rig.reloaded();
    rig.set_topics(1, &[("t", 4), ("u", 2)]);
    assert_eq!(rig.describe_share(), before);
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::quiet("a", epoch)), (epoch, None));
    assert_eq!(rig.share_calls.len(), 0);
    rig.advance(45_000);
    rig.replicate();
    assert_eq!(rig.describe_share().group_state.as_str(), "Empty");
}

#[test]
fn forced_rebalance_takes_the_partitions_away_for_one_heartbeat() {
    let mut rig = Rig::with_topics();
    let epoch = rig.share_member("a");
    rig.advance(1000);
    assert_eq!(rig.force_rebalance("g"), Some(("share".to_owned(), 1)));
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::quiet("a", epoch)), (epoch, Some(Owned::new())));
    let all = owned(&["t-0", "t-1", "t-2", "t-3"]);
    assert_eq!(rig.share_heartbeat_ok(Heartbeat::quiet("a", epoch)), (epoch + 1, Some(all)));
}
