//! State that a cluster keeps between runs: `cluster.json` in its directory.
//!
//! This file does not show if the cluster is running; only the lock does. The `pid` is for information.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::net::IpAddr;
use std::path::Path;

use kr_maps::CollectMap;
use kr_node::{Listeners, Profile, Roles};
use kr_os::private_file::write_private_unsynced;
use serde::{Deserialize, Serialize};

use crate::spec::Layout;
use crate::spec::declared::Declared;
use crate::spec::listen::{AdvertisedAddress, is_localhost, server};
use crate::spec::secure_mode::{CertificateDefect, SecureMode};
use crate::spec::secure_properties::planned_properties;

/// Name of the file.
pub const FILE_NAME: &str = "cluster.json";

/// Newest format. It is written only for a cluster that a program with format 1 would run wrongly.
const VERSION: u32 = 2;

/// Identity, settings and nodes of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct State {
    /// Name of the cluster when the file was written. [`crate::ClusterDir::state`] replaces it by that of the directory.
    pub name: String,
    /// True if the directory was copied or renamed since the last start.
    #[serde(skip)]
    pub is_relocated: bool,
    /// `cluster.id` of its nodes.
    pub cluster_id: String,
    /// True if the id is that of another cluster, of which this one is a copy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_copy: bool,
    /// True if the data comes from an import or a snapshot, and so can be old. Retention is then paused.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_imported: bool,
    /// True if the data is deleted when the cluster ends.
    pub ephemeral: bool,
    /// Real path of the directory of an ephemeral cluster. A copy in another data directory is not ephemeral.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) ephemeral_dir: Option<String>,
    /// Profile, which selects the timeouts.
    #[serde(with = "profile_text")]
    pub profile: Profile,
    /// Kafka properties of every node, as set by the user.
    pub properties: BTreeMap<String, String>,
    /// Kafka properties of single nodes, by node id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub node_properties: BTreeMap<i32, BTreeMap<String, String>>,
    /// Feature levels that the user chose when the cluster was created, except `kraft.version`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub feature_levels: BTreeMap<String, i16>,
    /// True if the metadata log names the voters. After an upgrade of `kraft.version`, it becomes true with the first
    /// change of a node.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_dynamic_quorum: bool,
    /// Id of the cluster that created the certificate authority, if this one has it from a snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authority_of: Option<String>,
    /// Nodes, ordered by id.
    pub nodes: Vec<NodeState>,
    /// Number of log directories of each broker.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    pub log_dirs: u32,
    /// Id of the process that ran the cluster last.
    pub pid: Option<u32>,
    /// Address on which brokers listen in addition to 127.0.0.1 and ::1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listen: Option<IpAddr>,
    /// Address for clients that do not connect through 127.0.0.1 or ::1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub advertise: Option<AdvertisedAddress>,
    /// Position of each broker, once brokers were added or removed in this run. Advertised ports follow from it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) broker_positions: BTreeMap<i32, u16>,
    /// Mode of `--secure`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secure: Option<SecureMode>,
    /// Deliberate defect of the brokers' certificate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wrong_certificate: Option<CertificateDefect>,
    /// Port of the token endpoint.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token_port: Option<u16>,
    /// Port of the schema registry, if there is one. 0 until a start has chosen it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub registry_port: Option<u16>,
    /// True if the nodes learn ACLs instead of enforcing them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub learns_acls: bool,
    /// Options whose values come from a cluster file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub declared: Option<Declared>,
}

/// Identity and ports of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeState {
    /// `node.id`
    pub id: i32,
    /// `process.roles`
    #[serde(with = "roles_text")]
    pub roles: Roles,
    /// `broker.rack`
    pub rack: Option<String>,
    /// Port of the first broker listener; 0 for a controller.
    pub broker_port: u16,
    /// Ports of the other broker listeners, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub listener_ports: BTreeMap<String, u16>,
    /// Port of the controller listener; 0 for a broker.
    pub controller_port: u16,
}

impl NodeState {
    /// Returns the ports of all listeners of the node.
    pub fn ports(&self) -> impl Iterator<Item = u16> {
        let first = [self.broker_port, self.controller_port].into_iter().filter(|port| *port != 0);
        first.chain(self.listener_ports.values().copied())
    }

    /// Returns the name of the node's directory within the directory of the cluster.
    pub fn dir_name(&self) -> String {
        format!("node-{}", self.id)
    }

    /// Returns the names of the node's log directories within the cluster directory. The first is [`Self::dir_name`].
    pub fn log_dir_names(&self, number: u32) -> Vec<String> {
        let mut names = vec![self.dir_name()];
        if self.roles.is_broker() {
            names.extend((2..=number).map(|number| format!("node-{}-dir-{number}", self.id)));
        }
        names
    }
}

