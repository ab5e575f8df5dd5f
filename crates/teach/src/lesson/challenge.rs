//! Plays out a challenge's solution and its wrong moves, and checks that each one ends the way the lesson says.

use super::parts::{Lesson, Task};
use crate::base::SimDuration;
use crate::script::{CommandResult, Error, Reply, TypedLine};
use crate::session::{Session, limits};
use terrarium_model::lesson::{Attempt, ResolvedTask, sample_times, split_commands};
use terrarium_model::terminal::CommandKind;

/// How long a tool may take to respond.
const TOOL_TIMEOUT: SimDuration = SimDuration::from_secs(120);

/// How far ahead to look for a verdict.
const MAX_LOOKAHEAD_SECONDS: u64 = 60;

/// A challenge in progress.
struct Trial<'a> {
    task: &'a Task,
    resolved: &'a ResolvedTask,
    session: Session,
    attempt: Attempt,
    /// The first wrong move whose message was shown.
    first_mistake: Option<usize>,
}

impl Task {
    /// What's wrong with it before the first move.
    pub(super) fn check_start(&self, start: &Session) -> Vec<Error> {
        let mut errors = Vec::new();
        if self.goals.is_empty() && self.reached.holds(start.world()) {
            errors.push(Error::new(self.reached.at, "the challenge is already solved before the first move"));
        }
        if self.solution.is_empty() {
            errors.push(Error::new(self.goal.at, "missing `solution`: add the commands that solve the challenge"));
        }
        errors
    }

    /// What's wrong with it. Format 1 judges only where each path ends, and format 2 also what happens along the way.
    pub(super) fn check(&self, resolved: &ResolvedTask, start: &Session, format: u32) -> Vec<Error> {
        let mut errors = self.check_start(start);
        let mut report = |at, message: String| errors.push(Error::new(at, message));
        let is_solved =
            |end: &Trial| if format == 1 { self.reached.holds(end.session.world()) } else { end.attempt.solved };
        match self.play(resolved, start, &self.solution) {
            Err(message) => report(self.goal.at, format!("the solution fails at {message}")),
            Ok(end) if !is_solved(&end) => {
                report(self.goal.at, format!("the solution doesn't solve the challenge: {}", end.unsolved_reason()));
            }
            Ok(Trial { first_mistake: Some(mistake), .. }) if format > 1 => {
                report(self.slips[mistake].ends.at, "this slip's message also appears during the solution".into());
            }
            Ok(_) => {}
        }
        for (index, mistake) in self.slips.iter().enumerate() {
            let message = match self.play(resolved, start, &mistake.lines) {
                Err(message) => format!("the slip fails at {message}"),
                Ok(end) if is_solved(&end) => "the slip solves the challenge".into(),
                Ok(end) if !mistake.ends.holds(end.session.world()) => {
                    format!("the slip's predicate is false at its end: {}", mistake.ends.findings(end.session.world()))
                }
                Ok(end) if format > 1 && end.attempt.mistake != Some(index) => {
                    "the slip's message never appears: an earlier slip or a broken `keep` comes first".into()
                }
                Ok(_) => continue,
            };
            report(mistake.ends.at, message);
        }
        let paths = || self.slips.iter().map(|mistake| &mistake.lines).chain([&self.solution]);
        for (label, text) in self.offers.iter().filter(|_| format > 1) {
            let lines = split_commands(text);
            let is_played = !lines.is_empty() && paths().any(|path| path.windows(lines.len()).any(|it| it == lines));
            if !is_played && let Err(message) = self.play(resolved, start, &lines) {
                report(self.goal.at, format!("the move \"{label}\" fails at {message}"));
            }
        }
        errors
    }

    fn play<'a>(&'a self, resolved: &'a ResolvedTask, start: &Session, lines: &[String]) -> Result<Trial<'a>, String> {
        let mut trial =
            Trial { task: self, resolved, session: start.clone(), attempt: Attempt::default(), first_mistake: None };
        trial.observe();
        for line in lines {
            trial.run(line).map_err(|message| format!("`{line}`: {message}"))?;
        }
        Ok(trial)
    }
}

