//! Finds the services of a Compose file that use the brokers' ZooKeeper.
//!
//! Mounted files are not read. In case of doubt a service counts as a user, because an idle ZooKeeper does no harm.

use kr_kafka::properties::Properties;
use serde_json::Value;

use super::service::{ZooKeeperService, mounts, names, services, zookeeper_services};

/// Parts of the names of images that use ZooKeeper only for Kafka.
const KAFKA_TOOLS: [&str; 9] = [
    "kafka",
    "confluent",
    "debezium",
    "schema-registry",
    "kafdrop",
    "akhq",
    "cmak",
    "burrow",
    "cruise-control",
];

/// Names of the services that use ZooKeeper, apart from the nodes.
#[derive(Default)]
pub(crate) struct ZooKeeperUsers<'a> {
    /// Tools that must connect to the brokers after the migration.
    pub kafka_tools: Vec<&'a str>,
    /// Services that may have their own data in ZooKeeper.
    pub others: Vec<&'a str>,
}

impl<'a> ZooKeeperUsers<'a> {
    pub(crate) fn from_nodes(nodes: &[&'a Properties]) -> Self {
        let mut users = Self::default();
        let Some(first) = nodes.iter().copied().find_map(Properties::service) else { return users };
        let servers: Vec<_> = nodes.iter().copied().flat_map(zookeeper_services).collect();
        let is_server = |name: &str| servers.iter().any(|server| server.name == name);
        let is_node =
            |name: &str| nodes.iter().filter_map(|node| node.service()).any(|node| node.name == name);

        for (name, service) in services(&first.document) {
            let image = service["image"].as_str().unwrap_or_default();
            if is_node(name) || is_server(name) || image.contains("zookeeper") {
                continue;
            }
            let fields = ["command", "entrypoint", "healthcheck", "environment"];
            let has_address = fields.iter().any(|field| names_server(&service[*field], &servers));
            if KAFKA_TOOLS.iter().any(|tool| image.contains(tool)) {
                if has_address {
                    users.kafka_tools.push(name);
                }
                continue;
            }

            // Clients of Kafka often list ZooKeeper beside the brokers without using it.
            let has_files = !mounts(service).is_empty()
                || !service["configs"].is_null()
                || !service["env_file"].is_null();
            let is_only_client = dependencies(service).any(is_node) && !has_files;
            if has_address || dependencies(service).any(is_server) && !is_only_client {
                users.others.push(name);
            }
        }
        users
    }
}

/// Returns true if a field has the address of a server, or a value that is its name.
pub(crate) fn names_server(field: &Value, servers: &[ZooKeeperService<'_>]) -> bool {
    let text = field.to_string();
    servers.iter().any(|server| {
        text.contains(&server.address) || text.split(['"', '=']).any(|value| value == server.name)
    })
}

fn dependencies(service: &Value) -> impl Iterator<Item = &str> {
    let references = names(&service["depends_on"]).into_iter().chain(names(&service["links"]));
    references.filter_map(|reference| reference.split(':').next())
}
