//! Tests for idempotence: producer IDs, epochs, sequence numbers, and out-of-order responses.

use crate::client_lab::endpoint;
use crate::producer::lab::Lab;
use terrarium_base::SimTime;
use terrarium_clients::client::ProducerState;
use terrarium_protocol::machine::Fact;
use terrarium_protocol::wire::messages::produce_response::{LeaderIdAndEpoch, NodeEndpoint};
use terrarium_protocol::wire::{BrokerId, ErrorCode, StrBytes};

#[test]
fn retries_init_producer_id_until_it_succeeds() {
    let loading = (ErrorCode::COORDINATOR_LOAD_IN_PROGRESS, -1, -1);
    let mut lab = Lab::with_init_responses(&[], &[1], vec![loading, loading]);
    lab.send(0, 10);
    lab.run(1_000);
    // Attempts are `retry.backoff.ms` apart, with no exponential backoff.
    assert_eq!(lab.init_requests, [SimTime(0), SimTime(100_000), SimTime(200_000)]);
    assert_eq!((lab.client.producer_id(), lab.client.epoch()), (Some(9), Some(0)));
    assert_eq!(lab.facts[0], Fact::ProducerIdSet { producer_id: 9, epoch: 0 });
    let produced = lab.take();
    assert_eq!((produced.epoch_and_sequence(), produced.batches[0].1.producer_id), ((0, 0), 9));
    assert_eq!(produced.at, SimTime(200_000), "the batch only waited for the producer ID");
}

#[test]
fn requests_a_producer_id_again_after_an_authorization_error() {
    let rejected = (ErrorCode::CLUSTER_AUTHORIZATION_FAILED, -1, -1);
    let mut lab = Lab::with_init_responses(&[("max.block.ms", "1000")], &[1], vec![rejected]);
    lab.run(1);
    assert_eq!(lab.init_requests.len(), 2);
    lab.send_batch(0);
    assert_eq!(lab.client.transaction_manager().map(|manager| manager.state()), Some(ProducerState::Ready));
    lab.settle();
    assert_eq!(lab.client.acked(), 1);
}

#[test]
fn retries_pipelined_batches_in_order_after_out_of_order_responses() {
    let mut lab = Lab::new(&[], &[1]);
    for _ in 0..5 {
        lab.send_batch(0);
    }
    let sent: Vec<_> = (0..5).map(|_| lab.take()).collect();
    assert_eq!(
        sent.iter().map(|s| s.epoch_and_sequence()).collect::<Vec<_>>(),
        [(0, 0), (0, 1), (0, 2), (0, 3), (0, 4)]
    );
    lab.send_batch(0);
    assert!(lab.produced.is_empty(), "five are in flight");
    lab.respond_to_produce(&sent[0], ErrorCode::NOT_LEADER_OR_FOLLOWER);
    for sent in sent[1..].iter() {
        lab.respond_to_produce(sent, ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER);
    }
    let mut retries = Vec::new();
    for _ in 0..6 {
        lab.run(2_000);
        let produced = lab.take();
        assert!(lab.produced.is_empty() || produced.epoch_and_sequence() == (0, 4), "retries go one by one");
        retries.push(produced.epoch_and_sequence());
        lab.respond_to_produce(&produced, ErrorCode::NONE);
    }
    assert_eq!(retries, [(0, 0), (0, 1), (0, 2), (0, 3), (0, 4), (0, 5)], "and the sixth after them");
    assert_eq!((lab.client.acked(), lab.client.failed(), lab.client.epoch()), (6, 0, Some(0)));
}

