//! Checks of the progress of groups. [`crate::GroupSummary`] has their problems.

use kr_kafka::finding::Severity;

use super::check::{Check, Rule, Symptom};
use crate::check_id::CheckId;
use crate::data::Data;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::target::Target;

/// Data that every check of groups needs.
pub(crate) const GROUP_DATA: &[Data] = &[Data::Groups, Data::GroupProgress];
/// The same with the topics, because the offsets of hidden topics are hidden as well.
pub(crate) const LAG_DATA: &[Data] = &[Data::Topics, Data::Groups, Data::GroupProgress];

/// Checks of this category.
pub const CHECKS: &[Check] = &[Check {
    id: CheckId::AbandonedTopic,
    severity: Severity::Information,
    title: "group has offsets in a topic that it no longer reads",
    fix: "if that is a mistake, keep the offsets and subscribe again; if it is intended, `kr offset delete GROUP --topic TOPIC` abandons the records in that lag",
    rule: Rule { needs: LAG_DATA, judge: abandoned_topics },
}];

/// Reports the groups with a problem of this kind. It is information unless it is an alarm, or explains one.
pub(crate) fn problems(facts: &Facts, kind: CauseKind) -> Vec<Symptom> {
    let symptoms = facts.groups.iter().filter_map(|group| {
        let problem =
            group.problems().find(|problem| problem.kind == kind || problem.explanation == Some(kind))?;
        let symptom = Symptom::about(Target::Group(group.id.clone()), problem.evidence.join("; "));
        Some(if problem.is_alarm { symptom } else { symptom.at(Severity::Information) })
    });
    symptoms.collect()
}

fn abandoned_topics(facts: &Facts) -> Vec<Symptom> {
    let topics = facts.groups.iter().flat_map(|group| group.topics.iter().map(move |topic| (group, topic)));
    let abandoned = topics.filter(|(_, topic)| topic.is_abandoned);
    abandoned
        .map(|(group, topic)| {
            Symptom::about(
                Target::Group(group.id.clone()),
                format!("topic {}, lag {}", topic.topic, topic.lag),
            )
        })
        .collect()
}
