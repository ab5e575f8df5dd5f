//! The grid's section for each consumer group: its lag in each partition, and a row for each member.

use super::brokers::draw_link_fault;
use super::{Cell, Grid, MARGIN, MIN_ROW, button_area};
use crate::base::reports::{EpisodeSubject, Stall, StallKind};
use crate::base::{HostId, SortedMap, TopicPartition};
use crate::picture::marks;
use crate::picture::shapes::{Align, Shape};
use crate::picture::sketch::{Rank, Sketch, Text, rounded};
use crate::picture::status::status;
use crate::picture::view::{Client, View, is_same_client};
use crate::scene::{GroupState, GroupView, Process, lag_text};
use crate::stage::{Rect, Selection, group_word};
use crate::text::{capitalize, count};
use crate::timeline::Assignment;
use std::sync::Arc;

const HEADER_HEIGHT: f64 = 44.0;
const BAR_HEIGHT: f64 = 20.0;

/// The padding below the last row, and the gap to the next section.
const FOOTER_HEIGHT: f64 = 8.0;

const MAX_ROWS: usize = 48;

/// If there's only one group, and it's this small, it's never folded. That would hide every assignment to save little.
const MAX_LONE_ROWS: usize = 6;

/// The lag that fills a bar, unless a partition has more. Otherwise, a healthy group's bars would look alarming.
const FULL_LAG: i64 = 50;

/// One group, or all consumers that aren't in one.
pub(super) struct Section<'v> {
    id: Option<&'v Arc<str>>,
    members: Vec<&'v Client>,
    /// How many members have a row. A folded group has none.
    pub(super) rows: usize,
}

impl Section<'_> {
    /// Returns its height without the rows.
    pub(super) fn frame_height(&self) -> f64 {
        FOOTER_HEIGHT + if self.has_header() { HEADER_HEIGHT } else { 3.0 }
    }

    fn has_header(&self) -> bool {
        self.id.is_some() || self.rows < self.members.len()
    }

    fn is_waiting_in(&self, stall: &Stall) -> bool {
        let is_member = |host: &HostId| self.members.iter().any(|it| it.host == Some(host.0));
        match &stall.subject {
            EpisodeSubject::Group(group) => self.id == Some(group),
            EpisodeSubject::Host(host) => stall.kind == StallKind::Reads && is_member(host),
            _ => false,
        }
    }

    /// Returns whether nothing is happening in it that its header doesn't show.
    fn is_quiet(&self, view: &View) -> bool {
        let selected = view.setup.selected.as_ref();
        let is_notable = |host| view.process(host) != Process::Running || selected == Some(&Selection::Client(host));
        let is_moving = |id: &Arc<str>| {
            let is_rebalancing = view.scene.groups.get(id).is_some_and(|it| it.state != GroupState::Stable);
            is_rebalancing || selected == Some(&Selection::Group(id.clone()))
        };
        self.id.is_some_and(|id| !is_moving(id)) && !self.members.iter().filter_map(|it| it.host).any(is_notable)
    }
}

/// Returns the sections. Quiet groups are folded, starting with the last, until the rest fits in `room`.
pub(super) fn sections<'v>(view: &'v View, room: f64) -> Vec<Section<'v>> {
    let section = |id, members: Vec<&'v Client>| Section { id, rows: members.len().min(MAX_ROWS), members };
    let (groups, loners): (Vec<_>, Vec<_>) = view.client_groups.iter().partition(|it| it.id.is_some());
    let mut sections =
        Vec::from_iter(groups.into_iter().map(|it| section(it.id.as_ref(), it.members.iter().collect())));
    if !loners.is_empty() {
        sections.push(section(None, loners.into_iter().flat_map(|it| &it.members).collect()));
    }

    let mut excess = sections.iter().map(|it| it.frame_height() + it.rows as f64 * MIN_ROW).sum::<f64>() - room;
    let keeps_rows = matches!(&sections[..], [only] if only.rows <= MAX_LONE_ROWS);
    for section in sections.iter_mut().rev().filter(|section| !keeps_rows && section.is_quiet(view)) {
        if excess > 0.0 {
            excess -= std::mem::take(&mut section.rows) as f64 * MIN_ROW;
        }
    }
    sections
}

