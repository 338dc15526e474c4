//! Adds the changes that the coordinator has stored to what observations show of a group. Pure.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_wire::ids::Offset;

use super::activity::{Activity, CommitPace};
use super::progress::stands_still;
use super::restarts::{self, Restarts};
use super::{GroupEvidence, GroupObservation, NAMED_AFTER_MS, Since, quota};

/// Time over which the speed of reading is measured, if the commits reach back so far. Throttled members read in bursts.
const SPEED_OVER_MS: i64 = 60_000;

/// Wait from which the past of a group is worth reading, unless the group is stable.
const UNSETTLED_WAIT_MS: i64 = 15_000;

/// Time of a commit, and its offset.
type Commit = (i64, Offset);

/// Record of `__consumer_offsets` about a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GroupChange {
    /// A rebalance of a classic group has ended with these members.
    Members(BTreeSet<String>),
    /// A member of another type of group has joined.
    Joined(String),
    /// It has left.
    Left(String),
    /// The group has committed an offset, which may be the same as before.
    Committed(TopicPartition, Offset),
    /// The group was deleted, or converted to another protocol.
    Deleted,
}

/// Changes of a group that its coordinator has stored. They show restarts that no observation has caught.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupPast {
    /// Time from which the changes were read, in milliseconds since 1970. Compaction may have removed old ones.
    pub since_ms: i64,
    /// Changes with their times, the oldest first.
    pub changes: Vec<(i64, GroupChange)>,
}

impl GroupPast {
    /// Time that covers the slowest crash loop.
    pub const SPAN_MS: i64 = restarts::SPAN_MS;

    /// Adds the newest change. A group that takes the id of a deleted one has nothing of its past.
    pub fn add(&mut self, at_ms: i64, change: GroupChange) {
        if change == GroupChange::Deleted {
            self.changes.clear();
            self.since_ms = at_ms;
        } else {
            self.changes.push((at_ms, change));
        }
    }

    /// Returns the restarts up to an observation.
    fn restarts(&self, seen: &GroupObservation) -> Option<Restarts> {
        let mut restarts = Restarts::default();
        let mut members: Option<BTreeSet<&str>> = None;
        for (at_ms, change) in &self.changes {
            let mut before = members.clone().unwrap_or_default();
            let mut after = before.clone();
            match change {
                GroupChange::Committed(..) | GroupChange::Deleted => continue,
                GroupChange::Joined(id) => after.extend([id.as_str()]),
                GroupChange::Left(id) => {
                    before.insert(id);
                    after.remove(id.as_str());
                }
                GroupChange::Members(ids) => {
                    after = ids.iter().map(String::as_str).collect();
                    if members.is_none() {
                        // They may have joined long ago.
                        before.clone_from(&after);
                    } else if before.is_empty() && after.is_empty() {
                        // A member has come and gone within one rebalance, so its id was never stored.
                        before.insert("");
                        restarts.observe(*at_ms, &after, &before);
                    }
                }
            }
            restarts.observe(*at_ms, &before, &after);
            members = Some(after);
        }

        restarts.observe(seen.at_ms, &members?, &seen.member_ids());
        Some(restarts)
    }

    /// Returns the partitions whose first two commits are equal. The first may repeat one that was not read.
    fn partitions_that_begin_with_repeat(&self) -> BTreeSet<&TopicPartition> {
        let mut first_two: BTreeMap<&TopicPartition, (Offset, Option<Offset>)> = BTreeMap::new();
        for (_, change) in &self.changes {
            if let GroupChange::Committed(partition, offset) = change {
                let add = |(_, second): &mut (_, Option<Offset>)| _ = second.get_or_insert(*offset);
                first_two.entry(partition).and_modify(add).or_insert((*offset, None));
            }
        }
        first_two
            .into_iter()
            .filter(|(_, (first, second))| Some(*first) == *second)
            .map(|(name, _)| name)
            .collect()
    }

