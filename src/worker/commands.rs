//! Runs the commands that the user types.

use super::Worker;
use crate::explore::IncidentCase;
use crate::run::{CommandOutcome, format_result};
use crate::script::{Line, Statement};
use crate::tasks::Task;
use std::rc::Rc;
use terrarium_model::link::{CommandRejection, ToPage};
use terrarium_teach::lesson::run_to_completion;

impl Worker {
    /// Runs a `break` command, which doesn't change the history.
    pub(super) fn change_breakpoints(&self, id: u32, line: &str) {
        self.finish_seeking();
        let command = match Line::parse(line).map(|line| line.kind) {
            Ok(Statement::Break(command)) => command,
            other => {
                let (message, column) = other
                    .err()
                    .map_or(("expected a `break` command".into(), None), |error| (error.message, Some(error.column)));
                return self.send(&ToPage::Commanded { id, result: Err(CommandRejection { message, column }) });
            }
        };
        let mut run = self.run.borrow_mut();
        let Some(run) = run.as_mut() else { return };
        let result = run.change_breakpoints(&command).map(Some);
        self.send(&ToPage::Breakpoints(run.breakpoints.all().map(ToString::to_string).collect()));
        self.send(&ToPage::Commanded { id, result });
    }

    /// Runs a command in the copy of the session that a learner explores before making a prediction.
    pub(super) fn run_preview_command(&self, id: u32, line: &str) {
        let result = match self.preview_session.borrow_mut().as_mut() {
            Some(_)
                if self.incident_case.borrow().is_some()
                    && let Err(message) = IncidentCase::allows(line) =>
            {
                Err(CommandRejection { message, column: None })
            }
            Some(session) => run_to_completion(session, line)
                .map_err(|error| CommandRejection { message: error.message, column: Some(error.column) })
                .and_then(|result| result.map_or(Ok(String::new()), |result| format_result(&result))),
            None => Err(CommandRejection { message: "no lesson is open".into(), column: None }),
        };
        self.send(&ToPage::Commanded { id, result: result.map(Some) });
    }

    /// Runs a command. `run 10s` becomes a sliced task, so that the worker stays responsive.
    pub(super) fn run_command(self: Rc<Self>, id: u32, line: &str, starts_branch: bool) {
        self.finish_seeking();
        if let Ok(Line { kind: Statement::Run(duration), .. }) = Line::parse(line) {
            let to = self.run.borrow().as_ref().map(|run| run.position().at + duration);
            self.send(&ToPage::Commanded { id, result: Ok(Some(String::new())) });
            if let Some(to) = to {
                self.start_task(Task::Advance(to));
            }
            return;
        }
        let mut frames = Vec::new();
        let outcome = match self.run.borrow_mut().as_mut() {
            Some(run) => run.command(id, line, starts_branch, &mut frames),
            None => Err(CommandRejection { message: "the session isn’t ready yet".into(), column: None }),
        };
        if let Ok((_, Some(events))) = outcome {
            self.send_branches();
            self.send(&ToPage::Forgot { events });
        }
        self.send_frames(frames, false);
        let result = outcome.map(|(outcome, _)| match outcome {
            CommandOutcome::Output(text) => Some(text),
            CommandOutcome::Pending => None,
        });
        self.send(&ToPage::Commanded { id, result });
        if let Some(run) = self.run.borrow().as_ref() {
            self.send(&ToPage::Undoable(run.undoable()));
        }
    }
}
