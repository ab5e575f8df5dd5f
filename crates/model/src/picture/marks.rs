//! The small marks that everything else is made of: tiles, icons, rings, and chips.

use super::legend::Mark;
use super::shapes::{Align, Color, Fill, Point, Shape};
use super::sketch::{Rank, Sketch, Text, glyph, lerp, rounded, smoothstep, square};
use super::view::View;
use crate::scene::{self, Cell, Signal, Token};
use crate::stage::Rect;
use std::f64::consts::TAU;

pub(super) const CROWN: &str = "M-.85 .7L-1.05-.55L-.42 0L0-.85L.42 0L1.05-.55L.85 .7z";
pub(super) const FLAG: &str = "M-.7 1V-1H.95L.5-.42L.95 .16H-.42V1z";
pub(super) const CHECK: &str = "M-.7 .05L-.2 .55L.72-.5";
pub(super) const CROSS: &str = "M-.6-.6L.6 .6M.6-.6L-.6 .6";
pub(super) const POINTER: &str = "M0-1L1 .7H-1z";
const HEART: &str = "M0 .95C-1.5-.05-1-1.25 0-.5C1-1.25 1.5-.05 0 .95z";
const PERSON: &str = "M.45-.48A.45 .45 0 1 0-.45-.48A.45 .45 0 1 0 .45-.48M-.85 .9C-.85-.15 .85-.15 .85 .9z";
const LIST: &str = "M-.75-.55H.75M-.75 0H.75M-.75 .55H.2";
const PAUSE: &str = "M-.35-.6V.6M.35-.6V.6";
const BANG: &str = "M0-.5V.02M0 .42V.43";
const QUESTION: &str = "M-.45-.38C-.45-1 .5-1 .5-.38C.5-.02 0-.08 0 .3M0 .78V.79";
pub(super) const ARROW: &str = "M-.7 0H.7M.15-.55L.7 0L.15 .55";
const SCISSORS: &str = "M-.55-.9L.38 .36M.55-.9L-.38 .36M-.22 .62A.3 .3 0 1 0-.82 .62A.3 .3 0 1 0-.22 .62\
                        M.82 .62A.3 .3 0 1 0 .22 .62A.3 .3 0 1 0 .82 .62";
pub(super) const LOCK: &str =
    "M-.8-.15H-.58V-.45A.58 .58 0 0 1 .58-.45V-.15H.8V1H-.8zM-.3-.15H.3V-.45A.3 .3 0 0 0-.3-.45z";
const BACK: &str = "M.7 .6V.4Q.7-.15 .1-.15H-.7M-.2-.65L-.7-.15L-.2 .35";
const ENVELOPE: &str = "M-.9-.62H.9V.62H-.9zM-.9-.62L0 .12L.9-.62";
const CLOCK: &str = "M0-.75V0L.55 .4";
const SLASH: &str = "M-1 1L1-1";
const TILE: &str = "M-.5-1H.5Q1-1 1-.5V.5Q1 1 .5 1H-.5Q-1 1-1 .5V-.5Q-1-1-.5-1z";

/// Below this size, a tile is a bare shape.
const SMALL_TILE: f64 = 19.0;

pub(super) fn key_color(token: Token) -> Color {
    ["key-0", "key-1", "key-2", "key-3", "key-4", "key-5", "key-6"][usize::from(token.0) % 7]
}

pub(super) fn partition_color(partition: i32) -> Color {
    ["part-0", "part-1", "part-2", "part-3", "part-4", "part-5", "part-6", "part-7"][partition.rem_euclid(8) as usize]
}

pub(super) fn broker_color(id: i32) -> Color {
    ["brk-1", "brk-2", "brk-3", "brk-4", "brk-5"][(id - 1).rem_euclid(5) as usize]
}

