//! The learner's state in a lesson, and what each action does.
//!
//! The lesson's run determines what the cluster does. This module only chooses which moment of it to show.

use super::hands::Hands;
use super::moves::Moves;
use super::place::{self, Place};
use super::preview::{self, Preview};
use crate::base::{SimDuration, SimTime};
use crate::browser::dom;
use crate::session::Session;
use crate::session::actions::PlaybackAction;
use crate::store::progress::{self, Exams, today};
use crate::store::{own, playlist};
use crate::widgets::links::WATCH;
use gloo::utils::window;
use std::rc::Rc;
use terrarium_course::{Answer, Answered, ExamKind, ItemKind, Progress, homework_seed, record_check};
use terrarium_model::inspector::CauseKind;
use terrarium_model::lesson::{Confidence, Reading, ResolvedLesson, SEEDS, Slide, Step, case_seed, commands_in};
use terrarium_model::route::Route;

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
    /// Start entering the first (0) or the second show of hands, or reveal it.
    Hands(usize),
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
    /// Hide or show the goals and the moves on a presented challenge.
    ToggleMoves,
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
    pub(crate) sure: Option<Confidence>,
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
    pub(super) picks: Vec<usize>,
    /// The attempt at the challenge.
    pub(super) moves: Moves,
    /// The slide that the audience is reading.
    pub(crate) reading: Reading,
    pub(super) hands: Hands,
    /// The ID of the class whose homework this is.
    pub(super) homework: Option<u32>,
    /// Whether the playlist leaves out the challenge.
    skips_challenge: bool,
    /// Whether the slide with the question after the run shows its answer.
    pub(super) shows_answer: bool,
    /// The paragraph of the setup that's on the slide.
    pub(super) paragraph: usize,
    /// The place whose moment and slide to restore once the lesson is open.
    resumed: Option<Place>,
    /// Whether the user prefers reduced motion, which turns a run into a few still pictures.
    pub(crate) still: bool,
    /// The index of the latest step of the tour that the learner has seen.
    pub(crate) furthest: Option<usize>,
    /// The state in which the learner switched between text and stage. The next state starts with its own default.
    flipped: Option<Step>,
    /// Whether the presenter has put the goals and the moves away, to see the whole picture.
    pub(crate) hides_moves: bool,
    /// The step whose heading has had the focus, and whether the stage was showing.
    focused: Option<(Step, bool)>,
    /// Whether the page has just loaded, so that the focus stays at its top.
    is_landing: bool,
    /// The step to go to once the lesson is open.
    pub(super) wanted: Option<Step>,
    /// Whether the lesson has a preview that matches where it opens.
    pub(super) has_preview: bool,
    /// The place that was stored last.
    place: Place,
}

impl Learner {
    pub(crate) fn new(still: bool, is_landing: bool) -> Self {
        Self { exams: Exams::load(), still, is_landing, ..Self::default() }
    }

