//! Lets the diagnosis judge the predicted facts, and reports what is new. The review reads brokers, topics and configs, so
//! rules about the quorum, disks, groups and transactions do not guard a change.
//!
//! Partitions that stop taking writes are reported after each step. During a reassignment, brokers count the new replicas
//! before they are in sync. So a partition with fewer replicas than `min.insync.replicas` takes writes before and after a
//! move, but not during it.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ConfigTarget, TopicPartition};
use kr_health::checks;
use kr_health::{Cause, CheckId, Facts, Family, Severity, TOPIC_KEYS, Target, diagnose};
use kr_kafka::configs::MIN_ISR;
use kr_kafka::topic_name;
use kr_text::count::counted;

use super::row::Subject;
use super::state::State;
use super::verdict::{PredictedPartition, Review};
use super::{elections, predict, wait};
use crate::change::Change;
use crate::finding::{Finding, Loss};

/// Checks whose findings in existing topics the steps report themselves, because they need a confirmation.
const REPORTED_BY_STEPS: [CheckId; 3] =
    [CheckId::Offline, CheckId::UnderMinIsr, CheckId::UncleanElectionEnabled];

/// Checks for too few in-sync replicas, the worst first.
const ISR_DEGREES: &[CheckId] =
    &[CheckId::Offline, CheckId::UnderMinIsr, CheckId::AtMinIsr, CheckId::UnderReplicated];

/// Checks for a low replication factor, the worst first.
const FACTOR_DEGREES: &[CheckId] =
    &[CheckId::SingleReplica, CheckId::ReplicasBelowMinIsr, CheckId::ReplicasAtMinIsr];

/// Checks whose new findings are only untidy, and lose nothing.
const UNTIDY: [CheckId; 5] = [
    CheckId::UnevenReplicas,
    CheckId::StaleThrottle,
    CheckId::DifferentSettings,
    CheckId::SingleReplicaByDefault,
    CheckId::MissingRacks,
];

/// Remembers the partitions that rejected writes before the changes, or that were reported.
pub struct Judge<'a> {
    before: &'a Facts,
    rejecting: BTreeSet<TopicPartition>,
}

/// Returns false if a step only sets configs of topics that the diagnosis does not look at.
pub fn can_affect_health(change: &Change) -> bool {
    let Change::SetConfigs(edits, _) = change else { return true };
    edits
        .iter()
        .any(|edit| !matches!(edit.target, ConfigTarget::Topic(_)) || TOPIC_KEYS.contains(&edit.key.as_str()))
}

/// Returns the partitions that reject writes with `acks=all`.
fn rejecting(facts: &Facts) -> impl Iterator<Item = TopicPartition> {
    facts.topics.iter().flat_map(move |topic| {
        let min_isr = facts.min_isr(topic);
        let partitions = topic.partitions.iter();
        partitions
            .filter(move |partition| facts.replication(topic, partition).is_under_min(min_isr) == Some(true))
            .map(move |partition| TopicPartition::new(topic.name.as_str(), partition.id))
    })
}

/// Partition that rejects writes with `acks=all`.
struct Rejection {
    in_sync: usize,
    needed: i32,
    length: Length,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Length {
    /// It ends with a copy that takes less time than producers retry.
    Brief,
    /// It ends when the new replicas are copied.
    UntilCopied,
    Lasting,
}

impl Rejection {
    fn of(name: &TopicPartition, state: &State) -> Option<Self> {
        let facts = &state.facts;
        let partition = predict::partition(facts, name)?;
        let min_isr = facts.min_isr(predict::topic(facts, &name.topic)?);

        let length = if !min_isr.is_some_and(|min_isr| wait::needs_copy(facts, name, min_isr)) {
            Length::Lasting
        } else if state.own_moves.get(name) == Some(&true) {
            Length::Brief
        } else {
            Length::UntilCopied
        };
        let needed = min_isr.map_or(1, |min| min.of(partition.replicas.len()));
        Some(Self { in_sync: partition.isr.len(), needed, length })
    }

    fn finding(&self, name: &TopicPartition) -> Finding {
        let until = if self.length == Length::Lasting { "" } else { " until its new replicas are copied" };
        let in_sync = counted(self.in_sync, "replica");
        let text = format!(
            "{name} keeps {in_sync} in sync and needs {}: writes with acks=all will be rejected{until}",
            self.needed
        );

        let finding = if self.length == Length::Brief {
            Finding::note(text)
        } else {
            Finding::consequence(Loss::Availability, text).keyed(format!("{name} rejects writes{until}"))
        };
        finding.about(Subject::new("partition", name), format!("{in_sync} of {}{until}", self.needed))
    }
}

impl<'a> Judge<'a> {
    pub fn new(before: &'a Facts) -> Self {
        Self { before, rejecting: rejecting(before).collect() }
    }

