//! The clock's menu: the speed, what the step buttons do, breakpoints, and branches.

use super::playbar::tempo_label;
use crate::base::SimTime;
use crate::browser::icons::icon;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::panels::branches::has_zookeeper;
use crate::widgets::rail::Dropdown;
use terrarium_model::compare::Sides;
use terrarium_model::playback::{Player, Speed};
use terrarium_model::route::Dialog;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// Renders the button below the clock. `tempo` says how fast time is passing.
pub(super) fn menu(cluster: &Cluster, tempo: String) -> Html {
    let (label, face) = (format!("{tempo}. Speed and more"), html! { <>{ tempo }{ icon("down", 12) }</> });
    html! {
        <Dropdown
            name="Clock"
            class="clock-menu"
            button_class="tempo-button"
            {label}
            {face}
            focus=".clock-menu [aria-pressed=true]"
        >
            { speed_fields(cluster) }{ step_field(cluster) }{ links(cluster) }
        </Dropdown>
    }
}

fn speed_fields(cluster: &Cluster) -> Html {
    let (session, current) = (&cluster.session, cluster.session.speed());
    let is_auto = session.with_player(Player::auto_tempo).unwrap_or(true);
    let rate = |speed: Speed| session.with_player(|player| player.seconds_at(speed)).unwrap_or(1.0);

    let distance = |speed: &Speed| (rate(*speed).max(1.0 / rate(*speed)) * 1e3) as u64;
    let nearest = (0..Speed::ALL.len()).filter_map(Speed::nth).min_by_key(distance).unwrap_or(Speed::ONE);
    let set = |wants_auto: bool, speed: Speed| {
        let toggle = (wants_auto != is_auto).then_some(PlaybackAction::AutoTempo);
        move || Vec::from_iter(toggle.into_iter().chain([PlaybackAction::Speed(speed)]).map(Action::from))
    };
    let preset = |label: &'static str, wants_auto: bool, speed: Speed| {
        let (is_pressed, actions) = (wants_auto == is_auto && (is_auto || speed == current), set(wants_auto, speed));
        html! {
            <button aria-pressed={is_pressed.to_string()} onclick={cluster.sender.batch_callback(move |_| actions())}>
                { label }
            </button>
        }
    };
    let oninput = cluster.sender.callback(move |event: InputEvent| {
        let index = event.target_unchecked_into::<HtmlInputElement>().value_as_number() as usize;
        PlaybackAction::Speed(Speed::nth(index).unwrap_or(current))
    });

    let text = tempo_label(rate(current));
    html! {
        <>
            <div class="field">
                <span>{ "Speed" }</span><small>{ "Auto speeds through long waits" }</small>
                <div class="segments" role="group" aria-label="Tempo">
                    { preset("Auto", true, Speed::ONE) }
                    { preset("Slow", false, Speed::ONE) }
                    { preset("Near real time", false, nearest) }
                </div>
            </div>
            <div class="field">
                <span>{ if is_auto { "Speed during events" } else { "Or choose a fixed speed" } }</span><b>{ &text }</b>
                <input
                    type="range"
                    min="0"
                    max={(Speed::ALL.len() - 1).to_string()}
                    value={current.index().to_string()}
                    {oninput}
                    aria-label="Speed"
                    aria-valuetext={text.clone()}
                    aria-keyshortcuts="[ ]"
                />
            </div>
        </>
    }
}

fn step_field(cluster: &Cluster) -> Html {
    let button = |label: &'static str, is_every: bool| {
        let onclick = cluster.sender.callback(move |_| Action::StepEveryEvent(is_every));
        html! {
            <button {onclick} aria-pressed={(cluster.panels.steps_every_event == is_every).to_string()}>
                { label }
            </button>
        }
    };
    let (events, total) = cluster.session.with_player(|it| (it.position().steps, it.tip())).unwrap_or_default();
    let total = total.map(|tip| format!(" of {}", tip.steps)).unwrap_or_default();
    html! {
        <div class="field">
            <span>{ "Step buttons" }</span><small>{ format!("Event {events}{total}") }</small>
            <div class="segments" role="group" aria-label="Step buttons">
                { button("Notable events", false) }
                { button("Every event", true) }
            </div>
        </div>
    }
}

fn links(cluster: &Cluster) -> Html {
    let open = |label: String, dialog: Dialog| {
        let onclick = cluster.sender.callback(move |_| Action::Open(dialog.clone()));
        html! { <button class="btn line" {onclick} aria-haspopup="dialog">{ label }</button> }
    };
    let end = SimTime(cluster.session.with_player(Player::end).unwrap_or_default() as u64);
    let breakpoints = match cluster.session.breakpoints().len() {
        0 => "Breakpoints".into(),
        count => format!("Breakpoints ({count})"),
    };
    html! {
        <footer>
            <button class="btn line" onclick={cluster.sender.callback(move |_| PlaybackAction::Seek(end))}>
                { "Go to now" }
            </button>
            { open(breakpoints, Dialog::Breakpoints) }
            { open("Branches".into(), Dialog::Branches) }
            if let Some(pair) = cluster.session.branches().pair() {
                { open("Compare".into(), Dialog::Compare(Sides::Branches(pair))) }
            }
            if has_zookeeper(cluster) { { open("Compare to KRaft".into(), Dialog::Compare(Sides::Modes)) } }
        </footer>
    }
}
