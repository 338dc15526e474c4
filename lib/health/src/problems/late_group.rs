//! A group is late while a record has waited longer than its limit.
//!
//! This is the only alarm about the delay of a group. It depends on no other finding: those only explain it.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_kafka::finding::Severity;
use kr_text::count::counted;
use kr_text::duration::{millis, show_duration};

use super::declaration::{GroupRule, Problem};
use crate::check_id::CheckId;
use crate::group::alarms::LateAlarm;
use crate::group::catch_up::{BacklogChange, NEW_LOW_WITHIN_MS};
use crate::group::finding::{note, problem};
use crate::group::progress::awaits_commit;
use crate::group::{
    COMMIT_INTERVAL_MS, FindingId, GroupEvidence, GroupFinding, GroupObservation, GroupProblem, Limit,
    MARKERS_MAX, NAMED_AFTER_MS, NextRecord, Since, rarely_committed_within_ms,
};
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule};
use crate::symptoms::groups::{LAG_DATA, problems};

pub(super) const PROBLEM: Problem =
    Problem::of_group(205, &[CHECK.id], GroupRule { findings: &[FindingId::Late], explanation: None, title });

pub(crate) const CHECK: Check = Check {
    id: CheckId::LateGroup,
    severity: Severity::Warning,
    title: "group is late",
    fix: "a record has waited longer than the group's limit; see `kr explain --group GROUP`",
    rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::LateGroup) },
};

/// Start of the ids that Kafka's console consumer makes up. People stop it when they have seen enough.
pub(super) const CONSOLE_CONSUMER: &str = "console-consumer-";

const FAILED_FETCH: &str = "the records after the committed offset could not be fetched";

fn title(name: &str, problem: &GroupProblem) -> String {
    match &problem.reason {
        Some(reason) => format!("{name} is late: {reason}"),
        None => format!("{name} is late"),
    }
}

/// Returns the alarm if the group is late, or was late and has not been seen to recover.
pub(crate) fn alarm(case: &GroupEvidence) -> Option<LateAlarm> {
    let seen = &case.second;
    let earlier = case.earlier_alarms.late.as_ref();
    let limit = limit(case)?;
    let was_late = earlier.iter().flat_map(|earlier| &earlier.partitions);

    let mut partitions: Vec<TopicPartition> = waiting_longer_than(case, limit.ms()).cloned().collect();
    partitions.extend(was_late.filter(|partition| is_wait_unknown(case, partition, limit)).cloned());
    if limit == Limit::WithMembers {
        let excused = excused_backlogs(case);
        partitions.retain(|partition| !excused.contains(partition) && !awaits_commit(seen, partition));
    }
    partitions.sort_by_cached_key(|partition| (Reverse(waited_ms(seen, partition)), partition.clone()));
    partitions.dedup();

    let raised_ms = earlier.map_or(seen.at_ms, |earlier| earlier.raised_ms);
    (!partitions.is_empty()).then_some(LateAlarm { limit, raised_ms, partitions })
}

/// Returns the partitions that catch up. Unless the group is late already, adds those that cannot be judged yet.
fn excused_backlogs(case: &GroupEvidence) -> BTreeSet<&TopicPartition> {
    let is_starting = case.second.times.membership.is_starting();
    let is_late = case.earlier_alarms.late.is_some();
    let excused = case
        .catch_up
        .iter()
        .filter(|(_, course)| course.is_catching_up() || (!is_late && (is_starting || course.is_unclear())));
    excused.map(|(partition, _)| partition).collect()
}

fn owner<'a>(seen: &'a GroupObservation, partition: &TopicPartition) -> Option<&'a str> {
    Some(&seen.times.partitions.get(partition)?.owners.first()?.member)
}

/// Returns the records that were written to a partition between two observations, and those that the group has read.
fn backlog_change(
    previous: &GroupObservation,
    seen: &GroupObservation,
    partition: &TopicPartition,
) -> BacklogChange {
    let mut change = BacklogChange { elapsed_ms: seen.at_ms - previous.at_ms, ..BacklogChange::default() };
    let (Some(before), Some(after)) = (previous.sample(partition), seen.sample(partition)) else {
        return change;
    };

    change.written = (after.end - before.end).max(0);
    // Retention lowers the lag as well, and so does a reset of a group without members.
    let has_members = !(previous.group.members.is_empty() && seen.group.members.is_empty());
    if has_members && previous.committed(partition) != seen.committed(partition) {
        change.read = change.written + before.lag - after.lag;
    }
    change
}

