//! The words for a group in the first line of an answer. All commands and the screen take them from here. Pure.

use kr_text::duration::{millis, show_duration};

use super::{GroupProblem, GroupSummary, GroupVerdict};
use crate::kind::CauseKind;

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

    /// Returns the words with which the verdict on the cluster names this group: if it is late, or if it should be running
    /// and stands still. A group with neither members nor a limit is not expected to run.
    pub(crate) fn describe_delay(&self, problem: &GroupProblem) -> Option<String> {
        let has_lag = self.topics.iter().any(|topic| !topic.is_abandoned && topic.lag.at_least() > Some(0));
        let state = match problem.kind {
            CauseKind::LateGroup => return Some(format!("group {} is late", self.id)),
            _ if self.members == 0 && problem.limit_ms.is_none() => return None,
            CauseKind::StuckGroup => "is stuck",
            CauseKind::BlockedGroup => "is blocked",
            CauseKind::StuckRebalance if has_lag => "is stuck",
            CauseKind::RebalanceLoop if has_lag => {
                return Some(format!("group {} keeps rebalancing", self.id));
            }
            _ => return None,
        };

        let wait = self.describe_wait(problem).map(|wait| format!(" {wait}")).unwrap_or_default();
        Some(format!("group {} {state}{wait}", self.id))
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
    use crate::{describe_delayed_groups, diagnose};

    /// Watches a group while ten records arrive each second. Returns its headline, and its part of the cluster's verdict.
    fn lines(members: &[GroupMember], committed: fn(i64) -> i64) -> (String, Option<String>) {
        let mut group = Watched { has_timestamps: true, ..Watched::default() };
        let state = if members.is_empty() { "Empty" } else { "Stable" };
        let cases = (940..=1_000)
            .step_by(5)
            .map(|second| group.see(second, state, members.to_vec(), &[committed(second)]));
        let summary =
            crate::GroupSummary { id: "g".into(), ..cases.reduce(|_, newer| newer).unwrap().summary() };

        let mut facts = healthy();
        facts.groups.push(summary.clone().into());
        (summary.headline().unwrap(), describe_delayed_groups(&diagnose(&facts)))
    }

    #[test]
    fn verdict_on_the_cluster_names_a_group_only_if_its_members_stand_still() {
        let members = [member("a", &[0])];
        assert_eq!(lines(&members, |second| second), ("group g is caught up".to_owned(), None));
        assert_eq!(
            lines(&[], |_| 700),
            ("group g is stopped: 3000 records wait, the oldest for 5m".to_owned(), None)
        );

        assert_eq!(lines(&members, |_| 700).1.unwrap(), "group g is stuck for 5m (alarm at 12m)");
        assert_eq!(lines(&members, |_| 100).1.unwrap(), "group g is late");
    }
}
