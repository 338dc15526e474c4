//! Translates the variables that only one image understands into the general form: its prefix, then the setting.

use kr_text::env_file::Variables;
use kr_text::settings_file::Service;

use super::container::key_of;
use super::keys;
use crate::image::{Image, Vendor};

/// Settings that Bitnami's image also accepts without `CFG_`. It ignores the others.
const BITNAMI_ALIASES: &str = "advertised.listeners auto.create.topics.enable broker.id controller.quorum.voters \
    default.replication.factor delete.topic.enable inter.broker.listener.name listener.security.protocol.map listeners log.dirs \
    log.flush.interval.messages log.flush.interval.ms log.message.format.version log.retention.bytes log.retention.hours \
    log.segment.bytes message.max.bytes node.id num.io.threads num.network.threads num.partitions \
    num.recovery.threads.per.data.dir offsets.topic.replication.factor process.roles socket.receive.buffer.bytes \
    socket.request.max.bytes socket.send.buffer.bytes ssl.endpoint.identification.algorithm transaction.state.log.min.isr \
    transaction.state.log.replication.factor zookeeper.connect zookeeper.connection.timeout.ms";

/// Returns the variables of a service in the general form. The image derives the same settings from them.
pub(super) fn in_general_form(service: &Service) -> Variables {
    match service.image.as_deref().and_then(Image::named).map(|image| image.vendor) {
        Some(Vendor::Bitnami) => of_bitnami(&service.variables),
        // With these commands, the image runs one of Kafka's tools.
        Some(Vendor::Debezium) if service.fields["command"].to_string().contains("-topic") => {
            Variables::new()
        }
        Some(Vendor::Debezium) => of_debezium(&service.variables),
        _ => service.variables.clone(),
    }
}

fn of_bitnami(given: &Variables) -> Variables {
    let mut variables = given.clone();
    for (name, value) in given {
        let Some(rest) = name.strip_prefix("KAFKA_").filter(|rest| keys::is_known(&key_of(rest))) else {
            continue;
        };
        variables.remove(name);
        if BITNAMI_ALIASES.split(' ').any(|alias| alias == key_of(rest)) {
            variables.insert(format!("KAFKA_CFG_{rest}"), value.clone());
        }
    }
    variables
}

fn of_debezium(given: &Variables) -> Variables {
    let first = |names: &[&str]| {
        names.iter().find_map(|name| given.get(*name).filter(|value| !value.is_empty()).cloned())
    };
    let mut variables = given.clone();
    // The start script overwrites these, or turns them into listeners.
    for name in
        ["BROKER_ID", "NODE_ID", "LOG_DIRS", "ZOOKEEPER_CONNECT", "ADVERTISED_HOST_NAME", "ADVERTISED_PORT"]
    {
        variables.remove(&format!("KAFKA_{name}"));
    }
    let mut add = |name: &str, value: String| {
        variables.entry(format!("KAFKA_{name}")).or_insert(value);
    };

    let id = first(&["NODE_ID", "BROKER_ID"]).unwrap_or_else(|| "1".to_owned());
    add("LOG_DIRS", format!("{}/{id}", first(&["KAFKA_DATA"]).as_deref().unwrap_or("/kafka/data")));
    if first(&["CLUSTER_ID"]).is_some() {
        let role = first(&["NODE_ROLE"]).filter(|role| role != "combined");
        add("PROCESS_ROLES", role.unwrap_or_else(|| "broker,controller".to_owned()));
        add("NODE_ID", id);
    } else {
        add("BROKER_ID", id);
    }
    if let Some(servers) = first(&["ZOOKEEPER_CONNECT"]) {
        add("ZOOKEEPER_CONNECT", servers);
    }

    if let Some(host) = first(&["KAFKA_ADVERTISED_HOST_NAME", "ADVERTISED_HOST_NAME"]) {
        let port = first(&["KAFKA_ADVERTISED_PORT", "ADVERTISED_PORT"]);
        add("ADVERTISED_LISTENERS", format!("PLAINTEXT://{host}:{}", port.as_deref().unwrap_or("9092")));
        add(
            "LISTENERS",
            format!("PLAINTEXT://0.0.0.0:{}", first(&["KAFKA_PORT", "PORT"]).as_deref().unwrap_or("9092")),
        );
    }
    variables
}
