//! Signs that a container is one of several nodes, and the one service that replaces them. Pure functions.
//!
//! A dev cluster is one process, so each container would be a cluster of its own. A container cannot see the others. It is
//! refused if its settings cannot work without them, and gets a warning if they may exist.

use std::net::IpAddr;

use kr_client::options::secret::is_secret_name;
use kr_kafka::image::Vendor;
use kr_kafka::listener::Listener;
use kr_kafka::properties::Properties;
use kr_kafka::secrets::has_secret_url;
use kr_text::env_file::Variables;

use super::variables::is_for_kafka;
use crate::error::InterchangeError;
use kr_text::message::{Level, Message};

const OFFSETS_FACTOR: &str = "offsets.topic.replication.factor";
const QUORUM: [&str; 2] = ["controller.quorum.voters", "controller.quorum.bootstrap.servers"];
/// Number of brokers in most files that have several.
const USUAL_BROKERS: u32 = 3;
/// Step by which a listener moves if the ports of its brokers would overlap those of another listener.
const PORT_STEP: u32 = 100;

fn number(settings: &Properties, key: &str) -> Option<u32> {
    settings.get(key)?.parse().ok()
}

/// Returns the first advertised host that is the name of a service.
fn service_name(settings: &Properties) -> Option<&str> {
    settings.advertised_listeners().iter().map(Listener::bare_host).find(|host| is_service(host))
}

fn is_service(host: &str) -> bool {
    !host.is_empty() && host != "localhost" && !host.contains('.') && host.parse::<IpAddr>().is_err()
}

/// Returns true for a broker such as `kafka1`, or one whose id follows that of another.
fn is_numbered(settings: &Properties) -> bool {
    settings.node_id() > Some(1)
        || service_name(settings).is_some_and(|name| name.ends_with(|c: char| c.is_ascii_digit()))
}

/// Returns the service that would coordinate this broker with others, if it has no controller of its own.
fn coordinator(settings: &Properties) -> Option<&'static str> {
    match settings.list("process.roles")[..] {
        ["broker"] => Some("the controller's container"),
        _ => settings.get("zookeeper.connect").map(|_| "ZooKeeper"),
    }
}

/// Returns the reason why the settings need other containers. `declared` is the number of brokers in the options.
pub(super) fn evidence(
    settings: &Properties,
    vendor: Option<Vendor>,
    declared: Option<u32>,
) -> Option<String> {
    if let Some(key) = QUORUM.iter().find(|key| settings.list(key).len() > 1) {
        return Some(format!("{key} names {} controllers", settings.list(key).len()));
    }
    if !settings.is_broker() {
        return Some("process.roles is only controller".to_owned());
    }
    coordinator(settings)?;
    let too_high = |key: &str| {
        number(settings, key)
            .filter(|factor| *factor > declared.unwrap_or(1))
            .map(|factor| format!("{key} is {factor}"))
    };
    if settings.get(OFFSETS_FACTOR).is_some() || declared.is_some() {
        return too_high(OFFSETS_FACTOR);
    }
    if let Some(reason) = too_high("default.replication.factor") {
        return Some(reason);
    }

    // The images of Bitnami, Debezium and wurstmeister lower the default to 1.
    let has_default_of_three = matches!(vendor, Some(Vendor::Confluent) | None);
    (has_default_of_three && settings.is_kraft()).then(|| {
        format!("process.roles is only broker, and {OFFSETS_FACTOR} has its default of 3; set it to 1 if this is the only broker")
    })
}

/// Returns the note for a broker that other containers could join. It is a warning unless the broker appears to be alone.
pub(super) fn note(settings: &Properties, declared: Option<u32>) -> Option<Message> {
    let fact =
        format!("{} is not used: this container is a whole cluster in KRaft mode", coordinator(settings)?);
    if declared.is_some() {
        return Some(Level::Status.message(fact));
    }
    let is_alone = number(settings, OFFSETS_FACTOR) == Some(1)
        && settings.node_id() == Some(1)
        && !is_numbered(settings);
    let level = if is_alone { Level::Status } else { Level::Warning };
    Some(level.message(format!(
        "{fact}, so other broker containers are separate clusters; if there are any, keep only one, with KR_DEV_OPTIONS=\"--nodes 3\""
    )))
}