    /// Reports the partitions that reject writes for the first time.
    pub fn check_step(&mut self, state: &State, review: &mut Review) {
        let mut findings = Vec::new();
        let mut is_any_temporary = false;
        for name in rejecting(&state.facts) {
            let is_new_topic = predict::topic(self.before, &name.topic).is_none();
            if is_new_topic || !self.rejecting.insert(name.clone()) {
                continue;
            }
            let Some(rejection) = Rejection::of(&name, state) else { continue };

            is_any_temporary |= rejection.length != Length::Lasting;
            findings.push((name.clone(), rejection.finding(&name)));
        }

        if !findings.is_empty() {
            review.effects.push(format!(
                "below {MIN_ISR}, consumers do not see new records either, not even those with acks=1"
            ));
        }
        review.report_by_topic(findings);
        if is_any_temporary {
            review.report([Finding::note(format!(
                "to keep writing, lower {MIN_ISR} first, and raise it after the copy"
            ))]);
        }
    }

    /// Advances the predicted state until all reassignments have run as far as they can. Reports the problems that are new
    /// then, and stores the changed partitions in the review.
    pub fn check_end(mut self, state: &mut State, changes: &[Change], review: &mut Review) {
        if !changes.iter().any(can_affect_health) {
            return;
        }

        // The changes are not responsible for what the reassignments of others lead to.
        let mut baseline = Cow::Borrowed(self.before);
        if !self.before.under_way.is_empty() {
            predict::finish_moves(baseline.to_mut());
            self.rejecting.extend(rejecting(&baseline));
        }

        predict::finish_moves(&mut state.facts);
        elections::elect_after_moves(state, review);
        self.check_step(state, review);
        review.predicted = changed_partitions(self.before, &state.facts);
        review.report(unreachable_leaders(&baseline, &state.facts));

        let causes = new_causes(&baseline, &state.facts);
        // A new topic or a throttle takes nothing from the partitions that exist.
        let is_loss = !review.predicted.is_empty();
        review.report(causes.iter().map(|cause| {
            let text = format!("afterwards, {}", cause.summary());
            let finding =
                if is_loss { Finding::consequence(Loss::FaultTolerance, text) } else { Finding::note(text) };
            finding.keyed(format!("{} of {}", cause.kind.name(), cause.target)).predicted()
        }));

        let chosen = chosen_factors(changes);
        for found in new_findings(&baseline, &state.facts, &causes).into_values() {
            review.report(found.iter().filter_map(|found| finding_of(found, self.before, &chosen)));
        }
    }
}

/// Returns the checks that only repeat the replication factor which the user has chosen, for each new topic.
fn chosen_factors(changes: &[Change]) -> BTreeSet<(&str, CheckId)> {
    let mut chosen = BTreeSet::new();
    for change in changes {
        let Change::CreateTopics(topics) = change else { continue };
        for topic in
            topics.iter().filter(|topic| topic.replication_factor.is_some() || !topic.assignments.is_empty())
        {
            // A minimum above the factor contradicts it if the user has chosen both.
            let is_chosen = |check: &&CheckId| {
                **check != CheckId::ReplicasBelowMinIsr || !topic.configs.contains_key(MIN_ISR)
            };
            chosen.extend(FACTOR_DEGREES.iter().filter(is_chosen).map(|check| (topic.name.as_str(), *check)));
        }
    }
    chosen
}

/// Returns the finding for a check that fails after the changes. It omits a low replication factor that the user has chosen
/// for a new topic.
fn finding_of(
    found: &checks::Finding,
    before: &Facts,
    chosen: &BTreeSet<(&str, CheckId)>,
) -> Option<Finding> {
    let checks::Finding { check, symptom, .. } = found;
    let text = format!(
        "afterwards, {}: {} ({}; check {})",
        symptom.subject, check.title, symptom.evidence, check.id
    );
    let new_topic = match &symptom.subject {
        Target::Topic(name) if predict::topic(before, name).is_none() => Some(name.as_str()),
        _ => None,
    };

    let rejects_writes = matches!(check.id, CheckId::Offline | CheckId::UnderMinIsr);
    let finding = match new_topic {
        _ if rejects_writes => Finding::consequence(Loss::Availability, text),
        Some(name) if chosen.contains(&(name, check.id)) => return None,
        Some(_) => Finding::note(text),
        None if UNTIDY.contains(&check.id) => Finding::note(text),
        None => Finding::consequence(Loss::FaultTolerance, text),
    };
    let finding = finding.keyed(format!("{} of {}", check.id, symptom.subject)).predicted();
    let Target::Topic(name) = &symptom.subject else { return Some(finding) };
    Some(finding.about(Subject::topic(name), &symptom.evidence))
}

/// Reports each broker that does not answer and becomes a leader. Perhaps only this machine cannot reach it.
fn unreachable_leaders(before: &Facts, after: &Facts) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (&id, why) in after.unreachable.iter() {
        let gained = after.partitions().filter(|(topic, partition)| {
            let old = predict::topic(before, &topic.name).and_then(|old| old.partition(partition.id));
            partition.leader == Some(id) && old.is_none_or(|old| old.leader != Some(id))
        });
        let count = gained.count();
        if count > 0 {
            let text = format!(
                "broker {id} does not answer ({why}), and becomes the leader of {}: clients that cannot reach it either will fail",
                counted(count, "partition")
            );
            let key = format!("unreachable leader {id}");
            findings.push(Finding::consequence(Loss::Availability, text).keyed(key).predicted());
        }
    }
    findings
}

