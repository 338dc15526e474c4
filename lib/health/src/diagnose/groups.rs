//! Assigns the problems of groups to their causes. A note becomes an effect of what keeps the group from reading or
//! committing. An alarm stays, whatever has caused it.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_client::cluster_view::Topic;
use kr_kafka::coordinator::partition_for;
use kr_kafka::topic_name::CONSUMER_OFFSETS;
use kr_maps::CollectMap;
use kr_text::shell::option;

use crate::cause::Cause;
use crate::facts::Facts;
use crate::group::{GroupProblem, GroupSummary};
use crate::kind::CauseKind;
use crate::problems::missing_group;

/// Group that may suffer from a cause in the cluster.
struct DelayedGroup<'a> {
    id: &'a Arc<str>,
    kind: Option<CauseKind>,
    stalled: Vec<TopicPartition>,
}

/// Adds the groups to the effects of the causes that block them, and new causes for the others.
pub(super) fn add(facts: &Facts, causes: &mut Vec<Cause>) {
    let topics: BTreeMap<&str, &Topic> =
        facts.topics.iter().map(|topic| (topic.name.as_str(), topic)).collect_map();

    let mut own_causes = Vec::new();
    for group in &facts.groups {
        // Retention deletes records, whatever else is wrong.
        let delay = group
            .problems()
            .find(|problem| !matches!(problem.kind, CauseKind::LostRecords | CauseKind::ExpiringRecords));
        let stalled =
            delay.map_or_else(|| unmeasured_partitions(group, &topics), |delay| delay.stalled.clone());
        let delayed = DelayedGroup { id: &group.id, kind: delay.map(GroupProblem::behaviour), stalled };
        let may_be_blocked = delay.is_some() || !delayed.stalled.is_empty();
        let blocker = if may_be_blocked { add_to_effects(facts, &topics, &delayed, causes) } else { None };

        for problem in group.problems() {
            let Some(mut cause) = of_group(group, problem) else { continue };
            match &blocker {
                // The advice would blame the members.
                Some(blocker) if problem.kind == CauseKind::LateGroup => {
                    cause.next = vec![format!("first solve this: {blocker}")];
                }
                Some(_) if delay == Some(problem) => continue,
                _ => {}
            }
            own_causes.push((group, cause));
        }
    }
    for id in &facts.unread_groups {
        add_to_effects(facts, &topics, &DelayedGroup { id, kind: None, stalled: Vec::new() }, causes);
    }

    // Of the groups without members, the one that stopped last is the least likely to be forgotten. Of those that
    // stand still, the one with the oldest record is closest to an alarm.
    own_causes.sort_by_cached_key(|(group, cause)| {
        let since_ms = group.unread_since().map(|since| since.at_ms);
        let is_stopped = cause.kind == CauseKind::StoppedGroup;
        let stands_still = cause.delay.is_some() && !cause.is_alarm();
        (Reverse(since_ms.filter(|_| is_stopped)), since_ms.filter(|_| stands_still))
    });
    causes.extend(own_causes.into_iter().map(|(_, cause)| cause));
    causes.extend(missing_group::find(facts));
}

/// Adds a group to the causes that block it. Returns the title of the first one.
fn add_to_effects(
    facts: &Facts,
    topics: &BTreeMap<&str, &Topic>,
    delayed: &DelayedGroup<'_>,
    causes: &mut [Cause],
) -> Option<String> {
    let broken = broken_partitions(facts, topics, delayed.id, &delayed.stalled);
    let blocks = |cause: &&mut Cause| match cause.kind {
        CauseKind::HangingTransaction => {
            delayed.kind == Some(CauseKind::BlockedGroup)
                && delayed.stalled.iter().any(|at| cause.scope.has(at))
        }
        CauseKind::FailedConnector | CauseKind::IdleConnector => cause.scope.groups.contains(delayed.id),
        CauseKind::BrokerCutOff if is_left_with_old_leader(cause, topics, delayed) => true,
        // Nobody tries to read.
        _ if delayed.kind == Some(CauseKind::StoppedGroup) => false,
        _ => broken.iter().any(|at| cause.scope.has(at)),
    };

    let mut blocker = None;
    for cause in causes.iter_mut().filter(blocks) {
        cause.effects.blocked_groups += usize::from(cause.scope.groups.insert(Arc::clone(delayed.id)));
        cause.scope.checks.extend(delayed.kind.into_iter().flat_map(|kind| kind.problem().checks));
        blocker.get_or_insert_with(|| cause.title.clone());
    }
    blocker
}

/// Returns true if a group stands still only in partitions that a cut-off broker used to lead. That broker does not know
/// that it was replaced, so its consumers stay with it and get no new records.
fn is_left_with_old_leader(
    cause: &Cause,
    topics: &BTreeMap<&str, &Topic>,
    delayed: &DelayedGroup<'_>,
) -> bool {
    let was_its_own = |at: &TopicPartition| {
        let partition = topics.get(&*at.topic).and_then(|topic| topic.partition(at.partition));
        let preferred = partition.and_then(|partition| partition.replicas.first());
        preferred.is_some_and(|id| cause.scope.nodes.contains(id))
    };
    delayed.kind == Some(CauseKind::StuckGroup)
        && !delayed.stalled.is_empty()
        && delayed.stalled.iter().all(was_its_own)
}

/// Returns the partitions of the topics whose lag could not be read.
fn unmeasured_partitions(group: &GroupSummary, topics: &BTreeMap<&str, &Topic>) -> Vec<TopicPartition> {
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

fn of_group(group: &GroupSummary, problem: &GroupProblem) -> Option<Cause> {
    let id = &group.id;
    let name = format!("group {id}");
    let title = (problem.kind.problem().group.as_ref()?.title)(&name, problem);
    // Recordings do not contain the advice.
    let next =
        problem.advice.clone().unwrap_or_else(|| format!("see `kr explain {}`", option("--group", id)));

    let mut cause =
        Cause::new(problem.kind, name, title).because(problem.evidence.iter().cloned()).then(next);
    cause.explanation = problem.explanation;
    cause.delay = group.describe_delay(problem);
    cause.last_seen = group.last.describe_absence(group.at_ms).filter(|_| group.members == 0);
    cause.scope.checks.extend(problem.behaviour().problem().checks);
    cause.scope.groups.insert(Arc::clone(id));
    for partition in &problem.stalled {
        cause.scope.add(partition);
    }
    Some(if problem.is_alarm { cause } else { cause.noted() })
}
