//! Configuration of a node: values from its cluster, and Kafka's properties with their defaults.
//!
//! Contains only names, types and defaults.

mod groups;
pub(crate) mod listeners;
pub(crate) mod login;
pub(crate) mod node_secret;
pub(crate) mod patience;
pub(crate) mod window;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use kr_coordinator::{GroupConfig, ShareStateConfig, TxnConfig};
use kr_kafka::quota::ENFORCE_QUOTAS;
use kr_maps::CollectMap;
use kr_wire::ids::{DirectoryId, NodeId};
use kr_wire::metadata_records::MetadataRecord;

use self::listeners::{ListenerConfig, Listeners};
use self::login::ListenerError;
use self::node_secret::NodeSecret;
use self::window::Window;
use crate::fault_rules::FaultRules;
use crate::seed::Seed;

/// Roles of a node (`process.roles`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Roles {
    /// `broker,controller`
    Combined,
    /// `broker`
    Broker,
    /// `controller`
    Controller,
}

impl Roles {
    /// Returns true if the node is a broker.
    pub fn is_broker(self) -> bool {
        self != Self::Controller
    }

    /// Returns true if the node is a controller.
    pub fn is_controller(self) -> bool {
        self != Self::Broker
    }

    /// Returns the value of `process.roles`.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Combined => "broker,controller",
            Self::Broker => "broker",
            Self::Controller => "controller",
        }
    }
}

/// Set of timeouts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Profile {
    /// Reacts within tens of milliseconds. A closed connection is treated as a hint that the node at the other end has
    /// failed. The node is patient with [`NodeConfig::working_nodes`].
    #[default]
    Fast,
    /// Kafka's defaults. Only timeouts detect a failed node.
    Real,
}

impl Profile {
    /// Returns the properties with which the profile replaces Kafka's defaults.
    pub fn properties(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::Fast => FAST,
            Self::Real => &[],
        }
    }
}

/// Source of the voters of the metadata quorum.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum QuorumMode {
    /// [`NodeConfig::voters`] are the voters (`controller.quorum.voters`), until `kraft.version` is upgraded to 1.
    #[default]
    Static,
    /// The metadata log names the voters (KIP-853). [`NodeConfig::voters`] are the bootstrap servers
    /// (`controller.quorum.bootstrap.servers`).
    Dynamic {
        /// First voters of a new cluster with the ids of their metadata directories, which [`crate::format`] writes to
        /// an empty directory (`--initial-controllers`). Empty for a node that joins a cluster.
        initial_voters: BTreeMap<NodeId, DirectoryId>,
    },
}

/// Controller with the address of its listener.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Voter {
    /// `node.id` of the controller.
    pub id: NodeId,
    /// Host of its controller listener.
    pub host: String,
    /// Port of its controller listener.
    pub port: u16,
}

/// Function of the driver that loads the key stores and trust stores of listeners, and describes the first failure.
pub type StoreCheck = fn(&Listeners) -> Result<(), String>;

