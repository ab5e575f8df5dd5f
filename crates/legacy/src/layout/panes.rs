//! The layout for two clusters: two panes side by side, or stacked on a phone, with the MirrorMakers in between.
//!
//! Each pane is laid out separately from its side of the scene and then moved into place. There's no room for gutters,
//! so producers go above the brokers and consumers go below, as on a phone.

use super::columns::BARS;
use super::grid::{Frame, Shelf, Size};
use super::sides::{ClientBox, Density, Side, Sides};
use super::{Layout, QuorumBox, Room, columns, grid, phone, ways};
use std::sync::Arc;
use terrarium_base::TopicPartition;
use terrarium_base::reports::ApplicationKind;
use terrarium_model::scene::{HostView, Role, Scene, is_system_topic};
use terrarium_model::stage::Rect;
use terrarium_model::stage::Route;

/// One cluster's part of the stage.
#[derive(Clone, Debug, PartialEq)]
pub struct Pane {
    /// The cluster's name.
    pub name: Arc<str>,
    pub frame: Rect,
    pub quorum: Option<QuorumBox>,
    /// The number of partitions that didn't fit.
    pub more: usize,
}

/// The height of a pane's title.
const HEAD: f64 = 30.0;

/// The horizontal padding inside a pane's frame.
const PAD: f64 = 10.0;

/// The margin around the panes.
const MARGIN: f64 = 6.0;

/// The gap between the panes, with and without a MirrorMaker.
const BRIDGE: [f64; 2] = [190.0, 96.0];

const MIRROR_W: f64 = 150.0;

/// Room for a MirrorMaker's name and four tasks.
const MIRROR_H: f64 = 88.0;

/// The height of the link's label, above the MirrorMakers.
const LINK_H: f64 = 44.0;

/// The height that a pane needs for everything but its shelves: the title, producers, controllers, headers, and one
/// group.
const AROUND_SHELVES: f64 = 280.0;

/// Below this width, the panes are stacked.
const SIDE_BY_SIDE: f64 = 860.0;

fn is_mirror(host: &HostView) -> bool {
    host.role == Role::Application(ApplicationKind::MirrorMaker)
}

pub(super) fn layout(scene: &Scene, names: &[Arc<str>; 2], room: Room, selected: Option<&TopicPartition>) -> Layout {
    let (narrow, is_stacked) = (room.width < 600.0, room.width < SIDE_BY_SIDE);
    let unit = if narrow { 1.0 } else { (room.width / 1_140.0).min(room.height / 460.0).clamp(1.0, 2.0) };
    let mut out = Layout { unit, width: room.width / unit, narrow, ..Layout::default() };
    let mirrors = scene.hosts.iter().filter(|(_, host)| is_mirror(host));
    let mirrors: Side = mirrors.map(|(id, host)| (*id, host.name.clone(), host.role)).collect();
    let between = BRIDGE[usize::from(mirrors.is_empty())];
    let bridge_h = LINK_H + mirrors.len() as f64 * (MIRROR_H + 8.0);
    let width = if is_stacked { out.width - 2.0 * MARGIN } else { (out.width - between) / 2.0 - MARGIN };
    let most = (0..2).map(|side| scene.brokers.keys().filter(|id| scene.side_of_node(**id) == side).count()).max();
    let size = Size::fitting(most.unwrap_or(1).min(Size::ALWAYS), room.height / unit - AROUND_SHELVES);
    let size = size.expect("up to `Size::ALWAYS` brokers always get shelves");
    let (mut x, mut y) = (MARGIN, MARGIN);
    for (side, name) in names.iter().enumerate() {
        let selected = selected.filter(|tp| scene.side_of_name(&tp.topic) == side);
        let inner = width - 2.0 * PAD;
        let (part, more) = part(scene, side, selected, ((inner - grid::INFO) / BARS) as usize);
        let mut pane = match narrow {
            true => phone::layout(&part, Room { width: inner * phone::UNIT, ..room }, selected),
            false => pane(&part, inner, size, selected),
        };
        pane.narrow = true;
        pane.client_ways = ways::client_ways(&pane);
        let frame = Rect::new(x, y, width, HEAD + pane.height + 4.0);
        let quorum = add(&mut out, pane, (x + PAD, y + HEAD));
        out.panes.push(Pane { name: name.clone(), frame, quorum, more: if narrow { 0 } else { more } });
        (x, y) = if is_stacked { (x, frame.bottom() + bridge_h) } else { (frame.right() + between, y) };
    }
    let (first, bottom) = (out.panes[0].frame, out.panes[0].frame.bottom().max(out.panes[1].frame.bottom()));
    out.height = bottom.max(bridge_h + 100.0) + MARGIN;
    out.bridge = match is_stacked {
        true => Rect::new(first.x, first.bottom(), first.w, bridge_h),
        false => Rect::new(first.right(), 96.0, between, bridge_h),
    };
    if !is_stacked {
        out.panes.iter_mut().for_each(|pane| pane.frame.h = bottom - MARGIN);
    }
    place_mirrors(&mut out, mirrors, is_stacked);
    out
}

