//! Condenses the findings about a group to its summary.

use std::cmp::Reverse;
use std::sync::Arc;

use kr_client::admin::{Position, TopicPartition, TotalLag};

use crate::group::alarms::LateAlarm;
use crate::group::progress::{left_behind, missed_interval_ms};
use crate::group::{
    FindingId, GroupAlarms, GroupEvidence, GroupFinding, GroupProblem, GroupSummary, LastActivity, Limit,
    OffsetSums, Since, TopicLag,
};
use crate::kind::CauseKind;
use crate::problems::{late_group, stopped_group};

/// Number of lines of evidence that a problem takes from each finding.
const EVIDENCE_PER_FINDING: usize = 2;
/// Maximum number of stalled partitions that a problem names.
const STALLED_MAX: usize = 50;

/// Returns the first lines of the evidence of each finding, without repetitions.
fn distinct_evidence<'a>(findings: impl Iterator<Item = &'a GroupFinding>) -> Vec<String> {
    let mut evidence = Vec::new();
    for line in findings.flat_map(|finding| finding.evidence.iter().take(EVIDENCE_PER_FINDING)) {
        if !evidence.contains(line) {
            evidence.push(line.clone());
        }
    }
    evidence
}

impl GroupEvidence {
    /// Judges the group for a command, which does not know its past.
    pub fn summary(&self) -> GroupSummary {
        let (mut summary, _) = self.summary_and_alarms();
        summary.findings.extend(self.unclear_wait_note());
        summary
    }

    pub(crate) fn summary_and_alarms(&self) -> (GroupSummary, GroupAlarms) {
        let seen = &self.second;
        let judged = self.without_ignored_topics();
        let (findings, alarms) = judged.findings_and_alarms();

        // Consumers that crash on a record also hold up rebalances. The record is the cause.
        let stuck = if left_behind(&judged).is_empty() { self.stuck_rebalance() } else { None };
        let (explaining, standalone): (Vec<_>, Vec<_>) =
            ranked(&findings).into_iter().partition(|(kind, _)| explanation_words(*kind).is_some());
        let mut explanation =
            stuck.as_ref().map(GroupProblem::of_rebalance).or_else(|| judged.problem(&explaining));

        let mut problems: Vec<GroupProblem> =
            standalone.into_iter().filter_map(|found| judged.problem(&[found])).collect();
        let late = problems.iter_mut().find(|problem| problem.kind == CauseKind::LateGroup);
        if let (Some(alarm), Some(late)) = (&alarms.late, late) {
            self.explain(late, alarm, explanation.take());
        }
        problems.extend(explanation);
        for problem in &mut problems {
            problem.waiting_since = judged.longest_wait(&problem.stalled);
            problem.limit_ms = late_group::limit(&judged).map(Limit::ms);
            problem.is_overdue = missed_interval_ms(&judged, &problem.stalled).is_some();
            problem.keeps_restarting = judged.keeps_restarting();
            problem.restarts_without_commit = judged.restarts_without_commit();
        }

        let mut problems = problems.into_iter();
        let summary = GroupSummary {
            id: seen.group.id.as_str().into(),
            at_ms: seen.at_ms,
            state: seen.group.state.clone(),
            members: seen.group.members.len(),
            verdict: self.verdict(&findings),
            topics: self.lag_by_topic(),
            problem: problems.next(),
            other_problems: problems.collect(),
            unknown_lateness: if alarms.late.is_some() { None } else { judged.unknown_lateness() },
            last: LastActivity {
                stopped_ms: stopped_group::stopped_ms(&judged),
                ..seen.times.activity.last()
            },
            findings,
            stuck,
        };
        (summary, alarms)
    }

    /// Returns the start of the longest wait in these partitions, or in all if none is given.
    fn longest_wait(&self, partitions: &[TopicPartition]) -> Option<Since> {
        // A list of the maximum length may have been shortened.
        let are_all = partitions.is_empty() || partitions.len() == STALLED_MAX;
        let affected = self.read_partitions().filter(|partition| are_all || partitions.contains(partition));
        Since::earliest(affected.filter_map(|partition| self.second.unread_since(partition)))
    }

    /// Adds the explanation to the problem of a late group.
    fn explain(&self, late: &mut GroupProblem, alarm: &LateAlarm, explanation: Option<GroupProblem>) {
        late.stalled = alarm.partitions.iter().take(STALLED_MAX).cloned().collect();
        if late.reason.is_some() {
            // The members have dropped a topic. Their behaviour in other topics does not explain that.
            late.explanation = Some(CauseKind::StuckGroup);
            return;
        }

        let Some(explanation) = explanation else {
            // Programs that select the older kinds must see every late group.
            let has_members = !self.second.group.members.is_empty();
            late.explanation = Some(if has_members { CauseKind::SlowGroup } else { CauseKind::StoppedGroup });
            return;
        };

        late.explanation = Some(explanation.kind);
        late.reason = explanation.reason.or_else(|| explanation_words(explanation.kind).map(str::to_owned));
        late.evidence.extend(explanation.evidence);
        late.advice = explanation.advice;
    }

