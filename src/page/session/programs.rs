//! The user's programs in the code lab.

use super::Session;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use terrarium_model::inspector::Instance;
use terrarium_model::link::Question;
use terrarium_model::link::requests::AllowProgram;
use terrarium_model::playback::Player;

/// The worker's latest report on the programs.
#[derive(Default)]
pub(super) struct Programs {
    instances: RefCell<Rc<Vec<Instance>>>,
    /// The scene version that was last queried.
    requested_version: Cell<Option<u64>>,
}

impl Programs {
    /// Drops the previous session's programs.
    pub(super) fn reset(&self) {
        self.set(Vec::new());
        self.requested_version.take();
    }

    pub(super) fn set(&self, instances: Vec<Instance>) {
        if **self.instances.borrow() != instances {
            self.instances.replace(Rc::new(instances));
        }
    }
}

impl Session {
    /// Requests the programs' instances if the scene has changed since the last request.
    pub(crate) fn request_programs(&self) {
        let version = self.with_player(Player::version);
        if self.programs.requested_version.replace(version) != version {
            self.send_query(Question::Programs);
        }
    }

    /// Returns the instances from the last response.
    pub(crate) fn instances(&self) -> Rc<Vec<Instance>> {
        self.programs.instances.borrow().clone()
    }

    /// Allows programs with this source to run during this visit, because the user clicked Run. Returns the request's
    /// ID.
    pub(crate) fn allow_program(&self, source: &str) -> u32 {
        let id = self.next_request_id();
        self.request(AllowProgram { source: source.into() }, move |session, result| {
            session.on_command_result(id, result)
        });
        id
    }
}
