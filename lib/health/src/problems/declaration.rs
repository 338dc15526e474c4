//! What each file of a problem declares.

use crate::check_id::CheckId;
use crate::group::{FindingId, GroupProblem};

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
    /// Words with which the problem explains a late group; `None` if it can be an alarm of its own.
    pub explanation: Option<&'static str>,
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
