//! The session's playback operations: playing, stepping, and seeking.

use super::{Event, Session};
use crate::base::{EventId, SimDuration, SimTime};
use crate::browser::keep;
use js_sys::Function;
use std::cell::{Cell, RefCell};
use terrarium_model::detour::CANCEL_SCRIPT;
use terrarium_model::link::{CommandRejection, ToWorker};
use terrarium_model::playback::{Goal, Player, SeekResult, Speed, ToolOutputUpdate, Undoable};
use wasm_bindgen::JsValue;

const PLAYING: &str = "terrarium-playing";

const SPEED: &str = "terrarium-tempo";

const AUTO_TEMPO: &str = "terrarium-auto-tempo";

/// How far ahead to search for the next notable event.
const FAR: SimDuration = SimDuration::from_secs(120);

/// The user's playback settings, and any seek in progress.
pub(super) struct PlaybackState {
    wants_play: Cell<bool>,
    auto_tempo: Cell<bool>,
    /// How many of the worker's tasks haven't finished.
    outstanding: Cell<u32>,
    until_done: RefCell<Vec<(Function, Function)>>,
    /// The seek in progress, and the latest one requested since it started.
    seeking: Cell<Option<Goal>>,
    wanted: Cell<Option<Goal>>,
    /// The message to decode when the seek finishes.
    visiting: Cell<Option<EventId>>,
    undoable: RefCell<Undoable>,
}

impl PlaybackState {
    /// Loads the stored settings. Unless `wants_play` is set, the session opens paused.
    pub(super) fn new(wants_play: bool) -> Self {
        Self {
            wants_play: Cell::new(wants_play && keep::get(PLAYING).unwrap_or(true)),
            auto_tempo: Cell::new(keep::get(AUTO_TEMPO).unwrap_or(true)),
            outstanding: Cell::new(0),
            until_done: RefCell::default(),
            seeking: Cell::new(None),
            wanted: Cell::new(None),
            visiting: Cell::new(None),
            undoable: RefCell::default(),
        }
    }

    /// Counts a request that makes the worker compute time.
    pub(super) fn asked(&self, message: &ToWorker) {
        if matches!(
            message,
            ToWorker::Advance { .. }
                | ToWorker::Find { .. }
                | ToWorker::Step
                | ToWorker::Seek { .. }
                | ToWorker::WhatIf(_)
        ) {
            self.outstanding.set(self.outstanding.get() + 1);
        }
    }

    /// Whether the worker is still computing time that was asked for.
    pub(super) fn is_busy(&self) -> bool {
        self.outstanding.get() > 0
    }

    /// Gives up on pending requests because the worker is gone. Returns their promises' callbacks.
    pub(super) fn forget(&self) -> Vec<(Function, Function)> {
        self.outstanding.set(0);
        self.seeking.take();
        self.wanted.take();
        self.until_done.take()
    }

    /// Applies the user's playback settings to a new session's player.
    pub(super) fn begin(&self, player: &mut Player) {
        self.seeking.take();
        self.wanted.take();
        player.set_auto_tempo(self.auto_tempo.get());
        let speed = keep::get(SPEED).and_then(Speed::nth).filter(|speed| *speed != Speed::ONE);
        speed.into_iter().for_each(|speed| player.set_speed(speed));
        if self.wants_play.get() {
            player.play();
        }
    }

    /// Like `begin`, but leaves the session paused.
    pub(super) fn begin_still(&self, player: &mut Player) {
        self.wants_play.set(false);
        keep::set(PLAYING, false);
        self.begin(player);
    }
}

impl Session {
    /// Handles the end of one of the worker's tasks.
    pub(super) fn done(&self) {
        self.prompt.pass(None);
        self.playback.outstanding.set(self.playback.outstanding.get().saturating_sub(1));
        if !self.playing() && !self.playback.is_busy() {
            for (done, _) in self.playback.until_done.take() {
                // A promise's resolve function doesn't throw.
                let _ = done.call0(&JsValue::NULL);
            }
            self.emit(&Event::Advanced);
            self.resume_errand();
        }
    }

