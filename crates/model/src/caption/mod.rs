//! Writes the caption: one sentence about what matters most right now, and a second one that explains it.
//!
//! Recent events come first, then waits, then ongoing problems, and finally a summary of a healthy cluster. Captions
//! are for people who have never seen Kafka, but they use Kafka's own terms. Tests limit each sentence to 15 words.
//!
//! The scene and the timeline say what is happening. Why it's happening comes from the world, in a `Situation`.

mod captioner;
mod challenge;
mod events;
mod phrases;
mod situation;
mod steady_state;
mod waiting;
mod why;
mod zookeeper;

pub use crate::base::format::markup::{Span as CaptionSpan, names};
pub use captioner::Captioner;
pub use challenge::latest_event;
pub(crate) use phrases::is_internal;
pub use phrases::{format_partitions, name};
pub use situation::notice_about;
pub use steady_state::subject_summary;
pub use why::WhyTarget;

use crate::base::SimTime;
use crate::base::format::markup::emphasis;
use crate::base::reports::{EpisodeSubject, Situation};
use crate::scene::{Scene, Wait};
use crate::stage::Selection;
use crate::timeline::{Mark, TimelineLog};

/// A caption. Backticks mark the names of topics, clients, and settings, and asterisks mark what is new.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Caption {
    pub headline: String,
    /// A sentence that explains the headline. May be empty.
    pub detail: String,
    pub weight: CaptionWeight,
    /// The wait that the caption describes.
    pub wait: Option<Wait>,
    /// The caption's subject.
    pub about: Option<Selection>,
}

/// A caption's importance, in ascending order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum CaptionWeight {
    /// The cluster is healthy.
    #[default]
    Calm,
    /// An ongoing problem.
    State,
    /// A node or client is waiting.
    Wait,
    /// Something just changed.
    News,
    /// Data was lost or a guarantee was violated.
    Loss,
}

/// The inputs that a caption is written from.
pub struct CaptionContext<'a> {
    pub scene: &'a Scene,
    pub situation: &'a Situation,
    /// The time being shown.
    pub at: SimTime,
    /// When the past is being shown, this also contains events after `at`.
    pub timeline: &'a TimelineLog,
    pub waits: &'a [Wait],
    /// The marks that were just reached.
    pub notable_events: &'a [Mark],
}

/// The minimum time that a caption is shown, in milliseconds.
const MIN_DISPLAY_MS: f64 = 1_500.0;

/// The reading time per word, in milliseconds.
const MS_PER_WORD: f64 = 220.0;

impl Caption {
    fn new(weight: CaptionWeight, headline: impl Into<String>, detail: impl Into<String>) -> Self {
        Self { headline: headline.into(), detail: detail.into(), weight, wait: None, about: None }
    }

    fn about(self, about: Option<Selection>) -> Self {
        Self { about, ..self }
    }

    /// Returns the time needed to read the caption, in milliseconds.
    pub fn reading_ms(&self) -> f64 {
        MIN_DISPLAY_MS.max(self.plain().split_whitespace().count() as f64 * MS_PER_WORD)
    }

    /// Returns both sentences without markup.
    pub fn plain(&self) -> String {
        format!("{} {}", self.headline, self.detail).replace(['`', '*'], "").trim_end().to_owned()
    }
}

/// Splits a caption sentence into plain, name, and emphasized spans.
pub fn pieces(text: &str) -> impl Iterator<Item = CaptionSpan<'_>> {
    emphasis(text, "*").flat_map(|span| {
        let parts = if let CaptionSpan::Plain(text) = span { names(text).collect() } else { vec![span] };
        parts.into_iter().filter(|span| !matches!(span, CaptionSpan::Plain("") | CaptionSpan::New("")))
    })
}

/// Chooses the caption for the current moment: a recent event, or else a wait, or else the steady state.
pub fn caption(context: &CaptionContext<'_>) -> Caption {
    caption_with_subject(context).0
}

/// A caption, and the subject whose state it describes.
type StateCaption = (Caption, EpisodeSubject);

/// Like [`caption`]. A caption about an event, or about a healthy cluster, has no subject.
fn caption_with_subject(context: &CaptionContext<'_>) -> (Caption, Option<EpisodeSubject>) {
    if let Some(caption) = events::event_caption(context) {
        return (caption, None);
    }
    let state = waiting::wait_caption(context)
        .or_else(|| situation::endangered_consumer(context))
        .or_else(|| steady_state::ongoing_problem(context))
        .or_else(|| situation::quiet_problem(context));
    state.map_or_else(|| (steady_state::healthy_summary(context), None), |(caption, subject)| (caption, Some(subject)))
}
