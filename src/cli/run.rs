//! `terrarium run` and `terrarium check`, for scripts and saved sessions.

use super::arguments::{DEFAULT_SEED, RunArguments};
use super::console::{BAD, GOOD};
use super::import::ImportReports;
use super::json_lines::JsonLines;
use super::wire::WireLog;
use super::{Console, Status, trace};
use crate::base::SimTime;
use crate::check::Loss;
use crate::check::jepsen::AnomalyGroup;
use crate::gateway::value_json;
use crate::session::{Session, is_save, link_in, save_of_link};
use crate::sim::History;
use std::io::Read as _;
use std::path::Path;
use terrarium_sim::script::{
    CommandResult, EventDetails, Line, Output, Reply, Statement, Value, coverage_notes, expression_note,
    records_on_stopped_brokers, text_of_file,
};
use terrarium_sim::session::{SessionExt, limits};
use terrarium_sim::sim::request_faults::{unfired_faults, unfired_warning};
use terrarium_sim::sim::unwritable_imports;
use terrarium_watch::tour::{Plan, Recorder};

/// The number of turns between checks for new output.
const TURNS_PER_SLICE: u32 = 128;

pub(super) fn run(arguments: &RunArguments, console: &mut Console<'_>) -> Status {
    try_run(arguments, console).unwrap_or_else(|message| console.reject(&message))
}

/// A run, with its output files and console.
struct Run<'a, 'b> {
    name: String,
    session: Session,
    /// The saved session being replayed.
    saved: Option<Session>,
    trace: Option<JsonLines>,
    wire: Option<(JsonLines, WireLog)>,
    history: Option<History>,
    /// Checks the script's `#:` lines, if it has any.
    recorder: Option<Recorder>,
    reports: ImportReports,
    printed_outputs: usize,
    quiet: bool,
    console: &'a mut Console<'b>,
}

/// Runs a script or a save for `terrarium run`.
fn try_run(arguments: &RunArguments, console: &mut Console<'_>) -> Result<Status, String> {
    let mut run = open(arguments, console)?;
    run.drive(arguments.until)?;
    run.finish(&arguments.show)
}

/// Runs a script or a save without printing its output, and returns the session.
pub(super) fn run_quietly(arguments: &RunArguments, console: &mut Console<'_>) -> Result<Session, String> {
    let mut run = Run { quiet: true, recorder: None, ..open(arguments, console)? };
    run.drive(arguments.until)?;
    match run.session.stopped().filter(|_| run.saved.is_none()) {
        Some(error) => Err(error.in_file(&run.name)),
        None => Ok(run.session),
    }
}

fn open<'a, 'b>(arguments: &RunArguments, console: &'a mut Console<'b>) -> Result<Run<'a, 'b>, String> {
    let name = display_name(&arguments.file);
    for expression in &arguments.show {
        Line::parse(&show_command(expression))
            .map_err(|error| format!("terrarium: --show `{expression}`: {}", error.message))?;
    }
    let bytes = read_bytes(&arguments.file)?;
    let mut reports = ImportReports::default();
    let (session, saved) = match is_save(&bytes) {
        true => open_save(&bytes, arguments, console).map_err(|error| format!("terrarium: {name}: {error}"))?,
        false => {
            // `run -` accepts empty input, because it gives no verdict.
            let may_be_empty = arguments.file == Path::new("-") && !arguments.judged;
            let text = if may_be_empty {
                decode_text(&arguments.file, bytes)?
            } else {
                decode_nonempty_text(&arguments.file, bytes)?
            };
            let script = reports.convert(&arguments.file, text, false)?;
            let seed = arguments.seed.unwrap_or(DEFAULT_SEED);
            (Session::start(&script, seed).map_err(|error| error.in_file(&name))?, None)
        }
    };
    reports.check_clients(&arguments.clients, session.source())?;
    reports.print(console, arguments.json);
    let trace = arguments.trace.as_deref().map(JsonLines::create).transpose()?;
    let wire = arguments.wire.as_deref().map(JsonLines::create).transpose()?.map(|file| (file, WireLog::default()));
    if session.source().trim().is_empty() {
        console.err(&format!("{name} is empty: there is nothing to run\n"));
    } else if saved.is_none()
        && session.parsed_script().lines.iter().all(|line| matches!(line.kind, Statement::Note(_)))
    {
        console.err(&format!("{name} has no commands: lines that start with `>` or `#` are notes and comments\n"));
    }
    let history = arguments.judged.then(History::default);
    let (plan, problems) = Plan::of_script(session.source());
    let has_tour = saved.is_none() && !(plan.is_empty() && problems.is_empty());
    let recorder = has_tour.then(|| Recorder::for_script(session.source()));
    Ok(Run {
        name,
        session,
        saved,
        trace,
        wire,
        history,
        recorder,
        reports,
        printed_outputs: 0,
        quiet: arguments.json,
        console,
    })
}

