//! What the laws have found so far.

use super::loss::Loss;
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

/// The name of the guarantee that no acknowledged record is lost.
pub const LOSS_LAW: &str = "acked-lost";

/// The law that only a cluster in KRaft mode has.
pub const METADATA_LAW: &str = "metadata-agrees";

/// The law that only a world with two clusters has.
pub const MIRROR_LAW: &str = "mirror-skips-nothing";

/// The law that only a world with a Streams application shows.
pub const STREAMS_LAW: &str = "counted-once";

/// Every law by name, with its promise in a few words; in the order of `Law`.
pub const LAWS: [(&str, &str); COUNT] = [
    (LOSS_LAW, "No acknowledged record lost"),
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
    /// What happened, in a sentence. For `acked-lost`, this covers every loss so far, so it changes as more are found.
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
    /// Every loss, oldest first. Each one takes a leader election, so the list stays short.
    pub(super) losses: Arc<Vec<Loss>>,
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
            losses: Arc::default(),
            unexplained: None,
        }
    }
}

impl Verdicts {
    /// Notes that a law is broken; the first breach stays.
    pub(super) fn breach(&mut self, law: Law, what: String) {
        self.breaches[law as usize].get_or_insert_with(|| Box::new(Breach { event: self.event, what }));
    }

    /// Records that `writers` lost acknowledged records. Returns the index of the loss that they were added to.
    pub(super) fn lost(&mut self, writers: &Writers, loss: Loss) -> usize {
        self.count(&loss.partition.topic, writers, |sum, records| sum + records);
        if loss.causes.is_empty() {
            self.unexplained.get_or_insert_with(|| Box::new(Breach { event: loss.event, what: loss.without_count() }));
        }
        let losses = Arc::make_mut(&mut self.losses);
        let latest = losses.iter().rposition(|known| known.partition == loss.partition);
        let index = latest.filter(|index| losses[*index].epochs.end == loss.epochs.end).unwrap_or(losses.len());
        match losses.get_mut(index) {
            Some(known) => known.add(&loss),
            None => losses.push(loss),
        }
        self.describe_losses();
        index
    }

    /// Notes that some records from the loss at `index` are in the leader's log again. The guarantee stays broken.
    pub(super) fn came_back(&mut self, index: usize, writers: &Writers) {
        let loss = &mut Arc::make_mut(&mut self.losses)[index];
        loss.records -= u64::from(writers.records());
        let topic = loss.partition.topic.clone();
        self.count(&topic, writers, |sum, records| sum - records);
        self.describe_losses();
    }

    fn describe_losses(&mut self) {
        let breach = Loss::summary(&self.losses).map(|what| Box::new(Breach { event: self.losses[0].event, what }));
        self.breaches[Law::AckedLost as usize] = breach;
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
