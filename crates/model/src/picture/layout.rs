//! Lays out a picture: producers on the left, the cluster in the middle, and consumers on the right.
//!
//! On a phone, producers are above the cluster and consumers are below it.

use super::Detail;
use super::panel_contents::{self, Fold, GAP, HeightRange, Item, PADDING, PanelContents};
use super::shapes::Point;
use super::sketch::lerp;
use super::sketch::{Rank, Text};
use super::view::{Client, ShownPartition, View};
use crate::base::TopicPartition;
use crate::scene::Role;
use crate::stage::Rect;

/// The maximum number of clients to list. The rest appear as a count.
const MAX_CLIENTS: usize = 12;
/// The minimum height of a client with its name, its status, and a gap.
const MIN_CARD_HEIGHT: f64 = 39.0;
/// The size of a folded broker.
pub(super) const FOLDED_BROKER_SIZE: (f64, f64) = (34.0, 22.0);

/// One cluster.
pub(super) struct ClusterBox {
    pub(super) side: usize,
    pub(super) area: Rect,
    pub(super) radius: f64,
    /// The space above the broker panels.
    pub(super) top_area: Rect,
    /// The space that the broker panels share.
    pub(super) inside: Rect,
    pub(super) brokers: Vec<i32>,
    /// The space below the broker panels for folded partitions, when brokers are folded too.
    pub(super) dots_area: Option<Rect>,
}

/// A broker. A folded one has no items and no ID strip.
pub(super) struct BrokerPanel<'a> {
    pub(super) broker: i32,
    pub(super) side: usize,
    pub(super) area: Rect,
    pub(super) id_strip_width: f64,
    pub(super) items: Vec<(Item<'a>, Rect)>,
}

impl BrokerPanel<'_> {
    /// Returns the y coordinate of listener `n`'s icon.
    pub(super) fn listener_y(&self, n: usize, listener_count: usize) -> f64 {
        self.area.y + self.area.h * (n as f64 + 0.5) / listener_count as f64
    }
}

/// A replica's log, drawn as a row of records.
pub(super) struct LogBar<'a> {
    pub(super) partition: ShownPartition<'a>,
    pub(super) broker: i32,
    pub(super) body: Rect,
    /// The row that it's in, with the lane above it and the line below it.
    pub(super) row: Rect,
    /// The lane below the row, for a share group's locks. Without a share group, it has no height.
    pub(super) lock_lane: Rect,
    /// How tall it is, from 0 (a follower) to 1 (a leader).
    pub(super) prominence: f64,
    /// The width of the label at its left end.
    pub(super) label_width: f64,
    /// The width that its right end keeps free for numbers.
    pub(super) numbers_width: f64,
    /// The distance between two records.
    pub(super) pitch: f64,
    /// The size of a record.
    pub(super) size: f64,
    /// The offset at its left end.
    pub(super) first_offset: f64,
    /// How many records fit.
    pub(super) slots: f64,
    pub(super) has_offsets: bool,
    /// Whether it shows earlier offsets than its partition's other log bars.
    pub(super) is_left_behind: bool,
}

impl LogBar<'_> {
    /// Returns where an offset's slot starts, which may be outside the bar.
    pub(super) fn slot_x(&self, offset: f64) -> f64 {
        self.body.x + self.label_width + 4.0 + (offset - self.first_offset) * self.pitch
    }

    /// Like [`Self::slot_x`], but clamped to the bar.
    pub(super) fn clamped_x(&self, offset: f64) -> f64 {
        self.slot_x(offset).min(self.body.right() - 4.0).max(self.body.x + self.label_width)
    }

    /// Returns the center of an offset's slot.
    pub(super) fn slot_center(&self, offset: f64) -> Point {
        (self.clamped_x(offset + 0.5), self.body.middle() - if self.has_offsets { 7.5 } else { 0.0 })
    }

    /// Returns whether the free end has room for all the numbers that Expert detail shows.
    pub(super) fn is_wide(&self) -> bool {
        self.body.w > 440.0
    }

    /// Returns the point where fetches enter.
    pub(super) fn fetch_point(&self) -> Point {
        (self.body.right(), self.slot_center(0.0).1)
    }

    /// Returns the y coordinate along which produce requests travel.
    pub(super) fn produce_lane_y(&self) -> f64 {
        self.body.y - ((self.body.y - self.row.y) * 0.55).clamp(1.5, 22.0)
    }
}