    /// Advances playback by `ms` milliseconds of real time.
    pub(crate) fn tick(&self, ms: f64) {
        if self.waits_for_switch() {
            return;
        }
        self.watch_over();
        if !self.watched.get() {
            return;
        }
        self.type_next();
        self.keep_pace();
        let to = self.player.borrow_mut().as_mut().and_then(|player| player.tick(ms));
        if let Some(to) = to {
            self.ask(&ToWorker::Advance { to });
        }
        self.print();
        self.pause_at_breakpoint();
        self.pause_at_stop();
    }

    /// Shows the tool output that playback has reached.
    pub(super) fn print(&self) {
        let said = self.player.borrow_mut().as_mut().map(Player::take_said).unwrap_or_default();
        for (id, printed) in said {
            match printed {
                ToolOutputUpdate::More(from, text) => self.prints(id, from as usize, &text),
                ToolOutputUpdate::All(result) => {
                    self.commanded(id, result.map(Some).map_err(|message| CommandRejection { message, column: None }));
                }
            }
        }
    }

    /// Sets whether the session is on screen. Time doesn't advance while it isn't.
    pub(crate) fn watch(&self, watched: bool) {
        self.watched.set(watched);
    }

    /// Plays or pauses.
    pub(crate) fn play(&self, play: bool) {
        self.watched.set(true);
        self.prompt.forget_errand();
        self.aim(None);
        self.let_play(play);
        self.playback.wants_play.set(play);
        self.remember(PLAYING, play);
        if !play {
            self.pull_back();
            self.ask(&ToWorker::Save { id: 0 });
        }
        self.emit(&Event::Changed);
    }

    /// Stores a playback setting for the next visit. What happens in a lesson must not change how the sandbox plays.
    fn remember(&self, name: &str, value: impl serde::Serialize) {
        if self.teaches.is_none() && !self.wanted.is_aside {
            keep::set(name, value);
        }
    }

    /// Sets the minimum speed, in simulated seconds per real second.
    pub(super) fn set_least(&self, seconds: f64) {
        if let Some(player) = self.player.borrow_mut().as_mut() {
            player.set_least(seconds);
        }
    }

    /// Plays or pauses without changing the user's setting.
    pub(super) fn let_play(&self, play: bool) {
        if let Some(player) = self.player.borrow_mut().as_mut() {
            if play { player.play() } else { player.pause() }
        }
    }

    /// Rewinds the worker to the playhead, discarding what it has computed ahead.
    pub(super) fn pull_back(&self) {
        let mut player = self.player.borrow_mut();
        let Some(player) = player.as_mut() else { return };
        player.hold();
        let at = SimTime(player.now() as u64);
        self.ask(&ToWorker::Seek { goal: Goal::Unseen(at) });
    }

    /// Pauses and seeks. If a seek is already in progress, the latest request runs after it.
    pub(crate) fn seek(&self, goal: Goal) {
        if self.playing() {
            self.play(false);
        }
        self.stepping.clear();
        if self.playback.seeking.get().is_some() {
            self.playback.wanted.set(Some(goal));
        } else {
            self.playback.seeking.set(Some(goal));
            self.ask(&ToWorker::Seek { goal });
        }
    }

    /// Whether a seek is in progress.
    pub(crate) fn is_seeking(&self) -> bool {
        self.playback.seeking.get().is_some()
    }

    /// Where the playhead is, or where it will be after the current seek, in microseconds.
    pub(crate) fn playhead(&self) -> f64 {
        match self.playback.wanted.get().or(self.playback.seeking.get()) {
            Some(Goal::Time(at)) => at.0 as f64,
            _ => self.with(Player::now).unwrap_or_default(),
        }
    }

    pub(super) fn sought(&self, goal: Goal, sought: Option<SeekResult>) {
        let switched = sought.as_ref().is_some_and(|sought| sought.branch.is_some());
        if switched {
            self.queries.renumber();
        }
        if let (Some(player), Some(mut sought)) = (self.player.borrow_mut().as_mut(), sought) {
            sought.tour.take_if(|_| self.is_fork());
            player.jump(sought);
            if goal == Goal::Redo && !switched {
                player.redone();
            }
        }
        if goal == Goal::WhatIf {
            self.on_what_if(switched);
        } else if !matches!(goal, Goal::Unseen(_)) {
            self.playback.seeking.set(self.playback.wanted.take());
            match self.playback.seeking.get() {
                Some(goal) => self.ask(&ToWorker::Seek { goal }),
                None => {
                    self.playback.visiting.take().into_iter().for_each(|id| self.dissect(id));
                    self.store_in_tab(None);
                    self.arrived();
                }
            }
        }
        self.done();
        self.emit(&Event::Changed);
    }

