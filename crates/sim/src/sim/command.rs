//! Commands, which are the only way to change a world from outside.

use super::program::Deployment;
use super::{Fault, NewBroker, NewController};
use crate::base::{HostId, TopicPartition};
use crate::client::registry::RegistryConfig;
use crate::client::{
    Call, ConsumerChanges, ConsumerSettings, CopierChanges, CopierConfig, ProducerChanges, ProducerSettings, Reads,
    Workload,
};
use crate::tools::{Invocation, ToolInput};
use serde::{Deserialize, Serialize};
use std::fmt;

/// A requested change to a world. The `script` module parses it from a line, and the session's log stores that line.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(clippy::large_enum_variant, reason = "commands are rare, and patterns can't look inside a box")]
pub enum Command {
    /// Starts a producer.
    Producer {
        /// Unique among clients. Also used as the `client.id`.
        name: String,
        /// The default topic for `send`.
        topic: String,
        config: Box<ProducerSettings>,
        /// Records to send automatically. With `None`, the producer only sends on `send`.
        workload: Option<Workload>,
    },
    /// Starts a consumer.
    Consumer {
        /// Unique among clients. Also used as the `client.id`.
        name: String,
        /// The topics or partitions to consume.
        reads: Reads,
        config: Box<ConsumerSettings>,
    },
    /// Makes a call on a consumer, as its application would.
    Call { consumer: String, call: Call },
    /// Passes a record to a producer.
    Send {
        producer: String,
        key: Option<String>,
        /// `None` is a tombstone.
        value: Option<String>,
        /// `None` lets the partitioner choose.
        partition: Option<i32>,
        /// `None` uses the producer's default topic.
        topic: Option<String>,
        /// Milliseconds since the Unix epoch. `None` uses the producer's clock.
        timestamp_ms: Option<i64>,
        headers: Vec<(String, String)>,
    },
    /// Makes a producer send all its buffered records immediately, even if the batches aren't full.
    Flush { producer: String },
    /// Closes a client, and its process exits. A producer sends its buffered records first.
    Close { client: String },
    /// Closes a client and restarts it with the same name and new settings. A client that has already exited just
    /// starts.
    Restart(Restart),
    /// Injects or heals a fault.
    Fault(Fault),
    /// Runs one of Kafka's tools as a short-lived client.
    Tool(Invocation),
    /// Sends keyboard input to a running tool.
    ToolInput(HostId, ToolInput),
    /// Adds a broker to the cluster.
    Broker(NewBroker),
    /// Begins a transaction on a producer. Send the producer a [`Call::Commit`] to commit it.
    BeginTransaction { producer: String },
    /// Aborts a producer's transaction.
    AbortTransaction { producer: String },
    /// Adds offsets to a producer's transaction, for a group that it isn't a member of.
    SendOffsets {
        producer: String,
        group: String,
        /// Each partition, with the offset of the next record to read.
        offsets: Vec<(TopicPartition, i64)>,
    },
    /// Starts a copier.
    Copier {
        /// Unique among clients. Also used as the `client.id` of its producer and consumer.
        name: String,
        config: Box<CopierConfig>,
    },
    /// Adds a controller, which joins the metadata quorum as an observer.
    Controller(NewController),
    /// Starts a user's JavaScript program, or replaces its instances.
    Program(Deployment),
    /// Starts the schema registry.
    Registry {
        /// Its name on the stage, and the `client.id` of its clients.
        name: String,
        config: RegistryConfig,
    },
    /// Starts a MirrorMaker, or applies a fault to a whole cluster or to the link between clusters.
    Clusters(super::ClusterCommand),
    /// Starts a Kafka Connect worker, or changes the data that connectors read.
    Connect(super::ConnectCommand),
    /// Starts or changes a Kafka Streams application.
    Streams(super::StreamsCommand),
    /// Applies a fault to every node in a rack.
    Rack(String, super::RackFault),
}

/// A client to restart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Restart {
    /// A producer's name and the settings to change.
    Producer(String, ProducerChanges),
    /// A consumer's name and the settings to change.
    Consumer(String, ConsumerChanges),
    /// A copier's name and the settings to change.
    Copier(String, CopierChanges),
}

impl Restart {
    pub fn client(&self) -> &str {
        match self {
            Self::Producer(name, _) | Self::Consumer(name, _) | Self::Copier(name, _) => name,
        }
    }

    /// Returns the changes as they apply to a copier, which also accepts changes to its producer or consumer.
    pub fn of_copier(&self) -> CopierChanges {
        match self {
            Self::Producer(_, producer) => CopierChanges { producer: producer.clone(), ..CopierChanges::default() },
            Self::Consumer(_, consumer) => CopierChanges { consumer: consumer.clone(), ..CopierChanges::default() },
            Self::Copier(_, changes) => changes.clone(),
        }
    }

    /// Returns whether the client restarts with any new settings.
    pub(crate) fn has_changes(&self) -> bool {
        self.of_copier() != CopierChanges::default()
    }

    /// Returns the script word for this kind of client.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Producer(..) => "producer",
            Self::Consumer(..) => "consumer",
            Self::Copier(..) => "copier",
        }
    }
}

/// The result of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Applied {
    /// The command has no output.
    Done,
    /// A tool is running on this host. Once it exits, [`super::World::tool_output`] returns its output.
    Tool(HostId),
}

/// Why a command was rejected. See [`super::World::apply`] for what it may have changed anyway.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommandError(pub String);

impl fmt::Display for CommandError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for CommandError {}
