//! The session's breakpoints, and the one that playback has stopped at.

use super::{Event, Session};
use crate::base::reports::Hit;
use std::cell::RefCell;
use terrarium_model::playback::Player;

#[derive(Default)]
pub(super) struct Breakpoints {
    conditions: RefCell<Vec<String>>,
    hit: RefCell<Option<Hit<String>>>,
}

impl Breakpoints {
    /// Clears the breakpoints for a new session.
    pub(super) fn reset(&self) {
        self.conditions.take();
        self.hit.take();
    }

    pub(super) fn set(&self, conditions: Vec<String>) {
        self.conditions.replace(conditions);
    }
}

impl Session {
    /// Returns each breakpoint's condition: the text after `break when`.
    pub(crate) fn breakpoints(&self) -> Vec<String> {
        self.breakpoints.conditions.borrow().clone()
    }

    /// Returns the breakpoint that playback is stopped at, if any.
    pub(crate) fn breakpoint_hit(&self) -> Option<Hit<String>> {
        let now = self.with_player(Player::now).filter(|_| !self.is_playing())?;
        self.breakpoints.hit.borrow().clone().filter(|hit| hit.at.0 == now as u64)
    }

    /// Pauses if playback has reached a breakpoint.
    pub(super) fn pause_at_breakpoint(&self) {
        let Some(hit) = self.player.borrow_mut().as_mut().and_then(Player::take_hit) else { return };
        self.breakpoints.hit.replace(Some(hit));
        self.stop_fast_forward();
        self.pause_if_playing();
        self.emit(&Event::Changed);
    }
}
