//! Checks of the effective configuration: settings that Kafka rejects, or that change when a node goes to KRaft mode.
//!
//! [`crate::config::effective`] computes the settings. This file gives its results their numbers and severities.

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::listener::Listener;
use kr_kafka::properties::{PROTOCOL_MAP, Properties, has_placeholder};
use kr_kafka::secrets::is_secret_config;

use super::{Check, Facts, Input, Rule, registered, some};
use crate::config::effective::{
    DynamicConfig, EffectiveConfig, ListenerEffect, NodeMode, Violation, broker_id, encoder_secrets,
    guessed_violations, ignored_reason, is_listener_setting, is_same, listener_changes, listener_violations,
    value_of, violations,
};
use crate::model::DEFAULT_ENTITY;
use crate::source::names::Lookup;
use crate::timeline::Step;

use Severity::{Blocker, Error, Warning};

/// Settings that define the listeners of a node.
const LISTENER_KEYS: [&str; 3] = ["listeners", "advertised.listeners", PROTOCOL_MAP];
const COPY_TO_FILE: &str = "copy the dynamic values into the node's file; `kr migrate prepare DIR` does so if it can read \
    ZooKeeper. Then check the generated files";
const READ_FILE: &str = "specify the broker's file with --properties: it must have the same values";

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: "B25",
        severity: Blocker,
        title: "dynamic listener configurations, which KRaft does not support",
        fix: COPY_TO_FILE,
        rule: Rule {
            step: Step::Migrate,
            needs: &[Input::ZooKeeper],
            reference: "DynamicListenerConfig",
            judge: dynamic_listeners,
            problem: "Listeners were changed at run time. KRaft does not support that, and uses the file.",
            sentence: "For {subject}, {evidence}",
        },
    },
    Check {
        id: "B28",
        severity: Blocker,
        title: "security settings that are only in ZooKeeper: in KRaft mode, listeners start from the file alone",
        fix: COPY_TO_FILE,
        rule: Rule {
            step: Step::Kraft,
            needs: &[Input::ZooKeeper],
            reference: "BrokerServer, SocketServer",
            judge: listener_security,
            problem: "Security settings were changed at run time. In KRaft, listeners start from the file.",
            sentence: "For {subject}, {evidence}",
        },
    },
    Check {
        id: "B29",
        severity: Blocker,
        title: "dynamic configurations that KRaft rejects, together with all others of the node",
        fix: COPY_TO_FILE,
        rule: Rule {
            step: Step::Kraft,
            needs: &[Input::ZooKeeper],
            reference: "DynamicBrokerConfig",
            judge: rejected_settings,
            problem: "If KRaft rejects one dynamic config of a node, it ignores all the others too.",
            sentence: "For {subject}, {evidence}",
        },
    },
    Check {
        id: "B30",
        severity: Blocker,
        title: "settings with which a node does not start",
        fix: "correct these settings before the node restarts",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::Properties],
            reference: "KafkaConfig, ChannelBuilders",
            judge: invalid_files,
            problem: "Some settings can keep a node from starting.",
            sentence: "In {subject}, {evidence}",
        },
    },
    Check {
        id: "C15",
        severity: Warning,
        title: "invalid configuration values of brokers: brokers ignore them in both modes",
        fix: "correct or delete these dynamic configs",
        rule: Rule {
            step: Step::Migrate,
            needs: &[Input::ZooKeeper],
            reference: "DynamicBrokerConfig",
            judge: ignored_settings,
            problem: "Some dynamic broker configs are invalid. Brokers ignore them, also in KRaft.",
            sentence: "{znode} has an invalid entry: {evidence}",
        },
    },
    Check {
        id: "B34",
        severity: Error,
        title: "connection limits for hosts that do not resolve",
        fix: "remove the host from max.connections.per.ip.overrides, or make it resolve on every node",
        rule: Rule {
            step: Step::Migrate,
            needs: &[Input::ZooKeeperOrProperties],
            reference: "ConnectionQuotas",
            judge: unresolved_hosts,
            problem: "Connection limits fail if one of their hosts does not resolve.",
            sentence: "In {key} of {subject}, {problem}",
        },
    },
];

/// A node with its settings in both modes.
pub(super) struct ConfiguredNode<'a> {
    pub(super) file: &'a Properties,
    dynamic: DynamicConfig,
    pub(super) zookeeper: EffectiveConfig,
    kraft: EffectiveConfig,
}

