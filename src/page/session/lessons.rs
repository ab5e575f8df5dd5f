//! Sessions for lessons. Their worker runs one lesson at a time and stores nothing.

use super::making::MakerReports;
use super::{Event, Phase, Session, SessionOptions};
use crate::base::{SimDuration, SimTime};
use crate::browser::files::course_file;
use crate::store::own;
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;
use terrarium_course::Outline;
use terrarium_model::lesson::ResolvedLesson;
use terrarium_model::lesson::{chosen, named};
use terrarium_model::link::LessonDetails;
use terrarium_model::link::{Question, ToWorker};
use terrarium_model::playback::{Goal, Player};
use terrarium_model::presentation::Subject;

/// A session's lesson state.
#[derive(Default)]
pub(super) struct LessonState {
    /// How many commands the learner has used to find the cause.
    commands_before_bet: Cell<u32>,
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
    pub(super) making: MakerReports,
    /// Whether the user prefers reduced motion.
    still: Cell<bool>,
    /// Whether the learner has made a prediction. Until then, commands run on a throwaway copy of the cluster.
    has_bet: Cell<bool>,
    lesson: RefCell<Option<Rc<ResolvedLesson>>>,
    /// Whether the learner has started the task.
    in_task: Cell<bool>,
    /// The commands that ran in the challenge, until the view takes them.
    challenge_commands: RefCell<Vec<(SimTime, String)>>,
    /// The moments at which the worker has yet to evaluate the predicates, oldest first.
    asked: RefCell<VecDeque<SimTime>>,
    samples: RefCell<VecDeque<Sample>>,
    /// When the last `run until` that was asked about would finish.
    pub(super) until: Cell<Option<SimTime>>,
}

/// A moment, and whether each predicate was true then.
pub(crate) type Sample = (SimTime, Vec<(String, bool)>);

impl LessonState {
    /// The request to send to the worker. `None` while the lesson is still downloading.
    pub(super) fn wanted(&self) -> Option<ToWorker> {
        self.making.listens.set(true);
        if let Some((text, at_end)) = self.making.text.borrow().clone() {
            return Some(ToWorker::Make { text, at_end });
        }
        let picks = self.picks.borrow();
        let text =
            self.text.borrow().as_ref().map(|text| if picks.is_empty() { text.clone() } else { chosen(text, &picks) });
        let (id, seed, still) = (self.id.borrow().clone(), self.seed.get(), self.still.get());
        (!self.is_downloading.get()).then_some(ToWorker::Teach { id, seed, still, text })
    }

    /// Resets the state for another lesson.
    pub(super) fn forget(&self) {
        self.has_bet.set(false);
        self.in_task.set(false);
        self.lesson.take();
    }

    /// Whether the run is on the stage, as opposed to the setup or the task.
    pub(super) fn shows_run(&self) -> bool {
        self.making.text.borrow().is_some() || self.has_bet.get() && !self.in_task.get()
    }

    /// Starts the lesson's session, which plays its setup and then waits for the prediction.
    pub(super) fn begin(&self, player: &mut Player) {
        self.is_opening.set(self.lesson.borrow().is_none());
        self.challenge_commands.take();
        self.asked.take();
        self.samples.take();
        if let Some(lesson) = &*self.lesson.borrow() {
            player.let_pass(&lesson.moments.pauses);
        }
        if self.making.text.borrow().is_some() {
            return;
        }
        if let Some(lesson) = &*self.lesson.borrow() {
            player.stop_at(Some(lesson.moments.bet));
            player.show_only_records(matches!(lesson.stage, Subject::Topic(_)));
        }
        if !self.still.get() {
            player.play();
        }
    }
}

impl Session {
    /// The lesson's setup text, for the time until the engine has run it.
    pub(crate) fn early_text(&self) -> Vec<String> {
        let outline =
            |teaching: &LessonState| Outline::read(&named(teaching.text.borrow().as_ref()?, teaching.seed.get()));
        self.teaches.as_ref().and_then(outline).map(|outline| outline.setup).unwrap_or_default()
    }

    pub(super) fn set_lesson_details(&self, details: LessonDetails) {
        self.teaches.iter().for_each(|teaching| teaching.details.borrow_mut().clone_from(&details));
    }

    /// The lesson's commands and par.
    pub(crate) fn lesson_details(&self) -> LessonDetails {
        self.teaches.as_ref().map(|teaching| teaching.details.borrow().clone()).unwrap_or_default()
    }

    /// Counts a command toward par, if it ran before the prediction.
    pub(super) fn count_command(&self) {
        if let Some(teaching) = self.teaches.as_ref().filter(|_| self.only_looks()) {
            teaching.commands_before_bet.update(|count| count + 1);
        }
    }

