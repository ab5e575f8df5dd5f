//! Loads, saves, and unloads the share partitions of a partition leader (Kafka's `SharePartitionManager`).

use super::calls::{Call, Purpose};
use super::records::{SharePartition, emit_event, records_event, stored_state};
use super::{Broker, Serving};
use crate::base::TopicPartition;
use crate::base::reports::ShareRecordState;
use crate::cluster::config_defs::reset_duration_ms;
use crate::machine::{Ctx, Mutant, SharePartitionEvent, ShareRecordEvent};
use crate::wire::share::{PartitionState, StateBatch};
use crate::wire::share_records::ShareStateKey;
use crate::wire::{ApiKey, ErrorCode};

/// Maps a share coordinator's error to the one that the consumer gets.
fn to_consumer_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::NONE | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => error,
        ErrorCode::FENCED_LEADER_EPOCH | ErrorCode::FENCED_STATE_EPOCH => ErrorCode::NOT_LEADER_OR_FOLLOWER,
        _ if super::calls::is_retriable(error) => ErrorCode::COORDINATOR_NOT_AVAILABLE,
        _ => ErrorCode::UNKNOWN_SERVER_ERROR,
    }
}

impl Broker {
    pub(super) fn share_partition_index(&self, key: &ShareStateKey) -> Option<usize> {
        self.shares.partitions.iter().position(|partition| partition.key == *key)
    }

    /// Finds the share partition that made a call, unless it has been unloaded since.
    pub(super) fn caller_partition_index(&self, call: &Call) -> Option<usize> {
        self.shares.partitions.iter().position(|partition| partition.id == call.owner)
    }

    /// Starts reading a share partition's state, unless this broker already has it.
    pub(super) fn load_share_partition(&mut self, key: &ShareStateKey, tp: &TopicPartition) -> Result<(), ErrorCode> {
        let leader_epoch = self.leader_partition(tp)?.metadata.leader_epoch;
        if self.share_partition_index(key).is_none() {
            let id = self.shares.next_id();
            self.shares.partitions.push(SharePartition::new(id, key.clone(), tp.clone(), leader_epoch));
            let state = PartitionState { leader_epoch, ..PartitionState::default() };
            self.shares.calls.push(ApiKey::ReadShareGroupState, (key, tp), state, (id, Purpose::Load));
        }
        Ok(())
    }

    pub(super) fn on_share_state_read(&mut self, call: &Call, state: &PartitionState, serving: &mut Serving<'_, '_>) {
        let Some(index) = self.caller_partition_index(call) else { return };
        let start = match ErrorCode(state.error_code) {
            ErrorCode::NONE if state.start_offset == -1 => self.reset_offset(call, serving),
            ErrorCode::NONE => Ok(state.start_offset.max(0)),
            error => {
                emit_event(serving.ctx, &call.key.group_id, &call.tp, SharePartitionEvent::StateFailed { error });
                Err(to_consumer_error(error))
            }
        };
        self.shares.wake_fetches(&call.tp);
        let start_offset = match start {
            Ok(start) => start,
            Err(error) => {
                self.shares.partitions.remove(index);
                return self.fail_share_fetches(&call.key, error);
            }
        };
        let limit = self.share_delivery_limit(&call.key.group_id);
        let forgets_acknowledgments = serving.ctx.is_mutant(Mutant::ShareLeaderForgetsAcknowledgments);
        let partition = &mut self.shares.partitions[index];
        partition.state_epoch = Some(state.state_epoch);
        partition.high_watermark = serving.disk.log(&call.tp).expect("a leader has a log").high_watermark();
        partition.restore(start_offset, if forgets_acknowledgments { &[] } else { &state.state_batches }, limit);
        let (leader_epoch, state_epoch, is_reset) =
            (partition.leader_epoch, state.state_epoch, state.start_offset == -1);
        partition
            .emit_event(serving.ctx, SharePartitionEvent::Loaded { leader_epoch, state_epoch, start_offset, is_reset });
        partition.advance_start_offset(serving.ctx);
        for batch in &state.state_batches {
            self.start_dead_letters(index, batch, serving);
        }
    }

    /// Applies `share.auto.offset.reset`. As in Kafka, the result isn't saved until the first record is acknowledged or
    /// released.
    fn reset_offset(&self, call: &Call, serving: &Serving<'_, '_>) -> Result<i64, ErrorCode> {
        let leader = self.leader_partition(&call.tp)?.leader().expect("this broker is the leader");
        let log = serving.disk.log(&call.tp).expect("a leader has a log");
        let (policy, end) =
            (self.share_settings(&call.key.group_id).text("share.auto.offset.reset"), log.high_watermark());
        let found = match reset_duration_ms(policy) {
            Some(ms) => log.offset_for_timestamp((serving.ctx.wall_clock_ms() - ms).max(0), end).map(|found| found.0),
            None if policy == "earliest" => Some(log.log_start_offset()),
            // A new leader's high watermark can be stale (KIP-207).
            None => (leader.epoch_start_offset <= end).then_some(end),
        };
        found.ok_or(ErrorCode::OFFSET_NOT_AVAILABLE)
    }

