//! Services of the new controllers, and the additions to those of the brokers.

use std::path::Path;

use serde_json::{Value, json};

use super::environment::EnvironmentFields;
use super::{ComposeNode, ComposeProject};
use crate::config::Stage;
use crate::deployment::service::{
    Mount, Storage, entries, log_directories, mounts, names, zookeeper_services,
};

/// Fields that a new controller takes from a broker. The others name one container, or suit only a broker.
const INHERITED: [&str; 12] = [
    "image",
    "platform",
    "restart",
    "network_mode",
    "extra_hosts",
    "dns",
    "secrets",
    "configs",
    "ulimits",
    "logging",
    "security_opt",
    "external_links",
];

impl ComposeProject {
    /// Returns the service of a new controller. `items` are added to its lists.
    pub(super) fn new_controller(
        &self,
        node: &ComposeNode,
        variables: EnvironmentFields,
        items: Vec<(&str, Value)>,
    ) -> Value {
        let broker = node.service_in_file();
        let inherited =
            INHERITED.into_iter().filter_map(|field| Some((field, broker.written.get(field)?.clone())));
        let mut service: Value = inherited.collect();
        if let Some(profiles) = self.profiles() {
            service["profiles"] = profiles;
        }

        // Only root and the user of the image can write to a new volume.
        if broker.fields["user"]
            .as_str()
            .is_some_and(|user| matches!(user.split(':').next(), Some("0" | "root")))
        {
            service["user"] = broker.written["user"].clone();
        }
        if let Some(network) = self.network_of(node) {
            service["networks"] = json!([network]);
        }

        let is_in_data_volume = Path::new(&node.directory).starts_with(node.image.data_volume);
        let target = if is_in_data_volume { node.image.data_volume } else { &node.directory };
        service["volumes"] = json!([format!("{}:{target}", node.volume())]);
        for (written, resolved) in
            entries(&broker.written["volumes"]).iter().zip(entries(&broker.fields["volumes"]))
        {
            if Mount::parse(resolved).is_some_and(|mount| node.shares(&mount)) {
                append(&mut service["volumes"], written.clone());
            }
        }

        if !variables.env_file.is_empty() {
            service["env_file"] = variables.env_file.into();
        }
        items.into_iter().for_each(|(field, item)| append(&mut service[field], item));
        service["environment"] = variables.environment.into();
        service
    }

    /// Returns the profiles with which a controller runs whenever a broker does, or `None` if it must always run.
    fn profiles(&self) -> Option<Value> {
        let mut all = Vec::new();
        for node in self.nodes.iter().filter(|node| !node.is_controller) {
            let own = entries(&node.service_in_file().written["profiles"]);
            if own.is_empty() {
                return None;
            }
            all.retain(|profile| !own.contains(profile));
            all.extend_from_slice(own);
        }
        Some(all.into())
    }

    /// Returns the network that a broker shares with ZooKeeper. A controller listens on one address, so it joins only one.
    fn network_of<'a>(&self, node: &'a ComposeNode) -> Option<&'a str> {
        let networks = names(&node.source.service()?.fields["networks"]);
        let servers = zookeeper_services(&node.source);
        let of_zookeeper =
            servers.first().map(|server| names(&self.document.services[server.name]["networks"]));
        let of_zookeeper =
            of_zookeeper.filter(|networks| !networks.is_empty()).unwrap_or_else(|| vec!["default"]);
        networks.iter().find(|network| of_zookeeper.contains(network)).or(networks.first()).copied()
    }

    /// Returns the links with which a broker gives ZooKeeper another name.
    pub(super) fn zookeeper_links<'a>(&self, node: &'a ComposeNode) -> Vec<&'a str> {
        let zookeepers = self.zookeepers();
        let links = node.source.service().into_iter().flat_map(|service| names(&service.fields["links"]));
        links.filter(|link| link.split_once(':').is_some_and(|(name, _)| zookeepers.contains(name))).collect()
    }
}

impl ComposeNode {
    /// Returns the name of the volume of a new controller.
    pub(super) fn volume(&self) -> String {
        format!("{}-data", self.name)
    }

    /// Returns the items that the lists of the node's service need, each with the name of its list.
    pub(super) fn added_items(&self) -> Vec<(&'static str, Value)> {
        let mut items = Vec::from_iter(self.port.as_ref().map(|port| ("ports", json!(port))));

        let config = self.image.config_directory;
        let own_mounts = if self.is_new { Vec::new() } else { mounts(&self.service_in_file().fields) };
        let is_emptied = own_mounts
            .iter()
            .any(|mount| mount.target == Path::new(config) && mount.storage == Storage::Temporary);
        if self.image.keeps_settings() && !is_emptied {
            // The image fills an empty directory at each start.
            items.push(("volumes", json!({"type": "tmpfs", "target": config, "tmpfs": {"mode": 0o1777}})));
        }
        items
    }

    /// Returns the phase whose settings the node has at the end of a phase, or `None` if it is as in the operator's file.
    pub(super) fn stage_in(&self, stage: Stage) -> Option<Stage> {
        match (self.is_controller, stage) {
            (_, Stage::Rollback) | (false, Stage::Controllers) => None,
            (true, Stage::Migrate | Stage::Kraft) => Some(Stage::Controllers),
            (false, Stage::Finalize) => Some(Stage::Kraft),
            _ => Some(stage),
        }
    }

    /// Returns true if a controller gets a mount of its broker, such as one with certificates.
    fn shares(&self, mount: &Mount<'_>) -> bool {
        let mut data = log_directories(&self.source).into_iter().chain([self.directory.clone()]);
        let has_data = data.any(|directory| Path::new(&directory).starts_with(mount.target));
        let is_private =
            mount.target.iter().any(|part| part == "log" || part == "logs" || part == "docker.sock");
        mount.source.is_some() && !has_data && !is_private
    }
}

/// Adds an entry to a list, which may be absent.
fn append(list: &mut Value, entry: Value) {
    *list = entries(list).iter().cloned().chain([entry]).collect();
}
