//! Small things that outlive the page: speed, theme, whether it plays. Where the browser refuses storage they live as long
//! as the page. Pages in other folders of the same host have their own.

use gloo::storage::LocalStorage;
use gloo::storage::Storage;
use gloo::utils::window;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Whether there is storage at all; asking for it where it is refused would be an error.
fn allowed() -> bool {
    matches!(window().local_storage(), Ok(Some(_)))
}

/// The folder of its host in which the page lies, as a path.
pub(crate) fn folder() -> String {
    let path = window().location().pathname().unwrap_or_default();
    path.rfind('/').map_or("", |end| &path[..=end]).to_owned()
}

/// This page's own name for something: `www/theme.js` makes the same one.
pub(crate) fn own(name: &str) -> String {
    format!("{name} {}", folder())
}

/// What was kept under a name. What all pages of the host shared in earlier versions is taken over once.
pub(crate) fn get<T: DeserializeOwned>(name: &str) -> Option<T> {
    if !allowed() {
        return None;
    }
    let own = own(name);
    if LocalStorage::raw().get_item(&own).ok()?.is_none() {
        let shared = LocalStorage::raw().get_item(name).ok()??;
        // Full, perhaps: then it is read from there the next time.
        let _ = LocalStorage::raw().set_item(&own, &shared);
        return LocalStorage::get(name).ok();
    }
    LocalStorage::get(&own).ok()
}

/// Keeps a value under a name, if that is possible; whether it was. A choice is not worth a complaint.
pub(crate) fn set(name: &str, value: impl Serialize) -> bool {
    allowed() && LocalStorage::set(own(name), value).is_ok()
}