impl ConfiguredNode<'_> {
    /// Returns the settings with which the node opens its listeners, in the mode of its file.
    pub(super) fn at_start(&self) -> &Properties {
        if self.file.is_kraft() { self.file } else { &self.zookeeper.at_start }
    }

    /// Returns the settings that the node has after its start, in the mode of its file.
    pub(super) fn running(&self) -> &Properties {
        if self.file.is_kraft() { &self.kraft.running } else { &self.zookeeper.running }
    }

    /// Describes reasons for which KRaft rejects the dynamic configs, and the values that are lost with them.
    fn rejection(&self, is_wanted: impl Fn(&Violation) -> bool) -> Option<Symptom> {
        let reasons: Vec<&Violation> = self.kraft.rejected.iter().filter(|found| is_wanted(found)).collect();
        let first = reasons.first()?;
        let others = self.dynamic.entries().map(|(key, _)| key);
        let others =
            others.filter(|key| !is_listener_setting(key) && reasons.iter().all(|found| found.key != *key));
        let lost: Vec<String> =
            others.filter_map(|key| change(key, &self.zookeeper.running, self.file)).collect();
        let effect = if lost.is_empty() { String::new() } else { format!(": {}", some(&lost)) };
        let evidence = format!("the dynamic {}. The node applies no dynamic config{effect}", some(&reasons));
        let symptom = Symptom::of(&self.file.name, evidence);
        if !self.zookeeper.rejected.contains(first) {
            return Some(symptom);
        }
        // ZooKeeper mode rejects it too, but keeps valid cluster defaults.
        Some(
            symptom
                .at(if lost.is_empty() { Error } else { Blocker })
                .with_fix("correct or delete the dynamic config"),
        )
    }
}

/// Returns the nodes whose files were given.
pub(super) fn configured_nodes<'a>(facts: &Facts<'a>) -> Vec<ConfiguredNode<'a>> {
    let model = facts.zookeeper.map(|(_, model)| model);
    let secrets = encoder_secrets(facts.properties, facts.settings.password_secret.as_ref());
    let node = |file: &'a Properties| {
        let id = if file.is_broker() { broker_id(file, model) } else { None };
        let dynamic = model.map(|model| DynamicConfig::of(model, id, &secrets)).unwrap_or_default();
        let [zookeeper, kraft] =
            [NodeMode::ZooKeeper, NodeMode::Kraft].map(|mode| EffectiveConfig::of(file, &dynamic, mode));
        ConfiguredNode { file, dynamic, zookeeper, kraft }
    };
    facts.properties.iter().map(node).collect()
}

/// Returns the dynamic configs of the brokers whose files were not given, with the paths of their own.
fn without_file(facts: &Facts<'_>) -> Vec<(String, DynamicConfig)> {
    let model = facts.model();
    let mut ids = registered(model);
    ids.extend(model.brokers_with_replicas());
    for id in facts.broker_files().filter_map(|file| broker_id(file, Some(model))) {
        ids.remove(&id);
    }
    ids.into_iter()
        .map(|id| (format!("/config/brokers/{id}"), DynamicConfig::of(model, Some(id), &[])))
        .collect()
}

/// Reports settings of listeners that cannot be compared with a file.
fn not_compared(facts: &Facts<'_>, is_wanted: fn(&str) -> bool) -> Vec<Symptom> {
    let found = without_file(facts).into_iter().filter_map(|(path, dynamic)| {
        let names: Vec<&String> = dynamic.own.keys().filter(|key| is_wanted(key)).collect();
        let evidence = format!("{}: the broker's file was not read", some(&names));
        let symptom = Symptom::of(path, evidence)
            .with_sentence("{znode} sets {keys}, and the broker's file was not read")
            .with_value("keys", some(&names));
        (!names.is_empty()).then(|| symptom.at(Error).with_fix(READ_FILE))
    });
    found.collect()
}

/// Describes a setting that is known to differ. Shows no secret.
fn change(key: &str, before: &Properties, after: &Properties) -> Option<String> {
    let old = value_of(before, key);
    let new = value_of(after, key);
    if is_same(old.as_deref(), new.as_deref()) != Some(false) {
        return None;
    }

    let shown =
        |value: Option<String>| value.filter(|value| !value.is_empty()).unwrap_or("not set".to_owned());
    let may_show_values = !old.iter().chain(&new).any(|value| is_secret_config(key, value));
    Some(if may_show_values {
        format!("{key} changes from {} to {}", shown(old), shown(new))
    } else if new.is_none() {
        format!("{key} disappears")
    } else {
        format!("{key} changes")
    })
}

