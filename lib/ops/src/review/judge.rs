//! Lets the diagnosis judge the predicted facts, and reports what is new. The review reads brokers, topics and configs, so
//! rules about the quorum, disks, groups and transactions do not guard a change.
//!
//! Partitions that stop taking writes are reported after each step. During a reassignment, brokers count the new replicas
//! before they are in sync. So a partition with fewer replicas than `min.insync.replicas` takes writes before and after a
//! move, but not during it.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_health::checks::{self, Finding};
use kr_health::{Cause, CauseKind, Facts, Severity, diagnose};
use kr_text::count::counted;

use super::state::{MIN_ISR, State};
use super::verdict::{PredictedPartition, Review, Risk, Warning};
use super::{predict, wait};

/// Checks whose findings in existing topics the steps report themselves, because they need a confirmation.
const OF_STEPS: [&str; 3] = ["P01", "P02", "S01"];

/// Remembers the partitions that rejected writes before the changes, or that were reported.
pub struct Judge<'a> {
    before: &'a Facts,
    rejecting: BTreeSet<TopicPartition>,
}

/// Returns the partitions that reject writes with `acks=all`.
fn rejecting(facts: &Facts) -> impl Iterator<Item = TopicPartition> {
    let found = facts
        .partitions()
        .filter(|(topic, at)| facts.replication(topic, at).is_under_min(facts.min_isr(topic)) == Some(true));
    found.map(|(topic, partition)| TopicPartition::new(topic.name.as_str(), partition.id))
}

impl<'a> Judge<'a> {
    pub fn new(before: &'a Facts) -> Self {
        Self { before, rejecting: rejecting(before).collect() }
    }

    /// Reports the partitions that reject writes for the first time.
    pub fn check_step(&mut self, state: &State, review: &mut Review) {
        let (facts, mut warnings, mut is_any_temporary) = (&state.facts, Vec::new(), false);
        for name in rejecting(facts).filter(|name| predict::topic(self.before, &name.topic).is_some()) {
            let (Some(topic), Some(partition)) =
                (predict::topic(facts, &name.topic), predict::partition(facts, &name))
            else {
                continue;
            };
            if !self.rejecting.insert(name.clone()) {
                continue;
            }
            let min_isr = facts.min_isr(topic);
            let is_until_copied = min_isr.is_some_and(|min_isr| wait::needs_copy(facts, &name, min_isr));
            // Producers retry for longer than a brief copy takes.
            let is_brief = is_until_copied && state.own_moves.get(&name) == Some(&true);
            review.raise(if is_brief { Risk::Careful } else { Risk::Lossy });
            is_any_temporary |= is_until_copied;
            let until = if is_until_copied { " until its new replicas are copied" } else { "" };
            let (in_sync, needed) = (
                counted(partition.isr.len(), "replica"),
                min_isr.map_or(1, |min| min.of(partition.replicas.len())),
            );
            let text = format!(
                "{name} keeps {in_sync} in sync and needs {needed}: writes with acks=all will be rejected{until}"
            );
            let key = format!("{name} rejects writes{}", if is_brief { " briefly" } else { until });
            warnings.push((name, Warning::keyed(text, key)));
        }
        if !warnings.is_empty() {
            review.effects.push(format!(
                "below {MIN_ISR}, consumers do not see new records either, not even those with acks=1"
            ));
        }
        review.warn_by_topic(warnings);
        if is_any_temporary {
            review.warn([Warning::advice(format!(
                "to keep writing, lower {MIN_ISR} first, and raise it after the copy"
            ))]);
        }
    }

