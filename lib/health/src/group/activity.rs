//! Times at which a group has committed and had members. They tell a service that has stopped from a batch job between two
//! runs, and a member that hangs from one that commits rarely. Pure.
//!
//! Observations and the records of `__consumer_offsets` are added alike. A commit that repeats its offset does not count.

use std::collections::VecDeque;

use kr_text::duration::{millis, show_seconds};
use kr_wire::ids::Offset;
use serde::{Deserialize, Serialize};

use super::arrivals::Arrivals;
use super::{COMMITTED_WITHIN_MS, NAMED_AFTER_MS, Since};

/// Time within which the commits of several partitions are one.
const SAME_COMMIT_MS: i64 = 1_000;
/// Number of the newest commits that show how fast a group has read.
const RECENT_COMMITS: usize = 6;
/// Time without a sign of life that is more than a restart.
const STOPPED_AFTER_MS: i64 = 60_000;
/// Time after which a stop is no news.
const STOPPED_UNTIL_MS: i64 = 86_400_000;
/// Factor by which a stop may exceed the time for which the group is known to have run.
const STOP_PER_RUN: i64 = 10;
/// Factor by which a stop exceeds the longest pause between commits.
const STOP_PER_PAUSE: i64 = 3;
/// Factor by which a run must exceed the pause before it, so that this was an incident and no habit.
const RUN_PER_PAUSE: i64 = 4;
/// Factor by which a service may have read faster than the producers write now. A batch job reads much faster.
const READS_PER_WRITE: i128 = 10;

/// Last signs of life of a group. Recordings of the screen store it as JSON.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastActivity {
    /// Last commit. If it is not exact, there was none since then.
    pub commit: Option<Since>,
    /// Time at which the last member left, in milliseconds since 1970. `None` while there are members, or if it is unknown.
    pub left_ms: Option<i64>,
    /// Time at which the group stopped, if it has recently done so after keeping up steadily.
    pub stopped_ms: Option<i64>,
}

impl LastActivity {
    /// Returns the time of the last commit, if it is known.
    pub fn commit_ms(self) -> Option<i64> {
        self.commit.filter(|commit| commit.is_exact).map(|commit| commit.at_ms)
    }

    /// Returns true if no member is known to have made the last commit of a group that has none now.
    pub(crate) fn is_commit_without_members(self) -> bool {
        self.commit_ms() > self.left_ms.map(|left_ms| left_ms + SAME_COMMIT_MS)
    }

    /// States the last sign of life of a group without members.
    pub fn describe_absence(self, now_ms: i64) -> Option<String> {
        let ago = |at_ms: i64| show_seconds(millis(now_ms - at_ms));
        match (self.left_ms, self.commit_ms()) {
            (Some(left_ms), _) if !self.is_commit_without_members() => {
                Some(format!("its last member left {} ago", ago(left_ms)))
            }
            (Some(_), Some(commit_ms)) => {
                Some(format!("it committed {} ago, without members", ago(commit_ms)))
            }
            (None, Some(commit_ms)) => Some(format!("its last commit was {} ago", ago(commit_ms))),
            (_, None) => Some(format!("it has not committed for {}", self.commit?.describe(now_ms))),
        }
    }
}

/// Commits and departures of a whole group. Times are in milliseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Activity {
    pub(super) last: LastActivity,
    first_commit_ms: Option<i64>,
    /// Times of the newest commits, each with the number of records by which it has advanced the group.
    recent: VecDeque<(i64, i64)>,
    /// End and length of the longest pause between commits that may recur.
    pause: (i64, i64),
}

impl Activity {
    /// Returns the last signs of life.
    pub(crate) fn last(&self) -> LastActivity {
        self.last
    }

    /// Returns the longest pause between commits that may recur.
    pub(super) fn longest_pause_ms(&self) -> i64 {
        self.pause.1
    }

