//! Config handling shared by all clients: value parsing, and Kafka's messages for invalid values.

use super::avro::AvroConfig;
use super::network::NetworkConfig;
use crate::base::{Endpoint, SimDuration, nearest};
use crate::network::Login;
use crate::wire::MAX_STRING_BYTES;
use crate::wire::sasl::{Jaas, Mechanism};
use serde::{Deserialize, Serialize};
use std::fmt;

/// A config error. It uses Kafka's message where there is one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigError(pub String);

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for ConfigError {}

/// The parts of a [`ConfigError`]'s message that identify its kind.
const INVALID_PREFIX: &str = "Invalid ";
const UNKNOWN_PREFIX: &str = "Kafka 4.1 has no config ";
const SUGGESTION_PREFIX: &str = "; did you mean ";
const UNSIMULATED_SUFFIX: &str = " isn't simulated";

/// A typed view of a [`ConfigError`], which is released and can only contain its message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConfigErrorKind<'a> {
    /// The value has the wrong type or format, or is out of range.
    InvalidValue,
    /// The client has no config with this name. Kafka's clients only log that.
    Unknown { suggestion: Option<&'a str> },
    /// Kafka accepts the setting, which is usually `name=value`, but it isn't simulated.
    Unsimulated { setting: &'a str },
    /// Any other problem, such as a conflict between configs.
    Other,
}

impl<'a> ConfigErrorKind<'a> {
    /// Classifies the message of a [`ConfigError`], or of the `ConfigException` that reports it.
    pub fn of(message: &'a str) -> Self {
        if message.starts_with(INVALID_PREFIX) {
            Self::InvalidValue
        } else if message.starts_with(UNKNOWN_PREFIX) {
            let suggestion = message.split_once(SUGGESTION_PREFIX).map(|(_, name)| name.trim_end_matches('?'));
            Self::Unknown { suggestion }
        } else if let Some((setting, _)) = message.split_once(UNSIMULATED_SUFFIX) {
            Self::Unsimulated { setting }
        } else {
            Self::Other
        }
    }

    pub fn is_unknown(self) -> bool {
        matches!(self, Self::Unknown { .. })
    }

    pub fn is_unsimulated(self) -> bool {
        matches!(self, Self::Unsimulated { .. })
    }
}

/// The configs shared by producers and consumers (`CommonClientConfigs`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommonClientConfigs {
    /// `client.id`. Defaults to the client's name in the simulation.
    pub client_id: Option<String>,
    /// `request.timeout.ms`: how long to wait for a response.
    pub request_timeout: SimDuration,
    /// `retry.backoff.ms`: the initial delay before a retry.
    pub retry_backoff: SimDuration,
    /// `retry.backoff.max.ms`: the maximum delay before a retry.
    pub retry_backoff_max: SimDuration,
    /// `reconnect.backoff.ms`: the initial delay before reconnecting.
    pub reconnect_backoff: SimDuration,
    /// `reconnect.backoff.max.ms`, if set. Setting only `reconnect.backoff.ms` disables exponential backoff.
    pub given_reconnect_backoff_max: Option<SimDuration>,
    /// `metadata.max.age.ms`: the maximum time between metadata refreshes.
    pub metadata_max_age: SimDuration,
    /// `metadata.recovery.strategy`: whether to return to the bootstrap servers when no broker is reachable (KIP-899).
    pub rebootstrap: bool,
    /// `metadata.recovery.rebootstrap.trigger.ms`: how long to go without metadata before rebootstrapping anyway
    /// (KIP-1102).
    pub rebootstrap_trigger: SimDuration,
    /// `bootstrap.servers`. If empty, the simulation supplies the default.
    pub bootstrap: Vec<Endpoint>,
    /// Whether `security.protocol` is `SASL_PLAINTEXT`.
    pub uses_sasl: bool,
    /// `sasl.mechanism`, if set.
    pub sasl_mechanism: Option<String>,
    /// `sasl.jaas.config`, which contains the user name and password.
    pub sasl_jaas_config: Option<String>,
    pub avro: AvroConfig,
    /// Not a Kafka config. Tells the simulation whether the client runs in a container or on the host, if specified.
    pub is_in_docker: Option<bool>,
    /// Not a Kafka config. Tells the simulation which cluster's brokers to use as bootstrap servers.
    pub cluster: Option<String>,
}

