//! Small settings in `localStorage`, such as the speed, the theme, and whether playback is running.
//!
//! If the browser blocks storage, they last only until the page closes. Pages in different folders of one host have
//! separate settings.

use gloo::storage::LocalStorage;
use gloo::storage::Storage;
use gloo::utils::window;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Returns whether storage is available. Using it while it's blocked is an error.
fn is_allowed() -> bool {
    matches!(window().local_storage(), Ok(Some(_)))
}

/// Returns the path of the folder that the page is served from.
pub(crate) fn folder() -> String {
    let path = window().location().pathname().unwrap_or_default();
    path.rfind('/').map_or("", |end| &path[..=end]).to_owned()
}

/// Returns the key for `name`, scoped to this page's folder. `www/theme.js` must build the same key.
pub(crate) fn scoped_key(name: &str) -> String {
    format!("{name} {}", folder())
}

/// Reads a stored value. If there's only an unscoped key from an earlier version, its value is migrated.
pub(crate) fn get<T: DeserializeOwned>(name: &str) -> Option<T> {
    if !is_allowed() {
        return None;
    }
    let key = scoped_key(name);
    if LocalStorage::raw().get_item(&key).ok()?.is_none() {
        let unscoped = LocalStorage::raw().get_item(name).ok()??;
        // If storage is full, the unscoped key is simply read again next time.
        let _ = LocalStorage::raw().set_item(&key, &unscoped);
        return LocalStorage::get(name).ok();
    }
    LocalStorage::get(&key).ok()
}

/// Stores a value, and returns whether that worked. Losing a setting isn't worth an error message.
pub(crate) fn set(name: &str, value: impl Serialize) -> bool {
    is_allowed() && LocalStorage::set(scoped_key(name), value).is_ok()
}