/// Reports the first problem of each broker whose listeners are set by dynamic configs.
fn dynamic_listeners(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut found = not_compared(facts, |key| LISTENER_KEYS.contains(&key));
    for node in configured_nodes(facts) {
        let dynamic_keys: Vec<&str> =
            LISTENER_KEYS.into_iter().filter(|key| node.dynamic.own.contains_key(*key)).collect();
        let cannot_compare =
            |key: &&str| is_same(node.file.get(key), node.zookeeper.running.get(key)).is_none();
        let symptom =
            |what: &str| Symptom::of(&node.file.name, format!("the dynamic {} {what}", some(&dynamic_keys)));

        if let Some(name) = unmapped_controller_listener(facts, &node) {
            let evidence = format!(
                "the dynamic {PROTOCOL_MAP} lacks {name}: the broker does not start in migration mode"
            );
            let fix =
                "add the controller listener to the dynamic map, or move the map to the file and delete it";
            found.push(Symptom::of(&node.file.name, evidence).with_fix(fix));
        } else if let Some(rejection) = node.rejection(|found| LISTENER_KEYS.contains(&found.key.as_str())) {
            found.push(rejection);
        } else if let Some(listener) = moved_listener(&node) {
            let what = format!(
                "opens {} at {}:{}, but KRaft uses the address in the file",
                listener.name, listener.host, listener.port
            );
            found.push(symptom(&what));
        } else if dynamic_keys.iter().any(cannot_compare) {
            found.push(symptom("must equal the file, but a placeholder is not resolved").at(Error));
        } else if !dynamic_keys.is_empty() {
            let fix = "delete the dynamic config before you change the listeners in the file";
            found.push(
                symptom("is accepted as long as the advertised listeners equal the file")
                    .at(Warning)
                    .with_fix(fix),
            );
        }
    }
    found
}

/// Returns a listener of the running broker that is known to have another address in the file.
fn moved_listener<'a>(node: &'a ConfiguredNode<'_>) -> Option<Listener<'a>> {
    let of_file = node.file.bound_listeners();
    node.zookeeper.running.bound_listeners().into_iter().find(|running| {
        let mut namesakes = of_file.iter().filter(|listener| listener.is_named(running.name));
        namesakes.any(|listener| {
            listener.port != running.port || is_same(Some(listener.host), Some(running.host)) == Some(false)
        })
    })
}

/// Returns the controller listener if a dynamic protocol map, which replaces that of the file, does not have it.
fn unmapped_controller_listener<'a>(facts: &Facts<'a>, node: &ConfiguredNode<'_>) -> Option<&'a str> {
    let map = node.dynamic.own.get(PROTOCOL_MAP).filter(|map| !has_placeholder(map))?;
    let named =
        facts.properties.iter().find_map(|file| file.list("controller.listener.names").first().copied());
    let name = named.unwrap_or("CONTROLLER");
    let mut mapped = map.split(',').filter_map(|entry| entry.split_once(':'));
    (!mapped.any(|(listener, _)| listener.trim().eq_ignore_ascii_case(name))).then_some(name)
}

/// Reports dynamic security settings of listeners that the file lacks or contradicts, with their effect in KRaft mode.
fn listener_security(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut found = not_compared(facts, |key| is_listener_setting(key) && !LISTENER_KEYS.contains(&key));
    for node in configured_nodes(facts) {
        for change in listener_changes(&node.zookeeper, &node.kraft) {
            let state = if change.is_missing { "is not in the file" } else { "differs from the file" };
            let (severity, consequence) = match change.effect {
                ListenerEffect::FailsToStart => {
                    (Blocker, format!("{state}: the broker does not start in KRaft mode"))
                }
                ListenerEffect::KeepsOtherValue => {
                    (Blocker, format!("{state}: it has no effect in KRaft mode"))
                }
                ListenerEffect::LoadsOtherStore => (
                    Error,
                    format!(
                        "{state}: the store of the file is loaded first, and must exist and have the same names"
                    ),
                ),
                ListenerEffect::Unknown if node.dynamic.is_encrypted(&change.key) => (
                    Warning,
                    "must equal the file, but cannot be decrypted without --password-encoder-secret"
                        .to_owned(),
                ),
                ListenerEffect::Unknown => {
                    (Warning, "must equal the file, but a placeholder is not resolved".to_owned())
                }
            };
            found.push(
                Symptom::of(&node.file.name, format!("the dynamic {} {consequence}", change.key))
                    .at(severity),
            );
        }
    }
    found
}

