//! Auto-tempo, which varies the playback rate around the speed that the user chose.
//!
//! It only affects playback. The clock always shows simulated time. The rules are:
//!
//! - Messages travel at the chosen speed at first, so that the user can follow them. Once the same traffic has repeated
//!   for a while, playback speeds up, unless the user picked a speed.
//! - Playback fast-forwards through waits. A long wait takes about three seconds on screen, and a short one takes a
//!   third of its length.
//! - Playback slows down just before a notable event, but only for the first of its kind after each command.
//! - While the user is waiting for a tool's output, nothing slows playback down.
//!
//! A script's history is known in advance, so playback follows each kind of message once and then fast-forwards to the
//! next command. On a data center network, `run 4s` would otherwise take twenty minutes on screen.

use super::time::{Rate, RealSpan, SimInstant, SimSpan};
use crate::scene::{Wait, WaitKind};
use crate::timeline::{MarkKind, TimelineDelta};
use serde::{Deserialize, Serialize};

/// An event that's notable or that ends a wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NotableEvent {
    /// A process exited: a tool finished or a client closed.
    Ended,
    /// A controller became a candidate.
    Candidate,
    /// A producer received an acknowledgment after a long wait.
    Acknowledged,
    /// A timeline mark, which may be a command.
    Mark(MarkKind),
    /// A producer failed to deliver records.
    GivenUp,
}

/// The current playback mode.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Pace {
    /// Slow enough to follow messages.
    #[default]
    Chosen,
    /// Fast-forwarding through a wait.
    Hurries,
    /// Slow motion for a notable event.
    Slow,
}

/// How long a wait takes on screen.
const WAIT_TIME: RealSpan = RealSpan::from_millis(3_000.0);

/// The minimum rate during a wait, so that a short one passes quickly.
const MIN_WAIT_RATE: Rate = Rate::times_real_time(3.0);

/// The minimum screen time for the rest of a wait whose end has just become known.
const MIN_REMAINING_TIME: RealSpan = RealSpan::from_millis(800.0);

/// While a wait's end is unknown, playback accelerates. Every `GROWTH_TIME`, it covers as much as it has since the wait
/// started.
const GROWTH_TIME: RealSpan = RealSpan::from_millis(500.0);

/// The highest rate that this acceleration reaches.
const MAX_GROWTH_RATE: Rate = Rate::times_real_time(3.0);

/// After this long, playback assumes that the wait won't end and stops fast-forwarding.
const FAST_FORWARD_TIMEOUT: RealSpan = RealSpan::from_millis(6_000.0);

/// How long to fast-forward after a fault even if nothing is waiting yet, since the affected hosts haven't noticed it.
const DETECTION_TIME: RealSpan = RealSpan::from_millis(4_000.0);

/// The maximum rate.
const MAX_RATE: Rate = Rate::times_real_time(100.0);

/// The slow-motion factor for notable events.
const SLOW_MOTION_FACTOR: f64 = 0.25;

/// How long before a notable event the slowdown starts, on screen.
const LEAD_TIME: RealSpan = RealSpan::from_millis(400.0);

/// The speedup while only heartbeats and empty fetches are in flight.
pub(super) const IDLE_SPEEDUP: f64 = 8.0;

/// The minimum screen time for the final approach to the next message.
const APPROACH_TIME: RealSpan = RealSpan::from_millis(120.0);

/// After this much of the same traffic at the chosen speed, the traffic is familiar and playback speeds up.
const FAMILIAR_DELAY: RealSpan = RealSpan::from_millis(8_000.0);

/// The speedup for familiar traffic.
const FAMILIAR_SPEEDUP: f64 = 4.0;

/// How long playback takes to reach `FAMILIAR_SPEEDUP`.
const FAMILIAR_RAMP_TIME: RealSpan = RealSpan::from_millis(4_000.0);

/// In scripted history, playback skips to the next command after this long without a new kind of message.
const REPEATED_TIME: RealSpan = RealSpan::from_millis(1_800.0);

/// How long a skip takes on screen.
const SKIP_TIME: RealSpan = RealSpan::from_millis(1_500.0);

/// Playback only skips if reaching the next command would otherwise take longer than this.
const SKIP_THRESHOLD: RealSpan = RealSpan::from_millis(10_000.0);

