//! Holds requests that are waiting for a condition or a timeout (Kafka's purgatory).

use super::delete_records::DelayedDelete;
use super::fetch::Fetch;
use super::fetch_session::FetchOrder;
use super::produce::DelayedProduce;
use super::write_txn_markers::DelayedMarkers;
use super::{Broker, Serving};
use crate::base::{ConnId, OrdMap, OrdSet, SimTime, SortedSet, TopicPartition};
use crate::network::Pending;
use std::sync::Arc;

/// A sentinel high watermark that means the partition has new records. A request that waits for it is woken by every
/// change to the partition.
pub(super) const NEW_RECORDS: i64 = -1;
/// A sentinel high watermark that means the partition changed leaders or was removed.
pub(super) const LEADER_CHANGED: i64 = i64::MAX;

/// A request in the purgatory.
#[derive(Clone, Debug)]
pub(super) struct Parked {
    pub(super) pending: Pending,
    pub(super) request: DelayedOperation,
    pub(super) deadline: SimTime,
}

/// The type of a parked request and its completion condition.
#[derive(Clone, Debug)]
pub(super) enum DelayedOperation {
    /// A fetch, waiting until `fetch.min.bytes` are available or `fetch.max.wait.ms` expires.
    Fetch(Arc<Fetch>),
    /// An `acks=all` produce, waiting until the high watermark passes its records or it times out.
    Produce(Box<DelayedProduce>),
    /// Transaction markers, waiting until the high watermark passes them or `request.timeout.ms` expires.
    Markers(Box<DelayedMarkers>),
    /// A DeleteRecords request, waiting until every replica's log start offset has advanced or it times out.
    Delete(Box<DelayedDelete>),
}

impl DelayedOperation {
    /// Returns the partitions to watch, each with the lowest high watermark that affects the request. Excludes
    /// partitions that a fetch session watches.
    fn watched(&self) -> Vec<(&TopicPartition, i64)> {
        match self {
            Self::Fetch(fetch) => match &fetch.partitions {
                Some(partitions) => partitions.iter().map(|entry| (&entry.requested.tp, NEW_RECORDS)).collect(),
                None => Vec::new(),
            },
            Self::Produce(produce) => produce.awaited().collect(),
            Self::Markers(markers) => markers.awaited().collect(),
            Self::Delete(delete) => delete.pending_partitions().map(|tp| (tp, NEW_RECORDS)).collect(),
        }
    }
}

/// The parked requests, in arrival order.
#[derive(Clone, Debug, Default)]
pub(super) struct Purgatory {
    next_id: u64,
    parked: OrdMap<u64, Parked>,
    deadlines: OrdSet<(SimTime, u64)>,
    /// Each entry is a partition, the awaited high watermark, and a request ID.
    watchers: OrdSet<(TopicPartition, i64, u64)>,
    /// The requests that were woken and must be rechecked.
    woken: SortedSet<u64>,
}

impl Purgatory {
    pub(super) fn len(&self) -> usize {
        self.parked.len()
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.deadlines.get_min().map(|(at, _)| *at)
    }

    /// Parks a request and returns its ID.
    pub(super) fn park(&mut self, parked: Parked) -> u64 {
        let id = self.next_id;
        self.next_id += 1;
        self.deadlines.insert((parked.deadline, id));
        self.watch(id, &parked.request);
        self.parked.insert(id, parked);
        id
    }

    fn watch(&mut self, id: u64, request: &DelayedOperation) {
        for (tp, awaited) in request.watched() {
            self.watchers.insert((tp.clone(), awaited, id));
        }
    }

    /// Makes a fetch watch its own partitions, because its session may now change.
    pub(super) fn leave_session(&mut self, id: u64, partitions: FetchOrder) {
        let Some(DelayedOperation::Fetch(fetch)) = self.parked.get_mut(&id).map(|parked| &mut parked.request) else {
            return;
        };
        Arc::make_mut(fetch).partitions = Some(partitions);
        let request = DelayedOperation::Fetch(fetch.clone());
        self.watch(id, &request);
    }

    pub(super) fn get(&self, id: u64) -> Option<&Parked> {
        self.parked.get(&id)
    }

