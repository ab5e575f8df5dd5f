//! Plans and runs experiments. Each run is an ordinary script with an ordinary seed, so the page and the CLI get the same
//! numbers, and any run can be opened on the stage.

mod diagnosis;

use crate::base::reports::{Diagnosis, Experiment, Measure, QUESTIONS, RunResult, Series, Unit};
use crate::base::{SimDuration, SimTime};
use crate::script::{CommandResult, Error, Line, Position, Runner, Script, Statement};
use crate::sim::Command;
use crate::sim::usage::MEGABYTE;

/// The scripts of the built-in questions, in the order of [`QUESTIONS`].
const SCRIPTS: [&str; QUESTIONS.len()] = [
    include_str!("rolling-deploy.terra"),
    include_str!("consumer-timeouts.terra"),
    include_str!("zone-outage.terra"),
    include_str!("producer-durability.terra"),
    include_str!("broker-roll.terra"),
    include_str!("scale-out.terra"),
    include_str!("share-scale-out.terra"),
];

const MAX_RUNS: usize = 1_000;

/// The limits for one run, on top of the memory limit that every script has.
const MAX_SECONDS: u64 = 2 * 86_400;

const MAX_RECORDS: u64 = 2_000_000;

const MAX_MEGABYTES: u64 = 500;

/// Roughly how much CPU time the engine needs, in microseconds, for one record and for each host's simulated second.
const COST: (u64, u64) = (60, 150);

const TYPICAL_SETTLE: SimDuration = SimDuration::from_secs(15);

/// Returns the script of a built-in question.
pub fn question(name: &str) -> Option<&'static str> {
    QUESTIONS.iter().position(|(known, _)| *known == name).map(|nth| SCRIPTS[nth])
}

/// Parses an experiment, checks that all of its variants are valid, and estimates its cost.
///
/// # Errors
/// Returns the first problem.
pub fn plan(text: &str) -> Result<Experiment, Error> {
    let mut experiment = read(text)?;
    let at = Position { line: experiment.lines.map_or(1, |(first, _)| first + 1), column: 1 };
    if experiment.runs() > MAX_RUNS {
        let (runs, most) = (Unit::Count.format(experiment.runs() as u64), Unit::Count.format(MAX_RUNS as u64));
        return Err(Error::new(
            at,
            format!("cannot run {runs} simulations: the limit is {most}, so use fewer seeds or values"),
        ));
    }
    for variant in 0..experiment.variants() {
        let size = Size::of(&Script::parse(&experiment.variant_script(variant))?);
        if size.least_seconds > MAX_SECONDS {
            return Err(over_limit(at, "seconds", MAX_SECONDS));
        }
        let micros = size.records.min(MAX_RECORDS) * COST.0
            + size.seconds.min(MAX_SECONDS) * size.hosts * COST.1
            + size.bytes.min(MAX_MEGABYTES * MEGABYTE) / 200;
        experiment.cost_ms += micros * u64::from(experiment.seeds) / 1_000;
    }
    Ok(experiment)
}

/// Parses an experiment without checking its variants.
///
/// # Errors
/// Returns the script's first error.
pub fn read(text: &str) -> Result<Experiment, Error> {
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n");
    let (script, mut experiment) = Script::with_experiment(&text)?;
    (experiment.script, experiment.title) = (text, script.title.unwrap_or_else(|| "Experiment".into()));
    if experiment.seeds == 0 {
        experiment.seeds = 3;
    }
    if experiment.report.is_empty() {
        experiment.report = vec![Measure::PeakLag, Measure::ProduceMax, Measure::Duplicates, Measure::Lost];
    }
    if experiment.charts.is_empty() {
        experiment.charts = vec![Series::Lag, Series::Produce];
    }
    Ok(experiment)
}

/// Runs a script to its end and returns what it measured.
///
/// # Errors
/// Fails if the script is invalid, if one of its commands is rejected, or if it reaches a limit.
pub fn measure(script: &str, seed: u64) -> Result<RunResult, Error> {
    run(script, seed).map(|(result, _)| result)
}

/// Like [`measure`], but also returns what went wrong in the run.
///
/// # Errors
/// Fails as [`measure`] does.
pub fn run(script: &str, seed: u64) -> Result<(RunResult, Diagnosis), Error> {
    run_while(script, seed, &mut |_| true)
}

