//! Breakpoints set by a script. A hit ends the current `run`, and the script continues with its next line.

use super::{CommandSource, Runner, Wait};
use crate::script::breakpoints::BreakCommand;
use crate::script::error::Error;
use crate::script::output::{CommandResult, Origin};

impl Runner {
    /// Runs a script's `break` line. Typed breakpoints are managed by the caller that advances time, and aren't part of
    /// the history.
    pub(super) fn change_breakpoints(&mut self, command: &BreakCommand, source: &CommandSource) -> Result<(), Error> {
        if source.origin != Origin::Script {
            return self.reject(
                "cannot use breakpoints here: they work in scripts, in `terrarium sh`, and in the browser".into(),
                source,
            );
        }
        match self.breakpoints.command(command, &self.world) {
            Ok(sentence) => self.push_output(source, CommandResult::Status(sentence + "\n")),
            Err(message) => return self.reject(message, source),
        }
        Ok(())
    }

    /// Checks the breakpoints against new events. This must run before anything drains the trace.
    pub(super) fn check_breakpoints(&mut self) {
        if self.breakpoints.is_empty() || self.lines_are_over() {
            return;
        }
        let Some(hit) = self.breakpoints.check(self.world.untaken_trace(), &self.world) else { return };
        let line = &self.script.lines[self.next_line - 1];
        let source = CommandSource { origin: Origin::Script, at: line.at, command: line.command_line(), line: None };
        let sentence = match &self.wait {
            // The predicate is true, too, so the expectation still counts as met.
            Wait::Predicate { expression, .. } if expression.holds(&self.world) => hit.to_string(),
            Wait::Time(_) | Wait::Predicate { .. } => {
                self.wait = Wait::Nothing;
                hit.to_string()
            }
            Wait::Nothing | Wait::Cluster(_) | Wait::Tool(_) | Wait::Roll => hit.message_without_stopping(),
        };
        self.push_output(&source, CommandResult::Status(sentence + "\n"));
    }
}