/// Returns the limit of a group, if it has one.
pub(crate) fn limit(case: &GroupEvidence) -> Option<Limit> {
    let seen = &case.second;
    if let Some(declared) = case.expectations.max_lag_of(&seen.group.id) {
        return Some(Limit::Declared(declared));
    }
    if seen.times.membership.has_stopped(seen.at_ms) && !seen.group.id.starts_with(CONSOLE_CONSUMER) {
        return Some(Limit::Stopped);
    }

    if let Some(earlier) = &case.earlier_alarms.late {
        // Members that return only to crash again do not bring back the longer limit.
        let has_resumed = earlier.partitions.iter().all(|partition| {
            let times = seen.times.partitions.get(partition);
            times.is_none_or(|times| times.committed_after_ms >= Some(earlier.raised_ms))
        });
        return Some(if has_resumed { Limit::WithMembers } else { earlier.limit });
    }

    // A group that has never committed may store its offsets elsewhere.
    (seen.has_recent_members() && (seen.has_offsets() || fails_before_first_commit(seen)))
        .then_some(Limit::WithMembers)
}

fn fails_before_first_commit(seen: &GroupObservation) -> bool {
    seen.times.churn.describe_loop(seen.at_ms).is_some() && !seen.has_offsets()
}

/// Returns the time since which the oldest unread record of a partition has waited, if it is known to have one.
pub(crate) fn waiting_since(seen: &GroupObservation, partition: &TopicPartition) -> Option<Since> {
    let times = seen.times.partitions.get(partition)?;
    // Each transaction ends with a marker, which many clients never commit.
    let may_be_marker = seen.lag(partition) == Some(1) && !matches!(times.next, Some(NextRecord::Found(_)));
    if may_be_marker || has_unverified_lag(seen, partition) {
        return None;
    }

    // Such a group has partitions only while it has members, so nobody sees their records arrive.
    let log = seen.log(partition);
    if seen.committed(partition).is_none() && log.start < log.end && fails_before_first_commit(seen) {
        return Some(Since { at_ms: seen.times.membership.first_ms()?, is_exact: false });
    }
    times.unread
}

/// Returns true if a small lag could not be fetched. It may consist only of markers and aborted records.
fn has_unverified_lag(seen: &GroupObservation, partition: &TopicPartition) -> bool {
    seen.times.partitions.get(partition).is_some_and(|times| times.has_failed_fetch)
        && seen.lag(partition).is_some_and(|lag| lag <= MARKERS_MAX)
}

fn waited_ms(seen: &GroupObservation, partition: &TopicPartition) -> Option<i64> {
    Some(seen.at_ms.saturating_sub(waiting_since(seen, partition)?.at_ms))
}

/// Returns the partitions whose wait has reached half of the group's limit.
pub(crate) fn near_limit(case: &GroupEvidence) -> impl Iterator<Item = &TopicPartition> {
    limit(case).into_iter().flat_map(|limit| waiting_longer_than(case, limit.ms() / 2))
}

fn waiting_longer_than(case: &GroupEvidence, limit_ms: i64) -> impl Iterator<Item = &TopicPartition> {
    // Only a declared limit covers the partitions that a group without members has never read.
    let is_declared = case.expectations.max_lag_of(&case.second.group.id).is_some();
    let uncovered = if is_declared { BTreeSet::new() } else { case.second.added_partitions() };
    case.read_partitions().filter(move |partition| {
        waited_ms(&case.second, partition) > Some(limit_ms)
            && !uncovered.contains(partition)
            && !case.expectations.ignores_topic(&partition.topic)
    })
}

/// Returns true if the data of a partition cannot show that it is within the limit.
fn is_wait_unknown(case: &GroupEvidence, partition: &TopicPartition, limit: Limit) -> bool {
    let seen = &case.second;
    if !seen.positions.contains_key(partition) {
        return fails_before_first_commit(seen);
    }
    if !case.should_read(&partition.topic) {
        return false;
    }

    let is_lower_bound = waiting_since(seen, partition).is_some_and(|since| !since.is_exact);
    let is_unmeasured = is_lower_bound || has_unverified_lag(seen, partition);
    let is_new = seen.arrived_after_ms(partition).is_some_and(|after_ms| seen.at_ms - after_ms <= limit.ms());
    seen.log(partition).end.is_none() || (is_unmeasured && !is_new)
}

