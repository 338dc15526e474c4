//! Group T: topics, partitions and their configurations.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::topic_name;
use kr_text::count::counted;
use kr_wire::ids::{NodeId, PartitionId, TopicId};

use super::{Check, Facts, Input, Rule, is_copied, registered, some};
use crate::convert::MAX_STRING_BYTES;
use crate::model::{Assignment, Model, Topic};
use crate::timeline::Step;

const NEEDS: &[Input] = &[Input::ZooKeeper];

use Severity::{Blocker, Error, Information, Warning};
use Step::{Controllers, Migrate, Prepare};

const FINISH_REASSIGNMENT: &str = "let it finish with `kr wait -b BROKER --for reassign=done`, or cancel it";
const RESTORE_ISR: &str =
    "find the cause with `kr explain -b BROKER {subject}`, and bring its replicas back in sync";

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "T01",
        severity: Blocker,
        title: "topics without a topic id: the migration never starts",
        fix: "set inter.broker.protocol.version to 2.8 or higher, then restart the broker that is the \
              controller",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "ZkTopicMigrationClient",
            judge: no_id,
            problem: "The migration would never start, because every topic needs a topic id.",
            sentence: "Topic {name} has no id",
        },
    },
    Check {
        id: "T02",
        severity: Blocker,
        title: "topics with the same topic id: KRaft merges them",
        fix: "keep one of these topics; save the records of the others, then delete and recreate them",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "ReplicationControlManager",
            judge: same_id,
            problem: "Several topics have the same id, so KRaft would merge them.",
            sentence: "The topics {subject} {evidence}",
        },
    },
    Check {
        id: "T03",
        severity: Blocker,
        title: "malformed or reserved topic ids",
        fix: "remove \"topic_id\" from the topic's znode in /brokers/topics, then restart the broker that is \
              the controller",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "Uuid",
            judge: bad_id,
            problem: "KRaft cannot use a topic whose id is malformed or reserved.",
            sentence: "Topic {name} {evidence}",
        },
    },
    Check {
        id: "T04",
        severity: Blocker,
        title: "replicas on brokers that are not registered: the migration waits for them forever",
        fix: "start the broker or move the replicas",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "KRaftMigrationDriver, WAIT_FOR_BROKERS",
            judge: absent_brokers,
            problem: "A broker with replicas is not running. The migration would wait for it forever.",
            sentence: "{subject} has replicas of {evidence}",
        },
    },
    Check {
        id: "T05",
        severity: Warning,
        title: "topics marked for deletion: they are skipped, and their logs become stray logs",
        fix: "wait until the brokers have deleted these topics",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "KAFKA-15605, KAFKA-15793",
            judge: deletions,
            problem: "Topics that are being deleted are not copied, and their logs would stay on disk.",
            sentence: "Topic {name} is marked for deletion",
        },
    },
    Check {
        id: "T06",
        severity: Error,
        title: "a reassignment is running",
        fix: "wait until it finishes, or cancel it",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "KAFKA-16120, KAFKA-16121",
            judge: reassignments,
            problem: "A reassignment is running. It may not finish during the migration.",
            sentence: "Partition {subject} is moving to the brokers [{target}]",
        },
    },
    Check {
        id: "T07",
        severity: Warning,
        title: "an election of preferred leaders is pending in ZooKeeper",
        fix: "wait until it finishes, or delete the node",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "/admin/preferred_replica_election",
            judge: elections,
            problem: "An election of preferred leaders is pending. KRaft would not carry it out.",
            sentence: "The request is in {znode}",
        },
    },
    Check {
        id: "T08",
        severity: Error,
        title: "partitions are offline or under-replicated",
        fix: "bring all replicas back in sync before you migrate; `kr doctor` shows the causes",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "KIP-866",
            judge: unhealthy,
            problem: "Some partitions are unhealthy. Restarting the brokers could cause a longer outage.",
            sentence: "Partition {subject} has {evidence}",
        },
    },
    Check {
        id: "T09",
        severity: Error,
        title: "partitions without a state: the migration would guess their leader and ISR",
        fix: "restore the partition's state znode from a backup of ZooKeeper, or recreate the topic",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "ZkTopicMigrationClient",
            judge: no_state,
            problem: "The migration would have to guess a partition's leader and ISR, which can lose \
                      records.",
            sentence: "Partition {subject} has no state in ZooKeeper",
        },
    },
    Check {
        id: "T10",
        severity: Blocker,
        title: "unreadable topics or partition states, or invalid replica lists",
        fix: "correct the znode below /brokers/topics with zookeeper-shell.sh, or restore it from a backup",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "TopicZNode, TopicPartitionStateZNode",
            judge: unreadable,
            problem: "The metadata of a topic is damaged, and cannot be copied correctly.",
            sentence: "{znode} {evidence}",
        },
    },
    Check {
        id: "T11",
        severity: Error,
        title: "leaders or in-sync replicas that are not replicas, or gaps in the partition numbers",
        fix: "correct the znode below /brokers/topics with zookeeper-shell.sh, or restore it from a backup",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "TopicPartitionStateZNode",
            judge: inconsistent,
            problem: "The metadata of a topic contradicts itself, and would be copied as it is.",
            sentence: "Partition {subject} has {found}, but the replicas [{replicas}]",
        },
    },
    Check {
        id: "T12",
        severity: Warning,
        title: "a leader is recovering from an unclean election",
        fix: "wait until it has recovered",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "KIP-704",
            judge: recovering,
            problem: "A partition is not stable yet after an unclean election.",
            sentence: "The leader of {subject} is still recovering",
        },
    },
    Check {
        id: "T13",
        severity: Blocker,
        title: "topic names that KRaft rejects or that collide in metrics",
        fix: "recreate the topic under another name",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "Topic",
            judge: names,
            problem: "Some topic names are not allowed in KRaft, or collide in metrics.",
            sentence: "Topic {name} has an invalid name ({evidence})",
        },
    },
    Check {
        id: "T14",
        severity: Warning,
        title: "configurations of topics that do not exist: they are deleted",
        fix: "save these configs if you still need them; they are below /config/topics",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "KAFKA-16206",
            judge: orphans,
            problem: "The migration would delete the configs of topics that no longer exist.",
            sentence: "Topic {name} is gone, but its config is still in ZooKeeper",
        },
    },
    Check {
        id: "T15",
        severity: Blocker,
        title: "configuration values that are not text or too long: the copy aborts",
        fix: "remove old throttles, or shorten the value",
        rule: Rule {
            step: Migrate,
            needs: NEEDS,
            reference: "ConfigEntityZNode, MessageDataGenerator",
            judge: values,
            problem: "The copy would abort at a config that is unreadable or too long.",
            sentence: "{znode} {evidence}",
        },
    },
    Check {
        id: "T18",
        severity: Warning,
        title: "partitions with a state but without an assignment: they are not copied",
        fix: "delete the znodes of these partitions below /brokers/topics",
        rule: Rule {
            step: Prepare,
            needs: NEEDS,
            reference: "KRaftMigrationZkWriter",
            judge: outside,
            problem: "Partitions that have a state but no replicas would not be copied.",
            sentence: "Topic {name} has such a state for the partition numbers [{numbers}]",
        },
    },
    Check {
        id: "T19",
        severity: Information,
        title: "amount of metadata to copy",
        fix: "nothing to do",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "KRaftMigrationDriver",
            judge: numbers,
            problem: "The time for the copy depends on the amount of metadata.",
            sentence: "ZooKeeper holds {evidence}",
        },
    },
];

