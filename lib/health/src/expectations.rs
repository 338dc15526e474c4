//! What a user expects of groups and topics. It overrides the guesses of the diagnosis about what is normal. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_kafka::topic_name::CONSUMER_OFFSETS;
use kr_text::count::counted;
use kr_text::duration::show_duration;
use kr_text::shell::operand;
use kr_text::wildcard::matches;

use crate::cause::Subject;
use crate::data::Data;
use crate::facts::Facts;
use crate::group::finding::problem;
use crate::group::{FindingId, GroupFinding, GroupProblem, GroupSummary, GroupVerdict, Since};
use crate::kind::CauseKind;

/// Problems whose only harm is that records wait.
const DELAYS: [CauseKind; 4] =
    [CauseKind::BlockedGroup, CauseKind::StuckGroup, CauseKind::StoppedGroup, CauseKind::SlowGroup];

/// Findings of the same nature.
const DELAY_FINDINGS: [FindingId; 4] =
    [FindingId::Blocked, FindingId::Stuck, FindingId::NoMembers, FindingId::Slow];

/// Expectations of a context. In their patterns, `*` stands for any text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Expectations {
    /// Patterns of groups that cause no finding.
    pub ignored_groups: Vec<String>,
    /// Patterns of topics whose partitions and lag cause no finding.
    pub ignored_topics: Vec<String>,
    /// Age that unread records may have, by pattern of groups. The pattern with the most fixed characters applies.
    pub max_lag: BTreeMap<String, Duration>,
    /// Data whose denial is no failure.
    pub denied: BTreeSet<Data>,
}

impl Expectations {
    /// Returns true if a group is ignored.
    pub fn ignores_group(&self, id: &str) -> bool {
        self.ignored_groups.iter().any(|pattern| matches(pattern, id))
    }

    /// Returns true if a topic is ignored. The offsets topic never is, because all groups depend on it.
    pub fn ignores_topic(&self, name: &str) -> bool {
        name != CONSUMER_OFFSETS && self.ignored_topics.iter().any(|pattern| matches(pattern, name))
    }

    /// Returns true if an object is ignored.
    pub fn ignores(&self, subject: &Subject) -> bool {
        match subject {
            Subject::Node(_) | Subject::Connector(_) => false,
            Subject::Topic(name) => self.ignores_topic(name),
            Subject::Partition(partition) => self.ignores_topic(&partition.topic),
            Subject::Group(id) => self.ignores_group(id),
        }
    }

    /// Returns the age that the unread records of a group may have.
    pub fn max_lag_of(&self, id: &str) -> Option<Duration> {
        let matching = self.max_lag.iter().filter(|(pattern, _)| matches(pattern, id));
        let (_, allowed) =
            matching.max_by_key(|(pattern, _)| (*pattern == id, pattern.replace('*', "").len()))?;
        Some(*allowed)
    }

    /// Says what is expected of a group, if anything.
    pub fn describe_group(&self, id: &str) -> Option<String> {
        if self.ignores_group(id) {
            return Some("the context ignores this group".to_owned());
        }
        Some(format!("the context allows a lag of {}", show_duration(self.max_lag_of(id)?)))
    }

