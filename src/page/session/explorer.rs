//! Runs the explorer, which searches for faults that break the session's setup, in a separate worker.

use super::host::Host;
use super::{Event, Session};
use crate::base::reports::{Counterexample, Options, Outcome, Progress};
use crate::base::{SimDuration, SimTime};
use gloo::timers::callback::Timeout;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::link::requests::GetSetup;
use terrarium_model::link::{Instruction, Notification, SetUp};
use terrarium_model::playback::Goal;

/// How long before its first fault a found script starts playing.
const LEAD_IN: SimDuration = SimDuration::from_millis(100);

#[derive(Default)]
pub(super) struct Explorer {
    setup: RefCell<Option<Rc<SetUp>>>,
    host: RefCell<Option<Host>>,
    progress: RefCell<Option<Progress>>,
    /// The first fault in the next session to open, and whether to play it.
    first_fault: Cell<Option<(SimTime, bool)>>,
}

impl Session {
    pub(crate) fn request_setup(&self) {
        self.request(GetSetup {}, Self::on_setup);
    }

    /// Stores the setup. If it has changed, the search results no longer apply and are dropped.
    pub(super) fn on_setup(&self, setup: SetUp) {
        let is_same =
            |known: Rc<SetUp>| (&known.script, known.seed, &known.typed) == (&setup.script, setup.seed, &setup.typed);
        if !self.setup().is_some_and(is_same) {
            self.discard_search();
        }
        self.explorer.setup.replace(Some(Rc::new(setup)));
        self.emit(&Event::Changed);
    }

    /// Returns the session's setup, once it has arrived.
    pub(crate) fn setup(&self) -> Option<Rc<SetUp>> {
        self.explorer.setup.borrow().clone()
    }

    pub(crate) fn search_progress(&self) -> Option<Progress> {
        self.explorer.progress.borrow().clone()
    }

    /// Searches for faults that make `never` true.
    pub(crate) fn explore(&self, never: String, options: Options) {
        let Some(setup) = self.setup() else { return };
        self.on_search_progress(Progress {
            tries: 0,
            of: options.tries,
            sentence: "Setting up the cluster…".into(),
            outcome: None,
        });
        let (session, task) =
            (self.weak_self.clone(), Instruction::Explore { setup: (*setup).clone(), never, options });
        let on_message = move |message| {
            let Some(session) = session.upgrade() else { return };
            match message {
                Notification::Ready => session.send_to_explorer(&task),
                Notification::ExplorerProgress(progress) => session.on_search_progress(progress),
                Notification::Failed { message } => session.on_search_progress(Outcome::Unfit(message).into()),
                _ => {}
            }
        };
        match Host::start(on_message, false) {
            Ok(host) => drop(self.explorer.host.replace(Some(host))),
            Err(error) => self.on_search_progress(
                Outcome::Unfit(format!("Cannot start a second worker in this browser: {error:?}")).into(),
            ),
        }
    }

    fn send_to_explorer(&self, message: &Instruction) {
        if let Some(host) = &*self.explorer.host.borrow() {
            host.send(message);
        }
    }

    pub(super) fn on_search_progress(&self, progress: Progress) {
        if progress.outcome.is_some() {
            // Drop the worker later, because its own listener is calling this.
            let host = self.explorer.host.take();
            Timeout::new(0, move || drop(host)).forget();
        }
        self.explorer.progress.replace(Some(progress));
        self.emit(&Event::Changed);
    }

    /// Forgets where to rewind to, because the session won't open after all.
    pub(super) fn clear_first_fault(&self) {
        self.explorer.first_fault.take();
    }

    /// Stops the search and keeps the results so far.
    pub(crate) fn stop_exploring(&self) {
        self.send_to_explorer(&Instruction::StopExploring);
    }

    /// Stops the search and discards its results.
    pub(crate) fn discard_search(&self) {
        self.explorer.host.take();
        self.explorer.progress.take();
        self.emit(&Event::Changed);
    }

    /// Opens a script that was found as a new session.
    pub(crate) fn play_counterexample(&self, counterexample: &Counterexample) {
        self.explorer.first_fault.set(Some((counterexample.first_fault.unwrap_or(counterexample.at), true)));
        self.start_new_session(Some(counterexample.script.clone()), Some(counterexample.seed));
    }

    /// Makes a session that hasn't started open with this title, paused just before its first fault.
    pub(crate) fn open_before_fault(&self, first_fault: SimTime, title: String) {
        self.explorer.first_fault.set(Some((first_fault, false)));
        self.send(&Instruction::Rename { key: None, title });
    }

    /// Call this when a session has opened at the end of its script. If the script came from the explorer or an
    /// experiment, this rewinds to just before its first fault.
    pub(super) fn rewind_to_first_fault(&self) {
        let Some((at, should_play)) = self.explorer.first_fault.take() else { return };
        self.set_player_playing(false);
        if let Some(player) = self.player.borrow_mut().as_mut() {
            player.hold();
        }
        self.seek(Goal::Time(at - LEAD_IN));
        if should_play {
            self.set_playing(true);
        }
    }
}
