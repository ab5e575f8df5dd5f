//! Turns a run into a [`Tour`](terrarium_model::tour::Tour): its cast, its steps, and their pace.
//!
//! A [`Plan`] is what the author declared in `cast` and `step` lines. A [`Recorder`] follows the run turn by turn, finds the
//! event that each step is anchored to, and derives whatever the plan leaves out. docs/reference/lesson-format.md describes the lines.

mod commands;
mod derived_cast;
mod facts;
mod highlights;
mod key_frames;
mod plan;
mod recorder;
mod roster;
#[cfg(test)]
mod tests;

pub use derived_cast::{LessonContext, call_texts_in, calls_in};
pub use plan::{Plan, PlanExt, SCRIPT_PREFIX};
pub use recorder::{Recorder, Recording};
