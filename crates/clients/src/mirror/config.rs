//! MirrorMaker's settings, with the names and defaults of `connect-mirror-maker.properties`.

use crate::base::SimDuration;
use crate::client::config::invalid;
use crate::client::{ConfigError, ConfigErrorKind, ConsumerConfig, OffsetReset, ProducerConfig, compile_pattern};
use regex_lite::Regex;

#[derive(Clone, Debug)]
pub struct MirrorConfig {
    /// `clusters`: each alias with its `bootstrap.servers`.
    pub clusters: [(String, String); 2],
    /// The flow from the first cluster to the second, then the reverse flow.
    pub flows: [FlowConfig; 2],
    /// The properties that have no effect in the simulation.
    pub ignored: Vec<String>,
}

/// Matches names against an include pattern and an exclude pattern.
#[derive(Clone, Debug)]
pub(super) struct Filter {
    /// The include pattern as configured.
    text: String,
    include: Regex,
    exclude: Regex,
}

impl Filter {
    pub(super) fn is_match(&self, name: &str) -> bool {
        self.include.is_match(name) && !self.exclude.is_match(name)
    }
}

/// A replication factor: the configured value, if any, and Kafka's default.
#[derive(Clone, Copy, Debug)]
pub(super) struct ReplicationFactor(Option<i16>, i16);

impl ReplicationFactor {
    /// Returns the replication factor for a cluster of this size. The default is capped at the broker count, because
    /// Kafka's sample file sets it to 1.
    pub(super) fn for_brokers(self, brokers: usize) -> i16 {
        self.0.unwrap_or_else(|| self.1.min(i16::try_from(brokers).unwrap_or(i16::MAX)))
    }
}

/// The settings for one direction. An interval is `None` if its job is disabled.
#[derive(Clone, Debug)]
pub struct FlowConfig {
    /// `A->B.enabled`.
    pub is_enabled: bool,
    pub(super) topics: Filter,
    pub(super) groups: Filter,
    /// Whether `replication.policy.class` is `IdentityReplicationPolicy`.
    pub(super) is_identity_policy: bool,
    pub(super) offset_lag_max: i64,
    pub(super) offset_flush_interval: SimDuration,
    pub(super) refresh_topics_interval: Option<SimDuration>,
    pub(super) refresh_groups_interval: Option<SimDuration>,
    pub(super) emit_heartbeats_interval: Option<SimDuration>,
    pub(super) emit_checkpoints_interval: Option<SimDuration>,
    pub(super) sync_group_offsets_interval: Option<SimDuration>,
    pub(super) replication_factor: ReplicationFactor,
    pub(super) heartbeats_replication_factor: ReplicationFactor,
    pub(super) checkpoints_replication_factor: ReplicationFactor,
    pub(super) offset_syncs_replication_factor: ReplicationFactor,
    pub(super) offsets_replication_factor: ReplicationFactor,
    /// Reads from the source.
    pub(super) consumer: ConsumerConfig,
    /// Writes to the target.
    pub(super) producer: ProducerConfig,
}

impl MirrorConfig {
    /// Parses properties. If a name is repeated, the last value wins. Fails on missing or invalid settings.
    pub fn read(properties: &[(String, String)]) -> Result<Self, ConfigError> {
        let mut reader = PropertyReader { properties, used: Vec::new(), flow: String::new() };
        let aliases: Vec<&str> = reader.get_exact("clusters").unwrap_or_default().split(',').map(str::trim).collect();
        let (a, b) = match aliases[..] {
            [a, b] if a != b && !a.is_empty() && !b.is_empty() => (a, b),
            [_, _, _, ..] => {
                return Err(ConfigError("more than two clusters aren't simulated: list two in `clusters`".into()));
            }
            _ => {
                return Err(ConfigError(
                    "invalid `clusters`: expected two different clusters, such as clusters=A,B".into(),
                ));
            }
        };
        let mut cluster = |alias: &str| -> Result<(String, String), ConfigError> {
            let name = format!("{alias}.bootstrap.servers");
            let missing =
                || ConfigError(format!("Missing required configuration \"{name}\" which has no default value."));
            Ok((alias.to_owned(), reader.get_exact(&name).ok_or_else(missing)?.to_owned()))
        };
        let clusters = [cluster(a)?, cluster(b)?];
        let flows = [reader.read_flow(a, b)?, reader.read_flow(b, a)?];
        let ignored = properties.iter().map(|(name, _)| name.clone()).filter(|name| !reader.used.contains(name));
        Ok(Self { clusters, flows, ignored: ignored.collect() })
    }
}

