//! The configs of a topic, broker, or client, and the commands that change them.

use crate::base::SortedMap;
use crate::text::quoted;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Whose configs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Owner {
    /// A topic's.
    Topic(Arc<str>),
    /// A broker's.
    Broker(i32),
    /// All brokers' where they have none of their own: the cluster-wide defaults.
    Brokers,
    /// A producer's, by its name.
    Producer(Arc<str>),
    /// A consumer's, by its name.
    Consumer(Arc<str>),
}

impl Owner {
    /// The line that sets a config, which kafka-configs.sh does, or for a client starting it again.
    pub fn set_line(&self, name: &str, value: &str) -> String {
        let restart = |kind: &str, client: &str| match name.starts_with("--") {
            true => format!("restart {kind} {client} {name} {}", quoted(value)),
            false => format!("restart {kind} {client} --{kind}-property {}", quoted(&format!("{name}={value}"))),
        };
        match self {
            Self::Producer(client) => restart("producer", client),
            Self::Consumer(client) => restart("consumer", client),
            _ => {
                // A value with commas stands in brackets, as the tool wants it.
                let given = if value.contains(',') { format!("[{value}]") } else { value.to_owned() };
                let given = given.replace('\\', "\\\\").replace('"', "\\\"");
                format!("kafka-configs.sh --alter {} --add-config \"{name}={given}\"", self.entity())
            }
        }
    }

    /// The line that gives a config its default back.
    pub fn reset_line(&self, config: &KnownConfig) -> Option<String> {
        match self {
            Self::Producer(_) | Self::Consumer(_) => {
                config.default.as_ref().map(|default| self.set_line(&config.name, default))
            }
            _ => Some(format!("kafka-configs.sh --alter {} --delete-config {}", self.entity(), config.name)),
        }
    }

    /// The words that name it to kafka-configs.sh.
    fn entity(&self) -> String {
        match self {
            Self::Topic(topic) => format!("--entity-type topics --entity-name {topic}"),
            Self::Broker(id) => format!("--entity-type brokers --entity-name {id}"),
            Self::Brokers | Self::Producer(_) | Self::Consumer(_) => "--entity-type brokers --entity-default".into(),
        }
    }
}

/// Configs as they are set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// Whose they are.
    pub owner: Owner,
    /// What is set on it while the cluster runs; for a client, what is in force and not the default.
    pub own: SortedMap<Arc<str>, Arc<str>>,
    /// What holds where nothing is set on it and that is not Kafka's default: the value, and where it is set.
    pub under: SortedMap<Arc<str>, (Arc<str>, Arc<str>)>,
}

/// The configs that can be set on an owner, by name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Catalogue {
    /// Whose.
    pub owner: Owner,
    /// The configs.
    pub configs: Vec<KnownConfig>,
}

/// A config that Kafka knows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownConfig {
    /// Its name.
    pub name: String,
    /// Its type, as Kafka writes it.
    pub kind: String,
    /// Its default; a few have none.
    pub default: Option<String>,
    /// What it means; none when it changes nothing here.
    pub meaning: Option<String>,
    /// Why it cannot be set on this owner while the cluster runs, if it cannot (KIP-226).
    pub fixed: Option<String>,
}

/// Whether what somebody types would do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    /// What was typed: a line of the script language, or `name=value`.
    pub text: String,
    /// What is wrong with it.
    pub wrong: Option<String>,
    /// Whether it would change what happens.
    pub changes: bool,
}
