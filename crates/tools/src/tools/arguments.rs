//! Parses arguments like argparse4j, which Kafka's tools with subcommands use.

use super::out::ToolOutput;
use super::{Rejection, UnsimulatedFeature};
use crate::base::Sort;

/// The definition of an argument.
#[derive(Clone, Copy, Debug)]
pub(super) struct Argument {
    /// The first name is the canonical one.
    pub(super) names: &'static [&'static str],
    pub(super) kind: ArgumentKind,
    pub(super) is_required: bool,
    /// Whether the simulator supports this argument.
    pub(super) is_simulated: bool,
    /// Whether it was added after Kafka 4.1. It then can't make an older argument's abbreviation ambiguous.
    is_after_4_1: bool,
    /// The allowed values. If empty, any value is allowed.
    pub(super) choices: &'static [&'static str],
    pub(super) help: &'static str,
}

/// The kind of value that an argument takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ArgumentKind {
    Switch,
    Text,
    /// One or more strings, up to the next argument.
    Texts,
    Int,
    Long,
    Double,
}

const fn argument(names: &'static [&'static str], kind: ArgumentKind, help: &'static str) -> Argument {
    Argument { names, kind, is_required: false, is_simulated: true, is_after_4_1: false, choices: &[], help }
}

pub(super) const fn flag(names: &'static [&'static str], help: &'static str) -> Argument {
    argument(names, ArgumentKind::Switch, help)
}

pub(super) const fn text(names: &'static [&'static str], help: &'static str) -> Argument {
    argument(names, ArgumentKind::Text, help)
}

pub(super) const fn texts(names: &'static [&'static str], help: &'static str) -> Argument {
    argument(names, ArgumentKind::Texts, help)
}

pub(super) const fn long(names: &'static [&'static str], help: &'static str) -> Argument {
    argument(names, ArgumentKind::Long, help)
}

pub(super) const fn double(names: &'static [&'static str], help: &'static str) -> Argument {
    argument(names, ArgumentKind::Double, help)
}

pub(super) const fn int(names: &'static [&'static str], help: &'static str) -> Argument {
    argument(names, ArgumentKind::Int, help)
}

impl Argument {
    pub(super) const fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    /// Marks an argument that Kafka has but the simulator doesn't support.
    pub(super) const fn unsimulated(self) -> Self {
        Self { is_simulated: false, ..self }
    }

    /// Marks an argument that Kafka 4.1's tool doesn't have.
    pub(super) const fn added_after_4_1(self) -> Self {
        Self { is_after_4_1: true, ..self }
    }

    pub(super) const fn with_choices(self, choices: &'static [&'static str]) -> Self {
        Self { choices, ..self }
    }

    fn display_name(&self) -> String {
        self.names.join("/")
    }
}

/// The parser for a tool or one of its subcommands.
#[derive(Clone, Copy, Debug)]
pub(super) struct Parser {
    /// The subcommand's name, or empty for the top-level parser.
    pub(super) name: &'static str,
    /// The usage line, as Kafka's tool prints it.
    pub(super) usage: &'static str,
    pub(super) help: &'static str,
    pub(super) arguments: &'static [Argument],
    /// Whether the simulator supports this subcommand.
    pub(super) is_simulated: bool,
}

/// A tool's top-level parser and its subcommands, if any.
#[derive(Clone, Copy, Debug)]
pub(super) struct Grammar {
    pub(super) tool: &'static str,
    pub(super) main: Parser,
    pub(super) commands: &'static [Parser],
    /// The exit status of `--help`. It's nonzero for tools that call `parseArgsOrFail`.
    pub(super) help_exit: i32,
}

/// The parsed arguments.
#[derive(Clone, Debug)]
pub(super) struct Arguments {
    pub(super) command: &'static str,
    values: Vec<(&'static str, String)>,
}

impl Arguments {
    pub(super) fn has(&self, name: &str) -> bool {
        self.values.iter().any(|(key, _)| *key == name)
    }

    /// Returns the argument's last value.
    pub(super) fn value_of(&self, name: &str) -> Option<&str> {
        self.values_of(name).last()
    }

    /// Returns the path given with `--command-config`, or with that option's `old_name`.
    pub(super) fn command_config(&self, old_name: &str) -> Option<&str> {
        self.value_of("--command-config").or(self.value_of(old_name))
    }

