//! Runs user programs one turn at a time. Each turn is recorded like an external frame, so a replay doesn't need a
//! runtime.

use super::{External, Session};
use crate::base::SimTime;
use crate::sim::CommandError;
use crate::sim::program::{Reply, Runtime};

/// The runtime for a session's user programs, and the step at which it takes over.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Programs {
    pub(super) runtime: Option<Runtime>,
    /// Before this step, the session is replaying recorded history and no programs run.
    pub(super) recorded_until: u64,
}

impl Session {
    /// Returns the runtime for user programs. Without one, programs only replay their recorded turns.
    pub fn runtime(&self) -> Option<Runtime> {
        self.programs.runtime
    }

    pub fn set_runtime(&mut self, runtime: Option<Runtime>) {
        self.programs.runtime = runtime;
    }

    /// Runs one program turn if one is due by `limit`. Returns whether it did.
    pub(super) fn run_program(&mut self, limit: SimTime) -> bool {
        let (world, Programs { runtime, recorded_until }) = (self.world(), self.programs);
        let Some(runtime) = runtime.filter(|_| world.steps() >= recorded_until && world.now() <= limit) else {
            return false;
        };
        if world.due_program().is_none() {
            return false;
        }
        // A replay runs the script lines that are due before it applies an input, and those lines may stop the program.
        self.runner.settle();
        if let Some((index, transcript)) = self.world().due_program() {
            self.program_turn(index, runtime(&transcript)).expect("a program that is due is running");
        }
        true
    }

    pub(super) fn program_turn(&mut self, index: u32, reply: Option<Reply>) -> Result<(), CommandError> {
        self.runner.settle();
        self.runner.world_mut().program_turn(index, reply.clone())?;
        self.record_external(External::Program { nth: index, reply });
        Ok(())
    }
}
