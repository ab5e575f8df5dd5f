//! Queues batches for each partition, up to `buffer.memory` (`RecordAccumulator`, `BufferPool`).
//!
//! The accumulator sits between the application and the sender, which use it in three steps:
//!
//! 1. `append`: A record joins its partition's last batch or starts a new one. A new batch reserves at least
//!    `batch.size` bytes up front, no matter how little it ends up holding.
//! 2. `ready`: A broker is ready when any of its batches is full or has waited for `linger.ms`, or when a `send` is
//!    waiting for memory. A batch in its retry backoff doesn't count.
//! 3. `drain`: The first batch of each of that broker's partitions is then sent, full or not.
//!
//! A drained batch keeps its memory until it's acknowledged or fails, because it may have to be sent again. That's how
//! a slow broker eventually blocks `send`.
//!
//! Only the first batch in a queue can be sent, and a retry goes back in ahead of the batches that were never sent.
//! That alone doesn't preserve ordering, because a later batch may already be in flight. The producer also needs either
//! idempotence (`sequences`) or `max.in.flight.requests.per.connection=1`, which mutes a partition while it has a batch
//! in flight.

use super::batch::{Batch, BatchId, Batches, Codec};
use super::config::ProducerConfig;
use super::partitioner::{Partitioner, QueueSizes};
use super::transaction_manager::TransactionManager;
use crate::base::{OrdSet, Rng, SimTime, SortedMap, SortedSet, TopicPartition, Vector, earlier, exponential_backoff};
use crate::client::ProducerSettings;
use crate::client::metadata::Metadata;
use crate::wire::Compression;
use crate::wire::records::{HEADER_LEN, Record, size_upper_bound};
use std::sync::Arc;

/// The step sizes for adjusting the estimated compression ratio (`CompressionRatioEstimator`).
const RATIO_IMPROVING_STEP: f32 = 0.005;
const RATIO_DETERIORATE_STEP: f32 = 0.05;

/// One topic's queued batches.
#[derive(Clone, Debug, Default)]
struct TopicInfo {
    partitioner: Partitioner,
    /// Only the non-empty queues, so that idle partitions cost the sender nothing.
    queues: SortedMap<i32, Vector<BatchId>>,
    /// The partitions that have ever had a queue. Adaptive partitioning only starts once every partition has.
    used_partitions: OrdSet<i32>,
    /// The estimated compression ratio, or `None` before the first batch.
    compression_ratio: Option<f32>,
}

/// When a broker last had data ready, and when it last accepted any (`NodeLatencyStats`).
#[derive(Clone, Copy, Debug)]
struct NodeLatency {
    ready_at: SimTime,
    drained_at: SimTime,
}

#[derive(Clone, Debug)]
pub(super) struct Accumulator {
    config: Arc<ProducerSettings>,
    pub(super) batches: Batches,
    topics: SortedMap<Arc<str>, TopicInfo>,
    available_memory: u64,
    /// Partitions that have a batch in flight and can't have another (`max.in.flight.requests.per.connection=1`).
    muted: SortedSet<TopicPartition>,
    /// Where each broker's next drain starts, as an index into the partitions that it leads.
    drain_index: SortedMap<i32, usize>,
    latencies: SortedMap<i32, NodeLatency>,
    /// Everything must be sent now, because the producer is closing or its transaction is ending.
    pub(super) closed: bool,
    /// `flush` is waiting for all the batches with IDs below this one.
    flushing: Option<BatchId>,
    /// Whether a retry or a split may have put a batch ahead of an older one.
    pub(super) is_reordered: bool,
}

/// Returns the values that are waiting for a retry, in the order that each partition will send them.
pub fn retry_queue(producer: &super::Producer) -> impl Iterator<Item = &bytes::Bytes> {
    let Accumulator { topics, batches, .. } = &producer.accumulator;
    let queued = topics.values().flat_map(|topic| topic.queues.values()).flat_map(Vector::iter);
    let failed = queued.map(|id| batches.get(*id)).filter(|batch| batch.attempts > 0);
    failed.flat_map(|batch| batch.records().iter()).filter_map(|record| record.value.as_ref())
}

