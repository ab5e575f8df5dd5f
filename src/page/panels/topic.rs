//! The picture of a topic: who writes, the log, who reads, and the records on their way between them. On a narrow screen these
//! stand one above the other.

use crate::terms::figure::{px, shape, text};
use terrarium_model::presentation::{Hall, HallClient, HallFlight, HallMark, HallRow, HallSpot, HallTape};
use terrarium_model::scene::{Cell, Token, Tone};
use terrarium_model::stage::Rect;
use yew::prelude::*;

/// What the picture is drawn for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Room {
    Page,
    Phone,
    Hall,
}

/// Where everything stands.
struct Plan {
    size: (f64, f64),
    writers: Vec<Rect>,
    rows: Vec<Rect>,
    readers: Vec<Rect>,
    /// A cell's width.
    cell: f64,
    narrow: bool,
    /// Whether the name of a row stands beside its records, not above them.
    low: bool,
}

/// A row's height: its name, its records, and the arrows of who reads below them.
const ROW: f64 = 172.0;

const CLIENT: f64 = 84.0;

const GAP: f64 = 18.0;

/// About how wide a letter of a name is.
const LETTER: f64 = 8.4;

/// Where in a row its records stand, and how high they are.
const TAPE: (f64, f64) = (44.0, 78.0);

/// How high the picture for a hall is, how many rows have room in it, and how high one is.
const HALL: (f64, usize, f64) = (386.0, 3, 122.0);

/// Up to this height the picture of a page has large enough type for a hall.
const LARGE: f64 = 278.0;

impl Plan {
    fn of(hall: &Hall, room: Room) -> Self {
        match room {
            Room::Phone => Self::narrow(hall),
            Room::Page => Self::wide(hall),
            Room::Hall => {
                Some(Self::wide(hall)).filter(|plan| plan.size.1 <= LARGE).unwrap_or_else(|| Self::hall(hall))
            }
        }
    }

    /// Low rows, so that several have room under the words that a hall reads.
    fn hall(hall: &Hall) -> Self {
        let column = |count: usize, x: f64, w: f64, most: f64| {
            let pitch = (HALL.0 / count.max(1) as f64).min(most + 8.0);
            let top = (HALL.0 - pitch * count as f64) / 2.0;
            (0..count).map(|n| Rect::new(x, top + n as f64 * pitch + 2.0, w, pitch - 6.0)).collect()
        };
        Self {
            size: (1280.0, HALL.0),
            writers: column(hall.clients.len(), 8.0, 216.0, CLIENT),
            rows: column(hall.rows.len().min(HALL.1), 286.0, 700.0, HALL.2),
            readers: column(hall.readers.len(), 1056.0, 216.0, CLIENT),
            cell: 76.0,
            narrow: false,
            low: true,
        }
    }

    fn wide(hall: &Hall) -> Self {
        let high = |count: usize, one: f64| count as f64 * (one + GAP) - GAP;
        let least = high(hall.rows.len().max(1), ROW);
        let height = least.max(high(hall.clients.len(), CLIENT)).max(high(hall.readers.len(), CLIENT)) + 2.0 * GAP;
        let column = |count: usize, x: f64, w: f64, one: f64| {
            let top = (height - high(count, one)) / 2.0;
            (0..count).map(|n| Rect::new(x, top + n as f64 * (one + GAP), w, one)).collect()
        };
        Self {
            size: (920.0, height),
            writers: column(hall.clients.len(), 6.0, 168.0, CLIENT),
            rows: column(hall.rows.len(), 214.0, 492.0, ROW),
            readers: column(hall.readers.len(), 746.0, 168.0, CLIENT),
            cell: 66.0,
            narrow: false,
            low: false,
        }
    }

    fn narrow(hall: &Hall) -> Self {
        let beside = |count: usize, y: f64| -> Vec<Rect> {
            let w = (378.0 - (count.max(1) as f64 - 1.0) * 8.0) / count.max(1) as f64;
            (0..count).map(|n| Rect::new(6.0 + n as f64 * (w + 8.0), y, w, 58.0)).collect()
        };
        let rows: Vec<Rect> =
            (0..hall.rows.len()).map(|n| Rect::new(6.0, 92.0 + n as f64 * (ROW + 10.0), 378.0, ROW)).collect();
        let below = rows.last().map_or(92.0, Rect::bottom) + 28.0;
        Self {
            size: (390.0, below + 64.0),
            writers: beside(hall.clients.len(), 6.0),
            rows,
            readers: beside(hall.readers.len(), below),
            cell: 52.0,
            narrow: true,
            low: false,
        }
    }

