//! Maps Kafka's config names to the group coordinator's settings.

use super::consumer::{self, ConsumerGroupConfig};
use crate::cluster::config_defs::broker_config;

/// The settings of a broker's group coordinator (`GroupCoordinatorConfig`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupConfig {
    /// `group.min.session.timeout.ms`: the shortest session timeout that a member can request.
    pub min_session_timeout_ms: i32,
    /// `group.max.session.timeout.ms`: the longest session timeout that a member can request.
    pub max_session_timeout_ms: i32,
    /// `group.initial.rebalance.delay.ms`: how long to wait for more members after the first one joins an empty group
    /// (KIP-134).
    pub initial_rebalance_delay_ms: i32,
    /// `group.max.size`: the maximum number of members in a group.
    pub max_size: i32,
    /// `offset.metadata.max.bytes`: the maximum length of a committed offset's metadata, in UTF-16 code units as in
    /// Java.
    pub offset_metadata_max_bytes: i32,
    /// `offsets.retention.minutes`: how long unused offsets are kept (KIP-211).
    pub offsets_retention_minutes: i32,
    /// `offsets.retention.check.interval.ms`: how often to check for expired offsets.
    pub offsets_retention_check_interval_ms: i64,
    /// `offsets.commit.timeout.ms`: how long a request waits for its write to be committed before it fails.
    pub offsets_commit_timeout_ms: i32,
    /// Settings for consumer groups (KIP-848).
    pub consumer: ConsumerGroupConfig,
}

/// The config names that [`GroupConfig::set`] handles directly.
const NAMES: [&str; 8] = [
    "group.min.session.timeout.ms",
    "group.max.session.timeout.ms",
    "group.initial.rebalance.delay.ms",
    "group.max.size",
    "offset.metadata.max.bytes",
    "offsets.retention.minutes",
    "offsets.retention.check.interval.ms",
    "offsets.commit.timeout.ms",
];

impl GroupConfig {
    /// Sets a config by its Kafka name. The value must already be validated. Returns `false` if `name` isn't a group
    /// coordinator config.
    pub fn set(&mut self, name: &str, value: &str) -> bool {
        match name {
            "group.min.session.timeout.ms" => self.min_session_timeout_ms = parse_validated(value),
            "group.max.session.timeout.ms" => self.max_session_timeout_ms = parse_validated(value),
            "group.initial.rebalance.delay.ms" => self.initial_rebalance_delay_ms = parse_validated(value),
            "group.max.size" => self.max_size = parse_validated(value),
            "offset.metadata.max.bytes" => self.offset_metadata_max_bytes = parse_validated(value),
            "offsets.retention.minutes" => self.offsets_retention_minutes = parse_validated(value),
            "offsets.retention.check.interval.ms" => self.offsets_retention_check_interval_ms = parse_validated(value),
            "offsets.commit.timeout.ms" => self.offsets_commit_timeout_ms = parse_validated(value),
            _ => return self.consumer.set(name, value),
        }
        true
    }

    /// Looks up each config by name with `lookup`, falling back to Kafka's default.
    pub fn new<'a>(lookup: impl Fn(&str) -> Option<&'a str>) -> Self {
        let mut config = Self::default();
        for (name, value) in names().filter_map(|name| Some((name, lookup(name)?))) {
            assert!(config.set(name, value), "cannot set {name}");
        }
        config
    }

    /// Returns [`GroupConfig::offsets_retention_minutes`] in milliseconds.
    pub(super) fn offsets_retention_ms(&self) -> i64 {
        i64::from(self.offsets_retention_minutes) * 60_000
    }
}

impl Default for GroupConfig {
    /// Returns Kafka's defaults.
    fn default() -> Self {
        let mut config = Self {
            min_session_timeout_ms: 0,
            max_session_timeout_ms: 0,
            initial_rebalance_delay_ms: 0,
            max_size: 0,
            offset_metadata_max_bytes: 0,
            offsets_retention_minutes: 0,
            offsets_retention_check_interval_ms: 0,
            offsets_commit_timeout_ms: 0,
            consumer: ConsumerGroupConfig::UNSET,
        };
        for name in names() {
            let default =
                broker_config(name).and_then(|key| key.default).expect("every group coordinator config has a default");
            assert!(config.set(name, default), "cannot set {name}");
        }
        config
    }
}

fn names() -> impl Iterator<Item = &'static str> {
    NAMES.into_iter().chain(consumer::NAMES)
}

/// Parses a value that has already been validated against its config definition.
fn parse_validated<T: std::str::FromStr>(value: &str) -> T {
    value.trim().parse().unwrap_or_else(|_| panic!("cannot parse validated config value {value}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn defaults_match_kafka() {
        let config = GroupConfig::default();
        assert_eq!((config.min_session_timeout_ms, config.max_session_timeout_ms), (6_000, 1_800_000));
        assert_eq!((config.initial_rebalance_delay_ms, config.max_size), (3_000, i32::MAX));
        assert_eq!((config.offset_metadata_max_bytes, config.offsets_retention_ms()), (4_096, 7 * 24 * 3_600_000));
        assert_eq!((config.offsets_retention_check_interval_ms, config.offsets_commit_timeout_ms), (600_000, 5_000));
    }

    #[test]
    fn consumer_group_defaults_match_kafka() {
        let config = GroupConfig::default().consumer;
        let assignors: Vec<&str> = config.assignors.iter().map(|assignor| assignor.name).collect();
        assert_eq!(assignors, ["uniform", "range"]);
        assert_eq!((config.heartbeat_interval_ms, config.session_timeout_ms), (5_000, 45_000));
        assert_eq!((config.max_size, config.regex_refresh_interval_ms), (i32::MAX, 600_000));
        assert_eq!(config.migration_policy, consumer::MigrationPolicy::Bidirectional);
    }

    #[test]
    fn only_group_coordinator_configs_can_be_set() {
        let mut config = GroupConfig::default();
        assert!(config.set("group.max.size", "2") && config.max_size == 2);
        assert!(!config.set("num.partitions", "2"));
    }
}
