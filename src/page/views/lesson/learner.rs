//! The learner's state in a lesson, and what each action does.
//!
//! The lesson's run determines what the cluster does. This module only chooses which moment of it to show.

mod assessment;
mod challenge;
mod explain;
pub(crate) mod hall;
mod moves;
pub(crate) mod panel;
mod place;
pub(crate) mod stage;
mod watch;

use super::exam::Exams;
use crate::base::SimTime;
use crate::browser::keep;
use crate::session::Session;
use crate::session::actions::PlaybackAction;
use gloo::utils::{document, window};
pub(crate) use hall::slide;
use moves::Moves;
pub(crate) use panel::lesson;
use place::Place;
use std::rc::Rc;
use terrarium_course::{Answered, ExamKind, ItemKind, Progress};
use terrarium_model::address::Address;
use terrarium_model::lesson::{Confidence, Reading, ResolvedLesson, SEEDS, Slide, Step, commands_in};
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;

const PROGRESS: &str = "terrarium-course";

const DAY_MS: f64 = 86_400_000.0;

/// A learner's action.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum LearnerAction {
    /// The button below the text. During the run, it plays the next step.
    Next,
    /// The space bar. It plays or pauses a run, and otherwise performs the wrapped action.
    Space(Box<Self>),
    /// Switch between the text and the stage, in a window that shows one at a time.
    Flip,
    /// Choose an option, by its position on screen.
    Choose(usize),
    /// Choose a value for one of a design's fields.
    Pick(usize, usize),
    /// Go back to a step that the learner has reached.
    Visit(Step),
    /// Replay one step of the run.
    Replay(usize),
    /// Mark or unmark an option for a show of hands.
    Call(usize),
    /// Start entering a show of hands, or reveal it.
    Hands,
    /// Set the number of hands for an option, by its position on screen.
    Count(usize, u32),
    /// Go to the next (`true`) or previous slide.
    Turn(bool),
    /// Set the learner's confidence in the prediction.
    Sure(Confidence),
    /// Replay the run.
    Again,
    /// Go to a moment.
    See(SimTime),
    /// Start the challenge, or start it over.
    Try,
    /// Show another hint.
    Hint,
    /// Show the challenge's solution.
    Show,
    /// Run a script command.
    Do(String),
}

/// The learner's state in the open lesson, and in the course.
#[derive(Default)]
pub(crate) struct Learner {
    pub(crate) step: Step,
    /// The furthest step that the learner has reached.
    pub(crate) reached: Step,
    /// The prediction, by its position in the file.
    pub(crate) bet: Option<usize>,
    pub(crate) sure: Confidence,
    /// The prediction that was decided during this visit, and whether it was right.
    pub(crate) decided: Option<(usize, bool)>,
    /// The answer to the check question, by its position in the file.
    pub(crate) seen: Option<usize>,
    pub(crate) hints: usize,
    /// Whether the task has been solved since the lesson was opened.
    pub(crate) solved: bool,
    pub(crate) progress: Progress,
    pub(crate) exams: Exams,
    /// The assessment, if this lesson is one of its unanswered questions.
    pub(crate) exam: Option<ExamKind>,
    /// The chosen value of each of a design's fields.
    picks: Vec<usize>,
    /// The attempt at the challenge.
    moves: Moves,
    /// The slide that the audience is reading.
    pub(crate) reading: Reading,
    /// The number of hands for each option, by its position on screen.
    hands: [u32; 4],
    /// Whether the presenter is entering those numbers. Afterward, they're shown as bars.
    is_counting: bool,
    /// Whether the slide with the question after the run shows its answer.
    shows_answer: bool,
    /// Whether the lesson is still opening, and will then show its last slide.
    pub(crate) opens_at_end: bool,
    /// Whether the user prefers reduced motion, which turns a run into a few still pictures.
    pub(crate) still: bool,
    /// Whether the next lesson opens at its run, without a prediction.
    pub(crate) skips_prediction: bool,
    /// The index of the latest step of the tour that the learner has seen.
    pub(crate) furthest: Option<usize>,
    /// The state in which the learner switched between text and stage. The next state starts with its own default.
    flipped: Option<Step>,
    /// The lesson and the state whose heading has had the focus, and whether the stage was showing.
    focused: Option<(String, Step, bool)>,
    /// The step to go to once the lesson is open.
    wanted: Option<Step>,
    /// The place that was stored last.
    place: Place,
}

impl Learner {
    /// Loads the learner's progress.
    pub(crate) fn new(still: bool) -> Self {
        Self { progress: keep::get(PROGRESS).unwrap_or_default(), exams: Exams::load(), still, ..Self::default() }
    }

