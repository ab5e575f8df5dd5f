//! The configs of a Streams application (`StreamsConfig`) and its clients, with Kafka's names.

use super::Topology;
use crate::base::{SimDuration, nearest};
use crate::client::{ConfigError, ConfigErrorKind, ConsumerConfig, GroupProtocol, OffsetReset, ProducerConfig};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The Streams-specific configs that are simulated.
const STREAMS_CONFIGS: [&str; 11] = [
    "processing.guarantee",
    "commit.interval.ms",
    "statestore.cache.max.bytes",
    "num.standby.replicas",
    "acceptable.recovery.lag",
    "max.warmup.replicas",
    "probing.rebalance.interval.ms",
    "replication.factor",
    "repartition.purge.interval.ms",
    "state.cleanup.delay.ms",
    "num.stream.threads",
];

/// Client configs that Streams controls.
const CONTROLLED_CLIENT_CONFIGS: [&str; 7] = [
    "application.id",
    "client.id",
    "group.id",
    "enable.auto.commit",
    "allow.auto.create.topics",
    "partition.assignment.strategy",
    "transactional.id",
];

/// The config shared by all instances of an application.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StreamsConfig {
    /// `application.id`, which is also the group ID.
    pub application: Arc<str>,
    pub topology: Topology,
    /// The explicitly set properties, in order.
    pub properties: Vec<(String, String)>,
    /// Whether `processing.guarantee` is `exactly_once_v2`.
    pub exactly_once: bool,
    /// `commit.interval.ms`.
    pub commit_interval: SimDuration,
    pub(super) cache_max_bytes: usize,
    pub(super) num_standby_replicas: usize,
    pub(super) acceptable_recovery_lag: i64,
    pub(super) max_warmup_replicas: usize,
    pub(super) probing_rebalance_interval: SimDuration,
    /// `None` uses the broker's default.
    pub(super) replication_factor: Option<i16>,
    pub(super) purge_interval: SimDuration,
    pub(super) cleanup_delay: SimDuration,
    /// Extra configs for internal topics, from the `topic.` properties.
    pub(super) topic: Vec<(String, String)>,
    pub(super) consumer: ConsumerConfig,
    pub(super) producer: ProducerConfig,
}

impl StreamsConfig {
    /// Applies `properties` to Kafka's defaults. If a name is repeated, the last value wins. Fails if Kafka would
    /// reject a value or if it isn't simulated.
    pub fn new(application: &str, topology: Topology, properties: Vec<(String, String)>) -> Result<Self, ConfigError> {
        let guarantee = properties.iter().rfind(|(name, _)| name == "processing.guarantee");
        let exactly_once = guarantee.is_some_and(|(_, value)| value == "exactly_once_v2");
        let mut config = Self {
            application: application.into(),
            topology,
            properties: Vec::new(),
            exactly_once,
            commit_interval: SimDuration::from_millis(if exactly_once { 100 } else { 30_000 }),
            cache_max_bytes: 10 << 20,
            num_standby_replicas: 0,
            acceptable_recovery_lag: 10_000,
            max_warmup_replicas: 2,
            probing_rebalance_interval: SimDuration::from_secs(600),
            replication_factor: None,
            purge_interval: SimDuration::from_secs(30),
            cleanup_delay: SimDuration::from_secs(600),
            topic: Vec::new(),
            consumer: consumer_config(application)?,
            producer: producer_config(exactly_once)?,
        };
        for (name, value) in &properties {
            config.set(name, value)?;
        }
        config.properties = properties;
        config.consumer.read_committed |= exactly_once;
        config.validate().map(|()| config)
    }

    /// Returns a copy with additional properties. Fails like [`StreamsConfig::new`].
    pub fn with(&self, properties: &[(String, String)]) -> Result<Self, ConfigError> {
        Self::new(&self.application, self.topology.clone(), [&self.properties[..], properties].concat())
    }

