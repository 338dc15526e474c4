//! Condenses the findings about a group to its summary.

use std::sync::Arc;

use kr_client::admin::{Position, TopicPartition, TotalLag};

use crate::group::progress::left_behind;
use crate::group::{
    FindingId, GroupEvidence, GroupFinding, GroupProblem, GroupSummary, OffsetSums, Since, TopicLag,
};
use crate::kind::CauseKind;
use crate::problems::declaration::Harm;
use crate::problems::stopped_group;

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
    /// Judges the group.
    pub fn summary(&self) -> GroupSummary {
        let seen = &self.second;
        let findings = self.findings();

        // Consumers that crash on a record also hold up rebalances. The record is the cause.
        let stuck = if left_behind(self).is_empty() { self.stuck_rebalance() } else { None };
        GroupSummary {
            id: seen.group.id.as_str().into(),
            at_ms: seen.at_ms,
            state: seen.group.state.clone(),
            members: seen.group.members.len(),
            verdict: self.verdict(&findings),
            topics: self.lag_by_topic(),
            problem: stuck.as_ref().map(GroupProblem::of_rebalance).or_else(|| self.problem(&findings)),
            stuck,
        }
    }

    fn lag_by_topic(&self) -> Vec<TopicLag> {
        let seen = &self.second;
        let abandoned = self.abandoned_topics();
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

    /// Returns the most important problem, with the evidence of all.
    fn problem(&self, findings: &[GroupFinding]) -> Option<GroupProblem> {
        let seen = &self.second;
        let ranked = self.ranked(findings);
        let &(kind, finding) = ranked.first()?;

        // A slow group lags even in the partitions in which it makes progress.
        let is_affected = |partition: &&TopicPartition| {
            seen.lag(partition) != Some(0)
                && !seen.has_no_next_record(partition)
                && (kind == CauseKind::SlowGroup || !self.has_moved(partition))
        };
        let stalled: Vec<&TopicPartition> = self.read_partitions().filter(is_affected).collect();
        let mut wait_starts: Vec<Since> =
            stalled.iter().filter_map(|partition| seen.unread_since(partition)).collect();
        if finding.id == FindingId::NotReady {
            wait_starts.push(seen.times.state);
        }
        let oldest = Since::earliest(wait_starts);

        let mut evidence = distinct_evidence(ranked.iter().map(|(_, finding)| *finding));
        if let (CauseKind::StoppedGroup | CauseKind::SlowGroup, Some(oldest)) = (kind, oldest) {
            evidence.push(format!("the oldest unread record is {} old", oldest.describe(seen.at_ms)));
        }

        let harm = Harm { case: self, finding, waited_ms: oldest.map(|oldest| seen.at_ms - oldest.at_ms) };
        // Each kind of problem has its own rule for the harm that raises an alarm.
        let is_alarm = finding.is_problem && (kind.problem().group.as_ref()?.is_alarm)(&harm);
        Some(GroupProblem {
            kind,
            is_alarm,
            evidence,
            stalled: stalled.into_iter().take(STALLED_MAX).cloned().collect(),
            reason: finding.reason.clone(),
            advice: Some(finding.advice.clone()),
        })
    }

    /// Returns the findings that the diagnosis of the cluster reports, with their kinds, the most important first.
    fn ranked<'a>(&self, findings: &'a [GroupFinding]) -> Vec<(CauseKind, &'a GroupFinding)> {
        let mut ranked = Vec::new();
        // A note counts if it explains something.
        for finding in findings.iter().filter(|finding| finding.is_problem || finding.reason.is_some()) {
            if finding.id == FindingId::NoMembers && !stopped_group::is_noteworthy(self) {
                continue;
            }
            for kind in CauseKind::ALL {
                let Some(rule) = &kind.problem().group else { continue };
                let place = rule.findings.iter().position(|id| *id == finding.id);
                ranked.extend(place.map(|place| (kind, place, finding)));
            }
        }

        ranked.sort_by_key(|(kind, place, finding)| (!finding.is_problem, kind.problem().rank, *place));
        ranked.into_iter().map(|(kind, _, finding)| (kind, finding)).collect()
    }
}