    /// Forgets everything about the open lesson.
    fn reset(&mut self) {
        let Self { progress, exams, focused, still, .. } = std::mem::take(self);
        *self = Self { progress, exams, focused, still, ..Self::default() };
    }

    /// Starts a lesson, or resumes it where the learner left it.
    pub(crate) fn begin(&mut self, id: &str, address: &Address, session: &Session) {
        let skips_prediction = self.skips_prediction;
        self.reset();
        let named = |word: &String| place::STEPS.into_iter().find(|step| step.word() == word);
        let (asked, seed) =
            (address.step.as_ref().and_then(named), address.seed.filter(|seed| (1..=SEEDS).contains(seed)));
        // A whole class sees the same names, and the same letter for each answer.
        let seed = seed.or(address.other("playlist").map(|_| 1));
        let seed = if ItemKind::of(id).is_some() {
            self.begin_question(id, ExamKind::of(address.path.as_deref().unwrap_or_default()), asked)
        } else if skips_prediction {
            (self.wanted, self.reached) = (Some(Step::Run), Step::Run);
            1
        } else if address.present && asked == Some(Step::Why) && address.other("playlist").is_some() {
            // The presenter went back from the playlist's next item.
            (self.wanted, self.opens_at_end) = (asked, true);
            seed.unwrap_or(1)
        } else if let Some(place) = Place::to_resume(id, asked, seed).filter(|_| !address.present) {
            Place {
                reached: self.reached,
                bet: self.bet,
                seen: self.seen,
                sure: self.sure,
                furthest: self.furthest,
                ..
            } = place;
            self.wanted = Some(asked.unwrap_or(place.step));
            place.seed
        } else {
            // Everything between the prediction and the challenge depends on a prediction.
            self.wanted = asked.map(|step| if step == Step::Task { step } else { step.min(Step::Bet) });
            seed.unwrap_or_else(|| self.progress.seed(id, today()))
        };
        self.progress.open = Some(id.to_owned());
        self.keep();
        session.teach(id, seed, self.still || self.wanted > Some(Step::SetUp));
        if !self.picks.is_empty() {
            session.teach_with(&self.picks);
        }
    }

    /// Starts an assessment question, or its review if it has an answer. Returns its seed.
    fn begin_question(&mut self, id: &str, kind: ExamKind, asked: Option<Step>) -> u64 {
        let exam = self.exams.get(kind);
        match exam.answer(id) {
            Some(Answered { picks, .. }) if ItemKind::of(id) == Some(ItemKind::Design) => self.picks.clone_from(picks),
            Some(Answered { picks, .. }) => self.bet = picks.first().copied(),
            None => self.exam = Some(kind),
        }
        self.wanted =
            if self.exam.is_some() { asked.map(|step| step.min(Step::Bet)) } else { asked.or(Some(Step::Run)) };
        self.reached = if self.exam.is_some() { Step::SetUp } else { Step::Why };
        exam.seed(id)
    }

    /// Shows a lesson to its author, with nothing hidden.
    pub(crate) fn make(&mut self) {
        self.reset();
        self.step = Step::Why;
    }

    /// Picks up a change to the stored progress.
    pub(crate) fn reload(&mut self) {
        keep::get(PROGRESS).into_iter().for_each(|progress| self.progress = progress);
    }

    fn keep(&self) {
        keep::set(PROGRESS, &self.progress);
    }

    /// Stores the learner's place if it has changed, and returns the step for the page's URL.
    pub(crate) fn keep_place(&mut self, lesson: Option<&ResolvedLesson>, is_presented: bool) -> Option<String> {
        let Self { step, reached, bet, seen, sure, furthest, .. } = *self;
        if let Some(lesson) = lesson.filter(|_| self.wanted.is_none() && !is_presented) {
            let place = Place { id: lesson.id.clone(), seed: lesson.seed, step, reached, bet, seen, sure, furthest };
            if place != self.place {
                place.store();
                self.place = place;
            }
        }
        let step = self.wanted.unwrap_or(step);
        (step.max(reached) > Step::SetUp).then(|| step.word().to_owned())
    }

    /// Returns whether the learner is still diagnosing the problem, so the page must not reveal the cause.
    pub(crate) fn hides_causes(&self, lesson: &ResolvedLesson) -> bool {
        lesson.asks_why && (self.reached.min(self.step) < Step::Run || self.exam.is_some())
    }

    /// Whether it's the stage's turn, in a window that shows either the text or the stage.
    pub(crate) fn shows_stage(&self) -> bool {
        (self.step == Step::Run) != (self.flipped == Some(self.step))
    }

