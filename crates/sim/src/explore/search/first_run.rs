//! Turns the user's script and typed commands into a plan. The script runs once, to find out when each line executes.

use super::plan::{Plan, TimedCommand};
use crate::base::SimTime;
use crate::script::{CommandResult, Line, Runner, Script, Statement, changes_cluster_config};
use crate::sim::Command;
use crate::tools::{Invocation, ToolInput};

/// Turns per search step, roughly the cost of one attempt.
const TURNS_PER_STEP: u32 = 20_000;
/// A script that takes more steps than this is too slow to rerun for a search.
const MAX_STEPS: u64 = 3_000_000;

/// The user's script during its first run.
#[derive(Clone, Debug)]
pub(super) struct FirstRun {
    runner: Runner,
    source: String,
    typed: Vec<(SimTime, String)>,
    line_start_times: Vec<SimTime>,
}

impl FirstRun {
    pub(super) fn new(source: &str, seed: u64, typed: &[(SimTime, String)]) -> Result<Self, String> {
        let script = Script::parse(source).map_err(|error| format!("line {}: {}", error.line, error.message))?;
        let source = source.replace("\r\n", "\n").replace('\r', "\n");
        Ok(Self { runner: script.into_runner(seed), source, typed: typed.to_vec(), line_start_times: Vec::new() })
    }

    /// Runs one slice of the script. Once the script is done, returns the plan and its end time.
    pub(super) fn step(&mut self) -> Result<Option<(Plan, SimTime)>, String> {
        for _ in 0..TURNS_PER_STEP {
            if self.runner.lines_are_over() {
                let end = self.typed.iter().map(|(at, _)| *at).fold(self.runner.world().now(), SimTime::max);
                return self.plan().map(|plan| Some((plan, end)));
            }
            self.runner.turn(SimTime(u64::MAX));
            self.runner.world_mut().trim_trace();
            self.line_start_times.resize(self.runner.next_line(), self.runner.world().now());
        }
        self.runner.world_mut().take_trace();
        match self.runner.world().steps() > MAX_STEPS {
            true => Err(format!(
                "Cannot search this script because it's too long: it's still running at {}.",
                self.runner.world().now()
            )),
            false => Ok(None),
        }
    }

    fn plan(&self) -> Result<Plan, String> {
        if let Some(error) = self.runner.stopped() {
            return Err(format!("The script stops at line {}: {}.", error.line, error.message));
        }
        let mut plan = Plan { seed: self.runner.world().seed(), ..Plan::default() };
        let (mut timed, mut is_setup) = (Vec::new(), true);
        let lines = &self.runner.parsed_script().lines;
        for (index, line) in lines.iter().enumerate() {
            is_setup &= !matches!(line.kind, Statement::Settle { .. })
                && !matches!(
                    line.kind,
                    Statement::Run(_)
                        | Statement::RunUntil { .. }
                        | Statement::Fault(_)
                        | Statement::Roll(_)
                        | Statement::Change(Command::Rack(..))
                );
            if !has_effect(&line.kind) || crate::script::is_omitted(line) || self.is_expected_failure(line)? {
                continue;
            }
            let text = self.source_text(line, lines.get(index + 1));
            match is_setup && !matches!(line.kind, Statement::At { .. }) {
                true => plan.setup.push(text),
                false => timed.push(to_timed_command(line, &text, self.line_start_times[index])),
            }
        }
        timed.extend(convert_typed_commands(&self.typed));
        Ok(plan.with_commands(timed))
    }

    /// Returns whether a line failed the way the script expects. An unexpected failure is an error, because the
    /// resulting setup wouldn't be the one the user meant.
    fn is_expected_failure(&self, line: &Line) -> Result<bool, String> {
        let mut fails = false;
        for output in self.runner.outputs().iter().filter(|output| output.at.line == line.at.line) {
            match &output.said {
                CommandResult::Failed(reason) => {
                    return Err(format!("The script fails at line {}: {reason}", line.at.line));
                }
                CommandResult::Refused(_) => fails = true,
                CommandResult::Tool(tool) => fails |= tool.exit != 0,
                _ => {}
            }
        }
        Ok(fails)
    }

