//! Plays back the worker's frames at the right times, and at a pace that the user can follow.

mod buffer;
mod display;
mod frame;
mod history;
mod pacer;
mod player;
mod ribbon;
mod seeking;
mod speed;
mod tempo;
mod time;
mod transport;

pub use frame::{Frame, Position, StageFrame, ToolOutputUpdate};
pub use player::{Player, PlayerExt};
pub use ribbon::{Piece, Ribbon};
pub use seeking::{Goal, SeekResult, Undoable};
pub use speed::{HOP_MS, Speed};
pub use tempo::{NotableEvent, Pace};
