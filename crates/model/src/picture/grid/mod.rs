//! The grid, for clusters that have too many partitions for log bars. Each partition is a column, and each broker and
//! each consumer is a row.

mod brokers;
mod columns;
mod groups;
pub(super) mod spotlight;

use super::layout::{Card, ClusterBox};
use super::marks::{CROWN, partition_color};
use super::quorum_panel::{self, QuorumPanel};
use super::shapes::{Align, Color, Fill, Point, Shape, Stroke};
use super::sketch::{Rank, Sketch, Text, glyph, rounded, square};
use super::view::View;
use super::{Picture, clients, cluster};
use crate::base::reports::{Stall, StallKind};
use crate::base::{SimDuration, SimTime};
use crate::scene::Health;
use crate::stage::{Rect, Selection};
use columns::Columns;
use groups::Section;

/// A guided picture keeps its log bars and chips up to this many partitions.
const MAX_UNFOLDED_PARTITIONS: usize = 24;

/// Without a selected episode, a move stays marked for this long.
const RECENT: SimDuration = SimDuration::from_secs(5);

const MARGIN: f64 = 10.0;
const PRODUCERS_HEIGHT: f64 = 58.0;
const CONTROLLER_HEIGHT: f64 = 52.0;
const TOPICS_HEIGHT: f64 = 42.0;
const BASE_HEIGHT: f64 = 20.0;
const KEY_LINE_HEIGHT: f64 = 20.0;

const MIN_ROW: f64 = 17.0;
const MAX_ROW: f64 = 40.0;

/// A consumer's row has only one line of text.
const MAX_MEMBER_ROW: f64 = 28.0;

/// The width of a row's name, with its power button.
const NAME_WIDTH: f64 = 118.0;

/// Returns whether the grid can show everything in the cast. It has no room for voters or for a second cluster.
pub(super) fn is_possible(view: &View) -> bool {
    let partitions = view.partitions.iter().filter(|it| !it.is_internal).count();
    let is_lesson = view.is_guided() || view.cast.readouts.is_some();
    let is_plain = !view.cast.from_outside && !view.cast.voters && view.scene.clusters.is_none();
    is_plain && partitions > if is_lesson { MAX_UNFOLDED_PARTITIONS } else { 1 }
}

/// What all parts of the grid share.
struct Grid<'v, 'a> {
    view: &'v View<'a>,
    columns: Columns<'v, 'a>,
    /// Leaders and assignments that changed in this period are marked.
    period: (SimTime, SimTime),
}

/// How a cell is drawn.
#[derive(Clone, Copy, PartialEq)]
enum Cell {
    Held(Color),
    Moved,
    /// Its holder is down, or has had to give it up.
    Vacated,
}

