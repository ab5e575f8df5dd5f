//! Requests persistent storage.
//!
//! Without it, a browser may clear the page's storage when the disk fills up. The page asks only once, when there's
//! something worth keeping.

use super::local_storage;
use js_sys::{Function, Promise, Reflect};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};

const KEY: &str = "terrarium-durable";

/// Returns whether the browser granted persistent storage, or `None` if it hasn't been asked.
pub(crate) fn is_granted() -> Option<bool> {
    local_storage::get(KEY)
}

pub(crate) fn request_once() {
    if is_granted().is_some() {
        return;
    }
    // Record the request first, so that it isn't repeated if the user ignores the prompt.
    local_storage::set(KEY, false);
    if let Ok(promise) = request() {
        spawn_local(async move {
            if let Ok(granted) = JsFuture::from(promise).await {
                local_storage::set(KEY, granted.is_truthy());

                // The browser only tells the other tabs about a change to the storage.
                let _ = web_sys::Event::new("storage").map(|event| gloo::utils::window().dispatch_event(&event));
            }
        });
    }
}

fn request() -> Result<Promise, JsValue> {
    let navigator = Reflect::get(&gloo::utils::window(), &"navigator".into())?;
    let storage = Reflect::get(&navigator, &"storage".into())?;
    let persist: Function = Reflect::get(&storage, &"persist".into())?.dyn_into()?;
    persist.call0(&storage)?.dyn_into()
}
