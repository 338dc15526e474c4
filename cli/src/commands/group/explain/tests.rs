//! Tests of the findings with artificial observations.

use std::collections::BTreeMap;

use kr_client::admin::{
    ActiveProducer, CommittedOffset, GroupDescription, GroupMember, GroupType, LogRange, Position,
    TopicPartition,
};
use kr_wire::ids::{Offset, PartitionId};

use super::findings::{Severity, findings, verdict};
use super::observation::{GroupEvidence, GroupObservation, needs_third_observation};

fn topic_partition(partition: i32) -> TopicPartition {
    TopicPartition::new("t", PartitionId(partition))
}

fn member(id: &str, partitions: &[i32]) -> GroupMember {
    GroupMember {
        id: id.to_owned(),
        instance_id: None,
        client_id: format!("client-{id}"),
        host: "/10.0.0.1".to_owned(),
        rack: None,
        epoch: None,
        topics: Some(vec!["t".to_owned()]),
        topic_pattern: None,
        is_classic: None,
        assignment: Some(partitions.iter().copied().map(topic_partition).collect()),
        target: None,
        tasks: None,
    }
}

/// Returns a stable group with one member that reads a single partition, with its committed offset and log bounds.
fn observation(at_ms: i64, committed: Option<i64>, start: i64, stable: i64, end: i64) -> GroupObservation {
    let offset = |offset| CommittedOffset {
        offset: Offset(offset),
        leader_epoch: None,
        metadata: String::new(),
        lag: None,
    };
    let [start, stable, end] = [start, stable, end].map(|offset| Some(Offset(offset)));
    let log = LogRange { start, end, stable_end: stable };
    GroupObservation {
        at_ms,
        group: GroupDescription {
            id: "g".to_owned(),
            group_type: GroupType::Classic,
            protocol_type: None,
            state: "Stable".to_owned(),
            assignor: None,
            epoch: None,
            assignment_epoch: None,
            coordinator: None,
            members: vec![member("a", &[0])],
            topology: None,
        },
        positions: BTreeMap::from([(topic_partition(0), Position { committed: committed.map(offset), log })]),
    }
}

fn case(first: GroupObservation, second: GroupObservation) -> GroupEvidence {
    let subscribed = BTreeMap::from([("t".to_owned(), vec![topic_partition(0)])]);
    GroupEvidence { subscribed, ..GroupEvidence::of(first, second) }
}

/// Returns the state and the findings. Problems are marked with `!`.
fn diagnosis(case: &GroupEvidence) -> (&'static str, Vec<String>) {
    let found = findings(case);
    let name = |finding: &super::Finding| match finding.severity {
        Severity::Problem => format!("!{}", finding.id),
        Severity::Note => finding.id.to_owned(),
    };
    (verdict(case, &found), found.iter().map(name).collect())
}

fn found(case: &GroupEvidence) -> Vec<String> {
    diagnosis(case).1
}

#[test]
fn group_without_lag_is_caught_up() {
    let case = case(observation(0, Some(10), 0, 10, 10), observation(6_000, Some(10), 0, 10, 10));
    assert_eq!(diagnosis(&case), ("caught up", vec![]));
}

#[test]
fn progressing_group_with_constant_lag_is_working() {
    let case = case(observation(0, Some(10), 0, 50, 50), observation(6_000, Some(30), 0, 60, 60));
    assert_eq!(diagnosis(&case), ("working", vec![]));
}

#[test]
fn group_without_members_is_dead_if_it_has_lag() {
    let mut left = observation(0, Some(4), 0, 10, 10);
    left.group.members.clear();
    left.group.state = "Empty".to_owned();
    assert_eq!(diagnosis(&case(left.clone(), left.clone())), ("dead", vec!["!no-members".to_owned()]));
    let mut done = observation(0, Some(10), 0, 10, 10);
    done.group = left.group;
    assert_eq!(diagnosis(&case(done.clone(), done)), ("empty", vec!["no-members".to_owned()]));
}

#[test]
fn unchanged_offset_is_stuck_only_after_some_time() {
    let (first, second) = (observation(0, Some(4), 0, 10, 10), observation(6_000, Some(4), 0, 12, 12));
    assert_eq!(diagnosis(&case(first.clone(), second)), ("stuck", vec!["!stuck".to_owned()]));
    assert_eq!(found(&case(first.clone(), first)), [""; 0]);
}

