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
    /// The functions of expressions: the name, the arguments, and what each returns.
    pub functions: Vec<(String, String, String)>,
    /// The guarantees that are checked.
    pub laws: Vec<Completion>,
    /// The configs of topics.
    pub topic_configs: Vec<Completion>,
    /// The configs of brokers.
    pub broker_configs: Vec<Completion>,
}

/// How a command or a tool is used.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage {
    /// Its name.
    pub name: String,
    /// What it does.
    pub about: String,
    /// Its subcommands, such as `describe`.
    pub commands: Vec<Usage>,
    /// Its flags.
    pub flags: Vec<Completion>,
    /// The flags that take a value.
    pub valued: Vec<String>,
}

impl Usage {
    pub(super) fn completion(&self) -> Completion {
        Completion { text: self.name.clone(), about: self.about.clone() }
    }
}

impl Vocabulary {
    /// The output of `help`.
    pub fn help(&self) -> String {
        let row = |name: &str, about: &str| format!("  {name:<32}{about}\n");
        let rows = |all: &[Usage]| all.iter().map(|it| row(&it.name, &it.about)).collect::<String>();
        let mut text = format!("Kafka’s tools, as any tutorial has them:\n{}", rows(&self.tools));
        text += &format!("\nCommands of this cluster:\n{}", rows(&self.commands));
        text += "\nBreakpoints, behind `break when`; `break list` shows them, `break remove N` removes one:\n";
        text.extend(self.breakpoints.iter().map(|it| row(&it.text, &it.about)));
        text += &row("lag(g) > 100", "any expression becomes true");
        text += "\nValues, for `show`, `expect` and `run until`; numbers can be computed with:\n";
        text.extend(self.functions.iter().map(|(name, takes, about)| row(&format!("{name}({takes})"), about)));
        text + "\nA tool says more with --help.\n"
    }
}
