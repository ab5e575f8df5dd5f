//! Tests for batching and partitioning.

use crate::producer::lab::Lab;
use std::collections::BTreeSet;
use terrarium_base::SimTime;

#[test]
fn sends_a_batch_when_it_is_full_or_has_lingered() {
    let mut lab = Lab::new(&[("batch.size", "1000"), ("linger.ms", "50")], &[1]);
    lab.send(0, 100);
    lab.run(49);
    assert!(lab.produced.is_empty());
    lab.run(1);
    assert_eq!((lab.take().record_count(), lab.now), (1, SimTime(50_000)));
    for _ in 0..20 {
        lab.send(0, 100);
    }
    let sizes: Vec<i32> = lab.produced.iter().map(|produced| produced.record_count()).collect();
    assert_eq!(sizes, [8, 8], "eight 100-byte records fit in a batch, and the rest linger");
    assert!(lab.produced.iter().all(|produced| produced.batches[0].1.size <= 1_000));
}

#[test]
fn a_ready_batch_drains_other_batches_for_the_same_broker() {
    let mut lab = Lab::new(&[("linger.ms", "50")], &[1, 1, 2]);
    lab.send(0, 10);
    lab.run(20);
    lab.send(1, 10);
    lab.send(2, 10);
    lab.run(30);
    assert_eq!(lab.produced.len(), 1);
    assert_eq!(lab.take().partitions(), [0, 1]);
    lab.run(20);
    assert_eq!(lab.take().partitions(), [2]);
}

#[test]
fn limits_the_request_size_and_rotates_the_first_partition() {
    let configs = [("max.request.size", "1000"), ("batch.size", "600"), ("linger.ms", "20")];
    let mut lab = Lab::new(&configs, &[1, 1, 1]);
    for partition in 0..3 {
        lab.send(partition, 400);
    }
    lab.run(20);
    let first: Vec<Vec<i32>> = lab.produced.drain(..).map(|produced| produced.partitions()).collect();
    assert_eq!(first, [[0, 1].as_slice(), &[2]], "two batches of 480 bytes fit");
    for partition in 0..3 {
        lab.send(partition, 400);
    }
    lab.run(20);
    let second: Vec<Vec<i32>> = lab.produced.drain(..).map(|produced| produced.partitions()).collect();
    assert_eq!(second, [[1, 2].as_slice(), &[0]], "the next round begins where the last one ended");
}

#[test]
fn records_without_a_key_stick_until_a_batch_is_full() {
    let mut lab = Lab::new(&[("batch.size", "1000"), ("linger.ms", "10")], &[1; 8]);
    for _ in 0..200 {
        lab.send_keyless(None, 90);
    }
    lab.run(10);
    while !lab.produced.is_empty() {
        lab.settle();
        lab.run(10);
    }
    assert_eq!((lab.client.acked(), lab.client.failed()), (200, 0));
    let used = lab.client.queues().len();
    assert!(used >= 5, "twenty batches over eight partitions: {used} were used");
}

#[test]
fn a_slow_broker_gets_fewer_records() {
    // Broker 2 never responds, so adaptive partitioning avoids it once its queue is longer than the others.
    let slow_queue_len = |adaptive: &str| {
        let configs = [
            ("batch.size", "500"),
            ("linger.ms", "0"),
            ("partitioner.adaptive.partitioning.enable", adaptive),
            ("max.in.flight.requests.per.connection", "1"),
        ];
        let mut lab = Lab::new(&configs, &[1, 1, 2]);
        // Queue sizes only count once every partition has had a batch.
        for partition in 0..3 {
            lab.send(partition, 10);
        }
        let mut queued = 0;
        for _ in 0..3_000 {
            lab.send_keyless(None, 100);
            lab.run(1);
            for index in (0..lab.produced.len()).rev() {
                if lab.produced[index].broker == 1 {
                    let produced = lab.produced.remove(index);
                    lab.respond_to_produce(&produced, terrarium_protocol::wire::ErrorCode::NONE);
                }
            }
            queued = lab.client.queues().iter().find(|(tp, _)| tp.partition == 2).map_or(0, |(_, q)| q.queued);
        }
        queued
    };
    let (with, without) = (slow_queue_len("true"), slow_queue_len("false"));
    assert!(with * 4 < without, "{with} batches wait for the slow broker, {without} without adapting");
}

#[test]
fn an_unavailable_broker_gets_no_more_records() {
    let configs = [("batch.size", "200"), ("linger.ms", "0"), ("partitioner.availability.timeout.ms", "100")];
    let mut lab = Lab::new(&configs, &[1, 2]);
    for partition in 0..2 {
        lab.send(partition, 10);
    }
    lab.send(1, 10);
    let mut lengths = BTreeSet::new();
    for n in 0..1_000 {
        lab.send_keyless(None, 100);
        lab.run(1);
        while let Some(index) = lab.produced.iter().position(|produced| produced.broker == 1) {
            let produced = lab.produced.remove(index);
            lab.respond_to_produce(&produced, terrarium_protocol::wire::ErrorCode::NONE);
        }
        if n >= 300 {
            lengths.extend(lab.client.queues().iter().find(|(tp, _)| tp.partition == 1).map(|(_, q)| q.queued));
        }
    }
    assert_eq!(lengths.len(), 1, "the queue stops growing after the timeout: {lengths:?}");
}
