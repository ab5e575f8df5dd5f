//! The records of one client in one partition, and the stall that they're in.

use super::obstacle::{Obstacle, Reason};
use super::origins::{Action, Causes};
use super::review::SLOW_TICK;
use super::{MAX_BRIEF_WAIT, MIN_RECORD_WAIT};
use crate::base::{HostId, SimDuration, SimTime};
use std::sync::Arc;

/// A delivery this soon after a stall starts was probably already in flight, so it may not end the stall.
const IN_FLIGHT_TIME: SimDuration = SimDuration::from_millis(400);

/// A client can retry forever, so a stall keeps only this many waits.
const MAX_WAITS: usize = 200;

/// After a timer expires, a client needs about this long to get going again.
pub(super) const RECOVERY_TIME: SimDuration = SimDuration::from_millis(500);

#[derive(Clone, Debug, Default)]
pub(super) struct Flow {
    /// When a record last got through, or the client last had nothing to wait for.
    flowed_at: SimTime,
    /// When a review last looked for its obstacle.
    pub(super) examined_at: SimTime,
    /// Since when records have been waiting.
    waiting_since: Option<SimTime>,
    /// The next offset to read, once that's known.
    pub(super) next_offset: Option<i64>,
    /// The process that last got a record through.
    pub(super) process: Option<HostId>,
    /// What took the partition from that process, until its group has settled again.
    pub(super) revoked_by: Causes,
    /// The consumer that the partition last moved to, with the time and the causes of that move.
    pub(super) handover: Option<Box<(HostId, SimTime, Causes)>>,
    /// What the waiting records are held up by, until they have waited long enough for a stall.
    delay: Option<Box<Obstacle>>,
    stall: Option<Box<OpenStall>>,
    /// The start, the end, and the causes of its last long stall.
    pub(super) last_stall: Option<(SimTime, SimTime, Causes)>,
}

#[derive(Clone, Debug)]
struct OpenStall {
    waits: Waits,
    /// When a record got through right after the start.
    delivered_at: Option<SimTime>,
    /// Since when the partition has been usable, with no record to show it.
    usable_since: Option<SimTime>,
}

/// Each wait lasts from its time until the next one's. There's at least one.
#[derive(Clone, Debug)]
pub(super) struct Waits {
    pub(super) all: Vec<(SimTime, Obstacle)>,
    pub(super) redundant: Vec<RedundantCause>,
    /// Since when the last wait has had a cause that it doesn't count yet.
    new_cause_since: Option<SimTime>,
}

/// Something that would have blocked the same path, behind the wait that did.
#[derive(Clone, Debug)]
pub(super) struct RedundantCause {
    pub(super) action: Arc<Action>,
    /// The first and the last review that found it in the way.
    pub(super) first: SimTime,
    pub(super) last: SimTime,
    /// How long it was going to stay there, as of the last one.
    pub(super) until: Option<SimTime>,
}

/// What a review found out about a flow.
pub(super) struct Finding {
    pub(super) obstacle: Option<Obstacle>,
    /// When it changed, as precisely as that's known.
    pub(super) since: SimTime,
}

impl Waits {
    pub(super) fn start(&self) -> SimTime {
        self.all[0].0
    }

    /// Returns each wait with its start and, unless it's the last, its end.
    pub(super) fn spans(&self) -> impl Iterator<Item = (SimTime, Option<SimTime>, &Obstacle)> {
        let ends = self.all.iter().skip(1).map(|(start, _)| Some(*start)).chain([None]);
        self.all.iter().zip(ends).map(|((start, obstacle), end)| (*start, end, obstacle))
    }

    pub(super) fn new(start: SimTime, obstacle: Obstacle) -> Self {
        let mut waits = Self { all: Vec::new(), redundant: Vec::new(), new_cause_since: None };
        waits.add_redundant(start, &obstacle);
        waits.all.push((start, obstacle));
        waits
    }

