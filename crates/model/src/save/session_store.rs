//! The keys that the worker uses in a store, and the operations on them.

use super::{Change, Condition, Store, StoreError};
use serde::{Deserialize, Serialize};
use std::cell::Cell;

/// The key of the current session.
pub const CURRENT: &str = "session";

/// The key of the current session's metadata.
const STAMP_KEY: &str = ".stamp";

/// The key that records that sessions were migrated from the previous store.
const MIGRATED_KEY: &str = ".adopted";

/// The key of the session that was most recently replaced by a new one.
pub const REPLACED: &str = "replaced";

/// The key prefix of the user's saves.
const SAVE_PREFIX: &str = "save";

/// The key prefix of saves that couldn't be read.
pub const UNREADABLE: &str = "unreadable";

/// The key prefix of saves that a later version replays differently.
pub const ORIGINAL: &str = "original";

/// The key of the last linked session that this version replays differently.
pub const FOLLOWED: &str = "original-link";

/// Identifies the session that a save belongs to, and how much of it the save covers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// The session's ID.
    pub session: u64,
    /// The number of the last entry of the page's journal that the save includes.
    pub up_to: u64,
}

/// The stored current session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredSession {
    pub save: Vec<u8>,
    /// The save's mark, if one was stored with it.
    pub mark: Option<Mark>,
}

/// The result of saving.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SaveOutcome {
    /// It was stored. If the previous session was set aside, this is its new key.
    Stored(Option<String>),
    /// Another tab has saved since this one loaded, so nothing was changed.
    Taken,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Stamp {
    writer: u64,
    mark: Mark,
}

/// Manages the worker's sessions in a store.
#[derive(Debug)]
pub struct SessionStore<S> {
    store: S,
    writer: u64,
    /// The writer of the session that was loaded. That writer's saves can also be overwritten.
    loaded_writer: Cell<Option<u64>>,
    /// Set if the stored current session isn't an earlier state of this one. The first save moves it to a key with this
    /// prefix.
    set_aside_prefix: Cell<Option<&'static str>>,
}

impl<S: Store> SessionStore<S> {
    /// Creates a session store. `writer` must be unique among the store's users.
    pub fn new(store: S, writer: u64) -> Self {
        Self { store, writer, loaded_writer: Cell::new(None), set_aside_prefix: Cell::new(Some(SAVE_PREFIX)) }
    }

    pub fn store(&self) -> &S {
        &self.store
    }

    /// Loads the current session, if there is one.
    ///
    /// # Errors
    /// Fails if the store does. Any stored session is then set aside by the next save instead of being overwritten.
    pub async fn load(&self) -> Result<Option<StoredSession>, StoreError> {
        let stamp = self.store.get(STAMP_KEY).await?.and_then(|bytes| decode_stamp(&bytes));
        let save = self.store.get(CURRENT).await?;
        self.loaded_writer.set(stamp.map(|stamp| stamp.writer));
        self.set_aside_prefix.set(None);
        Ok(save.map(|save| StoredSession { save, mark: stamp.map(|stamp| stamp.mark) }))
    }

    /// Makes the next save move the loaded session to a key with this prefix instead of overwriting it.
    pub fn put_aside(&self, stem: &'static str) {
        self.set_aside_prefix.set(Some(stem));
    }

    /// Stores `save` as the current session, and applies the changes in `extra_changes` in the same transaction.
    ///
    /// # Errors
    /// Fails if the store does, and then nothing is changed.
    pub async fn save(&self, save: Vec<u8>, mark: Mark, extra_changes: Vec<Change>) -> Result<SaveOutcome, StoreError> {
        let (aside, writer, loaded_writer) = (self.set_aside_prefix.get(), self.writer, self.loaded_writer.get());
        let may_be_replaced = |found: Option<&[u8]>| {
            let found = found.and_then(decode_stamp);
            aside.is_some() || found.is_none_or(|stamp| stamp.writer == writer || Some(stamp.writer) == loaded_writer)
        };
        let condition = Condition { key: STAMP_KEY, allows: &may_be_replaced };
        let stamp = postcard::to_vec(&Stamp { writer, mark }).expect("numbers always encode");
        let mut changes: Vec<Change> = aside.map(|stem| Change::Move(CURRENT.into(), stem)).into_iter().collect();
        changes.extend(extra_changes);
        changes.extend([Change::Put(CURRENT.into(), save), Change::Put(STAMP_KEY.into(), stamp)]);
        let Some(names) = self.store.change(Some(condition), changes).await? else { return Ok(SaveOutcome::Taken) };
        self.set_aside_prefix.set(None);
        Ok(SaveOutcome::Stored(names.into_iter().next().filter(|_| aside.is_some())))
    }

    /// Stores a save alongside the current session.
    ///
    /// # Errors
    /// Fails if the store does.
    pub async fn keep(&self, save: Vec<u8>) -> Result<(), StoreError> {
        self.store.change(None, vec![Change::Add(SAVE_PREFIX, save)]).await.map(drop)
    }

