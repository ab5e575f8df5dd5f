//! Decides what goes in each broker panel, and folds detail away until the cluster fits.

use super::Detail;
use super::sketch::lerp;
use super::view::{ShownPartition, View, is_written};
use crate::base::Sort;
use std::sync::Arc;

/// How much of a cluster is folded, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fold {
    /// Every replica is a log bar.
    Nothing,
    /// Leaders are log bars, and so are the followers of the partition in focus.
    Followers,
    /// Only the partition in focus has log bars. The others are chips in their leaders' panels.
    Partitions,
    /// Only the brokers of the partition in focus have panels. The others are cells in a grid.
    Brokers,
}

/// Something in a broker panel.
#[derive(Clone, Debug)]
pub(super) enum Item<'a> {
    /// A line about the broker.
    Header,
    /// A replica, with its prominence from 0 (a follower's) to 1 (a leader's), and the height of its share group's
    /// lane.
    Bar(ShownPartition<'a>, f64, HeightRange),
    Chips(Vec<ShownPartition<'a>>),
    Coordinator(Arc<str>),
    Transaction(Arc<str>),
}

/// The height that something needs, and the height at which it looks best.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct HeightRange {
    pub(super) min: f64,
    pub(super) preferred: f64,
}

impl HeightRange {
    pub(super) fn new(min: f64, preferred: f64) -> Self {
        Self { min, preferred }
    }

    pub(super) fn at(self, stretch: f64) -> f64 {
        lerp(self.min, self.preferred, stretch)
    }

    pub(super) fn sum(ranges: impl Iterator<Item = Self>) -> Self {
        ranges.fold(Self::default(), |sum, it| Self::new(sum.min + it.min, sum.preferred + it.preferred))
    }

    /// How far everything in this range can stretch toward its preferred height, from 0 to 1.
    pub(super) fn stretch(self, room: f64) -> f64 {
        ((room - self.min) / (self.preferred - self.min).max(1.0)).clamp(0.0, 1.0)
    }
}

/// A broker and what is in its panel.
pub(super) type PanelContents<'a> = (i32, Vec<Item<'a>>);

/// The most coordinator panels that one broker has room for.
const MAX_COORDINATOR_PANELS: usize = 2;
pub(super) const GAP: HeightRange = HeightRange { min: 6.0, preferred: 14.0 };
pub(super) const PADDING: f64 = 3.0;
/// The height of the panel with a record's fields.
pub(super) const FIELDS_HEIGHT: f64 = 60.0;

/// The four heights of a log bar: the lane above it, its body, the line below it, and its share group's lane.
pub(super) fn bar_heights(view: &View, prominence: f64, locks: HeightRange) -> [HeightRange; 4] {
    let numbers = if view.has_numbers() && !view.is_phone { 5.0 } else { 0.0 };
    let fields = if view.cast.fields { FIELDS_HEIGHT + 8.0 } else { 0.0 };
    let (thin, full) = match view.is_single_partition {
        true => (
            [HeightRange::new(2.0, 34.0), HeightRange::new(22.0, 96.0), HeightRange::new(2.0, 22.0)],
            [
                HeightRange::new(18.0, 40.0),
                HeightRange::new(39.0, if view.cast.followers { 96.0 } else { 120.0 }),
                HeightRange::new(
                    fields + if view.cast.segments || view.cast.sequences { 33.0 } else { 18.0 },
                    fields + 40.0,
                ),
            ],
        ),
        false => (
            [HeightRange::default(), HeightRange::new(13.0, 20.0), HeightRange::new(1.0, 3.0)],
            [
                HeightRange::new(5.0, 22.0),
                HeightRange::new(21.0 + 2.0 * numbers, if view.cast.records > 0 { 96.0 } else { 76.0 }),
                HeightRange::new(2.0, if view.is_guided() { 36.0 } else { 5.0 }),
            ],
        ),
    };
    let [above, body, below] = [0, 1, 2].map(|n| {
        HeightRange::new(
            lerp(thin[n].min, full[n].min, prominence),
            lerp(thin[n].preferred, full[n].preferred, prominence),
        )
    });
    if locks.min == 0.0 {
        return [above, body, below, locks];
    }
    // Locks go right below their records, unless the line has something else to show.
    let has_positions = view.consumers().any(|client| view.consumer(client).is_some_and(|it| !it.positions.is_empty()));
    let has_followers = view.cast.followers && view.partitions.iter().any(|it| it.replicas.len() > 1);
    let is_used =
        view.is_single_partition && (has_positions || has_followers || view.cast.segments || view.cast.fields);
    let above = if view.is_guided() { HeightRange::new(above.min.max(22.0), above.preferred.max(32.0)) } else { above };
    [above, body, if is_used { below } else { HeightRange::new(1.0, 3.0) }, locks]
}

