//! What the worker keeps in a store.

use super::{Change, Condition, Store, StoreError};
use serde::{Deserialize, Serialize};
use std::cell::Cell;

/// The name of the current session.
pub const CURRENT: &str = "session";

/// The name of what is known of the current session beside its bytes.
const STAMP: &str = ".stamp";

/// The name of the note that sessions of the store before this one have been taken over.
const ADOPTED: &str = ".adopted";

/// The name of the session that was replaced last when another was begun.
pub const REPLACED: &str = "replaced";

/// How the names of saves begin that somebody keeps.
const KEPT: &str = "save";

/// How the names of saves begin that could not be read.
pub const UNREADABLE: &str = "unreadable";

/// How the names of saves begin for which a later version has another history.
pub const ORIGINAL: &str = "original";

/// The name of the last link's session for which this version has another history.
pub const FOLLOWED: &str = "original-link";

/// Which session a save is of, and how much of it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// The session's own number.
    pub session: u64,
    /// The page's journal is in it up to the entry with this number.
    pub up_to: u64,
}

/// The current session as it is stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Current {
    /// The save.
    pub save: Vec<u8>,
    /// What it is of, if that was stored with it.
    pub mark: Option<Mark>,
}

/// What came of saving.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Saved {
    /// It is stored. What was put aside for it has this name now.
    Stored(Option<String>),
    /// Another tab has saved here since this one loaded: nothing was changed.
    Taken,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Stamp {
    writer: u64,
    mark: Mark,
}

/// The worker's use of a store.
#[derive(Debug)]
pub struct Shelf<S> {
    store: S,
    writer: u64,
    /// Who wrote what was loaded: that may be replaced too.
    before: Cell<Option<u64>>,
    /// What lies there as the current session is not this one's past. It is put aside when the first save replaces it, under a
    /// name that begins so.
    aside: Cell<Option<&'static str>>,
}

impl<S: Store> Shelf<S> {
    /// A shelf in a store; `writer` is a number that no other user of the store has.
    pub fn new(store: S, writer: u64) -> Self {
        Self { store, writer, before: Cell::new(None), aside: Cell::new(Some(KEPT)) }
    }

    /// The store.
    pub fn store(&self) -> &S {
        &self.store
    }

    /// The current session as it is stored, if there is one.
    ///
    /// # Errors
    /// The store's. Then the session that may lie there is kept when another is saved.
    pub async fn load(&self) -> Result<Option<Current>, StoreError> {
        let stamp = self.store.get(STAMP).await?.and_then(|bytes| stamp(&bytes));
        let save = self.store.get(CURRENT).await?;
        self.before.set(stamp.map(|stamp| stamp.writer));
        self.aside.set(None);
        Ok(save.map(|save| Current { save, mark: stamp.map(|stamp| stamp.mark) }))
    }

    /// What was loaded is put aside, under a name that begins so, when the next save takes its place.
    pub fn put_aside(&self, stem: &'static str) {
        self.aside.set(Some(stem));
    }

    /// Makes `save` the current session, and makes other changes with it: all or none.
    ///
    /// # Errors
    /// The store's; then all is as it was.
    pub async fn save(&self, save: Vec<u8>, mark: Mark, with: Vec<Change>) -> Result<Saved, StoreError> {
        let (aside, writer, before) = (self.aside.get(), self.writer, self.before.get());
        let may_be_replaced = |found: Option<&[u8]>| {
            let found = found.and_then(stamp);
            aside.is_some() || found.is_none_or(|stamp| stamp.writer == writer || Some(stamp.writer) == before)
        };
        let condition = Condition { key: STAMP, allows: &may_be_replaced };
        let stamp = postcard::to_stdvec(&Stamp { writer, mark }).expect("numbers always encode");
        let mut changes: Vec<Change> = aside.map(|stem| Change::Move(CURRENT.into(), stem)).into_iter().collect();
        changes.extend(with);
        changes.extend([Change::Put(CURRENT.into(), save), Change::Put(STAMP.into(), stamp)]);
        let Some(names) = self.store.change(Some(condition), changes).await? else { return Ok(Saved::Taken) };
        self.aside.set(None);
        Ok(Saved::Stored(names.into_iter().next().filter(|_| aside.is_some())))
    }

    /// Keeps a save beside the current session.
    ///
    /// # Errors
    /// The store's.
    pub async fn keep(&self, save: Vec<u8>) -> Result<(), StoreError> {
        self.store.change(None, vec![Change::Add(KEPT, save)]).await.map(drop)
    }

    /// Puts another save in the place of one that is kept.
    ///
    /// # Errors
    /// The store's; then the old one is still there.
    pub async fn replace(&self, key: String, save: Vec<u8>) -> Result<(), StoreError> {
        self.store.change(None, vec![Change::Put(key, save)]).await.map(drop)
    }

    /// Removes a save.
    ///
    /// # Errors
    /// The store's; then it is still there.
    pub async fn remove(&self, key: String) -> Result<(), StoreError> {
        self.store.change(None, vec![Change::Remove(key)]).await.map(drop)
    }

