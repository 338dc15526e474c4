//! The table that translates the variables of a container into settings, for every image.
//!
//! | image | `log.dirs` is | `__` and `___` | without a variable for listeners |
//! |---|---|---|---|
//! | Confluent, Apache | `KAFKA_LOG_DIRS` | `_` and `-` | the advertised ports |
//! | Bitnami | `KAFKA_CFG_LOG_DIRS`, which a few older names override | dots | port 9092 |
//! | Debezium | fixed; the id, the role and ZooKeeper have variables without a prefix | dots | `PORT`, or 9092 |
//! | wurstmeister | `KAFKA_LOG_DIRS` | dots | the advertised ports |
//!
//! Without a vendor, both prefixes apply, with the other rules of Confluent. The image of `kr dev` reads variables in
//! that way, because it replaces any of these images.

use std::collections::BTreeMap;

use kr_text::env_file::Variables;
use kr_text::properties;

use super::keys;
use crate::image::{Image, Vendor};
use crate::listener::Listener;

const PREFIX: &str = "KAFKA_";
pub(super) const BITNAMI_PREFIX: &str = "KAFKA_CFG_";
pub(super) const LISTENERS: &str = "listeners";
pub(super) const ADVERTISED: &str = "advertised.listeners";
const DEFAULT_PORT: &str = "9092";

/// Starts of the names, after the prefix, of variables for the start script and the JVM.
const OF_LAUNCHER: [&str; 10] = [
    "OPTS",
    "HEAP_OPTS",
    "JMX_",
    "JVM_",
    "GC_LOG_OPTS",
    "LOG4J_",
    "TOOLS_LOG4J_",
    "VERSION",
    "HOME",
    "CREATE_TOPICS",
];

/// Parts of keys that the general rule cannot express, by what it makes of them.
const SPELLINGS: [(&str, &str); 4] = [
    ("listener.name.sasl.ssl.", "listener.name.sasl_ssl."),
    ("listener.name.sasl.plaintext.", "listener.name.sasl_plaintext."),
    ("zookeeper.client.cnxn.socket", "zookeeper.clientCnxnSocket"),
    ("zookeeper.clientcnxnsocket", "zookeeper.clientCnxnSocket"),
];

/// Settings that Bitnami's image also accepts without `CFG_`. It ignores the others.
const BITNAMI_ALIASES: &str = "advertised.listeners auto.create.topics.enable broker.id controller.quorum.voters \
    default.replication.factor delete.topic.enable inter.broker.listener.name listener.security.protocol.map listeners log.dirs \
    log.flush.interval.messages log.flush.interval.ms log.message.format.version log.retention.bytes log.retention.hours \
    log.segment.bytes message.max.bytes node.id num.io.threads num.network.threads num.partitions \
    num.recovery.threads.per.data.dir offsets.topic.replication.factor process.roles socket.receive.buffer.bytes \
    socket.request.max.bytes socket.send.buffer.bytes ssl.endpoint.identification.algorithm transaction.state.log.min.isr \
    transaction.state.log.replication.factor zookeeper.connect zookeeper.connection.timeout.ms";

/// Variables of Bitnami's image whose names differ from their settings.
const BITNAMI_NAMES: [(&str, &str); 4] = [
    ("KAFKA_LOGS_DIRS", "log.dirs"),
    ("KAFKA_MAX_MESSAGE_BYTES", "message.max.bytes"),
    ("KAFKA_SEGMENT_BYTES", "log.segment.bytes"),
    ("KAFKA_ZOOKEEPER_CONNECT_TIMEOUT_MS", "zookeeper.connection.timeout.ms"),
];

/// Starts of the names that only files for Bitnami's image have a reason to set.
const BITNAMI_SIGNS: [&str; 5] =
    [BITNAMI_PREFIX, "ALLOW_PLAINTEXT_LISTENER", "KAFKA_CLIENT_USERS", "KAFKA_ENABLE_KRAFT", "KAFKA_KRAFT_"];

/// Variables from which Debezium's image takes a setting.
const DEBEZIUM_NAMES: [(&str, &str); 4] = [
    ("BROKER_ID", "broker.id"),
    ("NODE_ID", "node.id"),
    ("NODE_ROLE", "process.roles"),
    ("ZOOKEEPER_CONNECT", "zookeeper.connect"),
];

