//! Effects and warnings of creating and deleting topics.

use jiff::Timestamp;
use kr_client::Client;
use kr_client::admin::NewTopic;
use kr_client::cluster_view::Topic;
use kr_client::safety::Operation;
use kr_text::count::counted;

use super::min_isr::{PlannedReplication, warn_of_too_few_replicas};
use crate::change::{Plan, Risk};
use crate::error::OpsError;
use crate::observer::Observer;
use crate::topic::lookup::existing_topics;
use crate::topic::measure::{broker_number, caps_min_isr};
use crate::topic::usage::{TopicUsage, usage_of_topics};

/// Warns of topics with fewer replicas than `min.insync.replicas`. The default of the cluster counts only if the brokers
/// would reject writes, because small topics are common in clusters whose default is meant for three replicas.
pub async fn warn_of_min_isr(client: &Client, topics: &[NewTopic], observer: &mut dyn Observer) {
    const KEY: &str = "min.insync.replicas";
    let inherited: Option<i32> =
        if caps_min_isr(client).await { None } else { broker_number(client, KEY).await };
    let min_isr = |topic: &NewTopic| topic.configs.get(KEY).map_or(inherited, |value| value.parse().ok());
    let replicas = |topic: &NewTopic| {
        let factor = topic.replication_factor.and_then(|factor| usize::try_from(factor).ok());
        topic.assignments.iter().map(Vec::len).min().or(factor)
    };
    let needs_default = topics.iter().any(|topic| min_isr(topic).is_some() && replicas(topic).is_none());
    let default: Option<usize> =
        if needs_default { broker_number(client, "default.replication.factor").await } else { None };
    let planned = topics.iter().filter_map(|topic| {
        let (replicas, min_isr) = (replicas(topic).or(default)?, min_isr(topic)?);
        Some(PlannedReplication { topic: topic.name.clone(), replicas, min_isr })
    });
    warn_of_too_few_replicas(observer, planned);
}

/// Returns the plan to create topics.
pub fn creation_plan(topics: &[NewTopic]) -> Plan<'static> {
    let effect = |topic: &NewTopic| {
        let number = |number: Option<String>| number.unwrap_or_else(|| "the default number of".to_owned());
        let (partitions, replicas) = match topic.assignments.first() {
            Some(first) => (Some(topic.assignments.len().to_string()), Some(first.len().to_string())),
            None => (
                topic.partitions.map(|count| count.to_string()),
                topic.replication_factor.map(|count| count.to_string()),
            ),
        };
        let configs = topic.configs.iter().map(|(key, value)| format!(", {key}={value}")).collect::<String>();
        format!("{}: {} partitions, {} replicas{configs}", topic.name, number(partitions), number(replicas))
    };
    Plan {
        action: format!("create {}", counted(topics.len(), "topic")),
        operations: &[Operation::TOPIC_CREATE],
        partitions: 0,
        risk: Risk::Routine,
        effects: topics.iter().map(effect).collect(),
        targets: topics.iter().map(|topic| topic.name.clone()).collect(),
    }
}

/// Returns the plan to delete topics. `usage` returns the records and clients of each.
pub fn deletion_plan(topics: &[Topic], usage: impl Fn(&Topic) -> TopicUsage) -> Plan<'static> {
    let now = Timestamp::now();
    Plan {
        action: format!("delete {}", counted(topics.len(), "topic")),
        operations: &[Operation::TOPIC_DELETE],
        partitions: 0,
        risk: Risk::Lossy,
        effects: topics.iter().map(|topic| usage(topic).line(topic, now)).collect(),
        targets: topics.iter().map(|topic| topic.name.clone()).collect(),
    }
}

/// Describes the records, groups and producers of topics, like `kr topic delete`.
pub async fn describe_deleted_topics(client: &Client, names: &[&str]) -> Result<Vec<String>, OpsError> {
    let topics = existing_topics(client, names).await?;
    let topics: Vec<&Topic> = topics.values().collect();
    let (usage, now) = (usage_of_topics(client, &topics).await, Timestamp::now());
    let line = |topic: &&Topic| Some(format!("deletes {}", usage.get(&topic.name)?.line(topic, now)));
    Ok(topics.iter().filter_map(line).collect())
}