    /// Replaces a stored save.
    ///
    /// # Errors
    /// Fails if the store does, and then the old save remains.
    pub async fn replace(&self, key: String, save: Vec<u8>) -> Result<(), StoreError> {
        self.store.change(None, vec![Change::Put(key, save)]).await.map(drop)
    }

    /// Removes a save.
    ///
    /// # Errors
    /// Fails if the store does, and then the save remains.
    pub async fn remove(&self, key: String) -> Result<(), StoreError> {
        self.store.change(None, vec![Change::Remove(key)]).await.map(drop)
    }

    /// Returns the key and bytes of every save except the current session.
    ///
    /// # Errors
    /// Fails if the store does.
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

    /// Returns `true` if the previous store's sessions haven't been migrated yet.
    ///
    /// # Errors
    /// Fails if the store does.
    pub async fn may_adopt(&self) -> Result<bool, StoreError> {
        Ok(self.store.get(MIGRATED_KEY).await?.is_none())
    }

    /// Migrates the previous store's sessions atomically, and records that this was done.
    ///
    /// # Errors
    /// Fails if the store does, and then the migration can be retried.
    pub async fn adopt(&self, old: Vec<(String, Vec<u8>)>) -> Result<(), StoreError> {
        let taken = self.store.keys().await?;
        let to_change = |(key, bytes): (String, Vec<u8>)| match taken.contains(&key) {
            false => Change::Put(key, bytes),
            true => Change::Add(SAVE_PREFIX, bytes),
        };
        let marker = Change::Put(MIGRATED_KEY.into(), Vec::new());
        self.store.change(None, old.into_iter().map(to_change).chain([marker]).collect()).await.map(drop)
    }
}

/// Returns the extra changes for opening a stored save: the current session is kept as a save, and the opened save is
/// removed so that it isn't listed twice. If it now replays differently (`differs`), its original bytes stay.
pub fn when_opened(key: String, current: Vec<u8>, differs: bool) -> Vec<Change> {
    let opened = (!differs).then_some(Change::Remove(key));
    [Change::Add(SAVE_PREFIX, current)].into_iter().chain(opened).collect()
}

/// Returns the extra changes for opening a link. The current session is kept if it's worth keeping, and the link's
/// original bytes are kept if it now replays differently.
pub fn when_followed(current: Option<Vec<u8>>, original: Option<Vec<u8>>) -> Vec<Change> {
    let original = original.map(|save| Change::Put(FOLLOWED.into(), save));
    current.map(|save| Change::Add(SAVE_PREFIX, save)).into_iter().chain(original).collect()
}

/// Returns the extra changes for replacing a modified session with a new one. The session that was replaced before it
/// becomes an ordinary save.
pub fn when_started(replaced: Vec<u8>) -> Vec<Change> {
    vec![Change::Move(REPLACED.into(), SAVE_PREFIX), Change::Put(REPLACED.into(), replaced)]
}

fn decode_stamp(bytes: &[u8]) -> Option<Stamp> {
    postcard::from_bytes(bytes).ok()
}

#[cfg(test)]
mod tests {
    use super::super::memory::Memory;
    use super::*;
    use std::future::Future;
    use std::pin::pin;
    use std::task::{Context, Poll, Waker};

    /// A store that rejects every change while it's full.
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

