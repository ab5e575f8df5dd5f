//! Tests for failed batches. Idempotent producers recover automatically, and transactional ones must abort.

use super::super::batch::Codec;
use super::*;
use crate::base::SimTime;
use crate::wire::Compression;
use crate::wire::messages::{InitProducerIdResponse, ProducerId};
use crate::wire::records::Record;

fn tp() -> TopicPartition {
    TopicPartition::new("t", 0)
}

struct Lab {
    manager: TransactionManager,
    batches: Batches,
}

impl Lab {
    fn new() -> Self {
        let mut manager = TransactionManager::new(None, 0);
        manager.maybe_request_producer_id();
        let request = manager.next_request(false).expect("the producer requests an ID");
        let response = InitProducerIdResponse::default().with_producer_id(ProducerId(7)).with_producer_epoch(0);
        manager.handle_response(request, &response.into());
        Self { manager, batches: Batches::default() }
    }

    /// Creates a producer with an open transaction that includes the partition.
    fn in_transaction() -> Self {
        let mut lab = Self::new();
        lab.manager.transaction.id = Some("tx".into());
        lab.manager.set_reported_version(Some((1, 2)));
        lab.manager.learn_version(true);
        lab.manager.begin().expect("the producer has an ID");
        lab.manager.add_partition(&tp());
        lab
    }

    /// Sends a batch of `records` records for the first time.
    fn send(&mut self, records: usize) -> BatchId {
        let codec = Codec { compression: Compression::None, level: 0 };
        let mut batch = Batch::new(tp(), codec, 1.0, 10_000, SimTime::ZERO);
        for _ in 0..records {
            assert!(batch.try_append(&Record::default(), SimTime::ZERO));
        }
        let id = self.batches.add(batch);
        assert!(!self.manager.should_stop_drain(&tp(), self.batches.get(id)));
        self.manager.assign_sequence(&tp(), id, &mut self.batches);
        self.batches.get_mut(id).close();
        id
    }

    fn stamp(&self, id: BatchId) -> (i16, i32) {
        let stamp = self.batches.get(id).stamp();
        (stamp.epoch, stamp.base_sequence)
    }

    fn complete(&mut self, id: BatchId) {
        let batch = self.batches.remove(id).expect("the batch exists");
        self.manager.record_acknowledgment(&tp(), batch.stamp(), batch.record_count(), 100);
    }

    fn fail(&mut self, batch: &Batch, error: ErrorCode, adjust_sequences: bool) {
        self.manager.handle_failed_batch(batch, (error, error.message()), adjust_sequences, &mut self.batches);
    }

    fn can_retry(&mut self, id: BatchId, error: ErrorCode) -> bool {
        let Self { manager, batches } = self;
        manager.can_retry(id, error, 0, batches)
    }
}

#[test]
fn a_batch_that_overtakes_another_waits_for_it() {
    let mut lab = Lab::new();
    let ids = [lab.send(2), lab.send(3), lab.send(1)];
    assert_eq!(ids.map(|id| lab.stamp(id)), [(0, 0), (0, 2), (0, 5)]);
    assert!(lab.can_retry(ids[1], ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER));
    assert!(!lab.manager.maybe_bump_epoch(&mut lab.batches), "no gap: the first was only slow");
    assert!(lab.manager.should_stop_drain(&tp(), lab.batches.get(ids[1])), "retries go one by one");
    assert!(!lab.manager.should_stop_drain(&tp(), lab.batches.get(ids[0])));
    lab.complete(ids[0]);
    assert!(!lab.manager.should_stop_drain(&tp(), lab.batches.get(ids[1])));
}

#[test]
fn a_gap_in_the_log_bumps_the_epoch() {
    let mut lab = Lab::new();
    let first = lab.send(2);
    lab.complete(first);
    let ids = [lab.send(3), lab.send(1)];
    assert!(lab.can_retry(ids[0], ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER));
    assert!(lab.manager.maybe_bump_epoch(&mut lab.batches));
    assert_eq!(ids.map(|id| lab.stamp(id)), [(1, 0), (1, 3)]);
    assert_eq!(lab.manager.epoch(), 1);
    let (bytes, crc) = lab.batches.get(ids[1]).encoded();
    let header = crate::wire::records::check_crc(&bytes).expect("the CRC is valid");
    assert_eq!((header.producer_epoch, header.base_sequence, header.crc), (1, 3, crc));
    // The second batch was sent before the bump, so its error doesn't trigger another one.
    assert!(lab.can_retry(ids[1], ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER));
    assert!(!lab.manager.maybe_bump_epoch(&mut lab.batches));
}

