//! A Kafka broker, which serves requests and stores partition replicas on its disk.
//!
//! As in Kafka, each connection's requests are served strictly in order. While a request waits (a fetch for data, or a
//! produce for its in-sync replicas), the connection is muted and later requests are queued. The request stays in the
//! purgatory until it's satisfied or times out.
//!
//! The broker learns about the cluster from the metadata log (`metadata_log`, `publish`). It registers and sends
//! heartbeats (`lifecycle`), leads partitions (`partition`, `isr`, `high_watermark`), follows other leaders
//! (`fetcher`), and forwards cluster changes to the active controller (`forwarding`). When it leads a partition of
//! `__consumer_offsets` or `__transaction_state`, it coordinates that partition's groups or transactions
//! (`coordinators`). In ZooKeeper mode, the controller pushes changes to the broker instead (`zookeeper_mode`,
//! `controller_requests`). Share groups are in `share`.
//!
//! Each API has its own file, named after the Kafka API. A handler reads the request, updates state, and either returns
//! a response body or parks the request. A frame that isn't a valid request closes its connection and affects nothing
//! else.

mod alter_configs;
mod alter_replica_log_dirs;
mod api_versions;
mod authorization;
mod auto_topic_creation;
mod cleaner;
mod client_quota;
mod config;
mod controller_requests;
mod coordinators;
mod delete_records;
mod describe_cluster;
mod describe_configs;
mod describe_log_dirs;
mod describe_producers;
mod describe_topic_partitions;
mod disabled_features;
mod fetch;
mod fetch_response;
mod fetch_session;
mod fetcher;
mod fetcher_manager;
mod find_coordinator;
mod forwarding;
pub mod group;
mod group_facts;
mod group_requests;
mod high_watermark;
mod init_producer_id;
mod isr;
mod lifecycle;
mod list_offsets;
mod listeners;
mod log_dir_failure;
mod logging;
mod login;
mod metadata;
mod metadata_log;
mod offset_fetch;
mod offset_for_leader_epoch;
mod partition;
mod peers;
mod produce;
mod publish;
mod purgatory;
mod rate;
mod replication_quota;
mod retention;
mod share;
mod tasks;
pub mod transaction;
mod transaction_markers;
mod transaction_requests;
mod transaction_verification;
mod txn_offset_commit;
mod validator;
mod waits;
mod write_txn_markers;
mod zookeeper_mode;

pub use config::{BrokerConfig, ConfigLayers, TopicConfig, check_broker_config};
pub use fetch_session::with_session_partitions;
pub use fetcher::{has_offset_mismatch, max_follower_lag};
pub use isr::{IsrChanges, isr_change_wait, isr_changes};
pub use lifecycle::{BrokerProcess, heartbeat_wait};
pub use listeners::Listener;
pub use partition::{FollowerState, Leader, Partition, PartitionRole};
pub use replication_quota::throttles_followers;
pub use waits::{FollowerWait, LeaderWait, ShareStateWait, is_holding_produce};
pub use zookeeper_mode::Delegated;

use crate::base::{ConnId, Endpoint, OrdMap, SimTime, TopicPartition, earlier};
use crate::cluster::config_defs::is_simulated_in_mode;
use crate::cluster::{ConfigMap, Controller, ControllerSettings};
use crate::machine::{Ctx, Fact, Input};
use crate::network::controller_channel::ActiveController;
use crate::network::{ControllerChannel, HungUp, Pending, SocketServer, is_forwarded};
use crate::quorum::Replica;
use crate::storage::Disk;
use crate::wire::{BROKER_APIS, Request, RequestKind, ResponseKind, StrBytes, is_share_api, str_bytes};
use alter_replica_log_dirs::LogDirs;
use auto_topic_creation::AutoTopicCreation;
use coordinators::Coordinators;
use fetch_session::FetchSessions;
use fetcher_manager::FetcherManager;
use forwarding::Forwarded;
use init_producer_id::ProducerIds;
use isr::AlterPartitions;
use lifecycle::{Identity, Lifecycle, LifecycleEvent};
use partition::Partitions;
use purgatory::Purgatory;
use replication_quota::ReplicationRates;
use std::sync::Arc;
use transaction::TransactionShard;
use transaction_markers::MarkerSender;
use transaction_verification::{RejectedPartitions, Verifications};
use uuid::Uuid;
use zookeeper_mode::ZooKeeperMode;

