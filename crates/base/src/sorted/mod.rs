//! Maps and sets stored in a single sorted vector.
//!
//! A cluster has thousands of maps with only a few entries each. A B-tree allocates room for about a dozen entries up
//! front, and its balancing code adds several kilobytes per element type. A sorted vector avoids both costs: lookups
//! use binary search, and inserts and removals shift the later entries. Use [`OrdMap`](super::OrdMap) instead for large
//! maps that change in the middle, and for maps that are cloned with the world.

mod map;
mod set;

pub use map::SortedMap;
pub use set::SortedSet;

use std::ops::{Bound, Range, RangeBounds};

/// `extend` inserts fewer items than this one at a time. Otherwise, it appends them all and sorts.
const BULK_INSERT_THRESHOLD: usize = 8;

/// Returns the index range within `bounds`. `find` returns the index where a key is or would go.
fn index_range<Q: ?Sized>(
    bounds: &impl RangeBounds<Q>,
    len: usize,
    find: impl Fn(&Q) -> Result<usize, usize>,
) -> Range<usize> {
    let position = |key: &Q, is_after: bool| find(key).map_or_else(|n| n, |n| n + usize::from(is_after));
    let from = match bounds.start_bound() {
        Bound::Included(key) => position(key, false),
        Bound::Excluded(key) => position(key, true),
        Bound::Unbounded => 0,
    };
    let to = match bounds.end_bound() {
        Bound::Included(key) => position(key, true),
        Bound::Excluded(key) => position(key, false),
        Bound::Unbounded => len,
    };
    from..to.max(from)
}
