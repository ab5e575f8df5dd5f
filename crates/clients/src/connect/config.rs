//! Worker configs (`DistributedConfig`), and the property lists of connectors and tasks.

use super::settings::invalid_value_message;
use crate::base::{Json, OrdMap, SimDuration, nearest};
use crate::client::{ConfigErrorKind, ConsumerConfig, ProducerConfig};
use serde::{Deserialize, Serialize};

/// Name-value pairs in insertion order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Properties(pub(super) Vec<(String, String)>);

impl Properties {
    /// Returns a trimmed value, or `None` if it's missing or blank.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(key, _)| key == name).map(|(_, value)| value.trim()).filter(|value| !value.is_empty())
    }

    pub(super) fn set(&mut self, name: &str, value: &str) {
        match self.0.iter_mut().find(|(key, _)| key == name) {
            Some((_, old)) => value.clone_into(old),
            None => self.0.push((name.into(), value.into())),
        }
    }

    pub(super) fn to_json(&self) -> Json {
        Json::object(self.0.iter().map(|(key, value)| (key.as_str(), value.as_str().into())))
    }

    /// Parses a JSON object whose values are strings, numbers, or booleans.
    pub(super) fn from_json(json: &Json) -> Option<Self> {
        let Json::Object(fields) = json else { return None };
        let mut properties = Self::default();
        let mut positions = OrdMap::new();
        for (name, value) in fields {
            let value = match value {
                Json::Text(text) => text.clone(),
                Json::Null => continue,
                Json::Array(_) | Json::Object(_) => return None,
                scalar => scalar.to_string(),
            };
            let position = *positions.entry(name.as_str()).or_insert(properties.0.len());
            match properties.0.get_mut(position) {
                Some((_, old)) => *old = value,
                None => properties.0.push((name.clone(), value)),
            }
        }
        Some(properties)
    }
}

/// Numeric configs as `(name, default, minimum, maximum)`.
const NUMBER_CONFIGS: [(&str, i32, i32, i32); 10] = [
    ("offset.flush.interval.ms", 60_000, 1, i32::MAX),
    ("scheduled.rebalance.max.delay.ms", 300_000, 0, i32::MAX),
    ("session.timeout.ms", 10_000, 1, i32::MAX),
    ("heartbeat.interval.ms", 3_000, 1, i32::MAX),
    ("rebalance.timeout.ms", 60_000, 1, i32::MAX),
    ("offset.storage.partitions", 25, 1, 1_000),
    ("status.storage.partitions", 5, 1, 1_000),
    ("config.storage.replication.factor", 3, 1, 32_767),
    ("offset.storage.replication.factor", 3, 1, 32_767),
    ("status.storage.replication.factor", 3, 1, 32_767),
];

/// String configs, with their values from Kafka's `config/connect-distributed.properties`.
const STRING_CONFIGS: [(&str, &str); 8] = [
    ("group.id", "connect-cluster"),
    ("config.storage.topic", "connect-configs"),
    ("offset.storage.topic", "connect-offsets"),
    ("status.storage.topic", "connect-status"),
    ("key.converter", "org.apache.kafka.connect.json.JsonConverter"),
    ("value.converter", "org.apache.kafka.connect.json.JsonConverter"),
    ("key.converter.schemas.enable", "true"),
    ("value.converter.schemas.enable", "true"),
];

/// The first words of Kafka's other worker configs, which aren't simulated.
const UNSIMULATED_PREFIXES: &str = "access admin bootstrap client config connect connections connector exactly header inter \
    listeners metadata metric metrics plugin receive reconnect request response rest retry sasl security send ssl \
    task topic worker";

/// Client configs that have no effect, because the simulated tasks set or bypass them.
const OVERRIDDEN_CLIENT_CONFIGS: [&str; 3] = ["enable.auto.commit", "auto.commit.interval.ms", "transactional.id"];

/// Returns whether a config of a task's `producer` or `consumer` has an effect. Fails if its value is invalid.
pub(super) fn is_client_config(client: &str, name: &str, value: &str) -> Result<bool, String> {
    let result = match client {
        "producer" => ProducerConfig::default().set(name, value),
        _ => ConsumerConfig::default().set(name, value),
    };
    match result {
        Err(error) if ConfigErrorKind::of(&error.0) == ConfigErrorKind::InvalidValue => Err(error.0),
        result => Ok(result.is_ok() && !OVERRIDDEN_CLIENT_CONFIGS.contains(&name) && !name.ends_with("serializer")),
    }
}

/// A worker's configs, with Kafka's names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkerConfig {
    given: Properties,
}

