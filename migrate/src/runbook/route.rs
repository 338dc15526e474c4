//! The way of a cluster from its release to Kafka 4: the upgrades before the migration, and those after it.
//!
//! Installing Kafka is the operator's job, so these steps are text and no script runs them.

use std::collections::BTreeSet;

use kr_kafka::features::METADATA_VERSION;
use kr_kafka::image::{CONFLUENT, Vendor};
use kr_kafka::properties::Properties;
use kr_text::escape::escape;
use schemars::JsonSchema;
use serde::Serialize;

use crate::checks::{Facts, Software, locked_out_clients};
use crate::config::{FLAG, PROTOCOL_VERSION, kafka2};
use crate::deployment::has_image_of;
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

const KEEP_WURSTMEISTER_DATA: &str = "before any container is replaced, set KAFKA_LOG_DIRS to the directory that its broker uses now, \
    by default /kafka/kafka-logs-HOSTNAME, and KAFKA_BROKER_ID to the id in meta.properties there, for an id above 1000 together with \
    KAFKA_BROKER_ID_GENERATION_ENABLE=false; that directory must be in a named volume or on the host";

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
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct UpgradeStep {
    /// Instruction, with its commands in backticks.
    pub advice: String,
    /// Lines to set, as `FILE: KEY=VALUE`.
    pub settings: Vec<String>,
}

/// Way of a cluster to Kafka 4.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Route {
    pub position: RoutePosition,
    /// Steps of the upgrade that is due now; empty if there is none.
    pub steps: Vec<UpgradeStep>,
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
        let (position, steps) = if level > Some(LAST_LEVEL) {
            (RoutePosition::Done, Vec::new())
        } else if is_kafka_4 || log.is_some_and(|log| log.migration == Some(Migration::Post)) {
            (RoutePosition::UpgradeToKafka4, to_kafka_4(facts, &software))
        } else if !has_begun && needs_kafka_3(facts, &software) {
            (RoutePosition::UpgradeToKafka3, to_kafka_3(facts, &software))
        } else {
            (RoutePosition::Migration, Vec::new())
        };
        Self { position, steps }
    }

    /// Returns a heading and the numbered steps, or nothing if no upgrade is due.
    pub fn lines(&self) -> Vec<String> {
        let mut lines =
            Vec::from_iter(self.steps.first().map(|_| format!("Route, {}", self.position.describe())));
        for (step, number) in self.steps.iter().zip(1..) {
            lines.push(format!("{number}. {}", escape(&step.advice)));
            lines.extend(step.settings.iter().map(|setting| format!("     {}", escape(setting))));
        }
        lines
    }
}

fn step(advice: impl Into<String>) -> UpgradeStep {
    UpgradeStep { advice: advice.into(), settings: Vec::new() }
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
    let is_wurstmeister = facts.broker_files().any(|file| has_image_of(file, Vendor::Wurstmeister));
    let between = if is_wurstmeister { "wurstmeister/kafka:2.13-2.8.1" } else { between };

    let mut steps = Vec::new();
    if is_wurstmeister {
        steps.push(step(KEEP_WURSTMEISTER_DATA));
    }
    if software.line.is_none() {
        steps.push(step(
            "the release is unknown, so skip the steps that are done, or specify it with --release",
        ));
    }
    if software.line < Some(BRIDGE) {
        steps.extend(preparations(facts, software));
        if software.line.is_some_and(|line| line < WITH_ZOOKEEPER_3_5) {
            steps.push(step(format!("install {between}, and {RESTART_BROKERS}")));
            steps.push(step(
                "upgrade ZooKeeper to 3.5 or newer, one server at a time; each needs a snapshot first",
            ));
        }
        if is_wurstmeister {
            steps.extend(leave_wurstmeister());
        } else {
            steps.push(step(format!("install {bridge}, and {RESTART_BROKERS}")));
        }
    }
    steps.push(UpgradeStep {
        advice: format!("when the cluster works well, raise the protocol version, which rules out a downgrade, and {RESTART_BROKERS}"),
        settings: vec![protocol_setting(facts, "3.9")],
    });
    let is_option_outdated = facts.release.is_some() && software.line < Some(BRIDGE);
    let option = if is_option_outdated { ", with the new release in --release" } else { "" };
    steps.push(step(format!("copy the files of the brokers again, and repeat this command{option}")));
    steps
}

