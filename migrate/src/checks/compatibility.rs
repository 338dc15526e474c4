//! Checks for software other than Apache Kafka 3.9: brokers of Kafka 2, Confluent Platform, and client libraries.

use kr_kafka::finding::{Severity, Symptom};

use super::software::Software;
use super::{Check, Facts, Input, Rule, some};
use crate::config::confluent::{self, LINK_METADATA, RULE_PROVIDERS, ZK_ACL};
use crate::config::{FLAG, kafka2};
use crate::timeline::Step;

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "V11",
        severity: Severity::Error,
        title: "settings that Kafka 3 ignores: brokers change their addresses or lose their quotas",
        fix: "replace them before you upgrade from Kafka 2; if the brokers run Kafka 3, remove them",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::Properties],
            reference: "KafkaConfig",
            judge: ignored_by_kafka_3,
            problem: "Kafka 3 ignores some old settings, so an upgrade can change addresses or quotas.",
            sentence: "{subject} sets {evidence}",
        },
    },
    Check {
        id: "V12",
        severity: Severity::Warning,
        title: "Confluent Platform has requirements of its own",
        fix: "compare the generated files with Confluent's migration guide, and migrate a test cluster first",
        rule: Rule {
            step: Step::Controllers,
            needs: &[Input::ZooKeeperOrProperties],
            reference: "Confluent's documentation, migration from ZooKeeper to KRaft",
            judge: confluent_platform,
            problem: "Confluent Platform has its own requirements for the migration.",
            sentence: "In {subject}, {evidence}",
        },
    },
    Check {
        id: "O15",
        severity: Severity::Warning,
        title: "in KRaft mode, the request that creates a topic automatically reports the topic as unknown",
        fix: "create topics before their clients start, or make the clients retry",
        rule: Rule {
            step: Step::Kraft,
            needs: &[Input::Properties],
            reference: "tulios/kafkajs#1563",
            judge: automatic_topics,
            problem: "In KRaft, the request that creates a topic automatically reports it as unknown.",
            sentence: "With {subject}, {evidence}",
        },
    },
];

fn ignored_by_kafka_3(facts: &Facts<'_>) -> Vec<Symptom> {
    let severity = match Software::of(facts).line {
        Some((3.., _)) => Severity::Information,
        Some(_) => Severity::Error,
        None => Severity::Warning,
    };

    let mut found = Vec::new();
    for node in facts.broker_files() {
        let has_old_address = !kafka2::listener_replacements(node).is_empty();
        let address_keys: &[&str] = if has_old_address { &kafka2::ADDRESS_KEYS } else { &[] };
        let keys = address_keys.iter().copied().chain(kafka2::QUOTA_KEYS.map(|(key, _)| key));
        let set: Vec<&str> = keys.filter(|key| node.get(key).is_some()).collect();
        if !set.is_empty() {
            found.push(Symptom::of(&node.name, some(set)).at(severity));
        }
    }
    found
}

fn confluent_platform(facts: &Facts<'_>) -> Vec<Symptom> {
    const FIX: &str = "correct the file, or generate it again";
    let originals = if facts.sources.is_empty() { facts.properties } else { facts.sources };
    let is_community = !originals.is_empty() && originals.iter().all(confluent::has_community_image);
    if is_community || !Software::of(facts).is_confluent {
        return Vec::new();
    }
    let evidence = match facts.properties.iter().any(confluent::is_server) {
        true => "kr applies the documented settings, but was never run against it".to_owned(),
        false => {
            format!("kr was never run against it; Confluent Server needs {LINK_METADATA}=true on all nodes")
        }
    };
    let mut found = vec![Symptom::of("Confluent Platform", evidence).with_sentence("{evidence}")];
    for node in facts.properties.iter().filter(|node| confluent::is_server(node)) {
        let error = |evidence| Symptom::of(&node.name, evidence).at(Severity::Error).with_fix(FIX);
        if node.is_true(FLAG) && !node.is_true(LINK_METADATA) {
            found.push(error(format!("migration mode needs {LINK_METADATA}=true")));
        }
        if node.is_kraft() && node.list(RULE_PROVIDERS).contains(&ZK_ACL) {
            found.push(error(format!("{RULE_PROVIDERS} needs KRAFT_ACL in place of {ZK_ACL}")));
        }
    }
    found
}

fn automatic_topics(facts: &Facts<'_>) -> Vec<Symptom> {
    const KEY: &str = "auto.create.topics.enable";
    // It is on by default, also in clusters whose clients never rely on it.
    let severities = facts.broker_files().filter_map(|node| match node.get(KEY) {
        None => Some(Severity::Information),
        Some(_) => node.is_true(KEY).then_some(Severity::Warning),
    });
    let symptom =
        |severity| Symptom::of(KEY, "the first subscription of KafkaJS to a new topic fails").at(severity);
    severities.max().map(symptom).into_iter().collect()
}
