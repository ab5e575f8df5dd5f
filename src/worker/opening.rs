//! Opens a session: the saved one, a new one, or a lesson's.

use super::{Worker, folder};
use crate::base::SimTime;
use crate::explore::IncidentCase;
use crate::lock;
use crate::run::{LoadProgress, Run, RunLoader, format_result};
use crate::saver::{Saver, SetAsideReason};
use crate::script::Origin;
use crate::script::{CommandResult, Output};
use crate::session::describe;
use crate::session::{Session, TypedCommand};
use crate::storage::Storage;
use gloo::timers::future::TimeoutFuture;
use std::rc::Rc;
use terrarium_model::lesson::{Draft, ResolvedLesson, case_seed};
use terrarium_model::link::{CommandRejection, LessonDetails, Notice, Notification, SaveStatus};
use terrarium_model::playback::Goal;
use terrarium_model::save::{CURRENT, Mark, Memory, SessionStore, StoreError, StoredSession, when_started};
use terrarium_teach::lesson::{Lesson, StartedLesson};

/// The number of turns of a saved session to replay before checking for messages again.
const REPLAY_TURNS: u64 = 4_000;

/// After a reload, the terminal lists this many commands.
const MAX_RESTORED_COMMANDS: usize = 100;

/// Returns the commands that the user typed or clicked, as the terminal showed them.
fn typed_lines(session: &Session) -> Vec<(SimTime, String, Result<String, CommandRejection>)> {
    let line = |(nth, typed): (usize, &TypedCommand)| {
        let output = session.outputs().iter().find(|output| output.origin == Origin::Typed(nth as u32));
        (typed.at, typed.line.clone(), output.map_or(Ok(String::new()), |output| format_result(&output.said)))
    };
    let latest = session.log().iter().enumerate().skip(session.log().len().saturating_sub(MAX_RESTORED_COMMANDS));
    latest.filter(|(_, typed)| typed.refused.is_none()).map(line).collect()
}

impl Worker {
    /// Opens the saved session if there's a readable one, and otherwise starts a new one. With `is_temporary`, it
    /// leaves the browser's storage untouched. With `skips_save`, it sets the saved session aside.
    pub(super) async fn open(
        self: Rc<Self>,
        script: String,
        seed: Option<u64>,
        is_temporary: bool,
        link: Option<String>,
        skips_save: bool,
    ) {
        let saver = Rc::new(if is_temporary { in_memory_saver() } else { self.open_saver().await });
        let saved = if is_temporary { self.resume_link(link).await } else { self.resume(&saver, skips_save).await };
        self.saver.replace(Some(saver.clone()));
        match saved {
            Some((run, mark)) => {
                self.journal.session.set(mark.session);
                let typed = typed_lines(run.full_session());
                self.show(run, false);
                self.notify(Notification::EarlierCommands(typed));

                // From now on, the page's requests belong to this session.
                let status = saver.status();
                self.notify(Notification::Saved { status, mark: (status == SaveStatus::Saved).then_some(mark) });
                if !saver.can_write() {
                    self.report_difference(&saver);
                }
            }
            None => self.restart(&script, seed),
        }
        self.save_soon();
        self.clone().start_autosave();
        self.handle_early_messages();
    }

    /// Starts a new session. A scenario opens just before its first event. The previous session is kept if it's worth
    /// keeping.
    pub(super) fn restart(self: &Rc<Self>, script: &str, seed: Option<u64>) {
        self.stop_task();
        match Run::start(script, seed.unwrap_or_else(random_seed)) {
            Ok(mut run) => {
                if let (Some(save), Some(saver)) = (self.save_if_worth_keeping(), self.saver.borrow().as_ref()) {
                    if saver.can_write() {
                        saver.queue_changes(when_started(save));
                    } else {
                        // Another tab owns the current session, but any tab can add to the list.
                        wasm_bindgen_futures::spawn_local(self.clone().import(save));
                    }
                }
                if let Some(at) = run.action_start() {
                    run.seek_blocking(Goal::Time(at));
                }
                self.journal.session.set(self.new_mark().session);
                let problem = run.tour_problem();
                self.show(run, false);
                if let Some(reason) = problem {
                    self.notify(Notification::Notice(Notice::TourProblem { reason }));
                }
                self.save_soon();
            }
            Err(error) if self.run.borrow().is_some() => {
                self.notify(Notification::Notice(Notice::ScriptStopped { reason: error.to_string() }));
            }
            Err(error) => {
                self.notify(Notification::Failed { message: format!("The scenario has an error at {error}") })
            }
        }
    }

