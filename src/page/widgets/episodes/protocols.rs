//! One rebalance under each protocol, with a lane for each partition on one time axis.

use super::{EpisodeAction, Protocols, waits};
use crate::base::format::format_seconds;
use crate::base::reports::EpisodeSubject;
use crate::base::{SimTime, TopicPartition};
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::panels::groups::selected_group;
use crate::widgets::stage::caption::render_caption;
use crate::widgets::text::plain_prose;
use terrarium_model::episode::{GroupRun, Knob, Lane, ProtocolComparison};
use terrarium_model::forms::Addition;
use terrarium_model::stage::controls::{Command, member_changes};
use yew::prelude::*;

/// A narrower pause has no room for its length.
const MIN_LABELED_FRACTION: f64 = 0.15;

/// Renders the changes to the selected group that a comparison can start with.
pub(super) fn choices(cluster: &Cluster) -> Html {
    let changes = selected_group(cluster).and_then(|group| {
        let changes = cluster.session.with_player(|player| {
            Knob::protocol(&group, player.scene()).map(|_| member_changes(player.scene(), &group))
        })??;
        (!changes.is_empty()).then_some((group, changes))
    });
    let Some((group, changes)) = changes else {
        let onclick = cluster.sender.callback(|_| Action::Add(Addition::Group));
        return html! {
            <>
                <h2>{ "This needs a running consumer group." }</h2>
                <p class="facts">{ "Add one, and play until its members have their partitions." }</p>
                <div class="button-row"><button class="btn line" {onclick}>{ "Add a group" }</button></div>
            </>
        };
    };

    let button = |Command { label, line }: Command| {
        let group = group.clone();
        let onclick = cluster.sender.callback(move |_| EpisodeAction::CompareAfter(group.clone(), line.clone()));
        html! { <button class="btn line" {onclick}>{ label }</button> }
    };
    html! {
        <>
            <h2>{ render_caption(&format!("What should happen to `{group}`?")) }</h2>
            <p class="facts">{ "The change runs now, and then again under each of the other rebalance protocols." }</p>
            <div class="button-row">{ for changes.into_iter().map(button) }</div>
        </>
    }
}

