//! Kafka Streams: an application that reads topics, keeps state, and writes topics.
//!
//! An application is a topology of ready operators. The topology is cut at its repartition topics, and each piece runs once
//! for each partition, as a task. Instances share the tasks as members of a classic consumer group. Each store of a task
//! has a changelog topic, from which any instance can build the store again.
//!
//! An instance is made of ordinary clients: two consumers, a producer and an admin client. No broker knows what it is.
//!
//! | file | holds |
//! |---|---|
//! | `field` | the parts of a record that operators look at |
//! | `topology` | operators, and the sub-topologies that they make |
//! | `config` | `StreamsConfig`, and the configs of the clients |
//! | `store`, `task` | state, and the work on records; no I/O |
//! | `protocol` | what members and their leader tell each other |
//! | `assignor` | which instance gets which task |
//! | `leader` | what the group's leader does between JoinGroup and SyncGroup |
//! | `instance` | the process: its thread, restoring, commits |

pub mod assignor;
mod config;
mod field;
mod instance;
mod leader;
pub mod protocol;
mod store;
mod task;
mod topology;

pub use config::StreamsConfig;
pub use field::{Condition, Field};
pub use instance::{Instance, InstanceState};
pub use store::Store;
pub use task::{Task, TaskId, TaskState, replay};
pub use topology::{Operator, Topology, Window};