/// Returns one side of a scene with at most `most` partitions, and the number of partitions left out.
fn part(scene: &Scene, side: usize, selected: Option<&TopicPartition>, most: usize) -> (Scene, usize) {
    let is_here = |host: &u32| scene.side_of_host(*host) == side;
    let mut shown = columns::shown(scene, selected);
    shown.retain(|tp| scene.side_of_name(&tp.topic) == side && (!is_system_topic(&tp.topic) || Some(tp) == selected));
    let first = shown.iter().position(|tp| Some(tp) == selected).map_or(0, |at| (at + 1).saturating_sub(most));
    let drawn = &shown[first..shown.len().min(first + most)];
    let mut part = scene.clone();
    part.partitions.retain(|tp, _| drawn.contains(tp));
    part.hosts.retain(|id, host| is_here(id) && !is_mirror(host));
    part.brokers.retain(|_, it| is_here(&it.host));
    part.controllers.retain(|_, it| is_here(&it.host));
    part.producers.retain(|_, it| is_here(&it.host));
    part.consumers.retain(|_, it| is_here(&it.host));
    part.groups.retain(|id, _| scene.side_of_name(id) == side);
    (part, shown.len() - drawn.len())
}

/// Lays out one cluster on a wide stage, with its top left corner at the origin.
fn pane(scene: &Scene, width: f64, size: Size, selected: Option<&TopicPartition>) -> Layout {
    let mut out = Layout { width, ..Layout::default() };
    let sides = Sides::of(scene);
    let producers: Side = sides.left.iter().cloned().collect();
    // Reserve the row even without producers, so that the brokers of both clusters line up.
    let below = phone::chip_row(&mut out.clients, &producers, sides.left.density, width, 0.0).max(44.0);
    let top = phone::quorum(&mut out, scene, Rect::new(5.0, below + 4.0, width - 10.0, 26.0)) + 52.0;
    for (row, broker) in scene.brokers.keys().enumerate() {
        let card = Rect::new(5.0, top + row as f64 * (size.height + size.gap), width - 10.0, size.height);
        out.shelves.push(Shelf { broker: *broker, card, folded: size.height < 80.0 });
        out.rows.insert(*broker, row);
    }
    let frame = Frame { unit: 1.0, width, card_x: 5.0, card_w: width - 10.0, body_height: 0.0 };
    grid::columns_and_field(&mut out, scene, &frame, size, selected);
    let bottom = out.shelves.last().map_or(top, |shelf| shelf.card.bottom());
    out.height = phone::consumers(&mut out, &sides.right, width, bottom + 12.0);
    if let Some((host, view)) = scene.tools().last() {
        let card = Rect::new(width - 110.0, 3.0 - HEAD, 104.0, 24.0);
        out.clients.push(ClientBox { host, name: view.name.clone(), role: Role::Tool, card, density: Density::Folded });
    }
    out
}

/// Moves a pane into place on the stage and returns its quorum bar.
fn add(out: &mut Layout, mut pane: Layout, (dx, dy): (f64, f64)) -> Option<QuorumBox> {
    let quorum = pane.quorum.iter_mut().flat_map(|it| it.nodes.iter_mut().map(|(_, node)| node).chain([&mut it.card]));
    let columns =
        pane.columns.iter_mut().flat_map(|it| it.tapes.iter_mut().map(|(_, tape)| tape).chain([&mut it.head]));
    let groups = pane.groups.iter_mut().flat_map(|it| [&mut it.frame, &mut it.head]);
    let cards = pane.shelves.iter_mut().map(|it| &mut it.card).chain(pane.clients.iter_mut().map(|it| &mut it.card));
    for rect in quorum.chain(columns).chain(groups).chain(cards) {
        (rect.x, rect.y) = (rect.x + dx, rect.y + dy);
    }
    let above = out.shelves.len();
    for ((host, row), route) in &pane.client_ways {
        let points = route.points().iter().map(|(x, y)| (x + dx, y + dy));
        out.client_ways.insert((*host, above + row), Route::new(points.collect()));
    }
    out.rows.extend(pane.rows.into_iter().map(|(broker, row)| (broker, above + row)));
    out.shelves.append(&mut pane.shelves);
    out.columns.append(&mut pane.columns);
    out.clients.append(&mut pane.clients);
    out.groups.append(&mut pane.groups);
    pane.quorum
}

/// Places the MirrorMakers between the panes, each with a route to every broker in both clusters.
fn place_mirrors(out: &mut Layout, mirrors: Side, is_stacked: bool) {
    let bridge = out.bridge;
    for (n, (host, name, role)) in mirrors.into_iter().enumerate() {
        let y = bridge.y + LINK_H + n as f64 * (MIRROR_H + 8.0);
        let card = Rect::new(bridge.center() - MIRROR_W / 2.0, y, MIRROR_W, MIRROR_H);
        for (row, shelf) in out.shelves.iter().enumerate() {
            let (row_card, y) = (shelf.card, shelf.card.middle());
            let points = match (is_stacked, row_card.x < card.x) {
                (true, _) => {
                    let x = row_card.right() + 9.0;
                    vec![(card.right(), card.middle()), (x, card.middle()), (x, y), (row_card.right(), y)]
                }
                (false, is_left) => {
                    let (from, to) = if is_left { (card.x, row_card.right()) } else { (card.right(), row_card.x) };
                    let x = from + (to - from) * 0.3;
                    vec![(from, card.middle()), (x, card.middle()), (x, y), (to, y)]
                }
            };
            out.client_ways.insert((host, row), Route::new(points));
        }
        out.clients.push(ClientBox { host, name, role, card, density: Density::Full });
    }
}
