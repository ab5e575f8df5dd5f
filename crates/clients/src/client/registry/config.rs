//! Schema registry configs, with Confluent's names.

use super::level::{self, Level};
use crate::base::SimDuration;
use crate::client::ConfigError;
use crate::client::config::invalid;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegistryConfig {
    /// The HTTP port.
    pub port: u16,
    /// `kafkastore.timeout.ms`: how long to wait for a write's acknowledgment, and then again to read the record back.
    pub(super) timeout: SimDuration,
    /// `kafkastore.topic.replication.factor`. It's reduced if the cluster has fewer brokers.
    pub(super) replication_factor: i16,
    /// `schema.compatibility.level`.
    level: String,
}

impl Default for RegistryConfig {
    fn default() -> Self {
        let level = Level::default().name().to_owned();
        Self { port: 8081, timeout: SimDuration::from_millis(500), replication_factor: 3, level }
    }
}

impl RegistryConfig {
    /// Sets a config by name. Fails if the value is invalid or the config isn't simulated.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        let error = || invalid(name, value, "expected a positive integer");
        let number = || value.trim().parse::<i32>().ok().filter(|number| *number > 0).ok_or_else(error);
        match name {
            "kafkastore.timeout.ms" => self.timeout = SimDuration::from_millis(number()? as u64),
            "kafkastore.topic.replication.factor" => {
                self.replication_factor = i16::try_from(number()?).unwrap_or(i16::MAX)
            }
            "schema.compatibility.level" => {
                self.level =
                    Level::named(value).ok_or_else(|| ConfigError(level::INVALID_LEVEL_MESSAGE.into()))?.name().into();
            }
            _ => {
                let simulated =
                    "kafkastore.timeout.ms, kafkastore.topic.replication.factor, or schema.compatibility.level";
                return Err(ConfigError(format!("unsupported registry config {name}: expected {simulated}")));
            }
        }
        Ok(())
    }

    pub(super) fn level(&self) -> Level {
        Level::named(&self.level).unwrap_or_default()
    }
}