    fn spot(&self, spot: HallSpot) -> Option<Rect> {
        let (all, n) = match spot {
            HallSpot::Writer(n) => (&self.writers, n),
            HallSpot::Row(n) => (&self.rows, n),
            HallSpot::Reader(n) => (&self.readers, n),
        };
        all.get(n).copied()
    }

    /// The corners of the way from one thing to another.
    fn way(&self, from_spot: HallSpot, to_spot: HallSpot) -> Option<Vec<(f64, f64)>> {
        let (a, b) = (self.spot(from_spot)?, self.spot(to_spot)?);
        if self.narrow {
            let (from, to) = if a.y < b.y { (a.bottom(), b.y) } else { (a.y, b.bottom()) };
            // Rows are as wide as the picture: a way keeps to who writes or reads.
            let x = if matches!(from_spot, HallSpot::Row(_)) { b.center() } else { a.center() };
            return Some(vec![(x, from), (x, to)]);
        }
        let (from, to) = if a.x < b.x { (a.right(), b.x) } else { (a.x, b.right()) };
        let turn = (from + to) / 2.0;
        Some(vec![(from, a.middle()), (turn, a.middle()), (turn, b.middle()), (to, b.middle())])
    }
}

/// The picture.
pub(crate) fn picture(hall: &Hall, room: Room) -> Html {
    let plan = Plan::of(hall, room);
    let class = classes!("topic-picture", plan.narrow.then_some("narrow"), plan.low.then_some("low"));
    let more = hall.more + hall.rows.len() - plan.rows.len();
    let written = hall.clients.iter().enumerate().flat_map(|(n, it)| it.rows.iter().map(move |row| (n, *row)));
    let read = hall.readers.iter().enumerate().flat_map(|(n, it)| it.rows.iter().map(move |row| (n, *row)));
    html! {
        <svg {class} viewBox={format!("0 0 {:.0} {:.0}", plan.size.0, plan.size.1)} role="img" aria-label={hall.said()}>
            { for written.filter_map(|(n, row)| way(&plan, HallSpot::Writer(n), HallSpot::Row(row), "way")) }
            { for read.filter_map(|(n, row)| way(&plan, HallSpot::Row(row), HallSpot::Reader(n), "way read")) }
            { for hall.clients.iter().zip(&plan.writers).map(|(it, place)| client(it, *place)) }
            { for hall.rows.iter().zip(&plan.rows).map(|(it, place)| row(it, *place, hall.cells, &plan)) }
            { for hall.readers.iter().zip(&plan.readers).map(|(it, place)| client(it, *place)) }
            { for hall.flights.iter().filter_map(|it| flight(it, &plan)) }
            if plan.low && more > 0 { { text(1056.0, HALL.0 - 6.0, "does", format!("and {more} partitions more")) } }
        </svg>
    }
}

fn way(plan: &Plan, from: HallSpot, to: HallSpot, class: &'static str) -> Option<Html> {
    let corners = plan.way(from, to)?;
    let (x, y) = *corners.last()?;
    let path: Vec<String> = corners.iter().map(|(x, y)| format!("{x:.1} {y:.1}")).collect();
    let head = if plan.narrow {
        format!("M{:.1} {:.1}l6 8l6-8", x - 6.0, y - 8.0)
    } else {
        format!("M{:.1} {:.1}l8 6l-8 6", x - 8.0, y - 6.0)
    };
    Some(html! { <><path {class} d={format!("M{}", path.join("L"))} /><path {class} d={head} /></> })
}

fn client(it: &HallClient, place: Rect) -> Html {
    let Rect { x, y, w, h } = place;
    let tone = if it.tone == Tone::Bad { "does bad" } else { "does" };
    let step = h * 0.37;
    html! {
        <g>
            <rect class="client" x={px(x)} y={px(y)} width={px(w)} height={px(h)} rx="8" />
            { text(x + 14.0, y + step + 2.0, "name", &it.name) }
            { text(x + 14.0, y + 2.0 * step + 2.0, tone, &it.does) }
        </g>
    }
}

fn row(it: &HallRow, place: Rect, cells: i64, plan: &Plan) -> Html {
    let Rect { x, y, w, h } = place;
    let room = w - cells as f64 * plan.cell;
    let (left, top) = if plan.low { (x + room - 14.0, y + 4.0) } else { (x + room / 2.0, y + TAPE.0) };
    html! {
        <g>
            <rect class="log" x={px(x)} y={px(y)} width={px(w)} height={px(h)} rx="8" />
            { text(x + 16.0, y + 29.0, "name", &it.name) }
            if let Some(shown) = &it.tape { { tape(shown, (left, top), cells, plan) } }
            else { { text(x + 16.0, y + h * 0.52, "does bad", it.role) } }
        </g>
    }
}

