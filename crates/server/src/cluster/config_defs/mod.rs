//! Defines and validates configs (Kafka's `ConfigDef`).
//!
//! Validation errors reproduce Kafka's messages. Tables that are searched with [`find`] must stay sorted by name.

#[rustfmt::skip]
mod broker;
mod simulated;
#[rustfmt::skip]
mod topic;
mod unsimulated;

pub use simulated::{
    broker_config_description, is_simulated_broker_config, is_simulated_config, is_simulated_in_mode,
    is_simulated_quota, is_simulated_topic_config, topic_config_description,
};
pub use unsimulated::{missing_feature, unsimulated_reason};

use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConfigType {
    Boolean,
    /// A Java class name.
    Class,
    Double,
    /// A 32-bit integer.
    Int,
    /// Comma-separated strings.
    List,
    /// A 64-bit integer.
    Long,
    /// A string that's never displayed.
    Password,
    /// A 16-bit integer.
    Short,
    String,
}

/// A constraint on a config's value, in addition to its type.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Valid {
    Any,
    AtLeast(i64),
    /// An inclusive integer range.
    Between(i64, i64),
    /// An inclusive floating-point range.
    Fraction(f64, f64),
    /// 1 to 9, or -1.
    GzipLevel,
    OneOf(&'static [&'static str]),
    /// Like `OneOf`, but case-insensitive.
    OneOfAnyCase(&'static [&'static str]),
    /// A list whose items must all be among these.
    EachOf(&'static [&'static str]),
    NonEmpty,
    NonNull,
    /// Kafka documents this as a "non-empty list" but accepts an empty one, which is the default.
    NonEmptyList,
    /// `*`, or a list of `partition:broker` pairs.
    ThrottledReplicas,
    /// `earliest`, `latest` or `by_duration:PnDTnHnMn.nS`.
    OffsetReset,
}

/// A broker config's dynamic update mode (KIP-226).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// Can only be set in the broker's properties file.
    ReadOnly,
    /// Can be updated for an individual broker.
    PerBroker,
    /// Can be updated for an individual broker or for the whole cluster.
    ClusterWide,
}

/// The definition of a broker or controller config.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct BrokerConfigKey {
    pub name: &'static str,
    pub kind: ConfigType,
    pub default: Option<&'static str>,
    pub valid: Valid,
    pub scope: Scope,
}

/// The definition of a topic, group, or client metrics config.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ConfigKey {
    pub name: &'static str,
    pub kind: ConfigType,
    pub default: Option<&'static str>,
    pub valid: Valid,
    /// The broker configs to fall back to, each with the multiplier that converts it to milliseconds.
    pub synonyms: &'static [(&'static str, i64)],
}

pub fn topic_configs() -> &'static [ConfigKey] {
    topic::TOPIC_CONFIGS
}

/// Returns the topic configs in validation order.
pub fn topic_configs_as_checked() -> impl Iterator<Item = &'static ConfigKey> {
    topic::TOPIC_CHECK_ORDER.iter().map(|name| topic_config(name).expect("both tables have the same names"))
}

pub fn group_configs() -> &'static [ConfigKey] {
    topic::GROUP_CONFIGS
}

pub fn client_metrics_configs() -> &'static [ConfigKey] {
    topic::CLIENT_METRICS_CONFIGS
}

/// Returns the broker and controller configs.
pub fn broker_configs() -> &'static [BrokerConfigKey] {
    broker::BROKER_CONFIGS
}

/// Looks up a broker config, including those that can only be set dynamically.
pub fn broker_config(name: &str) -> Option<&'static BrokerConfigKey> {
    let in_file = find(broker::BROKER_CONFIGS, name, |key| key.name);
    in_file.or_else(|| find(broker::DYNAMIC_BROKER_CONFIGS, name, |key| key.name))
}