#[test]
fn follows_a_leader_hint_immediately() {
    let mut lab = Lab::new(&[], &[1]);
    lab.send_batch(0);
    let produced = lab.take();
    assert_eq!(produced.broker, 1);
    let before = lab.metadata_requests.len();
    let leader = LeaderIdAndEpoch::default().with_leader_id(BrokerId(2)).with_leader_epoch(1);
    let address = endpoint(2);
    let node = NodeEndpoint::default()
        .with_node_id(BrokerId(2))
        .with_host(StrBytes::from_string(address.host.to_string()))
        .with_port(i32::from(address.port));
    let not_leader = ErrorCode::NOT_LEADER_OR_FOLLOWER.0;
    lab.respond_to_produce_with(
        &produced,
        |a| a.with_error_code(not_leader).with_current_leader(leader.clone()),
        vec![node],
    );
    let retry = lab.take();
    assert_eq!((retry.broker, retry.at, retry.epoch_and_sequence()), (2, produced.at, (0, 0)), "without any backoff");
    assert_eq!(lab.metadata_requests.len(), before, "a request for metadata waits for its own backoff");
    // Metadata that still lists the old leader has an older epoch.
    lab.run(500);
    assert!(lab.metadata_requests.len() > before);
    lab.respond_to_produce(&retry, ErrorCode::NONE);
    lab.send_batch(0);
    assert_eq!(lab.take().broker, 2);
}

#[test]
fn a_batch_that_expires_while_retrying_bumps_the_epoch() {
    let mut lab = Lab::new(&[("delivery.timeout.ms", "2000"), ("request.timeout.ms", "1990")], &[1]);
    lab.send_batch(0);
    let produced = lab.take();
    lab.respond_to_produce(&produced, ErrorCode::NOT_ENOUGH_REPLICAS);
    lab.run(500);
    let retry = lab.take();
    assert_eq!(retry.epoch_and_sequence(), (0, 0));
    lab.run(1_500);
    assert_eq!(lab.client.failed(), 1);
    let text = "Expiring 1 record(s) for t-0:2000 ms has passed since batch creation";
    assert_eq!(lab.client.last_error(), Some(text));
    assert_eq!(lab.client.epoch(), Some(1), "the batch may or may not have been written");
    lab.send_batch(0);
    assert_eq!(lab.take().epoch_and_sequence(), (1, 0));
}

#[test]
fn an_in_flight_batch_expires_on_time_and_stays_failed() {
    let configs = [("delivery.timeout.ms", "1005"), ("request.timeout.ms", "1000")];
    let loading = (ErrorCode::COORDINATOR_LOAD_IN_PROGRESS, -1, -1);
    let mut lab = Lab::with_init_responses(&configs, &[1], vec![loading; 5]);
    lab.send(0, 10);
    lab.run(1_004);
    let produced = lab.take();
    assert_eq!((produced.at, lab.client.in_flight()), (SimTime(500_000), 1));
    lab.run(1);
    assert_eq!((lab.client.failed(), lab.client.in_flight()), (1, 0));
    lab.respond_to_produce(&produced, ErrorCode::NONE);
    assert_eq!((lab.client.acked(), lab.client.failed(), lab.client.pending()), (0, 1, 0));
    lab.send_batch(0);
    assert_eq!(lab.take().epoch_and_sequence(), (0, 1), "the first attempt succeeded");
    assert_eq!(lab.client.buffer_available_bytes(), 33_554_432 - 16_384);
}

#[test]
fn a_duplicate_sequence_number_counts_as_success() {
    let mut lab = Lab::new(&[], &[1]);
    lab.send_batch(0);
    let produced = lab.take();
    lab.respond_to_produce(&produced, ErrorCode::DUPLICATE_SEQUENCE_NUMBER);
    assert_eq!((lab.client.acked(), lab.client.failed()), (1, 0));
}

#[test]
fn a_fenced_epoch_fails_the_batch_and_bumps_the_epoch() {
    let mut lab = Lab::new(&[], &[1]);
    lab.send_batch(0);
    lab.send_batch(0);
    let (first, second) = (lab.take(), lab.take());
    lab.respond_to_produce(&first, ErrorCode::INVALID_PRODUCER_EPOCH);
    assert_eq!((lab.client.failed(), lab.client.epoch()), (1, Some(1)));
    lab.respond_to_produce(&second, ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER);
    lab.run(2_000);
    let retry = lab.take();
    assert_eq!(retry.epoch_and_sequence(), (1, 0), "it was renumbered while it was in flight");
    lab.respond_to_produce(&retry, ErrorCode::NONE);
    assert_eq!((lab.client.acked(), lab.client.epoch()), (1, Some(1)));
}

