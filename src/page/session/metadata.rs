//! The session's metadata (title, seed, save status, and notices), and the list of saved sessions.

use super::FIRST;
use super::{Event, Session};
use crate::base::SortedSet;
use gloo::timers::callback::Timeout;
use std::cell::{Cell, RefCell};
use terrarium_model::link::{Notice, Opened, SaveStatus, SavedSessionEntry, ToWorker};
use terrarium_model::save::REPLACED;
use terrarium_model::scenarios::Scenario;

/// How long a notice about a passing event stays on screen, in milliseconds.
const BRIEF_MS: u32 = 20_000;

type ImportReply = Box<dyn FnOnce(Result<SaveStatus, String>)>;

#[derive(Default)]
pub(super) struct SessionMetadata {
    seed: Cell<u64>,
    title: RefCell<Option<String>>,
    save: Cell<Option<SaveStatus>>,
    notices: RefCell<Vec<Notice>>,
    /// The indexes of the notices that are hidden.
    dismissed: RefCell<SortedSet<usize>>,
    kept: RefCell<(Vec<SavedSessionEntry>, Option<String>)>,
    importing: Cell<Option<ImportReply>>,
    /// The session that this one replaced.
    before: RefCell<Option<ReplacedSession>>,
    /// The session that's about to be replaced.
    leaving: RefCell<Option<ReplacedSession>>,
    /// The ID of the save request after which the previous session is reopened.
    returns: Cell<Option<u32>>,
}

/// How to restore a session that was replaced.
enum ReplacedSession {
    /// The user changed it, so it's saved.
    Kept,
    /// It was untouched, so it can be restarted from its scenario and seed.
    Fresh(&'static Scenario, u64),
}

impl SessionMetadata {
    /// Resets the state for a new session.
    pub(super) fn begin(&self, opened: &Opened) {
        self.seed.set(opened.seed);
        self.title.replace(opened.title.clone());
        self.before.replace(self.leaving.take());
        for (n, notice) in self.notices.borrow().iter().enumerate() {
            // These describe the previous session.
            if matches!(notice, Notice::ScriptStopped { .. } | Notice::ScriptRan { .. } | Notice::HistoryDiffers { .. })
                || matches!(notice, Notice::TourProblem { .. })
            {
                self.dismissed.borrow_mut().insert(n);
            }
        }
    }
}

impl Session {
    pub(super) fn saved(&self, id: Option<u32>, status: SaveStatus) {
        self.metadata.save.set(Some(status));
        self.store_in_tab(id);
        if id.is_some() && id == self.metadata.returns.get() {
            self.metadata.returns.take();
            self.ask(&ToWorker::OpenKept { key: REPLACED.into() });
        }
        self.emit(&Event::Changed);
    }

    /// Saves the session, and returns the request's ID.
    pub(crate) fn save(&self) -> u32 {
        let id = self.fresh_id();
        self.ask(&ToWorker::Save { id });
        id
    }

    /// Starts a new session. The defaults are the first scenario and a random seed.
    pub(crate) fn begin(&self, script: Option<String>, seed: Option<u64>) {
        // The worker saves any session that's more than an untouched built-in scenario.
        let scenario =
            Scenario::titled(&self.title()).filter(|_| !self.has_commands() && self.branches().all.len() < 2);
        let before = scenario.map_or(ReplacedSession::Kept, |scenario| ReplacedSession::Fresh(scenario, self.seed()));
        self.metadata.leaving.replace(Some(before));
        self.stepping.stops_at_last_step.take();
        self.ask(&ToWorker::Restart { script: script.unwrap_or_else(|| FIRST.into()), seed });
    }

    /// Runs a script as a new session and shows its output. `title` names a session whose script has no title.
    pub(crate) fn open_script(&self, script: String, seed: u64, title: Option<String>) {
        self.begin(Some(script), Some(seed));
        title.into_iter().for_each(|title| self.ask(&ToWorker::Rename { key: None, title }));
        self.ask(&ToWorker::ScriptOutput);
    }

    /// Abandons a switch to another session, so that the open one continues.
    pub(super) fn stay(&self) {
        self.metadata.leaving.take();
        self.switch.take();
        self.forget_first_fault();
    }

    /// Returns the Undo label for going back to the session that this one replaced, if there is one.
    pub(super) fn beginning(&self) -> Option<String> {
        self.metadata.before.borrow().is_some().then(|| format!("new cluster “{}”", self.title()))
    }

