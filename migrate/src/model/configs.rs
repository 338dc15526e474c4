//! Configurations of topics, brokers, users, clients and addresses, as they are stored: names encoded, values text.

use std::collections::BTreeMap;

use super::json::{Json, other};
use super::read::{Read, children};
use crate::tree::Tree;

/// Name of the node with the defaults for all entities of a type.
pub const DEFAULT_ENTITY: &str = "<default>";

/// The keys of an entity and their values.
pub type Config = BTreeMap<String, String>;

/// Everything below `/config` but notifications; keys are names of nodes.
#[derive(Clone, Debug, Default)]
pub struct Configs {
    /// `/config/topics`.
    pub topics: BTreeMap<String, Read<Config>>,
    /// `/config/brokers`.
    pub brokers: BTreeMap<String, Read<Config>>,
    /// `/config/users`: quotas and SCRAM credentials.
    pub users: BTreeMap<String, Read<Config>>,
    /// `/config/clients`: quotas.
    pub clients: BTreeMap<String, Read<Config>>,
    /// `/config/ips`: quotas.
    pub ips: BTreeMap<String, Read<Config>>,
    /// `/config/users/<user>/clients/<client>`: quotas, by user and client.
    pub user_clients: BTreeMap<(String, String), Read<Config>>,
}

impl Configs {
    pub(super) fn read(tree: &Tree) -> Self {
        let entities = |parent: &str| children(tree, parent, |node, _| config(node.data.as_deref()));
        let users = entities("/config/users");
        let mut user_clients = BTreeMap::new();
        for user in users.keys() {
            for (client, config) in entities(&format!("/config/users/{user}/clients")) {
                user_clients.insert((user.clone(), client), config);
            }
        }
        Self {
            topics: entities("/config/topics"),
            brokers: entities("/config/brokers"),
            clients: entities("/config/clients"),
            ips: entities("/config/ips"),
            users,
            user_clients,
        }
    }
}

/// Parses a config. Anything but a JSON object with a "config" object counts as empty.
fn config(data: Option<&[u8]>) -> Result<Config, String> {
    let Json::Value(value) = Json::read(data) else { return Ok(Config::new()) };
    let Some(config) = value.get("config").and_then(|config| config.as_object()) else {
        return Ok(Config::new());
    };
    let text = |(key, value): (&String, &serde_json::Value)| {
        let text = value.as_str().ok_or_else(|| other(key, value, "a string"))?;
        Ok((key.clone(), text.to_owned()))
    };
    config.iter().map(text).collect()
}