/// Configuration that a cluster passes to one of its nodes.
#[derive(Clone, Debug)]
pub struct NodeConfig {
    /// `node.id`.
    pub node_id: NodeId,
    /// Cluster id as in `meta.properties`.
    pub cluster_id: String,
    /// `process.roles`.
    pub roles: Roles,
    /// Host that other nodes connect to. Clients receive the address that they connected to, unless `advertised` is
    /// set.
    pub host: String,
    /// Host and port for clients that connected to an address other than 127.0.0.1 or ::1.
    pub advertised: Option<(String, u16)>,
    /// Host and port for all clients of the first listener. The nodes still reach each other directly.
    pub proxy: Option<(String, u16)>,
    /// Port of the first broker listener, if the node is a broker.
    pub broker_port: u16,
    /// Position among the brokers, from 0. It is added to an advertised port whose listener has no fixed port.
    pub broker_position: u16,
    /// Ports of the other broker listeners, by name. The default is the port in `listeners`.
    pub listener_ports: BTreeMap<String, u16>,
    /// Port of the controller listener, if the node is a controller.
    pub controller_port: u16,
    /// Controllers of the cluster, including this node if it is one. Their addresses replace those that the metadata
    /// log has at startup, so a dynamic quorum can move to other ports.
    pub voters: Vec<Voter>,
    /// Static or dynamic quorum.
    pub quorum: QuorumMode,
    /// Absolute path of the first directory in `log.dirs`. It contains the metadata log and partitions.
    pub log_dir: PathBuf,
    /// Absolute paths of the other directories in `log.dirs`. They contain only partitions.
    pub more_log_dirs: Vec<PathBuf>,
    /// `broker.rack`.
    pub rack: Option<String>,
    /// Profile for all timeouts that `properties` does not set.
    pub profile: Profile,
    /// True if the controller compares the logs of a partition whose in-sync replicas have all crashed. Kafka does not.
    pub compares_logs: bool,
    /// Kafka properties set by the user. They override the profile and the defaults.
    pub properties: BTreeMap<String, String>,
    /// Initial metadata of a new cluster.
    pub seed: Option<Arc<Seed>>,
    /// Feature levels of a new cluster without a seed, by name. The other features get Kafka's default for the
    /// `metadata.version`.
    pub feature_levels: BTreeMap<String, i16>,
    /// Additional records of a new cluster, such as its first users. They must be the same on all nodes.
    pub first_records: Vec<MetadataRecord>,
    /// Secret with which the nodes of a secured cluster log in to each other.
    pub node_secret: Option<NodeSecret>,
    /// Check of the key stores that a dynamic config names, before it is accepted.
    pub check_stores: Option<StoreCheck>,
    /// Fault rules, shared by all nodes of the cluster.
    pub fault_rules: FaultRules,
    /// Nodes that run and that this node can reach, as far as the cluster knows. With the profile `fast`, their silence
    /// does not count as a failure. [`crate::Event::WorkingNodes`] replaces them.
    pub working_nodes: BTreeSet<NodeId>,
    /// Planted bugs, only for the simulator.
    #[cfg(feature = "mutants")]
    pub mutants: crate::Mutants,
}

impl NodeConfig {
    /// Creates a minimal configuration without ports, quorum, rack and properties.
    pub fn new(node_id: NodeId, cluster_id: String, roles: Roles, log_dir: PathBuf) -> Self {
        Self {
            node_id,
            cluster_id,
            roles,
            host: "127.0.0.1".to_owned(),
            advertised: None,
            proxy: None,
            broker_port: 0,
            broker_position: 0,
            listener_ports: BTreeMap::new(),
            controller_port: 0,
            voters: Vec::new(),
            quorum: QuorumMode::default(),
            log_dir,
            more_log_dirs: Vec::new(),
            rack: None,
            profile: Profile::default(),
            compares_logs: true,
            properties: BTreeMap::new(),
            seed: None,
            feature_levels: BTreeMap::new(),
            first_records: Vec::new(),
            node_secret: None,
            check_stores: None,
            fault_rules: FaultRules::default(),
            working_nodes: BTreeSet::new(),
            #[cfg(feature = "mutants")]
            mutants: crate::Mutants::default(),
        }
    }

    /// Returns the effective static configuration: values from the cluster and the profile, overridden by the user's
    /// properties.
    ///
    /// DescribeConfigs reports these values as `STATIC_BROKER_CONFIG`.
    pub fn effective_properties(&self) -> BTreeMap<String, String> {
        let profile = self.profile.properties();
        let mut properties: BTreeMap<String, String> =
            profile.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect_map();
        properties.extend(self.own_properties().map(|(name, value)| (name.to_owned(), value)));
        properties.extend(self.properties.clone());
        if let Ok(listeners) = self.listeners(&self.properties) {
            let own = self
                .own_listeners(&listeners)
                .map(|own| format!("{}://{}:{}", own.name, self.host, own.port));
            properties.insert("listeners".to_owned(), own.collect::<Vec<_>>().join(","));
            if listeners.is_secured {
                properties.entry(ENFORCE_QUOTAS.to_owned()).or_insert_with(|| "true".to_owned());
            }
        }
        properties
    }

