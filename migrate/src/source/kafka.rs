//! Information that Kafka nodes return about themselves. Other code queries the nodes and fills in these types.

use std::collections::BTreeMap;

use kr_kafka::properties::Properties;
use kr_kafka::release::Release;
use kr_wire::ids::NodeId;

/// Key of the API LeaderAndIsr, which only brokers in ZooKeeper mode support.
const LEADER_AND_ISR: i16 = 4;
/// Key of the API Vote, which only KRaft controllers support.
const VOTE: i16 = 52;
const FETCH: i16 = 1;
const PRODUCE: i16 = 0;
/// Highest version of Produce in Kafka 3.
const LAST_PRODUCE_OF_3: i16 = 11;

/// Stands for a value that a broker does not reveal: a password, or a setting that only a plugin knows. It is unknown,
/// like every value with a placeholder.
pub const HIDDEN: &str = "${hidden}";

/// Highest version of Fetch with the oldest release that supports it.
const BY_FETCH: [(i16, Release); 5] = [
    (17, Release::new(3, 9, 0)),
    (16, Release::new(3, 7, 0)),
    (15, Release::new(3, 5, 0)),
    (13, Release::new(3, 1, 0)),
    (0, Release::new(0, 10, 0)),
];

/// Operating mode of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mode {
    /// Broker in ZooKeeper mode, possibly with migration enabled.
    ZooKeeper,
    /// KRaft broker.
    Broker,
    /// KRaft controller.
    Controller,
}

/// Node that responded to queries.
#[derive(Clone, Debug, Default)]
pub struct KafkaNode {
    /// Address of the node: `HOST:PORT`.
    pub address: String,
    /// Node id, if known.
    pub id: Option<NodeId>,
    /// Id of the cluster to which the node belongs.
    pub cluster_id: Option<String>,
    /// Highest supported version of each API, by API key (ApiVersions).
    pub apis: BTreeMap<i16, i16>,
    /// True if migration is enabled (tag `ZkMigrationReady` of ApiVersions).
    pub is_migration_ready: bool,
    /// True if it lists no broker, not even itself, so that its clients can do nothing (Metadata).
    pub lacks_metadata: bool,
    /// True if it may omit topics, because the user lacks Describe on them.
    pub hides_topics: bool,
    /// Levels of the finalised features (ApiVersions).
    pub features: BTreeMap<String, i16>,
    /// Log directories (DescribeLogDirs). `None` if they were not requested.
    pub log_dirs: Option<Vec<KafkaLogDir>>,
    /// Configuration without secrets (DescribeConfigs). `None` if it was not requested.
    pub settings: Option<BTreeMap<String, String>>,
    /// Configuration by its source. `None` if the node did not report it.
    pub running: Option<RunningConfig>,
}

/// Configuration of a running broker, from the synonyms in DescribeConfigs. Values can be [`HIDDEN`].
#[derive(Clone, Debug)]
pub struct RunningConfig {
    /// Settings with which the process was started.
    pub file: Properties,
    /// Dynamic configs that apply to it.
    pub dynamic: BTreeMap<String, String>,
    /// Default of `inter.broker.protocol.version`, which names the line of the release.
    pub default_protocol: Option<String>,
}

/// Returns the release line of a protocol version such as `2.8-IV1`.
pub fn protocol_line(version: &str) -> Option<(u16, u16)> {
    let mut numbers = version.split(['.', '-']).map(|number| number.parse().ok());
    Some((numbers.next()??, numbers.next()??))
}

/// Log directory as reported by its broker.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KafkaLogDir {
    /// Path on the broker.
    pub path: String,
    /// Reason why the directory is offline. `None` if it is online.
    pub error: Option<String>,
    /// Partitions that are being moved into this directory, as `topic-0`.
    pub future: Vec<String>,
    /// All partitions in the directory, as `topic-0`.
    pub partitions: Vec<String>,
}

impl KafkaNode {
    /// Returns the mode of the node, derived from the APIs that it supports.
    pub fn mode(&self) -> Mode {
        if self.apis.contains_key(&LEADER_AND_ISR) {
            Mode::ZooKeeper
        } else if self.apis.contains_key(&VOTE) {
            Mode::Controller
        } else {
            Mode::Broker
        }
    }

    /// Returns the oldest release that supports the node's APIs. The patch level cannot be determined.
    pub fn oldest_release(&self) -> Release {
        let fetch = self.apis.get(&FETCH).copied().unwrap_or_default();
        let known = BY_FETCH.iter().find(|(version, _)| fetch >= *version);
        known.map_or(BY_FETCH[BY_FETCH.len() - 1].1, |(_, release)| *release)
    }

    /// Returns the line of the release, if the node's configuration or its APIs show it. All of Kafka 4 is `(4, 0)`.
    pub fn release_line(&self) -> Option<(u16, u16)> {
        if self.apis.get(&PRODUCE).is_some_and(|version| *version > LAST_PRODUCE_OF_3)
            && self.mode() == Mode::Broker
        {
            return Some((4, 0));
        }
        let reported =
            self.running.as_ref().and_then(|running| protocol_line(running.default_protocol.as_ref()?));
        reported.or(Some(self.oldest_release().line()).filter(|line| *line == (3, 9)))
    }

    /// Returns the releases with the node's version of Fetch.
    pub fn releases(&self) -> &'static str {
        match self.apis.get(&FETCH).copied().unwrap_or(-1) {
            ..=11 => "2.6 or older",
            12 => "2.7-3.0",
            13 => "3.1-3.4",
            14 | 15 => "3.5-3.6",
            16 => "3.7-3.8",
            17 => "3.9-4.0",
            _ => "4.1 or newer",
        }
    }

    /// Returns the name for messages, such as `broker 1`.
    pub fn name(&self) -> String {
        let role = if self.mode() == Mode::Controller { "controller" } else { "broker" };
        match self.id {
            Some(id) => format!("{role} {id}"),
            None => format!("{role} at {}", self.address),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(apis: &[(i16, i16)]) -> KafkaNode {
        KafkaNode { apis: apis.iter().copied().collect(), ..KafkaNode::default() }
    }

    #[test]
    fn mode_is_derived_from_supported_apis() {
        assert_eq!(node(&[(1, 17), (4, 7)]).mode(), Mode::ZooKeeper);
        assert_eq!(node(&[(1, 17), (55, 2)]).mode(), Mode::Broker);
        assert_eq!(node(&[(1, 17), (52, 1), (55, 2)]).mode(), Mode::Controller);
        assert_eq!(node(&[(1, 17)]).oldest_release(), Release::new(3, 9, 0));
        assert_eq!(node(&[(1, 14)]).oldest_release(), Release::new(3, 1, 0));
    }
}