fn tape(tape: &HallTape, (left, top): (f64, f64), cells: i64, plan: &Plan) -> Html {
    let cell = plan.cell;
    // Wide cells have room for the names of neighbours on one line.
    let line = |n: usize| if plan.low { 0 } else { n % 2 };
    let at = |offset: i64| left + (offset - tape.first) as f64 * cell;
    let end = at(tape.end);
    html! {
        <>
            <rect class="room" x={px(left)} y={px(top)} width={px(cells as f64 * cell)} height={px(TAPE.1)} />
            { for tape.records.iter().map(|it| record(it, at(it.offset), top, cell)) }
            if tape.end > tape.first {
                <path class="edge" d={format!("M{left:.1} {top:.1}H{end:.1}V{:.1}H{left:.1}", top + TAPE.1)} />
            } else {
                { text(left + cells as f64 * cell / 2.0, top + TAPE.1 / 2.0 + 6.0, "does middle", "no records yet") }
            }
            { for tape.marks.iter().enumerate().map(|(n, it)| mark(line(n), it, at(it.offset) + cell / 2.0, top + TAPE.1, left + cells as f64 * cell)) }
        </>
    }
}

fn record(it: &Cell, x: f64, top: f64, cell: f64) -> Html {
    let token = Token::of(it.key.as_deref());
    let middle = x + cell / 2.0;
    let said: String = it.text.as_deref().unwrap_or_default().chars().take((cell / 9.0) as usize).collect();
    html! {
        <g key={it.offset}>
            <rect class="record" x={px(x)} y={px(top)} width={px(cell)} height={px(TAPE.1)} />
            <path class={format!("token k{}", token.0)} d={shape(token.shape(), middle, top + 19.0, 9.5)} />
            { text(middle, top + 47.0, "value", said) }
            { text(middle, top + 69.0, "offset", it.offset) }
        </g>
    }
}

/// Where consumers read next: an arrow from below, with their names. Neighbours may have their names on different lines.
fn mark(line: usize, it: &HallMark, x: f64, y: f64, end: f64) -> Html {
    let names = it.names.iter().map(|name| &**name).collect::<Vec<_>>().join(", ");
    // Long names stay inside of the row.
    let middle = x.min(end - names.chars().count() as f64 * LETTER / 2.0);
    let line = y + 28.0 + line as f64 * 16.0;
    html! {
        <g>
            <path class="place" d={format!("M{:.1} {:.1}l7-10l7 10z", x - 7.0, y + 13.0)} />
            { text(middle, line, "reader", names) }
        </g>
    }
}

/// A record on its way, or the answer that it is written.
fn flight(it: &HallFlight, plan: &Plan) -> Option<Html> {
    let (x, y) = along(&plan.way(it.from, it.to)?, it.part);
    if it.records == 0 {
        return Some(html! {
            <g class="answer" transform={format!("translate({x:.1} {y:.1})")}><circle r="11" /><path d="M-5 0l4 4l6-8" /></g>
        });
    }
    let token = Token::of(it.key.as_deref());
    let said = match (&it.text, it.records) {
        (Some(text), 1) => text.chars().take(7).collect(),
        (_, 1) => String::new(),
        (_, n) => format!("{n} records"),
    };
    let w = if said.is_empty() { 30.0 } else { 44.0 + said.chars().count() as f64 * 9.0 };
    Some(html! {
        <g class="letter" transform={format!("translate({:.1} {:.1})", x - w / 2.0, y - 16.0)}>
            <rect width={px(w)} height="32" rx="5" />
            <path class={format!("token k{}", token.0)} d={shape(token.shape(), 16.0, 16.0, 8.0)} />
            { text(32.0, 21.5, "said", said) }
        </g>
    })
}

/// The point of a way that lies behind this part of it.
fn along(corners: &[(f64, f64)], part: f64) -> (f64, f64) {
    let length = |pair: &[(f64, f64)]| (pair[1].0 - pair[0].0).abs() + (pair[1].1 - pair[0].1).abs();
    let mut left = part.clamp(0.0, 1.0) * corners.windows(2).map(length).sum::<f64>();
    for pair in corners.windows(2) {
        let long = length(pair);
        if left <= long && long > 0.0 {
            let of = left / long;
            return (pair[0].0 + (pair[1].0 - pair[0].0) * of, pair[0].1 + (pair[1].1 - pair[0].1) * of);
        }
        left -= long;
    }
    corners.last().copied().unwrap_or_default()
}