/// The result of an append.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AppendResult {
    ExistingBatch {
        partition: i32,
        full: bool,
    },
    NewBatch {
        partition: i32,
        full: bool,
    },
    /// There is no memory for a new batch.
    NoMemory,
}

/// The brokers that have data ready to send (`ReadyCheckResult`).
#[derive(Debug, Default)]
pub(super) struct ReadyCheckResult {
    pub(super) nodes: SortedSet<i32>,
    /// When the next batch will become ready just by waiting.
    pub(super) next_check: Option<SimTime>,
    /// Topics with batches queued for a partition whose leader is unknown.
    pub(super) unknown_leader_topics: SortedSet<Arc<str>>,
}

impl Accumulator {
    pub(super) fn new(config: Arc<ProducerSettings>) -> Self {
        Self {
            available_memory: config.buffer_memory,
            config,
            batches: Batches::default(),
            topics: SortedMap::new(),
            muted: SortedSet::new(),
            drain_index: SortedMap::new(),
            latencies: SortedMap::new(),
            closed: false,
            flushing: None,
            is_reordered: false,
        }
    }

    pub(super) fn available_memory(&self) -> u64 {
        self.available_memory
    }

    /// Returns `batch.size`. Both 0 and 1 mean one record per batch.
    fn batch_size(&self) -> usize {
        self.config.batch_size.max(1)
    }

    /// Returns the number of bytes that a new batch for this record would reserve.
    pub(super) fn size_for(&self, record: &Record) -> usize {
        (HEADER_LEN + size_upper_bound(record)).max(self.batch_size())
    }

    /// Appends a record to a batch, using the partitioner if no partition is given. Returns `NoMemory` if the record
    /// needs a new batch and either memory is short or other records are ahead of it (`may_start_batch` is false).
    pub(super) fn append(
        &mut self,
        topic_name: &Arc<str>,
        (partition, record, sent_at): (Option<i32>, &Record, SimTime),
        may_start_batch: bool,
        metadata: &Metadata,
        now: SimTime,
        rng: &mut Rng,
    ) -> AppendResult {
        let batch_size = self.batch_size();
        let size = self.size_for(record);
        let topic = self.topics.entry(topic_name.clone()).or_default();

        // A record without a partition goes to the sticky partition, so that such records fill one batch at a time.
        let mut index = partition.unwrap_or_else(|| topic.partitioner.current_partition(topic_name, metadata, rng));
        if partition.is_none() && all_full(topic.queues.get(&index), &self.batches) {
            // Complete a partition switch that was waiting for the batch to fill.
            topic.partitioner.count_appended_bytes(0, true, batch_size, topic_name, metadata, rng);
            index = topic.partitioner.current_partition(topic_name, metadata, rng);
        }
        if !topic.used_partitions.contains(&index) {
            topic.used_partitions.insert(index);
        }

        // Only a new batch needs memory, so a record that fits in the last batch doesn't wait for any.
        let last = topic.queues.get(&index).and_then(Vector::last).copied();
        let size_before = last.map_or(0, |last| self.batches.get(last).estimated_size());
        let joined = last.filter(|last| self.batches.get_mut(*last).try_append(record, sent_at));
        let (batch, size_before) = match joined {
            Some(last) => (last, size_before),
            None if may_start_batch && self.available_memory >= size as u64 => {
                (self.start_batch(TopicPartition::new(topic_name.clone(), index), record, sent_at, size, now), 0)
            }
            None => return AppendResult::NoMemory,
        };

        // The sticky partitioner decides when to switch partitions by counting the bytes that it has placed.
        let topic = self.topics.get_mut(topic_name).expect("the topic was added above");
        let size_after = self.batches.get(batch).estimated_size();
        let full = self.batches.get(batch).is_full();
        if partition.is_none() {
            topic.partitioner.count_appended_bytes(
                size_after - size_before,
                full,
                batch_size,
                topic_name,
                metadata,
                rng,
            );
        }

        // A batch with another one after it takes no more records, so it counts as full.
        let full = full || topic.queues[&index].len() > 1;
        let partition = index;
        if joined.is_some() {
            AppendResult::ExistingBatch { partition, full }
        } else {
            AppendResult::NewBatch { partition, full }
        }
    }

