//! Explains the state of a partition, and the effect of a further failure.
//!
//! Conclusions and advice come from [`kr_health`]. This file adds the events and measurements that the screen has seen.

use kr_client::admin::TopicPartition;
use kr_health::{
    BlockingTransaction, Cause, CauseKind, Fact, Facts, Family, PartitionFinding, Reason, ReplicaFacts,
    Replication,
};
use kr_wire::ids::NodeId;

use super::{Confidence, Evidence, Explanation, no_failover, reach_of};
use crate::event::scope::Scope;
use crate::event::{Change, Event, EventKind};
use crate::format;
use crate::format::words::{ids, text_or};
use crate::snapshot::{Partition, Source};
use crate::state::ClusterState;
use crate::state::health::Health;
use crate::state::history::{fence_of, shutdown_before, unclean_elections};

/// Returns explanations of a partition's state, most certain first. Empty for a healthy partition.
pub fn explain(cluster: &ClusterState, topic_partition: &TopicPartition) -> Vec<Explanation> {
    let (Some(partition), Some(health)) =
        (cluster.partition(topic_partition), cluster.health(topic_partition))
    else {
        return Vec::new();
    };

    let mut found = Vec::new();
    if let Some(moving) = cluster.reassignment(topic_partition) {
        let awaited = moving.with_replicas(partition.replicas).awaited(cluster.profile());
        found.push(PartitionFinding::of_reassignment(&awaited, |id| cluster.broker_state(id)));
    }
    found.extend(findings(cluster, topic_partition));
    if health == Health::NotPreferred {
        found.push(PartitionFinding { broker: None, cause: Reason::NotPreferred });
    }
    found.sort_by_key(|finding| !matches!(finding.cause, Reason::NoLeader(_)));

    let blocking =
        cluster.diagnosis.transactions.found.iter().filter(|found| found.topic_partition == *topic_partition);
    let mut explanations: Vec<_> =
        found.iter().map(|finding| of_finding(cluster, topic_partition, &partition, finding)).collect();
    explanations.extend(blocking.map(transaction));
    explanations.extend(other_causes(cluster, topic_partition));
    explanations.sort_by_key(|explanation| explanation.confidence);
    explanations
}

/// Returns why a partition has no leader, and why replicas are not in sync. All commands use the same rules.
pub fn findings(cluster: &ClusterState, topic_partition: &TopicPartition) -> Vec<PartitionFinding> {
    let Some(partition) = cluster.partition(topic_partition) else { return Vec::new() };
    let adding = cluster.reassignment(topic_partition).map_or(&[][..], |moving| &moving.adding);
    let leader = partition.leader;
    let replication = Replication { leader, replicas: partition.replicas, isr: partition.isr, adding };

    let is_elr_current = cluster.elr_age(topic_partition).is_none();
    let elr = if is_elr_current { cluster.elr.get(topic_partition) } else { None };
    let elr = elr.and_then(|seen| seen.value.eligible.as_ref().ok());
    let throttles = Facts { nodes: Fact::selection(cluster.node_facts()), ..Facts::unread() };

    kr_health::partition::findings(replication, elr.map(Vec::as_slice), |id| ReplicaFacts {
        throttle: throttles.replica_throttle(topic_partition, id, leader),
        ..facts(cluster, topic_partition, &partition, id)
    })
}

/// Returns the facts about the replica on a broker, without its throttle.
fn facts(
    cluster: &ClusterState,
    topic_partition: &TopicPartition,
    partition: &Partition<'_>,
    id: NodeId,
) -> ReplicaFacts {
    let rate = |node: NodeId| current_rate(cluster, topic_partition, node);
    let of_leader = partition.leader.and_then(rate);
    let own = rate(id);
    let failed_disk = cluster.causes().iter().find(|cause| {
        cause.kind == CauseKind::DiskFailed
            && cause.scope.nodes.contains(&id)
            && cause.scope.has(topic_partition)
    });
    let is_usable = partition.leader.is_some() && partition.isr.contains(&id);

    ReplicaFacts {
        broker: cluster.broker_state(id),
        failure: if is_usable { None } else { failed_disk.map(|cause| cause.evidence.join("; ")) },
        throttle: None,
        is_offline: partition.offline.contains(&id),
        behind: current_lag(cluster, topic_partition, id),
        gain: own.zip(of_leader).map(|(own, of_leader)| own - of_leader),
        is_copying: own.is_some_and(|own| own > 0.01),
    }
}

