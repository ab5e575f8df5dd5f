//! A persistent sparse array.

use super::Chunk;
use std::fmt;
use std::sync::Arc;

const SLOTS_PER_CHUNK: usize = 32;

/// Optional items, indexed from 0 and cheap to clone (see the parent module). Lookups take constant time, and an empty
/// chunk uses no memory.
pub struct Slots<T> {
    chunks: Arc<Vec<Option<Chunk<Option<T>>>>>,
}

impl<T> Default for Slots<T> {
    fn default() -> Self {
        Self { chunks: Arc::default() }
    }
}

impl<T> Slots<T> {
    pub fn get(&self, n: usize) -> Option<&T> {
        self.chunks.get(n / SLOTS_PER_CHUNK)?.as_ref()?[n % SLOTS_PER_CHUNK].as_ref()
    }

    /// Iterates over the items with their indexes.
    pub fn iter(&self) -> impl Iterator<Item = (usize, &T)> {
        let chunks =
            self.chunks.iter().enumerate().filter_map(|(chunk_index, chunk)| Some((chunk_index, chunk.as_ref()?)));
        chunks.flat_map(|(chunk_index, chunk)| {
            chunk
                .iter()
                .enumerate()
                .filter_map(move |(n, item)| Some((chunk_index * SLOTS_PER_CHUNK + n, item.as_ref()?)))
        })
    }
}

impl<T: Clone> Slots<T> {
    pub fn get_mut(&mut self, n: usize) -> Option<&mut T> {
        let chunk = Arc::make_mut(&mut self.chunks).get_mut(n / SLOTS_PER_CHUNK)?.as_mut()?;
        Arc::make_mut(chunk)[n % SLOTS_PER_CHUNK].as_mut()
    }

    /// Stores an item in slot `n`.
    pub fn insert(&mut self, n: usize, item: T) {
        let chunks = Arc::make_mut(&mut self.chunks);
        if chunks.len() <= n / SLOTS_PER_CHUNK {
            chunks.resize_with(n / SLOTS_PER_CHUNK + 1, || None);
        }
        let chunk = chunks[n / SLOTS_PER_CHUNK].get_or_insert_with(|| Arc::new(vec![None; SLOTS_PER_CHUNK]));
        Arc::make_mut(chunk)[n % SLOTS_PER_CHUNK] = Some(item);
    }

    /// Removes and returns the item in slot `n`.
    pub fn remove(&mut self, n: usize) -> Option<T> {
        let chunk_entry = Arc::make_mut(&mut self.chunks).get_mut(n / SLOTS_PER_CHUNK)?;
        let chunk = Arc::make_mut(chunk_entry.as_mut()?);
        let removed = chunk[n % SLOTS_PER_CHUNK].take();
        if chunk.iter().all(Option::is_none) {
            *chunk_entry = None;
        }
        removed
    }
}

impl<T> Clone for Slots<T> {
    fn clone(&self) -> Self {
        Self { chunks: self.chunks.clone() }
    }
}

impl<T: fmt::Debug> fmt::Debug for Slots<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Rng;
    use std::collections::BTreeMap;

    /// Also checks that clones aren't affected by later changes.
    #[test]
    fn behaves_like_a_btree_map() {
        let mut rng = Rng::stream(1, "slots");
        let (mut slots, mut expected) = (Slots::default(), BTreeMap::new());
        let mut snapshots = Vec::new();
        for step in 0..5_000_u32 {
            let n = rng.below(300) as usize;
            match rng.below(4) {
                0 => {
                    slots.insert(n, step);
                    expected.insert(n, step);
                }
                1 | 2 => assert_eq!(slots.remove(n), expected.remove(&n)),
                _ => assert_eq!(slots.get_mut(n).map(std::mem::take), expected.get_mut(&n).map(std::mem::take)),
            }
            assert_eq!(slots.get(n), expected.get(&n));
            if step % 500 == 0 {
                snapshots.push((slots.clone(), expected.clone()));
            }
        }
        let count_empty_chunks = |slots: &Slots<u32>| slots.chunks.iter().filter(|chunk| chunk.is_none()).count();
        for (slots, expected) in snapshots {
            assert!(slots.iter().eq(expected.iter().map(|(n, item)| (*n, item))));
            let indexes: Vec<usize> = expected.into_keys().collect();
            let mut slots = slots;
            assert!(indexes.iter().all(|n| slots.remove(*n).is_some()));
            assert_eq!(count_empty_chunks(&slots), slots.chunks.len());
        }
    }
}
