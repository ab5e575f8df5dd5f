//! One episode: its headline, a tile for each client, and the chosen client's waits or lost records.

use super::{EpisodeAction, diagram, list, waits};
use crate::base::format::{count, format_seconds};
use crate::base::reports::{EpisodeSubject, Harm};
use crate::browser::download;
use crate::browser::icons::icon;
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::stage::caption::{render_caption, tone_class};
use crate::widgets::text::plain_prose;
use terrarium_model::episode::{DivergedLogs, EpisodeList, EpisodeView, Knob, LoggedRecord, Outage};
use terrarium_model::route::Dialog;
use yew::prelude::*;

pub(super) fn detail(cluster: &Cluster, list: &EpisodeList, view: &EpisodeView) -> Html {
    let outage = chosen_outage(cluster, view);
    let others = list::unfinished(cluster, list, view.entry.key);
    let is_harmless = view.outages.is_empty() && view.harm == Harm::default();
    let is_rewound = outage.is_some_and(|it| it.end.is_none()) && list::is_rewound(cluster, list);
    let headline = match others {
        Some(_) if is_harmless => "This change hasn’t stalled any client.".into(),
        _ if is_rewound => format!("At {}: {}", format_seconds(list.time.0, 1), headline(view, outage)),
        _ => headline(view, outage),
    };

    let notes = outage.into_iter().flat_map(|outage| outage.notes.clone());
    let when = is_rewound.then(|| "The stage shows an earlier time.".to_owned());
    let facts = when.into_iter().chain(answers(cluster, view)).chain(notes).chain(view.facts.clone());

    // An outage's waits are the answer, so they come before any background.
    let background = view.background.iter().filter(|_| outage.is_none()).cloned();
    let facts = Vec::from_iter(facts.chain(background)).join(" ");
    let is_latest = list.entries.last().is_some_and(|entry| entry.key == view.entry.key);
    html! {
        <>
            <h2 class={tone_class(view.entry.tone)}>{ render_caption(&headline) }</h2>
            if !facts.is_empty() { <p class="facts">{ plain_prose(&facts) }</p> }
            { tiles(cluster, view, outage, &|it| it.partitions.clone()) }
            if let Some(outage) = outage {
                { outage_detail(cluster, list, view, outage) }
            } else if view.harm.lost > 0 {
                { loss(cluster, view) }
            }
            { others }
            if outage.is_some_and(|it| it.end.is_none()) {
                { list::side_effects(list) }
            } else if is_latest { { list::notices(cluster, list) }{ list::repair_buttons(cluster) } }
            if cluster.has_panels() { { list::why(cluster) }{ footer(cluster, view, outage) } }
        </>
    }
}

pub(super) fn headline(view: &EpisodeView, outage: Option<&Outage>) -> String {
    match outage {
        Some(outage) => outage.headline.clone(),
        None if view.harm.lost > 0 => {
            let were = if view.harm.lost == 1 { "was" } else { "were" };
            format!("*{} {were} lost.*", count(view.harm.lost as i64, "acknowledged record"))
        }
        None => view.entry.summary.clone(),
    }
}

/// Returns the outage to show. Lost records come first, and then a client that's stuck.
pub(super) fn chosen_outage<'a>(cluster: &Cluster, view: &'a EpisodeView) -> Option<&'a Outage> {
    let first = view.outages.iter().find(|it| it.is_stuck()).or(view.outages.first());
    match &cluster.episodes.tile {
        Some(Some((kind, client))) => view.outages.iter().find(|it| (it.kind, &it.client) == (*kind, client)).or(first),
        _ => first.filter(|_| view.harm.lost == 0),
    }
}

