//! Checks of individual settings: versions, plugins, addresses, timeouts and unknown keys.

use super::{Check, Facts, Input, Severity, Step, Symptom, releases, some};
use crate::release::Release;
use crate::source::properties::Properties;

/// First level of `metadata.version` with several log directories (3.7-IV2).
const DIRECTORIES: i16 = 17;
/// First level of `metadata.version` that supports dynamic quorums (3.9-IV0).
const DYNAMIC_QUORUM: i16 = 21;
/// ZooKeeper's session timeout in Kafka, in milliseconds (`zookeeper.session.timeout.ms`).
const ZOOKEEPER_SESSION_MS: i64 = 18_000;
/// Session timeout that replaces it in KRaft (`broker.session.timeout.ms`).
const BROKER_SESSION_MS: i64 = 9_000;
/// First release whose controllers accept `advertised.listeners` (see KAFKA-18281).
const ADVERTISES: Release = Release::new(3, 9, 0);
/// Prefixes of settings that belong to plugins or vendors.
const FOREIGN: [&str; 6] = [
    "authorizer.",
    "confluent.",
    "rsm.config.",
    "rlmm.config.",
    "super.users",
    "allow.everyone.if.no.acl.found",
];
const NEEDS: &[Input] = &[Input::Properties];
/// Settings of Kafka 3.9.2.
const KEYS: &str = include_str!("../../data/broker-keys.txt");

use Severity::{Blocker, Information, Warning};
use Step::{Controllers, Kraft, Prepare};

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "Q14",
        severity: Warning,
        title: "a dynamic quorum with versions that do not support it reliably",
        step: Controllers,
        needs: NEEDS,
        fix: "use controller.quorum.voters, or 3.9.1 and newer with metadata.version 3.9",
        reference: "KAFKA-18001, KAFKA-18028, KAFKA-19719",
        judge: dynamic_quorum,
    },
    Check {
        id: "B07",
        severity: Blocker,
        title: "several log directories, but the protocol version does not support them",
        step: Prepare,
        needs: NEEDS,
        fix: "set inter.broker.protocol.version to 3.7-IV2 or newer",
        reference: "KAFKA-15450, KAFKA-15922, KAFKA-16606",
        judge: several_directories,
    },
    Check {
        id: "B16",
        severity: Warning,
        title: "a custom principal builder",
        step: Controllers,
        needs: NEEDS,
        fix: "check that it implements KafkaPrincipalSerde, because brokers forward requests with it",
        reference: "KIP-590",
        judge: principal_builder,
    },
    Check {
        id: "B17",
        severity: Warning,
        title: "a quota callback, which KRaft before 4.0 does not inform about cluster changes",
        step: Kraft,
        needs: NEEDS,
        fix: "check that it works without updateClusterMetadata",
        reference: "KAFKA-18225",
        judge: quota_callback,
    },
    Check {
        id: "B21",
        severity: Warning,
        title: "controllers do not advertise an address",
        step: Controllers,
        needs: &[Input::ControllerProperties],
        fix: "set advertised.listeners on controllers of 3.9, and remove it on older ones",
        reference: "KAFKA-18281, KAFKA-20380",
        judge: advertised,
    },
    Check {
        id: "B26",
        severity: Warning,
        title: "settings that Kafka does not know",
        step: Prepare,
        needs: NEEDS,
        fix: "correct the name, or ignore this if it belongs to a plugin",
        reference: "KafkaConfig",
        judge: unknown,
    },
    Check {
        id: "O08",
        severity: Warning,
        title: "the session timeout of brokers gets shorter in KRaft",
        step: Kraft,
        needs: NEEDS,
        fix: "set broker.session.timeout.ms on the controllers, or shorten garbage collection pauses",
        reference: "KAFKA-15019",
        judge: short_session,
    },
];

fn dynamic_quorum(facts: &Facts<'_>) -> Vec<Symptom> {
    let key = "controller.quorum.bootstrap.servers";
    let is_early = releases::exact(facts).contains_key(&ADVERTISES);
    if facts.settings.metadata_version >= DYNAMIC_QUORUM && !is_early {
        return Vec::new();
    }
    let dynamic = facts
        .properties
        .iter()
        .filter(|node| node.get(key).is_some() && node.get("controller.quorum.voters").is_none());
    dynamic.map(|node| Symptom::of(&node.name, format!("{key} without controller.quorum.voters"))).collect()
}

