//! The picture of replicas, or of a group, for a phone: rows as wide as the screen, with what stands beside them elsewhere in
//! their heads. Half a page has the same rows, with the names beside the records.

use crate::terms::figure::{px, shape, text};
use terrarium_model::presentation::{Hall, HallClient, HallRow, HallShape, HallTape};
use terrarium_model::scene::{Cell, Token, Tone};
use yew::prelude::*;

/// The picture's width, and a row's parts.
const WIDTH: f64 = 390.0;

const HALF_PAGE: f64 = 520.0;

const ROW: f64 = 78.0;

const GAP: f64 = 6.0;

const CLIENT: f64 = 36.0;

const TAB: f64 = 40.0;

const CELL: f64 = 32.6;

const TAPE: (f64, f64) = (27.0, 46.0);

/// The picture.
pub(crate) fn picture(hall: &Hall) -> Html {
    drawn(hall, WIDTH)
}

/// The picture for one side of a comparison.
pub(crate) fn half_page(hall: &Hall) -> Html {
    drawn(hall, HALF_PAGE)
}

fn drawn(hall: &Hall, width: f64) -> Html {
    let is_group = hall.shape == HallShape::Group;
    let clients = hall.clients.len() as f64 * (CLIENT + GAP);
    let rows = hall.rows.len() as f64 * (ROW + GAP);
    let (first_row, first_client) = if is_group { (0.0, rows) } else { (clients, 0.0) };
    let height = clients + rows + 4.0;
    let place = |from: f64, n: usize, high: f64| from + n as f64 * (high + GAP) + 2.0;
    html! {
        <svg class="topic-picture narrow" viewBox={format!("0 0 {width} {height:.0}")} role="img" aria-label={hall.said()}>
            { for hall.clients.iter().enumerate().map(|(n, it)| client(hall, it, place(first_client, n, CLIENT), width)) }
            { for hall.rows.iter().enumerate().map(|(n, it)| row(it, place(first_row, n, ROW), hall.cells, width)) }
        </svg>
    }
}

fn tone(tone: Tone) -> &'static str {
    match tone {
        Tone::Bad => "does bad",
        Tone::Warn => "does warn",
        Tone::Quiet | Tone::Plain => "does",
    }
}

fn client(hall: &Hall, it: &HallClient, y: f64, width: f64) -> Html {
    let own = it.rows.iter().filter_map(|row| hall.rows.get(*row)).map(|row| row.name.as_str());
    let does = match hall.shape {
        HallShape::Group if it.wait.is_none() && !it.rows.is_empty() => {
            format!("reads {}", own.collect::<Vec<_>>().join(", "))
        }
        _ => it.does.clone(),
    };
    html! {
        <g>
            <rect class="client" x="6" y={px(y)} width={px(width - 12.0)} height={px(CLIENT)} rx="7" />
            { text(18.0, y + 23.0, "name", &it.name) }
            { text(140.0, y + 23.0, tone(it.tone), does) }
        </g>
    }
}

fn row(it: &HallRow, y: f64, cells: i64, width: f64) -> Html {
    let [name, role, why] = if width > WIDTH {
        [(18.0, 36.0), (18.0, 58.0), (142.0, 18.0)]
    } else {
        [(18.0, 18.0), (96.0, 18.0), (160.0, 18.0)]
    };
    let is_down = it.tone == Tone::Bad;
    let (note, how) = it.note.as_ref().map_or(("", Tone::Quiet), |(note, how)| (note.as_str(), *how));
    let silent = it.wait.is_some();
    let state = if silent { "silent" } else { note };
    html! {
        <g class={is_down.then_some("down")}>
            <rect class="log" x="6" y={px(y)} width={px(width - 12.0)} height={px(ROW)} rx="7" />
            { text(name.0, y + name.1, "name", &it.name) }
            { text(role.0, y + role.1, tone(it.tone), it.role) }
            { text(why.0, y + why.1, if silent { "does bad" } else { tone(how) }, state) }
            if let Some(shown) = &it.tape { <g transform={format!("translate({})", width - WIDTH)}>{ tape(shown, y + TAPE.0, cells) }</g> }
        </g>
    }
}

fn tape(tape: &HallTape, y: f64, cells: i64) -> Html {
    let left = if tape.epoch.is_some() { 12.0 + TAB } else { 12.0 };
    let x = |offset: i64| left + (offset - tape.first).clamp(0, cells) as f64 * CELL;
    let class = match (tape.elected, tape.leads) {
        (true, _) => "copy gold",
        (false, true) => "copy leads",
        _ => "copy",
    };
    let reads = tape.reads.filter(|at| *at >= tape.first);
    html! {
        <g {class}>
            if let Some(epoch) = tape.epoch {
                <rect class="tab" x="12" y={px(y)} width={px(TAB)} height={px(TAPE.1)} />
                { text(12.0 + TAB / 2.0, y + 19.0, "letter", if tape.leads { "L" } else { "F" }) }
                { text(12.0 + TAB / 2.0, y + 38.0, "offset", format!("e{epoch}")) }
            }
            <rect class="room" x={px(left)} y={px(y)} width={px(cells as f64 * CELL)} height={px(TAPE.1)} />
            { for tape.records.iter().map(|it| record(it, x(it.offset), y, false)) }
            { for tape.lost.iter().map(|it| record(it, x(it.offset), y, true)) }
            <path class="edge" d={format!("M{left:.1} {y:.1}H{:.1}V{:.1}H{left:.1}", x(tape.end), y + TAPE.1)} />
            if let Some(at) = reads.map(x) {
                <path class="place" d={format!("M{at:.1} {:.1}V{:.1}h9l-3 3.5 3 3.5h-9", y + TAPE.1, y - 8.0)} />
            }
        </g>
    }
}

fn record(it: &Cell, x: f64, y: f64, is_lost: bool) -> Html {
    let token = Token::of(it.key.as_deref());
    html! {
        <g class={is_lost.then_some("lost")}>
            <rect class="record" x={px(x)} y={px(y)} width={px(CELL)} height={px(TAPE.1)} />
            <path class={format!("token k{}", token.0)} d={shape(token.shape(), x + CELL / 2.0, y + 16.0, 7.0)} />
            if is_lost { <path class="struck" d={format!("M{:.1} {:.1}l{:.1} -20", x + 3.0, y + 26.0, CELL - 6.0)} /> }
            { text(x + CELL / 2.0, y + 38.0, "offset", it.offset % 10_000) }
        </g>
    }
}
