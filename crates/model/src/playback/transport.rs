//! Plays back the frames that the worker has computed, on the page's own clock.
//!
//! The worker runs ahead and sends frames, and the player shows each one at its simulated time. Playback never passes
//! what the worker has computed, so a slow worker slows the animation but blocks nothing. On pause, the worker rewinds
//! to the time on screen. A paused display therefore matches the simulation exactly, and a command or a step takes
//! effect where the user sees it.

use super::buffer::FrameBuffer;
use super::display::Display;
use super::frame::{Position, StageFrame, ToolOutputUpdate};
use super::history::History;
use super::pacer::Pacer;
use super::seeking::SeekResult;
use super::speed::HOP_MS;
use super::time::{Rate, RealSpan, SimInstant};
use crate::base::reports::Hit;
use crate::base::{SimDuration, SimTime};
use crate::scene::Scene;
use crate::timeline::TimelineDelta;

/// The most that one tick counts for, so that playback doesn't jump ahead after the tab has been suspended.
const MAX_TICK: RealSpan = RealSpan::from_millis(100.0);

/// Plays, stops, and seeks, by moving frames from the buffer to the display.
#[derive(Clone, Debug)]
pub(super) struct Transport {
    pub(super) display: Display,
    pub(super) history: History,
    pub(super) pacer: Pacer,
    pub(super) outbox: Outbox,
    pub(super) is_playing: bool,
    /// Whether the worker is seeking. Nothing new is shown until it has finished.
    pub(super) is_seeking: bool,
    /// The time played so far, not counting time spent waiting for the worker.
    pub(super) played: RealSpan,
    buffer: FrameBuffer,
    stop: Option<Stop>,
    /// The rate of the clock that drives playback, if it isn't our own.
    external_rate: Option<Rate>,
}

/// What playback has reached, until the page takes it.
#[derive(Clone, Debug, Default)]
pub(super) struct Outbox {
    pub(super) tool_output: Vec<(u32, ToolOutputUpdate)>,
    pub(super) breakpoint: Option<Box<Hit<String>>>,
}

/// Where playback stops.
#[derive(Clone, Copy, Debug)]
struct Stop {
    at: SimTime,
    /// Whether it's the tour's next key frame, where there's time to read the caption.
    is_next_step: bool,
}

impl Transport {
    pub(super) fn new(scene: Scene, position: Position, hop: SimDuration) -> Self {
        let now = SimInstant::from(position.at);
        let mut history = History::default();
        history.gauges.skip_to(now.as_micros());
        Self {
            display: Display { now, position, scene, ..Display::default() },
            history,
            pacer: Pacer::new(hop),
            outbox: Outbox::default(),
            is_playing: false,
            is_seeking: false,
            played: RealSpan::ZERO,
            buffer: FrameBuffer::empty_at(position),
            stop: None,
            external_rate: None,
        }
    }

    /// Loads the messages, log lines, and timeline from before the first scene.
    pub(super) fn load_past(&mut self, recent: StageFrame, timeline: TimelineDelta) {
        let position = self.display.position;
        self.show(recent);
        self.history.timeline.apply(timeline);
        self.display.position = position;
        self.display.refresh();
        self.display.log.mark_all_as_old();
    }

    /// Plays for `elapsed`. Returns the time that the worker should compute up to, if more frames are needed.
    pub(super) fn tick(&mut self, elapsed: RealSpan) -> Option<SimTime> {
        if !self.is_playing || self.is_seeking || self.has_stopped() {
            return None;
        }
        let elapsed = elapsed.clamp(RealSpan::ZERO, MAX_TICK);
        let now = self.display.now;
        let on_tour = self.pacer.follow_tour(now, elapsed, self.stop.is_some_and(|stop| stop.is_next_step));
        let target =
            on_tour.unwrap_or_else(|| self.pacer.follow_tempo(elapsed, &self.display, &self.buffer, &self.history));
        let reached = self.stop.map_or(target, |stop| target.min(stop.at.into())).min(self.buffer.end());
        if target > now {
            self.played += elapsed * ((reached - now) / (target - now));
        }
        self.history.ribbon.record(now, reached, self.pacer.actual_speed());
        self.show_until(reached);
        if self.outbox.breakpoint.is_some() || !self.buffer.can_request() {
            return None;
        }
        let until = self.pacer.frames_needed(&self.display, self.buffer.end())?;
        self.buffer.request(until)
    }

    /// Advances to `now` on an external clock.
    pub(super) fn follow(&mut self, now: SimInstant, rate: Rate) {
        self.external_rate = Some(rate);
        self.show_until(now.min(self.buffer.end()));
    }