/// Returns how long it takes for waiting alone to solve a lesson's challenge, if that's soon.
pub fn time_to_solve(lesson: &Lesson, session: &Session, goals_done: usize) -> Option<SimDuration> {
    let task = lesson.tasks.first()?;
    let resolved = task.resolve(session.world()).ok()?;
    let mut attempt = Attempt::default();
    attempt.done = vec![(0, session.world().now()); goals_done];
    Trial { task, resolved: &resolved, session: session.clone(), attempt, first_mistake: None }.wait_for_verdict()
}

impl Trial<'_> {
    /// Lets time pass until the challenge is solved, and returns how long that took.
    fn wait_for_verdict(&mut self) -> Option<SimDuration> {
        let start = self.session.world().now();
        for span in (0..=MAX_LOOKAHEAD_SECONDS).map(SimDuration::from_secs) {
            limits::skip_to(&mut self.session, start + span);
            self.observe();
            if self.attempt.solved || self.attempt.broken.is_some() {
                return self.attempt.solved.then_some(span);
            }
        }
        None
    }

    fn run(&mut self, line: &str) -> Result<(), String> {
        let mut end = self.session.clone();
        run_successfully(&mut end, line)?;
        if CommandKind::of(line).controls_time() {
            for at in sample_times(self.session.world().now(), end.world().now()) {
                limits::skip_to(&mut self.session, at);
                self.observe();
            }
        }
        self.session = end;
        self.observe();
        Ok(())
    }

    fn observe(&mut self) {
        let (task, world) = (self.task, self.session.world());
        let predicates =
            || task.goals.iter().map(|goal| &goal.holds).chain(task.slips.iter().map(|mistake| &mistake.ends));
        let holds = |text: &str| {
            predicates().chain([&task.reached]).find(|it| it.text == text).is_some_and(|it| it.holds(world))
        };
        self.attempt.observe(self.resolved, world.now(), holds);
        self.first_mistake = self.first_mistake.or(self.attempt.mistake);
    }

    fn unsolved_reason(&self) -> String {
        let mut open_goals = self.task.goals.iter().filter(|goal| goal.lasts.is_some()).skip(self.attempt.done.len());
        match (self.attempt.broken, open_goals.next()) {
            (Some(broken), _) => format!("it breaks \"{}\"", self.resolved.goals[broken].text),
            (None, Some(goal)) => goal.holds.findings(self.session.world()),
            (None, None) => self.task.reached.findings(self.session.world()),
        }
    }
}

/// Runs a command, and lets time pass until it has a result. A tool that would run forever is interrupted.
///
/// # Errors
/// Why the command was rejected.
pub fn run_to_completion(session: &mut Session, line: &str) -> Result<Option<CommandResult>, Error> {
    let origin = match limits::command(session, &TypedLine::parse(line)?)? {
        Reply::Done => return Ok(None),
        Reply::Said(result) => return Ok(Some(result)),
        Reply::Waits(origin) => origin,
    };
    let find_result = |session: &Session| {
        session.outputs().iter().find(|output| output.origin == origin).map(|output| output.said.clone())
    };
    let wait = |session: &mut Session| {
        let until = session.world().now() + TOOL_TIMEOUT;
        while find_result(session).is_none() && !session.advance_within(until, 1) {}
        find_result(session)
    };
    if let Some(result) = wait(session) {
        return Ok(Some(result));
    }
    session.command("interrupt")?;
    Ok(wait(session))
}

/// Like [`run_to_completion`], but a command that fails is an error too.
pub(crate) fn run_successfully(session: &mut Session, line: &str) -> Result<(), String> {
    match run_to_completion(session, line).map_err(|error| error.message)? {
        Some(CommandResult::Failed(message) | CommandResult::Refused(message)) => Err(message),
        Some(CommandResult::Tool(tool)) if tool.exit != 0 => Err(tool.reason().to_owned()),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests;
