//! Reads a connector's config, and tracks which settings were read.
//!
//! Tasks never see the raw config, only what was read through [`Settings`]. So any setting that has no effect is
//! reported, without a list to keep up to date.

use super::config::Properties;
use crate::base::OrdMap;
use crate::client::compile_pattern;
use crate::client::config::invalid;
use regex_lite::Regex;

/// The HTTP status for a config that Kafka rejects.
pub(super) const INVALID: u16 = 400;
/// The HTTP status for a real feature that isn't simulated.
pub(super) const NOT_SIMULATED: u16 = 501;

/// The plugins that ship with Kafka but aren't simulated.
const UNSIMULATED_PLUGINS: &str = "BooleanConverter ByteArrayConverter DoubleConverter FloatConverter IntegerConverter \
    LongConverter ShortConverter SimpleHeaderConverter Cast DropHeaders Flatten HeaderFrom InsertHeader \
    SetSchemaMetadata TimestampConverter TimestampRouter HasHeaderKey MirrorCheckpointConnector \
    MirrorHeartbeatConnector MirrorSourceConnector";

/// An HTTP status and a message.
pub(super) type Problem = (u16, String);

/// Returns whether a class ships with Kafka but isn't simulated, or could be a third-party plugin.
pub(super) fn is_unsimulated_plugin(class: &str) -> bool {
    let simple = class.rsplit('.').next().and_then(|name| name.split('$').next()).unwrap_or_default();
    let is_third_party = ["io.", "com.", "org.", "net."].iter().any(|root| class.starts_with(root));
    UNSIMULATED_PLUGINS.split(' ').any(|name| name == simple)
        || is_third_party && !class.starts_with("org.apache.kafka.")
}

/// Explains why the setting `name` can't use `class`. `simulated` lists the alternatives.
pub(super) fn missing_class(name: &str, class: &str, simulated: &str) -> Problem {
    match is_unsimulated_plugin(class) {
        true => (NOT_SIMULATED, format!("{name}={class} isn't simulated. Use {simulated}.")),
        false => (
            INVALID,
            invalid_value_message(name, class, &format!("Class {class} could not be found. Use {simulated}.")),
        ),
    }
}

pub(super) fn invalid_value_message(name: &str, value: &str, reason: &str) -> String {
    invalid(name, value, reason).0
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Usage {
    Unread,
    Read,
    IgnoredByKafka,
}

pub(super) struct Settings<'a> {
    properties: &'a Properties,
    /// Each setting's index in `properties` and `usages`.
    positions: OrdMap<&'a str, usize>,
    usages: Vec<Usage>,
    /// The prefix of the names being read, such as `transforms.route.`.
    pub(super) scope: String,
    pub(super) problems: Vec<Problem>,
    /// An error that Kafka only finds when a task starts.
    pub(super) start_failure: Option<String>,
}

impl<'a> Settings<'a> {
    pub(super) fn new(properties: &'a Properties) -> Self {
        let usages = vec![Usage::Unread; properties.0.len()];
        let positions =
            properties.0.iter().enumerate().map(|(position, (name, _))| (name.as_str(), position)).collect();
        Self { properties, positions, usages, scope: String::new(), problems: Vec::new(), start_failure: None }
    }

    fn mark(&mut self, name: &str, usage: Usage) -> Option<&'a str> {
        let name = format!("{}{name}", self.scope);
        let position = *self.positions.get(name.as_str())?;
        self.usages[position] = usage;
        Some(self.properties.0[position].1.trim()).filter(|value| !value.is_empty())
    }

    /// Returns a trimmed value, or `None` if it's missing or blank.
    pub(super) fn text(&mut self, name: &str) -> Option<&'a str> {
        self.mark(name, Usage::Read)
    }

    /// Returns the value of a setting that is validated, but has no effect.
    pub(super) fn mark_unused(&mut self, name: &str) -> Option<&'a str> {
        self.mark(name, Usage::Unread)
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
            self.reject_value(name, value, "Expected value to be either true or false");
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
            self.reject_value(name, value, &format!("Not a number of type {kind}"));
            default
        })
    }

    /// Reads one of the `simulated` values, ignoring case. The first is the default. `unsimulated` exist only in Kafka.
    pub(super) fn choice(&mut self, name: &str, simulated: &[&'static str], unsimulated: &[&str]) -> &'static str {
        let value = self.text(name).unwrap_or(simulated[0]);
        if let Some(found) = simulated.iter().find(|it| it.eq_ignore_ascii_case(value)) {
            return found;
        }
        if unsimulated.iter().any(|it| it.eq_ignore_ascii_case(value)) {
            self.reject_unsimulated(format!("{name}={value} isn't simulated. Use one of: {}.", simulated.join(", ")));
        } else {
            let all = [simulated, unsimulated].concat().join(", ");
            self.reject_value(name, value, &format!("String must be one of (case insensitive): {all}"));
        }
        simulated[0]
    }

    /// Compiles `text`, which comes from the setting `name`.
    pub(super) fn pattern(&mut self, name: &str, text: &str) -> Option<Regex> {
        let reason = match compile_pattern(text) {
            Ok(pattern) => return Some(pattern),
            Err(reason) => reason,
        };
        match reason.contains("not supported") {
            true => self.reject_unsimulated(format!("The regex in {}{name} isn't simulated: {reason}.", self.scope)),
            false => self.reject_value(name, text, "Invalid regex"),
        }
        None
    }

    /// Returns the names that start with `prefix`, with the prefix removed.
    pub(super) fn names_with_prefix(&self, prefix: &str) -> Vec<&'a str> {
        self.properties.0.iter().filter_map(|(name, _)| name.strip_prefix(prefix)).collect()
    }

    /// Marks the unread settings in the current scope as ones that Kafka ignores too, except those that contain one of
    /// `kafka_words`.
    pub(super) fn mark_ignored_except(&mut self, kafka_words: &[&str]) {
        self.mark_ignored_unless(|name| kafka_words.iter().any(|word| name.contains(word)));
    }

    /// Like `mark_ignored_except`, but with a test for the names that Kafka reads.
    pub(super) fn mark_ignored_unless(&mut self, is_read_by_kafka: impl Fn(&str) -> bool) {
        for ((name, _), usage) in self.properties.0.iter().zip(&mut self.usages) {
            let is_read_by_kafka = name.ends_with("plugin.version") || is_read_by_kafka(name);
            if *usage == Usage::Unread && name.starts_with(&self.scope) && !is_read_by_kafka {
                *usage = Usage::IgnoredByKafka;
            }
        }
    }

    pub(super) fn reject_value(&mut self, name: &str, value: &str, reason: &str) {
        self.reject(invalid_value_message(&format!("{}{name}", self.scope), value, reason));
    }

    pub(super) fn reject(&mut self, message: String) {
        self.problems.push((INVALID, message));
    }

    pub(super) fn reject_unsimulated(&mut self, message: String) {
        self.problems.push((NOT_SIMULATED, message));
    }

    /// Lists the settings that have no effect, in up to two sentences.
    pub(super) fn notes(&self) -> Vec<String> {
        let note = |(wanted, label): (Usage, &str)| {
            let names = self.properties.0.iter().zip(&self.usages).filter(|(_, usage)| **usage == wanted);
            let names: Vec<String> = names.map(|((name, _), _)| name.escape_debug().to_string()).collect();
            (!names.is_empty()).then(|| format!("{label}: {}", names.join(", ")))
        };
        let kinds =
            [(Usage::Unread, "Stored, but not simulated"), (Usage::IgnoredByKafka, "Ignored here and by Kafka")];
        kinds.into_iter().filter_map(note).collect()
    }
}
