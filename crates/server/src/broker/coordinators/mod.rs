//! Runs a broker's coordinators (Kafka's `CoordinatorRuntime`).
//!
//! There is one coordinator for each internal topic partition that the broker leads. Its logic lives in a shard, which
//! has no log, clock, or network: see [`group`](super::group) and [`transaction`](super::transaction). This module
//! supplies the shard with its partition's log, the time, and requests. The `groups` and `transactions` submodules
//! connect each kind of shard to the broker.
//!
//! A new leader first loads the partition's log, and responds with COORDINATOR_LOAD_IN_PROGRESS until it's done. Writes
//! may linger so that several fit in one batch (`group.coordinator.append.linger.ms`). Anything that depends on a write
//! waits until the high watermark passes it.
//!
//! A shard emits effects, and an effect such as a response can trigger the next request. Effects therefore go through a
//! queue, which only the outermost call drains.

mod groups;
mod shard;
mod transactions;
mod turn;

pub(super) use turn::{Effect, Turn};
pub use turn::{MemberIdRandom, RequestToken, WriteId};

use super::group::GroupShard;
use super::transaction::TransactionShard;
use super::{Broker, Serving};
use crate::base::{OrdMap, OrdSet, SimDuration, SimTime, SortedSet, TopicPartition, earlier};
use crate::machine::events::MachineEvent;
use crate::machine::logging::log;
use crate::machine::logging::loggers::COORDINATOR_RUNTIME;
use crate::machine::{Ctx, Fact};
use crate::network::Pending;
use crate::storage::{IoWork, Log};
use crate::wire::records::{self, ProducerStamp, Record};
use crate::wire::{ErrorCode, RecordError, Request, control};
use shard::{AppendSettings, EffectOf, Shard, TurnOf};
use std::collections::VecDeque;
use std::fmt::Debug;
use std::sync::Arc;
use turn::run_turn;

/// The topic that stores group metadata and committed offsets.
pub(super) const OFFSETS_TOPIC: &str = GroupShard::TOPIC;

/// The topic that stores transaction state.
pub(super) const TRANSACTIONS_TOPIC: &str = TransactionShard::TOPIC;

/// The fixed cost of loading a coordinator, on top of reading its log. It models the handoff between two threads, which
/// took tens of milliseconds on a real cluster on a busy machine.
pub(super) const LOAD_DELAY: SimDuration = SimDuration::from_millis(5);

/// A request that is waiting for one or more coordinators.
#[derive(Clone, Debug)]
pub(super) struct PendingCoordinatorRequest<K> {
    pub(super) pending: Pending,
    pub(super) request: Arc<Request>,
    pub(super) partial_response: K,
}

/// Packs a request number and the index of one of its parts into a token for the shard.
pub(super) fn request_token(request: u64, part: usize) -> RequestToken {
    RequestToken(request << 24 | part as u64)
}

/// Unpacks a token into its request number and part index.
pub(super) fn unpack_token(RequestToken(token): RequestToken) -> (u64, usize) {
    (token >> 24, (token & 0xFF_FFFF) as usize)
}

/// All of a broker's coordinators of one kind (group or transaction).
#[derive(Clone, Debug)]
pub(super) struct Coordinators<S: Shard> {
    by_partition: OrdMap<i32, Arc<Coordinator<S>>>,
    /// The next poll time of each partition's coordinator.
    deadlines: OrdSet<(SimTime, i32)>,
    /// Pending requests, by request number.
    pending_requests: OrdMap<u64, PendingCoordinatorRequest<S::PartialResponse>>,
    next_request: u64,
    effects: VecDeque<(i32, EffectOf<S>)>,
    is_running_effects: bool,
    /// Partitions whose high watermark has advanced.
    high_watermark_advanced: SortedSet<i32>,
}

/// The coordinator for one partition.
#[derive(Clone, Debug)]
struct Coordinator<S> {
    leader_epoch: i32,
    deadline: Option<SimTime>,
    state: State<S>,
}

#[derive(Clone, Debug)]
enum State<S> {
    /// Loading its log until the given time.
    Loading(SimTime),
    Active(Box<Active<S>>),
    /// Its log contains a record that can't be decoded.
    Failed,
}

/// A coordinator that has loaded and is serving requests.
#[derive(Clone, Debug)]
struct Active<S> {
    shard: S,
    batch: Option<Batch>,
    /// Appended writes, each with the high watermark at which it's committed.
    appended: VecDeque<(WriteId, i64)>,
}

