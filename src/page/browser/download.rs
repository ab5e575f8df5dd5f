//! Offers data to the user as a file download.

use gloo::file::{Blob, ObjectUrl};
use gloo::utils::document;
use wasm_bindgen::JsCast;
use web_sys::HtmlAnchorElement;

/// Downloads bytes as a file called `name`.
pub(crate) fn save_bytes(name: &str, bytes: &[u8]) {
    save_url(name, ObjectUrl::from(Blob::new_with_options(bytes, Some("application/octet-stream"))));
}

/// Downloads a blob as a file called `name`.
pub(crate) fn save_blob(name: &str, blob: web_sys::Blob) {
    save_url(name, ObjectUrl::from(blob));
}

fn save_url(name: &str, url: ObjectUrl) {
    let anchor = document().create_element("a").ok().and_then(|a| a.dyn_into::<HtmlAnchorElement>().ok());
    if let Some(anchor) = anchor {
        anchor.set_href(&url);
        anchor.set_download(name);
        anchor.click();
    }
    // The browser still needs the URL for a while after this function returns.
    gloo::timers::callback::Timeout::new(60_000, move || drop(url)).forget();
}
