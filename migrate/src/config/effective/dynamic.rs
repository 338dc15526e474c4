//! Dynamic configs of a node as Kafka reads them: decrypted, and without the settings that it ignores.

use kr_client::options::Secret;
use kr_kafka::configs::Update;
use kr_kafka::properties::{Properties, has_placeholder, keys};
use kr_maps::CollectMap;

use crate::model::{Config, DEFAULT_ENTITY, Model};
use crate::password::{decode, is_password};

/// Setting with the secret that encrypts dynamic passwords in ZooKeeper.
pub const ENCODER_SECRET: &str = "password.encoder.secret";
/// Stands for a password that cannot be decrypted. It is unknown, like every value with a placeholder.
pub(super) const ENCRYPTED: &str = "${encrypted}";
/// Settings of a listener that can be cluster defaults, and that take effect at runtime.
pub(super) const LISTENER_LIMITS: [&str; 3] =
    ["max.connections", "max.connection.creation.rate", "num.network.threads"];

/// Dynamic configs that apply to a node.
#[derive(Clone, Default)]
pub struct DynamicConfig {
    /// `/config/brokers/<default>`.
    pub defaults: Config,
    /// `/config/brokers/ID`.
    pub own: Config,
}

impl DynamicConfig {
    /// Reads the dynamic configs of a node. Passwords are decrypted with the first secret that fits.
    pub fn of(model: &Model, id: Option<i32>, secrets: &[Secret]) -> Self {
        let read = |name: &str| -> Config {
            let entries = model.configs.brokers.get(name).into_iter().flatten().flatten();
            let used =
                entries.filter(|(key, value)| ignored_reason(key, value, name == DEFAULT_ENTITY).is_none());
            used.map(|(key, value)| (key.clone(), decrypted(key, value, secrets))).collect_map()
        };
        Self { defaults: read(DEFAULT_ENTITY), own: id.map(|id| read(&id.to_string())).unwrap_or_default() }
    }

    /// Returns the settings that apply: the node's own, and the defaults that they do not override.
    pub fn entries(&self) -> impl Iterator<Item = (&str, &str)> {
        let defaults = self.defaults.iter().filter(|(key, _)| !self.own.contains_key(*key));
        self.own.iter().chain(defaults).map(|(key, value)| (key.as_str(), value.as_str()))
    }

    /// Returns true if a setting is a password that could not be decrypted.
    pub fn is_encrypted(&self, key: &str) -> bool {
        self.own.get(key).is_some_and(|value| value == ENCRYPTED)
    }
}

fn decrypted(key: &str, value: &str, secrets: &[Secret]) -> String {
    if !is_password(key) {
        return value.to_owned();
    }
    secrets.iter().find_map(|secret| decode(value, secret).ok()).unwrap_or_else(|| ENCRYPTED.to_owned())
}

/// Returns the known secrets that may have encrypted dynamic passwords: the specified one, and those of the nodes.
pub fn encoder_secrets(nodes: &[Properties], specified: Option<&Secret>) -> Vec<Secret> {
    let values = nodes
        .iter()
        .flat_map(|node| [ENCODER_SECRET, "password.encoder.old.secret"].map(|key| node.get(key)));
    let known: std::collections::BTreeSet<&str> =
        values.flatten().filter(|value| !has_placeholder(value)).collect();
    specified.cloned().into_iter().chain(known.into_iter().map(Secret::new)).collect()
}

/// Returns the reason why Kafka ignores a dynamic setting in both modes, if it does.
pub fn ignored_reason(key: &str, value: &str, is_default: bool) -> Option<String> {
    let prefixed = keys::split_listener(key).map(|(_, rest)| rest);
    let definition = keys::find(prefixed.unwrap_or(key));
    let update = definition.map(|definition| definition.update);
    let is_per_broker =
        prefixed.map_or(update == Some(Update::PerBroker), |rest| !LISTENER_LIMITS.contains(&rest));
    if prefixed.is_none() && update == Some(Update::ReadOnly) {
        Some(format!("{key} cannot be set dynamically"))
    } else if prefixed.is_none() && is_store_setting(key) {
        Some(format!("{key} needs a listener prefix"))
    } else if is_default && is_per_broker {
        Some(format!("{key} cannot be a cluster default"))
    } else {
        definition?.check(value).err().map(|error| error.to_string())
    }
}

/// Returns true for the settings of keystores and truststores, which a listener reloads at runtime.
pub(super) fn is_store_setting(name: &str) -> bool {
    ["ssl.keystore.", "ssl.truststore.", "ssl.key.password"].iter().any(|prefix| name.starts_with(prefix))
}

/// Returns the id of a broker: from its file, or else from the registration with one of its addresses.
pub fn broker_id(node: &Properties, model: Option<&Model>) -> Option<i32> {
    node.node_id().or_else(|| {
        let own = [node.list("advertised.listeners"), node.list("listeners")].concat();
        let (id, _) = model?.brokers.iter().find(|(_, broker)| {
            broker
                .iter()
                .flat_map(|broker| &broker.endpoints)
                .any(|endpoint| own.contains(&endpoint.as_str()))
        })?;
        id.parse().ok()
    })
}
