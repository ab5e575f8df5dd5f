//! A persistent ordered map.

use super::{Chunk, Chunks, IntoIter, Iter, MAX_CHUNK_LEN, into_iter};
use std::borrow::Borrow;
use std::fmt;
use std::ops::{Bound, Index, IndexMut, RangeBounds};
use std::sync::Arc;

/// A map sorted by key that is cheap to clone. See the parent module.
pub struct OrdMap<K, V> {
    chunks: Chunks<(K, V)>,
    len: usize,
}

/// Where a key is or would go: a chunk index and a position in that chunk.
type ChunkPosition = (usize, Result<usize, usize>);

impl<K, V> OrdMap<K, V> {
    pub const fn new() -> Self {
        Self { chunks: Chunks::None, len: 0 }
    }

    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    fn chunks(&self) -> &[Chunk<(K, V)>] {
        self.chunks.as_slice()
    }

    /// Returns `true` if one map is a clone of the other and neither has changed since.
    pub fn is_same(&self, other: &Self) -> bool {
        self.chunks.is_same(&other.chunks)
    }

    /// Iterates over the entries in key order.
    pub fn iter(&self) -> MapIter<'_, K, V> {
        MapIter(Iter::new(self.chunks()))
    }

    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> + ExactSizeIterator + Clone {
        Iter::new(self.chunks()).map(|(key, _)| key)
    }

    /// Iterates over the values in key order.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> + ExactSizeIterator + Clone {
        Iter::new(self.chunks()).map(|(_, value)| value)
    }

    /// Returns the entry with the smallest key.
    pub fn get_min(&self) -> Option<&(K, V)> {
        self.chunks().first()?.first()
    }

    /// Returns the entry with the largest key.
    pub fn get_max(&self) -> Option<&(K, V)> {
        self.chunks().last()?.last()
    }
}

impl<K: Ord, V> OrdMap<K, V> {
    fn find<Q: Ord + ?Sized>(&self, key: &Q) -> ChunkPosition
    where
        K: Borrow<Q>,
    {
        let (chunk_index, chunk) = match self.chunks() {
            [] => return (0, Err(0)),
            [only_chunk] => (0, only_chunk),
            chunks => {
                // A key that sorts before all others belongs in the first chunk.
                let chunk_index = chunks[1..].partition_point(|chunk| chunk[0].0.borrow().cmp(key).is_le());
                (chunk_index, &chunks[chunk_index])
            }
        };
        (chunk_index, chunk.binary_search_by(|(it, _)| it.borrow().cmp(key)))
    }

    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        let (chunk_index, position) = self.find(key);
        position.ok().map(|n| &self.chunks()[chunk_index][n].1)
    }

    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.find(key).1.is_ok()
    }

    /// Returns the entry for `key`, or else the closest entry before it.
    pub fn get_prev<Q: Ord + ?Sized>(&self, key: &Q) -> Option<(&K, &V)>
    where
        K: Borrow<Q>,
    {
        self.range((Bound::Unbounded, Bound::Included(key))).next_back()
    }

    /// Iterates over the entries whose keys are within `bounds`.
    pub fn range<Q: Ord + ?Sized>(&self, bounds: impl RangeBounds<Q>) -> MapIter<'_, K, V>
    where
        K: Borrow<Q>,
    {
        // The first position at or after a key, or strictly after it if `is_after` is set.
        let position = |key: &Q, is_after: bool| {
            let (chunk_index, found) = self.find(key);
            (chunk_index, found.map_or_else(|n| n, |n| n + usize::from(is_after)))
        };
        let from = match bounds.start_bound() {
            Bound::Included(key) => position(key, false),
            Bound::Excluded(key) => position(key, true),
            Bound::Unbounded => (0, 0),
        };
        let to = match bounds.end_bound() {
            Bound::Included(key) => position(key, true),
            Bound::Excluded(key) => position(key, false),
            Bound::Unbounded => (self.chunks().len(), 0),
        };
        MapIter(Iter::between(self.chunks(), from, to))
    }
}