/// Writes waiting to be appended as one batch.
#[derive(Clone, Debug)]
struct Batch {
    flush_at: SimTime,
    records: Vec<Record>,
    /// An upper bound on the batch size, in bytes.
    size: usize,
    first: WriteId,
    last: WriteId,
    /// The producer ID and epoch, if the batch is transactional.
    producer: Option<(i64, i16)>,
}

impl<S: Shard> Default for Coordinators<S> {
    fn default() -> Self {
        Self {
            by_partition: OrdMap::new(),
            deadlines: OrdSet::new(),
            pending_requests: OrdMap::new(),
            next_request: 0,
            effects: VecDeque::new(),
            is_running_effects: false,
            high_watermark_advanced: SortedSet::new(),
        }
    }
}

impl<S: Shard> Coordinators<S> {
    /// Returns the shard for a partition.
    ///
    /// # Errors
    /// NOT_COORDINATOR if this broker isn't the leader or the load failed, and COORDINATOR_LOAD_IN_PROGRESS while
    /// loading.
    pub(super) fn shard(&self, partition: i32) -> Result<&S, ErrorCode> {
        match self.by_partition.get(&partition).map(|coordinator| &coordinator.state) {
            None | Some(State::Failed) => Err(ErrorCode::NOT_COORDINATOR),
            Some(State::Loading(_)) => Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS),
            Some(State::Active(active)) => Ok(&active.shard),
        }
    }

    /// Returns the partitions this broker coordinates, whether or not they're loaded.
    pub(super) fn partitions(&self) -> Vec<i32> {
        self.by_partition.keys().copied().collect()
    }

    /// Stores a request until its coordinators respond. Returns the request number.
    pub(super) fn add_pending(
        &mut self,
        pending: &Pending,
        request: &Arc<Request>,
        partial_response: S::PartialResponse,
    ) -> u64 {
        let number = self.next_request;
        self.next_request += 1;
        self.pending_requests.insert(
            number,
            PendingCoordinatorRequest { pending: pending.clone(), request: request.clone(), partial_response },
        );
        number
    }

    /// Removes and returns a pending request that a coordinator has responded to.
    ///
    /// # Panics
    /// If the request is no longer pending.
    pub(super) fn take_pending(&mut self, number: u64) -> PendingCoordinatorRequest<S::PartialResponse> {
        self.pending_requests.remove(&number).expect("a coordinator responds only once, and only to a pending request")
    }

    /// Puts back a request that is still waiting for other coordinators.
    pub(super) fn put_back_pending(&mut self, number: u64, request: PendingCoordinatorRequest<S::PartialResponse>) {
        self.pending_requests.insert(number, request);
    }

    fn active_mut(&mut self, partition: i32) -> Option<&mut Active<S>> {
        match &mut self.by_partition.get_mut(&partition).map(Arc::make_mut)?.state {
            State::Loading(_) | State::Failed => None,
            State::Active(active) => Some(active),
        }
    }

    /// Updates a coordinator's entry in `deadlines`.
    fn update_deadline(&mut self, partition: i32) {
        let Some(coordinator) = self.by_partition.get(&partition) else { return };
        let deadline = match &coordinator.state {
            State::Loading(until) => Some(*until),
            State::Failed => None,
            State::Active(active) => {
                let flush_at = active.batch.as_ref().map(|batch| batch.flush_at);
                earlier(flush_at, active.shard.next_deadline())
            }
        };
        if deadline == coordinator.deadline {
            return;
        }
        if let Some(at) = coordinator.deadline {
            self.deadlines.remove(&(at, partition));
        }
        if let Some(at) = deadline {
            self.deadlines.insert((at, partition));
        }
        self.by_partition.get_mut(&partition).map(Arc::make_mut).expect("the coordinator exists").deadline = deadline;
    }

    /// Records that all writes through `write` are in the log, and will be committed when the high watermark reaches
    /// `end`.
    fn record_append(&mut self, partition: i32, write: WriteId, end: i64) {
        self.active_mut(partition).expect("the coordinator is still active").appended.push_back((write, end));
        self.high_watermark_advanced.insert(partition);
        self.update_deadline(partition);
    }

    fn remove(&mut self, partition: i32) -> Option<Arc<Coordinator<S>>> {
        let coordinator = self.by_partition.remove(&partition)?;
        if let Some(at) = coordinator.deadline {
            self.deadlines.remove(&(at, partition));
        }
        self.high_watermark_advanced.remove(&partition);
        Some(coordinator)
    }

    fn set_state(&mut self, partition: i32, state: State<S>) {
        self.by_partition.get_mut(&partition).map(Arc::make_mut).expect("the coordinator exists").state = state;
        self.update_deadline(partition);
    }
}

