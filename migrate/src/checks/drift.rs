//! Checks that a restart changes only what the migration intends: the files of a node agree with each other, with the
//! running broker, and with the file on its machine.
//!
//! [`crate::config::comparison`] decides which settings differ. This file selects the configurations to compare.

use std::collections::BTreeSet;

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::properties::{Properties, keys};
use kr_maps::CollectMap;

use super::registered_settings::{acls_without_authorizer, differences_from_registration};
use super::software::Software;
use super::{Check, Facts, Input, Rule, registered, some};
use crate::config::canonical::canonical_key;
use crate::config::comparison::{Comparison, IntendedChanges, compare};
use crate::config::effective::{DynamicConfig, EffectiveConfig, NodeMode, broker_id, encoder_secrets};
use crate::config::principal::{NodeClient, NodeListener};
use crate::config::rights::{ALLOW_EVERYONE, SUPER_USERS};
use crate::config::{AUTHORIZER, FLAG, PROTOCOL_VERSION, kafka2, missing_login};
use crate::deployment::is_image_default;
use crate::model::Config;
use crate::source::kafka::KafkaNode;
use crate::timeline::Step;

/// Number of the check that compares the phases of a node.
pub(super) const PHASES_DIFFER: &str = "B33";
/// Number of the check that compares files with the cluster.
pub(super) const DIFFERS_FROM_CLUSTER: &str = "B35";
/// Number of the check that names what was not compared.
pub(crate) const NOT_COMPARED: &str = "B36";

/// If a file and a registration differ, either of them can be the outdated one.
const REGISTRATION_FIX: &str = "use a current copy of the node's file, and current data of ZooKeeper; \
    to change a setting, restart the node with it first, or waive this finding";

/// Returns true if a finding closes a gate. Kafka migrates a node whose phases differ, but a restart would change it.
pub fn closes_gate(check: &str, severity: Severity, fail_on: Severity) -> bool {
    severity >= fail_on || check == PHASES_DIFFER
}

pub(super) const CHECKS: &[Check] = &[
    Check {
        id: PHASES_DIFFER,
        severity: Severity::Error,
        title: "the files of a node for different phases give it different settings: the gates stay closed",
        fix: "give each broker its own id, and the same values in all its files; change settings before or after the migration",
        rule: Rule {
            step: Step::Kraft,
            needs: &[Input::Properties],
            reference: "KafkaConfig",
            judge: |facts| Drift::of(facts).between_phases,
            problem: "A node's settings would change between the phases, so the gates stay closed.",
            sentence: "In {subject}, {evidence}",
        },
    },
    Check {
        id: DIFFERS_FROM_CLUSTER,
        severity: Severity::Blocker,
        title: "a file differs from what the node runs with: the next restart would change these settings",
        fix: "use a current copy of the node's file, with the --override options of its service; to change a setting, \
            restart the node with it first, or waive this finding",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::Properties],
            reference: "KafkaConfig",
            judge: |facts| Drift::of(facts).from_cluster,
            problem: "A file does not match the running cluster. A restart with it could change settings.",
            sentence: "{subject} {evidence}",
        },
    },
    Check {
        id: NOT_COMPARED,
        severity: Severity::Warning,
        title: "settings that were not compared with the running brokers",
        fix: "plan.sh compares them with the files on the machines; without it, specify fresh copies with --installed",
        rule: Rule {
            step: Step::Prepare,
            needs: &[Input::Properties],
            reference: "KafkaConfig",
            judge: |facts| Drift::of(facts).not_compared,
            problem: "Some settings were not compared with the running brokers. A restart could change them.",
            sentence: "For {subject}, kr cannot verify {evidence}",
        },
    },
];

/// Results of the three checks, which report each setting of a node once.
#[derive(Default)]
struct Drift {
    between_phases: Vec<Symptom>,
    from_cluster: Vec<Symptom>,
    not_compared: Vec<Symptom>,
}

/// All configurations of one node.
struct NodeConfigs<'a> {
    id: i32,
    /// The input file of a folder, then the files in the order of the phases.
    files: Vec<Properties>,
    /// Position of the first phase in `files`.
    first_phase: usize,
    installed: Option<Properties>,
    running: Option<Properties>,
    node: Option<&'a KafkaNode>,
    in_zookeeper: DynamicConfig,
    dynamic: Config,
}

