//! What the page shows and how it behaves, as plain data without the engine or the DOM.
//!
//! The `watch` crate reads a world and produces [`playback::StageFrame`]s. The page's [`playback::Player`] shows each frame at its
//! moment, and [`picture::draw`] draws it. Every number in a [`scene::Scene`] is read from a machine's state, and
//! every packet is one message of the trace.

pub mod activity;
pub mod caption;
pub mod compare;
pub mod episode;
pub mod events;
pub mod experiment;
pub mod filter;
pub mod forms;
pub mod incident;
pub mod inspector;
pub mod lesson;
pub mod link;
pub mod live;
pub mod logs;
pub mod metrics;
pub mod open_task;
pub mod picture;
pub mod playback;
pub mod presentation;
pub mod released;
pub mod route;
pub mod save;
pub mod scenarios;
pub mod scene;
pub mod stage;
pub mod terminal;
pub mod terms;
pub mod text;
pub mod timeline;
pub mod tour;
pub mod url;

use terrarium_base as base;
