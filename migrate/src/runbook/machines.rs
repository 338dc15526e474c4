//! Layout of the machines: the users, paths and services with which the scripts and the example services work.

use super::{Cluster, name, storage_directory};
use crate::config::{File, Stage};

/// Stands for the id of a node in paths and names.
const ID_PLACEHOLDER: &str = "{id}";

/// Layout as the user has given it. Everything else has its usual value.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Machines {
    /// User of the login; by default that of the ssh configuration.
    pub ssh_user: Option<String>,
    /// User that runs Kafka; by default that of each service.
    pub service_user: Option<String>,
    /// Directory whose `bin` has Kafka's programs.
    pub kafka_home: Option<String>,
    /// Path of a broker's settings.
    pub broker_file: Option<String>,
    /// Path of a controller's settings.
    pub controller_file: Option<String>,
    /// Name of a broker's service.
    pub broker_service: Option<String>,
    /// Name of a controller's service.
    pub controller_service: Option<String>,
}

/// Layout with all values.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Layout {
    /// Values as the user has given them.
    pub given: Machines,
    /// Directory whose `bin` has Kafka's programs.
    pub kafka_home: String,
    /// Path of a broker's settings.
    pub broker_file: String,
    /// Path of a controller's settings.
    pub controller_file: String,
    /// Name of a broker's service.
    pub broker_service: String,
    /// Name of a controller's service.
    pub controller_service: String,
    /// True if the nodes are configured by variables, so that the functions for ssh cannot install their settings.
    pub has_containers: bool,
    /// Paths that the controllers use.
    pub controllers: Vec<ControllerPaths>,
}

/// Paths on the machine of a controller.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ControllerPaths {
    /// Name of the node in the scripts.
    pub node: String,
    /// Directory of its metadata log.
    pub storage: String,
    /// Keystores and truststores.
    pub stores: Vec<String>,
}

impl ControllerPaths {
    fn of(file: &File) -> Self {
        let is_store = |key: &str| key.ends_with("keystore.location") || key.ends_with("truststore.location");
        let values =
            file.properties.entries().filter(|(key, _)| is_store(key)).map(|(_, value)| value.trim());
        let mut stores: Vec<String> =
            values.filter(|path| path.starts_with('/')).map(str::to_owned).collect();
        stores.sort();
        stores.dedup();
        Self { node: name(file), storage: storage_directory(file).to_owned(), stores }
    }
}

impl Cluster<'_> {
    pub(super) fn layout(&self) -> Layout {
        let given = &self.access.machines;
        let or = |value: &Option<String>, usual: &str| value.as_deref().unwrap_or(usual).to_owned();
        let (usual_home, usual_service) =
            if self.is_confluent_server() { ("/usr", "confluent-server") } else { ("/opt/kafka", "kafka") };

        let broker_file = or(&given.broker_file, "/etc/kafka/server.properties");
        let (directory, _) = broker_file.rsplit_once('/').unwrap_or_default();
        Layout {
            given: given.clone(),
            kafka_home: or(&given.kafka_home, usual_home).trim_end_matches('/').to_owned(),
            controller_file: or(&given.controller_file, &format!("{directory}/controller.properties")),
            broker_file,
            broker_service: or(&given.broker_service, usual_service),
            controller_service: or(&given.controller_service, "kafka-controller"),
            has_containers: self.of(Stage::Migrate).any(|file| file.properties.variables().is_some()),
            controllers: self.of(Stage::Controllers).map(ControllerPaths::of).collect(),
        }
    }

    /// Describes a file or a service that a controller would share with the broker on its host.
    pub fn shared_by_two_nodes(&self) -> Option<String> {
        let layout = self.layout();
        let patterns = [
            ("file", &layout.broker_file, &layout.controller_file),
            ("service", &layout.broker_service, &layout.controller_service),
        ];
        for controller in self.of(Stage::Controllers) {
            let host = self.host(controller);
            for broker in self.of(Stage::Migrate).filter(|broker| self.host(broker) == host) {
                for (kind, of_broker, of_controller) in patterns {
                    let shared = self.for_node(broker, of_broker);
                    if shared == self.for_node(controller, of_controller) {
                        return Some(format!(
                            "{} and {} would share the {kind} {shared}",
                            name(broker),
                            name(controller)
                        ));
                    }
                }
            }
        }
        None
    }

    /// Returns the path or the name that one node has, like the function `for_node` of the scripts.
    pub(super) fn for_node(&self, file: &File, pattern: &str) -> String {
        if pattern.contains(ID_PLACEHOLDER) {
            return pattern.replace(ID_PLACEHOLDER, &file.id.to_string());
        }
        let suffix = if self.is_colocated(file) { format!("-{}", file.id) } else { String::new() };
        match pattern.strip_suffix(".properties") {
            Some(stem) => format!("{stem}{suffix}.properties"),
            None => format!("{pattern}{suffix}"),
        }
    }
}
