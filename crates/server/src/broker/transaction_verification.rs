//! Makes sure a partition is part of a transaction before its leader accepts the first record (Kafka's
//! `AddPartitionsToTxnManager`, KIP-890).
//!
//! Otherwise the partition would never get a marker, and consumers would wait forever. The leader asks the coordinator
//! to add the partition or, for older clients that add it themselves, to verify that it was added. Later records in the
//! transaction skip this check.

use super::coordinators::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC};
use super::peers::{PeerEvent, Peers};
use super::transaction::Writer;
use super::{Broker, Served, Serving, str_bytes};
use crate::base::{OrdMap, SimDuration, SimTime, TopicPartition, by_topic, earlier};
use crate::machine::Input;
use crate::network::Pending;
use crate::storage::{Log, Verification};
use crate::wire::messages::add_partitions_to_txn_request::{AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction};
use crate::wire::messages::{
    AddPartitionsToTxnRequest, AddPartitionsToTxnResponse, ProduceRequest, ProducerId, TransactionalId,
    TxnOffsetCommitRequest,
};
use crate::wire::records::BatchHeader;
use crate::wire::{ApiKey, ErrorCode, Request, RequestKind, ResponseKind, TopicName, records};
use std::cmp::Ordering;
use std::sync::Arc;

/// The first Produce version that supports TRANSACTION_ABORTABLE, and the first in which the leader adds partitions.
pub(super) const PRODUCE_VERSIONS: (i16, i16) = (11, 12);

/// The same two thresholds for TxnOffsetCommit.
const TXN_OFFSET_COMMIT_VERSIONS: (i16, i16) = (4, 5);

/// The partitions that failed verification, each with its error.
pub(super) type RejectedPartitions = OrdMap<TopicPartition, ErrorCode>;

/// A request to a transaction coordinator to add or verify partitions.
#[derive(Clone, Debug)]
pub(super) struct VerificationRequest {
    /// The number of the client request that is waiting for the result.
    request_id: u64,
    writer: Writer,
    partitions: Vec<TopicPartition>,
    /// `true` to add the partitions, and `false` to only verify them.
    should_add: bool,
    /// Whether the client supports TRANSACTION_ABORTABLE.
    supports_abortable: bool,
    /// Whether this is for a Produce, which waits for the previous transaction to complete. For an offset commit, the
    /// client retries instead.
    is_produce: bool,
    first_attempt_at: SimTime,
}

/// Client requests that are waiting for a transaction coordinator.
#[derive(Clone, Debug)]
pub(super) struct Verifications {
    pub(super) peers: Peers<VerificationRequest>,
    waiting: OrdMap<u64, (Pending, Arc<Request>)>,
    next_request_id: u64,
    /// Verifications to retry, and when, because the previous transaction wasn't complete.
    retries: Vec<(SimTime, VerificationRequest)>,
    /// Transactions whose first batch isn't in the log yet, by partition and producer ID, with the producer epoch.
    first_batches: OrdMap<(TopicPartition, i64), (i16, Verification)>,
}

impl Verifications {
    pub(super) fn new(request_timeout: SimDuration) -> Self {
        let peers = Peers::new(ApiKey::AddPartitionsToTxn, "AddPartitionsManager".into(), request_timeout);
        Self { peers, waiting: OrdMap::new(), next_request_id: 0, retries: Vec::new(), first_batches: OrdMap::new() }
    }

    /// Records the batch that is trying to begin a transaction in a partition. If it's temporarily rejected, a later
    /// batch must not take its place.
    fn track_first_batch(&mut self, tp: &TopicPartition, header: &BatchHeader, epoch_bump: bool) {
        let new = (header.producer_epoch, Verification { lowest_sequence: header.base_sequence, epoch_bump });
        let tracked = self.first_batches.entry((tp.clone(), header.producer_id)).or_insert(new);
        if new.0 > tracked.0 || new.0 == tracked.0 && header.base_sequence < tracked.1.lowest_sequence {
            *tracked = new;
        }
    }

    /// Returns `true` if a batch would be appended ahead of its transaction's first batch.
    pub(super) fn overtakes_first_batch(&self, tp: &TopicPartition, header: &BatchHeader, log: &Log) -> bool {
        let tracked =
            header.is_transactional().then(|| self.first_batches.get(&(tp.clone(), header.producer_id))).flatten();
        tracked.is_some_and(|(_, first)| !first.admits(header.base_sequence, log.producers().get(header.producer_id)))
    }

