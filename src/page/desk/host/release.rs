//! New versions of the page. `offline.js`, which only a page that is built for a host has, says when one is ready and
//! leaves a function that changes over to it.

use crate::desk::{Desk, Phase};
use gloo::events::EventListener;
use gloo::utils::window;
use js_sys::{Function, Promise, Reflect};
use std::rc::Rc;
use terrarium_model::link::{Notice, ToPage};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};

/// The event, and the function's name.
const READY: &str = "terrarium-release";

const NOT_SAVED: &str = "The session could not be saved here, and will be lost. Load the new version all the same?";

/// Hears of new versions as long as it lives.
pub(super) struct Releases(#[expect(dead_code, reason = "it listens until it is dropped")] EventListener);

impl Releases {
    /// Tells the page of a new version, now or when there is one.
    pub(super) fn listen(told: impl Fn(ToPage) + Clone + 'static) -> Self {
        if change_over().is_some() {
            let told = told.clone();
            gloo::timers::callback::Timeout::new(0, move || told(ToPage::Notice(Notice::NewVersion))).forget();
        }
        Self(EventListener::new(&window(), READY, move |_| told(ToPage::Notice(Notice::NewVersion))))
    }
}

fn change_over() -> Option<Function> {
    Reflect::get(&window(), &READY.into()).ok()?.dyn_into().ok()
}

/// Saves the session and loads the new version.
pub(crate) fn load(desk: &Rc<Desk>) {
    let desk = desk.clone();
    spawn_local(async move {
        let stands = desk.phase() == Phase::Open;
        let saved = Promise::new(&mut |done, refused| desk.promise(desk.save(), done, refused));
        let is_saved = !stands || JsFuture::from(saved).await.is_ok_and(|saved| saved.is_truthy());
        if (is_saved || gloo::dialogs::confirm(NOT_SAVED))
            && let Some(change_over) = change_over()
        {
            // It loads the page again; nobody waits for what it gives.
            let _ = change_over.call0(&JsValue::NULL);
        }
    });
}
