//! Size of the records that are ready for a waiting fetch, so that a change of one partition does not read all others.

use std::collections::BTreeMap;

/// Bytes for each partition, which `K` identifies.
#[derive(Debug)]
pub(crate) struct AvailableBytes<K> {
    by_partition: BTreeMap<K, usize>,
    total: usize,
}

impl<K> Default for AvailableBytes<K> {
    fn default() -> Self {
        Self { by_partition: BTreeMap::new(), total: 0 }
    }
}

impl<K: Ord> AvailableBytes<K> {
    pub(crate) fn set(&mut self, partition: K, bytes: usize) {
        self.total += bytes;
        self.total -= self.by_partition.insert(partition, bytes).unwrap_or(0);
    }

    pub(crate) fn total(&self) -> usize {
        self.total
    }
}
