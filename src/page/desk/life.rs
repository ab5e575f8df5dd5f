//! The worker's life: it is started, watched over, and replaced when it dies.

use super::host::Host;
use super::{Desk, Phase};
use gloo::timers::callback::Timeout;
use std::cell::Cell;
use std::rc::Rc;
use terrarium_model::link::{Notice, ToWorker};
use wasm_bindgen::JsValue;

/// Whether the worker lives.
#[derive(Default)]
pub(super) struct Life {
    /// Since when it owes an answer, in milliseconds of the page; none while it owes none.
    owes: Cell<Option<f64>>,
    /// How much of the engine has arrived, in thousandths, while it's downloading.
    download: Cell<Option<u16>>,
    /// Whether it has been asked whether it lives.
    pinged: Cell<bool>,
    /// Whether another is about to be started.
    recovering: Cell<bool>,
    /// When another was started the last time.
    recovered: Cell<Option<f64>>,
}

impl Life {
    /// It has been asked something, and owes an answer if it did not before.
    pub(super) fn asked(&self, message: &ToWorker) {
        if self.owes.get().is_none() && owes_an_answer(message) {
            self.owes.set(Some(now_ms()));
        }
    }

    /// It has said something.
    pub(super) fn heard(&self) {
        self.owes.set(None);
        self.pinged.set(false);
    }
}

/// A worker that says nothing for so many milliseconds is asked whether it lives, and after as many again it is taken
/// for dead.
const SILENCE_MS: f64 = 5_000.0;

/// A worker that stops so soon after another has is not replaced again.
const TOO_SOON_MS: f64 = 20_000.0;

impl Desk {
    pub(super) fn downloaded(&self, permille: u16) {
        self.life.download.set(Some(permille).filter(|permille| *permille < 1_000));
        self.say(&super::Event::Changed);
    }

    /// How much of the engine has arrived, in thousandths, if it's still downloading.
    pub(crate) fn download(&self) -> Option<u16> {
        self.life.download.get()
    }

    /// Starts the worker, if it was not started yet.
    pub(crate) fn start_once(&self) {
        if self.host.borrow().is_none() && self.phase() == Phase::Starting {
            self.me.upgrade().iter().for_each(Self::start);
        }
    }

    /// Starts the worker.
    pub(crate) fn start(self: &Rc<Self>) {
        #[cfg(feature = "gallery")]
        if self.exhibit() {
            return;
        }
        let desk = Rc::downgrade(self);
        let told = move |message| {
            if let Some(desk) = desk.upgrade() {
                desk.hear(message);
            }
        };
        match Host::start(told, self.teaches.is_none() && !self.wanted.alone) {
            Ok(host) => {
                self.host.replace(Some(host));
            }
            Err(error) => self.enter(Phase::Failed(format!("This browser does not start workers: {error:?}"))),
        }
    }

    /// The first word of a failure is the one that says most: what follows is the browser's echo. A session that stood
    /// goes on with another worker.
    pub(super) fn fail(&self, message: String) {
        let now = now_ms();
        let too_soon = self.life.recovered.get().is_some_and(|before| now < before + TOO_SOON_MS);
        if self.life.recovering.get() || matches!(self.phase(), Phase::Failed(_)) {
            return;
        }
        if self.phase() != Phase::Open || too_soon {
            return self.enter(Phase::Failed(message));
        }
        self.life.recovering.set(true);
        self.life.recovered.set(Some(now));
        // Not now: it is the old one's own word that is being heard.
        let desk = self.me.clone();
        let recover = move || {
            if let Some(desk) = desk.upgrade() {
                desk.recover(message);
            }
        };
        Timeout::new(0, recover).forget();
    }

    /// Starts another worker, which goes on from what was saved last. Nobody hears what was asked of the first any more.
    pub(super) fn recover(&self, reason: String) {
        self.life.recovering.set(false);
        self.host.replace(None);
        self.life.owes.set(None);
        self.switch.take();
        self.parsing.forget();
        for (_, refused) in self.lines.forget(&reason).into_iter().chain(self.travel.forget()) {
            // One who listens and throws does so on his own account.
            let _ = refused.call1(&JsValue::NULL, &js_sys::Error::new(&reason).into());
        }
        self.notice(Notice::Recovered { reason });
        self.enter(Phase::Starting);
        if let Some(desk) = self.me.upgrade() {
            desk.start();
        }
    }

    /// Looks whether the worker lives.
    pub(super) fn watch_over(&self) {
        let Some(since) = self.life.owes.get().filter(|_| self.phase() == Phase::Open) else { return };
        let silent = now_ms() - since;
        if silent > 2.0 * SILENCE_MS {
            self.fail("The worker did not answer any more; another was started.".into());
        } else if silent > SILENCE_MS && !self.life.pinged.replace(true) {
            self.ask(&ToWorker::Ping);
        }
    }
}

/// Whether a worker that listens answers this at once, or soon.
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