#[test]
fn frozen_member_without_earlier_lag_is_stuck_after_a_third_observation() {
    for committed in [Some(10), None] {
        let [first, second, third] = [(0, 10), (6_000, 15), (12_000, 20)]
            .map(|(at_ms, end)| observation(at_ms, committed, 0, end, end));
        assert!(needs_third_observation(&first, &second), "{committed:?}");
        let case = GroupEvidence { earlier: Some(first), ..case(second, third) };
        assert_eq!(diagnosis(&case).0, "stuck", "{committed:?}");
    }
    let (idle, busy) = (observation(0, Some(10), 0, 10, 10), observation(6_000, Some(15), 0, 15, 15));
    assert!(!needs_third_observation(&idle, &idle) && !needs_third_observation(&idle, &busy));
}

/// Returns three observations, 6 s apart, from pairs of committed offset and end.
fn watched(offsets: [(i64, i64); 3]) -> GroupEvidence {
    let [earlier, first, second] = [0, 1, 2].map(|index: usize| {
        let (committed, end) = offsets[index];
        observation(index as i64 * 6_000, Some(committed), 0, end, end)
    });
    assert!(needs_third_observation(&earlier, &first));
    GroupEvidence { earlier: Some(earlier), ..case(first, second) }
}

#[test]
fn progressing_group_with_growing_lag_is_slow() {
    let case = watched([(4, 10), (16, 70), (28, 130)]);
    assert_eq!(diagnosis(&case), ("slow", vec!["!slow".to_owned()]));
    let evidence = &findings(&case)[0].evidence;
    assert_eq!(evidence, &["t-0: reads 2/s, producers write 10/s, lag 6 -> 102"]);
}

#[test]
fn lag_that_grows_between_two_commits_is_not_slow() {
    assert_eq!(diagnosis(&watched([(0, 10), (50, 70), (100, 130)])), ("working", vec![]));
    let with_backlog = watched([(0, 9_010), (50, 9_070), (100, 9_130)]);
    assert_eq!(diagnosis(&with_backlog), ("working", vec!["behind".to_owned()]));
}

#[test]
fn transaction_marker_at_the_end_is_not_an_unread_record() {
    let mut case = case(observation(0, Some(9), 0, 10, 10), observation(6_000, Some(9), 0, 10, 10));
    case.only_markers.insert(topic_partition(0));
    assert_eq!(diagnosis(&case), ("working", vec![]));
    case.first.group.members.clear();
    case.second.group.members.clear();
    assert_eq!(diagnosis(&case).0, "empty");
}

#[test]
fn group_that_commits_without_members_is_not_dead() {
    let mut case = case(observation(0, Some(4), 0, 10, 10), observation(6_000, Some(12), 0, 15, 15));
    case.first.group.members.clear();
    case.second.group.members.clear();
    assert_eq!(diagnosis(&case), ("working", vec!["no-members".to_owned()]));
}

#[test]
fn stuck_classic_rebalance_does_not_blame_the_waiting_members() {
    let mut case = case(observation(0, Some(4), 0, 10, 10), observation(6_000, Some(4), 0, 10, 10));
    for seen in [&mut case.first, &mut case.second] {
        seen.group.state = "PreparingRebalance".to_owned();
    }
    assert_eq!(found(&case), ["!rebalancing"]);
    let evidence = &findings(&case)[0].evidence[0];
    assert!(evidence.starts_with("state PreparingRebalance for at least 6 s"), "{evidence}");
}

#[test]
fn verdict_is_unknown_if_partitions_are_hidden_or_unreadable() {
    let read = case(observation(0, Some(10), 0, 10, 10), observation(6_000, Some(10), 0, 10, 10));
    let hidden = GroupEvidence { hidden: Some("no right".to_owned()), ..read.clone() };
    assert_eq!(diagnosis(&hidden), ("unknown", vec!["hidden-topics".to_owned()]));
    let mut silent = read;
    silent.second.positions.get_mut(&topic_partition(0)).unwrap().log = LogRange::default();
    silent.unreadable.insert(topic_partition(0), "no answer".to_owned());
    assert_eq!(diagnosis(&silent), ("unknown", vec!["unreadable".to_owned()]));
}

