//! Plays out a challenge's solution and its wrong moves, and checks that each one ends the way the lesson says.

use super::parts::Task;
use crate::base::SimDuration;
use crate::script::{CommandResult, Error, Reply};
use crate::session::{Session, limits};
use terrarium_model::lesson::{Attempt, ResolvedTask, commands_in, sample_times};
use terrarium_model::terminal::Pacing;

/// How long a tool may take to respond.
const PATIENCE: SimDuration = SimDuration::from_secs(120);

/// A challenge in progress.
struct Trial<'a> {
    task: &'a Task,
    told: &'a ResolvedTask,
    session: Session,
    attempt: Attempt,
    /// The first wrong move whose message was shown.
    first_slip: Option<usize>,
}

impl Task {
    /// What's wrong with it before the first move.
    pub(super) fn check_start(&self, start: &Session) -> Vec<Error> {
        let mut out = Vec::new();
        if self.goals.is_empty() && self.reached.holds(start.world()) {
            out.push(Error::new(self.reached.at, "the challenge is already solved before the first move"));
        }
        if self.solution.is_empty() {
            out.push(Error::new(self.goal.at, "missing `solution`: add the commands that solve the challenge"));
        }
        out
    }

    /// What's wrong with it. Format 1 judges only where each path ends, and format 2 also what happens along the way.
    pub(super) fn check(&self, told: &ResolvedTask, start: &Session, format: u32) -> Vec<Error> {
        let mut out = self.check_start(start);
        let mut report = |at, message: String| out.push(Error::new(at, message));
        let is_solved =
            |end: &Trial| if format == 1 { self.reached.holds(end.session.world()) } else { end.attempt.solved };
        match self.play(told, start, &self.solution) {
            Err(message) => report(self.goal.at, format!("the solution fails at {message}")),
            Ok(end) if !is_solved(&end) => {
                report(self.goal.at, format!("the solution doesn't solve the challenge: {}", end.missing()));
            }
            Ok(Trial { first_slip: Some(slip), .. }) if format > 1 => {
                report(self.slips[slip].ends.at, "this slip's message also appears during the solution".into());
            }
            Ok(_) => {}
        }
        for (index, slip) in self.slips.iter().enumerate() {
            let message = match self.play(told, start, &slip.lines) {
                Err(message) => format!("the slip fails at {message}"),
                Ok(end) if is_solved(&end) => "the slip solves the challenge".into(),
                Ok(end) if !slip.ends.holds(end.session.world()) => {
                    format!("the slip's predicate is false at its end: {}", slip.ends.findings(end.session.world()))
                }
                Ok(end) if format > 1 && end.attempt.slip != Some(index) => {
                    "the slip's message never appears: an earlier slip or a broken `keep` comes first".into()
                }
                Ok(_) => continue,
            };
            report(slip.ends.at, message);
        }
        let paths = || self.slips.iter().map(|slip| &slip.lines).chain([&self.solution]);
        for (label, text) in self.offers.iter().filter(|_| format > 1) {
            let lines = commands_in(text);
            let is_played = !lines.is_empty() && paths().any(|path| path.windows(lines.len()).any(|it| it == lines));
            if !is_played && let Err(message) = self.play(told, start, &lines) {
                report(self.goal.at, format!("the move \"{label}\" fails at {message}"));
            }
        }
        out
    }

    fn play<'a>(&'a self, told: &'a ResolvedTask, start: &Session, lines: &[String]) -> Result<Trial<'a>, String> {
        let mut trial =
            Trial { task: self, told, session: start.clone(), attempt: Attempt::default(), first_slip: None };
        trial.observe();
        for line in lines {
            trial.run(line).map_err(|message| format!("`{line}`: {message}"))?;
        }
        Ok(trial)
    }
}