impl FlowConfig {
    /// Returns the settings that affect a failover, for the inspector.
    pub(super) fn details(&self, flow: &str) -> [(String, String); 4] {
        let every = |interval: Option<SimDuration>| interval.map_or("off".into(), |span| format!("every {span}"));
        [
            ("topics", self.topics.text.clone()),
            ("offset.lag.max", self.offset_lag_max.to_string()),
            ("emit.checkpoints", every(self.emit_checkpoints_interval)),
            ("sync.group.offsets", every(self.sync_group_offsets_interval)),
        ]
        .map(|(name, value)| (format!("{flow}.{name}"), value))
    }
}

/// Reads properties and tracks which ones were used.
struct PropertyReader<'a> {
    properties: &'a [(String, String)],
    /// The names that have been looked up.
    used: Vec<String>,
    /// The direction being read, such as `A->B`.
    flow: String,
}

impl<'a> PropertyReader<'a> {
    fn read_flow(&mut self, source: &str, target: &str) -> Result<FlowConfig, ConfigError> {
        self.flow = format!("{source}->{target}");
        let enabled = format!("{}.enabled", self.flow);
        // Worker settings only apply with a cluster prefix.
        let flush = format!("{target}.offset.flush.interval.ms");
        let flush = parse_number(&flush, self.get_exact(&flush), 1)?.unwrap_or(60_000);
        let mut config = FlowConfig {
            is_enabled: parse_bool(&enabled, self.get_exact(&enabled))?.unwrap_or(false),
            topics: self.filter("topics", r".*[\-\.]internal, .*\.replica, __.*")?,
            groups: self.filter("groups", "console-consumer-.*, connect-.*, __.*")?,
            is_identity_policy: self.is_identity_policy()?,
            offset_lag_max: parse_number("offset.lag.max", self.get("offset.lag.max"), 0)?.unwrap_or(100),
            offset_flush_interval: SimDuration::from_millis(flush as u64),
            refresh_topics_interval: self.interval("refresh.topics", true, 600)?,
            refresh_groups_interval: self.interval("refresh.groups", true, 600)?,
            emit_heartbeats_interval: self.interval("emit.heartbeats", true, 1)?,
            emit_checkpoints_interval: self.interval("emit.checkpoints", true, 60)?,
            sync_group_offsets_interval: self.interval("sync.group.offsets", false, 60)?,
            replication_factor: self.replication_factor("", 2)?,
            heartbeats_replication_factor: self.replication_factor("heartbeats.topic.", 3)?,
            checkpoints_replication_factor: self.replication_factor("checkpoints.topic.", 3)?,
            offset_syncs_replication_factor: self.replication_factor("offset-syncs.topic.", 3)?,
            offsets_replication_factor: self.replication_factor("offset.storage.", 3)?,
            consumer: consumer_config(),
            producer: ProducerConfig::for_connect(),
        };
        for (name, value) in self.with_prefix(&format!("{source}.consumer.")) {
            match config.consumer.set(name, value) {
                Err(error) if ConfigErrorKind::of(&error.0) == ConfigErrorKind::InvalidValue => return Err(error),
                Ok(()) if name != "group.id" => self.used.push(format!("{source}.consumer.{name}")),
                _ => {}
            }
        }
        config.consumer.group_id = None;
        config.consumer.validate()?;
        Ok(config)
    }

