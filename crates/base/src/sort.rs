//! Sorting that generates as little code as possible per type.
//!
//! The standard library's sort is monomorphized for every type and comparator, at about 3 KB each, and this project
//! mostly sorts a handful of names. Here, one shared routine sorts the indexes, and only the comparison and the swap
//! are monomorphized.

use std::cmp::Ordering;

/// Stable sorting for slices.
pub trait Sort<T> {
    /// Sorts with a custom comparator.
    fn order_by(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    /// Sorts by a key.
    fn order_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.order_by(|a, b| key(a).cmp(&key(b)));
    }

    /// Sorts in ascending order.
    fn order(&mut self)
    where
        T: Ord,
    {
        self.order_by(T::cmp);
    }
}

impl<T> Sort<T> for [T] {
    fn order_by(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        for (a, b) in sorting_swaps(self.len(), &mut |a, b| compare(&self[a], &self[b])) {
            self.swap(a, b);
        }
    }
}

/// Compares names the way people do, so that `c2` comes before `c10`.
pub fn natural_order(a: &str, b: &str) -> Ordering {
    fn parts(name: &str) -> impl Iterator<Item = (u8, usize, &[u8])> {
        name.as_bytes().chunk_by(|a, b| a.is_ascii_digit() && b.is_ascii_digit()).map(|part| match part[0] {
            b'0'..=b'9' => {
                let digits = &part[part.iter().take_while(|digit| **digit == b'0').count()..];
                (b'0', digits.len(), digits)
            }
            other => (other, 0, part),
        })
    }
    parts(a).cmp(parts(b)).then_with(|| a.cmp(b))
}

/// Returns the sequence of swaps that sorts `len` items. `compare` compares the items at two indexes.
fn sorting_swaps(len: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<(usize, usize)> {
    let mut swaps = Vec::new();
    if (1..len).all(|index| compare(index - 1, index).is_le()) {
        return swaps;
    }
    let mut source: Vec<usize> = (0..len).collect();
    source.sort_by(|a, b| compare(*a, *b));
    for first in 0..len {
        let mut index = first;
        while source[index] != first {
            let next = source[index];
            swaps.push((index, next));
            source[index] = index;
            index = next;
        }
        source[index] = index;
    }
    swaps
}

#[cfg(test)]
mod tests {
    use super::super::Rng;
    use super::*;

    #[test]
    fn numbers_in_names_sort_by_value() {
        let sorted = ["", "c", "c-2", "c02", "c2", "c2a", "c10", "c99999999999999999999999", "ca", "d1"];
        let mut names = sorted;
        names.reverse();
        names.order_by(|a, b| natural_order(a, b));
        assert_eq!(names, sorted);
    }

    #[test]
    fn matches_the_standard_librarys_stable_sort() {
        let mut rng = Rng::stream(1, "sort");
        for length in (0..40).chain([1_000]) {
            let mut items: Vec<(u64, usize)> = (0..length).map(|n| (rng.below(20), n)).collect();
            let mut expected = items.clone();
            expected.sort_by_key(|(key, _)| *key);
            items.order_by_key(|(key, _)| *key);
            assert_eq!(items, expected);
            expected.sort_by(|a, b| b.cmp(a));
            items.order_by(|a, b| b.cmp(a));
            assert_eq!(items, expected);
            items.order();
            assert!(items.is_sorted());
        }
    }
}
