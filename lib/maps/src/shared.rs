//! Persistent ordered map, with the method names of `BTreeMap`.

use std::borrow::Borrow;
use std::fmt;
use std::ops::{Bound, Index};

use immutable_chunkmap::map::Map;

/// Entries per node of the tree. Even a map with one entry allocates a whole node, and most topics are that small.
const NODE_ENTRIES: usize = 16;

/// Ordered map whose clones share their entries. A clone takes constant time, and a change logarithmic time.
#[derive(Clone, PartialEq, Eq)]
pub struct SharedMap<K: Ord + Clone, V: Clone>(Map<K, V, NODE_ENTRIES>);

impl<K: Ord + Clone, V: Clone> SharedMap<K, V> {
    /// Returns the number of entries.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns true if there are no entries.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the value of a key.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.0.get(key)
    }

    /// Returns true if the key has a value.
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.get(key).is_some()
    }

    /// Returns the value of a key for a change, which other clones do not see.
    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        self.0.get_mut_cow(key)
    }

    /// Like [`SharedMap::get_mut`], but first inserts the default value if the key has none.
    pub fn get_or_default(&mut self, key: K) -> &mut V
    where
        V: Default,
    {
        self.0.get_or_default_cow(key)
    }

    /// Sets the value of a key, and returns the previous one.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        self.0.insert_cow(key, value)
    }

    /// Removes a key, and returns its value.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        self.0.remove_cow(key)
    }

    /// Returns the entries in the order of their keys.
    pub fn iter(&self) -> <&Self as IntoIterator>::IntoIter {
        self.into_iter()
    }

    /// Returns the entries from this key on.
    pub fn iter_from<'a, Q: Ord + ?Sized>(&'a self, first: &'a Q) -> impl Iterator<Item = (&'a K, &'a V)>
    where
        K: Borrow<Q>,
    {
        self.0.range::<Q, _>((Bound::Included(first), Bound::Unbounded))
    }

    /// Returns the keys in ascending order.
    pub fn keys(&self) -> impl Iterator<Item = &K> {
        self.iter().map(|(key, _)| key)
    }

    /// Returns the values in the order of their keys.
    pub fn values(&self) -> impl Iterator<Item = &V> {
        self.iter().map(|(_, value)| value)
    }
}

impl<K: Ord + Clone, V: Clone> Default for SharedMap<K, V> {
    fn default() -> Self {
        Self(Map::new())
    }
}

impl<K: Ord + Clone + fmt::Debug, V: Clone + fmt::Debug> fmt::Debug for SharedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<K: Ord + Clone, V: Clone> Index<&K> for SharedMap<K, V> {
    type Output = V;

    fn index(&self, key: &K) -> &V {
        &self.0[key]
    }
}

impl<'a, K: Ord + Clone, V: Clone> IntoIterator for &'a SharedMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = <&'a Map<K, V, NODE_ENTRIES> as IntoIterator>::IntoIter;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { cases: 32, failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn each_clone_keeps_the_entries_of_a_btree_map_with_the_same_changes(
            changes in proptest::collection::vec((0..4u8, any::<u8>()), 0..600),
        ) {
            let mut map = SharedMap::<u8, usize>::default();
            let mut model = BTreeMap::new();
            let mut clones = Vec::new();
            for (value, (kind, key)) in changes.into_iter().enumerate() {
                match kind {
                    0 => assert_eq!(map.remove(&key), model.remove(&key)),
                    1 => assert_eq!(map.insert(key, value), model.insert(key, value)),
                    2 => map.get_mut(&key).into_iter().chain(model.get_mut(&key)).for_each(|old| *old += 1),
                    _ => [map.get_or_default(key), model.entry(key).or_default()].into_iter().for_each(|old| *old += 1),
                }
                if value % 7 == 0 {
                    clones.push((map.clone(), model.clone(), key));
                }
            }

            for (map, model, key) in clones {
                assert_eq!(map.len(), model.len());
                assert!(map.iter().eq(&model));
                assert!(map.iter_from(&key).eq(model.range(key..)));
            }
        }
    }
}
