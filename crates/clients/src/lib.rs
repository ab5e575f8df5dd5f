//! Kafka's clients, and the applications built on them: Streams, Connect, and MirrorMaker 2.

pub mod client;
pub mod connect;
pub mod mirror;
mod released;
pub mod streams;

use terrarium_base as base;
use terrarium_protocol::{machine, network, wire};
