//! What the laws have found so far.

use super::loss::Allowance;
use super::writers::Writers;
use crate::base::{EventId, HostId, OrdMap};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A law.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Law {
    AckedLost,
    CommittedStable,
    HwMonotonic,
    NoDivergence,
    OneLeaderPerEpoch,
    IsrWithinReplicas,
    MetadataAgrees,
    OffsetsMonotonic,
    OneOwner,
    CommittedWithinPolled,
    OrderPerKey,
    AbortedUnread,
    TransactionsWhole,
    FencedSilent,
    CopiedOnce,
    NewestKept,
    ConnectAtLeastOnce,
    MirrorSkipsNothing,
    CountedOnce,
}

/// How many laws there are.
pub(super) const COUNT: usize = 19;

/// The law that only a cluster in KRaft mode has.
pub const METADATA_LAW: &str = "metadata-agrees";

/// The law that only a world with two clusters has.
pub const MIRROR_LAW: &str = "mirror-skips-nothing";

/// The law that only a world with a Streams application shows.
pub const STREAMS_LAW: &str = "counted-once";

/// Every law by name, with its promise in a few words; in the order of `Law`.
pub const LAWS: [(&str, &str); COUNT] = [
    ("acked-lost", "No acknowledged record lost"),
    ("committed-stable", "Committed data stays"),
    ("hw-monotonic", "HW never regresses"),
    ("no-divergence", "Replicas agree below HW"),
    ("one-leader-per-epoch", "One leader per epoch"),
    ("isr-within-replicas", "ISR within the replicas"),
    (METADATA_LAW, "One metadata log"),
    ("offsets-monotonic", "Offsets go forward"),
    ("one-owner", "One owner per generation"),
    ("committed-within-polled", "Commits only what was polled"),
    ("order-per-key", "Order of each key kept"),
    ("aborted-unread", "Nothing aborted is read"),
    ("transactions-whole", "Transactions are whole"),
    ("fenced-silent", "Fenced producers write nothing"),
    ("copied-once", "Copiers copy each record once"),
    ("newest-kept", "Compaction keeps the newest"),
    (super::CONNECT_LAW, "Connectors skip no record"),
    (MIRROR_LAW, "A mirrored group skips nothing"),
    (STREAMS_LAW, "Streams counts each record once"),
];

/// How a law was first broken.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Breach {
    /// The event that broke it.
    pub event: EventId,
    /// What happened, in a sentence.
    pub what: String,
}

/// The breaches so far, and what was lost.
#[derive(Clone, Debug)]
pub(super) struct Verdicts {
    /// The event that is being looked at.
    pub(super) event: EventId,
    breaches: [Option<Box<Breach>>; COUNT],
    pub(super) lost: u64,
    /// How many of those each producer had sent.
    pub(super) lost_by: OrdMap<HostId, u64>,
    /// How many of those each topic had.
    pub(super) lost_in: OrdMap<Arc<str>, u64>,
    pub(super) unexplained: Option<Box<Breach>>,
}

impl Default for Verdicts {
    fn default() -> Self {
        Self {
            event: EventId(0),
            breaches: [const { None }; COUNT],
            lost: 0,
            lost_by: OrdMap::new(),
            lost_in: OrdMap::new(),
            unexplained: None,
        }
    }
}

impl Verdicts {
    /// Notes that a law is broken; the first breach stays.
    pub(super) fn breach(&mut self, law: Law, what: String) {
        self.breaches[law as usize].get_or_insert_with(|| Box::new(Breach { event: self.event, what }));
    }

    /// Notes that acknowledged records of a topic are lost.
    pub(super) fn lost(&mut self, topic: &Arc<str>, records: &Writers, allowed: &[Allowance], what: String) {
        self.count(topic, records, |sum, records| sum + records);
        if allowed.is_empty() {
            self.unexplained.get_or_insert_with(|| Box::new(Breach { event: self.event, what: what.clone() }));
        }
        self.breach(Law::AckedLost, what);
    }

    /// Notes that records which were lost are in the leader's log again. The law stays broken.
    pub(super) fn came_back(&mut self, topic: &Arc<str>, records: &Writers) {
        self.count(topic, records, |sum, records| sum - records);
    }

    fn count(&mut self, topic: &Arc<str>, records: &Writers, change: fn(u64, u64) -> u64) {
        for (producer, records) in records.all() {
            let (by, of) = (self.lost_by.entry(producer).or_default(), self.lost_in.entry(topic.clone()).or_default());
            for sum in [&mut self.lost, by, of] {
                *sum = change(*sum, u64::from(records));
            }
        }
    }

    /// The breach of one law.
    pub(super) fn breach_of(&self, law: Law) -> Option<&Breach> {
        self.breaches[law as usize].as_deref()
    }

    /// Each law's breach.
    pub(super) fn breaches(&self) -> impl Iterator<Item = Option<&Breach>> {
        self.breaches.iter().map(Option::as_deref)
    }
}
