//! Storage for saved sessions, either in memory or, on the page, in IndexedDB. It's asynchronous because browser
//! storage is. It's unrelated to the simulated disks, which are part of the simulation.
//!
//! A store maps keys to bytes and applies a batch of changes atomically. The worker uses one through [`SessionStore`], which
//! has the current session, the user's saves, and saves that couldn't be read. Nothing is ever removed before its
//! replacement is stored.

mod memory;
mod session_store;

pub use memory::Memory;
pub use session_store::{
    CURRENT, FOLLOWED, Mark, ORIGINAL, REPLACED, SaveOutcome, SessionStore, StoredSession, UNREADABLE, when_followed,
    when_opened, when_started,
};

use std::fmt;
use std::future::Future;

/// A key-value store.
pub trait Store {
    /// Returns the value for a key, if any.
    fn get(&self, key: &str) -> impl Future<Output = Result<Option<Vec<u8>>, StoreError>>;
    /// Returns all keys, sorted.
    fn keys(&self) -> impl Future<Output = Result<Vec<String>, StoreError>>;
    /// Applies the changes in order, atomically, and returns the keys that it generated. If the condition is false, it
    /// changes nothing and returns `None`.
    fn change(
        &self,
        condition: Option<Condition<'_>>,
        changes: Vec<Change>,
    ) -> impl Future<Output = Result<Option<Vec<String>>, StoreError>>;
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// Stores a value, replacing any existing one.
    Put(String, Vec<u8>),
    /// Stores a value under the first unused key of `stem-1`, `stem-2`, and so on.
    Add(&'static str, Vec<u8>),
    /// Moves a value, if it exists, to a key that is generated as for [`Change::Add`].
    Move(String, &'static str),
    Remove(String),
}

/// A precondition for a batch of changes.
#[derive(Clone, Copy)]
pub struct Condition<'a> {
    /// The key to check.
    pub key: &'a str,
    /// Returns `true` if the key's current value allows the changes.
    pub allows: &'a dyn Fn(Option<&[u8]>) -> bool,
}

/// Returns the first unused name of `stem-1`, `stem-2`, and so on.
pub fn free_name(stem: &str, taken: impl Fn(&str) -> bool) -> String {
    crate::text::unused_name(&format!("{stem}-"), taken)
}

/// Why a store operation failed, as a sentence fragment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoreError(pub String);

impl fmt::Display for StoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for StoreError {}
