//! The timeline and the event log.

mod chronicle;
mod detail;
mod lanes;
mod log;
mod preview;
mod writes;

pub use chronicle::{Assignment, Chapter, Chronicle, Leadership, Mark, MarkKind, Outage, ProcessChange};
pub use detail::{MarkDetail, SchemaEvent, ShareEvent};
pub use lanes::{Lane, MarkGroup, MemberLane, MemberSpan, Span, Timeline, timeline};
pub(crate) use lanes::{marks, ticks};
pub use log::{Line, Weight};
pub use preview::{beginning, picture};
pub use writes::{Write, Writes};
