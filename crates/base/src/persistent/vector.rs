//! A persistent sequence.

use super::{Chunk, Chunks, IntoIter, Iter, into_iter};
use std::cmp::Ordering;
use std::fmt;
use std::ops::{Index, IndexMut};
use std::sync::Arc;

/// The number of items per chunk. Only the first and last chunks may have fewer.
const CHUNK_LEN: usize = 64;

/// A double-ended sequence that is cheap to clone. See the parent module.
pub struct Vector<T> {
    chunks: Chunks<T>,
    len: usize,
}

impl<T> Vector<T> {
    pub const fn new() -> Self {
        Self { chunks: Chunks::None, len: 0 }
    }

    pub fn len(&self) -> usize {
        self.len
    }

    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    fn chunks(&self) -> &[Chunk<T>] {
        self.chunks.as_slice()
    }

    pub fn iter(&self) -> Iter<'_, T> {
        Iter::new(self.chunks())
    }

    /// Returns the chunk that contains item `n`, and the item's position in it.
    fn locate(&self, n: usize) -> Option<(usize, usize)> {
        let first_len = self.chunks().first().filter(|_| n < self.len)?.len();
        Some(n.checked_sub(first_len).map_or((0, n), |n| (1 + n / CHUNK_LEN, n % CHUNK_LEN)))
    }

    pub fn get(&self, n: usize) -> Option<&T> {
        self.locate(n).map(|(chunk_index, n)| &self.chunks()[chunk_index][n])
    }

    pub fn front(&self) -> Option<&T> {
        self.chunks().first()?.first()
    }

    pub fn back(&self) -> Option<&T> {
        self.chunks().last()?.last()
    }

    pub fn last(&self) -> Option<&T> {
        self.back()
    }

    /// Returns the number of leading items that match `is_before`. All matching items must come before all others.
    pub fn partition_point(&self, mut is_before: impl FnMut(&T) -> bool) -> usize {
        let (mut low, mut high) = (0, self.len);
        while low < high {
            let middle = low.midpoint(high);
            if is_before(&self[middle]) { low = middle + 1 } else { high = middle }
        }
        low
    }
}

impl<T> Vector<T> {
    /// Returns the index of an item in a sequence sorted according to `compare`.
    ///
    /// # Errors
    /// Returns the insertion point if there is no match.
    pub fn binary_search_by(&self, mut compare: impl FnMut(&T) -> Ordering) -> Result<usize, usize> {
        let n = self.partition_point(|item| compare(item) == Ordering::Less);
        if self.get(n).is_some_and(|item| compare(item) == Ordering::Equal) { Ok(n) } else { Err(n) }
    }

    /// Returns the index of an item in a sequence sorted by `key`.
    ///
    /// # Errors
    /// Returns the insertion point if there is no match.
    pub fn binary_search_by_key<K: Ord>(&self, wanted: &K, mut key: impl FnMut(&T) -> K) -> Result<usize, usize> {
        self.binary_search_by(|item| key(item).cmp(wanted))
    }

    pub fn contains(&self, item: &T) -> bool
    where
        T: PartialEq,
    {
        self.iter().any(|it| it == item)
    }
}

impl<T: Clone> Vector<T> {
    pub fn unit(item: T) -> Self {
        Self::from_iter([item])
    }

    pub fn push_back(&mut self, item: T) {
        self.len += 1;
        let chunks = self.chunks.as_mut_slice();
        let chunk_count = chunks.len();
        match chunks.last_mut().filter(|last| last.len() < CHUNK_LEN) {
            Some(last) => Arc::make_mut(last).push(item),
            None => self.chunks.insert(chunk_count, Arc::new(vec![item])),
        }
    }

    pub fn push_front(&mut self, item: T) {
        self.len += 1;
        match self.chunks.as_mut_slice().first_mut().filter(|first| first.len() < CHUNK_LEN) {
            Some(first) => Arc::make_mut(first).insert(0, item),
            None => self.chunks.insert(0, Arc::new(vec![item])),
        }
    }

    pub fn pop_front(&mut self) -> Option<T> {
        self.pop_at(|_| 0, |_| 0)
    }

    pub fn pop_back(&mut self) -> Option<T> {
        self.pop_at(|chunks| chunks - 1, |items| items - 1)
    }

    fn pop_at(&mut self, pick_chunk: impl Fn(usize) -> usize, pick_item: impl Fn(usize) -> usize) -> Option<T> {
        self.len = self.len.checked_sub(1)?;
        let chunks = self.chunks.as_mut_slice();
        let chunk_index = pick_chunk(chunks.len());
        let position = pick_item(chunks[chunk_index].len());
        let removed = Arc::make_mut(&mut chunks[chunk_index]).remove(position);
        if chunks[chunk_index].is_empty() {
            self.chunks.remove(chunk_index);
        }
        Some(removed)
    }

    pub fn get_mut(&mut self, n: usize) -> Option<&mut T> {
        let (chunk_index, n) = self.locate(n)?;
        Some(&mut Arc::make_mut(&mut self.chunks.as_mut_slice()[chunk_index])[n])
    }

    pub fn front_mut(&mut self) -> Option<&mut T> {
        self.get_mut(0)
    }

    pub fn back_mut(&mut self) -> Option<&mut T> {
        self.get_mut(self.len.checked_sub(1)?)
    }

    pub fn iter_mut(&mut self) -> impl Iterator<Item = &mut T> {
        self.chunks.as_mut_slice().iter_mut().flat_map(|chunk| Arc::make_mut(chunk).iter_mut())
    }

