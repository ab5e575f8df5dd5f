//! Kafka Terrarium: a simulated Apache Kafka cluster that you can watch, break, and rewind.
//!
//! Brokers, clients, disks, and the network are state machines that speak the real Kafka protocol inside one deterministic
//! simulation. This crate contains the command line and the gateway, and re-exports the engine from the other crates of the
//! workspace. ARCHITECTURE.md has the map.
//!
//! To run real Kafka clients against a simulated cluster, start with the `gateway` module. To run a script, start with [`script`].

#[cfg(feature = "cli")]
pub mod cli;
mod compat;
mod exports;
#[cfg(feature = "cli")]
pub mod gateway;
pub mod lesson;

pub use compat::*;
pub use exports::*;

/// Tests the examples in the manual's guide to this library.
#[cfg(all(doctest, feature = "cli"))]
#[doc = include_str!("../docs/guides/rust.md")]
struct RustGuide;
