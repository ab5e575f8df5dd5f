//! The worker's lifecycle: starts it, monitors it, and replaces it if it dies.

use super::host::Host;
use super::{Event, Phase, Session};
use crate::browser::url;
use gloo::timers::callback::Timeout;
use std::cell::Cell;
use std::rc::Rc;
use terrarium_model::detour::Request;
use terrarium_model::link::{Notice, ToWorker};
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
    pub(super) follows_link: Cell<bool>,
    /// Whether the next worker sets the saved session aside.
    skips_save: Cell<bool>,
    /// When the page started waiting for a response, in `performance.now()` milliseconds. `None` if it isn't waiting.
    owes: Cell<Option<f64>>,
    /// How much of the engine has arrived, in thousandths, while it's downloading.
    download: Cell<Option<u16>>,
    /// Whether the worker has been pinged.
    pinged: Cell<bool>,
    /// Whether a replacement is about to start.
    recovering: Cell<bool>,
    /// When the worker was last replaced.
    recovered: Cell<Option<f64>>,
}

impl WorkerHealth {
    /// Starts the response timer if `message` needs a response and the timer isn't already running.
    pub(super) fn asked(&self, message: &ToWorker) {
        if self.owes.get().is_none() && owes_an_answer(message) {
            self.owes.set(Some(now_ms()));
        }
    }

    /// Resets the response timer.
    pub(super) fn heard(&self) {
        self.owes.set(None);
        self.pinged.set(false);
    }
}

/// After this many milliseconds without a response, the worker is pinged. After twice as many, it's considered dead.
const SILENCE_MS: f64 = 5_000.0;

/// A worker that dies this soon after the last replacement isn't replaced again.
const TOO_SOON_MS: f64 = 20_000.0;

impl Session {
    pub(super) fn downloaded(&self, permille: u16) {
        self.lifecycle.download.set(Some(permille).filter(|permille| *permille < 1_000));
        self.emit(&Event::Changed);
    }

    /// How much of the engine has arrived, in thousandths, if it's still downloading.
    pub(crate) fn download(&self) -> Option<u16> {
        self.lifecycle.download.get()
    }

    /// Starts the worker unless it has already started.
    pub(crate) fn start_once(&self) {
        if self.host.borrow().is_none() && self.phase() == Phase::Starting {
            self.me.upgrade().iter().for_each(Self::start);
        }
    }

    pub(crate) fn start(self: &Rc<Self>) {
        #[cfg(feature = "gallery")]
        if self.exhibit() {
            return;
        }
        let session = Rc::downgrade(self);
        let on_message = move |message| {
            if let Some(session) = session.upgrade() {
                session.on_message(message);
            }
        };
        match Host::start(on_message, self.is_stored()) {
            Ok(host) => {
                self.host.replace(Some(host));
            }
            Err(error) => self.enter(Phase::Failed(format!("Cannot start a web worker in this browser: {error:?}"))),
        }
    }

    /// Whether the session is saved in the browser.
    pub(super) fn is_stored(&self) -> bool {
        self.teaches.is_none() && !self.wanted.alone
    }

    /// Asks a worker that has just started to open the session.
    pub(super) fn ready(&self) {
        self.lifecycle.stage.set(WorkerStage::Opening);
        if self.lifecycle.skips_save.take() {
            self.host.borrow().iter().for_each(Host::skip_saved_session);
        }
        let link = self.tab.as_ref().and_then(|tab| tab.link.borrow().clone());
        if let (Some(host), Some(link)) = (&*self.host.borrow(), link) {
            host.send(&Request::Resume { link });
        }
        if let Some(message) = self.opening() {
            self.ask(&message);
        }
    }

    /// Handles a worker failure. A saved session continues with a new worker, unless that would fail the same way.
    ///
    /// Only the first report counts, because later ones are just the browser repeating it.
    pub(super) fn fail(&self, message: String) {
        let now = now_ms();
        let too_soon = self.lifecycle.recovered.get().is_some_and(|before| now < before + TOO_SOON_MS);
        if self.lifecycle.recovering.get() || matches!(self.phase(), Phase::Failed(_)) {
            return;
        }
        let stage = self.lifecycle.stage.get();
        // A reload must not open the same link again.
        if stage == WorkerStage::Opened && self.lifecycle.follows_link.take() {
            url::leave_link();
        }
        let was_request = stage == WorkerStage::Opened || stage == WorkerStage::Opening && self.parsing.is_waiting();
        if !was_request || !(self.is_stored() || self.tab.is_some()) || too_soon {
            self.let_play(false);
            self.abandon_requests(&message);
            self.enter(Phase::Failed(message));
            if was_request {
                self.emit(&Event::Crashed);
            }
            return;
        }
        self.lifecycle.recovering.set(true);
        self.lifecycle.recovered.set(Some(now));
        // Replace the worker later, because its own listener is calling this.
        let session = self.me.clone();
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
        self.lifecycle.recovering.set(false);
        self.abandon_requests(&reason);
        self.notice(Notice::Recovered { reason });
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
        self.lifecycle.skips_save.set(true);
        self.lifecycle.recovered.take();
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
        self.parsing.forget();
        self.copies.forget();
        if let Some(teaching) = &self.teaches {
            teaching.making.listens.set(false);
        }
        self.enter(Phase::Starting);
        self.start_once();
    }

    /// Rejects the requests that the worker will never respond to.
    fn abandon_requests(&self, reason: &str) {
        self.lifecycle.owes.set(None);
        self.stay();
        self.branching.begin();
        for (_, refused) in self.commands.forget(reason).into_iter().chain(self.playback.forget()) {
            // A promise's reject function doesn't throw.
            let _ = refused.call1(&JsValue::NULL, &js_sys::Error::new(reason).into());
        }
    }

    /// Pings the worker if it's slow to respond, and replaces it if it has stopped responding.
    pub(super) fn watch_over(&self) {
        let Some(since) = self.lifecycle.owes.get().filter(|_| self.phase() == Phase::Open) else { return };
        let silent = now_ms() - since;
        if silent > 2.0 * SILENCE_MS {
            self.fail("The simulator stopped responding.".into());
        } else if silent > SILENCE_MS && !self.lifecycle.pinged.replace(true) {
            self.ask(&ToWorker::Ping);
        }
    }
}

/// Returns whether a healthy worker responds to `message` promptly.
fn owes_an_answer(message: &ToWorker) -> bool {
    matches!(
        message,
        ToWorker::Advance { .. }
            | ToWorker::Find { .. }
            | ToWorker::Step
            | ToWorker::Seek { .. }
            | ToWorker::Ping
            | ToWorker::Command { .. }
            | ToWorker::Ask(_)
            | ToWorker::Browse(_)
            | ToWorker::Save { .. }
    )
}

pub(super) fn now_ms() -> f64 {
    gloo::utils::window().performance().map_or(0.0, |p| p.now())
}
