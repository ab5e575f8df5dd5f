//! The shard as a whole: its life from loading to unloading, its timers, and what may be seen of it.

use super::classic::{ClassicGroup, ClassicState};
use super::config::GroupConfig;
use super::consumer::{ClusterImage, ConsumerGroup, TopicHashes};
use super::effect::{Effect, GroupResponse, Removal, RequestToken, Turn, WriteId};
use super::member::Parked;
use super::offsets::OffsetAndMetadata;
use super::timeline::{Incarnation, Timeline};
use super::timers::{TimerKey, TimerTask, Timers};
use super::writes::{Completion, Replay, Writes};
use super::{join, sync};
use crate::base::{Countdown, OrdMap, OrdSet, SimTime};
use crate::wire::messages::{JoinGroupResponse, SyncGroupResponse};
use crate::wire::{ErrorCode, GroupRecord, StrBytes};

/// The coordinator of the groups in one partition of `__consumer_offsets`.
#[derive(Clone, Debug)]
pub struct GroupShard {
    pub(super) config: GroupConfig,
    pub(super) timeline: Timeline,
    pub(super) writes: Writes,
    pub(super) timers: Timers,
    /// The JoinGroups and SyncGroups that have no answer yet.
    pub(super) waiting: OrdSet<RequestToken>,
    /// The cluster, as far as the owner has told.
    pub(super) image: ClusterImage,
    /// Where in the metadata log the last new topic is.
    pub(super) new_topics_offset: i64,
    pub(super) topic_hashes: TopicHashes,
    /// Until when a consumer group's topics are taken to be as they were (ms since the Unix epoch), and since which epoch.
    pub(super) topics_known_until: OrdMap<StrBytes, (i64, i32)>,
}

impl GroupShard {
    /// A shard that has read nothing of its partition yet.
    pub fn new(config: GroupConfig) -> Self {
        Self {
            config,
            timeline: Timeline::default(),
            writes: Writes::default(),
            timers: Timers::default(),
            waiting: OrdSet::new(),
            image: ClusterImage::default(),
            new_topics_offset: -1,
            topic_hashes: TopicHashes::default(),
            topics_known_until: OrdMap::new(),
        }
    }

    /// Takes in the next record of the partition while the shard loads.
    pub fn replay(&mut self, record: &GroupRecord) {
        self.timeline.replay(record, None);
    }

    /// The same of a record in a producer's transaction.
    pub fn replay_in_transaction(&mut self, record: &GroupRecord, producer_id: i64) {
        self.timeline.replay_in_transaction(record, producer_id);
    }

    /// The same of the end of a producer's transaction.
    pub fn replay_end_of_transaction(&mut self, producer_id: i64, is_commit: bool) {
        self.timeline.end_transaction(producer_id, is_commit);
    }

    /// What has been replayed so far is committed: the partition's high watermark is here.
    pub fn replayed_to_high_watermark(&mut self) {
        self.timeline.all_committed();
    }

    /// The partition is read to its end: from now on the shard serves. The sessions of all members start afresh.
    ///
    /// Returns the write that stands for what was replayed after [`GroupShard::replayed_to_high_watermark`]: it is to be
    /// reported as [`committed`](GroupShard::committed) when the high watermark has passed the end of what was read.
    pub fn loaded(&mut self, turn: &mut Turn<'_>) -> WriteId {
        let loaded = self.begin_with_loaded();
        let groups: Vec<Incarnation> = self.timeline.now().groups().map(|(_, group)| group).collect();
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
        let groups: Vec<_> = self.timeline.now().consumer_groups().cloned().collect();
        groups.iter().for_each(|group| self.watch_members(turn, group));
        self.schedule_expiration(turn);
        loaded
    }

    /// The partition is led by another broker from now on: all that waits is told so. The shard ends here.
    pub fn unload(mut self, turn: &mut Turn<'_>) {
        self.fail_all_writes(turn);
        let groups: Vec<Incarnation> = self.timeline.now().groups().map(|(_, group)| group).collect();
        for group in groups {
            let state = self.timeline.group(group).state();
            for member_id in self.timeline.group(group).member_ids() {
                let members = self.timeline.group_mut(group);
                match state {
                    ClassicState::Empty => {}
                    ClassicState::PreparingRebalance => {
                        let parked = members.take_join(&member_id);
                        self.answer_join(turn, parked, join::refusal(&member_id, ErrorCode::NOT_COORDINATOR));
                    }
                    ClassicState::CompletingRebalance | ClassicState::Stable => {
                        let parked = members.take_sync(&member_id);
                        self.answer_sync(turn, parked, sync::refusal(ErrorCode::NOT_COORDINATOR));
                    }
                }
            }
        }
    }