    fn lag_by_topic(&self) -> Vec<TopicLag> {
        let seen = &self.second;
        let abandoned = &seen.times.abandoned;
        let now = Since { at_ms: seen.at_ms, is_exact: true };

        let of_topic = |positions: &[(&TopicPartition, &Position)]| {
            let topic = Arc::clone(&positions[0].0.topic);
            let lag: TotalLag = positions.iter().map(|(_, position)| *position).collect();
            let known = positions.iter().filter(|(_, position)| position.unread().is_some());
            let oldest =
                Since::earliest(known.map(|(partition, _)| seen.unread_since(partition).unwrap_or(now)));
            TopicLag {
                is_abandoned: abandoned.contains(&*topic),
                topic,
                lag,
                unread_since: oldest
                    .map(|oldest| Since { is_exact: oldest.is_exact && lag.exact().is_some(), ..oldest }),
                sums: OffsetSums::of(positions.iter().map(|(_, position)| *position)),
            }
        };
        let positions: Vec<_> = seen.positions.iter().collect();
        positions.chunk_by(|(one, _), (other, _)| one.topic == other.topic).map(of_topic).collect()
    }

    /// Returns the problem of the first finding, with the evidence of all.
    fn problem(&self, ranked: &[(CauseKind, &GroupFinding)]) -> Option<GroupProblem> {
        let seen = &self.second;
        let &(kind, finding) = ranked.first()?;

        // A slow group lags even in the partitions in which it makes progress.
        let is_affected = |partition: &&TopicPartition| {
            // An empty partition may have no committed offset, and then has no lag either.
            seen.positions.get(*partition).and_then(Position::unread) != Some(0)
                && !seen.has_no_next_record(partition)
                && (kind == CauseKind::SlowGroup || !self.has_moved(partition))
        };
        let mut stalled: Vec<&TopicPartition> = self.read_partitions().filter(is_affected).collect();
        stalled.sort_by_cached_key(|partition| Reverse(seen.unread_age_ms(partition)));
        if self.restarts_without_commit() {
            // Between two restarts, nothing moves. The other partitions have had a commit since.
            let longest_ms = stalled.first().and_then(|partition| seen.unread_age_ms(partition));
            let is_recent =
                |partition| seen.unread_age_ms(partition).is_some_and(|ms| Some(2 * ms) < longest_ms);
            stalled.retain(|partition| !is_recent(partition));
        }
        let oldest = Since::earliest(stalled.iter().filter_map(|partition| seen.unread_since(partition)));

        let mut evidence = distinct_evidence(ranked.iter().map(|(_, finding)| *finding));
        if let (CauseKind::StoppedGroup | CauseKind::SlowGroup, Some(oldest)) = (kind, oldest)
            && oldest.at_ms < seen.at_ms
        {
            evidence.push(format!("the oldest unread record is {} old", oldest.describe(seen.at_ms)));
        }

        // The finding about missing members has the hint, but another one may come first.
        let lacks_hint = ranked[1..].iter().any(|(_, other)| other.id == FindingId::NoMembers);
        Some(GroupProblem {
            stalled: stalled.into_iter().take(STALLED_MAX).cloned().collect(),
            reason: finding.reason.clone(),
            advice: Some(if lacks_hint {
                self.with_declare_hint(&finding.advice)
            } else {
                finding.advice.clone()
            }),
            ..GroupProblem::new(kind, finding.is_alarm, evidence)
        })
    }
}

impl GroupFinding {
    /// Returns true if the diagnosis of the cluster reports this finding as part of a cause.
    pub fn is_part_of_cause(&self) -> bool {
        !ranked(std::slice::from_ref(self)).is_empty()
    }
}

fn explanation_words(kind: CauseKind) -> Option<&'static str> {
    kind.problem().group.as_ref()?.explanation
}

/// Returns the findings that the diagnosis of the cluster reports, with their kinds, the most important first.
fn ranked(findings: &[GroupFinding]) -> Vec<(CauseKind, &GroupFinding)> {
    let mut ranked = Vec::new();
    // A note counts if it explains something.
    for finding in
        findings.iter().filter(|finding| finding.is_alarm || finding.is_problem || finding.reason.is_some())
    {
        for kind in CauseKind::ALL {
            let Some(rule) = &kind.problem().group else { continue };
            let place = rule.findings.iter().position(|id| *id == finding.id);
            ranked.extend(place.map(|place| (kind, place, finding)));
        }
    }

    ranked.sort_by_key(|(kind, place, finding)| {
        (!finding.is_alarm, !finding.is_problem, kind.problem().rank, *place)
    });
    ranked.into_iter().map(|(kind, _, finding)| (kind, finding)).collect()
}
