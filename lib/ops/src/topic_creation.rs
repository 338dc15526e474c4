//! Specifications of new topics, from a cluster file or another topic, and the checks before they are sent.

use std::collections::BTreeMap;

use kr_client::admin::{ConfigSource, ConfigTarget, NewTopic};
use kr_client::{Client, Route};
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::ids::NodeId;

use crate::error::OpsError;
use crate::manifest::Topic;
use crate::manifest::config_value::is_throttle;

/// Converts a topic of a file.
pub fn new_topic(name: &str, topic: &Topic) -> NewTopic {
    let is_assigned = !topic.assignment.is_empty();
    NewTopic {
        name: name.to_owned(),
        partitions: if is_assigned { None } else { topic.partitions },
        replication_factor: if is_assigned { None } else { topic.replication_factor },
        assignments: nodes(&topic.assignment),
        configs: topic.configs.clone().unwrap_or_default(),
    }
}

/// Converts the brokers of partitions.
pub fn nodes(assignment: &[Vec<i32>]) -> Vec<Vec<NodeId>> {
    assignment.iter().map(|brokers| brokers.iter().copied().map(NodeId).collect()).collect()
}

/// Returns a copy of a topic's partitions, replicas and overrides, without its name.
pub async fn like(client: &Client, name: &str) -> Result<NewTopic, OpsError> {
    let mut described = client.describe_topics(&[name]).await?;
    let topic = match described.pop() {
        Some((_, topic)) => topic?,
        None => return Err(OpsError::failed(format!("there is no topic \"{name}\""))),
    };
    let configs = client.describe_configs(&ConfigTarget::Topic(name.to_owned())).await?;
    let own = configs.into_iter().filter(|config| config.source == ConfigSource::Topic);
    let replicas = client.reassignments_of([&topic]).await.replication_factor(&topic).highest;
    Ok(NewTopic {
        name: String::new(),
        partitions: i32::try_from(topic.partitions.len()).ok(),
        replication_factor: i16::try_from(replicas).ok().filter(|count| *count > 0),
        assignments: Vec::new(),
        configs: own
            .filter(|config| !is_throttle(&config.name))
            .filter_map(|config| Some((config.name, config.value?)))
            .collect_map(),
    })
}

/// Returns pairs of names that are equal in metrics, where `.` becomes `_`. Kafka rejects the second one.
pub fn collisions<'a>(topics: &'a [NewTopic]) -> Vec<(&'a str, &'a str)> {
    let mut seen: BTreeMap<String, &'a str> = BTreeMap::new();
    let mut pairs = Vec::new();
    for topic in topics {
        let known = *seen.entry(topic.name.replace('.', "_")).or_insert(&topic.name);
        if known != topic.name {
            pairs.push((known, topic.name.as_str()));
        }
    }
    pairs
}

/// First version of CreateTopics in which the cluster provides defaults (KIP-464, Kafka 2.4).
const WITH_DEFAULTS: i16 = 4;

/// Returns an error if the cluster requires the number of partitions and replicas, as before Kafka 2.4. Its own error
/// message is hard to understand.
pub async fn require_numbers(client: &Client, topics: &[NewTopic]) -> Result<(), OpsError> {
    let has_numbers = |topic: &NewTopic| {
        !topic.assignments.is_empty() || topic.partitions.is_some() && topic.replication_factor.is_some()
    };
    if topics.iter().all(has_numbers) {
        return Ok(());
    }
    let newest = client.node_versions(Route::Any).await?.range(ApiKey::CreateTopics as i16);
    match newest {
        Some((_, newest)) if newest < WITH_DEFAULTS => {
            Err(OpsError::usage("specify partitions and replicas: this cluster's CreateTopics API is too old to use broker defaults")
                .hint("add -p and -r, or partitions and replication_factor in a file"))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_that_are_equal_in_metrics_collide() {
        let topic = |name: &str| NewTopic { name: name.to_owned(), ..NewTopic::default() };
        let topics = [topic("a.b"), topic("c"), topic("a_b")];
        assert_eq!(collisions(&topics), [("a.b", "a_b")]);
    }
}