fn rejected_settings(facts: &Facts<'_>) -> Vec<Symptom> {
    let nodes = configured_nodes(facts);
    let is_other = |found: &Violation| !LISTENER_KEYS.contains(&found.key.as_str());
    let mut found: Vec<Symptom> = nodes.iter().filter_map(|node| node.rejection(is_other)).collect();
    let empty = Properties::parse("", b"");
    for (path, dynamic) in without_file(facts) {
        let mut rejected = EffectiveConfig::of(&empty, &dynamic, NodeMode::Kraft).rejected;
        rejected.retain(|found| !is_listener_setting(&found.key));
        if !rejected.is_empty() {
            let evidence =
                format!("the broker's file was not read. With Kafka's defaults, {}", some(rejected));
            found.push(Symptom::of(path, evidence).at(Warning).with_fix(READ_FILE));
        }
    }
    found
}

fn invalid_files(facts: &Facts<'_>) -> Vec<Symptom> {
    let mut found = Vec::new();
    for node in configured_nodes(facts) {
        // Without ZooKeeper, it is unknown whether a dynamic config completes a listener.
        let is_complete = node.file.is_kraft() || facts.zookeeper.is_some();
        let of_file = violations(node.file).into_iter().map(|violation| (violation, true));
        let of_listeners =
            listener_violations(node.at_start()).into_iter().map(|violation| (violation, is_complete));
        let guessed = guessed_violations(node.file);
        for (violation, is_certain) in of_file.chain(of_listeners) {
            if guessed.contains(&violation) {
                let symptom =
                    Symptom::of(&node.file.name, format!("{violation}, unless its image adds that"));
                let fix = "give the container variables for its listeners and SASL mechanisms, with the values that it runs with";
                found.push(symptom.at(Warning).with_fix(fix));
                continue;
            }

            let symptom = Symptom::of(&node.file.name, violation.to_string());
            // Images add settings of their own.
            found.push(if is_certain && node.file.variables().is_none() {
                symptom
            } else {
                symptom.at(Error)
            });
        }
    }
    found
}

fn ignored_settings(facts: &Facts<'_>) -> Vec<Symptom> {
    let found = facts.model().configs.brokers.iter().flat_map(|(name, config)| {
        let reasons = config
            .iter()
            .flatten()
            .filter_map(|(key, value)| ignored_reason(key, value, *name == DEFAULT_ENTITY));
        reasons.map(|reason| Symptom::of(format!("/config/brokers/{}", *name), reason)).collect::<Vec<_>>()
    });
    found.collect()
}

/// Reports hosts in `max.connections.per.ip.overrides` that do not resolve, in files and in dynamic configs.
fn unresolved_hosts(facts: &Facts<'_>) -> Vec<Symptom> {
    const KEY: &str = "max.connections.per.ip.overrides";

    let mut found = Vec::new();
    let mut check = |subject: &str, overrides: &str, severity: Severity, consequence: &str| {
        if has_placeholder(overrides) {
            return;
        }
        for (host, _) in overrides.split(',').filter_map(|entry| entry.trim().rsplit_once(':')) {
            let (evidence, severity) = match (facts.look_up)(host.trim()) {
                Lookup::Found => continue,
                Lookup::NotFound => (format!("{host} does not resolve: {consequence}"), severity),
                Lookup::Unknown => {
                    (format!("{host} cannot be looked up here: no name server answers"), Warning)
                }
            };
            let symptom = Symptom::of(subject, format!("{KEY}: {evidence}")).at(severity);
            found.push(symptom.with_value("key", KEY).with_value("problem", evidence));
        }
    };

    for file in facts.properties {
        if let Some(overrides) = file.get(KEY) {
            check(&file.name, overrides, Blocker, "the node does not start");
        }
    }
    for (name, config) in facts.zookeeper.iter().flat_map(|(_, model)| &model.configs.brokers) {
        if let Ok(config) = config
            && let Some(overrides) = config.get(KEY)
        {
            let consequence = "KRaft nodes log an error and apply none of these limits";
            check(&format!("/config/brokers/{name}"), overrides, Error, consequence);
        }
    }
    found
}
