//! Checks of individual settings: versions, plugins, addresses, timeouts, placeholders and unknown keys.

use std::collections::BTreeSet;

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::properties::{Properties, keys};
use kr_kafka::release::Release;
use kr_kafka::secrets::is_password_config;

use super::properties::resolved;
use super::software::Software;
use super::{Check, Facts, Input, Rule, releases, some};
use crate::config::image_stores;
use crate::config::kafka2;
use crate::config::principal::{DECLARED_PRINCIPAL, DEFAULT_BUILDER};
use crate::config::{collision, neighbours, nested_directories};
use crate::timeline::Step;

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
const FOREIGN: [&str; 8] = [
    "authorizer.",
    "config.providers.",
    "confluent.",
    DECLARED_PRINCIPAL,
    "rsm.config.",
    "rlmm.config.",
    "super.users",
    "allow.everyone.if.no.acl.found",
];
const NEEDS: &[Input] = &[Input::Properties];

use Severity::{Blocker, Information, Warning};
use Step::{Controllers, Kraft, Prepare};

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "Q14",
        severity: Warning,
        title: "a dynamic quorum with versions that do not support it reliably",
        fix: "use controller.quorum.voters, or 3.9.1 and newer with metadata.version 3.9",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "KAFKA-18001, KAFKA-18028, KAFKA-19719",
            judge: dynamic_quorum,
            problem: "A dynamic quorum does not work reliably with these versions.",
            sentence: "{subject} sets {evidence}",
        },
    },
    Check {
        id: "B07",
        severity: Blocker,
        title: "several log directories, but the protocol version does not support them",
        fix: "set inter.broker.protocol.version to 3.7-IV2 or newer",
        rule: Rule {
            step: Prepare,
            needs: NEEDS,
            reference: "KAFKA-15450, KAFKA-15922, KAFKA-16606",
            judge: several_directories,
            problem: "Brokers with several log directories cannot migrate with this protocol version.",
            sentence: "{subject} has {evidence}",
        },
    },
    Check {
        id: "B16",
        severity: Warning,
        title: "a custom principal builder",
        fix: "check that the class implements KafkaPrincipalSerde",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "KIP-590",
            judge: principal_builder,
            problem: "A custom principal builder may keep brokers from forwarding admin requests.",
            sentence: "{subject} sets {evidence}",
        },
    },
    Check {
        id: "B17",
        severity: Warning,
        title: "a quota callback, which KRaft before 4.0 does not inform about cluster changes",
        fix: "check that the class works without calls of updateClusterMetadata",
        rule: Rule {
            step: Kraft,
            needs: NEEDS,
            reference: "KAFKA-18225",
            judge: quota_callback,
            problem: "Before Kafka 4.0, KRaft does not tell a quota callback about changes of the cluster.",
            sentence: "{subject} sets {evidence}",
        },
    },
    Check {
        id: "B21",
        severity: Warning,
        title: "controllers do not advertise an address",
        fix: "set advertised.listeners on controllers of 3.9, and remove it on older ones",
        rule: Rule {
            step: Controllers,
            needs: &[Input::ControllerProperties],
            reference: "KAFKA-18281, KAFKA-20380",
            judge: advertised,
            problem: "A controller may not start or be reachable, because of its advertised.listeners.",
            sentence: "In {subject}, {evidence}",
        },
    },
    Check {
        id: "B26",
        severity: Warning,
        title: "settings that Kafka does not know",
        fix: "correct the name, or ignore this if it belongs to a plugin",
        rule: Rule {
            step: Prepare,
            needs: NEEDS,
            reference: "KafkaConfig",
            judge: unknown,
            problem: "Kafka does not know some settings, and ignores them.",
            sentence: "{subject} sets {evidence}",
        },
    },
    Check {
        id: "B31",
        severity: Blocker,
        title: "two nodes use the same address or directory: one of them does not start",
        fix: "give each listener on a host its own port",
        rule: Rule {
            step: Controllers,
            needs: NEEDS,
            reference: "SocketServer, KafkaServer",
            judge: |facts| [same_addresses(facts), same_directories(facts)].concat(),
            problem: "Two nodes use the same address or directory, so one of them would not start.",
            sentence: "{evidence}",
        },
    },
    Check {
        id: "B32",
        severity: Warning,
        title: "placeholders that are not resolved",
        fix: "check these values yourself, or run the check where the files of the config providers can be read",
        rule: Rule {
            step: Prepare,
            needs: NEEDS,
            reference: "KIP-421",
            judge: placeholders,
            problem: "Some settings contain placeholders that could not be resolved.",
            sentence: "In {subject}, {evidence}",
        },
    },
    Check {
        id: "O08",
        severity: Warning,
        title: "the session timeout of brokers gets shorter in KRaft",
        fix: "set broker.session.timeout.ms on the controllers, or shorten garbage collection pauses",
        rule: Rule {
            step: Kraft,
            needs: NEEDS,
            reference: "KAFKA-15019",
            judge: short_session,
            problem: "KRaft would fence a broker after a shorter pause than ZooKeeper allows now.",
            sentence: "{subject} sets zookeeper.session.timeout.ms={before}, but \
                       broker.session.timeout.ms is {after}",
        },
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
    let brokers = resolved(facts.broker_files(), &["inter.broker.protocol.version"]);
    let several = brokers.filter(|node| node.list("log.dirs").len() > 1);
    let old = several.filter_map(|node| {
        let version = node.get("inter.broker.protocol.version");
        let level = version.and_then(kr_kafka::features::version_level);
        let level = level.unwrap_or(facts.settings.metadata_version);
        let count = node.list("log.dirs").len();
        let shown = version.unwrap_or("the planned metadata.version");
        (level < DIRECTORIES).then(|| Symptom::of(&node.name, format!("{count} log.dirs with {shown}")))
    });
    old.collect()
}