/// Returns the number of records that a replica lacks, unless the offsets are outdated.
fn current_lag(cluster: &ClusterState, topic_partition: &TopicPartition, id: NodeId) -> Option<i64> {
    let lag = cluster.behind(topic_partition, id)?;
    let is_current = cluster.ends_age(topic_partition).is_none();
    is_current.then_some(lag)
}

/// Returns the records per second by which a replica grows, unless the offsets are outdated.
fn current_rate(cluster: &ClusterState, topic_partition: &TopicPartition, id: NodeId) -> Option<f64> {
    let track = cluster.ends.get(topic_partition)?;
    if cluster.ends_age(topic_partition).is_some() {
        return None;
    }
    track.samples.get(&id)?.rate()
}

/// Explains a finding with the evidence that the screen has seen. For an absent broker, the advice of the diagnosis
/// replaces that of the finding.
fn of_finding(
    cluster: &ClusterState,
    topic_partition: &TopicPartition,
    partition: &Partition<'_>,
    finding: &PartitionFinding,
) -> Explanation {
    let mut conclusion = finding.describe();
    let mut next_steps = vec![finding.next()];

    let evidence = match (&finding.cause, finding.broker) {
        (Reason::NoLeader(candidates), _) => {
            next_steps.extend(finding.last_resort(&topic_partition.to_string()));
            offline(cluster, partition, candidates.can_lead.as_deref().unwrap_or_default())
        }
        (Reason::Broker(_), Some(id)) => {
            if let Some((_, process_state)) = reach_of(cluster, id) {
                conclusion = format!("{conclusion}; {process_state}");
            }
            if let Some(absence) = diagnosed_absence(cluster, id) {
                next_steps.clone_from(&absence.next);
            }
            let scope = Scope::Partition(topic_partition.clone());
            fenced(cluster, id, shrink_of(cluster, &scope, id))
        }
        (Reason::Reassigning { .. }, _) => reassignment(cluster, topic_partition, partition),
        (Reason::NotPreferred, _) => {
            let preferred_leader = partition.replicas.first();
            if preferred_leader.is_some_and(|id| !cluster.is_silent(*id)) {
                next_steps = vec!["press p to elect it now".to_owned()];
            }
            not_preferred(cluster, topic_partition, partition)
        }
        // Any other finding about a broker is a reason why its replica lags.
        (_, Some(id)) => lagging(cluster, topic_partition, partition, id),
        (_, None) => Vec::new(),
    };
    Explanation { confidence: finding.confidence(), evidence, conclusion, next: next_steps }
}

/// Returns the cause that the diagnosis has found for the absence of a broker.
fn diagnosed_absence(cluster: &ClusterState, id: NodeId) -> Option<&Cause> {
    let mut causes = cluster.causes().iter();
    causes.find(|cause| cause.kind.family() == Family::AbsentBroker && cause.scope.nodes.contains(&id))
}

fn transaction(found: &BlockingTransaction) -> Explanation {
    Explanation {
        confidence: found.confidence(),
        evidence: vec![Evidence::now(found.effect())],
        conclusion: found.describe(),
        next: vec![found.next()],
    }
}

/// Returns the causes that the state of the replicas does not show.
fn other_causes(cluster: &ClusterState, topic_partition: &TopicPartition) -> Vec<Explanation> {
    let is_other = |cause: &Cause| {
        matches!(cause.kind, CauseKind::MinIsrTooHigh | CauseKind::UncleanElection)
            && cause.scope.has(topic_partition)
    };
    // This runs for each frame, so only a partition with such a cause is diagnosed on its own.
    if !cluster.causes().iter().any(is_other) {
        return Vec::new();
    }

    let election =
        unclean_elections(cluster).find(|event| event.change.topic_partition() == Some(topic_partition));
    let explanation = |cause: Cause| {
        let when =
            if cause.kind == CauseKind::UncleanElection { election.map(|event| event.when) } else { None };
        Explanation {
            confidence: Confidence::Certain,
            evidence: cause.evidence.into_iter().map(|text| Evidence { when, text }).collect(),
            conclusion: cause.title,
            next: cause.next,
        }
    };
    cluster.causes_of(topic_partition).into_iter().filter(is_other).map(explanation).collect()
}

