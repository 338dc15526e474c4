//! The words for a group in the first line of an answer. All commands and the screen take them from here. Pure.

use kr_text::count::counted;
use kr_text::duration::{millis, show_duration, show_seconds};
use kr_text::list::and_more;

use super::{GroupProblem, GroupSummary, GroupVerdict, NAMED_AFTER_MS};
use crate::kind::CauseKind;

/// Returns true if a group makes no progress, and nothing shows that it has missed a commit.
fn may_commit_rarely(problem: &GroupProblem) -> bool {
    problem.kind == CauseKind::StuckGroup
        && problem.reason.is_none()
        && !problem.is_overdue
        && !problem.restarts_without_commit
}

impl GroupSummary {
    /// States what was seen, such as `group billing is stopped: 1 record has waited for 12s`. Returns `None` if a failed
    /// read leaves that open.
    pub fn headline(&self) -> Option<String> {
        let worst = self.problem.as_ref().filter(|problem| problem.is_alarm).map(|problem| problem.kind);
        let state = match (worst, self.verdict) {
            (Some(CauseKind::LostRecords), _) => "has lost records".to_owned(),
            (Some(CauseKind::ExpiringRecords), _) => "is about to lose records".to_owned(),
            (Some(_), _) => "is late".to_owned(),
            (None, _) if self.unknown_lateness.is_some() => return None,
            (None, GroupVerdict::Unknown) => return None,
            (None, GroupVerdict::CaughtUp) => return Some(format!("group {} is caught up", self.id)),
            (None, GroupVerdict::Empty) => {
                return Some(format!("group {} is idle: it has no members", self.id));
            }
            (None, GroupVerdict::Measuring) => "is working".to_owned(),
            (None, _) if self.problems().any(|problem| problem.restarts_without_commit) => {
                "keeps restarting".to_owned()
            }
            (None, GroupVerdict::Dead) if self.last.stopped_ms.is_some() => return self.describe_stop(),
            (None, GroupVerdict::Stuck) if self.problems().any(may_commit_rarely) => {
                "is stuck, or commits rarely".to_owned()
            }
            (None, verdict) => format!("is {}", verdict.label()),
        };

        let backlog = self.describe_backlog().map(|backlog| format!(": {backlog}")).unwrap_or_default();
        Some(format!("group {} {state}{backlog}", self.id))
    }

    fn describe_backlog(&self) -> Option<String> {
        let lag = self.lag();
        let count = lag.at_least().filter(|count| *count > 0)?;
        let bound = if lag.exact().is_some() { "" } else { "at least " };
        let wait = self.problem.as_ref().and_then(|problem| self.describe_wait(problem));
        Some(match (count, wait) {
            (1, Some(wait)) => format!("{bound}1 record has waited {wait}"),
            (_, Some(wait)) => format!("{bound}{count} records wait, the oldest {wait}"),
            (_, None) => format!("its lag is {bound}{count}"),
        })
    }

    /// Returns the words with which the verdict on the cluster names this group: if it is late or keeps restarting, if it
    /// should be running and has stood still for a while, or if its members have used half of their limit.
    pub(crate) fn describe_delay(&self, problem: &GroupProblem) -> Option<String> {
        let has_lag = self.topics.iter().any(|topic| !topic.is_abandoned && topic.lag.at_least() > Some(0));
        // A group without members is stuck only if it was seen to commit in other partitions.
        let has_just_worked = self.verdict == GroupVerdict::Stuck && problem.waiting_since.is_some();
        let should_run = self.members > 0 || problem.limit_ms.is_some() || has_just_worked;
        let place =
            problem.stalled.first().map(|first| and_more(&format!(" at {first}"), problem.stalled.len() - 1));
        let place = place.unwrap_or_default();

        let state = match problem.kind {
            CauseKind::LateGroup => return Some(self.describe_lateness(problem)),
            CauseKind::StuckGroup | CauseKind::RebalanceLoop | CauseKind::StoppedGroup
                if problem.restarts_without_commit =>
            {
                format!("keeps restarting, and is stuck{place}")
            }
            CauseKind::StoppedGroup if self.last.stopped_ms.is_some() => return self.describe_stop(),
            CauseKind::RebalanceLoop if has_lag => {
                return Some(format!("group {} keeps rebalancing", self.id));
            }
            _ if !should_run || self.is_brief(problem) => return None,
            CauseKind::StuckGroup => format!("is stuck{place}"),
            CauseKind::BlockedGroup => "is blocked by an open transaction".to_owned(),
            CauseKind::StuckRebalance if has_lag => "is stuck in a rebalance".to_owned(),
            CauseKind::SlowGroup
                if self.members > 0
                    && let Some(reason) = &problem.reason =>
            {
                format!("is too slow: {reason}, and records have waited")
            }
            CauseKind::SlowGroup if self.members > 0 && self.has_used_half_of_limit(problem) => {
                "is too slow: records have waited".to_owned()
            }
            _ => return None,
        };

        let wait = self.describe_wait(problem).map(|wait| format!(" {wait}")).unwrap_or_default();
        let reason = problem.reason.as_ref().filter(|_| problem.kind == CauseKind::StuckGroup);
        let reason = reason.map(|reason| format!(": {reason}")).unwrap_or_default();
        let doubt = if may_commit_rarely(problem) { ", or commits rarely" } else { "" };
        Some(format!("group {} {state}{wait}{reason}{doubt}", self.id))
    }

