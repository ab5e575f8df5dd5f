//! Sends a leader's ISR changes to the controller (Kafka's `AlterPartitionManager`, KIP-497).
//!
//! The leader sees the followers' fetches, so it knows which of them are in sync. But the controller elects the next
//! leader from the ISR, so a change only counts once the controller has committed it:
//!
//! 1. The leader proposes a new ISR. It *expands* the ISR when a fetch shows that a follower has caught up. It
//!    *shrinks* the ISR when a periodic check finds that a follower hasn't caught up for `replica.lag.time.max.ms`.
//! 2. It sends AlterPartition with the leader epoch and partition epoch that the proposal is based on. The change is
//!    now *pending*, and the high watermark waits for the members of both the old and the new ISR.
//! 3. The controller commits the change and bumps the partition epoch. The leader learns of it from the response or
//!    from the metadata log, whichever arrives first.
//!
//! A leader that's cut off from the cluster therefore can't remove its followers from the ISR. Its high watermark
//! stops, so it can't acknowledge `acks=all` writes that its successor won't have.
//!
//! Only one AlterPartition request is in flight at a time. Changes that come up in the meantime are batched into the
//! next request. The controller rejects any change with a stale partition epoch, and the broker then picks up the
//! current state from the metadata log.

use super::{Broker, Serving};
use crate::base::{ConnId, Countdown, SimDuration, SimTime, SortedMap, TopicPartition, earlier};
use crate::machine::events::MachineEvent;
use crate::machine::{Input, Mutant};
use crate::network::ControllerChannel;
use crate::network::controller_channel::{ActiveController, ChannelEvent};
use crate::wire::messages::alter_partition_request::{BrokerState, PartitionData, TopicData};
use crate::wire::messages::{AlterPartitionRequest, AlterPartitionResponse, alter_partition_response};
use crate::wire::{ApiKey, BrokerId, ErrorCode, RequestKind, ResponseKind};
use std::sync::Arc;
use terrarium_protocol::network::{ConnectionWait, controller_channel};

/// The delay before retrying after a top-level error.
const RETRY_BACKOFF: SimDuration = SimDuration::from_millis(50);

/// A proposed ISR change.
#[derive(Clone, Debug)]
struct ProposedChange {
    topic_id: uuid::Uuid,
    leader_epoch: i32,
    partition_epoch: i32,
    isr: Vec<i32>,
    is_shrink: bool,
    /// The broker epochs of the replicas in `isr`, or -1 if unknown.
    epochs: Vec<i64>,
}

type ProposedChanges = SortedMap<TopicPartition, ProposedChange>;

/// The queued and in-flight ISR changes.
#[derive(Clone, Debug)]
pub(super) struct AlterPartitions {
    /// Keeps each request's changes so that the response handler can check which are still current.
    channel: ControllerChannel<ProposedChanges>,
    unsent: ProposedChanges,
    in_flight: bool,
    not_before: SimTime,
    counts: IsrChanges,
}

/// The counts behind `IsrShrinksPerSec` and `IsrExpandsPerSec`. They leave out what the controller changes on its own.
#[derive(Clone, Copy, Debug, Default)]
pub struct IsrChanges {
    pub shrinks: u64,
    pub expansions: u64,
}

pub fn isr_changes(broker: &Broker) -> IsrChanges {
    broker.alter_partitions.counts
}

/// Returns the controller that a leader is sending its ISR changes to.
pub fn isr_change_wait(broker: &Broker) -> Option<(i32, ConnectionWait)> {
    controller_channel::controller_wait(&broker.alter_partitions.channel)
}

impl AlterPartitions {
    pub(super) fn new(broker: i32, request_timeout: SimDuration) -> Self {
        Self {
            channel: ControllerChannel::new(broker, request_timeout, None),
            unsent: SortedMap::new(),
            in_flight: false,
            not_before: SimTime::ZERO,
            counts: IsrChanges::default(),
        }
    }

    pub(super) fn is_settled(&self, leader: &ActiveController) -> bool {
        self.channel.is_settled(leader)
    }

    pub(super) fn owns(&self, conn: ConnId) -> bool {
        self.channel.owns(conn)
    }

    pub(super) fn next_deadline(&self, leader: &ActiveController) -> Option<SimTime> {
        let retry = (!self.unsent.is_empty() && !self.in_flight).then_some(self.not_before);
        earlier(self.channel.next_deadline(leader), retry)
    }

    /// Cancels a change that hasn't been sent yet.
    pub(super) fn cancel(&mut self, tp: &TopicPartition) {
        self.unsent.remove(tp);
    }

    pub(super) fn close(&mut self, ctx: &mut crate::machine::Ctx<'_>) {
        self.channel.close(ctx);
    }
}