/// A broker process, with all the state that a crash loses. Its logs are stored on its [`Disk`].
#[derive(Clone, Debug)]
pub struct Broker {
    id: i32,
    rack: Option<Arc<str>>,
    cluster_id: StrBytes,
    /// The configs from the static config file.
    static_configs: Arc<ConfigMap>,
    config: BrokerConfig,
    topic_configs: OrdMap<Arc<str>, Arc<TopicConfig>>,
    /// Whether the process is also a controller, which then traces the committed metadata.
    is_combined: bool,
    server: SocketServer,
    listeners: listeners::Listeners,
    lifecycle: Lifecycle,
    /// The cluster metadata, up to `metadata_offset`.
    metadata: Controller,
    /// The offset of the next metadata record to apply.
    metadata_offset: i64,
    /// Whether the logs are open and metadata changes are being applied to them.
    published: bool,
    /// When the logs were opened. The transaction coordinator's periodic tasks are scheduled from this time.
    in_service_since: SimTime,
    partitions: Partitions,
    fetchers: FetcherManager,
    replication_rates: ReplicationRates,
    client_rates: client_quota::ClientQuotaUsage,
    logins: login::Logins,
    alter_partitions: AlterPartitions,
    forwarding: ControllerChannel<Forwarded>,
    auto_topics: AutoTopicCreation,
    purgatory: Purgatory,
    sessions: FetchSessions,
    producer_ids: ProducerIds,
    log_dirs: LogDirs,
    coordinators: Coordinators<group::GroupShard>,
    transactions: Coordinators<TransactionShard>,
    shares: share::Shares,
    markers: MarkerSender,
    verifications: Verifications,
    tasks: tasks::Tasks,
    cleaner: cleaner::LogCleaner,
    last_poll: Option<ChannelPoll>,
    /// `None` in KRaft mode.
    zookeeper: Option<Box<ZooKeeperMode>>,
}

/// Records that the controller channels have nothing left to send, so they can be skipped until something changes.
#[derive(Clone, Copy, Debug)]
struct ChannelPoll {
    /// The active controller at the time of the poll.
    leader: Option<i32>,
    /// The earliest deadline of any channel.
    deadline: Option<SimTime>,
}

/// A broker's startup parameters.
#[derive(Clone, Debug)]
pub struct BrokerSetup {
    /// `node.id`.
    pub id: i32,
    /// `broker.rack`.
    pub rack: Option<Arc<str>>,
    /// At least one listener. The first is the inter-broker listener.
    pub listeners: Arc<[Listener]>,
    /// The cluster ID, in Kafka's text format.
    pub cluster_id: Arc<str>,
    /// The ID of the first log directory.
    pub log_dir: Uuid,
    /// The configs from the static config file.
    pub file: Arc<ConfigMap>,
    /// Whether the process is also a controller.
    pub is_combined: bool,
}

/// The outcome of handling a request.
#[allow(clippy::large_enum_variant, reason = "only one exists at a time, and it's sent immediately")]
enum Served {
    /// Respond immediately.
    Now(ResponseKind),
    /// Never respond (`acks=0`).
    NoResponse,
    /// Respond later. Whatever parked the request keeps its [`Pending`].
    Parked,
    /// Close the connection for this reason.
    Disconnect(String),
}

/// The environment that a broker reads and changes while handling an input.
pub struct Serving<'a, 'c> {
    /// The clock, randomness, and effects.
    pub ctx: &'a mut Ctx<'c>,
    pub disk: &'a mut Disk,
    /// The metadata log's leader, according to this broker's replica of it.
    pub leader: &'a ActiveController,
}

