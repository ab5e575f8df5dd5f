//! Resolves the effective broker and topic configs, using Kafka's names.
//!
//! Broker configs take precedence in this order: dynamic per-broker, dynamic cluster-wide, the static config file, and
//! Kafka's default (KIP-226). A topic config falls back to the corresponding broker config.

use super::cleaner::CleanerConfig;
use super::group::GroupConfig;
use super::rate::{RateLimit, Windows};
use super::replication_quota::ThrottledReplicas;
use super::transaction::TransactionConfig;
use crate::base::SimDuration;
use crate::cluster::config_defs::{self, broker_config};
use crate::cluster::{ConfigMap, Controller, ResourceType, check_authorizer_config};
use crate::storage::{CompactionConfig, LogConfig};
use crate::wire::Compression;
use crate::wire::sasl::Jaas;
use std::str::FromStr;
use std::sync::Arc;

/// The effective values of the broker configs that the simulation implements.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerConfig {
    /// `auto.create.topics.enable`: whether a Metadata request can create missing topics.
    pub auto_create_topics: bool,
    /// `num.partitions`: the default for new topics.
    pub num_partitions: i32,
    /// `default.replication.factor`: the default for new topics.
    pub default_replication_factor: i16,
    /// `broker.session.timeout.ms`.
    pub session_timeout: SimDuration,
    /// `broker.heartbeat.interval.ms`.
    pub heartbeat_interval: SimDuration,
    /// `request.timeout.ms`, for requests to the controller.
    pub request_timeout: SimDuration,
    /// `replica.lag.time.max.ms`.
    pub replica_lag_time_max: SimDuration,
    /// `replica.fetch.wait.max.ms`.
    pub replica_fetch_wait_max: SimDuration,
    /// `replica.fetch.min.bytes`.
    pub replica_fetch_min_bytes: i32,
    /// `replica.fetch.max.bytes`, per partition.
    pub replica_fetch_max_bytes: i32,
    /// `replica.fetch.response.max.bytes`.
    pub replica_fetch_response_max_bytes: i32,
    /// `replica.fetch.backoff.ms`.
    pub replica_fetch_backoff: SimDuration,
    /// `replica.socket.timeout.ms`, which has no effect. A follower's fetch times out after `request.timeout.ms`.
    pub replica_socket_timeout: SimDuration,
    /// `replica.high.watermark.checkpoint.interval.ms`.
    pub high_watermark_checkpoint_interval: SimDuration,
    /// `log.flush.offset.checkpoint.interval.ms`.
    pub recovery_point_checkpoint_interval: SimDuration,
    /// `log.flush.start.offset.checkpoint.interval.ms`.
    pub log_start_checkpoint_interval: SimDuration,
    /// `log.initial.task.delay.ms`: the delay between startup and the first log tasks.
    pub initial_task_delay: SimDuration,
    /// `log.retention.check.interval.ms`: how often the broker checks for old segments.
    pub retention_check_interval: SimDuration,
    /// `log.flush.scheduler.interval.ms`. `None` means never.
    pub flush_scheduler_interval: Option<SimDuration>,
    /// `leader.replication.throttled.rate`: the limit on sending throttled replicas.
    pub leader_throttle: RateLimit,
    /// `follower.replication.throttled.rate`: the limit on fetching throttled replicas.
    pub follower_throttle: RateLimit,
    /// `replica.alter.log.dirs.io.max.bytes.per.second`: the limit on moving replicas between log directories.
    pub log_dirs_throttle: RateLimit,
    /// `quota.window.num` and `quota.window.size.seconds`: the period over which client quotas are measured.
    pub quota_windows: Windows,
    /// `fetch.max.bytes`: the maximum size of a fetch response.
    pub fetch_max_bytes: i32,
    /// `socket.request.max.bytes`: the maximum size of a request from an external client.
    pub socket_request_max_bytes: usize,
    /// `connections.max.idle.ms`: how long an external client can go without sending or receiving.
    pub connections_max_idle: SimDuration,
    /// `max.incremental.fetch.session.cache.slots`.
    pub fetch_session_slots: usize,
    /// Whether `replica.selector.class` is `RackAwareReplicaSelector` (KIP-392).
    pub rack_aware_replica_selector: bool,
    /// `initial.broker.registration.timeout.ms`. It has no effect: a simulated broker keeps trying to register.
    pub initial_registration_timeout: SimDuration,
    pub cleaner: CleanerConfig,
    pub group: GroupConfig,
    /// `group.coordinator.append.linger.ms`: how long the group coordinator accumulates records into a batch.
    pub group_append_linger: SimDuration,
    pub offsets_topic: OffsetsTopicConfig,
    pub transactions: TransactionConfig,
}

