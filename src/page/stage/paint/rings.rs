//! Deadline rings: how long something is waited for. A ring fills clockwise from the last sign of life to the time-out, with the
//! seconds since then inside. Where there is no time-out it is dotted, and only the seconds count.

use super::brush::{Anchor, Brush, Face, NUMBER, SMALL, Type};
use std::f64::consts::{FRAC_PI_2, TAU};
use std::sync::Arc;
use terrarium_model::scene::{Role, Wait, WaitKind};
use terrarium_model::stage::{Layout, Rect, Shelf};

/// A ring with room for seconds is at least so large.
const READABLE: f64 = 10.5;

/// What has no time-out is mostly over in a moment: it has a ring once it lasts for so many microseconds.
const SHORT: f64 = 1e6;

/// Where a ring is, and how large.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Place {
    x: f64,
    y: f64,
    r: f64,
}

/// Where a broker's ring is: below its state, where there is room for that, else at the end of its name's line.
pub(crate) fn at_broker(shelf: &Shelf, narrow: bool) -> Place {
    let card = shelf.card;
    if shelf.folded || narrow {
        let r = (card.h / 2.0 - 3.0).min(9.0);
        // On a phone, name and state stand in one line.
        let x = if narrow { card.right() - 100.0 } else { card.x + super::INFO - r - 5.0 };
        return Place { x, y: card.y + r + 3.0, r };
    }
    match card.h < 100.0 {
        true => Place { x: card.x + 25.0, y: card.y + 70.0, r: 12.0 },
        false => Place { x: card.x + 30.0, y: card.y + 85.0, r: 16.0 },
    }
}

/// Draws a ring for each wait, where what is waited for stands.
pub(crate) fn rings(b: &Brush, layout: &Layout, waits: &[Wait], now: f64) {
    for wait in waits {
        let Some(place) = place(layout, &wait.kind) else { continue };
        ring(b, place, wait, now);
        let Some(until) = wait.until else { continue };
        let whole = format!("of {:.0} s", until.since(wait.since).0 as f64 / 1e6);
        match &wait.kind {
            WaitKind::BrokerSilent { .. } if place.r >= 12.0 => {
                b.left(&whole, place.x + place.r + 5.0, place.y + 4.0, SMALL, &b.palette.ink3);
            }
            // The box of a client that is down has room for it.
            WaitKind::MemberSilent { .. } if place.r >= READABLE => {
                let (x, y) = (place.x - 7.0, place.y + place.r + 14.0);
                b.halo(&whole, x, y, SMALL, (&b.palette.ink3, &b.palette.panel2), Anchor::Right);
            }
            _ => {}
        }
    }
}

