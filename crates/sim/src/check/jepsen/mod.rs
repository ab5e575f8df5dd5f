//! Finds Jepsen's queue anomalies in a history of operations (`jepsen.tests.kafka`).
//!
//! A history contains only what clients did and saw: sends with their acknowledged offsets, and polls with their
//! results. It doesn't depend on how the cluster works, so it can come from any world. [`Anomaly`] describes each
//! anomaly and whether Kafka allows it.
//!
//! The order of a key's values comes from the offsets in sends of *ok* operations, in sends of *info* operations that
//! had a value read by an ok operation, and in all polls. Offsets can have gaps, so what matters is a value's index
//! among the known values.
//!
//! Two operations are ordered if they belong to the same process, or if one ended before the other started (real time).
//! Some cycles need these edges to close.

mod analysis;
mod cycles;
mod lag;
#[cfg(test)]
mod tests;
mod unseen;
mod version_order;

pub use crate::base::reports::{AnomalyExample, AnomalyGroup, HistoryAnalysis};
pub use analysis::analyze_history;
pub use cycles::Cycle;
pub use lag::{Lag, realtime_lags, worst_realtime_lag};
pub use unseen::{Unseen, unseen_series};

use crate::base::{SortedMap, SortedSet};
use version_order::VersionOrder;

/// How an operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// It has only started.
    Invoke,
    /// It succeeded.
    Ok,
    /// It definitely failed.
    Fail,
    /// The outcome is unknown.
    Info,
}

/// A step of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// A value was sent to a key.
    Send {
        /// A Jepsen key is a partition.
        key: String,
        /// Unique within the key.
        value: String,
        /// The acknowledged offset, if any.
        offset: Option<i64>,
    },
    /// A poll's results: offsets and values by key.
    Poll(SortedMap<String, Vec<(i64, String)>>),
}

/// The kind of an operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Sends and polls.
    Work(Vec<Action>),
    /// From now on, the process reads exactly these keys.
    Assign(SortedSet<String>),
    /// From now on, the process reads the subset of these keys that its group assigns to it.
    Subscribe(SortedSet<String>),
}

/// A point in a history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Moment {
    /// The position in the history.
    pub index: usize,
    /// The time in microseconds, or zero if the history has no times.
    pub time_us: u64,
}

/// An operation performed by a process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Op {
    /// The position of its completion in the history.
    pub index: usize,
    /// When it completed, in microseconds.
    pub time_us: u64,
    /// When it started, if known.
    pub began: Option<Moment>,
    /// A process is one producer and one consumer.
    pub process: i64,
    pub outcome: Outcome,
    pub kind: Kind,
    /// Whether it's a transaction.
    pub is_txn: bool,
    /// Keys that were assigned or revoked while it ran.
    pub rebalanced: SortedSet<String>,
}

/// An anomaly in a history. Values are listed in the order they were sent or read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Anomaly {
    /// One offset has multiple values.
    InconsistentOffsets {
        key: String,
        offset: i64,
        /// The offset's index among the known offsets.
        index: usize,
        values: Vec<String>,
    },
    /// One value appears at multiple offsets. Kafka allows this without idempotence.
    Duplicate { key: String, value: String, offsets: Vec<i64> },
    /// Every consumer skipped a value that should be in the log.
    LostWrite {
        key: String,
        value: String,
        /// The value's index in the log.
        index: usize,
        /// The highest index that was read.
        max_read_index: usize,
        /// The operation that wrote it.
        writer: usize,
        /// The operation that read the highest index.
        max_read: usize,
    },
    /// An ok operation read a value that a failed operation wrote (G1a).
    AbortedRead {
        key: String,
        value: String,
        /// The operation that wrote the value.
        writer: usize,
        /// The operation that read it.
        reader: usize,
    },
    /// A transaction read its own write.
    PrecommittedRead { key: String, value: String, op: usize },
    /// Two values that a process sent or polled consecutively, in one operation or across two, aren't consecutive in
    /// the log.
    Step {
        what: Step,
        key: String,
        /// The first value and the second.
        values: [String; 2],
        /// The difference between their indexes, which should be 1.
        delta: i64,
        /// The values between them.
        skipped: Vec<String>,
        /// The one or two operations involved.
        ops: Vec<usize>,
    },
    /// Sends and reads that form a dependency cycle.
    Cycle(Cycle),
    /// An acknowledged value that no ok operation ever read.
    Unseen { key: String, value: String },
}

/// Anomalies between consecutive values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Step {
    /// A poll skips values within one operation.
    IntPollSkip,
    /// A poll goes backward or repeats within one operation.
    IntNonmonotonicPoll,
    /// Other producers' values land between two sends of one operation. Kafka allows this.
    IntSendSkip,
    /// Sends are reordered within one operation.
    IntNonmonotonicSend,
    /// A process's next poll skips values. This is allowed after a rebalance.
    PollSkip,
    /// A process's next poll goes backward. This is allowed after a rebalance.
    NonmonotonicPoll,
    /// A process's next send lands before its previous one.
    NonmonotonicSend,
}

