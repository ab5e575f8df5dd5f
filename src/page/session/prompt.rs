//! Handles input from the terminal's prompt.
//!
//! Commands run one at a time, and input goes to a running tool if it reads any. If playback is paused while a tool is
//! running, time passes just until the tool exits. The code calls this an *errand*.

use super::commands::TerminalEntry;
use super::{Event, Session};
use crate::base::{SimTime, SortedSet};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use terrarium_model::playback::Player;
use terrarium_model::terminal::{is_command, reads_lines, tool_called};

#[derive(Default)]
pub(super) struct Prompt {
    /// Pasted lines that are waiting for their turn.
    waiting: RefCell<VecDeque<String>>,
    /// The ID of the paste's first line.
    pasted_from: Cell<u32>,
    /// The lines whose output the user or a program is waiting for. Toolbox buttons don't count.
    awaited: RefCell<SortedSet<u32>>,
    /// Whether an errand starts as soon as the time that was asked for has passed.
    postponed: Cell<bool>,
    /// Whether playback is running only for a tool, and will pause when the tool exits.
    errand: Cell<bool>,
    /// The ID of the command that's fast-forwarding, if any.
    passing: Cell<Option<u32>>,
    /// The simulated time until which playback runs faster, because a tool has just started or received input.
    lively: Cell<f64>,
}

/// How many simulated microseconds run at the faster pace after a tool starts, and after it receives input. A consumer
/// takes three seconds to join its group, and a producer takes one to send a line.
const STARTS: f64 = 5e6;

const SENDS: f64 = 2e6;

/// The faster pace, in simulated seconds per real second.
const LIVELY: f64 = 6.0;

impl Prompt {
    /// Resets the state for a new session.
    pub(super) fn begin(&self) {
        self.forget();
        self.forget_errand();
        self.passing.set(None);
    }

    /// Drops the lines that are waiting.
    pub(super) fn forget(&self) {
        self.waiting.take();
    }

    /// Leaves playback to the user. Returns `true` if time was passing, or about to pass, only for a tool.
    pub(super) fn forget_errand(&self) -> bool {
        self.postponed.take() | self.errand.take()
    }

    /// Lets the errand continue after the time that was asked for has passed.
    pub(super) fn postpone_errand(&self) {
        self.postponed.set(true);
    }

    /// Stops the paste because line `id` failed. Returns a sentence for the error if that skips any lines.
    pub(super) fn stop_paste(&self, id: u32) -> Option<String> {
        let skipped = if id >= self.pasted_from.get() { self.waiting.take().len() } else { 0 };
        match skipped {
            0 => None,
            1 => Some("\nThe paste stopped here, so 1 more command didn’t run.".into()),
            _ => Some(format!("\nThe paste stopped here, so {skipped} more commands didn’t run.")),
        }
    }

    /// Sets or clears the command that's fast-forwarding.
    pub(super) fn pass(&self, line: Option<u32>) {
        self.passing.set(line);
    }
}

impl TerminalEntry {
    /// Whether the line asks a tool for help. Kafka's tools print it and exit with an error status.
    pub(crate) fn asks_for_help(&self) -> bool {
        self.line.split_whitespace().any(|word| matches!(word, "--help" | "-h"))
    }

    /// Returns whether this is a running tool that continues until it's stopped.
    fn runs(&self) -> bool {
        self.is_one_of(&["-console-", "-verifiable-"])
    }

    /// Returns whether this is a running tool that produces or consumes records.
    fn has_records(&self) -> bool {
        self.is_one_of(&["-console-", "-verifiable-", "-perf-"])
    }

    fn is_one_of(&self, kinds: &[&str]) -> bool {
        let tool = if self.started && self.answer.is_none() { tool_called(&self.line) } else { None };
        tool.is_some_and(|tool| kinds.iter().any(|kind| tool.contains(kind)))
    }

    /// Returns whether this is a running tool that sends typed lines, as opposed to reading a file or a pipe.
    fn reads(&self) -> bool {
        let is_typed = !self.line.contains(['<', '|']);
        is_typed && self.runs() && reads_lines(&self.line)
    }
}

impl Session {
    /// Handles a line typed at the prompt.
    pub(crate) fn type_in(&self, line: &str) {
        match line.trim() {
            "clear" => return self.clear(),
            "help" if self.vocabulary().commands.is_empty() => {
                return self.tell(line, "The simulator is still loading.".into());
            }
            _ => {}
        }
        // While a console producer is reading, `help me` is a record.
        let asks_terminal = self.reader().is_none() || line.trim() == "help";
        if let Some(help) = asks_terminal.then(|| self.vocabulary().help_for(line)).flatten() {
            return self.tell(line, help);
        }
        let text = match self.reader() {
            Some(_) if !is_command(line) => format!("input {}", line.strip_prefix('>').unwrap_or(line)),
            _ => line.to_owned(),
        };
        self.await_next_line();
        self.command(&text);
        if self.reader().is_some() {
            self.expect_much(SENDS);
            self.begin_errand();
        }
    }

