//! Remembers where the user is in each recent lesson, so that a reload or the Back button returns there.
//!
//! A learner's place stays in the browser. A presenter's lasts only as long as the tab, so the next class starts fresh.

use super::moves::LogEntry;
use crate::base::SimTime;
use crate::browser::{keep, tab_storage};
use crate::store::own;
use crate::store::progress::{PLACES, key_in};
use crate::widgets::presentation::SLIDES;
use serde::{Deserialize, Serialize};
use terrarium_model::lesson::{Confidence, Slide, Step};

/// How many lessons are remembered.
const KEPT: usize = 20;

/// Every step, in order.
pub(super) const STEPS: [Step; 6] = [Step::SetUp, Step::Bet, Step::Run, Step::Look, Step::Why, Step::Task];

/// A place in a lesson. Most fields are those of [`super::Learner`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Place {
    pub(super) id: String,
    /// The checksum of a custom lesson, because its answers and moves can change.
    pub(super) version: Option<String>,
    pub(super) seed: u64,
    pub(super) step: Step,
    pub(super) reached: Step,
    pub(super) bet: Option<usize>,
    pub(super) seen: Option<usize>,
    pub(super) sure: Option<Confidence>,
    pub(super) furthest: Option<usize>,
    pub(super) hints: usize,
    /// The challenge so far.
    pub(super) log: Vec<LogEntry>,
    /// The commands of a move that was still playing.
    pub(super) moves: Vec<String>,
    /// The moment on the stage, unless it was playing.
    pub(super) at: Option<SimTime>,
    /// The last whole second of a challenge whose cluster was running between moves.
    pub(super) running_at: Option<SimTime>,
    /// The slide, if the lesson was being presented.
    pub(super) slide: Option<Slide>,
    pub(super) shows_answer: bool,
    pub(super) paragraph: usize,
    pub(super) votes: [[u32; 4]; 2],
}

fn all(is_presented: bool, homework: Option<u32>) -> Vec<Place> {
    if is_presented { tab_storage::get(SLIDES) } else { keep::get(&key_in(homework, PLACES)) }.unwrap_or_default()
}

impl Place {
    /// The last slide of the explanation.
    pub(super) fn last_reason() -> Self {
        Self { slide: Some(Slide { step: Step::Why, reasons: usize::MAX }), ..Self::default() }
    }

    /// Returns the place in a lesson, unless it belongs to a run with another seed or text.
    pub(super) fn load(id: &str, seed: Option<u64>, is_presented: bool, homework: Option<u32>) -> Option<Self> {
        let place = all(is_presented, homework).into_iter().find(|place| place.id == id)?;
        let is_same_text = place.version.is_none() || place.version == own::version(id);
        (is_same_text && seed.is_none_or(|seed| seed == place.seed)).then_some(place)
    }

    pub(super) fn store(&self, homework: Option<u32>) {
        let mut all = all(self.slide.is_some(), homework);
        all.retain(|place| place.id != self.id);
        all.insert(0, self.clone());
        all.truncate(KEPT);
        if self.slide.is_some() {
            tab_storage::set(SLIDES, &all);
        } else {
            keep::set(&key_in(homework, PLACES), &all);
        }
    }
}
