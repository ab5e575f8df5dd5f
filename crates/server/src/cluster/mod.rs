//! Cluster metadata and the controller's state machine: brokers, topics, partition replicas and leaders, configs, and
//! features.
//!
//! The state is event-sourced, as in KRaft (KIP-500, KIP-631). A [`Controller`] operation never changes the state. It
//! takes a request and returns an [`Outcome`]: the records to append and the response. Once the records are in the
//! metadata log, [`Controller::replay`] applies them, both on the active controller and on every other node that reads
//! the log. As a result, active, standby, and restarted controllers all have the same state at the same offset, and
//! every change can be traced to a record. The only state outside the log is [`Heartbeats`], which each newly active
//! controller rebuilds from scratch.
//!
//! ```text
//! request ──> Controller::create_topics … (&self) ──> Outcome { records, response }
//!                       ^                                        │ append, commit
//!                       └────── Controller::replay(record) <─────┘ then respond
//! ```
//!
//! The components use Kafka's names: replica placement ([`place_replicas`]), [`PartitionChangeBuilder`],
//! [`ReplicationControl`], [`ClusterControl`], [`ConfigControl`] and its definitions ([`config_defs`]), and
//! [`FeatureControl`]. Errors use Kafka's codes and messages ([`ApiError`]).

mod acls;
mod alter_configs;
mod alter_partition;
mod alter_topics;
mod authorizer;
mod brokers;
mod client_quotas;
pub mod config_defs;
mod configs;
mod controller;
mod create_topics;
mod describe_configs;
mod directories;
mod election_reasons;
mod elections;
mod features;
mod fencing;
mod heartbeats;
mod metadata_version;
mod mutation_quota;
mod names;
mod partition;
mod partition_change;
mod partition_state;
mod placement;
mod reassignment;
mod replication;
mod result;
mod scram_credentials;
mod snapshot;
#[cfg(test)]
mod tests;
mod zookeeper_mode;

pub use acls::AclControl;
pub use alter_configs::check_dynamic_broker_configs;
pub(crate) use alter_configs::config_op;
pub use authorizer::{Resource, STANDARD_AUTHORIZER, check_authorizer_config};
pub use brokers::{BrokerRegistration, ClusterControl, supported_features};
pub use client_quotas::{ClientQuotas, Quota};
pub use configs::{ConfigControl, ConfigMap, ConfigSource, EffectiveConfig, ResourceType};
pub use controller::{Controller, ControllerRandom, ControllerSettings, PRODUCER_ID_BLOCK_SIZE};
pub use describe_configs::double_text;
pub use features::{
    ELR_FEATURE, FeatureControl, GROUP_FEATURE, KRAFT_FEATURE, TRANSACTION_FEATURE, update_features_error_response,
};
pub use fencing::HeartbeatReply;
pub use heartbeats::{BrokerState, HeartbeatIntent, Heartbeats};
pub use metadata_version::MetadataVersion;
pub use mutation_quota::MutationQuota;
pub use names::check_topic_name;
pub use partition::{
    DIRECTORY_LOST, DIRECTORY_MIGRATING, DIRECTORY_UNASSIGNED, LEADER_NO_CHANGE, LeaderRecoveryState,
    PartitionRegistration,
};
pub use partition_change::{Election, ElectionResult, PartitionChangeBuilder, default_directory};
pub use partition_state::PartitionState;
pub use placement::{PlacementRandom, UsableBroker, place_replicas};
pub use replication::{ReplicationControl, TopicInfo};
pub use result::{ApiError, Outcome};

pub use crate::base::uuid_text;

/// The leader ID that means "no leader" in records and responses.
pub const LEADER_NONE: i32 = -1;
