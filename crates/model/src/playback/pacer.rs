//! Decides how far the playhead moves in a given real time, and how far ahead the worker should compute.

mod touring;

use super::buffer::FrameBuffer;
use super::display::Display;
use super::frame::Frame;
use super::history::History;
use super::speed::{HOP_MS, Speed};
use super::tempo::{self, Lookahead, Tempo};
use super::time::{Rate, RealSpan, SimInstant, SimSpan};
use crate::base::{SimDuration, SimTime, SortedSet};
use crate::scene::{PacketView, Wait};
use crate::tour::Tour;
use std::borrow::Cow;
use std::sync::Arc;

/// How far the worker stays ahead of playback.
const WORKER_LEAD: RealSpan = RealSpan::from_millis(160.0);

/// The worker's minimum lead with auto-tempo on. Auto-tempo has to know about notable events before they're shown.
const MIN_AUTO_LEAD: SimSpan = SimSpan::from_micros(50_000.0);

/// The worker's lead during a wait. Playback is about to cover it in a few seconds.
const WAIT_LEAD: SimSpan = SimSpan::from_micros(20e6);

/// How much to request at a time.
const REQUEST_SPAN: SimSpan = SimSpan::from_micros(2.5e6);

/// Above this rate, individual messages aren't visible, so the player requests `LONG_REQUEST_SPAN` at a time.
const LONG_REQUEST_RATE: Rate = Rate::times_real_time(10.0);

const LONG_REQUEST_SPAN: SimSpan = SimSpan::from_micros(10e6);

/// A message sent within this many hops counts as part of the activity on screen.
const NEAR_HOPS: f64 = 20.0;

/// The source host, the destination host, the API, and whether it's a response.
type MessageKind = (u32, u32, Arc<str>, bool);

#[derive(Clone, Debug)]
pub(super) struct Pacer {
    /// The duration of a typical network hop.
    pub(super) hop: SimDuration,
    pub(super) tempo: Tempo,
    pub(super) tour: Option<Tour>,
    /// The minimum rate, unless the user has chosen a speed.
    pub(super) min_rate: Rate,
    /// Whether only messages that carry records are drawn.
    pub(super) only_records: bool,
    speed: Speed,
    /// Idle periods in a lesson that playback fast-forwards through. `None` outside a lesson.
    pauses: Option<Vec<Wait>>,
    /// A moment to reach without slowing down for anything, and the minimum rate until then.
    rush: Option<(SimInstant, Rate)>,
    /// The kinds of messages seen since the last command.
    seen: SortedSet<MessageKind>,
}

impl Pacer {
    pub(super) fn new(hop: SimDuration) -> Self {
        Self {
            hop,
            tempo: Tempo::default(),
            tour: None,
            min_rate: Rate::ZERO,
            only_records: false,
            speed: Speed::ONE,
            pauses: None,
            rush: None,
            seen: SortedSet::new(),
        }
    }

    pub(super) fn speed(&self) -> Speed {
        self.speed
    }

    pub(super) fn set_speed(&mut self, speed: Speed) {
        self.speed = speed;
        self.tempo.on_speed_chosen(speed != Speed::ONE);
    }

    pub(super) fn set_pauses(&mut self, pauses: &[(SimTime, SimTime)]) {
        self.pauses = Some(pauses.iter().map(|(since, until)| Wait::pause(*since, *until)).collect());
        self.rush = None;
    }

    pub(super) fn rush(&mut self, now: SimInstant, until: SimInstant, within: RealSpan) {
        self.rush = Some((until, (until - now) / within));
    }

    pub(super) fn rate_at(&self, speed: Speed) -> Rate {
        self.nonzero_hop() / RealSpan::from_millis(HOP_MS) * speed.factor()
    }

    /// Returns how long a typical hop takes on screen at `rate`.
    pub(super) fn hop_on_screen(&self, rate: Rate) -> RealSpan {
        self.nonzero_hop() / rate.max(Rate::from_micros_per_milli(1e-6))
    }

    /// Returns the current rate as a multiple of the rate at 1×.
    pub(super) fn actual_speed(&self) -> f64 {
        self.tempo.rate() / self.rate_at(Speed::ONE)
    }

    /// Takes note of the commands and messages in a frame that's being shown.
    pub(super) fn observe(&mut self, frame: &Frame) {
        if let Some(command) = frame.news.filter(|event| event.is_command()) {
            self.tempo.on_command(frame.position.at.into(), command);
            self.forget_messages();
        }
        for packet in &frame.sent {
            if !packet.is_idle() && self.seen.insert(kind_of(packet)) {
                self.tempo.on_new_message();
            }
        }
    }

    /// Makes every kind of message count as new again.
    pub(super) fn forget_messages(&mut self) {
        self.seen.clear();
    }