    fn show_stage(&mut self, show: bool) {
        self.flipped = (show != (self.step == Step::Run)).then_some(self.step);
    }

    /// Returns the current slide, and the option that's marked on it.
    pub(crate) fn slide(&self) -> (Slide, Option<usize>) {
        let step = self.reading.text(self.step);
        let called = match step {
            Step::Bet => self.bet,
            Step::Look => self.seen,
            _ => None,
        };
        (Slide { step, reasons: self.reading.reason().map_or(0, |n| n + 1) }, called)
    }

    /// Moves the focus to the heading of a new step, so that keyboard and screen reader users continue there.
    pub(crate) fn settle(&mut self, id: &str, takes_turns: bool) {
        let on_stage = takes_turns && self.shows_stage();
        if self.focused.as_ref().is_some_and(|(of, step, stage)| of == id && (*step, *stage) == (self.step, on_stage)) {
            return;
        }
        let selector = if on_stage { ".lesson-stage h1" } else { ".lesson-body h1[tabindex]" };
        let heading = document().query_selector(selector).ok().flatten();
        let Some(heading) = heading.and_then(|it| it.dyn_into::<HtmlElement>().ok()) else { return };
        // On the first load, leave the focus at the top of the page.
        if self.focused.replace((id.to_owned(), self.step, on_stage)).is_some() {
            // A removed element doesn't need focus.
            let _ = heading.focus();
            window().scroll_to_with_x_and_y(0.0, 0.0);
        }
    }

    /// Handles a learner's action.
    pub(crate) fn update(&mut self, action: LearnerAction, session: &Rc<Session>) {
        let Some(lesson) = session.lesson().filter(|_| session.is_lesson_open()) else { return };
        use LearnerAction::{Call, Count, Hands, Space, Turn};
        if !matches!(action, Turn(_) | Call(_) | Space(_) | Hands | Count(..)) {
            self.reading = Reading::default();
        }
        match action {
            LearnerAction::Next => self.next(&lesson, session),
            LearnerAction::Space(_) if self.step == Step::Run && !self.still && !is_over(&lesson, session) => {
                PlaybackAction::Toggle.pass(session, false)
            }
            LearnerAction::Space(otherwise) => self.update(*otherwise, session),
            LearnerAction::Flip => self.show_stage(!self.shows_stage()),
            LearnerAction::Hands if self.reading.text(self.step) == Step::Bet => {
                self.is_counting = !self.is_counting;
                hall::focus_hands();
            }
            LearnerAction::Hands => {}
            LearnerAction::Count(n, hands) => self.hands.iter_mut().skip(n).take(1).for_each(|count| *count = hands),
            // The bars come before the run.
            LearnerAction::Turn(true) if self.is_counting => self.is_counting = false,
            LearnerAction::Turn(next) => self.turn(next, &lesson, session),
            LearnerAction::Call(n) => self.call(n, &lesson),
            LearnerAction::Choose(n) => match (self.step, lesson.order(self.step).get(n).copied()) {
                // A prediction can't be changed once the run has started.
                (Step::Bet, chosen @ Some(_)) if self.reached == Step::Bet => self.bet = chosen,
                (Step::Look, chosen @ Some(_)) => self.seen = chosen,
                _ => {}
            },
            LearnerAction::Pick(field, value) => {
                self.picks.resize(self.picks.len().max(field + 1), 0);
                self.picks[field] = value;
            }
            LearnerAction::Visit(step) if step <= self.reached && self.exam.is_none() => {
                self.visit(step, &lesson, session)
            }
            LearnerAction::Visit(step) if self.reached == Step::Bet => {
                self.visit(step.min(Step::Bet), &lesson, session)
            }
            LearnerAction::Visit(_) => {}
            LearnerAction::Replay(n) => {
                let Some(tour) = session.tour().filter(|tour| n < tour.steps.len()) else { return };
                self.show_stage(true);
                match (tour.steps[n].from, tour.steps[n].key) {
                    (_, key) if self.still => session.rest_at(key),
                    (from, key) => session.play_steps(from, key),
                }
            }
            LearnerAction::Sure(sure) => self.sure = sure,
            // There's nothing to replay yet.
            LearnerAction::Again if self.step < Step::Look => {}
            LearnerAction::Again => self.run(&lesson, session, true),
            LearnerAction::See(moment) => {
                self.show_stage(true);
                session.rest_at(moment);
            }
            LearnerAction::Try => self.visit(Step::Task, &lesson, session),
            LearnerAction::Hint => self.hints += 1,
            LearnerAction::Show => {
                self.visit(Step::Task, &lesson, session);
                self.moves.queue(lesson.tasks.iter().flat_map(|task| task.solution.clone()));
                self.show_stage(true);
                self.moves.advance(&lesson, session);
            }
            LearnerAction::Do(text) if self.step == Step::Task => {
                // Kafka's tools print their results in the terminal. Everything else happens on the stage.
                self.show_stage(!text.starts_with("kafka-") || text.contains('\n'));
                self.moves.queue(commands_in(&text));
                self.moves.latest = text;
                self.moves.advance(&lesson, session);
            }
            LearnerAction::Do(line) => session.command(&line),
        }
        self.reached = self.reached.max(self.step);
    }

