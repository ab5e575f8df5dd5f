//! The session as files to take home, which the worker makes.

use super::{Desk, Event};
use std::cell::RefCell;
use std::rc::Rc;
use terrarium_model::link::{File, Format, ToWorker};

/// The files that came last, and what they are.
#[derive(Default)]
pub(super) struct Exported(RefCell<Option<(Format, Rc<[File]>)>>);

impl Desk {
    /// Asks for the session as files. Those of before may be of another session.
    pub(crate) fn export_as(&self, format: Format) {
        self.exported.0.take();
        self.ask(&ToWorker::ExportAs(format));
    }

    pub(super) fn has_exported(&self, format: Format, files: Vec<File>) {
        self.exported.0.replace(Some((format, files.into())));
        self.say(&Event::Changed);
    }

    /// The files, once they are there.
    pub(crate) fn exported(&self, format: Format) -> Option<Rc<[File]>> {
        self.exported.0.borrow().clone().filter(|(of, _)| *of == format).map(|(_, files)| files)
    }
}
