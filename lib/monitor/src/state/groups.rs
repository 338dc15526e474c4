//! Details of groups over time, and the facts about a group that several responses report. Lists, pages and
//! alarms take them from here, so that they agree.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TotalLag;
use kr_health::{CauseKind, GroupProblem, GroupSummary, GroupVerdict, Limit, Since, StuckRebalance};
use kr_kafka::topic_name::CONSUMER_OFFSETS;
use serde::{Deserialize, Serialize};

use super::age::DETAILS_CURRENT;
use super::samples::Samples;
use super::{ClusterState, ENDS_MAX, bound};
use crate::snapshot::{Group, GroupDetail, GroupOffset, GroupReport, ObservedValue, Time, UnknownReason};

/// Minimum time between two samples. Groups are polled again whenever the screen scrolls.
pub const SAMPLE_INTERVAL: Duration = Duration::from_secs(3);

/// Time for which the summary of a group counts. In a large cluster, its turns can be minutes apart.
const SUMMARY_CURRENT: Duration = Duration::from_secs(600);

/// Details of a group with its lag over time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupTrack {
    /// Latest response.
    pub latest: ObservedValue<GroupDetail>,
    /// Lag in records over time.
    pub lag: Samples,
    /// Sum of the log end offsets over time, for the write rate.
    pub ends: Samples,
    /// Judgement of the latest response. Recordings store it after a base frame.
    #[serde(skip)]
    pub analysis: GroupAnalysis,
}

/// Report about a group with its time lag over time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupAnalysis {
    /// Latest report; absent if the offsets are unknown, and in recordings of earlier releases.
    pub report: Option<Arc<GroupReport>>,
    /// Age of the oldest unread record in milliseconds, over time.
    pub behind: Samples,
}

impl GroupTrack {
    /// Returns the latest report.
    pub fn report(&self) -> Option<&GroupReport> {
        self.analysis.report.as_deref()
    }

    /// Returns the lag in all partitions according to the latest response.
    pub fn total(&self) -> TotalLag {
        match self.report() {
            Some(report) => report.partitions.iter().map(|partition| partition.lag).collect(),
            None => self.latest.value.offsets.iter().flatten().map(GroupOffset::unread).collect(),
        }
    }

    /// Returns the time at which the oldest unread record was written, or the time of the response if there is none.
    pub fn unread_since(&self) -> Option<Since> {
        let partitions = &self.report()?.partitions;
        let none = Since { at_ms: self.latest.as_of.0, is_exact: true };
        let known = partitions.iter().filter(|partition| partition.lag.is_some());
        let oldest = Since::earliest(known.map(|partition| partition.unread_since.unwrap_or(none)))?;
        Some(Since { is_exact: oldest.is_exact && self.total().exact().is_some(), ..oldest })
    }

    /// Adds the samples of the latest response.
    fn sample(&mut self) {
        let now = self.latest.as_of;
        if self.ends.points.back().is_some_and(|(last, _)| now.since(*last) < SAMPLE_INTERVAL) {
            return;
        }
        if let Some(total) = self.total().exact() {
            self.lag.push(now, total);
        }
        if let Some(since) = self.unread_since().filter(|since| since.is_exact) {
            self.analysis.behind.push(now, now.0.saturating_sub(since.at_ms).max(0));
        }
        if let Ok(offsets) = &self.latest.value.offsets {
            let ends = offsets.iter().filter_map(|offset| offset.end.as_ref().ok());
            self.ends.push(now, ends.map(|end| end.0).fold(0, i64::saturating_add));
        }
    }
}

impl ClusterState {
    /// Returns the details of a group, unless they are outdated.
    pub fn group_track(&self, id: &str) -> Option<&GroupTrack> {
        let track = self.group_details.get(id)?;
        let is_current = self.group_age(id).is_none();
        is_current.then_some(track)
    }

    /// Returns the entry of a group in the list.
    pub fn listed_group(&self, id: &str) -> Option<&Group> {
        let groups = &self.groups.as_ref()?.value.0;
        groups.binary_search_by(|group| (*group.id).cmp(id)).ok().map(|index| &groups[index])
    }

