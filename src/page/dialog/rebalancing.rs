//! How groups rebalance: one change of a group under each of Kafka's ways, on one time axis.

use crate::app::{App, Msg};
use crate::base::SortedSet;
use crate::base::reports::{Course, Fate, MemberChange, Rebalancing, Trial};
use crate::dialog;
use crate::terms::marked;
use std::fmt::Write as _;
use terrarium_model::address::Dialog;
use yew::prelude::*;

/// The drawing's width; a partition's row; the room for its name at the left.
const WIDTH: f64 = 640.0;

const ROW: f64 = 16.0;

const NAME: f64 = 70.0;

/// What is shown before the change, and after the last group has settled, in seconds.
const BEFORE: f64 = 1.0;

const AFTER: f64 = 2.0;

/// As many colours as there are for consumers.
const COLORS: usize = 5;

/// The changes that can be compared.
const CHANGES: [(MemberChange, &str); 3] =
    [(MemberChange::Joins, "joins"), (MemberChange::Leaves, "leaves"), (MemberChange::Dies, "dies")];

/// What is compared when somebody chooses a change: a group that is small enough to be looked at.
pub(crate) fn trial(change: MemberChange) -> Trial {
    Trial { change, members: if change == MemberChange::Joins { 2 } else { 3 }, partitions: 6, seed: 1 }
}

/// The dialog.
pub(crate) fn dialog(change: MemberChange, app: &App, ctx: &Context<App>) -> Html {
    let close = ctx.link().callback(|()| Msg::Close);
    let shut = close.reform(|_: MouseEvent| ());
    let buttons = html! { <button class="btn line first" onclick={shut}>{ "Close" }</button> };
    let choice = |(of, text): (MemberChange, &'static str)| {
        let choose = ctx.link().callback(move |_: MouseEvent| Msg::Open(Dialog::Rebalancing(of)));
        html! { <button aria-pressed={(of == change).to_string()} onclick={choose}>{ text }</button> }
    };
    let courses = app.desk.courses();
    let span = span(&courses);
    let lane = |how: Rebalancing| {
        let course = courses.iter().find(|(of, _)| *of == how).map(|(_, course)| course);
        lane(how, course, span)
    };
    let body = html! {
        <div class="rebalancing">
            <p>{ marked("The same group, the same records and the same moment. Only the way in which the group divides its partitions differs.") }</p>
            <div class="what">{ "A member " }<div class="seg" role="group" aria-label="A member">{ for CHANGES.into_iter().map(choice) }</div></div>
            { for Rebalancing::ALL.into_iter().map(lane) }
        </div>
    };
    dialog::frame("How a group rebalances", close, body, buttons)
}

/// How many seconds after the change the time axis ends: the same for all.
fn span(courses: &[(Rebalancing, Course)]) -> f64 {
    let settled = courses.iter().filter_map(|(_, course)| course.settled()).map(|span| span.0 as f64 / 1e6);
    settled.fold(3.0, f64::max) + AFTER
}

/// What a way is called, and how it works.
fn title(how: Rebalancing) -> (&'static str, &'static str) {
    match how {
        Rebalancing::Eager => ("Classic, eager", "All members stop, and get partitions again."),
        Rebalancing::Cooperative => ("Classic, cooperative", "Only partitions that move stop."),
        Rebalancing::Consumer => ("Consumer protocol", "The coordinator decides, and only partitions that move stop."),
    }
}

fn lane(how: Rebalancing, course: Option<&Course>, span: f64) -> Html {
    let (name, works) = title(how);
    html! {
        <section class="sec" key={how.name()}>
            <h3>{ name }</h3>
            <p class="q">{ works }</p>
            if let Some(course) = course {
                <p><b>{ told(course) }</b></p>
                { chart(course, span, name) }
            } else {
                <p role="status">{ "It runs…" }</p>
            }
        </section>
    }
}

/// What a group went through, in a sentence.
fn told(course: &Course) -> String {
    let count = |of: fn(&Fate) -> bool| course.partitions.iter().filter(|fate| of(fate)).count();
    let (stopped, moved) = (count(|fate| fate.unread.0 > 0), count(Fate::has_moved));
    let again: u64 = course.partitions.iter().map(|fate| fate.again).sum();
    let all = course.partitions.len();
    let mut text = format!("In this run, {moved} of {all} partitions moved. ");
    match stopped {
        0 => text.push_str("None was without a reader"),
        _ => {
            let longest = course.longest_unread().0 as f64 / 1e6;
            write!(text, "{stopped} had no reader, for up to {longest:.1} s").expect("a string takes every text");
        }
    }
    match again {
        0 => text.push('.'),
        1 => text.push_str(". 1 record was processed twice."),
        _ => write!(text, ". {again} records were processed twice.").expect("a string takes every text"),
    }
    text
}

/// Who read each partition from when to when.
fn chart(course: &Course, span: f64, name: &'static str) -> Html {
    let height = ROW * course.partitions.len() as f64 + 18.0;
    let x = |at: f64| NAME + (at + BEFORE) / (span + BEFORE) * (WIDTH - NAME);
    let since = |at: crate::base::SimTime| (at.0 as f64 - course.at.0 as f64) / 1e6;
    let readings = course.partitions.iter().flat_map(|fate| &fate.readings);
    // In order, so that a consumer has the same colour in all three.
    let names: SortedSet<&str> = readings.map(|reading| &*reading.consumer).collect();
    let row = |(n, fate): (usize, &Fate)| {
        let y = n as f64 * ROW;
        let reading = |reading: &crate::base::reports::Reading| {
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
    let step = if span > 10.0 { 5 } else { 1 };
    let line = x(0.0).to_string();
    html! {
        <svg viewBox={format!("0 0 {WIDTH} {height}")} role="img" aria-label={format!("{name}: who reads each partition, second by second")}>
            { for course.partitions.iter().enumerate().map(row) }
            <line x1={line.clone()} x2={line} y1="0" y2={(height - 16.0).to_string()} />
            { for (0..span as i32).step_by(step).map(tick) }
        </svg>
    }
}
