//! A member of the KRaft controller quorum (Kafka's `QuorumController` and `ControllerApis`).
//!
//! Every controller replays the committed part of the metadata log. The Raft leader becomes the active controller once
//! it has applied all earlier records, and only the active controller handles operations. An operation reads the state
//! and returns the records to append. The active controller replays them immediately so that the next operation sees
//! them, but doesn't respond until they're committed. If it loses leadership first, it reverts to the committed state
//! and fails the waiting requests with NOT_CONTROLLER.
//!
//! The active controller also runs periodic tasks (Kafka's `PeriodicTask`):
//!
//! - It fences brokers whose sessions have expired.
//! - It writes a no-op record every `metadata.max.idle.interval.ms`, so the log advances while the cluster is idle.
//! - It moves leadership back to preferred replicas.
//! - It runs unclean elections where they're enabled.

mod active;
mod authorization;
mod facts;
mod logging;
mod registration;
mod requests;
mod tasks;
mod waits;

pub use waits::{ControllerWaits, is_shutting_down};

use crate::base::{ConnId, Countdown, Endpoint, OrdMap, SimDuration, SimTime, earlier};
use crate::cluster::{Controller, ControllerSettings, MutationQuota};
use crate::machine::{Ctx, Fact, Input, Mutant};
use crate::network::{SocketServer, controller_channel::ActiveController};
use crate::quorum::{LogBatch, RaftEvent, RaftManager, Role};
use crate::wire::CONTROLLER_APIS;
use crate::wire::quota::QuotaEntity;
use active::ActiveState;
use facts::metadata_facts;
use registration::ControllerRegistration;

/// The controller's settings, named after Kafka's configs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ControllerConfig {
    /// `broker.session.timeout.ms`.
    pub broker_session_timeout: SimDuration,
    /// `metadata.max.idle.interval.ms`.
    pub metadata_max_idle_interval: SimDuration,
    /// `leader.imbalance.check.interval.seconds`.
    pub leader_imbalance_check_interval: SimDuration,
    /// `auto.leader.rebalance.enable`.
    pub auto_leader_rebalance: bool,
    /// `unclean.leader.election.interval.ms`.
    pub unclean_leader_election_interval: SimDuration,
    /// The `min.insync.replicas` that the cluster is formatted with.
    pub min_insync_replicas: i32,
    /// `controller.quota.window.num` times `controller.quota.window.size.seconds`.
    pub mutation_burst: SimDuration,
}

impl ControllerConfig {
    /// Returns the time when the active controller writes its next no-op record. An interval of 0 disables no-ops.
    fn next_no_op(&self, now: SimTime) -> SimTime {
        let interval = self.metadata_max_idle_interval;
        if interval == SimDuration::ZERO { SimTime(u64::MAX) } else { now + interval }
    }
}

impl Default for ControllerConfig {
    fn default() -> Self {
        Self {
            broker_session_timeout: SimDuration::from_secs(9),
            metadata_max_idle_interval: SimDuration::from_millis(500),
            leader_imbalance_check_interval: SimDuration::from_secs(300),
            auto_leader_rebalance: true,
            unclean_leader_election_interval: SimDuration::from_secs(300),
            min_insync_replicas: 1,
            mutation_burst: SimDuration::from_secs(11),
        }
    }
}

/// The parts of the node that a controller uses: the context and the node's replica of the metadata log.
pub struct Node<'a, 'c> {
    /// Clock, randomness and effects.
    pub ctx: &'a mut Ctx<'c>,
    /// The node's replica of the metadata log.
    pub raft: &'a mut RaftManager,
    /// Events from the Raft replica for the node to handle.
    pub events: &'a mut Vec<RaftEvent>,
}

/// A running controller.
#[derive(Clone, Debug)]
pub struct QuorumController {
    config: ControllerConfig,
    server: SocketServer,
    /// The committed metadata.
    committed: Controller,
    /// The offset of the next record to apply.
    next_offset: i64,
    /// Only set while this is the active controller.
    active: Option<ActiveState>,
    registration: ControllerRegistration,
    /// Each client's remaining `controller_mutation_rate` quota.
    mutation_quotas: OrdMap<QuotaEntity, MutationQuota>,
}

impl Node<'_, '_> {
    /// Returns the exclusive end offset of the committed metadata log, as far as this node knows.
    fn committed_end(&self) -> Option<i64> {
        let replica = self.raft.replica();
        match self.ctx.is_mutant(Mutant::MetadataAppliedBeforeCommit) {
            true => Some(replica.log().end_offset()),
            false => replica.high_watermark(),
        }
    }
}