    fn describe_stop(&self) -> Option<String> {
        let ago = show_seconds(millis(self.at_ms - self.last.stopped_ms?));
        let lag = self.lag();
        let bound = if lag.exact().is_some() { "" } else { "at least " };
        let count = lag.at_least()?;
        let verb = if count == 1 { "waits" } else { "wait" };
        Some(format!("group {} stopped {ago} ago, and {bound}{} {verb}", self.id, counted(count, "record")))
    }

    /// Returns true if the records have waited no longer than they do in a healthy group that commits rarely.
    fn is_brief(&self, problem: &GroupProblem) -> bool {
        problem.waiting_since.is_some_and(|since| self.at_ms - since.at_ms < NAMED_AFTER_MS)
            && !self.has_used_half_of_limit(problem)
    }

    fn describe_lateness(&self, problem: &GroupProblem) -> String {
        let is_restarting = problem.keeps_restarting || problem.restarts_without_commit;
        let restarts = if is_restarting { " and keeps restarting" } else { "" };
        let reason = problem.reason.as_ref().map(|reason| format!(": {reason}")).unwrap_or_default();
        format!("group {} is late{restarts}{reason}", self.id)
    }

    fn has_used_half_of_limit(&self, problem: &GroupProblem) -> bool {
        let wait_and_limit = problem.waiting_since.zip(problem.limit_ms);
        wait_and_limit.is_some_and(|(since, limit_ms)| self.at_ms - since.at_ms >= limit_ms / 2)
    }

    /// Formats a wait as `for 5m (alarm at 12m)`. The limit appears only while it lies ahead.
    fn describe_wait(&self, problem: &GroupProblem) -> Option<String> {
        let since = problem.waiting_since.filter(|since| since.at_ms < self.at_ms)?;
        let wait = since.describe(self.at_ms);
        Some(match problem.limit_ms {
            Some(limit_ms) if !problem.is_alarm && self.at_ms - since.at_ms <= limit_ms => {
                format!("for {wait} (alarm at {})", show_duration(millis(limit_ms)))
            }
            _ => format!("for {wait}"),
        })
    }
}

#[cfg(test)]
mod tests {
    use kr_client::admin::GroupMember;

    use crate::checks::tests::healthy;
    use crate::group::scenarios::*;
    use crate::{Checked, GroupEvidence, Verdict, diagnose};

    /// Watches a group while ten records arrive each second. Returns its headline, and its part of the cluster's verdict.
    fn lines(members: &[GroupMember], committed: fn(i64) -> i64) -> (String, Option<String>) {
        let mut group = Watched { has_timestamps: true, ..Watched::default() };
        let state = if members.is_empty() { "Empty" } else { "Stable" };
        let cases = (940..=1_000)
            .step_by(5)
            .map(|second| group.see(second, state, members.to_vec(), &[committed(second)]));
        judge(&cases.reduce(|_, newer| newer).unwrap())
    }

    fn judge(case: &GroupEvidence) -> (String, Option<String>) {
        let summary = crate::GroupSummary { id: "g".into(), ..case.summary() };
        let mut facts = healthy();
        facts.groups.push(summary.clone().into());
        (summary.headline().unwrap(), Verdict::new(&diagnose(&facts), &[], Checked::Cluster).worst)
    }

    #[test]
    fn verdict_on_the_cluster_names_a_group_only_if_its_members_stand_still() {
        let members = [member("a", &[0])];
        assert_eq!(lines(&members, |second| second), ("group g is caught up".to_owned(), None));
        assert_eq!(
            lines(&[], |_| 700),
            ("group g is stopped: 3000 records wait, the oldest for 5m".to_owned(), None)
        );

        assert_eq!(
            lines(&members, |_| 881),
            (
                "group g is stuck, or commits rarely: 1190 records wait, the oldest for 1m59s (alarm at 12m)"
                    .to_owned(),
                None
            )
        );
        assert_eq!(
            lines(&members, |_| 880).1.unwrap(),
            "group g is stuck at t-0 for 2m (alarm at 12m), or commits rarely"
        );
        assert_eq!(
            lines(&members, |_| 700).1.unwrap(),
            "group g is stuck at t-0 for 5m (alarm at 12m), or commits rarely"
        );
        assert_eq!(lines(&members, |_| 100).1.unwrap(), "group g is late: it makes no progress");
    }

    /// Watches a group from its start. Returns the seconds at which the verdict on the cluster names it, with its words.
    fn named_until(end: i64, has_members: fn(i64) -> bool, committed: fn(i64) -> i64) -> Vec<(i64, String)> {
        let mut group = Watched { has_timestamps: true, ..Watched::default() };
        let see = |second| {
            let members = Vec::from_iter(has_members(second).then(|| member("a", &[0])));
            let state = if members.is_empty() { "Empty" } else { "Stable" };
            Some((second, judge(&group.see(second, state, members, &[committed(second)])).1?))
        };
        (0..=end).step_by(10).filter_map(see).collect()
    }

