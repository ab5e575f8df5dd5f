//! Tests the simulated disk: its files against a real broker's, each kind of shutdown, and long random runs against a
//! plain list.

mod basics;
mod compaction;
mod power_loss;
mod random_operations;
mod real_broker;
mod retention;
mod transactions;

use bytes::{Bytes, BytesMut};
use std::sync::Arc;
use terrarium_base::{SimTime, TopicPartition};
use terrarium_protocol::wire::records::{self, Record};
use terrarium_server::storage::{AppendInfo, Disk, Log, LogConfig, ProducerEntry, Segment};

fn tp() -> TopicPartition {
    TopicPartition::new("t", 0)
}

/// Creates a disk with one log.
fn disk(config: LogConfig) -> Disk {
    let mut disk = Disk::default();
    disk.create_with(tp(), &Arc::new(config));
    disk
}

fn log(disk: &Disk) -> &Log {
    disk.log(&tp()).expect("the disk has the log")
}

fn log_mut(disk: &mut Disk) -> &mut Log {
    disk.log_mut(&tp()).expect("the disk has the log")
}

fn base_offsets(log: &Log) -> Vec<i64> {
    log.segments().map(Segment::base_offset).collect()
}

/// Returns the virtual time at `n` seconds.
fn at_second(n: u64) -> SimTime {
    SimTime(n * 1_000_000)
}

/// The parameters for building a test batch.
#[derive(Clone, Debug, Default)]
struct Batch {
    timestamps: Vec<i64>,
    value_size: usize,
    /// The producer ID, epoch, and first sequence number.
    producer: Option<(i64, i16, i32)>,
}

impl Batch {
    fn bytes(&self) -> Bytes {
        let value = Bytes::from(vec![b'v'; self.value_size]);
        let record = |at: &i64| Record { timestamp_ms: *at, value: Some(value.clone()), ..Record::default() };
        let built = records::build(&self.timestamps.iter().map(record).collect::<Vec<_>>());
        let Some((id, epoch, sequence)) = self.producer else { return built };
        let mut bytes = BytesMut::from(&built[..]);
        bytes[43..51].copy_from_slice(&id.to_be_bytes());
        bytes[51..53].copy_from_slice(&epoch.to_be_bytes());
        bytes[53..57].copy_from_slice(&sequence.to_be_bytes());
        let crc = crc32c::crc32c(&bytes[21..]);
        bytes[17..21].copy_from_slice(&crc.to_be_bytes());
        bytes.freeze()
    }

    fn append_to(&self, log: &mut Log, epoch: i32) -> AppendInfo {
        let bytes = self.bytes();
        let header = records::check_crc(&bytes).expect("a new batch should be valid");
        log.append_as_leader(&header, &bytes, epoch)
    }
}

/// Formats a log's on-disk and in-memory state as one line for comparison. It only includes each producer's last batch,
/// because that's all a snapshot has.
fn describe_state(log: &Log) -> String {
    let segments = log.segments().map(|segment| {
        let batches: Vec<_> = segment.batches().iter().map(|b| (b.base_offset, b.position, b.crc)).collect();
        let (offsets, times) = (segment.offset_index().bytes(), segment.time_index().bytes());
        let aborted = segment.transaction_index().map(|index| index.bytes()).unwrap_or_default();
        format!("{} {} {batches:?} {offsets:?} {times:?} {aborted:?}", segment.base_offset(), segment.size())
    });
    let last_batch = |(id, entry): (i64, &ProducerEntry)| (id, entry.epoch, entry.batches.last().copied());
    let producers: Vec<_> = log.producers().iter().map(last_batch).collect();
    format!(
        "{:?} {}..{} hw {} lso {} {:?} {producers:?}",
        segments.collect::<Vec<_>>(),
        log.log_start_offset(),
        log.log_end_offset(),
        log.high_watermark(),
        log.last_stable_offset(),
        log.epochs().entries(),
    )
}
