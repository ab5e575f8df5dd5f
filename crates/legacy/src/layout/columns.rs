//! Chooses which partitions get a column of replicas, and how much detail each column shows.

use super::{Layout, TAB};
use terrarium_base::{Sort, SortedSet, TopicPartition};
use terrarium_model::scene::is_internal_topic;
use terrarium_model::scene::{Health, Scene, TAIL};
use terrarium_model::stage::Rect;

/// A column's level of detail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    /// Individual records.
    Records,
    /// A bar drawn to scale, showing the log end offset and the high watermark.
    Bars,
}

/// A partition's column.
#[derive(Clone, Debug, PartialEq)]
pub struct Column {
    pub tp: TopicPartition,
    pub level: Level,
    /// The header, with the label, ISR, and high watermark.
    pub head: Rect,
    /// Each replica's tape, including its tab, by broker.
    pub tapes: Vec<(i32, Rect)>,
    /// The tab's width.
    pub tab: f64,
    /// The number of record cells in a track.
    pub cells: usize,
    /// The width of one cell.
    pub cell: f64,
    /// In the crowd layout, the column's own card, which labels the brokers.
    pub panel: Option<Rect>,
}

impl Column {
    /// Returns where the track starts, which is the same on every tape.
    pub fn track_x(&self) -> f64 {
        self.tapes.first().map_or(self.head.x, |(_, r)| r.x) + self.tab
    }

    pub fn track_w(&self) -> f64 {
        self.cells as f64 * self.cell
    }

    /// Returns the tape of a broker's replica.
    pub fn tape(&self, broker: i32) -> Option<Rect> {
        self.tapes.iter().find(|(id, _)| *id == broker).map(|(_, r)| *r)
    }

    /// Returns the x coordinate of the spine, the line left of the tapes along which replication travels.
    pub fn spine_x(&self) -> f64 {
        let left = self.tapes.first().map_or(self.head.x, |(_, r)| r.x);
        if self.panel.is_some() && self.level == Level::Bars { left - 4.0 } else { left - 6.5 }
    }
}

/// The gap between a tape and the next column. The spine runs through it.
pub(super) const GAP: f64 = 20.0;

const BAR_GAP: f64 = 12.0;

/// The width of a bar's tab.
pub(super) const BAR_TAB: f64 = 16.0;

/// The minimum width of a column of records: four cells, plus the tab and the gap.
const RECORDS: f64 = TAB + 4.0 * CELL + GAP;

/// The minimum width of a column of bars, including the gap.
pub(super) const BARS: f64 = 46.0;

/// The minimum cell width, which fits two digits.
const CELL: f64 = 18.0;

/// A cell width that fits three digits.
const WIDE_CELL: f64 = 22.0;

/// The number of records that a bar spans.
pub(super) const BAR_RECORDS: usize = 16;

/// The maximum number of partitions drawn in more detail than the field.
pub(super) const PROMOTED: usize = 12;

/// The space for one column. `width` includes the gap.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Slot {
    pub(super) level: Level,
    pub(super) width: f64,
}

/// Returns the partitions that the stage may show, in order. Internal ones are only included when selected.
pub(super) fn shown(scene: &Scene, selected: Option<&TopicPartition>) -> Vec<TopicPartition> {
    let wanted = |tp: &&TopicPartition| {
        !(is_internal_topic(&tp.topic) || scene.is_application_topic(&tp.topic)) || selected == Some(*tp)
    };
    scene.partitions.keys().filter(wanted).cloned().collect()
}

