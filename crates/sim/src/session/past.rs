//! Time travel: an earlier snapshot of a run replays the rest of it, until the user does something different.
//!
//! The source of truth is the script, the seed, and the log. A snapshot is a clone of the session. Giving it the later
//! inputs at their recorded positions reproduces the same history, event for event.

use super::Session;
use super::given::in_order;

/// A small, bounded set of a run's snapshots, evenly spaced by step count. To reach any point in the run, start from
/// the last snapshot before it.
#[derive(Clone, Debug)]
pub struct SnapshotLadder<T> {
    every: u64,
    most: usize,
    rungs: Vec<Rung<T>>,
}

#[derive(Clone, Debug)]
struct Rung<T> {
    steps: u64,
    held: T,
}

impl<T: Clone> SnapshotLadder<T> {
    /// Creates a ladder of at most `most` snapshots, initially `every` steps apart.
    pub fn new(every: u64, most: usize) -> Self {
        Self { every, most, rungs: Vec::new() }
    }

    /// Takes a snapshot if one is due at `steps`.
    pub fn note(&mut self, steps: u64, copy: impl FnOnce() -> T) {
        if self.rungs.last().is_some_and(|last| steps < last.steps + self.every) {
            return;
        }
        self.rungs.push(Rung { steps, held: copy() });
        if self.rungs.len() > self.most {
            self.halve();
        }
    }

    /// Drops every other snapshot, and doubles the distance between new ones.
    pub(super) fn halve(&mut self) {
        self.every *= 2;
        let mut nth = 0;
        self.rungs.retain(|_| {
            nth += 1;
            nth % 2 == 1
        });
    }

    /// Returns the latest snapshot that satisfies `fits`.
    pub fn last(&self, fits: impl Fn(&T) -> bool) -> Option<&T> {
        self.rungs.iter().rev().map(|rung| &rung.held).find(|held| fits(held))
    }

    /// Drops the snapshots taken after `steps`, where the history diverges.
    pub fn cut(&mut self, steps: u64) {
        self.rungs.retain(|rung| rung.steps <= steps);
    }

    pub fn len(&self) -> usize {
        self.rungs.len()
    }

    pub fn is_empty(&self) -> bool {
        self.rungs.is_empty()
    }
}

impl Session {
    /// Makes this session, which must be an earlier snapshot of `whole`, replay the later inputs of `whole` as time
    /// advances.
    pub fn follow(&mut self, whole: &Self) {
        let log = whole.log.iter().skip(self.log.len()).cloned();
        let outside = whole.outside().skip(self.outside_count()).cloned();
        self.ahead = in_order(self.log.len(), log, outside).into();
        self.programs.recorded_until = whole.world().steps();
        // Reuse the nodes that `whole` selected. If they came from a loaded save, re-evaluating could select different
        // ones.
        let commands = whole.log.len() as u32;
        let chosen = whole.runner.chosen().iter().filter(|chosen| chosen.typed.is_none_or(|nth| nth < commands));
        self.runner.choose_again(chosen.cloned());
    }

    /// Like [`Session::follow`], but stops just before the command at index `command`.
    pub fn follow_until(&mut self, whole: &Self, command: usize) {
        let log = whole.log.iter().take(command).cloned().collect();
        // External input after that command belongs to the history the command started.
        let outside = Some(whole.outside().take_while(|came| came.typed as usize <= command).cloned().collect());
        let earlier = Self { log, outside, ..whole.clone() };
        self.follow(&earlier);
        if let Some(undone) = whole.log.get(command) {
            self.programs.recorded_until = undone.steps;
            let chosen = earlier.runner.chosen().iter().filter(|chosen| chosen.at <= undone.at);
            self.runner.choose_again(chosen.filter(|c| c.typed.is_none_or(|nth| nth < command as u32)).cloned());
        }
    }

    /// Returns whether there are still inputs to replay from the run being followed.
    pub fn is_following(&self) -> bool {
        !self.ahead.is_empty()
    }

    /// Stops following another run.
    pub fn leave(&mut self) {
        self.ahead.clear();
        self.programs.recorded_until = 0;
        self.runner.choose_again([]);
    }

    /// Returns whether this session is at an earlier point than `other`, which must share its history.
    pub fn is_before(&self, other: &Self) -> bool {
        let place = |s: &Self| (s.world().steps(), s.world().now(), s.log.len(), s.outside_count());
        place(self) < place(other)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ladder_stays_bounded_and_evenly_spaced() {
        let mut ladder = SnapshotLadder::new(10, 8);
        for steps in 0..1_000u64 {
            ladder.note(steps, || steps);
        }
        assert!(ladder.len() <= 8 && ladder.len() > 3, "{}", ladder.len());
        assert_eq!(ladder.last(|at| *at == 0), Some(&0), "the first snapshot is kept");
        let near = *ladder.last(|at| *at <= 700).expect("there is one");
        assert!(near + 320 > 700, "{near}");
        ladder.cut(500);
        assert!(ladder.last(|_| true).is_some_and(|last| *last <= 500));
    }
}
