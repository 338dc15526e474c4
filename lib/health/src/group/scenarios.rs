//! Artificial observations for the tests of all rules, and the tests in which several rules meet.

use std::collections::BTreeMap;

use kr_kafka::quota::QuotaEntity;
use kr_wire::ids::{Offset, PartitionId};

use super::*;
use crate::CauseKind;
use kr_client::admin::{CommittedOffset, GroupType, LogRange, Position, RecordTime, TopicPartition};

pub(crate) fn topic_partition(partition: i32) -> TopicPartition {
    TopicPartition::new("t", PartitionId(partition))
}

pub(crate) fn member(id: &str, partitions: &[i32]) -> GroupMember {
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
pub(crate) fn observation(
    at_ms: i64,
    committed: Option<i64>,
    start: i64,
    stable: i64,
    end: i64,
) -> GroupObservation {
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

pub(crate) fn case(first: GroupObservation, second: GroupObservation) -> GroupEvidence {
    let subscribed = BTreeMap::from([("t".to_owned(), vec![topic_partition(0)])]);
    GroupEvidence { subscribed, ..GroupEvidence::of(first, second) }
}

/// Returns the state and the findings. Problems are marked with `!`.
pub(crate) fn diagnosis(case: &GroupEvidence) -> (&'static str, Vec<String>) {
    let found = case.findings();
    let name = |finding: &GroupFinding| {
        format!("{}{}", if finding.is_problem { "!" } else { "" }, finding.id.name())
    };
    (case.verdict(&found).name(), found.iter().map(name).collect())
}

pub(crate) fn found(case: &GroupEvidence) -> Vec<String> {
    diagnosis(case).1
}

/// Removes the members from all observations.
pub(crate) fn stop(case: &mut GroupEvidence) {
    case.first.group.members.clear();
    case.second.group.members.clear();
}

pub(crate) fn read_quota(client_id: &str, rate: f64) -> Quotas {
    let entity = QuotaEntity([("client-id".to_owned(), Some(client_id.to_owned()))].into());
    [(entity, [("consumer_byte_rate".to_owned(), rate)].into())].into()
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
pub(crate) fn watched(offsets: [(i64, i64); 3]) -> GroupEvidence {
    let [earlier, first, second] = [0, 1, 2].map(|index: usize| {
        let (committed, end) = offsets[index];
        observation(index as i64 * 6_000, Some(committed), 0, end, end)
    });
    assert!(needs_third_observation(&earlier, &first));
    GroupEvidence { earlier: Some(earlier), ..case(first, second) }
}

#[test]
fn transaction_marker_at_the_end_is_not_an_unread_record() {
    let mut case = case(observation(0, Some(9), 0, 10, 10), observation(6_000, Some(9), 0, 10, 10));
    case.second.times.partitions.entry(topic_partition(0)).or_default().set_next(NextRecord::Missing);
    assert_eq!(diagnosis(&case), ("caught up", vec![]));
    case.first.group.members.clear();
    case.second.group.members.clear();
    assert_eq!(diagnosis(&case).0, "empty");
}

#[test]
fn stuck_classic_rebalance_does_not_blame_the_waiting_members() {
    let mut case = case(observation(0, Some(4), 0, 10, 10), observation(6_000, Some(4), 0, 10, 10));
    for seen in [&mut case.first, &mut case.second] {
        seen.group.state = "PreparingRebalance".to_owned();
    }
    assert_eq!(found(&case), ["!rebalancing"]);
    let evidence = &case.findings()[0].evidence[0];
    assert!(evidence.starts_with("state PreparingRebalance for at least 6s"), "{evidence}");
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
    let reconciling = found.iter().find(|finding| finding.id == FindingId::Reconciling).unwrap();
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
fn offline_and_uncommitted_partitions_are_reported() {
    let mut lost = observation(0, Some(4), 0, 10, 10);
    lost.positions.get_mut(&topic_partition(0)).unwrap().log = LogRange::default();
    assert_eq!(found(&case(lost.clone(), GroupObservation { at_ms: 6_000, ..lost })), ["!no-leader"]);
    let silent = case(observation(0, None, 0, 10, 10), observation(6_000, None, 0, 10, 10));
    assert_eq!(diagnosis(&silent), ("working", vec!["never-committed".to_owned()]));
}

/// Group that is polled every 5 seconds, while 10 records a second arrive in each partition.
#[derive(Default)]
pub(crate) struct Watched {
    /// Id of the group; `g` if empty.
    pub id: String,
    pub history: GroupHistory,
    pub group_type: GroupType,
    /// True if the timestamps of records can be read.
    pub has_timestamps: bool,
}

impl Watched {
    /// Adds an observation. `committed` has, for each partition, the second up to which its records are committed.
    pub fn see(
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
        let id = if self.id.is_empty() { "g".to_owned() } else { self.id.clone() };
        let group = GroupDescription { id, state, group_type, members, ..GroupDescription::default() };
        let positions = (0..).zip(committed).map(position).collect();
        let mut seen = self.history.observe(at_ms, group, positions);
        for (times, committed) in seen.times.partitions.values_mut().zip(committed) {
            if self.has_timestamps && *committed < second {
                let (offset, timestamp_ms) = (Offset(committed * 10), Some(committed * 1_000));
                times.set_next(NextRecord::Found(RecordTime {
                    offset,
                    timestamp_ms,
                    fetched_bytes: 0,
                    bytes_per_offset: 100,
                }));
            }
        }
        let case = self.history.add(seen, &Default::default());
        self.history.summarize(&case);
        case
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
    assert_eq!([owner(&case, 0), owner(&case, 1)], ["a at least 30s", "b 20s"]);
    // The partition may have had other owners while nobody watched.
    assert_eq!(owner(&group.see(900, "Stable", both(), &[900, 900]), 1), "b at least 0s");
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
    assert_eq!(later.findings()[0].what, "1 partition: no progress for at least 2m30s");
    assert_eq!(
        finding.evidence,
        [
            "t-0: stays at 900 with 350 unread records, the oldest at least 25s old; read by client-a at /10.0.0.1"
        ]
    );
}

#[test]
fn streams_application_that_commits_every_30_seconds_has_no_problem() {
    let mut group = Watched { group_type: GroupType::Streams, ..Watched::default() };
    for second in (0..400).step_by(5) {
        let case = group.see(second, "Stable", vec![member("a", &[0])], &[second / 30 * 30]);
        assert!(!case.findings().iter().any(|finding| finding.is_problem), "{second}: {:?}", found(&case));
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
            "state PreparingRebalance for 10s: it waits for members to rejoin, probably for client-frozen at /10.0.0.1"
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
        finding.evidence[1].starts_with("the oldest unread records are in t-0, 33s older"),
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
    assert_eq!(evidence, ["state Reconciling", "the group epoch went from 5 to 6 within 6s"]);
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
    assert_eq!(behind, ["-, at least 0s", "3s, at least 5s", "6s, at least 10s", "-, at least 15s"]);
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
fn member_that_turns_to_its_next_partition_keeps_its_verdict() {
    let mut group = Watched::default();
    for (second, committed) in [(100, [10, 10]), (110, [12, 10]), (120, [14, 10]), (130, [14, 12])] {
        let verdict = diagnosis(&group.see(second, "Stable", vec![member("a", &[0, 1])], &committed)).0;
        assert_eq!(verdict, if second < 120 { "measuring" } else { "slow" }, "{second}");
    }
}

/// Watches a group with these members, one letter each, at this interval. Returns the last summary.
pub(crate) fn with_members(steps: &str, interval_s: i64, commits: bool) -> GroupSummary {
    let mut history = GroupHistory::default();
    let summaries = (0..).zip(steps.split(',')).map(|(step, ids)| {
        let mut seen =
            observation(step * interval_s * 1_000, Some(if commits { step } else { 0 }), 0, 99, 99);
        seen.group.members = ids.chars().map(|id| member(&id.to_string(), &[0])).collect();
        let seen = history.observe(seen.at_ms, seen.group, seen.positions);
        history.add(seen, &Default::default()).summary()
    });
    summaries.reduce(|_, newer| newer).unwrap()
}

/// Returns the problem of a group that has not committed for 6 seconds, and whose next record has this age.
pub(crate) fn problem_after(age_s: i64, change: fn(&mut GroupEvidence)) -> Option<(CauseKind, bool)> {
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
fn topic_that_no_member_reads_is_named_but_is_no_problem() {
    let mut seen = observation(0, Some(10), 0, 10, 10);
    let deleted = observation(0, Some(1), 5, 10, 10).positions.remove(&topic_partition(0)).unwrap();
    seen.positions.insert(TopicPartition::new("old", PartitionId(0)), deleted);
    let case = case(seen.clone(), GroupObservation::new(6_000, seen.group, seen.positions, None));
    assert_eq!((found(&case), case.summary().problem), (vec!["abandoned-topics".to_owned()], None));
    assert!(case.findings()[0].advice.ends_with("--topic old` abandons up to 5 unread records"));
}
