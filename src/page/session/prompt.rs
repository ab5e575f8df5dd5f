//! Handles input from the terminal's prompt.
//!
//! Commands run one at a time, and input goes to a running tool if it reads any. If playback is paused while a tool is
//! running, time passes just until the tool exits. The code calls this *auto-play*.

use super::commands::TerminalEntry;
use super::{Event, Session};
use crate::base::format::{count, format_seconds};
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
    /// The lines whose output the user or a program is waiting for.
    awaited: RefCell<SortedSet<u32>>,
    /// Whether auto-play starts as soon as the time that was asked for has passed.
    is_auto_play_postponed: Cell<bool>,
    /// Whether playback is running only for a tool, and will pause when the tool exits.
    is_auto_playing: Cell<bool>,
    /// The ID of the command that's fast-forwarding, if any.
    fast_forwarding: Cell<Option<u32>>,
    /// The simulated time until which playback runs faster, because a tool has just started or received input.
    boost_until: Cell<f64>,
}

/// How many simulated microseconds run at the faster pace after a tool starts, and after it receives input. A consumer
/// takes three seconds to join its group, and a producer takes one to send a line.
const START_BOOST_MICROS: f64 = 5e6;

const INPUT_BOOST_MICROS: f64 = 2e6;

/// The faster pace, in simulated seconds per real second.
const BOOST_SPEED: f64 = 6.0;

impl Prompt {
    /// Resets the state for a new session.
    pub(super) fn reset(&self) {
        self.clear_waiting();
        self.cancel_auto_play();
        self.fast_forwarding.set(None);
    }

    pub(super) fn clear_waiting(&self) {
        self.waiting.take();
    }

    /// Leaves playback to the user. Returns `true` if time was passing, or about to pass, only for a tool.
    pub(super) fn cancel_auto_play(&self) -> bool {
        self.is_auto_play_postponed.take() | self.is_auto_playing.take()
    }

    /// Lets auto-play continue after the time that was asked for has passed.
    pub(super) fn postpone_auto_play(&self) {
        self.is_auto_play_postponed.set(true);
    }

    /// Stops the paste because line `id` failed. Returns a sentence for the error if that skips any lines.
    pub(super) fn stop_paste(&self, id: u32) -> Option<String> {
        let skipped = if id >= self.pasted_from.get() { self.waiting.take().len() } else { 0 };
        (skipped > 0)
            .then(|| format!("\nThe paste stopped here, so {} didn’t run.", count(skipped as i64, "more command")))
    }

    /// Sets or clears the command that's fast-forwarding.
    pub(super) fn set_fast_forwarding(&self, id: Option<u32>) {
        self.fast_forwarding.set(id);
    }
}

impl TerminalEntry {
    /// Whether the line asks a tool for help. Kafka's tools print it and exit with an error status.
    pub(crate) fn is_help_request(&self) -> bool {
        self.line.split_whitespace().any(|word| matches!(word, "--help" | "-h"))
    }

    /// Returns whether this is a running tool that continues until it's stopped.
    fn runs_until_stopped(&self) -> bool {
        self.is_running_one_of(&["-console-", "-verifiable-"])
    }

    /// Returns whether this is a running tool that produces or consumes records.
    fn has_records(&self) -> bool {
        self.is_running_one_of(&["-console-", "-verifiable-", "-perf-"])
    }

    fn is_running_one_of(&self, kinds: &[&str]) -> bool {
        let tool = if self.is_started && self.result.is_none() { tool_called(&self.line) } else { None };
        tool.is_some_and(|tool| kinds.iter().any(|kind| tool.contains(kind)))
    }

    /// Returns whether this is a running tool that sends typed lines, as opposed to reading a file or a pipe.
    fn reads_input(&self) -> bool {
        let is_typed = !self.line.contains(['<', '|']);
        is_typed && self.runs_until_stopped() && reads_lines(&self.line)
    }
}

impl Session {
    /// Handles a line typed at the prompt.
    pub(crate) fn submit_line(&self, line: &str) {
        match line.trim() {
            "clear" => return self.clear_terminal(),
            "help" if self.vocabulary().commands.is_empty() => {
                return self.print_locally(line, "The simulator is still loading.".into());
            }
            _ => {}
        }
        // While a console producer is reading, `help me` is a record.
        let is_for_terminal = self.input_tool().is_none() || line.trim() == "help";
        if let Some(help) = is_for_terminal.then(|| self.vocabulary().help_for(line)).flatten() {
            return self.print_locally(line, help);
        }
        let text = match self.input_tool() {
            Some(_) if !is_command(line) => format!("input {}", line.strip_prefix('>').unwrap_or(line)),
            _ => line.to_owned(),
        };
        self.await_next_line();
        self.run_command(&text);
        if self.input_tool().is_some() {
            self.boost_speed_for(INPUT_BOOST_MICROS);
            self.start_auto_play();
        }
    }

