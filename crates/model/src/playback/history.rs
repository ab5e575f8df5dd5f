//! What the player knows about the whole branch, on both sides of the playhead.

use super::frame::Position;
use super::ribbon::Ribbon;
use super::time::SimInstant;
use crate::metrics::Gauges;
use crate::timeline::{TimelineDelta, TimelineLog};

#[derive(Clone, Debug, Default)]
pub(super) struct History {
    pub(super) timeline: TimelineLog,
    pub(super) gauges: Gauges,
    pub(super) ribbon: Ribbon,
    /// The end of history, if the worker has reported one beyond its own position.
    pub(super) tip: Option<Position>,
    /// The parts of the timeline that redo can restore.
    undone: Vec<TimelineDelta>,
}

impl History {
    pub(super) fn of_branch(timeline: TimelineDelta, undone: Vec<TimelineDelta>) -> Self {
        let mut history = Self { undone, ..Self::default() };
        history.timeline.apply(timeline);
        history
    }

    /// Sets aside everything after the first `events` events, which end at `at`.
    pub(super) fn undo(&mut self, events: u64, at: SimInstant) {
        self.undone.push(self.timeline.cut(events));
        self.gauges.cut(at.as_micros());
        self.ribbon.truncate_after(at);
    }

    pub(super) fn redo(&mut self) {
        if let Some(part) = self.undone.pop() {
            self.timeline.apply(part);
        }
    }

    /// Like [`Self::undo`], but permanent.
    pub(super) fn truncate(&mut self, events: u64, at: SimInstant) {
        self.undo(events, at);
        self.undone.clear();
        self.tip = None;
    }

    /// Returns the time of the script's next command or its end, or `None` if the script has ended by `now`.
    pub(super) fn next_script_command(&self, now: SimInstant) -> Option<SimInstant> {
        let end = SimInstant::from(self.timeline.ready());
        if now >= end {
            return None;
        }
        let commands = self.timeline.marks().iter().filter(|mark| mark.kind.is_command());
        Some(commands.map(|mark| SimInstant::from(mark.at)).find(|at| *at > now).map_or(end, |at| at.min(end)))
    }
}
