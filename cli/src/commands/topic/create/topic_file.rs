//! Specifications of the topics to create: from the options, a file or another topic.
//!
//! ```yaml
//! - name: orders
//!   partitions: 6
//!   replication_factor: 3
//!   configs: { retention.ms: 86400000 }
//! - name: audit
//!   assign: [[1, 2], [2, 3]]      # or 1:2,2:3
//! ```

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ConfigSource, ConfigTarget, NewTopic};
use kr_wire::ids::NodeId;
use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use crate::commands::config::value::in_kafkas_unit;
use crate::commands::names;
use crate::commands::prelude::*;
use kr_text::document;
use kr_text::whole::Whole;

/// Topic in a file.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct FileTopic {
    name: String,
    partitions: Option<Whole<i32>>,
    #[serde(alias = "replication-factor", alias = "replicas")]
    replication_factor: Option<Whole<i16>>,
    #[serde(default)]
    configs: BTreeMap<String, Scalar>,
    assign: Option<Assignment>,
}

/// Topics of one document: a list, or a single topic.
struct Topics(Vec<FileTopic>);

impl<'de> Deserialize<'de> for Topics {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(TopicsVisitor)
    }
}

/// Unlike an untagged enum, a visitor keeps the error of the invalid topic.
struct TopicsVisitor;

impl<'de> Visitor<'de> for TopicsVisitor {
    type Value = Topics;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a list of topics")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<Topics, A::Error> {
        Vec::deserialize(SeqAccessDeserializer::new(list)).map(Topics)
    }

    fn visit_map<A: MapAccess<'de>>(self, topic: A) -> Result<Topics, A::Error> {
        FileTopic::deserialize(MapAccessDeserializer::new(topic)).map(|topic| Topics(vec![topic]))
    }
}

/// Value of a config. YAML and JSON values may be numbers, booleans and lists, which Kafka expects as text.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum Scalar {
    Bool(bool),
    Integer(i64),
    Number(f64),
    Text(String),
    List(Vec<Scalar>),
}

impl Scalar {
    fn into_text(self) -> String {
        match self {
            Self::Bool(value) => value.to_string(),
            Self::Integer(value) => value.to_string(),
            Self::Number(value) => value.to_string(),
            Self::Text(value) => value,
            Self::List(values) => values.into_iter().map(Self::into_text).collect::<Vec<_>>().join(","),
        }
    }
}

#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum Assignment {
    Lists(Vec<Vec<Whole<i32>>>),
    Text(String),
}

/// Reads topics from a JSON file, or from all documents of a YAML file. JSON is valid YAML.
pub fn read_file(path: &str, context: &mut Context) -> Result<Vec<NewTopic>, CliError> {
    let text = names::read_text(path, context)?;
    parse(&text).map_err(|error| CliError { message: format!("{path}: {}", error.message), ..error })
}

fn parse(text: &str) -> Result<Vec<NewTopic>, CliError> {
    let documents: Vec<Topics> = document::yaml(text).map_err(|error| {
        CliError::usage("the file is not a list of topics")
            .caused_by(error)
            .hint("each topic has a name and, optionally, partitions, replication_factor, configs and assign")
    })?;
    let topics: Vec<FileTopic> = documents.into_iter().flat_map(|topics| topics.0).collect();
    if topics.is_empty() {
        return Err(CliError::usage("the file contains no topics"));
    }
    let topics: Vec<NewTopic> = topics.into_iter().map(new_topic).collect::<Result<_, _>>()?;
    let mut names = BTreeSet::new();
    match topics.iter().find(|topic| !names.insert(topic.name.clone())) {
        Some(twice) => Err(CliError::usage(format!("duplicate topic \"{}\"", twice.name))),
        None => Ok(topics),
    }
}

fn config((key, value): (String, Scalar)) -> (String, String) {
    let value = in_kafkas_unit(&key, &value.into_text());
    (key, value)
}

