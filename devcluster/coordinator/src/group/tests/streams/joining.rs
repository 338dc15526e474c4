//! Members that join, and heartbeats that are rejected.

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::OffsetCommitRequest;

use super::{Heartbeat, TOPICS, immediately_with, tasks, word_count};
use crate::group::tests::Rig;
use crate::{GroupRequest, GroupResponse};

#[test]
fn first_member_gets_all_tasks() {
    let mut rig = Rig::with_word_count();
    let outcome = rig.streams_heartbeat_ok(Heartbeat::join("a"));
    let all = tasks(&["0_0", "0_1", "0_2", "0_3", "1_0", "1_1", "1_2", "1_3"]);
    assert_eq!((outcome.epoch, outcome.tasks, outcome.statuses), (2, Some((all, Vec::new())), vec![]));
    let group = rig.describe_streams();
    assert_eq!((&*group.group_state, group.group_epoch, group.assignment_epoch), ("Stable", 2, 2));
    let counts = &group.topology.unwrap().subtopologies.unwrap()[1].state_changelog_topics[0];
    assert_eq!(counts.partitions, 4);
}

#[test]
fn group_waits_for_more_members_before_its_first_assignment() {
    let delay = immediately_with("streams.initial.rebalance.delay.ms", "3000");
    let mut rig = Rig::for_streams(&TOPICS.map(|topic| (topic, 2)), delay);
    let nothing = Some((Vec::new(), Vec::new()));
    for member in ["a", "b"] {
        let outcome = rig.streams_heartbeat_ok(Heartbeat::join(member));
        assert_eq!((outcome.epoch, outcome.tasks, outcome.statuses), (1, nothing.clone(), vec![5]));
    }
    rig.advance(3000);
    rig.replicate();
    for member in ["a", "b"] {
        let outcome = rig.streams_heartbeat_ok(Heartbeat::quiet(member, 1).owning(&[], &[]));
        assert_eq!((outcome.epoch, outcome.tasks.unwrap().0.len()), (3, 2), "{member}");
    }
}

#[test]
fn empty_classic_group_becomes_a_streams_group() {
    let mut rig = Rig::with_word_count();
    let commit = OffsetCommitRequest::default()
        .with_group_id(super::group_id("wc"))
        .with_generation_id_or_member_epoch(-1);
    rig.send_as(GroupRequest::OffsetCommit(commit), 9);
    rig.replicate();
    assert_eq!(rig.streams_heartbeat_ok(Heartbeat::join("a")).epoch, 2);
    assert_eq!(rig.reloaded().describe_streams().members.len(), 1);
    match rig.ask(GroupRequest::List(Default::default()), 5) {
        GroupResponse::List(Ok(groups)) => assert_eq!(&*groups[0].group_type, "streams"),
        other => panic!("{other:?}"),
    }
}

#[test]
fn first_member_sets_the_topology_of_the_group() {
    let mut rig = Rig::with_word_count();
    rig.streams_heartbeat_ok(Heartbeat::join("a"));
    let mut other = word_count();
    other.subtopologies.pop();
    assert_eq!(
        rig.streams_heartbeat_error(Heartbeat::join("b").topology(other.clone())),
        ErrorCode::INVALID_REQUEST
    );
    // An older topology is tolerated, and the member learns that it is stale.
    let mut rig = Rig::with_word_count();
    let mut newer = word_count();
    newer.epoch = 1;
    rig.streams_heartbeat_ok(Heartbeat::join("a").topology(newer));
    assert_eq!(rig.streams_heartbeat_ok(Heartbeat::join("b").topology(other)).statuses, [0]);
}

#[test]
fn invalid_heartbeats_are_rejected() {
    let mut rig = Rig::with_word_count();
    let mut regex = word_count();
    regex.subtopologies[0].source_topic_regex = vec!["l.*".into()];
    let mut fixed = word_count();
    fixed.subtopologies[1].state_changelog_topics[0].partitions = 3;
    for (heartbeat, error) in [
        (Heartbeat::join(""), ErrorCode::INVALID_REQUEST),
        (Heartbeat::quiet("a", 0), ErrorCode::INVALID_REQUEST),
        (Heartbeat::quiet("a", -3), ErrorCode::INVALID_REQUEST),
        (Heartbeat::quiet("a", -2), ErrorCode::INVALID_REQUEST),
        (Heartbeat::join("a").topology(regex), ErrorCode::INVALID_REQUEST),
        (Heartbeat::join("a").topology(fixed), ErrorCode::STREAMS_INVALID_TOPOLOGY),
        (Heartbeat::quiet("a", 3), ErrorCode::GROUP_ID_NOT_FOUND),
    ] {
        assert_eq!(rig.streams_heartbeat_error(heartbeat.clone()), error, "{:?}", heartbeat.0);
    }
    let epoch = rig.streams_heartbeat_ok(Heartbeat::join("a")).epoch;
    let unknown = Heartbeat::quiet("a", epoch).owning(&tasks(&["0_4"]), &[]);
    assert_eq!(rig.streams_heartbeat_error(unknown), ErrorCode::INVALID_REQUEST);
    assert_eq!(rig.streams_heartbeat_error(Heartbeat::quiet("b", epoch)), ErrorCode::UNKNOWN_MEMBER_ID);
    assert_eq!(rig.streams_heartbeat_error(Heartbeat::quiet("a", epoch + 1)), ErrorCode::FENCED_MEMBER_EPOCH);
}
