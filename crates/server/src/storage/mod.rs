//! The simulated disk and the logs on it.
//!
//! A broker's [`Disk`] survives its process. It holds one [`Log`] per partition replica: segments of record batches,
//! real bytes in format v2 with their CRC-32C, exactly as a producer built them but for the base offset and the leader
//! epoch, which the leader stamped in. Logs, packets and snapshots of the world share the same bytes.
//!
//! Three kinds of knowledge are kept apart, because a crash tells them apart:
//!
//! - **On the disk**: the flushed part of every file, and the checkpoint files, which are written rarely and with an
//!   fsync. This is what a power loss leaves.
//! - **In the page cache**: everything that was written. The process reads it, and it outlives the process.
//! - **In the process**: the log's end, high watermark, log start and recovery point, the producers. Gone with it;
//!   [`Disk::recover`] works them out anew, as Kafka's `LogLoader` does.
//!
//! Kafka leaves flushing to the operating system: a record is safe because it is on several brokers, not because it is
//! on a disk. So here: a log flushes when a segment rolls and at a clean shutdown, and unless `flush.messages` or
//! `flush.ms` say otherwise, the rest is written back after 30 s by the operating system. Work is counted as it is done
//! ([`IoWork`]) and priced by the disk ([`DiskSpeed`]); nothing here waits.
//!
//! Reading goes to a batch directly, by binary search. The indexes are kept all the same, entry for entry as Kafka's
//! files have them: they fill up, roll segments, are lost and rebuilt, and are there to be looked at.
//!
//! | what | where |
//! |---|---|
//! | a log's offsets and reading | `log` |
//! | appending, rolling, flushing | `append` |
//! | truncation and divergence | `truncate` |
//! | deleting old segments | `retention` |
//! | recovery, losing power | `recover` |
//! | segments; their batches and indexes | `segment`, `batches`, `index` |
//! | leader epochs | `epochs` |
//! | idempotent producers; their snapshots | `producers`, `producer_log` |
//! | the last stable offset, aborted transactions | `transactions` |
//! | what of a log is dirty; compaction | `cleanable`; `cleaner`, `cleaned_transactions`, `offset_map` |
//! | checkpoint files, clean shutdown | `disk` |
//! | log directories, and logs that move between them | `dirs` |
//! | a log's folder to look at | `files` |
//!
//! Slow and failing disks have their places marked: [`DiskSpeed::cost`], [`Disk::recover`].

mod append;
mod batches;
mod cleanable;
mod cleaned_transactions;
mod cleaner;
mod config;
mod dirs;
mod disk;
mod epochs;
mod files;
mod index;
mod log;
mod offset_map;
mod producer_log;
mod producers;
mod recover;
mod retention;
mod segment;
mod transactions;
mod truncate;
mod volumes;

pub use append::{AppendError, AppendInfo, FollowerAppend};
pub use batches::{Batches, StoredBatch};
pub use cleanable::{Cleanable, CompactionConfig};
pub use cleaner::{Amount, Cleaned, Cleaning};
pub use config::{DiskSpeed, IoWork, LogConfig};
pub use dirs::DirMove;
pub use disk::{Checkpoint, Disk, LogId, Recovery};
pub use epochs::{EpochEnd, EpochEntry, LeaderEpochs};
pub use files::FileInfo;
pub use index::{Entry, Index, OffsetEntry, OffsetIndex, TimeEntry, TimeIndex};
pub use log::{Checkpointed, FetchPosition, Log, OffsetPosition, ReadLimit};
pub use producer_log::{Producers, Snapshot};
pub use producers::{
    CompletedTransaction, EndMarker, Origin, ProducerAppend, ProducerEntry, RememberedBatch, SequencedBatch,
    Verification, sequence_after, sequence_before,
};
pub use recover::LogRecovery;
pub use retention::{Departure, SegmentsDeleted};
pub use segment::{Segment, Survives};
pub use transactions::{AbortedTransaction, TransactionIndex};
pub use truncate::Truncation;
pub use volumes::{DirInfo, DiskFault};