/// The settings for `__consumer_offsets`. Except for the codec, they only apply when the topic is created.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OffsetsTopicConfig {
    /// `offsets.topic.num.partitions`.
    pub partitions: i32,
    /// `offsets.topic.replication.factor`.
    pub replication_factor: i16,
    /// `offsets.topic.segment.bytes`.
    pub segment_bytes: i32,
    /// `offsets.topic.compression.codec`, for the batches that the coordinator writes.
    pub compression: Compression,
}

/// The sources of broker configs, in order of precedence.
pub struct ConfigLayers<'a> {
    layers: [Option<&'a ConfigMap>; 3],
}

impl<'a> ConfigLayers<'a> {
    /// Uses only the static config file, as at startup.
    pub fn file(file: &'a ConfigMap) -> Self {
        Self { layers: [None, None, Some(file)] }
    }

    /// Layers the dynamic configs over the static config file.
    pub fn with_dynamic(metadata: &'a Controller, file: &'a ConfigMap) -> Self {
        let per_broker = metadata.configs().of(ResourceType::Broker, &metadata.settings.node_id.to_string());
        Self { layers: [per_broker, metadata.configs().of(ResourceType::Broker, ""), Some(file)] }
    }

    /// Returns a config's value, or `None` if it's unset and has no default. Panics if Kafka has no such config.
    fn value(&self, name: &str) -> Option<&str> {
        let key = || {
            broker_config(name)
                .or_else(|| config_defs::zookeeper_config(name))
                .unwrap_or_else(|| panic!("unknown broker config {name}"))
        };
        self.explicit_value(name).or_else(|| key().default)
    }

    /// Returns a config's value if it was set explicitly.
    pub(super) fn explicit_value(&self, name: &str) -> Option<&str> {
        self.layers.iter().find_map(|layer| layer.and_then(|configs| configs.get(name))).map(|value| value.trim())
    }

    /// Reads the two window configs that start with `prefix`.
    pub fn windows(&self, prefix: &str) -> Windows {
        let count = self.number(&format!("{prefix}.window.num"));
        Windows { count, size: self.seconds(&format!("{prefix}.window.size.seconds")) }
    }

    /// Reads a numeric config that has a default.
    pub fn number<T: FromStr>(&self, name: &str) -> T {
        self.maybe_number(name).unwrap_or_else(|| panic!("{name} should have a validated value"))
    }

    fn maybe_number<T: FromStr>(&self, name: &str) -> Option<T> {
        parse_clamped(self.value(name)?)
    }

    /// Returns the paths in `log.dirs`, falling back to `log.dir`.
    pub fn log_dirs(&self) -> Vec<Arc<str>> {
        let paths = self.value("log.dirs").or_else(|| self.value("log.dir")).unwrap_or_default();
        config_defs::list_parts(paths).map(Arc::from).collect()
    }

    /// Returns the index of the log directory with the metadata log, or `None` if `metadata.log.dir` is a separate
    /// directory.
    pub fn metadata_dir(&self) -> Option<usize> {
        let Some(path) = self.value("metadata.log.dir") else { return Some(0) };
        self.log_dirs().iter().position(|dir| **dir == *path)
    }

