//! Tests of the findings with artificial observations.

use std::collections::BTreeMap;

use kr_wire::ids::{Offset, PartitionId};

use super::*;
use crate::CauseKind;
use kr_client::admin::{
    ActiveProducer, CommittedOffset, GroupType, LogRange, Position, RecordTime, TopicPartition,
};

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
        times: GroupTimes::default(),
    }
}

fn case(first: GroupObservation, second: GroupObservation) -> GroupEvidence {
    let subscribed = BTreeMap::from([("t".to_owned(), vec![topic_partition(0)])]);
    GroupEvidence { subscribed, ..GroupEvidence::of(first, second) }
}

/// Returns the state and the findings. Problems are marked with `!`.
fn diagnosis(case: &GroupEvidence) -> (&'static str, Vec<String>) {
    let found = case.findings();
    let name =
        |finding: &GroupFinding| format!("{}{}", if finding.is_problem { "!" } else { "" }, finding.id);
    (case.verdict(&found).name(), found.iter().map(name).collect())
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
    let evidence = &case.findings()[0].evidence;
    assert_eq!(
        evidence,
        &["t-0: reads 2/s, producers write 10/s, lag 6 -> 102; read by client-a at /10.0.0.1"]
    );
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
    case.second.times.partitions.entry(topic_partition(0)).or_default().set_next(NextRecord::Missing);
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
    let evidence = &case.findings()[0].evidence[0];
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
fn open_transaction_blocks_a_member_that_has_not_committed_yet() {
    let mut case = case(observation(6_000, None, 0, 0, 4), observation(12_000, None, 0, 0, 8));
    case.earlier = Some(observation(0, None, 0, 0, 1));
    let (verdict, findings) = diagnosis(&case);
    assert_eq!((verdict, findings[0].as_str()), ("blocked", "!blocked"));
    assert!(!findings.contains(&"!stuck".to_owned()), "{findings:?}");
}

#[test]
fn open_transaction_blocks_after_the_marker_of_an_earlier_one() {
    let mut case = case(observation(0, Some(6), 0, 7, 10), observation(6_000, Some(6), 0, 7, 12));
    assert_eq!(diagnosis(&case).0, "stuck");
    let record = kr_client::admin::RecordTime { offset: Offset(7), timestamp_ms: None, fetched_bytes: 0 };
    case.second.times.partitions.entry(topic_partition(0)).or_default().set_next(NextRecord::Found(record));
    assert_eq!(diagnosis(&case), ("blocked", vec!["!blocked".to_owned()]));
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
    let evidence = &case.findings()[0].evidence;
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
    let found = case.findings();
    let reconciling = found.iter().find(|finding| finding.id == "reconciling").unwrap();
    assert_eq!(
        reconciling.evidence,
        [
            "client-a at /10.0.0.1 is at epoch 4, the group is at 5",
            "client-b at /10.0.0.1 waits for t-2, which a member has yet to give up",
            "client-b at /10.0.0.1 waits for t-1, which client-a at /10.0.0.1 still holds",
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

/// Group that is polled every 5 seconds, while 10 records a second arrive in each partition.
#[derive(Default)]
struct Watched {
    history: GroupHistory,
    group_type: GroupType,
    /// True if the timestamps of records can be read.
    has_timestamps: bool,
}

impl Watched {
    /// Adds an observation. `committed` has, for each partition, the second up to which its records are committed.
    fn see(
        &mut self,
        second: i64,
        state: &str,
        members: Vec<GroupMember>,
        committed: &[i64],
    ) -> GroupEvidence {
        let at_ms = second * 1_000;
        let position = |(partition, committed): (i32, &i64)| {
            let mut seen = observation(at_ms, Some(committed * 10), 0, second * 10, second * 10);
            (topic_partition(partition), seen.positions.pop_first().unwrap().1)
        };
        let (state, group_type) = (state.to_owned(), self.group_type);
        let group = GroupDescription { state, group_type, members, ..GroupDescription::default() };
        let positions = (0..).zip(committed).map(position).collect();
        let mut seen = self.history.observe(at_ms, group, positions);
        for (times, committed) in seen.times.partitions.values_mut().zip(committed) {
            if self.has_timestamps && *committed < second {
                let (offset, timestamp_ms) = (Offset(committed * 10), Some(committed * 1_000));
                times.set_next(NextRecord::Found(RecordTime { offset, timestamp_ms, fetched_bytes: 0 }));
            }
        }
        self.history.add(seen)
    }
}

/// Returns the id of the first owner of a partition, and the time for which it has had it.
fn owner(case: &GroupEvidence, partition: i32) -> String {
    let owner = &case.second.times.partitions[&topic_partition(partition)].owners[0];
    format!("{} {}", owner.member, owner.since.describe(case.second.at_ms))
}

#[test]
fn time_of_an_owner_is_exact_only_if_the_assignment_was_observed() {
    let mut group = Watched::default();
    group.see(100, "Stable", vec![member("a", &[0, 1])], &[100, 100]);
    let during = group.see(105, "PreparingRebalance", vec![member("a", &[]), member("b", &[])], &[104, 104]);
    assert!(during.second.times.partitions[&topic_partition(1)].owners[0].is_former);
    let both = || vec![member("a", &[0]), member("b", &[1])];
    group.see(110, "Stable", both(), &[110, 110]);
    let case = group.see(130, "Stable", both(), &[130, 130]);
    assert_eq!([owner(&case, 0), owner(&case, 1)], ["a at least 30 s", "b 20 s"]);
    // The partition may have had other owners while nobody watched.
    assert_eq!(owner(&group.see(900, "Stable", both(), &[900, 900]), 1), "b at least 0 s");
}

#[test]
fn watched_group_is_stuck_only_after_it_was_compared() {
    let mut group = Watched::default();
    let verdicts = [100, 105, 110, 115, 120]
        .map(|second| diagnosis(&group.see(second, "Stable", vec![member("a", &[0])], &[90])).0);
    assert_eq!(verdicts, ["measuring", "measuring", "measuring", "measuring", "stuck"]);
    let finding = group.see(125, "Stable", vec![member("a", &[0])], &[90]).findings().remove(0);
    assert_eq!(finding.members, ["a"]);
    let [.., later] =
        [150, 200, 250].map(|second| group.see(second, "Stable", vec![member("a", &[0])], &[90]));
    assert_eq!(later.findings()[0].what, "1 partition: no progress for at least 2 min");
    assert_eq!(
        finding.evidence,
        [
            "t-0: stays at 900 with 350 unread records, the oldest at least 25 s old; read by client-a at /10.0.0.1"
        ]
    );
}

#[test]
fn group_that_commits_every_30_seconds_is_healthy_once_that_is_known() {
    for (group_type, known_from) in [(GroupType::Streams, 0), (GroupType::Classic, 60)] {
        let mut group = Watched { group_type, ..Watched::default() };
        for second in (0..400).step_by(5) {
            let case = group.see(second, "Stable", vec![member("a", &[0])], &[second / 30 * 30]);
            let has_problem = case.findings().iter().any(|finding| finding.is_problem);
            assert!(second < known_from || !has_problem, "{group_type:?} at {second}: {:?}", found(&case));
        }
    }
}

#[test]
fn classic_rebalance_suspects_the_member_that_stopped_committing_first() {
    for has_timestamps in [true, false] {
        let mut group = Watched { has_timestamps, ..Watched::default() };
        for second in (100..=130).step_by(5) {
            group.see(second, "Stable", vec![member("frozen", &[0]), member("well", &[1])], &[100, second]);
        }
        let waiting = || ["frozen", "new", "well"].map(|id| member(id, &[])).to_vec();
        assert_eq!(group.see(135, "PreparingRebalance", waiting(), &[100, 133]).stuck_rebalance(), None);
        let finding = group.see(145, "PreparingRebalance", waiting(), &[100, 133]).findings().remove(0);
        assert_eq!(
            (finding.what.as_str(), finding.members),
            ("the rebalance is stuck", vec!["frozen".to_owned()])
        );
        assert_eq!(
            finding.evidence[0],
            "state PreparingRebalance for 10 s: it waits for members to rejoin, probably for client-frozen at /10.0.0.1"
        );
    }
}

#[test]
fn classic_rebalance_does_not_suspect_a_member_that_only_has_a_backlog() {
    let mut group = Watched { has_timestamps: true, ..Watched::default() };
    for second in (100..=130).step_by(5) {
        group.see(second, "Stable", vec![member("late", &[0]), member("well", &[1])], &[second - 90, second]);
    }
    let waiting = || vec![member("late", &[]), member("well", &[])];
    group.see(135, "PreparingRebalance", waiting(), &[43, 133]);
    let stuck = group.see(145, "PreparingRebalance", waiting(), &[43, 133]).stuck_rebalance();
    assert_eq!(stuck.unwrap().waits_for, [""; 0]);
}

#[test]
fn classic_rebalance_without_assignments_names_the_partitions_that_stopped_first() {
    let mut group = Watched { has_timestamps: true, ..Watched::default() };
    let waiting = || vec![member("a", &[]), member("b", &[])];
    group.see(135, "PreparingRebalance", waiting(), &[100, 133]);
    let finding = group.see(145, "PreparingRebalance", waiting(), &[100, 133]).findings().remove(0);
    assert!(
        finding.evidence[1].starts_with("the oldest unread records are in t-0, 33 s older"),
        "{finding:?}"
    );
}

#[test]
fn rebalance_that_advances_names_its_state_once() {
    let mut first = observation(0, Some(10), 0, 10, 10);
    (first.group.state, first.group.epoch) = ("Reconciling".to_owned(), Some(5));
    first.group.members[0].epoch = Some(4);
    let mut group = GroupDescription { epoch: Some(6), ..first.group.clone() };
    group.members[0].epoch = Some(5);
    let second = GroupObservation::new(6_000, group, first.positions.clone(), Some(&first));
    let evidence = case(first, second).findings().remove(0).evidence;
    assert_eq!(evidence, ["state Reconciling", "the group epoch went from 5 to 6 within 6 s"]);
}

#[test]
fn stuck_share_partition_names_all_its_members() {
    let mut group = Watched { group_type: GroupType::Share, ..Watched::default() };
    let [.., case] = [100, 110, 120]
        .map(|second| group.see(second, "Stable", vec![member("a", &[0]), member("b", &[0])], &[90]));
    assert_eq!(case.findings()[0].members, ["a", "b"]);
}

#[test]
fn time_lag_is_estimated_without_reading_records_unless_the_backlog_is_old() {
    let mut group = Watched::default();
    let behind = [(100, 100), (105, 102), (110, 104), (115, 115)].map(|(second, committed)| {
        let case = group.see(second, "Stable", vec![member("a", &[0, 1])], &[committed, committed - 90]);
        let unread = case.second.times.partitions.values().map(|times| times.unread);
        let texts =
            unread.map(|unread| unread.map_or("-".to_owned(), |since| since.describe(second * 1_000 + 500)));
        texts.collect::<Vec<_>>().join(", ")
    });
    assert_eq!(behind, ["-, at least 0 s", "3 s, at least 5 s", "6 s, at least 5 s", "-, at least 5 s"]);
}

#[test]
fn member_that_works_on_one_partition_after_another_is_not_stuck() {
    let verdict = |committed: [i64; 3]| {
        let mut group = Watched::default();
        let see = |(second, moving)| group.see(second, "Stable", vec![member("a", &[0, 1])], &[moving, 10]);
        diagnosis(&[100, 110, 120].into_iter().zip(committed).map(see).collect::<Vec<_>>()[2]).0
    };
    assert_eq!(verdict([10, 15, 20]), "slow");
    assert_eq!(verdict([10, 50, 90]), "working");
    assert_eq!(verdict([100, 110, 120]), "stuck");
}

#[test]
fn group_that_commits_rarely_is_stuck_only_after_its_commit_was_due() {
    for (group_type, client_id, written_ms, verdict) in [
        (GroupType::Streams, "shop", -10_000, "working"),
        (GroupType::Streams, "shop", -40_000, "stuck"),
        (GroupType::Classic, "shop-StreamThread-1-consumer", -10_000, "working"),
        (GroupType::Classic, "connector-consumer-files-0", -50_000, "working"),
        (GroupType::Classic, "connector-consumer-files-0", -70_000, "stuck"),
        (GroupType::Classic, "shop", -10_000, "stuck"),
    ] {
        let mut case = case(observation(0, Some(4), 0, 10, 10), observation(6_000, Some(4), 0, 10, 10));
        case.second.group.group_type = group_type;
        case.second.group.members[0].client_id = client_id.to_owned();
        let unread = Some(Since { at_ms: written_ms, is_exact: true });
        case.second
            .times
            .partitions
            .insert(topic_partition(0), PartitionTimes { unread, ..Default::default() });
        assert_eq!(diagnosis(&case).0, verdict);
    }
}

#[test]
fn members_that_wait_for_a_classic_rebalance_are_not_slow() {
    let mut group = Watched::default();
    group.see(100, "Stable", vec![member("a", &[0])], &[100]);
    group.see(110, "PreparingRebalance", vec![member("a", &[0])], &[101]);
    assert_eq!(
        found(&group.see(120, "PreparingRebalance", vec![member("a", &[0])], &[101])),
        ["!rebalancing"]
    );
}

#[test]
fn member_that_turns_to_its_next_partition_keeps_its_verdict() {
    let mut group = Watched::default();
    for (second, committed) in [(100, [10, 10]), (110, [12, 10]), (120, [14, 10]), (130, [14, 12])] {
        let verdict = diagnosis(&group.see(second, "Stable", vec![member("a", &[0, 1])], &committed)).0;
        assert_eq!(verdict, if second < 120 { "measuring" } else { "slow" }, "{second}");
    }
}

/// Watches a group with these members, one letter each, at this interval. Returns the last summary.
fn with_members(steps: &str, interval_s: i64, commits: bool) -> GroupSummary {
    let mut history = GroupHistory::default();
    let summaries = (0..).zip(steps.split(',')).map(|(step, ids)| {
        let mut seen =
            observation(step * interval_s * 1_000, Some(if commits { step } else { 0 }), 0, 99, 99);
        seen.group.members = ids.chars().map(|id| member(&id.to_string(), &[0])).collect();
        let seen = history.observe(seen.at_ms, seen.group, seen.positions);
        history.add(seen).summary()
    });
    summaries.reduce(|_, newer| newer).unwrap()
}

#[test]
fn only_members_that_keep_being_replaced_make_a_loop() {
    for (what, steps, interval_s, commits, is_loop) in [
        ("crashes", "ha,hb,hc", 2, true, true),
        ("slow polls", "ha,h,hb,h,hc,h", 150, true, true),
        ("only member never commits", "a,,b,,c", 5, false, true),
        ("repaired", "ha,hb,hc,hc,hc,hc,hc", 10, true, false),
        ("deployment", "abc,bc,bcx,cx,cxy,xy,xyz", 2, true, false),
        ("deployment that starts new members first", "ab,abx,bx,bxy,xy", 2, true, false),
        ("deployment and rollback", "ab,bx,xy,yc,cd", 30, true, false),
        ("batch job", "ab,b,,cd,d,,ef,f", 2, true, false),
    ] {
        let problem = with_members(steps, interval_s, commits).problem;
        assert_eq!(
            problem.is_some_and(|problem| problem.kind == CauseKind::RebalanceLoop),
            is_loop,
            "{what}"
        );
    }
    let evidence = with_members("ha,hb,hc", 2, true).problem.unwrap().evidence;
    assert_eq!(evidence, ["client-b at /10.0.0.1 keeps leaving and joining: at least 2 times"]);
}

/// Returns the problem of a group that has not committed for 6 seconds, and whose next record has this age.
fn problem_after(age_s: i64, change: fn(&mut GroupEvidence)) -> Option<(CauseKind, bool)> {
    let mut case = case(observation(0, Some(4), 0, 10, 10), observation(6_000, Some(4), 0, 10, 10));
    let unread = Some(Since { at_ms: 6_000 - age_s * 1_000, is_exact: true });
    case.second
        .times
        .partitions
        .insert(topic_partition(0), PartitionTimes { unread, ..PartitionTimes::default() });
    change(&mut case);
    case.summary().problem.map(|problem| (problem.kind, problem.is_alarm))
}

#[test]
fn group_without_commits_is_an_alarm_only_if_its_habits_do_not_explain_it() {
    let (alarm, doubt) = (Some((CauseKind::StuckGroup, true)), Some((CauseKind::StuckGroup, false)));
    assert_eq!([problem_after(120, |_| ()), problem_after(119, |_| ())], [alarm, doubt]);
    assert_eq!(problem_after(400, |case| case.usual_wait_ms = 300_000), doubt);
    assert_eq!(problem_after(3_600, |case| case.second.group.group_type = GroupType::Streams), doubt);
}

#[test]
fn group_without_members_is_a_problem_only_while_records_arrive() {
    fn stop(case: &mut GroupEvidence) {
        case.first.group.members.clear();
        case.second.group.members.clear();
    }
    assert_eq!(problem_after(3_600, stop), None);
    let growing = problem_after(3_600, |case| {
        stop(case);
        case.second.times.written_ms = Some(0);
    });
    assert_eq!(growing, Some((CauseKind::StoppedGroup, true)));
}

#[test]
fn retention_is_a_problem_only_for_a_group_that_it_approaches() {
    fn keep_100_s(case: &mut GroupEvidence) {
        case.retention_ms.insert("t".to_owned(), 100_000);
    }
    assert_eq!(problem_after(80, keep_100_s), Some((CauseKind::ExpiringRecords, true)));
    assert_eq!(problem_after(79, keep_100_s), Some((CauseKind::StuckGroup, false)));
    let catching_up = problem_after(99, |case| {
        keep_100_s(case);
        case.first = observation(0, Some(0), 0, 10, 10);
    });
    assert_eq!(catching_up, None);
    let deleted_to = |start| {
        found(&case(observation(0, Some(50), 0, 99, 99), observation(6_000, Some(50), start, 99, 99)))
    };
    assert_eq!([deleted_to(30), deleted_to(5)], [vec!["!expiring", "!stuck"], vec!["!stuck"]]);
}

#[test]
fn topic_that_no_member_reads_is_named_but_is_no_problem() {
    let mut seen = observation(0, Some(10), 0, 10, 10);
    let deleted = observation(0, Some(1), 5, 10, 10).positions.remove(&topic_partition(0)).unwrap();
    seen.positions.insert(TopicPartition::new("old", PartitionId(0)), deleted);
    let case = case(seen.clone(), GroupObservation { at_ms: 6_000, ..seen });
    assert_eq!((found(&case), case.summary().problem), (vec!["abandoned-topics".to_owned()], None));
}

#[test]
fn group_that_has_read_past_an_open_transaction_is_not_blocked() {
    assert_eq!(
        found(&case(observation(0, Some(8), 0, 4, 10), observation(6_000, Some(10), 0, 4, 10))),
        [""; 0]
    );
}
