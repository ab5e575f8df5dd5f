//! Lays out a session's timeline: marks for notable events, and a lane for each partition that shows its leaders.

use super::timeline_log::{Assignment, Leadership, Mark, MarkKind, ProcessChange, TimelineLog};
use crate::base::{SimTime, Sort, SortedSet, TopicPartition};
use crate::scene::{Health, Scene};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The maximum number of lanes. The partitions with the most changes are shown.
const MAX_LANES: usize = 12;

/// Marks less than this many pixels apart are grouped.
const MARK_GROUP_DISTANCE: f64 = 34.0;

/// The minimum length of a timeline, in microseconds.
const MIN_DURATION_US: f64 = 10e6;

/// A timeline's layout. Positions are fractions of its width, from 0 to 1.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Timeline {
    /// The end time in microseconds.
    pub end: f64,
    pub marks: Vec<MarkGroup>,
    /// One lane per partition.
    pub lanes: Vec<Lane>,
    /// One lane per group member.
    pub members: Vec<MemberLane>,
    /// The number of partitions that have no lane.
    pub more: usize,
    /// The ruler's tick positions and labels.
    pub ticks: Vec<(f64, String)>,
}

/// One or more marks that are drawn as one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MarkGroup {
    pub x: f64,
    /// The time of its most severe mark.
    pub at: SimTime,
    /// The kind of its most severe mark.
    pub kind: MarkKind,
    pub count: usize,
    /// The text of its most severe mark.
    pub text: String,
}

/// A partition over time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Lane {
    pub tp: TopicPartition,
    /// Contiguous spans, starting at the partition's creation.
    pub spans: Vec<Span>,
}

/// A group member over time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MemberLane {
    pub group: Arc<str>,
    /// The member's client.
    pub name: Arc<str>,
    /// The periods when it had an assignment.
    pub spans: Vec<MemberSpan>,
}

/// A period when a member's partitions didn't change.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MemberSpan {
    pub from: f64,
    pub to: f64,
    pub partitions: Vec<TopicPartition>,
    /// Whether the group was rebalancing.
    pub rebalances: bool,
}

/// A period when a partition's state didn't change.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Span {
    pub from: f64,
    pub to: f64,
    pub leader: Option<i32>,
    /// The leader epoch.
    pub epoch: i32,
    pub health: Health,
    /// Whether the leader's process was down and no replacement had been elected yet.
    pub down: bool,
}

/// Lays out the timeline of a session that ends at `end` microseconds, for a track that is `width` pixels wide.
pub fn timeline(timeline_log: &TimelineLog, scene: &Scene, end: f64, width: f64) -> Timeline {
    let end = end.max(MIN_DURATION_US);
    let has_lane =
        |tp: &&TopicPartition| !crate::scene::is_system_topic(&tp.topic) && !timeline_log.leaderships(tp).is_empty();
    let mut shown: Vec<&TopicPartition> = scene.partitions.keys().filter(has_lane).collect();
    let more = shown.len().saturating_sub(MAX_LANES);
    if more > 0 {
        shown.order_by_key(|tp| std::cmp::Reverse(timeline_log.leaderships(tp).len()));
        shown.truncate(MAX_LANES);
        shown.order();
    }
    let lane = |tp: &TopicPartition| Lane { tp: tp.clone(), spans: leader_spans(timeline_log, tp, end) };
    Timeline {
        end,
        marks: group_marks(timeline_log.marks(), end, width),
        lanes: shown.into_iter().map(lane).collect(),
        members: member_lanes(timeline_log, end),
        more,
        ticks: ticks(end, width),
    }
}

/// A timeline whose left edge can be later than the start of the session.
pub struct ZoomedTimeline {
    /// The time at its left edge, in microseconds.
    pub start: f64,
    pub timeline: Timeline,
}

/// Like [`timeline`], for only the period from `start` to `end`.
pub fn zoomed_timeline(
    timeline_log: &TimelineLog,
    scene: &Scene,
    (start, end): (f64, f64),
    width: f64,
) -> ZoomedTimeline {
    // Lay out everything up to the end on a wider track, and then cut off its left part.
    let end = end.max(start + MIN_DURATION_US);
    let mut view = timeline(timeline_log, scene, end, width * end / (end - start));
    let shift = |x: &mut f64| {
        *x = (*x * end - start) / (end - start);
        (0.0..=1.0).contains(x)
    };
    let clip = |from: &mut f64, to: &mut f64| {
        shift(from);
        shift(to);
        (*from, *to) = (from.max(0.0), to.min(1.0));
        *from < *to
    };

    view.marks.retain_mut(|group| shift(&mut group.x));
    view.ticks.retain_mut(|(x, _)| shift(x));
    for lane in &mut view.lanes {
        lane.spans.retain_mut(|span| clip(&mut span.from, &mut span.to));
    }
    for lane in &mut view.members {
        lane.spans.retain_mut(|span| clip(&mut span.from, &mut span.to));
    }
    ZoomedTimeline { start, timeline: view }
}