    /// Reports what the script printed and how it ended.
    pub(super) fn send_script_output(&self) {
        let run = self.run.borrow();
        let Some(session) = run.as_ref().map(Run::full_session) else { return };
        let outputs = || session.outputs().iter();
        let line = |output: &Output| (output.time, output.text.to_string(), format_result(&output.said));
        self.notify(Notification::ScriptOutput(outputs().map(line).collect()));
        if session.stopped().is_some() {
            // This reports the line where it stopped.
            return self.send_frames(Vec::new(), false);
        }
        let failed = session
            .outputs()
            .iter()
            .filter(|output| matches!(output.said, CommandResult::Failed(_)))
            .map(|output| output.at.line);
        self.notify(Notification::Notice(Notice::ScriptRan { seed: session.seed(), failed: failed.collect() }));
    }

    /// Starts a lesson by running it to the end once, and then showing it from the start of its setup. Nothing is
    /// saved.
    pub(super) fn start_lesson(self: Rc<Self>, id: &str, seed: u64, reduced_motion: bool, text: Option<String>) {
        self.stop_task();
        let case = case_seed(id).map(IncidentCase::new);
        let par = case.as_ref().map(|case| case.par.len());
        let generated = case.as_ref().map(|case| Lesson::parse(&case.lesson()));
        self.incident_case.replace(case);
        // Filling in a draft lets an author preview a lesson that isn't finished.
        let from_text = || Some(Lesson::named(&Draft::read(&text?).filled().text(), seed));
        let lesson = match generated.or_else(from_text) {
            Some(Ok(lesson)) => lesson,
            Some(Err(error)) => {
                return self.notify(broken_lesson(error.line, &error.message));
            }
            None => return self.notify(Notification::Failed { message: format!("Lesson {id} doesn’t exist.") }),
        };
        match lesson.start(seed) {
            Ok(StartedLesson { told: resolved, watched, at_bet: at_prediction }) => {
                let mut run = Run::from_watch(watched);
                self.preview_session.replace(Some(at_prediction));
                self.challenge_start.replace(Some(run.full_session().clone()));
                // Suggesting a quiz's commands would give its cause away.
                let commands = lesson.act_commands().filter(|_| par.is_none()).map(str::to_owned).collect();
                self.notify(Notification::LessonDetails(LessonDetails { commands, par }));
                self.comparison.lesson.replace(Some((lesson, seed)));
                let goal = Goal::Time(if reduced_motion { resolved.moments.bet } else { resolved.moments.begin });
                run.seek_blocking(goal);
                self.notify(Notification::Lesson(Box::new(ResolvedLesson { id: id.to_owned(), ..resolved })));
                self.show(run, false);
            }
            Err(error) => self.notify(broken_lesson(error.line, &error.message)),
        }
        self.handle_early_messages();
    }

    /// Shows a session. With `is_paused`, it starts paused.
    pub(super) fn show(&self, run: Run, is_paused: bool) {
        let opened = run.opened(is_paused);
        self.has_reported_stop.set(false);
        let undoable = run.undoable();
        self.run.replace(Some(run));
        self.send_branches();
        self.notify(Notification::Opened(Box::new(opened)));
        self.notify(Notification::Undoable(undoable));
        if self.run.borrow().as_ref().is_some_and(|run| run.history_end().is_some()) {
            // The history after this point is already known.
            self.send_frames(Vec::new(), false);
        }
    }

    /// Shows the current session again, after an attempt to open another one failed.
    pub(super) fn reopen(&self) {
        let opened = self.run.borrow().as_ref().map(|run| run.opened(false));
        if let Some(opened) = opened {
            self.notify(Notification::Opened(Box::new(opened)));
        }
    }

    /// Returns the mark for a session that has just started.
    pub(super) fn new_mark(&self) -> Mark {
        Mark { session: random_number(), up_to: self.journal.last_entry.get() }
    }

