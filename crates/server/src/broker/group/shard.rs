//! Manages a group shard's lifecycle and timers, and exposes its state for inspection.

use super::classic::{ClassicGroup, ClassicState};
use super::config::GroupConfig;
use super::consumer::{ClusterImage, ConsumerGroup, TopicHashes};
use super::effect::{Effect, GroupResponse, Removal, RequestToken, Turn, WriteId};
use super::member::ParkedRequest;
use super::offsets::OffsetAndMetadata;
use super::timeline::{Incarnation, Timeline};
use super::timers::{TimerKey, TimerTask, Timers};
use super::writes::{Completion, Replay, Writes};
use super::{join, sync};
use crate::base::{Countdown, OrdMap, OrdSet, SimTime};
use crate::cluster::ConfigMap;
use crate::wire::messages::{JoinGroupResponse, SyncGroupResponse};
use crate::wire::{ErrorCode, GroupRecord, StrBytes};
use std::sync::Arc;

/// The coordinator for the groups in one partition of `__consumer_offsets`.
#[derive(Clone, Debug)]
pub struct GroupShard {
    pub(super) config: GroupConfig,
    /// The broker's static configs, which have the settings for share groups.
    pub(super) static_configs: Arc<ConfigMap>,
    pub(super) timeline: Timeline,
    pub(super) writes: Writes,
    pub(super) timers: Timers,
    /// JoinGroup and SyncGroup requests that haven't received a response yet.
    pub(super) parked_requests: OrdSet<RequestToken>,
    /// The latest cluster metadata from the broker.
    pub(super) image: ClusterImage,
    /// The metadata log offset as of the most recent topic creation.
    pub(super) new_topics_offset: i64,
    pub(super) topic_hashes: TopicHashes,
    /// For each consumer group, when its topic metadata goes stale (ms since the Unix epoch), and the group epoch at
    /// which that deadline was set.
    pub(super) metadata_refresh_deadlines: OrdMap<StrBytes, (i64, i32)>,
}

impl GroupShard {
    /// Creates an empty shard that hasn't loaded its partition yet.
    pub fn new(config: GroupConfig) -> Self {
        Self {
            config,
            static_configs: Arc::default(),
            timeline: Timeline::default(),
            writes: Writes::default(),
            timers: Timers::default(),
            parked_requests: OrdSet::new(),
            image: ClusterImage::default(),
            new_topics_offset: -1,
            topic_hashes: TopicHashes::default(),
            metadata_refresh_deadlines: OrdMap::new(),
        }
    }

    pub(in crate::broker) fn with_static_configs(self, static_configs: Arc<ConfigMap>) -> Self {
        Self { static_configs, ..self }
    }

    /// Replays the partition's next record during loading.
    pub fn replay(&mut self, record: &GroupRecord) {
        self.timeline.replay(record, None);
    }

    /// Replays a transactional record during loading.
    pub fn replay_in_transaction(&mut self, record: &GroupRecord, producer_id: i64) {
        self.timeline.replay_in_transaction(record, producer_id);
    }

    /// Replays a transaction marker during loading.
    pub fn replay_end_of_transaction(&mut self, producer_id: i64, is_commit: bool) {
        self.timeline.end_transaction(producer_id, is_commit);
    }

    /// Marks everything replayed so far as committed. Call this when loading reaches the high watermark.
    pub fn replayed_to_high_watermark(&mut self) {
        self.timeline.commit_all();
    }

    /// Finishes loading and starts serving requests. Every member's session timer restarts.
    ///
    /// Returns a write ID that represents the records replayed after [`GroupShard::replayed_to_high_watermark`]. Report
    /// it as [`committed`](GroupShard::committed) once the high watermark passes the last replayed record.
    pub fn loaded(&mut self, turn: &mut Turn<'_>) -> WriteId {
        let loaded = self.track_appended_records();
        let groups: Vec<Incarnation> = self.timeline.current().groups().map(|(_, group)| group).collect();
        for group in groups {
            for member_id in self.timeline.group(group).member_ids() {
                self.schedule_heartbeat(turn, group, &member_id);
            }
            let size = self.timeline.group(group).members().len();
            if size as i64 > i64::from(self.config.max_size) {
                let id = self.timeline.group(group).group_id();
                let reason = format!(
                    "Freshly-loaded group {id} (size {size}) is over capacity {}. \
                     Rebalancing in order to give a chance for consumers to commit offsets",
                    self.config.max_size
                );
                let write = self.prepare_rebalance(turn, group, reason);
                self.append(turn, write);
            }
        }
        let groups: Vec<_> = self.timeline.current().consumer_groups().cloned().collect();
        for group in &groups {
            self.start_member_timers(turn, group);
        }
        self.start_share_member_timers(turn);
        self.schedule_expiration(turn);
        loaded
    }

