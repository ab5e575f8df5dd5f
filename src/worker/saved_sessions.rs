//! Manages the saves that the user keeps alongside the current session.

use super::Worker;
use crate::opening::seek_to_saved_time;
use crate::run::{Run, RunLoader};
use crate::session::{describe, retitled};
use std::rc::Rc;
use terrarium_model::link::{Notice, Notification, SavedSessionEntry};
use terrarium_model::save::{Change, Store, when_opened};

// Sentence fragments, like the store's errors.
const NOT_SAVING_TAB: &str = "only the tab that’s saving this session can open another one";

pub(super) const SAVE_NOT_FOUND: &str = "it no longer exists";

impl Worker {
    /// Sends the list of saves to the page. `failure` is why the last request failed, if it did.
    pub(super) async fn send_saves(self: Rc<Self>, failure: Option<String>) {
        let Some(saver) = self.saver.borrow().clone() else { return };
        let (saves, failure) = match saver.sessions.kept().await {
            Ok(saves) => (saves, failure),
            Err(error) => (Vec::new(), Some(error.to_string())),
        };
        let entries = saves.into_iter().map(|(key, bytes)| {
            let summary = describe(&bytes).ok();
            let (size, at) = (bytes.len() as u64, summary.as_ref().map(|d| d.at));
            let commands = summary.as_ref().map_or(0, |d| d.commands as u32);
            SavedSessionEntry { key, title: summary.and_then(|d| d.title), size, at, commands }
        });
        let entries = entries.collect();
        self.notify(Notification::Saves { saves: entries, failure });
    }

    /// Returns the whole session as a save.
    pub(super) fn current_save(&self) -> Option<Vec<u8>> {
        self.run.borrow().as_ref().map(|run| run.to_save().2)
    }

    /// Returns the whole session as a save, if it's worth keeping.
    pub(super) fn save_if_worth_keeping(&self) -> Option<Vec<u8>> {
        self.run.borrow().as_ref().filter(|run| run.is_worth_keeping()).map(|run| run.to_save().2)
    }

    /// Saves a copy of the session with this title.
    pub(super) async fn save_copy(self: Rc<Self>, title: String) {
        let Some(saver) = self.saver.borrow().clone() else { return };
        let copy = self.current_save().and_then(|bytes| retitled(&bytes, &title).ok());
        let failure = match copy {
            Some(bytes) => saver.sessions.keep(bytes).await.err().map(|error| error.to_string()),
            None => Some("there is no session yet".into()),
        };
        self.send_saves(failure).await;
    }

    /// Opens a stored save, and stores the current session in its place. A save that can't be replayed is left where it
    /// is.
    pub(super) async fn open_save(self: Rc<Self>, key: String) {
        let Some(saver) = self.saver.borrow().clone() else { return };
        let stored = match saver.sessions.store().get(&key).await {
            _ if !saver.can_write() => Err(NOT_SAVING_TAB.to_owned()),
            Ok(stored) => stored.ok_or_else(|| SAVE_NOT_FOUND.to_owned()),
            Err(error) => Err(error.to_string()),
        };
        let replayed = match stored {
            Ok(bytes) => self.load_saved_session(&bytes).await.map(|mut run| {
                seek_to_saved_time(&mut run, &bytes);
                run
            }),
            Err(failure) => Err(failure),
        };
        let result = match replayed {
            Ok(run) => {
                let differs = run.difference().is_some();
                let extra_changes =
                    |current: &Self| current.current_save().map(|save| when_opened(key.clone(), save, differs));
                self.switch_session(&key, run, false, |worker| extra_changes(worker).unwrap_or_default()).await
            }
            Err(failure) => Err(failure),
        };
        match result {
            Ok(()) => self.send_saves(None).await,
            // The current session continues.
            Err(failure) => {
                self.notify(Notification::Notice(Notice::NotOpened { reason: failure.clone() }));
                self.reopen();
                self.send_saves(Some(failure)).await;
            }
        }
    }

    /// Makes `run` the current session, storing both sessions before showing it. `extra_changes` returns further changes for the
    /// same transaction, `key` is where its original bytes are if its history differs now, and `is_paused` is as for
    /// [`Worker::show`].
    pub(super) async fn switch_session(
        &self,
        key: &str,
        run: Run,
        is_paused: bool,
        extra_changes: impl FnOnce(&Self) -> Vec<Change>,
    ) -> Result<(), String> {
        let Some(saver) = self.saver.borrow().clone() else { return Ok(()) };
        self.stop_task();
        saver.acquire().await;
        let (difference, mark) = (run.difference(), self.new_mark());
        let stored = match self.store_save(&saver, run.to_save().2, mark, extra_changes(self)).await {
            // Another tab has saved, so nothing was stored, and this is the only copy of the open session.
            Ok(_) if !saver.can_write() => Err(NOT_SAVING_TAB.to_owned()),
            stored => stored,
        };
        if stored.is_ok() {
            self.journal.session.set(mark.session);
            self.show(run, is_paused);
            if let Some(difference) = difference {
                self.notify(Notification::Notice(Notice::HistoryDiffers { key: key.to_owned(), how: difference }));
            }
        }
        saver.release();
        stored.map(drop)
    }

    /// Renames a save, or the current session if `key` is `None`.
    pub(super) async fn rename(self: Rc<Self>, key: Option<String>, title: String) {
        let Some(saver) = self.saver.borrow().clone() else { return };
        let Some(key) = key else {
            if let Some(run) = self.run.borrow_mut().as_mut() {
                run.rename(&title);
            }
            self.notify(Notification::Renamed { title });
            return self.clone().save(true).await;
        };
        let failure = match saver.sessions.store().get(&key).await {
            Ok(Some(bytes)) => match retitled(&bytes, &title) {
                Ok(bytes) => saver.sessions.replace(key, bytes).await.err().map(|error| error.to_string()),
                Err(error) => Some(error.to_string()),
            },
            Ok(None) => Some(SAVE_NOT_FOUND.into()),
            Err(error) => Some(error.to_string()),
        };
        self.send_saves(failure).await;
    }

    pub(super) async fn remove(self: Rc<Self>, key: String) {
        let Some(saver) = self.saver.borrow().clone() else { return };
        let failure = saver.sessions.remove(key).await.err().map(|error| error.to_string());
        self.send_saves(failure).await;
    }

    /// Stores an imported file, if it's a valid save.
    pub(super) async fn import(self: Rc<Self>, bytes: Vec<u8>) {
        let Some(saver) = self.saver.borrow().clone() else { return };
        let failure = match RunLoader::new(&bytes) {
            Ok(_) => saver.sessions.keep(bytes).await.err().map(|error| error.to_string()),
            Err(reason) => Some(reason),
        };
        self.send_saves(failure).await;
    }
}

/// Gives a save a title, unless it has one. A save that can't be read stays as it is, so that importing it says why.
pub(super) fn with_title(bytes: Vec<u8>, title: &str) -> Vec<u8> {
    match describe(&bytes) {
        Ok(summary) if summary.title.is_none() => retitled(&bytes, title).unwrap_or(bytes),
        _ => bytes,
    }
}