    /// Goes straight to a step, and shows the moment that belongs to it.
    fn visit(&mut self, step: Step, lesson: &ResolvedLesson, session: &Rc<Session>) {
        let was_in_task = std::mem::replace(&mut self.step, step) == Step::Task;
        let is_touched = std::mem::take(&mut self.moves).has_started();
        (self.flipped, self.reached) = (None, self.reached.max(step));
        if self.reached >= Step::Run {
            session.place_bet();
        }
        session.set_in_task(step == Step::Task);
        // Playing past the end of the run would repeat the last attempt's commands.
        if was_in_task && (is_touched || session.has_commands()) {
            self.wanted = Some(step);
            return session.reopen_lesson();
        }
        self.rest(lesson, session);
    }

    /// Shows the moment that belongs to the current step.
    fn rest(&mut self, lesson: &ResolvedLesson, session: &Rc<Session>) {
        let last_seen = || Some(session.tour()?.steps.get(self.furthest?)?.key);
        match self.step {
            Step::SetUp | Step::Bet => session.rest_at(lesson.moments.bet),
            Step::Run => match last_seen().filter(|_| self.reached == Step::Run) {
                Some(key) => session.rest_at(key),
                None => self.run(lesson, session, false),
            },
            // Format 1 has no pauses in its moves, so its cluster keeps running.
            Step::Task if lesson.format == 1 && !self.still => session.play_from(lesson.moments.end),
            Step::Look | Step::Why | Step::Task => session.rest_at(lesson.moments.end),
        }
    }

    /// Continues once the current question has an answer.
    fn next(&mut self, lesson: &ResolvedLesson, session: &Rc<Session>) {
        match self.step {
            Step::Bet | Step::Task if self.exam.is_some() => return self.submit(lesson, session),
            Step::Run => self.flipped = None,
            Step::Bet if self.bet.is_none() && self.reached == Step::Bet => return,
            Step::Look if self.seen.is_none() => return,
            Step::Look => {
                let bet = self.bet.and_then(|bet| Some((bet, lesson.choices.get(bet)?)));
                if let Some((bet, choice)) = bet.filter(|_| self.reached == Step::Look) {
                    self.decided = Some((bet, choice.holds));
                    self.progress.set_confidence(&lesson.id, self.sure);
                    self.progress.bet(&lesson.id, today(), choice.id, choice.holds);
                    self.keep();
                }
            }
            _ => {}
        }
        self.go_on(lesson, session);
    }

    /// Marks an option for a show of hands, by its position on screen.
    fn call(&mut self, n: usize, lesson: &ResolvedLesson) {
        let Some(n) = lesson.order(self.step).get(n).copied() else { return };
        let called = match self.reading.text(self.step) {
            text if text != self.step => return,
            Step::Bet if self.reached <= Step::Bet => &mut self.bet,
            Step::Look => &mut self.seen,
            _ => return,
        };
        *called = if *called == Some(n) { None } else { Some(n) };
    }

    /// Goes to the next or previous slide. An audience doesn't have to answer, and its predictions aren't recorded.
    fn turn(&mut self, next: bool, lesson: &ResolvedLesson, session: &Rc<Session>) {
        if !next && self.reading.text(self.step) == Step::Run && session.previous_step() {
            return;
        }
        // The question after the run reveals its answer before the slide turns.
        if self.reading.text(self.step) == Step::Look && self.shows_answer != next {
            self.shows_answer = next;
            return;
        }
        self.is_counting = false;
        let before = self.reading.reason();
        if !self.reading.turn(next, self.step, lesson.reasons().count()) {
            self.go_on(lesson, session);
        } else if self.step > Step::Bet && self.reading.text(self.step) <= Step::Bet {
            // Back at the question, the stage must not show the outcome.
            self.reading = Reading::default();
            self.visit(Step::Bet, lesson, session);
        } else if self.reading.reason() != before {
            self.rest_at_reason(lesson, session);
        }
        self.shows_answer = !next && self.reading.text(self.step) == Step::Look;
    }

