//! The list of guarantees, and the violations found so far.

use super::acked_counts::AckedCounts;
use super::loss::Loss;
use super::reused_sequences::DiscardedBatch;
use crate::base::{EventId, HostId, OrdMap, OrdSet, SimTime};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Guarantee {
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
    OneLock,
    FinishedStays,
    DeliveryLimit,
    ShareSkipsNothing,
}

pub(super) const GUARANTEE_COUNT: usize = 23;

/// The ID of the guarantee that no acknowledged record is lost.
pub const LOSS_GUARANTEE: &str = "acked-lost";

/// The ID of the guarantee that replicas match below the high watermark.
pub(crate) const DIVERGENCE_GUARANTEE: &str = "no-divergence";

/// Applies only in KRaft mode.
pub const METADATA_GUARANTEE: &str = "metadata-agrees";

/// Applies only when there are two clusters.
pub const MIRROR_GUARANTEE: &str = "mirror-skips-nothing";

/// Shown only when there is a Streams application.
pub const STREAMS_GUARANTEE: &str = "counted-once";

/// The prefix of the guarantees that are shown only when there is a share group.
pub const SHARE_GUARANTEE_PREFIX: &str = "share-";

/// The ID and title of every guarantee, in the same order as `Guarantee`. Each title must match its card in
/// `terms.txt`.
pub const GUARANTEES: [(&str, &str); GUARANTEE_COUNT] = [
    (LOSS_GUARANTEE, "No acknowledged record lost"),
    ("committed-stable", "Committed records never change"),
    ("hw-monotonic", "High watermark never drops"),
    (DIVERGENCE_GUARANTEE, "Replicas match below the HW"),
    ("one-leader-per-epoch", "One leader per epoch"),
    ("isr-within-replicas", "ISR members are replicas"),
    (METADATA_GUARANTEE, "All nodes agree on metadata"),
    ("offsets-monotonic", "Offsets only move forward"),
    ("one-owner", "One group member per partition"),
    ("committed-within-polled", "Only polled offsets committed"),
    ("order-per-key", "Per-key ordering is preserved"),
    ("aborted-unread", "Aborted records are never read"),
    ("transactions-whole", "Transactions are atomic"),
    ("fenced-silent", "Fenced producers never write"),
    ("copied-once", "Copiers copy each record once"),
    ("newest-kept", "Compaction keeps latest values"),
    (super::CONNECT_GUARANTEE, "Connectors never skip records"),
    (MIRROR_GUARANTEE, "Failover never skips records"),
    (STREAMS_GUARANTEE, "Streams counts each record once"),
    ("share-one-lock", "One lock per record"),
    ("share-finished-stays", "Finished records stay finished"),
    ("share-delivery-limit", "Deliveries stop at the limit"),
    ("share-skips-nothing", "Share groups never skip records"),
];

/// The first violation of a guarantee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Breach {
    /// The event that caused the violation.
    pub event: EventId,
    /// A one-sentence description. For `acked-lost`, it covers every loss so far, so it changes as more are found.
    pub what: String,
}

/// The violations and losses found so far.
#[derive(Clone, Debug)]
pub(super) struct Violations {
    /// The event being checked.
    pub(super) event: EventId,
    breaches: [Option<Box<Breach>>; GUARANTEE_COUNT],
    /// The guarantees that the event being checked is the first to violate. Losses are counted separately.
    pub(super) newly_broken: Vec<(Guarantee, String)>,
    pub(super) first_loss_at: Option<SimTime>,
    /// The batches that real producers lost by reusing a sequence number. `Allowance` is released, so it can't get a
    /// variant for that.
    pub(super) discarded_batches: OrdSet<DiscardedBatch>,
    pub(super) lost_records: u64,
    pub(super) lost_by_producer: OrdMap<HostId, u64>,
    pub(super) lost_by_topic: OrdMap<Arc<str>, u64>,
    /// Every loss, oldest first. Each one takes a leader election, so the list stays short.
    pub(super) losses: Arc<Vec<Loss>>,
    pub(super) unexplained_loss: Option<Box<Breach>>,
    pub(super) unexplained_divergence: Option<Box<Breach>>,
}

