//! Computes the lower bound on consumer lag that a history proves (`realtime-lag`).
//!
//! Once an operation shows that an offset exists, all lower offsets must exist too, so any consumer that hasn't read
//! them is behind. If a later poll still doesn't return them, its lag is the time since that operation.

use super::{Action, Kind, Op, Outcome};
use crate::base::SortedMap;

/// How far a process was behind the end of a key when a poll started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lag {
    pub process: i64,
    pub key: String,
    /// When the poll started, in microseconds.
    pub time_us: u64,
    /// At that time, how long values had been known to exist beyond those the process had read by the end of the poll,
    /// in microseconds.
    pub lag_us: u64,
}

/// Returns the lag of each poll, for each key that its process reads. Polls with no start time are skipped. A process
/// reads all its assigned keys, but a subscribed key only counts once the process has read from it.
pub fn realtime_lags(history: &[Op]) -> Vec<Lag> {
    let known = KnownOffsets::from_history(history);
    let mut read: SortedMap<i64, SortedMap<&str, i64>> = SortedMap::new();
    let mut lags = Vec::new();
    for op in history.iter().filter(|op| op.outcome == Outcome::Ok) {
        let offsets = read.entry(op.process).or_default();
        match &op.kind {
            Kind::Assign(keys) => {
                let kept = |key: &'_ String| offsets.get(key.as_str()).copied().unwrap_or(-1);
                *offsets = keys.iter().map(|key| (key.as_str(), kept(key))).collect();
            }
            Kind::Subscribe(_) => offsets.clear(),
            Kind::Work(actions) if op.is_txn || actions.iter().any(|action| matches!(action, Action::Poll(_))) => {
                for (key, offset) in highest_offsets(op) {
                    let highest = offsets.entry(key).or_insert(offset);
                    *highest = offset.max(*highest);
                }
                let Some(start) = op.began else { continue };
                let lag_of = |(key, offset): (&&str, &i64)| {
                    let since = known.known_since(key, offset + 1).unwrap_or(u64::MAX);
                    let (process, key, time_us) = (op.process, (*key).to_owned(), start.time_us);
                    Lag { process, key, time_us, lag_us: time_us.saturating_sub(since) }
                };
                lags.extend(offsets.iter().map(lag_of));
            }
            Kind::Work(_) => {}
        }
    }
    lags
}

/// Returns the worst lag in a history (the first, if there's a tie), or `None` if there are no polls.
pub fn worst_realtime_lag(history: &[Op]) -> Option<Lag> {
    worst_lag(realtime_lags(history))
}

pub(super) fn worst_lag(lags: impl IntoIterator<Item = Lag>) -> Option<Lag> {
    lags.into_iter().reduce(|worst, lag| if lag.lag_us > worst.lag_us { lag } else { worst })
}

/// Returns the highest offset of each key in an operation, or -1 if a poll returned nothing for the key.
fn highest_offsets(op: &Op) -> SortedMap<&str, i64> {
    let mut highest = SortedMap::new();
    let mut observe = |key, offset: i64| {
        let known = highest.entry(key).or_insert(-1);
        *known = offset.max(*known);
    };
    for action in op.actions() {
        match action {
            Action::Send { key, offset: Some(offset), .. } => observe(key.as_str(), *offset),
            Action::Send { offset: None, .. } => {}
            Action::Poll(keys) => {
                for (key, values) in keys.iter() {
                    observe(key.as_str(), values.iter().map(|(offset, _)| *offset).max().unwrap_or(-1));
                }
            }
        }
    }
    highest
}

/// For each key, when each new highest offset became known. Offsets and times are both ascending.
struct KnownOffsets<'a> {
    keys: SortedMap<&'a str, Vec<(i64, u64)>>,
}

impl<'a> KnownOffsets<'a> {
    fn from_history(history: &'a [Op]) -> Self {
        let mut keys: SortedMap<&str, Vec<(i64, u64)>> = SortedMap::new();
        for op in history.iter().filter(|op| matches!(op.outcome, Outcome::Ok | Outcome::Info)) {
            for (key, offset) in highest_offsets(op) {
                let known = keys.entry(key).or_default();
                if known.last().map_or(-1, |(highest, _)| *highest) < offset {
                    known.push((offset, op.time_us));
                }
            }
        }
        Self { keys }
    }

    /// Returns when `offset` or a higher one was first known to exist.
    fn known_since(&self, key: &str, offset: i64) -> Option<u64> {
        let known = self.keys.get(key)?;
        known.get(known.partition_point(|(highest, _)| *highest < offset)).map(|(_, time_us)| *time_us)
    }
}
