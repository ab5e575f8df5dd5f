//! Lessons: the learner predicts what the cluster will do, and a run decides which prediction was right.
//!
//! This module parses the course's lessons, and gathers the lesson types of the `model`, `watch`, and `course` crates.
//! docs/reference/lesson-format.md describes the file format.

use std::sync::LazyLock;

pub use terrarium_course::{Class, LessonResult, PredictionTally, Progress, Results, ResultsFileError};
#[expect(deprecated, reason = "released names stay exported after a rename")]
pub use terrarium_legacy::renamed::lesson::{
    Bars, Begun, Checking, Elsewhere, Found, Had, Made, Making, Offers, Sure, Told, ToldChoice, ToldTask, ToldTool,
    Unread, Wrong, answer,
};
pub use terrarium_model::lesson::{
    Confidence, Draft, DraftProblem, DraftReport, DraftSuggestions, Fact, Field, LEFT_OUT, LessonFinding, Moments,
    OptionVariant, Phase, Reading, ResolvedChoice, ResolvedLesson, ResolvedTask, ResolvedToolOutput, SEEDS, Slide,
    Step, file_name, lesson_in, lesson_of_link, letter, link_of_lesson,
};
pub use terrarium_teach::lesson::{
    Choice, DraftRuns, Heading, Lesson, LessonCheck, Marks, Recorded, Search, Stage, StartedLesson, Task, check,
    lesson_of, lesson_of_file, run_to_completion,
};
pub use terrarium_watch::text::Text;

/// A module of the course.
#[derive(Clone, Debug, PartialEq)]
pub struct Module {
    /// Starts at 1.
    pub number: u32,
    pub title: &'static str,
    /// In course order.
    pub lessons: Vec<&'static Lesson>,
}

/// Returns all lessons, in course order.
pub fn lessons() -> &'static [Lesson] {
    static ALL: LazyLock<Vec<Lesson>> = LazyLock::new(|| {
        let texts = terrarium_course::lessons().iter().filter_map(|lesson| text_of(&lesson.id));
        texts.map(|text| Lesson::parse(text).expect("a test parses every lesson")).collect()
    });
    &ALL
}

/// Returns the source text of a course lesson.
pub fn text_of(id: &str) -> Option<&'static str> {
    terrarium_course::lesson_source(id)
}

/// Returns the lesson with this number. A merged lesson's number resolves to its replacement.
pub fn lesson(id: &str) -> Option<&'static Lesson> {
    let id = &terrarium_course::lesson(id)?.id;
    lessons().iter().find(|lesson| lesson.heading.id == *id)
}

/// Returns a lesson with the names that `seed` selects, so that a learner who retakes it sees different ones.
pub fn lesson_with(id: &str, seed: u64) -> Option<Lesson> {
    Some(Lesson::named(text_of(id)?, seed).expect("a test parses every lesson with each set of names"))
}

/// Returns the modules that have lessons.
pub fn modules() -> Vec<Module> {
    let parsed = |module: terrarium_course::Module| Module {
        number: module.number,
        title: module.title,
        lessons: module.lessons.iter().filter_map(|outline| lesson(&outline.id)).collect(),
    };
    terrarium_course::modules().into_iter().map(parsed).collect()
}
