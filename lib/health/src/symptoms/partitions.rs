//! Checks of partitions: leaders, replicas, racks and balance.

use std::collections::{BTreeMap, BTreeSet};

use crate::Reason;
use crate::check_id::CheckId;
use crate::target::Target;
use kr_client::cluster_view::{Partition, Topic};
use kr_kafka::finding::Severity;
use kr_maps::CollectMap;
use kr_text::count::counted;
use kr_text::list::comma_separated;
use kr_text::list::remainder;
use kr_wire::ids::NodeId;

use super::check::{Check, Rule, Symptom};
use crate::data::Data;
use crate::facts::Facts;

/// Checks of this category.
pub const CHECKS: &[Check] = &[
    Check {
        id: CheckId::Offline,
        severity: Severity::Error,
        title: "partition without a leader",
        fix: "find the replica that can lead with `kr explain TOPIC-PARTITION`",
        rule: Rule {
            needs: &[Data::Topics],
            judge: |facts| of_partitions(facts, |f, _, p| f.is_offline(p.leader), "replicas"),
        },
    },
    Check {
        id: CheckId::UnderMinIsr,
        severity: Severity::Error,
        title: "fewer replicas in sync than min.insync.replicas",
        fix: "producers with acks=all are rejected; find the cause with `kr explain TOPIC-PARTITION`",
        rule: Rule {
            needs: &[Data::Topics, Data::Replicas, Data::TopicConfigs],
            judge: |facts| {
                let is_so = |f: &Facts, t: &Topic, p: &Partition| {
                    !f.is_offline(p.leader) && f.replication(t, p).is_under_min(f.min_isr(t)) == Some(true)
                };
                of_partitions(facts, is_so, "in sync")
            },
        },
    },
    Check {
        id: CheckId::AtMinIsr,
        severity: Severity::Warning,
        title: "in-sync replicas are at min.insync.replicas",
        fix: "one more failure stops producers with acks=all; find the cause with `kr explain TOPIC-PARTITION`",
        rule: Rule {
            needs: &[Data::Topics, Data::Replicas, Data::TopicConfigs],
            judge: |facts| {
                let is_so = |f: &Facts, t: &Topic, p: &Partition| {
                    let replication = f.replication(t, p);
                    !f.is_offline(p.leader)
                        && replication.is_under_replicated()
                        && replication.is_at_min(f.min_isr(t)) == Some(true)
                };
                of_partitions(facts, is_so, "in sync")
            },
        },
    },
    Check {
        id: CheckId::UnderReplicated,
        severity: Severity::Warning,
        title: "under-replicated partition",
        fix: "find the cause with `kr explain TOPIC-PARTITION`",
        rule: Rule {
            needs: &[Data::Topics, Data::Replicas],
            judge: |facts| {
                let is_so = |f: &Facts, t: &Topic, p: &Partition| {
                    !f.is_offline(p.leader) && f.replication(t, p).is_under_replicated()
                };
                of_partitions(facts, is_so, "in sync")
            },
        },
    },
    Check {
        id: CheckId::SingleReplica,
        severity: Severity::Warning,
        title: "topic with one replica",
        fix: "losing one disk loses its records; add replicas with `kr topic set-rf TOPIC N`",
        rule: Rule {
            needs: &[Data::Topics, Data::Replicas],
            judge: |facts| of_topics(facts, |f, t| factor(f, t) == Some(1) && f.in_service().count() > 1),
        },
    },
    Check {
        id: CheckId::ReplicasBelowMinIsr,
        severity: Severity::Warning,
        title: "fewer replicas than min.insync.replicas",
        fix: "acks=all gives fewer copies than intended, and is rejected before Kafka 3.7; increase the replication factor",
        rule: Rule {
            needs: &[Data::Topics, Data::Replicas, Data::TopicConfigs],
            judge: |facts| of_topics(facts, |f, t| factor(f, t) < min_isr(f, t)),
        },
    },
    Check {
        id: CheckId::ReplicasAtMinIsr,
        severity: Severity::Warning,
        title: "replication factor equals min.insync.replicas",
        fix: "restarting any broker stops producers with acks=all; increase the replication factor",
        rule: Rule {
            needs: &[Data::Topics, Data::Replicas, Data::TopicConfigs],
            judge: |facts| of_topics(facts, |f, t| factor(f, t) > Some(1) && factor(f, t) == min_isr(f, t)),
        },
    },
    Check {
        id: CheckId::MinIsrOfOne,
        severity: Severity::Information,
        title: "min.insync.replicas=1 with several replicas",
        fix: "acks=all then guarantees a single copy; run `kr topic config set TOPIC min.insync.replicas=2`",
        rule: Rule {
            needs: &[Data::Topics, Data::Replicas, Data::TopicConfigs],
            judge: |facts| of_topics(facts, |f, t| factor(f, t) >= Some(3) && min_isr(f, t) == Some(1)),
        },
    },
    Check {
        id: CheckId::SingleRack,
        severity: Severity::Warning,
        title: "all replicas in one rack",
        fix: "spread them over racks with `kr reassign plan racks`",
        rule: Rule { needs: &[Data::Topics, Data::Replicas], judge: one_rack },
    },
    Check {
        id: CheckId::LeadersNotPreferred,
        severity: Severity::Information,
        title: "partitions not led by their preferred leader",
        fix: "run `kr partition leaders elect --preferred --all`",
        rule: Rule { needs: &[Data::Topics, Data::Replicas], judge: leaders_not_preferred },
    },
    Check {
        id: CheckId::LeaderSkew,
        severity: Severity::Information,
        title: "broker leads many more partitions than others",
        fix: "balance the leaders with `kr reassign plan leaders`",
        rule: Rule {
            needs: &[Data::Topics, Data::Replicas],
            judge: |facts| skew(facts, |_, p| p.leader.into_iter().collect(), "leads"),
        },
    },
    Check {
        id: CheckId::ReplicaSkew,
        severity: Severity::Information,
        title: "broker has many more replicas than others",
        fix: "balance the replicas with `kr reassign plan rebalance`",
        rule: Rule {
            needs: &[Data::Topics, Data::Replicas],
            judge: |facts| skew(facts, |t, p| facts.target_replicas(t, p), "holds"),
        },
    },
    Check {
        id: CheckId::ReplicasOnUnknownBroker,
        severity: Severity::Error,
        title: "replicas on a broker that is not part of the cluster",
        fix: "bring that broker back, or replace it; `kr explain ID` says how",
        rule: Rule { needs: &[Data::Topics, Data::Replicas], judge: replicas_on_unknown_brokers },
    },
    Check {
        id: CheckId::UnevenReplicas,
        severity: Severity::Warning,
        title: "partitions of a topic have different numbers of replicas",
        fix: "some tolerate fewer failures than others; give all the same number with `kr topic set-rf TOPIC N`",
        rule: Rule { needs: &[Data::Topics, Data::Replicas], judge: uneven_replicas },
    },
];

