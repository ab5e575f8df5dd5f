//! The scene's view of producers and consumers.

use super::Scene;
use crate::base::{Countdown, SimDuration, SimTime, TopicPartition};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProducerView {
    pub host: u32,
    /// The default topic to write to.
    pub topic: Arc<str>,
    /// `acks`: 0, 1, or -1 for all.
    pub acks: i16,
    /// The number of records passed to `send` and not yet acknowledged.
    pub pending: u64,
    /// The number of records acknowledged.
    pub acked: u64,
    /// The number of records that failed.
    pub failed: u64,
    /// The partition whose batch has waited longest for an acknowledgment, and that batch's deadline.
    pub oldest: Option<(TopicPartition, Countdown)>,
    /// `None` if no transaction is open.
    pub transaction: Option<TransactionStage>,
}

impl ProducerView {
    /// Returns whether the producer has nothing to send and hasn't written for longer than it might pause.
    pub(crate) fn is_idle(&self, scene: &Scene, now: SimTime) -> bool {
        let Some(client) = scene.clients.get(&self.host) else { return false };
        let pause = SimDuration::from_secs(if client.sends_on_command { 1 } else { 10 });
        self.pending == 0 && client.produced_at.is_some_and(|at| at + pause < now)
    }
}

/// The state of a producer's transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TransactionStage {
    Open,
    /// The producer has requested a commit.
    Commits,
    /// The producer has requested an abort.
    Aborts,
    /// An error occurred, and the application must abort.
    Failed,
    /// Another producer has taken over the transactional ID.
    Fenced,
}

impl TransactionStage {
    /// Returns a short label for the inspector.
    pub fn name(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Commits => "committing",
            Self::Aborts => "aborting",
            Self::Failed => "must abort",
            Self::Fenced => "fenced",
        }
    }

    /// Returns whether the producer can no longer write.
    pub fn is_bad(self) -> bool {
        matches!(self, Self::Failed | Self::Fenced)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsumerView {
    pub host: u32,
    /// The number of records delivered to the application.
    pub delivered: u64,
    /// `isolation.level=read_committed`.
    pub read_committed: bool,
    /// The next offset to read, by partition.
    pub positions: Vec<(TopicPartition, i64)>,
    /// For each entry in `positions`, the offset from which it has read without a gap.
    pub begun: Vec<i64>,
    /// The configured group, or `None` for a standalone consumer.
    pub group: Option<Arc<str>>,
    /// The member ID, if it has one.
    pub member: Option<Arc<str>>,
    /// The group generation that the consumer knows, or -1 if it isn't in one.
    pub generation: i32,
    /// Whether the consumer believes that its group is rebalancing.
    pub rebalances: bool,
    pub is_closing: bool,
    /// The partitions that the consumer believes it's assigned.
    pub assigned: Vec<TopicPartition>,
    /// `heartbeat.interval.ms`.
    pub heartbeat: SimDuration,
    /// The poll deadline, if the application has more work than it can finish before then.
    pub overworked: Option<Countdown>,
}

impl ProducerView {
    /// Returns `acks` as it appears in a Kafka config.
    pub fn acks_label(&self) -> &'static str {
        acks_label(self.acks)
    }
}

/// Returns `acks` as it appears in a Kafka config: `all`, `1`, or `0`.
pub fn acks_label(acks: i16) -> &'static str {
    match acks {
        0 => "0",
        1 => "1",
        _ => "all",
    }
}
