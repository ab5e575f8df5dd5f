//! An episode in presenter mode: its headline and bar above the stage, and its diagram next to the stage.

use super::{EpisodeAction, detail, diagram, list, rerun, waits};
use crate::base::SimTime;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::presentation::keep_focus;
use crate::widgets::stage::caption::{render_caption, tone_class};
use crate::widgets::text::plain_prose;
use terrarium_model::episode::{EpisodeView, Outage};
use terrarium_model::route::Tab;
use yew::prelude::*;

/// The drawer's smallest text is 12 px, and a slide's is 22 px in a window of this size.
const ZOOM: f64 = 22.0 / 12.0;
const SLIDE_SIZE: (f64, f64) = (1280.0, 720.0);

/// The diagram's share of the window's width.
const DIAGRAM_WIDTH: f64 = 0.54;

/// The height of everything above and below the diagram, before it's zoomed.
const OTHER_HEIGHT: f64 = 150.0;

fn zoom(cluster: &Cluster) -> f64 {
    (ZOOM * (cluster.canvas.width / SLIDE_SIZE.0).min(cluster.canvas.height / SLIDE_SIZE.1)).max(1.0)
}

/// Renders the button that shows or hides the episode, once there is one.
pub(crate) fn toggle(cluster: &Cluster) -> Html {
    let is_open = cluster.route.tab == Tab::Episodes;
    let onclick = cluster.sender.callback(move |_| Action::Tab(if is_open { Tab::Closed } else { Tab::Episodes }));

    // A lesson answers in a detour, which ends at the playhead.
    let has_episode = match cluster.session.is_for_lessons() {
        true if !cluster.offers_detour() => false,
        true => {
            let (list, now) = (cluster.session.episodes(None), cluster.session.playhead());
            list.entries.iter().any(|entry| (entry.key.start.0 as f64) < now)
        }
        false => cluster.episode_list().open.is_some(),
    };
    html! {
        if has_episode {
            <button class="btn line" {onclick} onmousedown={keep_focus()} aria-pressed={is_open.to_string()}
                title="Show what happened, and where the time went">{ "Why?" }</button>
        }
    }
}

pub(crate) fn heading(cluster: &Cluster) -> Html {
    let list = cluster.episode_list();
    let content = match (&cluster.episodes.rerun, &list.open) {
        (Some(it), _) => rerun::summary(cluster, it),
        (None, Some(view)) => {
            let outage = detail::chosen_outage(cluster, view);
            let skip = outage.and_then(|it| list::skip_button(cluster, it.deadline()?, list.time));
            html! {
                <>
                    <div class="title">
                        <h2 class={tone_class(view.entry.tone)}>{ render_caption(&detail::headline(view, outage)) }</h2>
                        { skip }{ next_client(cluster, view, outage) }
                    </div>
                    if let Some(outage) = outage {
                        { longest_wait(cluster, view, outage) }
                    } else {
                        { detail::hasty_producers(cluster, view) }
                    }
                </>
            }
        }
        (None, None) => Html::default(),
    };
    html! {
        <header class="episode presented" style={format!("zoom: {:.3}", zoom(cluster))}>
            <h1 class="vh">{ "What happened" }</h1>
            { content }
        </header>
    }
}

fn next_client(cluster: &Cluster, view: &EpisodeView, outage: Option<&Outage>) -> Option<Html> {
    let index = view.outages.iter().position(|it| Some(it) == outage).map_or(0, |index| index + 1);
    let next = view.outages.get(index).or(view.outages.first().filter(|_| view.harm.lost == 0));
    let (key, label) = (next.map(|it| (it.kind, it.client.clone())), next.map_or("lost records", |it| &it.client));

    let onclick = cluster.sender.callback(move |_| EpisodeAction::Choose(key.clone()));
    let button =
        html! { <button class="btn line" {onclick} onmousedown={keep_focus()}>{ format!("Show {label}") }</button> };
    (next != outage).then_some(button)
}

/// There's room for only one wait's sentence and setting.
fn longest_wait(cluster: &Cluster, view: &EpisodeView, outage: &Outage) -> Html {
    let longest = outage.segments.iter().max_by_key(|segment| segment.tenths);
    html! {
        <>
            { waits::bar(cluster, outage, outage.length_to_deadline(), true) }
            if let Some(segment) = longest {
                <div class="wait">
                    <span class={classes!("length", segment.kind.css_class())}>{ segment.length_text() }</span>
                    <p>{ plain_prose(&segment.wait.text) }</p>
                    { waits::setting(cluster, view, outage, segment) }
                </div>
            }
        </>
    }
}

/// Renders the lost records, or as many of the diagram's rows around the playhead as fit. A rerun has its trade-off
/// here.
pub(crate) fn figure(cluster: &Cluster) -> Html {
    let (list, zoom) = (cluster.episode_list(), zoom(cluster));
    let (width, height) = (cluster.canvas.width * DIAGRAM_WIDTH / zoom, cluster.canvas.height / zoom - OTHER_HEIGHT);
    let content = match (&cluster.episodes.rerun, &list.open) {
        (Some(it), _) => it.result.as_ref().is_some_and(Result::is_ok).then(|| rerun::trade_off(cluster, it)),
        (None, view) => view.as_ref().and_then(|view| {
            let chosen = detail::chosen_outage(cluster, view);
            let steps = |outage: &Outage| {
                let rows = outage.diagram.excerpt(SimTime(cluster.session.playhead().ceil() as u64), height);
                diagram::with_width(cluster, view.entry.key, &rows, width - 8.0)
            };
            let logs = chosen.is_none().then(|| detail::lost_records(cluster, view)).flatten();
            logs.or_else(|| chosen.or(view.outages.first()).map(steps))
        }),
    };
    html! { <div class="episode figure" style={format!("zoom: {zoom:.3}; width: {width:.0}px")}>{ content }</div> }
}
