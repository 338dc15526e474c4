//! Settings of a node in a container, whose image turns variables into a `server.properties`.
//!
//! [`super::image_variables`] has the rules of the images. This file keeps the variables with the settings, and writes
//! changed settings back as variables.

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_text::env_file::{self, Variables};
use kr_text::settings_file::Service;

use super::Properties;
use super::image_variables::{
    ADVERTISED, BITNAMI_PREFIX, LISTENERS, Settings, Translation, as_variable, has_general_mode,
    has_name_with, vendor_by_spelling,
};
use crate::image::{Image, Vendor, split_reference};

/// Start of the comment that names the image of an env file whose variables do not show it.
const IMAGE_COMMENT: &str = "# image: ";
/// Variables with the port for JMX.
const JMX_PORTS: [&str; 3] = ["JMX_PORT", "JMXPORT", "KAFKA_JMX_PORT"];
/// Variables with options of the JVM.
const JVM_OPTIONS: [&str; 4] = ["EXTRA_ARGS", "JAVA_TOOL_OPTIONS", "KAFKA_JMX_OPTS", "KAFKA_OPTS"];

/// Endings of the variables in which a client finds the brokers.
const BROKER_LISTS: [&str; 4] = ["BROKERCONNECT", "BOOTSTRAP_SERVERS", "BOOTSTRAPSERVERS", "KAFKA_BROKERS"];

/// Origin of the settings of a node in a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Container {
    variables: Variables,
    translation: Translation,
    /// Settings before any change.
    original: Settings,
    may_quote: bool,
    service: Option<Arc<Service>>,
}

/// Returns true if a text has more `KAFKA_*` variables than settings of a properties file.
pub(super) fn is_env_file(text: &str) -> bool {
    let count =
        |is_wanted: fn(&str) -> bool| env_file::assignments(text).filter(|(name, _)| is_wanted(name)).count();
    let is_variable = |name: &str| name.starts_with("KAFKA_") || name == "ZOOKEEPER_CONNECT";
    count(is_variable) > count(|name| name.contains('.') && !name.starts_with("KAFKA_"))
}

/// Returns the vendor of an env file that names no image. Such a file is written back, so it needs more evidence than
/// the environment: a stray variable of Bitnami must not change the meaning of the others.
fn vendor_of_env_file(variables: &Variables) -> Option<Vendor> {
    vendor_by_spelling(variables).filter(|_| !has_general_mode(variables))
}

impl Container {
    /// Converts a service of a Compose file to settings. Returns `None` unless it is a broker or a controller.
    pub(super) fn read_service(file: &str, service: Service) -> Option<Properties> {
        let reference = service.image.as_deref().unwrap_or_default();
        let vendor = match (Image::named(reference), split_reference(reference)) {
            (Some(image), _) => Some(image.vendor),
            (None, Some(("apache", ..))) => None,
            (None, _) => vendor_of_env_file(&service.variables),
        };
        let mut node =
            Self::settings(format!("{file}#{}", service.name), service.variables.clone(), vendor, true);

        // Services that only run Kafka's tools set the variable to `ignored`, or have such a command in Debezium's image.
        let has_mode = ["zookeeper.connect", "process.roles"]
            .iter()
            .any(|key| node.get(key).is_some_and(|value| value != "ignored"));
        // UIs such as Kafdrop name ZooKeeper as Debezium's image does, but they also name the brokers.
        let is_ui = Image::named(reference).is_none()
            && service.variables.keys().any(|name| BROKER_LISTS.iter().any(|ending| name.ends_with(ending)));
        let is_tool = vendor == Some(Vendor::Debezium)
            && (is_ui || service.fields["command"].to_string().contains("-topic"));
        node.container.as_mut()?.service = Some(Arc::new(service));
        (has_mode && !is_tool).then_some(node)
    }

    /// Converts an env file to settings.
    pub(super) fn read_env_file(name: String, text: &str) -> Properties {
        let variables = env_file::parse(text);
        let named = text.lines().find_map(|line| Image::named(line.strip_prefix(IMAGE_COMMENT)?.trim()));
        let vendor = named.map(|image| image.vendor).or_else(|| vendor_of_env_file(&variables));
        Self::settings(name, variables, vendor, env_file::has_quotes(text))
    }

    /// Converts variables to settings.
    pub(super) fn settings(
        name: String,
        variables: Variables,
        vendor: Option<Vendor>,
        may_quote: bool,
    ) -> Properties {
        let translation = Translation::new(vendor, &variables);
        let original = translation.settings(&variables);

        let mut properties = Properties::parse(name, b"");
        let has_variable = |key| original.get(key).is_some_and(|setting| setting.variable.is_some());
        let follows_advertised = has_variable(ADVERTISED) && !has_variable(LISTENERS);
        for (key, setting) in &original {
            properties.set(
                key,
                &setting.value,
                (key == LISTENERS && follows_advertised).then_some(ADVERTISED),
            );
        }

        properties.container = Some(Self { variables, translation, original, may_quote, service: None });
        properties
    }

    fn name_of(&self, key: &str) -> String {
        let used = self.original.get(key).and_then(|setting| setting.variable.clone());
        used.unwrap_or_else(|| self.translation.variable_for(key))
    }

