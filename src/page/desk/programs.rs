//! The programs of the code lab.

use super::Desk;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::inspector::Instance;
use terrarium_model::link::{Question, ToWorker};
use terrarium_model::playback::Player;

/// What the worker said last of them.
#[derive(Default)]
pub(super) struct Programs {
    instances: RefCell<Rc<Vec<Instance>>>,
    /// The version of the picture for which it was asked.
    asked: Cell<Option<u64>>,
}

impl Programs {
    /// Drops the previous session's programs.
    pub(super) fn begin(&self) {
        self.set(Vec::new());
        self.asked.take();
    }

    pub(super) fn set(&self, instances: Vec<Instance>) {
        if **self.instances.borrow() != instances {
            self.instances.replace(Rc::new(instances));
        }
    }
}

impl Desk {
    /// Asks for the instances of programs, if the picture is another than the last time.
    pub(crate) fn ask_of_programs(&self) {
        let version = self.with(Player::version);
        if self.programs.asked.replace(version) != version {
            self.question(Question::Programs);
        }
    }

    /// The instances of programs, as they were asked for last.
    pub(crate) fn instances(&self) -> Rc<Vec<Instance>> {
        self.programs.instances.borrow().clone()
    }

    /// Somebody has pressed Run: programs with this source may run in this visit. Gives the number of the answer.
    pub(crate) fn allow(&self, source: &str) -> u32 {
        let id = self.fresh_id();
        self.ask(&ToWorker::Allow { id, source: source.into() });
        id
    }
}
