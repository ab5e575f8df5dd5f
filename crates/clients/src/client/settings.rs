//! The configs that a producer or a consumer runs with.
//!
//! [`ProducerConfig`] and [`ConsumerConfig`] are released and can't grow, so a new config is a field of the types here.

use super::{ConfigError, ConsumerConfig, ProducerConfig};
use std::ops::{Deref, DerefMut};

/// A producer's configs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProducerSettings {
    released: ProducerConfig,
}

impl ProducerSettings {
    /// Sets a config by its Kafka name.
    ///
    /// # Errors
    /// Fails if Kafka would reject the value, or if the producer doesn't support the config.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        self.released.set(name, value)
    }

    /// Checks that the configs are consistent.
    ///
    /// # Errors
    /// Fails with Kafka's message.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.released.validate()
    }
}

/// A consumer's configs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConsumerSettings {
    released: ConsumerConfig,
}

impl ConsumerSettings {
    /// Sets a config by its Kafka name.
    ///
    /// # Errors
    /// Fails if Kafka would reject the value, or if the consumer doesn't support the config.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        self.released.set(name, value)
    }

    /// Checks that the configs are consistent.
    ///
    /// # Errors
    /// Fails with Kafka's message.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.released.validate()
    }
}

/// Makes the released configs available as fields of the settings.
macro_rules! wrap {
    ($settings:ty, $config:ty) => {
        impl From<$config> for $settings {
            fn from(released: $config) -> Self {
                let mut settings = Self::default();
                *settings = released;
                settings
            }
        }

        impl Deref for $settings {
            type Target = $config;

            fn deref(&self) -> &$config {
                &self.released
            }
        }

        impl DerefMut for $settings {
            fn deref_mut(&mut self) -> &mut $config {
                &mut self.released
            }
        }
    };
}

wrap!(ProducerSettings, ProducerConfig);
wrap!(ConsumerSettings, ConsumerConfig);
