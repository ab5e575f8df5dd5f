//! Sessions for lessons. Their worker runs one lesson at a time and stores nothing.

use super::maker_reports::MakerReports;
use super::{Event, Phase, Session, SessionOptions};
use crate::base::{SimDuration, SimTime, Sort};
use crate::browser::files::fetch_course_file;
use crate::store::custom_lessons;
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use terrarium_course::Outline;
use terrarium_model::lesson::{
    Controls, ResolvedLesson, Step, always_offered, controlled_settings, substitute_choices, text_for_seed,
};
use terrarium_model::link::requests::{Ask, GetTimeToSolve, RunPreviewCommand};
use terrarium_model::link::{Instruction, LessonDetails, Question};
use terrarium_model::playback::{Goal, Player};
use terrarium_model::presentation::Subject;
use terrarium_model::stage::controls::Command;

/// A session's lesson state.
#[derive(Default)]
pub(super) struct LessonState {
    /// How many commands the learner has used to find the cause.
    commands_before_prediction: Cell<u32>,
    details: RefCell<LessonDetails>,
    id: RefCell<String>,
    seed: Cell<u64>,
    /// Its file. A troubleshooting case has none.
    text: RefCell<Option<String>>,
    is_downloading: Cell<bool>,
    /// Whether the worker has yet to open the lesson that was asked for last.
    is_opening: Cell<bool>,
    /// The value that the learner chose for each of the file's variables.
    picks: RefCell<Vec<usize>>,
    /// The state of a lesson that's being edited instead of taken.
    pub(super) maker: MakerReports,
    reduced_motion: Cell<bool>,
    /// Whether the learner has made a prediction. Until then, commands run on a throwaway copy of the cluster.
    has_prediction: Cell<bool>,
    lesson: RefCell<Option<Rc<ResolvedLesson>>>,
    /// Whether the learner has started the task.
    is_in_task: Cell<bool>,
    /// The commands that ran in the challenge, until the view takes them.
    challenge_commands: RefCell<Vec<(SimTime, String)>>,
    /// The moments at which the worker has yet to evaluate the predicates, oldest first.
    pending_samples: RefCell<VecDeque<SimTime>>,
    samples: RefCell<VecDeque<Sample>>,
    /// When the last `run until` that was asked about would finish.
    pub(super) until: Cell<Option<SimTime>>,
    time_to_solve: Cell<Option<Option<SimDuration>>>,
}

/// A moment, and whether each predicate was true then.
pub(crate) type Sample = (SimTime, Vec<(String, bool)>);

impl LessonState {
    /// The request to send to the worker. `None` while the lesson is still downloading.
    pub(super) fn opening_instruction(&self) -> Option<Instruction> {
        self.maker.is_worker_ready.set(true);
        if let Some((text, at_end)) = self.maker.text.borrow().clone() {
            return Some(Instruction::RunDraft { text, at_end });
        }
        let picks = self.picks.borrow();
        let text = self
            .text
            .borrow()
            .as_ref()
            .map(|text| if picks.is_empty() { text.clone() } else { substitute_choices(text, &picks) });
        let (id, seed, reduced_motion) = (self.id.borrow().clone(), self.seed.get(), self.reduced_motion.get());
        (!self.is_downloading.get()).then_some(Instruction::OpenLesson { id, seed, reduced_motion, text })
    }

    /// Resets the state for another lesson.
    pub(super) fn reset(&self) {
        self.has_prediction.set(false);
        self.is_in_task.set(false);
        self.lesson.take();
    }

    /// Whether the run is on the stage, as opposed to the setup or the task.
    pub(super) fn shows_run(&self) -> bool {
        self.maker.text.borrow().is_some() || self.has_prediction.get() && !self.is_in_task.get()
    }

    /// Starts the lesson's session, which plays its setup and then waits for the prediction.
    pub(super) fn start(&self, player: &mut Player) {
        self.is_opening.set(self.lesson.borrow().is_none());
        self.challenge_commands.take();
        self.pending_samples.take();
        self.samples.take();
        if let Some(lesson) = &*self.lesson.borrow() {
            player.set_pauses(&lesson.moments.pauses);
        }
        if self.maker.text.borrow().is_some() {
            return;
        }
        if let Some(lesson) = &*self.lesson.borrow() {
            player.stop_at(Some(lesson.moments.bet));
            player.show_only_records(matches!(lesson.stage, Subject::Topic(_)));
        }
        if !self.reduced_motion.get() {
            player.play();
        }
    }
}

