//! A player's incident: the commands, their output, and what the console shows.

use super::causes::CAUSES;
use super::chart::chart;
use super::file::Incident;
use super::run::{Run, TIME_LIMIT_SECS, sim_time};
use super::{damage, menus, tools};
use crate::base::Sort;
use crate::base::logs::LogLine;
use crate::script::{Access, CommandResult, Error, Origin, ReadOffsets, Reply, Statement, TypedLine, access};
use crate::session::limits;
use crate::sim::deployments;
use terrarium_model::incident::{AlertState, Attempt, Briefing, Console, Marker, MarkerKind, format_reading};
use terrarium_model::logs::{LogFilter, LogPage, LogRow};
use terrarium_watch::queries::log_page_from_worlds;

/// The most lines of one command's output.
const MAX_OUTPUT_LINES: usize = 300;

/// The most clients that a player can have started.
const MAX_CLIENTS: usize = 60;

/// A change that the player made.
#[derive(Clone)]
pub(super) struct Action {
    pub(super) typed: TypedLine,
    /// The history just before it.
    pub(super) before: Run,
    /// The index of its entry in the terminal.
    entry: usize,
}

impl Action {
    pub(super) fn command(&self) -> &str {
        self.typed.source.lines().next().unwrap_or_default()
    }
}

#[derive(Clone)]
pub struct OnCall {
    pub briefing: Briefing,
    pub(super) run: Run,
    pub(super) at_page: Run,
    pub(super) actions: Vec<Action>,
    attempt: Attempt,
    /// Each command and its output.
    pub(super) terminal: Vec<(String, String)>,
    has_new_output: bool,
    /// The running tools, each with the index of its entry in the terminal.
    running: Vec<(Origin, usize)>,
}

impl OnCall {
    /// Runs an incident up to the alert, and then replays what the player has done.
    ///
    /// # Errors
    /// Fails if the file is invalid, or if its alert doesn't fire.
    pub fn open(file: &str, attempt: &Attempt) -> Result<Self, Error> {
        let run = Run::start(Incident::parse(file, attempt.seed)?)?;
        let mut on_call = Self {
            briefing: briefing(&run),
            at_page: run.clone(),
            run,
            actions: Vec::new(),
            attempt: Attempt { seed: attempt.seed, ..Attempt::default() },
            terminal: Vec::new(),
            has_new_output: true,
            running: Vec::new(),
        };
        for (elapsed, command) in &attempt.commands {
            on_call.advance(elapsed.saturating_sub(on_call.attempt.elapsed).into());
            on_call.command(command);
        }
        on_call.advance(attempt.elapsed.saturating_sub(on_call.attempt.elapsed).into());
        on_call.attempt.gave_up = attempt.gave_up;
        Ok(on_call)
    }

    pub fn state(&self) -> AlertState {
        let Run { now, breached_at, cleared_at, incident, session, .. } = &self.run;
        match now - breached_at {
            _ if cleared_at.is_some() => AlertState::Cleared,
            _ if self.attempt.gave_up || self.attempt.elapsed >= TIME_LIMIT_SECS => AlertState::Abandoned,
            _ if limits::memory_limit_error(session).is_some() => AlertState::Abandoned,
            0 => AlertState::Firing,
            healthy => AlertState::Recovering(incident.alert.hold_secs + 1 - healthy),
        }
    }

    pub fn give_up(&mut self) {
        self.attempt.gave_up = true;
    }

    /// Advances time, but not past the end of the incident.
    pub fn advance(&mut self, seconds: u64) {
        if self.state().is_over() {
            return;
        }
        self.run.advance_until_cleared(self.run.time_after(seconds));
        self.attempt.elapsed = self.run.now - self.run.paged_at;
        for (origin, entry) in std::mem::take(&mut self.running) {
            if self.run.session.is_waiting(origin) {
                self.running.push((origin, entry));
                let (out, err) = self.run.session.printed_since(origin, ReadOffsets::default()).unwrap_or_default();
                self.print(entry, &(out + &err));
            } else if let Some(result) = self.run.result(origin).cloned() {
                self.finish(entry, &result);
            }
        }
    }