pub(super) fn draw(view: &View) -> Picture {
    let (width, now) = (view.setup.width, SimTime(view.now as u64));
    let has_racks = view.scene.brokers.values().any(|broker| broker.rack.is_some());
    let rack_width = if has_racks { brokers::rack_width(view) } else { 0.0 };
    let left = MARGIN + 6.0 + rack_width + NAME_WIDTH + 4.0;

    let period = view.setup.episode.unwrap_or((SimTime(now.0.saturating_sub(RECENT.0)), now));
    let grid = Grid { view, columns: Columns::new(view, left, width - MARGIN - 10.0), period };
    let brokers = brokers::in_order(view);
    let key = key_items(view);

    // Rows shrink first. Then the quiet groups fold, and only then does the picture grow.
    let top = if view.producers.is_empty() { 8.0 } else { PRODUCERS_HEIGHT };
    let header = TOPICS_HEIGHT + if view.cast.controller { CONTROLLER_HEIGHT } else { 8.0 };
    let key_height = key.last().map_or(0.0, |(_, (_, y))| y + KEY_LINE_HEIGHT / 2.0) + 4.0;
    let fixed = top + header + brokers::gaps(view, &brokers) + BASE_HEIGHT + key_height;
    let room = view.setup.height - fixed;
    let sections = groups::sections(view, room - brokers.len() as f64 * MIN_ROW);

    let (headers, members) =
        (sections.iter().map(Section::frame_height).sum::<f64>(), sections.iter().map(|it| it.rows).sum::<usize>());
    let even = (room - headers) / (brokers.len() + members).max(1) as f64;
    let member_row = even.clamp(MIN_ROW, MAX_MEMBER_ROW).floor();
    let broker_row = (room - headers - members as f64 * member_row) / brokers.len().max(1) as f64;
    let broker_row = broker_row.clamp(MIN_ROW, MAX_ROW).floor();
    let needed = fixed + headers + members as f64 * member_row + brokers.len() as f64 * broker_row;

    let mut sketch = Sketch::new(width, needed.max(view.setup.height));
    let s = &mut sketch;
    let rows_height = brokers.len() as f64 * broker_row + brokers::gaps(view, &brokers);
    let glass = Rect::new(MARGIN, top, width - 2.0 * MARGIN, header + rows_height + 4.0);
    let rows = Rect::new(MARGIN + 6.0 + rack_width, top + header, glass.w - 12.0 - rack_width, rows_height);

    grid.draw_producers(s, top + header - TOPICS_HEIGHT);
    draw_glass(s, view, glass, &brokers);
    grid.columns.draw_header(s, view, rows);
    grid.draw_brokers(s, &brokers, rows, broker_row);

    let health = Text::new(health_text(view), Rank::Essential).pill("part-ink", "soil").fit_width(glass.w);
    s.label(health, (glass.center(), glass.bottom() + 5.0), Align::Center);

    let mut y = glass.bottom() + BASE_HEIGHT - 4.0;
    for section in &sections {
        y = grid.draw_section(s, section, y, member_row);
    }
    draw_key(s, key, s.picture.height - key_height);

    if let Some(area) = view.setup.selected.as_ref().and_then(|selected| s.picture.area_of(selected)) {
        s.stroke(rounded(area.grown(1.5), 7.0), "select", 2.0);
    }
    s.picture.rows.retain(|row| !row.is_empty());
    s.picture.is_grid = true;
    sketch.finish(view.setup.detail.max_labels())
}

impl Grid<'_, '_> {
    /// Draws each producer as near to its topic as the others allow, with a line to that topic's header at `topics_top`.
    fn draw_producers(&self, sketch: &mut Sketch, topics_top: f64) {
        const COUNT_WIDTH: f64 = 66.0;
        let (view, room) = (self.view, self.view.setup.width - 2.0 * MARGIN);
        let fits = |room: f64| ((room / 124.0) as usize).max(1);
        let room = if view.producers.len() > fits(room) { room - COUNT_WIDTH } else { room };
        let shown = view.producers.len().min(fits(room));
        let pitch = (room / shown.max(1) as f64).min(196.0);

        let target = |client| Some(self.columns.topic_area(&view.producer(client)?.topic)?.center());
        let mut producers = Vec::from_iter(view.producers[..shown].iter().map(|client| (client, target(client))));
        crate::base::Sort::order_by_key(&mut producers[..], |(_, x)| x.map(|x| x as i64));

        let mut free = MARGIN;
        for (index, (client, target)) in producers.iter().enumerate() {
            let latest = MARGIN + room - (shown - index) as f64 * pitch;
            let area = Rect::new(target.map_or(0.0, |x| x - pitch / 2.0).min(latest).max(free), 4.0, pitch - 6.0, 42.0);
            free = area.x + pitch;

            if let Some(x) = *target {
                let bend = PRODUCERS_HEIGHT - 6.0;
                let from = x.min(area.right() - 12.0).max(area.x + 12.0);
                let points = vec![(from, area.bottom()), (from, bend), (x, bend), (x, topics_top + 2.0)];
                sketch.stroke(Shape::Line(points), "wire", 1.5);
            }
            let card = Card { client: (*client).clone(), area, client_group: None };
            clients::draw_compact_card(sketch, view, &card);
        }

        if let rest @ 1.. = view.producers.len() - shown {
            let text = Text::new(format!("+{rest} more"), Rank::Essential).bold("ink-2").omits("clients", rest);
            sketch.label(text, (view.setup.width - MARGIN, 25.0), Align::Right);
        }
        sketch.picture.rows.push(producers.iter().filter_map(|(it, _)| it.host.map(Selection::Client)).collect());
    }

