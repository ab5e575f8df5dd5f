//! Keeps the browser's back-forward cache from blocking the saved session.
//!
//! WebKit suspends a cached page's workers, but lets them keep their locks and their open IndexedDB transactions. The
//! next visit could then neither read nor save the session.

use gloo::events::EventListener;
use gloo::utils::window;
use js_sys::Reflect;
use web_sys::Worker;

/// Terminates `worker` when the page enters the cache, until the returned listener is dropped. The journal has whatever
/// the worker hasn't saved yet, just as when the tab closes.
pub(super) fn terminate_when_cached(worker: Worker) -> EventListener {
    EventListener::new(&window(), "pagehide", move |event| {
        if Reflect::get(event, &"persisted".into()).is_ok_and(|persisted| persisted.is_truthy()) {
            worker.terminate();
            // Another visit may change the session in the meantime, so nothing on this page can be reused.
            EventListener::once(&window(), "pageshow", |_| reload()).forget();
        }
    })
}

fn reload() {
    // This fails only for a cross-origin window.
    let _ = window().location().reload();
}