    /// Sends changes to the share coordinator. They're rolled back on failure if they come from a `request`.
    pub(super) fn save_share_state(&mut self, index: usize, state_batches: Vec<StateBatch>, request: Option<u64>) {
        let partition = &self.shares.partitions[index];
        let Some(state_epoch) = partition.state_epoch.filter(|_| !state_batches.is_empty()) else { return };
        let state = PartitionState {
            state_epoch,
            leader_epoch: partition.leader_epoch,
            start_offset: partition.start_offset,
            delivery_complete_count: partition.delivery_complete_count() as i32,
            state_batches,
            ..PartitionState::default()
        };
        let owner = (partition.id, Purpose::Save(request));
        self.shares.calls.push(ApiKey::WriteShareGroupState, (&partition.key, &partition.tp), state, owner);
    }

    pub(super) fn on_share_state_saved(
        &mut self,
        call: &Call,
        request: Option<u64>,
        error: ErrorCode,
        serving: &mut Serving<'_, '_>,
    ) {
        let (batches, consumer_error) = (&call.state.state_batches, to_consumer_error(error));
        if let Some(request) = request {
            self.on_acknowledgment_saved(request, &call.key, consumer_error);
        }
        let Some(index) = self.caller_partition_index(call) else { return };
        let partition = &mut self.shares.partitions[index];
        if !error.is_ok() {
            partition.emit_event(serving.ctx, SharePartitionEvent::StateFailed { error });
        }
        // The state was reset or deleted, or it belongs to another leader now.
        if !error.is_ok() && consumer_error != ErrorCode::COORDINATOR_NOT_AVAILABLE {
            return self.unload_share_partitions(serving.ctx, &|it| it.id == call.owner);
        }
        for batch in batches {
            let state = stored_state(batch);
            if request.is_some() {
                partition.on_saved(batch, error.is_ok(), serving.ctx);
            }
            // After a lock expires, the records may already have been acquired again.
            if error.is_ok() && (request.is_some() || state != ShareRecordState::Available) {
                partition.emit_event(serving.ctx, records_event(batch, state, ShareRecordEvent::Saved));
            }
        }
        // As in Kafka, a released record doesn't wake the waiting fetches. One of them gets it when its wait is over.
        if partition.advance_start_offset(serving.ctx) {
            self.shares.wake_fetches(&call.tp);
        }
        for batch in batches {
            self.start_dead_letters(index, batch, serving);
        }
    }

    pub(super) fn expire_locks(&mut self, ctx: &mut Ctx<'_>) {
        for index in 0..self.shares.partitions.len() {
            let partition = &self.shares.partitions[index];
            if partition.next_lock_expiry.is_some_and(|expiry| expiry <= ctx.now()) {
                let (rules, tp) = (self.share_rules(&partition.key.group_id), partition.tp.clone());
                let changes = self.shares.partitions[index].release_expired_locks(&rules, ctx);
                if !changes.is_empty() {
                    self.shares.wake_fetches(&tp);
                }
                self.save_share_state(index, changes, None);
            }
        }
    }

    /// Unloads a group's partitions once its last member has disconnected and their work is done, so that the next
    /// member sees any change that an admin made in the meantime.
    pub(super) fn unload_unused_share_partitions(&mut self, ctx: &mut Ctx<'_>) {
        loop {
            let shares = &self.shares;
            let is_used = |partition: &SharePartition| {
                shares.sessions.iter().any(|session| session.group == partition.key.group_id)
                    || shares.calls.has_owner(partition.id)
                    || partition.has_locks()
            };
            let Some(id) = shares.partitions.iter().find(|it| !is_used(it)).map(|it| it.id) else { return };
            self.unload_share_partitions(ctx, &|it| it.id == id);
        }
    }

    pub(super) fn unload_share_partitions(
        &mut self,
        ctx: &mut Ctx<'_>,
        should_unload: &dyn Fn(&SharePartition) -> bool,
    ) {
        while let Some(index) = self.shares.partitions.iter().position(should_unload) {
            let partition = self.shares.partitions.remove(index);
            if partition.state_epoch.is_some() {
                partition.emit_event(ctx, SharePartitionEvent::Unloaded);
            }
            self.shares.wake_fetches(&partition.tp);
        }
    }
}
