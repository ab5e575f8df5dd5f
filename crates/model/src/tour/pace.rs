//! The pace of a tour: a piecewise-linear map between simulated time and screen time.
//!
//! The pace changes how fast time passes, never when a message leaves or arrives. Time slows down while a message is in
//! flight and skips ahead between messages, so a timeout shows its heartbeats and little else.

use super::TourStep;
use crate::base::{SimDuration, SimTime, Sort};
use crate::scene::{Channel, Signal};
use serde::{Deserialize, Serialize};

/// The most screen time from one key frame to the next, in milliseconds.
pub const MAX_STEP_MS: f64 = 6_000.0;

/// The screen time of a flight, the first time that its kind appears in a step.
const FIRST_FLIGHT_MS: f64 = 1_000.0;

/// The screen time of a flight whose kind has already appeared in the step.
const REPEAT_FLIGHT_MS: f64 = 350.0;

/// The most screen time that a step spends on repeats.
const MAX_REPEATS_MS: f64 = 2_200.0;

/// A step shows this many repeated heartbeats even if everything else in it has to speed up.
const MIN_HEARTBEATS: usize = 3;

/// The most screen time that a hop takes while there's nothing to follow.
const MAX_IDLE_HOP_MS: f64 = 250.0;

/// The most screen time that a step spends with nothing to follow.
const MAX_IDLE_MS: f64 = 3_200.0;

/// How long the effect of an event or a message takes to animate, in hops.
const EFFECT_HOPS: f64 = 0.5;

/// A message that the stage shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Flight {
    /// When it leaves.
    pub sent: SimTime,
    /// When it arrives.
    pub arrives: SimTime,
    /// Its channel, its signal, and whether it's a response. Flights of one kind look alike.
    pub kind: (Channel, Signal, bool),
}

/// A map between simulated time, in microseconds, and screen time, in milliseconds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Pacing {
    /// The corners of the map. Both coordinates are strictly increasing.
    knots: Vec<(f64, f64)>,
}

/// A stretch of simulated time that needs some screen time.
#[derive(Clone, Copy, Debug)]
struct Span {
    from: f64,
    to: f64,
    /// Milliseconds on screen for each microsecond.
    density: f64,
}

impl Pacing {
    /// Paces the steps from `start` on. The flights must be ordered by the time that they leave.
    pub fn new(start: SimTime, steps: &[TourStep], flights: &[Flight], hop: SimDuration) -> Self {
        let mut knots = vec![(start.0 as f64, 0.0)];
        let (mut from, mut screen) = (start.0 as f64, 0.0);
        for step in steps {
            let to = step.key.0 as f64;
            if to <= from {
                continue;
            }
            let interval = KeyFrameInterval { from, to, hop: hop.0.max(1) as f64 };
            for (until, ms) in interval.pace(steps, flights) {
                screen += ms;
                knots.push((until, screen));
            }
            from = to;
        }
        Self { knots }
    }

    /// The screen time at which `now` is shown.
    pub fn screen_at(&self, now: f64) -> f64 {
        self.interpolate(now, |knot| knot)
    }

    /// The inverse of [`Pacing::screen_at`].
    pub fn time_at(&self, screen: f64) -> f64 {
        self.interpolate(screen, |(time, screen)| (screen, time))
    }

    /// The total screen time.
    pub fn length(&self) -> f64 {
        self.knots.last().map_or(0.0, |(_, screen)| *screen)
    }

    /// The straight piece that contains `now`: its end, and the microseconds that pass in each millisecond on screen.
    pub fn piece_at(&self, now: f64) -> Option<(f64, f64)> {
        let next = self.knots.partition_point(|(time, _)| *time <= now);
        let (from, to) = (self.knots.get(next.checked_sub(1)?)?, self.knots.get(next)?);
        Some((to.0, (to.0 - from.0) / (to.1 - from.1)))
    }

