//! Has the worker export the session as Docker files or as a test.

use super::{Event, Session};
use std::cell::RefCell;
use std::rc::Rc;
use terrarium_model::link::requests::ExportFiles;
use terrarium_model::link::{File, Format};

/// The last exported files and their format.
#[derive(Default)]
pub(super) struct ExportedFiles(RefCell<Option<(Format, Rc<[File]>)>>);

impl Session {
    /// Requests an export. Drops the previous files, which may be from another session.
    pub(crate) fn export_as(&self, format: Format) {
        self.exported.0.take();
        self.request(ExportFiles { format }, move |session, files| session.on_exported(format, files));
    }

    pub(super) fn on_exported(&self, format: Format, files: Vec<File>) {
        self.exported.0.replace(Some((format, files.into())));
        self.emit(&Event::Changed);
    }

    /// Returns the exported files, once they have arrived.
    pub(crate) fn exported_files(&self, format: Format) -> Option<Rc<[File]>> {
        self.exported
            .0
            .borrow()
            .clone()
            .filter(|(exported_format, _)| *exported_format == format)
            .map(|(_, files)| files)
    }
}
