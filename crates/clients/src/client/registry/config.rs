//! A registry's settings, under Confluent's names.

use super::level::{self, Level};
use crate::base::SimDuration;
use crate::client::ConfigError;
use serde::{Deserialize, Serialize};

/// A registry's settings.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegistryConfig {
    /// Where it answers HTTP.
    pub port: u16,
    /// `kafkastore.timeout.ms`: how long it waits for an acknowledgement, and then for its own record.
    pub(super) timeout: SimDuration,
    /// `kafkastore.topic.replication.factor`. With fewer brokers, its topic gets fewer replicas.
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
    /// Sets a config by its name.
    ///
    /// # Errors
    /// A value that cannot be, or a config that is not built.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        let invalid =
            || ConfigError(format!("Invalid value {value} for configuration {name}: it is a whole number from 1"));
        let number = || value.trim().parse::<i32>().ok().filter(|number| *number > 0).ok_or_else(invalid);
        match name {
            "kafkastore.timeout.ms" => self.timeout = SimDuration::from_millis(number()? as u64),
            "kafkastore.topic.replication.factor" => {
                self.replication_factor = i16::try_from(number()?).unwrap_or(i16::MAX)
            }
            "schema.compatibility.level" => {
                self.level = Level::named(value).ok_or_else(|| ConfigError(level::INVALID.into()))?.name().into();
            }
            _ => {
                let built = "kafkastore.timeout.ms, kafkastore.topic.replication.factor and schema.compatibility.level";
                return Err(ConfigError(format!("{name} is not built; the registry has {built}")));
            }
        }
        Ok(())
    }

    pub(super) fn level(&self) -> Level {
        Level::named(&self.level).unwrap_or_default()
    }
}
