//! Finds where a gallery scenario starts, and builds the small timeline on its card.

use super::lanes::{Timeline, timeline};
use super::timeline_log::{Mark, TimelineLog};
use crate::base::{SimDuration, SimTime};
use crate::scene::Scene;

/// After this long without a command, the cluster's setup is considered finished.
const SETUP_IDLE_TIME: SimDuration = SimDuration::from_secs(2);

/// How long before its first event a scenario starts.
const LEAD_IN: SimDuration = SimDuration::from_millis(500);

/// The width, in pixels, that a thumbnail's marks are grouped for.
const THUMBNAIL_WIDTH: f64 = 320.0;

/// The maximum number of lanes in a thumbnail.
const MAX_LANES: usize = 3;

/// Returns when a scenario starts: just before the first command after the setup.
pub fn beginning(marks: &[Mark]) -> Option<SimTime> {
    let mut last = None;
    for at in marks.iter().filter(|mark| mark.kind.is_command()).map(|mark| mark.at) {
        if last.replace(at).is_some_and(|last| at.since(last) >= SETUP_IDLE_TIME) {
            return Some(SimTime(at.0 - LEAD_IN.0));
        }
    }
    None
}

/// Builds the thumbnail for a scenario that ends at `end`: its timeline from the start, with only the busiest lanes.
pub fn picture(timeline_log: &TimelineLog, scene: &Scene, end: SimTime) -> Timeline {
    let duration = end.0 as f64;
    let start = beginning(timeline_log.marks()).map_or(0.0, |at| at.0 as f64 / duration);
    // Round to a thousandth of the width, since anything finer is invisible.
    let rescale = |x: f64| ((x - start).max(0.0) / (1.0 - start) * 1e3).round() / 1e3;
    let Timeline { mut marks, mut lanes, mut members, .. } =
        timeline(timeline_log, scene, duration, THUMBNAIL_WIDTH / (1.0 - start));
    marks.retain(|mark| mark.x >= start);
    for mark in &mut marks {
        mark.x = rescale(mark.x);
        mark.at = SimTime::ZERO;
        mark.text.clear();
    }
    for span in lanes.iter_mut().flat_map(|lane| &mut lane.spans) {
        span.from = rescale(span.from);
        span.to = rescale(span.to);
    }
    for span in members.iter_mut().flat_map(|lane| &mut lane.spans) {
        span.from = rescale(span.from);
        span.to = rescale(span.to);
    }
    for lane in lanes.iter_mut() {
        lane.spans.retain(|span| span.to > span.from);
    }
    for lane in members.iter_mut() {
        lane.spans.retain(|span| span.to > span.from);
    }
    members.retain(|lane| !lane.spans.is_empty());
    // Drop the lanes where nothing changes, unless there are no others.
    if lanes.iter().any(|lane| lane.spans.len() > 1) || !members.is_empty() {
        lanes.retain(|lane| lane.spans.len() > 1);
    }
    lanes.truncate(MAX_LANES);
    members.truncate(MAX_LANES + 1 - lanes.len());
    Timeline { marks, lanes, members, ..Timeline::default() }
}
