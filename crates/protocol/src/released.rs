//! Keeps released methods working under their old names. Live code doesn't call them.
//!
//! An inherent method must be in the crate that defines its type, so these can't move to the root package.
//! "The API boundary" in docs/internals/extending.md has the rules for released code.

use crate::machine::Ctx;
use crate::network::{FetchSession, NextFetch};
use crate::wire::{ErrorCode, Message};
use terrarium_base::OrdMap;

impl<'a> Ctx<'a> {
    #[deprecated(note = "renamed to `cancel_exit`")]
    pub fn stay(&mut self) {
        self.cancel_exit()
    }
}

impl<K: Ord + Clone, F: PartialEq + Clone> FetchSession<K, F> {
    #[deprecated(note = "renamed to `is_established`")]
    pub fn stands(&self) -> bool {
        self.is_established()
    }

    #[deprecated(note = "renamed to `has_partitions`")]
    pub fn names_any(&self) -> bool {
        self.has_partitions()
    }

    #[deprecated(note = "renamed to `partitions`")]
    pub fn named(&self) -> &OrdMap<K, F> {
        self.partitions()
    }

    #[deprecated(note = "renamed to `next_with_changes`")]
    pub fn again(&mut self, changed: Vec<(K, F)>) -> NextFetch<K, F> {
        self.next_with_changes(changed)
    }

    #[deprecated(note = "renamed to `handle_response`")]
    pub fn answered(&mut self, session_id: i32, error: ErrorCode) {
        self.handle_response(session_id, error)
    }

    #[deprecated(note = "renamed to `handle_error`")]
    pub fn failed(&mut self) {
        self.handle_error()
    }
}

impl Message {
    #[deprecated(note = "renamed to `size`")]
    pub fn timed_size(&self) -> usize {
        self.size()
    }
}