    /// Unloads the shard after a leadership change, failing all waiting requests with NOT_COORDINATOR.
    pub fn unload(mut self, turn: &mut Turn<'_>) {
        self.fail_all_writes(turn);
        let groups: Vec<Incarnation> = self.timeline.current().groups().map(|(_, group)| group).collect();
        for group in groups {
            let state = self.timeline.group(group).state();
            for member_id in self.timeline.group(group).member_ids() {
                let classic = self.timeline.group_mut(group);
                match state {
                    ClassicState::Empty => {}
                    ClassicState::PreparingRebalance => {
                        let parked = classic.take_join(&member_id);
                        self.respond_to_join(
                            turn,
                            parked,
                            join::error_response(&member_id, ErrorCode::NOT_COORDINATOR),
                        );
                    }
                    ClassicState::CompletingRebalance | ClassicState::Stable => {
                        let parked = classic.take_sync(&member_id);
                        self.respond_to_sync(turn, parked, sync::error_response(ErrorCode::NOT_COORDINATOR));
                    }
                }
            }
        }
    }

    /// Fires the timers that are due, and times out requests that are waiting for writes.
    pub fn poll(&mut self, turn: &mut Turn<'_>) {
        while let Some((key, task)) = self.timers.pop_due(turn.now) {
            match key {
                TimerKey::Heartbeat(group, member) => self.expire_member_session(turn, &group, &member),
                TimerKey::Join(group) => self.expire_join(turn, &group, task),
                TimerKey::Sync(group) => self.expire_sync(turn, &group, task),
                TimerKey::Session(group, member) => {
                    self.expire_member(turn, &group, &member, task, Removal::SessionExpired);
                    self.expire_share_member(turn, &group, &member);
                }
                TimerKey::Revocation(group, member) => {
                    self.expire_member(turn, &group, &member, task, Removal::DidNotRevoke);
                }
                TimerKey::ClassicJoin(group, member) => {
                    self.expire_member(turn, &group, &member, task, Removal::DidNotJoin);
                }
                TimerKey::ClassicSync(group, member) => {
                    self.expire_member(turn, &group, &member, task, Removal::DidNotSync);
                }
                TimerKey::Regexes(group) => self.resolve_regexes(turn, &group),
                TimerKey::ShareInitialization(_) => {}
                TimerKey::Expiration => self.clean_up_group_metadata(turn),
            }
        }
        self.expire_writes(turn);
    }

    /// Returns the next time that the shard needs to be polled.
    pub fn next_deadline(&self) -> Option<SimTime> {
        let deadlines = [self.timers.next_deadline(), self.writes.next_deadline()];
        deadlines.into_iter().flatten().min()
    }

    /// Returns the config for modification. Changes apply to later operations, but running timers keep their deadlines.
    pub fn config_mut(&mut self) -> &mut GroupConfig {
        &mut self.config
    }