/// Renders the comparison, once every protocol has been run.
pub(super) fn comparison(cluster: &Cluster, protocols: &Protocols, original: &str) -> Option<Html> {
    let reruns = || protocols.finished.iter();
    let first = reruns().next()?.result.group.as_ref()?;
    let others = reruns().filter_map(|it| Some((&*it.protocol, &it.result.group.as_ref()?[1])));
    let comparison = ProtocolComparison([(original, &first[0])].into_iter().chain(others).collect());

    let (period, partitions) = (comparison.period(), comparison.partitions());
    let open = cluster.session.branches().open;
    let card = |(index, (name, run)): (usize, &(&str, &GroupRun))| {
        let rerun = index.checked_sub(1).and_then(|index| reruns().nth(index));
        let (branch, is_open) = (rerun.map(|it| it.branch), rerun.is_some_and(|it| it.branch == open));
        let mismatch = rerun.and_then(|it| it.result.mismatch.as_ref());

        let playhead = is_open.then(|| fraction(period, SimTime(cluster.session.playhead() as u64)));
        let lanes = partitions.iter().map(|tp| lane(tp, run, period, playhead, has_one_topic(&partitions)));
        let marker = |(x, label): (f64, Option<&str>)| {
            html! { <span style={format!("left: {:.2}%", x * 100.0)}>{ label.map(str::to_owned) }</span> }
        };
        let markers = html! {
            <p class="requests" aria-hidden="true">{ for comparison.markers(run).into_iter().map(marker) }</p>
        };

        let view = rerun.filter(|_| is_open && mismatch.is_none()).and_then(|it| it.result.rerun.as_ref());
        let subject = EpisodeSubject::Group(protocols.group.clone());
        let waits = view
            .and_then(|view| Some(waits::waits(cluster, view, view.outages.iter().find(|it| it.subject == subject)?)));
        html! {
            <section class={classes!("protocol", is_open.then_some("open"))}>
                <header>
                    <h3>{ name.to_string() }</h3>
                    if let Some(branch) = branch.filter(|_| !is_open) {
                        <button
                            class="link"
                            onclick={cluster.sender.callback(move |_| EpisodeAction::ShowProtocol(branch))}
                            aria-label={format!("Show {name} on the stage")}
                        >
                            { "Show" }
                        </button>
                    } else {
                        <small>{ if is_open { "On the stage" } else { "Original" } }</small>
                    }
                    if mismatch.is_none() { <p>{ render_caption(&run.summary()) }</p> }
                </header>
                if let Some(text) = mismatch {
                    <p>{ plain_prose(text) }</p>
                } else {
                    <div class="pauses">{ markers }{ for lanes }</div>
                    { waits }
                }
            </section>
        }
    };

    let hidden = first[0].lanes.len() - partitions.len();
    let is_comparable = reruns().all(|it| it.result.mismatch.is_none());
    let static_label = Knob::static_membership(&protocols.group).label;
    let add_static = cluster.sender.callback(|_| EpisodeAction::AddStaticMembership);
    Some(html! {
        <>
            <h2>{ render_caption(&comparison.headline()) }</h2>
            if is_comparable { <p class="facts">{ comparison.detail() }</p> }
            <p class="axis" aria-hidden="true">
                <span>{ format_seconds(period.0.0, 1) }</span>
                <span>{ format_seconds(period.1.0, 1) }</span>
            </p>
            { for comparison.0.iter().enumerate().map(card) }
            if reruns().all(|it| it.protocol != static_label) {
                <p><button class="link" onclick={add_static}>{ "Add static membership" }</button></p>
            }
            if hidden > 0 {
                <p class="q">{ format!("The counts include all {} partitions.", first[0].lanes.len()) }</p>
            }
        </>
    })
}

fn has_one_topic(partitions: &[&TopicPartition]) -> bool {
    partitions.windows(2).all(|pair| pair[0].topic == pair[1].topic)
}

fn fraction((start, end): (SimTime, SimTime), at: SimTime) -> f64 {
    (at.0 as f64 - start.0 as f64) / end.since(start).0 as f64
}

fn lane(
    tp: &TopicPartition,
    run: &GroupRun,
    period: (SimTime, SimTime),
    playhead: Option<f64>,
    is_short: bool,
) -> Html {
    let Some(lane) = run.lanes.iter().find(|lane| lane.partition == *tp) else { return Html::default() };
    let Lane { owners: [before, after], pauses, .. } = lane;

    let pause = |(start, end): &(SimTime, SimTime)| {
        let (left, width) = (fraction(period, *start), fraction(period, *end) - fraction(period, *start));
        let length = format_seconds(end.since(*start).0, 1);
        html! {
            <i
                style={format!("left: {:.2}%; width: {:.2}%", left * 100.0, width * 100.0)}
                title={format!("Paused for {length}")}
            >
                <span class="vh">{ "paused for " }</span>
                <span class={(width < MIN_LABELED_FRACTION).then_some("vh")}>{ length }</span>
            </i>
        }
    };
    html! {
        <>
            <b>{ if is_short { format!("P{}", tp.partition) } else { tp.to_string() } }</b>
            <div>
                <span>{ before.as_deref().unwrap_or_default().to_owned() }</span>
                { for pauses.iter().map(pause) }
                if let Some(owner) = after.as_ref().filter(|_| lane.has_moved()) {
                    <strong>{ owner.to_string() }</strong>
                }
                if let Some(at) = playhead.filter(|at| (0.0..=1.0).contains(at)) {
                    <u style={format!("left: {:.2}%", at * 100.0)}></u>
                }
            </div>
        </>
    }
}
