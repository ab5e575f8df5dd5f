//! Values that survive a reload, and end with the browser tab.

use super::local_storage;
use gloo::storage::{SessionStorage, Storage};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Returns whether storage is available. Using it while it's blocked is an error.
fn is_allowed() -> bool {
    matches!(gloo::utils::window().session_storage(), Ok(Some(_)))
}

pub(crate) fn get<T: DeserializeOwned>(name: &str) -> Option<T> {
    is_allowed().then(|| SessionStorage::get(local_storage::scoped_key(name)).ok()).flatten()
}

/// Stores a value, and returns whether that worked.
pub(crate) fn set(name: &str, value: impl Serialize) -> bool {
    is_allowed() && SessionStorage::set(local_storage::scoped_key(name), value).is_ok()
}

/// Stores a value. If it doesn't fit, this removes the old one, so that a reload can't bring that back.
pub(crate) fn replace(name: &str, value: impl Serialize) {
    if !set(name, value) {
        remove(name);
    }
}

pub(crate) fn remove(name: &str) {
    if is_allowed() {
        SessionStorage::delete(local_storage::scoped_key(name));
    }
}