    /// Goes back to the session that this one replaced. Returns `false` if there isn't one.
    pub(crate) fn go_back(&self) -> bool {
        match self.metadata.before.take() {
            None => return false,
            // The previous session isn't in the saved list until this one has been saved.
            Some(ReplacedSession::Kept) => self.metadata.returns.set(Some(self.save())),
            Some(ReplacedSession::Fresh(scenario, seed)) => {
                self.ask(&ToWorker::Restart { script: scenario.script.into(), seed: Some(seed) });
            }
        }
        true
    }

    /// Returns the saved sessions, and the error from the last request if it failed.
    pub(crate) fn kept(&self) -> (Vec<SavedSessionEntry>, Option<String>) {
        self.metadata.kept.borrow().clone()
    }

    /// Sends a request about saved sessions.
    pub(crate) fn about_saves(&self, action: &ToWorker) {
        self.ask(action);
    }

    /// Adds a save file to the saved sessions, and calls `reply` with whether it will outlast the page.
    pub(crate) fn import(&self, bytes: Vec<u8>, reply: impl FnOnce(Result<SaveStatus, String>) + 'static) {
        self.metadata.importing.set(Some(Box::new(reply)));
        self.ask(&ToWorker::Import { bytes });
    }

    pub(crate) fn import_file(&self, bytes: Vec<u8>, title: String) {
        self.start_once();
        self.request_report(&terrarium_model::detour::Request::Import { bytes, title });
    }

    /// Opens the session encoded in a link.
    pub(crate) fn follow(&self, link: String) {
        self.lifecycle.follows_link.set(true);
        self.ask(&ToWorker::Follow { link });
    }

    /// Requests the bytes of a save that was set aside.
    pub(crate) fn export(&self, key: &str) {
        self.ask(&ToWorker::Export { key: key.into() });
    }

    pub(crate) fn seed(&self) -> u64 {
        self.metadata.seed.get()
    }

    pub(crate) fn title(&self) -> String {
        self.metadata.title.borrow().clone().unwrap_or_else(|| "Untitled session".into())
    }

    pub(crate) fn notices(&self) -> Vec<Notice> {
        self.metadata.notices.borrow().clone()
    }

    /// Hides the notice at this index.
    pub(crate) fn dismiss(&self, n: usize) {
        self.metadata.dismissed.borrow_mut().insert(n);
        self.emit(&Event::Changed);
    }

    /// Whether the notice at this index is hidden.
    pub(crate) fn is_dismissed(&self, n: usize) -> bool {
        self.metadata.dismissed.borrow().contains(&n)
    }

    pub(crate) fn save_status(&self) -> Option<SaveStatus> {
        self.tab.as_ref().map_or(self.metadata.save.get(), |tab| tab.status.get())
    }

    /// Shows a notice.
    pub(super) fn notice(&self, notice: Notice) {
        if matches!(notice, Notice::ScriptStopped { .. } | Notice::NotOpened { .. }) {
            self.stay();
        }
        let is_brief = match &notice {
            Notice::NotOpened { .. } | Notice::Recovered { .. } | Notice::SavedAgain => true,
            Notice::ScriptRan { failed, .. } => failed.is_empty(),
            _ => false,
        };
        if is_brief {
            let (session, n) = (self.me.clone(), self.metadata.notices.borrow().len());
            Timeout::new(BRIEF_MS, move || session.upgrade().into_iter().for_each(|session| session.dismiss(n)))
                .forget();
        }
        self.metadata.notices.borrow_mut().push(notice.clone());
        self.emit(&Event::Notice(notice));
        self.emit(&Event::Changed);
    }

    /// Updates the list of saved sessions.
    pub(super) fn has_kept(&self, kept: Vec<SavedSessionEntry>, trouble: Option<String>) {
        if let Some(reply) = self.metadata.importing.take() {
            let lasts = self.is_stored() && !self.notices().iter().any(|it| matches!(it, Notice::NoStorage { .. }));
            reply(trouble.clone().map_or(Ok(if lasts { SaveStatus::Saved } else { SaveStatus::MemoryOnly }), Err));
        }
        self.metadata.kept.replace((kept, trouble));
        self.emit(&Event::Changed);
    }

    pub(super) fn renamed(&self, title: String) {
        self.metadata.title.replace(Some(title));
        self.emit(&Event::Changed);
    }
}
