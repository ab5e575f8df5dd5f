//! The learner's state in a lesson, and what each action does.
//!
//! The lesson's run determines what the cluster does. This module only chooses which moment of it to show.

use super::bookmark::{self, Bookmark};
use super::hands::Hands;
use super::moves::Moves;
use super::preview::{self, Preview};
use crate::base::{SimDuration, SimTime};
use crate::browser::dom;
use crate::session::Session;
use crate::session::actions::PlaybackAction;
use crate::store::progress::{self, Exams, today};
use crate::store::{custom_lessons, playlist};
use crate::widgets::links::WATCH_PARAMETER;
use gloo::utils::window;
use std::rc::Rc;
use terrarium_course::{Answer, AnsweredQuestion, ExamKind, ItemKind, Progress, homework_seed, record_check};
use terrarium_model::inspector::CauseKind;
use terrarium_model::lesson::{Confidence, Reading, ResolvedLesson, SEEDS, Slide, Step, case_seed, split_commands};
use terrarium_model::route::Route;
use terrarium_model::terminal::CommandKind;

/// What a challenge says while it repeats the moves of an earlier visit.
pub(super) const REPLAY_NOTICE: &str = "Replaying your earlier moves…";

/// A learner's action.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum LearnerAction {
    /// The button below the text. During the run, it plays the next step.
    Next,
    /// The space bar. It plays or pauses a run, and otherwise performs the wrapped action.
    Space(Box<Self>),
    /// Switch between the text and the stage, in a window that shows one at a time.
    TogglePane,
    /// Choose an option, by its position on screen.
    Choose(usize),
    /// Choose a value for one of a design's fields.
    Pick(usize, usize),
    /// Go back to a step that the learner has reached.
    Visit(Step),
    ReplayStep(usize),
    /// Mark or unmark an option for a show of hands.
    MarkOption(usize),
    /// Start entering the first (0) or the second show of hands, or reveal it.
    Hands(usize),
    /// Set the number of hands for an option, by its position on screen.
    Count(usize, u32),
    /// Go to the next (`true`) or previous slide.
    TurnSlide(bool),
    /// Set the learner's confidence in the prediction.
    SetConfidence(Confidence),
    ReplayRun,
    /// Go to a moment.
    Seek(SimTime),
    /// Start the challenge, or start it over.
    StartChallenge,
    /// Show another hint.
    Hint,
    ShowSolution,
    /// Take back the challenge's last move.
    Undo,
    Redo,
    /// Show or hide the terminal, and the other ways to make a move.
    ToggleMore,
    /// Hide or show the goals and the moves on a presented challenge.
    ToggleMoves,
    RunCommand(String),
}

/// The learner's state in the open lesson, and in the course.
#[derive(Default)]
pub(crate) struct Learner {
    pub(crate) step: Step,
    /// The furthest step that the learner has reached.
    pub(crate) reached: Step,
    /// The prediction, by its position in the file.
    pub(crate) prediction: Option<usize>,
    pub(crate) confidence: Option<Confidence>,
    /// The prediction that was decided during this visit, and whether it was right.
    pub(crate) decided_prediction: Option<(usize, bool)>,
    /// The answer to the check question, by its position in the file.
    pub(crate) check_answer: Option<usize>,
    /// Whether the learner has moved on from the verdict on their prediction.
    has_seen_verdict: bool,
    pub(crate) hints: usize,
    pub(super) shows_more: bool,
    /// Whether the task has been solved since the lesson was opened.
    pub(crate) is_solved: bool,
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
    /// The bookmark whose moment and slide to restore once the lesson is open.
    bookmark_to_restore: Option<Bookmark>,
    /// Whether the user prefers reduced motion, which turns a run into a few still pictures.
    pub(crate) reduced_motion: bool,
    /// The index of the latest step of the tour that the learner has seen.
    pub(crate) furthest_tour_step: Option<usize>,
    /// The state in which the learner switched between text and stage. The next state starts with its own default.
    flipped: Option<Step>,
    /// Whether the presenter has put the goals and the moves away, to see the whole picture.
    pub(crate) hides_moves: bool,
    /// The step whose heading has had the focus, and whether the stage or the verdict was showing.
    focused: Option<(Step, bool, bool)>,
    /// Whether the page has just loaded, so that the focus stays at its top.
    is_landing: bool,
    /// The step to go to once the lesson is open.
    pub(super) pending_step: Option<Step>,
    /// Whether the lesson has a preview that matches where it opens.
    pub(super) has_preview: bool,
    /// The bookmark that was stored last.
    bookmark: Bookmark,
}

