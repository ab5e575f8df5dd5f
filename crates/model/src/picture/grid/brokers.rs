//! The grid's row for each broker, with its leaders and followers, grouped by rack.

use super::{Cell, Grid, MARGIN, NAME_WIDTH, button_area, is_write};
use crate::base::{Sort, SortedMap};
use crate::picture::annotations::truncation_total;
use crate::picture::cluster::broker_status;
use crate::picture::marks::{self, broker_color};
use crate::picture::shapes::{Align, Shape};
use crate::picture::sketch::{Rank, Sketch, Text, rounded, square};
use crate::picture::view::View;
use crate::scene::Process;
use crate::stage::{Rect, Selection};
use std::sync::Arc;

const RACK_GAP: f64 = 4.0;

/// What one broker has, by the center of each column.
#[derive(Default)]
struct Replicas {
    leaders: Vec<(f64, Cell)>,
    in_sync: Vec<f64>,
    out_of_sync: Vec<f64>,
}

/// A partition's column, its old leader, and its new one.
type LeaderMove = (f64, i32, i32);

fn rack<'a>(view: &View<'a>, broker: i32) -> Option<&'a Arc<str>> {
    view.scene.brokers[&broker].rack.as_ref()
}

fn rack_name(name: &str) -> Text {
    Text::new(name, Rank::Status).bold("ink").exempt_from_limit()
}

pub(super) fn rack_width(view: &View) -> f64 {
    let names = view.scene.brokers.values().filter_map(|broker| broker.rack.as_deref());
    names.map(|name| rack_name(name).width() + 6.0).fold(if view.is_phone { 22.0 } else { 36.0 }, f64::max).min(96.0)
}

pub(super) fn in_order(view: &View) -> Vec<i32> {
    let mut brokers = Vec::from_iter(view.scene.brokers.keys().copied());
    brokers.order_by_key(|id| (rack(view, *id), *id));
    brokers
}

/// Returns the height of the gaps between the racks.
pub(super) fn gaps(view: &View, brokers: &[i32]) -> f64 {
    brokers.windows(2).filter(|pair| rack(view, pair[0]) != rack(view, pair[1])).count() as f64 * RACK_GAP
}

impl Grid<'_, '_> {
    pub(super) fn draw_brokers(&self, sketch: &mut Sketch, brokers: &[i32], area: Rect, row_height: f64) {
        let view = self.view;
        let (mut rows, mut y) = (SortedMap::new(), area.y);
        for neighbors in brokers.chunk_by(|a, b| rack(view, *a) == rack(view, *b)) {
            let height = neighbors.len() as f64 * row_height;
            if let Some(name) = rack(view, neighbors[0]) {
                draw_rack(sketch, name, Rect::new(MARGIN + 4.0, y, area.x - MARGIN - 4.0, height));
            }
            for (index, id) in neighbors.iter().enumerate() {
                rows.insert(*id, Rect::new(area.x, y + index as f64 * row_height, area.w, row_height - 2.0));
            }
            y += height + RACK_GAP;
        }

        for id in brokers {
            draw_broker(sketch, view, *id, rows[id]);
        }
        self.shade_stalls(sketch, area, is_write);

        let (replicas, moves) = self.replicas();
        for (id, replicas) in replicas {
            let Some(row) = rows.get(&id) else { continue };
            self.draw_followers(sketch, *row, &replicas);
            self.draw_cells(sketch, *row, replicas.leaders, true);
        }
        let ends = |(x, from, to)| Some((x, *rows.get(&from)?, *rows.get(&to)?));
        self.draw_moves(sketch, moves.into_iter().filter_map(ends).collect());
    }

    /// Returns each broker's replicas as the controller sees them, and the leaders that moved.
    fn replicas(&self) -> (SortedMap<i32, Replicas>, Vec<LeaderMove>) {
        let view = self.view;
        let (mut all, mut moves) = (SortedMap::<i32, Replicas>::new(), Vec::new());
        for (shown, x, color) in self.columns.all() {
            let partition = &view.scene.partitions[shown.tp];
            let election = partition.election.filter(|it| self.is_in_period(it.at) && it.from != partition.leader);

            // A partition's first leader didn't come from anywhere.
            let election = election.filter(|it| it.from.is_some() || it.from_epoch > 0);
            let former = election.and_then(|election| election.from);
            moves.extend(former.zip(partition.leader).map(|(from, to)| (x, from, to)));

            for id in shown.replicas {
                let replicas = all.entry(*id).or_default();
                match (partition.leader == Some(*id), view.is_broker_up(*id)) {
                    (true, true) if election.is_some() => replicas.leaders.push((x, Cell::Moved)),
                    (true, true) => replicas.leaders.push((x, Cell::Held(color))),
                    (true, false) => replicas.leaders.push((x, Cell::Vacated)),
                    _ if partition.isr.contains(id) => replicas.in_sync.push(x),
                    _ => replicas.out_of_sync.push(x),
                }
            }
        }
        (all, moves)
    }

