//! The words that the terminal can complete. Only the engine knows them, so the worker sends them when it starts.

use super::Completion;
use serde::{Deserialize, Serialize};

/// The commands, tools, functions, and configs, each with a short description.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Vocabulary {
    /// The commands of the script language and of the terminal.
    pub commands: Vec<Usage>,
    /// Kafka's tools, named as they are typed: `kafka-topics.sh`.
    pub tools: Vec<Usage>,
    /// The events that `break when` takes.
    pub breakpoints: Vec<Completion>,
    /// Each expression function's name, arguments, and description.
    pub functions: Vec<(String, String, String)>,
    /// The guarantees that are checked.
    pub laws: Vec<Completion>,
    pub topic_configs: Vec<Completion>,
    pub broker_configs: Vec<Completion>,
    pub group_configs: Vec<Completion>,
}

/// How a command or a tool is used.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage {
    pub name: String,
    /// What it does.
    pub about: String,
    pub examples: Vec<String>,
    /// Its subcommands, such as `describe`.
    pub commands: Vec<Usage>,
    pub flags: Vec<Completion>,
    /// The flags that take a value.
    pub valued: Vec<String>,
}

impl Usage {
    pub(super) fn completion(&self) -> Completion {
        Completion { text: self.name.clone(), about: self.about.clone() }
    }
}