    /// Returns the variables with which the image gives a node its settings. Those of unchanged settings stay as they are.
    fn variables_for(&self, node: &Properties) -> Variables {
        let is_changed =
            |key: &str| node.untrimmed(key) != self.original.get(key).map(|setting| setting.value.as_str());
        let assignment = |(key, value): (&str, &str)| (self.name_of(key), as_variable(value));

        // A setting can have several variables, of which one overrides the others.
        let mut variables = self.variables.clone();
        variables.retain(|name, _| !self.translation.key_of(name).is_some_and(|key| is_changed(&key)));
        let changed = self.original.iter().filter(|(key, _)| is_changed(key));
        for name in changed.filter_map(|(_, setting)| setting.variable.as_ref()) {
            variables.remove(name);
        }
        variables.extend(node.entries().filter(|(key, _)| is_changed(key)).map(assignment));

        // A change must not alter a setting that the image derives from it.
        let result = self.translation.settings(&variables);
        let is_altered =
            |(key, value): &(&str, &str)| result.get(*key).is_none_or(|setting| setting.value != *value);
        variables.extend(node.entries().filter(is_altered).map(assignment));

        if node.is_kraft() {
            // This switch keeps older images of Bitnami in ZooKeeper mode. Newer ones follow the roles.
            variables.remove("KAFKA_ENABLE_KRAFT");
        }
        variables
    }

    /// Returns the comment that names the image, if these variables would otherwise be read with other rules.
    fn image_comment(&self, variables: &Variables) -> Option<String> {
        let vendor = self.translation.vendor?;
        let is_evident = match vendor_of_env_file(variables) {
            Some(found) => found == vendor,
            None => vendor == Vendor::Confluent && !has_name_with(variables, BITNAMI_PREFIX),
        };
        (!is_evident).then(|| format!("{IMAGE_COMMENT}{}\n", Image::from_vendor(vendor).repository()))
    }
}

/// Returns true for an option of the JVM that opens a port for monitoring.
fn opens_monitoring_port(option: &str) -> bool {
    let is_jmx = option.contains("jmxremote.port=") || option.contains("jmxremote.rmi.port=");
    let is_exporter =
        option.starts_with("-javaagent:") && ["jmx", "jolokia"].iter().any(|name| option.contains(name));
    is_jmx || is_exporter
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

    /// Returns the vendor whose rules translate the variables: that of the image, or the one that the variables show.
    pub fn vendor(&self) -> Option<Vendor> {
        self.container.as_ref()?.translation.vendor
    }

    /// Returns true if a node in a container has no variable for a key, so that its image chooses the value.
    pub fn is_left_to_image(&self, key: &str) -> bool {
        self.container.as_ref().is_some_and(|container| match container.original.get(key) {
            Some(setting) => setting.variable.is_none() && self.written(key) == Some(&setting.value),
            None => self.written(key).is_none(),
        })
    }

    /// Returns false if the image of a node has no spelling for a key, such as one with a hyphen.
    pub fn can_set(&self, key: &str) -> bool {
        self.container.as_ref().is_none_or(|container| {
            let translation = container.translation;
            translation.has_escapes()
                || translation.key_of(&translation.variable_for(key)).as_deref() == Some(key)
        })
    }

    /// Returns the service of a Compose file from which the settings come.
    pub fn service(&self) -> Option<&Service> {
        self.container.as_ref()?.service.as_deref()
    }

    /// Returns the name under which the operator sets a key: its variable in a container, or else the key itself.
    pub fn spelling(&self, key: &str) -> String {
        self.container.as_ref().map_or_else(|| key.to_owned(), |container| container.name_of(key))
    }

    /// Sets the variable with the cluster id, if the vendor of the node's image is known.
    pub fn set_cluster_id(&mut self, id: &str) {
        let name = self.vendor().and_then(|vendor| Image::from_vendor(vendor).cluster_id_variable);
        if let Some((name, container)) = name.zip(self.container.as_mut()) {
            container.variables.insert(name.to_owned(), id.to_owned());
        }
    }

    /// Removes the variables and JVM options that open a port for JMX or for an exporter of metrics.
    pub fn remove_monitoring_ports(&mut self) {
        let Some(Container { variables, .. }) = &mut self.container else { return };
        variables.retain(|name, _| !JMX_PORTS.contains(&name.as_str()));
        for (name, options) in variables {
            if JVM_OPTIONS.contains(&name.as_str()) && options.split_whitespace().any(opens_monitoring_port) {
                let kept = options.split_whitespace().filter(|option| !opens_monitoring_port(option));
                *options = kept.collect::<Vec<_>>().join(" ");
            }
        }
    }

    /// Returns the names of the variables that are no setting, or that another variable overrides.
    pub fn unused_variables(&self) -> Vec<&str> {
        let Some(Container { variables, original, .. }) = &self.container else { return Vec::new() };
        let used: BTreeSet<&str> =
            original.values().filter_map(|setting| setting.variable.as_deref()).collect();
        variables.keys().map(String::as_str).filter(|name| !used.contains(name)).collect()
    }

    /// Returns the names of the variables that look like settings, but have no effect in the image.
    pub fn ignored_variables(&self) -> Vec<&str> {
        let Some(Container { variables, translation, .. }) = &self.container else { return Vec::new() };
        variables.keys().map(String::as_str).filter(|name| translation.ignores(name)).collect()
    }

    /// Formats the variables of a node in a container as an env file. Only those of changed settings differ from the
    /// variables that were read.
    pub fn env_file(&self) -> Option<String> {
        let container = self.container.as_ref()?;
        let variables = container.variables_for(self);
        let lines = variables.iter().map(|(name, value)| env_file::line(name, value, container.may_quote));
        Some(container.image_comment(&variables).into_iter().chain(lines).collect())
    }
}