impl Broker {
    /// Starts a broker process on `disk`.
    pub fn new(setup: BrokerSetup, disk: &Disk, ctx: &mut Ctx<'_>) -> Self {
        Self::with_mode(setup, None, disk, ctx)
    }

    fn with_mode(setup: BrokerSetup, zookeeper: Option<Box<ZooKeeperMode>>, disk: &Disk, ctx: &mut Ctx<'_>) -> Self {
        let config = BrokerConfig::new(&ConfigLayers::file(&setup.file));
        for name in setup.file.keys().filter(|name| !is_simulated_in_mode(name, zookeeper.is_some())) {
            ctx.fact(Fact::ConfigNotBuilt { name: name.clone() });
        }
        let mut settings = ControllerSettings::new(setup.id, setup.cluster_id.clone());
        settings.static_configs = describe_configs::static_configs(&setup);
        let log_dirs = LogDirs::new(setup.id, setup.log_dir, disk, config.request_timeout);
        let identity = Identity {
            id: setup.id,
            cluster_id: setup.cluster_id.clone(),
            rack: setup.rack.clone(),
            listeners: setup.listeners.clone(),
            log_dirs: disk.online_dirs().map(|dir| log_dirs.id(dir)).collect(),
            previous_epoch: disk.clean_shutdown(),
        };
        Self {
            id: setup.id,
            rack: setup.rack,
            cluster_id: str_bytes(&setup.cluster_id),
            logins: login::Logins::new(&ConfigLayers::file(&setup.file), ctx),
            static_configs: setup.file,
            topic_configs: OrdMap::new(),
            is_combined: setup.is_combined,
            server: SocketServer::new(setup.listeners[0].advertised.clone(), BROKER_APIS),
            listeners: listeners::Listeners::new(setup.listeners),
            lifecycle: Lifecycle::new(identity, &config, ctx),
            metadata: Controller::new(settings),
            metadata_offset: 0,
            published: false,
            in_service_since: SimTime::ZERO,
            partitions: Partitions::default(),
            fetchers: FetcherManager::default(),
            replication_rates: ReplicationRates::default(),
            client_rates: client_quota::ClientQuotaUsage::default(),
            alter_partitions: AlterPartitions::new(setup.id, config.request_timeout),
            forwarding: ControllerChannel::new(setup.id, config.request_timeout, Some(config.request_timeout)),
            auto_topics: AutoTopicCreation::new(setup.id, config.request_timeout),
            purgatory: Purgatory::default(),
            producer_ids: ProducerIds::new(setup.id, config.request_timeout),
            log_dirs,
            coordinators: Coordinators::default(),
            transactions: Coordinators::default(),
            shares: share::Shares::new(setup.id, config.request_timeout),
            markers: MarkerSender::new(setup.id, config.request_timeout),
            verifications: Verifications::new(config.request_timeout),
            sessions: FetchSessions::new(config.fetch_session_slots),
            tasks: tasks::Tasks::new(&config, ctx.now()),
            cleaner: cleaner::LogCleaner::default(),
            last_poll: None,
            zookeeper,
            config,
        }
    }

    /// Returns `node.id`.
    pub fn id(&self) -> i32 {
        self.id
    }

    /// Returns `broker.rack`.
    pub fn rack(&self) -> Option<&str> {
        self.rack.as_deref()
    }

    /// Returns the advertised address of the first listener.
    pub fn listener(&self) -> &Endpoint {
        self.server.listener()
    }

    /// Returns the effective configs.
    pub fn config(&self) -> &BrokerConfig {
        &self.config
    }

    /// Returns the lifecycle state.
    pub fn process(&self) -> BrokerProcess {
        self.lifecycle.state()
    }

    /// Returns the broker epoch: the offset of its registration in the metadata log, or the zxid that created its
    /// znode. Returns `None` before registration.
    pub fn epoch(&self) -> Option<i64> {
        self.lifecycle.epoch()
    }

    /// Returns this broker's view of the cluster metadata.
    pub fn metadata_image(&self) -> &Controller {
        &self.metadata
    }

