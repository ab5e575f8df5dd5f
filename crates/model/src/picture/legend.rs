//! The legend. Whatever draws a mark also notes it in the picture, so the legend lists exactly what is drawn.

use super::marks::{self, CROWN, FLAG, LOCK, POINTER, Ring};
use super::shapes::{Point, Shape};
use super::sketch::{Rank, Sketch, Text, glyph, square};
use super::{Picture, shares};
use crate::scene::{ShareState, Signal, Token};
use crate::stage::Rect;

/// A symbol that doesn't explain itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mark {
    Record,
    NoKey,
    /// A record that isn't acknowledged, replicated, or processed yet, depending on where it is.
    Pending,
    /// A record that is too old for the scene to have its key.
    Old,
    /// Records that have scrolled out of a log bar.
    Earlier,
    /// A bare "+N", which counts what didn't fit.
    More,
    Tombstone,
    Aborted,
    Failed,
    Rejected,
    /// A database row that has no record.
    Stranded,
    Diverged,
    Truncated,
    Removed,
    Duplicate,
    Replayed,
    OutOfOrder,
    Skipped,
    SkippedEarlier,
    NotProcessed,
    NewerValue,
    Leader,
    Follower,
    Position,
    Committed,
    Readable,
    Unstable,
    Backlog,
    Assigned,
    Stale,
    StaleMetadata,
    Unread,
    Timer,
    NoTimer,
    Joined,
    Broken,
    ShareStart,
    Lock,
    Deliveries,
    Available,
    DeadLettered,
    Archived,
    Message(Signal),
    /// A wire whose messages are too many or too fast to draw.
    Traffic,
    HeldAck,
    /// A message that a cut link is holding up.
    Blocked,
}

