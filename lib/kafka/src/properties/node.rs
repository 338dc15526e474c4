//! Properties of a node according to its settings: role, id, listeners and their protocols (Kafka: `KafkaConfig`).

use super::image_logins::BITNAMI_MECHANISMS;
use super::{Properties, has_placeholder, keys};
use crate::image::Vendor;
use crate::listener::{Listener, SecurityProtocol};

/// Setting that maps listener names to protocols.
pub const PROTOCOL_MAP: &str = "listener.security.protocol.map";

/// Returns the prefix of the settings that apply to one listener: `listener.name.internal.`.
pub fn listener_prefix(listener: &str) -> String {
    format!("listener.name.{}.", listener.to_lowercase())
}

/// Returns the key of the JAAS login for a listener and a SASL mechanism.
pub fn login_key(listener: &str, mechanism: &str) -> String {
    format!("{}{}.sasl.jaas.config", listener_prefix(listener), mechanism.to_lowercase())
}

impl Properties {
    /// Returns true for a controller, including a combined controller and broker.
    pub fn is_controller(&self) -> bool {
        self.list("process.roles").contains(&"controller")
    }

    /// Returns true for a broker, in ZooKeeper or KRaft mode.
    pub fn is_broker(&self) -> bool {
        !self.is_controller() || self.list("process.roles").contains(&"broker")
    }

    /// Returns true for a node in KRaft mode.
    pub fn is_kraft(&self) -> bool {
        !self.list("process.roles").is_empty()
    }

    /// Returns the node id. `None` if it is not set or is generated.
    pub fn node_id(&self) -> Option<i32> {
        let id = self.get("node.id").or_else(|| self.get("broker.id")).and_then(|id| id.parse::<i32>().ok());
        id.filter(|id| *id >= 0)
    }

    /// Returns the listeners of `listeners` or `advertised.listeners`, without malformed ones.
    pub fn listeners(&self, key: &str) -> Vec<Listener<'_>> {
        self.list(key).into_iter().filter_map(Listener::parse).collect()
    }

    /// Returns the listeners that the node opens.
    pub fn bound_listeners(&self) -> Vec<Listener<'_>> {
        self.or_default("listeners").unwrap_or_default().split(',').filter_map(Listener::parse).collect()
    }

    /// Returns the listeners that the node advertises.
    pub fn advertised_listeners(&self) -> Vec<Listener<'_>> {
        const KEY: &str = "advertised.listeners";
        if self.get(KEY).is_some() { self.listeners(KEY) } else { self.bound_listeners() }
    }

    /// Returns the value of a key, or its default in Kafka 3.9. Bitnami's image has its own default for SASL mechanisms.
    pub fn or_default(&self, key: &str) -> Option<&str> {
        self.get(key).or_else(|| match (keys::base_name(key), self.vendor()) {
            ("sasl.enabled.mechanisms", Some(Vendor::Bitnami)) => Some(BITNAMI_MECHANISMS),
            (name, _) => keys::find(name)?.default,
        })
    }

    /// Returns the key that sets a setting for a listener: with the listener's prefix if the node has it.
    pub fn listener_key(&self, listener: &str, key: &str) -> String {
        let own = format!("{}{key}", listener_prefix(listener));
        if self.get(&own).is_some() { own } else { key.to_owned() }
    }

    /// Returns the value of a setting for a listener: its own, or else the one for all listeners.
    pub fn listener_setting(&self, listener: &str, key: &str) -> Option<&str> {
        self.get(&self.listener_key(listener, key))
    }

    /// Returns the security protocol of a listener, or `None` if it is not configured.
    pub fn protocol(&self, listener: &str) -> Option<&'static str> {
        let named = |name: &str| SecurityProtocol::named(name).map(SecurityProtocol::name);
        let map = self.list(PROTOCOL_MAP);
        if map.is_empty() {
            return named(listener).or_else(|| self.is_plaintext_by_default(listener).then_some("PLAINTEXT"));
        }
        let mut entries = map.into_iter().filter_map(|entry| entry.split_once(':'));
        named(entries.find(|(name, _)| name.trim().eq_ignore_ascii_case(listener))?.1)
    }

    /// Returns true for a controller listener of a KRaft node without secured listeners: it needs no mapping.
    fn is_plaintext_by_default(&self, listener: &str) -> bool {
        let controller = self.list("controller.listener.names");
        let bound = self.bound_listeners().into_iter().map(|own| own.name);
        let secured = &SecurityProtocol::ALL.map(SecurityProtocol::name)[1..];
        let is_secured = bound.chain(controller.iter().copied()).any(|name| secured.contains(&name));
        self.is_kraft() && controller.contains(&listener) && !is_secured
    }

    /// Returns the SASL mechanism for connections between brokers.
    pub fn inter_broker_mechanism(&self) -> &str {
        self.get("sasl.mechanism.inter.broker.protocol").unwrap_or("GSSAPI")
    }

    /// Returns the name of the listener for connections between brokers.
    pub fn inter_broker_listener(&self) -> &str {
        let named = self.get("inter.broker.listener.name");
        named.or_else(|| self.get("security.inter.broker.protocol")).unwrap_or("PLAINTEXT")
    }

    /// Returns the address for other nodes: the first of the advertised listeners, then of the listeners, that has a
    /// specific, known host.
    pub fn address(&self) -> Option<Listener<'_>> {
        let advertised = self.listeners("advertised.listeners");
        let all = advertised.into_iter().chain(self.listeners("listeners"));
        all.into_iter().find(|listener| listener.is_one_address() && !has_placeholder(listener.host))
    }
}
