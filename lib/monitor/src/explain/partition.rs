//! Explains the state of a partition, and the effect of a further failure.

use kr_client::admin::TopicPartition;
use kr_health::{
    BlockingTransaction, BrokerState, CauseKind, Facts, PartitionFinding, Reason, ReplicaFacts, Replication,
};
use kr_wire::ids::NodeId;

use super::{Confidence, Evidence, Explanation, no_failover, reach_of};
use crate::event::scope::Scope;
use crate::event::{Change, Event, EventKind};
use crate::format;
use crate::format::words::ids;
use crate::snapshot::{Partition, Source};
use crate::state::ClusterState;
use crate::state::health::Health;
use crate::state::history::{fence_of, last_attempt, shutdown_before, unclean_elections};

/// Returns explanations of a partition's state, most certain first. Empty for a healthy partition.
pub fn explain(cluster: &ClusterState, topic_partition: &TopicPartition) -> Vec<Explanation> {
    let (Some(partition), Some(health)) =
        (cluster.partition(topic_partition), cluster.health(topic_partition))
    else {
        return Vec::new();
    };
    let mut explanations = Vec::new();
    explanations.extend(reassignment(cluster, topic_partition, &partition));
    explanations.extend(impossible_min(cluster, topic_partition));
    explanations.extend(
        findings(cluster, topic_partition)
            .iter()
            .map(|finding| cause(cluster, topic_partition, &partition, finding)),
    );
    let blocking =
        cluster.diagnosis.transactions.found.iter().filter(|found| found.topic_partition == *topic_partition);
    explanations.extend(blocking.map(transaction));
    explanations.extend(unclean_election(cluster, topic_partition));
    if health == Health::NotPreferred {
        explanations.push(not_preferred(cluster, topic_partition, &partition));
    }
    // The reason for a missing leader comes first.
    explanations.sort_by_key(|explanation| (explanation.rule != "R1", explanation.confidence));
    explanations
}

/// Returns why a partition has no leader, and why replicas are not in sync. All commands use the same rules.
pub fn findings(cluster: &ClusterState, topic_partition: &TopicPartition) -> Vec<PartitionFinding> {
    let Some(partition) = cluster.partition(topic_partition) else { return Vec::new() };
    let adding = cluster.reassignment(topic_partition).map_or(&[][..], |moving| &moving.adding);
    let (leader, replicas, isr) = (partition.leader, partition.replicas, partition.isr);
    let replication = Replication { leader, replicas, isr, adding };
    let elr = cluster.elr.get(topic_partition).filter(|_| cluster.elr_age(topic_partition).is_none());
    let elr = elr.and_then(|seen| seen.value.eligible.as_ref().ok());
    kr_health::partition::findings(replication, elr.map(Vec::as_slice), |id| {
        facts(cluster, topic_partition, &partition, id)
    })
}

/// Returns the facts about the replica on a broker.
fn facts(
    cluster: &ClusterState,
    topic_partition: &TopicPartition,
    partition: &Partition<'_>,
    id: NodeId,
) -> ReplicaFacts {
    let rate = |node: NodeId| current_rate(cluster, topic_partition, node);
    let of_leader = partition.leader.and_then(rate).unwrap_or(0.0);
    let own = rate(id);
    let failed_disk = cluster.causes().iter().find(|cause| {
        cause.kind == CauseKind::DiskFailed
            && cause.scope.nodes.contains(&id)
            && cause.scope.has(topic_partition)
    });
    let is_usable = partition.leader.is_some() && partition.isr.contains(&id);

    ReplicaFacts {
        broker: broker_state(cluster, id),
        failure: if is_usable { None } else { failed_disk.map(|cause| cause.evidence.join("; ")) },
        throttle: Facts { nodes: cluster.node_facts(), ..Facts::default() }.replica_throttle(
            topic_partition,
            id,
            partition.leader,
        ),
        is_offline: partition.offline.contains(&id),
        behind: current_lag(cluster, topic_partition, id),
        gain: own.map(|own| own - of_leader),
        is_copying: own.is_some_and(|own| own > 0.01),
    }
}