fn place(layout: &Layout, kind: &WaitKind) -> Option<Place> {
    let corner = |card: Rect, r: f64| Place { x: card.right() - 3.0, y: card.y + 2.0, r: r.min(card.h / 2.0) };
    let client = |name: &Arc<str>, is_it: fn(Role) -> bool| {
        let found = layout.clients.iter().find(|client| client.name == *name && is_it(client.role))?;
        Some(corner(found.card, 11.0))
    };
    match kind {
        WaitKind::BrokerSilent { broker } => {
            let shelf = layout.shelves.iter().find(|shelf| shelf.broker == *broker);
            let tick = || layout.bands.iter().flat_map(|band| &band.ticks).find(|(id, _)| id == broker);
            let small = |(_, tick): &(i32, Rect)| Place { x: tick.center(), y: tick.middle(), r: tick.h * 0.6 };
            shelf.map(|shelf| at_broker(shelf, layout.narrow)).or_else(|| tick().map(small))
        }
        WaitKind::Election { next } => {
            let nodes = &layout.quorum_with((*next)?)?.nodes;
            nodes.iter().find(|(id, _)| Some(*id) == *next).map(|(_, card)| corner(*card, 11.0))
        }
        WaitKind::MemberSilent { member, .. } => client(member, Role::reads),
        WaitKind::NotPolling { consumer, .. } => client(consumer, Role::reads),
        WaitKind::AwaitingAck { producer, .. } => client(producer, Role::writes),
        WaitKind::Rebalance { group, .. } => {
            let found = layout.groups.iter().find(|found| found.id == *group)?;
            Some(corner(found.frame, 11.0))
        }
        WaitKind::ReplicaBehind { partition, broker } => {
            let tape = layout.column(partition)?.tape(*broker)?;
            Some(corner(tape, 9.0))
        }
        WaitKind::BrokerStarting { broker } | WaitKind::BrokerStopping { broker } => {
            let shelf = layout.shelves.iter().find(|shelf| shelf.broker == *broker)?;
            Some(corner(shelf.card, 11.0))
        }
        WaitKind::NoLeader { partition, .. } => {
            let head = layout.column(partition)?.head;
            Some(Place { x: head.x - 9.0, y: head.middle(), r: 11.0 })
        }
        WaitKind::Tool { host, .. } => {
            let found = layout.clients.iter().find(|client| client.host == *host)?;
            Some(corner(found.card, 11.0))
        }
        // How far behind it is stands below its tape.
        WaitKind::CatchingUp { .. } | WaitKind::Pause => None,
        // The ensemble's bar says it.
        WaitKind::ZooKeeperLeader { .. } | WaitKind::Race | WaitKind::Failover { .. } => None,
    }
}

fn ring(b: &Brush, Place { x, y, r }: Place, wait: &Wait, now: f64) {
    let (part, p, waited) = (wait.fraction(now), b.palette, (now - wait.since.0 as f64).max(0.0));
    if part.is_none() && waited < SHORT {
        return;
    }
    let (color, track) = if wait.overdue { (&p.warn, &p.warn_soft) } else { (&p.ink2, &p.line3) };
    let thick = (r * 0.26).clamp(2.4, 4.4);
    b.disc(x, y, r + 1.5, &p.panel);
    b.circle(x, y, r - thick / 2.0);
    b.pen(if part.is_some() { track } else { color }, if part.is_some() { thick } else { 1.6 });
    if part.is_none() {
        b.dash(&[1.6, 3.0]);
    }
    b.ctx.stroke();
    if let Some(part) = part {
        b.ctx.begin_path();
        // Refused only for a negative radius.
        let _ = b.ctx.arc(x, y, r - thick / 2.0, -FRAC_PI_2, part * TAU - FRAC_PI_2);
        b.pen(color, thick);
        b.ctx.stroke();
    }
    if r < READABLE {
        return;
    }
    let seconds = waited / 1e6;
    let text = if seconds < 9.95 && r > 14.0 { format!("{seconds:.1}") } else { format!("{seconds:.0}") };
    let kind = if r > 14.0 { Type(Face::Mono, 115, 600) } else { Type(Face::Mono, 95, 600) };
    b.text(&text, x, y + if r > 14.0 { 4.0 } else { 3.4 }, kind, &p.ink, Anchor::Middle);
}

/// The ring of a broker that was not heard of in time: dashed, with a cross.
pub(crate) fn fenced(b: &Brush, Place { x, y, r }: Place, (word, at): (&str, u64), tight: bool) {
    let p = b.palette;
    b.disc(x, y, r + 1.0, &p.panel2);
    b.circle(x, y, r - 1.5);
    b.pen(&p.dead, 2.0);
    b.dash(&[3.5, 3.0]);
    b.ctx.stroke();
    super::marks::cross(b, x, y, r * 0.36, &p.bad);
    let text = x + r + 5.0;
    if tight {
        b.left(word, text, y + 4.0, SMALL, &p.ink2);
    } else {
        b.left(word, text, y - 1.5, SMALL, &p.ink2);
        b.left(&format!("{:.1} s", at as f64 / 1e6), text, y + 11.0, NUMBER, &p.ink);
    }
}
