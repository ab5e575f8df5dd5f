//! Requests persistent storage.
//!
//! Without it, a browser may clear the page's storage when the disk fills up. The page asks only once, when there's
//! something worth keeping.

use crate::browser::keep;
use js_sys::{Function, Promise, Reflect};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};

const KEY: &str = "terrarium-durable";

/// Returns whether the browser granted persistent storage, or `None` if it hasn't been asked.
pub(crate) fn answer() -> Option<bool> {
    keep::get(KEY)
}

pub(super) fn ask_once() {
    if answer().is_some() {
        return;
    }
    // Record the request first, so that it isn't repeated if the user ignores the prompt.
    keep::set(KEY, false);
    if let Ok(asked) = ask() {
        spawn_local(async move {
            if let Ok(granted) = JsFuture::from(asked).await {
                keep::set(KEY, granted.is_truthy());
            }
        });
    }
}

fn ask() -> Result<Promise, JsValue> {
    let navigator = Reflect::get(&gloo::utils::window(), &"navigator".into())?;
    let storage = Reflect::get(&navigator, &"storage".into())?;
    let persist: Function = Reflect::get(&storage, &"persist".into())?.dyn_into()?;
    persist.call0(&storage)?.dyn_into()
}
