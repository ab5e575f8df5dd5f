//! Tracks which of a share group's partitions have state in the share coordinators.
//!
//! A partition is logged as initializing or deleting before the share coordinator is called. If the group coordinator
//! fails over in between, its successor knows that the state may exist.

use super::{ShareGroup, find_share_group};
use crate::base::Sort;
use crate::broker::group::effect::{Effect, GroupEvent, Turn};
use crate::broker::group::shard::GroupShard;
use crate::broker::group::timers::{TimerKey, TimerTask};
use crate::broker::group::writes::{Completion, Replay};
use crate::wire::share::{NamedPartitions, PartitionOffset, TopicOffsets};
use crate::wire::share_records::{ShareGroupValue, StatePartitions};
use crate::wire::{ApiKey, ErrorCode, GroupRecord, StrBytes};
use uuid::Uuid;

/// How long before a heartbeat retries a partition's initialization (`group.share.initialize.retry.interval.ms`).
const INITIALIZE_RETRY_MS: i64 = 30_000;

/// A call to make to the share coordinators for some of a group's partitions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StateChange {
    /// The broker's ID for the work, or 0 if it doesn't have one yet.
    pub(in crate::broker) operation: u64,
    pub(in crate::broker) api: ApiKey,
    pub(in crate::broker) group: StrBytes,
    /// The group epoch, which becomes the state epoch.
    pub(in crate::broker) epoch: i32,
    /// The partitions and their results. Those with an error are left alone.
    pub(in crate::broker) topics: Vec<TopicOffsets>,
    pub(in crate::broker) error: ErrorCode,
    pub(in crate::broker) message: Option<StrBytes>,
}

impl StateChange {
    pub(in crate::broker) fn new(api: ApiKey, group: &StrBytes, topics: Vec<TopicOffsets>) -> Self {
        Self { operation: 0, api, group: group.clone(), epoch: 0, topics, error: ErrorCode::NONE, message: None }
    }

    pub(in crate::broker) fn topic_offsets(
        name: &StrBytes,
        topic_id: Uuid,
        indexes: &[i32],
        start_offset: i64,
    ) -> TopicOffsets {
        let partition =
            |index: &i32| PartitionOffset { partition_index: *index, start_offset, lag: -1, ..Default::default() };
        TopicOffsets {
            topic_name: name.clone(),
            topic_id,
            partitions: indexes.iter().map(partition).collect(),
            ..Default::default()
        }
    }
}

fn contains(list: &[NamedPartitions], id: Uuid, index: Option<i32>) -> bool {
    list.iter().any(|topic| topic.topic_id == id && index.is_none_or(|index| topic.partitions.contains(&index)))
}

/// Adds a topic to a list, along with its partitions that have no error.
fn add_topic(list: &mut Vec<NamedPartitions>, topic: &TopicOffsets) {
    let index = list.iter().position(|existing| existing.topic_id == topic.topic_id).unwrap_or_else(|| {
        list.push(NamedPartitions {
            topic_id: topic.topic_id,
            topic_name: topic.topic_name.clone(),
            partitions: Vec::new(),
        });
        list.len() - 1
    });
    let partitions = &mut list[index].partitions;
    partitions.extend(topic.partitions.iter().filter(|it| it.error_code == 0).map(|it| it.partition_index));
    partitions.order();
    partitions.dedup();
}

fn remove_topic(list: &mut Vec<NamedPartitions>, id: Uuid) {
    list.retain(|topic| topic.topic_id != id);
}

fn partitions_record(group: &ShareGroup, partitions: StatePartitions) -> GroupRecord {
    group.record(&StrBytes::new(), ShareGroupValue::Partitions(Some(partitions)))
}

impl GroupShard {
    pub(super) fn without_deleted_topics(&self, partitions: &StatePartitions) -> StatePartitions {
        let mut state = partitions.clone();
        for list in [&mut state.initializing, &mut state.initialized, &mut state.deleting] {
            list.retain(|topic| self.image.partition_count(topic.topic_id).is_some());
        }
        state
    }

    /// Returns the topics that a share group has state for. Unless `only_initialized` is set, this includes those that
    /// may have state.
    pub(in crate::broker) fn share_state_topics(&self, id: &StrBytes, only_initialized: bool) -> Vec<TopicOffsets> {
        let Some(group) = self.timeline.current().share_group(id) else { return Vec::new() };
        let StatePartitions { initializing, initialized, deleting } = self.without_deleted_topics(&group.partitions);
        let mut topics: Vec<TopicOffsets> = Vec::new();
        for topic in [initialized, initializing, deleting].iter().take(if only_initialized { 1 } else { 3 }).flatten() {
            if topics.iter().all(|existing| existing.topic_id != topic.topic_id) {
                topics.push(StateChange::topic_offsets(&topic.topic_name, topic.topic_id, &topic.partitions, -1));
            }
        }
        topics
    }