    /// Starts a batch of `size` bytes with a record.
    fn start_batch(
        &mut self,
        tp: TopicPartition,
        record: &Record,
        sent_at: SimTime,
        size: usize,
        now: SimTime,
    ) -> BatchId {
        let ratio = self.topics.get(&tp.topic).and_then(|topic| topic.compression_ratio).unwrap_or(1.0);
        let codec = Codec { compression: self.config.compression, level: self.config.compression_level() };
        let mut batch = Batch::new(tp.clone(), codec, ratio, size, now);

        batch.memory = size as u64;
        self.available_memory -= size as u64;

        assert!(batch.try_append(record, sent_at), "an empty batch accepts any record");
        let id = self.batches.add(batch);
        self.queue_mut(&tp).push_back(id);
        id
    }

    /// Finds the brokers with a batch that's ready to send, such as one that is full or has waited for `linger.ms`.
    /// `exhausted` means that a `send` is waiting for memory. Also updates the queue sizes for the partitioner.
    pub(super) fn ready(&mut self, metadata: &Metadata, exhausted: bool, now: SimTime) -> ReadyCheckResult {
        let mut ready = ReadyCheckResult::default();
        for (name, topic) in &self.topics {
            let known = metadata.topic(name);
            for (index, queue) in &topic.queues {
                let Some(first) = queue.front().copied() else { continue };
                let Some((leader, epoch)) = known.and_then(|known| metadata.leader_in(known, *index)) else {
                    ready.unknown_leader_topics.insert(name.clone());
                    continue;
                };

                // A retry can skip its backoff if the partition has a new leader epoch.
                self.batches.update_leader_epoch(first, (epoch >= 0).then_some(epoch));
                let batch = self.batches.get(first);
                if ready.nodes.contains(&leader) || self.muted.contains(&batch.partition) {
                    continue;
                }

                // The retry backoff takes precedence over every reason to send early.
                let is_sendable = queue.len() > 1 || batch.is_full() || exhausted || self.skips_linger();
                let at = match batch.backoff_deadline().filter(|until| *until > now) {
                    Some(until) => until,
                    None if is_sendable => now,
                    None => batch.linger_deadline(self.config.linger),
                };
                if at <= now {
                    ready.nodes.insert(leader);
                } else {
                    ready.next_check = earlier(ready.next_check, Some(at));
                }
            }
        }

        if self.config.adaptive_partitioning {
            self.update_queue_sizes(metadata);
        }
        ready
    }

    /// Reports queue sizes to the partitioners, once every partition has a queue. Leaves out partitions that have no
    /// leader or a stalled one.
    fn update_queue_sizes(&mut self, metadata: &Metadata) {
        for (name, topic) in self.topics.iter_mut() {
            let known = metadata.topic(name).filter(|known| topic.used_partitions.len() >= known.partitions.len());
            topic.partitioner.set_queue_sizes(known.map(|known| {
                let size = |(index, queue): (&i32, &Vector<BatchId>)| {
                    let latency = || self.latencies.get(&metadata.leader_in(known, *index)?.0);
                    (*index, (!is_slow(latency, &self.config)).then_some(queue.len() as u32))
                };
                let sizes = topic.queues.iter().map(size).collect();
                QueueSizes { used: topic.used_partitions.clone(), available: known.available.clone(), sizes }
            }));
        }
    }

