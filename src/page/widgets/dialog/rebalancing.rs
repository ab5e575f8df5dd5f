//! The dialog that compares Kafka's rebalance protocols, by showing the same membership change under each on a shared
//! time axis.

use crate::base::SortedSet;
use crate::base::format::format_seconds;
use crate::base::reports::{MemberChange, PartitionOutcome, Rebalancing, Trial, TrialResult};
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::dialog;
use crate::widgets::terms::link_terms;
use std::fmt::Write as _;
use terrarium_model::route::Dialog;
use yew::prelude::*;

/// The chart's width.
const WIDTH: f64 = 640.0;

/// The height of a partition's row.
const ROW_HEIGHT: f64 = 16.0;

/// The width of the labels on the left.
const LABEL_WIDTH: f64 = 70.0;

/// How many seconds to show before the change.
const SECONDS_BEFORE: f64 = 1.0;

/// How many seconds to show after the last group has settled.
const SECONDS_AFTER: f64 = 2.0;

/// The number of consumer colors.
const COLOR_COUNT: usize = 5;

/// The changes that can be compared.
const CHANGES: [(MemberChange, &str); 4] = [
    (MemberChange::Joins, "joins"),
    (MemberChange::Leaves, "leaves"),
    (MemberChange::Restarts, "restarts"),
    (MemberChange::Dies, "crashes"),
];

/// Returns the user's own group, if it has simulated consumers.
pub(crate) fn user_group(cluster: &Cluster) -> Option<String> {
    let group = crate::widgets::panels::groups::selected_group(cluster)?;
    let has_members =
        cluster.session.with_player(|p| p.scene().consumers.values().any(|it| it.group.as_ref() == Some(&group)))?;
    has_members.then(|| group.to_string())
}

/// Returns the trial for a change, with a small example group in case the user has none.
pub(crate) fn trial(change: MemberChange) -> Trial {
    Trial { change, members: if change == MemberChange::Joins { 2 } else { 3 }, partitions: 6, seed: 1 }
}

pub(crate) fn dialog(change: MemberChange, cluster: &Cluster) -> Html {
    let close = cluster.sender.callback(|()| Action::Close);
    let close_click = close.reform(|_: MouseEvent| ());
    let buttons = html! { <button class="btn line first" onclick={close_click}>{ "Close" }</button> };
    let choice = |(option, text): (MemberChange, &'static str)| {
        let choose = cluster.sender.callback(move |_: MouseEvent| Action::Open(Dialog::Rebalancing(option)));
        html! { <button aria-pressed={(option == change).to_string()} onclick={choose}>{ text }</button> }
    };
    let results = cluster.session.trial_results();
    let span = axis_seconds(&results);
    let lane = |protocol: Rebalancing| {
        let result = results.iter().find(|(other, _)| *other == protocol).map(|(_, result)| result);
        lane(protocol, result, span)
    };
    let group_description = user_group(cluster).map_or("an example group".into(), |group| {
        format!("a copy of {group}, with its topics, traffic, and timeouts")
    });
    let body = html! {
        <div class="rebalancing">
            <p>{ link_terms(&format!("Each run uses {group_description}. Only the rebalance protocol is different.")) }</p>
            <div class="what">{ "A member " }<div class="seg" role="group" aria-label="A member">{ for CHANGES.into_iter().map(choice) }</div></div>
            { for Rebalancing::COMPARED.into_iter().map(lane) }
        </div>
    };
    dialog::frame("How a group rebalances", close, body, buttons)
}

/// Returns how many seconds after the change the shared time axis ends.
fn axis_seconds(results: &[(Rebalancing, TrialResult)]) -> f64 {
    let settled = results.iter().filter_map(|(_, result)| result.settled()).map(|span| span.0 as f64 / 1e6);
    settled.fold(3.0, f64::max) + SECONDS_AFTER
}

/// Returns a protocol's name and a one-line description.
fn title(protocol: Rebalancing) -> (&'static str, &'static str) {
    match protocol {
        Rebalancing::Eager => ("Classic, eager", "All members stop, and every partition is reassigned."),
        Rebalancing::Cooperative => ("Classic, cooperative", "Only the partitions that move are paused."),
        Rebalancing::Static => {
            ("Static membership", "Like eager, but a member keeps its partitions until its session times out.")
        }
        Rebalancing::Consumer => {
            ("Consumer protocol", "The coordinator assigns partitions, and only those that move are paused.")
        }
    }
}