#[test]
fn open_transaction_blocks_with_its_producer_as_evidence() {
    let mut case = case(observation(0, Some(7), 0, 7, 10), observation(6_000, Some(7), 0, 7, 12));
    let producer = ActiveProducer {
        id: 42,
        epoch: 3,
        last_sequence: None,
        last_timestamp_ms: None,
        coordinator_epoch: None,
        transaction_start: Some(Offset(7)),
    };
    case.open.insert(topic_partition(0), vec![producer]);
    assert_eq!(diagnosis(&case), ("blocked", vec!["!blocked".to_owned()]));
    let evidence = &findings(&case)[0].evidence;
    assert_eq!(evidence, &["t-0: last stable offset 7, end 12: producer 42 epoch 3 from offset 7"]);
}

#[test]
fn offsets_outside_the_log_are_out_of_range() {
    let expired = case(observation(0, Some(3), 5, 10, 10), observation(6_000, Some(3), 5, 10, 10));
    assert!(found(&expired).contains(&"!out-of-range".to_owned()));
    let cut = case(observation(0, Some(30), 5, 10, 10), observation(6_000, Some(30), 5, 10, 10));
    assert_eq!(found(&cut), ["!out-of-range"]);
}

#[test]
fn changed_epochs_and_members_are_a_rebalance() {
    let mut second = observation(6_000, Some(10), 0, 10, 10);
    let mut first = observation(0, Some(10), 0, 10, 10);
    (first.group.epoch, second.group.epoch) = (Some(4), Some(6));
    second.group.members[0].id = "b".to_owned();
    let case = case(first, second);
    assert_eq!(
        diagnosis(&case),
        ("rebalancing", vec!["!rebalancing".to_owned(), "!members-changed".to_owned()])
    );
}

#[test]
fn member_behind_the_group_epoch_twice_is_not_reconciling() {
    let mut first = observation(0, Some(10), 0, 10, 10);
    first.group.epoch = Some(5);
    first.group.members[0].epoch = Some(4);
    let mut second = GroupObservation { at_ms: 6_000, ..first.clone() };
    assert_eq!(found(&case(first.clone(), second.clone())), ["!reconciling"]);
    second.group.members[0].epoch = Some(5);
    assert_eq!(found(&case(first, second)), [""; 0]);
}

#[test]
fn blocked_rebalance_names_the_partitions_and_their_members() {
    let mut first = observation(0, Some(10), 0, 10, 10);
    first.group.epoch = Some(5);
    let late = GroupMember { epoch: Some(4), target: Some(vec![topic_partition(0)]), ..member("a", &[0, 1]) };
    let target = Some(vec![topic_partition(1), topic_partition(2), topic_partition(3)]);
    let waiting = GroupMember { epoch: Some(5), target, ..member("b", &[3]) };
    first.group.members = vec![late, waiting];
    let second = GroupObservation { at_ms: 6_000, ..first.clone() };
    let case = case(first, second);
    let found = findings(&case);
    let reconciling = found.iter().find(|finding| finding.id == "reconciling").unwrap();
    assert_eq!(
        reconciling.evidence,
        [
            "member a is at epoch 4, the group is at 5",
            "member b waits for t-2, which a member has yet to give up",
            "member b waits for t-1, which client-a still reads",
        ]
    );
}

#[test]
fn unassigned_partitions_and_idle_members_are_different_findings() {
    let mut case = case(observation(0, Some(10), 0, 10, 10), observation(6_000, Some(10), 0, 10, 10));
    case.subscribed.insert("t".to_owned(), vec![topic_partition(0), topic_partition(1)]);
    assert_eq!(diagnosis(&case), ("stuck", vec!["!unassigned".to_owned()]));
    case.subscribed.insert("t".to_owned(), vec![topic_partition(0)]);
    case.first.group.members.push(member("b", &[]));
    case.second.group.members.push(member("b", &[]));
    assert_eq!(diagnosis(&case), ("caught up", vec!["idle-members".to_owned()]));
}

#[test]
fn offline_and_uncommitted_partitions_are_reported() {
    let mut lost = observation(0, Some(4), 0, 10, 10);
    lost.positions.get_mut(&topic_partition(0)).unwrap().log = LogRange::default();
    assert_eq!(found(&case(lost.clone(), GroupObservation { at_ms: 6_000, ..lost })), ["!no-leader"]);
    let silent = case(observation(0, None, 0, 10, 10), observation(6_000, None, 0, 10, 10));
    assert_eq!(diagnosis(&silent), ("working", vec!["never-committed".to_owned()]));
}