    /// Interpolates between the knots. `axes` puts the known coordinate first.
    fn interpolate(&self, known: f64, axes: fn((f64, f64)) -> (f64, f64)) -> f64 {
        let next = self.knots.partition_point(|knot| axes(*knot).0 <= known);
        let knot = |index: usize| self.knots.get(index).copied().map(axes);
        match (next.checked_sub(1).and_then(knot), knot(next)) {
            (Some(from), Some(to)) => from.1 + (to.1 - from.1) * (known - from.0) / (to.0 - from.0),
            (Some((_, edge)), None) | (None, Some((_, edge))) => edge,
            (None, None) => 0.0,
        }
    }
}

/// The simulated time between two key frames.
struct KeyFrameInterval {
    from: f64,
    to: f64,
    hop: f64,
}

impl KeyFrameInterval {
    /// The end of each piece, and its screen time.
    fn pace(&self, steps: &[TourStep], flights: &[Flight]) -> Vec<(f64, f64)> {
        let effect = self.hop * EFFECT_HOPS;
        let slow = |from: f64, to: f64| Span { from, to, density: FIRST_FLIGHT_MS / self.hop };
        let mut firsts: Vec<Span> =
            steps.iter().map(|step| slow(step.from.0 as f64, step.from.0 as f64 + effect)).collect();
        // Playback eases into a key frame, even if `--after` put it in the middle of a wait.
        firsts.push(slow(self.to - effect / 2.0, self.to));
        let (mut seen, mut repeats) = (Vec::new(), Vec::new());
        for flight in flights {
            let (from, to) = (flight.sent.0 as f64, flight.arrives.0 as f64);
            if to <= self.from.max(from) || from >= self.to {
                continue;
            }
            if seen.contains(&flight.kind) {
                repeats.push((flight.kind.1, Span { from, to, density: REPEAT_FLIGHT_MS / (to - from) }));
            } else {
                seen.push(flight.kind);
                firsts.push(Span { from, to, density: FIRST_FLIGHT_MS / (to - from) });
                firsts.push(Span { from: to, to: to + effect, density: REPEAT_FLIGHT_MS / self.hop });
            }
        }
        let needed = busy_ms(&self.pieces(&firsts));
        loop {
            let spans: Vec<Span> = firsts.iter().copied().chain(repeats.iter().map(|(_, span)| *span)).collect();
            let pieces = self.pieces(&spans);
            let idle: f64 = pieces.iter().filter(|piece| piece.density == 0.0).map(|piece| piece.to - piece.from).sum();
            let (busy_ms, idle_ms) = (busy_ms(&pieces), self.idle_ms(idle));
            // A wait can give up half of its screen time to the messages within it.
            let fits = busy_ms + idle_ms / 2.0 <= MAX_STEP_MS && busy_ms - needed <= MAX_REPEATS_MS;
            if !fits && thin_out(&mut repeats) {
                continue;
            }
            let idle_ms = (MAX_STEP_MS - busy_ms).clamp(idle_ms / 2.0, idle_ms);
            let scale = (MAX_STEP_MS / (busy_ms + idle_ms)).min(1.0);
            let density = |piece: &Span| if piece.density == 0.0 { idle_ms / idle } else { piece.density };
            return pieces.iter().map(|piece| (piece.to, (piece.to - piece.from) * density(piece) * scale)).collect();
        }
    }

    /// Cuts the leg wherever a span starts or ends. A piece that no span covers has a density of zero.
    fn pieces(&self, spans: &[Span]) -> Vec<Span> {
        let clip = |time: f64| time.round().clamp(self.from, self.to);
        let mut cuts: Vec<f64> = spans.iter().flat_map(|span| [clip(span.from), clip(span.to)]).collect();
        cuts.extend([self.from, self.to]);
        cuts.order_by(f64::total_cmp);
        cuts.dedup();
        let mut pieces: Vec<Span> =
            cuts.windows(2).map(|cut| Span { from: cut[0], to: cut[1], density: 0.0 }).collect();
        for span in spans {
            let [first, last] = [span.from, span.to].map(|time| cuts.partition_point(|cut| *cut < clip(time)));
            for piece in pieces[first..last].iter_mut() {
                piece.density = piece.density.max(span.density);
            }
        }
        pieces
    }

