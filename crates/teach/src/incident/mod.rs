//! Incidents: a cluster that goes wrong, an alert, and a player who has only an operator's tools.
//!
//! A file says what breaks and which metric matters. It never says whether a player's fix worked: that's measured, by
//! comparing runs. docs/reference/incident-format.md describes the format.

mod causes;
mod chart;
mod check;
mod console;
mod damage;
mod effect;
mod file;
mod labels;
mod menus;
mod metric;
mod orchestrator;
mod postmortem;
mod replay;
mod run;
mod timeline;
mod tools;
mod unstored;

pub use check::{check, check_replay};
pub use console::OnCall;
pub use file::Incident;