/// Returns the configured `min.insync.replicas`.
fn min_isr(facts: &Facts, topic: &Topic) -> Option<usize> {
    facts.min_isr(topic).and_then(|min| usize::try_from(min.configured).ok())
}

/// Returns the lowest replication factor, or `None` if the cluster lists no replicas.
fn factor(facts: &Facts, topic: &Topic) -> Option<usize> {
    Some(facts.replication_factor(topic).lowest).filter(|lowest| *lowest > 0)
}

/// Returns one observation per topic with the number of affected partitions and the first of them.
fn of_partitions(
    facts: &Facts,
    is_so: impl Fn(&Facts, &Topic, &Partition) -> bool,
    what: &str,
) -> Vec<Symptom> {
    let mut symptoms = Vec::new();
    for topic in &facts.topics {
        let mut sick = topic.partitions.iter().filter(|partition| is_so(facts, topic, partition));
        let Some(first) = sick.next() else { continue };
        let rest = sick.count();
        let nodes = if what == "replicas" { &first.replicas } else { &first.isr };
        let mut seen = format!(
            "partition {}: {what} {} of {}",
            first.id,
            comma_separated(nodes.iter().map(|node| node.0)),
            comma_separated(first.replicas.iter().map(|node| node.0))
        );
        // For partitions with a leader, `kr explain` finds the cause by reading the logs.
        let findings = facts.findings(topic, first);
        if let Some(finding) = findings.iter().find(|finding| finding.cause != Reason::Unknown) {
            seen.push_str(&format!("; {}", finding.describe()));
        }
        if let Some(rest) = remainder(rest) {
            seen.push_str(&format!("; {rest} partitions"));
        }
        symptoms.push(Symptom::about(Target::Topic(topic.name.clone()), seen));
    }
    symptoms
}

fn of_topics(facts: &Facts, is_so: impl Fn(&Facts, &Topic) -> bool) -> Vec<Symptom> {
    let topics = facts.topics.iter().filter(|topic| factor(facts, topic).is_some() && is_so(facts, topic));
    let symptom = |topic: &Topic| {
        let min = min_isr(facts, topic).map_or("unknown".to_owned(), |min| min.to_string());
        let seen =
            format!("replication factor {}, min.insync.replicas {min}", facts.replication_factor(topic));
        Symptom::about(Target::Topic(topic.name.clone()), seen)
    };
    topics.map(symptom).collect()
}