/// Returns the change from wurstmeister's image to Confluent's.
fn leave_wurstmeister() -> [UpgradeStep; 3] {
    [
        step(
            "if ZooKeeper is older than 3.5, as in wurstmeister/zookeeper, move its data with a snapshot to the image zookeeper:3.8",
        ),
        step(
            "set KAFKA_ADVERTISED_LISTENERS, and remove KAFKA_PORT, KAFKA_ADVERTISED_PORT, KAFKA_ADVERTISED_HOST_NAME, \
            KAFKA_CREATE_TOPICS and the variables that end in _COMMAND",
        ),
        step(format!(
            "wurstmeister/kafka ends at 2.8.1, so change the image to confluentinc/cp-kafka:7.9.2 with the same volume, and \
            {RESTART_BROKERS}; while a broker is stopped, give its log directory to user {}",
            CONFLUENT.user
        )),
    ]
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
        let line = software.line.map(|(major, minor)| format!("{major}.{minor}"));
        let version = software.protocol.clone().or(line).unwrap_or_else(|| "CURRENT_VERSION".to_owned());
        settings.push(protocol_setting(facts, &version));
    }

    // Kafka 3.0 removed settings, among them the default quotas in the file. An unknown release counts as older.
    let mut quotas = BTreeSet::new();
    if software.line < Some((3, 0)) {
        for file in facts.broker_files() {
            for line in replacement_lines(facts, file) {
                if !settings.contains(&line) {
                    settings.push(line);
                }
            }

            for (old, new) in kafka2::QUOTA_KEYS {
                if let Some(value) = file.get(old) {
                    quotas.insert((old, new, value));
                }
            }
        }
    }

    let quotas = quotas.into_iter().map(|(old, new, value)| {
        step(format!("replace {old} by the default quota {new}={value} for client ids"))
    });
    let advice = "set these lines in the files of the brokers, and do not restart them yet".to_owned();
    let edit_files = (!settings.is_empty()).then_some(UpgradeStep { advice, settings });
    quotas.chain(edit_files).collect()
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
    let release = if software.is_confluent { "Confluent Platform 8" } else { "Kafka 4" };
    let mut steps = Vec::new();
    if software.line <= Some(BRIDGE) {
        steps.push(step("solve the warnings of `kr migrate post`"));
        steps.push(step(OLD_CLIENTS));
        for symptom in locked_out_clients(facts) {
            let fix = symptom.fix.unwrap_or_default();
            steps.push(step(format!("with {}, {}: {fix}", symptom.subject, symptom.evidence)));
        }
        steps.extend([
            step("provide Java 17 or newer on all nodes, and convert their log4j.properties to Log4j 2"),
            step(format!(
                "install {release}, and restart the controllers one at a time; after each, run \
                `kr wait --for quorum --timeout 10m`"
            )),
            step(format!("install {release}, and {RESTART_BROKERS}")),
        ]);
    }
    steps.push(step(
        "when all nodes run the new release and work well, run `kr feature upgrade --release VERSION` with its Kafka \
        version, such as 4.1; this rules out a downgrade",
    ));
    steps
}

#[cfg(test)]
mod tests {
    use kr_kafka::properties::Properties;

    use super::*;
    use crate::convert::Settings;

    fn route(release: &str, file: &str) -> String {
        let (settings, properties) = (Settings::default(), [Properties::parse("b1", file.as_bytes())]);
        let facts =
            Facts { release: release.parse().ok(), properties: &properties, ..Facts::new(&settings, 0) };
        Route::of(&facts).lines().join("\n")
    }

    #[test]
    fn route_has_only_the_steps_that_the_release_needs() {
        for (release, file, present, absent) in [
            ("2.8.2", "port=1", "version=2.8\n     every broker: listeners=PLAINTEXT://:1", "ZooKeeper"),
            ("2.2.1", "", "upgrade ZooKeeper", "listeners"),
            ("3.3.2", "port=1", "version=3.3", "listeners"),
            ("6.2.0", "inter.broker.protocol.version=2.7", "Confluent Platform 7.9", "set these lines"),
            ("3.9.2", "inter.broker.protocol.version=2.8", "version=3.9", "install"),
        ] {
            let text = route(release, file);
            assert!(text.contains(present) && !text.contains(absent), "{release}: {text}");
        }
        assert_eq!([route("3.9.2", "port=1"), route("7.9.2", ""), route("", "")], [""; 3]);
    }
}
