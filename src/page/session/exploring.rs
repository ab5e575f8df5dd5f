//! Runs the explorer, which searches for faults that break the session's setup, in a separate worker.

use super::host::Host;
use super::{Event, Session};
use crate::base::reports::{Counterexample, Options, Outcome, Progress};
use crate::base::{SimDuration, SimTime};
use gloo::timers::callback::Timeout;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::link::{SetUp, ToPage, ToWorker};
use terrarium_model::playback::{Goal, Player};

/// How long before its first fault a found script starts playing.
const LEAD_IN: SimDuration = SimDuration::from_millis(100);

#[derive(Default)]
pub(super) struct Explorer {
    set_up: RefCell<Option<Rc<SetUp>>>,
    host: RefCell<Option<Host>>,
    progress: RefCell<Option<Progress>>,
    /// The first fault in the next session to open, and whether to play it.
    first_fault: Cell<Option<(SimTime, bool)>>,
}

impl Session {
    /// Requests the session's setup.
    pub(crate) fn ask_for_set_up(&self) {
        self.ask(&ToWorker::SetUp);
    }

    /// Stores the setup. If it has changed, the search results no longer apply and are dropped.
    pub(super) fn has_set_up(&self, set_up: SetUp) {
        let is_same = |known: Rc<SetUp>| {
            (&known.script, known.seed, &known.typed) == (&set_up.script, set_up.seed, &set_up.typed)
        };
        if !self.set_up().is_some_and(is_same) {
            self.forget_search();
        }
        self.explorer.set_up.replace(Some(Rc::new(set_up)));
        self.emit(&Event::Changed);
    }

    /// Returns the session's setup, once it has arrived.
    pub(crate) fn set_up(&self) -> Option<Rc<SetUp>> {
        self.explorer.set_up.borrow().clone()
    }

    pub(crate) fn search_progress(&self) -> Option<Progress> {
        self.explorer.progress.borrow().clone()
    }

    /// Searches for faults that make `never` true.
    pub(crate) fn explore(&self, never: String, options: Options) {
        let Some(set_up) = self.set_up() else { return };
        self.explored(Progress {
            tries: 0,
            of: options.tries,
            sentence: "Setting up the cluster…".into(),
            outcome: None,
        });
        let (session, task) = (self.me.clone(), ToWorker::Explore { set_up: (*set_up).clone(), never, options });
        let on_message = move |message| {
            let Some(session) = session.upgrade() else { return };
            match message {
                ToPage::Ready => session.ask_explorer(&task),
                ToPage::Explored(progress) => session.explored(progress),
                ToPage::Failed { message } => session.explored(Outcome::Unfit(message).into()),
                _ => {}
            }
        };
        match Host::start(on_message, false) {
            Ok(host) => drop(self.explorer.host.replace(Some(host))),
            Err(error) => {
                self.explored(Outcome::Unfit(format!("Cannot start a second worker in this browser: {error:?}")).into())
            }
        }
    }

    fn ask_explorer(&self, message: &ToWorker) {
        self.explorer.host.borrow().iter().for_each(|host| host.ask(message));
    }

    pub(super) fn explored(&self, progress: Progress) {
        if progress.outcome.is_some() {
            // Drop the worker later, because its own listener is calling this.
            let host = self.explorer.host.take();
            Timeout::new(0, move || drop(host)).forget();
        }
        self.explorer.progress.replace(Some(progress));
        self.emit(&Event::Changed);
    }

    /// Forgets where to rewind to, because the session won't open after all.
    pub(super) fn forget_first_fault(&self) {
        self.explorer.first_fault.take();
    }

    /// Stops the search and keeps the results so far.
    pub(crate) fn stop_exploring(&self) {
        self.ask_explorer(&ToWorker::StopExploring);
    }

    /// Stops the search and discards its results.
    pub(crate) fn forget_search(&self) {
        self.explorer.host.take();
        self.explorer.progress.take();
        self.emit(&Event::Changed);
    }

    /// Opens a script that was found as a new session.
    pub(crate) fn play_found(&self, found: &Counterexample) {
        self.explorer.first_fault.set(Some((found.first_fault.unwrap_or(found.at), true)));
        self.begin(Some(found.script.clone()), Some(found.seed));
    }

    /// Makes a session that hasn't started open with this title, paused just before its first fault.
    pub(crate) fn open_before(&self, first_fault: SimTime, title: String) {
        self.explorer.first_fault.set(Some((first_fault, false)));
        self.ask(&ToWorker::Rename { key: None, title });
    }

    /// Call this when a session has opened at the end of its script. If the script came from the explorer or an
    /// experiment, this rewinds to just before its first fault.
    pub(super) fn rewind_found(&self) {
        let Some((at, plays)) = self.explorer.first_fault.take() else { return };
        self.let_play(false);
        self.player.borrow_mut().iter_mut().for_each(Player::hold);
        self.seek(Goal::Time(at - LEAD_IN));
        if plays {
            self.play(true);
        }
    }
}
