//! Lays out a picture: producers on the left, the cluster's glass in the middle, and consumers on the right.
//!
//! On a phone, producers are above the glass and consumers are below it.

use super::Detail;
use super::shapes::Point;
use super::shelving::{self, Fold, GAP, Item, PADDING, Span, Stock};
use super::sketch::mix;
use super::sketch::{Rank, Text};
use super::view::{Client, Shown, View};
use crate::base::TopicPartition;
use crate::scene::Role;
use crate::stage::Rect;

/// The maximum number of clients to list. The rest appear as a count.
const MOST_CLIENTS: usize = 12;
/// The minimum height of a client with its name, its status, and a gap.
const CARD: f64 = 39.0;
/// The size of a folded broker.
pub(super) const CELL: (f64, f64) = (34.0, 22.0);

/// One cluster.
pub(super) struct Glass {
    pub(super) side: usize,
    pub(super) area: Rect,
    pub(super) radius: f64,
    /// The space above the shelves.
    pub(super) dome: Rect,
    /// The space that the shelves share.
    pub(super) inside: Rect,
    pub(super) brokers: Vec<i32>,
    /// The space below the shelves for folded partitions, when brokers are folded too.
    pub(super) field: Option<Rect>,
}

/// A broker. A folded one has no items and no spine.
pub(super) struct Shelf<'a> {
    pub(super) broker: i32,
    pub(super) side: usize,
    pub(super) area: Rect,
    pub(super) spine: f64,
    pub(super) items: Vec<(Item<'a>, Rect)>,
}

impl Shelf<'_> {
    /// Returns the y coordinate of the door for listener `n`.
    pub(super) fn door(&self, n: usize, doors: usize) -> f64 {
        self.area.y + self.area.h * (n as f64 + 0.5) / doors as f64
    }
}

/// A replica.
pub(super) struct Tube<'a> {
    pub(super) shown: Shown<'a>,
    pub(super) broker: i32,
    pub(super) body: Rect,
    /// The row that it's in, with the lane above it and the line below it.
    pub(super) row: Rect,
    /// The lane below the row, for a share group's locks. Without a share group, it has no height.
    pub(super) locks: Rect,
    pub(super) tall: f64,
    /// The width of the cap that shows its name.
    pub(super) cap: f64,
    /// The width that its right end keeps free for numbers.
    pub(super) free: f64,
    /// The distance between two records, and their size.
    pub(super) pitch: f64,
    pub(super) size: f64,
    /// The offset at its left end.
    pub(super) first: f64,
    /// How many records fit.
    pub(super) slots: f64,
    pub(super) has_offsets: bool,
    /// Whether it shows earlier offsets than its partition's other tubes.
    pub(super) is_left_behind: bool,
}

impl Tube<'_> {
    /// Returns where an offset's slot starts, which may be outside the tube.
    pub(super) fn edge(&self, offset: f64) -> f64 {
        self.body.x + self.cap + 4.0 + (offset - self.first) * self.pitch
    }

    /// Like `edge`, but clamped to the tube.
    pub(super) fn inside(&self, offset: f64) -> f64 {
        self.edge(offset).min(self.body.right() - 4.0).max(self.body.x + self.cap)
    }

    /// Returns the center of an offset's slot.
    pub(super) fn slot(&self, offset: f64) -> Point {
        (self.inside(offset + 0.5), self.body.middle() - if self.has_offsets { 7.5 } else { 0.0 })
    }

    /// Returns whether the free end has room for all the numbers that Expert detail shows.
    pub(super) fn is_wide(&self) -> bool {
        self.body.w > 440.0
    }

    /// Returns the point where fetches enter.
    pub(super) fn mouth(&self) -> Point {
        (self.body.right(), self.slot(0.0).1)
    }

    /// Returns the y coordinate along which produce requests travel.
    pub(super) fn lane(&self) -> f64 {
        self.body.y - ((self.body.y - self.row.y) * 0.55).clamp(1.5, 22.0)
    }
}

/// A client.
pub(super) struct Card {
    pub(super) client: Client,
    pub(super) area: Rect,
    /// Its team, for a consumer.
    pub(super) team: Option<usize>,
}