    /// Queues frames from the worker. While paused, it shows them right away.
    pub(super) fn receive(
        &mut self,
        frames: Vec<StageFrame>,
        computed: Position,
        tip: Option<Position>,
        is_last: bool,
    ) {
        self.buffer.push(frames, computed, is_last);
        // The worker runs ahead, so it passes the end of history before playback does.
        self.history.tip = tip.or(self.tip().filter(|_| self.is_playing));
        if !self.is_playing && !self.is_seeking {
            self.show_all();
        }
    }

    /// Moves playback to the moment that the worker reached in a seek, an undo, or a branch switch.
    pub(super) fn finish_seek(&mut self, result: SeekResult) {
        let SeekResult { frame, tip, undone, branch, tour } = result;
        let now = SimInstant::from(frame.base.position.at);
        if let Some((timeline, undone)) = branch {
            self.history = History::of_branch(timeline, undone);
            self.pacer.tour = tour;
            self.display.scene_version += 1;
        }
        if let Some(events) = undone {
            self.history.undo(events, now);
        }
        self.history.tip = tip;
        self.history.gauges.skip_to(now.as_micros());

        // The result's changes are relative to the last frame that the worker sent.
        while let Some(skipped) = self.buffer.pop() {
            self.display.apply_unseen(skipped.base.delta);
            self.display.set_details(skipped.details);
            self.display.set_situation(skipped.situation);
        }
        self.buffer = FrameBuffer::empty_at(frame.base.position);
        self.is_seeking = false;

        self.pacer.tempo.reset();
        self.display.jump_to(now);
        self.show(frame);
        self.pacer.forget_messages();
        self.display.log.mark_all_as_old();
        self.display.refresh();
    }

    /// Discards everything after the first `events` events, including a tour that hasn't ended.
    pub(super) fn truncate(&mut self, events: u64) {
        let now = self.display.now;
        self.history.truncate(events, now);
        self.pacer.tour.take_if(|tour| now < tour.end().into());
    }

    pub(super) fn stop_at(&mut self, moment: Option<SimTime>) {
        if moment != self.stop.map(|stop| stop.at) {
            let next_step = self.pacer.tour.as_ref().and_then(|tour| tour.next_key(self.display.now.as_micros()));
            self.stop = moment.map(|at| Stop { at, is_next_step: next_step == Some(at) });
        }
    }

    pub(super) fn has_stopped(&self) -> bool {
        self.stop.is_some_and(|stop| self.display.now >= stop.at.into())
    }

    /// Returns the end of history, or `None` if playback is already there.
    pub(super) fn tip(&self) -> Option<Position> {
        let shown = self.display.position;
        self.history.tip.filter(|tip| (tip.steps, tip.at) > (shown.steps, shown.at))
    }

    /// Returns the time at which history ends.
    pub(super) fn end(&self) -> SimInstant {
        let now = self.display.now;
        self.history.tip.map_or(now, |tip| now.max(tip.at.into()))
    }

    pub(super) fn hop_on_screen(&self) -> RealSpan {
        if !self.is_playing {
            return RealSpan::from_millis(HOP_MS);
        }
        self.pacer.hop_on_screen(self.external_rate.unwrap_or(self.pacer.tempo.rate()))
    }

    fn show_all(&mut self) {
        self.show_until(self.buffer.end());
        while let Some(frame) = self.buffer.pop() {
            self.show(frame);
        }
        self.display.position = self.buffer.computed();
    }

    fn show_until(&mut self, now: SimInstant) {
        self.display.now = now;
        while let Some(frame) = self.buffer.pop_due(now) {
            self.sample_gauges(frame.base.position.at.into());
            self.show(frame);
        }
        self.sample_gauges(now);
        self.display.refresh();
    }

    fn sample_gauges(&mut self, at: SimInstant) {
        self.history.gauges.observe(&self.display.scene, at.as_micros());
    }

    fn show(&mut self, StageFrame { base: frame, details, situation }: StageFrame) {
        self.pacer.observe(&frame);
        self.outbox.tool_output.extend(frame.said);
        self.outbox.breakpoint = frame.hit.or(self.outbox.breakpoint.take());
        self.display.position = frame.position;
        self.display.apply(frame.delta);
        self.display.set_details(details);
        self.display.set_situation(situation);
        self.display.traffic.record(self.display.now, frame.sent, &frame.delayed, &frame.lost);
        self.display.log.extend(frame.lines);
        self.history.timeline.apply(frame.chapter);
    }
}
