//! The player's incidents: attempts, best results, and the files that came from a link or from disk.

use crate::browser::local_storage;
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use terrarium_course::{INCIDENTS, custom_incident_id, incident_id, incident_title};
use terrarium_model::incident::Attempt;
use terrarium_model::route::{INCIDENT_PREFIX, Route, View};

const FILES_KEY: &str = "terrarium-incidents";
const UNFINISHED_KEY: &str = "terrarium-incident-unfinished";

/// The time to plan for an incident.
pub(crate) const MINUTES: u32 = 10;

thread_local! {
    /// Each custom incident's ID and text. This works even if the browser blocks storage.
    static CUSTOM: RefCell<Vec<(String, String)>> = RefCell::new(local_storage::get(FILES_KEY).unwrap_or_default());
}

/// Where a player is in an incident.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Progress {
    pub(crate) attempt: Attempt,
    pub(crate) hints: u32,
    /// The cause that the player named. It's empty if they weren't sure.
    pub(crate) answer: Option<String>,
    /// The postmortem's step, starting at 0.
    pub(crate) step: u32,
    /// A class's suggestions, each with its number of hands.
    pub(crate) suggestions: Vec<(String, u32)>,
}

/// The result of an attempt that cleared the alert. A better one is smaller.
#[derive(Clone, Copy, PartialEq, PartialOrd, Serialize, Deserialize)]
pub(crate) struct Outcome {
    pub(crate) missed_cause: bool,
    pub(crate) is_costly: bool,
    pub(crate) hints: u32,
    pub(crate) seconds: u32,
}

pub(crate) fn view(id: &str) -> View {
    View::Lesson(format!("{INCIDENT_PREFIX}{id}"))
}

/// Returns the ID of the incident that a view shows.
pub(crate) fn id(view: &View) -> Option<&str> {
    if let View::Lesson(name) = view { incident_id(name) } else { None }
}

/// Returns the address of a route's attempt. A link with a seed and a playlist each have their own.
fn address(route: &Route) -> String {
    let rest = route.extra_param("playlist").map_or(Vec::new(), |_| route.rest.clone());
    Route { seed: route.seed, rest, ..route.view.clone().into() }.query()
}

pub(crate) fn load(route: &Route) -> Option<Progress> {
    local_storage::get(&format!("terrarium-incident {}", address(route)))
}

/// Returns whether it was stored.
pub(crate) fn save(route: &Route, progress: &Progress) -> bool {
    let address = address(route);
    if progress.answer.is_none() {
        local_storage::set(UNFINISHED_KEY, address.as_str());
    }
    local_storage::set(&format!("terrarium-incident {address}"), progress)
}

/// Returns the latest incident, unless its postmortem has revealed the cause.
pub(crate) fn unfinished() -> Option<Route> {
    let route = Route::parse(&local_storage::get::<String>(UNFINISHED_KEY)?);
    load(&route)?.answer.is_none().then_some(route)
}

pub(crate) fn best(id: &str) -> Option<Outcome> {
    local_storage::get(&format!("terrarium-incident-result {id}"))
}

pub(crate) fn record(id: &str, outcome: Outcome) {
    if best(id).is_none_or(|best| outcome < best) {
        local_storage::set(&format!("terrarium-incident-result {id}"), outcome);
    }
}

pub(crate) fn custom_ids() -> Vec<String> {
    CUSTOM.with_borrow(|all| all.iter().map(|(id, _)| id.clone()).collect())
}

pub(crate) fn custom_file(id: &str) -> Option<String> {
    CUSTOM.with_borrow(|all| all.iter().find(|it| it.0 == id).map(|it| it.1.clone()))
}

/// Stores a custom incident, and returns its view.
pub(crate) fn receive(text: &str) -> View {
    let id = custom_incident_id(text);
    replace(&id, Some(text));
    view(&id)
}

/// Replaces or removes a custom incident.
pub(crate) fn replace(id: &str, text: Option<&str>) {
    // Another tab may have added one.
    let mut incidents = local_storage::get(FILES_KEY).unwrap_or_else(|| CUSTOM.take());
    incidents.retain(|it| it.0 != id);
    incidents.extend(text.map(|text| (id.into(), text.into())));
    local_storage::set(FILES_KEY, &incidents);
    CUSTOM.set(incidents);
}

pub(crate) fn title(id: &str) -> Option<String> {
    let custom = || {
        CUSTOM.with_borrow(|incidents| {
            let index = incidents.iter().position(|it| it.0 == id)?;
            let title = incident_title(&incidents[index].1)?;
            Some(match incidents[..=index].iter().filter(|it| incident_title(&it.1) == Some(title)).count() {
                1 => title.into(),
                version => format!("{title} (version {version})"),
            })
        })
    };
    INCIDENTS.iter().find(|it| it.0 == id).map(|it| it.2.into()).or_else(custom)
}