    /// Returns the offset of the last applied metadata record, or -1 if there isn't one.
    pub fn metadata_offset(&self) -> i64 {
        self.metadata_offset - 1
    }

    /// Returns the partitions that have a replica on this broker.
    pub fn partitions(&self) -> impl Iterator<Item = (&TopicPartition, &Partition)> {
        self.partitions.iter()
    }

    /// Returns a partition if it has a replica on this broker.
    pub fn partition(&self, tp: &TopicPartition) -> Option<&Partition> {
        self.partitions.get(tp)
    }

    /// Returns `true` if the broker accepts connections, which it does while running or shutting down.
    pub fn is_accepting(&self) -> bool {
        self.lifecycle.state() >= BrokerProcess::Running
    }

    /// Returns the number of inbound connections.
    pub fn connection_count(&self) -> usize {
        self.server.connection_count()
    }

    /// Returns `true` if a connection is open and all its requests have been served, so a real broker would read from
    /// its socket.
    pub fn would_read(&self, conn: ConnId) -> bool {
        self.server.would_read(conn)
    }

    /// Returns the number of requests in the purgatory.
    pub fn parked_requests(&self) -> usize {
        self.purgatory.len()
    }

    /// Returns a group's coordinator shard, if this broker owns it and has loaded it.
    pub fn group_shard(&self, group: &str) -> Option<&group::GroupShard> {
        self.coordinators.shard(self.partition_of_group(group)).ok()
    }

    /// Returns the loaded group coordinator shards, ordered by `__consumer_offsets` partition.
    pub fn group_shards(&self) -> impl Iterator<Item = &group::GroupShard> {
        self.coordinators.partitions().into_iter().filter_map(|partition| self.coordinators.shard(partition).ok())
    }

    /// Returns the loaded transaction coordinator shards, ordered by `__transaction_state` partition.
    pub fn transaction_shards(&self) -> impl Iterator<Item = &TransactionShard> {
        self.transactions.partitions().into_iter().filter_map(|partition| self.transactions.shard(partition).ok())
    }

    /// Returns the number of incremental fetch sessions.
    pub fn fetch_sessions(&self) -> usize {
        self.sessions.len()
    }

    /// Returns `true` if a connection belongs to this broker.
    pub fn owns(&self, conn: ConnId) -> bool {
        self.server.owns(conn)
            || self.lifecycle.owns(conn)
            || self.alter_partitions.owns(conn)
            || self.forwarding.owns(conn)
            || self.auto_topics.channel.owns(conn)
            || self.producer_ids.owns(conn)
            || self.log_dirs.owns(conn)
            || self.markers.peers.owns(conn)
            || self.verifications.peers.owns(conn)
            || self.shares.owns(conn)
            || self.fetchers.owner(conn).is_some()
    }

    /// Handles a connection event or a wakeup. Returns `true` if the broker can shut down (after
    /// [`Broker::begin_controlled_shutdown`]).
    pub fn handle(&mut self, input: Input, serving: &mut Serving<'_, '_>) -> bool {
        let mut may_stop = false;
        match input {
            Input::Started => {}
            Input::Woken => {
                self.last_poll = None;
                if self.channels_deadline(serving.leader).is_some_and(|at| at <= serving.ctx.now()) {
                    let events = self.lifecycle.handle(Input::Woken, serving.ctx);
                    may_stop = self.handle_lifecycle_events(events, serving);
                    self.handle_alter_partition_input(Input::Woken, serving);
                    self.handle_forwarding_input(Input::Woken, serving);
                    self.handle_auto_topics_input(Input::Woken, serving);
                    self.handle_producer_ids_input(Input::Woken, serving);
                    self.handle_log_dirs_input(Input::Woken, serving);
                }
                for source in self.fetchers.due(serving.ctx.now()) {
                    self.handle_fetcher_input(source, Input::Woken, serving);
                }
                self.handle_markers_input(Input::Woken, serving);
                self.handle_verifications_input(Input::Woken, serving);
                self.handle_share_calls_input(&Input::Woken, serving);
                self.run_tasks(serving);
                self.run_cleaner(serving);
                self.copy_logs(serving);
                self.poll_coordinators(serving);
                self.expire_parked_requests(serving);
                while let Some(conn) = self.server.release(serving.ctx) {
                    self.serve_queued_requests(conn, serving);
                }
            }
            Input::Accepted(conn, socket) => self.accept(conn, &socket),
            Input::Received(conn, message) if self.server.owns(conn) => {
                self.server.receive(conn, message);
                self.serve_queued_requests(conn, serving);
            }
            Input::Disconnected(conn) if self.server.owns(conn) => {
                self.server.disconnected(conn);
                self.forget_connection(conn);
            }
            Input::Connected(conn) | Input::Disconnected(conn) | Input::Received(conn, _) => {
                may_stop = self.handle_outbound_input(conn, input, serving);
            }
        }
        self.poll(serving) || may_stop
    }

