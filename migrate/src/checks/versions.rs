//! Group V: releases and versions according to the ZooKeeper tree and the metadata log.

use std::collections::BTreeMap;

use kr_kafka::features::{METADATA_VERSION, version_level, version_name};
use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::properties::Properties;
use kr_kafka::release::Release;

use super::{Check, Facts, Input, Rule, Software, releases, some};
use crate::source::kafka::{KafkaNode, Mode};
use crate::source::log_facts::LogFacts;
use crate::timeline::Step;

/// Level of 3.6-IV1, the first with transactions. Controllers refuse to migrate without them (KAFKA-17457).
const TRANSACTIONS: i16 = 13;
/// The last release line that can run with ZooKeeper.
const LAST: Release = Release::new(3, 9, 0);
const TOO_LOW: &str = "controllers migrate only with 3.6 to 3.9";
/// Broker setting for the protocol version.
const PROTOCOL: &str = "inter.broker.protocol.version";

/// Number of the check for a message format that the upgrade before the migration ends.
pub const FORMAT_ENDS: &str = "V14";

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "V02",
        severity: Severity::Blocker,
        title: "inter.broker.protocol.version does not allow the migration, or differs between brokers",
        fix: "run Kafka 3.9 with inter.broker.protocol.version=3.9 on all brokers before the migration",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::ZooKeeperOrProperties],
            reference: "KAFKA-14448, KAFKA-17457",
            judge: protocol,
            problem: "All brokers need the same protocol version, and one that allows the migration.",
            sentence: "{subject} is {evidence}",
        },
    },
    Check {
        id: "V03",
        severity: Severity::Blocker,
        title: "the controllers have another metadata.version than planned",
        fix: "format the controllers again with --release-version set to the protocol version of the brokers",
        rule: Rule {
            step: Step::Controllers,
            needs: &[Input::MetadataLogOrControllers],
            reference: "KAFKA-20117",
            judge: level,
            problem: "The controllers were formatted for another version than the migration needs.",
            sentence: "Their metadata.version is {evidence}",
        },
    },
    Check {
        id: "V04",
        severity: Severity::Blocker,
        title: "the metadata.version of the controllers does not support transactions",
        fix: "format the controllers again with --release-version 3.6-IV1 or newer",
        rule: Rule {
            step: Step::Controllers,
            needs: &[Input::MetadataLogOrControllers],
            reference: "KAFKA-17457",
            judge: transactions,
            problem: "The controllers could not undo a copy of the metadata that is interrupted.",
            sentence: "Their metadata.version is {evidence}, which has no transactions",
        },
    },
    Check {
        id: "V09",
        severity: Severity::Warning,
        title: "message.format.version is set",
        fix: "remove the setting before you upgrade to Kafka 4.0",
        rule: Rule {
            step: Step::Later,
            needs: &[Input::ZooKeeperOrProperties],
            reference: "KIP-724",
            judge: message_format,
            problem: "An old message format setting has no effect, and Kafka 4.0 no longer has it.",
            sentence: "{subject} sets {evidence}",
        },
    },
    Check {
        id: FORMAT_ENDS,
        severity: Severity::Warning,
        title: "raising the protocol version ends an old message format",
        fix: "first upgrade consumers that are older than Kafka 0.11: brokers must convert each record for them",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::ZooKeeperOrProperties],
            reference: "KIP-724",
            judge: format_in_use,
            problem: "Raising the protocol version ends an old message format, which old consumers may need.",
            sentence: "{subject} sets {evidence}",
        },
    },
];

fn protocol(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut found = protocol_of_files(facts);
    let Some((tree, model)) = facts.zookeeper else { return found };
    for (id, broker) in &model.brokers {
        if let Ok(broker) = broker
            && broker.version < 5
        {
            let evidence = format!("registration of version {}: below 2.7", broker.version);
            let symptom = Symptom::of(format!("/brokers/ids/{id}"), evidence).with_value("id", id);
            found.push(symptom.with_sentence("Broker {id} uses a protocol version below 2.7"));
        }
    }
    let feature = tree.get("/feature").and_then(|node| node.data.as_deref());
    let feature = feature.and_then(|data| serde_json::from_slice::<serde_json::Value>(data).ok());
    if let Some(feature) = feature
        && feature["version"] == 1
    {
        let symptom = Symptom::of("/feature", "version 1: the controller is below 3.3");
        found.push(symptom.with_sentence("The controller uses a protocol version below 3.3"));
    }
    found
}

/// Protocol versions in the files of the brokers, and as reported by the brokers.
fn protocol_of_files(facts: &Facts<'_>) -> Vec<Symptom> {
    let files = facts.properties.iter().filter(|node| !node.is_kraft() && !node.is_unresolved(PROTOCOL));
    // The file for a rollback lacks the version if the original did. The broker's file for the migration has it.
    let is_superseded = |node: &Properties| {
        let mut of_broker = facts.properties.iter().filter(|other| other.node_id() == node.node_id());
        node.node_id().is_some()
            && node.get(PROTOCOL).is_none()
            && of_broker.any(|other| other.get(PROTOCOL).is_some())
    };
    let files = files.filter(|node| !is_superseded(node));
    let files: Vec<_> = files.map(|node| (node.name.clone(), node.get(PROTOCOL))).collect();
    let nodes = facts.nodes.iter().filter(|node| node.mode() == Mode::ZooKeeper);
    let nodes = nodes
        .filter_map(|node| Some((node.name(), node.settings.as_ref()?.get(PROTOCOL).map(String::as_str))));
    // If a file does not set the version, use the one that its broker reports.
    let running = facts
        .nodes
        .iter()
        .filter_map(KafkaNode::release_line)
        .map(|(major, minor)| Release::new(major, minor, 0));
    let oldest = releases::exact(facts).into_keys().chain(running).fold(LAST, Release::min);
    let mut found = protocol_of(files, oldest);
    found.extend(protocol_of(nodes, oldest));
    let planned = facts.settings.metadata_version;
    if found.is_empty() && planned < TRANSACTIONS {
        let symptom = Symptom::of("--metadata-version", format!("{} is planned: {TOO_LOW}", name(planned)));
        found.push(symptom.with_sentence("Version {evidence}"));
    }
    found
}

