//! Keeps the URL and the browser's history in sync with what's open.
//!
//! The Back button closes a dialog, a detour, or a presentation, and a reload returns to the same view. The URL
//! contains the custom lessons that are open, so it also works in other browsers.

use crate::browser::url;
use crate::store::custom_lessons::current_route;
use crate::store::playlist;
use gloo::utils::window;
use terrarium_model::route::{Route, View};
use wasm_bindgen::JsValue;

/// What has been written to the browser's history.
pub(crate) struct Navigation {
    current: Route,
    /// How many entries directly before the current one belong to this page. Each has one fewer layer open.
    own_entries: u32,
    /// Whether a move back to one of those entries is in progress.
    is_going_back: bool,
}

impl Navigation {
    /// Reads the URL that the page was opened with.
    pub(crate) fn start() -> (Self, Route) {
        let route = visit_current_entry();
        (Self { current: route.clone(), own_entries: stored_own_entries(), is_going_back: false }, route)
    }

    /// Updates the history to match `now`. Opening a layer pushes an entry, and closing one goes back to the entry
    /// without it.
    pub(crate) fn sync(&mut self, now: &Route) {
        if self.is_going_back || *now == self.current {
            return;
        }
        let (depth, before) = (now.depth(), self.current.depth());
        // An embedded page leaves the Back button to its parent. A link to a merged lesson is replaced too, or the Back
        // button would lead to it again.
        let is_merged = matches!(
            &self.current.view,
            View::Lesson(id) if terrarium_course::lesson(id).is_some_and(|it| it.id != *id)
        );
        if now.embed || is_merged {
            self.write(now, false);
        } else if now.view != self.current.view || is_overview(now) != is_overview(&self.current) {
            self.own_entries = 0;
            self.write(now, true);
        } else if depth > before {
            self.own_entries += 1;
            self.write(now, true);
        } else if depth < before && self.own_entries > 0 {
            self.is_going_back = true;
            let steps = (before - depth).min(self.own_entries);
            if let Ok(history) = window().history() {
                // This fails only while the page is unloading.
                let _ = history.go_with_delta(-(steps as i32));
            }
        } else {
            self.write(now, false);
        }
    }

    /// Handles a move to another history entry, and returns what should be open now.
    pub(crate) fn on_history_move(&mut self, now: &Route) -> Route {
        self.current = visit_current_entry();
        self.own_entries = stored_own_entries();
        if std::mem::take(&mut self.is_going_back) {
            return now.clone();
        }
        // Closing a dialog keeps the current tab. Another view has its own.
        let is_same_view = (&self.current.view, self.current.detour) == (&now.view, now.detour);
        Route { tab: if is_same_view { now.tab } else { self.current.tab }, moment: None, ..self.current.clone() }
    }

    /// Replaces an entry that can't be opened anymore.
    pub(crate) fn replace(&mut self, now: &Route) {
        self.own_entries = 0;
        self.write(now, false);
    }

    fn write(&mut self, now: &Route, push: bool) {
        self.current = now.clone();
        let Ok(history) = window().history() else { return };
        let location = window().location();
        let (path, hash) = (location.pathname().unwrap_or_default(), location.hash().unwrap_or_default());
        let (query, lessons) = playlist::portable(now);
        let hash = if lessons.is_empty() && !hash.starts_with("#lessons") { hash } else { lessons };
        let (state, url) = (JsValue::from(self.own_entries), format!("{path}{query}{hash}"));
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
fn visit_current_entry() -> Route {
    let route = current_route();
    if !url::is_revisit() {
        // This fails only while the page is unloading.
        let _ = window().history().and_then(|history| history.replace_state(&0.into(), ""));
    }
    route
}

/// Reads the value of `own_entries` that the page stores in each history entry.
fn stored_own_entries() -> u32 {
    let state = window().history().and_then(|history| history.state());
    state.ok().and_then(|state| state.as_f64()).map_or(0, |count| count as u32)
}
