//! Finds the services of a Compose file that use the brokers' ZooKeeper.
//!
//! Mounted files are not read. In case of doubt a service counts as a user, because an idle ZooKeeper does no harm.

use kr_kafka::properties::Properties;
use serde_json::Value;

use super::service::{ZooKeeperService, environment, mounts, names, services, variable, zookeeper_services};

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

/// Parts of the names of CMAK's images. It reads the cluster from ZooKeeper, and has no support for KRaft.
const ZOOKEEPER_ONLY: [&str; 2] = ["kafka-manager", "cmak"];

/// Variables with which Confluent's Schema Registry and REST Proxy find the brokers: through ZooKeeper, and directly.
const BROKER_LOOKUPS: [(&str, &str); 2] = [
    ("SCHEMA_REGISTRY_KAFKASTORE_CONNECTION_URL", "SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS"),
    ("KAFKA_REST_ZOOKEEPER_CONNECT", "KAFKA_REST_BOOTSTRAP_SERVERS"),
];

/// Fields of a service that run commands.
const COMMANDS: [&str; 3] = ["command", "entrypoint", "healthcheck"];

/// Service that uses ZooKeeper only for Kafka.
pub(crate) struct KafkaTool<'a> {
    pub name: &'a str,
    /// Variables that name ZooKeeper. Empty if only a command does.
    variables: Vec<String>,
    /// Variable that the tool lacks to find brokers in KRaft mode, which do not register in ZooKeeper.
    pub missing_variable: Option<&'static str>,
    /// True if no setting makes the tool work without ZooKeeper.
    pub needs_zookeeper: bool,
    /// True if the tool names the brokers too, and only variables that hold nothing else name ZooKeeper.
    is_independent: bool,
}

impl<'a> KafkaTool<'a> {
    fn new(name: &'a str, service: &Value, servers: &[ZooKeeperService<'_>], nodes: &[&Properties]) -> Self {
        let with_address =
            environment(service).filter(|(_, value)| names_server(&Value::from(*value), servers));
        let (variables, values): (Vec<String>, Vec<&str>) =
            with_address.map(|(name, value)| (name.to_owned(), value)).unzip();

        let has = |name: &str| variable(service, name).is_some();
        let lookup = BROKER_LOOKUPS.into_iter().find(|(old, new)| has(old) && !has(new));
        let missing_variable = if service["env_file"].is_null() { lookup.map(|(_, new)| new) } else { None };

        let image = service["image"].as_str().unwrap_or_default();
        let needs_zookeeper = ZOOKEEPER_ONLY.iter().any(|part| image.contains(part));

        let is_independent = !needs_zookeeper
            && missing_variable.is_none()
            && !COMMANDS.iter().any(|field| names_server(&service[*field], servers))
            && values.iter().all(|value| is_connect_string(value, servers))
            && environment(service).any(|(_, value)| names_broker(value, nodes));
        Self { name, variables, missing_variable, needs_zookeeper, is_independent }
    }

    /// Returns the variables that the final file removes. There are none if the tool needs an edit by hand.
    pub(crate) fn unused_variables(&self) -> &[String] {
        if self.is_independent { &self.variables } else { &[] }
    }

    /// Names the settings that lead the tool to ZooKeeper.
    pub(crate) fn zookeeper_settings(&self) -> String {
        if self.variables.is_empty() { "ZooKeeper's address".to_owned() } else { self.variables.join(", ") }
    }
}

/// Services that use ZooKeeper, apart from the nodes.
#[derive(Default)]
pub(crate) struct ZooKeeperUsers<'a> {
    /// Tools that must connect to the brokers after the migration.
    pub kafka_tools: Vec<KafkaTool<'a>>,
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
            let mut fields = COMMANDS.iter().chain(&["environment"]);
            let has_address = fields.any(|field| names_server(&service[*field], &servers));
            if KAFKA_TOOLS.iter().any(|tool| image.contains(tool)) {
                if has_address {
                    users.kafka_tools.push(KafkaTool::new(name, service, &servers, nodes));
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

/// Returns true if a value is nothing but a list of these servers, perhaps with a chroot.
fn is_connect_string(value: &str, servers: &[ZooKeeperService<'_>]) -> bool {
    let (list, chroot) = value.split_once('/').unwrap_or((value, ""));
    let is_server = |entry: &str| {
        servers.iter().any(|server| [server.address.as_str(), server.name].contains(&entry.trim()))
    };
    list.split(',').all(is_server) && !chroot.contains(char::is_whitespace)
}

/// Returns true if a value has an address that one of the brokers advertises, or the name of its service with a port.
fn names_broker(value: &str, nodes: &[&Properties]) -> bool {
    let words = value.split(|c: char| c.is_whitespace() || ",/=\"'[]".contains(c));
    words.filter_map(|word| word.rsplit_once(':')).any(|(host, port)| {
        nodes.iter().filter(|node| node.is_broker()).any(|broker| {
            let is_advertised = broker
                .advertised_listeners()
                .iter()
                .any(|own| own.host == host && port.parse() == Ok(own.port));
            is_advertised || broker.service().is_some_and(|service| service.name == host)
        })
    })
}

fn dependencies(service: &Value) -> impl Iterator<Item = &str> {
    let references = names(&service["depends_on"]).into_iter().chain(names(&service["links"]));
    references.filter_map(|reference| reference.split(':').next())
}
