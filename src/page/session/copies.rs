//! Copies of the session: links, forks for detours, and the copy that lets a temporary session survive a reload.

use super::{Event, Phase, Session, SessionOptions};
use crate::browser::tab_storage;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::link::requests::{ExportSave, Fork, RecordLesson, Share};
use terrarium_model::link::{Request, SaveStatus, Shared};
use wasm_bindgen::JsValue;

#[derive(Default)]
pub(super) struct Copies {
    /// The share link, once it's ready.
    shared: RefCell<Option<Shared>>,
}

/// A session that lasts as long as the browser tab.
pub(super) struct TabSession {
    key: String,
    /// Whether it started as a copy, whose script was cut short.
    is_fork: bool,
    pub(super) script: String,
    /// The session's latest state. Without one, the script runs.
    pub(super) link: RefCell<Option<String>>,
    pub(super) status: Cell<Option<SaveStatus>>,
}

fn changed_key(key: &str) -> String {
    format!("{key} changed")
}

impl Session {
    /// Removes the session that's stored in the browser tab under `key`. Returns its link if the user had changed it.
    pub(crate) fn take_from_tab(key: &str) -> Option<String> {
        let link = tab_storage::get(key).filter(|_| tab_storage::get(&changed_key(key)) == Some(true));
        tab_storage::remove(key);
        link
    }

    /// Puts back a session that [`Self::take_from_tab`] returned.
    pub(crate) fn return_to_tab(key: &str, link: &str) {
        tab_storage::set(key, link);
        tab_storage::set(&changed_key(key), true);
    }

    /// Creates a paused session that's stored in the browser tab under `key`. If nothing is stored there, it continues
    /// `link`, or else runs `script`.
    pub(crate) fn in_tab(key: String, link: Option<String>, script: String, seed: Option<u64>) -> Rc<Self> {
        let is_fork = link.is_some();
        let link = RefCell::new(tab_storage::get(&key).or(link));
        let options = SessionOptions { seed, scenario: None, is_ephemeral: true, is_illustration: true };
        Rc::new_cyclic(|me| Self {
            tab: Some(TabSession { key, is_fork, script, link, status: Cell::new(None) }),
            ..Self::with_defaults(me.clone(), false, options)
        })
    }

    /// Stores the current state in the browser tab, if the session lives there, and then answers the save `request`.
    pub(super) fn store_in_tab(&self, request: Option<u32>) {
        if self.tab.is_none() || self.phase() != Phase::Open || self.is_computing_what_if() {
            return self.resolve_save(request);
        }
        self.request_link(Share {}, move |session, shared| {
            let Some(tab) = &session.tab else { return };
            let is_stored = tab_storage::set(&tab.key, &shared.link);
            tab_storage::set(&changed_key(&tab.key), session.has_changes());
            tab.status.set(Some(if is_stored { SaveStatus::Saved } else { SaveStatus::MemoryOnly }));
            tab.link.replace(Some(shared.link));
            session.resolve_save(request);
        });
    }

    fn resolve_save(&self, request: Option<u32>) {
        if let Some((resolve, _)) = request.and_then(|id| self.commands.take_promise(id)) {
            // A promise's resolve function doesn't throw.
            let _ = resolve.call1(&JsValue::NULL, &(self.save_status() == Some(SaveStatus::Saved)).into());
        }
    }

    /// Whether the session is a detour's copy. The steps of its script no longer apply.
    pub(super) fn is_fork(&self) -> bool {
        self.tab.as_ref().is_some_and(|tab| tab.is_fork)
    }

    /// Requests a share link that opens the session at the playhead.
    pub(crate) fn request_share_link(&self) {
        self.copies.shared.take();
        if self.is_playing() {
            self.rewind_to_playhead();
        }
        self.request_link(Share {}, |session, shared| {
            session.copies.shared.replace(Some(shared));
        });
    }

    /// Returns the share link, once it's ready.
    pub(crate) fn share_link(&self) -> Option<Shared> {
        self.copies.shared.borrow().clone()
    }

    /// Calls `reply` with a link to a copy of the session that ends at the playhead, without the rest of its script.
    pub(crate) fn fork(&self, title: String, reply: impl FnOnce(Shared) + 'static) {
        if self.is_playing() {
            self.rewind_to_playhead();
        }
        self.request_link(Fork { title }, |_, shared| reply(shared));
    }

    fn request_link(&self, request: impl Request<Response = Shared>, reply: impl FnOnce(&Self, Shared) + 'static) {
        if self.phase() == Phase::Open {
            self.request(request, |session, shared| {
                reply(session, shared);
                session.emit(&Event::Changed);
            });
        }
    }

    /// Calls `reply` with the session as a save file.
    pub(crate) fn export_save_file(&self, reply: impl FnOnce(Vec<u8>) + 'static) {
        self.request(ExportSave { key: None }, |_, (_, bytes)| reply(bytes));
    }

    /// Turns the session into a draft lesson, and tells the listeners.
    pub(crate) fn record_lesson(&self) {
        self.request(RecordLesson {}, |session, lesson| session.emit(&Event::Recorded(lesson)));
    }
}