    /// Reads a duration in milliseconds.
    pub fn millis(&self, name: &str) -> SimDuration {
        SimDuration::from_millis(self.number(name))
    }

    /// Reads a duration in seconds.
    pub fn seconds(&self, name: &str) -> SimDuration {
        SimDuration::from_secs(self.number(name))
    }

    /// Reads a boolean config.
    pub fn boolean(&self, name: &str) -> bool {
        self.value(name).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }
}

impl BrokerConfig {
    /// Reads the configs from `layers`.
    pub fn new(layers: &ConfigLayers<'_>) -> Self {
        let flush: i64 = layers.number("log.flush.scheduler.interval.ms");
        // A negative value disables the timeout (`Selector.NO_IDLE_TIMEOUT_MS`).
        let idle: i64 = layers.number("connections.max.idle.ms");
        let selector = layers.value("replica.selector.class").unwrap_or_default();
        Self {
            auto_create_topics: layers.boolean("auto.create.topics.enable"),
            num_partitions: layers.number("num.partitions"),
            default_replication_factor: layers.number("default.replication.factor"),
            session_timeout: layers.millis("broker.session.timeout.ms"),
            heartbeat_interval: layers.millis("broker.heartbeat.interval.ms"),
            request_timeout: layers.millis("request.timeout.ms"),
            replica_lag_time_max: layers.millis("replica.lag.time.max.ms"),
            replica_fetch_wait_max: layers.millis("replica.fetch.wait.max.ms"),
            replica_fetch_min_bytes: layers.number("replica.fetch.min.bytes"),
            replica_fetch_max_bytes: layers.number("replica.fetch.max.bytes"),
            replica_fetch_response_max_bytes: layers.number("replica.fetch.response.max.bytes"),
            replica_fetch_backoff: layers.millis("replica.fetch.backoff.ms"),
            replica_socket_timeout: layers.millis("replica.socket.timeout.ms"),
            high_watermark_checkpoint_interval: layers.millis("replica.high.watermark.checkpoint.interval.ms"),
            recovery_point_checkpoint_interval: layers.millis("log.flush.offset.checkpoint.interval.ms"),
            log_start_checkpoint_interval: layers.millis("log.flush.start.offset.checkpoint.interval.ms"),
            initial_task_delay: layers.millis("log.initial.task.delay.ms"),
            retention_check_interval: layers.millis("log.retention.check.interval.ms"),
            flush_scheduler_interval: u64::try_from(flush)
                .ok()
                .filter(|_| flush < i64::MAX)
                .map(SimDuration::from_millis),
            leader_throttle: replication_throttle(layers, "leader.replication.throttled.rate"),
            follower_throttle: replication_throttle(layers, "follower.replication.throttled.rate"),
            log_dirs_throttle: RateLimit {
                bytes_per_second: layers.maybe_number("replica.alter.log.dirs.io.max.bytes.per.second"),
                windows: layers.windows("alter.log.dirs.replication.quota"),
            },
            quota_windows: layers.windows("quota"),
            fetch_max_bytes: layers.number("fetch.max.bytes"),
            socket_request_max_bytes: layers.number("socket.request.max.bytes"),
            connections_max_idle: SimDuration(u64::try_from(idle).map_or(u64::MAX, |ms| ms.saturating_mul(1_000))),
            fetch_session_slots: layers.number("max.incremental.fetch.session.cache.slots"),
            rack_aware_replica_selector: selector.ends_with("RackAwareReplicaSelector"),
            initial_registration_timeout: layers.millis("initial.broker.registration.timeout.ms"),
            cleaner: CleanerConfig::new(layers),
            group: GroupConfig::new(|name| layers.value(name)),
            group_append_linger: layers.millis("group.coordinator.append.linger.ms"),
            offsets_topic: OffsetsTopicConfig {
                partitions: layers.number("offsets.topic.num.partitions"),
                replication_factor: layers.number("offsets.topic.replication.factor"),
                segment_bytes: layers.number("offsets.topic.segment.bytes"),
                compression: codec_for_id(layers.number(OFFSETS_CODEC)).expect("the codec was validated"),
            },
            transactions: TransactionConfig::new(layers),
        }
    }
}