impl WorkerConfig {
    /// Sets a config. Fails if the value is invalid, Kafka has no such config, or the converter isn't simulated.
    pub fn set(&mut self, name: &str, value: &str) -> Result<(), String> {
        let (first, rest) = name.split_once('.').unwrap_or((name, ""));
        if matches!(first, "producer" | "consumer") {
            is_client_config(first, rest, value)?;
        } else if let Some((.., min, max)) = NUMBER_CONFIGS.iter().find(|(known, ..)| *known == name) {
            let number: i32 =
                value.trim().parse().map_err(|_| invalid_value_message(name, value, "Not a number of type INT"))?;
            if number > *max {
                return Err(format!("{name}={value} isn't simulated: the limit is {max}"));
            }
            // -1 stands for the broker's default.
            if number < *min && (number != -1 || !rest.starts_with("storage.")) {
                return Err(invalid_value_message(name, value, &format!("Value must be at least {min}")));
            }
        } else if matches!(name, "key.converter" | "value.converter") {
            super::converters::check_class(name, value.trim()).map_err(|(_, message)| message)?;
        } else if rest == "converter.schemas.enable" && value.trim().to_ascii_lowercase().parse::<bool>().is_err() {
            return Err(invalid_value_message(name, value, "Expected value to be either true or false"));
        } else if !simulated_config_names().any(|known| known == name) {
            let is_real = UNSIMULATED_PREFIXES.split(' ').any(|word| word == first)
                || ["converter.", "storage.", "flush.timeout.ms"].iter().any(|part| rest.starts_with(part));
            if !is_real {
                let suggestion = nearest(name, &simulated_config_names().collect::<Vec<_>>())
                    .map(|suggestion| format!("; did you mean {suggestion}?"));
                return Err(format!("Kafka has no worker config {name}{}", suggestion.unwrap_or_default()));
            }
        }
        self.given.set(name, value);
        Ok(())
    }

    /// Returns the names of the given configs that have no effect in the simulation.
    pub fn ignored(&self) -> Vec<String> {
        let is_read = |name: &str, value: &str| match name.split_once('.') {
            Some((client @ ("producer" | "consumer"), rest)) => is_client_config(client, rest, value) == Ok(true),
            _ => simulated_config_names().any(|known| known == name),
        };
        self.given.0.iter().filter(|(name, value)| !is_read(name, value)).map(|(name, _)| name.clone()).collect()
    }

    /// Checks that the configs are consistent with each other.
    pub fn validate(&self) -> Result<(), String> {
        let [configs, offsets, statuses] = self.topics();
        if configs == offsets || offsets == statuses || configs == statuses {
            return Err("invalid worker config: the config, offset, and status topics must all be different".into());
        }
        match self.number("heartbeat.interval.ms") < self.number("session.timeout.ms") {
            true => Ok(()),
            false => Err("Heartbeat must be set lower than the session timeout".into()),
        }
    }

    /// Caps the default replication factors at the number of brokers. Explicit settings are left alone.
    pub fn capped_to_brokers(mut self, brokers: usize) -> Self {
        for (name, ..) in NUMBER_CONFIGS.iter().filter(|(name, ..)| name.ends_with(".replication.factor")) {
            if self.given.get(name).is_none() {
                self.given.set(name, &brokers.clamp(1, 3).to_string());
            }
        }
        self
    }

    pub(super) fn string(&self, name: &str) -> &str {
        let default = || STRING_CONFIGS.iter().find(|(known, _)| *known == name).map(|(_, value)| *value);
        self.given.get(name).or_else(default).expect("the config is listed in NAMES")
    }

    pub(super) fn number(&self, name: &str) -> i32 {
        let (_, default, ..) =
            NUMBER_CONFIGS.iter().find(|(known, ..)| *known == name).expect("the config is listed in NUMBERS");
        self.given.get(name).and_then(|value| value.parse().ok()).unwrap_or(*default)
    }

    pub(super) fn duration(&self, name: &str) -> SimDuration {
        SimDuration::from_millis(self.number(name) as u64)
    }

    /// Returns the names of the config, offset, and status topics.
    pub(super) fn topics(&self) -> [&str; 3] {
        ["config.storage.topic", "offset.storage.topic", "status.storage.topic"].map(|name| self.string(name))
    }

    /// Returns the configs for a task's `producer` or `consumer`.
    pub(super) fn client_configs(&self, client: &str) -> Vec<(String, String)> {
        let client_config = |(name, value): &(String, String)| {
            let name = name.strip_prefix(client)?.strip_prefix('.')?;
            (is_client_config(client, name, value) == Ok(true)).then(|| (name.to_owned(), value.clone()))
        };
        self.given.0.iter().filter_map(client_config).collect()
    }
}

/// Returns the names of the simulated configs. The worker can't read any others.
fn simulated_config_names<'a>() -> impl Iterator<Item = &'a str> {
    STRING_CONFIGS.iter().map(|it| it.0).chain(NUMBER_CONFIGS.iter().map(|it| it.0))
}