    pub(super) fn has_produce(&self, conn: ConnId, tp: &TopicPartition) -> bool {
        let watchers = self.watchers.range((tp.clone(), 0, 0)..=(tp.clone(), i64::MAX, u64::MAX));
        let mut parked = watchers.filter_map(|(_, _, id)| self.parked.get(id));
        parked.any(|it| it.pending.conn == conn && matches!(it.request, DelayedOperation::Produce(_)))
    }

    /// Replaces a request with one that waits for fewer partitions.
    pub(super) fn replace(&mut self, id: u64, request: DelayedOperation) {
        let Some(parked) = self.parked.get_mut(&id) else { return };
        let before = std::mem::replace(&mut parked.request, request);
        let still_watched = parked.request.watched();
        for (tp, awaited) in before.watched().into_iter().filter(|watched| !still_watched.contains(watched)) {
            self.watchers.remove(&(tp.clone(), awaited, id));
        }
    }

    pub(super) fn remove(&mut self, id: u64) -> Option<Parked> {
        let parked = self.parked.remove(&id)?;
        self.deadlines.remove(&(parked.deadline, id));
        for (tp, awaited) in parked.request.watched() {
            self.watchers.remove(&(tp.clone(), awaited, id));
        }
        Some(parked)
    }

    /// Wakes the requests that are waiting for a partition's high watermark to reach `high_watermark` or less.
    pub(super) fn wake_watchers(&mut self, tp: &TopicPartition, high_watermark: i64) {
        if self.watchers.is_empty() {
            return;
        }
        for (watched, awaited, id) in self.watchers.range((tp.clone(), NEW_RECORDS, 0)..) {
            if watched.cmp(tp).is_ne() || *awaited > high_watermark {
                break;
            }
            self.woken.insert(*id);
        }
    }

    /// Wakes one request, so that it's rechecked.
    pub(super) fn wake_request(&mut self, id: u64) {
        self.woken.insert(id);
    }

    /// Returns the number of watched (partition, request) pairs.
    #[cfg(test)]
    pub(super) fn watchers(&self) -> usize {
        self.watchers.len()
    }

    /// Takes the woken requests, oldest first.
    pub(super) fn take_woken(&mut self) -> SortedSet<u64> {
        std::mem::take(&mut self.woken)
    }

    /// Returns the earliest request that has timed out, if any.
    pub(super) fn expired(&self, now: SimTime) -> Option<u64> {
        self.deadlines.get_min().filter(|(at, _)| *at <= now).map(|(_, id)| *id)
    }

    /// Drops the parked requests of a closed connection.
    pub(super) fn remove_connection(&mut self, conn: ConnId) {
        let ids: Vec<u64> =
            self.parked.iter().filter(|(_, parked)| parked.pending.conn == conn).map(|(id, _)| *id).collect();
        for id in ids {
            self.remove(id);
        }
    }
}

impl Broker {
    /// Rechecks the woken requests in the purgatory, and completes those that are satisfied (`checkAndComplete`).
    pub(super) fn complete_delayed_requests(&mut self, serving: &mut Serving<'_, '_>) {
        for id in self.purgatory.take_woken() {
            let Some(parked) = self.purgatory.get(id) else { continue };
            match &parked.request {
                DelayedOperation::Fetch(fetch) => {
                    if self.can_complete_fetch(fetch, serving.disk, serving.ctx.now()) {
                        self.complete_parked(id, serving);
                    }
                }
                DelayedOperation::Produce(produce) => {
                    if self.can_complete_produce(produce, serving) {
                        self.complete_parked(id, serving);
                    } else {
                        let mut produce = produce.clone();
                        self.update_delayed_produce(&mut produce, serving);
                        self.purgatory.replace(id, DelayedOperation::Produce(produce));
                    }
                }
                DelayedOperation::Markers(markers) => {
                    let mut markers = markers.clone();
                    self.try_complete_markers(&mut markers, serving);
                    if markers.is_complete() {
                        self.complete_parked(id, serving);
                    } else {
                        self.purgatory.replace(id, DelayedOperation::Markers(markers));
                    }
                }
                DelayedOperation::Delete(delete) => {
                    let mut delete = delete.clone();
                    self.update_delayed_delete(&mut delete, serving);
                    if delete.is_complete() {
                        self.complete_parked(id, serving);
                    } else {
                        self.purgatory.replace(id, DelayedOperation::Delete(delete));
                    }
                }
            }
        }
        self.commit_coordinator_writes(serving);
    }

