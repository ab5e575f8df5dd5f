//! The diagrams on glossary cards. They use the same symbols as the stage.

use std::f64::consts::TAU;
use std::sync::Arc;
use terrarium_model::scene::{Shape, Token};
use terrarium_model::terms::{Figure, Flag, HeartbeatFigure, MemberFigure, ReplicaFigure, Tape, Tapes};
use yew::prelude::*;

/// The diagram's width. Its height depends on the content.
const WIDTH: f64 = 316.0;

const LOG_HEIGHT: f64 = 20.0;

/// The distance from one log to the next.
const LOG_SPACING: f64 = 25.0;

/// The height of a log that's shown alone.
const SINGLE_LOG_HEIGHT: f64 = 38.0;

pub(super) fn figure(figure: &Figure, keys: &[Arc<str>]) -> Html {
    let (height, drawn) = match figure {
        Figure::Tapes(figure_logs) => logs(figure_logs, keys),
        Figure::InSync(replicas) => (50.0, replicas.iter().enumerate().map(replica).collect()),
        Figure::Group(members) => {
            (members.len() as f64 * 28.0 + 2.0, members.iter().enumerate().map(member_row).collect())
        }
        Figure::Heartbeats(heartbeats) => (62.0, heartbeats.iter().enumerate().map(heartbeat).collect()),
    };
    html! { <svg class="picture" viewBox={format!("0 0 {WIDTH} {height}")} aria-hidden="true">{ drawn }</svg> }
}

/// Renders an SVG label.
pub(crate) fn text(x: f64, y: f64, class: &'static str, label: impl ToString) -> Html {
    html! { <text x={px(x)} y={px(y)} {class}>{ label.to_string() }</text> }
}

/// Formats an SVG length or coordinate.
pub(crate) fn px(value: f64) -> String {
    format!("{value:.1}")
}

fn line(class: &'static str, path: String) -> Html {
    html! { <path {class} d={path} /> }
}

fn logs(figure: &Tapes, keys: &[Arc<str>]) -> (f64, Html) {
    let is_single = figure.tapes.len() == 1;
    let left = if is_single { 4.0 } else { 30.0 };
    let cell_width = ((WIDTH - left - 8.0) / figure.room as f64).min(40.0);
    let log_height = if is_single { SINGLE_LOG_HEIGHT } else { LOG_HEIGHT };
    let x = |log: &Tape, offset: i64| left + (offset - log.first).clamp(0, figure.room) as f64 * cell_width;
    let mut out = Vec::new();
    for (n, log) in figure.tapes.iter().enumerate() {
        let y = 6.0 + n as f64 * LOG_SPACING;
        out.push(text(0.0, y + 14.5, "label", &log.label));
        out.extend(
            log.cells
                .iter()
                .map(|record| self::cell(log, record, keys, (x(log, record.offset), y, cell_width, log_height))),
        );
        let (from, to) = (x(log, log.first), x(log, log.end));
        let class = if log.leads { "edge leads" } else { "edge" };
        out.push(line(class, format!("M{from:.1} {y}H{to:.1}V{:.1}H{from:.1}", y + log_height)));
        for pair in log.cells.windows(2).filter(|pair| pair[0].epoch != pair[1].epoch) {
            let at = x(log, pair[1].offset);
            out.push(line("epoch", format!("M{at:.1} {:.1}V{:.1}", y - 4.0, y + log_height + 4.0)));
        }
    }
    let mut height = 12.0 + (figure.tapes.len() as f64 - 1.0) * LOG_SPACING + log_height;
    if let (true, Some(leader)) = (figure.water, figure.tapes.first()) {
        let at = x(leader, leader.water);
        out.push(line("water", format!("M{at:.1} 1V{:.1}", height - 1.0)));
    }
    if let (Some(flag), Some(log)) = (&figure.flag, figure.tapes.first()) {
        out.push(consumer_position(flag, (x(log, flag.at), x(log, log.water)), height));
        height += 20.0;
    }
    (height, out.into_iter().collect())
}

/// Draws a consumer's position, and how many records it has left to read.
fn consumer_position(flag: &Flag, (at, end): (f64, f64), y: f64) -> Html {
    let label = format!("{} reads {} from {}: {} left", flag.name, flag.tp, flag.at, flag.left);
    let x = at.min(WIDTH - label.len() as f64 * 6.4).max(0.0);
    html! {
        <>
            { line("reads", format!("M{at:.1} {:.1}V{:.1}M{at:.1} {:.1}H{end:.1}", y - 6.0, y + 3.0, y)) }
            { text(x, y + 15.0, "reader", label) }
        </>
    }
}

fn cell(
    log: &Tape,
    record: &terrarium_model::scene::Cell,
    keys: &[Arc<str>],
    (x, y, w, h): (f64, f64, f64, f64),
) -> Html {
    let is_committed = record.offset < log.water;
    let token = Token::among(record.key.as_deref(), keys);
    let is_numbered = h > LOG_HEIGHT;
    let middle = if is_numbered { y + 13.0 } else { y + h / 2.0 };
    let class = classes!("token", format!("k{}", token.0), (!is_committed).then_some("open"));
    html! {
        <>
            <rect
                class={if is_committed { "cell" } else { "cell open" }}
                x={px(x)}
                y={px(y)}
                width={px(w)}
                height={px(h)}
            />
            <path {class} d={shape(token.shape(), x + w / 2.0, middle, if is_numbered { 5.5 } else { 4.6 })} />
            if is_numbered { { text(x + w / 2.0, y + h - 6.0, "offset", record.offset) } }
        </>
    }
}

