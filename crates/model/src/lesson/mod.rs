//! A lesson as the page shows and edits it.

mod attempt;
mod controls;
mod draft;
mod extras;
mod findings;
mod learner;
mod link;
mod moves;
mod names;
mod resolved;
mod speaker_notes;
mod syntax;
mod troubleshooting;
mod variables;

pub use attempt::{Attempt, sample_times};
pub use controls::{Controls, SettingValues, controlled_settings};
pub use draft::{Draft, Field, Phase, letter};
pub use extras::{always_offered, check_reasons, waiting_client};
pub use findings::{DraftProblem, DraftReport, DraftSuggestions, Fact, LEFT_OUT, LessonFinding, OptionVariant, SEEDS};
pub use learner::{Confidence, Reading, Step};
pub use link::{file_name, lesson_in, lesson_of_link, link_of_lesson};
pub use moves::{changes_setting, stage_action_commands, verdict_time};
pub use names::{CLIENT_NAMES, NAME_SET_COUNT, TOPICS_AND_GROUPS, text_for_seed};
pub use resolved::{
    Check, Goal, Moments, Real, RealKind, ResolvedChoice, ResolvedLesson, ResolvedTask, ResolvedToolOutput, shuffled,
};
pub use speaker_notes::Slide;
pub use syntax::{FORMAT_2_KEYWORDS, LESSON_KEYWORDS, TOUR_KEYWORDS, block_end, read_token, split_commands};
pub use variables::{
    HOMEWORK_SEEDS, Variable, has_homework_lines, invalid_homework_line, substitute_choices, substitute_for_seed,
    variables,
};

pub use troubleshooting::{case_name, case_seed};