fn several_directories(facts: &Facts<'_>) -> Vec<Symptom> {
    let brokers = facts.broker_files();
    let several = brokers.filter(|node| node.list("log.dirs").len() > 1);
    let old = several.filter_map(|node| {
        let version = node.get("inter.broker.protocol.version");
        let level = version.and_then(kr_metadata::features::version_level);
        let level = level.unwrap_or(facts.settings.metadata_version);
        let count = node.list("log.dirs").len();
        let shown = version.unwrap_or("the planned metadata.version");
        (level < DIRECTORIES).then(|| Symptom::of(&node.name, format!("{count} log.dirs with {shown}")))
    });
    old.collect()
}

/// Finds nodes that set a key to a non-default value.
fn set(facts: &Facts<'_>, key: &str, default: &str) -> Vec<Symptom> {
    let nodes = facts.properties.iter().filter_map(|node| Some((node, node.get(key)?)));
    let own = nodes.filter(|(_, value)| !value.is_empty() && *value != default);
    own.map(|(node, value)| Symptom::of(&node.name, format!("{key}={value}"))).collect()
}

fn principal_builder(facts: &Facts<'_>) -> Vec<Symptom> {
    let default = "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder";
    set(facts, "principal.builder.class", default)
}

fn quota_callback(facts: &Facts<'_>) -> Vec<Symptom> {
    set(facts, "client.quota.callback.class", "")
}

fn advertised(facts: &Facts<'_>) -> Vec<Symptom> {
    let key = "advertised.listeners";
    let is_old = releases::exact(facts).into_keys().any(|release| release < ADVERTISES);
    let controllers = facts.controller_files();
    let odd = controllers.filter_map(|node| match node.get(key) {
        Some(value) if is_old => {
            Some(Symptom::of(&node.name, format!("{key}={value}, which 3.8 and older reject")).at(Blocker))
        }
        None if !is_old => Some(Symptom::of(&node.name, format!("no {key}"))),
        Some(value) if !node.listeners(key).iter().all(|listener| listener.is_one_address()) => {
            Some(Symptom::of(&node.name, format!("{key}={value} contains no address")))
        }
        _ => None,
    });
    odd.collect()
}

/// The name of a setting without its listener and mechanism.
fn plain(key: &str) -> &str {
    let Some(rest) = key.strip_prefix("listener.name.") else { return key };
    let behind = rest.split_once('.').map_or("", |(_, rest)| rest);
    match behind.find(".sasl.").or_else(|| behind.find(".connections.max.reauth.ms")) {
        Some(at) => &behind[at + 1..],
        None => behind,
    }
}

/// Returns true if Kafka 3.9 knows a setting, with or without a listener prefix.
pub(crate) fn is_known(key: &str) -> bool {
    let key = plain(key);
    KEYS.lines().any(|line| line.split(' ').next() == Some(key))
}

/// Returns true if a setting of Kafka 3.9 was removed in 4.0.
pub(crate) fn is_removed(key: &str) -> bool {
    KEYS.lines().any(|line| line.split_once(' ').is_some_and(|(known, _)| known == key))
}

fn unknown(facts: &Facts<'_>) -> Vec<Symptom> {
    let is_odd = |key: &&str| !is_known(key) && !FOREIGN.iter().any(|prefix| key.starts_with(prefix));
    let of_node = |node: &Properties| {
        let odd = node.entries().map(|(key, _)| plain(key)).filter(is_odd);
        let (mut misspelt, mut foreign) = (Vec::new(), Vec::new());
        for key in odd {
            let known = KEYS.lines().filter_map(|line| line.split(' ').next());
            let near = known.map(|known| (strsim::damerau_levenshtein(known, key), known)).min();
            match near {
                Some((distance, known)) if distance <= 2 => {
                    misspelt.push(format!("{key} (did you mean {known}?)"))
                }
                _ => foreign.push(key.to_owned()),
            }
        }
        let mut found = Vec::new();
        if !misspelt.is_empty() {
            found.push(Symptom::of(&node.name, some(misspelt)));
        }
        if !foreign.is_empty() {
            found.push(Symptom::of(&node.name, some(foreign)).at(Information));
        }
        found
    };
    facts.properties.iter().flat_map(of_node).collect()
}

fn short_session(facts: &Facts<'_>) -> Vec<Symptom> {
    let number = |node: &Properties, key: &str, default| {
        node.get(key).and_then(|value| value.parse::<i64>().ok()).unwrap_or(default)
    };
    let longer = facts.properties.iter().filter_map(|node| {
        let before = number(node, "zookeeper.session.timeout.ms", ZOOKEEPER_SESSION_MS);
        let after = number(node, "broker.session.timeout.ms", BROKER_SESSION_MS);
        let evidence = format!("zookeeper.session.timeout.ms={before}, broker.session.timeout.ms is {after}");
        (before > ZOOKEEPER_SESSION_MS && after < before).then(|| Symptom::of(&node.name, evidence))
    });
    longer.collect()
}