/// Returns the session to run and the loaded save. The session replays from the start if its events are needed or
/// `--until` is before the save's end.
fn open_save(
    bytes: &[u8],
    arguments: &RunArguments,
    console: &mut Console<'_>,
) -> Result<(Session, Option<Session>), String> {
    if arguments.seed.is_some() {
        return Err("cannot use `--seed` with a saved session, which has its own seed".into());
    }
    let saved = load_save(bytes, console)?;
    let needs_events = arguments.trace.is_some() || arguments.wire.is_some() || arguments.judged;
    let ends_before = arguments.until.is_some_and(|until| until < saved.world().now());
    if !needs_events && !ends_before {
        return Ok((saved.clone(), Some(saved)));
    }
    let mut session = Session::start(saved.source(), saved.seed()).map_err(|error| error.to_string())?;
    session.follow(&saved);
    Ok((session, Some(saved)))
}

/// Replays a save to its saved position.
fn load_save(bytes: &[u8], console: &mut Console<'_>) -> Result<Session, String> {
    if let Some(warning) = limits::replay_warning(bytes) {
        console.err(&format!("{warning} Press Ctrl+C to stop.\n"));
    }
    limits::load(bytes).map_err(|error| error.to_string())
}

/// Returns the `show` command for an expression.
fn show_command(expression: &str) -> String {
    format!("show {expression}")
}

impl Run<'_, '_> {
    /// Runs the script to its end. With `until`, runs exactly to that time, even if the script is shorter or longer. A
    /// saved session runs to its saved position unless `until` is set.
    fn drive(&mut self, until: Option<SimTime>) -> Result<(), String> {
        let limit = until.unwrap_or(SimTime(u64::MAX));
        let mut continues = true;
        // A step's predicate has to be tested after every turn.
        let slice = if self.recorder.is_some() { 1 } else { TURNS_PER_SLICE };
        while continues {
            for _ in 0..slice {
                continues = match (&self.saved, until) {
                    (Some(saved), None) => self.session.is_before(saved),
                    (None, None) => !self.session.is_done(),
                    (Some(_), Some(_)) => true,
                    (None, Some(_)) => self.session.stopped().is_none(),
                };
                let limit = self.saved.as_ref().filter(|_| until.is_none()).map_or(limit, |saved| saved.world().now());
                if !continues || self.session.advance_within(limit, 1) {
                    continues = false;
                    break;
                }
                if limits::has_large_trace(&self.session) {
                    break;
                }
            }
            self.flush_output()?;
        }
        Ok(())
    }

    /// Prints and logs everything since the last call.
    fn flush_output(&mut self) -> Result<(), String> {
        let events = self.session.take_trace();
        let world = self.session.world();
        if let Some(file) = &mut self.trace {
            file.write(events.iter().map(|event| trace::event_json(world, event)))?;
        }
        if let Some((file, log)) = &mut self.wire {
            file.write(events.iter().filter_map(|event| log.event_json(world, event)))?;
        }
        if let Some(recorder) = &mut self.recorder {
            recorder.on_turn(&self.session, &events);
        }
        if let Some(history) = &mut self.history {
            for event in events.iter() {
                EventDetails::of(event, world).add_to_history(event, history);
            }
        }
        while let Some(output) = self.session.outputs().get(self.printed_outputs).cloned() {
            self.printed_outputs += 1;
            self.print(&output);
        }
        Ok(())
    }

    fn print(&mut self, output: &Output) {
        if let CommandResult::Failed(message) = &output.said {
            let (name, line, column) = (&self.name, output.at.line, output.at.column);
            self.console.err(&format!("{name}:{line}:{column}: {message}\n"));
        }
        if !self.quiet
            && let Some(text) = output.printed()
        {
            self.console.out(&text);
        }
    }