/// Returns the broker configs that can only be set dynamically (`QuotaConfig.brokerQuotaConfigs`). They're only listed
/// when they're set.
pub fn dynamic_broker_configs() -> &'static [BrokerConfigKey] {
    broker::DYNAMIC_BROKER_CONFIGS
}

/// Looks up a config that's allowed in a broker's properties file: a broker, authorizer, or SASL listener config.
pub fn file_config(name: &str) -> Option<&'static BrokerConfigKey> {
    broker_config(name)
        .or_else(|| broker::AUTHORIZER_CONFIGS.iter().chain(broker::SASL_LISTENER_CONFIGS).find(|key| key.name == name))
}

/// Looks up a broker config that only exists in ZooKeeper mode.
pub fn zookeeper_config(name: &str) -> Option<&'static BrokerConfigKey> {
    broker::ZOOKEEPER_CONFIGS.iter().find(|key| key.name == name)
}

pub fn topic_config(name: &str) -> Option<&'static ConfigKey> {
    find(topic::TOPIC_CONFIGS, name, |key| key.name)
}

/// Looks up a config in a table, which must be sorted by name.
pub fn find<T>(table: &'static [T], name: &str, name_of: impl Fn(&T) -> &'static str) -> Option<&'static T> {
    table.binary_search_by(|key| name_of(key).cmp(name)).ok().map(|index| &table[index])
}

impl ConfigKey {
    /// Returns `true` if a topic with these `overrides` lists this config. One that is newer than Kafka 4.1 is only
    /// listed when it's set.
    pub fn is_listed(&self, overrides: &super::ConfigMap) -> bool {
        !self.name.starts_with("internal.") && (!self.name.starts_with("errors.") || overrides.contains_key(self.name))
    }

    /// Validates a value.
    ///
    /// # Errors
    /// Returns Kafka's message if the value is invalid.
    pub fn check(&self, value: &str) -> Result<(), String> {
        check_value(self.name, self.kind, self.valid, value)
    }
}

impl BrokerConfigKey {
    /// Validates a value.
    ///
    /// # Errors
    /// Returns Kafka's message if the value is invalid.
    pub fn check(&self, value: &str) -> Result<(), String> {
        check_value(self.name, self.kind, self.valid, value)
    }

    /// Returns `true` if DescribeConfigs hides the value.
    pub fn is_sensitive(&self) -> bool {
        self.kind == ConfigType::Password
    }
}

/// Splits a list value into trimmed items.
pub fn list_parts(value: &str) -> impl Iterator<Item = &str> {
    let value = value.trim();
    value.split(',').map(str::trim).filter(move |_| !value.is_empty())
}

fn check_value(name: &str, kind: ConfigType, validator: Valid, value: &str) -> Result<(), String> {
    let value = if kind == ConfigType::Password { value } else { value.trim() };
    let not_a_number = |kind: &str| invalid(name, value, &format!("Not a number of type {kind}"));
    match kind {
        ConfigType::Boolean if value.eq_ignore_ascii_case("true") || value.eq_ignore_ascii_case("false") => Ok(()),
        ConfigType::Boolean => Err(invalid(name, value, "Expected value to be either true or false")),
        ConfigType::Int => {
            check_integer(name, validator, value.parse::<i32>().map_err(|_| not_a_number("INT"))?.into())
        }
        ConfigType::Long => check_integer(name, validator, value.parse::<i64>().map_err(|_| not_a_number("LONG"))?),
        ConfigType::Short => {
            check_integer(name, validator, value.parse::<i16>().map_err(|_| not_a_number("SHORT"))?.into())
        }
        ConfigType::Double => check_double(name, validator, value.parse().map_err(|_| not_a_number("DOUBLE"))?),
        ConfigType::List => check_list(name, validator, value),
        ConfigType::Class | ConfigType::Password | ConfigType::String => check_string(name, validator, value),
    }
}