impl Broker {
    /// Asks the controller to expand or shrink the ISR of a partition that this broker leads, with AlterPartition.
    pub(super) fn alter_isr(&mut self, tp: &TopicPartition, isr: Vec<i32>, serving: &mut Serving<'_, '_>) {
        let Some(broker_epoch) = self.lifecycle.epoch() else { return };
        let Some(partition) = self.partitions.get_mut(tp) else { return };
        let Some(leader) = partition.leader() else { return };

        let current = &partition.metadata.isr;
        debug_assert!(
            leader.pending_isr.as_ref().is_none_or(|pending| *pending == isr),
            "only one ISR change is pending at a time"
        );
        debug_assert!(isr.len() != current.len(), "an ISR change is either a shrink or an expansion");
        debug_assert!(
            isr.iter().all(|replica| current.contains(replica) || leader.followers.contains_key(replica)),
            "only a follower can join the ISR"
        );
        debug_assert!(isr.contains(&self.id) || !current.contains(&self.id), "a leader never removes itself");

        // The broker epochs let the controller reject a follower that has restarted since its last fetch, and so may no
        // longer have the records that it reported (KIP-903).
        let epoch_of = |replica: &i32| {
            let fetch_epoch = leader.followers.get(replica).and_then(|follower| follower.broker_epoch);
            let registered = || self.metadata.brokers().registration(*replica).map(|broker| broker.epoch);
            match self.zookeeper {
                Some(_) => -1,
                None if *replica == self.id => broker_epoch,
                None => fetch_epoch.or_else(registered).unwrap_or(-1),
            }
        };
        let change = ProposedChange {
            topic_id: partition.topic_id,
            leader_epoch: partition.metadata.leader_epoch,
            partition_epoch: partition.metadata.partition_epoch,
            epochs: isr.iter().map(epoch_of).collect(),
            is_shrink: isr.len() < current.len(),
            isr: isr.clone(),
        };

        partition.set_pending_isr(Some(isr));
        self.alter_partitions.unsent.insert(tp.clone(), change);
        self.last_poll = None;
        self.send_alter_partition(serving);
    }

    /// Sends the queued changes, unless a request is already in flight.
    pub(super) fn send_alter_partition(&mut self, serving: &mut Serving<'_, '_>) {
        let manager = &mut self.alter_partitions;
        let now = serving.ctx.now();

        if let Some(epoch) = self.lifecycle.epoch()
            && !manager.in_flight
            && !manager.unsent.is_empty()
            && manager.not_before <= now
        {
            let sent = std::mem::take(&mut manager.unsent);
            manager.in_flight = true;
            let body = RequestKind::AlterPartition(alter_partition_request(self.id, epoch, &sent));
            manager.channel.enqueue(sent, ApiKey::AlterPartition, body, now);
        }

        let events = self.alter_partitions.channel.poll(serving.leader, serving.ctx);
        self.handle_alter_partition_events(events, serving);
    }

    pub(super) fn handle_alter_partition_input(&mut self, input: Input, serving: &mut Serving<'_, '_>) {
        let events = self.alter_partitions.channel.handle(input, serving.ctx);
        self.handle_alter_partition_events(events, serving);
    }

    fn handle_alter_partition_events(
        &mut self,
        events: Vec<ChannelEvent<ProposedChanges>>,
        serving: &mut Serving<'_, '_>,
    ) {
        for event in events {
            let ChannelEvent::Answered(sent, response) = event else { continue };
            let ResponseKind::AlterPartition(body) = &response.body else { continue };
            debug_assert!(self.alter_partitions.in_flight, "a response belongs to the request in flight");
            self.alter_partitions.in_flight = false;

            if ErrorCode(body.error_code) == ErrorCode::NONE {
                for (tp, change) in sent {
                    if let Some(data) = find_partition_response(body, &change, tp.partition) {
                        self.handle_isr_response(&tp, &change, data, serving);
                    }
                }
            } else {
                // After a top-level error such as `STALE_BROKER_EPOCH`, retry every change after a backoff.
                let unsent = &mut self.alter_partitions.unsent;
                for (tp, change) in sent {
                    unsent.entry(tp).or_insert(change);
                }
                self.alter_partitions.not_before = serving.ctx.after(RETRY_BACKOFF);
            }

            self.send_alter_partition(serving);
        }
    }