    /// Handles an input on an outbound connection.
    fn handle_outbound_input(&mut self, conn: ConnId, input: Input, serving: &mut Serving<'_, '_>) -> bool {
        if let Some(source) = self.fetchers.owner(conn) {
            self.handle_fetcher_input(source, input, serving);
            return false;
        }
        if self.markers.peers.owns(conn) {
            self.handle_markers_input(input, serving);
            return false;
        }
        if self.verifications.peers.owns(conn) {
            self.handle_verifications_input(input, serving);
            return false;
        }
        if self.shares.owns(conn) {
            self.handle_share_calls_input(&input, serving);
            return false;
        }
        self.last_poll = None;
        if self.lifecycle.owns(conn) {
            let events = self.lifecycle.handle(input, serving.ctx);
            return self.handle_lifecycle_events(events, serving);
        }
        if self.alter_partitions.owns(conn) {
            self.handle_alter_partition_input(input, serving);
        } else if self.forwarding.owns(conn) {
            self.handle_forwarding_input(input, serving);
        } else if self.auto_topics.channel.owns(conn) {
            self.handle_auto_topics_input(input, serving);
        } else if self.producer_ids.owns(conn) {
            self.handle_producer_ids_input(input, serving);
        } else if self.log_dirs.owns(conn) {
            self.handle_log_dirs_input(input, serving);
        }
        false
    }

    /// Handles newly committed metadata or a change in the metadata log's leader.
    pub fn metadata_event(&mut self, replica: &Replica, serving: &mut Serving<'_, '_>) -> bool {
        self.last_poll = None;
        self.apply_committed_metadata(replica, serving);
        self.poll(serving)
    }

    /// Sends any pending outbound requests.
    fn poll(&mut self, serving: &mut Serving<'_, '_>) -> bool {
        self.handle_log_dir_failures(serving);
        self.run_shares(serving);
        let is_due = |polled: &ChannelPoll| polled.deadline.is_some_and(|at| at <= serving.ctx.now());
        let may_stop = match self.cached_poll(serving.leader) {
            Some(polled) if !is_due(polled) => false,
            _ => self.poll_channels(serving),
        };
        self.poll_fetchers(serving);
        self.send_markers(serving);
        self.send_verifications(serving);
        may_stop
    }

    /// Returns the cached poll result if it's still valid for this controller.
    fn cached_poll(&self, leader: &ActiveController) -> Option<&ChannelPoll> {
        self.last_poll.as_ref().filter(|polled| polled.leader == leader.as_ref().map(|(id, _)| *id))
    }

