//! The one definition of a stale throttle: no running move needs it, and it is not a standing one.
//!
//! A move needs the lists of its topic and the rates of its brokers if one of these lists covers its partition. A standing
//! throttle was there before a throttled run of `kr` began, and still has that value.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ConfigTarget, Reassignment, TopicPartition, list_items};
use kr_kafka::throttle_keys::DIRECTORY_RATE;

/// List of throttled replicas that includes all replicas of a topic.
pub const ALL_REPLICAS: &str = "*";

/// One throttle config of a broker or topic.
pub type ThrottleKey = (ConfigTarget, String);

/// Values of the throttles that the operator wants while nothing moves.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StandingThrottles(pub BTreeMap<ThrottleKey, String>);

impl StandingThrottles {
    /// Returns the rate or the entries of a present value that are standing.
    pub fn part_of<'a>(&self, key: &ThrottleKey, value: &'a str) -> Vec<&'a str> {
        let standing: BTreeSet<&str> =
            self.0.get(key).into_iter().flat_map(|list| list_items(list)).collect();
        list_items(value).filter(|item| standing.contains(item)).collect()
    }
}

/// Brokers and topics of the throttled moves in progress.
#[derive(Debug, Default)]
pub struct ThrottleNeeds {
    /// Partitions whose moves each resource throttles, or may throttle.
    moves: BTreeMap<ConfigTarget, Vec<TopicPartition>>,
    /// Resources of the moves that a list names one by one, as the tools for reassignments do.
    set_for_moves: BTreeSet<ConfigTarget>,
    /// Resources with a rate for log directories, whose brokers are known to copy nothing between those.
    pub idle_directories: BTreeSet<ConfigTarget>,
}

impl ThrottleNeeds {
    /// Finds the needs of moves. `lists` returns the throttled replicas of a topic, or `None` if they are unknown. Its moves
    /// then count as throttled.
    pub fn new<'a>(
        under_way: &BTreeMap<TopicPartition, Reassignment>,
        lists: impl Fn(&str) -> Option<Vec<&'a str>>,
    ) -> Self {
        let mut listed_by_topic = BTreeMap::new();
        let mut needs = Self::default();
        for (name, moving) in under_way {
            let listed = listed_by_topic.entry(&name.topic).or_insert_with(|| {
                listed_partitions(&lists(&name.topic).unwrap_or_else(|| vec![ALL_REPLICAS]))
            });
            let is_named = listed.contains(name.partition.to_string().as_str());
            if !is_named && !listed.contains(ALL_REPLICAS) {
                continue;
            }

            let brokers = moving.replicas.iter().copied().map(ConfigTarget::Broker);
            for target in
                brokers.chain([ConfigTarget::Topic(name.topic.to_string()), ConfigTarget::BrokerDefault])
            {
                if is_named {
                    needs.set_for_moves.insert(target.clone());
                }
                needs.moves.entry(target).or_default().push(name.clone());
            }
        }
        needs
    }

    /// Returns true if a config with this value is stale.
    pub fn is_stale(&self, key: &ThrottleKey, value: &str, standing: &StandingThrottles) -> bool {
        !self.contains(key) && standing.part_of(key, value).len() < list_items(value).count()
    }

    /// Returns true if a running move needs a config, or may need it.
    pub fn contains(&self, (target, name): &ThrottleKey) -> bool {
        if name == DIRECTORY_RATE {
            !self.idle_directories.contains(target)
        } else {
            self.moves.contains_key(target)
        }
    }

    /// Returns true if a resource throttles other moves than these.
    pub fn is_shared(&self, target: &ConfigTarget, own: &BTreeSet<&TopicPartition>) -> bool {
        self.moves.get(target).is_some_and(|moves| moves.iter().any(|name| !own.contains(name)))
    }

    /// Returns true if the throttle of a resource was set for a running move.
    pub fn is_set_for_a_move(&self, target: &ConfigTarget) -> bool {
        self.set_for_moves.contains(target)
    }
}

/// Returns the part of each entry before its broker.
fn listed_partitions<'a>(lists: &[&'a str]) -> BTreeSet<&'a str> {
    let entries = lists.iter().copied().flat_map(list_items);
    entries.map(|entry| entry.split_once(':').map_or(entry, |(partition, _)| partition)).collect()
}

#[cfg(test)]
mod tests {
    use kr_kafka::throttle_keys::{RATES, REPLICAS};
    use kr_wire::ids::{NodeId, PartitionId};

    use super::*;

    fn rate_of(broker: i32) -> ThrottleKey {
        (ConfigTarget::Broker(NodeId(broker)), RATES[0].to_owned())
    }

    #[test]
    fn move_needs_the_rates_of_its_brokers_if_a_list_may_cover_it() {
        let moving = Reassignment {
            replicas: vec![NodeId(2), NodeId(1)],
            adding: vec![NodeId(2)],
            removing: vec![NodeId(1)],
        };
        let under_way = [(TopicPartition::new("orders", PartitionId(1)), moving)].into();

        for (list, needed) in
            [(Some("0:1,1:2"), &[1, 2][..]), (Some("*"), &[1, 2]), (None, &[1, 2]), (Some("0:1,11:2"), &[])]
        {
            let needs = ThrottleNeeds::new(&under_way, |_| list.map(|list| vec![list]));
            let brokers: Vec<i32> = (1..=3).filter(|id| needs.contains(&rate_of(*id))).collect();
            assert_eq!(brokers, needed, "{list:?}");
        }
    }

    #[test]
    fn unneeded_throttle_is_stale_unless_all_of_it_is_standing() {
        let list = (ConfigTarget::Topic("orders".to_owned()), REPLICAS[0].to_owned());
        let standing =
            StandingThrottles([(rate_of(1), "70".to_owned()), (list.clone(), "7:1,8:1".to_owned())].into());

        for (key, value, is_stale) in [
            (&rate_of(1), "70", false),
            (&rate_of(1), "7", true),
            (&rate_of(2), "70", true),
            (&list, "8:1", false),
            (&list, "", false),
            (&list, "7:1,0:2", true),
        ] {
            assert_eq!(ThrottleNeeds::default().is_stale(key, value, &standing), is_stale, "{key:?} {value}");
        }
    }
}