impl Learner {
    pub(crate) fn new(reduced_motion: bool, is_landing: bool) -> Self {
        Self { exams: Exams::load(), reduced_motion, is_landing, ..Self::default() }
    }

    /// Starts a lesson, or resumes it where the learner left it.
    pub(crate) fn start(&mut self, id: &str, route: &Route, session: &Session) {
        let named = |word: &String| bookmark::STEPS.into_iter().find(|step| step.css_class() == word);
        let (requested, seed) =
            (route.step.as_ref().and_then(named), route.seed.filter(|seed| (1..=SEEDS).contains(seed)));
        // A whole class sees the same names, and the same letter for each answer.
        let seed = seed.or(route.extra_param("playlist").map(|_| 1));
        self.homework = playlist::homework(route);
        self.skips_challenge = playlist::skips(route, "challenges");
        self.progress = progress::load(self.homework);
        let seed = self
            .homework
            .map(|class| homework_seed(class, playlist::varies_numbers(route), progress::student().0, id))
            .or(seed);
        let seed = if ItemKind::from_id(id).is_some() {
            self.start_question(id, ExamKind::from_keyword(route.path.as_deref().unwrap_or_default()), requested)
        } else if route.extra_param(WATCH_PARAMETER).is_some() && self.homework.is_none() {
            self.pending_step = Some(Step::Run);
            self.reached = Step::Run;
            1
        } else if let Some(bookmark) =
            Bookmark::load(id, seed, route.present, self.homework).filter(|it| self.should_resume(it, requested))
        {
            Bookmark {
                reached: self.reached,
                bet: self.prediction,
                seen: self.check_answer,
                sure: self.confidence,
                furthest: self.furthest_tour_step,
                hints: self.hints,
                ..
            } = bookmark;
            self.has_seen_verdict = bookmark.seen.is_some() || bookmark.reached > Step::Look;
            self.pending_step = Some(requested.unwrap_or(bookmark.step));
            self.bookmark_to_restore =
                Some(bookmark.clone()).filter(|bookmark| self.pending_step == Some(bookmark.step));
            let end = bookmark.at.or(bookmark.running_at).filter(|_| bookmark.step == Step::Task);
            self.moves = Moves::resume(bookmark.log, bookmark.moves, end, bookmark.running_at.is_some());
            bookmark.seed
        } else if route.present && requested == Some(Step::Why) && route.extra_param("playlist").is_some() {
            // The presenter went back from the playlist's next item, to the last slide.
            self.pending_step = requested;
            self.bookmark_to_restore = Some(Bookmark::last_reason());
            seed.unwrap_or(1)
        } else {
            // Everything between the prediction and the challenge depends on a prediction.
            let can_skip = self.homework.is_none() || self.can_visit(Step::Task, id);
            self.pending_step =
                requested.map(|step| if step == Step::Task && can_skip { step } else { step.min(Step::Bet) });
            seed.unwrap_or_else(|| self.progress.seed(id, today()))
        };
        let is_before_run = self.reached <= Step::Bet && self.pending_step <= Some(Step::Bet);
        self.has_preview = is_before_run && seed == preview::SEED && preview::exists(id);
        self.prediction = preview::take_early_prediction(id).filter(|_| is_before_run).or(self.prediction);
        self.bookmark.version = custom_lessons::version(id);
        self.hands = Hands::new(route, Bookmark::load(id, Some(seed), true, None).unwrap_or_default().votes);
        self.progress = progress::update(self.homework, &|progress| progress.open = Some(id.to_owned()));
        session.start_lesson(id, seed, self.reduced_motion || self.pending_step > Some(Step::SetUp));
        if !self.picks.is_empty() {
            session.reopen_lesson_with(&self.picks);
        }
    }

