//! The time between asking the worker for another session and getting it.
//!
//! Playback waits meanwhile: a request that was meant for the old session would reach the new one.

use super::lifecycle::{WorkerStage, now_ms};
use super::{Event, Phase, Session};
use crate::browser::url;
use terrarium_model::link::Instruction;

/// How long a switch may take, in milliseconds, before the page says that it's working on it.
const SLOW_SWITCH_MS: f64 = 1_000.0;

/// A session switch in progress.
#[derive(Clone, Copy)]
pub(super) struct Switch {
    /// The last terminal line that belongs to the old session.
    pub(super) last_line: u32,
    since_ms: f64,
    is_slow: bool,
}

impl Session {
    /// Starts a switch if `message` asks for another session.
    pub(super) fn expect_switch(&self, message: &Instruction) {
        if matches!(
            message,
            Instruction::Restart { .. } | Instruction::OpenSave { .. } | Instruction::OpenLesson { .. }
        ) {
            self.start_switch();
        }
    }

    pub(super) fn start_switch(&self) {
        self.switch.set(Some(Switch { last_line: self.next_request_id(), since_ms: now_ms(), is_slow: false }));
    }

    /// Starts a switch for a link or a file that was sent before the worker's first session had opened.
    pub(super) fn expect_replay(&self) {
        if self.switch.get().is_none() && self.lifecycle.stage.get() == WorkerStage::Opened {
            self.start_switch();
        }
    }

    /// Returns `true` while a switch is in progress, and tells the listeners when it becomes slow.
    pub(super) fn poll_switch(&self) -> bool {
        let Some(switch) = self.switch.get() else { return false };
        if !switch.is_slow && now_ms() > switch.since_ms + SLOW_SWITCH_MS {
            self.switch.set(Some(Switch { is_slow: true, ..switch }));
            self.emit(&Event::Changed);
        }
        true
    }

    /// Whether the next session is taking a while, as a long script or replay does.
    pub(crate) fn is_switching_slowly(&self) -> bool {
        matches!(self.phase(), Phase::Open | Phase::Loading(_))
            && self.switch.get().is_some_and(|switch| switch.is_slow)
    }

    /// Cancels the switch. The worker doesn't listen while it runs a script, so this replaces the worker.
    pub(crate) fn cancel_switch(&self) {
        if self.switch.get().is_some() {
            // A reload must not open the same link again.
            if self.lifecycle.is_opening_link.take() {
                url::clear_fragment();
            }
            self.recover("Canceled.".into());
        }
    }
}