/// Settings whose `KAFKA_*` variables Debezium's image overwrites.
const DEBEZIUM_OVERWRITES: [&str; 4] = ["broker.id", "log.dirs", "node.id", "zookeeper.connect"];

/// Variables from which Debezium's image builds its listeners. They may also start with `KAFKA_`.
const DEBEZIUM_ADDRESSES: [&str; 3] = ["ADVERTISED_HOST_NAME", "ADVERTISED_PORT", "HOST_NAME"];

/// Value of a setting in a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Setting {
    pub(super) value: String,
    /// Variable with the value. `None` if the image derives the value.
    pub(super) variable: Option<String>,
}

/// Settings by key.
pub(super) type Settings = BTreeMap<String, Setting>;

/// Precedence of a variable among those for the same setting. The highest applies.
type Rank = u8;
/// Rank of a variable that looks like a setting, but has no effect in the image.
const IGNORED: Rank = 0;

/// Returns the vendor for whose image the variables were probably written.
pub fn guess_vendor(variables: &Variables) -> Option<Vendor> {
    let has = |start: &str| has_name_with(variables, start);
    if BITNAMI_SIGNS.into_iter().any(has) {
        Some(Vendor::Bitnami)
    } else if (has("ZOOKEEPER_CONNECT") && !has("KAFKA_ZOOKEEPER_CONNECT")) || has("NODE_ROLE") {
        Some(Vendor::Debezium)
    } else if has("KAFKA_ADVERTISED_LISTENERS")
        && !has("KAFKA_LISTENERS")
        && !has("KAFKA_ADVERTISED_HOST_NAME")
    {
        Some(Vendor::Confluent)
    } else {
        None
    }
}

/// Like [`guess_vendor`], but only if settings have a spelling that no other image understands. Files often keep a
/// switch of an earlier image.
pub(super) fn vendor_by_spelling(variables: &Variables) -> Option<Vendor> {
    guess_vendor(variables).filter(|vendor| match vendor {
        Vendor::Bitnami => has_name_with(variables, BITNAMI_PREFIX),
        Vendor::Debezium => !has_general_mode(variables),
        Vendor::Confluent | Vendor::Wurstmeister => false,
    })
}

/// Returns true if the variables select ZooKeeper or KRaft as those for Confluent's image do.
pub(super) fn has_general_mode(variables: &Variables) -> bool {
    ["KAFKA_ZOOKEEPER_CONNECT", "KAFKA_PROCESS_ROLES"].iter().any(|name| variables.contains_key(*name))
}

pub(super) fn has_name_with(variables: &Variables, start: &str) -> bool {
    variables.keys().any(|name| name.starts_with(start))
}

/// Gives the variables of Debezium's image the names that the other images use.
pub fn rename_debezium_variables(variables: &mut Variables) {
    let of_settings = DEBEZIUM_NAMES.map(|(name, key)| (name, format!("{PREFIX}{}", spelled(key))));
    let others = DEBEZIUM_ADDRESSES.into_iter().chain(["CREATE_TOPICS"]);
    for (name, general) in others.map(|name| (name, format!("{PREFIX}{name}"))).chain(of_settings) {
        // A combined node is the default.
        if let Some(value) = variables.remove(name).filter(|value| name != "NODE_ROLE" || value != "combined")
        {
            variables.entry(general).or_insert(value);
        }
    }
}

/// Rules with which an image reads its variables.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Translation {
    pub(super) vendor: Option<Vendor>,
    /// Start of the variables for new settings.
    prefix: &'static str,
}

impl Translation {
    pub(super) fn new(vendor: Option<Vendor>, variables: &Variables) -> Self {
        let prefix = match vendor {
            Some(vendor) => Image::from_vendor(vendor).prefix,
            None if has_name_with(variables, BITNAMI_PREFIX) => BITNAMI_PREFIX,
            None => PREFIX,
        };
        Self { vendor, prefix }
    }

