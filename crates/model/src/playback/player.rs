//! The released interface to playback. It converts plain numbers to and from the types in `time`, and delegates the rest.

use super::time::{Rate, RealSpan, SimInstant};
use super::transport::Transport;
use super::{Pace, Position, Ribbon, SeekResult, Speed, StageFrame, ToolOutputUpdate};
use crate::base::reports::{Hit, Situation};
use crate::base::{SimDuration, SimTime};
use crate::metrics::Gauges;
use crate::scene::{PacketView, Scene, StageDetails, Wait};
use crate::timeline::{Line, TimelineDelta, TimelineLog};
use crate::tour::Tour;
use std::collections::VecDeque;

/// The page's playback state.
#[derive(Clone, Debug)]
pub struct Player(Transport);

impl Player {
    /// Creates a player that shows `scene` at `position`. `hop` is the duration of a typical network hop.
    pub fn new(scene: Scene, position: Position, hop: SimDuration) -> Self {
        Self(Transport::new(scene, position, hop))
    }

    /// Advances playback by `real_ms` of real time. Returns the time that the worker should compute up to, if more
    /// frames are needed.
    pub fn tick(&mut self, real_ms: f64) -> Option<SimTime> {
        self.0.tick(RealSpan::from_millis(real_ms))
    }

    /// Advances to `now` on an external clock that runs at `rate` simulated microseconds per real millisecond.
    pub(crate) fn follow(&mut self, now: f64, rate: f64) {
        self.0.follow(SimInstant::from_micros(now), Rate::from_micros_per_milli(rate));
    }

    pub fn play(&mut self) {
        self.0.is_playing = true;
    }

    /// Pauses playback. The caller must rewind the worker to [`Player::now`] and pass the result to [`PlayerExt::finish_seek`].
    pub fn pause(&mut self) {
        self.0.is_playing = false;
    }

    /// Freezes the display until the worker finishes its seek.
    pub fn hold(&mut self) {
        self.0.is_seeking = true;
    }

    /// Discards everything after the first `events` events, because history branches there.
    pub fn forget_after(&mut self, events: u64) {
        self.0.truncate(events);
    }

    /// Restores the most recently undone part of the timeline.
    pub fn redo(&mut self) {
        self.0.history.redo();
    }

    /// Sets the idle periods to fast-forward through.
    pub fn set_pauses(&mut self, pauses: &[(SimTime, SimTime)]) {
        self.0.pacer.set_pauses(pauses);
    }

    /// Reaches `until` within `ms` milliseconds of playback, no matter what happens on the way.
    pub fn rush(&mut self, until: SimTime, ms: f64) {
        self.0.pacer.rush(self.0.display.now, until.into(), RealSpan::from_millis(ms));
    }

    /// Sets whether only messages that carry records are drawn, so that playback doesn't wait for the others.
    pub fn show_only_records(&mut self, only: bool) {
        self.0.pacer.only_records = only;
    }

    /// Sets the time at which playback stops. `None` lets it continue.
    pub fn stop_at(&mut self, moment: Option<SimTime>) {
        self.0.stop_at(moment);
    }

    /// Returns whether playback has reached the time set by `stop_at`.
    pub fn has_stopped(&self) -> bool {
        self.0.has_stopped()
    }

    /// Sets the speed. [`Speed::ONE`] is the default, so it hands the pace back to auto-tempo.
    pub fn set_speed(&mut self, speed: Speed) {
        self.0.pacer.set_speed(speed);
    }

    /// Sets the minimum rate in simulated seconds per real second, for when the user is interacting with a running
    /// tool. A speed chosen by the user overrides it.
    pub fn set_min_rate(&mut self, seconds: f64) {
        self.0.pacer.min_rate = Rate::times_real_time(seconds);
    }

    /// Turns auto-tempo on or off. It fast-forwards through idle time and slows down before notable events.
    pub fn set_auto_tempo(&mut self, auto: bool) {
        self.0.pacer.tempo.set_auto(auto);
    }

    /// Returns the record of how fast each part of history was played.
    pub fn ribbon(&self) -> &Ribbon {
        &self.0.history.ribbon
    }

    pub fn auto_tempo(&self) -> bool {
        self.0.pacer.tempo.is_auto()
    }

    pub fn pace(&self) -> Pace {
        if self.0.is_playing { self.0.pacer.tempo.pace() } else { Pace::Chosen }
    }

    /// Returns the current rate, in simulated seconds per real second.
    pub fn seconds_per_second(&self) -> f64 {
        self.0.pacer.tempo.rate().seconds_per_second()
    }

    /// Returns the rate at `speed`, in simulated seconds per real second.
    pub fn seconds_at(&self, speed: Speed) -> f64 {
        self.0.pacer.rate_at(speed).seconds_per_second()
    }

    /// Returns how long a typical hop takes on screen at the current rate, in milliseconds.
    pub fn hop_ms(&self) -> f64 {
        self.0.hop_on_screen().as_millis()
    }

