//! `terrarium gateway`: serves a simulated cluster on TCP ports.

mod stdin;

use super::arguments::{GatewayArguments, LISTEN};
use super::import::Reports;
use super::lines::JsonLines;
use super::run::{name_of, read_setup};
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

pub(super) fn gateway(arguments: &GatewayArguments, console: &mut Console<'_>) -> Status {
    match attempt(arguments, console) {
        Ok(status) => status,
        Err(message) => {
            console.err(&format!("{message}\n"));
            Status::Wrong
        }
    }
}

fn attempt(arguments: &GatewayArguments, console: &mut Console<'_>) -> Result<Status, String> {
    let name = arguments.file.as_deref().map_or("script".into(), name_of);
    let mut reports = Reports::default();
    let on_host = arguments.listen == LISTEN && arguments.advertised_host.is_none();
    let script = arguments.file.as_deref().map(|file| reports.script_of(file, read_setup(file, console)?, on_host));
    let script = script.transpose()?.unwrap_or_else(|| if arguments.live { DEFAULT_LIVE_SCRIPT } else { "" }.into());
    let page = arguments.live.then(serve::page).transpose().map_err(|message| format!("terrarium: {message}"))?;
    reports.check_clients(&arguments.clients, &script)?;
    reports.print(console, arguments.quiet);
    let wire = arguments.wire.as_deref().map(JsonLines::create).transpose()?.map(|file| (file, WireLog::default()));
    let narrator = Narrator::new(name.clone(), !arguments.quiet, print);
    let spec = GatewaySpec {
        script,
        seed: arguments.seed,
        listen: arguments.listen,
        advertised_host: arguments.advertised_host.clone(),
        control: Some(arguments.control),
        record: arguments.record.is_some(),
        watcher: Some(Box::new(Logs { narrator, wire })),
    };
    let reads_stdin = arguments.file.as_deref().and_then(Path::to_str) != Some("-");
    let stdin = reads_stdin.then(|| Stdin::read(arguments.until_eof));
    let reel = arguments.live.then(Arc::default);
    let gateway = Gateway::start_with(spec, reel.clone()).map_err(|error| told(&name, &error))?;
    for (what, address) in [("Kafka clients", arguments.listen), ("commands", arguments.control)] {
        if !address.ip().is_loopback() {
            console.err(&format!(
                "WARNING: accepting {what} on {}, not just from this machine. Anyone who can reach that \
                 address can connect without a password.\n",
                address.ip()
            ));
        }
    }
    // Install the handler first, because the caller may send a signal as soon as it sees the ready line.
    let commander = gateway.commander();
    keyboard::interrupts(true, move || commander.stop())?;
    if let Some(folder) = &arguments.tools {
        let control = gateway.ready().control.expect("the CLI's gateway always has a control port");
        tool::put_into(folder, control)?;
        if !arguments.quiet {
            console.err(&format!(
                "Wrote scripts for Kafka's tools to {}. They run against this cluster.\n",
                folder.display()
            ));
        }
    }
    let link = page.zip(reel).map(|(page, reel)| live::start(page, reel, gateway.commander()));
    let link = link.transpose().map_err(|message| format!("terrarium: {message}"))?;
    let mut ready = serde_json::to_string(gateway.ready()).expect("addresses serialize to JSON");
    for (name, list) in urls(gateway.services(), link.as_deref()).chain(reports.fields()) {
        // Splice the fields in as text, so that the addresses stay first.
        ready.insert_str(ready.len() - 1, &format!(",\"{name}\":{list}"));
    }
    console.out(&format!("{{\"ready\":{ready}}}\n"));
    if let Some(link) = &link {
        console.err(&format!("Watch the cluster at {link}\n"));
        if let Some(Err(message)) = arguments.open.then(|| http::open(link)) {
            console.err(&format!("terrarium: {message}\n"));
        }
    }
    if let Some(stdin) = stdin {
        stdin.run_commands(gateway.commander());
    }
    let (stopped, unfired) = gateway.outcome().map_err(|error| told(&name, &error))?;
    end(arguments, console, &stopped, &unfired)
}

/// Returns the fields of the ready line that only some gateways have.
fn urls(services: &[Service], link: Option<&str>) -> impl Iterator<Item = (&'static str, serde_json::Value)> {
    let registry = services.iter().find(|it| it.is_registry()).map(|it| ("schema_registry", json!(it.url())));
    let workers: Vec<String> = services.iter().filter(|it| !it.is_registry()).map(Service::url).collect();
    let connect = (!workers.is_empty()).then(|| ("connect", json!(workers)));
    [registry, connect, link.map(|link| ("live", json!(link)))].into_iter().flatten()
}

/// Logs events to stderr, and protocol messages to the `--wire` file.
struct Logs {
    narrator: Narrator,
    wire: Option<(JsonLines, WireLog)>,
}

impl Watcher for Logs {
    fn events(&mut self, session: &Session, events: &[TraceEvent]) -> Result<(), String> {
        if let Some((file, log)) = &mut self.wire {
            file.write(events.iter().filter_map(|event| log.line(session.world(), event)))?;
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
fn print(line: &str) {
    let _ = writeln!(std::io::stderr(), "{line}");
}

fn end(
    arguments: &GatewayArguments,
    console: &mut Console<'_>,
    stopped: &Stopped,
    unfired: &[String],
) -> Result<Status, String> {
    if let (Some(file), Some(save)) = (&arguments.record, &stopped.save) {
        write(file, save)?;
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

fn told(name: &str, error: &GatewayError) -> String {
    match error {
        GatewayError::Script(error) => error.in_file(name),
        GatewayError::Address(message) | GatewayError::Failed(message) => format!("terrarium: {message}"),
    }
}

#[expect(clippy::disallowed_methods, reason = "the command line writes the run to a file")]
fn write(file: &Path, save: &[u8]) -> Result<(), String> {
    std::fs::write(file, save).map_err(|error| format!("terrarium: cannot write {}: {error}", file.display()))
}
