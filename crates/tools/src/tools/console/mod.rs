//! Implements `kafka-console-producer.sh`, `kafka-console-consumer.sh`, and `kafka-console-share-consumer.sh`.

pub(super) mod avro;
pub(super) mod consumer;
mod deserializer;
mod formatter;
mod line_reader;
pub(super) mod producer;

use super::files::{Files, command_config};
use super::options::{OptionParseError, Options, Spec, usage};
use super::topics::parse_failure;
use super::{Rejection, ToolOutput};
use crate::client::admin::Throwable;

/// Settings by name. If a name is repeated, the last value wins.
type Properties = Vec<(String, String)>;

/// Parses a console tool's options. On a parse error, the tool prints its usage.
pub(super) fn parse_options(specs: &'static [Spec], args: &[String]) -> Result<Options, Rejection> {
    Options::parse(specs, args).map_err(|error| match error {
        OptionParseError::Rejected(thrown) => usage(specs, thrown.message()).into(),
        unsimulated => parse_failure(unsimulated),
    })
}

/// Returns the output of a tool that catches an exception during startup.
fn startup_failure(thrown: &Throwable) -> ToolOutput {
    let is_option = thrown.class().starts_with("joptsimple.");
    let stderr = if is_option { format!("{}\n", thrown.message()) } else { thrown.stack_trace() };
    ToolOutput { stdout: String::new(), stderr, exit: 1 }
}

/// Returns the output of a tool whose `main` throws an uncaught exception.
pub(super) fn uncaught_exception(thrown: &Throwable) -> ToolOutput {
    let stderr = format!("Exception in thread \"main\" {}", thrown.stack_trace());
    ToolOutput { stdout: String::new(), stderr, exit: 1 }
}

/// Sets a property, replacing any previous value.
fn set_property(properties: &mut Properties, key: &str, value: &str) {
    properties.retain(|(known, _)| known != key);
    properties.push((key.to_owned(), value.to_owned()));
}

fn get_property<'a>(properties: &'a Properties, key: &str) -> Option<&'a str> {
    properties.iter().find(|(known, _)| known == key).map(|(_, value)| value.as_str())
}

/// Returns whether a property is set to `true`.
fn is_enabled(properties: &Properties, key: &str) -> bool {
    get_property(properties, key).is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
}

/// Loads properties from the file in the `file` option, then applies the repeatable `override_options`.
pub(super) fn load_properties(
    options: &Options,
    files: &Files,
    file: &str,
    override_options: &[&str],
) -> Result<Properties, Throwable> {
    let mut properties = command_config(options, file, files)?;
    for pair in override_options.iter().flat_map(|name| options.values_of(name)) {
        let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
        set_property(&mut properties, key, value);
    }
    Ok(properties)
}
