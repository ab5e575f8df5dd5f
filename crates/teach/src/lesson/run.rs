//! Runs a lesson to decide the prediction and fill in the numbers in its text.

use super::parts::{Choice, Lesson, Task};
use super::stops::success_predicate;
use crate::base::{EventId, SimDuration, SimTime};
use crate::script::{CommandResult, Error, Line, Output, Position, Statement};
use crate::session::{Session, SessionExt, limits};
use crate::sim::{Command, TraceEvent, World};
use terrarium_model::inspector::{Cause, CauseKind};
use terrarium_model::lesson::{Check, Goal, Moments, ResolvedChoice, ResolvedLesson, ResolvedTask, ResolvedToolOutput};
use terrarium_model::timeline::TimelineDelta;
use terrarium_model::tour::TourStep;
use terrarium_watch::history::{HistoryCollector, Watch};
use terrarium_watch::text::Text;
use terrarium_watch::tour::{LessonContext, Recorder, call_texts_in, calls_in};
use terrarium_watch::why::Causes;

const MAX_SETUP_SHOWN: SimDuration = SimDuration::from_secs(8);

/// A run that exceeds this much simulated time is treated as endless.
const MAX_RUN_TIME: SimTime = SimTime(30 * 86_400 * 1_000_000);

/// A finished run of a lesson.
pub(super) struct LessonRun {
    /// The session at the end of the run.
    pub(crate) session: Session,
    /// The session at the moment of the prediction.
    pub(crate) before: Session,
    pub(crate) causes: Causes,
    pub(crate) moments: Moments,
}

/// A lesson that's ready to start.
pub struct StartedLesson {
    /// The lesson with its text filled in from the run.
    pub told: ResolvedLesson,
    /// The run for playback, positioned at its end, and its full history.
    pub watched: (Watch, TimelineDelta),
    /// A separate session at the moment of the prediction, so the learner can look around without affecting the run.
    pub at_bet: Session,
}

impl Lesson {
    /// Runs the lesson once, for both its text and its playback.
    ///
    /// # Errors
    /// Returns what fails with this seed, and where.
    pub fn start(&self, seed: u64) -> Result<StartedLesson, Error> {
        let mut history = HistoryCollector::from(self.recorder());
        let run = self.run(seed, |session, events| history.record_turn(session, events))?;
        if let Some(failure) = run.failure() {
            return Err(failure);
        }
        let mut resolved = self.resolve_from_run(&run, seed)?;
        let mut at_prediction = run.before;
        at_prediction.end_script();
        let watched = Watch::after(run.session, history);
        if let Some(tour) = watched.0.tour().filter(|_| self.heading.format > 1) {
            resolved.causes = tour.steps.iter().map(cause_of_step).collect();
        }
        Ok(StartedLesson { told: resolved, watched, at_bet: at_prediction })
    }

    /// Returns the lesson with its text filled in from a run with this seed.
    ///
    /// # Errors
    /// Returns what fails with this seed, and where.
    pub fn resolve(&self, seed: u64) -> Result<ResolvedLesson, Error> {
        if self.heading.format > 1 {
            return Ok(self.start(seed)?.told);
        }
        let run = self.run_to_end(seed)?;
        if let Some(failure) = run.failure() {
            return Err(failure);
        }
        self.resolve_from_run(&run, seed)
    }

    /// Returns a recorder for a run's tour.
    pub(super) fn recorder(&self) -> Recorder {
        let predicted = self.choices.iter().map(|choice| (choice.holds.text.clone(), true));
        let verdicts = self.tasks.iter().flat_map(|task| {
            task.slips.iter().map(|mistake| mistake.ends.text.clone()).chain([success_predicate(task)])
        });
        let mut checked_calls = Vec::new();
        for (predicate, is_predicted) in predicted.chain(verdicts.map(|predicate| (predicate, false))) {
            checked_calls.extend(call_texts_in(&predicate).into_iter().map(|call| (call.to_owned(), is_predicted)));
        }
        let is_zero =
            |call: &String| self.tasks.iter().any(|it| success_predicate(it).contains(&format!("{call} = 0")));
        let premise = LessonContext {
            must_be_zero: checked_calls.iter().map(|(call, _)| call.clone()).filter(is_zero).collect(),
            checked_calls,
            has_distinct_keys: self.has_distinct_keys(),
            line: self.act,
            stage: self.heading.stage.clone(),
            calls: self.choices.iter().flat_map(|choice| calls_in(&choice.holds.text)).collect(),
            has_racks: ["--rack", "broker.rack"].iter().any(|word| self.script.contains(word)),
        };
        Recorder::for_lesson(self.plan.clone(), premise)
    }