    /// Returns the argument's last value as a number.
    pub(super) fn number(&self, name: &str) -> Option<i64> {
        self.value_of(name)?.parse().ok()
    }

    pub(super) fn values_of(&self, name: &str) -> impl Iterator<Item = &str> {
        self.values.iter().filter(move |(key, _)| *key == name).map(|(_, value)| value.as_str())
    }
}

/// The column at which argparse4j wraps lines.
const WRAP_WIDTH: usize = 75;

impl Grammar {
    pub(super) fn parse(&self, args: &[String]) -> Result<Arguments, Rejection> {
        let mut parser = &self.main;
        let mut values = Vec::new();
        let mut next = 0;
        while let Some(word) = args.get(next) {
            let index = next;
            next += 1;
            if !word.starts_with('-') || word == "-" {
                if !parser.name.is_empty() || self.commands.is_empty() {
                    return Err(self.error(parser, &format!("unrecognized arguments: '{word}'")));
                }
                parser = self.find_command(word, index)?;
                continue;
            }
            let Some((found, attached)) = self.find_option(parser, word)? else { return Err(self.help(parser).into()) };
            if !found.is_simulated {
                return Err(Rejection::Unsimulated(UnsimulatedFeature {
                    argument: Some(index),
                    what: format!("`{word}`"),
                }));
            }
            let value = self.parse_value(parser, found, attached, args, &mut next)?;
            values.push((found.names[0], value));
            while found.kind == ArgumentKind::Texts
                && let Some(value) = args.get(next).filter(|word| !word.starts_with('-'))
            {
                values.push((found.names[0], value.clone()));
                next += 1;
            }
        }
        if parser.name.is_empty() && !self.commands.is_empty() {
            return Err(self.error(parser, "too few arguments"));
        }
        let missing =
            |argument: &&Argument| argument.is_required && !values.iter().any(|(name, _)| *name == argument.names[0]);
        match parser.arguments.iter().find(missing) {
            Some(missing) => Err(self.error(parser, &format!("argument {} is required", missing.display_name()))),
            None => Ok(Arguments { command: parser.name, values }),
        }
    }

    /// Finds the argument that `word` names or abbreviates, and the value attached to it. Returns `None` for `--help`.
    fn find_option<'a>(
        &self,
        parser: &Parser,
        word: &'a str,
    ) -> Result<Option<(&'static Argument, Option<&'a str>)>, Rejection> {
        let (name, attached) = word.split_once('=').map_or((word, None), |(name, value)| (name, Some(value)));
        let arguments: &'static [Argument] = parser.arguments;
        let named = |name: &str| arguments.iter().find(|argument| argument.names.contains(&name));
        let names = arguments.iter().flat_map(|argument| argument.names).copied().chain(["-h", "--help"]);
        if let Some(name) = self.complete_name(parser, "option", name, names.collect())? {
            return Ok(named(name).map(|found| (found, attached)));
        }
        // A short option's value can follow it directly, as in `-i1`.
        let short = word.split_at_checked(2).and_then(|(name, value)| Some((named(name)?, Some(value))));
        match short.filter(|(found, _)| found.kind != ArgumentKind::Switch) {
            None => Err(self.error(parser, &format!("unrecognized arguments: '{word}'"))),
            found => Ok(found),
        }
    }

