//! Links to what comes next in the course or in a playlist.

use super::shell::Shell;
use super::text::plain_prose;
use crate::browser::files::{fetch_static_file, take_chosen_file};
use crate::browser::icons::icon;
use crate::store::progress::{exam_route, lesson_route};
use crate::store::{custom_lessons, playlist};
use terrarium_course::{Next, Path, modules};
use terrarium_errors::{Message, Verdict};
use terrarium_model::route::{Route, View};
use yew::prelude::*;

/// The parameter that opens a lesson at its run, without a prediction.
pub(crate) const WATCH_PARAMETER: &str = "watch";

/// Keeps an incident's seed short enough to read out to someone.
const MAX_INCIDENT_SEED: u64 = 9_999;

#[expect(clippy::disallowed_methods, reason = "a seed is chosen at random, outside any simulation")]
pub(crate) fn random_seed() -> u64 {
    1 + getrandom::u64().unwrap_or_default() % MAX_INCIDENT_SEED
}

/// The button that opens an incident's file.
pub(crate) fn incident_chooser(shell: &Shell) -> Html {
    let shell = shell.clone();
    let onchange = move |event: Event| {
        if let Some(file) = take_chosen_file(&event) {
            shell.open_incident(file.into());
        }
    };
    html! { <label class="btn line file">{ "Open a file" }<input type="file" {onchange} /></label> }
}

/// A link to whatever is next on a path. A button has room for its title.
pub(crate) fn link_to_next(shell: &Shell, path: Path, next: Next, class: &'static str) -> Html {
    let (route, name, title) = match next {
        Next::Lesson(lesson) => {
            let (position, _) = path.position(&lesson.id).unwrap_or_default();
            let name = lesson
                .module()
                .filter(|_| position == 1)
                .map_or(format!("lesson {position}"), |module| format!("module {module}"));
            (lesson_route(&lesson.id, path), name, lesson.title.as_str())
        }
        Next::Summary(module) => {
            let route = Route { view: View::Summary(module), ..lesson_route("", path) };
            (route, "the summary".to_owned(), module_title(module))
        }
        Next::Task(module) => {
            let route = Route { view: View::Task(module), ..lesson_route("", path) };
            (route, "the open task".to_owned(), module_title(module))
        }
        Next::Exam(kind) => (exam_route(kind), "the assessment".to_owned(), kind.title()),
    };
    next_link(shell, route, &name, title, class)
}

fn next_link(shell: &Shell, route: Route, name: &str, title: &str, class: &'static str) -> Html {
    let content = match class.contains("btn") {
        true => {
            html! {
                <><span><small>{ format!("Next: {name}") }</small>{ plain_prose(title) }</span>{ icon("right", 16) }</>
            }
        }
        false => html! { <>{ "Skip" }<span>{ format!(" to {name}") }</span></> },
    };
    shell.link(route, class, content)
}

pub(crate) fn module_title(number: u32) -> &'static str {
    modules().iter().find(|module| module.number == number).map_or("", |module| module.title)
}

/// The link to whatever follows the open item. `None` if the item isn't in a playlist.
pub(crate) fn next_in_playlist(shell: &Shell, route: &Route, class: &'static str) -> Option<Html> {
    let list = playlist::for_route(route)?;
    let next_index = list.position(&route.view)? + 1;
    let next = list.items.get(next_index);
    let has_lessons = list.items.iter().any(|item| playlist::is_lesson(item));
    let (name, title) = match next.and_then(|item| custom_lessons::heading(item)) {
        Some((title, _)) => (format!("{} of {}", next_index + 1, list.items.len()), title),
        None if !has_lessons || playlist::skips(route, "codes") => ("the overview".into(), list.title),
        None => ("your results".into(), "Get your result code".into()),
    };
    Some(next_link(shell, playlist::route_of(route, next), &name, &title, class))
}

/// The link back to the overview, with the open item's position.
pub(crate) fn playlist_breadcrumb(shell: &Shell, route: &Route) -> Option<Html> {
    let list = playlist::for_route(route)?;
    let text = format!("{} of {} · {}", list.position(&route.view)? + 1, list.items.len(), list.title);
    Some(shell.link(playlist::route_of(route, None), "crumb link in-playlist", text.into()))
}

/// The bar above a scenario. Unlike a lesson, a scenario has no button to continue.
pub(crate) fn playlist_bar(shell: &Shell, route: &Route) -> Html {
    let (Some(breadcrumb), Some(next)) =
        (playlist_breadcrumb(shell, route), next_in_playlist(shell, route, "btn big primary next"))
    else {
        return Html::default();
    };
    html! { <nav class="playlist-bar" aria-label="Playlist">{ breadcrumb }{ next }</nav> }
}

/// The bar above an error's scenario, which leads back to the page that opened it.
pub(crate) fn error_bar(shell: &Shell, route: &Route) -> Html {
    let Some(id) = route.extra_param("from").filter(|_| !route.embed) else { return Html::default() };
    let link = shell.link(View::Errors(id).into(), "crumb link in-playlist", "Back to the error message".into());
    html! { <nav class="playlist-bar" aria-label="Error message">{ link }</nav> }
}

/// A link to an error message's page. It opens in another tab, so that the reader keeps their place.
pub(crate) fn error_link(message: &Message, label: &str) -> Html {
    html! { <a class="reference" href={format!("?error={}", message.id)} target="_blank">{ label }</a> }
}

pub(crate) fn verdict_badge(verdict: Verdict) -> Html {
    html! {
        <span class={classes!("verdict-badge", verdict.keyword())}>
            { icon(verdict.icon(), 14) }{ verdict.label() }
        </span>
    }
}

/// Downloads the text that identifies error messages, once it's needed. It's empty until then.
#[hook]
pub(crate) fn use_error_fragments(is_needed: bool) -> UseStateHandle<String> {
    let fragments = use_state(String::new);
    let setter = fragments.setter();
    use_effect_with(is_needed && fragments.is_empty(), |is_missing| {
        if *is_missing {
            fetch_static_file("errors/pages/fragments.txt", move |text| setter.set(text.unwrap_or_default()));
        }
    });
    fragments
}
