//! Uniform assignor for groups whose members have different subscriptions. Kafka:
//! `UniformHeterogeneousAssignmentBuilder`.
//!
//! Members keep their previous partitions. Each free partition goes to the subscriber with the fewest partitions. Then
//! partitions move from subscribers with many to subscribers with few, until no move improves the balance.

use std::collections::{BTreeMap, BTreeSet};

use kr_maps::CollectMap;
use kr_wire::ids::{PartitionId, TopicId};

use super::{Subscriber, Targets};

/// Maximum number of passes over all topics. A few passes are enough, since each pass balances every topic as far as
/// possible.
const MAX_ROUNDS: usize = 16;

/// Assignment under construction. Members are identified by their index.
struct Balance {
    /// Number of partitions of each member.
    loads: Vec<usize>,
    subscribers: BTreeMap<TopicId, Vec<usize>>,
    /// Partitions of each topic, by member.
    owned: BTreeMap<TopicId, BTreeMap<usize, BTreeSet<PartitionId>>>,
}

/// Computes the target assignment.
pub(super) fn assign(members: &[&Subscriber], topics: &BTreeMap<TopicId, i32>) -> Targets {
    let mut balance = Balance::new(members, topics);
    balance.assign_free_partitions(members, topics);
    for _ in 0..MAX_ROUNDS {
        let moved = topics.keys().filter(|topic| balance.balance_topic(**topic)).count();
        if moved == 0 {
            break;
        }
    }
    let mut targets = Targets::new();
    for (topic, owners) in balance.owned {
        for (member, partitions) in owners.into_iter().filter(|(_, partitions)| !partitions.is_empty()) {
            targets.entry(members[member].id.clone()).or_default().insert(topic, partitions);
        }
    }
    targets
}

impl Balance {
    fn new(members: &[&Subscriber], topics: &BTreeMap<TopicId, i32>) -> Self {
        let subscribers = |topic: &TopicId| -> Vec<usize> {
            let all = members.iter().enumerate();
            all.filter(|(_, member)| member.topics.contains(topic)).map(|(index, _)| index).collect()
        };
        Self {
            loads: vec![0; members.len()],
            subscribers: topics.keys().map(|topic| (*topic, subscribers(topic))).collect_map(),
            owned: BTreeMap::new(),
        }
    }

    fn give(&mut self, topic: TopicId, partition: PartitionId, member: usize) {
        self.owned.entry(topic).or_default().entry(member).or_default().insert(partition);
        self.loads[member] += 1;
    }

    /// Returns the previous partitions to the members, then gives each free partition to the subscriber with the fewest
    /// partitions.
    fn assign_free_partitions(&mut self, members: &[&Subscriber], topics: &BTreeMap<TopicId, i32>) {
        let mut free: Vec<(TopicId, PartitionId)> = Vec::new();
        for (topic, count) in topics {
            for partition in (0..*count).map(PartitionId) {
                let had = |member: &usize| {
                    members[*member].previous.get(topic).is_some_and(|set| set.contains(&partition))
                };
                let owner = self.subscribers[topic].iter().copied().find(had);
                match owner {
                    Some(member) => self.give(*topic, partition, member),
                    None => free.push((*topic, partition)),
                }
            }
        }
        // Topics with few subscribers go first, because they offer the least choice.
        free.sort_by_key(|(topic, partition)| (self.subscribers[topic].len(), *topic, *partition));
        for (topic, partition) in free {
            let least = self.subscribers[&topic].iter().copied().min_by_key(|member| self.loads[*member]);
            if let Some(member) = least {
                self.give(topic, partition, member);
            }
        }
    }

    /// Moves partitions of a topic until its subscribers are as balanced as possible. Returns `true` if any partition
    /// moved.
    fn balance_topic(&mut self, topic: TopicId) -> bool {
        let mut any_moved = false;
        loop {
            let loads = &self.loads;
            let Some(owners) = self.owned.get_mut(&topic) else { return any_moved };
            let givers = owners.iter().filter(|(_, partitions)| !partitions.is_empty());
            let Some(most) = givers.map(|(member, _)| *member).max_by_key(|member| loads[*member]) else {
                return any_moved;
            };
            let takers = self.subscribers[&topic].iter().copied();
            let Some(least) = takers.min_by_key(|member| loads[*member]) else { return any_moved };
            if loads[most] <= loads[least] + 1 {
                return any_moved;
            }
            let Some(partition) = owners.get_mut(&most).and_then(BTreeSet::pop_last) else {
                return any_moved;
            };
            self.loads[most] -= 1;
            self.give(topic, partition, least);
            any_moved = true;
        }
    }
}
