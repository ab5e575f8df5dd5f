//! Producers and consumers.

use crate::base::{Countdown, SimDuration, TopicPartition};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A producer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProducerView {
    /// Its number as a host.
    pub host: u32,
    /// The topic that it writes to unless it is told otherwise.
    pub topic: Arc<str>,
    /// `acks`: 0, 1, or -1 for all.
    pub acks: i16,
    /// Records handed over and not yet acknowledged.
    pub pending: u64,
    /// Records acknowledged.
    pub acked: u64,
    /// Records given up.
    pub failed: u64,
    /// The partition whose batch has waited longest for its acknowledgement, since when, and until when it may.
    pub oldest: Option<(TopicPartition, Countdown)>,
    /// How far its transaction is; none while it has none open.
    pub transaction: Option<TransactionStage>,
}

/// How far a producer's transaction is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TransactionStage {
    /// It writes.
    Open,
    /// It has asked for the commit.
    Commits,
    /// It has asked for the abort.
    Aborts,
    /// Something went wrong: the application can only abort it.
    Failed,
    /// Another producer has taken its transactional id.
    Fenced,
}

impl TransactionStage {
    /// In a word or two, as on the stage.
    pub fn name(self) -> &'static str {
        match self {
            Self::Open => "transaction",
            Self::Commits => "commits",
            Self::Aborts => "aborts",
            Self::Failed => "must abort",
            Self::Fenced => "fenced",
        }
    }

    /// Whether it cannot write any more.
    pub fn is_bad(self) -> bool {
        matches!(self, Self::Failed | Self::Fenced)
    }
}

/// A consumer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsumerView {
    /// Its number as a host.
    pub host: u32,
    /// Records handed to the application.
    pub delivered: u64,
    /// `isolation.level=read_committed`.
    pub read_committed: bool,
    /// The next offset to read, by partition.
    pub positions: Vec<(TopicPartition, i64)>,
    /// For each of them, the offset from which on it has read without a gap.
    pub begun: Vec<i64>,
    /// The group that it is configured to be in; none of one that reads alone.
    pub group: Option<Arc<str>>,
    /// Its member id and generation, while it has them.
    pub member: Option<Arc<str>>,
    /// The generation of its group, as far as it knows; -1 outside of one.
    pub generation: i32,
    /// Whether its group is in the middle of a rebalance, as far as it knows.
    pub rebalances: bool,
    /// Whether it is being closed.
    pub is_closing: bool,
    /// The partitions that it reads, as far as it knows.
    pub assigned: Vec<TopicPartition>,
    /// `heartbeat.interval.ms`.
    pub heartbeat: SimDuration,
    /// While its application has more work than it may take before it polls again: since when, and until when it may.
    pub overworked: Option<Countdown>,
}

impl ProducerView {
    /// `acks` as Kafka writes it.
    pub fn acks_label(&self) -> &'static str {
        acks_label(self.acks)
    }
}

/// `acks` as Kafka writes it: `all`, `1` or `0`.
pub fn acks_label(acks: i16) -> &'static str {
    match acks {
        0 => "0",
        1 => "1",
        _ => "all",
    }
}