    /// The screen time for this many microseconds with nothing to follow: 2 s for a 9-second wait, and 3 s for a minute.
    fn idle_ms(&self, idle: f64) -> f64 {
        let seconds = idle / 1e6;
        let compressed = 300.0 + (MAX_IDLE_MS - 300.0) * seconds / (seconds + 6.0);
        compressed.min(idle / self.hop * MAX_IDLE_HOP_MS)
    }
}

/// The screen time of the pieces that have something to follow.
fn busy_ms(pieces: &[Span]) -> f64 {
    pieces.iter().map(|piece| (piece.to - piece.from) * piece.density).sum()
}

/// Drops some repeats, and returns whether it did.
///
/// Fetches go first, because an idle consumer sends them all the time. Heartbeats go last, because they explain a timeout.
fn thin_out(repeats: &mut Vec<(Signal, Span)>) -> bool {
    let count = |signal: Signal| repeats.iter().filter(|(other, _)| *other == signal).count();
    let (before, fetches, heartbeats) = (repeats.len(), count(Signal::Fetch), count(Signal::Heartbeat));
    let mut index = 0;
    repeats.retain(|(signal, _)| {
        let is_halved = if before > heartbeats { *signal != Signal::Heartbeat } else { heartbeats > MIN_HEARTBEATS };
        index += usize::from(is_halved);
        if fetches > 0 { *signal != Signal::Fetch } else { !is_halved || index % 2 == 0 }
    });
    repeats.len() < before
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scene::Tone;

    const HOP: SimDuration = SimDuration::from_millis(25);

    fn step(from_ms: u64, key_ms: u64) -> TourStep {
        let (title, caption, detail) = Default::default();
        TourStep {
            title,
            caption,
            detail,
            tone: Tone::Plain,
            from: SimTime(from_ms * 1_000),
            key: SimTime(key_ms * 1_000),
        }
    }

    fn flight(sent_ms: u64, signal: Signal) -> Flight {
        let sent = SimTime(sent_ms * 1_000);
        Flight { sent, arrives: sent + HOP, kind: (Channel::Data, signal, false) }
    }

    fn on_screen(pacing: &Pacing, flight: &Flight) -> f64 {
        pacing.screen_at(flight.arrives.0 as f64) - pacing.screen_at(flight.sent.0 as f64)
    }

    #[test]
    fn a_timeout_skips_ahead_between_heartbeats() {
        let heartbeats = [1_000, 3_000, 5_000, 7_000].map(|at| flight(at, Signal::Heartbeat));
        let pacing = Pacing::new(SimTime::ZERO, &[step(9_000, 9_012)], &heartbeats, HOP);
        assert!((on_screen(&pacing, &heartbeats[0]) - FIRST_FLIGHT_MS).abs() < 1.0);
        assert!(heartbeats[1..].iter().all(|beat| (on_screen(&pacing, beat) - REPEAT_FLIGHT_MS).abs() < 1.0));
        let wait = pacing.screen_at(9e6) - on_screen(&pacing, &heartbeats[0]);
        assert!((2_000.0..4_000.0).contains(&wait), "{wait}");
    }

    #[test]
    fn a_busy_step_stays_within_its_budget() {
        let signals = [Signal::Records, Signal::Ack, Signal::Join, Signal::Sync, Signal::Heartbeat, Signal::Offsets];
        let flights: Vec<Flight> = (0..600).map(|n| flight(n * 100, signals[n as usize % 6])).collect();
        let pacing = Pacing::new(SimTime::ZERO, &[step(60_000, 60_012)], &flights, HOP);
        assert!((5_000.0..MAX_STEP_MS + 1e-6).contains(&pacing.length()), "{}", pacing.length());
    }

    #[test]
    fn the_two_directions_agree() {
        let flights = [flight(10, Signal::Records), flight(40, Signal::Ack), flight(4_000, Signal::Records)];
        let pacing = Pacing::new(SimTime(5_000), &[step(10, 23), step(4_000, 4_013)], &flights, HOP);
        for now in (5_000..=4_013_000).step_by(1_003).map(f64::from) {
            assert!((pacing.time_at(pacing.screen_at(now)) - now).abs() < 0.01, "{now}");
        }
        assert_eq!((pacing.screen_at(0.0), pacing.time_at(1e9)), (0.0, 4_013_000.0));
    }
}