/// While a tool is running, playback is at least real time.
const MIN_TOOL_RATE: Rate = Rate::times_real_time(1.0);

/// Once the time of a tool's output is known, playback gets there within this long.
const TOOL_TIME: RealSpan = RealSpan::from_millis(700.0);

/// The minimum screen time for the final approach to a tool's output.
const TOOL_APPROACH_TIME: RealSpan = RealSpan::from_millis(150.0);

/// A tool that hasn't finished after this long never will. Kafka's tools time out after a
/// minute.
const TOOL_TIMEOUT: SimSpan = SimSpan::from_micros(150e6);

/// The time to reach the target rate when speeding up.
const ACCELERATION_TIME: RealSpan = RealSpan::from_millis(240.0);

/// The time to reach the target rate when slowing down.
const BRAKING_TIME: RealSpan = RealSpan::from_millis(80.0);

/// How long a speed that the user just picked overrides everything else.
const OVERRIDE_TIME: RealSpan = RealSpan::from_millis(5_000.0);

#[derive(Clone, Debug)]
pub(super) struct Tempo {
    /// Whether auto-tempo is on.
    auto: bool,
    rate: Rate,
    pace: Pace,
    /// Whether the speed differs from the default, and for how long the user's last pick overrides everything.
    is_chosen: bool,
    override_left: RealSpan,
    /// A forced slowdown: the time remaining, and the fraction of the chosen speed.
    slowdown: (RealSpan, f64),
    /// The remaining time to fast-forward after a fault.
    detection_left: RealSpan,
    /// The wait being fast-forwarded.
    fast_forward: Option<FastForward>,
    /// The wait for a tool's output being fast-forwarded.
    tool_wait: Option<FastForward>,
    /// The time since the last notable event or wait.
    uneventful_for: RealSpan,
    /// The part of `uneventful_for` since a new kind of message was last sent.
    repeating_for: RealSpan,
    /// While skipping to the script's next command, that command's time and the playback rate.
    skip: Option<(SimInstant, Rate)>,
    /// The notable events shown since the last command.
    shown: Vec<NotableEvent>,
    /// The time of the last notable event shown.
    last_event_at: Option<SimInstant>,
    /// Waits that playback stopped fast-forwarding because they didn't end.
    abandoned: Vec<WaitKind>,
}

/// A wait that playback is fast-forwarding through.
#[derive(Clone, Copy, Debug)]
struct FastForward {
    /// The playback time when the fast-forward started.
    from: SimInstant,
    /// The time spent fast-forwarding.
    spent: RealSpan,
    /// The time of the event that ends the wait, once it's computed, and the rate needed to reach it on schedule.
    end: Option<(SimInstant, Rate)>,
}

/// What's ahead of playback.
#[derive(Clone, Copy, Debug)]
pub(super) struct Lookahead<'a, N> {
    /// The playback time.
    pub(super) now: SimInstant,
    /// The chosen speed.
    pub(super) chosen: Rate,
    /// The time until the next non-idle message is sent, or `None` if one is already in flight.
    pub(super) idle_for: Option<SimSpan>,
    /// In scripted history, the time of the script's next command or its end.
    pub(super) next_command: Option<SimInstant>,
    /// The notable events computed so far, with their times, in order.
    pub(super) events: N,
    pub(super) waits: &'a [Wait],
}

impl Default for Tempo {
    fn default() -> Self {
        Self {
            auto: true,
            rate: Rate::ZERO,
            pace: Pace::Chosen,
            is_chosen: false,
            override_left: RealSpan::ZERO,
            slowdown: (RealSpan::ZERO, 1.0),
            detection_left: RealSpan::ZERO,
            fast_forward: None,
            tool_wait: None,
            uneventful_for: RealSpan::ZERO,
            repeating_for: RealSpan::ZERO,
            skip: None,
            shown: Vec::new(),
            last_event_at: None,
            abandoned: Vec::new(),
        }
    }
}

impl NotableEvent {
    /// Returns the most notable event in a timeline delta.
    pub fn of(timeline_delta: &TimelineDelta) -> Option<Self> {
        let marks = timeline_delta.marks.iter().filter(|mark| !mark.is_internal()).map(|mark| Self::Mark(mark.kind));
        Self::greatest(marks)
    }

