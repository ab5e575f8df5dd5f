//! Kafka Terrarium: a living Apache Kafka cluster under glass.
//!
//! Brokers, clients, disks and the network are state machines that speak the real Kafka protocol inside one
//! deterministic simulation. The same code runs in a browser tab and natively. ARCHITECTURE.md is the map; each module
//! begins with an essay on its subject.
//!
//! The modules stand in layers, and each imports only what stands above it:
//!
//! | module | holds |
//! |---|---|
//! | [`base`] | virtual time, identifiers, named random streams, murmur2 |
//! | [`wire`] | Kafka's protocol: requests, responses, record batches, error codes |
//! | [`machine`] | the contract between the world and the machines in it |
//! | [`network`] | requests to other nodes: connections, versions, timeouts |
//! | [`zookeeper`] | ZooKeeper: an ensemble of servers with a tree of znodes, and its client |
//! | [`storage`] | the simulated disk: logs, page cache and disk apart, crashes and recovery |
//! | [`check`] | the laws: Kafka's promises, checked all the time |
//! | [`quorum`] | Raft for the cluster's metadata log |
//! | [`cluster`] | the controller's state machine: registrations, topics, placement, elections, configs |
//! | [`controller`] | a controller: the active one answers, all replay the log |
//! | [`broker`] | request handling, replication |
//! | [`server`] | a node's process: broker, controller or both |
//! | [`client`] | producer, consumer, admin |
//! | [`mirror`] | MirrorMaker 2: copies topics from one cluster to another, and translates offsets |
//! | [`streams`] | Kafka Streams: topologies, tasks, stores, instances |
//! | [`tools`] | Kafka's command-line tools: programs over the admin client, and applications around a client of records |
//! | [`sim`] | the world: scheduler, network, commands, trace, snapshots |
//! | [`script`] | the command language: scenario files, tests, the page's terminal |
//! | [`import`] | the cluster of a compose file or a `server.properties`, and what will go wrong with it |
//! | [`explore`] | random clusters, loads and faults under all laws |
//! | [`session`] | one run as a person uses it, and its save format |
//! | [`view`] | what the page shows, as plain values |
//! | [`lesson`] | lessons: bets on what a cluster will do, decided by its run |
//! | [`export`] | a session as files for a real Kafka in Docker, or as a test against the gateway |
//! | [`save`] | the save store |
//! | [`link`] | messages between page and worker |
//! | `gateway` | the simulated cluster on real sockets |
//! | `web` | the page and the worker in the browser |
//! | `cli` | the native command line |

#[cfg(feature = "cli")]
pub mod cli;
pub mod export;
#[cfg(feature = "cli")]
pub mod gateway;
pub mod lesson;
pub mod link;
pub mod save;
pub mod view;
#[cfg(feature = "web")]
pub mod web;

pub use terrarium_base as base;
pub use terrarium_clients::{client, connect, mirror, streams};
pub use terrarium_protocol::{machine, network, wire};
pub use terrarium_server::{broker, cluster, controller, quorum, server, storage, zk_mode, zookeeper};
pub use terrarium_sim::{check, explore, import, script, session, sim};
pub use terrarium_tools::tools;
