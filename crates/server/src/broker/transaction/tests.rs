//! Tests the transaction coordinator without a broker.
//!
//! Each test decides when writes are committed. The expected epochs and errors were recorded from a Kafka 4.1 cluster.

use super::*;
use crate::base::{Rng, SimDuration, SimTime, TopicPartition};
use crate::broker::config::ConfigLayers;
use crate::broker::coordinators::{Effect, RequestToken, WriteId};
use crate::cluster::ConfigMap;
use crate::wire::messages::{EndTxnRequest, InitProducerIdRequest, ProducerId, TransactionalId};
use crate::wire::{ErrorCode, StrBytes, TransactionRecord};

const ID: StrBytes = StrBytes::from_static_str("tx1");
const PRODUCER: i64 = 1_000;

struct Harness {
    shard: TransactionShard,
    now: SimTime,
    rng: Rng,
    log: Vec<TransactionRecord>,
    uncommitted_writes: Vec<WriteId>,
    responses: Vec<TxnShardResponse>,
    events: Vec<Event>,
    next_id: i64,
}

impl Harness {
    fn new() -> Self {
        Self::from_log(&[])
    }

    /// Creates a coordinator that has loaded these records.
    fn from_log(log: &[TransactionRecord]) -> Self {
        let config = TransactionConfig::new(&ConfigLayers::file(&ConfigMap::new()));
        let mut shard = TransactionShard::new(config, 2, 7, SimTime(1_000_000));
        for record in log {
            shard.replay(record);
        }
        let mut harness = Self {
            shard,
            now: SimTime(1_000_000),
            rng: Rng::stream(1, "test"),
            log: log.to_vec(),
            uncommitted_writes: Vec::new(),
            responses: Vec::new(),
            events: Vec::new(),
            next_id: PRODUCER,
        };
        harness.with_shard(|shard, turn| {
            shard.loaded(turn);
        });
        harness
    }