    /// Returns the commits that changed the offset of each partition with their times, and the activity of the whole group.
    fn commits(&self) -> (BTreeMap<&TopicPartition, Vec<Commit>>, Activity) {
        let mut by_partition: BTreeMap<_, Vec<Commit>> = BTreeMap::new();
        let begin_with_repeat = self.partitions_that_begin_with_repeat();
        let mut activity = Activity::default();
        activity.last.commit = (self.since_ms > 0).then_some(Since { at_ms: self.since_ms, is_exact: false });
        for (at_ms, change) in &self.changes {
            match change {
                GroupChange::Committed(partition, offset) => {
                    let commits = by_partition.entry(partition).or_default();
                    let before = commits.last().map(|(_, before)| *before);
                    if before == Some(*offset) {
                        continue;
                    }

                    commits.push((*at_ms, *offset));
                    if before.is_none() && begin_with_repeat.contains(partition) {
                        let since = Since { at_ms: *at_ms, is_exact: false };
                        activity.last.commit =
                            activity.last.commit.filter(|known| known.is_exact).or(Some(since));
                    } else {
                        let records = before.map_or(0, |before| offset.0.saturating_sub(before.0).max(0));
                        activity.note_commit(*at_ms, records);
                    }
                }
                GroupChange::Members(ids) => activity.last.left_ms = ids.is_empty().then_some(*at_ms),
                GroupChange::Left(_) => activity.last.left_ms = Some(*at_ms),
                GroupChange::Joined(_) | GroupChange::Deleted => activity.last.left_ms = None,
            }
        }
        (by_partition, activity)
    }
}

/// Returns the pace of the commits of a partition, which are in chronological order.
fn pace_of(commits: &[Commit], now_ms: i64) -> CommitPace {
    let mut pace = CommitPace::default();
    commits.iter().for_each(|(at_ms, _)| pace.note(*at_ms));
    let earlier = commits.split_last().map_or(&[][..], |(_, earlier)| earlier);
    pace.base =
        earlier.iter().rfind(|(at_ms, _)| now_ms - at_ms >= SPEED_OVER_MS).or(earlier.first()).copied();
    pace
}

impl GroupEvidence {
    /// Returns true if records wait in a partition that stands still, or under a quota.
    pub fn needs_past(&self) -> bool {
        let seen = &self.second;
        let wait_ms = if seen.is_settled() { NAMED_AFTER_MS } else { UNSETTLED_WAIT_MS };
        let has_waited = |partition| seen.unread_age_ms(partition) >= Some(wait_ms);
        self.read_partitions().any(|partition| has_waited(partition) && stands_still(self, partition))
            || quota::may_apply(self)
    }