    /// Shades the columns of the partitions that a client is waiting for.
    fn shade_stalls(&self, sketch: &mut Sketch, area: Rect, is_shown: impl Fn(&Stall) -> bool) {
        let stalls = self.view.situation.stalls.iter().filter(|stall| is_shown(stall));
        let bands = self.columns.bands(stalls.flat_map(|stall| &stall.partitions), area);
        sketch.faded(0.2, |sketch| bands.into_iter().for_each(|band| sketch.fill(rounded(band, 0.0), "amber")));
    }

    /// Draws the cells of one row. Cells that are too narrow for a shape are lines, so that a thousand cost little.
    fn draw_cells(&self, sketch: &mut Sketch, row: Rect, cells: Vec<(f64, Cell)>, has_crowns: bool) {
        let width = (self.columns.pitch - 2.0).min(20.0);
        let height = (row.h - 5.0).min(if has_crowns { 22.0 } else { 13.0 });
        if width >= 5.0 {
            let area = |x: f64| Rect::new(x - width / 2.0, row.middle() - height / 2.0, width, height);
            return cells.into_iter().for_each(|(x, cell)| draw_cell(sketch, area(x), cell, has_crowns));
        }

        let width = (self.columns.pitch * 0.7).max(1.0);
        let reach = (height - width) / 2.0;
        for run in cells.chunk_by(|a, b| a.1 == b.1) {
            let color = match run[0].1 {
                Cell::Held(color) => color,
                Cell::Moved => "gold",
                Cell::Vacated => "bad",
            };
            let lines = run.iter().map(|(x, _)| [(*x, row.middle() - reach), (*x, row.middle() + reach)]);
            sketch.stroke(Shape::Segments(lines.collect()), color, width);
        }
    }

    /// Draws an arrow for each move, given its column and the rows at its ends.
    fn draw_moves(&self, sketch: &mut Sketch, moves: Vec<(f64, Rect, Rect)>) {
        let head = (self.columns.pitch / 3.0).min(3.5);
        let arrow = |(x, from, to): (f64, Rect, Rect)| {
            let direction = (to.y - from.y).signum();
            let (start, tip) = (from.middle() + direction * 7.0, to.middle() - direction * (to.h * 0.3).min(11.0));
            let barb = |side: f64| [(x + side * head, tip - direction * head), (x, tip)];
            [[(x, start), (x, tip)], barb(-1.0), barb(1.0)]
        };
        if !moves.is_empty() {
            let width = (self.columns.pitch / 4.0).clamp(0.6, 1.6);
            sketch.stroke(Shape::Segments(moves.into_iter().flat_map(arrow).collect()), "ink", width);
        }
    }

    fn is_in_period(&self, at: SimTime) -> bool {
        (self.period.0..=self.period.1).contains(&at)
    }
}

/// Draws the cluster's box, with the controller at its top.
fn draw_glass(sketch: &mut Sketch, view: &View, area: Rect, brokers: &[i32]) {
    // The producers' lines end inside it.
    let edge = Stroke { color: "glass-edge", width: 2.0, dash: None };
    sketch.insert(0, |sketch| {
        sketch.push_op(Shape::Box(area, [30.0, 30.0, 0.0, 0.0]), Some(Fill::Down("glass-1", "glass-2")), Some(edge));
    });
    sketch.fill(rounded(Rect::new(area.x - 5.0, area.bottom() - 1.0, area.w + 10.0, 9.0), 4.0), "soil");

    let top_area = Rect::new(area.x + 4.0, area.y, area.w - 8.0, CONTROLLER_HEIGHT);
    let brokers = brokers.to_vec();
    let cluster_box =
        ClusterBox { side: 0, area: top_area, radius: 0.0, top_area, inside: area, brokers, dots_area: None };
    if let Some(panel) = QuorumPanel::new(view, &cluster_box) {
        panel.draw_controller_quorum(sketch, view);
        sketch.picture.rows.push(quorum_panel::voter_selections(view, &panel));
    }
}