    fn set(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        let invalid = |reason: &str| crate::client::config::invalid(name, value, reason);
        let number = |min: i64, max: i64| match value.parse::<i64>() {
            Err(_) => Err(invalid("Not a number of type LONG")),
            Ok(number) if number < min => Err(invalid(&format!("Value must be at least {min}"))),
            Ok(number) => Ok(number.min(max)),
        };
        // The cap is over a century, which is effectively never, but can't overflow when it's added to a time.
        let millis = |min: i64| number(min, 1 << 42).map(|ms| SimDuration::from_millis(ms as u64));
        let count = |min: i64| number(min, i32::MAX.into()).map(|count| count as usize);
        match name {
            "processing.guarantee" if ["at_least_once", "exactly_once_v2"].contains(&value) => {}
            "processing.guarantee" => return Err(invalid("String must be one of: at_least_once, exactly_once_v2")),
            "commit.interval.ms" => self.commit_interval = millis(0)?,
            "statestore.cache.max.bytes" | "cache.max.bytes.buffering" => self.cache_max_bytes = count(0)?,
            "num.standby.replicas" => self.num_standby_replicas = count(0)?,
            "acceptable.recovery.lag" => self.acceptable_recovery_lag = number(0, i64::MAX)?,
            "max.warmup.replicas" => self.max_warmup_replicas = count(1)?,
            "probing.rebalance.interval.ms" => self.probing_rebalance_interval = millis(60_000)?,
            "replication.factor" => {
                self.replication_factor = Some(number(-1, i16::MAX.into())? as i16).filter(|factor| *factor >= 0);
            }
            "repartition.purge.interval.ms" => self.purge_interval = millis(0)?,
            "state.cleanup.delay.ms" => self.cleanup_delay = millis(0)?,
            "group.protocol" if value.eq_ignore_ascii_case("streams") => {
                return Err(ConfigError(format!(
                    "{name}={value} isn't simulated: the simulator has no Streams groups"
                )));
            }
            "num.stream.threads" if value == "1" => {}
            "num.stream.threads" => {
                return Err(ConfigError(format!("{name}={value} isn't simulated: each instance has one thread")));
            }
            _ => return self.set_client_config(name, value),
        }
        Ok(())
    }

    /// Sets a client config. A prefixed property applies to that client, and an unprefixed one to every client that has
    /// it.
    fn set_client_config(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        let consumer_name = name.strip_prefix("consumer.").or(name.strip_prefix("main.consumer."));
        let producer_name = name.strip_prefix("producer.");
        if CONTROLLED_CLIENT_CONFIGS.contains(&consumer_name.or(producer_name).unwrap_or(name)) {
            return Err(ConfigError(format!("cannot set {name}: Kafka Streams sets it automatically")));
        }
        match (consumer_name, producer_name, name.strip_prefix("topic.")) {
            (Some(name), ..) => self.consumer.set(name, value),
            (_, Some(name), _) => self.producer.set(name, value),
            (.., Some(name)) => {
                self.topic.push((name.into(), value.into()));
                Ok(())
            }
            _ => match (self.consumer.set(name, value), self.producer.set(name, value)) {
                (Err(consumer_error), Err(producer_error)) => {
                    let client_error = [consumer_error, producer_error]
                        .into_iter()
                        .find(|error| !ConfigErrorKind::of(&error.0).is_unknown());
                    Err(client_error.unwrap_or_else(|| unknown_config_error(name)))
                }
                _ => Ok(()),
            },
        }
    }

    fn validate(&self) -> Result<(), ConfigError> {
        if self.consumer.group_protocol != GroupProtocol::Classic {
            return Err(ConfigError(
                "invalid group.protocol: only classic is simulated for Streams applications".into(),
            ));
        }
        let (timeout, interval) = (self.producer.transaction_timeout_ms, self.commit_interval.as_millis());
        if self.exactly_once && i64::from(timeout) < interval as i64 {
            return Err(ConfigError(format!(
                "transaction.timeout.ms={timeout} is less than commit.interval.ms={interval}: every transaction would \
                 time out before its commit"
            )));
        }
        self.consumer.validate()?;
        let transactional_id = self.exactly_once.then(|| self.application.to_string());
        ProducerConfig { transactional_id, ..self.producer.clone() }.validate()
    }
}

fn unknown_config_error(name: &str) -> ConfigError {
    let hint = match nearest(name, &STREAMS_CONFIGS) {
        Some(suggestion) => format!("did you mean {suggestion}?"),
        None => format!("expected one of {}, or a consumer or producer config", STREAMS_CONFIGS.join(", ")),
    };
    ConfigError(format!("unknown or unsupported Streams config {name}: {hint}"))
}

/// Returns the consumer config with Streams' overrides.
fn consumer_config(application: &str) -> Result<ConsumerConfig, ConfigError> {
    let mut config = ConsumerConfig {
        group_id: Some(application.into()),
        enable_auto_commit: Some(false),
        auto_offset_reset: OffsetReset::Earliest,
        allow_auto_create_topics: false,
        max_poll_records: 1_000,
        ..ConsumerConfig::default()
    };
    // The Streams assignor has a different name, but rebalances cooperatively like this one.
    config.set("partition.assignment.strategy", "org.apache.kafka.clients.consumer.CooperativeStickyAssignor")?;
    config.application.by_hand = true;
    Ok(config)
}

/// Returns the producer config with Streams' overrides.
fn producer_config(exactly_once: bool) -> Result<ProducerConfig, ConfigError> {
    let mut config = ProducerConfig::default();
    config.set("linger.ms", "100")?;
    if exactly_once {
        config.set("delivery.timeout.ms", "2147483647")?;
        config.set("transaction.timeout.ms", "10000")?;
    }
    Ok(config)
}
