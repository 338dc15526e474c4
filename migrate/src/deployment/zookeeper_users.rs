//! Finds the services of a Compose file that use the brokers' ZooKeeper.
//!
//! Only the exact repository of an image identifies a tool of Kafka, and only that tool's own variable is ever removed.
//! Mounted files are not read. In case of doubt a service counts as a user, because an idle ZooKeeper does no harm.

use kr_kafka::image::{Image, Vendor, split_reference};
use kr_kafka::properties::Properties;
use serde_json::Value;

use super::service::{ZooKeeperService, environment, mounts, names, services, variable, zookeeper_ensemble};

/// Published tool that uses ZooKeeper only for Kafka.
struct KnownTool {
    /// Repositories of its images, in any registry.
    repositories: &'static [&'static str],
    /// Its variable for ZooKeeper; `{n}` stands for a number.
    variable: Option<&'static str>,
    supports_kraft: bool,
}

impl KnownTool {
    const fn new(repositories: &'static [&'static str], variable: Option<&'static str>) -> Self {
        Self { repositories, variable, supports_kraft: true }
    }

    fn from_service(service: &Value) -> Option<&'static Self> {
        let reference = service["image"].as_str()?;
        if let Some(image) = Image::named(reference) {
            return Some(if image.vendor == Vendor::Debezium { &DEBEZIUM_SCRIPTS } else { &KAFKA_SCRIPTS });
        }
        let (vendor, name, _) = split_reference(reference)?;
        let repository = format!("{vendor}/{name}");
        KNOWN_TOOLS.iter().find(|tool| tool.repositories.contains(&repository.as_str()))
    }

    fn has_variable(&self, name: &str) -> bool {
        let Some(own) = self.variable else { return false };
        let Some((start, end)) = own.split_once("{n}") else { return name == own };
        let number = name.strip_prefix(start).and_then(|rest| rest.strip_suffix(end));
        number.is_some_and(|number| number.parse::<u32>().is_ok())
    }
}

/// Image of a broker in a service that only runs Kafka's scripts.
static KAFKA_SCRIPTS: KnownTool = KnownTool::new(&[], None);
static DEBEZIUM_SCRIPTS: KnownTool = KnownTool::new(&[], Some("ZOOKEEPER_CONNECT"));

static KNOWN_TOOLS: [KnownTool; 8] = [
    KnownTool::new(&["provectuslabs/kafka-ui", "kafbat/kafka-ui"], Some("KAFKA_CLUSTERS_{n}_ZOOKEEPER")),
    KnownTool::new(&["obsidiandynamics/kafdrop"], Some("ZOOKEEPER_CONNECT")),
    KnownTool::new(&["confluentinc/cp-schema-registry"], Some("SCHEMA_REGISTRY_KAFKASTORE_CONNECTION_URL")),
    KnownTool::new(&["confluentinc/cp-kafka-rest"], Some("KAFKA_REST_ZOOKEEPER_CONNECT")),
    KnownTool::new(&["confluentinc/cp-enterprise-control-center"], Some("CONTROL_CENTER_ZOOKEEPER_CONNECT")),
    KnownTool::new(
        &[
            "confluentinc/cp-kafka-connect",
            "confluentinc/cp-kafka-connect-base",
            "confluentinc/cp-server-connect",
            "confluentinc/cp-server-connect-base",
            "cnfldemos/cp-server-connect-datagen",
        ],
        Some("CONNECT_ZOOKEEPER_CONNECT"),
    ),
    // These have no variable for ZooKeeper, but often list it in `depends_on`.
    KnownTool::new(
        &[
            "tchiotludo/akhq",
            "debezium/connect",
            "confluentinc/cp-ksqldb-server",
            "confluentinc/ksqldb-server",
        ],
        None,
    ),
    // CMAK reads the cluster from ZooKeeper.
    KnownTool {
        repositories: &["hlebalbau/kafka-manager", "kafkamanager/kafka-manager", "sheepkiller/kafka-manager"],
        variable: Some("ZK_HOSTS"),
        supports_kraft: false,
    },
];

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
    /// The tool's own variables that name ZooKeeper. Empty if only a command does.
    variables: Vec<String>,
    /// Variable that the tool lacks to find brokers in KRaft mode, which do not register in ZooKeeper.
    pub missing_variable: Option<&'static str>,
    /// True if no setting makes the tool work without ZooKeeper.
    pub needs_zookeeper: bool,
    /// True if the tool names the brokers too, and only variables that hold nothing else name ZooKeeper.
    is_independent: bool,
}

impl<'a> KafkaTool<'a> {
    /// Returns `None` unless a command or the tool's own variable names ZooKeeper.
    fn new(
        name: &'a str,
        service: &Value,
        known: &KnownTool,
        servers: &[ZooKeeperService<'_>],
        nodes: &[&Properties],
    ) -> Option<Self> {
        let own = variables_with_server(service, servers).filter(|(name, _)| known.has_variable(name));
        let (variables, values): (Vec<String>, Vec<&str>) =
            own.map(|(name, value)| (name.to_owned(), value)).unzip();
        let is_in_command = COMMANDS.iter().any(|field| names_server(&service[*field], servers));
        if variables.is_empty() && !is_in_command {
            return None;
        }

        let has = |name: &str| variable(service, name).is_some();
        let lookup = BROKER_LOOKUPS.into_iter().find(|(old, new)| has(old) && !has(new));
        let missing_variable = if service["env_file"].is_null() { lookup.map(|(_, new)| new) } else { None };

        let needs_zookeeper = !known.supports_kraft;
        let is_independent = !needs_zookeeper
            && missing_variable.is_none()
            && !is_in_command
            && values.iter().all(|value| is_connect_string(value, servers))
            && environment(service).any(|(_, value)| names_broker(value, nodes));
        Some(Self { name, variables, missing_variable, needs_zookeeper, is_independent })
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
    /// Name of the first service of ZooKeeper.
    pub server: Option<&'a str>,
    /// Tools that must connect to the brokers after the migration.
    pub kafka_tools: Vec<KafkaTool<'a>>,
    /// Services that may have their own data in ZooKeeper.
    pub others: Vec<&'a str>,
}

impl<'a> ZooKeeperUsers<'a> {
    pub(crate) fn from_nodes(nodes: &[&'a Properties]) -> Self {
        let mut users = Self::default();
        let Some(first) = nodes.iter().copied().find_map(Properties::service) else { return users };
        let servers = zookeeper_ensemble(nodes);
        users.server = servers.first().map(|server| server.name);
        let is_server = |name: &str| servers.iter().any(|server| server.name == name);
        let is_node =
            |name: &str| nodes.iter().filter_map(|node| node.service()).any(|node| node.name == name);

        for (name, service) in services(&first.document) {
            if is_node(name) || is_server(name) {
                continue;
            }
            if let Some(known) = KnownTool::from_service(service) {
                users.kafka_tools.extend(KafkaTool::new(name, service, known, &servers, nodes));
                // Another variable can belong to a plugin.
                if variables_with_server(service, &servers).any(|(variable, _)| !known.has_variable(variable))
                {
                    users.others.push(name);
                }
                continue;
            }

            let mut fields = COMMANDS.iter().chain(&["environment"]);
            let has_address = fields.any(|field| names_server(&service[*field], &servers));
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

/// Returns the names and values of the variables that name a server.
fn variables_with_server<'a>(
    service: &'a Value,
    servers: &[ZooKeeperService<'_>],
) -> impl Iterator<Item = (&'a str, &'a str)> {
    environment(service).filter(move |(_, value)| names_server(&Value::from(*value), servers))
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
