//! Finds the throttles that running moves need. A move whose configs cannot be read counts as throttled.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ConfigTarget, Reassignment, TopicPartition, list_items};
use kr_client::{Client, Error};
use kr_kafka::throttle_keys::DIRECTORY_RATE;

use super::limits::{ALL_REPLICAS, ThrottleKey};
use super::requests::{self, PresentValues};
use crate::reassign::active_throttles::are_directories_idle;

/// Brokers and topics of the throttled moves in progress.
#[derive(Debug, Default)]
pub(super) struct Needs {
    /// Partitions whose moves each resource throttles, or may throttle.
    moves: BTreeMap<ConfigTarget, Vec<TopicPartition>>,
    /// Resources of the moves that a list names one by one, as the tools for reassignments do.
    set_for_moves: BTreeSet<ConfigTarget>,
    /// Resources with a rate for log directories, whose brokers are known to copy nothing between those.
    idle_directories: BTreeSet<ConfigTarget>,
}

impl Needs {
    /// Reads the needs of these moves for the replication between brokers.
    pub(super) async fn from_moves(
        client: &Client,
        under_way: &BTreeMap<TopicPartition, Reassignment>,
    ) -> Self {
        let lists = requests::read(client, under_way.keys().map(topic_of).collect()).await;
        Self::from_lists(under_way, &lists)
    }

    /// Reads the needs of all running moves for these configs.
    pub(super) async fn read(client: &Client, keys: &[&ThrottleKey]) -> Result<Self, Error> {
        let mut needs = Self::from_moves(client, &client.list_reassignments(None).await?).await;
        for (target, _) in keys.iter().filter(|(_, name)| name == DIRECTORY_RATE) {
            if are_directories_idle(client, target).await {
                needs.idle_directories.insert(target.clone());
            }
        }
        Ok(needs)
    }

    fn from_lists(under_way: &BTreeMap<TopicPartition, Reassignment>, lists: &PresentValues) -> Self {
        let mut listed = BTreeSet::new();
        for ((topic, _), list) in &lists.values {
            let partitions =
                list_items(list).map(|entry| entry.split_once(':').map_or(entry, |(partition, _)| partition));
            listed.extend(partitions.map(|partition| (topic, partition)));
        }

        let mut needs = Self::default();
        for (name, moving) in under_way {
            let topic = topic_of(name);
            let is_named = listed.contains(&(&topic, &name.partition.to_string()));
            if !is_named && !listed.contains(&(&topic, ALL_REPLICAS)) && !lists.unread.contains_key(&topic) {
                continue;
            }

            let brokers = moving.replicas.iter().copied().map(ConfigTarget::Broker);
            for target in brokers.chain([topic, ConfigTarget::BrokerDefault]) {
                if is_named {
                    needs.set_for_moves.insert(target.clone());
                }
                needs.moves.entry(target).or_default().push(name.clone());
            }
        }
        needs
    }

    /// Returns true if a running move needs a config, or may need it.
    pub(super) fn contains(&self, (target, name): &ThrottleKey) -> bool {
        if name == DIRECTORY_RATE {
            !self.idle_directories.contains(target)
        } else {
            self.moves.contains_key(target)
        }
    }

    /// Returns true if a resource throttles other moves than these.
    pub(super) fn is_shared(&self, target: &ConfigTarget, own: &BTreeSet<&TopicPartition>) -> bool {
        self.moves.get(target).is_some_and(|moves| moves.iter().any(|name| !own.contains(name)))
    }

    /// Returns true if the throttle of a resource was set for a running move.
    pub(super) fn is_set_for_a_move(&self, target: &ConfigTarget) -> bool {
        self.set_for_moves.contains(target)
    }
}

fn topic_of(partition: &TopicPartition) -> ConfigTarget {
    ConfigTarget::Topic(partition.topic.to_string())
}

#[cfg(test)]
mod tests {
    use kr_kafka::throttle_keys::{RATES, REPLICAS};
    use kr_wire::ids::{NodeId, PartitionId};

    use super::*;
    use crate::report::Failure;

    /// Returns the brokers whose rates are needed while orders-1 moves from broker 1 to broker 2.
    fn needed_brokers(lists: &PresentValues) -> Vec<i32> {
        let moving = Reassignment {
            replicas: vec![NodeId(2), NodeId(1)],
            adding: vec![NodeId(2)],
            removing: vec![NodeId(1)],
        };
        let needs =
            Needs::from_lists(&[(TopicPartition::new("orders", PartitionId(1)), moving)].into(), lists);
        (1..=3)
            .filter(|id| needs.contains(&(ConfigTarget::Broker(NodeId(*id)), RATES[0].to_owned())))
            .collect()
    }

    #[test]
    fn move_needs_the_rates_of_its_brokers_if_a_list_covers_it() {
        for (list, brokers) in [("0:1,1:2", &[1, 2][..]), ("*", &[1, 2]), ("0:1,11:2", &[])] {
            let mut lists = PresentValues::default();
            lists
                .values
                .insert((ConfigTarget::Topic("orders".to_owned()), REPLICAS[1].to_owned()), list.to_owned());
            assert_eq!(needed_brokers(&lists), brokers, "{list}");
        }
    }

    #[test]
    fn move_with_unread_configs_counts_as_throttled() {
        let mut lists = PresentValues::default();
        lists
            .unread
            .insert(ConfigTarget::Topic("orders".to_owned()), Failure::new("DENIED", "orders", "denied"));

        assert_eq!(needed_brokers(&lists), [1, 2]);
    }
}