    /// Returns a line's text, including its `<<END` heredoc if it has one.
    fn source_text(&self, line: &Line, next: Option<&Line>) -> String {
        let end = next.map_or(usize::MAX, |next| next.at.line as usize - 1);
        let (mut text, mut command) = (String::new(), crate::script::Continuation::default());
        for row in self.source.lines().take(end).skip(line.at.line as usize - 1) {
            text += row;
            if !command.continues_after(row) {
                break;
            }
            text.push('\n');
        }
        if text.contains("<<") {
            return text.trim().to_owned();
        }
        crate::script::with_heredoc(line).unwrap_or_else(|| line.text.to_string())
    }
}

fn to_timed_command(line: &Line, text: &str, now: SimTime) -> TimedCommand {
    match &line.kind {
        Statement::At { time, .. } => {
            let skip_word = |text: &str| text.trim_start_matches(|c: char| !c.is_whitespace()).trim_start().to_owned();
            let line = skip_word(&skip_word(text.trim_start_matches(['$', ' '])));
            TimedCommand { at: *time, line, is_added: false }
        }
        _ => TimedCommand { at: now, line: text.to_owned(), is_added: false },
    }
}

/// Converts typed commands to script lines. A script has no keyboard, so each line of console producer input becomes a
/// separate invocation with a heredoc.
fn convert_typed_commands(commands: &[(SimTime, String)]) -> Vec<TimedCommand> {
    let (mut timed, mut console) = (Vec::new(), None);
    for (at, text) in commands {
        let Ok(line) = Line::parse(text) else { continue };
        match &line.kind {
            Statement::Tool(tool) if tool.reads_input() && tool.stdin.is_none() => console = Some(line.text.clone()),
            Statement::Input(ToolInput::Line(record)) => timed.extend(console.as_ref().map(|console| {
                let tag = if record.trim() == "END" { "EOF" } else { "END" };
                TimedCommand {
                    at: *at,
                    line: format!("{console} <<{tag}\n{}\n{tag}", record.trim_end()),
                    is_added: false,
                }
            })),
            Statement::Tool(tool) if runs_until_interrupted(tool) => {}
            Statement::Input(_) | Statement::Front(_) => {}
            kind if has_effect(kind) => timed.push(to_timed_command(&line, text.trim(), *at)),
            _ => {}
        }
    }
    timed
}

/// Returns whether a tool runs until Ctrl+C, which would keep the resulting script from ever ending.
fn runs_until_interrupted(tool: &Invocation) -> bool {
    (tool.tool == "kafka-console-consumer" || tool.tool.starts_with("kafka-verifiable"))
        && !tool.args.iter().any(|word| word.starts_with("--max-messages"))
}

/// Returns whether a line does anything besides inspecting or waiting.
fn has_effect(statement: &Statement) -> bool {
    match statement {
        Statement::At { then, .. } => has_effect(&then.kind),
        Statement::Run(_) | Statement::RunUntil { .. } => false,
        Statement::Allow(_) => true,
        other => !other.is_read_only() && !matches!(other, Statement::Settle { .. }),
    }
}

/// Returns whether a line configures the cluster or a client. Removing such a line would change the setup under test.
pub(super) fn is_configuration(line: &str) -> bool {
    match Line::parse(line).map(|line| line.kind) {
        Ok(Statement::Change(Command::Restart(restart))) => restart.has_changes(),
        Ok(Statement::SetPartition(..)) => true,
        Ok(Statement::Shell(_)) if line.contains('>') => true,
        // `cluster` doesn't parse as a typed command.
        Err(_) | Ok(Statement::Change(Command::Broker(_) | Command::Controller(_))) => true,
        Ok(kind) => changes_cluster_config(&kind),
    }
}
