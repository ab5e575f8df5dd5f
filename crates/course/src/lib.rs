//! The lessons that ship with Kafka Terrarium, and learners' progress through them.
//!
//! The files in `www/lessons` are compiled into this crate. No engine crate depends on it, so editing a
//! lesson rebuilds only the page and the command line.

mod class;
mod class_plan;
mod code;
mod csv;
mod exam;
mod fitting;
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
pub use code::{Answer, CodeError, ResultCode, Submission, SureResult, codes_in};
pub use exam::{Answered, Exam, ExamKind, ItemKind};
pub use fitting::{contradicting, fitting};
pub use incidents::{INCIDENTS, incident_file, incident_heading, incident_id, own_incident_id};
pub use lessons::{Module, lesson, lessons, modules, retired, text_of};
pub use older_flags::with_older_flags;
pub use outline::Outline;
pub use path::{CORE_PARTS, Next, Path};
pub use playlist::{
    LOCAL_PREFIX, MOST_ITEMS, OWN_PREFIX, Playlist, homework_seed, identity, is_local, is_numeric, lessons_of_link,
    link_of_lessons, own_id, public_address, short_link,
};
pub use progress::{Progress, record_check};
pub use references::{quoted_title, references, with_titles};
pub use results::{LessonResult, Results, ResultsFileError};
pub use spoilers::without_spoilers;
pub use summary::{Question, Summary, Takeaway};