    /// Whether a tool is still running.
    pub fn is_waiting(&self) -> bool {
        !self.running.is_empty() && !self.state().is_over()
    }

    /// Runs a command. A tool gets a second to respond, so that it works while the clock is paused.
    pub fn command(&mut self, text: &str) {
        let text = text.trim();
        if text.is_empty() || self.state().is_over() {
            return;
        }
        self.attempt.commands.push((self.attempt.elapsed, text.into()));
        let entry = self.terminal.len();
        self.terminal.push((text.into(), String::new()));
        self.has_new_output = true;
        if let Some(output) = tools::output(&self.run, text).or_else(|| self.execute(text, entry).err()) {
            self.print(entry, &output);
        }
    }

    /// Runs a command that the player typed during an incident.
    fn execute(&mut self, text: &str, entry: usize) -> Result<(), String> {
        let is_input = self.running.iter().any(|(origin, _)| self.run.session.reads_input(*origin));
        let text = &if is_input && text != "interrupt" { format!("input {text}") } else { text.into() };
        let typed = TypedLine::parse(text).map_err(|error| without_command_list(error.message))?;
        if let Statement::Run(span) = typed.statement() {
            self.advance(span.0.div_ceil(1_000_000));
            self.print(entry, &format!("It's now {}.", self.briefing.clock(self.run.now)));
            return Ok(());
        }
        let before = self.run.clone();
        let reply = self.run.command(&typed)?;
        let clients = |run: &Run| deployments::instances(run.world()).count();
        if clients(&self.run) > clients(&before).max(MAX_CLIENTS) {
            self.run = before;
            return Err(format!("cannot start more than {MAX_CLIENTS} clients during an incident"));
        }
        if access(typed.statement()) == Access::Changes {
            let groups = damage::groups(self.run.world());
            let abandoned = damage::groups(before.world()).into_iter().find(|group| !groups.contains(group));
            let note = abandoned.map(|group| format!(" The charts and the alert still follow the group {group}."));
            self.print(
                entry,
                &format!(
                    "Requested at {}.{}",
                    self.briefing.clock(before.now),
                    note.unwrap_or_default() + &tools::config_changes(before.world(), self.run.world())
                ),
            );
            self.actions.push(Action { typed, before, entry });
        }
        match reply {
            Reply::Said(result) => self.finish(entry, &result),
            Reply::Waits(origin) => self.running.push((origin, entry)),
            Reply::Done => {}
        }
        if self.is_waiting() {
            self.advance(1);
        }
        Ok(())
    }

    fn finish(&mut self, entry: usize, result: &CommandResult) {
        let (text, has_failed) = match result {
            // kafka-consumer-groups.sh exits with 0 when it rejects a reset.
            CommandResult::Tool(tool) => {
                (tool.combined_output(), tool.exit != 0 || tool.combined_output().trim_start().starts_with("Error:"))
            }
            CommandResult::Status(text) => (text.clone(), false),
            CommandResult::Failed(text) | CommandResult::Refused(text) => (text.clone(), true),
            CommandResult::Value(_) | CommandResult::Met => return,
        };
        // An election can fail for some partitions and still change others.
        let has_no_effect = has_failed && !text.contains("Successfully");
        self.actions.retain(|action| action.entry != entry || !has_no_effect);
        self.print(entry, &text.replace("`status`", "`ps`"));
    }

    fn print(&mut self, entry: usize, text: &str) {
        let lines: Vec<&str> = text.trim_matches('\n').lines().collect();
        let hidden = lines.len().saturating_sub(MAX_OUTPUT_LINES);
        let mut text = lines[hidden..].join("\n");
        if hidden > 0 {
            text = format!("(Earlier lines hidden: {hidden}. Use `grep` or `head` to see them.)\n{text}");
        }
        self.has_new_output |= self.terminal[entry].1 != text;
        self.terminal[entry].1 = text;
    }

    pub fn complete(&self, line: &str) -> (String, Vec<String>) {
        menus::complete(self.run.world(), line)
    }

