//! The worker's lifecycle: starts it, monitors it, and replaces it if it dies.

use super::host::Host;
use super::{Event, Phase, Session};
use crate::browser::url;
use gloo::timers::callback::Timeout;
use std::cell::Cell;
use std::rc::Rc;
use terrarium_model::link::requests::Ping;
use terrarium_model::link::{AnyRequest, Instruction, Notice};
use wasm_bindgen::JsValue;

/// How far the current worker has gotten.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum WorkerStage {
    #[default]
    Loading,
    /// The engine is running, and is opening its first session.
    Opening,
    Opened,
}

/// The worker's health.
#[derive(Default)]
pub(super) struct WorkerHealth {
    pub(super) stage: Cell<WorkerStage>,
    /// Whether the worker is opening the session in the page's URL.
    pub(super) is_opening_link: Cell<bool>,
    /// Whether another session was requested before the first one opened, and hasn't replaced it yet.
    pub(super) is_restart_queued: Cell<bool>,
    /// Whether the next worker sets the saved session aside.
    pub(super) should_skip_save: Cell<bool>,
    /// When the page started waiting for a response, in `performance.now()` milliseconds. `None` if it isn't waiting.
    waiting_since_ms: Cell<Option<f64>>,
    /// How much of the engine has arrived, in thousandths, while it's downloading.
    download_permille: Cell<Option<u16>>,
    is_pinged: Cell<bool>,
    /// Whether a replacement is about to start.
    is_recovering: Cell<bool>,
    /// When the worker was last replaced.
    last_recovery_ms: Cell<Option<f64>>,
}

impl WorkerHealth {
    /// Starts the response timer if a healthy worker responds to the request promptly.
    pub(super) fn on_request(&self, request: &AnyRequest) {
        if matches!(request, AnyRequest::Ping(_) | AnyRequest::RunCommand(_) | AnyRequest::Ask(_) | AnyRequest::Save(_))
        {
            self.start_waiting();
        }
    }

    /// Starts the response timer if a healthy worker reports on the instruction promptly.
    pub(super) fn on_instruction(&self, instruction: &Instruction) {
        if matches!(
            instruction,
            Instruction::Advance { .. }
                | Instruction::Skip { .. }
                | Instruction::FindEvent { .. }
                | Instruction::Step
                | Instruction::Seek { .. }
        ) {
            self.start_waiting();
        }
    }

    fn start_waiting(&self) {
        self.waiting_since_ms.update(|since| since.or_else(|| Some(now_ms())));
    }

    /// Resets the response timer.
    pub(super) fn on_response(&self) {
        self.waiting_since_ms.set(None);
        self.is_pinged.set(false);
    }
}

/// After this many milliseconds without a response, the worker is pinged. After twice as many, it's considered dead.
const PING_AFTER_MS: f64 = 5_000.0;

/// A worker that dies this soon after the last replacement isn't replaced again.
const MIN_RECOVERY_INTERVAL_MS: f64 = 20_000.0;

impl Session {
    pub(super) fn on_download_progress(&self, permille: u16) {
        self.lifecycle.download_permille.set(Some(permille).filter(|permille| *permille < 1_000));
        self.emit(&Event::Changed);
    }

    /// How much of the engine has arrived, in thousandths, if it's still downloading.
    pub(crate) fn download_progress(&self) -> Option<u16> {
        self.lifecycle.download_permille.get()
    }

    /// Starts the worker unless it has already started.
    pub(crate) fn start_once(&self) {
        let should_start = self.host.borrow().is_none() && self.phase() == Phase::Starting;
        if should_start && let Some(session) = self.weak_self.upgrade() {
            session.start();
        }
    }

    /// Starts the session's worker.
    pub(crate) fn start(self: &Rc<Self>) {
        #[cfg(feature = "gallery")]
        if self.show_gallery_scene() {
            return;
        }
        let session = Rc::downgrade(self);
        let on_message = move |message| {
            if let Some(session) = session.upgrade() {
                session.on_notification(message);
            }
        };
        match Host::start(on_message, self.is_stored()) {
            Ok(host) => {
                self.host.replace(Some(host));
            }
            Err(error) => {
                self.set_phase(Phase::Failed(format!("Cannot start a web worker in this browser: {error:?}")))
            }
        }
    }

    /// Whether the session is saved in the browser.
    pub(super) fn is_stored(&self) -> bool {
        self.lesson_state.is_none() && !self.options.is_ephemeral
    }

    /// Asks a worker that has just started to open the session.
    pub(super) fn on_ready(&self) {
        self.lifecycle.stage.set(WorkerStage::Opening);
        if let Some(message) = self.opening_instruction() {
            self.send(&message);
        }
    }

