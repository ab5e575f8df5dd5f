//! The small marks that everything else is made of: tiles, tokens, rings, and chips.

use super::shapes::{Align, Color, Point, Shape};
use super::sketch::{Rank, Sketch, Text, glyph, rounded, square};
use super::{Picture, shares};
use crate::scene::{self, Signal, Token};
use crate::stage::Rect;
use crate::tour::Cast;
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

/// A record. It's outlined until the high watermark passes it, and solid afterward.
pub(super) fn tile(s: &mut Sketch, token: Token, at: Point, size: f64, solid: bool) {
    let (color, path) = (key_color(token), key_path(token));
    s.picture.tiles += 1;
    if size < SMALL_TILE {
        return if solid {
            s.fill(glyph(path, at, size * 0.44), color);
        } else {
            s.stroke(glyph(path, at, size * 0.38), color, 1.6);
        };
    }
    if solid {
        s.fill(rounded(square(at, size), size * 0.24), color);
    } else {
        let line = (size * 0.05).max(1.8);
        s.paint(rounded(square(at, size - line), size * 0.24), "shelf", color, line);
    }
    s.fill(glyph(path, at, size * 0.24), if solid { "on-key" } else { color });
}

/// A record of an aborted transaction.
pub(super) fn aborted_tile(s: &mut Sketch, token: Token, at: Point, size: f64) {
    s.fill(rounded(square(at, size), size * 0.24), "dead");
    s.fill(glyph(key_path(token), at, size * 0.24), "on-key");
    s.stroke(glyph(SLASH, at, size * 0.46), "ink", 2.0);
}

/// A truncated record that has tipped out of its tube.
pub(super) fn lost_tile(s: &mut Sketch, token: Option<Token>, at: Point, size: f64, turn: f64) {
    let turned = |path, scale| Shape::Glyph { path, at, scale, turn };
    s.paint(turned(TILE, size / 2.0), "bad-soft", "bad", 2.2);
    if let Some(token) = token {
        s.fill(turned(key_path(token), size * 0.26), key_color(token));
    }
    s.stroke(turned(SLASH, size * 0.4), "bad", 2.0);
}

/// A transaction marker, which takes an offset.
pub(super) fn marker(s: &mut Sketch, commits: bool, (x, y): Point, size: f64) {
    let capsule = rounded(Rect::new(x - size * 0.3, y - size / 2.0, size * 0.6, size), size);
    s.fill(capsule, if commits { "accent" } else { "ink-2" });
    s.stroke(glyph(if commits { CHECK } else { CROSS }, (x, y), size * 0.22), "shelf", (size * 0.07).max(1.5));
}

/// The dashed slot that a fetch is waiting in.
pub(super) fn slot(s: &mut Sketch, at: Point, size: f64) {
    let (width, dash) = if size > 30.0 { (2.0, [5.0, 5.0]) } else { (1.4, [3.0, 3.5]) };
    s.dash(rounded(square(at, size), size * 0.25), "ink-2", width, dash);
}

pub(super) fn chip_area((x, y): Point, partition: i32) -> Rect {
    let width = 19.0 + 8.0 * partition.to_string().len() as f64;
    Rect::new(x - width / 2.0, y - 10.0, width, 20.0)
}

pub(super) fn chip(s: &mut Sketch, partition: i32, at: Point) {
    s.paint(rounded(chip_area(at, partition), 6.0), partition_color(partition), "shelf", 1.5);
    s.write(Text::new(format!("P{partition}"), Rank::Essential).bold("part-ink"), at);
}

/// A disc with a line icon in it.
pub(super) fn badge(s: &mut Sketch, path: &'static str, at: Point, r: f64, color: Color) {
    s.paint(Shape::Circle(at, r), color, "shelf", 1.5);
    s.stroke(glyph(path, at, r * 0.58), if color == "amber" { "on-amber" } else { "shelf" }, (r * 0.19).max(1.6));
}

/// Where a wire is broken.
pub(super) fn broken(s: &mut Sketch, at: Point, r: f64) {
    badge(s, CROSS, at, r, "bad");
}

