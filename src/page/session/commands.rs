//! Script commands from the terminal and from buttons, along with their output and the promises that wait for it.

use super::{Event, Session};
use crate::base::{SimTime, SortedMap};
use js_sys::Function;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::link::{CommandRejection, ToWorker};
use terrarium_model::playback::Player;
use terrarium_model::terminal::Pacing;
use terrarium_model::terminal::changes;
use wasm_bindgen::JsValue;

/// A command in the terminal.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TerminalEntry {
    pub(crate) id: u32,
    pub(crate) line: String,
    /// The simulated time at which it was entered.
    pub(crate) at: SimTime,
    /// The result, once it has arrived.
    pub(crate) answer: Option<Result<String, CommandRejection>>,
    /// When the same command last ran, and the output split into changed (`true`) and unchanged pieces.
    pub(crate) changed: Option<(SimTime, Vec<(bool, String)>)>,
    /// The time that it fast-forwards to, if any.
    pub(crate) until: Option<SimTime>,
    /// Whether it's a tool that has started running.
    pub(crate) started: bool,
    /// The tool's output so far.
    pub(crate) printed: String,
    /// The lines typed into the tool.
    pub(crate) typed: Vec<String>,
}

/// How many commands the terminal keeps, with their output.
const KEPT: usize = 200;

/// The commands from this visit.
#[derive(Default)]
pub(super) struct Lines {
    typed: RefCell<Vec<Rc<TerminalEntry>>>,
    last_id: Cell<u32>,
    promises: RefCell<SortedMap<u32, (Function, Function)>>,
}

impl Lines {
    fn push(&self, typed: TerminalEntry) {
        let mut all = self.typed.borrow_mut();
        if all.len() == KEPT {
            all.remove(0);
        }
        all.push(Rc::new(typed));
    }

    /// The ID that the next line will get.
    pub(super) fn next_id(&self) -> u32 {
        self.last_id.get() + 1
    }

    pub(super) fn clear(&self) {
        self.typed.borrow_mut().clear();
    }

    /// Removes the lines up to `last`, which belong to the previous session. Promises that wait for its tools are rejected.
    pub(super) fn leave_session(&self, last: u32) {
        let old: Vec<Rc<TerminalEntry>> = self.typed.borrow_mut().extract_if(.., |typed| typed.id <= last).collect();
        let running = old.iter().filter(|typed| typed.started && typed.answer.is_none());
        for (_, reject) in running.filter_map(|typed| self.promised(typed.id)) {
            // A promise's reject function doesn't throw.
            let _ = reject.call1(&JsValue::NULL, &js_sys::Error::new("another session was opened").into());
        }
    }

    /// Fails every pending command because the worker is gone. Returns their promises' callbacks.
    pub(super) fn forget(&self, reason: &str) -> Vec<(Function, Function)> {
        for typed in self.typed.borrow_mut().iter_mut().filter(|typed| typed.answer.is_none()) {
            Rc::make_mut(typed).answer = Some(Err(CommandRejection { message: reason.to_owned(), column: None }));
        }
        std::mem::take(&mut *self.promises.borrow_mut()).into_values().collect()
    }

    /// Takes the resolve and reject functions of the promise that's waiting for request `id`.
    pub(super) fn promised(&self, id: u32) -> Option<(Function, Function)> {
        self.promises.borrow_mut().remove(&id)
    }
}

impl Session {
    pub(super) fn commanded(&self, id: u32, result: Result<Option<String>, CommandRejection>) {
        let answer = match result {
            Ok(None) => return self.works(id),
            Ok(Some(text)) => Ok(text),
            Err(refusal) => Err(refusal),
        };
        if answer.is_ok() {
            self.count_command();
        }
        if let Some((done, refused)) = self.commands.promised(id) {
            // A promise's resolve and reject functions don't throw.
            let _ = match &answer {
                Ok(text) => done.call1(&JsValue::NULL, &text.as_str().into()),
                Err(refusal) => refused.call1(&JsValue::NULL, &js_sys::Error::new(&plain(refusal)).into()),
            };
        }
        self.answered(id, answer);
        self.end_errand();
        self.emit(&Event::Changed);
    }

    /// Records a command's result.
    pub(super) fn answered(&self, id: u32, mut answer: Result<String, CommandRejection>) {
        let mut all = self.commands.typed.borrow_mut();
        let Some(at) = all.iter().position(|typed| typed.id == id) else { return };
        if let (Err(refusal), false) = (&mut answer, all[at].asks_for_help()) {
            refusal.message += &self.prompt.stop_paste(id).unwrap_or_default();
        }
        let said = |typed: &TerminalEntry| Some((typed.at, typed.answer.as_ref()?.as_ref().ok()?.clone()));
        let same = all[..at].iter().rev().find(|typed| typed.line == all[at].line);
        let before = same.and_then(|typed| said(typed));
        let typed = Rc::make_mut(&mut all[at]);
        if let (Some((since, before)), Ok(now)) = (before, &answer) {
            typed.changed = changes(&before, now).map(|pieces| (since, pieces));
        }
        if typed.until.is_some() && typed.answer.is_none() {
            self.prompt.pass(Some(id));
        }
        typed.answer = Some(answer);
    }