/// Returns true if a name has the form of [`NodeState::log_dir_names`].
pub(crate) fn is_log_dir_name(name: &str) -> bool {
    let numbers = name.strip_prefix("node-");
    numbers.is_some_and(|numbers| numbers.split("-dir-").all(|number| number.parse::<u32>().is_ok()))
}

/// Default number of log directories, for state files without this field.
fn one() -> u32 {
    1
}

fn is_one(number: &u32) -> bool {
    *number == 1
}

/// Reason why a state file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum StateError {
    /// Reading the file failed.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The content is invalid.
    #[error("the file is damaged: {0}")]
    Damaged(#[from] serde_json::Error),
    /// A newer version of this program wrote the file.
    #[error("a newer version of kr wrote it (format {0}; this version supports {VERSION})")]
    Newer(u32),
}

impl State {
    /// Creates a state without nodes.
    pub fn new(name: String, cluster_id: String, profile: Profile, ephemeral: bool) -> Self {
        Self {
            name,
            is_relocated: false,
            cluster_id,
            is_copy: false,
            is_imported: false,
            ephemeral,
            ephemeral_dir: None,
            profile,
            properties: BTreeMap::new(),
            node_properties: BTreeMap::new(),
            feature_levels: BTreeMap::new(),
            has_dynamic_quorum: false,
            authority_of: None,
            nodes: Vec::new(),
            log_dirs: 1,
            pid: None,
            listen: None,
            advertise: None,
            broker_positions: BTreeMap::new(),
            secure: None,
            wrong_certificate: None,
            token_port: None,
            registry_port: None,
            learns_acls: false,
            declared: None,
        }
    }