    /// Starts a lesson, or resumes it where the learner left it.
    pub(crate) fn begin(&mut self, id: &str, route: &Route, session: &Session) {
        let named = |word: &String| place::STEPS.into_iter().find(|step| step.word() == word);
        let (asked, seed) = (route.step.as_ref().and_then(named), route.seed.filter(|seed| (1..=SEEDS).contains(seed)));
        // A whole class sees the same names, and the same letter for each answer.
        let seed = seed.or(route.other("playlist").map(|_| 1));
        self.homework = playlist::homework(route);
        self.skips_challenge = playlist::skips(route, "challenges");
        self.progress = progress::load(self.homework);
        let seed = self.homework.map(|class| homework_seed(class, progress::student().0, id)).or(seed);
        let seed = if ItemKind::of(id).is_some() {
            self.begin_question(id, ExamKind::of(route.path.as_deref().unwrap_or_default()), asked)
        } else if route.other(WATCH).is_some() && self.homework.is_none() {
            (self.wanted, self.reached) = (Some(Step::Run), Step::Run);
            1
        } else if let Some(place) =
            Place::load(id, seed, route.present, self.homework).filter(|it| self.resumes(it, asked))
        {
            Place {
                reached: self.reached,
                bet: self.bet,
                seen: self.seen,
                sure: self.sure,
                furthest: self.furthest,
                hints: self.hints,
                ..
            } = place;
            self.wanted = Some(asked.unwrap_or(place.step));
            self.resumed = Some(place.clone()).filter(|place| self.wanted == Some(place.step));
            let end = place.at.or(place.running_at).filter(|_| place.step == Step::Task);
            self.moves = Moves::resume(place.log, place.moves, end, place.running_at.is_some());
            place.seed
        } else if route.present && asked == Some(Step::Why) && route.other("playlist").is_some() {
            // The presenter went back from the playlist's next item, to the last slide.
            self.wanted = asked;
            self.resumed = Some(Place::last_reason());
            seed.unwrap_or(1)
        } else {
            // Everything between the prediction and the challenge depends on a prediction.
            let can_skip = self.homework.is_none() || self.can_visit(Step::Task, id);
            self.wanted = asked.map(|step| if step == Step::Task && can_skip { step } else { step.min(Step::Bet) });
            seed.unwrap_or_else(|| self.progress.seed(id, today()))
        };
        let is_before_run = self.reached <= Step::Bet && self.wanted <= Some(Step::Bet);
        self.has_preview = is_before_run && seed == preview::SEED && preview::exists(id);
        self.bet = preview::take_early_prediction(id).filter(|_| is_before_run).or(self.bet);
        self.place.version = own::version(id);
        self.hands = Hands::load(route, id, Place::load(id, Some(seed), true, None).unwrap_or_default().votes);
        self.progress = progress::update(self.homework, &|progress| progress.open = Some(id.to_owned()));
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

    /// Whether to return to a stored place, given the step in the URL. Without a step, only an unfinished lesson
    /// resumes, and a presentation starts at its first slide.
    fn resumes(&self, place: &Place, asked: Option<Step>) -> bool {
        let is_due = self.progress.due(today()).contains(&&*place.id);
        let has_open_challenge = place.step == Step::Task && !self.progress.has_solved(&place.id) && !is_due;
        // An author who previews a draft wants to see all of it.
        let is_draft = place.id.starts_with(terrarium_course::LOCAL_PREFIX);
        let is_unfinished = (place.reached < Step::Why || has_open_challenge) && place.slide.is_none() && !is_draft;
        asked.map_or(is_unfinished, |step| step <= place.reached)
    }

    /// Whether the lesson is still on its way to the place where the user left it.
    pub(super) fn is_resuming(&self) -> bool {
        self.wanted > Some(Step::SetUp)
    }

    /// Restores what a step doesn't determine.
    fn restore(&mut self, place: Place, lesson: &ResolvedLesson, session: &Session) {
        if let Some(slide) = place.slide {
            let reasons = lesson.reasons().count();
            for _ in 0..slide.reasons.min(reasons) {
                self.reading.turn(true, self.step, reasons);
            }
            while self.reading.text(self.step) > slide.step {
                self.reading.turn(false, self.step, reasons);
            }
            self.shows_answer = place.shows_answer;
            self.paragraph = place.paragraph;
        }
        match (self.step, place.at) {
            (Step::Run | Step::Look | Step::Why, Some(at)) => session.rest_at(at),
            (Step::Why, None) => self.rest_at_reason(lesson, session),
            _ => {}
        }
    }

    /// Stores the learner's place if it has changed, and returns the step for the page's URL.
    pub(crate) fn keep_place(&mut self, session: &Session, is_presented: bool) -> Option<String> {
        let Self { step, reached, bet, seen, sure, furthest, hints, shows_answer, .. } = *self;
        if let Some(lesson) = session.lesson().filter(|_| self.wanted.is_none()) {
            self.moves.record(session);
            let is_running = step == Step::Task && session.playing() && !self.moves.is_busy();
            let place = Place {
                id: lesson.id.clone(),
                version: self.place.version.clone(),
                seed: lesson.seed,
                step,
                reached,
                bet,
                seen,
                sure,
                furthest,
                hints,
                log: self.moves.log(),
                moves: self.moves.queued(),
                running_at: is_running.then(|| SimTime((session.playhead() / 1e6) as u64 * 1_000_000)),
                at: (!session.playing()).then(|| SimTime(session.playhead() as u64)),
                slide: is_presented.then(|| self.slide().0),
                shows_answer,
                paragraph: self.paragraph,
                votes: self.hands.votes,
            };
            if place != self.place {
                place.store(self.homework);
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
    pub(crate) fn settle(&mut self, takes_turns: bool) {
        let on_stage = takes_turns && self.shows_stage();
        if self.focused == Some((self.step, on_stage)) {
            return;
        }
        let selector = if on_stage { ".lesson-stage h1" } else { ".lesson-body h1[tabindex]" };
        let Some(heading) = dom::find(selector) else { return };
        self.focused = Some((self.step, on_stage));
        if !std::mem::take(&mut self.is_landing) {
            // A removed element doesn't need focus.
            let _ = heading.focus();
            window().scroll_to_with_x_and_y(0.0, 0.0);
            if let Some(page) = dom::find(".lesson") {
                page.set_scroll_top(0);
            }
        }
    }

    /// Puts the focus on the heading again, after something else covered the lesson.
    pub(super) fn focus_again(&mut self) {
        self.focused = None;
    }

    /// Handles a learner's action before the engine has run the lesson.
    pub(super) fn update_preview(&mut self, action: LearnerAction, preview: &Preview) {
        match action {
            LearnerAction::Space(action) => self.update_preview(*action, preview),
            LearnerAction::Next => self.update_preview(LearnerAction::Visit(Step::Bet), preview),
            LearnerAction::Visit(step) if step <= Step::Bet => {
                self.step = step;
                self.wanted = Some(step);
                self.reached = self.reached.max(step);
            }
            LearnerAction::Choose(shown) if self.step == Step::Bet => {
                self.bet = preview.options.get(shown).map(|option| option.index).or(self.bet);
            }
            _ => {}
        }
    }

    /// Handles a learner's action.
    pub(crate) fn update(&mut self, action: LearnerAction, session: &Rc<Session>) {
        let Some(lesson) = session.lesson().filter(|_| session.is_lesson_open()) else { return };
        use LearnerAction::{Call, Count, Hands, Space, Turn};
        if !matches!(action, Turn(_) | Call(_) | Space(_) | Hands(_) | Count(..)) {
            self.reading = Reading::default();
        }
        match action {
            LearnerAction::Next => self.next(&lesson, session),
            LearnerAction::Space(_) if self.step == Step::Run && !self.still && !is_over(&lesson, session) => {
                PlaybackAction::Toggle.pass(session, false)
            }
            LearnerAction::Space(otherwise) => self.update(*otherwise, session),
            LearnerAction::ToggleMoves => self.hides_moves = !self.hides_moves,
            LearnerAction::Flip => self.show_stage(!self.shows_stage()),
            LearnerAction::Hands(vote) if self.reading.text(self.step) == Step::Bet => self.hands.toggle(vote),
            LearnerAction::Hands(_) => {}
            LearnerAction::Count(n, hands) => self.hands.count(n, hands, &lesson),
            // The bars come before the run.
            LearnerAction::Turn(true) if self.hands.counting.is_some() => self.hands.counting = None,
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
            LearnerAction::Visit(Step::Task) if self.step == Step::Task => {}
            LearnerAction::Visit(step) if self.can_visit(step, &lesson.id) => self.visit(step, &lesson, session),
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
            LearnerAction::Sure(sure) => self.sure = Some(sure),
            // There's nothing to replay.
            LearnerAction::Again
                if self.step < Step::Look || self.step > Step::Look && case_seed(&lesson.id).is_some() => {}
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
                self.moves.latest_at = Some(crate::base::SimTime(session.playhead() as u64));
                self.moves.unpause(session);
                self.moves.advance(&lesson, session);
            }
            LearnerAction::Do(line) => session.command(&line),
        }
        self.reached = self.reached.max(self.step);
    }

    /// Whether the learner can go straight to a step. Anyone who has taken the lesson can go to its challenge.
    pub(super) fn can_visit(&self, step: Step, id: &str) -> bool {
        let has_taken = self.progress.has_had(id) && !self.has_ungraded_check(id);
        self.exam.is_none() && (step <= self.reached || step == Step::Task && has_taken)
    }

    /// Goes straight to a step, and shows the moment that belongs to it.
    pub(super) fn visit(&mut self, step: Step, lesson: &ResolvedLesson, session: &Rc<Session>) {
        let was_in_task = std::mem::replace(&mut self.step, step) == Step::Task;
        let is_touched = self.moves.has_started();
        if was_in_task {
            // Looking back at another step keeps the attempt.
            let end = Some(SimTime(session.playhead() as u64));
            self.moves = match step {
                Step::Task => Moves::default(),
                _ => Moves::resume(self.moves.log(), self.moves.queued(), end, false),
            };
        }
        (self.flipped, self.reached) = (None, self.reached.max(step));
        self.hides_moves = false;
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
            Step::Look if let Some(answer) = self.seen.filter(|_| self.has_ungraded_check(&lesson.id)) => {
                let is_right = lesson.check.answers[answer].1;
                self.progress = progress::update(self.homework, &|it| record_check(it, &lesson.id, answer, is_right));
                return;
            }
            // Homework counts the prediction before the run reveals the answer.
            Step::Bet if self.homework.is_some() || case_seed(&lesson.id).is_some() => self.record_prediction(lesson),
            Step::Look => self.record_prediction(lesson),
            _ => {}
        }
        self.go_on(lesson, session);
    }

    fn record_prediction(&mut self, lesson: &ResolvedLesson) {
        let bet = self.bet.and_then(|bet| Some((bet, lesson.choices.get(bet)?)));
        let Some((bet, choice)) = bet.filter(|_| self.reached < Step::Why) else { return };
        self.decided = Some((bet, choice.holds));
        self.progress = progress::update(self.homework, &|progress| {
            if let Some(confidence) = self.sure {
                progress.set_confidence(&lesson.id, confidence);
            }
            progress.bet(&lesson.id, today(), choice.id, choice.holds);
        });
    }

    /// Whether this is homework whose Check question hasn't been submitted, and so gets no feedback yet.
    pub(super) fn has_ungraded_check(&self, id: &str) -> bool {
        self.homework.is_some() && Answer::of(&self.progress, id).is_some_and(|answer| answer.check.is_none())
    }

    /// Whether a lesson has a challenge. A design's task only lists its requirements.
    pub(super) fn has_challenge(&self, lesson: &ResolvedLesson) -> bool {
        !self.skips_challenge && !lesson.tasks.is_empty() && ItemKind::of(&lesson.id) != Some(ItemKind::Design)
    }

    fn is_on_last_reason(&self, lesson: &ResolvedLesson) -> bool {
        self.slide().0 == Slide { step: Step::Why, reasons: lesson.reasons().count() }
    }

    pub(super) fn is_on_last_slide(&self, lesson: &ResolvedLesson) -> bool {
        self.step == Step::Task || self.is_on_last_reason(lesson) && !self.has_challenge(lesson)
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
        if next && self.is_on_last_reason(lesson) && self.has_challenge(lesson) {
            self.reading = Reading::default();
            return self.visit(Step::Task, lesson, session);
        }
        if self.step == Step::Task {
            if !next {
                self.visit(Step::Why, lesson, session);
                self.resumed = Some(Place::last_reason());
            }
            return;
        }
        let paragraph = self.paragraph.checked_add_signed(if next { 1 } else { -1 }).filter(|n| *n < lesson.text.len());
        if let Some(paragraph) = paragraph.filter(|_| self.reading.text(self.step) == Step::SetUp) {
            self.paragraph = paragraph;
            return;
        }
        // The question after the run reveals its answer before the slide turns.
        if self.reading.text(self.step) == Step::Look && self.shows_answer != next {
            self.shows_answer = next;
            return;
        }
        self.hands.counting = None;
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
        let position = self.reading.reason().and_then(|n| n.checked_sub(lesson.explanation.len()));
        session.rest_at(match position.and_then(|n| lesson.presented_causes().get(n..)) {
            // A silence is visible only at its end, just before its effect.
            Some([cause, effect, ..]) if let CauseKind::Missing(span) = cause.kind => {
                cause.at.max(effect.at.min(cause.at + span) - SimDuration::from_millis(20))
            }
            Some([cause, ..]) => cause.at,
            _ => lesson.moments.end,
        });
    }

    fn go_on(&mut self, lesson: &ResolvedLesson, session: &Rc<Session>) {
        match self.step {
            Step::SetUp => self.visit(Step::Bet, lesson, session),
            // The diagnosis quiz has no run to watch, so its verdict comes immediately.
            Step::Bet if case_seed(&lesson.id).is_some() => self.visit(Step::Why, lesson, session),
            Step::Bet => self.run(lesson, session, false),
            Step::Run if session.next_step(self.still) => {}
            Step::Run => self.visit(after_run(lesson), lesson, session),
            Step::Look => self.step = Step::Why,
            Step::Why | Step::Task => {}
        }
    }

    /// Starts the run. A first viewing pauses at the first step, and a replay runs `straight` through.
    pub(super) fn run(&mut self, lesson: &ResolvedLesson, session: &Rc<Session>, straight: bool) {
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
        let text = if attempt.solved { Some(&*task.success) } else { attempt.setback(task) };
        Some((attempt.solved, text.filter(|_| !self.moves.is_busy())?))
    }

    /// Names the move that the learner made last, or says why it was rejected.
    pub(crate) fn latest_move(&self, lesson: &ResolvedLesson, session: &Session) -> Option<String> {
        let line = self.moves.latest.lines().next()?;
        let answer = session.typed().last().filter(|typed| typed.line == line).and_then(|typed| typed.answer.clone());
        let mut offers = lesson.tasks.iter().flat_map(|task| &task.offers);
        Some(match (answer, offers.find(|(_, commands)| *commands == self.moves.latest)) {
            (Some(Err(error)), _) => {
                format!("That didn’t work: {}", error.message.trim().lines().next().unwrap_or_default())
            }
            (_, Some((label, _))) => format!("Your last move: {label}"),
            _ => format!("Your last move: `{}`", line.replace("--command-property ", "")),
        })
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
        if let Some(place) = self.resumed.take() {
            self.restore(place, &lesson, session);
        }
        self.furthest = self.furthest.max(session.current_step());
        match self.step {
            Step::Run if session.ran_through() => self.step = after_run(&lesson),
            Step::Task => {
                self.moves.advance(&lesson, session);
                if self.moves.is_submitted && !self.moves.is_busy() {
                    self.submit(&lesson, session);
                    self.moves.is_submitted = false;
                }
                let is_solved = self.moves.is_solved() && self.exam.is_none();
                self.solved |= is_solved;
                if is_solved && !self.progress.has_solved(&lesson.id) {
                    self.progress = progress::update(self.homework, &|progress| progress.solve(&lesson.id));
                }
            }
            _ => {}
        }
        self.reached = self.reached.max(self.step);
    }
}

/// The step that follows the run. An assessment's questions have no check.
fn after_run(lesson: &ResolvedLesson) -> Step {
    if ItemKind::of(&lesson.id).is_some() { Step::Why } else { Step::Look }
}

/// Whether the run has reached its last step.
pub(crate) fn is_over(lesson: &ResolvedLesson, session: &Session) -> bool {
    session.playhead() >= session.tour().map_or(lesson.moments.end, |tour| tour.end()).0 as f64
}