    /// Returns the time that auto-tempo reaches after `elapsed`.
    pub(super) fn follow_tempo(
        &mut self,
        elapsed: RealSpan,
        display: &Display,
        buffer: &FrameBuffer,
        history: &History,
    ) -> SimInstant {
        let now = display.now;
        // A lesson lists its own pauses, and a user who chose a low speed wants to watch every message.
        let may_skip = self.pauses.is_none() && (self.tempo.controls_speed() || self.speed > Speed::ONE);
        let next_command = if may_skip { history.next_script_command(now) } else { None };
        if next_command.is_some() && self.new_message_is_near(now, buffer) {
            self.tempo.on_new_message();
        }
        let chosen = self.rate_at(self.speed);
        let lookahead = Lookahead {
            now,
            chosen: if self.tempo.controls_speed() { chosen.max(self.min_rate) } else { chosen },
            idle_for: self.idle_for(display, buffer),
            next_command,
            events: buffer.notable_events(),
            waits: &self.waits_and_pause(display),
        };
        let mut target = self.tempo.advance(elapsed, &lookahead);
        if let Some((until, rate)) = self.rush {
            target = target.max((now + rate * elapsed).min(until));
        }
        self.limit_to_tour_start(now, target)
    }

    /// Returns the time up to which playback needs frames, if it's running short of them.
    pub(super) fn frames_needed(&self, display: &Display, computed: SimInstant) -> Option<SimInstant> {
        let now = display.now;
        if let Some(tour) = self.active_tour(now) {
            return self.frames_needed_on_tour(tour, now, computed);
        }
        let lead = self.lead(display);
        if computed - now > lead * 0.5 {
            return None;
        }
        let request = if self.tempo.rate() > LONG_REQUEST_RATE { LONG_REQUEST_SPAN } else { REQUEST_SPAN };
        let until = (now + lead).min(computed.max(now) + lead.min(request));
        // Playback slows down after a command, so don't compute past it in fast-forward strides.
        let command = self.tempo.skip_target().filter(|command| *command > now);
        Some(self.limit_to_tour_start(now, command.map_or(until, |command| until.min(command))))
    }

    fn nonzero_hop(&self) -> SimSpan {
        self.hop.max(SimDuration(1)).into()
    }

    /// Returns how far the worker should stay ahead of playback.
    fn lead(&self, display: &Display) -> SimSpan {
        let chosen = self.rate_at(self.speed);
        if !self.tempo.is_auto() {
            return chosen * WORKER_LEAD;
        }
        let rush = self.rush.filter(|(until, _)| display.now < *until).map_or(Rate::ZERO, |(_, rate)| rate);
        let fastest = self.tempo.rate().max(chosen * tempo::IDLE_SPEEDUP).max(rush);
        let is_waiting = self.tempo.expects_fast_forward(&self.waits_and_pause(display), display.now);
        (fastest * WORKER_LEAD).max(if is_waiting { WAIT_LEAD } else { MIN_AUTO_LEAD })
    }

    /// Returns the current waits, plus the script's current pause if it's in one.
    fn waits_and_pause<'a>(&self, display: &'a Display) -> Cow<'a, [Wait]> {
        let now = display.now;
        let is_current =
            |pause: &&Wait| now >= pause.since.into() && pause.until.is_some_and(|until| now < until.into());
        match self.pauses.iter().flatten().find(is_current) {
            Some(pause) => display.waits.iter().chain([pause]).cloned().collect(),
            None => Cow::Borrowed(&display.waits),
        }
    }

    /// Returns whether a new kind of message will be sent within a few hops, such as the Produce request after a retry.
    fn new_message_is_near(&self, now: SimInstant, buffer: &FrameBuffer) -> bool {
        let until = now + SimSpan::from(self.hop) * NEAR_HOPS;
        let near = buffer.frames().take_while(|frame| until >= frame.position.at.into());
        near.flat_map(|frame| &frame.sent).any(|packet| !packet.is_idle() && !self.seen.contains(&kind_of(packet)))
    }

    /// Returns the time until the next known non-idle message is sent, or `None` if one is already in flight.
    fn idle_for(&self, display: &Display, buffer: &FrameBuffer) -> Option<SimSpan> {
        let is_idle = |packet: &PacketView| packet.is_idle() || self.only_records && !packet.is_record_traffic();
        if !display.traffic.in_flight.iter().all(is_idle) {
            return None;
        }
        let is_active = |frame: &&Frame| frame.news.is_some() || !frame.sent.iter().all(is_idle);
        let next = buffer.frames().find(is_active).map_or(buffer.end(), |frame| frame.position.at.into());
        Some((next - display.now).max(SimSpan::ZERO))
    }
}

fn kind_of(packet: &PacketView) -> MessageKind {
    (packet.from, packet.to, packet.api.clone(), packet.response)
}
