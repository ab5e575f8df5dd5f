//! Kafka Connect in distributed mode.
//!
//! A [`Worker`] is an ordinary client process, and brokers only see its requests. Workers form a group, keep all their
//! state in three compacted topics, and are managed over HTTP. The external files and tables that connectors read and
//! write are in [`Systems`].
//!
//! | File | Contents |
//! |---|---|
//! | `worker` | The process, which starts and stops its assigned jobs and records their status |
//! | `member`, `assignor`, `protocol` | Group membership, the leader's assignment, and their wire format |
//! | `logs`, `stores` | The three internal topics, and the state built from their records |
//! | `routes`, `rest`, `rest_queries` | The REST API's paths, and its mutating and read-only endpoints |
//! | `setup`, `settings` | A connector's parsed config, and the reader that finds the settings with no effect |
//! | `source_task`, `sink_task` | The task loops, including offsets and dead letter queues |
//! | `plugins`, `sources`, `sinks` | The built-in connectors |
//! | `converters`, `transforms` | Serialization and single message transforms |
//! | `systems`, `sql` | Files and tables |

mod admin;
mod assignor;
mod config;
mod converters;
mod job;
mod logs;
mod member;
mod plugins;
mod protocol;
mod rest;
mod rest_queries;
mod routes;
mod settings;
mod setup;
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
pub use systems::{Feed, FeedTarget, Systems, last_rows};
pub use worker::{Worker, worker_memory};

/// The Kafka version that workers report.
const VERSION: &str = "4.1.1";