impl Default for CommonClientConfigs {
    fn default() -> Self {
        Self {
            client_id: None,
            request_timeout: SimDuration::from_secs(30),
            retry_backoff: SimDuration::from_millis(100),
            retry_backoff_max: SimDuration::from_secs(1),
            reconnect_backoff: SimDuration::from_millis(50),
            given_reconnect_backoff_max: None,
            metadata_max_age: SimDuration::from_secs(300),
            rebootstrap: true,
            rebootstrap_trigger: SimDuration::from_secs(300),
            bootstrap: Vec::new(),
            uses_sasl: false,
            sasl_mechanism: None,
            sasl_jaas_config: None,
            avro: AvroConfig::default(),
            is_in_docker: None,
            cluster: None,
        }
    }
}

/// Configs that aren't simulated. Only Kafka's default value is accepted.
const UNSIMULATED_DEFAULTS: [(&str, &str); 9] = [
    ("client.dns.lookup", "use_all_dns_ips"),
    ("connections.max.idle.ms", "540000"),
    ("enable.metrics.push", "true"),
    ("metrics.num.samples", "2"),
    ("metrics.recording.level", "INFO"),
    ("metrics.sample.window.ms", "30000"),
    ("send.buffer.bytes", "131072"),
    ("socket.connection.setup.timeout.max.ms", "30000"),
    ("socket.connection.setup.timeout.ms", "10000"),
];

/// The other configs common to all clients. SASL and TLS configs are recognized by their prefix.
const COMMON_CONFIG_NAMES: [&str; 15] = [
    "bootstrap.servers",
    "client.id",
    "config.providers",
    "interceptor.classes",
    "metadata.max.age.ms",
    "metadata.recovery.rebootstrap.trigger.ms",
    "metadata.recovery.strategy",
    "metric.reporters",
    "reconnect.backoff.max.ms",
    "reconnect.backoff.ms",
    "request.timeout.ms",
    "retry.backoff.max.ms",
    "retry.backoff.ms",
    "security.protocol",
    "security.providers",
];

pub(super) struct ClientSpecificConfigs {
    pub(super) names: &'static [&'static str],
    /// Configs that aren't simulated, with Kafka's defaults.
    pub(super) unsimulated_defaults: &'static [(&'static str, &'static str)],
    pub(super) codec: CodecKind,
}

/// Whether a client serializes records or deserializes them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CodecKind {
    Serializer,
    Deserializer,
}

impl CodecKind {
    /// Returns the suffix of its class names.
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Serializer => "Serializer",
            Self::Deserializer => "Deserializer",
        }
    }
}

/// The types of Kafka's built-in serializers and deserializers, and whether each one leaves text bytes unchanged.
/// Simulated producers only send text.
const CODECS: [(&str, bool); 13] = [
    ("Boolean", false),
    ("ByteArray", true),
    ("ByteBuffer", true),
    ("Bytes", true),
    ("Double", false),
    ("Float", false),
    ("Integer", false),
    ("List", false),
    ("Long", false),
    ("Short", false),
    ("String", true),
    ("UUID", true),
    ("Void", false),
];

