//! A node of the cluster: its process in KRaft mode (`kraft`) or in ZooKeeper mode ([`KafkaServer`]), and what survives it.
//!
//! That is kept apart from the process: the metadata log with the votes ([`Durable`]), and the broker's [`Disk`], which
//! belongs to the host. A process that ends, by whatever way, leaves a node that can be started again.

mod disks;
mod kraft;

use crate::base::{Endpoint, Rng, SimTime};
use crate::broker::{Broker, BrokerSetup, ConfigLayers, Listener};
use crate::cluster::{ConfigMap, ControllerSettings};
use crate::controller::QuorumController;
use crate::machine::{Ctx, Fact, Input};
use crate::quorum::{Durable, MetadataLog, RaftManager, Voters};
use crate::storage::Disk;
use crate::zk_mode::{Ended, KafkaController, KafkaServer};
use kraft::KraftProcess;
use std::sync::Arc;
use uuid::Uuid;

/// What a node is set up with.
#[derive(Clone, Debug)]
pub struct ServerSetup {
    /// `node.id`.
    pub id: i32,
    /// `broker.rack`.
    pub rack: Option<Arc<str>>,
    /// Where its broker listens; none when it is a controller alone.
    pub broker: Option<Endpoint>,
    /// Its broker's named listeners, if it has more than that one address.
    pub listeners: Vec<Listener>,
    /// Where its controller listens; none when it is a broker alone.
    pub controller: Option<Endpoint>,
    /// `controller.quorum.voters`; of a dynamic quorum `controller.quorum.bootstrap.servers`.
    pub voters: Vec<(i32, Endpoint)>,
    /// `zookeeper.connect`; empty in KRaft mode.
    pub zookeeper: Vec<Endpoint>,
    /// The metadata log says who the voters are.
    pub is_dynamic: bool,
    /// With which voters its disk was formatted, if it is one of the first of a dynamic quorum.
    pub formatted: Option<Voters>,
    /// The cluster's id, as Kafka writes it.
    pub cluster_id: Arc<str>,
    /// Id of its log directory (`directory.id` in meta.properties).
    pub directory_id: Uuid,
    /// The configs of its file, by Kafka's names.
    pub file: Arc<ConfigMap>,
}

/// A node: its process while that runs, and what of it survives.
#[derive(Clone, Debug)]
pub struct Server {
    setup: Arc<ServerSetup>,
    durable: Durable,
    /// Whether the last process ended by a fatal fault.
    halted: bool,
    /// The log directory that holds the metadata log, if one does.
    metadata_dir: Option<usize>,
    process: Option<Process>,
}

/// A node's process.
#[derive(Clone, Debug)]
#[allow(clippy::large_enum_variant, reason = "a node has one, and most run KRaft")]
enum Process {
    Kraft(KraftProcess),
    ZooKeeper(Box<KafkaServer>),
}

/// How a process ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// It is killed: what it had written is still in the page cache.
    Crash,
    /// The machine loses its power: what was not on the disk is gone.
    PowerLoss,
}

impl Server {
    /// A node that was never started.
    pub fn new(setup: ServerSetup) -> Self {
        let log = setup.formatted.clone().map(MetadataLog::formatted).unwrap_or_default();
        let durable = Durable { log, ..Durable::default() };
        let metadata_dir = ConfigLayers::file(&setup.file).metadata_dir().filter(|_| setup.zookeeper.is_empty());
        Self { setup: Arc::new(setup), durable, halted: false, metadata_dir, process: None }
    }

    /// `node.id`.
    pub fn id(&self) -> i32 {
        self.setup.id
    }

    /// `broker.rack`.
    pub fn rack(&self) -> Option<&str> {
        self.setup.rack.as_deref()
    }

    /// Where its broker listens, if it is one.
    pub fn broker_listener(&self) -> Option<&Endpoint> {
        self.setup.broker.as_ref()
    }

    /// What its broker advertises to clients from outside the world: they come in by its last listener.
    pub fn outer_address(&self) -> Option<&Endpoint> {
        self.setup.listeners.last().map(|listener| &listener.advertised).or(self.broker_listener())
    }

    /// Where its controller listens, if it is one.
    pub fn controller_listener(&self) -> Option<&Endpoint> {
        self.setup.controller.as_ref()
    }

    /// Id of its log directory.
    pub fn directory_id(&self) -> Uuid {
        self.setup.directory_id
    }

    /// The configs of its file, by Kafka's names.
    pub fn file(&self) -> &ConfigMap {
        &self.setup.file
    }

    /// Its broker, while the process runs.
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

    fn on_zookeeper(&self) -> Option<&KafkaServer> {
        let Some(Process::ZooKeeper(server)) = &self.process else { return None };
        Some(server)
    }

    /// In ZooKeeper mode its controller, while its broker holds itself for the controller.
    pub fn zookeeper_controller(&self) -> Option<&KafkaController> {
        self.on_zookeeper()?.controller()
    }

