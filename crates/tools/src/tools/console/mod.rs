//! Implements `kafka-console-producer.sh`, `kafka-console-consumer.sh`, and `kafka-console-share-consumer.sh`.

pub(super) mod avro;
pub(super) mod consumer;
mod deserializer;
mod formatter;
mod lines;
pub(super) mod producer;

use super::files::{Files, command_config};
use super::options::{OptionParseError, Options, Spec, usage};
use super::topics::unreadable;
use super::{Refusal, ToolOutput};
use crate::client::admin::Throwable;

/// Settings by name. If a name is repeated, the last value wins.
type Properties = Vec<(String, String)>;

/// Parses a console tool's options. On a parse error, the tool prints its usage.
pub(super) fn read_options(specs: &'static [Spec], args: &[String]) -> Result<Options, Refusal> {
    Options::read(specs, args).map_err(|why| match why {
        OptionParseError::Refused(thrown) => usage(specs, thrown.message()).into(),
        unbuilt => unreadable(unbuilt),
    })
}

/// Returns the output of a tool that catches an exception during startup.
fn failed(thrown: &Throwable) -> ToolOutput {
    let is_option = thrown.class().starts_with("joptsimple.");
    let stderr = if is_option { format!("{}\n", thrown.message()) } else { thrown.stack_trace() };
    ToolOutput { stdout: String::new(), stderr, exit: 1 }
}

/// Returns the output of a tool whose `main` throws an uncaught exception.
pub(super) fn died(thrown: &Throwable) -> ToolOutput {
    let stderr = format!("Exception in thread \"main\" {}", thrown.stack_trace());
    ToolOutput { stdout: String::new(), stderr, exit: 1 }
}

/// Sets a property, replacing any previous value.
fn put(properties: &mut Properties, key: &str, value: &str) {
    properties.retain(|(known, _)| known != key);
    properties.push((key.to_owned(), value.to_owned()));
}

fn get<'a>(properties: &'a Properties, key: &str) -> Option<&'a str> {
    properties.iter().find(|(known, _)| known == key).map(|(_, value)| value.as_str())
}

/// Loads properties from the file in the `file` option, then overrides them with the repeatable options in `words`.
pub(super) fn merged(options: &Options, files: &Files, file: &str, words: &[&str]) -> Result<Properties, Throwable> {
    let mut found = command_config(options, file, files)?;
    for word in words.iter().flat_map(|name| options.all(name)) {
        let (key, value) = word.split_once('=').unwrap_or((word, ""));
        put(&mut found, key, value);
    }
    Ok(found)
}