    /// Returns the settings that the image makes of the variables.
    pub(super) fn settings(self, variables: &Variables) -> Settings {
        let mut ranked: Vec<(Rank, String, &String)> = Vec::new();
        for (name, value) in variables {
            let Some((key, rank)) = self.meaning(name) else { continue };
            let is_unset_own_variable = value.is_empty() && !name.starts_with(PREFIX);
            if rank != IGNORED && !is_unset_own_variable {
                ranked.push((rank, key, name));
            }
        }
        // Among variables with the same rank, the first name applies.
        ranked.sort_by_key(|(rank, ..)| std::cmp::Reverse(*rank));

        let mut settings = Settings::new();
        for (_, key, name) in ranked {
            let value = as_read_by_kafka(&variables[name]);
            settings.entry(key).or_insert_with(|| Setting { value, variable: Some(name.clone()) });
        }

        if self.vendor == Some(Vendor::Debezium) {
            complete_for_debezium(&mut settings, variables);
        }
        if let Some(listeners) = self.derived_listeners(&settings, variables) {
            derive(&mut settings, LISTENERS, listeners);
        }
        settings
    }

    /// Returns the key that a variable names, even if the image ignores that variable.
    pub(super) fn key_of(self, name: &str) -> Option<String> {
        self.meaning(name).map(|(key, _)| key)
    }

    /// Returns true if a variable looks like a setting, but has no effect in the image.
    pub(super) fn ignores(self, name: &str) -> bool {
        self.meaning(name).is_some_and(|(_, rank)| rank == IGNORED)
    }

    /// Returns the variable for a new setting.
    pub(super) fn variable_for(self, key: &str) -> String {
        let own = DEBEZIUM_NAMES.iter().find(|(_, own)| *own == key && self.vendor == Some(Vendor::Debezium));
        match own {
            Some((name, _)) => (*name).to_owned(),
            None if self.has_escapes() => {
                format!("{}{}", self.prefix, spelled(&key.replace('_', "__").replace('-', "___")))
            }
            None => format!("{}{}", self.prefix, spelled(&key.replace('-', "_"))),
        }
    }

    /// Returns true if two underscores stand for `_`, and three for `-`.
    pub(super) fn has_escapes(self) -> bool {
        matches!(self.vendor, None | Some(Vendor::Confluent))
    }

    fn meaning(self, name: &str) -> Option<(String, Rank)> {
        let (own_names, own_rank): (&[_], _) = match self.vendor {
            Some(Vendor::Bitnami) => (&BITNAMI_NAMES, 3),
            Some(Vendor::Debezium) => (&DEBEZIUM_NAMES, 1),
            _ => (&[], IGNORED),
        };
        if let Some((_, key)) = own_names.iter().find(|(own, _)| *own == name) {
            return Some(((*key).to_owned(), own_rank));
        }
        if let Some(rest) = name.strip_prefix(BITNAMI_PREFIX) {
            let rank = if matches!(self.vendor, None | Some(Vendor::Bitnami)) { 2 } else { IGNORED };
            return Some((self.dotted(rest), rank));
        }

        let rest = name.strip_prefix(PREFIX)?;
        let key = self.dotted(rest);
        // Bitnami's image has many variables of its own.
        let is_of_bitnami = self.prefix == BITNAMI_PREFIX && !keys::is_known(&key);
        if is_of_bitnami || OF_LAUNCHER.iter().any(|start| rest.starts_with(start)) {
            return None;
        }

        let rank = match self.vendor {
            Some(Vendor::Bitnami) if BITNAMI_ALIASES.split(' ').any(|alias| alias == key) => 4,
            Some(Vendor::Bitnami) => IGNORED,
            Some(Vendor::Debezium) if rest == "PORT" || DEBEZIUM_ADDRESSES.contains(&rest) => return None,
            Some(Vendor::Debezium) if DEBEZIUM_OVERWRITES.contains(&key.as_str()) => IGNORED,
            Some(Vendor::Debezium) => 2,
            _ => 1,
        };
        Some((key, rank))
    }