    /// Starts an assessment question, or its review if it has an answer. Returns its seed.
    fn start_question(&mut self, id: &str, kind: ExamKind, requested: Option<Step>) -> u64 {
        let exam = self.exams.get(kind);
        match exam.answer(id) {
            Some(AnsweredQuestion { picks, .. }) if ItemKind::from_id(id) == Some(ItemKind::Design) => {
                self.picks.clone_from(picks)
            }
            Some(AnsweredQuestion { picks, .. }) => self.prediction = picks.first().copied(),
            None => self.exam = Some(kind),
        }
        self.pending_step =
            if self.exam.is_some() { requested.map(|step| step.min(Step::Bet)) } else { requested.or(Some(Step::Run)) };
        self.reached = if self.exam.is_some() { Step::SetUp } else { Step::Why };
        exam.seed(id)
    }

    /// Whether to return to a stored bookmark, given the step in the URL. Without a step, only an unfinished lesson
    /// resumes, and a presentation starts at its first slide.
    fn should_resume(&self, bookmark: &Bookmark, requested: Option<Step>) -> bool {
        let is_due = self.progress.due(today()).contains(&&*bookmark.id);
        let has_open_challenge = bookmark.step == Step::Task && !self.progress.has_solved(&bookmark.id) && !is_due;
        // An author who previews a draft wants to see all of it.
        let is_draft = bookmark.id.starts_with(terrarium_course::LOCAL_PREFIX);
        let is_unfinished =
            (bookmark.reached < Step::Why || has_open_challenge) && bookmark.slide.is_none() && !is_draft;
        requested.map_or(is_unfinished, |step| step <= bookmark.reached)
    }

    /// Whether the lesson is still on its way to the place where the user left it.
    pub(super) fn is_resuming(&self) -> bool {
        self.pending_step > Some(Step::SetUp)
    }

    /// Restores what a step doesn't determine.
    fn restore(&mut self, bookmark: Bookmark, lesson: &ResolvedLesson, session: &Session) {
        if let Some(slide) = bookmark.slide {
            let reasons = lesson.reasons().count();
            for _ in 0..slide.reasons.min(reasons) {
                self.reading.turn(true, self.step, reasons);
            }
            while self.reading.text(self.step) > slide.step {
                self.reading.turn(false, self.step, reasons);
            }
            self.shows_answer = bookmark.shows_answer;
            self.paragraph = bookmark.paragraph;
        }
        match (self.step, bookmark.at) {
            (Step::Run | Step::Look | Step::Why, Some(at)) => session.pause_at(at),
            (Step::Why, None) => self.pause_at_reason(lesson, session),
            _ => {}
        }
    }

    /// Stores the learner's bookmark if it has changed, and returns the step for the page's URL.
    pub(crate) fn save_bookmark(&mut self, session: &Session, is_presented: bool) -> Option<String> {
        let Self {
            step, reached, prediction, check_answer, confidence, furthest_tour_step, hints, shows_answer, ..
        } = *self;
        if let Some(lesson) = session.lesson().filter(|_| self.pending_step.is_none()) {
            self.moves.record(session);
            let is_running = step == Step::Task && session.is_playing() && !self.moves.is_busy();
            let bookmark = Bookmark {
                id: lesson.id.clone(),
                version: self.bookmark.version.clone(),
                seed: lesson.seed,
                step,
                reached,
                bet: prediction,
                seen: check_answer,
                sure: confidence,
                furthest: furthest_tour_step,
                hints,
                log: self.moves.log(),
                moves: self.moves.queued(),
                running_at: is_running.then(|| SimTime((session.playhead() / 1e6) as u64 * 1_000_000)),
                at: (!session.is_playing()).then(|| SimTime(session.playhead() as u64)),
                slide: is_presented.then(|| self.slide().0),
                shows_answer,
                paragraph: self.paragraph,
                votes: self.hands.votes,
            };
            if bookmark != self.bookmark {
                bookmark.store(self.homework);
                self.bookmark = bookmark;
            }
        }
        let step = self.pending_step.unwrap_or(step);
        (step.max(reached) > Step::SetUp).then(|| step.css_class().to_owned())
    }

    /// Returns whether the learner is still diagnosing the problem, so the page must not reveal the cause.
    pub(crate) fn hides_causes(&self, lesson: &ResolvedLesson) -> bool {
        lesson.asks_why && (self.reached.min(self.step) < Step::Run || self.exam.is_some())
    }

    /// Whether the prediction is being graded. That comes between the run and the Check question.
    pub(super) fn shows_verdict(&self) -> bool {
        self.step == Step::Look && self.prediction.is_some() && !self.has_seen_verdict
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
        let marked = match step {
            Step::Bet => self.prediction,
            Step::Look => self.check_answer,
            _ => None,
        };
        (Slide { step, reasons: self.reading.reason().map_or(0, |n| n + 1) }, marked)
    }