/// Readable topics that the migration copies.
fn topics(model: &Model) -> impl Iterator<Item = (&String, &Topic)> {
    model.copied_topics().filter_map(|(name, topic)| Some((name, topic.as_ref().ok()?)))
}

/// Their partitions.
fn partitions(model: &Model) -> impl Iterator<Item = (&String, PartitionId, &Assignment)> {
    topics(model).flat_map(|(name, topic)| {
        topic.partitions.iter().map(move |(number, assignment)| (name, *number, assignment))
    })
}

fn no_id(facts: &Facts<'_>) -> Vec<Symptom> {
    let without = topics(facts.model()).filter(|(_, topic)| topic.id.is_none() && !topic.is_junk);
    without.map(|(name, _)| Symptom::of(name, "no topic_id")).collect()
}

fn same_id(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut by_id: BTreeMap<TopicId, Vec<&String>> = BTreeMap::new();
    for (name, topic) in topics(facts.model()) {
        if let Some(id) = topic.id {
            by_id.entry(id).or_default().push(name);
        }
    }
    let shared = by_id.into_iter().filter(|(_, names)| names.len() > 1);
    shared.map(|(id, names)| Symptom::of(some(names), format!("all have id {id}"))).collect()
}

fn bad_id(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let broken = model.copied_topics().filter_map(|(name, topic)| match topic {
        Err(unreadable) if model.topics_with_invalid_id.contains(name) => {
            Some(Symptom::of(name, &unreadable.why))
        }
        Ok(Topic { id: Some(id), .. }) if id.0.as_u128() <= 1 => {
            let symptom = Symptom::of(name, format!("id {id} is reserved"));
            Some(symptom.with_sentence("Topic {name} has the reserved id {id}").with_value("id", id))
        }
        _ => None,
    });
    broken.collect()
}