    /// Records whether a broker with ready data can accept it.
    pub(super) fn update_node_latency(&mut self, node: i32, can_drain: bool, now: SimTime) {
        let latency = self.latencies.entry(node).or_insert(NodeLatency { ready_at: now, drained_at: now });
        latency.ready_at = now;
        if can_drain {
            latency.drained_at = now;
        }
    }

    /// Takes the first batch from each of a node's partitions, up to `max.request.size`, starting where the last drain
    /// stopped.
    pub(super) fn drain(
        &mut self,
        node: i32,
        metadata: &Metadata,
        now: SimTime,
        mut manager: Option<&mut TransactionManager>,
    ) -> Vec<BatchId> {
        let partitions = metadata.led_by(node);
        let mut drained = Vec::new();
        let mut size = 0;
        if partitions.is_empty() {
            return drained;
        }

        let start = self.drain_index.get(&node).map_or(0, |start| start % partitions.len());
        // A complete drain ends at the partition before its first.
        self.drain_index.insert(node, start.checked_sub(1).unwrap_or(partitions.len() - 1));
        let queued = self.queued_positions(node, metadata);
        let (earlier, later) = queued.split_at(queued.partition_point(|at| *at < start));

        for &at in later.iter().chain(earlier) {
            let tp = &partitions[at];
            let Some(first) = self.queue(tp).and_then(Vector::front).copied() else { continue };
            if self.muted.contains(tp) {
                continue;
            }

            self.batches.update_leader_epoch(first, metadata.leader_epoch(&tp.topic, tp.partition));
            let batch = self.batches.get(first);
            if batch.backoff_deadline().is_some_and(|until| until > now) {
                continue;
            }

            // The first batch is exempt from the size limit. Otherwise, an oversized batch could never be sent.
            let exceeds_limit = size + batch.estimated_size() > self.config.max_request_size && !drained.is_empty();
            // Kafka ends the drain here, and starts the next one at this partition.
            if exceeds_limit || manager.as_ref().is_some_and(|manager| manager.should_stop_drain(tp, batch)) {
                self.drain_index.insert(node, at);
                break;
            }

            // A retry keeps its sequence number. With a new one, the leader couldn't recognize it as a duplicate.
            if let Some(manager) = manager.as_mut().filter(|_| !batch.has_sequence()) {
                manager.assign_sequence(tp, first, &mut self.batches);
            }

            self.dequeue(tp);
            self.close_batch(first);
            size += self.batches.get(first).estimated_size();
            drained.push(first);
        }

        drained
    }

    /// Returns where the partitions with queued batches are in the list of a node's partitions, in order.
    fn queued_positions(&self, node: i32, metadata: &Metadata) -> Vec<usize> {
        let led = metadata.led_by(node);
        let mut positions = Vec::new();
        for (name, topic) in &self.topics {
            let Some(known) = metadata.topic(name) else { continue };

            // The list is sorted by topic and partition, so each topic's partitions are one contiguous range.
            let first = led.partition_point(|tp| tp.topic < *name);
            let mut topic_partitions = &led[first..];
            if topic_partitions.last().is_some_and(|last| last.topic != *name) {
                topic_partitions = &topic_partitions[..topic_partitions.partition_point(|tp| tp.topic == *name)];
            }

            let is_led = |index: &&i32| known.partitions.get(**index as usize).is_some_and(|it| it.0 == node);
            let position = |index: &i32| first + topic_partitions.partition_point(|tp| tp.partition < *index);
            positions.extend(topic.queues.keys().filter(is_led).map(position));
        }

        positions
    }

    /// Removes a partition's first queued batch.
    fn dequeue(&mut self, tp: &TopicPartition) -> Option<BatchId> {
        let queues = &mut self.topics.get_mut(&tp.topic)?.queues;
        match queues.get_mut(&tp.partition)? {
            queue if queue.len() > 1 => queue.pop_front(),
            _ => queues.remove(&tp.partition)?.front().copied(),
        }
    }

