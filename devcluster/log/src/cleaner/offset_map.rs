//! Latest offset of each key, with limited memory (Kafka: `SkimpyOffsetMap`).
//!
//! Keys are stored as 128-bit hashes. Equal hashes are assumed to mean equal keys. An entry needs 24 bytes.

use std::hash::{DefaultHasher, Hasher};

use kr_wire::ids::Offset;

/// Hash in two words, then the offset plus one. 0 marks an empty slot.
type Slot = [u64; 3];

const SLOT_BYTES: usize = size_of::<Slot>();
const FIRST_SLOTS: usize = 1024;
/// Load factor above which the table grows, if it is allowed to. This keeps lookups fast.
const GROW_AT: f64 = 0.6;

/// Hash table with open addressing, which grows up to a limit.
#[derive(Clone, Debug)]
pub(crate) struct OffsetMap {
    slots: Vec<Slot>,
    used: usize,
    hashers: [DefaultHasher; 2],
    max_slots: usize,
    load_factor: f64,
}

impl OffsetMap {
    /// Creates an empty map that needs at most `max_bytes`, including the copy while it grows. It is filled up to
    /// `load_factor`.
    pub(crate) fn new(max_bytes: usize, load_factor: f64, seed: u64) -> Self {
        let hasher = |word: u64| {
            let mut hasher = DefaultHasher::new();
            hasher.write_u64(word);
            hasher
        };
        Self {
            slots: Vec::new(),
            used: 0,
            hashers: [hasher(seed), hasher(!seed)],
            max_slots: max_bytes / SLOT_BYTES,
            load_factor: load_factor.clamp(0.01, 0.99),
        }
    }

    /// Sets the offset of a key, which must be higher than all earlier ones. Returns `false` if there is no room for a
    /// new key. With `must`, the map exceeds its limit instead.
    pub(crate) fn insert(&mut self, key: &[u8], offset: Offset, must: bool) -> bool {
        let [high, low] = self.hash(key);
        let stored = offset.0.cast_unsigned() + 1;
        if let Some(slot) = self.find([high, low]).map(|at| &mut self.slots[at])
            && slot[2] != 0
        {
            slot[2] = stored;
            return true;
        }
        if self.is_full(GROW_AT) && !self.grow(self.max_slots) && self.is_full(self.load_factor) {
            if !must {
                return false;
            }
            self.grow(usize::MAX);
        }
        let at = self.find([high, low]).expect("there is an empty slot");
        self.slots[at] = [high, low, stored];
        self.used += 1;
        true
    }

    /// Returns the latest offset of a key.
    pub(crate) fn get(&self, key: &[u8]) -> Option<Offset> {
        let found = self.slots[self.find(self.hash(key))?][2];
        found.checked_sub(1).map(|offset| Offset(offset.cast_signed()))
    }

    fn hash(&self, key: &[u8]) -> [u64; 2] {
        self.hashers.each_ref().map(|hasher| {
            let mut hasher = hasher.clone();
            hasher.write(key);
            hasher.finish()
        })
    }

    /// Returns the slot of a hash, or the empty slot where it would be inserted. Returns `None` if the table has no
    /// slots.
    fn find(&self, hash: [u64; 2]) -> Option<usize> {
        let slots = self.slots.len();
        if slots == 0 {
            return None;
        }
        // Maps the first word of the hash to a slot. The number of slots does not have to be a power of two.
        let mut at = ((u128::from(hash[0]) * slots as u128) >> 64) as usize;
        loop {
            let slot = &self.slots[at];
            if slot[2] == 0 || slot[..2] == hash {
                return Some(at);
            }
            at = if at + 1 == slots { 0 } else { at + 1 };
        }
    }

    /// Returns true if a new entry would exceed this load factor or use the last empty slot.
    fn is_full(&self, share: f64) -> bool {
        let room = (self.slots.len() as f64 * share) as usize;
        self.used >= room.min(self.slots.len().saturating_sub(1))
    }

    /// Moves all entries to a larger table, if the old and the new one together fit into `max_slots`.
    fn grow(&mut self, max_slots: usize) -> bool {
        let old = self.slots.len();
        let wanted = (2 * old).max(FIRST_SLOTS).min(max_slots.saturating_sub(old));
        if wanted <= old {
            return false;
        }
        let slots = std::mem::replace(&mut self.slots, vec![[0; 3]; wanted]);
        for slot in slots.into_iter().filter(|slot| slot[2] != 0) {
            let at = self.find([slot[0], slot[1]]).expect("the larger table has slots");
            self.slots[at] = slot;
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(number: u32) -> [u8; 4] {
        number.to_be_bytes()
    }

    #[test]
    fn newest_offset_of_each_key_is_found() {
        let mut map = OffsetMap::new(10 << 20, 0.9, 7);
        assert_eq!(map.get(b"a"), None);
        for offset in 0..50_000_u32 {
            assert!(map.insert(&key(offset % 10_007), Offset(offset.into()), false));
        }
        for number in 0..10_007 {
            let newest = (number..50_000_u32).step_by(10_007).max().unwrap();
            assert_eq!(map.get(&key(number)), Some(Offset(newest.into())), "{number}");
        }
        assert_eq!(map.get(&key(20_000)), None);
    }

    #[test]
    fn full_map_rejects_new_keys_and_updates_known_ones() {
        let mut map = OffsetMap::new(3000 * SLOT_BYTES, 0.9, 7);
        let taken = (0..).take_while(|n| map.insert(&key(*n), Offset(1), false)).count();
        // The table grew from 1024 to 1976 slots, because both tables together fit into the limit.
        assert_eq!((taken, map.slots.len()), (1778, 1976));
        assert!(map.insert(&key(5), Offset(2), false), "a known key needs no room");
        assert_eq!(map.get(&key(5)), Some(Offset(2)));
        assert!(map.insert(&key(99_999), Offset(3), true));
        assert_eq!(map.get(&key(99_999)), Some(Offset(3)));
    }

    #[test]
    fn map_without_memory_accepts_mandatory_keys() {
        let mut map = OffsetMap::new(0, 0.9, 7);
        assert!(!map.insert(b"a", Offset(0), false));
        assert!(map.insert(b"a", Offset(0), true));
        assert_eq!(map.get(b"a"), Some(Offset(0)));
    }
}