    /// Notes a commit that has advanced the group by a number of records.
    pub(super) fn note_commit(&mut self, at_ms: i64, records: i64) {
        if let Some(previous_ms) = self.last.commit_ms() {
            let (end_ms, length_ms) = self.pause;
            if at_ms - previous_ms >= length_ms || at_ms - end_ms > RUN_PER_PAUSE * length_ms {
                self.pause = (at_ms, at_ms - previous_ms);
            }
        }
        self.last.commit = Some(Since { at_ms, is_exact: true });
        self.first_commit_ms.get_or_insert(at_ms);

        match self.recent.back_mut() {
            Some((newest_ms, sum)) if at_ms - *newest_ms < SAME_COMMIT_MS => {
                *sum = sum.saturating_add(records)
            }
            _ => self.recent.push_back((at_ms, records)),
        }
        if self.recent.len() > RECENT_COMMITS {
            self.recent.pop_front();
        }
    }

    /// Takes over what the coordinator has stored, unless the observations reach further back.
    pub(super) fn merge(&mut self, stored: Self) {
        let left_ms = stored.last.left_ms.or(self.last.left_ms);
        let is_longer = match (stored.first_commit_ms, self.first_commit_ms) {
            (Some(stored_ms), own_ms) => own_ms.is_none_or(|own_ms| stored_ms <= own_ms),
            (None, _) => self.last.commit.is_none(),
        };
        if is_longer {
            *self = stored;
        }
        self.last.left_ms = left_ms;
    }

    /// Returns the time at which a group without members has stopped, if it was a service. `unread` is its lag.
    pub(crate) fn stopped_ms(&self, now_ms: i64, unread: i64) -> Option<i64> {
        let commit_ms = self.last.commit_ms().filter(|_| self.recent.len() == RECENT_COMMITS)?;
        let stopped_ms = commit_ms.max(self.last.left_ms.unwrap_or(0));
        let run_ms = commit_ms - self.first_commit_ms?;
        let news =
            STOPPED_AFTER_MS.max(STOP_PER_PAUSE * self.pause.1)..STOPPED_UNTIL_MS.min(STOP_PER_RUN * run_ms);

        let read: i128 = self.recent.iter().skip(1).map(|(_, records)| i128::from(*records)).sum();
        let [reading_ms, writing_ms] =
            [commit_ms - self.recent.front()?.0, now_ms - commit_ms].map(i128::from);
        let has_kept_pace = read * writing_ms <= READS_PER_WRITE * i128::from(unread) * reading_ms;
        (news.contains(&(now_ms - stopped_ms)) && has_kept_pace).then_some(stopped_ms)
    }
}

/// Commits in one partition. Times are in milliseconds since 1970.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommitPace {
    pub(super) last_ms: Option<i64>,
    /// The last two pauses between commits.
    pauses_ms: [Option<i64>; 2],
    /// Earlier commit with its offset, from which the speed of reading is measured.
    pub(super) base: Option<(i64, Offset)>,
}

impl CommitPace {
    /// Notes a commit.
    pub(super) fn note(&mut self, at_ms: i64) {
        if let Some(previous_ms) = self.last_ms.replace(at_ms) {
            self.pauses_ms = [self.pauses_ms[1], Some(at_ms - previous_ms)];
        }
    }

    /// Returns the usual time between commits. One long pause may have been an incident, so the shorter one counts.
    pub(crate) fn interval_ms(self) -> Option<i64> {
        self.pauses_ms[0].min(self.pauses_ms[1])
    }

    /// Returns true if records that have waited since a time have missed a commit.
    pub(crate) fn is_overdue(self, unread_ms: i64, now_ms: i64) -> bool {
        let known = self.last_ms.zip(self.interval_ms());
        known.is_some_and(|(last_ms, interval_ms)| now_ms - last_ms.max(unread_ms) > interval_ms * 3 / 2)
    }

    /// Returns true if the last commit was no longer ago than usual.
    pub(crate) fn is_on_time(self, now_ms: i64) -> bool {
        self.last_ms.is_some_and(|last_ms| self.interval_ms().is_some() && !self.is_overdue(last_ms, now_ms))
    }

