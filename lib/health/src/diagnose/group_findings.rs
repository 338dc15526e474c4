//! Finds the problems of a group by comparing observations of it. Each finding has its evidence. Pure.

use kr_text::count::counted;
use kr_text::shell::option;

use crate::group::finding::{FindingId, GroupFinding, names, note};
use crate::group::progress::{commits_rarely, left_behind};
use crate::group::rebalance::{members_changed, rebalancing, reconciling};
use crate::group::unread::describe_unread;
use crate::group::{GroupAlarms, GroupEvidence, GroupVerdict, Since, quota};
use crate::problems::{
    blocked_group, expiring_records, late_group, lost_records, rebalance_loop, slow_group, stopped_group,
    stuck_group,
};

/// Rules in the order of their findings.
const RULES: &[fn(&GroupEvidence) -> Option<GroupFinding>] = &[
    stopped_group::find,
    stuck_group::not_ready,
    lost_records::find,
    rebalance_loop::find,
    rebalancing,
    members_changed,
    reconciling,
    stuck_group::no_leader,
    unreadable,
    late_group::unknown_wait,
    hidden_topics,
    expiring_records::find,
    stuck_group::unassigned,
    blocked_group::find,
    blocked_group::live_transaction,
    stuck_group::find,
    slow_group::find,
    late_group::catching_up,
    slow_group::behind,
    slow_group::near_limit,
    quota::find,
    commits_rarely,
    abandoned_topics,
    never_committed,
    idle_members,
];

/// Findings for which a single observation is too little, because healthy groups show the same for a moment.
const NEED_COMPARISON: &[FindingId] = &[
    FindingId::NoMembers,
    FindingId::NotReady,
    FindingId::Reconciling,
    FindingId::Blocked,
    FindingId::Expiring,
];
/// Findings about rebalances.
const REBALANCES: &[FindingId] =
    &[FindingId::RebalanceLoop, FindingId::Rebalancing, FindingId::MembersChanged, FindingId::Reconciling];
/// Findings that follow from a rebalance loop, and that would blame its healthy members.
const EFFECTS_OF_LOOP: &[FindingId] = &[
    FindingId::Rebalancing,
    FindingId::MembersChanged,
    FindingId::Reconciling,
    FindingId::Stuck,
    FindingId::Slow,
];
/// Findings whose only harm is that records wait.
const DELAYS: &[FindingId] = &[FindingId::Blocked, FindingId::Stuck, FindingId::NoMembers, FindingId::Slow];
/// Findings about records that retention deletes.
const RETENTION: &[FindingId] = &[FindingId::OutOfRange, FindingId::Expiring];

impl GroupEvidence {
    /// Derives all findings: alarms, then other problems, then the rest.
    pub fn findings(&self) -> Vec<GroupFinding> {
        self.without_ignored_topics().findings_and_alarms().0
    }

    /// Returns true if the context excuses a problem: it ignores the group, or allows its delay.
    pub fn is_expected(&self, finding: &GroupFinding) -> bool {
        let id = &self.second.group.id;
        let is_allowed = self.expectations.max_lag_of(id).is_some()
            && DELAYS.contains(&finding.id)
            && late_group::alarm(self).is_none();
        finding.is_problem && (is_allowed || self.expectations.ignores_group(id))
    }

    pub(super) fn findings_and_alarms(&self) -> (Vec<GroupFinding>, GroupAlarms) {
        let id = &self.second.group.id;
        let mut found = self.apply_rules();
        let mut alarms = GroupAlarms::default();

        if !self.expectations.ignores_group(id) {
            alarms.retention = self.raise_retention_alarms(&mut found);
            alarms.late = late_group::alarm(self);
            found.splice(0..0, alarms.late.as_ref().and_then(|late| late_group::finding(self, late)));
        }
        if let Some(stopped) = found.iter_mut().find(|finding| finding.id == FindingId::NoMembers) {
            stopped.advice = self.with_declare_hint(&stopped.advice);
        }

        found.sort_by_key(|finding| {
            let is_loss = finding.is_alarm && finding.id == FindingId::OutOfRange;
            (!is_loss, !finding.is_alarm, !finding.is_problem)
        });
        (found, alarms)
    }

    /// Adds the command that declares a limit to some advice, if the group has neither members nor such a limit.
    pub(super) fn with_declare_hint(&self, advice: &str) -> String {
        let group = &self.second.group;
        if group.members.is_empty() && self.expectations.describe_group(&group.id).is_none() {
            format!("{advice}; {}", self.expectations.declare_hint(&group.id))
        } else {
            advice.to_owned()
        }
    }

    /// Makes the findings about retention alarms unless the group may be forgotten, and adds those that have just ended.
    /// Returns each with the last time at which it was true.
    fn raise_retention_alarms(&self, found: &mut Vec<GroupFinding>) -> Vec<(GroupFinding, i64)> {
        let now_ms = self.second.at_ms;
        let mut alarms = Vec::new();
        for &id in RETENTION {
            let current = found.iter_mut().find(|finding| finding.id == id && finding.is_problem);
            let earlier = self.earlier_alarms.recent_retention(now_ms).find(|(finding, _)| finding.id == id);

            if let Some(current) = current
                && (self.is_in_use() || late_group::limit(self).is_some())
            {
                current.is_alarm = true;
                alarms.push((current.clone(), now_ms));
            } else if let Some((earlier, true_ms)) = earlier {
                let ago = Since { at_ms: *true_ms, is_exact: true }.describe(now_ms);
                let mut past = GroupFinding { is_problem: false, ..earlier.clone() };
                past.evidence.insert(0, format!("last seen {ago} ago; the alarm lasts for five minutes"));
                found.retain(|finding| finding.id != id);
                found.push(past);
                alarms.push((earlier.clone(), *true_ms));
            }
        }
        alarms
    }

