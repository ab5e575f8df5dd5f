//! Hands an experiment's runs to threads, and keeps their total memory within one run's default limit.
//!
//! When the runs in progress need too much, a thread returns its run to the queue and exits. The earliest run always
//! continues. So the number of threads affects neither the results nor which error is reported.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard};

pub(super) struct RunQueue {
    memory_limit: u64,
    state: Mutex<State>,
}

struct State {
    waiting: BTreeSet<usize>,
    /// The estimated bytes of memory for each run in progress.
    running: BTreeMap<usize, u64>,
    /// The runs from this index on aren't needed, because an earlier one failed.
    end: usize,
}

impl RunQueue {
    pub(super) fn new(runs: usize, memory_limit: u64) -> Self {
        let state = State { waiting: (0..runs).collect(), running: BTreeMap::new(), end: runs };
        Self { memory_limit, state: Mutex::new(state) }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no thread panics while it holds the lock")
    }

    /// Returns the next run to start.
    pub(super) fn start(&self) -> Option<usize> {
        let mut state = self.state();
        let run = state.waiting.pop_first().filter(|run| *run < state.end)?;
        state.running.insert(run, 0);
        Some(run)
    }

    /// Records a run's memory. If this returns `false`, the thread must drop the run and exit.
    pub(super) fn may_continue(&self, run: usize, memory: u64) -> bool {
        let mut state = self.state();
        state.running.insert(run, memory);
        let is_earliest = state.running.keys().next() == Some(&run);
        let fits = state.running.values().sum::<u64>() <= self.memory_limit;
        if run < state.end && (is_earliest || fits) {
            return true;
        }
        state.running.remove(&run);
        state.waiting.insert(run);
        false
    }

    pub(super) fn finish(&self, run: usize, has_failed: bool) {
        let mut state = self.state();
        state.running.remove(&run);
        if has_failed {
            state.end = state.end.min(run);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_later_run_makes_room_and_starts_again() {
        let queue = RunQueue::new(3, 100);
        assert_eq!([queue.start(), queue.start()], [Some(0), Some(1)]);
        assert!(queue.may_continue(1, 60));
        assert!(queue.may_continue(0, 60));
        assert!(!queue.may_continue(1, 60));
        queue.finish(0, false);
        assert_eq!([queue.start(), queue.start(), queue.start()], [Some(1), Some(2), None]);
    }

    #[test]
    fn a_failure_only_cancels_later_runs() {
        let queue = RunQueue::new(4, 100);
        assert_eq!([queue.start(), queue.start(), queue.start()], [Some(0), Some(1), Some(2)]);
        queue.finish(1, true);
        assert!(queue.may_continue(0, 1));
        assert!(!queue.may_continue(2, 1));
        assert_eq!(queue.start(), None);
    }
}