fn check_integer(name: &str, validator: Valid, value: i64) -> Result<(), String> {
    let (min, max) = match validator {
        Valid::AtLeast(min) => (min, i64::MAX),
        Valid::Between(min, max) => (min, max),
        Valid::GzipLevel if value == -1 || (1..=9).contains(&value) => return Ok(()),
        Valid::GzipLevel => return Err(invalid(name, value, "Value must be between 1 and 9 or equal to -1")),
        _ => return Ok(()),
    };
    if value < min {
        return Err(invalid(name, value, &format!("Value must be at least {min}")));
    }
    if value > max { Err(invalid(name, value, &format!("Value must be no more than {max}"))) } else { Ok(()) }
}

fn check_double(name: &str, validator: Valid, value: f64) -> Result<(), String> {
    let Valid::Fraction(min, max) = validator else { return Ok(()) };
    let printed = format!("{value:?}");
    if value < min {
        return Err(invalid(name, printed, &format!("Value must be at least {min}")));
    }
    if value > max { Err(invalid(name, printed, &format!("Value must be no more than {max}"))) } else { Ok(()) }
}

fn check_list(name: &str, validator: Valid, value: &str) -> Result<(), String> {
    match validator {
        Valid::EachOf(allowed) => match list_parts(value).find(|part| !allowed.contains(part)) {
            Some(part) => Err(invalid(name, part, &format!("String must be one of: {}", allowed.join(", ")))),
            None => Ok(()),
        },
        Valid::ThrottledReplicas => {
            let is_replica = |part: &str| {
                let is_number = |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
                part.split_once(':').is_some_and(|(partition, broker)| is_number(partition) && is_number(broker))
            };
            if value == "*" || list_parts(value).all(is_replica) {
                return Ok(());
            }
            let format = "[partitionId]:[brokerId],[partitionId]:[brokerId],...";
            let reason =
                format!("{name} must be the literal '*' or a list of replicas in the following format: {format}");
            Err(invalid(name, format!("[{}]", list_parts(value).collect::<Vec<_>>().join(", ")), &reason))
        }
        _ => Ok(()),
    }
}

fn check_string(name: &str, validator: Valid, value: &str) -> Result<(), String> {
    let one_of = |allowed: &[&str]| format!("String must be one of: {}", allowed.join(", "));
    match validator {
        Valid::OneOf(allowed) if !allowed.contains(&value) => Err(invalid(name, value, &one_of(allowed))),
        Valid::OneOfAnyCase(allowed) if !allowed.iter().any(|option| option.eq_ignore_ascii_case(value)) => {
            Err(invalid(name, value, &format!("String must be one of (case insensitive): {}", allowed.join(", "))))
        }
        Valid::NonEmpty if value.is_empty() => Err(invalid(name, value, "String must be non-empty")),
        Valid::OffsetReset if !matches!(value, "earliest" | "latest") && reset_duration_ms(value).is_none() => {
            let hint = "The value must be either 'earliest', 'latest' or of the format 'by_duration:<PnDTnHnMn.nS>'";
            Err(invalid(name, value, &format!("Invalid value `{value}` for configuration {name}. {hint}.")))
        }
        _ => Ok(()),
    }
}

/// Parses an offset reset policy of the form `by_duration:PnDTnHnMn.nS`.
pub fn reset_duration_ms(policy: &str) -> Option<i64> {
    let text = policy.strip_prefix("by_duration:")?.to_ascii_uppercase();
    let (days, time) = text.strip_prefix('P')?.split_once('T').unwrap_or((&text[1..], ""));
    let mut total = None;
    for (mut rest, units) in
        [(days, &[('D', 86_400_000)][..]), (time, &[('H', 3_600_000), ('M', 60_000), ('S', 1_000)])]
    {
        for (unit, ms) in units {
            let Some((number, after)) = rest.split_once(*unit) else { continue };
            let (whole, fraction) = number.split_once('.').filter(|_| *unit == 'S').unwrap_or((number, ""));
            let thousandths: u32 = format!("{fraction:0<3.3}").parse().ok()?;
            *total.get_or_insert(0) += i64::from(whole.parse::<u32>().ok()?) * ms + i64::from(thousandths);
            rest = after;
        }
        if !rest.is_empty() {
            return None;
        }
    }
    total
}