    /// Marks a command as a running tool whose result will come later.
    fn works(&self, id: u32) {
        let mut all = self.commands.typed.borrow_mut();
        let Some(typed) = all.iter_mut().find(|typed| typed.id == id) else { return };
        Rc::make_mut(typed).started = true;
        let typed = typed.clone();
        drop(all);
        self.started(&typed);
    }

    /// Replaces a running tool's output from byte `from` onward with `text`.
    pub(super) fn prints(&self, id: u32, from: usize, text: &str) {
        let mut all = self.commands.typed.borrow_mut();
        if let Some(typed) = all.iter_mut().find(|typed| typed.id == id) {
            let typed = Rc::make_mut(typed);
            let from = typed.printed.floor_char_boundary(from);
            typed.printed.truncate(from);
            typed.printed += text;
        }
    }

    /// Clears the terminal.
    pub(crate) fn clear(&self) {
        self.commands.clear();
        self.emit(&Event::Changed);
    }

    /// Prints a command and its output in the terminal without involving the worker.
    pub(crate) fn tell(&self, line: &str, text: String) {
        let id = self.note(line);
        self.answered(id, Ok(text));
        self.emit(&Event::Changed);
    }

    /// Lists what an opened script printed, as if its commands had been typed.
    pub(super) fn show_script_output(&self, lines: Vec<(SimTime, String, Result<String, CommandRejection>)>) {
        let skipped = lines.len().saturating_sub(KEPT);
        for (at, line, answer) in lines.into_iter().skip(skipped) {
            self.commands.push(TerminalEntry {
                id: self.fresh_id(),
                line,
                at,
                answer: Some(answer),
                ..TerminalEntry::default()
            });
        }
        self.emit(&Event::Changed);
    }

    /// Runs a script command. In the past, a command that changes anything starts a branch.
    pub(crate) fn command(&self, line: &str) {
        if self.looks_around(line) {
            // It ran on a copy of the cluster.
        } else if self.teaches.is_some() {
            if let Some(Pacing::Run(span)) = Pacing::of(line) {
                let id = self.note(line);
                self.let_pass(span);
                self.answered(id, Ok(String::new()));
            } else {
                // In a lesson, the learner can always try again from the past.
                self.run(line, true);
            }
        } else {
            self.run(line, true);
        }
    }

    /// Runs a script command and returns its ID. In the past, it runs only if `anew` is set.
    pub(crate) fn run(&self, line: &str, anew: bool) -> u32 {
        if self.playing() {
            self.aim(None);
            // Commands apply at the playhead, so a fast-forward has to start there too.
            if line.trim_start().starts_with("run ") { self.play(false) } else { self.pull_back() }
        }
        let id = self.note(line);
        self.record_challenge_command(line);
        self.ask(&match Pacing::of(line) {
            Some(Pacing::Break) => ToWorker::Break { id, line: line.into() },
            _ => ToWorker::Command { id, line: line.into(), anew },
        });
        self.emit(&Event::Changed);
        id
    }

    /// Adds a command to the terminal and returns its ID.
    pub(super) fn note(&self, line: &str) -> u32 {
        let (id, at) = (self.fresh_id(), SimTime(self.with(Player::now).unwrap_or_default() as u64));
        let until = match Pacing::of(line) {
            // On a copy of the cluster, it finishes immediately.
            Some(Pacing::Run(span)) if !self.only_looks() => Some(at + span),
            _ => None,
        };
        if !self.is_typed_into_tool(line) {
            self.commands.push(TerminalEntry { id, line: line.into(), at, until, ..TerminalEntry::default() });
        }
        id
    }

    /// Returns whether `line` is input for a running tool. If it's text, it's recorded with that tool.
    fn is_typed_into_tool(&self, line: &str) -> bool {
        if matches!(line, "interrupt" | "input --end") {
            return self.runner().is_some();
        }
        let (Some(text), Some(tool)) = (line.strip_prefix("input "), self.reader()) else { return false };
        let mut all = self.commands.typed.borrow_mut();
        let found = all.iter_mut().find(|typed| typed.id == tool.id);
        found.into_iter().for_each(|typed| Rc::make_mut(typed).typed.push(text.to_owned()));
        true
    }

    /// Stores a promise's callbacks until the response to request `id` arrives.
    pub(crate) fn promise(&self, id: u32, done: Function, refused: Function) {
        self.commands.promises.borrow_mut().insert(id, (done, refused));
    }

    pub(super) fn fresh_id(&self) -> u32 {
        let id = self.commands.next_id();
        self.commands.last_id.set(id);
        id
    }

    /// Returns the terminal's commands.
    pub(crate) fn typed(&self) -> Vec<Rc<TerminalEntry>> {
        self.commands.typed.borrow().clone()
    }

    pub(super) fn in_past(&self) -> bool {
        self.with(|player| player.tip().is_some()).unwrap_or(false)
    }
}

/// Formats an error, with its column if it has one.
pub(crate) fn plain(refusal: &CommandRejection) -> String {
    match refusal.column {
        Some(column) => format!("column {column}: {}", refusal.message),
        None => refusal.message.clone(),
    }
}
