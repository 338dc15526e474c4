//! Sorting and collecting that compile to little code.
//!
//! The standard library compiles its whole sort algorithm again for each comparison closure, and for each iterator that
//! is collected into a `BTreeMap`. With hundreds of such places, that costs minutes of build time and megabytes. Hot
//! paths keep the standard methods, which are faster.

use std::cmp::Ordering;
use std::collections::BTreeMap;

/// Stable sorts that share one copy of the algorithm.
pub trait OrderBy<T> {
    /// Sorts like [`slice::sort_by`].
    fn order_by(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    /// Sorts like [`slice::sort_by_key`].
    fn order_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.order_by(|left, right| key(left).cmp(&key(right)));
    }
}

impl<T> OrderBy<T> for [T] {
    fn order_by(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        let order = sorted_indexes(self.len(), &mut |left, right| compare(&self[left], &self[right]));
        permute(order, &mut |left, right| self.swap(left, right));
    }
}

// Inlining would compile the algorithm again in each crate.
#[inline(never)]
fn sorted_indexes(count: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<usize> {
    let mut indexes: Vec<usize> = (0..count).collect();
    indexes.sort_by(|left, right| compare(*left, *right));
    indexes
}

/// Moves the item at `order[i]` to `i`, one cycle of the permutation at a time.
fn permute(mut order: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..order.len() {
        let mut place = start;
        loop {
            let source = std::mem::replace(&mut order[place], place);
            if source == start || source == place {
                break;
            }
            swap(place, source);
            place = source;
        }
    }
}

/// Collects pairs into a map without sorting them first.
pub trait CollectMap<K: Ord, V>: Iterator<Item = (K, V)> + Sized {
    /// Returns the same map as `collect`: of two pairs with the same key, the later value wins.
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

    /// Returns all lists of up to six keys from 0 to 3. Each key is paired with its position.
    fn all_short_lists() -> impl Iterator<Item = Vec<(u32, u32)>> {
        let list = |length: u32, digits: u32| (0..length).map(|at| (digits / 4u32.pow(at) % 4, at)).collect();
        (0..=6).flat_map(move |length| (0..4u32.pow(length)).map(move |digits| list(length, digits)))
    }

    #[test]
    fn order_equals_that_of_the_stable_sort() {
        for mut list in all_short_lists() {
            let mut expected = list.clone();
            expected.sort_by_key(|(key, _)| *key);
            list.order_by_key(|(key, _)| *key);
            assert_eq!(list, expected);
        }
    }

    #[test]
    fn map_equals_that_of_collect() {
        for list in all_short_lists() {
            assert_eq!(list.iter().copied().collect_map(), list.into_iter().collect());
        }
    }
}