    /// Does what is due.
    pub fn poll(&mut self, turn: &mut Turn<'_>) {
        while let Some((key, task)) = self.timers.pop_due(turn.now) {
            match key {
                TimerKey::Heartbeat(group, member) => self.expire_heartbeat(turn, &group, &member),
                TimerKey::Join(group) => self.expire_join(turn, &group, task),
                TimerKey::Sync(group) => self.expire_sync(turn, &group, task),
                TimerKey::Session(group, member) => {
                    self.expire_member(turn, &group, &member, task, Removal::SessionExpired);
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
                TimerKey::Expiration => self.clean_up(turn),
            }
        }
        self.expire_writes(turn);
    }

    /// When it wants to be polled next.
    pub fn next_deadline(&self) -> Option<SimTime> {
        let deadlines = [self.timers.next_deadline(), self.writes.next_deadline()];
        deadlines.into_iter().flatten().min()
    }

    /// Its settings. Changes take effect with what is done next; timers that run keep their time.
    pub fn config_mut(&mut self) -> &mut GroupConfig {
        &mut self.config
    }

    /// The cluster has changed, among others these topics. With new topics, regular expressions are resolved again.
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
            self.topic_hashes.forget(topic);
            let topic = StrBytes::from_string(topic.to_owned());
            for group in self.timeline.now().consumer_groups().filter(|group| group.is_subscribed_to(&topic)) {
                self.topics_known_until.remove(group.group_id());
            }
        }
    }

    /// A consumer group, as it is.
    pub fn consumer_group(&self, group_id: &StrBytes) -> Option<&ConsumerGroup> {
        self.timeline.now().consumer_group(group_id).map(|group| &**group)
    }

    /// All consumer groups in the order of their ids, as they are.
    pub fn consumer_groups(&self) -> impl Iterator<Item = &ConsumerGroup> {
        self.timeline.now().consumer_groups().map(|group| &**group)
    }

    /// A classic group, as it is.
    pub fn group(&self, group_id: &StrBytes) -> Option<&ClassicGroup> {
        self.timeline.now().group(group_id).map(|group| self.timeline.group(group))
    }

    /// All classic groups in the order of their ids, as they are.
    pub fn groups(&self) -> impl Iterator<Item = &ClassicGroup> {
        self.timeline.now().groups().map(|(_, group)| self.timeline.group(group))
    }

    /// A member's session: when it was heard of last, and when it will be taken out of its group.
    pub fn session(&self, group_id: &StrBytes, member_id: &StrBytes) -> Option<Countdown> {
        let keys = [TimerKey::Heartbeat, TimerKey::Session].into_iter();
        let mut running = keys.filter_map(|key| self.timers.countdown(&key(group_id.clone(), member_id.clone())));
        running.next().map(|(countdown, _)| countdown)
    }

    /// How long a group that is rebalanced waits for its members, and whether that is the delay in which an empty group
    /// gathers its first ones.
    pub fn rebalance(&self, group_id: &StrBytes) -> Option<(Countdown, bool)> {
        let joins = self.timers.countdown(&TimerKey::Join(group_id.clone()));
        let waits = joins.or_else(|| self.timers.countdown(&TimerKey::Sync(group_id.clone())));
        waits.map(|(countdown, task)| (countdown, matches!(task, TimerTask::InitialDelay { .. })))
    }

    /// The offsets that a group has committed, with those whose write is under way: topic, partition, offset.
    pub fn offsets(&self, group_id: &StrBytes) -> impl Iterator<Item = (&StrBytes, i32, &OffsetAndMetadata)> {
        let topics = self.timeline.now().offsets.of_group(group_id).into_iter().flatten();
        topics.flat_map(|(topic, partitions)| partitions.iter().map(move |(index, offset)| (topic, *index, offset)))
    }

    /// The offsets that a group has committed, as far as they are in the log for good: topic, partition, offset.
    pub fn committed_offsets(&self, group_id: &StrBytes) -> impl Iterator<Item = (&StrBytes, i32, i64)> {
        let topics = self.timeline.committed().offsets.of_group(group_id).into_iter().flatten();
        topics.flat_map(|(topic, partitions)| partitions.iter().map(move |(index, is)| (topic, *index, is.offset)))
    }

    /// How many JoinGroups and SyncGroups wait for an answer.
    pub fn waiting_requests(&self) -> usize {
        self.waiting.len()
    }

    /// Searches for expired offsets again in a while.
    pub(super) fn schedule_expiration(&mut self, turn: &Turn<'_>) {
        let interval_ms = self.config.offsets_retention_check_interval_ms;
        self.timers.schedule(TimerKey::Expiration, turn.now, interval_ms, TimerTask::Plain);
    }

    /// Deletes the offsets that have expired (KIP-211), and the groups that are left without members and offsets. What an
    /// open transaction is about to replace stays, and so does its group.
    fn clean_up(&mut self, turn: &mut Turn<'_>) {
        let groups: Vec<Incarnation> = self.timeline.now().groups().map(|(_, group)| group).collect();
        let mut records = Vec::new();
        let offsets = &self.timeline.now().offsets;
        let (now_ms, retention_ms) = (turn.now_ms(), self.config.offsets_retention_ms());
        for group in groups {
            let group = self.timeline.group(group);
            let has_expired = |topic: &_, offset: &_| group.has_expired(topic, offset, now_ms, retention_ms);
            let all_expired = self.expire_offsets(group.group_id(), has_expired, &mut records);
            if all_expired && group.state() == ClassicState::Empty && !offsets.has_pending(group.group_id()) {
                records.push(group.tombstone());
            }
        }
        for group in self.timeline.now().consumer_groups() {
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

    /// Answers a JoinGroup that waits. An answer to none is lost.
    pub(super) fn answer_join(&mut self, turn: &mut Turn<'_>, parked: Option<Parked>, mut response: JoinGroupResponse) {
        let Some(Parked { token, api_version }) = parked else { return };
        if self.waiting.remove(&token).is_none() {
            return;
        }
        // No protocol is null since version 7, and was an empty text before.
        response.protocol_name = match response.protocol_name {
            None if api_version < 7 => Some(StrBytes::new()),
            Some(name) if api_version >= 7 && name.is_empty() => None,
            name => name,
        };
        turn.push(Effect::Respond { request: token, response: GroupResponse::Join(response) });
    }

    /// Answers a SyncGroup that waits. An answer to none is lost.
    pub(super) fn answer_sync(&mut self, turn: &mut Turn<'_>, parked: Option<Parked>, response: SyncGroupResponse) {
        let Some(Parked { token, .. }) = parked else { return };
        if self.waiting.remove(&token).is_some() {
            turn.push(Effect::Respond { request: token, response: GroupResponse::Sync(response) });
        }
    }
}
