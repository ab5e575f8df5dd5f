//! What each actor knows, and when its values last changed.
//!
//! The stage animates from these timestamps, so they must be the same whether a moment was reached by playing or by seeking.

use crate::base::{SimDuration, SimTime, TopicPartition};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// How many of the last sent or processed records the scene has.
pub const RECORD_HISTORY_LEN: usize = 24;

/// A value that was replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    pub at: SimTime,
    /// The previous value.
    pub from: i64,
}

/// What a client knows, and what it did recently. It outlives the client's process.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientKnowledge {
    /// The cached leader of each partition of each topic, or -1. Empty while the client is down.
    pub leaders: Vec<(Arc<str>, Arc<[i32]>)>,
    /// A producer's last three records, oldest first. Unacknowledged records take precedence. Empty while the producer is down.
    pub outbox: Vec<OutgoingRecord>,
    /// A consumer's group, even after the consumer has exited.
    pub group: Option<Arc<str>>,
    /// Whether a consumer uses `assign()`, so that it never joins its group.
    pub uses_assign: bool,
    /// The last three records that `poll` returned, oldest first.
    pub polled: Vec<ConsumedRecord>,
    /// The last records that the application processed, oldest first.
    pub processed: Vec<ConsumedRecord>,
    /// How many polled records the application has yet to process.
    pub backlog: u64,
    /// How many of those are queued for a worker thread.
    pub queued: u64,
    /// Whether the application has paused all of its partitions.
    pub has_paused_all: bool,
    /// When a consumer last received partitions, and which ones were new.
    pub added: Option<(SimTime, Vec<TopicPartition>)>,
    /// The partitions that a consumer revoked or lost since it last received an assignment, until another member takes them.
    pub revoked: Vec<TopicPartition>,
    /// An advertised address that the client can't connect to.
    pub unreachable: Option<String>,
    /// Whether its process exited because of an error.
    pub has_died: bool,
    /// A short name for that error, if it's a well-known one.
    pub error: Option<String>,
    /// When a send last failed.
    pub failed_at: Option<SimTime>,
    /// The key of the record that failed then, as a label.
    pub failed_key: Option<Arc<str>>,
    /// Whether enough records have been acknowledged since then to fill the outbox.
    pub is_failure_old: bool,
    /// The partitions that an application's process has written to (`true`) or read from.
    pub used: Vec<(TopicPartition, bool)>,
    /// When it last sent a Produce request.
    pub produced_at: Option<SimTime>,
    /// Whether it's a simulated producer that only sends when a command tells it to.
    pub sends_on_command: bool,
    /// The first broker addresses that were advertised to it.
    pub addresses: Vec<String>,
    /// How long the application takes to process a record.
    pub work: SimDuration,
    /// Whether the application is set up to fail on some records.
    pub can_fail: bool,
    /// Whether other work is keeping its consumer from polling.
    pub is_busy: bool,
    pub transactional_id: Option<String>,
    /// Only released methods fill this in, for the host `u32::MAX`.
    pub details: Option<Box<super::StageDetails>>,
}

/// A record that was passed to a producer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutgoingRecord {
    /// Its key, as a label.
    pub key: Option<Arc<str>>,
    /// When the acknowledgment arrived.
    pub acked: Option<SimTime>,
}

/// A record that a consumer polled or processed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsumedRecord {
    pub partition: TopicPartition,
    pub offset: i64,
    /// When it was polled or processed.
    pub at: SimTime,
    /// How many times the consumer had been restarted by then.
    pub restarts: u32,
    /// The group that processed it. A restart can move a consumer to another group.
    pub group: Option<Arc<str>>,
    /// Its key, for the latest polled ones. A log's tail moves on while a consumer is stuck.
    pub key: Option<Arc<str>>,
}

/// What a replica knows that isn't in its log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaKnowledge {
    /// The broker that it fetches from. `None` while its own broker is down.
    pub follows: Option<i32>,
    /// When it last switched between leading and following. `None` if it never has.
    pub switched: Option<SimTime>,
    /// On a leader, the log end offset of each in-sync follower, as of that follower's last fetch, or -1 before its first.
    pub followers: Vec<(i32, i64)>,
    /// The last append, with the previous log end offset.
    pub appended: Option<Change>,
    /// The last move of the high watermark that the trace reported.
    pub watermark: Option<Change>,
    /// The base offsets of the last eight segments, and when retention will delete each one. Only leaders have these.
    pub segments: Vec<(i64, Option<SimTime>)>,
    /// On a leader, whether its log's effective `cleanup.policy` includes `compact`.
    pub is_compacted: bool,
    /// Whether it won't fetch until the user heals it. `false` while its broker is down.
    pub is_stalled: bool,
    /// Whether its broker is down because the power failed.
    pub has_lost_power: bool,
}

/// A request that a broker has not responded to yet: the broker's host, the sender's host, and the kind of request.
pub type HeldRequestKey = (u32, u32, HeldRequestKind);

/// The kinds of requests that a broker holds until it can respond.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum HeldRequestKind {
    /// A fetch that is waiting for records.
    Fetch,
    /// A produce request that is waiting for the ISR.
    Produce,
}

/// A transactional ID, as its coordinator sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TransactionView {
    /// The coordinator's broker ID.
    pub coordinator: i32,
    /// Kafka's name for the state, such as `Ongoing` or `PrepareCommit`.
    pub state: Arc<str>,
    /// The timeout of an open transaction.
    pub timeout: Option<crate::base::Countdown>,
}
