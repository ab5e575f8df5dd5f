//! Runs each side of a comparison again with other random choices, to find out whether a difference is just timing.
//!
//! How many records a fault catches depends on the moment of the last fetch, flush, or commit, and any change shifts those.

use super::measures::{Measure, Run};
use crate::base::{SimDuration, SimTime};
use crate::branches::Track;
use crate::script::TypedLine;
use crate::session::{Session, SessionExt, limits, reseed};
use std::collections::VecDeque;

/// How many more times each side runs.
pub(super) const RERUNS: u64 = 3;

const SLICE: SimDuration = SimDuration::from_secs(1);

#[derive(Debug)]
pub(super) struct Rerun {
    session: Session,
    salt: u64,
    commands: VecDeque<(SimTime, TypedLine)>,
    now: SimTime,
    end: SimTime,
    /// The script line at which the original stopped, if it did.
    stopped_line: Option<u32>,
}

impl Rerun {
    /// Prepares one side's reruns. There are none if real clients or programs took part, because they can't run again.
    pub(super) fn for_side(track: &Track, fork: SimTime) -> Vec<Self> {
        let full_session = track.watch.full_session();
        if full_session.outside().next().is_some() {
            return Vec::new();
        }
        let mut start = track.clone();
        start.seek_to(fork);
        let session = start.watch.session();
        let rerun = |salt| Self {
            session: session.clone(),
            salt,
            commands: full_session.accepted_commands(session.log().len()).map(|(at, it)| (at, it.clone())).collect(),
            now: fork,
            end: track.end(),
            stopped_line: full_session.stopped().map(|error| error.line),
        };
        (1..=RERUNS).map(rerun).collect()
    }

    /// Does one slice of the work. Returns whether the run is complete.
    pub(super) fn advance(&mut self) -> bool {
        if self.now >= self.end {
            return true;
        }
        let session = &mut self.session;
        // Doing this for every slice also covers the clients that start later.
        reseed(session, self.salt);
        while session.stopped().is_some_and(|error| Some(error.line) != self.stopped_line) && session.resume_script() {}
        self.now = (self.now + SLICE).min(self.commands.front().map_or(self.end, |(at, _)| *at));
        limits::skip_to(session, self.now);
        session.take_trace();
        if let Some((_, typed)) = self.commands.pop_front_if(|(at, _)| *at <= self.now) {
            // Other timing can make a command pointless, such as stopping a client that has already exited.
            let _ = session.run_typed(&typed);
        }
        false
    }
}

/// Returns whether the sides differ in a count that timing could explain. Losing nothing at all isn't a matter of degree.
pub(super) fn may_be_timing_noise(measure: Measure<'_>, runs: [Run<'_>; 2]) -> bool {
    let [left, right] = runs.map(|run| measure.value(run));
    left != right
        && match measure {
            Measure::Lost => left.min(right) > runs[0].survey.lost_at_fork,
            Measure::LostBy(_) => left.min(right) > 0,
            Measure::Skipped | Measure::Reprocessed => true,
            _ => false,
        }
}

/// Returns whether the reruns show that a difference is just timing, because the ranges of the two sides overlap.
pub(super) fn is_timing_noise(measure: Measure<'_>, runs: [Run<'_>; 2]) -> bool {
    if !may_be_timing_noise(measure, runs) {
        return false;
    }
    let counts = |run: Run<'_>| -> Vec<u64> {
        let rerun_counts =
            run.survey.reruns.iter().flatten().map(|rerun| measure.count(run.scene(), rerun.session.world()));
        rerun_counts.chain([measure.value(run)]).collect()
    };
    let worse = measure.worse_side(runs);
    let highest_of_better = counts(runs[1 - worse]).into_iter().max();
    highest_of_better > Some(0) && highest_of_better >= counts(runs[worse]).into_iter().min()
}
