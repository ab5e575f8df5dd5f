//! Parts of the page that are made again in turns, so that no frame pays for all of them.

use std::cell::RefCell;
use yew::prelude::*;

/// The parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// Top bar and tools.
    Top,
    /// The stage's list, and what is above and below it.
    Stage,
    /// Playback and the lists.
    Bottom,
    /// The inspector.
    Inspector,
    /// The terminal.
    Terminal,
}

/// How many parts there are.
pub(crate) const PARTS: usize = 5;

/// What was made of each part last, and when.
#[derive(Default)]
pub(crate) struct Held {
    turn: usize,
    /// How often each was due.
    due: [u64; PARTS],
    made: RefCell<[(u64, Html); PARTS]>,
}

impl Held {
    /// The next part is due.
    pub(crate) fn next(&mut self) {
        self.turn = (self.turn + 1) % PARTS;
        self.due[self.turn] += 1;
    }

    /// All parts are due: somebody did something.
    pub(crate) fn all(&mut self) {
        self.due.iter_mut().for_each(|due| *due += 1);
    }

    /// One part is due: somebody did something that concerns nothing else.
    pub(crate) fn one(&mut self, part: Part) {
        self.due[part as usize] += 1;
    }

    /// Whether it is a part's turn.
    pub(crate) fn is_turn_of(&self, part: Part) -> bool {
        self.turn == part as usize
    }

    /// A part: as it was made last, or made again if it is due.
    pub(crate) fn part(&self, part: Part, make: impl FnOnce() -> Html) -> Html {
        let at = part as usize;
        let made = &mut self.made.borrow_mut()[at];
        if made.0 != self.due[at] {
            *made = (self.due[at], make());
        }
        kept_as(made.0, &made.1)
    }
}

/// What is not compared with the document again as long as `made` is the same.
pub(crate) fn kept_as(made: u64, html: &Html) -> Html {
    html! { <Kept {made} html={html.clone()} /> }
}

/// What is the same as long as it was not made again; it need not be compared.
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
