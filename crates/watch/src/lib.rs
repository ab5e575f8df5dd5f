//! Watches a simulated world and turns it into the plain data of the `model` crate.
//!
//! This code runs in the worker and in the command line, never on the page's thread. It reads the trace and the machines'
//! state, and changes a world only through commands.

pub mod activity;
pub mod branches;
pub mod compare;
pub mod detour;
pub mod history;
mod messages;
pub mod narrate;
pub mod observe;
pub mod queries;
pub mod released;
#[cfg(test)]
mod tests;
pub mod text;
pub mod tour;
pub mod why;

pub use messages::api_label;

use terrarium_base as base;
use terrarium_clients::client;
use terrarium_import::import;
use terrarium_protocol::{machine, wire};
use terrarium_server::{broker, cluster, quorum, storage, zookeeper};
use terrarium_sim::{check, script, session, sim};
use terrarium_tools::tools;

#[cfg(test)]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
