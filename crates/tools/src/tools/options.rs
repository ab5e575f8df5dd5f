//! Parses options like JOpt Simple 5, which most of Kafka's tools use.

use super::java::{parse_int, parse_long};
use super::out::ToolOutput;
use crate::client::admin::Throwable;

/// The definition of an option.
#[derive(Clone, Copy, Debug)]
pub(super) struct Spec {
    /// The name without dashes.
    pub(super) name: &'static str,
    value: Value,
    /// Whether the simulator supports this option.
    is_simulated: bool,
    /// If not empty, one of these options must also be present.
    available_if: &'static [&'static str],
    help: &'static str,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Value {
    None,
    /// The value is required. The string is its placeholder in the help.
    Required(&'static str),
    Optional,
}

pub(super) const fn switch(name: &'static str, help: &'static str) -> Spec {
    Spec { name, value: Value::None, is_simulated: true, available_if: &[], help }
}

/// Defines an option that requires a value. The help shows it as `placeholder`, such as `<String: topic>`.
pub(super) const fn valued(name: &'static str, placeholder: &'static str, help: &'static str) -> Spec {
    Spec { name, value: Value::Required(placeholder), is_simulated: true, available_if: &[], help }
}

/// Defines an option whose value is optional.
pub(super) const fn optional(name: &'static str, help: &'static str) -> Spec {
    Spec { name, value: Value::Optional, is_simulated: true, available_if: &[], help }
}

impl Spec {
    /// Marks an option that Kafka has but the simulator doesn't support.
    pub(super) const fn unsimulated(self) -> Self {
        Self { is_simulated: false, ..self }
    }

    /// Allows the option only together with one of `options`.
    pub(super) const fn available_if(self, options: &'static [&'static str]) -> Self {
        Self { available_if: options, ..self }
    }
}

/// Options that nearly every tool has.
pub(super) const BOOTSTRAP_SERVER: Spec =
    valued("bootstrap-server", "<String: server to connect to>", "Brokers to connect to. Optional in the simulator.");
pub(super) const COMMAND_CONFIG: Spec = valued(
    "command-config",
    "<String: property file>",
    "File of admin client configs. Use /dev/stdin with `<<END` for inline text.",
);
pub(super) const HELP: Spec = switch("help", "Show this help.");
pub(super) const VERSION: Spec = switch("version", "Show the Kafka version.");

/// The parsed options.
#[derive(Clone, Debug)]
pub(super) struct Options {
    specs: &'static [Spec],
    /// The options and their values, in command-line order.
    parsed: Vec<(&'static str, Option<String>)>,
    is_empty: bool,
}

/// Why the options can't be parsed.
#[derive(Debug)]
pub(super) enum OptionParseError {
    /// Kafka's tool rejects them too, with an `OptionException`.
    Rejected(Throwable),
    /// The option at this argument index isn't simulated.
    Unsimulated(usize, String),
}

fn unrecognized(name: &str) -> OptionParseError {
    let message = format!("{name} is not a recognized option");
    OptionParseError::Rejected(Throwable::new("joptsimple.UnrecognizedOptionException", message))
}

impl Options {
    /// Parses the arguments, ignoring any that don't belong to an option.
    pub(super) fn parse(specs: &'static [Spec], args: &[String]) -> Result<Self, OptionParseError> {
        let mut options = Self { specs, parsed: Vec::new(), is_empty: args.is_empty() };
        let mut next = 0;
        while let Some(word) = args.get(next) {
            let index = next;
            next += 1;
            if word == "--" {
                break;
            }
            let is_long = word.starts_with("--");
            let Some(text) = word.strip_prefix("--").or_else(|| word.strip_prefix('-')) else { continue };
            if text.is_empty() {
                continue;
            }
            let (name, attached) = match text.split_once('=') {
                Some((name, value)) => (name, Some(value)),
                None => (text, None),
            };
            let Some(spec) = specs.iter().find(|spec| spec.name == name) else {
                // A single dash introduces one-letter options.
                return Err(unrecognized(if is_long {
                    name
                } else {
                    &text[..text.chars().next().map_or(0, char::len_utf8)]
                }));
            };
            if !spec.is_simulated {
                return Err(OptionParseError::Unsimulated(index, format!("`{word}`")));
            }
            let value = spec.take_value(attached, args, &mut next)?;
            options.parsed.push((spec.name, value));
        }
        options.check_available()?;
        Ok(options)
    }

