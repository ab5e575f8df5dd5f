//! What the inspector and the panels show about the selection.

mod message;
mod programs;
mod rebalances;
mod record;
mod records;
mod segments;
mod sheet;
mod causes;
mod znodes;

pub use message::{Dissection, Row};
pub use programs::{ConsoleEntry, Instance};
pub use rebalances::{Note, Rebalances, Round};
pub use record::RecordView;
pub use records::{BrowsedRecord, Format, From, Query, Records, send_line, format_bytes};
pub use segments::{SegmentView, format_config_duration, oldest_segments_text, deletion_reason, format_approx_duration, format_size};
pub use sheet::shares::records as share_records;
pub use sheet::{Sheet, Table, sheet};
pub use causes::{Cause, CauseKind, Link, Setting, Why};
pub use znodes::{ZnodeRow, watched_absent, znode_rows};
