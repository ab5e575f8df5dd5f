//! Keeps the URL and the browser's history in sync with what's open.
//!
//! The Back button closes a dialog, a detour, or a presentation, and a reload returns to the same view. The URL
//! contains the custom lessons that are open, so it also works in other browsers.

use crate::browser::url;
use crate::store::own::current_route;
use crate::store::playlist;
use gloo::utils::window;
use terrarium_model::route::{Route, View};
use wasm_bindgen::JsValue;

/// What has been written to the browser's history.
pub(crate) struct Navigation {
    /// The current entry.
    written: Route,
    /// How many entries directly before the current one belong to this page. Each has one fewer layer open.
    own: u32,
    /// Whether a move back to one of those entries is in progress.
    leaving: bool,
}

impl Navigation {
    /// Reads the URL that the page was opened with.
    pub(crate) fn start() -> (Self, Route) {
        let route = arrive();
        (Self { written: route.clone(), own: own(), leaving: false }, route)
    }

    /// Updates the history to match `now`. Opening a layer pushes an entry, and closing one goes back to the entry
    /// without it.
    pub(crate) fn follow(&mut self, now: &Route) {
        if self.leaving || *now == self.written {
            return;
        }
        let (depth, before) = (now.depth(), self.written.depth());
        // An embedded page leaves the Back button to its parent. A link to a merged lesson is replaced too, or the Back
        // button would lead to it again.
        let is_merged = matches!(&self.written.view, View::Lesson(id) if terrarium_course::lesson(id).is_some_and(|it| it.id != *id));
        if now.embed || is_merged {
            self.write(now, false);
        } else if now.view != self.written.view || is_overview(now) != is_overview(&self.written) {
            self.own = 0;
            self.write(now, true);
        } else if depth > before {
            self.own += 1;
            self.write(now, true);
        } else if depth < before && self.own > 0 {
            self.leaving = true;
            let by = (before - depth).min(self.own);
            if let Ok(history) = window().history() {
                // This fails only while the page is unloading.
                let _ = history.go_with_delta(-(by as i32));
            }
        } else {
            self.write(now, false);
        }
    }

    /// Handles a move to another history entry, and returns what should be open now.
    pub(crate) fn moved(&mut self, now: &Route) -> Route {
        self.written = arrive();
        self.own = own();
        if std::mem::take(&mut self.leaving) {
            return now.clone();
        }
        // Closing a dialog keeps the current tab. Another view has its own.
        let is_same_view = (&self.written.view, self.written.detour) == (&now.view, now.detour);
        Route { tab: if is_same_view { now.tab } else { self.written.tab }, moment: None, ..self.written.clone() }
    }

    /// Replaces an entry that can't be opened anymore.
    pub(crate) fn replace(&mut self, now: &Route) {
        self.own = 0;
        self.write(now, false);
    }

    fn write(&mut self, now: &Route, push: bool) {
        self.written = now.clone();
        let Ok(history) = window().history() else { return };
        let location = window().location();
        let (path, hash) = (location.pathname().unwrap_or_default(), location.hash().unwrap_or_default());
        let (query, lessons) = playlist::portable(now);
        let hash = if lessons.is_empty() && !hash.starts_with("#lessons") { hash } else { lessons };
        let (state, url) = (JsValue::from(self.own), format!("{path}{query}{hash}"));
        // Browsers reject more than 100 updates in 30 seconds. The page still works without them.
        let _ = match push {
            true => history.push_state_with_url(&state, "", Some(&url)),
            false => history.replace_state_with_url(&state, "", Some(&url)),
        };
    }
}

/// Returns `true` for a playlist's overview or the student's results, which replace the course's home page.
fn is_overview(route: &Route) -> bool {
    route.view == View::Course && !route.rest.is_empty()
}

/// Reads the current history entry's route, and marks the entry as visited.
fn arrive() -> Route {
    let route = current_route();
    if !url::is_revisit() {
        // This fails only while the page is unloading.
        let _ = window().history().and_then(|history| history.replace_state(&0.into(), ""));
    }
    route
}

/// Reads the `own` count that the page stores in each history entry.
fn own() -> u32 {
    let state = window().history().and_then(|history| history.state());
    state.ok().and_then(|state| state.as_f64()).map_or(0, |own| own as u32)
}