impl CommonClientConfigs {
    /// Sets a config that isn't specific to one kind of client. Fails if Kafka would reject the value, the config isn't
    /// simulated, or the name is unknown.
    pub(super) fn set(&mut self, name: &str, value: &str, specific: &ClientSpecificConfigs) -> Result<(), ConfigError> {
        if self.set_common(name, value)?
            || UNSIMULATED_DEFAULTS.iter().chain(specific.unsimulated_defaults).any(|known| *known == (name, value))
        {
            return Ok(());
        }
        if self.avro.set(name, value, specific.codec)? {
            return Ok(());
        }
        if let Some(("key" | "value", codec)) = name.split_once('.')
            && codec == specific.codec.name().to_lowercase()
        {
            return check_codec(name, value, specific.codec);
        }
        let names = || {
            COMMON_CONFIG_NAMES
                .into_iter()
                .chain(UNSIMULATED_DEFAULTS.map(|(name, _)| name))
                .chain(specific.names.iter().copied())
        };
        if names().any(|known| known == name) || name.starts_with("sasl.") || name.starts_with("ssl.") {
            return Err(unsimulated_error(name, value));
        }
        let suggestion =
            nearest(name, &names().collect::<Vec<_>>()).map(|suggestion| format!("{SUGGESTION_PREFIX}{suggestion}?"));
        Err(ConfigError(format!("{UNKNOWN_PREFIX}{name} for this client{}", suggestion.unwrap_or_default())))
    }

    /// Sets one of this struct's configs and returns whether `name` was one. Fails if Kafka would reject the value.
    pub(super) fn set_common(&mut self, name: &str, value: &str) -> Result<bool, ConfigError> {
        match name {
            "client.id" => {
                check_length(name, Some(value))?;
                self.client_id = Some(value.into());
            }
            "request.timeout.ms" => self.request_timeout = parse_int_millis(name, value)?,
            "retry.backoff.ms" => self.retry_backoff = parse_millis(name, value)?,
            "retry.backoff.max.ms" => self.retry_backoff_max = parse_millis(name, value)?,
            "reconnect.backoff.ms" => {
                self.reconnect_backoff = parse_millis(name, value)?;
                self.given_reconnect_backoff_max.get_or_insert(self.reconnect_backoff);
            }
            "reconnect.backoff.max.ms" => self.given_reconnect_backoff_max = Some(parse_millis(name, value)?),
            "metadata.max.age.ms" => self.metadata_max_age = parse_millis(name, value)?,
            "metadata.recovery.strategy" => self.rebootstrap = parse_is_rebootstrap(name, value)?,
            "metadata.recovery.rebootstrap.trigger.ms" => self.rebootstrap_trigger = parse_millis(name, value)?,
            "bootstrap.servers" => self.bootstrap = parse_endpoints(name, value)?,
            "security.protocol" => self.uses_sasl = parse_is_sasl(name, value)?,
            "sasl.mechanism" => self.sasl_mechanism = Some(value.trim().into()),
            "sasl.jaas.config" => self.sasl_jaas_config = Some(value.into()),
            _ => return Ok(false),
        }
        Ok(true)
    }

    /// Returns the client's SASL login, or `None` without SASL. Fails if the SASL configs are incomplete or invalid.
    pub(super) fn login(&self) -> Result<Option<Box<Login>>, ConfigError> {
        if !self.uses_sasl {
            return Ok(None);
        }
        let name = self.sasl_mechanism.as_deref().unwrap_or("GSSAPI");
        let mechanism = Mechanism::named(name).ok_or_else(|| {
            ConfigError(format!(
                "{}: use PLAIN, SCRAM-SHA-256, or SCRAM-SHA-512",
                unsimulated_error("sasl.mechanism", name)
            ))
        })?;
        let missing = "Could not find a 'KafkaClient' entry in the JAAS configuration. System property \
                       'java.security.auth.login.config' is not set";
        let jaas = self.sasl_jaas_config.as_deref().map_or(Err(missing.into()), Jaas::parse).map_err(ConfigError)?;
        let option = |key| jaas.get(key).ok_or_else(|| ConfigError(format!("sasl.jaas.config has no {key}")));
        Ok(Some(Box::new(Login::new(mechanism, option("username")?, option("password")?))))
    }

    /// Sets `bootstrap.servers`. Fails on an invalid address.
    pub fn set_servers(&mut self, servers: &str) -> Result<(), ConfigError> {
        self.set_common("bootstrap.servers", servers).map(drop)
    }

    /// Returns the effective `reconnect.backoff.max.ms`.
    pub fn reconnect_backoff_max(&self) -> SimDuration {
        self.given_reconnect_backoff_max.unwrap_or(SimDuration::from_secs(1))
    }

