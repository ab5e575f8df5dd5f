//! Kafka Streams: applications that read topics, maintain state, and write topics.
//!
//! An application is a topology of built-in operators. The topology is split at its repartition topics, and each
//! sub-topology runs as one task per partition. Instances share the tasks through a classic consumer group. Each store
//! has a changelog topic, which lets any instance rebuild it.
//!
//! An instance is built from ordinary clients: two consumers, a producer, and an admin client. Brokers don't treat it
//! specially.
//!
//! | File | Contents |
//! |---|---|
//! | `field` | The record fields that operators use |
//! | `topology` | Operators and sub-topologies |
//! | `config` | `StreamsConfig` and the client configs |
//! | `store`, `task` | State and record processing, with no I/O |
//! | `protocol` | The data exchanged between members and the leader |
//! | `assignor` | Task assignment |
//! | `leader` | The leader's work between JoinGroup and SyncGroup |
//! | `instance` | The process: its thread, restoration, and commits |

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
pub use instance::{Instance, InstanceState, instance_memory};
pub use store::Store;
pub use task::{Task, TaskId, TaskState, replay};
pub use topology::{Operator, Topology, Window};
