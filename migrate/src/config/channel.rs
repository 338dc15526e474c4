//! Settings of the controller listener. Each node gets them from its own inter-broker listener.
//!
//! SCRAM is the exception: its credentials are in the metadata log, which a controller cannot read before it connects
//! (KIP-900). PLAIN is used instead, with the same users and passwords.

use std::collections::BTreeMap;

use kr_client::options::jaas;
use kr_kafka::listener::SecurityProtocol;
use kr_kafka::properties::{PROTOCOL_MAP, Properties, has_placeholder, keys, listener_prefix, login_key};
use kr_maps::CollectMap;

use super::draft::Draft;
use super::effective::is_listener_setting;
use super::jaas_files::write_login;

/// Candidate names for the listener. The first that no broker uses is chosen.
const NAMES: [&str; 2] = ["CONTROLLER", "KRAFT_CONTROLLER"];
const MECHANISM: &str = "sasl.mechanism.controller.protocol";
const PLAIN_MODULE: &str = "org.apache.kafka.common.security.plain.PlainLoginModule";
const SAME_WAY: &str = "nodes authenticate to controllers in the same way as to brokers";
const NO_SCRAM: &str = "SCRAM does not work here: its credentials are in the metadata log";
/// Prefixes of settings that only make sense together: a keystore with its passwords, and a truststore.
const STORES: [&str; 2] = ["ssl.key", "ssl.trust"];

/// Controller listener, which every node must configure.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Channel {
    /// Its name.
    pub(super) name: String,
    protocol: &'static str,
    /// Its SASL mechanism, if it uses SASL.
    mechanism: Option<String>,
}

impl Channel {
    /// Derives the listener from the inter-broker listener, unless a node already has it.
    pub(super) fn of(brokers: &[&Properties], controllers: &[&Properties]) -> Self {
        let broker = brokers[0];
        let all = || brokers.iter().chain(controllers);
        let named = all().find_map(|node| node.list("controller.listener.names").first().copied());
        let is_free = |name: &&str| {
            brokers.iter().flat_map(|node| node.bound_listeners()).all(|own| !own.is_named(name))
        };
        let name = named.or_else(|| NAMES.into_iter().find(is_free)).unwrap_or(NAMES[0]).to_owned();
        let mapped = all().find_map(|node| node.protocol(&name));
        let protocol =
            mapped.or_else(|| broker.protocol(broker.inter_broker_listener())).unwrap_or("PLAINTEXT");
        let derived = match broker.inter_broker_mechanism() {
            scram if scram.starts_with("SCRAM-") => "PLAIN",
            other => other,
        };
        let mechanism = all().find_map(|node| node.get(MECHANISM)).unwrap_or(derived);
        Self { name, protocol, mechanism: protocol.starts_with("SASL_").then(|| mechanism.to_owned()) }
    }

    /// Adds the listener to a node. A controller accepts the logins of `peers`. Settings that the node has stay.
    pub(super) fn add_to(&self, draft: &mut Draft, peers: &[&Properties]) {
        draft.set("controller.listener.names", &self.name, "listener for connections to controllers");
        let why = "the controller listener needs a security protocol, even for outgoing connections";
        map_protocol(draft, &self.name, self.protocol, why);

        let node = draft.properties.clone();
        let inter_broker_prefix = listener_prefix(node.inter_broker_listener());
        let controller_prefix = listener_prefix(&self.name);

        // Copy the TLS and SASL settings of the inter-broker listener, except for stores that the new listener has.
        let mut settings = with_prefix(&node, &inter_broker_prefix);
        settings.retain(|name, _| self.needs_copy_of(name) && !has_store(&node, &controller_prefix, name));
        settings
            .iter()
            .for_each(|(name, value)| draft.add(&format!("{controller_prefix}{name}"), value, SAME_WAY));

        if let Some(mechanism) = &self.mechanism {
            self.add_login(draft, &node, mechanism, peers);
        }
    }

    /// Returns true if the listener needs a setting of the inter-broker listener, named without its prefix.
    fn needs_copy_of(&self, name: &str) -> bool {
        match (name, &self.mechanism) {
            ("sasl.enabled.mechanisms", _) => false,
            ("principal.builder.class", _) => true,
            _ if name.starts_with("ssl.") => self.protocol.ends_with("SSL"),
            (_, Some(mechanism)) => {
                name.starts_with("sasl.") || name.starts_with(&format!("{}.", mechanism.to_lowercase()))
            }
            (_, None) => false,
        }
    }