/// Returns the reason why nodes of a release do not start or migrate with a protocol version.
fn refusal(version: &str, release: Release) -> Option<String> {
    let Some(level) = version_level(version).filter(|level| *level >= TRANSACTIONS) else {
        return Some(TOO_LOW.to_owned());
    };
    let (major, minor) = release.line();
    let newest = version_level(&format!("{major}.{minor}"))?;
    (level > newest)
        .then(|| format!("the migration would use it, but Kafka {major}.{minor} does not start with it"))
}

fn protocol_of<'a>(
    reported: impl IntoIterator<Item = (String, Option<&'a str>)>,
    release: Release,
) -> Vec<Symptom> {
    let mut versions: BTreeMap<Option<&str>, Vec<String>> = BTreeMap::new();
    for (name, version) in reported {
        // 3.9 is an alias for 3.9-IV0.
        let full = version.and_then(version_level).and_then(version_name);
        versions.entry(full.or(version)).or_default().push(name);
    }
    let mut found = Vec::new();
    for (version, names) in &versions {
        let Some(version) = version else { continue };
        if let Some(why) = refusal(version, release) {
            let symptom = Symptom::of(some(names), format!("{PROTOCOL}={version}: {why}"))
                .with_sentence("inter.broker.protocol.version is {version} on {subject}: {why}");
            found.push(symptom.with_value("version", version).with_value("why", why));
        }
    }
    if versions.len() > 1 {
        let shown = versions
            .iter()
            .map(|(version, names)| format!("{} on {}", version.unwrap_or("not set"), some(names)));
        found.push(Symptom::of(PROTOCOL, shown.collect::<Vec<_>>().join("; ")));
    }
    found
}

/// The finalised `metadata.version` of the log, or else of controllers that answer.
fn metadata_version(facts: &Facts<'_>) -> Option<i16> {
    match facts.metadata_log {
        Some(log) => LogFacts::of(log).metadata_version,
        None => facts.controllers().find_map(|node| node.features.get(METADATA_VERSION).copied()),
    }
}

/// Name of a `metadata.version`, or its number if it has none.
fn name(level: i16) -> String {
    version_name(level).map_or_else(|| level.to_string(), str::to_owned)
}

fn level(facts: &Facts<'_>) -> Vec<Symptom> {
    let wanted = facts.settings.metadata_version;
    let other = metadata_version(facts).filter(|level| *level != wanted && !facts.is_migration_over());
    let symptom =
        |level| Symptom::of(METADATA_VERSION, format!("{}, but {} is planned", name(level), name(wanted)));
    other.map(symptom).into_iter().collect()
}

fn transactions(facts: &Facts<'_>) -> Vec<Symptom> {
    let low = metadata_version(facts).filter(|level| *level < TRANSACTIONS);
    low.map(|level| Symptom::of(METADATA_VERSION, name(level))).into_iter().collect()
}

/// Returns true if the brokers still obey the settings for the message format.
fn obeys_format(facts: &Facts<'_>) -> bool {
    Software::of(facts).protocol_line().is_some_and(|line| line < (3, 0))
}

fn message_format(facts: &Facts<'_>) -> Vec<Symptom> {
    if obeys_format(facts) { Vec::new() } else { format_settings(facts, |_| true) }
}

fn format_in_use(facts: &Facts<'_>) -> Vec<Symptom> {
    let is_old = |version: &str| ["0.8", "0.9", "0.10"].iter().any(|line| version.trim().starts_with(line));
    let found = if obeys_format(facts) { format_settings(facts, is_old) } else { Vec::new() };
    found.into_iter().map(|symptom| Symptom { advice: None, ..symptom }).collect()
}

fn format_settings(facts: &Facts<'_>, is_selected: fn(&str) -> bool) -> Vec<Symptom> {
    let topics = facts.zookeeper.iter().flat_map(|(_, model)| &model.configs.topics);
    let topics = topics.filter_map(|(topic, config)| {
        let version =
            config.as_ref().ok()?.get("message.format.version").filter(|version| is_selected(version))?;
        let symptom = Symptom::of(topic, format!("message.format.version={version}"));
        let advice = "remove it with `kr topic config unset -b BROKER {subject} message.format.version`";
        Some(symptom.with_sentence("Topic {name} sets {evidence}").with_advice(advice))
    });
    let key = "log.message.format.version";
    let nodes = facts.properties.iter().filter_map(|node| {
        Some(Symptom::of(
            &node.name,
            format!("{key}={}", node.get(key).filter(|version| is_selected(version))?),
        ))
    });
    topics.chain(nodes).collect()
}
