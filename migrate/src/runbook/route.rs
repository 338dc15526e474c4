//! The way of a cluster from its release to Kafka 4: the upgrades before the migration, and those after it.
//!
//! On machines, installing Kafka is the operator's job, so these steps are text. For the services of a Compose file
//! ([`containers`]), a script takes the steps before the migration.

mod change;
mod containers;

use std::collections::BTreeSet;

use kr_kafka::features::METADATA_VERSION;
use kr_kafka::properties::Properties;
use kr_text::escape::escape;
use kr_text::shell::posix::word;
use schemars::JsonSchema;
use serde::Serialize;

use self::containers::ComposeRoute;
use super::Upgrade;
use crate::checks::{Facts, Software, locked_out_clients};
use crate::config::{FLAG, PROTOCOL_VERSION, kafka2};
use crate::deployment::service::{missing_zookeeper_port, zookeeper_services};
use crate::folder;
use crate::source::kafka::Mode;
use crate::source::log_facts::{LogFacts, Migration};

/// Last line with ZooKeeper.
const BRIDGE: (u16, u16) = (3, 9);
/// First line that includes ZooKeeper 3.5, the oldest that Kafka 3.9 works with.
const WITH_ZOOKEEPER_3_5: (u16, u16) = (2, 4);
/// Last level of `metadata.version` in Kafka 3 (3.9-IV0).
pub(super) const LAST_LEVEL: i16 = 21;
const RESTART_BROKERS: &str =
    "restart the brokers one at a time; after each, run `kr wait --for isr-full --timeout 30m`";

/// The versions of other clients are those for which KIP-896 has chosen the oldest requests of Kafka 4.
const OLD_CLIENTS: &str = "upgrade Java clients before 2.1, librdkafka before 1.8.2, KafkaJS before 1.15, kafka-python before \
    2.0.2, and clients that are set to a protocol before Kafka 2.1; replace MirrorMaker 1, which Kafka 4 no longer has";

/// Position of a cluster on its way to Kafka 4.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum RoutePosition {
    /// The brokers need a newer release or protocol version.
    UpgradeToKafka3,
    /// The migration is next, or under way.
    Migration,
    /// The migration is final. The nodes or the features need an upgrade.
    UpgradeToKafka4,
    /// The cluster uses Kafka 4.
    Done,
}

impl RoutePosition {
    /// Returns the description for people.
    pub fn describe(self) -> &'static str {
        match self {
            Self::UpgradeToKafka3 => "part 1 of 3: the upgrade to Kafka 3.9, before the migration",
            Self::Migration => "part 2 of 3: the migration, before the upgrade to Kafka 4",
            Self::UpgradeToKafka4 => "part 3 of 3: the upgrade to Kafka 4",
            Self::Done => "complete: the cluster uses Kafka 4",
        }
    }
}

/// Step of an upgrade.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct UpgradeStep {
    /// Instruction, with its commands in backticks.
    pub advice: String,
    /// Lines to set, as `FILE: KEY=VALUE`.
    pub settings: Vec<String>,
    /// Lines to merge into a Compose file. They include the settings.
    pub compose_lines: Vec<String>,
    /// Shell commands to run after the edits, in this order. Empty from the first step that moves or endangers data.
    pub commands: Vec<String>,
    /// Step of `upgrade.sh` that makes the edits and the restarts; null if they are left to the operator.
    pub script_step: Option<&'static str>,
    /// True for the last step, which only says to check again.
    #[serde(skip)]
    pub is_repetition: bool,
    /// True if the step restarts brokers.
    #[serde(skip)]
    restarts_brokers: bool,
    /// Edits of a Compose file, as people read them.
    #[serde(skip)]
    difference: Vec<String>,
}

