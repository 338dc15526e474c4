//! Builds ordered maps with little machine code.
//!
//! `collect()` into a `BTreeMap` compiles a stable sort for each call, because its comparison is a closure of that call.
//! Inserts share their code with all maps of the same type. Sets need no such help: their sort is shared too.
//!
//! Both ways give the same map. `collect()` remains the better one for a huge map on a hot path, because it fills the nodes.

use std::collections::BTreeMap;

/// Adds [`collect_map`](Self::collect_map) to iterators over pairs.
pub trait CollectMap<K: Ord, V>: Iterator<Item = (K, V)> + Sized {
    /// Returns the pairs as a map. For equal keys, the last value stays.
    fn collect_map(self) -> BTreeMap<K, V> {
        let mut map = BTreeMap::new();
        for (key, value) in self {
            map.insert(key, value);
        }
        map
    }
}

impl<K: Ord, V, I: Iterator<Item = (K, V)>> CollectMap<K, V> for I {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_keys_give_the_same_map_as_collect() {
        let pairs = [(2, "a"), (1, "b"), (2, "c")];
        assert_eq!(pairs.into_iter().collect_map(), pairs.into_iter().collect());
    }
}