impl<'a> NodeConfigs<'a> {
    /// Collects the configurations of the node `id`: its files, its dynamic configs, and the settings that it runs with.
    fn of(facts: &Facts<'a>, id: i32, software: &Software) -> Self {
        let model = facts.zookeeper.map(|(_, model)| model);
        let node = facts.nodes.iter().find(|node| node.id.is_some_and(|own| own.0 == id));
        let release_line = node.and_then(KafkaNode::release_line).or(software.line);
        let is_before_kafka_3 = release_line.is_some_and(|(major, _)| major < 3);
        let with_current_keys = |file: &Properties| {
            if is_before_kafka_3 { kafka2::upgraded(file) } else { file.clone() }
        };
        let files_of_node = |files: &[Properties]| -> Vec<Properties> {
            files.iter().filter(|file| broker_id(file, model) == Some(id)).map(with_current_keys).collect()
        };

        let mut phases = files_of_node(facts.properties);
        phases.sort_by_key(phase_order);
        // The input file of a controller is incomplete, so it is not compared.
        let mut inputs = files_of_node(facts.sources);
        inputs.retain(Properties::is_broker);

        // The dynamic configs in ZooKeeper override those that the broker reports.
        let secrets = encoder_secrets(facts.properties, facts.settings.password_secret.as_ref());
        let in_zookeeper =
            model.map(|model| DynamicConfig::of(model, Some(id), &secrets)).unwrap_or_default();
        let reported = node.and_then(|node| node.running.as_ref());
        let mut dynamic: Config =
            reported.into_iter().flat_map(|running| running.dynamic.clone()).collect_map();
        dynamic.extend(in_zookeeper.entries().map(|(key, value)| (key.to_owned(), value.to_owned())));

        let mut running = reported.map(|running| with_current_keys(&running.file));
        // On Kafka 3.9, compare with the protocol version that is in effect, which the broker's file may leave unset.
        let protocol = node.and_then(|node| node.settings.as_ref()?.get(PROTOCOL_VERSION));
        if let (Some(running), Some(protocol), Some((3, 9))) = (&mut running, protocol, release_line) {
            running.set(PROTOCOL_VERSION, protocol, None);
        }

        Self {
            id,
            first_phase: inputs.len(),
            files: [inputs, phases].concat(),
            installed: files_of_node(facts.installed).pop(),
            dynamic,
            running,
            node,
            in_zookeeper,
        }
    }
}

/// Returns a key that sorts the files of a node by phase. A broker turns the migration flag on and then moves to KRaft.
/// A controller starts with the flag and then drops it.
fn phase_order(file: &Properties) -> (bool, bool) {
    let has_flag = file.is_true(FLAG);
    let comes_second = if file.is_broker() { has_flag } else { !has_flag };
    (file.is_kraft(), comes_second)
}

impl Drift {
    /// Runs the comparisons for all nodes that have files, and reports installed files that belong to none of them.
    fn of(facts: &Facts<'_>) -> Self {
        if facts.is_migration_over() {
            return Self::default();
        }

        let model = facts.zookeeper.map(|(_, model)| model);
        let ids: BTreeSet<i32> = facts.properties.iter().filter_map(|file| broker_id(file, model)).collect();
        let controllers = controller_principals(facts);
        let software = Software::of(facts);

        let mut drift = Self::default();
        // Settings that come from the brokers need no comparison with them.
        if !facts.has_live_properties {
            for id in &ids {
                let configs = NodeConfigs::of(facts, *id, &software);
                let intended =
                    IntendedChanges { dynamic: &configs.dynamic, controllers: controllers.as_ref() };
                drift.check_node(&configs, &intended);
                let has_reported_settings = configs.running.is_some();
                if has_reported_settings {
                    drift.not_compared.extend(unverified_login(&configs.files[0]));
                } else if configs.files[0].is_broker() {
                    drift.compare_with_zookeeper(facts, &configs);
                }
            }
        }

        for file in facts.installed {
            match broker_id(file, model) {
                Some(id) if ids.contains(&id) => {}
                Some(id) => drift
                    .from_cluster
                    .push(Symptom::of(&file.name, format!("belongs to node {id}, which has no other file"))),
                None => drift.not_compared.push(
                    Symptom::of(&file.name, "the id of its node is unknown")
                        .with_sentence("{subject} belongs to an unknown node"),
                ),
            }
        }
        drift
    }

    /// Compares each file of a node with the running broker and the installed file, and each phase with the previous one.
    /// Each setting is reported once. Those that cannot be compared go to `not_compared`.
    fn check_node(&mut self, configs: &NodeConfigs<'_>, intended: &IntendedChanges<'_>) {
        let mut reported = ReportedKeys::default();
        let mut unknown = BTreeSet::new();

        for file in &configs.files {
            if let Some(running) = &configs.running {
                let comparison =
                    compare_with_running(file, &configs.files[0], running, intended, &mut unknown);
                self.from_cluster.extend(reported.add(file, comparison, "on the running broker"));
            }
            if let Some(installed) = &configs.installed {
                let comparison = compare(file, installed, intended);
                self.from_cluster.extend(reported.add(file, comparison, "in the installed file"));
            }
        }

        let phases = &configs.files[configs.first_phase..];
        for (earlier, later) in phases.iter().zip(phases.iter().skip(1)) {
            let comparison = compare(later, earlier, intended);
            self.between_phases.extend(reported.add(later, comparison, &format!("in {}", earlier.name)));
        }

        unknown.retain(|key| !reported.0.contains(key));
        // With an installed file, the unknown settings were compared with that instead.
        if configs.installed.is_none() && !unknown.is_empty() {
            self.not_compared.push(unknown_settings(&configs.files[0], unknown));
        }
    }

