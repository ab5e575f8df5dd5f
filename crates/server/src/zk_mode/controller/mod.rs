//! The ZooKeeper-mode controller, which runs inside one of the brokers (Kafka's `KafkaController`).
//!
//! It runs one task at a time, and a task that is waiting for ZooKeeper blocks all the others. Tasks come from watches
//! (`watches`), requests (`requests`), and a timer. A partition change is always written to ZooKeeper (`partitions`)
//! before it's sent to the brokers (`broker_requests`). A new controller starts empty and reads everything, so this
//! guarantees that it sees every change that any broker was told about.

mod broker_requests;
mod deletion;
mod partitions;
mod requests;
mod watches;

pub(super) use requests::{reject_shutdown, rejection_response};

use super::channel::{Channel, Outcome};
use super::election::ControllerEpoch;
use super::zk_client::{self, Call, KafkaZkClient, create, watch_children, watch_exists};
use super::znodes::{self, Assignment, Entity};
use crate::base::reports::ElectionTrigger;
use crate::base::{ConnId, SimDuration, SimTime, SortedMap, SortedSet, TopicPartition, earlier};
use crate::broker::{ConfigLayers, Delegated};
use crate::cluster::{ConfigMap, Controller, ControllerSettings, ResourceType};
use crate::machine::logging::log;
use crate::machine::logging::loggers::KAFKA_CONTROLLER;
use crate::machine::{Ctx, Fact, Input, ZkModeFact};
use crate::wire::controller_requests::ControlMessage;
use crate::wire::metadata_records::RegisterBrokerRecord;
use crate::wire::zookeeper::{Op, ZkError};
use crate::wire::{ErrorCode, ResponseKind};
use deletion::Deletion;
use partitions::{Change, Repair};
use std::collections::VecDeque;
use std::sync::Arc;

/// The delay before a new controller first checks for partitions that aren't led by their preferred replica.
const FIRST_LEADER_REBALANCE_DELAY: SimDuration = SimDuration::from_secs(5);

#[derive(Clone, Debug)]
enum Task {
    Start,
    /// Read znodes, because a watch fired or the controller is new.
    Read(watches::WatchTarget),
    /// The initial reads have finished.
    BecomeReady,
    AddBrokers(Vec<RegisterBrokerRecord>),
    CreatePartitions,
    Repair(Repair),
    /// Resend the state of these brokers' partitions to their replicas, even if it hasn't changed.
    ResendState(Vec<i32>),
    /// Resend the reassignments that a previous controller may have left unfinished.
    ResumeReassignments,
    MoveReassignedLeaders,
    CompleteReassignments,
    RebalanceLeaders,
    RemoveTopic(Arc<str>),
    DeleteZnodes(Vec<String>),
    Request(Box<Delegated>),
    /// Respond to a request whose changes have been written.
    Respond(Box<(Delegated, ResponseKind)>),
    ControlledShutdown(ConnId, Arc<ControlMessage>),
    RespondToShutdown(ConnId, Arc<ControlMessage>),
}

/// The ZooKeeper call that the controller is waiting for.
#[derive(Clone, Debug)]
pub(super) struct Step(PendingZkCall);

#[derive(Clone, Debug)]
enum PendingZkCall {
    Watches,
    Read(watches::PendingZkRead),
    Changes(Vec<Change>),
    TopicRemoval(Arc<str>),
    ReadProducerIdBlock,
    WriteProducerIdBlock(i64),
    /// Writes that need no follow-up.
    Writes,
}

/// The controller's access to ZooKeeper and the simulation.
struct Io<'a, 'c> {
    zk_client: &'a mut KafkaZkClient,
    ctx: &'a mut Ctx<'c>,
}