/// Returns the number of records that a replica lacks, unless the offsets are outdated.
fn current_lag(cluster: &ClusterState, topic_partition: &TopicPartition, id: NodeId) -> Option<i64> {
    cluster.behind(topic_partition, id).filter(|_| cluster.ends_age(topic_partition).is_none())
}

/// Returns the records per second by which a replica grows, unless the offsets are outdated.
fn current_rate(cluster: &ClusterState, topic_partition: &TopicPartition, id: NodeId) -> Option<f64> {
    let track = cluster.ends.get(topic_partition).filter(|_| cluster.ends_age(topic_partition).is_none())?;
    track.samples.get(&id)?.rate()
}

fn broker_state(state: &ClusterState, id: NodeId) -> BrokerState {
    let fence = fence_of(state, id);
    match state.broker(id) {
        _ if fence.is_some_and(|fence| shutdown_before(state, fence).is_some()) => BrokerState::ShutDown,
        _ if fence.is_some() => BrokerState::Fenced,
        _ if state.cluster.is_none() => BrokerState::Unknown,
        None => BrokerState::Missing,
        Some(broker) if broker.is_fenced => BrokerState::Fenced,
        Some(_) if state.is_silent(id) => BrokerState::Silent(String::new()),
        Some(_) => BrokerState::Up,
    }
}

/// Adds the evidence to a finding.
fn cause(
    cluster: &ClusterState,
    topic_partition: &TopicPartition,
    partition: &Partition<'_>,
    finding: &PartitionFinding,
) -> Explanation {
    let scope = Scope::Partition(topic_partition.clone());
    let (rule, evidence) = match (&finding.cause, finding.broker) {
        (Reason::NoLeader(candidates), _) => {
            ("R1", offline(cluster, partition, candidates.can_lead.as_deref().unwrap_or_default()))
        }
        (Reason::Broker(_), Some(id)) => ("R2", fenced(cluster, id, shrink_of(cluster, &scope, id))),
        (Reason::FallingBehind { .. } | Reason::Throttled { .. }, _) => ("R3", Vec::new()),
        (Reason::CatchingUp { .. } | Reason::CaughtUp, _) => ("R4", Vec::new()),
        (Reason::NotFetching { .. } | Reason::Failed(_), _) => ("R5", Vec::new()),
        (Reason::Unknown | Reason::Broker(_), _) => ("R0", Vec::new()),
    };
    let mut explanation = Explanation {
        rule,
        confidence: finding.confidence(),
        evidence,
        conclusion: finding.describe(),
        next: vec![finding.next()],
    };
    match (rule, finding.broker) {
        ("R1", _) => explanation.next.extend(finding.last_resort(&topic_partition.to_string())),
        ("R2", Some(id)) => {
            if let Some((_, follows)) = reach_of(cluster, id) {
                explanation.conclusion = format!("{}; {follows}", explanation.conclusion);
            }
            if let Some(next) = next_for_process(cluster, id) {
                explanation.next = vec![next];
            }
            // The first step of a cause is the one above. The others depend on the rest of the cluster.
            let of_broker = cluster
                .causes_of(topic_partition)
                .into_iter()
                .filter(|cause| cause.scope.nodes.contains(&id));
            explanation.next.extend(of_broker.flat_map(|cause| cause.next.into_iter().skip(1)));
        }
        (_, Some(id)) => explanation.evidence = lagging(cluster, topic_partition, partition, id),
        _ => {}
    }
    explanation
}

/// Returns the next step for a broker that is out of service, if a connection attempt has shown the state of its process.
fn next_for_process(cluster: &ClusterState, id: NodeId) -> Option<String> {
    last_attempt(cluster, id).filter(|_| is_down(cluster, id))?.value.process().next(&format!("broker {id}"))
}

/// Explains R9: a transaction hangs or may hang.
fn transaction(found: &BlockingTransaction) -> Explanation {
    Explanation {
        rule: "R9",
        confidence: found.confidence(),
        evidence: vec![Evidence::now(found.effect())],
        conclusion: found.describe(),
        next: vec![found.next()],
    }
}

