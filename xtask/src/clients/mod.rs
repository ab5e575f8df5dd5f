//! `cargo xtask clients`: runs real, unmodified Kafka clients against the gateway.
//!
//! Each client has a program in tests/clients that can run every scenario the client supports, and each run gets its
//! own gateway. A run passes if the program succeeds and the gateway exits cleanly, with no violated guarantee and no
//! internal error. docs/internals/clients.md has the table, and a test checks that it matches `matrix`.

mod gateway;
mod install;
mod lessons;
mod matrix;
mod recordings;
mod suites;

pub use install::{install_once, java, python, venv_python};

use crate::project::Project;
use crate::report::Outcome;
use crate::steps::{run, step};
use crate::test::Tier;
use anyhow::{Context, Result, bail};
use gateway::Gateway;
use install::{Client, Installed};
use lexopt::prelude::*;
use matrix::Scenario;
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// The timeout for one run. Only a hung run comes anywhere near it.
const RUN_TIMEOUT: Duration = Duration::from_secs(150);

/// How many runs execute concurrently. Each has its own gateway and spends most of its time waiting.
const CONCURRENT_RUNS: usize = 3;

pub struct Options {
    client: Option<String>,
    scenario: Option<String>,
    bench: bool,
    /// Run the lessons' client code instead.
    lessons: bool,
    /// Replay the scenarios recorded from a real cluster instead.
    recordings: bool,
    /// Run the clients' own test suites instead: all of them, or the named one.
    suites: Option<Option<String>>,
}

impl Options {
    pub fn parse(arguments: &mut lexopt::Parser) -> Result<Self> {
        let mut options =
            Self { client: None, scenario: None, bench: false, lessons: false, recordings: false, suites: None };
        while let Some(argument) = arguments.next()? {
            match argument {
                Long("client") => {
                    options.client = Some(validate_name(&arguments.value()?.string()?, &matrix::client_names())?)
                }
                Long("scenario") => {
                    options.scenario = Some(validate_name(&arguments.value()?.string()?, &matrix::scenario_names())?);
                }
                Long("bench") => options.bench = true,
                Long("lessons") => options.lessons = true,
                Long("recordings") => options.recordings = true,
                Long("suites") => {
                    let name = arguments.optional_value().map(|name| name.string()).transpose()?;
                    options.suites = Some(name.map(|name| validate_name(&name, &matrix::suite_names())).transpose()?);
                }
                other => return Err(other.unexpected().into()),
            }
        }
        Ok(options)
    }
}

fn validate_name(name: &str, names: &[&str]) -> Result<String> {
    match names.contains(&name) {
        true => Ok(name.to_owned()),
        false => bail!("unknown name {name:?}: expected one of {}", names.join(", ")),
    }
}

/// Runs every scenario with every available client. Returns `false` if any run fails.
pub fn run_all(project: &Project, options: &Options) -> Result<bool> {
    if options.bench {
        return bench(project).map(|()| true);
    }
    if options.lessons {
        for missing in lessons::run_all(project)?.iter() {
            println!("skipped {missing}");
        }
        return Ok(true);
    }
    if options.recordings {
        return recordings::run_all(project).map(|()| true);
    }
    if let Some(only) = &options.suites {
        run(&mut project.build_terrarium())?;
        return suites::run_all(project, only.as_deref());
    }
    let chosen = |name: &str, only: &Option<String>| only.as_deref().is_none_or(|only| only == name);
    let report = run_matrix(project, |client, scenario| {
        chosen(client.name, &options.client) && chosen(scenario.name, &options.scenario)
    })?;
    for missing in report.missing.iter() {
        println!("{missing}");
    }
    println!("{} runs, {} failed, {} clients skipped", report.runs, report.failed.len(), report.missing.len());
    for failed in report.failed.iter() {
        println!("failed: {failed}");
    }
    Ok(report.failed.is_empty())
}

/// Runs the clients that install quickly, as part of `cargo xtask test --ci`. The CI tier runs only the combinations
/// that [`matrix::is_in_ci_tier`] picks. The full tier also runs the lessons' client code.
pub fn test_part(project: &Project, tier: Tier) -> Result<Outcome> {
    let is_chosen = |client: &Client, scenario: &Scenario| {
        client.is_quick && (tier == Tier::Full || matrix::is_in_ci_tier(client, scenario))
    };
    let mut report = run_matrix(project, is_chosen)?;
    if !report.failed.is_empty() {
        bail!("{} of {} runs failed: {}", report.failed.len(), report.runs, report.failed.join(", "));
    }
    if tier == Tier::Full {
        report.missing.extend(lessons::run_all(project)?);
    }
    match report.missing.is_empty() {
        true => Ok(Outcome::Passed(format!("{} runs", report.runs))),
        false => Ok(Outcome::Skipped(report.missing.join("; "))),
    }
}

