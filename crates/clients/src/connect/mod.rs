//! Kafka Connect in distributed mode.
//!
//! A [`Worker`] is a client process: brokers know nothing of it but its requests. Workers form a group, keep all their
//! state in three compacted topics, and take orders over HTTP. What connectors read and write outside Kafka is the
//! world's [`Systems`].
//!
//! | file | holds |
//! |---|---|
//! | `worker` | the process: it starts and stops what it is assigned, and writes down each status |
//! | `member`, `assignor`, `protocol` | the group of workers, what its leader decides, and the bytes of both |
//! | `logs`, `stores` | the three internal topics, and what their records mean |
//! | `rest`, `answers` | the REST API: requests that change something, and those that only look |
//! | `source_task`, `sink_task` | the loop of a task, with its offsets and its dead letter queue |
//! | `plugins`, `sources`, `sinks` | the connectors that are built in |
//! | `converters`, `transforms` | from bytes to data and back, and what is done to it on the way |
//! | `systems`, `sql` | files and tables |

mod admin;
mod answers;
mod assignor;
mod config;
mod converters;
mod job;
mod logs;
mod member;
mod plugins;
mod protocol;
mod rest;
mod sink_task;
mod sinks;
mod source_task;
mod sources;
mod sql;
mod stores;
mod systems;
mod transforms;
mod worker;

pub use config::WorkerConfig;
pub use sql::Sql;
pub use systems::{Feed, FeedTarget, Systems};
pub use worker::Worker;

/// The version of Kafka that workers say they have.
const VERSION: &str = "4.1.1";