    /// Uses what ZooKeeper shows about a broker that did not report its settings.
    fn compare_with_zookeeper(&mut self, facts: &Facts<'_>, configs: &NodeConfigs<'_>) {
        const FIX: &str =
            "specify the brokers with -b or -c, and a user that has DescribeConfigs on the cluster";
        let id = configs.id;
        let file = &configs.files[0];
        let is_registered = facts.zookeeper.is_some_and(|(_, model)| registered(model).contains(&id));
        if configs.node.is_some() || facts.has_asked_brokers && is_registered {
            let symptom = Symptom::of(format!("broker {id}"), "did not report its settings")
                .with_sentence("{subject} {evidence}");
            self.not_compared.push(symptom.at(Severity::Error).with_fix(FIX));
        }

        let Some((tree, model)) = facts.zookeeper else { return };
        let effective = EffectiveConfig::of(file, &configs.in_zookeeper, NodeMode::ZooKeeper).running;
        let differences = differences_from_registration(&effective, id, tree, model);
        if !differences.is_empty() {
            self.from_cluster.push(Symptom::of(&file.name, some(differences)).with_fix(REGISTRATION_FIX));
        }
        self.from_cluster.extend(acls_without_authorizer(file, model));
    }
}

/// Compares a file with the running broker, and moves the keys that cannot be compared to `unknown`. `original`
/// is the node's first file: the env files of the phases do not name the image.
fn compare_with_running(
    file: &Properties,
    original: &Properties,
    running: &Properties,
    intended: &IntendedChanges<'_>,
    unknown: &mut BTreeSet<String>,
) -> Comparison {
    let mut comparison = compare(file, running, intended);
    unknown.extend(comparison.unknown.drain(..));

    // A difference that the image of a container may have caused is unknown, unless the value is the image's default.
    let set_keys: BTreeSet<&str> = file.entries().map(|(key, _)| canonical_key(key)).collect();
    let from_image =
        comparison.differences.extract_if(.., |found| may_be_from_image(file, &set_keys, &found.key));
    unknown.extend(from_image.map(|difference| difference.key));
    unknown.retain(|key| {
        let is_default = running.get(key).is_some_and(|value| is_image_default(original, key, value));
        !(is_default && file.is_left_to_image(key))
    });
    comparison
}

/// Returns the symptom for settings that could not be compared with the running broker.
fn unknown_settings(file: &Properties, keys: BTreeSet<String>) -> Symptom {
    let keys = Vec::from_iter(keys).join(", ");
    let symptom = Symptom::of(&file.name, format!("hidden by the broker, or not known here: {keys}"))
        .with_sentence("For {subject}, kr cannot see the current {keys}")
        .with_value("keys", keys);
    if file.variables().is_none() {
        return symptom;
    }
    symptom.with_fix(
        "make sure that the container runs with your current variables, or give a copy of the properties file in it to --installed",
    )
}

/// Settings of one node that already have a symptom.
#[derive(Default)]
struct ReportedKeys(BTreeSet<String>);

impl ReportedKeys {
    /// Returns a symptom for each difference that has none yet. `place` names what the file was compared with.
    fn add(&mut self, file: &Properties, comparison: Comparison, place: &str) -> Vec<Symptom> {
        let new =
            comparison.differences.into_iter().filter(|difference| self.0.insert(difference.key.clone()));
        new.map(|difference| Symptom::of(&file.name, difference.describe(place)))
            .map(|symptom| symptom.with_sentence("In {subject}, {evidence}"))
            .collect()
    }
}

/// Names a login in a JAAS file, which no broker reports. S13 verifies those of SCRAM.
fn unverified_login(file: &Properties) -> Option<Symptom> {
    let mechanism = Some(file.inter_broker_mechanism()).filter(|name| !name.starts_with("SCRAM-"))?;
    missing_login(file, NodeListener::InterBroker)?;
    if file.image_login(file.inter_broker_listener(), mechanism).is_some() {
        return None;
    }
    let symptom = Symptom::of(&file.name, format!("the {mechanism} entry in the JAAS file"));
    Some(symptom.with_fix("make sure that your copy of the JAAS file is current"))
}

/// Returns true if the image of a container may have added a setting, or used its variable for itself.
fn may_be_from_image(file: &Properties, set_keys: &BTreeSet<&str>, key: &str) -> bool {
    // Listeners without a variable are only a guess, and the generated files leave them to the image.
    let is_guess = key == "listeners" && file.is_left_to_image(key);
    let is_set = !is_guess && set_keys.contains(key);
    let is_access = [AUTHORIZER, SUPER_USERS, ALLOW_EVERYONE].contains(&key);
    file.variables().is_some() && !is_access && (!is_set || !keys::is_known(key))
}

/// Returns the principals that the controllers have on the brokers, if all are known.
fn controller_principals(facts: &Facts<'_>) -> Option<BTreeSet<String>> {
    let broker = facts.jaas.with_logins(facts.broker_files().last()?);
    let principal = |file: &Properties| {
        let file = facts.jaas.with_logins(file);
        NodeClient::new(&file, NodeListener::InterBroker).principal_on(&broker).name().map(str::to_owned)
    };
    facts.controller_files().map(principal).collect::<Option<BTreeSet<_>>>().filter(|names| !names.is_empty())
}
