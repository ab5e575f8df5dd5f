//! The records that a producer has neither delivered nor failed, and what they're waiting for.

use super::txn_sender::TxnRequestState;
use super::{Producer, ProducerRequestContext};
use crate::base::{SimDuration, SimTime, TopicPartition};
use crate::client::waits::{Addresses, BrokerWait, ClientWait, RefreshTrigger};
use terrarium_protocol::network::ConnectionWait;

/// A view of a producer's unfinished records.
#[derive(Clone, Copy, Debug)]
pub struct WaitingWrites<'a>(pub &'a Producer);

impl<'a> WaitingWrites<'a> {
    /// Returns when `send` was called for each record.
    pub fn send_times(self) -> impl Iterator<Item = SimTime> + 'a {
        let batched = self.0.accumulator.batches.newest_first().flat_map(|batch| batch.send_times());
        batched.chain(self.0.blocked_sends.iter().map(|send| send.since))
    }

    /// Returns when `send` was called for the oldest record, and the record's partition if it's in a batch.
    pub fn oldest(self) -> Option<(SimTime, Option<&'a TopicPartition>)> {
        let batch = self.0.accumulator.batches.oldest();
        let batched = batch.and_then(|batch| Some((batch.send_times().next()?, Some(&batch.partition))));
        let blocked = self.0.blocked_sends.front().map(|send| (send.since, None));
        batched.into_iter().chain(blocked).min_by_key(|(since, _)| *since)
    }

    /// Returns when the oldest unfinished batch of a partition was created, and whether it has been retried.
    pub fn oldest_in(self, tp: &TopicPartition) -> Option<(SimTime, bool)> {
        let accumulator = &self.0.accumulator;
        let queues = self.0.in_flight.get(tp).into_iter().chain(accumulator.queue(tp));
        let batches = queues.filter_map(|queue| accumulator.batches.find(*queue.front()?));
        batches.map(|batch| (batch.created_at, batch.attempts > 0)).min()
    }

    /// Returns whether the next batch to send to a partition has been sent before.
    pub fn has_retry_queued(self, tp: &TopicPartition) -> bool {
        let accumulator = &self.0.accumulator;
        let next = accumulator.queue(tp).and_then(|queue| accumulator.batches.find(*queue.front()?));
        next.is_some_and(|batch| batch.attempts > 0)
    }

    /// If the application is blocked in a transactional call, such as `initTransactions`, returns when it started.
    pub fn blocking_call(self) -> Option<SimTime> {
        self.0.calls.in_progress.map(|(.., since)| since)
    }

    /// Returns the partitions that have a batch in flight.
    pub fn in_flight(self) -> impl Iterator<Item = &'a TopicPartition> {
        self.0.in_flight.iter().filter(|(_, batches)| !batches.is_empty()).map(|(tp, _)| tp)
    }

    /// Returns what it needs to write to a partition.
    pub fn partition(self, tp: &TopicPartition) -> ClientWait {
        let producer = self.0;
        if self.is_buffer_full()
            && self.oldest_in(tp).is_none()
            && let Some((oldest, _)) = producer.oldest_batch()
        {
            return ClientWait::Buffer(oldest.clone());
        }
        if !matches!(producer.txn_request, TxnRequestState::Idle) {
            return ClientWait::Transaction;
        }

        // A request that is still in flight keeps the later batches waiting, even if the leader has changed.
        let has_batch = |context: &ProducerRequestContext| match context {
            ProducerRequestContext::Produce(batches) => batches.iter().any(|batch| batch.partition == *tp),
            ProducerRequestContext::Transactional(_) => false,
        };
        let leader = self.known_leader(tp);
        let in_flight = producer.net.node_with(has_batch).filter(|_| producer.manager.is_some() || leader.is_none());
        match in_flight.or(leader) {
            Some(broker) => ClientWait::Leader(producer.net.broker_wait(broker)),
            None => ClientWait::Metadata,
        }
    }

    /// Returns the setting whose limit made its latest records fail, if one did.
    pub fn exceeded_limit(self) -> Option<&'static str> {
        self.0.exceeded_limit
    }

    pub fn is_throttled(self) -> bool {
        self.0.net.broker_waits().any(|wait| matches!(wait.connection, ConnectionWait::Throttle { .. }))
    }

    pub fn addresses(self) -> Addresses<'a> {
        self.0.net.addresses()
    }

    /// Returns the broker that sent its latest metadata.
    pub fn informant(self) -> Option<i32> {
        self.0.net.informant()
    }

    /// Returns a partition's leader, according to its metadata.
    pub fn known_leader(self, tp: &TopicPartition) -> Option<i32> {
        self.0.net.metadata().leader(&tp.topic, tp.partition).map(|(leader, _)| leader)
    }

    /// Returns what made it ask for the metadata that named a partition's new leader.
    pub fn leader_trigger(self, tp: &TopicPartition) -> Option<&'a RefreshTrigger> {
        self.0.net.metadata().leader_trigger(tp)
    }

    /// Returns the broker that it's asking for metadata.
    pub fn metadata_source(self) -> Option<BrokerWait> {
        self.0.net.metadata_source()
    }

    /// Returns the broker that has its transactional request.
    pub fn transaction_source(self) -> Option<BrokerWait> {
        self.0.net.lookup_source(|context| matches!(context, ProducerRequestContext::Transactional(_)))
    }

    pub fn next_metadata_refresh(self) -> SimTime {
        self.0.net.metadata_due_at()
    }

    /// Returns how many partitions its metadata has for a topic.
    pub fn known_partitions(self, topic: &str) -> Option<usize> {
        self.0.net.metadata().topic(topic).map(|topic| topic.partitions.len())
    }

    /// Returns whether a `send` call is waiting for room in the buffer.
    pub fn is_buffer_full(self) -> bool {
        self.0.blocked_sends.iter().any(|send| send.memory_since.is_some())
    }

    /// If a steady workload is blocked in `send`, returns since when, and the usual interval between its records.
    pub fn blocked_workload(self) -> Option<(SimTime, SimDuration)> {
        let send = self.0.blocked_sends.iter().find(|send| send.is_from_workload)?;
        Some((send.since, self.0.workload()?.interval?))
    }
}