pub(super) fn item_height(view: &View, item: &Item) -> HeightRange {
    match item {
        Item::Header => HeightRange::new(17.0, 20.0),
        Item::Bar(_, prominence, locks) => HeightRange::sum(bar_heights(view, *prominence, *locks).into_iter()),
        Item::Chips(_) => HeightRange::new(22.0, 28.0),
        Item::Coordinator(_) | Item::Transaction(_) => {
            HeightRange::new(37.0, if view.is_single_partition { 84.0 } else { 62.0 })
        }
    }
}

pub(super) fn broker_panel_height(view: &View, items: &[Item]) -> HeightRange {
    let HeightRange { min, preferred } = HeightRange::sum(items.iter().map(|item| item_height(view, item)));
    HeightRange::new(min.max(20.0) + 2.0 * PADDING, preferred.max(44.0) + 2.0 * PADDING)
}

/// The brokers of one cluster that are on the stage, grouped by rack if racks are shown.
pub(super) fn visible_brokers(view: &View, side: usize) -> Vec<i32> {
    let coordinates =
        |id: i32| view.cast.coordinator && view.scene.groups.values().any(|it| it.coordinator == Some(id));
    let is_involved = |id: i32| view.partitions.iter().any(|it| it.replicas.contains(&id)) || coordinates(id);
    let shows_all = view.cast.controller || !view.is_guided() || view.partitions.is_empty();
    let brokers = view.scene.brokers.keys().copied().filter(|id| view.scene.side_of_node(*id) == side);
    let mut brokers: Vec<i32> = brokers.filter(|id| shows_all || is_involved(*id)).collect();
    if view.cast.racks {
        brokers.order_by(|a, b| (&view.scene.brokers[a].rack, a).cmp(&(&view.scene.brokers[b].rack, b)));
    }
    brokers
}

/// Fills the broker panels with as much detail as `room` allows.
pub(super) fn fit_contents<'a>(view: &View<'a>, brokers: &[i32], room: f64) -> (Fold, Vec<PanelContents<'a>>) {
    let user_partitions = || view.partitions.iter().filter(|it| !it.is_internal);
    let (partitions, replicas) =
        (user_partitions().count(), user_partitions().map(|it| it.replicas.len()).sum::<usize>());
    let (max_replicas, max_leaders) = if view.is_expert() { (48, 24) } else { (9, 8) };
    let choices = [
        (Fold::Nothing, view.is_single_partition || replicas <= max_replicas),
        (Fold::Followers, partitions <= max_leaders && (brokers.len() <= 4 || view.is_expert())),
        (Fold::Partitions, true),
    ];
    for (fold, _) in choices.into_iter().filter(|(_, allowed)| *allowed && brokers.len() as f64 * 30.0 <= room) {
        let mut contents: Vec<PanelContents> = brokers.iter().map(|id| (*id, items(view, *id, fold))).collect();
        let fits = |contents: &[PanelContents]| {
            contents.iter().map(|(_, items)| broker_panel_height(view, items).min + GAP.min).sum::<f64>() - GAP.min
                <= room
        };
        // Expert's extra lines go before any replica does.
        if !fits(&contents) {
            let is_extra = |item: &Item| match item {
                Item::Header => view.scene.listeners.is_empty(),
                Item::Chips(partitions) => partitions.iter().all(|it| it.is_internal),
                _ => false,
            };
            for (_, items) in contents.iter_mut() {
                items.retain(|item| !is_extra(item));
            }
        }
        // A lesson's partitions are its evidence, so its picture grows instead of folding them. A verdict may
        // depend on the followers too.
        let is_last_with_bars = fold == Fold::Followers
            || fold == Fold::Nothing && (replicas == partitions || view.cast.judged_from.is_some());
        let is_needed = view.cast.readouts.is_some()
            && partitions <= max_leaders
            && is_last_with_bars
            && view.setup.detail == Detail::Simple;
        if fits(&contents) || is_needed || fold == Fold::Partitions && brokers.len() <= 4 {
            return (fold, contents);
        }
    }
    let focus = view.focus.and_then(|tp| view.scene.partitions.get(tp));
    let unfolded = brokers.iter().filter(|id| focus.is_some_and(|it| it.replicas.contains(id))).take(4);
    (Fold::Brokers, unfolded.map(|id| (*id, items(view, *id, Fold::Brokers))).collect())
}