    fn check_available(&self) -> Result<(), OptionParseError> {
        if self.has("help") || self.has("version") {
            return Ok(());
        }
        let is_unavailable = |spec: &&Spec| {
            self.has(spec.name)
                && !spec.available_if.is_empty()
                && !spec.available_if.iter().any(|other| self.has(other))
        };
        let unavailable: Vec<&str> = self.specs.iter().filter(is_unavailable).map(|spec| spec.name).collect();
        if unavailable.is_empty() {
            return Ok(());
        }
        let unavailable = unavailable.join(", ");
        let message = format!("Option(s) [{unavailable}] are unavailable given other options on the command line");
        Err(OptionParseError::Rejected(Throwable::new("joptsimple.UnavailableOptionException", message)))
    }

    /// Returns `true` if there were no arguments at all.
    pub(super) fn is_empty(&self) -> bool {
        self.is_empty
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.parsed.iter().any(|(option, _)| *option == name)
    }

    /// Returns the names of the given options in order, including repeats.
    pub(super) fn names(&self) -> impl Iterator<Item = &'static str> {
        self.parsed.iter().map(|(name, _)| *name)
    }

    /// Returns all values of a repeatable option (`valuesOf`).
    pub(super) fn values_of(&self, name: &str) -> impl Iterator<Item = &str> {
        self.parsed.iter().filter(move |(option, _)| *option == name).filter_map(|(_, value)| value.as_deref())
    }

    /// Returns the value of an option that can only be given once (`valueOf`).
    pub(super) fn value_of(&self, name: &str) -> Result<Option<&str>, Throwable> {
        let mut values = self.values_of(name);
        let first = values.next();
        if values.next().is_none() {
            return Ok(first);
        }
        let message = format!("Found multiple arguments for option {name}, but you asked for only one");
        Err(Throwable::new("joptsimple.MultipleArgumentsForOptionException", message))
    }

    pub(super) fn int(&self, name: &str) -> Result<Option<i32>, Throwable> {
        self.value_of(name)?
            .map(|text| parse_int(text).map_err(|cause| conversion_exception(name, text, cause)))
            .transpose()
    }

    pub(super) fn long(&self, name: &str) -> Result<Option<i64>, Throwable> {
        self.value_of(name)?
            .map(|text| parse_long(text).map_err(|cause| conversion_exception(name, text, cause)))
            .transpose()
    }

    /// Returns the output for `--help` or `--version`, if either was given
    /// (`CommandLineUtils.maybePrintHelpOrVersion`). `about` is the tool's description.
    pub(super) fn help_or_version(&self, about: &str) -> Option<ToolOutput> {
        if self.is_empty { Some(self.usage(about)) } else { self.explicit_help_or_version(about) }
    }

    /// Like `help_or_version`, but doesn't print the help when there are no arguments. `--bootstrap-server` is optional
    /// in the simulator, so some tools can run without any.
    pub(super) fn explicit_help_or_version(&self, about: &str) -> Option<ToolOutput> {
        if self.has("help") {
            return Some(self.usage(about));
        }
        self.has("version").then(version)
    }

    /// Reports the first of these options that's missing (`checkRequiredArgs`).
    pub(super) fn check_required(&self, names: &[&str]) -> Result<(), ToolOutput> {
        match names.iter().find(|name| !self.has(name)) {
            Some(name) => Err(self.usage(&format!("Missing required argument \"[{name}]\""))),
            None => Ok(()),
        }
    }

    /// Checks that `used` isn't combined with any of `others` (`checkInvalidArgs`).
    pub(super) fn check_not_combined(&self, used: &str, others: &[&str]) -> Result<(), ToolOutput> {
        match others.iter().find(|other| self.has(used) && self.has(other)) {
            Some(other) => Err(self.usage(&format!("Option \"[{used}]\" can't be used with option \"[{other}]\""))),
            None => Ok(()),
        }
    }

    /// Checks that two spellings of an option aren't combined. The error matches the console tools' wording.
    pub(super) fn check_not_both(&self, first: &str, second: &str) -> Result<(), ToolOutput> {
        match self.has(first) && self.has(second) {
            true => Err(self.usage(&format!("Options --{first} and --{second} cannot be specified together."))),
            false => Ok(()),
        }
    }

    /// Returns the name used for a renamed option, or `new` if the option is absent.
    pub(super) fn used_name(&self, new: &'static str, old: &'static str) -> &'static str {
        if self.has(old) { old } else { new }
    }

    /// Returns `message` followed by the tool's options (`printUsageAndExit`).
    pub(super) fn usage(&self, message: &str) -> ToolOutput {
        usage(self.specs, message)
    }
}

/// Returns `message` followed by a tool's options.
pub(super) fn usage(specs: &[Spec], message: &str) -> ToolOutput {
    ToolOutput { stdout: String::new(), stderr: format!("{message}\n{}", format_help(specs)), exit: 1 }
}