    fn finish(mut self, show: &[String]) -> Result<Status, String> {
        for file in [self.trace.take(), self.wire.take().map(|(file, _)| file)].into_iter().flatten() {
            file.finish()?;
        }
        match self.session.stopped().map(|error| error.in_file(&self.name)) {
            // In a saved session the error is in the past, and the user continued from there.
            Some(error) if self.saved.is_some() && limits::memory_limit_error(&self.session).is_none() => {
                self.console.err(&format!("{error}\n"))
            }
            Some(error) => return Err(error),
            None if self.saved.is_none() && !self.session.is_done() => self.report_unreached_line(),
            None => {}
        }
        for problem in self.recorder.take().into_iter().flat_map(|it| it.finish(self.session.world()).problems) {
            let (name, line, column) = (&self.name, problem.line, problem.column);
            self.console.err(&format!("{name}:{line}:{column}: warning: {}\n", problem.message));
        }
        let values = show.iter().map(|expression| self.evaluate(expression)).collect::<Result<Vec<_>, _>>()?;
        let difference = self.saved.as_ref().and_then(Session::difference).map(ToString::to_string);
        let summary = self.session.summary();
        let analysis = self.history.take().map(|history| history.analyze(self.session.world()));
        let world = self.session.world();
        let note = |expression: &String| match Line::parse(&self::show_command(expression)).ok()?.kind {
            Statement::Show(expression) => expression_note(&expression, world),
            _ => None,
        };
        let notes = if analysis.is_some() { coverage_notes(world) } else { show.iter().filter_map(note).collect() };
        let at_risk = records_on_stopped_brokers(world);
        let unfired = unfired_faults(world);
        for command in &unfired {
            self.console.err(&format!("{}: {}\n", self.name, unfired_warning(command)));
        }
        if self.quiet {
            let mut object = terrarium_gateway::summary_json(&summary, &unfired);
            if !notes.is_empty() {
                object["unchecked"] = notes.into();
            }
            if !world.losses().is_empty() {
                object["lost"] = world.lost().into();
                object["losses"] = world.losses().iter().map(loss_json).collect();
            }
            if let Some((count, _)) = at_risk {
                object["only_on_stopped_brokers"] = count.into();
            }
            if let Some(analysis) = &analysis {
                object["anomalies"] = analysis.kinds.iter().map(anomaly_json).collect();
            }
            if !show.is_empty() {
                object["show"] = show.iter().cloned().zip(values.iter().map(value_json)).collect();
            }
            for (name, list) in self.reports.json_fields() {
                object[name] = list;
            }
            if let Some(difference) = difference {
                object["difference"] = difference.into();
            }
            self.console.out(&format!("{object}\n"));
        } else {
            for (expression, value) in show.iter().zip(&values) {
                self.console.out(&format!("show {expression}\n{value}\n"));
            }
            let analysis_text = analysis.as_ref().map(ToString::to_string).unwrap_or_default();
            let difference_text = difference.map(|sentence| format!("{sentence}\n")).unwrap_or_default();
            let lost = world.first_loss().map(|loss| format!("Data loss: {}.\n", loss.what)).unwrap_or_default();
            let at_risk = at_risk.map(|(_, sentence)| format!("At risk: {sentence}\n")).unwrap_or_default();
            let notes: String = notes.into_iter().map(|note| note + "\n").collect();
            self.console.prose(&format!("{lost}{at_risk}{analysis_text}{notes}{difference_text}"));

            let is_good = summary.is_good() && analysis.as_ref().is_none_or(|analysis| analysis.is_good());
            let summary = summary.to_string();
            let (verdict, trace) = summary.rsplit_once('\n').expect("a summary has two lines");
            let verdict = self.console.screen.paint(if is_good { GOOD } else { BAD }, verdict);
            self.console.out(&format!("{verdict}\n{trace}\n"));
        }
        let unwritable = if analysis.is_some() { unwritable_imports(world) } else { Vec::new() };
        for tp in &unwritable {
            self.console.err(&format!("{}: {tp} still has too few in-sync replicas for acks=all writes\n", self.name));
        }
        let is_good = summary.is_good() && unwritable.is_empty() && analysis.is_none_or(|analysis| analysis.is_good());
        Ok(if is_good { Status::Good } else { Status::Failed })
    }

    /// Evaluates an expression at the end of the run. Uses a clone, so the run isn't affected.
    fn evaluate(&self, expression: &str) -> Result<Value, String> {
        match self.session.clone().command(&show_command(expression)) {
            Ok(Reply::Said(CommandResult::Value(value))) => Ok(value),
            Ok(other) => panic!("expected a value from `show`, found {other:?}"),
            Err(error) => Err(format!("terrarium: --show `{expression}`: {}", error.message)),
        }
    }

