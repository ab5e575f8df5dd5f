//! The breakpoints that are set, and the one at which the picture stands.

use super::{Desk, Event};
use crate::base::reports::Hit;
use std::cell::RefCell;
use terrarium_model::playback::Player;

/// See the module.
#[derive(Default)]
pub(super) struct Breakpoints {
    all: RefCell<Vec<String>>,
    hit: RefCell<Option<Hit<String>>>,
}

impl Breakpoints {
    /// Another session begins, without any.
    pub(super) fn begin(&self) {
        self.all.take();
        self.hit.take();
    }

    pub(super) fn set(&self, all: Vec<String>) {
        self.all.replace(all);
    }
}

impl Desk {
    /// The breakpoints that are set, each as what follows `break when`.
    pub(crate) fn breakpoints(&self) -> Vec<String> {
        self.breakpoints.all.borrow().clone()
    }

    /// The breakpoint at which the picture stands, if it does.
    pub(crate) fn hit(&self) -> Option<Hit<String>> {
        let now = self.with(Player::now).filter(|_| !self.playing())?;
        self.breakpoints.hit.borrow().clone().filter(|hit| hit.at.0 == now as u64)
    }

    /// Pauses, if the picture has come to a breakpoint.
    pub(super) fn pause_at_breakpoint(&self) {
        let Some(hit) = self.player.borrow_mut().as_mut().and_then(Player::take_hit) else { return };
        self.breakpoints.hit.replace(Some(hit));
        self.stop_passing();
        if self.playing() {
            self.play(false);
        }
        self.say(&Event::Changed);
    }
}
