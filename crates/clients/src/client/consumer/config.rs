//! Consumer configs, with Kafka's names, defaults, limits, and error messages (`ConsumerConfig`).

use super::ShareConfig;
use super::application::{ApplicationConfig, Commits};
use crate::base::SimDuration;
use crate::base::names::MAX_NAME_LENGTH;
use crate::client::assignor::{Assignor, RebalanceProtocol};
use crate::client::config::{
    ClientSpecificConfigs, CodecKind, CommonClientConfigs, ConfigError, check_length, check_one_of, invalid,
    parse_boolean, parse_int, parse_int_millis,
};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsumerConfig {
    /// `group.id`. Without one, the consumer isn't in a group and never commits.
    pub group_id: Option<String>,
    /// `group.instance.id`: makes it a static member (KIP-345).
    pub group_instance_id: Option<String>,
    /// `group.protocol`.
    pub group_protocol: GroupProtocol,
    /// `group.remote.assignor`: the preferred server-side assignor. If it's `None`, the coordinator chooses.
    pub group_remote_assignor: Option<String>,
    /// The explicitly set configs that only apply to the classic protocol.
    pub set_for_classic: Vec<String>,
    /// `session.timeout.ms`: the coordinator removes a member after this long without a heartbeat.
    pub session_timeout: SimDuration,
    /// `heartbeat.interval.ms`.
    pub heartbeat_interval: SimDuration,
    /// `max.poll.interval.ms`: a member leaves the group after this long without polling. It's also the rebalance
    /// timeout.
    pub max_poll_interval: SimDuration,
    /// `partition.assignment.strategy`, in order of preference.
    pub assignors: Vec<Strategy>,
    /// `enable.auto.commit`, if it was set explicitly. See [`ConsumerConfig::is_auto_commit_enabled`].
    pub enable_auto_commit: Option<bool>,
    /// `auto.commit.interval.ms`.
    pub auto_commit_interval: SimDuration,
    /// `auto.offset.reset`.
    pub auto_offset_reset: OffsetReset,
    /// Whether `isolation.level` is `read_committed`.
    pub read_committed: bool,
    /// `fetch.min.bytes`.
    pub fetch_min_bytes: i32,
    /// `fetch.max.bytes`.
    pub fetch_max_bytes: i32,
    /// `max.partition.fetch.bytes`.
    pub max_partition_fetch_bytes: i32,
    /// `fetch.max.wait.ms`: how long a broker may wait for enough data to satisfy a fetch.
    pub fetch_max_wait: SimDuration,
    /// `max.poll.records`.
    pub max_poll_records: usize,
    /// `check.crcs`: whether to verify each batch's checksum.
    pub check_crcs: bool,
    /// `exclude.internal.topics`: whether a pattern subscription excludes internal topics.
    pub exclude_internal_topics: bool,
    /// `allow.auto.create.topics`: whether a metadata request for a topic may create it.
    pub allow_auto_create_topics: bool,
    pub common: CommonClientConfigs,
    /// `default.api.timeout.ms`: the timeout for blocking calls.
    pub default_api_timeout: SimDuration,
    /// `client.rack`: lets the consumer fetch from a replica in the same rack (KIP-392). Empty if unset.
    pub client_rack: String,
    /// The simulated application's settings. These aren't Kafka configs.
    pub application: ApplicationConfig,
    pub share: ShareConfig,
}

/// The values of `group.protocol`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum GroupProtocol {
    /// The group leader assigns partitions, and every member rejoins for each rebalance.
    #[default]
    Classic,
    /// The coordinator assigns partitions, and each member reconciles independently (KIP-848).
    Consumer,
}

/// The configs that the consumer protocol rejects, in the order of Kafka's error message.
const CLASSIC_ONLY_CONFIGS: [&str; 3] =
    ["partition.assignment.strategy", "heartbeat.interval.ms", "session.timeout.ms"];

