//! Tests for blocking sends, buffer exhaustion, and unresponsive brokers.

use crate::client_lab::{Brokers, START_MS};
use crate::producer::lab::Lab;
use terrarium_base::SimTime;
use terrarium_protocol::machine::Input;
use terrarium_protocol::wire::ErrorCode;
use terrarium_protocol::wire::records;

/// A buffer with room for three 1,000-byte batches.
const SMALL_BUFFER: [(&str, &str); 3] = [("buffer.memory", "3000"), ("batch.size", "1000"), ("max.block.ms", "500")];

#[test]
fn a_full_buffer_blocks_and_then_fails_the_send() {
    let mut lab = Lab::new(&SMALL_BUFFER, &[1]);
    for _ in 0..3 {
        lab.send(0, 900);
    }
    assert_eq!((lab.client.buffer_available_bytes(), lab.client.blocked()), (0, 0));
    lab.send(0, 900);
    assert_eq!(lab.client.blocked(), 1);
    let ready_count = lab.produced.len();
    assert_eq!(ready_count, 3, "a send that is blocked on memory makes all batches ready");
    lab.run(499);
    assert_eq!((lab.client.blocked(), lab.client.failed()), (1, 0));
    lab.run(1);
    assert_eq!((lab.client.blocked(), lab.client.failed()), (0, 1));
    assert_eq!(
        lab.client.last_error(),
        Some(
            "Failed to allocate 1000 bytes within the configured max blocking time 500 ms. Total memory: 3000 bytes. \
             Available memory: 0 bytes. Poolable size: 1000 bytes"
        )
    );
}

#[test]
fn freed_memory_goes_to_blocked_sends_in_order() {
    let mut lab = Lab::new(&SMALL_BUFFER, &[1, 1]);
    for _ in 0..3 {
        lab.send(0, 900);
    }
    lab.send(0, 900);
    lab.send(1, 10);
    assert_eq!(lab.client.blocked(), 2);
    let produced = lab.take();
    lab.respond_to_produce(&produced, ErrorCode::NONE);
    assert_eq!(lab.client.blocked(), 1);
    lab.settle();
    lab.run(10);
    lab.settle();
    assert_eq!((lab.client.acked(), lab.client.blocked(), lab.client.failed()), (5, 0, 0));
    assert_eq!(lab.client.buffer_available_bytes(), 3_000);
}

#[test]
fn a_batch_larger_than_the_buffer_fails_without_waiting_for_memory() {
    let mut lab = Lab::new(&[("buffer.memory", "1000")], &[1]);
    let text = "Attempt to allocate 16384 bytes, but there is a hard limit of 1000 on memory allocations.";
    lab.send(0, 10);
    assert_eq!(lab.client.last_error(), Some(text), "it waited for metadata first");
    assert_eq!(lab.try_send_keyless(Some(0), 10).as_deref(), Some(text));
    assert_eq!((lab.client.failed(), lab.client.pending()), (2, 0));
}

/// `KafkaProducer.doSend` fetches metadata and calls the partitioner before it checks the size.
#[test]
fn an_oversized_record_still_advances_the_partitioner() {
    let round_robin = ("partitioner.class", "org.apache.kafka.clients.producer.RoundRobinPartitioner");
    let mut lab = Lab::new(&[round_robin, ("max.request.size", "500")], &[1, 1, 1]);
    for _ in 0..4 {
        lab.send_batch_anywhere(10);
    }
    let text = "The message is 986 bytes when serialized which is larger than 500, which is the value of the \
                max.request.size configuration.";
    assert_eq!(lab.try_send_keyless(None, 900).as_deref(), Some(text));
    lab.send_batch_anywhere(10);
    let partitions: Vec<i32> = lab.produced.iter().flat_map(super::lab::PendingProduceRequest::partitions).collect();
    let [first, _, third, fourth, after] = partitions[..] else { panic!("five were sent: {partitions:?}") };
    assert_eq!((fourth, after), (first, third), "the oversized record used up a turn");
    assert_eq!(lab.client.failed(), 1);
}

#[test]
fn an_oversized_record_waits_for_metadata_first() {
    let mut lab = Lab::new(&[("max.request.size", "500"), ("max.block.ms", "300")], &[1]);
    lab.holds_metadata = true;
    assert_eq!(lab.try_send_keyless(None, 900), None);
    lab.run(299);
    assert_eq!((lab.client.blocked(), lab.client.failed()), (1, 0));
    lab.run(1);
    assert_eq!(lab.client.last_error(), Some("Topic t not present in metadata after 300 ms."));
}