fn absent_brokers(facts: &Facts<'_>) -> Vec<Symptom> {
    if is_copied(facts.model()) {
        return Vec::new();
    }
    let brokers = registered(facts.model());
    // In a backup taken while the brokers were stopped, it is unknown which brokers will run.
    let severity = if brokers.is_empty() { Warning } else { Blocker };
    let mut absent: BTreeMap<NodeId, BTreeSet<String>> = BTreeMap::new();
    for (name, number, assignment) in partitions(facts.model()) {
        for id in assignment.replicas.iter().filter(|id| !brokers.contains(&id.0)) {
            absent.entry(*id).or_default().insert(format!("{name}-{number}"));
        }
    }
    let symptom = |(id, names)| {
        Symptom::of(format!("broker {id}"), some::<String>(names))
            .at(severity)
            .with_advice("start broker {id}, or move its replicas to other brokers if it is gone for good")
            .with_value("id", id)
    };
    absent.into_iter().map(symptom).collect()
}

fn deletions(facts: &Facts<'_>) -> Vec<Symptom> {
    facts.model().deletions.iter().map(|name| Symptom::of(name, "in /admin/delete_topics")).collect()
}

fn reassignments(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let moving = partitions(model).filter(|(_, _, a)| !a.adding.is_empty() || !a.removing.is_empty());
    let mut found: Vec<Symptom> = moving
        .map(|(name, number, a)| {
            let evidence = format!("adds [{}], removes [{}]", some(&a.adding), some(&a.removing));
            Symptom::of(format!("{name}-{number}"), evidence)
                .with_value("target", some(a.replicas.iter().filter(|id| !a.removing.contains(id))))
                .with_advice(FINISH_REASSIGNMENT)
        })
        .collect();
    if model.has_reassignment {
        let symptom = Symptom::of("/admin/reassign_partitions", "exists");
        found.push(symptom.with_sentence("A request is waiting in {znode}").with_advice(FINISH_REASSIGNMENT));
    }
    found
}

fn elections(facts: &Facts<'_>) -> Vec<Symptom> {
    let asked = facts.model().has_preferred_election;
    let advice = "wait until it finishes, or run `zookeeper-shell.sh ZOOKEEPER_CONNECT delete {subject}`";
    let symptom = Symptom::of("/admin/preferred_replica_election", "exists").with_advice(advice);
    asked.then_some(symptom).into_iter().collect()
}

