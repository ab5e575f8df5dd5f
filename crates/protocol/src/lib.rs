//! Kafka's wire protocol, and the contract between the simulated world and its machines.

pub mod machine;
pub mod network;
mod released;
pub mod wire;

use terrarium_base as base;
