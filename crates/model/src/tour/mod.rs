//! A guided tour of a lesson or a script: its cast, its steps, and the pace at which they play.

mod cast;
mod pace;

pub use cast::{Actor, Cast};
pub use pace::{Flight, MAX_STEP_MS, Pacing};

use crate::base::SimTime;
use crate::scene::Tone;
use serde::{Deserialize, Serialize};

/// The most steps that a tour can have.
pub const MAX_STEPS: usize = 7;

/// The least time that a caption stays on screen when a tour plays straight through, in milliseconds.
pub const MIN_CAPTION_MS: f64 = 2_500.0;

/// A run, divided into steps.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Tour {
    /// What the stage shows.
    pub cast: Cast,
    /// When the tour starts, a little before its first step.
    pub start: SimTime,
    /// The steps, in order. The tour ends at the last one's key frame.
    pub steps: Vec<TourStep>,
    /// Whether the author wrote the steps. If not, they were derived from the trace.
    pub is_declared: bool,
    /// How fast each part of the run plays.
    pub pace: Pacing,
}

/// One step of a tour.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TourStep {
    /// A few words for the list of steps.
    pub title: String,
    /// The sentence above the stage, with `` `names` `` and one `*emphasized phrase*`.
    pub caption: String,
    /// The caption's second line. It can be empty.
    pub detail: String,
    /// The color of the emphasized phrase and of the step's part of the scrubber.
    pub tone: Tone,
    /// When the step's trace event happens and its caption appears.
    pub from: SimTime,
    /// The key frame, where playback pauses. Key frames are strictly increasing, and `from <= key < next.from`.
    pub key: SimTime,
}

impl Tour {
    /// The index of the step whose caption applies at `now`, in microseconds. `None` before the first step.
    pub fn step_at(&self, now: f64) -> Option<usize> {
        self.steps.iter().rposition(|step| step.from.0 as f64 <= now)
    }

    /// The first key frame after `now`.
    pub fn next_key(&self, now: f64) -> Option<SimTime> {
        self.steps.iter().map(|step| step.key).find(|key| key.0 as f64 > now)
    }

    /// The last key frame before `now`, or the start.
    pub fn previous_key(&self, now: f64) -> SimTime {
        self.steps.iter().map(|step| step.key).rfind(|key| (key.0 as f64) < now.floor()).unwrap_or(self.start)
    }

    /// The last key frame.
    pub fn end(&self) -> SimTime {
        self.steps.last().map_or(self.start, |step| step.key)
    }

    /// Where `now` is on the scrubber, from 0 to 1. The scrubber measures screen time.
    pub fn progress(&self, now: f64) -> f64 {
        self.pace.screen_at(now) / self.pace.length().max(f64::MIN_POSITIVE)
    }

    /// The inverse of [`Tour::progress`].
    pub fn time_at(&self, progress: f64) -> SimTime {
        SimTime(self.pace.time_at(progress * self.pace.length()).round() as u64).max(self.start)
    }

    /// How many seconds it takes to play the tour straight through.
    pub fn seconds(&self) -> f64 {
        let added: f64 = (0..self.steps.len()).map(|step| (MIN_CAPTION_MS - self.caption_ms(step)).max(0.0)).sum();
        (self.pace.length() + added) / 1e3
    }

    /// Whether `now` is within the tour.
    pub fn contains(&self, now: f64) -> bool {
        (self.start.0 as f64..self.end().0 as f64).contains(&now)
    }

    /// The factor by which playing straight through slows down at `now`, so that there's time to read the caption.
    pub fn reading_factor(&self, now: f64) -> f64 {
        self.step_at(now).map_or(1.0, |step| (self.caption_ms(step) / MIN_CAPTION_MS).clamp(0.01, 1.0))
    }

    /// The screen time that the pace gives to a step's caption.
    fn caption_ms(&self, step: usize) -> f64 {
        let until = self.steps.get(step + 1).map_or(self.end(), |next| next.from);
        self.pace.screen_at(until.0 as f64) - self.pace.screen_at(self.steps[step].from.0 as f64)
    }
}