impl GroupEvidence {
    /// Returns a sentence if the group has a limit, and a failed request leaves open whether it is late.
    pub(crate) fn unknown_lateness(&self) -> Option<String> {
        let seen = &self.second;
        let limit = limit(self)?;
        if self.expectations.ignores_group(&seen.group.id) {
            return None;
        }

        let mut committed = self.read_partitions().filter(|partition| seen.committed(partition).is_some());
        committed.find_map(|partition| {
            let why = match self.unreadable.get(partition) {
                Some(why) => why.as_str(),
                None if has_unverified_lag(seen, partition) && is_wait_unknown(self, partition, limit) => {
                    FAILED_FETCH
                }
                None => return None,
            };
            Some(format!("cannot tell whether group {} is late in {partition}: {why}", seen.group.id))
        })
    }

    /// Returns true if the group has a backlog, and only more observations can show whether it catches up.
    pub fn may_yet_catch_up(&self) -> bool {
        self.catch_up.values().any(|course| course.is_unclear() || self.second.times.membership.is_starting())
    }

    /// Returns true if the group catches up in some partition, and is late in none.
    pub(crate) fn is_catching_up(&self) -> bool {
        self.catch_up.values().any(|course| course.is_catching_up()) && alarm(self).is_none()
    }

    /// Adds the change of each backlog since the `previous` observation, which is needed only if there is a backlog.
    pub fn follow_backlog(&mut self, previous: impl FnOnce(&Self) -> GroupObservation) {
        let courses = std::mem::take(&mut self.catch_up);
        let seen = &self.second;
        let late: BTreeSet<_> = self.earlier_alarms.late.iter().flat_map(|late| &late.partitions).collect();

        // A backlog is followed early enough for its course to be known when it reaches the limit.
        let delayed = waiting_longer_than(self, Limit::WithMembers.ms() - NEW_LOW_WITHIN_MS);
        let unreadable = courses.keys().filter(|partition| {
            seen.positions.get(*partition).is_some_and(|position| position.log.end.is_none())
        });
        let followed: BTreeSet<_> = delayed.chain(unreadable).chain(late.iter().copied()).cloned().collect();
        if followed.is_empty() || limit(self) != Some(Limit::WithMembers) || !seen.has_offsets() {
            return;
        }

        let previous = previous(self);
        // The commits in a partition without a backlog would look like progress.
        let has_backlog = |partition: &&TopicPartition| {
            followed.contains(*partition)
                || courses.contains_key(*partition)
                || seen.unread_age_ms(partition) >= Some(NAMED_AFTER_MS)
        };
        let mut totals: BTreeMap<&str, BacklogChange> = BTreeMap::new();
        for partition in seen.positions.keys().filter(has_backlog) {
            let Some(owner) = owner(seen, partition) else { continue };
            let change = backlog_change(&previous, seen, partition);
            let total = totals.entry(owner).or_default();
            total.written = total.written.saturating_add(change.written);
            total.read = total.read.saturating_add(change.read);
        }

        let commit_interval_ms = rarely_committed_within_ms(&seen.group).unwrap_or(COMMIT_INTERVAL_MS);
        for partition in followed {
            let is_late = late.contains(&partition);
            let own =
                BacklogChange { commit_interval_ms, is_late, ..backlog_change(&previous, seen, &partition) };
            // A partition that cannot be read does not wait for its turn.
            let owner = owner(seen, &partition).filter(|_| seen.log(&partition).end.is_some());
            let total = owner.and_then(|owner| totals.get(owner)).unwrap_or(&own);

            let mut course = courses.get(&partition).copied().unwrap_or_default();
            course.add(own, BacklogChange { written: total.written, read: total.read, ..own });
            self.catch_up.insert(partition, course);
        }
    }

    /// Judges each backlog by the observations so far. A command calls this after it has read the first unread records.
    pub fn conclude_backlog(&mut self) {
        let followed = std::mem::take(&mut self.catch_up);
        // If timestamps are out of order, only the records show a backlog.
        self.follow_backlog(|case| case.oldest().clone());
        self.catch_up.extend(followed);
        for course in self.catch_up.values_mut() {
            course.conclude();
        }
    }
}

