//! The picture of a lesson for paper: small, in black lines, with words where the screen has colours.

use crate::terms::figure::{px, shape, text};
use terrarium_model::presentation::{Hall, HallClient, HallRow, HallShape, HallTape};
use terrarium_model::scene::{Cell, Token, Tone};
use yew::prelude::*;

/// The picture's width, and where a row's records stand.
const WIDTH: f64 = 360.0;

const LEFT: f64 = 84.0;

/// The heights of a line of words, and of what stands below records.
const LINE: f64 = 15.0;

const BELOW: f64 = 11.0;

/// How the records are drawn.
#[derive(Clone, Copy)]
struct Tapes {
    cells: i64,
    /// A cell's width, and its height: twice as high where there is room for what is in a record.
    cell: (f64, f64),
    says_values: bool,
}

/// The picture: who writes, the logs, and who reads. Gives its height, too.
pub(super) fn picture(hall: &Hall) -> (Html, f64) {
    let is_group = hall.shape == HallShape::Group;
    let (above, below) = if is_group { (&hall.readers, &hall.clients) } else { (&hall.clients, &hall.readers) };
    let says_values = hall.shape == HallShape::Topic && hall.rows.len() == 1;
    let cell = ((WIDTH - LEFT - 1.0) / hall.cells.max(1) as f64, if says_values { 28.0 } else { 17.0 });
    let tapes = Tapes { cells: hall.cells, cell, says_values };
    let mut y = 2.0;
    let mut parts = vec![clients(hall, above, &mut y)];
    for it in &hall.rows {
        parts.push(row(it, tapes, &mut y));
    }
    parts.push(clients(hall, below, &mut y));
    if hall.more > 0 {
        parts.push(text(0.0, y + 10.0, "", format!("and {} partitions more", hall.more)));
        y += LINE;
    }
    let size = format!("0 0 {WIDTH} {y:.0}");
    (html! { <svg class="on-paper" viewBox={size} role="img" aria-label={hall.said()}>{ for parts }</svg> }, y)
}

/// Programs, two on a line.
fn clients(hall: &Hall, all: &[HallClient], y: &mut f64) -> Html {
    let top = *y;
    *y += LINE * all.len().div_ceil(2) as f64 + if all.is_empty() { 0.0 } else { 4.0 };
    let one = |(n, it): (usize, &HallClient)| {
        let own = it.rows.iter().filter_map(|row| hall.rows.get(*row)).map(|row| row.name.as_str());
        let does = match hall.shape {
            HallShape::Group if it.wait.is_none() && !it.rows.is_empty() => {
                format!("reads {}", own.collect::<Vec<_>>().join(", "))
            }
            _ => it.does.clone(),
        };
        let (x, y) = ((n % 2) as f64 * WIDTH / 2.0, top + (n / 2) as f64 * LINE + 11.0);
        html! { <text x={px(x)} y={px(y)}><tspan class="name">{ it.name.to_string() }</tspan>{ format!(" {does}") }</text> }
    };
    all.iter().enumerate().map(one).collect()
}

fn row(it: &HallRow, tapes: Tapes, y: &mut f64) -> Html {
    let (top, high) = (*y, tapes.cell.1);
    let note = it.note.as_ref().map(|(note, _)| note.as_str()).or(it.wait.is_some().then_some("silent"));
    let has_marks = it.tape.as_ref().is_some_and(|tape| !tape.marks.is_empty() || tape.reads.is_some());
    let has_words = has_marks || note.is_some() || !it.role.is_empty();
    *y += high + 5.0 + if has_words { BELOW } else { 0.0 };
    let class = match &it.tape {
        _ if it.tone == Tone::Bad => Some("down"),
        Some(tape) if tape.leads && it.broker.is_some() => Some("leads"),
        _ => None,
    };
    html! {
        <g {class}>
            { text(0.0, top + 12.0, "name", &it.name) }
            { text(0.0, top + 24.0, "", it.role) }
            <rect class="room" x={px(LEFT)} y={px(top)} width={px(tapes.cell.0 * tapes.cells as f64)} height={px(high)} />
            if let Some(shown) = &it.tape { { tape(shown, top, tapes) } }
            else { { text((LEFT + WIDTH) / 2.0, top + high - 5.0, "middle", "?") } }
            if let Some(note) = note { { text(LEFT, top + high + 10.0, "", note) } }
        </g>
    }
}

fn tape(tape: &HallTape, top: f64, tapes: Tapes) -> Html {
    let (cell, high) = tapes.cell;
    let at = |offset: i64| LEFT + (offset - tape.first).clamp(0, tapes.cells) as f64 * cell;
    let place = |(x, names): (f64, String)| {
        let (x, y) = (x.min(WIDTH - 5.0), top + high + 10.0);
        // What stands beside a mark stays inside of the picture.
        let (class, from) = if x > WIDTH - 100.0 { ("end", x - 7.0) } else { ("", x + 7.0) };
        html! { <><path d={format!("M{:.1} {y:.1}l4.5-8l4.5 8z", x - 4.5)} />{ text(from, y, class, names) }</> }
    };
    let marks = tape.marks.iter().map(|mark| (at(mark.offset) + cell / 2.0, mark.names.join(", ")));
    let reads = tape.reads.filter(|at| *at >= tape.first).map(|offset| (at(offset), "read up to here".to_owned()));
    html! {
        <>
            { for tape.records.iter().map(|it| record(it, at(it.offset), top, tapes, "record")) }
            { for tape.lost.iter().map(|it| record(it, at(it.offset), top, tapes, "lost")) }
            { for marks.chain(reads).map(place) }
        </>
    }
}

/// A record: the sign of its key, its offset, and where there is room for it, what is in it.
fn record(it: &Cell, x: f64, top: f64, tapes: Tapes, class: &'static str) -> Html {
    let (token, (cell, high)) = (Token::of(it.key.as_deref()), tapes.cell);
    let said: Option<String> = it.text.as_deref().filter(|_| tapes.says_values).map(|it| it.chars().take(6).collect());
    html! {
        <g {class}>
            <rect x={px(x)} y={px(top)} width={px(cell)} height={px(high)} />
            <path d={shape(token.shape(), x + 7.5, top + 8.5, 4.2)} />
            { text(x + cell - 3.0, top + 12.0, "number", it.offset % 1_000) }
            if let Some(said) = said { { text(x + cell / 2.0, top + 24.5, "middle", said) } }
            if class == "lost" { <path class="strike" d={format!("M{x:.1} {:.1}l{cell:.1}-{high}", top + high)} /> }
        </g>
    }
}
