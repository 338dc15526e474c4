//! Checks of configs that cause data loss or outages in case of failures.

use std::collections::BTreeMap;

use kr_kafka::finding::Severity;
use kr_wire::ids::NodeId;

use super::check::{Check, Rule, Symptom};
use crate::check_id::CheckId;
use crate::data::Data;
use crate::facts::Facts;
use crate::target::Target;

/// Configs that should be equal on all brokers, because clients depend on the broker that responds.
const SHARED: [&str; 9] = [
    "auto.create.topics.enable",
    "default.replication.factor",
    "log.retention.bytes",
    "log.retention.ms",
    "message.max.bytes",
    "min.insync.replicas",
    "num.partitions",
    "offsets.retention.minutes",
    "unclean.leader.election.enable",
];

/// Checks of this category.
pub const CHECKS: &[Check] = &[
    Check {
        id: CheckId::UncleanElectionEnabled,
        severity: Severity::Warning,
        title: "unclean leader election is enabled",
        fix: "acknowledged records may be lost; set unclean.leader.election.enable=false unless you accept that",
        rule: Rule { needs: &[Data::Topics, Data::TopicConfigs, Data::BrokerConfigs], judge: unclean },
    },
    Check {
        id: CheckId::AutoCreation,
        severity: Severity::Information,
        title: "topics are created automatically",
        fix: "a misspelled name creates a topic; set auto.create.topics.enable=false",
        rule: Rule {
            needs: &[Data::BrokerConfigs],
            judge: |facts| of_brokers(facts, "auto.create.topics.enable", |value| value == "true"),
        },
    },
    Check {
        id: CheckId::SingleReplicaByDefault,
        severity: Severity::Warning,
        title: "new topics get one replica",
        fix: "set default.replication.factor=3",
        rule: Rule {
            needs: &[Data::BrokerConfigs],
            judge: |facts| {
                if facts.in_service().count() < 3 {
                    return Vec::new();
                }
                of_brokers(facts, "default.replication.factor", |value| value == "1")
            },
        },
    },
    Check {
        id: CheckId::DifferentSettings,
        severity: Severity::Warning,
        title: "brokers have different settings",
        fix: "the effective value depends on the broker that answers; set the same value on all brokers",
        rule: Rule { needs: &[Data::BrokerConfigs], judge: different_settings },
    },
    Check {
        id: CheckId::SingleInternalReplica,
        severity: Severity::Error,
        title: "internal topic has one replica",
        fix: "losing its broker stops groups or transactions; run `kr topic set-rf TOPIC 3`",
        rule: Rule {
            needs: &[Data::Topics],
            judge: |facts| {
                if facts.in_service().count() < 3 {
                    return Vec::new();
                }
                let is_thin = |topic: &&kr_client::cluster_view::Topic| {
                    topic.is_internal
                        && topic.partitions.iter().any(|p| facts.target_replicas(topic, p).len() == 1)
                };
                let thin = facts.topics.iter().filter(is_thin);
                thin.map(|topic| Symptom::about(Target::Topic(topic.name.clone()), "1 replica")).collect()
            },
        },
    },
    Check {
        id: CheckId::OffsetsNotCompacted,
        severity: Severity::Warning,
        title: "__consumer_offsets is not compacted",
        fix: "it grows without limit or loses offsets; set cleanup.policy=compact on it",
        rule: Rule {
            needs: &[Data::Topics, Data::TopicConfigs],
            judge: |facts| {
                let policy =
                    facts.topic_configs.get("__consumer_offsets").and_then(|c| c.get("cleanup.policy"));
                let wrong = policy.filter(|policy| policy.value != "compact");
                wrong
                    .map(|policy| {
                        Symptom::about(Target::Topic("__consumer_offsets".to_owned()), &policy.value)
                    })
                    .into_iter()
                    .collect()
            },
        },
    },
    Check {
        id: CheckId::NoOffsetsTopic,
        severity: Severity::Error,
        title: "no consumer group can work",
        fix: "__consumer_offsets cannot be created; start more brokers, or lower offsets.topic.replication.factor and restart",
        rule: Rule { needs: &[Data::Topics, Data::BrokerConfigs], judge: too_few_brokers_for_offsets },
    },
];

/// Reports that `__consumer_offsets` is missing and needs more brokers than the cluster has.
pub(crate) fn too_few_brokers_for_offsets(facts: &Facts) -> Vec<Symptom> {
    // The topic may also be hidden from this user.
    if !facts.topics.is_complete() || facts.topics.iter().any(|topic| topic.name == "__consumer_offsets") {
        return Vec::new();
    }
    let is_too_high =
        |value: &str| value.parse().is_ok_and(|factor: usize| factor > facts.in_service().count());
    of_brokers(facts, "offsets.topic.replication.factor", is_too_high)
}

fn unclean(facts: &Facts) -> Vec<Symptom> {
    let key = "unclean.leader.election.enable";
    let mut symptoms = of_brokers(facts, key, |value| value == "true");
    let topics = facts.topic_configs.iter().filter(|(_, settings)| {
        settings.get(key).is_some_and(|setting| setting.is_own && setting.value == "true")
    });
    symptoms
        .extend(topics.map(|(name, _)| Symptom::about(Target::Topic(name.clone()), format!("{key}=true"))));
    symptoms
}

/// Returns one observation for all brokers with a certain value.
fn of_brokers(facts: &Facts, key: &str, is_so: impl Fn(&str) -> bool) -> Vec<Symptom> {
    let with: Vec<(NodeId, &str)> = facts
        .nodes
        .configs
        .iter()
        .filter_map(|(id, settings)| Some((*id, settings.get(key)?.value.as_str())))
        .filter(|(_, value)| is_so(value))
        .collect();
    let Some((_, value)) = with.first() else { return Vec::new() };
    let ids = with.iter().map(|(id, _)| *id).collect();
    vec![Symptom::about(Target::Brokers(ids), format!("{key}={value}"))]
}

fn different_settings(facts: &Facts) -> Vec<Symptom> {
    let mut symptoms = Vec::new();
    for key in SHARED {
        let mut values: BTreeMap<&str, Vec<String>> = BTreeMap::new();
        for (id, settings) in &facts.nodes.configs {
            if let Some(setting) = settings.get(key) {
                values.entry(&setting.value).or_default().push(id.to_string());
            }
        }
        if values.len() > 1 {
            let seen: Vec<String> =
                values.iter().map(|(value, ids)| format!("{value} on {}", ids.join(","))).collect();
            symptoms.push(Symptom::about(Target::Config(key), seen.join("; ")));
        }
    }
    symptoms
}
