//! What the page shows of the episodes: a list, and one episode with a bar and a diagram for each client that waited.
//!
//! Every number comes from the world's report. This only merges, rounds, and lays them out. In sentences, backticks mark
//! names, and asterisks mark the emphasized phrase.

mod diagram;
mod drawing;
mod knobs;
mod outage;
mod protocols;
mod rerun;
mod spans;

pub use diagram::{Actor, Arrow, Diagram, Names, Row, RowKind};
pub use knobs::{Knob, KnobChoice};
pub use outage::{Outage, Segment, SegmentKind, main_outage, outages};
pub use protocols::{GroupRun, Lane, Owners, ProtocolComparison};
pub use rerun::RerunResult;
pub use spans::{Span, spans};

use crate::base::reports::{Episode, EpisodeCause, Harm, Notice, without_repeats};
use crate::base::{EventId, SimTime, TopicPartition};
use crate::scene::Tone;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Identifies an episode while it grows or merges with another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EpisodeKey {
    pub start: SimTime,
    /// Its first command.
    pub cause: Option<EventId>,
}

impl EpisodeKey {
    pub fn of(episode: &Episode) -> Self {
        Self { start: episode.start, cause: episode.causes.first().map(|cause| cause.event) }
    }

    pub fn matches(self, episode: &Episode) -> bool {
        match self.cause {
            Some(event) => episode.causes.iter().any(|cause| cause.event == event),
            None => episode.causes.is_empty() && episode.start == self.start,
        }
    }
}

/// A branch's episodes, up to the end of what has been shown.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct EpisodeList {
    pub time: SimTime,
    /// Oldest first.
    pub entries: Vec<EpisodeEntry>,
    pub open: Option<EpisodeView>,
    /// Whatever is waiting, idle, or dead at that time.
    pub notices: Vec<Notice>,
    /// The latest periods in which a client was stalled in each partition.
    pub stalled: Vec<(TopicPartition, Vec<(SimTime, SimTime)>)>,
    /// Episodes before this time are missing or incomplete.
    pub dropped_before: Option<SimTime>,
}

/// An episode in the list, and on the scrubber.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EpisodeEntry {
    pub key: EpisodeKey,
    /// When its last stall ended, or the list's time.
    pub end: SimTime,
    pub last_cause_at: SimTime,
    /// One or two words, such as `Failover`.
    pub name: String,
    pub tone: Tone,
    pub summary: String,
    /// For example, "You crashed broker 2 at 20.0 s".
    pub causes: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EpisodeView {
    pub entry: EpisodeEntry,
    /// The commands that caused it, in order.
    pub commands: Vec<EpisodeCause>,
    /// Sentences about its records and its workloads.
    pub facts: Vec<String>,
    /// Sentences about the behavior of Kafka that led to it.
    pub background: Vec<String>,
    pub harm: Harm,
    /// The most important first.
    pub outages: Vec<Outage>,
    /// The last cause before its first outage began. Any moves before that belong to an earlier stall.
    pub moves_from: SimTime,
    /// The event that reports its first loss.
    pub loss: Option<EventId>,
    /// The producers that lost records without waiting for all replicas, and their `acks`.
    pub hasty_producers: Vec<(Arc<str>, i16)>,
}

impl EpisodeView {
    /// An idle time only counts if it's the main story.
    pub fn is_ongoing(&self) -> bool {
        self.outages.iter().enumerate().any(|(index, outage)| outage.end.is_none() && (index == 0 || !outage.is_idle()))
    }
}

/// A record's value and its leader epoch.
pub type LoggedRecord = (String, i32);

/// The same offsets in the log that lost some records, and in the log that replaced it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DivergedLogs {
    pub partition: TopicPartition,
    /// The old leader and the new one.
    pub brokers: [i32; 2],
    /// The first offset at which the logs can differ.
    pub diverges_at: i64,
    /// The offsets in `rows` whose old records had been acknowledged.
    pub lost: Vec<i64>,
    /// Each offset, with each broker's record.
    pub rows: Vec<(i64, [Option<LoggedRecord>; 2])>,
    /// How many of the old leader's records had been acknowledged.
    pub acknowledged: u64,
}

/// Returns the sentences about an episode's workloads and records. It always says whether any records were lost.
pub fn facts(episode: &Episode) -> Vec<String> {
    let (has_stalls, has_loss) = (!episode.stalls.is_empty(), episode.harm.lost > 0);
    let none_lost = (has_stalls && !has_loss).then(|| "No acknowledged records were lost.".into());
    let counts = episode.harm.other_sentences().filter(|_| has_stalls || has_loss);
    without_repeats(&episode.workloads).chain(counts).chain(none_lost).collect()
}

/// Returns the sentences about the behavior of Kafka that led to an episode.
pub fn background(episode: &Episode) -> Vec<String> {
    without_repeats(&episode.details).collect()
}
