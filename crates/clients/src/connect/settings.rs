//! Reads a connector's config, and tracks which settings were read.
//!
//! Tasks never see the raw config, only what was read through [`Settings`]. So any setting that has no effect is
//! reported, without a list to keep up to date.

use super::config::Properties;
use crate::base::OrdMap;
use crate::client::compile_pattern;
use regex_lite::Regex;

/// The HTTP status for a config that Kafka rejects.
pub(super) const INVALID: u16 = 400;
/// The HTTP status for a real feature that isn't simulated.
pub(super) const NOT_SIMULATED: u16 = 501;

/// The plugins that ship with Kafka but aren't simulated.
const OTHER_PLUGINS: &str = "BooleanConverter ByteArrayConverter DoubleConverter FloatConverter IntegerConverter \
    LongConverter ShortConverter SimpleHeaderConverter Cast DropHeaders Flatten HeaderFrom InsertHeader \
    SetSchemaMetadata TimestampConverter TimestampRouter HasHeaderKey MirrorCheckpointConnector \
    MirrorHeartbeatConnector MirrorSourceConnector";

/// An HTTP status and a message.
pub(super) type Problem = (u16, String);

/// Returns whether a class ships with Kafka but isn't simulated, or could be a third-party plugin.
pub(super) fn is_other_plugin(class: &str) -> bool {
    let simple = class.rsplit('.').next().and_then(|name| name.split('$').next()).unwrap_or_default();
    let is_foreign = ["io.", "com.", "org.", "net."].iter().any(|root| class.starts_with(root));
    OTHER_PLUGINS.split(' ').any(|name| name == simple) || is_foreign && !class.starts_with("org.apache.kafka.")
}

/// Explains why the setting `name` can't use `class`. `simulated` lists the alternatives.
pub(super) fn missing_class(name: &str, class: &str, simulated: &str) -> Problem {
    match is_other_plugin(class) {
        true => (NOT_SIMULATED, format!("{name}={class} isn't simulated. Use {simulated}.")),
        false => (INVALID, invalid(name, class, &format!("Class {class} could not be found. Use {simulated}."))),
    }
}

pub(super) fn invalid(name: &str, value: &str, why: &str) -> String {
    format!("Invalid value {value} for configuration {name}: {why}")
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Use {
    Unread,
    Read,
    /// Kafka doesn't read it either.
    Void,
}

pub(super) struct Settings<'a> {
    given: &'a Properties,
    /// Each setting's index in `given` and `uses`.
    positions: OrdMap<&'a str, usize>,
    uses: Vec<Use>,
    /// The prefix of the names being read, such as `transforms.route.`.
    pub(super) scope: String,
    pub(super) problems: Vec<Problem>,
    /// An error that Kafka only finds when a task starts.
    pub(super) failure: Option<String>,
}

impl<'a> Settings<'a> {
    pub(super) fn new(given: &'a Properties) -> Self {
        let uses = vec![Use::Unread; given.0.len()];
        let positions = given.0.iter().enumerate().map(|(position, (name, _))| (name.as_str(), position)).collect();
        Self { given, positions, uses, scope: String::new(), problems: Vec::new(), failure: None }
    }