    /// Adds what the coordinator has stored.
    pub fn add_past(&mut self, past: &GroupPast) {
        let seen = &mut self.second;
        let (commits, activity) = past.commits();
        seen.times.activity.merge(activity);
        if !seen.group.members.is_empty() {
            seen.times.activity.last.left_ms = None;
        }

        let restarts = past.restarts(seen).filter(|restarts| restarts.start_ms(seen.at_ms).is_some());
        for (partition, times) in &mut seen.times.partitions {
            let current = seen.positions.get(partition).and_then(|position| position.offset());
            let commits = commits.get(partition).map_or(&[][..], Vec::as_slice);
            // The group may have committed again since the observation.
            let known =
                commits.iter().rposition(|(_, offset)| Some(*offset) == current).map_or(0, |last| last + 1);
            let stored = pace_of(&commits[..known], seen.at_ms);
            if stored.interval_ms().is_some() || times.pace.interval_ms().is_none() && known > 0 {
                times.pace = stored;
            }

            let unchanged_since_ms = match commits.last() {
                None => past.since_ms.max(seen.at_ms - GroupPast::SPAN_MS),
                Some((at_ms, offset)) if Some(*offset) == current => *at_ms,
                Some(_) => continue,
            };
            if restarts.is_some() && !times.committed.is_exact {
                times.committed.at_ms = times.committed.at_ms.min(unchanged_since_ms);
            }
        }
        if let Some(restarts) = restarts {
            seen.times.restarts = restarts;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::group::scenarios::*;

    const NOW_MS: i64 = 1_000_000;

    /// Returns a group without members, at offset 4, whose next record has waited for this time.
    fn stopped(waited_ms: i64) -> GroupEvidence {
        let mut now = observation(NOW_MS, Some(4), 0, 10, 10);
        now.group.members.clear();
        now.group.state = "Empty".to_owned();
        let mut seen = GroupObservation::new(NOW_MS, now.group, now.positions, None);
        seen.times.partitions.entry(topic_partition(0)).or_default().unread =
            Some(Since { at_ms: NOW_MS - waited_ms, is_exact: true });
        case(seen.clone(), seen)
    }

    /// Returns changes that are five seconds apart and end now: `ab` are members, `+a` joins, `-a` leaves, `4` is a commit.
    fn past(steps: &str) -> GroupPast {
        let change = |step: &str| match (step.split_at_checked(1), step.parse()) {
            (Some(("+", id)), _) => GroupChange::Joined(id.to_owned()),
            (Some(("-", id)), _) => GroupChange::Left(id.to_owned()),
            (_, Ok(offset)) => GroupChange::Committed(topic_partition(0), Offset(offset)),
            _ => GroupChange::Members(step.chars().map(String::from).collect()),
        };
        let times = (0..).map(|age| NOW_MS - age * 5_000);
        let mut changes = Vec::from_iter(times.zip(steps.rsplit(',').map(change)));
        changes.reverse();
        GroupPast { since_ms: 0, changes }
    }

    #[test]
    fn stored_changes_show_a_crash_loop_to_a_single_observation() {
        for (what, steps, is_restarting) in [
            ("closes", "a,,b,,c,", true),
            ("is killed", "a,b,c,", true),
            ("closes during its first rebalance", ",,,", true),
            ("new protocol", "-a,+b,-b,+c,-c", true),
            ("commits the same offset again", "a,4,,b,4,,c,4,", true),
            ("job that works off a backlog", "a,2,,b,3,,c,4,", false),
            ("one rolling restart", "ab,b,bx,x,xy,", false),
            ("scales", "+a,+b,+c,-a,-c,-b", false),
            ("ran once", ",a,", false),
        ] {
            let mut case = stopped(300_000);
            case.add_past(&past(steps));
            assert_eq!(
                found(&case),
                [if is_restarting { "!rebalance-loop" } else { "!no-members" }],
                "{what}"
            );
        }
    }

    #[test]
    fn stored_changes_alone_raise_no_alarm_because_records_may_have_old_event_times() {
        let mut case = stopped(900_000);
        case.add_past(&past("a,,b,,c,"));
        assert!(case.restarts_without_commit() && !case.summary().has_alarm());
    }

    #[test]
    fn stored_changes_say_when_and_how_a_group_was_last_active() {
        for (steps, phrase) in [
            ("a,3,4,,", "its last member left 0s ago"),
            ("+a,4,-a,4,4", "its last member left 10s ago"),
            ("a,,3,4,4", "it committed 5s ago, without members"),
            ("3,4,4,4", "its last commit was 10s ago"),
            ("4,4,4", "it has not committed for at least 10s"),
        ] {
            let mut case = stopped(300_000);
            case.add_past(&past(steps));
            assert_eq!(case.summary().last.describe_absence(NOW_MS).unwrap(), phrase);
        }

        let mut case = stopped(300_000);
        assert_eq!(case.summary().last.describe_absence(NOW_MS), None);
        case.add_past(&GroupPast { since_ms: NOW_MS - 120_000, changes: Vec::new() });
        assert_eq!(
            case.summary().last.describe_absence(NOW_MS).unwrap(),
            "it has not committed for at least 2m"
        );
    }

    #[test]
    fn group_inherits_nothing_from_a_deleted_one() {
        let (mut case, mut past) = (stopped(300_000), past("a,3,"));
        past.add(NOW_MS, GroupChange::Deleted);
        case.add_past(&past);
        assert_eq!((case.summary().last.left_ms, case.summary().last.commit_ms()), (None, None));
    }

    #[test]
    fn past_is_not_read_for_new_records() {
        assert_eq!([5_000, 60_000].map(|waited_ms| stopped(waited_ms).needs_past()), [false, true]);
    }
}