    /// Returns whether every `send` has a key, and no key is sent with two different values.
    fn has_distinct_keys(&self) -> bool {
        let moves = self.tasks.iter().flat_map(|task| &task.offers).flat_map(|(_, commands)| commands.lines());
        let send = |line: &str| match Line::parse(line).ok()?.kind {
            Statement::Change(Command::Send { key, value, .. }) => Some((key, value)),
            _ => None,
        };
        let sends: Vec<_> = self.script.lines().chain(moves).filter_map(send).collect();
        !sends.is_empty()
            && sends.iter().all(|(key, value)| key.is_some() && sends.iter().all(|it| it.0 != *key || it.1 == *value))
    }

    /// Runs the script to its end.
    pub(super) fn run_to_end(&self, seed: u64) -> Result<LessonRun, Error> {
        self.run(seed, |_, _| {})
    }

    /// Runs the script to its end, and passes each turn's events to `on_turn`.
    pub(super) fn run(
        &self,
        seed: u64,
        mut on_turn: impl FnMut(&Session, Vec<TraceEvent>),
    ) -> Result<LessonRun, Error> {
        let mut session = Session::start(&self.script, seed)?;
        on_turn(&session, Vec::new());
        let lines = session.parsed_script().lines.clone();
        let act = lines.iter().position(|line| line.at.line == self.act).expect("the script contains the act line");
        let (mut causes, mut moments) = (Causes::default(), Moments::default());
        let (mut before, mut lines_started) = (None, 0);
        while !session.is_done() && session.stopped().is_none() && session.world().now() < MAX_RUN_TIME {
            limits::check_work(&session, limits::MAX_OPENING_EVENTS)?;
            session.advance_within(MAX_RUN_TIME, 1);
            let events = session.take_trace();
            for event in events.iter() {
                causes.on_event(event);
            }
            on_turn(&session, events);
            let (now, next) = (session.world().now(), session.next_line());
            if next == lines_started {
                continue;
            }
            lines_started = next;
            match lines[next - 1].kind {
                _ if next == act => moments.begin = now,
                _ if next == act + 1 => {
                    moments.bet = now;
                    before = Some(session.clone());
                    moments.begin = moments.begin.max(SimTime(now.0.saturating_sub(MAX_SETUP_SHOWN.0)));
                }
                Statement::Run(span) if next > act + 1 => moments.pauses.push((now, now + span)),
                _ => {}
            }
        }
        moments.end = session.world().now();
        let before = before.unwrap_or_else(|| session.clone());
        Ok(LessonRun { session, before, causes, moments })
    }

    /// Fills in the lesson's text from a run.
    pub(super) fn resolve_from_run(&self, run: &LessonRun, seed: u64) -> Result<ResolvedLesson, Error> {
        let (before, after) = (run.before.world(), run.session.world());
        let resolve_all =
            |texts: &[Text], world: &World| texts.iter().map(|text| text.resolve(world)).collect::<Result<_, _>>();
        let marks = self
            .marks
            .iter()
            .map(|(term, text)| Ok((term.clone(), text.resolve(before)?)))
            .collect::<Result<_, _>>()?;
        let explanation = (self.heading.format == 1).then(|| run.causes.explain(&self.chain, after)).flatten();
        let causes = explanation.map(|explanation| explanation.causes).unwrap_or_default();
        let choices = self.choices.iter().enumerate().map(|(position, choice)| choice.resolve(position, before, after));
        let choices: Vec<ResolvedChoice> = choices.collect::<Result<_, _>>()?;
        let answers = if self.answers.is_empty() {
            choices.iter().map(|choice| (choice.answer.clone(), choice.holds)).collect()
        } else {
            self.answers
                .iter()
                .map(|(text, is_right)| Ok((text.resolve(after)?, *is_right)))
                .collect::<Result<_, _>>()?
        };
        Ok(ResolvedLesson {
            id: self.heading.id.clone(),
            title: self.heading.title.clone(),
            seed,
            stage: self.heading.stage.clone(),
            has_zookeeper: before.spec().has_zookeeper(),
            text: resolve_all(&self.text, before)?,
            marks,
            question: self.question.resolve(before)?,
            asks_why: self.asks_why(),
            choices,
            deed: self.deed.resolve(before)?,
            watch: resolve_all(&self.watch, before)?,
            tools: run
                .session
                .outputs()
                .iter()
                .filter(|output| output.at.line > self.act)
                .filter_map(tool_output)
                .collect(),
            look: self.look.resolve(after)?,
            outcome: self.outcome.resolve(after)?,
            figure: self.figure.as_ref().map(|figure| figure.resolve(after)).transpose()?,
            causes,
            explanation: resolve_all(&self.explanation, after)?,
            tasks: self.tasks.iter().map(|task| task.resolve(after)).collect::<Result<_, _>>()?,
            moments: run.moments.clone(),
            format: self.heading.format,
            terms: self.heading.terms.clone(),
            check: Check { answers, step: self.answer_step },
            real: self.real.clone(),
        })
    }
}

