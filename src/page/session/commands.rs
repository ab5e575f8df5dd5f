//! Script commands from the terminal and from buttons, along with their output and the promises that wait for it.

use super::{Event, Session};
use crate::base::{SimTime, SortedMap};
use js_sys::Function;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::link::CommandRejection;
use terrarium_model::link::requests::{ChangeBreakpoints, RunCommand};
use terrarium_model::playback::Player;
use terrarium_model::terminal::{CommandKind, changes};
use wasm_bindgen::JsValue;

/// A command in the terminal.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TerminalEntry {
    pub(crate) id: u32,
    pub(crate) line: String,
    pub(crate) kind: CommandKind,
    /// The simulated time at which it was entered.
    pub(crate) at: SimTime,
    /// The result, once it has arrived.
    pub(crate) result: Option<Result<String, CommandRejection>>,
    /// When the same command last ran, and the output split into changed (`true`) and unchanged pieces.
    pub(crate) diff: Option<(SimTime, Vec<(bool, String)>)>,
    /// The time that it fast-forwards to, if any.
    pub(crate) until: Option<SimTime>,
    /// Whether it's a tool that has started running.
    pub(crate) is_started: bool,
    /// The tool's output so far.
    pub(crate) output: String,
    /// The lines typed into the tool.
    pub(crate) input_lines: Vec<String>,
    /// Whether it was restored from a saved session.
    pub(crate) is_restored: bool,
}

/// How many commands the terminal keeps, with their output.
const MAX_ENTRIES: usize = 200;

/// The commands from this visit.
#[derive(Default)]
pub(super) struct CommandHistory {
    entries: RefCell<Vec<Rc<TerminalEntry>>>,
    last_id: Cell<u32>,
    promises: RefCell<SortedMap<u32, (Function, Function)>>,
}

impl CommandHistory {
    fn push(&self, entry: TerminalEntry) {
        let mut entries = self.entries.borrow_mut();
        if entries.len() == MAX_ENTRIES {
            entries.remove(0);
        }
        entries.push(Rc::new(entry));
    }

    /// The ID that the next line will get.
    pub(super) fn next_id(&self) -> u32 {
        self.last_id.get() + 1
    }

    pub(super) fn clear(&self) {
        self.entries.borrow_mut().clear();
    }

    /// Removes the lines up to `last`, which belong to the previous session. Promises that wait for its tools are
    /// rejected.
    pub(super) fn leave_session(&self, last: u32) {
        let old: Vec<Rc<TerminalEntry>> = self.entries.borrow_mut().extract_if(.., |entry| entry.id <= last).collect();
        let running = old.iter().filter(|entry| entry.is_started && entry.result.is_none());
        for (_, reject) in running.filter_map(|entry| self.take_promise(entry.id)) {
            // A promise's reject function doesn't throw.
            let _ = reject.call1(&JsValue::NULL, &js_sys::Error::new("another session was opened").into());
        }
    }

    /// Fails every pending command because the worker is gone. Returns their promises' callbacks.
    pub(super) fn fail_pending(&self, reason: &str) -> Vec<(Function, Function)> {
        for entry in self.entries.borrow_mut().iter_mut().filter(|entry| entry.result.is_none()) {
            Rc::make_mut(entry).result = Some(Err(CommandRejection { message: reason.to_owned(), column: None }));
        }
        std::mem::take(&mut *self.promises.borrow_mut()).into_values().collect()
    }

    /// Takes the resolve and reject functions of the promise that's waiting for request `id`.
    pub(super) fn take_promise(&self, id: u32) -> Option<(Function, Function)> {
        self.promises.borrow_mut().remove(&id)
    }
}

impl Session {
    pub(super) fn on_command_result(&self, id: u32, result: Result<Option<String>, CommandRejection>) {
        let outcome = match result {
            Ok(None) => return self.mark_started(id),
            Ok(Some(text)) => Ok(text),
            Err(rejection) => Err(rejection),
        };
        if outcome.is_ok() {
            self.count_command();
        }
        if let Some((resolve, reject)) = self.commands.take_promise(id) {
            // A promise's resolve and reject functions don't throw.
            let _ = match &outcome {
                Ok(text) => resolve.call1(&JsValue::NULL, &text.as_str().into()),
                Err(rejection) => {
                    reject.call1(&JsValue::NULL, &js_sys::Error::new(&format_rejection(rejection)).into())
                }
            };
        }
        self.record_result(id, outcome);
        self.end_auto_play();
        self.emit(&Event::Changed);
    }

    pub(super) fn record_result(&self, id: u32, mut result: Result<String, CommandRejection>) {
        let mut entries = self.commands.entries.borrow_mut();
        let Some(index) = entries.iter().position(|entry| entry.id == id) else { return };
        if let (Err(rejection), false) = (&mut result, entries[index].is_help_request()) {
            rejection.message += &self.prompt.stop_paste(id).unwrap_or_default();
        }
        let output_of = |entry: &TerminalEntry| Some((entry.at, entry.result.as_ref()?.as_ref().ok()?.clone()));
        let same = entries[..index].iter().rev().find(|entry| entry.line == entries[index].line);
        let before = same.and_then(|entry| output_of(entry));
        let entry = Rc::make_mut(&mut entries[index]);
        if let (Some((since, before)), Ok(now)) = (before, &result) {
            entry.diff = changes(&before, now).map(|pieces| (since, pieces));
        }
        if entry.until.is_some() && entry.result.is_none() {
            self.prompt.set_fast_forwarding(Some(id));
        }
        entry.result = Some(result);
    }

