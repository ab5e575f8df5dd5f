//! The stage: its geometry, what can be selected, and the faults that each menu offers.

mod actions;
pub mod cards;
pub mod controls;
mod rect;
mod route;
mod selection;

pub use actions::{StageAction, Tool, available_actions, node_words, tool_action};
pub use rect::Rect;
pub use route::{Place, Route, Station};
pub use selection::{NavDirection, Selection, group_word, process_word, quorum_node_selection};