pub(super) fn key_path(token: Token) -> &'static str {
    match token.shape() {
        scene::Shape::Circle => "M1 0A1 1 0 1 0-1 0A1 1 0 1 0 1 0",
        scene::Shape::Square => "M-.86-.86h1.72v1.72h-1.72z",
        scene::Shape::Triangle => "M0-1L1.08 .86H-1.08z",
        scene::Shape::Diamond => "M0-1.16L1.16 0L0 1.16L-1.16 0z",
        scene::Shape::BowTie => "M-1-.86L0-.2L1-.86V.86L0 .2L-1 .86z",
        scene::Shape::Plus => "M-.36-1h.72v.64h.64v.72h-.64v.64h-.72v-.64h-.64v-.72h.64z",
        scene::Shape::Bar => "M-1-.35h2v.7h-2z",
    }
}

/// Draws a record. It's outlined until the high watermark passes it, and solid afterward.
pub(super) fn draw_tile(sketch: &mut Sketch, token: Token, at: Point, size: f64, solid: bool) {
    let (color, path) = (key_color(token), key_path(token));
    sketch.picture.tiles += 1;
    sketch.add_to_legend(if token.shape() == scene::Shape::Bar { Mark::NoKey } else { Mark::Record });
    if !solid {
        sketch.add_to_legend(Mark::Pending);
    }
    if size < SMALL_TILE {
        return if solid {
            sketch.fill(glyph(path, at, size * 0.44), color);
        } else {
            sketch.stroke(glyph(path, at, size * 0.38), color, 1.6);
        };
    }
    if solid {
        sketch.fill(rounded(square(at, size), size * 0.24), color);
    } else {
        let line = (size * 0.05).max(1.8);
        sketch.paint(rounded(square(at, size - line), size * 0.24), "shelf", color, line);
    }
    sketch.fill(glyph(path, at, size * 0.24), if solid { "on-key" } else { color });
}

/// A record outside its log, where its transaction's outcome doesn't show.
pub(super) fn draw_handled_tile(
    sketch: &mut Sketch,
    view: &View,
    cell: Option<&Cell>,
    at: Point,
    size: f64,
    solid: bool,
) {
    match cell {
        Some(cell) if cell.is_tombstone => draw_tombstone(sketch, view.token(cell.key.as_ref()), at, size),
        Some(cell) => draw_tile(sketch, view.token(cell.key.as_ref()), at, size, solid),
        None => draw_old_tile(sketch, at, size),
    }
}

pub(super) fn draw_old_tile(sketch: &mut Sketch, at: Point, size: f64) {
    sketch.add_to_legend(Mark::Old);
    sketch.fill(rounded(square(at, size), size * 0.24), "line-3");
}

/// A small tab that points to the records before a log bar's first one.
pub(super) fn draw_earlier(sketch: &mut Sketch, (x, y): Point, height: f64) {
    sketch.add_to_legend(Mark::Earlier);
    let (width, reach) = (height * 0.55, height * 0.2);
    let tab = rounded(Rect::new(x - width / 2.0, y - height / 2.0, width, height), width / 2.0);
    sketch.fill(tab.clone(), "shelf");
    sketch.stroke(tab, "line-3", 1.0);

    let arrow = vec![(x + reach / 2.0, y - reach), (x - reach * 0.6, y), (x + reach / 2.0, y + reach)];
    sketch.stroke(Shape::Line(arrow), "ink", 1.4);
}

pub(super) fn draw_tombstone(sketch: &mut Sketch, token: Token, at: Point, size: f64) {
    sketch.add_to_legend(Mark::Tombstone);
    sketch.fill(Shape::Box(square(at, size), [size / 2.0, size / 2.0, 2.0, 2.0]), "ink-2");
    sketch.fill(glyph(key_path(token), (at.0, at.1 + size * 0.06), size * 0.22), "shelf");
}

/// A record that couldn't be sent or processed.
pub(super) fn draw_failed_tile(sketch: &mut Sketch, token: Option<Token>, at: Point, size: f64) {
    sketch.add_to_legend(Mark::Failed);
    sketch.paint(rounded(square(at, size - 2.0), size * 0.24), "bad-soft", "bad", 2.0);
    if let Some(token) = token {
        sketch.fill(glyph(key_path(token), at, size * 0.26), key_color(token));
    }
    sketch.stroke(glyph(CROSS, at, size * 0.5), "bad", 2.0);
}

