//! Time travel: an earlier snapshot of a run replays the rest of it, until the user does something different.
//!
//! The source of truth is the script, the seed, and the log. A snapshot is a clone of the session. Giving it the later
//! inputs at their recorded positions reproduces the same history, event for event.

use super::Session;
use super::run_input::merge_inputs;

/// A small, bounded set of a run's snapshots, evenly spaced by step count. To reach any point in the run, start from
/// the last snapshot before it.
#[derive(Clone, Debug)]
pub struct SnapshotLadder<T> {
    interval: u64,
    capacity: usize,
    snapshots: Vec<Snapshot<T>>,
}

#[derive(Clone, Debug)]
struct Snapshot<T> {
    steps: u64,
    state: T,
}

impl<T: Clone> SnapshotLadder<T> {
    /// Creates a ladder of at most `capacity` snapshots, initially `interval` steps apart.
    pub fn new(interval: u64, capacity: usize) -> Self {
        Self { interval, capacity, snapshots: Vec::new() }
    }

    /// Takes a snapshot if one is due at `steps`.
    pub fn note(&mut self, steps: u64, take_snapshot: impl FnOnce() -> T) {
        if self.snapshots.last().is_some_and(|last| steps < last.steps + self.interval) {
            return;
        }
        self.snapshots.push(Snapshot { steps, state: take_snapshot() });
        if self.snapshots.len() > self.capacity {
            self.halve();
        }
    }

    /// Drops every other snapshot, and doubles the distance between new ones.
    pub(super) fn halve(&mut self) {
        self.interval *= 2;
        let mut position = 0;
        self.snapshots.retain(|_| {
            position += 1;
            position % 2 == 1
        });
    }

    /// Returns the latest snapshot that satisfies `predicate`.
    pub fn last(&self, predicate: impl Fn(&T) -> bool) -> Option<&T> {
        self.snapshots.iter().rev().map(|snapshot| &snapshot.state).find(|state| predicate(state))
    }

    /// Drops the snapshots taken after `steps`, where the history diverges.
    pub fn cut(&mut self, steps: u64) {
        self.snapshots.retain(|snapshot| snapshot.steps <= steps);
    }

    pub fn len(&self) -> usize {
        self.snapshots.len()
    }

    pub fn is_empty(&self) -> bool {
        self.snapshots.is_empty()
    }
}

impl Session {
    /// Makes this session, which must be an earlier snapshot of `full_run`, replay the later inputs of `full_run` as
    /// time advances.
    pub fn follow(&mut self, full_run: &Self) {
        let log = full_run.log.iter().zip(full_run.parsed_log.iter()).skip(self.log.len());
        let log = log.map(|(command, parsed)| (command.clone(), parsed.clone()));
        let external = full_run.outside().skip(self.external_input_count()).cloned();
        self.pending_inputs = merge_inputs(self.log.len(), log, external).into();
        self.programs.recorded_until = full_run.world().steps();
        // Reuse the nodes that `full_run` selected. If they came from a loaded save, re-evaluating could select
        // different ones.
        let commands = full_run.log.len() as u32;
        let choice = full_run.runner.chosen().iter().filter(|choice| choice.typed.is_none_or(|index| index < commands));
        self.runner.choose_again(choice.cloned());
    }

    /// Like [`Session::follow`], but stops just before the command at index `command`.
    pub fn follow_until(&mut self, full_run: &Self, command: usize) {
        let log = full_run.log.iter().take(command).cloned().collect();
        // External input after that command belongs to the history the command started.
        let external = Some(full_run.outside().take_while(|input| input.typed as usize <= command).cloned().collect());
        let earlier = Self { log, external_inputs: external, ..full_run.clone() };
        self.follow(&earlier);
        if let Some(undone) = full_run.log.get(command) {
            self.programs.recorded_until = undone.steps;
            let choice = earlier.runner.chosen().iter().filter(|choice| choice.at <= undone.at);
            self.runner.choose_again(choice.filter(|c| c.typed.is_none_or(|index| index < command as u32)).cloned());
        }
    }

    /// Returns whether there are still inputs to replay from the run being followed.
    pub fn is_following(&self) -> bool {
        !self.pending_inputs.is_empty()
    }

    pub fn stop_following(&mut self) {
        self.pending_inputs.clear();
        self.programs.recorded_until = 0;
        self.runner.choose_again([]);
    }

    /// Returns whether this session is at an earlier point than `other`, which must share its history.
    pub fn is_before(&self, other: &Self) -> bool {
        let position = |s: &Self| (s.world().steps(), s.world().now(), s.log.len(), s.external_input_count());
        position(self) < position(other)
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