    /// Reports the first line that didn't run because of `--until`.
    fn report_unreached_line(&mut self) {
        let next = self.session.parsed_script().lines[self.session.next_line()..].iter();
        let unreached =
            next.into_iter().find(|line| !matches!(line.kind, Statement::Note(_) | Statement::SetUp { .. }));
        let Some(line) = unreached else { return };
        let message = format!("not reached: --until ended the run at {}", self.session.world().now());
        self.console.err(&format!("{}:{}:{}: {message}\n", self.name, line.at.line, line.at.column));
    }
}

/// Converts a loss of acknowledged records to JSON.
fn loss_json(loss: &Loss) -> serde_json::Value {
    serde_json::json!({
        "partition": loss.partition.to_string(),
        "first_offset": loss.offsets.start,
        "records": loss.records,
        "causes": loss.causes,
    })
}

/// Converts the count for one kind of anomaly to JSON.
fn anomaly_json(kind: &AnomalyGroup) -> serde_json::Value {
    serde_json::json!({ "name": kind.name, "count": kind.count, "allowed": kind.is_allowed })
}

/// Returns the script's name for error messages.
pub(super) fn display_name(file: &Path) -> String {
    match file.to_str() {
        Some("-") => "stdin".into(),
        Some(address) if link_in(address).is_some() => "link".into(),
        _ => file.display().to_string(),
    }
}

/// Reads a script file.
pub(super) fn read_text(file: &Path) -> Result<String, String> {
    decode_text(file, read_bytes(file)?)
}

pub(super) fn decode_text(file: &Path, bytes: Vec<u8>) -> Result<String, String> {
    let text = text_of_file(bytes).map(terrarium_base::syntax::source::repair_script);
    text.ok_or_else(|| format!("terrarium: {} is not a script: it is not UTF-8 text", display_name(file)))
}

/// Reads the script that an interactive cluster starts with, and says so if it's empty.
pub(super) fn read_setup(file: &Path, console: &mut Console<'_>) -> Result<String, String> {
    let text = read_text(file)?;
    if is_blank(&text) {
        console.err(&format!("{} is empty: starting a cluster with no topics\n", display_name(file)));
    }
    Ok(text)
}

/// Like [`decode_text`], but rejects an empty file, which usually means that the command that wrote it failed.
pub(super) fn decode_nonempty_text(file: &Path, bytes: Vec<u8>) -> Result<String, String> {
    let text = decode_text(file, bytes)?;
    if is_blank(&text) {
        return Err(format!("{}:1:1: the file is empty", display_name(file)));
    }
    Ok(text)
}

fn is_blank(text: &str) -> bool {
    text.trim_start_matches('\u{feff}').trim().is_empty()
}

/// Opens a save at its saved position, or a script at its start. The flag is `true` for a script.
pub(super) fn open_session(
    file: &Path,
    seed: Option<u64>,
    console: &mut Console<'_>,
) -> Result<(Session, bool), String> {
    let (name, bytes) = (display_name(file), read_bytes(file)?);
    match is_save(&bytes) {
        true if seed.is_some() => {
            Err("terrarium: cannot use `--seed` with a saved session, which has its own seed".into())
        }
        true => Ok((load_save(&bytes, console).map_err(|error| format!("terrarium: {name}: {error}"))?, false)),
        false => {
            let script = super::import::import_script(file, decode_nonempty_text(file, bytes)?, console)?;
            Ok((Session::start(&script, seed.unwrap_or(DEFAULT_SEED)).map_err(|error| error.in_file(&name))?, true))
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "the command line reads scripts and saves from files")]
pub(super) fn read_bytes(file: &Path) -> Result<Vec<u8>, String> {
    if let Some(link) = file.to_str().and_then(link_in) {
        return save_of_link(link).map_err(|error| format!("terrarium: {error}"));
    }
    let mut bytes = Vec::new();
    let result = match file.to_str() {
        Some("-") => std::io::stdin().read_to_end(&mut bytes).map(drop),
        _ => std::fs::read(file).map(|content| bytes = content),
    };
    result.map(|()| bytes).map_err(|error| format!("terrarium: cannot read {}: {error}", display_name(file)))
}