/// Returns the output of `--version`.
pub(super) fn version() -> ToolOutput {
    ToolOutput { stdout: "4.1.1\n".into(), stderr: String::new(), exit: 0 }
}

/// Returns the exception for a value that can't be converted to its option's type.
pub(super) fn conversion_exception(name: &str, value: &str, cause: Throwable) -> Throwable {
    let message = format!("Cannot parse argument '{value}' of option {name}");
    let reflected = Throwable::around("joptsimple.internal.ReflectionException", cause);
    Throwable::new("joptsimple.OptionArgumentConversionException", message).caused_by(reflected)
}

impl Spec {
    fn take_value(
        &self,
        attached: Option<&str>,
        args: &[String],
        next: &mut usize,
    ) -> Result<Option<String>, OptionParseError> {
        if self.value == Value::None {
            return Ok(None);
        }
        if let Some(value) = attached {
            return Ok(Some(value.to_owned()));
        }
        let following = args.get(*next);
        // A required value is always the next argument, whatever it looks like. An optional value can't look like an
        // option.
        let taken = match self.value {
            Value::Required(_) => following,
            _ => following.filter(|word| !word.starts_with('-') || *word == "-"),
        };
        if let Some(value) = taken {
            *next += 1;
            return Ok(Some(value.clone()));
        }
        if self.value == Value::Optional {
            return Ok(None);
        }
        let message = format!("Option {} requires an argument", self.name);
        Err(OptionParseError::Rejected(Throwable::new("joptsimple.OptionMissingRequiredArgumentException", message)))
    }
}

/// Formats a tool's options, one per line.
fn format_help(specs: &[Spec]) -> String {
    let title = |spec: &Spec| match spec.value {
        Value::None => format!("--{}", spec.name),
        Value::Required(placeholder) => format!("--{} {placeholder}", spec.name),
        Value::Optional => format!("--{} [String]", spec.name),
    };
    let width = specs.iter().map(|spec| title(spec).chars().count()).max().unwrap_or_default().max(6);
    let mut text = format!("{:<width$}  Description\n{:<width$}  -----------\n", "Option", "------");
    for spec in specs {
        text += &format!("{:<width$}  {}\n", title(spec), spec.help);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    const SPECS: &[Spec] = &[
        switch("describe", "Look."),
        switch("list", "Look at all."),
        optional("state", "Which.").available_if(&["describe", "list"]),
        valued("topic", "<String: topic>", "Where."),
        valued("partitions", "<Integer>", "How many."),
        valued("away", "<String>", "Not here.").unsimulated(),
    ];

    fn parse(text: &str) -> Result<Options, OptionParseError> {
        Options::parse(SPECS, &text.split_whitespace().map(str::to_owned).collect::<Vec<_>>())
    }

    fn rejection(text: &str) -> String {
        match parse(text) {
            Err(OptionParseError::Rejected(thrown)) => thrown.message().to_owned(),
            other => panic!("{other:?}"),
        }
    }

    #[test]
    fn parses_options_like_jopt() {
        let options = parse("--topic --partitions extra -list --state").unwrap();
        assert_eq!(options.value_of("topic").unwrap(), Some("--partitions"));
        assert!(options.has("list") && options.has("state") && !options.has("partitions"));
        assert_eq!(parse("--topic=a=b").unwrap().value_of("topic").unwrap(), Some("a=b"));
        assert_eq!(parse("--topic= b").unwrap().value_of("topic").unwrap(), Some(""));
        assert_eq!(parse("--partitions -3").unwrap().int("partitions").unwrap(), Some(-3));
        assert_eq!(parse("--list --state Stable").unwrap().value_of("state").unwrap(), Some("Stable"));
        assert!(!parse("-- --list").unwrap().has("list"));
    }

    #[test]
    fn rejects_options_with_jopt_messages() {
        assert_eq!(rejection("--bogus"), "bogus is not a recognized option");
        assert_eq!(rejection("-xyz"), "x is not a recognized option");
        assert_eq!(rejection("--topic"), "Option topic requires an argument");
        assert_eq!(rejection("--state"), "Option(s) [state] are unavailable given other options on the command line");
        let twice = parse("--topic a --topic b").unwrap();
        let message = "Found multiple arguments for option topic, but you asked for only one";
        assert_eq!(twice.value_of("topic").unwrap_err().message(), message);
        let many = parse("--partitions many").unwrap().int("partitions").unwrap_err();
        assert_eq!(many.message(), "Cannot parse argument 'many' of option partitions");
        assert!(matches!(parse("--list --away x"), Err(OptionParseError::Unsimulated(1, _))));
    }
}
