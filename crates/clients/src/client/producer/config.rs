//! Producer configs, with Kafka's names, defaults, limits, and error messages (`ProducerConfig`).

use crate::base::SimDuration;
use crate::client::config::{
    ClientSpecificConfigs, CodecKind, CommonClientConfigs, ConfigError, check_length, check_one_of, invalid,
    parse_boolean, parse_int, parse_int_millis, parse_long, parse_millis,
};
use crate::wire::{CODECS, Compression};
use serde::{Deserialize, Serialize};

/// Brokers only remember a producer's last five batches, so they can't detect duplicates with more requests in flight.
const MAX_IN_FLIGHT_FOR_IDEMPOTENCE: usize = 5;

/// The librdkafka partitioners that are implemented. librdkafka's default is `consistent_random`.
const LIBRDKAFKA_PARTITIONERS: [&str; 4] = ["consistent_random", "consistent", "murmur2_random", "murmur2"];

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProducerConfig {
    /// `acks`: 0, 1, or -1 for all.
    pub acks: i16,
    /// `enable.idempotence`, if it was set explicitly. See [`ProducerConfig::is_idempotent`].
    pub enable_idempotence: Option<bool>,
    /// `linger.ms`: how long a batch waits for more records. The default in Kafka 4 is 5 ms.
    pub linger: SimDuration,
    /// `batch.size` in bytes.
    pub batch_size: usize,
    /// `buffer.memory`: the total bytes available for unacknowledged batches.
    pub buffer_memory: u64,
    /// `max.block.ms`: how long `send` may wait for metadata and memory combined.
    pub max_block: SimDuration,
    /// `max.request.size` in bytes.
    pub max_request_size: usize,
    /// `delivery.timeout.ms`, if it was set explicitly. See [`ProducerConfig::delivery_timeout`].
    pub given_delivery_timeout: Option<SimDuration>,
    pub common: CommonClientConfigs,
    /// `max.in.flight.requests.per.connection`.
    pub max_in_flight: usize,
    /// `retries`.
    pub retries: u32,
    /// `compression.type`.
    pub compression: Compression,
    /// `compression.gzip.level`: 1 to 9, or -1 for gzip's own default.
    pub gzip_level: i32,
    /// `compression.lz4.level`: 1 to 17.
    pub lz4_level: i32,
    /// `compression.zstd.level`: -131072 to 22.
    pub zstd_level: i32,
    /// `partitioner.adaptive.partitioning.enable`: records without a key favor partitions with short queues (KIP-794).
    pub adaptive_partitioning: bool,
    /// `partitioner.availability.timeout.ms`: a broker that accepts nothing for this long stops getting records without
    /// a key. Zero disables this.
    pub availability_timeout: SimDuration,
    /// `partitioner.ignore.keys`: keys don't determine the partition.
    pub ignore_keys: bool,
    /// Whether `partitioner.class` is `org.apache.kafka.clients.producer.RoundRobinPartitioner`. The default is the
    /// built-in partitioner.
    pub round_robin_partitioner: bool,
    /// `partitioner`: the name of a librdkafka partitioner. The Java client doesn't have this config.
    pub librdkafka_partitioner: Option<String>,
    /// `metadata.max.idle.ms`: a topic that goes unused for this long is dropped from the metadata cache (KIP-526).
    pub metadata_max_idle: SimDuration,
    /// `transactional.id`: makes the producer transactional.
    pub transactional_id: Option<String>,
    /// `transaction.timeout.ms`: the coordinator aborts a transaction after this long. The coordinator also validates
    /// the value.
    pub transaction_timeout_ms: i32,
}

impl Default for ProducerConfig {
    fn default() -> Self {
        Self {
            acks: -1,
            enable_idempotence: None,
            linger: SimDuration::from_millis(5),
            batch_size: 16_384,
            buffer_memory: 33_554_432,
            max_block: SimDuration::from_secs(60),
            max_request_size: 1_048_576,
            given_delivery_timeout: None,
            common: CommonClientConfigs::default(),
            max_in_flight: 5,
            retries: i32::MAX as u32,
            compression: Compression::None,
            gzip_level: Compression::Gzip.default_level(),
            lz4_level: Compression::Lz4.default_level(),
            zstd_level: Compression::Zstd.default_level(),
            adaptive_partitioning: true,
            availability_timeout: SimDuration::ZERO,
            ignore_keys: false,
            round_robin_partitioner: false,
            librdkafka_partitioner: None,
            metadata_max_idle: SimDuration::from_secs(300),
            transactional_id: None,
            transaction_timeout_ms: 60_000,
        }
    }
}

