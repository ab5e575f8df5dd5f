//! Measures a replica's heap usage, a disk snapshot, and an append after a snapshot.
//!
//! Divan's allocation profiler prints the peak number of allocated bytes (`max alloc`). An idle replica should use at
//! most 2 KiB of heap.

use bytes::Bytes;
use divan::{AllocProfiler, Bencher};
use kafka_terrarium::base::TopicPartition;
use kafka_terrarium::storage::{Disk, LogConfig};
use kafka_terrarium::wire::records::{self, Record};
use std::sync::Arc;

#[global_allocator]
static ALLOCATOR: AllocProfiler = AllocProfiler::system();

const REPLICAS: i32 = 1_000;

fn main() {
    divan::main();
}

fn batch() -> Bytes {
    records::build(&[Record { value: Some(Bytes::from_static(&[7; 30])), ..Record::default() }])
}

/// Builds a disk with 1,000 replicas of `batches` batches each.
fn disk(batches: usize, topic: &Arc<str>, config: &Arc<LogConfig>, batch: &Bytes) -> Disk {
    let mut disk = Disk::default();
    let header = records::check_crc(batch).expect("it was just built");
    for partition in 0..REPLICAS {
        let tp = TopicPartition { topic: topic.clone(), partition };
        disk.create_with(tp.clone(), config);
        let log = disk.log_mut(&tp).expect("the log was just created");
        (0..batches).for_each(|_| {
            log.append_as_leader(&header, batch, 0);
        });
    }
    disk
}

/// Divide `max alloc` by 1,000 to get one replica's heap usage, including its batches.
#[divan::bench(args = [0, 1, 4])]
fn thousand_replicas(bencher: Bencher, batches: usize) {
    let (topic, config, batch) = (Arc::from("t"), Arc::default(), batch());
    bencher.bench_local(|| disk(batches, &topic, &config, &batch));
}

#[divan::bench]
fn snapshot_of_a_thousand(bencher: Bencher) {
    let disk = disk(4, &Arc::from("t"), &Arc::default(), &batch());
    bencher.bench_local(|| disk.clone());
}

/// The first append after a snapshot copies one log's list of blocks. The blocks of batches stay shared.
#[divan::bench(args = [4, 10_000])]
fn append_after_a_snapshot(bencher: Bencher, batches: usize) {
    let batch = batch();
    let header = records::check_crc(&batch).expect("it was just built");
    let mut original = Disk::default();
    let tp = TopicPartition::new("t", 0);
    original.create(tp.clone(), 1 << 30);
    let log = original.log_mut(&tp).expect("the log was just created");
    (0..batches).for_each(|_| {
        log.append_as_leader(&header, &batch, 0);
    });
    bencher.with_inputs(|| original.clone()).bench_local_values(|mut disk| {
        disk.log_mut(&tp).expect("the log exists").append_as_leader(&header, &batch, 0);
        disk
    });
}
