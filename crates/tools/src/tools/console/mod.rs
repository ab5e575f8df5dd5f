//! `kafka-console-producer.sh` and `kafka-console-consumer.sh`.

pub(super) mod avro;
pub(super) mod consumer;
mod deserializer;
mod formatter;
mod lines;
pub(super) mod producer;

use super::files::{Files, command_config};
use super::options::{Options, Spec, Unreadable, usage};
use super::topics::unreadable;
use super::{Refusal, ToolOutput};
use crate::client::admin::Throwable;

/// Settings under their names, the last of a name being the one that counts.
type Properties = Vec<(String, String)>;

/// Reads a console tool's options: what it cannot read, it answers with its help.
pub(super) fn read_options(specs: &'static [Spec], args: &[String]) -> Result<Options, Refusal> {
    Options::read(specs, args).map_err(|why| match why {
        Unreadable::Refused(thrown) => usage(specs, thrown.message()).into(),
        unbuilt => unreadable(unbuilt),
    })
}

/// A tool that ends with an exception before it does anything.
fn failed(thrown: &Throwable) -> ToolOutput {
    let is_option = thrown.class().starts_with("joptsimple.");
    let stderr = if is_option { format!("{}\n", thrown.message()) } else { thrown.stack_trace() };
    ToolOutput { stdout: String::new(), stderr, exit: 1 }
}

/// A tool whose `main` lets an exception go.
pub(super) fn died(thrown: &Throwable) -> ToolOutput {
    let stderr = format!("Exception in thread \"main\" {}", thrown.stack_trace());
    ToolOutput { stdout: String::new(), stderr, exit: 1 }
}

/// Sets a property, in place of what it was.
fn put(properties: &mut Properties, key: &str, value: &str) {
    properties.retain(|(known, _)| known != key);
    properties.push((key.to_owned(), value.to_owned()));
}

fn get<'a>(properties: &'a Properties, key: &str) -> Option<&'a str> {
    properties.iter().find(|(known, _)| known == key).map(|(_, value)| value.as_str())
}

/// The properties of the file that an option names, and over them those of an option that may be given many times.
fn merged(options: &Options, files: &Files, file: &str, words: &[&str]) -> Result<Properties, Throwable> {
    let mut found = command_config(options, file, files)?;
    for word in words.iter().flat_map(|name| options.all(name)) {
        let (key, value) = word.split_once('=').unwrap_or((word, ""));
        put(&mut found, key, value);
    }
    Ok(found)
}
