//! What was acknowledged and nobody has read yet, after each operation (`unseen`): how far all readers together are
//! behind. Only what ok operations did counts.

use super::{Kind, Op, Outcome};
use crate::base::{SortedMap, SortedSet};

/// What was unread when an operation was over.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unseen {
    /// The place of the operation's end in the history.
    pub index: usize,
    /// The time of its end, in microseconds.
    pub time_us: u64,
    /// How many values of each key were unread; 0 where all had been read.
    pub counts: SortedMap<String, usize>,
}

/// What was unread after each send, poll and transaction.
pub fn unseen_series(history: &[Op]) -> Vec<Unseen> {
    let mut unread: SortedMap<&str, SortedSet<&str>> = SortedMap::new();
    let mut read: SortedSet<(&str, &str)> = SortedSet::new();
    let mut series = Vec::new();
    for op in history.iter().filter(|op| op.outcome == Outcome::Ok && matches!(op.kind, Kind::Work(_))) {
        for (key, value) in op.sends() {
            let values = unread.entry(key).or_default();
            if !read.contains(&(key, value)) {
                values.insert(value);
            }
        }
        for (key, _, value) in op.reads() {
            read.insert((key, value));
            if let Some(values) = unread.get_mut(&key) {
                values.remove(&value);
            }
        }
        let counts = unread.iter().map(|(key, values)| ((*key).to_owned(), values.len())).collect();
        series.push(Unseen { index: op.index, time_us: op.time_us, counts });
    }
    series
}