    /// Converts the name of a variable, without its prefix, to a key.
    fn dotted(self, name: &str) -> String {
        let mut key = name.to_lowercase().replace('_', ".");
        if self.has_escapes() {
            key = key.replace("...", "-").replace("..", "_");
        }
        if matches!(self.vendor, Some(Vendor::Debezium | Vendor::Wurstmeister)) {
            return key;
        }
        SPELLINGS.iter().fold(key, |key, (written, meant)| key.replace(written, meant))
    }

    /// Returns the listeners of a node without a variable for them, unless Kafka's default describes them.
    fn derived_listeners(self, settings: &Settings, variables: &Variables) -> Option<String> {
        let advertised = settings.get(ADVERTISED);
        let port = match self.vendor {
            Some(Vendor::Bitnami) => DEFAULT_PORT,
            Some(Vendor::Debezium) => first_of(variables, &["KAFKA_PORT", "PORT"]).unwrap_or(DEFAULT_PORT),
            Some(Vendor::Wurstmeister) => return None,
            _ => return Some(on_all_addresses(&advertised?.value)),
        };
        (advertised.is_some() || port != DEFAULT_PORT).then(|| format!("PLAINTEXT://0.0.0.0:{port}"))
    }
}

fn spelled(key: &str) -> String {
    key.replace('.', "_").to_uppercase()
}

/// Returns listeners with the ports of the advertised ones.
fn on_all_addresses(advertised: &str) -> String {
    let bound = |text: &str| match Listener::parse(text) {
        Some(listener) => format!("{}://0.0.0.0:{}", listener.name, listener.port),
        None => text.to_owned(),
    };
    let entries = advertised.split(',').map(str::trim).filter(|entry| !entry.is_empty());
    entries.map(bound).collect::<Vec<_>>().join(",")
}

/// Adds the mode, the id, the directory and the advertised listener that Debezium's image chooses.
fn complete_for_debezium(settings: &mut Settings, variables: &Variables) {
    let node_id = settings.remove("node.id");
    let broker_id = settings.remove("broker.id");
    let id = node_id.or(broker_id).unwrap_or_else(|| Setting { value: "1".to_owned(), variable: None });
    let data = first_of(variables, &["KAFKA_DATA"]).unwrap_or("/kafka/data");
    derive(settings, "log.dirs", format!("{data}/{}", id.value));

    // The cluster id selects KRaft mode, in which a node has both roles by default.
    let is_kraft = first_of(variables, &["CLUSTER_ID"]).is_some();
    settings.retain(|_, setting| {
        setting.variable.as_deref() != Some("NODE_ROLE") || (is_kraft && setting.value != "combined")
    });
    if is_kraft {
        derive(settings, "process.roles", "broker,controller".to_owned());
    }
    settings.insert(if is_kraft { "node.id" } else { "broker.id" }.to_owned(), id);

    if let Some(host) = first_of(variables, &["KAFKA_ADVERTISED_HOST_NAME", "ADVERTISED_HOST_NAME"]) {
        let port = first_of(variables, &["KAFKA_ADVERTISED_PORT", "ADVERTISED_PORT"]).unwrap_or(DEFAULT_PORT);
        derive(settings, ADVERTISED, format!("PLAINTEXT://{host}:{port}"));
    }
}

/// Adds a setting that has no variable.
fn derive(settings: &mut Settings, key: &str, value: String) {
    settings.entry(key.to_owned()).or_insert(Setting { value, variable: None });
}

/// Returns the first of these variables that is not empty.
pub(super) fn first_of<'a>(variables: &'a Variables, names: &[&str]) -> Option<&'a str> {
    names.iter().filter_map(|name| variables.get(*name)).map(String::as_str).find(|value| !value.is_empty())
}

/// Images write a variable into the file as it is, so Kafka reads it with the syntax of a properties file: a backslash
/// escapes a character or continues the line, and any other line break ends the value.
fn as_read_by_kafka(variable: &str) -> String {
    let line = format!("key={variable}");
    let entry = properties::lines(&line).next().and_then(|line| line.entry);
    entry.map(|(_, value)| value).unwrap_or_default()
}

/// Inverse of [`as_read_by_kafka`].
pub(super) fn as_variable(value: &str) -> String {
    value.replace('\\', "\\\\").replace('\n', "\\n").replace('\r', "\\r")
}