    /// Creates a session for lessons. [`Session::teach`] starts the first one.
    pub(crate) fn for_lessons() -> Rc<Self> {
        Rc::new_cyclic(|me| Self {
            teaches: Some(LessonState::default()),
            ..Self::bare(me.clone(), true, SessionOptions::default())
        })
    }

    pub(crate) fn is_for_lessons(&self) -> bool {
        self.teaches.is_some()
    }

    /// Starts a lesson. With `still`, its setup isn't played.
    pub(crate) fn teach(&self, id: &str, seed: u64, still: bool) {
        let Some(teaching) = &self.teaches else { return };
        self.replace_failed_worker();
        let is_same = teaching.id.replace(id.to_owned()) == id && teaching.text.borrow().is_some();
        let is_of_course = terrarium_course::lesson(id).is_some();
        teaching.seed.set(seed);
        teaching.still.set(still);
        teaching.commands_before_bet.set(0);
        teaching.picks.take();
        teaching.is_downloading.set(is_of_course && !is_same);
        if !is_of_course || !is_same {
            teaching.text.replace(own::text(id));
        }
        teaching.making.text.take();
        teaching.forget();
        if teaching.is_downloading.get() {
            let (session, id) = (self.me.clone(), id.to_owned());
            course_file(&format!("{id}.lesson"), move |text| {
                session.upgrade().iter().for_each(|it| it.has_file(&id, &text))
            });
        }
        self.open_lesson();
    }

    fn has_file(&self, id: &str, text: &Result<String, String>) {
        let is_wanted = |teaching: &&LessonState| *teaching.id.borrow() == id && teaching.is_downloading.get();
        let Some(teaching) = self.teaches.as_ref().filter(is_wanted) else { return };
        match text {
            Ok(text) => {
                teaching.text.replace(Some(text.clone()));
                teaching.is_downloading.set(false);
                self.open_lesson();
            }
            Err(message) => self.enter(Phase::Failed(message.clone())),
        }
    }

    fn open_lesson(&self) {
        let Some(teaching) = &self.teaches else { return };
        teaching.is_opening.set(true);
        // A worker that is still starting asks for the lesson when it's ready.
        if matches!(self.phase(), Phase::Open) || teaching.making.listens.get() {
            self.commands.clear();
            teaching.wanted().iter().for_each(|message| self.ask(message));
        }
        self.start_once();
        self.emit(&Event::Changed);
    }

    /// Runs the same lesson again, without anything that the learner did. Its text stays on the page in the meantime.
    pub(crate) fn reopen_lesson(&self) {
        self.play(false);
        self.teaches.iter().for_each(|teaching| teaching.still.set(true));
        self.open_lesson();
    }

    /// Runs the same lesson with these values for its variables.
    pub(crate) fn teach_with(&self, picks: &[usize]) {
        self.teaches.iter().for_each(|teaching| picks.clone_into(&mut teaching.picks.borrow_mut()));
        self.reopen_lesson();
    }

    /// Whether the player is showing the lesson that was asked for last.
    pub(crate) fn is_lesson_open(&self) -> bool {
        self.phase() == Phase::Open && self.teaches.as_ref().is_some_and(|teaching| !teaching.is_opening.get())
    }

    /// The lesson's file.
    pub(crate) fn lesson_file(&self) -> Option<String> {
        self.teaches.as_ref()?.text.borrow().clone()
    }

    pub(super) fn taught(&self, lesson: ResolvedLesson) {
        // The user may have moved on while the worker was running it.
        let is_wanted = |it: &&LessonState| it.making.text.borrow().is_some() || *it.id.borrow() == lesson.id;
        if let Some(teaching) = self.teaches.as_ref().filter(is_wanted) {
            teaching.lesson.replace(Some(Rc::new(lesson)));
        }
    }

    /// Returns the lesson, once it's ready.
    pub(crate) fn lesson(&self) -> Option<Rc<ResolvedLesson>> {
        self.teaches.as_ref()?.lesson.borrow().clone()
    }

    /// Locks in the prediction and clears the terminal. What happens from now on is the lesson's run.
    pub(crate) fn place_bet(&self) {
        if let Some(teaching) = self.teaches.as_ref().filter(|teaching| !teaching.has_bet.replace(true)) {
            teaching.in_task.set(false);
            self.commands.clear();
        }
    }

    /// Returns whether commands run on a throwaway copy of the lesson's cluster.
    pub(super) fn only_looks(&self) -> bool {
        self.teaches.as_ref().is_some_and(|teaching| !teaching.has_bet.get())
    }

    /// Runs a command on a copy of the lesson's cluster, unless the prediction has been made. Returns whether it ran.
    pub(super) fn looks_around(&self, line: &str) -> bool {
        if !self.only_looks() {
            return false;
        }
        let id = self.note(line);
        self.ask(&ToWorker::LookAround { id, line: line.into() });
        self.emit(&Event::Changed);
        true
    }