/// Formats Kafka's error message for an invalid config value.
pub fn invalid(name: &str, value: impl fmt::Display, reason: &str) -> String {
    format!("Invalid value {value} for configuration {name}: {reason}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tables_are_sorted_and_complete() {
        assert_eq!((broker_configs().len(), topic_configs().len()), (345, 35));
        assert_eq!((group_configs().len(), client_metrics_configs().len()), (16, 3));
        assert_eq!(topic_configs_as_checked().count(), 35);
        assert!(broker_configs().is_sorted_by_key(|key| key.name));
        for table in [topic_configs(), group_configs(), client_metrics_configs()] {
            assert!(table.is_sorted_by_key(|key| key.name));
        }
    }

    #[test]
    fn every_default_is_valid_and_every_synonym_exists() {
        for key in broker_configs() {
            assert_eq!(key.default.map_or(Ok(()), |default| key.check(default)), Ok(()), "{}", key.name);
        }
        for key in topic_configs().iter().chain(group_configs()).chain(client_metrics_configs()) {
            assert_eq!(key.default.map_or(Ok(()), |default| key.check(default)), Ok(()), "{}", key.name);
            assert!(key.synonyms.iter().all(|(name, _)| broker_config(name).is_some()), "{}", key.name);
        }
    }

    #[test]
    fn parses_reset_durations() {
        let parse = |text: &str| reset_duration_ms(&format!("by_duration:{text}"));
        assert_eq!(
            ["P1D", "PT1H30M", "pt0.5s", "P1DT1S"].map(parse),
            [86_400_000, 5_400_000, 500, 86_401_000].map(Some)
        );
        assert_eq!(["", "P", "PT", "1H", "P1H", "PT-1S", "PT1M1H", "PT1.xS", "PT1.\u{fc}S"].map(parse), [None; 9]);
    }

    /// The expected errors come from a real Kafka 4.1.1 cluster.
    #[test]
    fn validation_errors_match_kafka() {
        for (name, value, expected) in [
            (
                "segment.bytes",
                "2048",
                "Invalid value 2048 for configuration segment.bytes: Value must be at least 1048576",
            ),
            ("segment.bytes", "abc", "Invalid value abc for configuration segment.bytes: Not a number of type INT"),
            (
                "cleanup.policy",
                "foo",
                "Invalid value foo for configuration cleanup.policy: String must be one of: compact, delete",
            ),
            (
                "min.cleanable.dirty.ratio",
                "2",
                "Invalid value 2.0 for configuration min.cleanable.dirty.ratio: Value must be no more than 1",
            ),
            (
                "preallocate",
                "x",
                "Invalid value x for configuration preallocate: Expected value to be either true or false",
            ),
            (
                "compression.type",
                "x",
                "Invalid value x for configuration compression.type: String must be one of: uncompressed, zstd, lz4, snappy, gzip, producer",
            ),
            (
                "compression.gzip.level",
                "11",
                "Invalid value 11 for configuration compression.gzip.level: Value must be between 1 and 9 or equal to -1",
            ),
            (
                "retention.ms",
                "99999999999999999999",
                "Invalid value 99999999999999999999 for configuration retention.ms: Not a number of type LONG",
            ),
            (
                "leader.replication.throttled.replicas",
                "x",
                "Invalid value [x] for configuration leader.replication.throttled.replicas: leader.replication.throttled.replicas must be the literal '*' or a list of replicas in the following format: [partitionId]:[brokerId],[partitionId]:[brokerId],...",
            ),
        ] {
            assert_eq!(topic_config(name).unwrap().check(value), Err(expected.to_string()));
        }
    }
}
