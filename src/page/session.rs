//! The session client: the page's state for one session, and every operation on it.
//!
//! Widgets read from it. Buttons, keyboard shortcuts, and the JavaScript API call it. Nothing else talks to the
//! session's worker. Each submodule covers one subject and owns its state.

pub(crate) mod actions;
pub(crate) mod branches;
pub(crate) mod breakpoints;
pub(crate) mod commands;
mod copies;
pub(crate) mod exploring;
pub(crate) mod exporting;
mod grading;
pub(crate) mod host;
pub(crate) mod lessons;
pub(crate) mod lifecycle;
pub(crate) mod making;
pub(crate) mod metadata;
pub(crate) mod parsing;
pub(crate) mod playback;
mod programs;
pub(crate) mod prompt;
pub(crate) mod queries;
mod reports;
mod steps;
pub(crate) mod switching;

use crate::browser::url;
use host::Host;
use making::{LessonCheckProgress, LessonSearchProgress};
pub(crate) use parsing::use_parsed;
use std::cell::{Cell, RefCell};
use std::rc::{Rc, Weak};
pub(crate) use steps::is_inside;
use terrarium_model::link::{Notice, Opened, Parsed, ToPage, ToWorker};
use terrarium_model::playback::Player;
use terrarium_model::scenarios::Scenario;

/// The scenario of a visitor's first session.
const FIRST: &str = include_str!("../../www/scenarios/first.terra");

/// The session's loading state.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Phase {
    /// The worker is starting.
    Starting,
    /// The saved session is being replayed. The value is the progress in thousandths.
    Loading(u16),
    /// The session is ready.
    Open,
    /// The session can't continue, for this reason.
    Failed(String),
}

type Listener = Rc<dyn Fn(&Event)>;

/// The page's state for one session.
pub(crate) struct Session {
    host: RefCell<Option<Host>>,
    player: RefCell<Option<Player>>,
    phase: RefCell<Phase>,
    /// The options for a new session.
    wanted: SessionOptions,
    /// The lesson's state, if this session runs lessons.
    teaches: Option<lessons::LessonState>,
    metadata: metadata::SessionMetadata,
    queries: queries::Answers,
    reports: reports::Reports,
    grading: grading::Grading,
    branching: branches::Branching,
    breakpoints: breakpoints::Breakpoints,
    copies: copies::Copies,
    /// Set if the session is stored in the browser tab.
    tab: Option<copies::TabSession>,
    explorer: exploring::Explorer,
    exported: exporting::Exported,
    lifecycle: lifecycle::WorkerHealth,
    /// Whether the session is on screen. Time doesn't advance while it isn't.
    watched: Cell<bool>,
    commands: commands::Lines,
    parsing: parsing::Parsing,
    programs: programs::Programs,
    prompt: prompt::Prompt,
    stepping: steps::Stepping,
    switch: Cell<Option<switching::Switch>>,
    playback: playback::PlaybackState,
    listeners: RefCell<Vec<Listener>>,
    me: Weak<Self>,
}

/// The session options from the page's URL.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SessionOptions {
    /// The seed for a new session.
    pub(crate) seed: Option<u64>,
    /// The scenario for a new session.
    pub(crate) scenario: Option<&'static Scenario>,
    /// Whether the session neither reads from nor writes to the browser's storage.
    pub(crate) alone: bool,
    /// Whether it's only an illustration, so that playing it doesn't change the user's playback settings.
    pub(crate) is_aside: bool,
}

/// An event for the session's listeners.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Event {
    /// Something on screen has changed.
    Changed,
    /// The session is ready.
    Opened,
    /// A step or a fast-forward has finished and is on screen.
    Advanced,
    /// A what-if has finished. These are the branch that it started from, and the new one.
    Branched([u32; 2]),
    /// The worker failed, and the pending requests will get no response.
    Crashed,
    Notice(Notice),
    /// A file to download.
    Download(String, Vec<u8>),
    /// The session as a lesson's source, or why it can't become one.
    Recorded(Result<String, String>),
}

impl Session {
    /// Creates a session without starting its worker. `wants_play` is whether a new visitor's session plays automatically.
    pub(crate) fn new(wants_play: bool, wanted: SessionOptions) -> Rc<Self> {
        Rc::new_cyclic(|me| Self::bare(me.clone(), wants_play, wanted))
    }

