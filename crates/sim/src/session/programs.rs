//! Programs take their turns. What they do is recorded like a frame from outside, so only new history needs a runtime.

use super::{External, Session};
use crate::base::SimTime;
use crate::sim::CommandError;
use crate::sim::program::{Reply, Runtime};

/// Who runs a session's programs, and from when on.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Programs {
    pub(super) runtime: Option<Runtime>,
    /// Before the world has taken so many steps, the session follows a recorded history, and no program runs.
    pub(super) recorded_until: u64,
}

impl Session {
    /// Who runs its programs. Without a runtime they only do what was recorded.
    pub fn runtime(&self) -> Option<Runtime> {
        self.programs.runtime
    }

    /// Has its programs run by this runtime from now on.
    pub fn set_runtime(&mut self, runtime: Option<Runtime>) {
        self.programs.runtime = runtime;
    }

    /// Lets a program take a turn, if one is due by `limit`; whether one did.
    pub(super) fn run_program(&mut self, limit: SimTime) -> bool {
        let (world, Programs { runtime, recorded_until }) = (self.world(), self.programs);
        let Some(runtime) = runtime.filter(|_| world.steps() >= recorded_until && world.now() <= limit) else {
            return false;
        };
        if world.due_program().is_none() {
            return false;
        }
        // A replay lets the script do what is due before it gives an input, and the script may end the program.
        self.runner.settle();
        if let Some((nth, transcript)) = self.world().due_program() {
            self.program_turn(nth, runtime(&transcript)).expect("a program that is due runs");
        }
        true
    }

    pub(super) fn program_turn(&mut self, nth: u32, reply: Option<Reply>) -> Result<(), CommandError> {
        self.runner.settle();
        self.runner.world_mut().program_turn(nth, reply.clone())?;
        self.keep(External::Program { nth, reply });
        Ok(())
    }
}
