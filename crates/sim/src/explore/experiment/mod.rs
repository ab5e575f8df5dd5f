//! Plans and runs experiments. Each run is an ordinary script with an ordinary seed, so the page and the CLI get the same
//! numbers, and any run can be opened on the stage.

use crate::base::reports::{Experiment, Measure, QUESTIONS, RunResult, Series, Unit};
use crate::base::{SimDuration, SimTime};
use crate::script::{CommandResult, Error, Line, Position, Runner, Script, Statement};
use crate::sim::Command;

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

/// The limits for one run. Brokers keep their logs in memory.
const MAX_SECONDS: u64 = 86_400;

const MAX_RECORDS: u64 = 2_000_000;

const MAX_MEGABYTES: u64 = 500;

/// Roughly how much CPU time the engine needs, in microseconds, for one record and for each host's simulated second.
const COST: (u64, u64) = (60, 150);

/// Returns the script of a built-in question.
pub fn question(name: &str) -> Option<&'static str> {
    QUESTIONS.iter().position(|(known, _)| *known == name).map(|nth| SCRIPTS[nth])
}

/// Parses an experiment, checks that all of its variants are valid and within the limits, and estimates its cost.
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
        let limits = [
            (size.seconds, MAX_SECONDS, "simulated seconds"),
            (size.records, MAX_RECORDS, "records"),
            (size.bytes / 1_000_000, MAX_MEGABYTES, "MB of records"),
        ];
        if let Some((needed, most, what)) = limits.into_iter().find(|(needed, most, _)| needed > most) {
            let (needed, most) = (Unit::Count.format(needed), Unit::Count.format(most));
            return Err(Error::new(
                at,
                format!("cannot simulate about {needed} {what} in one run: the limit is {most}"),
            ));
        }
        let micros = size.records * COST.0 + size.seconds * size.hosts * COST.1 + size.bytes / 200;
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
/// Fails if the script is invalid, if one of its commands is rejected, or if it doesn't end.
pub fn measure(script: &str, seed: u64) -> Result<RunResult, Error> {
    let mut runner = Runner::new(Script::parse(script)?, seed);
    while !runner.is_done() {
        runner.turn(SimTime(u64::MAX));
        let world = runner.world_mut();
        if world.untaken_trace().len() > 1_000 {
            world.take_trace();
        }
        if world.now() > SimTime::ZERO + SimDuration::from_secs(2 * MAX_SECONDS) {
            let message = "cannot measure a script that never ends: give each console tool a limit or a timeout";
            return Err(Error::new(Position { line: 1, column: 1 }, message));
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
    Ok(RunResult { metrics: runner.world().metrics(), failures })
}

/// How much a script simulates, estimated from its text.
#[derive(Default)]
struct Size {
    seconds: u64,
    hosts: u64,
    records: u64,
    bytes: u64,
}

impl Size {
    fn of(script: &Script) -> Self {
        let brokers = script.spec.brokers.len() as u64;
        let (mut now, mut end, mut consumers, mut workloads) = (SimTime::ZERO, SimTime::ZERO, 0, Vec::new());
        for Line { kind, .. } in &script.lines {
            match kind {
                Statement::Run(span) => now += *span,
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
