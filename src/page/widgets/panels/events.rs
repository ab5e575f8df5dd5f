//! The first page of the Events tab: changes, log lines, and messages in one list.

use crate::base::SimTime;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::filter::FilterField;
use crate::widgets::stage::selection::SelectAction;
use terrarium_model::events::{Event, EventFilter, merge};
use terrarium_model::logs::LogFilter;
use terrarium_model::playback::Player;
use terrarium_model::scene::Scene;
use terrarium_model::stage::Selection;
use yew::prelude::*;

pub(super) fn events(cluster: &Cluster) -> Html {
    let options = &cluster.selection.events_filter;
    let change = |edit: fn(&mut EventFilter, String)| {
        let options = options.clone();
        cluster.sender.callback(move |text| {
            let mut options = options.clone();
            edit(&mut options, text);
            SelectAction::FilterEvents(options)
        })
    };
    let toggle = |label: &'static str, is_pressed: bool, edit| {
        html! {
            <button aria-pressed={is_pressed.to_string()} onclick={change(edit).reform(|_| String::new())}>
                { label }
            </button>
        }
    };

    let episode = cluster.open_episode_period();
    let field = FilterField {
        label: "Filter events",
        placeholder: "Filter",
        text: &options.text,
        on_change: change(|options, text| options.text = text),
    };
    let period_toggle = html! {
        if episode.is_some() {
            <div class="sources">
                { toggle("This episode", options.is_episode_only, |it, _| it.is_episode_only ^= true) }
            </div>
        }
    };
    let source_toggles = html! {
        <div class="sources" role="group" aria-label="Sources">
            { toggle("Changes", !options.hides_changes, |it, _| it.hides_changes ^= true) }
            { toggle("Logs", !options.hides_logs, |it, _| it.hides_logs ^= true) }
            { toggle("Requests", !options.hides_requests, |it, _| it.hides_requests ^= true) }
            { toggle("Show routine", options.shows_routine, |it, _| it.shows_routine ^= true) }
        </div>
    };

    let now = SimTime(cluster.session.playhead().ceil() as u64);
    let period = episode.filter(|_| options.is_episode_only).map_or((SimTime::ZERO, now), |it| (it.0, it.1.min(now)));
    let log_filter =
        LogFilter { process: String::new(), only_warnings: !options.shows_routine, text: options.text.clone() };
    let logs = cluster.session.logs(&log_filter);
    let rows = |player: &Player| {
        let changes = player.lines().iter().map(|(_, line)| Event::Change(line));
        let logged_since = player.lines().iter().next().map_or(now, |(_, line)| line.at);
        let earlier = player.timeline().marks().iter().filter(|mark| mark.at < logged_since).map(Event::Mark);
        let sources = earlier
            .chain(changes)
            .chain(logs.rows.iter().map(|row| Event::Log(&row.line)))
            .chain(player.messages().iter().map(Event::Message));
        let events = merge(sources, options, period, player.scene());
        Vec::from_iter(events.into_iter().take(super::MAX_LIST_ROWS).map(|event| row(cluster, event, player.scene())))
    };

    let rows = cluster.session.with_player(rows).unwrap_or_default();
    html! {
        <>
            { field.view(period_toggle) }
            { source_toggles }
            if rows.is_empty() && !options.text.trim().is_empty() {
                { field.no_match("events", "Only the latest ones are searched. Rewind to find earlier ones.") }
            } else {
                <ol class="log">{ for rows }</ol>
                <p class="q">{ "Only the latest events are listed. Filter or rewind to see earlier ones." }</p>
            }
        </>
    }
}

fn row(cluster: &Cluster, event: Event<'_>, scene: &Scene) -> Html {
    let (class, text) = match event {
        Event::Change(line) => (super::weight_class(line.weight), html! { { line.text.clone() } }),
        Event::Mark(mark) => ("notable", html! { { mark.text.clone() } }),
        Event::Log(line) => {
            ("", html! { <code>{ format!("{} [{}] {}", line.level, line.process, line.message) }</code> })
        }
        Event::Message(packet) => {
            let id = packet.id;
            let inspect = cluster
                .sender
                .batch_callback(move |_| [Action::Play(false), SelectAction::Inspect(Selection::Packet(id)).into()]);
            let kind = if packet.response { "response" } else { "request" };
            let route = format!(" from {} to {}. ", scene.host_name(packet.from), scene.host_name(packet.to));
            let text = html! {
                <span>
                    <button class="link" onclick={inspect}>{ format!("{} {kind}", packet.api) }</button>{ route }
                    <span class={packet.is_rejection().then_some("bad")}>{ packet.summary() }</span>
                </span>
            };
            ("", text)
        }
    };

    html! { <li {class}>{ super::time_button(cluster, event.at()) }{ text }</li> }
}
