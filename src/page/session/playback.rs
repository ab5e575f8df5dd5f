//! The session's playback operations: playing, stepping, and seeking.

use super::{Event, Phase, Session};
use crate::base::{EventId, SimDuration, SimTime};
use crate::browser::local_storage;
use gloo::timers::callback::Timeout;
use js_sys::{Function, Promise};
use std::cell::{Cell, RefCell};
use terrarium_model::activity::CANCEL_SCRIPT;
use terrarium_model::link::requests::Save;
use terrarium_model::link::{CommandRejection, Instruction};
use terrarium_model::playback::{Goal, Player, PlayerExt, SeekResult, Speed, ToolOutputUpdate, Undoable};
use wasm_bindgen::JsValue;

const PLAYING_KEY: &str = "terrarium-playing";

const SPEED_KEY: &str = "terrarium-tempo";

const AUTO_TEMPO_KEY: &str = "terrarium-auto-tempo";

/// How far ahead to search for the next notable event.
const MARK_SEARCH_RANGE: SimDuration = SimDuration::from_secs(120);

/// A call that moves through time, such as a step or a seek.
pub(crate) type TimeControl = Box<dyn Fn(&Session)>;

/// The user's playback settings, and any seek in progress.
pub(super) struct PlaybackState {
    wants_play: Cell<bool>,
    auto_tempo: Cell<bool>,
    /// How many of the worker's tasks haven't finished.
    outstanding: Cell<u32>,
    done_promises: RefCell<Vec<(Function, Function)>>,
    /// The calls that are waiting for the session to open.
    deferred: RefCell<Vec<TimeControl>>,
    /// The seek in progress, and the latest one requested since it started.
    seeking: Cell<Option<Goal>>,
    queued_seek: Cell<Option<Goal>>,
    /// The message to decode when the seek finishes.
    message_to_decode: Cell<Option<EventId>>,
    undoable: RefCell<Undoable>,
}

impl PlaybackState {
    /// Loads the stored settings. Unless `wants_play` is set, the session opens paused.
    pub(super) fn new(wants_play: bool) -> Self {
        Self {
            wants_play: Cell::new(wants_play && local_storage::get(PLAYING_KEY).unwrap_or(true)),
            auto_tempo: Cell::new(local_storage::get(AUTO_TEMPO_KEY).unwrap_or(true)),
            outstanding: Cell::new(0),
            done_promises: RefCell::default(),
            deferred: RefCell::default(),
            seeking: Cell::new(None),
            queued_seek: Cell::new(None),
            message_to_decode: Cell::new(None),
            undoable: RefCell::default(),
        }
    }

    /// Counts an instruction that makes the worker compute time.
    pub(super) fn on_instruction(&self, message: &Instruction) {
        if matches!(
            message,
            Instruction::Advance { .. }
                | Instruction::Skip { .. }
                | Instruction::FindEvent { .. }
                | Instruction::Step
                | Instruction::Seek { .. }
                | Instruction::WhatIf(_)
        ) {
            self.outstanding.set(self.outstanding.get() + 1);
        }
    }

    /// Whether the worker is still computing time that was asked for.
    pub(super) fn is_busy(&self) -> bool {
        self.outstanding.get() > 0
    }

    /// Gives up on pending requests because the worker is gone. Returns their promises' callbacks.
    pub(super) fn drop_pending(&self) -> Vec<(Function, Function)> {
        self.outstanding.set(0);
        self.seeking.take();
        self.queued_seek.take();
        self.deferred.take();
        self.done_promises.take()
    }

    /// Applies the user's playback settings to a new session's player.
    pub(super) fn apply_to(&self, player: &mut Player) {
        self.seeking.take();
        self.queued_seek.take();
        player.set_auto_tempo(self.auto_tempo.get());
        let speed = local_storage::get(SPEED_KEY).and_then(Speed::nth).filter(|speed| *speed != Speed::ONE);
        if let Some(speed) = speed {
            player.set_speed(speed);
        }
        if self.wants_play.get() {
            player.play();
        }
    }

    /// Like [`Self::apply_to`], but leaves the session paused.
    pub(super) fn apply_paused_to(&self, player: &mut Player) {
        self.wants_play.set(false);
        local_storage::set(PLAYING_KEY, false);
        self.apply_to(player);
    }
}

impl Session {
    /// Handles the end of one of the worker's tasks.
    pub(super) fn on_task_done(&self) {
        self.prompt.set_fast_forwarding(None);
        self.playback.outstanding.set(self.playback.outstanding.get().saturating_sub(1));

        // Playback always has another task, so then a promise only waits for its seek.
        let is_waiting = if self.is_playing() { self.is_seeking() } else { self.playback.is_busy() };
        if is_waiting || !self.playback.deferred.borrow().is_empty() {
            return;
        }
        for (resolve, _) in self.playback.done_promises.take() {
            // A promise's resolve function doesn't throw.
            let _ = resolve.call0(&JsValue::NULL);
        }
        if !self.is_playing() {
            self.emit(&Event::Advanced);
            self.resume_auto_play();
        }
    }

