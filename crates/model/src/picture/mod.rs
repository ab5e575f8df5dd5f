//! The painter. [`draw`] turns one moment of a cluster into a [`Picture`], for every view and every screen size.
//!
//! A picture is a pure function of its [`Moment`] and its [`Setup`]. Nothing is remembered between frames: motion comes from
//! the timestamps in the scene.

mod annotations;
mod audit;
mod clients;
mod cluster;
mod coordinators;
mod grid;
mod layout;
mod legend;
mod log_bars;
mod marks;
mod messages;
mod offsets;
mod panel_contents;
mod processing_history;
mod quorum_panel;
mod readouts;
mod shapes;
mod shares;
mod sketch;
mod status;
mod svg;
mod view;
mod wires;

pub use audit::find_flaws;
pub use legend::Mark;
pub use shapes::{Align, Color, Fill, Font, Op, Point, Shape, Stroke};
pub use sketch::has_words;

use crate::base::reports::{EpisodeSubject, Situation};
use crate::base::{SimDuration, SimTime, TopicPartition};
use crate::playback::{Player, PlayerExt};
use crate::scene::{PacketView, Scene, StageDetails};
use crate::stage::{Rect, Selection};
use crate::timeline::TimelineLog;
use crate::tour::Cast;
use layout::Layout;
use quorum_panel::QuorumPanel;
use serde::{Deserialize, Serialize};
use sketch::{Sketch, rounded};
use std::sync::Arc;
use view::View;
use wires::Wires;

/// The size of the smallest text, in the picture's units. A view that wants 18 px text scales the picture by 18/13.
pub const MIN_FONT_SIZE: f64 = 13.0;

/// The minimum width and height of a picture.
const MIN_SIZE: (f64, f64) = (260.0, 200.0);

/// A click selects a wire from this far away.
const WIRE_REACH: f64 = 7.0;

/// How much detail the stage shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Detail {
    /// Names, roles, and one status line for each actor.
    #[default]
    Simple,
    /// Adds offsets, the high watermark, the ISR, epochs, and lag.
    Standard,
    /// Adds every request, voters, racks, and internal topics.
    Expert,
}

/// One moment of a cluster.
#[derive(Clone, Copy, Debug)]
pub struct Moment<'a> {
    /// The state of every actor.
    pub scene: &'a Scene,
    /// What a lesson shows besides the scene.
    pub details: Option<&'a StageDetails>,
    /// What is going wrong.
    pub situation: &'a Situation,
    /// The history, which says where a partition was assigned before.
    pub timeline: Option<&'a TimelineLog>,
    /// The messages in flight.
    pub in_flight: &'a [PacketView],
    /// The time in microseconds.
    pub now: f64,
    /// A typical network hop. Animations take a fraction of it.
    pub hop: SimDuration,
}

impl<'a> Moment<'a> {
    /// Returns the moment that a player is showing.
    pub fn of(player: &'a Player) -> Self {
        Self {
            scene: player.scene(),
            details: player.details(),
            situation: player.situation(),
            timeline: Some(player.timeline()),
            in_flight: player.flights(),
            now: player.now(),
            hop: player.hop(),
        }
    }
}

/// Everything besides the moment that a picture depends on.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Setup {
    /// The width in the picture's units. Narrow and portrait pictures get the phone arrangement.
    pub width: f64,
    /// The height in the picture's units.
    pub height: f64,
    pub detail: Detail,
    /// What to show.
    pub cast: Cast,
    /// What the user has selected. It gets an outline, and a selected partition is never folded.
    pub selected: Option<Selection>,
    /// The start and the end of the episode whose moves the grid marks.
    pub episode: Option<(SimTime, SimTime)>,
    /// Reduces the picture to one outage's actors.
    pub spotlight: Option<Spotlight>,
    /// Whether the page puts a handle on each consumer's position.
    pub has_position_handles: bool,
    /// Reduced motion: nothing eases, and messages sit halfway along a highlighted wire.
    pub has_reduced_motion: bool,
    /// Whether time is passing too fast to follow single messages, so that busy wires become streams.
    pub is_blurred: bool,
    /// Whether time is passing. In a paused picture, a message slides along its wire until it covers nothing.
    pub is_moving: bool,
}

