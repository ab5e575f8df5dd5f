//! The result of checking a client history for Jepsen's anomalies.

use crate::SimTime;
use serde::{Deserialize, Serialize};
use std::fmt;

/// What a history comes to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Judgement {
    /// How many values were sent and acknowledged.
    pub sent: usize,
    /// How many values polls of clients brought.
    pub read: usize,
    /// The anomalies by their kinds, those that Kafka promises against first.
    pub kinds: Vec<KindOfAnomaly>,
    /// The worst lag: who, of which key, and for how many microseconds it had been known that there was more.
    pub worst_lag: Option<Told>,
    /// Where the history was cut off because it is long, in microseconds.
    pub until_us: Option<u64>,
    /// Keys that cannot be read at the end: what is lost or unseen in them cannot be said.
    pub out_of_reach: Vec<String>,
}

/// All anomalies of a kind.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KindOfAnomaly {
    /// Jepsen's name.
    pub name: String,
    /// What it is.
    pub meaning: String,
    /// Whether Kafka allows it, or who wrote the scenario.
    pub is_allowed: bool,
    /// It comes of losses that the scenario allows.
    pub is_meant: bool,
    /// How many there are.
    pub count: usize,
    /// The first of them.
    pub examples: Vec<Told>,
}

/// One of them, and where it is to be seen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Told {
    /// A sentence.
    pub text: String,
    /// When the operations ended that it is about, in microseconds.
    pub times_us: Vec<u64>,
}

impl fmt::Display for Judgement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{} values sent, {} read", self.sent, self.read)?;
        for kind in &self.kinds {
            writeln!(f, "{}: {}{}. {}", kind.name, kind.count, kind.allowed(), kind.meaning)?;
            for told in &kind.examples {
                let at: Vec<String> = told.times_us.iter().map(|us| SimTime(*us).to_string()).collect();
                writeln!(f, "  {} ({})", told.text, at.join(", "))?;
            }
        }
        if let Some(lag) = &self.worst_lag {
            writeln!(f, "worst-realtime-lag: {}", lag.text)?;
        }
        if let Some(us) = self.until_us {
            writeln!(f, "the history is long: it was judged up to {}", SimTime(us))?;
        }
        for key in &self.out_of_reach {
            writeln!(f, "{key} cannot be read now: what is lost in it cannot be said")?;
        }
        let good = if self.is_good() { "no anomaly" } else { "anomalies" };
        writeln!(f, "{good} that Kafka promises against")
    }
}

impl KindOfAnomaly {
    /// Who allows it, in a sentence's end.
    pub fn allowed(&self) -> &'static str {
        match (self.is_allowed, self.is_meant) {
            (_, true) => ", which the scenario allows",
            (true, _) => ", which Kafka allows",
            _ => "",
        }
    }
}

impl Judgement {
    /// Whether nothing is in it that Kafka promises against.
    pub fn is_good(&self) -> bool {
        self.kinds.iter().all(|kind| kind.is_allowed)
    }
}