/// Parses a number that passed Kafka's validation, clamping the nonsensical values that Kafka allows.
///
/// A negative time or size becomes zero, and a replication factor that overflows 16 bits becomes `i16::MAX`.
fn parse_clamped<T: FromStr>(text: &str) -> Option<T> {
    let clamped = || if text.parse::<i64>().ok()? < 0 { "0".parse().ok() } else { i16::MAX.to_string().parse().ok() };
    text.parse().ok().or_else(clamped)
}

fn replication_throttle(layers: &ConfigLayers<'_>, name: &str) -> RateLimit {
    RateLimit { bytes_per_second: layers.maybe_number(name), windows: layers.windows("replication.quota") }
}

/// The effective values, on this broker, of the topic configs that the simulation implements.
#[derive(Clone, Debug, PartialEq)]
pub struct TopicConfig {
    /// `min.insync.replicas`.
    pub min_insync_replicas: usize,
    /// `max.message.bytes`: the maximum batch size.
    pub max_message_bytes: usize,
    pub records: RecordRules,
    /// `leader.replication.throttled.replicas`.
    pub throttled_leaders: ThrottledReplicas,
    /// `follower.replication.throttled.replicas`.
    pub throttled_followers: ThrottledReplicas,
    pub log: Arc<LogConfig>,
}

/// How a topic's leader validates and stores records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordRules {
    /// `cleanup.policy` includes `compact`, so every record needs a key.
    pub compacted: bool,
    /// `message.timestamp.type=LogAppendTime`: timestamps come from the leader's clock, not the producer's.
    pub by_append_time: bool,
    /// `message.timestamp.before.max.ms`: how far a timestamp can be behind the leader's clock.
    pub before_max_ms: i64,
    /// `message.timestamp.after.max.ms`: how far a timestamp can be ahead of the leader's clock.
    pub after_max_ms: i64,
    /// `compression.type` and its level. `None` keeps the producer's compression.
    pub compression: Option<(Compression, i32)>,
}

impl TopicConfig {
    /// Reads a topic's configs from the metadata.
    pub fn new(metadata: &Controller, topic: &str) -> Self {
        let empty = ConfigMap::new();
        let overrides = metadata.configs().of(ResourceType::Topic, topic).unwrap_or(&empty);
        let text = |name: &str| {
            let key = config_defs::topic_config(name).expect("the name is a Kafka topic config");
            metadata.effective_topic_config(key, overrides).value
        };
        fn number<T: FromStr>(value: Option<Arc<str>>) -> T {
            let parsed = value.as_ref().and_then(|value| parse_clamped(value.trim()));
            parsed.unwrap_or_else(|| panic!("{value:?} should have been validated"))
        }
        let throttled = |name: &str| {
            let replicas = text(name).unwrap_or_default();
            ThrottledReplicas::read(&replicas, metadata.settings.node_id)
        };
        let flush_ms: i64 = number(text("flush.ms"));
        let policies = text("cleanup.policy").unwrap_or_default();
        let has_policy = |wanted: &str| policies.split(',').any(|policy| policy.trim() == wanted);
        let compacted = has_policy("compact");
        let compaction = || CompactionConfig {
            min_dirty_ratio: number(text("min.cleanable.dirty.ratio")),
            min_lag_ms: number(text("min.compaction.lag.ms")),
            max_lag_ms: number(text("max.compaction.lag.ms")),
            delete_retention_ms: number(text("delete.retention.ms")),
        };
        let log = LogConfig {
            segment_bytes: number(text("internal.segment.bytes").or_else(|| text("segment.bytes"))),
            segment_ms: number(text("segment.ms")),
            segment_jitter_ms: number(text("segment.jitter.ms")),
            deletes: has_policy("delete"),
            retention_ms: number(text("retention.ms")),
            retention_bytes: number(text("retention.bytes")),
            file_delete_delay: SimDuration::from_millis(number(text("file.delete.delay.ms"))),
            index_interval_bytes: number(text("index.interval.bytes")),
            segment_index_bytes: number(text("segment.index.bytes")),
            flush_messages: number(text("flush.messages")),
            flush_after: (flush_ms < i64::MAX).then(|| SimDuration::from_millis(flush_ms.max(0) as u64)),
            compaction: compacted.then(compaction),
            ..LogConfig::default()
        };
        Self {
            min_insync_replicas: number(text("min.insync.replicas")),
            max_message_bytes: number(text("max.message.bytes")),
            records: RecordRules {
                compacted,
                by_append_time: text("message.timestamp.type").as_deref() == Some("LogAppendTime"),
                before_max_ms: number(text("message.timestamp.before.max.ms")),
                after_max_ms: number(text("message.timestamp.after.max.ms")),
                compression: text("compression.type").and_then(|name| {
                    let codec = (0..=4).filter_map(Compression::of_attributes).find(|codec| {
                        *name == *codec.name() || *codec == Compression::None && &*name == "uncompressed"
                    })?;
                    let level = || number(text(&format!("compression.{codec}.level")));
                    Some((codec, if codec.has_level() { level() } else { codec.default_level() }))
                }),
            },
            throttled_leaders: throttled("leader.replication.throttled.replicas"),
            throttled_followers: throttled("follower.replication.throttled.replicas"),
            log: Arc::new(log),
        }
    }
}