    /// Stops tracking a transaction once a batch is appended, because the log enforces ordering from then on.
    pub(super) fn on_appended(&mut self, tp: &TopicPartition, header: &BatchHeader) {
        if header.is_transactional() {
            self.first_batches.remove(&(tp.clone(), header.producer_id));
        }
    }

    /// Drops a partition's state when this broker stops leading it.
    pub(super) fn remove_partition(&mut self, tp: &TopicPartition) {
        self.first_batches.retain(|(partition, _), _| partition != tp);
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        earlier(self.peers.next_deadline(), self.retries.iter().map(|(at, _)| *at).min())
    }
}

impl Broker {
    /// Checks with the coordinator about partitions that a transaction is writing to for the first time. Returns
    /// `false` if there are none, so the request can be handled immediately.
    pub(super) fn maybe_verify_produce(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        body: &ProduceRequest,
        serving: &mut Serving<'_, '_>,
    ) -> bool {
        let Some(id) = &body.transactional_id else { return false };
        if self.authorize_transactional_id(pending, body).is_err() {
            return false;
        }
        let (supports_abortable, should_add) =
            (pending.version >= PRODUCE_VERSIONS.0, pending.version >= PRODUCE_VERSIONS.1);
        let (mut producer, mut partitions) = (None, Vec::new());
        for topic in &body.topic_data {
            let Ok(name) = self.resolve_produce_topic(pending, &request.client_id, topic) else { continue };
            for data in &topic.partition_data {
                let Some(Ok(header)) = data.records.as_ref().map(|bytes| records::header(bytes)) else { continue };
                let tp = TopicPartition::new(name.clone(), data.index);
                let id_and_epoch = (header.producer_id, header.producer_epoch);
                if header.is_transactional() && self.needs_verification(&tp, id_and_epoch, serving) {
                    if should_add || self.config.transactions.verifies_partitions {
                        self.verifications.track_first_batch(&tp, &header, should_add);
                    }
                    producer = Some(id_and_epoch);
                    partitions.push(tp);
                }
            }
        }
        let Some((producer_id, epoch)) = producer else { return false };
        let writer = Writer { id: id.0.clone(), producer_id, epoch, version: 0 };
        self.start_verification((pending, request), writer, partitions, (should_add, supports_abortable), serving)
    }

    /// Does the same as `maybe_verify_produce` for a group's `__consumer_offsets` partition.
    pub(super) fn maybe_verify_offsets(
        &mut self,
        client_request: (&Pending, &Arc<Request>),
        body: &TxnOffsetCommitRequest,
        serving: &mut Serving<'_, '_>,
    ) -> bool {
        let tp = TopicPartition::new(OFFSETS_TOPIC, self.partition_of_group(&body.group_id));
        let (id, producer_id, epoch) = (body.transactional_id.0.clone(), body.producer_id.0, body.producer_epoch);
        if !self.needs_verification(&tp, (producer_id, epoch), serving) {
            return false;
        }
        let version = client_request.0.version;
        let (supports_abortable, should_add) =
            (version >= TXN_OFFSET_COMMIT_VERSIONS.0, version >= TXN_OFFSET_COMMIT_VERSIONS.1);
        self.start_verification(
            client_request,
            Writer { id, producer_id, epoch, version: 0 },
            vec![tp],
            (should_add, supports_abortable),
            serving,
        )
    }

    /// Returns `true` if this broker leads the partition and the producer has no open transaction in it. Returns
    /// `false` for a fenced producer, which the log rejects anyway.
    fn needs_verification(
        &self,
        tp: &TopicPartition,
        (producer, epoch): (i64, i16),
        serving: &Serving<'_, '_>,
    ) -> bool {
        let Ok(partition) = self.leader_partition(tp) else { return false };
        let log = serving.disk.get(partition.log).expect("the leader has a log for the partition");
        match log.producers().get(producer) {
            Some(state) if state.epoch == epoch => state.transaction_start.is_none(),
            Some(state) => state.epoch < epoch,
            None => true,
        }
    }

