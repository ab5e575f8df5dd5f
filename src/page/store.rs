//! What the page keeps for the user, apart from sessions.

pub(crate) mod classes;
pub(crate) mod custom_lessons;
pub(crate) mod incidents;
pub(crate) mod playlist;
pub(crate) mod preferences;
pub(crate) mod progress;