    /// Starts initializing the subscribed partitions that have no state yet.
    pub(super) fn initialize_subscribed(
        &mut self,
        turn: &Turn<'_>,
        group: &ShareGroup,
        records: &mut Vec<GroupRecord>,
    ) -> Option<StateChange> {
        let (mut state, timer) =
            (self.without_deleted_topics(&group.partitions), TimerKey::ShareInitialization(group.id.clone()));
        let is_waiting = self.timers.countdown(&timer).is_some();
        let mut topics = Vec::new();
        for name in group.topics().iter() {
            let Some(topic) = self.image.topic(name) else { continue };
            let is_new = |index: &i32| {
                !(contains(&state.initialized, topic.id, Some(*index))
                    || is_waiting && contains(&state.initializing, topic.id, Some(*index)))
            };
            let new_partitions: Vec<i32> = topic.partitions.keys().copied().filter(is_new).collect();
            if !new_partitions.is_empty() {
                // A partition that is added to one of the group's topics is read from its beginning.
                let start_offset = if contains(&state.initialized, topic.id, None) { 0 } else { -1 };
                let topic = StateChange::topic_offsets(name, topic.id, &new_partitions, start_offset);
                add_topic(&mut state.initializing, &topic);
                remove_topic(&mut state.deleting, topic.topic_id);
                topics.push(topic);
            }
        }
        if topics.is_empty() {
            return None;
        }
        self.timers.schedule(timer, turn.now, INITIALIZE_RETRY_MS, TimerTask::Plain);
        records.push(partitions_record(group, state));
        Some(StateChange {
            epoch: group.epoch.epoch,
            ..StateChange::new(ApiKey::InitializeShareGroupState, &group.id, topics)
        })
    }

    /// Logs that an admin is resetting or deleting state, which requires an empty group. A reset creates the group.
    pub(in crate::broker) fn start_state_change(&mut self, turn: &mut Turn<'_>, mut change: StateChange) {
        let is_delete = change.api == ApiKey::DeleteShareGroupState;
        let group = match find_share_group(self.timeline.current(), &change.group, !is_delete) {
            Ok(group) if group.members.is_empty() => group,
            other => {
                (change.error, change.message) = other
                    .err()
                    .map_or((ErrorCode::NON_EMPTY_GROUP, None), |(error, message)| (error, Some(message.into())));
                return turn.push(Effect::Event(GroupEvent::Share(Box::new(change))));
            }
        };
        let mut state = self.without_deleted_topics(&group.partitions);
        for topic in change.topics.iter_mut().filter(|topic| topic.error_code == 0) {
            let id = topic.topic_id;
            if !is_delete {
                add_topic(&mut state.initializing, topic);
                remove_topic(&mut state.deleting, id);
            } else if [&state.initializing, &state.initialized, &state.deleting]
                .iter()
                .any(|list| contains(list, id, None))
            {
                remove_topic(&mut state.initializing, id);
                remove_topic(&mut state.initialized, id);
                add_topic(&mut state.deleting, &StateChange::topic_offsets(&topic.topic_name, id, &[], -1));
                let all_partitions: Vec<i32> = (0..self.image.partition_count(id).unwrap_or(0)).collect();
                *topic = StateChange::topic_offsets(&topic.topic_name, id, &all_partitions, -1);
            } else {
                topic.error_code = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.0;
                topic.error_message = Some(StrBytes::from_static_str("There is no offset information to delete."));
            }
        }
        change.epoch = group.epoch.epoch;
        self.append_records(
            turn,
            vec![partitions_record(&group, state)],
            Replay::Now,
            true,
            Completion::Share(Box::new(change)),
        );
    }

    /// Logs the share coordinators' results. The next heartbeat retries a topic that couldn't be initialized.
    pub(in crate::broker) fn finish_state_change(&mut self, turn: &mut Turn<'_>, change: &StateChange) {
        let Some(group) = self.timeline.current().share_group(&change.group) else { return };
        let mut state = self.without_deleted_topics(&group.partitions);
        for topic in &change.topics {
            match (change.api, topic.error_code) {
                (ApiKey::DeleteShareGroupState, 0) => remove_topic(&mut state.deleting, topic.topic_id),
                (ApiKey::DeleteShareGroupState, _) => {}
                (_, 0) if contains(&state.initializing, topic.topic_id, None) => {
                    add_topic(&mut state.initialized, topic);
                    state.initializing.retain_mut(|initializing| {
                        initializing
                            .partitions
                            .retain(|index| !contains(&state.initialized, initializing.topic_id, Some(*index)));
                        !initializing.partitions.is_empty()
                    });
                }
                _ => self.timers.cancel(&TimerKey::ShareInitialization(change.group.clone())),
            }
        }
        if state != group.partitions {
            self.append_records(turn, vec![partitions_record(group, state)], Replay::Now, true, Completion::Nothing);
        }
    }
}