fn one_rack(facts: &Facts) -> Vec<Symptom> {
    let racks: BTreeMap<NodeId, &str> =
        facts.brokers.iter().filter_map(|broker| Some((broker.id, broker.rack.as_deref()?))).collect_map();
    let all: BTreeSet<&str> = racks.values().copied().collect();
    if all.len() < 2 {
        return Vec::new();
    }
    let mut symptoms = Vec::new();
    for topic in &facts.topics {
        let crowded = topic.partitions.iter().filter(|partition| {
            let replicas = facts.target_replicas(topic, partition);
            let used: BTreeSet<Option<&&str>> = replicas.iter().map(|node| racks.get(node)).collect();
            replicas.len() > 1 && used.len() == 1 && !used.contains(&None)
        });
        let count = crowded.count();
        if count > 0 {
            let seen = format!("{count} of {} partitions", topic.partitions.len());
            symptoms.push(Symptom::about(Target::Topic(topic.name.clone()), seen));
        }
    }
    symptoms
}

/// Reports leaders that are not the preferred ones although those are in sync, if they are at least a tenth of all partitions.
fn leaders_not_preferred(facts: &Facts) -> Vec<Symptom> {
    let all = facts.partitions().count();
    let is_off = |partition: &Partition| {
        let electable = partition.replicas.first().filter(|preferred| partition.isr.contains(preferred));
        partition.leader.zip(electable).is_some_and(|(leader, preferred)| leader != *preferred)
    };
    let off = facts.partitions().filter(|(_, partition)| is_off(partition)).count();
    if off * 10 <= all || off == 0 {
        return Vec::new();
    }

    let symptom = Symptom::about(Target::Cluster, format!("{off} of {all} partitions"));
    if facts.unreachable.is_empty() {
        vec![symptom]
    } else {
        vec![symptom.with_fix("elect the preferred leaders when all brokers answer again")]
    }
}

/// Reports brokers with at least 50 percent and 10 partitions more than the average.
fn skew(facts: &Facts, nodes: impl Fn(&Topic, &Partition) -> Vec<NodeId>, verb: &str) -> Vec<Symptom> {
    let mut counts: BTreeMap<NodeId, usize> = facts.in_service().map(|broker| (broker.id, 0)).collect_map();
    for (topic, partition) in facts.partitions() {
        for node in nodes(topic, partition) {
            if let Some(count) = counts.get_mut(&node) {
                *count += 1;
            }
        }
    }
    let mean = counts.values().sum::<usize>() / counts.len().max(1);
    let is_far = |count: usize| count * 2 > mean * 3 && count > mean + 10;
    let far = counts.into_iter().filter(|(_, count)| is_far(*count));
    far.map(|(id, count)| {
        Symptom::about(Target::Broker(id), format!("{verb} {count}, the average is {mean}"))
    })
    .collect()
}

fn replicas_on_unknown_brokers(facts: &Facts) -> Vec<Symptom> {
    let known: BTreeSet<NodeId> = facts.brokers.iter().map(|broker| broker.id).collect();
    let mut missing: BTreeMap<NodeId, usize> = BTreeMap::new();
    for (_, partition) in facts.partitions() {
        for node in partition.replicas.iter().filter(|node| !known.contains(node)) {
            *missing.entry(*node).or_default() += 1;
        }
    }
    let symptom = |(id, count)| Symptom::about(Target::Broker(id), counted(count, "replica"));
    missing.into_iter().map(symptom).collect()
}

/// Reports topics whose partitions differ in their number of replicas. A reassignment adds replicas before it removes
/// others, so its partitions do not count.
fn uneven_replicas(facts: &Facts) -> Vec<Symptom> {
    let symptom = |topic: &Topic| {
        let is_moving = |partition: &Partition| facts.reassignment(topic, partition).is_some();
        let mut counts: BTreeMap<usize, usize> = BTreeMap::new();
        for partition in topic.partitions.iter().filter(|partition| !is_moving(partition)) {
            *counts.entry(partition.replicas.len()).or_default() += 1;
        }
        let part = |(replicas, count): (&usize, &usize)| {
            format!("{} with {}", counted(*count, "partition"), counted(*replicas, "replica"))
        };
        let seen = || counts.iter().map(part).collect::<Vec<_>>().join(", ");
        (counts.len() > 1).then(|| Symptom::about(Target::Topic(topic.name.clone()), seen()))
    };
    facts.topics.iter().filter_map(symptom).collect()
}
