//! What a lesson or a presentation is about, and its speaker notes.

mod cues;
mod subject;

pub use cues::Cues;
pub use subject::{FALLING, Subject};