    async fn open_saver(&self) -> Saver {
        let folder = folder();
        match Storage::open(&folder).await {
            Err(error) => {
                self.notify(Notification::Notice(Notice::NoStorage { reason: error.to_string() }));
                in_memory_saver()
            }
            Ok(storage) => {
                let writes = lock::acquire(&folder).await;
                if !writes {
                    self.notify(Notification::Notice(Notice::OtherTab));
                }
                Saver::new(SessionStore::new(storage, random_number()), writes)
            }
        }
    }

    /// Replays the saved session and any journal entries after it. An unreadable save is set aside by the next save.
    async fn resume(&self, saver: &Saver, skips_save: bool) -> Option<(Run, Mark)> {
        // On a full disk the migration fails, but the old session can still be read.
        let old =
            if saver.can_write() && migrate_shared_saves(saver).await.is_err() { shared_session().await } else { None };
        let stored = match saver.sessions.load().await {
            Ok(stored) => stored,
            Err(error) => {
                // There may still be a saved session once the store works again.
                saver.set_aside(SetAsideReason::Unreadable(error.to_string()));
                return None;
            }
        };
        let StoredSession { save, mark } = stored.or_else(|| Some(StoredSession { save: old?, mark: None }))?;
        let replayed =
            if skips_save { Err("it didn’t finish loading".into()) } else { self.load_saved_session(&save).await };
        match replayed {
            Ok(mut run) => {
                if let Some(difference) = run.difference() {
                    saver.set_aside(SetAsideReason::Differs(difference));
                }
                let mark = mark.unwrap_or_else(|| self.new_mark());
                if !self.replay_journal(&mut run, mark) {
                    seek_to_saved_time(&mut run, &save);
                }
                Some((run, mark))
            }
            Err(reason) => {
                saver.set_aside(SetAsideReason::Unreadable(reason));
                None
            }
        }
    }

    /// Loads a saved session by replaying it.
    pub(super) async fn load_saved_session(&self, stored: &[u8]) -> Result<Run, String> {
        let mut loading = RunLoader::new(stored)?;
        loop {
            match loading.advance(REPLAY_TURNS)? {
                LoadProgress::Done(run) => return Ok(*run),
                LoadProgress::Partial(permille) => self.notify(Notification::Loading { permille }),
            }
            TimeoutFuture::new(0).await;
        }
    }
}

/// Returns a saver whose sessions last only as long as the page.
fn in_memory_saver() -> Saver {
    Saver::new(SessionStore::new(Storage::Memory(Memory::default()), random_number()), true)
}

/// Seeks to the time that was being shown when the session was saved.
pub(super) fn seek_to_saved_time(run: &mut Run, save: &[u8]) {
    let shown = describe(save).ok().and_then(|summary| summary.shown);
    if let Some(at) = shown {
        run.seek_blocking(Goal::Time(at));
    }
}

/// Migrates, once, the saves that earlier versions shared among all pages on this host.
async fn migrate_shared_saves(saver: &Saver) -> Result<(), StoreError> {
    if matches!(saver.sessions.store(), Storage::IndexedDb(_)) && saver.sessions.may_adopt().await? {
        saver.sessions.adopt(Storage::read_shared_saves().await?).await?;
    }
    Ok(())
}

/// Returns the current session from the store that earlier versions used.
async fn shared_session() -> Option<Vec<u8>> {
    let shared = Storage::read_shared_saves().await.ok()?;
    shared.into_iter().find(|(key, _)| key == CURRENT).map(|(_, save)| save)
}

/// Returns a seed for a new session. 32 bits is plenty, and short enough to write on a whiteboard.
pub(super) fn random_seed() -> u64 {
    random_number() >> 32
}

/// Returns a random number for a seed, a session ID, or a tab ID. Nothing else uses the machine's entropy.
#[expect(
    clippy::disallowed_methods,
    reason = "new sessions need unique seeds and IDs, and nothing else uses the machine's entropy"
)]
fn random_number() -> u64 {
    getrandom::u64().unwrap_or(1 << 32)
}

/// Tells a student that a lesson can't run, with the details that its author needs.
fn broken_lesson(line: u32, problem: &str) -> Notification {
    let message = format!(
        "This lesson has a mistake, so it can’t run. Ask its author for a corrected link, and pass on this detail: \
         “Line {line}: {problem}.”"
    );
    Notification::Failed { message }
}