/// Returns every anomaly in a history.
pub fn anomalies(history: &[Op]) -> Vec<Anomaly> {
    let history: Vec<&Op> = history.iter().filter(|op| op.outcome != Outcome::Invoke).collect();
    let order = VersionOrder::from_history(&history);
    let mut found = order.inconsistent_offsets();
    found.extend(order.duplicates());
    found.extend(lost_writes(&history, &order));
    found.extend(aborted_and_precommitted_reads(&history));
    found.extend(history.iter().flat_map(|op| anomalies_within_op(op, &order)));
    found.extend(anomalies_across_ops(&history, &order));
    found.extend(cycles::find_cycles(&history, &order).into_iter().map(Anomaly::Cycle));
    found.extend(unseen_values(&history));
    found
}

impl Op {
    fn actions(&self) -> &[Action] {
        match &self.kind {
            Kind::Work(actions) => actions,
            Kind::Assign(_) | Kind::Subscribe(_) => &[],
        }
    }

    /// Returns the keys that this operation assigns or subscribes to.
    fn assigned_keys(&self) -> Option<&SortedSet<String>> {
        match &self.kind {
            Kind::Work(_) => None,
            Kind::Assign(keys) | Kind::Subscribe(keys) => Some(keys),
        }
    }

    /// Returns the keys that it sent to.
    pub fn keys(&self) -> impl Iterator<Item = &str> {
        self.sends().map(|(key, _)| key)
    }

    /// Returns the values that it sent.
    pub fn sent_values(&self) -> impl Iterator<Item = &str> {
        self.sends().map(|(_, value)| value)
    }

    /// Returns the key and value of each send.
    fn sends(&self) -> impl Iterator<Item = (&str, &str)> {
        self.actions().iter().filter_map(|action| match action {
            Action::Send { key, value, .. } => Some((key.as_str(), value.as_str())),
            Action::Poll(_) => None,
        })
    }

    /// Returns the key, offset, and value of each read.
    fn reads(&self) -> impl Iterator<Item = (&str, i64, &str)> {
        let polls = self.actions().iter().filter_map(|action| match action {
            Action::Poll(by_key) => Some(by_key),
            Action::Send { .. } => None,
        });
        polls.flat_map(|by_key| {
            by_key.iter().flat_map(|(key, values)| {
                values.iter().map(move |(offset, value)| (key.as_str(), *offset, value.as_str()))
            })
        })
    }
}

/// Groups values by key, preserving their order.
fn by_key<'a>(values: impl Iterator<Item = (&'a str, &'a str)>) -> SortedMap<&'a str, Vec<&'a str>> {
    let mut keys: SortedMap<&str, Vec<&str>> = SortedMap::new();
    for (key, value) in values {
        keys.entry(key).or_default().push(value);
    }
    keys
}

/// Returns everything that ok operations read.
fn read_by_ok<'a>(history: &[&'a Op]) -> SortedSet<(&'a str, &'a str)> {
    let ok = history.iter().filter(|op| op.outcome == Outcome::Ok);
    ok.flat_map(|op| op.reads().map(|(key, _, value)| (key, value))).collect()
}

/// Returns `true` if an operation's writes definitely took effect: it succeeded, or one of them was read.
fn is_committed(op: &Op, read: &SortedSet<(&str, &str)>) -> bool {
    op.outcome == Outcome::Ok || op.outcome == Outcome::Info && op.sends().any(|sent| read.contains(&sent))
}

fn lost_writes(history: &[&Op], order: &VersionOrder) -> Vec<Anomaly> {
    let read = read_by_ok(history);
    let mut furthest: SortedMap<&str, (usize, usize)> = SortedMap::new();
    for op in history.iter().filter(|op| op.outcome == Outcome::Ok) {
        for (key, _, value) in op.reads() {
            let Some(index) = order.first_index(key, value) else { continue };
            let highest = furthest.entry(key).or_insert((index, op.index));
            if index > highest.0 {
                *highest = (index, op.index);
            }
        }
    }
    let mut lost = Vec::new();
    for op in history.iter().filter(|op| is_committed(op, &read)) {
        for (key, value) in op.sends().filter(|sent| !read.contains(sent)) {
            let Some(&(max_read_index, max_read)) = furthest.get(key) else { continue };
            let Some(index) = order.last_index(key, value).filter(|last| *last <= max_read_index) else { continue };
            let (key, value, writer) = (key.into(), value.into(), op.index);
            lost.push(Anomaly::LostWrite { key, value, index, max_read_index, writer, max_read });
        }
    }
    lost
}