impl UpgradeStep {
    /// Returns the edits, and then the commands that are left to the operator, after a prompt.
    pub fn details(&self) -> Vec<String> {
        let edits = if self.difference.is_empty() { &self.settings } else { &self.difference };
        let commands = if self.script_step.is_some() { &[] } else { &self.commands[..] };
        edits.iter().cloned().chain(commands.iter().map(|command| format!("$ {command}"))).collect()
    }
}

/// Way of a cluster to Kafka 4.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Route {
    pub position: RoutePosition,
    /// Steps of the upgrade that is due now, or of the changes that a Compose file needs; empty if there are none.
    pub steps: Vec<UpgradeStep>,
    /// The part of the steps that a script takes.
    #[serde(skip)]
    pub upgrade: Option<Upgrade>,
}

impl Route {
    /// Determines the route. The files in the facts must be the operator's, and not generated ones.
    pub fn of(facts: &Facts<'_>) -> Self {
        let software = Software::of(facts);
        let log = facts.metadata_log.map(LogFacts::of);
        let is_kafka_4 = !facts.nodes.is_empty() && software.line > Some(BRIDGE);
        let has_begun = log.is_some()
            || facts.nodes.iter().any(|node| node.is_migration_ready || node.mode() != Mode::ZooKeeper)
            || facts.broker_files().any(|file| file.is_kraft() || file.is_true(FLAG));
        let reported = facts.nodes.iter().find_map(|node| node.features.get(METADATA_VERSION).copied());
        let level = reported.or(log.as_ref().and_then(|log| log.metadata_version));
        let compose = ComposeRoute::new(facts, &software);
        let (position, steps) = if level > Some(LAST_LEVEL) {
            (RoutePosition::Done, Vec::new())
        } else if is_kafka_4 || log.is_some_and(|log| log.migration == Some(Migration::Post)) {
            (RoutePosition::UpgradeToKafka4, to_kafka_4(facts, &software))
        } else if !has_begun && needs_kafka_3(facts, &software) {
            match compose {
                Some(project) => return project.before_migration(RoutePosition::UpgradeToKafka3),
                None => (RoutePosition::UpgradeToKafka3, to_kafka_3(facts, &software)),
            }
        } else {
            let has_begun =
                has_begun || folder::has_begun(facts.properties, facts.zookeeper.map(|(_, model)| model));
            match compose {
                Some(project) if !has_begun => return project.before_migration(RoutePosition::Migration),
                _ => (RoutePosition::Migration, Vec::new()),
            }
        };
        Self { position, steps, upgrade: None }
    }

    /// Returns the number of times that the steps restart a broker.
    pub fn broker_restarts(&self) -> usize {
        self.steps.iter().filter(|step| step.restarts_brokers).count()
    }

    /// Returns a heading and the numbered steps, or nothing if no upgrade is due.
    pub fn lines(&self) -> Vec<String> {
        if self.steps.is_empty() {
            return Vec::new();
        }

        let mut lines = vec![match self.position {
            RoutePosition::Migration => "Route, before the migration".to_owned(),
            position => format!("Route, {}", position.describe()),
        }];
        for (step, number) in self.steps.iter().zip(1..) {
            lines.push(format!("{number}. {}", escape(&step.advice)));
            lines.extend(step.details().iter().map(|line| format!("     {}", escape(line))));
        }
        lines
    }
}

/// Returns the value of `--zookeeper` for the host of a Compose file, once its route has been followed.
pub fn zookeeper_on_host(nodes: &[Properties]) -> Option<String> {
    let broker = nodes.iter().find(|node| node.is_broker())?;
    let published: Vec<String> =
        zookeeper_services(broker).into_iter().filter_map(|server| server.address_on_host).collect();
    let servers =
        if published.is_empty() { missing_zookeeper_port(broker)?.address } else { published.join(",") };

    let connect = broker.get("zookeeper.connect")?;
    let chroot = connect.find('/').map_or("", |slash| &connect[slash..]);
    Some(format!("{servers}{chroot}"))
}