    fn draw_followers(&self, sketch: &mut Sketch, row: Rect, replicas: &Replicas) {
        let size = (self.columns.pitch * 0.5).clamp(1.0, 7.0);
        let dots =
            |xs: &[f64]| Shape::Segments(xs.iter().map(|x| [(*x, row.middle()), (x + 0.01, row.middle())]).collect());
        if !replicas.in_sync.is_empty() {
            sketch.stroke(dots(&replicas.in_sync), "line-3", size);
        }

        // A ring differs from a dot without relying on color.
        if !replicas.out_of_sync.is_empty() {
            sketch.stroke(dots(&replicas.out_of_sync), "bad", size + 1.5);
            if size >= 3.0 {
                sketch.stroke(dots(&replicas.out_of_sync), "shelf", size - 1.5);
            }
        }
    }
}

pub(super) fn draw_broker(sketch: &mut Sketch, view: &View, id: i32, row: Rect) {
    let host = view.scene.brokers[&id].host;
    let (process, name) = (view.process(host), Rect { w: NAME_WIDTH, ..row });
    sketch.paint(rounded(row, 6.0), "shelf", "line-2", 1.0);
    if process != Process::Running {
        marks::draw_down_overlay(sketch, row, 6.0, process == Process::Crashed);
    }
    sketch.fill(Shape::Box(name, [6.0, 0.0, 0.0, 6.0]), if process.is_up() { broker_color(id) } else { "wreck" });

    let text = |text: String| Text::new(text, Rank::Essential).color("brk-ink").exempt_from_limit();
    let (x, y, title) = (name.x + 6.0, name.middle(), text(format!("Broker {id}")).bold("brk-ink"));
    match short_status(view, id) {
        None => sketch.label(title, (x, y), Align::Left),
        Some(status) if row.h < 30.0 => sketch.label(text(format!("{id} {status}")), (x, y), Align::Left),
        Some(status) => {
            sketch.label(title, (x, y - 7.0), Align::Left);
            sketch.label(text(status), (x, y + 7.0), Align::Left);
        }
    }

    if let Some(text) = truncation_total(view, id) {
        let places = [0.0, -20.0, 20.0, -40.0, 40.0].map(|shift| ((row.right() - 4.0, y + shift), Align::Right));
        sketch.label_among(text, &places);
    }

    let selection = Selection::Broker(id);
    sketch.picture.power_buttons.push((selection.clone(), button_area(name)));
    sketch.picture.rows.push(vec![selection.clone()]);
    sketch.add_actor(selection, name);
    sketch.add_name(format!("broker {id}"));
    sketch.add_readable(&["state"], &format!("broker {id}"));
    draw_link_fault(sketch, view, host, name);
}

/// Returns a broker's status in a word or two.
fn short_status(view: &View, id: i32) -> Option<String> {
    let Some((status, ..)) = broker_status(view, id) else {
        return view.scene.is_controller(id).then(|| "Controller".into());
    };
    Some(match &*status {
        "Lost power" => "No power".into(),
        "Shutting down" => "Stopping".into(),
        _ if status.len() <= 8 => status,
        _ => "Impaired".into(),
    })
}

/// Marks a host that has a cut or slow link. Clicking the mark selects that link.
pub(super) fn draw_link_fault(sketch: &mut Sketch, view: &View, host: u32, name: Rect) {
    let faulty =
        view.scene.links.iter().filter(|((from, to), link)| (*from == host || *to == host) && !link.is_usual());
    let Some(((from, to), link)) = faulty.max_by_key(|(_, link)| link.cut) else { return };

    let at = (name.right() + 1.0, name.middle());
    match link.cut {
        true => marks::draw_broken_badge(sketch, at, 6.0),
        false => sketch.paint(Shape::Circle(at, 5.0), "amber", "shelf", 1.5),
    }
    sketch.add_actor(Selection::link(*from, *to), square(at, 14.0));
}

fn draw_rack(sketch: &mut Sketch, name: &Arc<str>, area: Rect) {
    // The lines are the word, the name, and the power button. The least important ones go first.
    let has_button = area.h >= 44.0;
    let has_title = area.h >= 58.0 && area.w > 34.0;
    let y = area.middle() - 1.0 - if has_button { 11.0 } else { 0.0 } + if has_title { 7.0 } else { 0.0 };

    if has_title {
        let title = Text::new("Rack", Rank::Extra).term("rack").exempt_from_limit();
        sketch.label(title, (area.center(), y - 14.0), Align::Center);
    }
    sketch.label(rack_name(name).fit_width(area.w), (area.center(), y), Align::Center);
    sketch.picture.racks.push((name.clone(), area));
    if has_button {
        sketch.picture.rack_buttons.push((name.clone(), square((area.center(), y + 20.0), 20.0)));
    }
}