#[test]
fn bumps_the_epoch_when_the_leader_loses_the_producer_state() {
    for error in [ErrorCode::UNKNOWN_PRODUCER_ID, ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER] {
        let mut lab = Lab::new(&[], &[1]);
        lab.send_batch(0);
        lab.settle();
        lab.send_batch(0);
        let produced = lab.take();
        assert_eq!(produced.epoch_and_sequence(), (0, 1));
        lab.respond_to_produce(&produced, error);
        lab.run(2_000);
        let retry = lab.take();
        assert_eq!(retry.epoch_and_sequence(), (1, 0), "{error}");
        lab.respond_to_produce(&retry, ErrorCode::NONE);
        assert_eq!((lab.client.acked(), lab.client.failed()), (2, 0));
    }
}

#[test]
fn gets_a_new_producer_id_when_the_epoch_is_exhausted() {
    let mut lab = Lab::with_init_responses(&[], &[1], vec![(ErrorCode::NONE, 4, i16::MAX)]);
    lab.send_batch(0);
    let produced = lab.take();
    assert_eq!((produced.batches[0].1.producer_id, produced.epoch_and_sequence()), (4, (i16::MAX, 0)));
    lab.respond_to_produce(&produced, ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER);
    lab.run(2_000);
    let retry = lab.take();
    assert_eq!((lab.client.producer_id(), lab.init_requests.len()), (Some(8), 2));
    assert_eq!((retry.batches[0].1.record_count, lab.client.failed()), (1, 0));
}

#[test]
fn a_fatal_error_fails_all_current_and_future_records() {
    let mut lab = Lab::new(&[], &[1]);
    lab.send_batch(0);
    lab.send_batch(0);
    let first = lab.take();
    lab.respond_to_produce(&first, ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
    assert_eq!((lab.client.failed(), lab.client.pending()), (2, 0));
    assert_eq!(lab.client.buffer_available_bytes(), 33_554_432);
    lab.send_batch(0);
    assert_eq!((lab.client.failed(), lab.client.pending()), (3, 0));
}

#[test]
fn splits_an_oversized_batch_and_keeps_its_sequence() {
    let mut lab = Lab::new(&[("batch.size", "200"), ("linger.ms", "100")], &[1]);
    // The compression estimate doesn't matter here, because the broker rejects the batch as too large either way.
    let mut lab_lz4 = Lab::new(&[("batch.size", "2000"), ("linger.ms", "100"), ("compression.type", "lz4")], &[1]);
    for lab in [&mut lab, &mut lab_lz4] {
        for _ in 0..3 {
            lab.send(0, 10);
        }
        lab.run(100);
        let produced = lab.take();
        assert_eq!((produced.record_count(), produced.epoch_and_sequence()), (3, (0, 0)));
        lab.respond_to_produce(&produced, ErrorCode::MESSAGE_TOO_LARGE);
        // The split still fits in `batch.size`, so the same batch is resent immediately, until it times out.
        let retry = lab.take();
        assert_eq!((retry.record_count(), retry.epoch_and_sequence(), retry.at), (3, (0, 0), produced.at));
        lab.respond_to_produce(&retry, ErrorCode::NONE);
        assert_eq!((lab.client.acked(), lab.client.pending()), (3, 0));
        assert_eq!(lab.client.buffer_available_bytes(), 33_554_432);
    }
    let failed_before = lab.client.failed();
    lab.send(0, 300);
    lab.run(100);
    let produced = lab.take();
    lab.respond_to_produce(&produced, ErrorCode::MESSAGE_TOO_LARGE);
    assert_eq!(lab.client.failed(), failed_before + 1, "one record cannot be split");
    assert_eq!(lab.client.epoch(), Some(1), "the rejected batch left a sequence gap, so the epoch is bumped");
}