impl Broker {
    /// Returns the earliest time at which any coordinator needs to be polled.
    pub(super) fn coordinators_deadline(&self) -> Option<SimTime> {
        let first = |deadlines: &OrdSet<(SimTime, i32)>| deadlines.get_min().map(|(at, _)| *at);
        earlier(first(&self.coordinators.deadlines), first(&self.transactions.deadlines))
    }

    /// Records that a partition's high watermark advanced, which may commit some of its coordinator's writes.
    pub(super) fn on_coordinator_high_watermark(&mut self, tp: &TopicPartition) {
        match &*tp.topic {
            OFFSETS_TOPIC => note_high_watermark_advance(&mut self.coordinators, tp.partition),
            TRANSACTIONS_TOPIC => note_high_watermark_advance(&mut self.transactions, tp.partition),
            _ => {}
        }
    }

    /// Handles becoming a partition's leader. For an internal topic, starts loading the coordinator if needed.
    pub(super) fn on_coordinator_election(
        &mut self,
        tp: &TopicPartition,
        leader_epoch: i32,
        serving: &mut Serving<'_, '_>,
    ) {
        self.on_share_leadership_gained(tp, leader_epoch, serving);
        match &*tp.topic {
            OFFSETS_TOPIC => self.schedule_coordinator_load::<GroupShard>(tp, leader_epoch, serving),
            TRANSACTIONS_TOPIC => self.schedule_coordinator_load::<TransactionShard>(tp, leader_epoch, serving),
            _ => {}
        }
    }

    /// Unloads a partition's coordinator when this broker loses leadership or no longer has a replica.
    pub(super) fn on_coordinator_resignation(&mut self, tp: &TopicPartition, serving: &mut Serving<'_, '_>) {
        self.on_share_leadership_lost(tp, serving);
        match &*tp.topic {
            OFFSETS_TOPIC => self.unload_coordinator::<GroupShard>(tp, serving),
            TRANSACTIONS_TOPIC => self.unload_coordinator::<TransactionShard>(tp, serving),
            _ => {}
        }
    }

    /// Runs any work that is due: finishes loads, flushes lingering batches, and fires timers.
    pub(super) fn poll_coordinators(&mut self, serving: &mut Serving<'_, '_>) {
        self.poll_shards::<GroupShard>(serving);
        self.poll_shards::<TransactionShard>(serving);
    }

    /// Notifies the coordinators of their newly committed writes.
    pub(super) fn commit_coordinator_writes(&mut self, serving: &mut Serving<'_, '_>) {
        self.commit_writes::<GroupShard>(serving);
        self.commit_writes::<TransactionShard>(serving);
    }

    /// Starts a coordinator failover: the new leader of the internal topic's partition has to load its log first.
    fn schedule_coordinator_load<S: Shard>(
        &mut self,
        tp: &TopicPartition,
        leader_epoch: i32,
        serving: &mut Serving<'_, '_>,
    ) {
        if let Some(existing) = S::coordinators_mut(self).by_partition.get_mut(&tp.partition) {
            if existing.leader_epoch == leader_epoch || !S::RELOADS_ON_REELECTION {
                Arc::make_mut(existing).leader_epoch = leader_epoch;
                return;
            }
            self.unload_coordinator::<S>(tp, serving);
        }
        let log = serving.disk.log(tp).expect("the leader has a log for the partition");
        let work = IoWork { read: log.size(), ..IoWork::default() };
        let until = serving.ctx.now() + LOAD_DELAY + serving.disk.cost(&work);
        if S::TOPIC == GroupShard::TOPIC && self.zookeeper.is_none() {
            log!(
                serving.ctx,
                Info,
                COORDINATOR_RUNTIME,
                "Scheduling loading of metadata from {} with epoch {}",
                tp,
                leader_epoch
            );
        }
        let coordinator = Coordinator { leader_epoch, deadline: None, state: State::Loading(until) };
        S::coordinators_mut(self).by_partition.insert(tp.partition, Arc::new(coordinator));
        S::coordinators_mut(self).update_deadline(tp.partition);
    }