impl<K: Ord + Clone, V: Clone> OrdMap<K, V> {
    fn slot(&mut self, chunk_index: usize, n: usize) -> &mut (K, V) {
        &mut Arc::make_mut(&mut self.chunks.as_mut_slice()[chunk_index])[n]
    }

    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        let (chunk_index, position) = self.find(key);
        position.ok().map(|n| &mut self.slot(chunk_index, n).1)
    }

    /// Shares the last chunk, if it's full, with other maps that have an equal chunk. `share` receives the chunk and
    /// its index, and returns the shared allocation.
    pub fn share_last_chunk(&mut self, share: impl FnOnce(usize, Arc<Vec<(K, V)>>) -> Arc<Vec<(K, V)>>) {
        let last_index = self.chunks().len().saturating_sub(1);
        if self.chunks().last().is_some_and(|chunk| chunk.len() == MAX_CHUNK_LEN) {
            let last = &mut self.chunks.as_mut_slice()[last_index];
            *last = share(last_index, last.clone());
        }
    }

    /// Inserts a value and returns the previous one, if any.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        // Fast path: keys often arrive in ascending order.
        let position = match self.chunks().last() {
            Some(last) if last[last.len() - 1].0 < key => (self.chunks().len() - 1, Err(last.len())),
            _ => self.find(&key),
        };
        match position {
            (chunk_index, Ok(n)) => Some(std::mem::replace(&mut self.slot(chunk_index, n).1, value)),
            (chunk_index, Err(n)) => {
                self.insert_at(chunk_index, n, (key, value));
                None
            }
        }
    }

    /// Inserts an entry for a new key and returns its position.
    fn insert_at(&mut self, chunk_index: usize, n: usize, entry: (K, V)) -> (usize, usize) {
        self.len += 1;
        let chunks = self.chunks.as_mut_slice();
        let chunk_count = chunks.len();
        let Some(chunk) = chunks.get_mut(chunk_index) else {
            self.chunks.insert(0, Arc::new(vec![entry]));
            return (0, 0);
        };
        if chunk.len() < MAX_CHUNK_LEN {
            let chunk = Arc::make_mut(chunk);
            // Grow slowly. A large cluster has hundreds of thousands of maps, and most stay small.
            if chunk.len() == chunk.capacity() {
                chunk.reserve_exact((chunk.len() / 2).max(1));
            }
            chunk.insert(n, entry);
            return (chunk_index, n);
        }
        // When appending, start a new chunk instead of splitting, so chunks stay full.
        if n == MAX_CHUNK_LEN && chunk_index + 1 == chunk_count {
            let mut chunk = Vec::with_capacity(MAX_CHUNK_LEN);
            chunk.push(entry);
            self.chunks.insert(chunk_count, Arc::new(chunk));
            return (chunk_count, 0);
        }
        let upper = Arc::make_mut(chunk).split_off(MAX_CHUNK_LEN / 2);
        self.chunks.insert(chunk_index + 1, Arc::new(upper));
        let (chunk_index, n) =
            if n > MAX_CHUNK_LEN / 2 { (chunk_index + 1, n - MAX_CHUNK_LEN / 2) } else { (chunk_index, n) };
        Arc::make_mut(&mut self.chunks.as_mut_slice()[chunk_index]).insert(n, entry);
        (chunk_index, n)
    }

    /// Removes an entry and returns its value.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        self.remove_with_key(key).map(|(_, value)| value)
    }

    /// Removes an entry and returns its key and value.
    pub fn remove_with_key<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<(K, V)>
    where
        K: Borrow<Q>,
    {
        let (chunk_index, Ok(n)) = self.find(key) else { return None };
        self.len -= 1;
        let chunks = self.chunks.as_mut_slice();
        let removed = Arc::make_mut(&mut chunks[chunk_index]).remove(n);
        let remaining = chunks[chunk_index].len();
        if remaining == 0 {
            self.chunks.remove(chunk_index);
        } else if chunks.get(chunk_index + 1).is_some_and(|next| remaining + next.len() <= MAX_CHUNK_LEN / 2) {
            let next = self.chunks.remove(chunk_index + 1);
            Arc::make_mut(&mut self.chunks.as_mut_slice()[chunk_index]).extend(next.iter().cloned());
        }
        Some(removed)
    }

    /// Keeps only the entries for which `keep` returns `true`.
    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        let mut chunk_index = 0;
        while let Some(chunk) = self.chunks.as_mut_slice().get_mut(chunk_index) {
            self.len -= chunk.len();
            let kept = Arc::make_mut(chunk);
            kept.retain_mut(|(key, value)| keep(key, value));
            let remaining = kept.len();
            self.len += remaining;
            if remaining == 0 {
                self.chunks.remove(chunk_index);
            } else {
                chunk_index += 1;
            }
        }
    }

    /// Iterates over the entries in key order, with mutable values.
    pub fn iter_mut(&mut self) -> impl Iterator<Item = (&K, &mut V)> {
        self.chunks
            .as_mut_slice()
            .iter_mut()
            .flat_map(|chunk| Arc::make_mut(chunk).iter_mut())
            .map(|(key, value)| (&*key, value))
    }

    /// Returns the entry for `key`, for insertion or in-place modification.
    pub fn entry(&mut self, key: K) -> Entry<'_, K, V> {
        let (chunk_index, position) = self.find(&key);
        Entry { map: self, key, chunk_index, position }
    }
}