    /// Returns the listeners that these properties define, with the ports of this node.
    pub(crate) fn listeners(
        &self,
        properties: &BTreeMap<String, String>,
    ) -> Result<Listeners, ListenerError> {
        let mut listeners = Listeners::read(properties)?;
        for (index, listener) in listeners.brokers.iter_mut().enumerate() {
            let other = self.listener_ports.get(&listener.name).copied().unwrap_or(listener.port);
            listener.bind(if index == 0 { self.broker_port } else { other }, self.broker_position);
        }
        listeners.controller.bind(self.controller_port, 0);

        if let Some((host, port)) = &self.proxy {
            listeners.brokers[0].advertised_host = Some(host.clone());
            listeners.brokers[0].advertised_port = *port;
            listeners.is_custom = true;
        }
        Ok(listeners)
    }

    /// Returns the name of the controllers' listener.
    pub(crate) fn controller_listener(&self) -> String {
        // A node with an invalid name does not start.
        listeners::controller_name(&self.properties).unwrap_or_default()
    }

    /// Returns the listeners that the roles of this node have.
    pub(crate) fn own_listeners<'a>(
        &self,
        listeners: &'a Listeners,
    ) -> impl Iterator<Item = &'a ListenerConfig> + use<'a> {
        let brokers = if self.roles.is_broker() { &listeners.brokers[..] } else { &[] };
        brokers.iter().chain(self.roles.is_controller().then_some(&listeners.controller))
    }

    /// Returns the properties for the node's identity.
    fn own_properties(&self) -> impl Iterator<Item = (&'static str, String)> + use<> {
        let id = self.node_id.to_string();
        let log_dirs =
            [&self.log_dir].into_iter().chain(&self.more_log_dirs).map(|dir| dir.display().to_string());
        let list = |entry: fn(&Voter) -> String| self.voters.iter().map(entry).collect::<Vec<_>>().join(",");
        let (quorum_key, controllers) = match self.quorum {
            QuorumMode::Static => {
                ("controller.quorum.voters", list(|v| format!("{}@{}:{}", v.id, v.host, v.port)))
            }
            QuorumMode::Dynamic { .. } => {
                ("controller.quorum.bootstrap.servers", list(|v| format!("{}:{}", v.host, v.port)))
            }
        };
        [
            ("node.id", Some(id.clone())),
            ("broker.id", Some(id)),
            ("process.roles", Some(self.roles.as_str().to_owned())),
            ("controller.listener.names", Some("CONTROLLER".to_owned())),
            (quorum_key, Some(controllers)),
            ("log.dirs", Some(log_dirs.collect::<Vec<_>>().join(","))),
            ("broker.rack", self.rack.clone()),
        ]
        .into_iter()
        .filter_map(|(name, value)| Some((name, value?)))
    }
}

/// Checks a broker property. Returns true if it has an effect on this node.
///
/// # Errors
/// `None` if the property is unknown, or a message if the value is invalid.
pub fn check_property(name: &str, value: &str) -> Result<bool, Option<String>> {
    let of_listener = kr_kafka::configs::listener_key(name);
    let key = kr_kafka::configs::broker_key(of_listener.unwrap_or(name)).ok_or(None)?;
    key.check(value).map_err(|bad| {
        let value = bad.value.unwrap_or_default();
        Some(format!("property {name} cannot be {value:?}: {}", bad.reason))
    })?;
    let is_for_logins =
        |key: &str| ["ssl.", "sasl.", "connections.max.reauth."].iter().any(|start| key.starts_with(start));
    Ok(key.has_effect && of_listener.is_none_or(is_for_logins))
}

/// Property with an invalid value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("property {name} has the value {value:?}, which is not {expected}")]
pub struct BadProperty {
    /// Name of the property.
    pub name: String,
    /// Invalid value.
    pub value: String,
    /// Description of valid values.
    pub expected: &'static str,
}