impl ZoomedTimeline {
    /// Returns the position of a time, or of the nearest edge if that time isn't shown.
    pub fn position(&self, us: f64) -> f64 {
        ((us - self.start) / (self.timeline.end - self.start)).clamp(0.0, 1.0)
    }
}

/// Groups marks for a track that is `width` pixels wide and shows `end` microseconds.
pub(crate) fn group_marks(marks: &[Mark], end: f64, width: f64) -> Vec<MarkGroup> {
    let mut groups: Vec<MarkGroup> = Vec::new();
    let mut last = f64::NEG_INFINITY;
    for mark in marks {
        let x = mark.at.0 as f64 / end;
        match groups.last_mut().filter(|_| (x - last) * width < MARK_GROUP_DISTANCE) {
            Some(group) => {
                group.count += 1;
                if mark.kind > group.kind {
                    group.kind = mark.kind;
                    group.at = mark.at;
                    group.text.clone_from(&mark.text);
                }
            }
            None => {
                last = x;
                groups.push(MarkGroup { x, at: mark.at, kind: mark.kind, count: 1, text: mark.text.clone() });
            }
        }
    }
    groups
}

/// Returns a lane for each member that has had an assignment, ordered by group.
fn member_lanes(timeline_log: &TimelineLog, end: f64) -> Vec<MemberLane> {
    let mut lanes = Vec::new();
    for (group, assignments) in timeline_log.assignments() {
        let all_names =
            assignments.iter().flat_map(|assignment| assignment.assigned.iter().flatten()).map(|(name, _)| name);
        let names: SortedSet<&Arc<str>> = all_names.collect();
        lanes.extend(names.into_iter().map(|name| MemberLane {
            group: group.clone(),
            name: name.clone(),
            spans: member_spans(assignments, name, end),
        }));
    }
    lanes.truncate(MAX_LANES);
    lanes
}

fn member_spans(assignments: &[Assignment], name: &str, end: f64) -> Vec<MemberSpan> {
    let mut spans: Vec<MemberSpan> = Vec::new();
    let mut owned: &[TopicPartition] = &[];
    for (n, assignment) in assignments.iter().enumerate() {
        let assigned = assignment.assigned.as_ref();
        if let Some(members) = assigned {
            owned = members.iter().find(|(member, _)| &**member == name).map_or(&[], |(_, partitions)| partitions);
        }
        let (from, to) = (assignment.at.0 as f64, assignments.get(n + 1).map_or(end, |next| next.at.0 as f64));
        if !owned.is_empty() && to > from {
            let (from, to, partitions) = (from / end, to / end, owned.to_vec());
            spans.push(MemberSpan { from, to, partitions, rebalances: assigned.is_none() });
        }
    }
    spans
}

fn leader_spans(timeline_log: &TimelineLog, tp: &TopicPartition, end: f64) -> Vec<Span> {
    let leaderships = timeline_log.leaderships(tp);
    let until = |n: usize| leaderships.get(n + 1).map_or(end, |next| next.at.0 as f64);
    let mut spans: Vec<Span> = Vec::new();
    for (n, leadership) in leaderships.iter().enumerate() {
        for span in split_by_downtime(leadership, until(n), timeline_log) {
            let span = Span { from: span.from / end, to: span.to / end, ..span };
            let has_same_state = |last: &&mut Span| {
                (last.leader, last.epoch, last.health, last.down) == (span.leader, span.epoch, span.health, span.down)
            };
            match spans.last_mut().filter(has_same_state) {
                Some(last) => last.to = span.to,
                None => spans.push(span),
            }
        }
    }
    spans
}

/// Splits a leadership into spans when the leader's process was up or down.
fn split_by_downtime(leadership: &Leadership, until: f64, timeline_log: &TimelineLog) -> Vec<Span> {
    let processes: &[ProcessChange] = leadership.leader.map_or(&[], |leader| timeline_log.processes(leader));
    let mut from = leadership.at.0 as f64;
    let before = processes.iter().take_while(|change| change.at <= leadership.at).last();
    let mut is_down = before.is_some_and(|change| !change.up);
    let span = |from, to, down| Span {
        from,
        to,
        leader: leadership.leader,
        epoch: leadership.epoch,
        health: leadership.health,
        down,
    };
    let mut spans = Vec::new();
    for change in processes.iter().filter(|change| change.at > leadership.at && (change.at.0 as f64) < until) {
        let at = change.at.0 as f64;
        spans.push(span(from, at, is_down));
        from = at;
        is_down = !change.up;
    }
    spans.push(span(from, until, is_down));
    spans.retain(|span| span.to > span.from);
    spans
}

