//! One tab at a time saves a session: the tab that holds the browser's lock of that name.

use gloo::timers::future::TimeoutFuture;
use js_sys::{Function, Object, Promise, Reflect};
use std::cell::Cell;
use std::rc::Rc;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

/// A page that is loaded again may begin before its former self has let go.
const TRIES: u32 = 12;

const PAUSE_MS: u32 = 80;

/// Takes the lock of the page in this folder of its host, for as long as the worker lives. `false`: another tab has it. A
/// browser without locks, or one that refuses them, gives it to everybody.
pub(super) async fn take(folder: &str) -> bool {
    let Some(locks) = manager() else { return true };
    let name = format!("terrarium-session {folder}");
    for _ in 0..TRIES {
        match request(&locks, &name).await {
            Ok(false) => TimeoutFuture::new(PAUSE_MS).await,
            Ok(true) | Err(_) => return true,
        }
    }
    false
}

fn manager() -> Option<JsValue> {
    let navigator = Reflect::get(&js_sys::global(), &"navigator".into()).ok()?;
    Reflect::get(&navigator, &"locks".into()).ok().filter(JsValue::is_object)
}

/// Asks for the lock once. The lock is kept as long as the promise that the callback gives is open: for ever.
async fn request(locks: &JsValue, name: &str) -> Result<bool, JsValue> {
    let granted = Rc::new(Cell::new(false));
    let asked = Promise::new(&mut |answer, refuse| {
        let granted = granted.clone();
        let callback = Closure::once_into_js(move |lock: JsValue| -> JsValue {
            granted.set(!lock.is_null());
            // The one who waits for the answer exists as long as this callback.
            let _ = answer.call0(&JsValue::NULL);
            if granted.get() { Promise::new(&mut |_, _| {}).into() } else { JsValue::UNDEFINED }
        });
        let options = Object::new();
        let asked = Reflect::set(&options, &"ifAvailable".into(), &true.into())
            .and_then(|_| method(locks, "request"))
            .and_then(|request| request.call3(locks, &name.into(), &options, &callback))
            // A browser that refuses says so by a promise that is rejected, and never calls back.
            .and_then(|promise| method(&promise, "catch")?.call1(&promise, &refuse));
        if let Err(error) = asked {
            // What rejects a promise never throws.
            let _ = refuse.call1(&JsValue::NULL, &error);
        }
    });
    JsFuture::from(asked).await?;
    Ok(granted.get())
}

fn method(of: &JsValue, name: &str) -> Result<Function, JsValue> {
    Reflect::get(of, &name.into()).and_then(JsCast::dyn_into)
}