    pub(crate) fn step_back(&self) {
        let steps = self.with(|player| player.position().steps).unwrap_or(0);
        self.seek(Goal::Steps(steps.saturating_sub(1)));
    }

    /// Goes to the next or previous notable event.
    pub(crate) fn seek_mark(&self, next: bool) {
        let mark = |player: &Player| {
            let (now, chronicle) = (player.now(), player.chronicle());
            let mark = if next { chronicle.next_mark(now) } else { chronicle.previous_mark(now) };
            mark.map(|mark| mark.at)
        };
        match self.with(mark).flatten() {
            Some(at) => self.seek(Goal::Time(at)),
            None if next => {
                if self.playing() {
                    self.play(false);
                }
                let now = self.with(Player::now).unwrap_or_default();
                self.ask(&ToWorker::Find { within: SimTime(now as u64) + FAR });
            }
            None => self.seek(Goal::Time(SimTime::ZERO)),
        }
    }

    /// Updates what can be undone and redone.
    pub(super) fn can_undo(&self, mut undoable: Undoable) {
        // A detour starts with this command, which isn't the user's.
        undoable.undo.take_if(|line| line == CANCEL_SCRIPT && self.is_fork());
        self.playback.undoable.replace(undoable);
        self.expire_activity();
        self.emit(&Event::Changed);
    }

    /// Returns what can be undone and redone.
    pub(crate) fn undoable(&self) -> Undoable {
        let Undoable { undo, redo } = self.playback.undoable.borrow().clone();
        Undoable { undo: undo.or_else(|| self.beginning()), redo }
    }

    /// Returns whether the user has run a command in this session.
    pub(crate) fn has_commands(&self) -> bool {
        self.playback.undoable.borrow().undo.is_some()
    }

    /// Undoes the last command. If there isn't one, goes back to the session that this one replaced.
    pub(crate) fn undo(&self) {
        if self.has_commands() || !self.go_back() && !self.is_fork() {
            self.seek(Goal::Undo);
        }
    }

    pub(crate) fn set_auto_tempo(&self, auto: bool) {
        self.playback.auto_tempo.set(auto);
        self.remember(AUTO_TEMPO, auto);
        if let Some(player) = self.player.borrow_mut().as_mut() {
            player.set_auto_tempo(auto);
        }
        self.emit(&Event::Changed);
    }

    /// Pauses and steps forward one event.
    pub(crate) fn step(&self) {
        if self.playing() {
            self.play(false);
        }
        self.ask(&ToWorker::Step);
    }

    /// Pauses and fast-forwards by `seconds` of simulated time.
    pub(crate) fn advance(&self, seconds: f64) {
        let had_errand = self.prompt.forget_errand();
        self.stand_still();
        if had_errand {
            self.prompt.postpone_errand();
        }
        let now = self.with(Player::now).unwrap_or_default();
        let to = SimTime((now + seconds.max(0.0) * 1e6) as u64);
        self.ask(&ToWorker::Advance { to });
    }

    pub(crate) fn set_speed(&self, speed: Speed) {
        if let Some(player) = self.player.borrow_mut().as_mut() {
            player.set_speed(speed);
        }
        self.remember(SPEED, speed.index());
        self.emit(&Event::Changed);
    }

    /// Stores a promise's callbacks until the pending requests have been computed and shown.
    pub(crate) fn promise_done(&self, done: Function, refused: Function) {
        self.playback.until_done.borrow_mut().push((done, refused));
    }

    pub(crate) fn playing(&self) -> bool {
        self.watched.get() && self.with(Player::playing).unwrap_or(false)
    }

    pub(crate) fn speed(&self) -> Speed {
        self.with(Player::speed).unwrap_or(Speed::ONE)
    }

    /// Goes to a message's moment and decodes the message.
    pub(crate) fn visit(&self, id: EventId, at: SimTime) {
        self.playback.visiting.set(Some(id));
        self.seek(Goal::Time(at));
    }
}