    /// Builds the network config for a client. `name` and `bootstrap` are the defaults for `client.id` and
    /// `bootstrap.servers`.
    pub(super) fn network(&self, name: &str, bootstrap: Vec<Endpoint>) -> NetworkConfig {
        let bootstrap = if self.bootstrap.is_empty() { bootstrap } else { self.bootstrap.clone() };
        NetworkConfig {
            request_timeout: self.request_timeout,
            retry_backoff: self.retry_backoff,
            retry_backoff_max: self.retry_backoff_max,
            reconnect_backoff: self.reconnect_backoff,
            reconnect_backoff_max: self.reconnect_backoff_max(),
            metadata_max_age: self.metadata_max_age,
            rebootstrap_trigger: self.rebootstrap.then_some(self.rebootstrap_trigger),
            login: self.login().unwrap_or_default(),
            ..NetworkConfig::new(self.client_id.as_deref().unwrap_or(name), bootstrap)
        }
    }
}

/// Builds Kafka's `ConfigException` message for an invalid value.
pub(crate) fn invalid(name: &str, value: &str, reason: &str) -> ConfigError {
    ConfigError(format!("{INVALID_PREFIX}value {value} for configuration {name}: {reason}"))
}

/// Rejects a config value that is sent in requests and is too long for the protocol.
///
/// Java's clients accept such a value, and then fail to serialize every request that contains it.
pub(super) fn check_length(name: &str, value: Option<&str>) -> Result<(), ConfigError> {
    match value.map(str::len).filter(|length| *length > MAX_STRING_BYTES) {
        Some(length) => Err(ConfigError(format!(
            "invalid {name}: the value is {length} bytes long, but Kafka's protocol allows at most {MAX_STRING_BYTES}"
        ))),
        None => Ok(()),
    }
}

/// Builds the error for a real Kafka config that isn't simulated.
pub(super) fn unsimulated_error(name: &str, value: &str) -> ConfigError {
    ConfigError(format!("{name}={value}{UNSIMULATED_SUFFIX}"))
}

/// Checks a config such as `key.serializer`. Accepts Kafka's serializers that leave text unchanged, and all of its
/// deserializers.
fn check_codec(name: &str, value: &str, codec: CodecKind) -> Result<(), ConfigError> {
    let class = value.strip_prefix("org.apache.kafka.common.serialization.").and_then(|c| c.strip_suffix(codec.name()));
    match CODECS.iter().find(|(known, _)| Some(*known) == class) {
        None => Err(invalid(name, value, &format!("Class {value} could not be found."))),
        Some((_, keeps_text)) if *keeps_text || codec == CodecKind::Deserializer => Ok(()),
        Some(_) => Err(unsimulated_error(name, value)),
    }
}

/// Parses an `INT` config within bounds (`ConfigDef.Range`).
pub(super) fn parse_int(name: &str, value: &str, min: i32, max: i32) -> Result<i32, ConfigError> {
    match value.parse::<i32>() {
        Err(_) => Err(invalid(name, value, "Not a number of type INT")),
        Ok(number) if number < min => Err(invalid(name, value, &format!("Value must be at least {min}"))),
        Ok(number) if number > max => Err(invalid(name, value, &format!("Value must be no more than {max}"))),
        Ok(number) => Ok(number),
    }
}

/// Parses a `LONG` config.
pub(super) fn parse_long(name: &str, value: &str, min: i64) -> Result<i64, ConfigError> {
    match value.parse::<i64>() {
        Err(_) => Err(invalid(name, value, "Not a number of type LONG")),
        Ok(number) if number < min => Err(invalid(name, value, &format!("Value must be at least {min}"))),
        Ok(number) => Ok(number),
    }
}

/// Parses a `BOOLEAN` config.
pub(super) fn parse_boolean(name: &str, value: &str) -> Result<bool, ConfigError> {
    match value {
        _ if value.eq_ignore_ascii_case("true") => Ok(true),
        _ if value.eq_ignore_ascii_case("false") => Ok(false),
        _ => Err(invalid(name, value, "Expected value to be either true or false")),
    }
}

