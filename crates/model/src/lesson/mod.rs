//! A lesson as the page shows and edits it.

mod attempt;
mod draft;
mod findings;
mod learner;
mod link;
mod moves;
mod names;
mod notes;
mod resolved;
mod sick;
mod stills;
mod syntax;
mod variables;

pub use attempt::{Attempt, sample_times};
pub use draft::{Draft, Field, Phase, letter};
pub use findings::{DraftProblem, DraftReport, DraftSuggestions, Fact, LEFT_OUT, LessonFinding, OptionVariant, SEEDS};
pub use learner::{Confidence, Reading, Step};
pub use link::{file_name, lesson_in, lesson_of_link, link_of_lesson};
pub use moves::{always_offered, changes_setting, stage_move, verdict_time};
pub use names::{PROGRAMS, SETS, TOPICS_AND_GROUPS, named};
pub use notes::Slide;
pub use resolved::{
    Check, Goal, Moments, Real, RealKind, ResolvedChoice, ResolvedLesson, ResolvedTask, ResolvedToolOutput, shuffled,
};
pub use syntax::{FORMAT_2_WORDS, OWN, TOUR_WORDS, block_end, commands_in, piece};
pub use variables::{Variable, chosen, variables, varied};

pub use sick::{case_name, case_seed};