    /// Returns the log lines around a time, without explanations.
    pub fn logs(&self, at: Option<u32>, filter: &LogFilter) -> LogPage {
        let plain = |line: LogLine| LogRow { line, id: None, explanation: String::new() };
        log_page_from_worlds(self.run.world(), self.run.world(), sim_time(at.unwrap_or(self.run.now)), filter, plain)
    }

    pub(super) fn markers(&self) -> Vec<Marker> {
        let run = &self.run;
        let new_marker =
            |at, kind, title: &str| Marker { at, kind, title: title.into(), note: String::new(), label: None };
        let scripted =
            run.incident.markers.iter().map(|(line, it)| Marker { at: run.time_of_line(*line), ..it.clone() });
        let mut markers: Vec<Marker> = scripted.collect();
        markers.push(new_marker(run.paged_at, MarkerKind::Page, "You were paged"));
        markers.extend(
            self.actions.iter().zip(1..).map(|(it, n)| new_marker(it.before.now, MarkerKind::Action(n), it.command())),
        );
        markers.extend(run.cleared_at.map(|at| new_marker(at, MarkerKind::Cleared, "The alert cleared")));
        markers
    }

    /// Returns what the console shows now. The terminal is included only if it has changed since the last call.
    pub fn console(&mut self) -> Console {
        let Run { incident, metrics, now, paged_at, session, .. } = &self.run;
        let impact = incident.impact.iter().map(|index| &metrics[*index]).map(|metric| {
            (
                metric.label.clone(),
                format_reading(metric.unit, metric.value(*now)),
                metric.value(*now) > metric.value(now.saturating_sub(10)),
            )
        });
        let charts = incident.charts.iter().enumerate().map(|(n, (title, indexes))| {
            let lines: Vec<_> =
                indexes.iter().map(|index| (metrics[*index].label.as_str(), &metrics[*index])).collect();
            chart(title, &lines, *now, (n == 0).then_some(incident.alert.threshold))
        });
        let status = match self.state() {
            AlertState::Firing => format!("Alert firing since {}", self.briefing.clock(*paged_at)),
            AlertState::Recovering(seconds) => format!("Recovering. The alert clears in {seconds} s if this lasts"),
            AlertState::Cleared => format!("Alert cleared at {}", self.briefing.clock(*now)),
            AlertState::Abandoned if self.attempt.gave_up => format!("You gave up at {}", self.briefing.clock(*now)),
            AlertState::Abandoned if limits::memory_limit_error(session).is_some() => {
                "The simulation ran out of memory".into()
            }
            AlertState::Abandoned => "An incident ends after an hour".into(),
        };
        Console {
            attempt: self.attempt.clone(),
            state: self.state(),
            status,
            has_failing_writes: self.run.failing_producers().next().is_some(),
            impact: impact.collect(),
            charts: charts.collect(),
            markers: self.markers().into_iter().filter(|it| it.kind != MarkerKind::Trigger).collect(),
            is_tool_running: self.is_waiting(),
            terminal: std::mem::take(&mut self.has_new_output).then(|| self.terminal.clone()),
        }
    }
}

/// The parser suggests commands that a player can't use.
fn without_command_list(message: String) -> String {
    match message.strip_prefix("unknown command `").and_then(|rest| rest.split_once('`')) {
        Some((name, _)) => format!("unknown command `{name}`: type `help` to see what you can use"),
        None => message,
    }
}

fn briefing(run: &Run) -> Briefing {
    let incident = &run.incident;
    let mut causes = Vec::from(CAUSES.map(|area| area.iter().map(|it| (*it).to_owned()).collect::<Vec<_>>()));
    if let Some(area) = incident.custom_area {
        causes[area].push(incident.cause.clone());
    }
    for area in &mut causes {
        area.order();
    }
    Briefing {
        title: incident.title.clone(),
        resolved: incident.resolved.clone(),
        background: incident.background.clone(),
        goal: incident.alert.goal.clone(),
        hints: incident.hints.clone(),
        start_of_day: (run.world().spec().start_ms / 1_000).rem_euclid(86_400) as u32,
        paged_at: run.paged_at,
        menus: menus::menus(run.world()),
        causes,
    }
}