    /// Returns `word` if it's one of `names`, or else the only name that starts with it.
    fn complete_name(
        &self,
        parser: &Parser,
        kind: &str,
        word: &str,
        mut names: Vec<&'static str>,
    ) -> Result<Option<&'static str>, Rejection> {
        names.retain(|name| name.starts_with(word));
        names.order();
        // An abbreviation that was unique in Kafka 4.1 keeps its meaning.
        let is_older = |name: &&str| {
            !parser.arguments.iter().any(|argument| argument.is_after_4_1 && argument.names.contains(name))
        };
        if names.iter().copied().filter(is_older).count() == 1 {
            names.retain(is_older);
        }
        match names[..] {
            [first, _, ..] if first != word => {
                Err(self.error(parser, &format!("ambiguous {kind}: {word} could match {}", names.join(", "))))
            }
            _ => Ok(names.first().copied()),
        }
    }

    fn find_command(&self, word: &str, index: usize) -> Result<&'static Parser, Rejection> {
        let commands: &'static [Parser] = self.commands;
        let name = self.complete_name(&self.main, "command", word, commands.iter().map(|it| it.name).collect())?;
        let Some(found) = commands.iter().find(|command| Some(command.name) == name) else {
            let choices: Vec<String> = commands.iter().map(|command| format!("'{}'", command.name)).collect();
            let message = format!("invalid choice: '{word}' (choose from {})", choices.join(", "));
            return Err(self.error(&self.main, &message));
        };
        match found.is_simulated {
            true => Ok(found),
            false => {
                Err(Rejection::Unsimulated(UnsimulatedFeature { argument: Some(index), what: format!("`{word}`") }))
            }
        }
    }

    fn parse_value(
        &self,
        parser: &Parser,
        argument: &Argument,
        attached: Option<&str>,
        args: &[String],
        next: &mut usize,
    ) -> Result<String, Rejection> {
        if argument.kind == ArgumentKind::Switch {
            let Some(value) = attached else { return Ok(String::new()) };
            return Err(self
                .error(parser, &format!("argument {}: ignore implicit argument '{value}'", argument.display_name())));
        }
        let following = args.get(*next).map(String::as_str).filter(|word| !word.starts_with('-') || is_number(word));
        let Some(value) = attached.or(following) else {
            return Err(self.error(parser, &format!("argument {}: expected one argument", argument.display_name())));
        };
        if attached.is_none() {
            *next += 1;
        }
        let expected_type = match argument.kind {
            ArgumentKind::Int if value.parse::<i32>().is_err() => Some("Integer"),
            ArgumentKind::Long if value.parse::<i64>().is_err() => Some("Long"),
            ArgumentKind::Double if !value.parse().is_ok_and(f64::is_finite) => Some("Double"),
            _ => None,
        };
        if let Some(kind) = expected_type {
            let reason = format!("could not convert '{value}' to {kind} (For input string: \"{value}\")");
            return Err(self.error(parser, &format!("argument {}: {reason}", argument.display_name())));
        }
        if !argument.choices.is_empty() && !argument.choices.contains(&value) {
            let reason = format!("invalid choice: '{value}' (choose from {{{}}})", argument.choices.join(","));
            return Err(self.error(parser, &format!("argument {}: {reason}", argument.display_name())));
        }
        Ok(value.to_owned())
    }

    /// Checks that a client's config file isn't given under both names. The error matches the verifiable tools'.
    pub(super) fn check_single_config(&self, arguments: &Arguments, old_name: &str) -> Result<(), Rejection> {
        match arguments.has(old_name) && arguments.has("--command-config") {
            true => Err(self.usage_error(&format!("Options {old_name} and --command-config are mutually exclusive."))),
            false => Ok(()),
        }
    }

    /// Returns the error for invalid top-level arguments.
    pub(super) fn usage_error(&self, message: &str) -> Rejection {
        self.error(&self.main, message)
    }

    /// Checks that exactly one of these top-level arguments is present.
    pub(super) fn require_one_of(&self, arguments: &Arguments, names: &[&str]) -> Result<(), Rejection> {
        let given: Vec<&str> =
            arguments.values.iter().map(|(name, _)| *name).filter(|name| names.contains(name)).collect();
        match given[..] {
            [] => Err(self.error(&self.main, &format!("one of the arguments {} is required", names.join(" ")))),
            [_] => Ok(()),
            [first, second, ..] => {
                Err(self.error(&self.main, &format!("argument {second}: not allowed with argument {first}")))
            }
        }
    }

    /// Returns the help that a tool prints when it's run with no arguments.
    pub(super) fn no_args_help(&self) -> ToolOutput {
        ToolOutput { exit: 0, ..self.help(&self.main) }
    }

    fn error(&self, parser: &Parser, message: &str) -> Rejection {
        let message = wrap(&format!("{}: error: {message}", self.tool));
        let stderr = format!("usage: {}\n{message}\n", parser.usage);
        Rejection::Exit(ToolOutput { stdout: String::new(), stderr, exit: 1 })
    }

    fn help(&self, parser: &Parser) -> ToolOutput {
        let mut stdout = format!("usage: {}\n\n{}\n", parser.usage, parser.help);
        if !self.commands.is_empty() && parser.name.is_empty() {
            stdout += "\npositional arguments:\n";
            for command in self.commands {
                stdout += &format!("  {:<21}  {}\n", command.name, command.help);
            }
        }
        stdout += "\noptional arguments:\n  -h, --help             Show this help.\n";
        for argument in parser.arguments {
            stdout += &format!("  {:<21}  {}\n", argument.names.join(", "), argument.help);
        }
        ToolOutput { stdout, stderr: String::new(), exit: self.help_exit }
    }
}

