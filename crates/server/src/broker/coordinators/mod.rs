//! The runtime of a broker's coordinators (`CoordinatorRuntime`): one coordinator for each partition of an internal topic
//! that the broker leads. What a coordinator decides is in its shard, a value without log, clock and network: groups in
//! [`group`](super::group), transactions in [`transaction`](super::transaction). Here a shard gets its partition's log, the
//! clock, and the requests. How each kind is tied to the broker stands in `groups` and `transactions`.
//!
//! A broker that becomes the leader of such a partition first reads its log, and says COORDINATOR_LOAD_IN_PROGRESS
//! meanwhile. What a coordinator writes may wait a little, so that several writes become one batch
//! (`group.coordinator.append.linger.ms`); what depends on it is done when the high watermark has passed it.
//!
//! A coordinator asks for effects, and an effect (an answer) can lead to the next request: so effects queue, and whoever
//! is the first to carry them out carries out all.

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
use crate::machine::Fact;
use crate::network::Pending;
use crate::storage::{IoWork, Log};
use crate::wire::records::{self, ProducerStamp, Record};
use crate::wire::{ErrorCode, RecordError, Request, control};
use shard::{Appending, EffectOf, Shard, TurnOf};
use std::collections::VecDeque;
use std::fmt::Debug;
use std::sync::Arc;

/// The topic of groups and their offsets.
pub(super) const OFFSETS_TOPIC: &str = GroupShard::TOPIC;

/// The topic of transactions.
pub(super) const TRANSACTIONS_TOPIC: &str = TransactionShard::TOPIC;

/// How long a coordinator takes to begin to load, beside reading its log: two threads hand it on. (On a real cluster it
/// was some tens of milliseconds on a busy machine.)
const LOAD_DELAY: SimDuration = SimDuration::from_millis(5);

/// A request that waits for coordinators.
#[derive(Clone, Debug)]
pub(super) struct Asked<K> {
    pub(super) pending: Pending,
    pub(super) request: Arc<Request>,
    /// What is known of its answer.
    pub(super) answer: K,
}

/// The number by which a coordinator knows a part of a request.
pub(super) fn token(request: u64, part: usize) -> RequestToken {
    RequestToken(request << 24 | part as u64)
}

/// The request and the part that have this number.
pub(super) fn request_of(RequestToken(token): RequestToken) -> (u64, usize) {
    (token >> 24, (token & 0xFF_FFFF) as usize)
}

/// A broker's coordinators of one kind.
#[derive(Clone, Debug)]
pub(super) struct Coordinators<S: Shard> {
    by_partition: OrdMap<i32, Arc<Coordinator<S>>>,
    /// When each wants to be polled.
    deadlines: OrdSet<(SimTime, i32)>,
    /// The requests that have no answer yet, by number.
    asked: OrdMap<u64, Asked<S::Known>>,
    next_request: u64,
    effects: VecDeque<(i32, EffectOf<S>)>,
    is_carrying_out: bool,
    /// Partitions whose high watermark has moved.
    moved: SortedSet<i32>,
}

/// The coordinator of one partition.
#[derive(Clone, Debug)]
struct Coordinator<S> {
    leader_epoch: i32,
    deadline: Option<SimTime>,
    state: State<S>,
}

#[derive(Clone, Debug)]
enum State<S> {
    /// It reads its log, until then.
    Loading(SimTime),
    Active(Box<Active<S>>),
    /// Its log holds a record that cannot be read.
    Failed,
}

/// A coordinator that serves.
#[derive(Clone, Debug)]
struct Active<S> {
    shard: S,
    batch: Option<Batch>,
    /// Writes that are in the log, each with the high watermark that commits it.
    appended: VecDeque<(WriteId, i64)>,
}

/// Writes that wait to be appended together.
#[derive(Clone, Debug)]
struct Batch {
    flush_at: SimTime,
    records: Vec<Record>,
    /// An upper bound of its size in bytes.
    size: usize,
    first: WriteId,
    last: WriteId,
    /// The producer in whose transaction they are, by id and epoch.
    producer: Option<(i64, i16)>,
}

impl<S: Shard> Default for Coordinators<S> {
    fn default() -> Self {
        Self {
            by_partition: OrdMap::new(),
            deadlines: OrdSet::new(),
            asked: OrdMap::new(),
            next_request: 0,
            effects: VecDeque::new(),
            is_carrying_out: false,
            moved: SortedSet::new(),
        }
    }
}