    /// Applies the controller's response to a change (`handleAlterPartitionUpdate`, `handleAlterPartitionError`).
    fn handle_isr_response(
        &mut self,
        tp: &TopicPartition,
        change: &ProposedChange,
        data: &alter_partition_response::PartitionData,
        serving: &mut Serving<'_, '_>,
    ) {
        if ErrorCode(data.error_code) == ErrorCode::NONE {
            let counts = &mut self.alter_partitions.counts;
            *(if change.is_shrink { &mut counts.shrinks } else { &mut counts.expansions }) += 1;
        }

        let Some(partition) = self.partitions.get_mut(tp) else { return };
        let is_pending = partition.leader().is_some_and(|leader| leader.pending_isr.as_ref() == Some(&change.isr));
        let current = &partition.metadata;
        if !is_pending
            || (current.leader_epoch, current.partition_epoch) != (change.leader_epoch, change.partition_epoch)
        {
            // The metadata log delivered a newer state first.
            return;
        }

        match ErrorCode(data.error_code) {
            ErrorCode::NONE => {
                if data.partition_epoch < partition.metadata.partition_epoch {
                    return;
                }

                let mut metadata = (*partition.metadata).clone();
                metadata.isr = data.isr.iter().map(|id| id.0).collect();
                metadata.partition_epoch = data.partition_epoch;
                if let Some(state) = crate::cluster::LeaderRecoveryState::from_value(data.leader_recovery_state) {
                    metadata.leader_recovery_state = state;
                }
                partition.metadata = Arc::new(metadata);
                partition.log_isr_update(tp, serving.ctx);
                partition.set_pending_isr(None);

                // After a shrink, the remaining replicas may already have records that were waiting for the removed
                // one.
                self.wake_partition(tp);
                self.advance_high_watermark(tp, serving);
                self.complete_delayed_requests(serving);
            }
            // These errors guarantee that the change wasn't applied, so it's safe to go back to the committed ISR.
            ErrorCode::OPERATION_NOT_ATTEMPTED | ErrorCode::INELIGIBLE_REPLICA => partition.set_pending_isr(None),
            // The leader's view may be out of date, and an earlier attempt may have been applied. Keep the change
            // pending until the metadata log delivers the current state.
            ErrorCode::FENCED_LEADER_EPOCH
            | ErrorCode::INVALID_UPDATE_VERSION
            | ErrorCode::NEW_LEADER_ELECTED
            | ErrorCode::INVALID_REQUEST
            | ErrorCode::UNKNOWN_TOPIC_ID
            | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {}
            _ => self.alter_isr(tp, change.isr.clone(), serving),
        }
    }

    /// Injects the [`Mutant::IsrShrinksAlone`] bug.
    fn shrink_without_controller(&mut self, tp: &TopicPartition, isr: Vec<i32>, serving: &mut Serving<'_, '_>) {
        let partition = self.partitions.get_mut(tp).expect("the partition exists");
        Arc::make_mut(&mut partition.metadata).isr = isr;
        self.wake_partition(tp);
        self.advance_high_watermark(tp, serving);
        self.complete_delayed_requests(serving);
    }

    /// Shrinks the ISRs by proposing to remove followers that lag for `replica.lag.time.max.ms` (`maybeShrinkIsr`).
    pub(super) fn shrink_isrs(&mut self, serving: &mut Serving<'_, '_>) {
        let mut shrunk = Vec::new();
        for (tp, partition) in self.partitions.iter() {
            let Some(log) = serving.disk.log(tp).filter(|_| partition.leader().is_some()) else { continue };
            let isr = self.with_leader_context(serving.ctx.now(), |context| partition.shrunk_isr(log, context));
            if let Some(isr) = isr {
                partition.log_isr_shrink(tp, log, &isr, serving.ctx);
                self.report_lagging_followers(tp, &isr, serving);
                shrunk.push((tp.clone(), isr));
            }
        }

        for (tp, isr) in shrunk {
            if serving.ctx.is_mutant(Mutant::IsrShrinksAlone) {
                self.shrink_without_controller(&tp, isr, serving);
                continue;
            }
            self.alter_isr(&tp, isr, serving);
        }
    }

    fn report_lagging_followers(&self, tp: &TopicPartition, new_isr: &[i32], serving: &mut Serving<'_, '_>) {
        let Some(partition) = self.partition(tp) else { return };
        let lag_time_max = self.config.replica_lag_time_max;

        for id in partition.metadata.isr.iter().filter(|id| !new_isr.contains(id)) {
            let caught_up = partition.leader().and_then(|leader| leader.followers.get(id)?.last_caught_up);
            let since = caught_up.unwrap_or(serving.ctx.now());
            MachineEvent::FollowerLagged(tp.clone(), *id, Countdown { since, until: since + lag_time_max })
                .report(serving.ctx);
        }
    }
}

fn alter_partition_request(broker: i32, epoch: i64, changes: &ProposedChanges) -> AlterPartitionRequest {
    let mut topics: SortedMap<uuid::Uuid, Vec<PartitionData>> = SortedMap::new();
    for (tp, change) in changes {
        let state = |(replica, epoch): (&i32, &i64)| {
            BrokerState::default().with_broker_id(BrokerId(*replica)).with_broker_epoch(*epoch)
        };
        let data = PartitionData::default()
            .with_partition_index(tp.partition)
            .with_leader_epoch(change.leader_epoch)
            .with_new_isr_with_epochs(change.isr.iter().zip(&change.epochs).map(state).collect())
            .with_partition_epoch(change.partition_epoch);
        topics.entry(change.topic_id).or_default().push(data);
    }

    let topic = |(id, partitions)| TopicData::default().with_topic_id(id).with_partitions(partitions);
    AlterPartitionRequest::default()
        .with_broker_id(BrokerId(broker))
        .with_broker_epoch(epoch)
        .with_topics(topics.into_iter().map(topic).collect())
}

fn find_partition_response<'a>(
    body: &'a AlterPartitionResponse,
    change: &ProposedChange,
    index: i32,
) -> Option<&'a alter_partition_response::PartitionData> {
    let topic = body.topics.iter().find(|topic| topic.topic_id == change.topic_id)?;
    topic.partitions.iter().find(|partition| partition.partition_index == index)
}