    /// Runs a line for a program that waits for its output, and returns the line's ID. As at the prompt, time passes
    /// for a tool even if playback is paused.
    pub(crate) fn run_awaited(&self, line: &str, starts_branch: bool) -> u32 {
        self.set_visible(true);
        self.await_next_line();
        self.send_command(line, starts_branch)
    }

    /// Runs a control's command. A tool only has an effect once it has heard from the cluster, so time passes for it.
    pub(crate) fn run_control(&self, line: &str) {
        self.await_next_line();
        self.run_command(line);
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
        self.run_next_pasted_line();
    }

    /// Runs the next waiting line, if the earlier ones have finished.
    pub(super) fn run_next_pasted_line(&self) {
        if self.prompt.waiting.borrow().is_empty() {
            return;
        }
        let is_pending = |entry: &Rc<TerminalEntry>| entry.result.is_none() && !entry.runs_until_stopped();
        let is_busy =
            self.prompt.fast_forwarding.get().is_some() || self.terminal_entries().last().is_some_and(is_pending);
        let next = if is_busy { None } else { self.prompt.waiting.borrow_mut().pop_front() };
        if let Some(line) = next {
            self.submit_line(&line);
        }
    }

    /// Returns the running tool that sends typed lines, if any.
    pub(crate) fn input_tool(&self) -> Option<Rc<TerminalEntry>> {
        self.terminal_entries().into_iter().rfind(|entry| entry.reads_input())
    }

    /// Returns the most recently started tool that's still running.
    pub(crate) fn running_tool(&self) -> Option<Rc<TerminalEntry>> {
        self.terminal_entries().into_iter().rfind(|entry| entry.is_started && entry.result.is_none())
    }

    /// Handles the start of a tool. If playback is paused and its output is awaited, time passes until the tool exits.
    pub(super) fn on_tool_started(&self, entry: &TerminalEntry) {
        self.boost_speed_for(START_BOOST_MICROS);
        if self.prompt.awaited.borrow_mut().remove(&entry.id) {
            self.start_auto_play();
        }
    }

    fn boost_speed_for(&self, span: f64) {
        self.prompt.boost_until.set(self.with_player(Player::now).unwrap_or_default() + span);
    }

    fn start_auto_play(&self) {
        if self.is_playing() || self.is_in_past() {
            return;
        }
        if self.playback.is_busy() {
            return self.prompt.postpone_auto_play();
        }
        // An earlier stop, such as the end of a lesson's run, would pause the tool before it starts.
        self.set_stop(None);
        self.prompt.is_auto_playing.set(true);
        self.set_player_playing(true);
    }

    /// Starts the postponed auto-play if a tool is still running.
    pub(super) fn resume_auto_play(&self) {
        if self.prompt.is_auto_play_postponed.take() && self.running_tool().is_some() {
            self.start_auto_play();
        }
    }

    /// Pauses again if time was passing only for a tool.
    pub(super) fn end_auto_play(&self) {
        let is_pending = self.terminal_entries().iter().any(|entry| entry.result.is_none());
        if !is_pending && self.prompt.is_auto_playing.take() && self.is_playing() {
            self.set_player_playing(false);
            self.rewind_to_playhead();
        }
    }

    /// Keeps playback at real time or faster while a tool is producing or consuming, and speeds it up right after a
    /// start or input.
    pub(super) fn update_min_speed(&self) {
        let has_records = self.terminal_entries().iter().any(|entry| entry.has_records());
        let is_boosted = self.with_player(Player::now).unwrap_or_default() < self.prompt.boost_until.get();
        self.set_min_speed(if !has_records {
            0.0
        } else if is_boosted {
            BOOST_SPEED
        } else {
            1.0
        });
    }

    /// Returns a command's fast-forward progress from 0 to 1, while it's in progress.
    pub(crate) fn fast_forward_progress(&self, entry: &TerminalEntry) -> Option<f64> {
        let until = entry.until.filter(|_| self.prompt.fast_forwarding.get() == Some(entry.id))?;
        let now = self.with_player(Player::now)?;
        Some(((now - entry.at.0 as f64) / until.since(entry.at).0.max(1) as f64).clamp(0.0, 1.0))
    }

    pub(crate) fn stop_fast_forward(&self) {
        let Some(id) = self.prompt.fast_forwarding.take() else { return };
        self.prompt.clear_waiting();
        self.rewind_to_playhead();
        let now = SimTime(self.with_player(Player::now).unwrap_or_default() as u64);
        self.record_result(id, Ok(format!("stopped at {}", format_seconds(now.0, 1))));
        self.emit(&Event::Changed);
    }
}