#[derive(Default)]
pub(super) struct Layout<'a> {
    pub(super) height: f64,
    pub(super) glasses: Vec<Glass>,
    pub(super) shelves: Vec<Shelf<'a>>,
    pub(super) tubes: Vec<Tube<'a>>,
    pub(super) cards: Vec<Card>,
    /// The frame around each team that has one.
    pub(super) frames: Vec<(usize, Rect)>,
    /// The counts of clients that didn't fit.
    pub(super) overflow: Vec<(usize, Point)>,
    /// The processing history.
    pub(super) ledger: Option<Rect>,
    /// The top of the readouts.
    pub(super) readouts: f64,
    /// The database's card, which goes with the producers.
    pub(super) database: Option<Rect>,
}

impl<'a> Layout<'a> {
    pub(super) fn new(v: &View<'a>) -> Self {
        let mut height = v.setup.height;
        loop {
            let mut layout = Self { height, ..Self::default() };
            let missing = layout.arrange(v);
            if missing < 0.5 {
                layout.fit_records(v);
                return layout;
            }
            height += missing.ceil();
        }
    }

    pub(super) fn shelf(&self, broker: i32) -> Option<&Shelf<'a>> {
        self.shelves.iter().find(|shelf| shelf.broker == broker)
    }

    pub(super) fn tube(&self, tp: &TopicPartition, broker: i32) -> Option<&Tube<'a>> {
        self.tubes.iter().find(|tube| tube.broker == broker && tube.shown.tp == tp)
    }

    pub(super) fn card(&self, host: u32) -> Option<&Card> {
        self.cards.iter().find(|card| card.client.host == Some(host))
    }

    /// Places everything, and returns how much more height it needs.
    fn arrange(&mut self, v: &View<'a>) -> f64 {
        let (width, short) = (v.setup.width, self.height < 560.0);
        self.readouts = self.height - super::readouts::height(v);
        let ledger = if v.cast.from_outside { 0.0 } else { super::ledger::height(v, !short && !v.phone) };
        let (mut left, mut right, mut top) = (26.0, width - 26.0, if v.dense && !v.phone { 8.0 } else { 12.0 });
        let mut bottom = self.readouts - ledger - 18.0;
        let readers = v.readers().count();
        if v.phone {
            (left, right) =
                (if v.writers.is_empty() { 8.0 } else { 22.0 }, width - if readers > 0 { 22.0 } else { 8.0 });
            if !v.writers.is_empty() || v.cast.database {
                top += self.writers_above(v) + 8.0;
            }
            if readers > 0 {
                bottom -= self.readers_below(v, bottom + 14.0) + 12.0;
            }
        } else {
            let (card, gap) = ((width * 0.13).clamp(122.0, 168.0), (width * 0.08 - 44.0).clamp(22.0, 70.0));
            // The sandbox keeps this column free, so that running a tool doesn't move the cluster.
            let is_reserved = !v.is_guided() && v.scene.processes.is_empty() && width > 900.0;
            if !v.writers.is_empty() || v.cast.database || is_reserved {
                let mut column = Rect::new(12.0, top, card, bottom - top);
                if v.cast.database {
                    let lines = super::clients::table_lines(v).len().clamp(4, 8) as f64;
                    let height = 32.0 + lines * if v.dense { 15.5 } else { 20.0 };
                    column.h -= height;
                    self.database = Some(Rect::new(column.x, column.bottom(), card, height));
                }
                self.writers_left(v, column);
                left = 12.0 + card + if v.scene.listeners.is_empty() { gap } else { 100.0 };
            }
            if readers > 0 {
                let extra = if v.teams.iter().any(|team| v.is_share(team)) { 22.0 } else { 8.0 };
                let card = card + if v.scene.processes.is_empty() { extra } else { 40.0 };
                // The sandbox has its zoom buttons in this corner.
                let below = if v.is_guided() || v.dense { 0.0 } else { 40.0 };
                self.readers_right(v, Rect::new(width - card - 14.0, top, card, self.readouts - top - below));
                let lanes = if v.cast.coordinator { (readers.min(4) as f64 - 1.0) * lane_gap(v) } else { 0.0 };
                right = width - card - 32.0 - gap - lanes;
            }
        }
        if ledger > 0.0 {
            let (x, w) = if v.phone { (6.0, width - 12.0) } else { (12.0, right) };
            self.ledger = Some(Rect::new(x, self.readouts - ledger - 2.0, w, ledger));
        }
        let sides = 1 + usize::from(v.scene.clusters.is_some());
        let each = (bottom - top + 34.0) / sides as f64;
        let area = |side: usize| Rect::new(left, top + side as f64 * each, right - left, each - 34.0);
        (0..sides).map(|side| self.glass(v, side, area(side))).fold(0.0, f64::max) * sides as f64
    }

    /// Returns the height that the producers take.
    fn writers_above(&mut self, v: &View) -> f64 {
        let database = usize::from(v.cast.database);
        let shown = v.writers.len().min(3 - database);
        let each = (v.setup.width - 32.0) / (shown + database) as f64;
        let height = (10.0 + 15.5 * (database * super::clients::table_lines(v).len().clamp(4, 6)) as f64).max(46.0);
        let area = |n: usize| Rect::new(26.0 + n as f64 * each, 3.0, each - 6.0, height);
        self.database = v.cast.database.then(|| area(shown));
        for (n, client) in v.writers.iter().take(shown).enumerate() {
            self.cards.push(Card { client: client.clone(), area: area(n), team: None });
        }
        self.count_rest(v.writers.len() - shown, (v.setup.width - 44.0, height + 12.0));
        height
    }

    /// Returns the height that the consumers take.
    fn readers_below(&mut self, v: &View, bottom: f64) -> f64 {
        let (all, is_framed) = (v.readers().count(), (0..v.teams.len()).any(|team| has_frame(v, team)));
        let tasks = v.scene.processes.values().map(|it| super::clients::task_lines(it).len()).max().unwrap_or(0).min(4);
        let height = if tasks > 0 {
            54.5 + 15.0 * tasks as f64
        } else if self.height < 600.0
            && (all == 1 || v.partitions.len() > 3 || v.scene.brokers.len() > 1 || v.cast.history)
        {
            44.0
        } else {
            72.0
        };
        let (shown, title) = (all.min(4), if is_framed || all > 4 { 20.0 } else { 0.0 });
        let (each, y) = ((v.setup.width - 8.0) / shown as f64, bottom - title - height);
        let mut placed = 0;
        for (n, team) in v.teams.iter().enumerate() {
            let (x, count) = (4.0 + placed as f64 * each, team.members.len().min(shown - placed));
            for (at, client) in team.members.iter().take(count).enumerate() {
                let area = Rect::new(x + at as f64 * each + 5.0, y, each - 10.0, height);
                self.cards.push(Card { client: client.clone(), area, team: Some(n) });
            }
            if count > 0 && has_frame(v, n) {
                self.frames.push((n, Rect::new(x + 1.0, y - 6.0, count as f64 * each - 2.0, height + title + 6.0)));
            }
            placed += count;
        }
        self.count_rest(all - shown, (v.setup.width - 44.0, bottom - 10.0));
        height + title + 12.0
    }

    fn writers_left(&mut self, v: &View, column: Rect) {
        let (tools, others): (Vec<&Client>, Vec<&Client>) = v.writers.iter().partition(|it| it.role == Role::Tool);
        for (n, tool) in tools.iter().take(2).enumerate() {
            let area = Rect::new(column.x, column.y + n as f64 * 28.0, column.w, 24.0);
            self.cards.push(Card { client: (*tool).clone(), area, team: None });
        }
        // The page floats its suggestions over the bottom of this column.
        let (above, below) = match () {
            () if column.h < 300.0 => (28.0 * tools.len().min(2) as f64, 16.0),
            () if v.is_guided() || others.len() > 3 || column.h < 480.0 => (56.0, 40.0),
            () => (56.0, 190.0),
        };
        let (top, room) = (column.y + above, (column.h - above - below).max(CARD));
        let shown = others.len().min(MOST_CLIENTS).min(((room / CARD) as usize).max(1));
        let each = (room / shown as f64).min(168.0);
        let (height, y) = (
            (each - (each * 0.12).max(4.0)).min(140.0),
            top + (room - each * shown as f64) * if is_low(v) { 0.7 } else { 0.5 },
        );
        for (n, client) in others.iter().take(shown).enumerate() {
            let area = Rect::new(column.x, y + n as f64 * each + (each - height) / 2.0, column.w, height);
            self.cards.push(Card { client: (*client).clone(), area, team: None });
        }
        self.count_rest(others.len() - shown + tools.len().saturating_sub(2), (column.center(), top + room + 10.0));
    }

    fn readers_right(&mut self, v: &View, column: Rect) {
        const TITLE: f64 = 36.0;
        let all = v.readers().count();
        let span = |client: &Client| match client.host.and_then(|host| v.scene.processes.get(&host)) {
            Some(report) => Span::new(CARD, 70.0 + 19.0 * super::clients::task_lines(report).len().clamp(2, 14) as f64),
            None => Span::new(CARD, if all > 4 { 64.0 } else { 156.0 }),
        };
        let (mut kept, mut shown, mut total) = (Vec::new(), 0, Span::new(18.0, 18.0));
        for (n, team) in v.teams.iter().enumerate() {
            let title = if has_frame(v, n) { TITLE + 6.0 } else { 0.0 };
            let room = ((column.h - total.least - title) / CARD) as usize;
            let members = &team.members[..team.members.len().min(room).min(MOST_CLIENTS - shown)];
            if !members.is_empty() {
                total = Span::sum(members.iter().map(span).chain([total, Span::new(title, title)]));
                shown += members.len();
                kept.push((n, members));
            }
        }
        let stretch = total.stretch(column.h);
        let gap = mix(4.0, if all > 4 { 8.0 } else { 22.0 }, stretch);
        let mut y = column.y + (column.h - total.at(stretch)) * if is_low(v) { 0.68 } else { 0.4 };
        for (n, members) in kept {
            let top = y;
            y += if has_frame(v, n) { TITLE - 4.0 - gap / 2.0 } else { 0.0 };
            for client in members {
                let height = span(client).at(stretch);
                let area = Rect::new(column.x, y + gap / 2.0, column.w, height - gap);
                self.cards.push(Card { client: client.clone(), area, team: Some(n) });
                y += height;
            }
            if has_frame(v, n) {
                self.frames.push((n, Rect::new(column.x - 20.0, top, column.w + 30.0, y - top - gap / 2.0 + 8.0)));
                y = y.max(y - gap / 2.0 + 14.0);
            }
        }
        self.count_rest(all - shown, (column.center(), y + 6.0));
    }

    fn count_rest(&mut self, count: usize, at: Point) {
        self.overflow.extend((count > 0).then_some((count, at)));
    }

    /// Places one cluster, and returns how much more height it needs.
    fn glass(&mut self, v: &View<'a>, side: usize, area: Rect) -> f64 {
        let brokers = shelving::brokers(v, side);
        let tight = v.phone || area.h < 480.0;
        let has_dome = v.cast.controller && !v.cast.from_outside;
        let dome = match (has_dome, tight) {
            (true, _) if v.dense => 54.0,
            (true, true) => 62.0,
            (true, false) => 88.0,
            (false, true) => 8.0,
            (false, false) => 30.0,
        } + match has_dome && v.cast.voters {
            true if v.dense => 42.0,
            true if tight => 68.0,
            true => 84.0,
            false => 0.0,
        };
        let has_racks = v.cast.racks && brokers.iter().any(|id| v.scene.brokers[id].rack.is_some());
        let gutter = |is_used: bool, wide: f64| match (is_used, v.is_small()) {
            (true, false) => wide,
            (true, true) => 20.0,
            (false, false) => 14.0,
            (false, true) => 6.0,
        };
        let rack = if has_racks { if v.phone { 20.0 } else { 44.0 } } else { 0.0 };
        let replicates = v.cast.followers && v.partitions.iter().any(|it| it.replicas.len() > 1);
        let (left, right) = (gutter(has_dome, 42.0), gutter(replicates, 54.0));
        let inside = Rect::new(
            area.x + left,
            area.y + dome,
            area.w - left - right,
            area.h - dome - if v.dense || v.phone { 7.0 } else { 14.0 },
        );
        let (fold, stock) = shelving::stock(v, &brokers, inside.h);
        let folded: Vec<i32> = brokers.iter().copied().filter(|id| stock.iter().all(|(own, _)| own != id)).collect();
        let columns = ((inside.w / CELL.0) as usize).max(1);
        let grid = folded.len().div_ceil(columns) as f64 * CELL.1 + if fold == Fold::Brokers { 66.0 } else { 0.0 };
        let shelves = Rect::new(inside.x + rack, inside.y, inside.w - rack, inside.h - grid);
        let (used, missing) = self.shelves(v, side, stock, shelves, fold == Fold::Brokers);
        let mut y = inside.y + used + 8.0;
        for row in folded.chunks(columns) {
            for (n, broker) in row.iter().enumerate() {
                let area = Rect::new(inside.x + n as f64 * CELL.0, y, CELL.0 - 3.0, CELL.1 - 3.0);
                self.shelves.push(Shelf { broker: *broker, side, area, spine: 0.0, items: Vec::new() });
            }
            y += CELL.1;
        }
        self.glasses.push(Glass {
            side,
            area,
            radius: if has_dome { (dome * 1.1).min(area.w * 0.16).min(110.0) } else { dome + 16.0 },
            dome: Rect::new(inside.x, area.y, inside.w, dome),
            inside,
            brokers,
            field: (fold == Fold::Brokers).then(|| Rect::new(inside.x, y + 4.0, inside.w, inside.bottom() - y - 4.0)),
        });
        missing
    }

    /// Returns the height that the shelves took, and how much more they need.
    fn shelves(&mut self, v: &View<'a>, side: usize, stock: Vec<Stock<'a>>, room: Rect, packed: bool) -> (f64, f64) {
        let gaps = std::iter::repeat_n(GAP, stock.len().saturating_sub(1));
        let total = Span::sum(stock.iter().map(|(_, items)| shelving::shelf_span(v, items)).chain(gaps));
        let stretch = total.stretch(room.h).min(if packed { 0.5 } else { 1.0 });
        let spare =
            if packed { 0.0 } else { ((room.h - total.at(stretch)) / stock.len().max(1) as f64).clamp(0.0, 190.0) };
        let is_narrow =
            v.is_small() || stock.iter().any(|(_, items)| shelving::shelf_span(v, items).at(stretch) + spare < 46.0);
        let (spine, margin) = if is_narrow { (26.0, 5.0) } else { (48.0, 7.0) };
        let left_over = if packed { 0.0 } else { room.h - total.at(stretch) - spare * stock.len() as f64 };
        let mut y = room.y + left_over.max(0.0);
        for (broker, items) in stock {
            let area = Rect::new(room.x, y, room.w, shelving::shelf_span(v, &items).at(stretch) + spare);
            let content = Span::sum(items.iter().map(|item| shelving::span(v, item))).at(stretch);
            let between = (area.h - content - 2.0 * PADDING) / (items.len() + 1) as f64;
            let mut top = y + PADDING + between;
            let mut placed = Vec::new();
            for item in items {
                let height = shelving::span(v, &item).at(stretch);
                let row = Rect::new(area.x + spine + margin, top, area.w - spine - 2.0 * margin, height);
                if let Item::Tube(shown, tall, locks) = item {
                    let [lane, body, _, locks] = shelving::tube_spans(v, tall, locks).map(|span| span.at(stretch));
                    let body = Rect::new(row.x, row.y + lane, row.w, body);
                    let (cap, pitch, size, first) = (0.0, 0.0, 0.0, 0.0);
                    self.tubes.push(Tube {
                        shown,
                        broker,
                        body,
                        row: Rect { h: row.h - locks, ..row },
                        locks: Rect::new(row.x, row.bottom() - locks, row.w, locks),
                        tall,
                        cap,
                        pitch,
                        size,
                        first,
                        slots: 0.0,
                        free: 0.0,
                        has_offsets: false,
                        is_left_behind: false,
                    });
                }
                placed.push((item, row));
                top += height + between;
            }
            self.shelves.push(Shelf { broker, side, area, spine, items: placed });
            y = area.bottom() + GAP.at(stretch);
        }
        (total.at(stretch), total.least - room.h)
    }

    /// Sizes the records, and scrolls each partition's tubes to its newest ones.
    fn fit_records(&mut self, v: &View) {
        let tallest = self.tubes.iter().map(|tube| tube.body.h).fold(0.0, f64::max);
        let is_replicated = self.tubes.iter().any(|tube| tube.shown.replicas.len() > 1) && v.cast.followers;
        let crown = if is_replicated { 18.0 } else { 0.0 };
        let name = |tube: &Tube| Text::new(super::tubes::name(v, tube.shown.tp), Rank::Status).bold("ink").width();
        let longest = self.tubes.iter().map(name).fold(0.0, f64::max);
        let cap = match (v.is_small(), v.single) {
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
            self.tubes.iter().map(|tube| super::tubes::log_end(v, tube.shown.tp, tube.broker)).collect();
        let shown: Vec<&TopicPartition> = self.tubes.iter().map(|tube| tube.shown.tp).collect();
        let furthest = ends.iter().copied().fold(0.0, f64::max);
        let inside = self.tubes.iter().filter(|tube| tube.tall > 0.5 && !super::offsets::is_below(tube));
        let numbers = inside.map(|tube| super::offsets::width(v, tube, furthest)).fold(0.0, f64::max);
        // A challenge adds records to the lesson's.
        let records = if v.cast.records > 0 { f64::from(v.cast.records).max(furthest.ceil().min(14.0)) } else { 0.0 };
        for (tube, own) in self.tubes.iter_mut().zip(&ends) {
            let free = match v.setup.detail {
                _ if v.single || v.cast.from_outside => 0.0,
                _ if v.phone || !v.has_numbers() => numbers,
                Detail::Expert if tube.is_wide() => numbers.max(160.0),
                _ => numbers.max(124.0),
            };
            tube.free = free;
            let length = (tube.body.w - cap - 8.0 - free).max(0.0);
            let usual = match (records > 0.0, v.single) {
                (true, _) => 4.0,
                (false, true) => 7.0,
                (false, false) => 9.0,
            };
            let wanted =
                (records + 1.0).max(usual).min(length / if has_offsets(tallest) { 27.0 } else { 18.0 }).max(1.0);
            // A lesson's few records get room for their names.
            let named = if v.cast.records > 0 && has_offsets(tallest) { 66.0 } else { 0.0 };
            tube.pitch = (size(tallest) * 1.2).max(named).min(length / wanted).max(length / 24.0).max(14.0);
            tube.has_offsets = has_offsets(tube.body.h) && tube.pitch >= 20.0;
            tube.size =
                size(tube.body.h).min(tube.pitch / 1.2).min(if v.single { 99.0 } else { mix(17.0, 99.0, tube.tall) });
            let end = shown
                .iter()
                .zip(&ends)
                .filter(|(tp, _)| **tp == tube.shown.tp)
                .map(|(_, end)| *end)
                .fold(0.0, f64::max);
            tube.slots = (length / tube.pitch + 0.01).floor();
            tube.first =
                (end + 1.0 - tube.slots).max(0.0).min(super::shares::first_offset(v, tube.shown.tp, tube.slots));
            // A replica that has fallen out of this window shows its own last records, or it would look wiped.
            if (tube.has_offsets || !v.is_broker_up(tube.broker)) && *own <= tube.first && tube.first > 0.0 {
                tube.first = (own.ceil() - 2.0).max(0.0);
                tube.is_left_behind = true;
            }
            tube.cap = cap;
        }
    }
}

/// Returns whether the cluster is a single shelf at the bottom of its glass, in which case clients sit low too.
fn is_low(v: &View) -> bool {
    v.is_guided() && v.single && v.scene.brokers.len() == 1 && !v.cast.history && !v.cast.coordinator
}

/// Returns the distance between the wires that members use to reach their coordinator.
pub(super) fn lane_gap(v: &View) -> f64 {
    if v.setup.width > 1_200.0 || v.is_guided() && v.setup.width > 1_000.0 { 24.0 } else { 11.0 }
}

/// Returns whether a team is drawn as a group. A lesson that isn't about groups leaves the frame off a lone member.
fn has_frame(v: &View, team: usize) -> bool {
    let team = &v.teams[team];
    let is_application = matches!(team.members[0].role, Role::Application(_));
    let is_plain = team.members.len() == 1 && !v.is_share(team);
    team.id.is_some() && (v.cast.coordinator || !is_plain && !v.cast.from_outside || is_application)
}