    /// Says how many of these groups and topics are ignored, if any are.
    pub fn describe_ignored<'a>(
        &self,
        groups: impl Iterator<Item = &'a str>,
        topics: impl Iterator<Item = &'a str>,
    ) -> Option<String> {
        if self.ignored_groups.is_empty() && self.ignored_topics.is_empty() {
            return None;
        }

        let groups = groups.filter(|id| self.ignores_group(id)).count();
        let topics = topics.filter(|name| self.ignores_topic(name)).count();
        let ignored = match (groups, topics) {
            (0, 0) => return None,
            (_, 0) => counted(groups, "group"),
            (0, _) => counted(topics, "topic"),
            _ => format!("{} and {}", counted(groups, "group"), counted(topics, "topic")),
        };
        Some(format!("the context ignores {ignored}"))
    }

    /// Removes what is ignored from the facts, and judges the groups by their allowed lag. Says how much was removed.
    pub fn apply(&self, facts: &mut Facts) -> Option<String> {
        let groups = facts.groups.iter().map(|group| &group.id).chain(&facts.unread_groups);
        let topics = facts.topics.iter().map(|topic| topic.name.as_str());
        let ignored = self.describe_ignored(groups.map(|id| &**id), topics);

        facts.topics.retain(|topic| !self.ignores_topic(&topic.name));
        facts.topic_configs.retain(|name, _| !self.ignores_topic(name));
        facts.transactions.retain(|found| !self.ignores_topic(&found.topic_partition.topic));
        facts.history.unclean_elections.retain(|partition| !self.ignores_topic(&partition.topic));

        facts.unread_groups.retain(|id| !self.ignores_group(id));
        facts.groups.retain(|group| !self.ignores_group(&group.id));
        for group in &mut facts.groups {
            let problem = self.problem_of(group);
            if problem != group.problem {
                Arc::make_mut(group).problem = problem;
            }
        }
        ignored
    }

    /// Judges the findings about a group like its problem. Returns true if any has become a note.
    pub fn adjust(&self, group: &GroupSummary, findings: &mut Vec<GroupFinding>) -> bool {
        let expected = self.problem_of(group);
        let is_ignored = self.ignores_group(&group.id) || group.problem.is_some() && expected.is_none();
        let has_limit = self.max_lag_of(&group.id).is_some();

        if let Some(late) = expected.filter(|expected| expected.is_alarm && has_limit && !is_ignored) {
            if !findings.iter().any(|finding| finding.is_problem) {
                let advice = late.advice.unwrap_or_default();
                findings.splice(
                    0..0,
                    problem(FindingId::Late, "further behind than allowed", late.evidence, advice),
                );
            }
            return false;
        }

        let mut has_excused = false;
        for finding in findings.iter_mut().filter(|finding| finding.is_problem) {
            if is_ignored || has_limit && DELAY_FINDINGS.contains(&finding.id) {
                finding.is_problem = false;
                has_excused = true;
            }
        }
        has_excused
    }

    /// Returns true if a group is an alarm according to these expectations.
    pub fn is_alarm(&self, group: &GroupSummary) -> bool {
        !self.ignores_group(&group.id) && self.problem_of(group).is_some_and(|problem| problem.is_alarm)
    }

    /// Returns the problem that a group has according to these expectations.
    pub fn problem_of(&self, group: &GroupSummary) -> Option<GroupProblem> {
        let is_ignored = |problem: &GroupProblem| {
            !problem.stalled.is_empty() && problem.stalled.iter().all(|at| self.ignores_topic(&at.topic))
        };
        let problem = group.problem.clone().filter(|problem| !is_ignored(problem));
        let Some(allowed) = self.max_lag_of(&group.id) else { return problem };

        let read = group.topics.iter().filter(|read| !read.is_abandoned && !self.ignores_topic(&read.topic));
        let Some(oldest) = Since::earliest(read.filter_map(|read| read.unread_since)) else { return problem };
        let waited = Duration::from_millis(u64::try_from(group.at_ms - oldest.at_ms).unwrap_or(0));

        if waited <= allowed {
            return problem.map(|problem| GroupProblem {
                is_alarm: problem.is_alarm && !DELAYS.contains(&problem.kind),
                ..problem
            });
        }
        let mut problem = problem.unwrap_or_else(|| late_group(group));
        problem.is_alarm = true;
        problem.evidence.push(format!(
            "records have waited for {}; the context allows {}",
            oldest.describe(group.at_ms),
            show_duration(allowed)
        ));
        Some(problem)
    }
}