impl Session {
    /// The lesson's setup text, for the time until the engine has run it.
    pub(crate) fn early_setup_text(&self) -> Vec<String> {
        let outline =
            |state: &LessonState| Outline::read(&text_for_seed(state.text.borrow().as_ref()?, state.seed.get()));
        self.lesson_state.as_ref().and_then(outline).map(|outline| outline.setup).unwrap_or_default()
    }

    pub(super) fn set_lesson_details(&self, details: LessonDetails) {
        if let Some(state) = &self.lesson_state {
            state.details.borrow_mut().clone_from(&details);
        }
    }

    /// The lesson's commands and par.
    pub(crate) fn lesson_details(&self) -> LessonDetails {
        self.lesson_state.as_ref().map(|state| state.details.borrow().clone()).unwrap_or_default()
    }

    /// Counts a command toward par, if it ran before the prediction.
    pub(super) fn count_command(&self) {
        if let Some(state) = self.lesson_state.as_ref().filter(|_| self.is_before_prediction()) {
            state.commands_before_prediction.update(|count| count + 1);
        }
    }

    /// Creates a session for lessons. [`Session::start_lesson`] starts the first one.
    pub(crate) fn for_lessons() -> Rc<Self> {
        Rc::new_cyclic(|weak_self| Self {
            lesson_state: Some(LessonState::default()),
            ..Self::with_defaults(weak_self.clone(), true, SessionOptions::default())
        })
    }

    pub(crate) fn is_for_lessons(&self) -> bool {
        self.lesson_state.is_some()
    }

    /// Starts a lesson. With `reduced_motion`, its setup isn't played.
    pub(crate) fn start_lesson(&self, id: &str, seed: u64, reduced_motion: bool) {
        let Some(state) = &self.lesson_state else { return };
        self.replace_failed_worker();
        let is_same = state.id.replace(id.to_owned()) == id && state.text.borrow().is_some();
        let is_in_course = terrarium_course::lesson(id).is_some();
        state.seed.set(seed);
        state.reduced_motion.set(reduced_motion);
        state.commands_before_prediction.set(0);
        state.picks.take();
        state.is_downloading.set(is_in_course && !is_same);
        if !is_in_course || !is_same {
            state.text.replace(custom_lessons::text(id));
        }
        state.maker.text.take();
        state.reset();
        if state.is_downloading.get() {
            let (session, id) = (self.weak_self.clone(), id.to_owned());
            fetch_course_file(&format!("{id}.lesson"), move |text| {
                if let Some(session) = session.upgrade() {
                    session.on_lesson_file(&id, &text);
                }
            });
        }
        self.open_lesson();
    }

    fn on_lesson_file(&self, id: &str, text: &Result<String, String>) {
        let is_wanted = |state: &&LessonState| *state.id.borrow() == id && state.is_downloading.get();
        let Some(state) = self.lesson_state.as_ref().filter(is_wanted) else { return };
        match text {
            Ok(text) => {
                state.text.replace(Some(text.clone()));
                state.is_downloading.set(false);
                self.open_lesson();
            }
            Err(message) => self.set_phase(Phase::Failed(message.clone())),
        }
    }

    fn open_lesson(&self) {
        let Some(state) = &self.lesson_state else { return };
        state.is_opening.set(true);
        // A worker that is still starting asks for the lesson when it's ready.
        if matches!(self.phase(), Phase::Open) || state.maker.is_worker_ready.get() {
            self.commands.clear();
            if let Some(message) = state.opening_instruction() {
                self.send(&message);
            }
        }
        self.start_once();
        self.emit(&Event::Changed);
    }

    /// Runs the same lesson again, without anything that the learner did. Its text stays on the page in the meantime.
    pub(crate) fn reopen_lesson(&self) {
        self.set_playing(false);
        if let Some(state) = &self.lesson_state {
            state.reduced_motion.set(true);
        }
        self.open_lesson();
    }

    /// Runs the same lesson with these values for its variables.
    pub(crate) fn reopen_lesson_with(&self, picks: &[usize]) {
        if let Some(state) = &self.lesson_state {
            picks.clone_into(&mut state.picks.borrow_mut());
        }
        self.reopen_lesson();
    }

