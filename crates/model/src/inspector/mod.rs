//! What the inspector and the panels show about the selection.

mod causes;
mod message;
mod programs;
mod rebalances;
mod record;
mod records;
mod segments;
mod sheet;
mod znodes;

pub use causes::{Cause, CauseKind, Link, Setting, Why};
pub use message::{Dissection, Row};
pub use programs::{ConsoleEntry, Instance};
pub use rebalances::{Note, Rebalances, Round};
pub use record::RecordView;
pub use records::{BrowsedRecord, Format, From, Query, Records, format_bytes, send_line};
pub use segments::{SegmentView, deletion_reason, format_size, oldest_segments_text};
pub use sheet::shares::records as share_records;
pub use sheet::{Sheet, Table, sheet};
pub use znodes::{ZnodeRow, watched_absent, znode_rows};
