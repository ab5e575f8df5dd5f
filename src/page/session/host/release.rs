//! Detects and loads new releases of the page.
//!
//! In hosted builds only, `offline.js` fires an event when a release is ready, and installs a function that switches to
//! it.

use crate::session::{Phase, Session};
use gloo::events::EventListener;
use gloo::utils::window;
use js_sys::{Function, Promise, Reflect};
use std::rc::Rc;
use terrarium_model::link::{Notice, Notification};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};

/// The name of both the event and the function.
const READY: &str = "terrarium-release";

const NOT_SAVED_PROMPT: &str = "Your session couldn’t be saved and will be lost. Load the new version anyway?";

/// Listens for new releases until it's dropped.
pub(super) struct ReleaseListener(#[expect(dead_code, reason = "it listens until it is dropped")] EventListener);

impl ReleaseListener {
    /// Calls `notify` when a new release is ready, or right away if one already is.
    pub(super) fn listen(notify: impl Fn(Notification) + Clone + 'static) -> Self {
        if switch_function().is_some() {
            let notify = notify.clone();
            gloo::timers::callback::Timeout::new(0, move || notify(Notification::Notice(Notice::NewVersion))).forget();
        }
        Self(EventListener::new(&window(), READY, move |_| notify(Notification::Notice(Notice::NewVersion))))
    }
}

fn switch_function() -> Option<Function> {
    Reflect::get(&window(), &READY.into()).ok()?.dyn_into().ok()
}

/// Saves the session and loads the new version.
pub(crate) fn load(session: &Rc<Session>) {
    let session = session.clone();
    spawn_local(async move {
        let is_open = session.phase() == Phase::Open;
        let saved = Promise::new(&mut |resolve, reject| session.register_promise(session.save(), resolve, reject));
        let is_saved = !is_open || JsFuture::from(saved).await.is_ok_and(|saved| saved.is_truthy());
        if (is_saved || gloo::dialogs::confirm(NOT_SAVED_PROMPT))
            && let Some(switch) = switch_function()
        {
            // This reloads the page, so its result doesn't matter.
            let _ = switch.call0(&JsValue::NULL);
        }
    });
}
