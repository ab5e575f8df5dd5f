//! Runs lessons, incidents, and open tasks on a watched simulation, and exports sessions as files.

pub mod export;
pub mod grading;
pub mod incident;
pub mod lesson;
mod released;
#[cfg(test)]
mod tests;

use terrarium_base as base;
use terrarium_clients::client;
use terrarium_protocol::{machine, wire};
use terrarium_server::{server, storage};
use terrarium_sim::{script, session, sim};
use terrarium_tools::tools;

#[cfg(test)]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
