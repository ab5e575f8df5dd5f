//! The save store: where sessions are kept. Asynchronous, because browsers' storage is; in memory or, in the page,
//! IndexedDB. It has nothing to do with the simulated disks of a world, which are part of the world.
//!
//! A store maps names to bytes and makes several changes at once or none of them. [`Shelf`] is what the worker does with
//! one: one current session, saves that somebody keeps, and saves that could not be read. Nothing on it is ever replaced
//! before what follows it is stored.

mod memory;
mod shelf;

pub use memory::Memory;
pub use shelf::{
    CURRENT, Current, FOLLOWED, Mark, ORIGINAL, REPLACED, Saved, Shelf, UNREADABLE, when_begun, when_followed,
    when_opened,
};

use std::fmt;
use std::future::Future;

/// Where bytes are kept by name.
pub trait Store {
    /// The bytes under a name, if there are any.
    fn get(&self, key: &str) -> impl Future<Output = Result<Option<Vec<u8>>, StoreError>>;
    /// All names, sorted.
    fn keys(&self) -> impl Future<Output = Result<Vec<String>, StoreError>>;
    /// Makes all of these changes, one after the other, or none. Gives the names that were chosen on the way; nothing when
    /// the condition does not hold, and then nothing is changed.
    fn change(
        &self,
        condition: Option<Condition<'_>>,
        changes: Vec<Change>,
    ) -> impl Future<Output = Result<Option<Vec<String>>, StoreError>>;
}

/// A change of a store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// Puts bytes under a name, in place of what is there.
    Put(String, Vec<u8>),
    /// Puts bytes under the first of the names `stem-1`, `stem-2` … that nothing has.
    Add(&'static str, Vec<u8>),
    /// Moves what is under a name, if anything is, to a name that is chosen as for [`Change::Add`].
    Move(String, &'static str),
    /// Removes what is under a name.
    Remove(String),
}

/// What must hold for a change to be made.
#[derive(Clone, Copy)]
pub struct Condition<'a> {
    /// The name to look at.
    pub key: &'a str,
    /// Whether the change may be made when this lies there.
    pub allows: &'a dyn Fn(Option<&[u8]>) -> bool,
}

/// The first of the names `stem-1`, `stem-2` … that is not taken.
pub fn free_name(stem: &str, taken: impl Fn(&str) -> bool) -> String {
    let free = (1..).map(|n| format!("{stem}-{n}")).find(|name| !taken(name));
    free.expect("numbers do not end")
}

/// Why a store did not do what it was asked: a part of a sentence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoreError(pub String);

impl fmt::Display for StoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for StoreError {}