    fn start_verification(
        &mut self,
        (pending, request): (&Pending, &Arc<Request>),
        writer: Writer,
        partitions: Vec<TopicPartition>,
        (should_add, supports_abortable): (bool, bool),
        serving: &mut Serving<'_, '_>,
    ) -> bool {
        if !should_add && !self.config.transactions.verifies_partitions {
            return false;
        }
        let request_id = self.verifications.next_request_id;
        self.verifications.next_request_id += 1;
        self.verifications.waiting.insert(request_id, (pending.clone(), request.clone()));
        let first_attempt_at = serving.ctx.now();
        let is_produce = matches!(request.body, RequestKind::Produce(_));
        let verification = VerificationRequest {
            request_id,
            writer,
            partitions,
            should_add,
            supports_abortable,
            is_produce,
            first_attempt_at,
        };
        self.queue_verification(verification, serving);
        true
    }

    fn queue_verification(&mut self, verification: VerificationRequest, serving: &mut Serving<'_, '_>) {
        let index = self.partition_of_transaction(&verification.writer.id);
        let topic = self.metadata.topics().by_name(TRANSACTIONS_TOPIC);
        let leader = topic.and_then(|topic| topic.partitions.get(&index)).map(|partition| partition.leader);
        let Some(leader) = leader.filter(|leader| self.metadata.brokers().endpoint(*leader).is_some()) else {
            return self.complete_verification(&verification, |_| ErrorCode::COORDINATOR_NOT_AVAILABLE, serving);
        };
        if let Some((rejected, error)) = enqueue(self.verifications.peers.queue_mut(leader), verification) {
            self.complete_verification(&rejected, |_| error, serving);
        }
    }

    /// Sends the queued verifications, including retries that are due.
    pub(super) fn send_verifications(&mut self, serving: &mut Serving<'_, '_>) {
        let now = serving.ctx.now();
        let due: Vec<_> = self.verifications.retries.extract_if(.., |(at, _)| *at <= now).collect();
        for (_, verification) in due {
            self.queue_verification(verification, serving);
        }
        let brokers = self.metadata.brokers();
        self.verifications.peers.poll(|broker| brokers.endpoint(broker), build_request, serving.ctx);
    }

    pub(super) fn handle_verifications_input(&mut self, input: Input, serving: &mut Serving<'_, '_>) {
        for event in self.verifications.peers.handle(input, serving.ctx) {
            match event {
                PeerEvent::Response(verifications, response) => {
                    let ResponseKind::AddPartitionsToTxn(body) = &response.body else {
                        panic!("expected an AddPartitionsToTxn response, found {:?}", response.body)
                    };
                    for verification in verifications {
                        self.handle_verification_response(verification, body, serving);
                    }
                }
                PeerEvent::Failed(verifications) => {
                    for verification in verifications {
                        self.complete_verification(&verification, |_| ErrorCode::NETWORK_EXCEPTION, serving);
                    }
                }
            }
        }
    }

    fn handle_verification_response(
        &mut self,
        verification: VerificationRequest,
        response: &AddPartitionsToTxnResponse,
        serving: &mut Serving<'_, '_>,
    ) {
        let results =
            response.results_by_transaction.iter().filter(|result| *result.transactional_id == verification.writer.id);
        let topics = results.flat_map(|result| &result.topic_results);
        let errors: OrdMap<TopicPartition, ErrorCode> = topics
            .flat_map(|topic| topic.results_by_partition.iter().map(move |partition| (topic, partition)))
            .map(|(topic, partition)| {
                (
                    TopicPartition::new(&**topic.name, partition.partition_index),
                    ErrorCode(partition.partition_error_code),
                )
            })
            .collect();
        let config = &self.config.transactions;
        let (now, is_busy) = (serving.ctx.now(), errors.values().any(|e| *e == ErrorCode::CONCURRENT_TRANSACTIONS));
        let should_retry = verification.should_add && verification.is_produce;
        if should_retry
            && is_busy
            && now < verification.first_attempt_at + config.add_retry_backoff_max.min(self.config.request_timeout)
        {
            return self.verifications.retries.push((now + config.add_retry_backoff, verification));
        }
        let supports_abortable = verification.supports_abortable;
        let error = |tp: &TopicPartition| match errors.get(tp).copied().unwrap_or(ErrorCode::NONE) {
            ErrorCode::PRODUCER_FENCED => ErrorCode::INVALID_PRODUCER_EPOCH,
            ErrorCode::TRANSACTION_ABORTABLE if !supports_abortable => ErrorCode::INVALID_TXN_STATE,
            error => error,
        };
        self.complete_verification(&verification, error, serving);
    }

