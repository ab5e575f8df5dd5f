//! Maps each key in a log's dirty section to its latest offset (Kafka's `SkimpyOffsetMap`).
//!
//! This is a custom hash table because the standard one has a nondeterministic order, and a sorted map gets slower as
//! it grows.

use xxhash_rust::xxh3::xxh3_64;

const EMPTY_SLOT: u32 = u32::MAX;

#[derive(Clone, Debug)]
pub(super) struct OffsetMap {
    /// Indexes into `keys`, using linear probing. The length is a power of two, and at most half of the slots are used.
    slots: Vec<u32>,
    keys: Vec<(u64, Box<[u8]>, i64)>,
    max_keys: usize,
    /// The map includes every key up to this offset.
    pub(super) latest_offset: i64,
}

impl OffsetMap {
    pub(super) fn new(max_keys: usize) -> Self {
        Self { slots: vec![EMPTY_SLOT; 16], keys: Vec::new(), max_keys, latest_offset: -1 }
    }

    /// Returns `true` if the map accepts no more entries, even for existing keys.
    pub(super) fn is_full(&self) -> bool {
        self.keys.len() >= self.max_keys
    }

    pub(super) fn put(&mut self, key: &[u8], offset: i64) {
        let hash = xxh3_64(key);
        let slot = self.find_slot(hash, key);
        match self.slots[slot] {
            EMPTY_SLOT => {
                self.slots[slot] = self.keys.len() as u32;
                self.keys.push((hash, key.into(), offset));
                if self.keys.len() * 2 > self.slots.len() {
                    self.grow();
                }
            }
            key_index => self.keys[key_index as usize].2 = offset,
        }
        self.latest_offset = offset;
    }

    pub(super) fn get(&self, key: &[u8]) -> Option<i64> {
        let key_index = self.slots[self.find_slot(xxh3_64(key), key)];
        self.keys.get(key_index as usize).map(|(.., offset)| *offset)
    }

    /// Returns the slot that contains `key`, or the empty slot where it belongs.
    fn find_slot(&self, hash: u64, key: &[u8]) -> usize {
        let mut slot = hash as usize & (self.slots.len() - 1);
        while let Some((stored_hash, stored_key, _)) = self.keys.get(self.slots[slot] as usize) {
            if *stored_hash == hash && **stored_key == *key {
                break;
            }
            slot = (slot + 1) & (self.slots.len() - 1);
        }
        slot
    }

    fn grow(&mut self) {
        let len = self.slots.len() * 2;
        self.slots = vec![EMPTY_SLOT; len];
        for (key_index, (hash, ..)) in self.keys.iter().enumerate() {
            let mut slot = *hash as usize & (len - 1);
            while self.slots[slot] != EMPTY_SLOT {
                slot = (slot + 1) & (len - 1);
            }
            self.slots[slot] = key_index as u32;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::{Rng, SortedMap};

    #[test]
    fn matches_a_sorted_map() {
        let mut rng = Rng::stream(1, "offset map");
        let (mut map, mut sorted) = (OffsetMap::new(usize::MAX), SortedMap::new());
        for offset in 0..20_000 {
            let key = rng.below(5_000).to_string();
            map.put(key.as_bytes(), offset);
            sorted.insert(key, offset);
        }
        assert_eq!((map.keys.len(), map.latest_offset), (sorted.len(), 19_999));
        for n in 0..6_000 {
            let key = n.to_string();
            assert_eq!(map.get(key.as_bytes()), sorted.get(&key).copied());
        }
    }
}
