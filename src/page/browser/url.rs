//! Reads the page's URL, and makes links to the page.

use crate::base::link::{link_in, part_of};
use crate::browser::local_storage;
use gloo::utils::window;
use terrarium_model::lesson::{Step, lesson_in, link_of_lesson};
use terrarium_model::route::{Route, View};
use wasm_bindgen::JsValue;

/// The storage key for the address of a hosted copy of the page.
const PUBLIC_ADDRESS_KEY: &str = "terrarium-public-address";

/// Returns the encoded session in the page's URL, if there is one.
pub(crate) fn session_link() -> Option<String> {
    link_in(&window().location().hash().ok()?).map(str::to_owned)
}

/// Returns the path of the file that `terrarium open` is serving, if the page's URL has one.
pub(crate) fn served_file() -> Option<String> {
    let fragment = window().location().hash().ok()?;
    let (token, name) = fragment.strip_prefix("#file=")?.split_once('/')?;
    let is_plain = token.chars().all(|c| c.is_ascii_hexdigit()) && !name.contains(['/', '\\', '%']);
    is_plain.then(|| format!("file/{token}/{name}"))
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
    local_storage::get::<String>(PUBLIC_ADDRESS_KEY)
        .filter(|url| !url.is_empty() && terrarium_course::is_local_url(&page()))
        .unwrap_or_else(page)
}

/// Stores the address of a hosted copy of the page. An empty one removes it.
pub(crate) fn set_public_page(input: &str) -> Result<(), &'static str> {
    let url = if input.trim().is_empty() { String::new() } else { terrarium_course::public_address(input)? };
    local_storage::set(PUBLIC_ADDRESS_KEY, url.as_str())
        .then_some(())
        .ok_or("This browser is blocking storage, so it can’t keep the address.")
}

/// Returns `true` if other devices can't open the links that the page makes.
pub(crate) fn is_local() -> bool {
    terrarium_course::is_local_url(&public_page())
}

/// Returns a URL that contains one of the user's own lessons.
pub(crate) fn lesson_url(text: &str) -> String {
    format!("{}#lesson={}", public_page(), link_of_lesson(text))
}

/// Returns a session's URL. A session shared from the code lab opens there.
pub(crate) fn session_url(link: &str) -> String {
    let view = if matches!(page_route().view, View::Lab(_)) { "lab" } else { "sandbox" };
    let tab = if page_route().tab == terrarium_model::route::Tab::Episodes { "&tab=episodes" } else { "" };
    format!("{}?{view}{tab}#session={link}", page())
}

/// Returns the URL of a lesson's step.
pub(crate) fn step_url(id: &str, step: Step) -> String {
    let step = (step != Step::SetUp).then(|| step.css_class().to_owned());
    // A build for hosting has a static page for each lesson, which gives the link a preview.
    if step.is_none() && terrarium_course::lesson(id).is_some() && !crate::browser::files::version_query().is_empty() {
        return format!("{}/lesson-{id}.html", page().rsplit_once('/').map_or("", |(folder, _)| folder));
    }
    route_url(&Route { view: View::Lesson(id.to_owned()), step, ..Route::default() })
}

/// Returns the URL of a view's speaker notes. For a lesson, `seed` selects the run.
pub(crate) fn notes_url(view: &View, seed: Option<u64>) -> String {
    route_url(&Route { view: view.clone(), notes: true, seed, ..Route::default() })
}

pub(crate) fn route_url(route: &Route) -> String {
    format!("{}{}", page(), route.query())
}

/// Returns whether this window was opened to show the speaker notes.
pub(crate) fn is_notes_window() -> bool {
    page_route().notes
}

/// Replaces the URL of the current history entry.
pub(crate) fn replace_route(route: &Route) {
    let Ok(history) = window().history() else { return };
    // Browsers reject more than 100 updates in 30 seconds. The page still works without them.
    let _ = history.replace_state_with_url(&JsValue::NULL, "", Some(&route_url(route)));
}

/// Removes the session from the URL. It's stored now, so a reload must not start it over.
pub(crate) fn clear_fragment() {
    let Ok(history) = window().history() else { return };
    let url = format!("{}{}", page(), window().location().search().unwrap_or_default());
    // This fails only for a cross-origin URL.
    let _ = history.replace_state_with_url(&history.state().unwrap_or_default(), "", Some(&url));
}

/// Returns `true` if the page has been at the current history entry before.
pub(crate) fn is_revisit() -> bool {
    window().history().and_then(|history| history.state()).is_ok_and(|state| !state.is_null())
}

/// Returns the page's URL without its query and fragment.
pub(crate) fn page() -> String {
    let href = window().location().href().unwrap_or_default();
    href.split(['?', '#']).next().unwrap_or_default().to_owned()
}

/// Returns the route in the page's URL.
pub(crate) fn page_route() -> Route {
    Route::parse(&window().location().search().unwrap_or_default())
}

/// Returns the URL of the manual, if this build has one.
pub(crate) fn manual() -> Option<String> {
    href("link[rel=help]")
}

/// Returns the URL of the single-file page, if this build has one.
pub(crate) fn single_file() -> Option<String> {
    href("link[rel=alternate]")
}

fn href(selector: &str) -> Option<String> {
    super::dom::find(selector)?.get_attribute("href")
}
