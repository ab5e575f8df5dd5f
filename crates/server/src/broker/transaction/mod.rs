//! The coordinator of transactions, for one partition of `__transaction_state` (`TransactionCoordinator`,
//! `TransactionStateManager`, `TransactionMetadata`).
//!
//! A transactional id belongs to one partition by its hash, as a group does, and the partition's leader coordinates it.
//! Each step of a transaction is a record there, so that whoever leads next goes on where the last one stopped.
//!
//! # A transaction
//!
//! | state | what happens | leaves it |
//! |---|---|---|
//! | Empty | a producer has been initialised: it has an id and an epoch, and all with an older epoch are fenced | by its first write |
//! | Ongoing | each partition that is written to is added before its first record | by EndTxn, a new producer, or the timeout |
//! | PrepareCommit, PrepareAbort | decided: from here on nothing else can come of it. The producer has its answer, and the leaders of the partitions write markers | when all markers are written |
//! | CompleteCommit, CompleteAbort | as Empty | by the next write |
//!
//! - **A record counts when it is committed.** Until then the id stands as before, and whoever asks for another change hears
//!   CONCURRENT_TRANSACTIONS.
//! - **Fencing.** Who initialises an id aborts the transaction that is open under it, and hears CONCURRENT_TRANSACTIONS until
//!   that is done. The old producer's epoch is then too old for every leader and for the coordinator.
//! - **Two versions** (KIP-890). With version 2 every end of a transaction gives the producer a new epoch, so that a record
//!   that comes late cannot slip into the next one; and the leaders of partitions add them, not the producer. Older clients
//!   add partitions themselves, and keep their epoch.
//! - **Producer ids** come from the broker: it hands one in with each request that may need one
//!   ([`TransactionShard::needs_producer_id`]).
//!
//! The shard is a value without log, network and time of its own, as the groups' is: see [`group`](super::group). What it asks
//! for beside writes and answers is an [`Event`]: markers to be written, of which it hears by
//! [`markers_written`](TransactionShard::markers_written).

mod config;
mod describe;
mod end;
mod initialise;
mod metadata;
mod partitions;
mod shard;
mod state;

#[cfg(test)]
mod tests;

pub use config::TransactionConfig;
pub use metadata::Transaction;
pub use partitions::Writer;
pub use shard::{Answer, Effect, Event, Markers, TransactionShard, Turn};
pub use state::TransactionState;
