//! Settings of a node in a container, whose image turns variables into a `server.properties`.
//!
//! The images of Apache and Confluent use `KAFKA_LOG_DIRS` for `log.dirs`, and that of Bitnami `KAFKA_CFG_LOG_DIRS`. Two
//! underscores stand for `_` and three for `-`. Defaults that an image adds are not known here.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_text::env_file::{self, Variables};
use kr_text::properties;
use kr_text::settings_file::Service;

use super::image_variables::in_general_form;
use super::{Properties, keys};
use crate::image::Image;
use crate::listener::Listener;

const PREFIX: &str = "KAFKA_";
const BITNAMI_PREFIX: &str = "KAFKA_CFG_";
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

/// Origin of the settings of a node in a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Container {
    variables: Variables,
    /// Name of the variable of each setting.
    names: BTreeMap<String, String>,
    prefix: &'static str,
    may_quote: bool,
    service: Option<Arc<Service>>,
}

/// Returns true if a service is a broker or a controller. Services that only run Kafka's tools in the same image
/// customarily set the variable to `ignored`.
pub(super) fn is_kafka_node(variables: &Variables) -> bool {
    let names = [PREFIX, BITNAMI_PREFIX]
        .map(|prefix| ["ZOOKEEPER_CONNECT", "PROCESS_ROLES"].map(|name| [prefix, name].concat()));
    names.iter().flatten().any(|name| variables.get(name).is_some_and(|value| value != "ignored"))
}

/// Returns true if a text has more `KAFKA_*` variables than settings of a properties file.
pub(super) fn is_env_file(text: &str) -> bool {
    let count =
        |is_wanted: fn(&str) -> bool| env_file::assignments(text).filter(|(name, _)| is_wanted(name)).count();
    count(|name| name.starts_with("KAFKA_")) > count(|name| name.contains('.') && !name.starts_with("KAFKA_"))
}

pub(super) fn key_of(name: &str) -> String {
    let key = name.to_lowercase().replace('_', ".").replace("...", "-").replace("..", "_");
    SPELLINGS.iter().fold(key, |key, (written, meant)| key.replace(written, meant))
}

/// Images write a variable into the file as it is, so Kafka reads it with the syntax of a properties file: a backslash
/// escapes a character or continues the line, and any other line break ends the value.
fn as_read_by_kafka(variable: &str) -> String {
    let line = format!("key={variable}");
    let entry = properties::lines(&line).next().and_then(|line| line.entry);
    entry.map(|(_, value)| value).unwrap_or_default()
}

/// Inverse of [`as_read_by_kafka`].
fn as_variable(value: &str) -> String {
    value.replace('\\', "\\\\").replace('\n', "\\n").replace('\r', "\\r")
}

impl Container {
    /// Converts a service of a Compose file to settings.
    pub(super) fn of_service(file: &str, service: Service) -> Properties {
        let mut properties =
            Self::settings(format!("{file}#{}", service.name), in_general_form(&service), true);
        if let Some(container) = &mut properties.container {
            container.prefix = service
                .image
                .as_deref()
                .and_then(Image::named)
                .map_or(container.prefix, |image| image.prefix);
            container.service = Some(Arc::new(service));
        }
        properties
    }

    /// Converts variables to settings.
    pub(super) fn settings(name: String, variables: Variables, may_quote: bool) -> Properties {
        let is_bitnami = variables.keys().any(|name| name.starts_with(BITNAMI_PREFIX));
        let mut names = BTreeMap::new();
        for name in variables.keys() {
            if let Some(rest) = name.strip_prefix(BITNAMI_PREFIX) {
                names.insert(key_of(rest), name.clone());
            } else if let Some(rest) = name.strip_prefix(PREFIX) {
                // Bitnami's image has many variables of its own, and accepts a few settings without CFG_.
                let is_setting = !is_bitnami || keys::is_known(&key_of(rest));
                if is_setting && !OF_LAUNCHER.iter().any(|start| rest.starts_with(start)) {
                    names.entry(key_of(rest)).or_insert_with(|| name.clone());
                }
            }
        }
        let mut properties = Properties::parse(name, b"");
        for (key, name) in &names {
            properties.set(key, &as_read_by_kafka(&variables[name]), None);
        }
        add_listeners(&mut properties);
        let prefix = if is_bitnami { BITNAMI_PREFIX } else { PREFIX };
        properties.container = Some(Self { variables, names, prefix, may_quote, service: None });
        properties
    }