/// Like [`run`], but regularly passes the run's estimated bytes of memory to `may_continue`.
///
/// # Errors
/// Also fails as soon as `may_continue` returns `false`.
pub fn run_while(
    script: &str,
    seed: u64,
    may_continue: &mut dyn FnMut(u64) -> bool,
) -> Result<(RunResult, Diagnosis), Error> {
    let mut observer = diagnosis::Observer::default();
    let mut runner = Runner::new(Script::parse(script)?, seed);
    while !runner.is_done() {
        runner.turn(SimTime(u64::MAX));
        check_limits(&runner)?;
        let world = runner.world_mut();
        observer.observe(world);
        if world.untaken_trace().len() > 1_000 || world.has_large_trace() {
            world.take_trace();
            if !may_continue(world.usage.memory) {
                return Err(Error::new(runner.position(), "the run was canceled"));
            }
        }
    }
    if let Some(error) = runner.stopped() {
        return Err(error.clone());
    }
    let mut failures = Vec::new();
    for output in runner.outputs().iter() {
        match &output.said {
            // Without its topic, for example, a run's numbers would mean nothing.
            CommandResult::Failed(message) if message.starts_with("the tool failed") => {
                let reason = message.split_once("): ").map_or(&**message, |(_, reason)| reason);
                return Err(Error::new(output.at, reason));
            }
            CommandResult::Failed(message) => failures.push(format!("line {}: {message}", output.at.line)),
            _ => {}
        }
    }
    Ok((RunResult { metrics: runner.world().metrics(), failures }, observer.finish(runner.world())))
}

fn check_limits(runner: &Runner) -> Result<(), Error> {
    let (now, produced) = (runner.world().now(), runner.world().usage.produced);
    let limits = [
        (now.0 / 1_000_000, "seconds", MAX_SECONDS),
        (produced.records, "records", MAX_RECORDS),
        (produced.bytes / MEGABYTE, "MB of records", MAX_MEGABYTES),
    ];
    match limits.into_iter().find(|(used, _, limit)| used > limit) {
        Some((_, unit, limit)) => Err(over_limit(runner.position(), unit, limit)),
        None => Ok(()),
    }
}

fn over_limit(at: Position, unit: &str, limit: u64) -> Error {
    let limit = Unit::Count.format(limit);
    Error::new(
        at,
        format!(
            "cannot simulate this many {unit} in one run: the limit is {limit}, so use a shorter run or less traffic"
        ),
    )
}

/// How much a script simulates, estimated from its text. It's only good enough to predict how long a run takes.
#[derive(Default)]
struct Size {
    /// The total of the `run DURATION` lines. Unlike the other fields, this is a lower bound.
    least_seconds: u64,
    seconds: u64,
    hosts: u64,
    records: u64,
    bytes: u64,
}

impl Size {
    fn of(script: &Script) -> Self {
        let brokers = script.spec.brokers.len() as u64;
        let (mut now, mut end, mut consumers, mut workloads) = (SimTime::ZERO, SimTime::ZERO, 0, Vec::new());
        let mut least = SimTime::ZERO;
        for Line { kind, .. } in &script.lines {
            match kind {
                Statement::Run(span) => {
                    now += *span;
                    least += *span;
                }
                kind if kind.is_settle() => now += TYPICAL_SETTLE,
                Statement::At { time, .. } => end = end.max(*time),
                Statement::Roll(roll) => {
                    now += (roll.down + roll.gap) * roll.group.as_ref().map_or(brokers, |_| consumers)
                }
                Statement::Change(Command::Consumer { .. }) => consumers += 1,
                Statement::Change(Command::Producer { workload: Some(it), .. }) => workloads.push((now, it)),
                _ => {}
            }
        }
        let end = end.max(now);
        let mut size = Self { seconds: end.0 / 1_000_000, hosts: brokers + consumers + 3, ..Self::default() };
        size.least_seconds = least.0 / 1_000_000;
        for (start, workload) in workloads {
            let times = |interval: SimDuration| end.since(start).0 / interval.0.max(1);
            let bursts = workload.burst.map_or(0, |burst| times(burst.interval).saturating_mul(burst.records.into()));
            let records = workload.interval.map_or(0, times).saturating_add(bursts);
            size.records = size.records.saturating_add(records);
            size.bytes = size.bytes.saturating_add(records.saturating_mul(workload.value_size.1 as u64));
        }
        size
    }
}