impl Trial<'_> {
    fn run(&mut self, line: &str) -> Result<(), String> {
        let mut end = self.session.clone();
        match answer(&mut end, line).map_err(|error| error.message)? {
            Some(CommandResult::Failed(message) | CommandResult::Refused(message)) => return Err(message),
            Some(CommandResult::Tool(tool)) if tool.exit != 0 => return Err(tool.reason().to_string()),
            _ => {}
        }
        if Pacing::of(line).is_some() {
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
        let all = || task.goals.iter().map(|goal| &goal.holds).chain(task.slips.iter().map(|slip| &slip.ends));
        let holds =
            |text: &str| all().chain([&task.reached]).find(|it| it.text == text).is_some_and(|it| it.holds(world));
        self.attempt.observe(self.told, world.now(), holds);
        self.first_slip = self.first_slip.or(self.attempt.slip);
    }

    /// Why the challenge isn't solved.
    fn missing(&self) -> String {
        let mut open = self.task.goals.iter().filter(|goal| goal.lasts.is_some()).skip(self.attempt.done.len());
        match (self.attempt.broken, open.next()) {
            (Some(broken), _) => format!("it breaks \"{}\"", self.told.goals[broken].text),
            (None, Some(goal)) => goal.holds.findings(self.session.world()),
            (None, None) => self.task.reached.findings(self.session.world()),
        }
    }
}

/// Runs a command, and lets time pass until it has a result. A tool that would run forever is interrupted.
///
/// # Errors
/// Why the command was rejected.
pub fn answer(session: &mut Session, line: &str) -> Result<Option<CommandResult>, Error> {
    let origin = match limits::command(session, line)? {
        Reply::Done => return Ok(None),
        Reply::Said(said) => return Ok(Some(said)),
        Reply::Waits(origin) => origin,
    };
    let said = |session: &Session| {
        session.outputs().iter().find(|output| output.origin == origin).map(|output| output.said.clone())
    };
    let wait = |session: &mut Session| {
        let until = session.world().now() + PATIENCE;
        while said(session).is_none() && !session.advance_within(until, 1) {}
        said(session)
    };
    if let Some(said) = wait(session) {
        return Ok(Some(said));
    }
    session.command("interrupt")?;
    Ok(wait(session))
}

#[cfg(test)]
#[expect(clippy::disallowed_methods, reason = "the other solutions are files")]
mod tests {
    use super::super::parts::Lesson;
    use super::*;
    use terrarium_course::{Path, text_of};
    use terrarium_model::lesson::{always_offered, stage_move};

    #[test]
    fn a_core_challenge_takes_two_decisions_and_accepts_another_solution() {
        for id in Path::Core.lessons().iter().map(|lesson| &lesson.id) {
            let lesson = Lesson::parse(text_of(id).unwrap()).unwrap();
            let (start, resolved) = (lesson.rehearse(1).unwrap().session, lesson.tell(1).unwrap());
            let (task, resolved) = (&lesson.tasks[0], &resolved.tasks[0]);
            let solves = |text: &str| task.play(resolved, &start, &commands_in(text)).is_ok_and(|it| it.attempt.solved);

            let (mut tests, mut moves) = (String::new(), Vec::new());
            for ((_, commands), is_always) in task.offers.iter().zip(always_offered(text_of(id).unwrap())) {
                if is_always { tests += &format!("{commands}\n") } else { moves.push(commands) }
            }
            assert!(moves.len() > 1 && !solves(&format!("{tests}run 1m")), "{id}");
            for only in moves {
                assert!(!solves(&format!("{only}\n{tests}run 1m")), "{id} needs only `{only}`");
            }

            let file = format!("{}/../../tests/solutions/{id}.terra", env!("CARGO_MANIFEST_DIR"));
            let other = std::fs::read_to_string(file).unwrap();
            let other =
                Vec::from_iter(other.lines().filter(|line| !line.is_empty() && !line.starts_with('#'))).join("\n");
            assert!(commands_in(&other) != task.solution && solves(&other), "{id}");
        }
    }

    #[test]
    fn an_action_on_the_stage_waits_as_long_as_the_same_prepared_move() {
        let mut task = Lesson::parse(text_of("1.1").unwrap()).unwrap().tell(1).unwrap().tasks.remove(0);
        task.offers =
            ["start broker 1\nrun 20s", "crash broker 1\nrun 9s\nheal"].map(|it| (String::new(), it.into())).into();
        assert_eq!(stage_move(&task, "start broker 1"), "start broker 1\nrun 20s");
        assert_eq!(stage_move(&task, "crash broker 1"), "crash broker 1\nrun 5s");
    }
}
