//! Records how long a process stays idle until a periodic timer fires, such as a metadata refresh. That's not a stall,
//! because every record still gets through.

use super::history::push_bounded;
use super::notices;
use crate::base::reports::Notice;
use crate::base::{EventId, SimDuration, SimTime, Vector};
use crate::sim::World;
use std::sync::Arc;

/// The time between checks: short when an idle time could start or end, and long otherwise.
const SHORT_GAP: SimDuration = SimDuration::from_millis(250);
const LONG_GAP: SimDuration = SimDuration::from_secs(1);

/// Anything shorter is just a process getting started.
const MIN_LENGTH: SimDuration = SimDuration::from_secs(1);

/// A time during which a client didn't know about a partition, or a broker led nothing.
#[derive(Clone, Debug)]
pub struct IdleTime {
    /// The latest explanation.
    pub notice: Notice,
    /// The commands that led to it.
    pub causes: Vec<EventId>,
    pub start: SimTime,
    pub end: Option<SimTime>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct IdleTimes {
    unfinished: Vec<Arc<IdleTime>>,
    finished: Vector<Arc<IdleTime>>,
    checked_at: SimTime,
}

/// Returns a world's idle times so far. The unfinished ones come last.
pub fn idle_times(world: &World) -> impl Iterator<Item = &IdleTime> {
    let IdleTimes { unfinished, finished, .. } = &world.episodes.idle;
    finished.iter().chain(unfinished).map(|idle| &**idle)
}

impl World {
    /// Starts and ends idle times. Only a change can start one.
    pub(super) fn follow_idle_times(&mut self, has_changed: bool) {
        let (now, idle) = (self.now(), &self.episodes.idle);
        let is_expiring = |it: &Arc<IdleTime>| it.notice.deadline.is_some_and(|at| at <= now + LONG_GAP);
        let gap = match () {
            () if has_changed || idle.unfinished.iter().any(is_expiring) => SHORT_GAP,
            () if idle.unfinished.is_empty() => return,
            () => LONG_GAP,
        };
        if now < idle.checked_at + gap {
            return;
        }

        let found = notices::find_periodic(self);
        let idle = &mut self.episodes.idle;
        let mut earlier = std::mem::take(&mut idle.unfinished);
        for (notice, causes) in found {
            let same = earlier.iter().position(|it| it.notice.subject == notice.subject);
            let start = same.map_or(now, |index| earlier.swap_remove(index).start);
            idle.unfinished.push(Arc::new(IdleTime { notice, causes: causes.events().collect(), start, end: None }));
        }

        for ended in earlier.into_iter().filter(|it| now.since(it.start) >= MIN_LENGTH) {
            push_bounded(&mut idle.finished, Arc::new(IdleTime { end: Some(now), ..Arc::unwrap_or_clone(ended) }));
        }
        idle.checked_at = now;
    }
}