/// Returns who took over, or who got which partitions, if that belongs to this episode.
fn answers(cluster: &Cluster, view: &EpisodeView) -> Vec<String> {
    let activity = cluster.session.activity();
    let causes = view.entry.key.start..=view.entry.last_cause_at;

    // These follow the playhead, so they would contradict a headline that's about the whole history.
    let is_current = cluster.session.playhead() >= view.entry.end.0 as f64 && !view.is_ongoing();
    let own = [&activity.takeover, &activity.rebalance].into_iter().flatten().filter(|it| causes.contains(&it.since));
    own.filter(|_| is_current).map(|answer| answer.text.clone()).collect()
}

/// Renders the buttons that choose a client. `remark` returns the small text next to a length.
pub(super) fn tiles(
    cluster: &Cluster,
    view: &EpisodeView,
    chosen: Option<&Outage>,
    remark: &dyn Fn(&Outage) -> String,
) -> Html {
    let tile = |outage: Option<&Outage>, name: &str, value: String, remark: String| {
        let key = outage.map(|it| (it.kind, it.client.clone()));
        let is_pressed = key == chosen.map(|it| (it.kind, it.client.clone()));
        html! {
            <button
                aria-pressed={is_pressed.to_string()}
                onclick={cluster.sender.callback(move |_| EpisodeAction::Choose(key.clone()))}
            >
                <span>{ name.to_owned() }</span>
                <b class={outage.is_none().then_some("bad")}>{ value }</b>
                <small>{ remark }</small>
            </button>
        }
    };
    let lost = (view.harm.lost > 0).then(|| tile(None, "Records", format!("{} lost", view.harm.lost), String::new()));
    let outages = view.outages.iter().map(|it| tile(Some(it), &it.client, it.short_length_text(), remark(it)));
    html! {
        if view.outages.len() + usize::from(lost.is_some()) > 1 {
            <div class="tiles" role="group" aria-label="Clients">{ for lost.into_iter().chain(outages) }</div>
        }
    }
}

fn outage_detail(cluster: &Cluster, list: &EpisodeList, view: &EpisodeView, outage: &Outage) -> Html {
    let remedy = outage.segments.last().and_then(|segment| segment.wait.remedy.as_ref());
    let skip = outage.deadline().and_then(|deadline| list::skip_button(cluster, deadline, list.time));
    html! {
        <>
            { waits::bar(cluster, outage, outage.length_to_deadline(), true) }
            { waits::waits(cluster, view, outage) }
            if outage.end.is_none() {
                <div class="ends">
                    if let Some(remedy) = remedy.filter(|_| !outage.is_idle()) { <p>{ plain_prose(remedy) }</p> }
                    if let Some(skip) = skip { <div class="button-row">{ skip }</div> }
                    if !cluster.session.is_playing() && outage.length.0 == 0 {
                        <p>{ "Time is paused. Click Play to see what happens." }</p>
                    }
                    if outage.is_idle() { { list::leadership_buttons(cluster) } }
                    { list::repair_buttons(cluster) }
                </div>
            }
            { protocols(cluster, outage) }
            { diagram::diagram(cluster, view.entry.key, &outage.diagram) }
            if !view.background.is_empty() { <p class="facts">{ plain_prose(&view.background.join(" ")) }</p> }
        </>
    }
}

/// Offers the other rebalance protocols, if a group had to rebalance.
fn protocols(cluster: &Cluster, outage: &Outage) -> Option<Html> {
    let EpisodeSubject::Group(group) = &outage.subject else { return None };
    let has_rebalanced = cluster.session.with_player(|player| {
        let end = outage.start + outage.length + crate::base::SimDuration::from_secs(1);
        player.timeline().assignments_of(group).iter().any(|it| it.at <= end && it.at.0 + 5_000_000 >= outage.start.0)
    });
    let knob = cluster.session.with_player(|player| Knob::protocol(group, player.scene()))??;

    let group = group.clone();
    let onclick = cluster.sender.callback(move |_| EpisodeAction::CompareProtocols(group.clone()));
    let compare = html! { <button class="btn rerun" {onclick}>{ icon("branch", 15) }{ "Compare protocols" }</button> };
    has_rebalanced?.then(|| waits::knob(cluster, knob, compare))
}