/// Checks that a value is one of `allowed` (`ConfigDef.ValidString`).
pub(super) fn check_one_of(name: &str, value: &str, allowed: &[&str]) -> Result<(), ConfigError> {
    match allowed.contains(&value) {
        true => Ok(()),
        false => Err(invalid(name, value, &format!("String must be one of: {}", allowed.join(", ")))),
    }
}

/// Parses a `LONG` duration in milliseconds, capped at about 136 years.
pub(super) fn parse_millis(name: &str, value: &str) -> Result<SimDuration, ConfigError> {
    let number = parse_long(name, value, 0)? as u64;
    Ok(SimDuration::from_millis(number.min(u64::from(u32::MAX) * 1_000)))
}

/// Parses `metadata.recovery.strategy`.
pub(super) fn parse_is_rebootstrap(name: &str, value: &str) -> Result<bool, ConfigError> {
    match value.to_ascii_lowercase().as_str() {
        "rebootstrap" => Ok(true),
        "none" => Ok(false),
        _ => Err(invalid(name, value, "String must be one of (case insensitive): REBOOTSTRAP, NONE")),
    }
}

/// Parses `security.protocol`.
fn parse_is_sasl(name: &str, value: &str) -> Result<bool, ConfigError> {
    match value.trim().to_ascii_uppercase().as_str() {
        "PLAINTEXT" => Ok(false),
        "SASL_PLAINTEXT" => Ok(true),
        "SSL" | "SASL_SSL" => Err(unsimulated_error(name, value)),
        _ => {
            let reason = "String must be one of (case insensitive): SASL_SSL, PLAINTEXT, SSL, SASL_PLAINTEXT";
            Err(invalid(name, value, reason))
        }
    }
}

/// Parses an `INT` duration in milliseconds.
pub(super) fn parse_int_millis(name: &str, value: &str) -> Result<SimDuration, ConfigError> {
    Ok(SimDuration::from_millis(parse_int(name, value, 0, i32::MAX)? as u64))
}

/// Parses `host:port,host:port` (`ClientUtils.parseAndValidateAddresses`).
pub(super) fn parse_endpoints(name: &str, value: &str) -> Result<Vec<Endpoint>, ConfigError> {
    let endpoint = |url: &str| {
        // A listener name before `://` is ignored, and an empty host is the local machine.
        let address = url.split_once("://").map_or(url, |(_, address)| address);
        let parts = address.trim().rsplit_once(':');
        let parts = parts.map(|(host, port)| (if host.is_empty() { "localhost" } else { host }, port));
        let parsed = parts.and_then(|(host, port)| Some(Endpoint { host: host.into(), port: port.parse().ok()? }));
        parsed.ok_or_else(|| ConfigError(format!("{INVALID_PREFIX}url in {name}: {}", url.trim())))
    };
    value.split(',').filter(|url| !url.trim().is_empty()).map(endpoint).collect()
}

#[cfg(test)]
mod tests {
    use super::ConfigErrorKind;
    use crate::client::ConsumerConfig;

    #[test]
    fn errors_have_kinds() {
        for (name, value, kind) in [
            ("max.poll.records", "0", ConfigErrorKind::InvalidValue),
            ("max.poll.records", "it isn't simulated", ConfigErrorKind::InvalidValue),
            ("bootstrap.servers", "localhost", ConfigErrorKind::InvalidValue),
            ("client.idd", "a", ConfigErrorKind::Unknown { suggestion: Some("client.id") }),
            ("security.protocol", "SSL", ConfigErrorKind::Unsimulated { setting: "security.protocol=SSL" }),
            ("group.instance.id", "..", ConfigErrorKind::Other),
        ] {
            let error = ConsumerConfig::default().set(name, value).unwrap_err();
            assert_eq!(ConfigErrorKind::of(&error.0), kind, "{error}");
        }
    }
}
