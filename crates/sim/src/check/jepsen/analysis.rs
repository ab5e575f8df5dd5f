//! Describes anomalies and summarizes a history.

use super::lag::worst_lag;
use super::{Anomaly, Lag, Op, Outcome, Step, anomalies, realtime_lags};
use crate::base::reports::{AnomalyExample, AnomalyGroup, HistoryAnalysis};
use crate::base::{Sort, SortedSet};

/// How many examples to show for each kind of anomaly.
const MAX_EXAMPLES: usize = 5;

/// How many edges of a long cycle, or times of an anomaly's operations, to show.
const MAX_EDGES: usize = 6;

fn describe_lag(lag: &Lag, history: &[Op], name: impl Fn(i64) -> String) -> AnomalyExample {
    let Lag { process, key, time_us, lag_us } = lag;
    let (client, ms, at_ms) = (name(*process), lag_us / 1_000, time_us / 1_000);
    let text =
        format!("{client} polled at {at_ms} ms and still hadn't read records that had been in {key} for {ms} ms");
    let op =
        history.iter().find(|op| op.process == *process && op.began.is_some_and(|began| began.time_us == *time_us));
    AnomalyExample { text, times_us: op.map(|op| op.time_us).into_iter().collect() }
}

/// Returns the end times of the first few operations in `ops`.
fn end_times(ops: &[usize], history: &[Op]) -> Vec<u64> {
    let end_time = |index: &usize| history.iter().find(|op| op.index == *index).map(|op| op.time_us);
    ops.iter().filter_map(end_time).take(MAX_EDGES).collect()
}

impl Anomaly {
    /// Returns `true` if Kafka allows this anomaly regardless of settings.
    pub fn is_allowed(&self) -> bool {
        match self {
            Self::Step { what: Step::IntSendSkip, .. } => true,
            Self::Cycle(cycle) => cycle.is_allowed(),
            _ => false,
        }
    }

    /// Returns the key that lost a record, if this anomaly shows a loss.
    fn lossy_key(&self) -> Option<&str> {
        match self {
            Self::InconsistentOffsets { key, .. } | Self::LostWrite { key, .. } | Self::Unseen { key, .. } => Some(key),
            _ => None,
        }
    }

    /// Returns `true` if losses in these keys could explain the anomaly: it involves a lost value, its replacement, or
    /// a client that saw both.
    fn is_explained_by_loss(&self, lossy_keys: &SortedSet<&str>) -> bool {
        match self {
            Self::InconsistentOffsets { key, .. }
            | Self::LostWrite { key, .. }
            | Self::Unseen { key, .. }
            | Self::Step { key, .. } => lossy_keys.contains(key.as_str()),
            Self::Cycle(cycle) => cycle.edges.iter().any(|edge| edge.split(' ').any(|word| lossy_keys.contains(word))),
            Self::Duplicate { .. } | Self::AbortedRead { .. } | Self::PrecommittedRead { .. } => false,
        }
    }

    /// Returns Jepsen's name for the anomaly, and an explanation.
    pub fn kind(&self) -> (&'static str, &'static str) {
        match self {
            Self::InconsistentOffsets { .. } => {
                ("inconsistent-offsets", "One offset has multiple values because a leader reused it after a loss.")
            }
            Self::Duplicate { .. } => {
                ("duplicate", "A value appears more than once because of a retry without idempotence.")
            }
            Self::LostWrite { .. } => (
                "lost-write",
                "An acknowledged value is missing, but later values were read. Possible causes: acks=1, an \
                 unclean election, or a power loss.",
            ),
            Self::AbortedRead { .. } => ("G1a", "A consumer read a value from a failed write."),
            Self::PrecommittedRead { .. } => ("precommitted-read", "A transaction read its own uncommitted write."),
            Self::Step { what: step, .. } => match step {
                Step::IntPollSkip => ("int-poll-skip", "A single poll skipped values."),
                Step::IntNonmonotonicPoll => {
                    ("int-nonmonotonic-poll", "A single poll went backward or repeated a value.")
                }
                Step::IntSendSkip => {
                    ("int-send-skip", "Other producers’ values landed between the values of one batch.")
                }
                Step::IntNonmonotonicSend => {
                    ("int-nonmonotonic-send", "The values of one batch were written out of order.")
                }
                Step::PollSkip => ("poll-skip", "A consumer skipped values between two polls."),
                Step::NonmonotonicPoll => {
                    ("nonmonotonic-poll", "A consumer went backward or repeated a value between two polls.")
                }
                Step::NonmonotonicSend => ("nonmonotonic-send", "A producer’s values were written out of order."),
            },
            Self::Cycle(cycle) => {
                let writes = "Writes form a dependency cycle. Kafka doesn’t isolate writes from each other.";
                let both = "Writes and reads form a dependency cycle.";
                (cycle.name, if cycle.name.starts_with("G0") { writes } else { both })
            }
            Self::Unseen { .. } => ("unseen", "An acknowledged value was never read, even at the end of the run."),
        }
    }

