//! The caption: what matters now, in one sentence, and a second one that explains it.
//!
//! What has just changed comes first, then what somebody waits for, then what is not as it should be, and when all is
//! well, what there is to see. The words are for people who have never seen Kafka; terms are Kafka's own.

mod calm;
mod news;
mod telling;
mod waiting;
mod words;
mod zookeeper;

pub use telling::Captioner;
pub(crate) use words::{is_internal, name, seconds};

use crate::base::SimTime;
use crate::scene::{Scene, Wait};
use crate::stage::Selection;
use crate::timeline::{Chronicle, Mark};

/// What matters now. Names of topics, clients and settings stand between backticks, what is new between asterisks.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Caption {
    /// The sentence.
    pub headline: String,
    /// The one that explains it; it may be empty.
    pub detail: String,
    /// How much it matters.
    pub weight: CaptionWeight,
    /// The wait that it tells of.
    pub wait: Option<Wait>,
    /// What it is about.
    pub about: Option<Selection>,
}

/// How much a caption matters, the most last.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum CaptionWeight {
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
pub struct Now<'a> {
    /// The scene.
    pub scene: &'a Scene,
    /// The picture's moment.
    pub at: SimTime,
    /// In the past it also holds what comes after that moment.
    pub chronicle: &'a Chronicle,
    /// What is waited for.
    pub waits: &'a [Wait],
    /// What has just happened.
    pub news: &'a [Mark],
}

/// The shortest time that a caption is shown, in milliseconds.
const LEAST_MS: f64 = 1_500.0;

/// What a word takes to be read, in milliseconds.
const WORD_MS: f64 = 220.0;

impl Caption {
    fn new(weight: CaptionWeight, headline: impl Into<String>, detail: impl Into<String>) -> Self {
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

/// The pieces of a sentence of a caption.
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
pub fn caption(now: &Now<'_>) -> Caption {
    let lasting = || calm::state(now).unwrap_or_else(|| calm::calm(now));
    news::news(now).or_else(|| waiting::wait(now)).unwrap_or_else(lasting)
}
