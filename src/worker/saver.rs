//! Saves the session every few seconds if it has changed, after each command, and whenever the page asks.

use super::Worker;
use crate::saved_sessions::SAVE_NOT_FOUND;
use crate::storage::Storage;
use gloo::timers::callback::Interval;
use gloo::timers::future::TimeoutFuture;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::link::{Notice, Notification, SaveStatus};
use terrarium_model::save::{CURRENT, Change, Mark, ORIGINAL, SaveOutcome, SessionStore, Store, UNREADABLE};

const SAVE_INTERVAL_MS: u32 = 3_000;

/// The longest backoff after a failed save. The first retries come sooner.
const MAX_BACKOFF_MS: u32 = 60_000;

/// The polling interval while waiting for another save to finish.
const LOCK_POLL_MS: u32 = 4;

/// Why a save was set aside.
pub(super) enum SetAsideReason {
    /// It couldn't be read, for this reason.
    Unreadable(String),
    /// This version replays it differently, as this sentence describes.
    Differs(String),
}

impl SetAsideReason {
    pub(super) fn notice(self, key: String) -> Notice {
        match self {
            Self::Unreadable(reason) => Notice::SetAside { key, reason },
            Self::Differs(difference) => Notice::HistoryDiffers { key, how: difference },
        }
    }
}

/// The state of saving.
pub(super) struct Saver {
    pub(super) sessions: SessionStore<Storage>,
    /// Whether this tab may overwrite the saved session.
    can_write: Cell<bool>,
    /// The trace hash, time, and mark of the last save.
    last_saved: Cell<Option<(u64, u64, Mark)>>,
    is_busy: Cell<bool>,
    /// Whether a save is already queued. It will include any changes made until it runs.
    is_queued: Cell<bool>,
    /// Changes to apply with the next save.
    pending_changes: RefCell<Vec<Change>>,
    /// What to tell the user once the existing save has been set aside.
    set_aside_reason: RefCell<Option<SetAsideReason>>,
    /// The number of consecutive failures. `next_try` is when to retry.
    failures: Cell<u32>,
    next_try: Cell<f64>,
}

impl Saver {
    pub(super) fn new(sessions: SessionStore<Storage>, can_write: bool) -> Self {
        Self {
            sessions,
            can_write: Cell::new(can_write),
            last_saved: Cell::default(),
            is_busy: Cell::default(),
            is_queued: Cell::default(),
            pending_changes: RefCell::default(),
            set_aside_reason: RefCell::default(),
            failures: Cell::default(),
            next_try: Cell::default(),
        }
    }

    /// Returns `true` if this tab may overwrite the saved session.
    pub(super) fn can_write(&self) -> bool {
        self.can_write.get()
    }

    /// Returns the status to report when saving succeeds.
    pub(super) fn status(&self) -> SaveStatus {
        let is_durable = self.can_write.get() && matches!(self.sessions.store(), Storage::IndexedDb(_));
        if is_durable { SaveStatus::Saved } else { SaveStatus::MemoryOnly }
    }

    /// Queues changes to be applied atomically with the next save.
    pub(super) fn queue_changes(&self, changes: Vec<Change>) {
        if self.can_write.get() {
            self.pending_changes.borrow_mut().extend(changes);
        }
    }

    /// Makes the next save set the existing one aside and tell the user why.
    pub(super) fn set_aside(&self, reason: SetAsideReason) {
        self.sessions.put_aside(if matches!(reason, SetAsideReason::Differs(_)) { ORIGINAL } else { UNREADABLE });
        self.set_aside_reason.replace(Some(reason));
    }

    /// Waits until no other save is running. Call [`Saver::release`] afterward.
    pub(super) async fn acquire(&self) {
        while self.is_busy.replace(true) {
            TimeoutFuture::new(LOCK_POLL_MS).await;
        }
    }

    /// Lets the next save run.
    pub(super) fn release(&self) {
        self.is_busy.set(false);
    }
}

impl Worker {
    /// Starts saving every few seconds.
    pub(super) fn start_autosave(self: Rc<Self>) {
        let timer = Interval::new(SAVE_INTERVAL_MS, move || self.save_soon());
        // The timer must live as long as the worker.
        timer.forget();
    }

    /// Saves any changes as soon as no other save is running.
    pub(super) fn save_soon(self: &Rc<Self>) {
        wasm_bindgen_futures::spawn_local(self.clone().save(false));
    }