/// Converts a tour step to a cause of the outcome.
fn cause_of_step(step: &TourStep) -> Cause {
    let text = step.caption.replace('*', "");
    Cause { id: EventId(0), at: step.key, kind: CauseKind::Event, text, setting: None }
}

/// Returns the output of a Kafka tool, if that's what `output` is.
fn tool_output(output: &Output) -> Option<ResolvedToolOutput> {
    let CommandResult::Tool(tool) = &output.said else { return None };
    Some(ResolvedToolOutput {
        at: output.time,
        line: output.text.to_string(),
        said: tool.combined_output().trim().to_owned(),
    })
}

impl LessonRun {
    /// Returns the run's failure, if it had one.
    pub(super) fn failure(&self) -> Option<Error> {
        if let Some(error) = self.session.stopped() {
            return Some(error.clone());
        }
        let failed = self.session.outputs().iter().find_map(|output| match &output.said {
            CommandResult::Failed(message) => Some(Error::new(output.at, message.clone())),
            _ => None,
        });
        let endless = || {
            let message = "expected the script to finish within 30 days of simulated time";
            (!self.session.is_done()).then(|| Error::new(Position { line: 1, column: 1 }, message))
        };
        failed.or_else(endless)
    }
}

impl Choice {
    fn resolve(&self, position: usize, before: &World, after: &World) -> Result<ResolvedChoice, Error> {
        let elsewhere = self.elsewhere.iter().find_map(|change| change.says.clone());
        Ok(ResolvedChoice {
            answer: self.answer.resolve(before)?,
            reason: self.reason.resolve(before)?,
            reply: self.reply.iter().map(|text| text.resolve(after)).collect::<Result<_, _>>()?,
            elsewhere,
            holds_elsewhere: !self.elsewhere.is_empty(),
            holds: self.holds.holds(after),
            id: self.id.unwrap_or(position),
        })
    }
}

impl Task {
    pub(super) fn resolve(&self, world: &World) -> Result<ResolvedTask, Error> {
        let joined =
            |texts: &[Text]| Ok(texts.iter().map(|it| it.resolve(world)).collect::<Result<Vec<_>, Error>>()?.join(" "));
        let mistake = |mistake: &super::parts::Mistake| Ok((mistake.ends.text.clone(), joined(&mistake.text)?));
        let goal = |goal: &super::parts::Goal| {
            let (text, predicate) = (goal.text.resolve(world)?, goal.holds.text.clone());
            Ok(Goal {
                text,
                predicate,
                lasts: goal.lasts,
                broken: joined(&goal.broken)?,
                holds: goal.holds.holds(world),
            })
        };
        Ok(ResolvedTask {
            goal: self.goal.resolve(world)?,
            stage: self.stage.clone(),
            predicate: self.reached.text.clone(),
            offers: self.offers.clone(),
            hints: self.hints.iter().map(|hint| hint.resolve(world)).collect::<Result<_, _>>()?,
            slips: self.slips.iter().map(mistake).collect::<Result<_, Error>>()?,
            solution: self.solution.clone(),
            goals: self.goals.iter().map(goal).collect::<Result<_, Error>>()?,
            success: joined(&self.success)?,
        })
    }
}
