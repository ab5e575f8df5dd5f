//! The presenter's cues for a session: the current time and caption, and what comes next.

use crate::base::SimTime;
use crate::caption::Caption;
use crate::playback::Player;
use crate::timeline::{Mark, TimelineLog};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cues {
    /// The session's title.
    pub title: String,
    /// The current time, rounded down to a tenth of a second.
    pub now: SimTime,
    /// The headline and detail that the audience sees.
    pub said: (String, String),
    /// The next known stops for the presenter's clicker.
    pub next: Vec<(SimTime, String)>,
}

/// The number of upcoming stops to list.
const MAX_UPCOMING_STOPS: usize = 4;

/// Events within this many microseconds after a stop belong to that stop.
const SAME_STOP_WINDOW: u64 = 40_000;

impl Cues {
    /// Returns the cues for the player's current time and `caption`.
    pub fn new(title: &str, caption: &Caption, player: &Player) -> Self {
        let now = player.now();
        Self {
            title: title.to_owned(),
            now: SimTime(now as u64 / 100_000 * 100_000),
            said: (caption.headline.clone(), caption.detail.clone()),
            next: next_cues(player.timeline(), now),
        }
    }
}

/// Returns the moments after `now` that a presenter may want to announce.
fn next_cues(timeline: &TimelineLog, now: f64) -> Vec<(SimTime, String)> {
    let most_severe = |at: SimTime| {
        let is_at_stop = |mark: &&Mark| (at.0..at.0 + SAME_STOP_WINDOW).contains(&mark.at.0) && !mark.is_internal();
        let mark = timeline.marks().iter().filter(is_at_stop).max_by_key(|mark| mark.kind)?;
        // Show a command exactly as it was typed.
        Some((at, if mark.kind.is_command() { format!("`{}`", mark.text) } else { mark.text.clone() }))
    };
    timeline
        .stops()
        .into_iter()
        .filter(|at| at.0 as f64 > now)
        .take(MAX_UPCOMING_STOPS)
        .filter_map(most_severe)
        .collect()
}
