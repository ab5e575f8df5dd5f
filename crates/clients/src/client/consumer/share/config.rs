//! The settings that make a consumer a share consumer, and the ones that a share consumer can't have.

use super::super::{Commits, ConsumerConfig, OnFailure};
use crate::base::SimDuration;
use crate::client::AvroConfig;
use crate::client::config::{ConfigError, invalid};
use serde::{Deserialize, Serialize};

/// The settings of a share consumer (KIP-932).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShareConfig {
    /// Whether the consumer's group is a share group.
    pub enabled: bool,
    /// Whether `share.acknowledgement.mode` is `explicit`, if it was set. See
    /// [`ConsumerConfig::acknowledges_explicitly`].
    pub explicit: Option<bool>,
    /// Whether `share.acquire.mode` is `record_limit`.
    pub record_limit: bool,
    /// How often the application renews its locks while it's working. This isn't a Kafka config.
    pub renew: Option<SimDuration>,
}

impl ShareConfig {
    /// The configs that a share consumer rejects, in the order of Kafka's error message.
    pub const NOT_ALLOWED: [&'static str; 10] = [
        "auto.offset.reset",
        "enable.auto.commit",
        "group.instance.id",
        "isolation.level",
        "partition.assignment.strategy",
        "interceptor.classes",
        "session.timeout.ms",
        "heartbeat.interval.ms",
        "group.protocol",
        "group.remote.assignor",
    ];

    /// Sets `share.acknowledgement.mode` or `share.acquire.mode`.
    pub(in super::super) fn set(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        let is_acquire = name == "share.acquire.mode";
        let modes = if is_acquire { ["batch_optimized", "record_limit"] } else { ["implicit", "explicit"] };
        let Some(mode) = modes.iter().position(|mode| *mode == value || is_acquire && mode.eq_ignore_ascii_case(value))
        else {
            let [first, second] = modes;
            let reason = format!(
                "Invalid value `{value}` for configuration {name}. The value must either be '{first}' or '{second}'."
            );
            return Err(invalid(name, value, &reason));
        };
        match is_acquire {
            true => self.record_limit = mode == 1,
            false => self.explicit = Some(mode == 1),
        }
        Ok(())
    }

    /// Checks that a share consumer's `properties` have no configs that only apply to consumer groups.
    ///
    /// # Errors
    /// Returns Kafka's message, which lists those configs.
    pub fn check_properties(properties: &[(String, String)]) -> Result<(), ConfigError> {
        let is_set = |name: &&str| properties.iter().any(|(set, _)| set == name);
        let rejected: Vec<&str> = Self::NOT_ALLOWED.into_iter().filter(is_set).collect();
        match rejected.is_empty() {
            true => Ok(()),
            false => Err(ConfigError(format!("{} cannot be set when using a share group.", rejected.join(", ")))),
        }
    }
}

impl ConsumerConfig {
    /// Returns whether a share consumer's application acknowledges each record itself. Unless the mode is set, it does
    /// so only if it has to.
    pub fn acknowledges_explicitly(&self) -> bool {
        self.share.explicit.unwrap_or(self.needs_explicit_acknowledgment())
    }

    fn needs_explicit_acknowledgment(&self) -> bool {
        self.share.renew.is_some()
            || self.application.commits == Commits::Each
            || self.application.on_failure.needs_share_group()
    }

    /// Switches between a consumer group and a share group, and resets the settings that the new kind rejects.
    pub(in super::super) fn switch_share(&mut self, enabled: bool) {
        self.share = ShareConfig { enabled, ..ShareConfig::default() };
        self.group_instance_id = None;
        self.read_committed = false;
        self.enable_auto_commit = None;
        if self.application.on_failure.needs_share_group() {
            self.application.on_failure = OnFailure::Retry;
        }
    }

    /// Checks the share settings against the others.
    pub(in super::super) fn validate_share(&self) -> Result<(), ConfigError> {
        let (share, application) = (&self.share, &self.application);
        let is_explicit = self.acknowledges_explicitly();
        let problem = if !share.enabled {
            if !application.on_failure.needs_share_group()
                && share.renew.is_none()
                && !share.record_limit
                && share.explicit != Some(true)
            {
                return Ok(());
            }
            "missing `--share`: only a share consumer can use `--renew`, `--on-failure release` or `reject`, \
             share.acknowledgement.mode, or share.acquire.mode"
        } else if self.group_id.is_none() {
            "missing `--group`: a share consumer needs a share group"
        } else if application.assign_cost + application.revoke_cost > SimDuration::ZERO {
            "cannot use `--assign-cost` or `--revoke-cost` with `--share`: a share consumer has no rebalance listener"
        } else if self.common.avro != AvroConfig::default() {
            "cannot use Avro with `--share`: that combination isn't simulated"
        } else if !is_explicit && self.needs_explicit_acknowledgment() {
            "cannot use `--renew`, `--commit each`, or `--on-failure release` or `reject` with \
             share.acknowledgement.mode=implicit: implicit acknowledgment accepts a whole poll at a time"
        } else if is_explicit && (application.hands_off || application.commits == Commits::First) {
            "cannot use `--hand-off` or `--commit first` with explicit acknowledgment: they need \
             share.acknowledgement.mode=implicit"
        } else if share.renew == Some(SimDuration::ZERO) {
            "invalid `--renew` interval: expected a duration above zero, such as `10s`"
        } else {
            return Ok(());
        };
        Err(ConfigError(problem.into()))
    }
}