/// The controller. It runs in the broker that created `/controller`.
#[derive(Clone, Debug)]
pub struct KafkaController {
    epoch: ControllerEpoch,
    /// The state in ZooKeeper. It only has live brokers, and it omits topics that are being deleted.
    image: Controller,
    is_ready: bool,
    /// Whether ZooKeeper rejected a write, because there's a new controller or someone edited a znode manually.
    has_failed: bool,
    tasks: VecDeque<Task>,
    /// Whether a task is waiting for ZooKeeper.
    is_busy: bool,
    /// One channel per live broker.
    channels: SortedMap<i32, Channel>,
    /// Topics that have partitions without a state znode yet.
    topics_with_new_partitions: SortedMap<Arc<str>, Assignment>,
    topics_being_deleted: SortedMap<Arc<str>, Deletion>,
    /// Replicas on live brokers whose log directory has failed.
    offline_replicas: SortedSet<(TopicPartition, i32)>,
    /// The partitions listed in `/admin/reassign_partitions`, while that znode exists.
    reassigned_by_znode: Option<Vec<TopicPartition>>,
    next_rebalance_at: Option<SimTime>,
    responses: VecDeque<(Delegated, ResponseKind)>,
}

impl KafkaController {
    /// Creates a controller that hasn't read anything yet. It copies the broker configs from its host broker's image.
    pub(super) fn new(epoch: ControllerEpoch, settings: ControllerSettings, broker_image: &Controller) -> Self {
        let mut image = Controller::on_zookeeper(settings);
        for ((kind, name), configs) in
            broker_image.configs().iter().filter(|((kind, _), _)| *kind == ResourceType::Broker)
        {
            image.replace_configs_of(*kind, name, configs);
        }
        let reads = watches::INITIAL_READS.map(Task::Read);
        Self {
            epoch,
            image,
            is_ready: false,
            has_failed: false,
            tasks: [Task::Start].into_iter().chain(reads).chain([Task::BecomeReady]).collect(),
            is_busy: false,
            channels: SortedMap::new(),
            topics_with_new_partitions: SortedMap::new(),
            topics_being_deleted: SortedMap::new(),
            offline_replicas: SortedSet::new(),
            reassigned_by_znode: None,
            next_rebalance_at: None,
            responses: VecDeque::new(),
        }
    }

    pub fn epoch(&self) -> i32 {
        self.epoch.number
    }

    /// Returns the cluster metadata, or `None` until the initial reads have finished.
    pub fn metadata(&self) -> Option<&Controller> {
        self.is_ready.then_some(&self.image)
    }

    pub(super) fn has_failed(&self) -> bool {
        self.has_failed
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.channels.values().any(|channel| channel.owns(conn))
    }

    pub(super) fn next_deadline(&self) -> Option<SimTime> {
        self.channels.values().map(Channel::next_deadline).fold(self.next_rebalance_at, earlier)
    }

    /// Returns the next response for the broker to send.
    pub(super) fn take_response(&mut self) -> Option<(Delegated, ResponseKind)> {
        self.responses.pop_front()
    }

    /// Handles an input for one of the broker connections, or a timer.
    pub(super) fn handle(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        if self.next_rebalance_at.take_if(|at| *at <= ctx.now()).is_some() {
            self.tasks.push_back(Task::RebalanceLeaders);
        }
        let is_target = |channel: &Channel| input.connection().is_none_or(|conn| channel.owns(conn));
        let targets = self.channels.iter_mut().filter(|(_, channel)| is_target(channel));
        let outcomes: Vec<_> = targets.map(|(broker, channel)| (*broker, channel.handle(input.clone(), ctx))).collect();
        for (broker, outcome) in outcomes {
            if let Some(Outcome::Response(request, response)) = outcome {
                self.handle_broker_response(broker, &request.body, &response.body);
            }
        }
    }

    pub(super) fn apply_configs(&mut self, (kind, name): &Entity, configs: &ConfigMap) {
        let has_changed = !self.image.records_for_configs(*kind, name, configs).is_empty();
        self.image.replace_configs_of(*kind, name, configs);
        if has_changed {
            // Enabling unclean leader election must trigger elections right away.
            self.tasks.push_back(Task::Repair(Repair::Leaders(ElectionTrigger::UncleanCheck)));
        }
    }