    /// Returns true if these records only wait for the next commit. They must have arrived around the last one, or the
    /// group is behind. A long pause needs records that arrive in its course, or it may be that of the producers.
    pub(crate) fn is_next_pending(self, unread_ms: i64, arrivals: &Arrivals, now_ms: i64) -> bool {
        self.last_ms.zip(self.interval_ms()).is_some_and(|(last_ms, interval_ms)| {
            let course_ms = last_ms + COMMITTED_WITHIN_MS..last_ms + interval_ms * 9 / 10;
            (unread_ms - last_ms).abs() < interval_ms / 2
                && self.is_on_time(now_ms)
                && (now_ms - last_ms < NAMED_AFTER_MS || arrivals.has_arrival_in(&course_ms))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns true if a group is named this long after its last run. Runs are a start and a length, and all times are in
    /// seconds. Ten records arrive each second, and the group commits every five.
    fn is_named(runs: &[(i64, i64)], reads_per_second: i64, later: i64) -> bool {
        let mut activity = Activity::default();
        let commits = runs.iter().flat_map(|(start, length)| (*start..=start + length).step_by(5));
        commits.for_each(|second| activity.note_commit(second * 1_000, 5 * reads_per_second));
        let now_ms = activity.last.commit_ms().unwrap() + later * 1_000;
        activity.stopped_ms(now_ms, later * 10).is_some()
    }

    #[test]
    fn service_that_has_recently_stopped_is_named_and_a_batch_job_is_not() {
        let periodic = [(0, 300), (900, 300), (1_800, 300)];
        for (what, runs, reads, later, expected) in [
            ("scaled to zero", &[(0, 3_600)][..], 10, 1_800, true),
            ("after an earlier outage", &[(0, 600), (1_800, 7_200)], 10, 300, true),
            ("restarts", &[(0, 3_600)], 10, 45, false),
            ("abandoned", &[(0, 86_400)], 10, 172_800, false),
            ("read for a minute, an hour ago", &[(0, 60)], 10, 3_600, false),
            ("read once", &[(0, 5)], 10, 90, false),
            ("stopped before the traffic fell", &[(0, 3_600)], 80, 1_800, true),
            ("nightly job", &[(0, 1_800)], 480, 3_600, false),
            ("job between two runs", &periodic, 30, 590, false),
            ("job that has missed three runs", &periodic, 30, 2_700, true),
        ] {
            assert_eq!(is_named(runs, reads, later), expected, "{what}");
        }
    }

    #[test]
    fn records_wait_for_a_rare_commit_only_if_the_writes_went_on() {
        let mut hourly = CommitPace::default();
        [0, 3_600_000, 7_200_000].into_iter().for_each(|ms| hourly.note(ms));
        let steady: fn(i64) -> i64 = |second| second;
        let bursts: fn(i64) -> i64 = |second| second / 3_600;
        for (what, end, unread, now, is_pending, is_overdue) in [
            ("commits rarely", steady, 7_201, 10_000, true, false),
            ("has missed a commit", steady, 7_201, 13_000, false, true),
            ("has a backlog", steady, 100, 7_300, false, false),
            ("hangs before a burst", bursts, 10_800, 11_600, false, false),
            ("hangs within a burst", bursts, 7_200, 8_000, false, false),
            ("still hangs after the next", bursts, 7_200, 11_600, false, false),
        ] {
            let mut arrivals = Arrivals::default();
            (7_200..now).step_by(10).for_each(|second| arrivals.observe(Offset(end(second)), second * 1_000));
            let [unread_ms, now_ms] = [unread, now].map(|second| second * 1_000);
            assert_eq!(hourly.is_next_pending(unread_ms, &arrivals, now_ms), is_pending, "{what}");
            assert_eq!(hourly.is_overdue(unread_ms, now_ms), is_overdue, "{what}");
        }
    }
}
