//! Kafka's producer, consumer, and admin clients, modeled on the Java clients.
//!
//! Clients only know the cluster through the protocol, so this module must not import the broker, cluster, or storage
//! modules. All three build on the network client, which manages connections, negotiates API versions, matches
//! responses to requests, enforces timeouts, and refreshes metadata.

pub mod admin;
mod application;
pub mod assignor;
mod avro;
pub(crate) mod config;
mod consumer;
mod copier;
mod effective_configs;
mod exceptions;
mod find_coordinator;
pub(crate) mod http;
mod metadata;
mod network;
pub mod process;
mod producer;
pub mod registry;
mod request_fields;
mod settings;
pub(crate) mod storage_topics;
pub mod waits;

pub use application::{ApplicationKind, ApplicationProcess, ProcessReport, TaskHealth, TaskReport};
pub use avro::{AVRO_DESERIALIZER, AvroConfig, uses_avro};
pub use config::{CommonClientConfigs, ConfigError, ConfigErrorKind};
pub use consumer::{
    ApplicationConfig, Call, Commits, Consumer, ConsumerChanges, ConsumerConfig, ConsumerRecord, GroupProtocol,
    OffsetReset, OnClose, OnFailure, PlannedCrash, Reads, RebalanceStep, SeekTo, ShareConfig, TimestampType,
    WaitingReads, compile_pattern, consumer_memory, has_paused_all, last_exception, set_work, timestamp_types,
};
pub use copier::{Copier, CopierChanges, CopierConfig};
pub use effective_configs::{consumer_configs, producer_configs};
pub use http::{HttpCall, HttpError};
pub use metadata::CachedLeaders;
pub use producer::{
    Burst, GroupMetadata, Keys, LoadStats, Outcome, PartitionQueue, Produced, Producer, ProducerChanges,
    ProducerConfig, ProducerRecord, ProducerState, SendError, TransactionError, TransactionManager, TransactionOffset,
    TransactionStatus, TransactionalRequest, WaitingWrites, Workload, key_hash, last_failure, producer_memory,
    retry_queue, sample_workload, set_rate, write_backlog,
};
pub use settings::{ConsumerSettings, ProducerSettings};

use crate::base::{earlier, exponential_backoff};
