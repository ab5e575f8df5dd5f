//! A partition's numbers: its end offset, consumers' positions, committed offsets, and lag.

use super::annotations::{is_main, is_unread, positions};
use super::layout::Tube;
use super::legend::Mark;
use super::marks::{self, FLAG, POINTER};
use super::shapes::{Align, Point, Shape};
use super::sketch::{Rank, Sketch, Text, glyph};
use super::view::{Team, View};
use crate::base::TopicPartition;
use crate::scene::{Change, ReplicaView};
use crate::stage::Rect;

const GAP: f64 = 7.0;
const FLAG_WIDTH: f64 = 12.0;

/// Whether the picture has committed offsets. A lesson shows them once it's about groups.
fn has_commits(v: &View) -> bool {
    v.cast.commits || v.cast.coordinator || v.has_numbers() || v.teams.iter().any(|team| team.members.len() > 1)
}

fn committed(v: &View, team: &Team, tp: &TopicPartition) -> Option<i64> {
    v.scene.groups.get(team.id.as_ref()?).filter(|group| !group.is_share())?.committed(tp)
}

/// Each consumer group on the stage that has committed an offset for a partition.
fn commits<'a>(v: &'a View, tp: &'a TopicPartition) -> impl Iterator<Item = (&'a str, i64)> {
    v.teams
        .iter()
        .filter(|_| has_commits(v))
        .filter_map(move |team| Some((&**team.id.as_ref()?, committed(v, team, tp)?)))
}

/// The team that is furthest behind, and the first offset that it has yet to process.
fn slowest<'a>(v: &'a View, tp: &TopicPartition) -> Option<(&'a Team, i64)> {
    let progress = |team: &'a Team| {
        let own = positions(v, tp).filter(|(client, _)| team.members.iter().any(|it| it.host == client.host));
        // Records that were polled but not processed count too, if it's clear which partition they're from.
        let next = own.map(|(client, at)| {
            at - v.knowledge(client).filter(|_| v.assigned(client).len() == 1).map_or(0, |it| it.backlog as i64)
        });
        let (next, committed) = (next.max(), committed(v, team, tp));
        Some((team, if v.cast.commits { committed.or(next) } else { next.or(committed) }?))
    };
    v.teams.iter().filter_map(progress).min_by_key(|(_, at)| *at)
}

/// Where the backlog starts, if it's large enough to point out.
fn backlog(v: &View, tube: &Tube, replica: &ReplicaView) -> Option<i64> {
    let (_, at) = slowest(v, tube.shown.tp).filter(|_| is_main(tube))?;
    (replica.hw - at > if is_unread(v, tube.shown.tp) { 0 } else { 2 }).then_some(at)
}

/// Colors the water amber from the slowest consumer to the high watermark, which is at `level`.
pub(super) fn shade_backlog(s: &mut Sketch, v: &View, tube: &Tube, replica: &ReplicaView, level: f64) {
    if let Some(at) = backlog(v, tube, replica) {
        let x = tube.inside(at as f64).min(level);
        marks::backlog(s, Rect::new(x, tube.body.y, level - x, tube.body.h));
    }
}

/// Whether a tube's numbers go on the line below it instead of in its right end.
pub(super) fn is_below(tube: &Tube) -> bool {
    tube.row.bottom() - tube.body.bottom() >= 15.0
}

/// The width that a partition's numbers need in a tube's right end. It changes only when the end offset gains a digit.
pub(super) fn width(v: &View, tube: &Tube, end: f64) -> f64 {
    let number = 8.3 * (end.ceil() as i64).to_string().len() as f64;
    let flag = if has_commits(v) { FLAG_WIDTH + number + GAP } else { 0.0 };
    let progress = if v.teams.is_empty() { 0.0 } else { flag + 25.0 + number };
    10.0 + if is_stacked(v, tube) { progress.max(27.0 + number) } else { progress + GAP + 27.0 + number }
}

fn is_stacked(v: &View, tube: &Tube) -> bool {
    tube.body.h >= 29.0 && (!v.has_numbers() || v.phone)
}

