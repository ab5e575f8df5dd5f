//! Runs the commands that the user types.

use super::Worker;
use crate::explore::IncidentCase;
use crate::requests::Responder;
use crate::run::{CommandOutcome, format_result, rejection};
use crate::script::{Line, Statement, TypedLine};
use crate::tasks::Task;
use std::rc::Rc;
use terrarium_model::link::requests::{CommandResponse, RunCommand};
use terrarium_model::link::{CommandRejection, Notification};
use terrarium_teach::lesson::run_to_completion;

impl Worker {
    /// Runs a `break` command, which doesn't change the history.
    pub(super) fn change_breakpoints(&self, line: &str) -> CommandResponse {
        self.finish_seeking();
        let Statement::Break(command) = Line::parse(line).map_err(rejection)?.kind else {
            return Err(CommandRejection { message: "expected a `break` command".into(), column: None });
        };

        let mut run = self.run.borrow_mut();
        let run = run.as_mut().ok_or_else(not_ready)?;
        let result = run.change_breakpoints(&command).map(Some);
        self.notify(Notification::Breakpoints(run.breakpoints.all().map(ToString::to_string).collect()));
        result
    }

    /// Runs a command in the copy of the session that a learner explores before making a prediction.
    pub(super) fn run_preview_command(&self, line: &str) -> CommandResponse {
        let result = match self.preview_session.borrow_mut().as_mut() {
            Some(_)
                if self.incident_case.borrow().is_some()
                    && let Err(message) = IncidentCase::allows(line) =>
            {
                Err(CommandRejection { message, column: None })
            }
            Some(session) => run_to_completion(session, line)
                .map_err(rejection)
                .and_then(|result| result.map_or(Ok(String::new()), |result| format_result(&result))),
            None => Err(CommandRejection { message: "no lesson is open".into(), column: None }),
        };
        result.map(Some)
    }

    /// Runs a command. `run 10s` becomes a sliced task, so that the worker stays responsive.
    pub(super) fn run_command(self: Rc<Self>, request: &RunCommand, responder: Responder<RunCommand>) {
        self.finish_seeking();
        let typed = match TypedLine::parse(&request.line) {
            Ok(typed) => typed,
            Err(error) => return responder.respond(&Err(rejection(error))),
        };

        if let Statement::Run(duration) = *typed.statement() {
            let to = self.run.borrow().as_ref().map(|run| run.position().at + duration);
            let is_running = matches!(*self.task.borrow(), Some(Task::Advance(_) | Task::Skip(_)));
            let note = if is_running { "This replaces the `run` that was in progress.\n" } else { "" };
            responder.respond(&Ok(Some(note.into())));
            if let Some(to) = to {
                self.start_task(Task::Advance(to));
            }
            return;
        }
        let mut frames = Vec::new();
        let outcome = match self.run.borrow_mut().as_mut() {
            Some(run) => run.command(request.entry, &typed, request.starts_branch, &mut frames),
            None => Err(not_ready()),
        };
        if let Ok((_, Some(events))) = outcome {
            if let Some(run) = self.run.borrow_mut().as_mut().filter(|_| request.is_detour) {
                run.cancel_script_again(&mut frames);
            }
            self.send_branches();
            self.notify(Notification::Branched { events });
        }
        self.send_frames(frames, false);
        let result = outcome.map(|(outcome, _)| match outcome {
            CommandOutcome::Output(text) => Some(text),
            CommandOutcome::Pending => None,
        });
        responder.respond(&result);
        if let Some(run) = self.run.borrow().as_ref() {
            self.notify(Notification::Undoable(run.undoable()));
        }
    }
}

fn not_ready() -> CommandRejection {
    CommandRejection { message: "the session isn’t ready yet".into(), column: None }
}
