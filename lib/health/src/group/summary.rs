//! Result of watching a group, small enough to keep for every group of a cluster. Pure.
//!
//! Recordings of the screen store these types, so new fields need [`json_only`].

use std::sync::Arc;

use kr_client::admin::{Position, TopicPartition, TotalLag};
use serde::{Deserialize, Serialize};

use super::{GroupFinding, GroupVerdict, LastActivity, Since, StuckRebalance};
use crate::json_only;
use crate::kind::CauseKind;

/// State, lag and most important problem of a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupSummary {
    /// Group id.
    pub id: Arc<str>,
    /// Time of the newest observation in milliseconds since 1970.
    pub at_ms: i64,
    /// State that the coordinator reports.
    pub state: String,
    /// Number of members.
    pub members: usize,
    /// State according to the most important finding.
    pub verdict: GroupVerdict,
    /// Lag by topic.
    pub topics: Vec<TopicLag>,
    /// Rebalance that makes no progress.
    pub stuck: Option<StuckRebalance>,
    /// Most important problem.
    pub problem: Option<GroupProblem>,
    /// Further problems, each of another kind.
    #[serde(default, with = "json_only")]
    pub other_problems: Vec<GroupProblem>,
    /// Sentence about a failed request that leaves open whether the group is late.
    #[serde(default, with = "json_only")]
    pub unknown_lateness: Option<String>,
    /// Last commit, and the departure of the last member.
    #[serde(default, with = "json_only")]
    pub last: LastActivity,
    /// All findings, for a user who asks about this group. A running view leaves them out.
    #[serde(skip)]
    pub findings: Vec<GroupFinding>,
}

/// Lag of a group in a topic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicLag {
    /// Topic name.
    pub topic: Arc<str>,
    /// Number of unread records.
    pub lag: TotalLag,
    /// Time at which the oldest unread record was written, or that of the observation if there is none.
    pub unread_since: Option<Since>,
    /// True if no member reads the topic any more.
    pub is_abandoned: bool,
    /// Offsets from which rates follow; absent if one is unknown.
    #[serde(skip)]
    pub sums: Option<OffsetSums>,
}

/// Sums over the partitions of a topic in which a group has committed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OffsetSums {
    /// Committed offsets.
    pub committed: i64,
    /// High watermarks.
    pub end: i64,
}

impl OffsetSums {
    pub(crate) fn of<'a>(positions: impl Iterator<Item = &'a Position>) -> Option<Self> {
        let mut sums = Self::default();
        for position in positions {
            let Some(committed) = position.offset() else { continue };
            sums.committed = sums.committed.checked_add(committed.0)?;
            sums.end = sums.end.checked_add(position.log.end?.0)?;
        }
        Some(sums)
    }
}

/// Problem of a group. Its cause may lie in the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupProblem {
    /// Kind of problem.
    pub kind: CauseKind,
    /// False for a note.
    pub is_alarm: bool,
    /// Supporting values.
    pub evidence: Vec<String>,
    /// Some of the partitions in which the group makes no progress.
    pub stalled: Vec<TopicPartition>,
    /// Kind of problem that explains why the group is late.
    #[serde(default, with = "json_only")]
    pub explanation: Option<CauseKind>,
    /// Explanation in a few words, if there is evidence for one.
    #[serde(default, with = "json_only")]
    pub reason: Option<String>,
    /// Recommended step.
    #[serde(skip)]
    pub advice: Option<String>,
    /// Start of the longest wait of a record in the affected partitions.
    #[serde(default, with = "json_only")]
    pub waiting_since: Option<Since>,
    /// Wait in milliseconds from which the group is late, if it has a limit.
    #[serde(default, with = "json_only")]
    pub limit_ms: Option<i64>,
    /// True if all members were seen to be replaced again and again.
    #[serde(default, with = "json_only")]
    pub keeps_restarting: bool,
    /// True if members keep being replaced, and a partition has stood still for the whole life of one of them.
    #[serde(default, with = "json_only")]
    pub restarts_without_commit: bool,
    /// True if the group has missed a commit, by its own earlier interval.
    #[serde(default, with = "json_only")]
    pub is_overdue: bool,
}

impl GroupProblem {
    /// Returns the kind that describes the behaviour of the group: the explanation of a late one, or else the kind itself.
    pub fn behaviour(&self) -> CauseKind {
        self.explanation.unwrap_or(self.kind)
    }

    /// Creates a problem without partitions, a reason or advice.
    pub fn new(kind: CauseKind, is_alarm: bool, evidence: Vec<String>) -> Self {
        Self {
            kind,
            is_alarm,
            evidence,
            stalled: Vec::new(),
            explanation: None,
            reason: None,
            advice: None,
            waiting_since: None,
            limit_ms: None,
            keeps_restarting: false,
            restarts_without_commit: false,
            is_overdue: false,
        }
    }
}

impl GroupSummary {
    /// Returns all problems, alarms first.
    pub fn problems(&self) -> impl Iterator<Item = &GroupProblem> {
        self.problem.iter().chain(&self.other_problems)
    }

    /// Returns true if a problem is an alarm.
    pub fn has_alarm(&self) -> bool {
        self.problems().any(|problem| problem.is_alarm)
    }

    /// Returns true if a record has waited longer than the limit of the group.
    pub fn is_late(&self) -> bool {
        self.problems().any(|problem| problem.kind == CauseKind::LateGroup)
    }

    /// Returns the lag in all topics.
    pub fn lag(&self) -> TotalLag {
        self.topics.iter().map(|topic| topic.lag).collect()
    }

    /// Returns the time at which the oldest unread record was written.
    pub fn unread_since(&self) -> Option<Since> {
        let oldest = Since::earliest(self.topics.iter().filter_map(|topic| topic.unread_since))?;
        Some(Since { is_exact: oldest.is_exact && self.lag().exact().is_some(), ..oldest })
    }
}