/// A partition that no consumer is reading.
pub(super) fn unread(s: &mut Sketch, at: Point, r: f64) {
    badge(s, PAUSE, at, r, "amber");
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

pub(super) fn ring(s: &mut Sketch, state: Ring, at: Point, r: f64, name: &str) {
    let (circle, width) = (Shape::Circle(at, r), (r * 0.24).max(3.0));
    let ink = match state {
        Ring::Empty => {
            s.fill(circle.clone(), "shelf");
            s.dash(circle, "line-3", 1.5, [2.0, 4.0]);
            "ink-3"
        }
        Ring::Expired => {
            s.fill(circle.clone(), "bad-soft");
            s.dash(circle, "bad", 2.0, [3.0, 4.0]);
            broken(s, (at.0 + r * 0.85, at.1 - r * 0.8), (r * 0.4).max(5.0));
            "bad"
        }
        Ring::Joined => {
            s.paint(circle, "ink", "ink", width);
            "shelf"
        }
        Ring::Running(left) | Ring::Late(left) => {
            let is_late = matches!(state, Ring::Late(_));
            s.paint(circle, if is_late { "warn-soft" } else { "shelf" }, "line", width);
            // Whole degrees keep a ring that drains slowly from being repainted in every frame.
            let sweep = (left.clamp(0.005, 1.0) * 360.0).ceil() / 360.0 * TAU;
            let point = |n: i32| {
                let angle = sweep * f64::from(n) / 24.0;
                (at.0 + r * libm::sin(angle), at.1 - r * libm::cos(angle))
            };
            s.stroke(Shape::Line((0..=24).map(point).collect()), if is_late { "amber" } else { "beat" }, width);
            "ink"
        }
    };
    s.label(Text::new(name, Rank::Status).bold(ink).size((r * 0.8).floor()), at, Align::Center);
}

/// A ring that spreads and fades. `age` goes from 0 to 1.
pub(super) fn ripple(s: &mut Sketch, at: Point, r: f64, age: f64, color: Color) {
    if (0.0..1.0).contains(&age) {
        s.faded((1.0 - age) * 0.7, |s| s.stroke(Shape::Circle(at, r * (1.0 + age * 0.9)), color, 3.5 - 3.0 * age));
    }
}

/// The gold outline of a new leader.
pub(super) fn glow(s: &mut Sketch, rect: Rect, radius: f64, strength: f64) {
    s.faded(strength * 0.3, |s| s.fill(rounded(rect.grown(7.0), radius + 7.0), "gold"));
    s.faded(strength, |s| s.fill(rounded(rect.grown(3.0), radius + 3.0), "gold"));
}

/// Covers something that is down. A crash is hatched and gets a red outline.
pub(super) fn wreck(s: &mut Sketch, rect: Rect, radius: f64, crashed: bool) {
    s.faded(0.5, |s| s.fill(rounded(rect, radius), "bg"));
    if crashed {
        let inner = rect.grown(-radius.min(rect.h / 2.0) * 0.3);
        let stripe = |n: usize| {
            let along = n as f64 * 11.0;
            let (top, side) = (along.min(inner.w), along.min(inner.h));
            [(inner.x + top, inner.y + along - top), (inner.x + along - side, inner.y + side)]
        };
        let stripes = (1..((inner.w + inner.h) / 11.0) as usize).map(stripe).collect();
        s.faded(0.25, |s| s.stroke(Shape::Segments(stripes), "dead", 1.2));
    }
    s.dash(rounded(rect, radius), if crashed { "bad" } else { "dead" }, 2.0, [8.0, 6.0]);
}

pub(super) fn fern(s: &mut Sketch, (x, y): Point, height: f64, lean: f64) {
    let along = |part: f64| (x + lean * part * part, y - height * part * (1.7 - 0.75 * part));
    let leaves = (2..11).flat_map(|n| {
        let part = f64::from(n) / 11.0;
        let (at, next) = (along(part), along(part + 0.05));
        let (dx, dy) = (next.0 - at.0, next.1 - at.1);
        let length = height * 0.17 * (1.1 - part) / (dx * dx + dy * dy).sqrt();
        [1.0, -1.0].map(|side| [at, (at.0 + (dx * 0.5 - dy * side) * length, at.1 + (dy * 0.5 + dx * side) * length)])
    });
    let stem = (0..10).map(|n| [along(f64::from(n) / 10.0), along(f64::from(n + 1) / 10.0)]);
    s.stroke(Shape::Segments(leaves.chain(stem).collect()), "fern", (height * 0.04).max(1.6));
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
pub(super) fn token(s: &mut Sketch, signal: Signal, at: Point, r: f64) {
    let color = signal_color(signal);
    let mut solid = |path, r: f64, ink| {
        s.paint(Shape::Circle(at, r), color, "shelf", 1.5);
        s.fill(glyph(path, at, r * 0.58), ink);
    };
    match signal {
        Signal::Leaders => solid(CROWN, r * 1.12, "gold-ink"),
        Signal::Join => solid(PERSON, r, "shelf"),
        Signal::Offsets => solid(FLAG, r, "shelf"),
        Signal::Routine | Signal::Records => s.paint(Shape::Circle(at, r * 0.35), color, "shelf", 1.0),
        Signal::Heartbeat | Signal::Rebalancing => {
            s.paint(glyph(HEART, at, r), color, "shelf", 1.5);
            if signal == Signal::Rebalancing {
                s.stroke(glyph(BANG, (at.0, at.1 + r * 0.1), r * 0.72), "on-amber", r * 0.2);
            }
        }
        Signal::Fetch => {
            s.fill(rounded(square(at, r * 1.7), r * 0.42), "shelf");
            slot(s, at, r * 1.7);
        }
        Signal::Marker(commits) => marker(s, commits, at, r * 2.2),
        Signal::Ack | Signal::Granted | Signal::Accept => badge(s, CHECK, at, r, color),
        Signal::Renew => badge(s, CLOCK, at, r, color),
        Signal::Release => badge(s, BACK, at, r, color),
        Signal::Reject => badge(s, CROSS, at, r, color),
        Signal::Diverged => badge(s, SCISSORS, at, r, color),
        Signal::Sync | Signal::Assignment | Signal::IsrChange => badge(s, LIST, at, r, color),
        Signal::Question | Signal::Vote => badge(s, QUESTION, at, r, color),
        Signal::Leave | Signal::Call => badge(s, ARROW, at, r, color),
        Signal::Error => badge(s, BANG, at, r, color),
    }
}

/// Up to six marks that explain a cast's picture: each one's name, and a 28 by 28 picture of it.
pub fn legend(cast: &Cast) -> Vec<(&'static str, Picture)> {
    const AT: Point = (14.0, 14.0);
    type Entry = (bool, &'static str, fn(&mut Sketch));
    let rebalances = cast.coordinator && !cast.history;
    let session = if cast.coordinator { "Session timer" } else { "A broker's session timer" };
    let all: [Entry; 20] = [
        (cast.shares, "Lock and its time left", |s| {
            shares::lock(s, Rect::new(1.0, 4.0, 26.0, 20.0), 0.7, "amber");
            s.fill(glyph(LOCK, AT, 6.0), "ink");
        }),
        (cast.shares, "Delivery count", |s| s.write(shares::deliveries(1), AT)),
        (cast.shares, "Accepted", |s| token(s, Signal::Accept, AT, 11.0)),
        (cast.shares, "Released", |s| token(s, Signal::Release, AT, 11.0)),
        (cast.shares, "Start offset", |s| s.fill(glyph(FLAG, AT, 10.0), "ink")),
        (cast.shares, "ShareFetch request", |s| token(s, Signal::Fetch, AT, 13.0)),
        (cast.commits, "Committed offset", |s| token(s, Signal::Offsets, AT, 11.0)),
        (cast.controller || cast.coordinator, "Heartbeat", |s| token(s, Signal::Heartbeat, AT, 12.0)),
        (cast.controller || cast.history, session, |s| ring(s, Ring::Running(0.7), AT, 10.0, "")),
        (cast.voters, "Vote", |s| token(s, Signal::Vote, AT, 11.0)),
        (cast.controller, "Leader metadata", |s| token(s, Signal::Leaders, AT, 10.0)),
        (rebalances, "Rebalance in progress", |s| token(s, Signal::Rebalancing, AT, 12.0)),
        (cast.coordinator, "JoinGroup", |s| token(s, Signal::Join, AT, 11.0)),
        (cast.coordinator, "Assigned partition", |s| chip(s, 0, AT)),
        (rebalances, "No consumer", |s| unread(s, AT, 11.0)),
        (cast.followers, "Not known to be replicated", |s| {
            tile(s, Token::among(Some(""), &["".into()]), AT, 24.0, false)
        }),
        (!cast.followers, "Record", |s| tile(s, Token::among(Some(""), &["".into()]), AT, 24.0, true)),
        (true, "Fetch request", |s| token(s, Signal::Fetch, AT, 13.0)),
        (true, "Acknowledgment", |s| token(s, Signal::Ack, AT, 11.0)),
        (true, "Consumer position", |s| s.fill(glyph(POINTER, AT, 8.0), "ink")),
    ];
    let drawn = |(_, name, draw): Entry| {
        let mut sketch = Sketch::new(28.0, 28.0);
        draw(&mut sketch);
        (name, sketch.finish(0))
    };
    all.into_iter().filter(|entry| entry.0).take(6).map(drawn).collect()
}