    /// Shows the moment of the cause that's on the slide.
    fn rest_at_reason(&self, lesson: &ResolvedLesson, session: &Session) {
        let cause = self.reading.reason().and_then(|n| lesson.presented_causes().get(n));
        session.rest_at(cause.map_or(lesson.moments.end, |cause| cause.at));
    }

    fn go_on(&mut self, lesson: &ResolvedLesson, session: &Rc<Session>) {
        match self.step {
            Step::SetUp => self.visit(Step::Bet, lesson, session),
            Step::Bet => self.run(lesson, session, false),
            Step::Run if session.next_step(self.still) => {}
            Step::Run => self.visit(after_run(lesson), lesson, session),
            Step::Look => self.step = Step::Why,
            Step::Why | Step::Task => {}
        }
    }

    /// Starts the run. A first viewing pauses at the first step, and a replay runs `straight` through.
    fn run(&mut self, lesson: &ResolvedLesson, session: &Rc<Session>, straight: bool) {
        (self.step, self.seen, self.flipped, self.shows_answer) = (Step::Run, None, None, false);
        session.place_bet();
        session.set_in_task(false);
        match session.tour().map(|tour| tour.steps[0].key) {
            first if self.still => session.rest_at(first.unwrap_or(lesson.moments.end)),
            Some(first) if !straight => session.play_steps(lesson.moments.bet, first),
            _ => session.play_from(lesson.moments.bet),
        }
    }

    /// Whether the challenge is solved or has gone wrong, and the message that says so.
    pub(crate) fn outcome<'a>(&self, lesson: &'a ResolvedLesson) -> Option<(bool, &'a str)> {
        let (task, attempt) = lesson.tasks.iter().zip(&self.moves.attempts).next().filter(|_| self.exam.is_none())?;
        if attempt.solved {
            Some((true, &task.success))
        } else {
            Some((false, attempt.setback(task).filter(|_| !self.moves.is_busy())?))
        }
    }

    /// The label of the move that the learner made last.
    pub(crate) fn latest_move<'a>(&self, lesson: &'a ResolvedLesson) -> Option<&'a str> {
        let mut offers = lesson.tasks.iter().flat_map(|task| &task.offers);
        offers.find(|(_, commands)| *commands == self.moves.latest).map(|(label, _)| label.as_str())
    }

    /// Updates the lesson's state from playback. Call this whenever the player may have changed.
    pub(crate) fn look(&mut self, session: &Rc<Session>) {
        let Some(lesson) = session.lesson().filter(|_| session.is_lesson_open()) else { return };
        match self.wanted.take() {
            Some(Step::Run) if self.exam.is_some() => self.score_design(&lesson, session),
            Some(step) if step == self.step && step == Step::Task => self.rest(&lesson, session),
            Some(step) if step > Step::SetUp || self.reached > Step::SetUp => self.visit(step, &lesson, session),
            _ => {}
        }
        if std::mem::take(&mut self.opens_at_end) {
            let reasons = lesson.reasons().count();
            for _ in 0..reasons {
                self.reading.turn(true, Step::Why, reasons);
            }
            self.rest_at_reason(&lesson, session);
        }
        self.furthest = self.furthest.max(session.current_step());
        match self.step {
            Step::Run if session.ran_through() => self.step = after_run(&lesson),
            Step::Task => {
                self.moves.advance(&lesson, session);
                let is_solved = self.moves.is_solved() && self.exam.is_none();
                self.solved |= is_solved;
                if is_solved && !self.progress.has_solved(&lesson.id) {
                    self.progress.solve(&lesson.id);
                    self.keep();
                }
            }
            _ => {}
        }
        self.reached = self.reached.max(self.step);
    }
}

/// Removes a lesson from the stored progress.
pub(crate) fn forget(id: &str) {
    let mut progress: Progress = keep::get(PROGRESS).unwrap_or_default();
    progress.forget(id);
    keep::set(PROGRESS, &progress);
}

/// The step that follows the run. An assessment's questions have no check.
fn after_run(lesson: &ResolvedLesson) -> Step {
    if ItemKind::of(&lesson.id).is_some() { Step::Why } else { Step::Look }
}

/// Whether the run has reached its last step.
pub(crate) fn is_over(lesson: &ResolvedLesson, session: &Session) -> bool {
    session.playhead() >= session.tour().map_or(lesson.moments.end, |tour| tour.end()).0 as f64
}

/// Returns the number of days since January 1, 1970.
pub(crate) fn today() -> u32 {
    (js_sys::Date::now() / DAY_MS) as u32
}