/// A client, and the partitions that it waited for.
#[derive(Clone, Debug, PartialEq)]
pub struct Spotlight {
    pub subject: EpisodeSubject,
    pub partitions: Vec<TopicPartition>,
}

/// A piece of text in a picture.
#[derive(Clone, Debug, PartialEq)]
pub struct Label {
    pub text: String,
    pub area: Rect,
    /// The glossary term that explains it.
    pub term: Option<&'static str>,
    /// Whether it was shortened to fit.
    pub is_cut: bool,
    pub is_error: bool,
    /// Whether it counts toward [`Detail::max_labels`].
    pub is_prose: bool,
}

/// A number that can be read from a picture. `lesson check` compares these with the world and the captions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reading {
    /// The value of a script function, such as `leo(orders-0)`.
    Value(String, String),
    Offset(i64),
    /// A "+N" that stands for this many of something.
    Omitted(String, usize),
}

/// One frame of the stage.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Picture {
    /// The width in units. It's larger than the setup's only if that is tiny.
    pub width: f64,
    /// The height in units. It's larger than the setup's if the cluster can't fit even when it's folded.
    pub height: f64,
    /// What to draw, from back to front, on a background of `--stage`.
    pub ops: Vec<Op>,
    /// Where each selectable thing is, from back to front.
    pub actors: Vec<(Selection, Rect)>,
    /// The path of each wire that can be selected, with its link.
    pub wires: Vec<(Selection, Vec<Point>)>,
    /// Where each record is: its partition, broker, and offset.
    pub records: Vec<((TopicPartition, i32, i64), Rect)>,
    /// What the arrow keys reach, row by row.
    pub rows: Vec<Vec<Selection>>,
    /// Every label that stays in place.
    pub labels: Vec<Label>,
    /// Names, faults, and statuses that were left out for lack of room. Tests expect none.
    pub dropped: Vec<String>,
    /// The actors that are drawn, by their names in scripts: `checkout`, `orders`, `orders-0`, `broker 1`, `controller`,
    /// `zookeeper`, `coordinator`, `registry`, and group IDs.
    pub names: Vec<String>,
    /// The script functions whose values can be read from the picture, with their first argument: `acked(checkout)`,
    /// `leader(orders-0)`, `controller()`.
    pub readable: Vec<String>,
    pub readings: Vec<Reading>,
    /// The symbols that are drawn, sorted.
    pub legend: Vec<Mark>,
    /// How many records are drawn, including those in flight and on cards.
    pub tiles: usize,
    /// The partitions that go by a shorter name here, such as `orders-0` and `P0`.
    pub aliases: Vec<(String, String)>,
    pub is_grid: bool,
    /// The room that is kept free for the page's buttons. Other actors get theirs wherever it covers nothing.
    pub power_buttons: Vec<(Selection, Rect)>,
    pub rack_buttons: Vec<(Arc<str>, Rect)>,
    /// The area next to each rack's brokers, which opens its card.
    pub racks: Vec<(Arc<str>, Rect)>,
    pub size_buttons: Vec<(Arc<str>, Rect)>,
    /// The consumers' positions, if the setup lets the user drag them.
    pub position_handles: Vec<PositionHandle>,
}

/// A consumer's position, and where it can be dragged.
#[derive(Clone, Debug, PartialEq)]
pub struct PositionHandle {
    pub consumer: Arc<str>,
    pub partition: TopicPartition,
    pub offset: i64,
    /// The first and the last offset that's in view.
    pub offsets: (i64, i64),
    /// The line from the first of those to the last.
    pub track: Rect,
    /// Whether there's room for the consumer's name, which the picture then leaves out.
    pub has_name: bool,
}

