//! The settings for starting a consumer, or the changes to apply when restarting it.

use super::{Commits, Consumer, ConsumerConfig, GroupProtocol, OnClose, OnFailure, PlannedCrash, Reads, ShareConfig};
use crate::base::{Endpoint, SimDuration};
use crate::client::{ConfigError, ConsumerSettings};
use serde::{Deserialize, Serialize};

/// Consumer settings. Anything left unset keeps its previous value, or the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsumerChanges {
    /// What to consume. If the consumer is in a group, the group decides which partitions of the topics it gets.
    pub reads: Option<Reads>,
    /// `group.id`.
    pub group: Option<String>,
    /// The processing time per record.
    pub work: Option<SimDuration>,
    pub commits: Option<Commits>,
    /// Whether it polls only on command.
    pub by_hand: bool,
    /// The value of a record that crashes the application.
    pub poison: Option<String>,
    /// A planned crash. It doesn't carry over to a restart unless it's set again.
    pub dies: Option<PlannedCrash>,
    /// What happens to the rest of the current batch when the application shuts down.
    pub on_close: Option<OnClose>,
    /// Configs, by their Kafka names.
    pub properties: Vec<(String, String)>,
    /// Whether it runs in a container or on the host.
    pub is_in_docker: Option<bool>,
    /// The name of the cluster to connect to.
    pub cluster: Option<String>,
    /// Whether it queues polled records for a worker thread.
    pub hands_off: Option<bool>,
    /// The value of the records that it fails to process.
    pub fail_on: Option<String>,
    /// How many attempts fail.
    pub fail_times: Option<u64>,
    /// What it does after a failed attempt.
    pub on_failure: Option<OnFailure>,
    /// The most that a record can take on top of `work`. It applies only if `work` is set.
    pub work_spread: SimDuration,
    /// The rebalance listener's time for each assigned partition.
    pub assign_cost: Option<SimDuration>,
    /// The rebalance listener's time for each revoked partition.
    pub revoke_cost: Option<SimDuration>,
    /// Whether its group is a share group.
    pub share: Option<bool>,
    /// How often a share consumer renews its locks while it's working.
    pub renew: Option<SimDuration>,
}

impl ConsumerChanges {
    /// Returns `before` with these changes applied.
    ///
    /// # Errors
    /// Fails if the result is invalid, with Kafka's message where Kafka has one.
    pub fn config(&self, before: &ConsumerConfig) -> Result<ConsumerConfig, ConfigError> {
        ConsumerSettings::from(before.clone()).with_changes(self).map(|settings| ConsumerConfig::clone(&settings))
    }

    /// Returns what the consumer will read after these changes, or `None` if that was never specified.
    ///
    /// # Errors
    /// Fails if it subscribes to a pattern without a group, or if a share consumer doesn't name its topics.
    pub fn reads(&self, before: Option<&Reads>, config: &ConsumerConfig) -> Result<Option<Reads>, ConfigError> {
        let is_in_group = config.group_id.is_some();
        match self.reads.as_ref().or(before).cloned() {
            Some(Reads::All(topics)) if is_in_group => Ok(Some(Reads::Topics(topics))),
            Some(Reads::Pattern(_) | Reads::BrokerPattern(_) | Reads::Partitions(_)) if config.share.enabled => {
                let text = "cannot use `--include` or `--assign` with `--share`: a share consumer needs `--topic`";
                Err(ConfigError(text.into()))
            }
            Some(Reads::Pattern(_)) if !is_in_group => {
                Err(ConfigError("missing `--group`: `--include` subscribes to a pattern, which needs a group".into()))
            }
            Some(Reads::Pattern(pattern) | Reads::BrokerPattern(pattern)) => Ok(Some(match config.group_protocol {
                GroupProtocol::Classic => Reads::Pattern(pattern),
                GroupProtocol::Consumer => Reads::BrokerPattern(pattern),
            })),
            reads => Ok(reads),
        }
    }
}

impl ConsumerSettings {
    /// Returns these configs with `changes` applied.
    ///
    /// # Errors
    /// Fails if the result is invalid, with Kafka's message where Kafka has one.
    pub fn with_changes(&self, changes: &ConsumerChanges) -> Result<Self, ConfigError> {
        let mut config = self.clone();
        if let Some(enabled) = changes.share.filter(|enabled| *enabled != self.share.enabled) {
            config.switch_share(enabled);
        }
        if config.share.enabled {
            ShareConfig::check_properties(&changes.properties)?;
        }
        config.share.renew = changes.renew.or(config.share.renew);
        if let Some((name, value)) = changes.properties.iter().find(|(name, _)| name == "group.protocol") {
            config.set(name, value)?;
            if config.group_protocol != self.group_protocol {
                config.reset_other_protocol_configs();
            }
        }
        changes.properties.iter().try_for_each(|(name, value)| config.set(name, value))?;
        let is_set = |config: &str| changes.properties.iter().any(|(name, _)| name == config);
        if changes.commits == Some(Commits::Never) && !is_set("enable.auto.commit") {
            config.enable_auto_commit = Some(false);
        }
        config.group_id = changes.group.clone().or(config.group_id.take());
        let is_share = config.share.enabled;
        let application = &mut config.application;
        if let Some(work) = changes.work {
            application.work = work;
            application.work_spread = changes.work_spread;
        }
        application.assign_cost = changes.assign_cost.unwrap_or(application.assign_cost);
        application.revoke_cost = changes.revoke_cost.unwrap_or(application.revoke_cost);
        application.commits = changes.commits.unwrap_or(application.commits);
        application.by_hand |= changes.by_hand;
        application.long_polls |= changes.by_hand;
        application.on_close = changes.on_close.unwrap_or(application.on_close);
        application.poison = changes.poison.clone().or(application.poison.take());
        application.dies = changes.dies;
        application.hands_off = changes.hands_off.unwrap_or(application.hands_off);
        application.fail_on = changes.fail_on.clone().or(application.fail_on.take());
        application.fail_times = changes.fail_times.or(application.fail_times);
        let had_share_failure_policy = self.share.enabled && self.application.fail_on.is_some();
        if is_share
            && !had_share_failure_policy
            && application.fail_on.is_some()
            && application.on_failure == OnFailure::Retry
        {
            application.on_failure = OnFailure::Release;
        }
        application.on_failure = changes.on_failure.as_ref().unwrap_or(&application.on_failure).clone();
        config.common.is_in_docker = changes.is_in_docker.or(config.common.is_in_docker);
        config.common.cluster = changes.cluster.clone().or(config.common.cluster.take());
        config.validate()?;
        Ok(config)
    }
}

impl Consumer {
    /// Returns a fresh copy of this consumer with `changes` applied. Its counters are reset and the effects of calls
    /// are lost, so it reads what it was originally told to read.
    ///
    /// # Errors
    /// Fails if the new settings are invalid.
    pub fn with_changes(&self, changes: &ConsumerChanges, bootstrap: Vec<Endpoint>) -> Result<Self, ConfigError> {
        let config = self.config.with_changes(changes)?;
        let reads = changes.reads(Some(&self.reads), &config)?.expect("the previous subscription was passed in");
        Ok(Self::with_settings(&self.name, reads, config, bootstrap))
    }
}

/// Changes a running consumer's processing time, starting with its next record.
pub fn set_work(consumer: &mut super::Consumer, work: SimDuration, spread: SimDuration) {
    consumer.config.application.work = work;
    consumer.config.application.work_spread = spread;
}
