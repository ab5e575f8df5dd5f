//! The timeline and the event log.

mod detail;
mod event_log;
mod lanes;
mod preview;
mod timeline_log;
mod writes;

pub use detail::{MarkDetail, SchemaEvent, ShareEvent};
pub use event_log::{Line, Weight};
pub use lanes::{Lane, MarkGroup, MemberLane, MemberSpan, Span, Timeline, ZoomedTimeline, timeline, zoomed_timeline};
pub(crate) use lanes::{group_marks, ticks};
pub use preview::{beginning, picture};
pub use timeline_log::{Assignment, Leadership, Mark, MarkKind, Outage, ProcessChange, TimelineDelta, TimelineLog};
pub use writes::{Write, Writes};