/// A client.
pub(super) struct Card {
    pub(super) client: Client,
    pub(super) area: Rect,
    /// Its client group, for a consumer.
    pub(super) client_group: Option<usize>,
}

#[derive(Default)]
pub(super) struct Layout<'a> {
    pub(super) height: f64,
    /// Whether any partition has no log bar.
    pub(super) has_folded_partitions: bool,
    pub(super) cluster_boxes: Vec<ClusterBox>,
    pub(super) broker_panels: Vec<BrokerPanel<'a>>,
    pub(super) bars: Vec<LogBar<'a>>,
    pub(super) cards: Vec<Card>,
    /// The frame around each client group that has one.
    pub(super) group_frames: Vec<(usize, Rect)>,
    /// The counts of clients that didn't fit.
    pub(super) overflow: Vec<(usize, Point)>,
    /// The processing history.
    pub(super) history_area: Option<Rect>,
    /// The top of the readouts.
    pub(super) readouts_top: f64,
    /// The database's card, which goes with the producers.
    pub(super) database: Option<Rect>,
}

impl<'a> Layout<'a> {
    pub(super) fn new(view: &View<'a>) -> Self {
        let mut height = view.setup.height;
        loop {
            let mut layout = Self { height, ..Self::default() };
            let missing = layout.arrange(view);
            if missing < 0.5 {
                layout.fit_records(view);
                return layout;
            }
            height += missing.ceil();
        }
    }

