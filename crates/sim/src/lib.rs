//! The simulated world, its invariants, the script language, and sessions.

pub mod check;
pub mod explore;
pub mod released;
pub mod script;
pub mod session;
pub mod sim;

use terrarium_base as base;
use terrarium_clients::{client, connect, mirror, streams};
use terrarium_protocol::{machine, wire};
use terrarium_server::{broker, cluster, controller, quorum, server, storage, zk_mode, zookeeper};
use terrarium_tools::tools;