fn loss(cluster: &Cluster, view: &EpisodeView) -> Html {
    html! {
        <>
            { lost_records(cluster, view) }
            { hasty_producers(cluster, view) }
            { view.outages.first().map(|outage| diagram::diagram(cluster, view.entry.key, &outage.diagram)) }
        </>
    }
}

pub(super) fn hasty_producers(cluster: &Cluster, view: &EpisodeView) -> Html {
    let producer = |(name, acks): &(std::sync::Arc<str>, i16)| {
        let text = format!("`{name}` didn’t wait for the followers to fetch its records.");
        html! {
            <div class="hasty">
                <p>{ plain_prose(&text) }</p>
                { waits::knob(cluster, Knob::acks(name, *acks), Html::default()) }
            </div>
        }
    };
    view.hasty_producers.iter().map(producer).collect()
}

pub(super) fn lost_records(cluster: &Cluster, view: &EpisodeView) -> Option<Html> {
    cluster.session.lost_records(view.loss?, view.entry.end).as_deref().map(diverged_logs)
}

fn diverged_logs(logs: &DivergedLogs) -> Html {
    let row = |(offset, [old, new]): &(i64, [Option<LoggedRecord>; 2])| {
        let is_lost = *offset >= logs.diverges_at && old != new;

        // A record that was never acknowledged is truncated too, but its producer can still resend it.
        let fate = if logs.lost.contains(offset) { "lost" } else { "truncated" };
        let cell = |record: &Option<LoggedRecord>, is_lost: bool| match record {
            Some((text, _)) if is_lost => html! { <td class="lost"><span><b>{ text }</b>{ fate }</span></td> },
            Some((text, epoch)) => html! { <td><span><b>{ text }</b>{ format!("epoch {epoch}") }</span></td> },
            None => html! { <td class="q">{ "No record yet" }</td> },
        };
        html! {
            <>
                if *offset == logs.diverges_at {
                    <tr class="divergence"><td colspan="3">{ "The logs diverge here" }</td></tr>
                }
                <tr><th scope="row">{ *offset }</th>{ cell(old, is_lost) }{ cell(new, false) }</tr>
            </>
        }
    };
    let [old, new] = logs.brokers;
    html! {
        <table class="diverged">
            <caption>
                { format!("{} lost {}.", logs.partition, count(logs.acknowledged as i64, "acknowledged record")) }
            </caption>
            <thead>
                <tr>
                    <th scope="col">{ "Offset" }</th>
                    <th scope="col"><b>{ format!("Broker {old}") }</b>{ " old leader" }</th>
                    <th scope="col"><b>{ format!("Broker {new}") }</b>{ " new leader" }</th>
                </tr>
            </thead>
            <tbody>{ for logs.rows.iter().map(row) }</tbody>
        </table>
    }
}

fn footer(cluster: &Cluster, view: &EpisodeView, outage: Option<&Outage>) -> Html {
    let save = outage.cloned().map(|outage| {
        let causes = view.entry.causes.clone();
        move |_| download::save_bytes("kafka-terrarium-episode.svg", outage.image(&causes).as_bytes())
    });

    // A link opens the episode at its moment, so the playhead has to be in this one.
    let (key, end) = (view.entry.key, view.entry.end);
    let is_inside = (key.start.0 as f64..=end.0 as f64).contains(&cluster.session.playhead());
    let share = cluster.sender.batch_callback(move |_| {
        (!is_inside).then(|| EpisodeAction::Replay(key).into()).into_iter().chain([Action::Open(Dialog::Share)])
    });
    html! {
        <footer class="button-row">
            { list::try_another(cluster) }
            <button class="btn line" onclick={share} aria-haspopup="dialog">{ "Link to this episode" }</button>
            if let Some(onclick) = save { <button class="btn line" {onclick}>{ "Save as an image" }</button> }
        </footer>
    }
}
