//! Selection of topics and their partitions: `orders`, `orders:3`, `orders:0,2-5`.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::TopicPartition;
use kr_maps::CollectMap;
use kr_wire::ids::PartitionId;

use crate::error::OpsError;
use crate::report::{Failure, successes};
use crate::topic::partition_set::{PartitionSet, unknown_partition};

/// Topic, or some of its partitions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicChoice {
    /// Name of the topic.
    pub topic: String,
    /// Selected partitions; `None` stands for all.
    pub partitions: Option<BTreeSet<i32>>,
}

impl TopicChoice {
    /// Returns true if the partition is selected.
    pub fn includes(&self, topic_partition: &TopicPartition) -> bool {
        let is_in = |wanted: &BTreeSet<i32>| wanted.contains(&topic_partition.partition.0);
        *self.topic == *topic_partition.topic && self.partitions.as_ref().is_none_or(is_in)
    }
}

impl std::fmt::Display for TopicChoice {
    /// Writes `TOPIC[:PARTITIONS]`.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Some(partitions) = &self.partitions else { return f.write_str(&self.topic) };
        let numbers: Vec<String> = partitions.iter().map(i32::to_string).collect();
        write!(f, "{}:{}", self.topic, numbers.join(","))
    }
}

/// Parses `TOPIC[:PARTITIONS]`.
pub fn parse(text: &str) -> Result<TopicChoice, String> {
    let Some((topic, list)) = text.rsplit_once(':') else {
        return Ok(TopicChoice { topic: text.to_owned(), partitions: None });
    };
    let partitions: PartitionSet = list.parse()?;
    Ok(TopicChoice { topic: topic.to_owned(), partitions: Some(partitions.ids()) })
}

/// Returns an error if one of the choices selects none of the offsets that are copied from `source`.
pub fn check_choices<'a>(
    choices: &[TopicChoice],
    partitions: impl Iterator<Item = &'a TopicPartition> + Clone,
    source: &str,
) -> Result<(), OpsError> {
    match choices.iter().find(|choice| !partitions.clone().any(|partition| choice.includes(partition))) {
        Some(TopicChoice { topic, .. }) => Err(OpsError::failed(format!(
            "{source} has no offsets in the selected partitions of topic \"{topic}\""
        ))),
        None => Ok(()),
    }
}

/// Returns the selected partitions that exist, and a failure for each missing one.
pub async fn resolve(
    client: &Client,
    choices: &[TopicChoice],
) -> Result<(BTreeSet<TopicPartition>, Vec<Failure>), OpsError> {
    let mut names: Vec<&str> = choices.iter().map(|choice| choice.topic.as_str()).collect();
    names.sort_unstable();
    names.dedup();

    let mut failures = Vec::new();
    let known: BTreeMap<String, Vec<PartitionId>> =
        successes(client.describe_topics(&names).await?, &mut failures)
            .into_iter()
            .map(|(name, topic)| (name, topic.partitions.iter().map(|partition| partition.id).collect()))
            .collect_map();

    let mut partitions = BTreeSet::new();
    for choice in choices {
        let Some(existing) = known.get(&choice.topic) else { continue };
        let topic_partition = |id: PartitionId| TopicPartition::new(choice.topic.as_str(), id);
        match &choice.partitions {
            None => partitions.extend(existing.iter().copied().map(topic_partition)),
            Some(wanted) => {
                for id in wanted.iter().copied().map(PartitionId) {
                    if existing.binary_search(&id).is_ok() {
                        partitions.insert(topic_partition(id));
                    } else {
                        failures.push(unknown_partition(&topic_partition(id), existing.len()));
                    }
                }
            }
        }
    }
    Ok((partitions, failures))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partitions_can_be_numbers_and_ranges() {
        let all = parse("orders").unwrap();
        assert_eq!((all.topic.as_str(), all.partitions), ("orders", None));
        let some = parse("orders:0,2-4").unwrap();
        assert_eq!((some.topic.as_str(), some.partitions), ("orders", Some(BTreeSet::from([0, 2, 3, 4]))));
        for wrong in ["orders:", "orders:x", "orders:3-1", "orders:-1", "orders:0-2147483647"] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
    }
}