    /// Returns the state of a group: that of its current details, which its page shows, or else that in the list.
    pub fn group_state(&self, id: &str) -> Option<&str> {
        let described = self.group_track(id).map(|track| &*track.latest.value.state);
        described.or_else(|| self.listed_group(id)?.state.as_deref())
    }

    /// Returns the summary of a group, unless it is outdated or the last request for the group failed.
    pub fn group_summary(&self, id: &str) -> Option<&Arc<GroupSummary>> {
        self.watched.groups.get(id).filter(|summary| self.is_current(summary))
    }

    pub(super) fn is_current(&self, summary: &GroupSummary) -> bool {
        self.outdated(Time(summary.at_ms), SUMMARY_CURRENT).is_none()
            && !self.diagnosis.undescribed.contains_key(&summary.id)
    }

    /// Returns the rebalance of a group if it is stuck.
    pub fn stuck_rebalance(&self, id: &str) -> Option<&StuckRebalance> {
        if let Some(summary) = self.group_summary(id) {
            return summary.stuck.as_ref();
        }
        let reported = self.group_track(id).and_then(|track| track.report()?.stuck.as_ref());
        reported.or_else(|| self.diagnosis.rebalances.found.iter().find(|stuck| stuck.group == id))
    }

    /// Returns the summaries of the groups that have a problem, alarms first. Only a newer summary or the deletion of the
    /// group ends an alarm.
    pub fn groups_with_problems(&self) -> Vec<Arc<GroupSummary>> {
        if self.watched.groups.is_empty() {
            let searched = self.diagnosis.rebalances.found.iter().map(|stuck| stuck.group.as_str());
            let ids: BTreeSet<&str> = self.group_details.keys().map(|id| &**id).chain(searched).collect();
            let existing = ids.into_iter().filter(|id| self.may_exist(id));
            return existing.filter_map(|id| self.recorded_problem(id)).map(Arc::new).collect();
        }
        self.group_overview().problems.clone()
    }

    /// Returns the groups that exist but could not be described, with the reasons.
    pub(super) fn unread_groups(&self) -> impl Iterator<Item = (&Arc<str>, &UnknownReason)> {
        self.diagnosis.undescribed.iter().filter(|(id, _)| self.may_exist(id))
    }

    /// Returns false if a group was deleted. Its details outlive it.
    fn may_exist(&self, id: &str) -> bool {
        self.groups.is_none() || self.diagnosis.hidden.groups.is_some() || self.listed_group(id).is_some()
    }

    /// Returns true if all coordinators have listed their groups. Missing rights can still hide some.
    pub fn is_group_list_complete(&self) -> bool {
        let have_all_answered = self.groups.as_ref().is_some_and(|seen| seen.value.1.is_empty());
        let lacks_coordinator =
            self.topic_summary(CONSUMER_OFFSETS).is_some_and(|topic| topic.counts.offline > 0);
        have_all_answered && !lacks_coordinator
    }

    /// Returns the alarm of a group in a recording of an earlier release, which has no summaries.
    fn recorded_problem(&self, id: &str) -> Option<GroupSummary> {
        let stuck = self.stuck_rebalance(id);
        let problem = stuck.map(GroupProblem::of_rebalance).or_else(|| {
            let track = self.group_track(id)?;
            let report = track
                .report()
                .filter(|report| matches!(report.verdict, GroupVerdict::Stuck | GroupVerdict::Blocked))?;
            let is_alarm =
                track.latest.as_of.0.saturating_sub(track.unread_since()?.at_ms) > Limit::WithMembers.ms();
            let evidence = report.findings.first()?.evidence.clone();
            Some(GroupProblem::new(CauseKind::StuckGroup, is_alarm, evidence))
        })?;
        Some(GroupSummary {
            id: id.into(),
            at_ms: self.now.0,
            state: String::new(),
            members: 0,
            verdict: GroupVerdict::Stuck,
            topics: Vec::new(),
            stuck: stuck.cloned(),
            problem: Some(problem),
            other_problems: Vec::new(),
            unknown_lateness: None,
            last: kr_health::LastActivity::default(),
            findings: Vec::new(),
        })
    }

