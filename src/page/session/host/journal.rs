//! A write-ahead journal of the user's actions that the worker hasn't saved yet.
//!
//! Each entry is written synchronously, before the worker gets the request, so nothing is lost if the tab closes right
//! afterward.

use crate::base::SimTime;
use crate::browser::keep;
use serde::{Deserialize, Serialize};
use terrarium_model::link::{Entry, ToPage, ToWorker};
use terrarium_model::playback::{Goal, Position};
use terrarium_model::save::Mark;

const KEY: &str = "terrarium-journal";

/// How many page loads may try to replay the entries. An entry that crashes every worker must not break the page
/// forever.
const TRIES: u8 = 5;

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
    written: StoredJournal,
    /// The session that the worker is saving. `None` until it's known, or if this page doesn't save.
    session: Option<u64>,
    /// The entries that were made while `session` wasn't known. The first save may not include them.
    early: Vec<Entry>,
    /// The worker's last known position.
    at: SimTime,
    steps: Option<u64>,
    in_past: bool,
    /// Whether the worker is opening the session and replaying leftover entries.
    opening: bool,
    /// Commands awaiting a response, as (request ID, entry number).
    unanswered: Vec<(u32, u64)>,
}

impl Journal {
    /// Loads the journal for a new worker.
    pub(super) fn read() -> Self {
        let mut written: StoredJournal = keep::get(KEY).unwrap_or_default();
        written.tries += 1;
        if written.tries > TRIES {
            written.entries.clear();
        }
        let journal = Self { written, ..Self::default() };
        if !journal.written.entries.is_empty() {
            journal.write();
        }
        journal
    }

    /// Returns the leftover entries, which the worker needs before it opens the session.
    pub(super) fn left(&self) -> ToWorker {
        ToWorker::Journal { last: self.written.last, left: self.written.entries.clone() }
    }

    fn write(&self) {
        keep::set(KEY, &self.written);
    }

    /// Records a request that's about to be sent.
    pub(super) fn asks(&mut self, message: &ToWorker) {
        if let ToWorker::Seek { goal: Goal::Unseen(at) } = message {
            (self.at, self.steps) = (*at, None);
        }
        self.opening |= matches!(message, ToWorker::Open { .. });
        let Some(act) = message.act() else { return };
        self.written.last += 1;
        let number = self.written.last;
        let anew = match message {
            ToWorker::Command { id, anew, .. } => {
                self.unanswered.push((*id, number));
                *anew
            }
            _ => true,
        };
        // In the past, the worker rejects a command unless it's meant to start a branch.
        let entry = Entry { number, session: self.session.unwrap_or_default(), act, at: self.at, steps: self.steps };
        let entry = (anew || !self.in_past).then_some(entry);
        if self.session.is_none() {
            return self.early.extend(entry);
        }
        self.written.entries.extend(entry);
        self.write();
    }

    /// Updates the journal from a worker's message.
    pub(super) fn hears(&mut self, message: &ToPage) {
        match message {
            ToPage::Opened(opened) => {
                (self.session, self.opening) = (None, false);
                self.early.clear();
                self.stands(opened.position, false);
            }
            ToPage::Batch { computed, tip, .. } => self.stands(*computed, tip.is_some()),
            ToPage::Sought { sought: Some(sought), .. } => self.stands(sought.frame.position, sought.tip.is_some()),
            ToPage::Commanded { id, result } => {
                let Some(at) = self.unanswered.iter().position(|(command, _)| command == id) else { return };
                let (_, number) = self.unanswered.remove(at);
                if result.is_err() {
                    self.forget(|entry| entry.number == number);
                }
            }
            ToPage::Saved { mark: Some(mark), .. } => self.stored(*mark),
            ToPage::Failed { .. } => self.suspect(),
            _ => {}
        }
    }

    fn stands(&mut self, position: Position, in_past: bool) {
        (self.at, self.steps, self.in_past) = (position.at, Some(position.steps), in_past);
    }

    fn stored(&mut self, mark: Mark) {
        let is_news = self.session.replace(mark.session) != Some(mark.session);
        self.written.tries = 0;
        self.written.entries.extend(self.early.drain(..).map(|entry| Entry { session: mark.session, ..entry }));
        let forgot = self.forget(|entry| entry.session != mark.session || entry.number <= mark.up_to);
        if is_news && !forgot {
            self.write();
        }
    }

    /// Drops the entries that may have crashed the worker: the unanswered commands, or every entry if it was still
    /// opening the session.
    pub(super) fn suspect(&mut self) {
        let unanswered = std::mem::take(&mut self.unanswered);
        let opening = self.opening;
        self.forget(|entry| opening || unanswered.iter().any(|(_, number)| *number == entry.number));
    }

    fn forget(&mut self, is_over: impl Fn(&Entry) -> bool) -> bool {
        self.early.retain(|entry| !is_over(entry));
        let before = self.written.entries.len();
        self.written.entries.retain(|entry| !is_over(entry));
        let forgot = self.written.entries.len() < before;
        if forgot {
            self.write();
        }
        forgot
    }
}