    fn add_redundant(&mut self, since: SimTime, obstacle: &Obstacle) {
        for action in obstacle.redundant.iter() {
            let cause = RedundantCause {
                action: action.clone(),
                first: since,
                last: since,
                until: obstacle.blocked_anyway_until,
            };
            match self.redundant.iter().position(|known| known.action.event == action.event) {
                Some(index) => {
                    // The time in which it was out of the way doesn't count.
                    let RedundantCause { first, last, .. } = self.redundant[index];
                    let absence = Some(since.since(last)).filter(|gap| *gap > SLOW_TICK * 2).unwrap_or_default();
                    self.redundant[index] = RedundantCause { first: first + absence, ..cause };
                }
                None if self.redundant.len() < MAX_WAITS => self.redundant.push(cause),
                None => {}
            }
        }
    }

    pub(super) fn add(&mut self, since: SimTime, mut obstacle: Obstacle) {
        self.add_redundant(since, &obstacle);
        if self.all.len() >= MAX_WAITS {
            obstacle = Obstacle { reason: Reason::TooManyWaits, until: None, message: None, via: None, ..obstacle };
        }

        let (start, last) = self.all.last_mut().expect("a stall has a wait");
        if last.reason == obstacle.reason && last.via == obstacle.via {
            last.expired_at = last
                .until
                .filter(|until| *until <= since + RECOVERY_TIME && last.until != obstacle.until)
                .or(last.expired_at);
            let has_same_deadline = obstacle.until.is_some() && last.until == obstacle.until;
            last.until = obstacle.until;
            if last.expired_at.is_none() {
                last.message = obstacle.message.or(last.message.take());
            }

            // One hidden obstacle can follow another, but after a gap, the path would have been open in the meantime.
            let is_continuous = last.blocked_anyway_until.is_some_and(|known| since.since(known) <= RECOVERY_TIME);
            last.blocked_anyway_until = match obstacle.blocked_anyway_until {
                Some(until) if is_continuous || since.since(*start) <= MAX_BRIEF_WAIT => Some(until),
                until => last.blocked_anyway_until.map(|known| known.min(until.unwrap_or(since))),
            };
            last.slowing.add(&obstacle.slowing);

            // A cause that comes later only counts right away if it has changed the deadline. Otherwise, it has to last.
            let is_late = since.since(*start) > RECOVERY_TIME && (has_same_deadline || obstacle.until.is_none());
            let is_new = obstacle.causes.iter().any(|cause| !last.causes.iter().any(|known| known == cause));
            let new_since = self.new_cause_since.take().unwrap_or(since);
            self.new_cause_since = (is_late && is_new).then_some(new_since);

            // Adding to a timer's causes changes nothing, but a request can be held by one fault and then by another.
            let is_request = matches!(last.reason, Reason::RequestTimeout { .. });
            let is_moot = has_same_deadline && last.causes.is_part_of(&obstacle.causes) && !is_request;
            if !is_late || !is_moot && since.since(new_since) >= MIN_RECORD_WAIT {
                last.causes.add(&obstacle.causes);
                last.aggravating.add(&obstacle.aggravating);
            }
        } else if since <= *start {
            *last = obstacle;
        } else {
            self.all.push((since, obstacle));
        }
    }
}

impl Flow {
    pub(super) fn new(now: SimTime) -> Self {
        Self { flowed_at: now, examined_at: now, ..Self::default() }
    }

    pub(super) fn waits(&self) -> Option<&Waits> {
        self.stall.as_ref().map(|stall| &stall.waits)
    }

    /// Returns whether a record got through so recently that nothing can be overdue.
    pub(super) fn is_fresh(&self, now: SimTime) -> bool {
        self.idle_time(now) < IN_FLIGHT_TIME
    }

    /// Returns whether its records are getting through, so that only a new change could stop them.
    pub(super) fn is_flowing(&self, now: SimTime) -> bool {
        self.stall.is_none() && self.is_fresh(now)
    }

    pub(super) fn idle_time(&self, now: SimTime) -> SimDuration {
        now.since(self.flowed_at)
    }

    /// Records since when records have been waiting, if any are.
    pub(super) fn set_waiting(&mut self, since: Option<SimTime>) {
        self.waiting_since = since.map(|since| self.waiting_since.unwrap_or(since));
    }