/// An occupied or vacant entry in a map.
pub struct Entry<'a, K, V> {
    map: &'a mut OrdMap<K, V>,
    key: K,
    chunk_index: usize,
    position: Result<usize, usize>,
}

impl<'a, K: Ord + Clone, V: Clone> Entry<'a, K, V> {
    /// Returns the value, first inserting the result of `value` if the entry is vacant.
    pub fn or_insert_with(self, value: impl FnOnce() -> V) -> &'a mut V {
        let (chunk_index, n) = match self.position {
            Ok(n) => (self.chunk_index, n),
            Err(n) => self.map.insert_at(self.chunk_index, n, (self.key, value())),
        };
        &mut self.map.slot(chunk_index, n).1
    }

    pub fn or_insert(self, value: V) -> &'a mut V {
        self.or_insert_with(|| value)
    }

    pub fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }
}

/// A double-ended iterator over a map's entries.
#[derive(Debug)]
pub struct MapIter<'a, K, V>(Iter<'a, (K, V)>);

impl<K, V> Clone for MapIter<'_, K, V> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<'a, K, V> Iterator for MapIter<'a, K, V> {
    type Item = (&'a K, &'a V);

    fn next(&mut self) -> Option<Self::Item> {
        self.0.next().map(|(key, value)| (key, value))
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.0.size_hint()
    }
}

impl<K, V> ExactSizeIterator for MapIter<'_, K, V> {}

impl<K, V> DoubleEndedIterator for MapIter<'_, K, V> {
    fn next_back(&mut self) -> Option<Self::Item> {
        self.0.next_back().map(|(key, value)| (key, value))
    }
}

impl<K: Ord + Borrow<Q>, V, Q: Ord + ?Sized> Index<&Q> for OrdMap<K, V> {
    type Output = V;

    fn index(&self, key: &Q) -> &V {
        self.get(key).expect("the key is in the map")
    }
}

impl<K: Ord + Clone + Borrow<Q>, V: Clone, Q: Ord + ?Sized> IndexMut<&Q> for OrdMap<K, V> {
    fn index_mut(&mut self, key: &Q) -> &mut V {
        self.get_mut(key).expect("the key is in the map")
    }
}

impl<K, V> Clone for OrdMap<K, V> {
    fn clone(&self) -> Self {
        Self { chunks: self.chunks.clone(), len: self.len }
    }
}

impl<K, V> Default for OrdMap<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for OrdMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<K: PartialEq, V: PartialEq> PartialEq for OrdMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.iter().eq(other.iter())
    }
}

impl<K: Eq, V: Eq> Eq for OrdMap<K, V> {}

impl<K: Ord + Clone, V: Clone> Extend<(K, V)> for OrdMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, items: I) {
        for (key, value) in items {
            self.insert(key, value);
        }
    }
}

impl<K: Ord + Clone, V: Clone> FromIterator<(K, V)> for OrdMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(items: I) -> Self {
        let mut items = items.into_iter();
        let Some(first) = items.next() else { return Self::new() };
        let mut chunk = Vec::with_capacity((items.size_hint().0 + 1).min(MAX_CHUNK_LEN));
        chunk.push(first);
        let mut out = Self { chunks: Chunks::One(Arc::new(chunk)), len: 1 };
        out.extend(items);
        out
    }
}

impl<'a, K, V> IntoIterator for &'a OrdMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = MapIter<'a, K, V>;

    fn into_iter(self) -> MapIter<'a, K, V> {
        self.iter()
    }
}