    /// Keeps only the first `len` items.
    pub fn truncate(&mut self, len: usize) {
        let Some((chunk_index, n)) = self.locate(len) else { return };
        self.len = len;
        self.chunks.truncate(chunk_index + usize::from(n > 0));
        if n > 0 {
            Arc::make_mut(&mut self.chunks.as_mut_slice()[chunk_index]).truncate(n);
        }
    }

    /// Removes and returns the items from index `n` onward.
    pub fn split_off(&mut self, n: usize) -> Self {
        let tail = self.iter().skip(n).cloned().collect();
        self.truncate(n);
        tail
    }

    /// Inserts an item at index `n`.
    pub fn insert(&mut self, n: usize, item: T) {
        let tail = self.split_off(n);
        self.push_back(item);
        self.append(tail);
    }

    /// Removes and returns the item at index `n`.
    ///
    /// # Panics
    /// Panics if `n` is out of bounds.
    pub fn remove(&mut self, n: usize) -> T {
        let mut tail = self.split_off(n);
        let removed = tail.pop_front().expect("the index is in bounds");
        self.append(tail);
        removed
    }

    /// Appends the items of `other`.
    pub fn append(&mut self, other: Self) {
        self.extend(other.iter().cloned());
    }

    /// Keeps only the items for which `keep` returns `true`.
    pub fn retain(&mut self, mut keep: impl FnMut(&T) -> bool) {
        *self = self.iter().filter(|item| keep(item)).cloned().collect();
    }

    pub fn clear(&mut self) {
        *self = Self::new();
    }
}

impl<T> Index<usize> for Vector<T> {
    type Output = T;

    fn index(&self, n: usize) -> &T {
        self.get(n).expect("the index is in bounds")
    }
}

impl<T: Clone> IndexMut<usize> for Vector<T> {
    fn index_mut(&mut self, n: usize) -> &mut T {
        self.get_mut(n).expect("the index is in bounds")
    }
}

impl<T> Clone for Vector<T> {
    fn clone(&self) -> Self {
        Self { chunks: self.chunks.clone(), len: self.len }
    }
}

impl<T> Default for Vector<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T: fmt::Debug> fmt::Debug for Vector<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

impl<T: PartialEq> PartialEq for Vector<T> {
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.iter().eq(other.iter())
    }
}

impl<T: Eq> Eq for Vector<T> {}

impl<T: Clone> Extend<T> for Vector<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, items: I) {
        for item in items {
            self.push_back(item);
        }
    }
}

impl<T: Clone> From<Vec<T>> for Vector<T> {
    fn from(items: Vec<T>) -> Self {
        items.into_iter().collect()
    }
}

impl<T: Clone> FromIterator<T> for Vector<T> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        let mut out = Self::new();
        out.extend(items);
        out
    }
}

impl<'a, T> IntoIterator for &'a Vector<T> {
    type Item = &'a T;
    type IntoIter = Iter<'a, T>;

    fn into_iter(self) -> Iter<'a, T> {
        self.iter()
    }
}

impl<T: Clone> IntoIterator for Vector<T> {
    type Item = T;
    type IntoIter = IntoIter<T>;

    fn into_iter(self) -> IntoIter<T> {
        into_iter(self.chunks)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Rng;
    use std::collections::VecDeque;

    /// Also checks that clones aren't affected by later changes.
    #[test]
    fn behaves_like_a_vec_deque() {
        for seed in 0..30 {
            let mut rng = Rng::stream(seed, "a sequence");
            let (mut vector, mut expected) = (Vector::new(), VecDeque::new());
            let mut snapshots = Vec::new();
            for step in 0..2_000_u32 {
                let n = rng.below(expected.len() as u64 + 2) as usize;
                match rng.below(24) {
                    0..12 => {
                        vector.push_back(step);
                        expected.push_back(step);
                    }
                    12..15 => {
                        vector.push_front(step);
                        expected.push_front(step);
                    }
                    15..18 => assert_eq!(vector.pop_front(), expected.pop_front()),
                    18..20 => assert_eq!(vector.pop_back(), expected.pop_back()),
                    20 => assert_eq!(vector.get_mut(n).map(std::mem::take), expected.get_mut(n).map(std::mem::take)),
                    21 if step % 2 == 0 && n <= expected.len() => {
                        vector.insert(n, step);
                        expected.insert(n, step);
                    }
                    21 if n < expected.len() => assert_eq!(Some(vector.remove(n)), expected.remove(n)),
                    22 if step % 5 == 0 => {
                        vector.truncate(n);
                        expected.truncate(n);
                    }
                    _ => assert!(vector.iter().skip(n).eq(expected.iter().skip(n))),
                }
                assert_eq!(
                    (vector.len(), vector.get(n), vector.front(), vector.back()),
                    (expected.len(), expected.get(n), expected.front(), expected.back())
                );
                if step % 200 == 0 {
                    snapshots.push((vector.clone(), expected.clone()));
                }
            }
            snapshots.push((vector, expected));
            for (vector, expected) in snapshots {
                assert!(vector.iter().eq(&expected) && vector.iter().rev().eq(expected.iter().rev()));
                assert!(vector.clone().into_iter().eq(expected.clone()));
                assert!(vector.iter().rev().skip(70).eq(expected.iter().rev().skip(70)));
                assert!(vector.chunks().iter().rev().skip(1).rev().skip(1).all(|chunk| chunk.len() == CHUNK_LEN));
            }
        }
    }

    #[test]
    fn binary_search_finds_the_partition_point() {
        let vector: Vector<u32> = (0..500).collect();
        assert!((0..=500).all(|n| vector.partition_point(|item| *item < n) == n as usize));
        let even: Vector<u32> = (0..500).map(|n| 2 * n).collect();
        assert_eq!((even.binary_search_by_key(&14, |n| *n), even.binary_search_by_key(&15, |n| *n)), (Ok(7), Err(8)));
    }
}
