//! The learner's progress through the course, and their assessments.

use crate::browser::{local_storage, persistent_storage};
use std::cell::RefCell;
use terrarium_course::{AnsweredQuestion, Exam, ExamKind, Path, Progress};
use terrarium_model::lesson::Step;
use terrarium_model::route::{Route, View};

const PROGRESS_KEY: &str = "terrarium-course";
const EXAMS_KEY: &str = "terrarium-exams";
const STUDENT_KEY: &str = "terrarium-learner";
const DAY_MS: f64 = 86_400_000.0;

thread_local! {
    // What the browser wouldn't store lasts until the page closes.
    static UNSTORED_PROGRESS: RefCell<Vec<(Option<u32>, Progress)>> = const { RefCell::new(Vec::new()) };
    static UNSTORED_EXAMS: RefCell<Option<Vec<Exam>>> = const { RefCell::new(None) };
    static SALT: u64 = load_salt().into();
}

/// Returns the number that gives this learner their own variants.
#[expect(clippy::disallowed_methods, reason = "it's chosen at random, outside any simulation")]
fn load_salt() -> u32 {
    const KEY: &str = "terrarium-exam-salt";
    local_storage::get(KEY).unwrap_or_else(|| {
        let salt = getrandom::u32().unwrap_or_default();
        local_storage::set(KEY, salt);
        salt
    })
}

/// Returns the ID and the name in the student's result codes. The ID is random, because two students can have the same
/// name.
pub(crate) fn student() -> (u64, String) {
    local_storage::get(STUDENT_KEY).unwrap_or_else(|| (SALT.with(|salt| salt >> 2), String::new()))
}

pub(crate) fn set_student_name(name: &str) {
    local_storage::set(STUDENT_KEY, (student().0, name));
}

/// Returns a storage key for the course, or for one class's homework, which starts fresh.
pub(crate) fn storage_key(homework: Option<u32>, key: &str) -> String {
    homework.map_or_else(|| key.to_owned(), |class| format!("{key}-homework-{class}"))
}

/// Loads the learner's progress from `localStorage`, or from memory if it couldn't be stored.
pub(crate) fn load(homework: Option<u32>) -> Progress {
    let unstored = UNSTORED_PROGRESS.with_borrow(|all| Some(all.iter().find(|it| it.0 == homework)?.1.clone()));
    unstored.or_else(|| local_storage::get(&storage_key(homework, PROGRESS_KEY))).unwrap_or_default()
}

/// Stores a change to the learner's progress in `localStorage`, and returns the result.
/// It reads the progress again first, because another tab may have added to it.
pub(crate) fn update(homework: Option<u32>, change: &dyn Fn(&mut Progress)) -> Progress {
    let mut progress = load(homework);
    change(&mut progress);

    // Only opening a lesson isn't worth a browser's prompt.
    if !progress.results().is_empty() {
        persistent_storage::request_once();
    }
    UNSTORED_PROGRESS.with_borrow_mut(|unstored| {
        unstored.retain(|it| it.0 != homework);
        if !local_storage::set(&storage_key(homework, PROGRESS_KEY), &progress) {
            unstored.push((homework, progress.clone()));
        }
    });
    progress
}

/// Returns the number of days since January 1, 1970.
pub(crate) fn today() -> u32 {
    (js_sys::Date::now() / DAY_MS) as u32
}

/// The ID under which progress has a module's open task.
pub(crate) fn task_id(module: u32) -> String {
    format!("task-{module}")
}

/// The route of a lesson on a path.
pub(crate) fn lesson_route(id: &str, path: Path) -> Route {
    Route { view: View::Lesson(id.to_owned()), path: path.keyword().map(str::to_owned), ..Route::default() }
}

/// The learner's latest attempt at each assessment.
#[derive(Default)]
pub(crate) struct Exams(Vec<Exam>);

impl Exams {
    pub(crate) fn load() -> Self {
        Self(UNSTORED_EXAMS.with_borrow(Clone::clone).or_else(|| local_storage::get(EXAMS_KEY)).unwrap_or_default())
    }

    /// The latest attempt, or the one that would start now.
    pub(crate) fn get(&self, kind: ExamKind) -> Exam {
        self.0.iter().find(|exam| exam.kind == kind).cloned().unwrap_or_else(|| self.new_attempt(kind))
    }

    fn new_attempt(&self, kind: ExamKind) -> Exam {
        Exam {
            kind,
            salt: SALT.with(|salt| *salt),
            attempt: self.0.iter().map(|exam| exam.attempt + 1).max().unwrap_or(0),
            answers: Vec::new(),
        }
    }

    pub(crate) fn record(&mut self, kind: ExamKind, answer: AnsweredQuestion) {
        let mut exam = self.get(kind);
        exam.record(answer);
        self.store(exam);
    }

    /// Starts another attempt.
    pub(crate) fn retake(&mut self, kind: ExamKind) {
        self.store(self.new_attempt(kind));
    }

    fn store(&mut self, exam: Exam) {
        self.0.retain(|other| other.kind != exam.kind);
        self.0.push(exam);
        UNSTORED_EXAMS.set((!local_storage::set(EXAMS_KEY, &self.0)).then(|| self.0.clone()));
    }

    /// The first unanswered question, or the results.
    pub(crate) fn next_route(&self, kind: ExamKind) -> Route {
        self.get(kind).next_question().map_or_else(|| exam_route(kind), |id| question_route(kind, &id))
    }
}

/// The route of an assessment.
pub(crate) fn exam_route(kind: ExamKind) -> Route {
    Route { view: View::Exam(kind.keyword().to_owned()), ..Route::default() }
}

pub(crate) fn question_route(kind: ExamKind, id: &str) -> Route {
    lesson_route(id, kind.path())
}

/// The key of the learner's place in each recent lesson, newest first.
pub(crate) const BOOKMARKS_KEY: &str = "terrarium-places";

/// Returns the ID of the latest lesson, if the learner left it after predicting and before finishing.
pub(crate) fn interrupted_lesson(progress: &Progress) -> Option<String> {
    #[derive(serde::Deserialize)]
    struct Bookmark {
        id: String,
        step: Step,
    }
    let Bookmark { id, step } = local_storage::get::<Vec<Bookmark>>(BOOKMARKS_KEY)?.into_iter().next()?;
    (matches!(step, Step::Run | Step::Look | Step::Task) && !progress.has_solved(&id)).then_some(id)
}
