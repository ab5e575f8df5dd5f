//! Runs the share coordinator for each partition of `__share_group_state` that this broker leads.
//!
//! It stores each share partition's start offset and record states, as a snapshot followed by updates. Two epochs keep
//! out stale writers: the leader epoch fences a deposed partition leader, and the state epoch fences a leader that
//! loaded the state before an admin reset it.
//!
//! Unlike the other coordinators, this one appends each record before it applies it, so it has nothing to roll back. A
//! response waits until the high watermark passes everything that it could reveal.

use super::records::{SharePartition, emit_event};
use super::{Broker, Served, Serving, error_message};
use crate::base::reports::SharePartitionInfo;
use crate::base::{SimDuration, SimTime, TopicPartition, uuid_text};
use crate::broker::auto_topic_creation::internal_topic;
use crate::broker::coordinators::LOAD_DELAY;
use crate::broker::group::{coordinator_partition, response_error};
use crate::cluster::Resource;
use crate::machine::{Ctx, Fact, SharePartitionEvent};
use crate::network::Pending;
use crate::storage::{IoWork, Log};
use crate::wire::acl::AclOperation;
use crate::wire::messages::create_topics_request::CreatableTopic;
use crate::wire::records::{self, Record};
use crate::wire::share::{PartitionState, SHARE_STATE_TOPIC, StateBatch, StateRequest, StateResponse, StateTopic};
use crate::wire::share_records::{ShareState, ShareStateKey, ShareStateRecord};
use crate::wire::{ApiKey, ErrorCode, RecordError, ResponseKind};

/// The coordinator for one partition.
#[derive(Clone, Debug)]
pub(super) struct Shard {
    tp: TopicPartition,
    /// When it finishes loading, or `None` if it has.
    pub(super) loads_at: Option<SimTime>,
    /// Each share partition's state, and the number of updates since its snapshot.
    states: Vec<(ShareStateKey, ShareState, i32)>,
    pruned_at: SimTime,
    /// The offsets between which the log has a snapshot of every state, which makes the earlier records redundant.
    snapshots: Option<(i64, i64)>,
}

/// A response that is waiting for high watermarks.
#[derive(Clone, Debug)]
pub(super) struct PendingCommit {
    pending: Pending,
    pub(super) deadline: SimTime,
    response: StateResponse,
    /// For each partition in the response, the log and the offset that it's still waiting for.
    awaited: Vec<Option<(TopicPartition, i64)>>,
}

impl PendingCommit {
    /// Ends the waits for which `result` returns an error code.
    fn resolve_waits(&mut self, result: &dyn Fn(&TopicPartition, i64) -> Option<ErrorCode>) {
        let partitions = self.response.results.iter_mut().flat_map(|topic| &mut topic.partitions);
        for (partition, awaited) in partitions.zip(&mut self.awaited) {
            let Some(error) = awaited.as_ref().and_then(|(tp, offset)| result(tp, *offset)) else { continue };
            *awaited = None;
            if !error.is_ok() {
                *partition = error_result(partition.partition, (error, error.message()));
            }
        }
    }
}