#[test]
fn waits_for_a_missing_partition() {
    let mut lab = Lab::new(&[("max.block.ms", "3000")], &[1]);
    lab.send(4, 10);
    lab.run(2_000);
    assert_eq!(lab.client.blocked(), 1);
    assert!(
        (4..12).contains(&lab.metadata_requests.len()),
        "with a backoff that doubles: {}",
        lab.metadata_requests.len()
    );
    let text = "Partition 4 of topic t with partition count 1 is not present in metadata after 3000 ms.";
    lab.run(1_000);
    assert_eq!((lab.client.failed(), lab.client.last_error()), (1, Some(text)));
    lab.send(4, 10);
    lab.leaders = vec![(1, 0); 5];
    lab.run(2_000);
    lab.settle();
    assert_eq!((lab.client.acked(), lab.client.blocked()), (1, 0));
}

#[test]
fn timestamps_a_record_when_send_unblocks() {
    let mut lab = Lab::new(&[("max.block.ms", "3000")], &[1]);
    lab.send(1, 10);
    lab.run(50);
    lab.leaders.push((1, 0));
    lab.run(1_000);
    let produced = lab.take();
    let timestamp_ms = produced.batches[0].1.base_timestamp_ms - START_MS;
    let sent_ms = (produced.at.0 / 1_000) as i64;
    assert!((51..1_051).contains(&timestamp_ms) && sent_ms == timestamp_ms + 5, "{timestamp_ms} and {sent_ms}");
}

#[test]
fn retries_a_timed_out_request_on_a_new_connection() {
    let mut lab = Lab::new(&[("request.timeout.ms", "1000")], &[1]);
    lab.send_batch(0);
    let produced = lab.take();
    lab.run(1_500);
    let retry = lab.take();
    assert_ne!(produced.conn, retry.conn);
    assert_eq!(produced.batches, retry.batches, "the same bytes");
    // The response to the first request arrives too late and is ignored.
    lab.respond_to_produce(&produced, ErrorCode::NONE);
    assert_eq!(lab.client.acked(), 0);
    lab.respond_to_produce(&retry, ErrorCode::NONE);
    assert_eq!(lab.client.acked(), 1);
}

#[test]
fn without_retries_the_first_error_is_final() {
    let mut lab = Lab::new(&[("retries", "0")], &[1]);
    assert_eq!(lab.client.producer_id(), None);
    lab.send_batch(0);
    let produced = lab.take();
    assert_eq!(produced.epoch_and_sequence(), (-1, -1));
    lab.disconnect(produced.conn);
    assert_eq!((lab.client.failed(), lab.client.last_error().is_some()), (1, true));
}

#[test]
fn one_request_in_flight_preserves_ordering_without_idempotence() {
    let configs = [("max.in.flight.requests.per.connection", "1"), ("enable.idempotence", "false")];
    let mut lab = Lab::new(&configs, &[1]);
    lab.send(0, 10);
    lab.run(5);
    lab.send(0, 20);
    lab.run(5);
    let first = lab.take();
    assert!(lab.produced.is_empty());
    lab.respond_to_produce(&first, ErrorCode::NOT_LEADER_OR_FOLLOWER);
    lab.run(30);
    assert!(lab.produced.is_empty(), "the second waits behind the first, which backs off");
    lab.run(1_000);
    let retry = lab.take();
    assert_eq!(retry.batches, first.batches);
    lab.respond_to_produce(&retry, ErrorCode::NONE);
    assert_eq!(lab.take().record_count(), 1);
}

#[test]
fn several_requests_in_flight_can_reorder_without_idempotence() {
    let mut lab = Lab::new(&[("enable.idempotence", "false")], &[1]);
    lab.send_batch(0);
    lab.send(0, 20);
    lab.run(5);
    let (first, second) = (lab.take(), lab.take());
    lab.respond_to_produce(&first, ErrorCode::NOT_ENOUGH_REPLICAS);
    lab.respond_to_produce(&second, ErrorCode::NONE);
    lab.run(1_000);
    assert_eq!(lab.take().batches, first.batches, "the first comes after the second");
}