impl Picture {
    /// Returns every piece of text, with its area.
    pub fn texts(&self) -> impl Iterator<Item = (&str, Rect)> {
        self.ops.iter().filter_map(|op| match &op.shape {
            Shape::Text { text, area, font, .. } => {
                Some((&**text, Rect { y: area.middle() - font.size / 2.0, h: font.size, ..*area }))
            }
            _ => None,
        })
    }

    /// Makes a caption call each partition what the picture calls it.
    pub fn apply_aliases(&self, caption: &str) -> String {
        let replace =
            |text: String, (name, alias): &(String, String)| text.replace(&format!("`{name}`"), &format!("`{alias}`"));
        self.aliases.iter().fold(caption.to_owned(), replace)
    }

    /// Returns the frontmost selectable thing at a position, or else the link of a wire that's near it.
    pub fn actor_at(&self, x: f64, y: f64) -> Option<&Selection> {
        let wire = || {
            let distances = self.wires.iter().map(|(link, path)| (link, wires::distance_to_path((x, y), path)));
            Some(distances.filter(|(_, distance)| *distance <= WIRE_REACH).min_by(|a, b| a.1.total_cmp(&b.1))?.0)
        };
        self.actors.iter().rev().find(|(_, area)| area.holds(x, y)).map(|(actor, _)| actor).or_else(wire)
    }

    /// Returns the area of a selectable thing.
    pub fn area_of(&self, selection: &Selection) -> Option<Rect> {
        self.actors.iter().find(|(actor, _)| actor == selection).map(|(_, area)| *area)
    }
}

impl Detail {
    /// Returns the maximum number of different labels with words in one picture, besides those of records and offsets.
    pub fn max_labels(self) -> usize {
        match self {
            Self::Simple => 25,
            Self::Standard => 35,
            Self::Expert => usize::MAX,
        }
    }
}

/// Draws the stage's picture of one moment: brokers, partitions, clients, wires, and messages.
pub fn draw(moment: Moment<'_>, setup: &Setup) -> Picture {
    let setup = &Setup { width: setup.width.max(MIN_SIZE.0), height: setup.height.max(MIN_SIZE.1), ..setup.clone() };
    let view = &View::new(moment, setup);
    if let Some(picture) = setup.spotlight.as_ref().and_then(|spotlight| grid::spotlight::draw(view, spotlight)) {
        return picture;
    }

    let layout = &Layout::new(view);
    if layout.has_folded_partitions && grid::is_possible(view) {
        return grid::draw(view);
    }

    let quorum_panels: Vec<Option<QuorumPanel>> =
        layout.cluster_boxes.iter().map(|cluster_box| QuorumPanel::new(view, cluster_box)).collect();
    let wires = Wires { view, layout, quorum_panels: &quorum_panels };
    let mut sketch = Sketch::new(setup.width, layout.height);
    let s = &mut sketch;
    let titles = Vec::from_iter(layout.cluster_boxes.iter().map(|it| cluster::draw_cluster_box(s, view, layout, it)));
    let title_area = titles.first().copied().filter(|_| titles.len() == 1);
    clients::draw_group_frames(s, view, layout);
    for broker_panel in &layout.broker_panels {
        cluster::draw_broker_background(s, view, layout, broker_panel);
    }
    for broker_panel in &layout.broker_panels {
        cluster::draw_coordinator_panels(s, view, broker_panel);
    }
    let breaks = wires.draw_wires(s);
    let background = s.picture.ops.len();
    for broker_panel in &layout.broker_panels {
        cluster::draw_broker_panel(s, view, layout, broker_panel);
    }
    for broker_panel in &layout.broker_panels {
        annotations::draw_truncation_total(s, view, layout, broker_panel);
    }
    for quorum_panel in quorum_panels.iter().flatten() {
        quorum_panel.draw_controller_quorum(s, view);
    }
    for card in &layout.cards {
        clients::draw_client_card(s, view, card);
    }
    if let Some(area) = layout.database {
        clients::draw_database(s, view, layout, area);
    }
    if let Some(area) = layout.history_area {
        processing_history::draw_processing_history(s, view, area);
    }
    readouts::draw_readouts(s, view, layout.readouts_top);
    for at in breaks {
        marks::draw_broken_badge(s, at, if view.is_phone { 7.0 } else { 9.0 });
    }
    wires.draw_link_faults(s);
    messages::draw_messages(s, &wires);
    if let Some(area) = setup.selected.as_ref().and_then(|selected| s.picture.area_of(selected)) {
        // Badges and flags sit on an actor's edge, so its outline goes behind them, unless another actor would cover it.
        let is_on_top =
            matches!(setup.selected, Some(Selection::Controller(_) | Selection::ZooKeeper(_) | Selection::Packet(_)));
        let outline = |s: &mut Sketch| s.stroke(rounded(area.grown(3.0), 14.0), "select", 2.5);
        if is_on_top { s.behind_labels(outline) } else { s.insert(background, outline) }
    }
    let selected_wires = s.picture.wires.iter().filter(|(link, _)| Some(link) == setup.selected.as_ref());
    for path in Vec::from_iter(selected_wires.map(|(_, path)| path.clone())) {
        s.insert(background, |s| s.faded(0.4, |s| s.stroke(Shape::Line(path), "select", 6.0)));
    }

    // A topic's settings are on the card of any of its partitions.
    if let Some((title, tp)) = title_area.zip(view.focus).filter(|_| !view.is_guided() && !view.cast.from_outside) {
        s.add_actor(Selection::Partition(tp.clone()), title);
    }
    s.picture.rows = navigation_rows(view, layout, &quorum_panels, &s.picture);
    sketch.finish(setup.detail.max_labels())
}

