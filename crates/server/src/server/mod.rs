//! A cluster node: its process, in KRaft mode (`kraft`) or ZooKeeper mode ([`KafkaServer`]), and its durable state.
//!
//! The durable state is stored outside the process. It consists of the metadata log and votes ([`DurableRaftState`])
//! and the broker's [`Disk`], which belongs to the host. No matter how a process exits, the node can be started again.

mod disk_faults;
mod kraft;
pub mod partition_state;

use crate::base::{Endpoint, Rng, SimTime};
use crate::broker::{Broker, BrokerSetup, ConfigLayers, Listener};
use crate::cluster::{ConfigMap, ControllerSettings};
use crate::controller::QuorumController;
use crate::machine::logging::log;
use crate::machine::logging::loggers::{LOG_MANAGER, REPLICA_MANAGER};
use crate::machine::{Ctx, Fact, Input};
use crate::quorum::{DurableRaftState, MetadataLog, RaftManager, Voters};
use crate::storage::Disk;
use crate::zk_mode::{KafkaController, KafkaServer, ServerExit};
use kraft::KraftProcess;
use std::sync::Arc;
use terrarium_protocol::network::ConnectionWait;
use uuid::Uuid;

/// A node's static configuration.
#[derive(Clone, Debug)]
pub struct ServerSetup {
    /// `node.id`.
    pub id: i32,
    /// `broker.rack`.
    pub rack: Option<Arc<str>>,
    /// The broker's address, or `None` for a controller-only node.
    pub broker: Option<Endpoint>,
    /// The broker's named listeners, if it has more than that one address.
    pub listeners: Vec<Listener>,
    /// The controller's address, or `None` for a broker-only node.
    pub controller: Option<Endpoint>,
    /// `controller.quorum.voters`, or `controller.quorum.bootstrap.servers` for a dynamic quorum.
    pub voters: Vec<(i32, Endpoint)>,
    /// `zookeeper.connect`; empty in KRaft mode.
    pub zookeeper: Vec<Endpoint>,
    /// Whether the quorum is dynamic, meaning that the metadata log records the voters.
    pub is_dynamic: bool,
    /// The voters that the disk was formatted with, if this is an initial member of a dynamic quorum.
    pub formatted: Option<Voters>,
    /// The cluster ID, in Kafka's text format.
    pub cluster_id: Arc<str>,
    /// The log directory's ID (`directory.id` in `meta.properties`).
    pub directory_id: Uuid,
    /// The configs from the node's properties file, keyed by Kafka name.
    pub file: Arc<ConfigMap>,
}

/// A node: its process, if it's running, and the state that survives restarts.
#[derive(Clone, Debug)]
pub struct Server {
    setup: Arc<ServerSetup>,
    durable: DurableRaftState,
    /// Whether the last process exited because of a fatal fault.
    halted: bool,
    /// The index of the log directory that holds the metadata log, if any does.
    metadata_dir: Option<usize>,
    process: Option<Process>,
}

#[derive(Clone, Debug)]
#[allow(clippy::large_enum_variant, reason = "there is only one per node, and most nodes run KRaft")]
enum Process {
    Kraft(KraftProcess),
    ZooKeeper(Box<KafkaServer>),
}

/// The ways that a process can die abruptly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// The process is killed. Its writes survive in the page cache.
    Crash,
    /// The machine loses power. Unflushed writes are lost.
    PowerLoss,
}

/// Returns the state of a broker's connection to ZooKeeper.
pub fn zookeeper_wait(server: &Server) -> Option<ConnectionWait> {
    server.zookeeper_mode_server()?.zookeeper_wait()
}

impl Server {
    /// Creates a node that has never been started.
    pub fn new(setup: ServerSetup) -> Self {
        let log = setup.formatted.clone().map(MetadataLog::formatted).unwrap_or_default();
        let durable = DurableRaftState { log, ..DurableRaftState::default() };
        let metadata_dir = ConfigLayers::file(&setup.file).metadata_dir().filter(|_| setup.zookeeper.is_empty());
        Self { setup: Arc::new(setup), durable, halted: false, metadata_dir, process: None }
    }

    /// Returns `node.id`.
    pub fn id(&self) -> i32 {
        self.setup.id
    }

