//! The `server.properties` of each node for Apache Kafka.
//!
//! Clients keep their ports. The nodes of `kr dev` log in to each other with a secret in memory, so those of a secured
//! cluster get a listener, a user and a password of their own.

use std::path::Path;

use kr_devcluster::NodeState;
use kr_kafka::listener::{Listener, SecurityProtocol};
use kr_kafka::properties::Properties;
use kr_kafka::{configs, jaas};
use kr_node::ListenerConfig;

use super::source::{Settings, Source, add_super_user, jaas_entry, mechanisms, of_listener, prefix};
use crate::detach::machine_configs;
use crate::voters::LOOPBACK;

/// Super user with which the nodes log in to each other.
const NODE_USER: &str = "kafka-node";
const PLAIN_MODULE: &str = "org.apache.kafka.common.security.plain.PlainLoginModule";
const TOKEN_VALIDATOR: &str =
    "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler";
pub(super) const KEY_SET_URL: &str = "sasl.oauthbearer.jwks.endpoint.url";
/// Port between brokers in containers, unless the cluster uses it for something else.
const CONTAINER_PORT: u16 = 29092;

/// Properties that come first in a file.
const FIRST: [&str; 11] = [
    "node.id",
    "process.roles",
    "broker.rack",
    "log.dirs",
    "controller.quorum.voters",
    "controller.quorum.bootstrap.servers",
    "controller.listener.names",
    "listeners",
    "advertised.listeners",
    "listener.security.protocol.map",
    "inter.broker.listener.name",
];

/// Place where the nodes run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Network {
    /// Processes on this machine.
    Loopback,
    /// Containers that are named like the directories of the nodes.
    Containers,
}

/// Listener of one node.
struct Endpoint<'a> {
    name: &'a str,
    /// Port that it binds.
    port: u16,
    /// Host and port that it advertises.
    advertised: String,
}

/// Settings of all nodes of an exported cluster.
pub(super) struct NodeSettings<'a> {
    source: &'a Source<'a>,
    network: Network,
    /// True if the metadata is copied, so that most dynamic configs stay dynamic.
    keeps_metadata: bool,
    /// Name of the listener between brokers, if they do not use that of the clients.
    replication: Option<String>,
    /// Password of [`NODE_USER`], if the nodes must log in.
    password: Option<String>,
}

impl<'a> NodeSettings<'a> {
    pub(super) fn new(source: &'a Source<'a>, network: Network, keeps_metadata: bool) -> Self {
        let listeners = &source.listeners;
        let is_open = listeners.all().all(|listener| listener.protocol == SecurityProtocol::Plaintext);
        let password =
            (source.has_authorizer() || !is_open).then(|| format!("{:032x}", rand::random::<u128>()));
        let is_custom =
            ["listeners", "advertised.listeners"].iter().any(|key| source.settings.contains_key(*key));
        let mut name = "REPLICATION".to_owned();
        while listeners.all().any(|listener| listener.name == name) {
            name.push('2');
        }
        let replication = (password.is_some() || is_custom || network == Network::Containers).then_some(name);
        Self { source, network, keeps_metadata, replication, password }
    }

    /// Returns the properties of a node.
    pub(super) fn of(&self, node: &NodeState, log_dirs: &[String]) -> Settings {
        let source = self.source;
        let mut settings = source.settings.clone();
        settings.extend(source.state.node_properties.get(&node.id).cloned().unwrap_or_default());
        for broker in [String::new(), node.id.to_string()] {
            let is_removed =
                |key: &String| machine_configs(source.image()).any(|(_, removed, _)| removed == key);
            let dynamic = source.dynamic_configs(&broker).into_iter();
            settings.extend(dynamic.filter(|(key, _)| !self.keeps_metadata || is_removed(key)));
        }
        let is_dynamic = source.log.has_dynamic_quorum;
        let controllers = source.state.controllers().map(|controller| {
            let address = format!("{}:{}", self.host(controller), controller.controller_port);
            if is_dynamic { address } else { format!("{}@{address}", controller.id) }
        });
        let quorum =
            if is_dynamic { "controller.quorum.bootstrap.servers" } else { "controller.quorum.voters" };
        settings.extend(node.rack.clone().map(|rack| ("broker.rack".to_owned(), rack)));
        set(&mut settings, "node.id", node.id.to_string());
        set(&mut settings, "process.roles", node.roles.as_str());
        set(&mut settings, "log.dirs", log_dirs.join(","));
        set(&mut settings, quorum, controllers.collect::<Vec<_>>().join(","));
        self.set_listeners(&mut settings, node);
        source.listeners.brokers.iter().for_each(|listener| complete_sasl(&mut settings, listener));
        complete_store_types(&mut settings);
        self.set_node_login(&mut settings);
        settings
    }

