//! The story: what matters now, in one sentence, and a second one that explains it.
//!
//! What has just changed comes first, then what somebody waits for, then what is not as it should be, and when all is
//! well, what there is to see. The words are for people who have never seen Kafka; terms are Kafka's own.

mod calm;
mod group;
mod hall;
mod news;
mod outside;
mod telling;
mod topic;
mod waiting;
mod words;
mod zookeeper;

pub(super) use hall::FALLING;
pub use hall::{Hall, HallClient, HallFlight, HallLane, HallMark, HallRow, HallShape, HallSpot, HallTape, Subject};
pub use telling::Storyteller;

use super::chronicle::{Chronicle, Mark};
use super::scene::Scene;
use super::select::Selection;
use super::waits::Wait;
use crate::base::SimTime;

/// What matters now. Names of topics, clients and settings stand between backticks, what is new between asterisks.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Story {
    /// The sentence.
    pub headline: String,
    /// The one that explains it; it may be empty.
    pub detail: String,
    /// How much it matters.
    pub weight: StoryWeight,
    /// The wait that it tells of.
    pub wait: Option<Wait>,
    /// What it is about.
    pub about: Option<Selection>,
}

/// How much a story matters, the most last.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum StoryWeight {
    /// All is well.
    #[default]
    Calm,
    /// Something is not as it should be, and stays so.
    State,
    /// Somebody waits.
    Wait,
    /// Something has changed.
    News,
    /// Something is lost.
    Loss,
}

/// A piece of a sentence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Words<'a> {
    /// Plain text.
    Plain(&'a str),
    /// A name of a topic, a client, a setting.
    Name(&'a str),
    /// What is new; it may have names in it.
    New(&'a str),
}

/// What there is to tell of.
pub(super) struct Now<'a> {
    pub(super) scene: &'a Scene,
    /// The picture's moment.
    pub(super) at: SimTime,
    /// In the past it also holds what comes after that moment.
    pub(super) chronicle: &'a Chronicle,
    /// What is waited for.
    pub(super) waits: &'a [Wait],
    /// What has just happened.
    pub(super) news: &'a [Mark],
}

/// The shortest time that a story is shown, in milliseconds.
const LEAST_MS: f64 = 1_500.0;
/// What a word takes to be read, in milliseconds.
const WORD_MS: f64 = 220.0;

impl Story {
    fn new(weight: StoryWeight, headline: impl Into<String>, detail: impl Into<String>) -> Self {
        Self { headline: headline.into(), detail: detail.into(), weight, wait: None, about: None }
    }

    fn about(self, about: Option<Selection>) -> Self {
        Self { about, ..self }
    }

    /// How long somebody needs to read it, in milliseconds.
    pub fn reading_ms(&self) -> f64 {
        LEAST_MS.max(self.plain().split_whitespace().count() as f64 * WORD_MS)
    }

    /// Both sentences as one would say them.
    pub fn plain(&self) -> String {
        format!("{} {}", self.headline, self.detail).replace(['`', '*'], "").trim_end().to_owned()
    }
}

/// The pieces of a sentence of a story.
pub fn pieces(text: &str) -> impl Iterator<Item = Words<'_>> {
    let strong = text.split('*').enumerate();
    strong.flat_map(|(n, part)| {
        let parts = if n % 2 == 1 { vec![Words::New(part)] } else { names(part).collect() };
        parts.into_iter().filter(|words| !matches!(words, Words::Plain("") | Words::New("")))
    })
}

/// The pieces of a text without anything new in it.
pub fn names(text: &str) -> impl Iterator<Item = Words<'_>> {
    let parts = text.split('`').enumerate();
    parts.map(|(n, part)| if n % 2 == 1 { Words::Name(part) } else { Words::Plain(part) })
}

/// What matters now.
pub(super) fn story(now: &Now<'_>) -> Story {
    let lasting = || calm::state(now).unwrap_or_else(|| calm::calm(now));
    news::news(now).or_else(|| waiting::wait(now)).unwrap_or_else(lasting)
}

#[cfg(test)]
mod tests;