    /// Returns the current waits, most important first.
    pub fn waits(&self) -> &[Wait] {
        &self.0.display.waits
    }

    /// Returns the real milliseconds played so far, not counting time spent waiting for the worker.
    pub fn played_ms(&self) -> f64 {
        self.0.played.as_millis()
    }

    /// Takes the breakpoint that playback has reached, if any.
    pub fn take_hit(&mut self) -> Option<Hit<String>> {
        self.0.outbox.breakpoint.take().map(|hit| *hit)
    }

    /// Takes the tool output that playback has reached since the last call.
    pub fn take_tool_output(&mut self) -> Vec<(u32, ToolOutputUpdate)> {
        std::mem::take(&mut self.0.outbox.tool_output)
    }

    /// Returns the timeline's history, which includes later events if playback is in the past.
    pub fn timeline(&self) -> &TimelineLog {
        &self.0.history.timeline
    }

    /// Returns the metrics over time.
    pub fn gauges(&self) -> &Gauges {
        &self.0.history.gauges
    }

    /// Returns the end of history, or `None` if playback is already there.
    pub fn tip(&self) -> Option<Position> {
        self.0.tip()
    }

    /// Returns the end of history, in microseconds.
    pub fn end(&self) -> f64 {
        self.0.end().as_micros()
    }

    /// Returns the number of the last log line loaded from earlier history. Lines up to that one aren't new.
    pub fn last_loaded_line(&self) -> u64 {
        self.0.display.log.last_old_line
    }

    /// Returns how long a typical network hop takes in the simulation.
    pub fn hop(&self) -> SimDuration {
        self.0.pacer.hop
    }

    pub fn scene(&self) -> &Scene {
        &self.0.display.scene
    }

    /// Returns a counter that changes whenever the stage's layout may have changed. See [`crate::scene::Delta::reshapes`].
    pub fn layout_version(&self) -> u64 {
        self.0.display.layout_version
    }

    /// Returns a counter that changes whenever the scene does.
    pub fn version(&self) -> u64 {
        self.0.display.scene_version
    }

    /// Returns the playback time, in microseconds since the simulation started.
    pub fn now(&self) -> f64 {
        self.0.display.now.as_micros()
    }

    /// Returns the position of the last step shown.
    pub fn position(&self) -> Position {
        self.0.display.position
    }

    /// Returns the messages in flight, oldest first.
    pub fn flights(&self) -> &[PacketView] {
        &self.0.display.traffic.in_flight
    }

    /// Returns the most recent messages, oldest first.
    pub fn messages(&self) -> &VecDeque<PacketView> {
        &self.0.display.traffic.recent
    }

    /// Returns the most recent event log lines with their numbers, oldest first.
    pub fn lines(&self) -> &VecDeque<(u64, Line)> {
        &self.0.display.log.lines
    }

    pub fn playing(&self) -> bool {
        self.0.is_playing
    }

    pub fn speed(&self) -> Speed {
        self.0.pacer.speed()
    }

    /// The session's tour. There is none once history has been changed before the tour's end.
    pub fn tour(&self) -> Option<&Tour> {
        self.0.pacer.tour.as_ref()
    }

    /// Sets the tour. Between its start and its end, the player follows its pace unless auto-tempo is off.
    pub fn set_tour(&mut self, tour: Option<Tour>) {
        self.0.pacer.tour = tour;
    }
}

/// The methods of [`Player`] that other crates need, but that aren't released.
pub trait PlayerExt {
    /// Loads the messages and log lines from before the scene, and the full history so far.
    fn load_past(&mut self, recent: StageFrame, history: TimelineDelta);

    /// Queues frames from the worker. `tip` is the end of history if it's after `computed`, and `done` marks the last
    /// batch for a request.
    fn receive_frames(&mut self, frames: Vec<StageFrame>, computed: Position, tip: Option<Position>, done: bool);

    /// Shows the result of a seek. Frames that were computed ahead but never shown aren't part of history.
    fn finish_seek(&mut self, result: SeekResult);

    /// Returns what a lesson's picture needs besides the scene.
    fn details(&self) -> Option<&StageDetails>;

    /// Returns what is going wrong at the playhead. It's empty if the player only gets released frames.
    fn situation(&self) -> &Situation;
}

impl PlayerExt for Player {
    fn load_past(&mut self, recent: StageFrame, history: TimelineDelta) {
        self.0.load_past(recent, history);
    }

    fn receive_frames(&mut self, frames: Vec<StageFrame>, computed: Position, tip: Option<Position>, done: bool) {
        self.0.receive(frames, computed, tip, done);
    }

    fn finish_seek(&mut self, result: SeekResult) {
        self.0.finish_seek(result);
    }

    fn details(&self) -> Option<&StageDetails> {
        self.0.display.details.as_deref()
    }

    fn situation(&self) -> &Situation {
        &self.0.display.situation
    }
}
