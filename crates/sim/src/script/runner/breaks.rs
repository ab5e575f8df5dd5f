//! A script's own breakpoints: a hit ends the `run` that waits, and the script goes on with its next line.

use super::{By, Runner, Wait};
use crate::script::breakpoints::BreakCommand;
use crate::script::error::Error;
use crate::script::output::{Origin, Said};

impl Runner {
    /// Does a `break` line. A typed one belongs to whoever lets the time pass, not to the history.
    pub(super) fn change_breakpoints(&mut self, command: &BreakCommand, by: &By) -> Result<(), Error> {
        if by.origin != Origin::Script {
            return self.refused("breakpoints work in a script, in `terrarium sh` and on the page".into(), by);
        }
        match self.breakpoints.command(command, &self.world) {
            Ok(sentence) => self.say(by, Said::Status(sentence + "\n")),
            Err(message) => return self.refused(message, by),
        }
        Ok(())
    }

    /// Shows the breakpoints what has happened. Called before anybody can take the events away.
    pub(super) fn look_at_breakpoints(&mut self) {
        if self.breakpoints.is_empty() || self.lines_are_over() {
            return;
        }
        let Some(hit) = self.breakpoints.look(self.world.untaken_trace(), &self.world) else { return };
        let line = &self.script.lines[self.next_line - 1];
        let by = By { origin: Origin::Script, at: line.at, text: line.text.clone(), line: None };
        let sentence = match &self.wait {
            // It has what it waited for, and counts as met.
            Wait::Predicate { expression, .. } if expression.holds(&self.world) => hit.to_string(),
            Wait::Moment(_) | Wait::Predicate { .. } => {
                self.wait = Wait::Nothing;
                hit.to_string()
            }
            Wait::Nothing | Wait::Cluster(_) | Wait::Tool(_) => hit.in_passing(),
        };
        self.say(&by, Said::Status(sentence + "\n"));
    }
}
