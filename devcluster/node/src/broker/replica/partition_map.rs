//! Ordered map for the tables that have an entry for most partitions of a broker.
//!
//! Requests and metadata list partitions by topic, and each step looks its partition up again. The map therefore remembers
//! the last topic that it has found, which saves most searches of a tree with 100,000 entries.

use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};

use kr_wire::ids::{PartitionId, TopicId};

use crate::partition_key::PartitionKey;

/// Map that behaves like a `BTreeMap<PartitionKey<T>, V>`.
#[derive(Debug)]
pub(super) struct PartitionMap<V, T = TopicId> {
    /// Topics with at least one entry, in no particular order.
    topics: Vec<TopicEntries<V, T>>,
    /// Position of each topic in `topics`.
    positions: BTreeMap<T, usize>,
    /// Position to try first. It may be outdated.
    last_found: Cell<usize>,
}

#[derive(Debug)]
struct TopicEntries<V, T> {
    topic: T,
    /// Entries in ascending order, in which they are usually added and removed too.
    entries: VecDeque<(PartitionId, V)>,
}

impl<V, T> TopicEntries<V, T> {
    fn search(&self, partition: PartitionId) -> Result<usize, usize> {
        self.entries.binary_search_by_key(&partition, |(partition, _)| *partition)
    }
}

impl<V, T> Default for PartitionMap<V, T> {
    fn default() -> Self {
        Self { topics: Vec::new(), positions: BTreeMap::new(), last_found: Cell::new(0) }
    }
}

impl<V, T: Clone + Ord> PartitionMap<V, T> {
    pub(super) fn len(&self) -> usize {
        self.topics.iter().map(|topic| topic.entries.len()).sum()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.topics.is_empty()
    }

    pub(super) fn contains_key(&self, key: &PartitionKey<T>) -> bool {
        self.get(key).is_some()
    }

    pub(super) fn get(&self, key: &PartitionKey<T>) -> Option<&V> {
        let topic = &self.topics[self.position(&key.topic)?];
        Some(&topic.entries[topic.search(key.partition).ok()?].1)
    }

    pub(super) fn get_mut(&mut self, key: &PartitionKey<T>) -> Option<&mut V> {
        let position = self.position(&key.topic)?;
        let topic = &mut self.topics[position];
        let index = topic.search(key.partition).ok()?;
        Some(&mut topic.entries[index].1)
    }

    /// Sets the value of a partition, and returns the previous one.
    pub(super) fn insert(&mut self, key: PartitionKey<T>, value: V) -> Option<V> {
        let Some(position) = self.position(&key.topic) else {
            self.last_found.set(self.topics.len());
            self.positions.insert(key.topic.clone(), self.topics.len());
            self.topics.push(TopicEntries { topic: key.topic, entries: [(key.partition, value)].into() });
            return None;
        };

        let topic = &mut self.topics[position];
        match topic.search(key.partition) {
            Ok(index) => Some(std::mem::replace(&mut topic.entries[index].1, value)),
            Err(index) => {
                topic.entries.insert(index, (key.partition, value));
                None
            }
        }
    }

    pub(super) fn remove(&mut self, key: &PartitionKey<T>) -> Option<V> {
        let position = self.position(&key.topic)?;
        let topic = &mut self.topics[position];
        let (_, value) = topic.entries.remove(topic.search(key.partition).ok()?)?;

        if topic.entries.is_empty() {
            self.positions.remove(&key.topic);
            self.topics.swap_remove(position);
            if let Some(moved) = self.topics.get(position) {
                self.positions.insert(moved.topic.clone(), position);
            }
        }
        Some(value)
    }

    /// Returns the entries in ascending order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (PartitionKey<T>, &V)> {
        self.positions.iter().flat_map(|(topic, position)| {
            let entries = self.topics[*position].entries.iter();
            entries.map(|(partition, value)| {
                (PartitionKey { topic: topic.clone(), partition: *partition }, value)
            })
        })
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = PartitionKey<T>> {
        self.iter().map(|(key, _)| key)
    }

    pub(super) fn into_values(mut self) -> impl Iterator<Item = V> {
        let take = move |position: usize| std::mem::take(&mut self.topics[position].entries);
        self.positions.into_values().flat_map(take).map(|(_, value)| value)
    }

    fn position(&self, topic: &T) -> Option<usize> {
        let is_last_found = self.topics.get(self.last_found.get()).is_some_and(|last| last.topic == *topic);
        if !is_last_found {
            self.last_found.set(*self.positions.get(topic)?);
        }
        Some(self.last_found.get())
    }
}

#[cfg(test)]
mod tests {
    use rand_chacha::ChaCha8Rng;
    use rand_chacha::rand_core::{Rng, SeedableRng};

    use super::*;

    #[test]
    fn random_operations_give_the_same_results_as_a_tree() {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let mut map = PartitionMap::default();
        let mut tree = BTreeMap::new();
        for step in 0..5000 {
            let partition = PartitionId((rng.next_u32() % 4) as i32 - 1);
            let key = PartitionKey { topic: rng.next_u32() % 4, partition };
            match rng.next_u32() % 5 {
                0 => assert_eq!(map.insert(key, step), tree.insert(key, step)),
                1 => assert_eq!(map.get(&key), tree.get(&key)),
                2 => assert_eq!(map.get_mut(&key), tree.get_mut(&key)),
                _ => assert_eq!(map.remove(&key), tree.remove(&key)),
            }

            assert!(map.iter().eq(tree.iter().map(|(key, value)| (*key, value))), "step {step}");
            assert_eq!((map.len(), map.is_empty()), (tree.len(), tree.is_empty()));
        }
        assert!(map.into_values().eq(tree.into_values()));
    }
}