    fn describe(&self) -> String {
        match self {
            Self::InconsistentOffsets { key, offset, values, .. } => {
                format!("{key} @{offset} was {}", values.join(", then "))
            }
            Self::Duplicate { key, value, offsets } => {
                let offsets: Vec<String> = offsets.iter().map(|offset| format!("@{offset}")).collect();
                format!("{key}: {value} is at {}", offsets.join(" and "))
            }
            Self::LostWrite { key, value, .. } => format!("{key}: {value} is missing, but later values were read"),
            Self::AbortedRead { key, value, .. } | Self::PrecommittedRead { key, value, .. } => {
                format!("{key}: {value} was read")
            }
            Self::Step { key, values: [before, after], skipped, .. } => {
                let skipping =
                    if skipped.is_empty() { String::new() } else { format!(", skipping {}", skipped.join(", ")) };
                format!("{key}: from {before} to {after}{skipping}")
            }
            Self::Cycle(cycle) => {
                let (first, rest) = cycle.edges.split_at(cycle.edges.len().min(MAX_EDGES));
                let more = if rest.is_empty() { String::new() } else { format!(", and {} more", rest.len()) };
                first.join(", ") + &more
            }
            Self::Unseen { key, value } => format!("{key}: {value}"),
        }
    }

    fn involved_ops(&self, history: &[Op]) -> Vec<usize> {
        let senders_of = |key: &str, value: &str| -> Vec<usize> {
            let sends = |op: &&Op| op.sends().any(|sent| sent == (key, value));
            history.iter().filter(sends).map(|op| op.index).collect()
        };
        match self {
            Self::InconsistentOffsets { key, values, .. } => {
                values.iter().flat_map(|value| senders_of(key, value)).collect()
            }
            Self::Duplicate { key, value, .. } | Self::Unseen { key, value } => senders_of(key, value),
            Self::LostWrite { writer, max_read, .. } => vec![*writer, *max_read],
            Self::AbortedRead { writer, reader, .. } => vec![*writer, *reader],
            Self::PrecommittedRead { op, .. } => vec![*op],
            Self::Step { ops, .. } => ops.clone(),
            Self::Cycle(cycle) => cycle.ops[1..].to_vec(),
        }
    }
}

/// Checks a history for anomalies.
///
/// `name` returns a process's name. Negative process numbers aren't real clients, so their reads aren't counted.
/// Nothing is reported as lost or unseen in keys that are `out_of_reach`. With `allows_losses`, the anomalies that
/// losses cause are allowed.
pub fn analyze_history(
    history: &[Op],
    out_of_reach: &SortedSet<String>,
    allows_losses: bool,
    name: impl Fn(i64) -> String,
) -> HistoryAnalysis {
    let ok = || history.iter().filter(|op| op.outcome == Outcome::Ok);
    let mut analysis = HistoryAnalysis {
        sent: ok().map(|op| op.sends().count()).sum(),
        read: ok().filter(|op| op.process >= 0).map(|op| op.reads().count()).sum(),
        out_of_reach: out_of_reach.iter().cloned().collect(),
        ..HistoryAnalysis::default()
    };
    let found = anomalies(history);
    let lossy_keys: SortedSet<&str> = found.iter().filter(|_| allows_losses).filter_map(Anomaly::lossy_key).collect();
    for anomaly in &found {
        match anomaly {
            Anomaly::LostWrite { key, .. } | Anomaly::Unseen { key, .. } if out_of_reach.contains(key) => continue,
            _ => {}
        }
        let example =
            AnomalyExample { text: anomaly.describe(), times_us: end_times(&anomaly.involved_ops(history), history) };
        let (title, meaning) = anomaly.kind();
        let is_from_allowed_loss = !anomaly.is_allowed() && anomaly.is_explained_by_loss(&lossy_keys);
        let is_allowed = anomaly.is_allowed() || is_from_allowed_loss;
        let is_same_group = |group: &&mut AnomalyGroup| {
            (&*group.name, group.is_allowed, group.is_meant) == (title, is_allowed, is_from_allowed_loss)
        };
        match analysis.kinds.iter_mut().find(is_same_group) {
            Some(group) => {
                group.count += 1;
                group.examples.extend((group.count <= MAX_EXAMPLES).then_some(example));
            }
            None => analysis.kinds.push(AnomalyGroup {
                name: title.into(),
                meaning: meaning.into(),
                is_allowed,
                is_meant: is_from_allowed_loss,
                count: 1,
                examples: vec![example],
            }),
        }
    }
    analysis.kinds.order_by_key(|kind| kind.is_allowed);
    let lags = realtime_lags(history).into_iter().filter(|lag| lag.process >= 0 && lag.lag_us > 0);
    analysis.worst_lag = worst_lag(lags).map(|lag| describe_lag(&lag, history, name));
    analysis
}