/// Explains R10: the partition has recently had an unclean election, for which there is an alarm.
fn unclean_election(cluster: &ClusterState, topic_partition: &TopicPartition) -> Option<Explanation> {
    let event =
        unclean_elections(cluster).find(|event| event.change.topic_partition() == Some(topic_partition))?;
    let Change::Leader { to: Some(leader), .. } = event.change else { return None };
    let conclusion = match cluster.partition(topic_partition)?.replicas {
        [_] => {
            "unclean leader election: its only replica returned after a crash, so records that were not flushed may be lost"
        }
        _ => "unclean leader election: records that the new leader had not copied or flushed may be lost",
    };
    let text = format!("broker {leader} became the leader without being known to have all committed records");
    Some(Explanation {
        rule: "R10",
        confidence: Confidence::Certain,
        evidence: vec![Evidence::at(event.when, text)],
        conclusion: conclusion.to_owned(),
        next: vec![
            "compare the end of the log with what producers wrote, and check the offsets of its groups"
                .to_owned(),
        ],
    })
}

/// Returns the evidence for R1: the partition has no leader.
fn offline(cluster: &ClusterState, partition: &Partition<'_>, can_lead: &[NodeId]) -> Vec<Evidence> {
    let mut evidence = vec![Evidence::now(format!(
        "no leader; ISR {}, replicas {}",
        ids(partition.isr),
        ids(partition.replicas)
    ))];
    if can_lead != partition.isr && !can_lead.is_empty() {
        evidence.push(Evidence::now(format!(
            "eligible leader replicas: {} (they had all committed records when they stopped)",
            ids(can_lead)
        )));
    }
    for id in can_lead.iter().filter(|id| is_down(cluster, **id)) {
        if let Some(event) = fence_of(cluster, *id) {
            evidence.push(Evidence::at(event.when, format!("broker {id} was fenced")));
        }
        evidence.extend(reach_of(cluster, *id).map(|(evidence, _)| evidence));
    }
    evidence
}

/// Returns the event by which a replica left the ISR.
fn shrink_of<'a>(cluster: &'a ClusterState, scope: &'a Scope, id: NodeId) -> Option<&'a Event> {
    cluster.events_about(scope).find(|event| match &event.change {
        Change::IsrShrink(isr) => isr.from.contains(&id) && !isr.to.contains(&id),
        _ => false,
    })
}

/// Returns the evidence for a lagging replica on a live broker: R3 too slow, R4 catching up, R5 not fetching, R0
/// unknown.
fn lagging(
    cluster: &ClusterState,
    topic_partition: &TopicPartition,
    partition: &Partition<'_>,
    id: NodeId,
) -> Vec<Evidence> {
    let scope = Scope::Partition(topic_partition.clone());
    let shrink = shrink_of(cluster, &scope, id);
    let left =
        |event: &Event| Evidence::at(event.when, format!("broker {id} left the ISR without being fenced"));
    let mut evidence: Vec<Evidence> = shrink.map(left).into_iter().collect();
    let rate = |node: NodeId| current_rate(cluster, topic_partition, node);
    evidence.push(Evidence::now(match (current_lag(cluster, topic_partition, id), rate(id)) {
        (None, _) => "its log end offset is not known yet".to_owned(),
        (Some(behind), None) => {
            format!("it is {} behind; its rate is not known yet", format::counted(behind, "record"))
        }
        (Some(behind), Some(own)) => format!(
            "it is {} behind and grows by {}/s, the leader by {}/s",
            format::counted(behind, "record"),
            format::rate(own),
            format::rate(partition.leader.and_then(rate).unwrap_or(0.0))
        ),
    }));
    evidence
}