impl<S: Shard> Coordinators<S> {
    /// The shard of a partition.
    ///
    /// # Errors
    /// NOT_COORDINATOR where another broker leads the partition, COORDINATOR_LOAD_IN_PROGRESS.
    pub(super) fn shard(&self, partition: i32) -> Result<&S, ErrorCode> {
        match self.by_partition.get(&partition).map(|coordinator| &coordinator.state) {
            None | Some(State::Failed) => Err(ErrorCode::NOT_COORDINATOR),
            Some(State::Loading(_)) => Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS),
            Some(State::Active(active)) => Ok(&active.shard),
        }
    }

    /// The partitions that it coordinates, loaded or not.
    pub(super) fn partitions(&self) -> Vec<i32> {
        self.by_partition.keys().copied().collect()
    }

    /// Keeps a request until its coordinators have answered. Gives its number.
    pub(super) fn ask(&mut self, pending: &Pending, request: &Arc<Request>, answer: S::Known) -> u64 {
        let number = self.next_request;
        self.next_request += 1;
        self.asked.insert(number, Asked { pending: pending.clone(), request: request.clone(), answer });
        number
    }

    /// Takes a request that has an answer.
    ///
    /// # Panics
    /// When it has had one.
    pub(super) fn take_asked(&mut self, number: u64) -> Asked<S::Known> {
        self.asked.remove(&number).expect("a coordinator answers what it was asked, once")
    }

    /// Puts a request back that waits for more answers.
    pub(super) fn wait_on(&mut self, number: u64, asked: Asked<S::Known>) {
        self.asked.insert(number, asked);
    }

    fn active_mut(&mut self, partition: i32) -> Option<&mut Active<S>> {
        match &mut self.by_partition.get_mut(&partition).map(Arc::make_mut)?.state {
            State::Loading(_) | State::Failed => None,
            State::Active(active) => Some(active),
        }
    }

    /// Notes when a coordinator wants to be polled.
    fn set_deadline(&mut self, partition: i32) {
        let Some(coordinator) = self.by_partition.get(&partition) else { return };
        let deadline = match &coordinator.state {
            State::Loading(until) => Some(*until),
            State::Failed => None,
            State::Active(active) => {
                let flush_at = active.batch.as_ref().map(|batch| batch.flush_at);
                earlier(flush_at, active.shard.due_at())
            }
        };
        if deadline == coordinator.deadline {
            return;
        }
        let before = coordinator.deadline;
        before.map(|at| self.deadlines.remove(&(at, partition)));
        deadline.map(|at| self.deadlines.insert((at, partition)));
        self.by_partition.get_mut(&partition).map(Arc::make_mut).expect("it is there").deadline = deadline;
    }

    /// A coordinator's log has its writes up to this one, and this high watermark commits them.
    fn appended(&mut self, partition: i32, write: WriteId, end: i64) {
        self.active_mut(partition).expect("it was just there").appended.push_back((write, end));
        self.moved.insert(partition);
        self.set_deadline(partition);
    }

    fn remove(&mut self, partition: i32) -> Option<Arc<Coordinator<S>>> {
        let coordinator = self.by_partition.remove(&partition)?;
        coordinator.deadline.map(|at| self.deadlines.remove(&(at, partition)));
        self.moved.remove(&partition);
        Some(coordinator)
    }

    /// Replaces what a coordinator is at.
    fn set_state(&mut self, partition: i32, state: State<S>) {
        self.by_partition.get_mut(&partition).map(Arc::make_mut).expect("it is there").state = state;
        self.set_deadline(partition);
    }
}

impl Broker {
    /// When one of its coordinators wants to be polled.
    pub(super) fn coordinators_deadline(&self) -> Option<SimTime> {
        let first = |deadlines: &OrdSet<(SimTime, i32)>| deadlines.get_min().map(|(at, _)| *at);
        earlier(first(&self.coordinators.deadlines), first(&self.transactions.deadlines))
    }

    /// The high watermark of a partition has moved: its coordinator's writes may be committed.
    pub(super) fn coordinated_partition_moved(&mut self, tp: &TopicPartition) {
        match &*tp.topic {
            OFFSETS_TOPIC => note_move(&mut self.coordinators, tp.partition),
            TRANSACTIONS_TOPIC => note_move(&mut self.transactions, tp.partition),
            _ => {}
        }
    }

