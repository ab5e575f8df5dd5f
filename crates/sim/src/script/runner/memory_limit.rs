//! Ends a run that has reached its memory limit.

use super::{CommandSource, Runner};
use crate::base::reports::Unit;
use crate::script::error::{Error, Position};
use crate::script::output::{CommandResult, Origin};
use crate::sim::usage::MEGABYTE;

impl Runner {
    /// Returns the error that ended the simulation, if it reached its memory limit.
    pub(crate) fn memory_limit_error(&self) -> Option<&Error> {
        self.stopped().filter(|_| self.world.usage.is_exhausted)
    }

    /// Returns the position of the script line that is waiting, or else of the last one that ran.
    pub(crate) fn position(&self) -> Position {
        let line = self.script.lines.get(self.next_line.saturating_sub(1));
        line.map_or(Position { line: 1, column: 1 }, |line| line.at)
    }

    /// Stops the script and every pending command if the world is over its memory limit.
    pub(super) fn enforce_memory_limit(&mut self) {
        let Some(cause) = self.world.check_memory() else { return };
        let limit = self.world.usage.memory_limit / MEGABYTE;
        let remedy = match self.world.usage.has_explicit_limit {
            true => format!("run it again with `limit memory {}MB`", 2 * limit),
            false if cfg!(target_arch = "wasm32") => "run it with the native `terrarium` command".into(),
            false => "give the process more memory".into(),
        };
        let message = format!(
            "cannot simulate past {}: the run needs more than {} MB of memory, mostly for {cause}, or {remedy}",
            self.world.now(),
            Unit::Count.format(limit),
        );
        for tool in &std::mem::take(&mut self.tools) {
            if matches!(tool.source.origin, Origin::Typed(_)) {
                self.push_output(&tool.source, CommandResult::Refused(message.clone()));
            }
        }
        self.scheduled = Default::default();
        self.rolling = None;
        let at = self.position();
        self.stop(
            Error::new(at, message),
            CommandSource { origin: Origin::Script, at, command: Default::default(), line: None },
        );
    }
}
