//! The simulator: a [`World`] of hosts, the network between them, and a single clock.
//!
//! A world is a pure function of its cluster spec, its seed, and its commands with their times. [`World::step`] takes
//! the next item from the scheduler, delivers it to the right machine, and performs all of its effects before the clock
//! moves again. Everything that happens is a [`TraceEvent`] with a cause. The trace hash covers all events, so two
//! worlds with the same hash have the same history.
//!
//! Cloning a `World` takes a snapshot. Hosts, logs, and connections are shared until either world changes them.

mod annotations;
mod application;
mod apply;
mod backlog;
mod bandwidth;
mod clusters;
mod command;
mod connect;
pub mod deployments;
mod disk_faults;
mod docker;
mod ensemble;
pub mod episodes;
mod exchanges;
mod faults;
mod groups;
mod history;
mod host;
mod http;
pub mod logs;
mod meter;
mod mirrors;
mod net;
mod nodes;
mod outside;
mod permission;
pub mod program;
mod queries;
mod racks;
mod real_clients;
mod registry;
mod reported_metadata;
pub mod request_faults;
mod requests;
mod scheduler;
mod shares;
mod slow_disk;
mod spec;
mod stalled_replicas;
mod streams;
mod trace;
mod tuning;
pub(crate) mod usage;
mod world;

pub(crate) use annotations::{Annotation, CommandLine};
pub use annotations::{election_reason, stall_start};
pub use application::process_of;
pub(crate) use backlog::Backlog;
pub use bandwidth::bandwidth_limits;
pub use clusters::{Cluster, ClusterCommand, LinkFault, NodesFault};
pub use command::{Applied, Command, CommandError, Restart};
pub use connect::ConnectCommand;
pub use docker::{Container, GATEWAY_LISTENER, NetworkLocation, Route, Unreachable, is_loopback};
pub use episodes::episodes;
pub use faults::{Fault, LinkLimits};
pub use groups::{GroupInfo, MemberInfo};
pub use history::{History, reordered_records};
pub use host::client_of;
pub use meter::{BrokerMetric, last_send_time, monitoring, operator_metrics};
pub use nodes::{NewBroker, NewController};
pub use permission::Permission;
pub use queries::{ControllerInfo, Impairments, LinkInfo, PartitionInfo, TopicInfo};
pub use racks::RackFault;
pub use real_clients::{has_external_consumers, real_client_host, refetched_among};
pub use registry::REGISTRY;
pub use scheduler::Scheduler;
pub use shares::ShareProgress;
pub use spec::{
    BrokerSpec, ClusterSpec, Controllers, FIRST_CONTROLLER_ID, MAX_QUORUM_SIZE, NetworkProfile, free_controller_id,
};
pub use stalled_replicas::{is_stalled, unwritable_imports};
pub use streams::{Counts, StreamsCommand};
pub use trace::{Packet, TraceEvent, TraceKind};
pub use tuning::Tuning;
pub use usage::{MEGABYTE, default_memory_limit, set_default_memory_limit};
pub use world::World;
