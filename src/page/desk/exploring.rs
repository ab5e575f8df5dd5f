//! The search for faults that break the session's set-up, and the worker that does it.

use super::host::Host;
use super::{Desk, Event};
use crate::base::reports::{Found, Options, Outcome, Progress};
use crate::base::{SimDuration, SimTime};
use gloo::timers::callback::Timeout;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::link::{SetUp, ToPage, ToWorker};
use terrarium_model::playback::{Goal, Player};

/// How long before its first fault a script that was found begins to play.
const LEAD_IN: SimDuration = SimDuration::from_millis(100);

/// See the module.
#[derive(Default)]
pub(super) struct Explorer {
    set_up: RefCell<Option<Rc<SetUp>>>,
    host: RefCell<Option<Host>>,
    progress: RefCell<Option<Progress>>,
    /// Where the session that opens next begins to play.
    plays_from: Cell<Option<SimTime>>,
}

impl Desk {
    /// Asks for the session as a set-up.
    pub(crate) fn ask_for_set_up(&self) {
        self.ask(&ToWorker::SetUp);
    }

    /// What was found for another set-up says nothing about this one.
    pub(super) fn has_set_up(&self, set_up: SetUp) {
        let is_same = |known: Rc<SetUp>| {
            (&known.script, known.seed, &known.typed) == (&set_up.script, set_up.seed, &set_up.typed)
        };
        if !self.set_up().is_some_and(is_same) {
            self.forget_search();
        }
        self.explorer.set_up.replace(Some(Rc::new(set_up)));
        self.say(&Event::Changed);
    }

    /// The session as a set-up, once that is known.
    pub(crate) fn set_up(&self) -> Option<Rc<SetUp>> {
        self.explorer.set_up.borrow().clone()
    }

    /// How far the search is, if there is one.
    pub(crate) fn search_progress(&self) -> Option<Progress> {
        self.explorer.progress.borrow().clone()
    }

    /// Searches for faults that make `never` true.
    pub(crate) fn explore(&self, never: String, options: Options) {
        let Some(set_up) = self.set_up() else { return };
        self.explored(Progress {
            tries: 0,
            of: options.tries,
            sentence: "Setting the cluster up…".into(),
            outcome: None,
        });
        let (desk, task) = (self.me.clone(), ToWorker::Explore { set_up: (*set_up).clone(), never, options });
        let told = move |message| {
            let Some(desk) = desk.upgrade() else { return };
            match message {
                ToPage::Ready => desk.ask_explorer(&task),
                ToPage::Explored(progress) => desk.explored(progress),
                ToPage::Failed { message } => desk.explored(Outcome::Unfit(message).into()),
                _ => {}
            }
        };
        match Host::start(told, false) {
            Ok(host) => drop(self.explorer.host.replace(Some(host))),
            Err(error) => {
                self.explored(Outcome::Unfit(format!("This browser starts no second worker: {error:?}")).into())
            }
        }
    }

    fn ask_explorer(&self, message: &ToWorker) {
        self.explorer.host.borrow().iter().for_each(|host| host.ask(message));
    }

    pub(super) fn explored(&self, progress: Progress) {
        if progress.outcome.is_some() {
            // Not now: this is called by the worker's own listener.
            let host = self.explorer.host.take();
            Timeout::new(0, move || drop(host)).forget();
        }
        self.explorer.progress.replace(Some(progress));
        self.say(&Event::Changed);
    }

    /// Ends the search with what it has so far.
    pub(crate) fn stop_exploring(&self) {
        self.ask_explorer(&ToWorker::StopExploring);
    }

    /// Ends the search, and forgets its outcome.
    pub(crate) fn forget_search(&self) {
        self.explorer.host.take();
        self.explorer.progress.take();
        self.say(&Event::Changed);
    }

    /// Opens a script that was found as a new session.
    pub(crate) fn play_found(&self, found: &Found) {
        let from = found.first_fault.unwrap_or(found.at);
        self.explorer.plays_from.set(Some(SimTime(from.0.saturating_sub(LEAD_IN.0))));
        self.begin(Some(found.script.clone()), Some(found.seed));
    }

    /// A session has opened at its script's end. If the explorer found it, it plays from before its first fault.
    pub(super) fn rewind_found(&self) {
        let Some(from) = self.explorer.plays_from.take() else { return };
        self.let_play(false);
        self.player.borrow_mut().iter_mut().for_each(Player::hold);
        self.seek(Goal::Time(from));
        self.play(true);
    }
}