impl QuorumController {
    /// Creates a controller with empty metadata that serves requests on `listener`.
    pub fn new(settings: ControllerSettings, config: ControllerConfig, listener: Endpoint, ctx: &mut Ctx<'_>) -> Self {
        let registration = ControllerRegistration::new(settings.node_id, listener.clone(), ctx);
        Self {
            config,
            server: SocketServer::new(listener, CONTROLLER_APIS),
            committed: Controller::new(settings),
            next_offset: 0,
            active: None,
            registration,
            mutation_quotas: OrdMap::new(),
        }
    }

    pub fn listener(&self) -> &Endpoint {
        self.server.listener()
    }

    /// Returns the committed metadata that this controller has replayed so far.
    pub fn metadata(&self) -> &Controller {
        &self.committed
    }

    /// Returns the offset of the next metadata record to apply.
    pub fn metadata_end(&self) -> i64 {
        self.next_offset
    }

    /// Returns `true` if this node believes it's the active controller.
    pub fn is_active(&self) -> bool {
        self.active.is_some()
    }

    /// Returns a broker's session, or `None` if it has none or this isn't the active controller.
    pub fn broker_session(&self, id: i32) -> Option<Countdown> {
        let active = self.active.as_ref()?;
        active.heartbeats.session(id, active.state.brokers().registration(id)?.epoch)
    }

    /// Returns `true` if the connection belongs to this controller.
    pub fn owns(&self, conn: ConnId) -> bool {
        self.server.owns(conn) || self.registration.owns(conn)
    }

    /// Handles a wakeup, or an event on one of the controller's connections.
    pub fn handle(&mut self, input: Input, node: &mut Node<'_, '_>) {
        match input {
            Input::Accepted(conn, _) => self.server.accept(conn),
            Input::Received(conn, message) if self.server.owns(conn) => {
                self.server.receive(conn, message);
                self.drain(conn, node);
            }
            Input::Disconnected(conn) if self.server.owns(conn) => {
                self.server.disconnected(conn);
                node.raft.forget(conn);
            }
            Input::Woken => {
                self.registration.handle(Input::Woken, node.ctx);
                self.run_tasks(node);
            }
            other => self.registration.handle(other, node.ctx),
        }
        self.maybe_register(node);
    }

    /// Returns the time of the next wakeup.
    pub fn next_deadline(&self, leader: &ActiveController) -> Option<SimTime> {
        let tasks = self.active.as_ref().and_then(ActiveState::next_deadline);
        earlier(tasks, self.registration.next_deadline(leader))
    }

    /// Handles a leader change or newly committed records from the Raft replica.
    pub fn raft_event(&mut self, node: &mut Node<'_, '_>) {
        let replica = node.raft.replica();
        let is_leader_in = |epoch: i32| replica.role() == Role::Leader && replica.epoch() == epoch;
        if self.active.as_ref().is_some_and(|active| !is_leader_in(active.epoch)) {
            self.resign_as_active_controller(node);
        }
        self.apply_committed(node);
        self.maybe_become_active_controller(node);
        self.maybe_register(node);
    }

    /// Applies any committed records that haven't been applied yet.
    fn apply_committed(&mut self, node: &mut Node<'_, '_>) {
        let Some(high_watermark) = node.committed_end() else { return };
        self.load_snapshot(node);
        let is_leader = node.raft.replica().role() == Role::Leader;
        let log = node.raft.replica().log();
        let batches: Vec<LogBatch> = log
            .batches_from(self.next_offset)
            .take_while(|batch| batch.header.last_offset() < high_watermark)
            .cloned()
            .collect();
        for batch in &batches {
            node.ctx.fact(batch.committed_fact());
            let mut facts: Vec<Fact> =
                batch.voters().map(|voters| Fact::VotersChanged { voters }).into_iter().collect();
            for (offset, record) in batch.metadata_records() {
                // The Raft replica writes control records itself, so the active state hasn't replayed them yet.
                if let Some(active) = self.active.as_mut().filter(|_| batch.header.is_control()) {
                    active.state.replay(&record.record, offset);
                }
                logging::log_replay(&record.record, &self.committed, node.ctx);
                facts.extend(metadata_facts(&record.record, &mut self.committed, offset));
            }
            // The leader also reports batches that commit before it becomes active. The simulation reports each batch
            // only once.
            if is_leader {
                for fact in facts {
                    node.ctx.fact(fact);
                }
            }
            self.next_offset = batch.header.next_offset();
        }
        self.complete_deferred(node);
    }

    /// Reloads the metadata from the latest snapshot if the log before it has been deleted.
    fn load_snapshot(&mut self, node: &Node<'_, '_>) {
        let log = node.raft.replica().log();
        let Some(id) = log.latest_snapshot().filter(|id| id.offset > self.next_offset) else { return };
        let content = log.snapshot(id).expect("the latest snapshot exists");
        self.committed = Controller::from_snapshot(self.committed.settings.clone(), content);
        self.next_offset = id.offset;
    }
}
