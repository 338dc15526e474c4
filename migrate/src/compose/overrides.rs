//! Override file of each phase, which Compose merges into the operator's file.
//!
//! An override replaces the whole environment of a node by its env file. A merge could not remove a variable, and the
//! checks read the same env file.

use std::path::Path;

use kr_text::yaml::{self, Layout};
use serde_json::{Value, json};

use super::{ComposeNode, ComposeProject};
use crate::config::Stage;
use crate::deployment::service::{Mount, entries, log_directories, mounts, names, zookeeper_services};

/// Fields that a new controller takes from a broker. The others name one container, or suit only a broker.
const INHERITED: [&str; 13] = [
    "image",
    "platform",
    "restart",
    "profiles",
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

/// Returns the path of the override of a phase, relative to the folder.
pub fn override_path(stage: Stage) -> String {
    format!("{}/compose.yml", stage.directory())
}

impl ComposeProject {
    /// Returns the override with all nodes as they run at the end of a phase. `folder` is an absolute path.
    pub fn override_file(&self, stage: Stage, folder: &str) -> String {
        let mut document = json!({});
        for node in &self.nodes {
            let Some(own_stage) = node.stage_in(stage) else { continue };
            self.add_service(&mut document, node);

            let service = &mut document["services"][&node.service];
            service["environment"] = json!({});
            service["env_file"] =
                json!([format!("{folder}/{}", node.env_file(own_stage)).replace('$', "$$")]);
            let links = self.zookeeper_links(node);
            if node.is_new && !links.is_empty() && stage != Stage::Finalize {
                service["links"] = json!(links);
            }
        }

        // A JSON value cannot hold the tags of YAML.
        let text = yaml::to_string(&document, Layout::Editable)
            .replace("\n    environment: ", "\n    environment: !reset ")
            .replace("\n    env_file: ", "\n    env_file: !override ");
        format!("# Override for phase {}. It needs Docker Compose 2.24.4 or newer.\n{text}", stage.phase())
    }

    /// Adds what a node needs besides its environment and its service in the operator's file.
    pub(super) fn add_service(&self, document: &mut Value, node: &ComposeNode) {
        if node.is_new {
            let volume = format!("{}-data", node.name);
            document["services"][&node.service] = self.new_controller(node, &volume);
            if !document["volumes"].is_object() {
                document["volumes"] = json!({});
            }
            document["volumes"][&volume] = json!({});
        }

        let service = &mut document["services"][&node.service];
        if let Some(port) = &node.port {
            append(&mut service["ports"], json!(port));
        }
        let config = Path::new(node.image.config_directory);
        if node.image.keeps_settings() && mounts(service).iter().all(|mount| mount.target != config) {
            // The image fills an empty directory at each start.
            let mount =
                json!({"type": "tmpfs", "target": node.image.config_directory, "tmpfs": {"mode": 0o1777}});
            append(&mut service["volumes"], mount);
        }
    }

    fn new_controller(&self, node: &ComposeNode, volume: &str) -> Value {
        let broker = node.source.service().expect("a node with an image has a service");
        let inherited =
            INHERITED.into_iter().filter_map(|field| Some((field, broker.written.get(field)?.clone())));
        let mut service: Value = inherited.collect();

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
        service["volumes"] = json!([format!("{volume}:{target}")]);
        for (written, resolved) in
            entries(&broker.written["volumes"]).iter().zip(entries(&broker.fields["volumes"]))
        {
            if Mount::parse(resolved).is_some_and(|mount| node.shares(&mount)) {
                append(&mut service["volumes"], written.clone());
            }
        }
        super::final_file::restore_types(&mut service);
        service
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
    fn zookeeper_links<'a>(&self, node: &'a ComposeNode) -> Vec<&'a str> {
        let zookeepers = self.zookeepers();
        let links = node.source.service().into_iter().flat_map(|service| names(&service.fields["links"]));
        links.filter(|link| link.split_once(':').is_some_and(|(name, _)| zookeepers.contains(name))).collect()
    }
}

impl ComposeNode {
    /// Returns the phase whose settings the node has at the end of a phase, or `None` if no override applies to it.
    pub(super) fn stage_in(&self, stage: Stage) -> Option<Stage> {
        match (self.is_controller, stage) {
            (true, Stage::Rollback) | (false, Stage::Controllers) => None,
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
pub(super) fn append(list: &mut Value, entry: Value) {
    *list = entries(list).iter().cloned().chain([entry]).collect();
}
