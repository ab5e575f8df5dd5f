//! A write-ahead journal of the user's actions that the worker hasn't saved yet.
//!
//! Each entry is written synchronously, before the worker gets the request, so nothing is lost if the tab closes right
//! afterward.

use crate::base::SimTime;
use crate::browser::local_storage;
use serde::{Deserialize, Serialize};
use terrarium_model::link::requests::CommandResponse;
use terrarium_model::link::{AnyRequest, Entry, Instruction, Notification, PageMessage, decode};
use terrarium_model::playback::{Goal, Position};
use terrarium_model::save::Mark;

const KEY: &str = "terrarium-journal";

/// How many page loads may try to replay the entries. An entry that crashes every worker must not break the page
/// forever.
const MAX_REPLAY_ATTEMPTS: u8 = 5;

/// The journal's stored form.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct StoredJournal {
    last: u64,
    entries: Vec<Entry>,
    /// How many page loads have started replaying these entries.
    tries: u8,
}

#[derive(Debug, Default)]
pub(super) struct Journal {
    stored: StoredJournal,
    /// The session that the worker is saving. `None` until it's known, or if this page doesn't save.
    session: Option<u64>,
    /// The entries that were made while `session` wasn't known. The first save may not include them.
    early_entries: Vec<Entry>,
    /// The worker's last known position.
    at: SimTime,
    steps: Option<u64>,
    is_in_past: bool,
    /// Whether the worker is opening the session and replaying leftover entries.
    is_opening: bool,
    /// Commands awaiting a response, as (request ID, entry number).
    pending_commands: Vec<(u32, u64)>,
}

impl Journal {
    /// Loads the journal for a new worker.
    pub(super) fn load() -> Self {
        let mut stored: StoredJournal = local_storage::get(KEY).unwrap_or_default();
        stored.tries += 1;
        if stored.tries > MAX_REPLAY_ATTEMPTS {
            stored.entries.clear();
        }
        let journal = Self { stored, ..Self::default() };
        if !journal.stored.entries.is_empty() {
            journal.write();
        }
        journal
    }

    /// Returns the leftover entries, which the worker needs before it opens the session.
    pub(super) fn leftover_entries(&self) -> Instruction {
        Instruction::LoadJournal { last: self.stored.last, unsaved: self.stored.entries.clone() }
    }

    fn write(&self) {
        local_storage::set(KEY, &self.stored);
    }

    /// Records a request that's about to be sent.
    pub(super) fn record_message(&mut self, message: &PageMessage) {
        if let PageMessage::Instruction(Instruction::Seek { goal: Goal::Unseen(at) }) = message {
            self.at = *at;
            self.steps = None;
        }
        self.is_opening |= matches!(message, PageMessage::Instruction(Instruction::Open { .. }));
        let Some(act) = message.journal_action() else { return };
        self.stored.last += 1;
        let number = self.stored.last;
        let starts_branch = match message {
            PageMessage::Request { id, request: AnyRequest::RunCommand(command) } => {
                self.pending_commands.push((*id, number));
                command.starts_branch
            }
            _ => true,
        };
        // In the past, the worker rejects a command unless it's meant to start a branch.
        let entry = Entry { number, session: self.session.unwrap_or_default(), act, at: self.at, steps: self.steps };
        let entry = (starts_branch || !self.is_in_past).then_some(entry);
        if self.session.is_none() {
            return self.early_entries.extend(entry);
        }
        self.stored.entries.extend(entry);
        self.write();
    }

    /// Removes a command's entry if the worker rejected it.
    pub(super) fn on_response(&mut self, id: u32, body: &[u8]) {
        let Some(index) = self.pending_commands.iter().position(|(command, _)| *command == id) else { return };
        let (_, number) = self.pending_commands.remove(index);
        if let Some(Err(_)) = decode::<CommandResponse>(body) {
            self.remove_entries(|entry| entry.number == number);
        }
    }

    pub(super) fn on_notification(&mut self, message: &Notification) {
        match message {
            Notification::Opened(opened) => {
                self.session = None;
                self.is_opening = false;
                self.early_entries.clear();
                self.set_position(opened.position, false);
            }
            Notification::Frames { computed, tip, .. } => self.set_position(*computed, tip.is_some()),
            Notification::SeekFinished { result: Some(seek_result), .. } => {
                self.set_position(seek_result.frame.base.position, seek_result.tip.is_some())
            }
            Notification::Saved { mark: Some(mark), .. } => self.on_saved(*mark),
            Notification::Failed { .. } => self.drop_suspect_entries(),
            _ => {}
        }
    }

    fn set_position(&mut self, position: Position, is_in_past: bool) {
        self.at = position.at;
        self.steps = Some(position.steps);
        self.is_in_past = is_in_past;
    }

    fn on_saved(&mut self, mark: Mark) {
        let is_new_session = self.session.replace(mark.session) != Some(mark.session);
        self.stored.tries = 0;
        self.stored.entries.extend(self.early_entries.drain(..).map(|entry| Entry { session: mark.session, ..entry }));
        let has_removed = self.remove_entries(|entry| entry.session != mark.session || entry.number <= mark.up_to);
        if is_new_session && !has_removed {
            self.write();
        }
    }

    /// Drops the entries that may have crashed the worker: the unanswered commands, or every entry if it was still
    /// opening the session.
    pub(super) fn drop_suspect_entries(&mut self) {
        let pending = std::mem::take(&mut self.pending_commands);
        let is_opening = self.is_opening;
        self.remove_entries(|entry| is_opening || pending.iter().any(|(_, number)| *number == entry.number));
    }

    fn remove_entries(&mut self, should_remove: impl Fn(&Entry) -> bool) -> bool {
        self.early_entries.retain(|entry| !should_remove(entry));
        let before = self.stored.entries.len();
        self.stored.entries.retain(|entry| !should_remove(entry));
        let has_removed = self.stored.entries.len() < before;
        if has_removed {
            self.write();
        }
        has_removed
    }
}
