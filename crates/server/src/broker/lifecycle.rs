//! Registers the broker and sends its heartbeats (`BrokerLifecycleManager`, KIP-631).
//!
//! After registering with the active controller, a broker sends a heartbeat with its metadata offset every
//! `broker.heartbeat.interval.ms`. It stays fenced until it has read its own registration and reports that it's ready.
//! There's no lease: a broker that gets fenced only finds out from the metadata log, if at all.

use super::config::BrokerConfig;
use super::str_bytes;
use crate::base::{ConnId, SimDuration, SimTime, earlier};
use crate::cluster::supported_features;
use crate::machine::logging::loggers::{BROKER_LIFECYCLE, HEARTBEAT_NETWORK, RAFT_SERVER};
use crate::machine::logging::{WithLogger, log};
use crate::machine::{Ctx, Input};
use crate::network::ControllerChannel;
use crate::network::controller_channel::{ActiveController, ChannelEvent, controller_wait};
use crate::wire::messages::broker_registration_request::{Feature, Listener};
use crate::wire::messages::{
    BrokerHeartbeatRequest, BrokerHeartbeatResponse, BrokerRegistrationRequest, BrokerRegistrationResponse,
};
use crate::wire::{ApiKey, BrokerId, ErrorCode, RequestKind, ResponseKind};
use std::sync::Arc;
use terrarium_protocol::network::ConnectionWait;
use uuid::Uuid;

/// The heartbeat interval during startup.
const STARTING_INTERVAL: SimDuration = SimDuration::from_millis(10);
/// The delay after the first response to a shutdown request.
const FIRST_SHUTDOWN_INTERVAL: SimDuration = SimDuration::from_millis(50);

/// The broker's lifecycle state (`BrokerState`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum BrokerProcess {
    /// Registering and reading the metadata log.
    Starting,
    /// Caught up on metadata, opening its logs, and waiting to be unfenced.
    Recovery,
    /// Serving requests.
    Running,
    /// Waiting for other brokers to take over before shutting down.
    PendingControlledShutdown,
    ShuttingDown,
}

/// A lifecycle change that the broker must act on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LifecycleEvent {
    /// The controller confirmed that the broker has caught up with the metadata log, so it can open its logs.
    CaughtUp,
    /// The broker can accept connections.
    Unfenced,
    /// The broker can shut down.
    MayStop,
}

#[derive(Clone, Copy, Debug)]
enum LifecycleRequest {
    Registration,
    Heartbeat,
}

/// The details that a broker sends when it registers.
#[derive(Clone, Debug)]
pub(super) struct Identity {
    pub(super) id: i32,
    pub(super) cluster_id: Arc<str>,
    pub(super) rack: Option<Arc<str>>,
    pub(super) listeners: Arc<[super::Listener]>,
    pub(super) log_dirs: Vec<Uuid>,
    /// The previous broker epoch, if the last shutdown was clean.
    pub(super) previous_epoch: Option<i64>,
}

#[derive(Clone, Debug)]
pub(super) struct Lifecycle {
    state: BrokerProcess,
    identity: Identity,
    incarnation_id: Uuid,
    epoch: Option<i64>,
    channel: ControllerChannel<LifecycleRequest>,
    in_flight: bool,
    next_at: SimTime,
    /// Whether to send the next heartbeat immediately, because something changed while one was in flight.
    send_immediately: bool,
    ready_to_unfence: bool,
    got_shutdown_response: bool,
    offline_dirs: Vec<Uuid>,
    heartbeat_interval: SimDuration,
    /// `false` in ZooKeeper mode, where the ZooKeeper session tracks liveness.
    sends_heartbeats: bool,
}

/// Returns the controller that a broker sends its heartbeats to, and the state of that connection.
pub fn heartbeat_wait(broker: &super::Broker) -> Option<(i32, ConnectionWait)> {
    controller_wait(&broker.lifecycle.channel)
}

impl Lifecycle {
    pub(super) fn new(identity: Identity, config: &BrokerConfig, ctx: &mut Ctx<'_>) -> Self {
        Self {
            state: BrokerProcess::Starting,
            incarnation_id: uuid::Builder::from_random_bytes(ctx.rng().bytes16()).into_uuid(),
            epoch: None,
            // Use half the session timeout (KAFKA-14392), so if the controller hangs, the broker finds the next one in
            // time.
            channel: ControllerChannel::new(
                identity.id,
                config.request_timeout,
                Some(SimDuration(config.session_timeout.0 / 2)),
            )
            .with_logger(HEARTBEAT_NETWORK),
            identity,
            in_flight: false,
            next_at: ctx.now(),
            send_immediately: false,
            ready_to_unfence: false,
            got_shutdown_response: false,
            offline_dirs: Vec::new(),
            heartbeat_interval: config.heartbeat_interval,
            sends_heartbeats: true,
        }
    }

    pub(super) fn state(&self) -> BrokerProcess {
        self.state
    }

