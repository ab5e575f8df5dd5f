//! Remembers where the learner is in each recent lesson, so that a reload or the Back button returns there.

use crate::browser::keep;
use serde::{Deserialize, Serialize};
use terrarium_model::lesson::{Confidence, Step};

const NAME: &str = "terrarium-places";

/// How many lessons are remembered.
const KEPT: usize = 20;

/// Every step, in order.
pub(super) const STEPS: [Step; 6] = [Step::SetUp, Step::Bet, Step::Run, Step::Look, Step::Why, Step::Task];

/// A place in a lesson. The fields are those of [`super::Learner`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Place {
    pub(super) id: String,
    pub(super) seed: u64,
    pub(super) step: Step,
    pub(super) reached: Step,
    pub(super) bet: Option<usize>,
    pub(super) seen: Option<usize>,
    pub(super) sure: Confidence,
    pub(super) furthest: Option<usize>,
}

impl Place {
    /// The place to return to, given the step and the seed in the URL. Without a step, only an unfinished lesson of the
    /// course resumes, and any other lesson starts over.
    pub(super) fn to_resume(id: &str, step: Option<Step>, seed: Option<u64>) -> Option<Self> {
        let place = keep::get::<Vec<Self>>(NAME)?.into_iter().find(|place| place.id == id)?;
        let is_unfinished = place.reached < Step::Why && terrarium_course::lesson(id).is_some();
        let resumes = step.map_or(is_unfinished, |step| step <= place.reached);
        (resumes && seed.is_none_or(|seed| seed == place.seed)).then_some(place)
    }

    pub(super) fn store(&self) {
        let mut all: Vec<Self> = keep::get(NAME).unwrap_or_default();
        all.retain(|place| place.id != self.id);
        all.insert(0, self.clone());
        all.truncate(KEPT);
        keep::set(NAME, &all);
    }
}