/// Describes the alarm.
pub(crate) fn finding(case: &GroupEvidence, alarm: &LateAlarm) -> Option<GroupFinding> {
    let limit = show_duration(millis(alarm.limit.ms()));
    let limit = match alarm.limit {
        Limit::Declared(_) => format!("the context allows {limit}"),
        Limit::WithMembers => format!("the limit is {limit} for a group that is not seen to catch up"),
        Limit::Stopped => format!("the limit is {limit} for a group that has lost its members"),
    };

    let mut evidence: Vec<String> =
        alarm.partitions.iter().map(|partition| describe_wait(&case.second, partition)).collect();
    evidence.insert(1, limit);

    let mut topics = alarm.partitions.iter().map(|partition| &partition.topic);
    let dropped = topics.find(|topic| case.second.times.abandoned.contains(*topic));
    let reason = dropped.map(|topic| format!("it no longer reads {topic}"));
    let advice = match dropped {
        Some(topic) => format!(
            "subscribe its consumers to {topic} again, unless it was dropped on purpose; see `kr explain {}`",
            kr_text::shell::option("--group", &case.second.group.id)
        ),
        None => format!("see `kr group lag {}`", case.operand_with("--time")),
    };
    let found = problem(FindingId::Late, "a record has waited longer than the limit", evidence, advice)?;
    Some(GroupFinding { is_alarm: true, reason, ..found })
}

pub(crate) fn describe_wait(seen: &GroupObservation, partition: &TopicPartition) -> String {
    let Some(since) = waiting_since(seen, partition) else {
        return format!("{partition}: was over the limit, and cannot be measured now");
    };
    let source = match seen.arrived_after_ms(partition) {
        Some(_) => " since kr saw it arrive",
        None if seen.is_dated_by_timestamp(partition) => ", according to its timestamp",
        None => "",
    };
    format!("{partition}: a record has waited for {}{source}", since.describe(seen.at_ms))
}

/// Notes the partitions that would make the group late if it did not catch up in them.
pub(crate) fn catching_up(case: &GroupEvidence) -> Option<GroupFinding> {
    let evidence: Vec<String> = waiting_longer_than(case, Limit::WithMembers.ms())
        .filter(|partition| case.catch_up.get(*partition).is_some_and(|course| course.is_catching_up()))
        .map(|partition| describe_wait(&case.second, partition))
        .collect();
    note(
        FindingId::CatchingUp,
        format!("the group catches up in {}", counted(evidence.len(), "partition")),
        evidence,
        format!("follow its progress with `kr group lag {}`", case.operand_with("--time")),
    )
}

/// Notes the partitions whose lag could not be read, and may contain no record.
pub(crate) fn unknown_wait(case: &GroupEvidence) -> Option<GroupFinding> {
    let unverified = case.read_partitions().filter(|partition| has_unverified_lag(&case.second, partition));
    let failed_fetch = note(
        FindingId::UnknownWait,
        "the lag may consist of transaction markers and aborted records",
        unverified.map(|partition| format!("{partition}: {FAILED_FETCH}")).collect(),
        "if the broker is slow, allow more time with --timeout",
    );
    failed_fetch.or_else(|| denied_single_offset(&case.second))
}