impl<'a> Grid<'_, 'a> {
    /// Draws a section at `top`, and returns where the next one starts.
    pub(super) fn draw_section(&self, sketch: &mut Sketch, section: &Section, top: f64, row_height: f64) -> f64 {
        let view = self.view;
        let height = section.frame_height() + section.rows as f64 * row_height;
        let frame = Rect::new(MARGIN, top, view.setup.width - 2.0 * MARGIN, height - 5.0);
        sketch.paint(rounded(frame, 10.0), "bg", "line-2", 1.0);

        let first = top + section.frame_height() - FOOTER_HEIGHT;
        let row = |index: usize| {
            Rect::new(frame.x + 6.0, first + index as f64 * row_height, frame.w - 12.0, row_height - 1.0)
        };
        let rows =
            Vec::from_iter(section.members[..section.rows].iter().enumerate().map(|(index, it)| (*it, row(index))));

        if section.has_header() {
            self.draw_group_header(sketch, section, Rect { h: HEADER_HEIGHT, ..frame });
        }
        for (client, row) in &rows {
            self.draw_member(sketch, client, *row);
        }
        let below_title = if section.has_header() { HEADER_HEIGHT - BAR_HEIGHT - 2.0 } else { 0.0 };
        let shaded = Rect { y: frame.y + below_title, h: frame.h - below_title, ..frame };
        self.shade_stalls(sketch, shaded, |stall| section.is_waiting_in(stall));

        self.draw_assignments(sketch, section, &rows);
        top + height
    }

    fn draw_group_header(&self, sketch: &mut Sketch, section: &Section, area: Rect) {
        let (view, y) = (self.view, area.y + 12.0);
        let group = section.id.and_then(|id| view.scene.groups.get(id));
        let name = Text::new(section.id.map_or("Consumers", |id| id), Rank::Essential).bold("ink").size(14.0);
        let name = name.exempt_from_limit().fit_width(area.w * 0.4);
        let after_name = area.x + 10.0 + name.width() + 10.0;
        sketch.label(name, (area.x + 10.0, y), Align::Left);

        let hidden = section.members.len() - section.rows;
        let rest = (hidden > 0).then(|| Text::new(format!("+{}", count(hidden as i64, "member")), Rank::Status));
        let room = area.right() - 10.0 - after_name - rest.as_ref().map_or(0.0, |text| text.width() + 8.0);
        if let Some(text) = rest {
            sketch.label(text.exempt_from_limit().omits("clients", hidden), (area.right() - 10.0, y), Align::Right);
        }

        let (Some(id), Some(group)) = (section.id, group) else { return };
        sketch.label(self.group_summary(group, room), (after_name, y), Align::Left);
        self.draw_lag(sketch, group, area.bottom() - 2.0);

        let selection = Selection::Group(id.clone());
        sketch.picture.size_buttons.push((id.clone(), Rect::new(area.x + 8.0, area.y + 22.0, 84.0, 20.0)));
        sketch.picture.rows.push(vec![selection.clone()]);
        sketch.add_actor(selection, area);
        sketch.add_name(id);
        sketch.add_readable(&["members"], id);
    }

    /// Returns as much as fits of a group's trouble, its lag, and its coordinator.
    fn group_summary(&self, group: &GroupView, room: f64) -> Text {
        let coordinator = group.coordinator.filter(|id| self.view.is_broker_up(*id));
        let trouble = match (coordinator, group.state) {
            (None, _) => Some("No coordinator".to_owned()),
            (_, GroupState::Stable) => None,
            (_, state) => group_word(state).split(':').next().map(capitalize),
        };
        let color = if trouble.is_some() { "warn" } else { "ink-2" };

        let lag = (!group.is_share()).then(|| format!("Lag {}", lag_text(self.view.scene, group)));
        let mut parts = Vec::from_iter(
            [trouble, lag, coordinator.map(|id| format!("Coordinator: broker {id}"))].into_iter().flatten(),
        );
        let text = |parts: &[String]| Text::new(parts.join(" · "), Rank::Status).color(color).exempt_from_limit();
        while text(&parts).width() > room && parts.pop().is_some() {}
        text(&parts)
    }

    fn draw_lag(&self, sketch: &mut Sketch, group: &GroupView, bottom: f64) {
        let lag = |(tp, offset): &(TopicPartition, i64)| {
            Some((self.columns.column(tp)?.0, self.view.scene.lag_of(group, tp, *offset)?))
        };
        let lags = Vec::from_iter(group.committed.iter().filter_map(lag));
        let full = lags.iter().map(|(_, lag)| *lag).fold(FULL_LAG, i64::max) as f64;

        let width = (self.columns.pitch * 0.7).clamp(1.0, 14.0);
        for (x, lag) in lags {
            let height = (lag as f64 / full * BAR_HEIGHT).round().max(1.0);
            sketch.fill(Shape::Box(Rect::new(x - width / 2.0, bottom - height, width, height), [0.0; 4]), "line-3");
        }
    }

    fn draw_member(&self, sketch: &mut Sketch, client: &Client, row: Rect) {
        let view = self.view;
        sketch.fill(rounded(row, 6.0), "shelf");
        if let Some(process) = client.host.map(|host| view.process(host)).filter(|it| *it != Process::Running) {
            marks::draw_down_overlay(sketch, row, 6.0, process == Process::Crashed);
        }

        let left = self.columns.left();
        let area = Rect { w: left - 4.0 - row.x, ..row };
        let name = Text::new(&client.name, Rank::Essential).bold("ink").exempt_from_limit().fit_width(area.w - 34.0);
        let after_name = area.x + 6.0 + name.width() + 6.0;
        sketch.label(name, (area.x + 6.0, row.middle()), Align::Left);

        // A status that doesn't fit next to the name goes at the row's other end.
        let (status, color) = status(view, client);
        if color != "ink-2" || view.held_by(client).is_empty() {
            let text = Text::new(status, Rank::Status).color(color).exempt_from_limit();
            match after_name + text.width() <= area.right() - 26.0 {
                true => sketch.label(text, (after_name, row.middle()), Align::Left),
                false => sketch.label(text.with_background("shelf"), (row.right() - 4.0, row.middle()), Align::Right),
            }
        }

        sketch.add_name(&client.name);
        let Some(host) = client.host else { return };
        sketch.picture.power_buttons.push((Selection::Client(host), button_area(area)));
        sketch.picture.rows.push(vec![Selection::Client(host)]);
        sketch.add_actor(Selection::Client(host), area);
        draw_link_fault(sketch, view, host, area);
    }

    fn draw_assignments(&self, sketch: &mut Sketch, section: &Section, rows: &[(&Client, Rect)]) {
        let view = self.view;
        let former_owners =
            section.id.filter(|_| !rows.is_empty()).map(|id| self.former_owners(id)).unwrap_or_default();
        let row_of = |id: &str| rows.iter().find(|(client, _)| is_same_client(id, &client.name)).map(|(_, row)| *row);

        let mut moves = Vec::new();
        for (client, row) in rows {
            let is_up = client.host.is_some_and(|host| view.process(host).is_up());
            let mut cells = Vec::new();
            for tp in view.held_by(client) {
                let Some((x, color)) = self.columns.column(tp) else { continue };
                let former = former_owners.get(tp).filter(|id| !is_same_client(id, &client.name));
                let cell = match former {
                    _ if !is_up || view.is_stale(client, tp) => Cell::Vacated,
                    Some(_) => Cell::Moved,
                    None => Cell::Held(color),
                };
                moves.extend(former.filter(|_| cell == Cell::Moved).and_then(|id| Some((x, row_of(id)?, *row))));
                cells.push((x, cell));
            }
            self.draw_cells(sketch, *row, cells, false);
        }
        self.draw_moves(sketch, moves);
    }

    /// Returns who had each partition before the period, if the group's latest assignment is from that period.
    fn former_owners(&self, group: &str) -> SortedMap<&'a TopicPartition, &'a Arc<str>> {
        let all = self.view.timeline.map_or(&[][..], |timeline| timeline.assignments_of(group));
        let past = all.iter().filter(|it| it.assigned.is_some() && it.at.0 as f64 <= self.view.now);
        if !past.clone().next_back().is_some_and(|latest| self.is_in_period(latest.at)) {
            return SortedMap::new();
        }

        let before: Option<&Assignment> = past.clone().rfind(|it| it.at < self.period.0);
        let members = before.into_iter().flat_map(|it| it.assigned.iter().flatten());
        members.flat_map(|(client, partitions)| partitions.iter().map(move |tp| (tp, client))).collect()
    }
}