    /// Closes a batch to new records, and updates its topic's estimated compression ratio.
    fn close_batch(&mut self, id: BatchId) {
        let batch = self.batches.get_mut(id);
        let topic = batch.partition.topic.clone();

        // The estimate worsens quickly and improves slowly, because an optimistic one lets batches grow too large.
        if let (Some(observed), true) = (batch.close(), self.config.compression != Compression::None) {
            let ratio = self.topics.entry(topic).or_default().compression_ratio.get_or_insert(1.0);
            *ratio = if observed > *ratio {
                observed.max(*ratio + RATIO_DETERIORATE_STEP)
            } else {
                observed.max(*ratio - RATIO_IMPROVING_STEP)
            };
        }
    }

    pub(super) fn mute(&mut self, partition: &TopicPartition) {
        self.muted.insert(partition.clone());
    }

    pub(super) fn unmute(&mut self, partition: &TopicPartition) {
        self.muted.remove(partition);
    }

    /// Requeues a batch for a retry, in sequence order and ahead of the batches that were never sent.
    pub(super) fn reenqueue(&mut self, id: BatchId, now: SimTime, rng: &mut Rng) {
        let backoff = self.config.common.retry_backoff;
        let max = self.config.common.retry_backoff_max;
        let batch = self.batches.get_mut(id);
        let wait = exponential_backoff(batch.attempts + 1, backoff, max, rng);
        batch.mark_reenqueued(now, wait);
        self.insert_in_sequence_order(id);
    }

    /// Inserts a batch after the queued retries with lower sequence numbers. Without idempotence, it goes first.
    fn insert_in_sequence_order(&mut self, id: BatchId) {
        let batch = self.batches.get(id);
        let tp = batch.partition.clone();
        let sequence = batch.stamp().base_sequence;
        let has_sequence = batch.has_sequence();
        let comes_before = |other: &BatchId| {
            let other = self.batches.get(*other);
            has_sequence && other.has_sequence() && other.stamp().base_sequence < sequence
        };

        let at = self.queue(&tp).map_or(0, |queue| queue.iter().take_while(|other| comes_before(other)).count());
        self.queue_mut(&tp).insert(at, id);
        self.is_reordered = true;
    }

    /// Splits and requeues a batch that the broker rejected as too large (`splitAndReenqueue`). The new batches have no
    /// attempts and reserve no memory. Returns their IDs in order.
    pub(super) fn split(&mut self, id: BatchId) -> Vec<BatchId> {
        let original = self.batches.remove(id).expect("the batch to split exists");
        self.available_memory += original.memory;

        // Go back to a pessimistic estimate, so that the next batches are unlikely to need splitting too.
        let ratio = original.compression_ratio().max(1.0);
        self.topics.entry(original.partition.topic.clone()).or_default().compression_ratio = Some(ratio);

        let parts = original.split(self.batch_size(), ratio);
        let ids: Vec<BatchId> = parts.into_iter().map(|part| self.batches.add(part)).collect();

        // The parts have new IDs, and a flush that was waiting for the original must wait for them.
        if self.flushing.is_some() {
            self.flushing = Some(self.batches.next_id());
        }

        for id in ids.iter().rev() {
            self.insert_in_sequence_order(*id);
        }
        ids
    }

    /// Returns whether batches should be sent without lingering.
    pub(super) fn skips_linger(&self) -> bool {
        self.closed || self.flushing.is_some()
    }

    /// Makes all the current batches ready, full or not.
    pub(super) fn flush(&mut self) {
        self.flushing = (!self.batches.is_empty()).then(|| self.batches.next_id());
    }