    /// Returns the broker epoch, which is the offset of its registration, or `None` if it hasn't registered.
    pub(super) fn epoch(&self) -> Option<i64> {
        self.epoch
    }

    pub(super) fn is_settled(&self, leader: &ActiveController) -> bool {
        self.channel.is_settled(leader)
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.channel.owns(conn)
    }

    pub(super) fn disable_heartbeats(&mut self) {
        self.sends_heartbeats = false;
    }

    /// Marks the broker as running as soon as its znode exists.
    pub(super) fn registered_in_zookeeper(&mut self, epoch: i64) {
        self.epoch = Some(epoch);
        self.state = self.state.max(BrokerProcess::Running);
    }

    /// Returns when the next registration or heartbeat is due, if any.
    fn due_at(&self) -> Option<SimTime> {
        (self.sends_heartbeats && !self.in_flight && self.state != BrokerProcess::ShuttingDown).then_some(self.next_at)
    }

    /// Reports that the logs are open, so the broker can lead and follow.
    pub(super) fn set_ready_to_unfence(&mut self, now: SimTime) {
        self.ready_to_unfence = true;
        self.schedule_immediately(now);
    }

    /// Reports a failed log directory immediately, and in every later heartbeat.
    pub(super) fn report_offline_dir(&mut self, id: Uuid, now: SimTime) {
        self.offline_dirs.push(id);
        self.schedule_immediately(now);
    }

    /// Schedules a heartbeat now, or as soon as the in-flight one completes.
    fn schedule_immediately(&mut self, now: SimTime) {
        self.next_at = now;
        self.send_immediately = self.in_flight;
    }

    /// Starts a controlled shutdown.
    pub(super) fn begin_controlled_shutdown(&mut self, now: SimTime) {
        self.state = match self.state {
            BrokerProcess::Running => BrokerProcess::PendingControlledShutdown,
            // The broker doesn't lead any partitions yet.
            _ => BrokerProcess::ShuttingDown,
        };
        self.schedule_immediately(now);
    }

