//! Remembers where the user is in each recent lesson, so that a reload or the Back button returns there.
//!
//! A learner's bookmark stays in the browser. A presenter's lasts only as long as the tab, so the next class starts
//! fresh.

use super::moves::LogEntry;
use crate::base::SimTime;
use crate::browser::{local_storage, tab_storage};
use crate::store::custom_lessons;
use crate::store::progress::{BOOKMARKS_KEY, storage_key};
use crate::widgets::presentation::SLIDES_KEY;
use serde::{Deserialize, Serialize};
use terrarium_model::lesson::{Confidence, Slide, Step};

/// How many lessons are remembered.
const MAX_BOOKMARKS: usize = 20;

/// Every step, in order.
pub(super) const STEPS: [Step; 6] = [Step::SetUp, Step::Bet, Step::Run, Step::Look, Step::Why, Step::Task];

/// Where the user is in a lesson. Most fields are those of [`super::Learner`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Bookmark {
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

fn load_all(is_presented: bool, homework: Option<u32>) -> Vec<Bookmark> {
    if is_presented { tab_storage::get(SLIDES_KEY) } else { local_storage::get(&storage_key(homework, BOOKMARKS_KEY)) }
        .unwrap_or_default()
}

impl Bookmark {
    /// The last slide of the explanation.
    pub(super) fn last_reason() -> Self {
        Self { slide: Some(Slide { step: Step::Why, reasons: usize::MAX }), ..Self::default() }
    }

    /// Returns a lesson's bookmark, unless it belongs to a run with another seed or text.
    pub(super) fn load(id: &str, seed: Option<u64>, is_presented: bool, homework: Option<u32>) -> Option<Self> {
        let bookmark = load_all(is_presented, homework).into_iter().find(|bookmark| bookmark.id == id)?;
        let is_same_text = bookmark.version.is_none() || bookmark.version == custom_lessons::version(id);
        (is_same_text && seed.is_none_or(|seed| seed == bookmark.seed)).then_some(bookmark)
    }

    /// Stores the learner's position in a lesson, so that they can resume it.
    pub(super) fn store(&self, homework: Option<u32>) {
        let mut bookmarks = load_all(self.slide.is_some(), homework);
        bookmarks.retain(|bookmark| bookmark.id != self.id);
        bookmarks.insert(0, self.clone());
        bookmarks.truncate(MAX_BOOKMARKS);
        if self.slide.is_some() {
            tab_storage::set(SLIDES_KEY, &bookmarks);
        } else {
            local_storage::set(&storage_key(homework, BOOKMARKS_KEY), &bookmarks);
        }
    }
}
