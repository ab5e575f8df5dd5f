//! Ensures that only one tab at a time saves the session, by using a browser lock.

use gloo::timers::future::TimeoutFuture;
use js_sys::{Function, Object, Promise, Reflect};
use std::cell::Cell;
use std::rc::Rc;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

/// After a reload, the new page can start before the old one has released the lock.
const MAX_ATTEMPTS: u32 = 12;

const RETRY_DELAY_MS: u32 = 80;

/// Takes the lock for the page in `folder` and holds it for the worker's lifetime. Returns `false` if another tab has
/// it. If the browser doesn't support or allow locks, every tab gets `true`.
pub(super) async fn acquire(folder: &str) -> bool {
    let Some(locks) = lock_manager() else { return true };
    let name = format!("terrarium-session {folder}");
    for _ in 0..MAX_ATTEMPTS {
        match request(&locks, &name).await {
            Ok(false) => TimeoutFuture::new(RETRY_DELAY_MS).await,
            Ok(true) | Err(_) => return true,
        }
    }
    false
}

fn lock_manager() -> Option<JsValue> {
    let navigator = Reflect::get(&js_sys::global(), &"navigator".into()).ok()?;
    Reflect::get(&navigator, &"locks".into()).ok().filter(JsValue::is_object)
}

/// Requests the lock once. The browser holds it until the callback's promise settles, which never happens.
async fn request(locks: &JsValue, name: &str) -> Result<bool, JsValue> {
    let granted = Rc::new(Cell::new(false));
    let response = Promise::new(&mut |resolve, reject| {
        let granted = granted.clone();
        let callback = Closure::once_into_js(move |lock: JsValue| -> JsValue {
            granted.set(!lock.is_null());
            // The code that awaits the result lives as long as this callback.
            let _ = resolve.call0(&JsValue::NULL);
            if granted.get() { Promise::new(&mut |_, _| {}).into() } else { JsValue::UNDEFINED }
        });
        let options = Object::new();
        let result = Reflect::set(&options, &"ifAvailable".into(), &true.into())
            .and_then(|_| method(locks, "request"))
            .and_then(|request| request.call3(locks, &name.into(), &options, &callback))
            // A browser that denies the request rejects the promise and never calls the callback.
            .and_then(|promise| method(&promise, "catch")?.call1(&promise, &reject));
        if let Err(error) = result {
            // A promise's reject function never throws.
            let _ = reject.call1(&JsValue::NULL, &error);
        }
    });
    JsFuture::from(response).await?;
    Ok(granted.get())
}

fn method(object: &JsValue, name: &str) -> Result<Function, JsValue> {
    Reflect::get(object, &name.into()).and_then(JsCast::dyn_into)
}
