//! Variables of a container. The code that obeys one takes it, and the log names those that are left.

use kr_kafka::properties::Properties;
use kr_text::env_file::Variables;

use super::logins::jaas_file;

/// Starts of the names that mean something to one of the images.
const PREFIXES: [&str; 14] = [
    "KAFKA_",
    "CONFLUENT_",
    "BITNAMI_",
    "ALLOW_PLAINTEXT_",
    "JMX",
    "LOG4J_",
    "EXTRA_ARGS",
    "HEAP_OPTS",
    "DOCKER_API_",
    "ADVERTISED_",
    "ADV_HOST",
    "AUTO_CREATE_TOPICS",
    "NUM_PARTITIONS",
    "TOPICS",
];

/// Variables of Debezium's image, which stand for the same names after `KAFKA_`.
const WITHOUT_PREFIX: [&str; 7] = [
    "ADVERTISED_HOST_NAME",
    "ADVERTISED_PORT",
    "BROKER_ID",
    "CREATE_TOPICS",
    "HOST_NAME",
    "NODE_ID",
    "ZOOKEEPER_CONNECT",
];

/// Image for which the variables were written, as far as they show it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Vendor {
    Bitnami,
    Debezium,
    /// Only this image derives the listeners from the advertised ones in ZooKeeper mode.
    Confluent,
    Unknown,
}

impl Vendor {
    pub(super) fn of(variables: &Variables) -> Self {
        let has = |start: &str| variables.keys().any(|name| name.starts_with(start));
        if [
            "KAFKA_CFG_",
            "ALLOW_PLAINTEXT_LISTENER",
            "KAFKA_CLIENT_USERS",
            "KAFKA_ENABLE_KRAFT",
            "KAFKA_KRAFT_",
        ]
        .into_iter()
        .any(has)
        {
            Self::Bitnami
        } else if (has("ZOOKEEPER_CONNECT") && !has("KAFKA_ZOOKEEPER_CONNECT")) || has("NODE_ROLE") {
            Self::Debezium
        } else if has("KAFKA_ADVERTISED_LISTENERS")
            && !has("KAFKA_LISTENERS")
            && !has("KAFKA_ADVERTISED_HOST_NAME")
        {
            Self::Confluent
        } else {
            Self::Unknown
        }
    }
}

/// Gives the variables of Debezium's image the names that the other images use.
pub(super) fn add_prefixes(variables: &mut Variables) {
    for name in WITHOUT_PREFIX {
        if let Some(value) = variables.remove(name) {
            variables.entry(format!("KAFKA_{name}")).or_insert(value);
        }
    }
    if let Some(role) = variables.remove("NODE_ROLE").filter(|role| role != "combined") {
        variables.entry("KAFKA_PROCESS_ROLES".to_owned()).or_insert(role);
    }
}

/// Returns true for a variable that configures a broker or its image.
pub(super) fn is_for_kafka(name: &str) -> bool {
    // The image sets KAFKA_HOME itself.
    name != "KAFKA_HOME" && PREFIXES.iter().any(|prefix| name.starts_with(prefix))
}

/// Removes the empty variables, and returns a note that names them.
pub(super) fn remove_empty(variables: &mut Variables) -> Option<String> {
    let empty = variables.iter().filter(|(name, value)| value.is_empty() && is_for_kafka(name));
    let note = skipped("they are empty", empty.map(|(name, _)| name.as_str()));
    variables.retain(|_, value| !value.is_empty());
    note
}

/// Returns a note that names the variables which are neither settings nor were taken.
pub(super) fn note_unused(settings: &Properties) -> Option<String> {
    let options = settings.variables()?.get("KAFKA_OPTS").map_or("", String::as_str);
    let shown = |name| match name {
        "KAFKA_OPTS" if jaas_file(options).is_some() => {
            options.trim().contains(' ').then_some("KAFKA_OPTS apart from its JAAS file")
        }
        name => is_for_kafka(name).then_some(name),
    };
    skipped("`kr dev` has no use for them", settings.unused_variables().into_iter().filter_map(shown))
}

/// Formats a line of the list of skipped settings, unless there are no names.
pub(super) fn skipped<'a>(reason: &str, names: impl Iterator<Item = &'a str>) -> Option<String> {
    let names: Vec<&str> = names.collect();
    (!names.is_empty()).then(|| format!("  skipped because {reason}: {}", names.join(", ")))
}