    /// Returns `broker.rack`.
    pub fn rack(&self) -> Option<&str> {
        self.setup.rack.as_deref()
    }

    /// Returns the broker's address, if this node is a broker.
    pub fn broker_listener(&self) -> Option<&Endpoint> {
        self.setup.broker.as_ref()
    }

    /// Returns the address that the broker advertises to clients outside the simulation. They use its last listener.
    pub fn outer_address(&self) -> Option<&Endpoint> {
        self.setup.listeners.last().map(|listener| &listener.advertised).or(self.broker_listener())
    }

    /// Returns the controller's address, if this node is a controller.
    pub fn controller_listener(&self) -> Option<&Endpoint> {
        self.setup.controller.as_ref()
    }

    /// Returns the log directory's ID.
    pub fn directory_id(&self) -> Uuid {
        self.setup.directory_id
    }

    /// Returns the configs from the node's properties file.
    pub fn file(&self) -> &ConfigMap {
        &self.setup.file
    }

    /// Returns the broker, if it's running.
    pub fn broker(&self) -> Option<&Broker> {
        match self.process.as_ref()? {
            Process::Kraft(process) => process.broker.as_ref(),
            Process::ZooKeeper(server) => Some(server.broker()),
        }
    }

    fn kraft(&self) -> Option<&KraftProcess> {
        let Some(Process::Kraft(process)) = &self.process else { return None };
        Some(process)
    }

    fn zookeeper_mode_server(&self) -> Option<&KafkaServer> {
        let Some(Process::ZooKeeper(server)) = &self.process else { return None };
        Some(server)
    }

    /// Returns the ZooKeeper-mode controller, if this broker believes it's the controller.
    pub fn zookeeper_controller(&self) -> Option<&KafkaController> {
        self.zookeeper_mode_server()?.controller()
    }

    /// Returns the ZooKeeper session ID, if the process has a session.
    pub fn zookeeper_session(&self) -> Option<i64> {
        self.zookeeper_mode_server()?.session_id()
    }

    /// Returns the KRaft controller, if it's running.
    pub fn controller(&self) -> Option<&QuorumController> {
        self.kraft()?.controller.as_ref()
    }

    /// Returns the node's replica of the metadata log, if the process is running.
    pub fn raft(&self) -> Option<&RaftManager> {
        self.kraft().map(|process| &process.raft)
    }

    /// Returns the on-disk state of the node's replica of the metadata log.
    pub fn durable(&self) -> DurableRaftState {
        self.raft().map_or_else(|| self.durable.clone(), |raft| raft.replica().durable())
    }

    /// Returns `true` if the node is currently listening on `endpoint`.
    pub fn listens(&self, endpoint: &Endpoint) -> bool {
        let is_broker_listening = self.broker().is_some_and(|b| b.is_accepting() && b.has_address(endpoint));
        is_broker_listening || self.controller().is_some_and(|controller| controller.listener() == endpoint)
    }

