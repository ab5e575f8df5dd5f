//! Browsers may clear a page's storage when the disk fills up, unless the page has asked them not to. It asks once, when
//! there is something worth keeping.

use crate::browser::keep;
use js_sys::{Function, Promise, Reflect};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};

const KEY: &str = "terrarium-durable";

/// What the browser answered, if it was asked: whether it keeps the sessions until somebody removes them.
pub(crate) fn answer() -> Option<bool> {
    keep::get(KEY)
}

/// Asks, if nobody has yet.
pub(super) fn ask_once() {
    if answer().is_some() {
        return;
    }
    // What is asked now is not asked again, also when the person leaves the question open.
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
