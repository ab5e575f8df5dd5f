//! The tests of an open task. They run one seed at a time, and stop at the first failure.

use super::{Event, Session};
use std::cell::RefCell;
use terrarium_model::detour::Request;
use terrarium_model::open_task::{Grade, RUNS};

#[derive(Default)]
pub(super) struct Grading {
    /// The task's file, while its tests are running.
    file: RefCell<Option<String>>,
    grades: RefCell<Vec<Grade>>,
}

impl Grading {
    /// Drops the tests of the previous session or worker.
    pub(super) fn forget(&self) {
        self.file.take();
        self.grades.take();
    }
}

impl Session {
    /// Starts the tests with this seed.
    pub(crate) fn grade(&self, file: &str, seed: u64) {
        self.stand_still();
        self.grading.forget();
        self.request_grade(file.to_owned(), seed);
        self.emit(&Event::Changed);
    }

    pub(crate) fn is_grading(&self) -> bool {
        self.grading.file.borrow().is_some()
    }

    pub(crate) fn grades(&self) -> Vec<Grade> {
        self.grading.grades.borrow().clone()
    }

    pub(super) fn on_grade(&self, grade: Grade) {
        let Some(file) = self.grading.file.take() else { return };
        if grade.failures.is_empty() && self.grading.grades.borrow().len() as u64 + 1 < RUNS {
            self.request_grade(file, grade.seed + 1);
        }
        self.grading.grades.borrow_mut().push(grade);
        self.emit(&Event::Changed);
    }

    fn request_grade(&self, file: String, seed: u64) {
        self.grading.file.replace(Some(file.clone()));
        self.request_report(&Request::Grade { file, seed });
    }
}
