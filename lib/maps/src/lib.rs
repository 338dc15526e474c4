//! Builds ordered maps with little machine code, and looks up many keys at once. [`SharedMap`] is cheap to clone.
//!
//! `collect()` into a `BTreeMap` compiles a stable sort for each call, because its comparison is a closure of that call.
//! Inserts share their code with all maps of the same type. Sets need no such help: their sort is shared too.
//!
//! Both ways give the same map. `collect()` remains the better one for a huge map on a hot path, because it fills the nodes.

mod shared;

use std::collections::BTreeMap;

pub use shared::SharedMap;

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

/// Returns the value of each key. Ascending keys take one pass over the map instead of one search each.
pub fn look_up_all<'a, K: Ord, V>(map: &'a BTreeMap<K, V>, keys: &[K]) -> Vec<Option<&'a V>> {
    if !keys.is_sorted() {
        return keys.iter().map(|key| map.get(key)).collect();
    }

    let mut values = Vec::with_capacity(keys.len());
    let mut entries = map.iter();
    let mut entry = entries.next();
    for key in keys {
        while entry.is_some_and(|(other, _)| other < key) {
            entry = entries.next();
        }
        values.push(entry.filter(|(other, _)| *other == key).map(|(_, value)| value));
    }
    values
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_repeated_and_unsorted_keys_are_looked_up() {
        let map = BTreeMap::from([(1, 'a'), (2, 'b'), (4, 'c')]);
        for keys in [[0, 2, 2, 3, 4, 5], [4, 1, 3, 2, 2, 0]] {
            assert_eq!(look_up_all(&map, &keys), keys.map(|key| map.get(&key)));
        }
    }

    #[test]
    fn repeated_keys_give_the_same_map_as_collect() {
        let pairs = [(2, "a"), (1, "b"), (2, "c")];
        assert_eq!(pairs.into_iter().collect_map(), pairs.into_iter().collect());
    }
}
