//! The release, the protocol version and the distribution of a cluster, from whichever inputs show them.

use kr_kafka::release::Release;

use super::Facts;
use crate::config::{PROTOCOL_VERSION, confluent};
use crate::source::kafka::{KafkaNode, protocol_line};

/// First line whose controllers copy the metadata in one transaction.
pub(super) const FIRST_LINE: (u16, u16) = (3, 6);

/// Software of the brokers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Software {
    /// Oldest line of Apache Kafka that a broker runs.
    pub(crate) line: Option<(u16, u16)>,
    /// Oldest `inter.broker.protocol.version` of the brokers in ZooKeeper mode.
    pub(crate) protocol: Option<String>,
    /// True for Confluent Platform.
    pub(crate) is_confluent: bool,
}

impl Software {
    /// Determines the software. Running brokers take precedence over options, logs and files.
    pub(crate) fn of(facts: &Facts<'_>) -> Self {
        let named =
            || facts.logs.iter().flat_map(|logs| logs.releases.values().copied()).chain(facts.release);
        let as_apache = |release: Release| confluent::apache_release(release).unwrap_or(release).line();
        let line = facts
            .nodes
            .iter()
            .filter_map(KafkaNode::release_line)
            .min()
            .or_else(|| named().map(as_apache).min());
        let oldest = |versions: Vec<&str>| {
            let known = versions.into_iter().filter_map(|version| Some((protocol_line(version)?, version)));
            known.min().map(|(_, version)| version.to_owned())
        };
        let reported = facts
            .nodes
            .iter()
            .filter_map(|node| Some(node.settings.as_ref()?.get(PROTOCOL_VERSION)?.as_str()));
        let configured = facts.broker_files().filter_map(|file| file.get(PROTOCOL_VERSION));
        Self {
            line,
            protocol: oldest(reported.collect()).or_else(|| oldest(configured.collect())),
            is_confluent: named().any(|release| confluent::apache_release(release).is_some())
                || facts.properties.iter().any(confluent::is_server),
        }
    }

    /// Returns the line of the protocol version, which defaults to that of the release.
    pub(crate) fn protocol_line(&self) -> Option<(u16, u16)> {
        self.protocol.as_deref().and_then(protocol_line).into_iter().chain(self.line).min()
    }

    /// Returns true if the brokers cannot migrate without an upgrade.
    pub(super) fn needs_upgrade(&self) -> bool {
        self.protocol_line().is_some_and(|line| line < FIRST_LINE)
    }
}
