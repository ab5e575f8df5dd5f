//! The configs of a topic, broker, or client, and the commands that change them.

use crate::base::SortedMap;
use crate::text::quoted;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// What a set of configs belongs to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Owner {
    Topic(Arc<str>),
    Broker(i32),
    /// The cluster-wide defaults, which apply unless a broker overrides them.
    Brokers,
    Producer(Arc<str>),
    Consumer(Arc<str>),
    /// Every consumer in a group.
    Group(Arc<str>),
}

impl Owner {
    /// Returns the command that sets a config: `kafka-configs.sh`, or a restart for a client.
    pub fn set_line(&self, name: &str, value: &str) -> String {
        self.set_line_with("restart", name, value)
    }

    /// Like [`Self::set_line`], but `verb` is the command for a client.
    pub(crate) fn set_line_with(&self, verb: &str, name: &str, value: &str) -> String {
        let restart = |kind: &str, client: &str| match name.starts_with("--") {
            true => format!("{verb} {kind} {client} {name} {}", quoted(value)),
            false => format!("{verb} {kind} {client} --command-property {}", quoted(&format!("{name}={value}"))),
        };
        match self {
            Self::Producer(client) => restart("producer", client),
            Self::Consumer(client) => restart("consumer", client),
            Self::Group(group) => restart("group", &quoted(group)),
            _ => {
                // `kafka-configs.sh` needs brackets around a value that contains commas.
                let bracketed = if value.contains(',') { format!("[{value}]") } else { value.to_owned() };
                let escaped = bracketed.replace('\\', "\\\\").replace('"', "\\\"");
                format!("kafka-configs.sh --alter {} --add-config \"{name}={escaped}\"", self.entity_flags())
            }
        }
    }

    /// Returns the command that resets a config to its default.
    pub fn reset_line(&self, config: &KnownConfig) -> Option<String> {
        match self {
            Self::Producer(_) | Self::Consumer(_) | Self::Group(_) => {
                config.default.as_ref().map(|default| self.set_line(&config.name, default))
            }
            _ => Some(format!("kafka-configs.sh --alter {} --delete-config {}", self.entity_flags(), config.name)),
        }
    }

    /// Returns the `kafka-configs.sh` flags that select this owner.
    fn entity_flags(&self) -> String {
        match self {
            Self::Topic(topic) => format!("--entity-type topics --entity-name {topic}"),
            Self::Broker(id) => format!("--entity-type brokers --entity-name {id}"),
            Self::Brokers | Self::Producer(_) | Self::Consumer(_) | Self::Group(_) => {
                "--entity-type brokers --entity-default".into()
            }
        }
    }
}

/// An owner's current config values.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    pub owner: Owner,
    /// Its dynamic configs. For a client, the values in effect that differ from the defaults.
    pub own: SortedMap<Arc<str>, Arc<str>>,
    /// The inherited values that differ from Kafka's defaults, each with its source.
    pub under: SortedMap<Arc<str>, (Arc<str>, Arc<str>)>,
}

/// The configs that can be set on an owner, sorted by name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigCatalog {
    pub owner: Owner,
    pub configs: Vec<KnownConfig>,
}

/// A config's definition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownConfig {
    pub name: String,
    /// The type, as Kafka spells it.
    pub kind: String,
    /// A few configs have no default.
    pub default: Option<String>,
    /// A description, or `None` if the config has no effect in the simulation.
    pub meaning: Option<String>,
    /// If the config can't be changed dynamically on this owner, the reason (KIP-226).
    pub fixed: Option<String>,
}

/// The result of validating the user's input.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    /// The input: a script line, or `name=value`.
    pub text: String,
    /// The error, if it's invalid.
    pub wrong: Option<String>,
    /// Whether it would affect the simulation.
    pub changes: bool,
}