fn is_number(word: &str) -> bool {
    word.len() > 1 && word[1..].bytes().all(|b| b.is_ascii_digit())
}

/// Wraps text at [`WRAP_WIDTH`], and justifies every line but the last by adding spaces between words
/// (`TextHelper.wrap`).
fn wrap(text: &str) -> String {
    let mut lines = String::new();
    let mut line = String::new();
    for piece in split_at_breaks(text) {
        if line.chars().count() + piece.chars().count() > WRAP_WIDTH {
            lines += &justify(line.trim());
            lines.push('\n');
            line.clear();
        }
        line += piece;
    }
    lines + &line
}

/// Splits text where a line can break: after spaces and after hyphens.
fn split_at_breaks(text: &str) -> Vec<&str> {
    let mut pieces = Vec::new();
    let mut start = 0;
    let bytes = text.as_bytes();
    for at in 1..bytes.len() {
        let (before, current) = (bytes[at - 1], bytes[at]);
        if (before == b' ' && current != b' ') || (before == b'-' && current.is_ascii_alphabetic()) {
            pieces.push(&text[start..at]);
            start = at;
        }
    }
    pieces.push(&text[start..]);
    pieces
}

fn justify(line: &str) -> String {
    let words: Vec<&str> = line.split(' ').collect();
    let gaps = words.len() - 1;
    if gaps == 0 {
        return line.to_owned();
    }
    let missing = WRAP_WIDTH - line.chars().count();
    let (per_gap, leftover) = (missing / gaps, missing % gaps);
    // Leftover spaces go to the middle gaps.
    let first = (gaps - leftover).div_ceil(2);
    let mut text = words[0].to_owned();
    for (gap, word) in words[1..].iter().enumerate() {
        let extra = usize::from((first..first + leftover).contains(&gap));
        text += &" ".repeat(1 + per_gap + extra);
        text += word;
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected lines were recorded from Kafka's tools.
    #[test]
    fn wraps_and_justifies_lines_like_argparse4j() {
        for (text, lines) in [
            (
                "kafka-cluster: error: invalid choice: 'foo' (choose from 'cluster-id', 'unregister', 'list-endpoints')",
                "kafka-cluster: error:  invalid  choice:  'foo'  (choose  from 'cluster-id',\n'unregister', 'list-endpoints')",
            ),
            (
                "kafka-metadata-quorum: error: invalid choice: 'foo' (choose from 'describe', 'add-controller', 'remove-controller')",
                "kafka-metadata-quorum:  error:   invalid   choice:   'foo'   (choose   from\n'describe', 'add-controller', 'remove-controller')",
            ),
            (
                "kafka-features: error: invalid choice: 'foo' (choose from 'describe', 'upgrade', 'downgrade', 'disable', 'version-mapping', 'feature-dependencies')",
                "kafka-features: error:  invalid  choice:  'foo'  (choose  from  'describe',\n'upgrade',    'downgrade',    'disable',    'version-mapping',    'feature-\ndependencies')",
            ),
            (
                "kafka-cluster: error: argument --id/-i: could not convert 'x' to Integer (For input string: \"x\")",
                "kafka-cluster: error: argument --id/-i:  could  not  convert 'x' to Integer\n(For input string: \"x\")",
            ),
            (
                "kafka-metadata-quorum: error: argument --bootstrap-controller: not allowed with argument --bootstrap-server",
                "kafka-metadata-quorum: error: argument  --bootstrap-controller: not allowed\nwith argument --bootstrap-server",
            ),
            (
                "kafka-cluster: error: one of the arguments --bootstrap-server/-b --bootstrap-controller/-C is required",
                "kafka-cluster:  error:  one  of   the  arguments  --bootstrap-server/-b  --\nbootstrap-controller/-C is required",
            ),
        ] {
            assert_eq!(wrap(text), lines);
        }
    }
}