/// Returns true if ZooKeeper is a service of the nodes' Compose file, and has no port on the host.
pub fn is_zookeeper_unpublished(nodes: &[Properties]) -> bool {
    nodes.iter().any(|node| missing_zookeeper_port(node).is_some())
}

/// Returns the advice for a host that cannot connect to the ZooKeeper of a Compose file.
pub fn unreachable_zookeeper_advice(nodes: &[Properties]) -> Option<String> {
    let broker = nodes.iter().find(|node| node.is_broker())?;
    let file = word(&broker.service()?.document.path.display().to_string());
    let address = zookeeper_on_host(nodes)?;
    Some(match missing_zookeeper_port(broker) {
        Some(port) => format!(
            "the service {} publishes no port, and needs ports: [\"{}\"]; that replaces its container, so follow \
            `kr migrate dry-run {file}`, which keeps its data",
            port.service, port.entry
        ),
        None => format!(
            "{file} publishes ZooKeeper at {address}; give that to --zookeeper, and check that its service runs"
        ),
    })
}

fn step(advice: impl Into<String>) -> UpgradeStep {
    UpgradeStep { advice: advice.into(), ..UpgradeStep::default() }
}

/// Returns a step that ends with a rolling restart of the brokers.
fn with_restart(change: &str) -> UpgradeStep {
    UpgradeStep { restarts_brokers: true, ..step(format!("{change}, and {RESTART_BROKERS}")) }
}

fn repetition(advice: impl Into<String>) -> UpgradeStep {
    UpgradeStep { is_repetition: true, ..step(advice) }
}

fn needs_kafka_3(facts: &Facts<'_>, software: &Software) -> bool {
    software.protocol_line().is_some_and(|line| line < BRIDGE)
        || facts.nodes.iter().any(|node| node.oldest_release().line() < BRIDGE)
        || software.line.is_none() && facts.broker_files().any(|file| !kafka2::replacements(file).is_empty())
}

fn to_kafka_3(facts: &Facts<'_>, software: &Software) -> Vec<UpgradeStep> {
    let [between, bridge] = match software.is_confluent {
        true => ["Confluent Platform 6.2", "the latest Confluent Platform 7.9"],
        false => ["Kafka 2.8.2", "Kafka 3.9.2 or a newer 3.9"],
    };

    let mut steps = Vec::new();
    if software.line.is_none() {
        steps.push(step(
            "the release is unknown, so skip the steps that are done, or specify it with --release",
        ));
    }
    if software.line < Some(BRIDGE) {
        steps.extend(preparations(facts, software));
        if software.line.is_some_and(|line| line < WITH_ZOOKEEPER_3_5) {
            steps.push(with_restart(&format!("install {between}")));
            steps.push(step(
                "upgrade ZooKeeper to 3.5 or newer, one server at a time; each needs a snapshot first",
            ));
        }
        steps.push(with_restart(&format!("install {bridge}")));
    }
    let raise =
        with_restart("when the cluster works well, raise the protocol version, which rules out a downgrade");
    steps.push(UpgradeStep { settings: vec![protocol_setting(facts, "3.9")], ..raise });
    let is_option_outdated = facts.release.is_some() && software.line < Some(BRIDGE);
    let option = if is_option_outdated { ", with the new release in --release" } else { "" };
    steps.push(step("copy the files of the brokers to this machine"));
    steps.push(repetition(format!("repeat this command{option}")));
    steps
}

/// Returns the line or the variable that sets the protocol version.
fn protocol_setting(facts: &Facts<'_>, version: &str) -> String {
    let name = facts.broker_files().next().map(|file| file.spelling(PROTOCOL_VERSION));
    format!("every broker: {}={version}", name.as_deref().unwrap_or(PROTOCOL_VERSION))
}