    fn with_shard(&mut self, act: impl FnOnce(&mut TransactionShard, &mut Turn<'_>)) {
        let mut effects = Vec::new();
        act(&mut self.shard, &mut Turn::new(self.now, 0, &mut self.rng, &mut effects));
        for effect in effects {
            match effect {
                Effect::Append { write, records, .. } => {
                    self.log.extend(records);
                    self.uncommitted_writes.push(write);
                }
                Effect::Respond { response, .. } => self.responses.push(response),
                Effect::Event(event) => self.events.push(event),
            }
        }
    }

    /// Commits all pending writes, including any that they trigger.
    fn commit(&mut self) {
        while !self.uncommitted_writes.is_empty() {
            let write = self.uncommitted_writes.remove(0);
            self.with_shard(|shard, turn| shard.committed(turn, write));
        }
    }

    fn advance_secs(&mut self, seconds: u64) {
        let until = self.now + SimDuration::from_secs(seconds);
        while let Some(at) = self.shard.next_deadline().filter(|at| *at <= until) {
            self.now = at;
            self.with_shard(|shard, turn| shard.poll(turn));
        }
        self.now = until;
    }

    fn take_response(&mut self) -> Option<TxnShardResponse> {
        self.responses.pop()
    }

    fn init_producer_id(&mut self) -> Option<TxnShardResponse> {
        let request = InitProducerIdRequest::default()
            .with_transactional_id(Some(TransactionalId(ID)))
            .with_transaction_timeout_ms(60_000)
            .with_producer_id(ProducerId(-1))
            .with_producer_epoch(-1);
        let id = self.shard.needs_producer_id(&request).then(|| {
            self.next_id += 1;
            Ok(self.next_id - 1)
        });
        self.with_shard(|shard, turn| shard.init_producer_id(turn, RequestToken(1), &request, id));
        self.commit();
        self.take_response()
    }

    fn add_partition(&mut self, epoch: i16, partition: i32) -> Option<TxnShardResponse> {
        let writer = Writer { id: ID, producer_id: PRODUCER, epoch, version: 2 };
        self.with_shard(|shard, turn| shard.add_partitions(turn, RequestToken(2), &writer, &[orders(partition)]));
        self.commit();
        self.take_response()
    }

    fn end_txn(&mut self, epoch: i16, commit: bool, api_version: i16) -> Option<TxnShardResponse> {
        let request = EndTxnRequest::default()
            .with_transactional_id(TransactionalId(ID))
            .with_producer_id(ProducerId(PRODUCER))
            .with_producer_epoch(epoch)
            .with_committed(commit);
        let id = self.shard.end_needs_producer_id(&request, api_version).then_some(Ok(2_000));
        self.with_shard(|shard, turn| shard.end_transaction(turn, RequestToken(3), (&request, api_version), id));
        self.commit();
        self.take_response()
    }

    /// Acknowledges the requested markers, and returns their epoch and whether they commit.
    fn acknowledge_markers(&mut self) -> Option<(i16, bool)> {
        let found = self.events.iter().rposition(|event| matches!(event, Event::Write(_)))?;
        let Event::Write(markers) = self.events.remove(found) else { unreachable!("the event was just matched") };
        assert_eq!((markers.producer_id, markers.coordinator_epoch), (PRODUCER, 7));
        self.with_shard(|shard, turn| shard.markers_written(turn, &markers.id, &markers.partitions));
        self.commit();
        Some((markers.epoch, markers.commit))
    }

    fn state(&self) -> (TransactionState, i16) {
        let txn = self.shard.transaction(&ID).expect("the transactional ID exists");
        (txn.state, txn.epoch)
    }
}

fn orders(partition: i32) -> TopicPartition {
    TopicPartition::new("orders", partition)
}

fn initialized(epoch: i16) -> Option<TxnShardResponse> {
    Some(TxnShardResponse::Initialised(Ok((PRODUCER, epoch))))
}

fn ended(epoch: i16) -> Option<TxnShardResponse> {
    Some(TxnShardResponse::Ended(Ok((PRODUCER, epoch))))
}

fn end_rejected(error: ErrorCode) -> Option<TxnShardResponse> {
    Some(TxnShardResponse::Ended(Err(error)))
}

#[test]
fn each_transaction_bumps_the_producer_epoch() {
    let mut harness = Harness::new();
    assert_eq!(harness.init_producer_id(), initialized(0));
    for (epoch, commit) in [(0, true), (1, false), (2, true)] {
        assert_eq!(harness.add_partition(epoch, 0), Some(TxnShardResponse::Added(ErrorCode::NONE)));
        assert_eq!(harness.state(), (TransactionState::Ongoing, epoch));
        assert_eq!(harness.end_txn(epoch, commit, 5), ended(epoch + 1), "the response does not wait for the markers");
        assert_eq!(harness.end_txn(epoch, commit, 5), end_rejected(ErrorCode::CONCURRENT_TRANSACTIONS));
        assert_eq!(harness.acknowledge_markers(), Some((epoch + 1, commit)));
        let complete = if commit { TransactionState::CompleteCommit } else { TransactionState::CompleteAbort };
        assert_eq!(harness.state(), (complete, epoch + 1));
        assert_eq!(harness.end_txn(epoch, commit, 5), ended(epoch + 1), "a retry gets the same response");
        assert_eq!(harness.end_txn(epoch, !commit, 5), end_rejected(ErrorCode::INVALID_TXN_STATE));
    }
    assert_eq!(harness.log.len(), 1 + 3 * 3, "Empty; then Ongoing, Prepare and Complete");
}

#[test]
fn older_clients_keep_their_epoch() {
    let mut harness = Harness::new();
    harness.init_producer_id();
    harness.add_partition(0, 0);
    assert_eq!(harness.end_txn(1, true, 4), end_rejected(ErrorCode::PRODUCER_FENCED));
    assert_eq!(harness.end_txn(0, true, 4), Some(TxnShardResponse::Ended(Ok((-1, -1)))));
    assert_eq!(harness.acknowledge_markers(), Some((0, true)));
    assert_eq!(harness.state(), (TransactionState::CompleteCommit, 0));
    assert_eq!(harness.end_txn(0, false, 4), end_rejected(ErrorCode::INVALID_TXN_STATE));
}

#[test]
fn a_new_producer_aborts_the_transaction_of_the_old_one_and_fences_it() {
    let mut harness = Harness::new();
    harness.init_producer_id();
    harness.add_partition(0, 0);
    let busy = Some(TxnShardResponse::Initialised(Err(ErrorCode::CONCURRENT_TRANSACTIONS)));
    assert_eq!(harness.init_producer_id(), busy);
    assert_eq!(harness.init_producer_id(), busy, "the markers are not written yet");
    assert_eq!(harness.acknowledge_markers(), Some((1, false)));
    assert_eq!(harness.init_producer_id(), initialized(2));
    assert_eq!(harness.add_partition(0, 0), Some(TxnShardResponse::Added(ErrorCode::PRODUCER_FENCED)));
    assert_eq!(harness.end_txn(0, false, 5), end_rejected(ErrorCode::PRODUCER_FENCED));
}

/// The producer can continue, because its own abort is treated as a retry.
#[test]
fn a_timed_out_transaction_is_aborted() {
    let mut harness = Harness::new();
    harness.init_producer_id();
    harness.add_partition(0, 0);
    harness.advance_secs(59);
    assert_eq!(harness.state(), (TransactionState::Ongoing, 0));
    harness.advance_secs(12);
    harness.commit();
    assert!(harness.events.contains(&Event::TimedOut(ID)));
    assert_eq!(harness.acknowledge_markers(), Some((1, false)));
    assert_eq!(harness.end_txn(0, false, 5), ended(1));
    assert_eq!(harness.add_partition(1, 0), Some(TxnShardResponse::Added(ErrorCode::NONE)));
}

#[test]
fn a_producer_with_exhausted_epochs_gets_a_new_id() {
    let mut harness = Harness::new();
    harness.init_producer_id();
    let last = i16::MAX - 1;
    let exhausted =
        Transaction { epoch: last, ..harness.shard.transaction(&ID).expect("the transactional ID exists").clone() };
    harness.shard.store_metadata(&ID, std::sync::Arc::new(exhausted));
    harness.add_partition(last, 0);
    assert_eq!(harness.end_txn(last, true, 5), Some(TxnShardResponse::Ended(Ok((2_000, 0)))));
    assert_eq!(harness.acknowledge_markers(), Some((i16::MAX, true)));
    assert_eq!(harness.state(), (TransactionState::CompleteCommit, 0));
    assert_eq!(
        harness.end_txn(last, true, 5),
        Some(TxnShardResponse::Ended(Ok((2_000, 0)))),
        "a retry gets the same response"
    );
}

#[test]
fn a_failed_write_changes_nothing() {
    let mut harness = Harness::new();
    harness.init_producer_id();
    let writer = Writer { id: ID, producer_id: PRODUCER, epoch: 0, version: 2 };
    harness.with_shard(|shard, turn| shard.add_partitions(turn, RequestToken(2), &writer, &[orders(0)]));
    let write = harness.uncommitted_writes.remove(0);
    harness.with_shard(|shard, turn| shard.failed(turn, write, ErrorCode::NOT_ENOUGH_REPLICAS));
    assert_eq!(harness.take_response(), Some(TxnShardResponse::Added(ErrorCode::COORDINATOR_NOT_AVAILABLE)));
    assert_eq!(harness.state(), (TransactionState::Empty, 0));
    assert_eq!(harness.add_partition(0, 0), Some(TxnShardResponse::Added(ErrorCode::NONE)));
}

#[test]
fn the_next_coordinator_finishes_writing_markers() {
    let mut harness = Harness::new();
    harness.init_producer_id();
    harness.add_partition(0, 0);
    harness.end_txn(0, true, 5);
    let mut next = Harness::from_log(&harness.log);
    assert_eq!(next.state(), (TransactionState::PrepareCommit, 1));
    assert_eq!(next.acknowledge_markers(), Some((1, true)));
    assert_eq!(next.state(), (TransactionState::CompleteCommit, 1));
}

#[test]
fn an_unused_transactional_id_expires() {
    let mut harness = Harness::new();
    harness.init_producer_id();
    harness.advance_secs(7 * 24 * 3_600 - 3_600);
    assert!(harness.shard.transaction(&ID).is_some());
    harness.advance_secs(2 * 3_600);
    harness.commit();
    assert_eq!(
        (harness.shard.transaction(&ID), harness.log.last().map(|last| last.value.is_none())),
        (None, Some(true))
    );
}