    fn apply_rules(&self) -> Vec<GroupFinding> {
        let mut found: Vec<GroupFinding> = RULES.iter().filter_map(|rule| rule(self)).collect();
        if self.is_provisional {
            found.retain(|finding| !NEED_COMPARISON.contains(&finding.id));
        }

        let has = |id| found.iter().any(|finding| finding.id == id);
        if has(FindingId::Stuck) && !left_behind(self).is_empty() {
            // Consumers that crash on a record come and go.
            for finding in &mut found {
                finding.is_problem &= finding.id != FindingId::NoMembers && !REBALANCES.contains(&finding.id);
            }
        } else if has(FindingId::RebalanceLoop) {
            let is_restarting = self.restarts_without_commit();
            found.retain(|finding| {
                let is_between_starts = is_restarting && finding.id == FindingId::NoMembers;
                !is_between_starts && !EFFECTS_OF_LOOP.contains(&finding.id)
            });
        }
        found
    }

    /// Returns the verdict that follows from the findings.
    pub fn verdict(&self, findings: &[GroupFinding]) -> GroupVerdict {
        use FindingId::*;

        let has = |ids: &[FindingId]| {
            findings.iter().any(|finding| finding.is_problem && ids.contains(&finding.id))
        };
        let is_caught_up = self.second.is_caught_up();
        let is_idle = self.second.group.members.is_empty() && is_caught_up;
        match () {
            () if has(&[NoMembers]) => GroupVerdict::Dead,
            () if has(REBALANCES) => GroupVerdict::Rebalancing,
            () if has(&[Blocked]) => GroupVerdict::Blocked,
            () if has(&[Stuck, NoLeader, Unassigned, NotReady]) => GroupVerdict::Stuck,
            () if has(&[OutOfRange]) && !is_idle => GroupVerdict::Stuck,
            () if has(&[Slow, Expiring]) => GroupVerdict::Slow,
            () if self.is_provisional && !is_caught_up => GroupVerdict::Measuring,
            () if !self.unreadable.is_empty() || self.hidden.is_some() => GroupVerdict::Unknown,
            () if self.second.group.members.is_empty() && !stopped_group::is_committing(self) => {
                GroupVerdict::Empty
            }
            () if is_caught_up => GroupVerdict::CaughtUp,
            () => GroupVerdict::Working,
        }
    }
}

fn unreadable(case: &GroupEvidence) -> Option<GroupFinding> {
    note(
        FindingId::Unreadable,
        format!("the lag in {} is unknown", counted(case.unreadable.len(), "partition")),
        case.unreadable.iter().map(|(partition, why)| format!("{partition}: {why}")).collect(),
        "the members may still be able to read them",
    )
}

fn hidden_topics(case: &GroupEvidence) -> Option<GroupFinding> {
    note(
        FindingId::HiddenTopics,
        "the group may read topics that this user cannot see",
        case.hidden.iter().cloned().collect(),
        "the findings cover only the visible topics",
    )
}

fn abandoned_topics(case: &GroupEvidence) -> Option<GroupFinding> {
    let topics: Vec<String> = case.second.times.abandoned.iter().map(ToString::to_string).collect();
    let selection: Vec<String> = topics.iter().map(|topic| option("--topic", topic)).collect();
    let abandoned = case
        .second
        .positions
        .iter()
        .filter(|(partition, _)| case.second.times.abandoned.contains(&partition.topic));
    let advice = format!(
        "if that is a mistake, keep the offsets and subscribe again; if it is intended, `kr offset delete {} {}` abandons {}",
        case.operand(),
        selection.join(" "),
        describe_unread(abandoned.map(|(_, position)| position).collect())
    );

    note(
        FindingId::AbandonedTopics,
        format!("the group no longer reads {}", counted(topics.len(), "topic")),
        topics,
        advice,
    )
}

fn never_committed(case: &GroupEvidence) -> Option<GroupFinding> {
    let observation = &case.second;
    let owners = observation.assigned();
    let silent = observation.positions.iter().filter(|(_, position)| position.committed.is_none());
    let with_records = silent.filter_map(|(partition, position)| {
        let records = position.log.end? - position.log.start?;
        let member =
            owners.get(partition).map(|owners| format!(", read by {}", names(owners))).unwrap_or_default();
        (records > 0)
            .then(|| format!("{partition}: no committed offset, {}{member}", counted(records, "record")))
    });
    let evidence: Vec<String> = with_records.collect();
    note(
        FindingId::NeverCommitted,
        format!("no committed offset for {} with records", counted(evidence.len(), "partition")),
        evidence,
        "the group starts at the position set by auto.offset.reset; the lag is unknown until it commits",
    )
}

fn idle_members(case: &GroupEvidence) -> Option<GroupFinding> {
    let observation = &case.second;
    let members = observation.group.members.iter();
    let idle = members.filter(|member| member.assignment.as_ref().is_some_and(Vec::is_empty));
    let evidence: Vec<String> = idle.map(|member| format!("{} ({})", member.describe(), member.id)).collect();
    if !observation.is_settled() {
        return None;
    }
    note(
        FindingId::IdleMembers,
        format!("{} without partitions", counted(evidence.len(), "member")),
        evidence,
        "members beyond the number of partitions stay idle",
    )
}