    /// Moves the focus to the heading of a new step, so that keyboard and screen reader users continue there.
    pub(crate) fn focus_heading(&mut self, is_single_pane: bool) {
        let on_stage = is_single_pane && self.shows_stage();
        if self.focused == Some((self.step, on_stage, self.shows_verdict())) {
            return;
        }
        let selector = if on_stage { ".lesson-stage h1" } else { ".lesson-body h1[tabindex]" };
        let Some(heading) = dom::find(selector) else { return };
        self.focused = Some((self.step, on_stage, self.shows_verdict()));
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
                self.pending_step = Some(step);
                self.reached = self.reached.max(step);
            }
            LearnerAction::Choose(position) if self.step == Step::Bet => {
                self.prediction = preview.options.get(position).map(|option| option.index).or(self.prediction);
            }
            _ => {}
        }
    }

    /// Handles a learner's action.
    pub(crate) fn update(&mut self, action: LearnerAction, session: &Rc<Session>) {
        let Some(lesson) = session.lesson().filter(|_| session.is_lesson_open()) else { return };
        use LearnerAction::{Count, Hands, MarkOption, Space, TurnSlide};
        if !matches!(action, TurnSlide(_) | MarkOption(_) | Space(_) | Hands(_) | Count(..)) {
            self.reading = Reading::default();
        }
        match action {
            LearnerAction::Next => self.next(&lesson, session),
            LearnerAction::Space(_)
                if self.step == Step::Run && !self.reduced_motion && !is_run_finished(&lesson, session) =>
            {
                PlaybackAction::Toggle.perform(session, false)
            }
            LearnerAction::Space(otherwise) => self.update(*otherwise, session),
            LearnerAction::ToggleMoves => self.hides_moves = !self.hides_moves,
            LearnerAction::TogglePane => self.show_stage(!self.shows_stage()),
            LearnerAction::Hands(vote) if self.reading.text(self.step) == Step::Bet => self.hands.toggle(vote),
            LearnerAction::Hands(_) => {}
            LearnerAction::Count(n, hands) => self.hands.set_count(n, hands, &lesson),
            // The bars come before the run.
            LearnerAction::TurnSlide(true) if self.hands.counting.is_some() => self.hands.counting = None,
            LearnerAction::TurnSlide(next) => self.turn_slide(next, &lesson, session),
            LearnerAction::MarkOption(n) => self.mark_option(n, &lesson),
            LearnerAction::Choose(n) => match (self.step, lesson.order(self.step).get(n).copied()) {
                // A prediction can't be changed once the run has started.
                (Step::Bet, chosen @ Some(_)) if self.reached == Step::Bet => self.prediction = chosen,
                (Step::Look, chosen @ Some(_)) if !self.shows_verdict() => self.check_answer = chosen,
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
            LearnerAction::ReplayStep(n) => {
                let Some(tour) = session.tour().filter(|tour| n < tour.steps.len()) else { return };
                self.show_stage(true);
                match (tour.steps[n].from, tour.steps[n].key) {
                    (_, key) if self.reduced_motion => session.pause_at(key),
                    (from, key) => session.play_steps(from, key),
                }
            }
            LearnerAction::SetConfidence(confidence) => self.confidence = Some(confidence),
            // There's nothing to replay.
            LearnerAction::ReplayRun
                if self.step < Step::Look || self.step > Step::Look && case_seed(&lesson.id).is_some() => {}
            LearnerAction::ReplayRun => self.start_run(&lesson, session, true),
            LearnerAction::Seek(moment) => {
                self.show_stage(true);
                session.pause_at(moment);
            }
            LearnerAction::StartChallenge => self.visit(Step::Task, &lesson, session),
            LearnerAction::Hint => self.hints += 1,
            LearnerAction::ToggleMore => self.shows_more = !self.shows_more,
            LearnerAction::Undo | LearnerAction::Redo => {
                let has_changed = if action == LearnerAction::Undo { self.moves.undo() } else { self.moves.redo() };
                if has_changed {
                    self.pending_step = Some(Step::Task);
                    session.reopen_lesson();
                }
            }
            LearnerAction::ShowSolution => {
                self.visit(Step::Task, &lesson, session);
                self.moves.queue(lesson.tasks.iter().flat_map(|task| task.solution.clone()));
                self.show_stage(true);
                self.moves.advance(&lesson, session, self.exam.is_none());
            }
            LearnerAction::RunCommand(text) if self.step == Step::Task => {
                // Kafka's tools print their results in the terminal. Everything else happens on the stage.
                self.show_stage(!CommandKind::of(&text).is_tool() || text.contains('\n'));
                self.moves.queue(split_commands(&text));
                self.moves.latest = text;
                self.moves.latest_at = Some(crate::base::SimTime(session.playhead() as u64));
                self.moves.unpause(session);
                self.moves.advance(&lesson, session, self.exam.is_none());
            }
            LearnerAction::RunCommand(line) => session.run_command(&line),
        }
        self.reached = self.reached.max(self.step);
    }

    /// Whether the learner can go straight to a step. Anyone who has taken the lesson can go to its challenge.
    pub(super) fn can_visit(&self, step: Step, id: &str) -> bool {
        let has_taken = self.progress.has_taken(id) && !self.has_ungraded_check(id);
        self.exam.is_none() && (step <= self.reached || step == Step::Task && has_taken)
    }

    /// Goes straight to a step, and shows the moment that belongs to it.
    pub(super) fn visit(&mut self, step: Step, lesson: &ResolvedLesson, session: &Rc<Session>) {
        let was_in_task = std::mem::replace(&mut self.step, step) == Step::Task;
        let has_started = self.moves.has_started();
        if was_in_task {
            // Looking back at another step keeps the attempt.
            let end = Some(SimTime(session.playhead() as u64));
            self.moves = match step {
                Step::Task => Moves::default(),
                _ => Moves::resume(self.moves.log(), self.moves.queued(), end, false),
            };
        }
        self.flipped = None;
        self.reached = self.reached.max(step);
        self.hides_moves = false;
        if self.reached >= Step::Run {
            session.lock_prediction();
        }
        session.set_in_task(step == Step::Task);
        // Playing past the end of the run would repeat the last attempt's commands.
        if was_in_task && (has_started || session.has_commands()) {
            self.pending_step = Some(step);
            return session.reopen_lesson();
        }
        self.seek_to_current_step(lesson, session);
    }

    /// Shows the moment that belongs to the current step.
    fn seek_to_current_step(&mut self, lesson: &ResolvedLesson, session: &Rc<Session>) {
        let last_seen = || Some(session.tour()?.steps.get(self.furthest_tour_step?)?.key);
        match self.step {
            Step::SetUp | Step::Bet => session.pause_at(lesson.moments.bet),
            Step::Run => match last_seen().filter(|_| self.reached == Step::Run) {
                Some(key) => session.pause_at(key),
                None => self.start_run(lesson, session, false),
            },
            // Format 1 has no pauses in its moves, so its cluster keeps running.
            Step::Task if lesson.format == 1 && !self.reduced_motion => session.play_from(lesson.moments.end),
            Step::Look | Step::Why | Step::Task => session.pause_at(lesson.moments.end),
        }
    }

    /// Continues once the current question has an answer.
    fn next(&mut self, lesson: &ResolvedLesson, session: &Rc<Session>) {
        match self.step {
            Step::Bet | Step::Task if self.exam.is_some() => return self.submit(lesson, session),
            Step::Run => self.flipped = None,
            Step::Bet if self.prediction.is_none() && self.reached == Step::Bet => return,
            Step::Look if self.shows_verdict() => return self.has_seen_verdict = true,
            Step::Look if self.check_answer.is_none() => return,
            Step::Look if let Some(answer) = self.check_answer.filter(|_| self.has_ungraded_check(&lesson.id)) => {
                let is_right = lesson.check.answers[answer].1;
                self.progress = progress::update(self.homework, &|it| record_check(it, &lesson.id, answer, is_right));
                return;
            }
            // Homework counts the prediction before the run reveals the answer.
            Step::Bet if self.homework.is_some() || case_seed(&lesson.id).is_some() => self.record_prediction(lesson),
            Step::Look => self.record_prediction(lesson),
            _ => {}
        }
        self.advance_step(lesson, session);
    }

    /// Checks the learner's prediction, and stores in their progress whether it was correct.
    fn record_prediction(&mut self, lesson: &ResolvedLesson) {
        let prediction = self.prediction.and_then(|prediction| Some((prediction, lesson.choices.get(prediction)?)));
        let Some((prediction, choice)) = prediction.filter(|_| self.reached < Step::Why) else { return };
        self.decided_prediction = Some((prediction, choice.holds));
        self.progress = progress::update(self.homework, &|progress| {
            if let Some(confidence) = self.confidence {
                progress.set_confidence(&lesson.id, confidence);
            }
            progress.record_prediction(&lesson.id, today(), choice.id, choice.holds);
        });
    }

    /// Whether this is homework whose Check question hasn't been submitted, and so gets no feedback yet.
    pub(super) fn has_ungraded_check(&self, id: &str) -> bool {
        self.homework.is_some()
            && Answer::from_progress(&self.progress, id).is_some_and(|answer| answer.check.is_none())
    }

    /// Whether a lesson has a challenge. A design's task only lists its requirements.
    pub(super) fn has_challenge(&self, lesson: &ResolvedLesson) -> bool {
        !self.skips_challenge && !lesson.tasks.is_empty() && ItemKind::from_id(&lesson.id) != Some(ItemKind::Design)
    }

    fn is_on_last_reason(&self, lesson: &ResolvedLesson) -> bool {
        self.slide().0 == Slide { step: Step::Why, reasons: lesson.reasons().count() }
    }

    pub(super) fn is_on_last_slide(&self, lesson: &ResolvedLesson) -> bool {
        self.step == Step::Task || self.is_on_last_reason(lesson) && !self.has_challenge(lesson)
    }

    /// Marks an option for a show of hands, by its position on screen.
    fn mark_option(&mut self, n: usize, lesson: &ResolvedLesson) {
        let Some(n) = lesson.order(self.step).get(n).copied() else { return };
        let marked = match self.reading.text(self.step) {
            text if text != self.step => return,
            Step::Bet if self.reached <= Step::Bet => &mut self.prediction,
            Step::Look => &mut self.check_answer,
            _ => return,
        };
        *marked = if *marked == Some(n) { None } else { Some(n) };
    }

    /// Goes to the next or previous slide. An audience doesn't have to answer, and its predictions aren't recorded.
    fn turn_slide(&mut self, next: bool, lesson: &ResolvedLesson, session: &Rc<Session>) {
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
                self.bookmark_to_restore = Some(Bookmark::last_reason());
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
            self.advance_step(lesson, session);
        } else if self.step > Step::Bet && self.reading.text(self.step) <= Step::Bet {
            // Back at the question, the stage must not show the outcome.
            self.reading = Reading::default();
            self.visit(Step::Bet, lesson, session);
        } else if self.reading.reason() != before {
            self.pause_at_reason(lesson, session);
        }
        self.shows_answer = !next && self.reading.text(self.step) == Step::Look;
    }

    /// Shows the moment of the cause that's on the slide.
    fn pause_at_reason(&self, lesson: &ResolvedLesson, session: &Session) {
        let position = self.reading.reason().and_then(|n| n.checked_sub(lesson.explanation.len()));
        session.pause_at(match position.and_then(|n| lesson.presented_causes().get(n..)) {
            // A silence is visible only at its end, just before its effect.
            Some([cause, effect, ..]) if let CauseKind::Missing(span) = cause.kind => {
                cause.at.max(effect.at.min(cause.at + span) - SimDuration::from_millis(20))
            }
            Some([cause, ..]) => cause.at,
            _ => lesson.moments.end,
        });
    }

    /// Goes to the lesson's next step.
    fn advance_step(&mut self, lesson: &ResolvedLesson, session: &Rc<Session>) {
        match self.step {
            Step::SetUp => self.visit(Step::Bet, lesson, session),
            // The diagnosis quiz has no run to watch, so its verdict comes immediately.
            Step::Bet if case_seed(&lesson.id).is_some() => self.visit(Step::Why, lesson, session),
            Step::Bet => self.start_run(lesson, session, false),
            Step::Run if session.next_step(self.reduced_motion) => {}
            Step::Run => self.visit(step_after_run(lesson), lesson, session),
            Step::Look => self.step = Step::Why,
            Step::Why | Step::Task => {}
        }
    }

    /// Starts the run. A first viewing pauses at the first step, and a replay runs `straight` through.
    pub(super) fn start_run(&mut self, lesson: &ResolvedLesson, session: &Rc<Session>, straight: bool) {
        self.step = Step::Run;
        self.check_answer = None;
        self.flipped = None;
        self.shows_answer = false;
        session.lock_prediction();
        session.set_in_task(false);
        match session.tour().map(|tour| tour.steps[0].key) {
            first if self.reduced_motion => session.pause_at(first.unwrap_or(lesson.moments.end)),
            Some(first) if !straight => session.play_steps(lesson.moments.bet, first),
            _ => session.play_from(lesson.moments.bet),
        }
    }

    /// Whether the challenge is solved or has gone wrong, and the message that says so.
    pub(crate) fn outcome<'a>(&self, lesson: &'a ResolvedLesson) -> Option<(bool, &'a str)> {
        let (task, attempt) = lesson.tasks.iter().zip(&self.moves.attempts).next().filter(|_| self.exam.is_none())?;
        let text = if attempt.solved { Some(&*task.success) } else { attempt.failure_message(task) };
        Some((attempt.solved, text.filter(|_| !self.moves.is_busy())?))
    }

    /// Says why the challenge can't take a move yet. It would run too early, or be based on an outdated picture.
    pub(super) fn not_ready(&self) -> Option<&'static str> {
        match self.step {
            Step::Task if self.moves.is_replaying() => Some(REPLAY_NOTICE),
            Step::Task if self.pending_step.is_some() => Some("Resetting the cluster…"),
            _ => None,
        }
    }

    /// Names the move that the learner made last, or says why it was rejected.
    pub(crate) fn latest_move(&self, lesson: &ResolvedLesson, session: &Session) -> Option<String> {
        let line = self.moves.latest.lines().next()?;
        let result =
            session.terminal_entries().last().filter(|entry| entry.line == line).and_then(|entry| entry.result.clone());
        let mut offers = lesson.tasks.iter().flat_map(|task| &task.offers);
        Some(match (result, offers.find(|(_, commands)| self.moves.is_latest(commands))) {
            (Some(Err(error)), _) => {
                format!("That didn’t work: {}", error.message.trim().lines().next().unwrap_or_default())
            }
            (_, Some((label, _))) => format!("Your last move: {label}"),
            _ => format!("Your last move: `{}`", line.replace("--command-property ", "")),
        })
    }

    /// Updates the lesson's state from playback. Call this whenever the player may have changed.
    pub(crate) fn sync_with_playback(&mut self, session: &Rc<Session>) {
        let Some(lesson) = session.lesson().filter(|_| session.is_lesson_open()) else { return };
        match self.pending_step.take() {
            Some(Step::Run) if self.exam.is_some() => self.score_design(&lesson, session),
            Some(step) if step == self.step && step == Step::Task => self.seek_to_current_step(&lesson, session),
            Some(step) if step > Step::SetUp || self.reached > Step::SetUp => self.visit(step, &lesson, session),
            _ => {}
        }
        if let Some(bookmark) = self.bookmark_to_restore.take() {
            self.restore(bookmark, &lesson, session);
        }
        self.furthest_tour_step = self.furthest_tour_step.max(session.current_step());
        match self.step {
            Step::Run if session.ran_through() => self.step = step_after_run(&lesson),
            Step::Task => {
                self.moves.advance(&lesson, session, self.exam.is_none());
                if self.moves.is_submitted && !self.moves.is_busy() {
                    self.submit(&lesson, session);
                    self.moves.is_submitted = false;
                }
                let is_solved = self.moves.is_solved() && self.exam.is_none();
                self.is_solved |= is_solved;
                if is_solved && !self.progress.has_solved(&lesson.id) {
                    self.progress = progress::update(self.homework, &|progress| progress.solve(&lesson.id));
                }
            }
            _ => {}
        }
        self.reached = self.reached.max(self.step);
    }
}

/// An assessment's questions and the diagnosis quiz have no Check question.
pub(super) fn has_check(lesson: &ResolvedLesson) -> bool {
    ItemKind::from_id(&lesson.id).is_none() && case_seed(&lesson.id).is_none()
}

fn step_after_run(lesson: &ResolvedLesson) -> Step {
    if ItemKind::from_id(&lesson.id).is_some() { Step::Why } else { Step::Look }
}

/// Whether the run has reached its last step.
pub(crate) fn is_run_finished(lesson: &ResolvedLesson, session: &Session) -> bool {
    session.playhead() >= session.tour().map_or(lesson.moments.end, |tour| tour.end()).0 as f64
}
