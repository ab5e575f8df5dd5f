//! The dialog that compares Kafka's rebalance protocols, by showing the same membership change under each on a shared
//! time axis.

use crate::base::SortedSet;
use crate::base::reports::{MemberChange, PartitionOutcome, Rebalancing, Trial, TrialResult};
use crate::widgets::cluster::{Action, Cluster};
use crate::widgets::dialog;
use crate::widgets::terms::marked;
use std::fmt::Write as _;
use terrarium_model::route::Dialog;
use yew::prelude::*;

/// The chart's width, the height of a partition's row, and the width of the labels on the left.
const WIDTH: f64 = 640.0;

const ROW: f64 = 16.0;

const NAME: f64 = 70.0;

/// How many seconds to show before the change, and after the last group has settled.
const BEFORE: f64 = 1.0;

const AFTER: f64 = 2.0;

/// The number of consumer colors.
const COLORS: usize = 5;

/// The changes that can be compared.
const CHANGES: [(MemberChange, &str); 4] = [
    (MemberChange::Joins, "joins"),
    (MemberChange::Leaves, "leaves"),
    (MemberChange::Restarts, "restarts"),
    (MemberChange::Dies, "crashes"),
];

/// Returns the user's own group, if it has simulated consumers.
pub(crate) fn own_group(cluster: &Cluster) -> Option<String> {
    let group = crate::widgets::panels::groups::chosen(cluster)?;
    let has_members =
        cluster.session.with(|p| p.scene().consumers.values().any(|it| it.group.as_ref() == Some(&group)))?;
    has_members.then(|| group.to_string())
}

/// Returns the trial for a change, with a small example group in case the user has none.
pub(crate) fn trial(change: MemberChange) -> Trial {
    Trial { change, members: if change == MemberChange::Joins { 2 } else { 3 }, partitions: 6, seed: 1 }
}

pub(crate) fn dialog(change: MemberChange, cluster: &Cluster) -> Html {
    let close = cluster.sender.callback(|()| Action::Close);
    let shut = close.reform(|_: MouseEvent| ());
    let buttons = html! { <button class="btn line first" onclick={shut}>{ "Close" }</button> };
    let choice = |(of, text): (MemberChange, &'static str)| {
        let choose = cluster.sender.callback(move |_: MouseEvent| Action::Open(Dialog::Rebalancing(of)));
        html! { <button aria-pressed={(of == change).to_string()} onclick={choose}>{ text }</button> }
    };
    let courses = cluster.session.courses();
    let span = span(&courses);
    let lane = |how: Rebalancing| {
        let course = courses.iter().find(|(of, _)| *of == how).map(|(_, course)| course);
        lane(how, course, span)
    };
    let whose = own_group(cluster)
        .map_or("an example group".into(), |it| format!("a copy of {it}, with its topics, traffic, and timeouts"));
    let body = html! {
        <div class="rebalancing">
            <p>{ marked(&format!("Each run uses {whose}. Only the rebalance protocol is different.")) }</p>
            <div class="what">{ "A member " }<div class="seg" role="group" aria-label="A member">{ for CHANGES.into_iter().map(choice) }</div></div>
            { for Rebalancing::COMPARED.into_iter().map(lane) }
        </div>
    };
    dialog::frame("How a group rebalances", close, body, buttons)
}

/// Returns how many seconds after the change the shared time axis ends.
fn span(courses: &[(Rebalancing, TrialResult)]) -> f64 {
    let settled = courses.iter().filter_map(|(_, course)| course.settled()).map(|span| span.0 as f64 / 1e6);
    settled.fold(3.0, f64::max) + AFTER
}

/// Returns a protocol's name and a one-line description.
fn title(how: Rebalancing) -> (&'static str, &'static str) {
    match how {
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

fn lane(how: Rebalancing, course: Option<&TrialResult>, span: f64) -> Html {
    let (name, works) = title(how);
    html! {
        <section class="sec" key={how.name()}>
            <h3>{ name }</h3>
            <p class="q">{ works }</p>
            if let Some(course) = course {
                <p><b>{ lesson(course) }</b></p>
                { chart(course, span, name) }
            } else {
                <p role="status">{ "Running…" }</p>
            }
        </section>
    }
}

/// Summarizes a trial's result.
fn lesson(course: &TrialResult) -> String {
    if course.partitions.is_empty() {
        return "The group didn’t read any partitions in this run.".into();
    }
    let count = |of: fn(&PartitionOutcome) -> bool| course.partitions.iter().filter(|fate| of(fate)).count();
    let (stopped, moved) = (count(|fate| fate.unread.0 > 0), count(PartitionOutcome::has_moved));
    let again: u64 = course.partitions.iter().map(|fate| fate.again).sum();
    let all = terrarium_model::text::count(course.partitions.len() as i64, "partition");
    let mut text = format!("In this run, {moved} of {all} moved. ");
    match stopped {
        0 => text.push_str("Every partition always had a consumer"),
        _ => {
            let longest = course.longest_unread().0 as f64 / 1e6;
            write!(text, "{stopped} had no consumer for up to {longest:.1} s").expect("writing to a String can't fail");
        }
    }
    match again {
        0 => text.push('.'),
        1 => text.push_str(". 1 record was processed twice."),
        _ => write!(text, ". {again} records were processed twice.").expect("writing to a String can't fail"),
    }
    text
}

/// Draws which consumer read each partition, and when.
fn chart(course: &TrialResult, span: f64, name: &'static str) -> Html {
    let height = ROW * course.partitions.len() as f64 + 18.0;
    let x = |at: f64| NAME + (at + BEFORE) / (span + BEFORE) * (WIDTH - NAME);
    let since = |at: crate::base::SimTime| (at.0 as f64 - course.at.0 as f64) / 1e6;
    let readings = course.partitions.iter().flat_map(|fate| &fate.readings);
    // Sorted, so that a consumer has the same color in every chart.
    let names: SortedSet<&str> = readings.map(|reading| &*reading.consumer).collect();
    let row = |(n, fate): (usize, &PartitionOutcome)| {
        let y = n as f64 * ROW;
        let reading = |reading: &crate::base::reports::ConsumerInterval| {
            let from = x(since(reading.from).max(-BEFORE));
            let to = x(reading.to.map_or(span, since).min(span));
            let place = names.iter().position(|name| **name == *reading.consumer).unwrap_or(0);
            let class = format!("reader r{}", place % COLORS);
            (to > from).then(|| html! {
                <g>
                    <rect {class} x={from.to_string()} y={(y + 2.0).to_string()} width={(to - from).to_string()} height={(ROW - 4.0).to_string()} />
                    if to - from > 22.0 { <text class="who" x={(from + 4.0).to_string()} y={(y + 12.0).to_string()}>{ reading.consumer.to_string() }</text> }
                </g>
            })
        };
        html! {
            <g>
                <text x="0" y={(y + 12.0).to_string()}>{ fate.partition.to_string() }</text>
                <rect class="gap" x={NAME.to_string()} y={(y + 2.0).to_string()} width={(WIDTH - NAME).to_string()} height={(ROW - 4.0).to_string()} />
                { for fate.readings.iter().filter_map(reading) }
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
    let line = x(0.0).to_string();
    html! {
        <svg viewBox={format!("0 0 {WIDTH} {height}")} role="img" aria-label={format!("{name}: each partition’s consumer over time")}>
            { for course.partitions.iter().enumerate().map(row) }
            <line x1={line.clone()} x2={line} y1="0" y2={(height - 16.0).to_string()} />
            { for (0..span as i32).step_by(step).map(tick) }
        </svg>
    }
}
