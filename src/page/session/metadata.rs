//! The session's metadata (title, seed, save status, and notices), and the list of saved sessions.

use super::lifecycle::WorkerStage;
use super::{Event, FIRST_SCRIPT, Session};
use crate::base::SortedSet;
use gloo::timers::callback::Timeout;
use std::cell::{Cell, RefCell};
use terrarium_model::link::requests::{ExportSave, OpenLink, OpenRecording, Save};
use terrarium_model::link::{Instruction, Notice, Opened, SaveStatus, SavedSessionEntry};
use terrarium_model::save::REPLACED;
use terrarium_model::scenarios::Scenario;

/// How long a notice about a passing event stays on screen, in milliseconds.
const BRIEF_NOTICE_MS: u32 = 20_000;

type ImportReply = Box<dyn FnOnce(Result<SaveStatus, String>)>;

#[derive(Default)]
pub(super) struct SessionMetadata {
    seed: Cell<u64>,
    title: RefCell<Option<String>>,
    save_status: Cell<Option<SaveStatus>>,
    notices: RefCell<Vec<Notice>>,
    /// The indexes of the notices that are hidden.
    dismissed: RefCell<SortedSet<usize>>,
    saved_sessions: RefCell<(Vec<SavedSessionEntry>, Option<String>)>,
    import_reply: Cell<Option<ImportReply>>,
    /// The session that this one replaced.
    replaced: RefCell<Option<ReplacedSession>>,
    /// The session that's about to be replaced.
    pending_replaced: RefCell<Option<ReplacedSession>>,
    /// The ID of the save request after which the previous session is reopened.
    go_back_save_id: Cell<Option<u32>>,
}

/// How to restore a session that was replaced.
enum ReplacedSession {
    /// The user changed it, so it's saved.
    Saved,
    /// It was untouched, so it can be restarted from its scenario and seed.
    Fresh(&'static Scenario, u64),
}

impl SessionMetadata {
    /// Resets the state for a new session.
    pub(super) fn reset(&self, opened: &Opened) {
        self.seed.set(opened.seed);
        self.title.replace(opened.title.clone());
        self.replaced.replace(self.pending_replaced.take());
        for (n, notice) in self.notices.borrow().iter().enumerate() {
            // These describe the previous session.
            if matches!(
                notice,
                Notice::ScriptStopped { .. }
                    | Notice::ScriptRan { .. }
                    | Notice::HistoryDiffers { .. }
                    | Notice::TourProblem { .. }
            ) {
                self.dismissed.borrow_mut().insert(n);
            }
        }
    }
}

impl Session {
    pub(super) fn on_saved(&self, status: SaveStatus) {
        self.metadata.save_status.set(Some(status));
        self.store_in_tab(None);
        self.emit(&Event::Changed);
    }

    /// Saves the session, and returns the request's ID.
    pub(crate) fn save(&self) -> u32 {
        let id = self.next_request_id();
        self.request(Save {}, move |session, ()| {
            session.store_in_tab(Some(id));
            if session.metadata.go_back_save_id.get() == Some(id) {
                session.metadata.go_back_save_id.take();
                session.send(&Instruction::OpenSave { key: REPLACED.into() });
            }
        });
        id
    }

    /// Starts a new session. The defaults are the first scenario and a random seed.
    pub(crate) fn start_new_session(&self, script: Option<String>, seed: Option<u64>) {
        // The worker saves any session that's more than an untouched built-in scenario.
        let scenario =
            Scenario::titled(&self.title()).filter(|_| !self.has_commands() && self.branches().all.len() < 2);
        let replaced =
            scenario.map_or(ReplacedSession::Saved, |scenario| ReplacedSession::Fresh(scenario, self.seed()));
        self.metadata.pending_replaced.replace(Some(replaced));
        self.stepping.stops_at_last_step.take();
        self.lifecycle.is_restart_queued.set(self.lifecycle.stage.get() != WorkerStage::Opened);
        self.send(&Instruction::Restart { script: script.unwrap_or_else(|| FIRST_SCRIPT.into()), seed });
    }

    /// Runs a script as a new session and shows its output. `title` names a session whose script has no title.
    pub(crate) fn open_script(&self, script: String, seed: u64, title: Option<String>) {
        self.start_new_session(Some(script), Some(seed));
        if let Some(title) = title {
            self.send(&Instruction::Rename { key: None, title });
        }
        self.send(&Instruction::ShowScriptOutput);
    }

    /// Abandons a switch to another session, so that the open one continues.
    pub(super) fn abandon_switch(&self) {
        self.metadata.pending_replaced.take();
        self.switch.take();
        self.lifecycle.is_restart_queued.set(false);
        self.clear_first_fault();
    }

    /// Returns the Undo label for going back to the session that this one replaced, if there is one.
    pub(super) fn go_back_label(&self) -> Option<String> {
        self.metadata.replaced.borrow().is_some().then(|| format!("new cluster “{}”", self.title()))
    }