    /// Reads the state file in a cluster's directory. Returns `None` if there is none.
    pub fn read(dir: &Path) -> Result<Option<Self>, StateError> {
        let text = match fs::read(dir.join(FILE_NAME)) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(error.into()),
        };
        #[derive(Deserialize)]
        struct Head {
            version: u32,
        }
        let head: Head = serde_json::from_slice(&text)?;
        if head.version > VERSION {
            return Err(StateError::Newer(head.version));
        }
        Ok(Some(serde_json::from_slice(&text)?))
    }

    /// Replaces the state file in a cluster's directory atomically. It is private, because properties can be secrets.
    pub fn write(&self, dir: &Path) -> io::Result<()> {
        #[derive(Serialize)]
        struct Versioned<'a> {
            version: u32,
            #[serde(flatten)]
            state: &'a State,
        }
        let is_format_1 =
            !self.has_dynamic_quorum && self.node_properties.is_empty() && self.authority_of.is_none();
        let versioned = Versioned { version: if is_format_1 { 1 } else { VERSION }, state: self };
        let mut text = serde_json::to_vec_pretty(&versioned).map_err(io::Error::other)?;
        text.push(b'\n');
        // Not synced, because a sync would take half of the start-up time. If a power failure damages the file, `up`
        // explains the error.
        write_private_unsynced(&dir.join(FILE_NAME), &text)
    }

    /// Returns the state without the deliberate defects and the learning of ACLs, which apply to one run only.
    pub(crate) fn lasting(&self) -> Self {
        Self { wrong_certificate: None, learns_acls: false, ..self.clone() }
    }

    /// Returns the node with this id.
    pub fn node(&self, id: i32) -> Option<&NodeState> {
        self.nodes.iter().find(|node| node.id == id)
    }

    /// Returns the nodes with the role controller. In a dynamic quorum, some may be observers.
    pub fn controllers(&self) -> impl Iterator<Item = &NodeState> {
        self.nodes.iter().filter(|node| node.roles.is_controller())
    }

    /// Returns the nodes with the role broker.
    pub fn brokers(&self) -> impl Iterator<Item = &NodeState> {
        self.nodes.iter().filter(|node| node.roles.is_broker())
    }

    /// Returns separate roles if any node is only a controller.
    pub(crate) fn layout(&self) -> Layout {
        if self.nodes.iter().any(|node| node.roles == Roles::Controller) {
            Layout::Separate
        } else {
            Layout::Combined
        }
    }

    /// Returns the addresses of the brokers for clients on this machine, as in `bootstrap.servers`.
    pub fn bootstrap(&self) -> String {
        let addresses: Vec<_> =
            self.brokers().map(|node| format!("127.0.0.1:{}", node.broker_port)).collect();
        addresses.join(",")
    }

    /// Returns true if all clients are sent to the advertised address, because the brokers listen only on loopback.
    pub(crate) fn is_proxied(&self) -> bool {
        self.advertise.is_some() && self.listen.is_none_or(is_localhost)
    }

    /// Returns host and port that a broker advertises, if the user chose an address.
    pub(crate) fn advertised(&self, node: i32) -> Option<(String, u16)> {
        let advertise = self.advertise.as_ref()?;
        let bound = self.brokers().find(|broker| broker.id == node)?.broker_port;
        let port = advertise.port.map_or(bound, |first| first.saturating_add(self.broker_position(node)));
        Some((advertise.host.clone(), port))
    }

    /// Returns the position of a broker among all brokers, from 0. It does not change while the cluster runs.
    pub fn broker_position(&self, node: i32) -> u16 {
        let by_id = || self.brokers().take_while(|broker| broker.id != node).count() as u16;
        self.broker_positions.get(&node).copied().unwrap_or_else(by_id)
    }

    /// Returns the state with one more node. A broker gets the first position that no other broker has.
    pub(crate) fn with_node(&self, node: NodeState) -> Self {
        let mut state = self.with_fixed_positions();
        let is_free = |position: &u16| state.broker_positions.values().all(|used| used != position);
        if node.roles.is_broker()
            && let Some(position) = (0..u16::MAX).find(is_free)
        {
            state.broker_positions.insert(node.id, position);
        }

        state.nodes.push(node);
        state.nodes.sort_by_key(|node| node.id);
        state
    }

    /// Returns the state without a node and its properties.
    pub(crate) fn without_node(&self, id: i32) -> Self {
        let mut state = self.with_fixed_positions();
        state.nodes.retain(|node| node.id != id);
        state.node_properties.remove(&id);
        state.broker_positions.remove(&id);
        state
    }

    fn with_fixed_positions(&self) -> Self {
        let positions = self.brokers().map(|broker| (broker.id, self.broker_position(broker.id)));
        Self { broker_positions: positions.collect_map(), ..self.clone() }
    }

    /// Returns the addresses of the brokers for clients on other machines, or those of a proxy, as in `bootstrap.servers`.
    /// `None` if there are none, or if they depend on the client: a broker that listens on all addresses advertises the one
    /// that the client connected to.
    pub fn advertised_servers(&self) -> Option<String> {
        let listen = self.listen.filter(|address| !is_localhost(*address) && !address.is_unspecified());
        let address = |broker: &NodeState| match self.advertised(broker.id) {
            Some((host, port)) => Some(server(&host, port)),
            None => Some(server(&listen?.to_string(), broker.broker_port)),
        };
        let addresses: Option<Vec<_>> = self.brokers().map(address).collect();
        addresses.map(|addresses| addresses.join(","))
    }

    /// Returns the URL of the token endpoint, if there is one.
    pub(crate) fn token_url(&self) -> Option<String> {
        self.token_port.map(|port| format!("http://127.0.0.1:{port}/token"))
    }

    /// Returns the URL of the schema registry for clients on this machine, if there is one.
    pub fn registry_url(&self) -> Option<String> {
        self.registry_url_at("127.0.0.1")
    }

    /// Returns the URL of the schema registry on the host of [`State::advertised_servers`].
    pub(crate) fn advertised_registry_url(&self) -> Option<String> {
        let listen = self.listen.filter(|address| !is_localhost(*address))?;
        match &self.advertise {
            Some(advertise) => self.registry_url_at(&advertise.host),
            None if listen.is_unspecified() => None,
            None => self.registry_url_at(&listen.to_string()),
        }
    }

    fn registry_url_at(&self, host: &str) -> Option<String> {
        let address = server(host, self.registry_port.filter(|port| *port != 0)?);
        let listeners = Listeners::read(&planned_properties(self.secure, &self.properties));
        let has_tls = listeners.is_ok_and(|listeners| listeners.brokers[0].protocol.is_tls());
        Some(format!("{}://{address}", if has_tls { "https" } else { "http" }))
    }

    /// Returns all ports that are reserved for this cluster.
    pub fn ports(&self) -> impl Iterator<Item = u16> {
        self.nodes.iter().flat_map(NodeState::ports).chain(self.token_port).chain(self.registry_port)
    }
}

mod roles_text {
    use kr_node::Roles;
    use serde::{Deserialize, Deserializer, Serializer, de};

    pub(super) fn serialize<S: Serializer>(roles: &Roles, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(roles.as_str())
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Roles, D::Error> {
        let text = String::deserialize(deserializer)?;
        [Roles::Combined, Roles::Broker, Roles::Controller]
            .into_iter()
            .find(|roles| roles.as_str() == text)
            .ok_or_else(|| de::Error::custom(format!("unknown roles {text:?}")))
    }
}

mod profile_text {
    use kr_node::Profile;
    use serde::{Deserialize, Deserializer, Serializer, de};

