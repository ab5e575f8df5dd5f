//! The forms that add things and change configs.

mod addition;
mod configs;

pub use addition::{Addition, Blank, Draft, free_client, member_line};
pub use configs::{Catalogue, KnownConfig, Owner, Settings, Verdict};
