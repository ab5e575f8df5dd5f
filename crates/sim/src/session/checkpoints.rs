//! Records the trace hash at regular intervals, so a replay can verify that it has the same history.

use crate::base::{SimTime, Vector};
use crate::sim::World;
use serde::{Deserialize, Serialize};

/// The trace hash after a given number of steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Checkpoint {
    pub(super) steps: u64,
    pub(super) at: SimTime,
    pub(super) hash: u64,
}

/// A run's checkpoints: at most [`MAX_CHECKPOINTS`], evenly spaced by step count.
#[derive(Clone, Debug)]
pub(super) struct Checkpoints {
    interval: u64,
    taken: Vector<Checkpoint>,
}

/// The initial number of steps between checkpoints.
const INITIAL_INTERVAL: u64 = 128;
/// The maximum number of checkpoints. Beyond this, every other one is dropped and the interval doubles.
const MAX_CHECKPOINTS: usize = 1_024;

impl Default for Checkpoints {
    fn default() -> Self {
        Self { interval: INITIAL_INTERVAL, taken: Vector::new() }
    }
}

impl Checkpoint {
    pub(super) fn of(world: &World) -> Self {
        Self { steps: world.steps(), at: world.now(), hash: world.trace_hash() }
    }
}

impl Checkpoints {
    /// Takes a checkpoint if one is due. Call it after every step.
    pub(super) fn take_if_due(&mut self, world: &World) {
        if !world.steps().is_multiple_of(self.interval) {
            return;
        }
        self.taken.push_back(Checkpoint::of(world));
        if self.taken.len() > MAX_CHECKPOINTS {
            self.interval *= 2;
            let interval = self.interval;
            self.taken.retain(|checkpoint| checkpoint.steps.is_multiple_of(interval));
        }
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &Checkpoint> {
        self.taken.iter()
    }
}
