//! Admin client configs, with Kafka's names, defaults, and error messages (`AdminClientConfig`).

use super::Throwable;
use crate::base::{Endpoint, SimDuration};
use crate::client::config::{CommonClientConfigs, ConfigError, parse_int_millis};

#[derive(Clone, Debug)]
pub struct AdminConfig {
    pub common: CommonClientConfigs,
    /// `default.api.timeout.ms`, if set explicitly. See [`AdminConfig::default_api_timeout`].
    pub given_default_api_timeout: Option<SimDuration>,
}

impl AdminConfig {
    /// Creates a config with Kafka's defaults.
    pub fn new(client_id: impl Into<String>, bootstrap: Vec<Endpoint>) -> Self {
        let client_id = Some(client_id.into());
        let common = CommonClientConfigs { client_id, bootstrap, ..CommonClientConfigs::default() };
        Self { common, given_default_api_timeout: None }
    }

    /// Sets a config by its Kafka name, and fails if Kafka would reject the value.
    ///
    /// Unknown names are ignored, because Kafka only warns about them. `bootstrap.servers` is also ignored, because
    /// every tool has an option that overrides it.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        let value = value.trim();
        match name {
            "bootstrap.servers" => {}
            "default.api.timeout.ms" => self.given_default_api_timeout = Some(parse_int_millis(name, value)?),
            _ => {
                self.common.set_common(name, value)?;
            }
        }
        Ok(())
    }

    /// Returns `default.api.timeout.ms`, the time limit for a call including all retries. If it isn't set explicitly,
    /// it's raised to at least `request.timeout.ms`.
    pub fn default_api_timeout(&self) -> SimDuration {
        self.given_default_api_timeout.unwrap_or(SimDuration::from_secs(60).max(self.common.request_timeout))
    }

    /// Checks that the configs are consistent, and returns the exception that Kafka's admin client would throw on
    /// creation.
    pub fn validate(&self) -> Result<(), Throwable> {
        let creation_failure = |class_name: &str, cause| {
            Throwable::new(Throwable::KAFKA, format!("Failed to create new {class_name}")).caused_by(cause)
        };
        if let Err(ConfigError(message)) = self.common.login() {
            let cause = creation_failure("NetworkClient", Throwable::new(Throwable::ILLEGAL_ARGUMENT, message));
            return Err(creation_failure("KafkaAdminClient", cause));
        }
        if self.default_api_timeout() >= self.common.request_timeout {
            return Ok(());
        }
        let text =
            "The specified value of default.api.timeout.ms must be no smaller than the value of request.timeout.ms.";
        Err(creation_failure("KafkaAdminClient", Throwable::new(Throwable::CONFIG, text)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(pairs: &[(&str, &str)]) -> Result<AdminConfig, String> {
        let mut config = AdminConfig::new("a", Vec::new());
        pairs.iter().try_for_each(|(name, value)| config.set(name, value)).map_err(|error| error.to_string())?;
        config.validate().map(|()| config).map_err(|exception| exception.stack_trace())
    }

    /// The expected messages come from `AdminClient.create` in kafka-clients 4.1.1.
    #[test]
    fn rejects_invalid_configs_with_kafkas_messages() {
        for (pairs, message) in [
            (
                &[("default.api.timeout.ms", "1000")][..],
                "org.apache.kafka.common.KafkaException: Failed to create new KafkaAdminClient\nCaused by: \
                 org.apache.kafka.common.config.ConfigException: The specified value of default.api.timeout.ms must be \
                 no smaller than the value of request.timeout.ms.\n",
            ),
            (
                &[("request.timeout.ms", "x")],
                "Invalid value x for configuration request.timeout.ms: Not a number of type INT",
            ),
            (
                &[("retry.backoff.ms", "x")],
                "Invalid value x for configuration retry.backoff.ms: Not a number of type LONG",
            ),
            (
                &[("default.api.timeout.ms", "-1")],
                "Invalid value -1 for configuration default.api.timeout.ms: Value must be at least 0",
            ),
            (
                &[("metadata.recovery.strategy", "foo")],
                "Invalid value foo for configuration metadata.recovery.strategy: String must be one of (case \
                 insensitive): REBOOTSTRAP, NONE",
            ),
        ] {
            assert_eq!(set(pairs).map(|_| ()), Err(message.into()));
        }
    }

    #[test]
    fn ignores_unknown_configs_and_bootstrap_servers() {
        let config = set(&[("foo", "bar"), ("bootstrap.servers", "x"), ("request.timeout.ms", " 90000 ")]);
        let config = config.expect("the config is valid");
        assert_eq!(config.common.request_timeout, SimDuration::from_secs(90));
        assert_eq!(config.default_api_timeout(), SimDuration::from_secs(90), "it's raised to request.timeout.ms");
        let both = set(&[("default.api.timeout.ms", "1000"), ("request.timeout.ms", "1000")]);
        assert_eq!(both.expect("the config is valid").default_api_timeout(), SimDuration::from_secs(1));
    }
}
