//! The simulated disk and its logs.
//!
//! A broker's [`Disk`] outlives its process and has one [`Log`] per partition replica. A log is a list of segments
//! containing real v2 record batches with CRC-32C checksums. The bytes are exactly what the producer built, except for
//! the base offset and leader epoch, which the leader stamps in. Logs, packets, and simulation snapshots share those
//! bytes.
//!
//! State is divided into three levels, because each survives different failures:
//!
//! - **On disk**: the flushed part of each file, and the checkpoint files, which are written infrequently and fsynced.
//!   This survives a power loss.
//! - **In the page cache**: everything that was written. The process reads from here, and it survives a process crash.
//! - **In the process**: the log end offset, high watermark, log start offset, recovery point, and producer state.
//!   These are lost with the process, and [`Disk::recover`] rebuilds them as Kafka's `LogLoader` does.
//!
//! Like Kafka, we leave flushing to the operating system and rely on replication for durability. A log flushes when a
//! segment rolls and on a clean shutdown. Unless `flush.messages` or `flush.ms` is set, the operating system writes
//! back the rest after 30 s. Nothing in this module blocks: I/O is counted in [`IoWork`], and [`DiskSpeed`] converts it
//! to time.
//!
//! Reads find batches by binary search, without the indexes. The indexes still match Kafka's files entry for entry,
//! because they fill up, roll segments, get lost and rebuilt, and can be inspected.
//!
//! | Topic | Modules |
//! |---|---|
//! | Log offsets and reads | `log` |
//! | Appending, rolling, and flushing | `append` |
//! | Truncation and divergence | `truncate` |
//! | Deleting old segments | `retention` |
//! | Recovery and power loss | `recover` |
//! | Segments, batches, and indexes | `segment`, `batches`, `index` |
//! | Leader epochs | `epochs` |
//! | Idempotent producers and their snapshots | `producers`, `producer_state_manager` |
//! | The last stable offset and aborted transactions | `transactions` |
//! | Compaction | `cleanable`, `cleaner`, `cleaned_transactions`, `offset_map` |
//! | Checkpoint files and clean shutdown | `disk` |
//! | Log directories and moves between them | `dirs` |
//! | Full and failed volumes | `volumes` |
//! | Directory listings | `files` |
//!
//! The hooks for slow and failing disks are [`DiskSpeed::cost`] and [`Disk::recover`].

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
mod memory;
mod offset_map;
mod producer_state_manager;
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
pub use cleaner::{CleanerParams, CleanerResult, LogSectionSize};
pub use config::{DiskSpeed, IoWork, LogConfig};
pub use dirs::DirMove;
pub use disk::{Checkpoint, Disk, LogId, Recovery};
pub use epochs::{EpochEnd, EpochEntry, LeaderEpochs};
pub use files::FileInfo;
pub use index::{Entry, Index, OffsetEntry, OffsetIndex, TimeEntry, TimeIndex};
pub use log::{Checkpointed, FetchPosition, Log, OffsetPosition, ReadLimit};
pub use memory::disk_memory;
pub use producer_state_manager::{Producers, Snapshot};
pub use producers::{
    CompletedTransaction, EndMarker, Origin, ProducerAppend, ProducerEntry, RememberedBatch, SequencedBatch,
    Verification, sequence_after, sequence_before,
};
pub use recover::LogRecovery;
pub use retention::{SegmentExpiry, SegmentsDeleted};
pub use segment::{Segment, SurvivingBytes};
pub use transactions::{AbortedTransaction, TransactionIndex};
pub use truncate::Truncation;
pub use volumes::{DirInfo, DiskFault};