    /// Advances playback by `ms` milliseconds of real time.
    pub(crate) fn tick(&self, ms: f64) {
        if self.poll_switch() {
            return;
        }
        self.check_worker_health();
        if !self.is_visible.get() || !self.playback.deferred.borrow().is_empty() {
            return;
        }
        self.run_next_pasted_line();
        self.update_min_speed();
        let to = self.player.borrow_mut().as_mut().and_then(|player| player.tick(ms));
        if let Some(to) = to {
            self.send(&Instruction::Advance { to });
        }
        self.show_tool_output();
        self.pause_at_breakpoint();
        self.pause_at_stop();
    }

    /// Shows the tool output that playback has reached.
    pub(super) fn show_tool_output(&self) {
        let updates = self.player.borrow_mut().as_mut().map(Player::take_tool_output).unwrap_or_default();
        for (id, update) in updates {
            match update {
                ToolOutputUpdate::More(from, text) => self.update_output(id, from as usize, &text),
                ToolOutputUpdate::All(result) => {
                    self.on_command_result(
                        id,
                        result.map(Some).map_err(|message| CommandRejection { message, column: None }),
                    );
                }
            }
        }
    }

    /// Sets whether the session is on screen. Time doesn't advance while it isn't.
    pub(crate) fn set_visible(&self, is_visible: bool) {
        self.is_visible.set(is_visible);
    }

    /// Plays or pauses.
    pub(crate) fn set_playing(&self, play: bool) {
        self.is_visible.set(true);
        self.prompt.cancel_auto_play();
        self.set_stop(None);
        self.set_player_playing(play);
        self.playback.wants_play.set(play);
        self.store_setting(PLAYING_KEY, play);
        if !play {
            self.rewind_to_playhead();
            self.request(Save {}, |_, ()| {});
        }
        self.emit(&Event::Changed);
    }

    /// Stores a playback setting for the next visit. What happens in a lesson must not change how the sandbox plays.
    fn store_setting(&self, name: &str, value: impl serde::Serialize) {
        if self.lesson_state.is_none() && !self.options.is_illustration {
            local_storage::set(name, value);
        }
    }

    /// Sets the minimum speed, in simulated seconds per real second.
    pub(super) fn set_min_speed(&self, seconds: f64) {
        if let Some(player) = self.player.borrow_mut().as_mut() {
            player.set_min_rate(seconds);
        }
    }

    /// Plays or pauses without changing the user's setting.
    pub(super) fn set_player_playing(&self, play: bool) {
        if let Some(player) = self.player.borrow_mut().as_mut() {
            if play { player.play() } else { player.pause() }
        }
    }

    /// Rewinds the worker to the playhead, discarding what it has computed ahead.
    pub(super) fn rewind_to_playhead(&self) {
        let mut player = self.player.borrow_mut();
        let Some(player) = player.as_mut() else { return };
        player.hold();
        let at = SimTime(player.now() as u64);
        self.send(&Instruction::Seek { goal: Goal::Unseen(at) });
    }

    /// Pauses, and rewinds or advances the session to a moment, as when the user scrubs the timeline.
    /// If a seek is already in progress, the latest request runs after it.
    pub(crate) fn seek(&self, goal: Goal) {
        self.pause_if_playing();
        self.stepping.clear();
        if self.playback.seeking.get().is_some() {
            self.playback.queued_seek.set(Some(goal));
        } else {
            self.playback.seeking.set(Some(goal));
            self.send(&Instruction::Seek { goal });
        }
    }

    /// Whether a seek is in progress.
    pub(crate) fn is_seeking(&self) -> bool {
        self.playback.seeking.get().is_some()
    }

    /// Where the playhead is, or where it will be after the current seek, in microseconds.
    pub(crate) fn playhead(&self) -> f64 {
        match self.playback.queued_seek.get().or(self.playback.seeking.get()) {
            Some(Goal::Time(at)) => at.0 as f64,
            _ => self.with_player(Player::now).unwrap_or_default(),
        }
    }

    pub(super) fn on_seek_result(&self, goal: Goal, seek_result: Option<SeekResult>) {
        let has_switched = seek_result.as_ref().is_some_and(|result| result.branch.is_some());
        if has_switched {
            self.queries.invalidate_event_ids();
        }
        if let (Some(player), Some(mut result)) = (self.player.borrow_mut().as_mut(), seek_result) {
            result.tour.take_if(|_| self.is_fork());
            player.finish_seek(result);
            if goal == Goal::Redo && !has_switched {
                player.redo();
            }
        }
        if goal == Goal::WhatIf {
            self.on_what_if(has_switched);
        } else if !matches!(goal, Goal::Unseen(_)) {
            self.playback.seeking.set(self.playback.queued_seek.take());
            match self.playback.seeking.get() {
                Some(goal) => self.send(&Instruction::Seek { goal }),
                None => {
                    if let Some(id) = self.playback.message_to_decode.take() {
                        self.dissect(id);
                    }
                    self.store_in_tab(None);
                    self.on_seek_finished();
                }
            }
        }
        self.on_task_done();
        self.emit(&Event::Changed);
    }