    /// Whether the player is showing the lesson that was asked for last.
    pub(crate) fn is_lesson_open(&self) -> bool {
        self.phase() == Phase::Open && self.lesson_state.as_ref().is_some_and(|state| !state.is_opening.get())
    }

    /// The lesson's file as it's written.
    pub(crate) fn lesson_source(&self) -> Option<String> {
        self.lesson_state.as_ref()?.text.borrow().clone()
    }

    /// The lesson's file, with this run's names.
    pub(crate) fn lesson_file(&self) -> Option<String> {
        let state = self.lesson_state.as_ref()?;
        Some(text_for_seed(state.text.borrow().as_ref()?, state.seed.get()))
    }

    /// Returns the controls of one of the lesson's challenges. Its tests come last.
    pub(crate) fn challenge_controls(&self, index: usize) -> Option<Controls> {
        let lesson = self.lesson()?;
        let task = lesson.tasks.get(index)?;
        if index > 0 || lesson.format == 1 {
            let button = |(label, line): &(String, String)| Command { label: label.clone(), line: line.clone() };
            return Some(Controls { cards: Vec::new(), buttons: task.offers.iter().map(button).collect() });
        }

        let (mut order, tests) = (lesson.order(Step::Task), always_offered(&self.lesson_source().unwrap_or_default()));
        order.order_by_key(|index| tests.get(*index) == Some(&true));
        Some(Controls::new(task, &order, &self.setting_values(controlled_settings(task))))
    }

    /// Asks how long it would take for waiting alone to solve the challenge.
    pub(crate) fn request_time_to_solve(&self, goals_done: usize) {
        self.take_time_to_solve();
        self.request(GetTimeToSolve { goals_done }, |session, span| {
            if let Some(state) = &session.lesson_state {
                state.time_to_solve.set(Some(span));
            }
            session.emit(&Event::Changed);
        });
    }

    /// Takes the answer to [`Self::request_time_to_solve`], if it has arrived.
    pub(crate) fn take_time_to_solve(&self) -> Option<Option<SimDuration>> {
        self.lesson_state.as_ref()?.time_to_solve.take()
    }

    pub(super) fn on_lesson(&self, lesson: ResolvedLesson) {
        // The user may have moved on while the worker was running it.
        let is_wanted = |state: &&LessonState| state.maker.text.borrow().is_some() || *state.id.borrow() == lesson.id;
        if let Some(state) = self.lesson_state.as_ref().filter(is_wanted) {
            state.lesson.replace(Some(Rc::new(lesson)));
        }
    }

    /// Returns the lesson, once it's ready.
    pub(crate) fn lesson(&self) -> Option<Rc<ResolvedLesson>> {
        self.lesson_state.as_ref()?.lesson.borrow().clone()
    }

    /// Locks in the prediction and clears the terminal. What happens from now on is the lesson's run.
    pub(crate) fn lock_prediction(&self) {
        if let Some(state) = self.lesson_state.as_ref().filter(|state| !state.has_prediction.replace(true)) {
            state.is_in_task.set(false);
            self.commands.clear();
        }
    }

    /// Returns whether commands run on a throwaway copy of the lesson's cluster.
    pub(super) fn is_before_prediction(&self) -> bool {
        self.lesson_state.as_ref().is_some_and(|state| !state.has_prediction.get())
    }

    /// Runs a command on a copy of the lesson's cluster, unless the prediction has been made. Returns whether it ran.
    pub(super) fn try_run_on_copy(&self, line: &str) -> bool {
        if !self.is_before_prediction() {
            return false;
        }
        let id = self.add_terminal_entry(line);
        self.request(RunPreviewCommand { line: line.into() }, move |session, result| {
            session.on_command_result(id, result)
        });
        self.emit(&Event::Changed);
        true
    }

    /// Returns how many commands the learner has used to find the cause.
    pub(crate) fn commands_before_prediction(&self) -> u32 {
        self.lesson_state.as_ref().map_or(0, |state| state.commands_before_prediction.get())
    }

    /// The part of a lesson that can be played now: its setup or its run. `None` if there are no limits.
    pub(super) fn playable_range(&self) -> Option<(SimTime, SimTime)> {
        let (state, lesson) = (self.lesson_state.as_ref().filter(|state| !state.is_in_task.get())?, self.lesson()?);
        let moments = &lesson.moments;
        Some(if state.shows_run() { (moments.bet, moments.end) } else { (moments.begin, moments.bet) })
    }

