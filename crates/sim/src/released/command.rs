//! The released form of a world's commands.

use crate::base::{HostId, TopicPartition};
use crate::client::registry::RegistryConfig;
use crate::client::{Call, ConsumerConfig, CopierConfig, ProducerConfig, Reads, Workload};
use crate::script::command_line;
use crate::sim::program::Deployment;
use crate::sim::{
    Applied, ClusterCommand, Command as LiveCommand, CommandError, ConnectCommand, Fault, NewBroker, NewController,
    RackFault, Restart, StreamsCommand, World,
};
use crate::tools::{Invocation, ToolInput};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// A requested change to a world. The `script` module parses it from a line, and the session's log stores that line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// Starts a producer.
    Producer {
        /// Unique among clients. Also used as the `client.id`.
        name: String,
        /// The default topic for `send`.
        topic: String,
        config: ProducerConfig,
        /// Records to send automatically. With `None`, the producer only sends on `send`.
        workload: Option<Workload>,
    },
    /// Starts a consumer.
    Consumer {
        /// Unique among clients. Also used as the `client.id`.
        name: String,
        /// The topics or partitions to consume.
        reads: Reads,
        config: ConsumerConfig,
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
    Clusters(ClusterCommand),
    /// Starts a Kafka Connect worker, or changes the data that connectors read.
    Connect(ConnectCommand),
    /// Starts or changes a Kafka Streams application.
    Streams(StreamsCommand),
    /// Applies a fault to every node in a rack.
    Rack(String, RackFault),
}

conversions! {
    Command, LiveCommand,
    same {
        Call { consumer, call },
        Send { producer, key, value, partition, topic, timestamp_ms, headers },
        Flush { producer },
        Close { client },
        Restart(a),
        Fault(a),
        Tool(a),
        ToolInput(a, b),
        Broker(a),
        BeginTransaction { producer },
        AbortTransaction { producer },
        SendOffsets { producer, group, offsets },
        Copier { name, config },
        Controller(a),
        Program(a),
        Registry { name, config },
        Clusters(a),
        Connect(a),
        Streams(a),
        Rack(a, b),
    }
    to_live {
        Command::Producer { name, topic, config, workload } => {
            LiveCommand::Producer { name, topic, config: Box::new(config.into()), workload }
        }
        Command::Consumer { name, reads, config } => {
            LiveCommand::Consumer { name, reads, config: Box::new(config.into()) }
        }
    }
    to_released {
        LiveCommand::Producer { name, topic, config, workload } => {
            Some(Command::Producer { name, topic, config: ProducerConfig::clone(&config), workload })
        }
        LiveCommand::Consumer { name, reads, config } => {
            Some(Command::Consumer { name, reads, config: ConsumerConfig::clone(&config) })
        }
    }
}

impl World {
    /// Applies a command now. `line` is its script form, for the trace.
    ///
    /// # Errors
    /// Fails if the command can't be applied. Most failures leave the world unchanged. But if a producer or consumer
    /// rejects a call, the command is already in the trace, and may have updated the guarantee checks and the markers.
    pub fn apply(&mut self, line: &str, command: &Command) -> Result<Applied, CommandError> {
        self.run_command(&command_line(line), &command.clone().into_live())
    }

    /// Fills in the addresses of the cluster that a command refers to, whether by `--cluster B`, a topic such as
    /// `B/orders`, or the bootstrap server `B:9092`.
    ///
    /// # Errors
    /// Fails if the command names an unknown cluster, or both clusters.
    pub fn addressed<'a>(&self, command: &'a Command) -> Result<Cow<'a, Command>, CommandError> {
        Ok(match command.clone().into_live().addressed(self)? {
            Cow::Borrowed(_) => Cow::Borrowed(command),
            Cow::Owned(addressed) => Cow::Owned(Command::from_live(addressed).expect("only its addresses changed")),
        })
    }
}