    /// Closes the controller's connections and returns responses for all of its outstanding requests.
    pub(super) fn resign(self, ctx: &mut Ctx<'_>) -> Vec<(Delegated, ResponseKind)> {
        log!(ctx, Info, KAFKA_CONTROLLER, "Resigned");
        ctx.fact(Fact::ControllerInactive { epoch: self.epoch.number });
        for channel in self.channels.values() {
            channel.close(ctx);
        }
        let mut responses = Vec::from(self.responses);
        for task in self.tasks {
            let delegated = match task {
                Task::Request(delegated) => *delegated,
                Task::Respond(pending) => pending.0,
                Task::ControlledShutdown(conn, request) | Task::RespondToShutdown(conn, request) => {
                    reject_shutdown(conn, &request, ctx);
                    continue;
                }
                _ => continue,
            };
            let response = rejection_response(&delegated.request, &ErrorCode::NOT_CONTROLLER.into());
            responses.push((delegated, response));
        }
        responses
    }

    /// Starts the next task. Returns `false` if there isn't one, or if a task is still waiting for ZooKeeper.
    pub(super) fn run_task(&mut self, zk_client: &mut KafkaZkClient, ctx: &mut Ctx<'_>) -> bool {
        let Some(task) = self.tasks.pop_front_if(|_| !self.is_busy) else { return false };
        let io = &mut Io { zk_client, ctx };
        match task {
            Task::Start => self.send_zk_batch(
                PendingZkCall::Watches,
                vec![watch_exists(znodes::FEATURE), watch_children(znodes::ISR_CHANGES)],
                io,
            ),
            Task::Read(target) => self.read_and_watch(target, io),
            Task::BecomeReady => self.become_ready(io.ctx),
            Task::AddBrokers(brokers) => self.on_broker_startup(brokers, io.ctx),
            Task::CreatePartitions => self.create_partitions(io),
            Task::Repair(repair) => self.repair_leaders_and_isrs(repair, io),
            Task::ResendState(brokers) => self.resend_state(&brokers, io.ctx),
            Task::ResumeReassignments => self.resume_reassignments(io),
            Task::MoveReassignedLeaders => self.move_reassigned_leaders(io),
            Task::CompleteReassignments => self.complete_reassignments(io),
            Task::RebalanceLeaders => self.rebalance_leaders(io),
            Task::RemoveTopic(topic) => self.remove_topic(topic, io),
            Task::DeleteZnodes(paths) => {
                self.send_fenced_writes(PendingZkCall::Writes, paths.into_iter().map(zk_client::delete).collect(), io)
            }
            Task::Request(delegated) => self.handle_request(*delegated, io),
            Task::Respond(pending) => self.responses.push_back(*pending),
            Task::ControlledShutdown(conn, request) => self.handle_controlled_shutdown(conn, request, io),
            Task::RespondToShutdown(conn, request) => self.respond_to_shutdown(conn, &request, io.ctx),
        }
        true
    }

    /// Resumes the task that was waiting for ZooKeeper.
    pub(super) fn resume_task(
        &mut self,
        Step(pending): Step,
        results: &[Call],
        zk_client: &mut KafkaZkClient,
        ctx: &mut Ctx<'_>,
    ) {
        self.is_busy = false;
        let io = &mut Io { zk_client, ctx };
        if results.iter().any(is_failed_write) {
            self.has_failed = true;
            return;
        }
        match pending {
            PendingZkCall::Watches if results[0].error().is_some() => {
                self.send_zk_batch(
                    PendingZkCall::Writes,
                    vec![create(znodes::FEATURE, Some(znodes::NO_FEATURES.into()))],
                    io,
                );
            }
            PendingZkCall::Watches | PendingZkCall::Writes => {}
            PendingZkCall::Read(read) => self.handle_read_result(read, results, io),
            PendingZkCall::Changes(changes) => self.handle_changes_written(&changes, io.ctx),
            PendingZkCall::TopicRemoval(topic) => {
                self.topics_being_deleted.remove(&topic);
            }
            PendingZkCall::ReadProducerIdBlock => self.allocate_producer_ids(&results[0], io),
            PendingZkCall::WriteProducerIdBlock(first) => self.respond_with_producer_ids(first, &results[0]),
        }
    }