    pub(super) fn observe_summaries(&mut self, summaries: Vec<Arc<GroupSummary>>) {
        self.derived.groups = Arc::default();
        for summary in summaries {
            if self.diagnosis.undescribed.contains_key(&summary.id) {
                self.diagnosis.undescribed.remove(&summary.id);
            }
            self.watched.groups.insert(Arc::clone(&summary.id), summary);
        }
    }

    pub(super) fn observe_group_list(&mut self, mut seen: ObservedValue<(Vec<Group>, Vec<UnknownReason>)>) {
        self.derived.groups = Arc::default();
        seen.value.0.sort_by(|a, b| a.id.cmp(&b.id));
        for group in &seen.value.0 {
            group.state.iter().for_each(|state| self.end_stuck_rebalance(&group.id, state));
        }
        let is_listed = |id: &Arc<str>| seen.value.0.binary_search_by(|group| group.id.cmp(id)).is_ok();
        self.watched.groups.retain(|id, _| is_listed(id));
        // The page of a deleted group keeps showing the reason.
        self.diagnosis.undescribed.retain(|id, _| is_listed(id) || self.group_details.contains_key(id));
        self.groups = Some(seen);
    }

    pub(super) fn observe_groups(&mut self, seen: ObservedValue<Vec<(GroupDetail, Option<GroupReport>)>>) {
        self.derived.groups = Arc::default();
        for (detail, report) in seen.value {
            let id = detail.id.clone();
            self.end_stuck_rebalance(&id, &detail.state);
            if self.diagnosis.undescribed.contains_key(&id) {
                self.diagnosis.undescribed.remove(&id);
            }
            // Samples from an earlier visit say nothing about the present trend.
            let is_recent = |track: &GroupTrack| seen.as_of.since(track.latest.as_of) < DETAILS_CURRENT;
            let before = self.group_details.remove(&id).filter(is_recent);
            let (lag, ends, behind) =
                before.map(|track| (track.lag, track.ends, track.analysis.behind)).unwrap_or_default();
            let analysis = GroupAnalysis { report: report.map(Arc::new), behind };
            let latest = ObservedValue::new(detail, seen.as_of, seen.source);
            let mut track = GroupTrack { latest, lag, ends, analysis };
            track.sample();
            self.group_details.insert(id, track);
        }
        bound(&mut self.group_details, ENDS_MAX, |track| track.latest.as_of);
    }

    /// Records why groups could not be described. The reason stays until a group is described again.
    pub(super) fn observe_undescribed(&mut self, groups: Vec<(Arc<str>, UnknownReason)>) {
        self.derived.groups = Arc::default();
        if !groups.is_empty() {
            self.diagnosis.undescribed.extend(groups);
            bound(&mut self.diagnosis.undescribed, ENDS_MAX, |_| Time::default());
        }
    }

    /// Removes the finding of the search if a newer response shows that the rebalance has moved on.
    fn end_stuck_rebalance(&mut self, id: &str, state: &str) {
        let is_over = |stuck: &StuckRebalance| stuck.group == id && stuck.state != state;
        if self.diagnosis.rebalances.found.iter().any(is_over) {
            self.diagnosis.rebalances.found.retain(|stuck| !is_over(stuck));
        }
    }

    /// Returns the analyses of all groups that have one, for a recording.
    pub fn group_analyses(&self) -> Vec<(Arc<str>, GroupAnalysis)> {
        let tracks =
            self.group_details.iter().filter(|(_, track)| track.analysis != GroupAnalysis::default());
        tracks.map(|(id, track)| (id.clone(), track.analysis.clone())).collect()
    }