    fn bare(me: Weak<Self>, wants_play: bool, wanted: SessionOptions) -> Self {
        Self {
            me,
            host: RefCell::new(None),
            player: RefCell::new(None),
            phase: RefCell::new(Phase::Starting),
            wanted,
            teaches: None,
            copies: copies::Copies::default(),
            tab: None,
            metadata: metadata::SessionMetadata::default(),
            queries: queries::Answers::default(),
            reports: reports::Reports::default(),
            grading: grading::Grading::default(),
            branching: branches::Branching::default(),
            breakpoints: breakpoints::Breakpoints::default(),
            explorer: exploring::Explorer::default(),
            exported: exporting::Exported::default(),
            lifecycle: lifecycle::WorkerHealth::default(),
            watched: Cell::new(true),
            commands: commands::Lines::default(),
            parsing: parsing::Parsing::default(),
            programs: programs::Programs::default(),
            prompt: prompt::Prompt::default(),
            stepping: steps::Stepping::default(),
            switch: Cell::new(None),
            playback: playback::PlaybackState::new(wants_play),
            listeners: RefCell::default(),
        }
    }

    /// Shows the handmade scene that the URL names, if any, such as `?scene=two-faults`.
    #[cfg(feature = "gallery")]
    fn exhibit(&self) -> bool {
        use crate::base::{SimDuration, SimTime};
        use terrarium_model::playback::{Frame, Position};
        use terrarium_model::scene::fixture;
        let query = gloo::utils::window().location().search().unwrap_or_default();
        let name = web_sys::UrlSearchParams::new_with_str(&query).ok().and_then(|q| q.get("scene"));
        let Some((scene, sent, now)) = name.and_then(|name| fixture::named(&name)) else { return false };
        let position = Position { at: SimTime(now), ..Position::default() };
        self.open(Opened {
            title: Some("Gallery".into()),
            scene,
            recent: Frame { position, sent, ..Frame::default() },
            history: fixture::two_faults_history(),
            position,
            hop: SimDuration(25_000),
            seed: 0,
            stands: true,
            tour: None,
        });
        self.with_player(Player::pause);
        true
    }

    #[cfg(feature = "gallery")]
    fn with_player(&self, change: impl FnOnce(&mut Player)) {
        if let Some(player) = self.player.borrow_mut().as_mut() {
            change(player);
        }
    }

    /// Calls `listener` for every event from now on.
    pub(crate) fn listen(&self, listener: impl Fn(&Event) + 'static) {
        self.listeners.borrow_mut().push(Rc::new(listener));
    }

    fn emit(&self, event: &Event) {
        // Iterate over a clone, because a listener may add another.
        let listeners = self.listeners.borrow().clone();
        for listener in listeners {
            listener(event);
        }
    }

    fn ask(&self, message: &ToWorker) {
        // The worker may not have started yet if the page has been showing something else.
        self.start_once();
        if self.phase() == Phase::Open {
            self.lifecycle.asked(message);
            self.expect_switch(message);
        }
        self.playback.asked(message);
        if let Some(host) = self.host.borrow().as_ref() {
            host.ask(message);
        }
    }

    fn enter(&self, phase: Phase) {
        self.phase.replace(phase);
        self.emit(&Event::Changed);
    }