    /// In ZooKeeper mode the id of its session, while its process has one.
    pub fn zookeeper_session(&self) -> Option<i64> {
        self.on_zookeeper()?.session_id()
    }

    /// Its controller, while the process runs.
    pub fn controller(&self) -> Option<&QuorumController> {
        self.kraft()?.controller.as_ref()
    }

    /// Its replica of the metadata log, while the process runs.
    pub fn raft(&self) -> Option<&RaftManager> {
        self.kraft().map(|process| &process.raft)
    }

    /// What of its replica of the metadata log is on its disk.
    pub fn durable(&self) -> Durable {
        self.raft().map_or_else(|| self.durable.clone(), |raft| raft.replica().durable())
    }

    /// Whether it listens at an endpoint now.
    pub fn listens(&self, endpoint: &Endpoint) -> bool {
        let broker = self.broker().is_some_and(|b| b.is_accepting() && b.has_address(endpoint));
        broker || self.controller().is_some_and(|controller| controller.listener() == endpoint)
    }

    /// Takes an input. True when the process has stopped, after [`Server::stop`] or by a fatal fault.
    pub fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>, disk: &mut Disk) -> bool {
        if matches!(input, Input::Started) {
            disk.set_dirs(ConfigLayers::file(&self.setup.file).log_dirs());
            if let Some(reason) = disks::prevents_start(disk, self.metadata_dir) {
                ctx.fact(Fact::FatalFault { reason: reason.into() });
                self.halted = true;
                return true;
            }
            self.start(ctx, disk);
        }
        let mut ended = match &mut self.process {
            None => return false,
            Some(Process::ZooKeeper(server)) => server.handle(input, ctx, disk),
            Some(Process::Kraft(process)) => {
                let end = process.raft.replica().log().end_offset();
                let has_stopped = process.handle(input, ctx, disk);
                if let Some(dir) = self.metadata_dir.filter(|_| process.raft.replica().log().end_offset() != end) {
                    disk.try_write(dir, 1);
                }
                has_stopped.then(|| process.ended())
            }
        };
        if let Some(reason) = disks::ends_process(disk, self.metadata_dir).filter(|_| ended.is_none()) {
            ctx.fact(Fact::FatalFault { reason: reason.into() });
            ended = Some(Ended::Halted);
        }
        self.keep_if_ended(ended, disk)
    }

    /// The log directory that holds the metadata log, by its place in `log.dirs`.
    pub fn metadata_dir(&self) -> Option<usize> {
        self.metadata_dir
    }

    /// The disk with its metadata log was replaced while it was down.
    pub fn lose_metadata_log(&mut self) {
        self.durable = Durable::default();
    }

    /// Whether the last process ended by a fatal fault.
    pub fn has_halted(&self) -> bool {
        self.halted
    }

    /// Keeps what a process that has ended leaves on its disk; whether it has.
    fn keep_if_ended(&mut self, ended: Option<Ended>, disk: &mut Disk) -> bool {
        let Some(ended) = ended else { return false };
        self.halted = ended == Ended::Halted;
        self.durable = self.durable();
        self.process = None;
        if self.halted {
            disk.crash();
        }
        true
    }

    /// When it wants to be woken.
    pub fn next_deadline(&self) -> Option<SimTime> {
        match self.process.as_ref()? {
            Process::Kraft(process) => process.next_deadline(),
            Process::ZooKeeper(server) => server.next_deadline(),
        }
    }

    /// Begins a graceful stop; true when it is done at once.
    pub fn stop(&mut self, ctx: &mut Ctx<'_>, disk: &mut Disk) -> bool {
        let ended = match &mut self.process {
            None => return true,
            Some(Process::Kraft(process)) => process.stop(ctx, disk).then(|| process.ended()),
            Some(Process::ZooKeeper(server)) => server.stop(ctx, disk),
        };
        self.keep_if_ended(ended, disk)
    }

    /// The process ends without a word.
    pub fn end(&mut self, how: End, disk: &mut Disk, rng: &mut Rng) {
        let Some(process) = self.process.take() else { return };
        if let Process::Kraft(process) = process {
            let replica = process.raft.replica();
            self.durable = if how == End::Crash { replica.durable() } else { replica.durable_after_power_loss() };
        }
        match how {
            End::Crash => disk.crash(),
            End::PowerLoss => disk.lose_power_by_chance(rng),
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
    let (listener, is_plain) = (setup.broker.as_ref()?, setup.listeners.is_empty());
    Some(BrokerSetup {
        id: setup.id,
        rack: setup.rack.clone(),
        listeners: if is_plain { [Listener::plaintext(listener)].into() } else { setup.listeners[..].into() },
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
        delete_topic_enable: layers.truth("delete.topic.enable"),
        static_configs: (*setup.file).clone(),
        ..ControllerSettings::new(setup.id, setup.cluster_id.clone())
    }
}