#[test]
fn an_expired_retry_blocks_the_partition_until_it_is_resolved() {
    let mut lab = Lab::new();
    let ids = [lab.send(1), lab.send(1)];
    let batch = lab.batches.remove(ids[0]).expect("the batch exists");
    lab.fail(&batch, ErrorCode::REQUEST_TIMED_OUT, false);
    lab.manager.mark_unresolved(&batch);
    lab.manager.resolve_sequences();
    let fresh = Batch::new(tp(), Codec { compression: Compression::None, level: 0 }, 1.0, 100, SimTime::ZERO);
    assert!(lab.manager.should_stop_drain(&tp(), &fresh), "the second is still in flight");
    lab.complete(ids[1]);
    lab.manager.resolve_sequences();
    assert!(!lab.manager.maybe_bump_epoch(&mut lab.batches), "both batches were appended");
    assert!(!lab.manager.should_stop_drain(&tp(), &fresh));
}

#[test]
fn an_unresolved_batch_bumps_the_epoch() {
    let mut lab = Lab::new();
    let id = lab.send(4);
    let batch = lab.batches.remove(id).expect("the batch exists");
    lab.fail(&batch, ErrorCode::REQUEST_TIMED_OUT, false);
    lab.manager.mark_unresolved(&batch);
    lab.manager.resolve_sequences();
    assert!(lab.manager.maybe_bump_epoch(&mut lab.batches));
    let next = lab.send(1);
    assert_eq!(lab.stamp(next), (1, 0));
}

#[test]
fn a_new_epoch_does_not_overtake_the_old_one() {
    let mut lab = Lab::new();
    let other = TopicPartition::new("t", 1);
    let id = lab.send(1);
    lab.manager.request_bump(&other);
    assert!(lab.manager.maybe_bump_epoch(&mut lab.batches));
    assert_eq!(lab.stamp(id), (0, 0), "only the partition that asked is renumbered");
    let fresh = Batch::new(tp(), Codec { compression: Compression::None, level: 0 }, 1.0, 100, SimTime::ZERO);
    assert!(lab.manager.should_stop_drain(&tp(), &fresh));
    lab.complete(id);
    let next = lab.send(1);
    assert_eq!(lab.stamp(next), (1, 0));
}

#[test]
fn bumping_the_maximum_epoch_resets_the_producer_id() {
    let mut lab = Lab::new();
    lab.manager.identity.1 = i16::MAX;
    lab.manager.request_bump(&tp());
    assert!(lab.manager.maybe_bump_epoch(&mut lab.batches));
    assert!(!lab.manager.has_producer_id());
    assert_eq!(lab.manager.state(), ProducerState::Uninitialized);
}

#[test]
fn a_rejected_batch_leaves_no_sequence_gap_in_a_transaction() {
    let mut lab = Lab::in_transaction();
    let ids = [lab.send(2), lab.send(3), lab.send(1)];
    let batch = lab.batches.remove(ids[1]).expect("the batch exists");
    lab.fail(&batch, ErrorCode::MESSAGE_TOO_LARGE, true);
    assert_eq!([ids[0], ids[2]].map(|id| lab.stamp(id)), [(0, 0), (0, 2)]);
    assert_eq!(lab.manager.state(), ProducerState::AbortableError(ErrorCode::MESSAGE_TOO_LARGE));
    assert!(lab.manager.begin_commit().is_err(), "only an abort is left");
    assert!(lab.manager.begin_abort().is_ok());
    let next = lab.send(1);
    assert_eq!(lab.stamp(next), (0, 3));
}

#[test]
fn a_gap_in_the_log_is_not_retried_in_a_transaction() {
    let mut lab = Lab::in_transaction();
    let ids = [lab.send(2), lab.send(3)];
    assert!(lab.can_retry(ids[1], ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER), "it overtook the first");
    assert!(!lab.can_retry(ids[0], ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER));
    assert!(!lab.manager.maybe_bump_epoch(&mut lab.batches), "only the coordinator can bump the epoch");
}

#[test]
fn unknown_producer_id_restarts_the_sequence_if_all_records_were_deleted() {
    let mut lab = Lab::in_transaction();
    let first = lab.send(2);
    lab.complete(first);
    let next = lab.send(3);
    let Lab { manager, batches } = &mut lab;
    // The last record has offset 101.
    assert!(!manager.can_retry(next, ErrorCode::UNKNOWN_PRODUCER_ID, 101, batches));
    assert!(manager.can_retry(next, ErrorCode::UNKNOWN_PRODUCER_ID, 102, batches));
    assert_eq!(lab.stamp(next), (0, 0));
}

#[test]
fn an_unresolved_batch_requires_an_abort() {
    let mut lab = Lab::in_transaction();
    let id = lab.send(1);
    let batch = lab.batches.remove(id).expect("the batch exists");
    lab.manager.mark_unresolved(&batch);
    lab.manager.untrack(&tp(), batch.stamp());
    lab.manager.resolve_sequences();
    let error = lab.manager.last_error().expect("the transaction has failed").message.clone();
    assert!(error.ends_with("It is safe to abort the transaction and continue."), "{error}");
}
