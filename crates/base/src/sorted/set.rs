//! A set stored in a sorted vector.

use super::super::sort::Sort;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Borrow;
use std::fmt;
use std::ops::RangeBounds;
use std::{mem, slice, vec};

/// A sorted set. See the parent module.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SortedSet<T>(Vec<T>);

impl<T> SortedSet<T> {
    pub const fn new() -> Self {
        Self(Vec::new())
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// Iterates over the items in ascending order.
    pub fn iter(&self) -> slice::Iter<'_, T> {
        self.0.iter()
    }

    pub fn first(&self) -> Option<&T> {
        self.0.first()
    }

    pub fn last(&self) -> Option<&T> {
        self.0.last()
    }

    /// Removes and returns the smallest item.
    pub fn pop_first(&mut self) -> Option<T> {
        (!self.0.is_empty()).then(|| self.0.remove(0))
    }

    /// Removes and returns the largest item.
    pub fn pop_last(&mut self) -> Option<T> {
        self.0.pop()
    }

    /// Keeps only the items for which `keep` returns `true`.
    pub fn retain(&mut self, keep: impl FnMut(&T) -> bool) {
        self.0.retain(keep);
    }
}

impl<T: Ord> SortedSet<T> {
    fn find<Q: Ord + ?Sized>(&self, item: &Q) -> Result<usize, usize>
    where
        T: Borrow<Q>,
    {
        self.0.binary_search_by(|it| it.borrow().cmp(item))
    }

    pub fn contains<Q: Ord + ?Sized>(&self, item: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        self.find(item).is_ok()
    }

    /// Returns the stored item that equals `item`.
    pub fn get<Q: Ord + ?Sized>(&self, item: &Q) -> Option<&T>
    where
        T: Borrow<Q>,
    {
        self.find(item).ok().map(|at| &self.0[at])
    }

    /// Adds an item. Returns `true` if it's new.
    pub fn insert(&mut self, item: T) -> bool {
        let position = self.find(&item);
        if let Err(at) = position {
            self.0.insert(at, item);
        }
        position.is_err()
    }

    /// Removes an item. Returns `true` if it was present.
    pub fn remove<Q: Ord + ?Sized>(&mut self, item: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        self.take(item).is_some()
    }

    /// Removes an item and returns it, if it was present.
    pub fn take<Q: Ord + ?Sized>(&mut self, item: &Q) -> Option<T>
    where
        T: Borrow<Q>,
    {
        self.find(item).ok().map(|at| self.0.remove(at))
    }

    /// Iterates over the items within `bounds`.
    pub fn range<Q: Ord + ?Sized>(&self, bounds: impl RangeBounds<Q>) -> slice::Iter<'_, T>
    where
        T: Borrow<Q>,
    {
        self.0[super::index_range(&bounds, self.len(), |item| self.find(item))].iter()
    }

    /// Iterates over the items that aren't in `other`.
    pub fn difference<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a T> + Clone {
        self.0.iter().filter(|item| !other.contains(*item))
    }

    /// Iterates over the items that are also in `other`.
    pub fn intersection<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a T> + Clone {
        self.0.iter().filter(|item| other.contains(*item))
    }

    pub fn is_disjoint(&self, other: &Self) -> bool {
        self.intersection(other).next().is_none()
    }

    pub fn is_subset(&self, other: &Self) -> bool {
        self.difference(other).next().is_none()
    }

    pub fn is_superset(&self, other: &Self) -> bool {
        other.is_subset(self)
    }

    /// Moves all items from `other` into this set.
    pub fn append(&mut self, other: &mut Self) {
        self.extend(mem::take(other));
    }

    /// Builds a set from unsorted items, keeping the first of any duplicates.
    fn from_items(mut items: Vec<T>) -> Self {
        if !items.is_sorted_by(|a, b| a < b) {
            items.order();
            items.dedup();
        }
        Self(items)
    }
}

impl<'a, T> IntoIterator for &'a SortedSet<T> {
    type Item = &'a T;
    type IntoIter = slice::Iter<'a, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<T> IntoIterator for SortedSet<T> {
    type Item = T;
    type IntoIter = vec::IntoIter<T>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<T: Ord> FromIterator<T> for SortedSet<T> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        Self::from_items(items.into_iter().collect())
    }
}

impl<T: Ord, const N: usize> From<[T; N]> for SortedSet<T> {
    fn from(items: [T; N]) -> Self {
        Self::from_items(items.into())
    }
}

impl<T: Ord> Extend<T> for SortedSet<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, items: I) {
        let items: Vec<T> = items.into_iter().collect();
        if items.len() < super::BULK_INSERT_THRESHOLD {
            for item in items {
                self.insert(item);
            }
        } else {
            let mut all = mem::take(&mut self.0);
            all.extend(items);
            *self = Self::from_items(all);
        }
    }
}

impl<T> Default for SortedSet<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T: fmt::Debug> fmt::Debug for SortedSet<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self).finish()
    }
}

impl<T: Serialize> Serialize for SortedSet<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self)
    }
}

impl<'de, T: Deserialize<'de> + Ord> Deserialize<'de> for SortedSet<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::<T>::deserialize(deserializer).map(Self::from_items)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_set_is_sorted_and_has_no_duplicates() {
        let mut set: SortedSet<i32> = [5, 1, 3, 1].into_iter().collect();
        assert!(!set.insert(3) && set.insert(4));
        assert!(set.iter().eq(&[1, 3, 4, 5]) && set.range(2..5).eq(&[3, 4]));
        assert!(set.remove(&1) && !set.remove(&1));
        assert_eq!((set.first(), set.last(), set.len()), (Some(&3), Some(&5), 3));
        set.extend([4, 9]);
        set.extend((0..20).rev().step_by(2));
        assert!(set.iter().eq(&[1, 3, 4, 5, 7, 9, 11, 13, 15, 17, 19]));
        set.retain(|item| (3..=5).contains(item));
        assert_eq!((set.pop_first(), set.pop_last(), set.take(&4), set.pop_first()), (Some(3), Some(5), Some(4), None));
    }

    #[test]
    fn deserializes_in_any_order() {
        assert_eq!(postcard::from_bytes::<SortedSet<u8>>(&[3, 7, 2, 7]), Ok(SortedSet::from([2, 7])));
    }

    #[test]
    fn set_operations_compare_two_sets() {
        let (subset, superset, disjoint) = (SortedSet::from([2, 1]), SortedSet::from([3, 2, 1]), SortedSet::from([3]));
        assert!(subset.is_subset(&superset) && superset.is_superset(&disjoint) && subset.is_disjoint(&disjoint));
        assert!(
            superset.difference(&subset).eq(&[3])
                && superset.intersection(&disjoint).eq(&[3])
                && !subset.is_superset(&superset)
        );
    }
}
