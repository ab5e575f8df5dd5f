//! The user's own lessons, whether made here or opened from a file or a link. They're stored only in this browser.
//!
//! A lesson from a link is stored under its identity, so a corrected link replaces it. Editing one makes a copy, so a
//! link never replaces the user's work.

use super::{incidents, playlist};
use crate::base::TraceHasher;
use crate::browser::url;
use crate::browser::{local_storage, persistent_storage};
use std::cell::RefCell;
use terrarium_course::{
    CUSTOM_PREFIX, LOCAL_PREFIX, custom_lesson_id, decode_lessons_link, incident_id, incident_title, lesson,
    stable_lesson_id,
};
use terrarium_model::lesson::case_seed;
use terrarium_model::lesson::{Draft, Field};
use terrarium_model::route::{Route, View};
use terrarium_model::scenarios::Scenario;

const LESSONS_KEY: &str = "terrarium-lessons";

/// The storage key for the checksums of the lessons that have passed their check.
const PASSED_KEY: &str = "terrarium-passed";

/// The storage key for the number in the newest lesson's name. A class may still list a removed lesson, so no name is
/// reused.
const LAST_NUMBER_KEY: &str = "terrarium-last-lesson";

thread_local! {
    /// A cache of each lesson's name and source, because the page reads them on every frame.
    static ALL: RefCell<Vec<(String, String)>> = RefCell::new(local_storage::get(LESSONS_KEY).unwrap_or_default());
}

/// Applies `change` to a fresh read of storage, because another tab may have written to it. Returns whether the result
/// was stored.
fn modify(change: impl FnOnce(&mut Vec<(String, String)>)) -> bool {
    reload();
    let mut lessons = ALL.with_borrow(Clone::clone);
    change(&mut lessons);
    persistent_storage::request_once();
    let is_stored = local_storage::set(LESSONS_KEY, &lessons);
    ALL.replace(lessons);
    is_stored
}

/// Returns every lesson's name and source, newest first.
pub(crate) fn all() -> Vec<(String, String)> {
    ALL.with_borrow(|all| all.iter().rev().cloned().collect())
}

/// Returns a lesson's source.
pub(crate) fn text(name: &str) -> Option<String> {
    ALL.with_borrow(|all| all.iter().find(|(stored_name, _)| stored_name == name).map(|(_, text)| text.clone()))
}

/// Picks up what other windows have stored.
pub(crate) fn reload() {
    if let Some(lessons) = local_storage::get(LESSONS_KEY) {
        ALL.set(lessons);
    }
}

/// Returns `true` if a lesson exists, even if another window has only just stored it.
pub(crate) fn exists_after_reload(name: &str) -> bool {
    reload();
    text(name).is_some()
}

/// Stores a lesson and returns its name. A lesson that's already stored keeps its name.
pub(crate) fn add(text: &str) -> String {
    let mut name = String::new();
    modify(|lessons| {
        if let Some((stored_name, _)) =
            lessons.iter().find(|(stored_name, other)| other == text && !is_received(stored_name))
        {
            return name.clone_from(stored_name);
        }
        let number = |name: &String| name.strip_prefix(LOCAL_PREFIX).and_then(|number| number.parse::<u32>().ok());
        let last = lessons
            .iter()
            .filter_map(|(stored_name, _)| number(stored_name))
            .chain(local_storage::get(LAST_NUMBER_KEY))
            .max()
            .unwrap_or_default();
        local_storage::set(LAST_NUMBER_KEY, last + 1);
        name = format!("{LOCAL_PREFIX}{}", last + 1);
        lessons.push((name.clone(), text.to_owned()));
    });
    name
}

/// Stores a new draft with a new identity, and returns its name.
#[expect(clippy::disallowed_methods, reason = "the identity must differ between browsers")]
pub(crate) fn add_draft(text: &str) -> String {
    let id = custom_lesson_id(getrandom::u64().unwrap_or_default() as u32);
    add(&text.replacen("lesson mine ", &format!("lesson {id} "), 1))
}

/// Returns `true` if the lesson with this name came from a link or a file.
pub(crate) fn is_received(name: &str) -> bool {
    name.starts_with(CUSTOM_PREFIX)
}

/// Stores a lesson from a link or a file in place of its earlier version, and returns its name.
pub(crate) fn receive(new_text: &str) -> String {
    reload();
    if let Some((name, _)) = all().into_iter().find(|(_, other)| other == new_text) {
        return name;
    }
    let name = stable_lesson_id(new_text);
    let options = |text: &str| text.lines().filter(|line| line.starts_with("option ")).collect::<String>();
    // A prediction means nothing once the answers have changed.
    if text(&name).is_some_and(|old| options(&old) != options(new_text)) {
        for homework in [None, playlist::homework(&url::page_route())] {
            super::progress::update(homework, &|progress| progress.forget(&name));
        }
    }
    set_text(&name, new_text);
    name
}

/// Returns a value that changes whenever a lesson's source does.
pub(crate) fn version(name: &str) -> Option<String> {
    text(name).map(|text| checksum(&text))
}

fn checksum(text: &str) -> String {
    let mut hasher = TraceHasher::default();
    hasher.update(&text);
    format!("{:016x}", hasher.value())
}

