//! The list of episodes, what's still waiting or down, and the guarantees.

use super::EpisodeAction;
use super::waits::time_left;
use crate::base::SimTime;
use crate::base::format::{format_seconds, serial_list};
use crate::base::reports::{EpisodeSubject, Notice, NoticeKind};
use crate::browser::icons::icon;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::stage::caption::{self, tone_class};
use crate::widgets::stage::guarantees;
use crate::widgets::stage::selection::SelectAction;
use crate::widgets::stage::suggestions::Suggestion;
use crate::widgets::text::plain_prose;
use terrarium_model::episode::{EpisodeEntry, EpisodeKey, EpisodeList};
use terrarium_model::route::Dialog;
use terrarium_model::scene::Tone;
use terrarium_model::stage::controls::{Command, leadership_command, repairs};
use terrarium_model::text::{capitalize, curl_apostrophes};
use yew::prelude::*;

const MAX_NOTICES: usize = 6;

const MAX_REPAIRS: usize = 6;

pub(super) fn list(cluster: &Cluster, list: &EpisodeList) -> Html {
    let suggest = |label: &'static str, suggestion: Suggestion| {
        html! {
            <button class="btn line" onclick={cluster.sender.callback(move |_| Action::Suggest(suggestion.clone()))}>
                { label }
            </button>
        }
    };

    html! {
        <>
            if list.entries.is_empty() {
                <h2>{ "Nothing has gone wrong yet." }</h2>
                <p class="facts">{ "Break something to see who it affects, and why." }</p>
                <div class="button-row">
                    { suggest("Crash a leader", Suggestion::CrashLeader) }
                    { suggest("Add a consumer", Suggestion::AddConsumer) }
                    if cluster.has_panels() && !cluster.route.detour {
                        { suggest("Lose a record", Suggestion::LoseRecord) }
                    }
                </div>
            } else {
                <h2 class="vh">{ "Episodes" }</h2>
                <ol class="entries">{ for list.entries.iter().rev().map(|it| entry(cluster, it)) }</ol>
            }
            if let Some(at) = list.dropped_before {
                <p class="q">{ format!("Episodes before {} were dropped to save memory.", format_seconds(at.0, 1)) }</p>
            }
            { notices(cluster, list) }
            { repair_buttons(cluster) }
            if cluster.has_panels() {
                { why(cluster) }
                <div class="button-row">{ try_another(cluster) }</div>
                { super::rebalances::rebalances(cluster) }
                { guarantees::summary(cluster) }
            }
        </>
    }
}

fn entry(cluster: &Cluster, entry: &EpisodeEntry) -> Html {
    let key = entry.key;
    html! {
        <li><button onclick={cluster.sender.callback(move |_| EpisodeAction::Show(key))}>
            <span class={classes!("length", tone_class(entry.tone))}>{ &entry.name }</span>
            <b>{ plain_prose(&entry.summary) }</b>
            <small>{ plain_prose(&entry.causes) }</small>
        </button></li>
    }
}

/// Renders the other episodes in which a client is still waiting, if there are any.
pub(super) fn unfinished(cluster: &Cluster, list: &EpisodeList, open: EpisodeKey) -> Option<Html> {
    let is_unfinished = |it: &&EpisodeEntry| it.key != open && it.end == list.time && it.tone != Tone::Plain;
    let entries = Vec::from_iter(list.entries.iter().rev().filter(is_unfinished).map(|it| entry(cluster, it)));
    (!entries.is_empty()).then(|| {
        html! {
            <section class="notices">
                <h3>{ "Unfinished episodes" }</h3>
                <ol class="entries">{ for entries }</ol>
            </section>
        }
    })
}

/// Renders what an unfinished stall's own waits don't say, such as that a consumer can't commit.
pub(super) fn side_effects(list: &EpisodeList) -> Html {
    let is_listed = |it: &&Notice| {
        matches!(it.kind, NoticeKind::Uncoordinated | NoticeKind::Overworked | NoticeKind::Lagging | NoticeKind::Exited)
            || matches!(it.subject, EpisodeSubject::Group(_))
    };
    let items = Vec::from_iter(
        distinct_notices(list)
            .iter()
            .filter(is_listed)
            .take(MAX_NOTICES)
            .map(|it| html! { <li>{ notice_text(it) }</li> }),
    );
    html! {
        if !items.is_empty() { <section class="notices"><h3>{ "Also happening" }</h3><ul>{ for items }</ul></section> }
    }
}

/// Returns the notices, with a single one for the consumers that exited after the same error.
fn distinct_notices(list: &EpisodeList) -> Vec<Notice> {
    let merge = |same: &[Notice]| {
        let (mut first, others) = (same[0].clone(), same[1..].iter().map(|it| &it.name));
        if same.len() > 1 {
            first.text += &format!(" The same goes for {}.", serial_list(others, "and"));
        }
        first
    };
    list.notices.chunk_by(|a, b| a.kind == NoticeKind::Exited && a.text == b.text).map(merge).collect()
}