/// An element of `partition.assignment.strategy`, stored as an index into [`Assignor::ALL`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Strategy(u8);

impl Strategy {
    pub fn of(assignor: Assignor) -> Self {
        let index = Assignor::ALL.iter().position(|known| *known == assignor).expect("ALL has every assignor");
        Self(index as u8)
    }

    pub fn assignor(self) -> Assignor {
        Assignor::ALL[usize::from(self.0) % Assignor::ALL.len()]
    }
}

/// `auto.offset.reset`: where a consumer starts if it has no position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OffsetReset {
    /// The log start offset.
    Earliest,
    /// The high watermark.
    Latest,
    /// Throws an exception instead.
    None,
    /// The first record that is no older than this at the time of the lookup (KIP-1106).
    ByDuration(SimDuration),
}

impl Default for ConsumerConfig {
    fn default() -> Self {
        Self {
            group_id: None,
            group_instance_id: None,
            group_protocol: GroupProtocol::Classic,
            group_remote_assignor: None,
            set_for_classic: Vec::new(),
            session_timeout: SimDuration::from_secs(45),
            heartbeat_interval: SimDuration::from_secs(3),
            max_poll_interval: SimDuration::from_secs(300),
            assignors: vec![Strategy::of(Assignor::Range), Strategy::of(Assignor::CooperativeSticky)],
            enable_auto_commit: None,
            auto_commit_interval: SimDuration::from_secs(5),
            auto_offset_reset: OffsetReset::Latest,
            read_committed: false,
            fetch_min_bytes: 1,
            fetch_max_bytes: 52_428_800,
            max_partition_fetch_bytes: 1_048_576,
            fetch_max_wait: SimDuration::from_millis(500),
            max_poll_records: 500,
            check_crcs: true,
            exclude_internal_topics: true,
            allow_auto_create_topics: true,
            common: CommonClientConfigs::default(),
            default_api_timeout: SimDuration::from_secs(60),
            client_rack: String::new(),
            application: ApplicationConfig::default(),
            share: ShareConfig::default(),
        }
    }
}

