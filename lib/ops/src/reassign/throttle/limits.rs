//! Computes the throttle configs for a list of moves.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{CONFIG_VALUE_BYTES_MAX, ConfigTarget, list_items};
use kr_health::{ALL_REPLICAS, ThrottleKey};
use kr_kafka::throttle_keys::{DIRECTORY_RATE, RATES, REPLICAS};
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;

use crate::reassign::plan::Move;

/// Throttle configs to set.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// Rates of each broker in bytes per second, by config.
    pub brokers: BTreeMap<NodeId, BTreeMap<&'static str, u64>>,
    /// Throttled replicas of each topic: leaders, then followers.
    pub topics: BTreeMap<String, [String; 2]>,
}

impl Limits {
    /// Returns true if there are no configs to set.
    pub fn is_empty(&self) -> bool {
        self.brokers.is_empty()
    }

    /// Returns each config with its rate, or with the replicas that it must list.
    pub(super) fn configs(&self) -> BTreeMap<ThrottleKey, String> {
        let mut configs = BTreeMap::new();
        for (broker, rates) in &self.brokers {
            for (name, rate) in rates {
                configs.insert((ConfigTarget::Broker(*broker), (*name).to_owned()), rate.to_string());
            }
        }
        for (topic, lists) in &self.topics {
            for (name, list) in REPLICAS.into_iter().zip(lists) {
                configs.insert((ConfigTarget::Topic(topic.clone()), name.to_owned()), list.clone());
            }
        }
        configs
    }

    /// Adds a throttle for moves between the directories of these brokers.
    pub fn add_directories(&mut self, brokers: impl IntoIterator<Item = NodeId>, rate: u64) {
        for broker in brokers {
            self.brokers.entry(broker).or_default().insert(DIRECTORY_RATE, rate);
        }
    }
}

/// Builds a throttle for exactly the moving replicas: all existing replicas may send, all new ones receive.
pub fn limits(moves: &[Move], rate: u64) -> Limits {
    let mut brokers = BTreeSet::new();
    let mut topics: BTreeMap<String, [Vec<String>; 2]> = BTreeMap::new();
    for change in moves.iter().filter(|change| change.adding().next().is_some()) {
        let name = &change.partition;
        let entry = |node: NodeId| format!("{}:{node}", name.partition);
        let [leaders, followers] = topics.entry(name.topic.to_string()).or_default();
        leaders.extend(change.from.iter().copied().map(entry));
        followers.extend(change.adding().map(entry));
        brokers.extend(change.from.iter().copied().chain(change.adding()));
    }
    let topics =
        topics.into_iter().map(|(topic, lists)| (topic, lists.map(|list| list.join(",")))).collect_map();
    let brokers = brokers.into_iter().map(|broker| (broker, RATES.map(|key| (key, rate)).into()));
    Limits { brokers: brokers.collect_map(), topics }
}

/// Adds replicas to a list. If the result is too long for a config, all replicas of the topic are throttled.
pub(super) fn add_to_list(list: &str, added: &str) -> String {
    let mut known: BTreeSet<&str> = list_items(list).collect();
    let new = list_items(added).filter(|entry| known.insert(entry));
    let joined = list_items(list).chain(new).collect::<Vec<_>>().join(",");

    if known.contains(ALL_REPLICAS) || joined.len() > CONFIG_VALUE_BYTES_MAX {
        ALL_REPLICAS.to_owned()
    } else {
        joined
    }
}

#[cfg(test)]
mod tests {
    use kr_client::admin::TopicPartition;
    use kr_wire::ids::PartitionId;

    use super::*;

    fn change(partition: i32, from: &[i32], to: &[i32]) -> Move {
        let nodes = |ids: &[i32]| ids.iter().copied().map(NodeId).collect();
        let partition = TopicPartition::new("orders", PartitionId(partition));
        Move { partition, from: nodes(from), to: nodes(to), bytes: None }
    }

    #[test]
    fn only_moving_replicas_are_throttled() {
        let moves =
            [change(0, &[1, 2], &[1, 3]), change(1, &[2, 1], &[1, 2]), change(2, &[1, 2, 3], &[1, 2])];
        let mut limits = limits(&moves, 7);
        let lists = ["0:1,0:2".to_owned(), "0:3".to_owned()];
        assert_eq!(limits.topics, BTreeMap::from([("orders".to_owned(), lists)]));
        let rates: BTreeMap<&str, u64> = RATES.map(|key| (key, 7)).into();
        assert_eq!(limits.brokers, [1, 2, 3].map(|id| (NodeId(id), rates.clone())).into());
        limits.add_directories([NodeId(3), NodeId(4)], 9);
        assert_eq!(limits.brokers[&NodeId(3)].len(), 3);
        assert_eq!(limits.brokers[&NodeId(4)], BTreeMap::from([(DIRECTORY_RATE, 9)]));
    }

    #[test]
    fn throttle_extends_existing_lists_and_keeps_a_star() {
        assert_eq!(add_to_list("", "0:1,0:2,0:1"), "0:1,0:2");
        assert_eq!(add_to_list("*", "0:1"), "*");
        assert_eq!(add_to_list("7:1,0:1", "0:1,0:2"), "7:1,0:1,0:2");
    }

    #[test]
    fn list_that_is_too_long_for_a_config_becomes_a_star() {
        let longest =
            (10_000..14_096).map(|partition| format!("{partition}:1")).collect::<Vec<_>>().join(",");

        assert_eq!(add_to_list("", &longest).len(), CONFIG_VALUE_BYTES_MAX);
        assert_eq!(add_to_list("0:1", &longest), "*");
    }
}