    fn poll_channels(&mut self, serving: &mut Serving<'_, '_>) -> bool {
        let leader = serving.leader;
        // Cleared again if new work comes up during the poll.
        self.last_poll = Some(ChannelPoll { leader: leader.as_ref().map(|(id, _)| *id), deadline: None });
        let offset = self.metadata_offset();
        let events = self.lifecycle.poll(serving.leader, offset, serving.ctx);
        let may_stop = self.handle_lifecycle_events(events, serving);
        self.send_alter_partition(serving);
        self.send_forwarded(serving);
        self.send_auto_topics(serving);
        self.send_allocate_producer_ids(serving);
        self.send_dir_assignments(serving);
        let is_settled = self.lifecycle.is_settled(leader)
            && self.alter_partitions.is_settled(leader)
            && self.forwarding.is_settled(leader)
            && self.auto_topics.channel.is_settled(leader)
            && self.producer_ids.is_settled(leader)
            && self.log_dirs.is_settled(leader);
        let deadline = self.channels_deadline(leader);
        self.last_poll = self.last_poll.filter(|_| is_settled).map(|polled| ChannelPoll { deadline, ..polled });
        may_stop
    }

    fn handle_lifecycle_events(&mut self, events: Vec<LifecycleEvent>, serving: &mut Serving<'_, '_>) -> bool {
        let mut may_stop = false;
        for event in events {
            match event {
                LifecycleEvent::CaughtUp => {
                    self.publish_initial_metadata(serving);
                    self.maybe_request_unfence(serving.ctx.now());
                }
                LifecycleEvent::Unfenced => {}
                LifecycleEvent::MayStop => may_stop = true,
            }
        }
        may_stop
    }

    /// Starts a graceful shutdown. Returns `true` if there's nothing to hand over or the handoff is disabled, so the
    /// broker can shut down immediately.
    pub fn begin_controlled_shutdown(&mut self, serving: &mut Serving<'_, '_>) -> bool {
        self.last_poll = None;
        if !ConfigLayers::file(&self.static_configs).boolean("controlled.shutdown.enable") {
            return true;
        }
        self.lifecycle.begin_controlled_shutdown(serving.ctx.now());
        self.lifecycle.state() == BrokerProcess::ShuttingDown || self.poll(serving)
    }

    /// Closes the broker's connections and logs.
    pub fn shut_down(&mut self, serving: &mut Serving<'_, '_>) {
        self.lifecycle.shut_down(serving.ctx);
        self.alter_partitions.close(serving.ctx);
        self.forwarding.close(serving.ctx);
        self.auto_topics.channel.close(serving.ctx);
        self.producer_ids.close(serving.ctx);
        self.log_dirs.close(serving.ctx);
        self.markers.peers.close(serving.ctx);
        self.verifications.peers.close(serving.ctx);
        self.shares.calls.close(serving.ctx);
        for source in self.fetchers.sources().collect::<Vec<_>>() {
            self.fetchers.remove(source).expect("the fetcher exists").close(serving.ctx);
        }
        if self.published {
            serving.disk.shut_down(self.lifecycle.epoch().unwrap_or(-1));
        }
    }

    /// Returns when the broker next needs to wake up.
    pub fn next_deadline(&self, leader: &ActiveController) -> Option<SimTime> {
        let channels =
            self.cached_poll(leader).map_or_else(|| self.channels_deadline(leader), |polled| polled.deadline);
        debug_assert_eq!(channels, self.channels_deadline(leader), "a channel changed without clearing `last_poll`");
        let mut deadline = earlier(self.purgatory.next_deadline(), channels);
        deadline = earlier(deadline, self.server.next_deadline());
        deadline = earlier(deadline, self.coordinators_deadline());
        deadline = earlier(deadline, self.markers.peers.next_deadline());
        deadline = earlier(deadline, self.verifications.next_deadline());
        deadline = earlier(deadline, self.shares.next_deadline());
        deadline = earlier(deadline, self.fetchers.next_deadline());
        deadline = earlier(deadline, self.cleaner.next_deadline());
        deadline = earlier(deadline, self.log_dirs.next_chunk_at());
        earlier(deadline, self.published.then(|| self.tasks.next_deadline()))
    }