impl Mark {
    pub fn name(self) -> &'static str {
        match self {
            Self::Record => "Record (icon = key)",
            Self::NoKey => "No key",
            Self::Pending => "In progress",
            Self::Old => "Older record",
            Self::Earlier => "Earlier records",
            Self::More => "Not shown",
            Self::Tombstone => "Tombstone",
            Self::Aborted => "Aborted",
            Self::Failed => "Failed",
            Self::Rejected => "Rejected by the broker",
            Self::Stranded => "Not in Kafka",
            Self::Diverged => "Not on the leader",
            Self::Truncated => "Truncated",
            Self::Removed => "Deleted",
            Self::Duplicate => "Duplicate",
            Self::OutOfOrder => "Out of order",
            Self::Replayed => "Read again",
            Self::Skipped => "Skipped",
            Self::SkippedEarlier => "Skipped earlier",
            Self::NotProcessed => "Not processed",
            Self::Unstable => "read_uncommitted only",
            Self::StaleMetadata => "Outdated metadata",
            Self::NewerValue => "Newer value",
            Self::Leader => "Leader",
            Self::Follower => "Follower’s next offset",
            Self::Position => "Position",
            Self::Committed => "Committed offset",
            Self::Readable => "Readable",
            Self::Backlog => "Readable backlog",
            Self::Assigned => "Assigned",
            Self::Stale => "No longer assigned",
            Self::Unread => "Group isn’t reading",
            Self::Timer => "Time left",
            Self::NoTimer => "No timer",
            Self::Joined => "Join received",
            Self::Broken => "Unreachable",
            Self::ShareStart => "Start offset",
            Self::Lock => "Lock",
            Self::Deliveries => "Delivery count",
            Self::Available => "Available",
            Self::DeadLettered => "Dead-letter queue (DLQ)",
            Self::Archived => "Archived",
            Self::Traffic => "Traffic",
            Self::HeldAck => "Ack on hold",
            Self::Blocked => "Not delivered",
            Self::Message(signal) => message_name(signal),
        }
    }

    /// Draws it on its own, 28 units square.
    pub fn picture(self) -> Picture {
        const AT: Point = (14.0, 14.0);
        let mut sketch = Sketch::new(28.0, 28.0);
        let (s, token) = (&mut sketch, Token::among(Some("alice"), &[]));
        match self {
            Self::Record | Self::Pending => marks::draw_tile(s, token, AT, 24.0, self == Self::Record),
            Self::NoKey => marks::draw_tile(s, Token::among(None, &[]), AT, 24.0, true),
            Self::Old => marks::draw_old_tile(s, AT, 24.0),
            Self::Earlier => marks::draw_earlier(s, AT, 22.0),
            Self::More => s.write(Text::new("+N", Rank::Essential).bold("ink"), AT),
            Self::Tombstone => marks::draw_tombstone(s, token, AT, 24.0),
            Self::Aborted => marks::draw_aborted_tile(s, token, AT, 24.0),
            Self::Failed => marks::draw_failed_tile(s, None, AT, 24.0),
            Self::Rejected => marks::draw_rejected_tile(s, token, AT, 24.0),
            Self::Stranded => marks::draw_stranded(s, Rect::new(1.0, 6.0, 26.0, 16.0)),
            Self::Diverged => marks::draw_diverged(s, AT, 19.0),
            Self::Truncated => marks::draw_lost_tile(s, Some(token), AT, 21.0, 0.26),
            Self::Removed => marks::draw_removed(s, AT, 30.0),
            Self::Duplicate => marks::draw_duplicate(s, square(AT, 24.0)),
            Self::OutOfOrder => marks::draw_out_of_order(s, square(AT, 23.0)),
            Self::Replayed => marks::draw_replayed(s, square(AT, 24.0)),
            Self::Skipped | Self::SkippedEarlier => marks::draw_skipped(s, AT, 24.0, self == Self::SkippedEarlier),
            Self::NotProcessed => marks::draw_not_processed(s, AT),
            Self::Unstable => marks::draw_unstable(s, square(AT, 24.0)),
            Self::StaleMetadata => marks::draw_stale_wire(s, vec![(1.0, 14.0), (27.0, 14.0)]),
            Self::NewerValue => marks::draw_arc(s, token, (3.0, 24.0), 22.0, 14.0),
            Self::Leader => s.fill(glyph(CROWN, AT, 11.0), "gold"),
            Self::Follower => marks::draw_follower(s, 2, AT),
            Self::Position => s.fill(glyph(POINTER, AT, 8.0), "ink"),
            Self::Committed | Self::ShareStart => s.fill(glyph(FLAG, AT, 10.0), "ink"),
            Self::Readable => marks::draw_readable_fill(s, square(AT, 24.0)),
            Self::Backlog => marks::draw_backlog(s, square(AT, 24.0)),
            Self::Assigned => marks::draw_chip(s, 0, AT),
            Self::Stale => marks::draw_stale_chip(s, 0, AT),
            Self::Unread => marks::draw_unread_badge(s, AT, 11.0),
            Self::Timer => marks::draw_ring(s, Ring::Running(0.7), AT, 10.0, ""),
            Self::NoTimer => marks::draw_ring(s, Ring::Empty, AT, 10.0, ""),
            Self::Joined => marks::draw_ring(s, Ring::Joined, AT, 10.0, ""),
            Self::Broken => marks::draw_broken_badge(s, AT, 11.0),
            Self::Lock => {
                shares::draw_lock(s, Rect::new(1.0, 4.0, 26.0, 20.0), 0.7, "amber");
                s.fill(glyph(LOCK, AT, 6.0), "ink");
            }
            Self::Deliveries => s.write(shares::delivery_count_text(1), AT),
            Self::Available => _ = shares::draw_unlocked_state(s, ShareState::Available, AT, 11.0),
            Self::DeadLettered => _ = shares::draw_unlocked_state(s, ShareState::DeadLettered, AT, 11.0),
            Self::Archived => _ = shares::draw_unlocked_state(s, ShareState::Archived, AT, 11.0),
            Self::Message(signal) => marks::draw_message_icon(s, signal, AT, 11.5),
            Self::Traffic => s.dash(Shape::Line(vec![(2.0, 14.0), (27.0, 14.0)]), "hw", 4.0, [0.1, 8.0]),
            Self::HeldAck => marks::draw_held_ack(s, AT, 11.0),
            Self::Blocked => marks::draw_blocked(s, AT, 11.5),
        }
        sketch.finish(0)
    }
}

fn message_name(signal: Signal) -> &'static str {
    match signal {
        Signal::Routine | Signal::Records => "Other message",
        Signal::Ack => "Acknowledgment",
        Signal::Fetch => "Fetch",
        Signal::Diverged => "Must truncate",
        Signal::Heartbeat => "Heartbeat",
        Signal::Rebalancing => "Must rejoin",
        Signal::Join => "Join",
        Signal::Sync | Signal::Assignment => "Assignment",
        Signal::Leave => "Leave",
        Signal::Offsets => "Offsets",
        Signal::Question => "Metadata request",
        Signal::Leaders => "Metadata",
        Signal::IsrChange => "ISR change",
        Signal::Vote => "Vote request",
        Signal::Granted => "Vote",
        Signal::Marker(true) => "Commit marker",
        Signal::Marker(false) => "Abort marker",
        Signal::Call => "Request or response",
        Signal::Error => "Error",
        Signal::Accept => "Accepted",
        Signal::Renew => "Renewal",
        Signal::Release => "Released",
        Signal::Reject => "Rejected",
    }
}