/// Reason why the properties of a node cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SettingsError {
    /// A value has the wrong type.
    #[error(transparent)]
    Value(#[from] BadProperty),
    /// The settings of a listener are invalid.
    #[error(transparent)]
    Listener(#[from] ListenerError),
}

/// Declares [`Settings`] with its documentation, and how it is read.
macro_rules! settings {
    (
        properties { $($name:ident: $type:ty = $read:ident($property:literal, $default:literal),)* }
        others($config:ident, $p:ident) { $($(#[$doc:meta])* $other:ident: $other_type:ty = $value:expr,)* }
    ) => {
        /// Properties that the node itself uses, read once at startup.
        ///
        /// Topic configs can change at runtime, so they are read through `kr_kafka::configs` instead.
        #[derive(Clone, Debug)]
        pub struct Settings {
            $(#[doc = concat!("`", $property, "`")] pub $name: $type,)*
            $($(#[$doc])* pub $other: $other_type,)*
        }

        impl Settings {
            /// Reads the settings of a node. The user's properties have priority, then the profile, then Kafka's
            /// defaults.
            ///
            /// # Errors
            /// Returns the first property with an invalid value.
            pub fn read($config: &NodeConfig) -> Result<Self, SettingsError> {
                let $p = Properties { map: &$config.effective_properties() };
                Ok(Self { $($name: $p.$read($property, $default)?,)* $($other: $value,)* })
            }
        }
    };
}

settings! {
    properties {
        quorum_election_timeout: Duration = ms("controller.quorum.election.timeout.ms", 1000),
        quorum_fetch_timeout: Duration = ms("controller.quorum.fetch.timeout.ms", 2000),
        quorum_election_backoff_max: Duration = ms("controller.quorum.election.backoff.max.ms", 1000),
        quorum_request_timeout: Duration = ms("controller.quorum.request.timeout.ms", 2000),
        quorum_retry_backoff: Duration = ms("controller.quorum.retry.backoff.ms", 20),
        heartbeat_interval: Duration = ms("broker.heartbeat.interval.ms", 2000),
        session_timeout: Duration = ms("broker.session.timeout.ms", 9000),
        replica_lag_max: Duration = ms("replica.lag.time.max.ms", 30_000),
        replica_fetch_wait: Duration = ms("replica.fetch.wait.max.ms", 500),
        replica_fetch_backoff: Duration = ms("replica.fetch.backoff.ms", 1000),
        replica_fetch_bytes: i32 = int("replica.fetch.max.bytes", 1_048_576),
        replica_fetch_response_bytes: i32 = int("replica.fetch.response.max.bytes", 10_485_760),
        high_watermark_checkpoint_interval: Duration =
            ms("replica.high.watermark.checkpoint.interval.ms", 5000),
        recovery_checkpoint_interval: Duration = ms("log.flush.offset.checkpoint.interval.ms", 60_000),
        log_start_checkpoint_interval: Duration = ms("log.flush.start.offset.checkpoint.interval.ms", 60_000),
        retention_check_interval: Duration = ms("log.retention.check.interval.ms", 300_000),
        producer_expiration_check_interval: Duration = ms("producer.id.expiration.check.interval.ms", 600_000),
        fetch_max_bytes: i32 = int("fetch.max.bytes", 57_671_680),
        auto_create_topics: bool = bool("auto.create.topics.enable", true),
        is_zookeeper_compatible: bool = bool("kr.zookeeper.compatible", false),
        num_partitions: i32 = int("num.partitions", 1),
        default_replication_factor: i16 = short("default.replication.factor", 1),
        offsets_topic_partitions: i32 = int("offsets.topic.num.partitions", 50),
        offsets_topic_replication_factor: i16 = short("offsets.topic.replication.factor", 3),
        offsets_topic_segment_bytes: i32 = int("offsets.topic.segment.bytes", 104_857_600),
        transactions_topic_partitions: i32 = int("transaction.state.log.num.partitions", 50),
        transactions_topic_replication_factor: i16 = short("transaction.state.log.replication.factor", 3),
        transactions_topic_min_isr: i32 = int("transaction.state.log.min.isr", 2),
        transactions_topic_segment_bytes: i32 = int("transaction.state.log.segment.bytes", 104_857_600),
        share_state_topic_partitions: i32 = int("share.coordinator.state.topic.num.partitions", 50),
        share_state_topic_replication_factor: i16 =
            short("share.coordinator.state.topic.replication.factor", 3),
        share_state_topic_min_isr: i16 = short("share.coordinator.state.topic.min.isr", 2),
        share_state_topic_segment_bytes: i32 =
            int("share.coordinator.state.topic.segment.bytes", 104_857_600),
        txn_retry_backoff: Duration = ms("add.partitions.to.txn.retry.backoff.ms", 20),
        txn_retry_limit: Duration = ms("add.partitions.to.txn.retry.backoff.max.ms", 100),
        controlled_shutdown: bool = bool("controlled.shutdown.enable", true),
        snapshot_interval: Duration = ms("metadata.log.max.snapshot.interval.ms", 3_600_000),
        metadata_segment_age: Duration = ms("metadata.log.segment.ms", 604_800_000),
        registration_timeout: Duration = ms("initial.broker.registration.timeout.ms", 60_000),
        failed_login_delay: Duration = ms("connection.failed.authentication.delay.ms", 100),
    }
    others(config, p) {
        /// `listeners` with their TLS and SASL settings, which dynamic configs can change
        listeners: Listeners = config.listeners(&config.properties)?,
        /// True if a closed connection is a hint that the node at the other end has failed (profile `fast`).
        hints: bool = config.profile == Profile::Fast,
        /// `kr.quotas.enforce`, which is true by default if the cluster is secured
        enforces_quotas: bool = p.bool(ENFORCE_QUOTAS, false)?,
        /// `quota.window.*`
        quota_window: Window = p.window("quota.window")?,
        /// `controller.quota.window.*`
        mutation_quota_window: Window = p.window("controller.quota.window")?,
        /// `replication.quota.window.*`
        replication_quota_window: Window = p.window("replication.quota.window")?,
        /// `replica.selector.class`: true if consumers are directed to a replica in their rack
        rack_aware_fetch: bool = p.map.get("replica.selector.class").is_some_and(|class| class.trim() == RACK_AWARE),
        /// `max.incremental.fetch.session.cache.slots`
        fetch_sessions: usize = p.int("max.incremental.fetch.session.cache.slots", 1000)?.max(0) as usize,
        /// `transaction.*` and `transactional.id.expiration.ms` of the transaction coordinator
        transactions: TxnConfig = TxnConfig {
            #[cfg(feature = "mutants")]
            mutants: config.mutants.transactions,
            ..p.transactions()?
        },
        /// `share.coordinator.*` of the share coordinator
        share_states: ShareStateConfig = p.share_states()?,
        /// `metadata.max.idle.interval.ms`; `None` for 0, which disables NoOp records
        metadata_max_idle: Option<Duration> =
            Some(p.ms("metadata.max.idle.interval.ms", 500)?).filter(|idle| !idle.is_zero()),
        /// `metadata.log.max.record.bytes.between.snapshots`
        snapshot_bytes: u64 = p.long("metadata.log.max.record.bytes.between.snapshots", 20_971_520)? as u64,
        /// `metadata.log.segment.bytes`
        metadata_segment_bytes: u32 =
            u32::try_from(p.long("metadata.log.segment.bytes", 1_073_741_824)?).unwrap_or(u32::MAX),
        /// `metadata.max.retention.bytes`
        metadata_retention_bytes: u64 = p.limit("metadata.max.retention.bytes", 104_857_600)?,
        /// `metadata.max.retention.ms`
        metadata_retention: Duration = Duration::from_millis(p.limit("metadata.max.retention.ms", 604_800_000)?),
        /// `group.*`, `offset.*` and `offsets.*` of the group coordinator
        groups: GroupConfig = GroupConfig {
            #[cfg(feature = "mutants")]
            mutants: config.mutants.groups,
            ..p.groups()?
        },
    }
}

/// Value of `replica.selector.class` that directs consumers to a replica in their rack.
const RACK_AWARE: &str = "org.apache.kafka.common.replica.RackAwareReplicaSelector";

/// Properties of the profile `fast`.
const FAST: &[(&str, &str)] = &[
    ("controller.quorum.election.timeout.ms", "100"),
    ("controller.quorum.fetch.timeout.ms", "500"),
    ("controller.quorum.election.backoff.max.ms", "100"),
    ("controller.quorum.request.timeout.ms", "1000"),
    ("controller.quorum.retry.backoff.ms", "10"),
    ("broker.heartbeat.interval.ms", "100"),
    ("broker.session.timeout.ms", "1000"),
    ("replica.lag.time.max.ms", "2000"),
    ("replica.fetch.backoff.ms", "20"),
    ("log.cleaner.backoff.ms", "1000"),
    ("group.initial.rebalance.delay.ms", "100"),
    ("add.partitions.to.txn.retry.backoff.ms", "2"),
    ("transaction.abort.timed.out.transaction.cleanup.interval.ms", "500"),
    ("group.consumer.heartbeat.interval.ms", "500"),
    ("group.consumer.min.heartbeat.interval.ms", "500"),
    ("group.consumer.assignment.interval.ms", "0"),
    ("group.share.heartbeat.interval.ms", "500"),
    ("group.share.min.heartbeat.interval.ms", "500"),
    ("group.share.assignment.interval.ms", "0"),
    ("group.streams.heartbeat.interval.ms", "500"),
    ("group.streams.min.heartbeat.interval.ms", "500"),
    ("group.streams.assignment.interval.ms", "0"),
    ("group.streams.initial.rebalance.delay.ms", "100"),
];

struct Properties<'a> {
    map: &'a BTreeMap<String, String>,
}

impl Properties<'_> {
    fn read<T: std::str::FromStr>(
        &self,
        name: &str,
        default: T,
        expected: &'static str,
    ) -> Result<T, BadProperty> {
        let Some(value) = self.map.get(name) else { return Ok(default) };
        value.trim().parse().map_err(|_| BadProperty {
            name: name.to_owned(),
            value: value.clone(),
            expected,
        })
    }

    fn ms(&self, name: &str, default: u64) -> Result<Duration, BadProperty> {
        self.read(name, default, "a number of milliseconds").map(Duration::from_millis)
    }

    fn int(&self, name: &str, default: i32) -> Result<i32, BadProperty> {
        self.read(name, default, "a 32-bit number")
    }

    fn short(&self, name: &str, default: i16) -> Result<i16, BadProperty> {
        self.read(name, default, "a 16-bit number")
    }

    fn long(&self, name: &str, default: i64) -> Result<i64, BadProperty> {
        let value = self.read(name, default, "a number that is not negative")?;
        if value < 0 {
            return Err(BadProperty {
                name: name.to_owned(),
                value: value.to_string(),
                expected: "a number that is not negative",
            });
        }
        Ok(value)
    }

    /// Reads a limit that a negative number turns off.
    fn limit(&self, name: &str, default: i64) -> Result<u64, BadProperty> {
        Ok(u64::try_from(self.read(name, default, "a number")?).unwrap_or(u64::MAX))
    }

    fn transactions(&self) -> Result<TxnConfig, BadProperty> {
        Ok(TxnConfig {
            max_timeout: self.ms("transaction.max.timeout.ms", 900_000)?,
            timeout_check_interval: self
                .ms("transaction.abort.timed.out.transaction.cleanup.interval.ms", 10_000)?,
            id_expiration: self.ms("transactional.id.expiration.ms", 604_800_000)?,
            id_expiration_check_interval: self
                .ms("transaction.remove.expired.transaction.cleanup.interval.ms", 3_600_000)?,
            ..TxnConfig::default()
        })
    }

    fn share_states(&self) -> Result<ShareStateConfig, BadProperty> {
        Ok(ShareStateConfig {
            updates_per_snapshot: self.int("share.coordinator.snapshot.update.records.per.snapshot", 500)?,
            write_timeout: self.ms("share.coordinator.write.timeout.ms", 5000)?,
            cold_snapshot_interval: self
                .ms("share.coordinator.cold.partition.snapshot.interval.ms", 300_000)?,
            prune_interval: self.ms("share.coordinator.state.topic.prune.interval.ms", 300_000)?,
        })
    }

    fn window(&self, prefix: &str) -> Result<Window, BadProperty> {
        Ok(Window {
            samples: self.int(&format!("{prefix}.num"), 11)?.max(1).into(),
            sample_seconds: self.int(&format!("{prefix}.size.seconds"), 1)?.max(1).into(),
        })
    }

    fn bool(&self, name: &str, default: bool) -> Result<bool, BadProperty> {
        let Some(value) = self.map.get(name) else { return Ok(default) };
        value.trim().to_ascii_lowercase().parse().map_err(|_| BadProperty {
            name: name.to_owned(),
            value: value.clone(),
            expected: "true or false",
        })
    }
}
