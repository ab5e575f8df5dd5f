//! The session client: the page's state for one session, and every operation on it.
//!
//! Widgets read from it. Buttons, keyboard shortcuts, and the JavaScript API call it. Nothing else talks to the
//! session's worker. Each submodule covers one subject and owns its state.

pub(crate) mod actions;
pub(crate) mod branches;
pub(crate) mod breakpoints;
pub(crate) mod commands;
mod copies;
pub(crate) mod explorer;
pub(crate) mod export;
mod grading;
pub(crate) mod host;
pub(crate) mod lessons;
pub(crate) mod lifecycle;
pub(crate) mod maker_reports;
pub(crate) mod metadata;
pub(crate) mod parsing;
pub(crate) mod playback;
mod programs;
pub(crate) mod prompt;
pub(crate) mod queries;
mod reports;
mod steps;
pub(crate) mod switching;

use host::Host;
use maker_reports::{LessonCheckProgress, LessonSearchProgress};
pub(crate) use parsing::use_parsed;
use std::cell::{Cell, RefCell};
use std::rc::{Rc, Weak};
pub(crate) use steps::is_within_tour;
use terrarium_model::link::{AnyRequest, Instruction, Notice, Notification, Opened, Request};
use terrarium_model::playback::{Player, PlayerExt};
use terrarium_model::scenarios::{STORY_SEED, Scenario};

/// The scenario of a visitor's first session.
const FIRST_SCRIPT: &str = include_str!("../../www/scenarios/first.terra");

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
    options: SessionOptions,
    /// The lesson's state, if this session runs lessons.
    lesson_state: Option<lessons::LessonState>,
    metadata: metadata::SessionMetadata,
    queries: queries::QueryResults,
    reports: reports::Reports,
    grading: grading::Grading,
    branching: branches::Branching,
    breakpoints: breakpoints::Breakpoints,
    copies: copies::Copies,
    /// Set if the session is stored in the browser tab.
    tab: Option<copies::TabSession>,
    explorer: explorer::Explorer,
    exported: export::ExportedFiles,
    lifecycle: lifecycle::WorkerHealth,
    /// Whether the session is on screen. Time doesn't advance while it isn't.
    is_visible: Cell<bool>,
    commands: commands::CommandHistory,
    parsing: parsing::Parsing,
    programs: programs::Programs,
    prompt: prompt::Prompt,
    stepping: steps::Stepping,
    switch: Cell<Option<switching::Switch>>,
    playback: playback::PlaybackState,
    listeners: RefCell<Vec<Listener>>,
    weak_self: Weak<Self>,
}

/// The session options from the page's URL.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SessionOptions {
    /// The seed for a new session.
    pub(crate) seed: Option<u64>,
    /// The scenario for a new session.
    pub(crate) scenario: Option<&'static Scenario>,
    /// Whether the session neither reads from nor writes to the browser's storage.
    pub(crate) is_ephemeral: bool,
    /// Whether it's only an illustration, so that playing it doesn't change the user's playback settings.
    pub(crate) is_illustration: bool,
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
    /// A rerun has finished, and whether its branch is open now.
    RerunFinished(bool),
    /// The worker failed, and the pending requests will get no response.
    Crashed,
    Notice(Notice),
    /// A file to download.
    Download(String, Vec<u8>),
    /// The session as a lesson's source, or why it can't become one.
    Recorded(Result<String, String>),
}

impl Session {
    /// Creates a session without starting its worker. `wants_play` is whether a new visitor's session plays
    /// automatically.
    pub(crate) fn new(wants_play: bool, options: SessionOptions) -> Rc<Self> {
        Rc::new_cyclic(|weak_self| Self::with_defaults(weak_self.clone(), wants_play, options))
    }