    /// Removes a batch and frees its memory.
    pub(super) fn remove(&mut self, id: BatchId) -> Option<Arc<Batch>> {
        let batch = self.batches.remove(id)?;
        self.available_memory += batch.memory;

        self.is_reordered &= !self.batches.is_empty();
        if self.flushing.is_some_and(|end| self.batches.ids().next().is_none_or(|first| first >= end)) {
            self.flushing = None;
        }

        Some(batch)
    }

    /// Dequeues and returns the batches that have reached `delivery.timeout.ms`, along with the next expiration time.
    pub(super) fn expire(&mut self, now: SimTime) -> (Vec<BatchId>, Option<SimTime>) {
        let timeout = self.config.delivery_timeout();
        let mut expired = Vec::new();
        let mut next = None;
        let mut expired_counts = Vec::new();
        for (name, topic) in &self.topics {
            for (index, queue) in &topic.queues {
                let deadline = |id: &BatchId| self.batches.get(*id).created_at + timeout;
                let expired_count = queue.iter().take_while(|id| deadline(id) <= now).count();
                next = earlier(next, queue.get(expired_count).map(deadline));
                if expired_count > 0 {
                    expired_counts.push((TopicPartition::new(name.clone(), *index), expired_count));
                }
            }
        }

        for (tp, expired_count) in expired_counts {
            expired
                .extend((0..expired_count).map(|_| self.dequeue(&tp).expect("the expired batches were counted above")));
        }

        (expired, next)
    }

    /// Empties every queue when nothing more can be sent. Returns the IDs of all the batches.
    pub(super) fn abort(&mut self) -> Vec<BatchId> {
        for topic in self.topics.values_mut() {
            topic.queues.clear();
        }
        self.batches.ids().collect()
    }

    /// Dequeues the batches that were never sent (`abortUndrainedBatches`).
    pub(super) fn take_unsent(&mut self) -> Vec<BatchId> {
        let Self { topics, batches, .. } = self;
        let mut unsent = Vec::new();
        for topic in topics.values_mut() {
            topic.queues.retain(|_, queue| {
                unsent.extend(queue.iter().filter(|id| !batches.get(**id).has_sequence()));
                queue.retain(|id| batches.get(*id).has_sequence());
                !queue.is_empty()
            });
        }

        unsent.sort();
        unsent
    }

    /// Returns whether any batch is queued.
    pub(super) fn has_undrained(&self) -> bool {
        self.topics.values().any(|topic| !topic.queues.is_empty())
    }

    /// Returns each partition's queue length.
    pub(super) fn queues(&self) -> impl Iterator<Item = (TopicPartition, usize)> {
        self.topics.iter().flat_map(|(name, topic)| {
            let len = |index: &i32| topic.queues.get(index).map_or(0, Vector::len);
            topic.used_partitions.iter().map(move |index| (TopicPartition::new(name.clone(), *index), len(index)))
        })
    }

    pub(super) fn queue(&self, tp: &TopicPartition) -> Option<&Vector<BatchId>> {
        self.topics.get(&tp.topic)?.queues.get(&tp.partition)
    }

    fn queue_mut(&mut self, tp: &TopicPartition) -> &mut Vector<BatchId> {
        self.topics.entry(tp.topic.clone()).or_default().queues.entry(tp.partition).or_default()
    }
}

/// Returns whether a queue is empty or its last batch is full.
fn all_full(queue: Option<&Vector<BatchId>>, batches: &Batches) -> bool {
    queue.and_then(|queue| queue.last()).is_none_or(|last| batches.get(*last).is_full())
}

/// Returns whether a broker with ready data has accepted nothing for `partitioner.availability.timeout.ms`.
fn is_slow<'a>(latency: impl FnOnce() -> Option<&'a NodeLatency>, config: &ProducerConfig) -> bool {
    let timeout = config.availability_timeout;
    timeout.0 > 0 && latency().is_some_and(|latency| latency.ready_at.since(latency.drained_at) > timeout)
}