    /// Returns the earliest deadline of any controller channel.
    fn channels_deadline(&self, leader: &ActiveController) -> Option<SimTime> {
        let mut deadline = earlier(self.lifecycle.next_deadline(leader), self.alter_partitions.next_deadline(leader));
        deadline = earlier(deadline, self.forwarding.next_deadline(leader));
        deadline = earlier(deadline, self.auto_topics.channel.next_deadline(leader));
        deadline = earlier(deadline, self.log_dirs.next_deadline(leader));
        earlier(deadline, self.producer_ids.next_deadline(leader))
    }

    /// Serves a connection's queued requests until it's muted or the queue is empty.
    fn serve_queued_requests(&mut self, conn: ConnId, serving: &mut Serving<'_, '_>) {
        loop {
            let is_logging_in = self.is_logging_in(conn);
            if is_logging_in && self.serve_raw_token(conn, serving.ctx) {
                continue;
            }
            match self.server.next(conn, serving.ctx) {
                Ok(Some(request)) if is_logging_in => self.serve_login(conn, &request, serving),
                Ok(Some(request)) => self.serve(conn, &request, serving),
                Ok(None) => return,
                Err(HungUp) => return self.forget_connection(conn),
            }
        }
    }

    /// Drops the state of a closed connection.
    fn forget_connection(&mut self, conn: ConnId) {
        self.purgatory.remove_connection(conn);
        self.logins.forget(conn);
        self.shares.on_disconnected(conn);
    }

    /// Dispatches a request to the handler for its API (`KafkaApis.handle`).
    fn serve(&mut self, conn: ConnId, request: &Arc<Request>, serving: &mut Serving<'_, '_>) {
        let pending = Pending::new(conn, request);
        if !matches!(request.body, RequestKind::Fetch(_) | RequestKind::Produce(_)) {
            self.last_poll = None;
        }
        if let Some(response) = self.unauthorized_response(&pending, &request.body) {
            return self.apply_outcome(&pending, Served::Now(response), serving);
        }
        let served = match &request.body {
            RequestKind::ApiVersions(body) => self.api_versions(&pending, body),
            RequestKind::Metadata(body) => self.metadata(&pending, request, body, serving),
            RequestKind::Produce(body) if self.maybe_verify_produce(&pending, request, body, serving) => Served::Parked,
            RequestKind::Produce(body) => {
                self.produce(&pending, &request.client_id, body, &RejectedPartitions::new(), serving)
            }
            RequestKind::Fetch(body) => self.fetch(&pending, request, body, serving),
            RequestKind::ListOffsets(body) => self.list_offsets(&pending, body, serving.disk),
            RequestKind::InitProducerId(body) => self.init_producer_id(&pending, request, body, serving),
            RequestKind::AddPartitionsToTxn(body) => {
                self.handle_add_partitions_to_txn(&pending, request, body, serving)
            }
            RequestKind::AddOffsetsToTxn(body) => self.handle_add_offsets_to_txn(&pending, request, body, serving),
            RequestKind::EndTxn(body) => self.handle_end_txn(&pending, request, body, serving),
            RequestKind::DescribeTransactions(body) => self.handle_describe_transactions(&pending, body),
            RequestKind::ListTransactions(body) => self.handle_list_transactions(&pending, body, serving),
            RequestKind::OffsetForLeaderEpoch(body) => self.offset_for_leader_epoch(&pending, body, serving.disk),
            RequestKind::FindCoordinator(body) => self.find_coordinator(&pending, body, serving),
            RequestKind::JoinGroup(_)
            | RequestKind::SyncGroup(_)
            | RequestKind::Heartbeat(_)
            | RequestKind::LeaveGroup(_) => self.send_to_group_coordinator(&pending, request, serving),
            RequestKind::ConsumerGroupHeartbeat(_) if self.has_consumer_groups() => {
                self.send_to_group_coordinator(&pending, request, serving)
            }
            RequestKind::ConsumerGroupDescribe(body) if self.has_consumer_groups() => {
                self.describe_consumer_groups(&pending, body)
            }
            RequestKind::OffsetCommit(body) => self.offset_commit(&pending, request, body, serving),
            RequestKind::TxnOffsetCommit(body) => {
                self.handle_txn_offset_commit((&pending, request), body, None, serving)
            }
            RequestKind::OffsetFetch(body) => self.offset_fetch(&pending, request, body, serving),
            RequestKind::OffsetDelete(body) => self.offset_delete(&pending, request, body, serving),
            RequestKind::DescribeGroups(body) => self.describe_groups(&pending, body),
            RequestKind::ListGroups(body) => self.list_groups(&pending, body),
            RequestKind::DeleteGroups(_) => self.start_share_admin(&pending, request, serving),
            RequestKind::DescribeCluster(body) => self.describe_cluster(&pending, body),
            RequestKind::DescribeConfigs(_) | RequestKind::AlterPartition(_) | RequestKind::AllocateProducerIds(_)
                if self.zookeeper.is_some() =>
            {
                self.forward(pending.clone(), request, serving)
            }
            RequestKind::DescribeConfigs(body) => Served::Now(self.describe_configs(&pending, body)),
            RequestKind::DescribeLogDirs(body) => self.describe_log_dirs(body, serving.disk),
            RequestKind::AlterReplicaLogDirs(body) => self.alter_replica_log_dirs(&pending, body, serving),
            RequestKind::DescribeProducers(body) => self.describe_producers(&pending, body, serving.disk),
            RequestKind::WriteTxnMarkers(body) => self.handle_write_txn_markers(&pending, body, serving),
            RequestKind::DeleteRecords(body) => self.delete_records(&pending, body, serving),
            RequestKind::DescribeTopicPartitions(body) => self.describe_topic_partitions(&pending, body),
            RequestKind::ListConfigResources(body) => self.list_config_resources(&pending, body),
            RequestKind::DescribeAcls(body) => self.describe_acls(&pending, body),
            RequestKind::DescribeClientQuotas(body) => Served::Now(self.metadata.describe_client_quotas(body).into()),
            RequestKind::DescribeUserScramCredentials(body) => {
                Served::Now(self.metadata.describe_scram_credentials(body).into())
            }
            RequestKind::AlterConfigs(_) | RequestKind::IncrementalAlterConfigs(_) => {
                self.alter_configs(pending.clone(), request, serving)
            }
            _ if is_share_api(request.api as i16) => self.serve_share(&pending, request, serving),
            body if is_forwarded(body) => self.forward(pending.clone(), request, serving),
            body => Served::Now(disabled_features::disabled_feature_response(body, self.server.user(conn))),
        };
        self.apply_outcome(&pending, served, serving);
    }