/// Draws the numbers and marks of the replica that clients use.
pub(super) fn draw(s: &mut Sketch, v: &View, tube: &Tube, replica: &ReplicaView) {
    let (tp, body) = (tube.shown.tp, tube.body);
    pointers(s, v, tube);
    flags(s, v, tube);
    let has_line = v.single || is_below(tube);
    let lag = lag(v, tube, replica, has_line);
    let end = Text::new(format!("end {}", replica.leo), Rank::Status).term("log end offset").of_record();
    let end = end.offset(replica.leo).reads(format!("leo({tp}, {})", tube.broker), replica.leo);
    if v.single {
        let spots = |y: f64| [4.0, 56.0, 110.0, 150.0, 190.0].map(|shift| ((body.right() - shift, y), Align::Right));
        let places = [spots(body.y - 9.0), spots(body.bottom() + 10.0)].concat();
        lag.into_iter().for_each(|text| s.label_among(text.on("shelf"), &places));
        let (x, y) = tube.slot(replica.leo as f64);
        match tube.has_offsets && tube.edge(replica.leo as f64) + end.width() + 6.0 < body.right() {
            true => {
                let left = (x - end.width() / 2.0).max(tube.edge(replica.leo as f64) + 4.0);
                s.label(end, (left, y + tube.size / 2.0 + 9.0), Align::Left);
            }
            false => s.label_among(end.on("shelf"), &places),
        }
    } else {
        let y = if has_line { body.bottom() + 10.0 } else { body.middle() };
        let (upper, lower) = match () {
            () if has_line => (y, y),
            () if is_stacked(v, tube) => (y - 7.0, y + 7.0),
            () if v.has_numbers() && !v.phone => (y + 7.0, y + 7.0),
            () => (y, y),
        };
        // Places a label that ends at a point, and returns where the one before it ends.
        let put = |s: &mut Sketch, text: Text, at: Point| {
            let before = at.0 - text.width() - GAP;
            s.label(if has_line { text } else { text.over("tube") }, at, Align::Right);
            before
        };
        let right = body.right() - 10.0;
        let after_end = put(s, end, (right, upper));
        let x = if upper == lower { after_end } else { right };
        let x = lag.map_or(x, |text| put(s, text, (x, lower)));
        let featured = featured(v, tube, replica).and_then(|team| team.id.as_deref());
        if let Some((group, offset)) = commits(v, tp).find(|(group, _)| Some(*group) == featured) {
            let text = Text::new(offset, Rank::Status).color("ink").term("committed offset");
            let x = put(s, text.offset(offset).reads(format!("committed({group}, {tp})"), offset), (x, lower));
            s.fill(glyph(FLAG, (x, lower), 5.5), "ink");
            s.mark(Mark::Committed);
        }
    }
    if !v.single && !v.has_numbers() && replica.leo - replica.hw > 3 && v.is_broker_up(tube.broker) {
        // Lag counts up to the high watermark, so the numbers wouldn't add up without it.
        let text =
            Text::new(format!("Readable to {}", replica.hw), Rank::Tag).bold("hw").on("shelf").term("high watermark");
        s.label(text.of_record(), (body.x + 4.0, body.y - 5.0), Align::Left);
    } else if let Some(hidden @ 1..) =
        backlog(v, tube, replica).map(|at| replica.hw.min(tube.first.ceil() as i64) - at.max(replica.start))
    {
        let text = Text::new(format!("+{hidden}"), Rank::Tag).bold("on-amber").on("amber").term("lag");
        s.label(text, (body.x + tube.cap - 4.0, body.y - 4.0), Align::Left);
    }
    if is_unread(v, tp) && v.is_broker_up(tube.broker) {
        // At the mouth, it would seem to pause the followers' wires.
        let is_replicated = v.single && v.cast.followers && tube.shown.replicas.len() > 1;
        marks::unread(
            s,
            (body.right() + if is_replicated { -16.0 } else { 1.0 }, tube.mouth().1),
            if v.is_small() { 7.0 } else { 9.0 },
        );
    }
}

/// The team whose numbers are shown: the one that has a backlog, or else the first that has committed an offset.
fn featured<'a>(v: &'a View, tube: &Tube, replica: &ReplicaView) -> Option<&'a Team> {
    let tp = tube.shown.tp;
    let behind = slowest(v, tp).filter(|_| backlog(v, tube, replica).is_some()).map(|(team, _)| team);
    behind.or_else(|| v.teams.iter().find(|team| committed(v, team, tp).is_some()))
}

/// The featured team's lag. Next to a committed offset, it's measured from there, as Kafka's tools do.
fn lag(v: &View, tube: &Tube, replica: &ReplicaView, has_room: bool) -> Option<Text> {
    let tp = tube.shown.tp;
    let (team, backlog) = (featured(v, tube, replica)?, backlog(v, tube, replica));
    let commit = commits(v, tp).find(|(group, _)| Some(*group) == team.id.as_deref());
    let lag = (replica.hw - commit.map(|(_, offset)| offset).or(backlog)?).max(0);
    let owner = match (&team.members[..], &team.id) {
        _ if v.teams.len() == 1 || !has_room => String::new(),
        ([_, _, ..], Some(id)) => format!("{id}: "),
        (members, _) => format!("{}: ", members[0].name),
    };
    let mut text = Text::new(format!("{owner}lag {lag}"), Rank::Status).term("lag").of_record();
    if let Some((group, _)) = commit.filter(|_| v.is_broker_up(tube.broker)) {
        text = text.reads(format!("lag({group}, {tp})"), lag);
    }
    Some(if backlog.is_some() { text.bold("warn") } else { text })
}

