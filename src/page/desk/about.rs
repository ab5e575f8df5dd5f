//! The session's metadata (title, seed, save status, and notices), and the list of saved sessions.

use super::{Desk, Event};
use crate::base::SortedSet;
use crate::dialog::scenarios::FIRST;
use gloo::timers::callback::Timeout;
use std::cell::{Cell, RefCell};
use terrarium_model::link::{Notice, Opened, SaveStatus, SavedSessionEntry, Shared, ToWorker};
use terrarium_model::save::REPLACED;
use terrarium_model::scenarios::Scenario;
use wasm_bindgen::JsValue;

/// How long a notice about a passing event stays on screen, in milliseconds.
const BRIEF_MS: u32 = 20_000;

#[derive(Default)]
pub(super) struct SessionMetadata {
    seed: Cell<u64>,
    title: RefCell<Option<String>>,
    save: Cell<Option<SaveStatus>>,
    notices: RefCell<Vec<Notice>>,
    /// The indexes of the notices that are hidden.
    dismissed: RefCell<SortedSet<usize>>,
    kept: RefCell<(Vec<SavedSessionEntry>, Option<String>)>,
    /// The session's share link, once it's ready.
    shared: RefCell<Option<Shared>>,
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

impl Desk {
    pub(super) fn saved(&self, id: Option<u32>, status: SaveStatus) {
        self.about.save.set(Some(status));
        if id.is_some() && id == self.about.returns.get() {
            self.about.returns.take();
            self.ask(&ToWorker::OpenKept { key: REPLACED.into() });
        }
        if let Some((done, _)) = id.and_then(|id| self.lines.promised(id)) {
            let _ = done.call1(&JsValue::NULL, &JsValue::from_bool(status == SaveStatus::Saved));
        }
        self.say(&Event::Changed);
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
        self.about.leaving.replace(Some(before));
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
        self.about.leaving.take();
        self.switch.take();
        self.forget_first_fault();
    }

    /// Returns the Undo label for going back to the session that this one replaced, if there is one.
    pub(super) fn beginning(&self) -> Option<String> {
        self.about.before.borrow().is_some().then(|| format!("new cluster “{}”", self.title()))
    }

    /// Goes back to the session that this one replaced. Returns `false` if there isn't one.
    pub(super) fn go_back(&self) -> bool {
        match self.about.before.take() {
            None => return false,
            // The previous session isn't in the saved list until this one has been saved.
            Some(ReplacedSession::Kept) => self.about.returns.set(Some(self.save())),
            Some(ReplacedSession::Fresh(scenario, seed)) => {
                self.ask(&ToWorker::Restart { script: scenario.script.into(), seed: Some(seed) });
            }
        }
        true
    }

    /// Returns the saved sessions, and the error from the last request if it failed.
    pub(crate) fn kept(&self) -> (Vec<SavedSessionEntry>, Option<String>) {
        self.about.kept.borrow().clone()
    }

    /// Sends a request about saved sessions.
    pub(crate) fn about_saves(&self, wish: &ToWorker) {
        self.ask(wish);
    }

    /// Requests a link that opens the session at the playhead.
    pub(crate) fn share(&self) {
        self.about.shared.take();
        if self.playing() {
            self.pull_back();
        }
        self.ask(&ToWorker::Share);
    }

    pub(super) fn is_shared(&self, shared: Shared) {
        self.about.shared.replace(Some(shared));
        self.say(&Event::Changed);
    }

    /// Returns the share link, once it's ready.
    pub(crate) fn shared(&self) -> Option<Shared> {
        self.about.shared.borrow().clone()
    }

    /// Opens the session encoded in a link.
    pub(crate) fn follow(&self, link: String) {
        self.life.follows_link.set(true);
        self.ask(&ToWorker::Follow { link });
    }

    /// Requests the bytes of a save that was set aside.
    pub(crate) fn export(&self, key: &str) {
        self.ask(&ToWorker::Export { key: key.into() });
    }

    pub(crate) fn seed(&self) -> u64 {
        self.about.seed.get()
    }

    pub(crate) fn title(&self) -> String {
        self.about.title.borrow().clone().unwrap_or_else(|| "Untitled session".into())
    }

    pub(crate) fn notices(&self) -> Vec<Notice> {
        self.about.notices.borrow().clone()
    }

    /// Hides the notice at this index.
    pub(crate) fn dismiss(&self, n: usize) {
        self.about.dismissed.borrow_mut().insert(n);
        self.say(&Event::Changed);
    }

    /// Whether the notice at this index is hidden.
    pub(crate) fn is_dismissed(&self, n: usize) -> bool {
        self.about.dismissed.borrow().contains(&n)
    }

    pub(crate) fn save_status(&self) -> Option<SaveStatus> {
        self.about.save.get()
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
            let (desk, n) = (self.me.clone(), self.about.notices.borrow().len());
            Timeout::new(BRIEF_MS, move || desk.upgrade().into_iter().for_each(|desk| desk.dismiss(n))).forget();
        }
        self.about.notices.borrow_mut().push(notice.clone());
        self.say(&Event::Notice(notice));
        self.say(&Event::Changed);
    }

    /// Updates the list of saved sessions.
    pub(super) fn has_kept(&self, kept: Vec<SavedSessionEntry>, trouble: Option<String>) {
        self.about.kept.replace((kept, trouble));
        self.say(&Event::Changed);
    }

    pub(super) fn renamed(&self, title: String) {
        self.about.title.replace(Some(title));
        self.say(&Event::Changed);
    }
}