/// Finds nodes that set a key to a non-default value.
fn set(facts: &Facts<'_>, key: &str, default: &str) -> Vec<Symptom> {
    let nodes = resolved(facts.properties, &[key]).filter_map(|node| Some((node, node.get(key)?)));
    let own = nodes.filter(|(_, value)| !value.is_empty() && *value != default);
    own.map(|(node, value)| Symptom::of(&node.name, format!("{key}={value}"))).collect()
}

fn principal_builder(facts: &Facts<'_>) -> Vec<Symptom> {
    set(facts, "principal.builder.class", DEFAULT_BUILDER)
}

fn quota_callback(facts: &Facts<'_>) -> Vec<Symptom> {
    set(facts, "client.quota.callback.class", "")
}

fn advertised(facts: &Facts<'_>) -> Vec<Symptom> {
    let key = "advertised.listeners";
    let is_old = releases::exact(facts).into_keys().any(|release| release < ADVERTISES)
        || Software::of(facts).line.is_some_and(|line| line < ADVERTISES.line());
    let controllers = facts.controller_files();
    let odd = controllers.filter_map(|node| match node.get(key) {
        Some(_) if is_old => Some(
            Symptom::of(&node.name, format!("{key} needs Kafka 3.9: upgrade first, or remove it"))
                .at(Blocker),
        ),
        // Container images reject the setting on a controller.
        None if node.variables().is_some() && node.address().is_some() => None,
        None if !is_old => {
            Some(Symptom::of(&node.name, format!("no {key}")).with_sentence("{subject} has {evidence}"))
        }
        Some(value) if !node.listeners(key).iter().all(|listener| listener.is_one_address()) => {
            Some(Symptom::of(&node.name, format!("{key}={value} contains no address")))
        }
        _ => None,
    });
    odd.collect()
}

fn same_addresses(facts: &Facts<'_>) -> Vec<Symptom> {
    // Files with one id belong to different phases of one node.
    let pairs =
        neighbours(facts.properties).into_iter().filter(|(other, node)| other.node_id() != node.node_id());
    pairs
        .filter_map(|(other, node)| Some(Symptom::of(&node.name, collision(other, node)?.to_string())))
        .collect()
}

fn same_directories(facts: &Facts<'_>) -> Vec<Symptom> {
    let model = facts.zookeeper.map(|(_, model)| model);
    let nested = facts.controller_files().filter(|node| !node.is_broker()).filter_map(|controller| {
        let (own, other) =
            facts.broker_files().find_map(|broker| nested_directories(controller, broker, model))?;
        let evidence = format!(
            "the metadata log in {own} overlaps with {other}, a log directory of a broker on its host"
        );
        let fix =
            "give the controller a directory beside that of the broker, with --controller-dir or in its file";
        Some(Symptom::of(&controller.name, evidence).with_sentence("For {subject}, {evidence}").with_fix(fix))
    });
    nested.collect()
}