    /// The broker leads a partition: if it is a coordinator's, that loads, unless it is there already.
    pub(super) fn coordinated_partition_led(
        &mut self,
        tp: &TopicPartition,
        leader_epoch: i32,
        serving: &mut Serving<'_, '_>,
    ) {
        match &*tp.topic {
            OFFSETS_TOPIC => self.begin_to_coordinate::<GroupShard>(tp, leader_epoch, serving),
            TRANSACTIONS_TOPIC => self.begin_to_coordinate::<TransactionShard>(tp, leader_epoch, serving),
            _ => {}
        }
    }

    /// The broker does not lead a partition any more, or has no replica of it.
    pub(super) fn coordinated_partition_lost(&mut self, tp: &TopicPartition, serving: &mut Serving<'_, '_>) {
        match &*tp.topic {
            OFFSETS_TOPIC => self.cease_to_coordinate::<GroupShard>(tp, serving),
            TRANSACTIONS_TOPIC => self.cease_to_coordinate::<TransactionShard>(tp, serving),
            _ => {}
        }
    }

    /// Does what is due: loading, batches that have lingered, timers.
    pub(super) fn poll_coordinators(&mut self, serving: &mut Serving<'_, '_>) {
        self.poll_kind::<GroupShard>(serving);
        self.poll_kind::<TransactionShard>(serving);
    }

    /// Tells coordinators which of their writes are committed.
    pub(super) fn commit_coordinators_writes(&mut self, serving: &mut Serving<'_, '_>) {
        self.commit_writes::<GroupShard>(serving);
        self.commit_writes::<TransactionShard>(serving);
    }

    fn begin_to_coordinate<S: Shard>(&mut self, tp: &TopicPartition, leader_epoch: i32, serving: &mut Serving<'_, '_>) {
        if let Some(known) = S::all_mut(self).by_partition.get_mut(&tp.partition) {
            if known.leader_epoch == leader_epoch || !S::LOADS_AGAIN {
                Arc::make_mut(known).leader_epoch = leader_epoch;
                return;
            }
            self.cease_to_coordinate::<S>(tp, serving);
        }
        let log = serving.disk.log(tp).expect("a leader has the log");
        let work = IoWork { read: log.size(), ..IoWork::default() };
        let until = serving.ctx.now() + LOAD_DELAY + serving.disk.cost(&work);
        let coordinator = Coordinator { leader_epoch, deadline: None, state: State::Loading(until) };
        S::all_mut(self).by_partition.insert(tp.partition, Arc::new(coordinator));
        S::all_mut(self).set_deadline(tp.partition);
    }

    fn cease_to_coordinate<S: Shard>(&mut self, tp: &TopicPartition, serving: &mut Serving<'_, '_>) {
        let Some(coordinator) = S::all_mut(self).remove(tp.partition) else { return };
        if let State::Active(active) = Arc::unwrap_or_clone(coordinator).state {
            self.take_turn::<S>(tp.partition, serving, |turn| active.shard.end(turn));
        }
        S::ended(self, tp.partition);
        serving.ctx.fact(Fact::CoordinatorUnloaded { partition: tp.clone() });
        self.carry_out::<S>(serving);
    }

