//! The grid's columns: which topics fit, where each partition goes, and the header that names them.

use crate::base::{Sort, SortedSet, TopicPartition};
use crate::picture::marks::partition_color;
use crate::picture::shapes::{Align, Color};
use crate::picture::sketch::{Rank, Sketch, Text, rounded};
use crate::picture::view::{ShownPartition, View, is_written};
use crate::scene::Health;
use crate::stage::{Rect, Selection};
use crate::text::count;

const GAP: f64 = 8.0;
const MAX_PITCH: f64 = 40.0;

/// A topic that no client uses is folded if its columns would be narrower than this.
const MIN_IDLE_PITCH: f64 = 8.0;

/// The room for the count of folded topics.
const FOLDED_WIDTH: f64 = 74.0;

const MAX_NAME_WIDTH: f64 = 190.0;

pub(super) struct Topic<'v, 'a> {
    pub(super) partitions: &'v [ShownPartition<'a>],
    pub(super) color: Color,
    /// Only its horizontal position is set.
    area: Rect,
}

pub(super) struct Columns<'v, 'a> {
    /// The unfolded topics, sorted by name.
    pub(super) topics: Vec<Topic<'v, 'a>>,
    /// The distance between two columns.
    pub(super) pitch: f64,
    folded: Vec<&'v [ShownPartition<'a>]>,
    right: f64,
}

/// Why a topic deserves room, from the best reason to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Priority {
    Selected,
    Affected,
    Used,
    Idle,
    Internal,
}

fn name(partitions: &[ShownPartition]) -> Text {
    Text::new(&partitions[0].tp.topic, Rank::Status).bold("part-ink").exempt_from_limit()
}

fn name_width(partitions: &[ShownPartition]) -> f64 {
    name(partitions).width().min(MAX_NAME_WIDTH) + 10.0
}

fn priority(view: &View, partitions: &[ShownPartition]) -> Priority {
    let topic = &partitions[0].tp.topic;
    let is_its_own = |tp: &TopicPartition| tp.topic == *topic;
    let is_stalled = || view.situation.stalls.iter().any(|stall| stall.partitions.iter().any(is_its_own));
    let is_read = || view.scene.consumers.values().any(|it| it.positions.iter().any(|(tp, _)| is_its_own(tp)));

    match () {
        () if view.setup.selected.as_ref().and_then(Selection::partition).is_some_and(is_its_own) => Priority::Selected,
        () if partitions[0].is_internal => Priority::Internal,
        () if partitions.iter().any(|it| it.health >= Health::BelowMinIsr) || is_stalled() => Priority::Affected,
        () if is_written(view.scene, topic) || is_read() => Priority::Used,
        () => Priority::Idle,
    }
}

/// Returns whether each topic stays unfolded. The first choice always does.
fn choose(view: &View, topics: &[&[ShownPartition]], room: f64) -> Vec<bool> {
    let mut ranked = Vec::from_iter(topics.iter().enumerate().map(|(index, it)| (priority(view, it), index)));
    ranked.order();

    // A busy topic is worth showing even if its columns are only lines.
    let width = |(priority, index): (Priority, usize)| {
        let pitch = if priority >= Priority::Idle { MIN_IDLE_PITCH } else { 0.5 };
        name_width(topics[index]).max(topics[index].len() as f64 * pitch) + GAP
    };
    if ranked.iter().copied().map(width).sum::<f64>() <= room + GAP {
        return vec![true; topics.len()];
    }

    let (mut is_kept, mut left) = (vec![false; topics.len()], room - FOLDED_WIDTH);
    for (rank, &(priority, index)) in ranked.iter().enumerate() {
        // An idle topic must not squeeze the busy ones.
        let wanted = width((priority.max(Priority::Idle), index));
        let needed = width((priority, index));
        if rank == 0 || needed <= left {
            is_kept[index] = true;
            left -= if ranked.get(rank + 1).is_some_and(|next| next.0 < Priority::Idle) { needed } else { wanted };
        }
    }
    is_kept
}

impl<'v, 'a> Columns<'v, 'a> {
    pub(super) fn new(view: &'v View<'a>, left: f64, right: f64) -> Self {
        let all = Vec::from_iter(view.partitions.chunk_by(|a, b| a.tp.topic == b.tp.topic));
        let is_kept = choose(view, &all, right - left);
        let folded = Vec::from_iter(all.iter().zip(&is_kept).filter(|(_, is_kept)| !**is_kept).map(|(it, _)| *it));
        let room = right - left - if folded.is_empty() { 0.0 } else { FOLDED_WIDTH };

        // Colors go by position among the user's topics, so folding doesn't change them.
        let mut topics = Vec::new();
        let mut colors = (0..).map(partition_color);
        for (partitions, is_kept) in all.into_iter().zip(is_kept) {
            let color = if partitions[0].is_internal { None } else { colors.next() }.unwrap_or("part-6");
            topics.extend(is_kept.then_some(Topic { partitions, color, area: Rect::default() }));
        }

        let sizes = Vec::from_iter(topics.iter().map(|it| (it.partitions.len() as f64, name_width(it.partitions))));
        let width = |(columns, name): (f64, f64), pitch: f64| name.min(room).max(columns * pitch);
        let total = |pitch: f64| sizes.iter().map(|size| width(*size, pitch) + GAP).sum::<f64>() - GAP;

        // Names take room too, so find the widest pitch by bisection.
        let (mut pitch, mut too_wide) = (0.0, MAX_PITCH);
        for _ in 0..16 {
            let middle = (pitch + too_wide) / 2.0;
            *if total(middle) <= room { &mut pitch } else { &mut too_wide } = middle;
        }

        let mut x = left;
        for (topic, size) in topics.iter_mut().zip(&sizes) {
            topic.area = Rect::new(x, 0.0, width(*size, pitch), 0.0);
            x = topic.area.right() + GAP;
        }
        Self { topics, pitch, folded, right }
    }