    /// Returns the host at which other nodes reach a node.
    fn host(&self, node: &NodeState) -> String {
        match self.network {
            Network::Loopback => LOOPBACK.to_owned(),
            Network::Containers => node.dir_name(),
        }
    }

    /// Returns a port that the cluster does not use, for the listener between brokers.
    fn replication_port(&self, node: &NodeState) -> u16 {
        let state = self.source.state;
        let is_free = |port: &u16| state.ports().all(|used| used != *port);
        let (first, index) = match self.network {
            Network::Containers => (CONTAINER_PORT, 0),
            Network::Loopback => (
                state.nodes.iter().map(|node| node.controller_port).max().unwrap_or(CONTAINER_PORT),
                state.nodes.iter().take_while(|other| other.id != node.id).count(),
            ),
        };
        (first..=u16::MAX).chain(CONTAINER_PORT..first).filter(is_free).nth(index).unwrap_or_default()
    }

    /// Sets the listeners of a node: their bound and advertised addresses, their protocols, and those that nodes use.
    fn set_listeners(&self, settings: &mut Settings, node: &NodeState) {
        let listeners = &self.source.listeners;
        let bound_host = if self.network == Network::Loopback { LOOPBACK } else { "0.0.0.0" };

        let endpoints = self.endpoints(node);
        let bound =
            endpoints.iter().map(|Endpoint { name, port, .. }| format!("{name}://{bound_host}:{port}"));
        set(settings, "listeners", bound.collect::<Vec<_>>().join(","));
        let advertised =
            endpoints.iter().map(|Endpoint { name, advertised, .. }| format!("{name}://{advertised}"));
        set(settings, "advertised.listeners", advertised.collect::<Vec<_>>().join(","));

        let between_nodes = if self.password.is_some() {
            SecurityProtocol::SaslPlaintext
        } else {
            SecurityProtocol::Plaintext
        };
        let protocols = listeners.brokers.iter().map(|listener| (&listener.name, listener.protocol));
        let protocols = protocols.chain(self.inner_listeners().map(|name| (name, between_nodes)));
        let protocols = protocols.map(|(name, protocol)| format!("{name}:{}", protocol.name()));
        set(settings, "listener.security.protocol.map", protocols.collect::<Vec<_>>().join(","));

        set(settings, "controller.listener.names", listeners.controller.name.clone());
        set(
            settings,
            "inter.broker.listener.name",
            self.replication.as_ref().unwrap_or(&listeners.brokers[0].name),
        );
        // Kafka does not accept it together with `inter.broker.listener.name`.
        settings.remove("security.inter.broker.protocol");
    }

    /// Returns the listeners that a node opens: for clients, for other brokers, and as a controller.
    fn endpoints(&self, node: &NodeState) -> Vec<Endpoint<'_>> {
        let listeners = &self.source.listeners;
        let for_nodes =
            |name, port: u16| Endpoint { name, port, advertised: format!("{}:{port}", self.host(node)) };

