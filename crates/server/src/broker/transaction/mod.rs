//! Implements the transaction coordinator for one partition of `__transaction_state` (Kafka's `TransactionCoordinator`,
//! `TransactionStateManager`, and `TransactionMetadata`).
//!
//! Like a group ID, a transactional ID hashes to one partition, and that partition's leader is its coordinator. Every
//! step of a transaction is logged there, so the next leader can resume where the last one stopped.
//!
//! # Transaction states
//!
//! | State | What happens | Ends on |
//! |---|---|---|
//! | Empty | The producer has an ID and an epoch. Older epochs are fenced. | the first write |
//! | Ongoing | Each partition is added before its first record. | EndTxn, a new producer, or the timeout |
//! | PrepareCommit, PrepareAbort | EndTxn has returned. Partition leaders write markers. | the last marker |
//! | CompleteCommit, CompleteAbort | Same as Empty. | the next write |
//!
//! - **A change takes effect when its record is committed.** Until then the old state applies, and any other change
//!   fails with CONCURRENT_TRANSACTIONS. Once PrepareCommit or PrepareAbort takes effect, the outcome is final.
//! - **Fencing.** Initializing an ID aborts its open transaction, and the new producer gets CONCURRENT_TRANSACTIONS
//!   until the abort completes. After that, the coordinator and every leader reject the old producer's epoch.
//! - **Two transaction versions** (KIP-890). In version 2, every transaction ends with an epoch bump, so a late record
//!   can't slip into the next one, and partition leaders add partitions on the producer's behalf. Older clients add
//!   partitions themselves and keep their epoch.
//! - **Producer IDs come from the broker**, which passes one in with each request that may need it
//!   ([`TransactionShard::needs_producer_id`]).
//!
//! Like a [`group`](super::group) shard, this shard has no log, network, or clock. Besides writes and responses, it
//! emits [`Event`]s, such as a request to write markers. The broker reports back through
//! [`markers_written`](TransactionShard::markers_written).

mod config;
mod describe;
mod end;
mod init_producer_id;
mod metadata;
mod partitions;
mod shard;
mod state;

#[cfg(test)]
mod tests;

pub use config::TransactionConfig;
pub(super) use metadata::TXN_VERSION_WITH_EPOCH_BUMP;
pub use metadata::Transaction;
pub use partitions::Writer;
pub use shard::{Effect, Event, Markers, TransactionShard, Turn, TxnShardResponse};
pub use state::TransactionState;