/// A record that a broker didn't store, whether or not its producer knows.
pub(super) fn draw_rejected_tile(sketch: &mut Sketch, token: Token, at: Point, size: f64) {
    sketch.add_to_legend(Mark::Rejected);
    sketch.fill(rounded(square(at, size), size * 0.24), "bad-soft");
    sketch.fill(glyph(key_path(token), at, size * 0.24), key_color(token));
    sketch.stroke(Shape::Circle(at, size * 0.45), "bad", 2.2);
    sketch.stroke(glyph(SLASH, at, size * 0.31), "bad", 2.2);
}

/// The frame around a database row that has no record.
pub(super) fn draw_stranded(sketch: &mut Sketch, area: Rect) {
    sketch.add_to_legend(Mark::Stranded);
    sketch.fill(rounded(area, 4.0), "bad-soft");
    sketch.dash(rounded(area, 4.0), "bad", 1.6, [3.0, 3.0]);
}

/// The unused offset of a record that retention or compaction removed.
pub(super) fn draw_removed(sketch: &mut Sketch, at: Point, size: f64) {
    sketch.add_to_legend(Mark::Removed);
    sketch.stroke(Shape::Circle(at, size * 0.22), "line-3", 1.4);
}

/// The frame around a record that was processed more than once.
pub(super) fn draw_duplicate(sketch: &mut Sketch, area: Rect) {
    sketch.add_to_legend(Mark::Duplicate);
    sketch.paint(rounded(area, area.w * 0.28), "bad-soft", "bad", 2.0);
}

pub(super) fn draw_replayed(sketch: &mut Sketch, area: Rect) {
    sketch.add_to_legend(Mark::Replayed);
    sketch.stroke(rounded(area, area.w * 0.28), "ink-2", 2.0);
}

/// The frame of a record that was processed before an earlier one with the same key.
pub(super) fn draw_out_of_order(sketch: &mut Sketch, area: Rect) {
    sketch.add_to_legend(Mark::OutOfOrder);
    sketch.dash(rounded(area, 2.0), "bad", 2.6, [4.0, 5.0]);
}

/// The gap of a record that was never processed.
pub(super) fn draw_skipped(sketch: &mut Sketch, at: Point, size: f64, is_old: bool) {
    let (mark, color) = if is_old { (Mark::SkippedEarlier, "ink-3") } else { (Mark::Skipped, "bad") };
    sketch.add_to_legend(mark);
    sketch.dash(Shape::Circle(at, size * 0.46), color, 1.8, [3.0, 4.0]);
    sketch.stroke(glyph(ARROW, at, size * 0.32), color, 1.8);
}

pub(super) fn draw_not_processed(sketch: &mut Sketch, at: Point) {
    sketch.add_to_legend(Mark::NotProcessed);
    sketch.fill(Shape::Circle(at, 2.0), "line-3");
}

/// The wire of a producer that has yet to learn about a new leader.
pub(super) fn draw_stale_wire(sketch: &mut Sketch, points: Vec<Point>) {
    sketch.add_to_legend(Mark::StaleMetadata);
    sketch.dash(Shape::Line(points), "warn", 1.8, [3.0, 5.0]);
}

/// The part of a log between the last stable offset and the high watermark.
pub(super) fn draw_unstable(sketch: &mut Sketch, area: Rect) {
    sketch.add_to_legend(Mark::Unstable);
    sketch.fill(Shape::Box(area, [0.0; 4]), "line");
}

/// The frame around a record that the leader doesn't have.
pub(super) fn draw_diverged(sketch: &mut Sketch, at: Point, size: f64) {
    sketch.add_to_legend(Mark::Diverged);
    sketch.dash(rounded(square(at, size + 5.0), size * 0.28), "bad", 2.0, [4.0, 4.0]);
}