impl<K: Clone, V: Clone> IntoIterator for OrdMap<K, V> {
    type Item = (K, V);
    type IntoIter = IntoIter<(K, V)>;

    fn into_iter(self) -> IntoIter<(K, V)> {
        into_iter(self.chunks)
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
        for seed in 0..30 {
            let mut rng = Rng::stream(seed, "a map");
            let key_range = [8, 60, 900][seed as usize % 3];
            let (mut map, mut expected) = (OrdMap::new(), BTreeMap::new());
            let mut snapshots = Vec::new();
            for step in 0..3_000_u32 {
                let key = rng.below(key_range) as i64;
                match rng.below(9) {
                    0..4 => assert_eq!(map.insert(key, step), expected.insert(key, step)),
                    4..7 => assert_eq!(map.remove(&key), expected.remove(&key)),
                    7 => {
                        *map.entry(key).or_insert(7) += 1;
                        *expected.entry(key).or_insert(7) += 1;
                    }
                    _ => assert_eq!(map.get_mut(&key).map(std::mem::take), expected.get_mut(&key).map(std::mem::take)),
                }
                assert_eq!((map.len(), map.get(&key)), (expected.len(), expected.get(&key)));
                if step % 300 == 0 {
                    snapshots.push((map.clone(), expected.clone()));
                }
            }
            snapshots.push((map, expected));
            for (map, expected) in snapshots.iter() {
                assert_same_contents(map, expected, key_range as i64);
            }
        }
    }

    fn assert_same_contents(map: &OrdMap<i64, u32>, expected: &BTreeMap<i64, u32>, key_range: i64) {
        assert!(map.iter().eq(expected) && map.iter().rev().eq(expected.iter().rev()));
        assert!(map.keys().eq(expected.keys()) && map.values().eq(expected.values()));
        let ends = (map.iter().next(), map.iter().next_back());
        assert_eq!(ends, (expected.first_key_value(), expected.last_key_value()));
        assert_eq!((map.get_min().map(|(k, v)| (k, v)), map.get_max().map(|(k, v)| (k, v))), ends);
        for from in (-1..key_range).step_by(7) {
            let to = from + key_range / 3;
            assert!(map.range(from..to).eq(expected.range(from..to)));
            assert_eq!(map.get_prev(&to), expected.range(..=to).next_back());
            assert!(map.range(..=to).rev().eq(expected.range(..=to).rev()));
            let after = (Bound::Excluded(from), Bound::Unbounded);
            assert!(map.range::<i64>(after).eq(expected.range::<i64, _>(after)));
        }
        let (mut map, mut expected) = (map.clone(), expected.clone());
        map.retain(|key, value| {
            *value += 1;
            key % 3 == 0
        });
        expected.retain(|key, value| {
            *value += 1;
            key % 3 == 0
        });
        assert!(map.iter().eq(&expected) && map.len() == expected.len());
        assert!(map.clone().into_iter().eq(expected.clone()));
        assert_eq!(map, expected.into_iter().collect());
    }

    #[test]
    fn equal_chunks_are_shared_until_one_map_changes() {
        let mut interner = crate::Interner::new(10);
        let [mut a, mut b] = [(); 2].map(|()| {
            let mut map = OrdMap::new();
            for n in 0..MAX_CHUNK_LEN + 1 {
                map.insert(n, n);
                map.share_last_chunk(|index, chunk| interner.keep(index as u64, chunk));
            }
            map
        });
        let shared = |a: &OrdMap<usize, usize>, b: &OrdMap<usize, usize>| {
            [0, 1].map(|at| Arc::ptr_eq(&a.chunks()[at], &b.chunks()[at]))
        };
        assert_eq!((shared(&a, &b), &a), ([true, false], &b));
        a.insert(3, 30);
        assert_eq!((shared(&a, &b), a.get(&3), b.get(&3)), ([false, false], Some(&30), Some(&3)));
        b.insert(3, 30);
        assert_eq!(a, b);
    }

    #[test]
    fn appending_in_order_keeps_chunks_full() {
        let map: OrdMap<usize, ()> = (0..10 * MAX_CHUNK_LEN).map(|n| (n, ())).collect();
        assert_eq!(map.chunks().len(), 10);
    }
}