impl Default for Violations {
    fn default() -> Self {
        Self {
            event: EventId(0),
            breaches: [const { None }; GUARANTEE_COUNT],
            newly_broken: Vec::new(),
            first_loss_at: None,
            discarded_batches: OrdSet::new(),
            lost_records: 0,
            lost_by_producer: OrdMap::new(),
            lost_by_topic: OrdMap::new(),
            losses: Arc::default(),
            unexplained_loss: None,
            unexplained_divergence: None,
        }
    }
}

impl Violations {
    /// Records a violation. Only the first one is kept for each guarantee.
    pub(super) fn report(&mut self, guarantee: Guarantee, message: String) {
        if self.breaches[guarantee as usize].is_none() {
            self.newly_broken.push((guarantee, message.clone()));
            self.breaches[guarantee as usize] = Some(Box::new(Breach { event: self.event, what: message }));
        }
    }

    /// Records that two replicas differ. That violates the guarantee even if reused offsets explain it.
    pub(super) fn report_divergence(&mut self, message: String, is_explained: bool) {
        if !is_explained && self.unexplained_divergence.is_none() {
            self.unexplained_divergence = Some(Box::new(Breach { event: self.event, what: message.clone() }));
        }
        self.report(Guarantee::NoDivergence, message);
    }

    /// Counts the acknowledged records in `counts` as lost. Returns the index of the loss that they were added to.
    pub(super) fn record_loss(&mut self, counts: &AckedCounts, loss: Loss, now: SimTime) -> usize {
        self.first_loss_at.get_or_insert(now);
        self.adjust_loss_counts(&loss.partition.topic, counts, |sum, records| sum + records);
        if loss.causes.is_empty() {
            self.unexplained_loss
                .get_or_insert_with(|| Box::new(Breach { event: loss.event, what: loss.without_count() }));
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

    /// Notes that some records from the loss at `index` are in the leader's log again. The guarantee stays violated.
    pub(super) fn record_recovery(&mut self, index: usize, counts: &AckedCounts) {
        let loss = &mut Arc::make_mut(&mut self.losses)[index];
        loss.records -= u64::from(counts.records());
        let topic = loss.partition.topic.clone();
        self.adjust_loss_counts(&topic, counts, |sum, records| sum - records);
        self.describe_losses();
    }

    fn describe_losses(&mut self) {
        let note = match self.discarded_batches.is_empty() {
            false => "; a producer reused a sequence number for new records, so the leader discarded them as a retry",
            true => "",
        };
        let breach = Loss::summary(&self.losses)
            .map(|message| Box::new(Breach { event: self.losses[0].event, what: message + note }));
        self.breaches[Guarantee::AckedLost as usize] = breach;
    }

    fn adjust_loss_counts(&mut self, topic: &Arc<str>, counts: &AckedCounts, change: fn(u64, u64) -> u64) {
        for (producer, records) in counts.by_producer() {
            let (producer_total, topic_total) = (
                self.lost_by_producer.entry(producer).or_default(),
                self.lost_by_topic.entry(topic.clone()).or_default(),
            );
            for sum in [&mut self.lost_records, producer_total, topic_total] {
                *sum = change(*sum, u64::from(records));
            }
        }
    }

    /// Returns a guarantee's violation, if any.
    pub(super) fn breach_of(&self, guarantee: Guarantee) -> Option<&Breach> {
        self.breaches[guarantee as usize].as_deref()
    }

    /// Returns each guarantee's violation, in the order of `GUARANTEES`.
    pub(super) fn breaches(&self) -> impl Iterator<Item = Option<&Breach>> {
        self.breaches.iter().map(Option::as_deref)
    }
}