    /// Fast-forwards by `span` and then keeps playing. Returns the time at which the fast-forward ends.
    pub(crate) fn fast_forward(&self, span: SimDuration) -> SimTime {
        let now = SimTime(self.with_player(Player::now).unwrap_or_default() as u64);
        if let Some(player) = self.player.borrow_mut().as_mut() {
            player.set_pauses(&[(now, now + span)]);
        }
        self.set_playing(true);
        now + span
    }

    /// Fast-forwards to a moment, and pauses there.
    pub(crate) fn fast_forward_to(&self, until: SimTime) {
        self.fast_forward(until.since(SimTime(self.playhead() as u64)));
        self.set_stop(Some(until));
    }

    /// Finishes the fast-forward to `until` within `ms`, instead of slowing down for what happens on the way.
    pub(crate) fn rush_fast_forward(&self, until: SimTime, ms: f64) {
        if let Some(player) = self.player.borrow_mut().as_mut() {
            player.rush(until, ms);
        }
    }

    /// Sets whether the learner is in the challenge, where time can go past the end of the run.
    pub(crate) fn set_in_task(&self, is_in_task: bool) {
        if let Some(state) = &self.lesson_state {
            state.is_in_task.set(is_in_task);
        }
    }

    /// Records a command that runs at the playhead, if it's part of a challenge.
    pub(super) fn record_challenge_command(&self, line: &str) {
        if let Some(state) = self.lesson_state.as_ref().filter(|state| state.is_in_task.get()) {
            state.challenge_commands.borrow_mut().push((SimTime(self.playhead() as u64), line.to_owned()));
        }
    }

    /// Takes the commands that ran in the challenge since the last call, with their times.
    pub(crate) fn take_challenge_commands(&self) -> Vec<(SimTime, String)> {
        self.lesson_state.iter().flat_map(|state| state.challenge_commands.take()).collect()
    }

    pub(crate) fn has_pending_command(&self) -> bool {
        self.terminal_entries().iter().any(|entry| entry.result.is_none())
    }

    /// Goes to a moment in the lesson and pauses there.
    pub(crate) fn pause_at(&self, moment: SimTime) {
        self.seek(Goal::Time(moment));
    }

    /// Asks which predicates are true now, unless the last question is still open. Returns whether it asked.
    pub(crate) fn request_sample(&self, predicates: Vec<String>) -> bool {
        let Some(state) = self.lesson_state.as_ref().filter(|_| !self.is_sampling()) else { return false };
        state.pending_samples.borrow_mut().push_back(SimTime(self.playhead() as u64));
        self.send_query(Question::Holds(predicates));
        true
    }

    /// Asks which predicates were true at a moment that playback has passed.
    pub(crate) fn request_sample_at(&self, at: SimTime, predicates: Vec<String>) {
        let Some(state) = &self.lesson_state else { return };
        state.pending_samples.borrow_mut().push_back(at);
        self.request(
            Ask { question: Question::At(at, Box::new(Question::Holds(predicates))) },
            Self::on_query_response,
        );
    }

    /// Whether [`Self::request_sample`] is waiting for the worker.
    pub(crate) fn is_sampling(&self) -> bool {
        self.lesson_state.as_ref().is_some_and(|state| !state.pending_samples.borrow().is_empty())
    }

    pub(super) fn on_sample(&self, results: Vec<(String, bool)>) {
        if let Some(state) = &self.lesson_state {
            state.samples.borrow_mut().extend(state.pending_samples.borrow_mut().pop_front().map(|at| (at, results)));
        }
    }

    /// Takes the oldest answer to [`Self::request_sample`], if one has arrived.
    pub(crate) fn take_sample(&self) -> Option<Sample> {
        self.lesson_state.as_ref()?.samples.borrow_mut().pop_front()
    }

    /// Asks when a `run until` line would finish.
    pub(crate) fn request_until_time(&self, line: &str) {
        self.take_until_time();
        self.send_query(Question::Until(line.to_owned()));
    }

    /// Takes the answer to [`Self::request_until_time`], if it has arrived.
    pub(crate) fn take_until_time(&self) -> Option<SimTime> {
        self.lesson_state.as_ref()?.until.take()
    }
}