    /// Resumes a client request with the coordinator's result for each partition.
    fn complete_verification(
        &mut self,
        verification: &VerificationRequest,
        error: impl Fn(&TopicPartition) -> ErrorCode,
        serving: &mut Serving<'_, '_>,
    ) {
        let (pending, request) = self
            .verifications
            .waiting
            .remove(&verification.request_id)
            .expect("a client request is waiting for this verification");
        if !self.server.owns(pending.conn) {
            return;
        }
        let errors = verification.partitions.iter().map(|tp| (tp.clone(), error(tp)));
        let rejected: RejectedPartitions = errors.filter(|(_, error)| *error != ErrorCode::NONE).collect();
        let served: Served = match &request.body {
            RequestKind::Produce(body) => self.produce(&pending, &request.client_id, body, &rejected, serving),
            RequestKind::TxnOffsetCommit(body) => {
                let verified = rejected.values().next().map_or(Ok(()), |error| Err(*error));
                self.handle_txn_offset_commit((&pending, &request), body, Some(verified), serving)
            }
            other => unreachable!("expected Produce or TxnOffsetCommit, found {other:?}"),
        };
        self.apply_outcome(&pending, served, serving);
        self.serve_queued_requests(pending.conn, serving);
    }
}

/// Adds a verification to a coordinator's queue, and returns the one that loses its place, if any, with its error.
///
/// A request can list each transactional ID only once. If the epochs differ, the older one is fenced. Otherwise the
/// earlier client request must retry.
fn enqueue(
    queue: &mut Vec<VerificationRequest>,
    verification: VerificationRequest,
) -> Option<(VerificationRequest, ErrorCode)> {
    let Some(index) = queue.iter().position(|queued| queued.writer.id == verification.writer.id) else {
        queue.push(verification);
        return None;
    };
    let queued = &mut queue[index];
    Some(match verification.writer.epoch.cmp(&queued.writer.epoch) {
        Ordering::Less => (verification, ErrorCode::INVALID_PRODUCER_EPOCH),
        Ordering::Equal => (std::mem::replace(queued, verification), ErrorCode::NETWORK_EXCEPTION),
        Ordering::Greater => (std::mem::replace(queued, verification), ErrorCode::INVALID_PRODUCER_EPOCH),
    })
}

/// Builds one AddPartitionsToTxn request with all the verifications for a coordinator's broker.
fn build_request(verifications: &[VerificationRequest]) -> RequestKind {
    let transaction = |verification: &VerificationRequest| {
        let topic = |(name, partitions): (Arc<str>, Vec<i32>)| {
            let name = TopicName(str_bytes(&name));
            AddPartitionsToTxnTopic::default().with_name(name).with_partitions(partitions)
        };
        AddPartitionsToTxnTransaction::default()
            .with_transactional_id(TransactionalId(verification.writer.id.clone()))
            .with_producer_id(ProducerId(verification.writer.producer_id))
            .with_producer_epoch(verification.writer.epoch)
            .with_verify_only(!verification.should_add)
            .with_topics(by_topic(&verification.partitions).into_iter().map(topic).collect())
    };
    let transactions = verifications.iter().map(transaction).collect();
    RequestKind::AddPartitionsToTxn(AddPartitionsToTxnRequest::default().with_transactions(transactions))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn verification(request_id: u64, epoch: i16) -> VerificationRequest {
        VerificationRequest {
            request_id,
            writer: Writer { id: str_bytes("tx1"), producer_id: 1_000, epoch, version: 0 },
            partitions: Vec::new(),
            should_add: true,
            supports_abortable: true,
            is_produce: true,
            first_attempt_at: SimTime::ZERO,
        }
    }

    #[test]
    fn the_older_epoch_is_fenced_whichever_arrives_first() {
        let mut queue = Vec::new();
        let mut add = |request_id, epoch| {
            enqueue(&mut queue, verification(request_id, epoch)).map(|(rejected, error)| (rejected.request_id, error))
        };
        assert_eq!(add(1, 5), None);
        assert_eq!(add(2, 4), Some((2, ErrorCode::INVALID_PRODUCER_EPOCH)));
        assert_eq!(add(3, 5), Some((1, ErrorCode::NETWORK_EXCEPTION)));
        assert_eq!(add(4, 6), Some((3, ErrorCode::INVALID_PRODUCER_EPOCH)));
        assert_eq!((queue.len(), queue[0].request_id), (1, 4));
    }
}
