//! The lessons that ship with Kafka Terrarium, and learners' progress through them.
//!
//! The files in `www/lessons` are compiled into this crate. No engine crate depends on it, so editing a
//! lesson rebuilds only the page and the command line.

mod class;
mod class_plan;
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
mod released;
mod result_code;
mod results;
pub mod scorm;
pub mod search;
mod spoilers;
mod summary;

pub use class::{Class, PredictionTally};
pub use class_plan::{Assignment, ClassFile, ClassPlan, HandCount, SLIDE_PREFIX, Schedule};
pub use exam::{AnsweredQuestion, Exam, ExamKind, ItemKind};
pub use fact_matching::{best_matching_facts, contradicting_fact};
pub use incidents::{INCIDENTS, custom_incident_id, incident_file, incident_id, incident_title};
pub use lessons::{Module, lesson, lesson_source, lessons, modules, retired};
pub use older_flags::with_older_flags;
pub use outline::Outline;
pub use path::{CORE_PARTS, Next, Path};
pub use playlist::{
    CUSTOM_PREFIX, LOCAL_PREFIX, MAX_PLAYLIST_ITEMS, Playlist, custom_lesson_id, decode_lessons_link,
    encode_lessons_link, has_ipv4_host, homework_seed, is_local_url, public_address, short_link, stable_lesson_id,
};
pub use progress::{Progress, record_check};
pub use references::{quoted_title, split_at_references, with_titles};
pub use result_code::{Answer, CodeError, ResultCode, ResultWithConfidence, Submission, find_codes};
pub use results::{LessonResult, Results, ResultsFileError};
pub use spoilers::without_spoilers;
pub use summary::{Question, Summary, Takeaway};

use terrarium_base::format::markup;
