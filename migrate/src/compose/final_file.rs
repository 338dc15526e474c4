//! Compose file for the time after the migration: the operator's file with the controllers, and without ZooKeeper
//! unless another service needs it.
//!
//! It takes the place of that file, so the project, its volumes, relative paths and `${NAME}` references stay the same.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;

use kr_text::env_file::{Variables, parse_for_compose};
use kr_text::settings_file::Service;
use kr_text::yaml::{self, Layout};
use serde_json::{Value, json};

use super::overrides::append;
use super::{ComposeNode, ComposeProject};
use crate::config::Stage;
use crate::deployment::service::{mounts, names, services, zookeeper_services};
use crate::deployment::zookeeper_users::ZooKeeperUsers;

/// Name of the file in the folder.
pub const FINAL_FILE: &str = "compose.final.yml";

const HEADER: &str = "# Kafka without ZooKeeper. After the migration, copy this file over your Compose file: its directory determines\n\
    # the project, the volumes and the relative paths.\n";
/// Fields whose content is text, even if it looks like a number or a boolean.
const TEXT_FIELDS: [&str; 6] = ["environment", "labels", "args", "options", "driver_opts", "annotations"];
/// Fields for which some releases of Compose accept no string.
const NUMBER_FIELDS: [&str; 12] = [
    "retries",
    "replicas",
    "max_attempts",
    "parallelism",
    "soft",
    "hard",
    "nofile",
    "nproc",
    "memlock",
    "target",
    "priority",
    "scale",
];

impl ComposeProject {
    /// Returns the final file, with the variables of the env files in the folder.
    ///
    /// # Errors
    /// An env file cannot be read.
    pub fn final_file(&self, folder: &Path) -> io::Result<String> {
        let mut document = self.document.written.clone();
        // Extension fields hold anchors, which are expanded by now.
        remove_names(&mut document, |field| field.starts_with("x-"));

        for node in &self.nodes {
            let Some((source, stage)) = node.source.service().zip(node.stage_in(Stage::Finalize)) else {
                continue;
            };
            let variables = parse_for_compose(
                &kr_text::file::read(&folder.join(node.env_file(stage)))?,
                &Variables::new(),
            );

            document["services"][&node.service] = source.written.clone();
            self.add_service(&mut document, node);
            let service = &mut document["services"][&node.service];
            remove_names(service, |field| field == "env_file");
            service["environment"] = variables
                .iter()
                .map(|(name, value)| (name.as_str(), as_written(source, name, value)))
                .collect();
            self.depend_on_controllers(service, node);
        }

        self.remove_zookeeper(&mut document);
        restore_types(&mut document);
        Ok(format!("{HEADER}{}", yaml::to_string(&document, Layout::Editable)))
    }

    /// Makes a broker stop before the controllers, which its controlled shutdown needs.
    fn depend_on_controllers(&self, service: &mut Value, node: &ComposeNode) {
        if node.is_controller {
            return;
        }
        for controller in self.nodes.iter().filter(|other| other.is_new) {
            if service["depends_on"].is_object() {
                service["depends_on"][&controller.service] = json!({"condition": "service_started"});
            } else {
                append(&mut service["depends_on"], json!(controller.service));
            }
        }
    }

    /// Returns the services of ZooKeeper. If the brokers reach them through the host, their image identifies them.
    pub(super) fn zookeepers(&self) -> BTreeSet<&str> {
        let servers = self.nodes.iter().flat_map(|node| zookeeper_services(&node.source));
        let named: BTreeSet<&str> = servers.map(|server| server.name).collect();

        let is_member = |name: &str, service: &Value| {
            let has_image = service["image"]
                .as_str()
                .is_some_and(|image| image.split(':').any(|part| part.ends_with("zookeeper")));
            // Brokers need not list all servers, but the servers list each other.
            let is_peer = named.iter().any(|other| {
                self.document.services[*other]["environment"].to_string().contains(&format!("{name}:"))
            });
            named.contains(name) || has_image && (named.is_empty() || is_peer)
        };
        services(&self.document)
            .filter(|(name, service)| is_member(name, service))
            .map(|(name, _)| name.as_str())
            .collect()
    }

    /// Returns true if a service other than Kafka and its tools may need ZooKeeper.
    pub(crate) fn keeps_zookeeper(&self) -> bool {
        let nodes: Vec<_> = self.nodes.iter().map(|node| &node.source).collect();
        !ZooKeeperUsers::from_nodes(&nodes).others.is_empty()
    }

    /// Removes the services of ZooKeeper, the references to them, and the declarations of volumes that only they use.
    /// If ZooKeeper stays, only the nodes lose their references.
    fn remove_zookeeper(&self, document: &mut Value) {
        let zookeepers = self.zookeepers();
        let is_zookeeper =
            |reference: &str| reference.split(':').next().is_some_and(|name| zookeepers.contains(name));
        let is_kept = self.keeps_zookeeper();
        for (service_name, service) in document["services"].as_object_mut().into_iter().flatten() {
            if is_kept && self.nodes.iter().all(|node| node.service != *service_name) {
                continue;
            }
            for field in ["depends_on", "links", "volumes_from"] {
                let Some(references) = service.get_mut(field) else { continue };
                remove_names(references, is_zookeeper);
                if names(references).is_empty() {
                    remove_names(service, |name| name == field);
                }
            }
        }
        if is_kept {
            return;
        }

        remove_names(&mut document["services"], is_zookeeper);
        if let Some(volumes) = document.get_mut("volumes") {
            remove_names(volumes, |volume| {
                let has_volume =
                    |service: &Value| mounts(service).iter().any(|mount| mount.source == Some(volume));
                let mut users =
                    services(&self.document).filter(|(_, service)| has_volume(service)).peekable();
                users.peek().is_some() && users.all(|(name, _)| is_zookeeper(name))
            });
        }
    }
}

/// Removes keys from a map, or names from a list.
fn remove_names(field: &mut Value, is_removed: impl Fn(&str) -> bool) {
    match field {
        Value::Object(map) => map.retain(|name, _| !is_removed(name)),
        Value::Array(list) => list.retain(|entry| !entry.as_str().is_some_and(&is_removed)),
        _ => {}
    }
}

/// Returns the value of a variable for a Compose file. An unchanged one keeps its references, which may stand for secrets.
fn as_written(service: &Service, name: &str, value: &str) -> Value {
    let environment = &service.written["environment"];
    let listed = names(environment).into_iter().rev().find_map(|entry| match entry.strip_prefix(name)? {
        "" => Some(Value::Null),
        rest => rest.strip_prefix('=').map(Value::from),
    });
    let is_unchanged = service.variables.get(name).is_some_and(|own| own == value);
    environment
        .get(name)
        .cloned()
        .or(listed)
        .filter(|_| is_unchanged)
        .unwrap_or_else(|| value.replace('$', "$$").into())
}

/// Turns the booleans and numbers of a Compose file, which were read as strings, back into their types.
pub(super) fn restore_types(value: &mut Value) {
    if let Some(list) = value.as_array_mut() {
        list.iter_mut().for_each(restore_types);
    }
    for (name, field) in value.as_object_mut().into_iter().flatten() {
        let typed = field.as_str().and_then(|text| text.parse::<Value>().ok());
        match typed {
            Some(flag @ Value::Bool(_)) if name != "command" && name != "entrypoint" && name != "test" => {
                *field = flag
            }
            Some(number @ Value::Number(_)) if NUMBER_FIELDS.contains(&name.as_str()) => *field = number,
            _ if TEXT_FIELDS.contains(&name.as_str()) => {}
            _ => restore_types(field),
        }
    }
}