impl ProducerConfig {
    /// Returns the config for Connect's and MirrorMaker's producers, which retry forever and never reorder records.
    pub(crate) fn for_connect() -> Self {
        let forever = SimDuration::from_millis(i32::MAX as u64);
        Self {
            enable_idempotence: Some(false),
            max_in_flight: 1,
            max_block: forever,
            given_delivery_timeout: Some(forever),
            ..Self::default()
        }
    }

    /// Sets a config by its Kafka name.
    ///
    /// # Errors
    /// Fails if Kafka would reject the value, or if this producer doesn't support the config.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        let value = value.trim();
        match name {
            "acks" => self.acks = parse_acks(name, value)?,
            "enable.idempotence" => self.enable_idempotence = Some(parse_boolean(name, value)?),
            "linger.ms" => self.linger = parse_millis(name, value)?,
            "batch.size" => self.batch_size = parse_int(name, value, 0, i32::MAX)? as usize,
            "buffer.memory" => self.buffer_memory = parse_long(name, value, 0)? as u64,
            "max.block.ms" => self.max_block = parse_millis(name, value)?,
            "max.request.size" => self.max_request_size = parse_int(name, value, 0, i32::MAX)? as usize,
            "delivery.timeout.ms" => self.given_delivery_timeout = Some(parse_int_millis(name, value)?),
            "max.in.flight.requests.per.connection" => {
                self.max_in_flight = parse_int(name, value, 1, i32::MAX)? as usize
            }
            "retries" => self.retries = parse_int(name, value, 0, i32::MAX)? as u32,
            _ => return self.set_advanced(name, value),
        }
        Ok(())
    }

    /// Sets a compression, partitioning, or recovery config.
    fn set_advanced(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        match name {
            "compression.type" => self.compression = parse_compression(name, value)?,
            "compression.gzip.level" => self.gzip_level = parse_gzip_level(name, value)?,
            "compression.lz4.level" => self.lz4_level = parse_int(name, value, 1, 17)?,
            "compression.zstd.level" => self.zstd_level = parse_int(name, value, -131_072, 22)?,
            "partitioner.adaptive.partitioning.enable" => self.adaptive_partitioning = parse_boolean(name, value)?,
            "partitioner.availability.timeout.ms" => self.availability_timeout = parse_millis(name, value)?,
            "partitioner.ignore.keys" => self.ignore_keys = parse_boolean(name, value)?,
            "partitioner.class" => self.round_robin_partitioner = parse_partitioner_class(name, value)?,
            "partitioner" => {
                check_one_of(name, value, &LIBRDKAFKA_PARTITIONERS)?;
                self.librdkafka_partitioner = Some(value.to_owned());
            }
            "metadata.max.idle.ms" => self.metadata_max_idle = parse_metadata_max_idle(name, value)?,
            "transactional.id" => self.transactional_id = Some(parse_non_empty(name, value)?),
            "transaction.timeout.ms" => self.transaction_timeout_ms = parse_int(name, value, i32::MIN, i32::MAX)?,
            _ => self.common.set(name, value, &PRODUCER_CONFIGS)?,
        }
        Ok(())
    }

    /// Returns whether idempotence is enabled. It's on by default, unless `acks` or `retries` rules it out.
    pub fn is_idempotent(&self) -> bool {
        self.enable_idempotence.unwrap_or(true) && self.acks == -1 && self.retries > 0
    }

    /// Returns `delivery.timeout.ms`: how long after `send` a record can still be retried. If it isn't set, it's raised
    /// to at least `linger.ms` plus `request.timeout.ms`.
    pub fn delivery_timeout(&self) -> SimDuration {
        let min = self.linger + self.common.request_timeout;
        self.given_delivery_timeout.unwrap_or(SimDuration::from_secs(120).max(min))
    }

    /// Returns the compression level for the selected codec.
    pub fn compression_level(&self) -> i32 {
        match self.compression {
            Compression::Gzip => self.gzip_level,
            Compression::Lz4 => self.lz4_level,
            Compression::Zstd => self.zstd_level,
            Compression::None | Compression::Snappy => 0,
        }
    }

    /// Checks the configs against each other, as the `KafkaProducer` constructor does.
    ///
    /// # Errors
    /// Returns Kafka's message for the conflict.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.common.login()?;
        check_length("transactional.id", self.transactional_id.as_deref())?;
        self.common.avro.validate_for_producer()?;
        let reject = |text: String| Err(ConfigError(text));
        let (is_explicit, enabled) = (self.enable_idempotence == Some(true), self.enable_idempotence.unwrap_or(true));
        if is_explicit && self.retries == 0 {
            return reject("Must set retries to non-zero when using the idempotent producer.".into());
        }
        if is_explicit && self.acks != -1 {
            let text = "Must set acks to all in order to use the idempotent producer. Otherwise we cannot guarantee \
                        idempotence.";
            return reject(text.into());
        }
        if enabled && self.max_in_flight > MAX_IN_FLIGHT_FOR_IDEMPOTENCE {
            return reject(format!(
                "To use the idempotent producer, max.in.flight.requests.per.connection must be set to at most 5. \
                 Current value is {}.",
                self.max_in_flight
            ));
        }
        if self.transactional_id.is_some() && !self.is_idempotent() {
            return reject("Cannot set a transactional.id without also enabling idempotence.".into());
        }
        if self.delivery_timeout() < self.linger + self.common.request_timeout {
            let text = "delivery.timeout.ms should be equal to or larger than linger.ms + request.timeout.ms";
            return reject(text.into());
        }
        Ok(())
    }
}

