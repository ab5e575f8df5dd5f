//! Keeps the URL and the browser's history in sync with what's open.
//!
//! The Back button closes a dialog or exits a presentation, and a reload returns to the same view.

use crate::base::link::{link_in, part_of};
use crate::browser::keep;
use gloo::utils::window;
use terrarium_model::address::{Address, View};
use terrarium_model::lesson::{Step, lesson_in, link_of_lesson};
use wasm_bindgen::JsValue;

/// The storage key for the address of a hosted copy of the page.
const PUBLIC: &str = "terrarium-public-address";

/// What has been written to the browser's history.
pub(crate) struct Navigation {
    /// The current entry.
    written: Address,
    /// How many entries directly before the current one belong to this page. Each has one fewer layer open.
    own: u32,
    /// Whether a move back to one of those entries is in progress.
    leaving: bool,
}

impl Navigation {
    /// Reads the URL that the page was opened with.
    pub(crate) fn start() -> (Self, Address) {
        let address = current();
        (Self { written: address.clone(), own: own(), leaving: false }, address)
    }

    /// Updates the history to match `now`. Opening a layer pushes an entry, and closing one goes back to the entry
    /// without it.
    pub(crate) fn follow(&mut self, now: &Address) {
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
            self.own += depth - before;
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
    pub(crate) fn moved(&mut self, now: &Address) -> Address {
        self.written = current();
        self.own = own();
        if std::mem::take(&mut self.leaving) {
            return now.clone();
        }
        // Keep the current tab and time.
        let Address { view, step, path, dialog, present, rest, .. } = self.written.clone();
        Address { view, step, path, dialog, present, rest, ..now.clone() }
    }

    fn write(&mut self, now: &Address, push: bool) {
        self.written = now.clone();
        let Ok(history) = window().history() else { return };
        let location = window().location();
        let (path, hash) = (location.pathname().unwrap_or_default(), location.hash().unwrap_or_default());
        let (state, url) = (JsValue::from(self.own), format!("{path}{}{hash}", now.query()));
        // Browsers reject more than 100 updates in 30 seconds. The page still works without them.
        let _ = match push {
            true => history.push_state_with_url(&state, "", Some(&url)),
            false => history.replace_state_with_url(&state, "", Some(&url)),
        };
    }
}

/// Returns `true` for a playlist's overview or the student's results, which replace the course's home page.
fn is_overview(address: &Address) -> bool {
    address.view == View::Course && !address.rest.is_empty()
}

/// Returns the encoded session in the page's URL, if there is one.
pub(crate) fn link() -> Option<String> {
    link_in(&window().location().hash().ok()?).map(str::to_owned)
}

/// Returns the encoded lesson in the page's URL, if there is one.
pub(crate) fn lesson_link() -> Option<String> {
    lesson_in(&window().location().hash().ok()?).map(str::to_owned)
}

/// Returns the encoded lessons of a playlist in the page's URL, if there are any.
pub(crate) fn lessons_link() -> Option<String> {
    part_of(&window().location().hash().ok()?, "#lessons").map(str::to_owned)
}

/// Returns the URL at which other devices can open the page. If it runs locally, that's the one that the user entered.
pub(crate) fn public_page() -> String {
    keep::get::<String>(PUBLIC)
        .filter(|url| !url.is_empty() && terrarium_course::is_local(&page()))
        .unwrap_or_else(page)
}

/// Stores the address of a hosted copy of the page. An empty one removes it.
pub(crate) fn set_public_page(typed: &str) -> Result<(), &'static str> {
    let url = if typed.trim().is_empty() { String::new() } else { terrarium_course::public_address(typed)? };
    keep::set(PUBLIC, url.as_str())
        .then_some(())
        .ok_or("This browser is blocking storage, so it can’t keep the address.")
}

/// Returns `true` if other devices can't open the links that the page makes.
pub(crate) fn is_local() -> bool {
    terrarium_course::is_local(&public_page())
}

/// Returns a URL that contains one of the user's own lessons.
pub(crate) fn address_of_lesson(text: &str) -> String {
    format!("{}#lesson={}", public_page(), link_of_lesson(text))
}

/// Returns a session's URL. A session shared from the code lab opens there.
pub(crate) fn address_of(link: &str) -> String {
    let view = if matches!(current().view, View::Lab(_)) { "lab" } else { "sandbox" };
    format!("{}?{view}#session={link}", page())
}

/// Returns the URL of a lesson's step.
pub(crate) fn address_of_step(id: &str, step: Step) -> String {
    let step = (step != Step::SetUp).then(|| step.word().to_owned());
    // A build for hosting has a static page for each lesson, which gives the link a preview.
    if step.is_none() && terrarium_course::lesson(id).is_some() && !crate::session::host::version().is_empty() {
        return format!("{}/lesson-{id}.html", page().rsplit_once('/').map_or("", |(folder, _)| folder));
    }
    page_at(&Address { view: View::Lesson(id.to_owned()), step, ..Address::default() })
}

/// Returns the URL of a view's speaker notes. For a lesson, `seed` selects the run.
pub(crate) fn address_of_notes(view: &View, seed: Option<u64>) -> String {
    page_at(&Address { view: view.clone(), notes: true, seed, ..Address::default() })
}

/// Returns the full URL for `address`.
pub(crate) fn page_at(address: &Address) -> String {
    format!("{}{}", page(), address.query())
}

/// Returns whether this window was opened to show the speaker notes.
pub(crate) fn asks_for_notes() -> bool {
    current().notes
}

/// Replaces the URL of the current history entry.
pub(crate) fn rename(address: &Address) {
    let Ok(history) = window().history() else { return };
    // Browsers reject more than 100 updates in 30 seconds. The page still works without them.
    let _ = history.replace_state_with_url(&JsValue::NULL, "", Some(&page_at(address)));
}

/// Removes the session from the URL. It's stored now, so a reload must not start it over.
pub(crate) fn leave_link() {
    let Ok(history) = window().history() else { return };
    let url = format!("{}{}", page(), window().location().search().unwrap_or_default());
    // This fails only for a cross-origin URL.
    let _ = history.replace_state_with_url(&history.state().unwrap_or_default(), "", Some(&url));
}

/// Returns the page's URL without its query and fragment.
fn page() -> String {
    let href = window().location().href().unwrap_or_default();
    href.split(['?', '#']).next().unwrap_or_default().to_owned()
}

fn current() -> Address {
    Address::parse(&window().location().search().unwrap_or_default())
}

/// Reads the `own` count that the page stores in each history entry.
fn own() -> u32 {
    let state = window().history().and_then(|history| history.state());
    state.ok().and_then(|state| state.as_f64()).map_or(0, |own| own as u32)
}
