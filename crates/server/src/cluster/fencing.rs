//! Updates partitions when a broker is fenced, unfenced, shut down, or unregistered, and handles heartbeats.
//!
//! This is where failover starts. When a broker's session expires (see `heartbeats`), the controller *fences* it: the
//! broker is hidden from clients, and can't lead or join an ISR until it's unfenced. The controller doesn't notify
//! anyone directly. It writes records to the metadata log, and each broker acts on them when it fetches them.
//!
//! One function, `leader_and_isr_update`, picks the new ISR and leader in all of these cases:
//!
//! - A departing broker leaves the ISR and loses its leaderships. In a controlled shutdown, this happens while the
//!   broker is still running, so its partitions don't have to wait for its session to expire.
//! - An unfenced broker can take over leaderless partitions. It only rejoins the other ISRs when it has caught up and
//!   their leaders ask for it.
//! - A broker that returns from an unclean shutdown is also removed from the eligible leader replicas, because it may
//!   have lost unflushed data (KIP-966).
//!
//! Partitions are processed in order of topic ID and index. (Kafka uses hash table order.)

use super::heartbeats::{BrokerState, HeartbeatIntent, Heartbeats};
use super::result::{ApiError, v0};
use super::{Controller, Election, LEADER_NONE, Outcome, PartitionChangeBuilder, PartitionRegistration, TopicInfo};
use crate::base::SimTime;
use crate::wire::VersionedRecord;
use crate::wire::messages::BrokerHeartbeatRequest;
use crate::wire::metadata_records::{
    BrokerRegistrationChangeRecord, FenceBrokerRecord, UnfenceBrokerRecord, UnregisterBrokerRecord,
};

/// The controller's response to a heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HeartbeatReply {
    /// The broker has replayed the metadata log up to its registration.
    pub is_caught_up: bool,
    pub is_fenced: bool,
    /// The broker is shutting down. Call [`Heartbeats::set_shutdown_offset`] after appending the records.
    pub in_controlled_shutdown: bool,
    /// The broker can now exit.
    pub should_shut_down: bool,
}

/// Identifies the broker whose state is changing. Unused fields are `LEADER_NONE`.
#[derive(Clone, Copy, Debug)]
pub(super) struct BrokerTransition {
    /// The broker to remove from ISRs and leadership.
    pub(super) remove: i32,
    /// The broker to accept as a leader even though its registration isn't active yet.
    pub(super) add: i32,
    /// The broker that's returning from an unclean shutdown.
    pub(super) unclean_shutdown: i32,
}

pub(super) const NO_TRANSITION: BrokerTransition =
    BrokerTransition { remove: LEADER_NONE, add: LEADER_NONE, unclean_shutdown: LEADER_NONE };

impl Controller {
    /// Handles BrokerHeartbeat.
    ///
    /// # Errors
    /// Returns STALE_BROKER_EPOCH if the broker's epoch isn't current.
    pub fn process_heartbeat(
        &self,
        request: &BrokerHeartbeatRequest,
        heartbeats: &mut Heartbeats,
        now: SimTime,
    ) -> Result<Outcome<HeartbeatReply>, ApiError> {
        // The epoch check keeps an earlier incarnation of the broker from acting for the current one.
        let id = request.broker_id.0;
        let epoch = request.broker_epoch;
        let register_offset = self.brokers.check_epoch(id, epoch)?.register_offset;

        let intent = HeartbeatIntent {
            metadata_offset: request.current_metadata_offset,
            fence: request.want_fence,
            shut_down: request.want_shut_down,
        };
        let (current, next) = heartbeats.next_state(id, intent, register_offset, || self.topics.leads_any(id));

        // Only changes are written to the metadata log. A routine heartbeat just extends the session, in memory.
        let mut records = Vec::new();
        if current != next {
            match next {
                BrokerState::Fenced | BrokerState::ShutdownNow => self.handle_broker_fenced(id, &mut records),
                BrokerState::Unfenced => self.handle_broker_unfenced(id, epoch, &mut records),
                BrokerState::ControlledShutdown => self.handle_controlled_shutdown(id, epoch, &mut records),
            }
        }
        heartbeats.touch(id, epoch, next.is_fenced(), intent.metadata_offset, now);

        if self.features.metadata_version().has_directories() {
            self.handle_directories_offline(id, &request.offline_log_dirs, &mut records);
        }

        let response = HeartbeatReply {
            is_caught_up: intent.metadata_offset >= register_offset,
            is_fenced: next.is_fenced(),
            in_controlled_shutdown: next == BrokerState::ControlledShutdown,
            should_shut_down: next == BrokerState::ShutdownNow,
        };
        Ok(Outcome { records, response })
    }