fn unhealthy(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let min_isr = |topic: &str| {
        let config = model.configs.topics.get(topic).and_then(|config| config.as_ref().ok());
        config.and_then(|config| config.get("min.insync.replicas")?.parse().ok()).unwrap_or(1_usize)
    };

    let mut found = Vec::new();
    for (name, number, assignment) in partitions(model) {
        let Some(Ok(state)) = &assignment.state else { continue };
        let isr = state.isr.len();
        let replicas = assignment.replicas.len();
        let with_evidence = |evidence| Symptom::of(format!("{name}-{number}"), evidence);
        let symptom = match state.leader {
            None => with_evidence(format!("no leader, in-sync are [{}]", some(&state.isr)))
                .with_sentence("Partition {subject} has no leader"),
            Some(_) if isr < min_isr(name) => {
                with_evidence(format!("{isr} in sync, min.insync.replicas is {}", min_isr(name)))
                    .with_sentence(
                        "Partition {subject} has an ISR of {isr}, but min.insync.replicas is {min}",
                    )
                    .with_value("isr", isr)
                    .with_value("min", min_isr(name))
            }
            Some(_) if isr < replicas => with_evidence(format!("{isr} of {replicas} replicas in sync")),
            Some(_) => continue,
        };
        found.push(symptom.with_advice(RESTORE_ISR));
    }
    found
}

fn no_state(facts: &Facts<'_>) -> Vec<Symptom> {
    let without = partitions(facts.model()).filter(|(_, _, assignment)| assignment.state.is_none());
    let symptom = |(name, number, _): (&String, PartitionId, _)| {
        let path = format!("/brokers/topics/{name}/partitions/{number}/state");
        let partition = format!("{name}-{number}");
        match facts.tree().get(&path) {
            Some(_) => Symptom::of(partition, "its state is not JSON")
                .with_sentence("The state of partition {subject} is not JSON"),
            None => Symptom::of(partition, "it has no state"),
        }
    };
    without.map(symptom).collect()
}

/// Reports topics and partition states that cannot be parsed, and invalid replica lists.
fn unreadable(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let mut found: Vec<Symptom> = model
        .copied_topics()
        .filter(|(name, _)| !model.topics_with_invalid_id.contains(*name))
        .filter_map(|(_, topic)| topic.as_ref().err())
        .map(|unreadable| Symptom::of(&unreadable.path, &unreadable.why))
        .collect();
    let junk = topics(model).filter(|(_, topic)| topic.is_junk);
    found.extend(junk.map(|(name, _)| Symptom::of(format!("/brokers/topics/{name}"), "is not JSON")));

    for (name, number, assignment) in partitions(model) {
        if let Some(Err(unreadable)) = &assignment.state {
            found.push(Symptom::of(&unreadable.path, &unreadable.why));
        }

        let replicas = &assignment.replicas;
        let distinct: BTreeSet<_> = replicas.iter().collect();
        let what = if replicas.is_empty() {
            "has no replicas"
        } else if distinct.len() < replicas.len() {
            "has a replica twice"
        } else if replicas.iter().any(|id| id.0 < 0) || number.0 < 0 {
            "has negative numbers"
        } else {
            continue;
        };

        let symptom = Symptom::of(format!("{name}-{number}"), format!("{what}: [{}]", some(replicas)))
            .with_sentence("Partition {subject} {evidence}");
        // Only a partition with neither replicas nor a state stops the copy; the others stay as unusable as they are.
        let stops_copy = replicas.is_empty() && assignment.state.is_none();
        found.push(symptom.at(if stops_copy { Blocker } else { Error }));
    }
    found
}

fn inconsistent(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let mut found = Vec::new();
    for (name, number, assignment) in partitions(model) {
        let Some(Ok(state)) = &assignment.state else { continue };
        let replicas = &assignment.replicas;
        let symptom = |evidence| {
            Symptom::of(format!("{name}-{number}"), evidence).with_value("replicas", some(replicas))
        };
        if let Some(leader) = state.leader.filter(|leader| !replicas.contains(leader)) {
            let evidence = format!("leader {leader} is not in [{}]", some(replicas));
            found.push(symptom(evidence).with_value("found", format!("the leader {leader}")));
        }
        if state.isr.iter().any(|id| !replicas.contains(id)) {
            let evidence = format!("in-sync [{}] is not in [{}]", some(&state.isr), some(replicas));
            found.push(symptom(evidence).with_value("found", format!("the ISR [{}]", some(&state.isr))));
        }
    }
    for (name, topic) in topics(model) {
        let last = topic.partitions.keys().next_back().map_or(0, |last| i64::from(last.0) + 1);
        let count = i64::try_from(topic.partitions.len()).unwrap_or(i64::MAX);
        if last > count {
            let evidence = format!("{}, but the last has number {}", counted(count, "partition"), last - 1);
            found.push(Symptom::of(name, evidence).with_sentence("Topic {name} has {evidence}"));
        }
    }
    found
}