/// Notes the partitions in which the user may not read the only offset after the commit.
fn denied_single_offset(seen: &GroupObservation) -> Option<GroupFinding> {
    let denied = seen.times.partitions.iter().filter_map(|(partition, times)| match &times.next {
        Some(NextRecord::Denied { reason, .. }) if seen.lag(partition) == Some(1) => {
            Some(format!("{partition}: {reason}"))
        }
        _ => None,
    });
    note(
        FindingId::UnknownWait,
        "a lag of 1 may be a record or a transaction marker",
        denied.collect(),
        "it can make the group late only if this user has Read on the topic",
    )
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::Duration;

    use kr_client::admin::{GroupMember, GroupType};

    use super::*;
    use crate::group::scenarios::*;

    const LATE: Option<(CauseKind, bool)> = Some((CauseKind::LateGroup, true));

    #[test]
    fn group_with_members_is_late_after_twelve_minutes_whatever_its_client() {
        assert_eq!(problem_after(720, |_| ()), Some((CauseKind::StuckGroup, false)));
        assert_eq!(problem_after(721, |_| ()), LATE);
        assert_eq!(problem_after(721, |case| case.second.group.group_type = GroupType::Streams), LATE);
    }

    #[test]
    fn group_without_members_is_late_only_with_a_declared_limit() {
        fn declared(case: &mut GroupEvidence) {
            stop(case);
            Arc::make_mut(&mut case.expectations).max_lag.insert("*".to_owned(), Duration::from_secs(60));
        }

        let note = Some((CauseKind::StoppedGroup, false));
        assert_eq!([problem_after(86_400, stop), problem_after(60, declared)], [note, note]);
        assert_eq!(problem_after(61, declared), LATE);
    }

    #[test]
    fn loss_in_an_ignored_topic_does_not_hide_the_wait_in_another() {
        fn add_loss(case: &mut GroupEvidence) {
            let (partition, overtaken) = observation(0, Some(1), 5, 10, 10).positions.pop_first().unwrap();
            case.second.positions.insert(TopicPartition::new("tmp", partition.partition), overtaken);
            case.second.group.members[0].topics.as_mut().unwrap().push("tmp".to_owned());
        }
        let ignoring = problem_after(60, |case| {
            add_loss(case);
            Arc::make_mut(&mut case.expectations).ignored_topics.push("tmp".to_owned());
        });

        assert_eq!(problem_after(60, add_loss), Some((CauseKind::LostRecords, true)));
        assert_eq!(ignoring, Some((CauseKind::StuckGroup, false)));
    }

    /// Watches a group for an hour, in which it keeps up while it `runs`. Returns the first second with an alarm.
    fn first_alarm(id: &str, runs: fn(i64) -> bool) -> Option<i64> {
        let mut group = Watched { id: id.to_owned(), has_timestamps: true, ..Watched::default() };
        let mut committed = 0;
        (0..3_600).step_by(5).find(|&second| {
            let case = if runs(second) {
                committed = second;
                group.see(second, "Stable", vec![member("a", &[0])], &[committed])
            } else {
                group.see(second, "Empty", Vec::new(), &[committed])
            };
            case.summary().has_alarm()
        })
    }

    #[test]
    fn losing_the_members_is_an_alarm_only_after_a_run_of_twelve_minutes() {
        assert_eq!(first_alarm("shop", |second| second <= 720), Some(845));
        assert_eq!(first_alarm("short", |second| second < 720), None);
        assert_eq!(first_alarm("console-consumer-4711", |second| second <= 720), None);
        assert_eq!(first_alarm("batch", |second| second % 300 < 30), None);
    }

    #[test]
    fn skipping_records_of_a_stopped_group_is_no_recovery() {
        let mut group = Watched { has_timestamps: true, ..Watched::default() };
        for second in (9_000..9_060).step_by(5) {
            group.see(second, "Stable", vec![member("a", &[0])], &[10]);
        }

        let are_late = [(9_060, 10), (9_065, 5_000), (9_070, 9_000)].map(|(second, committed)| {
            group.see(second, "Empty", Vec::new(), &[committed]).summary().is_late()
        });
        assert_eq!(are_late, [true, true, false]);
    }

    #[test]
    fn single_offset_that_may_not_be_read_is_an_unknown_wait() {
        for (committed, is_unknown) in [(9, true), (8, false)] {
            let mut seen = observation(0, Some(committed), 0, 10, 10);
            let denied = NextRecord::Denied { at_ms: 0, reason: "no right".to_owned() };
            seen.times.partitions.entry(topic_partition(0)).or_default().set_next(denied);
            assert_eq!(unknown_wait(&case(seen.clone(), seen)).is_some(), is_unknown);
        }
    }

    #[test]
    fn consumers_that_keep_crashing_before_their_first_commit_are_late() {
        let mut history = crate::GroupHistory::default();
        for second in (0..900).step_by(5) {
            let mut now = observation(second * 1_000, None, 0, 10, 10);
            now.group.members[0].id = second.to_string();
            if second % 15 != 0 {
                now.group.members.clear();
                now.positions.clear();
            }

            let seen = history.observe(now.at_ms, now.group, now.positions);
            let case = history.add(seen, &Arc::default());
            assert_eq!(history.summarize(&case).is_late(), second >= 735, "{second}");
        }
    }

    #[test]
    fn dropped_topic_counts_only_with_a_declared_limit_and_unless_it_is_ignored() {
        fn dropped(case: &mut GroupEvidence) {
            case.second.times.abandoned.insert("t".into());
            case.second.group.members[0].assignment = Some(Vec::new());
            case.subscribed.clear();
        }
        fn declared(case: &mut GroupEvidence) {
            dropped(case);
            Arc::make_mut(&mut case.expectations).max_lag.insert("g".to_owned(), Duration::from_secs(60));
        }
        fn ignored(case: &mut GroupEvidence) {
            declared(case);
            Arc::make_mut(&mut case.expectations).ignored_topics.push("t".to_owned());
        }

        assert_eq!(problem_after(61, declared), LATE);
        assert_eq!(
            [problem_after(60, declared), problem_after(900, dropped), problem_after(900, ignored)],
            [None; 3]
        );
    }

    /// Watches two old backlogs, of which `read` gives the progress. Returns the first second with an alarm.
    fn first_alarm_of_backlogs(members: &[GroupMember], read: fn(i64) -> [i64; 2]) -> Option<i64> {
        let mut group = Watched { has_timestamps: true, ..Watched::default() };
        (0..600).step_by(5).find(|&second| {
            group.see(9_000 + second, "Stable", members.to_vec(), &read(second)).summary().is_late()
        })
    }

    #[test]
    fn stuck_partition_is_late_unless_the_total_lag_of_its_owner_falls() {
        let read = |second| [second * 9, 0];
        let both = [member("a", &[0, 1])];
        assert_eq!(first_alarm_of_backlogs(&both, read), None);
        assert_eq!(
            first_alarm_of_backlogs(&both, |second| [(second * 45).min(9_000 + second), 0]),
            Some(320)
        );
        assert_eq!(first_alarm_of_backlogs(&both, |second| [second * 3 / 2, 0]), Some(25), "the total grows");
        assert_eq!(first_alarm_of_backlogs(&[member("a", &[0]), member("b", &[1])], read), Some(10));
    }

    #[test]
    fn member_that_drains_its_partitions_in_turns_is_not_late() {
        let read = |second: i64| {
            let in_first = second / 120 * 60 + (second % 120).min(60);
            [in_first * 9, (second - in_first) * 9]
        };
        assert_eq!(first_alarm_of_backlogs(&[member("a", &[0, 1])], read), None);
    }

    #[test]
    fn backlog_is_late_unless_it_falls() {
        for (speed, is_late) in [(0, true), (1, true), (2, false)] {
            let mut group = Watched { has_timestamps: true, ..Watched::default() };
            for second in (0..600).step_by(5) {
                let case = group.see(9_000 + second, "Stable", vec![member("a", &[0])], &[second * speed]);
                if second >= 30 || !is_late {
                    assert_eq!(case.summary().is_late(), is_late, "speed {speed} at {second}");
                }
            }
        }
    }

    /// Watches a job without members that keeps up in partition `read` of a topic. `ends` has the end of each partition at
    /// a second. Returns the first second with an alarm.
    fn first_alarm_of_job(limit_of: &str, read: i32, ends: fn(i64) -> Vec<i64>) -> Option<i64> {
        let max_lag = [(limit_of.to_owned(), Duration::from_secs(60))].into();
        let expectations = Arc::new(crate::Expectations { max_lag, ..Default::default() });
        let mut history = crate::GroupHistory::default();
        (0..900).step_by(5).find(|&second| {
            let mut now = observation(second * 1_000, None, 0, 0, 0);
            now.group.members.clear();
            for (id, end) in (0..).zip(ends(second)) {
                let position = observation(0, (id == read).then_some(end), 0, end, end).positions.pop_first();
                now.positions.insert(topic_partition(id), position.unwrap().1);
            }

            let seen = history.observe(now.at_ms, now.group, now.positions);
            let case = history.add(seen, &expectations);
            history.summarize(&case).is_late()
        })
    }

    #[test]
    fn declared_limit_covers_new_records_in_the_added_partitions_of_a_job() {
        let burst = |second| if second < 100 { vec![second] } else { vec![second, 3] };
        assert_eq!(first_alarm_of_job("g", 0, burst), Some(160));
        assert_eq!(first_alarm_of_job("g", 0, |second| vec![second, 9 + second]), Some(65), "added earlier");

        assert_eq!(first_alarm_of_job("other", 0, burst), None, "no limit");
        assert_eq!(first_alarm_of_job("g", 0, |second| vec![second, 0]), None, "empty");
        assert_eq!(first_alarm_of_job("g", 0, |second| vec![second, 9]), None, "started at the end");
        assert_eq!(first_alarm_of_job("g", 1, |second| vec![second; 3]), None, "reads one on purpose");
    }
}
