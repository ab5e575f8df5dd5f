//! Kafka's command-line tools, built on the simulated clients.

pub mod tools;

use terrarium_base as base;
use terrarium_clients::client;
use terrarium_protocol::{machine, wire};
use terrarium_server::{cluster, zookeeper};
