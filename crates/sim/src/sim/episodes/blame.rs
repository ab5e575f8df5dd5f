//! Decides which of the causes of a stall's waits are to blame for the stall.
//!
//! A cause is to blame if it started the stall, if it made the stall longer, or if it would have accounted for much of the
//! stall on its own. A wait doesn't make a stall longer while another obstacle is already in the way.

use super::flow::{RECOVERY_TIME, RedundantCause, Waits};
use super::obstacle::{Obstacle, Reason};
use super::origins::Causes;
use super::review::SLOW_TICK;
use super::{MAX_BRIEF_WAIT, MIN_RECORD_WAIT};
use crate::base::{SimDuration, SimTime};

/// A slow disk or link only holds records up for a few seconds at a time, so one of its delays can't account for much of a
/// longer stall.
const MAX_SLOWED_STALL: SimDuration = SimDuration::from_secs(8);

#[derive(Clone, Copy)]
struct Wait<'a> {
    start: SimTime,
    end: SimTime,
    obstacle: &'a Obstacle,
}

/// A later wait's obstacle, and since when it has been in the way.
#[derive(Clone, Copy)]
struct Cover<'a> {
    since: SimTime,
    obstacle: &'a Obstacle,
}

fn is_much_of(part: SimDuration, whole: SimDuration) -> bool {
    part.0 >= whole.0 * 2 / 5
}

/// Returns the causes of slow parts that repeatedly prolong a stall, such as by making one rebalance after another fail.
/// No single wait has to be long.
fn repeated_delays(waits: &[Wait<'_>], stall: SimDuration) -> Causes {
    let delays = || waits.iter().filter(|wait| wait.obstacle.is_slow() && wait.obstacle.is_certain);
    let is_substantial = |delay: &&Wait<'_>| {
        let same = || delays().filter(|other| other.obstacle.reason == delay.obstacle.reason);
        let total = SimDuration(same().map(|wait| wait.length().0).sum());
        same().count() > 1 && total >= MIN_RECORD_WAIT.max(SimDuration(stall.0 / 10))
    };
    delays().filter(is_substantial).map(|wait| wait.obstacle.causes.clone()).collect()
}

