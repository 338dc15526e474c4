//! Variables of a container. The code that obeys one takes it, and the log names those that are left.

use kr_kafka::properties::Properties;
use kr_text::env_file::Variables;

use super::logins::jaas_file;
use kr_text::message::{Level, Message};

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

/// Returns true for a variable that configures a broker or its image.
pub(super) fn is_for_kafka(name: &str) -> bool {
    // The image sets KAFKA_HOME itself.
    name != "KAFKA_HOME" && PREFIXES.iter().any(|prefix| name.starts_with(prefix))
}

/// Removes the empty variables, and returns a note that names them.
pub(super) fn remove_empty(variables: &mut Variables) -> Option<Message> {
    let empty = variables.iter().filter(|(name, value)| value.is_empty() && is_for_kafka(name));
    let note = skipped("they are empty", empty.map(|(name, _)| name.as_str()));
    variables.retain(|_, value| !value.is_empty());
    note
}

/// Returns a note that names the variables which are neither settings nor were taken.
pub(super) fn note_unused(settings: &Properties) -> Option<Message> {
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
pub(super) fn skipped<'a>(reason: &str, names: impl Iterator<Item = &'a str>) -> Option<Message> {
    let names: Vec<&str> = names.collect();
    (!names.is_empty())
        .then(|| Level::Status.message(format!("  skipped because {reason}: {}", names.join(", "))))
}