/// Benchmarks one librdkafka program against the gateway and librdkafka's mock cluster. Also includes kfake if Go is
/// installed, and a real broker if Java is.
fn bench(project: &Project) -> Result<()> {
    let librdkafka = install::confluent(project)?;
    run(&mut project.cargo(&["build", "--release", "--bin=terrarium"]))?;
    let mut live = Command::new(&librdkafka.program);
    live.arg(project.root.join("tests/clients/live_bench.py")).arg(project.terrarium("release"));
    // The benchmark never loads the page, so any directory will do.
    run(live.env("TERRARIUM_PAGE", project.root.join("www")))?;
    let mut command = Command::new(librdkafka.program);
    command.arg(project.root.join("tests/clients/bench.py")).arg(project.terrarium("release"));
    match install::kfake(project) {
        Ok(kfake) => drop(command.env("KFAKE", kfake)),
        Err(error) => println!("skipping kfake: {error:#}"),
    }
    match install::java(project) {
        Ok(java) => drop(command.envs(java.environment)),
        Err(error) => println!("skipping the real broker: {error:#}"),
    }
    run(&mut command)
}

#[derive(Default)]
struct Report {
    runs: usize,
    failed: Vec<String>,
    /// Clients that couldn't be installed, with reasons.
    missing: Vec<String>,
}

fn run_matrix(project: &Project, is_chosen: impl Fn(&Client, &Scenario) -> bool) -> Result<Report> {
    run(&mut project.build_terrarium())?;
    let mut report = Report::default();
    let mut clients = Vec::new();
    for client in &matrix::CLIENTS {
        let should_run =
            |scenario: &&Scenario| client.unsupported_reason(scenario.name).is_none() && is_chosen(client, scenario);
        let scenarios: Vec<&Scenario> = matrix::SCENARIOS.iter().filter(should_run).collect();
        if scenarios.is_empty() {
            continue;
        }
        let installed = step(&format!("{}: install", client.name), || Ok((client.install)(project)))?;
        let installed = match installed {
            Ok(installed) => installed,
            Err(error) => {
                report.missing.push(format!("{}: {error:#}", client.name));
                continue;
            }
        };
        println!("   {}: {}", client.name, client.version);
        clients.push((client, installed, scenarios));
    }
    let mut runs = Vec::new();
    for (client, installed, scenarios) in &clients {
        runs.extend(scenarios.iter().map(|scenario| (*client, installed, *scenario)));
    }
    report.runs = runs.len();
    report.failed = run_concurrently(project, &runs);
    Ok(report)
}

/// Returns the names of the runs that failed. Each run prints its result in a single call, so output never interleaves.
fn run_concurrently(project: &Project, runs: &[(&Client, &Installed, &Scenario)]) -> Vec<String> {
    let queue = Mutex::new(runs.iter());
    let next = || queue.lock().expect("a client run panicked").next();
    let work = || {
        let mut failed = Vec::new();
        while let Some((client, installed, scenario)) = next() {
            let name = format!("{} {}", client.name, scenario.name);
            let start = Instant::now();
            let outcome = run_scenario(project, client, installed, scenario);
            let seconds = start.elapsed().as_secs_f64();
            match outcome {
                Ok(()) => println!("   {name}: ok, {seconds:.1} s ({})", scenario.description),
                Err(error) => {
                    println!("   {name}: FAILED, {seconds:.1} s\n{error:#}");
                    failed.push(name);
                }
            }
        }
        failed
    };
    std::thread::scope(|scope| {
        let workers: Vec<_> = (0..CONCURRENT_RUNS).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("a client run panicked")).collect()
    })
}

fn run_scenario(project: &Project, client: &Client, installed: &Installed, scenario: &Scenario) -> Result<()> {
    let folder = clients_dir(project).join("runs").join(client.name).join(scenario.name);
    fs::create_dir_all(&folder).with_context(|| format!("creating {}", folder.display()))?;
    let gateway = Gateway::start(project, &folder, &matrix::script(scenario), &[])?;
    let log = folder.join("client.log");
    let output = fs::File::create(&log).with_context(|| format!("writing {}", log.display()))?;
    let mut command = Command::new(&installed.program);
    command.args(&installed.arguments).arg(scenario.name).current_dir(&project.root).stdin(Stdio::null());
    command.env("BOOTSTRAP", &gateway.bootstrap).env("CONTROL", &gateway.control);
    command.envs(installed.environment.iter().map(|(key, value)| (key, value)));
    command.stdout(output.try_clone()?).stderr(output);
    let result = run_with_timeout(command, RUN_TIMEOUT);
    let gateway = gateway.stop();
    result.with_context(|| tail(&log))?;
    gateway
}

fn run_with_timeout(mut command: Command, timeout: Duration) -> Result<()> {
    let mut child = command.spawn().with_context(|| format!("cannot start {:?}", command.get_program()))?;
    let deadline = Instant::now() + timeout;
    loop {
        match child.try_wait()? {
            Some(status) if status.success() => return Ok(()),
            Some(status) => bail!("the client failed ({status})"),
            None if Instant::now() > deadline => {
                child.kill()?;
                child.wait()?;
                bail!("the client timed out after {} s", timeout.as_secs());
            }
            None => std::thread::sleep(Duration::from_millis(20)),
        }
    }
}

/// Returns the last lines of a file.
fn tail(path: &std::path::Path) -> String {
    let text = fs::read_to_string(path).unwrap_or_default();
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(15)..].join("\n")
}

/// Returns the directory for installed clients and their output.
fn clients_dir(project: &Project) -> PathBuf {
    project.target.join("clients")
}
