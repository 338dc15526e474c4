//! Checks of the tree as a whole: nodes that are not part of Kafka's layout, and nodes at which the controllers or the
//! brokers fail although the copy could read them.

use std::collections::BTreeSet;

use kr_kafka::finding::{Severity, Symptom};

use super::description::DELETE_ZNODE;
use super::subjects::acl_resource;
use super::{Check, Facts, Input, Rule, is_copied};
use crate::convert::{MAX_STRING_BYTES, Outcome, Settings, convert, sync_problems};
use crate::model::{Effect, UnknownNode};
use crate::timeline::Step;

const DELETE_ACL: &str = "write the ACL down, and delete it with `zookeeper-shell.sh ZOOKEEPER_CONNECT \
                          deleteall {subject}`. Create it again when the migration is final";

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "Q18",
        severity: Severity::Blocker,
        title: "nodes that keep a restarted broker from starting or from becoming the controller",
        fix: "save the content of the znode, then delete it",
        rule: Rule {
            step: Step::Migrate,
            needs: &[Input::ZooKeeper],
            reference: "KafkaServer, KafkaController",
            judge: startup,
            problem: "A znode would keep a restarted broker from starting or becoming the controller.",
            sentence: "{znode} {evidence}",
        },
    },
    Check {
        id: "C16",
        severity: Severity::Blocker,
        title: "nodes that controllers fail to delete, read or write after the copy: brokers stay without a controller",
        fix: "save the content of the node, then delete it with its children; a controller that is stuck continues at \
            its next retry",
        rule: Rule {
            step: Step::Migrate,
            needs: &[Input::ZooKeeper],
            reference: "KRaftMigrationZkWriter, handleSnapshot",
            judge: synchronization,
            problem: "The migration would hang after the copy, and leave the brokers without a controller.",
            sentence: "{znode} {evidence}",
        },
    },
    Check {
        id: "C17",
        severity: Severity::Warning,
        title: "nodes that are not part of Kafka's layout in ZooKeeper",
        fix: "find out who wrote the znode, then move or delete it",
        rule: Rule {
            step: Step::Migrate,
            needs: &[Input::ZooKeeper],
            reference: "ZkData",
            judge: unknown,
            problem: "ZooKeeper has znodes that Kafka does not expect, and may not migrate as you intend.",
            sentence: "{znode} {evidence}",
        },
    },
    Check {
        id: "C18",
        severity: Severity::Blocker,
        title: "names or entries that are too large for the metadata log: the copy aborts",
        fix: "shorten or delete the entry",
        rule: Rule {
            step: Step::Migrate,
            needs: &[Input::ZooKeeper],
            reference: "MetadataRecordSerde, BatchAccumulator",
            judge: too_large,
            problem: "The copy would abort at an entry that is too large for the metadata log.",
            sentence: "{znode} {evidence}",
        },
    },
];

/// Returns true if the controller fails to cut the sequence number from the name of a notification.
fn stops_election(node: &UnknownNode) -> bool {
    // Without the prefix in the name, Kafka cuts one character less.
    matches!(node.effect, Effect::ReadAtElection(prefix) if node.name.chars().count() < prefix - 1)
}

fn startup(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let mut found: Vec<Symptom> =
        model.startup_problems.iter().map(|problem| znode_to_delete(&problem.path, &problem.why)).collect();
    if let Some(Err(problem)) = &model.cluster_id {
        let fix = "write the cluster.id of the brokers' meta.properties to the node: {\"version\":\"1\",\"id\":\"ID\"}";
        found.push(Symptom::of(&problem.path, &problem.why).with_fix(fix));
    }
    let notifications = model.unknown_nodes.iter().filter(|node| stops_election(node));
    found.extend(notifications.map(|node| znode_to_delete(&node.path(), "is not named like a notification")));
    if is_copied(model) {
        let for_rollback = |symptom: Symptom| {
            let evidence = format!("{}: a rollback would fail", symptom.evidence);
            Symptom { evidence, ..symptom }.at(Severity::Error)
        };
        return found.into_iter().map(for_rollback).collect();
    }
    found
}

fn synchronization(facts: &Facts<'_>) -> Vec<Symptom> {
    let problems = sync_problems(facts.model()).into_iter();
    problems.map(|problem| znode_to_delete(&problem.path, &problem.why)).collect()
}

/// Reports a znode that has to go. One below an ACL list is the ACL of a resource with a slash in its name.
fn znode_to_delete(path: &str, evidence: &str) -> Symptom {
    let symptom = Symptom::of(path, evidence);
    match acl_resource(path) {
        Some((kind, name)) if name.contains('/') => symptom
            .with_sentence("An ACL names the {kind} {name}, with a slash")
            .with_value("kind", kind)
            .with_value("name", name)
            .with_advice(DELETE_ACL),
        _ => symptom.with_advice(DELETE_ZNODE),
    }
}

/// Reports the znodes outside Kafka's layout with their effect. Those that stop an election or the synchronization
/// after the copy are left to other checks.
fn unknown(facts: &Facts<'_>) -> Vec<Symptom> {
    let blocking: BTreeSet<String> =
        sync_problems(facts.model()).into_iter().map(|problem| problem.path).collect();
    let nodes = facts.model().unknown_nodes.iter();

    let symptom = |node: &UnknownNode| {
        let of = |evidence: &str| Symptom::of(node.path(), evidence);
        Some(match node.effect {
            Effect::ReportedElsewhere => return None,
            Effect::Ignored | Effect::ReadAtElection(_) => of("Kafka ignores it, and it is not copied")
                .with_sentence("{znode} is ignored, and would not be copied"),
            Effect::KeepsParent => of("is not copied, and dual write fails when it has to delete the parent"),
            Effect::LostAcl => {
                let evidence =
                    "is not copied, and dual write fails when the last ACL of the parent is deleted";
                znode_to_delete(&node.path(), evidence).at(Severity::Error).with_fix(
                    "delete the node; create ACLs of names with a slash after the migration is final",
                )
            }
            Effect::Renamed => {
                of("the name is not URL-encoded: its quotas have no effect now, but will have in KRaft")
                    .with_sentence("In {znode}, {evidence}")
                    .with_fix("delete the node, and set the quotas and credentials again with Kafka's tools")
            }
            Effect::HidesNotifications => {
                of("brokers in ZooKeeper mode may miss the changes that this folder announces")
                    .with_sentence("Because of {znode}, brokers may miss changes")
                    .with_advice(DELETE_ZNODE)
                    .with_fix("delete the node")
            }
        })
    };

    nodes
        .filter(|node| !stops_election(node) && !blocking.contains(&node.path()))
        .filter_map(symptom)
        .collect()
}

fn too_large(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.model();
    let configs = model.configs.topics.values().chain(model.configs.brokers.values()).flatten();
    // T15 reports config values.
    if configs.flat_map(|config| config.values()).any(|value| value.len() > MAX_STRING_BYTES) {
        return Vec::new();
    }
    let conversion = convert(model, &Settings::default());
    match conversion.outcome {
        Outcome::Aborts(problem) if conversion.is_too_large => vec![Symptom::of(problem.path, problem.why)],
        _ => Vec::new(),
    }
}