fn recovering(facts: &Facts<'_>) -> Vec<Symptom> {
    let recovering = partitions(facts.model()).filter(|(_, _, assignment)| match &assignment.state {
        Some(Ok(state)) => state.recovering,
        _ => false,
    });
    recovering
        .map(|(name, number, _)| Symptom::of(format!("{name}-{number}"), "leader_recovery_state 1"))
        .collect()
}

fn names(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut found = Vec::new();
    let mut alike: BTreeMap<String, Vec<&String>> = BTreeMap::new();
    for name in facts.model().topics.keys() {
        if name == topic_name::CLUSTER_METADATA {
            let symptom = Symptom::of(name, "is the name of the metadata log");
            found.push(symptom.with_sentence("Topic {name} has the name of the metadata log"));
        } else if let Err(bad) = topic_name::check(name) {
            found.push(Symptom::of(name, bad.to_string()).at(Warning));
        }
        alike.entry(name.replace('.', "_")).or_default().push(name);
    }
    let alike = alike.into_values().filter(|names| names.len() > 1);
    found.extend(alike.map(|names| {
        Symptom::of(some(names), "differ only in . and _")
            .at(Warning)
            .with_sentence("The names {subject} differ only in dots and underscores")
    }));
    found
}

fn orphans(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let orphans = model.configs.topics.keys().filter(|name| !model.topics.contains_key(*name));
    orphans
        .map(|name| Symptom::of(format!("/config/topics/{name}"), "no such topic").with_value("name", name))
        .collect()
}

fn values(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let configs = &model.configs;
    let is_copied = |topic: &String| model.topics.contains_key(topic) && !model.deletions.contains(topic);

    let mut found = Vec::new();
    for (kind, nodes) in [("topics", &configs.topics), ("brokers", &configs.brokers)] {
        for (name, config) in nodes {
            match config {
                Err(unreadable) => {
                    let fix = "write the value as a JSON string, in quotes";
                    found.push(Symptom::of(&unreadable.path, &unreadable.why).with_fix(fix));
                }
                // The copy skips the configs of missing and deleted topics.
                Ok(_) if kind == "topics" && !is_copied(name) => {}
                Ok(config) => {
                    let long = config.iter().filter(|(_, value)| value.len() > MAX_STRING_BYTES);
                    found.extend(long.map(|(key, value)| {
                        let evidence = format!("{key} has {} bytes", value.len());
                        Symptom::of(format!("/config/{kind}/{name}"), evidence)
                            .with_sentence("In {znode}, {evidence}")
                    }));
                }
            }
        }
    }
    found
}

fn outside(facts: &Facts<'_>) -> Vec<Symptom> {
    let outside = topics(facts.model()).filter(|(_, topic)| !topic.outside.is_empty());
    let symptom =
        |name, numbers| Symptom::of(name, format!("partitions {numbers}")).with_value("numbers", numbers);
    outside.map(|(name, topic)| symptom(name, some(&topic.outside))).collect()
}

fn numbers(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let tree = facts.tree();
    if tree.is_empty() {
        return Vec::new();
    }

    let bytes: usize = tree.nodes().map(|node| node.data.as_ref().map_or(0, |data| data.len())).sum();
    let partitions = partitions(model).count();
    let evidence = format!(
        "{}, {}, {} with ACLs, {} of {bytes} bytes",
        counted(model.topics.len(), "topic"),
        counted(partitions, "partition"),
        counted(model.acls.len(), "resource"),
        counted(tree.len(), "node")
    );
    vec![Symptom::of("/", evidence).with_advice("you do not need to do anything")]
}
