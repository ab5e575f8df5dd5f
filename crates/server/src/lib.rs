//! Kafka's server side: brokers, controllers, their logs, and ZooKeeper.

pub mod broker;
pub mod cluster;
pub mod controller;
pub mod quorum;
mod released;
pub mod server;
pub mod storage;
pub mod zk_mode;
pub mod zookeeper;

use terrarium_base as base;
use terrarium_protocol::{machine, network, wire};
