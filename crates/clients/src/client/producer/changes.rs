//! The settings for starting a producer, or the changes to apply when restarting it.

use super::{Burst, Keys, Producer, ProducerConfig, Workload};
use crate::base::{Endpoint, SimDuration};
use crate::client::{ConfigError, ProducerSettings};
use serde::{Deserialize, Serialize};

/// Producer settings. Anything left unset keeps its previous value, or the default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProducerChanges {
    pub topic: Option<String>,
    /// The time between records at a steady rate. This and `burst` are replaced together, so setting only one clears
    /// the other.
    pub interval: Option<SimDuration>,
    pub burst: Option<Burst>,
    pub keys: Option<Keys>,
    /// The minimum and maximum value size, in bytes.
    pub value_size: Option<(usize, usize)>,
    /// Configs, by their Kafka names.
    pub properties: Vec<(String, String)>,
    /// Whether it runs in a container or on the host.
    pub is_in_docker: Option<bool>,
    /// The name of the cluster to connect to.
    pub cluster: Option<String>,
}

impl ProducerChanges {
    /// Returns `before` with these changes applied.
    ///
    /// # Errors
    /// Fails with Kafka's message if the result is invalid.
    pub fn config(&self, before: &ProducerConfig) -> Result<ProducerConfig, ConfigError> {
        ProducerSettings::from(before.clone()).with_changes(self).map(|settings| ProducerConfig::clone(&settings))
    }

    /// Returns the workload with these changes applied.
    ///
    /// # Errors
    /// Fails if keys or value sizes are set without a rate or burst.
    pub fn workload(&self, before: Option<&Workload>) -> Result<Option<Workload>, ConfigError> {
        let (interval, burst) = match before {
            Some(before) if self.interval.is_none() && self.burst.is_none() => (before.interval, before.burst),
            _ => (self.interval, self.burst),
        };
        if interval.is_none() && burst.is_none() {
            let flag = match (&self.keys, self.value_size) {
                (None, None) => return Ok(None),
                (Some(_), _) => "--keys",
                (None, _) => "--value-size",
            };
            let text = format!("missing `--rate` or `--burst`: `{flag}` only applies to the records they generate");
            return Err(ConfigError(text));
        }
        let keys = self.keys.clone().or_else(|| Some(before?.keys.clone())).unwrap_or(Keys::None);
        let value_size = self.value_size.or_else(|| Some(before?.value_size)).unwrap_or(Workload::VALUE_SIZE);
        Ok(Some(Workload { interval, burst, keys, value_size }))
    }
}

impl ProducerSettings {
    /// Returns these configs with `changes` applied.
    ///
    /// # Errors
    /// Fails with Kafka's message if the result is invalid.
    pub fn with_changes(&self, changes: &ProducerChanges) -> Result<Self, ConfigError> {
        let mut config = self.clone();
        changes.properties.iter().try_for_each(|(name, value)| config.set(name, value))?;
        config.common.is_in_docker = changes.is_in_docker.or(config.common.is_in_docker);
        config.common.cluster = changes.cluster.clone().or(config.common.cluster.take());
        config.validate()?;
        Ok(config)
    }
}

impl Producer {
    /// Returns a fresh copy of this producer with `changes` applied. Its counters are reset.
    ///
    /// # Errors
    /// Fails if the new settings are invalid.
    pub fn with_changes(&self, changes: &ProducerChanges, bootstrap: Vec<Endpoint>) -> Result<Self, ConfigError> {
        let (config, workload) = (self.config.with_changes(changes)?, changes.workload(self.workload())?);
        let topic = changes.topic.as_deref().unwrap_or(&self.topic);
        Ok(Self::with_settings(&self.name, topic, config, workload, bootstrap))
    }
}