    pub(super) fn broker_panel(&self, broker: i32) -> Option<&BrokerPanel<'a>> {
        self.broker_panels.iter().find(|broker_panel| broker_panel.broker == broker)
    }

    pub(super) fn bar(&self, tp: &TopicPartition, broker: i32) -> Option<&LogBar<'a>> {
        self.bars.iter().find(|bar| bar.broker == broker && bar.partition.tp == tp)
    }

    pub(super) fn card(&self, host: u32) -> Option<&Card> {
        self.cards.iter().find(|card| card.client.host == Some(host))
    }

    /// Lays out the stage: places the brokers and clients, and returns how much more height they need.
    fn arrange(&mut self, view: &View<'a>) -> f64 {
        let (width, is_short) = (view.setup.width, self.height < 560.0);
        self.readouts_top = self.height - super::readouts::height(view);
        let history_height = if view.cast.from_outside {
            0.0
        } else {
            super::processing_history::height(view, !is_short && !view.is_phone)
        };
        let (mut left, mut right, mut top) =
            (26.0, width - 26.0, if view.is_dense && !view.is_phone { 8.0 } else { 12.0 });
        let mut bottom = self.readouts_top - history_height - 18.0;
        let consumer_count = view.consumers().count();
        if view.is_phone {
            left = if view.producers.is_empty() { 8.0 } else { 22.0 };
            right = width - if consumer_count > 0 { 22.0 } else { 8.0 };
            if !view.producers.is_empty() || view.cast.database {
                top += self.place_producers_above(view) + 8.0;
            }
            if consumer_count > 0 {
                bottom -= self.place_consumers_below(view, bottom + 14.0) + 12.0;
            }
        } else {
            let (card, gap) = ((width * 0.13).clamp(122.0, 168.0), (width * 0.08 - 44.0).clamp(22.0, 70.0));
            // The sandbox keeps this column free, so that running a tool doesn't move the cluster.
            let is_reserved = !view.is_guided() && view.scene.processes.is_empty() && width > 900.0;
            if !view.producers.is_empty() || view.cast.database || is_reserved {
                let mut column = Rect::new(12.0, top, card, bottom - top);
                if view.cast.database {
                    let lines = super::clients::table_lines(view).len().clamp(4, 8) as f64;
                    let height = 32.0 + lines * if view.is_dense { 15.5 } else { 20.0 };
                    column.h -= height;
                    self.database = Some(Rect::new(column.x, column.bottom(), card, height));
                }
                self.place_producers_left(view, column);
                left = 12.0 + card + if view.scene.listeners.is_empty() { gap } else { 100.0 };
            }
            if consumer_count > 0 {
                let extra =
                    if view.client_groups.iter().any(|client_group| view.is_share(client_group)) { 22.0 } else { 8.0 };
                let card = card + if view.scene.processes.is_empty() { extra } else { 40.0 };
                // The sandbox has its zoom buttons in this corner.
                let below = if view.is_guided() || view.is_dense { 0.0 } else { 40.0 };
                self.place_consumers_right(
                    view,
                    Rect::new(width - card - 14.0, top, card, self.readouts_top - top - below),
                );
                let lanes =
                    if view.cast.coordinator { (consumer_count.min(4) as f64 - 1.0) * lane_gap(view) } else { 0.0 };
                right = width - card - 32.0 - gap - lanes;
            }
        }
        if history_height > 0.0 {
            let (x, w) = if view.is_phone { (6.0, width - 12.0) } else { (12.0, right) };
            self.history_area = Some(Rect::new(x, self.readouts_top - history_height - 2.0, w, history_height));
        }
        let sides = 1 + usize::from(view.scene.clusters.is_some());
        let cluster_height = (bottom - top + 34.0) / sides as f64;
        let area =
            |side: usize| Rect::new(left, top + side as f64 * cluster_height, right - left, cluster_height - 34.0);
        (0..sides).map(|side| self.place_cluster(view, side, area(side))).fold(0.0, f64::max) * sides as f64
    }

    /// Returns the height that the producers take.
    fn place_producers_above(&mut self, view: &View) -> f64 {
        let database = usize::from(view.cast.database);
        let shown = view.producers.len().min(3 - database);
        let card_width = (view.setup.width - 32.0) / (shown + database) as f64;
        let height = (10.0 + 15.5 * (database * super::clients::table_lines(view).len().clamp(4, 6)) as f64).max(46.0);
        let area = |n: usize| Rect::new(26.0 + n as f64 * card_width, 3.0, card_width - 6.0, height);
        self.database = view.cast.database.then(|| area(shown));
        for (n, client) in view.producers.iter().take(shown).enumerate() {
            self.cards.push(Card { client: client.clone(), area: area(n), client_group: None });
        }
        self.add_overflow_count(view.producers.len() - shown, (view.setup.width - 44.0, height + 12.0));
        height
    }

    /// Returns the height that the consumers take.
    fn place_consumers_below(&mut self, view: &View, bottom: f64) -> f64 {
        let (consumer_count, is_framed) =
            (view.consumers().count(), (0..view.client_groups.len()).any(|client_group| has_frame(view, client_group)));
        let tasks =
            view.scene.processes.values().map(|it| super::clients::task_lines(it).len()).max().unwrap_or(0).min(4);
        let height = if tasks > 0 {
            54.5 + 15.0 * tasks as f64
        } else if self.height < 600.0
            && (consumer_count == 1 || view.partitions.len() > 3 || view.scene.brokers.len() > 1 || view.cast.history)
        {
            44.0
        } else {
            72.0
        };
        let (shown, title) = (consumer_count.min(4), if is_framed || consumer_count > 4 { 20.0 } else { 0.0 });
        let (card_width, y) = ((view.setup.width - 8.0) / shown as f64, bottom - title - height);
        let mut placed = 0;
        for (n, client_group) in view.client_groups.iter().enumerate() {
            let (x, count) = (4.0 + placed as f64 * card_width, client_group.members.len().min(shown - placed));
            for (at, client) in client_group.members.iter().take(count).enumerate() {
                let area = Rect::new(x + at as f64 * card_width + 5.0, y, card_width - 10.0, height);
                self.cards.push(Card { client: client.clone(), area, client_group: Some(n) });
            }
            if count > 0 && has_frame(view, n) {
                self.group_frames
                    .push((n, Rect::new(x + 1.0, y - 6.0, count as f64 * card_width - 2.0, height + title + 6.0)));
            }
            placed += count;
        }
        self.add_overflow_count(consumer_count - shown, (view.setup.width - 44.0, bottom - 10.0));
        height + title + 12.0
    }

    fn place_producers_left(&mut self, view: &View, column: Rect) {
        let (tools, others): (Vec<&Client>, Vec<&Client>) = view.producers.iter().partition(|it| it.role == Role::Tool);
        for (n, tool) in tools.iter().take(2).enumerate() {
            let area = Rect::new(column.x, column.y + n as f64 * 28.0, column.w, 24.0);
            self.cards.push(Card { client: (*tool).clone(), area, client_group: None });
        }
        // The page floats its suggestions over the bottom of this column.
        let (above, below) = match () {
            () if column.h < 300.0 => (28.0 * tools.len().min(2) as f64, 16.0),
            () if view.is_guided() || others.len() > 3 || column.h < 480.0 => (56.0, 40.0),
            () => (56.0, 190.0),
        };
        let (top, room) = (column.y + above, (column.h - above - below).max(MIN_CARD_HEIGHT));
        let shown = others.len().min(MAX_CLIENTS).min(((room / MIN_CARD_HEIGHT) as usize).max(1));
        let row_height = (room / shown as f64).min(168.0);
        let (height, y) = (
            (row_height - (row_height * 0.12).max(4.0)).min(140.0),
            top + (room - row_height * shown as f64) * if is_low(view) { 0.7 } else { 0.5 },
        );
        for (n, client) in others.iter().take(shown).enumerate() {
            let area = Rect::new(column.x, y + n as f64 * row_height + (row_height - height) / 2.0, column.w, height);
            self.cards.push(Card { client: (*client).clone(), area, client_group: None });
        }
        self.add_overflow_count(
            others.len() - shown + tools.len().saturating_sub(2),
            (column.center(), top + room + 10.0),
        );
    }

    fn place_consumers_right(&mut self, view: &View, column: Rect) {
        const TITLE: f64 = 36.0;
        let consumer_count = view.consumers().count();
        let card_height = |client: &Client| match client.host.and_then(|host| view.scene.processes.get(&host)) {
            Some(report) => HeightRange::new(
                MIN_CARD_HEIGHT,
                70.0 + 19.0 * super::clients::task_lines(report).len().clamp(2, 14) as f64,
            ),
            None => HeightRange::new(MIN_CARD_HEIGHT, if consumer_count > 4 { 64.0 } else { 156.0 }),
        };
        let (mut kept, mut shown, mut total) = (Vec::new(), 0, HeightRange::new(18.0, 18.0));
        for (n, client_group) in view.client_groups.iter().enumerate() {
            let title = if has_frame(view, n) { TITLE + 6.0 } else { 0.0 };
            let room = ((column.h - total.min - title) / MIN_CARD_HEIGHT) as usize;
            let members = &client_group.members[..client_group.members.len().min(room).min(MAX_CLIENTS - shown)];
            if !members.is_empty() {
                total =
                    HeightRange::sum(members.iter().map(card_height).chain([total, HeightRange::new(title, title)]));
                shown += members.len();
                kept.push((n, members));
            }
        }
        let stretch = total.stretch(column.h);
        let gap = lerp(4.0, if consumer_count > 4 { 8.0 } else { 22.0 }, stretch);
        let mut y = column.y + (column.h - total.at(stretch)) * if is_low(view) { 0.68 } else { 0.4 };
        for (n, members) in kept {
            let top = y;
            y += if has_frame(view, n) { TITLE - 4.0 - gap / 2.0 } else { 0.0 };
            for client in members {
                let height = card_height(client).at(stretch);
                let area = Rect::new(column.x, y + gap / 2.0, column.w, height - gap);
                self.cards.push(Card { client: client.clone(), area, client_group: Some(n) });
                y += height;
            }
            if has_frame(view, n) {
                self.group_frames
                    .push((n, Rect::new(column.x - 20.0, top, column.w + 30.0, y - top - gap / 2.0 + 8.0)));
                y = y.max(y - gap / 2.0 + 14.0);
            }
        }
        self.add_overflow_count(consumer_count - shown, (column.center(), y + 6.0));
    }

    fn add_overflow_count(&mut self, count: usize, at: Point) {
        self.overflow.extend((count > 0).then_some((count, at)));
    }

    /// Places one cluster, and returns how much more height it needs.
    fn place_cluster(&mut self, view: &View<'a>, side: usize, area: Rect) -> f64 {
        let brokers = panel_contents::visible_brokers(view, side);
        let is_tight = view.is_phone || area.h < 480.0;
        let has_quorum_panel = view.cast.controller && !view.cast.from_outside;
        let top_height = match (has_quorum_panel, is_tight) {
            (true, _) if view.is_dense => 54.0,
            (true, true) => 62.0,
            (true, false) => 88.0,
            (false, true) => 8.0,
            (false, false) => 30.0,
        } + match has_quorum_panel && view.cast.voters {
            true if view.is_dense => 42.0,
            true if is_tight => 68.0,
            true => 84.0,
            false => 0.0,
        };
        let has_racks = view.cast.racks && brokers.iter().any(|id| view.scene.brokers[id].rack.is_some());
        let gutter = |is_used: bool, wide: f64| match (is_used, view.is_small()) {
            (true, false) => wide,
            (true, true) => 20.0,
            (false, false) => 14.0,
            (false, true) => 6.0,
        };
        let rack = if has_racks { if view.is_phone { 20.0 } else { 44.0 } } else { 0.0 };
        let replicates = view.cast.followers && view.partitions.iter().any(|it| it.replicas.len() > 1);
        let (left, right) = (gutter(has_quorum_panel, 42.0), gutter(replicates, 54.0));
        let inside = Rect::new(
            area.x + left,
            area.y + top_height,
            area.w - left - right,
            area.h - top_height - if view.is_dense || view.is_phone { 7.0 } else { 14.0 },
        );
        let (fold, contents) = panel_contents::fit_contents(view, &brokers, inside.h);
        self.has_folded_partitions |= fold >= Fold::Partitions;
        let folded: Vec<i32> =
            brokers.iter().copied().filter(|id| contents.iter().all(|(broker, _)| broker != id)).collect();
        let columns = ((inside.w / FOLDED_BROKER_SIZE.0) as usize).max(1);
        let grid = folded.len().div_ceil(columns) as f64 * FOLDED_BROKER_SIZE.1
            + if fold == Fold::Brokers { 66.0 } else { 0.0 };
        let panels_area = Rect::new(inside.x + rack, inside.y, inside.w - rack, inside.h - grid);
        let (used, missing) = self.place_broker_panels(view, side, contents, panels_area, fold == Fold::Brokers);
        let mut y = inside.y + used + 8.0;
        for row in folded.chunks(columns) {
            for (n, broker) in row.iter().enumerate() {
                let area = Rect::new(
                    inside.x + n as f64 * FOLDED_BROKER_SIZE.0,
                    y,
                    FOLDED_BROKER_SIZE.0 - 3.0,
                    FOLDED_BROKER_SIZE.1 - 3.0,
                );
                self.broker_panels.push(BrokerPanel {
                    broker: *broker,
                    side,
                    area,
                    id_strip_width: 0.0,
                    items: Vec::new(),
                });
            }
            y += FOLDED_BROKER_SIZE.1;
        }
        self.cluster_boxes.push(ClusterBox {
            side,
            area,
            radius: if has_quorum_panel { (top_height * 1.1).min(area.w * 0.16).min(110.0) } else { top_height + 16.0 },
            top_area: Rect::new(inside.x, area.y, inside.w, top_height),
            inside,
            brokers,
            dots_area: (fold == Fold::Brokers)
                .then(|| Rect::new(inside.x, y + 4.0, inside.w, inside.bottom() - y - 4.0)),
        });
        missing
    }

    /// Returns the height that the broker panels took, and how much more they need.
    fn place_broker_panels(
        &mut self,
        view: &View<'a>,
        side: usize,
        contents: Vec<PanelContents<'a>>,
        room: Rect,
        packed: bool,
    ) -> (f64, f64) {
        let gaps = std::iter::repeat_n(GAP, contents.len().saturating_sub(1));
        let total = HeightRange::sum(
            contents.iter().map(|(_, items)| panel_contents::broker_panel_height(view, items)).chain(gaps),
        );
        let stretch = total.stretch(room.h).min(if packed { 0.5 } else { 1.0 });
        let spare =
            if packed { 0.0 } else { ((room.h - total.at(stretch)) / contents.len().max(1) as f64).clamp(0.0, 190.0) };
        let is_narrow = view.is_small()
            || contents
                .iter()
                .any(|(_, items)| panel_contents::broker_panel_height(view, items).at(stretch) + spare < 46.0);
        let (id_strip_width, margin) = if is_narrow { (26.0, 5.0) } else { (48.0, 7.0) };
        let left_over = if packed { 0.0 } else { room.h - total.at(stretch) - spare * contents.len() as f64 };
        let mut y = room.y + left_over.max(0.0);
        for (broker, items) in contents {
            let area =
                Rect::new(room.x, y, room.w, panel_contents::broker_panel_height(view, &items).at(stretch) + spare);
            let content =
                HeightRange::sum(items.iter().map(|item| panel_contents::item_height(view, item))).at(stretch);
            let between = (area.h - content - 2.0 * PADDING) / (items.len() + 1) as f64;
            let mut top = y + PADDING + between;
            let mut placed = Vec::new();
            for item in items {
                let height = panel_contents::item_height(view, &item).at(stretch);
                let row =
                    Rect::new(area.x + id_strip_width + margin, top, area.w - id_strip_width - 2.0 * margin, height);
                if let Item::Bar(partition, prominence, locks) = item {
                    let [lane, body, _, locks] =
                        panel_contents::bar_heights(view, prominence, locks).map(|span| span.at(stretch));
                    let body = Rect::new(row.x, row.y + lane, row.w, body);
                    let (label_width, pitch, size, first_offset) = (0.0, 0.0, 0.0, 0.0);
                    self.bars.push(LogBar {
                        partition,
                        broker,
                        body,
                        row: Rect { h: row.h - locks, ..row },
                        lock_lane: Rect::new(row.x, row.bottom() - locks, row.w, locks),
                        prominence,
                        label_width,
                        pitch,
                        size,
                        first_offset,
                        slots: 0.0,
                        numbers_width: 0.0,
                        has_offsets: false,
                        is_left_behind: false,
                    });
                }
                placed.push((item, row));
                top += height + between;
            }
            self.broker_panels.push(BrokerPanel { broker, side, area, id_strip_width, items: placed });
            y = area.bottom() + GAP.at(stretch);
        }
        (total.at(stretch), total.min - room.h)
    }

    /// Sizes the records, and scrolls each partition's log bars to its newest ones.
    fn fit_records(&mut self, view: &View) {
        let tallest = self.bars.iter().map(|bar| bar.body.h).fold(0.0, f64::max);
        let is_replicated = self.bars.iter().any(|bar| bar.partition.replicas.len() > 1) && view.cast.followers;
        let crown = if is_replicated { 18.0 } else { 0.0 };
        let name = |bar: &LogBar| {
            Text::new(super::log_bars::partition_label(view, bar.partition.tp), Rank::Status).bold("ink").width()
        };
        let longest = self.bars.iter().map(name).fold(0.0, f64::max);
        let label_width = match (view.is_small(), view.is_single_partition) {
            (true, true) => {
                if is_replicated {
                    28.0
                } else {
                    12.0
                }
            }
            (false, true) if is_replicated => 74.0,
            (is_small, _) => {
                (longest + crown + if is_small { 10.0 } else { 16.0 }).min(if is_small { 116.0 } else { 176.0 })
            }
        };
        let has_offsets = |height: f64| height >= 36.0;
        let size = |height: f64| {
            height - if has_offsets(height) { (height / 2.0).min(24.0) } else { (height * 0.22).clamp(2.0, 12.0) }
        };
        let ends: Vec<f64> =
            self.bars.iter().map(|bar| super::log_bars::log_end(view, bar.partition.tp, bar.broker)).collect();
        let partitions: Vec<&TopicPartition> = self.bars.iter().map(|bar| bar.partition.tp).collect();
        let furthest = ends.iter().copied().fold(0.0, f64::max);
        let inside = self.bars.iter().filter(|bar| bar.prominence > 0.5 && !super::offsets::has_numbers_below(bar));
        let numbers = inside.map(|bar| super::offsets::numbers_width(view, bar, furthest)).fold(0.0, f64::max);
        // A challenge adds records to the lesson's.
        let records =
            if view.cast.records > 0 { f64::from(view.cast.records).max(furthest.ceil().min(14.0)) } else { 0.0 };
        for (bar, log_end) in self.bars.iter_mut().zip(&ends) {
            let numbers_width = match view.setup.detail {
                _ if view.is_single_partition || view.cast.from_outside => 0.0,
                _ if view.is_phone || !view.has_numbers() => numbers,
                Detail::Expert if bar.is_wide() => numbers.max(160.0),
                _ => numbers.max(124.0),
            };
            bar.numbers_width = numbers_width;
            let length = (bar.body.w - label_width - 8.0 - numbers_width).max(0.0);
            let usual = match (records > 0.0, view.is_single_partition) {
                (true, _) => 4.0,
                (false, true) => 7.0,
                (false, false) => 9.0,
            };
            let wanted =
                (records + 1.0).max(usual).min(length / if has_offsets(tallest) { 27.0 } else { 18.0 }).max(1.0);
            // A lesson's few records get room for their names.
            let named = if view.cast.records > 0 && has_offsets(tallest) { 66.0 } else { 0.0 };
            bar.pitch = (size(tallest) * 1.2).max(named).min(length / wanted).max(length / 24.0).max(14.0);
            bar.has_offsets = has_offsets(bar.body.h) && bar.pitch >= 20.0;
            bar.size = size(bar.body.h).min(bar.pitch / 1.2).min(if view.is_single_partition {
                99.0
            } else {
                lerp(17.0, 99.0, bar.prominence)
            });
            let end = partitions
                .iter()
                .zip(&ends)
                .filter(|(tp, _)| **tp == bar.partition.tp)
                .map(|(_, end)| *end)
                .fold(0.0, f64::max);
            bar.slots = (length / bar.pitch + 0.01).floor();
            bar.first_offset =
                (end + 1.0 - bar.slots).max(0.0).min(super::shares::first_offset(view, bar.partition.tp, bar.slots));
            // A replica that has fallen out of this window shows its own last records, or it would look wiped.
            let is_out_of_sync =
                view.scene.partitions.get(bar.partition.tp).is_some_and(|it| !it.isr.contains(&bar.broker));
            if (bar.has_offsets || !view.is_broker_up(bar.broker) || is_out_of_sync)
                && *log_end <= bar.first_offset
                && bar.first_offset > 0.0
            {
                bar.first_offset = (log_end.ceil() - 2.0).max(0.0);
                bar.is_left_behind = true;
            }
            bar.label_width = label_width;
        }
    }
}

/// Returns whether the cluster is a single broker panel at the bottom of its box, in which case clients sit low too.
fn is_low(view: &View) -> bool {
    view.is_guided()
        && view.is_single_partition
        && view.scene.brokers.len() == 1
        && !view.cast.history
        && !view.cast.coordinator
}

/// Returns the distance between the wires that members use to reach their coordinator.
pub(super) fn lane_gap(view: &View) -> f64 {
    if view.setup.width > 1_200.0 || view.is_guided() && view.setup.width > 1_000.0 { 24.0 } else { 11.0 }
}

/// Returns whether a client group is drawn as a group. A lesson that isn't about groups leaves the frame off a lone
/// member.
fn has_frame(view: &View, client_group: usize) -> bool {
    let client_group = &view.client_groups[client_group];
    let is_application = matches!(client_group.members[0].role, Role::Application(_));
    let is_plain = client_group.members.len() == 1 && !view.is_share(client_group);
    client_group.id.is_some() && (view.cast.coordinator || !is_plain && !view.cast.from_outside || is_application)
}