    /// Of several simultaneous events, returns the one that slows playback the most.
    pub fn greatest(events: impl IntoIterator<Item = Self>) -> Option<Self> {
        events.into_iter().max_by_key(|event| event.weight())
    }

    fn weight(self) -> u8 {
        let (duration, factor) = self.slowdown();
        match factor < 1.0 {
            _ if self.is_command() => 4,
            true if duration > RealSpan::from_millis(1_000.0) => 3,
            true => 2,
            false => u8::from(duration > RealSpan::ZERO),
        }
    }

    /// Returns whether this is a command.
    pub(super) fn is_command(self) -> bool {
        matches!(self, Self::Mark(kind) if kind.is_command())
    }

    /// Returns how long playback slows down for this event, and the fraction of the chosen speed.
    fn slowdown(self) -> (RealSpan, f64) {
        use crate::timeline::MarkKind::{Assigned, Broken, Controller, Cut, Election, Halted, NoLeader, Unfenced};
        match self {
            // Show a command's effects at the chosen speed.
            _ if self.is_command() => (RealSpan::from_millis(1_000.0), 1.0),
            Self::Mark(Assigned | Broken | Controller | Cut | Election | Halted | NoLeader) | Self::GivenUp => {
                (RealSpan::from_millis(2_000.0), SLOW_MOTION_FACTOR)
            }
            // The votes follow right away, and the user should see them.
            Self::Candidate => (RealSpan::from_millis(1_000.0), 1.0),
            Self::Ended | Self::Mark(Unfenced) => (RealSpan::ZERO, 1.0),
            Self::Mark(_) | Self::Acknowledged => (RealSpan::from_millis(1_000.0), SLOW_MOTION_FACTOR),
        }
    }
}

/// Returns `None` if playback shouldn't fast-forward through this wait. Otherwise, returns its end time if that's
/// known.
fn skippable_until(wait: &Wait, now: SimInstant) -> Option<Option<SimInstant>> {
    let until = wait.until.map(SimInstant::from).filter(|until| *until > now);
    let is_old = now > SimInstant::from(wait.since) + SimSpan::from_micros(1e6);
    match &wait.kind {
        // These last until the user intervenes.
        WaitKind::NoLeader { .. } | WaitKind::ZooKeeperLeader { has_majority: false } => None,
        // A race is short and worth watching.
        WaitKind::Race => None,
        WaitKind::BrokerSilent { .. }
        | WaitKind::MemberSilent { .. }
        | WaitKind::NotPolling { .. }
        | WaitKind::Election { .. }
        | WaitKind::Pause => Some(until),
        // A slow replica lags constantly, so ignore the first second.
        WaitKind::ReplicaBehind { .. } => is_old.then_some(until),
        WaitKind::AwaitingAck { .. } => is_old.then_some(None),
        WaitKind::Rebalance { missing, .. } if missing.is_empty() => Some(until),
        WaitKind::Rebalance { .. }
        | WaitKind::ZooKeeperLeader { .. }
        | WaitKind::Failover { .. }
        | WaitKind::BrokerStarting { .. }
        | WaitKind::BrokerStopping { .. }
        | WaitKind::CatchingUp { .. } => Some(None),
        // `wait_for_tool` sets the pace for tools.
        WaitKind::Tool { .. } => None,
    }
}

impl Tempo {
    /// Records that the user picked a speed. Any speed applies unchanged for a few seconds, but only one that `differs`
    /// from the default keeps overriding the pace after that.
    pub(super) fn on_speed_chosen(&mut self, differs: bool) {
        self.is_chosen = differs;
        self.override_left = OVERRIDE_TIME;
        self.fast_forward = None;
        self.slowdown = (RealSpan::ZERO, 1.0);
        self.skip = None;
    }

    pub(super) fn is_auto(&self) -> bool {
        self.auto
    }

    /// Returns whether auto-tempo is on and the user hasn't picked a speed.
    pub(super) fn controls_speed(&self) -> bool {
        self.auto && !self.is_chosen
    }

    /// Turns auto-tempo on or off.
    pub(super) fn set_auto(&mut self, auto: bool) {
        self.auto = auto;
        self.override_left = RealSpan::ZERO;
        self.skip = None;
    }