    pub(super) fn serialize<S: Serializer>(profile: &Profile, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(crate::spec::profile_name(*profile))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Profile, D::Error> {
        match String::deserialize(deserializer)?.as_str() {
            "fast" => Ok(Profile::Fast),
            "real" => Ok(Profile::Real),
            other => Err(de::Error::custom(format!("unknown profile {other:?}"))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state() -> State {
        let mut state = State::new("dev".to_owned(), "id".to_owned(), Profile::Fast, false);
        let node = |id, roles, broker_port, controller_port| NodeState {
            id,
            roles,
            rack: (id == 1).then(|| "a".to_owned()),
            broker_port,
            listener_ports: BTreeMap::new(),
            controller_port,
        };
        state.nodes = vec![
            node(1, Roles::Combined, 9092, 19092),
            node(2, Roles::Broker, 9093, 0),
            node(101, Roles::Controller, 0, 19093),
        ];
        state
    }

    #[test]
    fn state_reads_back() {
        let dir = tempfile::tempdir().expect("a directory");
        assert_eq!(State::read(dir.path()).expect("readable"), None);
        state().write(dir.path()).expect("written");
        assert_eq!(State::read(dir.path()).expect("readable"), Some(state()));
    }

    #[test]
    fn newest_format_is_written_only_if_an_older_program_would_run_the_cluster_wrongly() {
        let dir = tempfile::tempdir().expect("a directory");
        let version = |state: State| {
            state.write(dir.path()).expect("written");
            assert_eq!(State::read(dir.path()).expect("readable"), Some(state));
            let text = fs::read(dir.path().join(FILE_NAME)).expect("readable");
            serde_json::from_slice::<serde_json::Value>(&text).expect("JSON")["version"].clone()
        };
        assert_eq!(version(state()), 1);
        assert_eq!(version(State { has_dynamic_quorum: true, ..state() }), 2);
        let node_properties = [(2, [("num.partitions".to_owned(), "4".to_owned())].into())].into();
        assert_eq!(version(State { node_properties, ..state() }), 2);
    }

    #[test]
    fn brokers_keep_their_advertised_ports_when_others_come_and_go() {
        let (listen, advertise) = (Some([0, 0, 0, 0].into()), "box:500".parse().ok());
        let state = State { listen, advertise, ..state() };
        let added = NodeState { id: 0, ..state.nodes[1].clone() };
        let grown = state.with_node(added.clone());
        assert_eq!(grown.advertised_servers().as_deref(), Some("box:502,box:500,box:501"));
        let replaced = state.without_node(1).with_node(NodeState { id: 7, ..added });
        assert_eq!(replaced.advertised_servers().as_deref(), Some("box:501,box:500"));
    }

    #[test]
    fn state_of_a_newer_version_has_its_own_error() {
        let dir = tempfile::tempdir().expect("a directory");
        fs::write(dir.path().join(FILE_NAME), "{\"version\": 99, \"shape\": \"new\"}").expect("written");
        assert!(matches!(State::read(dir.path()), Err(StateError::Newer(99))));
        fs::write(dir.path().join(FILE_NAME), "{\"version\": 1").expect("written");
        assert!(matches!(State::read(dir.path()), Err(StateError::Damaged(_))));
    }

    #[test]
    fn advertised_servers_use_the_advertised_or_the_only_listen_address() {
        let servers = |listen: &str, advertise: Option<&str>| {
            let listen = Some(listen.parse().expect("an address"));
            let advertise = advertise.map(|text| text.parse().expect("an address"));
            State { listen, advertise, ..state() }.advertised_servers()
        };
        assert_eq!(state().advertised_servers(), None);
        assert_eq!(servers("127.0.0.1", None), None);
        assert_eq!(servers("0.0.0.0", None), None);
        assert_eq!(servers("fd00::2", None).as_deref(), Some("[fd00::2]:9092,[fd00::2]:9093"));
        assert_eq!(servers("0.0.0.0", Some("box")).as_deref(), Some("box:9092,box:9093"));
        assert_eq!(servers("0.0.0.0", Some("box:500")).as_deref(), Some("box:500,box:501"));
    }

    #[test]
    fn bootstrap_contains_only_brokers() {
        assert_eq!(state().bootstrap(), "127.0.0.1:9092,127.0.0.1:9093");
        assert_eq!(state().ports().collect::<Vec<_>>(), [9092, 19092, 9093, 19093]);
    }
}