/// Divides `width` into column slots. Also returns the width left for a field if not every partition gets a slot.
///
/// `rows_of_records` is whether the rows are tall enough to show records.
pub(super) fn share(count: usize, of_topic: usize, width: f64, rows_of_records: bool) -> (Vec<Slot>, f64) {
    let records = |n: usize| n as f64 * RECORDS;
    let bars = |n: usize| n as f64 * BARS;
    if count == 0 {
        return (Vec::new(), 0.0);
    }
    if rows_of_records && records(count) <= width {
        return (vec![Slot { level: Level::Records, width: width / count as f64 }; count], 0.0);
    }
    if bars(count) <= width {
        // Show as many of the selected topic's partitions as fit with records, and the rest as bars.
        let room = ((width - bars(count)) / (RECORDS - BARS)).floor() as usize;
        let rich = if rows_of_records { room.min(of_topic) } else { 0 };
        return (mixed(rich, count - rich, width), 0.0);
    }
    let field = (width * 0.42).max(120.0);
    let rich = usize::from(rows_of_records && width - field >= RECORDS);
    let left = width - field - records(rich);
    let poor = ((left / BARS).floor().max(0.0) as usize).min(PROMOTED - rich);
    (mixed(rich, poor, width - field), field)
}

/// Fills `width` with slots of both levels. The record slots get whatever the bars leave.
fn mixed(rich: usize, poor: usize, width: f64) -> Vec<Slot> {
    let bar = if rich == 0 { width / poor.max(1) as f64 } else { (width / (3 * rich + poor) as f64).clamp(BARS, 62.0) };
    let wide = (width - poor as f64 * bar) / rich.max(1) as f64;
    let mut out = vec![Slot { level: Level::Records, width: wide }; rich];
    out.extend(vec![Slot { level: Level::Bars, width: bar }; poor]);
    out
}

/// Assigns partitions to slots, in order. The selected partition comes first, and its topic gets the record slots. The
/// least healthy partitions come next, and then the rest in order.
pub(super) fn promote(
    scene: &Scene,
    shown: &[TopicPartition],
    slots: &[Slot],
    selected: Option<&TopicPartition>,
) -> Vec<(TopicPartition, Slot)> {
    let diverged: SortedSet<&TopicPartition> =
        scene.replicas.iter().filter(|(_, r)| r.diverges.is_some()).map(|((tp, _), _)| tp).collect();
    let topic = selected.map(|tp| &tp.topic).or_else(|| shown.first().map(|tp| &tp.topic));
    let near = |tp: &TopicPartition| selected.map_or(0, |s| (tp.partition - s.partition).unsigned_abs());
    let crowded = slots.len() < shown.len();
    let rank = |tp: &TopicPartition| {
        let ill = if crowded { scene.health(tp).max(ill_if(diverged.contains(tp))) } else { Health::Whole };
        let other_topic = Some(&tp.topic) != topic;
        (selected != Some(tp), std::cmp::Reverse(ill), other_topic, near(tp), tp.clone())
    };
    let mut by_rank: Vec<_> = shown.iter().map(|tp| (rank(tp), tp)).collect();
    by_rank.order_by(|(a, _), (b, _)| a.cmp(b));
    let mut taken: Vec<(TopicPartition, Slot)> =
        by_rank.into_iter().zip(slots).map(|((_, tp), slot)| (tp.clone(), *slot)).collect();
    taken.order_by(|(a, _), (b, _)| a.cmp(b));
    taken
}

fn ill_if(diverged: bool) -> Health {
    if diverged { Health::UnderReplicated } else { Health::Whole }
}

/// Returns the cell count and cell width for a column whose `width` includes its gap.
pub(super) fn track(level: Level, width: f64) -> (usize, f64) {
    let room = match level {
        Level::Records => width - GAP - TAB,
        Level::Bars => width - BAR_GAP - BAR_TAB,
    };
    if level == Level::Bars {
        return (BAR_RECORDS, room / BAR_RECORDS as f64);
    }
    let wide = (room / WIDE_CELL).floor();
    let cells = if wide >= 8.0 { wide } else { (room / CELL).floor() };
    let cells = cells.clamp(3.0, TAIL as f64 - 4.0);
    (cells as usize, (room / cells).min(26.0))
}

impl Layout {
    /// Returns the partitions in `shown` that have no column.
    pub(super) fn without_column(&self, shown: &[TopicPartition]) -> Vec<TopicPartition> {
        let there: SortedSet<&TopicPartition> = self.columns.iter().map(|c| &c.tp).collect();
        shown.iter().filter(|tp| !there.contains(tp)).cloned().collect()
    }
}