    /// Saves if anything changed, and reports to the page. With `is_requested`, it reports even if nothing changed.
    pub(super) async fn save(self: Rc<Self>, is_requested: bool) {
        let Some(saver) = self.saver.borrow().clone() else {
            // Lessons are never saved, but the page still needs the status.
            if is_requested {
                self.notify(Notification::Saved { status: SaveStatus::MemoryOnly, mark: None });
            }
            return;
        };
        if !is_requested && saver.is_queued.replace(true) {
            return;
        }
        saver.acquire().await;
        if !is_requested {
            saver.is_queued.set(false);
        }
        let status = self.save_now(&saver, is_requested).await;
        saver.release();
        if let Some((status, mark)) = status {
            self.notify(Notification::Saved { status, mark });
        }
    }

    /// Saves if anything changed or `is_forced` is set. Returns the resulting status, and the mark of what is stored.
    async fn save_now(&self, saver: &Saver, is_forced: bool) -> Option<(SaveStatus, Option<Mark>)> {
        if !saver.can_write() {
            return Some((SaveStatus::MemoryOnly, None));
        }
        let (hash, at, bytes) = self.run.borrow().as_ref().map(crate::run::Run::to_save)?;
        let mark = self.journal_mark();
        let is_stored = saver.last_saved.get() == Some((hash, at, mark)) && saver.pending_changes.borrow().is_empty();
        if !is_forced && (is_stored || self.clock_ms() < saver.next_try.get()) {
            return None;
        }
        let status = self.store_save(saver, bytes, mark, Vec::new()).await;
        if let Ok(status) = status {
            saver.last_saved.set(Some((hash, at, mark)));
            return Some((status, (status == SaveStatus::Saved).then_some(mark)));
        }
        Some((SaveStatus::Failing, None))
    }

    /// Replaces the current session with `save`, and applies `extra_changes` in the same transaction. Notifies the user when
    /// saving starts to fail and when it recovers.
    pub(super) async fn store_save(
        &self,
        saver: &Saver,
        save: Vec<u8>,
        mark: Mark,
        extra_changes: Vec<Change>,
    ) -> Result<SaveStatus, String> {
        let pending_changes = saver.pending_changes.borrow().clone();
        let pending_count = pending_changes.len();
        match saver.sessions.save(save, mark, pending_changes.into_iter().chain(extra_changes).collect()).await {
            Ok(SaveOutcome::Stored(set_aside_key)) => {
                saver.pending_changes.borrow_mut().drain(..pending_count);
                saver.next_try.set(0.0);
                if saver.failures.replace(0) > 0 {
                    self.notify(Notification::Notice(Notice::SavedAgain));
                }
                if let (Some(key), Some(reason)) = (set_aside_key, saver.set_aside_reason.take()) {
                    self.notify(Notification::Notice(reason.notice(key)));
                }
                Ok(saver.status())
            }
            Ok(SaveOutcome::Taken) => {
                saver.can_write.set(false);
                self.notify(Notification::Notice(Notice::OtherTab));
                Ok(SaveStatus::MemoryOnly)
            }
            Err(error) => {
                let failures = saver.failures.get() + 1;
                saver.failures.set(failures);
                let backoff_ms = (SAVE_INTERVAL_MS << (failures - 1).min(8)).min(MAX_BACKOFF_MS);
                saver.next_try.set(self.clock_ms() + f64::from(backoff_ms));
                // Only report the first of a series of failures.
                if failures == 1 {
                    self.notify(Notification::Notice(Notice::SaveFailed { reason: error.to_string() }));
                    self.report_difference(saver);
                }
                Err(error.to_string())
            }
        }
    }

    /// Reports how the session's history differs from the saved one, while the save is still in its original place.
    pub(super) fn report_difference(&self, saver: &Saver) {
        if let Some(SetAsideReason::Differs(difference)) = &*saver.set_aside_reason.borrow() {
            self.notify(Notification::Notice(Notice::HistoryDiffers { key: CURRENT.into(), how: difference.clone() }));
        }
    }

    /// Returns a stored save, unchanged, or else reports the failure with the list of saves.
    pub(super) async fn export(self: Rc<Self>, key: String) -> Option<(String, Vec<u8>)> {
        let saver = self.saver.borrow().clone()?;
        let failure = match saver.sessions.store().get(&key).await {
            Ok(Some(bytes)) => return Some((key, bytes)),
            Ok(None) => SAVE_NOT_FOUND.into(),
            Err(error) => error.to_string(),
        };
        self.send_saves(Some(failure)).await;
        None
    }
}
