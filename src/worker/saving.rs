//! Saving: by itself every few seconds when something changed, after each command, and when the page asks.

use super::Worker;
use crate::saves::GONE;
use crate::storage::Storage;
use gloo::timers::callback::Interval;
use gloo::timers::future::TimeoutFuture;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::link::{Notice, SaveStatus, ToPage};
use terrarium_model::save::{CURRENT, Change, Mark, ORIGINAL, Saved, Shelf, Store, UNREADABLE};

/// The time between two savings by itself.
const EVERY_MS: u32 = 3_000;

/// The longest time until it is tried again after a failure; the first times are shorter.
const AT_MOST_MS: u32 = 60_000;

/// How long one who saves waits for another to finish before he looks again.
const TURN_MS: u32 = 4;

/// Why a save was put aside.
pub(super) enum Aside {
    /// It could not be read: the reason.
    Unreadable(String),
    /// This version has another history for it: a sentence.
    Differs(String),
}

impl Aside {
    pub(super) fn notice(self, key: String) -> Notice {
        match self {
            Self::Unreadable(reason) => Notice::SetAside { key, reason },
            Self::Differs(how) => Notice::HistoryDiffers { key, how },
        }
    }
}

/// What saves the session.
pub(super) struct Saver {
    pub(super) shelf: Shelf<Storage>,
    /// Whether this tab may replace the saved session.
    writes: Cell<bool>,
    /// What was saved last: the trace hash, the time, and what it is of.
    saved: Cell<Option<(u64, u64, Mark)>>,
    busy: Cell<bool>,
    /// Whether somebody waits who will save what has changed by then.
    waits: Cell<bool>,
    /// What is to be changed with the next save.
    with: RefCell<Vec<Change>>,
    /// What the person is told when the save that was found here has been put aside.
    aside: RefCell<Option<Aside>>,
    /// How often saving has failed since it worked last, and when it is tried again.
    failures: Cell<u32>,
    next_try: Cell<f64>,
}

impl Saver {
    pub(super) fn new(shelf: Shelf<Storage>, writes: bool) -> Self {
        Self {
            shelf,
            writes: Cell::new(writes),
            saved: Cell::default(),
            busy: Cell::default(),
            waits: Cell::default(),
            with: RefCell::default(),
            aside: RefCell::default(),
            failures: Cell::default(),
            next_try: Cell::default(),
        }
    }

    /// Whether this tab may replace the saved session.
    pub(super) fn writes(&self) -> bool {
        self.writes.get()
    }

    /// How saving stands when it works.
    pub(super) fn status(&self) -> SaveStatus {
        let lasts = self.writes.get() && matches!(self.shelf.store(), Storage::Browser(_));
        if lasts { SaveStatus::Saved } else { SaveStatus::MemoryOnly }
    }

    /// Makes other changes with the next save: all or none.
    pub(super) fn change_too(&self, changes: Vec<Change>) {
        if self.writes.get() {
            self.with.borrow_mut().extend(changes);
        }
    }

    /// Puts the save that was found here aside when another takes its place, and tells the person then.
    pub(super) fn put_aside(&self, why: Aside) {
        self.shelf.put_aside(if matches!(why, Aside::Differs(_)) { ORIGINAL } else { UNREADABLE });
        self.aside.replace(Some(why));
    }

    /// Waits until nobody else saves. [`Saver::release`] lets the next one.
    pub(super) async fn turn(&self) {
        while self.busy.replace(true) {
            TimeoutFuture::new(TURN_MS).await;
        }
    }

    /// The next one may save.
    pub(super) fn release(&self) {
        self.busy.set(false);
    }
}

impl Worker {
    /// Saves every few seconds from now on.
    pub(super) fn keep_saving(self: Rc<Self>) {
        let every = Interval::new(EVERY_MS, move || self.save_soon());
        // Saves as long as the worker lives.
        every.forget();
    }

    /// Saves what has changed, as soon as nobody else saves.
    pub(super) fn save_soon(self: &Rc<Self>) {
        wasm_bindgen_futures::spawn_local(self.clone().save(None));
    }

