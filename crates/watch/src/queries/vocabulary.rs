//! Collects the terminal's vocabulary from the engine's tables and from each tool's `--help`.

use crate::check::LAWS;
use crate::cluster::config_defs;
use crate::script::{BREAKPOINTS, VERBS, Verb, all_functions};
use crate::tools::{self, Invocation, Reading};
use std::sync::LazyLock;
use terrarium_model::scene::Scene;
use terrarium_model::terminal::{self, Completion, Completions, Usage, Vocabulary};

/// The terminal's commands that aren't part of the script language.
const OTHERS: [Verb; 5] = [
    Verb { name: "ls", about: "lists files", examples: &["ls"], flags: &[] },
    Verb { name: "cat", about: "prints a file", examples: &["cat note.txt"], flags: &[] },
    Verb {
        name: "echo",
        about: "prints text or writes it to a file",
        examples: &["echo hello > note.txt"],
        flags: &[],
    },
    Verb { name: "help", about: "explains a command, a tool, or a function", examples: &["help crash"], flags: &[] },
    Verb { name: "clear", about: "clears the page's terminal", examples: &["clear"], flags: &[] },
];

/// Returns everything that the terminal can complete.
pub fn vocabulary() -> &'static Vocabulary {
    static ALL: LazyLock<Vocabulary> = LazyLock::new(collect);
    &ALL
}

/// Returns the output of `help`.
pub fn help() -> String {
    vocabulary().help()
}

/// Returns the completions for `line`.
pub fn complete(line: &str, scene: &Scene) -> Completions {
    terminal::complete(line, scene, vocabulary())
}

fn collect() -> Vocabulary {
    let command = |verb: &Verb| Usage {
        name: verb.name.into(),
        about: verb.about.into(),
        examples: verb.examples.iter().map(|line| (*line).into()).collect(),
        flags: verb.flags.iter().map(|(flag, about)| item(flag, about)).collect(),
        ..Usage::default()
    };
    let tool =
        |(name, ending): (&str, &str)| Some(Usage { name: format!("{name}{ending}"), ..tool_usage(name, None)? });
    let tools = tools::names().map(|name| (name, ".sh")).chain(tools::other_names().map(|name| (name, "")));
    let of_topics = config_defs::topic_configs().iter().map(|key| key.name);
    let of_brokers =
        config_defs::broker_configs().iter().chain(config_defs::dynamic_broker_configs()).map(|key| key.name);
    Vocabulary {
        commands: VERBS.iter().chain(&OTHERS).map(command).collect(),
        tools: tools.filter_map(tool).collect(),
        breakpoints: BREAKPOINTS.map(|(text, about)| item(text, about)).into(),
        functions: all_functions().map(|it| (it.name.into(), it.takes.into(), it.about.into())).collect(),
        laws: LAWS.map(|(name, title)| item(name, title)).into(),
        topic_configs: of_topics
            .map(|name| item(name, config_defs::topic_config_meaning(name).unwrap_or_default()))
            .collect(),
        broker_configs: of_brokers
            .filter(|name| !name.starts_with("internal."))
            .map(|name| item(name, config_defs::broker_config_meaning(name).unwrap_or_default()))
            .collect(),
        group_configs: config_defs::group_configs().iter().map(|key| item(key.name, "")).collect(),
    }
}

fn item(text: &str, about: &str) -> Completion {
    Completion { text: text.into(), about: about.into() }
}

/// Reads the `--help` of a tool or of one of its subcommands. Returns `None` if the tool isn't simulated.
fn tool_usage(tool: &str, command: Option<&str>) -> Option<Usage> {
    let Ok(Reading::Ends(output)) = Invocation::new(tool, command.into_iter().chain(["--help"])).read() else {
        return None;
    };
    let mut help = Usage::default();
    let text = output.stdout + &output.stderr;
    let mut are_commands = false;
    let is_sentence = |line: &&str| line.starts_with(char::is_uppercase) && !line.starts_with("Option");
    help.about = text.lines().find(is_sentence).unwrap_or_default().trim_end_matches('.').to_owned();
    for line in text.lines() {
        if line.is_empty() || line.ends_with(':') {
            are_commands = line.starts_with("positional");
            continue;
        }
        let Some((title, about)) = line.trim_start().split_once("  ") else { continue };
        let about = about.trim().trim_end_matches('.');
        let mut words = title.split_whitespace().skip_while(|word| !is_flag(word));
        match words.next() {
            Some(flag) => {
                if words.next().is_some() {
                    help.valued.push(flag.to_owned());
                }
                help.flags.push(item(flag, about));
            }
            None if are_commands => {
                let own = if command.is_none() { tool_usage(tool, Some(title)) } else { None };
                help.commands.push(Usage { name: title.into(), about: about.into(), ..own.unwrap_or_default() });
            }
            None => {}
        }
    }
    Some(help)
}

fn is_flag(word: &str) -> bool {
    word.strip_prefix("--").is_some_and(|name| name.starts_with(|c: char| c.is_ascii_lowercase()))
}