/// The configs that are specific to producers.
const PRODUCER_CONFIGS: ClientSpecificConfigs = ClientSpecificConfigs {
    names: &[
        "acks",
        "batch.size",
        "buffer.memory",
        "compression.gzip.level",
        "compression.lz4.level",
        "compression.type",
        "compression.zstd.level",
        "delivery.timeout.ms",
        "enable.idempotence",
        "key.serializer",
        "linger.ms",
        "max.block.ms",
        "max.in.flight.requests.per.connection",
        "max.request.size",
        "metadata.max.idle.ms",
        "partitioner.adaptive.partitioning.enable",
        "partitioner.availability.timeout.ms",
        "partitioner.class",
        "partitioner.ignore.keys",
        "receive.buffer.bytes",
        "retries",
        "transaction.timeout.ms",
        "transaction.two.phase.commit.enable",
        "transactional.id",
        "value.serializer",
    ],
    unsimulated_defaults: &[("receive.buffer.bytes", "32768")],
    codec: CodecKind::Serializer,
};

/// Parses `partitioner.class`. Kafka ships only one such class.
fn parse_partitioner_class(name: &str, value: &str) -> Result<bool, ConfigError> {
    match value {
        "org.apache.kafka.clients.producer.RoundRobinPartitioner" => Ok(true),
        _ => Err(invalid(name, value, &format!("Class {value} could not be found."))),
    }
}

fn parse_metadata_max_idle(name: &str, value: &str) -> Result<SimDuration, ConfigError> {
    parse_long(name, value, 5_000)?;
    parse_millis(name, value)
}

fn parse_non_empty(name: &str, value: &str) -> Result<String, ConfigError> {
    match value.is_empty() {
        true => Err(invalid(name, value, "String must be non-empty")),
        false => Ok(value.to_owned()),
    }
}

fn parse_acks(name: &str, value: &str) -> Result<i16, ConfigError> {
    check_one_of(name, value, &["all", "-1", "0", "1"])?;
    Ok(match value {
        "0" => 0,
        "1" => 1,
        _ => -1,
    })
}

fn parse_compression(name: &str, value: &str) -> Result<Compression, ConfigError> {
    check_one_of(name, value, &CODECS.map(Compression::name))?;
    Ok(CODECS.into_iter().find(|codec| codec.name() == value).expect("`check_one_of` checked the codec name"))
}

