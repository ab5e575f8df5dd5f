//! The cases in which real Kafka doesn't recover automatically, so a random run doesn't have to either.
//!
//! An exemption can also hide a bug. So every use is reported, and `cargo xtask swarm` fails if one becomes common.

use crate::base::{EventId, SimTime, SortedMap, SortedSet};
use crate::machine::Fact;
use crate::sim::{TraceEvent, TraceKind};
use std::sync::Arc;

/// An operator's intervention, or a reason to ignore a problem. The code that uses each one explains it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Exemption {
    ForcedElection,
    HangingTransaction,
    MemberWithoutSession,
    CopierWithoutCoordinator,
    CopierOfDeletedOutput,
    CopierOfDeletedInput,
    CopierOutOfSequence,
    LostProducerEpoch,
    EpochOfDeletedTopic,
    SkippedAssignment,
    LostRebalance,
    CompactedAfterLoss,
    PrunedShareState,
    MissedTombstone,
    DamagedShareState,
    DivergedWithinEpoch,
    LateShareDeletion,
}

/// Something that hasn't recovered.
pub(super) struct Problem {
    pub(super) text: String,
    pub(super) exemption: Option<Exemption>,
}

impl From<String> for Problem {
    fn from(text: String) -> Self {
        Self { text, exemption: None }
    }
}

impl Problem {
    /// Gives the problem an exemption if `applies` is true, unless it already has one.
    pub(super) fn exempt_if(mut self, applies: bool, exemption: Exemption) -> Self {
        self.exemption = self.exemption.or(applies.then_some(exemption));
        self
    }
}

/// Returns the problems that have no exemption.
pub(super) fn failures(problems: Vec<Problem>) -> Vec<String> {
    problems.into_iter().filter(|problem| problem.exemption.is_none()).map(|problem| problem.text).collect()
}

/// The topics that have been deleted or have gained partitions, according to the trace.
#[derive(Default)]
pub(super) struct TopicChanges {
    pub(super) deleted: SortedSet<Arc<str>>,
    pub(super) expanded: SortedSet<Arc<str>>,
    /// When each topic got its first partition, and how many it got at that moment.
    created: SortedMap<Arc<str>, (SimTime, i32)>,
}

impl TopicChanges {
    pub(super) fn on_event(&mut self, event: &TraceEvent) {
        match &event.kind {
            TraceKind::Fact(Fact::TopicDeleted { topic }) => {
                self.deleted.insert(topic.clone());
                self.created.remove(topic);
            }
            TraceKind::Fact(Fact::PartitionChanged { partition, .. }) => {
                let (created_at, count) = self.created.entry(partition.topic.clone()).or_insert((event.at, 0));
                if *created_at == event.at {
                    *count = (*count).max(partition.partition + 1);
                } else if partition.partition >= *count {
                    self.expanded.insert(partition.topic.clone());
                }
            }
            _ => {}
        }
    }
}

/// Finds the first transaction that a coordinator completed without its markers, although no topic had been deleted.
///
/// On ZooKeeper, a new controller's first UpdateMetadata has no partitions (`KafkaController.onControllerFailover`), so
/// a broker that has just started can load a prepared transaction before it knows of any topic. It treats the partitions
/// as deleted and skips their markers (`TransactionMarkerChannelManager.addTxnMarkersToBrokerQueue`). The records stay
/// open, and share the outcome of the producer's next transaction.
#[derive(Default)]
pub(super) struct SkippedMarkers {
    /// The previous event, if it loaded a `__transaction_state` partition.
    load: Option<TraceEvent>,
    pub(super) first: Option<EventId>,
}

impl SkippedMarkers {
    pub(super) fn on_event(&mut self, event: &TraceEvent, changes: &TopicChanges) {
        let load = self.load.take();
        match &event.kind {
            TraceKind::Fact(Fact::TransactionsLoaded { .. }) if changes.deleted.is_empty() => {
                self.load = Some(event.clone());
            }
            // Markers take a round trip, so a coordinator that writes in the step that loads its state has sent none.
            TraceKind::Fact(Fact::Appended { partition, .. })
                if &*partition.topic == "__transaction_state"
                    && load.is_some_and(|load| {
                        (load.host, load.at, load.cause) == (event.host, event.at, event.cause)
                    }) =>
            {
                self.first = self.first.or(Some(event.id));
            }
            _ => {}
        }
    }
}