    /// Returns how many commands the learner has used to find the cause.
    pub(crate) fn commands_before_bet(&self) -> u32 {
        self.teaches.as_ref().map_or(0, |teaching| teaching.commands_before_bet.get())
    }

    /// The part of a lesson that can be played now: its setup or its run. `None` if there are no limits.
    pub(super) fn playable(&self) -> Option<(SimTime, SimTime)> {
        let (teaching, lesson) = (self.teaches.as_ref().filter(|teaching| !teaching.in_task.get())?, self.lesson()?);
        let moments = &lesson.moments;
        Some(if teaching.shows_run() { (moments.bet, moments.end) } else { (moments.begin, moments.bet) })
    }

    /// Fast-forwards by `span` and then keeps playing. Returns the time at which the fast-forward ends.
    pub(crate) fn let_pass(&self, span: SimDuration) -> SimTime {
        let now = SimTime(self.with(Player::now).unwrap_or_default() as u64);
        self.player.borrow_mut().iter_mut().for_each(|player| player.let_pass(&[(now, now + span)]));
        self.play(true);
        now + span
    }

    /// Fast-forwards to a moment, and pauses there.
    pub(crate) fn pass_until(&self, until: SimTime) {
        self.let_pass(until.since(SimTime(self.playhead() as u64)));
        self.aim(Some(until));
    }

    /// Finishes the fast-forward to `until` within a second, instead of slowing down for what happens on the way.
    pub(crate) fn rush(&self, until: SimTime) {
        self.player.borrow_mut().iter_mut().for_each(|player| player.rush(until, 1_000.0));
    }

    /// Sets whether the learner is in the challenge, where time can go past the end of the run.
    pub(crate) fn set_in_task(&self, in_task: bool) {
        self.teaches.iter().for_each(|teaching| teaching.in_task.set(in_task));
    }

    /// Records a command that runs at the playhead, if it's part of a challenge.
    pub(super) fn record_challenge_command(&self, line: &str) {
        if let Some(teaching) = self.teaches.as_ref().filter(|teaching| teaching.in_task.get()) {
            teaching.challenge_commands.borrow_mut().push((SimTime(self.playhead() as u64), line.to_owned()));
        }
    }

    /// Takes the commands that ran in the challenge since the last call, with their times.
    pub(crate) fn take_challenge_commands(&self) -> Vec<(SimTime, String)> {
        self.teaches.iter().flat_map(|teaching| teaching.challenge_commands.take()).collect()
    }

    /// Returns whether any command is still waiting for its result.
    pub(crate) fn waits_for_answer(&self) -> bool {
        self.typed().iter().any(|typed| typed.answer.is_none())
    }

    /// Goes to a moment in the lesson and pauses there.
    pub(crate) fn rest_at(&self, moment: SimTime) {
        self.seek(Goal::Time(moment));
    }

    /// Asks which predicates are true now, unless the last question is still open. Returns whether it asked.
    pub(crate) fn ask_whether(&self, all: Vec<String>) -> bool {
        let Some(teaching) = self.teaches.as_ref().filter(|_| !self.is_sampling()) else { return false };
        teaching.asked.borrow_mut().push_back(SimTime(self.playhead() as u64));
        self.question(Question::Holds(all));
        true
    }

    /// Asks which predicates were true at a moment that playback has passed.
    pub(crate) fn ask_whether_at(&self, at: SimTime, all: Vec<String>) {
        let Some(teaching) = &self.teaches else { return };
        teaching.asked.borrow_mut().push_back(at);
        self.ask(&ToWorker::Ask(Question::At(at, Box::new(Question::Holds(all)))));
    }

    /// Whether [`Self::ask_whether`] is waiting for the worker.
    pub(crate) fn is_sampling(&self) -> bool {
        self.teaches.as_ref().is_some_and(|teaching| !teaching.asked.borrow().is_empty())
    }

    pub(super) fn whether(&self, all: Vec<(String, bool)>) {
        if let Some(teaching) = &self.teaches {
            teaching.samples.borrow_mut().extend(teaching.asked.borrow_mut().pop_front().map(|at| (at, all)));
        }
    }

    /// Takes the oldest answer to [`Self::ask_whether`], if one has arrived.
    pub(crate) fn take_sample(&self) -> Option<Sample> {
        self.teaches.as_ref()?.samples.borrow_mut().pop_front()
    }

    /// Asks when a `run until` line would finish.
    pub(crate) fn ask_until(&self, line: &str) {
        self.take_until();
        self.question(Question::Until(line.to_owned()));
    }

    /// Takes the answer to [`Self::ask_until`], if it has arrived.
    pub(crate) fn take_until(&self) -> Option<SimTime> {
        self.teaches.as_ref()?.until.take()
    }
}