impl ConsumerConfig {
    /// Sets a config by its Kafka name.
    ///
    /// # Errors
    /// Fails if Kafka would reject the value, or if this consumer doesn't support the config.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        let value = value.trim();
        match name {
            "fetch.min.bytes" => self.fetch_min_bytes = parse_int(name, value, 0, i32::MAX)?,
            "fetch.max.bytes" => self.fetch_max_bytes = parse_int(name, value, 0, i32::MAX)?,
            "max.partition.fetch.bytes" => self.max_partition_fetch_bytes = parse_int(name, value, 0, i32::MAX)?,
            "fetch.max.wait.ms" => self.fetch_max_wait = parse_int_millis(name, value)?,
            "max.poll.records" => self.max_poll_records = parse_int(name, value, 1, i32::MAX)? as usize,
            "isolation.level" => {
                check_one_of(name, value, &["read_committed", "read_uncommitted"])?;
                self.read_committed = value == "read_committed";
            }
            "auto.offset.reset" => self.auto_offset_reset = parse_offset_reset(name, value)?,
            "check.crcs" => self.check_crcs = parse_boolean(name, value)?,
            "exclude.internal.topics" => self.exclude_internal_topics = parse_boolean(name, value)?,
            "allow.auto.create.topics" => self.allow_auto_create_topics = parse_boolean(name, value)?,
            "share.acknowledgement.mode" | "share.acquire.mode" => self.share.set(name, value)?,
            "client.rack" => self.client_rack = value.into(),
            _ => return self.set_group_config(name, value),
        }
        Ok(())
    }

    /// Sets a group membership or commit config.
    fn set_group_config(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        if CLASSIC_ONLY_CONFIGS.contains(&name)
            && !value.is_empty()
            && !self.set_for_classic.iter().any(|set| set == name)
        {
            self.set_for_classic.push(name.into());
        }
        match name {
            "group.id" => self.group_id = Some(value.into()),
            "group.instance.id" => self.group_instance_id = Some(parse_instance_id(name, value)?),
            "group.protocol" => match value.to_ascii_lowercase().as_str() {
                "classic" => self.group_protocol = GroupProtocol::Classic,
                "consumer" => self.group_protocol = GroupProtocol::Consumer,
                _ => return Err(invalid(name, value, "String must be one of (case insensitive): CONSUMER, CLASSIC")),
            },
            "group.remote.assignor" => {
                self.group_remote_assignor = Some(value.to_owned()).filter(|value| !value.is_empty());
            }
            "session.timeout.ms" => self.session_timeout = parse_unbounded_int_millis(name, value)?,
            "heartbeat.interval.ms" => self.heartbeat_interval = parse_unbounded_int_millis(name, value)?,
            "max.poll.interval.ms" => {
                self.max_poll_interval = SimDuration::from_millis(parse_int(name, value, 1, i32::MAX)? as u64);
            }
            "partition.assignment.strategy" => self.assignors = parse_strategies(value)?,
            "enable.auto.commit" => self.enable_auto_commit = Some(parse_boolean(name, value)?),
            "auto.commit.interval.ms" => self.auto_commit_interval = parse_int_millis(name, value)?,
            _ => return self.set_network_config(name, value),
        }
        Ok(())
    }

    /// Sets a timeout or connection config.
    fn set_network_config(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        match name {
            "default.api.timeout.ms" => self.default_api_timeout = parse_int_millis(name, value)?,
            _ => self.common.set(name, value, &CONSUMER_CONFIGS)?,
        }
        Ok(())
    }

    /// Returns whether auto-commit is enabled. In a group, it's enabled by default unless the application commits.
    pub fn is_auto_commit_enabled(&self) -> bool {
        let by_default = self.application.commits == Commits::Never;
        self.group_id.is_some() && !self.share.enabled && self.enable_auto_commit.unwrap_or(by_default)
    }

    /// Returns the assignors in order of preference.
    pub fn assignors(&self) -> Vec<Assignor> {
        self.assignors.iter().map(|strategy| strategy.assignor()).collect()
    }

    /// Returns the best rebalance protocol that all the assignors support, or `None` if there are no assignors.
    pub fn rebalance_protocol(&self) -> Option<RebalanceProtocol> {
        RebalanceProtocol::of(&self.assignors())
    }

    /// Checks the configs against each other, as the `KafkaConsumer` constructor does.
    ///
    /// # Errors
    /// Returns Kafka's message for the conflict.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.common.login()?;
        check_length("group.id", self.group_id.as_deref())?;
        check_length("client.rack", Some(&self.client_rack))?;
        let reject = |text: &str| Err(ConfigError(text.into()));
        match &self.group_id {
            None if self.enable_auto_commit == Some(true) => {
                return reject("enable.auto.commit cannot be set to true when default group id (null) is used.");
            }
            Some(group) if group.trim().is_empty() => {
                return reject("The configured group.id should not be an empty string or whitespace.");
            }
            _ => {}
        }
        self.validate_share()?;
        self.validate_protocol()?;
        let is_classic = self.group_protocol == GroupProtocol::Classic;
        if self.group_id.is_some() && is_classic && self.heartbeat_interval >= self.session_timeout {
            return reject("Heartbeat must be set lower than the session timeout");
        }
        let assignors = self.assignors();
        let duplicate = assignors.iter().enumerate().find(|(index, assignor)| assignors[..*index].contains(assignor));
        if let Some((_, assignor)) = duplicate {
            let (name, class) = (assignor.name(), assignor.class_name());
            let text = format!("The assignor name: '{name}' is used in more than one assignor: {class}, {class}");
            return Err(ConfigError(text));
        }
        self.application.validate(self)
    }

    /// Rejects configs that belong to the other group protocol.
    fn validate_protocol(&self) -> Result<(), ConfigError> {
        let (protocol, rejected) = match self.group_protocol {
            GroupProtocol::Classic => {
                ("CLASSIC", self.group_remote_assignor.iter().map(|_| "group.remote.assignor").collect::<Vec<_>>())
            }
            GroupProtocol::Consumer => {
                let is_set = |name: &&str| self.set_for_classic.iter().any(|set| set == name);
                ("CONSUMER", CLASSIC_ONLY_CONFIGS.into_iter().filter(is_set).collect())
            }
        };
        if rejected.is_empty() {
            return Ok(());
        }
        Err(ConfigError(format!("{} cannot be set when group.protocol={protocol}", rejected.join(", "))))
    }

    /// Resets the previous group protocol's configs, which the new protocol would reject.
    pub(super) fn reset_other_protocol_configs(&mut self) {
        let defaults = Self::default();
        match self.group_protocol {
            GroupProtocol::Classic => self.group_remote_assignor = None,
            GroupProtocol::Consumer => {
                self.set_for_classic.clear();
                self.session_timeout = defaults.session_timeout;
                self.heartbeat_interval = defaults.heartbeat_interval;
                self.assignors = defaults.assignors;
            }
        }
    }
}

