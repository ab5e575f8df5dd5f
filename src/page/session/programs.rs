//! The user's programs in the code lab.

use super::Session;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::inspector::Instance;
use terrarium_model::link::{Question, ToWorker};
use terrarium_model::playback::Player;

/// The worker's latest report on the programs.
#[derive(Default)]
pub(super) struct Programs {
    instances: RefCell<Rc<Vec<Instance>>>,
    /// The scene version that was last queried.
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

impl Session {
    /// Requests the programs' instances if the scene has changed since the last request.
    pub(crate) fn ask_of_programs(&self) {
        let version = self.with(Player::version);
        if self.programs.asked.replace(version) != version {
            self.question(Question::Programs);
        }
    }

    /// Returns the instances from the last response.
    pub(crate) fn instances(&self) -> Rc<Vec<Instance>> {
        self.programs.instances.borrow().clone()
    }

    /// Allows programs with this source to run during this visit, because the user clicked Run. Returns the request's
    /// ID.
    pub(crate) fn allow(&self, source: &str) -> u32 {
        let id = self.fresh_id();
        self.ask(&ToWorker::Allow { id, source: source.into() });
        id
    }
}