    /// Resets the state after a seek.
    pub(super) fn reset(&mut self) {
        let Self { auto, is_chosen, override_left, .. } = *self;
        *self = Self { auto, is_chosen, override_left, ..Self::default() };
    }

    /// Advances by `elapsed` and returns the new playback time.
    pub(super) fn advance<N>(&mut self, elapsed: RealSpan, lookahead: &Lookahead<'_, N>) -> SimInstant
    where
        N: Iterator<Item = (SimInstant, NotableEvent)> + Clone,
    {
        let Lookahead { now, chosen, .. } = *lookahead;
        self.override_left = (self.override_left - elapsed).max(RealSpan::ZERO);
        if !self.auto || self.override_left > RealSpan::ZERO {
            self.rate = chosen;
            self.pace = Pace::Chosen;
            return now + chosen * elapsed;
        }
        if let Some(to) = self.wait_for_tool(elapsed, lookahead) {
            return to;
        }
        self.detection_left = (self.detection_left - elapsed).max(RealSpan::ZERO);
        let (duration, factor) = self.slowdown;
        if duration > RealSpan::ZERO {
            self.slowdown.0 = duration - elapsed;
            self.rate = chosen * factor;
            self.pace = if factor < 1.0 { Pace::Slow } else { Pace::Chosen };
            return now + self.rate * elapsed;
        }
        let next = self.next_event(lookahead);
        let target = self.target_rate(elapsed, lookahead, next.map(|(at, _)| at));
        self.rate = if self.rate > Rate::ZERO { self.rate } else { chosen };
        let span = if target < self.rate { BRAKING_TIME } else { ACCELERATION_TIME };
        self.rate += (target - self.rate) * (elapsed / span).min(1.0);
        let is_fast_forwarding = self.fast_forward.is_some() || self.skip.is_some();
        self.pace = if is_fast_forwarding && self.rate > chosen * 1.5 { Pace::Hurries } else { Pace::Chosen };
        let to = now + self.rate * elapsed;
        let Some((at, event)) = next else { return to };
        let (duration, factor) = event.slowdown();
        let lead = if duration > RealSpan::ZERO { chosen * factor * LEAD_TIME } else { SimSpan::ZERO };
        if at - lead > to {
            return to;
        }
        self.on_event(at, event);
        (at - lead).clamp(now, to)
    }

    /// Runs at the rate set by a tour.
    pub(super) fn follow(&mut self, rate: Rate, pace: Pace) {
        self.reset();
        self.rate = rate;
        self.pace = pace;
        self.override_left = RealSpan::ZERO;
    }

    /// Fast-forwards to a tool's output, if a tool is running.
    fn wait_for_tool<N>(&mut self, elapsed: RealSpan, lookahead: &Lookahead<'_, N>) -> Option<SimInstant>
    where
        N: Iterator<Item = (SimInstant, NotableEvent)> + Clone,
    {
        let Lookahead { now, chosen, .. } = *lookahead;
        let tools = || lookahead.waits.iter().filter(|wait| matches!(wait.kind, WaitKind::Tool { .. }));
        if !tools().any(|wait| now < SimInstant::from(wait.since) + TOOL_TIMEOUT) {
            self.tool_wait = None;
            return None;
        }
        let mut fast_forward = self.tool_wait.unwrap_or(FastForward { from: now, spent: RealSpan::ZERO, end: None });
        let end =
            lookahead.events.clone().find(|(at, event)| *at > now && *event == NotableEvent::Ended).map(|(at, _)| at);
        if end != fast_forward.end.map(|(end, _)| end) {
            fast_forward.end =
                end.map(|end| (end, (end - now) / (TOOL_TIME - fast_forward.spent).max(TOOL_APPROACH_TIME)));
        }
        fast_forward.spent += elapsed;
        self.tool_wait = Some(fast_forward);
        // Until the output is in sight, accelerate: every half second covers as much as the wait has so far.
        let rate = fast_forward.end.map_or((now - fast_forward.from) / GROWTH_TIME, |(_, rate)| rate);
        let min_rate = chosen.max(MIN_TOOL_RATE);
        self.rate = rate.clamp(min_rate, min_rate.max(MAX_RATE));
        self.pace = if self.rate > chosen * 1.5 { Pace::Hurries } else { Pace::Chosen };
        Some(now + self.rate * elapsed)
    }

    /// Returns the next notable event and its time. If several coincide, returns the most notable.
    fn next_event<N: Iterator<Item = (SimInstant, NotableEvent)> + Clone>(
        &self,
        lookahead: &Lookahead<'_, N>,
    ) -> Option<(SimInstant, NotableEvent)> {
        let from = self.last_event_at.map_or(lookahead.now, |last| last.max(lookahead.now));
        let mut ahead = lookahead.events.clone().filter(|(at, event)| *at > from && !self.shown.contains(event));
        let (at, first) = ahead.next()?;
        let simultaneous = ahead.take_while(|(other, _)| *other == at).map(|(_, event)| event);
        Some((at, NotableEvent::greatest([first].into_iter().chain(simultaneous))?))
    }

    /// Records that playback reached a notable event.
    fn on_event(&mut self, at: SimInstant, event: NotableEvent) {
        self.last_event_at = Some(at);
        self.abandoned.clear();
        self.detection_left = RealSpan::ZERO;
        if event.is_command() {
            self.shown.clear();
            if matches!(event, NotableEvent::Mark(MarkKind::Fault | MarkKind::Crash)) {
                self.detection_left = DETECTION_TIME;
            }
        } else if event != NotableEvent::Ended {
            self.shown.push(event);
        }
        self.slowdown = event.slowdown();
        self.fast_forward = None;
        self.uneventful_for = RealSpan::ZERO;
        self.repeating_for = RealSpan::ZERO;
        self.skip = None;
    }

    /// Records the first message of its kind since the last command.
    pub(super) fn on_new_message(&mut self) {
        self.repeating_for = RealSpan::ZERO;
    }

    /// Returns the time of the script command that playback is skipping to.
    pub(super) fn skip_target(&self) -> Option<SimInstant> {
        self.skip.map(|(until, _)| until)
    }

    /// Records a command run at the current playback time.
    pub(super) fn on_command(&mut self, at: SimInstant, event: NotableEvent) {
        if self.last_event_at.is_none_or(|last| at > last) {
            self.on_event(at, event);
        }
    }

    /// Returns the target rate. `next` is the time of the next notable event.
    fn target_rate<N>(&mut self, elapsed: RealSpan, lookahead: &Lookahead<'_, N>, next: Option<SimInstant>) -> Rate {
        let Lookahead { now, chosen, waits, .. } = *lookahead;
        let is_active = |wait: &&Wait| !self.abandoned.contains(&wait.kind);
        let skippable: Vec<_> = waits
            .iter()
            .filter(is_active)
            .filter_map(|wait| Some((SimInstant::from(wait.since), skippable_until(wait, now)?)))
            .collect();
        if skippable.is_empty() && self.detection_left == RealSpan::ZERO {
            self.fast_forward = None;
            return self.uneventful_rate(elapsed, lookahead);
        }
        self.uneventful_for = RealSpan::ZERO;
        self.repeating_for = RealSpan::ZERO;
        self.skip = None;
        let mut fast_forward = self.fast_forward.unwrap_or(FastForward { from: now, spent: RealSpan::ZERO, end: None });
        // The wait that ends first sets the speed. Use its full length, so that events along the way don't stretch it.
        let known = skippable.into_iter().filter_map(|(since, until)| Some((since, until?)));
        if let Some((since, until)) = known.min_by(|(_, a), (_, b)| a.as_micros().total_cmp(&b.as_micros())) {
            fast_forward.spent += elapsed;
            self.fast_forward = Some(fast_forward);
            return ((until - since) / WAIT_TIME).clamp(chosen.max(MIN_WAIT_RATE), MAX_RATE.max(chosen));
        }
        if next != fast_forward.end.map(|(end, _)| end) {
            let remaining = (WAIT_TIME - fast_forward.spent).max(MIN_REMAINING_TIME);
            // There's nothing to watch while a group waits for its members.
            let is_idle = waits.iter().all(|wait| matches!(wait.kind, WaitKind::Rebalance { .. }));
            let slowest = if is_idle { MIN_WAIT_RATE } else { Rate::ZERO };
            fast_forward.end = next.map(|end| (end, ((end - now) / remaining).max(slowest)));
        }
        fast_forward.spent += elapsed;
        self.fast_forward = Some(fast_forward);
        if let Some((_, rate)) = fast_forward.end {
            return rate.clamp(chosen, MAX_RATE.max(chosen));
        }
        if fast_forward.spent > FAST_FORWARD_TIMEOUT {
            self.abandoned = waits.iter().map(|wait| wait.kind.clone()).collect();
            self.fast_forward = None;
            self.detection_left = RealSpan::ZERO;
            return chosen;
        }
        ((now - fast_forward.from) / GROWTH_TIME).clamp(chosen, MAX_GROWTH_RATE.max(chosen))
    }

    /// Returns the target rate when there are no waits.
    fn uneventful_rate<N>(&mut self, elapsed: RealSpan, lookahead: &Lookahead<'_, N>) -> Rate {
        let Lookahead { now, chosen, idle_for, next_command, .. } = *lookahead;
        self.uneventful_for += elapsed;
        self.repeating_for += elapsed;
        let familiarity = ((self.uneventful_for - FAMILIAR_DELAY) / FAMILIAR_RAMP_TIME).clamp(0.0, 1.0);
        let min_rate = if self.is_chosen { chosen } else { chosen * (1.0 + (FAMILIAR_SPEEDUP - 1.0) * familiarity) };
        let up_to =
            |max_rate: Rate| idle_for.map_or(min_rate, |idle_for| (idle_for / APPROACH_TIME).clamp(min_rate, max_rate));
        self.skip = self.skip.filter(|(until, _)| next_command == Some(*until));
        if let Some((_, rate)) = self.skip {
            return rate;
        }
        // Lower the threshold for a chosen speed. Otherwise, a higher speed could avoid the skip and end up slower.
        let threshold = if self.is_chosen { SKIP_TIME } else { SKIP_THRESHOLD * FAMILIAR_SPEEDUP };
        let is_worth_skipping = |until: &SimInstant| *until - now > chosen * threshold;
        let Some(until) = next_command.filter(is_worth_skipping) else { return up_to(chosen * IDLE_SPEEDUP) };
        if self.repeating_for > REPEATED_TIME {
            self.skip = Some((until, ((until - now) / SKIP_TIME).min(MAX_RATE.max(chosen))));
        }
        let target = up_to(MIN_WAIT_RATE.max(chosen * IDLE_SPEEDUP));
        // Brake immediately at this speed, or the next message would be over before the user sees it.
        self.rate = self.rate.min(target);
        target
    }

    /// Returns whether playback is fast-forwarding through a wait or is about to.
    pub(super) fn expects_fast_forward(&self, waits: &[Wait], now: SimInstant) -> bool {
        let is_skippable = |wait: &Wait| !self.abandoned.contains(&wait.kind) && skippable_until(wait, now).is_some();
        self.override_left == RealSpan::ZERO
            && (self.tool_wait.is_some() || self.detection_left > RealSpan::ZERO || waits.iter().any(is_skippable))
    }

    pub(super) fn pace(&self) -> Pace {
        self.pace
    }

    pub(super) fn rate(&self) -> Rate {
        self.rate
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::{EventId, SimTime, TopicPartition};
    use crate::stage::Selection;
    use crate::timeline::Mark;

    /// Simulated microseconds per real millisecond at 1× on the teaching network.
    const CHOSEN: f64 = 25_000.0 / 700.0;
    const ELECTION: NotableEvent = NotableEvent::Mark(MarkKind::Election);

    /// Plays one 16 ms frame and returns how far playback advanced.
    fn frame(
        tempo: &mut Tempo,
        now: f64,
        idle_for: Option<f64>,
        events: &[(f64, NotableEvent)],
        waits: &[Wait],
    ) -> f64 {
        let events = events.iter().map(|(at, event)| (SimInstant::from_micros(*at), *event));
        let now = SimInstant::from_micros(now);
        let chosen = Rate::from_micros_per_milli(CHOSEN);
        let lookahead =
            Lookahead { now, chosen, idle_for: idle_for.map(SimSpan::from_micros), next_command: None, events, waits };
        (tempo.advance(RealSpan::from_millis(16.0), &lookahead) - now).as_micros()
    }

    fn assert_near(actual: f64, expected: f64) {
        assert!((actual / expected - 1.0).abs() < 1e-6, "expected {expected}, found {actual}");
    }

    fn silent_broker_wait(since: u64, until: u64) -> Wait {
        let (kind, setting) = (WaitKind::BrokerSilent { broker: 2 }, Some("broker.session.timeout.ms"));
        Wait { kind, since: SimTime(since), until: Some(SimTime(until)), setting, overdue: false }
    }

    #[test]
    fn a_healthy_cluster_only_speeds_up_between_messages() {
        let mut tempo = Tempo::default();
        assert_eq!(frame(&mut tempo, 0.0, None, &[], &[]), 16.0 * CHOSEN, "a message is in flight");
        let far = (0..120).map(|_| frame(&mut tempo, 0.0, Some(9e6), &[], &[])).last().expect("frames");
        assert!((far / (16.0 * CHOSEN) - IDLE_SPEEDUP).abs() < 0.01, "{far}");
        let near = (0..120).map(|_| frame(&mut tempo, 0.0, Some(CHOSEN * 240.0), &[], &[])).last().expect("frames");
        assert!((near / (16.0 * CHOSEN) - 2.0).abs() < 0.01, "{near}");
        assert_eq!(tempo.pace(), Pace::Chosen);
    }

    #[test]
    fn repeated_traffic_speeds_up_unless_a_speed_was_chosen() {
        let after_fifteen_seconds = |tempo: &mut Tempo| {
            let speeds = (0..940).map(|_| frame(tempo, 0.0, None, &[], &[]) / 16.0 / CHOSEN);
            let speeds: Vec<f64> = speeds.collect();
            assert_eq!(speeds[400], 1.0, "playback starts slow enough to follow");
            speeds[939]
        };
        let mut tempo = Tempo::default();
        assert!((after_fifteen_seconds(&mut tempo) - FAMILIAR_SPEEDUP).abs() < 0.01);
        tempo.reset();
        assert!((after_fifteen_seconds(&mut tempo) - FAMILIAR_SPEEDUP).abs() < 0.01);
        tempo.on_speed_chosen(true);
        assert_eq!(after_fifteen_seconds(&mut tempo), 1.0);
    }

    #[test]
    fn a_long_wait_takes_three_seconds_on_screen() {
        for seconds in [9.0, 45.0] {
            let (mut tempo, mut now, mut frames) = (Tempo::default(), 0.0, 0);
            let until = seconds * 1e6;
            while now < until {
                now += frame(&mut tempo, now, None, &[(until + 1e6, ELECTION)], &[silent_broker_wait(0, until as u64)]);
                frames += 1;
            }
            assert!((3_000.0..3_400.0).contains(&(f64::from(frames) * 16.0)), "{seconds} s in {frames} frames");
            assert_eq!(tempo.pace(), Pace::Hurries);
        }
    }

    #[test]
    fn slows_down_only_for_the_first_notable_event_of_a_kind() {
        let (mut tempo, events) = (Tempo::default(), [(5e6, ELECTION), (6e6, ELECTION)]);
        let mut now = 0.0;
        while tempo.pace() != Pace::Slow {
            let wait = [silent_broker_wait(0, 9_000_000)];
            now += frame(&mut tempo, now, None, &events, &wait);
            assert!(now < 5e6, "playback overshot the event");
        }
        assert!(now > 4.99e6, "{now}");
        assert_near(frame(&mut tempo, now, None, &events, &[]), 16.0 * CHOSEN * SLOW_MOTION_FACTOR);
        let slow = (0..200).take_while(|_| {
            now += frame(&mut tempo, now, None, &events, &[]);
            tempo.pace() == Pace::Slow
        });
        assert!((115..130).contains(&slow.count()), "two seconds");
        while now < 7e6 {
            now += frame(&mut tempo, now, None, &events, &[silent_broker_wait(0, 9_000_000)]);
            assert_ne!(tempo.pace(), Pace::Slow, "the second event of a kind is not notable");
        }
        tempo.on_command(SimInstant::from_micros(now), NotableEvent::Mark(MarkKind::Crash));
        assert!(tempo.shown.is_empty(), "a command makes it notable again");
    }

    #[test]
    fn stops_fast_forwarding_a_wait_that_never_ends() {
        let wait = open_ended_wait(WaitKind::BrokerStarting { broker: 2 });
        let (mut tempo, mut now) = (Tempo::default(), 0.0);
        let paces: Vec<Pace> = (0..1_000)
            .map(|_| {
                now += frame(&mut tempo, now, None, &[], std::slice::from_ref(&wait));
                tempo.pace()
            })
            .collect();
        assert_eq!((paces[300], paces[999]), (Pace::Hurries, Pace::Chosen));
        assert!(now < 20e6, "{now}");
        assert!(!tempo.expects_fast_forward(&[wait], SimInstant::from_micros(now)));
    }

    fn open_ended_wait(kind: WaitKind) -> Wait {
        Wait { kind, since: SimTime(0), until: None, setting: None, overdue: false }
    }

    /// Returns the screen time in milliseconds to reach a tool's output at `end`, with an election on the way. The
    /// output is computed `ahead` microseconds in advance.
    fn screen_time_to_output(end: f64, ahead: f64) -> f64 {
        let wait = open_ended_wait(WaitKind::Tool { name: "kafka-topics".into(), host: 9 });
        let (mut tempo, mut now, mut frames) = (Tempo::default(), 0.0, 0);
        while now < end {
            let events = [(end / 2.0, ELECTION), (end, NotableEvent::Ended)];
            let known = events.iter().take_while(|(at, _)| *at < now + ahead).count();
            now += frame(&mut tempo, now, None, &events[..known], std::slice::from_ref(&wait));
            frames += 1;
        }
        f64::from(frames) * 16.0
    }

    #[test]
    fn tool_output_takes_under_a_second_and_a_timeout_under_three() {
        assert!(screen_time_to_output(0.3e6, 2.5e6) < 400.0);
        assert!(screen_time_to_output(5e6, 2.5e6) < 2_000.0, "{}", screen_time_to_output(5e6, 2.5e6));
        assert!(screen_time_to_output(60e6, 20e6) < 3_000.0, "{}", screen_time_to_output(60e6, 20e6));
    }

    #[test]
    fn stops_fast_forwarding_a_tool_that_never_finishes() {
        let wait = open_ended_wait(WaitKind::Tool { name: "kafka-topics".into(), host: 9 });
        let (mut tempo, mut now) = (Tempo::default(), 0.0);
        for _ in 0..1_000 {
            now += frame(&mut tempo, now, None, &[], std::slice::from_ref(&wait));
        }
        assert!((150e6..160e6).contains(&now), "{now}");
        assert_eq!(tempo.pace(), Pace::Chosen);
    }

    #[test]
    fn a_chosen_speed_overrides_auto_tempo_for_a_while() {
        let mut tempo = Tempo::default();
        tempo.on_speed_chosen(true);
        let wait = [silent_broker_wait(0, 9_000_000)];
        let speeds: Vec<f64> = (0..400).map(|_| frame(&mut tempo, 1e6, None, &[], &wait)).collect();
        assert_near(speeds[300], 16.0 * CHOSEN);
        assert!(speeds[399] > 800.0 * CHOSEN, "{}", speeds[399]);
        tempo.auto = false;
        assert_eq!(frame(&mut tempo, 0.0, Some(9e6), &[], &wait), 16.0 * CHOSEN);
    }

    #[test]
    fn the_most_notable_of_simultaneous_events_wins() {
        let mark = |kind| Mark {
            id: EventId(1),
            at: SimTime(1),
            kind,
            text: String::new(),
            about: None,
            detail: crate::timeline::MarkDetail::None,
        };
        let marks = vec![mark(MarkKind::IsrShrinks), mark(MarkKind::Election), mark(MarkKind::Fenced)];
        assert_eq!(NotableEvent::of(&TimelineDelta { marks, ..TimelineDelta::default() }), Some(ELECTION));
        let internal = Some(Selection::Partition(TopicPartition::new("__consumer_offsets", 0)));
        let marks = vec![Mark { about: internal, ..mark(MarkKind::Election) }];
        assert_eq!(
            NotableEvent::of(&TimelineDelta { marks, ..TimelineDelta::default() }),
            None,
            "internal topics are not notable"
        );
    }
}