    /// Fences the broker whose session expired first, if any. The response is `true` if there may be more.
    ///
    /// It fences one broker at a time, so that the next broker's elections start from the result of this one's.
    pub fn maybe_fence_stale_broker(&self, heartbeats: &mut Heartbeats, now: SimTime) -> Outcome<bool> {
        let Some((id, epoch)) = heartbeats.remove_expired(now) else { return Outcome::unchanged(false) };

        // The session may belong to an earlier incarnation or an unregistered broker.
        if self.brokers.registration(id).is_none_or(|broker| broker.epoch != epoch) {
            return Outcome::unchanged(true);
        }

        let mut records = Vec::new();
        self.handle_broker_fenced(id, &mut records);
        heartbeats.fence(id);
        Outcome { records, response: true }
    }

    /// Fences a broker: removes it from the ISRs and elects new leaders for its partitions.
    pub(super) fn handle_broker_fenced(&self, id: i32, records: &mut Vec<VersionedRecord>) {
        let epoch = self.brokers.registration(id).expect("the broker is registered").epoch;
        self.generate_leader_and_isr_updates(
            BrokerTransition { remove: id, ..NO_TRANSITION },
            |partition| partition.isr.contains(&id),
            records,
        );

        let record =
            BrokerRegistrationChangeRecord { broker_id: id, broker_epoch: epoch, fenced: 1, ..Default::default() };
        let has_change_record = self.features.metadata_version().registration_change_record_version() > 0;
        records.push(if has_change_record { v0(record) } else { v0(FenceBrokerRecord { id, epoch }) });
    }

    /// Unfences a broker, and elects it as the leader of any offline partitions that it can lead.
    fn handle_broker_unfenced(&self, id: i32, epoch: i64, records: &mut Vec<VersionedRecord>) {
        let record =
            BrokerRegistrationChangeRecord { broker_id: id, broker_epoch: epoch, fenced: -1, ..Default::default() };
        let has_change_record = self.features.metadata_version().registration_change_record_version() > 0;
        records.push(if has_change_record { v0(record) } else { v0(UnfenceBrokerRecord { id, epoch }) });

        // The record above hasn't been applied yet, so the transition has to name this broker as a possible leader.
        self.generate_leader_and_isr_updates(
            BrokerTransition { add: id, ..NO_TRANSITION },
            |partition| !partition.has_leader(),
            records,
        );
    }

    /// Starts a broker's controlled shutdown: moves its leaderships to other replicas and removes it from the ISRs.
    fn handle_controlled_shutdown(&self, id: i32, epoch: i64, records: &mut Vec<VersionedRecord>) {
        // The recorded state keeps the broker from being elected or added back to an ISR while it's still running
        // (KIP-841).
        let is_already_recorded = self.brokers.registration(id).is_some_and(|broker| broker.in_controlled_shutdown);
        if self.features.metadata_version().has_controlled_shutdown_state() && !is_already_recorded {
            let record = BrokerRegistrationChangeRecord {
                broker_id: id,
                broker_epoch: epoch,
                in_controlled_shutdown: 1,
                ..Default::default()
            };
            records.push(VersionedRecord::new(record, 1));
        }

        self.generate_leader_and_isr_updates(
            BrokerTransition { remove: id, ..NO_TRANSITION },
            |partition| partition.isr.contains(&id),
            records,
        );
    }