#[test]
fn with_acks_0_a_record_completes_when_it_is_sent() {
    let mut lab = Lab::new(&[("acks", "0")], &[1]);
    lab.send_batch(0);
    assert_eq!((lab.client.acked(), lab.client.pending(), lab.produced.len()), (1, 0, 1));
    assert_eq!(lab.client.buffer_available_bytes(), 33_554_432);
}

#[test]
fn close_sends_lingering_batches_and_waits_for_them() {
    let mut lab = Lab::new(&[("linger.ms", "60000"), ("request.timeout.ms", "30000")], &[1]);
    lab.send(0, 10);
    lab.run(100);
    assert!(lab.produced.is_empty());
    lab.close();
    let produced = lab.take();
    assert_eq!((produced.at, lab.exited), (SimTime(100_000), false));
    lab.respond_to_produce(&produced, ErrorCode::NONE);
    assert!(lab.exited);
}

#[test]
fn flush_sends_lingering_batches_but_later_records_still_linger() {
    let mut lab = Lab::new(&[("linger.ms", "1000")], &[1]);
    lab.send(0, 10);
    lab.flush();
    let produced = lab.take();
    lab.respond_to_produce(&produced, ErrorCode::NONE);
    lab.send(0, 10);
    lab.run(900);
    assert!(lab.produced.is_empty());
}

#[test]
fn rebootstraps_when_no_broker_is_reachable() {
    for (strategy, rebootstraps) in [("rebootstrap", true), ("none", false)] {
        let mut lab = Lab::new(&[("metadata.recovery.strategy", strategy)], &[2]);
        lab.send_batch(0);
        lab.settle();
        assert_eq!(lab.connected_to[0], 9_009, "the bootstrap server first");
        lab.refused_ports.extend([9_001, 9_002, 9_003]);
        for conn in 0..3 {
            lab.disconnect(terrarium_base::ConnId(conn));
        }
        lab.connected_to.clear();
        lab.send_batch(0);
        lab.run(3_000);
        assert_eq!(lab.connected_to.contains(&9_009), rebootstraps, "{strategy}: {:?}", lab.connected_to);
        assert!(lab.connected_to.len() > 4);
        lab.refused_ports.clear();
        lab.run(2_000);
        lab.settle();
        assert_eq!(lab.client.acked(), 2, "{strategy}");
    }
}

#[test]
fn rebootstraps_after_too_long_without_metadata() {
    let mut lab = Lab::new(&[("metadata.recovery.rebootstrap.trigger.ms", "1000")], &[2]);
    lab.send_batch(0);
    lab.settle();
    lab.connected_to.clear();
    lab.holds_metadata = true;
    lab.send_batch(0);
    let produced = lab.take();
    lab.respond_to_produce(&produced, ErrorCode::NOT_LEADER_OR_FOLLOWER);
    lab.run(900);
    assert!(!lab.connected_to.contains(&9_009), "the metadata request is still unanswered");
    lab.run(400);
    assert!(lab.connected_to.contains(&9_009));
}

#[test]
fn records_round_trip_with_every_codec() {
    for codec in ["none", "gzip", "snappy", "lz4", "zstd"] {
        let mut lab = Lab::new(&[("compression.type", codec)], &[1]);
        for n in 0..20 {
            lab.send(0, n * 10);
        }
        lab.run(5);
        let produced = lab.take();
        let (_, header, bytes) = &produced.batches[0];
        assert_eq!(header.compression().map(|c| c.name()), Ok(codec));
        let decoded = records::decode(bytes).expect("it decodes");
        let lengths: Vec<_> = decoded.iter().map(|(_, r)| r.value.as_ref().map(|v| v.len())).collect();
        assert_eq!(lengths, (0..20).map(|n| Some(n * 10)).collect::<Vec<_>>(), "{codec}");
    }
}

#[test]
fn wakes_up_only_when_something_is_due() {
    let mut lab = Lab::new(&[], &[1]);
    lab.run(1);
    lab.send(0, 10);
    let count_wakeups = |lab: &mut Lab| {
        let mut count = 0;
        while lab.client.next_deadline().is_some_and(|at| at <= SimTime(200_000)) {
            lab.now = lab.now.max(lab.client.next_deadline().expect("the producer has a deadline"));
            lab.input(Input::Woken);
            count += 1;
        }
        count
    };
    assert_eq!(count_wakeups(&mut lab), 1, "when the record has lingered");
}