/// Returns the refusal, with a Compose service for the whole cluster that has the variables of this container.
pub(super) fn refusal(evidence: String, settings: &Properties, variables: &Variables) -> InterchangeError {
    // The suggested cluster has enough brokers for the configured replication factors.
    let factors =
        [OFFSETS_FACTOR, "default.replication.factor"].map(|key| number(settings, key).unwrap_or(0));
    let brokers = factors.into_iter().fold(USUAL_BROKERS, u32::max).min(kr_devcluster::MAX_NODES);

    let (mut environment, ports) = listeners(settings, brokers);
    let is_replaced = |name: &str| {
        let parts = [
            "_PROCESS_ROLES",
            "_CONTROLLER_QUORUM_",
            "_LISTENERS",
            "_ADVERTISED_",
            "_HOST_NAME",
            "KAFKA_PORT",
            "_INITIAL_CONTROLLERS",
        ];
        parts.iter().any(|part| name.contains(part))
    };
    // The variables of a controller do not describe a broker.
    let kept =
        variables.iter().filter(|(name, _)| settings.is_broker() && is_for_kafka(name) && !is_replaced(name));
    environment.extend(kept.map(|(name, value)| (name.clone(), value.clone())));

    let name = if settings.is_broker() { service_name(settings).unwrap_or("kafka") } else { "kafka" };
    let mut service = format!("  {name}:\n    image: kr-kafka\n");
    service += &format!(
        "    # Keep the volumes and networks of this broker, and give clients only its address.\n    ports: {ports:?}\n"
    );
    service += &format!("    environment:\n      KR_DEV_OPTIONS: \"--nodes {brokers}\"\n");
    for (name, value) in environment {
        let is_secret =
            is_secret_name(&name) || has_secret_url(&value) || value.to_lowercase().contains("password");
        service += &if is_secret {
            format!("      {name}: # copy the value from your file\n")
        } else {
            // Compose reads `$$` as `$`, and a JSON string is a valid YAML string.
            format!("      {name}: {}\n", serde_json::Value::from(value.replace('$', "$$")))
        };
    }
    InterchangeError::PartOfCluster { evidence, brokers, service }
}

/// Returns the variables for listeners that leave room for the ports of all brokers, and the ports to publish.
fn listeners(settings: &Properties, brokers: u32) -> (Variables, Vec<String>) {
    let controller = settings.get("controller.listener.names").unwrap_or("CONTROLLER");
    let mut advertised = settings.advertised_listeners();
    advertised.retain(|listener| !listener.is_named(controller));
    if advertised.is_empty() || !settings.is_broker() {
        return (Variables::new(), vec![format!("9092-{0}:9092-{0}", 9091 + brokers)]);
    }

    // A container cannot see which ports its file publishes. If no listener is for the host, it may be any of them.
    let has_listener_for_host = advertised.iter().any(|listener| !is_service(listener.host));
    let mut taken = Vec::<u32>::new();
    let mut bound = Vec::new();
    let mut public = Vec::new();
    let mut published = Vec::new();
    for Listener { name, host, port } in advertised {
        let mut port = u32::from(port);
        while taken.iter().any(|other| other.abs_diff(port) < brokers) {
            port += PORT_STEP;
        }
        taken.push(port);
        bound.push(format!("{name}://:{port}"));
        public.push(format!("{name}://{host}:{port}"));
        if !has_listener_for_host || !is_service(host) {
            published.push(format!("{port}-{0}:{port}-{0}", port + brokers - 1));
        }
    }

    let variables = [("KAFKA_LISTENERS", bound), ("KAFKA_ADVERTISED_LISTENERS", public)];
    (variables.map(|(name, entries)| (name.to_owned(), entries.join(","))).into(), published)
}