/// Returns the alarms that did not exist before. A follower that lags behind another leader is still the same problem.
fn new_causes(before: &Facts, after: &Facts) -> Vec<Cause> {
    let is_lag = |cause: &Cause| cause.kind.family() == Family::Replication;
    let is_same = |one: &Cause, other: &Cause| {
        (one.kind, &one.target) == (other.kind, &other.target) || is_lag(one) && is_lag(other)
    };

    let known = diagnose(before);
    let mut causes = diagnose(after);
    causes.retain(|cause| cause.is_alarm() && !known.iter().any(|old| is_same(old, cause)));
    causes
}

/// Returns the new warnings and errors of each check that these causes do not explain, those of the user's topics first.
fn new_findings(before: &Facts, after: &Facts, causes: &[Cause]) -> BTreeMap<CheckId, Vec<checks::Finding>> {
    let mut serious_checks: Vec<_> =
        checks::checks().filter(|check| check.severity >= Severity::Warning).collect();
    // The sender restores the throttles of the moves that end.
    let ends_moves = before.under_way.keys().any(|name| !after.under_way.contains_key(name));
    serious_checks.retain(|check| !ends_moves || check.id != CheckId::StaleThrottle);
    let found_before: BTreeSet<_> = checks::run(before, &serious_checks)
        .into_iter()
        .map(|old| (old.check.id, old.symptom.subject))
        .collect();

    let mut findings = checks::run(after, &serious_checks);
    let is_internal_topic =
        |subject: &Target| matches!(subject, Target::Topic(name) if topic_name::is_internal(name));
    findings.sort_by_key(|finding| is_internal_topic(&finding.symptom.subject));

    let mut evidence_of_new_topics = BTreeSet::new();
    let mut by_check = BTreeMap::<_, Vec<_>>::new();
    for finding in findings {
        let id = finding.check.id;
        let subject = &finding.symptom.subject;
        let was_found = |id: CheckId| found_before.contains(&(id, subject.clone()));
        // A problem that only gets milder is not new.
        let is_old = was_found(id) || worse_degrees(id).iter().copied().any(was_found);
        if is_old || causes.iter().any(|cause| cause.explains(id, subject)) {
            continue;
        }

        let is_new_topic = matches!(subject, Target::Topic(name) if predict::topic(before, name).is_none());
        let is_reported_already = if is_new_topic {
            // Several checks can make the same observation about a new topic.
            !evidence_of_new_topics.insert((subject.clone(), finding.symptom.evidence.clone()))
        } else {
            REPORTED_BY_STEPS.contains(&id)
        };
        if !is_reported_already {
            by_check.entry(id).or_default().push(finding);
        }
    }
    by_check
}

/// Returns the checks that find a worse degree of the same problem.
fn worse_degrees(check: CheckId) -> &'static [CheckId] {
    let worse =
        |degrees: &'static [CheckId]| Some(&degrees[..degrees.iter().position(|degree| *degree == check)?]);
    worse(ISR_DEGREES).or_else(|| worse(FACTOR_DEGREES)).unwrap_or_default()
}

/// Returns the existing partitions that end with other replicas, another leader or another minimum.
fn changed_partitions(before: &Facts, after: &Facts) -> Vec<PredictedPartition> {
    let changed = after.partitions().filter_map(|(topic, partition)| {
        let old_topic = predict::topic(before, &topic.name)?;
        let old = PredictedPartition::of(before, old_topic, old_topic.partition(partition.id)?);
        let new = PredictedPartition::of(after, topic, partition);
        (old != new).then_some(new)
    });
    changed.collect()
}

/// Reports the topics whose replicas or `min.insync.replicas` could not be read.
pub fn report_unknown<'a>(topics: impl Iterator<Item = &'a str>, facts: &Facts, review: &mut Review) {
    let is_unknown =
        |name: &&str| predict::topic(facts, name).is_none_or(|topic| facts.min_isr(topic).is_none());
    let finding = |name| {
        let text = format!(
            "topic \"{name}\" may stop taking writes: its in-sync replicas or its {MIN_ISR} are unknown"
        );
        Finding::consequence(Loss::Unchecked, text).about(Subject::topic(name), "")
    };
    review.report(topics.filter(is_unknown).collect::<BTreeSet<_>>().into_iter().map(finding));
}