    /// Returns since when records have waited with none getting through, if that's too long.
    pub(super) fn overdue_since(&self, now: SimTime) -> Option<SimTime> {
        Some(self.waiting_since?.max(self.flowed_at)).filter(|since| now.since(*since) >= MIN_RECORD_WAIT)
    }

    /// Records that a record got through. Returns the stall that this ends, with its end.
    pub(super) fn on_delivery(&mut self, now: SimTime) -> Option<(Waits, SimTime)> {
        self.flowed_at = now;
        self.waiting_since = None;
        self.delay = None;

        let stall = self.stall.as_mut()?;
        if now.since(stall.waits.start()) < IN_FLIGHT_TIME {
            stall.delivered_at.get_or_insert(now);
            return None;
        }

        // Records may have been flowing again since before a review could see it.
        let resumed_at = stall.delivered_at.filter(|at| now.since(*at) < IN_FLIGHT_TIME);
        self.end(resumed_at.unwrap_or(now))
    }

    pub(super) fn end(&mut self, at: SimTime) -> Option<(Waits, SimTime)> {
        let mut waits = self.stall.take()?.waits;
        let start = waits.start();
        waits.all.retain(|(since, _)| *since < at || *since == start);
        if at.since(start) > MAX_BRIEF_WAIT {
            self.last_stall = Some((start, at, waits.causes(at)));
        }
        Some((waits, at.max(start)))
    }

    /// Ends a stall at the time that its partition became usable, if it has.
    pub(super) fn end_if_usable(&mut self) -> Option<(Waits, SimTime)> {
        self.end(self.stall.as_ref()?.usable_since?)
    }

    /// Starts a stall if nothing can get through, or if records have waited too long.
    fn start_stall(&mut self, obstacle: Obstacle, since: SimTime, now: SimTime) {
        let delay = self.delay.take();
        let waiting_since = self.waiting_since.map(|since| since.max(self.flowed_at));

        // By the time that records are overdue, whatever held them up may just have ended.
        let overdue_since = self.overdue_since(now);
        let follows_delay = obstacle.is_certain || overdue_since.is_some() && obstacle.causes.is_empty();

        let waits = match (delay.zip(waiting_since), overdue_since) {
            (Some((delay, start)), _) if follows_delay && start < since => {
                let mut waits = Waits::new(start, *delay);
                waits.add(since, obstacle);
                waits
            }
            (_, Some(start)) => Waits::new(start, obstacle),
            _ if obstacle.is_certain => Waits::new(since.max(self.flowed_at), obstacle),
            _ => {
                self.delay = (waiting_since.is_some() && !obstacle.causes.is_empty()).then(|| Box::new(obstacle));
                return;
            }
        };
        self.stall = Some(Box::new(OpenStall { waits, delivered_at: None, usable_since: None }));
    }

    /// Starts, continues, or ends a stall. Returns the stall if it ended.
    pub(super) fn update(&mut self, Finding { obstacle, since }: Finding, now: SimTime) -> Option<(Waits, SimTime)> {
        let is_certain = obstacle.as_ref().is_some_and(|it| it.is_certain);
        let obstacle = obstacle.unwrap_or_else(|| Obstacle::possible(Reason::Unexplained, Causes::default()));

        let Some(stall) = &mut self.stall else {
            self.start_stall(obstacle, since, now);
            return None;
        };

        // A command that came after the partition was usable again starts a new stall.
        let is_after = |at: SimTime| !obstacle.causes.is_empty() && obstacle.causes.iter().all(|it| it.at > at);
        if let Some(at) = stall.usable_since.filter(|at| is_certain && is_after(*at)) {
            let ended = self.end(at);
            self.start_stall(obstacle, since, now);
            return ended;
        }

        let is_idle = !is_certain && self.waiting_since.is_none();
        stall.usable_since = is_idle.then(|| stall.usable_since.unwrap_or(since));
        match (stall.delivered_at.take(), stall.usable_since) {
            (Some(at), _) if !is_certain => self.end(at),
            // An idle partition counts until it's usable, but it takes a moment to see that it's idle.
            (_, Some(at)) if now.since(at) >= MIN_RECORD_WAIT => self.end(at),
            _ => {
                stall.waits.add(since, obstacle);
                None
            }
        }
    }
}
