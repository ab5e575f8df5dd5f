//! Finds a teacher's playlist in a route.
//!
//! A scenario or an incident in a playlist has the view [`View::Lesson`], with its name.

use super::{classes, custom_lessons, incidents};
use crate::base::format::serial_list;
use crate::browser::{tab_storage, url};
use terrarium_course::{Playlist, encode_lessons_link, incident_id, short_link, stable_lesson_id};
use terrarium_model::route::{Route, View};
use terrarium_model::scenarios::Scenario;
use terrarium_model::text;

/// The parameter with which the Teach page adds one of the user's lessons to its playlist.
pub(crate) const ADD_PARAMETER: &str = "add";

/// The time to plan for a scenario.
pub(crate) const SCENARIO_MINUTES: u32 = 3;

/// The parameter that names a presentation's text slide, or the item whose title slide is on screen.
pub(crate) const SLIDE_PARAMETER: &str = "slide";

/// Set in a browser tab that has presented a playlist.
pub(crate) const HAS_PRESENTED_KEY: &str = "terrarium-has-presented";

pub(crate) const MISSING_LESSON_MESSAGE: &str = "This link is missing a lesson that your teacher wrote. Scan that \
                                                 lesson’s QR code when it comes up in class, or ask for the full link.";

/// Reads the playlist in a route, without the items that this browser doesn't have.
pub(crate) fn read(route: &Route) -> Option<Result<Playlist, String>> {
    Some(Playlist::from_route(route)?.and_then(|mut list| {
        list.items.retain(|item| custom_lessons::heading(item).is_some());
        if list.items.is_empty() { Err(MISSING_LESSON_MESSAGE.into()) } else { Ok(list) }
    }))
}

/// Returns the ID of the class whose homework a route belongs to.
pub(crate) fn homework(route: &Route) -> Option<u32> {
    route.extra_param("homework")?.parse().ok().filter(|id| *id < 1 << 30)
}

/// Returns whether a homework link has the version that varies the numbers in its questions.
pub(crate) fn varies_numbers(route: &Route) -> bool {
    route.extra_param("v").is_some_and(|version| version == "2")
}

/// Returns `false` for a student in a playlist, because the slides and the speaker notes have the answers.
pub(crate) fn can_present(route: &Route) -> bool {
    let is_teacher = || classes::for_route(route).is_some() || tab_storage::get(HAS_PRESENTED_KEY) == Some(true);
    homework(route).is_none() && (route.extra_param("playlist").is_none() || is_teacher())
}

pub(crate) fn without_parameters(mut route: Route, names: &[&str]) -> Route {
    route.rest.retain(|part| !names.contains(&part.split('=').next().unwrap_or_default()));
    route
}

/// Returns the playlist that the route follows.
pub(crate) fn for_route(route: &Route) -> Option<Playlist> {
    read(route)?.ok()
}

/// Returns `true` if the teacher turned off `challenges` or `codes`.
pub(crate) fn skips(route: &Route, feature: &str) -> bool {
    route.extra_param("skip").is_some_and(|skipped| skipped.contains(feature))
}

/// Returns the scenario that a view shows as a playlist's item.
pub(crate) fn scenario(view: &View) -> Option<&'static Scenario> {
    if let View::Lesson(name) = view { Scenario::named(name) } else { None }
}

/// Returns the route of an item, or of the overview, in the same playlist and mode.
pub(crate) fn route_of(from: &Route, item: Option<&String>) -> Route {
    let view = item.map_or(View::Course, |item| View::Lesson(item.clone()));
    let route = Route { view, rest: from.rest.clone(), present: from.present, embed: from.embed, ..Route::default() };
    without_parameters(route, &["end", SLIDE_PARAMETER])
}

/// Returns an item's name in other browsers.
pub(crate) fn shared_name(item: &str) -> String {
    custom_lessons::text(item).map_or_else(|| item.to_owned(), |text| stable_lesson_id(&text))
}

/// Returns the text of the custom lessons and incidents among `items`.
pub(crate) fn custom_texts(items: &[String]) -> Vec<String> {
    let mut texts = Vec::new();
    for item in items {
        let text = custom_lessons::text(item).or_else(|| incidents::custom_file(incident_id(item)?));
        texts.extend(text.filter(|text| !texts.contains(text)));
    }
    texts
}

/// Returns the URL fragment that carries the custom lessons and incidents among `items`.
pub(crate) fn fragment(items: &[String]) -> String {
    let texts = custom_texts(items);
    if texts.is_empty() { String::new() } else { format!("#lessons={}", encode_lessons_link(&texts)) }
}

/// Changes the name of each item in a route, and returns the names that they had.
pub(crate) fn rename_items(route: &mut Route, rename: &dyn Fn(&str) -> String) -> Vec<String> {
    let mut items = Playlist::from_route(route).and_then(Result::ok).unwrap_or_default().items;
    let renamed = Playlist { title: String::new(), items: items.iter().map(|item| rename(item)).collect() };
    if renamed.items != items {
        *route = renamed.apply_to(route);
    }
    if let View::Lesson(id) = &mut route.view {
        items.push(std::mem::replace(id, rename(id)));
    }
    items
}

/// Returns the query and the fragment that open a route in any browser.
pub(crate) fn portable(route: &Route) -> (String, String) {
    let mut route = route.clone();
    let items = rename_items(&mut route, &shared_name);
    (route.query(), fragment(&items))
}

/// Returns the link that opens a route on another device.
pub(crate) fn shared_link(route: &Route) -> String {
    let (query, fragment) = portable(&without_parameters(route.clone(), &[classes::PARAMETER]));
    format!("{}{}{fragment}", url::public_page(), query.replacen("?course&", "?", 1))
}

/// Returns the short link of a route's class, if it has one.
pub(crate) fn class_link(route: &Route) -> Option<String> {
    short_link(&classes::for_route(route)?.short_link)
}

/// Returns whether a link is short enough to type. One with a fragment contains the text of a custom lesson.
pub(crate) fn can_be_typed(link: &str) -> bool {
    !link.contains('#')
}

/// Returns the link that a room scans or types: the class's short link, or else one without the text of custom lessons.
pub(crate) fn join_link(route: &Route) -> String {
    class_link(route).unwrap_or_else(|| {
        let link = shared_link(&Route { present: false, embed: false, ..route_of(route, None) });
        // Students need at least one item that they can open.
        let items = for_route(route).unwrap_or_default().items;
        let needed = usize::from(!items.is_empty() && custom_texts(&items).len() == items.len());
        link.split('#').next().unwrap_or_default().to_owned() + &fragment(&items[..needed])
    })
}

/// Describes a playlist's size, such as "5 lessons and 1 scenario".
pub(crate) fn describe_size(list: &Playlist) -> String {
    let count = |is_kind: fn(&str) -> bool| list.items.iter().filter(|item| is_kind(item)).count();
    let (lessons, incidents) = (count(is_lesson), count(|item| incident_id(item).is_some()));
    let kinds = [(lessons, "lesson"), (list.items.len() - lessons - incidents, "scenario"), (incidents, "incident")];
    let parts: Vec<_> = kinds.iter().filter(|(n, _)| *n > 0).map(|(n, noun)| text::count(*n as i64, noun)).collect();
    if parts.is_empty() { "0 lessons".into() } else { serial_list(parts.as_slice(), "and") }
}

/// Returns `false` for a scenario or an incident, which has no prediction to hand in.
pub(crate) fn is_lesson(item: &str) -> bool {
    Scenario::named(item).is_none() && incident_id(item).is_none()
}