    fn get_exact(&mut self, name: &str) -> Option<&'a str> {
        self.used.push(name.to_owned());
        self.properties.iter().rfind(|(given, _)| given == name).map(|(_, value)| value.trim())
    }

    /// Returns this direction's value for a setting, falling back to the global value.
    fn get(&mut self, name: &str) -> Option<&'a str> {
        let global = self.get_exact(name);
        self.get_exact(&format!("{}.{name}", self.flow)).or(global)
    }

    /// Returns the properties that start with `prefix`, with the prefix removed. Doesn't mark them as used.
    fn with_prefix(&self, prefix: &str) -> Vec<(&'a str, &'a str)> {
        let found = self.properties.iter().filter(|(name, _)| name.starts_with(prefix));
        found.map(|(name, value)| (&name[prefix.len()..], value.as_str())).collect()
    }

    fn filter(&mut self, name: &str, excluded: &'static str) -> Result<Filter, ConfigError> {
        let pattern = |name: &str, list: &str| {
            let patterns: Vec<&str> = list.split(',').map(str::trim).collect();
            compile_pattern(&patterns.join("|")).map_err(|reason| invalid(name, list, &reason))
        };
        let (text, exclude) = (self.get(name).unwrap_or(".*"), format!("{name}.exclude"));
        let exclude = pattern(&exclude, self.get(&exclude).unwrap_or(excluded))?;
        Ok(Filter { text: text.to_owned(), include: pattern(name, text)?, exclude })
    }

    fn is_identity_policy(&mut self) -> Result<bool, ConfigError> {
        let name = "replication.policy.class";
        let Some(class) = self.get(name) else { return Ok(false) };
        match class.strip_prefix("org.apache.kafka.connect.mirror.") {
            Some("DefaultReplicationPolicy") => Ok(false),
            Some("IdentityReplicationPolicy") => Ok(true),
            None if class.contains('.') => Err(ConfigError(format!(
                "{name}={class} isn't simulated: use Kafka's DefaultReplicationPolicy or IdentityReplicationPolicy"
            ))),
            _ => Err(invalid(name, class, &format!("Class {class} could not be found."))),
        }
    }

    /// Reads `JOB.enabled` and `JOB.interval.seconds`. A negative interval also disables the job.
    fn interval(&mut self, job: &str, is_enabled: bool, seconds: i64) -> Result<Option<SimDuration>, ConfigError> {
        let (enabled, interval) = (format!("{job}.enabled"), format!("{job}.interval.seconds"));
        let is_enabled = parse_bool(&enabled, self.get(&enabled))?.unwrap_or(is_enabled);
        match parse_number(&interval, self.get(&interval), i64::MIN)?.unwrap_or(seconds) {
            0 if is_enabled => Err(invalid(&interval, "0", "Value must be at least 1")),
            seconds => Ok((is_enabled && seconds > 0).then(|| SimDuration::from_secs(seconds as u64))),
        }
    }

    fn replication_factor(&mut self, prefix: &str, default_factor: i16) -> Result<ReplicationFactor, ConfigError> {
        let name = format!("{prefix}replication.factor");
        let given = parse_number(&name, self.get(&name), -1)?;
        Ok(ReplicationFactor(given.map(|count| i16::try_from(count).unwrap_or(i16::MAX)), default_factor))
    }
}

/// Parses an integer. Values are capped at `i32::MAX`, which is effectively infinite and can't overflow the clock.
fn parse_number(name: &str, value: Option<&str>, min: i64) -> Result<Option<i64>, ConfigError> {
    let Some(value) = value else { return Ok(None) };
    match value.parse::<i64>() {
        Ok(number) if number >= min => Ok(Some(number.min(i64::from(i32::MAX)))),
        Ok(_) => Err(invalid(name, value, &format!("Value must be at least {min}"))),
        Err(_) => Err(invalid(name, value, "Not a number of type LONG")),
    }
}

fn parse_bool(name: &str, value: Option<&str>) -> Result<Option<bool>, ConfigError> {
    let read = |value: &str| {
        value
            .to_ascii_lowercase()
            .parse()
            .map_err(|_| invalid(name, value, "Expected value to be either true or false"))
    };
    value.map(read).transpose()
}

/// Returns the config for MirrorMaker's consumers, which have no group and start at the earliest offset.
pub(super) fn consumer_config() -> ConsumerConfig {
    ConsumerConfig {
        auto_offset_reset: OffsetReset::Earliest,
        allow_auto_create_topics: false,
        ..ConsumerConfig::default()
    }
}