    /// Enables the SASL mechanism, and adds a login or asks the operator for one. `node` has the settings before those of
    /// the inter-broker listener were copied.
    fn add_login(&self, draft: &mut Draft, node: &Properties, mechanism: &str, peers: &[&Properties]) {
        let replaces_scram = mechanism == "PLAIN" && node.inter_broker_mechanism().starts_with("SCRAM-");
        let why = if replaces_scram { NO_SCRAM } else { SAME_WAY };
        draft.add(MECHANISM, mechanism, why);
        draft.add(&format!("{}sasl.enabled.mechanisms", listener_prefix(&self.name)), mechanism, why);

        let key = login_key(&self.name, mechanism);
        let has_own_login = node.get(&key).is_some();
        if has_own_login {
            return;
        }

        let has_copied_login = draft.get(&key).is_some();
        let has_image_login = draft.properties.image_login(&self.name, mechanism).is_some();
        if replaces_scram && let Some(login) = Login::of(node) {
            login.write_plain(draft, &key, peers);
        } else if (replaces_scram || !has_copied_login) && !has_image_login {
            draft.require(
                None,
                format!("{key}, unless the node's JAAS file has a {mechanism} entry in KafkaServer"),
            );
        }
    }
}

/// Adds a listener to `listener.security.protocol.map`, unless it is there.
pub(super) fn map_protocol(draft: &mut Draft, listener: &str, protocol: &str, why: &'static str) {
    let written = draft.get(PROTOCOL_MAP).filter(|map| !map.is_empty());
    if written.is_none() || draft.properties.protocol(listener).is_none() {
        let defaults = SecurityProtocol::ALL
            .map(SecurityProtocol::name)
            .into_iter()
            .filter(|name| *name != listener)
            .map(|name| format!("{name}:{name}"));
        let before = written.map_or_else(|| defaults.collect::<Vec<_>>().join(","), str::to_owned);
        draft.set(PROTOCOL_MAP, &format!("{before},{listener}:{protocol}"), why);
    }
}

/// Gives a controller with a file of its own the settings to connect to brokers. Its own keystore and truststore take
/// precedence over those of the broker.
pub(super) fn add_inter_broker_settings(draft: &mut Draft, broker: &Properties, controller_listener: &str) {
    const WHY: &str = "controllers connect to brokers in ZooKeeper mode with this listener";
    let listener = broker.inter_broker_listener();
    let Some(protocol) = broker.protocol(listener) else { return };
    if draft.properties.protocol(listener).is_none() {
        // Writing the map ends the default protocol of the controller listener, so it is read first and written too.
        let controller_protocol = draft.properties.protocol(controller_listener);
        map_protocol(draft, listener, protocol, WHY);
        if let Some(controller_protocol) = controller_protocol {
            map_protocol(draft, controller_listener, controller_protocol, WHY);
        }
    }

    let prefix = listener_prefix(listener);
    let mechanism_prefix = format!("{}.", broker.inter_broker_mechanism().to_lowercase());
    let fits_protocol = |name: &str| {
        if name.starts_with("ssl.") {
            protocol.ends_with("SSL")
        } else {
            protocol.starts_with("SASL_")
                && (name.starts_with("sasl.") || name.starts_with(&mechanism_prefix))
        }
    };

    // The stores and the login of the controller listener.
    let node = draft.properties.clone();
    let mut of_controller = with_prefix(&node, &listener_prefix(controller_listener));
    of_controller.retain(|name, _| {
        STORES.iter().any(|store| name.starts_with(store)) || name.starts_with(&mechanism_prefix)
    });

    // The first source of a setting wins, and a store is never mixed from two sources.
    for mut settings in [of_controller, security_settings(broker, &prefix)] {
        let current = &draft.properties;
        let is_set = |name: &str| {
            has_store(current, "", name) || has_store(current, &prefix, name) || current.get(name).is_some()
        };
        // The listener gets its enabled mechanisms even if the node has general ones.
        settings
            .retain(|name, _| fits_protocol(name) && (!is_set(name) || *name == "sasl.enabled.mechanisms"));
        settings.iter().for_each(|(name, value)| draft.add(&format!("{prefix}{name}"), value, WHY));
    }
}

/// Returns the general security settings of a broker, overridden by those of the listener with this prefix.
fn security_settings<'a>(broker: &'a Properties, prefix: &str) -> BTreeMap<&'a str, &'a str> {
    let mut settings = with_prefix(broker, "");
    settings.retain(|name, _| {
        let is_sasl_setting = name.starts_with("sasl.") && keys::find(name).is_some();
        let selects_mechanism = name.starts_with("sasl.mechanism.");
        (is_listener_setting(name) || is_sasl_setting) && !selects_mechanism
    });
    settings.extend(with_prefix(broker, prefix));
    settings
}

/// Returns the written settings with a prefix, by the rest of their keys.
fn with_prefix<'a>(node: &'a Properties, prefix: &str) -> BTreeMap<&'a str, &'a str> {
    node.entries().filter_map(|(key, value)| Some((key.strip_prefix(prefix)?, value.trim()))).collect_map()
}