    fn unload_coordinator<S: Shard>(&mut self, tp: &TopicPartition, serving: &mut Serving<'_, '_>) {
        let Some(coordinator) = S::coordinators_mut(self).remove(tp.partition) else { return };
        if let State::Active(active) = Arc::unwrap_or_clone(coordinator).state {
            self.with_turn::<S>(tp.partition, serving, |turn| active.shard.unload(turn));
        }
        S::after_unload(self, tp.partition);
        serving.ctx.fact(Fact::CoordinatorUnloaded { partition: tp.clone() });
        self.run_coordinator_effects::<S>(serving);
    }

    /// Runs `action` on a partition's coordinator, if it's active, and then executes the resulting effects.
    pub(super) fn with_coordinator<S: Shard>(
        &mut self,
        partition: i32,
        serving: &mut Serving<'_, '_>,
        action: impl FnOnce(&mut S, &mut TurnOf<'_, S>),
    ) {
        self.run_on_shard(partition, serving, action);
        self.run_coordinator_effects::<S>(serving);
    }

    fn run_on_shard<S: Shard>(
        &mut self,
        partition: i32,
        serving: &mut Serving<'_, '_>,
        action: impl FnOnce(&mut S, &mut TurnOf<'_, S>),
    ) {
        let coordinators = S::coordinators_mut(self);
        let Some(active) = coordinators.active_mut(partition) else { return };
        let effects = run_turn::<EffectOf<S>>(partition, serving.ctx, |turn| action(&mut active.shard, turn));
        coordinators.effects.extend(effects.into_iter().map(|effect| (partition, effect)));
        coordinators.update_deadline(partition);
    }

    /// Runs `action` with a new `Turn` and queues the resulting effects.
    fn with_turn<S: Shard>(
        &mut self,
        partition: i32,
        serving: &mut Serving<'_, '_>,
        action: impl FnOnce(&mut TurnOf<'_, S>),
    ) {
        let effects = run_turn::<EffectOf<S>>(partition, serving.ctx, action);
        S::coordinators_mut(self).effects.extend(effects.into_iter().map(|effect| (partition, effect)));
    }

    /// Executes the queued effects, unless a call further up the stack is already doing so.
    fn run_coordinator_effects<S: Shard>(&mut self, serving: &mut Serving<'_, '_>) {
        if S::coordinators(self).is_running_effects {
            return;
        }
        S::coordinators_mut(self).is_running_effects = true;
        while let Some((partition, effect)) = S::coordinators_mut(self).effects.pop_front() {
            match effect {
                Effect::Append { write, records, atomic, producer } => {
                    self.write_records::<S>(partition, write, (&records, atomic), producer, serving);
                }
                Effect::Respond { request, response } => S::handle_response(self, request, response, serving),
                Effect::Event(event) => S::handle_event(self, partition, event, serving),
            }
        }
        S::coordinators_mut(self).is_running_effects = false;
    }

    /// Executes a coordinator's queued appends ahead of its other effects.
    fn append_queued<S: Shard>(&mut self, partition: i32, serving: &mut Serving<'_, '_>) {
        let is_append = |(effect_partition, effect): &(i32, EffectOf<S>)| {
            *effect_partition == partition && matches!(effect, Effect::Append { .. })
        };
        let (appends, others) = std::mem::take(&mut S::coordinators_mut(self).effects).into_iter().partition(is_append);
        S::coordinators_mut(self).effects = others;
        let appends: VecDeque<(i32, EffectOf<S>)> = appends;
        for (_, effect) in appends {
            let Effect::Append { write, records, atomic, producer } = effect else { continue };
            self.write_records::<S>(partition, write, (&records, atomic), producer, serving);
        }
    }

    fn poll_shards<S: Shard>(&mut self, serving: &mut Serving<'_, '_>) {
        let now = serving.ctx.now();
        while let Some((_, partition)) = S::coordinators(self).deadlines.get_min().filter(|(at, _)| *at <= now).copied()
        {
            let is_flush_due = match &S::coordinators(self).by_partition[&partition].state {
                State::Loading(_) | State::Failed => None,
                State::Active(active) => Some(active.batch.as_ref().is_some_and(|batch| batch.flush_at <= now)),
            };
            match is_flush_due {
                None => self.load_coordinator::<S>(partition, serving),
                Some(true) => self.flush_batch::<S>(partition, serving),
                Some(false) => self.run_on_shard(partition, serving, S::poll),
            }
            self.run_coordinator_effects::<S>(serving);
        }
    }

    /// Replays a partition's log into a new shard and makes the coordinator active.
    fn load_coordinator<S: Shard>(&mut self, partition: i32, serving: &mut Serving<'_, '_>) {
        let tp = TopicPartition::new(S::TOPIC, partition);
        let log = serving.disk.log(&tp).expect("the leader has a log for the partition");
        let mut shard = S::for_leader_epoch(self, S::coordinators(self).by_partition[&partition].leader_epoch);
        if let Err(error) = replay(log, &mut shard) {
            S::coordinators_mut(self).set_state(partition, State::Failed);
            return serving.ctx.fact(Fact::CoordinatorFailed { partition: tp, reason: error.to_string() });
        }
        if S::TOPIC == GroupShard::TOPIC && self.zookeeper.is_none() {
            let read_time = serving.disk.cost(&IoWork { read: log.size(), ..IoWork::default() });
            log_loaded(&tp, S::coordinators(self).by_partition[&partition].leader_epoch, log, read_time, serving.ctx);
        }
        let end = log.log_end_offset();
        let mut loaded = None;
        self.with_turn::<S>(partition, serving, |turn| loaded = Some(shard.loaded(turn)));
        serving.ctx.fact(shard.loaded_fact(tp));
        let appended = VecDeque::from([(loaded.expect("the shard was just loaded"), end)]);
        let coordinators = S::coordinators_mut(self);
        coordinators.set_state(partition, State::Active(Box::new(Active { shard, batch: None, appended })));
        coordinators.high_watermark_advanced.insert(partition);
        self.commit_writes::<S>(serving);
    }

    /// Adds a shard's records to the pending batch. An atomic write is never split across batches, and a transactional
    /// write gets a batch to itself.
    fn write_records<S: Shard>(
        &mut self,
        partition: i32,
        write: WriteId,
        (records, atomic): (&[S::Record], bool),
        producer: Option<(i64, i16)>,
        serving: &mut Serving<'_, '_>,
    ) {
        let timestamp_ms = serving.ctx.wall_clock_ms();
        let record = |record: &S::Record| {
            let (key, value) = S::encode(record);
            Record { timestamp_ms, key: Some(key), value, headers: Vec::new() }
        };
        let mut records: VecDeque<Record> = records.iter().map(record).collect();
        let Some(replica) = self.partitions.get(&TopicPartition::new(S::TOPIC, partition)) else { return };
        let max_bytes = replica.config.max_message_bytes;
        let linger = if producer.is_some() { SimDuration::ZERO } else { S::append_settings(&self.config).linger };
        if producer.is_some() {
            self.flush_batch::<S>(partition, serving);
        }
        while !records.is_empty() {
            let chunk: Vec<Record> = records.drain(..if atomic { records.len() } else { 1 }).collect();
            let size: usize = chunk.iter().map(records::size_upper_bound).sum();
            let Some(active) = S::coordinators_mut(self).active_mut(partition) else { return };
            let is_full = |batch: &Batch| batch.size + size > max_bytes;
            if active.batch.as_ref().is_some_and(is_full) {
                self.flush_batch::<S>(partition, serving);
            }
            let flush_at = serving.ctx.now() + linger;
            let Some(active) = S::coordinators_mut(self).active_mut(partition) else { return };
            let header_size = records::HEADER_LEN;
            let new_batch =
                || Batch { flush_at, records: Vec::new(), size: header_size, first: write, last: write, producer };
            let batch = active.batch.get_or_insert_with(new_batch);
            batch.records.extend(chunk);
            batch.size += size;
            batch.last = write;
        }
        match linger == SimDuration::ZERO {
            true => self.flush_batch::<S>(partition, serving),
            false => S::coordinators_mut(self).update_deadline(partition),
        }
    }

    /// Appends the pending batch. If the log rejects it, every write in the batch fails.
    fn flush_batch<S: Shard>(&mut self, partition: i32, serving: &mut Serving<'_, '_>) {
        let Some(active) = S::coordinators_mut(self).active_mut(partition) else { return };
        let Some(Batch { records, first, last, producer, .. }) = active.batch.take() else { return };
        let AppendSettings { compression, needs_min_isr, .. } = S::append_settings(&self.config);
        let level = compression.default_level();
        let stamp = |(producer_id, epoch)| ProducerStamp { producer_id, epoch, base_sequence: -1 };
        let bytes =
            records::build_with(records.iter(), compression, level, producer.map_or(ProducerStamp::NONE, stamp));
        let bytes = if producer.is_some() { records::in_transaction(&bytes) } else { bytes };
        let tp = TopicPartition::new(S::TOPIC, partition);
        match self.append_from_coordinator(&tp, &bytes, needs_min_isr, serving) {
            Ok(end) => {
                S::coordinators_mut(self).record_append(partition, last, end);
                self.complete_delayed_requests(serving);
            }
            Err(error) => {
                if S::TOPIC == GroupShard::TOPIC && error == ErrorCode::MESSAGE_TOO_LARGE {
                    // Kafka logs the exception's message. We only know it for this error, which uses the default.
                    if self.zookeeper.is_none() {
                        let pattern = "Writing records to {} failed due to: {}.";
                        log!(serving.ctx, Error, COORDINATOR_RUNTIME, pattern, tp, error.message());
                    }
                    MachineEvent::GroupWriteTooLarge(tp).report(serving.ctx);
                }
                self.run_on_shard(partition, serving, |shard: &mut S, turn| shard.failed(turn, first, error));
            }
        }
    }

    fn commit_writes<S: Shard>(&mut self, serving: &mut Serving<'_, '_>) {
        while let Some(partition) = S::coordinators_mut(self).high_watermark_advanced.pop_first() {
            let Some(log) = serving.disk.log(&TopicPartition::new(S::TOPIC, partition)) else { continue };
            let high_watermark = log.high_watermark();
            let Some(active) = S::coordinators_mut(self).active_mut(partition) else { continue };
            let mut committed = None;
            while let Some((write, _)) = active.appended.front().filter(|(_, end)| *end <= high_watermark) {
                committed = Some(*write);
                active.appended.pop_front();
            }
            if let Some(write) = committed {
                self.run_on_shard(partition, serving, |shard: &mut S, turn| shard.committed(turn, write));
            }
        }
        self.run_coordinator_effects::<S>(serving);
    }
}

fn note_high_watermark_advance<S: Shard>(coordinators: &mut Coordinators<S>, partition: i32) {
    if coordinators.by_partition.contains_key(&partition) {
        coordinators.high_watermark_advanced.insert(partition);
    }
}

/// Replays a log's records into a shard.
///
/// # Errors
/// Fails on a record that no coordinator would write. (The only other writer that the topic allows is an admin client.)
fn replay<S: Shard>(log: &Log, shard: &mut S) -> Result<(), RecordError> {
    let mut is_committed = true;
    for batch in log.batches_from(log.log_start_offset()) {
        if is_committed && batch.last_offset >= log.high_watermark() {
            shard.mark_replayed_committed();
            is_committed = false;
        }
        let header = records::header(&batch.bytes).expect("batches in the log were validated on append");
        if header.is_control() {
            if let Some(is_commit) = control::end_of_transaction(&batch.bytes) {
                shard.replay_transaction_marker(header.producer_id, is_commit);
            }
            continue;
        }
        let producer_id = header.is_transactional().then_some(header.producer_id);
        for (_, record) in records::decode(&batch.bytes).expect("batches in the log were validated on append") {
            let Some(key) = &record.key else { continue };
            shard.decode_and_replay(producer_id, key, record.value.as_ref())?;
        }
    }
    if is_committed {
        shard.mark_replayed_committed();
    }
    Ok(())
}

fn log_loaded(tp: &TopicPartition, epoch: i32, log: &Log, read_time: SimDuration, ctx: &mut Ctx<'_>) {
    let headers = log.batches_from(log.log_start_offset()).filter_map(|batch| records::header(&batch.bytes).ok());
    log!(
        ctx,
        Info,
        COORDINATOR_RUNTIME,
        "Finished loading of metadata from {} with epoch {} in {}ms where {}ms was spent in the scheduler. Loaded {} \
         records which total to {} bytes.",
        tp,
        epoch,
        (LOAD_DELAY + read_time).as_millis(),
        LOAD_DELAY.as_millis(),
        headers.map(|header| i64::from(header.record_count)).sum::<i64>(),
        log.size()
    );
}