const CONSUMER_CONFIGS: ClientSpecificConfigs = ClientSpecificConfigs {
    names: &[
        "allow.auto.create.topics",
        "auto.commit.interval.ms",
        "auto.offset.reset",
        "check.crcs",
        "client.rack",
        "default.api.timeout.ms",
        "enable.auto.commit",
        "exclude.internal.topics",
        "fetch.max.bytes",
        "fetch.max.wait.ms",
        "fetch.min.bytes",
        "group.id",
        "group.instance.id",
        "group.protocol",
        "group.remote.assignor",
        "heartbeat.interval.ms",
        "internal.leave.group.on.close",
        "isolation.level",
        "key.deserializer",
        "max.partition.fetch.bytes",
        "max.poll.interval.ms",
        "max.poll.records",
        "partition.assignment.strategy",
        "receive.buffer.bytes",
        "session.timeout.ms",
        "share.acknowledgement.mode",
        "share.acquire.mode",
        "value.deserializer",
    ],
    unsimulated_defaults: &[("receive.buffer.bytes", "65536"), ("internal.leave.group.on.close", "true")],
    codec: CodecKind::Deserializer,
};

/// Parses an INT config with no range limits as milliseconds. A negative value becomes zero.
fn parse_unbounded_int_millis(name: &str, value: &str) -> Result<SimDuration, ConfigError> {
    let number = parse_int(name, value, i32::MIN, i32::MAX)?;
    Ok(SimDuration::from_millis(u64::try_from(number).unwrap_or(0)))
}

/// Parses the class names in `partition.assignment.strategy`. Kafka accepts an empty list.
fn parse_strategies(value: &str) -> Result<Vec<Strategy>, ConfigError> {
    let strategy = |class: &str| {
        let found = Assignor::from_class_name(class).map(Strategy::of);
        found.ok_or_else(|| ConfigError(format!("{class} ClassNotFoundException exception occurred")))
    };
    value.split(',').map(str::trim).filter(|class| !class.is_empty()).map(strategy).collect()
}

/// Validates `group.instance.id`, which follows the rules for topic names (`JoinGroupRequest.validateGroupInstanceId`).
fn parse_instance_id(name: &str, value: &str) -> Result<String, ConfigError> {
    let reason = match value {
        "" => return Err(invalid(name, value, "String must be non-empty")),
        "." | ".." => format!("'{value}' is not allowed"),
        _ if value.len() > MAX_NAME_LENGTH => {
            format!("the length of '{value}' is longer than the max allowed length {MAX_NAME_LENGTH}")
        }
        _ if !value.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-')) => {
            format!("'{value}' contains one or more characters other than ASCII alphanumerics, '.', '_' and '-'")
        }
        _ => return Ok(value.into()),
    };
    Err(ConfigError(format!("Group instance id is invalid: {reason}")))
}