/// Returns the evidence for a partition without a leader.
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
    for id in can_lead.iter().filter(|id| cluster.broker_state(**id).is_out_of_service()) {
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

/// Returns the evidence for a lagging replica on a live broker.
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
            text_or(partition.leader.and_then(rate).map(format::rate), "?")
        ),
    }));
    evidence
}

/// Returns the evidence for a replica whose broker is fenced.
fn fenced(cluster: &ClusterState, id: NodeId, shrink: Option<&Event>) -> Vec<Evidence> {
    let mut evidence = match fence_of(cluster, id) {
        Some(fence) => observed_fence(cluster, id, fence, shrink),
        None => vec![Evidence::now(match cluster.broker(id) {
            Some(broker) if broker.is_fenced => format!("broker {id} was fenced before kr started"),
            Some(_) => format!("broker {id} is not fenced, but does not answer this machine"),
            None => format!("the cluster does not list broker {id}"),
        })],
    };

    evidence.extend(reach_of(cluster, id).map(|(evidence, _)| evidence));
    evidence.extend(common_cause(cluster, id));
    evidence
}

/// Describes an observed fencing of broker `id`: the shutdown before it, its cause and its effect on ISRs.
fn observed_fence(
    cluster: &ClusterState,
    id: NodeId,
    fence: &Event,
    shrink: Option<&Event>,
) -> Vec<Evidence> {
    let shutdown = shutdown_before(cluster, fence);
    // The other records in the batch of the fencing show its reason.
    let is_batched_with =
        |kind| cluster.event_groups.iter().rev().any(|event_group| event_group.has_batch_of(fence, kind));
    let is_from_log = fence.source == Source::MetadataLog;
    let reason = if shutdown.is_some() {
        "it had shut down cleanly"
    } else if is_from_log && is_batched_with(EventKind::Broker) {
        "it registered again"
    } else if is_from_log && is_batched_with(EventKind::Leader) {
        "no heartbeat in time"
    } else {
        // A broker without leaderships is fenced immediately on shutdown. Polled metadata does not contain the
        // reason either.
        "it was shut down, or sent no heartbeat in time"
    };

    let mut evidence = Vec::new();
    if let Some(shutdown) = shutdown {
        evidence.push(Evidence::at(shutdown.when, format!("broker {id} began a controlled shutdown")));
    }
    evidence.push(Evidence::at(fence.when, format!("the controller fenced broker {id}: {reason}")));

    // The shutdown or the fencing caused the shrink if they share a batch.
    let mut causes = shutdown.into_iter().chain([fence]);
    if let Some(shrink) = shrink
        && let Some(cause) = causes.find(|cause| cause.batch == shrink.batch)
    {
        let shrinks = cluster
            .event_groups
            .iter()
            .rev()
            .find(|event_group| event_group.has_batch_of(cause, EventKind::IsrShrink));
        let isr_count = shrinks.map_or(1, |event_group| event_group.count);
        let text =
            format!("this removed it from {} ISRs (not because of lag)", format::count(isr_count.into()));
        evidence.push(Evidence::at(shrink.when, text));
    }
    evidence
}

/// Returns evidence if all under-replicated partitions lack the same broker.
fn common_cause(cluster: &ClusterState, id: NodeId) -> Option<Evidence> {
    let total = cluster.counts.under_replicated;
    if total <= 1 || !cluster.are_isrs_current() {
        return None;
    }

    let lagging_here = cluster.broker_tallies(id).lagging;
    let affected_brokers = cluster.loads.values().filter(|load| load.lagging > 0).count();
    let count = format::count(total as i64);
    Some(Evidence::now(if affected_brokers == 1 {
        format!("in all {count} under-replicated partitions, only broker {id} is out of sync")
    } else {
        format!(
            "broker {id} is out of sync in {lagging_here} of {count} under-replicated partitions; {affected_brokers} brokers are affected"
        )
    }))
}

/// Returns the evidence for a reassignment.
fn reassignment(
    cluster: &ClusterState,
    topic_partition: &TopicPartition,
    partition: &Partition<'_>,
) -> Vec<Evidence> {
    let Some(moving) = cluster.reassignment(topic_partition) else { return Vec::new() };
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
    evidence
}

/// Returns the evidence for a partition that its preferred replica does not lead.
fn not_preferred(
    cluster: &ClusterState,
    topic_partition: &TopicPartition,
    partition: &Partition<'_>,
) -> Vec<Evidence> {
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
    evidence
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