    /// All that is kept beside the current session: name and bytes.
    ///
    /// # Errors
    /// The store's.
    pub async fn kept(&self) -> Result<Vec<(String, Vec<u8>)>, StoreError> {
        let mut out = Vec::new();
        for key in self.store.keys().await? {
            if key != CURRENT
                && !key.starts_with('.')
                && let Some(bytes) = self.store.get(&key).await?
            {
                out.push((key, bytes));
            }
        }
        Ok(out)
    }

    /// Whether the sessions of the store before this one are still to be taken over.
    ///
    /// # Errors
    /// The store's.
    pub async fn may_adopt(&self) -> Result<bool, StoreError> {
        Ok(self.store.get(ADOPTED).await?.is_none())
    }

    /// Takes over the sessions of the store before this one: all or none, and once.
    ///
    /// # Errors
    /// The store's; then they may be taken over another time.
    pub async fn adopt(&self, old: Vec<(String, Vec<u8>)>) -> Result<(), StoreError> {
        let taken = self.store.keys().await?;
        let here = |(key, bytes): (String, Vec<u8>)| match taken.contains(&key) {
            false => Change::Put(key, bytes),
            true => Change::Add(KEPT, bytes),
        };
        let note = Change::Put(ADOPTED.into(), Vec::new());
        self.store.change(None, old.into_iter().map(here).chain([note]).collect()).await.map(drop)
    }
}

/// What else is changed when a save that was kept becomes the current session: the one that was current is kept, and the save
/// is not there twice. `differs`: its history is another one now, and so its own bytes stay as well.
pub fn when_opened(key: String, current: Vec<u8>, differs: bool) -> Vec<Change> {
    let opened = (!differs).then_some(Change::Remove(key));
    [Change::Add(KEPT, current)].into_iter().chain(opened).collect()
}

/// What else is changed when the session of a link becomes the current one: the one that was current is kept, if anybody would
/// miss it, and so are the link's own bytes when its history is another one now.
pub fn when_followed(current: Option<Vec<u8>>, original: Option<Vec<u8>>) -> Vec<Change> {
    let original = original.map(|save| Change::Put(FOLLOWED.into(), save));
    current.map(|save| Change::Add(KEPT, save)).into_iter().chain(original).collect()
}

/// What else is changed when a new session takes the place of one that somebody worked on: one such is kept, the last.
pub fn when_begun(replaced: Vec<u8>) -> Vec<Change> {
    vec![Change::Put(REPLACED.into(), replaced)]
}

fn stamp(bytes: &[u8]) -> Option<Stamp> {
    postcard::from_bytes(bytes).ok()
}

#[cfg(test)]
mod tests {
    use super::super::memory::Memory;
    use super::*;
    use std::future::Future;
    use std::pin::pin;
    use std::task::{Context, Poll, Waker};

    /// A store that refuses every change while it is full.
    #[derive(Default)]
    struct Disk {
        memory: Memory,
        full: Cell<bool>,
    }

    impl Store for Disk {
        async fn get(&self, key: &str) -> Result<Option<Vec<u8>>, StoreError> {
            self.memory.get(key).await
        }

        async fn keys(&self) -> Result<Vec<String>, StoreError> {
            self.memory.keys().await
        }

        async fn change(
            &self,
            condition: Option<Condition<'_>>,
            changes: Vec<Change>,
        ) -> Result<Option<Vec<String>>, StoreError> {
            match self.full.get() {
                true => Err(StoreError("full".into())),
                false => self.memory.change(condition, changes).await,
            }
        }
    }

