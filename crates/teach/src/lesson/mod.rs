//! Parses, runs, and checks lessons, in which a learner predicts what Kafka will do and then watches the cluster do it.
//!
//! A lesson is one text file in the script language plus a few extra kinds of line, so an author needs only an editor
//! and `terrarium lesson check`, not Rust. A lesson has five stages: the learner reads the setup, makes a prediction,
//! watches the run, says what happened, and sees the causes. A short challenge in the same cluster follows.
//!
//! **The right answer is never written down.** Each option has a predicate, and the run decides which one is true. The
//! check fails unless exactly one is true on each of twenty seeds. That way, making the engine more accurate can't
//! leave a lesson teaching the old behavior. For the same reason, numbers in the text are expressions in braces, and
//! the causes come from the engine.
//!
//! **No option is a straw man.** Each false option comes with a script change (`with … for …`) that makes it true. The
//! learner gets to see it, because a belief is rarely wrong in every setup.
//!
//! The page's side of lessons is in the `model` crate, and the course itself is in the `course` crate. docs/reference/lesson-format.md
//! explains how to write a lesson.

mod challenge;
mod check;
mod draft_runs;
mod evidence;
mod fairness;
mod file;
mod line;
mod parser;
mod parts;
mod picture_check;
mod recorded;
mod run;
mod stops;
mod suggestions;
#[cfg(test)]
mod tests;
mod variants;

pub(crate) use challenge::run_successfully;
pub use challenge::{run_to_completion, time_to_solve};
pub use check::{LessonCheck, check};
pub use draft_runs::DraftRuns;
pub use evidence::{check_stops, wrong_values};
#[cfg(test)]
pub(crate) use file::MAX_LESSON_BYTES;
pub use file::{check_lesson_size, lesson_of_file};
pub(crate) use line::LessonLine;
pub use parts::{Choice, Goal, Heading, Lesson, Stage, Task};
pub use recorded::{Marks, Recorded, lesson_of};
pub use run::StartedLesson;
pub use stops::{Screen, Stop, StopKind};
pub use variants::Search;
