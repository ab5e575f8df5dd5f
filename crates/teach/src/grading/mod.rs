//! Tests a learner's solution to an open task.
//!
//! A program is deployed in a new cluster. An operator's work is the cluster itself, so its test continues a copy of it.

mod counts;

use crate::base::{Rng, SimTime};
use crate::lesson::{run_successfully, run_to_completion};
use crate::script::{CommandResult, Position};
use crate::session::{Session, link_of};
use counts::PrintedLines;
use std::collections::VecDeque;
use terrarium_model::lesson::{split_commands, substitute_for_seed};
use terrarium_model::open_task::{Grade, OpenTask, parse_requirement};
use terrarium_model::terminal::CommandKind;
use terrarium_watch::text::text_at;

/// The most milliseconds that a seed delays a test, which moves its faults relative to heartbeats and fetches.
const JITTER_MS: u64 = 2_000;

/// A test in progress.
pub struct Grading {
    session: Session,
    /// Where the replay of a failure opens: at the last thing that the test did before it.
    start: SimTime,
    lines: VecDeque<String>,
    /// The name and the source of the learner's program.
    program: Option<(String, String)>,
    printed_lines: PrintedLines,
    grade: Grade,
}

/// Returns the source that the learner last gave a task's program.
pub fn submitted_source(task: &OpenTask<'_>, learner_session: &Session) -> Option<String> {
    let (name, _) = task.program()?;
    learner_session
        .world()
        .programs()
        .find(|(_, program)| program.name() == name)
        .map(|(_, program)| program.source().to_string())
}

impl Grading {
    /// Prepares to test the solution in the learner's session.
    ///
    /// # Errors
    /// Returns a sentence if there's nothing to test.
    pub fn new(task: &OpenTask<'_>, learner_session: &Session, seed: u64) -> Result<Self, String> {
        let (mut session, mut program) = (learner_session.clone(), None);
        if let Some((name, script)) = task.program() {
            let source = submitted_source(task, learner_session).ok_or_else(|| format!("Run `{name}` first."))?;
            session = Session::start(script, seed).map_err(|error| error.message)?;
            session.set_runtime(learner_session.runtime());
            program = Some((name.to_owned(), source));
        }
        session.run_lines(u64::MAX);
        let delay = 1 + Rng::stream(seed, "open task").below(JITTER_MS);
        let mut lines: VecDeque<_> =
            split_commands(&format!("run {delay}ms\n{}", substitute_for_seed(task.test, seed))).into();
        lines.retain(|line| !line.trim().is_empty() && !line.starts_with('#'));
        let (start, grade) = (session.world().now(), Grade { seed, ..Grade::default() });
        Ok(Self { session, start, lines, program, printed_lines: PrintedLines::default(), grade })
    }

    /// Grades an open task by running its test's next line. Returns the grade after the last one.
    pub fn advance(&mut self) -> Option<Grade> {
        let Some(line) = self.lines.pop_front() else {
            let save = (!self.grade.failures.is_empty()).then(|| self.session.to_save_at(Some(self.start)));
            return Some(Grade { link: save.and_then(|save| link_of(&save).ok()), ..self.grade.clone() });
        };
        if let Some((_, predicate)) = parse_requirement(&line) {
            let message = self.lines.pop_front_if(|next| next.starts_with("> ")).unwrap_or_default();
            match self.check_requirement(predicate, message.trim_start_matches("> ")) {
                Ok(failure) => self.grade.failures.extend(failure),
                Err(reason) => self.abort(&format!("check `{predicate}`"), &reason),
            }
        } else if let Some(optional) = line.strip_prefix("try ") {
            // A failure is one of the expected outcomes.
            let _ = self.run(optional);
        } else if let Err(reason) = self.run(&line) {
            self.abort(&format!("run `{line}`"), &reason);
        }
        self.printed_lines.collect(self.session.world());
        None
    }

    fn abort(&mut self, action: &str, reason: &str) {
        self.lines.clear();
        // An earlier failure is the likely cause, and has a better message.
        if self.grade.failures.is_empty() {
            self.grade.failures.push(format!("The test couldn’t {action}: {reason}"));
        }
    }

    fn run(&mut self, line: &str) -> Result<(), String> {
        if self.grade.failures.is_empty() && !CommandKind::of(line).is_wait() {
            self.start = self.session.world().now();
        }

        let deployment = self.program.as_ref().zip(line.strip_prefix("deploy"));
        let command =
            deployment.map(|((name, source), flags)| format!("program {name}{flags} <<SOURCE\n{source}SOURCE"));
        run_successfully(&mut self.session, command.as_deref().unwrap_or(line))
    }

    /// Returns a requirement's message, with its values, if its predicate is false.
    fn check_requirement(&self, predicate: &str, message: &str) -> Result<Option<String>, String> {
        let expectation = format!("expect {}", self.printed_lines.resolve(predicate, &self.session)?);
        let result = run_to_completion(&mut self.session.clone(), &expectation).map_err(|error| error.message)?;
        if result == Some(CommandResult::Met) {
            return Ok(None);
        }
        let text = text_at(&self.printed_lines.resolve(message, &self.session)?, Position { line: 1, column: 1 });
        text.and_then(|text| text.resolve(self.session.world())).map(Some).map_err(|error| error.message)
    }
}
