//! Caches parts of the page and re-renders them in turns, so that no single frame pays for all of them.

use std::cell::RefCell;
use yew::prelude::*;

/// A separately cached part of the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// A slide's heading.
    Top,
    /// The stage's screen reader list, and what's above and below the stage.
    Stage,
    /// The playback controls and the tabs.
    Bottom,
    Drawer,
    Terminal,
    Rail,
}

pub(crate) const PART_COUNT: usize = 6;

/// The last rendering of each part.
#[derive(Default)]
pub(crate) struct PartCache {
    turn: usize,
    /// How many times each part has been invalidated.
    versions: [u64; PART_COUNT],
    rendered: RefCell<[(u64, Html); PART_COUNT]>,
}

impl PartCache {
    /// Invalidates the next part in the rotation.
    pub(crate) fn invalidate_next(&mut self) {
        self.turn = (self.turn + 1) % PART_COUNT;
        self.versions[self.turn] += 1;
    }

    /// Invalidates every part, as after a user action.
    pub(crate) fn invalidate_all(&mut self) {
        for version in &mut self.versions {
            *version += 1;
        }
    }

    /// Invalidates one part, after an action that affects nothing else.
    pub(crate) fn invalidate(&mut self, part: Part) {
        self.versions[part as usize] += 1;
    }

    pub(crate) fn is_turn_of(&self, part: Part) -> bool {
        self.turn == part as usize
    }

    /// Returns a part's cached rendering, or calls `render` if it has been invalidated.
    pub(crate) fn get_or_render(&self, part: Part, render: impl FnOnce() -> Html) -> Html {
        let index = part as usize;
        let cached = &mut self.rendered.borrow_mut()[index];
        if cached.0 != self.versions[index] {
            *cached = (self.versions[index], render());
        }
        memoized(cached.0, &cached.1)
    }
}

/// Wraps `html` so that Yew skips diffing it until `version` changes.
pub(crate) fn memoized(version: u64, html: &Html) -> Html {
    html! { <Memoized {version} html={html.clone()} /> }
}

/// Props that are compared only by their version.
#[derive(Properties)]
struct Props {
    version: u64,
    html: Html,
}

impl PartialEq for Props {
    fn eq(&self, other: &Self) -> bool {
        self.version == other.version
    }
}

#[function_component(Memoized)]
fn memoized_html(props: &Props) -> Html {
    props.html.clone()
}