fn notice_text(notice: &Notice) -> Html {
    let setting = notice.setting.as_ref().map(|it| format!(" `{}` is {}.", it.name, it.value_text()));
    let remedy = notice.remedy.as_ref().map(|remedy| format!(" {remedy}"));
    let symptom = (notice.kind == NoticeKind::Uncoordinated).then(|| "It can’t commit offsets. ".to_owned());
    let text = [symptom, Some(notice.text.clone()), setting, remedy].into_iter().flatten().collect::<String>();

    // A partition's name keeps its case.
    let name = if notice.name.contains(' ') { capitalize(&notice.name) } else { notice.name.clone() };
    html! {
        <p>if !notice.starts_with_name() { <b>{ name }{ ": " }</b> }{ plain_prose(&curl_apostrophes(&text)) }</p>
    }
}

pub(super) fn try_another(cluster: &Cluster) -> Html {
    let onclick = cluster.sender.callback(|_| Action::Open(Dialog::WhatIf));
    html! {
        <button class="btn rerun" {onclick} aria-haspopup="dialog">
            { icon("branch", 15) }{ "Try another change" }
        </button>
    }
}

/// Renders the caption with a button that lists what led to it, which also works for things that aren't episodes.
pub(super) fn why(cluster: &Cluster) -> Option<Html> {
    let (subject, target) = cluster.announcer.why_target(&cluster.session)?;
    let caption = Some(caption::current(cluster)).filter(|caption| caption.is_live)?;
    let onclick = cluster.sender.callback(move |_| SelectAction::Explain(subject.clone(), target.clone()));
    Some(html! {
        <p class="why-now">
            <span><b>{ "On the stage: " }</b>{ plain_prose(&caption.headline.replace('*', "")) }</span>
            <button class="btn line" {onclick} title="What led to it">{ "Why?" }</button>
        </p>
    })
}

/// Returns whether the stage shows an earlier time than the list does.
pub(super) fn is_rewound(cluster: &Cluster, list: &EpisodeList) -> bool {
    cluster.session.playhead() + 1e6 < list.time.0 as f64
}

/// Renders whatever is waiting, idle, or dead at the end of the history.
pub(super) fn notices(cluster: &Cluster, list: &EpisodeList) -> Html {
    let item = |notice: &Notice| {
        html! {
            <li>
                { notice_text(notice) }
                { notice.deadline.and_then(|deadline| skip_button(cluster, deadline, list.time)) }
            </li>
        }
    };
    let when = if is_rewound(cluster, list) { format!("at {}", format_seconds(list.time.0, 1)) } else { "now".into() };
    let notices = distinct_notices(list);
    let others = notices.len().saturating_sub(MAX_NOTICES);
    html! {
        if !list.notices.is_empty() {
            <section class="notices">
                <h3>{ "Waiting or idle " }{ when }</h3>
                <ul>{ for notices.iter().take(MAX_NOTICES).map(item) }</ul>
                { leadership_buttons(cluster) }
                if others > 0 {
                    <p class="q">{ format!("And {others} more. Click anything to see why it’s waiting.") }</p>
                }
            </section>
        }
    }
}

/// Renders the buttons that give idle brokers something to lead.
pub(super) fn leadership_buttons(cluster: &Cluster) -> Html {
    let commands = cluster.session.with_player(|player| {
        let (scene, is_live) = (player.scene(), player.tip().is_none());
        let brokers = scene.brokers.keys().filter(|_| is_live);
        Vec::from_iter(brokers.filter_map(|id| leadership_command(scene, *id)).take(2))
    });
    let mut commands = commands.unwrap_or_default();
    commands.dedup();

    let button = |Command { label, line }: Command| {
        html! {
            <button class="btn line" onclick={cluster.sender.callback(move |_| Action::RunCommand(line.clone()))}>
                { label }
            </button>
        }
    };
    html! { if !commands.is_empty() { <div class="button-row">{ for commands.into_iter().map(button) }</div> } }
}

/// Renders the button that fast-forwards past a deadline, unless that has passed.
pub(super) fn skip_button(cluster: &Cluster, deadline: SimTime, now: SimTime) -> Option<Html> {
    let left = time_left(deadline, now);
    let onclick = cluster.sender.callback(move |_| EpisodeAction::SkipTo(deadline));
    (deadline > now).then(|| {
        html! {
            <button class="btn go" {onclick}>{ icon("stepf", 15) }{ "Skip ahead" }<small>{ left }</small></button>
        }
    })
}

/// Renders the buttons that bring back whatever is down at the playhead.
pub(super) fn repair_buttons(cluster: &Cluster) -> Html {
    let repairs = cluster.session.with_player(|player| player.tip().is_none().then(|| repairs(player.scene())));
    let repairs = repairs.flatten().unwrap_or_default();
    let button = |Command { label, line }: Command| {
        let onclick = cluster.sender.callback(move |_| Action::RunCommand(line.clone()));
        html! { <button class="btn line" {onclick}>{ icon("power", 14) }{ label }</button> }
    };
    html! {
        if !repairs.is_empty() {
            <div class="button-row still-down">
                <b>{ "Still broken" }</b>
                { for repairs.into_iter().take(MAX_REPAIRS).map(button) }
            </div>
        }
    }
}
