//! The drawer's playback controls: play, pause, step, speed, and the simulated clock.

use crate::browser::icons::icon;
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::Cluster;
use crate::widgets::stage::breakpoints;
use terrarium_model::playback::{Player, Speed};
use web_sys::HtmlSelectElement;
use yew::prelude::*;

/// Renders the drawer's playback controls: play, pause, step, and speed.
pub(crate) fn transport(cluster: &Cluster) -> Html {
    let is_playing = cluster.session.is_playing();
    let (name, label) = if is_playing { ("pause", "Pause") } else { ("play", "Play") };
    let is_step_primary = cluster.preferences.reduced_motion && !is_playing;
    let button = |msg: fn() -> PlaybackAction, name, label: &'static str, hint, key: &'static str, class| {
        let onclick = cluster.sender.callback(move |_| msg());
        html! {
            <button class={classes!("tbtn", class)} onclick={onclick} aria-label={label} title={format!("{label} ({hint})")}
                aria-keyshortcuts={key}>{ icon(name, 20) }</button>
        }
    };
    html! {
        <div class="transport" role="group" aria-label="Playback">
            { button(|| PlaybackAction::Mark(false), "first", "Previous notable event", "Shift ←", "Shift+ArrowLeft", Some("far")) }
            { button(|| PlaybackAction::StepBack, "stepb", "Step back one event", "←", "ArrowLeft", None) }
            { button(|| PlaybackAction::Toggle, name, label, "Space", "Space", (!is_step_primary).then_some("main")) }
            { button(|| PlaybackAction::Step, "stepf", "Step forward one event", "→", "ArrowRight", is_step_primary.then_some("main")) }
            { button(|| PlaybackAction::Mark(true), "live", "Next notable event", "Shift →", "Shift+ArrowRight", Some("far")) }
            { clock(cluster) }
            { speeds(cluster) }
            { auto_tempo(cluster) }
            <span class="grow"></span>
            { undo(cluster) }
            { breakpoints::button(cluster) }
        </div>
    }
}

fn clock(cluster: &Cluster) -> Html {
    let (now, events) = cluster.session.with_player(|p: &Player| (p.now(), p.position().steps)).unwrap_or_default();
    let total_events = cluster.session.with_player(|p| p.tip().map(|tip| tip.steps)).flatten();
    html! {
        <>
            <span class="clock" role="timer" aria-label="Simulated time, in seconds" aria-live="off">
                { format!("{:.3}", now / 1e6) }<small>{ " s" }</small>
            </span>
            <span class="evn">{ format!("event {events}") }{ total_events.map(|total_events| format!(" of {total_events}")) }</span>
        </>
    }
}

fn speeds(cluster: &Cluster) -> Html {
    let chosen = cluster.session.speed();
    let button = |n: usize| {
        let speed = Speed::nth(n)?;
        let choose = cluster.sender.callback(move |_| PlaybackAction::Speed(speed));
        let label = format!("Speed {}", speed.label());
        let title = cluster.session.with_player(|p| speed_text(p, speed));
        Some(html! {
            <button onclick={choose} aria-pressed={(speed == chosen).to_string()} aria-label={label} {title}>{ speed.label() }</button>
        })
    };
    let onchange = cluster.sender.callback(move |event: Event| {
        let index = event.target_unchecked_into::<HtmlSelectElement>().selected_index();
        PlaybackAction::Speed(Speed::nth(index as usize).unwrap_or(chosen))
    });
    // A new key recreates the option, because one that the user chose ignores changes to its attribute.
    let option = |speed: Speed| {
        let selected = speed == chosen;
        html! { <option key={format!("{} {selected}", speed.index())} {selected}>{ speed.label() }</option> }
    };
    // The style sheet shows the list where the buttons don't fit.
    html! {
        <>
            <div class="seg" role="group" aria-label="Speed" aria-keyshortcuts="[ ]">{ for (0..Speed::ALL.len()).filter_map(button) }</div>
            <select aria-label="Speed" {onchange}>{ for (0..Speed::ALL.len()).filter_map(Speed::nth).map(option) }</select>
        </>
    }
}

/// Returns the tooltip for a speed.
fn speed_text(player: &Player, speed: Speed) -> String {
    let flight_note = if speed == Speed::ONE { "A message is in flight for 0.7 s. " } else { "" };
    match player.seconds_at(speed) {
        s if s < 1.0 => format!("{flight_note}One simulated second takes {:.0} s to play.", (1.0 / s).max(1.0)),
        s => format!("{flight_note}{s:.1} simulated seconds take 1 s to play."),
    }
}

/// Describes how fast simulated time is passing, such as `1 s takes 28 s` or `3 s per second`.
fn tempo_text(seconds_per_second: f64) -> String {
    match seconds_per_second {
        s if s <= 0.0 => String::new(),
        s if s < 0.95 => format!("1 s takes {:.0} s", (1.0 / s).max(2.0)),
        s => format!("{s:.0} s per second"),
    }
}

fn auto_tempo(cluster: &Cluster) -> Html {
    let (auto, seconds) =
        cluster.session.with_player(|p| (p.auto_tempo(), p.seconds_per_second())).unwrap_or((true, 0.0));
    let toggle = cluster.sender.callback(|_| PlaybackAction::AutoTempo);
    html! {
        <button class="auto" role="switch" aria-checked={auto.to_string()} onclick={toggle} aria-keyshortcuts="A" aria-label="Auto-tempo"
            title="Speed up quiet stretches and slow down for important events (A)">
            <i aria-hidden="true"></i><span>{ "Auto-tempo" }</span>
            <small aria-hidden="true">{ tempo_text(seconds) }</small>
        </button>
    }
}

fn undo(cluster: &Cluster) -> Html {
    let undoable = cluster.session.undoable();
    let button = |line: Option<String>, name, label: &'static str, key: &'static str, msg: fn() -> PlaybackAction| {
        let onclick = cluster.sender.callback(move |_| msg());
        let title = line.as_ref().map_or(format!("{label} (unavailable)"), |line| format!("{label}: {line} ({key})"));
        html! {
            <button class="tbtn" onclick={onclick} disabled={line.is_none()} aria-label={label} {title}>{ icon(name, 18) }</button>
        }
    };
    html! {
        <>
            { button(undoable.undo, "undo", "Undo the last command", "Ctrl Z", || PlaybackAction::Undo) }
            { button(undoable.redo, "redo", "Redo", "Ctrl Shift Z", || PlaybackAction::Redo) }
        </>
    }
}
