//! The settings of consumer groups, under Kafka's names.

use super::assignor::ServerAssignor;

/// Which way groups may change their kind (`group.consumer.migration.policy`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MigrationPolicy {
    /// Both ways.
    Bidirectional,
    /// From classic to consumer groups.
    Upgrade,
    /// From consumer to classic groups.
    Downgrade,
    /// Neither.
    Disabled,
}

impl MigrationPolicy {
    fn from_name(name: &str) -> Option<Self> {
        let all = [
            ("bidirectional", Self::Bidirectional),
            ("upgrade", Self::Upgrade),
            ("downgrade", Self::Downgrade),
            ("disabled", Self::Disabled),
        ];
        all.into_iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, policy)| policy)
    }

    pub(super) fn allows_upgrade(self) -> bool {
        matches!(self, Self::Bidirectional | Self::Upgrade)
    }

    pub(super) fn allows_downgrade(self) -> bool {
        matches!(self, Self::Bidirectional | Self::Downgrade)
    }
}

/// The settings of a coordinator as far as consumer groups have any.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumerGroupConfig {
    /// `group.coordinator.rebalance.protocols` names them.
    pub are_served: bool,
    /// `group.consumer.assignors`: what members may wish for; the first is for those who do not.
    pub assignors: Vec<ServerAssignor>,
    /// `group.consumer.heartbeat.interval.ms`: how often members are to send a heartbeat.
    pub heartbeat_interval_ms: i32,
    /// `group.consumer.session.timeout.ms`: how long a member may be silent.
    pub session_timeout_ms: i32,
    /// `group.consumer.max.size`: how many members a group may have.
    pub max_size: i32,
    /// `group.consumer.migration.policy`.
    pub migration_policy: MigrationPolicy,
    /// `group.consumer.regex.refresh.interval.ms`: how old the topics of a regular expression may be.
    pub regex_refresh_interval_ms: i32,
}

/// The names that [`ConsumerGroupConfig::set`] knows.
pub(in crate::broker::group) const NAMES: [&str; 7] = [
    "group.coordinator.rebalance.protocols",
    "group.consumer.assignors",
    "group.consumer.heartbeat.interval.ms",
    "group.consumer.session.timeout.ms",
    "group.consumer.max.size",
    "group.consumer.migration.policy",
    "group.consumer.regex.refresh.interval.ms",
];

impl ConsumerGroupConfig {
    /// Nothing is set yet.
    pub(in crate::broker::group) const UNSET: Self = Self {
        are_served: false,
        assignors: Vec::new(),
        heartbeat_interval_ms: 0,
        session_timeout_ms: 0,
        max_size: 0,
        migration_policy: MigrationPolicy::Bidirectional,
        regex_refresh_interval_ms: 0,
    };

    /// Sets a config by its Kafka name to a value that its definition has found right. `false`: it is none of these.
    pub(in crate::broker::group) fn set(&mut self, name: &str, value: &str) -> bool {
        let number = || value.trim().parse().unwrap_or_else(|_| panic!("{value} was checked"));
        match name {
            "group.coordinator.rebalance.protocols" => {
                self.are_served = value.split(',').any(|protocol| protocol.trim().eq_ignore_ascii_case("consumer"));
            }
            "group.consumer.assignors" => {
                self.assignors = value.split(',').filter_map(|name| ServerAssignor::from_name(name.trim())).collect();
            }
            "group.consumer.heartbeat.interval.ms" => self.heartbeat_interval_ms = number(),
            "group.consumer.session.timeout.ms" => self.session_timeout_ms = number(),
            "group.consumer.max.size" => self.max_size = number(),
            "group.consumer.migration.policy" => {
                self.migration_policy = MigrationPolicy::from_name(value.trim()).expect("the policy was checked");
            }
            "group.consumer.regex.refresh.interval.ms" => self.regex_refresh_interval_ms = number(),
            _ => return false,
        }
        true
    }
}