    /// Restores the result of [`Self::group_analyses`].
    pub fn restore_group_analyses(&mut self, analyses: Vec<(Arc<str>, GroupAnalysis)>) {
        for (id, analysis) in analyses {
            if let Some(track) = self.group_details.get_mut(&id) {
                track.analysis = analysis;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::NodeId;

    use super::*;
    use crate::requests::{Failure, Purpose};
    use crate::snapshot::{Observation, Source};

    fn observed<T>(value: T) -> ObservedValue<T> {
        ObservedValue::new(value, Time(0), Source::Groups)
    }

    /// Returns a cluster with the late group `late`, and some stopped groups that have a note.
    fn cluster_with_notes(count: usize) -> ClusterState {
        let note = GroupProblem::new(CauseKind::StoppedGroup, false, Vec::new());
        let alarm = GroupProblem::new(CauseKind::LateGroup, true, Vec::new());
        let mut summaries: Vec<_> =
            (0..count).map(|number| summary(&format!("job-{number}"), &note)).collect();
        summaries.push(summary("late", &alarm));
        let listed = summaries.iter().map(|summary| Group {
            id: Arc::clone(&summary.id),
            group_type: None,
            state: Some("Empty".into()),
            coordinator: NodeId(1),
        });

        let mut cluster = ClusterState::default();
        cluster.observe(Observation::Groups(observed((listed.collect(), Vec::new()))));
        cluster.observe(Observation::GroupSummaries(observed(summaries)));
        cluster
    }

    fn summary(id: &str, problem: &GroupProblem) -> Arc<GroupSummary> {
        Arc::new(GroupSummary {
            id: id.into(),
            at_ms: 0,
            state: "Empty".to_owned(),
            members: 0,
            verdict: GroupVerdict::Dead,
            topics: Vec::new(),
            stuck: None,
            problem: Some(problem.clone()),
            other_problems: Vec::new(),
            unknown_lateness: None,
            last: kr_health::LastActivity::default(),
            findings: Vec::new(),
        })
    }

    fn fail_to_describe(cluster: &mut ClusterState, id: &str) {
        cluster.observe(Observation::UndescribedGroups(observed(vec![(id.into(), UnknownReason::NotAsked)])));
    }

    fn kinds(cluster: &ClusterState) -> Vec<CauseKind> {
        cluster.causes().iter().map(|cause| cause.kind).collect()
    }

    #[test]
    fn missing_data_ends_a_note_but_no_alarm() {
        let mut cluster = cluster_with_notes(1);
        fail_to_describe(&mut cluster, "late");
        assert_eq!(kinds(&cluster), [CauseKind::LateGroup, CauseKind::StoppedGroup]);

        cluster.tick(Time(3_600_000));
        assert_eq!(kinds(&cluster), [CauseKind::LateGroup]);
        assert_eq!(cluster.unmeasured_groups(), 2);
    }

    #[test]
    fn alarm_remains_while_no_broker_answers() {
        let mut cluster = cluster_with_notes(1);
        cluster.observe(Observation::Quorum(observed(Err(UnknownReason::NotAsked))));

        cluster.fail(Failure {
            at: Time(0),
            purpose: Purpose::AllGroups,
            node: None,
            error: "refused".into(),
            is_total: true,
        });

        assert_eq!(kinds(&cluster), [CauseKind::NoAnswer, CauseKind::LateGroup]);
    }

    #[test]
    fn deleted_group_is_neither_late_nor_unread() {
        let mut cluster = cluster_with_notes(0);
        fail_to_describe(&mut cluster, "late");
        assert_eq!(cluster.facts().unread_groups.len(), 1);

        cluster.observe(Observation::Groups(observed(Default::default())));
        fail_to_describe(&mut cluster, "late");
        assert!(cluster.causes().is_empty() && cluster.facts().unread_groups.is_empty());
    }

    #[test]
    fn thousands_of_notes_follow_the_alarms_and_are_diagnosed_once_per_tick() {
        let mut cluster = cluster_with_notes(2_000);
        assert_eq!(&*cluster.groups_with_problems()[0].id, "late");
        assert!(cluster.is_group_calm(0) && !cluster.is_group_calm(2_000));
        assert_eq!(cluster.causes().len(), 2_001);

        fail_to_describe(&mut cluster, "job-0");
        assert_eq!(cluster.causes().len(), 2_001);
        cluster.tick(Time(1_000));
        assert_eq!(cluster.causes().len(), 2_000);
    }
}