fn error_result(partition: i32, (error, reason): (ErrorCode, &'static str)) -> PartitionState {
    PartitionState { partition, error_code: error.0, error_message: error_message(reason), ..PartitionState::default() }
}

/// Merges a batch into sorted, disjoint ones. Where they overlap, the higher delivery count wins, and then the later
/// state, so it doesn't matter if writes are retried or reordered (`PersisterStateBatchCombiner`).
fn merge_batch(old: &[StateBatch], new: &StateBatch) -> Vec<StateBatch> {
    let rank = |batch: &StateBatch| (batch.delivery_count, batch.delivery_state);
    let mut merged: Vec<StateBatch> = Vec::new();
    let mut add = |first_offset: i64, last_offset: i64, template: &StateBatch| match merged.last_mut() {
        _ if first_offset > last_offset => {}
        Some(previous) if previous.last_offset + 1 == first_offset && rank(previous) == rank(template) => {
            previous.last_offset = last_offset;
        }
        _ => merged.push(StateBatch { first_offset, last_offset, ..*template }),
    };
    let mut next_offset = new.first_offset;
    for batch in old {
        add(batch.first_offset, batch.last_offset.min(new.first_offset - 1), batch);
        add(next_offset, new.last_offset.min(batch.first_offset - 1), new);
        let winner = if rank(new) > rank(batch) { new } else { batch };
        add(batch.first_offset.max(new.first_offset), batch.last_offset.min(new.last_offset), winner);
        add(batch.first_offset.max(new.last_offset + 1), batch.last_offset, batch);
        next_offset = next_offset.max(batch.last_offset + 1);
    }
    add(next_offset, new.last_offset, new);
    merged
}

/// Returns `state` after `update`, without the batches before the start offset or any with impossible offsets.
fn apply_update(state: &ShareState, update: &ShareState) -> ShareState {
    let (mut batches, start_offset) = (state.batches.clone(), update.start_offset);
    for batch in
        update.batches.iter().filter(|it| it.first_offset >= 0 && (it.first_offset..i64::MAX).contains(&it.last_offset))
    {
        batches = merge_batch(&batches, batch);
    }
    batches.retain_mut(|batch| {
        batch.first_offset = batch.first_offset.max(start_offset);
        batch.first_offset <= batch.last_offset
    });
    debug_assert!(
        batches.is_sorted_by(|a, b| a.last_offset < b.first_offset),
        "stored batches are sorted and disjoint"
    );
    let ShareState { leader_epoch, delivery_complete_count, .. } = *update;
    ShareState { leader_epoch, start_offset, delivery_complete_count, batches, ..*state }
}

impl Shard {
    fn apply(&mut self, record: ShareStateRecord) {
        let previous = self.states.iter().position(|(key, ..)| *key == record.key).map(|at| self.states.remove(at));
        let (state, updates) = match (record.value, previous) {
            (Some(snapshot), _) if !record.is_update => {
                (apply_update(&ShareState { batches: Vec::new(), ..snapshot }, &snapshot), 0)
            }
            (Some(update), Some((_, state, updates))) => (apply_update(&state, &update), updates + 1),
            _ => return,
        };
        debug_assert!(self.states.iter().all(|(key, ..)| *key != record.key), "a share partition has only one state");
        self.states.push((record.key, state, updates));
    }

    fn replay(&mut self, log: &Log) -> Result<(), RecordError> {
        for batch in log.batches_from(log.log_start_offset()) {
            for (_, record) in records::decode(&batch.bytes).expect("batches in the log were validated on append") {
                match record.key.map(|key| ShareStateRecord::decode(&key, record.value.as_ref())) {
                    Some(Ok(record)) => self.apply(record),
                    None | Some(Err(RecordError::ApiKey(_))) => {}
                    Some(Err(error)) => return Err(error),
                }
            }
        }
        Ok(())
    }
}

impl Broker {
    /// Returns the partition of `__share_group_state` for a key of the form `group:topicId:partition`.
    pub(in crate::broker) fn partition_of_share_key(&self, key: &str) -> i32 {
        let existing_count =
            self.metadata.topics().by_name(SHARE_STATE_TOPIC).map(|topic| topic.partitions.len() as i32);
        let configured = || self.share_settings("").number("share.coordinator.state.topic.num.partitions");
        coordinator_partition(key, existing_count.unwrap_or_else(configured))
    }

    pub(super) fn partition_of_share_state(&self, key: &ShareStateKey) -> i32 {
        self.partition_of_share_key(&format!("{}:{}:{}", key.group_id, uuid_text(key.topic_id), key.partition))
    }

    /// Returns the settings of `__share_group_state`. It isn't compacted, because an update only adds to earlier ones.
    pub(in crate::broker) fn share_state_topic(&self) -> CreatableTopic {
        let settings = self.share_settings("");
        let configs = [
            ("min.insync.replicas", settings.number("share.coordinator.state.topic.min.isr").to_string()),
            ("compression.type", "producer".to_owned()),
            ("cleanup.policy", "delete".to_owned()),
            ("segment.bytes", settings.number("share.coordinator.state.topic.segment.bytes").to_string()),
            ("retention.ms", "-1".to_owned()),
        ];
        let partitions = settings.number("share.coordinator.state.topic.num.partitions");
        let replication_factor = settings.number("share.coordinator.state.topic.replication.factor");
        internal_topic(partitions, replication_factor as i16, configs)
    }

    pub(super) fn start_share_shard(&mut self, tp: &TopicPartition, serving: &Serving<'_, '_>) {
        self.shares.is_used = true;
        if self.shares.shards.iter().all(|shard| shard.tp != *tp) {
            let read = serving.disk.log(tp).expect("a leader has a log").size();
            let loads_at = serving.ctx.now() + LOAD_DELAY + serving.disk.cost(&IoWork { read, ..IoWork::default() });
            let shard = Shard {
                tp: tp.clone(),
                loads_at: Some(loads_at),
                states: Vec::new(),
                pruned_at: loads_at,
                snapshots: None,
            };
            self.shares.shards.push(shard);
        }
    }

    pub(super) fn stop_share_shard(&mut self, tp: &TopicPartition, ctx: &mut Ctx<'_>) {
        let Some(index) = self.shares.shards.iter().position(|shard| shard.tp == *tp) else { return };
        self.shares.shards.remove(index);
        for commit in &mut self.shares.commits {
            commit.resolve_waits(&|awaited, _| (awaited == tp).then_some(ErrorCode::NOT_COORDINATOR));
        }
        ctx.fact(Fact::CoordinatorUnloaded { partition: tp.clone() });
    }

    pub(super) fn load_share_shards(&mut self, serving: &mut Serving<'_, '_>) {
        self.shares.shards.retain_mut(|shard| {
            if shard.loads_at.take_if(|at| *at <= serving.ctx.now()).is_none() {
                return true;
            }
            let (loaded, partition) =
                (shard.replay(serving.disk.log(&shard.tp).expect("a leader has a log")), shard.tp.clone());
            serving.ctx.fact(match &loaded {
                Ok(()) => Fact::ShareStateLoaded { partition, states: shard.states.len() as u32 },
                Err(error) => Fact::CoordinatorFailed { partition, reason: error.to_string() },
            });
            loaded.is_ok()
        });
    }

    /// Handles a request to initialize, read, write, delete, or summarize state.
    pub(super) fn serve_share_state(
        &mut self,
        pending: &Pending,
        body: &StateRequest,
        serving: &mut Serving<'_, '_>,
    ) -> Served {
        let allowed = self.authorize(pending.conn, AclOperation::ClusterAction, Resource::Cluster);
        let timeout = self.share_settings("").number("share.coordinator.write.timeout.ms");
        let deadline = serving.ctx.after(SimDuration::from_millis(timeout as u64));
        let mut commit = PendingCommit {
            pending: pending.clone(),
            deadline,
            response: StateResponse::default(),
            awaited: Vec::new(),
        };
        for topic in body.topics.iter().filter(|_| !body.group_id.is_empty()) {
            let mut partitions = Vec::new();
            for requested in &topic.partitions {
                let key = ShareStateKey {
                    group_id: body.group_id.clone(),
                    topic_id: topic.topic_id,
                    partition: requested.partition,
                };
                let tp = TopicPartition::new(SHARE_STATE_TOPIC, self.partition_of_share_state(&key));
                let shard = allowed.and_then(|()| match self.shares.shards.iter().position(|shard| shard.tp == tp) {
                    Some(index) if self.shares.shards[index].loads_at.is_none() => Ok(index),
                    Some(_) => Err(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS),
                    None => Err(ErrorCode::NOT_COORDINATOR),
                });
                let result =
                    shard.and_then(|index| self.change_share_state(index, pending.api, &key, requested, serving));
                let end = serving.disk.log(&tp).filter(|_| result.is_ok()).map(Log::log_end_offset);
                commit.awaited.push(end.map(|end| (tp, end)));
                partitions
                    .push(result.unwrap_or_else(|error| error_result(requested.partition, (error, error.message()))));
            }
            commit.response.results.push(StateTopic { topic_id: topic.topic_id, partitions });
        }
        debug_assert_eq!(
            commit.awaited.len(),
            commit.response.results.iter().map(|topic| topic.partitions.len()).sum::<usize>(),
            "`awaited` has one entry for each partition in the response"
        );
        self.shares.commits.push(commit);
        self.complete_delayed_requests(serving);
        Served::Parked
    }

    /// Serves one partition of a request on the shard at index `shard_index`.
    fn change_share_state(
        &mut self,
        shard_index: usize,
        api: ApiKey,
        key: &ShareStateKey,
        requested: &PartitionState,
        serving: &mut Serving<'_, '_>,
    ) -> Result<PartitionState, ErrorCode> {
        use ApiKey::{
            InitializeShareGroupState as Initialize, ReadShareGroupState as Read, WriteShareGroupState as Write,
        };
        let stored = self.shares.shards[shard_index].states.iter().find(|(stored_key, ..)| stored_key == key);
        let (is_stored, updates) = (stored.is_some(), stored.map_or(0, |(.., updates)| *updates));
        let uninitialized =
            ShareState { snapshot_epoch: -1, start_offset: -1, delivery_complete_count: -1, ..ShareState::default() };
        let state = stored.map_or(uninitialized, |(_, state, _)| state.clone());
        let response = PartitionState { partition: key.partition, ..PartitionState::default() };
        match api {
            _ if key.partition < 0
                || requested.leader_epoch < 0 && matches!(api, Read | Write)
                || requested.state_epoch < 0 =>
            {
                return Err(ErrorCode::INVALID_REQUEST);
            }
            Read | Write if !is_stored => {
                let reason = match api {
                    Read => "Read operation on uninitialized share partition not allowed.",
                    _ => "Write operation on uninitialized share partition not allowed.",
                };
                return Ok(error_result(key.partition, (ErrorCode::INVALID_REQUEST, reason)));
            }
            Read | Write if requested.leader_epoch < state.leader_epoch => return Err(ErrorCode::FENCED_LEADER_EPOCH),
            Initialize | Write if requested.state_epoch < state.state_epoch => {
                return Err(ErrorCode::FENCED_STATE_EPOCH);
            }
            _ => {}
        }
        let topic =
            self.metadata.topics().by_id(key.topic_id).filter(|topic| topic.partitions.contains_key(&key.partition));
        let tp = TopicPartition::new(topic.ok_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)?.name.clone(), key.partition);
        let PartitionState { state_epoch, leader_epoch, start_offset, .. } = *requested;
        let update = match api {
            Initialize => {
                let delivery_complete_count = if start_offset == -1 { -1 } else { 0 };
                let empty =
                    ShareState { state_epoch, start_offset, delivery_complete_count, batches: Vec::new(), ..state };
                self.append_share_snapshot(shard_index, key, Some(empty), serving)?;
                emit_event(
                    serving.ctx,
                    &key.group_id,
                    &tp,
                    SharePartitionEvent::Initialized { state_epoch, start_offset },
                );
                return Ok(response);
            }
            ApiKey::DeleteShareGroupState if is_stored => {
                self.append_share_snapshot(shard_index, key, None, serving)?;
                emit_event(serving.ctx, &key.group_id, &tp, SharePartitionEvent::Deleted);
                return Ok(response);
            }
            // A read from a new leader fences the old one.
            Read if leader_epoch > state.leader_epoch => {
                Some(ShareState { leader_epoch, batches: Vec::new(), ..state })
            }
            Write => {
                let (start_offset, delivery_complete_count) = (start_offset, requested.delivery_complete_count)
                    .max((state.start_offset, state.delivery_complete_count));
                Some(ShareState {
                    start_offset,
                    delivery_complete_count,
                    batches: requested.state_batches.clone(),
                    ..state
                })
            }
            _ => None,
        };
        if let Some(update) = update {
            debug_assert!(is_stored, "an update follows a snapshot");
            debug_assert!(update.start_offset >= state.start_offset, "an update never moves the start offset back");
            debug_assert!(update.leader_epoch >= state.leader_epoch, "an update never lowers the leader epoch");
            if updates >= self.share_settings("").number("share.coordinator.snapshot.update.records.per.snapshot") {
                self.append_share_snapshot(shard_index, key, Some(apply_update(&state, &update)), serving)?;
            } else {
                self.append_share_record(
                    shard_index,
                    ShareStateRecord { key: key.clone(), is_update: true, value: Some(update) },
                    serving,
                )?;
            }
            self.prune_share_state(shard_index, serving)?;
        }
        let ShareState { state_epoch, leader_epoch, start_offset, delivery_complete_count, batches, .. } = state;
        let state_batches = if api == Read { batches } else { Vec::new() };
        Ok(PartitionState {
            state_epoch,
            leader_epoch,
            start_offset,
            delivery_complete_count,
            state_batches,
            ..response
        })
    }

    /// Appends a state's next snapshot, or its tombstone.
    fn append_share_snapshot(
        &mut self,
        shard_index: usize,
        key: &ShareStateKey,
        state: Option<ShareState>,
        serving: &mut Serving<'_, '_>,
    ) -> Result<(), ErrorCode> {
        let now_ms = serving.ctx.wall_clock_ms();
        let value = state.map(|state| ShareState {
            snapshot_epoch: state.snapshot_epoch.wrapping_add(1),
            create_timestamp_ms: now_ms,
            write_timestamp_ms: now_ms,
            ..state
        });
        self.append_share_record(shard_index, ShareStateRecord { key: key.clone(), is_update: false, value }, serving)
    }

    fn append_share_record(
        &mut self,
        shard_index: usize,
        record: ShareStateRecord,
        serving: &mut Serving<'_, '_>,
    ) -> Result<(), ErrorCode> {
        debug_assert!(self.shares.shards[shard_index].loads_at.is_none(), "a coordinator loads before it writes");
        let (key, value) = record.encode();
        let batch = records::build(&[Record {
            timestamp_ms: serving.ctx.wall_clock_ms(),
            key: Some(key),
            value,
            headers: Vec::new(),
        }]);
        let tp = self.shares.shards[shard_index].tp.clone();
        self.append_from_coordinator(&tp, &batch, false, serving).map_err(response_error)?;
        self.shares.shards[shard_index].apply(record);
        Ok(())
    }

    /// Once per prune interval, deletes the records before the last full set of snapshots, and writes a new set.
    fn prune_share_state(&mut self, shard_index: usize, serving: &mut Serving<'_, '_>) -> Result<(), ErrorCode> {
        let interval = self.share_settings("").number("share.coordinator.state.topic.prune.interval.ms");
        let shard = &mut self.shares.shards[shard_index];
        if serving.ctx.now().since(shard.pruned_at).as_millis() < interval as u64 {
            return Ok(());
        }
        shard.pruned_at = serving.ctx.now();
        let (tp, states) = (shard.tp.clone(), shard.states.clone());
        let log = serving.disk.log(&tp).expect("a leader has a log");
        let snapshots_start = log.log_end_offset();
        if let Some((redundant, _)) = shard.snapshots.take().filter(|(_, end)| *end <= log.high_watermark()) {
            self.advance_log_start(&tp, redundant, serving).map_err(response_error)?;
        }
        for (key, state, _) in states {
            let exists = self.metadata.topics().by_id(key.topic_id).is_some();
            self.append_share_snapshot(shard_index, &key, exists.then_some(state), serving)?;
        }
        self.shares.shards[shard_index].snapshots =
            serving.disk.log(&tp).map(|log| (snapshots_start, log.log_end_offset()));
        Ok(())
    }

    /// Responds to the requests whose writes are committed or have timed out.
    pub(super) fn finish_share_commits(&mut self, serving: &Serving<'_, '_>) {
        let shares = &mut self.shares;
        shares.commits.retain_mut(|commit| {
            let timeout_error = (commit.deadline <= serving.ctx.now()).then_some(ErrorCode::COORDINATOR_NOT_AVAILABLE);
            let is_committed =
                |tp: &TopicPartition, end| serving.disk.log(tp).is_some_and(|log| log.high_watermark() >= end);
            commit.resolve_waits(&|tp, end| is_committed(tp, end).then_some(ErrorCode::NONE).or(timeout_error));
            if commit.awaited.iter().any(Option::is_some) {
                return true;
            }
            let body = std::mem::take(&mut commit.response);
            let body = match commit.pending.api {
                ApiKey::InitializeShareGroupState => ResponseKind::InitializeShareGroupState(body),
                ApiKey::ReadShareGroupState => ResponseKind::ReadShareGroupState(body),
                ApiKey::WriteShareGroupState => ResponseKind::WriteShareGroupState(body),
                ApiKey::DeleteShareGroupState => ResponseKind::DeleteShareGroupState(body),
                _ => ResponseKind::ReadShareGroupStateSummary(body),
            };
            shares.responses.push((commit.pending.clone(), body));
            false
        });
    }

    /// Returns the progress that this broker stores as a share coordinator, as a new leader would load it. A partition
    /// is missing until it has a start offset. The lag is 0, because only the leader knows the high watermark.
    pub fn stored_share_partitions(&self) -> Vec<SharePartitionInfo> {
        let states =
            self.shares.shards.iter().flat_map(|shard| &shard.states).filter(|(_, state, _)| state.start_offset >= 0);
        let info = |(key, state, _): &(ShareStateKey, ShareState, i32)| {
            let tp = TopicPartition::new(self.metadata.topics().by_id(key.topic_id)?.name.clone(), key.partition);
            let (mut partition, limit) =
                (SharePartition::new(0, key.clone(), tp, 0), self.share_delivery_limit(&key.group_id));
            partition.restore(state.start_offset, &state.batches, limit);
            let mut info = partition.info(limit);
            let done_count = info.records.iter().take_while(|records| records.state.is_done()).count();
            info.start_offset =
                info.records.drain(..done_count).next_back().map_or(info.start_offset, |it| it.last_offset + 1);
            Some(info)
        };
        states.filter_map(info).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    /// Compares the merged batches with a model that keeps each offset's highest count and state.
    #[test]
    fn merging_keeps_the_latest_state_of_every_offset() {
        for seed in 0..300 {
            let (mut rng, mut model, mut state) = (Rng::stream(seed, "batches"), [None; 24], ShareState::default());
            for _ in 0..12 {
                let first = rng.below(20) as usize;
                let (last, rank) = (first + rng.below(5) as usize, (rng.below(3) as i16, rng.below(3) as i8 * 2));
                for known in model[first..=last].iter_mut() {
                    *known = (*known).max(Some(rank));
                }
                let (first_offset, last_offset) = (first as i64, last as i64);
                let batches =
                    vec![StateBatch { first_offset, last_offset, delivery_count: rank.0, delivery_state: rank.1 }];
                let start_offset = state.start_offset + rng.below(2) as i64;
                state = apply_update(&state, &ShareState { start_offset, batches, ..ShareState::default() });
                let rank = |batch: &StateBatch| (batch.delivery_count, batch.delivery_state);
                let actual =
                    state.batches.iter().flat_map(|it| (it.first_offset..=it.last_offset).map(|at| (at, rank(it))));
                let expected = (start_offset..24).filter_map(|at| Some((at, model[at as usize]?)));
                assert_eq!(actual.collect::<Vec<_>>(), expected.collect::<Vec<_>>(), "seed {seed}");
                assert!(state.batches.is_sorted_by(|a, b| a.last_offset + 1 < b.first_offset || rank(a) != rank(b)));
            }
        }
    }
}
