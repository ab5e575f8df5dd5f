//! Manages the saves that the user keeps alongside the current session.

use super::Worker;
use crate::opening::look_again;
use crate::run::{Loading, Run};
use crate::session::{describe, retitled};
use std::rc::Rc;
use terrarium_model::link::{Notice, SavedSessionEntry, ToPage};
use terrarium_model::save::{Change, Store, when_opened};

// Sentence fragments, like the store's errors.
const NOT_HERE: &str = "only the tab that’s saving this session can open another one";

pub(super) const GONE: &str = "it no longer exists";

impl Worker {
    /// Sends the list of saves to the page. `trouble` is why the last request failed, if it did.
    pub(super) async fn kept(self: Rc<Self>, trouble: Option<String>) {
        let Some(saver) = self.saver.borrow().clone() else { return };
        let (all, trouble) = match saver.shelf.kept().await {
            Ok(all) => (all, trouble),
            Err(error) => (Vec::new(), Some(error.to_string())),
        };
        let kept = all.into_iter().map(|(key, bytes)| {
            let described = describe(&bytes).ok();
            let (size, at) = (bytes.len() as u64, described.as_ref().map(|d| d.at));
            let commands = described.as_ref().map_or(0, |d| d.commands as u32);
            SavedSessionEntry { key, title: described.and_then(|d| d.title), size, at, commands }
        });
        let kept = kept.collect();
        self.tell(&ToPage::Saves { kept, trouble });
    }

    /// Returns the whole session as a save.
    pub(super) fn whole(&self) -> Option<Vec<u8>> {
        self.run.borrow().as_ref().map(|run| run.to_save().2)
    }

    /// Returns the whole session as a save, if it's worth keeping.
    pub(super) fn own(&self) -> Option<Vec<u8>> {
        self.run.borrow().as_ref().filter(|run| run.is_own()).map(|run| run.to_save().2)
    }

    /// Saves a copy of the session with this title.
    pub(super) async fn keep(self: Rc<Self>, title: String) {
        let Some(saver) = self.saver.borrow().clone() else { return };
        let copy = self.whole().and_then(|bytes| retitled(&bytes, &title).ok());
        let trouble = match copy {
            Some(bytes) => saver.shelf.keep(bytes).await.err().map(|error| error.to_string()),
            None => Some("there is no session yet".into()),
        };
        self.kept(trouble).await;
    }

    /// Opens a stored save, and stores the current session in its place. A save that can't be replayed is left where it
    /// is.
    pub(super) async fn open_kept(self: Rc<Self>, key: String) {
        let Some(saver) = self.saver.borrow().clone() else { return };
        let stored = match saver.shelf.store().get(&key).await {
            _ if !saver.writes() => Err(NOT_HERE.to_owned()),
            Ok(stored) => stored.ok_or_else(|| GONE.to_owned()),
            Err(error) => Err(error.to_string()),
        };
        let replayed = match stored {
            Ok(bytes) => self.replay(&bytes).await.map(|mut run| {
                look_again(&mut run, &bytes);
                run
            }),
            Err(trouble) => Err(trouble),
        };
        let result = match replayed {
            Ok(run) => {
                let differs = run.difference().is_some();
                let also = |current: &Self| current.whole().map(|save| when_opened(key.clone(), save, differs));
                self.exchange(&key, run, false, |worker| also(worker).unwrap_or_default()).await
            }
            Err(trouble) => Err(trouble),
        };
        match result {
            Ok(()) => self.kept(None).await,
            // The current session continues.
            Err(trouble) => {
                self.tell(&ToPage::Notice(Notice::NotOpened { reason: trouble.clone() }));
                self.reopen();
                self.kept(Some(trouble)).await;
            }
        }
    }

    /// Makes `run` the current session, storing both sessions before showing it. `also` returns further changes for the
    /// same transaction, `key` is where its original bytes are if its history differs now, and `stands` is as for
    /// [`Worker::show`].
    pub(super) async fn exchange(
        &self,
        key: &str,
        run: Run,
        stands: bool,
        also: impl FnOnce(&Self) -> Vec<Change>,
    ) -> Result<(), String> {
        let Some(saver) = self.saver.borrow().clone() else { return Ok(()) };
        self.hold();
        saver.turn().await;
        let (difference, mark) = (run.difference(), self.new_mark());
        let stored = match self.put(&saver, run.to_save().2, mark, also(self)).await {
            // Another tab has saved, so nothing was stored, and this is the only copy of the open session.
            Ok(_) if !saver.writes() => Err(NOT_HERE.to_owned()),
            stored => stored,
        };
        if stored.is_ok() {
            self.journal.session.set(mark.session);
            self.show(run, stands);
            if let Some(how) = difference {
                self.tell(&ToPage::Notice(Notice::HistoryDiffers { key: key.to_owned(), how }));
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
            self.tell(&ToPage::Renamed { title });
            return self.clone().save(Some(0)).await;
        };
        let trouble = match saver.shelf.store().get(&key).await {
            Ok(Some(bytes)) => match retitled(&bytes, &title) {
                Ok(bytes) => saver.shelf.replace(key, bytes).await.err().map(|error| error.to_string()),
                Err(error) => Some(error.to_string()),
            },
            Ok(None) => Some(GONE.into()),
            Err(error) => Some(error.to_string()),
        };
        self.kept(trouble).await;
    }

    pub(super) async fn remove(self: Rc<Self>, key: String) {
        let Some(saver) = self.saver.borrow().clone() else { return };
        let trouble = saver.shelf.remove(key).await.err().map(|error| error.to_string());
        self.kept(trouble).await;
    }

    /// Stores an imported file, if it's a valid save.
    pub(super) async fn import(self: Rc<Self>, bytes: Vec<u8>) {
        let Some(saver) = self.saver.borrow().clone() else { return };
        let trouble = match Loading::new(&bytes) {
            Ok(_) => saver.shelf.keep(bytes).await.err().map(|error| error.to_string()),
            Err(reason) => Some(reason),
        };
        self.kept(trouble).await;
    }

    /// Sends the current session to the page as a file.
    pub(super) fn export_current(&self) {
        let export = |run: &Run| ToPage::Export { key: run.title(), bytes: run.to_save().2 };
        if let Some(message) = self.run.borrow().as_ref().map(export) {
            self.tell(&message);
        }
    }
}

/// Gives a save a title, unless it has one. A save that can't be read stays as it is, so that importing it says why.
pub(super) fn with_title(bytes: Vec<u8>, title: &str) -> Vec<u8> {
    match describe(&bytes) {
        Ok(summary) if summary.title.is_none() => retitled(&bytes, title).unwrap_or(bytes),
        _ => bytes,
    }
}
