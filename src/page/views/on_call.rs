//! On call. This file has its tabs and the list of incidents.

mod errors;
mod findings;
mod paste;

pub(crate) use errors::ErrorPage;
pub(crate) use paste::PasteView;

use crate::base::format::format_stopwatch;
use crate::browser::icons::icon;
use crate::browser::url;
use crate::store::incidents::{self, Outcome};
use crate::widgets::links::{incident_chooser, random_seed};
use crate::widgets::shell::{Shell, ViewProps};
use crate::widgets::text::plain_prose;
use terrarium_course::INCIDENTS;
use terrarium_model::incident::DIFFICULTIES;
use terrarium_model::route::{Route, View};
use terrarium_model::text::{capitalize, count};
use yew::prelude::*;

const DIFFICULTY_DESCRIPTIONS: [&str; 3] = [
    "One command or log line shows the cause.",
    "The obvious fix doesn’t work.",
    "The first clues point the wrong way.",
];

#[function_component(OnCall)]
pub(crate) fn on_call(ViewProps { shell, .. }: &ViewProps) -> Html {
    let update = use_force_update();
    let refresh = Callback::from(move |()| update.force_update());
    let level = |(difficulty, description): (&str, &str)| {
        let ids: Vec<String> = INCIDENTS.iter().filter(|it| it.1 == difficulty).map(|it| it.0.into()).collect();
        list(shell, &capitalize(difficulty), description, &ids, &refresh)
    };
    let random = shell.callback(|shell| {
        let view = incidents::view(INCIDENTS[random_seed() as usize % INCIDENTS.len()].0);
        shell.visit(Route { seed: Some(random_seed()), ..view.into() });
    });
    let guide = url::manual().map(|manual| manual.replace("index.html", "teach/writing-incidents.html"));
    let custom = incidents::custom_ids();
    html! {
        <div class="course on-call">
            <main>
                { tabs(shell, &View::OnCall) }
                <h1>{ "You’re on call" }</h1>
                <p>
                    { "You get an alert, charts, logs, and a terminal. As in production, you can’t see inside the \
                       cluster until it’s over." }
                </p>
                { up_next(shell) }
                <div class="levels">
                    { for DIFFICULTIES.into_iter().zip(DIFFICULTY_DESCRIPTIONS).map(level) }
                    if !custom.is_empty() {
                        { list(shell, "Your incidents", "From files and links, oldest first.", &custom, &refresh) }
                    }
                </div>
                <p>
                    <button class="link" onclick={random}>{ "Start a random incident" }</button>
                    { " Names and numbers vary between attempts." }
                </p>
                <p>
                    { incident_chooser(shell) }
                    { " Turn your team’s postmortem into an exercise. For a template, open any incident \
                       and choose Share. " }
                    if let Some(href) = guide { <a class="link" {href}>{ "Read the guide" }</a> }
                </p>
            </main>
        </div>
    }
}

/// Offers the unfinished incident, or else the first one that the player hasn't finished.
fn up_next(shell: &Shell) -> Option<Html> {
    let title = |route: &Route| incidents::title(incidents::id(&route.view)?);
    let (route, status, label) = match incidents::unfinished().filter(|route| title(route).is_some()) {
        Some(route) => (route, "Unfinished".into(), "Resume"),
        None => {
            let (id, difficulty, _) =
                INCIDENTS.iter().find(|it| incidents::best(it.0).is_none() && is_finished(it.0) != Some(true))?;
            let status = format!("Up next · {} · About {} minutes", capitalize(difficulty), incidents::MINUTES);
            (incidents::view(id).into(), status, "Start the incident")
        }
    };
    Some(html! {
        <section class="up-next" aria-label="Up next">
            { icon("bell", 36) }<div><small>{ status }</small><h2>{ plain_prose(&title(&route)?) }</h2></div>
            { shell.link(route, "btn big primary", html! { <>{ label }{ icon("right", 16) }</> }) }
        </section>
    })
}

/// Returns whether the player has seen an incident's cause, or `None` if they haven't started it.
fn is_finished(id: &str) -> Option<bool> {
    incidents::load(&incidents::view(id).into()).map(|progress| progress.answer.is_some())
}

fn status(id: &str) -> (&'static str, String) {
    match (incidents::best(id), is_finished(id)) {
        (Some(Outcome { missed_cause: true, is_costly, .. }), _) => {
            let cost = if is_costly { " at a cost, and" } else { ", but" };
            ("started", format!("Fixed{cost} you haven’t named the right cause"))
        }
        (Some(Outcome { is_costly, hints, seconds, .. }), _) => {
            let hints =
                if hints == 0 { "without hints".into() } else { format!("with {}", count(hints.into(), "hint")) };
            (
                "solved",
                format!(
                    "Solved in {}, {hints}{}",
                    format_stopwatch(seconds),
                    if is_costly { ", but at a cost" } else { "" }
                ),
            )
        }
        (None, Some(true)) => ("", "Not fixed yet".into()),
        (None, Some(false)) => ("", "Unfinished".into()),
        (None, None) => ("", String::new()),
    }
}

fn list(shell: &Shell, heading: &str, description: &str, ids: &[String], refresh: &Callback<()>) -> Html {
    let row = |id: &String| {
        let ((class, status), title) = (status(id), incidents::title(id).unwrap_or_default());
        let content = html! {
            <><i>{ icon("check", 14) }</i><span><b>{ plain_prose(&title) }</b><small>{ status }</small></span></>
        };
        html! {
            <li>{ shell.link(incidents::view(id).into(), class, content) }{ remove_button(shell, id, refresh) }</li>
        }
    };
    let solved = ids.iter().filter(|id| incidents::best(id).is_some_and(|best| !best.missed_cause)).count();
    html! {
        <section>
            <header><h2>{ heading }</h2><small>{ format!("{solved} of {} solved", ids.len()) }</small></header>
            <p>{ description }</p><ol>{ for ids.iter().map(row) }</ol>
        </section>
    }
}

/// The button that removes a custom incident.
fn remove_button(shell: &Shell, id: &str, refresh: &Callback<()>) -> Option<Html> {
    let (file, id, shell) = (incidents::custom_file(id)?, id.to_owned(), shell.clone());
    let undo = refresh.reform(move |()| drop(incidents::receive(&file)));
    let onclick = refresh.reform(move |_| {
        incidents::replace(&id, None);
        shell.notify("The incident was removed.".into(), "Undo", undo.clone());
    });
    Some(html! { <button class="link" {onclick}>{ "Remove" }</button> })
}

fn tabs(shell: &Shell, current: &View) -> Html {
    let tab = |(view, label): (View, &'static str)| {
        let (marker, route) = ((view == *current).then_some("page"), Route::from(view));
        html! {
            <a href={route.query()} aria-current={marker} onclick={shell.link_callback(route.clone())}>{ label }</a>
        }
    };
    let entries =
        [(View::OnCall, "Incidents"), (View::Errors(String::new()), "Error messages"), (View::Explain, "Paste a log")];
    html! { <nav class="subtabs" aria-label="On call">{ for entries.map(tab) }</nav> }
}
