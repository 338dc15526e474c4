//! Sets of partition numbers, such as `0,2,4-7`, and the failures for partitions that do not exist.

use std::collections::BTreeSet;
use std::str::FromStr;

use kr_client::admin::TopicPartition;
use kr_client::cluster_view::Topic;
use kr_text::count::counted;
use kr_text::ranges::Ranges;
use kr_wire::ids::PartitionId;

use crate::report::Failure;

/// Set of partition numbers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionSet(Ranges);

impl PartitionSet {
    /// Returns true if the set contains the partition.
    pub fn contains(&self, partition: PartitionId) -> bool {
        self.0.contains(partition.0)
    }

    /// Returns the partition numbers in ascending order.
    pub fn ids(&self) -> BTreeSet<i32> {
        self.0.numbers().collect()
    }

    /// Returns the first number in the set that is at least `count`, such as the number of partitions of a topic.
    pub fn first_from(&self, count: i32) -> Option<i32> {
        let above = self.0.iter().filter(|range| *range.end() >= count);
        above.map(|range| *range.start().max(&count)).min()
    }

    /// Returns a single failure for all partitions that the topic does not have.
    pub fn missing(&self, topic: &Topic) -> Option<Failure> {
        let count = i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX);
        let missing = self.0.iter().filter(|range| *range.end() >= count);
        let numbers: Vec<String> = missing.map(|range| range.start().max(&count).to_string()).collect();
        if numbers.is_empty() {
            return None;
        }

        let message = format!("topic \"{}\" has no partition {}", topic.name, numbers.join(", "));
        let hint = format!("it has {}, counted from 0", counted(count, "partition"));
        Some(Failure::new("UNKNOWN_TOPIC_OR_PARTITION", &topic.name, message).hint(hint))
    }
}

impl FromStr for PartitionSet {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Ranges::parse(text, "partitions").map(Self)
    }
}

/// Returns the failure for a partition that does not exist. The topic has `count` partitions.
pub fn unknown_partition(partition: &TopicPartition, count: usize) -> Failure {
    let reason = format!("the topic has {}", counted(count, "partition"));
    let code = kr_client::ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    Failure::of(
        partition.to_string(),
        &kr_client::Error::broker(format!("find {partition}"), code, Some(&reason)),
    )
}

/// Parses `orders-3` or `orders:3`.
pub fn parse_partition(text: &str) -> Result<TopicPartition, String> {
    let wrong = || format!("`{text}` is not TOPIC-PARTITION");
    let (topic, index) = text.rsplit_once(['-', ':']).ok_or_else(wrong)?;
    let index = index.parse::<i32>().ok().filter(|index| *index >= 0).ok_or_else(wrong)?;
    if topic.is_empty() { Err(wrong()) } else { Ok(TopicPartition::new(topic, PartitionId(index))) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn set_consists_of_numbers_and_ranges() {
        let set: PartitionSet = "0,2,4-6".parse().unwrap();
        let inside: Vec<i32> = (0..9).filter(|id| set.contains(PartitionId(*id))).collect();
        assert_eq!(inside, [0, 2, 4, 5, 6]);
        assert_eq!(set.ids(), BTreeSet::from([0, 2, 4, 5, 6]));
        assert_eq!((set.first_from(5), set.first_from(3), set.first_from(7)), (Some(5), Some(4), None));
    }

    #[test]
    fn last_number_is_the_partition() {
        assert_eq!(parse_partition("a-b-12"), Ok(TopicPartition::new("a-b", PartitionId(12))));
        assert_eq!(parse_partition("a-b:3"), Ok(TopicPartition::new("a-b", PartitionId(3))));
        for wrong in ["a", "a-", "-1", "a-b", "a--", "a--1x"] {
            assert!(parse_partition(wrong).is_err(), "{wrong}");
        }
    }
}