    /// Runs a line for a program that waits for its output, and returns the line's ID. As at the prompt, time passes for a
    /// tool even if playback is paused.
    pub(crate) fn run_awaited(&self, line: &str, anew: bool) -> u32 {
        self.watch(true);
        self.await_next_line();
        self.run(line, anew)
    }

    fn await_next_line(&self) {
        self.prompt.awaited.borrow_mut().insert(self.commands.next_id());
    }

    /// Runs pasted lines one after the other, until one fails.
    pub(crate) fn paste(&self, lines: Vec<String>) {
        if self.prompt.waiting.borrow().is_empty() {
            self.prompt.pasted_from.set(self.commands.next_id());
        }
        self.prompt.waiting.borrow_mut().extend(lines);
        self.type_next();
    }

    /// Runs the next waiting line, if the earlier ones have finished.
    pub(super) fn type_next(&self) {
        if self.prompt.waiting.borrow().is_empty() {
            return;
        }
        let works = |typed: &Rc<TerminalEntry>| typed.answer.is_none() && !typed.runs();
        let is_busy = self.prompt.passing.get().is_some() || self.typed().last().is_some_and(works);
        let next = if is_busy { None } else { self.prompt.waiting.borrow_mut().pop_front() };
        next.into_iter().for_each(|line| self.type_in(&line));
    }

    /// Returns the running tool that sends typed lines, if any.
    pub(crate) fn reader(&self) -> Option<Rc<TerminalEntry>> {
        self.typed().into_iter().rfind(|typed| typed.reads())
    }

    /// Returns the most recently started tool that's still running.
    pub(crate) fn runner(&self) -> Option<Rc<TerminalEntry>> {
        self.typed().into_iter().rfind(|typed| typed.started && typed.answer.is_none())
    }

    /// Handles the start of a tool. If playback is paused and its output is awaited, time passes until the tool exits.
    pub(super) fn started(&self, typed: &TerminalEntry) {
        self.expect_much(STARTS);
        if self.prompt.awaited.borrow_mut().remove(&typed.id) {
            self.begin_errand();
        }
    }

    fn expect_much(&self, span: f64) {
        self.prompt.lively.set(self.with(Player::now).unwrap_or_default() + span);
    }

    fn begin_errand(&self) {
        if self.playing() || self.in_past() {
            return;
        }
        if self.playback.is_busy() {
            return self.prompt.postpone_errand();
        }
        self.prompt.errand.set(true);
        self.let_play(true);
    }

    /// Starts a postponed errand if a tool is still running.
    pub(super) fn resume_errand(&self) {
        if self.prompt.postponed.take() && self.runner().is_some() {
            self.begin_errand();
        }
    }

    /// Pauses again if time was passing only for a tool.
    pub(super) fn end_errand(&self) {
        let works = self.typed().iter().any(|typed| typed.answer.is_none());
        if !works && self.prompt.errand.take() && self.playing() {
            self.let_play(false);
            self.pull_back();
        }
    }

    /// Keeps playback at real time or faster while a tool is producing or consuming, and speeds it up right after a
    /// start or input.
    pub(super) fn keep_pace(&self) {
        let runs = self.typed().iter().any(|typed| typed.has_records());
        let lively = self.with(Player::now).unwrap_or_default() < self.prompt.lively.get();
        self.set_least(if !runs {
            0.0
        } else if lively {
            LIVELY
        } else {
            1.0
        });
    }

    /// Returns a command's fast-forward progress from 0 to 1, while it's in progress.
    pub(crate) fn passed(&self, typed: &TerminalEntry) -> Option<f64> {
        let until = typed.until.filter(|_| self.prompt.passing.get() == Some(typed.id))?;
        let now = self.with(Player::now)?;
        Some(((now - typed.at.0 as f64) / until.since(typed.at).0.max(1) as f64).clamp(0.0, 1.0))
    }

    /// Stops the current fast-forward.
    pub(crate) fn stop_passing(&self) {
        let Some(id) = self.prompt.passing.take() else { return };
        self.prompt.forget();
        self.pull_back();
        let now = SimTime(self.with(Player::now).unwrap_or_default() as u64);
        self.answered(id, Ok(format!("stopped at {:.1} s", now.0 as f64 / 1e6)));
        self.emit(&Event::Changed);
    }
}
