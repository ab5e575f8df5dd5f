//! What somebody who tells a caption to a hall has to know: where it is, and what comes next.

use crate::base::SimTime;
use crate::caption::Caption;
use crate::playback::Player;
use crate::timeline::{Chronicle, Mark};
use serde::{Deserialize, Serialize};

/// See the module.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cues {
    /// The session's title.
    pub title: String,
    /// The moment, to a tenth of a second.
    pub now: SimTime,
    /// The sentence that the hall reads, and the one that explains it.
    pub said: (String, String),
    /// What comes next, as far as it is known: the moments at which a clicker stops.
    pub next: Vec<(SimTime, String)>,
}

/// How far ahead somebody looks.
const AHEAD: usize = 4;

/// What happens so soon after a stop belongs to it.
const AT_ONCE: u64 = 40_000;

impl Cues {
    /// The cues of a session that is shown as `player` has it, while `caption` is told.
    pub fn new(title: &str, caption: &Caption, player: &Player) -> Self {
        let now = player.now();
        Self {
            title: title.to_owned(),
            now: SimTime(now as u64 / 100_000 * 100_000),
            said: (caption.headline.clone(), caption.detail.clone()),
            next: next_cues(player.chronicle(), now),
        }
    }
}

/// The moments after `now` that a presenter may want to announce.
fn next_cues(chronicle: &Chronicle, now: f64) -> Vec<(SimTime, String)> {
    let gravest = |at: SimTime| {
        let there = |mark: &&Mark| (at.0..at.0 + AT_ONCE).contains(&mark.at.0) && !mark.is_internal();
        let mark = chronicle.marks().iter().filter(there).max_by_key(|mark| mark.kind)?;
        // A command stands there as it was given.
        Some((at, if mark.kind.is_command() { format!("`{}`", mark.text) } else { mark.text.clone() }))
    };
    chronicle.stops().into_iter().filter(|at| at.0 as f64 > now).take(AHEAD).filter_map(gravest).collect()
}