        let mut endpoints = Vec::new();
        if node.roles.is_broker() {
            for listener in &listeners.brokers {
                let port = node.listener_ports.get(&listener.name).copied().unwrap_or(node.broker_port);
                let public = listener.port_to_advertise(port, self.source.state.broker_position(node.id));
                let host = advertised_host(&self.source.settings, listener);
                endpoints.push(Endpoint {
                    name: &listener.name,
                    port,
                    advertised: format!("{host}:{public}"),
                });
            }
            if let Some(name) = self.replication.as_deref() {
                endpoints.push(for_nodes(name, self.replication_port(node)));
            }
        }
        if node.roles.is_controller() {
            endpoints.push(for_nodes(listeners.controller.name.as_str(), node.controller_port));
        }
        endpoints
    }

    /// Returns the names of the listeners that only nodes use.
    fn inner_listeners(&self) -> impl Iterator<Item = &String> {
        self.replication.iter().chain([&self.source.listeners.controller.name])
    }

    fn set_node_login(&self, settings: &mut Settings) {
        let Some(password) = self.password.as_deref() else { return };
        let own = format!("user_{NODE_USER}");
        let entry = jaas::write(
            PLAIN_MODULE,
            &[("username", NODE_USER), ("password", password), (own.as_str(), password)],
        );
        for prefix in self.inner_listeners().map(|name| prefix(name)) {
            set(settings, &format!("{prefix}sasl.enabled.mechanisms"), "PLAIN");
            set(settings, &format!("{prefix}plain.sasl.jaas.config"), entry.clone());
        }
        set(settings, "sasl.mechanism.controller.protocol", "PLAIN");
        set(settings, "sasl.mechanism.inter.broker.protocol", "PLAIN");
        if self.source.has_authorizer() {
            add_super_user(settings, NODE_USER);
        }
    }
}

fn set(settings: &mut Settings, key: &str, value: impl Into<String>) {
    settings.insert(key.to_owned(), value.into());
}

/// Returns the host that brokers advertise for a listener.
fn advertised_host<'a>(settings: &'a Settings, listener: &ListenerConfig) -> &'a str {
    let configured = ["advertised.listeners", "listeners"].into_iter().find_map(|key| {
        let entries = configs::list(settings.get(key)?).filter_map(Listener::parse);
        entries.into_iter().find(|entry| entry.is_named(&listener.name))
    });
    configured.filter(Listener::is_one_address).map_or(LOOPBACK, |entry| entry.host)
}

/// Adds the SASL settings that Apache Kafka needs and `kr dev` does not.
fn complete_sasl(settings: &mut Settings, listener: &ListenerConfig) {
    for mechanism in mechanisms(settings, listener) {
        let own = format!("{}{}.", prefix(&listener.name), mechanism.to_ascii_lowercase());
        let entry = jaas_entry(settings, listener, &mechanism);
        set(settings, &format!("{own}sasl.jaas.config"), entry);
        let has_keys =
            of_listener(settings, listener, KEY_SET_URL).or(settings.get(&format!("{own}{KEY_SET_URL}")));
        if mechanism == "OAUTHBEARER" && has_keys.is_some() {
            let handler = settings.entry(format!("{own}sasl.server.callback.handler.class"));
            handler.or_insert_with(|| TOKEN_VALIDATOR.to_owned());
        }
    }
}

/// Declares PEM stores as such. `kr dev` detects the format, whereas Apache Kafka assumes JKS.
fn complete_store_types(settings: &mut Settings) {
    for (key, path) in settings.clone() {
        if let Some(store) = key.strip_suffix("store.location")
            && kr_text::file::read(Path::new(&path)).is_ok_and(|text| text.contains("-----BEGIN "))
        {
            set(settings, &format!("{store}store.type"), "PEM");
        }
    }
}

/// Returns the option without which Apache Kafka refuses to read the keys that sign OAuth tokens.
pub(super) fn java_option(settings: &Settings) -> Option<String> {
    let urls: Vec<&str> =
        settings.iter().filter(|(key, _)| key.ends_with(KEY_SET_URL)).map(|(_, url)| &**url).collect();
    (!urls.is_empty()).then(|| format!("-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={}", urls.join(",")))
}

/// Formats properties as a file. It has only ASCII characters, so that its encoding does not matter.
pub(super) fn to_text(settings: &Settings) -> String {
    let mut file = Properties::parse("", b"");
    let first = FIRST.iter().filter_map(|key| settings.get_key_value(*key));
    first.chain(settings).for_each(|(key, value)| file.set(key, value, None));
    let escape = |byte: u8| match char::from(byte) {
        c if c.is_ascii() => c.to_string(),
        c => kr_text::properties::escaped(c),
    };
    file.text().into_iter().map(escape).collect()
}
