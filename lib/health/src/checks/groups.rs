//! Checks of the progress of groups. [`crate::GroupSummary`] has their problems.

use kr_kafka::finding::{Severity, Symptom};

use super::check::{Check, Rule};
use crate::cause::CauseKind;
use crate::facts::{Data, Facts};

/// Data that every check of groups needs.
pub(super) const GROUP_DATA: &[Data] = &[Data::Groups, Data::GroupProgress];
/// The same with the topics, because the offsets of hidden topics are hidden as well.
const LAG_DATA: &[Data] = &[Data::Topics, Data::Groups, Data::GroupProgress];

/// Checks of this category.
pub const CHECKS: &[Check] = &[
    Check {
        id: "G01",
        severity: Severity::Warning,
        title: "group makes no progress",
        fix: "a member hangs, fails on the same record again and again, or commits rarely; see `kr group peek GROUP`",
        rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::StuckGroup) },
    },
    Check {
        id: "G02",
        severity: Severity::Warning,
        title: "group falls behind",
        fix: "add members, up to the number of partitions, or process each record faster",
        rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::SlowGroup) },
    },
    Check {
        id: "G03",
        severity: Severity::Warning,
        title: "group has no members, and its lag grows",
        fix: "start its consumers, unless it is a batch job between two runs",
        rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::StoppedGroup) },
    },
    Check {
        id: "G04",
        severity: Severity::Warning,
        title: "group is in a rebalance loop",
        fix: "look in the logs of its clients for crashes, and for polls that exceed max.poll.interval.ms",
        rule: Rule { needs: GROUP_DATA, judge: |facts| problems(facts, CauseKind::RebalanceLoop) },
    },
    Check {
        id: "G05",
        severity: Severity::Warning,
        title: "retention is about to delete unread records",
        fix: "raise retention.ms or retention.bytes of the topic until the group has caught up",
        rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::ExpiringRecords) },
    },
    Check {
        id: "G06",
        severity: Severity::Warning,
        title: "committed offset is outside the log",
        fix: "records were deleted unread, or the log was truncated; choose where to continue with `kr group reset GROUP`",
        rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::LostRecords) },
    },
    Check {
        id: "G07",
        severity: Severity::Warning,
        title: "group waits for an open transaction",
        fix: "find its producer with `kr txn list`",
        rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::BlockedGroup) },
    },
    Check {
        id: "G08",
        severity: Severity::Information,
        title: "group has offsets in a topic that it no longer reads",
        fix: "its lag there keeps growing; run `kr offset delete GROUP --topic TOPIC`",
        rule: Rule { needs: LAG_DATA, judge: abandoned_topics },
    },
];

/// Reports the groups with a problem of this kind. One that is no alarm yet is information.
pub(super) fn problems(facts: &Facts, kind: CauseKind) -> Vec<Symptom> {
    let symptoms = facts.groups.iter().filter_map(|group| {
        let problem = group.problem.as_ref().filter(|problem| problem.kind == kind)?;
        let symptom = Symptom::of(format!("group {}", group.id), problem.evidence.join("; "));
        Some(if problem.is_alarm { symptom } else { symptom.at(Severity::Information) })
    });
    symptoms.collect()
}

fn abandoned_topics(facts: &Facts) -> Vec<Symptom> {
    let topics = facts.groups.iter().flat_map(|group| group.topics.iter().map(move |topic| (group, topic)));
    let abandoned = topics.filter(|(_, topic)| topic.is_abandoned);
    abandoned
        .map(|(group, topic)| {
            Symptom::of(format!("group {}", group.id), format!("topic {}, lag {}", topic.topic, topic.lag))
        })
        .collect()
}