    pub(super) fn left(&self) -> f64 {
        self.topics.first().map_or(self.right, |topic| topic.area.x)
    }

    fn topic(&self, name: &str) -> Option<&Topic<'v, 'a>> {
        let index = self.topics.binary_search_by(|topic| (*topic.partitions[0].tp.topic).cmp(name)).ok()?;
        Some(&self.topics[index])
    }

    pub(super) fn topic_area(&self, name: &str) -> Option<Rect> {
        self.topic(name).map(|topic| topic.area)
    }

    fn center(&self, topic: &Topic, index: usize) -> f64 {
        topic.area.center() + (index as f64 + 0.5 - topic.partitions.len() as f64 / 2.0) * self.pitch
    }

    /// Returns the center of a partition's column and its topic's color, unless it's folded.
    pub(super) fn column(&self, tp: &TopicPartition) -> Option<(f64, Color)> {
        let topic = self.topic(&tp.topic)?;
        let index = topic.partitions.binary_search_by_key(&tp.partition, |it| it.tp.partition).ok()?;
        Some((self.center(topic, index), topic.color))
    }

    /// Returns every unfolded partition, with its column's center and its topic's color.
    pub(super) fn all(&self) -> impl Iterator<Item = (&ShownPartition<'a>, f64, Color)> {
        self.topics.iter().flat_map(move |topic| {
            topic.partitions.iter().enumerate().map(move |(index, it)| (it, self.center(topic, index), topic.color))
        })
    }

    /// Returns the parts of `area` that are in some partitions' columns. Neighbors share one.
    pub(super) fn bands<'t>(&self, partitions: impl Iterator<Item = &'t TopicPartition>, area: Rect) -> Vec<Rect> {
        let mut bands: Vec<Rect> = Vec::new();
        for (x, _) in SortedSet::from_iter(partitions).iter().filter_map(|tp| self.column(tp)) {
            let band = Rect { x: x - self.pitch / 2.0, w: self.pitch, ..area };
            match bands.last_mut().filter(|last| band.x - last.right() < 0.01) {
                Some(last) => *last = last.around(&band),
                None => bands.push(band),
            }
        }
        bands
    }

    /// Draws the topics' names and the partitions' numbers above the brokers' `rows`.
    pub(super) fn draw_header(&self, sketch: &mut Sketch, view: &View, rows: Rect) {
        let (names_y, numbers) = (rows.y - 31.0, Rect { y: rows.y - 19.0, h: 17.0, ..rows });
        let stalled = view.situation.stalls.iter().flat_map(|stall| &stall.partitions);
        let offline = view.partitions.iter().filter(|it| it.health == Health::Offline).map(|it| it.tp);
        for (bands, color) in [(self.bands(stalled, numbers), "amber"), (self.bands(offline, numbers), "bad")] {
            sketch.faded(0.4, |sketch| bands.into_iter().for_each(|band| sketch.fill(rounded(band, 4.0), color)));
        }

        for (partition, x, _) in self.all() {
            let area = Rect::new(x - self.pitch / 2.0, numbers.y, self.pitch, rows.bottom() - numbers.y);
            sketch.add_actor(Selection::Partition(partition.tp.clone()), area);
        }
        sketch.picture.rows.push(self.all().map(|(it, ..)| Selection::Partition(it.tp.clone())).collect());

        for topic in &self.topics {
            let (first, band) = (topic.partitions[0].tp, Rect { y: names_y - 9.0, h: 19.0, ..topic.area });
            sketch.fill(rounded(band, 5.0), topic.color);
            sketch.label(name(topic.partitions).fit_width(band.w - 4.0), (band.center(), band.middle()), Align::Center);
            sketch.add_actor(Selection::Partition(first.clone()), band);
            sketch.add_name(&first.topic);
            self.draw_numbers(sketch, topic, numbers.middle());
        }

        if !self.folded.is_empty() {
            let hidden = self.folded.iter().filter(|it| !it[0].is_internal).map(|it| it.len()).sum();
            let text = Text::new(format!("+{}", count(self.folded.len() as i64, "topic")), Rank::Status).bold("ink-2");
            sketch.label(text.omits("partitions", hidden), (self.right + 4.0, names_y), Align::Right);
        }
    }

    /// Numbers every column, or else every second, fifth, tenth, and so on.
    fn draw_numbers(&self, sketch: &mut Sketch, topic: &Topic, y: f64) {
        let number = |partition: &ShownPartition| Text::new(partition.tp.partition, Rank::Minor).color("ink");
        let widest = topic.partitions.last().map_or(0.0, |last| number(last).width()) + 1.0;
        let steps = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 5_000];
        let Some(step) = steps.into_iter().find(|step| *step as f64 * self.pitch >= widest) else { return };

        for (index, partition) in topic.partitions.iter().enumerate().step_by(step) {
            let (text, x) = (number(partition), self.center(topic, index));
            if x + text.width() / 2.0 <= topic.area.right() + GAP / 2.0 {
                sketch.write(text, (x, y));
            }
        }
    }
}