fn new_topic(topic: FileTopic) -> Result<NewTopic, CliError> {
    let name = topic.name;
    let assignments = match topic.assign {
        None => Vec::new(),
        Some(Assignment::Text(text)) => parse_assignment(&text)?,
        Some(Assignment::Lists(lists)) => {
            if lists.iter().flatten().any(|id| id.0 < 0) || lists.iter().any(Vec::is_empty) {
                return Err(CliError::usage(format!("assign of topic \"{name}\" is not a list of brokers")));
            }
            lists.into_iter().map(|brokers| brokers.into_iter().map(|id| NodeId(id.0)).collect()).collect()
        }
    };
    let partitions = topic.partitions.map(|count| count.0);
    let replication_factor = topic.replication_factor.map(|count| count.0);
    if !assignments.is_empty() && (partitions.is_some() || replication_factor.is_some()) {
        let message = format!("topic \"{name}\" has both assign and partitions or replication_factor");
        return Err(CliError::usage(message).hint("assign already defines both"));
    }
    if partitions.is_some_and(|count| count < 1) || replication_factor.is_some_and(|n| n < 1) {
        return Err(CliError::usage(format!("topic \"{name}\" needs at least 1 partition and 1 replica")));
    }
    Ok(NewTopic {
        name,
        partitions,
        replication_factor,
        assignments,
        configs: topic.configs.into_iter().map(config).collect(),
    })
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
    // Throttles contain the replicas of the original topic, so they are not copied.
    let is_throttle = |key: &str| key.ends_with(".replication.throttled.replicas");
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
    let wrong = || {
        CliError::usage(format!("--assign {text} is not a list of brokers"))
            .hint("for example, 1:2:3,2:3:1 puts one partition on brokers 1, 2, 3 and the next on 2, 3, 1")
    };
    let node = |id: &str| id.trim().parse().ok().filter(|id| *id >= 0).map(NodeId).ok_or_else(wrong);
    text.split(',').map(|partition| partition.split(':').map(node).collect()).collect()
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
    fn topics_can_be_defined_in_yaml_and_json() {
        let yaml = "- name: a\n  partitions: 2\n  configs: {retention.ms: 5, preallocate: true, cleanup.policy: [compact, delete]}\n- name: b\n  assign: [[1, 2], [2, 3]]\n";
        let topics = parse(yaml).unwrap();
        assert_eq!((topics[0].partitions, topics[0].replication_factor), (Some(2), None));
        assert_eq!(topics[0].configs["retention.ms"], "5");
        assert_eq!(topics[0].configs["preallocate"], "true");
        assert_eq!(topics[0].configs["cleanup.policy"], "compact,delete");
        assert_eq!(topics[1].assignments, [[NodeId(1), NodeId(2)], [NodeId(2), NodeId(3)]]);
        let json = r#"[{"name": "a", "replication-factor": "3", "configs": {"cleanup.policy": "compact"}}]"#;
        assert_eq!(parse(json).unwrap()[0].replication_factor, Some(3));
    }

    #[test]
    fn invalid_file_is_rejected() {
        for wrong in [
            "[]",
            "topics: a",
            "- name: a\n  configs: {retention.ms: 1, retention.ms: 2}",
            "- name: a\n---\n- name: a",
            "- partitions: 1",
            "- name: a\n  partition: 1",
            "- name: a\n- name: a",
            "- name: a\n  partitions: 0",
            "- name: a\n  assign: '1:2'\n  partitions: 1",
            "- name: a\n  assign: [[]]",
        ] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn names_that_are_equal_in_metrics_collide() {
        let topic = |name: &str| NewTopic { name: name.to_owned(), ..NewTopic::default() };
        let topics = [topic("a.b"), topic("c"), topic("a_b")];
        assert_eq!(collisions(&topics), [("a.b", "a_b")]);
    }

    #[test]
    fn topics_can_share_settings_and_be_in_several_documents() {
        let yaml = "- &a {name: a, partitions: 2, configs: &c {retention.ms: 5, preallocate: true}}\n\
            - {<<: *a, name: 1.10, configs: {<<: *c, retention.ms: 6}}\n---\nname: c\n";
        let topics = parse(yaml).unwrap();
        assert_eq!(topics.iter().map(|topic| topic.name.as_str()).collect::<Vec<_>>(), ["a", "1.10", "c"]);
        assert_eq!(topics[1].partitions, Some(2));
        assert_eq!(topics[1].configs.values().collect::<Vec<_>>(), ["true", "6"]);
    }
}
