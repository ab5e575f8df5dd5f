//! Caches parts of the page and re-renders them in turns, so that no single frame pays for all of them.

use std::cell::RefCell;
use yew::prelude::*;

/// A separately cached part of the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// The toolbox, or a slide's heading.
    Top,
    /// The stage's screen reader list, and what's above and below the stage.
    Stage,
    /// The playback controls and the tabs.
    Bottom,
    Inspector,
    Terminal,
    Rail,
}

/// The number of [`Part`] variants.
pub(crate) const PARTS: usize = 6;

/// The last rendering of each part.
#[derive(Default)]
pub(crate) struct PartCache {
    turn: usize,
    /// How many times each part has been invalidated.
    due: [u64; PARTS],
    made: RefCell<[(u64, Html); PARTS]>,
}

impl PartCache {
    /// Invalidates the next part in the rotation.
    pub(crate) fn next(&mut self) {
        self.turn = (self.turn + 1) % PARTS;
        self.due[self.turn] += 1;
    }

    /// Invalidates every part, as after a user action.
    pub(crate) fn all(&mut self) {
        self.due.iter_mut().for_each(|due| *due += 1);
    }

    /// Invalidates one part, after an action that affects nothing else.
    pub(crate) fn one(&mut self, part: Part) {
        self.due[part as usize] += 1;
    }

    pub(crate) fn is_turn_of(&self, part: Part) -> bool {
        self.turn == part as usize
    }

    /// Returns a part's cached rendering, or calls `make` if it has been invalidated.
    pub(crate) fn part(&self, part: Part, make: impl FnOnce() -> Html) -> Html {
        let at = part as usize;
        let made = &mut self.made.borrow_mut()[at];
        if made.0 != self.due[at] {
            *made = (self.due[at], make());
        }
        kept_as(made.0, &made.1)
    }
}

/// Wraps `html` so that Yew skips diffing it until `made` changes.
pub(crate) fn kept_as(made: u64, html: &Html) -> Html {
    html! { <Kept {made} html={html.clone()} /> }
}

/// Props that are compared only by their version, `made`.
#[derive(Properties)]
struct Props {
    made: u64,
    html: Html,
}

impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        self.made == other.made
    }
}

#[function_component(Kept)]
fn kept(props: &Props) -> Html {
    props.html.clone()
}
