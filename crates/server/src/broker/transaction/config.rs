//! A transaction coordinator's settings under Kafka's names.

use crate::base::SimDuration;
use crate::broker::config::ConfigLayers;

/// The settings of a broker's transaction coordinator (`TransactionStateManagerConfig`), and those of its topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionConfig {
    /// `transaction.max.timeout.ms`: the longest timeout that a producer may ask for.
    pub max_timeout_ms: i32,
    /// `transaction.abort.timed.out.transaction.cleanup.interval.ms`: how often transactions are looked for that have
    /// taken too long.
    pub timeout_check_interval: SimDuration,
    /// `transactional.id.expiration.ms`: how long an id is kept that nobody uses.
    pub id_expiration_ms: i64,
    /// `transaction.remove.expired.transaction.cleanup.interval.ms`: how often such ids are looked for.
    pub expiration_check_interval: SimDuration,
    /// `transaction.partition.verification.enable`: whether a leader asks before it takes the first record of a
    /// transaction.
    pub verifies_partitions: bool,
    /// `add.partitions.to.txn.retry.backoff.ms`: how long a leader waits before it asks the coordinator again, while that
    /// completes the last transaction.
    pub add_retry_backoff: SimDuration,
    /// `add.partitions.to.txn.retry.backoff.max.ms`: how long it goes on asking.
    pub add_retry_backoff_max: SimDuration,
    /// `request.timeout.ms`: how long the tombstones of ids that nobody uses may wait for the followers.
    pub request_timeout: SimDuration,
    /// `transaction.state.log.num.partitions`.
    pub partitions: i32,
    /// `transaction.state.log.replication.factor`.
    pub replication_factor: i16,
    /// `transaction.state.log.min.isr`.
    pub min_isr: i32,
    /// `transaction.state.log.segment.bytes`.
    pub segment_bytes: i32,
}

impl TransactionConfig {
    /// The settings as these layers have them.
    pub fn new(layers: &ConfigLayers<'_>) -> Self {
        Self {
            max_timeout_ms: layers.number("transaction.max.timeout.ms"),
            timeout_check_interval: layers.millis("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
            id_expiration_ms: layers.number("transactional.id.expiration.ms"),
            expiration_check_interval: layers.millis("transaction.remove.expired.transaction.cleanup.interval.ms"),
            verifies_partitions: layers.truth("transaction.partition.verification.enable"),
            add_retry_backoff: layers.millis("add.partitions.to.txn.retry.backoff.ms"),
            add_retry_backoff_max: layers.millis("add.partitions.to.txn.retry.backoff.max.ms"),
            request_timeout: layers.millis("request.timeout.ms"),
            partitions: layers.number("transaction.state.log.num.partitions"),
            replication_factor: layers.number("transaction.state.log.replication.factor"),
            min_isr: layers.number("transaction.state.log.min.isr"),
            segment_bytes: layers.number("transaction.state.log.segment.bytes"),
        }
    }
}