/// Returns the causes of the long waits that a stall had to get through to last as long as it did. Without one of them,
/// it would have ended early, unless a later wait's obstacle was certainly in the way by then.
fn early_causes(waits: &[Wait<'_>], stall: SimDuration, mut covered_from: SimTime) -> Causes {
    let end = waits[0].start + stall;
    let mut causes = Causes::default();

    for wait in waits.iter().rev() {
        let open_from = wait.hidden_until();
        let is_long = wait.end.min(covered_from).since(open_from) > MAX_BRIEF_WAIT.max(wait.min_blamed(stall));
        if is_long && is_much_of(end.since(open_from), stall) {
            causes.add(&wait.obstacle.causes);
        }

        // A short wait without a timer may only be the recovery from an earlier one.
        let is_main = is_much_of(wait.length(), stall) && wait.obstacle.aggravating.is_empty();
        if is_main || wait.obstacle.reason.timeout().is_some() && !wait.is_outlasted() {
            covered_from = covered_from.min(wait.in_the_way_since(end));
        }
    }
    causes
}

/// Returns the causes of the waits during which a client sent a request that later hung. Without them, it would have
/// known better than to send it.
fn misdirections(waits: &[Wait<'_>], stall: SimDuration) -> Causes {
    let hangs = waits.iter().filter(|wait| {
        matches!(wait.obstacle.reason, Reason::RequestTimeout { .. }) && wait.length() >= SimDuration(stall.0 / 4)
    });
    let sent_during = |hang: &Wait<'_>| {
        let sent_at = hang.obstacle.deadline()? - hang.obstacle.reason.timeout()?;
        let wait = waits.iter().rfind(|wait| wait.start < hang.start && wait.start <= sent_at)?;
        (sent_at.since(waits[0].start) > MAX_BRIEF_WAIT).then(|| wait.obstacle.causes.clone())
    };
    hangs.filter_map(sent_during).collect()
}

impl Waits {
    /// Returns what is to blame for a stall that lasts until `end`.
    pub(super) fn causes(&self, end: SimTime) -> Causes {
        let length = end.since(self.start());
        let moved = Vec::from_iter((0..self.all.len()).map(|index| self.without_move(index)));
        let waits = Vec::from_iter(self.spans().zip(&moved).map(|((start, next, obstacle), moved)| Wait {
            start,
            end: next.unwrap_or(end),
            obstacle: moved.as_deref().unwrap_or(obstacle),
        }));
        let mut causes = self.trigger(waits[0], length);

        // A timer that expires as the stall ends was in the way all along, even if other waits interrupted it.
        let timers = || waits.iter().filter(|wait| wait.lasts_until(end));
        let decisive =
            timers().next_back().and_then(|last| timers().find(|it| it.obstacle.reason == last.obstacle.reason));

        // Follow the critical path back from the end.
        let mut cover: Option<Cover<'_>> = None;
        for wait in waits.iter().rev() {
            causes.add(&match decisive {
                Some(timer) if timer.start == wait.start => Wait { end, ..*wait }.blame(None, length),
                Some(timer) if timer.start < wait.start => {
                    wait.blame(Some(Cover { since: timer.start, obstacle: timer.obstacle }), length)
                }
                _ => wait.blame(cover.filter(|cover| !wait.outlasts(cover.obstacle)), length),
            });

            let since = wait.in_the_way_since(end);
            if cover.is_none_or(|cover| since < cover.since) {
                cover = Some(Cover { since, obstacle: wait.obstacle });
            }
        }

        causes.add(&early_causes(&waits, length, decisive.map_or(end, |timer| timer.start)));
        causes.add(&repeated_delays(&waits, length));
        causes.add(&misdirections(&waits, length));

        // If no wait stands out, take the first known cause. A client can report trouble a moment before that's known.
        if causes.is_empty() {
            let is_candidate =
                |wait: &&Wait<'_>| length >= MIN_RECORD_WAIT || wait.start == self.start() && !wait.obstacle.is_slow();
            let mut known = waits.iter().filter(is_candidate).map(|wait| &wait.obstacle.causes);
            causes = known.find(|causes| !causes.is_empty()).cloned().unwrap_or_default();
        }

        let lasting = self.redundant.iter().filter(|cause| is_much_of(cause.time_in_the_way(end), length));
        lasting.map(|cause| Causes::of(cause.action.clone())).chain([causes]).collect()
    }

    /// A move can take a partition from one obstacle straight to another of the same fault. That move isn't to blame, so
    /// this returns the later obstacle with the earlier one's causes.
    fn without_move(&self, index: usize) -> Option<Box<Obstacle>> {
        let (start, later) = &self.all[index];
        if later.via.is_none() || later.causes.is_empty() || later.causes != later.aggravating {
            return None;
        }

        let previous = self.all[..index].iter().rposition(|(_, it)| it.is_certain && !it.reason.is_brief())?;
        let (earlier, ended_at) = (&self.all[previous].1, self.all[previous + 1].0);
        let was_cut_short = start.since(ended_at) <= RECOVERY_TIME && earlier.until.is_none_or(|until| *start < until);

        let has_moved = previous + 1 < index;
        (has_moved && was_cut_short && earlier.causes.overlaps(&later.causes)).then(|| {
            Box::new(Obstacle {
                causes: earlier.causes.clone(),
                aggravating: earlier.aggravating.clone(),
                ..later.clone()
            })
        })
    }

    /// Returns the causes of the `first` wait, unless the stall would have started without them.
    fn trigger(&self, first: Wait<'_>, stall: SimDuration) -> Causes {
        let obstacle = first.obstacle;
        let can_start_stall = !obstacle.is_slow() && (obstacle.is_certain || !obstacle.reason.is_brief());

        // If another fault soon overtakes it, it would still have lasted until its deadline.
        let deadline = obstacle.until.filter(|_| obstacle.is_certain).unwrap_or_default();
        let is_substantial = first.length() > RECOVERY_TIME || is_much_of(deadline.since(first.start), stall);

        match can_start_stall && (is_substantial || !self.is_overtaken(obstacle)) {
            true => Causes::from_iter([obstacle.sufficient_causes(), first.slowing(stall)]),
            false => Causes::default(),
        }
    }

    /// Returns whether a wait that soon follows would have started a stall without the causes of the `first`.
    fn is_overtaken(&self, first: &Obstacle) -> bool {
        let mut following = self.all.iter().skip(1).take_while(|(since, _)| since.since(self.start()) <= RECOVERY_TIME);
        let is_needed = self.all.iter().skip(1).any(|(_, later)| later.needs(&first.causes));
        !is_needed
            && following.any(|(_, next)| {
                // Only a recent fault counts, because an older one hasn't caused a stall on its own.
                let sufficient = next.sufficient_causes();
                let is_new = sufficient.latest().is_some_and(|at| self.start().since(at) <= MAX_BRIEF_WAIT);
                (next.is_certain || !next.reason.is_brief()) && is_new && !sufficient.overlaps(&first.causes)
            })
    }
}

impl Wait<'_> {
    fn length(self) -> SimDuration {
        self.end.since(self.start)
    }

    /// Returns how long another obstacle would have blocked the path during this wait.
    fn hidden_until(self) -> SimTime {
        self.obstacle.blocked_anyway_until.unwrap_or(self.start).clamp(self.start, self.end)
    }

    /// Returns whether the path would have been blocked for all of this wait, even without its aggravating causes.
    fn is_outlasted(self) -> bool {
        !self.obstacle.aggravating.is_empty() && self.obstacle.blocked_anyway_until >= Some(self.end)
    }

    /// Returns whether it has a long timer that expires just before `stall_end`.
    fn lasts_until(self, stall_end: SimTime) -> bool {
        let deadline = self.obstacle.until.filter(|deadline| deadline.since(self.start) > MAX_BRIEF_WAIT);
        deadline.is_some_and(|deadline| deadline <= stall_end && stall_end.since(deadline) <= RECOVERY_TIME)
    }

    /// Returns whether this wait's obstacle would still be in the way without a later one's aggravating causes.
    fn outlasts(self, later: &Obstacle) -> bool {
        !later.aggravating.is_empty()
            && self.obstacle.until.is_some()
            && self.obstacle.until == later.blocked_anyway_until
    }

    /// Returns the causes that this wait adds to a stall of this length.
    fn blame(self, cover: Option<Cover<'_>>, stall: SimDuration) -> Causes {
        let (obstacle, min_blamed) = (self.obstacle, self.min_blamed(stall));
        let mut causes = self.redundant_fault(stall);

        // A recovery takes a moment either way, so a tiny part of a long stall makes no difference.
        if self.length() < min_blamed.max(SimDuration(stall.0 / 20).min(MAX_BRIEF_WAIT)) {
            return causes;
        }

        // It only adds the time in which nothing else was in the way.
        let cover = cover.filter(|cover| cover.since < self.end);
        let hidden_until = self.hidden_until();
        let added = cover.map_or(self.end, |cover| cover.since).since(hidden_until);
        let is_quick_close = matches!(obstacle.reason, Reason::Closing { .. }) && self.length() < MIN_RECORD_WAIT;

        // Otherwise, it depends on what its causes would have done on their own.
        let is_enough = match cover {
            _ if !obstacle.aggravating.is_empty() => is_much_of(hidden_until.since(self.start), stall),
            Some(_) => obstacle.is_certain && self.length() > MAX_BRIEF_WAIT || is_much_of(self.length(), stall),
            None => true,
        };

        causes.add(&self.slowing(stall));
        if added >= min_blamed && !is_quick_close {
            causes.add(&obstacle.causes);
        } else if is_enough {
            // If it needed one of the covering obstacle's causes, its other causes made no difference.
            let shared = cover.map(|cover| obstacle.sufficient_causes().among(&cover.obstacle.sufficient_causes()));
            causes.add(&shared.filter(|it| !it.is_empty()).unwrap_or_else(|| obstacle.sufficient_causes()));
        }
        causes
    }

    /// Returns the fault that started this wait, if its timer alone would have lasted for much of a stall.
    fn redundant_fault(self, stall: SimDuration) -> Causes {
        let obstacle = self.obstacle;
        let is_new = obstacle.causes.iter().all(|fault| self.start.since(fault.at) <= RECOVERY_TIME);

        // A second crash doesn't restart the session timer, but on its own, it would have cost a full timeout.
        let remaining = obstacle.until.map(|until| until.since(self.start));
        let is_long = remaining.max(obstacle.reason.timeout()).is_some_and(|alone| is_much_of(alone, stall));

        let is_enough = is_new && is_long && obstacle.is_certain && obstacle.aggravating.is_empty();
        if is_enough { obstacle.causes.clone() } else { Causes::default() }
    }

    /// Returns how long this wait has to be to matter in a stall of this length.
    fn min_blamed(self, stall: SimDuration) -> SimDuration {
        let quarter = SimDuration(stall.0 / 4);
        match self.obstacle.reason {
            // A slow part is only noticeable once it has held records up for longer than a healthy one might.
            Reason::Slow { .. } => MIN_RECORD_WAIT,
            // Every rebalance includes a few of these waits, regardless of its cause.
            Reason::NextHeartbeat { .. } | Reason::Closing { .. } => quarter,
            _ => MIN_RECORD_WAIT.min(quarter),
        }
    }

    /// Returns the causes of the slow parts on the same path, if they could account for a stall of this length.
    fn slowing(self, stall: SimDuration) -> Causes {
        if stall <= MAX_SLOWED_STALL { self.obstacle.slowing.clone() } else { Causes::default() }
    }

    /// Returns when this obstacle started blocking the path, which can be before its wait started.
    fn in_the_way_since(self, stall_end: SimTime) -> SimTime {
        let obstacle = self.obstacle;
        let is_firm = (obstacle.is_certain || obstacle.until.is_some())
            && !obstacle.reason.is_brief()
            && !obstacle.is_slow()
            && self.length() > RECOVERY_TIME;
        let commands = obstacle.causes.iter().filter(|cause| cause.is_command).map(|cause| cause.at);
        let Some(caused_at) = commands.max().filter(|_| is_firm) else { return self.start };

        let is_long = self.length() > MAX_BRIEF_WAIT;
        let is_cut_short = |deadline: &SimTime| self.end < stall_end && stall_end + RECOVERY_TIME < *deadline;
        let deadline = obstacle.deadline().filter(|deadline| !is_cut_short(deadline));

        let since = match (deadline, obstacle.reason.timeout()) {
            _ if is_long && self.is_outlasted() => obstacle.sufficient_causes().latest().unwrap_or(self.start),
            // A timer that started later, such as for a retry, might not have started without the earlier waits.
            (Some(deadline), Some(timeout)) if deadline - timeout <= caused_at + MAX_BRIEF_WAIT => {
                caused_at.max(deadline - timeout)
            }
            // No timer ended it, so an operator did.
            (None, _) if is_long => caused_at,
            _ => self.start,
        };
        since.min(self.start)
    }
}

impl RedundantCause {
    /// Returns how long it would have blocked the path. If it was still there at the stall's `end`, that can be longer.
    fn time_in_the_way(&self, end: SimTime) -> SimDuration {
        let is_still_there = end.since(self.last) <= SLOW_TICK && self.last.since(self.first) > RECOVERY_TIME;
        self.until.filter(|_| is_still_there).unwrap_or_default().max(self.last).since(self.first)
    }
}