    fn mark(&mut self, name: &str, used: Use) -> Option<&'a str> {
        let name = format!("{}{name}", self.scope);
        let position = *self.positions.get(name.as_str())?;
        self.uses[position] = used;
        Some(self.given.0[position].1.trim()).filter(|value| !value.is_empty())
    }

    /// Returns a trimmed value, or `None` if it's missing or blank.
    pub(super) fn text(&mut self, name: &str) -> Option<&'a str> {
        self.mark(name, Use::Read)
    }

    /// Returns the value of a setting that is validated, but has no effect.
    pub(super) fn unused(&mut self, name: &str) -> Option<&'a str> {
        self.mark(name, Use::Unread)
    }

    pub(super) fn required(&mut self, name: &str) -> &'a str {
        self.text(name).unwrap_or_else(|| {
            self.reject(format!("Missing required configuration \"{}{name}\" which has no default value.", self.scope));
            ""
        })
    }

    pub(super) fn list(&mut self, name: &str) -> Vec<String> {
        let parts = self.text(name).unwrap_or_default().split(',').map(str::trim);
        parts.filter(|part| !part.is_empty()).map(Into::into).collect()
    }

    pub(super) fn flag(&mut self, name: &str, default: bool) -> bool {
        let Some(value) = self.text(name) else { return default };
        value.to_ascii_lowercase().parse().unwrap_or_else(|_| {
            self.invalid(name, value, "Expected value to be either true or false");
            default
        })
    }

    /// Reads a number whose Kafka type is `kind`: `SHORT`, `INT`, or `LONG`.
    pub(super) fn number(&mut self, name: &str, kind: &str, default: i64) -> i64 {
        let Some(value) = self.text(name) else { return default };
        let fits = |number: &i64| match kind {
            "SHORT" => i16::try_from(*number).is_ok(),
            "INT" => i32::try_from(*number).is_ok(),
            _ => true,
        };
        value.parse().ok().filter(fits).unwrap_or_else(|| {
            self.invalid(name, value, &format!("Not a number of type {kind}"));
            default
        })
    }

    /// Reads one of the `simulated` values, ignoring case. The first is the default. `others` exist only in Kafka.
    pub(super) fn choice(&mut self, name: &str, simulated: &[&'static str], others: &[&str]) -> &'static str {
        let value = self.text(name).unwrap_or(simulated[0]);
        if let Some(found) = simulated.iter().find(|it| it.eq_ignore_ascii_case(value)) {
            return found;
        }
        if others.iter().any(|it| it.eq_ignore_ascii_case(value)) {
            self.unsupported(format!("{name}={value} isn't simulated. Use one of: {}.", simulated.join(", ")));
        } else {
            let all = [simulated, others].concat().join(", ");
            self.invalid(name, value, &format!("String must be one of (case insensitive): {all}"));
        }
        simulated[0]
    }

    /// Compiles `text`, which comes from the setting `name`.
    pub(super) fn pattern(&mut self, name: &str, text: &str) -> Option<Regex> {
        let why = match compile_pattern(text) {
            Ok(pattern) => return Some(pattern),
            Err(why) => why,
        };
        match why.contains("not supported") {
            true => self.unsupported(format!("The regex in {}{name} isn't simulated: {why}.", self.scope)),
            false => self.invalid(name, text, "Invalid regex"),
        }
        None
    }

    /// Returns the names that start with `prefix`, with the prefix removed.
    pub(super) fn names(&self, prefix: &str) -> Vec<&'a str> {
        self.given.0.iter().filter_map(|(name, _)| name.strip_prefix(prefix)).collect()
    }

    /// Marks the unread settings in the current scope as ones that Kafka ignores too, except those that contain one of
    /// the `real` words.
    pub(super) fn void_rest(&mut self, real: &[&str]) {
        self.void_unless(|name| real.iter().any(|word| name.contains(word)));
    }

    /// Like `void_rest`, but with a test for the names that Kafka reads.
    pub(super) fn void_unless(&mut self, is_real: impl Fn(&str) -> bool) {
        for ((name, _), used) in self.given.0.iter().zip(&mut self.uses) {
            let is_real = name.ends_with("plugin.version") || is_real(name);
            if *used == Use::Unread && name.starts_with(&self.scope) && !is_real {
                *used = Use::Void;
            }
        }
    }

    pub(super) fn invalid(&mut self, name: &str, value: &str, why: &str) {
        self.reject(invalid(&format!("{}{name}", self.scope), value, why));
    }

    pub(super) fn reject(&mut self, message: String) {
        self.problems.push((INVALID, message));
    }

    pub(super) fn unsupported(&mut self, message: String) {
        self.problems.push((NOT_SIMULATED, message));
    }

    /// Lists the settings that have no effect, in up to two sentences.
    pub(super) fn notes(&self) -> Vec<String> {
        let note = |(wanted, start): (Use, &str)| {
            let names = self.given.0.iter().zip(&self.uses).filter(|(_, used)| **used == wanted);
            let names: Vec<String> = names.map(|((name, _), _)| name.escape_debug().to_string()).collect();
            (!names.is_empty()).then(|| format!("{start}: {}", names.join(", ")))
        };
        let kinds = [(Use::Unread, "Stored, but not simulated"), (Use::Void, "Ignored here and by Kafka")];
        kinds.into_iter().filter_map(note).collect()
    }
}
