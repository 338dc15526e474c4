//! Finds the most frequent keys with fixed memory.
//!
//! This is the algorithm Space-Saving (Metwally, Agrawal and El Abbadi, 2005), except that a full table drops the lighter half of
//! its keys at once. Keys are told apart by a hash of 64 bits.

use std::collections::HashMap;
use std::hash::{BuildHasherDefault, Hasher};

use kr_wire::ids::PartitionId;
use twox_hash::XxHash3_64;

use super::key_excerpt::KeyExcerpt;

/// Number of different keys up to which all counts are exact. The table then has about 8 MB.
pub const EXACT_KEYS_MAX: usize = 50_000;

/// Counters of the keys that may be frequent.
#[derive(Debug, Default)]
pub struct FrequentKeys {
    counters: HashMap<u64, Counter, BuildHasherDefault<KeyHash>>,
    /// Highest count that a key outside the table can have.
    dropped_max: u64,
}

#[derive(Clone, Copy, Debug)]
struct Counter {
    /// Records since the key last entered the table.
    seen: u64,
    /// Records that it may have had before.
    missed_max: u64,
    partition: PartitionId,
    key: KeyExcerpt,
}

/// Key that occurs more than once, and more often than any key whose count was lost.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FrequentKey {
    /// The key, or parts of a long one.
    pub key: KeyExcerpt,
    /// Partition of its first counted record.
    pub partition: PartitionId,
    /// Number of its records, at least.
    pub records: u64,
    /// Number of its records, at most.
    pub records_max: u64,
}

impl FrequentKeys {
    /// Counts a key.
    pub fn add(&mut self, key: &[u8], partition: PartitionId) {
        let hash = XxHash3_64::oneshot(key);
        if let Some(counter) = self.counters.get_mut(&hash) {
            counter.seen += 1;
            return;
        }

        if self.counters.len() == EXACT_KEYS_MAX {
            self.drop_lighter_half();
        }
        let key = KeyExcerpt::new(key);
        self.counters.insert(hash, Counter { seen: 1, missed_max: self.dropped_max, partition, key });
    }

    fn drop_lighter_half(&mut self) {
        let mut weights: Vec<u64> = self.counters.values().map(Counter::weight).collect();
        let (_, median, _) = weights.select_nth_unstable(EXACT_KEYS_MAX / 2);
        self.dropped_max = *median;

        // Unlike `retain`, this leaves no markers of deleted entries, which would make the table grow.
        let kept: Vec<_> =
            self.counters.drain().filter(|(_, counter)| counter.weight() > self.dropped_max).collect();
        self.counters.extend(kept);
    }

    /// Returns the number of different keys, or `None` if it exceeds [`EXACT_KEYS_MAX`].
    pub fn distinct(&self) -> Option<usize> {
        (self.dropped_max == 0).then_some(self.counters.len())
    }

    /// Returns up to `count` keys, the most frequent first.
    pub fn top(&self, count: usize) -> Vec<FrequentKey> {
        let noise = self.dropped_max.max(1);
        let mut frequent: Vec<&Counter> =
            self.counters.values().filter(|counter| counter.seen > noise).collect();
        frequent
            .sort_unstable_by(|one, other| other.seen.cmp(&one.seen).then_with(|| one.key.cmp(&other.key)));

        let key = |counter: &Counter| FrequentKey {
            key: counter.key,
            partition: counter.partition,
            records: counter.seen,
            records_max: counter.weight(),
        };
        frequent.into_iter().take(count).map(key).collect()
    }
}

impl Counter {
    fn weight(&self) -> u64 {
        self.seen + self.missed_max
    }
}

/// Hasher for keys that are hashes already.
#[derive(Debug, Default)]
struct KeyHash(u64);

impl Hasher for KeyHash {
    fn write(&mut self, bytes: &[u8]) {
        self.0 = XxHash3_64::oneshot(bytes);
    }

    fn write_u64(&mut self, hash: u64) {
        self.0 = hash;
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn counted(keys: impl Iterator<Item = String>) -> FrequentKeys {
        let mut frequent = FrequentKeys::default();
        keys.for_each(|key| frequent.add(key.as_bytes(), PartitionId(0)));
        frequent
    }

    #[test]
    fn few_keys_are_counted_exactly() {
        let frequent = counted("a b a c b a".split(' ').map(str::to_owned));
        let top: Vec<_> = frequent
            .top(5)
            .into_iter()
            .map(|key| (key.key.bytes().to_vec(), key.records, key.records_max))
            .collect();
        assert_eq!((frequent.distinct(), top), (Some(3), vec![(b"a".to_vec(), 3, 3), (b"b".to_vec(), 2, 2)]));
    }

    #[test]
    fn late_hot_key_is_found_among_more_keys_than_fit() {
        let key = |number: usize| {
            if number >= 150_000 && number.is_multiple_of(100) {
                "hot".to_owned()
            } else {
                number.to_string()
            }
        };
        let frequent = counted((0..250_000).map(key));

        let [hot] = &frequent.top(5)[..] else { panic!("{:?}", frequent.top(5)) };
        assert!(hot.key.bytes() == b"hot" && (hot.records..=hot.records_max).contains(&1_000), "{hot:?}");
        assert!(frequent.distinct().is_none() && frequent.counters.capacity() < 2 * EXACT_KEYS_MAX);
    }
}