/// Returns what the arrow keys reach: the voters, and then each broker with its partitions and the clients next to it.
fn navigation_rows(
    view: &View,
    layout: &Layout,
    quorum_panels: &[Option<QuorumPanel>],
    picture: &Picture,
) -> Vec<Vec<Selection>> {
    let mut rows: Vec<Vec<Selection>> =
        quorum_panels.iter().flatten().map(|quorum_panel| quorum_panel::voter_selections(view, quorum_panel)).collect();
    let first = rows.len();
    // After an election, a stale leader and the new one can both represent the same partition.
    let is_first = |(actor, area): &&(Selection, Rect)| picture.area_of(actor) == Some(*area);
    for line in layout.broker_panels.chunk_by(|a, b| a.area.y == b.area.y) {
        let is_in_broker_panel = |(actor, area): &&(Selection, Rect)| {
            actor.partition().is_some()
                && line[0].id_strip_width > 0.0
                && line[0].area.holds(area.center(), area.middle())
        };
        let partitions =
            picture.actors.iter().filter(is_in_broker_panel).filter(is_first).map(|(actor, _)| actor.clone());
        rows.push(line.iter().map(|broker_panel| Selection::Broker(broker_panel.broker)).chain(partitions).collect());
    }
    rows.resize(rows.len().max(first + 1), Vec::new());
    let lines = rows.len() - first;
    let client = |card: &layout::Card| card.client.host.map(Selection::Client);
    let producers: Vec<Selection> =
        layout.cards.iter().filter(|card| card.client_group.is_none()).filter_map(client).collect();
    for (n, producer) in producers.iter().enumerate().rev() {
        rows[first + n * lines / producers.len()].insert(0, producer.clone());
    }
    let mut consumers = Vec::new();
    for (n, client_group) in view.client_groups.iter().enumerate() {
        let id = client_group.id.clone().filter(|id| view.scene.groups.contains_key(id) && !view.cast.from_outside);
        consumers.extend(id.map(Selection::Group));
        consumers.extend(layout.cards.iter().filter(|card| card.client_group == Some(n)).filter_map(client));
    }
    for (n, consumer) in consumers.iter().enumerate() {
        rows[first + n * lines / consumers.len()].push(consumer.clone());
    }
    rows.retain(|row| !row.is_empty());
    rows
}