fn lane(protocol: Rebalancing, result: Option<&TrialResult>, span: f64) -> Html {
    let (name, description) = title(protocol);
    html! {
        <section class="sec" key={protocol.name()}>
            <h3>{ name }</h3>
            <p class="q">{ description }</p>
            if let Some(result) = result {
                <p><b>{ summary(result) }</b></p>
                { chart(result, span, name) }
            } else {
                <p role="status">{ "Running…" }</p>
            }
        </section>
    }
}

/// Summarizes a trial's result.
fn summary(result: &TrialResult) -> String {
    if result.partitions.is_empty() {
        return "The group didn’t read any partitions in this run.".into();
    }
    let count = |predicate: fn(&PartitionOutcome) -> bool| {
        result.partitions.iter().filter(|outcome| predicate(outcome)).count()
    };
    let (stopped, moved) = (count(|outcome| outcome.unread.0 > 0), count(PartitionOutcome::has_moved));
    let duplicates: u64 = result.partitions.iter().map(|outcome| outcome.again).sum();
    let total = terrarium_model::text::count(result.partitions.len() as i64, "partition");
    let mut text = format!("In this run, {moved} of {total} moved. ");
    match stopped {
        0 => text.push_str("Every partition always had a consumer"),
        _ => {
            let longest = format_seconds(result.longest_unread().0, 1);
            write!(text, "{stopped} had no consumer for up to {longest}").expect("writing to a String can't fail");
        }
    }
    match duplicates {
        0 => text.push('.'),
        1 => text.push_str(". 1 record was processed twice."),
        _ => write!(text, ". {duplicates} records were processed twice.").expect("writing to a String can't fail"),
    }
    text
}

/// Draws which consumer read each partition, and when.
fn chart(result: &TrialResult, span: f64, name: &'static str) -> Html {
    let height = ROW_HEIGHT * result.partitions.len() as f64 + 18.0;
    let x = |at: f64| LABEL_WIDTH + (at + SECONDS_BEFORE) / (span + SECONDS_BEFORE) * (WIDTH - LABEL_WIDTH);
    let since = |at: crate::base::SimTime| (at.0 as f64 - result.at.0 as f64) / 1e6;
    let intervals = result.partitions.iter().flat_map(|outcome| &outcome.readings);
    // Sorted, so that a consumer has the same color in every chart.
    let names: SortedSet<&str> = intervals.map(|interval| &*interval.consumer).collect();
    let row = |(n, outcome): (usize, &PartitionOutcome)| {
        let y = n as f64 * ROW_HEIGHT;
        let interval = |interval: &crate::base::reports::ConsumerInterval| {
            let from = x(since(interval.from).max(-SECONDS_BEFORE));
            let to = x(interval.to.map_or(span, since).min(span));
            let index = names.iter().position(|name| **name == *interval.consumer).unwrap_or(0);
            let class = format!("reader r{}", index % COLOR_COUNT);
            (to > from).then(|| html! {
                <g>
                    <rect {class} x={from.to_string()} y={(y + 2.0).to_string()} width={(to - from).to_string()} height={(ROW_HEIGHT - 4.0).to_string()} />
                    if to - from > 22.0 { <text class="who" x={(from + 4.0).to_string()} y={(y + 12.0).to_string()}>{ interval.consumer.to_string() }</text> }
                </g>
            })
        };
        html! {
            <g>
                <text x="0" y={(y + 12.0).to_string()}>{ outcome.partition.to_string() }</text>
                <rect class="gap" x={LABEL_WIDTH.to_string()} y={(y + 2.0).to_string()} width={(WIDTH - LABEL_WIDTH).to_string()} height={(ROW_HEIGHT - 4.0).to_string()} />
                { for outcome.readings.iter().filter_map(interval) }
            </g>
        }
    };
    let bottom = height - 4.0;
    let tick = |second: i32| {
        html! { <text class="tick" x={x(second.into()).to_string()} y={bottom.to_string()}>{ format!("{second} s") }</text> }
    };
    let step = if span > 60.0 {
        30
    } else if span > 10.0 {
        5
    } else {
        1
    };
    let change_x = x(0.0).to_string();
    html! {
        <svg viewBox={format!("0 0 {WIDTH} {height}")} role="img" aria-label={format!("{name}: each partition’s consumer over time")}>
            { for result.partitions.iter().enumerate().map(row) }
            <line x1={change_x.clone()} x2={change_x} y1="0" y2={(height - 16.0).to_string()} />
            { for (0..span as i32).step_by(step).map(tick) }
        </svg>
    }
}
