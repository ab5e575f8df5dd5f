//! The tests of an open task. They run one seed at a time, and stop at the first failure.

use super::{Event, Session};
use js_sys::{Function, Promise, Reflect};
use std::cell::RefCell;
use std::rc::Rc;
use terrarium_model::link::requests::GradeTask;
use terrarium_model::open_task::{Grade, OpenTask, REQUIRED_RUNS};
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::JsFuture;

#[derive(Default)]
pub(super) struct Grading {
    /// The task's file, while its tests are running.
    file: RefCell<Option<String>>,
    grades: RefCell<Vec<Grade>>,
}

impl Grading {
    /// Drops the tests of the previous session or worker.
    pub(super) fn reset(&self) {
        self.file.take();
        self.grades.take();
    }
}

impl Session {
    /// Asks the worker to grade an open task, by running its tests with this seed.
    pub(crate) async fn grade(self: Rc<Self>, file: String, seed: u64) {
        self.grading.reset();
        self.grading.file.replace(Some(file.clone()));
        self.emit(&Event::Changed);
        let has_program = OpenTask::parse(&file).is_some_and(|task| task.program().is_some());
        if has_program && let Some(error) = deploy_edits().await {
            return self.on_grade(Grade {
                seed,
                failures: vec![format!("Your program can’t start: {error}")],
                link: None,
            });
        }
        self.pause_if_playing();
        self.request_grade(file, seed);
    }

    pub(crate) fn is_grading(&self) -> bool {
        self.grading.file.borrow().is_some()
    }

    pub(crate) fn grades(&self) -> Vec<Grade> {
        self.grading.grades.borrow().clone()
    }

    pub(super) fn on_grade(&self, grade: Grade) {
        let Some(file) = self.grading.file.take() else { return };
        if grade.failures.is_empty() && self.grading.grades.borrow().len() as u64 + 1 < REQUIRED_RUNS {
            self.request_grade(file, grade.seed + 1);
        }
        self.grading.grades.borrow_mut().push(grade);
        self.emit(&Event::Changed);
    }

    fn request_grade(&self, file: String, seed: u64) {
        self.grading.file.replace(Some(file.clone()));
        self.request(GradeTask { file, seed }, Self::on_grade);
    }
}

/// Has the code lab deploy what's in its editor, if the lab has loaded. Returns the error, if there is one.
async fn deploy_edits() -> Option<String> {
    let lab = gloo::utils::document().create_element("terrarium-lab").ok()?.constructor();
    let deploy: Function = Reflect::get(&lab, &"deployEdits".into()).ok()?.dyn_into().ok()?;
    let error = JsFuture::from(Promise::from(deploy.call0(&lab).ok()?)).await.ok()?;
    error.as_string().filter(|error| !error.is_empty())
}