    /// Reports the state in which the cluster ends, when all reassignments have run as far as they can.
    pub fn check_end(mut self, state: &mut State, review: &mut Review) {
        // The changes are not responsible for what the reassignments of others lead to.
        let mut unchanged = self.before.clone();
        predict::finish_moves(&mut unchanged);
        self.rejecting.extend(rejecting(&unchanged));
        predict::finish_moves(&mut state.facts);
        self.check_step(state, review);
        let causes = new_causes(&unchanged, &state.facts);
        review.warn(causes.iter().map(|cause| {
            Warning::predicted_as(
                &format!("{} of {}", cause.kind.name(), cause.target),
                format!("afterwards, {}", cause.summary()),
            )
        }));
        for findings in new_findings(&unchanged, &state.facts, &causes).into_values() {
            review.warn(findings.iter().map(|Finding { check, symptom, .. }| {
                Warning::predicted_as(
                    &format!("{} of {}", check.id, symptom.subject),
                    format!(
                        "afterwards, {}: {} ({}; check {})",
                        symptom.subject, check.title, symptom.evidence, check.id
                    ),
                )
            }));
        }
        review.predicted = changed_partitions(self.before, &state.facts);
    }
}

/// Returns the alarms that did not exist before. A follower that lags behind another leader is still the same problem.
fn new_causes(before: &Facts, after: &Facts) -> Vec<Cause> {
    let is_lag = |cause: &Cause| (CauseKind::Throttle..=CauseKind::SlowBroker).contains(&cause.kind);
    let (known, mut causes) = (diagnose(before), diagnose(after));
    let is_same = |one: &Cause, other: &Cause| {
        (one.kind, &one.target) == (other.kind, &other.target) || is_lag(one) && is_lag(other)
    };
    causes.retain(|cause| cause.is_alarm() && !known.iter().any(|old| is_same(old, cause)));
    causes
}

/// Returns the new warnings and errors of each check that these causes do not explain, those of the user's topics first.
fn new_findings(before: &Facts, after: &Facts, causes: &[Cause]) -> BTreeMap<&'static str, Vec<Finding>> {
    let all: Vec<_> = checks::checks().filter(|check| check.severity >= Severity::Warning).collect();
    let known: BTreeSet<_> =
        checks::run(before, &all).into_iter().map(|old| (old.check.id, old.symptom.subject)).collect();
    let (mut findings, mut seen, mut by_check) =
        (checks::run(after, &all), BTreeSet::new(), BTreeMap::<_, Vec<_>>::new());
    findings.sort_by_key(|finding| finding.symptom.subject.starts_with("topic __"));
    for finding in findings {
        let (id, subject) = (finding.check.id, &finding.symptom.subject);
        let existed =
            subject.strip_prefix("topic ").is_none_or(|name| predict::topic(before, name).is_some());
        let had = |id| known.contains(&(id, subject.clone()));
        // P01 to P04 are the degrees of one problem, the worst first.
        let was_worse = ("P02"..="P04").contains(&id)
            && ["P01", "P02", "P03"].into_iter().any(|worse| worse < id && had(worse));
        let is_reported =
            existed && OF_STEPS.contains(&id) || causes.iter().any(|cause| cause.explains(id, subject));
        if !had(id)
            && !was_worse
            && !is_reported
            && (existed || seen.insert((subject.clone(), finding.symptom.evidence.clone())))
        {
            by_check.entry(id).or_default().push(finding);
        }
    }
    by_check
}

/// Returns the existing partitions that end with other replicas, another leader or another minimum.
fn changed_partitions(before: &Facts, after: &Facts) -> Vec<PredictedPartition> {
    let changed = after.partitions().filter_map(|(topic, partition)| {
        let old = predict::topic(before, &topic.name)?;
        let (old, new) = (
            PredictedPartition::of(before, old, old.partition(partition.id)?),
            PredictedPartition::of(after, topic, partition),
        );
        (old != new).then_some(new)
    });
    changed.collect()
}

/// Warns of the topics whose replicas or `min.insync.replicas` could not be read.
pub fn warn_of_unknown<'a>(topics: impl Iterator<Item = &'a str>, facts: &Facts, review: &mut Review) {
    let is_unknown =
        |name: &&str| predict::topic(facts, name).is_none_or(|topic| facts.min_isr(topic).is_none());
    let warning = |name| {
        format!("topic \"{name}\" may stop taking writes: its in-sync replicas or its {MIN_ISR} are unknown")
    };
    review.warn(topics.filter(is_unknown).collect::<BTreeSet<_>>().into_iter().map(warning));
}
