//! Collects the terminal's vocabulary from the engine's tables and from each tool's `--help`.

use crate::check::GUARANTEES;
use crate::cluster::config_defs;
use crate::script::{BREAKPOINTS, VERBS, Verb, all_functions};
use crate::tools::{self, Invocation, Reading};
use std::sync::LazyLock;
use terrarium_model::scene::Scene;
use terrarium_model::terminal::{self, Completion, Completions, Usage, Vocabulary};

/// The terminal's commands that aren't part of the script language.
const TERMINAL_COMMANDS: [Verb; 5] = [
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
    static VOCABULARY: LazyLock<Vocabulary> = LazyLock::new(build_vocabulary);
    &VOCABULARY
}

/// Returns the output of `help`.
pub fn help() -> String {
    vocabulary().help()
}

/// Returns the completions for `line`.
pub fn complete(line: &str, scene: &Scene) -> Completions {
    terminal::complete(line, scene, vocabulary())
}

fn build_vocabulary() -> Vocabulary {
    let command = |verb: &Verb| Usage {
        name: verb.name.into(),
        about: verb.about.into(),
        examples: verb.examples.iter().map(|line| (*line).into()).collect(),
        flags: verb.flags.iter().map(|(flag, about)| completion(flag, about)).collect(),
        ..Usage::default()
    };
    let tool =
        |(name, extension): (&str, &str)| Some(Usage { name: format!("{name}{extension}"), ..tool_usage(name, None)? });
    let tools = tools::names().map(|name| (name, ".sh")).chain(tools::other_names().map(|name| (name, "")));
    let topic_config_names = config_defs::topic_configs().iter().map(|key| key.name);
    let broker_config_names =
        config_defs::broker_configs().iter().chain(config_defs::dynamic_broker_configs()).map(|key| key.name);
    Vocabulary {
        commands: VERBS.iter().chain(&TERMINAL_COMMANDS).map(command).collect(),
        tools: tools.filter_map(tool).collect(),
        breakpoints: BREAKPOINTS.map(|(text, about)| completion(text, about)).into(),
        functions: all_functions().map(|it| (it.name.into(), it.takes.into(), it.about.into())).collect(),
        laws: GUARANTEES.map(|(name, title)| completion(name, title)).into(),
        topic_configs: topic_config_names
            .map(|name| completion(name, config_defs::topic_config_description(name).unwrap_or_default()))
            .collect(),
        broker_configs: broker_config_names
            .filter(|name| !name.starts_with("internal."))
            .map(|name| completion(name, config_defs::broker_config_description(name).unwrap_or_default()))
            .collect(),
        group_configs: config_defs::group_configs().iter().map(|key| completion(key.name, "")).collect(),
    }
}

fn completion(text: &str, about: &str) -> Completion {
    Completion { text: text.into(), about: about.into() }
}

/// Reads the `--help` of a tool or of one of its subcommands. Returns `None` if the tool isn't simulated.
fn tool_usage(tool: &str, command: Option<&str>) -> Option<Usage> {
    let Ok(Reading::Ends(output)) = Invocation::new(tool, command.into_iter().chain(["--help"])).read() else {
        return None;
    };
    let mut help = Usage::default();
    let text = output.stdout + &output.stderr;
    let mut is_in_commands = false;
    let is_sentence = |line: &&str| line.starts_with(char::is_uppercase) && !line.starts_with("Option");
    help.about = text.lines().find(is_sentence).unwrap_or_default().trim_end_matches('.').to_owned();
    for line in text.lines() {
        if line.is_empty() || line.ends_with(':') {
            is_in_commands = line.starts_with("positional");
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
                help.flags.push(completion(flag, about));
            }
            None if is_in_commands => {
                let subcommand_usage = if command.is_none() { tool_usage(tool, Some(title)) } else { None };
                help.commands.push(Usage {
                    name: title.into(),
                    about: about.into(),
                    ..subcommand_usage.unwrap_or_default()
                });
            }
            None => {}
        }
    }
    Some(help)
}

fn is_flag(word: &str) -> bool {
    word.strip_prefix("--").is_some_and(|name| name.starts_with(|c: char| c.is_ascii_lowercase()))
}