/// Returns the changes with which the new release behaves like the old one.
fn preparations(facts: &Facts<'_>, software: &Software) -> Vec<UpgradeStep> {
    let mut settings = Vec::new();
    let is_version_pinned = facts.broker_files().next().is_some()
        && facts.broker_files().all(|file| file.get(PROTOCOL_VERSION).is_some());
    if !is_version_pinned {
        settings.push(protocol_setting(facts, &current_protocol(software)));
    }

    // Kafka 3.0 removed settings. An unknown release counts as older.
    if software.line < Some((3, 0)) {
        for line in facts.broker_files().flat_map(|file| replacement_lines(facts, file)) {
            if !settings.contains(&line) {
                settings.push(line);
            }
        }
    }

    let mut steps = default_quotas(facts, software);
    if !settings.is_empty() {
        let edit_files =
            step("pin the present behaviour in the files of the brokers, and do not restart them yet");
        steps.push(UpgradeStep { settings, ..edit_files });
    }
    steps
}

/// Returns the protocol version that the brokers must keep during the upgrade.
fn current_protocol(software: &Software) -> String {
    software
        .protocol
        .clone()
        .or_else(|| software.default_protocol())
        .unwrap_or_else(|| "CURRENT_VERSION".to_owned())
}

/// Returns the steps that replace the default quotas in the files, which Kafka 3.0 removed.
fn default_quotas(facts: &Facts<'_>, software: &Software) -> Vec<UpgradeStep> {
    let mut quotas = BTreeSet::new();
    for file in facts.broker_files().filter(|_| software.line < Some((3, 0))) {
        for (old, new) in kafka2::QUOTA_KEYS {
            quotas.extend(file.get(old).map(|value| (old, new, value)));
        }
    }

    let replace =
        |(old, new, value)| step(format!("replace {old} by the default quota {new}={value} for client ids"));
    quotas.into_iter().map(replace).collect()
}

/// Returns the settings that replace those of a file that Kafka 3.0 removed, each with the file or files that need it.
fn replacement_lines(facts: &Facts<'_>, file: &Properties) -> Vec<String> {
    let mut lines = Vec::new();
    for replacement in kafka2::replacements(file) {
        let is_shared = facts.broker_files().all(|other| kafka2::replacements(other).contains(&replacement));
        let target = if is_shared { "every broker" } else { &file.name };
        let (key, value) = replacement;
        lines.push(format!("{target}: {}={value}", file.spelling(key)));
    }
    lines
}

fn to_kafka_4(facts: &Facts<'_>, software: &Software) -> Vec<UpgradeStep> {
    let mut steps = Vec::new();
    if software.line <= Some(BRIDGE) {
        steps.push(step("solve the warnings of `kr migrate post`"));
        steps.push(step(OLD_CLIENTS));
        for symptom in locked_out_clients(facts) {
            let fix = symptom.fix.unwrap_or_default();
            steps.push(step(format!("with {}, {}: {fix}", symptom.subject, symptom.evidence)));
        }
        // The files of a folder do not name their services.
        let properties = if facts.sources.is_empty() { facts.properties } else { facts.sources };
        let given = Facts { properties, ..*facts };
        let of_images = ComposeRoute::new(&given, software).and_then(|route| route.upgrade_to_kafka_4());
        steps.extend(of_images.unwrap_or_else(|| install_kafka_4(software).into()));
    }
    steps.push(step(
        "when all nodes run the new release and work well, run `kr feature upgrade --release VERSION` with its Kafka \
        version, such as 4.0; this rules out a downgrade",
    ));
    steps
}

fn install_kafka_4(software: &Software) -> [UpgradeStep; 3] {
    let release = if software.is_confluent { "Confluent Platform 8" } else { "Kafka 4" };
    [
        step("provide Java 17 or newer on all nodes, and convert their log4j.properties to Log4j 2"),
        step(format!(
            "install {release}, and restart the controllers one at a time; after each, run \
                `kr wait --for quorum --timeout 10m`"
        )),
        with_restart(&format!("install {release}")),
    ]
}

#[cfg(test)]
mod tests;
