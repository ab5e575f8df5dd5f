//! The lessons that ship with Kafka Terrarium, and learners' progress through them.
//!
//! The files in `www/lessons` are compiled into this crate. No engine crate depends on it, so editing a
//! lesson rebuilds only the page and the command line.

mod class;
mod lessons;
mod outline;
mod progress;
mod results;

pub use class::{Bars, Class};
pub use lessons::{Module, lesson, lessons, modules};
pub use outline::Outline;
pub use progress::Progress;
pub use results::{Had, Results, Unread};