    /// Stops sending heartbeats and closes the channel.
    pub(super) fn shut_down(&mut self, ctx: &mut Ctx<'_>) {
        self.state = BrokerProcess::ShuttingDown;
        self.channel.close(ctx);
    }

    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) -> Vec<LifecycleEvent> {
        let events = self.channel.handle(input, ctx);
        self.handle_channel_events(events, ctx)
    }

    fn handle_channel_events(
        &mut self,
        events: Vec<ChannelEvent<LifecycleRequest>>,
        ctx: &mut Ctx<'_>,
    ) -> Vec<LifecycleEvent> {
        let mut lifecycle_events = Vec::new();
        for event in events {
            self.in_flight = false;
            match event {
                ChannelEvent::Answered(request, response) => match (request, &response.body) {
                    (LifecycleRequest::Registration, ResponseKind::BrokerRegistration(body)) => {
                        self.handle_registration_response(body, ctx)
                    }
                    (LifecycleRequest::Heartbeat, ResponseKind::BrokerHeartbeat(body)) => {
                        lifecycle_events.extend(self.handle_heartbeat_response(body, ctx));
                    }
                    (_, other) => panic!("unexpected response type: {other:?}"),
                },
                ChannelEvent::TimedOut(request) => {
                    let action = match request {
                        LifecycleRequest::Registration => "register the broker",
                        LifecycleRequest::Heartbeat => "send a heartbeat",
                    };
                    log!(
                        ctx,
                        Info,
                        BROKER_LIFECYCLE,
                        "Unable to {} because the RPC got timed out before it could be sent.",
                        action
                    );
                    self.schedule_retry(ctx);
                }
            }
        }
        lifecycle_events
    }

    /// Sends a registration or heartbeat if one is due.
    pub(super) fn poll(
        &mut self,
        leader: &ActiveController,
        metadata_offset: i64,
        ctx: &mut Ctx<'_>,
    ) -> Vec<LifecycleEvent> {
        if self.due_at().is_some_and(|at| at <= ctx.now()) {
            self.in_flight = true;
            let now = ctx.now();
            match self.epoch {
                None => {
                    let body = RequestKind::BrokerRegistration(self.registration_request());
                    self.channel.enqueue(LifecycleRequest::Registration, ApiKey::BrokerRegistration, body, now);
                }
                Some(epoch) => {
                    let body = RequestKind::BrokerHeartbeat(self.heartbeat_request(epoch, metadata_offset));
                    self.channel.enqueue(LifecycleRequest::Heartbeat, ApiKey::BrokerHeartbeat, body, now);
                }
            }
        }
        let events = self.channel.poll(leader, ctx);
        self.handle_channel_events(events, ctx)
    }

    pub(super) fn next_deadline(&self, leader: &ActiveController) -> Option<SimTime> {
        earlier(self.channel.next_deadline(leader), self.due_at())
    }

    fn registration_request(&self) -> BrokerRegistrationRequest {
        let Identity { id, cluster_id, rack, listeners, log_dirs, previous_epoch } = &self.identity;
        let listener = |listener: &super::Listener| {
            Listener::default()
                .with_name(str_bytes(&listener.name))
                .with_host(str_bytes(&listener.advertised.host))
                .with_port(listener.advertised.port)
        };
        let feature = |feature: crate::wire::metadata_records::BrokerFeature| {
            Feature::default()
                .with_name(feature.name)
                .with_min_supported_version(feature.min_supported_version)
                .with_max_supported_version(feature.max_supported_version)
        };
        BrokerRegistrationRequest::default()
            .with_broker_id(BrokerId(*id))
            .with_cluster_id(str_bytes(cluster_id))
            .with_incarnation_id(self.incarnation_id)
            .with_listeners(listeners.iter().map(listener).collect())
            .with_features(supported_features().into_iter().map(feature).collect())
            .with_rack(rack.as_deref().map(str_bytes))
            .with_log_dirs(log_dirs.clone())
            .with_previous_broker_epoch(previous_epoch.unwrap_or(-1))
    }

    fn heartbeat_request(&self, epoch: i64, metadata_offset: i64) -> BrokerHeartbeatRequest {
        BrokerHeartbeatRequest::default()
            .with_broker_id(BrokerId(self.identity.id))
            .with_broker_epoch(epoch)
            .with_current_metadata_offset(metadata_offset)
            .with_want_fence(!self.ready_to_unfence)
            .with_offline_log_dirs(self.offline_dirs.clone())
            .with_want_shut_down(self.state == BrokerProcess::PendingControlledShutdown)
    }

    fn handle_registration_response(&mut self, body: &BrokerRegistrationResponse, ctx: &mut Ctx<'_>) {
        if ErrorCode(body.error_code) == ErrorCode::NONE {
            self.epoch = Some(body.broker_epoch);
            log!(
                ctx,
                Info,
                BROKER_LIFECYCLE,
                "Successfully registered broker {} with broker epoch {}",
                self.identity.id,
                body.broker_epoch
            );
            self.next_at = ctx.now();
            self.send_immediately = false;
        } else {
            log!(
                ctx,
                Info,
                BROKER_LIFECYCLE,
                "Unable to register broker {} because the controller returned error {}",
                self.identity.id,
                ErrorCode(body.error_code)
            );
            self.schedule_retry(ctx);
        }
    }

    /// Schedules a retry after `broker.heartbeat.interval.ms`, no matter how many attempts have failed.
    fn schedule_retry(&mut self, ctx: &Ctx<'_>) {
        self.send_immediately = false;
        self.next_at = ctx.now() + self.heartbeat_interval;
    }

    /// Advances the broker's state when the controller says that it's caught up, unfenced, or free to shut down.
    fn handle_heartbeat_response(
        &mut self,
        body: &BrokerHeartbeatResponse,
        ctx: &mut Ctx<'_>,
    ) -> Option<LifecycleEvent> {
        if ErrorCode(body.error_code) != ErrorCode::NONE {
            self.schedule_retry(ctx);
            return None;
        }
        let (event, delay) = match self.state {
            BrokerProcess::Starting if body.is_caught_up => {
                log!(ctx, Info, BROKER_LIFECYCLE, "The broker has caught up. Transitioning from STARTING to RECOVERY.");
                self.state = BrokerProcess::Recovery;
                (Some(LifecycleEvent::CaughtUp), STARTING_INTERVAL)
            }
            BrokerProcess::Starting => (None, STARTING_INTERVAL),
            BrokerProcess::Recovery if !body.is_fenced => {
                log!(
                    ctx,
                    Info,
                    BROKER_LIFECYCLE,
                    "The broker has been unfenced. Transitioning from RECOVERY to RUNNING."
                );
                log!(ctx, Info, RAFT_SERVER, "Kafka Server started");
                self.state = BrokerProcess::Running;
                (Some(LifecycleEvent::Unfenced), self.heartbeat_interval)
            }
            BrokerProcess::Recovery => (None, self.heartbeat_interval),
            BrokerProcess::Running | BrokerProcess::ShuttingDown => (None, self.heartbeat_interval),
            BrokerProcess::PendingControlledShutdown if body.should_shut_down => {
                log!(ctx, Info, BROKER_LIFECYCLE, "The controller has asked us to exit controlled shutdown.");
                self.state = BrokerProcess::ShuttingDown;
                (Some(LifecycleEvent::MayStop), self.heartbeat_interval)
            }
            BrokerProcess::PendingControlledShutdown if !self.got_shutdown_response => {
                self.got_shutdown_response = true;
                (None, FIRST_SHUTDOWN_INTERVAL)
            }
            BrokerProcess::PendingControlledShutdown => (None, self.heartbeat_interval),
        };
        self.next_at = ctx.now() + if std::mem::take(&mut self.send_immediately) { SimDuration::ZERO } else { delay };
        event
    }
}