    /// Polls a future once, which is enough because the in-memory store never waits.
    fn poll_once<T>(future: impl Future<Output = T>) -> T {
        match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(value) => value,
            Poll::Pending => panic!("a store in memory waits"),
        }
    }

    fn empty_store() -> SessionStore<Disk> {
        let sessions = SessionStore::new(Disk::default(), 1);
        assert_eq!(poll_once(sessions.load()), Ok(None));
        sessions
    }

    fn save(
        sessions: &SessionStore<impl Store>,
        bytes: &[u8],
        extra_changes: Vec<Change>,
    ) -> Result<SaveOutcome, StoreError> {
        poll_once(sessions.save(bytes.to_vec(), Mark { session: 7, up_to: bytes.len() as u64 }, extra_changes))
    }

    fn current(sessions: &SessionStore<impl Store>) -> Option<Vec<u8>> {
        poll_once(sessions.load()).expect("memory is read").map(|current| current.save)
    }

    fn kept(sessions: &SessionStore<impl Store>) -> Vec<(String, Vec<u8>)> {
        poll_once(sessions.kept()).expect("memory is read")
    }

    fn entry(name: &str, bytes: &[u8]) -> (String, Vec<u8>) {
        (name.to_owned(), bytes.to_vec())
    }

    #[test]
    fn loads_what_was_saved() {
        let sessions = empty_store();
        assert_eq!(save(&sessions, b"one", vec![]), Ok(SaveOutcome::Stored(None)));
        assert_eq!(save(&sessions, b"three", vec![]), Ok(SaveOutcome::Stored(None)));
        let mark = Some(Mark { session: 7, up_to: 5 });
        assert_eq!(poll_once(sessions.load()), Ok(Some(StoredSession { save: b"three".to_vec(), mark })));
        assert_eq!(kept(&sessions), [], "no other save is listed");
    }

    #[test]
    fn opening_a_save_keeps_the_current_session_or_changes_nothing() {
        let sessions = empty_store();
        save(&sessions, b"one", vec![]).expect("there is room");
        poll_once(sessions.keep(b"two".to_vec())).expect("there is room");
        sessions.store.full.set(true);
        assert!(save(&sessions, b"two", when_opened("save-1".into(), b"one".to_vec(), false)).is_err());
        assert_eq!((current(&sessions), kept(&sessions)), (Some(b"one".to_vec()), vec![entry("save-1", b"two")]));
        sessions.store.full.set(false);
        save(&sessions, b"two", when_opened("save-1".into(), b"one".to_vec(), false)).expect("there is room");
        assert_eq!((current(&sessions), kept(&sessions)), (Some(b"two".to_vec()), vec![entry("save-2", b"one")]));
    }

    #[test]
    fn preserves_a_save_that_now_replays_differently() {
        let sessions = empty_store();
        poll_once(sessions.keep(b"old".to_vec())).expect("there is room");
        save(&sessions, b"old", when_opened("save-1".into(), b"one".to_vec(), true)).expect("there is room");
        assert_eq!(kept(&sessions), [entry("save-1", b"old"), entry("save-2", b"one")]);
        poll_once(sessions.load()).expect("memory is read");
        sessions.put_aside(ORIGINAL);
        assert_eq!(save(&sessions, b"new", vec![]), Ok(SaveOutcome::Stored(Some("original-1".into()))));
        assert_eq!(kept(&sessions).first(), Some(&entry("original-1", b"old")));
    }

    #[test]
    fn keeps_every_replaced_session() {
        let sessions = empty_store();
        save(&sessions, b"new", when_started(b"one".to_vec())).expect("there is room");
        save(&sessions, b"newer", when_started(b"two".to_vec())).expect("there is room");
        assert_eq!(kept(&sessions), [entry("replaced", b"two"), entry("save-1", b"one")]);
    }

    #[test]
    fn sets_aside_an_unreadable_session_and_never_overwrites_it() {
        let mut store = Disk::default();
        for (bytes, name) in [(b"x", "unreadable-1"), (b"y", "unreadable-2")] {
            poll_once(store.change(None, vec![Change::Put(CURRENT.into(), bytes.to_vec())])).expect("there is room");
            let sessions = SessionStore::new(store, 1);
            assert_eq!(current(&sessions), Some(bytes.to_vec()));
            sessions.put_aside(UNREADABLE);
            sessions.store.full.set(true);
            assert!(save(&sessions, b"new", vec![]).is_err());
            sessions.store.full.set(false);
            assert_eq!(save(&sessions, b"new", vec![]), Ok(SaveOutcome::Stored(Some(name.into()))));
            assert_eq!(save(&sessions, b"newer", vec![]), Ok(SaveOutcome::Stored(None)));
            store = sessions.store;
        }
        let sessions = SessionStore::new(store, 1);
        assert_eq!(kept(&sessions), [entry("unreadable-1", b"x"), entry("unreadable-2", b"y")]);
    }

    #[test]
    fn does_not_overwrite_a_session_that_was_never_loaded() {
        let sessions = SessionStore::new(Disk::default(), 1);
        poll_once(sessions.store.change(None, vec![Change::Put(CURRENT.into(), b"old".to_vec())]))
            .expect("there is room");
        assert_eq!(save(&sessions, b"new", vec![]), Ok(SaveOutcome::Stored(Some("save-1".into()))));
        assert_eq!(kept(&sessions), [entry("save-1", b"old")]);
    }

    #[test]
    fn does_not_overwrite_a_session_from_another_tab() {
        let first = empty_store();
        save(&first, b"one", vec![]).expect("there is room");
        let second = SessionStore::new(first.store, 2);
        poll_once(second.load()).expect("memory is read");
        save(&second, b"two", vec![]).expect("it loaded the first tab's session");
        let first = SessionStore {
            store: second.store,
            writer: 1,
            loaded_writer: Cell::new(None),
            set_aside_prefix: Cell::new(None),
        };
        assert_eq!(save(&first, b"three", vec![]), Ok(SaveOutcome::Taken));
        assert_eq!(current(&first), Some(b"two".to_vec()));
    }

    #[test]
    fn migrates_old_sessions_once_without_overwriting_any() {
        let sessions = empty_store();
        save(&sessions, b"mine", vec![]).expect("there is room");
        let old = || vec![entry("save-2", b"kept"), entry(CURRENT, b"old")];
        sessions.store.full.set(true);
        assert!(poll_once(sessions.adopt(old())).is_err());
        assert_eq!(poll_once(sessions.may_adopt()), Ok(true));
        sessions.store.full.set(false);
        poll_once(sessions.adopt(old())).expect("there is room");
        assert_eq!(poll_once(sessions.may_adopt()), Ok(false));
        assert_eq!(current(&sessions), Some(b"mine".to_vec()));
        assert_eq!(kept(&sessions), [entry("save-1", b"old"), entry("save-2", b"kept")]);
    }
}