fn items<'a>(view: &View<'a>, broker: i32, fold: Fold) -> Vec<Item<'a>> {
    let (mut bars, mut chips) = (Vec::new(), Vec::new());
    for partition in view.partitions.iter().filter(|it| it.replicas.contains(&broker)) {
        let in_focus = Some(partition.tp) == view.focus;
        if partition.is_internal || fold >= Fold::Partitions && !in_focus {
            chips.extend((partition.primary_broker == broker && fold < Fold::Brokers).then_some(*partition));
            continue;
        }
        let is_leader = view.leads(partition.tp, broker);
        let is_main =
            is_leader || partition.primary_broker == broker && !view.cast.from_outside || partition.replicas.len() == 1;
        let has_followers = view.cast.followers || view.cast.from_outside;
        if is_main || has_followers && (fold == Fold::Nothing || in_focus) {
            let switched = view.scene.beliefs.get(&(partition.tp.clone(), broker)).and_then(|it| it.switched);
            // A dead leader doesn't learn of the election, so its log bar shrinks when the election happens.
            let election =
                view.scene.partitions.get(partition.tp).and_then(|it| it.election).filter(|it| it.from == Some(broker));
            let eased = view
                .ease(if view.is_broker_up(broker) || is_leader { switched } else { election.map(|it| it.at) }, 0.4);
            let is_only = !has_followers
                || partition.primary_broker == broker && !is_leader && !view.cast.from_outside
                || partition.replicas.len() == 1
                || view.cast.from_outside && view.is_single_partition && !view.is_dense;
            let prominence = if is_only { 1.0 } else { lerp(1.0 - eased, eased, f64::from(is_leader)) };
            bars.push(Item::Bar(*partition, prominence, super::shares::lock_lane_height(view, partition, broker)));
        }
    }
    let mut items = Vec::new();
    if view.is_expert() && !view.is_phone || view.scene.listeners.contains_key(&broker) && !view.cast.from_outside {
        items.push(Item::Header);
    }
    if !chips.is_empty() {
        chips.order_by_key(|it| (it.is_internal, std::cmp::Reverse(it.health), !is_written(view.scene, &it.tp.topic)));
        items.push(Item::Chips(chips));
    }
    items.append(&mut bars);
    if !view.cast.from_outside {
        let ids = view.group_ids().into_iter().filter(|_| view.cast.coordinator);
        let coordinated = ids.filter(|id| view.scene.groups.get(*id).is_some_and(|it| it.coordinator == Some(broker)));
        items.extend(coordinated.take(MAX_COORDINATOR_PANELS).cloned().map(Item::Coordinator));
        let coordinated = view.scene.transactions.iter().filter(|(_, it)| it.coordinator == broker);
        items.extend(coordinated.take(MAX_COORDINATOR_PANELS).map(|(id, _)| Item::Transaction(id.clone())));
    }
    items
}