    /// Completes the parked requests that have timed out, using whatever results are available.
    pub(super) fn expire_parked_requests(&mut self, serving: &mut Serving<'_, '_>) {
        let now = serving.ctx.now();
        while let Some(id) = self.purgatory.expired(now) {
            self.complete_parked(id, serving);
        }
    }

    fn complete_parked(&mut self, id: u64, serving: &mut Serving<'_, '_>) {
        let parked = self.purgatory.remove(id).expect("the request is parked");
        let body = match parked.request {
            DelayedOperation::Fetch(fetch) => self.build_fetch_response(&fetch, serving),
            DelayedOperation::Produce(mut produce) => {
                self.update_delayed_produce(&mut produce, serving);
                self.delayed_produce_response(&parked.pending, *produce)
            }
            DelayedOperation::Markers(mut markers) => {
                self.try_complete_markers(&mut markers, serving);
                markers.into_response()
            }
            DelayedOperation::Delete(mut delete) => {
                self.update_delayed_delete(&mut delete, serving);
                delete.to_response()
            }
        };
        self.complete_request(&parked.pending, body, serving);
    }
}

#[cfg(test)]
mod tests {
    use super::super::fetch::RequestedPartition;
    use super::super::fetch_session::{SessionUse, in_request_order};
    use super::*;
    use crate::wire::ApiKey;

    fn orders(partition: i32) -> TopicPartition {
        TopicPartition::new("orders", partition)
    }

    fn parked(request: DelayedOperation) -> Parked {
        let conn = ConnId(1);
        let pending = Pending { conn, api: ApiKey::Produce, version: 13, correlation_id: 1, envelope: None };
        Parked { pending, request, deadline: SimTime(9) }
    }

    fn produce(awaited: &[(i32, i64)]) -> DelayedOperation {
        let awaited = awaited.iter().map(|(partition, hw)| (orders(*partition), *hw));
        DelayedOperation::Produce(Box::new(DelayedProduce::awaiting(awaited)))
    }

    #[test]
    fn a_produce_is_woken_by_its_high_watermark_or_a_leader_change() {
        let mut purgatory = Purgatory::default();
        purgatory.park(parked(produce(&[(0, 10)])));
        purgatory.wake_watchers(&orders(0), NEW_RECORDS);
        purgatory.wake_watchers(&orders(0), 9);
        purgatory.wake_watchers(&orders(1), LEADER_CHANGED);
        assert!(purgatory.take_woken().is_empty());
        purgatory.wake_watchers(&orders(0), 10);
        assert_eq!(purgatory.take_woken(), [0].into());
        purgatory.wake_watchers(&orders(0), LEADER_CHANGED);
        assert_eq!(purgatory.take_woken(), [0].into());
    }

    #[test]
    fn settled_partitions_are_no_longer_watched() {
        let mut purgatory = Purgatory::default();
        purgatory.park(parked(produce(&[(0, 10), (1, 20)])));
        assert_eq!(purgatory.watchers(), 2);
        purgatory.replace(0, produce(&[(1, 20)]));
        assert_eq!(purgatory.watchers(), 1);
        purgatory.remove(0);
        assert_eq!((purgatory.watchers(), purgatory.len()), (0, 0));
    }

    #[test]
    fn a_fetch_watches_its_own_partitions_after_leaving_its_session() {
        let mut purgatory = Purgatory::default();
        let partitions = in_request_order(vec![RequestedPartition::by_name(orders(0))]);
        let fetch = Fetch::for_session(SessionUse::Incremental(1));
        let id = purgatory.park(parked(DelayedOperation::Fetch(Arc::new(fetch))));
        purgatory.wake_watchers(&orders(0), NEW_RECORDS);
        assert!(purgatory.take_woken().is_empty() && purgatory.watchers() == 0);
        purgatory.leave_session(id, partitions);
        purgatory.wake_watchers(&orders(0), NEW_RECORDS);
        assert_eq!(purgatory.take_woken(), [id].into());
        purgatory.remove(id);
        assert_eq!((purgatory.watchers(), purgatory.len()), (0, 0));
    }
}