/// Returns the evidence for R2: the replica's broker is fenced.
fn fenced(cluster: &ClusterState, id: NodeId, shrink: Option<&Event>) -> Vec<Evidence> {
    let mut evidence = Vec::new();
    let fence = fence_of(cluster, id);
    let shutdown = fence.and_then(|fence| shutdown_before(cluster, fence));
    match fence {
        Some(fence) => {
            let came_with = |kind| {
                cluster.event_groups.iter().rev().any(|event_group| event_group.has_batch_of(fence, kind))
            };
            let is_exact = fence.source == Source::MetadataLog;
            let cause = if shutdown.is_some() {
                "it had shut down cleanly"
            } else if is_exact && came_with(EventKind::Broker) {
                "it registered again"
            } else if is_exact && came_with(EventKind::Leader) {
                "no heartbeat in time"
            } else {
                // A broker without leaderships is fenced immediately on shutdown. Polled metadata does not contain the
                // reason either.
                "it was shut down, or sent no heartbeat in time"
            };
            evidence.extend(shutdown.map(|shutdown| {
                let text = format!("broker {id} began a controlled shutdown");
                Evidence::at(shutdown.when, text)
            }));
            evidence.push(Evidence::at(fence.when, format!("the controller fenced broker {id}: {cause}")));
            let mut causes = shutdown.into_iter().chain([fence]);
            if let Some(shrink) = shrink
                && let Some(cause) = causes.find(|cause| cause.batch == shrink.batch)
            {
                let alike = cluster
                    .event_groups
                    .iter()
                    .rev()
                    .find(|event_group| event_group.has_batch_of(cause, EventKind::IsrShrink));
                let alike = alike.map_or(1, |event_group| event_group.count);
                let text =
                    format!("this removed it from {} ISRs (not because of lag)", format::count(alike.into()));
                evidence.push(Evidence::at(shrink.when, text));
            }
        }
        None => evidence.push(Evidence::now(match cluster.broker(id) {
            Some(broker) if broker.is_fenced => format!("broker {id} was fenced before kr started"),
            Some(_) => format!("broker {id} is not fenced, but does not answer this machine"),
            None => format!("the cluster does not list broker {id}"),
        })),
    }
    evidence.extend(reach_of(cluster, id).map(|(evidence, _)| evidence));
    evidence.extend(common_cause(cluster, id));
    evidence
}

/// Returns evidence if all under-replicated partitions lack the same broker.
fn common_cause(cluster: &ClusterState, id: NodeId) -> Option<Evidence> {
    let total = cluster.counts.under_replicated;
    let mine = cluster.loads.get(&id).map_or(0, |load| load.lagging);
    let missed = cluster.loads.values().filter(|load| load.lagging > 0).count();
    let is_alone = missed == 1;
    let count = format::count(total as i64);
    Some(Evidence::now(if is_alone {
        format!("in all {count} under-replicated partitions, only broker {id} is out of sync")
    } else {
        format!(
            "broker {id} is out of sync in {} of {count} under-replicated partitions; {missed} brokers are affected",
            format::count(mine)
        )
    }))
    .filter(|_| total > 1)
}

/// Explains R6: replicas are being reassigned.
fn reassignment(
    cluster: &ClusterState,
    topic_partition: &TopicPartition,
    partition: &Partition<'_>,
) -> Option<Explanation> {
    let moving = cluster.reassignment(topic_partition)?;
    let mut evidence = vec![Evidence::now(format!(
        "a reassignment is in progress: adding {}, removing {}",
        ids(&moving.adding),
        ids(&moving.removing)
    ))];
    let copying: Vec<NodeId> =
        moving.adding.iter().filter(|id| !partition.isr.contains(id)).copied().collect();
    for id in &copying {
        if let Some(behind) = current_lag(cluster, topic_partition, *id) {
            let text = format!("broker {id} still has {} to copy", format::counted(behind, "record"));
            evidence.push(Evidence::now(text));
        }
    }
    let down: Vec<NodeId> = copying.into_iter().filter(|id| is_down(cluster, *id)).collect();
    let conclusion = match &down[..] {
        [] => "new replicas join the ISR when they have caught up; until then they do not count as missing"
            .to_owned(),
        down => format!("the reassignment cannot finish while broker {} is down", ids(down)),
    };
    let next = match down.is_empty() {
        true => "watch it: `kr reassign status`",
        false => "bring the broker back, or cancel: `kr reassign cancel --stalled`",
    };
    let next = vec![next.to_owned()];
    Some(Explanation { rule: "R6", confidence: Confidence::Certain, evidence, conclusion, next })
}

