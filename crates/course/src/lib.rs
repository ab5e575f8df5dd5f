//! The lessons that ship with Kafka Terrarium, and learners' progress through them.
//!
//! The files in `www/lessons` are compiled into this crate. No engine crate depends on it, so editing a
//! lesson rebuilds only the page and the command line.

mod class;
mod class_plan;
mod result_code;
mod csv;
mod exam;
mod fact_matching;
pub mod gradebook;
mod incidents;
mod lessons;
mod older_flags;
mod outline;
mod path;
mod playlist;
mod progress;
mod references;
mod results;
pub mod scorm;
pub mod search;
mod spoilers;
mod summary;

pub use class::{Class, PredictionTally};
pub use class_plan::{Assignment, ClassFile, ClassPlan, HandCount, SLIDE_PREFIX, Schedule};
pub use result_code::{Answer, CodeError, ResultCode, Submission, ResultWithConfidence, find_codes};
pub use exam::{AnsweredQuestion, Exam, ExamKind, ItemKind};
pub use fact_matching::{contradicting_fact, best_matching_facts};
pub use incidents::{INCIDENTS, incident_file, incident_title, incident_id, custom_incident_id};
pub use lessons::{Module, lesson, lessons, modules, retired, lesson_source};
pub use older_flags::with_older_flags;
pub use outline::Outline;
pub use path::{CORE_PARTS, Next, Path};
pub use playlist::{
    LOCAL_PREFIX, MAX_PLAYLIST_ITEMS, CUSTOM_PREFIX, Playlist, homework_seed, stable_lesson_id, is_local_url, has_ipv4_host, decode_lessons_link,
    encode_lessons_link, custom_lesson_id, public_address, short_link,
};
pub use progress::{Progress, record_check};
pub use references::{quoted_title, split_at_references, with_titles};
pub use results::{LessonResult, Results, ResultsFileError};
pub use spoilers::without_spoilers;
pub use summary::{Question, Summary, Takeaway};
