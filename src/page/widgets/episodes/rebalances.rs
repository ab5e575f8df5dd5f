//! A group's rebalances, request by request.

use crate::base::format::{format_log_time, format_seconds};
use crate::session::actions::PlaybackAction;
use crate::widgets::cluster::{Cluster, Sender};
use crate::widgets::panels::groups::{group_choice, selected_group};
use crate::widgets::stage::selection::SelectAction;
use terrarium_model::inspector::{Note, Round};
use yew::prelude::*;

/// Renders the selected group's rebalances, newest first.
pub(super) fn rebalances(cluster: &Cluster) -> Option<Html> {
    let group = selected_group(cluster)?;
    let report = cluster.session.rebalances().filter(|report| report.group == group);
    let rounds = report.iter().flat_map(|report| report.rounds.iter().enumerate().rev());
    Some(html! {
        <details class="rounds">
            <summary>{ "Rebalances, request by request" }</summary>
            { cluster.session.with_player(|player| group_choice(cluster, player.scene(), &group)) }
            { for rounds.map(|(n, it)| round(&cluster.sender, n, it)) }
        </details>
    })
}

fn round(sender: &Sender, n: usize, round: &Round) -> Html {
    let noun = if round.is_of_consumers { "Epoch" } else { "Generation" };
    let generation = round.generation.map_or("Rebalance".into(), |generation| format!("{noun} {generation}"));
    let duration_text = match round.to {
        Some(to) => {
            format!(
                "{} s to {} s, {}",
                format_log_time(round.from.0),
                format_log_time(to.0),
                format_seconds(to.0 - round.from.0, 3)
            )
        }
        None => format!("since {} s", format_log_time(round.from.0)),
    };
    let reason =
        round.reason.as_deref().map(|reason| format!(": {}", reason.trim_end_matches('.'))).unwrap_or_default();
    html! {
        <details key={n}>
            <summary><b>{ generation }</b>{ format!(", {duration_text}{reason}") }</summary>
            <ol class="log">{ for round.notes.iter().map(|note| note_item(sender, note)) }</ol>
        </details>
    }
}

fn note_item(sender: &Sender, note: &Note) -> Html {
    let (at, id) = (note.at, note.id);
    let seek = sender.callback(move |_| PlaybackAction::Seek(at));
    let inspect = sender.callback(move |_| SelectAction::GoToMessage(id, at));
    html! {
        <li key={id.0} class={(!note.is_message).then_some("notable")}>
            <button class="link" onclick={seek} title="Go to this moment">
                <time>{ format_log_time(at.0) }</time>
            </button>
            if note.is_message {
                <button class="link" onclick={inspect} title="Go to this message and inspect it">{ &note.text }</button>
            } else {
                { &note.text }
            }
        </li>
    }
}