    /// Updates the cluster metadata and invalidates anything cached about `topics`. If there are new topics, regular
    /// expressions will be resolved again.
    pub fn cluster_changed<'a>(
        &mut self,
        image: ClusterImage,
        topics: impl Iterator<Item = &'a str>,
        has_new_topics: bool,
    ) {
        if has_new_topics || self.new_topics_offset == -1 {
            self.new_topics_offset = image.offset();
        }
        self.image = image;
        for topic in topics {
            self.topic_hashes.invalidate(topic);
            let topic = StrBytes::from_string(topic.to_owned());
            for group in self.timeline.current().consumer_groups().filter(|group| group.is_subscribed_to(&topic)) {
                self.metadata_refresh_deadlines.remove(group.group_id());
            }
        }
    }

    /// Returns a consumer group, including uncommitted changes.
    pub fn consumer_group(&self, group_id: &StrBytes) -> Option<&ConsumerGroup> {
        self.timeline.current().consumer_group(group_id).map(|group| &**group)
    }

    /// Returns all consumer groups sorted by ID, including uncommitted changes.
    pub fn consumer_groups(&self) -> impl Iterator<Item = &ConsumerGroup> {
        self.timeline.current().consumer_groups().map(|group| &**group)
    }

    /// Returns a classic group, including uncommitted changes.
    pub fn group(&self, group_id: &StrBytes) -> Option<&ClassicGroup> {
        self.timeline.current().group(group_id).map(|group| self.timeline.group(group))
    }

    /// Returns all classic groups sorted by ID, including uncommitted changes.
    pub fn groups(&self) -> impl Iterator<Item = &ClassicGroup> {
        self.timeline.current().groups().map(|(_, group)| self.timeline.group(group))
    }

    /// Returns when a member's session was last renewed and when it will expire.
    pub fn session(&self, group_id: &StrBytes, member_id: &StrBytes) -> Option<Countdown> {
        let keys = [TimerKey::Heartbeat, TimerKey::Session].into_iter();
        let mut running = keys.filter_map(|key| self.timers.countdown(&key(group_id.clone(), member_id.clone())));
        running.next().map(|(countdown, _)| countdown)
    }

    /// Returns a rebalancing group's join or sync countdown, and whether it's the initial rebalance delay.
    pub fn rebalance(&self, group_id: &StrBytes) -> Option<(Countdown, bool)> {
        let join_timer = self.timers.countdown(&TimerKey::Join(group_id.clone()));
        let timer = join_timer.or_else(|| self.timers.countdown(&TimerKey::Sync(group_id.clone())));
        timer.map(|(countdown, task)| (countdown, matches!(task, TimerTask::InitialDelay { .. })))
    }

    /// Returns a group's offsets as (topic, partition, offset), including those whose write is still in flight.
    pub fn offsets(&self, group_id: &StrBytes) -> impl Iterator<Item = (&StrBytes, i32, &OffsetAndMetadata)> {
        let topics = self.timeline.current().offsets.committed_for(group_id).into_iter().flatten();
        topics.flat_map(|(topic, partitions)| partitions.iter().map(move |(index, offset)| (topic, *index, offset)))
    }

    /// Returns a group's offsets as (topic, partition, offset), counting only writes below the high watermark.
    pub fn committed_offsets(&self, group_id: &StrBytes) -> impl Iterator<Item = (&StrBytes, i32, i64)> {
        let topics = self.timeline.committed().offsets.committed_for(group_id).into_iter().flatten();
        topics.flat_map(|(topic, partitions)| {
            partitions.iter().map(move |(index, committed)| (topic, *index, committed.offset))
        })
    }

    /// Returns the number of parked JoinGroup and SyncGroup requests.
    pub fn waiting_requests(&self) -> usize {
        self.parked_requests.len()
    }

    /// Schedules the next check for expired offsets.
    pub(super) fn schedule_expiration(&mut self, turn: &Turn<'_>) {
        let interval_ms = self.config.offsets_retention_check_interval_ms;
        self.timers.schedule(TimerKey::Expiration, turn.now, interval_ms, TimerTask::Plain);
    }

    /// Deletes expired offsets (KIP-211) and any group left with no members or offsets. Keeps an offset that an open
    /// transaction is about to replace, along with its group.
    fn clean_up_group_metadata(&mut self, turn: &mut Turn<'_>) {
        let groups: Vec<Incarnation> = self.timeline.current().groups().map(|(_, group)| group).collect();
        let mut records = Vec::new();
        let offsets = &self.timeline.current().offsets;
        let (now_ms, retention_ms) = (turn.now_ms(), self.config.offsets_retention_ms());
        for group in groups {
            let group = self.timeline.group(group);
            let has_expired = |topic: &_, offset: &_| group.has_expired(topic, offset, now_ms, retention_ms);
            let all_expired = self.expire_offsets(group.group_id(), has_expired, &mut records);
            if all_expired && group.state() == ClassicState::Empty && !offsets.has_pending(group.group_id()) {
                records.push(group.tombstone());
            }
        }
        for group in self.timeline.current().consumer_groups() {
            let has_expired = |topic: &_, offset: &_| group.has_expired(topic, offset, now_ms, retention_ms);
            let all_expired = self.expire_offsets(group.group_id(), has_expired, &mut records);
            if all_expired && group.members().len() == 0 && !offsets.has_pending(group.group_id()) {
                records.extend(group.tombstones());
            }
        }
        records.retain(|record| match record {
            GroupRecord::OffsetCommit(key, _) => !offsets.is_pending(&key.group, &key.topic, key.partition),
            _ => true,
        });
        self.append_records(turn, records, Replay::Now, false, Completion::Nothing);
        self.schedule_expiration(turn);
    }

    /// Responds to a parked JoinGroup. Does nothing if there is no such request or it already got a response.
    pub(super) fn respond_to_join(
        &mut self,
        turn: &mut Turn<'_>,
        parked: Option<ParkedRequest>,
        mut response: JoinGroupResponse,
    ) {
        let Some(ParkedRequest { token, api_version }) = parked else { return };
        if self.parked_requests.remove(&token).is_none() {
            return;
        }
        // A missing protocol name is null in version 7 and later, and an empty string before that.
        response.protocol_name = match response.protocol_name {
            None if api_version < join::FIRST_JOIN_WITHOUT_PROTOCOL => Some(StrBytes::new()),
            Some(name) if api_version >= join::FIRST_JOIN_WITHOUT_PROTOCOL && name.is_empty() => None,
            name => name,
        };
        turn.push(Effect::Respond { request: token, response: GroupResponse::Join(response) });
    }

    /// Responds to a parked SyncGroup. Does nothing if there is no such request or it already got a response.
    pub(super) fn respond_to_sync(
        &mut self,
        turn: &mut Turn<'_>,
        parked: Option<ParkedRequest>,
        response: SyncGroupResponse,
    ) {
        let Some(ParkedRequest { token, .. }) = parked else { return };
        if self.parked_requests.remove(&token).is_some() {
            turn.push(Effect::Respond { request: token, response: GroupResponse::Sync(response) });
        }
    }
}