/// Explains R7: `min.insync.replicas` can never be reached.
fn impossible_min(cluster: &ClusterState, topic_partition: &TopicPartition) -> Option<Explanation> {
    let cause = cluster
        .causes_of(topic_partition)
        .into_iter()
        .find(|cause| cause.kind == CauseKind::MinIsrTooHigh)?;

    Some(Explanation {
        rule: "R7",
        confidence: Confidence::Certain,
        evidence: cause.evidence.into_iter().map(Evidence::now).collect(),
        conclusion: format!("{}, so writes with acks=all are always refused", cause.title),
        next: cause.next,
    })
}

/// Explains R8: the preferred replica is not the leader.
fn not_preferred(
    cluster: &ClusterState,
    topic_partition: &TopicPartition,
    partition: &Partition<'_>,
) -> Explanation {
    let preferred = partition.replicas.first().copied();
    let mut evidence = Vec::new();
    let scope = Scope::Partition(topic_partition.clone());
    let moved = cluster
        .events_about(&scope)
        .find(|event| matches!(&event.change, Change::Leader { from, .. } if *from == preferred));
    if let (Some(event), Some(id)) = (moved, preferred) {
        evidence.push(Evidence::at(event.when, format!("broker {id} lost the leadership")));
        if let Some(fence) =
            cluster.registration_events(id).find(|event| matches!(event.change, Change::Fence(_)))
        {
            evidence.push(Evidence::at(fence.when, format!("broker {id} was fenced")));
        }
    }
    let id = preferred.map_or("none".to_owned(), |id| id.to_string());
    evidence.push(Evidence::now(format!("the preferred leader, broker {id}, is in the ISR")));
    Explanation {
        rule: "R8",
        confidence: Confidence::Certain,
        evidence,
        conclusion:
            "harmless: with auto.leader.rebalance.enable, the controller returns the leadership later"
                .to_owned(),
        next: vec!["press p to elect it now".to_owned()],
    }
}

/// Returns true if a broker is fenced or not registered as alive.
fn is_down(state: &ClusterState, id: NodeId) -> bool {
    state.cluster.is_some() && state.broker(id).is_none_or(|broker| broker.is_fenced)
}

/// Number of partitions that the loss of a broker would affect.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BrokerLossImpact {
    /// Partitions that would get a new leader.
    pub leaders: i64,
    /// Partitions that would fall below their minimum ISR.
    pub under_min: i64,
    /// Partitions that would go offline.
    pub offline: i64,
    /// Partitions whose minimum is unknown.
    pub unknown: i64,
}

/// Returns the effect of losing a broker now, with the current ISRs and without unclean elections.
pub fn blast(cluster: &ClusterState, id: NodeId) -> BrokerLossImpact {
    let load = cluster.loads.get(&id).copied().unwrap_or_default();
    let leaders = load.leads - load.alone;
    BrokerLossImpact { leaders, under_min: load.at_min, offline: load.alone, unknown: load.unknown_min }
}

/// Describes the effect of one more failure on a partition, or of those that have already happened.
pub fn next_failure(cluster: &ClusterState, topic_partition: &TopicPartition) -> Option<String> {
    let partition = cluster.partition(topic_partition)?;
    let silent = partition.isr.iter().copied().find(|id| cluster.is_silent(*id));
    let replication = Replication {
        leader: partition.leader,
        replicas: partition.replicas,
        isr: partition.isr,
        adding: &[],
    };
    Some(replication.next_failure(
        cluster.min_isr(topic_partition),
        silent,
        no_failover(cluster, partition.isr),
    ))
}

#[cfg(test)]
mod tests;
