//! Assigns the problems of groups to their causes. A group is blamed only if the cluster lets it read and commit.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_client::cluster_view::Topic;
use kr_kafka::coordinator::partition_for;
use kr_kafka::topic_name::CONSUMER_OFFSETS;
use kr_maps::CollectMap;
use kr_text::shell::operand;

use crate::cause::Cause;
use crate::facts::Facts;
use crate::group::{GroupProblem, GroupSummary};
use crate::kind::CauseKind;

/// Group that may suffer from a cause in the cluster.
struct Patient<'a> {
    id: &'a Arc<str>,
    kind: Option<CauseKind>,
    stalled: Vec<TopicPartition>,
}

/// Adds the groups to the effects of the causes that block them, and new causes for the others.
pub(super) fn add(facts: &Facts, causes: &mut Vec<Cause>) {
    let topics: BTreeMap<&str, &Topic> =
        facts.topics.iter().map(|topic| (topic.name.as_str(), topic)).collect_map();

    let mut to_blame = Vec::new();
    for group in &facts.groups {
        let kind = group.problem.as_ref().map(|problem| problem.kind);
        let patient = Patient { id: &group.id, kind, stalled: suspects(group, &topics) };
        if kind.is_none() && patient.stalled.is_empty() {
            continue;
        }
        if !add_to_effects(facts, &topics, &patient, causes) {
            to_blame.push(group);
        }
    }
    for id in &facts.unread_groups {
        add_to_effects(facts, &topics, &Patient { id, kind: None, stalled: Vec::new() }, causes);
    }

    // Of the groups without members, the one that stopped last is the least likely to be forgotten.
    to_blame.sort_by_cached_key(|group| {
        let is_stopped =
            group.problem.as_ref().is_some_and(|problem| problem.kind == CauseKind::StoppedGroup);
        Reverse(if is_stopped { group.unread_since().map(|since| since.at_ms) } else { None })
    });
    causes.extend(to_blame.into_iter().filter_map(|group| of_group(&group.id, group.problem.as_ref()?)));
}

/// Adds a group to the causes that block it. Returns false if there is none.
fn add_to_effects(
    facts: &Facts,
    topics: &BTreeMap<&str, &Topic>,
    patient: &Patient<'_>,
    causes: &mut [Cause],
) -> bool {
    // Retention deletes records, whatever else is wrong.
    if matches!(patient.kind, Some(CauseKind::LostRecords | CauseKind::ExpiringRecords)) {
        return false;
    }

    let broken = broken_partitions(facts, topics, patient.id, &patient.stalled);
    let blocks = |cause: &&mut Cause| match cause.kind {
        CauseKind::HangingTransaction => {
            patient.kind == Some(CauseKind::BlockedGroup)
                && patient.stalled.iter().any(|at| cause.scope.has(at))
        }
        CauseKind::FailedConnector | CauseKind::IdleConnector => cause.scope.groups.contains(patient.id),
        CauseKind::BrokerCutOff if is_left_with_old_leader(cause, topics, patient) => true,
        _ => broken.iter().any(|at| cause.scope.has(at)),
    };

    let mut is_blocked = false;
    for cause in causes.iter_mut().filter(blocks) {
        cause.effects.blocked_groups += usize::from(cause.scope.groups.insert(Arc::clone(patient.id)));
        cause.scope.checks.extend(patient.kind.into_iter().flat_map(|kind| kind.problem().checks));
        is_blocked = true;
    }
    is_blocked
}

/// Returns true if a group stands still only in partitions that a cut-off broker used to lead. That broker does not know
/// that it was replaced, so its consumers stay with it and get no new records.
fn is_left_with_old_leader(cause: &Cause, topics: &BTreeMap<&str, &Topic>, patient: &Patient<'_>) -> bool {
    let was_its_own = |at: &TopicPartition| {
        let partition = topics.get(&*at.topic).and_then(|topic| topic.partition(at.partition));
        let preferred = partition.and_then(|partition| partition.replicas.first());
        preferred.is_some_and(|id| cause.scope.nodes.contains(id))
    };
    patient.kind == Some(CauseKind::StuckGroup)
        && !patient.stalled.is_empty()
        && patient.stalled.iter().all(was_its_own)
}

/// Returns the partitions in which a group makes no progress, or else those of the topics whose lag could not be read.
fn suspects(group: &GroupSummary, topics: &BTreeMap<&str, &Topic>) -> Vec<TopicPartition> {
    if let Some(problem) = &group.problem {
        return problem.stalled.clone();
    }
    let unknown = group
        .topics
        .iter()
        .filter(|read| group.members > 0 && !read.is_abandoned && read.lag.exact().is_none());
    let unknown = unknown.filter_map(|read| topics.get(&*read.topic));
    unknown
        .flat_map(|topic| topic.partitions.iter().map(|at| TopicPartition::new(topic.name.as_str(), at.id)))
        .collect()
}

/// Returns the stalled partitions that cannot be read, and the group's partition of `__consumer_offsets` if it cannot be
/// written. Commits and the result of each rebalance are written there.
fn broken_partitions(
    facts: &Facts,
    topics: &BTreeMap<&str, &Topic>,
    group: &str,
    stalled: &[TopicPartition],
) -> Vec<TopicPartition> {
    let is_silent = |id| facts.unreachable.contains_key(&id);
    let is_unreadable = |at: &&TopicPartition| {
        let partition = topics.get(&*at.topic).and_then(|topic| topic.partition(at.partition));
        partition.is_some_and(|partition| partition.leader.is_none_or(is_silent))
    };

    let unwritable = topics.get(CONSUMER_OFFSETS).and_then(|topic| {
        let partition = topic.partition(partition_for(group, i32::try_from(topic.partitions.len()).ok()?))?;
        let is_under_min =
            facts.replication(topic, partition).is_under_min(facts.min_isr(topic)) == Some(true);
        (is_under_min || partition.isr.iter().copied().any(is_silent))
            .then(|| TopicPartition::new(CONSUMER_OFFSETS, partition.id))
    });
    stalled.iter().filter(is_unreadable).cloned().chain(unwritable).collect()
}

fn of_group(id: &Arc<str>, problem: &GroupProblem) -> Option<Cause> {
    let name = format!("group {id}");
    let title = (problem.kind.problem().group.as_ref()?.title)(&name, problem);
    // Recordings do not contain the advice.
    let next = problem.advice.clone().unwrap_or_else(|| format!("see `kr group explain {}`", operand(id)));

    let mut cause =
        Cause::new(problem.kind, name, title).because(problem.evidence.iter().cloned()).then(next);
    cause.scope.groups.insert(Arc::clone(id));
    for partition in &problem.stalled {
        cause.scope.add(partition);
    }
    Some(if problem.is_alarm { cause } else { cause.noted() })
}