/// An acknowledgment that is waiting for the ISR.
pub(super) fn draw_held_ack(sketch: &mut Sketch, at: Point, r: f64) {
    sketch.add_to_legend(Mark::HeldAck);
    sketch.fill(Shape::Circle(at, r), "shelf");
    sketch.dash(Shape::Circle(at, r), "accent", 1.8, [3.0, 3.5]);
    sketch.stroke(glyph(CHECK, at, r * 0.55), "accent", 1.8);
}

/// The part of a log that is below the high watermark.
pub(super) fn draw_readable_fill(sketch: &mut Sketch, area: Rect) {
    sketch.add_to_legend(Mark::Readable);
    sketch.push_op(Shape::Box(area, [0.0; 4]), Some(Fill::Across("water-1", "water-2")), None);
}

pub(super) fn draw_backlog(sketch: &mut Sketch, area: Rect) {
    sketch.add_to_legend(Mark::Backlog);
    sketch.fill(Shape::Box(area, [0.0; 4]), "warn-soft");
    sketch.faded(0.28, |sketch| sketch.fill(Shape::Box(area, [0.0; 4]), "amber"));
}

/// An arc from a record to the next one with the same key.
pub(super) fn draw_arc(sketch: &mut Sketch, token: Token, (from, to): (f64, f64), y: f64, height: f64) {
    let point = |n: i32| {
        let fraction = f64::from(n) / 16.0;
        (lerp(from, to, smoothstep(fraction)), y - height * 4.0 * fraction * (1.0 - fraction))
    };
    sketch.add_to_legend(Mark::NewerValue);
    sketch.dash(Shape::Line((0..=16).map(point).collect()), key_color(token), 1.8, [3.0, 4.0]);
    sketch.fill(Shape::Circle((to, y), 3.5), key_color(token));
}

/// How far a follower has fetched, as its leader knows it.
pub(super) fn draw_follower(sketch: &mut Sketch, broker: i32, at: Point) {
    sketch.add_to_legend(Mark::Follower);
    sketch.label(
        Text::new(format!("B{broker}"), Rank::Status).bold("brk-ink").with_background(broker_color(broker)),
        at,
        Align::Center,
    );
}

/// Crosses out a message that can't get through.
pub(super) fn draw_blocked(sketch: &mut Sketch, at: Point, r: f64) {
    sketch.add_to_legend(Mark::Blocked);
    sketch.faded(0.6, |sketch| sketch.fill(Shape::Circle(at, r), "bad-soft"));
    sketch.stroke(Shape::Circle(at, r), "bad", 2.4);
    sketch.stroke(glyph(SLASH, at, r * 0.7), "bad", 2.4);
}

/// A partition that a consumer only believes it has.
pub(super) fn draw_stale_chip(sketch: &mut Sketch, partition: i32, at: Point) {
    sketch.add_to_legend(Mark::Stale);
    sketch.fill(rounded(chip_area(at, partition), 6.0), "warn-soft");
    sketch.dash(rounded(chip_area(at, partition), 6.0), "warn", 1.5, [3.0, 3.5]);
    sketch.write(Text::new(format!("P{partition}"), Rank::Essential).color("warn"), at);
}

/// A record of an aborted transaction.
pub(super) fn draw_aborted_tile(sketch: &mut Sketch, token: Token, at: Point, size: f64) {
    sketch.add_to_legend(Mark::Aborted);
    sketch.fill(rounded(square(at, size), size * 0.24), "dead");
    sketch.fill(glyph(key_path(token), at, size * 0.24), "on-key");
    sketch.stroke(glyph(SLASH, at, size * 0.46), "ink", 2.0);
}

