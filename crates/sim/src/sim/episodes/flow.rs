//! The records of one client in one partition, and the stall that they're in.

use super::obstacle::{NEVER, Obstacle, Reason};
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

/// A slow disk or link only holds records up for a few seconds at a time, so it can't account for half of a longer stall.
const MAX_SLOWED_STALL: SimDuration = SimDuration::from_secs(8);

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
    /// What the waiting records are held up by, until they have waited long enough for a stall.
    delay: Option<Box<Obstacle>>,
    stall: Option<Box<OpenStall>>,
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
    redundant: Vec<RedundantCause>,
}

/// Something that would have blocked the same path, behind the wait that did.
#[derive(Clone, Debug)]
struct RedundantCause {
    action: Arc<Action>,
    /// The first and the last review that found it in the way.
    first: SimTime,
    last: SimTime,
    /// How long it was going to stay there, as of the last one.
    until: Option<SimTime>,
}

/// What a review found out about a flow.
pub(super) struct Finding {
    pub(super) obstacle: Option<Obstacle>,
    /// When it changed, as precisely as that's known.
    pub(super) since: SimTime,
}

fn is_much_of(part: SimDuration, whole: SimDuration) -> bool {
    part.0 >= whole.0 * 2 / 5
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

    pub(super) fn causes(&self, end: SimTime) -> Causes {
        let mut causes = Causes::default();
        let mut earlier_deadline = None;
        let first = &self.all[0].1;
        let min_blamed = MIN_RECORD_WAIT.min(SimDuration(end.since(self.start()).0 / 4));
        let (operator_wait, length) = (self.last_wait_for_operator(end), end.since(self.start()));

        let recovery_start = self.last_long_wait(end).map_or(end, |(_, until, _)| until);

        // A slow part is only noticeable once it has held records up for longer than a healthy one might.
        let is_slow = |obstacle: &Obstacle| matches!(obstacle.reason, Reason::Slow { .. });
        for (start, until, obstacle) in self.spans() {
            let mut blamed = obstacle.causes.clone();
            let wait = until.unwrap_or(end).since(start);

            // If another timer would have outlasted the stall, then nothing can have made the stall longer.
            // But if it ends as soon as a coordinator is back, the earlier timer must have been canceled.
            let is_decisive = obstacle.via.is_some() && end.since(until.unwrap_or(end)) <= MAX_BRIEF_WAIT;
            let deadline = obstacle.blocked_anyway_until.max(earlier_deadline.filter(|_| !is_decisive));
            let is_outlasted = deadline.is_some_and(|deadline| recovery_start.since(deadline) <= RECOVERY_TIME)
                || self.ends_before_hidden_timer(start, obstacle);
            let is_quick_close = matches!(obstacle.reason, Reason::Closing { .. }) && wait < MIN_RECORD_WAIT;
            if is_outlasted || is_quick_close || Some(start) < operator_wait {
                blamed.remove(&obstacle.aggravating);
            }
            if is_outlasted && start > self.start() && obstacle.needs(&first.causes) {
                blamed = first.causes.clone();
            }
            if let Some(hung) = self.hung_request_during((start, until.unwrap_or(end)), obstacle, length) {
                blamed = hung.clone();
            }
            if length <= MAX_SLOWED_STALL {
                blamed.add(&obstacle.slowing);
            }
            if obstacle.aggravating.is_empty() && obstacle.is_certain {
                let hidden_timer = obstacle.blocked_anyway_until.filter(|until| *until < NEVER);
                earlier_deadline = earlier_deadline.max(obstacle.until).max(hidden_timer);
            }

            // A short wait hardly changes a stall, unless it's what started it.
            let min_blamed = match obstacle.reason {
                Reason::Slow { .. } => MIN_RECORD_WAIT,
                // Every rebalance includes a few of these waits, regardless of its cause.
                Reason::NextHeartbeat { .. } | Reason::Closing { .. } => SimDuration(length.0 / 4),
                _ => min_blamed,
            };
            let is_trigger = start == self.start() && obstacle.is_certain && !is_slow(obstacle);
            let is_trigger = is_trigger && (wait > RECOVERY_TIME || !self.is_overtaken(obstacle));

            // Neither does a moment's wait in the middle of one that only an operator ended.
            let is_absorbed = Some(start) < operator_wait && wait <= MAX_BRIEF_WAIT;
            if is_trigger || wait >= min_blamed && !is_absorbed {
                causes.add(&blamed);
            }
        }

        if causes.is_empty() && !(length < MIN_RECORD_WAIT && is_slow(first)) {
            causes = first.causes.clone();
        }

        // A client can report trouble a moment before the cause is known.
        if causes.is_empty() && length >= MIN_RECORD_WAIT {
            let mut known = self.all.iter().map(|(_, it)| &it.causes).filter(|it| !it.is_empty());
            causes = known.next().cloned().unwrap_or_default();
        }

        // A redundant cause only matters if it would have made for much of the stall on its own.
        let is_lasting = |cause: &&RedundantCause| {
            let is_still_there = end.since(cause.last) <= SLOW_TICK;
            let until = cause.until.filter(|_| is_still_there).unwrap_or_default().max(cause.last);
            is_much_of(until.since(cause.first), length)
        };
        self.redundant.iter().filter(is_lasting).map(|it| Causes::of(it.action.clone())).chain([causes]).collect()
    }

    /// Returns whether a later wait is for the timer that was running behind this one, which therefore took no time.
    fn ends_before_hidden_timer(&self, start: SimTime, obstacle: &Obstacle) -> bool {
        let mut later = self.all.iter().filter(|(since, it)| *since > start && it.aggravating.is_empty());
        obstacle.blocked_anyway_until.is_some_and(|at| later.any(|(_, it)| it.expired_at.or(it.until) == Some(at)))
    }

    /// Returns whether a wait that soon follows would have started a stall without the causes of the `first`.
    fn is_overtaken(&self, first: &Obstacle) -> bool {
        let mut following = self.all.iter().skip(1).take_while(|(since, _)| since.since(self.start()) <= RECOVERY_TIME);
        let is_needed = self.all.iter().any(|(_, later)| later.needs(&first.causes));
        !is_needed
            && following.any(|(_, next)| {
                let mut sufficient = next.causes.clone();
                sufficient.remove(&next.aggravating);
                (next.is_certain || !next.reason.is_brief())
                    && !sufficient.is_empty()
                    && !sufficient.overlaps(&first.causes)
            })
    }

    /// Returns the last wait that's more than a step of the recovery, with its start and its end.
    fn last_long_wait(&self, end: SimTime) -> Option<(SimTime, SimTime, &Obstacle)> {
        let spans = self.spans().map(|(start, next, obstacle)| (start, next.unwrap_or(end), obstacle));
        spans.filter(|(start, end, obstacle)| !obstacle.reason.is_brief() && end.since(*start) > RECOVERY_TIME).last()
    }

    /// Returns the causes of the request that the client waited for last, if it was already hanging during an earlier wait.
    /// That wait didn't make the stall longer, so its own causes only count if they alone would have caused much of it.
    fn hung_request_during(
        &self,
        (start, end): (SimTime, SimTime),
        wait: &Obstacle,
        length: SimDuration,
    ) -> Option<&Causes> {
        let (last_start, _, last) = self.last_long_wait(self.start() + length)?;
        let Reason::RequestTimeout { timeout, .. } = last.reason else { return None };
        let was_hanging = start < last_start && last.until? <= start + timeout + RECOVERY_TIME;

        let is_short_anyway = matches!(wait.reason, Reason::BelowMinIsr { isr, min_isr, .. } if isr + 1 < min_isr);
        let needs_both = wait.causes.overlaps(&last.causes) && !is_short_anyway;
        (was_hanging && (needs_both || !is_much_of(end.since(start), length))).then_some(&last.causes)
    }

    /// Returns the start of the last wait that no timer ended. It would have ended at the same time, however long the
    /// earlier waits took.
    fn last_wait_for_operator(&self, end: SimTime) -> Option<SimTime> {
        let is_for_operator = |(start, next, obstacle): &(SimTime, Option<SimTime>, &Obstacle)| {
            let is_cut_short = |deadline| next.is_some() && end + RECOVERY_TIME < deadline;
            obstacle.is_certain
                && obstacle.aggravating.is_empty()
                && !obstacle.reason.is_brief()
                && next.unwrap_or(end).since(*start) > MAX_BRIEF_WAIT
                && obstacle.expired_at.or(obstacle.until).is_none_or(is_cut_short)
        };
        self.spans().filter(is_for_operator).last().map(|(start, ..)| start)
    }

    pub(super) fn new(start: SimTime, obstacle: Obstacle) -> Self {
        let mut waits = Self { all: Vec::new(), redundant: Vec::new() };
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
            last.until = obstacle.until;
            if last.expired_at.is_none() {
                last.message = obstacle.message.or(last.message.take());
            }

            // An obstacle that only appears behind this one later wouldn't have blocked the path in the meantime.
            if last.blocked_anyway_until.is_some() || since.since(*start) <= MAX_BRIEF_WAIT {
                last.blocked_anyway_until = obstacle.blocked_anyway_until;
            }
            last.causes.add(&obstacle.causes);
            last.aggravating.add(&obstacle.aggravating);
            last.slowing.add(&obstacle.slowing);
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
        self.end(now)
    }

    pub(super) fn end(&mut self, at: SimTime) -> Option<(Waits, SimTime)> {
        let mut waits = self.stall.take()?.waits;
        let start = waits.start();
        waits.all.retain(|(since, _)| *since < at || *since == start);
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

        let waits = match (delay.zip(waiting_since), self.overdue_since(now)) {
            (Some((delay, start)), _) if obstacle.is_certain && start < since => {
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
