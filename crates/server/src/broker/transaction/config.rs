//! Maps Kafka's config names to the transaction coordinator's settings.

use crate::base::SimDuration;
use crate::broker::config::ConfigLayers;

/// The settings for a broker's transaction coordinator (`TransactionStateManagerConfig`) and its internal topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransactionConfig {
    /// `transaction.max.timeout.ms`: the longest transaction timeout that a producer can request.
    pub max_timeout_ms: i32,
    /// `transaction.abort.timed.out.transaction.cleanup.interval.ms`: how often to check for timed-out transactions.
    pub timeout_check_interval: SimDuration,
    /// `transactional.id.expiration.ms`: how long an unused transactional ID is kept.
    pub id_expiration_ms: i64,
    /// `transaction.remove.expired.transaction.cleanup.interval.ms`: how often to check for expired IDs.
    pub expiration_check_interval: SimDuration,
    /// `transaction.partition.verification.enable`: whether a leader checks with the coordinator before it accepts a
    /// transaction's first record.
    pub verifies_partitions: bool,
    /// `add.partitions.to.txn.retry.backoff.ms`: how long a leader waits to retry while the coordinator is completing
    /// the previous transaction.
    pub add_retry_backoff: SimDuration,
    /// `add.partitions.to.txn.retry.backoff.max.ms`: how long the leader keeps retrying.
    pub add_retry_backoff_max: SimDuration,
    /// `request.timeout.ms`: how long tombstones for expired IDs can take to replicate.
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
    /// Reads the settings from the broker's config layers.
    pub fn new(layers: &ConfigLayers<'_>) -> Self {
        Self {
            max_timeout_ms: layers.number("transaction.max.timeout.ms"),
            timeout_check_interval: layers.millis("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
            id_expiration_ms: layers.number("transactional.id.expiration.ms"),
            expiration_check_interval: layers.millis("transaction.remove.expired.transaction.cleanup.interval.ms"),
            verifies_partitions: layers.boolean("transaction.partition.verification.enable"),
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