/// Returns true if a setting belongs to a store, and the node has that store under the prefix.
fn has_store(node: &Properties, prefix: &str, name: &str) -> bool {
    let store = STORES.into_iter().find(|store| name.starts_with(store));
    let sources = ["store.location", "store.key", "store.certificates"];
    store.is_some_and(|store| {
        sources.iter().any(|source| node.get(&format!("{prefix}{store}{source}")).is_some())
    })
}

/// User and password of a node on the inter-broker listener.
struct Login {
    /// User and password with their placeholders.
    written: (String, String),
    resolved: (String, String),
}

impl Login {
    fn of(node: &Properties) -> Option<Self> {
        let key = login_key(node.inter_broker_listener(), node.inter_broker_mechanism());
        let parse = |text: &str| {
            let entry = jaas::parse(text).ok()?;
            Some((entry.option("username")?.to_owned(), entry.option("password")?.to_owned()))
        };
        let resolved = parse(node.get(&key)?)?;
        Some(Self {
            written: node.written(&key).and_then(parse).unwrap_or_else(|| resolved.clone()),
            resolved,
        })
    }

    /// Sets a PLAIN login that uses this user, and accepts it and those of the peers.
    fn write_plain(&self, draft: &mut Draft, key: &str, peers: &[&Properties]) {
        let (user, password) = self.written.clone();
        let mut accepted = BTreeMap::from([(user.clone(), password.clone())]);
        let others =
            peers.iter().filter_map(|peer| Self::of(peer)).filter(|peer| peer.resolved.0 != self.resolved.0);
        for peer in others {
            // The files behind the placeholders of a peer are on the peer's machine.
            let other_password = if peer.written.1 == password { peer.written.1 } else { peer.resolved.1 };
            if has_placeholder(&other_password) {
                draft.require(
                    Some(key),
                    format!(
                        "the password of {} in {key}, unless its placeholder works here",
                        peer.resolved.0
                    ),
                );
            }
            accepted.insert(peer.resolved.0, other_password);
        }
        let own = [("username".to_owned(), user), ("password".to_owned(), password)];
        let accepted = accepted.into_iter().map(|(user, password)| (format!("user_{user}"), password));
        let options: Vec<(String, String)> = own.into_iter().chain(accepted).collect();
        draft.set(key, &write_login(PLAIN_MODULE, &options), NO_SCRAM);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the settings that a node gets for the listener, without its name and protocol, and what it lacks.
    fn added(text: &str) -> (Vec<String>, Vec<String>) {
        let node = Properties::parse("n", text.as_bytes());
        let mut draft = Draft::of(&node);
        Channel::of(&[&node], &[]).add_to(&mut draft, &[]);
        let changes = draft.changes.into_iter().skip(2);
        (
            changes.map(|change| format!("{}={}", change.key, change.after.unwrap_or_default())).collect(),
            draft.missing.into_iter().map(|setting| setting.description).collect(),
        )
    }

    #[test]
    fn unsecured_listener_needs_only_a_name_and_a_protocol() {
        let text = "listeners=PLAINTEXT://a:1,controller://a:2";
        let channel = Channel::of(&[&Properties::parse("n", text.as_bytes())], &[]);
        assert_eq!((channel.name.as_str(), channel.protocol), ("KRAFT_CONTROLLER", "PLAINTEXT"));
        assert_eq!(added(text), (vec![], vec![]));
    }

    #[test]
    fn inter_broker_listener_settings_are_copied() {
        let text = concat!(
            "inter.broker.listener.name=IN\nlistener.security.protocol.map=IN:SASL_SSL,OUT:SSL\n",
            "sasl.mechanism.inter.broker.protocol=PLAIN\nlistener.name.in.plain.sasl.jaas.config=x\n",
            "listener.name.in.ssl.keystore.location=k\nlistener.name.in.max.connections=5\n",
        );
        let expected = [
            "listener.name.controller.plain.sasl.jaas.config=x",
            "listener.name.controller.ssl.keystore.location=k",
            "sasl.mechanism.controller.protocol=PLAIN",
            "listener.name.controller.sasl.enabled.mechanisms=PLAIN",
        ];
        assert_eq!(added(text).0, expected);
    }

    #[test]
    fn scram_becomes_plain_with_the_same_user() {
        let text = concat!(
            "security.inter.broker.protocol=SASL_PLAINTEXT\n",
            "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512\n",
        );
        assert_eq!(added(text).1.len(), 1, "the login is in a JAAS file");
        let login = concat!(
            "listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config=",
            "x.ScramLoginModule required username='adm' password=\"${f:/s:a;b}\";\n",
        );
        let (settings, missing) = added(&format!("{text}{login}"));
        let options = "username=\"adm\" password=\"${f:/s:a;b}\" user_adm=\"${f:/s:a;b}\";";
        assert!(
            settings.last().is_some_and(|line| line.ends_with(options)) && missing.is_empty(),
            "{settings:?}"
        );
    }
}
