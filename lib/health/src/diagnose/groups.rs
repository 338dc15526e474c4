//! Causes that stop consumers: the offsets topic, transactions, and the groups themselves. A group is blamed only if
//! the cluster lets it read and commit.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_client::cluster_view::Topic;
use kr_kafka::coordinator::partition_for;
use kr_kafka::finding::Severity;
use kr_kafka::topic_name::CONSUMER_OFFSETS;
use kr_text::count::counted;
use kr_text::shell::operand;

use crate::cause::{Cause, CauseKind};
use crate::checks::settings::too_few_brokers_for_offsets;
use crate::facts::Facts;
use crate::group::{GroupProblem, GroupSummary};

/// Adds the groups to the effects of the causes that block them, and new causes for the others.
pub(super) fn add(facts: &Facts, causes: &mut Vec<Cause>) {
    add_offsets_topic(facts, causes);
    add_transactions(facts, causes);
    let topics: BTreeMap<&str, &Topic> =
        facts.topics.iter().map(|topic| (topic.name.as_str(), topic)).collect();
    let mut own = Vec::new();
    let problems =
        facts.groups.iter().map(|group| (&group.id, group.problem.as_ref(), suspects(group, &topics)));
    let problems = problems.filter(|(_, problem, stalled)| problem.is_some() || !stalled.is_empty());
    for (id, problem, stalled) in problems.chain(facts.unread_groups.iter().map(|id| (id, None, Vec::new())))
    {
        let broken = broken_partitions(facts, &topics, id, &stalled);
        let blocks = |cause: &&mut Cause| match (cause.kind, problem.map(|problem| problem.kind)) {
            (_, Some(CauseKind::LostRecords | CauseKind::ExpiringRecords))
            | (CauseKind::UncleanElection, _) => false,
            (CauseKind::HangingTransaction, kind) => {
                kind == Some(CauseKind::BlockedGroup) && stalled.iter().any(|at| cause.scope.has(at))
            }
            _ => broken.iter().any(|at| cause.scope.has(at)),
        };
        let mut is_blocked = false;
        for cause in causes.iter_mut().filter(blocks) {
            cause.effects.blocked_groups += usize::from(cause.scope.groups.insert(Arc::clone(id)));
            cause.scope.checks.extend(problem.into_iter().flat_map(|problem| problem.kind.checks()));
            is_blocked = true;
        }
        own.extend(problem.filter(|_| !is_blocked).map(|problem| of_group(id, problem)));
    }
    causes.extend(own);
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

fn of_group(id: &Arc<str>, problem: &GroupProblem) -> Cause {
    let (name, group) = (format!("group {id}"), operand(id));
    let explain = format!("`kr group explain {group}`");
    let (title, next) = match problem.kind {
        CauseKind::RebalanceLoop => (
            format!("{name} is in a rebalance loop"),
            format!("look for a client that crashes or exceeds max.poll.interval.ms: {explain}"),
        ),
        CauseKind::StuckRebalance => (
            format!("stuck rebalance of {name}"),
            format!("look for a member that has stopped polling: `kr group describe {group}`"),
        ),
        CauseKind::LostRecords => (
            format!("{name} has lost records: its offset is outside the log"),
            format!(
                "choose where it continues: `kr group reset {group} --all-topics --to earliest --dry-run`"
            ),
        ),
        CauseKind::ExpiringRecords => (
            format!("{name} is about to lose unread records to retention"),
            format!("raise the retention until it has caught up; see {explain}"),
        ),
        CauseKind::BlockedGroup => {
            (format!("{name} waits for an open transaction"), "find its producer: `kr txn list`".to_owned())
        }
        CauseKind::StoppedGroup => (
            format!("{name} has stopped, and its lag grows"),
            format!(
                "start its consumers, unless it is a batch job between two runs; see `kr group lag {group} --time`"
            ),
        ),
        CauseKind::SlowGroup => (
            format!("{name} is too slow: its lag grows"),
            format!("add members, or process each record faster; see {explain}"),
        ),
        _ if problem.is_alarm => (
            format!("no progress in {name}"),
            format!("a member is stuck, or fails on its next record: `kr group peek {group}`"),
        ),
        _ => (
            format!("{name} is stuck, or commits rarely"),
            format!("watch it for longer: `kr group explain {group} --between 70s`"),
        ),
    };
    let mut cause =
        Cause::new(problem.kind, name, title).because(problem.evidence.iter().cloned()).then(next);
    cause.severity = if problem.is_alarm { Severity::Warning } else { Severity::Information };
    cause.scope.groups.insert(Arc::clone(id));
    for partition in &problem.stalled {
        cause.scope.add(partition);
    }
    cause
}

fn add_offsets_topic(facts: &Facts, causes: &mut Vec<Cause>) {
    let Some(symptom) = too_few_brokers_for_offsets(facts).pop() else { return };
    let brokers = counted(facts.in_service().count(), "broker");
    let seen = format!("{CONSUMER_OFFSETS} cannot be created on {brokers}: {}", symptom.evidence);
    if let Some(broker) = causes.iter_mut().find(|cause| cause.scope.checks.contains("B01")) {
        broker.scope.checks.extend(CauseKind::NoOffsetsTopic.checks());
        return broker.evidence.push(seen);
    }
    let cause =
        Cause::new(CauseKind::NoOffsetsTopic, "cluster", "no consumer group can work").because([seen]);
    causes.push(
        cause
            .then("add brokers, or lower that setting and restart them, then `kr doctor --only S07`")
            .error(),
    );
}

/// Adds one cause for the transactions that hang, and one for those that may.
fn add_transactions(facts: &Facts, causes: &mut Vec<Cause>) {
    for (is_hanging, what) in [(true, "hanging transaction in"), (false, "an open transaction may hang in")] {
        let found: Vec<_> =
            facts.transactions.iter().filter(|found| found.is_hanging() == is_hanging).collect();
        let Some(first) = found.first() else { continue };
        let more = if found.len() > 1 { format!(" and {} more", found.len() - 1) } else { String::new() };
        let (target, title) = (
            format!("producer {} in {}", first.producer_id, first.topic_partition),
            format!("{what} {}{more}", first.topic_partition),
        );
        let mut cause = Cause::new(CauseKind::HangingTransaction, target, title)
            .because([first.describe(), first.effect()])
            .then(first.next());
        for transaction in &found {
            cause.scope.add(&transaction.topic_partition);
        }
        causes.push(if is_hanging { cause.error() } else { cause });
    }
}
