//! Ordered map for the tables that have an entry for most partitions of a broker.
//!
//! Requests and metadata list partitions by topic, and each step looks its partition up again. The map therefore remembers
//! the last block that it has found, which saves most searches of a tree with 100,000 entries.

use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};

use kr_wire::ids::{PartitionId, TopicId};

use crate::partition_key::PartitionKey;

/// Number of consecutive partitions that share a block. An insertion moves at most half as many entries.
const BLOCK_PARTITIONS: i32 = 128;

/// Topic of a block, and its number within the topic.
type BlockId<T> = (T, i32);

fn block_number(partition: PartitionId) -> i32 {
    partition.0.div_euclid(BLOCK_PARTITIONS)
}

/// Map that behaves like a `BTreeMap<PartitionKey<T>, V>`.
#[derive(Debug)]
pub(super) struct PartitionMap<V, T = TopicId> {
    /// Blocks with at least one entry, in no particular order.
    blocks: Vec<Block<V, T>>,
    /// Position of each block in `blocks`.
    positions: BTreeMap<BlockId<T>, usize>,
    /// Position to try first. It may be outdated.
    last_found: Cell<usize>,
}

#[derive(Debug)]
struct Block<V, T> {
    id: BlockId<T>,
    /// Entries in ascending order, in which they are usually added and removed too.
    entries: VecDeque<(PartitionId, V)>,
}

impl<V, T> Block<V, T> {
    fn search(&self, partition: PartitionId) -> Result<usize, usize> {
        // Most blocks have no gaps. In a large map, each step of a binary search would miss the CPU's cache.
        let without_gaps = partition.0.rem_euclid(BLOCK_PARTITIONS).unsigned_abs() as usize;
        if self.entries.get(without_gaps).is_some_and(|(found, _)| *found == partition) {
            return Ok(without_gaps);
        }
        self.entries.binary_search_by_key(&partition, |(partition, _)| *partition)
    }
}

impl<V, T> Default for PartitionMap<V, T> {
    fn default() -> Self {
        Self { blocks: Vec::new(), positions: BTreeMap::new(), last_found: Cell::new(0) }
    }
}

impl<V, T: Clone + Ord> PartitionMap<V, T> {
    pub(super) fn len(&self) -> usize {
        self.blocks.iter().map(|block| block.entries.len()).sum()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.blocks.is_empty()
    }

    pub(super) fn contains_key(&self, key: &PartitionKey<T>) -> bool {
        self.get(key).is_some()
    }

    pub(super) fn get(&self, key: &PartitionKey<T>) -> Option<&V> {
        let block = &self.blocks[self.position(key)?];
        Some(&block.entries[block.search(key.partition).ok()?].1)
    }

    pub(super) fn get_mut(&mut self, key: &PartitionKey<T>) -> Option<&mut V> {
        let position = self.position(key)?;
        let block = &mut self.blocks[position];
        let index = block.search(key.partition).ok()?;
        Some(&mut block.entries[index].1)
    }

    /// Sets the value of a partition, and returns the previous one.
    pub(super) fn insert(&mut self, key: PartitionKey<T>, value: V) -> Option<V> {
        let Some(position) = self.position(&key) else {
            self.last_found.set(self.blocks.len());
            let id = (key.topic, block_number(key.partition));
            self.positions.insert(id.clone(), self.blocks.len());
            self.blocks.push(Block { id, entries: [(key.partition, value)].into() });
            return None;
        };

        let block = &mut self.blocks[position];
        match block.search(key.partition) {
            Ok(index) => Some(std::mem::replace(&mut block.entries[index].1, value)),
            Err(index) => {
                block.entries.insert(index, (key.partition, value));
                None
            }
        }
    }

    pub(super) fn remove(&mut self, key: &PartitionKey<T>) -> Option<V> {
        let position = self.position(key)?;
        let block = &mut self.blocks[position];
        let (_, value) = block.entries.remove(block.search(key.partition).ok()?)?;

        if block.entries.is_empty() {
            self.positions.remove(&block.id);
            self.blocks.swap_remove(position);
            if let Some(moved) = self.blocks.get(position) {
                self.positions.insert(moved.id.clone(), position);
            }
        }
        Some(value)
    }

    /// Returns the entries in ascending order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (PartitionKey<T>, &V)> {
        self.positions.iter().flat_map(|((topic, _), position)| {
            let entries = self.blocks[*position].entries.iter();
            entries.map(|(partition, value)| {
                (PartitionKey { topic: topic.clone(), partition: *partition }, value)
            })
        })
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = PartitionKey<T>> {
        self.iter().map(|(key, _)| key)
    }

    pub(super) fn into_values(mut self) -> impl Iterator<Item = V> {
        let take = move |position: usize| std::mem::take(&mut self.blocks[position].entries);
        self.positions.into_values().flat_map(take).map(|(_, value)| value)
    }

    fn position(&self, key: &PartitionKey<T>) -> Option<usize> {
        let number = block_number(key.partition);
        let is_last_found = self
            .blocks
            .get(self.last_found.get())
            .is_some_and(|last| last.id.1 == number && last.id.0 == key.topic);
        if !is_last_found {
            self.last_found.set(*self.positions.get(&(key.topic.clone(), number))?);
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
            let partition = PartitionId(
                [-1, 0, 1, BLOCK_PARTITIONS - 1, BLOCK_PARTITIONS, i32::MAX][rng.next_u32() as usize % 6],
            );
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
