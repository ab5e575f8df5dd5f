//! The timeline and the event log.

mod timeline_log;
mod detail;
mod lanes;
mod event_log;
mod preview;
mod writes;

pub use timeline_log::{Assignment, TimelineDelta, TimelineLog, Leadership, Mark, MarkKind, Outage, ProcessChange};
pub use detail::{MarkDetail, SchemaEvent, ShareEvent};
pub use lanes::{Lane, MarkGroup, MemberLane, MemberSpan, Span, Timeline, timeline};
pub(crate) use lanes::{group_marks, ticks};
pub use event_log::{Line, Weight};
pub use preview::{beginning, picture};
pub use writes::{Write, Writes};