/// Validates a config from a broker's static config file.
///
/// # Errors
/// Returns an error if the config is unknown or dynamic-only, or Kafka's message if the value is invalid.
pub fn check_broker_config(name: &str, value: &str) -> Result<(), String> {
    let key = config_defs::file_config(name).ok_or_else(|| format!("unknown broker config {name}"))?;
    if config_defs::dynamic_broker_configs().contains(key) {
        return Err(format!("cannot set {name} in a config file: use kafka-configs.sh while brokers run"));
    }
    key.check(value)?;
    check_authorizer_config(name, value)?;
    if name.ends_with(".sasl.jaas.config") {
        Jaas::parse(value)?;
    }
    match value.trim().parse().ok().filter(|id| name == OFFSETS_CODEC && codec_for_id(*id).is_none()) {
        Some(id) => Err(format!("Unknown compression type id: {id}")),
        None => Ok(()),
    }
}

/// The one config that identifies a codec by its numeric ID.
const OFFSETS_CODEC: &str = "offsets.topic.compression.codec";

/// Returns the codec with this ID (`CompressionType.forId`).
fn codec_for_id(id: i32) -> Option<Compression> {
    i16::try_from(id).ok().filter(|id| (0..=4).contains(id)).and_then(Compression::of_attributes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn static_configs_override_the_defaults() {
        let file = ConfigMap::from([("replica.lag.time.max.ms".into(), " 5000 ".into())]);
        let config = BrokerConfig::new(&ConfigLayers::file(&file));
        assert_eq!(config.replica_lag_time_max, SimDuration::from_secs(5));
        assert_eq!(config.heartbeat_interval, SimDuration::from_secs(2));
        assert_eq!(config.flush_scheduler_interval, None);
        assert_eq!((config.group.initial_rebalance_delay_ms, config.offsets_topic.partitions), (3_000, 50));
    }

    #[test]
    fn rejects_unknown_codecs_and_dynamic_only_configs() {
        assert_eq!(check_broker_config(OFFSETS_CODEC, "4"), Ok(()));
        assert_eq!(check_broker_config(OFFSETS_CODEC, "5"), Err("Unknown compression type id: 5".into()));
        assert_eq!(check_broker_config("num.partitions", "9"), Ok(()));
        assert!(
            check_broker_config("leader.replication.throttled.rate", "9").unwrap_err().contains("while brokers run")
        );
    }
}