/// Consumers' positions.
fn pointers(s: &mut Sketch, v: &View, tube: &Tube) {
    let (tp, body) = (tube.shown.tp, tube.body);
    let has_line = v.single && !v.cast.segments && !(v.cast.followers && tube.shown.replicas.len() > 1);
    for (client, offset) in positions(v, tp) {
        let polled = v.knowledge(client).and_then(|it| it.polled.iter().rfind(|record| record.partition == *tp));
        let change = polled.filter(|it| it.offset + 1 == offset).map(|it| Change { at: it.at, from: it.offset });
        let x = tube.inside(super::tubes::eased(v, offset, change, 0.3));
        // A position that has scrolled out of view points to the left.
        let turn = if (offset as f64) < tube.first.floor() { -std::f64::consts::FRAC_PI_2 } else { 0.0 };
        let (at, scale) = ((x, body.bottom() - 1.0), if v.single { 7.5 } else { 6.0 });
        s.paint(Shape::Glyph { path: POINTER, at, scale, turn }, "ink", "shelf", 1.0);
        s.mark(Mark::Position);
        let sharing = || positions(v, tp).filter(|(_, other)| *other == offset).map(|(client, _)| client);
        // Consumers at the same offset share one label, so that it stays under their marker.
        if has_line && sharing().next().is_some_and(|first| first.host == client.host) {
            let names = Vec::from_iter(sharing().map(|client| &*client.name)).join(", ");
            let (label, y) = (Text::new(names, Rank::Extra), body.bottom() + 12.0);
            let mut places = vec![((x, y), Align::Center), ((x + 6.0, y), Align::Right), ((x - 6.0, y), Align::Left)];
            if tube.row.bottom() > y + 18.0 {
                places.insert(1, ((x, y + 14.0), Align::Center));
            }
            s.label_among(label, &places);
        }
        s.shows(&["position"], &client.name);
    }
}

/// Committed offsets.
fn flags(s: &mut Sketch, v: &View, tube: &Tube) {
    let (tp, body, y) = (tube.shown.tp, tube.body, tube.body.y - 9.0);
    let label = |words: String| Text::new(words, Rank::Status).bold("ink").on("shelf").term("committed offset");
    for (n, (group, offset)) in commits(v, tp).enumerate() {
        let (x, size) = (tube.inside(offset as f64), ((body.y - tube.row.y) * 0.3).clamp(5.0, 11.0));
        let is_in_view = offset as f64 >= tube.first.floor();
        if is_in_view {
            s.fill(glyph(FLAG, (x + size * 0.57, body.y - size), size), "ink");
            s.badges.push(Rect::new(x, body.y - 2.0 * size, 1.6 * size, 2.0 * size));
            s.mark(Mark::Committed);
        }
        if v.single && is_in_view {
            s.stroke(Shape::Line(vec![(x, body.y - size), (x, body.bottom())]), "ink", 2.2);
        }
        if v.single && n < 2 {
            let who = if commits(v, tp).count() > 1 { group } else { "Committed" };
            let text = label(format!("{}{who}: {offset}", if is_in_view { "" } else { "← " }));
            let after = x + if is_in_view { size * 2.0 } else { 36.0 };
            let places = [((x - 6.0, y), Align::Right), ((after, y), Align::Left), ((body.x, y), Align::Left)];
            let fits = x - 6.0 - text.width() >= body.x;
            s.label_among(
                text.offset(offset).reads(format!("committed({group}, {tp})"), offset),
                &places[usize::from(!fits)..],
            );
        }
        s.shows(&["committed"], &group);
    }
    // A missing flag says that the group hasn't committed.
    for id in v.teams.iter().filter_map(|team| team.id.as_ref()).filter(|_| v.cast.commits) {
        let is_known = v.scene.groups.get(id).is_none_or(|group| group.generation >= 0 && !group.is_share());
        if v.single && v.teams.len() == 1 && is_known && commits(v, tp).next().is_none() {
            s.label(label("No committed offset".into()), (body.x, y), Align::Left);
        }
        s.shows(&["committed", "lag"], id);
    }
}
