//! Kafka's server side: brokers, controllers, their logs, and ZooKeeper.

pub mod broker;
pub mod cluster;
pub mod controller;
pub mod quorum;
pub mod server;
pub mod storage;
pub mod zk_mode;
pub mod zookeeper;

use terrarium_base as base;
use terrarium_protocol::{machine, network, wire};

/// Converts a string to the protocol's string type.
fn str_bytes(text: &str) -> wire::StrBytes {
    wire::StrBytes::from_string(text.to_owned())
}