    #[test]
    fn group_is_stuck_only_against_its_own_commit_interval() {
        let rarely = named_until(9_000, |_| true, |second| second / 1_200 * 1_200);
        assert!(rarely.iter().all(|(second, _)| *second <= 3_600), "{:?}", rarely.last());

        let hangs = named_until(900, |_| true, |second| (second / 180 * 180).min(540));
        let after_three_commits = hangs.into_iter().find(|(second, _)| *second > 540);
        assert_eq!(
            after_three_commits.unwrap(),
            (820, "group g is stuck at t-0 for 4m40s (alarm at 12m)".to_owned())
        );
    }

    #[test]
    fn group_that_works_in_bursts_is_not_called_stuck_between_them() {
        // It drains its backlog in three commits, and then sleeps for three minutes.
        let committed = |second: i64| second / 200 * 200 - 20 + (second % 200).min(20);
        let named = named_until(2_000, |_| true, committed);
        let is_claim = |(second, line): &(i64, String)| *second > 400 && !line.contains("commits rarely");
        assert_eq!(named.into_iter().find(is_claim), None);
    }

    #[test]
    fn quota_that_lets_a_group_fall_behind_is_named_before_half_of_its_limit() {
        let line = |now: i64, rate| {
            let mut group = Watched { has_timestamps: true, ..Watched::default() };
            let see = |second| group.see(second, "Stable", vec![member("a", &[0])], &[second / 5]);
            let mut case = [now - 20, now - 10, now].map(see).into_iter().next_back().unwrap();
            case.quotas = Some(read_quota("client-a", rate).into());
            judge(&case).1
        };
        assert_eq!(
            line(200, 200.0).unwrap(),
            "group g is too slow: a quota of 200 B/s limits it, and records have waited for 2m40s (alarm at 12m)"
        );
        assert_eq!([line(200, 1e6), line(50, 200.0)], [None, None]);
    }

    #[test]
    fn service_is_named_a_minute_after_it_has_stopped() {
        let named = named_until(400, |second| second <= 300, |second| second.min(300));
        assert_eq!(named[0], (370, "group g stopped 1m ago, and 700 records wait".to_owned()));
    }

    #[test]
    fn group_is_named_from_half_of_its_limit_unless_it_gains_on_the_producers() {
        let members = [member("a", &[0])];
        let named = |committed| lines(&members, committed).1;

        assert_eq!(named(|second| 550 + second / 6), None);
        assert_eq!(
            named(|second| 414 + second / 6).unwrap(),
            "group g is too slow: records have waited for 7m (alarm at 12m)"
        );
        assert!(named(|second| second - 420).unwrap().contains("for 7m"));
        assert_eq!(named(|second| 3 * second - 2_420), None);
    }

    #[test]
    fn crash_loop_is_named_between_its_restarts_and_a_batch_job_is_not() {
        // The consumers run for a moment every 15 seconds, and either fail on the record at 1,700 or finish their work.
        let named = |sees_members: bool, crashes: bool, until: i64| {
            let mut group = Watched { has_timestamps: true, ..Watched::default() };
            let cases = (1_950..=until).step_by(5).map(|second| {
                let is_running = sees_members && second % 15 == 0;
                let members = Vec::from_iter(is_running.then(|| member(&second.to_string(), &[0, 1])));
                let done = second / 15 * 15;
                let state = if is_running { "Stable" } else { "Empty" };
                group.see(second, state, members, &[done, if crashes { 1_700 } else { done }])
            });
            judge(&cases.reduce(|_, newer| newer).unwrap()).1
        };

        for until in [1_995, 2_000, 2_005] {
            assert!(
                named(true, true, until)
                    .unwrap()
                    .starts_with("group g keeps restarting, and is stuck at t-1")
            );
            assert!(named(false, true, until).unwrap().starts_with("group g is stuck at t-1"));
            assert_eq!((named(true, false, until), named(false, false, until)), (None, None), "{until}");
        }
    }

    #[test]
    fn restarts_without_any_commit_are_named_but_runs_that_work_off_a_backlog_are_not() {
        let named = |committed: fn(i64) -> i64| {
            let mut group = Watched { has_timestamps: true, ..Watched::default() };
            let cases = (1_950..=2_005).step_by(5).map(|second| {
                let is_running = second % 15 == 0;
                let members = Vec::from_iter(is_running.then(|| member(&second.to_string(), &[0])));
                let state = if is_running { "Stable" } else { "Empty" };
                group.see(second, state, members, &[committed(second)])
            });
            judge(&cases.reduce(|_, newer| newer).unwrap()).1
        };

        let crash_loop = named(|_| 1_900).unwrap();
        assert!(crash_loop.starts_with("group g keeps restarting, and "), "{crash_loop}");
        assert_eq!(named(|second| second / 15 * 15 - 100), None);
    }
}