/// A truncated record that has tipped out of its log bar.
pub(super) fn draw_lost_tile(sketch: &mut Sketch, token: Option<Token>, at: Point, size: f64, rotation: f64) {
    sketch.add_to_legend(Mark::Truncated);
    let rotated = |path, scale| Shape::Glyph { path, at, scale, rotation };
    sketch.paint(rotated(TILE, size / 2.0), "bad-soft", "bad", 2.2);
    if let Some(token) = token {
        sketch.fill(rotated(key_path(token), size * 0.26), key_color(token));
    }
    sketch.stroke(rotated(SLASH, size * 0.4), "bad", 2.0);
}

/// A transaction marker, which takes an offset.
pub(super) fn draw_marker(sketch: &mut Sketch, commits: bool, (x, y): Point, size: f64) {
    sketch.add_to_legend(Mark::Message(Signal::Marker(commits)));
    let capsule = rounded(Rect::new(x - size * 0.3, y - size / 2.0, size * 0.6, size), size);
    sketch.fill(capsule, if commits { "accent" } else { "ink-2" });
    sketch.stroke(glyph(if commits { CHECK } else { CROSS }, (x, y), size * 0.22), "shelf", (size * 0.07).max(1.5));
}

/// The dashed slot that a fetch is waiting in.
pub(super) fn draw_fetch_slot(sketch: &mut Sketch, at: Point, size: f64) {
    sketch.add_to_legend(Mark::Message(Signal::Fetch));
    let (width, dash) = if size > 30.0 { (2.0, [5.0, 5.0]) } else { (1.4, [3.0, 3.5]) };
    sketch.dash(rounded(square(at, size), size * 0.25), "ink-2", width, dash);
}

pub(super) fn chip_area((x, y): Point, partition: i32) -> Rect {
    let width = 19.0 + 8.0 * partition.to_string().len() as f64;
    Rect::new(x - width / 2.0, y - 10.0, width, 20.0)
}

pub(super) fn draw_chip(sketch: &mut Sketch, partition: i32, at: Point) {
    draw_lettered_chip(sketch, 'P', partition, at);
}

pub(super) fn draw_lettered_chip(sketch: &mut Sketch, letter: char, partition: i32, at: Point) {
    sketch.add_to_legend(Mark::Assigned);
    sketch.paint(rounded(chip_area(at, partition), 6.0), partition_color(partition), "shelf", 1.5);
    sketch.write(Text::new(format!("{letter}{partition}"), Rank::Essential).bold("part-ink"), at);
}

/// A chip that counts the partitions whose chips don't fit.
pub(super) fn draw_overflow_chip(sketch: &mut Sketch, count: usize, at: Point) {
    sketch.paint(rounded(chip_area(at, count as i32), 6.0), "ink-2", "shelf", 1.5);
    sketch.write(Text::new(format!("+{count}"), Rank::Essential).bold("shelf"), at);
}

/// A disc with a line icon in it.
pub(super) fn draw_badge(sketch: &mut Sketch, path: &'static str, at: Point, r: f64, color: Color) {
    sketch.paint(Shape::Circle(at, r), color, "shelf", 1.5);
    sketch.stroke(glyph(path, at, r * 0.58), if color == "amber" { "on-amber" } else { "shelf" }, (r * 0.19).max(1.6));
}

/// Where a wire is broken.
pub(super) fn draw_broken_badge(sketch: &mut Sketch, at: Point, r: f64) {
    sketch.add_to_legend(Mark::Broken);
    sketch.badges.push(square(at, 2.0 * r));
    draw_badge(sketch, CROSS, at, r, "bad");
}

/// A partition that no consumer is reading.
pub(super) fn draw_unread_badge(sketch: &mut Sketch, at: Point, r: f64) {
    sketch.add_to_legend(Mark::Unread);
    sketch.badges.push(square(at, 2.0 * r));
    draw_badge(sketch, PAUSE, at, r, "amber");
}

/// The state of a timer.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Ring {
    /// Nothing is being timed.
    Empty,
    /// This fraction of the timeout is left.
    Running(f64),
    /// The same, but a heartbeat is overdue.
    Late(f64),
    /// The member has joined, and its request is being held.
    Joined,
    /// The timeout has expired.
    Expired,
}