    /// Applies a request's outcome to its connection.
    fn apply_outcome(&mut self, pending: &Pending, served: Served, serving: &mut Serving<'_, '_>) {
        match served {
            Served::Now(body) => self.respond(pending, body, serving.ctx),
            Served::NoResponse => {
                if let Some(throttle_time) = self.throttle_produce(pending, serving.ctx) {
                    self.server.throttle(pending.conn, serving.ctx.after(throttle_time));
                }
                self.server.unmute(pending.conn);
            }
            Served::Parked => {}
            Served::Disconnect(reason) => {
                self.server.hang_up(pending.conn, reason, serving.ctx);
                self.purgatory.remove_connection(pending.conn);
                self.shares.on_disconnected(pending.conn);
            }
        }
    }

    /// Sends a response. If it has a throttle time, the connection stays muted for that long.
    fn respond(&mut self, pending: &Pending, mut body: ResponseKind, ctx: &mut Ctx<'_>) {
        if let Some(throttle_time) = self.throttle_produce(pending, ctx) {
            body.set_throttle_time(throttle_time);
        }
        if let Some(throttle_time) = body.throttle_time() {
            self.server.throttle(pending.conn, ctx.after(throttle_time));
        }
        self.server.respond(pending, body, ctx);
    }

    /// Responds to a parked request, then serves the requests queued after it.
    fn complete_request(&mut self, pending: &Pending, body: ResponseKind, serving: &mut Serving<'_, '_>) {
        self.respond(pending, body, serving.ctx);
        self.serve_queued_requests(pending.conn, serving);
    }
}