/// Returns the SVG path of a key's shape, centered on a point.
pub(crate) fn shape(shape: Shape, x: f64, y: f64, r: f64) -> String {
    let polygon = |points: &[(f64, f64)]| {
        let points: Vec<String> =
            points.iter().map(|(dx, dy)| format!("{:.1} {:.1}", x + dx * r, y + dy * r)).collect();
        format!("M{}Z", points.join("L"))
    };
    let arm = 0.36;
    match shape {
        Shape::Circle => format!("M{:.1} {y:.1}a{r} {r} 0 1 0 {} 0a{r} {r} 0 1 0 -{} 0Z", x - r, 2.0 * r, 2.0 * r),
        Shape::Square => polygon(&[(-0.88, -0.88), (0.88, -0.88), (0.88, 0.88), (-0.88, 0.88)]),
        Shape::Triangle => polygon(&[(0.0, -1.08), (1.05, 0.85), (-1.05, 0.85)]),
        Shape::Diamond => polygon(&[(0.0, -1.2), (1.2, 0.0), (0.0, 1.2), (-1.2, 0.0)]),
        Shape::BowTie => polygon(&[(-1.1, -0.9), (0.0, -0.3), (1.1, -0.9), (1.1, 0.9), (0.0, 0.3), (-1.1, 0.9)]),
        Shape::Plus => polygon(&[
            (-arm, -1.1),
            (arm, -1.1),
            (arm, -arm),
            (1.1, -arm),
            (1.1, arm),
            (arm, arm),
            (arm, 1.1),
            (-arm, 1.1),
            (-arm, arm),
            (-1.1, arm),
            (-1.1, -arm),
            (-arm, -arm),
        ]),
        Shape::Bar => polygon(&[(-1.0, -0.4), (1.0, -0.4), (1.0, 0.4), (-1.0, 0.4)]),
    }
}

fn replica((n, view): (usize, &ReplicaFigure)) -> Html {
    let x = 2.0 + n as f64 * 52.0;
    let (class, label) = match (view.is_up, view.in_sync) {
        (_, true) => ("pip in", "in sync"),
        (true, false) => ("pip out", "behind"),
        (false, false) => ("pip gone", "down"),
    };
    html! {
        <>
            <rect {class} x={px(x + 9.0)} y="3" width="26" height="24" rx="4.5" />
            { text(x + 22.0, 19.5, if view.in_sync { "number on" } else { "number" }, view.broker) }
            if view.leads { { line("edge leads", format!("M{:.1} 31H{:.1}", x + 9.0, x + 35.0)) } }
            { text(x + 22.0, 45.0, "word", if view.leads { "leader" } else { label }) }
        </>
    }
}

fn member_row((n, member): (usize, &MemberFigure)) -> Html {
    let y = 3.0 + n as f64 * 28.0;
    let chip = |(n, partition): (usize, &i32)| {
        let x = 150.0 + n as f64 * 27.0;
        html! {
            <>
                <rect
                    class={format!("chip p{}", partition.rem_euclid(8))}
                    x={px(x)}
                    y={px(y + 3.0)}
                    width="24"
                    height="17"
                    rx="3"
                />
                { text(x + 12.0, y + 16.0, "number on", format!("P{partition}")) }
            </>
        }
    };
    html! {
        <>
            <rect class="member" x="1" y={px(y)} width="136" height="23" rx="4" />
            { text(10.0, y + 16.0, "label", &member.name) }
            { for member.partitions.iter().enumerate().map(chip) }
            if member.partitions.is_empty() { { text(150.0, y + 16.0, "quiet", "no partitions") } }
        </>
    }
}

fn heartbeat((n, view): (usize, &HeartbeatFigure)) -> Html {
    let (x, y, r) = (38.0 + n as f64 * 78.0, 22.0, 16.0);
    let ring = view.silent.map(|fraction| {
        let angle = fraction.clamp(0.02, 0.98) * TAU;
        let (to_x, to_y) = (x + r * libm::sin(angle), y - r * libm::cos(angle));
        let large = u8::from(fraction > 0.5);
        line("late", format!("M{x:.1} {:.1}A{r} {r} 0 {large} 1 {to_x:.1} {to_y:.1}", y - r))
    });
    let (class, label) = match (view.out, view.silent) {
        (Some(label), _) => ("pulse gone", label),
        (_, Some(_)) => ("pulse late", "late"),
        _ => ("pulse", "alive"),
    };
    let path = if view.out.is_some() { "h5m4 0h5m4 0h4" } else { "h5l3-7 5 13 3-6h6" };
    html! {
        <>
            <circle class="ring" cx={px(x)} cy={px(y)} r={px(r)} />
            { for ring }
            { line(class, format!("M{:.1} {:.1}{path}", x - 11.0, y + 0.5)) }
            { text(x, 56.0, "word", format!("{} {label}", view.broker)) }
        </>
    }
}
