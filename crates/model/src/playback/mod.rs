//! Playback: shows the frames that the worker computes at the right moments and at a pace that can be followed.

mod player;
mod ribbon;
mod seeking;
mod tempo;

pub use player::{Frame, HOP_MS, Player, Position, Printed, Speed};
pub use ribbon::{Piece, Ribbon};
pub use seeking::{Goal, Sought, Undoable};
pub use tempo::{News, Pace};