    /// Marks a command as a running tool whose result will come later.
    fn mark_started(&self, id: u32) {
        let mut entries = self.commands.entries.borrow_mut();
        let Some(entry) = entries.iter_mut().find(|entry| entry.id == id) else { return };
        Rc::make_mut(entry).is_started = true;
        let entry = entry.clone();
        drop(entries);
        self.on_tool_started(&entry);
    }

    /// Replaces a running tool's output from byte `from` onward with `text`.
    pub(super) fn update_output(&self, id: u32, from: usize, text: &str) {
        let mut entries = self.commands.entries.borrow_mut();
        if let Some(entry) = entries.iter_mut().find(|entry| entry.id == id) {
            let entry = Rc::make_mut(entry);
            let from = entry.output.floor_char_boundary(from);
            entry.output.truncate(from);
            entry.output += text;
        }
    }

    pub(crate) fn clear_terminal(&self) {
        self.commands.clear();
        self.emit(&Event::Changed);
    }

    /// Prints a command and its output in the terminal without involving the worker.
    pub(crate) fn print_locally(&self, line: &str, text: String) {
        let id = self.add_terminal_entry(line);
        self.record_result(id, Ok(text));
        self.emit(&Event::Changed);
    }

    /// Lists what an opened script printed, as if its commands had been typed.
    pub(super) fn show_script_output(
        &self,
        lines: Vec<(SimTime, String, Result<String, CommandRejection>)>,
        is_restored: bool,
    ) {
        let skipped = lines.len().saturating_sub(MAX_ENTRIES);
        for (at, line, result) in lines.into_iter().skip(skipped) {
            self.commands.push(TerminalEntry {
                id: self.next_request_id(),
                kind: CommandKind::of(&line),
                line,
                at,
                result: Some(result),
                is_restored,
                ..TerminalEntry::default()
            });
        }
        self.emit(&Event::Changed);
    }

    /// Runs a script command. In the past, a command that changes anything starts a branch.
    pub(crate) fn run_command(&self, line: &str) {
        if self.try_run_on_copy(line) {
            return;
        }
        if self.lesson_state.is_some()
            && let CommandKind::Run(span) = CommandKind::of(line)
        {
            let id = self.add_terminal_entry(line);
            self.fast_forward(span);
            self.record_result(id, Ok(String::new()));
        } else {
            self.send_command(line, true);
        }
    }

    /// Runs a script command and returns its ID. In the past, it runs only if `starts_branch` is set.
    pub(crate) fn send_command(&self, line: &str, starts_branch: bool) -> u32 {
        let kind = CommandKind::of(line);
        if self.is_playing() {
            self.set_stop(None);
            // Commands apply at the playhead, so a fast-forward has to start there too.
            if kind.is_wait() { self.set_playing(false) } else { self.rewind_to_playhead() }
        }
        let id = self.add_terminal_entry(line);
        self.record_challenge_command(line);
        let reply = move |session: &Self, result| session.on_command_result(id, result);
        match kind {
            CommandKind::Break => self.request(ChangeBreakpoints { line: line.into() }, reply),
            _ => {
                let command = RunCommand { entry: id, line: line.into(), starts_branch, is_detour: self.is_fork() };
                self.request(command, reply);
            }
        }
        self.emit(&Event::Changed);
        id
    }

    /// Adds a command to the terminal and returns its ID.
    pub(super) fn add_terminal_entry(&self, line: &str) -> u32 {
        let (id, at) = (self.next_request_id(), SimTime(self.with_player(Player::now).unwrap_or_default() as u64));
        let kind = CommandKind::of(line);
        let until = match kind {
            // On a copy of the cluster, it finishes immediately.
            CommandKind::Run(span) if !self.is_before_prediction() => Some(at + span),
            _ => None,
        };
        if !self.is_typed_into_tool(&kind) {
            self.commands.push(TerminalEntry { id, line: line.into(), kind, at, until, ..TerminalEntry::default() });
        }
        id
    }

    /// Returns whether a command is input for a running tool. If it's text, it's recorded with that tool.
    fn is_typed_into_tool(&self, kind: &CommandKind) -> bool {
        if *kind == CommandKind::EndInput {
            return self.running_tool().is_some();
        }
        let (CommandKind::Input(text), Some(tool)) = (kind, self.input_tool()) else { return false };
        let mut entries = self.commands.entries.borrow_mut();
        let found = entries.iter_mut().find(|entry| entry.id == tool.id);
        if let Some(entry) = found {
            Rc::make_mut(entry).input_lines.push(text.to_owned());
        }
        true
    }

    /// Stores a promise's callbacks until the response to request `id` arrives.
    pub(crate) fn register_promise(&self, id: u32, resolve: Function, reject: Function) {
        self.commands.promises.borrow_mut().insert(id, (resolve, reject));
    }

    pub(super) fn next_request_id(&self) -> u32 {
        let id = self.commands.next_id();
        self.commands.last_id.set(id);
        id
    }

    pub(crate) fn terminal_entries(&self) -> Vec<Rc<TerminalEntry>> {
        self.commands.entries.borrow().clone()
    }

    pub(super) fn is_in_past(&self) -> bool {
        self.with_player(|player| player.tip().is_some()).unwrap_or(false)
    }
}

/// Formats an error, with its column if it has one.
pub(crate) fn format_rejection(rejection: &CommandRejection) -> String {
    match rejection.column {
        Some(column) => format!("column {column}: {}", rejection.message),
        None => rejection.message.clone(),
    }
}