/// Returns a provider that a value names, but that the node does not load. Kafka does not trim the listed names.
fn missing_provider<'a>(node: &Properties, value: &'a str) -> Option<&'a str> {
    let placeholders = value.split("${").skip(1).filter_map(|rest| rest.split_once('}')?.0.split_once(':'));
    // `${NAME:-default}` is a variable of a template.
    let mut providers =
        placeholders.filter(|(_, rest)| !rest.starts_with(['-', '?', '+'])).map(|(name, _)| name);
    let listed = node.get("config.providers").unwrap_or_default();
    providers.find(|name| {
        !listed.split(',').any(|listed| listed == *name)
            || node.get(&format!("config.providers.{name}.class")).is_none()
    })
}

/// Reports placeholders whose config provider the node lacks, and lists the other unresolved settings as not checked.
fn placeholders(facts: &Facts<'_>) -> Vec<Symptom> {
    const FIX: &str =
        "list the provider in config.providers, without spaces, and set config.providers.NAME.class";
    let mut found = Vec::new();
    for node in facts.properties {
        let names: BTreeSet<&str> = node.entries().map(|(key, _)| key).collect();
        let mut unchecked = Vec::new();
        for key in names {
            let value = node.written(key).unwrap_or_default();
            // Plugins may resolve placeholders on their own, so only Kafka's settings need a provider.
            if keys::is_known(key)
                && let Some(provider) = missing_provider(node, value)
            {
                let evidence = format!("{key} is used literally: the node has no config provider {provider}");
                let severity = if is_fatal_literal(key, value) { Blocker } else { Severity::Error };
                found.push(Symptom::of(&node.name, evidence).at(severity).with_fix(FIX));
            } else if node.is_unresolved(key) {
                unchecked.push(key);
            }
        }

        if !unchecked.is_empty() {
            let severity =
                if unchecked.iter().all(|key| is_password_config(key)) { Information } else { Warning };
            let keys = some(unchecked);
            let symptom = Symptom::of(&node.name, format!("not checked: {keys}")).at(severity);
            found.push(
                symptom.with_sentence("In {subject}, kr could not check {keys}").with_value("keys", keys),
            );
        }
    }
    found
}

/// Returns true if a node fails with the literal text of a placeholder: it is not a valid value, or opens a TLS store.
fn is_fatal_literal(key: &str, value: &str) -> bool {
    let name = keys::base_name(key);
    let is_invalid = keys::find(name).is_some_and(|found| found.check(value).is_err());
    is_invalid || name.starts_with("ssl.key") || name.starts_with("ssl.trust")
}

/// Returns the setting of which a key is probably a misspelling.
fn intended_key(key: &str) -> Option<&'static str> {
    const MISTAKES_MAX: usize = 2;
    // A misspelling has nearly the right length, and the right start or end. That is much cheaper to test than the distance.
    let bytes = key.as_bytes();
    let is_similar = |known: &&str| {
        let known = known.as_bytes();
        known.len().abs_diff(bytes.len()) <= MISTAKES_MAX
            && (known.first_chunk::<2>() == bytes.first_chunk()
                || known.last_chunk::<2>() == bytes.last_chunk())
    };

    let distances = keys::names().filter(is_similar).map(|known| (strsim::osa_distance(known, key), known));
    distances.filter(|(distance, _)| *distance <= MISTAKES_MAX).min().map(|(_, known)| known)
}

fn unknown(facts: &Facts<'_>) -> Vec<Symptom> {
    let is_odd = |key: &&str| !keys::is_known(key) && !FOREIGN.iter().any(|prefix| key.starts_with(prefix));
    let of_node = |node: &Properties| {
        // V11 reports the old address settings if they are in use.
        let has_old_address = !kafka2::listener_replacements(node).is_empty();
        let odd = node.entries().map(|(key, _)| keys::base_name(key)).filter(is_odd);
        let odd = odd.filter(|key| !image_stores::is_read_by_image(node, key));
        let odd = odd.filter(|key| !has_old_address || !kafka2::ADDRESS_KEYS.contains(key));

        let mut misspelt = Vec::new();
        let mut foreign = Vec::new();
        for key in odd {
            match intended_key(key) {
                Some(known) => misspelt.push(format!("{key} (did you mean {known}?)")),
                None => foreign.push(key.to_owned()),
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
        (before > ZOOKEEPER_SESSION_MS && after < before).then(|| {
            Symptom::of(&node.name, evidence).with_value("before", before).with_value("after", after)
        })
    });
    longer.collect()
}