    /// Goes back to the session that this one replaced. Returns `false` if there isn't one.
    pub(crate) fn go_back(&self) -> bool {
        match self.metadata.replaced.take() {
            None => return false,
            // The previous session isn't in the saved list until this one has been saved.
            Some(ReplacedSession::Saved) => self.metadata.go_back_save_id.set(Some(self.save())),
            Some(ReplacedSession::Fresh(scenario, seed)) => {
                self.send(&Instruction::Restart { script: scenario.script.into(), seed: Some(seed) });
            }
        }
        true
    }

    /// Returns the saved sessions, and the error from the last request if it failed.
    pub(crate) fn saved_sessions(&self) -> (Vec<SavedSessionEntry>, Option<String>) {
        self.metadata.saved_sessions.borrow().clone()
    }

    pub(crate) fn manage_saves(&self, request: &Instruction) {
        self.send(request);
    }

    /// Adds a save file to the saved sessions, and calls `reply` with whether it will outlast the page.
    pub(crate) fn import(&self, bytes: Vec<u8>, reply: impl FnOnce(Result<SaveStatus, String>) + 'static) {
        self.metadata.import_reply.set(Some(Box::new(reply)));
        self.send(&Instruction::ImportSave { bytes, title: None });
    }

    pub(crate) fn import_file(&self, bytes: Vec<u8>, title: String) {
        self.send(&Instruction::ImportSave { bytes, title: Some(title) });
    }

    /// Opens the session encoded in a link.
    pub(crate) fn open_link(&self, link: String) {
        self.lifecycle.is_opening_link.set(true);
        if self.phase() == super::Phase::Open {
            self.start_switch();
        }
        self.request(OpenLink { link }, |session, can_discard| {
            session.lifecycle.is_opening_link.set(false);
            if can_discard {
                crate::browser::url::clear_fragment();
            }
        });
    }

    /// Opens a save. If it's the recording of a failed test, `reply` gets that test's message.
    pub(crate) fn open_recording(&self, bytes: Vec<u8>, reply: impl FnOnce(String) + 'static) {
        self.lifecycle.is_opening_link.set(true);
        if self.phase() == super::Phase::Open {
            self.start_switch();
        }
        self.request(OpenRecording { bytes }, |session, failure| {
            session.lifecycle.is_opening_link.set(false);
            if let Some(message) = failure {
                reply(message);
            }
        });
    }

    /// Downloads the save with this storage key, or the current session if there is no key.
    pub(crate) fn export(&self, key: Option<String>) {
        self.request(ExportSave { key }, |session, (name, bytes)| session.emit(&Event::Download(name, bytes)));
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
    pub(crate) fn dismiss_notice(&self, index: usize) {
        self.metadata.dismissed.borrow_mut().insert(index);
        self.emit(&Event::Changed);
    }

    /// Whether the notice at this index is hidden.
    pub(crate) fn is_notice_dismissed(&self, index: usize) -> bool {
        self.metadata.dismissed.borrow().contains(&index)
    }

    pub(crate) fn save_status(&self) -> Option<SaveStatus> {
        self.tab.as_ref().map_or(self.metadata.save_status.get(), |tab| tab.status.get())
    }

    pub(super) fn show_notice(&self, notice: Notice) {
        if matches!(notice, Notice::ScriptStopped { .. } | Notice::NotOpened { .. }) {
            self.abandon_switch();
        }
        let is_brief = match &notice {
            Notice::NotOpened { .. } | Notice::Recovered { .. } | Notice::SavedAgain => true,
            Notice::ScriptRan { failed, .. } => failed.is_empty(),
            _ => false,
        };
        if is_brief {
            let (session, index) = (self.weak_self.clone(), self.metadata.notices.borrow().len());
            Timeout::new(BRIEF_NOTICE_MS, move || {
                if let Some(session) = session.upgrade() {
                    session.dismiss_notice(index);
                }
            })
            .forget();
        }
        self.metadata.notices.borrow_mut().push(notice.clone());
        self.emit(&Event::Notice(notice));
        self.emit(&Event::Changed);
    }

    /// Updates the list of saved sessions.
    pub(super) fn on_saved_sessions(&self, sessions: Vec<SavedSessionEntry>, error: Option<String>) {
        if let Some(reply) = self.metadata.import_reply.take() {
            let is_persistent =
                self.is_stored() && !self.notices().iter().any(|it| matches!(it, Notice::NoStorage { .. }));
            reply(
                error.clone().map_or(Ok(if is_persistent { SaveStatus::Saved } else { SaveStatus::MemoryOnly }), Err),
            );
        }
        self.metadata.saved_sessions.replace((sessions, error));
        self.emit(&Event::Changed);
    }

    pub(super) fn on_renamed(&self, title: String) {
        self.metadata.title.replace(Some(title));
        self.emit(&Event::Changed);
    }
}