pub(super) fn draw_ring(sketch: &mut Sketch, state: Ring, at: Point, r: f64, name: &str) {
    let (circle, width) = (Shape::Circle(at, r), (r * 0.24).max(3.0));
    let ink = match state {
        Ring::Empty => {
            sketch.add_to_legend(Mark::NoTimer);
            sketch.fill(circle.clone(), "shelf");
            sketch.dash(circle, "line-3", 1.5, [2.0, 4.0]);
            "ink-3"
        }
        Ring::Expired => {
            sketch.fill(circle.clone(), "bad-soft");
            sketch.dash(circle, "bad", 2.0, [3.0, 4.0]);
            draw_broken_badge(sketch, (at.0 + r * 0.85, at.1 - r * 0.8), (r * 0.4).max(5.0));
            "bad"
        }
        Ring::Joined => {
            sketch.add_to_legend(Mark::Joined);
            sketch.paint(circle, "ink", "ink", width);
            "shelf"
        }
        Ring::Running(left) | Ring::Late(left) => {
            sketch.add_to_legend(Mark::Timer);
            let is_late = matches!(state, Ring::Late(_));
            sketch.paint(circle, if is_late { "warn-soft" } else { "shelf" }, "line", width);
            // Whole degrees keep a ring that drains slowly from being repainted in every frame.
            let sweep = (left.clamp(0.005, 1.0) * 360.0).ceil() / 360.0 * TAU;
            let point = |n: i32| {
                let angle = sweep * f64::from(n) / 24.0;
                (at.0 + r * libm::sin(angle), at.1 - r * libm::cos(angle))
            };
            sketch.stroke(Shape::Line((0..=24).map(point).collect()), if is_late { "amber" } else { "beat" }, width);
            "ink"
        }
    };
    sketch.label(Text::new(name, Rank::Status).bold(ink).size((r * 0.8).floor()), at, Align::Center);
}

/// A ring that spreads and fades. `age` goes from 0 to 1.
pub(super) fn draw_ripple(sketch: &mut Sketch, at: Point, r: f64, age: f64, color: Color) {
    if (0.0..1.0).contains(&age) {
        sketch.faded((1.0 - age) * 0.7, |sketch| {
            sketch.stroke(Shape::Circle(at, r * (1.0 + age * 0.9)), color, 3.5 - 3.0 * age)
        });
    }
}

/// The gold outline of a new leader.
pub(super) fn draw_glow(sketch: &mut Sketch, rect: Rect, radius: f64, strength: f64) {
    sketch.faded(strength * 0.3, |sketch| sketch.fill(rounded(rect.grown(7.0), radius + 7.0), "gold"));
    sketch.faded(strength, |sketch| sketch.fill(rounded(rect.grown(3.0), radius + 3.0), "gold"));
}

/// Covers something that is down. A crash is hatched and gets a red outline.
pub(super) fn draw_down_overlay(sketch: &mut Sketch, rect: Rect, radius: f64, crashed: bool) {
    sketch.faded(0.3, |sketch| sketch.fill(rounded(rect, radius), "bg"));
    if crashed {
        let inner = rect.grown(-radius.min(rect.h / 2.0) * 0.3);
        let stripe = |n: usize| {
            let along = n as f64 * 11.0;
            let (top, side) = (along.min(inner.w), along.min(inner.h));
            [(inner.x + top, inner.y + along - top), (inner.x + along - side, inner.y + side)]
        };
        let stripes = (1..((inner.w + inner.h) / 11.0) as usize).map(stripe).collect();
        sketch.faded(0.25, |sketch| sketch.stroke(Shape::Segments(stripes), "dead", 1.2));
    }
    sketch.dash(rounded(rect, radius), if crashed { "bad" } else { "dead" }, 2.0, [8.0, 6.0]);
}

