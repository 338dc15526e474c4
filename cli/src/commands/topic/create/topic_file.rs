//! Specifications of the topics to create: from the options, a file or another topic.

use std::collections::BTreeMap;

use kr_client::admin::{ConfigSource, ConfigTarget, NewTopic};
use kr_ops::manifest::config_value::is_throttle;
use kr_wire::ids::NodeId;

use crate::commands::apply::batch::{new_topic, nodes};
use crate::commands::apply::files::load;
use crate::commands::prelude::*;

/// Reads the topics of a file in its order. It may have any form that `kr apply` reads.
pub fn read_file(path: &str, context: &mut Context) -> Result<Vec<NewTopic>, CliError> {
    let loaded = load(&[path], context)?;
    let topics = loaded.manifest.topics.unwrap_or_default();
    if topics.is_empty() {
        return Err(CliError::usage(format!("{path}: the file contains no topics")));
    }
    Ok(loaded.topic_order.iter().filter_map(|name| Some(new_topic(name, topics.get(name)?))).collect())
}

/// Returns a copy of a topic's partitions, replicas and overrides, without its name.
pub async fn like(client: &Client, name: &str) -> Result<NewTopic, CliError> {
    let mut described = client.describe_topics(&[name]).await?;
    let topic = match described.pop() {
        Some((_, topic)) => topic?,
        None => return Err(CliError::failed(format!("there is no topic \"{name}\""))),
    };
    let configs = client.describe_configs(&ConfigTarget::Topic(name.to_owned())).await?;
    let own = configs.into_iter().filter(|config| config.source == ConfigSource::Topic);
    let replicas = topic.partitions.iter().map(|partition| partition.replicas.len()).max().unwrap_or(0);
    Ok(NewTopic {
        name: String::new(),
        partitions: i32::try_from(topic.partitions.len()).ok(),
        replication_factor: i16::try_from(replicas).ok().filter(|count| *count > 0),
        assignments: Vec::new(),
        configs: own
            .filter(|config| !is_throttle(&config.name))
            .filter_map(|config| Some((config.name, config.value?)))
            .collect(),
    })
}

/// Parses `1:2:3,2:3:1`: partitions are separated by commas, brokers by colons.
pub fn parse_assignment(text: &str) -> Result<Vec<Vec<NodeId>>, CliError> {
    kr_ops::manifest::parse_assignment(text).map(|assignment| nodes(&assignment)).ok_or_else(|| {
        CliError::usage(format!("--assign {text} is not a list of brokers"))
            .hint("for example, 1:2:3,2:3:1 puts one partition on brokers 1, 2, 3 and the next on 2, 3, 1")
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn assignment_contains_the_brokers_of_each_partition() {
        let assignment = parse_assignment("1:2:3,2:3:1").unwrap();
        assert_eq!(assignment, [[NodeId(1), NodeId(2), NodeId(3)], [NodeId(2), NodeId(3), NodeId(1)]]);
        for wrong in ["", "1:,2", "a", "-1"] {
            assert!(parse_assignment(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn names_that_are_equal_in_metrics_collide() {
        let topic = |name: &str| NewTopic { name: name.to_owned(), ..NewTopic::default() };
        let topics = [topic("a.b"), topic("c"), topic("a_b")];
        assert_eq!(collisions(&topics), [("a.b", "a_b")]);
    }
}