    fn with_defaults(weak_self: Weak<Self>, wants_play: bool, options: SessionOptions) -> Self {
        Self {
            weak_self,
            host: RefCell::new(None),
            player: RefCell::new(None),
            phase: RefCell::new(Phase::Starting),
            options,
            lesson_state: None,
            copies: copies::Copies::default(),
            tab: None,
            metadata: metadata::SessionMetadata::default(),
            queries: queries::QueryResults::default(),
            reports: reports::Reports::default(),
            grading: grading::Grading::default(),
            branching: branches::Branching::default(),
            breakpoints: breakpoints::Breakpoints::default(),
            explorer: explorer::Explorer::default(),
            exported: export::ExportedFiles::default(),
            lifecycle: lifecycle::WorkerHealth::default(),
            is_visible: Cell::new(true),
            commands: commands::CommandHistory::default(),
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
    fn show_gallery_scene(&self) -> bool {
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
            recent: Frame { position, sent, ..Frame::default() }.into(),
            history: fixture::two_faults_history(),
            position,
            hop: SimDuration(25_000),
            seed: 0,
            is_paused: true,
            tour: None,
        });
        self.with_player_mut(Player::pause);
        true
    }

    #[cfg(feature = "gallery")]
    fn with_player_mut(&self, change: impl FnOnce(&mut Player)) {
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

    fn send(&self, message: &Instruction) {
        // The worker may not have started yet if the page has been showing something else.
        self.start_once();
        if self.phase() == Phase::Open {
            self.lifecycle.on_instruction(message);
            self.expect_switch(message);
        }
        self.playback.on_instruction(message);
        if let Some(host) = self.host.borrow().as_ref() {
            host.send(message);
        }
    }

    /// Sends a request to the worker, and calls `reply` with its response.
    pub(crate) fn request<R: Request>(&self, request: R, reply: impl FnOnce(&Self, R::Response) + 'static) {
        let session = self.weak_self.clone();
        let handler = host::response_handler::<R>(move |response| {
            let Some(session) = session.upgrade() else { return };
            session.lifecycle.on_response();
            reply(&session, response);
            session.schedule_deferred_controls();
        });
        self.send_request(request.into(), handler);
    }

    fn send_request(&self, request: AnyRequest, handler: host::ResponseHandler) {
        self.start_once();
        if self.phase() == Phase::Open {
            self.lifecycle.on_request(&request);
        }
        if let Some(host) = self.host.borrow().as_ref() {
            host.send_request(request, handler);
        }
    }

    fn set_phase(&self, phase: Phase) {
        self.phase.replace(phase);
        self.emit(&Event::Changed);
    }

    /// Handles a notification from the worker.
    fn on_notification(&self, message: Notification) {
        self.lifecycle.on_response();
        match message {
            Notification::Downloading { permille } => self.on_download_progress(permille),
            Notification::Vocabulary(vocabulary) => self.set_vocabulary(*vocabulary),
            Notification::LessonDetails(details) => self.set_lesson_details(details),
            Notification::Ready => self.on_ready(),
            Notification::Lesson(lesson) => self.on_lesson(*lesson),
            Notification::ScriptOutput(lines) => self.show_script_output(lines, false),
            // If only the worker has restarted, the terminal still has them.
            Notification::EarlierCommands(_) if !self.terminal_entries().is_empty() => {}
            Notification::EarlierCommands(lines) => self.show_script_output(lines, true),
            Notification::DraftReport(report) => self.on_draft_report(*report),
            Notification::LessonCheckProgress { done, total, is_finished, problems } => {
                self.on_lesson_check_progress(LessonCheckProgress { done, total, is_finished, problems })
            }
            Notification::OptionSearchProgress { permille, is_finished, found } => {
                self.on_lesson_search_progress(LessonSearchProgress { permille, is_finished, found })
            }
            Notification::Loading { permille } => {
                self.expect_replay();
                self.set_phase(Phase::Loading(permille));
            }
            Notification::Opened(opened) => self.open(*opened),
            Notification::Frames { frames, computed, tip, done } => {
                if let Some(player) = self.player.borrow_mut().as_mut() {
                    player.receive_frames(frames, computed, tip, done);
                }
                self.show_tool_output();
                self.pause_at_breakpoint();
                if done {
                    self.on_task_done();
                }
                self.emit(&Event::Changed);
            }
            Notification::SeekFinished { goal, result: seek_result } => {
                self.on_seek_result(goal, seek_result.map(|seek_result| *seek_result))
            }
            Notification::Branched { events } => {
                self.queries.invalidate_event_ids();
                if let Some(player) = self.player.borrow_mut().as_mut() {
                    player.forget_after(events);
                }
            }
            Notification::Branches(list) => self.on_branches(list),
            Notification::Pair(response) => self.notify_comparison_listener(Some(*response)),
            Notification::Undoable(undoable) => self.on_undoable(undoable),
            Notification::Saved { status, .. } => self.on_saved(status),
            Notification::Notice(notice) => self.show_notice(notice),
            Notification::Breakpoints(breakpoints) => self.breakpoints.set(breakpoints),
            Notification::ExplorerProgress(progress) => self.on_search_progress(progress),
            Notification::Saves { saves, failure } => self.on_saved_sessions(saves, failure),
            Notification::Renamed { title } => self.on_renamed(title),
            Notification::Failed { message } => self.on_worker_failure(message),
        }
        self.schedule_deferred_controls();
    }

    /// The instruction that opens the session. `None` while the lesson is still downloading.
    fn opening_instruction(&self) -> Option<Instruction> {
        if let Some(state) = &self.lesson_state {
            return state.opening_instruction();
        }
        let SessionOptions { seed, scenario, is_ephemeral, .. } = self.options;
        let script = match &self.tab {
            Some(tab) => tab.script.clone(),
            None => scenario.map_or(FIRST_SCRIPT, |scenario| scenario.script).into(),
        };
        Some(Instruction::Open {
            script,
            seed: seed.or((scenario.is_some() || self.tab.is_none()).then_some(STORY_SEED)),
            is_temporary: is_ephemeral,
            link: self.tab.as_ref().and_then(|tab| tab.link.borrow().clone()),
            skips_save: self.lifecycle.should_skip_save.take(),
        })
    }

    fn open(&self, opened: Opened) {
        let is_first = self.lifecycle.stage.replace(lifecycle::WorkerStage::Opened) != lifecycle::WorkerStage::Opened;
        if !is_first {
            self.lifecycle.is_restart_queued.set(false);
        }
        self.metadata.reset(&opened);
        // A recording would run on without its clients.
        let starts_paused =
            opened.is_paused && !self.options.is_illustration || terrarium_model::scene::is_recording(&opened.scene);
        self.branching.reset();
        self.prompt.reset();
        self.breakpoints.reset();
        self.queries.reset();
        self.reports.reset();
        self.grading.reset();
        self.programs.reset();
        if let Some(switch) = self.switch.take() {
            self.commands.leave_session(switch.last_line);
        }
        // A link that was sent early is about to replace this session.
        if is_first && self.lifecycle.is_opening_link.get() {
            self.expect_replay();
        }
        self.stepping.clear();
        let mut player = Player::new(opened.scene, opened.position, opened.hop);
        player.load_past(opened.recent, opened.history);
        player.set_tour(opened.tour.filter(|_| !self.is_fork()));
        match &self.lesson_state {
            Some(state) => state.start(&mut player),
            None if starts_paused => self.playback.apply_paused_to(&mut player),
            None => self.playback.apply_to(&mut player),
        }
        self.player.replace(Some(player));
        self.set_phase(Phase::Open);
        self.emit(&Event::Opened);
        self.rewind_to_first_fault();
        self.notify_comparison_listener(None);
    }

    /// Calls `read` with the player, if a session is open.
    pub(crate) fn with_player<T>(&self, read: impl FnOnce(&Player) -> T) -> Option<T> {
        self.player.borrow().as_ref().map(read)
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