    fn name_of(&self, key: &str) -> String {
        let derived = || key.replace('_', "__").replace('-', "___").replace('.', "_").to_uppercase();
        self.names.get(key).cloned().unwrap_or_else(|| format!("{}{}", self.prefix, derived()))
    }
}

/// Adds the listeners that images derive from the advertised ones: the same ports on all addresses.
fn add_listeners(properties: &mut Properties) {
    const ADVERTISED: &str = "advertised.listeners";
    if properties.get("listeners").is_some() || properties.get(ADVERTISED).is_none() {
        return;
    }
    let bound = |text: &str| match Listener::parse(text) {
        Some(listener) => format!("{}://0.0.0.0:{}", listener.name, listener.port),
        None => text.to_owned(),
    };
    let listeners: Vec<String> = properties.list(ADVERTISED).into_iter().map(bound).collect();
    properties.set("listeners", &listeners.join(","), Some(ADVERTISED));
}

impl Properties {
    /// Returns all variables of a node in a container, or `None` for a properties file.
    pub fn variables(&self) -> Option<&Variables> {
        self.container.as_ref().map(|container| &container.variables)
    }

    /// Returns the image of a service in a Compose file.
    pub fn image(&self) -> Option<&str> {
        self.service()?.image.as_deref()
    }

    /// Returns the conventions of that image, if they are known.
    pub fn known_image(&self) -> Option<&'static Image> {
        Image::named(self.image()?)
    }

    /// Returns the service of a Compose file from which the settings come.
    pub fn service(&self) -> Option<&Service> {
        self.container.as_ref()?.service.as_deref()
    }

    /// Returns the name under which the operator sets a key: its variable in a container, or else the key itself.
    pub fn spelling(&self, key: &str) -> String {
        self.container.as_ref().map_or_else(|| key.to_owned(), |container| container.name_of(key))
    }

    /// Sets the variable with the cluster id, if the node has a known image.
    pub fn set_cluster_id(&mut self, id: &str) {
        let name = self.known_image().and_then(|image| image.cluster_id_variable);
        if let Some((name, container)) = name.zip(self.container.as_mut()) {
            container.variables.insert(name.to_owned(), id.to_owned());
        }
    }

    /// Returns the names of the variables that are no setting, or that another variable overrides.
    pub fn unused_variables(&self) -> Vec<&str> {
        let Some(Container { variables, names, .. }) = &self.container else { return Vec::new() };
        variables
            .keys()
            .filter(|name| !names.values().any(|used| used == *name))
            .map(String::as_str)
            .collect()
    }

    /// Formats the settings of a node in a container as an env file, together with its other variables.
    pub fn env_file(&self) -> Option<String> {
        let container = self.container.as_ref()?;
        let mut variables = container.variables.clone();
        // A setting can also have a variable that another one overrides.
        let is_setting = |name: &str| {
            let rest = name.strip_prefix(BITNAMI_PREFIX).or_else(|| name.strip_prefix(PREFIX));
            rest.is_some_and(|rest| container.names.contains_key(&key_of(rest)))
        };
        variables.retain(|name, _| !is_setting(name));
        if self.is_kraft() {
            // This switch keeps older images of Bitnami in ZooKeeper mode. Newer ones follow the roles.
            variables.remove("KAFKA_ENABLE_KRAFT");
        }
        variables.extend(self.entries().map(|(key, value)| (container.name_of(key), as_variable(value))));

        for (key, name) in self.known_image().into_iter().flat_map(|image| image.own_variables) {
            variables.remove(*name);
            variables.extend(self.written(key).map(|value| ((*name).to_owned(), value.to_owned())));
        }
        Some(variables.iter().map(|(name, value)| env_file::line(name, value, container.may_quote)).collect())
    }
}