    pub(super) fn handle_broker_unregistered(&self, id: i32, epoch: i64, records: &mut Vec<VersionedRecord>) {
        let transition = BrokerTransition { remove: id, ..NO_TRANSITION };
        self.generate_leader_and_isr_updates(
            transition,
            |partition| partition.isr.contains(&id) || partition.elr.contains(&id),
            records,
        );
        records.push(v0(UnregisterBrokerRecord { broker_id: id, broker_epoch: epoch }));
    }

    /// Cleans up after a broker's previous incarnation when it registers again after a clean or unclean shutdown.
    pub(super) fn handle_broker_shutdown(&self, id: i32, is_clean: bool, records: &mut Vec<VersionedRecord>) {
        if is_clean || !self.features.elr_enabled() {
            self.generate_leader_and_isr_updates(
                BrokerTransition { remove: id, ..NO_TRANSITION },
                |partition| partition.isr.contains(&id),
                records,
            );
        } else {
            let transition = BrokerTransition { unclean_shutdown: id, ..NO_TRANSITION };
            self.generate_leader_and_isr_updates(transition, |p| p.isr.contains(&id) || p.elr.contains(&id), records);
        }
    }

    /// Generates the changes for every partition that matches `is_affected`.
    pub(super) fn generate_leader_and_isr_updates(
        &self,
        transition: BrokerTransition,
        is_affected: impl Fn(&PartitionRegistration) -> bool,
        records: &mut Vec<VersionedRecord>,
    ) {
        for topic in self.topics.iter() {
            for (&index, partition) in topic.partitions.iter().filter(|(_, partition)| is_affected(partition)) {
                records.extend(self.leader_and_isr_update(transition, topic, index, partition));
            }
        }
    }

    /// Returns the change for one partition, if it needs one.
    pub(super) fn leader_and_isr_update(
        &self,
        transition: BrokerTransition,
        topic: &TopicInfo,
        index: i32,
        partition: &PartitionRegistration,
    ) -> Option<VersionedRecord> {
        let may_lead = |replica| {
            let is_remaining = replica != transition.remove && replica != transition.unclean_shutdown;
            is_remaining && (replica == transition.add || self.brokers.is_active(replica))
        };

        let mut builder = self.partition_change_builder(topic, partition, may_lead);
        if self.unclean_election_enabled(&topic.name) {
            builder.election = Election::Unclean;
        }

        builder.target_isr.retain(|replica| *replica != transition.remove && *replica != transition.unclean_shutdown);
        if transition.unclean_shutdown != LEADER_NONE {
            builder.unclean_shutdown_replicas = vec![transition.unclean_shutdown];
        }

        builder.build(topic.id, index, |id| self.brokers.default_directory(id))
    }

    /// Returns a builder for a partition change. A broker is an acceptable leader if it passes `may_lead` and its log
    /// directory is online.
    pub(super) fn partition_change_builder<'a>(
        &'a self,
        topic: &TopicInfo,
        partition: &'a PartitionRegistration,
        may_lead: impl Fn(i32) -> bool + 'a,
    ) -> PartitionChangeBuilder<'a, impl Fn(i32) -> bool + 'a> {
        let directory_is_online = |replica| {
            let broker = self.brokers.registration(replica);
            partition.directory(replica).is_none_or(|dir| broker.is_none_or(|broker| broker.has_online_directory(dir)))
        };
        let acceptable = move |replica| may_lead(replica) && directory_is_online(replica);

        // Without the cap, a topic with fewer replicas than `min.insync.replicas` would always be below its minimum.
        let replication_factor = topic.partitions.get(&0).map_or(usize::MAX, |first| first.replicas.len());
        let min_isr = self.min_isr(&topic.name).min(replication_factor);

        let version = self.features.metadata_version();
        let mut builder = PartitionChangeBuilder::new(partition, acceptable, version, min_isr);
        builder.elr_enabled = self.features.elr_enabled();
        builder
    }
}