    /// A store in memory never waits.
    fn now<T>(future: impl Future<Output = T>) -> T {
        match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(value) => value,
            Poll::Pending => panic!("a store in memory waits"),
        }
    }

    fn shelf() -> Shelf<Disk> {
        let shelf = Shelf::new(Disk::default(), 1);
        assert_eq!(now(shelf.load()), Ok(None));
        shelf
    }

    fn save(shelf: &Shelf<impl Store>, bytes: &[u8], with: Vec<Change>) -> Result<Saved, StoreError> {
        now(shelf.save(bytes.to_vec(), Mark { session: 7, up_to: bytes.len() as u64 }, with))
    }

    fn current(shelf: &Shelf<impl Store>) -> Option<Vec<u8>> {
        now(shelf.load()).expect("memory is read").map(|current| current.save)
    }

    fn kept(shelf: &Shelf<impl Store>) -> Vec<(String, Vec<u8>)> {
        now(shelf.kept()).expect("memory is read")
    }

    fn entry(name: &str, bytes: &[u8]) -> (String, Vec<u8>) {
        (name.to_owned(), bytes.to_vec())
    }

    #[test]
    fn what_is_saved_is_loaded() {
        let shelf = shelf();
        assert_eq!(save(&shelf, b"one", vec![]), Ok(Saved::Stored(None)));
        assert_eq!(save(&shelf, b"three", vec![]), Ok(Saved::Stored(None)));
        let mark = Some(Mark { session: 7, up_to: 5 });
        assert_eq!(now(shelf.load()), Ok(Some(Current { save: b"three".to_vec(), mark })));
        assert_eq!(kept(&shelf), [], "nothing else is there for anybody to see");
    }

    #[test]
    fn opening_another_session_keeps_the_one_that_was_open_or_changes_nothing() {
        let shelf = shelf();
        save(&shelf, b"one", vec![]).expect("there is room");
        now(shelf.keep(b"two".to_vec())).expect("there is room");
        shelf.store.full.set(true);
        assert!(save(&shelf, b"two", when_opened("save-1".into(), b"one".to_vec(), false)).is_err());
        assert_eq!((current(&shelf), kept(&shelf)), (Some(b"one".to_vec()), vec![entry("save-1", b"two")]));
        shelf.store.full.set(false);
        save(&shelf, b"two", when_opened("save-1".into(), b"one".to_vec(), false)).expect("there is room");
        assert_eq!((current(&shelf), kept(&shelf)), (Some(b"two".to_vec()), vec![entry("save-2", b"one")]));
    }

    #[test]
    fn a_save_with_another_history_now_stays_as_it_was() {
        let shelf = shelf();
        now(shelf.keep(b"old".to_vec())).expect("there is room");
        save(&shelf, b"old", when_opened("save-1".into(), b"one".to_vec(), true)).expect("there is room");
        assert_eq!(kept(&shelf), [entry("save-1", b"old"), entry("save-2", b"one")]);
        now(shelf.load()).expect("memory is read");
        shelf.put_aside(ORIGINAL);
        assert_eq!(save(&shelf, b"new", vec![]), Ok(Saved::Stored(Some("original-1".into()))));
        assert_eq!(kept(&shelf).first(), Some(&entry("original-1", b"old")));
    }

    #[test]
    fn a_session_that_is_replaced_by_a_new_one_is_kept_until_the_next_is() {
        let shelf = shelf();
        save(&shelf, b"new", when_begun(b"one".to_vec())).expect("there is room");
        save(&shelf, b"newer", when_begun(b"two".to_vec())).expect("there is room");
        assert_eq!(kept(&shelf), [entry("replaced", b"two")]);
    }

    #[test]
    fn what_cannot_be_read_is_put_aside_with_the_first_save_and_never_overwritten() {
        let mut store = Disk::default();
        for (bytes, name) in [(b"x", "unreadable-1"), (b"y", "unreadable-2")] {
            now(store.change(None, vec![Change::Put(CURRENT.into(), bytes.to_vec())])).expect("there is room");
            let shelf = Shelf::new(store, 1);
            assert_eq!(current(&shelf), Some(bytes.to_vec()));
            shelf.put_aside(UNREADABLE);
            shelf.store.full.set(true);
            assert!(save(&shelf, b"new", vec![]).is_err());
            shelf.store.full.set(false);
            assert_eq!(save(&shelf, b"new", vec![]), Ok(Saved::Stored(Some(name.into()))));
            assert_eq!(save(&shelf, b"newer", vec![]), Ok(Saved::Stored(None)));
            store = shelf.store;
        }
        let shelf = Shelf::new(store, 1);
        assert_eq!(kept(&shelf), [entry("unreadable-1", b"x"), entry("unreadable-2", b"y")]);
    }

    #[test]
    fn a_session_that_could_not_be_looked_at_is_not_overwritten() {
        let shelf = Shelf::new(Disk::default(), 1);
        now(shelf.store.change(None, vec![Change::Put(CURRENT.into(), b"old".to_vec())])).expect("there is room");
        assert_eq!(save(&shelf, b"new", vec![]), Ok(Saved::Stored(Some("save-1".into()))));
        assert_eq!(kept(&shelf), [entry("save-1", b"old")]);
    }

    #[test]
    fn the_session_of_another_tab_is_not_overwritten() {
        let first = shelf();
        save(&first, b"one", vec![]).expect("there is room");
        let second = Shelf::new(first.store, 2);
        now(second.load()).expect("memory is read");
        save(&second, b"two", vec![]).expect("it goes on from the first");
        let first = Shelf { store: second.store, writer: 1, before: Cell::new(None), aside: Cell::new(None) };
        assert_eq!(save(&first, b"three", vec![]), Ok(Saved::Taken));
        assert_eq!(current(&first), Some(b"two".to_vec()));
    }

    #[test]
    fn the_sessions_of_the_store_before_are_taken_over_once_and_replace_nothing() {
        let shelf = shelf();
        save(&shelf, b"mine", vec![]).expect("there is room");
        let old = || vec![entry("save-2", b"kept"), entry(CURRENT, b"old")];
        shelf.store.full.set(true);
        assert!(now(shelf.adopt(old())).is_err());
        assert_eq!(now(shelf.may_adopt()), Ok(true));
        shelf.store.full.set(false);
        now(shelf.adopt(old())).expect("there is room");
        assert_eq!(now(shelf.may_adopt()), Ok(false));
        assert_eq!(current(&shelf), Some(b"mine".to_vec()));
        assert_eq!(kept(&shelf), [entry("save-1", b"old"), entry("save-2", b"kept")]);
    }
}
