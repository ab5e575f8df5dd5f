//! `terrarium gateway`: serves a simulated cluster on TCP ports.

mod stdin;

use super::arguments::{DEFAULT_LISTEN, GatewayArguments};
use super::import::ImportReports;
use super::json_lines::JsonLines;
use super::run::{display_name, read_setup};
use super::wire::WireLog;
use super::{Console, Status, http, keyboard, live, serve, tool};
use crate::gateway::{Gateway, GatewayError, GatewaySpec, Service, Stopped, Watcher};
use crate::script::Output;
use crate::session::Session;
use crate::sim::TraceEvent;
use serde_json::json;
use std::io::Write as _;
use std::path::Path;
use std::sync::Arc;
use stdin::Stdin;
use terrarium_gateway::{DEFAULT_LIVE_SCRIPT, Narrator, summary_json, unfired_warning};

pub(super) fn run(arguments: &GatewayArguments, console: &mut Console<'_>) -> Status {
    try_run(arguments, console).unwrap_or_else(|message| console.reject(&message))
}

fn try_run(arguments: &GatewayArguments, console: &mut Console<'_>) -> Result<Status, String> {
    let name = arguments.file.as_deref().map_or("script".into(), display_name);
    let mut reports = ImportReports::default();
    let uses_host_ports = arguments.listen == DEFAULT_LISTEN && arguments.advertised_host.is_none();
    let script =
        arguments.file.as_deref().map(|file| reports.convert(file, read_setup(file, console)?, uses_host_ports));
    let script = script.transpose()?.unwrap_or_else(|| if arguments.live { DEFAULT_LIVE_SCRIPT } else { "" }.into());
    let page =
        arguments.live.then(serve::page_handler).transpose().map_err(|message| format!("terrarium: {message}"))?;
    reports.check_clients(&arguments.clients, &script)?;
    reports.print(console, arguments.quiet);
    let wire = arguments.wire.as_deref().map(JsonLines::create).transpose()?.map(|file| (file, WireLog::default()));
    let narrator = Narrator::new(name.clone(), !arguments.quiet, print_to_stderr);
    let spec = GatewaySpec {
        script,
        seed: arguments.seed,
        listen: arguments.listen,
        advertised_host: arguments.advertised_host.clone(),
        control: Some(arguments.control),
        record: arguments.record.is_some(),
        watcher: Some(Box::new(LogWatcher { narrator, wire })),
    };
    let reads_stdin = arguments.file.as_deref().and_then(Path::to_str) != Some("-");
    let stdin = reads_stdin.then(|| Stdin::start_reading(arguments.until_eof));
    let updates = arguments.live.then(Arc::default);
    let gateway = Gateway::start_with(spec, updates.clone()).map_err(|error| format_error(&name, &error))?;
    for (traffic, address) in [("Kafka clients", arguments.listen), ("commands", arguments.control)] {
        if !address.ip().is_loopback() {
            console.err(&format!(
                "WARNING: accepting {traffic} on {}, not just from this machine. Anyone who can reach that \
                 address can connect without a password.\n",
                address.ip()
            ));
        }
    }
    // Install the handler first, because the caller may send a signal as soon as it sees the ready line.
    let commander = gateway.commander();
    keyboard::on_interrupt(true, move || commander.stop())?;
    if let Some(directory) = &arguments.tools {
        let control = gateway.ready().control.expect("the CLI's gateway always has a control port");
        tool::write_wrappers(directory, control)?;
        if !arguments.quiet {
            console.err(&format!(
                "Wrote scripts for Kafka's tools to {}. They run against this cluster.\n",
                directory.display()
            ));
        }
    }
    let link = page.zip(updates).map(|(page, updates)| live::start(page, updates, gateway.commander()));
    let link = link.transpose().map_err(|message| format!("terrarium: {message}"))?;
    let mut ready = serde_json::to_string(gateway.ready()).expect("addresses serialize to JSON");
    for (name, list) in url_fields(gateway.services(), link.as_deref()).chain(reports.json_fields()) {
        // Splice the fields in as text, so that the addresses stay first.
        ready.insert_str(ready.len() - 1, &format!(",\"{name}\":{list}"));
    }
    console.out(&format!("{{\"ready\":{ready}}}\n"));
    if let Some(link) = &link {
        console.err(&format!("Watch the cluster at {link}\n"));
        if let Some(Err(message)) = arguments.open.then(|| http::open_browser(link)) {
            console.err(&format!("terrarium: {message}\n"));
        }
    }
    let end_responses = stdin.map(|stdin| stdin.run_commands(gateway.commander()));
    let (stopped, unfired) = gateway.outcome().map_err(|error| format_error(&name, &error))?;
    if let Some(end_responses) = end_responses {
        end_responses();
    }
    finish(arguments, console, &stopped, &unfired)
}

/// Returns the fields of the ready line that only some gateways have.
fn url_fields(services: &[Service], link: Option<&str>) -> impl Iterator<Item = (&'static str, serde_json::Value)> {
    let registry = services.iter().find(|it| it.is_registry()).map(|it| ("schema_registry", json!(it.url())));
    let workers: Vec<String> = services.iter().filter(|it| !it.is_registry()).map(Service::url).collect();
    let connect = (!workers.is_empty()).then(|| ("connect", json!(workers)));
    [registry, connect, link.map(|link| ("live", json!(link)))].into_iter().flatten()
}

/// Logs events to stderr, and protocol messages to the `--wire` file.
struct LogWatcher {
    narrator: Narrator,
    wire: Option<(JsonLines, WireLog)>,
}

impl Watcher for LogWatcher {
    fn events(&mut self, session: &Session, events: &[TraceEvent]) -> Result<(), String> {
        if let Some((file, log)) = &mut self.wire {
            file.write(events.iter().filter_map(|event| log.event_json(session.world(), event)))?;
        }
        self.narrator.events(session, events)
    }

    fn output(&mut self, output: &Output) {
        self.narrator.output(output);
    }

    fn notice(&mut self, sentence: &str) {
        self.narrator.notice(sentence);
    }
}

/// Prints a line to stderr. Errors are ignored, so the gateway keeps running if stderr is closed.
fn print_to_stderr(line: &str) {
    let _ = writeln!(std::io::stderr(), "{line}");
}

fn finish(
    arguments: &GatewayArguments,
    console: &mut Console<'_>,
    stopped: &Stopped,
    unfired: &[String],
) -> Result<Status, String> {
    if let (Some(file), Some(save)) = (&arguments.record, &stopped.save) {
        write_save(file, save)?;
    }
    for command in unfired {
        console.err(&format!("{}\n", unfired_warning(command)));
    }
    console.out(&format!("{}\n", json!({ "stopped": summary_json(&stopped.summary, unfired) })));
    if !arguments.quiet {
        console.err(&format!("{}\n", stopped.summary));
    }
    Ok(if stopped.summary.is_good() { Status::Good } else { Status::Failed })
}

fn format_error(name: &str, error: &GatewayError) -> String {
    match error {
        GatewayError::Script(error) => error.in_file(name),
        GatewayError::Address(message) | GatewayError::Failed(message) => format!("terrarium: {message}"),
    }
}

#[expect(clippy::disallowed_methods, reason = "the command line writes the run to a file")]
fn write_save(file: &Path, save: &[u8]) -> Result<(), String> {
    std::fs::write(file, save).map_err(|error| format!("terrarium: cannot write {}: {error}", file.display()))
}