fn parse_offset_reset(name: &str, value: &str) -> Result<OffsetReset, ConfigError> {
    let duration = value.strip_prefix("by_duration:").and_then(parse_iso_duration);
    match (value, duration) {
        ("earliest", _) => Ok(OffsetReset::Earliest),
        ("latest", _) => Ok(OffsetReset::Latest),
        ("none", _) => Ok(OffsetReset::None),
        (_, Some(duration)) => Ok(OffsetReset::ByDuration(duration)),
        _ => {
            let reason = format!(
                "Invalid value `{value}` for configuration {name}. The value must be either 'earliest', 'latest', \
                 'none' or of the format 'by_duration:<PnDTnHnMn.nS.>'."
            );
            Err(invalid(name, value, &reason))
        }
    }
}

/// Parses a nonnegative duration such as `P1DT2H3M4.5S`, as `java.time.Duration.parse` does.
fn parse_iso_duration(text: &str) -> Option<SimDuration> {
    let text = text.to_ascii_uppercase();
    let (days, times) = match text.strip_prefix('P')?.split_once('T') {
        Some((_, "")) => return None,
        Some((days, times)) => (days.to_owned(), times.to_owned()),
        None => (text[1..].to_owned(), String::new()),
    };
    let (mut total, mut units, mut number) = (0_u64, "DHMS".chars(), String::new());
    for c in days.chars().chain(times.chars()) {
        if c.is_ascii_digit() || c == '.' && !number.contains('.') {
            number.push(c);
            continue;
        }
        // Units must appear in this order, at most once each. Only days can come before the T.
        units.find(|unit| *unit == c)?;
        let (whole, fraction) = number.split_once('.').unwrap_or((&number, ""));
        let unit_us = match c {
            'D' => 86_400_000_000_u64,
            'H' => 3_600_000_000,
            'M' => 60_000_000,
            _ => 1_000_000,
        };
        if whole.is_empty() || !fraction.is_empty() && c != 'S' || fraction.len() > 9 {
            return None;
        }
        let micros: u64 = format!("{fraction:0<6}")[..6].parse().ok()?;
        total = total.checked_add(whole.parse::<u64>().ok()?.checked_mul(unit_us)?)?.checked_add(micros)?;
        number.clear();
    }
    let is_well_formed = number.is_empty() && days.chars().all(|c| !"HMS".contains(c)) && !times.contains('D');
    (is_well_formed && !(days.is_empty() && times.is_empty())).then_some(SimDuration(total))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(pairs: &[(&str, &str)]) -> Result<ConsumerConfig, String> {
        let mut config = ConsumerConfig { group_id: Some("g".into()), ..ConsumerConfig::default() };
        pairs.iter().try_for_each(|(name, value)| config.set(name, value)).map_err(|e| e.to_string())?;
        config.validate().map(|()| config).map_err(|e| e.to_string())
    }

    const RANGE: &str = "org.apache.kafka.clients.consumer.RangeAssignor";
    const COOPERATIVE: &str = "org.apache.kafka.clients.consumer.CooperativeStickyAssignor";

    /// The expected messages come from constructing a Kafka 4.1.1 consumer with these configs.
    #[test]
    fn rejects_invalid_configs_with_kafkas_messages() {
        let reset = |value: &str| {
            format!(
                "Invalid value {value} for configuration auto.offset.reset: Invalid value `{value}` for configuration \
                 auto.offset.reset. The value must be either 'earliest', 'latest', 'none' or of the format \
                 'by_duration:<PnDTnHnMn.nS.>'."
            )
        };
        let heartbeat = "Heartbeat must be set lower than the session timeout".to_owned();
        for (pair, message) in [
            (("session.timeout.ms", "3000"), heartbeat.clone()),
            (("session.timeout.ms", "-1"), heartbeat.clone()),
            (("heartbeat.interval.ms", "45000"), heartbeat),
            (
                ("partition.assignment.strategy", "org.apache.kafka.clients.consumer.NopeAssignor"),
                "org.apache.kafka.clients.consumer.NopeAssignor ClassNotFoundException exception occurred".into(),
            ),
            (
                ("partition.assignment.strategy", &format!("{RANGE},{RANGE}")),
                format!("The assignor name: 'range' is used in more than one assignor: {RANGE}, {RANGE}"),
            ),
            (
                ("group.instance.id", ""),
                "Invalid value  for configuration group.instance.id: String must be non-empty".into(),
            ),
            (
                ("group.instance.id", "a/b"),
                "Group instance id is invalid: 'a/b' contains one or more characters other than ASCII alphanumerics, \
                 '.', '_' and '-'"
                    .into(),
            ),
            (("group.instance.id", "."), "Group instance id is invalid: '.' is not allowed".into()),
            (("group.id", ""), "The configured group.id should not be an empty string or whitespace.".into()),
            (("auto.offset.reset", "EARLIEST"), reset("EARLIEST")),
            (("auto.offset.reset", "by_duration:-PT1H"), reset("by_duration:-PT1H")),
            (("auto.offset.reset", "by_duration:"), reset("by_duration:")),
            (
                ("isolation.level", "x"),
                "Invalid value x for configuration isolation.level: String must be one of: read_committed, \
                 read_uncommitted"
                    .into(),
            ),
            (
                ("group.protocol", "nope"),
                "Invalid value nope for configuration group.protocol: String must be one of (case insensitive): \
                 CONSUMER, CLASSIC"
                    .into(),
            ),
            (
                ("group.remote.assignor", "uniform"),
                "group.remote.assignor cannot be set when group.protocol=CLASSIC".into(),
            ),
            (
                ("max.poll.interval.ms", "0"),
                "Invalid value 0 for configuration max.poll.interval.ms: Value must be at least 1".into(),
            ),
            (
                ("auto.commit.interval.ms", "-1"),
                "Invalid value -1 for configuration auto.commit.interval.ms: Value must be at least 0".into(),
            ),
            (
                ("request.timeout.ms", "x"),
                "Invalid value x for configuration request.timeout.ms: Not a number of type INT".into(),
            ),
        ] {
            assert_eq!(set(&[pair]), Err(message), "{pair:?}");
        }
        let mut standalone = ConsumerConfig::default();
        standalone.set("enable.auto.commit", "true").expect("a valid value");
        let message = "enable.auto.commit cannot be set to true when default group id (null) is used.";
        assert_eq!(standalone.validate(), Err(ConfigError(message.into())));
    }

    #[test]
    fn one_eager_assignor_makes_a_member_eager() {
        let protocol = |value: &str| {
            let config = set(&[("partition.assignment.strategy", value)]).expect("a valid config");
            config.rebalance_protocol()
        };
        assert_eq!(protocol(COOPERATIVE), Some(RebalanceProtocol::Cooperative));
        assert_eq!(protocol(&format!(" {COOPERATIVE} , {RANGE} ")), Some(RebalanceProtocol::Eager));
        assert_eq!(protocol(""), None);
        assert_eq!(ConsumerConfig::default().rebalance_protocol(), Some(RebalanceProtocol::Eager));
    }

    #[test]
    fn parses_durations_like_java() {
        let micros = |text: &str| parse_iso_duration(text).map(|duration| duration.0);
        assert_eq!(micros("PT1H"), Some(3_600_000_000));
        assert_eq!(micros("P1DT2H3M4.5S"), Some(93_784_500_000));
        assert_eq!(micros("p1d"), Some(86_400_000_000));
        for invalid_text in ["", "P", "PT", "P1H", "PT1D", "PT1S1H", "-PT1H", "PT-1H", "1H", "PT1.5H", "PTS", "PT1"] {
            assert_eq!(micros(invalid_text), None, "{invalid_text}");
        }
    }
}