    /// Handles an input. Returns `true` if the process has stopped, either after [`Server::stop`] or because of a fatal
    /// fault.
    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>, disk: &mut Disk) -> bool {
        if matches!(input, Input::Started) {
            disk.set_dirs(ConfigLayers::file(&self.setup.file).log_dirs());
            if let Some(reason) = disk_faults::startup_failure(disk, self.metadata_dir) {
                disk_faults::log_failed_start(disk, ctx);
                ctx.fact(Fact::FatalFault { reason: reason.into() });
                self.halted = true;
                return true;
            }
            self.start(ctx, disk);
        }
        let mut exit = match &mut self.process {
            None => return false,
            Some(Process::ZooKeeper(server)) => server.handle(input, ctx, disk),
            Some(Process::Kraft(process)) => {
                let end_offset = process.raft.replica().log().end_offset();
                let has_stopped = process.handle(input, ctx, disk);
                if let Some(dir) = self.metadata_dir.filter(|_| process.raft.replica().log().end_offset() != end_offset)
                {
                    disk.try_write(dir, 1);
                }
                has_stopped.then(|| process.exit_reason())
            }
        };
        if let Some(reason) = disk_faults::fatal_fault(disk, self.metadata_dir).filter(|_| exit.is_none()) {
            match self.metadata_dir.filter(|dir| disk.is_offline(*dir)) {
                Some(dir) => log!(
                    ctx,
                    Error,
                    REPLICA_MANAGER,
                    "Shutdown broker because the metadata log dir {} has failed",
                    disk.dirs()[dir]
                ),
                None => log!(ctx, Error, LOG_MANAGER, "Shutdown broker because {}", reason),
            }
            ctx.fact(Fact::FatalFault { reason: reason.into() });
            exit = Some(ServerExit::Halted);
        }
        self.save_state_if_exited(exit, disk)
    }

    /// Returns the index in `log.dirs` of the directory that holds the metadata log.
    pub fn metadata_dir(&self) -> Option<usize> {
        self.metadata_dir
    }

    /// Discards the metadata log, as if its disk had been replaced while the node was down.
    pub fn lose_metadata_log(&mut self) {
        self.durable = DurableRaftState::default();
    }

    /// Returns `true` if the last process exited because of a fatal fault.
    pub fn has_halted(&self) -> bool {
        self.halted
    }

    /// Saves the durable state if the process has exited, and returns `true` if it has.
    fn save_state_if_exited(&mut self, exit: Option<ServerExit>, disk: &mut Disk) -> bool {
        let Some(exit) = exit else { return false };
        self.halted = exit == ServerExit::Halted;
        self.durable = self.durable();
        self.process = None;
        if self.halted {
            disk.crash();
        }
        true
    }

    /// Returns the time of the next wakeup.
    pub fn next_deadline(&self) -> Option<SimTime> {
        match self.process.as_ref()? {
            Process::Kraft(process) => process.next_deadline(),
            Process::ZooKeeper(server) => server.next_deadline(),
        }
    }

    /// Starts a graceful shutdown. Returns `true` if it finishes immediately.
    pub fn stop(&mut self, ctx: &mut Ctx<'_>, disk: &mut Disk) -> bool {
        let exit = match &mut self.process {
            None => return true,
            Some(Process::Kraft(process)) => process.stop(ctx, disk).then(|| process.exit_reason()),
            Some(Process::ZooKeeper(server)) => server.stop(ctx, disk),
        };
        self.save_state_if_exited(exit, disk)
    }

    /// Kills the process without a graceful shutdown.
    pub fn end(&mut self, kind: End, disk: &mut Disk, rng: &mut Rng) {
        let Some(process) = self.process.take() else { return };
        if let Process::Kraft(process) = process {
            let replica = process.raft.replica();
            self.durable = if kind == End::Crash { replica.durable() } else { replica.durable_after_power_loss() };
        }
        match kind {
            End::Crash => disk.crash(),
            End::PowerLoss => disk.lose_power_randomly(rng),
        }
    }

    fn start(&mut self, ctx: &mut Ctx<'_>, disk: &mut Disk) {
        self.halted = false;
        let setup = &self.setup;
        self.process = Some(match broker_setup(setup).filter(|_| !setup.zookeeper.is_empty()) {
            Some(broker) => {
                let server = KafkaServer::start(broker, controller_settings(setup), setup.zookeeper.clone(), disk, ctx);
                Process::ZooKeeper(Box::new(server))
            }
            None => Process::Kraft(KraftProcess::start(setup, std::mem::take(&mut self.durable), ctx, disk)),
        });
    }
}

fn broker_setup(setup: &ServerSetup) -> Option<BrokerSetup> {
    let (listener, is_default_listener) = (setup.broker.as_ref()?, setup.listeners.is_empty());
    Some(BrokerSetup {
        id: setup.id,
        rack: setup.rack.clone(),
        listeners: if is_default_listener {
            [Listener::plaintext(listener)].into()
        } else {
            setup.listeners[..].into()
        },
        cluster_id: setup.cluster_id.clone(),
        log_dir: setup.directory_id,
        file: setup.file.clone(),
        is_combined: setup.controller.is_some(),
    })
}

fn controller_settings(setup: &ServerSetup) -> ControllerSettings {
    let layers = ConfigLayers::file(&setup.file);
    ControllerSettings {
        num_partitions: layers.number("num.partitions"),
        default_replication_factor: layers.number("default.replication.factor"),
        delete_topic_enable: layers.boolean("delete.topic.enable"),
        static_configs: (*setup.file).clone(),
        ..ControllerSettings::new(setup.id, setup.cluster_id.clone())
    }
}