    /// Saves, if anything changed, and tells the page; `id` is the number of the page's request.
    pub(super) async fn save(self: Rc<Self>, id: Option<u32>) {
        let Some(saver) = self.saver.borrow().clone() else {
            // A lesson is stored nowhere; who asks wants to know.
            if id.is_some() {
                self.tell(&ToPage::Saved { id, status: SaveStatus::MemoryOnly, mark: None });
            }
            return;
        };
        if id.is_none() && saver.waits.replace(true) {
            return;
        }
        saver.turn().await;
        if id.is_none() {
            saver.waits.set(false);
        }
        let status = self.save_now(&saver, id.is_some()).await;
        saver.release();
        if let Some((status, mark)) = status {
            self.tell(&ToPage::Saved { id, status, mark });
        }
    }

    /// Saves, if anything changed or somebody wants it; how saving stands then, and what is stored.
    async fn save_now(&self, saver: &Saver, wanted: bool) -> Option<(SaveStatus, Option<Mark>)> {
        if !saver.writes() {
            return Some((SaveStatus::MemoryOnly, None));
        }
        let (hash, at, bytes) = self.run.borrow().as_ref().map(crate::run::Run::to_save)?;
        let mark = self.mark();
        let is_stored = saver.saved.get() == Some((hash, at, mark)) && saver.with.borrow().is_empty();
        if !wanted && (is_stored || self.clock_ms() < saver.next_try.get()) {
            return None;
        }
        let status = self.put(saver, bytes, mark, Vec::new()).await;
        if let Ok(status) = status {
            saver.saved.set(Some((hash, at, mark)));
            return Some((status, (status == SaveStatus::Saved).then_some(mark)));
        }
        Some((SaveStatus::Failing, None))
    }

    /// Puts a save in the place of the current session and makes other changes with it: all or none. The person is told when
    /// that begins to fail and when it works again.
    pub(super) async fn put(
        &self,
        saver: &Saver,
        save: Vec<u8>,
        mark: Mark,
        also: Vec<Change>,
    ) -> Result<SaveStatus, String> {
        let with = saver.with.borrow().clone();
        let pending = with.len();
        match saver.shelf.save(save, mark, with.into_iter().chain(also).collect()).await {
            Ok(Saved::Stored(aside)) => {
                saver.with.borrow_mut().drain(..pending);
                saver.next_try.set(0.0);
                if saver.failures.replace(0) > 0 {
                    self.tell(&ToPage::Notice(Notice::SavedAgain));
                }
                if let (Some(key), Some(why)) = (aside, saver.aside.take()) {
                    self.tell(&ToPage::Notice(why.notice(key)));
                }
                Ok(saver.status())
            }
            Ok(Saved::Taken) => {
                saver.writes.set(false);
                self.tell(&ToPage::Notice(Notice::OtherTab));
                Ok(SaveStatus::MemoryOnly)
            }
            Err(error) => {
                let failures = saver.failures.get() + 1;
                saver.failures.set(failures);
                let pause = (EVERY_MS << (failures - 1).min(8)).min(AT_MOST_MS);
                saver.next_try.set(self.clock_ms() + f64::from(pause));
                // Said once, until it works again.
                if failures == 1 {
                    self.tell(&ToPage::Notice(Notice::SaveFailed { reason: error.to_string() }));
                    self.tell_difference(saver);
                }
                Err(error.to_string())
            }
        }
    }

    /// Tells how the session's history differs from the one that was saved, while that lies where it was.
    pub(super) fn tell_difference(&self, saver: &Saver) {
        if let Some(Aside::Differs(how)) = &*saver.aside.borrow() {
            self.tell(&ToPage::Notice(Notice::HistoryDiffers { key: CURRENT.into(), how: how.clone() }));
        }
    }

    /// Gives the page a save as it is stored.
    pub(super) async fn export(self: Rc<Self>, key: String) {
        let Some(saver) = self.saver.borrow().clone() else { return };
        match saver.shelf.store().get(&key).await {
            Ok(Some(bytes)) => self.tell(&ToPage::Export { key, bytes }),
            Ok(None) => self.kept(Some(GONE.into())).await,
            Err(error) => self.kept(Some(error.to_string())).await,
        }
    }
}