    /// Lets the coordinator of a partition act, if it serves, and carries out what it asks for.
    pub(super) fn with_coordinator<S: Shard>(
        &mut self,
        partition: i32,
        serving: &mut Serving<'_, '_>,
        act: impl FnOnce(&mut S, &mut TurnOf<'_, S>),
    ) {
        self.act(partition, serving, act);
        self.carry_out::<S>(serving);
    }

    fn act<S: Shard>(
        &mut self,
        partition: i32,
        serving: &mut Serving<'_, '_>,
        act: impl FnOnce(&mut S, &mut TurnOf<'_, S>),
    ) {
        let mut effects = Vec::new();
        let coordinators = S::all_mut(self);
        let Some(active) = coordinators.active_mut(partition) else { return };
        let (now, start_ms) = (serving.ctx.now(), serving.ctx.start_ms());
        act(&mut active.shard, &mut Turn::new(now, start_ms, serving.ctx.rng(), &mut effects));
        coordinators.effects.extend(effects.into_iter().map(|effect| (partition, effect)));
        coordinators.set_deadline(partition);
    }

    /// Queues the effects of a turn.
    fn take_turn<S: Shard>(
        &mut self,
        partition: i32,
        serving: &mut Serving<'_, '_>,
        act: impl FnOnce(&mut TurnOf<'_, S>),
    ) {
        let mut effects = Vec::new();
        let (now, start_ms) = (serving.ctx.now(), serving.ctx.start_ms());
        act(&mut Turn::new(now, start_ms, serving.ctx.rng(), &mut effects));
        S::all_mut(self).effects.extend(effects.into_iter().map(|effect| (partition, effect)));
    }

    /// Carries out the effects that queue, unless somebody does already.
    fn carry_out<S: Shard>(&mut self, serving: &mut Serving<'_, '_>) {
        if S::all(self).is_carrying_out {
            return;
        }
        S::all_mut(self).is_carrying_out = true;
        while let Some((partition, effect)) = S::all_mut(self).effects.pop_front() {
            match effect {
                Effect::Append { write, records, atomic, producer } => {
                    self.write_records::<S>(partition, write, (&records, atomic), producer, serving);
                }
                Effect::Respond { request, response } => S::answered(self, request, response, serving),
                Effect::Event(event) => S::told(self, partition, event, serving),
            }
        }
        S::all_mut(self).is_carrying_out = false;
    }

    /// Appends what a coordinator has written and what still queues, before its other effects.
    fn append_queued<S: Shard>(&mut self, partition: i32, serving: &mut Serving<'_, '_>) {
        let is_append = |(of, effect): &(i32, EffectOf<S>)| *of == partition && matches!(effect, Effect::Append { .. });
        let (appends, others) = std::mem::take(&mut S::all_mut(self).effects).into_iter().partition(is_append);
        S::all_mut(self).effects = others;
        let appends: VecDeque<(i32, EffectOf<S>)> = appends;
        for (_, effect) in appends {
            let Effect::Append { write, records, atomic, producer } = effect else { continue };
            self.write_records::<S>(partition, write, (&records, atomic), producer, serving);
        }
    }

    fn poll_kind<S: Shard>(&mut self, serving: &mut Serving<'_, '_>) {
        let now = serving.ctx.now();
        while let Some((_, partition)) = S::all(self).deadlines.get_min().filter(|(at, _)| *at <= now).copied() {
            let due = match &S::all(self).by_partition[&partition].state {
                State::Loading(_) | State::Failed => None,
                State::Active(active) => Some(active.batch.as_ref().is_some_and(|batch| batch.flush_at <= now)),
            };
            match due {
                None => self.load_coordinator::<S>(partition, serving),
                Some(true) => self.flush_batch::<S>(partition, serving),
                Some(false) => self.act(partition, serving, S::run),
            }
            self.carry_out::<S>(serving);
        }
    }

    /// Reads a partition's log into its coordinator, which serves from now on.
    fn load_coordinator<S: Shard>(&mut self, partition: i32, serving: &mut Serving<'_, '_>) {
        let tp = TopicPartition::new(S::TOPIC, partition);
        let log = serving.disk.log(&tp).expect("a leader has the log");
        let mut shard = S::begin(self, S::all(self).by_partition[&partition].leader_epoch);
        if let Err(error) = replay(log, &mut shard) {
            S::all_mut(self).set_state(partition, State::Failed);
            return serving.ctx.fact(Fact::CoordinatorFailed { partition: tp, reason: error.to_string() });
        }
        let end = log.log_end_offset();
        let mut loaded = None;
        self.take_turn::<S>(partition, serving, |turn| loaded = Some(shard.serve(turn)));
        serving.ctx.fact(shard.loaded_fact(tp));
        let appended = VecDeque::from([(loaded.expect("it was just loaded"), end)]);
        let coordinators = S::all_mut(self);
        coordinators.set_state(partition, State::Active(Box::new(Active { shard, batch: None, appended })));
        coordinators.moved.insert(partition);
        self.commit_writes::<S>(serving);
    }

    /// Puts a shard's records with those that wait to be appended. Those of an atomic write go into one batch, and those of a
    /// producer's transaction into one by themselves.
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
        let Some(known) = self.partitions.get(&TopicPartition::new(S::TOPIC, partition)) else { return };
        let max_bytes = known.config.max_message_bytes;
        let linger = if producer.is_some() { SimDuration::ZERO } else { S::appending(&self.config).linger };
        if producer.is_some() {
            self.flush_batch::<S>(partition, serving);
        }
        while !records.is_empty() {
            let part: Vec<Record> = records.drain(..if atomic { records.len() } else { 1 }).collect();
            let size: usize = part.iter().map(records::size_upper_bound).sum();
            let Some(active) = S::all_mut(self).active_mut(partition) else { return };
            let is_full = |batch: &Batch| batch.size + size > max_bytes;
            if active.batch.as_ref().is_some_and(is_full) {
                self.flush_batch::<S>(partition, serving);
            }
            let flush_at = serving.ctx.now() + linger;
            let Some(active) = S::all_mut(self).active_mut(partition) else { return };
            let size_before = records::HEADER_LEN;
            let empty =
                || Batch { flush_at, records: Vec::new(), size: size_before, first: write, last: write, producer };
            let batch = active.batch.get_or_insert_with(empty);
            batch.records.extend(part);
            batch.size += size;
            batch.last = write;
        }
        match linger == SimDuration::ZERO {
            true => self.flush_batch::<S>(partition, serving),
            false => S::all_mut(self).set_deadline(partition),
        }
    }

    /// Appends the records that wait. If the log refuses them, all their writes have failed.
    fn flush_batch<S: Shard>(&mut self, partition: i32, serving: &mut Serving<'_, '_>) {
        let Some(active) = S::all_mut(self).active_mut(partition) else { return };
        let Some(Batch { records, first, last, producer, .. }) = active.batch.take() else { return };
        let Appending { compression, needs_min_isr, .. } = S::appending(&self.config);
        let level = compression.default_level();
        let stamp = |(producer_id, epoch)| ProducerStamp { producer_id, epoch, base_sequence: -1 };
        let bytes =
            records::build_with(records.iter(), compression, level, producer.map_or(ProducerStamp::NONE, stamp));
        let bytes = if producer.is_some() { records::in_transaction(&bytes) } else { bytes };
        let tp = TopicPartition::new(S::TOPIC, partition);
        match self.append_of_coordinator(&tp, &bytes, needs_min_isr, serving) {
            Ok(end) => {
                S::all_mut(self).appended(partition, last, end);
                self.complete_touched(serving);
            }
            Err(error) => self.act(partition, serving, |shard: &mut S, turn| shard.write_failed(turn, first, error)),
        }
    }

    fn commit_writes<S: Shard>(&mut self, serving: &mut Serving<'_, '_>) {
        while let Some(partition) = S::all_mut(self).moved.pop_first() {
            let Some(log) = serving.disk.log(&TopicPartition::new(S::TOPIC, partition)) else { continue };
            let high_watermark = log.high_watermark();
            let Some(active) = S::all_mut(self).active_mut(partition) else { continue };
            let mut committed = None;
            while let Some((write, _)) = active.appended.front().filter(|(_, end)| *end <= high_watermark) {
                committed = Some(*write);
                active.appended.pop_front();
            }
            if let Some(write) = committed {
                self.act(partition, serving, |shard: &mut S, turn| shard.write_committed(turn, write));
            }
        }
        self.carry_out::<S>(serving);
    }
}

fn note_move<S: Shard>(coordinators: &mut Coordinators<S>, partition: i32) {
    if coordinators.by_partition.contains_key(&partition) {
        coordinators.moved.insert(partition);
    }
}

/// Gives a shard the records of its log.
///
/// # Errors
/// A record that no coordinator writes. (Only an admin client may write to the topic beside it.)
fn replay<S: Shard>(log: &Log, shard: &mut S) -> Result<(), RecordError> {
    let mut is_committed = true;
    for batch in log.batches_from(log.log_start_offset()) {
        if is_committed && batch.last_offset >= log.high_watermark() {
            shard.read_to_high_watermark();
            is_committed = false;
        }
        let header = records::header(&batch.bytes).expect("what is in a log was read before");
        if header.is_control() {
            if let Some(is_commit) = control::end_of_transaction(&batch.bytes) {
                shard.read_end_of_transaction(header.producer_id, is_commit);
            }
            continue;
        }
        let producer_id = header.is_transactional().then_some(header.producer_id);
        for (_, record) in records::decode(&batch.bytes).expect("what is in a log was read before") {
            let Some(key) = &record.key else { continue };
            shard.read(producer_id, key, record.value.as_ref())?;
        }
    }
    if is_committed {
        shard.read_to_high_watermark();
    }
    Ok(())
}