fn parse_gzip_level(name: &str, value: &str) -> Result<i32, ConfigError> {
    match parse_int(name, value, i32::MIN, i32::MAX)? {
        level @ (-1 | 1..=9) => Ok(level),
        _ => Err(invalid(name, value, "Value must be between 1 and 9 or equal to -1")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(pairs: &[(&str, &str)]) -> Result<ProducerConfig, String> {
        let mut config = ProducerConfig::default();
        pairs.iter().try_for_each(|(name, value)| config.set(name, value)).map_err(|e| e.to_string())?;
        config.validate().map(|()| config).map_err(|e| e.to_string())
    }

    #[test]
    fn rejects_invalid_configs_with_kafkas_messages() {
        for (pairs, message) in [
            (&[("acks", "2")][..], "Invalid value 2 for configuration acks: String must be one of: all, -1, 0, 1"),
            (&[("batch.size", "-1")], "Invalid value -1 for configuration batch.size: Value must be at least 0"),
            (&[("batch.size", "x")], "Invalid value x for configuration batch.size: Not a number of type INT"),
            (&[("linger.ms", "x")], "Invalid value x for configuration linger.ms: Not a number of type LONG"),
            (
                &[("enable.idempotence", "yes")],
                "Invalid value yes for configuration enable.idempotence: Expected value to be either true or false",
            ),
            (
                &[("compression.type", "brotli")],
                "Invalid value brotli for configuration compression.type: String must be one of: none, gzip, snappy, \
                 lz4, zstd",
            ),
            (
                &[("compression.gzip.level", "0")],
                "Invalid value 0 for configuration compression.gzip.level: Value must be between 1 and 9 or equal to -1",
            ),
            (
                &[("compression.lz4.level", "18")],
                "Invalid value 18 for configuration compression.lz4.level: Value must be no more than 17",
            ),
            (
                &[("max.in.flight.requests.per.connection", "0")],
                "Invalid value 0 for configuration max.in.flight.requests.per.connection: Value must be at least 1",
            ),
            (
                &[("partitioner.class", "org.apache.kafka.clients.producer.UniformStickyPartitioner")],
                "Invalid value org.apache.kafka.clients.producer.UniformStickyPartitioner for configuration \
                 partitioner.class: Class org.apache.kafka.clients.producer.UniformStickyPartitioner could not be found.",
            ),
            (
                &[("metadata.max.idle.ms", "4999")],
                "Invalid value 4999 for configuration metadata.max.idle.ms: Value must be at least 5000",
            ),
            (&[("bootstrap.servers", "localhost")], "Invalid url in bootstrap.servers: localhost"),
            (
                &[("enable.idempotence", "true"), ("acks", "1")],
                "Must set acks to all in order to use the idempotent producer. Otherwise we cannot guarantee \
                 idempotence.",
            ),
            (
                &[("enable.idempotence", "true"), ("retries", "0")],
                "Must set retries to non-zero when using the idempotent producer.",
            ),
            (
                &[("max.in.flight.requests.per.connection", "6")],
                "To use the idempotent producer, max.in.flight.requests.per.connection must be set to at most 5. \
                 Current value is 6.",
            ),
            (
                &[("transactional.id", "")],
                "Invalid value  for configuration transactional.id: String must be non-empty",
            ),
            (
                &[("transactional.id", "t"), ("acks", "1")],
                "Cannot set a transactional.id without also enabling idempotence.",
            ),
            (
                &[("delivery.timeout.ms", "1000")],
                "delivery.timeout.ms should be equal to or larger than linger.ms + request.timeout.ms",
            ),
        ] {
            assert_eq!(set(pairs), Err(message.into()));
        }
    }

    #[test]
    fn conflicting_configs_disable_idempotence_unless_it_is_explicit() {
        let idempotent = |pairs| set(pairs).expect("a valid config").is_idempotent();
        assert!(idempotent(&[]));
        assert!(!idempotent(&[("acks", "1")]));
        assert!(!idempotent(&[("retries", "0")]));
        assert!(!idempotent(&[("enable.idempotence", "false"), ("max.in.flight.requests.per.connection", "9")]));
        assert!(idempotent(&[("enable.idempotence", "true"), ("acks", "-1")]));
    }

    #[test]
    fn unset_timeouts_are_derived_from_other_configs() {
        let config = set(&[("request.timeout.ms", "200000"), ("reconnect.backoff.ms", "10")]).expect("a valid config");
        assert_eq!(config.delivery_timeout(), SimDuration::from_millis(200_005));
        assert_eq!(config.common.reconnect_backoff_max(), SimDuration::from_millis(10));
        assert_eq!(ProducerConfig::default().delivery_timeout(), SimDuration::from_secs(120));
    }
}