/// Returns ruler ticks at round numbers of seconds, at least 90 pixels apart.
pub(crate) fn ticks(end: f64, width: f64) -> Vec<(f64, String)> {
    let max_ticks = (width / 90.0).max(2.0);
    let seconds = end / 1e6;
    let step = [1.0, 2.0, 5.0, 10.0, 20.0, 30.0, 60.0, 120.0, 300.0, 600.0, 1_800.0, 3_600.0]
        .into_iter()
        .find(|step| seconds / step <= max_ticks)
        .unwrap_or(7_200.0);
    (0..)
        .map(|n| f64::from(n) * step)
        .take_while(|at| *at < seconds * 0.985)
        .map(|at| (at / seconds, format!("{at:.0} s")))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::super::timeline_log::TimelineDelta;
    use super::*;
    use crate::base::EventId;
    use crate::scene::fixture;

    fn leadership(id: u64, at: u64, leader: Option<i32>, epoch: i32) -> (TopicPartition, Leadership) {
        let health = if leader.is_some() { Health::Whole } else { Health::Offline };
        (TopicPartition::new("orders", 0), Leadership { id: EventId(id), at: SimTime(at), leader, epoch, health })
    }

    fn mark(id: u64, at: u64, kind: MarkKind) -> Mark {
        Mark {
            id: EventId(id),
            at: SimTime(at),
            kind,
            text: format!("{kind:?}"),
            about: None,
            detail: crate::timeline::MarkDetail::None,
        }
    }

    #[test]
    fn a_dead_leader_is_shown_until_another_is_elected() {
        let scene = fixture::scene(&[("orders", 1)], &[], &[]);
        let mut timeline_log = TimelineLog::default();
        timeline_log.apply(TimelineDelta {
            leaderships: vec![leadership(1, 2_000_000, Some(1), 0), leadership(9, 15_000_000, Some(2), 1)],
            processes: vec![(1, ProcessChange { id: EventId(5), at: SimTime(6_000_000), up: false })],
            ..TimelineDelta::default()
        });
        let timeline = timeline(&timeline_log, &scene, 20e6, 1_000.0);
        let spans: Vec<_> = timeline.lanes[0].spans.iter().map(|s| (s.from, s.to, s.leader, s.down)).collect();
        assert_eq!(spans, [(0.1, 0.3, Some(1), false), (0.3, 0.75, Some(1), true), (0.75, 1.0, Some(2), false)]);

        let zoomed = zoomed_timeline(&timeline_log, &scene, (10e6, 20e6), 1_000.0);
        let spans: Vec<_> = zoomed.timeline.lanes[0].spans.iter().map(|s| (s.from, s.to, s.leader)).collect();
        assert_eq!(spans, [(0.0, 0.5, Some(1)), (0.5, 1.0, Some(2))]);
        assert_eq!((zoomed.position(15e6), &*zoomed.timeline.ticks[0].1), (0.5, "10 s"));
    }

    #[test]
    fn a_member_keeps_its_partitions_until_the_next_assignment() {
        let mut timeline_log = TimelineLog::default();
        timeline_log.apply(fixture::two_faults_history());
        let lanes = member_lanes(&timeline_log, 20e6);
        let names: Vec<&str> = lanes.iter().map(|lane| &*lane.name).collect();
        assert_eq!(names, ["aud-1", "bill-1", "bill-2"]);
        let spans: Vec<_> = lanes[1].spans.iter().map(|s| (s.from, s.to, s.partitions.len(), s.rebalances)).collect();
        assert_eq!(spans, [(0.05, 0.61, 2, false), (0.61, 1.0, 2, true)]);
    }

    #[test]
    fn overlapping_marks_merge_and_keep_the_most_severe_kind() {
        let marks = [
            mark(1, 1_000_000, MarkKind::Crash),
            mark(2, 1_050_000, MarkKind::Election),
            mark(3, 9_000_000, MarkKind::IsrGrows),
        ];
        let marks = super::group_marks(&marks, 10e6, 1_000.0);
        assert_eq!(
            marks.iter().map(|k| (k.kind, k.count)).collect::<Vec<_>>(),
            [(MarkKind::Crash, 2), (MarkKind::IsrGrows, 1)]
        );
    }

    #[test]
    fn the_ruler_has_room_for_its_labels() {
        for (end, width) in [(10e6, 300.0), (61e6, 900.0), (600e6, 1_000.0), (36_000e6, 400.0)] {
            let ticks = ticks(end, width);
            assert!(ticks.len() >= 2, "{end} {width}");
            assert!(ticks.windows(2).all(|w| (w[1].0 - w[0].0) * width >= 50.0), "{end} {width}: {ticks:?}");
        }
    }
}
