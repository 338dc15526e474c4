//! What each file of a problem declares.

use crate::check_id::CheckId;
use crate::group::{FindingId, GroupEvidence, GroupFinding, GroupProblem, rarely_committed_within_ms};

/// Declaration of a kind of cause.
pub(crate) struct Problem {
    /// Place among causes of the same severity, the lowest first. A cause ranks before what it can lead to.
    pub rank: u16,
    /// Ids of the checks that report this cause itself.
    pub checks: &'static [CheckId],
    /// Rule of a problem that lies in a group.
    pub group: Option<GroupRule>,
}

/// Turns a finding about a group into a cause.
pub(crate) struct GroupRule {
    /// Findings that show the problem, the most telling first.
    pub findings: &'static [FindingId],
    /// Returns true if somebody should act.
    pub is_alarm: fn(&Harm<'_>) -> bool,
    /// Returns the title for a name such as `group billing`.
    pub title: fn(&str, &GroupProblem) -> String,
}

impl Problem {
    pub(super) const fn of_cluster(rank: u16, checks: &'static [CheckId]) -> Self {
        Self { rank, checks, group: None }
    }

    pub(super) const fn of_group(rank: u16, checks: &'static [CheckId], rule: GroupRule) -> Self {
        Self { rank, checks, group: Some(rule) }
    }
}

/// Measurements that decide whether the problem of a group is an alarm.
pub(crate) struct Harm<'a> {
    pub case: &'a GroupEvidence,
    pub finding: &'a GroupFinding,
    /// Age of the oldest record that waits because of the problem.
    pub waited_ms: Option<i64>,
}

impl Harm<'_> {
    /// Returns true if records have waited for longer than the habits of the group explain.
    pub fn is_overdue(&self) -> bool {
        let case = self.case;
        // Old records prove nothing until a commit was due: the group may be working through them.
        let was_due = case.has_committed()
            || rarely_committed_within_ms(&case.second.group).is_none_or(|ms| case.seconds() * 1000 >= ms);
        was_due && self.waited_ms >= Some(case.habits.tolerated_wait_ms())
    }
}
