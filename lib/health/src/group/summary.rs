//! Result of watching a group, small enough to keep for every group of a cluster. Pure.
//!
//! Recordings of the screen store these types, so their fields must not change.

use std::sync::Arc;

use kr_client::admin::{TopicPartition, TotalLag};
use serde::{Deserialize, Serialize};

use super::{GroupEvidence, GroupFinding, GroupVerdict, Since, StuckRebalance, rarely_committed_within_ms};
use crate::cause::CauseKind;

/// Time for which the lag of a group counts as growing after a write.
const GROWING_FOR_MS: i64 = 300_000;
/// Maximum number of stalled partitions that a problem names.
const STALLED_MAX: usize = 50;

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
}

/// Problem of a group. Its cause may lie in the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupProblem {
    /// Kind of problem.
    pub kind: CauseKind,
    /// False while rare commits or a burst of records can explain it.
    pub is_alarm: bool,
    /// Supporting values.
    pub evidence: Vec<String>,
    /// Some of the partitions in which the group makes no progress.
    pub stalled: Vec<TopicPartition>,
}

impl GroupProblem {
    /// Age of unread records from which a group that does not keep up is an alarm.
    pub const ALARM_AFTER_MS: i64 = 120_000;

    /// Returns the problem of a stuck rebalance.
    pub fn of_rebalance(stuck: &StuckRebalance) -> Self {
        let evidence = format!(
            "{} for at least {} s: {}",
            stuck.state,
            StuckRebalance::AFTER.as_secs(),
            stuck.describe()
        );
        Self {
            kind: CauseKind::StuckRebalance,
            is_alarm: true,
            evidence: vec![evidence],
            stalled: Vec::new(),
        }
    }
}

impl GroupSummary {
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

impl GroupEvidence {
    /// Judges the group.
    pub fn summary(&self) -> GroupSummary {
        let (seen, findings, abandoned) = (&self.second, self.findings(), self.abandoned_topics());
        let positions: Vec<_> = seen.positions.iter().collect();
        let topics = positions.chunk_by(|(one, _), (other, _)| one.topic == other.topic).map(|positions| {
            let lag: TotalLag = positions.iter().map(|(_, position)| *position).collect();
            let (topic, now) =
                (Arc::clone(&positions[0].0.topic), Since { at_ms: seen.at_ms, is_exact: true });
            let known = positions.iter().filter(|(_, position)| position.unread().is_some());
            let oldest =
                Since::earliest(known.map(|(partition, _)| seen.unread_since(partition).unwrap_or(now)));
            let unread_since =
                oldest.map(|oldest| Since { is_exact: oldest.is_exact && lag.exact().is_some(), ..oldest });
            TopicLag { is_abandoned: abandoned.contains(&*topic), topic, lag, unread_since }
        });
        let stuck = self.stuck_rebalance();
        GroupSummary {
            id: seen.group.id.as_str().into(),
            at_ms: seen.at_ms,
            state: seen.group.state.clone(),
            members: seen.group.members.len(),
            verdict: self.verdict(&findings),
            topics: topics.collect(),
            problem: stuck.as_ref().map(GroupProblem::of_rebalance).or_else(|| self.problem(&findings)),
            stuck,
        }
    }

    fn problem(&self, findings: &[GroupFinding]) -> Option<GroupProblem> {
        use CauseKind::*;
        let seen = &self.second;
        let is_growing = seen.times.written_ms.is_some_and(|at_ms| seen.at_ms - at_ms < GROWING_FOR_MS);
        let kinds = [
            ("rebalance-loop", RebalanceLoop),
            ("out-of-range", LostRecords),
            ("expiring", ExpiringRecords),
            ("blocked", BlockedGroup),
            ("stuck", StuckGroup),
            ("no-leader", StuckGroup),
            ("unassigned", StuckGroup),
            ("not-ready", StuckGroup),
            ("no-members", StoppedGroup),
            ("slow", SlowGroup),
        ];
        let found = kinds.into_iter().filter(|(_, kind)| *kind != StoppedGroup || is_growing).filter_map(
            |(id, kind)| {
                Some((kind, findings.iter().find(|finding| finding.is_problem && finding.id == id)?))
            },
        );
        let (kind, finding) = found.clone().next()?;
        let abandoned = self.abandoned_topics();
        let lagging =
            seen.positions.keys().filter(|at| seen.lag(at) != Some(0) && !abandoned.contains(&*at.topic));
        let stalled = lagging.filter(|partition| kind == SlowGroup || !self.has_moved(partition));
        let starts = stalled.clone().filter_map(|partition| seen.unread_since(partition));
        let oldest = Since::earliest(starts.chain((finding.id == "not-ready").then_some(seen.times.state)));
        let tolerated_ms = GroupProblem::ALARM_AFTER_MS.max(self.usual_wait_ms * 3 / 2);
        // Old records prove nothing until a commit was due: the group may be working through them.
        let was_due = rarely_committed_within_ms(&seen.group).is_none_or(|ms| self.seconds() * 1000 >= ms);
        let is_alarm = matches!(kind, RebalanceLoop | LostRecords | ExpiringRecords)
            || was_due && oldest.is_some_and(|oldest| seen.at_ms - oldest.at_ms >= tolerated_ms);
        let mut evidence: Vec<String> =
            found.flat_map(|(_, finding)| finding.evidence.iter().take(2).cloned()).collect();
        let age = oldest
            .filter(|_| matches!(kind, StoppedGroup | SlowGroup))
            .map(|oldest| oldest.describe(seen.at_ms));
        evidence.extend(age.map(|age| format!("the oldest unread record is {age} old")));
        Some(GroupProblem { kind, is_alarm, evidence, stalled: stalled.take(STALLED_MAX).cloned().collect() })
    }
}
