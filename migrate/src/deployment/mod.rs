//! The way in which nodes run: as service units, as services of a Compose file, or in an unknown way.
//!
//! The unit of a node is on its machine, so the script reads it. A Compose file is an input, so this module reads its
//! services. It starts nothing.

pub(crate) mod images;
pub(crate) mod service;
pub(crate) mod zookeeper_users;

use std::path::Path;

use kr_kafka::finding::{Severity, Symptom};
use kr_kafka::image::Vendor;
use kr_kafka::listener::Listener;
use kr_kafka::properties::Properties;
use schemars::JsonSchema;
use serde::Serialize;

const MERGE_FILES: &str = "merge your files with `docker compose --profile '*' config >merged.yml`, move the originals \
    to a backup directory, rename merged.yml to compose.yml, and give that to --properties";
const USE_FUNCTIONS: &str =
    "give the controllers with --voters, and restart the containers with your own FUNCTIONS";

/// Way in which the nodes run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Deployment {
    /// The nodes have properties files. The script reads their service units before its first change.
    ServiceUnit,
    /// The nodes are services of one Compose file, which was checked.
    Compose,
    /// The script cannot manage the nodes without the operator's functions.
    Unknown,
}

impl Deployment {
    /// Returns the deployment that all nodes share.
    pub fn from_nodes<'a>(nodes: impl IntoIterator<Item = &'a Properties>) -> Self {
        let nodes: Vec<&Properties> = nodes.into_iter().collect();
        let Some(first) = nodes.first() else { return Self::Unknown };
        let file = |node: &'a Properties| node.service().map(|service| &service.document.path);

        let deployment = Self::from_node(first);
        let is_shared =
            nodes.iter().all(|node| Self::from_node(node) == deployment && file(node) == file(first));
        if is_shared { deployment } else { Self::Unknown }
    }

    fn from_node(node: &Properties) -> Self {
        if node.variables().is_none() {
            Self::ServiceUnit
        } else if node.service().is_some() && unmanageable(node).is_none() {
            Self::Compose
        } else {
            Self::Unknown
        }
    }

    /// Returns the clause with which a verdict states if the deployment was checked.
    pub fn coverage(self) -> &'static str {
        match self {
            Self::ServiceUnit => "the deployment was not checked yet: the first step reads the service units",
            Self::Compose => {
                "the deployment was checked in the Compose file, but not its network: the script asks the running \
                containers before its first change"
            }
            Self::Unknown => "the deployment was not checked, and the scripts need your FUNCTIONS",
        }
    }
}

pub(crate) fn has_image_of(node: &Properties, vendor: Vendor) -> bool {
    node.known_image().is_some_and(|image| image.vendor == vendor)
}

/// Returns true if a node has no variable for a setting, and its image supplies this value.
pub(crate) fn is_image_default(node: &Properties, key: &str, value: &str) -> bool {
    let Some(vendor) = node.vendor().filter(|_| node.is_left_to_image(key)) else { return false };
    match (key, value) {
        ("log.dirs", _) => service::log_directories(node) == [value],
        // Debezium's image binds the address of the container.
        ("listeners", _) if vendor == Vendor::Debezium => Listener::parse(value)
            .zip(node.bound_listeners().first())
            .is_some_and(|(running, own)| own.is_named(running.name) && own.port == running.port),
        // The other images start from Kafka's example file, of which Bitnami's removes some lines.
        (
            "offsets.topic.replication.factor"
            | "transaction.state.log.replication.factor"
            | "transaction.state.log.min.isr",
            "1",
        ) => vendor != Vendor::Confluent,
        ("group.initial.rebalance.delay.ms", "0") | ("zookeeper.connection.timeout.ms", "18000") => {
            matches!(vendor, Vendor::Debezium | Vendor::Wurstmeister)
        }
        _ => false,
    }
}

/// Returns a variable to which the settings or the image of a service refer, and which has no value.
pub(crate) fn unset_variable(node: &Properties) -> Option<String> {
    let service = node.service()?;
    let mut values = node.entries().map(|(_, value)| value).chain(service.image.as_deref());
    values.find_map(|value| service.document.unset_variable_in(value)).map(str::to_owned)
}

/// Returns the reason why the scripts cannot manage a service of a Compose file.
pub(crate) fn unmanageable(node: &Properties) -> Option<Symptom> {
    let service = node.service()?;
    let reason = |evidence: String, fix| {
        Some(Symptom::of(&node.name, format!("cannot be managed by the scripts: {evidence}")).with_fix(fix))
    };

    if let Some(file) = &service.unmerged_file {
        return reason(format!("it also depends on {}", file.display()), MERGE_FILES)
            .map(|symptom| symptom.at(Severity::Error));
    }
    // Compose makes such a reference empty. A broker that restarts with an empty setting may fail, or change.
    if let Some(name) = unset_variable(node) {
        return reason(
            format!("the variable {name} is not set"),
            "export it, or set it in .env beside the Compose file; its value may be empty",
        );
    }
    let Some(image) = node.known_image().filter(|image| image.cluster_id_variable.is_some()) else {
        return reason(
            "it does not name an image of Confluent, Bitnami or Debezium".to_owned(),
            USE_FUNCTIONS,
        );
    };
    if let Some(mode) = service.fields["network_mode"].as_str().filter(|mode| *mode != "host") {
        return reason(
            format!("with network_mode {mode}, it cannot find the controllers by name"),
            USE_FUNCTIONS,
        );
    }

    let is_config =
        |path: &Path| path == Path::new(image.config_directory) || path.ends_with("server.properties");
    let mounts = service::mounts(&service.fields);
    let config = mounts.iter().find(|mount| mount.source.is_some() && is_config(mount.target))?;
    reason(
        format!("its settings are in the volume at {}", config.target.display()),
        "move the settings into variables, and remove that volume",
    )
}