/// The partitions' health is the controller's view, so a crash doesn't change it right away.
fn health_text(view: &View) -> String {
    let partitions = view.partitions.iter().filter(|it| !it.is_internal);
    let is_whole = partitions.clone().all(|it| it.health == Health::Whole);
    match is_whole && partitions.clone().flat_map(|it| it.replicas).any(|id| !view.is_broker_up(*id)) {
        true => "The ISRs haven’t changed yet".into(),
        false => cluster::health_text(partitions).0,
    }
}

fn is_write(stall: &Stall) -> bool {
    stall.kind == StallKind::Writes
}

fn draw_cell(sketch: &mut Sketch, area: Rect, cell: Cell, has_crown: bool) {
    let shape = rounded(area, 3.0);
    let ink = match cell {
        Cell::Held(color) => {
            sketch.fill(shape, color);
            "part-ink"
        }
        Cell::Moved => {
            sketch.paint(shape, "gold", "ink", 1.2);
            "gold-ink"
        }
        Cell::Vacated => {
            let outline = Stroke { color: "bad", width: 1.2, dash: Some([2.0, 2.5]) };
            sketch.push_op(shape, Some(Fill::Solid("shelf")), Some(outline));
            "bad"
        }
    };
    if has_crown && area.w >= 10.0 {
        sketch.fill(glyph(CROWN, (area.center(), area.middle()), (area.w.min(area.h) * 0.36).min(6.0)), ink);
    }
}

/// Returns where a row's power button goes, given the area of its name.
fn button_area(name: Rect) -> Rect {
    square((name.right() - 14.0, name.middle()), (name.h - 1.0).min(22.0))
}

#[derive(Clone, Copy)]
enum KeyItem {
    Leader,
    InSync,
    OutOfSync,
    Assigned,
    Moved,
    Waiting,
}

impl KeyItem {
    fn text(self) -> Text {
        let text = match self {
            Self::Leader => "Leader",
            Self::InSync => "In sync",
            Self::OutOfSync => "Out of ISR",
            Self::Assigned => "Assigned",
            Self::Moved => "Moved",
            Self::Waiting => "A client is waiting",
        };
        Text::new(text, Rank::Status).exempt_from_limit()
    }
}

/// Lays out the key in lines. Each position is relative to the key's top.
fn key_items(view: &View) -> Vec<(KeyItem, Point)> {
    use KeyItem::{Assigned, InSync, Leader, Moved, OutOfSync, Waiting};
    let (mut x, mut y) = (MARGIN + 4.0, KEY_LINE_HEIGHT / 2.0 + 2.0);
    let place = |item: KeyItem| {
        let width = item.text().width() + 32.0;
        if x + width > view.setup.width {
            (x, y) = (MARGIN + 4.0, y + KEY_LINE_HEIGHT);
        }
        x += width;
        (item, (x - width, y))
    };
    [Leader, InSync, OutOfSync, Assigned, Moved, Waiting].map(place).into()
}

fn draw_key(sketch: &mut Sketch, items: Vec<(KeyItem, Point)>, top: f64) {
    for (item, (x, y)) in items {
        let (at, area) = ((x + 7.0, top + y), square((x + 7.0, top + y), 14.0));
        match item {
            KeyItem::Leader => draw_cell(sketch, area, Cell::Held(partition_color(0)), true),
            KeyItem::InSync => sketch.fill(Shape::Circle(at, 3.5), "line-3"),
            KeyItem::OutOfSync => sketch.stroke(Shape::Circle(at, 3.5), "bad", 1.5),
            KeyItem::Assigned => draw_cell(sketch, area.grown(-1.0), Cell::Held(partition_color(0)), false),
            KeyItem::Moved => draw_cell(sketch, area, Cell::Moved, false),
            KeyItem::Waiting => sketch.faded(0.3, |sketch| sketch.fill(rounded(area, 3.0), "amber")),
        }
        sketch.label(item.text(), (x + 19.0, top + y), Align::Left);
    }
}