pub(super) fn draw_fern(sketch: &mut Sketch, (x, y): Point, height: f64, lean: f64) {
    let along = |fraction: f64| (x + lean * fraction * fraction, y - height * fraction * (1.7 - 0.75 * fraction));
    let leaves = (2..11).flat_map(|n| {
        let fraction = f64::from(n) / 11.0;
        let (at, next) = (along(fraction), along(fraction + 0.05));
        let (dx, dy) = (next.0 - at.0, next.1 - at.1);
        let length = height * 0.17 * (1.1 - fraction) / (dx * dx + dy * dy).sqrt();
        [1.0, -1.0].map(|side| [at, (at.0 + (dx * 0.5 - dy * side) * length, at.1 + (dy * 0.5 + dx * side) * length)])
    });
    let stem = (0..10).map(|n| [along(f64::from(n) / 10.0), along(f64::from(n + 1) / 10.0)]);
    sketch.stroke(Shape::Segments(leaves.chain(stem).collect()), "fern", (height * 0.04).max(1.6));
}

pub(super) fn signal_color(signal: Signal) -> Color {
    match signal {
        Signal::Ack | Signal::Granted | Signal::Marker(true) | Signal::Accept => "accent",
        Signal::Heartbeat => "beat",
        Signal::Rebalancing | Signal::IsrChange | Signal::Release | Signal::Renew => "amber",
        Signal::Leaders => "gold",
        Signal::Diverged | Signal::Error | Signal::Reject => "bad",
        Signal::Routine | Signal::Fetch | Signal::Records => "line-3",
        Signal::Question | Signal::Call | Signal::Marker(false) => "ink-2",
        Signal::Join | Signal::Sync | Signal::Assignment | Signal::Leave | Signal::Offsets | Signal::Vote => "ink",
    }
}

/// The mark of a message that carries no records and no partitions.
pub(super) fn draw_message_icon(sketch: &mut Sketch, signal: Signal, at: Point, r: f64) {
    sketch.add_to_legend(Mark::Message(if signal == Signal::Assignment { Signal::Sync } else { signal }));
    let color = signal_color(signal);
    let mut solid = |path, r: f64, ink| {
        sketch.paint(Shape::Circle(at, r), color, "shelf", 1.5);
        sketch.fill(glyph(path, at, r * 0.58), ink);
    };
    match signal {
        Signal::Leaders => solid(CROWN, r * 1.12, "gold-ink"),
        Signal::Join => solid(PERSON, r, "shelf"),
        Signal::Offsets => solid(FLAG, r, "shelf"),
        Signal::Routine | Signal::Records => sketch.paint(Shape::Circle(at, r * 0.35), color, "shelf", 1.0),
        Signal::Heartbeat | Signal::Rebalancing => {
            sketch.paint(glyph(HEART, at, r), color, "shelf", 1.5);
            if signal == Signal::Rebalancing {
                sketch.stroke(glyph(BANG, (at.0, at.1 + r * 0.1), r * 0.72), "on-amber", r * 0.2);
            }
        }
        Signal::Fetch => {
            sketch.fill(rounded(square(at, r * 1.7), r * 0.42), "shelf");
            draw_fetch_slot(sketch, at, r * 1.7);
        }
        Signal::Marker(commits) => draw_marker(sketch, commits, at, r * 2.2),
        Signal::Ack | Signal::Granted | Signal::Accept => draw_badge(sketch, CHECK, at, r, color),
        Signal::Renew => draw_badge(sketch, CLOCK, at, r, color),
        Signal::Release => draw_badge(sketch, BACK, at, r, color),
        Signal::Reject => draw_badge(sketch, CROSS, at, r, color),
        Signal::Diverged => draw_badge(sketch, SCISSORS, at, r, color),
        Signal::Sync | Signal::Assignment | Signal::IsrChange => draw_badge(sketch, LIST, at, r, color),
        Signal::Question | Signal::Vote => draw_badge(sketch, QUESTION, at, r, color),
        Signal::Leave => draw_badge(sketch, ARROW, at, r, color),
        Signal::Call => draw_badge(sketch, ENVELOPE, at, r, color),
        Signal::Error => draw_badge(sketch, BANG, at, r, color),
    }
}
