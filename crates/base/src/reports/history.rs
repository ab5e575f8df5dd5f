//! The result of checking a client history for Jepsen's anomalies.

use crate::SimTime;
use serde::{Deserialize, Serialize};
use std::fmt;

/// The result of checking a history.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryAnalysis {
    /// The number of values that were sent and acknowledged.
    pub sent: usize,
    /// The number of values that clients received from polls.
    pub read: usize,
    /// Anomalies grouped by kind, starting with those that violate Kafka's guarantees.
    pub kinds: Vec<AnomalyGroup>,
    /// The worst lag: the client, the key, and how long unread values had been known to exist.
    pub worst_lag: Option<AnomalyExample>,
    /// If the history was too long to check in full, the cutoff time in microseconds.
    pub until_us: Option<u64>,
    /// Keys that are unreadable at the end, so their lost and unseen values can't be determined.
    pub out_of_reach: Vec<String>,
}

/// All anomalies of one kind.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnomalyGroup {
    /// Jepsen's name for the anomaly.
    pub name: String,
    /// A short explanation.
    pub meaning: String,
    /// Whether Kafka or the scenario allows it.
    pub is_allowed: bool,
    /// Whether it results from losses that the scenario allows.
    pub is_meant: bool,
    pub count: usize,
    /// The first few occurrences.
    pub examples: Vec<AnomalyExample>,
}

/// One occurrence of an anomaly.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnomalyExample {
    /// A one-sentence description.
    pub text: String,
    /// The end times of the operations involved, in microseconds.
    pub times_us: Vec<u64>,
}

impl fmt::Display for HistoryAnalysis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{} values sent, {} read", self.sent, self.read)?;
        for kind in &self.kinds {
            writeln!(f, "{}: {}{}. {}", kind.name, kind.count, kind.allowed(), kind.meaning)?;
            for example in &kind.examples {
                let times: Vec<String> = example.times_us.iter().map(|us| SimTime(*us).to_string()).collect();
                let times = if times.is_empty() { String::new() } else { format!(" ({})", times.join(", ")) };
                writeln!(f, "  {}{times}", example.text)?;
            }
        }
        if let Some(lag) = &self.worst_lag {
            writeln!(f, "worst-realtime-lag: {}", lag.text)?;
        }
        if let Some(us) = self.until_us {
            writeln!(f, "the history is too long, so it was only checked up to {}", SimTime(us))?;
        }
        for key in &self.out_of_reach {
            writeln!(f, "cannot check {key} for lost records: it is currently unreadable")?;
        }

        // An anomaly can come from a client's settings, so it doesn't have to break one of the run's guarantees.
        match self.is_good() {
            true => writeln!(f, "no anomalies that violate Kafka's guarantees"),
            false => writeln!(f, "the check failed, because the history has anomalies"),
        }
    }
}

impl AnomalyGroup {
    /// Returns a trailing clause that says what allows this anomaly, or an empty string.
    pub fn allowed(&self) -> &'static str {
        match (self.is_allowed, self.is_meant) {
            (_, true) => ", which the scenario allows",
            (true, _) => ", which Kafka allows",
            _ => "",
        }
    }
}

impl HistoryAnalysis {
    /// Returns `true` if no anomaly violates Kafka's guarantees.
    pub fn is_good(&self) -> bool {
        self.kinds.iter().all(|kind| kind.is_allowed)
    }
}