    /// Finishes a controller failover: sends the full state to all brokers, because they may have missed any update,
    /// and then handles dead brokers.
    fn become_ready(&mut self, ctx: &mut Ctx<'_>) {
        self.is_ready = true;
        let partitions = self.partitions_where(|_| true);
        ctx.fact(Fact::ZkMode(ZkModeFact::ControllerReady { partitions: partitions.len() as u32 }));
        // The previous controller may have died between a write and its fact. The simulation drops duplicate facts.
        for topic in self.image.topics().iter() {
            ctx.fact(Fact::TopicCreated { topic: topic.name.clone(), id: topic.id });
        }
        for tp in &partitions {
            ctx.fact(self.partition(tp).changed_fact(tp.clone()));
        }
        for topic in self.topics_being_deleted.keys() {
            ctx.fact(Fact::TopicDeleted { topic: topic.clone() });
        }
        let brokers = self.live_brokers();
        self.send_update_metadata(&brokers, &[], ctx);
        self.broadcast_state(&partitions, ctx);
        for topic in self.topics_being_deleted.keys().cloned().collect::<Vec<_>>() {
            self.send_deletion(&topic, &brokers, ctx);
        }
        let repairs = [Repair::AfterFailover, Repair::Leaders(ElectionTrigger::ControllerFailover)].map(Task::Repair);
        // In Kafka, a new controller deletes this znode without checking whether it exists.
        let delete_election_znode = Task::DeleteZnodes(vec![znodes::PREFERRED_ELECTION.into()]);
        let reads = watches::READS_WHEN_READY.map(Task::Read).into_iter().chain([delete_election_znode]);
        self.run_next(repairs.into_iter().chain([Task::CreatePartitions, Task::ResumeReassignments]).chain(reads));
        self.next_rebalance_at = self
            .config_layers()
            .boolean("auto.leader.rebalance.enable")
            .then(|| ctx.after(FIRST_LEADER_REBALANCE_DELAY));
    }

    /// Puts `tasks` at the front of the queue, in order.
    fn run_next(&mut self, tasks: impl IntoIterator<Item = Task, IntoIter: DoubleEndedIterator>) {
        for task in tasks.into_iter().rev() {
            self.tasks.push_front(task);
        }
    }

    fn send_zk_batch(&mut self, pending: PendingZkCall, ops: Vec<Op>, io: &mut Io<'_, '_>) {
        self.is_busy = true;
        io.zk_client.send_batch(zk_client::Continuation::Controller(Step(pending)), ops, io.ctx);
    }

    /// Sends writes that each succeed only if this broker is still the controller.
    fn send_fenced_writes(&mut self, pending: PendingZkCall, ops: Vec<Op>, io: &mut Io<'_, '_>) {
        let check = Op::Check { path: znodes::CONTROLLER_EPOCH.into(), version: self.epoch.zk_version };
        self.send_zk_batch(pending, ops.into_iter().map(|op| Op::Multi(vec![check.clone(), op])).collect(), io);
    }

    fn live_brokers(&self) -> Vec<i32> {
        self.channels.keys().copied().collect()
    }

    fn config_layers(&self) -> ConfigLayers<'_> {
        ConfigLayers::file(&self.image.settings.static_configs)
    }
}

/// Returns `true` if a controller write failed and the znode isn't already in the intended state.
fn is_failed_write(call: &Call) -> bool {
    let (Op::Multi(ops), Err(failure)) = (&call.op, &call.reply) else { return false };
    match (&ops[failure.at], failure.error) {
        (Op::Check { .. }, _) => true,
        (Op::Delete { .. }, _) | (Op::Create { data: None, .. }, ZkError::NodeExists) => false,
        // Only the controller writes these znodes, so on a retry, the conflict is with its own first attempt.
        (_, ZkError::NodeExists | ZkError::BadVersion) => !call.was_retried,
        _ => true,
    }
}
