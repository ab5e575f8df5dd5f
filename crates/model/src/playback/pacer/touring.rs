//! Pacing within a tour, where the tour's pace replaces auto-tempo.
//!
//! A tour's methods are released, and take plain numbers, so this file converts to and from them.

use super::Pacer;
use crate::playback::Pace;
use crate::playback::time::{Rate, RealSpan, SimInstant, SimSpan};
use crate::tour::Tour;

/// How far the worker stays ahead of playback.
const WORKER_LEAD: RealSpan = RealSpan::from_millis(600.0);

/// The worker makes a frame for every turn only this close to the time that it was asked for.
const DETAILED_SPAN: SimSpan = SimSpan::from_micros(390_000.0);

/// A hop that takes less than this on screen is too fast to follow.
const MIN_VISIBLE_HOP: RealSpan = RealSpan::from_millis(100.0);

impl Pacer {
    /// The tour, while it sets the pace.
    pub(super) fn active_tour(&self, now: SimInstant) -> Option<&Tour> {
        self.tour.as_ref().filter(|tour| self.tempo.is_auto() && tour.contains(now.as_micros()))
    }

    /// Keeps auto-tempo from running past the start of a tour that is still to come.
    pub(super) fn limit_to_tour_start(&self, now: SimInstant, target: SimInstant) -> SimInstant {
        match &self.tour {
            Some(tour) if self.tempo.is_auto() && now < tour.start.into() => target.min(tour.start.into()),
            _ => target,
        }
    }

    /// The time that the tour's pace reaches after `elapsed`. Unless playback `is_stepping`, it leaves time to read.
    pub(in crate::playback) fn follow_tour(
        &mut self,
        now: SimInstant,
        elapsed: RealSpan,
        is_stepping: bool,
    ) -> Option<SimInstant> {
        let tour = self.active_tour(now)?;
        let factor = self.speed.factor() * if is_stepping { 1.0 } else { tour.reading_factor(now.as_micros()) };
        let (_, rate) = piece_at(tour, now)?;
        let target = time_after(tour, now, elapsed * factor).max(now);
        let pace = if SimSpan::from(self.hop) / rate < MIN_VISIBLE_HOP { Pace::Hurries } else { Pace::Chosen };
        self.tempo.follow(rate * factor, pace);
        Some(target)
    }

    /// The time up to which the tour needs frames, if it's running short of them.
    ///
    /// The worker merges the early turns of a long request into few frames. So a long request never crosses from one piece of
    /// the pace into the next, and only a fast piece is long enough for one.
    pub(super) fn frames_needed_on_tour(
        &self,
        tour: &Tour,
        now: SimInstant,
        computed: SimInstant,
    ) -> Option<SimInstant> {
        let lead = WORKER_LEAD * self.speed.factor().max(1.0);
        let (piece_end, _) = piece_at(tour, computed.max(now))?;
        if screen_time(tour, computed) - screen_time(tour, now) > lead * 0.5 {
            return None;
        }
        Some(time_after(tour, now, lead).min(piece_end.max(computed + DETAILED_SPAN)))
    }
}

/// The end and the rate of the piece of the pace that contains `at`.
fn piece_at(tour: &Tour, at: SimInstant) -> Option<(SimInstant, Rate)> {
    let (end, rate) = tour.pace.piece_at(at.as_micros())?;
    Some((SimInstant::from_micros(end), Rate::from_micros_per_milli(rate)))
}

/// How long the tour takes to reach `at`.
fn screen_time(tour: &Tour, at: SimInstant) -> RealSpan {
    RealSpan::from_millis(tour.pace.screen_at(at.as_micros()))
}

/// The time that the tour reaches by playing from `from` for `elapsed`.
fn time_after(tour: &Tour, from: SimInstant, elapsed: RealSpan) -> SimInstant {
    SimInstant::from_micros(tour.pace.time_at(screen_time(tour, from).as_millis() + elapsed.as_millis()))
}