/// Returns `true` if this version of a lesson has passed its check.
pub(crate) fn has_passed(text: &str) -> bool {
    local_storage::get::<String>(PASSED_KEY).is_some_and(|checksums| checksums.contains(&checksum(text)))
}

/// Records that this version of a lesson has passed its check.
pub(crate) fn mark_passed(text: &str) {
    let checksums = checksum(text) + &local_storage::get::<String>(PASSED_KEY).unwrap_or_default();
    local_storage::set(PASSED_KEY, checksums.get(..4_000).unwrap_or(&checksums));
}

/// Replaces a lesson's source. Returns whether it was stored.
pub(crate) fn set_text(name: &str, text: &str) -> bool {
    modify(|lessons| match lessons.iter_mut().find(|(stored_name, _)| stored_name == name) {
        Some((_, old)) => text.clone_into(old),
        None => lessons.push((name.to_owned(), text.to_owned())),
    })
}

pub(crate) fn remove(name: &str) {
    modify(|all| all.retain(|(stored_name, _)| stored_name != name));
}

/// Returns the title and the length in minutes of a scenario, an incident, or a lesson.
pub(crate) fn heading(name: &str) -> Option<(String, u32)> {
    if let Some(lesson) = lesson(name) {
        return Some((lesson.title.clone(), lesson.minutes));
    }
    if let Some(id) = incident_id(name) {
        return Some((incidents::title(id)?, incidents::MINUTES));
    }
    let case = || case_seed(name).map(|seed| (format!("Incident {seed}"), 5));
    let scenario = || Scenario::named(name).map(|it| (it.title().to_owned(), playlist::SCENARIO_MINUTES));
    text(name).map(|text| title(&text)).or_else(case).or_else(scenario)
}

/// Returns the title and the length in minutes from a lesson's source.
pub(crate) fn title(text: &str) -> (String, u32) {
    let draft = Draft::read(text);
    let title = Some(draft.get(Field::Title)).filter(|title| !title.trim().is_empty());
    (title.unwrap_or_else(|| "Untitled lesson".into()), draft.get(Field::Minutes).parse().unwrap_or(5))
}

/// Stores the lessons in the page's URL, if it has any, and points `route` at them.
pub(crate) fn import_from_url(route: &mut Route) -> Result<(), String> {
    let texts = match (url::lessons_link(), url::lesson_link()) {
        (Some(link), _) => decode_lessons_link(&link),
        (_, Some(link)) => decode_lessons_link(&link).inspect(|texts| {
            *route = Route { view: View::Lesson(stable_lesson_id(&texts[0])), embed: route.embed, ..Route::default() }
        }),
        _ => return Ok(()),
    };
    let kind = if incidents::id(&route.view).is_some() { "incident" } else { "lesson" };
    // Otherwise, this history entry would keep showing the error, or keep leading to the lesson.
    if texts.is_err() || url::lessons_link().is_none() {
        url::clear_fragment();
    }
    let texts = texts.map_err(|reason| {
        route.view = View::Course;
        format!("Cannot open the {kind}: {reason}.")
    })?;
    playlist::rename_items(route, &receive_all(texts, Origin::of_page()));
    Ok(())
}

/// Returns the route in the page's URL, with the names that its lessons have in this browser.
pub(crate) fn current_route() -> Route {
    let mut route = url::page_route();
    let texts = url::lessons_link().and_then(|link| decode_lessons_link(&link).ok());
    playlist::rename_items(&mut route, &receive_all(texts.unwrap_or_default(), Origin::of_page()));
    route
}

/// Where lessons come from, which decides what happens if this browser has another version of one.
#[derive(Clone, Copy)]
pub(crate) enum Origin {
    /// The Back button or a reload. The stored version may be newer, so it stays.
    History,
    /// A link replaces an earlier link's version, but opens the author's own latest one.
    Link,
    /// An imported class always gets the version in its file.
    File,
}

impl Origin {
    fn of_page() -> Self {
        if url::lessons_link().is_some() && url::is_revisit() { Self::History } else { Self::Link }
    }
}

/// Stores the lessons from a link or a class file. Returns a function that gives an item's name in this browser.
pub(crate) fn receive_all(texts: Vec<String>, origin: Origin) -> impl Fn(&str) -> String {
    let mut names = Vec::new();
    for text in texts {
        if incident_title(&text).is_some() {
            incidents::receive(&text);
            continue;
        }
        let id = stable_lesson_id(&text);
        let name = match (origin, authored_name(&id)) {
            _ if all().iter().any(|(_, stored_text)| *stored_text == text) => receive(&text),
            (Origin::History | Origin::Link, Some(name)) => name,
            (Origin::History, None) if exists_after_reload(&id) => id.clone(),
            _ => receive(&text),
        };
        names.push((id, name));
    }
    move |item| match names.iter().find(|(id, _)| id == item) {
        Some((_, name)) => name.clone(),
        None => authored_name(item).unwrap_or_else(|| item.to_owned()),
    }
}

/// Returns the name of the lesson with this identity, if it was written in this browser.
fn authored_name(id: &str) -> Option<String> {
    if !is_received(id) || text(id).is_some() {
        return None;
    }
    all().into_iter().find(|(_, stored_text)| stable_lesson_id(stored_text) == id).map(|(name, _)| name)
}