/// Finds G1a, and transactions that read their own writes.
fn aborted_and_precommitted_reads(history: &[&Op]) -> Vec<Anomaly> {
    let failed = history.iter().filter(|op| op.outcome == Outcome::Fail);
    let aborted: SortedMap<(&str, &str), usize> =
        failed.flat_map(|op| op.sends().map(|sent| (sent, op.index))).collect();
    let mut found = Vec::new();
    for op in history.iter().filter(|op| op.outcome == Outcome::Ok) {
        let own_writes: SortedSet<(&str, &str)> = op.sends().collect();
        for (key, _, value) in op.reads() {
            if let Some(&writer) = aborted.get(&(key, value)) {
                found.push(Anomaly::AbortedRead { key: key.into(), value: value.into(), writer, reader: op.index });
            }
            if op.is_txn && own_writes.contains(&(key, value)) {
                found.push(Anomaly::PrecommittedRead { key: key.into(), value: value.into(), op: op.index });
            }
        }
    }
    found
}

fn check_step(kind: Step, key: &str, values: [&str; 2], ops: &[usize], order: &VersionOrder) -> Option<Anomaly> {
    let indexes = (order.first_index(key, values[0])?, order.first_index(key, values[1])?);
    let delta = indexes.1 as i64 - indexes.0 as i64;
    let is_skip = matches!(kind, Step::IntPollSkip | Step::IntSendSkip | Step::PollSkip);
    if is_skip && delta <= 1 || !is_skip && delta >= 1 {
        return None;
    }
    let skipped = if is_skip { order.values_between(key, indexes.0, indexes.1) } else { Vec::new() };
    let values = values.map(str::to_owned);
    Some(Anomaly::Step { what: kind, key: key.into(), values, delta, skipped, ops: ops.to_vec() })
}

fn anomalies_within_op(op: &Op, order: &VersionOrder) -> Vec<Anomaly> {
    let mut found = Vec::new();
    for (key, values) in by_key(op.reads().map(|(key, _, value)| (key, value))) {
        if op.rebalanced.contains(key) {
            continue;
        }
        for pair in values.windows(2) {
            for kind in [Step::IntPollSkip, Step::IntNonmonotonicPoll] {
                found.extend(check_step(kind, key, [pair[0], pair[1]], &[op.index], order));
            }
        }
    }
    for (key, values) in by_key(op.sends()) {
        let known: Vec<&str> = values.into_iter().filter(|value| order.first_index(key, value).is_some()).collect();
        for pair in known.windows(2) {
            for kind in [Step::IntSendSkip, Step::IntNonmonotonicSend] {
                found.extend(check_step(kind, key, [pair[0], pair[1]], &[op.index], order));
            }
        }
    }
    found
}

/// Finds anomalies between a process's consecutive operations.
fn anomalies_across_ops(history: &[&Op], order: &VersionOrder) -> Vec<Anomaly> {
    type Last<'a> = SortedMap<(i64, &'a str), (usize, &'a str)>;
    let (mut polls, mut sends) = (Last::new(), Last::new());
    let mut found = Vec::new();
    for op in history {
        if let Some(keys) = op.assigned_keys() {
            if op.outcome != Outcome::Fail {
                polls.retain(|(process, key), _| *process != op.process || keys.contains(*key));
                sends.retain(|(process, key), _| *process != op.process || keys.contains(*key));
            }
            continue;
        }
        for (key, values) in by_key(op.reads().map(|(key, _, value)| (key, value))) {
            let (first, last) = (values[0], values[values.len() - 1]);
            if let Some(&(previous_op, value)) = polls.get(&(op.process, key)) {
                for kind in [Step::PollSkip, Step::NonmonotonicPoll] {
                    found.extend(check_step(kind, key, [value, first], &[previous_op, op.index], order));
                }
            }
            if op.outcome == Outcome::Ok {
                polls.insert((op.process, key), (op.index, last));
            }
        }
        for (key, values) in by_key(op.sends()) {
            let (first, last) = (values[0], values[values.len() - 1]);
            if let Some(&(previous_op, value)) = sends.get(&(op.process, key)) {
                found.extend(check_step(Step::NonmonotonicSend, key, [value, first], &[previous_op, op.index], order));
            }
            if matches!(op.outcome, Outcome::Ok | Outcome::Info) {
                sends.insert((op.process, key), (op.index, last));
            }
        }
    }
    found
}

fn unseen_values(history: &[&Op]) -> Vec<Anomaly> {
    let read = read_by_ok(history);
    let ok = history.iter().filter(|op| op.outcome == Outcome::Ok).flat_map(|op| op.sends());
    let unseen = ok.filter(|sent| !read.contains(sent));
    unseen.map(|(key, value)| Anomaly::Unseen { key: key.into(), value: value.into() }).collect()
}