    pub(crate) fn step_back(&self) {
        let steps = self.with_player(|player| player.position().steps).unwrap_or(0);
        self.seek(Goal::Steps(steps.saturating_sub(1)));
    }

    /// Goes to the next or previous notable event.
    pub(crate) fn seek_mark(&self, next: bool) {
        let mark = |player: &Player| {
            let (now, timeline) = (player.now(), player.timeline());
            let mark = if next { timeline.next_mark(now) } else { timeline.previous_mark(now) };
            mark.map(|mark| mark.at)
        };
        match self.with_player(mark).flatten() {
            Some(at) => self.seek(Goal::Time(at)),
            None if next => {
                self.pause_if_playing();
                let now = self.with_player(Player::now).unwrap_or_default();
                self.send(&Instruction::FindEvent { within: SimTime(now as u64) + MARK_SEARCH_RANGE });
            }
            None => self.seek(Goal::Time(SimTime::ZERO)),
        }
    }

    /// Updates what can be undone and redone.
    pub(super) fn on_undoable(&self, mut undoable: Undoable) {
        // A detour starts with this command, which isn't the user's.
        undoable.undo.take_if(|line| line == CANCEL_SCRIPT && self.is_fork());
        self.playback.undoable.replace(undoable);
        self.expire_activity();
        self.emit(&Event::Changed);
    }

    /// Returns what can be undone and redone.
    pub(crate) fn undoable(&self) -> Undoable {
        let Undoable { undo, redo } = self.playback.undoable.borrow().clone();
        Undoable { undo: undo.or_else(|| self.go_back_label()), redo }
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
        self.store_setting(AUTO_TEMPO_KEY, auto);
        if let Some(player) = self.player.borrow_mut().as_mut() {
            player.set_auto_tempo(auto);
        }
        self.emit(&Event::Changed);
    }

    /// Pauses and steps forward one event.
    pub(crate) fn step(&self) {
        self.pause_if_playing();
        self.send(&Instruction::Step);
    }

    /// Pauses and fast-forwards by `seconds` of simulated time.
    pub(crate) fn advance(&self, seconds: f64) {
        let had_auto_play = self.prompt.cancel_auto_play();
        self.pause_if_playing();
        if had_auto_play {
            self.prompt.postpone_auto_play();
        }
        let now = self.with_player(Player::now).unwrap_or_default();
        let to = SimTime((now + seconds.max(0.0) * 1e6) as u64);
        self.send(&Instruction::Skip { to });
    }

    pub(crate) fn set_speed(&self, speed: Speed) {
        if let Some(player) = self.player.borrow_mut().as_mut() {
            player.set_speed(speed);
        }
        self.store_setting(SPEED_KEY, speed.index());
        self.emit(&Event::Changed);
    }

    /// Runs `control` once the session is open. Returns a promise that resolves when the result is shown.
    pub(crate) fn run_when_open(&self, control: TimeControl) -> Promise {
        self.start_once();
        if let Phase::Failed(reason) = self.phase() {
            return Promise::reject(&js_sys::Error::new(&reason));
        }
        self.playback.deferred.borrow_mut().push(control);
        self.run_deferred_controls();
        Promise::new(&mut |resolve, reject| self.playback.done_promises.borrow_mut().push((resolve, reject)))
    }

    /// Retries the calls that are waiting, after the views have updated. A view may start playback when its session
    /// opens.
    pub(super) fn schedule_deferred_controls(&self) {
        if !self.playback.deferred.borrow().is_empty()
            && let Some(session) = self.weak_self.upgrade()
        {
            Timeout::new(0, move || session.run_deferred_controls()).forget();
        }
    }

    /// Runs the calls that are waiting, unless a session is still opening.
    fn run_deferred_controls(&self) {
        if !self.is_opening() {
            self.flush_deferred_controls();
        }
    }

    /// Whether the session isn't open yet, or is about to be replaced.
    pub(crate) fn is_opening(&self) -> bool {
        self.phase() != Phase::Open || self.switch.get().is_some() || self.lifecycle.is_restart_queued.get()
    }

    /// Runs the calls that are waiting, even if a session is still opening.
    pub(crate) fn flush_deferred_controls(&self) {
        for control in self.playback.deferred.take() {
            // Mark the session visible first. Otherwise, it doesn't count as playing, and the call won't pause it.
            self.set_visible(true);
            control(self);
        }
    }

    pub(crate) fn is_playing(&self) -> bool {
        self.is_visible.get() && self.with_player(Player::playing).unwrap_or(false)
    }

    pub(crate) fn speed(&self) -> Speed {
        self.with_player(Player::speed).unwrap_or(Speed::ONE)
    }

    /// Goes to a message's moment and decodes the message.
    pub(crate) fn seek_to_message(&self, id: EventId, at: SimTime) {
        self.playback.message_to_decode.set(Some(id));
        self.seek(Goal::Time(at));
    }
}