    /// Handles a worker failure. A saved session continues with a new worker, unless that would fail the same way.
    ///
    /// Only the first report counts, because later ones are just the browser repeating it.
    pub(super) fn on_worker_failure(&self, message: String) {
        let now = now_ms();
        let is_too_soon =
            self.lifecycle.last_recovery_ms.get().is_some_and(|before| now < before + MIN_RECOVERY_INTERVAL_MS);
        if self.lifecycle.is_recovering.get() || matches!(self.phase(), Phase::Failed(_)) {
            return;
        }
        let stage = self.lifecycle.stage.get();
        // A reload must not open the same link again.
        if stage == WorkerStage::Opened && self.lifecycle.is_opening_link.take() {
            url::clear_fragment();
        }
        let is_parsing = self.host.borrow().as_ref().is_some_and(Host::has_request_without_session);
        let was_request = stage == WorkerStage::Opened || stage == WorkerStage::Opening && is_parsing;
        if !was_request || !(self.is_stored() || self.tab.is_some()) || is_too_soon {
            self.set_player_playing(false);
            self.abandon_requests(&message);
            self.set_phase(Phase::Failed(message));
            if was_request {
                self.emit(&Event::Crashed);
            }
            return;
        }
        self.lifecycle.is_recovering.set(true);
        self.lifecycle.last_recovery_ms.set(Some(now));
        // Replace the worker later, because its own listener is calling this.
        let session = self.weak_self.clone();
        let recover = move || {
            if let Some(session) = session.upgrade() {
                session.recover(message);
                session.emit(&Event::Crashed);
            }
        };
        Timeout::new(0, recover).forget();
    }

    /// Starts a new worker, which resumes from the last save.
    pub(super) fn recover(&self, reason: String) {
        self.lifecycle.is_recovering.set(false);
        self.abandon_requests(&reason);
        self.show_notice(Notice::Recovered { reason });
        self.replace_worker();
    }

    /// Whether the page's start script has finished downloading the engine.
    pub(crate) fn has_downloaded_engine() -> bool {
        super::host::engine::progress() == Some(1.0)
    }

    /// Whether the engine has started in the current worker.
    pub(crate) fn has_engine_started(&self) -> bool {
        self.lifecycle.stage.get() != WorkerStage::Loading
    }

    /// Whether the saved session may be what keeps the page from working.
    pub(crate) fn can_start_over(&self) -> bool {
        self.is_stored()
            && matches!(
                (self.phase(), self.lifecycle.stage.get()),
                (Phase::Loading(_) | Phase::Failed(_), WorkerStage::Opening) | (Phase::Failed(_), WorkerStage::Opened)
            )
    }

    /// Sets the saved session aside, and starts a new one in a new worker.
    pub(crate) fn start_over(&self) {
        self.lifecycle.should_skip_save.set(true);
        self.lifecycle.last_recovery_ms.take();
        self.abandon_requests("A new session has started.");
        self.replace_worker();
    }

    /// Gives the next lesson a new worker if the last one failed.
    pub(super) fn replace_failed_worker(&self) {
        if matches!(self.phase(), Phase::Failed(_)) {
            self.replace_worker();
        }
    }

    fn replace_worker(&self) {
        self.host.replace(None);
        self.lifecycle.stage.take();
        if let Some(state) = &self.lesson_state {
            state.maker.is_worker_ready.set(false);
        }
        self.set_phase(Phase::Starting);
        self.start_once();
    }

    /// Rejects the requests that the worker will never respond to.
    fn abandon_requests(&self, reason: &str) {
        self.lifecycle.waiting_since_ms.set(None);
        self.abandon_switch();
        self.branching.reset();
        for (_, reject) in self.commands.fail_pending(reason).into_iter().chain(self.playback.drop_pending()) {
            // A promise's reject function doesn't throw.
            let _ = reject.call1(&JsValue::NULL, &js_sys::Error::new(reason).into());
        }
    }

    /// Pings the worker if it's slow to respond, and replaces it if it has stopped responding.
    pub(super) fn check_worker_health(&self) {
        let Some(since) = self.lifecycle.waiting_since_ms.get().filter(|_| self.phase() == Phase::Open) else { return };
        let waited_ms = now_ms() - since;
        if waited_ms > 2.0 * PING_AFTER_MS {
            self.on_worker_failure("The simulator stopped responding.".into());
        } else if waited_ms > PING_AFTER_MS && !self.lifecycle.is_pinged.replace(true) {
            self.request(Ping {}, |_, ()| {});
        }
    }
}

pub(super) fn now_ms() -> f64 {
    gloo::utils::window().performance().map_or(0.0, |p| p.now())
}
