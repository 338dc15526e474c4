//! `KAFKA_CREATE_TOPICS` of wurstmeister's image. As there, an entry that is not valid does not stop the broker.

use kr_devcluster::TopicSpec;
use kr_kafka::configs::list;
use kr_kafka::topic_name;
use kr_text::env_file::Variables;
use kr_text::message::{Level, Message};

const VARIABLE: &str = "KAFKA_CREATE_TOPICS";

/// Takes the variable, and returns its topics.
pub(super) fn take(variables: &mut Variables, notes: &mut Vec<Message>) -> Vec<TopicSpec> {
    let Some(text) = variables.remove(VARIABLE) else { return Vec::new() };
    let separators = variables.remove("KAFKA_CREATE_TOPICS_SEPARATOR").unwrap_or_else(|| ",".to_owned());
    // Files spell a line break as the shell does, and often leave quotes in the value.
    let separators = separators.replace("\\n", "\n") + "\n\"'";
    let mut topics = Vec::new();
    for entry in text.split(|c| separators.contains(c)).map(str::trim).filter(|entry| !entry.is_empty()) {
        match parse(entry) {
            Some(topic) => topics.push(topic),
            None => notes.push(Level::Warning.message(format!(
                "{VARIABLE}: {entry:?} is skipped, because it is not NAME:PARTITIONS:REPLICAS[:POLICY]"
            ))),
        }
    }
    topics
}

fn parse(entry: &str) -> Option<TopicSpec> {
    let mut parts: Vec<&str> = entry.splitn(4, ':').map(str::trim).collect();
    let policy = parts.split_off(parts.len().min(3)).pop().filter(|policy| !policy.is_empty());
    let topic = TopicSpec { cleanup_policy: policy.map(str::to_owned), ..parts.join(":").parse().ok()? };
    let has_valid_policy = list(policy.unwrap_or_default()).all(|word| ["compact", "delete"].contains(&word));
    (has_valid_policy && topic_name::check(&topic.name).is_ok()).then_some(topic)
}

/// Adds the topics to those of the options, with no more replicas than there are brokers.
pub(super) fn add(topics: Vec<TopicSpec>, brokers: u32, all: &mut Vec<TopicSpec>, notes: &mut Vec<Message>) {
    let most = i16::try_from(brokers).unwrap_or(i16::MAX);
    for mut topic in topics {
        if let Some(factor) = topic.replication_factor.take_if(|factor| *factor > most) {
            topic.replication_factor = Some(most);
            notes.push(Level::Warning.message(format!(
                "{VARIABLE}: the replication factor of {} is {most}, because there are not {factor} brokers",
                topic.name
            )));
        }
        if all.iter().all(|other| other.name != topic.name) {
            all.push(topic);
        }
    }
}