    fn on_message(&self, message: ToPage) {
        self.lifecycle.heard();
        match message {
            ToPage::Alive | ToPage::Measured(_) => {}
            ToPage::Downloading { permille } => self.downloaded(permille),
            ToPage::Vocabulary(vocabulary) => self.set_vocabulary(*vocabulary),
            ToPage::Parsed(Parsed::Activity(activity)) => self.on_activity(activity),
            ToPage::Parsed(Parsed::Grade(grade)) => self.on_grade(grade),
            ToPage::Parsed(Parsed::Logs(page)) => self.on_logs(page),
            ToPage::Parsed(Parsed::Lag(history)) => self.on_lag_history(history),
            ToPage::Parsed(Parsed::OperatorMetrics(metrics)) => self.on_operator_metrics(metrics),
            ToPage::Parsed(parsed) => self.parsed(parsed),
            ToPage::LessonDetails(details) => self.set_lesson_details(details),
            ToPage::Ready => self.ready(),
            ToPage::Lesson(lesson) => self.taught(*lesson),
            ToPage::ScriptOutput(lines) => self.show_script_output(lines),
            ToPage::Recorded(lesson) => self.emit(&Event::Recorded(lesson)),
            ToPage::ExportedAs(format, files) => self.has_exported(format, files),
            ToPage::Made(made) => self.is_made(*made),
            ToPage::Checked { done, of, over, wrong } => self.is_checked(LessonCheckProgress { done, of, over, wrong }),
            ToPage::Searched { permille, over, found } => {
                self.is_searched(LessonSearchProgress { permille, over, found })
            }
            ToPage::Loading { permille } => {
                self.expect_replay();
                self.enter(Phase::Loading(permille));
            }
            ToPage::Opened(opened) => self.open(*opened),
            ToPage::Batch { frames, computed, tip, done } => {
                if let Some(player) = self.player.borrow_mut().as_mut() {
                    player.receive(frames, computed, tip, done);
                }
                self.print();
                self.pause_at_breakpoint();
                if done {
                    self.done();
                }
                self.emit(&Event::Changed);
            }
            ToPage::Sought { goal, sought } => self.sought(goal, sought.map(|sought| *sought)),
            ToPage::Forgot { events } => {
                self.queries.renumber();
                if let Some(player) = self.player.borrow_mut().as_mut() {
                    player.forget_after(events);
                }
            }
            ToPage::Branches(list) => self.has_branches(list),
            ToPage::Pair(news) => self.tell_pair(Some(*news)),
            ToPage::Undoable(undoable) => self.can_undo(undoable),
            ToPage::Commanded { id, result } => self.commanded(id, result),
            ToPage::Saved { id, status, .. } => self.saved(id, status),
            ToPage::Notice(notice) => self.notice(notice),
            ToPage::Dissected(dissection) => self.dissected(dissection.map(|it| *it)),
            ToPage::Records(records) => self.browsed(*records),
            ToPage::Told(answer) => self.on_answer(*answer),
            ToPage::Judged(judgement) => self.judged(*judgement),
            ToPage::Compared(trial, how, course) => self.trial_ran(trial, how, *course),
            ToPage::Breakpoints(all) => self.breakpoints.set(all),
            ToPage::SetUp(set_up) => self.has_set_up(set_up),
            ToPage::Explored(progress) => self.explored(progress),
            ToPage::Saves { kept, trouble } => self.has_kept(kept, trouble),
            ToPage::Renamed { title } => self.renamed(title),
            ToPage::Shared(shared) => self.on_link(shared),
            ToPage::Followed { over } => {
                self.lifecycle.follows_link.set(false);
                if over {
                    url::leave_link();
                }
            }
            ToPage::Export { key, bytes } => self.on_file(key, bytes),
            ToPage::Failed { message } => self.fail(message),
        }
    }

    /// The first request to a worker. `None` while the lesson is still downloading.
    fn opening(&self) -> Option<ToWorker> {
        if let Some(teaching) = &self.teaches {
            return teaching.wanted();
        }
        let SessionOptions { seed, scenario, alone, .. } = self.wanted;
        let script = match &self.tab {
            Some(tab) => tab.script.clone(),
            None => scenario.map_or(FIRST, |scenario| scenario.script).into(),
        };
        Some(ToWorker::Open { script, seed: seed.or_else(|| scenario?.seed()), alone })
    }

    fn open(&self, opened: Opened) {
        self.lifecycle.stage.set(lifecycle::WorkerStage::Opened);
        self.metadata.begin(&opened);
        // A recording would run on without its clients.
        let starts_paused =
            opened.stands && !self.wanted.is_aside || terrarium_model::scene::is_recording(&opened.scene);
        self.branching.begin();
        self.prompt.begin();
        self.breakpoints.begin();
        self.queries.begin();
        self.reports.begin();
        self.grading.forget();
        self.programs.begin();
        self.switch.take().into_iter().for_each(|switch| self.commands.leave_session(switch.last_line));
        self.stepping.clear();
        let mut player = Player::new(opened.scene, opened.position, opened.hop);
        player.recall(opened.recent, opened.history);
        player.set_tour(opened.tour.filter(|_| !self.is_fork()));
        match &self.teaches {
            Some(teaching) => teaching.begin(&mut player),
            None if starts_paused => self.playback.begin_still(&mut player),
            None => self.playback.begin(&mut player),
        }
        self.player.replace(Some(player));
        self.enter(Phase::Open);
        self.emit(&Event::Opened);
        self.rewind_found();
        self.tell_pair(None);
    }

    /// Calls `look` with the player, if a session is open.
    pub(crate) fn with<T>(&self, look: impl FnOnce(&Player) -> T) -> Option<T> {
        self.player.borrow().as_ref().map(look)
    }

    pub(crate) fn phase(&self) -> Phase {
        self.phase.borrow().clone()
    }
}

/// Lets a session be a component's property. Each session is equal only to itself.
impl PartialEq for Session {
    fn eq(&self, other: &Self) -> bool {
        std::ptr::eq(self, other)
    }
}
