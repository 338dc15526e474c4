//! The release, the protocol version and the distribution of a cluster, from whichever inputs show them.

use std::collections::BTreeMap;

use kr_kafka::image_release::image_release;
use kr_kafka::properties::Properties;
use kr_kafka::release::Release;
use kr_maps::CollectMap;

use super::{Facts, releases};
use crate::config::{PROTOCOL_VERSION, confluent};
use crate::source::kafka::{KafkaNode, protocol_line};

/// First line whose controllers copy the metadata in one transaction.
pub(super) const FIRST_LINE: (u16, u16) = (3, 6);

/// Last line with ZooKeeper.
pub(super) const LAST_LINE: (u16, u16) = (3, 9);

/// Returns true if the settings of a broker hold it at a protocol version before [`LAST_LINE`].
pub(crate) fn has_old_protocol(broker: &Properties) -> bool {
    broker.get(PROTOCOL_VERSION).and_then(protocol_line).is_some_and(|line| line < LAST_LINE)
}

/// Origin of the knowledge about the release of the brokers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReleaseEvidence {
    /// The user, the nodes, their logs or their protocol version show it.
    Known,
    /// The tag of this image shows it.
    Image(String),
    /// Nothing shows it for at least one broker, so the checks assume Kafka 3.9.
    None,
}

impl Facts<'_> {
    /// Returns the origin of the release.
    pub fn release_evidence(&self) -> ReleaseEvidence {
        if self.has_release_besides_images() || self.metadata_log.is_some() {
            return ReleaseEvidence::Known;
        }

        // No older release starts with this protocol version, and no newer one with ZooKeeper.
        let has_last_protocol =
            |file: &Properties| file.get(PROTOCOL_VERSION).and_then(protocol_line) == Some(LAST_LINE);
        let shows_release =
            |file: &Properties| has_last_protocol(file) || file.image().and_then(image_release).is_some();
        let originals = if self.sources.is_empty() { self.properties } else { self.sources };
        let mut brokers = originals.iter().filter(|node| node.is_broker()).peekable();
        if brokers.peek().is_none() || !brokers.all(shows_release) {
            return ReleaseEvidence::None;
        }

        match self.image_releases().into_keys().next() {
            Some(image) => ReleaseEvidence::Image(image.to_owned()),
            None => ReleaseEvidence::Known,
        }
    }

    fn has_release_besides_images(&self) -> bool {
        self.release.is_some()
            || !self.nodes.is_empty()
            || self.logs.is_some_and(|logs| !logs.releases.is_empty())
    }

    /// Returns the releases in the images of the brokers, unless a better input shows the release.
    pub(super) fn image_releases(&self) -> BTreeMap<&str, Release> {
        if self.has_release_besides_images() {
            return BTreeMap::new();
        }
        let brokers = self.sources.iter().chain(self.properties).filter(|node| node.is_broker());
        brokers
            .filter_map(Properties::image)
            .filter_map(|image| Some((image, image_release(image)?)))
            .collect_map()
    }
}

/// Software of the brokers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Software {
    /// Oldest line of Apache Kafka that a broker runs.
    pub(crate) line: Option<(u16, u16)>,
    /// Oldest `inter.broker.protocol.version` of the brokers in ZooKeeper mode.
    pub(crate) protocol: Option<String>,
    /// Oldest release that an input names.
    oldest: Option<Release>,
    /// True for Confluent Platform.
    pub(crate) is_confluent: bool,
}

impl Software {
    /// Determines the software. Running brokers take precedence over options, logs and files.
    pub(crate) fn of(facts: &Facts<'_>) -> Self {
        let named = || releases::named(facts).into_keys();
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
            oldest: named().min(),
            protocol: oldest(reported.collect()).or_else(|| oldest(configured.collect())),
            is_confluent: named().any(|release| confluent::apache_release(release).is_some())
                || facts.properties.iter().any(confluent::is_server),
        }
    }

    /// Returns the protocol version of the release, as Kafka spells it. Before 1.0, it has three parts.
    pub(crate) fn default_protocol(&self) -> Option<String> {
        match self.line? {
            (0, minor @ (9 | 11)) => Some(format!("0.{minor}.0")),
            (0, _) => self
                .oldest
                .filter(|release| Some(release.line()) == self.line)
                .map(|release| release.to_string()),
            (major, minor) => Some(format!("{major}.{minor}")),
        }
    }

    /// Returns the line of the protocol version, which defaults to that of the release.
    pub(crate) fn protocol_line(&self) -> Option<(u16, u16)> {
        self.protocol.as_deref().and_then(protocol_line).into_iter().chain(self.line).min()
    }

    /// Returns true if the brokers are too old for the migration, or for the files that are generated for it.
    pub(super) fn needs_upgrade(&self) -> bool {
        self.protocol_line().is_some_and(|line| line < FIRST_LINE)
            || self.line.is_some_and(|line| line < LAST_LINE)
    }
}