/// Returns the problem of a group that is further behind than allowed, and has no other.
fn late_group(group: &GroupSummary) -> GroupProblem {
    let kind =
        if group.verdict == GroupVerdict::Dead { CauseKind::StoppedGroup } else { CauseKind::SlowGroup };
    GroupProblem {
        reason: Some("it is further behind than allowed".to_owned()),
        advice: Some(format!("see `kr group lag {} --time`", operand(&group.id))),
        ..GroupProblem::new(kind, true, Vec::new())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::tests::{group, healthy, orders, partition};
    use crate::diagnose::tests::{fence, summaries};
    use crate::group::TopicLag;
    use crate::nodes::Process;

    /// Returns the group `billing`, whose records in `orders` have waited for ten minutes.
    fn behind(kind: Option<CauseKind>) -> GroupSummary {
        let mut summary = group(kind.unwrap_or(CauseKind::SlowGroup));
        let unread_since = Some(Since { at_ms: summary.at_ms - 600_000, is_exact: true });
        summary.topics = vec![TopicLag {
            topic: "orders".into(),
            lag: Default::default(),
            unread_since,
            is_abandoned: false,
            sums: None,
        }];
        if kind.is_none() {
            summary.problem = None;
        }
        summary
    }

    fn allowing(limits: &[(&str, u64)]) -> Expectations {
        let limit =
            |(pattern, minutes): &(&str, u64)| ((*pattern).to_owned(), Duration::from_secs(minutes * 60));
        Expectations { max_lag: limits.iter().map(limit).collect(), ..Expectations::default() }
    }

    #[test]
    fn allowed_lag_decides_whether_a_delay_is_an_alarm() {
        for (limits, kind, is_alarm) in [
            (&[("billing", 11)][..], Some(CauseKind::StuckGroup), Some(false)),
            (&[("billing", 11)], Some(CauseKind::LostRecords), Some(true)),
            (&[("billing", 11)], None, None),
            (&[("billing", 9)], None, Some(true)),
            (&[("*", 1), ("bill*", 11)], None, None),
            (&[("other", 1)], None, None),
        ] {
            let problem = allowing(limits).problem_of(&behind(kind));
            assert_eq!(problem.map(|problem| problem.is_alarm), is_alarm, "{limits:?} {kind:?}");
        }
    }

    #[test]
    fn ignored_objects_are_counted_and_never_hide_a_broker() {
        let mut facts = Facts { groups: vec![behind(Some(CauseKind::StuckGroup)).into()], ..healthy() };
        orders(&mut facts).partitions[0] = partition(0, &[3]);
        fence(&mut facts, 3, Process::Down);
        let all = vec!["*".to_owned()];
        let expectations =
            Expectations { ignored_groups: all.clone(), ignored_topics: all, ..Expectations::default() };

        assert_eq!(
            expectations.apply(&mut facts).as_deref(),
            Some("the context ignores 1 group and 1 topic")
        );
        assert_eq!(summaries(&facts), ["broker 3 is down: 1 partition under-replicated"]);
    }

    #[test]
    fn allowed_lag_excuses_only_findings_about_delays() {
        let finding = |id| problem(id, "", vec![String::new()], "").unwrap();
        let mut findings = vec![finding(FindingId::Stuck), finding(FindingId::NoLeader)];
        assert!(allowing(&[("billing", 11)]).adjust(&behind(Some(CauseKind::StuckGroup)), &mut findings));
        assert_eq!([findings[0].is_problem, findings[1].is_problem], [false, true]);

        let mut none = Vec::new();
        allowing(&[("billing", 9)]).adjust(&behind(None), &mut none);
        assert_eq!(none[0].id, FindingId::Late);
    }

    #[test]
    fn lag_in_an_ignored_topic_is_no_problem() {
        let expectations = Expectations { ignored_topics: vec!["ord*".to_owned()], ..allowing(&[("*", 1)]) };
        assert_eq!(expectations.problem_of(&behind(Some(CauseKind::StuckGroup))), None);
    }
}
